//! The state that the groups' workers and the address keeper share.
use super::held_address::{HeldAddress, NEVER};
use super::leftover::Leftovers;
use super::own_address::ExpectedAddresses;
use super::recover::RepeatedFailure;
use super::sync_hooks::DataHook;
use super::{Resources, WorkerSlots};
use latido_config::Rule;
use latido_core::id::GroupId;
use latido_core::limits::GROUPS_MAX;
use latido_driver::state::ResourceTable;
use latido_messages::msg;
use latido_platform::gate::{Cover, Ungated};
use latido_platform::neighbour::AddressHolder;
use latido_platform::process::{ProcessGroup, Wake};
use latido_platform::{clock, packet};
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

const _: () = assert!(GROUPS_MAX <= u32::BITS as usize, "one bit for each group");

/// Another machine's claim to an address that is in service here.
#[derive(Clone, Copy, Debug)]
pub struct AddressConflict {
    /// The address's group.
    pub group: GroupId,
    /// The index of the interface that received the claim.
    pub interface: u32,
    /// The MAC address that serves it here.
    pub ours: [u8; 6],
    /// The claim.
    pub holder: AddressHolder,
    /// The peer is in contact, so the claim came from a third machine.
    pub heard: bool,
}

/// Called for a conflict, at most every ten seconds per address.
pub(super) type ConflictFn = Box<dyn Fn(AddressConflict) + Send + Sync>;

/// Called when a resource fails repeatedly.
pub(super) type FailureFn = Box<dyn Fn(RepeatedFailure) + Send + Sync>;
type HealthFn = Box<dyn Fn(GroupId, latido_core::health::LocalHealth) + Send + Sync>;

/// The state shared by the workers and the keeper. A group's lock is held while its addresses
/// change, so that a renewal cannot restore an address that a stop has just removed.
pub(super) struct ResourcesShared {
    pub(super) groups: Vec<Mutex<Vec<HeldAddress>>>,
    pub(super) names: Vec<String>,
    pub(super) rule: Rule,
    deadlines: Arc<[AtomicU64]>,
    /// When each group's lease expires, in µs of CLOCK_BOOTTIME, or [`NEVER`] if the group has no
    /// lease.
    leases: Vec<AtomicU64>,
    /// The published status of each resource.
    pub(super) board: ResourceTable,
    /// `latido maintenance on`: failures are detected, but not recovered.
    maintained: AtomicBool,
    /// Additional environment variables for scripts.
    pub(super) environment: OnceLock<Vec<(String, String)>>,
    pub(super) listener: OnceLock<FailureFn>,
    /// Called when a group's health changes.
    pub(super) health_listener: OnceLock<HealthFn>,
    /// Distinguishes this daemon's processes from those of other daemons.
    tag: OnceLock<String>,
    pub(super) announce: AtomicU32,
    /// A bit mask of the groups that are stopped or due to be stopped.
    stopping: AtomicU32,
    /// The two nodes of a pair hear each other.
    pub(super) heard: AtomicBool,
    /// The lease gate, if there is one.
    pub(super) cover: OnceLock<Cover>,
    /// The interfaces that the lease gate could not cover. If this is set and empty, the gate
    /// blocks every address as soon as its group's ownership deadline passes.
    silenced: OnceLock<Ungated>,
    pub(super) on_conflict: OnceLock<ConflictFn>,
    /// Each group's currently running script.
    pub(super) scripts: Vec<ProcessGroup>,
    /// The directory for the output of services that outlive their scripts.
    pub(super) outputs: OnceLock<PathBuf>,
    /// Resources of an earlier configuration that must be stopped.
    pub(super) leftovers: OnceLock<Arc<Leftovers>>,
    /// The hook for file sync.
    pub(super) carrier: OnceLock<DataHook>,
    pub(super) balancer: OnceLock<Arc<latido_balance::Balancer>>,
    /// Sends announcements and probes; `None` without permission.
    pub(super) packets: Option<packet::PacketSocket>,
    /// The interfaces on which floating addresses wait for the machine's own.
    pub(super) expected: ExpectedAddresses,
    /// The order of the addresses on their interfaces is to be checked.
    pub(super) check_order: AtomicBool,
    /// Bit sets of the groups with a suspended address, and of those with an address that was added
    /// again since their worker last checked.
    suspended: AtomicU32,
    resumed: AtomicU32,
    pub(super) workers: OnceLock<Vec<Arc<WorkerSlots>>>,
    pub(super) quit: AtomicBool,
    pub(super) wake: Wake,
}

