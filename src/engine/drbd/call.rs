//! One call of the `fence-peer` handler, and the exit code that DRBD gets for it.
//!
//! DRBD 8.4 and 9 read the codes alike (`conn_try_outdate_peer` in drbd_nl.c). After 3, 4, 5 and 7
//! DRBD records that the peer's data is old, promotes this node and resumes frozen I/O. After 6 it
//! marks its own disk as outdated. After any other code it changes nothing.
use latido_api::groups_with;
use latido_api::report::Report;
use latido_config::Rule;
use latido_core::io::{NodeState, Phase, Proof};
use latido_core::outdating::{Answer, DiskReply};
use latido_resource::drbd::{DrbdResource, UNFENCED};
use std::time::{Duration, Instant};

const INCONSISTENT: u8 = 3;
const OUTDATED: u8 = 4;
pub(super) const UNREACHABLE: u8 = 5;
const PRIMARY: u8 = 6;
const FENCED: u8 = 7;

/// A peer that has just started echoes our frames shortly before it acts on them.
const IGNORED: Duration = Duration::from_secs(3);

/// The result of a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct HandlerResult {
    pub(super) code: u8,
    pub(super) why: String,
    /// This node no longer owns the group, so the peer's data is authoritative.
    pub(super) yields: bool,
}

impl HandlerResult {
    pub(super) fn new(code: u8, why: String) -> HandlerResult {
        HandlerResult { code, why, yields: false }
    }

    /// Whether DRBD continues without the peer.
    pub(super) fn lets_write(&self) -> bool {
        ![UNFENCED, PRIMARY].contains(&self.code)
    }
}

/// A call that waits for its verdict.
#[derive(Debug)]
pub(super) struct HandlerCall {
    /// The peer.
    node: String,
    rule: Rule,
    end: Instant,
    /// When the peer began ignoring the request.
    ignored: Option<Instant>,
    /// The group's remaining lease at the last poll, while the peer was dead.
    lease: Option<u64>,
}

impl HandlerCall {
    pub(super) fn new(node: &str, rule: Rule, end: Instant) -> HandlerCall {
        HandlerCall { node: node.to_owned(), rule, end, ignored: None, lease: None }
    }

    /// `None`: it has to wait.
    pub(super) fn judge(
        &mut self,
        data: &DrbdResource,
        reply: DiskReply,
        report: Option<&Report>,
        now: Instant,
    ) -> Option<HandlerResult> {
        if reply != DiskReply::Ignored {
            self.ignored = None;
        }
        let verdict = self.answered(reply, now).or_else(|| self.silent(data, report?));
        verdict.or_else(|| {
            let node = &self.node;
            let why = match reply {
                DiskReply::Given(Answer::Failed) => {
                    format!("{node} cannot mark its data as outdated: see its log")
                }
                DiskReply::Given(_) => {
                    format!("{node} did not mark its data as outdated in time")
                }
                _ => format!(
                    "{node} did not respond in time and is not known to be off: see `latido \
                     status`"
                ),
            };
            (now >= self.end).then(|| HandlerResult::new(UNFENCED, why))
        })
    }

    fn answered(&mut self, reply: DiskReply, now: Instant) -> Option<HandlerResult> {
        let node = &self.node;
        let (code, why) = match reply {
            DiskReply::Given(Answer::Outdated) => {
                (OUTDATED, format!("{node} has marked its data as outdated"))
            }
            DiskReply::Given(Answer::Inconsistent) => {
                (INCONSISTENT, format!("the data of {node} is inconsistent or missing"))
            }
            DiskReply::Given(Answer::Primary) => (PRIMARY, format!("{node} is primary")),
            DiskReply::Given(Answer::Ahead) => {
                (PRIMARY, format!("{node} has writes that this node lacks"))
            }
            DiskReply::Ignored if now - *self.ignored.get_or_insert(now) >= IGNORED => {
                let why = format!(
                    "{node} ignores the request to mark its data as outdated: upgrade Latido \
                     there, and give it the same configuration"
                );
                (UNFENCED, why)
            }
            DiskReply::Given(_) | DiskReply::Ignored | DiskReply::None => return None,
        };
        Some(HandlerResult::new(code, why))
    }

    /// The result for an unreachable peer, once the quorum rule lets this node continue without it.
    fn silent(&mut self, data: &DrbdResource, report: &Report) -> Option<HandlerResult> {
        let node = &self.node;
        let peer = report.nodes.iter().find(|peer| peer.name == *node)?;
        let gone = match peer.state.known()? {
            NodeState::Left => return Some(self.unreachable()),
            NodeState::Dead => true,
            NodeState::Unknown => report.ready,
            NodeState::Seen | NodeState::Alive | NodeState::Late => false,
        };
        let before = self.lease.take();
        if !gone {
            return None;
        }
        match self.rule {
            Rule::AssumeDead => Some(self.unreachable()),
            Rule::Fencing => match peer.fence.proof.as_ref()?.known() {
                // DRBD logs an error for 7 unless it is waiting for fencing.
                Some(Proof::Fence) if data.suspended.is_some() => {
                    Some(HandlerResult::new(FENCED, format!("{node} was fenced")))
                }
                _ => Some(self.unreachable()),
            },
            Rule::Majority => {
                let group = groups_with(report, &data.name).next()?;
                if group.local != Phase::Starting && group.local != Phase::Running {
                    let why =
                        format!("{node} is unreachable, and this node does not own the group");
                    return Some(HandlerResult {
                        yields: true,
                        ..HandlerResult::new(UNFENCED, why)
                    });
                }
                // An isolated owner also has a lease, but cannot renew it.
                self.lease = group.lease_left_ms;
                let renewed = before.is_some() && self.lease > before;
                (renewed || !data.primary).then(|| self.unreachable())
            }
        }
    }

