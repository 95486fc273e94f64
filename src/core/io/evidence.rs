//! The evidence that a node has for its copy of a group's data (rule 20).
use crate::id::GroupSet;

/// A node's own evidence that its copy has every acknowledged write, weakest first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum CopyEvidence {
    /// There is none.
    #[default]
    None,
    /// A peer or the router is about to answer.
    Awaited,
    /// The peers are heard now, and this copy is not behind theirs.
    PeerAgrees,
    /// It was so when a peer fell silent, and this node has had its network ever since.
    SawPeerGo,
    /// No other node can have a proof.
    LastWriter,
}

/// The groups of which this node is the last writer, as its disk must have them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WriterRecord {
    /// The groups to record.
    pub kept: GroupSet,
    /// The groups whose removal the core waits for. Once the record is on disk, answer for each
    /// with [`GroupInput::Withdrawn`](crate::group_input::GroupInput::Withdrawn).
    pub withdrawn: GroupSet,
    /// The number that the answers must have.
    pub round: u8,
}

/// The groups whose router must be asked. Answer with
/// [`GroupInput::Router`](crate::group_input::GroupInput::Router).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RouterDemand {
    /// Ask every few seconds, and report each change.
    pub routine: GroupSet,
    /// Ask at once and then ten times a second, and report every answer.
    pub urgent: GroupSet,
}

/// What the evidence means for the health of the groups.
#[derive(Clone, Copy, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct CopyFaults {
    /// Their writes have been frozen for longer than a lost peer explains.
    pub(crate) frozen: GroupSet,
    /// They must not run here.
    pub(crate) unproven: GroupSet,
    /// This node does not reach their LAN.
    pub(crate) unreached: GroupSet,
}
