//! The core's interface: inputs, outputs, events and status.
pub mod cluster_orders;
pub(crate) mod copies;
pub(crate) mod disk_copies;
pub(crate) mod disks;
pub(crate) mod evidence;
pub mod generation;
pub mod group_input;
pub mod handicap;
pub(crate) mod health;
pub mod observations;
pub mod replica;
pub mod shared;
pub mod tracking;

use crate::id::{GroupId, GroupSet, Incarnation, JobId, LinkId, LinkSet, NodeId, NodeSet, Term};
use crate::io::cluster_orders::ClusterOrder;
use crate::io::copies::CopiesStatus;
use crate::io::health::{GroupHealth, HealthChange, LocalHealth};
use crate::io::replica::Replica;
use crate::limits::{GROUPS_MAX, LINKS_MAX, VOTERS_MAX};
use crate::time::{Duration, Instant};
use crate::wire::NameHash;
use crate::wire::seal::Keys;
use crate::witness::health::Health;
use crate::witness::power;
use serde::{Deserialize, Serialize};

/// An input for [`Cluster::handle`](crate::Cluster::handle).
#[derive(Clone, Copy, Debug)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Input<'a> {
    /// Time has passed. Send it no later than [`Deadline::at`]. Extra ticks are harmless.
    Tick,
    /// Untrusted bytes arrived on a link.
    Frame {
        /// The receiving link.
        link: LinkId,
        /// The received bytes.
        bytes: &'a [u8],
    },
    /// A link came up or went down, because of its carrier, device or socket.
    Link {
        /// The link.
        link: LinkId,
        /// Whether the link can carry frames now.
        up: bool,
    },
    /// The modem lines of a serial link dropped, because the peer lost power, closed the port or
    /// was unplugged. Report their return with [`Input::Link`].
    HungUp {
        /// The link.
        link: LinkId,
    },
    /// A direct cable lost its carrier, because the peer lost power or the cable was unplugged.
    /// Report its return with [`Input::Link`].
    CarrierLost {
        /// The link.
        link: LinkId,
    },
    /// Whether this node could serve a group, for example because its interfaces have a carrier.
    Able {
        /// The group.
        group: GroupId,
        /// True if it could.
        able: bool,
    },
    /// A resource of a group on this node is failing repeatedly, or has recovered.
    Failing {
        /// The group.
        group: GroupId,
        /// How long this node avoids the group after it has moved away. `None` means recovered.
        failing: Option<Duration>,
    },
    /// Whether all conditions that the group needs are good on this node. The default is true.
    Suits {
        /// The group.
        group: GroupId,
        /// True if all are good.
        suits: bool,
    },
    /// Maintenance mode changed. During maintenance, no group leaves this node automatically.
    Maintained {
        /// True during maintenance.
        on: bool,
    },
    /// A job that the core requested has finished.
    Report {
        /// The group.
        group: GroupId,
        /// The job's id. The input is ignored if the id is outdated.
        job: JobId,
        /// The result.
        outcome: Outcome,
    },
    /// A fencing operation that the core requested has finished.
    Fenced {
        /// The target node.
        node: NodeId,
        /// The request's id. The input is ignored if the id is outdated.
        request: JobId,
        /// The result.
        outcome: Fenced,
    },
    /// The number of reachable reference hosts changed. A group of references counts as one.
    References {
        /// The new number.
        reached: u8,
    },
    /// Like [`Input::References`], but without the references that are nodes of this cluster. It is
    /// only needed if there are such references.
    Apart {
        /// How many of the other references are reachable.
        reached: u8,
        /// How many other references are configured.
        of: u8,
    },
    /// References have answered probes that were sent after [`Output::Ask`].
    Confirmed {
        /// How many have answered, not counting nodes of this cluster.
        references: u8,
    },
    /// Another machine on the LAN answered a probe for one of the group's addresses.
    Answered {
        /// The group.
        group: GroupId,
    },
    /// A machine that may be the peer also has one of the group's addresses, and takes precedence.
    Contested {
        /// The group.
        group: GroupId,
    },
    /// Sets the request for a witness to cut a node's power. Every following frame carries it.
    Power {
        /// The request, or `None` to withdraw it.
        request: Option<power::SwitchRequest>,
    },
    /// A node's heartbeat wire toggled, which suggests that its event loop is running.
    Beat {
        /// The node.
        node: NodeId,
    },
    /// [`Output::Remember`] failed. The core will request it again, and sends no unsaved grants.
    NotRemembered,
    /// [`Output::Note`] was carried out.
    Noted {
        /// The request's id. The input is ignored if the id is outdated.
        number: JobId,
    },
    /// An administrator's command. Answered by one [`Output::Reply`].
    Command {
        /// An id that the caller chooses and the reply echoes.
        id: u32,
        /// The command.
        command: Command,
    },
    /// The state of this node's copy of a group's files. It makes the group run on the best known
    /// copy (rule 16). Send the initial state before the first tick.
    Replica {
        /// The group.
        group: GroupId,
        /// The copy.
        replica: Replica,
    },
    /// The job requested by [`Output::Copy`] has finished.
    Copied {
        /// The group.
        group: GroupId,
        /// The job's id. The input is ignored if the id is outdated.
        job: JobId,
        /// Whether the target now has everything but the most recent changes.
        all: bool,
    },
    /// Progress in marking a replicated disk as outdated.
    Disk {
        /// The step.
        step: disks::Step,
    },
    /// The health of a group's resources on this node. The first such input enables health
    /// reporting for all groups.
    Health {
        /// The group.
        group: GroupId,
        /// The health. Send it before the report that the group has started.
        health: LocalHealth,
    },
    /// Sets a piece of what this node's frames carry for its peers' engines. Pass a list's pieces
    /// in their order. [`Cluster::shared_by`](crate::Cluster::shared_by) has those of a peer.
    Share {
        /// Where it belongs.
        place: shared::PiecePlace,
        /// The piece.
        bytes: &'a [u8],
    },
    /// An observation that this node makes about a group begins or ends.
    Observed {
        /// The group.
        group: GroupId,
        /// What is observed.
        what: observations::Observation,
        /// Whether it holds now.
        holds: bool,
    },
    /// Another fact or order about a group.
    Group {
        /// The group.
        group: GroupId,
        /// The fact or order.
        input: group_input::GroupInput,
    },
    /// News of this node's copy of a replicated disk.
    DiskCopy {
        /// The hash of the disk's name.
        disk: NameHash,
        /// The news.
        input: disk_copies::CopyInput,
    },
    /// The result of a group's tracked checks has changed.
    Tracked {
        /// The group.
        group: GroupId,
        /// The result.
        result: tracking::Tracking,
        /// For a failure, the time of the first failed run, which is the start of the outage.
        since: Instant,
    },
    /// The silent peer's machine answered a probe for its own address.
    PeerAnswered,
    /// Replaces the keys without interrupting the heartbeats.
    #[cfg_attr(feature = "_record", serde(skip))]
    Keys {
        /// The new keys.
        keys: &'a Keys,
    },
}

