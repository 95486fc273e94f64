//! The results of the checks that a standby repeats against the owner.
//!
//! A failure counts against the owner only if the check has passed from here before, or if it has
//! passed on another owner and this one's firewall drops its port for everybody. Otherwise the port
//! may be closed on purpose. A closed port on a new owner is reported before its check has failed.
//!
//! A tracked check that fails on this node too is only reported: the owner passes it, so this node
//! may still have the old check of a configuration that is being replaced.
//!
#![cfg_attr(doc, doc = include_str!("outside.md"))]
use super::facts::Facts;
use super::tracking::TrackedResult;
use latido_api::Level;
use latido_api::checks::OutsideTask;
use latido_api::event_log::log_event;
use latido_api::health::{HealthReport, HealthState};
use latido_api::protocol::ControlReply;
use latido_config::{Durability, GroupConfig, NodeConfig, OutsideCheck, Resource, StateFile};
use latido_core::observations::Observation;
use latido_driver::state::Conditions;
use latido_driver::state::EngineHandle;
use latido_driver::state::{Observations, Observer};
use latido_messages::{Message, msg};
use latido_platform::process::printed_by;
use latido_platform::thread::lock;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// Extra time for the companion to repeat a failure before it is discarded.
const OVERDUE: Duration = Duration::from_secs(30);
/// Interval and timeout for reading this node's firewall rules.
const FIREWALL: Duration = Duration::from_secs(10);
/// Seconds in which a notify program may open the firewall for a group that has just started.
const FIREWALL_GRACE_S: u64 = 3;

/// One repeated check.
struct RepeatedCheck {
    group: usize,
    /// Its group and description, which identify it in results and in the state file.
    name: String,
    outside: OutsideCheck,
    /// For a tracked check: the condition that holds its result on this node.
    condition: Option<String>,
}

/// What a failed check says about the owner.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OutsideBlame {
    /// The owner does not serve its clients.
    Owner,
    /// This node is the owner, and does not answer on the floating address.
    Own,
    /// It is reported, but does not count against the owner.
    Unproven,
}

/// A check that fails now.
struct OutsideFailure {
    check: usize,
    blame: OutsideBlame,
    answer: Message,
    expires: Instant,
}

#[derive(Default)]
struct OutsideResults {
    /// The checks that have passed from this node.
    confirmed: BTreeSet<String>,
    /// The indices of those that pass for the present owner.
    passing: BTreeSet<usize>,
    /// The indices of those that pass against this node's own addresses.
    passing_here: BTreeSet<usize>,
    failing: Vec<OutsideFailure>,
    /// The groups with an address conflict, and when its report expires.
    conflicts: BTreeMap<usize, Instant>,
    /// When the firewall was last read.
    firewall_at: Option<Instant>,
}

/// The repeated checks of all groups.
pub struct OutsideChecks {
    checks: Vec<RepeatedCheck>,
    groups: Vec<GroupConfig>,
    tasks: Vec<OutsideTask>,
    node: String,
    conditions: Conditions,
    file: StateFile<String>,
    results: Mutex<OutsideResults>,
}

impl std::fmt::Debug for OutsideChecks {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // A check's URL may contain a password.
        f.debug_struct("OutsideChecks").finish_non_exhaustive()
    }
}

