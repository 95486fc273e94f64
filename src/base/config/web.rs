//! `[page]`, `[metrics]`, `[[notify]]` and `[[ddns]]`: the settings of the web companion, which may
//! differ between nodes.
use super::ddns::Ddns;
use super::write::{ToToml, TomlEntries, entry, quoted_keys};
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

/// The port of the status page, which the nodes' web companions also use among themselves.
pub const PAGE_PORT: u16 = 7694;

/// The settings of the web companion. It runs only if one of them is set.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct WebConfig {
    /// The status page.
    pub page: Option<Page>,
    /// Prometheus metrics.
    pub metrics: Option<Metrics>,
    /// Notification channels.
    pub notify: Vec<Notify>,
    /// Dynamic DNS names.
    pub ddns: Vec<Ddns>,
}

impl WebConfig {
    /// Whether the companion is needed.
    pub fn is_wanted(&self) -> bool {
        let serves = self.page.is_some() || self.metrics.is_some();
        serves || !self.notify.is_empty() || !self.ddns.is_empty()
    }

    /// Serialises the tables for `latido.toml`.
    pub(super) fn tables(&self) -> String {
        let mut text = String::new();
        text.extend(self.page.as_ref().map(Page::table));
        text.extend(self.metrics.as_ref().map(Metrics::table));
        text.extend(self.notify.iter().map(Notify::table));
        text.extend(self.ddns.iter().map(Ddns::table));
        text
    }
}

/// The settings of the status page (`[page]`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Page {
    /// The listening addresses.
    pub listen: Vec<SocketAddr>,
    /// Require a login for read-only access too.
    pub login: bool,
    /// The file of user accounts.
    pub users: PathBuf,
    /// The certificate of a page that has only HTTPS; `None`: only logins need that.
    pub tls: Option<Tls>,
    /// `tls = false`: passwords are accepted over plain HTTP from other machines too.
    #[serde(default)]
    pub allows_cleartext: bool,
    /// The nodes' addresses, for links that do not reveal them (raw Ethernet, serial lines).
    pub nodes: Vec<String>,
}

/// The source of the status page's TLS certificate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Tls {
    /// Generated at the first start.
    Own,
    /// Read from files.
    Given {
        /// The certificate chain, as PEM.
        certificate: PathBuf,
        /// The private key file, in PEM format.
        key: PathBuf,
    },
}

impl Page {
    /// The default file of user accounts.
    pub const USERS: &'static str = "/etc/latido/users";

    /// The default listening addresses: loopback only.
    pub fn usual_listen() -> Vec<SocketAddr> {
        vec![([127, 0, 0, 1], PAGE_PORT).into(), ([0, 0, 0, 0, 0, 0, 0, 1], PAGE_PORT).into()]
    }

    fn table(&self) -> String {
        let page = entry("listen", &self.listen)
            .changed("login", self.login, false)
            .put("users", &self.users);
        let page = match &self.tls {
            None => page.put_if(self.allows_cleartext, "tls", false),
            Some(Tls::Own) => page.put("tls", true),
            Some(Tls::Given { certificate, key }) => {
                page.put("certificate", certificate).put("key", key)
            }
        };
        page.list("nodes", &self.nodes).under("[page]")
    }
}

/// The metrics settings (`[metrics]`).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Metrics {
    /// Listening addresses besides the page's. With neither, metrics are served on loopback.
    pub listen: Vec<SocketAddr>,
}

impl Metrics {
    fn table(&self) -> String {
        TomlEntries::default().list("listen", &self.listen).under("[metrics]")
    }
}

/// `[[notify]]`: one notification channel.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notify {
    /// The delivery method.
    pub way: NotifyMethod,
    /// The events to send; if empty, problems that need attention and their resolution.
    pub events: Vec<String>,
    /// The groups to report on; if empty, all.
    pub groups: Vec<String>,
    /// Events within this time are combined into one message.
    pub gather: Duration,
    /// The start and end of the quiet hours, in minutes after midnight. Only urgent messages are
    /// sent in them.
    pub quiet: Option<(u16, u16)>,
    /// The reminder interval for open, unacknowledged problems; zero for none. Without it, a
    /// missing node or an outage is repeated daily.
    pub repeat: Option<Duration>,
    /// Also notify when a problem is resolved.
    pub over: bool,
    /// The language: `en` or `es`.
    pub language: String,
}

