//! The events that other threads send to the event loop.
use latido_core::id::{GroupId, JobId, LinkId, NodeId};
use latido_core::observations::Observation;
use latido_core::replica::Replica;
use latido_core::shared::{PIECE_MAX, PiecePlace};
use latido_core::time::Duration;

/// A change that another thread reports to the event loop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SensorEvent {
    /// Whether a link's interface has a carrier.
    Carrier(LinkId, bool),
    /// A direct link lost its carrier while its interface is up: the peer has no power, or the
    /// cable is unplugged.
    CarrierLost(LinkId),
    /// The interface of a link was removed, renamed or changed: the link must be opened again.
    Gone(LinkId),
    /// A step in outdating a DRBD resource.
    Disk(latido_core::outdating::Step),
    /// News of this node's copy of a DRBD resource.
    Copy(latido_core::wire::NameHash, latido_core::outdating::CopyInput),
    /// A node's heartbeat wire toggled.
    Beat(NodeId),
    /// Whether a group's clients can be served through its addresses' interfaces.
    Able(GroupId, bool),
    /// Whether a group's interfaces have the machine's own address, or the wait for it was waived.
    OwnAddress(GroupId, bool),
    /// An observation about a group holds, or has ended.
    Observed(GroupId, Observation, bool),
    /// Another input about a group.
    Group(GroupId, latido_core::group_input::GroupInput),
    /// Whether the kernel has what a group's kinds of resource need.
    Supported(GroupId, bool),
    /// A piece of what this node shares with its peers.
    Share(SharedPiece),
    /// Whether all conditions that a group needs are good here.
    Suits(GroupId, bool),
    /// The result of a group's tracked checks.
    Tracked(GroupId, latido_core::tracking::Tracking, latido_core::time::Instant),
    /// A resource of a group fails repeatedly, or has recovered.
    Failing(GroupId, Option<Duration>),
    /// The health of a group's resources.
    Health(GroupId, latido_core::health::LocalHealth),
    /// Maintenance mode began or ended.
    Maintained(bool),
    /// This node's copy of a group's files.
    Replica(GroupId, Replica),
    /// Whether a group's files were copied for a switchover.
    Copied(GroupId, JobId, bool),
}

/// The content of an [`Input::Share`](latido_core::io::Input::Share).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SharedPiece {
    /// Where it belongs.
    pub place: PiecePlace,
    len: usize,
    bytes: [u8; PIECE_MAX],
}

impl SharedPiece {
    /// The piece's bytes.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes[..self.len]
    }
}

impl SensorEvent {
    /// Shares `value`, in the format of postcard. One that is too long for a piece is left out.
    pub fn share(place: PiecePlace, value: &impl serde::Serialize) -> SensorEvent {
        let mut bytes = [0; PIECE_MAX];
        let len = postcard::to_slice(value, &mut bytes).map_or(0, |written| written.len());
        SensorEvent::Share(SharedPiece { place, len, bytes })
    }
}