impl OutsideChecks {
    pub(crate) fn new(config: &NodeConfig, facts: &Facts, state_dir: &Path) -> OutsideChecks {
        let (mut checks, mut tasks) = (Vec::new(), Vec::new());
        for (index, group) in config.groups.iter().enumerate() {
            let named = |outside: OutsideCheck| {
                let name = format!("{} {}", group.name, outside.check.kind.identity());
                let tracked =
                    facts.tracked.iter().find(|it| Some(it.track.subject()) == outside.tracked);
                let condition = tracked.map(|it| it.condition.clone());
                RepeatedCheck { group: index, name, outside, condition }
            };
            let own: Vec<RepeatedCheck> = group.outside_checks().into_iter().map(named).collect();
            tasks.extend((!own.is_empty()).then(|| task(config, group, &own)));
            checks.extend(own);
        }
        let (node, conditions) = (facts.node.clone(), facts.conditions.clone());
        let path = state_dir.join(format!("confirmed-{}-{node}", config.cluster.replace('/', "_")));
        // Keep the file private (a URL may contain a password), and do not sync it (the control
        // socket's thread must not wait for the disk).
        let file = StateFile::text(path, 0o600, Durability::Process);
        let saved = file.load().unwrap_or_default();
        let confirmed = saved.lines().filter(|line| checks.iter().any(|it| it.name == *line));
        let confirmed = confirmed.map(str::to_owned).collect();
        let results = Mutex::new(OutsideResults { confirmed, ..OutsideResults::default() });
        OutsideChecks {
            checks,
            groups: config.groups.clone(),
            tasks,
            node,
            conditions,
            file,
            results,
        }
    }

    /// Tells the other nodes which groups this one checks.
    pub(crate) fn announce(&self, to: &Observations) {
        for check in &self.checks {
            to.set_bare(check.group, (Observation::RepeatsChecks, Observer::Outside), true);
        }
    }

    /// The checks that the companion must run.
    pub(crate) fn tasks(&self) -> Vec<OutsideTask> {
        self.tasks.clone()
    }

    /// Takes a result from the companion: `good`, `bad`, `closed` if a new owner's port does not
    /// answer, or `unknown` if there is no verdict. `conflict` and `no-conflict` are about the
    /// group's addresses. `None`: it is not about a repeated check.
    pub(crate) fn take(
        &self,
        result: &TrackedResult<'_>,
        to: &Observations,
    ) -> Option<ControlReply> {
        let name = result.name;
        let index = self.checks.iter().position(|it| it.name == name)?;
        let RepeatedCheck { group, outside, condition, .. } = &self.checks[index];
        let answer = result.answer.clone();
        let mut results = lock(&self.results);
        if let Some(state @ ("conflict" | "no-conflict")) = result.state {
            self.set_conflict(*group, (state == "conflict").then_some(answer), &mut results, to);
            return Some(ControlReply::done(None));
        }
        results.failing.retain(|it| it.check != index);
        results.passing.remove(&index);
        results.passing_here.remove(&index);
        let is_own = result.node == Some(&self.node);
        let passing = if is_own { &mut results.passing_here } else { &mut results.passing };
        passing.extend((result.state == Some("good")).then_some(index));
        match result.state {
            Some("good") if is_own => {}
            Some("good") if results.confirmed.insert(name.to_owned()) => {
                // Without the file, the next engine waits for the check to pass once more.
                let _ = self
                    .file
                    .write(&results.confirmed.iter().map(|it| format!("{it}\n")).collect());
            }
            Some(state @ ("bad" | "closed")) => {
                let lasts = outside.check.every + 2 * outside.check.timeout + OVERDUE;
                let fails_here = !self.conditions.suit(condition.as_slice());
                let blame = match state {
                    "bad" if is_own => OutsideBlame::Own,
                    "bad" if !fails_here => OutsideBlame::Owner,
                    _ => OutsideBlame::Unproven,
                };
                let expires = Instant::now() + lasts;
                results.failing.push(OutsideFailure { check: index, blame, answer, expires });
            }
            _ => {}
        }
        self.publish(*group, &results, to);
        let own = self.checks.iter().enumerate().filter(|(_, it)| it.group == *group);
        let confirmed = own.filter(|(_, it)| results.confirmed.contains(&it.name));
        let passes =
            confirmed.map(|(index, _)| results.passing.contains(&index)).min() == Some(true);
        to.set_bare(*group, (Observation::PassesFromOutside, Observer::Outside), passes);
        Some(ControlReply::done(None))
    }

