//! Both nodes' copies of each replicated disk, and this node's doubts about its own (rules 21 and
//! 22).
//!
//! Its frame section has an entry for each disk. A doubt begins here, and is in the same frames as
//! the facts that it follows from, so that two nodes never give way to each other.
use super::DISKS_MAX;
use super::comparison::{compare_owners, compare_stamps, gives_way};
use crate::effects::Effects;
use crate::groups::context::GroupContext;
use crate::id::NodeId;
use crate::io::copies::Parity;
use crate::io::disk_copies::{
    CopyDoubt, CopyInput, CopyStanding, CopyState, DiskCopy, Stamp, StampVerdict,
};
use crate::mutation::{Mutation, on};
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
    /// Since when DRBD is connected.
    connected_at: Option<Instant>,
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
            // The peer does not have this disk.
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
            is_connected: self.own.is_connected(),
            ..CopyStanding::default()
        }
    }

    pub(super) fn doubt(&self) -> Option<CopyDoubt> {
        self.own.doubt
    }

    pub(super) fn copy(&self) -> DiskCopy {
        self.own.copy
    }

    pub(super) fn stamp(&self) -> Stamp {
        self.own.stamp
    }

    /// Whether this node and the present incarnation of `node` both report a connection.
    pub(super) fn is_connected_to(&self, node: NodeId) -> bool {
        self.peer == Some(node)
            && self.own.is_connected()
            && self.theirs.is_some_and(|theirs| theirs.is_connected())
    }

    pub(super) fn connected_since(&self) -> Option<Instant> {
        self.connected_at.filter(|_| self.own.is_connected())
    }

    /// How this copy compares with the peer's.
    pub(super) fn parity(&self, cx: &GroupContext<'_>) -> Parity {
        use CopyState::{Ahead, Connected, Incomplete, Missing, Outdated};
        // A goodbye still has the peer's last word.
        let theirs = self.theirs.map(|it| (it.copy.state, it.doubt));
        let verdict = self.theirs.map_or(self.verdict(cx), |theirs| {
            compare_stamps((self.own.copy, self.own.stamp), (theirs.copy, theirs.stamp))
        });
        match (self.own.copy.state, theirs) {
            _ if self.own.doubt.is_some() => Parity::Behind,
            (Outdated | Incomplete, _) => Parity::Behind,
            (own, Some((Ahead, None))) if own != Ahead => Parity::Behind,
            (Connected, _) => Parity::Level,
            (Missing, _) | (_, Some((Missing | Connected, _))) => Parity::Unknown,
            _ if verdict == StampVerdict::Unknown => Parity::Unknown,
            (Ahead, _) | (_, None | Some((Incomplete, _) | (_, Some(_)))) => Parity::Level,
            _ if self.theirs.is_some_and(|it| it.has_no_own_writes()) => Parity::Level,
            _ => Parity::Unknown,
        }
    }

    /// How the peer's copy compares with this one. `is_in_sync`: DRBD has copied everything to it.
    pub(super) fn peer_parity(&self, is_in_sync: bool) -> Parity {
        use CopyState::{Ahead, Connected, Current, Unconfirmed};
        let Some(theirs) = self.theirs else { return Parity::Unknown };
        match (self.own.copy.state, theirs.copy.state) {
            (Connected, _) if is_in_sync => Parity::Level,
            _ if theirs.doubt.is_some() => Parity::Behind,
            (_, Ahead) => Parity::Level,
            (_, Current | Unconfirmed) if self.own.has_no_own_writes() => Parity::Level,
            (Current, Current | Connected) => Parity::Unknown,
            _ => Parity::Behind,
        }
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
    pub(super) fn watch(&mut self, cx: &GroupContext<'_>, fx: &mut Effects) {
        self.connected_at = self.own.is_connected().then(|| self.connected_at.unwrap_or(cx.now));
        let doubt = self.next_doubt(self.heard(cx));
        fx.send_if(core::mem::replace(&mut self.own.doubt, doubt) != doubt);
    }

    fn next_doubt(&self, heard: Option<CopyNote>) -> Option<CopyDoubt> {
        let CopyNote { copy, doubt, stamp } = self.own;
        if self.own.is_connected() {
            return None;
        }
        if let Some(theirs) = heard {
            // An old image that already serves its own writes keeps them until a person chooses.
            let serves_alone = copy.is_in_use && copy.state == CopyState::Ahead;
            if stamp.is_before(theirs.stamp) && !serves_alone {
                return Some(CopyDoubt::WentBack);
            }
            // An idle copy may be an old image, whatever it says of its writes.
            let is_known = stamp != Stamp::Pending && theirs.stamp != Stamp::Pending;
            let counts = theirs.copy.is_in_use || is_known && !theirs.stamp.is_before(stamp);
            if doubt.or(theirs.doubt).is_none() && counts && gives_way(copy, theirs.copy) {
                return Some(CopyDoubt::GaveWay);
            }
        }
        doubt.filter(|_| heard.is_some() || !on(Mutation::ForgetsGivingWay))
    }
}

/// The copies of all disks that have two.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct CopyTable {
    pairs: Vec<CopyPair, DISKS_MAX>,
}

impl CopyTable {
    pub(super) fn get(&self, name: NameHash) -> Option<&CopyPair> {
        self.pairs.iter().find(|pair| pair.name == name)
    }

    pub(super) fn watch(&mut self, cx: &GroupContext<'_>, fx: &mut Effects) {
        self.pairs.iter_mut().for_each(|pair| pair.watch(cx, fx));
    }

    pub(super) fn apply(&mut self, name: NameHash, input: CopyInput, fx: &mut Effects) {
        if self.get(name).is_none() {
            // Ignore disks beyond `DISKS_MAX`; the caller knows that limit.
            let _ = self.pairs.push(CopyPair { name, ..CopyPair::default() });
        }
        let Some(pair) = self.pairs.iter_mut().find(|pair| pair.name == name) else { return };
        let before = pair.own;
        match input {
            CopyInput::Begin(peer, doubt) => {
                // A node that was cut off has no evidence, which needs no doubt.
                let doubt = doubt.filter(|it| *it != CopyDoubt::CutOff);
                (pair.peer, pair.own.doubt) = (Some(peer), doubt);
            }
            CopyInput::Copy(copy) => pair.own.copy = copy,
            CopyInput::Stamp(stamp) => pair.own.stamp = stamp,
            CopyInput::Accept => pair.own.doubt = None,
        }
        fx.send_if(pair.own != before);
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
