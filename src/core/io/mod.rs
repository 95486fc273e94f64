//! The core's interface: inputs, outputs, events and status.
pub mod balance;
pub mod cluster_orders;
pub(crate) mod copies;
pub(crate) mod disks;
pub mod generation;
pub mod handicap;
pub(crate) mod health;
pub mod images;
pub mod observations;
pub mod replica;
pub mod tracking;
pub mod version;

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
    /// A link was opened or lost (carrier, device, socket).
    Link {
        /// The link.
        link: LinkId,
        /// Whether it can carry frames now.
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
    /// A job that the core asked for has ended.
    Report {
        /// The group.
        group: GroupId,
        /// The job's number; an outdated one is ignored.
        job: JobId,
        /// The result.
        outcome: Outcome,
    },
    /// A fence that the core asked for has ended.
    Fenced {
        /// The target node.
        node: NodeId,
        /// The request's number; an outdated one is ignored.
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
        /// The request's number; an outdated one is ignored.
        number: JobId,
    },
    /// An administrator's command. Answered by one [`Output::Reply`].
    Command {
        /// Chosen by the caller, returned in the reply.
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
    /// [`Output::Copy`] has ended.
    Copied {
        /// The group.
        group: GroupId,
        /// The job's number; an outdated one is ignored.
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
    /// Sets the load balancer's note, which every following frame carries.
    Balance {
        /// The note.
        note: balance::BalanceNote,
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
    /// Replaces the keys without interrupting the heartbeats.
    // Keep this variant last. It is never serialised, and must not shift the others' indices.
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
    /// Its power was certainly off at some moment since the fence was asked for.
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
    /// Switches a node's power off and on, now.
    Fence(NodeId),
    /// The operator vouches that a node is off and runs nothing. Under `majority` it only ends the
    /// wait for that node's list of voters.
    ConfirmDead(NodeId),
    /// These groups are stopped wherever they run, and stay so until [`Command::Start`].
    KeepStopped(GroupSet),
    /// These groups run again.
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

/// Why a command was refused. Nothing has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Refusal {
    /// The node has not heard its peers yet, and `initial dead` is not over.
    Starting,
    /// The node is shutting down.
    ShuttingDown,
    /// No other node is available to take this group.
    NobodyToTake(GroupId),
    /// This node is not able to run this group (a failed start, no carrier, not in its list).
    NotAble(GroupId),
    /// The preferred node of this group is not available.
    PreferredAway(GroupId),
    /// The nodes' configurations differ.
    ConfigurationsDiffer,
    /// This group is blocked: a resource could not be stopped on its owner.
    Blocked(GroupId),
    /// An administrator has stopped this group.
    StoppedByHand(GroupId),
    /// The given node runs a version without [`Command::KeepStopped`].
    OlderVersion(NodeId),
    /// The id is unknown, or is that of a witness or of this node.
    NoSuchNode(NodeId),
    /// The given node is already being fenced.
    Fencing(NodeId),
    /// The given node was heard within `dead`.
    NodeIsThere(NodeId),
    /// Under `majority`, [`Command::ConfirmDead`] is only accepted until the voter list is in
    /// force.
    WordDoesNotCount,
    /// No key of this number is accepted here.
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
        /// The number the report must carry.
        job: JobId,
    },
    /// Find out which of the group's resources are running, without changing them.
    Probe {
        /// The group.
        group: GroupId,
        /// The number the report must carry.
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
        /// The number the report must carry.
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
    /// Switch a node's power off, confirm it, then on. Answered by [`Input::Fenced`].
    Fence {
        /// The target node.
        node: NodeId,
        /// The number the report must carry.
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
        /// The number the answer must carry.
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
    /// Everything is stopped and the goodbye is sent: the program may end.
    Exit,
    /// Copy the running group's files to its next owner. Answered by [`Input::Copied`]. Later
    /// changes are copied as part of [`Output::Stop`].
    Copy {
        /// The group.
        group: GroupId,
        /// The next owner.
        to: NodeId,
        /// The number the answer must carry.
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
    // A node, or a witness.
    /// A node's frames have begun to arrive, but do not echo ours yet.
    NodeSeen(NodeId),
    /// A node is alive: both directions are proven.
    NodeAlive(NodeId),
    /// A node's heartbeat is late. The duration is the length of the silence.
    NodeLate(NodeId, Duration),
    /// A node fell silent for the dead time.
    NodeDead(NodeId, Duration),
    /// A node does not receive our frames, although we receive its frames.
    NodeDeaf(NodeId),
    /// A node said goodbye: it runs nothing.
    NodeLeft(NodeId),
    /// A node's daemon restarted and named its predecessor.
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
    /// A fence failed; it is tried again.
    FenceFailed(NodeId),
    /// A silent node cannot be fenced: it was not seen since this machine's start.
    FenceUnseen(NodeId),
    /// A fence confirmation was ignored, because the node has returned in the meantime.
    FenceLate(NodeId),
    /// A node is known to be off, from a fence or an administrator's confirmation.
    Proven(NodeId, Proof),
    /// A node that was reported as off turned out to be running.
    Refuted(NodeId, Proof),
    // One link to one node.
    /// A peer's link changed its two-way state.
    PeerLink(NodeId, LinkId, LinkState),
    // One of this node's links.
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
    // A group.
    /// This node claims a group, for this reason.
    Claim(GroupId, Term, Reason),
    /// A claim was withdrawn, because another node's ranked higher or it got no majority.
    ClaimWithdrawn(GroupId),
    /// This node starts a group.
    Starting(GroupId, Term),
    /// This node runs a group.
    Running(GroupId, Term),
    /// A restarted daemon found its group running and keeps it.
    Adopted(GroupId, Term),
    /// A restarted daemon found its group running in part, and starts the rest.
    Completing(GroupId, Term),
    /// This node stops a group, for this reason.
    Stopping(GroupId, StopReason),
    /// This node has stopped a group and released it.
    Released(GroupId),
    /// A group was stopped by hand (true), or may run again.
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
    /// Two nodes owned a group: the rival, the winner's term, and how long each has owned it.
    Rival(GroupId, NodeId, Term, Held),
    // This node itself.
    /// `initial dead` is over, or all nodes were seen: claims are made from now on.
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
    /// One link to one node.
    Path(NodeId, LinkId),
    /// One of this node's links.
    Link(LinkId),
    /// A group.
    Group(GroupId),
    /// This node itself.
    This,
}

impl Event {
    /// What it is about.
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

/// How long two nodes have owned a group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct Held {
    /// This node.
    pub ours: Duration,
    /// The rival.
    pub theirs: Duration,
}

/// Why a silent node is not presumed dead under `assume-dead`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Doubt {
    /// Somebody still answers for an address of the group.
    Answers,
    /// This node reaches fewer references (first value) than the silent node did (second value). If
    /// that node was never heard, both are 0.
    References(u8, u8),
    /// Its heartbeat wire is still toggling.
    Beats,
}

/// A sender that has our key but another cluster name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct Stranger {
    /// Its number in its own voter list.
    pub node: NodeId,
    /// Hash of the name of its cluster.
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
    /// Its power was off.
    Fence,
    /// It said goodbye.
    Goodbye,
    /// An administrator confirmed it.
    Word,
}

/// Why a group was claimed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Reason {
    /// Nobody owns it, and this node is the best placed.
    Free,
    /// Its owner is dead.
    OwnerDead(NodeId),
    /// Its owner handed it over.
    HandedOver,
}

/// Why a group is stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum StopReason {
    /// The lease has expired or is about to.
    LeaseOver,
    /// Another node owns it by a higher term.
    Rival(NodeId),
    /// Another node is better connected.
    Connected,
    /// It goes to a node that is better placed.
    HandOver,
    /// A start failed.
    StartFailed,
    /// It was found partly running, or running without a lease, when the daemon started.
    Leftover,
    /// The daemon is shutting down.
    Shutdown,
    /// A stop that failed is tried again.
    Again,
    /// An administrator has stopped it on all nodes.
    ByHand,
    /// A machine that may be the other node has its address, too.
    Contested,
    /// A resource has failed too often here.
    Failing,
    /// A condition that it needs is bad here.
    Unsuited,
    /// The given node has a better copy of its files.
    BetterFiles(NodeId),
    /// A tracked check fails here.
    Tracking,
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
    /// The next heartbeat is to be sent.
    Heartbeat,
    /// A node becomes late or dead, or a link silent.
    Silence,
    /// `initial dead` ends.
    InitialDead,
    /// A lease ends, or a grant.
    Lease,
    /// A fence or a reset of this node is due.
    Fence,
    /// A group may fail back, or a failure is forgotten.
    Placement,
}

/// The state of a peer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum NodeState {
    /// Never heard.
    #[default]
    Unknown,
    /// Heard, but it does not hear us (yet).
    Seen,
    /// Heard both ways within `warn`.
    Alive,
    /// Alive, but silent for `warn`.
    Late,
    /// Silent for `dead`.
    Dead,
    /// Said goodbye.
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
    /// One direction only.
    OneWay,
    /// Both directions.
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
    /// It is being started.
    Starting,
    /// It runs.
    Running,
    /// It is being stopped.
    Stopping,
    /// It could not be stopped.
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
    /// Its incarnation.
    pub incarnation: Incarnation,
    /// Claims may be made: `initial dead` is over or all nodes were seen.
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
    /// References that this node reaches.
    pub references: u8,
    /// The list of voters is in force.
    pub in_force: bool,
    /// The last attempt to save the state failed.
    pub unsaved: bool,
    /// The number of the key used for sending.
    pub key: u8,
    /// The latest trial of a key.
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
    /// Its state.
    pub state: NodeState,
    /// Silence since its last fresh frame.
    pub silence: Duration,
    /// It says that it is in standby.
    pub standby: bool,
    /// Its configuration differs from ours.
    pub differs: bool,
    /// It has another list of voters.
    pub other_voters: bool,
    /// Its active groups that are missing from our configuration, from index 0 on.
    pub besides: [NameHash; GROUPS_MAX],
    /// References that it reaches, or reached when it was heard last.
    pub references: u8,
    /// It is certainly off.
    pub proof: Option<Proof>,
    /// It is being fenced.
    pub fencing: bool,
    /// Its fence device reported it as off while it was running.
    pub lied: bool,
    /// It is up, but echoes another machine that uses our name.
    pub elsewhere: bool,
    /// Its frames have been arriving for a long time without ever echoing ours.
    pub deaf: bool,
    /// Two machines send under its name.
    pub twins: bool,
    /// When a frame in its name last failed authentication.
    pub unsealed: Option<Instant>,
    /// It was seen since this machine's start: it may be fenced.
    pub seen: bool,
    /// The number of the key that its last frame was sealed with.
    pub key: Option<u8>,
    /// Its health report, if it is a microcontroller witness.
    pub board: Option<Health>,
    /// Its links to us.
    pub links: [PeerLink; LINKS_MAX],
}