/// The result of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Outcome {
    /// All resources are running (after a start or a probe).
    Running,
    /// No resource is running (after a stop or a probe).
    Stopped,
    /// Some resources are running (after a probe).
    Partial,
    /// The start or stop failed or timed out. The state of the resources is unknown.
    Failed,
}

/// The result of a fence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Fenced {
    /// The node's power is confirmed to have been off at some point since the request.
    Confirmed,
    /// The node may still be running.
    Failed,
}

/// An administrator's command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Command {
    /// Moves all groups away. This node then takes a group only if no other node can.
    Standby,
    /// Moves these groups away. The new owner is preferred until a failback.
    HandOver(GroupSet),
    /// Moves these groups to this node, which is preferred until a failback.
    Takeover(GroupSet),
    /// Returns these groups to their preferred nodes, and clears this node's standby and failures.
    Failback(GroupSet),
    /// Power-cycles a node immediately.
    Fence(NodeId),
    /// The operator vouches that a node is off and runs nothing. Under `majority` it only ends the
    /// wait for that node's list of voters.
    ConfirmDead(NodeId),
    /// Stops these groups wherever they run, and keeps them stopped until [`Command::Start`].
    KeepStopped(GroupSet),
    /// Allows these groups to run again.
    Start(GroupSet),
    /// Tests which peers accept the key with this number, without disturbing the heartbeats. The
    /// result appears in [`Status::trial`].
    TryKey(u8),
    /// Moves all groups away, sends a goodbye and exits.
    Shutdown,
    /// Lets the next ordered move of these groups proceed even if their files cannot be copied.
    Force(GroupSet),
    /// Cancels the pending moves of these groups.
    CallOff(GroupSet),
    /// Sends an order to all reachable nodes.
    Everywhere(ClusterOrder),
}

