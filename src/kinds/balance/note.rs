//! The note that a load balancer shares with its peers.
use latido_core::id::GroupId;
use serde::{Deserialize, Serialize};

/// The load balancer state that a node shares with its peers. Unused entries are 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BalanceNote {
    /// The digest of the node's configured services and servers.
    pub rules: u32,
    /// A byte for each group, packed into varint-encoded words; see [`served_in`](Self::served_in).
    pub served: [u64; 4],
    /// A bit for each group for which the node is the director.
    pub directed: u32,
    /// The number of open connections that the node forwards to drained servers.
    pub draining: u32,
    /// Hashes of the node's own addresses that are real servers.
    pub servers: [u32; 4],
    /// The digest of the node's drain counters.
    pub drains_digest: u32,
    /// A subset of the drain counters, each with its server's hash. Sent only while a peer's digest
    /// differs.
    pub drains: [(u32, u32); 4],
}

/// The highest service count that a note can encode.
pub(crate) const SERVED_MAX: u8 = u8::MAX - 1;

impl BalanceNote {
    /// How many of a group's virtual services have a healthy server; `None`: not known yet.
    pub fn served_in(&self, group: GroupId) -> Option<u8> {
        self.served.get(group.index() / 8)?.to_le_bytes().get(group.index() % 8)?.checked_sub(1)
    }

    /// Sets how many of a group's virtual services have a healthy server.
    pub fn set_served(&mut self, group: GroupId, count: u8) {
        let Some(word) = self.served.get_mut(group.index() / 8) else { return };
        let mut bytes = word.to_le_bytes();
        bytes[group.index() % 8] = count.saturating_add(1);
        *word = u64::from_le_bytes(bytes);
    }
}
