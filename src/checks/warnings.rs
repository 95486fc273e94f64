//! `exec` checks that keep exiting with code 1. That is a warning to Nagios, so they pass; but it
//! is how most other programs fail, so the status must show it.
use latido_api::Client;
use latido_config::Check;
use latido_messages::{Message, ids, msg};
use latido_platform::thread::lock;
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// Maximum number of checks listed.
const LISTED_MAX: usize = 8;
/// A check that is this much overdue no longer runs on this node.
const OVERDUE: Duration = Duration::from_secs(2);

struct CheckWarning {
    command: String,
    /// It has happened at least twice in a row.
    lasts: bool,
    expires: Instant,
}

static WARNINGS: Mutex<Vec<CheckWarning>> = Mutex::new(Vec::new());

/// Whether this is the answer of a program that has passed with exit code 1.
pub fn is_warning(answer: &Message) -> bool {
    answer.is(ids::answer_warning)
}

/// Records whether a run of `check` passed with exit code 1. [`ask`](crate::ask) calls this itself.
pub fn note_warning(check: &Check, warns: bool) {
    let (command, now, mut all) = (check.question.text(), Instant::now(), lock(&WARNINGS));
    let lasts = all.iter().any(|it| it.command == command);
    all.retain(|it| it.command != command && it.expires > now);
    if warns && all.len() < LISTED_MAX {
        let expires = now + check.every + check.timeout + OVERDUE;
        all.push(CheckWarning { command, lasts, expires });
    }
}

/// Reports this process's lasting warnings to the engine. Call it every second.
pub fn report_warnings(engine: &Mutex<Client>) {
    for warning in lock(&WARNINGS).iter().filter(|it| it.lasts && it.expires > Instant::now()) {
        // The caller's next request notices a lost connection.
        let _ = lock(engine).warn(&msg!(problem_check_warning, command = warning.command));
    }
}
