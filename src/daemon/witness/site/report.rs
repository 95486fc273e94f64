//! The status of one cluster of a witness. No vote depends on anything here.
use super::{Site, SiteContext};
use latido_api::witness::{SiteNodeReport, SiteReport, SiteState, VoteReport};
use latido_core::Config;
use latido_core::id::NodeId;
use latido_core::limits::VOTERS_MAX;
use latido_core::time::{Duration, Instant};
use latido_core::wire::{Body, HEADER_LEN, Heard, NameHash};
use latido_core::witness::{Witness, WitnessCounters, WitnessEvent};
use std::net::SocketAddr;

/// After this long without a frame, a symptom has ended, or a new cluster is overdue.
const QUIET: Duration = Duration::from_millis(10_000);
/// How long a symptom must last to be reported. Shorter ones are normal during restarts.
const PERSISTENT: Duration = Duration::from_millis(3_000);

/// A cluster that did not hear this candidate counts as unreached for this long.
const UNANSWERED: Duration = Duration::from_millis(600_000);

/// The arrival times of the first and last frames in a series that indicates a problem.
#[derive(Clone, Copy, Default)]
struct Symptom(Option<(Instant, Instant)>);

impl Symptom {
    fn note(&mut self, now: Instant, seen: bool) {
        if seen {
            let ongoing = self.0.filter(|(_, last)| now.since(*last) <= QUIET);
            self.0 = Some((ongoing.map_or(now, |(first, _)| first), now));
        }
    }

    fn persists(self, now: Instant) -> bool {
        let Some((first, last)) = self.0 else { return false };
        now.since(last) <= QUIET && last.since(first) >= PERSISTENT
    }
}

/// Diagnostic state that the voter does not keep.
#[derive(Default)]
pub(super) struct SiteHistory {
    duplicate: Symptom,
    wrong_key: Symptom,
    not_listed: Symptom,
    one_way: Symptom,
    flooding: Symptom,
    partitioned: Symptom,
    addresses: [Option<SocketAddr>; VOTERS_MAX],
    /// When each vote was given.
    granted: Vec<((NameHash, Option<NodeId>), Instant)>,
}

impl SiteHistory {
    /// Records a frame that the voter has handled, given the voter's counters before and after the
    /// frame.
    pub(super) fn note_frame(
        &mut self,
        &SiteContext { now, name, .. }: &SiteContext<'_>,
        (node, address): (NodeId, Option<SocketAddr>),
        frame: &[u8],
        [old, new]: [&WitnessCounters; 2],
        floods: bool,
    ) {
        self.wrong_key.note(now, new.unsealed > old.unsealed);
        let body = || Body::decode(frame.get(HEADER_LEN..)?).ok();
        let is_node = || body().is_some_and(|body| !body.flags.witness());
        self.not_listed.note(now, new.unlisted > old.unlisted && is_node());
        self.one_way.note(now, new.unproven > old.unproven);
        // If a node receives frames from a witness with this name but does not acknowledge this
        // witness, a second witness has the same name.
        let other =
            new.unproven > old.unproven && body().is_some_and(|it| hears_witness(&it, name));
        let twice = other || new.replaced > old.replaced || new.namesakes > old.namesakes;
        self.duplicate.note(now, twice);
        self.flooding.note(now, floods);
        if new.fresh > old.fresh {
            self.addresses[node.index()] = address;
            self.partitioned.note(now, body().is_some_and(|body| !hears_a_node(&body)));
        }
    }

    pub(super) fn note_on_standby(&mut self, now: Instant, is_authentic: bool) {
        self.wrong_key.note(now, !is_authentic);
    }

    pub(super) fn note_event(&mut self, now: Instant, voter: &Witness<1>, event: WitnessEvent) {
        match event {
            WitnessEvent::Granted(_, group, _) => self.granted.retain(|(vote, _)| vote.0 != group),
            WitnessEvent::Lost(_) => {}
            // The node was down, so its silence was not a partition.
            WitnessEvent::Alive(_) => self.partitioned = Symptom::default(),
            _ => return,
        }
        let since = |vote| (vote, self.granted_at(vote).unwrap_or(now));
        self.granted = voter.votes(now).map(since).collect();
    }

    fn granted_at(&self, vote: (NameHash, Option<NodeId>)) -> Option<Instant> {
        self.granted.iter().find(|known| known.0 == vote).map(|known| known.1)
    }
}

fn hears_witness(body: &Body, name: NameHash) -> bool {
    let number = body.witnesses.iter().position(|it| *it == name).and_then(Config::witness);
    body.heard.iter().any(|heard| Some(heard.node) == number && heard.age < PERSISTENT.micros() / 2)
}