/// The answer to a command. `Ok` only means accepted; [`Status`] shows the outcome.
pub type Reply = Result<(), Refusal>;

/// The reason why a command was refused. A refused command has no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Refusal {
    /// The node has not heard from its peers yet, and `initial dead` has not elapsed.
    Starting,
    /// The node is shutting down.
    ShuttingDown,
    /// No other node is available to take this group.
    NobodyToTake(GroupId),
    /// This node cannot run the group: a start failed, there is no carrier, or the group does not
    /// list the node.
    NotAble(GroupId),
    /// The preferred node of this group is not available.
    PreferredAway(GroupId),
    /// The nodes' configurations differ.
    ConfigurationsDiffer,
    /// This group is blocked: a resource could not be stopped on its owner.
    Blocked(GroupId),
    /// An administrator has stopped this group.
    StoppedByHand(GroupId),
    /// The id is unknown, or is that of a witness or of this node.
    NoSuchNode(NodeId),
    /// The given node is already being fenced.
    Fencing(NodeId),
    /// The given node was heard within `dead`.
    NodeIsThere(NodeId),
    /// Under `majority`, [`Command::ConfirmDead`] is only accepted until the voter list is in
    /// force.
    WordDoesNotCount,
    /// This node does not accept a key with the given number.
    NoSuchKey(u8),
}

