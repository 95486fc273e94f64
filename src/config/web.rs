//! `[page]`, `[metrics]`, `[[notify]]` and `[[ddns]]`: the settings of the web companion. Each node
//! has its own.
use super::ddns::Ddns;
use super::write::{ToToml, TomlEntries, entry, quoted_keys};
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

/// The port of the page, and the one by which the desks of a cluster talk to each other.
pub const PAGE_PORT: u16 = 7694;

/// What the companion `desk` does. Without any of it there is none.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct WebConfig {
    /// The page.
    pub page: Option<Page>,
    /// Figures for Prometheus.
    pub metrics: Option<Metrics>,
    /// Who is told what happens, and how.
    pub notify: Vec<Notify>,
    /// Names in the Internet that lead to whoever serves.
    pub ddns: Vec<Ddns>,
}

impl WebConfig {
    /// Whether there is anything to do.
    pub fn is_wanted(&self) -> bool {
        let serves = self.page.is_some() || self.metrics.is_some();
        serves || !self.notify.is_empty() || !self.ddns.is_empty()
    }

    /// The tables as `latido.toml` has them.
    pub(super) fn tables(&self) -> String {
        let mut text = String::new();
        text.extend(self.page.as_ref().map(Page::table));
        text.extend(self.metrics.as_ref().map(Metrics::table));
        text.extend(self.notify.iter().map(Notify::table));
        text.extend(self.ddns.iter().map(Ddns::table));
        text
    }
}

/// `[page]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Page {
    /// Where it is served.
    pub listen: Vec<SocketAddr>,
    /// Who only reads must log in, too.
    pub login: bool,
    /// Who may log in.
    pub users: PathBuf,
    /// It is served by TLS.
    pub tls: Option<Tls>,
    /// Addresses of the nodes, for links from which none is known (raw Ethernet, serial lines).
    pub nodes: Vec<String>,
}

/// The certificate of the page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Tls {
    /// One that is made at the first start.
    Own,
    /// This one, and its key.
    Given {
        /// The certificate and those that vouch for it, as PEM.
        certificate: PathBuf,
        /// Its key, as PEM.
        key: PathBuf,
    },
}

impl Page {
    /// Who may log in, unless written.
    pub const USERS: &'static str = "/etc/latido/users";

    /// Where it is served, unless written: on this machine alone.
    pub fn usual_listen() -> Vec<SocketAddr> {
        vec![([127, 0, 0, 1], PAGE_PORT).into(), ([0, 0, 0, 0, 0, 0, 0, 1], PAGE_PORT).into()]
    }

    fn table(&self) -> String {
        let page = entry("listen", &self.listen)
            .changed("login", self.login, false)
            .put("users", &self.users);
        let page = match &self.tls {
            None => page,
            Some(Tls::Own) => page.put("tls", true),
            Some(Tls::Given { certificate, key }) => {
                page.put("certificate", certificate).put("key", key)
            }
        };
        page.list("nodes", &self.nodes).under("[page]")
    }
}

/// `[metrics]`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Metrics {
    /// Where they are served besides the page; without a page and without this, on this machine
    /// alone.
    pub listen: Vec<SocketAddr>,
}

impl Metrics {
    fn table(&self) -> String {
        TomlEntries::default().list("listen", &self.listen).under("[metrics]")
    }
}

/// `[[notify]]`: one way to tell people.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notify {
    /// How they are told.
    pub way: NotifyMethod,
    /// What they are told of; empty: of what needs somebody, and of its end.
    pub events: Vec<String>,
    /// About which groups; empty: about all.
    pub groups: Vec<String>,
    /// What happens within so long comes in one message.
    pub gather: Duration,
    /// From when until when nobody is told but of what is urgent: minutes after midnight.
    pub quiet: Option<(u16, u16)>,
    /// What nobody has acknowledged, and still lasts, is told again after so long.
    pub repeat: Option<Duration>,
    /// They are told when it is over.
    pub over: bool,
    /// In which language: en or es.
    pub language: String,
}

