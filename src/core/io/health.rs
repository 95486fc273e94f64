//! The health of a group in inputs, events and the status.
use crate::id::{NodeId, NodeSet};
use crate::io::handicap::{Handicap, Handicaps};
use crate::limits::VOTERS_MAX;
use crate::time::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// Whether a group's clients are served.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum HealthState {
    /// It runs, and its checks pass.
    Serving,
    /// It has started, but its checks have not passed yet.
    Starting,
    /// A resource or a check has failed, and has not recovered.
    Failing,
    /// It runs nowhere.
    Down,
    /// It is stopped on purpose.
    Stopped,
    /// This node cannot know.
    #[default]
    Unknown,
}

/// Why a group is not serving. A number is a resource's index in its group. The order of the
/// variants is part of the frame format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum HealthReason {
    /// A check of this resource fails.
    Check(u16),
    /// This resource has ended, or does not work.
    Resource(u16),
    /// The owner's network does not reach the clients.
    Unreachable,
    /// Its resources are being started.
    Starting,
    /// This resource was started, and its checks have not passed yet.
    NoAnswerYet(u16),
    /// An administrator or a package upgrade restarts this resource.
    Restart(u16),
    /// A daemon has just started, and has not checked it yet.
    Unchecked,
    /// It moves to another node.
    Switchover,
    /// Latido is being stopped on its owner.
    Shutdown,
    /// It was stopped by hand.
    ByHand,
    /// The nodes have just started.
    Boot,
    /// The given node owned it, and died.
    OwnerDead(NodeId),
    /// Its start failed.
    StartFailed,
    /// A resource could not be stopped, so that it starts nowhere else.
    StopFailed,
    /// Its owner has lost the majority.
    NoQuorum,
    /// A condition that it needs is bad.
    Condition,
    /// Two nodes had it, or its address.
    TwoOwners,
    /// Another node has newer files.
    BetterFiles,
    /// No node can run it.
    NoNode,
    /// This node hears no peer because of a fault in its own network.
    CutOff,
    /// That node is silent, and may be running it.
    Silent(NodeId),
    /// A tracked check fails on its owner, or failed when the owner stopped the group.
    Tracking,
    /// Its checks pass on the owner, but fail from outside.
    Outside,
    /// A notify program has failed to make its owner MASTER.
    Notify,
}

impl HealthReason {
    /// The nearest reason that release 0.2.0 can read. Later ones derive the exact reason from the
    /// nodes' observations.
    pub(crate) const fn for_frames(self) -> HealthReason {
        match self {
            Self::Outside | Self::Notify => Self::Unreachable,
            other => other,
        }
    }

    /// Whether it belongs to a start, a move or a stop that was asked for.
    pub const fn is_planned(self) -> bool {
        use HealthReason::{Boot, ByHand, NoAnswerYet, Restart, Shutdown, Starting, Switchover};
        matches!(self, Starting | NoAnswerYet(_) | Restart(_) | Switchover | Shutdown)
            || matches!(self, ByHand | Boot)
    }

    /// Whether it says why a node has given up the group.
    pub(crate) const fn is_of_last_owner(self) -> bool {
        matches!(self, Self::Shutdown | Self::StartFailed | Self::NoQuorum | Self::Tracking)
    }

    pub(crate) const fn state(self) -> HealthState {
        match self {
            Self::Check(_) | Self::Resource(_) | Self::Tracking => HealthState::Failing,
            Self::Unreachable | Self::Outside | Self::Notify => HealthState::Failing,
            Self::Starting | Self::NoAnswerYet(_) | Self::Restart(_) => HealthState::Starting,
            Self::Unchecked | Self::CutOff | Self::Silent(_) => HealthState::Unknown,
            Self::ByHand => HealthState::Stopped,
            _ => HealthState::Down,
        }
    }
}

/// The health of a group's resources on this node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LocalHealth {
    /// `None`: they serve.
    pub fault: Option<HealthReason>,
    /// The time of the first failed check or, without a fault, of the first successful one.
    pub since: Instant,
    /// A restart did not fix the fault.
    pub restart_failed: bool,
}

/// The health of a group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GroupHealth {
    /// Whether its clients are served.
    pub state: HealthState,
    /// Why its clients are not served.
    pub reason: Option<HealthReason>,
    /// The duration of the outage or, without one, of the current state.
    pub lasts: Duration,
    /// The outage was asked for.
    pub planned: bool,
    /// The nodes that are not ready for it.
    pub not_ready: NodeSet,
    /// The nodes that have replaced a dead one, and get it only on request or in a takeover.
    pub replacements: NodeSet,
    /// The nodes whose checks from outside have never passed.
    pub unconfirmed_by: NodeSet,
    /// The nodes that repeat its checks from outside while they do not own it.
    pub checked_by: NodeSet,
    /// The nodes whose checks from outside pass for the present owner.
    pub confirmed_by: NodeSet,
    /// Each node in the ranking.
    pub nodes: [NodePlacement; VOTERS_MAX],
    /// The target of the last switchover, until a failback.
    pub wish: Option<NodeId>,
    /// The target of an order that is not complete.
    pub ordered: Option<NodeId>,
}

/// One node in a group's ranking.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodePlacement {
    /// Its handicaps for the group.
    pub handicaps: Handicaps,
    /// Why the group is not there, if another node has it.
    pub why_not: Option<WhyNot>,
    /// Why a local order to move the group to that node would be refused.
    pub objection: Option<Handicap>,
    /// Its version, if that differs from this node's.
    pub other_version: Option<crate::io::version::NodeVersion>,
}

/// A change of a group's health. Every node reports its own view.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum HealthChange {
    /// An outage has begun, or is no longer planned: its cause, its age, and the owner if there is
    /// one.
    Outage(HealthReason, Duration, Option<NodeId>),
    /// This node is cut off.
    Unknown,
    /// The serving node, how long it has served, and the length of the preceding outage. `None`:
    /// this node saw no outage, or was wrong about it.
    Serving(NodeId, Duration, Option<Duration>),
    /// The source and target of a move, and the handicap that causes it; `None` if `prefer` does.
    Moving(NodeId, NodeId, Option<Handicap>),
}

/// Why a group is not on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WhyNot {
    /// The node has this deciding handicap.
    Handicap(Handicap),
    /// The owner comes first in `prefer`.
    NotPreferred,
    /// The node ranks higher, but the owner is in maintenance.
    Paused,
    /// It ranks above the owner only by a wish or by `prefer`, and failback is manual.
    ManualFailback,
    /// The group is about to move there.
    Soon,
}
