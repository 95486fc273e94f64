//! Settings of health checks: the target, the interval, the timeout and the tolerance of failures.
use super::Redacted;
use super::monitor::EACH_HOST;
use super::write::{TomlEntries, entry};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The placeholder for a real server's port in its check.
pub const EACH_PORT: &str = "{port}";

/// A health check that runs periodically while a resource is running.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Check {
    /// The check's type and target.
    #[serde(rename = "question")]
    pub kind: CheckKind,
    /// The interval between runs.
    pub every: Duration,
    /// The timeout of one run.
    pub timeout: Duration,
    /// The number of consecutive successes after which a failed target is healthy again.
    pub rise: u32,
    /// The number of consecutive failures after which a healthy target has failed.
    pub fall: u32,
    /// Optional details of the request and of the expected response.
    #[serde(default)]
    pub options: CheckOptions,
}

/// Optional details of a check. They are not in [`CheckKind`], because the JSON of a [`Check`] goes
/// between an engine and a companion, of which one may be 0.4.0.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CheckOptions {
    /// A regular expression to find in the page (`http`), the reply (`tcp`) or a record (`dns`).
    pub matches: Option<String>,
    /// `tcp`: the text to send first.
    pub send: Option<String>,
    /// `http`: the `Host` header, and the server's name for TLS.
    pub host: Option<String>,
    /// `http`: send HEAD instead of GET.
    pub head: bool,
    /// `http`: follow redirects, and require a final status of 2xx.
    pub follow_redirects: bool,
    /// `exec`: only exit code 0 passes.
    pub strict: bool,
    /// Standbys do not run this check (`outside = false`).
    pub owner_only: bool,
}

impl CheckOptions {
    /// Whether `text` is a valid `host`: a name or an address, with an optional port.
    pub fn is_host(text: &str) -> bool {
        let with_port = text.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok());
        let name = with_port.map_or(text, |(name, _)| name);
        match name.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            Some(address) => address.parse::<std::net::Ipv6Addr>().is_ok(),
            None => {
                let is_allowed = |c: u8| c.is_ascii_alphanumeric() || b"-._".contains(&c);
                (1..=254).contains(&name.len()) && name.bytes().all(is_allowed)
            }
        }
    }
}

/// The type and target of a health check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CheckKind {
    /// A network service that must accept a connection or respond in its protocol.
    Service {
        /// The service's protocol.
        protocol: Protocol,
        /// The name server's IP address or host name.
        host: String,
        /// The TCP port, or the UDP port for `ntp`.
        port: u16,
    },
    /// An HTTP request.
    Http {
        /// `http://…` or `https://…`.
        url: String,
        /// The expected status code; `None`: any below 400.
        status: Option<u16>,
        /// Text that the page must contain.
        contains: Option<String>,
        /// Whether to verify the certificate of an `https` server.
        verify: bool,
    },
    /// A ping.
    Icmp {
        /// The name server's IP address or host name.
        host: String,
    },
    /// A DNS query.
    Dns {
        /// The name server's IP address or host name.
        host: String,
        /// The name server's UDP port.
        port: u16,
        /// The name to resolve.
        name: String,
        /// An address that the response must contain; `None`: any answer passes.
        answer: Option<String>,
    },
    /// A program with the exit codes of a Nagios plug-in: 0 and 1 pass, higher codes fail.
    Exec {
        /// The program's path and arguments.
        command: Vec<String>,
        /// The user to run as; `None`: an unprivileged user.
        user: Option<String>,
    },
    /// Passes if a process with this name is running on this machine.
    Process(String),
    /// Passes if this interface is up and has a carrier.
    Interface(String),
    /// Passes if this file is missing, is empty or contains 0.
    File(String),
}

/// The protocol of a service check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Protocol {
    /// Plain TCP: the connection must be accepted.
    Tcp,
    /// SMTP (RFC 5321).
    Smtp,
    /// IMAP (RFC 9051).
    Imap,
    /// POP3 (RFC 1939).
    Pop3,
    /// FTP (RFC 959).
    Ftp,
    /// SSH (RFC 4253).
    Ssh,
    /// NTP (RFC 5905).
    Ntp,
}

impl Protocol {
    /// All protocols.
    pub const ALL: [Protocol; 7] = [
        Protocol::Tcp,
        Protocol::Smtp,
        Protocol::Imap,
        Protocol::Pop3,
        Protocol::Ftp,
        Protocol::Ssh,
        Protocol::Ntp,
    ];

    /// The protocol's key in `latido.toml`.
    pub fn word(self) -> &'static str {
        match self {
            Protocol::Tcp => "tcp",
            Protocol::Smtp => "smtp",
            Protocol::Imap => "imap",
            Protocol::Pop3 => "pop3",
            Protocol::Ftp => "ftp",
            Protocol::Ssh => "ssh",
            Protocol::Ntp => "ntp",
        }
    }

    /// The default port; `None` for plain TCP.
    pub fn port(self) -> Option<u16> {
        match self {
            Protocol::Tcp => None,
            Protocol::Smtp => Some(25),
            Protocol::Imap => Some(143),
            Protocol::Pop3 => Some(110),
            Protocol::Ftp => Some(21),
            Protocol::Ssh => Some(22),
            Protocol::Ntp => Some(123),
        }
    }
}

