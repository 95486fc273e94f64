//! Peers that send frames but cannot prove that they hear us, because one direction of every link
//! is cut.
//!
//! Their frames may be a replay, so the contents are ignored. But a replay ends. Under
//! `assume-dead`, a node that has just started does not presume a peer dead while its frames keep
//! arriving, in order and at their original pace. A replay therefore delays a takeover once, by at
//! most its length.
//!
//! A peer that has heard us since our start is judged by its echoes. The exception is its *heir*: a
//! new incarnation that appears while the old one is still sending, and names it as its predecessor
//! or follows a deaf one. An engine that restarts behind a one-way cut cannot echo, but keeps
//! serving.
use crate::effects::Effects;
use crate::id::Incarnation;
use crate::io::Event;
use crate::limits::VOICES_MAX;
use crate::mutation::{Mutation, on};
use crate::peers::{PeerContext, PeerTable};
use crate::time::{Duration, Instant};
use crate::wire::Header;
use heapless::Vec;

/// An unproven incarnation that sends frames.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
struct UnprovenSender {
    incarnation: Incarnation,
    /// When its first frame was sent (by its clock) and received (by ours).
    first: (Instant, Instant),
    /// The same for its newest frame.
    newest: (Instant, Instant),
    heir: bool,
    /// Since when unproven frames have arrived without a break.
    since: Instant,
}

/// The unproven incarnations of one peer.
#[derive(Clone, Debug, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct UnprovenSenders(Vec<UnprovenSender, VOICES_MAX>);

impl UnprovenSenders {
    /// Notes an authentic but unproven frame. `there`: its sender qualifies as an heir.
    pub(super) fn hear(&mut self, header: &Header, there: bool, now: Instant, dead: Duration) {
        // The sequence number is also the send timestamp.
        let (incarnation, at) = (header.incarnation, (Instant::from_micros(header.sequence), now));
        let heir = there || self.has_heir(now, dead);
        if let Some(sender) = self.0.iter_mut().find(|sender| sender.incarnation == incarnation) {
            if sender.newest.0 < at.0 {
                sender.newest = at;
                // A known sender may qualify as an heir only with a later frame.
                sender.heir |= heir;
            }
            return;
        }
        let since = self.since(now, dead).unwrap_or(now);
        let new = UnprovenSender { incarnation, first: at, newest: at, heir, since };
        if self.0.push(new).is_ok() {
            return;
        }
        // Evict a sender that is not an heir, or else the oldest. All engines of a machine number
        // their frames by the same clock, so a replay of the evicted sender is too old to regain
        // its slot.
        let other = self.0.iter().position(|sender| heir && !sender.heir);
        let place = other.or_else(|| self.oldest_before(at.0));
        if let Some(sender) = place.and_then(|place| self.0.get_mut(place)) {
            *sender = new;
        }
    }

    /// The index of the oldest sender, if all are older than `sent`.
    fn oldest_before(&self, sent: Instant) -> Option<usize> {
        let all_older = self.0.iter().all(|sender| sender.newest.0 < sent);
        let numbered = self.0.iter().enumerate().filter(|_| all_older);
        numbered.min_by_key(|(_, sender)| sender.newest.0).map(|(place, _)| place)
    }

    /// Whether an heir is sending.
    pub(super) fn has_heir(&self, now: Instant, dead: Duration) -> bool {
        let is_sending = |sender: &UnprovenSender| sender.heir && now < sender.until(dead);
        self.0.iter().any(is_sending) && !on(Mutation::IgnoresHeirs)
    }

    /// When the last frame from an heir (see the module documentation) arrived.
    pub(super) fn heir_heard_at(&self) -> Option<Instant> {
        self.0.iter().filter(|sender| sender.heir).map(|sender| sender.newest.1).max()
    }

    /// When the last heir counts as silent, if nothing more is heard.
    pub(super) fn heir_until(&self, dead: Duration) -> Option<Instant> {
        self.0.iter().filter(|sender| sender.heir).map(|sender| sender.until(dead)).max()
    }

    /// The start of the current uninterrupted run of unproven frames, or `None` if they have
    /// stopped.
    fn since(&self, now: Instant, dead: Duration) -> Option<Instant> {
        let is_sending = |sender: &&UnprovenSender| now < sender.until(dead);
        self.0.iter().filter(is_sending).map(|sender| sender.since).min()
    }

    /// Whether any of them is sending.
    pub(super) fn is_sending(&self, now: Instant, dead: Duration) -> bool {
        self.since(now, dead).is_some()
    }

    /// The time by which all unproven incarnations time out, unless more frames arrive.
    pub(super) fn until(&self, dead: Duration) -> Option<Instant> {
        self.0.iter().map(|sender| sender.until(dead)).max()
    }

    pub(super) fn heard_at(&self) -> Option<Instant> {
        self.0.iter().map(|sender| sender.newest.1).max()
    }

    /// Subtracts a stall of this process from their silence.
    pub(super) fn discount_stall(&mut self, pause: Duration, now: Instant) {
        for sender in &mut self.0 {
            sender.newest.1 = (sender.newest.1 + pause).min(now);
        }
    }
}

impl UnprovenSender {
    /// When it counts as silent: after `dead` without a frame, or when its frames fall behind their
    /// timestamps by `dead` plus 2 % clock drift.
    fn until(&self, dead: Duration) -> Instant {
        let sent = self.newest.0.since(self.first.0);
        (self.newest.1 + dead).min(self.first.1 + sent + sent.ratio(2, 98) + dead)
    }
}

impl PeerTable {
    /// Reports peers that have sent for `dead` without hearing us. A starting peer proves itself
    /// much sooner.
    pub(crate) fn watch_deaf_peers(&mut self, cx: &PeerContext<'_>, fx: &mut Effects) {
        let now = cx.now;
        for node in cx.config.voters() {
            let dead = self.presence(cx).dead(node);
            let peer = &mut self.peers[node.index()];
            // While the proven incarnation is sending, unproven frames are replays.
            let there = peer.is_sending(now, dead) || !cx.local.is_ready();
            let since = peer.unproven.since(now, dead).filter(|_| !there);
            let deaf = since.is_some_and(|since| now.since(since) >= dead);
            if core::mem::replace(&mut peer.reported_deaf, deaf) != deaf && deaf {
                fx.emit(Event::NodeDeaf(node));
            }
        }
    }
}
