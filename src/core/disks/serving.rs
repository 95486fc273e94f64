//! The pure decisions about the two copies of a replicated disk: whether one may be served, which
//! one gives way in a split brain, and whether one has gone back in time (rules 19 to 22).
use super::promises::{Assurance, SoloWrite};
use crate::config::Rule;
use crate::io::disk_copies::{CopyDoubt, CopyState, DiskCopy, Stamp, StampVerdict};
use crate::mutation::{DiskMutation, on};
use core::cmp::Ordering;

/// All that decides whether a copy may be served.
#[derive(Clone, Copy, Debug)]
pub struct ServeFacts {
    /// The quorum rule.
    pub rule: Rule,
    /// What DRBD knows of the copy.
    pub state: CopyState,
    /// What the node knows besides.
    pub doubt: Option<CopyDoubt>,
    /// The node has owned the group and the disk since before the connection was lost.
    pub is_writing: bool,
    /// What the voters say of the peer's copy.
    pub assurance: Assurance,
}

/// Why a copy may not be served.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CopyObjection {
    /// It is missing or incomplete, so not even a person can have it served.
    Unusable,
    /// It is marked as outdated.
    Outdated,
    /// The node knows that it may lack writes.
    Doubt(CopyDoubt),
    /// Too few voters have answered yet.
    Unanswered,
    /// Nothing rules out that the peer has written alone.
    MaybeStale,
}

impl ServeFacts {
    /// The facts of a copy against which neither the node nor the voters object, so that only its
    /// state decides.
    pub const fn of(state: CopyState) -> ServeFacts {
        let assurance = Assurance::Unchecked;
        ServeFacts { rule: Rule::Majority, state, doubt: None, is_writing: false, assurance }
    }
}

/// Whether a copy may be served, if need be without the peer's.
///
/// # Errors
/// Why it must wait for the peer or a person.
pub fn may_serve(facts: ServeFacts) -> Result<(), CopyObjection> {
    let write = match (facts.state, facts.doubt) {
        (CopyState::Missing | CopyState::Incomplete, _) => return Err(CopyObjection::Unusable),
        (CopyState::Connected, _) | (CopyState::Ahead, None) => return Ok(()),
        (_, Some(doubt)) => return Err(CopyObjection::Doubt(doubt)),
        (CopyState::Outdated, None) => return Err(CopyObjection::Outdated),
        (CopyState::Unconfirmed, None) => SoloWrite::ColdStart,
        (CopyState::Current, None) if facts.is_writing => SoloWrite::Continue,
        (CopyState::Current, None) => SoloWrite::TakeOver,
    };
    // Without voters, a silent peer is presumed dead, and not to have written since.
    let assurance =
        if facts.rule.presumes_death() { Assurance::Unchecked } else { facts.assurance };
    match assurance {
        _ if assurance.permits(write) => Ok(()),
        Assurance::Unanswered => Err(CopyObjection::Unanswered),
        _ => Err(CopyObjection::MaybeStale),
    }
}

/// Compares the copies of two owners; the greater one keeps the group.
pub(crate) fn compare_owners(own: DiskCopy, theirs: DiskCopy) -> Ordering {
    let rank =
        |copy: DiskCopy| (copy.state == CopyState::Ahead, copy.has_client_writes, copy.was_in_use);
    if on(DiskMutation::TermBeatsWrites) { Ordering::Equal } else { rank(own).cmp(&rank(theirs)) }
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
        volume == theirs && later.saturating_sub(count) > 1 && !on(DiskMutation::IgnoresStamps)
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
    use super::Assurance::{Current as Vouched, MaybeStale, Unanswered, Unchecked};
    use super::CopyState::*;
    use super::*;

    #[test]
    fn which_copy_may_be_served() {
        use CopyObjection as No;
        use Rule::{AssumeDead, Fencing, Majority};
        let (cut_off, gave_way) = (CopyDoubt::CutOff, CopyDoubt::GaveWay);
        for (rule, state, doubt, is_writing, assurance, expected) in [
            (AssumeDead, Current, None, false, Unanswered, Ok(())),
            (AssumeDead, Current, Some(cut_off), false, Vouched, Err(No::Doubt(cut_off))),
            (AssumeDead, Current, Some(cut_off), true, Vouched, Err(No::Doubt(cut_off))),
            (AssumeDead, Unconfirmed, None, false, Vouched, Err(No::MaybeStale)),
            (AssumeDead, Ahead, None, false, Unanswered, Ok(())),
            (AssumeDead, Connected, Some(cut_off), false, Unanswered, Ok(())),
            (Majority, Ahead, Some(gave_way), false, Vouched, Err(No::Doubt(gave_way))),
            (Majority, Current, None, true, Unanswered, Err(No::Unanswered)),
            (Majority, Current, None, true, MaybeStale, Ok(())),
            (Majority, Current, None, false, MaybeStale, Err(No::MaybeStale)),
            (Majority, Current, None, false, Unchecked, Ok(())),
            (Fencing, Unconfirmed, None, false, Unchecked, Err(No::MaybeStale)),
            (Fencing, Unconfirmed, None, false, Vouched, Ok(())),
            (Fencing, Outdated, None, false, Vouched, Err(No::Outdated)),
            (Fencing, Incomplete, None, false, Vouched, Err(No::Unusable)),
        ] {
            let facts = ServeFacts { rule, state, doubt, is_writing, assurance };
            assert_eq!(may_serve(facts), expected, "{facts:?}");
        }
    }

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
