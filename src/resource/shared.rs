//! The state that the groups' workers and the address keeper share.
use super::held_address::{HeldAddress, NEVER};
use super::leftover::Leftovers;
use super::own_address::ExpectedAddresses;
use super::recover::RepeatedFailure;
use super::status::ResourceTable;
use super::sync_hooks::DataHook;
use super::{Resources, WorkerSlots};
use latido_config::Rule;
use latido_core::id::GroupId;
use latido_core::limits::GROUPS_MAX;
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

/// Another machine says that it has an address which is in service here.
#[derive(Clone, Copy, Debug)]
pub struct AddressConflict {
    /// Whose address.
    pub group: GroupId,
    /// The interface on which that was heard.
    pub interface: u32,
    /// The Ethernet address at which it is in service here.
    pub ours: [u8; 6],
    /// What was said.
    pub holder: AddressHolder,
    /// The other node is heard, so it was not that one.
    pub heard: bool,
}

/// Hears of such a thing, at most every ten seconds for an address.
pub(super) type ConflictFn = Box<dyn Fn(AddressConflict) + Send + Sync>;

/// Hears of resources that fail again and again.
pub(super) type FailureFn = Box<dyn Fn(RepeatedFailure) + Send + Sync>;
type HealthFn = Box<dyn Fn(GroupId, latido_core::health::LocalHealth) + Send + Sync>;

/// What the workers and the keeper share. A group's lock is held while its addresses are changed,
/// so that no renewal brings back what a stop has just removed.
pub(super) struct ResourcesShared {
    pub(super) groups: Vec<Mutex<Vec<HeldAddress>>>,
    pub(super) names: Vec<String>,
    pub(super) rule: Rule,
    vouch: Arc<[AtomicU64]>,
    /// When the lease of each group ends, in µs of CLOCK_BOOTTIME; [`NEVER`]: there is none.
    leases: Vec<AtomicU64>,
    /// What people are told of each resource.
    pub(super) board: ResourceTable,
    /// `latido maintenance on`: everything is watched, and nothing is done.
    maintained: AtomicBool,
    /// What scripts are told besides.
    pub(super) environment: OnceLock<Vec<(String, String)>>,
    /// Who is told of resources that fail again and again.
    pub(super) listener: OnceLock<FailureFn>,
    /// Hears whether each group is served.
    pub(super) health_listener: OnceLock<HealthFn>,
    /// By what this daemon's processes are told from another one's.
    tag: OnceLock<String>,
    pub(super) announce: AtomicU32,
    /// Groups that are to be stopped, or are stopped: one bit each.
    stopping: AtomicU32,
    /// The other node of a pair is heard, and hears us.
    pub(super) heard: AtomicBool,
    /// The lease gate, if there is one.
    pub(super) cover: OnceLock<Cover>,
    /// The interfaces that the lease gate could not cover. While this list is there and empty, the
    /// gate silences every address here as soon as nobody vouches for its group.
    silenced: OnceLock<Ungated>,
    /// Who is told of other machines that have an address of ours.
    pub(super) referee: OnceLock<ConflictFn>,
    /// The script of each group that runs now.
    pub(super) scripts: Vec<ProcessGroup>,
    /// Where the output of services goes that outlives their scripts.
    pub(super) outputs: OnceLock<PathBuf>,
    /// What a former configuration has left here.
    pub(super) leftovers: OnceLock<Arc<Leftovers>>,
    /// Who copies the groups' files.
    pub(super) carrier: OnceLock<DataHook>,
    pub(super) balancer: OnceLock<Arc<crate::balance::Balancer>>,
    /// Sends announcements and questions; `None`: not permitted.
    pub(super) packets: Option<packet::PacketSocket>,
    /// The interfaces on which floating addresses wait for the machine's own.
    pub(super) expected: ExpectedAddresses,
    /// The order of the addresses on their interfaces is to be checked.
    pub(super) check_order: AtomicBool,
    /// Groups with an address that is suspended, and those with one that was added anew since their
    /// worker last looked: one bit each.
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
        vouch: Arc<[AtomicU64]>,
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
            vouch,
            leases: groups.iter().map(|_| AtomicU64::new(NEVER)).collect(),
            board: ResourceTable::new(groups.iter().map(|group| group.resources.len())),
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
            referee: OnceLock::new(),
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

    /// The engine vouches for the group now.
    pub(super) fn vouched(&self, group: usize) -> bool {
        clock::now().micros() < self.vouched_until(group)
    }

    pub(super) fn vouched_until(&self, group: usize) -> u64 {
        self.vouch.get(group).map_or(0, |until| until.load(Ordering::Relaxed))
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

    /// Whether nothing is to be done about what fails.
    pub(super) fn is_maintained(&self) -> bool {
        self.maintained.load(Ordering::Relaxed)
    }

    pub(super) fn set_maintained(&self, maintained: bool) {
        self.maintained.store(maintained, Ordering::Relaxed);
    }

    /// Tells of a resource that fails again and again, or does not any more.
    pub(super) fn tell(&self, trouble: RepeatedFailure) {
        if let Some(listener) = self.listener.get() {
            listener(trouble);
        }
    }

    /// By what this daemon's processes are told from another one's.
    pub(super) fn tag(&self) -> &str {
        self.tag.get().map_or("latido", String::as_str)
    }

    pub(super) fn set_tag(&self, tag: String) {
        // The first one stays: an engine has one runtime directory.
        let _ = self.tag.set(tag);
    }

    /// Lets the keeper look at a change.
    pub(super) fn kick(&self) {
        self.wake.set();
    }

    pub(super) fn announce_again(&self, group: usize) {
        self.announce.fetch_or(1 << group, Ordering::AcqRel);
        self.wake.set();
    }

    /// `stopping`: the group is to be stopped. It stays marked until a start or a probe follows.
    pub(super) fn set_stopping(&self, group: usize, stopping: bool) {
        let bit = 1 << group;
        if stopping {
            self.stopping.fetch_or(bit, Ordering::AcqRel);
        } else {
            self.stopping.fetch_and(!bit, Ordering::AcqRel);
        }
    }

    /// The other node of a pair is heard both ways, or is not any more.
    pub(super) fn set_heard(&self, heard: bool) {
        self.heard.store(heard, Ordering::Relaxed);
    }

    /// When to look whether the engine still vouches, if it said so `until` then. Behind the lease
    /// gate an address whose time is over is silent already: the next renewal is soon enough to
    /// remove it.
    pub(super) fn look_at(&self, until: u64) -> u64 {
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
    /// The lease gate stands on every interface where the groups' addresses are served, but for
    /// those that this list will ever name.
    pub fn trust_gate(&self, ungated: &Ungated) {
        // A second word says the same.
        let _ = self.shared.silenced.set(ungated.clone());
    }
}