impl Check {
    /// A check with the default interval, timeout and thresholds.
    pub fn new(kind: CheckKind) -> Check {
        // Give SMTP longer: Postfix's postscreen(8) delays the end of its greeting by 6 s.
        let is_smtp = matches!(kind, CheckKind::Service { protocol: Protocol::Smtp, .. });
        let timeout = Duration::from_secs(if is_smtp { 10 } else { 5 });
        let every = Duration::from_secs(10);
        Check { kind, every, timeout, rise: 1, fall: 2, options: CheckOptions::default() }
    }

    /// The check with `{host}` and `{port}` replaced. Port 0 stands for `{port}`.
    #[must_use]
    pub fn for_host(&self, name: &str, number: Option<u16>) -> Check {
        let fill = |text: &mut String, name: &str| {
            *text = text.replace(EACH_HOST, name);
            number.iter().for_each(|port| *text = text.replace(EACH_PORT, &port.to_string()));
        };
        let mut check = self.clone();
        match &mut check.kind {
            CheckKind::Service { host, port, .. } | CheckKind::Dns { host, port, .. } => {
                fill(host, name);
                *port = number.filter(|_| *port == 0).unwrap_or(*port);
            }
            CheckKind::Icmp { host }
            | CheckKind::Process(host)
            | CheckKind::Interface(host)
            | CheckKind::File(host) => fill(host, name),
            CheckKind::Http { url, .. } => {
                let mut site = name.to_owned();
                if name.contains(':') {
                    (*url, site) = (url.replace("[{host}]", EACH_HOST), format!("[{name}]"));
                }
                fill(url, &site);
                check.options.host.iter_mut().for_each(|host| fill(host, &site));
            }
            CheckKind::Exec { command, .. } => command.iter_mut().for_each(|word| fill(word, name)),
        }
        check
    }

    /// The check's entries in `latido.toml`, without default values.
    pub(super) fn table(&self) -> TomlEntries {
        self.changes_from(&Check::new(self.kind.clone()))
    }

    /// Like `table`, with the defaults taken from `usual`.
    pub(super) fn changes_from(&self, usual: &Check) -> TomlEntries {
        let options = &self.options;
        self.kind
            .fields()
            .optional("send", options.send.as_ref())
            .optional("host", options.host.as_ref())
            .optional("matches", options.matches.as_ref())
            .changed("head", options.head, false)
            .changed("follow_redirects", options.follow_redirects, false)
            .changed("strict", options.strict, usual.options.strict)
            .changed("outside", !options.owner_only, true)
            .changed("every", self.every, usual.every)
            .changed("timeout", self.timeout, usual.timeout)
            .changed("rise", self.rise, usual.rise)
            .changed("fall", self.fall, usual.fall)
    }
}

impl CheckKind {
    /// A short description without secrets, such as `http://192.168.0.20/` or
    /// `smtp 192.168.0.20:25`. Different checks may have the same one.
    pub fn text(&self) -> String {
        match self {
            CheckKind::Service { protocol, host, port } => {
                format!("{} {}", protocol.word(), place(host, *port))
            }
            CheckKind::Http { url, .. } => Redacted::url(url).into(),
            CheckKind::Icmp { host } => format!("icmp {host}"),
            CheckKind::Dns { host, name, .. } => format!("dns {name} at {host}"),
            CheckKind::Exec { command, .. } => Redacted::program(command).into(),
            CheckKind::Process(name) => ["process ", name].concat(),
            CheckKind::Interface(name) => ["interface ", name].concat(),
            CheckKind::File(path) => ["file ", path].concat(),
        }
    }

    /// Like [`Self::text`], with the whole URL or command line. It is stored, and never shown.
    pub fn identity(&self) -> String {
        match self {
            CheckKind::Http { url, .. } => url.clone(),
            CheckKind::Exec { command, .. } => command.join(" "),
            _ => self.text(),
        }
    }

    /// The protocol, or what a local check examines. It is the default label of a tracked check.
    pub(crate) fn short_name(&self) -> &str {
        match self {
            CheckKind::Service { protocol, .. } => protocol.word(),
            CheckKind::Http { .. } => "http",
            CheckKind::Icmp { .. } => "icmp",
            CheckKind::Dns { .. } => "dns",
            CheckKind::Exec { command, .. } => command.first().map_or("", String::as_str),
            CheckKind::Process(name) | CheckKind::Interface(name) | CheckKind::File(name) => name,
        }
    }

    fn fields(&self) -> TomlEntries {
        match self {
            CheckKind::Service { protocol, host, port } => {
                entry(protocol.word(), place(host, *port))
            }
            CheckKind::Http { url, status, contains, verify } => entry("http", url)
                .optional("status", *status)
                .optional("contains", contains.as_ref())
                .changed("verify", *verify, true),
            CheckKind::Icmp { host } => entry("icmp", host),
            CheckKind::Process(name) => entry("process", name),
            CheckKind::Interface(name) => entry("interface", name),
            CheckKind::File(path) => entry("file", path),
            CheckKind::Dns { host, port, name, answer } => entry("dns", place(host, *port))
                .put("name", name)
                .optional("answer", answer.as_ref()),
            CheckKind::Exec { command, user } => {
                entry("exec", command).optional("user", user.as_ref())
            }
        }
    }
}

/// Formats `host:port`, with an IPv6 address in brackets and `{port}` for port 0.
fn place(host: &str, port: u16) -> String {
    let port = if port == 0 { EACH_PORT.to_owned() } else { port.to_string() };
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}
