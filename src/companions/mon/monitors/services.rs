//! Per-host monitors for pages, greetings, prompts and echoes.
use super::{CheckMeasures, bad, dialogues, in_url};
use crate::service_state::one_line;
use latido_checks::{CheckError, CheckLimit, CheckResult, Dialogue};
use latido_config::PerlRegex;
use latido_config::monitor::{Builtin, MonitorKind};
use latido_config::{Check, CheckKind, Protocol, format_duration};
use latido_messages::Message;
use latido_messages::msg;
use std::time::{Duration, Instant};

/// The status codes that mon's `http.monitor` accepts.
const STATUSES: [&str; 4] = ["200", "301", "302", "401"];
/// Maximum number of response bytes that are searched.
const RESPONSE_MAX: usize = 1 << 20;
/// Telnet command codes (RFC 854).
const COMMAND: u8 = 255;
const END: u8 = 240;
const BEGIN: u8 = 250;
const WILL: u8 = 251;
const WONT: u8 = 252;
const DO: u8 = 253;
const DONT: u8 = 254;

pub(super) fn run(builtin: &Builtin, host: &str, measures: &CheckMeasures) -> CheckResult {
    let Builtin { port, timeout, .. } = *builtin;
    let (server, limit) = ((host, port), CheckLimit::within(timeout));
    let run_check = |kind| measures.run(&Check { timeout, ..Check::new(kind) }, None);
    match &builtin.monitor {
        MonitorKind::Greeting(protocol @ (Protocol::Ssh | Protocol::Ntp)) => {
            run_check(CheckKind::Service { protocol: *protocol, host: host.to_owned(), port })
        }
        MonitorKind::Greeting(protocol) => {
            measures.timed(&|| dialogues::run(*protocol, server, limit))
        }
        MonitorKind::Https(path) => {
            let url = format!("https://{}:{port}{path}", in_url(host));
            match run_check(CheckKind::Http { url, status: None, contains: None, verify: false }) {
                Err(CheckError::Bad(said)) if said.starts_with("401") => Ok(said),
                answer => answer,
            }
        }
        MonitorKind::Http { path, agent, pattern } => {
            let site = in_url(host);
            let request =
                format!("GET {path} HTTP/1.0\r\nHost: {site}\r\nUser-Agent: {agent}\r\n\r\n");
            let run =
                || Dialogue::open(server, limit).map(|dialogue| (dialogue, request.as_bytes()));
            match pattern {
                Some(pattern) => page(run(), pattern, measures),
                None => status(run()?),
            }
        }
        MonitorKind::Telnet(prompt) => telnet(server, prompt, limit, measures),
        MonitorKind::Echo { datagrams, slowest } => echo(server, (*datagrams, *slowest), timeout),
        _ => Err(CheckError::NotRun(msg!(monitor_no_host))),
    }
}

fn compile(pattern: &str, flags: &str) -> Result<PerlRegex, CheckError> {
    let none = || CheckError::NotRun(msg!(monitor_bad_pattern, pattern));
    PerlRegex::new(pattern, flags).map_err(|_| none())
}

fn status((mut dialogue, request): (Dialogue, &[u8])) -> CheckResult {
    dialogue.say(request);
    let first = String::from_utf8_lossy(&dialogue.line()?).into_owned();
    let is_version =
        |it: &str| !it.is_empty() && it.chars().all(|c| c.is_ascii_digit() || c == '.');
    let parts = first.strip_prefix("HTTP/").and_then(|it| it.split_once(char::is_whitespace));
    let rest = parts.filter(|(version, _)| is_version(version)).unwrap_or_default().1;
    let status = rest.trim_start().split(|c: char| !c.is_ascii_alphanumeric() && c != '_').next();
    match status {
        _ if first.is_empty() => bad(msg!(answer_hung_up)),
        Some(status) if STATUSES.contains(&status) => Ok(one_line(&first).into()),
        _ => bad(one_line(&first)),
    }
}