impl ResourcesShared {
    pub(super) fn new(
        groups: &[latido_config::GroupConfig],
        rule: Rule,
        deadlines: Arc<[AtomicU64]>,
    ) -> io::Result<Self> {
        let packets = packet::PacketSocket::sender()
            .inspect_err(|error| {
                latido_api::event_log::log_node_event(
                    latido_api::Level::Error,
                    msg!(address_no_packet_socket, error),
                );
            })
            .ok();
        Ok(ResourcesShared {
            packets,
            groups: groups.iter().map(|g| Vec::with_capacity(g.resources.len()).into()).collect(),
            names: groups.iter().map(|group| group.name.clone()).collect(),
            rule,
            deadlines,
            leases: groups.iter().map(|_| AtomicU64::new(NEVER)).collect(),
            board: ResourceTable::new(groups),
            maintained: AtomicBool::new(false),
            environment: OnceLock::new(),
            listener: OnceLock::new(),
            health_listener: OnceLock::new(),
            tag: OnceLock::new(),
            announce: AtomicU32::new(0),
            stopping: AtomicU32::new(0),
            heard: AtomicBool::new(false),
            cover: OnceLock::new(),
            silenced: OnceLock::new(),
            on_conflict: OnceLock::new(),
            outputs: OnceLock::new(),
            leftovers: OnceLock::new(),
            carrier: OnceLock::new(),
            balancer: OnceLock::new(),
            scripts: groups.iter().map(|_| ProcessGroup::default()).collect(),
            expected: ExpectedAddresses::default(),
            check_order: AtomicBool::new(false),
            suspended: AtomicU32::new(0),
            resumed: AtomicU32::new(0),
            workers: OnceLock::new(),
            quit: AtomicBool::new(false),
            wake: Wake::new()?,
        })
    }

    /// Whether the engine's ownership deadline for the group is still in the future.
    pub(super) fn is_within_deadline(&self, group: usize) -> bool {
        clock::now().micros() < self.vouched_until(group)
    }

    pub(super) fn vouched_until(&self, group: usize) -> u64 {
        self.deadlines.get(group).map_or(0, |until| until.load(Ordering::Relaxed))
    }

    /// When the lease of a group ends, if there is one.
    pub(super) fn lease_until(&self, group: usize) -> Option<u64> {
        let until = self.leases.get(group)?.load(Ordering::Relaxed);
        (until != NEVER).then_some(until)
    }

    pub(super) fn set_lease(&self, group: usize, until: u64) {
        if let Some(lease) = self.leases.get(group) {
            lease.store(until, Ordering::Relaxed);
        }
    }

    pub(super) fn is_maintained(&self) -> bool {
        self.maintained.load(Ordering::Relaxed)
    }

    pub(super) fn set_maintained(&self, maintained: bool) {
        self.maintained.store(maintained, Ordering::Relaxed);
    }

    /// Reports the beginning or the end of repeated failures.
    pub(super) fn report_problem(&self, problem: RepeatedFailure) {
        if let Some(listener) = self.listener.get() {
            listener(problem);
        }
    }

    pub(super) fn tag(&self) -> &str {
        self.tag.get().map_or("latido", String::as_str)
    }

    pub(super) fn set_tag(&self, tag: String) {
        let _ = self.tag.set(tag);
    }

    /// Wakes the address keeper.
    pub(super) fn kick(&self) {
        self.wake.set();
    }

    pub(super) fn announce_again(&self, group: usize) {
        self.announce.fetch_or(1 << group, Ordering::AcqRel);
        self.wake.set();
    }

    /// Sets whether the group is due to be stopped. The mark remains until the next start or probe.
    pub(super) fn set_stopping(&self, group: usize, stopping: bool) {
        let bit = 1 << group;
        if stopping {
            self.stopping.fetch_or(bit, Ordering::AcqRel);
        } else {
            self.stopping.fetch_and(!bit, Ordering::AcqRel);
        }
    }

    pub(super) fn set_heard(&self, heard: bool) {
        self.heard.store(heard, Ordering::Relaxed);
    }

    /// When to check the ownership deadline `until`. Behind the lease gate an expired address is
    /// already blocked, so its removal can wait for the next renewal.
    pub(super) fn deadline_check_at(&self, until: u64) -> u64 {
        let silenced = self.silenced.get().is_some_and(|ungated| ungated.list().is_empty());
        if silenced { NEVER } else { until }
    }

    /// Records whether an address of the group is suspended, and whether one was `added` anew.
    pub(super) fn note_suspension(&self, group: usize, suspended: bool, added: bool) {
        let (bit, changes) = (1 << group, self.is_suspended(group) != suspended);
        if added || changes && !suspended {
            self.resumed.fetch_or(bit, Ordering::AcqRel);
        }
        if changes {
            self.suspended.fetch_xor(bit, Ordering::AcqRel);
        }
        let worker = self.workers.get().and_then(|workers| workers.get(group));
        worker.iter().filter(|_| added || changes).for_each(|worker| worker.wake.set());
    }

    pub(super) fn is_suspended(&self, group: usize) -> bool {
        self.suspended.load(Ordering::Acquire) >> group & 1 != 0
    }

    /// Whether an address was added anew since the last call.
    pub(super) fn take_resumed(&self, group: usize) -> bool {
        self.resumed.fetch_and(!(1 << group), Ordering::AcqRel) >> group & 1 != 0
    }

    pub(super) fn is_stopping(&self, group: usize) -> bool {
        self.stopping.load(Ordering::Acquire) >> group & 1 != 0
    }

    pub(super) fn quit(&self) {
        self.quit.store(true, Ordering::Release);
        self.wake.set();
    }
}

impl Resources {
    /// Declares that the lease gate covers all interfaces with floating addresses, except those in
    /// `ungated`, which may change later.
    pub fn trust_gate(&self, ungated: &Ungated) {
        let _ = self.shared.silenced.set(ungated.clone());
    }
}
