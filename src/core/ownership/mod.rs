//! Group ownership: claims, starts, stops, releases. `decide` is the entry; docs/protocol.md has
//! the rules.
use super::cluster::Cluster;
use super::config::StopFailure;
use super::failures::{FailureKind, FailureRecord, REMEMBERED};
use super::group::{Claim, Group, JobKind, part};
use super::id::{GroupId, GroupSet, JobId, NodeId, Term};
use super::io::{Event, Held, NodeState, Outcome, Phase, Reason, StopReason, Timer};
use super::mutation::{Mutation, on};
use super::replica_placement::Duel;
use super::time::{Duration, Instant};

/// A blocked stop is tried again after so long.
const BLOCKED_RETRY: Duration = Duration::from_millis(30_000);

impl Cluster {
    /// One step of `group`: what follows from the tables now.
    pub(super) fn decide(&mut self, id: GroupId) {
        let now = self.now;
        self.groups[id.index()].back_off_until.take_if(|until| now >= *until);
        self.watch_blindness(id);
        if self.config.rule.counts_majority() {
            self.give_freed_vote(id);
        }
        self.watch_copies(id);
        self.watch_owner(id);
        self.watch_placement(id);
        self.watch_doubt(id);
        self.watch_reset(id);
        match self.groups[id.index()].phase {
            Phase::Unknown => {
                if self.groups[id.index()].job.is_none() {
                    self.order(id, JobKind::Probe);
                }
            }
            Phase::Stopped => self.decide_stopped(id),
            Phase::Starting | Phase::Running => self.decide_up(id),
            Phase::Stopping => {}
            Phase::Blocked => {
                if self.groups[id.index()].retry_at.is_some_and(|at| self.now >= at) {
                    self.groups[id.index()].retry_at = None;
                    self.stop(id, StopReason::Again);
                }
            }
        }
    }

    fn decide_stopped(&mut self, id: GroupId) {
        if self.groups[id.index()].claim.is_none() {
            if self.should_claim(id) {
                let reason = self.claim_reason(id);
                self.note_takeover(id);
                self.claim(id);
                self.events.push(Event::Claim(id, self.groups[id.index()].term, reason));
            } else {
                self.tell_nobody(id);
                return;
            }
        }
        if self.waits_for_blind(id)
            && let Some(claim) = &mut self.groups[id.index()].claim
        {
            claim.waits_since = self.now;
        }
        let unfit = !self.ranking(id).may_start(self.config.me) || self.awaits_tracking(id);
        if !self.claim_stands(id) || unfit || self.is_stopped_by_hand(id) {
            self.withdraw(id);
        } else if self.may_take(id) {
            self.start(id);
        } else if self.claim_expired(id) {
            self.withdraw(id);
            let pause = self.back_off.one_to_two(self.claim_lasts(id));
            self.groups[id.index()].back_off_until = Some(self.now + pause);
        }
    }

    fn decide_up(&mut self, id: GroupId) {
        if !self.keeps(id) {
            return self.stop(id, StopReason::LeaseOver);
        }
        if let Some(owner) = self.later_owner(id).or_else(|| self.shared_resource_owner(id)) {
            return self.stop(id, StopReason::Rival(owner));
        }
        if let Some((term, rival, up)) = self.rival(id) {
            let ours = self.groups[id.index()].claim.map_or(Term::default(), |claim| claim.term);
            let duel = if up && term > ours { self.duel(id, rival, term) } else { Duel::Wins };
            if duel == Duel::Waits {
                return;
            }
            let met = self.groups[id.index()].rival.replace(rival) != Some(rival);
            if met {
                let ours = self.groups[id.index()].claim.map_or(ours, |claim| claim.term);
                let held = self.held(id, rival);
                self.events.push(Event::Rival(id, rival, ours.max(term), held));
            }
            if duel == Duel::Loses {
                return self.stop(id, StopReason::Rival(rival));
            }
            self.groups[id.index()].announce |= met;
        } else {
            // The rival has let go: clients that went to it must learn that the address is here.
            let group = &mut self.groups[id.index()];
            group.announce |= group.rival.take().is_some();
            self.copies_mut(id).rival_since = None;
        }
        let running = self.groups[id.index()].phase == Phase::Running;
        if self.parting.begun {
            let heir = self.planned_move(id).filter(|_| running);
            if heir.is_none_or(|(next, _)| self.files_allow(id, next.to, StopReason::Shutdown)) {
                self.stop(id, StopReason::Shutdown);
            }
            return;
        }
        if self.is_stopped_by_hand(id) {
            return self.stop(id, StopReason::ByHand);
        }
        if self.is_forbidden(id) {
            return self.stop(id, StopReason::Tracking);
        }
        if let Some(node) = self.better_files(id) {
            // Whatever its services still write, this copy has lost.
            self.stop(id, StopReason::BetterFiles(node));
            return self.announce_copy(id, |own| own.conceded = true);
        }
        if running { self.move_if_due(id) } else { self.stays(id) }
    }

