//! The companion `watch`: runs the checks of the resources that run here.
//!
//! A process of its own, because it reads what strangers say and waits for them. It runs ([`run`])
//! as an unprivileged user of its own. Its standard input is a connection to the control socket
//! that may do little more than this: ask which checks there are, and tell what they have come to.
//! When that connection ends it ends.
//!
//! Each question takes a thread for as long as it lasts, so that a slow one holds up no other.
mod scheduler;

pub use crate::{CheckError, CheckResult, ask};

use latido_api::companion::{self, AfterEngine, Privileges};
use latido_api::{ChecksReport, Client};
use latido_config::Question;
use latido_platform::launcher::ProgramList;
use latido_platform::role::CompanionRole;
use scheduler::CheckLoop;

/// The process itself. `user`: asks the programs that run as this user; `None`: everything else.
/// Returns the exit code.
pub fn run(user: Option<String>) -> u8 {
    let role = |listed: &ChecksReport| {
        let commands = listed.checks.iter().filter_map(|placed| match &placed.check.question {
            Question::Exec { command, user: named } if *named == user => Some(command.clone()),
            _ => None,
        });
        let (user, commands) = (user.clone(), commands.collect());
        let list = ProgramList { user, commands, programs: Vec::new() };
        Privileges::Role(CompanionRole::Checks, Some(list))
    };
    companion::main(c"latido-watch", AfterEngine::Killed, Client::checks, role, |client, _| {
        let mut round = CheckLoop::new(client, user.clone());
        companion::repeat(|| round.turn())
    })
}
