//! The status of all nodes' copies of a group's files.
use crate::id::NodeId;
use crate::io::generation::Relation;
use crate::io::replica::Integrity;
use crate::limits::VOTERS_MAX;

/// What is known of all copies of one group's files.
#[derive(Clone, Copy, Debug, Default)]
pub struct CopiesStatus {
    /// Each node's copy as last reported; `None`: unknown.
    pub nodes: [Option<CopyStatus>; VOTERS_MAX],
}

/// The status of one copy.
#[derive(Clone, Copy, Debug, Default)]
pub struct CopyStatus {
    /// Whether the files are there.
    pub integrity: Integrity,
    /// How it is related to this node's copy.
    pub relation: Relation,
    /// Why the group does not start on it.
    pub bar: Option<Bar>,
    /// It was compared with the others since its daemon started.
    pub sure: bool,
    /// Another node has, or has had, a whole copy.
    pub replicated: bool,
    /// Counts how often a person has chosen it, or a copy that it descends from.
    pub decisions: u16,
    /// Its node has given the group away without some of its files, or is about to.
    pub yields: bool,
    /// Its node has conflict copies that nobody has reviewed.
    pub conflicts: bool,
    /// Its node copies files before a switchover.
    pub copying: bool,
    /// Counts the switchovers that its node has called off.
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
    /// It was not compared with the others since its daemon started, and is to wait for that.
    Unsure,
}
