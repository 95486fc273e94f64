//! The memory of a group's failures (rule 15): those on this node, and those of a node that keeps
//! losing it.
use crate::id::NodeId;
use crate::io::handicap::{Handicap, Handicaps};
use crate::time::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// How long a failure is remembered if no `failure_timeout` is known.
pub(crate) const REMEMBERED: Duration = Duration::from_millis(300_000);
/// The first pause after a failed start. It doubles with each failure.
const FIRST_PAUSE: Duration = Duration::from_millis(5_000);
/// The longest retry delay, and the number of attempts (about an hour) that it applies to. Later
/// attempts wait for [`REMEMBERED`], so that they do not fill the history.
const QUICK_TRIES: (Duration, u32) = (Duration::from_millis(40_000), 90);
/// A failed node's next turn comes after the outage's length times `.0`, clamped between the
/// failure timeout and that timeout times `.1`.
const TURN_FACTORS: (u64, u64) = (9, 12);
/// The minimum base delay for a flapping node, and the maximum number of doublings.
const DAMPING: (Duration, u8) = (Duration::from_millis(2_000), 6);

/// The time until a node gets its next turn, in an outage that has lasted so long.
pub(super) fn turn_pause(timeout: Duration, outage: Duration) -> Duration {
    outage.times(TURN_FACTORS.0).min(timeout.times(TURN_FACTORS.1)).max(timeout)
}

/// How a group has failed on this node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum FailureKind {
    /// It would fail again, so this is remembered for as long as another node owns the group.
    #[default]
    Lasting,
    /// A resource failed while the group ran. This expires after a timeout.
    Resource,
    /// Its start has failed while a condition was bad. That is forgotten when all are good.
    Condition,
}

/// A group's last failure on this node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct FailureRecord {
    /// When the failure may be forgotten; `None` if there is no failure.
    until: Option<Instant>,
    kind: FailureKind,
    /// The failed starts in a row, and when the next one may follow.
    starts: u32,
    retry_at: Instant,
    /// When this node gets its next turn in the present outage.
    turn_at: Instant,
}

impl FailureRecord {
    pub(super) fn is_remembered(&self) -> bool {
        self.until.is_some()
    }

    /// Notes a failure with its timeout, and the length of the outage so far.
    pub(crate) fn note(
        &mut self,
        now: Instant,
        kind: FailureKind,
        [timeout, outage]: [Duration; 2],
    ) {
        let pause = turn_pause(timeout, outage);
        (self.until, self.kind, self.turn_at) = (Some(now + timeout), kind, now + pause);
    }

    /// Delays the next start, after one that has failed.
    pub(super) fn pause(&mut self, now: Instant) {
        let quick = FIRST_PAUSE.times(1 << self.starts.min(6)).min(QUICK_TRIES.0);
        self.retry_at = now + if self.starts < QUICK_TRIES.1 { quick } else { REMEMBERED };
        self.starts = self.starts.saturating_add(1);
    }

    /// The next start need not wait.
    pub(super) fn end_pause(&mut self) {
        (self.retry_at, self.starts) = Default::default();
    }

    /// The group is served, so the next outage is a new one.
    pub(super) fn end_outage(&mut self) {
        self.turn_at = Instant::default();
    }

    /// Records that all of the group's conditions are good.
    pub(super) fn conditions_are_good(&mut self) {
        if self.kind == FailureKind::Condition {
            *self = FailureRecord::default();
        }
    }

    /// Forgets a failure that is old enough. `is_owned`: another node owns the group.
    pub(super) fn expire(&mut self, now: Instant, is_owned: bool) {
        if !is_owned || self.kind == FailureKind::Resource && now >= self.turn_at {
            self.until.take_if(|until| now >= *until);
        }
    }

    pub(super) fn handicaps(&self, now: Instant) -> Handicaps {
        let failed = self.is_remembered();
        Handicaps::NONE
            .with(Handicap::Failed, failed)
            .with(Handicap::HadTurn, failed && now < self.turn_at)
            .with(Handicap::RetryPause, failed && now < self.retry_at)
    }

    /// When its handicaps change next.
    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        [self.until?, self.retry_at, self.turn_at].into_iter().filter(|at| *at > now).min()
    }
}

/// The back-off for returning a group to a node that keeps losing it. The node that takes over
/// stores this state, because the other one may have rebooted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Damping {
    /// The target and time of this node's last automatic switchover. The target is this node
    /// itself if it has claimed the group again before any other did.
    given: Option<(NodeId, Instant)>,
    /// The number of consecutive such moves whose target soon lost the group.
    count: u8,
    /// The flapping node, and since when it has been healthy.
    node: Option<(NodeId, Instant)>,
}

impl Damping {
    /// Records that this node gives the group away without an order.
    pub(super) fn given(&mut self, now: Instant, to: NodeId) {
        (self.given, self.node) = (Some((to, now)), None);
    }

    /// Records that this node, `me`, gives the group away for a fault of its own. It is flapping if
    /// it has just done so, and has then got the group back.
    pub(super) fn lost(&mut self, now: Instant, [me, to]: [NodeId; 2], failback: Duration) {
        if self.given_to() != Some(me) {
            return self.given(now, to);
        }
        self.taken(now, Some(me), failback);
        self.given = Some((to, now));
    }

    /// The target of this node's last automatic switchover.
    pub(super) fn given_to(&self) -> Option<NodeId> {
        self.given.map(|(node, _)| node)
    }

    /// Records that this node takes the group. `lost_by`: the node that lost it by a failure.
    pub(super) fn taken(&mut self, now: Instant, lost_by: Option<NodeId>, failback: Duration) {
        let Some((_, given_at)) = self.given.take() else { return };
        let is_soon = now.since(given_at) < failback.times(10).max(REMEMBERED);
        self.node = lost_by.filter(|_| is_soon).map(|node| (node, now));
        self.count = if self.node.is_some() { (self.count + 1).min(DAMPING.1) } else { 0 };
    }

    pub(super) fn flapping(&self) -> Option<NodeId> {
        self.node.map(|(node, _)| node)
    }

    /// Ends the damping: the flapping node has the group again, by an order or as the last resort.
    pub(crate) fn end(&mut self) {
        self.node = None;
    }

    /// Takes the present state of the flapping node.
    pub(crate) fn observe(&mut self, now: Instant, is_healthy: bool, failback: Duration) {
        if !is_healthy {
            self.node = self.flapping().map(|node| (node, now));
        } else if self.deadline(failback).is_some_and(|end| now >= end) {
            self.node = None;
        }
    }

    /// When the damping ends, if the node stays healthy.
    pub(crate) fn deadline(&self, failback: Duration) -> Option<Instant> {
        let factor = 1 << self.count.min(DAMPING.1);
        self.node.map(|(_, since)| since + failback.max(DAMPING.0).times(factor))
    }
}
