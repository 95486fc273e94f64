//! A simulated machine, with its clock, engine process, addresses and scripts.
use super::clock::Clock;
use super::worker::Recovery;
use latido_core::cluster_orders::ClusterOrder;
use latido_core::health::LocalHealth;
use latido_core::id::{GroupId, JobId, LinkId, NodeId};
use latido_core::io::{Command, Event, Fenced, Outcome, Reply};
use latido_core::limits::GROUPS_MAX;
use latido_core::replica::Replica;
use latido_core::time::{Duration, Instant};
use latido_core::tracking::Tracking;
use latido_core::{Cluster, Config};
use std::collections::VecDeque;
use std::rc::Rc;

/// The capacity of a link's socket buffer, in frames.
pub(super) const SOCKET_BUFFER: usize = 256;
/// How long an address remains after the engine last renewed it, in µs.
pub(super) const ADDRESS_LIFETIME: u64 = 1_000_000;

/// An input in the engine's queue.
#[derive(Clone, Debug)]
pub(super) enum PendingInput {
    Frame { link: LinkId, bytes: Rc<[u8]> },
    Link { link: LinkId, up: bool },
    HungUp { link: LinkId },
    CarrierLost { link: LinkId },
    Able { group: GroupId, able: bool },
    Failing { group: GroupId, failing: Option<Duration> },
    Health { group: GroupId, health: LocalHealth },
    References { reached: u8 },
    Confirmed { references: u8 },
    Suits { group: GroupId, suits: bool },
    Tracked { group: GroupId, tracking: Tracking },
    Maintained { on: bool },
    Warning { on: bool },
    Observed { group: GroupId, what: latido_core::observations::Observation, holds: bool },
    Group(GroupId, latido_core::group_input::GroupInput),
    Report { group: GroupId, job: JobId, outcome: Outcome },
    Fenced { node: NodeId, request: JobId, outcome: Fenced },
    Noted { number: JobId },
    Command { id: u32, command: Command },
    Beat { node: NodeId },
    Contested { group: GroupId },
    Replica { group: GroupId, replica: Replica },
    Disk(latido_core::outdating::Step),
    Copy(latido_core::wire::NameHash, latido_core::outdating::CopyInput),
    Copied { job: JobId, all: bool },
}

/// How a script behaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScriptBehaviour {
    /// It succeeds.
    Works,
    /// The script exits with an error.
    Fails,
    /// It runs until its time limit.
    Hangs,
}

/// How much of a group is really running.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunState {
    /// No part of the group.
    Nothing,
    /// Part of the group, possibly including its address.
    Some,
    /// The whole group.
    All,
}

/// The action that a script performs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ScriptJob {
    Probe,
    Start,
    Stop,
}

/// One group's resources on one machine.
#[derive(Clone, Debug)]
pub struct SimService {
    /// How much of the group is running.
    pub runs: RunState,
    /// The true time at which the address expires unless the engine renews it.
    pub address_until: u64,
    /// Since when the whole group has been running.
    pub(super) since: u64,
    /// The engine died or froze, and has not renewed the lease since. The lease gate cuts the
    /// service off when the lease ends.
    pub orphan: bool,
    /// A stop failed, so the invariants do not blame the core for the leftovers.
    pub stuck: bool,
    /// Whether the machine can serve the group's clients.
    pub able: bool,
    /// How long a start takes, in µs.
    pub start_takes: u64,
    /// How long a stop takes, in µs.
    pub stop_takes: u64,
    /// How long a probe takes, in µs.
    pub probe_takes: u64,
    /// Time limit of start and stop, in µs.
    pub limit: u64,
    /// The behaviour of the start script.
    pub start: ScriptBehaviour,
    /// The behaviour of the stop script.
    pub stop: ScriptBehaviour,
    /// How long it takes to kill the running processes, in µs.
    pub kill_takes: u64,
    /// How a kill ends.
    pub kill: ScriptBehaviour,
    /// The service crashes repeatedly.
    pub(super) breaks: bool,
    /// The service runs but fails its checks.
    pub(super) mute: bool,
    /// The last report to the engine was that a restart has not helped.
    pub(super) restart_failed: bool,
    /// Whether all conditions that the group needs are good.
    pub(super) suits: bool,
    pub(super) tracking: Tracking,
    pub(super) recovery: Recovery,
    /// The true time by which a stop must finish to avoid a reset.
    pub(super) stopped_until: u64,
    /// Its stop was aborted, and it is being killed.
    pub(super) killed: bool,
    pub(super) work: Option<(ScriptJob, JobId, u64)>,
}

impl SimService {
    pub(super) fn new() -> SimService {
        SimService {
            runs: RunState::Nothing,
            address_until: 0,
            since: 0,
            orphan: false,
            stuck: false,
            able: true,
            start_takes: 2_000,
            stop_takes: 2_000,
            probe_takes: 500,
            limit: 100_000,
            start: ScriptBehaviour::Works,
            stop: ScriptBehaviour::Works,
            kill_takes: 500,
            kill: ScriptBehaviour::Works,
            breaks: false,
            mute: false,
            restart_failed: false,
            suits: true,
            tracking: Tracking::Passing,
            recovery: Recovery::default(),
            stopped_until: u64::MAX,
            killed: false,
            work: None,
        }
    }

