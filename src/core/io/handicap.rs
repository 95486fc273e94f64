//! The reasons against running a group on a node, in the order of their weight (rule 15).
use serde::{Deserialize, Serialize};

macro_rules! handicaps {
    ($($(#[$doc:meta])* $name:ident = $code:literal,)*) => {
        /// A reason against running a group on a node. Each outweighs all that follow it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
        #[cfg_attr(feature = "defmt", derive(defmt::Format))]
        pub enum Handicap {
            $($(#[$doc])* $name,)*
        }

        impl Handicap {
            /// All of them, the heaviest first.
            pub const ALL: &[Handicap] = &[$(Handicap::$name,)*];

            /// Its number in frames, which stays the same if its weight changes.
            pub(crate) const fn code(self) -> u8 {
                match self {
                    $(Handicap::$name => $code,)*
                }
            }
        }
    };
}

handicaps! {
    // 1. The node may not start the group.
    /// The node is not heard, or does not hear this one.
    Absent = 0,
    /// Its daemon is shutting down.
    ShuttingDown = 1,
    /// Its configuration does not list it for the group.
    NotListed = 2,
    /// The node has a different list of voters.
    OtherVoters = 3,
    /// A resource could not be stopped, there or on a third node.
    Blocked = 4,
    /// It hears too few voters.
    NoQuorum = 5,
    /// Its copy of the group's files or disk is out of date.
    OldData = 6,
    /// It has no carrier, or lacks an interface or a kernel module.
    NoNetwork = 7,
    /// A required check fails there.
    RequiredCheck = 8,
    /// A start has just failed there, and the retry delay has not elapsed.
    RetryPause = 9,
    /// Its score says that it cannot, and its frame had no room for the reason.
    Unavailable = 10,

    /// An administrator has ordered a move to another node.
    NotOrdered = 11,

    // 2. It would not serve the group.
    /// The group has failed there in the present outage.
    HadTurn = 12,
    /// It runs the group but does not serve clients, and a restart cannot fix that.
    NotServing = 13,
    /// It reaches no reference host, or not the router, and another node does.
    Isolated = 14,
    /// A tracked check fails there.
    TrackedCheck = 15,
    /// The group has failed there, and that is still remembered.
    Failed = 16,
    /// It runs the group, and has to restart a resource again and again.
    Restarting = 17,
    /// A start would wait or fail there.
    NotReady = 18,
    /// A condition that the group needs is bad there.
    Condition = 19,
    /// It has lost the group repeatedly, and has not been healthy for long enough since.
    Flapping = 20,

    // 3. Standing orders.
    /// It is in standby.
    Standby = 21,
    /// The node is in maintenance.
    Maintenance = 22,

    // 4. Warnings.
    /// Its hardware has a warning, such as a weak power supply.
    Warning = 23,
    /// It reaches fewer reference hosts than another node.
    FewerReferences = 24,

    // 5. Wishes.
    /// It has replaced a dead node, and has not run the group yet.
    Replacement = 25,
    /// The last switchover went to another node.
    NotWished = 26,

    // These delay a move to the node, and do not change its rank.
    /// It cannot claim the group yet: its daemon has just started, or a check has no result.
    Starting = 27,
    /// Its heartbeat is late.
    Late = 28,
    /// A notify program is still running there, since it gave up the group.
    Busy = 29,
}

impl Handicap {
    /// Whether this is a fault of the node, rather than the effect of an order or a wish.
    pub const fn is_fault(self) -> bool {
        let all = Handicaps::VETOES.or(Handicaps::FAULTS).or(Handicaps::TOLERABLE);
        all.has(self) && !matches!(self, Handicap::ShuttingDown | Handicap::NotListed)
    }

    const fn bit(self) -> u32 {
        1 << 31 >> self as u32 // cast: its place in the list
    }
}

/// A set of handicaps. Sets are ordered by the heaviest handicap in which they differ.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Handicaps(u32);

impl Handicaps {
    /// The empty set.
    pub const NONE: Handicaps = Handicaps(0);
    /// The handicaps that forbid a start.
    pub const VETOES: Handicaps = Handicaps::range(Handicap::Absent, Handicap::Unavailable);
    /// The handicaps with which a node would not serve the group.
    pub const FAULTS: Handicaps = Handicaps::range(Handicap::HadTurn, Handicap::Condition);
    /// The handicaps that only delay a move.
    pub const DELAYS: Handicaps = Handicaps::range(Handicap::Starting, Handicap::Busy);
    /// The handicaps that do not prevent an administrator from moving a group to the node.
    pub const TOLERABLE: Handicaps =
        Handicaps::of(&[Handicap::Condition, Handicap::Warning, Handicap::FewerReferences]);

    const fn range(first: Handicap, last: Handicap) -> Handicaps {
        Handicaps(first.bit() | (first.bit() - last.bit()))
    }

    /// Creates a set from a list.
    pub const fn of(mut handicaps: &[Handicap]) -> Handicaps {
        let mut bits = 0;
        while let [first, rest @ ..] = handicaps {
            bits |= first.bit();
            handicaps = rest;
        }
        Handicaps(bits)
    }

    /// Whether the set contains `handicap`.
    pub const fn has(self, handicap: Handicap) -> bool {
        self.0 & handicap.bit() != 0
    }

    /// Whether the sets overlap.
    pub const fn has_any(self, handicaps: Handicaps) -> bool {
        self.0 & handicaps.0 != 0
    }

    /// Adds `handicap` if `holds` is true.
    #[must_use]
    pub const fn with(self, handicap: Handicap, holds: bool) -> Handicaps {
        if holds { Handicaps(self.0 | handicap.bit()) } else { self }
    }

    /// The union.
    #[must_use]
    pub const fn or(self, other: Handicaps) -> Handicaps {
        Handicaps(self.0 | other.0)
    }

    /// The intersection.
    #[must_use]
    pub const fn and(self, other: Handicaps) -> Handicaps {
        Handicaps(self.0 & other.0)
    }

    /// The set difference.
    #[must_use]
    pub const fn without(self, other: Handicaps) -> Handicaps {
        Handicaps(self.0 & !other.0)
    }

    /// Its members, the heaviest first.
    pub fn iter(self) -> impl Iterator<Item = Handicap> {
        Handicap::ALL.iter().copied().filter(move |handicap| self.has(*handicap))
    }

    /// Its heaviest member.
    pub fn heaviest(self) -> Option<Handicap> {
        Handicap::ALL.get(self.0.leading_zeros() as usize).copied() // lossless: at most 32
    }
}
