//! Per-host monitors for ping, pages, greetings, prompts and echoes.
use super::super::pattern::PerlRegex;
use super::super::service_state::one_line;
use super::{CheckMeasures, bad, in_url};
use latido_checks::{CheckError, CheckLimit, CheckResult};
use latido_config::monitor::{Builtin, MonitorKind};
use latido_config::{Check, Question, format_duration};
use latido_messages::Message;
use latido_messages::msg;
use std::time::{Duration, Instant};

/// What mon's `http.monitor` takes for well.
const STATUSES: [&str; 4] = ["200", "301", "302", "401"];
/// So many echoes are timed by TCP, and so many by UDP at most.
const ECHOES: u64 = 5;
const DATAGRAMS_MAX: u64 = 100;
/// Telnet's commands: RFC 854.
const COMMAND: u8 = 255;
const WILL: u8 = 251;
const WONT: u8 = 252;
const DO: u8 = 253;
const DONT: u8 = 254;

pub(super) fn ask(builtin: &Builtin, host: &str, measures: &CheckMeasures) -> CheckResult {
    let Builtin { port, timeout, .. } = *builtin;
    let limit = CheckLimit::within(timeout);
    let by_check = |question| measures.ask(&Check { timeout, ..Check::new(question) }, None);
    match &builtin.monitor {
        MonitorKind::Ping { slowest, .. } => {
            let ping = || by_check(Question::Icmp { host: host.to_owned() });
            match slowest {
                None => ping(),
                // The first one may wait for the host's name and for its Ethernet address.
                Some(_) => quickest(2, *slowest, &ping),
            }
        }
        MonitorKind::Greeting(protocol) => {
            by_check(Question::Service { protocol: *protocol, host: host.to_owned(), port })
        }
        MonitorKind::Https(path) => {
            let url = format!("https://{}:{port}{path}", in_url(host));
            match by_check(Question::Http { url, status: None, contains: None, verify: false }) {
                Err(CheckError::Bad(said)) if said.starts_with("401") => Ok(said),
                answer => answer,
            }
        }
        MonitorKind::Http { path, agent, pattern } => {
            let site = if port == 80 { in_url(host) } else { format!("{}:{port}", in_url(host)) };
            let request =
                format!("GET {path} HTTP/1.0\r\nHost: {site}\r\nUser-Agent: {agent}\r\n\r\n");
            page((host, port), &request, pattern.as_deref(), limit)
        }
        MonitorKind::Telnet(prompt) => telnet((host, port), prompt, limit),
        MonitorKind::Echo { datagrams: 0, slowest } => {
            quickest(ECHOES, *slowest, &|| echo((host, port), limit))
        }
        MonitorKind::Echo { datagrams, slowest } => {
            let ask = || {
                latido_checks::exchange((host, port), b"latido", limit, &mut |it| it == b"latido")
            };
            quickest(DATAGRAMS_MAX.min(*datagrams), *slowest, &|| ask().map(|_| Message::default()))
        }
        _ => Err(CheckError::NotAsked(msg!(monitor_no_host))),
    }
}

/// Asks so many times; the quickest answer must not take longer than `slowest`.
fn quickest(times: u64, slowest: Option<Duration>, ask: &dyn Fn() -> CheckResult) -> CheckResult {
    let mut best = Duration::MAX;
    for _ in 0..times {
        let began = Instant::now();
        match ask() {
            Ok(_) => best = best.min(began.elapsed()),
            Err(trouble) if best == Duration::MAX => return Err(trouble),
            Err(_) => break,
        }
    }
    match slowest.filter(|slowest| best > *slowest) {
        Some(slowest) => bad(msg!(answer_timeout, time = format_duration(slowest))),
        None => Ok(Message::default()),
    }
}

fn compile(pattern: &str, flags: &str) -> Result<PerlRegex, CheckError> {
    let none = || CheckError::NotAsked(msg!(monitor_bad_pattern, pattern));
    PerlRegex::new(pattern, flags).ok_or_else(none)
}

fn page(
    server: (&str, u16),
    request: &str,
    pattern: Option<&str>,
    limit: CheckLimit,
) -> CheckResult {
    let wanted = pattern.map(|pattern| compile(pattern, "s")).transpose()?;
    let mut more = |heard: &[u8]| (wanted.is_some() || !heard.contains(&b'\n')).then(Vec::new);
    let heard = latido_checks::converse(server, request.as_bytes(), limit, &mut more)?;
    let text = String::from_utf8_lossy(&heard);
    let first = one_line(text.lines().next().unwrap_or_default());
    let status = first.strip_prefix("HTTP/").and_then(|rest| rest.split(' ').nth(1));
    match (status, wanted) {
        (None, _) if first.is_empty() => bad(msg!(answer_hung_up)),
        // As with mon, what is looked for counts more than the status.
        (_, Some(wanted)) if wanted.is_in(&heard) => Ok(first.into()),
        (_, Some(_)) => {
            let pattern = pattern.unwrap_or_default();
            bad(msg!(answer_page_lacks, said = first, part = pattern))
        }
        (Some(status), None) if STATUSES.contains(&status) => Ok(first.into()),
        _ => bad(first),
    }
}

/// `prompt`: as Perl writes it, `/ogin:/i`.
fn telnet(server: (&str, u16), prompt: &str, limit: CheckLimit) -> CheckResult {
    let parts = prompt.strip_prefix('/').and_then(|rest| rest.rsplit_once('/'));
    let (pattern, flags) = parts.unwrap_or((prompt, ""));
    let wanted = compile(pattern, flags)?;
    let has_prompt = |heard: &[u8]| wanted.is_in(heard);
    let mut answered = 0;
    // A server shows its prompt only when all its wishes were answered: each one is refused.
    let mut refuse = |heard: &[u8]| {
        let mut refusals = Vec::new();
        while let Some(three) = heard.get(answered..answered + 3) {
            match *three {
                [COMMAND, DO, option] => refusals.extend([COMMAND, WONT, option]),
                [COMMAND, WILL, option] => refusals.extend([COMMAND, DONT, option]),
                _ => {}
            }
            answered += 1;
        }
        (!has_prompt(heard)).then_some(refusals)
    };
    match has_prompt(&latido_checks::converse(server, b"", limit, &mut refuse)?) {
        true => Ok(Message::default()),
        false => bad(msg!(monitor_no_prompt, prompt)),
    }
}

/// The echo service: RFC 862.
fn echo(server: (&str, u16), limit: CheckLimit) -> CheckResult {
    const WORD: &[u8] = b"latido\n";
    let mut more = |heard: &[u8]| (heard.len() < WORD.len()).then(Vec::new);
    match latido_checks::converse(server, WORD, limit, &mut more)? == WORD {
        true => Ok(Message::default()),
        false => bad(msg!(monitor_no_echo)),
    }
}