    /// Whether the service counts as an owner at true time `now`, given the lease gate.
    pub(super) fn in_use(&self, now: u64) -> bool {
        let cut_off = self.orphan && now >= self.address_until;
        self.runs != RunState::Nothing && !self.stuck && !cut_off
    }

    /// Whether any part is running, regardless of the lease gate.
    pub(super) fn is_there(&self) -> bool {
        self.runs != RunState::Nothing
    }

    /// Whether this machine may answer clients at true time `now`.
    pub fn serves(&self, now: u64) -> bool {
        self.runs != RunState::Nothing && now < self.address_until
    }
}

/// The engine's process.
#[derive(Clone)]
pub(super) struct SimEngine {
    pub(super) cluster: Cluster,
    pub(super) queue: VecDeque<PendingInput>,
    pub(super) queued_frames: [usize; latido_core::limits::LINKS_MAX],
    /// The true time and ticket of the next wake-up. Events with other tickets are ignored.
    pub(super) wake: Option<(u64, u64)>,
    /// The record of the last writer that is on the card, or on its way there.
    pub(super) queued_record: latido_core::proofs::WriterRecord,
}

/// One machine of the cluster.
#[derive(Clone)]
pub struct SimMachine {
    pub(super) config: Config,
    pub(super) clock: Clock,
    /// The power is on.
    pub(super) on: bool,
    /// Counts the boots.
    pub(super) boot: u64,
    /// Counts the boots and the losses of its runtime directory.
    pub(super) life: u64,
    pub(super) engine: Option<SimEngine>,
    /// The process that a witness runs instead of an engine.
    pub(super) voter: Option<super::witness::SimWitness>,
    /// Changes whenever the engine starts or ends.
    pub(super) process: u64,
    /// The times of the last two engine starts.
    pub(super) starts: [u64; 2],
    /// When its engine was killed.
    pub(super) ended: u64,
    /// All processes are frozen.
    pub(super) frozen: bool,
    /// Whether the machine is in maintenance mode.
    pub(super) maintained: bool,
    /// The reference hosts that it reaches.
    pub(super) references: u8,
    /// It has a warning, such as a weak power supply.
    pub(super) warning: bool,
    /// The state saved in the runtime directory, which a power failure erases.
    pub(super) memory: Option<Vec<u8>>,
    /// The periods of service in the runtime directory, as the log's thread keeps them.
    pub(super) periods: latido_incidents::RecordBuilder,
    pub(super) held_until: [Instant; GROUPS_MAX],
    pub(super) carrier: Vec<bool>,
    pub(super) services: Vec<SimService>,
    pub(super) events: Vec<(u64, Event)>,
    pub(super) replies: Vec<(u32, Reply)>,
    pub(super) obeyed: Vec<ClusterOrder>,
    pub(super) announced: u64,
    pub(super) exited: bool,
    /// A simulated second, and the number of ticks in it.
    pub(super) ticks: (u64, u64),
    /// The delay of its timers, in µs.
    pub(super) late: u64,
    /// While suspended: since when, and whether the clock is paused too.
    pub(super) suspended: Option<(u64, bool)>,
    /// Until this time after a suspend, it may rely on an expired lease without a violation.
    pub(super) excused_until: u64,
    /// Since when its engine has run without a pause.
    pub(super) awake_since: u64,
    /// When it was powered off.
    pub(super) off_since: u64,
    /// When the watchdog expires, or `None` if it is not armed.
    pub(super) watchdog_expiry: Option<u64>,
    /// The watchdog was last petted by the kernel, when it closed a killed daemon's device.
    pub(super) closed: bool,
    /// The version of its configuration.
    pub(super) version: u32,
    /// On disk: the orders that survive a reboot. Only a site with a client restores them.
    pub(super) wishes: latido_core::Wishes,
    /// On disk: whether the voter list in force is the shorter one.
    pub(super) in_force: bool,
    /// On disk: the longest leases, and the digest of the configuration that saved them.
    pub(super) leases: ([Duration; GROUPS_MAX], u32),
    /// On disk: the groups of which it is the last writer.
    pub(super) record: super::last_writer::SimRecord,
    /// Its shutdown is for a reboot.
    pub(super) is_rebooting: bool,
    /// Frames wait for it during a suspend, as for a paused process.
    pub(super) queues_frames: bool,
    /// The runtime directory can be written to.
    pub(super) disk: bool,
    /// For each sender: since when its frames have arrived without a gap, and its last send time.
    pub(super) heard: Vec<(u64, u64)>,
    /// The (group, ticket) of scripts that were due to end during a suspend.
    pub(super) postponed: Vec<(usize, u64)>,
}

impl SimMachine {
    /// Whether it is powered on and not suspended.
    pub(super) fn runs(&self) -> bool {
        self.on && self.suspended.is_none()
    }

    /// Whether nothing runs on this machine, so that an operator could confirm it dead.
    pub(super) fn is_idle(&self) -> bool {
        !self.on || self.exited && !self.services.iter().any(SimService::is_there)
    }
}
