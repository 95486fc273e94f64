//! Watched services: the settings of the `monitor` companion, its reports to the engine, and
//! queries from commands and the status page.
use super::states::{StateWord, words};
use latido_messages::Message;
use latido_messages::MessageTable;
use latido_messages::msg;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Timeout for a reply from the companion.
const TIMEOUT: Duration = Duration::from_secs(10);
/// How long the companion waits for running alerts before it exits.
pub const LAST_ALERTS: Duration = Duration::from_secs(20);
/// Lock file in the runtime directory, held by the running companion.
const LOCK_FILE: &str = "monitor.lock";
/// Maximum reply size, in bytes.
const ANSWER_MAX: u64 = 16 << 20;

/// The companion's settings. They contain secrets, so they are only sent over the control socket.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct MonitorSettings {
    /// Always true. A failure is sent as a [`ControlReply`](crate::ControlReply) instead.
    pub ok: bool,
    /// This node's name.
    pub node: String,
    /// The names of all nodes.
    pub nodes: Vec<String>,
    /// The names of all groups.
    pub groups: Vec<String>,
    /// `[monitor]` and each `[[watch]]`, in `latido.toml` syntax.
    pub plan: String,
    /// Path of the configuration file.
    pub source: PathBuf,
    /// Numbered keys with which the nodes authenticate each other; the first is the active key.
    pub keys: Vec<(u8, [u8; 32])>,
    /// The companion's directory. See [`place`].
    pub place: PathBuf,
    /// The runtime directory.
    pub runtime: PathBuf,
}

impl std::fmt::Debug for MonitorSettings {
    /// Omits the secrets.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "MonitorSettings({})", self.node)
    }
}

/// A summary of the watched services.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WatchesReport {
    /// Number of services.
    pub services: usize,
    /// Number of failing services.
    pub failing: usize,
    /// Number of failing services that are neither acknowledged nor disabled.
    pub unattended: usize,
    /// The first few unattended services, each as `WATCH/SERVICE`.
    pub first: Vec<String>,
    /// The other failing services, each with the user who has acknowledged or disabled it.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub silenced: BTreeMap<String, String>,
    /// Problems of the monitoring itself and expiring certificates, each with its remedy.
    #[serde(rename = "troubles")]
    pub problems: Vec<String>,
    /// The translatable messages for the text fields.
    #[serde(skip_serializing_if = "MessageTable::is_empty")]
    pub messages: MessageTable,
}

/// All watched services.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Overview {
    /// Time of this snapshot, in seconds since 1970.
    pub now: u64,
    /// An administrator has stopped all checks.
    pub stopped: bool,
    /// The watches, in configuration order.
    pub watches: Vec<WatchReport>,
    /// User-facing services and their components: mon's `alias`.
    pub cross_views: Vec<CrossView>,
    /// The last alerts, newest first.
    pub history: Vec<PastAlert>,
    /// Problems of the monitoring itself and expiring certificates, each with its remedy.
    #[serde(rename = "troubles")]
    pub problems: Vec<String>,
    /// The translatable messages for the text fields.
    #[serde(skip_serializing_if = "MessageTable::is_empty")]
    pub messages: MessageTable,
}

/// The status of a watch: a set of hosts and their services.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WatchReport {
    /// The component's name.
    pub name: String,
    /// All its hosts.
    pub hosts: Vec<String>,
    /// Hosts that are excluded from checks.
    pub disabled_hosts: Vec<String>,
    /// Who disabled the watch, and why.
    pub disabled: Option<String>,
    /// The watch's services.
    pub services: Vec<WatchedService>,
}

/// The health of a watched service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServiceHealth {
    /// The check passes.
    Healthy,
    /// The check fails on at least one host.
    Failing,
    /// Not checked yet.
    Untested,
    /// The check cannot be run.
    Unknown,
}

words!(ServiceHealth {
    Healthy => "well",
    Failing => "failing",
    Untested => "untested",
    Unknown => "unknown",
});

