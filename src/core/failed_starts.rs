//! Retries of a group that has failed here, when no other node serves it (rule 15).
//!
//! While another node serves, or could, a failure is remembered and nothing moves: a group that
//! fails must not move back and forth. Where it runs nowhere, one more try costs nothing. The first
//! comes as soon as the node that served it is gone, the next ones after pauses that grow. Each
//! node has its own pauses, so that they try in turns.
//!
//! Where it runs and fails its checks, the check may be what is wrong, and each try interrupts the
//! clients. Then every node gets one try at once, and further ones seldom.
use super::cluster::Cluster;
use super::group::{Group, part};
use super::health::HealthReason;
use super::id::{GroupId, GroupSet, NodeId};
use super::io::Phase;
use super::time::{Duration, Instant};

/// A node that failed to start a group does not count as able to for so long, nor while another one
/// owns it, unless it is told to.
pub(super) const FORGOTTEN: Duration = Duration::from_millis(300_000);
/// The first pause; it doubles with each failure.
const FIRST_PAUSE: Duration = Duration::from_millis(5_000);

/// The longest pause, and for so many tries: about an hour. Then it is [`FORGOTTEN`], or the tries
/// would fill the history.
const QUICK_TRIES: (Duration, u32) = (Duration::from_millis(40_000), 90);
/// A node waits for its next turn so many times as long as the outage has lasted; at least its
/// rest, and at most so many rests.
const TURN_FACTORS: (u64, u64) = (9, 12);

/// What is kept of a group's failures on this node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Failed {
    /// A start failed here: forgotten then.
    pub(super) until: Option<Instant>,
    /// If nobody else can run it, it is tried again then.
    retry_at: Instant,
    /// So many in a row.
    count: u32,
    /// It ran here until a resource had failed too often: that is forgotten in time, whoever owns
    /// the group. A start that failed would fail again.
    ran: bool,
    /// A start failed while a condition was bad here that the group needs.
    unsuited: bool,
    /// A stop failed while this node was ending, and the group was released all the same.
    abandoned: bool,
}

impl Failed {
    /// It ran here, or somebody has mended it: nothing is remembered.
    pub(super) fn forget(&mut self) {
        *self = Failed::default();
    }

    /// When something changes by itself.
    pub(super) fn deadlines(&self) -> [Option<Instant>; 2] {
        [self.until, self.until.map(|_| self.retry_at)]
    }
}

impl Cluster {
    /// A start of `id` failed here.
    pub(super) fn start_failed(&mut self, id: GroupId) {
        let Group { failed, fitness, .. } = &mut self.groups[id.index()];
        let quick = FIRST_PAUSE.times(1 << failed.count.min(6)).min(QUICK_TRIES.0);
        let pause = if failed.count < QUICK_TRIES.1 { quick } else { FORGOTTEN };
        failed.until = Some(self.now + FORGOTTEN);
        failed.retry_at = self.now + pause;
        failed.count = failed.count.saturating_add(1);
        (failed.ran, failed.unsuited) = (false, fitness.unsuited);
        self.end_turn(id, FORGOTTEN);
    }

    /// This node has had its try in the present outage.
    fn end_turn(&mut self, id: GroupId, rest: Duration) {
        let entry = &mut self.health.groups[id.index()];
        if let Some(outage) = entry.outage() {
            let pause = outage.since.until(self.now).times(TURN_FACTORS.0);
            entry.turn_at = self.now + pause.min(rest.times(TURN_FACTORS.1)).max(rest);
        }
    }

    /// An administrator says that what failed here is fixed.
    pub(super) fn clear_failures(&mut self, id: GroupId) {
        let group = &mut self.groups[id.index()];
        group.failed.forget();
        (group.fitness.moved, group.back_off_until) = (None, None);
        self.health.groups[id.index()].turn_at = Instant::default();
    }

    /// Whether `id` is here, a restart has not helped, and another node may try.
    pub(super) fn is_stuck(&self, id: GroupId) -> bool {
        let failing = self.groups[id.index()].fitness.failing.is_some();
        failing && self.health.groups[id.index()].local.restart_failed
    }

    /// Every condition that `id` needs is good here. A start that failed while one was bad has
    /// failed for that reason, such as data that was old: nothing speaks against this node now.
    pub(super) fn explain_failure(&mut self, id: GroupId) {
        let failed = &mut self.groups[id.index()].failed;
        if failed.unsuited {
            failed.forget();
        }
    }