/// Checks a web page. As in mon, it passes if the lines received match the pattern, even after an
/// error status or a timeout.
fn page(
    opened: Result<(Dialogue, &[u8]), CheckError>,
    pattern: &str,
    measures: &CheckMeasures,
) -> CheckResult {
    let (wanted, mut response) = (compile(pattern, "s")?, Vec::new());
    let ended = opened.and_then(|(mut dialogue, request)| {
        dialogue.say(request);
        while response.len() < RESPONSE_MAX {
            match dialogue.line()? {
                line if line.is_empty() => break,
                line => response.extend(line),
            }
        }
        Ok(())
    });
    if wanted.is_in(&response) {
        return Ok(Message::default());
    }
    if response.len() >= RESPONSE_MAX {
        measures.request_fallback();
    }
    ended?;
    let first = response.split(|byte| *byte == b'\n').next().unwrap_or_default();
    match one_line(&String::from_utf8_lossy(first)) {
        _ if response.is_empty() => bad(msg!(answer_hung_up)),
        said => bad(msg!(answer_page_lacks, said, part = pattern)),
    }
}

/// Waits for a telnet prompt. `prompt` is in Perl syntax, such as `/ogin:/i`.
fn telnet(
    server: (&str, u16),
    prompt: &str,
    limit: CheckLimit,
    measures: &CheckMeasures,
) -> CheckResult {
    let parts = prompt.strip_prefix('/').and_then(|rest| rest.rsplit_once('/'));
    let (pattern, flags) = parts.unwrap_or((prompt, ""));
    let wanted = compile(pattern, flags)?;
    let mut dialogue = Dialogue::open(server, limit)?;
    let (mut text, mut unread) = (Vec::new(), Vec::new());
    // An empty prompt matches without reading.
    while !wanted.is_in(&text) {
        // The limit is lower than for HTTP because each read searches the whole text again.
        let is_long = text.len() + unread.len() >= RESPONSE_MAX / 16;
        let more = if is_long { Vec::new() } else { dialogue.bytes()? };
        if more.is_empty() {
            if is_long {
                measures.request_fallback();
            }
            return bad(msg!(monitor_no_prompt, prompt));
        }
        unread.extend(more);
        dialogue.say(&decode(&mut unread, &mut text));
    }
    Ok(Message::default())
}

/// Moves complete sequences from `unread` to `text`, dropping telnet commands and converting line
/// ends like Net::Telnet. Returns the bytes to send to refuse the server's options.
fn decode(unread: &mut Vec<u8>, text: &mut Vec<u8>) -> Vec<u8> {
    let (mut refusals, mut rest) = (Vec::new(), &unread[..]);
    loop {
        let (length, byte) = match *rest {
            [] | [COMMAND | b'\r'] | [COMMAND, WILL..=DONT] => break,
            [COMMAND, verb @ (DO | WILL), option, ..] => {
                refusals.extend([COMMAND, if verb == DO { WONT } else { DONT }, option]);
                (3, None)
            }
            [COMMAND, WONT | DONT, ..] => (3, None),
            [COMMAND, BEGIN, ..] => match rest.windows(2).position(|it| it == [COMMAND, END]) {
                Some(end) => (end + 2, None),
                None => break,
            },
            [COMMAND, COMMAND, ..] => (2, Some(COMMAND)),
            [COMMAND, ..] => (2, None),
            [b'\r', b'\n', ..] => (2, Some(b'\n')),
            [b'\r', 0, ..] => (2, Some(b'\r')),
            [byte, ..] => (1, Some(byte)),
        };
        text.extend(byte);
        rest = &rest[length..];
    }
    *unread = rest.to_vec();
    refusals
}

/// Checks the echo service (RFC 862) like `up_rtt.monitor`: one datagram must return within
/// `slowest`. If none returns at all, a TCP connection is enough.
fn echo(
    server: (&str, u16),
    (datagrams, slowest): (u64, Option<Duration>),
    timeout: Duration,
) -> CheckResult {
    let limit = || CheckLimit::within(timeout);
    let mut has_echo = false;
    for _ in 0..datagrams {
        let began = Instant::now();
        if latido_checks::exchange(server, b"latido", limit(), &mut |it| it == b"latido").is_ok() {
            has_echo = true;
            if slowest.is_none_or(|slowest| began.elapsed() <= slowest) {
                return Ok(Message::default());
            }
        }
    }
    match slowest.filter(|_| has_echo) {
        Some(slowest) => bad(msg!(answer_timeout, time = format_duration(slowest))),
        None => Dialogue::open(server, limit()).map(|_| Message::default()),
    }
}
