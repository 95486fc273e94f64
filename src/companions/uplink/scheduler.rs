//! The uplink loop: it tests each uplink when it is due, routes packets through the best one that
//! works, and reports to the engine.
use super::choice::{UplinkHealth, choose};
use super::local_route::{NextHop, NextHop6};
use super::probe::{UplinkCheck, UplinkResult};
use super::routing::UplinkRouter;
use super::verdict::UplinkVerdict;
use latido_api::history::Record;
use latido_api::{Client, ClientError, ControlRequest, Order, UplinkSettings, UplinkState};
use latido_config::{UPLINK_CONDITION, Uplink};
use latido_core::io::Phase;
use latido_messages::{Message, MessageTable, msg};
use latido_platform::netlink::{NetlinkMonitor, NetlinkSocket};
use latido_platform::process::wait_readable;
use latido_platform::{thread, uplink_routes};
use std::net::{IpAddr, Ipv4Addr};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant};

/// Interval for reading interfaces and routes, and for reporting to the engine.
const REFRESH_INTERVAL: Duration = Duration::from_secs(1);
/// Stack size of each thread, in bytes.
const STACK_BYTES: usize = 128 << 10;
/// The engine's limit for the text of an event, in characters.
const EVENT_MAX: usize = 600;
/// How long to wait for further netlink events after the first.
const DEBOUNCE: Duration = Duration::from_millis(20);

/// The configuration and state of one uplink.
pub(super) struct UplinkSlot {
    pub(super) uplink: Uplink,
    /// `None` if the interface, its address or its router is missing; see `why`.
    pub(super) next_hop: Option<NextHop>,
    pub(super) next_hop6: Option<NextHop6>,
    /// The router's last known MAC address. Only set if the interface is shared.
    pub(super) router_mac: Option<[u8; 6]>,
    pub(super) health: UplinkHealth,
    /// Why the uplink is down, or which host replied.
    pub(super) why: Message,
    /// Why the uplink cannot be probed.
    probe_error: Option<Message>,
    /// rp_filter would drop the replies to probes.
    drops_replies: bool,
    next: Instant,
    probing: bool,
    /// Incremented when the next hop changes, so that results of earlier probes are ignored.
    generation: u64,
    pub(super) last_responder: Option<Ipv4Addr>,
    echoes: bool,
}

impl UplinkSlot {
    /// Updates the next hop. An error marks the uplink as down.
    pub(super) fn set_next_hop(&mut self, next_hop: Result<NextHop, Message>, now: Instant) {
        if let Err(why) = &next_hop {
            self.why.clone_from(why);
            self.health.fail(now);
        }
        let next_hop = next_hop.ok();
        if next_hop != self.next_hop {
            (self.generation, self.next, self.probe_error) = (self.generation + 1, now, None);
            if self.next_hop.is_none() {
                // The previous error no longer applies.
                self.why = msg!(uplink_untested);
            }
            (self.next_hop, self.router_mac) = (next_hop, None);
        }
    }

    /// Checks whether rp_filter drops the replies to probes, and logs it if so.
    pub(super) fn check_rp_filter(&mut self, socket: &mut NetlinkSocket) {
        let Uplink { name, interface, targets, dns, .. } = &self.uplink;
        let target = targets.iter().chain(dns).next().copied();
        let next_hop = self.next_hop.as_ref().zip(target);
        let drops_replies =
            next_hop.is_some_and(|(next_hop, to)| next_hop.drops_replies(socket, interface, to));
        if drops_replies == std::mem::replace(&mut self.drops_replies, drops_replies) {
            return;
        }
        self.probe_error = drops_replies.then(|| msg!(uplink_rp_filter, interface));
        if let Some(why) = &self.probe_error {
            println!("{name} cannot be tested: {why}");
        }
    }
}

/// A message from another thread to the loop.
enum UplinkEvent {
    /// An interface, a default route or a rule has changed.
    Link,
    /// A finished probe: the uplink's index, its generation at the start, and the result.
    Answer(usize, u64, UplinkResult),
}

/// The state of the companion.
pub(super) struct UplinkLoop {
    client: Client,
    pub(super) socket: NetlinkSocket,
    pub(super) slots: Vec<UplinkSlot>,
    /// The manually selected uplink.
    pub(super) by_hand: Option<usize>,
    pub(super) used: Option<usize>,
    pub(super) used_since: Instant,
    /// All uplinks were down at the last selection.
    pub(super) all_down: bool,
    verdict: UplinkVerdict,
    pub(super) router: UplinkRouter,
    sender: Sender<UplinkEvent>,
    events: Receiver<UplinkEvent>,
}

