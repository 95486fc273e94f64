//! The checks that a standby repeats against the floating addresses, as a client would. While no
//! standby sees them pass, the owner repeats those that it otherwise sends to `localhost`.
use super::address_holders::{OwnerIdentity, count_answers};
use super::conflict_watch::{ConflictVerdict, ConflictWatch};
use super::scheduler::CheckScheduler;
use crate::connect::TimedStream;
use crate::{CheckError, CheckLimit, RiseFall};
use latido_api::checks::OutsideTask;
use latido_api::health::HealthState;
use latido_api::report::Report;
use latido_api::{Client, ControlRequest, Order};
use latido_config::{Check, ServicePort, Transport};
use latido_messages::Message;
use latido_platform::netlink::NetlinkSocket;
use latido_platform::probe_traffic::ProbeTraffic;
use latido_platform::thread::lock;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// The interval between status readings, and between runs of a check that has just failed.
const POLL: Duration = Duration::from_secs(2);
/// How long a host in the LAN may take to answer a packet. That allows for one retransmission.
const LAN_REPLY: Duration = Duration::from_millis(1_500);
/// How long a probe is watched on the wire. It need only leave.
const ON_THE_WIRE: Duration = Duration::from_millis(300);
/// Above this loss of heartbeats, in parts per million, a check may fail for this node's own cable.
const LOSSY_PPM: u32 = 20_000;
/// A host must then answer this many pings in a row, each too quickly for a retransmission.
const LOSSY_PINGS: (usize, Duration) = (8, Duration::from_millis(500));

/// The daemon's status, shared by the threads.
pub(super) struct SharedStatus {
    client: Arc<Mutex<Client>>,
    last: Mutex<Option<(Instant, Arc<Report>)>>,
}

impl SharedStatus {
    pub(super) fn new(client: Arc<Mutex<Client>>) -> Arc<SharedStatus> {
        Arc::new(SharedStatus { client, last: Mutex::new(None) })
    }

    /// The status, at most `age` old. The main thread notices a lost connection.
    fn get(&self, age: Duration) -> Option<Arc<Report>> {
        let mut last = lock(&self.last);
        if last.as_ref().is_none_or(|(at, _)| at.elapsed() >= age) {
            *last = lock(&self.client).status().ok().map(|it| (Instant::now(), Arc::new(it)));
        }
        last.as_ref().map(|(_, report)| Arc::clone(report))
    }
}

/// An ownership that is being checked.
#[derive(Clone, PartialEq, Eq)]
struct OwnerTerm {
    count: u32,
    node: String,
    /// This node is the owner.
    is_own: bool,
}

/// One check, during one ownership.
#[derive(Default)]
struct CheckProgress {
    count: RiseFall,
    next: Option<Instant>,
    /// Its port has been probed.
    is_probed: bool,
    /// The last report was a failure or a closed port.
    is_reported: bool,
    /// A success has been reported.
    has_passed: bool,
}

struct OutsideLoop {
    task: OutsideTask,
    status: Arc<SharedStatus>,
    term: Option<OwnerTerm>,
    progress: Vec<CheckProgress>,
    conflicts: ConflictWatch,
    /// The checks that this node's own firewall stops.
    blocked: BTreeSet<usize>,
}

/// Repeats a group's checks until the process ends.
pub(super) fn start(scheduler: &CheckScheduler, task: OutsideTask, status: Arc<SharedStatus>) {
    let progress = task.checks.iter().map(|_| CheckProgress::default()).collect();
    let (conflicts, blocked) = Default::default();
    let mut round = OutsideLoop { task, status, term: None, progress, conflicts, blocked };
    scheduler.add((Duration::ZERO, POLL), move |_| {
        round.turn();
        Some(Instant::now() + POLL)
    });
}

impl OutsideLoop {
    /// The owner's term, if its own checks pass and this node must repeat them.
    fn owner_term(&self, report: &Report) -> Option<OwnerTerm> {
        let group = report.groups.iter().find(|group| group.name == self.task.group)?;
        let is_own = *group.owner.as_ref()? == report.node;
        let is_needed = !is_own || group.health.confirmed_by.is_empty();
        let serves = group.health.state == HealthState::Serving
            || ["outside", "address-conflict"].contains(&&*group.health.reason);
        let (count, node) = (group.term.count, group.term.node.clone());
        (is_needed && serves && group.able).then_some(OwnerTerm { count, node, is_own })
    }

    fn is_owner(&self) -> bool {
        self.term.as_ref().is_some_and(|term| term.is_own)
    }

