//! The guards of `assume-dead`. They decide whether a takeover from a silent peer must wait:
//! because its addresses still answer, this node reaches fewer reference hosts, its heartbeat
//! wire still toggles, or it has failed to stop the group.
//!
//! Probing begins when the peer is late, so that the answers are there when it would count as dead.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
use crate::config::Config;
use crate::effects::Effects;
use crate::effects::watched::Urgent;
use crate::groups::context::GroupContext;
use crate::id::{GroupId, GroupSet, NodeId};
use crate::io::{Doubt, Event, Output, Phase, Timer};
use crate::limits::GROUPS_MAX;
use crate::time::{Duration, Instant};
use core::hash::{Hash, Hasher};

/// Probing slows down after this time.
const SLOW_AFTER: Duration = Duration::from_millis(2_000);
/// From then on, an address must be silent for this long.
const SLOW_WINDOW: Duration = Duration::from_millis(1_000);

/// The least time that a node needs to start an address and answer for it.
const FIRST_ANSWER: Duration = Duration::from_millis(500);

/// A heartbeat wire delays a takeover by at most this many times `dead`.
const WIRE_DELAY_MAX: u64 = 3;

/// The state of the probes.
#[derive(Clone, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Guard {
    /// How many reference hosts this node reaches.
    references: Urgent<u8>,
    /// How many reference hosts are reachable and how many are configured, excluding the two nodes.
    apart: Option<(u8, u8)>,
    /// Since when the addresses and reference hosts are probed.
    asking: Option<Instant>,
    /// How many of the hosts in `apart` have answered since then.
    confirmed: u8,
    /// The groups whose addresses are probed.
    groups: GroupSet,
    /// The last [`Output::Ask`].
    issued: (bool, GroupSet, Duration),
    probes: [GroupProbe; GROUPS_MAX],
}

/// The probes of one group's addresses.
#[derive(Clone, Copy, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
struct GroupProbe {
    asked_since: Option<Instant>,
    /// The time of the last answer.
    answered: Option<Instant>,
    /// The last reported reason against a takeover.
    held_back: Option<(NodeId, Doubt)>,
}

fn has_probes(config: &Config, id: GroupId) -> bool {
    config.groups.get(id.index()).is_some_and(|group| group.ask)
}

/// Whether this node may soon take a group from a silent peer. `is_able`: nothing here forbids its
/// start.
pub(crate) fn expects_takeover(cx: &GroupContext<'_>, is_able: impl Fn(GroupId) -> bool) -> bool {
    cx.config.rule.presumes_death()
        && !cx.local.is_shutting_down()
        && cx.config.others().any(|node| cx.peers.is_suspected(node))
        && cx
            .config
            .group_ids()
            .any(|id| cx.groups.get(id).phase() == Phase::Stopped && is_able(id))
}

/// Whether this node stops a group whose address another machine has too. Two nodes that boot
/// without hearing each other may both have taken it. The platform asks one of them to give way,
/// and the probes then hold that one back. A node that has met its peer does not give way.
pub(crate) fn yields_address(cx: &GroupContext<'_>, id: GroupId) -> bool {
    cx.config.rule.presumes_death()
        && has_probes(cx.config, id)
        && cx.groups.get(id).is_up()
        && !cx.peers.has_met()
        && !cx.config.others().any(|node| cx.peers.is_proven_off(node))
}

impl Guard {
    pub(crate) fn references(&self) -> u8 {
        *self.references
    }

    pub(crate) fn held_back(&self, id: GroupId) -> Option<(NodeId, Doubt)> {
        self.probes[id.index()].held_back
    }

    /// Begins or ends the probes.
    pub(crate) fn watch_probes(&mut self, cx: &GroupContext<'_>, expects_takeover: bool) {
        for id in cx.config.group_ids() {
            let is_asked = expects_takeover
                && cx.groups.get(id).phase() == Phase::Stopped
                && has_probes(cx.config, id);
            self.groups.set(id, is_asked);
            let probe = &mut self.probes[id.index()];
            probe.asked_since = is_asked.then_some(probe.asked_since.unwrap_or(cx.now));
            probe.answered = probe.answered.filter(|_| is_asked);
        }
        let has_references = || {
            cx.config.references > 0
                || cx.config.others().any(|node| cx.peers.get(node).body().references > 0)
        };
        if !expects_takeover || self.groups.is_empty() && !has_references() {
            self.asking = None;
        } else if self.asking.is_none() {
            (self.asking, self.confirmed) = (Some(cx.now), 0);
        }
    }