/// An action for the caller. After every input, poll until `None` and perform them in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Output {
    /// Save [`Cluster::memory`](crate::Cluster::memory) in the runtime directory before polling
    /// again.
    Remember,
    /// Stop the group's resources in reverse order, aborting any start in progress.
    Stop {
        /// The group.
        group: GroupId,
        /// The job id, which the caller must return with the result.
        job: JobId,
    },
    /// Find out which of the group's resources are running, without changing them.
    Probe {
        /// The group.
        group: GroupId,
        /// The job id, which the caller must return with the result.
        job: JobId,
    },
    /// Send the first `len` bytes of the frame buffer on every one of these links.
    Transmit {
        /// Links to send on.
        links: LinkSet,
        /// The frame's length in bytes.
        len: u16,
    },
    /// Start the group's resources in order.
    Start {
        /// The group.
        group: GroupId,
        /// The job id, which the caller must return with the result.
        job: JobId,
    },
    /// Start or stop probing the reference hosts and the addresses of `groups` (RFC 5227). Send the
    /// first probes immediately.
    Ask {
        /// True to start, false to stop.
        on: bool,
        /// The groups whose addresses are probed. May be empty.
        groups: GroupSet,
        /// The interval between probes.
        every: Duration,
    },
    /// Switch a node off, confirm that it is off, then switch it on again. Answered by
    /// [`Input::Fenced`].
    Fence {
        /// The target node.
        node: NodeId,
        /// The job id, which the caller must return with the result.
        request: JobId,
    },
    /// The progress of an [`Input::Power`] request.
    Power {
        /// The request's number.
        number: u32,
        /// The witness's latest answer.
        outcome: power::SwitchOutcome,
    },
    /// An action for the watchdog. It precedes all other outputs.
    Watchdog(Watchdog),
    /// Record on disk that the voter list is in force.
    InForce,
    /// Save [`Cluster::longest_lease`] and [`Cluster::leases_settled`] so that they survive a
    /// reboot. Answered by [`Input::Noted`].
    ///
    /// [`Cluster::longest_lease`]: crate::Cluster::longest_lease
    /// [`Cluster::leases_settled`]: crate::Cluster::leases_settled
    Note {
        /// The job id, which the caller must return with the answer.
        number: JobId,
    },
    /// Announce the group's addresses again, because a second owner appeared or has gone.
    Announce {
        /// The group.
        group: GroupId,
    },
    /// The answer to a command.
    Reply {
        /// The command's id.
        id: u32,
        /// The answer.
        reply: Reply,
    },
    /// An event to log.
    Event(Event),
    /// A clone of this node exists. Discard the saved state, and restart with a new incarnation.
    Restart,
    /// Another machine used this node's name and is now gone. Keep the saved state, and restart
    /// with a new incarnation.
    Renew,
    /// All groups are stopped and the goodbye frame is sent, so the program may exit.
    Exit,
    /// Copy the running group's files to its next owner. Answered by [`Input::Copied`]. Later
    /// changes are copied as part of [`Output::Stop`].
    Copy {
        /// The group.
        group: GroupId,
        /// The next owner.
        to: NodeId,
        /// The job id, which the caller must return with the answer.
        job: JobId,
    },
    /// Apply a cluster-wide order to this node's resources.
    Obey(ClusterOrder),
}

/// An action for the watchdog.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Watchdog {
    /// Restart its timeout.
    Pet,
    /// Reset this machine now: this group could not be stopped in time.
    Reset(GroupId),
}

