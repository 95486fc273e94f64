//! Warnings about `exec` checks that keep exiting with code 1. These checks pass, because Nagios
//! defines code 1 as a warning. Most other programs use it for failure, so the status must show
//! them.
use latido_api::Client;
use latido_config::{Check, CheckKind};
use latido_messages::{Message, ids, msg};
use latido_platform::thread::lock;
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// Maximum number of checks listed.
const LISTED_MAX: usize = 8;
/// A check that is overdue by this much is assumed to no longer run on this node.
const OVERDUE: Duration = Duration::from_secs(2);

struct CheckWarning {
    kind: CheckKind,
    /// Whether the check has exited with code 1 at least twice in a row.
    lasts: bool,
    expires: Instant,
}

static WARNINGS: Mutex<Vec<CheckWarning>> = Mutex::new(Vec::new());

/// Whether `answer` is the result of a program that passed with exit code 1.
pub fn is_warning(answer: &Message) -> bool {
    answer.is(ids::answer_warning)
}

/// Records whether a run of `check` passed with exit code 1. [`run_check`](crate::run_check) calls
/// this itself.
pub fn note_warning(check: &Check, warns: bool) {
    let (kind, now, mut all) = (check.kind.clone(), Instant::now(), lock(&WARNINGS));
    let lasts = all.iter().any(|it| it.kind == kind);
    all.retain(|it| it.kind != kind && it.expires > now);
    if warns && all.len() < LISTED_MAX {
        let expires = now + check.every + check.timeout + OVERDUE;
        all.push(CheckWarning { kind, lasts, expires });
    }
}

/// Reports this process's repeated warnings to the engine. Call this every second.
pub fn report_warnings(engine: &Mutex<Client>) {
    for warning in lock(&WARNINGS).iter().filter(|it| it.lasts && it.expires > Instant::now()) {
        // Ignore a lost connection: the caller's next request detects it.
        let _ = lock(engine).warn(&msg!(problem_check_warning, command = warning.kind.text()));
    }
}
