//! The facts about a node's copy of a replicated disk, which it shares (rules 20 to 22).
use crate::id::NodeId;
use crate::io::evidence::CopyEvidence;
use serde::{Deserialize, Serialize};

/// What DRBD knows of a copy. Frames number these by their order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum CopyState {
    /// There is no disk.
    #[default]
    Missing,
    /// It is being filled, or its resync was interrupted.
    Incomplete,
    /// It is marked as outdated.
    Outdated,
    /// It has not been connected since it came up, as after a blackout.
    Unconfirmed,
    /// It was up to date when the connection was lost, and has not been written since.
    Current,
    /// It is up to date, and the peer's copy is known not to be.
    Ahead,
    /// DRBD has compared it with the peer's copy, and replicates between them.
    Connected,
}

/// Why a node knows that its copy lacks acknowledged writes, although DRBD does not.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CopyDoubt {
    /// Only in the frames and files of 0.4.0: the node had no network, or did not run.
    CutOff,
    /// Both copies were written, and the peer's has kept the group.
    GaveWay,
    /// It is older than the copy that the peer last replicated with: an image or a snapshot.
    WentBack,
}

/// A copy, and how it has been used since it was last connected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct DiskCopy {
    /// Its state.
    pub state: CopyState,
    /// It is writable.
    pub is_in_use: bool,
    /// It was in use when the connection was lost.
    pub was_in_use: bool,
    /// It has been written while clients reached its node and the peer's copy was not connected.
    pub has_client_writes: bool,
}

/// How far the shared history of a volume had got when a copy last took part in it.
///
/// The count is in the replicated data, and rises only while the copies are connected. So two
/// copies differ by at most the one stamp that was in flight, unless one has gone back in time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Stamp {
    /// It has not been read yet.
    #[default]
    Pending,
    /// There is nothing to compare: the copy is down, blank or unreadable, or is no volume.
    Unavailable,
    /// The stamp on the disk.
    At {
        /// Tells volumes of the same name apart.
        volume: u32,
        /// The count; 0 before the first stamp.
        count: u64,
    },
}

/// What the comparison of the stamps means for this node's copy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum StampVerdict {
    /// One of the stamps is not known yet.
    #[default]
    Unknown,
    /// DRBD may connect, because its own record of the differences can be trusted.
    Connect,
    /// This copy has gone back in time, and must be filled again.
    Refill,
    /// The peer's copy must be filled again.
    PeerRefills,
    /// One copy has gone back in time, but a person must choose: it may have writes of its own, or
    /// the other one is incomplete.
    Diverged,
}

/// An input about this node's copy of a disk that has exactly one other copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CopyInput {
    /// The node with the other copy, and the doubt that an earlier engine has left. Must precede
    /// the first `Copy`.
    Begin(NodeId, Option<CopyDoubt>),
    /// The present state.
    Copy(DiskCopy),
    /// The present stamp.
    Stamp(Stamp),
    /// An administrator accepts this copy as it is, which ends any doubt and is a proof.
    Accept,
}

/// What the core has concluded about this node's copy of a disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CopyStanding {
    /// The core has had [`CopyInput::Begin`].
    pub has_begun: bool,
    /// Why it may not be served. The caller saves this for the next engine.
    pub doubt: Option<CopyDoubt>,
    /// The weakest evidence among the groups that use it.
    pub evidence: CopyEvidence,
    /// The last report was that DRBD is connected. The evidence does not allow for its loss yet.
    pub is_connected: bool,
    /// Both nodes have evidence, so that either could take over.
    pub is_shared: bool,
    /// The last stamp that was given.
    pub stamp: Stamp,
    /// The comparison of that stamp with the peer's.
    pub verdict: StampVerdict,
    /// Whether the peer counts as gone.
    pub is_peer_gone: bool,
}
