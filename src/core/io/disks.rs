//! The inputs about replicated disks.
use crate::id::{GroupSet, NodeId};
use crate::wire::NameHash;
use serde::{Deserialize, Serialize};

/// A request that the peer mark its copy of a disk as outdated, because it misses writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Request {
    /// The request ID, chosen by the sender. It is unique even across restarts.
    #[serde(with = "postcard::fixint::le")]
    pub number: u32,
    /// Whether the sender may already have written to its disk. If false, the sender waits for the
    /// answer before writing.
    pub written: bool,
}

/// The result of a request. Frames number these by their order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Answer {
    /// The request has been received but not yet carried out.
    #[default]
    Pending,
    /// The disk is marked as outdated.
    Outdated,
    /// The disk is inconsistent or missing.
    Inconsistent,
    /// The disk is in use on the answering node.
    Primary,
    /// The disk has writes that the requesting node's disk lacks.
    Ahead,
    /// The disk is connected to the requesting node's disk, and is up to date.
    Connected,
    /// Marking the disk as outdated failed and will be retried.
    Failed,
}

impl Answer {
    /// Whether this answer completes the request.
    pub const fn is_final(self) -> bool {
        !matches!(self, Answer::Pending | Answer::Primary | Answer::Failed)
    }
}

/// An input about a disk, which is identified by the hash of its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Step {
    /// The groups that use it. Must come first, and before the first frame.
    Disk(NameHash, GroupSet),
    /// Sets or ends the request to a node.
    Ask(NameHash, NodeId, Option<Request>),
    /// The result of the node's request with this number.
    Answer(NameHash, NodeId, u32, Answer),
}

impl Step {
    /// The step by which this node, `me`, states whether its peer has all its writes (rule 19).
    pub const fn in_sync(disk: NameHash, me: NodeId, in_sync: bool) -> Step {
        Step::Answer(disk, me, 0, if in_sync { Answer::Connected } else { Answer::Ahead })
    }
}
