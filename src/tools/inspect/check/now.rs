//! `latido check --now`: runs every check once, in parallel, from this process.
use latido_checks::companion::{CheckError, CheckResult, ask, tracked_result};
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
        Some(format!("{} fails ({}: {why})", self.name, self.check.question.text()))
    }
}

/// Runs the tracked checks of node number `me`.
pub fn ask_tracked(config: &NodeConfig, me: usize) -> Vec<(TrackedCheck, TimedCheck)> {
    let tracked = config.tracked_checks(me);
    let asked =
        ask_all(tracked.iter().map(|it| (it.condition.clone(), it.track.check.clone())).collect());
    let evaluate = |(check, asked): (TrackedCheck, TimedCheck)| {
        let answer = tracked_result(asked.answer, check.track.invert);
        (check, TimedCheck { answer, ..asked })
    };
    tracked.into_iter().zip(asked).map(evaluate).collect()
}

/// Checks the servers. Returns the first failure if all of them fail, otherwise `None`.
pub fn ask_servers(service: &VirtualService, servers: &[RealServer]) -> Option<String> {
    let mut checks = Vec::new();
    for server in servers {
        for check in service.checks_of(server) {
            checks.push((server.rule.address.to_string(), check));
        }
    }
    let mut failed = ask_all(checks);
    // Unless run by root, ignore checks that could not be run: the daemon may be able to.
    let is_root = rustix::process::geteuid().is_root();
    failed.retain(|it| {
        it.answer.as_ref().is_err_and(|it| is_root || matches!(it, CheckError::Bad(_)))
    });
    failed.dedup_by(|one, other| one.name == other.name);
    let TimedCheck { check, answer, .. } =
        failed.first().filter(|_| failed.len() == servers.len())?;
    Some(format!("{}: {}", check.question.text(), answer.as_ref().err()?.text()))
}

/// Runs the checks in parallel, and returns the results in configuration order.
fn ask_all(checks: Vec<(String, Check)>) -> Vec<TimedCheck> {
    // Run programs unprivileged by default, as the companion does.
    let is_root = rustix::process::geteuid().is_root();
    let user = if is_root { User::without_rights().ok() } else { None };
    let (sender, answers) = channel();
    let threads = checks.len().min(AT_ONCE);
    let queue = Arc::new(Mutex::new(checks.into_iter().enumerate()));
    let work = move || loop {
        let Some((place, (name, check))) = thread::lock(&queue).next() else { break };
        let begun = Instant::now();
        let answer = ask(&check, user.as_ref());
        _ = sender.send((place, TimedCheck { name, check, answer, took: begun.elapsed() }));
    };
    // If a thread cannot start, the others do its work.
    (1..threads).for_each(|_| _ = thread::start("check", STACK, work.clone()));
    work();
    drop(work);
    let mut asked: Vec<(usize, TimedCheck)> = answers.iter().collect();
    asked.sort_by_key(|(place, _)| *place);
    asked.into_iter().map(|(_, asked)| asked).collect()
}

/// Runs every check of these configurations, as `node` or else as this machine.
pub fn run_all(configs: &[&NodeConfig], node: Option<&str>) -> Vec<TimedCheck> {
    let (mut checks, mut asked) = (Vec::new(), Vec::new());
    for config in configs {
        asked.extend(
            ask_tracked(config, config.find_node(node).unwrap_or(0)).into_iter().map(|it| it.1),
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
    asked.extend(ask_all(checks));
    asked
}
