//! The facts about a group that a node observes and shares with its peers.
use serde::{Deserialize, Serialize};

/// A fact about a group on one node. Frames and flight records number these by their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Observation {
    /// A start would wait or fail here. The node gets the group in a takeover, but in no planned
    /// move.
    NotReady,
    /// The node has replaced a dead one, and has not run the group yet. It is last in `prefer`.
    Replacement,
    /// The owner does not answer from outside. This ends with the owner's term.
    FailsFromOutside,
    /// The owner has never answered this node's checks. This ends with the owner's term.
    Unconfirmed,
    /// A notify program has failed to make this node MASTER.
    NotifyFailed,
    /// The node has a warning, such as a weak power supply.
    Warning,
    /// The node repeats the group's checks from outside, while another node owns it.
    RepeatsChecks,
    /// The owner answers from outside. This ends with the owner's term.
    PassesFromOutside,
    /// Another machine has one of the owner's addresses too, so a move would not help. This ends
    /// with the owner's term.
    AddressConflict,
}

impl Observation {
    pub(crate) const COUNT: usize = 9;
    /// The observations about the present owner.
    pub const OF_OWNER: [Observation; 4] =
        [Self::FailsFromOutside, Self::Unconfirmed, Self::PassesFromOutside, Self::AddressConflict];

    pub(crate) const fn index(self) -> usize {
        self as usize // cast: its number
    }
}
