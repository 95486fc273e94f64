//! DRBD's state in the terms of the rules that keep stale copies from being served.
use super::requests::PairState;
use crate::drbd::{DrbdPeer, DrbdResource};
use latido_config::Rule;
use latido_core::outdating::{Assurance, CopyDoubt, CopyStanding, CopyState};
use latido_core::proofs::{
    CopyEvidence, CopyObjection, CopyProof, ServeFacts, ServedCopy, may_serve,
};
use latido_messages::{Message, msg};

/// Whether the peer has all of this node's writes. `None`: the last answer still holds.
pub(super) fn is_in_sync(data: &DrbdResource, peer: &DrbdPeer) -> Option<bool> {
    if peer.is_unknown() {
        let writes_alone = data.primary && data.suspended.is_none() && data.is_up_to_date();
        return writes_alone.then_some(false);
    }
    Some(peer.is_connected() && peer.disks.iter().all(|disk| disk == "UpToDate"))
}

/// Decides a call of the handler. `owns`: the group is starting or running here.
pub(super) fn judge_call(
    (rule, standing): (Rule, CopyStanding),
    data: &DrbdResource,
    owns: bool,
    assurance: Assurance,
) -> Result<CopyProof, CopyObjection> {
    // With more than two copies, DRBD's own quorum decides which are current.
    let is_writing = data.primary && owns || data.peers.len() > 1;
    let evidence = if data.peers.len() > 1 { CopyEvidence::PeerAgrees } else { standing.evidence };
    let (state, doubt) = (data.disk_state(), standing.doubt);
    may_serve(ServeFacts {
        rule,
        evidence,
        copy: ServedCopy::Disk { state, doubt, is_writing, assurance },
    })
}

/// Whether the handler may request to write this copy without the peer. A request outdates the
/// peer's data, so the copy must be the newest unless the peer objects.
///
/// # Errors
/// [`CopyObjection::Awaited`] until that is known.
pub(super) fn may_ask(
    rule: Rule,
    data: &DrbdResource,
    state: &PairState,
) -> Result<(), CopyObjection> {
    let assurance = match data.is_up_to_date() {
        true => Assurance::Current,
        false if data.peers.len() == 1 => state.votes.expected,
        false => Assurance::Unanswered,
    };
    match judge_call((rule, state.standing), data, false, assurance)? {
        // A deaf owner would outdate the one copy that can still be served.
        CopyProof::SawPeerGo => Err(CopyObjection::Awaited),
        _ if state.standing.is_connected && data.copy_state() != CopyState::Connected => {
            Err(CopyObjection::Awaited)
        }
        _ => Ok(()),
    }
}

/// Why this node cannot take over a disk without `peer`, and the one command that helps.
pub(super) fn problem(
    rule: Rule,
    (data, is_volume): (&DrbdResource, bool),
    (peer, state): (&str, &PairState),
) -> Option<Message> {
    let CopyStanding { doubt, evidence, is_peer_gone: is_gone, .. } = state.standing;
    let (assurance, state, name) = (state.votes.expected, data.copy_state(), &data.name);
    let copy = ServedCopy::Disk { state, doubt, is_writing: false, assurance };
    let why = match may_serve(ServeFacts { rule, evidence, copy }) {
        _ if data.primary || data.peers.len() != 1 => return None,
        Ok(_) | Err(CopyObjection::Unusable | CopyObjection::Unanswered) => return None,
        Err(CopyObjection::Awaited) => return None,
        // While the peer is there, DRBD connects, or the reason why it does not is reported.
        Err(CopyObjection::Unconfirmed) if is_gone || state == CopyState::Current => "unknown",
        Err(_) if !is_gone => return None,
        Err(CopyObjection::NoProof) if state == CopyState::Ahead => "maybe-image",
        Err(CopyObjection::NoProof) => "cut-off",
        Err(CopyObjection::Outdated) => "outdated",
        Err(CopyObjection::Doubt(CopyDoubt::GaveWay)) => "gave-way",
        Err(CopyObjection::Doubt(CopyDoubt::WentBack)) => "went-back",
        Err(_) => "unknown",
    };
    let command = if is_volume { "volume" } else { "drbd" };
    Some(msg!(drbd_copy_waits, name, why, peer, command))
}
