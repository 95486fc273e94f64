//! One call of the `fence-peer` handler, and the exit code that DRBD gets for it.
//!
//! DRBD 8.4 and 9 read the codes alike (`conn_try_outdate_peer` in drbd_nl.c). After 3, 4, 5 and 7
//! DRBD records that the peer's data is old, promotes this node and resumes frozen I/O. After 6 it
//! marks its own disk as outdated. After any other code it changes nothing.
use super::frozen::lacks_majority;
use super::staleness::judge_call;
use crate::drbd::{DrbdResource, OUTDATED, UNFENCED};
use latido_api::groups_with;
use latido_api::report::Report;
use latido_config::Rule;
use latido_core::io::{NodeState, Phase, Proof};
use latido_core::outdating::{Answer, Assurance, CopyDoubt, CopyStanding, CopyVotes, DiskReply};
use latido_core::proofs::{CopyEvidence, CopyObjection, CopyProof};
use std::time::{Duration, Instant};

const INCONSISTENT: u8 = 3;
pub(super) const UNREACHABLE: u8 = 5;
const PRIMARY: u8 = 6;
const FENCED: u8 = 7;

/// How long a peer may seem to ignore a request. Just after its start, it echoes our frames before
/// it acts on them.
const IGNORED: Duration = Duration::from_secs(3);
/// The voters get this long to agree before a call is refused.
const VOTING: Duration = Duration::from_secs(1);

/// The result of a `fence-peer` handler call.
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

    /// The refusal of a copy that may lack writes.
    pub(super) fn refused(
        objection: CopyObjection,
        (peer, data): (&str, &DrbdResource),
        report: Option<&Report>,
    ) -> HandlerResult {
        let is_used_there = |report: &Report| {
            report.nodes.iter().any(|it| it.name == peer && it.state == NodeState::Alive)
                && groups_with(report, &data.name).any(|it| it.owner.as_deref() == Some(peer))
        };
        let why = match objection {
            CopyObjection::NoProof if !data.primary && report.is_some_and(is_used_there) => {
                return HandlerResult::new(PRIMARY, format!("{peer} is primary"));
            }
            CopyObjection::Doubt(CopyDoubt::GaveWay) => {
                format!("this copy has given way to that of {peer}")
            }
            CopyObjection::Doubt(CopyDoubt::WentBack) => {
                format!("this copy is older than the one that {peer} last saw")
            }
            CopyObjection::Doubt(CopyDoubt::CutOff) | CopyObjection::NoProof => {
                format!("this node was cut off, so {peer} may have taken over")
            }
            CopyObjection::Awaited => {
                let why = format!("{peer} does not respond, and may still take over");
                return HandlerResult::new(UNFENCED, why);
            }
            _ => {
                let why = "the local data is not known to be up to date".to_owned();
                return HandlerResult::new(UNFENCED, why);
            }
        };
        HandlerResult { yields: true, ..HandlerResult::new(UNFENCED, why) }
    }

    /// Whether the peer's copy may be the one in use, whatever the quorum rule is.
    pub(super) fn defers_to_peer(&self) -> bool {
        self.yields || self.code == PRIMARY
    }

    /// Whether DRBD continues without the peer.
    pub(super) fn lets_write(&self) -> bool {
        ![UNFENCED, PRIMARY].contains(&self.code)
    }
}

/// A `fence-peer` handler call that is waiting for its result.
#[derive(Debug)]
pub(super) struct HandlerCall {
    /// The peer's name.
    node: String,
    rule: Rule,
    end: Instant,
    /// When the peer began ignoring the request.
    ignored: Option<Instant>,
    begun: Instant,
    /// The core's conclusions at the last evaluation.
    standing: CopyStanding,
}

impl HandlerCall {
    pub(super) fn new(node: &str, rule: Rule, begun: Instant, limit: Duration) -> HandlerCall {
        let (node, standing) = (node.to_owned(), CopyStanding::default());
        HandlerCall { node, rule, end: begun + limit, ignored: None, begun, standing }
    }

