//! The monitors that are built in, and the checks of `latido.toml`. Each answers as mon's programs
//! do: the hosts that have failed on the first line, and below it why.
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
use latido_config::{Check, Question};
use latido_messages::Message;
use latido_messages::msg;
use latido_platform::thread::lock;
use latido_platform::user::User;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// So many hosts of one service are asked at once.
const AT_ONCE: usize = 32;
const STACK: usize = 128 << 10;
/// So many more threads may be started for that, by all services together.
static SPARE: AtomicUsize = AtomicUsize::new(512);

/// What the checks of one service's hosts have measured: the slowest good answer, and the first
/// certificate to expire.
#[derive(Default)]
struct CheckMeasures {
    measured: Mutex<(Option<Duration>, Option<i64>)>,
    /// Something came up that only mon's program can judge.
    is_unsure: AtomicBool,
}

impl CheckMeasures {
    fn doubt(&self) {
        self.is_unsure.store(true, Ordering::Relaxed);
    }

    fn timed(&self, ask: &dyn Fn() -> CheckResult) -> CheckResult {
        let began = Instant::now();
        let answer = ask()?;
        let slowest = &mut lock(&self.measured).0;
        *slowest = (*slowest).max(Some(began.elapsed()));
        Ok(answer)
    }

    fn ask(&self, check: &Check, user: Option<&User>) -> CheckResult {
        let outcome = latido_checks::examine(check, user);
        let (slowest, expires) = &mut *lock(&self.measured);
        *expires = expires.iter().copied().chain(outcome.certificate_expires).min();
        match outcome.verdict {
            CheckVerdict::Good => *slowest = (*slowest).max(Some(outcome.took)),
            CheckVerdict::Bad => return Err(CheckError::Bad(outcome.message)),
            CheckVerdict::NotAsked => return Err(CheckError::NotAsked(outcome.message)),
        }
        Ok(outcome.message)
    }

    fn add_to(&self, outcome: RunResult) -> RunResult {
        let (slowest, certificate_expires) = *lock(&self.measured);
        slowest.into_iter().fold(RunResult { certificate_expires, ..outcome }, RunResult::or_took)
    }
}