    /// Begins, prolongs or ends a group's address conflict. `holders` names the two machines.
    fn set_conflict(
        &self,
        group: usize,
        holders: Option<Message>,
        results: &mut OutsideResults,
        to: &Observations,
    ) {
        results.conflicts.remove(&group);
        results.conflicts.extend(holders.is_some().then(|| (group, Instant::now() + OVERDUE)));
        let name = &self.groups[group].name;
        let why = holders.map(|holders| msg!(outside_conflict, group = name, holders));
        let what = (Observation::AddressConflict, Observer::Outside);
        if to.set(group, what, Vec::from_iter(why.clone())).is_empty() {
            why.iter().for_each(|why| log_event(Level::Warning, name, why));
        }
    }

    fn publish(&self, group: usize, results: &OutsideResults, to: &Observations) {
        let (mut failing, mut closed, mut unconfirmed) = (Vec::new(), Vec::new(), Vec::new());
        let (name, node) = (&self.groups[group].name, &self.node);
        for OutsideFailure { check, blame, answer, .. } in &results.failing {
            let check = &self.checks[*check];
            let kind = check.outside.check.kind.text();
            let has_passed = results.confirmed.contains(&check.name);
            if check.group != group {
                continue;
            } else if has_passed && *blame == OutsideBlame::Unproven {
                closed.push(msg!(outside_no_answer, group = name, question = kind, node, answer));
            } else if has_passed && *blame == OutsideBlame::Own {
                failing.push(msg!(outside_fails_here, group = name, question = kind, node, answer));
            } else if has_passed {
                failing.push(msg!(outside_fails, group = name, question = kind, node, answer));
            } else if !check.outside.from_loopback {
                unconfirmed.push(msg!(
                    outside_unconfirmed,
                    group = name,
                    question = kind,
                    node,
                    answer
                ));
            }
        }
        let all = [
            ((Observation::FailsFromOutside, Observer::Outside), failing),
            ((Observation::Unconfirmed, Observer::Outside), unconfirmed),
            ((Observation::Unconfirmed, Observer::Probe), closed),
        ];
        for (what, reasons) in all {
            let first = reasons.first().cloned();
            if to.set(group, what, reasons).is_empty() {
                first.iter().for_each(|why| log_event(Level::Warning, name, why));
            }
        }
    }

    /// Whether this node, as a standby, has seen all of a group's public checks pass.
    pub(crate) fn has_confirmed(&self, group: usize) -> bool {
        let results = lock(&self.results);
        let public = self.checks.iter().filter(|it| it.group == group && !it.outside.from_loopback);
        public.map(|it| results.confirmed.contains(&it.name)).min() == Some(true)
    }

    /// Whether the checks that have passed from here, for another owner, pass for this node: from a
    /// standby, or else against its own addresses.
    pub(crate) fn is_proven(&self, group: usize, health: &HealthReport) -> bool {
        let results = lock(&self.results);
        let own = self.checks.iter().enumerate().filter(|(_, it)| it.group == group);
        let mut confirmed = own.filter(|(_, it)| results.confirmed.contains(&it.name));
        match health.checked_by.is_empty() {
            true => confirmed
                .all(|(at, it)| !it.outside.from_loopback || results.passing_here.contains(&at)),
            false => confirmed.next().is_none() || !health.confirmed_by.is_empty(),
        }
    }

    /// Whether a standby gets no answer from this owner, where the last owner gave one.
    pub(crate) fn is_contradicted(&self, group: usize, health: &HealthReport) -> bool {
        !health.unconfirmed_by.is_empty() && self.has_confirmed(group)
    }

