//! A witness's memory of which copies of replicated disks are current (rule 19).
use super::table::Table;
use crate::id::{GroupId, NodeId, NodeSet};
use crate::mutation::{Mutation, on};
use crate::wire::promises::PromiseSection;

impl Table {
    /// Replaces a node's promises with those of its newest frame. `list`: its voter list's digest.
    pub(super) fn record_promises(
        &mut self,
        node: NodeId,
        list: u32,
        section: Option<PromiseSection<'_>>,
    ) {
        for (id, group) in GroupId::all().zip(&self.groups) {
            let promises = section.is_some_and(|section| section.of(group.name).contains(node));
            for voter in &mut self.voters {
                let applies = match voter.address.voters == list {
                    true => voter.node == node,
                    // Apply a withdrawal to other lists too: the sender may have another number
                    // there.
                    false => !promises,
                };
                if applies && (promises || !on(Mutation::IgnoresWithdrawal)) {
                    voter.promises.set(id, promises);
                }
            }
        }
    }

    /// Forgets the promises for the group at this place in the table.
    pub(super) fn forget_promises(&mut self, place: usize) {
        if let Some(id) = GroupId::new(place) {
            self.voters.iter_mut().for_each(|voter| voter.promises.set(id, false));
        }
    }

    /// Writes the section for the nodes with this voter list, and returns its length.
    pub(super) fn write_promises(&self, list: u32, out: &mut [u8]) -> usize {
        let entries = GroupId::all().zip(&self.groups).map(|(id, group)| {
            let mut nodes =
                if on(Mutation::VouchesForUnheard) { NodeSet::first(2) } else { NodeSet::EMPTY };
            for voter in self.voters.iter().filter(|voter| voter.address.voters == list) {
                nodes.set(voter.node, voter.promises.contains(id));
            }
            (group.name, nodes)
        });
        if self.uses_promises { PromiseSection::write(entries, out) } else { 0 }
    }
}
