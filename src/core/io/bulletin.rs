//! The pieces in which a node sends its bulletin: bytes for its peers' engines, which the core
//! carries without reading them.
use serde::{Deserialize, Serialize};

/// The length of a piece, in bytes. A slow serial line must have room for one in each frame.
pub const PIECE_LEN: usize = 32;
/// The most pieces in a bulletin.
pub const PIECES_MAX: usize = crate::limits::GROUPS_MAX;

/// One piece of a bulletin. The last one is padded with zeros.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BulletinPiece {
    /// A checksum of the whole bulletin, which tells its pieces from those of an earlier one.
    pub sum: u16,
    /// The piece's place, from 0.
    pub index: u8,
    /// The number of pieces.
    pub count: u8,
    /// The content.
    pub bytes: [u8; PIECE_LEN],
}
