//! The pure comparisons of the two copies of a replicated disk: which one gives way in a split
//! brain, and whether one has gone back in time (rules 21 and 22).
use crate::io::disk_copies::{CopyState, DiskCopy, Stamp, StampVerdict};
use crate::mutation::{Mutation, on};
use core::cmp::Ordering;

/// Compares the copies of two owners; the greater one keeps the group.
pub(crate) fn compare_owners(own: DiskCopy, theirs: DiskCopy) -> Ordering {
    let rank =
        |copy: DiskCopy| (copy.state == CopyState::Ahead, copy.has_client_writes, copy.was_in_use);
    if on(Mutation::TermBeatsWrites) { Ordering::Equal } else { rank(own).cmp(&rank(theirs)) }
}

/// Whether a copy gives way to the peer's in a split brain. It never holds for both.
pub(crate) fn gives_way(own: DiskCopy, theirs: DiskCopy) -> bool {
    let alone_has_writes =
        |one: DiskCopy, other: DiskCopy| one.has_client_writes && !other.has_client_writes;
    let is_split = own.state == CopyState::Ahead && theirs.state == CopyState::Ahead;
    is_split
        && match (own.is_in_use, theirs.is_in_use) {
            (true, false) => alone_has_writes(theirs, own),
            (false, true) => !alone_has_writes(own, theirs),
            _ => compare_owners(own, theirs) == Ordering::Less,
        }
}

impl Stamp {
    /// Whether this stamp is from an earlier time than the other copy's.
    pub fn is_before(self, other: Stamp) -> bool {
        let (Stamp::At { volume, count }, Stamp::At { volume: theirs, count: later }) =
            (self, other)
        else {
            return false;
        };
        // One stamp may have been in flight when the connection was lost.
        volume == theirs && later.saturating_sub(count) > 1 && !on(Mutation::IgnoresStamps)
    }
}

/// Compares the stamps of two disconnected copies.
pub(crate) fn compare_stamps(own: (DiskCopy, Stamp), theirs: (DiskCopy, Stamp)) -> StampVerdict {
    let (older, newer, refill) = match (own.1, theirs.1) {
        (Stamp::Pending, _) | (_, Stamp::Pending) => return StampVerdict::Unknown,
        _ if own.1.is_before(theirs.1) => (own.0, theirs.0, StampVerdict::Refill),
        _ if theirs.1.is_before(own.1) => (theirs.0, own.0, StampVerdict::PeerRefills),
        _ => return StampVerdict::Connect,
    };
    match (older.state, newer.state) {
        // The state is reported apart from the stamp, and has not caught up yet.
        (CopyState::Missing | CopyState::Connected, _)
        | (_, CopyState::Missing | CopyState::Connected) => StampVerdict::Unknown,
        (CopyState::Incomplete, _) => refill,
        (CopyState::Ahead, _) | (_, CopyState::Incomplete) => StampVerdict::Diverged,
        _ if older.is_in_use => StampVerdict::Diverged,
        _ => refill,
    }
}

#[cfg(test)]
mod tests {
    use super::CopyState::*;
    use super::*;

    /// A diverged copy: `u` in use, `w` written by clients, `e` of the earlier owner.
    fn diverged(flags: &str) -> DiskCopy {
        let [is_in_use, has_client_writes, was_in_use] =
            ['u', 'w', 'e'].map(|it| flags.contains(it));
        DiskCopy { state: Ahead, is_in_use, was_in_use, has_client_writes }
    }

    #[test]
    fn the_copy_that_clients_wrote_to_keeps_the_group_or_else_the_earlier_owner() {
        for (keeps, loses) in
            [("uw", "ue"), ("uwe", "uw"), ("ue", "u"), ("w", "ue"), ("uw", "we"), ("u", "e")]
        {
            let (one, other) = (diverged(keeps), diverged(loses));
            assert!(gives_way(other, one) && !gives_way(one, other), "{keeps} {loses}");
        }
        assert!(!gives_way(DiskCopy { state: Current, ..diverged("") }, diverged("uw")));
    }

    #[test]
    fn an_older_copy_is_refilled_only_if_nothing_can_be_lost() {
        use StampVerdict::*;
        let copy = |state, volume, count| {
            (DiskCopy { state, ..DiskCopy::default() }, Stamp::At { volume, count })
        };
        for (older, newer, expected, reverse) in [
            (copy(Unconfirmed, 1, 8), copy(Ahead, 1, 9), Connect, Connect),
            (copy(Unconfirmed, 1, 7), copy(Ahead, 1, 9), Refill, PeerRefills),
            (copy(Unconfirmed, 2, 7), copy(Ahead, 1, 9), Connect, Connect),
            (copy(Incomplete, 1, 7), copy(Outdated, 1, 9), Refill, PeerRefills),
            (copy(Ahead, 1, 7), copy(Unconfirmed, 1, 9), Diverged, Diverged),
            (copy(Unconfirmed, 1, 7), copy(Incomplete, 1, 9), Diverged, Diverged),
            (copy(Unconfirmed, 1, 7), copy(Missing, 1, 9), Unknown, Unknown),
        ] {
            let found = (compare_stamps(older, newer), compare_stamps(newer, older));
            assert_eq!(found, (expected, reverse), "{older:?} {newer:?}");
        }
    }
}