/// How people are told.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NotifyMethod {
    /// By mail.
    Mail(Mail),
    /// A request to a web server.
    Webhook(Webhook),
    /// By a broker, with Home Assistant's discovery.
    Mqtt(Mqtt),
    /// A program gets the message on its standard input.
    Exec {
        /// Its path and its arguments.
        command: Vec<String>,
    },
    /// A web address is called as long as the cluster lives: who watches it sees when both are
    /// gone.
    Ping {
        /// Which.
        url: String,
        /// How often.
        every: Duration,
    },
}

/// Mail.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mail {
    /// To whom.
    pub to: Vec<String>,
    /// From whom; `None`: from latido on this machine.
    pub from: Option<String>,
    /// The mail server, with its port if it is not the usual one; `None`: this machine's own
    /// `sendmail`.
    pub server: Option<String>,
    /// How the connection is protected.
    pub security: Security,
    /// Name and password there.
    pub login: Option<Login>,
    /// Certificates of authorities, besides those that this machine trusts.
    pub ca: Option<InlinedFile>,
}

/// A file that the desk may not read itself.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InlinedFile {
    /// Its path.
    pub file: PathBuf,
    /// What stands in it, once the daemon has read it.
    #[serde(default)]
    pub text: String,
}

impl std::fmt::Debug for InlinedFile {
    /// Without what may be a secret.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Enclosed({})", self.file.display())
    }
}

/// How a connection to a mail server is protected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Security {
    /// It begins in the clear and goes on encrypted (port 587).
    StartTls,
    /// It is encrypted from the beginning (port 465).
    Tls,
    /// It is not protected (port 25).
    None,
}

/// A name and a password.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Login {
    /// The name.
    pub user: String,
    /// Where the password is.
    pub password_file: PathBuf,
    /// The password itself, once the daemon has read it.
    #[serde(default)]
    pub password: String,
}

impl std::fmt::Debug for Login {
    /// Without the password.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Login({}, {})", self.user, self.password_file.display())
    }
}

/// A request to a web server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Webhook {
    /// Its address.
    pub url: String,
    /// What it wants to have: ntfy, gotify, slack, discord, telegram, json, or a text of one's own.
    pub template: String,
    /// Lines of the request's head.
    pub headers: Vec<(String, String)>,
    /// A secret that stands for `{secret}` in the address, the head and the text.
    pub secret: Option<InlinedFile>,
    /// Certificates of authorities, besides those that this machine trusts.
    pub ca: Option<InlinedFile>,
}

/// A broker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mqtt {
    /// Host and port.
    pub broker: String,
    /// The connection is encrypted.
    pub tls: bool,
    /// Name and password there.
    pub login: Option<Login>,
    /// Before the name of each topic.
    pub topic: String,
    /// Where Home Assistant looks for new devices; empty: it is not told.
    pub discovery: String,
    /// Certificates of authorities, besides those that this machine trusts.
    pub ca: Option<InlinedFile>,
}

impl Notify {
    /// What happens within so long comes in one message, unless written.
    pub(super) const GATHER: Duration = Duration::from_secs(5);

    fn table(&self) -> String {
        let clock = |minutes: u16| format!("{:02}:{:02}", minutes / 60, minutes % 60);
        self.way
            .fields()
            .list("events", &self.events)
            .list("groups", &self.groups)
            .changed("gather", self.gather, Notify::GATHER)
            .optional(
                "quiet",
                self.quiet.map(|(from, to)| format!("{}-{}", clock(from), clock(to))),
            )
            .optional("repeat", self.repeat)
            .changed("over", self.over, true)
            .changed("language", &*self.language, "en")
            .under("[[notify]]")
    }
}

