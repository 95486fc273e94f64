//! Both nodes' copies of each replicated disk, and this node's doubts about its own (rules 20 to
//! 22).
//!
//! Its frame section has an entry for each disk. A doubt begins here, and is in the same frames as
//! the facts that it follows from, so that two nodes never give way to each other.
use super::DISKS_MAX;
use super::serving::{ServeFacts, compare_owners, compare_stamps, gives_way, may_serve};
use crate::effects::Effects;
use crate::groups::context::GroupContext;
use crate::id::NodeId;
use crate::io::disk_copies::{
    CopyDoubt, CopyInput, CopyStanding, CopyState, DiskCopy, Stamp, StampVerdict,
};
use crate::mutation::{DiskMutation, on};
use crate::time::{Duration, Instant};
use crate::wire::appendix::Mark;
use crate::wire::{NameHash, appendix};
use core::cmp::Ordering;
use heapless::Vec;
use serde::{Deserialize, Serialize};

/// A peer that sends no entry for a disk for this long has none to send. Its first frames may
/// precede its first look at the disk.
const ENTRY_WAIT: Duration = Duration::from_millis(3_000);
/// How long after its start-up a node waits for the stamp of a peer that it hears.
const STAMP_WAIT: Duration = Duration::from_millis(10_000);

/// What a node says about its copy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct CopyNote {
    copy: DiskCopy,
    doubt: Option<CopyDoubt>,
    stamp: Stamp,
}

/// One entry of the frame section. `None`: the copies are connected.
type CopyEntry = (NameHash, Option<CopyNote>);

/// The two copies of one disk.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct CopyPair {
    name: NameHash,
    /// `None` before [`CopyInput::Begin`].
    peer: Option<NodeId>,
    own: CopyNote,
    /// From the peer's present incarnation.
    theirs: Option<CopyNote>,
    /// When that incarnation was first heard.
    met_at: Option<Instant>,
    /// When this node last could not have heard its peer, unless it has heard it since.
    deaf_at: Option<Instant>,
}

/// What this node's own network says about a peer's silence.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OwnNetwork {
    /// A group of the disk has lost its clients' network.
    pub(crate) is_down: bool,
    /// This node reaches no reference host, and the peer did.
    pub(crate) lacks_references: bool,
}

impl CopyNote {
    const CONNECTED: CopyNote = CopyNote {
        copy: DiskCopy {
            state: CopyState::Connected,
            is_in_use: false,
            was_in_use: false,
            has_client_writes: false,
        },
        doubt: None,
        stamp: Stamp::Pending,
    };

    fn is_connected(&self) -> bool {
        self.copy.state == CopyState::Connected
    }

    /// Whether it has written nothing that the other copy lacks.
    fn has_no_own_writes(&self) -> bool {
        use CopyState::{Current, Outdated, Unconfirmed};
        matches!(self.copy.state, Current | Unconfirmed | Outdated) && !self.copy.is_in_use
    }
}

impl CopyPair {
    pub(super) fn peer(&self) -> Option<NodeId> {
        self.peer
    }

    /// The peer's note, while it is heard.
    fn heard(&self, cx: &GroupContext<'_>) -> Option<CopyNote> {
        self.theirs.filter(|_| self.peer.is_some_and(|peer| cx.peers.is_present(peer)))
    }

    fn verdict(&self, cx: &GroupContext<'_>) -> StampVerdict {
        let has_had_time = |(peer, met_at): (NodeId, Instant)| {
            cx.peers.is_present(peer) && cx.peers.get(peer).heard_at() >= met_at + ENTRY_WAIT
        };
        match self.heard(cx) {
            Some(theirs) => {
                compare_stamps((self.own.copy, self.own.stamp), (theirs.copy, theirs.stamp))
            }
            // The peer runs an earlier release, or does not have this disk.
            None if self.peer.zip(self.met_at).is_some_and(has_had_time) => StampVerdict::Connect,
            None => StampVerdict::Unknown,
        }
    }

