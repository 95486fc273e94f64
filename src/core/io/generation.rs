//! The history of one copy of a group's files, and how two histories are related (rule 16).
//!
//! An *epoch* is a period of ownership during which files were written. It has a random id, because
//! epochs cannot be ordered by terms (which restart at a reboot) or by clocks (a Raspberry Pi has
//! no real-time clock). A copy descends from a chain of epochs, and has received some of the writes
//! of each.
use core::cmp::Ordering;
use serde::{Deserialize, Serialize};

/// The number of recent epochs that a generation stores.
const RECENT: usize = 4;

/// An epoch, and the number of its writes that a copy contains.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Epoch {
    /// Random, or zero if unknown.
    id: u32,
    /// The number of changed files, summed over all batches. Records from 0.2.0 count batches.
    writes: u32,
}

/// The history of a copy. The default is empty, and older than any other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Generation {
    /// The id of the first epoch of the chain.
    root: u32,
    /// The length of the chain.
    depth: u32,
    /// The most recent epochs, newest first.
    recent: [Epoch; RECENT],
}

/// How one copy is related to another.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Relation {
    /// Both copies have the same writes.
    #[default]
    Equal,
    /// This copy lacks some of the other copy's writes, and has no additional writes.
    Older,
    /// This copy has all of the other copy's writes, and more.
    Newer,
    /// Each copy has writes that the other lacks.
    Diverged,
    /// The copies have no common ancestor.
    Unrelated,
}

impl Generation {
    /// The generation after the first write of a new epoch. `id` is random.
    #[must_use]
    pub fn with_epoch(self, id: u32) -> Generation {
        let id = id.max(1);
        let [first, second, third, _] = self.recent;
        Generation {
            root: if self.depth == 0 { id } else { self.root },
            depth: self.depth.saturating_add(1),
            recent: [Epoch { id, writes: 1 }, first, second, third],
        }
    }

    /// The generation after another write of its newest epoch.
    #[must_use]
    pub fn with_write(self) -> Generation {
        self.with_writes(1)
    }

    /// The generation after `count` more writes in its newest epoch.
    #[must_use]
    pub fn with_writes(mut self, count: u32) -> Generation {
        let [newest, ..] = &mut self.recent;
        newest.writes = newest.writes.saturating_add(count);
        self
    }

    /// How many writes in the stored epochs `other` lacks.
    pub(crate) fn writes_beyond(&self, other: &Generation) -> u32 {
        let lacked = |(epoch, back): (&Epoch, u32)| {
            let theirs = other.at(self.depth.saturating_sub(back));
            let shared = theirs.filter(|it| it.id == epoch.id).map(|it| it.writes);
            (epoch.writes.saturating_sub(shared.unwrap_or(0)), shared.is_some())
        };
        let mut sum = 0_u32;
        for (writes, is_shared) in self.recent.iter().zip(0..).map(lacked) {
            sum = sum.saturating_add(writes);
            if is_shared {
                break;
            }
        }
        sum
    }

    /// How this copy is related to `other`.
    ///
    /// A copy that is more than four epochs behind counts as older, even if it has writes of its
    /// own. Those are saved as conflict copies when it receives the other's files.
    pub fn relation(&self, other: &Generation) -> Relation {
        let by = |order| match order {
            Ordering::Less => Relation::Older,
            Ordering::Equal => Relation::Equal,
            Ordering::Greater => Relation::Newer,
        };
        let (depth, depths) = (self.depth.min(other.depth), self.depth.cmp(&other.depth));
        if depth > 0 && self.root != other.root {
            return Relation::Unrelated;
        }
        let (Some(ours), Some(theirs)) = (self.at(depth), other.at(depth)) else {
            return by(depths);
        };
        let writes = ours.writes.cmp(&theirs.writes);
        if ours.id != theirs.id || depths != Ordering::Equal && writes == depths.reverse() {
            return Relation::Diverged;
        }
        by(depths.then(writes))
    }

    /// Whether this copy has every write of `other`.
    pub fn contains(&self, other: &Generation) -> bool {
        matches!(self.relation(other), Relation::Equal | Relation::Newer)
    }

    /// The newest common ancestor that can be found in the stored epochs.
    #[must_use]
    pub fn common(mut self, other: &Generation) -> Generation {
        if self.root != other.root {
            return Generation::default();
        }
        for _ in 0..RECENT {
            let [newest, second, third, fourth] = self.recent;
            if let Some(theirs) = other.at(self.depth).filter(|theirs| theirs.id == newest.id) {
                let writes = newest.writes.min(theirs.writes);
                self.recent = [Epoch { writes, ..newest }, second, third, fourth];
                return self;
            }
            self.recent = [second, third, fourth, Epoch::default()];
            self.depth = self.depth.saturating_sub(1);
        }
        Generation::default()
    }

    /// The sort key for diverged copies: the number of epochs, then the number of writes in the
    /// newest epoch. An ancestor always has a smaller key.
    pub(crate) fn length(&self) -> (u32, u32) {
        let [newest, ..] = self.recent;
        (self.depth, newest.writes)
    }

    /// The epoch at `depth` in the chain, counted from 1, if it is still stored.
    fn at(&self, depth: u32) -> Option<Epoch> {
        let back = usize::try_from(self.depth.checked_sub(depth)?).ok()?;
        self.recent.get(back).copied().filter(|epoch| depth > 0 && epoch.id != 0)
    }
}

#[cfg(test)]
mod tests {
    use super::Relation::{Diverged, Equal, Newer, Older, Unrelated};
    use super::*;

    fn chain(ids: &[u32]) -> Generation {
        ids.iter().fold(Generation::default(), |before, id| before.with_epoch(*id))
    }

    #[test]
    fn every_relation_is_found_from_both_sides() {
        let monday = chain(&[1]);
        let unsent = monday.with_write();
        for (one, other, relation, reverse) in [
            (monday, monday, Equal, Equal),
            (Generation::default(), monday, Older, Newer),
            (monday, unsent, Older, Newer),
            (monday, unsent.with_epoch(2), Older, Newer),
            (monday, chain(&[1, 2, 3, 4, 5, 6, 7]), Older, Newer),
            (unsent, monday.with_epoch(2), Diverged, Diverged),
            (chain(&[1, 2]), chain(&[1, 3, 4]), Diverged, Diverged),
            (monday, chain(&[9]), Unrelated, Unrelated),
        ] {
            assert_eq!((one.relation(&other), other.relation(&one)), (relation, reverse));
        }
    }

    #[test]
    fn the_common_generation_is_contained_in_both() {
        let base = chain(&[1, 2]);
        let (one, other) = (base.with_write().with_epoch(3), base.with_epoch(4).with_write());
        assert_eq!(one.common(&other), base);
        assert_eq!(other.common(&one), base);
        assert_eq!(base.common(&one), base);
        assert_eq!(one.common(&chain(&[9])), Generation::default());
    }
}