/// The state of one watched service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WatchedService {
    /// The component's name.
    pub name: String,
    /// The description from the configuration.
    pub description: String,
    /// The service's state: well, failing, untested or unknown.
    pub state: StateWord<ServiceHealth>,
    /// The first line of the monitor's output, unless the service is healthy.
    pub summary: String,
    /// The beginning of the remaining output.
    pub detail: String,
    /// Time of the last check or trap, in seconds since 1970.
    pub last: Option<u64>,
    /// Seconds until the next check.
    pub next_in_s: Option<u64>,
    /// When the service started failing.
    pub failing_since: Option<u64>,
    /// Who disabled the service, and why.
    pub disabled: Option<String>,
    /// Who acknowledged the failure, and their comment.
    pub acknowledged: Option<String>,
    /// Alerts are suppressed because a dependency is failing.
    pub dependency_fails: bool,
    /// The node responsible for the service's alerts.
    pub node: Option<String>,
    /// The last 30 response times in microseconds, oldest first; `None` for a failed check. With
    /// several hosts, the slowest counts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub times_us: Vec<Option<u32>>,
    /// The earliest expiry of the hosts' certificates, in seconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate_expires: Option<i64>,
}

/// A user-facing service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CrossView {
    /// The component's name.
    pub name: String,
    /// The service's description.
    pub description: String,
    /// The service's components.
    pub services: Vec<CrossRow>,
}

/// One component of a user-facing service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CrossRow {
    /// The component's name.
    pub name: String,
    /// The component's URL.
    pub url: Option<String>,
    /// The items that are failing.
    pub failed: Vec<String>,
    /// The items that are listed but not watched.
    pub unknown: Vec<String>,
}

/// An alert that was sent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PastAlert {
    /// The alert type in mon's terms: alert, upalert, startupalert, trapalert …
    pub kind: String,
    /// The watch's name.
    pub watch: String,
    /// The service's name.
    pub service: String,
    /// When the alert was sent, in seconds since 1970.
    pub time: u64,
    /// The first line of the alert's input.
    pub summary: String,
}

impl WatchesReport {
    /// Problems that need attention.
    pub(super) fn problems(&self) -> Vec<Message> {
        let more = self.unattended.saturating_sub(self.first.len());
        let names =
            self.first.join(", ") + &if more > 0 { format!(" (+{more})") } else { String::new() };
        let failing = (self.unattended > 0).then(|| msg!(watch_services_fail, names));
        let problems = self.problems.iter().map(|text| self.messages.get(text));
        failing.into_iter().chain(problems).collect()
    }
}

impl WatchReport {
    /// Whether any service is failing.
    pub fn is_failing(&self) -> bool {
        self.services.iter().any(|service| service.state == ServiceHealth::Failing)
    }

    /// Its services as Minotaur (a web front end for mon) sorts them: failing, disabled, then by
    /// name.
    pub fn in_order(&self) -> Vec<&WatchedService> {
        let mut all = Vec::from_iter(&self.services);
        all.sort_by_key(|it| (it.state != ServiceHealth::Failing, it.disabled.is_none(), &it.name));
        all
    }

    /// The sort rank, as in Minotaur: failing, fully disabled, partly disabled, then the rest.
    fn rank(&self) -> usize {
        let in_part = self.services.iter().any(|service| service.disabled.is_some());
        [self.is_failing(), self.disabled.is_some(), in_part].iter().take_while(|it| !**it).count()
    }
}

impl Overview {
    /// Queries the companion that uses this directory.
    ///
    /// # Errors
    /// The companion does not respond.
    pub fn of(place: &Path) -> Result<Overview, String> {
        Overview::read(&ask(place, &["overview".to_owned()])?)
    }

    /// Parses the reply to the `overview` command.
    ///
    /// # Errors
    /// The reply is invalid.
    pub fn read(text: &str) -> Result<Overview, String> {
        serde_json::from_slice(text.as_bytes()).map_err(|error| error.to_string())
    }

    /// The watches, sorted by urgency and then by name.
    pub fn in_order(&self) -> Vec<&WatchReport> {
        let mut all = Vec::from_iter(&self.watches);
        all.sort_by_key(|it| (it.rank(), &it.name));
        all
    }
}

/// The companion's directory, given a sibling directory of the same node (`history-…`, `desk-…`).
pub fn place(beside: &Path) -> PathBuf {
    let name = beside.file_name().unwrap_or_default().to_string_lossy();
    beside.with_file_name(format!("monitor-{}", name.split_once('-').unwrap_or_default().1))
}

