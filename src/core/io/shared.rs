//! The bytes that a node shares with its peers' engines. The core carries them without reading
//! them.
use serde::{Deserialize, Serialize};

/// The longest piece, in bytes.
pub const PIECE_MAX: usize = 120;

/// A list of pieces, with a frame section of its own. A frame has at most one piece of each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum SharedTopic {
    /// The state of a load balancer: one piece, in every frame.
    Balance,
    /// Container images: up to 31 bytes for each group, in rotation.
    Images,
    /// Trials: up to 37 bytes for each group, in a burst when they are new.
    Bulletin,
    /// The program's version: one piece of three bytes, now and then.
    Version,
}

/// Where a piece belongs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct PiecePlace {
    /// The list.
    pub topic: SharedTopic,
    /// The piece's place in it, from 0. Earlier pieces from there on are dropped.
    pub index: u8,
    /// The length of the new list. With 0, the list is only emptied.
    pub count: u8,
}

impl PiecePlace {
    /// The place of a topic's only piece.
    pub const fn only(topic: SharedTopic) -> PiecePlace {
        PiecePlace { topic, index: 0, count: 1 }
    }
}
