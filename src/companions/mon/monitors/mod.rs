//! The built-in monitors, and the checks of `latido.toml`. Their output follows mon's convention:
//! the failed hosts on the first line, then the reasons.
mod dialogues;
mod dns;
mod machine;
mod ping;
mod services;
mod snmp;

use super::scheduler::RunResult;
use latido_checks::CheckVerdict;
use latido_checks::{CheckError, CheckLimit, CheckResult};
use latido_config::monitor::{BuiltinCall, MonitorKind, Service, words};
use latido_config::{Check, CheckKind};
use latido_messages::Message;
use latido_messages::{Secrets, msg};
use latido_platform::thread::lock;
use latido_platform::user::User;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// Maximum number of hosts of one service that are checked concurrently.
const PARALLEL_HOSTS_MAX: usize = 32;
const STACK_BYTES: usize = 128 << 10;
/// The remaining budget of extra threads, shared by all services.
static SPARE_THREADS: AtomicUsize = AtomicUsize::new(512);

/// Measurements from the checks of one service's hosts: the longest successful response time and
/// the earliest certificate expiry.
#[derive(Default)]
struct CheckMeasures {
    measured: Mutex<(Option<Duration>, Option<i64>)>,
    /// The built-in monitor met a case that only mon's program handles.
    needs_fallback: AtomicBool,
}

impl CheckMeasures {
    fn request_fallback(&self) {
        self.needs_fallback.store(true, Ordering::Relaxed);
    }

    fn timed(&self, run: &dyn Fn() -> CheckResult) -> CheckResult {
        let began = Instant::now();
        let answer = run()?;
        let slowest = &mut lock(&self.measured).0;
        *slowest = (*slowest).max(Some(began.elapsed()));
        Ok(answer)
    }

    fn run(&self, check: &Check, user: Option<&User>) -> CheckResult {
        let outcome = latido_checks::examine(check, user);
        let (slowest, expires) = &mut *lock(&self.measured);
        *expires = expires.iter().copied().chain(outcome.certificate_expires).min();
        match outcome.verdict {
            CheckVerdict::Good => *slowest = (*slowest).max(Some(outcome.took)),
            CheckVerdict::Bad => return Err(CheckError::Bad(outcome.message)),
            CheckVerdict::NotRun => return Err(CheckError::NotRun(outcome.message)),
        }
        Ok(outcome.message)
    }

    fn add_to(&self, outcome: RunResult) -> RunResult {
        let (slowest, certificate_expires) = *lock(&self.measured);
        slowest.into_iter().fold(RunResult { certificate_expires, ..outcome }, RunResult::or_took)
    }
}

/// Checks a service in this process, or returns `None` if it needs an external program. `builtin`
/// lists the built-in `monitor` lines. `program` runs mon's monitor as a fallback.
pub(super) fn run_in_process(
    service: &Service,
    builtin: &[String],
    hosts: &[String],
    program: &dyn Fn() -> RunResult,
) -> Option<RunResult> {
    if let Some(check) = &service.check {
        let is_program = matches!(check.kind, CheckKind::Exec { .. });
        return (!is_program).then(|| run_check(check, hosts, None));
    }
    let line =
        service.settings.text("monitor").filter(|line| builtin.iter().any(|it| it == line))?;
    let alone = line.strip_suffix(";;");
    let words = words(alone.unwrap_or(line))?;
    let (name, arguments) = words.split_first()?;
    let call = BuiltinCall::of(name, arguments)?.ok()?;
    let is_local =
        matches!(call.builtin.monitor, MonitorKind::Processes | MonitorKind::Room { .. });
    let added = hosts.iter().filter(|_| alone.is_none() && !is_local);
    let subjects: Vec<String> = call.builtin.arguments.iter().chain(added).cloned().collect();
    let measures = CheckMeasures::default();
    let own = measures.add_to(run_builtin(&call, &subjects, &measures, &service.secrets()));
    let needs_fallback = subjects.is_empty() || measures.needs_fallback.into_inner();
    Some(needs_fallback.then(program).filter(|it| it.exit.is_some()).unwrap_or(own))
}