impl UplinkLoop {
    pub(super) fn new(client: Client, settings: UplinkSettings) -> std::io::Result<UplinkLoop> {
        let (sender, events) = channel();
        watch_netlink(sender.clone())?;
        let mut socket = NetlinkSocket::open()?;
        // After a restart, keep the previous selection until a better uplink passes its hold time.
        let adopted = uplink_routes::used(&mut socket)?.is_some();
        let now = Instant::now();
        let by_hand = settings.by_hand;
        let slot = |uplink: Uplink| UplinkSlot {
            health: UplinkHealth::new(&uplink, !adopted, now),
            uplink,
            next_hop: None,
            next_hop6: None,
            router_mac: None,
            why: msg!(uplink_untested),
            probe_error: None,
            drops_replies: false,
            next: now,
            probing: false,
            generation: 0,
            last_responder: None,
            echoes: false,
        };
        let slots: Vec<UplinkSlot> =
            settings.uplinks.into_iter().take(uplink_routes::WAYS_MAX).map(slot).collect();
        let mut uplink_loop = UplinkLoop {
            client,
            socket,
            by_hand: by_hand.and_then(|name| slots.iter().position(|it| it.uplink.name == name)),
            verdict: UplinkVerdict::new(slots.iter().map(|slot| &slot.uplink)),
            slots,
            used: None,
            used_since: now,
            all_down: false,
            router: UplinkRouter::default(),
            sender,
            events,
        };
        for index in uplink_loop.slots.len()..uplink_routes::WAYS_MAX {
            // Remove the routes of uplinks that are no longer configured.
            uplink_routes::set_route(&mut uplink_loop.socket, index, None)?;
        }
        uplink_loop.refresh();
        uplink_loop.used = uplink_loop.routed_uplink();
        Ok(uplink_loop)
    }

