//! The guards of `assume-dead`: before a silent node is presumed dead, the LAN is asked for its
//! addresses, and the references for an answer.
//!
//! Asking begins when the node becomes late, so that the answers are there when it would be dead.
use super::cluster::Cluster;
use super::id::{GroupId, GroupSet, NodeId};
use super::io::{Doubt, Event, NodeState, Output, Phase, StopReason, Timer};
use super::time::{Duration, Instant};

/// If somebody still answers after so long, the questions become less frequent.
const PATIENT_AFTER: Duration = Duration::from_millis(2_000);
/// From then on, this long without an answer means that nobody is there.
const PATIENT_WINDOW: Duration = Duration::from_millis(1_000);

/// What a node needs at least to start an address and to answer for it.
const FIRST_ANSWER: Duration = Duration::from_millis(500);

/// A heartbeat wire is believed until a node has been silent for so many times `dead`.
const WIRE_PATIENCE: u64 = 3;

/// What the guards know.
#[derive(Clone, Copy, Debug, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Guard {
    /// References that this node reaches.
    pub(super) references: u8,
    /// The same without those that are one of the two nodes, and how many there are of them.
    apart: Option<(u8, u8)>,
    /// Since when the LAN and the references are asked.
    asking: Option<Instant>,
    /// References apart from the nodes that have answered since.
    confirmed: u8,
    /// The groups for whose addresses the LAN is asked.
    groups: GroupSet,
    /// What the outside was told last.
    told: (bool, GroupSet, Duration),
}

impl Cluster {
    /// Begins or ends the questions to the LAN and the references.
    pub(super) fn watch_guard(&mut self) {
        let silent = self.config.rule.presumes_death()
            && !self.parting.begun
            && self.config.others().any(|node| self.looks_dead(node));
        let mut groups = GroupSet::EMPTY;
        if silent {
            let stopped = |id: &GroupId| self.groups[id.index()].phase == super::io::Phase::Stopped;
            let asked =
                |id: &GroupId| self.config.groups.get(id.index()).is_some_and(|group| group.ask);
            let groups_asked = self.config.group_ids().filter(stopped).filter(asked);
            groups = groups_asked.fold(groups, GroupSet::with);
        }
        // A node that has nothing to take over need not ask.
        let takes = silent
            && self.config.group_ids().any(|id| {
                self.groups[id.index()].phase == super::io::Phase::Stopped && self.is_able(id)
            });
        let wanted = takes && (!groups.is_empty() || self.told_references() > 0);
        if !wanted {
            groups = GroupSet::EMPTY;
            self.guard.asking = None;
        } else if self.guard.asking.is_none() {
            self.guard.asking = Some(self.now);
            self.guard.confirmed = 0;
        }
        for id in self.config.group_ids() {
            let asked = groups.contains(id);
            let group = &mut self.groups[id.index()];
            if !asked {
                group.asked_since = None;
                group.answered = None;
            } else if group.asked_since.is_none() {
                group.asked_since = Some(self.now);
            }
        }
        self.guard.groups = groups;
    }

    /// Whether a node is late or dead, or has hung up, and is not proven to run nothing: its groups
    /// may soon be taken over.
    fn looks_dead(&self, node: NodeId) -> bool {
        let waiting = !self.ready && self.now + self.config.ask_window() < self.ready_at();
        let peer = &self.peers[node.index()];
        if peer.unanswered.is_some() && !peer.left {
            return !self.is_proven(node);
        }
        match peer.state(self.now, self.warn(node), self.dead(node), waiting) {
            NodeState::Late | NodeState::Dead => !self.is_proven(node),
            NodeState::Unknown | NodeState::Seen | NodeState::Alive | NodeState::Left => false,
        }
    }

    /// When asking begins although `initial dead` is not over.
    pub(super) fn asks_before_ready(&self) -> Option<Instant> {
        let early = self.ready_at() - self.config.ask_window();
        (self.config.rule.presumes_death() && !self.ready).then_some(early)
    }

    /// Whether this node has references besides the nodes, and reaches none of them.
    pub(super) fn reaches_no_reference(&self) -> bool {
        let (reached, of) =
            self.guard.apart.unwrap_or((self.guard.references, self.config.references));
        reached == 0 && of > 0
    }