/// Waits for any running companion of this runtime directory to exit; it outlives its engine by at
/// most [`LAST_ALERTS`]. Calls `meanwhile` repeatedly. The process that holds the returned lock
/// file is the running companion.
pub fn take_turn(runtime: &Path, meanwhile: &dyn Fn()) -> Option<std::fs::File> {
    let mut options = std::fs::File::options();
    let file = options.append(true).create(true).mode(0o600).open(runtime.join(LOCK_FILE)).ok()?;
    let began = Instant::now();
    while file.try_lock().is_err() && began.elapsed() < LAST_ALERTS + Duration::from_secs(3) {
        meanwhile();
        std::thread::sleep(Duration::from_millis(20));
    }
    Some(file)
}

/// Waits for the companion at shutdown, because a service manager kills any remaining process.
pub fn wait_for_last_alerts(runtime: &Path) {
    if runtime.join(LOCK_FILE).exists() {
        take_turn(runtime, &|| ());
    }
}

/// Calls `work` with the path of the companion's socket. Socket paths are limited to 107 bytes and
/// the directory's path may be longer, so it is accessed through a file descriptor.
///
/// # Errors
/// The directory cannot be opened, or `work` fails.
pub fn at_socket<T>(place: &Path, work: &dyn Fn(&Path) -> io::Result<T>) -> io::Result<T> {
    let directory = std::fs::File::open(place)?;
    work(Path::new(&format!("/proc/self/fd/{}/socket", directory.as_raw_fd())))
}

/// Sends mon protocol commands to the companion in order. Returns the data of the last reply.
///
/// # Errors
/// The companion does not respond or rejects a command; the remaining commands are not sent.
pub fn ask_watcher(place: &Path, commands: &[String]) -> Result<String, Message> {
    exchange(place, commands).map_err(|error| msg!(watch_no_answer, error))?.map_err(Message::from)
}

/// The data of the last reply, or the reason why a command was rejected.
fn exchange(place: &Path, commands: &[String]) -> io::Result<Result<String, String>> {
    let stream = at_socket(place, &|path| UnixStream::connect(path))?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    let mut lines = BufReader::new((&stream).take(ANSWER_MAX)).lines();
    let mut data = String::new();
    for command in commands {
        let command = command.replace(['\n', '\r'], " ");
        (&stream).write_all(format!("{command}\n").as_bytes())?;
        data.clear();
        loop {
            let line = lines.next().unwrap_or_else(|| Err(io::ErrorKind::UnexpectedEof.into()))?;
            match line.split_once(' ') {
                Some(("220", _)) => break,
                Some(("520" | "530", why)) => return Ok(Err(data + why)),
                _ => data.push_str(&(line + "\n")),
            }
        }
    }
    Ok(Ok(data))
}

/// [`ask_watcher`] with English errors, for the command line.
///
/// # Errors
/// See [`ask_watcher`].
pub fn ask(place: &Path, commands: &[String]) -> Result<String, String> {
    Ok(ask_watcher(place, commands)?)
}

/// Acknowledges the failure of a watched service, if the incident `subject` is one and it still
/// fails. `beside` is as in [`place`].
///
/// # Errors
/// The companion does not respond, and would go on alerting.
pub fn acknowledge(beside: &Path, subject: &str, user: &str) -> Result<(), Message> {
    let Some((watch, service)) = subject.strip_prefix("watch:").and_then(|it| it.split_once('/'))
    else {
        return Ok(());
    };
    let commands = [format!("login {}", escape(user)), format!("ack {watch} {service}")];
    exchange(&place(beside), &commands).map(drop).map_err(|error| msg!(watch_no_answer, error))
}

/// Escapes any text as one word of mon's protocol: an unprintable byte becomes a backslash and two
/// hex digits.
pub fn escape(text: &str) -> String {
    let mut word = String::with_capacity(text.len());
    for byte in text.bytes() {
        match byte {
            b'"' | b'\'' | b'\\' | ..=b' ' | 127.. => word.push_str(&format!("\\{byte:02x}")),
            _ => word.push(char::from(byte)),
        }
    }
    word
}
