//! The decision whether a node sends or receives a group's files.
use latido_core::mutation::{Mutation, on};
use latido_core::replica::Replica;

/// What a node knows of a group. `N` names a node.
#[derive(Clone, Copy, Debug)]
pub struct RoleFacts<N> {
    /// This node.
    pub me: N,
    /// The group's owner.
    pub owner: Option<N>,
    /// The group is known to be stopped on this node.
    pub is_stopped: bool,
    /// The node whose better copy keeps the group from starting here.
    pub better: Option<N>,
    /// This node's better copy keeps the group from starting on another node.
    pub is_better: bool,
}

/// What the node does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CopyRole<N> {
    /// It sends.
    Send,
    /// It receives from the given node.
    Receive(N),
    /// Services may be writing here, so it must not receive. It may continue to send.
    StopReceiving,
    /// It continues as before.
    Unchanged,
}

/// Chooses this node's role. The owner sends; without one, the node with the best copy does.
pub fn choose<N: Copy + Eq>(facts: RoleFacts<N>, is_alive: impl Fn(N) -> bool) -> CopyRole<N> {
    match facts.owner.or(facts.better) {
        Some(source) if source == facts.me => CopyRole::Send,
        _ if !facts.is_stopped && !on(Mutation::ReceivesUnderService) => CopyRole::StopReceiving,
        Some(source) if is_alive(source) => CopyRole::Receive(source),
        _ if facts.owner.is_none() && facts.is_better => CopyRole::Send,
        _ => CopyRole::Unchanged,
    }
}

/// Whether a receiver's copy must not be overwritten with the sender's.
pub fn is_protected(receiver: &Replica, sender: &Replica) -> bool {
    receiver.is_better_than(sender) || receiver.outweighs(sender)
}

#[cfg(test)]
mod tests {
    use super::CopyRole::*;
    use super::*;

    #[test]
    fn who_sends() {
        for (owner, is_stopped, better, is_better, role) in [
            (Some("me"), false, Some("peer"), false, Send),
            (Some("peer"), true, None, true, Receive("peer")),
            (Some("peer"), false, None, false, StopReceiving),
            (Some("dead"), true, None, true, Unchanged),
            (None, false, Some("peer"), false, StopReceiving),
            (None, true, Some("peer"), true, Receive("peer")),
            (None, true, None, true, Send),
            (None, true, None, false, Unchanged),
        ] {
            let facts = RoleFacts { me: "me", owner, is_stopped, better, is_better };
            assert_eq!(choose(facts, |node| node == "peer"), role, "{facts:?}");
        }
    }
}