    /// The most references that a silent node said it reaches.
    fn told_references(&self) -> u8 {
        let told = |node: NodeId| self.peers[node.index()].body.references;
        self.config.others().map(told).max().unwrap_or_default().max(self.config.references)
    }

    /// Whom to ask and how often, if that has changed since it was last told.
    pub(super) fn ask(&mut self) -> Option<Output> {
        let on = self.guard.asking.is_some();
        let groups = if on { self.guard.groups } else { GroupSet::EMPTY };
        let every = self.window().ratio(1, 4);
        let tell = (on, groups, if on { every } else { Duration::ZERO });
        if self.guard.told == tell {
            return None;
        }
        self.guard.told = tell;
        Some(Output::Ask { on, groups, every })
    }

    /// Somebody answered for an address of a group. Always worth a decision.
    pub(super) fn answered(&mut self, group: GroupId) -> bool {
        let now = self.now;
        let group = &mut self.groups[group.index()];
        group.answered = group.asked_since.map(|_| now);
        true
    }

    /// Another machine has an address of a group, too. Two nodes that have never understood each
    /// other since their machines were started may both have taken it: they booted in the same
    /// moment, or the switch after them. The platform says to one of them that it is to give way;
    /// from then on the guard holds it back, as if the address had answered in time. A node
    /// that has met its peer does not give way. Whether anything has changed.
    pub(super) fn contested(&mut self, id: GroupId) -> bool {
        let asks = self.config.groups.get(id.index()).is_some_and(|group| group.ask);
        let up = matches!(self.groups[id.index()].phase, Phase::Starting | Phase::Running);
        let gives = self.config.rule.presumes_death() && asks && up;
        if gives && !self.has_met() && !self.config.others().any(|node| self.is_proven(node)) {
            self.stop(id, StopReason::Contested);
            return true;
        }
        false
    }

    /// So many references have answered since asking began.
    pub(super) fn confirmed(&mut self, references: u8) {
        if self.guard.asking.is_some() && references > self.guard.confirmed {
            self.guard.confirmed = references;
            self.ask_anew();
        }
    }

    /// This node is better connected than it was: that the LAN was silent until now says nothing.
    fn ask_anew(&mut self) {
        for group in &mut self.groups {
            group.asked_since = group.asked_since.map(|_| self.now);
        }
    }

    /// This node reaches so many references now.
    pub(super) fn reaches(&mut self, references: u8) {
        self.outbox.urgent |= self.guard.references != references;
        if references > self.guard.references {
            self.ask_anew();
        }
        self.guard.references = references;
    }

    /// Which references say something when the other node is silent.
    pub(super) fn tell_apart(&mut self, reached: u8, of: u8) {
        let before = self.guard.apart.replace((reached, of));
        if before.is_some_and(|(before, _)| reached > before) {
            self.ask_anew();
        }
    }

    /// How many references this node reaches, and a silent one reached, of those that both could
    /// reach whatever became of that one.
    ///
    /// A frame only says how many its sender reaches. It always reaches itself, and it reached us.
    pub(super) fn compare(&self, node: NodeId) -> (u8, u8) {
        let (peer, all) = (&self.peers[node.index()], self.config.references);
        let (reached, of) = self.guard.apart.unwrap_or((self.guard.references, all));
        let theirs = match peer.incarnation {
            Some(_) => peer.body.references.saturating_sub(all.saturating_sub(of)),
            // A node that was never heard is assumed to reach one. If we reach none, we are cut
            // off.
            None => 1,
        };
        // Where its list is longer than ours, nothing of the rest is known here.
        (reached.min(self.guard.confirmed), theirs.min(of))
    }

