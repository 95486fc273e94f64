//! Settings of health checks: the target, the interval, the timeout and the tolerance of failures.
use super::format_duration;
use super::migrate::quote;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A question that is asked again and again while a resource runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Check {
    /// What is asked, and whom.
    pub question: Question,
    /// Between two questions.
    pub every: Duration,
    /// How long the answer may take.
    pub timeout: Duration,
    /// What failed is well again after so many good answers in a row.
    pub rise: u32,
    /// What was well has failed after so many bad answers in a row.
    pub fall: u32,
}

/// What is asked, and whom.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Question {
    /// A service that greets, or at least takes a connection.
    Service {
        /// What it speaks.
        protocol: Protocol,
        /// An address or a name.
        host: String,
        /// Its TCP port, of `ntp` its UDP port.
        port: u16,
    },
    /// A web page.
    Http {
        /// `http://…` or `https://…`.
        url: String,
        /// The status that the answer must have; `None`: any below 400.
        status: Option<u16>,
        /// What must stand in the page.
        contains: Option<String>,
        /// Whether an `https` server must prove who it is.
        verify: bool,
    },
    /// An echo request.
    Icmp {
        /// An address or a name.
        host: String,
    },
    /// A name server.
    Dns {
        /// An address or a name.
        host: String,
        /// Its UDP port.
        port: u16,
        /// What it is asked for.
        name: String,
        /// An address that must be among its answers; `None`: any answer will do.
        answer: Option<String>,
    },
    /// A program with the exit codes of a Nagios plug-in: 0 and 1 are well, 2 and more are not.
    Exec {
        /// Its path and its arguments.
        command: Vec<String>,
        /// Whom it runs as; `None`: nobody of importance.
        user: Option<String>,
    },
}

/// What a service speaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Protocol {
    /// A connection is enough.
    Tcp,
    /// Mail transport: RFC 5321.
    Smtp,
    /// Mailboxes: RFC 9051.
    Imap,
    /// Mailboxes: RFC 1939.
    Pop3,
    /// Files: RFC 959.
    Ftp,
    /// Secure shell: RFC 4253.
    Ssh,
    /// Time: RFC 5905.
    Ntp,
}

impl Protocol {
    /// All of them.
    pub const ALL: [Protocol; 7] = [
        Protocol::Tcp,
        Protocol::Smtp,
        Protocol::Imap,
        Protocol::Pop3,
        Protocol::Ftp,
        Protocol::Ssh,
        Protocol::Ntp,
    ];

    /// Its key in `latido.toml`.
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

    /// The port that it usually has; `None`: any.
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
    /// A check with the usual times.
    pub fn new(question: Question) -> Check {
        let (every, timeout) = (Duration::from_secs(10), Duration::from_secs(5));
        Check { question, every, timeout, rise: 1, fall: 2 }
    }

    /// As `latido.toml` has it.
    pub(super) fn table(&self) -> String {
        let usual = Check::new(self.question.clone());
        let mut fields = self.question.fields();
        for (key, span, usual) in
            [("every", self.every, usual.every), ("timeout", self.timeout, usual.timeout)]
        {
            if span != usual {
                fields.push(format!("{key} = \"{}\"", format_duration(span)));
            }
        }
        for (key, count, usual) in
            [("rise", self.rise, usual.rise), ("fall", self.fall, usual.fall)]
        {
            if count != usual {
                fields.push(format!("{key} = {count}"));
            }
        }
        format!("{{ {} }}", fields.join(", "))
    }
}

impl Question {
    /// In a few words: `http http://192.168.0.20/`, `smtp 192.168.0.20:25`.
    pub fn text(&self) -> String {
        match self {
            Question::Service { protocol, host, port } => {
                format!("{} {}", protocol.word(), place(host, *port))
            }
            Question::Http { url, .. } => url.clone(),
            Question::Icmp { host } => format!("icmp {host}"),
            Question::Dns { host, name, .. } => format!("dns {name} at {host}"),
            Question::Exec { command, .. } => command.join(" "),
        }
    }

    fn fields(&self) -> Vec<String> {
        let text = |key: &str, value: &str| format!("{key} = {}", quote(value));
        match self {
            Question::Service { protocol, host, port } => {
                vec![text(protocol.word(), &place(host, *port))]
            }
            Question::Http { url, status, contains, verify } => {
                let mut fields = vec![text("http", url)];
                fields.extend(status.map(|status| format!("status = {status}")));
                fields.extend(contains.iter().map(|part| text("contains", part)));
                if !verify {
                    fields.push("verify = false".to_owned());
                }
                fields
            }
            Question::Icmp { host } => vec![text("icmp", host)],
            Question::Dns { host, port, name, answer } => {
                let mut fields = vec![text("dns", &place(host, *port)), text("name", name)];
                fields.extend(answer.iter().map(|answer| text("answer", answer)));
                fields
            }
            Question::Exec { command, user } => {
                let words: Vec<String> = command.iter().map(|word| quote(word)).collect();
                let mut fields = vec![format!("exec = [{}]", words.join(", "))];
                fields.extend(user.iter().map(|user| text("user", user)));
                fields
            }
        }
    }
}

/// A host with its port, as people write it.
fn place(host: &str, port: u16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}
