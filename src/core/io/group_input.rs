//! The inputs about a group that [`Cluster::report_group`](crate::Cluster::report_group) takes.
use crate::id::{LinkSet, NodeId};
use crate::time::Duration;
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
}

/// Whether a node reaches the router on the LAN of a group's addresses. Frames number these by
/// their order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum LanReach {
    /// It has no reason to ask, or runs a release that never does.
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
