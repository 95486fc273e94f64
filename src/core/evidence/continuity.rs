//! Continuity: this node's copy was in sync at some contact, and the node has kept its network ever
//! since. While that holds, no other node acknowledges writes that this one cannot get.
use crate::evidence::{EvidenceContext, EvidenceNotes, GroupEvidence};
use crate::id::{GroupId, LinkSet, NodeId, NodeSet};
use crate::io::Phase;
use crate::io::copies::Parity;
use crate::io::evidence::CopyEvidence;
use crate::io::group_input::LanReach;
use crate::mutation::{Mutation, on};
use crate::time::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// How long after a new contact a node waits for the facts with which to compare the copies.
const COMPARISON: Duration = Duration::from_millis(10_000);
/// DRBD notices a lost connection within this time, with its default settings.
const DRBD_NOTICES: Duration = Duration::from_millis(30_000);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Continuity {
    /// The engine does not know yet whether it adopts the group.
    #[default]
    Untested,
    Broken,
    Unbroken,
}

/// What shows that this node has its network once its peer is silent. It is chosen during contact.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum NetworkControl {
    Router,
    /// The carrier, since a cable to the peer would have to fall silent too.
    Cable,
    /// The carrier and any reference hosts, since neither node reaches a router.
    Carrier,
}

impl GroupEvidence {
    pub(super) fn is_unbroken(&self) -> bool {
        self.continuity == Continuity::Unbroken
    }

    pub(super) fn begin(&mut self, now: Instant) {
        if !self.is_unbroken() {
            (self.continuity, self.reached_at) = (Continuity::Unbroken, now);
        }
    }

    /// Only a contact after `now` can undo this.
    fn interrupt(&mut self, now: Instant) {
        (self.continuity, self.broken_at) = (Continuity::Broken, now);
    }

    /// Whether this node reaches the group's clients, as far as it can tell.
    pub(super) fn reaches_lan(&self, cx: &EvidenceContext<'_>, id: GroupId) -> bool {
        cx.health.has_network(id) && self.router != LanReach::No
    }

    /// Whether a peer reaches the group's LAN, and this node does not.
    fn has_lost_lan(&self, cx: &EvidenceContext<'_>, id: GroupId, notes: &EvidenceNotes) -> bool {
        let reaches = |node: NodeId| !notes[node.index()].unreached.contains(id);
        !self.reaches_lan(cx, id) && cx.members(id).iter().any(reaches)
    }

    /// Whether a disk has frozen since the router last answered. If this node has lost the LAN, it
    /// must not outdate the copy of a peer that it still hears on a cable.
    pub(super) fn awaits_router(&self) -> bool {
        self.router == LanReach::Yes && self.frozen_since.is_some_and(|at| self.router_at < at)
    }

    /// Ends the continuity at a gap, and otherwise extends it.
    pub(super) fn watch_network(
        &mut self,
        cx: &EvidenceContext<'_>,
        id: GroupId,
        (notes, cables): (&EvidenceNotes, LinkSet),
    ) {
        let (now, group, members) = (cx.now, cx.groups.get(id), cx.members(id));
        if self.continuity == Continuity::Untested && group.phase() != Phase::Unknown {
            // The previous engine would have stopped a group that needs a proof and has none.
            let is_adopted = group.is_up() && cx.needs_proof(id);
            (self.continuity, self.reached_at) =
                (if is_adopted { Continuity::Unbroken } else { Continuity::Broken }, now);
        }
        // With a lease or a fence, nobody takes the group from a running owner.
        let is_protected = group.is_up() && !cx.config.rule.presumes_death();
        let has_gap = now.since(self.reached_at) >= cx.gap() && !on(Mutation::IgnoresGaps);
        if (has_gap && self.is_unbroken() || cx.has_stood_still(self.broken_at)) && !is_protected {
            self.interrupt(now);
        }
        if members.iter().all(|node| cx.is_in_contact(node)) {
            let at = members.iter().map(|node| cx.contact_at(node)).min();
            self.reached_at = self.reached_at.max(at.unwrap_or(now));
        }
        if !members.iter().any(|node| cx.is_quiet(node)) {
            self.control = Some(self.choose_control(cx, id, notes, cables));
        }
        self.reached_at = self.reached_at.max(self.network_at(cx, id));
    }

    fn choose_control(
        &self,
        cx: &EvidenceContext<'_>,
        id: GroupId,
        notes: &EvidenceNotes,
        cables: LinkSet,
    ) -> NetworkControl {
        let members = cx.members(id);
        let is_own_fault = self.has_lost_lan(cx, id, notes);
        let works = |links: LinkSet| {
            let is_among = |node| cx.peers.heard_on(node).iter().any(|link| links.contains(link));
            members.iter().all(is_among)
        };
        let lan = cx.health.lan_links(id).filter(|links| !links.is_empty());
        match self.router {
            _ if works(cables) && lan.is_none_or(works) && !is_own_fault => NetworkControl::Cable,
            LanReach::Yes => NetworkControl::Router,
            LanReach::No if is_own_fault => NetworkControl::Router,
            _ => NetworkControl::Carrier,
        }
    }