/// An event for logs and notifications. Dropping one is safe.
///
/// The variants are grouped by [`Event::subject`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Event {
    // Events about a node or witness.
    /// A node's frames have begun to arrive, but do not echo ours yet.
    NodeSeen(NodeId),
    /// A node is alive: frames are known to pass in both directions.
    NodeAlive(NodeId),
    /// A node's heartbeat is late. The duration is the length of the silence.
    NodeLate(NodeId, Duration),
    /// A node fell silent for the dead time.
    NodeDead(NodeId, Duration),
    /// A node does not receive our frames, although we receive its frames.
    NodeDeaf(NodeId),
    /// A node announced its shutdown after stopping all its groups.
    NodeLeft(NodeId),
    /// A node's daemon restarted and named the previous incarnation as its predecessor.
    NodeRestarted(NodeId),
    /// A node's configuration differs from ours.
    ConfigurationDiffers(NodeId),
    /// A node's configuration agrees with ours again.
    ConfigurationAgrees(NodeId),
    /// A node now sends with the key of this number.
    PeerKey(NodeId, u8),
    /// Frames that name the given node as their sender fail authentication on this link.
    Unsealed(NodeId, LinkId),
    /// Two machines send under the given node's name.
    Twins(NodeId),
    /// Fencing of a node has begun.
    Fencing(NodeId),
    /// A node will be fenced after this delay if it stays silent. The delay lets it fence first.
    FenceWaits(NodeId, Duration),
    /// Fencing a node failed and will be retried.
    FenceFailed(NodeId),
    /// A silent node cannot be fenced, because it has not been seen since this machine booted.
    FenceUnseen(NodeId),
    /// A fence confirmation was ignored, because the node has returned in the meantime.
    FenceLate(NodeId),
    /// A node is known to be off, from a fence or an administrator's confirmation.
    Proven(NodeId, Proof),
    /// A node that was reported as off turned out to be running.
    Refuted(NodeId, Proof),
    // Events about a link to a peer.
    /// A peer's link changed its two-way state.
    PeerLink(NodeId, LinkId, LinkState),
    // Events about a local link.
    /// One of our links was opened.
    LinkUp(LinkId),
    /// One of our links was lost.
    LinkDown(LinkId),
    /// A serial link hung up. The peer is asked for an immediate answer on all links.
    HungUp(LinkId),
    /// A direct cable lost its carrier. The peer is asked for an answer on all other links.
    CarrierLost(LinkId),
    /// While a peer is missing, frames arrive with our key but another cluster name.
    OtherCluster(LinkId, Stranger),
    // Group events.
    /// This node is claiming a group, for the given reason.
    Claim(GroupId, Term, Reason),
    /// A claim was withdrawn, because another node's ranked higher or it got no majority.
    ClaimWithdrawn(GroupId),
    /// This node is starting a group.
    Starting(GroupId, Term),
    /// A group is now running on this node.
    Running(GroupId, Term),
    /// A restarted daemon found its group running and keeps it.
    Adopted(GroupId, Term),
    /// A restarted daemon found its group partly running, and is starting the remaining resources.
    Completing(GroupId, Term),
    /// This node is stopping a group, for the given reason.
    Stopping(GroupId, StopReason),
    /// This node has stopped a group and released it.
    Released(GroupId),
    /// A group was stopped manually (true), or is allowed to run again (false).
    ByHand(GroupId, bool),
    /// A start failed on this node.
    StartFailed(GroupId),
    /// A stop failed on this node. The group is released anyway (true) or blocked (false).
    StopFailed(GroupId, bool),
    /// This node resets itself: the group could not be stopped in time.
    Reset(GroupId),
    /// No node is available to run this group.
    NobodyAble(GroupId),
    /// A silent node is not presumed dead, for this reason.
    HeldBack(GroupId, NodeId, Doubt),
    /// Two nodes owned a group at the same time. Contains the group, the other owner, the winner's
    /// term, and how long each node has owned the group.
    Rival(GroupId, NodeId, Term, Held),
    // Events about this node.
    /// This node may now claim groups, because `initial dead` has elapsed or all nodes have been
    /// seen.
    Ready,
    /// All nodes have confirmed the voter list, so it is in force.
    InForce,
    /// This node stalled for this long. It does not count that time as its peers' silence.
    Stalled(Duration),
    /// The state could not be saved, so no new grants are made.
    NotRemembered,
    /// A peer echoed a frame that we have not sent, so a clone of this node exists.
    Clone(NodeId),
    /// We or a peer received frames in our name that we did not send. Either another machine has
    /// the same name, or they are replays.
    Namesake(NodeId),
    /// The event queue overflowed, and this many events were dropped.
    Lost(u32),
    // More group events. Add new variants at the end, because recordings store their indices.
    /// A group stays here, because its files could not be copied to the given node.
    SwitchoverRefused(GroupId, NodeId),
    /// An outage of a group begins or ends.
    Health(GroupId, HealthChange),
}

/// What an event is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Subject {
    /// A node, or a witness.
    Node(NodeId),
    /// A link to a specific peer.
    Path(NodeId, LinkId),
    /// One of this node's links.
    Link(LinkId),
    /// A group.
    Group(GroupId),
    /// This node itself.
    This,
}

