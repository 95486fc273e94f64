//! Upkeep of floating addresses: renewal, announcement and restoration, and their withdrawal when
//! the engine's ownership deadline for the group passes.
//!
//! A deleted address is restored as soon as the kernel reports the deletion, but only while this
//! node owns the group. A stop removes the address under the group's lock, and each renewal checks
//! the deadline under the same lock. While a group is stopping, its addresses are not restored,
//! announced or defended, although the deadline is still extended. If this thread stalls between
//! the check and the renewal, the lease gate blocks the address and the next turn removes it.
use super::address::{AddressPlan, lifetime};
use super::claim::{self, RivalClaim};
use super::events::{log_error, log_warning};
use super::held_address::{HeldAddress, Missing, NEVER, REFRESH, culprit};
use super::listeners::{HeardFrame, Listeners};
use super::neighbour_check::NeighbourCheck;
use super::shared::{AddressConflict, ResourcesShared};
use super::translations::end_translations;
use latido_config::Rule;
use latido_core::id::GroupId;
use latido_core::time::Instant;
use latido_messages::{Message, msg};
use latido_platform::announce;
use latido_platform::neighbour::AddressHolder;
use latido_platform::netlink::{IfAddress, Interface, NetlinkMonitor, NetlinkSocket};
use latido_platform::process::wait_readable;
use latido_platform::thread::lock;
use latido_platform::{clock, packet};
use log::info;
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// The interval for checking whether an expired deadline was extended, in microseconds.
const RECHECK: u64 = 20_000;
/// How long a network manager may take to remove all addresses of an interface, in microseconds.
const RESET: u64 = 1_000_000;
/// The time limit for attaching the lease gate to a new interface. It normally takes a few
/// milliseconds, and delays all other addresses.
const GATE_WAIT: Duration = Duration::from_millis(100);

/// The state of the thread that maintains the floating addresses.
pub(super) struct AddressKeeper {
    pub(super) shared: Arc<ResourcesShared>,
    pub(super) socket: NetlinkSocket,
    pub(super) monitor: NetlinkMonitor,
    listeners: Listeners,
    /// This machine's MAC addresses, cached for one turn.
    macs: Option<Vec<[u8; 6]>>,
    /// The wait for the gate timed out, and is not repeated in this turn.
    gate_late: bool,
    /// The interfaces to which no address may be added, cached for one turn.
    refused: Vec<u32>,
}

impl AddressKeeper {
    pub(super) fn new(shared: Arc<ResourcesShared>) -> io::Result<Self> {
        let (socket, monitor) = (NetlinkSocket::open()?, NetlinkMonitor::open()?);
        let listeners = Listeners::default();
        let (macs, gate_late, refused) = (None, false, Vec::new());
        Ok(AddressKeeper { shared, socket, monitor, listeners, macs, gate_late, refused })
    }

