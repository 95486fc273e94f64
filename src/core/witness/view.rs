//! The state of a witness of one cluster, for status reports, and changes of its keys.
use super::{Key, KeyError, Witness};
use crate::id::NodeId;
use crate::time::Instant;
use crate::wire::NameHash;

/// A node that has proven that it receives the witness's frames.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WitnessedNode {
    /// Its number in its list of voters.
    pub node: NodeId,
    /// The digest of that list.
    pub voters: u32,
    /// When its newest frame arrived.
    pub heard_at: Instant,
    /// It has neither gone silent nor shut down.
    pub alive: bool,
}

impl Witness<1> {
    /// All nodes heard since the start.
    pub fn nodes(&self) -> impl Iterator<Item = WitnessedNode> {
        self.tables.iter().flat_map(|table| &table.voters).map(|voter| WitnessedNode {
            node: voter.node,
            voters: voter.address.voters,
            heard_at: voter.heard_at,
            alive: voter.told,
        })
    }

    /// The groups that nodes list, each with the node that holds the vote for it.
    pub fn votes(&self, now: Instant) -> impl Iterator<Item = (NameHash, Option<NodeId>)> {
        self.tables.iter().flat_map(move |table| {
            let groups = table.groups.iter();
            let listed = groups.filter(move |group| now.since(group.listed) <= table.kept());
            listed.map(move |group| (group.name, group.binding(now).map(|grant| grant.node)))
        })
    }

    /// Whether it still waits for the votes of its predecessor to expire (rule 4).
    pub fn is_blind(&self, now: Instant) -> bool {
        self.tables.iter().any(|table| now < table.blind_until(self.started))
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
