//! Upkeep of addresses: they are kept alive, announced, and where they belong — and withdrawn when
//! the engine no longer vouches for their group.
//!
//! What somebody takes away is put back as soon as the kernel tells of it, but never after a stop
//! and never without a right: a stop removes an address from the list and from the machine under
//! the group's lock, and under the same lock every renewal first looks whether the engine vouches
//! for the group now. While a group is being stopped nothing of it is put back, announced or
//! defended either, although the engine vouches for it until the stop is done. What slips between
//! that look and the kernel's answer (a thread that was not scheduled for so long) is silenced by
//! the lease gate, and removed in the next turn.
use super::address::{AddressPlan, lifetime};
use super::claim::{self, RivalClaim};
use super::events::{kernel_error, log_error, log_warning};
use super::held_address::{HeldAddress, Missing, NEVER, REFRESH, culprit};
use super::leftover::Leftovers;
use super::listeners::{HeardFrame, Listeners};
use super::neighbour_check::NeighbourCheck;
use super::recover::RepeatedFailure;
use super::status::ResourceTable;
use super::sync_hooks::DataHook;
use super::{Resources, announce};
use latido_config::Rule;
use latido_core::id::GroupId;
use latido_core::limits::GROUPS_MAX;
use latido_messages::{Message, msg};
use latido_platform::gate::{Cover, Ungated};
use latido_platform::neighbour::AddressHolder;
use latido_platform::netlink::{Interface, NetChange, NetlinkMonitor, NetlinkSocket};
use latido_platform::process::{ProcessGroup, Wake, wait_readable};
use latido_platform::thread::lock;
use latido_platform::{clock, packet};
use log::info;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

/// How often the vouching is looked at again after it has ended, in microseconds.
const RECHECK: u64 = 20_000;
/// The lease gate comes to a new interface within some milliseconds. All other addresses wait
/// for it as well.
const GATE_WAIT: Duration = Duration::from_millis(100);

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
    names: Vec<String>,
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
    announce: AtomicU32,
    /// Groups that are to be stopped, or are stopped: one bit each.
    stopping: AtomicU32,
    /// The other node of a pair is heard, and hears us.
    heard: AtomicBool,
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
    quit: AtomicBool,
    wake: Wake,
}

