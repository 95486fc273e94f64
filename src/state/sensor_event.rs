//! The events that other threads send to the event loop.
use latido_core::id::{GroupId, JobId, LinkId, NodeId};
use latido_core::observations::Observation;
use latido_core::replica::Replica;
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
    /// Truncates the list of container images that run here at this index, and appends the note.
    Image(usize, Option<latido_core::images::ImageNote>),
    /// Another input about a group.
    Group(GroupId, latido_core::group_input::GroupInput),
    /// The next piece of this node's new bulletin.
    Bulletin(latido_core::bulletin::BulletinPiece),
    /// Whether the kernel has what a group's kinds of resource need.
    Supported(GroupId, bool),
    /// What the load balancer shares with its peers.
    Balance(latido_core::balance::BalanceNote),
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
