//! The record that this node is the last to write, which no other node's proof may contradict.
//!
//! ```text
//!  None ──every peer is gone, or cut off for too long to have evidence────► Kept ◄── Recalled
//!   │ ▲                                                                    ▲  │
//!   │ └──── Announced ──the peers have heard it, and still have no evidence┘  │ a peer is in sync
//!   └─a peer says that it has no evidence─┘                                   ▼
//!  None ◄───────────────── the record is off the disk ───────────────── Withdrawing
//! ```
//!
//! In every state but `None`, this node's frames forbid its peers to count their copies as in sync.
use crate::config::Rule;
use crate::evidence::continuity::Continuity;
use crate::evidence::{EvidenceContext, EvidenceNotes, GroupEvidence};
use crate::id::{GroupId, NodeId};
use crate::io::Phase;
use crate::io::copies::Parity;
use crate::mutation::{Mutation, on};
use crate::time::Instant;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum WriterState {
    #[default]
    None,
    /// Frames have carried it since then.
    Announced(Instant),
    /// It is from before this daemon started, and DRBD may have replicated in between.
    Recalled,
    Kept,
    Withdrawing,
}

/// Whether another node may have evidence for its copy, from the least certain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum PeerEvidence {
    Possible,
    /// It says that it has none, but a frame that gives it some may be on its way.
    Denied,
    Impossible,
}

impl GroupEvidence {
    pub(super) fn is_last_writer(&self) -> bool {
        matches!(self.writer, WriterState::Kept | WriterState::Recalled)
    }

    /// Takes the record's next step.
    pub(super) fn watch_writer(
        &mut self,
        cx: &EvidenceContext<'_>,
        id: GroupId,
        notes: &EvidenceNotes,
    ) {
        let members = cx.members(id);
        let is_heard = members.iter().any(|node| cx.is_in_contact(node));
        let progress = is_heard.then(|| cx.replicas.progress(cx, id));
        self.progress = progress.map(|now| self.progress.unwrap_or(now));
        let peers = || members.iter().map(|node| self.peer_evidence(cx, (id, node), notes)).min();
        self.writer = match self.writer {
            WriterState::Recalled => match cx.disks.has_stayed_ahead(id) {
                Some(true) => WriterState::Kept,
                Some(false) => {
                    self.continuity = Continuity::Broken;
                    WriterState::Withdrawing
                }
                None => return,
            },
            WriterState::Kept if self.must_withdraw(cx, id, progress, notes) => {
                WriterState::Withdrawing
            }
            state @ (WriterState::Kept | WriterState::Withdrawing) => state,
            _ if cx.disks.is_first_copy(id) && !is_heard => WriterState::Kept,
            _ if !self.is_unbroken() || cx.disks.is_in_sync(cx, id) => WriterState::None,
            _ if on(Mutation::NeverLastWriter) => WriterState::None,
            state => match peers() {
                Some(PeerEvidence::Impossible) => WriterState::Kept,
                Some(PeerEvidence::Denied) if state != WriterState::None => state,
                Some(PeerEvidence::Denied) => WriterState::Announced(cx.now),
                Some(PeerEvidence::Possible) | None => WriterState::None,
            },
        };
    }

    fn peer_evidence(
        &self,
        cx: &EvidenceContext<'_>,
        (id, node): (GroupId, NodeId),
        notes: &EvidenceNotes,
    ) -> PeerEvidence {
        let (peer, note) = (cx.peers.get(node), notes[node.index()]);
        let is_certain = if cx.is_gone(node) {
            // Of two nodes that shut down together, only the owner may take the other for gone.
            !cx.local.is_shutting_down() || cx.groups.get(id).phase() != Phase::Stopped
        } else if cx.peers.is_present(node) {
            let is_behind = !cx.is_in_contact(node) || cx.peer_parity(id, node) == Parity::Behind;
            let is_idle = !cx.is_using(id, node) && !note.exclusive.contains(id);
            if !(note.unproven.contains(id) && is_behind && is_idle) {
                return PeerEvidence::Possible;
            }
            let WriterState::Announced(at) = self.writer else { return PeerEvidence::Denied };
            // After `dead`, none of our earlier frames is fresh.
            let expired = at + cx.peers.dead(node) + cx.quiet_time(node);
            if cx.echo(node).is_none_or(|(sent, _)| sent <= at) && peer.heard_at() < expired {
                return PeerEvidence::Denied;
            }
            true
        } else {
            // A silent node may not have noticed its gap until a little after ours began. Under
            // `majority` it may first have to learn from a voter that this node goes on.
            let gaps = if cx.config.rule.counts_majority() { 2 } else { 1 };
            let margin = cx.gap().times(gaps) + cx.quiet_time(node).times(2);
            cx.config.rule != Rule::Fencing && self.reached_at >= cx.life_at(id, node) + margin
        };
        if is_certain { PeerEvidence::Impossible } else { PeerEvidence::Possible }
    }

    fn must_withdraw(
        &self,
        cx: &EvidenceContext<'_>,
        id: GroupId,
        progress: Option<u64>,
        notes: &EvidenceNotes,
    ) -> bool {
        // A standby that follows with a lag must show that it still receives.
        let receives = |node| progress > self.progress || cx.replicas.has_all_files(cx, id, node);
        let needs_evidence = |node: NodeId| {
            let parity = cx.peer_parity(id, node);
            // A node with an outdated disk claims, but cannot start until DRBD has connected.
            let cannot_start = parity == Parity::Behind
                && notes[node.index()].unproven.contains(id)
                && cx.disks.connected_since(id).is_none();
            let takes_over = cx.peers.get(node).group(id).claim.is_some() && !cannot_start;
            cx.is_in_contact(node)
                && !cx.is_gone(node)
                && (parity == Parity::Level && receives(node) || takes_over)
        };
        cx.disks.is_in_sync(cx, id)
            || cx.disks.doubt(id).is_some()
            || cx.members(id).iter().any(needs_evidence)
    }
}