    /// When probing begins during the wait at start-up.
    pub(crate) fn first_probe_at(&self, cx: &GroupContext<'_>) -> Option<Instant> {
        let early = cx.local.ready_at(cx.config) - cx.config.ask_window();
        (cx.config.rule.presumes_death() && !cx.local.is_ready()).then_some(early)
    }

    /// Whether there are reference hosts besides the nodes, and this node reaches none.
    pub(crate) fn reaches_no_reference(&self, cx: &GroupContext<'_>) -> bool {
        let (reached, of) = self.apart.unwrap_or((self.references(), cx.config.references));
        reached == 0 && of > 0
    }

    /// What to probe and how often, if that has changed.
    pub(crate) fn poll_probes(&mut self, cx: &GroupContext<'_>) -> Option<Output> {
        let on = self.asking.is_some();
        let groups = if on { self.groups } else { GroupSet::EMPTY };
        let every = self.window(cx).ratio(1, 4);
        let wanted = (on, groups, if on { every } else { Duration::ZERO });
        if self.issued == wanted {
            return None;
        }
        self.issued = wanted;
        Some(Output::Ask { on, groups, every })
    }

    /// An address of the group has answered.
    pub(crate) fn note_answer(&mut self, id: GroupId, now: Instant) {
        let probe = &mut self.probes[id.index()];
        probe.answered = probe.asked_since.map(|_| now);
    }

    /// The peer's machine has answered. What it has failed to stop outlives its daemon.
    pub(crate) fn note_peer_answer(&mut self, cx: &GroupContext<'_>) {
        for id in cx.config.group_ids().filter(|id| cx.was_blocked_on_peer(*id)) {
            self.note_answer(id, cx.now);
        }
    }

    /// Records how many reference hosts have answered since probing began.
    pub(crate) fn set_confirmed(&mut self, cx: &GroupContext<'_>, references: u8) {
        if self.asking.is_some() && references > self.confirmed {
            self.confirmed = references;
            self.restart_probes(cx);
        }
    }

    /// Restarts the probe window after connectivity improves: the earlier silence proves nothing.
    fn restart_probes(&mut self, cx: &GroupContext<'_>) {
        for probe in &mut self.probes {
            probe.asked_since = probe.asked_since.map(|_| cx.now);
        }
    }

    pub(crate) fn set_references(&mut self, cx: &GroupContext<'_>, reached: u8, fx: &mut Effects) {
        if reached > *self.references {
            self.restart_probes(cx);
        }
        self.references.set(reached, fx);
    }

    /// Takes the counts of the reference hosts that are not one of the two nodes.
    pub(crate) fn set_apart(&mut self, cx: &GroupContext<'_>, reached: u8, of: u8) {
        let before = self.apart.replace((reached, of));
        if before.is_some_and(|(before, _)| reached > before) {
            self.restart_probes(cx);
        }
    }

    /// How many reference hosts this node reaches, and how many a silent peer reached, without the
    /// two nodes themselves. A frame has only the total, which includes both.
    pub(crate) fn reference_counts(&self, cx: &GroupContext<'_>, node: NodeId) -> (u8, u8) {
        let (peer, all) = (cx.peers.get(node), cx.config.references);
        let (reached, of) = self.apart.unwrap_or((self.references(), all));
        let theirs = match peer.incarnation() {
            Some(_) => peer.body().references.saturating_sub(all.saturating_sub(of)),
            // Assume that a peer never heard from reaches one reference host, so that this node
            // counts as cut off if it reaches none.
            None => 1,
        };
        // Hosts that only the peer has configured do not count.
        (reached.min(self.confirmed), theirs.min(of))
    }

    /// The reason not to take the group from a silent `node`, if there is one.
    pub(crate) fn doubt(&self, cx: &GroupContext<'_>, id: GroupId, node: NodeId) -> Option<Doubt> {
        let peer = cx.peers.get(node);
        if !cx.config.rule.presumes_death() || peer.has_left() || cx.peers.is_proven_off(node) {
            return None;
        }
        let (ours, theirs) = self.reference_counts(cx, node);
        if theirs > ours {
            let shown = if peer.incarnation().is_some() { theirs } else { 0 };
            return Some(Doubt::References(ours, shown));
        }
        if self.beats(cx, node) {
            return Some(Doubt::Beats);
        }
        let is_blocked = cx.was_blocked_on_peer(id);
        let Some(since) = self.unanswered_since(cx, id) else {
            return is_blocked.then_some(Doubt::Blocked);
        };
        let doubt = if is_blocked && self.has_answer(id) { Doubt::Blocked } else { Doubt::Answers };
        (cx.now < since + self.window(cx) + self.tie_break_delay(cx)).then_some(doubt)
    }