impl ResourcesShared {
    pub(super) fn new(
        groups: &[latido_config::GroupConfig],
        rule: Rule,
        vouch: Arc<[AtomicU64]>,
    ) -> io::Result<Self> {
        let packets = packet::PacketSocket::sender()
            .inspect_err(|error| {
                crate::logging::log_node_event(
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
            quit: AtomicBool::new(false),
            wake: Wake::new()?,
        })
    }

    /// The engine vouches for the group now.
    pub(super) fn vouched(&self, group: usize) -> bool {
        clock::now().micros() < self.vouched_until(group)
    }

    fn vouched_until(&self, group: usize) -> u64 {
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
    fn look_at(&self, until: u64) -> u64 {
        let silenced = self.silenced.get().is_some_and(|ungated| ungated.list().is_empty());
        if silenced { NEVER } else { until }
    }

    fn is_stopping(&self, group: usize) -> bool {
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

/// The keeper's thread.
pub(super) struct AddressKeeper {
    shared: Arc<ResourcesShared>,
    socket: NetlinkSocket,
    monitor: NetlinkMonitor,
    listeners: Listeners,
    /// Ethernet addresses of this machine, once they were asked for in this turn.
    macs: Option<Vec<[u8; 6]>>,
    /// The gate did not come in time: nobody waits for it again in this turn.
    gate_late: bool,
}

impl AddressKeeper {
    pub(super) fn new(shared: Arc<ResourcesShared>) -> io::Result<Self> {
        let (socket, monitor) = (NetlinkSocket::open()?, NetlinkMonitor::open()?);
        let listeners = Listeners::default();
        Ok(AddressKeeper { shared, socket, monitor, listeners, macs: None, gate_late: false })
    }

    pub(super) fn run(&mut self) {
        use rustix::fd::AsFd;
        while !self.shared.quit.load(Ordering::Acquire) {
            let (next, sockets) = self.turn();
            // Our own changes are among them: read here, they wake nobody.
            if self.read_monitor() {
                continue;
            }
            let limit = match next {
                NEVER => None,
                next => Some(Duration::from_micros(next.saturating_sub(clock::now().micros()))),
            };
            let mut fds = vec![Some(self.shared.wake.as_fd()), Some(self.monitor.fd())];
            fds.extend(sockets.iter().map(|socket| Some(socket.as_fd())));
            wait_readable(&fds, limit);
            self.shared.wake.clear();
            self.read_monitor();
        }
    }

    /// Does what is due; returns when the next thing is, and what else may bring something.
    fn turn(&mut self) -> (u64, Vec<Arc<packet::PacketSocket>>) {
        let shared = Arc::clone(&self.shared);
        let announce = shared.announce.swap(0, Ordering::AcqRel);
        let heard = self.listeners.read(clock::now().micros());
        let (mut next, mut wanted) = (NEVER, Vec::new());
        (self.gate_late, self.macs) = (false, None);
        for (index, group) in shared.groups.iter().enumerate() {
            let mut all = lock(group);
            for held in all.iter_mut() {
                give_way();
                let now = clock::now().micros();
                let until = shared.vouched_until(index);
                if announce & (1 << index) != 0 {
                    held.teach(now);
                }
                let name = &shared.names[index];
                if now >= until {
                    next = next.min(self.withdraw(name, held, now));
                    continue;
                }
                if shared.is_stopping(index) {
                    next = next.min(self.last_renewals(name, held, now)).min(shared.look_at(until));
                    continue;
                }
                self.keep(name, held, now);
                if let Some(claim) = self.defend(name, held, &heard, now)
                    && let Some(referee) = shared.referee.get()
                    && let (Some(group), Some(ours)) = (GroupId::new(index), held.plan.link.mac)
                {
                    let address = held.plan.address.address;
                    let holder = AddressHolder { address, mac: claim.mac, sender: claim.mac };
                    let heard = shared.heard.load(Ordering::Relaxed);
                    let interface = held.plan.lan.index;
                    referee(AddressConflict { group, interface, ours, holder, heard });
                }
                self.check(name, held, &heard, now);
                next = next.min(held.next()).min(shared.look_at(until));
                wanted.extend(held.wanted());
            }
        }
        let now = clock::now().micros();
        self.listeners.listen(wanted, now);
        (next.min(self.listeners.next(now)), self.listeners.sockets(now))
    }

    /// What is still there stays until the stop comes to it; returns when to renew it again.
    fn last_renewals(&mut self, group: &str, held: &mut HeldAddress, now: u64) -> u64 {
        held.be_silent();
        if now >= held.refresh_at {
            held.refresh_at = now + REFRESH;
            if held.missing.is_none()
                && !held.moved
                && let Err(error) = held.plan.put(&mut self.socket)
                && held.complain(now)
            {
                log_error(group, &kernel_error(error));
            }
        }
        held.refresh_at
    }

    /// Renews, puts back and announces what is due.
    fn keep(&mut self, group: &str, held: &mut HeldAddress, now: u64) {
        // The kernel drops IPv6 addresses of an interface that is off.
        let waits = !held.up && held.plan.address.address.is_ipv6();
        if (held.missing.is_some() || now >= held.refresh_at) && !waits {
            held.refresh_at = now + REFRESH;
            match self.refresh(held) {
                Ok(()) => put_back(group, held, now),
                Err(why) => {
                    if self.gate_late {
                        held.refresh_at = now + RECHECK;
                    }
                    let gone = held.moved && !self.gate_late;
                    let again = gone && std::mem::replace(&mut held.said_gone, true);
                    if !again && (gone || held.complain(now)) {
                        log_error(&held.label(group), &msg!(address_not_renewed, why));
                    }
                }
            }
        } else if waits {
            held.refresh_at = now + REFRESH;
        }
        if now >= held.announce_at {
            if held.missing.is_none() {
                self.announce(group, held);
            }
            let heard = self.shared.heard.load(Ordering::Relaxed);
            held.announced(now, self.shared.rule == Rule::AssumeDead && !heard);
        }
    }

    /// Renews the lifetime; follows an interface that was made anew under the same name.
    fn refresh(&mut self, held: &mut HeldAddress) -> Result<(), Message> {
        if !held.moved {
            if held.off {
                let index = held.plan.address.index;
                self.socket.set_up(index, true).map_err(kernel_error)?;
                held.off = false;
            }
            let error = match held.plan.put(&mut self.socket) {
                Ok(()) => return Ok(()),
                Err(error) => error,
            };
            let there = self.socket.link_by_index(held.plan.address.index);
            if !matches!(there, Ok(None)) {
                return Err(kernel_error(error));
            }
        }
        self.follow(held)?;
        held.plan.put(&mut self.socket).map_err(kernel_error)
    }

    /// Finds the interface of an address anew; it returns gated or not at all.
    fn follow(&mut self, held: &mut HeldAddress) -> Result<(), Message> {
        held.moved = true;
        held.missing.get_or_insert(Missing::InterfaceGone);
        let name = &held.plan.lan.name;
        let lan = match self.socket.link(name).map_err(kernel_error)? {
            Some(lan) if lan.up => lan,
            Some(_) => return Err(msg!(address_its_interface_off, name)),
            None => return Err(msg!(address_its_interface_gone, name)),
        };
        let (link, _) = {
            let (wanted, former) = (&held.plan.wanted, Some(&held.plan.link));
            AddressPlan::carrier_on(&mut self.socket, wanted, &lan, former)?
        };
        if let Some(cover) = self.shared.cover.get()
            && (self.gate_late || !cover.wait(GATE_WAIT))
        {
            self.gate_late = true;
            return Err(msg!(address_gate_pending, name = link.name));
        }
        let mut plan = held.plan.clone();
        plan.address.index = link.index;
        plan.address.lifetime = lifetime(plan.address.address);
        (plan.link, plan.lan) = (link, lan);
        held.move_to(plan);
        Ok(())
    }

    /// Removes an address that nobody vouches for; returns when to look again.
    fn withdraw(&mut self, group: &str, held: &mut HeldAddress, now: u64) -> u64 {
        if held.missing != Some(Missing::Withdrawn) {
            held.be_silent();
            match self.socket.delete_address(&held.plan.address) {
                Ok(_) => {
                    held.missing = Some(Missing::Withdrawn);
                    log_warning(
                        &held.label(group),
                        &msg!(address_withdrawn, name = held.plan.lan.name),
                    );
                }
                Err(error) if held.complain(now) => {
                    log_error(group, &msg!(address_not_withdrawn, error = kernel_error(error)));
                }
                Err(_) => {}
            }
        }
        now + RECHECK
    }

    fn announce(&mut self, group: &str, held: &mut HeldAddress) {
        let (index, ip) = (held.plan.address.index, held.plan.address.address);
        let Some(link) = self.ethernet(index) else { return };
        let (Some(packets), Some(mac)) = (&self.shared.packets, link.mac) else { return };
        if let Err(error) = announce::send(packets, index, mac, ip, &mut self.socket)
            && held.complain(clock::now().micros())
        {
            log_warning(
                &held.label(group),
                &msg!(address_not_announced_on, name = link.name, error),
            );
        }
    }

    /// An interface with ARP. Its Ethernet address may have changed since it was last looked at
    /// (bonding), or it may have gone.
    fn ethernet(&mut self, index: u32) -> Option<Interface> {
        let link = self.socket.link_by_index(index).ok().flatten();
        link.filter(|link| !link.no_arp && !link.loopback && link.mac.is_some())
    }

    /// Answers whoever says to have the address.
    fn defend(
        &mut self,
        group: &str,
        held: &mut HeldAddress,
        heard: &[HeardFrame],
        now: u64,
    ) -> Option<RivalClaim> {
        let lan = held.plan.lan.index;
        for heard in heard.iter().filter(|_| held.listens) {
            let HeardFrame::Holder(index, holder) = heard else { continue };
            let (socket, macs) = (&mut self.socket, &mut self.macs);
            let ours = |mac| {
                let all = || {
                    let links = socket.links().unwrap_or_default();
                    links.into_iter().filter_map(|link| link.mac).collect()
                };
                macs.get_or_insert_with(all).contains(&mac)
            };
            if *index == lan && held.claims.hear(&held.plan, *holder, ours) {
                self.listeners.rest(lan, now);
            }
        }
        held.listens = true;
        let claim = held.claims.due(now)?;
        let heard = self.shared.heard.load(Ordering::Relaxed);
        let text = claim::meaning(claim, &held.plan, self.shared.rule, heard);
        log_warning(&held.label(group), &text);
        if held.missing.is_none() {
            self.announce(group, held);
            // Whom the claim has misled is to be told by more than that.
            held.check_wanted = true;
        }
        Some(claim)
    }

    /// Asks the neighbours whether they have learnt where the address is.
    fn check(&mut self, group: &str, held: &mut HeldAddress, heard: &[HeardFrame], now: u64) {
        let ready = held.carrier && held.missing.is_none();
        if held.check_wanted && ready {
            held.check_wanted = false;
            if let Some(mac) = self.ethernet(held.plan.address.index).and_then(|link| link.mac)
                && held.plan.wanted.announcing.check
            {
                // Its first question waits for the next turn: by then the answer will be heard.
                held.check = NeighbourCheck::begin(&mut self.socket, &held.plan, mac, now);
                return;
            }
        }
        let (Some(check), Some(packets)) = (&mut held.check, &self.shared.packets) else { return };
        for learnt in check.turn(packets, heard, now) {
            let address = held.plan.address.address;
            match learnt.told(address) {
                (true, text) => log_warning(&format!("{group}/{address}"), &text),
                (false, text) => info!(target: "resource", "{group}/{address}: {text}"),
            }
        }
        if check.is_over() {
            held.check = None;
        }
    }

    /// Notes what changed; returns whether something is to be done about it.
    fn read_monitor(&mut self) -> bool {
        let shared = Arc::clone(&self.shared);
        let mut any = false;
        while let Some(change) = self.monitor.next() {
            for group in &shared.groups {
                for held in lock(group).iter_mut() {
                    any |= self.note(held, change);
                }
            }
        }
        any
    }

    fn note(&mut self, held: &mut HeldAddress, change: NetChange) -> bool {
        let (ours, lan) = (held.plan.address.index, held.plan.lan.index);
        match change {
            NetChange::Address { index, address, added: false, by, .. }
                if index == ours
                    && address == held.plan.address.address
                    && held.missing.is_none() =>
            {
                // It may be the echo of an earlier stop: look.
                let there = self
                    .socket
                    .addresses()
                    .is_ok_and(|all| all.iter().any(|a| a.index == index && a.address == address));
                if !there {
                    held.missing = Some(Missing::Taken(by));
                }
                !there
            }
            NetChange::Link { index, gone: true, .. } if index == ours || index == lan => {
                held.moved = true;
                if held.missing != Some(Missing::Withdrawn) {
                    held.missing = Some(Missing::InterfaceGone);
                }
                // If only the one with the virtual MAC has gone, it is made anew at once.
                index != lan
            }
            NetChange::Link { index, .. } if index == ours && ours != lan => {
                // What is noted with it may have changed, too.
                let Ok(Some(link)) = self.socket.link_by_index(ours) else { return false };
                held.off = !link.up;
                held.plan.link = link;
                if held.off {
                    held.missing.get_or_insert(Missing::SwitchedOff);
                }
                held.off && held.up
            }
            NetChange::Link { index, carrier, name, up, .. } if index == lan => {
                let back = carrier && !held.carrier;
                let on = up && !held.up;
                (held.carrier, held.up) = (carrier, up);
                if back {
                    info!(target: "resource", "{name} has a carrier again: {} is announced",
                        held.plan.address.address);
                    held.teach(clock::now().micros());
                }
                if on {
                    held.refresh_at = 0;
                }
                back || on || (up && held.moved)
            }
            NetChange::Link { name, up: true, .. } => {
                let again = held.moved && name.as_str() == held.plan.lan.name;
                held.up |= again;
                again
            }
            NetChange::Overrun => {
                held.refresh_at = 0;
                true
            }
            _ => false,
        }
    }
}

/// After each address: the engine has the same real-time priority, and its heartbeat must not wait
/// for hundreds of them.
pub(super) fn give_way() {
    std::thread::yield_now();
}

/// Says why an address was put back, if it was.
fn put_back(group: &str, held: &mut HeldAddress, now: u64) {
    let Some(missing) = held.missing.take() else { return };
    let (label, name) = (&held.label(group), held.plan.lan.name.clone());
    held.unsaid += 1;
    match missing {
        Missing::Withdrawn => log_warning(label, &msg!(address_vouched_again)),
        Missing::InterfaceGone => {
            let virtual_mac = held.plan.wanted.virtual_mac.is_some();
            log_warning(label, &msg!(address_interface_back, name, virtual_mac));
            held.teach(now);
        }
        Missing::SwitchedOff if held.complain(now) => {
            log_warning(label, &msg!(address_mac_switched_on, name))
        }
        Missing::Taken(by) if held.complain(now) => {
            let times = std::mem::take(&mut held.unsaid);
            log_warning(label, &msg!(address_taken, name, times, by = culprit(by)));
        }
        Missing::SwitchedOff | Missing::Taken(_) => {}
    }
    held.announce_anew(now);
}