    fn turn(&mut self) {
        let term = self.status.get(POLL / 2).and_then(|report| self.owner_term(&report));
        if std::mem::replace(&mut self.term, term) != self.term {
            (0..self.progress.len()).for_each(|index| self.reset(index));
            if std::mem::take(&mut self.conflicts).has_conflict() {
                self.report_conflict(ConflictVerdict::Ended);
            }
        }
        for index in 0..self.progress.len() {
            if self.term.is_some()
                && (!self.is_owner() || self.task.from_loopback.contains(&index))
                && self.progress[index].next.is_none_or(|at| Instant::now() >= at)
            {
                self.run(index);
            }
        }
        if self.term.is_some() && !self.is_owner() && self.conflicts.is_due() {
            let checks = self.task.checks.iter();
            let mut targets = Vec::from_iter(checks.filter_map(|(_, check)| self.target(check)));
            targets.sort_unstable();
            targets.dedup();
            let (address, virtual_macs) = (self.owner_address(), &self.task.virtual_macs);
            self.conflicts.query(&targets, OwnerIdentity { address, virtual_macs });
        }
        if let Some(verdict) = self.conflicts.verdict() {
            self.report_conflict(verdict);
        }
    }

    fn run(&mut self, index: usize) {
        let (check, begun) = (self.task.checks[index].1.clone(), Instant::now());
        let target = self.target(&check);
        if let Some(target) = target.filter(|_| !self.is_owner())
            && !std::mem::replace(&mut self.progress[index].is_probed, true)
            && let Err(CheckError::Bad(answer)) = probe(&check, target, LAN_REPLY)
            && self.is_owners_failure(index, target)
            && !self.is_conflict(target)
        {
            self.progress[index].is_reported = true;
            self.report(index, "closed", &answer);
        }
        let result = target.map(|target| (target, crate::run_check(&check, None)));
        let answer = match result {
            Some((_, Ok(_))) => {
                self.blocked.remove(&index);
                None
            }
            Some((target, Err(CheckError::Bad(answer))))
                if self.is_owners_failure(index, target) =>
            {
                if !self.is_owner() && self.is_conflict(target) {
                    // The check says nothing about the owner. It runs again in the next round.
                    return self.reset(index);
                }
                Some(answer)
            }
            _ => {
                self.reset(index);
                self.progress[index].next = Some(begun + check.every);
                return;
            }
        };
        let progress = &mut self.progress[index];
        progress.count.count(answer.is_none(), (check.rise, check.fall), false);
        // Repeat a failed check sooner during an outage, which its first success ends.
        let is_urgent = progress.count.failed
            && self.status.get(POLL).is_some_and(|report| {
                report.groups.iter().any(|it| it.name == self.task.group && it.health.is_outage())
            });
        progress.next = (!is_urgent).then(|| begun + check.every);
        match answer {
            Some(answer) if progress.count.failed => {
                progress.is_reported = true;
                self.report(index, "bad", &answer);
            }
            None if !progress.count.failed && (progress.is_reported || !progress.has_passed) => {
                (progress.is_reported, progress.has_passed) = (false, true);
                self.report(index, "good", &Message::default());
            }
            // Report the first failure as unknown, so that an outage would count from now.
            Some(_) if std::mem::take(&mut progress.has_passed) => {
                self.report(index, "unknown", &Message::default());
            }
            _ => {}
        }
    }

    /// Whether a failed check may have reached a second machine that has the address.
    fn is_conflict(&mut self, target: IpAddr) -> bool {
        let (address, virtual_macs) = (self.owner_address(), &self.task.virtual_macs);
        self.conflicts.explains_failure(target, OwnerIdentity { address, virtual_macs })
    }

    /// The owner's own address, if possible on the group's interface.
    fn owner_address(&self) -> Option<IpAddr> {
        let (report, owner) = (self.status.get(POLL)?, &self.term.as_ref()?.node);
        let paths = report.paths_to(owner).into_iter();
        let on_lan = paths
            .min_by_key(|it| (!self.task.lan_links.contains(&it.link), it.direct, !it.is_up()));
        on_lan?.address.parse().ok()
    }

    /// Any of the group's checks can carry the verdict, so the first one does.
    fn report_conflict(&self, verdict: ConflictVerdict) {
        match verdict {
            ConflictVerdict::Found(holders) => self.report(0, "conflict", &holders),
            ConflictVerdict::Ended => self.report(0, "no-conflict", &Message::default()),
        }
    }

    /// Discards a check's results, which do not apply to the current owner.
    fn reset(&mut self, index: usize) {
        let progress = std::mem::take(&mut self.progress[index]);
        if progress.is_reported || progress.has_passed {
            self.report(index, "unknown", &Message::default());
        }
    }