fn hears_a_node(body: &Body) -> bool {
    // Witnesses have the highest voter IDs.
    let is_node = |heard: &&Heard| heard.node.index() + body.witnesses.len() < VOTERS_MAX;
    let limit = QUIET.max(Duration::from_millis(body.longest.into()));
    body.heard.iter().filter(is_node).any(|heard| heard.age <= limit.micros())
}

impl Site {
    /// Whether an authentic frame has arrived recently.
    pub(crate) fn is_heard(&self, now: Instant) -> bool {
        self.heard_at.is_some_and(|at| now.since(at) <= QUIET)
    }

    /// Whether the cluster and this candidate can hear each other. A standby uses the result from
    /// when it was active, so that two candidates do not keep displacing each other.
    pub(crate) fn is_reached(&mut self, now: Instant, active: Option<Instant>) -> bool {
        let is_tried =
            active.is_some_and(|since| self.since >= since && now.since(self.since) > QUIET);
        if let Some(voter) = self.voter.as_ref().filter(|_| is_tried && self.is_heard(now)) {
            let is_answered = voter.nodes().any(|node| node.alive && !node.deaf);
            self.unanswered_at = (!is_answered).then_some(now);
        }
        self.is_heard(now) && self.unanswered_at.is_none_or(|at| now.since(at) > UNANSWERED)
    }

    pub(crate) fn report(&self, now: Instant, active: Option<Instant>) -> SiteReport {
        let mut report = SiteReport {
            name: self.name().to_owned(),
            state: SiteState::Standby,
            full_key: self.cluster.labels.witness.is_none(),
            ..SiteReport::default()
        };
        let Some(active_since) = active else {
            if self.history.wrong_key.persists(now) && !self.is_heard(now) {
                report.state = SiteState::WrongKey;
            } else if now.since(self.heard_at.unwrap_or(self.since)) > QUIET {
                report.state = SiteState::Silent;
            }
            return report;
        };
        let voter = self.voter.as_ref().filter(|_| self.since >= active_since);
        let age = |at: Instant| now.since(at).millis() / 1_000;
        let (voters, expected) = (self.voters(), self.node_names().len().max(2));
        for node in NodeId::all() {
            let mut known = voter.into_iter().flat_map(Witness::nodes);
            let known = known.find(|known| known.node == node && Some(known.voters) == voters);
            if known.is_some() || node.index() < expected {
                let address = known.and(self.history.addresses[node.index()]);
                report.nodes.push(SiteNodeReport {
                    name: self.node_name(node),
                    heard: known.is_some_and(|known| known.alive && !known.deaf),
                    silent_seconds: known.map(|known| age(known.heard_at)),
                    address: address.map(|address| address.to_string()),
                });
            }
        }
        for (group, node) in voter.into_iter().flat_map(|voter| voter.votes(now)) {
            report.votes.push(VoteReport {
                group: self.group_name(group),
                node: node.map(|node| self.node_name(node)),
                held_seconds: node.and(self.history.granted_at((group, node))).map(age),
            });
        }
        let is_new = now.since(self.since.max(active_since)) < QUIET;
        report.state = self.state(now, &report, is_new || voter.is_some_and(|it| it.is_blind(now)));
        report
    }

    fn state(&self, now: Instant, report: &SiteReport, is_starting: bool) -> SiteState {
        let (seen, nodes) = (&self.history, &report.nodes);
        // Count bad frames only while a node is missing: anybody can forge or replay them.
        let is_missing = nodes.iter().any(|node| !node.heard);
        let is_deaf = self.voter.iter().flat_map(Witness::nodes).any(|it| it.alive && it.deaf);
        let states = [
            (SiteState::Duplicate, seen.duplicate.persists(now)),
            (SiteState::WrongKey, is_missing && seen.wrong_key.persists(now)),
            (SiteState::NotListed, is_missing && seen.not_listed.persists(now)),
            (SiteState::OneWay, is_deaf || is_missing && seen.one_way.persists(now)),
            (SiteState::Starting, is_starting),
            (SiteState::Silent, nodes.iter().all(|node| !node.heard)),
            (SiteState::NoOwner, report.votes.iter().any(|vote| vote.node.is_none())),
            (SiteState::NodeMissing, is_missing),
            (SiteState::Partitioned, seen.partitioned.persists(now)),
            (SiteState::Flooding, seen.flooding.persists(now)),
        ];
        states.into_iter().find(|(_, applies)| *applies).map_or(SiteState::Ok, |(state, _)| state)
    }
}
