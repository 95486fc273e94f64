//! The status of all nodes' copies of a group's files.
use crate::id::NodeId;
use crate::io::generation::Relation;
use crate::io::replica::Integrity;
use crate::limits::VOTERS_MAX;

/// The status of all copies of one group's files.
#[derive(Clone, Copy, Debug, Default)]
pub struct CopiesStatus {
    /// Each node's copy as last reported; `None`: unknown.
    pub nodes: [Option<CopyStatus>; VOTERS_MAX],
}

/// The status of one copy.
#[derive(Clone, Copy, Debug, Default)]
pub struct CopyStatus {
    /// How complete the copy is.
    pub integrity: Integrity,
    /// How the copy is related to this node's copy.
    pub relation: Relation,
    /// Why the group cannot start on this copy, if it cannot.
    pub bar: Option<Bar>,
    /// Whether its node has evidence that no other node has written alone.
    pub sure: bool,
    /// Whether another node has, or has had, a complete copy.
    pub replicated: bool,
    /// The number of times that an administrator has chosen this copy or one of its ancestors.
    pub decisions: u16,
    /// Whether the node has released the group, or is about to, although the other nodes lack some
    /// of its files.
    pub yields: bool,
    /// Whether the node has unreviewed conflict copies.
    pub conflicts: bool,
    /// Whether the node is copying files in preparation for a switchover.
    pub copying: bool,
    /// The number of switchovers that the node has cancelled.
    pub refusals: u8,
}

/// Why a group does not start on a copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Bar {
    /// The given node has a better copy.
    Better(NodeId),
    /// The copy is incomplete, and another node may have a complete one.
    NotWhole,
    /// Nothing proves that the copy is current.
    Unsure,
}

/// How one node's copy compares with another's, worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Parity {
    Behind,
    Unknown,
    /// It has all of the other's writes, or receives them.
    Level,
}