    pub(super) fn run(&mut self) {
        use rustix::fd::AsFd;
        while !self.shared.quit.load(Ordering::Acquire) {
            let (next, sockets) = self.turn();
            // Drain the events of our own changes, so that they cause no wake-up.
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

    /// Does the work that is due. Returns the next deadline and the sockets to poll.
    fn turn(&mut self) -> (u64, Vec<Arc<packet::PacketSocket>>) {
        let shared = Arc::clone(&self.shared);
        let announce = shared.announce.swap(0, Ordering::AcqRel);
        let heard = self.listeners.read(clock::now().micros());
        let (mut next, mut wanted) = (NEVER, Vec::new());
        (self.gate_late, self.macs) = (false, None);
        self.refused.clear();
        let out_of_order = self.out_of_order();
        for (index, group) in shared.groups.iter().enumerate() {
            let (mut all, mut added, mut withdrawn) = (lock(group), false, Vec::new());
            for held in all.iter_mut() {
                yield_to_engine();
                let now = clock::now().micros();
                let until = shared.vouched_until(index);
                if announce & (1 << index) != 0 {
                    held.announce_and_verify(now);
                }
                let name = &shared.names[index];
                if now >= until {
                    let was_here = held.missing != Some(Missing::Withdrawn);
                    next = next.min(self.withdraw(name, held, now));
                    // A gate silences them without ending them, in case the engine returns.
                    if was_here && shared.cover.get().is_none() {
                        withdrawn.push(held.plan.address.address);
                    }
                    continue;
                }
                if shared.is_stopping(index) {
                    next = next
                        .min(self.last_renewals(name, held, now))
                        .min(shared.deadline_check_at(until));
                    continue;
                }
                if let Some(interfaces) = &out_of_order {
                    added |= self.put_behind(name, held, interfaces);
                }
                self.keep(name, held, now);
                if let Some(claim) = self.defend(name, held, &heard, now)
                    && let Some(on_conflict) = shared.on_conflict.get()
                    && let (Some(group), Some(ours)) = (GroupId::new(index), held.plan.link.mac)
                {
                    let address = held.plan.address.address;
                    let holder = AddressHolder { address, mac: claim.mac, sender: claim.mac };
                    let heard = shared.heard.load(Ordering::Relaxed);
                    let interface = held.plan.lan.index;
                    on_conflict(AddressConflict { group, interface, ours, holder, heard });
                }
                self.check(name, held, &heard, now);
                next = next.min(held.next()).min(shared.deadline_check_at(until));
                wanted.extend(held.wanted());
            }
            let is_suspended =
                |it: &HeldAddress| it.missing == Some(Missing::Suspended) && !it.plan.wanted.spare;
            shared.note_suspension(index, all.iter().any(is_suspended), added);
            drop(all);
            end_translations(&shared.names[index], &withdrawn, &shared.board);
        }
        let now = clock::now().micros();
        self.listeners.listen(wanted, now);
        (next.min(self.listeners.next(now)), self.listeners.sockets(now))
    }

    /// Renews an address of a stopping group until the stop removes it. Returns the next renewal
    /// time.
    fn last_renewals(&mut self, group: &str, held: &mut HeldAddress, now: u64) -> u64 {
        held.stop_announcing();
        if now >= held.refresh_at {
            held.refresh_at = now + REFRESH;
            if held.missing.is_none()
                && !held.moved
                && let Err(error) = held.plan.put(&mut self.socket)
                && held.complain(now)
            {
                log_error(group, &error.message());
            }
        }
        held.refresh_at
    }

    /// Handles a change of the machine's own addresses: stops waiting for them, or reorders the
    /// floating address after them if it is on one of `interfaces`. Returns whether it was
    /// reordered.
    fn put_behind(&mut self, group: &str, held: &mut HeldAddress, interfaces: &[u32]) -> bool {
        let now = clock::now().micros();
        if held.missing == Some(Missing::Suspended) {
            held.refresh_at = 0;
        } else if held.removed_at > 0
            && now < held.removed_at + RESET
            && !held.moved
            && !self.may_add(held)
        {
            // The address was restored while the interface was being reset, so take it off again.
            self.suspend(group, held, now);
        }
        let address = &held.plan.address;
        if held.missing.is_some()
            || address.address.is_ipv6()
            || !interfaces.contains(&address.index)
        {
            return false;
        }
        // Delete the address, so that `promote_secondaries` makes the next one primary. `keep` then
        // adds ours again.
        held.refresh_at = 0;
        let removed = self.socket.delete_address(address).map_err(Message::from);
        removed.inspect_err(|why| log_error(group, why)).is_ok()
    }

    /// Whether a missing address may be added to its interface now.
    fn may_add(&mut self, held: &HeldAddress) -> bool {
        let lan = &held.plan.lan;
        // The test lists all addresses, so cache a refusal for the others on this interface.
        if self.refused.contains(&lan.index) {
            return false;
        }
        let since = Instant::from_micros(held.removed_at);
        let allowed = self.shared.expected.allow(&mut self.socket, lan, since);
        self.refused.extend((!allowed).then_some(lan.index));
        allowed
    }

    /// Takes the address off its interface, or keeps it off.
    fn suspend(&mut self, group: &str, held: &mut HeldAddress, now: u64) {
        held.refresh_at = now + REFRESH;
        if held.missing.replace(Missing::Suspended) == Some(Missing::Suspended) {
            return;
        }
        held.removed_at = now;
        held.stop_announcing();
        // If this fails, it expires within a second.
        let _ = self.socket.delete_address(&held.plan.address);
        let (name, carrier) = (&held.plan.lan.name, held.plan.lan.carrier);
        let why = msg!(address_suspended, name, carrier);
        info!(target: "resource", "{}: {why}", held.label(group));
    }

    /// Renews, suspends, restores or announces the address, as needed.
    fn keep(&mut self, group: &str, held: &mut HeldAddress, now: u64) {
        let waits = matches!(held.missing, None | Some(Missing::Suspended | Missing::Taken(_)));
        let is_due = now >= held.refresh_at || !waits;
        let has_carrier = held.plan.lan.carrier;
        if is_due && !held.moved && (!has_carrier || held.missing.is_some() && !self.may_add(held))
        {
            self.suspend(group, held, now);
        } else if is_due {
            held.refresh_at = now + REFRESH;
            match self.refresh(held) {
                Ok(true) => log_restored(group, held, now),
                Ok(false) => self.suspend(group, held, now),
                Err(why) => {
                    if self.gate_late {
                        held.refresh_at = now + RECHECK;
                    }
                    let gone = held.moved && !self.gate_late;
                    let again = gone && std::mem::replace(&mut held.removal_logged, true);
                    if !again && (gone || held.complain(now)) {
                        log_error(&held.label(group), &msg!(address_not_renewed, why));
                    }
                }
            }
        }
        if now >= held.announce_at {
            if held.missing.is_none() {
                self.announce(group, held);
            }
            let heard = self.shared.heard.load(Ordering::Relaxed);
            held.announced(now, self.shared.rule == Rule::AssumeDead && !heard);
        }
    }

    /// Renews the lifetime, and follows an interface that was recreated under the same name.
    /// Returns false if the address may not be added to the new interface yet.
    fn refresh(&mut self, held: &mut HeldAddress) -> Result<bool, Message> {
        if !held.moved {
            if held.off {
                let index = held.plan.address.index;
                self.socket.set_up(index, true)?;
                held.off = false;
            }
            let error = match held.plan.put(&mut self.socket) {
                Ok(()) => return Ok(true),
                Err(error) => error,
            };
            let there = self.socket.link_by_index(held.plan.address.index);
            if !matches!(there, Ok(None)) {
                return Err(error.message());
            }
        }
        self.follow(held)?;
        if !self.may_add(held) {
            return Ok(false);
        }
        held.plan.put(&mut self.socket).map(|()| true).map_err(Message::from)
    }

    /// Looks up the address's interface again. Fails if the lease gate does not cover it in time.
    fn follow(&mut self, held: &mut HeldAddress) -> Result<(), Message> {
        held.moved = true;
        held.missing.get_or_insert(Missing::InterfaceGone);
        let name = &held.plan.lan.name;
        let lan = match self.socket.link(name)? {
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

    /// Removes an address whose ownership deadline has passed. Returns when to check again.
    fn withdraw(&mut self, group: &str, held: &mut HeldAddress, now: u64) -> u64 {
        if held.missing != Some(Missing::Withdrawn) {
            held.stop_announcing();
            match self.socket.delete_address(&held.plan.address) {
                Ok(_) => {
                    held.missing = Some(Missing::Withdrawn);
                    log_warning(
                        &held.label(group),
                        &msg!(address_withdrawn, name = held.plan.lan.name),
                    );
                }
                Err(error) if held.complain(now) => {
                    log_error(group, &msg!(address_not_withdrawn, error = error.message()));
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

    /// The interface, if it exists and uses ARP. Not cached, because bonding can change its MAC
    /// address.
    fn ethernet(&mut self, index: u32) -> Option<Interface> {
        let link = self.socket.link_by_index(index).ok().flatten();
        link.filter(|link| !link.no_arp && !link.loopback && link.mac.is_some())
    }

    /// Answers other machines' claims to the address.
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
                self.listeners.pause_interface(lan, now);
            }
        }
        held.listens = true;
        let claim = held.claims.due(now)?;
        let heard = self.shared.heard.load(Ordering::Relaxed);
        let text = claim::meaning(claim, &held.plan, self.shared.rule, heard);
        log_warning(&held.label(group), &text);
        if held.missing.is_none() {
            self.announce(group, held);
            // An announcement may not correct all neighbours, so verify their ARP entries.
            held.check_wanted = true;
        }
        Some(claim)
    }

    /// Verifies that the neighbours have updated their ARP entries.
    fn check(&mut self, group: &str, held: &mut HeldAddress, heard: &[HeardFrame], now: u64) {
        let ready = held.plan.lan.carrier && held.missing.is_none();
        if held.check_wanted && ready {
            held.check_wanted = false;
            if let Some(mac) = self.ethernet(held.plan.address.index).and_then(|link| link.mac)
                && held.plan.wanted.announcing.check
            {
                // The first probe waits for the next turn, when the listener for its reply is open.
                held.check = NeighbourCheck::begin(&mut self.socket, &held.plan, mac, now);
                return;
            }
        }
        let (Some(check), Some(packets)) = (&mut held.check, &self.shared.packets) else { return };
        for learnt in check.turn(packets, heard, now) {
            let address = held.plan.address.address;
            match learnt.log_message(address) {
                (true, text) => log_warning(&format!("{group}/{address}"), &text),
                (false, text) => info!(target: "resource", "{group}/{address}: {text}"),
            }
        }
        if check.is_over() {
            held.check = None;
        }
    }
}

/// Gives the addresses a longer lifetime that ends before their deadline, because on a busy machine
/// the next engine can need more than a second to start. If the deadline is too near for that, they
/// get an ordinary renewal.
pub(super) fn prolong(shared: &ResourcesShared) {
    const SECOND: u64 = 1_000_000;
    let Ok(mut socket) = NetlinkSocket::open() else { return };
    for (index, group) in shared.groups.iter().enumerate() {
        for held in lock(group).iter_mut().filter(|it| it.missing.is_none() && !it.moved) {
            let now = clock::now().micros();
            let left = shared.vouched_until(index).saturating_sub(now);
            if left == 0 || shared.is_stopping(index) {
                break;
            }
            let seconds =
                u32::try_from(left / SECOND).unwrap_or(u32::MAX).clamp(1, IfAddress::RENEWED);
            let mut plan = held.plan.clone();
            plan.address.lifetime.valid = seconds;
            plan.address.lifetime.preferred *= seconds;
            if plan.put(&mut socket).is_ok() {
                held.refresh_at = now + u64::from(seconds - 1) * SECOND;
            }
        }
    }
}

/// Yields the CPU after each address. The engine has the same real-time priority, and its heartbeat
/// must not wait for hundreds of addresses.
pub(super) fn yield_to_engine() {
    std::thread::yield_now();
}

/// Logs why an address was restored, if it was missing.
fn log_restored(group: &str, held: &mut HeldAddress, now: u64) {
    let Some(missing) = held.missing.take() else { return };
    let (label, name) = (&held.label(group), held.plan.lan.name.clone());
    held.unlogged += u32::from(missing != Missing::Suspended);
    match missing {
        Missing::Suspended => {
            info!(target: "resource", "{label}: added on {name} again, and announced");
            held.announce_and_verify(now);
        }
        Missing::Withdrawn => log_warning(label, &msg!(address_vouched_again)),
        Missing::InterfaceGone => {
            let virtual_mac = held.plan.wanted.virtual_mac.is_some();
            log_warning(label, &msg!(address_interface_back, name, virtual_mac));
            held.announce_and_verify(now);
        }
        Missing::SwitchedOff if held.complain(now) => {
            log_warning(label, &msg!(address_mac_switched_on, name))
        }
        Missing::Taken(by) if held.complain(now) => {
            let times = std::mem::take(&mut held.unlogged);
            log_warning(label, &msg!(address_taken, name, times, by = culprit(by)));
        }
        Missing::SwitchedOff | Missing::Taken(_) => {}
    }
    held.announce_again(now);
}
