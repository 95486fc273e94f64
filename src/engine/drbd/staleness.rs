//! DRBD's state in the terms of rule 19, which keeps stale copies from being served.
use latido_core::outdating::{Assurance, CopyVotes, SoloWrite};
use latido_resource::drbd::{DrbdPeer, DrbdResource};

/// Whether the peer has all of this node's writes. `None`: the last answer still holds.
pub(super) fn is_in_sync(data: &DrbdResource, peer: &DrbdPeer) -> Option<bool> {
    if peer.is_unknown() {
        let writes_alone = data.primary && data.suspended.is_none() && data.is_up_to_date();
        return writes_alone.then_some(false);
    }
    Some(peer.is_connected() && peer.disks.iter().all(|disk| disk == "UpToDate"))
}

/// What a call of the handler asks for. `owns`: the group is starting or running here.
pub(super) fn solo_write(data: &DrbdResource, owns: bool) -> SoloWrite {
    match data.is_up_to_date() {
        // With more than two copies, DRBD's own quorum decides which are current.
        true if data.primary && owns || data.peers.len() > 1 => SoloWrite::Continue,
        true => SoloWrite::TakeOver,
        false => SoloWrite::ColdStart,
    }
}

/// Whether the voters would refuse a takeover that DRBD's own state does not rule out.
pub(super) fn is_doubted(data: &DrbdResource, votes: CopyVotes) -> bool {
    let is_alone = matches!(&data.peers[..], [peer] if peer.is_unknown());
    is_alone
        && !data.primary
        && data.is_consistent()
        && votes.expected != Assurance::Unanswered
        && !votes.expected.permits(solo_write(data, false))
}
