//! The decision what follows when a copy went back in time with its record, as on a card that was
//! restored from an image (rule 16).
//!
//! Such a copy looks like one that was only away. But each node remembers the newest generation
//! that all nodes have had (*shared*), and the newest that it has itself sent or received
//! (*exchanged*). A node whose exchanged generation lacks another's shared one has forgotten it.
use latido_core::generation::{Generation, Relation};
use latido_core::mutation::{Mutation, on};
use latido_core::replica::Replica;

/// What one end of a session remembers.
#[derive(Clone, Copy, Debug)]
pub struct ReplicaHistory {
    /// Its copy.
    pub replica: Replica,
    /// The newest generation that it knows all nodes to have had.
    pub shared: Generation,
    /// The newest generation that it has sent or received. Writing alone does not change this, so
    /// no number of writes or epochs can hide a gap.
    pub exchanged: Generation,
}

/// What a receiver does before it fetches anything.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RewindVerdict {
    /// It receives as usual.
    Receive,
    /// Its own copy went back in time. It receives, and reports that.
    CatchUp,
    /// The sender's copy went back in time. The receiver keeps its own, and ranks it higher.
    Overrule,
    /// The same, but a person has chosen the sender's. The receiver saves whatever is replaced.
    SaveAll,
}

impl ReplicaHistory {
    /// Whether this node once had writes that it has forgotten, and that `witness` still has.
    pub fn went_back(&self, witness: &ReplicaHistory) -> bool {
        let ReplicaHistory { replica, shared, .. } = witness;
        matches!(self.exchanged.relation(shared), Relation::Older | Relation::Diverged)
            && !self.continues_from(shared)
            && replica.integrity.is_whole()
            && replica.generation.contains(shared)
            && !on(Mutation::TrustsImages)
    }

    /// Whether this copy began a new epoch at exactly `shared`. It is then an image that has all
    /// of those writes, and has only forgotten sending them.
    fn continues_from(&self, shared: &Generation) -> bool {
        let own = self.replica.generation;
        own.relation(shared) == Relation::Newer
            && own.common(&shared.with_write()).relation(shared) == Relation::Equal
    }
}

/// Judges a session that the sender has accepted. `yields`: the receiver has given the group away
/// although its copy may be better.
pub fn judge(receiver: &ReplicaHistory, sender: &ReplicaHistory, yields: bool) -> RewindVerdict {
    let is_chosen = yields || sender.replica.decisions > receiver.replica.decisions;
    match sender.went_back(receiver) {
        true if is_chosen => RewindVerdict::SaveAll,
        true => RewindVerdict::Overrule,
        false if receiver.went_back(sender) => RewindVerdict::CatchUp,
        false => RewindVerdict::Receive,
    }
}

/// Ranks `own` above `sender`, as an administrator's choice would. All releases obey that.
pub fn overrule(own: &mut Replica, sender: &Replica) {
    own.decisions = own.decisions.max(sender.decisions.saturating_add(1));
}

#[cfg(test)]
mod tests {
    use super::RewindVerdict::*;
    use super::*;
    use latido_core::replica::Integrity;

    fn copy(generation: Generation, exchanged: Generation, shared: Generation) -> ReplicaHistory {
        let replica = Replica { integrity: Integrity::Complete, generation, ..Replica::default() };
        ReplicaHistory { replica, shared, exchanged }
    }

    #[test]
    fn only_a_copy_that_has_forgotten_shared_writes_is_overruled() {
        let monday = Generation::default().with_epoch(1);
        let friday = monday.with_writes(5);
        let alone = |from: Generation| (2..9).fold(from, Generation::with_epoch);
        let (good, image) = (copy(friday, friday, friday), |now| copy(now, monday, monday));
        let (mut chosen, mut damaged) = (image(monday), good);
        (chosen.replica.decisions, damaged.replica.integrity) = (1, Integrity::Damaged);
        let new = Generation::default().with_epoch(9);
        for (case, receiver, sender, verdict) in [
            ("a standby that was away", image(monday), copy(friday, friday, monday), Receive),
            ("an owner that was alone", good, copy(alone(friday), friday, monday), Receive),
            ("unsent writes", copy(friday, friday, monday), image(monday.with_epoch(2)), Receive),
            ("a new chain", good, copy(new, new, new), Receive),
            ("nothing to defend", damaged, image(monday), Receive),
            ("an image as standby", image(monday), good, CatchUp),
            ("an image that has written", good, image(monday.with_epoch(2)), Overrule),
            ("an image that seems newer", good, image(alone(monday)), Overrule),
            ("a snapshot that continues its epoch", good, image(monday.with_writes(9)), Overrule),
            ("an image with every shared write", good, image(friday.with_epoch(2)), Receive),
            ("an image that was chosen", good, chosen, SaveAll),
        ] {
            assert_eq!(judge(&receiver, &sender, false), verdict, "{case}");
        }
        assert_eq!(judge(&good, &image(monday), true), SaveAll);
    }
}