    /// Whether one of the group's addresses has answered since probing began.
    pub(crate) fn has_answer(&self, id: GroupId) -> bool {
        self.answered_at(id).is_some()
    }

    pub(crate) fn answered_at(&self, id: GroupId) -> Option<Instant> {
        self.probes[id.index()].answered
    }

    /// Whether the heartbeat wire shows that a silent node's engine still runs. This only delays a
    /// takeover, because a node without any link serves no clients.
    fn beats(&self, cx: &GroupContext<'_>, node: NodeId) -> bool {
        let (peer, dead) = (cx.peers.get(node), cx.peers.dead(node));
        let silent = cx.now.since(peer.heard_at().max(cx.local.started()));
        let turns = peer.wire_beat_at().is_some_and(|at| cx.now < at + dead);
        turns && silent < dead.ratio(WIRE_DELAY_MAX, 1)
    }

    /// How long the addresses must be silent.
    fn window(&self, cx: &GroupContext<'_>) -> Duration {
        let long = self.asking.is_some_and(|since| cx.now.since(since) >= SLOW_AFTER);
        if long { SLOW_WINDOW } else { cx.config.ask_window() }
    }

    /// The extra wait of the second of two nodes that start together without contact (another port,
    /// key or cluster name). Otherwise both would find the addresses silent at the same moment.
    fn tie_break_delay(&self, cx: &GroupContext<'_>) -> Duration {
        let first = |node: &NodeId| {
            let never = cx.peers.get(*node).incarnation().is_none();
            never && node.index() < cx.config.me.index()
        };
        let there =
            |node| cx.peers.unsealed(node, cx.config.dead).is_some() || cx.peers.is_renamed(node);
        if cx.config.others().filter(first).any(there) {
            cx.config.dead.max(FIRST_ANSWER)
        } else if !cx.peers.has_met() && cx.config.others().any(|node| first(&node)) {
            FIRST_ANSWER
        } else {
            Duration::ZERO
        }
    }

    /// Since when the group's addresses are silent; `None` if it has none to probe.
    fn unanswered_since(&self, cx: &GroupContext<'_>, id: GroupId) -> Option<Instant> {
        let probe = &self.probes[id.index()];
        has_probes(cx.config, id).then(|| probe.answered.max(probe.asked_since).unwrap_or(cx.now))
    }

    /// When the group's addresses will have been silent for long enough.
    pub(crate) fn probe_deadline(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
    ) -> Option<(Instant, Timer)> {
        let probe = &self.probes[id.index()];
        let since = probe.answered.max(probe.asked_since)?;
        Some((since + self.window(cx) + self.tie_break_delay(cx), Timer::Silence))
    }

    /// Whether any guard may be holding a takeover back.
    pub(crate) fn is_active(&self, cx: &GroupContext<'_>) -> bool {
        let is_silent = |node| !cx.peers.is_sending(node);
        cx.config.rule.presumes_death()
            && (self.asking.is_some()
                || cx.config.others().any(|node| self.beats(cx, node))
                || cx.config.others().any(is_silent)
                    && cx.config.group_ids().any(|id| cx.was_blocked_on_peer(id)))
    }

    /// Reports what holds a takeover back. `is_candidate`: a guard is active, and this node could
    /// claim the group.
    pub(crate) fn watch_doubt(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        is_candidate: bool,
        fx: &mut Effects,
    ) {
        if !is_candidate {
            self.probes[id.index()].held_back = None;
            return;
        }
        let doubted = |node: &NodeId| {
            let silent =
                cx.now >= cx.local.silence_counts_from() && !cx.peers.get(*node).has_left();
            silent && !cx.peers.is_sending(*node)
        };
        let mut others = cx.config.others().filter(doubted);
        let held = others.find_map(|node| Some((node, self.doubt(cx, id, node)?)));
        // If no probe was answered, the window is merely still running: do not report that.
        let answered = self.has_answer(id);
        let held = held.filter(|(_, doubt)| *doubt != Doubt::Answers || answered);
        let before = core::mem::replace(&mut self.probes[id.index()].held_back, held);
        if let Some((node, doubt)) = held
            && before.map(|(_, doubt)| core::mem::discriminant(&doubt))
                != Some(core::mem::discriminant(&doubt))
        {
            fx.emit(Event::HeldBack(id, node, doubt));
        }
    }

    pub(crate) fn identify(&self, hasher: &mut impl Hasher) {
        let Guard { references, apart, asking, confirmed, groups, issued, probes } = self;
        (references, apart, asking, confirmed, groups, issued, probes).hash(hasher);
    }
}

#[cfg(test)]
mod tests;
