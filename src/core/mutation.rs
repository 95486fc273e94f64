//! Deliberate bugs for mutation tests. The simulator must catch each one (feature `_mutate`).
//!
//! Without the feature, [`on`] is `false` at compile time.

/// A bug that disables a rule of src/core/protocol.md.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Mutation {
    /// Rule 1: a reordered frame is treated as new.
    NewestOnly = 1,
    /// Rule 2: grants for an earlier claim count, and outlive it.
    ClaimNumbered,
    /// Rule 3: the owner measures its lease from the time it receives the grant.
    CountsFromReceipt,
    /// Rule 4: a voter without saved state grants immediately.
    GrantsBlindly,
    /// Rule 4: restored grants are not binding.
    ForgetsGrants,
    /// Rule 5: no margin is subtracted for clock drift.
    NoDrift,
    /// Rule 6: a claimant counts its own vote although the vote is granted to another node.
    OwnVoteTwice,
    /// Rule 7: any later incarnation inherits a grant.
    AnySuccessor,
    /// Rule 8: the owner starts to stop a group only when the lease expires.
    NoStopBudget,
    /// Rule 9: silence counts as a proof.
    SilenceIsProof,
    /// Rule 9: a goodbye frame also applies to other incarnations of its sender.
    AnyGoodbye,
    /// Rule 11: half of the voters count as a majority.
    HalfIsEnough,
    /// Rule 8: an adopted group gets a full new lease.
    AdoptsAfresh,
    /// Rule 8: a group may run beyond the end of its lease.
    VouchesLonger,
    /// Rule 12: a new owner reuses the previous owner's term.
    TermReused,
    /// Rule 10: an echo counts as fresh regardless of its age.
    StaleEcho,
    /// Rule 9: the proof that a node is off is kept after the node has returned.
    KeepsProof,
    /// Rule 9: a late fence confirmation applies to a node that has since returned.
    LateFence,
    /// Rule 11: a witness counts as two voters.
    WitnessTwice,
    /// Rule 8: the watchdog is fed until the lease expires.
    PetsToTheEnd,
    /// Rule 4: a grant is sent although saving it failed.
    GrantsUnsaved,
    /// Rule 4: the longest lease is lost with the saved state.
    ForgetsLeases,
    /// Rule 13: a group that only fencing can stop starts before the silent node is off.
    StartsBesideWhatHangs,
    /// Rule 9: a proof survives its holder's downtime.
    OldProofs,
    /// Rule 13: a group starts although a peer reports part of it as active.
    StartsBesideWhatIsHeard,
    /// Rule 14: an engine that restarted during a one-way link failure is ignored.
    IgnoresHeirs,
    /// Rule 13: a resource starts although it runs elsewhere in a differently named group.
    IgnoresOtherNames,
    /// Rule 14: a peer with longer timeouts is judged by ours.
    OwnTimesOnly,
    /// Rule 15: a node immediately forgets that a group has failed on it.
    FailedTakesBack,
    /// Rule 16: a group starts although a reachable node has a better copy of its files.
    StartsOnOlderFiles,
    /// Rule 16: an owner continues although a node with a better copy has joined.
    StaysOnOlderFiles,
    /// Rule 16: when two owners meet, the higher term wins even with the worse copy.
    TermBeatsFiles,
    /// Rule 16: copies are compared by their generations, even if their files are missing.
    IgnoresIntegrity,
    /// Rule 16: a partial copy is served while the node with a whole one is unreachable.
    ServesPartOfTheFiles,
    /// Rule 16: a chain of epochs that a reinstalled node started on its own is trusted as much as
    /// the original chain.
    TrustsNewChains,
    /// Rule 16: the last owner has no priority among equal copies.
    ForgetsLastOwner,
    /// Rule 20: files are served without a proof.
    NeverWaits,
    /// Rule 17: a group is stopped for a switchover before its files are copied.
    HandsOverUncopied,
    /// Rule 15: a group starts before its tracked checks have a result.
    StartsUnchecked,
    /// Rule 15: a group keeps running on a node where a required check fails, if no other node can
    /// take over.
    StaysWhereForbidden,
    /// Rule 18: a witness answers until it learns that it has lost its seat.
    OutlivesSeat,
    /// Rule 18: a witness answers as soon as it has taken a seat.
    SkipsSeatWait,
}

impl Mutation {
    /// The mutations of seats.
    pub const OF_SEATS: [Mutation; 2] = [Mutation::OutlivesSeat, Mutation::SkipsSeatWait];

    /// The mutations of tracked checks.
    pub const OF_TRACKING: [Mutation; 2] =
        [Mutation::StartsUnchecked, Mutation::StaysWhereForbidden];

    /// The mutations of rules 16 and 17, about a group's files.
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

    /// The mutations of ownership.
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

/// A mistake that costs availability.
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
    /// All variants.
    pub const ALL: [PlacementMutation; 3] =
        [Self::WishIsVeto, Self::ForgetsFailures, Self::WarningIsFault];
}

/// A mistake in the replication of files (src/companions/sync/design.md).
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
    /// A node receives files while the group's services still run there.
    ReceivesUnderService,
    /// A backup that is restored on the owner counts as a loss of its files.
    DistrustsRestore,
    /// An owner does not detect that its directory has become empty.
    TrustsEmptyDirectory,
    /// Rule 16: a copy that went back in time ranks like one that was only away.
    TrustsImages,
}