    /// Why a silent `node` is not presumed dead as far as `id` goes, if it is not.
    pub(super) fn doubt(&self, id: GroupId, node: NodeId) -> Option<Doubt> {
        let peer = &self.peers[node.index()];
        if !self.config.rule.presumes_death() || peer.left || self.is_proven(node) {
            return None;
        }
        let (ours, theirs) = self.compare(node);
        if theirs > ours {
            let told = if peer.incarnation.is_some() { theirs } else { 0 };
            return Some(Doubt::References(ours, told));
        }
        if self.beats(node) {
            return Some(Doubt::Beats);
        }
        let since = self.unanswered_since(id)?;
        (self.now < since + self.window() + self.courtesy()).then_some(Doubt::Answers)
    }

    /// Whether the heartbeat wire shows that a silent node's engine still runs. This only delays a
    /// takeover: a node that has lost every link serves nobody, and cannot be told so.
    fn beats(&self, node: NodeId) -> bool {
        let (peer, dead) = (&self.peers[node.index()], self.dead(node));
        let silent = self.now.since(peer.heard_at.max(self.started));
        let turns = peer.beat.is_some_and(|at| self.now < at + dead);
        turns && silent < dead.ratio(WIRE_PATIENCE, 1)
    }

    /// How long nobody must have answered.
    fn window(&self) -> Duration {
        let long = self.guard.asking.is_some_and(|since| self.now.since(since) >= PATIENT_AFTER);
        if long { PATIENT_WINDOW } else { self.config.ask_window() }
    }

    /// How much longer the later one of two nodes waits that have started together and cannot hear
    /// or open each other's frames (another port, another key, another cluster's name): both would
    /// find the LAN silent in the same moment. So the first one is there to answer.
    fn courtesy(&self) -> Duration {
        let first = |node: &NodeId| {
            let never = self.peers[node.index()].incarnation.is_none();
            never && node.index() < self.config.me.index()
        };
        let there = |node| self.unsealed(node, self.config.dead).is_some() || self.is_renamed(node);
        if self.config.others().filter(first).any(there) {
            self.config.dead.max(FIRST_ANSWER)
        } else if !self.has_met() && self.config.others().any(|node| first(&node)) {
            FIRST_ANSWER
        } else {
            Duration::ZERO
        }
    }

    /// Since when nobody answers for the group's addresses, although they are asked for.
    fn unanswered_since(&self, id: GroupId) -> Option<Instant> {
        let asked = self.config.groups.get(id.index()).is_some_and(|group| group.ask);
        if !asked {
            return None;
        }
        let group = &self.groups[id.index()];
        Some(group.answered.max(group.asked_since).unwrap_or(self.now))
    }

    /// When the group's addresses have been silent for long enough, if nobody answers until then.
    pub(super) fn guard_deadline(&self, id: GroupId) -> Option<(Instant, Timer)> {
        let group = &self.groups[id.index()];
        let since = group.answered.max(group.asked_since)?;
        Some((since + self.window() + self.courtesy(), Timer::Silence))
    }

    /// Notes and tells what holds this node back from taking `id` from a silent node.
    pub(super) fn watch_doubt(&mut self, id: GroupId) {
        let asked =
            || self.guard.asking.is_some() || self.config.others().any(|node| self.beats(node));
        if !self.config.rule.presumes_death() || !asked() {
            self.groups[id.index()].held_back = None;
            return;
        }
        let candidate = self.groups[id.index()].claim.is_none()
            && self.ready
            && self.ranking(id).may_start(self.config.me);
        let doubted = |node: &NodeId| {
            let silent = self.now >= self.silence_counts_from && !self.peers[node.index()].left;
            silent && !self.peers[node.index()].speaks(self.now, self.dead(*node))
        };
        let mut others = self.config.others().filter(doubted);
        let held = others.find_map(|node| Some((node, self.doubt(id, node)?)));
        let held = held.filter(|_| candidate);
        // Before the first answer, an open window only means that the time is not over yet.
        let answered = self.groups[id.index()].answered.is_some();
        let held = held.filter(|(_, doubt)| *doubt != Doubt::Answers || answered);
        let before = core::mem::replace(&mut self.groups[id.index()].held_back, held);
        if let Some((node, doubt)) = held
            && before.map(|(_, doubt)| core::mem::discriminant(&doubt))
                != Some(core::mem::discriminant(&doubt))
        {
            self.events.push(Event::HeldBack(id, node, doubt));
        }
    }
}