    /// The node that has the group: of those that are heard, the one with the highest term.
    pub(super) fn owner(&self, id: GroupId) -> Option<NodeId> {
        let group = &self.groups[id.index()];
        let own = group.claim.filter(|_| group.phase != Phase::Stopped);
        let others = self.config.others().filter_map(|node| Some((self.owns(id, node)?.0, node)));
        others.chain(own.map(|claim| (claim.term, self.config.me))).max().map(|(_, node)| node)
    }

    /// Another node that is there and owns the group too, only where no majority rules: its term,
    /// and whether it means to keep it.
    fn rival(&self, id: GroupId) -> Option<(Term, NodeId, bool)> {
        if self.config.rule.counts_majority() {
            // One of the two leases has ended, and the votes say which.
            return None;
        }
        let owner = |node| self.owns(id, node).map(|(term, up)| (term, node, up));
        self.config.others().filter_map(owner).max()
    }

    /// Who owns the group by a later term, where a majority rules: the votes can only have gone to
    /// it because our lease is over, whatever our clock says. It may have stood still.
    fn later_owner(&self, id: GroupId) -> Option<NodeId> {
        let ours = self.groups[id.index()].claim?.term;
        let later = |node| self.owns(id, node).is_some_and(|(term, up)| up && term > ours);
        self.config.others().find(|node| self.config.rule.counts_majority() && later(*node))
    }

    /// The term by which another node that is there owns the group; whether it means to keep it.
    pub(super) fn owns(&self, id: GroupId, node: NodeId) -> Option<(Term, bool)> {
        let peer = &self.peers[node.index()];
        let part = part(&peer.body, id);
        let up = match part.phase {
            Phase::Starting | Phase::Running => true,
            Phase::Stopping | Phase::Blocked => false,
            Phase::Unknown | Phase::Stopped => return None,
        };
        let there = peer.speaks(self.now, self.dead(node)) && !self.was_off(node);
        (there && part.claim.is_some()).then_some((part.term, up))
    }

    /// Whether a node that is heard says that something of the group is still there. No lease, vote
    /// or proof of ours knows that better: nothing is started beside it.
    pub(super) fn is_still_elsewhere(&self, id: GroupId) -> bool {
        self.config.others().any(|node| self.is_still_at(id, node))
    }

    /// The same of one node.
    pub(super) fn is_still_at(&self, id: GroupId, node: NodeId) -> bool {
        let peer = &self.peers[node.index()];
        let some = match part(&peer.body, id).phase {
            Phase::Starting | Phase::Running | Phase::Stopping | Phase::Blocked => true,
            Phase::Unknown | Phase::Stopped => false,
        };
        some && peer.speaks(self.now, self.dead(node)) && !self.was_off(node)
    }

    /// How long this node and a rival have owned a group.
    fn held(&self, id: GroupId, rival: NodeId) -> Held {
        let claim = self.groups[id.index()].claim;
        let theirs = part(&self.peers[rival.index()].body, id).claim;
        Held {
            ours: claim.map(|claim| self.now.since(claim.since)).unwrap_or_default(),
            theirs: theirs.map(|claim| Duration::from_micros(claim.behind)).unwrap_or_default(),
        }
    }

    fn should_claim(&self, id: GroupId) -> bool {
        let state = &self.groups[id.index()];
        let backing_off = state.back_off_until.is_some_and(|until| self.now < until);
        let unwanted = self.parting.begun || self.is_stopped_by_hand(id);
        if !self.ready || unwanted || backing_off || self.awaits_tracking(id) {
            return false;
        }
        // Most often another node has the group: the cheapest question comes first.
        let has = |node: NodeId| {
            let claims = part(&self.peers[node.index()].body, id).claim.is_some();
            claims && self.lists(id, node) && !self.counts_as_gone(node)
        };
        if self.config.others().any(has) {
            return false;
        }
        let free = |node: NodeId| {
            let peer = &self.peers[node.index()];
            if self.counts_as_gone(node) {
                return self.doubt(id, node).is_none();
            }
            let part = part(&peer.body, id);
            let known = peer.speaks(self.now, self.dead(node));
            let stopped = part.claim.is_none() && part.phase == Phase::Stopped;
            known
                && (stopped || !self.lists(id, node))
                && !self.is_in_the_way(id, node)
                && !self.votes_for_another(id, node)
        };
        if !self.config.others().all(free) || !self.may_claim(id) {
            return false;
        }
        // The best candidate claims; another one only when that one lets its time pass.
        let Some(place) = self.place_in_line(id) else { return false };
        let waited = self.free_since(id).map_or(Duration::ZERO, |since| self.now.since(since));
        waited >= self.patience().times(place)
    }