impl NotifyMethod {
    /// The key that says which it is.
    pub(super) fn key(&self) -> &'static str {
        match self {
            NotifyMethod::Mail(_) => "mail",
            NotifyMethod::Webhook(_) => "webhook",
            NotifyMethod::Mqtt(_) => "mqtt",
            NotifyMethod::Exec { .. } => "exec",
            NotifyMethod::Ping { .. } => "ping",
        }
    }

    fn fields(&self) -> TomlEntries {
        let key = self.key();
        match self {
            NotifyMethod::Mail(mail) => mail.fields(),
            NotifyMethod::Webhook(hook) => hook.fields(),
            NotifyMethod::Mqtt(mqtt) => mqtt.fields(),
            NotifyMethod::Exec { command } => entry(key, command),
            NotifyMethod::Ping { url, every } => entry(key, url).put("every", every),
        }
    }
}

impl Mail {
    /// Where systems have `sendmail`.
    pub const SENDMAIL: [&'static str; 3] =
        ["/usr/sbin/sendmail", "/usr/lib/sendmail", "/usr/bin/sendmail"];

    fn fields(&self) -> TomlEntries {
        entry("mail", &self.to)
            .optional("from", self.from.as_ref())
            .optional("server", self.server.as_ref())
            .put_if(self.server.is_some(), "security", self.security.word())
            .and(login(&self.login))
            .optional("ca", self.ca.as_ref())
    }
}

impl Webhook {
    /// Whether `headers` has one of this name.
    pub fn has_header(&self, name: &str) -> bool {
        self.headers.iter().any(|(given, _)| given.eq_ignore_ascii_case(name))
    }

    /// The header in which the service expects the secret, if there is one, and the configuration
    /// does not put it elsewhere.
    pub fn token_header(&self) -> Option<&'static str> {
        let name = match self.template.as_str() {
            "ntfy" => "Authorization",
            "gotify" => "X-Gotify-Key",
            _ => return None,
        };
        (self.secret.is_some() && !self.places_secret() && !self.has_header(name)).then_some(name)
    }

    /// Whether a parameter of the URL would replace the message, or have it read as markup.
    pub fn ignores(&self, parameter: &str) -> bool {
        let names: &[&str] = match self.template.as_str() {
            "ntfy" => &["message", "m", "x-message", "topic"],
            "gotify" => &["message"],
            "telegram" => &["text", "parse_mode", "entities"],
            _ => &[],
        };
        names.contains(&parameter)
    }

    /// Whether the URL or a header has `{secret}`.
    pub(super) fn places_secret(&self) -> bool {
        let mut values = self.headers.iter().map(|(_, value)| value).chain([&self.url]);
        values.any(|text| text.contains("{secret}"))
    }

    fn fields(&self) -> TomlEntries {
        entry("webhook", &self.url)
            .put("template", &self.template)
            .put_if(!self.headers.is_empty(), "headers", quoted_keys(&self.headers))
            .optional("secret_file", self.secret.as_ref())
            .optional("ca", self.ca.as_ref())
    }
}

impl Mqtt {
    fn fields(&self) -> TomlEntries {
        let scheme = if self.tls { "mqtts" } else { "mqtt" };
        entry("mqtt", format!("{scheme}://{}", self.broker))
            .put("topic", &self.topic)
            .put("discovery", &self.discovery)
            .and(login(&self.login))
            .optional("ca", self.ca.as_ref())
    }
}

impl Security {
    /// How it is written.
    pub(super) fn word(self) -> &'static str {
        match self {
            Security::StartTls => "starttls",
            Security::Tls => "tls",
            Security::None => "none",
        }
    }
}

fn login(login: &Option<Login>) -> TomlEntries {
    let fields = |it: &Login| entry("user", &it.user).put("password_file", &it.password_file);
    login.as_ref().map(fields).unwrap_or_default()
}

/// Its path, never its contents.
impl ToToml for InlinedFile {
    fn toml(&self) -> String {
        self.file.toml()
    }
}
