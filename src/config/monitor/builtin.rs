//! The monitors that are built in, with the names and the options of mon's own programs.
use super::super::Protocol;
use super::pattern::{needs_perl, prompt_needs_perl};
use std::time::Duration;

/// A monitor with its options.
#[derive(Clone, Debug, PartialEq)]
pub struct Builtin {
    /// What it asks.
    pub monitor: MonitorKind,
    /// At which port.
    pub port: u16,
    /// How long one host may take.
    pub timeout: Duration,
    /// What stands behind the options: hosts, or processes, or directories.
    pub arguments: Vec<String>,
}

/// What a monitor asks.
#[derive(Clone, Debug, PartialEq)]
pub enum MonitorKind {
    /// For an echo by ICMP.
    Ping {
        /// It fails only if no host answers.
        any: bool,
        /// An answer that takes longer is a failure.
        slowest: Option<Duration>,
    },
    /// For a greeting.
    Greeting(Protocol),
    /// For a page.
    Http {
        /// Which.
        path: String,
        /// Who is said to ask.
        agent: String,
        /// What must stand in the answer: a regular expression.
        pattern: Option<String>,
    },
    /// For this page, by TLS.
    Https(String),
    /// For a prompt that matches this regular expression.
    Telnet(String),
    /// Name servers.
    Dns(Dns),
    /// For echoes by the echo service.
    Echo {
        /// By so many datagrams; 0: by TCP.
        datagrams: u64,
        /// The quickest one must not take longer.
        slowest: Option<Duration>,
    },
    /// Net-SNMP's agent, with this community, whether its `proc` lines hold.
    Snmp(String),
    /// How many processes of a name this machine has: `named:1-2`.
    Processes,
    /// How much room this machine's disks have: `/var:10%`.
    Room {
        /// Each directory must be where a disk is mounted.
        mounted: bool,
    },
}

/// What name servers are asked. Without any of it: whether they answer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Dns {
    /// They must be authorities for these.
    pub zones: Vec<String>,
    /// And have the serial number that the newest of these has.
    pub masters: Vec<String>,
    /// Or one that is at most so much lower.
    pub threshold: u64,
    /// One master that does not answer is a failure.
    pub every_master: bool,
    /// They must know these: a name, the number of a type, and an address that must be among them.
    pub queries: Vec<(String, u16, Option<String>)>,
}

/// Types of records by their names (RFC 1035, section 3.2.2).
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

/// The options of a command line.
struct MonitorOptions {
    found: Vec<(String, String)>,
    arguments: Vec<String>,
}

impl MonitorOptions {
    /// `known`: their names between blanks; one that takes a value ends with `:`.
    fn read(words: &[String], known: &str) -> Result<MonitorOptions, String> {
        let (mut found, mut rest) = (Vec::new(), words.iter().peekable());
        let has = |name: &str| known.split(' ').any(|one| one == name);
        while let Some(word) = rest.next_if(|word| word.starts_with('-')) {
            let name = word.trim_start_matches('-');
            let glued = name.split_once('=').or(name.split_at_checked(1));
            found.push(match glued {
                _ if !name.is_empty() && !name.ends_with(':') && has(name) => (name, ""),
                _ if has(&format!("{name}:")) => {
                    (name, rest.next().ok_or_else(|| format!("`{word}` lacks its value"))?.as_str())
                }
                Some((short, value)) if has(&format!("{short}:")) => (short, value),
                _ => return Err(format!("it has no option `{word}`")),
            });
        }
        let found = found.into_iter().map(|(name, value)| (name.into(), value.into())).collect();
        Ok(MonitorOptions { found, arguments: rest.cloned().collect() })
    }

    fn all(&self, name: &str) -> Vec<String> {
        self.found.iter().filter(|one| one.0 == name).map(|one| one.1.clone()).collect()
    }

    fn text(&self, name: &str) -> Option<String> {
        self.all(name).pop()
    }

    fn number(&self, name: &str) -> Result<Option<f64>, String> {
        let Some(text) = self.text(name) else { return Ok(None) };
        let number = text.parse().ok().filter(|number| (0.0..=1e6).contains(number));
        number.map(Some).ok_or_else(|| format!("`{text}` behind `-{name}` is no number"))
    }
}

