//! `latido check --now`: runs every check once, in parallel, from this process.
use latido_checks::companion::{CheckError, CheckResult, run_check, tracked_result};
use latido_config::{Check, NodeConfig, RealServer, TrackedCheck, VirtualService};
use latido_platform::thread;
use latido_platform::user::User;
use std::sync::mpsc::channel;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

const STACK: usize = 256 << 10;
/// Maximum number of concurrent checks, to stay within the usual limit of 1,024 open files.
const AT_ONCE: usize = 128;

/// A check with its result and duration.
pub struct TimedCheck {
    /// The group and the resource; for a real server also its address.
    pub name: String,
    /// Its settings.
    pub check: Check,
    /// Its result.
    pub answer: CheckResult,
    /// Its duration.
    pub took: Duration,
}

impl TimedCheck {
    /// The failure message; `None` if the check passed.
    pub fn failure(&self) -> Option<String> {
        let why = self.answer.as_ref().err()?.text();
        Some(format!("{} fails ({}: {why})", self.name, self.check.kind.text()))
    }
}

/// Runs the tracked checks of node number `me`.
pub fn run_tracked(config: &NodeConfig, me: usize) -> Vec<(TrackedCheck, TimedCheck)> {
    let tracked = config.tracked_checks(me);
    let ran = run_checks(
        tracked.iter().map(|it| (it.condition.clone(), it.track.check.clone())).collect(),
    );
    let evaluate = |(check, ran): (TrackedCheck, TimedCheck)| {
        let answer = tracked_result(ran.answer, check.track.invert);
        (check, TimedCheck { answer, ..ran })
    };
    tracked.into_iter().zip(ran).map(evaluate).collect()
}

/// Checks the servers. Returns the first failure if all of them fail, otherwise `None`.
pub fn run_server_checks(service: &VirtualService, servers: &[RealServer]) -> Option<String> {
    let mut checks = Vec::new();
    for server in servers {
        for check in service.checks_of(server) {
            checks.push((server.rule.address.to_string(), check));
        }
    }
    let mut failed = run_checks(checks);
    // Unless run by root, ignore checks that could not be run: the daemon may be able to.
    let is_root = rustix::process::geteuid().is_root();
    failed.retain(|it| {
        it.answer.as_ref().is_err_and(|it| is_root || matches!(it, CheckError::Bad(_)))
    });
    failed.dedup_by(|one, other| one.name == other.name);
    let TimedCheck { check, answer, .. } =
        failed.first().filter(|_| failed.len() == servers.len())?;
    Some(format!("{}: {}", check.kind.text(), answer.as_ref().err()?.text()))
}

/// Runs the checks in parallel, and returns the results in configuration order.
pub(crate) fn run_checks(checks: Vec<(String, Check)>) -> Vec<TimedCheck> {
    // Run programs unprivileged by default, as the companion does.
    let is_root = rustix::process::geteuid().is_root();
    let user = if is_root { User::without_rights().ok() } else { None };
    let (sender, answers) = channel();
    let threads = checks.len().min(AT_ONCE);
    let queue = Arc::new(Mutex::new(checks.into_iter().enumerate()));
    let work = move || loop {
        let Some((place, (name, check))) = thread::lock(&queue).next() else { break };
        let begun = Instant::now();
        let answer = run_check(&check, user.as_ref());
        _ = sender.send((place, TimedCheck { name, check, answer, took: begun.elapsed() }));
    };
    // If a thread cannot start, the others do its work.
    (1..threads).for_each(|_| _ = thread::start("check", STACK, work.clone()));
    work();
    drop(work);
    let mut ran: Vec<(usize, TimedCheck)> = answers.iter().collect();
    ran.sort_by_key(|(place, _)| *place);
    ran.into_iter().map(|(_, ran)| ran).collect()
}

/// Runs every check of these configurations, as `node` or else as this machine.
pub fn run_all(configs: &[&NodeConfig], node: Option<&str>) -> Vec<TimedCheck> {
    let (mut checks, mut ran) = (Vec::new(), Vec::new());
    for config in configs {
        ran.extend(
            run_tracked(config, config.find_node(node).unwrap_or(0)).into_iter().map(|it| it.1),
        );
        for group in &config.groups {
            for resource in &group.resources {
                let name = format!("{}/{}", group.name, resource.name);
                let named = |check: &Check| (name.clone(), check.clone());
                checks.extend(resource.checks.iter().map(named));
            }
        }
        for service in &config.balance.services {
            for server in &service.servers {
                let name = format!("{}/balance {}", service.group, server.rule.address);
                checks.extend(service.checks_of(server).into_iter().map(|it| (name.clone(), it)));
            }
        }
    }
    ran.extend(run_checks(checks));
    ran
}
