//! Unexpected frames: from another machine with this node's name, a node with a different key, or
//! another cluster with the same key. They are reported, but affect no decision.
use crate::effects::Effects;
use crate::id::{LinkId, NodeId};
use crate::io::{Event, Stranger};
use crate::limits::{FRAME_MAX, VOTERS_MAX};
use crate::peers::presence::PeerPresence;
use crate::peers::receive::DiscardedFrame;
use crate::peers::{PeerContext, PeerTable};
use crate::time::{Duration, Instant};
use crate::wire::{Body, Header};

/// After this pause, a repeated event is counted from one again.
const RECOUNT_AFTER: Duration = Duration::from_millis(60_000);
/// The least time between two attempts to decrypt another cluster's frames.
const INSPECT_EVERY: Duration = Duration::from_millis(1000);

/// An unexpected frame after this pause suggests that a partition has ended.
const SILENCE: Duration = Duration::from_millis(10_000);

/// The record of unexpected frames.
#[derive(Clone, Copy, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct ForeignFrames {
    /// The last frame of another cluster that our key decrypted.
    pub(super) last: Option<Stranger>,
    clusters: RepeatCounter,
    next: Instant,
    /// Counts the frames that another machine sent under our name.
    namesakes: RepeatCounter,
    /// The link and time of the last undecryptable frame in each node's name.
    unsealed: [Option<(LinkId, Instant)>; VOTERS_MAX],
    /// How many undecryptable frames arrived while the node was not alive.
    unopened: [RepeatCounter; VOTERS_MAX],
    /// When the last frame with another key or cluster name arrived.
    heard: Option<Instant>,
}

impl ForeignFrames {
    /// When another machine last sent a frame in our name.
    pub(super) fn namesake(&self) -> Option<Instant> {
        (self.namesakes.count > 0).then_some(self.namesakes.at)
    }

    /// When the last undecryptable frame in the name of `node` arrived.
    pub(super) fn unsealed(&self, node: NodeId) -> Option<Instant> {
        self.unsealed[node.index()].map(|(_, at)| at)
    }
}

/// A counter that reports the 1st, 2nd, 4th, 8th … occurrence, so that a flood cannot fill the log.
#[derive(Clone, Copy, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
struct RepeatCounter {
    count: u32,
    at: Instant,
}

impl RepeatCounter {
    /// Counts an occurrence. Returns the count if it is to be reported.
    fn again(&mut self, now: Instant) -> Option<u32> {
        let old = now.since(self.at) >= RECOUNT_AFTER;
        self.count = if old { 1 } else { self.count.saturating_add(1) };
        self.at = now;
        self.count.is_power_of_two().then_some(self.count)
    }
}

impl PeerTable {
    pub(crate) fn last_stranger(&self) -> Option<Stranger> {
        self.foreign.last
    }

    pub(crate) fn last_namesake(&self) -> Option<Instant> {
        self.foreign.namesake()
    }

    /// Takes an authentic frame in our name that we did not send: from another machine, or a
    /// replay.
    pub(super) fn own_frame(
        &mut self,
        cx: &PeerContext<'_>,
        header: &Header,
        fx: &mut Effects,
    ) -> DiscardedFrame {
        fx.counters_mut().own += 1;
        if header.incarnation == cx.local.incarnation() {
            // It is newer than our last frame, or it would not have been decrypted.
            return DiscardedFrame::FromClone;
        }
        // Do not report our predecessor's frames, which may still be in transit.
        if Some(header.incarnation) != cx.local.predecessor()
            && self.foreign.namesakes.again(cx.now).is_some()
        {
            fx.emit(Event::Namesake(header.node));
        }
        DiscardedFrame::Ignored
    }

    /// Notes a frame with another key or cluster name.
    pub(super) fn note_unexpected(&mut self, now: Instant) -> DiscardedFrame {
        match self.foreign.heard.replace(now) {
            Some(before) if now.since(before) < SILENCE => DiscardedFrame::Ignored,
            _ => DiscardedFrame::FirstAfterSilence,
        }
    }

