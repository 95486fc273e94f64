//! The built-in monitors, which have the same names and options as mon's own programs.
use super::options::MonitorOptions;
use super::pattern::{needs_perl, prompt_needs_perl};
use crate::Protocol;
use std::time::Duration;

/// A monitor with its options.
#[derive(Clone, Debug, PartialEq)]
pub struct Builtin {
    /// The kind of check.
    pub monitor: MonitorKind,
    /// The port to check.
    pub port: u16,
    /// The timeout per host.
    pub timeout: Duration,
    /// The positional arguments: hosts, processes or directories.
    pub arguments: Vec<String>,
}

/// A `monitor` line that invokes a built-in monitor.
#[derive(Clone, Debug, PartialEq)]
pub struct BuiltinCall {
    /// The monitor.
    pub builtin: Builtin,
    /// The monitor's name, without `.monitor`.
    pub name: String,
    /// For `ping` and `fping`: the timeout of each echo request.
    pub waits: Vec<Duration>,
    /// An argument that the built-in monitor interprets differently from mon's program, if any.
    pub(super) inexact: Option<String>,
}

/// The kind of check that a monitor runs.
#[derive(Clone, Debug, PartialEq)]
pub enum MonitorKind {
    /// ICMP echo.
    Ping {
        /// Whether a reply from any one host is enough to pass.
        any: bool,
        /// The maximum round-trip time.
        slowest: Option<Duration>,
    },
    /// A protocol greeting.
    Greeting(Protocol),
    /// An HTTP request.
    Http {
        /// The request path.
        path: String,
        /// The User-Agent header.
        agent: String,
        /// A regular expression that the response must match.
        pattern: Option<String>,
    },
    /// An HTTPS request for this path.
    Https(String),
    /// A prompt that matches this regular expression.
    Telnet(String),
    /// Name servers.
    Dns(Dns),
    /// The echo service.
    Echo {
        /// The number of datagrams to send; TCP is tried if none returns.
        datagrams: u64,
        /// The limit for the fastest round trip.
        slowest: Option<Duration>,
    },
    /// The `proc` checks of a Net-SNMP agent, queried with this community.
    Snmp(String),
    /// The number of local processes with a name: `named:1-2`.
    Processes,
    /// Free space on local disks: `/var:10%`.
    Room {
        /// Each directory must be a mount point.
        mounted: bool,
    },
}

/// The checks for name servers. If none is set, any response passes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Dns {
    /// The zones for which the servers must be authoritative.
    pub zones: Vec<String>,
    /// The masters whose newest serial number the servers must have.
    pub masters: Vec<String>,
    /// How far the serial number may lag.
    pub threshold: u64,
    /// Whether the check fails if any master does not respond.
    pub every_master: bool,
    /// Queries that must resolve: name, record type, and optionally an expected address.
    pub queries: Vec<(String, u16, Option<String>)>,
}

/// DNS record type names and their codes (RFC 1035, section 3.2.2).
const TYPES: [(&str, u16); 10] = [
    ("A", 1),
    ("NS", 2),
    ("CNAME", 5),
    ("SOA", 6),
    ("PTR", 12),
    ("MX", 15),
    ("TXT", 16),
    ("AAAA", 28),
    ("SRV", 33),
    ("ANY", 255),
];

/// Built-in monitors that mon does not ship.
const NOT_IN_MON: [&str; 4] = ["https", "ssh", "ntp", "disk"];
/// Monitors of mon 1.3.6 that always crash under Perl 5.36.
const DYING: [&str; 5] = ["smtp", "pop3", "imap", "up_rtt", "process"];
/// The maximum timeout per host, in seconds.
const LONGEST: f64 = 3600.0;
/// The factor by which fping(8) increases the timeout at each retry.
const BACKOFF: f64 = 1.5;

impl BuiltinCall {
    /// Parses a monitor command line; `None` if the monitor is not built in.
    ///
    /// # Errors
    /// The built-in monitor does not support the arguments.
    pub fn of(program: &str, arguments: &[String]) -> Option<Result<BuiltinCall, String>> {
        let name = program.strip_suffix(".monitor").unwrap_or(program);
        let known = match name {
            "fping" => "a r: s: t:",
            "ping" => "c:",
            "http" => "p: t: u: a: m: o",
            "https" => "p: t: u:",
            "imap" | "smtp" | "pop3" | "ftp" | "ssh" | "ntp" | "tcp" => "p: t:",
            "telnet" => "p: t: l:",
            "dns" => {
                "zone: master: serial_threshold: failsingle caching_only query: retry: \
                 retransmit: timeout:"
            }
            "up_rtt" => "t: T: U:",
            "process" => "c: p: t:",
            "ps" | "disk" | "freespace" => "",
            _ => return None,
        };
        Some(MonitorOptions::read(arguments, known).and_then(|it| BuiltinCall::with(name, &it)))
    }