    /// Since when nobody claims the group and this node could.
    fn free_since(&self, id: GroupId) -> Option<Instant> {
        let blind = self.blind_until(id, Duration::ZERO);
        self.groups[id.index()].free_since.map(|since| blind.map_or(since, |end| since.max(end)))
    }

    /// How long a better placed node is waited for.
    pub(super) fn patience(&self) -> Duration {
        self.longest_dead() + self.config.interval.times(2)
    }

    fn claim_expired(&self, id: GroupId) -> bool {
        let since = self.groups[id.index()].claim.map(|claim| claim.waits_since);
        since.is_some_and(|since| self.now.since(since) >= self.claim_lasts(id))
    }

    fn claim(&mut self, id: GroupId) {
        let (now, me) = (self.now, self.config.me);
        // Two nodes that boot without hearing each other both claim. The preferred one takes a
        // higher term, so that it wins when they meet: the group would return to it in any case.
        let returns = self.config.groups.get(id.index()).is_some_and(|group| group.failback);
        let first = returns && self.config.prefer(id).first() == Some(&me);
        let first = first && self.config.rule.presumes_death() && !self.has_met();
        let group = &mut self.groups[id.index()];
        let more = u32::from(!on(Mutation::TermReused)) + u32::from(first);
        let term = Term { count: group.term.count.saturating_add(more), node: me };
        group.term = term;
        group.claim = Some(Claim { number: None, since: now, waits_since: now, term });
        group.forget_votes();
        if self.own_vote_is_free(id) {
            self.grant_self(id);
        }
        self.groups[id.index()].free_since = None;
        self.takes_back(id);
        self.saving.dirty = true;
        self.outbox.urgent = true;
    }

    fn claim_reason(&self, id: GroupId) -> Reason {
        match self.groups[id.index()].last_owner {
            None => Reason::Free,
            Some(owner) if self.peers[owner.index()].told == NodeState::Dead => {
                Reason::OwnerDead(owner)
            }
            Some(_) => Reason::HandedOver,
        }
    }

    /// Takes a claim back that never got as far as a start.
    pub(super) fn withdraw(&mut self, id: GroupId) {
        let group = &mut self.groups[id.index()];
        if group.claim.take().is_some() {
            self.events.push(Event::ClaimWithdrawn(id));
        }
        group.forget_votes();
        if group.grant.is_some_and(|grant| grant.node == self.config.me) {
            group.grant = None;
        }
        self.saving.dirty = true;
        self.outbox.urgent = true;
    }

    fn start(&mut self, id: GroupId) {
        // Start only if the lease outlasts the watchdog's timeout: the watchdog was petted until
        // now and would reset this machine too late. Otherwise wait until the votes are renewed.
        if self.config.rule.counts_majority()
            && let Some(timeout) = self.config.watchdog
            && self.lease_until(id).is_none_or(|end| end < self.now + timeout)
        {
            return;
        }
        if self.waits_for_power(id)
            || self.is_still_elsewhere(id) && !on(Mutation::StartsBesideWhatIsHeard)
        {
            return;
        }
        let group = &mut self.groups[id.index()];
        // With their votes the others may have shown a later term than we knew when we claimed.
        if let Some(claim) = &mut group.claim
            && self.config.rule.counts_majority()
            && group.term > claim.term
        {
            claim.term = Term { count: group.term.count.saturating_add(1), node: self.config.me };
            group.term = claim.term;
            // The start waits until the new term is written down: no term may be used twice.
            if let Some(grant) = &mut group.grant {
                grant.saved = false;
            }
            self.saving.dirty = true;
            self.outbox.urgent = true;
            return;
        }
        let term = group.claim.map_or(Term::default(), |claim| claim.term);
        self.groups[id.index()].phase = Phase::Starting;
        self.groups[id.index()].last_owner = Some(self.config.me);
        self.order(id, JobKind::Start);
        self.saving.dirty = true;
        self.outbox.urgent = true;
        self.events.push(Event::Starting(id, term));
    }

