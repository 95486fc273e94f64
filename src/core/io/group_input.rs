//! The inputs about a group that [`Input::Group`](crate::io::Input::Group) carries.
use crate::id::{LinkSet, NodeId};
use crate::time::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// A fact or an order about one group on this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum GroupInput {
    /// The links on the interface of the group's addresses, which may be none. Until this input,
    /// the router is never asked.
    LanLinks(LinkSet),
    /// The result of a query that [`Cluster::lan_queries`](crate::Cluster::lan_queries) has asked
    /// for.
    Lan(LanReach),
    /// Whether this node is still stopping things that the group's notify programs had started.
    Busy(bool),
    /// The group has tracked checks. If they fail on every node, each owner gets this long to pass
    /// them.
    TurnLength(Duration),
    /// Keeps the group on this node for a drill; `None` ends the drill. Unlike other orders, it
    /// lasts after the group has arrived, and leaves no wish. Any other order ends it.
    Drill(Option<NodeId>),
    /// The result of a query that [`Cluster::router_demand`](crate::Cluster::router_demand) has
    /// asked for, and when it was sent.
    Router(LanReach, Instant),
    /// The disk no longer has this node as the group's last writer. The number is the round of the
    /// [`WriterRecord`](crate::proofs::WriterRecord) that was written.
    Withdrawn(u8),
    /// An administrator has chosen this node's copy of the group's files.
    Accept,
}

/// Whether a node reaches the router on the LAN of a group's addresses. Frames number these by
/// their order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum LanReach {
    /// It has no reason to ask.
    #[default]
    Unasked,
    /// Its first query has no result yet.
    Pending,
    /// The router answers.
    Yes,
    /// The router does not answer.
    No,
    /// It knows no router there.
    NoRouter,
}
