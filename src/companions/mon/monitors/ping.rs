//! mon's `ping.monitor` and `fping.monitor`.
use super::{CheckMeasures, bad, each_host, summarize};
use crate::scheduler::RunResult;
use latido_checks::{CheckError, CheckLimit};
use latido_config::format_duration;
use latido_config::monitor::BuiltinCall;
use latido_messages::{Message, msg};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// The exit code of fping(8) for a name that does not resolve.
const NO_ADDRESS: i32 = 2;
/// Extra time allowed for the name lookup.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(10);

/// Pings the hosts. With `any`, a reply from one host is enough, however slow.
pub(super) fn run(
    call: &BuiltinCall,
    (any, slowest): (bool, Option<Duration>),
    hosts: &[String],
    measures: &CheckMeasures,
) -> RunResult {
    let [has_answer, has_slow, has_unknown] = [false; 3].map(AtomicBool::new);
    let late = |time| bad(msg!(answer_timeout, time = format_duration(time)));
    let one = |host: &str| {
        let limit = CheckLimit::within(call.builtin.timeout + LOOKUP_TIMEOUT);
        let took = match latido_checks::round_trip(host, &call.waits, limit) {
            Err(CheckError::Bad(_)) => return late(call.builtin.timeout),
            other => other.inspect_err(|_| has_unknown.store(true, Ordering::Relaxed))?,
        };
        has_answer.store(true, Ordering::Relaxed);
        let Some(slowest) = slowest.filter(|it| took > *it) else { return Ok(Message::default()) };
        has_slow.store(true, Ordering::Relaxed);
        late(slowest)
    };
    let outcome = summarize(hosts, &each_host(hosts, &|host| measures.timed(&|| one(host))));
    let is_unknown = call.name == "fping" && !any && has_unknown.into_inner();
    let exit = match outcome.exit {
        _ if any && has_answer.into_inner() => Some(0),
        Some(1) if is_unknown && !has_slow.into_inner() => Some(NO_ADDRESS),
        exit => exit,
    };
    RunResult { exit, ..outcome }
}
