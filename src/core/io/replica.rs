//! The state of one node's copy of a group's files, and the comparison of copies (rule 16).
//!
//! The replication companion stores a [`Replica`] on disk, updates it with these methods, and
//! passes it to the core in [`Input::Replica`](crate::io::Input::Replica).
use crate::io::generation::{Generation, Relation};
use crate::mutation::{Mutation, on};
use core::cmp::Ordering;
use serde::{Deserialize, Serialize};

/// Whether a copy has the files that its generation implies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[serde(rename_all = "kebab-case")]
pub enum Integrity {
    /// Nothing was ever received or written, and there are no files.
    #[default]
    Empty,
    /// Nothing was ever received or written, but there are files from elsewhere.
    Foreign,
    /// The initial transfer is incomplete.
    Partial,
    /// Most files disappeared while unwatched, for example because the disk was wiped or replaced.
    Damaged,
    /// Some files were changed or removed by something other than the group's services.
    Altered,
    /// All files are present.
    Complete,
}

impl Integrity {
    /// Whether all or nearly all of the files are present.
    pub fn is_whole(self) -> bool {
        matches!(self, Integrity::Altered | Integrity::Complete)
    }

    /// The rank of this state. A copy with a higher rank is better, regardless of generations.
    fn class(self) -> u8 {
        match self {
            Integrity::Empty => 0,
            Integrity::Foreign => 1,
            Integrity::Partial | Integrity::Damaged => 2,
            Integrity::Altered | Integrity::Complete => 3,
        }
    }
}

/// The state of one copy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Replica {
    /// How complete the copy is.
    pub integrity: Integrity,
    /// The copy's write history.
    pub generation: Generation,
    /// How often an administrator has chosen this copy, or an ancestor, over all others. It also
    /// counts each time that the copy was defended against one that went back in time.
    pub decisions: u16,
    /// Its history began before any peer was heard, so a peer may have the authoritative files.
    pub provisional: bool,
    /// Whether this node was the last to write to the files and did not hand them over. If so, the
    /// copy may have changes that its generation does not record.
    pub last_owner: bool,
    /// Whether another node has, or has had, a complete copy.
    pub replicated: bool,
    /// It receives the owner's changes, within the allowed lag.
    pub follows: bool,
    /// Whether its node has evidence that no other node has written alone. The core decides that.
    pub sure: bool,
    /// Whether the group waits without such evidence.
    pub waits: bool,
    /// The node has conflict copies that nobody has reviewed.
    pub conflicts: bool,
}

impl Replica {
    /// Records that the group starts on this copy. Save the result before the services start.
    /// `epoch` must be random.
    pub fn serve(&mut self, epoch: u32) {
        (self.last_owner, self.follows) = (true, false);
        if matches!(self.integrity, Integrity::Foreign | Integrity::Partial) {
            self.begin_chain(epoch);
        }
    }

    /// Records a write. For the first write of an ownership, `epoch` is a new random id.
    pub fn write(&mut self, epoch: Option<u32>) {
        match epoch {
            Some(epoch) if self.integrity == Integrity::Empty => self.begin_chain(epoch),
            Some(epoch) => self.generation = self.generation.with_epoch(epoch),
            None => self.generation = self.generation.with_write(),
        }
    }

    /// Declares this copy complete, before it is sent to another node as the best known one. Any
    /// missing or altered files count as a write.
    pub fn accept(&mut self, epoch: u32) {
        match self.integrity {
            Integrity::Complete => {}
            Integrity::Altered => {
                self.generation = self.generation.with_epoch(epoch);
                self.integrity = Integrity::Complete;
            }
            _ => self.begin_chain(epoch),
        }
    }

    /// Records that an administrator chose this copy. `decisions` is the highest count on any node.
    pub fn choose(&mut self, epoch: u32, decisions: u16) {
        self.sure = true;
        self.accept(epoch);
        self.provisional = false;
        self.decisions = self.decisions.max(decisions).saturating_add(1);
    }

    /// Records that a transfer from `source` begins. The generation falls back to the common
    /// ancestor until the transfer completes.
    pub fn overwrite(&mut self, source: &Replica) {
        let unrelated = self.generation.relation(&source.generation) == Relation::Unrelated;
        if unrelated || !self.integrity.is_whole() {
            self.integrity = Integrity::Partial;
        }
        if !source.generation.contains(&self.generation) {
            self.generation = self.generation.common(&source.generation);
        }
        self.decisions = self.decisions.min(source.decisions);
        (self.last_owner, self.replicated) = (false, true);
    }

    /// Records that the transfer from `source` is complete.
    pub fn received(&mut self, source: &Replica) {
        (self.integrity, self.generation) = (Integrity::Complete, source.generation);
        (self.decisions, self.provisional) = (source.decisions, source.provisional);
        (self.last_owner, self.replicated) = (false, true);
    }

    /// Whether this copy is better than `other`, regardless of which is being served. A better copy
    /// must not be overwritten.
    pub fn is_better_than(&self, other: &Replica) -> bool {
        self.order(other) == Some(Ordering::Greater)
    }

    /// Whether the copies have diverged, and this one has clearly more to lose. The margin keeps a
    /// served copy in service when both have written about as much.
    pub fn outweighs(&self, other: &Replica) -> bool {
        let (ours, theirs) = (&self.generation, &other.generation);
        ours.relation(theirs) == Relation::Diverged
            && self.order(other).is_none()
            && ours.writes_beyond(theirs)
                > theirs.writes_beyond(ours).saturating_add(1).saturating_mul(2)
            && !on(Mutation::IgnoresWeight)
    }

    /// Compares the copies; greater is better. Returns `None` if their histories cannot be ordered.
    pub(crate) fn order(&self, other: &Replica) -> Option<Ordering> {
        let classes = self.integrity.class().cmp(&other.integrity.class());
        if classes != Ordering::Equal && !on(Mutation::IgnoresIntegrity) {
            return Some(classes);
        }
        if !self.integrity.is_whole() && !on(Mutation::IgnoresIntegrity) {
            return Some(Ordering::Equal);
        }
        if self.decisions != other.decisions {
            return Some(self.decisions.cmp(&other.decisions));
        }
        let intact = |replica: &Replica| replica.integrity == Integrity::Complete;
        match self.generation.relation(&other.generation) {
            Relation::Equal => Some(intact(self).cmp(&intact(other))),
            Relation::Newer => Some(Ordering::Greater),
            Relation::Older => Some(Ordering::Less),
            Relation::Unrelated
                if self.provisional != other.provisional && !on(Mutation::TrustsNewChains) =>
            {
                Some(other.provisional.cmp(&self.provisional))
            }
            Relation::Diverged | Relation::Unrelated => None,
        }
    }

    fn begin_chain(&mut self, epoch: u32) {
        self.generation = Generation::default().with_epoch(epoch);
        (self.integrity, self.decisions) = (Integrity::Complete, 0);
        self.provisional = !self.sure;
    }
}