    pub(super) fn standing(&self, cx: &GroupContext<'_>) -> CopyStanding {
        CopyStanding {
            has_begun: self.peer.is_some(),
            doubt: self.own.doubt,
            stamp: self.own.stamp,
            verdict: self.verdict(cx),
            is_peer_gone: self.peer.is_some_and(|peer| cx.peers.counts_as_gone(peer)),
        }
    }

    /// The doubt that forbids this copy's groups. DRBD itself refuses a copy for the other reasons.
    pub(super) fn doubt(&self) -> Option<CopyDoubt> {
        let facts = ServeFacts { doubt: self.own.doubt, ..ServeFacts::of(self.own.copy.state) };
        self.own.doubt.filter(|_| may_serve(facts).is_err())
    }

    /// Whether a claim should wait a moment. DRBD would promote a copy that is ahead without
    /// asking, although it may be an old image.
    pub(super) fn awaits_stamps(&self, cx: &GroupContext<'_>) -> bool {
        self.own.copy.state == CopyState::Ahead
            && self.own.stamp != Stamp::Unavailable
            && self.peer.is_some_and(|peer| cx.peers.is_present(peer))
            && self.verdict(cx) == StampVerdict::Unknown
            && cx.now < cx.local.ready_at(cx.config) + STAMP_WAIT
    }

    /// Compares this copy with that of `rival`, which owns the group too.
    pub(super) fn compare_with(&self, rival: NodeId) -> Ordering {
        match self.theirs.filter(|_| self.peer == Some(rival)) {
            Some(CopyNote { doubt: Some(_), .. }) => Ordering::Greater,
            // Use what the rival has heard, or both could take themselves for the winner.
            Some(theirs) if self.own.is_connected() => {
                compare_owners(CopyNote::CONNECTED.copy, theirs.copy)
            }
            Some(theirs) => compare_owners(self.own.copy, theirs.copy),
            None => Ordering::Equal,
        }
    }

    /// Begins or ends this node's doubt.
    pub(super) fn watch(&mut self, cx: &GroupContext<'_>, network: OwnNetwork, fx: &mut Effects) {
        let Some(peer) = self.peer else { return };
        if is_deaf(cx, peer, network) {
            self.deaf_at = Some(cx.now);
        }
        self.deaf_at.take_if(|at| cx.peers.get(peer).heard_at() > *at);
        let doubt = self.next_doubt(self.heard(cx));
        fx.send_if(core::mem::replace(&mut self.own.doubt, doubt) != doubt);
    }

    fn next_doubt(&self, heard: Option<CopyNote>) -> Option<CopyDoubt> {
        let CopyNote { copy, mut doubt, stamp } = self.own;
        if self.own.is_connected() {
            return None;
        }
        if let Some(theirs) = heard {
            // An old image that already serves its own writes keeps them until a person chooses.
            let serves_alone = copy.is_in_use && copy.state == CopyState::Ahead;
            if stamp.is_before(theirs.stamp) && !serves_alone {
                return Some(CopyDoubt::WentBack);
            }
            // It began to write just as it was cut off, so it is judged like any other such copy.
            doubt.take_if(|it| *it == CopyDoubt::CutOff && copy.state == CopyState::Ahead);
            // An idle copy may be an old image, whatever it says of its writes.
            let is_known = stamp != Stamp::Pending && theirs.stamp != Stamp::Pending;
            let counts = theirs.copy.is_in_use || is_known && !theirs.stamp.is_before(stamp);
            if doubt.or(theirs.doubt).is_none() && counts && gives_way(copy, theirs.copy) {
                return Some(CopyDoubt::GaveWay);
            }
        }
        match doubt {
            Some(CopyDoubt::CutOff) if heard.is_some_and(|it| it.has_no_own_writes()) => None,
            Some(CopyDoubt::GaveWay) if heard.is_none() && on(DiskMutation::ForgetsGivingWay) => {
                None
            }
            None if self.deaf_at.is_some() && !on(DiskMutation::IgnoresCutOff) => {
                (copy.state == CopyState::Current).then_some(CopyDoubt::CutOff)
            }
            doubt => doubt,
        }
    }
}