    /// Whether mon comes with a program of this name, which the built-in monitor replaces.
    pub(super) fn is_in_mon(program: &str) -> bool {
        program.strip_suffix(".monitor").is_some_and(|name| !NOT_IN_MON.contains(&name))
    }

    /// Whether mon's program handles this line more accurately.
    pub(super) fn wants_program(&self) -> bool {
        self.inexact.is_some() && !DYING.contains(&self.name.as_str())
    }

    fn with(name: &str, options: &MonitorOptions) -> Result<BuiltinCall, String> {
        let (monitor, port, usual_seconds) = kind(name, options)?;
        let port = match options.text("p") {
            Some(text) => text.parse().map_err(|_| format!("`-p {text}` is not a valid port"))?,
            None => port,
        };
        let waits = waits(name, options)?;
        let seconds = match waits.is_empty() {
            true => options.count("t", LONGEST)?.unwrap_or(usual_seconds),
            false => waits.iter().sum(),
        };
        let time = |seconds: f64| Duration::from_secs_f64(seconds.clamp(0.001, LONGEST));
        let arguments = options.arguments.clone();
        Ok(BuiltinCall {
            builtin: Builtin { monitor, port, timeout: time(seconds), arguments },
            name: name.to_owned(),
            waits: waits.into_iter().map(time).collect(),
            inexact: options.inexact(),
        })
    }
}

/// The monitor of this name, with its default port and default timeout in seconds.
fn kind(name: &str, options: &MonitorOptions) -> Result<(MonitorKind, u16, f64), String> {
    let path = options.text("u").unwrap_or_else(|| "/".to_owned());
    let pattern = options.all("m").pop().filter(|pattern| !pattern.is_empty());
    let prompt = options.text("l").unwrap_or_else(|| "/ogin:/i".to_owned());
    let for_perl = Some(&prompt).filter(|it| prompt_needs_perl(it));
    if let Some(pattern) = pattern.as_ref().filter(|it| needs_perl(it)).or(for_perl) {
        return Err(format!("`{pattern}` requires Perl"));
    }
    let unless = |is_exact: &dyn Fn(&str) -> bool| {
        options.arguments.iter().filter(|it| !is_exact(it)).for_each(|it| options.differs(it));
    };
    Ok(match name {
        "fping" | "ping" => {
            let slowest = options.number("s")?.map(|ms| Duration::from_secs_f64(ms / 1e3));
            (MonitorKind::Ping { any: options.has("a"), slowest }, 0, 0.0)
        }
        "http" => {
            let agent = options.text("a").unwrap_or_else(|| "mon.d/http.monitor".to_owned());
            (MonitorKind::Http { path, agent, pattern }, 80, 30.0)
        }
        "https" => (MonitorKind::Https(path), 443, 30.0),
        "telnet" => {
            // Perl ends the pattern at the first slash that has no backslash before it.
            let code = prompt.replace("\\\\", "").replace("\\/", "");
            if !code.starts_with('/') || code.matches('/').count() != 2 {
                options.differs(&format!("-l {prompt}"));
            }
            (MonitorKind::Telnet(prompt), 23, 10.0)
        }
        "dns" => (MonitorKind::Dns(dns(options)?), 53, dns_seconds(options)?),
        "up_rtt" => {
            let slowest = options.number("T")?.map(Duration::from_secs_f64);
            let datagrams = options.count("U", 100.0)?.unwrap_or(5.0) as u64;
            (MonitorKind::Echo { datagrams, slowest }, 7, 10.0)
        }
        // Net-SNMP sends six requests, a second apart.
        "process" if !options.arguments.iter().any(|word| is_process(word)) => {
            (MonitorKind::Snmp(options.text("c").unwrap_or_else(|| "public".into())), 161, 6.0)
        }
        "process" => (MonitorKind::Processes, 0, 10.0),
        "ps" => {
            unless(&is_plain_process);
            (MonitorKind::Processes, 0, 10.0)
        }
        "disk" | "freespace" => {
            unless(&is_plain_disk);
            (MonitorKind::Room { mounted: name == "freespace" }, 0, 10.0)
        }
        _ => {
            let protocol = Protocol::ALL.into_iter().find(|known| known.word() == name);
            let protocol = protocol.unwrap_or(Protocol::Tcp);
            let seconds = if protocol == Protocol::Tcp { 10.0 } else { 30.0 };
            (MonitorKind::Greeting(protocol), protocol.port().unwrap_or(23), seconds)
        }
    })
}