    /// Reports undecryptable frames of a peer that is not alive, from the fourth on.
    pub(super) fn report_wrong_key(
        &mut self,
        cx: &PeerContext<'_>,
        node: NodeId,
        link: LinkId,
        fx: &mut Effects,
    ) {
        self.foreign.unsealed[node.index()] = Some((link, cx.now));
        if self.presence(cx).is_alive(node) || node == cx.config.me {
            return;
        }
        let count = self.foreign.unopened[node.index()].again(cx.now);
        if count.is_some_and(|count| count >= 4) {
            fx.emit(Event::Unsealed(node, link));
        }
    }

    /// Reports a frame of another cluster with our name and key. One of the two must be renamed.
    pub(super) fn copy_heard(
        &mut self,
        cx: &PeerContext<'_>,
        link: LinkId,
        header: &Header,
        fx: &mut Effects,
    ) {
        if cx.now >= self.foreign.next {
            self.foreign.next = cx.now + INSPECT_EVERY;
            self.report_foreign_sender(cx, link, header, false, fx);
        }
    }

    fn report_foreign_sender(
        &mut self,
        cx: &PeerContext<'_>,
        link: LinkId,
        header: &Header,
        same_voters: bool,
        fx: &mut Effects,
    ) {
        let stranger = Stranger { node: header.node, tag: header.tag, same_voters, at: cx.now };
        self.foreign.last = Some(stranger);
        if self.foreign.clusters.again(cx.now).is_some() {
            fx.emit(Event::OtherCluster(link, stranger));
        }
    }

    /// While a peer is missing, checks now and then whether another cluster's frame is from that
    /// peer, with a wrong cluster name. This is only reported, because it may be a replay.
    pub(super) fn inspect_foreign_frame(
        &mut self,
        cx: &PeerContext<'_>,
        link: LinkId,
        header: &Header,
        bytes: &[u8],
        show: impl FnOnce(&[u8]),
        fx: &mut Effects,
    ) {
        let now = cx.now;
        if now < self.foreign.next {
            return;
        }
        self.foreign.next = now + INSPECT_EVERY;
        if cx.config.voters().all(|node| self.presence(cx).is_sending(node)) {
            return;
        }
        let mut clear = [0; FRAME_MAX];
        let Ok(text) = cx.config.keys.open(header, bytes, &mut clear) else { return };
        show(text);
        let voters = Body::decode(text).map(|body| body.voters);
        self.report_foreign_sender(cx, link, header, voters == Ok(cx.config.voters_digest), fx);
    }
}

impl PeerPresence<'_> {
    /// The link on which an undecryptable frame in the node's name arrived within `span`.
    pub(crate) fn unsealed(&self, node: NodeId, span: Duration) -> Option<LinkId> {
        let (link, at) = self.table.foreign.unsealed[node.index()]?;
        (self.now.since(at) < span).then_some(link)
    }

    /// Whether the last frame on `link` had a peer's number, but another key or cluster name.
    pub(crate) fn is_worthless(&self, link: LinkId) -> bool {
        let seen = Some((link, self.now));
        let renamed = |last: Stranger| last.at == self.now && last.same_voters;
        let renamed = self.table.foreign.last.is_some_and(renamed);
        renamed
            || self.config.others().any(|node| self.table.foreign.unsealed[node.index()] == seen)
    }

    /// Whether the last frame was from another cluster with our name and key.
    pub(crate) fn is_copy(&self) -> bool {
        let ours = |last: Stranger| last.at == self.now && last.tag == self.config.tag;
        self.table.foreign.last.is_some_and(ours)
    }

    /// Whether the node sends with our key and voters, but another cluster name.
    pub(crate) fn is_renamed(&self, node: NodeId) -> bool {
        self.table.foreign.last.is_some_and(|stranger| {
            let recent = self.now.since(stranger.at) < INSPECT_EVERY.times(3);
            recent && stranger.node == node && stranger.same_voters
        })
    }
}
