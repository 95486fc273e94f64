//! Link changes, and a peer's hang-up: the modem lines of a serial cable drop, or the carrier of a
//! direct Ethernet cable.
//!
//! The cause is a power loss, an ended program or a pulled cable. To find out which, every frame
//! requests an immediate answer until the affected peers have answered on any link. A serial link
//! is still used for this, because only one wire may be broken.
//!
//! A peer that does not answer counts as dead after `warn` instead of `dead`, as long as the line
//! stays down. If no link is left on which it could answer, `dead` applies as usual.
use crate::effects::Effects;
use crate::id::{LinkId, LinkSet};
use crate::io::Event;
use crate::limits::LINKS_MAX;
use crate::peers::peer::{Path, Peer};
use crate::peers::presence::PeerPresence;
use crate::peers::{PeerContext, PeerTable};
use crate::time::{Duration, Instant};

/// For each link, the time at which the other end hung up, if it has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct HungUp([Option<Instant>; LINKS_MAX]);

impl HungUp {
    pub(super) fn links(&self) -> LinkSet {
        let hung = |link: &LinkId| self.0[link.index()].is_some();
        LinkId::all().filter(hung).fold(LinkSet::EMPTY, LinkSet::with)
    }

    /// Clears the hang-up, because the lines are up again or the link is lost altogether.
    pub(super) fn end(&mut self, link: LinkId) {
        self.0[link.index()] = None;
    }
}

/// A peer that has hung up and has not answered since.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Unanswered {
    link: LinkId,
    at: Instant,
    /// The deadline for its answer.
    until: Instant,
    /// The silence after which it then counts as dead.
    warn: Duration,
    /// The links on which the peer can answer. Never empty.
    on: LinkSet,
}

impl PeerTable {
    /// Records that a link was opened or lost. Returns whether that is a change.
    pub(crate) fn set_link(
        &mut self,
        cx: &PeerContext<'_>,
        link: LinkId,
        up: bool,
        fx: &mut Effects,
    ) -> bool {
        if !cx.config.links().contains(link) {
            return false;
        }
        if up {
            self.end_hangup(link);
        } else {
            self.hung_up.end(link);
        }
        if self.links_up.contains(link) == up {
            return false;
        }
        if up {
            self.links_up.edit(fx).set(link, up);
            fx.emit(Event::LinkUp(link));
        } else {
            self.close_link(link, Event::LinkDown(link), fx);
        }
        true
    }

    fn close_link(&mut self, link: LinkId, event: Event, fx: &mut Effects) {
        self.links_up.edit(fx).set(link, false);
        fx.emit(event);
        for peer in &mut self.peers {
            peer.forget_link(link);
        }
    }

    /// Handles the loss of carrier on a direct cable. Returns whether that is a change.
    pub(crate) fn lose_carrier(
        &mut self,
        cx: &PeerContext<'_>,
        link: LinkId,
        fx: &mut Effects,
    ) -> bool {
        if !self.links_up.contains(link) {
            return self.set_link(cx, link, false, fx);
        }
        let (now, dead) = (cx.now, self.presence(cx).longest_dead());
        let mut ends = cx.config.voters().filter(|node| {
            *node != cx.config.me && self.peers[node.index()].heard_on(now, dead).contains(link)
        });
        // Require exactly one peer: two imply a switch, whose carrier says nothing about them.
        let end = ends.next().filter(|_| ends.next().is_none());
        // Exclude links that skip heartbeats: they are too slow for an answer in time.
        let every = |link: LinkId| cx.config.every.get(link.index()).copied().unwrap_or(1);
        let slow =
            LinkId::all().filter(|link| every(*link) > 1).fold(LinkSet::EMPTY, LinkSet::with);
        let asked = end.is_some_and(|node| {
            let until = self.answers_until(cx);
            let peer = &mut self.peers[node.index()];
            let mut on = peer.heard_on(now, dead);
            on.set(link, false);
            slow.iter().for_each(|link| on.set(link, false));
            if !on.is_empty() && peer.unanswered.is_none() {
                let warn = cx.config.warn;
                peer.unanswered = Some(Unanswered { link, at: now, until, warn, on });
            }
            !on.is_empty()
        });
        self.close_link(
            link,
            if asked { Event::CarrierLost(link) } else { Event::LinkDown(link) },
            fx,
        );
        true
    }

