//! The companion `watch`: runs the checks of the resources that run here, of real servers, those
//! that groups track, and those that a standby repeats against the owner.
//!
//! It is a separate, unprivileged process, because it parses untrusted responses and blocks. Its
//! standard input is a restricted connection to the control socket, over which it lists the checks
//! and reports results. It exits when that connection closes.
mod address_holders;
mod conflict_watch;
mod outside;
mod real_servers;
mod resources;
mod scheduler;
mod tracking;

pub use crate::{CheckError, CheckResult, run_check};
pub use tracking::tracked_result;

use latido_api::checks::CompanionChecks;
use latido_api::companion::{self, AfterEngine, CompanionExit, Privileges};
use latido_api::{ChecksReport, Client};
use latido_config::{Check, CheckKind, virtual_services_of};
use latido_platform::launcher::ProgramList;
use latido_platform::role::CompanionRole;
use resources::ResourceChecks;
use scheduler::CheckScheduler;
use std::sync::{Arc, Mutex};

/// Runs the companion and returns its exit code. With `user`, it runs only that user's `exec`
/// checks; without, all checks that name no user.
pub fn run(user: Option<String>) -> u8 {
    let of_servers = |listed: &ChecksReport| {
        let mut all = real_servers::list(&virtual_services_of(&listed.balance)?);
        all.retain(|(_, check)| user_of(check) == user.as_deref());
        Ok::<_, String>(all)
    };
    let role = |CompanionChecks { local: listed, .. }: &CompanionChecks| {
        let servers = of_servers(listed).unwrap_or_default();
        let all = listed.checks.iter().map(|it| &it.check).chain(servers.iter().map(|it| &it.1));
        let all = all.chain(listed.tracked.iter().map(|it| &it.check));
        let commands = all.filter_map(|check| match &check.kind {
            CheckKind::Exec { command, user: named } if *named == user => Some(command.clone()),
            _ => None,
        });
        let (user, commands) = (user.clone(), commands.collect());
        let list = ProgramList { user, commands, programs: Vec::new() };
        Privileges::Role(CompanionRole::Checks, Some(list))
    };
    let work = |client, CompanionChecks { local: listed, outside }| {
        let client = Arc::new(Mutex::new(client));
        let start = |all| real_servers::start(all, &client).map_err(|it| it.to_string());
        if let Err(why) = of_servers(&listed).and_then(start) {
            return CompanionExit::Failed(format!("cannot check the real servers: {why}"));
        }
        let scheduler = match CheckScheduler::start() {
            Ok(scheduler) => scheduler,
            Err(error) => return CompanionExit::Failed(format!("cannot start a thread: {error}")),
        };
        for task in listed.tracked.into_iter().filter(|it| user_of(&it.check) == user.as_deref()) {
            tracking::start(&scheduler, task, client.clone());
        }
        let status = outside::SharedStatus::new(client.clone());
        for task in outside.into_iter().filter(|_| user.is_none()) {
            outside::start(&scheduler, task, status.clone());
        }
        let mut resources = ResourceChecks::default();
        companion::repeat(|| {
            crate::report_warnings(&client);
            resources.turn(&scheduler, (&client, user.as_deref()))
        })
    };
    companion::main(c"latido-watch", AfterEngine::Killed, Client::companion_checks, role, work)
}

/// The user that a check's program is configured to run as.
fn user_of(check: &Check) -> Option<&str> {
    match &check.kind {
        CheckKind::Exec { user, .. } => user.as_deref(),
        _ => None,
    }
}
