//! The inputs about replicated disks.
use crate::id::{GroupSet, NodeId};
use crate::wire::NameHash;
use serde::{Deserialize, Serialize};

/// A request that the peer mark its copy of a disk as outdated, because it misses writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Request {
    /// Chosen by the sender, different for each request, also across restarts.
    #[serde(with = "postcard::fixint::le")]
    pub number: u32,
    /// The sender may have written already. Otherwise it waits for the answer before it writes.
    pub written: bool,
}

/// The result of a request. Frames number these by their order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Answer {
    /// It was received, and is not carried out yet.
    #[default]
    Pending,
    /// The disk is marked as outdated.
    Outdated,
    /// The disk is inconsistent or missing.
    Inconsistent,
    /// The disk is in use there.
    Primary,
    /// The disk has writes of its own that the sender lacks.
    Ahead,
    /// The disk is connected to the sender's, and misses nothing.
    Connected,
    /// The disk could not be marked; that is tried again.
    Failed,
}

impl Answer {
    /// Whether nothing more is to be done for the request.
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
