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
    /// The group is running, and its checks pass.
    Serving,
    /// It has started, but its checks have not passed yet.
    Starting,
    /// A resource or a check has failed, and has not recovered.
    Failing,
    /// The group is not running on any node.
    Down,
    /// The group was stopped deliberately.
    Stopped,
    /// This node cannot determine the group's state.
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
    /// This resource has exited or is not working.
    Resource(u16),
    /// The owner has no network connection to the clients.
    Unreachable,
    /// The group's resources are being started.
    Starting,
    /// This resource was started, and its checks have not passed yet.
    NoAnswerYet(u16),
    /// An administrator or a package upgrade is restarting this resource.
    Restart(u16),
    /// A daemon has just started, and has not checked the group yet.
    Unchecked,
    /// The group is moving to another node.
    Switchover,
    /// Latido is shutting down on the group's owner.
    Shutdown,
    /// The group was stopped manually.
    ByHand,
    /// The nodes have just started.
    Boot,
    /// The given node owned it, and died.
    OwnerDead(NodeId),
    /// The group failed to start.
    StartFailed,
    /// A resource could not be stopped, so the group cannot start on another node.
    StopFailed,
    /// The group's owner has lost the majority.
    NoQuorum,
    /// A condition that the group needs is bad.
    Condition,
    /// Two nodes held the group or its address at the same time.
    TwoOwners,
    /// Another node has newer files.
    BetterFiles,
    /// No node can run the group.
    NoNode,
    /// This node hears no peer because of a fault in its own network.
    CutOff,
    /// The given node is silent, and may be running the group.
    Silent(NodeId),
    /// A tracked check fails on its owner, or failed when the owner stopped the group.
    Tracking,
    /// Its checks pass on the owner, but fail from outside.
    Outside,
    /// A notify program has failed to make its owner MASTER.
    Notify,
    /// Another machine has one of its addresses too.
    AddressConflict,
    /// The cause of an outage in a drill, even if the group fails on the node that is tried.
    Drill,
    /// The cause of an outage that began with a service's failure during maintenance.
    Maintenance,
    /// The owner stood still for longer than `dead`, as in a suspend.
    Stalled,
    /// A replicated disk takes no writes, because its owner may not go on without the other copy.
    Frozen,
    /// No node runs it, and this one has no proof that its copy of the data is current.
    NoProof,
}

impl HealthReason {
    /// The nearest reason that frames have a number for. The reader derives the exact one from the
    /// nodes' observations.
    pub(crate) const fn for_frames(self) -> HealthReason {
        match self {
            Self::Outside | Self::Notify | Self::AddressConflict => Self::Unreachable,
            Self::Frozen => Self::Unreachable,
            Self::Drill | Self::Maintenance => Self::Switchover,
            Self::Stalled => Self::NoQuorum,
            Self::NoProof => Self::NoNode,
            other => other,
        }
    }

    /// Whether this reason is part of a requested start, move or stop.
    pub const fn is_planned(self) -> bool {
        use HealthReason::{Boot, ByHand, NoAnswerYet, Restart, Shutdown, Starting, Switchover};
        matches!(self, Starting | NoAnswerYet(_) | Restart(_) | Switchover | Shutdown)
            || matches!(self, ByHand | Boot | Self::Drill | Self::Maintenance)
    }

    /// Whether it says why a node has given up the group.
    pub(crate) const fn is_of_last_owner(self) -> bool {
        matches!(
            self,
            Self::Shutdown | Self::StartFailed | Self::NoQuorum | Self::Tracking | Self::Stalled
        )
    }

    pub(crate) const fn state(self) -> HealthState {
        match self {
            Self::Check(_) | Self::Resource(_) | Self::Tracking => HealthState::Failing,
            Self::Unreachable | Self::Outside | Self::Notify => HealthState::Failing,
            Self::AddressConflict | Self::Frozen => HealthState::Failing,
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
    /// The fault, or `None` if the resources are serving.
    pub fault: Option<HealthReason>,
    /// The time of the first failed check or, without a fault, of the first successful one.
    pub since: Instant,
    /// A restart did not fix the fault.
    pub restart_failed: bool,
}

/// The health of a group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GroupHealth {
    /// Whether the group's clients are served.
    pub state: HealthState,
    /// Why its clients are not served.
    pub reason: Option<HealthReason>,
    /// The duration of the outage or, without one, of the current state.
    pub lasts: Duration,
    /// Whether the outage is planned.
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
    /// The witnesses that answer, but may not vote on it yet because they have just started.
    pub waiting_witnesses: NodeSet,
    /// Each node in the ranking.
    pub nodes: [NodePlacement; VOTERS_MAX],
    /// The target of the last switchover, until a failback.
    pub wish: Option<NodeId>,
    /// The target of an order that is not complete.
    pub ordered: Option<NodeId>,
    /// Whether that order is a drill.
    pub is_drilled: bool,
    /// Whether this node has lost the owner on the group's LAN, although the owner may not have
    /// lost the LAN.
    pub is_apart: bool,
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
}

/// A change of a group's health. Every node reports its own view.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum HealthChange {
    /// An outage has begun, or is no longer planned: its cause, its age, and the owner if there is
    /// one.
    Outage(HealthReason, Duration, Option<NodeId>),
    /// The health is unknown, because this node is cut off from its peers.
    Unknown,
    /// The source and target of a move, and the handicap that causes it; `None` if `prefer` does.
    Moving(NodeId, NodeId, Option<Handicap>),
    /// A period of service, and the length of the preceding outage; `None`: this node saw none, or
    /// was wrong about it. It is repeated if the period goes on after a time in which this node did
    /// not know.
    Began(ServicePeriod, Option<Duration>),
    /// A node that stood still has resumed with the group, and the node that has taken it over
    /// meanwhile. One of them releases it now.
    Resumed(NodeId, NodeId),
}

/// The random name of a period of service, which its owner gives it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct PeriodId(pub u32);

impl PeriodId {
    /// The id of a period whose owner has not named it yet.
    pub const UNKNOWN: PeriodId = PeriodId(0);
}

/// A time for which one node serves a group without a break.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct ServicePeriod {
    /// Its name.
    pub id: PeriodId,
    /// The node that serves.
    pub owner: NodeId,
    /// How long it has lasted so far.
    pub age: Duration,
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
