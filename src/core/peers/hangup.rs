//! Handling of a peer's hang-up on a link: the modem lines of a serial cable dropped, or the
//! carrier of an Ethernet cable that runs from machine to machine.
//!
//! Only a loss of power, an ended program or a pulled cable explain that. This node finds out which
//! by asking: each of its frames asks for an answer at once, until the peers that were heard on the
//! link have answered on any link. On a serial line frames go out all the same, and one that comes
//! there shows that only a wire is broken. Without a carrier nothing goes out: then the peer is
//! asked on the other links.
//!
//! A dropped line alone makes no node dead. But if the peer does not answer, it counts as dead
//! after a silence of `warn` instead of `dead`, as long as the line stays down. Where no link is
//! left on which it could answer, its silence says nothing more than usual, and `dead` counts.
use super::cluster::Cluster;
use super::id::{LinkId, LinkSet};
use super::io::Event;
use super::limits::LINKS_MAX;
use super::peer::{Path, Peer};
use super::time::{Duration, Instant};

/// Links whose other end has hung up, and when.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct HungUp([Option<Instant>; LINKS_MAX]);

impl HungUp {
    pub(super) fn links(&self) -> LinkSet {
        let hung = |link: &LinkId| self.0[link.index()].is_some();
        LinkId::all().filter(hung).fold(LinkSet::EMPTY, LinkSet::with)
    }

    /// The lines are up again, or the link is lost altogether.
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
    /// It has so long to answer.
    until: Instant,
    /// After that it counts as dead once it was silent for so long.
    warn: Duration,
    /// The links on which it can answer: never empty.
    on: LinkSet,
}

impl Cluster {
    /// A link was opened or lost. Whether anything has changed.
    pub(super) fn link(&mut self, link: LinkId, up: bool) -> bool {
        if !self.config.links().contains(link) {
            return false;
        }
        if up {
            self.picked_up(link);
        } else {
            self.hung_up.end(link);
        }
        if self.links_up.contains(link) == up {
            return false;
        }
        if up {
            self.links_up.set(link, up);
            self.listens();
            self.events.push(Event::LinkUp(link));
            self.outbox.urgent = true;
        } else {
            self.close(link, Event::LinkDown(link));
        }
        true
    }

    /// A link was lost, which `event` tells.
    fn close(&mut self, link: LinkId, event: Event) {
        self.links_up.set(link, false);
        self.events.push(event);
        for peer in &mut self.peers {
            peer.forget_link(link);
        }
        // The others learn at once on the links that are left.
        self.outbox.urgent = true;
    }

    /// The carrier of `link` has dropped, a cable from machine to machine. Whether anything has
    /// changed.
    pub(super) fn lose_carrier(&mut self, link: LinkId) -> bool {
        if !self.links_up.contains(link) {
            return self.link(link, false);
        }
        let (now, dead) = (self.now, self.longest_dead());
        let mut ends = self.config.voters().filter(|node| {
            *node != self.config.me && self.peers[node.index()].heard_on(now, dead).contains(link)
        });
        // With two machines at the other end there is a switch, and the carrier was that one's.
        let end = ends.next().filter(|_| ends.next().is_none());
        // A line that is too slow for every heartbeat is too slow for an answer in time.
        let every = |link: LinkId| self.config.every.get(link.index()).copied().unwrap_or(1);
        let slow =
            LinkId::all().filter(|link| every(*link) > 1).fold(LinkSet::EMPTY, LinkSet::with);
        let asked = end.is_some_and(|node| {
            let until = self.answers_until();
            let peer = &mut self.peers[node.index()];
            let mut on = peer.heard_on(now, dead);
            on.set(link, false);
            slow.iter().for_each(|link| on.set(link, false));
            if !on.is_empty() && peer.unanswered.is_none() {
                let warn = self.config.warn;
                peer.unanswered = Some(Unanswered { link, at: now, until, warn, on });
            }
            !on.is_empty()
        });
        self.close(link, if asked { Event::CarrierLost(link) } else { Event::LinkDown(link) });
        true
    }

    /// Until when a peer that is asked now has time to answer.
    fn answers_until(&self) -> Instant {
        self.now + self.longest_dead().ratio(1, 4).max(self.config.interval.times(2))
    }

    /// The modem lines of `link` have dropped. Whether anything has changed.
    pub(super) fn hang_up(&mut self, link: LinkId) -> bool {
        if !self.links_up.contains(link) {
            return false;
        }
        let (now, dead, until) = (self.now, self.longest_dead(), self.answers_until());
        self.links_up.set(link, false);
        self.hung_up.0[link.index()] = Some(now);
        for peer in &mut self.peers {
            let on = peer.heard_on(now, dead);
            peer.forget_link(link);
            if on.contains(link) && peer.unanswered.is_none() {
                let warn = self.config.warn;
                peer.unanswered = Some(Unanswered { link, at: now, until, warn, on });
            }
        }
        self.events.push(Event::HungUp(link));
        self.outbox.urgent = true;
        true
    }

    /// The lines of `link` are up again: silence must last for `dead` again before it counts.
    pub(super) fn picked_up(&mut self, link: LinkId) {
        self.hung_up.end(link);
        for peer in &mut self.peers {
            peer.unanswered = peer.unanswered.filter(|asked| asked.link != link);
        }
    }

    /// A fresh frame, or its second copy, came on `link` that echoes our frame `sequence`.
    pub(super) fn heard_on_hung_up(&mut self, link: LinkId, sequence: u64) {
        let Some(at) = self.hung_up.0[link.index()] else { return };
        if sequence >= at.micros() {
            self.picked_up(link);
            self.links_up.set(link, true);
            self.events.push(Event::LinkUp(link));
        }
    }

    /// Whether somebody is asked to answer at once.
    pub(super) fn asks_at_once(&self) -> bool {
        self.config.voters().any(|node| self.peers[node.index()].unanswered.is_some())
    }
}

impl Peer {
    /// It echoes our frame `sequence`.
    pub(super) fn answers(&mut self, sequence: u64) {
        self.unanswered = self.unanswered.filter(|asked| sequence < asked.at.micros());
    }

    /// One of our links is gone: nothing is heard on it any more, and no answer comes there.
    pub(super) fn forget_link(&mut self, link: LinkId) {
        self.paths[link.index()] = Path::default();
        if let Some(asked) = &mut self.unanswered {
            asked.on.set(link, false);
        }
        self.unanswered = self.unanswered.filter(|asked| !asked.on.is_empty());
    }

    /// When it counts as dead although its silence has not lasted for `dead`.
    pub(super) fn given_up_at(&self) -> Option<Instant> {
        let asked = self.unanswered?;
        let heard = self.fresh_at.max(self.timely_at).max(self.voices.heir_heard_at())?;
        Some(asked.until.max(heard + asked.warn))
    }

    pub(super) fn is_given_up(&self, now: Instant) -> bool {
        self.given_up_at().is_some_and(|at| now >= at)
    }

    /// We stood still for `pause`: it had no time to answer.
    pub(super) fn has_more_time(&mut self, pause: Duration) {
        if let Some(asked) = &mut self.unanswered {
            asked.until = asked.until + pause;
        }
    }
}