    pub(super) fn stop(&mut self, id: GroupId, reason: StopReason) {
        self.groups[id.index()].phase = Phase::Stopping;
        self.order(id, JobKind::Stop(reason));
        self.outbox.urgent = true;
        self.events.push(Event::Stopping(id, reason));
    }

    /// The answer to a job.
    pub(super) fn report(&mut self, id: GroupId, job: JobId, outcome: Outcome) {
        let group = &mut self.groups[id.index()];
        let Some(known) = group.job.filter(|known| known.id == job) else {
            self.counters.outdated_reports += 1;
            return;
        };
        group.job = None;
        match known.kind {
            JobKind::Probe => self.probed(id, outcome),
            JobKind::Start | JobKind::Adopt => match outcome {
                Outcome::Running if known.kind == JobKind::Adopt => {}
                Outcome::Running => {
                    group.phase = Phase::Running;
                    group.left = false;
                    group.placement.failure = FailureRecord::default();
                    let term = group.claim.map_or(Term::default(), |claim| claim.term);
                    self.outbox.urgent = true;
                    self.saving.dirty = true;
                    self.events.push(Event::Running(id, term));
                }
                Outcome::Stopped | Outcome::Partial | Outcome::Failed => {
                    let is_suited = !group.placement.unsuited;
                    let kind =
                        if is_suited { FailureKind::Lasting } else { FailureKind::Condition };
                    group.placement.failure.pause(self.now);
                    self.note_failure(id, kind, REMEMBERED);
                    self.events.push(Event::StartFailed(id));
                    self.stop(id, StopReason::StartFailed);
                }
            },
            JobKind::Stop(_) => match outcome {
                Outcome::Stopped => {
                    group.left = false;
                    self.release(id);
                }
                Outcome::Running | Outcome::Partial | Outcome::Failed => self.stop_failed(id),
            },
        }
    }

    fn probed(&mut self, id: GroupId, outcome: Outcome) {
        let adoptable = self.groups[id.index()].adoptable.take();
        let ours = adoptable.filter(|owned| self.may_adopt(id, *owned));
        let ours = ours.filter(|_| self.own_vote_is_free(id));
        let half = core::mem::take(&mut self.groups[id.index()].half_started);
        match (outcome, ours) {
            // What was half started may say that it runs before all of it does.
            (Outcome::Running, Some(owned)) if !half => self.adopt(id, owned, JobKind::Adopt),
            // A reload has changed what belongs to it: the rest is started, what runs goes on, and
            // nobody else gets it meanwhile.
            (Outcome::Partial | Outcome::Stopped, Some(owned)) if !half => {
                self.adopt(id, owned, JobKind::Start);
            }
            (Outcome::Stopped, _) => self.release(id),
            (Outcome::Running | Outcome::Partial | Outcome::Failed, _) => {
                self.stop(id, StopReason::Leftover);
            }
        }
    }

    /// Whether every other node that may own the group is alive and shows nothing of it.
    pub(super) fn is_free_elsewhere(&self, id: GroupId) -> bool {
        let others = self.config.prefer(id).iter().filter(|node| **node != self.config.me);
        others.copied().all(|node| {
            let peer = &self.peers[node.index()];
            let part = part(&peer.body, id);
            let free = part.claim.is_none() && part.phase == Phase::Stopped;
            free && peer.alive(self.now, self.dead(node))
        })
    }

    /// What our predecessor owned goes on, and its vouching is not over: `kind` says whether all of
    /// it runs.
    fn adopt(&mut self, id: GroupId, (term, held): (Term, Instant), kind: JobKind) {
        let newest = self.groups[id.index()].term;
        self.claim(id);
        // Not for longer than the voters are bound to us once they have heard our claim: it may ask
        // for a shorter lease than our predecessor's did.
        let whole = self.now + self.config.counted(id);
        let inherited = if on(Mutation::AdoptsAfresh) { whole } else { held.min(whole) };
        let group = &mut self.groups[id.index()];
        group.inherited = self.config.rule.counts_majority().then_some(inherited);
        let runs = kind == JobKind::Adopt;
        group.phase = if runs { Phase::Running } else { Phase::Starting };
        group.last_owner = Some(self.config.me);
        if term >= newest {
            // The same ownership goes on: no new term.
            group.term = term;
            if let Some(claim) = &mut group.claim {
                claim.term = term;
            }
        }
        let term = group.term;
        // What runs is not started again, but its supervision must know that it is ours.
        self.order(id, kind);
        let event = if runs { Event::Adopted } else { Event::Completing };
        self.events.push(event(id, term));
    }

