//! Peers that send frames but cannot prove that they hear us: one direction of every path is cut.
//!
//! What they say may be a recording, so nothing is taken from it. But a recording ends. As long as
//! frames of an incarnation keep coming, each newer than all before and no slower than they were
//! sent, a node that has just started presumes nobody dead under `assume-dead`. Whoever replays a
//! recording delays the takeover once, by no more than the recording's length.
//!
//! A peer that has ever heard us since our start is judged by its echoes. Only its *heir* is
//! listened to as well: an incarnation that speaks while the one before it still counts as there,
//! and names it as its predecessor, or that one was deaf already. An engine that is started anew
//! behind a cut direction can echo nothing, and goes on serving.
use super::cluster::Cluster;
use super::id::{Incarnation, NodeId};
use super::io::Event;
use super::limits::VOICES_MAX;
use super::mutation::{Mutation, on};
use super::time::{Duration, Instant};
use super::wire::Header;
use heapless::Vec;

/// An incarnation that has proven nothing, but speaks.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
struct Voice {
    incarnation: Incarnation,
    /// When its first frame was sent, by its own clock, and heard.
    first: (Instant, Instant),
    /// The same of its newest one.
    newest: (Instant, Instant),
    /// It is the heir of an incarnation that was there.
    heir: bool,
    /// Since when somebody has spoken without a break.
    since: Instant,
}

/// All of one peer's.
#[derive(Clone, Debug, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Voices(Vec<Voice, VOICES_MAX>);

impl Voices {
    /// An authentic frame came that proves nothing. `there`: the incarnation whose heir it may be
    /// is there.
    pub(super) fn hear(&mut self, header: &Header, there: bool, now: Instant, dead: Duration) {
        // A sequence number is the time of sending.
        let (incarnation, at) = (header.incarnation, (Instant::from_micros(header.sequence), now));
        let heir = there || self.has_heir(now, dead);
        if let Some(voice) = self.0.iter_mut().find(|voice| voice.incarnation == incarnation) {
            if voice.newest.0 < at.0 {
                voice.newest = at;
                // Only now the one before it may be found deaf, or be named as its predecessor.
                voice.heir |= heir;
            }
            return;
        }
        let since = self.since(now, dead).unwrap_or(now);
        let new = Voice { incarnation, first: at, newest: at, heir, since };
        if self.0.push(new).is_ok() {
            return;
        }
        // It replaces one that is no heir, or the oldest. All engines of a machine number their
        // frames by one clock: what is dropped here is older than all that is kept, so a recording
        // of it cannot take the place again.
        let other = self.0.iter().position(|voice| heir && !voice.heir);
        let place = other.or_else(|| self.oldest_before(at.0));
        if let Some(voice) = place.and_then(|place| self.0.get_mut(place)) {
            *voice = new;
        }
    }

    /// Which is the oldest, if all are older than `sent`.
    fn oldest_before(&self, sent: Instant) -> Option<usize> {
        let all_older = self.0.iter().all(|voice| voice.newest.0 < sent);
        let numbered = self.0.iter().enumerate().filter(|_| all_older);
        numbered.min_by_key(|(_, voice)| voice.newest.0).map(|(place, _)| place)
    }

    /// Whether an heir of one that was there speaks now.
    pub(super) fn has_heir(&self, now: Instant, dead: Duration) -> bool {
        let speaks = |voice: &Voice| voice.heir && now < voice.until(dead);
        self.0.iter().any(speaks) && !on(Mutation::IgnoresHeirs)
    }

    /// When an heir was heard last.
    pub(super) fn heir_heard_at(&self) -> Option<Instant> {
        self.0.iter().filter(|voice| voice.heir).map(|voice| voice.newest.1).max()
    }

    /// When no heir speaks any more, if nothing more is heard.
    pub(super) fn heir_until(&self, dead: Duration) -> Option<Instant> {
        self.0.iter().filter(|voice| voice.heir).map(|voice| voice.until(dead)).max()
    }

    /// Since when unproven frames have come without a break, if they still come.
    fn since(&self, now: Instant, dead: Duration) -> Option<Instant> {
        let speaks = |voice: &&Voice| now < voice.until(dead);
        self.0.iter().filter(speaks).map(|voice| voice.since).min()
    }

    /// Whether somebody speaks now.
    pub(super) fn speak(&self, now: Instant, dead: Duration) -> bool {
        self.since(now, dead).is_some()
    }

    /// When the last unproven incarnation counts as silent, if nothing more is heard.
    pub(super) fn until(&self, dead: Duration) -> Option<Instant> {
        self.0.iter().map(|voice| voice.until(dead)).max()
    }

    /// When somebody was heard last.
    pub(super) fn heard_at(&self) -> Option<Instant> {
        self.0.iter().map(|voice| voice.newest.1).max()
    }

    /// We stood still for `pause`: that time does not count as silence.
    pub(super) fn excuse(&mut self, pause: Duration, now: Instant) {
        for voice in &mut self.0 {
            voice.newest.1 = (voice.newest.1 + pause).min(now);
        }
    }
}

impl Voice {
    /// Silent for `dead`, or slower than it was sent: two clocks differ by 2 % at most.
    fn until(&self, dead: Duration) -> Instant {
        let sent = self.newest.0.since(self.first.0);
        (self.newest.1 + dead).min(self.first.1 + sent + sent.ratio(2, 98) + dead)
    }
}

impl Cluster {
    /// How long a node has been silent: since its last fresh frame, or since it was heard at all.
    pub(super) fn silence(&self, node: NodeId) -> Duration {
        let peer = &self.peers[node.index()];
        let heard = peer.voices.heard_at().unwrap_or(self.started);
        peer.silence(self.now).unwrap_or(self.now.since(heard))
    }

    /// Tells of peers that speak for `dead` without hearing us. Whoever has just started proves
    /// itself long before that.
    pub(super) fn watch_voices(&mut self) {
        let now = self.now;
        for node in self.config.voters() {
            let dead = self.dead(node);
            let peer = &mut self.peers[node.index()];
            // Of a peer that is there, these are recordings.
            let there = peer.speaks(now, dead) || !self.ready;
            let since = peer.voices.since(now, dead).filter(|_| !there);
            let deaf = since.is_some_and(|since| now.since(since) >= dead);
            if core::mem::replace(&mut peer.told_deaf, deaf) != deaf && deaf {
                self.events.push(Event::NodeDeaf(node));
            }
        }
    }
}