/// The timeout of each echo request, in seconds.
fn waits(name: &str, options: &MonitorOptions) -> Result<Vec<f64>, String> {
    Ok(match name {
        "fping" => {
            let first = options.number("t")?.unwrap_or(2000.0) / 1e3;
            let retries = options.count("r", 20.0)?.unwrap_or(3.0) as i32;
            (0..=retries).map(|retry| first * BACKOFF.powi(retry)).collect()
        }
        // ping(8) sends one request per second, and waits 10 s after the last.
        "ping" => {
            if options.has("c") && options.text("c").is_none() {
                options.differs("-c 0");
            }
            let count = options.count("c", 100.0)?.unwrap_or(1.0) as usize;
            (1..count).map(|_| 1.0).chain([10.0]).collect()
        }
        _ => Vec::new(),
    })
}

fn is_digits(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether an argument has the simple form `named:1-2`. mon's `ps.monitor` would expand wildcards
/// and split at spaces.
fn is_plain_process(word: &str) -> bool {
    let (name, counts) = word.split_once(':').unwrap_or_default();
    let are_counts = counts.split_once('-').is_some_and(|it| is_digits(it.0) && is_digits(it.1));
    are_counts && !name.is_empty() && !name.contains([' ', '*', '?', '[', '{', '~', '\\'])
}

/// Whether an argument has the simple form `/var:2G:10%`. mon's `freespace.monitor` treats the path
/// as a regular expression, and accepts no unit for inodes.
fn is_plain_disk(word: &str) -> bool {
    let is_amount = |text: &str, units: &str| {
        let number = text.strip_suffix(|unit| units.contains(unit)).unwrap_or(text);
        let (whole, fraction) = number.split_once('.').unwrap_or((number, "0"));
        [whole, fraction].iter().all(|digits| !digits.is_empty() && is_digits(digits))
    };
    let mut parts = word.splitn(3, ':');
    let path = parts.next().unwrap_or_default();
    path.chars().all(|c| c.is_alphanumeric() || "/._- ".contains(c))
        && (path == "/" || path.split('/').skip(1).all(|name| !["", ".", ".."].contains(&name)))
        && parts.next().is_none_or(|room| is_amount(room, "%kKmMgGtT"))
        && parts.next().is_none_or(|inodes| is_amount(inodes, "%"))
}

/// Matches `named:1-`, but not an IPv6 address.
fn is_process(word: &str) -> bool {
    word.rsplit_once(':').is_some_and(|(_, counts)| counts.contains('-'))
}

fn dns(options: &MonitorOptions) -> Result<Dns, String> {
    let mut queries = Vec::new();
    for query in options.all("query") {
        let mut parts = query.splitn(3, ':');
        let (name, kind) = (parts.next().unwrap_or_default(), parts.next().unwrap_or("A"));
        let known = TYPES.iter().find(|(known, _)| known.eq_ignore_ascii_case(kind));
        let (_, number) = known.ok_or_else(|| format!("it does not support record type {kind}"))?;
        let value = parts.next().map(str::to_owned);
        if value.as_ref().is_some_and(|value| value.parse::<std::net::IpAddr>().is_err()) {
            return Err(format!("it compares only addresses, and `{query}` has none"));
        }
        // Mark addresses as inexact: Net::DNS turns them into names below in-addr.arpa.
        if name.ends_with(|c: char| c.is_ascii_digit()) {
            options.differs(&format!("-query {query}"));
        }
        queries.push((name.to_owned(), *number, value));
    }
    // mon's program checks either zones or queries, not both.
    if options.has("zone") && (options.has("query") || options.has("caching_only")) {
        options.differs(if options.has("caching_only") { "-zone" } else { "-query" });
    }
    Ok(Dns {
        zones: options.all("zone"),
        masters: options.all("master"),
        threshold: options.number("serial_threshold")?.unwrap_or(0.0) as u64,
        every_master: options.has("failsingle"),
        queries,
    })
}

/// The total query timeout. Net::DNS doubles it on each retry; `-timeout` applies only to TCP.
fn dns_seconds(options: &MonitorOptions) -> Result<f64, String> {
    let at_least_one = |name, usual, most| {
        let usual = if options.has(name) { 1.0 } else { usual };
        options.count(name, most).map(|number| number.unwrap_or(usual))
    };
    options.count("timeout", LONGEST)?;
    let tries = at_least_one("retry", 2.0, 10.0)? as i32;
    Ok(at_least_one("retransmit", 5.0, LONGEST)? * (2_f64.powi(tries) - 1.0))
}