    /// Nothing of the group runs here: the other nodes are told at once.
    fn release(&mut self, id: GroupId) {
        let group = &mut self.groups[id.index()];
        let owned = group.claim.take().is_some();
        group.phase = Phase::Stopped;
        group.placement.failing = None;
        group.reset_now = false;
        group.forget_votes();
        group.rival = None;
        group.free_since = Some(self.now);
        if group.grant.is_some_and(|grant| grant.node == self.config.me) {
            group.grant = None;
        }
        self.saving.dirty = true;
        self.outbox.urgent = true;
        self.copies_mut(id).rival_since = None;
        if owned {
            self.await_successor(id);
            self.events.push(Event::Released(id));
        }
    }

    fn stop_failed(&mut self, id: GroupId) {
        let release = self.config.stop_failure == StopFailure::Release;
        self.groups[id.index()].left = release;
        self.events.push(Event::StopFailed(id, release));
        self.groups[id.index()].abandoned = release && self.parting.begun;
        self.note_failure(id, FailureKind::Lasting, REMEMBERED);
        if release {
            self.release(id);
        } else {
            self.groups[id.index()].phase = Phase::Blocked;
            self.groups[id.index()].retry_at = Some(self.now + BLOCKED_RETRY);
            self.groups[id.index()].reset_now = self.config.stop_failure == StopFailure::Reset;
            self.outbox.urgent = true;
        }
    }

    /// What may still run here when this node has ended: groups that were released although they
    /// could not be stopped, and those that are blocked.
    pub fn not_stopped(&self) -> (GroupSet, GroupSet) {
        let which = |fits: fn(&Group) -> bool| {
            let fits = |id: &GroupId| fits(&self.groups[id.index()]);
            self.config.group_ids().filter(fits).fold(GroupSet::EMPTY, GroupSet::with)
        };
        (which(|group| group.abandoned), which(|group| group.phase == Phase::Blocked))
    }

    /// Notes since when nobody claims the group.
    fn watch_owner(&mut self, id: GroupId) {
        let claims = |node: NodeId| {
            let peer = &self.peers[node.index()];
            part(&peer.body, id).claim.is_some() && !self.counts_as_gone(node)
        };
        let claimed = self.groups[id.index()].claim.is_some() || self.config.others().any(claims);
        let group = &mut self.groups[id.index()];
        if claimed {
            group.free_since = None;
            group.told_nobody = false;
        } else if group.free_since.is_none() {
            group.free_since = Some(self.now);
        }
    }

    fn tell_nobody(&mut self, id: GroupId) {
        let group = &self.groups[id.index()];
        let told = group.free_since.is_none() || group.told_nobody;
        let unwanted = self.parting.begun || self.is_stopped_by_hand(id);
        if told || !self.ready || unwanted || self.is_blind(id) {
            return;
        }
        if self.candidates(id).is_empty() && !self.awaits_better_files(id) {
            self.groups[id.index()].told_nobody = true;
            self.events.push(Event::NobodyAble(id));
        }
    }

    /// What falls due for a group.
    pub(super) fn group_deadlines(&self, id: GroupId) -> [Option<(Instant, Timer)>; 11] {
        let group = &self.groups[id.index()];
        let placement = |at: Option<Instant>| at.map(|at| (at, Timer::Placement));
        let turn = self.free_since(id).filter(|_| group.claim.is_none()).map(|since| {
            let in_line = self.place_in_line(id).unwrap_or_default();
            since + self.patience().times(in_line)
        });
        let claim = group.claim.filter(|_| group.phase == Phase::Stopped);
        let lease = |at: Instant| (at, Timer::Lease);
        [
            placement(self.placement_deadline(id)),
            placement(group.back_off_until),
            placement(group.retry_at),
            placement(turn),
            placement(self.copies(id).switchover.deadline()),
            claim.map(|claim| lease(claim.waits_since + self.claim_lasts(id))),
            group.grant.map(|grant| lease(grant.until)),
            self.lease_until(id).map(|end| lease(end - self.config.stop_budget(id))),
            self.blind_until(id, Duration::ZERO).map(lease),
            self.guard_deadline(id),
            self.reset_due(id).map(|at| (at, Timer::Fence)),
        ]
    }
}