/// One link to one peer.
#[derive(Clone, Copy, Debug, Default)]
pub struct PeerLink {
    /// Its two-way state.
    pub state: LinkState,
    /// The state is not reliable yet, because the nodes have just met or one direction lags.
    pub fresh: bool,
    /// The round-trip time of the last fresh frame, excluding the peer's delay, if measured.
    pub rtt: Option<Duration>,
}

/// The status of one group.
#[derive(Clone, Copy, Debug, Default)]
pub struct GroupStatus {
    /// Whether its clients are served.
    pub health: GroupHealth,
    /// Who owns it: the node with a claim, a phase other than stopped, and the highest term.
    pub owner: Option<NodeId>,
    /// Its phase on the owner, or on this node if there is no owner.
    pub phase: Phase,
    /// Its phase on this node.
    pub local: Phase,
    /// The current or latest term.
    pub term: Term,
    /// What is left of this node's lease, if it holds one.
    pub lease_left: Option<Duration>,
    /// The time until this node votes again, after a start without saved state.
    pub blind_left: Option<Duration>,
    /// It failed to start here. This node retries only on command, or when the failure expires.
    pub failed_here: bool,
    /// Why it is not taken from a silent node.
    pub held_back: Option<(NodeId, Doubt)>,
    /// It was moved by hand and does not fail back on its own.
    pub pinned: bool,
    /// An administrator has stopped it.
    pub by_hand: bool,
    /// The nodes that released it after a failed stop. It may still be running there.
    pub left: NodeSet,
    /// This node could serve its clients (carrier of its addresses' interfaces).
    pub able: bool,
    /// A resource of it fails again and again here.
    pub failing: bool,
    /// A condition that it needs is bad here.
    pub unsuited: bool,
    /// Nodes that could own it now, as far as this node knows.
    pub candidates: NodeSet,
    /// A live peer configures it differently.
    pub varies: bool,
    /// The peer that blocks its start, by possibly running one of its resources in another group.
    pub waits_for: Option<NodeId>,
    /// The copies of its files.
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
    /// Authentic frames that do not echo anything we sent lately.
    pub stale: u64,
    /// Frames with an invalid length or version.
    pub malformed: u64,
    /// Frames from another cluster.
    pub foreign: u64,
    /// Frames that used an unknown key or failed authentication.
    pub unsealed: u64,
    /// Authentic, but the body could not be read: another version of Latido.
    pub unreadable: u64,
    /// Authentic frames in our own name: a loop, or a clone.
    pub own: u64,
    /// Frames of an incarnation that has been replaced.
    pub replaced: u64,
    /// Reports with an outdated job number.
    pub outdated_reports: u64,
}
