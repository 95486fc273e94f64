//! Deliberate mistakes, one at a time: the simulator must catch each (feature `_mutate`).
//!
//! Without the feature every question is answered `false` at compile time.

/// A rule of docs/protocol.md left out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Mutation {
    /// Rule 1: an overtaken frame counts like a new one.
    NewestOnly = 1,
    /// Rule 2: grants for a former claim count, and survive its end.
    ClaimNumbered,
    /// Rule 3: the owner counts from the receipt of the grant.
    CountsFromReceipt,
    /// Rule 4: a voter without memory grants at once.
    GrantsBlindly,
    /// Rule 4: grants read back do not bind.
    ForgetsGrants,
    /// Rule 5: nothing is subtracted for drift.
    NoDrift,
    /// Rule 6: a claimant takes its own vote although it is bound.
    OwnVoteTwice,
    /// Rule 7: a grant passes on to any later incarnation.
    AnySuccessor,
    /// Rule 8: stopping starts when the lease ends.
    NoStopBudget,
    /// Rule 9: silence is taken for a proof.
    SilenceIsProof,
    /// Rule 9: a goodbye counts for other incarnations too.
    AnyGoodbye,
    /// Rule 11: half of the voters are taken for a majority.
    HalfIsEnough,
    /// Rule 8: an adopted group counts on a whole lease of its own.
    AdoptsAfresh,
    /// Rule 8: what runs is vouched for beyond the lease.
    VouchesLonger,
    /// Rule 12: a new ownership takes the old one's term.
    TermReused,
    /// Rule 10: any echo is fresh.
    StaleEcho,
    /// Rule 9: a proof is kept when the node has come back.
    KeepsProof,
    /// Rule 9: a fence confirmed late strikes off whoever has come back meanwhile.
    LateFence,
    /// Rule 11: a witness counts as two voters.
    WitnessTwice,
    /// Rule 8: the watchdog is petted until the lease's end.
    PetsToTheEnd,
    /// Rule 4: what could not be written down is granted all the same.
    GrantsUnsaved,
    /// Rule 4: the longest lease is forgotten with the memory.
    ForgetsLeases,
    /// Rule 13: what nothing else ends is started before a silent node is off.
    StartsBesideWhatHangs,
    /// Rule 9: a proof outlives its keeper's absence.
    OldProofs,
    /// Rule 13: a group is started although a node that is heard still has something of it.
    StartsBesideWhatIsHeard,
    /// Rule 14: an engine that was started anew behind a cut direction is not listened to.
    IgnoresHeirs,
    /// Rule 13: a resource that runs elsewhere in a group of another name is not in the way.
    IgnoresOtherNames,
    /// Rule 14: a node whose file has longer times is dead by ours.
    OwnTimesOnly,
    /// Rule 15: a node takes a group back at once that has just failed on it.
    FailedTakesBack,
    /// Rule 16: a group starts although a node that is heard has a better copy of its files.
    StartsOnOlderFiles,
    /// Rule 16: an owner goes on although such a node has come.
    StaysOnOlderFiles,
    /// Rule 16: of two owners the one with the higher term goes on, whatever its files are.
    TermBeatsFiles,
    /// Rule 16: copies are compared by their generations, even if their files have gone.
    IgnoresIntegrity,
    /// Rule 16: a copy that is not whole is served while the node with a whole one is away.
    ServesPartOfTheFiles,
    /// Rule 16: a chain that a reinstalled node began alone counts like the real one.
    TrustsNewChains,
    /// Rule 16: of equal copies any one starts, not the one that was written last.
    ForgetsLastOwner,
    /// Rule 16: a node that is to wait for its peers serves alone.
    NeverWaits,
    /// Rule 17: a group is stopped for a switchover before its files are copied.
    HandsOverUncopied,
    /// Rule 15: a group starts before its tracked checks have a result.
    StartsUnchecked,
    /// Rule 15: a group without a successor stays where a required check fails.
    StaysWhereForbidden,
    /// Rule 18: a witness answers until it learns that it has lost its seat.
    OutlivesSeat,
    /// Rule 18: a witness answers as soon as it has taken a seat.
    SkipsSeatWait,
}

impl Mutation {
    /// Those that concern seats.
    pub const OF_SEATS: [Mutation; 2] = [Mutation::OutlivesSeat, Mutation::SkipsSeatWait];

    /// Those that concern tracked checks.
    pub const OF_TRACKING: [Mutation; 2] =
        [Mutation::StartsUnchecked, Mutation::StaysWhereForbidden];

    /// Those that concern a group's files.
    pub const OF_FILES: [Mutation; 9] = [
        Mutation::StartsOnOlderFiles,
        Mutation::StaysOnOlderFiles,
        Mutation::TermBeatsFiles,
        Mutation::IgnoresIntegrity,
        Mutation::ServesPartOfTheFiles,
        Mutation::TrustsNewChains,
        Mutation::ForgetsLastOwner,
        Mutation::NeverWaits,
        Mutation::HandsOverUncopied,
    ];

