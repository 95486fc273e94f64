//! The version of the program that a node runs.
use serde::{Deserialize, Serialize};

/// A node's version, according to its frames.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeVersion {
    /// It sends none, like release 0.2.0 and older ones.
    Unsaid,
    /// The major, minor and patch numbers.
    Numbers([u8; 3]),
}