    fn unreachable(&self) -> HandlerResult {
        let why = format!(
            "{} is unreachable; its data will be marked as outdated when it returns",
            self.node
        );
        HandlerResult::new(UNREACHABLE, why)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// The code after one more poll of a peer in this state, while the group is `local` here.
    fn code(
        call: &mut HandlerCall,
        data: &DrbdResource,
        peer: &str,
        local: &str,
        lease: u64,
    ) -> Option<u8> {
        use latido_api::report::{GroupReport, NodeReport};
        let (state, proof) = peer.split_once(' ').map_or((peer, None), |(is, by)| (is, Some(by)));
        let mut node = NodeReport { name: "pi".into(), ..NodeReport::default() };
        node.state = serde_json::from_value(json!(state)).expect("a state");
        node.fence.proof = serde_json::from_value(json!(proof)).expect("a proof");
        let mut group = GroupReport { name: "web".into(), ..GroupReport::default() };
        group.local = serde_json::from_value(json!(local)).expect("a phase");
        group.lease_left_ms = Some(lease);
        let needs = json!({"conditions": [{"name": "drbd:r0", "needed_by": ["web"]}]});
        let report: Report = serde_json::from_value(needs).expect("a report");
        let report = Report { nodes: vec![node], groups: vec![group], ..report };
        call.judge(data, DiskReply::None, Some(&report), Instant::now()).map(|verdict| verdict.code)
    }

    fn call(rule: Rule) -> HandlerCall {
        HandlerCall::new("pi", rule, Instant::now() + Duration::from_secs(3600))
    }

    fn primary() -> DrbdResource {
        let mut data = DrbdResource::default();
        (data.name, data.primary) = ("r0".into(), true);
        data
    }

    #[test]
    fn a_silent_peer_counts_as_gone_by_the_rule_of_the_cluster() {
        let mut data = primary();
        let once = |rule, peer| code(&mut call(rule), &data, peer, "running", 0);
        assert_eq!(once(Rule::AssumeDead, "late"), None);
        assert_eq!(once(Rule::AssumeDead, "seen"), None);
        assert_eq!(once(Rule::AssumeDead, "dead"), Some(5));
        assert_eq!(once(Rule::Majority, "left"), Some(5));
        assert_eq!(once(Rule::Fencing, "dead"), None);
        assert_eq!(once(Rule::Fencing, "dead fence"), Some(5));
        data.suspended = Some("fencing".into());
        assert_eq!(code(&mut call(Rule::Fencing), &data, "dead fence", "running", 0), Some(7));
        assert_eq!(code(&mut call(Rule::Fencing), &data, "dead word", "running", 0), Some(5));
    }

    #[test]
    fn an_owner_without_a_majority_does_not_call_its_peer_outdated() {
        let (data, mut cut_off, mut backed) =
            (primary(), call(Rule::Majority), call(Rule::Majority));
        assert_eq!(code(&mut cut_off, &data, "dead", "running", 900), None);
        assert_eq!(code(&mut cut_off, &data, "dead", "running", 700), None);
        assert_eq!(code(&mut cut_off, &data, "dead", "stopping", 500), Some(UNFENCED));
        assert_eq!(code(&mut backed, &data, "dead", "running", 900), None);
        assert_eq!(code(&mut backed, &data, "dead", "running", 950), Some(5));
    }

    #[test]
    fn only_an_answer_says_what_the_peer_has_done() {
        let (data, now) = (primary(), Instant::now());
        let after = |reply, seconds| {
            let mut call = HandlerCall::new("pi", Rule::AssumeDead, now + Duration::from_secs(30));
            let first = call.judge(&data, reply, None, now);
            let later = now + Duration::from_secs(seconds);
            first.or_else(|| call.judge(&data, reply, None, later)).map(|verdict| verdict.code)
        };
        assert_eq!(after(DiskReply::Given(Answer::Inconsistent), 0), Some(3));
        assert_eq!(after(DiskReply::Given(Answer::Outdated), 0), Some(4));
        assert_eq!(after(DiskReply::Given(Answer::Primary), 0), Some(6));
        assert_eq!(after(DiskReply::Given(Answer::Ahead), 0), Some(6));
        assert_eq!(
            (after(DiskReply::Ignored, 1), after(DiskReply::Ignored, 3)),
            (None, Some(UNFENCED))
        );
        for reply in
            [DiskReply::None, DiskReply::Given(Answer::Pending), DiskReply::Given(Answer::Failed)]
        {
            assert_eq!((after(reply, 29), after(reply, 30)), (None, Some(UNFENCED)));
        }
    }
}