impl Event {
    /// Returns the node, link or group that the event is about.
    pub const fn subject(self) -> Subject {
        match self {
            Event::NodeSeen(node)
            | Event::NodeAlive(node)
            | Event::NodeLate(node, _)
            | Event::NodeDead(node, _)
            | Event::NodeDeaf(node)
            | Event::NodeLeft(node)
            | Event::NodeRestarted(node)
            | Event::ConfigurationDiffers(node)
            | Event::ConfigurationAgrees(node)
            | Event::PeerKey(node, _)
            | Event::Unsealed(node, _)
            | Event::Twins(node)
            | Event::Fencing(node)
            | Event::FenceWaits(node, _)
            | Event::FenceFailed(node)
            | Event::FenceUnseen(node)
            | Event::FenceLate(node)
            | Event::Proven(node, _)
            | Event::Refuted(node, _) => Subject::Node(node),
            Event::PeerLink(node, link, _) => Subject::Path(node, link),
            Event::LinkUp(link)
            | Event::LinkDown(link)
            | Event::HungUp(link)
            | Event::CarrierLost(link)
            | Event::OtherCluster(link, _) => Subject::Link(link),
            Event::Claim(group, ..)
            | Event::ClaimWithdrawn(group)
            | Event::Starting(group, _)
            | Event::Running(group, _)
            | Event::Adopted(group, _)
            | Event::Completing(group, _)
            | Event::Stopping(group, _)
            | Event::Released(group)
            | Event::ByHand(group, _)
            | Event::StartFailed(group)
            | Event::StopFailed(group, _)
            | Event::Reset(group)
            | Event::NobodyAble(group)
            | Event::SwitchoverRefused(group, _)
            | Event::Health(group, _)
            | Event::HeldBack(group, ..)
            | Event::Rival(group, ..) => Subject::Group(group),
            Event::Ready
            | Event::InForce
            | Event::Stalled(_)
            | Event::NotRemembered
            | Event::Clone(_)
            | Event::Namesake(_)
            | Event::Lost(_) => Subject::This,
        }
    }
}

/// How long each of two conflicting owners has owned a group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct Held {
    /// How long this node has owned the group.
    pub ours: Duration,
    /// How long the other node has owned the group.
    pub theirs: Duration,
}

/// Why a silent node is not presumed dead under `assume-dead`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Doubt {
    /// Another machine still responds on one of the group's addresses.
    Answers,
    /// This node reaches fewer references (first value) than the silent node did (second value). If
    /// that node was never heard, both are 0.
    References(u8, u8),
    /// Its heartbeat wire is still toggling.
    Beats,
    /// It has failed to stop a resource of the group, and its machine may still be on.
    Blocked,
}

/// A sender that has our key but another cluster name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct Stranger {
    /// Its number in its own voter list.
    pub node: NodeId,
    /// Hash of the sender's cluster name.
    pub tag: u32,
    /// Whether it has our voter list, so that `node` is also valid here.
    pub same_voters: bool,
    /// When it was last heard. Only a sample of foreign frames is examined.
    pub at: Instant,
}

/// The progress of [`Command::TryKey`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Trial {
    /// The key's number.
    pub key: u8,
    /// The peers that have accepted a test frame.
    pub opened: NodeSet,
    /// Whether the test has ended.
    pub over: bool,
}

/// The evidence that a node runs nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Proof {
    /// A fence device confirmed that the node's power was off.
    Fence,
    /// The node announced its shutdown with a goodbye frame.
    Goodbye,
    /// An administrator confirmed it.
    Word,
}

/// Why a group was claimed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Reason {
    /// The group has no owner, and this node ranks highest.
    Free,
    /// The group's owner is dead.
    OwnerDead(NodeId),
    /// The owner released the group in a switchover.
    HandedOver,
}

/// Why a group is stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum StopReason {
    /// The lease has expired or is about to.
    LeaseOver,
    /// Another node owns the group with a higher term.
    Rival(NodeId),
    /// Another node has better network connectivity.
    Connected,
    /// The group is moving to a higher-ranked node.
    HandOver,
    /// A start failed.
    StartFailed,
    /// At daemon start-up, the group was found partly running, or running without a lease.
    Leftover,
    /// The daemon is shutting down.
    Shutdown,
    /// A failed stop is being retried.
    Again,
    /// An administrator has stopped it on all nodes.
    ByHand,
    /// Another machine, possibly the peer, is also using the group's address.
    Contested,
    /// A resource has failed too often here.
    Failing,
    /// A condition that the group needs is bad on this node.
    Unsuited,
    /// The given node has a better copy of its files.
    BetterFiles(NodeId),
    /// A tracked check fails here.
    Tracking,
    /// This node has lost its peer and its network, so its copy of the data has no proof.
    NoProof,
}