    fn report(&self, index: usize, state: &str, answer: &Message) {
        let mut request = ControlRequest::of(Order::Tracked);
        request.name = Some(self.task.checks[index].0.clone());
        request.node = self.term.as_ref().map(|term| term.node.clone());
        (request.state, request.why) = (Some(state.into()), Some(request.messages.add(answer)));
        let _ = lock(&self.status.client).send(&request);
    }

    /// The floating address that a check goes to. `None`: it goes elsewhere, or to this standby,
    /// which has the address as a real server.
    fn target(&self, check: &Check) -> Option<IpAddr> {
        let found =
            crate::connect::resolve(check.kind.host()?, 0, CheckLimit::within(check.timeout));
        let address =
            found.ok()?.first().map(|it| it.ip()).filter(|it| self.task.addresses.contains(it))?;
        let route = NetlinkSocket::open().ok()?.route_to(address, None).ok()??;
        (route.local == self.is_owner()).then_some(address)
    }

    /// Whether a failure is the owner's: it still has the group, and nothing points to this node,
    /// or to the path between the two.
    fn is_owners_failure(&mut self, index: usize, target: IpAddr) -> bool {
        if !self.is_owner() && self.is_blocked_here(index, target) {
            return false;
        }
        let Some(report) = self.status.get(Duration::ZERO) else { return false };
        let has_detour =
            || NetlinkSocket::open().is_ok_and(|mut it| it.detour_to(target).is_some());
        // An owner that still answers ARP is not apart: its firewall drops the heartbeats too.
        let is_apart = || {
            report.groups.iter().any(|group| group.name == self.task.group && group.apart)
                && count_answers(target) == 0
        };
        let is_control_good = || !has_detour() && !is_apart() && self.reaches_lan(target, &report);
        self.owner_term(&report) == self.term && (self.is_owner() || is_control_good())
    }

    /// Whether a filter on this node stops a check, or the owner's answer.
    fn is_blocked_here(&mut self, index: usize, target: IpAddr) -> bool {
        let kind = &self.task.checks[index].1.kind;
        let port = kind.port().map(|port| port.number);
        let Ok(traffic) = ProbeTraffic::listen(target, port) else { return false };
        // Nothing leaves either while no machine has the address.
        let is_blocked = probe(&self.task.checks[index].1, target, ON_THE_WIRE).is_err()
            && (traffic.was_accepted() || !traffic.has_left() && count_answers(target) > 0);
        if is_blocked && self.blocked.insert(index) {
            println!(
                "{}: this node's own firewall stops {}, so it cannot check the owner as a client \
                 would. Allow that connection and its answers here",
                self.task.group,
                kind.text()
            );
        }
        is_blocked
    }

    /// Whether a peer, a router or a reference host answers on the interface towards `target`,
    /// without loss.
    fn reaches_lan(&self, target: IpAddr, report: &Report) -> bool {
        let links = report.nodes.iter().chain(&report.witnesses).flat_map(|node| &node.links);
        let links =
            links.filter(|it| it.state.as_str() == "up" && self.task.lan_links.contains(&it.name));
        let (pings, limit) = match links.map(|link| link.loss_ppm.unwrap_or(0)).max() {
            Some(..=LOSSY_PPM) => return true,
            Some(_) => LOSSY_PINGS,
            None => (1, LAN_REPLY),
        };
        let Ok(mut netlink) = NetlinkSocket::open() else { return false };
        let references = report.references.iter().filter(|it| it.reached == Some(true) && !it.node);
        let mut hosts = netlink.gateways();
        hosts.extend(references.filter_map(|it| it.name.parse::<IpAddr>().ok()));
        let paths = report.nodes.iter().flat_map(|node| &node.paths);
        hosts.extend(paths.filter_map(|path| path.address.parse::<IpAddr>().ok()));
        let mut interface = |host| Some(netlink.route_to(host, None).ok()??.index);
        let lan = interface(target);
        hosts.retain(|host| interface(*host) == lan);
        let answers = |host: &IpAddr| {
            crate::echo::check(&host.to_string(), CheckLimit::within(limit)).is_ok()
        };
        hosts.iter().any(|host| (0..pings).all(|_| answers(host)))
    }
}

/// Whether a check's port answers at all. Behind a firewall that drops packets, the check itself
/// fails only after `fall` timeouts.
fn probe(check: &Check, target: IpAddr, limit: Duration) -> Result<(), CheckError> {
    match check.kind.port() {
        // A short timeout is enough: the kernel accepts a connection even if the server is slow.
        Some(ServicePort { transport: Transport::Tcp, number }) => {
            TimedStream::open(&target.to_string(), number, CheckLimit::within(limit)).map(drop)
        }
        _ => crate::run_check(&Check { timeout: check.timeout.min(limit), ..check.clone() }, None)
            .map(drop),
    }
}