fn run_builtin(
    call: &BuiltinCall,
    subjects: &[String],
    measures: &CheckMeasures,
    secrets: &Secrets,
) -> RunResult {
    let builtin = &call.builtin;
    let limit = || CheckLimit::within(builtin.timeout);
    let answers = match &builtin.monitor {
        MonitorKind::Dns(wanted) => return dns::run(wanted, subjects, builtin.timeout, measures),
        MonitorKind::Ping { any, slowest } => {
            return ping::run(call, (*any, *slowest), subjects, measures);
        }
        MonitorKind::Processes => machine::processes(subjects, call.name == "ps"),
        MonitorKind::Room { mounted } => {
            in_parallel(subjects, &|word| machine::free_space(word, *mounted))
        }
        MonitorKind::Snmp(community) => each_host(subjects, &|host| {
            // Net-SNMP accepts `host:port`.
            let address = host.split_once(':').and_then(|it| Some((it.0, it.1.parse().ok()?)));
            snmp::run(address.unwrap_or((host, builtin.port)), community, limit())
        }),
        _ => each_host(subjects, &|host| services::run(builtin, host, measures)),
    };
    let answers = answers.into_iter().map(|it| latido_checks::without_secrets(it, secrets));
    summarize(subjects, &Vec::from_iter(answers))
}

/// Whether a check runs once per host.
pub(super) fn is_per_host(check: &Check) -> bool {
    check.kind != check.for_host("", None).kind
}

/// Runs a check from `latido.toml`. `user` is the default user for an `exec` check.
pub(super) fn run_check(check: &Check, hosts: &[String], user: Option<&User>) -> RunResult {
    let alone = [check.kind.text()];
    let subjects = if is_per_host(check) { hosts } else { &alone };
    let measures = CheckMeasures::default();
    let run = |host: &str| measures.run(&check.for_host(host, None), user);
    let answers =
        if is_per_host(check) { each_host(hosts, &run) } else { in_parallel(subjects, &run) };
    let warns = answers.iter().flatten().any(latido_checks::is_warning);
    measures.add_to(RunResult { warns, ..summarize(subjects, &answers) })
}

/// Puts an IPv6 address in brackets.
fn in_url(host: &str) -> String {
    if host.contains(':') { format!("[{host}]") } else { host.to_owned() }
}

/// Like [`in_parallel`], but a name that does not resolve counts as a failure of that host.
fn each_host(hosts: &[String], run: &(dyn Fn(&str) -> CheckResult + Sync)) -> Vec<CheckResult> {
    in_parallel(hosts, &|host| match run(host) {
        Err(CheckError::NotRun(why)) if latido_platform::host_names::resolve(host, 0).is_err() => {
            bad(why)
        }
        answer => answer,
    })
}

/// Checks the subjects concurrently, so that one that hangs does not delay the others.
fn in_parallel(
    subjects: &[String],
    run: &(dyn Fn(&str) -> CheckResult + Sync),
) -> Vec<CheckResult> {
    let (next, answers) =
        (AtomicUsize::new(0), Mutex::new(vec![Ok(Message::default()); subjects.len()]));
    let work = || {
        loop {
            let at = next.fetch_add(1, Ordering::Relaxed);
            let Some(answer) = subjects.get(at).map(|subject| run(subject)) else { return };
            lock(&answers)[at] = answer;
        }
    };
    let wanted = subjects.len().clamp(1, PARALLEL_HOSTS_MAX) - 1;
    let take = |spare: usize| Some(spare.saturating_sub(wanted));
    #[allow(deprecated, reason = "the new name, `try_update`, needs Rust 1.95")]
    let spare = SPARE_THREADS.fetch_update(Ordering::Relaxed, Ordering::Relaxed, take);
    let helpers = spare.unwrap_or(0).min(wanted);
    std::thread::scope(|scope| {
        for _ in 0..helpers {
            // If a thread cannot start, the others do its share.
            let _ = std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, work);
        }
        work();
    });
    SPARE_THREADS.fetch_add(helpers, Ordering::Relaxed);
    std::mem::take(&mut lock(&answers))
}

fn summarize(subjects: &[String], answers: &[CheckResult]) -> RunResult {
    let (mut failed, mut detail) = (Vec::new(), Vec::new());
    for (subject, answer) in subjects.iter().zip(answers) {
        let Err(error) = answer else { continue };
        failed.push(subject.as_str());
        detail.push(msg!(labelled, label = subject, text = error.message()));
    }
    match failed.is_empty() {
        true => RunResult::of(0, String::new()),
        // A local problem is not a failure of the service.
        false if !answers.iter().any(|answer| matches!(answer, Err(CheckError::Bad(_)))) => {
            RunResult::not_run(detail.swap_remove(0))
        }
        false => {
            let lines: String = detail.iter().map(|line| format!("{line}\n")).collect();
            RunResult::of(1, format!("{}\n{lines}", failed.join(" "))).with_messages(detail)
        }
    }
}

fn bad<T>(why: impl Into<Message>) -> Result<T, CheckError> {
    Err(CheckError::Bad(why.into()))
}
