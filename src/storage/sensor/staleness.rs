//! DRBD's state in the terms of the rules that keep stale copies from being served.
use super::requests::PairState;
use crate::drbd::{DrbdPeer, DrbdResource};
use latido_config::Rule;
use latido_core::outdating::{
    Assurance, CopyDoubt, CopyObjection, CopyState, ServeFacts, may_serve,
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

/// What a call of the handler asks for. `owns`: the group is starting or running here.
pub(super) fn request_facts(
    (rule, doubt): (Rule, Option<CopyDoubt>),
    data: &DrbdResource,
    owns: bool,
    assurance: Assurance,
) -> ServeFacts {
    // With more than two copies, DRBD's own quorum decides which are current.
    let is_writing = data.primary && owns || data.peers.len() > 1;
    ServeFacts { rule, state: data.disk_state(), doubt, is_writing, assurance }
}

/// Whether the handler may request to write this copy without the peer. A request outdates the
/// peer's data, so the copy must be the newest unless the peer objects.
pub(super) fn may_ask(rule: Rule, data: &DrbdResource, state: &PairState) -> bool {
    let assurance = match data.is_up_to_date() {
        true => Assurance::Current,
        false if data.peers.len() == 1 => state.votes.expected,
        false => Assurance::Unanswered,
    };
    may_serve(request_facts((rule, state.standing.doubt), data, false, assurance)).is_ok()
}

/// Why this node cannot take over a disk without `peer`, and the one command that helps.
pub(super) fn problem(
    rule: Rule,
    (data, is_volume): (&DrbdResource, bool),
    (peer, state): (&str, &PairState),
) -> Option<Message> {
    let (doubt, copy, name) = (state.standing.doubt, data.copy_state(), &data.name);
    let assurance = state.votes.expected;
    let is_gone = state.standing.is_peer_gone;
    let why = match may_serve(ServeFacts { rule, state: copy, doubt, is_writing: false, assurance })
    {
        _ if data.primary || data.peers.len() != 1 => return None,
        Ok(()) | Err(CopyObjection::Unusable | CopyObjection::Unanswered) => return None,
        // While the peer is there, DRBD connects, or the reason why it does not is reported.
        Err(CopyObjection::MaybeStale) if is_gone || copy == CopyState::Current => "unknown",
        Err(_) if !is_gone => return None,
        Err(CopyObjection::MaybeStale) => "unknown",
        Err(CopyObjection::Outdated) => "outdated",
        Err(CopyObjection::Doubt(CopyDoubt::CutOff)) => "cut-off",
        Err(CopyObjection::Doubt(CopyDoubt::GaveWay)) => "gave-way",
        Err(CopyObjection::Doubt(CopyDoubt::WentBack)) => "went-back",
    };
    let command = if is_volume { "volume" } else { "drbd" };
    Some(msg!(drbd_copy_waits, name, why, peer, command))
}