    /// Discards outdated failures. For each group that is `running` here and that no peer
    /// confirms, looks for a closed port in this node's firewall.
    pub(crate) fn inspect(&self, running: &[bool], engine: &EngineHandle, to: &Observations) {
        let (now, mut results) = (Instant::now(), lock(&self.results));
        let is_outdated = |it: &mut OutsideFailure| {
            let is_own = it.blame == OutsideBlame::Own;
            now >= it.expires || running[self.checks[it.check].group] != is_own
        };
        let outdated: Vec<_> = results.failing.extract_if(.., is_outdated).collect();
        for failure in outdated {
            self.publish(self.checks[failure.check].group, &results, to);
        }
        for (group, expires) in results.conflicts.clone() {
            if now >= expires || running[group] {
                self.set_conflict(group, None, &mut results, to);
            }
        }
        let what = (Observation::FailsFromOutside, Observer::Network);
        for group in (0..running.len()).filter(|group| !running[*group]) {
            to.set(group, what, Vec::new());
        }
        let is_due = results.firewall_at.is_none_or(|at| now >= at + FIREWALL);
        drop(results);
        if !is_due || !self.checks.iter().any(|it| running[it.group]) {
            return;
        }
        let Some(status) = engine.status() else { return };
        for (index, group) in status.groups.iter().enumerate().take(running.len()) {
            let is_doubted = running[index] && is_in_doubt(&group.health);
            let reasons = if is_doubted { self.closed_ports(index) } else { Vec::new() };
            let first = reasons.first().cloned();
            if to.set(index, what, reasons).is_empty() {
                first.iter().for_each(|why| log_event(Level::Error, &group.name, why));
            }
        }
    }

    /// A problem for each port of a group that was open on another owner, and that this node's
    /// firewall drops for every sender.
    fn closed_ports(&self, index: usize) -> Vec<Message> {
        let mut results = lock(&self.results);
        results.firewall_at = Some(Instant::now());
        let checks = self.checks.iter().filter(|it| it.group == index);
        let confirmed = checks.filter(|it| results.confirmed.contains(&it.name));
        let open: Vec<_> = confirmed.filter_map(|it| it.outside.check.kind.port()).collect();
        drop(results);
        let group = &self.groups[index];
        let closed = |(port, address)| closed_port(&group.name, &self.node, port, address);
        let ports = group.public_ports().into_iter().filter(|(port, _)| open.contains(port));
        let mut problems: Vec<Message> = ports.filter_map(closed).collect();
        problems.dedup();
        problems
    }
}

/// The problem of a port that this node's firewall drops for every sender. May block for seconds.
pub(crate) fn closed_port(
    group: &str,
    node: &str,
    port: latido_config::ServicePort,
    address: &latido_config::AddressConfig,
) -> Option<Message> {
    let mut command = Command::new("/proc/self/exe");
    command.args(["port-test", "rule", port.transport.word(), &port.number.to_string()]);
    command.args(["--", &address.address.to_string()]).args(&address.interface);
    let fix = printed_by(command, FIREWALL).filter(|fix| !fix.trim().is_empty())?;
    Some(msg!(outside_port_closed, group, port = port.to_string(), node, fix = fix.trim()))
}

/// Whether a standby gets no answer from a running group, or none is left to check it.
fn is_in_doubt(health: &HealthReport) -> bool {
    let is_settled = health.state == HealthState::Serving && health.since_s >= FIREWALL_GRACE_S;
    let is_unchecked = health.checked_by.is_empty() && is_settled;
    is_unchecked || !health.unconfirmed_by.is_empty() || health.reason == "outside"
}

fn task(config: &NodeConfig, group: &GroupConfig, checks: &[RepeatedCheck]) -> OutsideTask {
    let addresses = || group.resources.iter().filter_map(Resource::address);
    let is_lan = |link: &&latido_config::Link| {
        let interface = link.medium.interface();
        interface.is_some() && addresses().any(|it| it.interface.as_deref() == interface)
    };
    OutsideTask {
        group: group.name.clone(),
        addresses: addresses().map(|it| it.address).collect(),
        virtual_macs: addresses().filter_map(|it| it.virtual_mac).collect(),
        lan_links: config.links.iter().filter(is_lan).map(|link| link.name.clone()).collect(),
        checks: checks.iter().map(|it| (it.name.clone(), it.outside.check.clone())).collect(),
        from_loopback: (0..checks.len()).filter(|at| checks[*at].outside.from_loopback).collect(),
    }
}
