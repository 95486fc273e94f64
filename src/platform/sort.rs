//! Stable sorting with one copy of the algorithm in the program.
//!
//! The standard library's sort is instantiated for each type and closure, at 4 kB each. These
//! methods use it to sort indices, so they allocate: do not call them on the engine's thread.
use std::cmp::Ordering;

/// Equivalents of a slice's `sort`, `sort_by` and `sort_by_key`.
pub trait SharedSort<T> {
    /// Sorts with a comparison function.
    fn shared_sort_by(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    /// Sorts in natural order.
    fn shared_sort(&mut self)
    where
        T: Ord,
    {
        self.shared_sort_by(T::cmp);
    }

    /// Sorts by key.
    fn shared_sort_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.shared_sort_by(|one, other| key(one).cmp(&key(other)));
    }
}

impl<T> SharedSort<T> for [T] {
    fn shared_sort_by(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        for (one, other) in swaps(self.len(), &mut |one, other| compare(&self[one], &self[other])) {
            self.swap(one, other);
        }
    }
}

/// Collects into a `BTreeMap` or `BTreeSet` by inserting. `collect` would sort the items first,
/// with one more copy of the algorithm.
pub trait CollectTree: Iterator + Sized {
    /// Like `collect`.
    fn collect_tree<C: Default + Extend<Self::Item>>(self) -> C {
        let mut tree = C::default();
        tree.extend(self);
        tree
    }
}

impl<I: Iterator> CollectTree for I {}

/// The swaps that sort `len` items.
#[inline(never)]
fn swaps(len: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<(usize, usize)> {
    let mut sources: Vec<usize> = (0..len).collect();
    sources.sort_by(|one, other| compare(*one, *other));
    let mut swaps = Vec::new();
    for first in 0..len {
        // Follow one cycle of the permutation; a finished position points to itself.
        let mut place = first;
        loop {
            let source = std::mem::replace(&mut sources[place], place);
            if source == first {
                break;
            }
            swaps.push((place, source));
            place = source;
        }
    }
    swaps
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_short_list_is_sorted_as_the_standard_library_does() {
        for len in 0..7_u32 {
            for digits in 0..4_usize.pow(len) {
                let item = |place: u32| (digits >> (2 * place) & 3, place);
                let mut ours: Vec<(usize, u32)> = (0..len).map(item).collect();
                let mut theirs = ours.clone();
                ours.shared_sort_by_key(|(key, _)| *key);
                theirs.sort_by_key(|(key, _)| *key);
                assert_eq!(ours, theirs);
            }
        }
    }
}
