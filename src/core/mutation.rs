//! Deliberate bugs for mutation tests. The simulator must catch each one (feature `_mutate`).
//!
//! Without the feature, [`on`] is `false` at compile time.

/// Defines an enum, and the list of its variants.
macro_rules! listed {
    ($(#[$outer:meta])* pub enum $name:ident { $($(#[$doc:meta])* $variant:ident,)* }) => {
        $(#[$outer])*
        pub enum $name { $($(#[$doc])* $variant,)* }

        impl $name {
            /// All variants.
            pub const ALL: &[$name] = &[$($name::$variant),*];
        }
    };
}

listed! {
    /// A bug in a rule of src/core/protocol.md, in the replication of files, or in what users are
    /// told.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Mutation {
        /// Rule 1: a reordered frame is treated as new.
        NewestOnly,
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
        /// Rule 16: a chain of epochs that a reinstalled node started on its own is trusted as much
        /// as the original chain.
        TrustsNewChains,
        /// Rule 16: the last owner has no priority among equal copies.
        ForgetsLastOwner,
        /// Rule 20: files are served without a proof.
        NeverWaits,
        /// Rule 17: a group is stopped for a switchover before its files are copied.
        HandsOverUncopied,
        /// Rule 15: a group starts before its tracked checks have a result.
        StartsUnchecked,
        /// Rule 15: a group keeps running on a node where a required check fails, if no other node
        /// can take over.
        StaysWhereForbidden,
        /// Rule 18: a witness answers until it learns that it has lost its seat.
        OutlivesSeat,
        /// Rule 18: a witness answers as soon as it has taken a seat.
        SkipsSeatWait,
        /// Rule 15: the target of a switchover keeps the group, whatever happens to it.
        WishIsVeto,
        /// Rule 15: a reload forgets where a group has failed.
        ForgetsFailures,
        /// Rule 15: a warning weighs as much as a failed check.
        WarningIsFault,
        /// Replication: a cut ignores what changes while it is taken.
        CutsOnce,
        /// Replication: a standby commits although a file was replaced before it was fetched.
        CommitsUnverified,
        /// Replication: a busy owner freezes no files, so that no cut stays intact.
        NeverFreezes,
        /// Replication: a version that the owner never had is deleted without a conflict copy.
        DeletesUnsaved,
        /// Rule 16: of two diverged copies, the served one wins, however little it has written.
        IgnoresWeight,
        /// Rule 16: a node receives files while the group's services still run there.
        ReceivesUnderService,
        /// Rule 16: a backup that is restored on the owner counts as a loss of its files.
        DistrustsRestore,
        /// Rule 16: an owner does not detect that its directory has become empty.
        TrustsEmptyDirectory,
        /// Rule 16: a copy that went back in time ranks like one that was only away.
        TrustsImages,
        /// Rule 19: an owner writes alone before the voters know.
        WritesUnrecorded,
        /// Rule 19: a standby takes over without its peer's promise.
        TakesOverStale,
        /// Rule 19: a node starts alone after a blackout without its peer's promise.
        StartsStale,
        /// Rule 19: a witness keeps a promise that was withdrawn.
        IgnoresWithdrawal,
        /// Rule 19: a witness that has restarted assumes the promise of a node that it has not
        /// heard.
        VouchesForUnheard,
        /// Rule 21: of two owners, the one with the higher term keeps the group.
        TermBeatsWrites,
        /// Rule 21: a copy that has given way is served once the other one is gone.
        ForgetsGivingWay,
        /// Rule 22: a copy that has gone back in time passes for the one that was last seen.
        IgnoresStamps,
        /// Rule 20: any contact counts as the peer's word that a copy is not behind.
        TrustsAnyPeer,
        /// Rule 20: a frame counts from its arrival, however long it was queued.
        TrustsQueuedFrames,
        /// Rule 20: a node keeps its evidence through a pause or a loss of its network.
        IgnoresGaps,
        /// Rule 20: the carrier counts as the network, also where there is a router.
        IgnoresRouter,
        /// Rule 20: a node never becomes the last writer.
        NeverLastWriter,
        /// Rule 20: the record of the last writer stays on the disk when it is withdrawn.
        KeepsRecord,
        /// Rule 20: the record counts although the card may be an image.
        TrustsAnyRecord,
        /// Rule 20: an administrator's choice of a copy has no effect.
        IgnoresOrder,
        /// Reports: a blackout counts only from the next boot.
        ForgetsBlackouts,
        /// Reports: a node ignores what its peers have sent.
        IgnoresPeers,
        /// Reports: a switchover counts as a fault.
        BlamesSwitchovers,
        /// Reports: a node that has resumed is taken for a second owner.
        StallIsSplitBrain,
        /// Reports: a problem that has not been measured again counts as over.
        UnknownIsGood,
    }
}

#[cfg(feature = "_mutate")]
mod chosen {
    use crate::mutation::Mutation;
    use core::sync::atomic::{AtomicU8, Ordering};

    static CHOSEN: AtomicU8 = AtomicU8::new(u8::MAX);

    fn number(mutation: Mutation) -> u8 {
        mutation as u8 // cast: its number
    }

    /// Activates one mutation for the whole process, or none.
    pub fn choose(mutation: Option<Mutation>) {
        CHOSEN.store(mutation.map_or(u8::MAX, number), Ordering::Relaxed);
    }

    /// Whether this mutation is active.
    pub fn on(mutation: Mutation) -> bool {
        CHOSEN.load(Ordering::Relaxed) == number(mutation)
    }
}

#[cfg(not(feature = "_mutate"))]
mod chosen {
    /// Always `false`, because this build has no mutations.
    pub const fn on(_: crate::mutation::Mutation) -> bool {
        false
    }
}

#[cfg(feature = "_mutate")]
pub use chosen::choose;
pub use chosen::on;