/// Asks a service, unless that takes a program. `builtin`: the `monitor` lines that take none.
/// `program` runs mon's monitor, whose verdict counts where the built-in one is unsure.
pub(super) fn by_itself(
    service: &Service,
    builtin: &[String],
    hosts: &[String],
    program: &dyn Fn() -> RunResult,
) -> Option<RunResult> {
    if let Some(check) = &service.check {
        let is_program = matches!(check.question, Question::Exec { .. });
        return (!is_program).then(|| by_check(check, hosts, None));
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
    let own = measures.add_to(by_builtin(&call, &subjects, &measures));
    let is_unsure = subjects.is_empty() || measures.is_unsure.into_inner();
    Some(is_unsure.then(program).filter(|it| it.exit.is_some()).unwrap_or(own))
}

fn by_builtin(call: &BuiltinCall, subjects: &[String], measures: &CheckMeasures) -> RunResult {
    let builtin = &call.builtin;
    let limit = || CheckLimit::within(builtin.timeout);
    let answers = match &builtin.monitor {
        MonitorKind::Dns(wanted) => return dns::ask(wanted, subjects, builtin.timeout, measures),
        MonitorKind::Ping { any, slowest } => {
            return ping::ask(call, (*any, *slowest), subjects, measures);
        }
        MonitorKind::Processes => machine::processes(subjects, call.name == "ps"),
        MonitorKind::Room { mounted } => each(subjects, &|word| machine::room(word, *mounted)),
        MonitorKind::Snmp(community) => each_host(subjects, &|host| {
            // Net-SNMP takes a port behind a host.
            let place = host.split_once(':').and_then(|it| Some((it.0, it.1.parse().ok()?)));
            snmp::ask(place.unwrap_or((host, builtin.port)), community, limit())
        }),
        _ => each_host(subjects, &|host| services::ask(builtin, host, measures)),
    };
    sum_up(subjects, &answers)
}

/// Whether a check is asked of each host.
pub(super) fn is_for_each(check: &Check) -> bool {
    check.question != check.for_host("", None).question
}

/// `user`: whom a program runs as for which nobody is named.
pub(super) fn by_check(check: &Check, hosts: &[String], user: Option<&User>) -> RunResult {
    let alone = [check.question.text()];
    let subjects = if is_for_each(check) { hosts } else { &alone };
    let measures = CheckMeasures::default();
    let ask = |host: &str| measures.ask(&check.for_host(host, None), user);
    let answers = if is_for_each(check) { each_host(hosts, &ask) } else { each(subjects, &ask) };
    let warns = answers.iter().flatten().any(latido_checks::is_warning);
    measures.add_to(RunResult { warns, ..sum_up(subjects, &answers) })
}

/// An IPv6 address stands in brackets.
fn in_url(host: &str) -> String {
    if host.contains(':') { format!("[{host}]") } else { host.to_owned() }
}

/// As [`each`]. A host whose name nobody knows has failed, as it has for its clients.
fn each_host(hosts: &[String], ask: &(dyn Fn(&str) -> CheckResult + Sync)) -> Vec<CheckResult> {
    each(hosts, &|host| match ask(host) {
        Err(CheckError::NotAsked(why))
            if latido_platform::host_names::resolve(host, 0).is_err() =>
        {
            bad(why)
        }
        answer => answer,
    })
}

/// The answer for each. They are asked at the same time: one that hangs holds up no other.
fn each(subjects: &[String], ask: &(dyn Fn(&str) -> CheckResult + Sync)) -> Vec<CheckResult> {
    let (next, answers) =
        (AtomicUsize::new(0), Mutex::new(vec![Ok(Message::default()); subjects.len()]));
    let work = || {
        loop {
            let at = next.fetch_add(1, Ordering::Relaxed);
            let Some(answer) = subjects.get(at).map(|subject| ask(subject)) else { return };
            lock(&answers)[at] = answer;
        }
    };
    let wanted = subjects.len().clamp(1, AT_ONCE) - 1;
    let take = |spare: usize| Some(spare.saturating_sub(wanted));
    #[allow(deprecated, reason = "the new name, `try_update`, needs Rust 1.95")]
    let spare = SPARE.fetch_update(Ordering::Relaxed, Ordering::Relaxed, take);
    let helpers = spare.unwrap_or(0).min(wanted);
    std::thread::scope(|scope| {
        for _ in 0..helpers {
            // Without it the others do its share.
            let _ = std::thread::Builder::new().stack_size(STACK).spawn_scoped(scope, work);
        }
        work();
    });
    SPARE.fetch_add(helpers, Ordering::Relaxed);
    std::mem::take(&mut lock(&answers))
}

fn sum_up(subjects: &[String], answers: &[CheckResult]) -> RunResult {
    let (mut failed, mut detail) = (Vec::new(), Vec::new());
    for (subject, answer) in subjects.iter().zip(answers) {
        let Err(trouble) = answer else { continue };
        failed.push(subject.as_str());
        detail.push(msg!(labelled, label = subject, text = trouble.message()));
    }
    match failed.is_empty() {
        true => RunResult::of(0, String::new()),
        // That `curl` is missing says nothing about the service.
        false if !answers.iter().any(|answer| matches!(answer, Err(CheckError::Bad(_)))) => {
            RunResult::not_run(detail.swap_remove(0))
        }
        false => {
            let lines: String = detail.iter().map(|line| format!("{line}\n")).collect();
            RunResult::of(1, format!("{}\n{lines}", failed.join(" "))).with_messages(detail)
        }
    }
}

/// It does not work.
fn bad<T>(why: impl Into<Message>) -> Result<T, CheckError> {
    Err(CheckError::Bad(why.into()))
}