    /// The result of the call; `None` if it must keep waiting.
    pub(super) fn evaluate(
        &mut self,
        data: &DrbdResource,
        (reply, votes, standing): (DiskReply, CopyVotes, CopyStanding),
        report: Option<&Report>,
        now: Instant,
    ) -> Option<HandlerResult> {
        self.standing = standing;
        if let Err(objection @ (CopyObjection::Doubt(_) | CopyObjection::NoProof)) =
            self.judge(data, true, Assurance::Current)
        {
            return Some(HandlerResult::refused(objection, (&self.node, data), report));
        }
        if reply != DiskReply::Ignored {
            self.ignored = None;
        }
        // Do not trust `Inconsistent` alone: the peer's disk may have failed after writes that this
        // node never received.
        let is_known = self.judge(data, true, votes.direct).is_ok();
        if reply == DiskReply::Given(Answer::Inconsistent) && !is_known {
            return Some(self.maybe_stale());
        }
        // Fall back on the voters: a standby that cannot mark its data must not stop the owner.
        let is_recorded = self.rule == Rule::Majority
            && now >= self.begun + IGNORED
            && matches!(
                reply,
                DiskReply::Ignored | DiskReply::Given(Answer::Pending | Answer::Failed)
            )
            && data.primary
            && report.is_some_and(|it| self.judge(data, owns(it, data), votes.granted).is_ok());
        if is_recorded {
            let why =
                format!("the voters have recorded that the data of {} is outdated", self.node);
            return Some(HandlerResult::new(UNREACHABLE, why));
        }
        let verdict = self.answered(reply, now).or_else(|| self.silent(data, votes, report?, now));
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

    fn judge(
        &self,
        data: &DrbdResource,
        owns: bool,
        assurance: Assurance,
    ) -> Result<CopyProof, CopyObjection> {
        judge_call((self.rule, self.standing), data, owns, assurance)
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
    fn silent(
        &self,
        data: &DrbdResource,
        votes: CopyVotes,
        report: &Report,
        now: Instant,
    ) -> Option<HandlerResult> {
        let node = &self.node;
        let peer = report.nodes.iter().find(|peer| peer.name == *node)?;
        let is_proven = self.rule != Rule::Fencing || peer.fence.proof.is_some();
        let state = peer.state.known()?;
        let is_gone = match state {
            // The peer must be unable to take over. One that hears us gets time to answer.
            _ if self.rule == Rule::AssumeDead && self.standing.has_begun => {
                self.standing.evidence == CopyEvidence::LastWriter
                    && (state != NodeState::Alive || now >= self.begun + IGNORED)
            }
            NodeState::Left => true,
            NodeState::Dead => is_proven,
            NodeState::Unknown => report.ready && is_proven,
            NodeState::Seen | NodeState::Alive | NodeState::Late => false,
        };
        if !is_gone {
            return None;
        }
        let owns = owns(report, data);
        let may_ask = owns || data.primary || self.rule != Rule::Majority;
        let verdict = self.judge(data, owns, votes.granted);
        if may_ask && verdict.is_ok() {
            let is_fenced = peer.fence.proof.as_ref().is_some_and(|proof| *proof == Proof::Fence);
            return Some(if !data.is_up_to_date() {
                HandlerResult::new(OUTDATED, format!("{node} is known to have no newer data"))
            } else if self.rule == Rule::Fencing && is_fenced && data.suspended.is_some() {
                // Return `FENCED` only while DRBD waits for fencing; otherwise it logs an error.
                HandlerResult::new(FENCED, format!("{node} was fenced"))
            } else {
                self.unreachable()
            });
        }
        if now < self.begun + VOTING && !lacks_majority(report) {
            None
        } else if owns {
            (verdict != Err(CopyObjection::Unanswered)).then(|| self.maybe_stale())
        } else {
            let why = format!("{node} is unreachable, and this node does not own the group");
            Some(HandlerResult { yields: true, ..HandlerResult::new(UNFENCED, why) })
        }
    }

    fn maybe_stale(&self) -> HandlerResult {
        HandlerResult::new(UNFENCED, format!("{} may have written without this node", self.node))
    }

    fn unreachable(&self) -> HandlerResult {
        let why = format!(
            "{} is unreachable; its data will be marked as outdated when it returns",
            self.node
        );
        HandlerResult::new(UNREACHABLE, why)
    }
}

fn owns(report: &Report, data: &DrbdResource) -> bool {
    groups_with(report, &data.name)
        .any(|it| it.local == Phase::Starting || it.local == Phase::Running)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drbd::DrbdState;
    use serde_json::json;

    /// The code after two seconds with a peer in this state, while the group is `local` here.
    fn code(
        rule: Rule,
        data: &DrbdResource,
        peer: &str,
        local: &str,
        granted: Assurance,
    ) -> Option<u8> {
        use latido_api::report::{GroupReport, NodeReport};
        let (state, proof) = peer.split_once(' ').map_or((peer, None), |(is, by)| (is, Some(by)));
        let mut node = NodeReport { name: "pi".into(), ..NodeReport::default() };
        node.state = serde_json::from_value(json!(state)).expect("a state");
        node.fence.proof =
            serde_json::from_value(json!(proof.filter(|it| *it != "last"))).expect("a proof");
        let mut group = GroupReport { name: "web".into(), ..GroupReport::default() };
        group.local = serde_json::from_value(json!(local)).expect("a phase");
        let needs = json!({"conditions": [{"name": "drbd:r0", "needed_by": ["web"]}]});
        let report: Report = serde_json::from_value(needs).expect("a report");
        let report = Report { nodes: vec![node], groups: vec![group], ..report };
        let (now, votes) = (Instant::now(), CopyVotes { granted, ..CopyVotes::default() });
        let is_last = peer == "dead" || peer == "seen last";
        let evidence = if is_last { CopyEvidence::LastWriter } else { CopyEvidence::SawPeerGo };
        let standing = CopyStanding { has_begun: true, evidence, ..CopyStanding::default() };
        let mut call = HandlerCall::new("pi", rule, now, Duration::from_secs(30));
        call.evaluate(data, (DiskReply::None, votes, standing), Some(&report), now + 2 * VOTING)
            .map(|verdict| verdict.code)
    }

    fn resource(role: &str, disk: &str) -> DrbdResource {
        let mut state = DrbdState::default();
        state.read(&format!("exists resource name:r0 role:{role}"));
        state.read(&format!("exists device name:r0 volume:0 minor:0 disk:{disk}"));
        state.of("r0").expect("it is up")
    }

    fn primary() -> DrbdResource {
        resource("Primary", "UpToDate")
    }

    #[test]
    fn a_silent_peer_counts_as_gone_by_the_rule_of_the_cluster() {
        let mut data = primary();
        let once = |rule, peer| code(rule, &data, peer, "running", Assurance::Current);
        assert_eq!(once(Rule::AssumeDead, "late"), None);
        assert_eq!(once(Rule::AssumeDead, "seen"), None);
        assert_eq!(once(Rule::AssumeDead, "seen last"), Some(5));
        assert_eq!(once(Rule::AssumeDead, "dead"), Some(5));
        assert_eq!(once(Rule::Majority, "left"), Some(5));
        assert_eq!(once(Rule::Fencing, "dead"), None);
        assert_eq!(once(Rule::Fencing, "dead fence"), Some(5));
        data.suspended = Some("fencing".into());
        let frozen = |peer| code(Rule::Fencing, &data, peer, "running", Assurance::Current);
        assert_eq!((frozen("dead fence"), frozen("dead word")), (Some(7), Some(5)));
    }

    #[test]
    fn the_voters_decide_who_writes_without_a_silent_peer() {
        use Assurance::*;
        for (role, disk, local, granted, expected) in [
            ("Primary", "UpToDate", "running", Unanswered, None),
            ("Primary", "UpToDate", "running", MaybeStale, Some(5)),
            ("Primary", "UpToDate", "stopping", Unanswered, Some(UNFENCED)),
            ("Primary", "UpToDate", "stopping", MaybeStale, Some(UNFENCED)),
            ("Primary", "UpToDate", "stopping", Current, Some(5)),
            ("Secondary", "UpToDate", "stopped", Current, Some(UNFENCED)),
            ("Secondary", "UpToDate", "starting", MaybeStale, Some(UNFENCED)),
            ("Secondary", "UpToDate", "starting", Unchecked, Some(5)),
            ("Secondary", "Consistent", "starting", Unchecked, Some(UNFENCED)),
            ("Secondary", "Consistent", "starting", Current, Some(4)),
        ] {
            let found = code(Rule::Majority, &resource(role, disk), "dead", local, granted);
            assert_eq!(found, expected, "{role} {disk} {local} {granted:?}");
        }
    }

    #[test]
    fn only_an_answer_says_what_the_peer_has_done() {
        let (data, now) = (primary(), Instant::now());
        let after = |reply, seconds| {
            let mut call = HandlerCall::new("pi", Rule::AssumeDead, now, Duration::from_secs(30));
            let standing =
                CopyStanding { evidence: CopyEvidence::PeerAgrees, ..Default::default() };
            let reply = (reply, CopyVotes::default(), standing);
            let first = call.evaluate(&data, reply, None, now);
            let later = now + Duration::from_secs(seconds);
            first.or_else(|| call.evaluate(&data, reply, None, later)).map(|verdict| verdict.code)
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