/// The delivery method of notifications.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NotifyMethod {
    /// By mail.
    Mail(Mail),
    /// A request to a web server.
    Webhook(Webhook),
    /// An MQTT broker, with Home Assistant discovery.
    Mqtt(Mqtt),
    /// A program that receives the message on its standard input.
    Exec {
        /// The program's path and arguments.
        command: Vec<String>,
    },
    /// A dead man's switch: periodic requests let an external service detect that all nodes are
    /// down.
    Ping {
        /// The URL to request.
        url: String,
        /// The interval.
        every: Duration,
    },
}

/// The settings of mail notifications.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mail {
    /// The recipients.
    pub to: Vec<String>,
    /// The sender; by default latido at this host.
    pub from: Option<String>,
    /// The mail server with an optional port, or `None` to use the local `sendmail`.
    pub server: Option<String>,
    /// How the connection is protected.
    pub security: Security,
    /// The credentials.
    pub login: Option<Login>,
    /// CA certificates in addition to the system's.
    pub ca: Option<InlinedFile>,
}

/// A file that the daemon reads for the unprivileged web companion.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InlinedFile {
    /// The file's path.
    pub file: PathBuf,
    /// Its contents, once the daemon has read it.
    #[serde(default)]
    pub text: String,
}

impl std::fmt::Debug for InlinedFile {
    /// Omits the contents, which may be secret.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Enclosed({})", self.file.display())
    }
}

/// How a connection to a mail server is protected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Security {
    /// STARTTLS (port 587).
    StartTls,
    /// Implicit TLS (port 465).
    Tls,
    /// No encryption (port 25).
    None,
}

/// A user name and password.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Login {
    /// The user name.
    pub user: String,
    /// The file that contains the password.
    pub password_file: PathBuf,
    /// The password itself, once the daemon has read it.
    #[serde(default)]
    pub password: String,
}

impl std::fmt::Debug for Login {
    /// Omits the password.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Login({}, {})", self.user, self.password_file.display())
    }
}

/// A request to a web server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Webhook {
    /// The URL.
    pub url: String,
    /// The body's format: ntfy, gotify, slack, discord, telegram, json, or a custom template.
    pub template: String,
    /// HTTP headers.
    pub headers: Vec<(String, String)>,
    /// The value of `{secret}` in the URL, the headers and the body.
    pub secret: Option<InlinedFile>,
    /// CA certificates in addition to the system's.
    pub ca: Option<InlinedFile>,
}

/// The settings of MQTT notifications.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mqtt {
    /// Host and port.
    pub broker: String,
    /// Whether the connection uses TLS.
    pub tls: bool,
    /// The credentials.
    pub login: Option<Login>,
    /// The topic prefix.
    pub topic: String,
    /// Home Assistant's discovery prefix; empty disables discovery.
    pub discovery: String,
    /// CA certificates in addition to the system's.
    pub ca: Option<InlinedFile>,
}

impl Notify {
    /// The default of `gather`.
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
    /// The TOML key that selects this method.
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
    /// The usual paths of `sendmail`.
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
    /// Whether `headers` contains a header called `name`, ignoring case.
    pub fn has_header(&self, name: &str) -> bool {
        self.headers.iter().any(|(given, _)| given.eq_ignore_ascii_case(name))
    }

    /// The header in which the service expects the secret; `None` if there is no such header or no
    /// secret, or if the configuration places the secret itself.
    pub fn token_header(&self) -> Option<&'static str> {
        let name = match self.template.as_str() {
            "ntfy" => "Authorization",
            "gotify" => "X-Gotify-Key",
            _ => return None,
        };
        (self.secret.is_some() && !self.places_secret() && !self.has_header(name)).then_some(name)
    }

    /// Whether a URL parameter is ignored, because it would replace the message or enable markup.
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
    /// The value in `latido.toml`.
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

/// Serialises the file's path, never its contents.
impl ToToml for InlinedFile {
    fn toml(&self) -> String {
        self.file.toml()
    }
}