    /// All that concern ownership.
    pub const ALL: [Mutation; 29] = [
        Mutation::NewestOnly,
        Mutation::ClaimNumbered,
        Mutation::CountsFromReceipt,
        Mutation::GrantsBlindly,
        Mutation::ForgetsGrants,
        Mutation::NoDrift,
        Mutation::OwnVoteTwice,
        Mutation::AnySuccessor,
        Mutation::NoStopBudget,
        Mutation::SilenceIsProof,
        Mutation::AnyGoodbye,
        Mutation::HalfIsEnough,
        Mutation::AdoptsAfresh,
        Mutation::VouchesLonger,
        Mutation::TermReused,
        Mutation::StaleEcho,
        Mutation::KeepsProof,
        Mutation::LateFence,
        Mutation::WitnessTwice,
        Mutation::PetsToTheEnd,
        Mutation::GrantsUnsaved,
        Mutation::ForgetsLeases,
        Mutation::StartsBesideWhatHangs,
        Mutation::OldProofs,
        Mutation::StartsBesideWhatIsHeard,
        Mutation::IgnoresHeirs,
        Mutation::IgnoresOtherNames,
        Mutation::OwnTimesOnly,
        Mutation::FailedTakesBack,
    ];
}

/// A mistake that costs availability. [`Mutation`] is released, and gains no variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum PlacementMutation {
    /// Rule 15: the target of a switchover keeps the group, whatever happens to it.
    WishIsVeto = 128,
    /// Rule 15: a reload forgets where a group has failed.
    ForgetsFailures,
    /// Rule 15: a warning weighs as much as a failed check.
    WarningIsFault,
}

impl PlacementMutation {
    /// All of them.
    pub const ALL: [PlacementMutation; 3] =
        [Self::WishIsVeto, Self::ForgetsFailures, Self::WarningIsFault];
}

/// A mistake in the replication of files (docs/sync-design.md).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum FileMutation {
    /// A cut ignores what changes while it is taken.
    CutsOnce = 160,
    /// A standby commits although a file was replaced before it was fetched.
    CommitsUnverified,
    /// A busy owner freezes no files, so that no cut stays intact.
    NeverFreezes,
    /// A version that the owner never had is deleted without a conflict copy.
    DeletesUnsaved,
    /// Rule 16: of two diverged copies, the served one wins, however little it has written.
    IgnoresWeight,
}

impl FileMutation {
    /// All of them.
    pub const ALL: [FileMutation; 5] = [
        Self::CutsOnce,
        Self::CommitsUnverified,
        Self::NeverFreezes,
        Self::DeletesUnsaved,
        Self::IgnoresWeight,
    ];
}

/// Any deliberate mistake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AnyMutation {
    /// One that breaks ownership, files or seats.
    Safety(Mutation),
    /// One that costs availability.
    Placement(PlacementMutation),
    /// One in the replication of files.
    File(FileMutation),
}

impl From<FileMutation> for AnyMutation {
    fn from(mutation: FileMutation) -> AnyMutation {
        AnyMutation::File(mutation)
    }
}

impl From<Mutation> for AnyMutation {
    fn from(mutation: Mutation) -> AnyMutation {
        AnyMutation::Safety(mutation)
    }
}

impl From<PlacementMutation> for AnyMutation {
    fn from(mutation: PlacementMutation) -> AnyMutation {
        AnyMutation::Placement(mutation)
    }
}

#[cfg(feature = "_mutate")]
mod chosen {
    use super::AnyMutation;
    use core::sync::atomic::{AtomicU8, Ordering};

    static CHOSEN: AtomicU8 = AtomicU8::new(0);

    fn number(mutation: impl Into<AnyMutation>) -> u8 {
        match mutation.into() {
            AnyMutation::Safety(mutation) => mutation as u8, // cast: its number
            AnyMutation::File(mutation) => mutation as u8,   // cast: its number
            AnyMutation::Placement(mutation) => mutation as u8, // cast: its number
        }
    }

    /// From now on the core makes this mistake, in the whole process; `None`: none.
    pub fn choose(mutation: Option<impl Into<AnyMutation>>) {
        CHOSEN.store(mutation.map_or(0, number), Ordering::Relaxed);
    }

    /// Whether this mistake is chosen.
    pub fn on(mutation: impl Into<AnyMutation>) -> bool {
        CHOSEN.load(Ordering::Relaxed) == number(mutation)
    }
}

#[cfg(not(feature = "_mutate"))]
mod chosen {
    /// Whether this mistake is chosen: never.
    pub const fn on(_: impl Copy) -> bool {
        false
    }
}

#[cfg(feature = "_mutate")]
pub use chosen::choose;
pub use chosen::on;