    /// A resource of `id` has failed too often here, and it goes to another node: this one does not
    /// take it back for `rest`, or at once if no other one can run it after all.
    pub(super) fn run_failed(&mut self, id: GroupId, rest: Duration) {
        let failed = &mut self.groups[id.index()].failed;
        (failed.until, failed.ran, failed.unsuited) = (Some(self.now + rest), true, false);
        failed.retry_at = self.now;
        self.end_turn(id, rest);
    }

    /// A stop of `id` failed here; `released`: others may have it all the same.
    pub(super) fn note_failed_stop(&mut self, id: GroupId, released: bool) {
        let ending = self.parting.begun;
        let failed = &mut self.groups[id.index()].failed;
        failed.until = failed.until.max(Some(self.now + FORGOTTEN));
        (failed.ran, failed.unsuited) = (false, false);
        failed.abandoned = released && ending;
    }

    /// What may still run here when this node has ended: groups that were released although they
    /// could not be stopped, and those that are blocked.
    pub fn not_stopped(&self) -> (GroupSet, GroupSet) {
        let which = |fits: fn(&Group) -> bool| {
            let fits = |id: &GroupId| fits(&self.groups[id.index()]);
            self.config.group_ids().filter(fits).fold(GroupSet::EMPTY, GroupSet::with)
        };
        (which(|group| group.failed.abandoned), which(|group| group.phase == Phase::Blocked))
    }

    /// Forgets an old failure, unless another node owns the group.
    pub(super) fn forget_failure(&mut self, id: GroupId) {
        let failed = &self.groups[id.index()].failed;
        if failed.until.is_none() && failed.count == 0 {
            return;
        }
        let owned = self.config.others().any(|node| self.owns(id, node).is_some());
        let runs = |node: NodeId| {
            let peer = &self.peers[node.index()];
            let there = peer.speaks(self.now, self.dead(node));
            there && part(&peer.body, id).phase == Phase::Running
        };
        let served = self.config.others().any(runs);
        let now = self.now;
        let rested = now >= self.health.groups[id.index()].turn_at;
        let failed = &mut self.groups[id.index()].failed;
        if served {
            // Should that node go, this one tries at once.
            (failed.retry_at, failed.count) = (now, 0);
        }
        if (!owned || failed.ran && rested) && failed.until.is_some_and(|until| now >= until) {
            (failed.until, failed.ran) = (None, false);
        }
    }

    /// Whether nothing that happened here keeps this node from starting `id`.
    pub(super) fn may_try(&self, id: GroupId) -> bool {
        let failed = &self.groups[id.index()].failed;
        let due = failed.until.is_none() || self.now >= failed.retry_at && self.is_last(id);
        due && !self.misses_writes(id)
    }

    /// Whether `node` runs `id` and cannot serve it: it keeps the group for want of a better one.
    fn serves_in_vain(&self, id: GroupId, node: NodeId) -> bool {
        let part = part(&self.peers[node.index()].body, id);
        let entry = &self.health.groups[id.index()];
        let our_turn = entry.stuck.contains(node) && self.now >= entry.turn_at;
        our_turn || part.phase == Phase::Running && part.score == 0
    }

    /// Whether a start has failed so lately that `node` has had no time to say that it tries next.
    fn may_be_due(&self, id: GroupId, node: NodeId) -> bool {
        let outage = self.health.groups[id.index()].outage();
        let lately = |since| self.now.since(since) < self.warn(node);
        outage.is_some_and(|outage| outage.cause == HealthReason::StartFailed)
            && self.groups[id.index()].free_since.is_some_and(lately)
            && self.prompt(node)
    }

    /// Whether no other node that is there can run `id`, has something of it that it could serve
    /// with, or tries again before this one.
    fn is_last(&self, id: GroupId) -> bool {
        let own = &self.groups[id.index()];
        let before = |node: NodeId| {
            // A claim has a new term, and must not lose its turn by that.
            if own.claim.is_some() && own.phase == Phase::Stopped {
                return false;
            }
            // The list goes round, from the node behind the one that had it last.
            let prefer = self.config.prefer(id);
            let behind = prefer.iter().skip_while(|listed| **listed != own.term.node).skip(1);
            let mut round = behind.chain(prefer);
            round.find(|listed| [node, self.config.me].contains(listed)) == Some(&node)
        };
        let could = |node: NodeId| {
            let failed = part(&self.peers[node.index()].body, id).flags.failed();
            let can = self.rank(id, node).is_some() || failed && self.may_be_due(id, node);
            can && (!failed || before(node)) && !self.serves_in_vain(id, node)
        };
        let has = |node| self.is_still_at(id, node) && !self.serves_in_vain(id, node);
        !self.config.others().any(|node| has(node) || could(node))
    }
}