impl FileMutation {
    /// All variants.
    pub const ALL: [FileMutation; 9] = [
        Self::CutsOnce,
        Self::CommitsUnverified,
        Self::NeverFreezes,
        Self::DeletesUnsaved,
        Self::IgnoresWeight,
        Self::ReceivesUnderService,
        Self::DistrustsRestore,
        Self::TrustsEmptyDirectory,
        Self::TrustsImages,
    ];
}

/// A deliberate mistake in rules 19 to 22, by which a stale copy of a disk is served.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum DiskMutation {
    /// An owner writes alone before the voters know.
    WritesUnrecorded = 192,
    /// A standby takes over without its peer's promise.
    TakesOverStale,
    /// A node starts alone after a blackout without its peer's promise.
    StartsStale,
    /// A witness keeps a promise that was withdrawn.
    IgnoresWithdrawal,
    /// A witness that has restarted assumes the promise of a node that it has not heard.
    VouchesForUnheard,
    /// Of two owners, the one with the higher term keeps the group.
    TermBeatsWrites,
    /// A copy that has given way is served once the other one is gone.
    ForgetsGivingWay,
    /// A copy that has gone back in time passes for the one that was last seen.
    IgnoresStamps,
}

impl DiskMutation {
    /// All variants.
    pub const ALL: [DiskMutation; 8] = [
        Self::WritesUnrecorded,
        Self::TakesOverStale,
        Self::StartsStale,
        Self::IgnoresWithdrawal,
        Self::VouchesForUnheard,
        Self::TermBeatsWrites,
        Self::ForgetsGivingWay,
        Self::IgnoresStamps,
    ];
}

/// A deliberate mistake in one of the proofs of rule 20.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum ProofMutation {
    /// Any contact counts as the peer's word that a copy is not behind.
    TrustsAnyPeer = 208,
    /// A frame counts from its arrival, however long it was queued.
    TrustsQueuedFrames,
    /// A node keeps its evidence through a pause or a loss of its network.
    IgnoresGaps,
    /// The carrier counts as the network, also where there is a router.
    IgnoresRouter,
    /// A node never becomes the last writer.
    NeverLastWriter,
    /// The record of the last writer stays on the disk when it is withdrawn.
    KeepsRecord,
    /// The record counts although the card may be an image.
    TrustsAnyRecord,
    /// An administrator's choice of a copy has no effect.
    IgnoresOrder,
}

impl ProofMutation {
    /// All variants.
    pub const ALL: [ProofMutation; 8] = [
        Self::TrustsAnyPeer,
        Self::TrustsQueuedFrames,
        Self::IgnoresGaps,
        Self::IgnoresRouter,
        Self::NeverLastWriter,
        Self::KeepsRecord,
        Self::TrustsAnyRecord,
        Self::IgnoresOrder,
    ];
}

impl From<ProofMutation> for AnyMutation {
    fn from(mutation: ProofMutation) -> AnyMutation {
        AnyMutation::Proof(mutation)
    }
}

/// A deliberate mistake in what users are told, one for each invariant of the simulator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum AccountMutation {
    /// A blackout counts only from the next boot.
    ForgetsBlackouts = 224,
    /// A node ignores what its peers have sent.
    IgnoresPeers,
    /// A switchover counts as a fault.
    BlamesSwitchovers,
    /// A node that has resumed is taken for a second owner.
    StallIsSplitBrain,
    /// A problem that has not been measured again counts as over.
    UnknownIsGood,
}

impl AccountMutation {
    /// All variants, in the order of the invariants.
    pub const ALL: [AccountMutation; 5] = [
        Self::ForgetsBlackouts,
        Self::IgnoresPeers,
        Self::BlamesSwitchovers,
        Self::StallIsSplitBrain,
        Self::UnknownIsGood,
    ];
}

impl From<AccountMutation> for AnyMutation {
    fn from(mutation: AccountMutation) -> AnyMutation {
        AnyMutation::Account(mutation)
    }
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
    /// One about replicated disks.
    Disk(DiskMutation),
    /// One in the proofs for copies.
    Proof(ProofMutation),
    /// One in what users are told.
    Account(AccountMutation),
}

impl From<DiskMutation> for AnyMutation {
    fn from(mutation: DiskMutation) -> AnyMutation {
        AnyMutation::Disk(mutation)
    }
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
    use crate::mutation::AnyMutation;
    use core::sync::atomic::{AtomicU8, Ordering};

    static CHOSEN: AtomicU8 = AtomicU8::new(0);

    fn number(mutation: impl Into<AnyMutation>) -> u8 {
        match mutation.into() {
            AnyMutation::Safety(mutation) => mutation as u8, // cast: its number
            AnyMutation::Disk(mutation) => mutation as u8,   // cast: its number
            AnyMutation::Proof(mutation) => mutation as u8,  // cast: its number
            AnyMutation::Account(mutation) => mutation as u8, // cast: its number
            AnyMutation::File(mutation) => mutation as u8,   // cast: its number
            AnyMutation::Placement(mutation) => mutation as u8, // cast: its number
        }
    }

    /// Activates one mutation for the whole process, or none.
    pub fn choose(mutation: Option<impl Into<AnyMutation>>) {
        CHOSEN.store(mutation.map_or(0, number), Ordering::Relaxed);
    }

    /// Whether this mutation is active.
    pub fn on(mutation: impl Into<AnyMutation>) -> bool {
        CHOSEN.load(Ordering::Relaxed) == number(mutation)
    }
}

#[cfg(not(feature = "_mutate"))]
mod chosen {
    /// Always `false`, because this build has no mutations.
    pub const fn on(_: impl Copy) -> bool {
        false
    }
}

#[cfg(feature = "_mutate")]
pub use chosen::choose;
pub use chosen::on;
