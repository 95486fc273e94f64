//! Unexpected frames: from another machine of our name, a node with another key, or another cluster
//! that has our key. They decide nothing; they are reported.
use super::cluster::Cluster;
use super::id::{LinkId, NodeId};
use super::io::{Event, Phase, Stranger};
use super::limits::{FRAME_MAX, VOTERS_MAX};
use super::time::{Duration, Instant};
use super::wire::{Body, Header};

/// What has not come for so long is news when it comes again.
const NEWS: Duration = Duration::from_millis(60_000);
/// Another cluster's frames are looked into so often, however many come.
const LISTEN: Duration = Duration::from_millis(1000);

/// After such a silence frames that prove nothing are news: whoever sends them was out of reach.
const SILENCE: Duration = Duration::from_millis(10_000);

/// Other clusters' frames that our key opens.
#[derive(Clone, Copy, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Strangers {
    pub(super) last: Option<Stranger>,
    clusters: Often,
    next: Instant,
    /// Another machine's frames in our name.
    namesakes: Often,
    /// The last frame in each node's name that our key did not open.
    unsealed: [Option<(LinkId, Instant)>; VOTERS_MAX],
    /// Such frames of those that are not there.
    unopened: [Often; VOTERS_MAX],
    /// When the last frame came that proves nothing.
    heard: Option<Instant>,
}

impl Strangers {
    /// When another machine's frames in our name came last.
    pub(super) fn namesake(&self) -> Option<Instant> {
        (self.namesakes.count > 0).then_some(self.namesakes.at)
    }

    /// When a frame in the name of `node` came last that our key did not open.
    pub(super) fn unsealed(&self, node: NodeId) -> Option<Instant> {
        self.unsealed[node.index()].map(|(_, at)| at)
    }
}

/// Something that may come thousands of times: told at the first, the second, the fourth …, so that
/// nobody can fill the log. Each thing is counted for itself, or one would hide another.
#[derive(Clone, Copy, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
struct Often {
    count: u32,
    at: Instant,
}

impl Often {
    /// It came again. How often, if that is to be told.
    fn again(&mut self, now: Instant) -> Option<u32> {
        let old = now.since(self.at) >= NEWS;
        self.count = if old { 1 } else { self.count.saturating_add(1) };
        self.at = now;
        self.count.is_power_of_two().then_some(self.count)
    }
}

impl Cluster {
    /// An authentic frame in our name that we did not send: another machine of that name, or an old
    /// recording.
    pub(super) fn own_frame(&mut self, header: &Header) {
        self.counters.own += 1;
        if header.incarnation == self.own.incarnation {
            // Newer than what we sent, or it would not have been opened: we are there twice.
            self.events.push(Event::Clone(header.node));
            self.own.cloned = true;
            return;
        }
        // What our predecessor sent may still be under way.
        if Some(header.incarnation) != self.own.predecessor
            && self.strangers.namesakes.again(self.now).is_some()
        {
            self.events.push(Event::Namesake(header.node));
        }
    }

    /// A frame that proves nothing. If there was none for a while, a switch may forward only now,
    /// and its sender may have taken in the dark what runs here: announced again, that is seen on
    /// both sides at once.
    pub(super) fn hears_somebody(&mut self) {
        let before = self.strangers.heard.replace(self.now);
        if before.is_none_or(|at| self.now.since(at) >= SILENCE) {
            self.announce_all();
        }
    }

    /// Tells the neighbours again where the addresses are that run here.
    pub(super) fn announce_all(&mut self) {
        for group in &mut self.groups {
            group.announce |= group.phase == Phase::Running;
        }
    }

    /// A peer that is not there, but whose frames come: told at the 4th, the 8th, the 16th …
    pub(super) fn tell_unsealed(&mut self, node: NodeId, link: LinkId) {
        self.strangers.unsealed[node.index()] = Some((link, self.now));
        if self.peers[node.index()].alive(self.now, self.dead(node)) || node == self.config.me {
            return;
        }
        let told = self.strangers.unopened[node.index()].again(self.now);
        if told.is_some_and(|count| count >= 4) {
            self.events.push(Event::Unsealed(node, link));
        }
    }

    /// Where frames in the name of `node` came within `span` that our key did not open.
    pub fn unsealed(&self, node: NodeId, span: Duration) -> Option<LinkId> {
        let (link, at) = self.strangers.unsealed[node.index()]?;
        (self.now.since(at) < span).then_some(link)
    }

    /// Whether the frame that was just taken from `link` came in a peer's name, sealed with another
    /// key or under another cluster's name: it proves nothing, but shows where it comes from.
    pub fn is_worthless(&self, link: LinkId) -> bool {
        let seen = Some((link, self.now));
        let renamed = |last: Stranger| last.at == self.now && last.same_voters;
        let renamed = self.strangers.last.is_some_and(renamed);
        renamed || self.config.others().any(|node| self.strangers.unsealed[node.index()] == seen)
    }

    /// Whether the frame that was just taken was told as one of another cluster that has our name
    /// and our key.
    pub fn is_copy(&self) -> bool {
        let ours = |last: Stranger| last.at == self.now && last.tag == self.config.tag;
        self.strangers.last.is_some_and(ours)
    }

    /// Whether `node` is there after all, with our key and our voters, and calls its cluster by
    /// another name: that was told, and is why it is not heard.
    pub fn is_renamed(&self, node: NodeId) -> bool {
        self.strangers.last.is_some_and(|stranger| {
            let lately = self.now.since(stranger.at) < LISTEN.times(3);
            lately && stranger.node == node && stranger.same_voters
        })
    }

    /// A frame of another cluster that has our name and our key: always told, for one of the two
    /// has to have another name.
    pub(super) fn copy_heard(&mut self, link: LinkId, header: &Header) {
        if self.now >= self.strangers.next {
            self.strangers.next = self.now + LISTEN;
            self.tell_stranger(link, header, false);
        }
    }

    fn tell_stranger(&mut self, link: LinkId, header: &Header, same_voters: bool) {
        let stranger = Stranger { node: header.node, tag: header.tag, same_voters, at: self.now };
        self.strangers.last = Some(stranger);
        if self.strangers.clusters.again(self.now).is_some() {
            self.events.push(Event::OtherCluster(link, stranger));
        }
    }

    /// A frame of another cluster. While one of ours is missing, it is worth knowing whether that
    /// is it, with our key and another name: looked into now and then. What it says counts for
    /// nothing, and may be a recording.
    pub(super) fn stranger(
        &mut self,
        link: LinkId,
        header: &Header,
        bytes: &[u8],
        show: impl FnOnce(&[u8]),
    ) {
        let now = self.now;
        if now < self.strangers.next {
            return;
        }
        self.strangers.next = now + LISTEN;
        if self.config.voters().all(|node| self.peers[node.index()].speaks(now, self.dead(node))) {
            return;
        }
        let mut clear = [0; FRAME_MAX];
        let Ok(text) = self.config.keys.open(header, bytes, &mut clear) else { return };
        show(text);
        let voters = Body::decode(text).map(|body| body.voters);
        self.tell_stranger(link, header, voters == Ok(self.config.voters_digest));
    }
}