/// Whether a fault of this node explains why a peer, which it has met, is silent on all links.
/// Under the other rules, the voters or the fence know whether the peer has written.
fn is_deaf(cx: &GroupContext<'_>, peer: NodeId, network: OwnNetwork) -> bool {
    let known = cx.peers.get(peer);
    let is_silent = cx.config.rule.presumes_death()
        && known.incarnation().is_some()
        && !known.has_left()
        && !cx.peers.is_proven_off(peer)
        && !cx.peers.is_sending(peer);
    is_silent
        && match cx.peers.last_links_still_up(peer) {
            0 => network.is_down || network.lacks_references,
            1 => network.lacks_references,
            _ => false,
        }
}

/// The copies of all disks that have two.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct CopyTable {
    pairs: Vec<CopyPair, DISKS_MAX>,
}

impl CopyTable {
    #[cfg(feature = "_record")]
    pub(super) fn is_empty(&self) -> bool {
        self.pairs.is_empty()
    }

    pub(super) fn get(&self, name: NameHash) -> Option<&CopyPair> {
        self.pairs.iter().find(|pair| pair.name == name)
    }

    pub(super) fn get_mut(&mut self, name: NameHash) -> Option<&mut CopyPair> {
        self.pairs.iter_mut().find(|pair| pair.name == name)
    }

    pub(super) fn apply(&mut self, name: NameHash, input: CopyInput, fx: &mut Effects) {
        if self.get(name).is_none() {
            // Ignore disks beyond `DISKS_MAX`; the caller knows that limit.
            let _ = self.pairs.push(CopyPair { name, ..CopyPair::default() });
        }
        let Some(pair) = self.get_mut(name) else { return };
        let before = pair.own;
        match input {
            CopyInput::Begin(peer, doubt) => (pair.peer, pair.own.doubt) = (Some(peer), doubt),
            CopyInput::Copy(copy) => pair.own.copy = copy,
            CopyInput::Stamp(stamp) => pair.own.stamp = stamp,
            CopyInput::Accept => (pair.own.doubt, pair.deaf_at) = (None, None),
        }
        fx.send_if(pair.own != before);
    }

    /// This node has not run for so long that a peer may have presumed it dead.
    pub(super) fn note_absence(&mut self, now: Instant) {
        self.pairs.iter_mut().for_each(|pair| pair.deaf_at = Some(now));
    }

    /// Reads the section from the bytes after the body of a peer's newest frame.
    pub(super) fn read_section(
        &mut self,
        now: Instant,
        sender: NodeId,
        rest: &[u8],
        has_restarted: bool,
    ) {
        for pair in self.pairs.iter_mut().filter(|pair| pair.peer == Some(sender)) {
            if has_restarted || pair.met_at.is_none() {
                (pair.theirs, pair.met_at) = (None, Some(now));
            }
            let section = appendix::read(Mark::Copies, rest).unwrap_or_default();
            let entry = super::entries::<CopyEntry>(section).find(|(name, _)| *name == pair.name);
            // Keep the last note otherwise: a full frame may omit an entry.
            if let Some((_, note)) = entry {
                pair.theirs = Some(note.unwrap_or(CopyNote::CONNECTED));
            }
        }
    }

    /// Writes the section into `out`, and returns its length.
    pub(super) fn write_section(&self, out: &mut [u8]) -> usize {
        appendix::write(Mark::Copies, out, |out| {
            let mut len = 0;
            for CopyPair { name, own, .. } in &self.pairs {
                let entry: CopyEntry = (*name, Some(*own).filter(|own| !own.is_connected()));
                let place = out.get_mut(len..).unwrap_or_default();
                len += postcard::to_slice(&entry, place).map_or(0, |written| written.len());
            }
            len
        })
    }
}