    /// The deadline for the answer to a request that is sent now.
    fn answers_until(&self, cx: &PeerContext<'_>) -> Instant {
        cx.now + self.presence(cx).longest_dead().ratio(1, 4).max(cx.config.interval.times(2))
    }

    /// Handles the drop of a link's modem lines. Returns whether that is a change.
    pub(crate) fn hang_up(&mut self, cx: &PeerContext<'_>, link: LinkId, fx: &mut Effects) -> bool {
        if !self.links_up.contains(link) {
            return false;
        }
        let (now, dead, until) = (cx.now, self.presence(cx).longest_dead(), self.answers_until(cx));
        self.links_up.edit(fx).set(link, false);
        self.hung_up.0[link.index()] = Some(now);
        for peer in &mut self.peers {
            let on = peer.heard_on(now, dead);
            peer.forget_link(link);
            if on.contains(link) && peer.unanswered.is_none() {
                let warn = cx.config.warn;
                peer.unanswered = Some(Unanswered { link, at: now, until, warn, on });
            }
        }
        fx.emit(Event::HungUp(link));
        true
    }

    /// The lines of `link` are up again, so the normal `dead` applies.
    fn end_hangup(&mut self, link: LinkId) {
        self.hung_up.end(link);
        for peer in &mut self.peers {
            peer.unanswered = peer.unanswered.filter(|asked| asked.link != link);
        }
    }

    /// Reopens a hung-up link if a frame on it echoes a `sequence` from after the hang-up.
    pub(super) fn heard_on_hung_up(&mut self, link: LinkId, sequence: u64, fx: &mut Effects) {
        let Some(at) = self.hung_up.0[link.index()] else { return };
        if sequence >= at.micros() {
            self.end_hangup(link);
            self.links_up.quietly().set(link, true);
            fx.emit(Event::LinkUp(link));
        }
    }
}

impl PeerPresence<'_> {
    /// Whether frames request an immediate answer.
    pub(crate) fn awaits_answer(&self) -> bool {
        self.config.voters().any(|node| self.get(node).unanswered.is_some())
    }
}

impl Peer {
    /// Clears the pending hang-up if the echoed `sequence` was sent after it.
    pub(super) fn answers(&mut self, sequence: u64) {
        self.unanswered = self.unanswered.filter(|asked| sequence < asked.at.micros());
    }

    /// Stops expecting frames and answers on a link that this node has lost.
    pub(super) fn forget_link(&mut self, link: LinkId) {
        self.paths[link.index()] = Path::default();
        if let Some(asked) = &mut self.unanswered {
            asked.on.set(link, false);
        }
        self.unanswered = self.unanswered.filter(|asked| !asked.on.is_empty());
    }

    /// When an unanswered hang-up makes it count as dead, which is sooner than `dead`.
    pub(super) fn given_up_at(&self) -> Option<Instant> {
        let asked = self.unanswered?;
        let heard = self.fresh_at.max(self.timely_at).max(self.unproven.heir_heard_at())?;
        Some(asked.until.max(heard + asked.warn))
    }

    pub(super) fn is_given_up(&self, now: Instant) -> bool {
        self.given_up_at().is_some_and(|at| now >= at)
    }

    /// Extends the deadline for its answer by a stall of this process.
    pub(super) fn extend_answer_time(&mut self, pause: Duration) {
        if let Some(asked) = &mut self.unanswered {
            asked.until = asked.until + pause;
        }
    }
}