/// When [`Input::Tick`] is due, and why.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct Deadline {
    /// The latest time for the tick.
    pub at: Instant,
    /// The timer that expires then.
    pub timer: Timer,
}

/// The reason for a deadline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Timer {
    /// The next heartbeat is due.
    Heartbeat,
    /// A node becomes late or dead, or a link times out.
    Silence,
    /// `initial dead` ends.
    InitialDead,
    /// A lease or grant expires.
    Lease,
    /// A fence or a reset of this node is due.
    Fence,
    /// A group may fail back, or a recorded failure expires.
    Placement,
}

/// The state of a peer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum NodeState {
    /// No frame has been received from the peer yet.
    #[default]
    Unknown,
    /// The peer's frames arrive, but it is not receiving ours.
    Seen,
    /// Frames have passed in both directions within the `warn` time.
    Alive,
    /// Alive, but silent for at least the `warn` time.
    Late,
    /// Silent for at least the `dead` time.
    Dead,
    /// The peer has announced its shutdown.
    Left,
}

/// The two-way state of a link to one peer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum LinkState {
    /// No frames arrive.
    #[default]
    Down,
    /// Frames pass in one direction only.
    OneWay,
    /// The link works in both directions.
    Up,
}

/// The state of a group on one node, as sent in frames.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Phase {
    /// Not known yet: the daemon has just started.
    #[default]
    Unknown,
    /// None of its resources is running.
    Stopped,
    /// The group is being started.
    Starting,
    /// The group is running.
    Running,
    /// The group is being stopped.
    Stopping,
    /// The group could not be stopped.
    Blocked,
}

/// The snapshot that [`Cluster::status`](crate::Cluster::status) returns.
#[derive(Clone, Copy, Debug, Default)]
pub struct Status {
    /// This node hears no peer because of a fault in its own network.
    pub cut_off: bool,
    /// The reachable nodes that are in maintenance.
    pub maintained: NodeSet,
    /// This node.
    pub me: NodeId,
    /// This node's incarnation.
    pub incarnation: Incarnation,
    /// This node may claim groups, because `initial dead` has elapsed or all nodes have been seen.
    pub ready: bool,
    /// This node is in standby.
    pub standby: bool,
    /// This node is shutting down.
    pub shutting_down: bool,
    /// The status of each voter, including this node, indexed by [`NodeId`].
    pub nodes: [NodeStatus; VOTERS_MAX],
    /// The status of each group, indexed by [`GroupId`].
    pub groups: [GroupStatus; GROUPS_MAX],
    /// Which of our links can carry frames.
    pub links_up: LinkSet,
    /// The number of reference hosts that this node can reach.
    pub references: u8,
    /// All nodes have confirmed the voter list, so it is in force.
    pub in_force: bool,
    /// The last attempt to save the state failed.
    pub unsaved: bool,
    /// The number of the key used for sending.
    pub key: u8,
    /// The most recent key test.
    pub trial: Option<Trial>,
    /// The last sender that had our key but another cluster name.
    pub stranger: Option<Stranger>,
    /// When another machine last sent a frame in our name.
    pub namesake: Option<Instant>,
    /// The counters since the start.
    pub counters: Counters,
}