impl Builtin {
    /// The monitor that a command line means; `None`: none of this name is built in.
    ///
    /// # Errors
    /// It is, and cannot do what the arguments ask for.
    pub fn of(program: &str, arguments: &[String]) -> Option<Result<Builtin, String>> {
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
        Some(
            MonitorOptions::read(arguments, known).and_then(|options| Builtin::with(name, options)),
        )
    }

    fn with(name: &str, options: MonitorOptions) -> Result<Builtin, String> {
        let path = options.text("u").unwrap_or_else(|| "/".to_owned());
        let mut seconds = options.number("t")?;
        let prompt = options.text("l").filter(|it| prompt_needs_perl(it));
        if let Some(pattern) = options.text("m").filter(|it| needs_perl(it)).or(prompt) {
            return Err(format!("only Perl understands `{pattern}`"));
        }
        let (monitor, port, usual_seconds) = match name {
            "fping" => {
                let tries = options.number("r")?.unwrap_or(3.0) + 1.0;
                let each = seconds.take().unwrap_or(2000.0) / 1e3;
                let slowest = options.number("s")?.map(|ms| Duration::from_secs_f64(ms / 1e3));
                (MonitorKind::Ping { any: options.text("a").is_some(), slowest }, 0, tries * each)
            }
            "ping" => (MonitorKind::Ping { any: false, slowest: None }, 0, 10.0),
            "http" => {
                let agent = options.text("a").unwrap_or_else(|| "mon.d/http.monitor".to_owned());
                (MonitorKind::Http { path, agent, pattern: options.text("m") }, 80, 30.0)
            }
            "https" => (MonitorKind::Https(path), 443, 30.0),
            "telnet" => {
                let prompt = options.text("l").unwrap_or_else(|| "/ogin:/i".to_owned());
                (MonitorKind::Telnet(prompt), 23, 10.0)
            }
            "dns" => {
                (MonitorKind::Dns(dns(&options)?), 53, options.number("timeout")?.unwrap_or(10.0))
            }
            "up_rtt" => {
                let slowest = options.number("T")?.map(Duration::from_secs_f64);
                let datagrams = options.number("U")?.unwrap_or(0.0) as u64;
                (MonitorKind::Echo { datagrams, slowest }, 7, 10.0)
            }
            "process" if !options.arguments.iter().any(|word| is_process(word)) => {
                (MonitorKind::Snmp(options.text("c").unwrap_or_else(|| "public".into())), 161, 10.0)
            }
            "process" | "ps" => (MonitorKind::Processes, 0, 10.0),
            "disk" | "freespace" => (MonitorKind::Room { mounted: name == "freespace" }, 0, 10.0),
            _ => {
                let protocol = Protocol::ALL.into_iter().find(|known| known.word() == name);
                let protocol = protocol.unwrap_or(Protocol::Tcp);
                let seconds = if protocol == Protocol::Tcp { 10.0 } else { 30.0 };
                (MonitorKind::Greeting(protocol), protocol.port().unwrap_or(23), seconds)
            }
        };
        let port = match options.text("p") {
            Some(text) => text.parse().map_err(|_| format!("`{text}` behind `-p` is no port"))?,
            None => port,
        };
        let timeout = Duration::from_secs_f64(seconds.unwrap_or(usual_seconds).clamp(0.01, 3600.0));
        Ok(Builtin { monitor, port, timeout, arguments: options.arguments })
    }
}

/// `named:1-`, and no IPv6 address.
fn is_process(word: &str) -> bool {
    word.rsplit_once(':').is_some_and(|(_, counts)| counts.contains('-'))
}

fn dns(options: &MonitorOptions) -> Result<Dns, String> {
    let mut queries = Vec::new();
    for query in options.all("query") {
        let mut parts = query.splitn(3, ':');
        let (name, kind) = (parts.next().unwrap_or_default(), parts.next().unwrap_or("A"));
        let known = TYPES.iter().find(|(known, _)| known.eq_ignore_ascii_case(kind));
        let (_, number) = known.ok_or_else(|| format!("it asks for no records of type {kind}"))?;
        let value = parts.next().map(str::to_owned);
        if value.as_ref().is_some_and(|value| value.parse::<std::net::IpAddr>().is_err()) {
            return Err(format!("it compares only addresses, and `{query}` has none"));
        }
        queries.push((name.to_owned(), *number, value));
    }
    Ok(Dns {
        zones: options.all("zone"),
        masters: options.all("master"),
        threshold: options.number("serial_threshold")?.unwrap_or(0.0) as u64,
        every_master: options.text("failsingle").is_some(),
        queries,
    })
}
