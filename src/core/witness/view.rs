//! Status queries and maintenance operations for a single-cluster witness. Boards do not use them.
use super::{Key, KeyError, Witness};
use crate::id::NodeId;
use crate::time::Instant;
use crate::wire::NameHash;

/// A node that has proven that it receives the witness's frames.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WitnessedNode {
    /// The node's index in its own list of voters.
    pub node: NodeId,
    /// The digest of the node's list of voters.
    pub voters: u32,
    /// The number of the key that the node uses.
    pub key: u8,
    /// When the node's newest frame arrived.
    pub heard_at: Instant,
    /// Whether the node has neither gone silent nor shut down.
    pub alive: bool,
    /// Its frames have not echoed a new frame of the witness for a long time.
    pub deaf: bool,
}

impl Witness<1> {
    /// All nodes heard since the start.
    pub fn nodes(&self) -> impl Iterator<Item = WitnessedNode> {
        let timeout = self.tables.first().map(|table| table.timeout());
        self.tables.iter().flat_map(|table| &table.voters).map(move |voter| WitnessedNode {
            node: voter.node,
            voters: voter.address.voters,
            key: voter.address.key,
            heard_at: voter.heard_at,
            alive: voter.reported_alive,
            deaf: Some(voter.heard_at.since(Instant::from_micros(voter.echoed))) > timeout,
        })
    }

    /// The groups that nodes have recently listed in their frames, each with the node that holds
    /// the witness's vote.
    pub fn votes(&self, now: Instant) -> impl Iterator<Item = (NameHash, Option<NodeId>)> {
        self.tables.iter().flat_map(move |table| {
            let groups = table.groups.iter();
            let listed = groups.filter(move |group| now.since(group.listed) <= table.timeout());
            listed.map(move |group| (group.name, group.active_grant(now).map(|grant| grant.node)))
        })
    }

    /// Whether the witness is still waiting for its predecessor's votes to expire (rule 4).
    pub fn is_blind(&self, now: Instant) -> bool {
        self.tables.iter().any(|table| now < table.blind_until(self.started))
    }

    /// Accepts replaced incarnations again if their replacement has been silent for longer than any
    /// lease, since it may have been a clone that only this witness saw. They must still send a
    /// fresh echo, which a replay cannot do (rule 7).
    pub fn readmit(&mut self, now: Instant) {
        for table in &mut self.tables {
            let timeout = table.timeout();
            for voter in table.voters.iter_mut().filter(|it| now.since(it.heard_at) > timeout) {
                voter.replaced.fill(None);
            }
        }
    }

    /// Replaces the keys and keeps the votes.
    ///
    /// # Errors
    /// As for [`new`](Self::new).
    pub fn rekey(&mut self, keys: &[Key]) -> Result<(), KeyError> {
        self.tables.iter_mut().for_each(|table| table.ciphers.clear());
        keys.iter().try_for_each(|key| self.accept(key))
    }
}