/// The status of one node.
#[derive(Clone, Copy, Debug, Default)]
pub struct NodeStatus {
    /// The node's state.
    pub state: NodeState,
    /// The time since the node's last fresh frame.
    pub silence: Duration,
    /// The node reports that it is in standby.
    pub standby: bool,
    /// The node's configuration differs from ours.
    pub differs: bool,
    /// The node's voter list differs from ours.
    pub other_voters: bool,
    /// Its active groups that are missing from our configuration, from index 0 on.
    pub besides: [NameHash; GROUPS_MAX],
    /// The number of reference hosts that the node could reach, as last reported.
    pub references: u8,
    /// The proof that the node is off, if any.
    pub proof: Option<Proof>,
    /// The node is being fenced.
    pub fencing: bool,
    /// Its fence device reported it as off while it was running.
    pub lied: bool,
    /// It is up, but echoes another machine that uses our name.
    pub elsewhere: bool,
    /// Its frames have been arriving for a long time without ever echoing ours.
    pub deaf: bool,
    /// Two machines are sending frames under the node's name.
    pub twins: bool,
    /// When a frame in its name last failed authentication.
    pub unsealed: Option<Instant>,
    /// The node has been seen since this machine booted, so it may be fenced.
    pub seen: bool,
    /// The number of the key that sealed the node's last frame.
    pub key: Option<u8>,
    /// Its health report, if it is a microcontroller witness.
    pub board: Option<Health>,
    /// The status of each link to the node.
    pub links: [PeerLink; LINKS_MAX],
}

/// The status of a link to a peer.
#[derive(Clone, Copy, Debug, Default)]
pub struct PeerLink {
    /// The link's two-way state.
    pub state: LinkState,
    /// The state is not reliable yet, because the nodes have just met or one direction lags.
    pub fresh: bool,
    /// The round-trip time of the last fresh frame, excluding the peer's delay, if measured.
    pub rtt: Option<Duration>,
}

/// The status of one group.
#[derive(Clone, Copy, Debug, Default)]
pub struct GroupStatus {
    /// Whether the group's clients are served.
    pub health: GroupHealth,
    /// The group's owner: the node with a claim, a phase other than stopped, and the highest term.
    pub owner: Option<NodeId>,
    /// Its phase on the owner, or on this node if there is no owner.
    pub phase: Phase,
    /// Its phase on this node.
    pub local: Phase,
    /// The current or latest term.
    pub term: Term,
    /// The time remaining on this node's lease, if it holds one.
    pub lease_left: Option<Duration>,
    /// The time until this node votes again, after a start without saved state.
    pub blind_left: Option<Duration>,
    /// It failed to start here. This node retries only on command, or when the failure expires.
    pub failed_here: bool,
    /// The silent node from which the group is not being taken over, and the reason.
    pub held_back: Option<(NodeId, Doubt)>,
    /// The group was moved manually and does not fail back automatically.
    pub pinned: bool,
    /// An administrator has stopped it.
    pub by_hand: bool,
    /// The nodes that released it after a failed stop. It may still be running there.
    pub left: NodeSet,
    /// This node could serve the group's clients. For example, the group's interfaces must have a
    /// carrier.
    pub able: bool,
    /// One of the group's resources keeps failing on this node.
    pub failing: bool,
    /// A condition that the group needs is bad on this node.
    pub unsuited: bool,
    /// The nodes that could own the group now, as far as this node knows.
    pub candidates: NodeSet,
    /// A live peer configures it differently.
    pub varies: bool,
    /// The peer that blocks its start, by possibly running one of its resources in another group.
    pub waits_for: Option<NodeId>,
    /// The status of each node's copy of the group's files.
    pub copies: CopiesStatus,
}

/// Counters since the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct Counters {
    /// Frames sent.
    pub sent: u64,
    /// Frames accepted.
    pub fresh: u64,
    /// Duplicate or out-of-order frames. They only show that their link works.
    pub doubled: u64,
    /// Authentic frames that do not echo any of our recent frames.
    pub stale: u64,
    /// Frames with an invalid length or version.
    pub malformed: u64,
    /// Frames from another cluster.
    pub foreign: u64,
    /// Frames that used an unknown key or failed authentication.
    pub unsealed: u64,
    /// Authentic frames whose body could not be decoded, which indicates a different Latido
    /// version.
    pub unreadable: u64,
    /// Authentic frames that name this node as the sender, caused by a loop or a cloned node.
    pub own: u64,
    /// Frames of an incarnation that has been replaced.
    pub replaced: u64,
    /// Reports with an outdated job number.
    pub outdated_reports: u64,
}