    /// The uplink that the kernel currently routes through.
    fn routed_uplink(&mut self) -> Option<usize> {
        // A documentation address (RFC 5737), which matches only the default route.
        let anywhere = IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1));
        let hop = match uplink_routes::used(&mut self.socket).ok()? {
            // Use our table, because a route lookup might return a VPN.
            Some(chosen) => (chosen.index()?, chosen.gateway()),
            None => self.socket.route_to(anywhere, None).ok()?.map(|it| (it.index, it.gateway))?,
        };
        let is_it = |next_hop: &NextHop| (next_hop.index, next_hop.gateway.map(IpAddr::V4)) == hop;
        self.slots.iter().position(|slot| slot.next_hop.as_ref().is_some_and(is_it))
    }

    /// Reads the interfaces, then probes and reports until the next refresh is due.
    pub(super) fn run_once(&mut self) -> Result<(), ClientError> {
        self.refresh();
        self.select()?;
        self.send_report()?;
        let end = Instant::now() + REFRESH_INTERVAL;
        loop {
            let now = Instant::now();
            if now >= end {
                return Ok(());
            }
            self.start_due_probes(now);
            let idle = |slot: &&UplinkSlot| {
                !slot.probing && !slot.drops_replies && slot.next_hop.is_some()
            };
            let due = self.slots.iter().filter(idle);
            let until = due.map(|slot| slot.next).min().map_or(end, |due| due.min(end));
            match self.events.recv_timeout(until.saturating_duration_since(now)) {
                Ok(UplinkEvent::Link) => return Ok(()),
                Ok(UplinkEvent::Answer(index, generation, result)) => {
                    if self.record_result(index, generation, result) {
                        self.select()?;
                        self.send_report()?;
                    }
                }
                Err(_) => {}
            }
        }
    }

    fn start_due_probes(&mut self, now: Instant) {
        for (number, slot) in self.slots.iter_mut().enumerate() {
            let due = !slot.probing && !slot.drops_replies && slot.next <= now;
            let Some(next_hop) = slot.next_hop.clone().filter(|_| due) else { continue };
            slot.next = now + slot.uplink.every;
            let (uplink, mark, last_responder) =
                (slot.uplink.clone(), uplink_routes::table(number), slot.last_responder);
            let check = UplinkCheck { uplink, next_hop, mark, last_responder, echoes: slot.echoes };
            let (sender, generation) = (self.sender.clone(), slot.generation);
            let run = move || _ = sender.send(UplinkEvent::Answer(number, generation, check.run()));
            match thread::start("way", STACK_BYTES, run) {
                Ok(_) => slot.probing = true,
                Err(error) => slot.probe_error = Some(msg!(uplink_no_thread, error)),
            }
        }
    }

    /// Records a probe result. Returns whether the uplink's state changed.
    fn record_result(&mut self, number: usize, generation: u64, result: UplinkResult) -> bool {
        let slot = &mut self.slots[number];
        slot.probing = false;
        if slot.generation != generation {
            return false;
        }
        let (success, text) = match result {
            UplinkResult::Good { responder, echoes } => {
                slot.last_responder = responder;
                slot.echoes |= echoes;
                (
                    true,
                    responder.map_or(Message::default(), |responder| {
                        msg!(uplink_answers, who = responder)
                    }),
                )
            }
            UplinkResult::Bad(why) => (false, why),
            UplinkResult::NotRun(why) => {
                if slot.probe_error.as_ref() != Some(&why) {
                    println!("{} cannot be tested: {why}", slot.uplink.name);
                }
                slot.probe_error = Some(why);
                return false;
            }
        };
        slot.probe_error = None;
        let changed = slot.health.count(success, Instant::now());
        // Keep the old text until enough results have changed the state.
        if changed || success == (slot.health.state == UplinkState::Up) {
            slot.why = text;
        }
        if changed {
            println!("{} is {}: {}", slot.uplink.name, slot.state_word(), slot.why);
        }
        changed
    }

    /// The uplinks' indices by preference, the manually selected one first.
    pub(super) fn order(&self) -> Vec<usize> {
        let others = (0..self.slots.len()).filter(|index| Some(*index) != self.by_hand);
        self.by_hand.into_iter().chain(others).collect()
    }

    /// Selects an uplink, updates the routes, and records any change as an event.
    fn select(&mut self) -> Result<(), ClientError> {
        let now = Instant::now();
        let health: Vec<UplinkHealth> = self.slots.iter().map(|it| it.health.clone()).collect();
        let chosen = choose(&health, &self.order(), self.used, now);
        let before = std::mem::replace(&mut self.used, chosen);
        for (number, slot) in self.slots.iter_mut().enumerate() {
            slot.health.set_used(chosen == Some(number), now);
        }
        self.apply_routes();
        if before != chosen {
            self.used_since = now;
        }
        let all_down = self.are_all_down();
        let lost = std::mem::replace(&mut self.all_down, all_down);
        if lost && !all_down {
            self.used_since = now;
        }
        let change_message = self.change_message(before, lost);
        let Some(text) = change_message else { return Ok(()) };
        println!("{text}");
        let event = Some(Record::saying("uplink", "notice", &text.one_line(EVENT_MAX)));
        match self.client.send(&ControlRequest { event, ..ControlRequest::of(Order::Note) }) {
            Ok(_) | Err(ClientError::Refused(_)) => Ok(()),
            Err(lost) => Err(lost),
        }
    }

    /// Updates the condition `uplink` and builds the report for the engine.
    fn report_request(&mut self) -> ControlRequest {
        let (lost, client) = (self.all_down.then(|| self.failure_reasons()), &mut self.client);
        self.verdict.update(lost.as_ref(), || serves(client), Instant::now());
        let mut messages = MessageTable::default();
        let uplinks = Some(self.report(&mut messages));
        let why = self.verdict.bad.as_ref().map(|why| messages.add(why));
        ControlRequest { uplinks, why, messages, ..ControlRequest::of(Order::Report) }.fitted()
    }

    /// Reports to the engine, and applies the manual selection in its reply.
    fn send_report(&mut self) -> Result<(), ClientError> {
        latido_api::companion::keep_alive();
        let request = self.report_request();
        let answer = self.client.send(&request)?;
        let wanted = answer.note;
        let wanted =
            wanted.and_then(|name| self.slots.iter().position(|it| it.uplink.name == name));
        if wanted != self.by_hand {
            self.by_hand = wanted;
            self.slots.iter_mut().for_each(|slot| slot.health.trust());
            self.select()?;
            let request = self.report_request();
            self.client.send(&request)?;
        }
        Ok(())
    }

    /// The problems that need an administrator.
    pub(super) fn problems(&self) -> Vec<Message> {
        let refused = self.router.refused.iter().flatten().cloned();
        let untestable = self.slots.iter().filter_map(|slot| {
            let why = slot.probe_error.as_ref()?;
            Some(msg!(uplink_untestable, name = slot.uplink.name, why))
        });
        // Outages shorter than `hold` are not reported.
        let lasts = |slot: &&UplinkSlot| {
            let UplinkHealth { state, since, .. } = &slot.health;
            *state == UplinkState::Down && since.elapsed() >= slot.uplink.hold
        };
        let failed = self
            .slots
            .iter()
            .filter(lasts)
            .map(|slot| msg!(uplink_down, name = slot.uplink.name, why = slot.why));
        refused.chain(untestable).chain(failed).collect()
    }
}

/// Whether a group that needs an uplink runs on this node.
fn serves(client: &mut Client) -> bool {
    let Ok(status) = client.status() else { return false };
    let conditions = status.conditions.iter().filter(|it| it.name == UPLINK_CONDITION);
    let dependents: Vec<&String> = conditions.flat_map(|it| &it.needed_by).collect();
    status.groups.iter().any(|it| it.local != Phase::Stopped && dependents.contains(&&it.name))
}

/// Starts a thread that reports changes of interfaces, default routes and rules.
fn watch_netlink(sender: Sender<UplinkEvent>) -> std::io::Result<()> {
    let mut monitor = NetlinkMonitor::routing()?;
    thread::start("links", STACK_BYTES, move || {
        loop {
            wait_readable(&[Some(monitor.fd())], None);
            std::thread::sleep(DEBOUNCE);
            let changed = std::iter::from_fn(|| monitor.next()).count() > 0;
            if changed && sender.send(UplinkEvent::Link).is_err() {
                return;
            }
        }
    })?;
    Ok(())
}