    pub(super) fn control(&self) -> NetworkControl {
        match (self.control, self.router) {
            _ if on(Mutation::IgnoresRouter) => NetworkControl::Carrier,
            (Some(control), _) => control,
            (None, LanReach::Yes | LanReach::No) => NetworkControl::Router,
            (None, _) => NetworkControl::Carrier,
        }
    }

    /// The latest time at which this node is known to have had its network.
    fn network_at(&self, cx: &EvidenceContext<'_>, id: GroupId) -> Instant {
        let is_own_fault = |node: NodeId| {
            let lacks_references =
                cx.guard.reaches_no_reference(cx) && cx.guard.reference_counts(cx, node).1 > 0;
            // Without an address, the group's network is that of the heartbeats.
            let lacks_links = cx.health.lan_links(id).is_none()
                && cx.peers.get(node).incarnation().is_some()
                && cx.peers.last_links_still_up(node) == 0;
            (lacks_references || lacks_links) && !cx.is_gone(node)
        };
        match self.control() {
            _ if cx.config.rule.counts_majority() => cx.majority_at(),
            NetworkControl::Router => self.router_at,
            _ if !cx.health.has_network(id) => Instant::default(),
            NetworkControl::Carrier if cx.members(id).iter().any(is_own_fault) => {
                Instant::default()
            }
            NetworkControl::Cable | NetworkControl::Carrier => cx.now,
        }
    }

    /// Begins or ends the continuity by what the peers say of their copies.
    pub(super) fn watch_peers(
        &mut self,
        cx: &EvidenceContext<'_>,
        id: GroupId,
        notes: &EvidenceNotes,
    ) {
        let (now, members, is_up) = (cx.now, cx.members(id), cx.groups.get(id).is_up());
        let heard = members.iter().filter(|node| cx.is_in_contact(*node));
        let heard = heard.fold(NodeSet::EMPTY, NodeSet::with);
        self.met_at = (!heard.is_empty()).then(|| self.met_at.unwrap_or(now));
        let parity = heard.iter().map(|node| cx.parity(id, node)).min();
        let is_excluded = |node: NodeId| {
            notes[node.index()].exclusive.contains(id)
                && (cx.peers.is_present(node) || heard.contains(node))
        };
        let is_excluded = members.iter().any(is_excluded);
        let is_left_out = !heard.iter().any(|node| cx.is_using(id, node))
            && cx.disks.connected_since(id).is_none()
            && members.iter().any(|node| !heard.contains(node) && cx.runs_unheard(id, node));
        let is_behind = parity == Some(Parity::Behind);
        // Two owners compare their copies by rules 16 and 21, and the loser stops.
        let is_refused = !is_up && (is_behind || is_excluded || is_left_out);
        // The peer's copy has every write, and only the peer can serve it.
        let gives_way = cx.config.rule.presumes_death()
            && cx.disks.is_frozen(id)
            && !heard.is_empty()
            && self.has_lost_lan(cx, id, notes);
        let is_refused = is_refused && !on(Mutation::TrustsAnyPeer) || gives_way;
        let is_fresh = |node| cx.echo(node).is_some_and(|(sent, _)| sent >= self.broken_at);
        let vouches = |node: NodeId| {
            !notes[node.index()].unproven.contains(id) && now.since(self.reached_at) < cx.gap()
        };
        let is_compared = (heard == members || heard.iter().any(vouches))
            && heard.iter().all(is_fresh)
            && (parity == Some(Parity::Level)
                || is_up && !is_behind
                || on(Mutation::TrustsAnyPeer));
        // DRBD's connection is the peer's word too, unless it may have been lost unnoticed.
        let is_connected = cx.disks.connected_since(id).is_some_and(|since| {
            now.since(self.reached_at) < cx.gap()
                && (since > self.broken_at || now >= self.broken_at + DRBD_NOTICES)
        });
        let has_voters = !cx.config.rule.presumes_death() && cx.disks.writes_alone(id);
        if is_refused && self.is_unbroken() {
            self.interrupt(now);
        } else if !is_refused && (is_compared || is_connected || is_up && has_voters) {
            self.begin(now);
        }
        let is_open = parity == Some(Parity::Level)
            || !is_behind && self.met_at.is_some_and(|at| now < at + COMPARISON);
        self.is_pending = is_open && heard == members && !gives_way || !cx.local.is_ready();
    }

    /// The evidence of a node that is not the last writer.
    pub(super) fn continuous_evidence(
        &self,
        cx: &EvidenceContext<'_>,
        id: GroupId,
    ) -> CopyEvidence {
        if !self.is_unbroken() {
            return if self.is_pending { CopyEvidence::Awaited } else { CopyEvidence::None };
        }
        let is_confirmed = |node: NodeId| {
            cx.is_gone(node) || self.reached_at >= cx.contact_at(node) + cx.quiet_time(node)
        };
        let quiet = cx.members(id).iter().filter(|node| cx.is_quiet(*node));
        match quiet.map(is_confirmed).min() {
            None if self.awaits_router() => CopyEvidence::Awaited,
            None => CopyEvidence::PeerAgrees,
            Some(true) => CopyEvidence::SawPeerGo,
            Some(false) => CopyEvidence::Awaited,
        }
    }
}
