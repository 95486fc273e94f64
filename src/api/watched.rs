//! Watched services: the settings of the companion `monitor`, its reports to the engine, and the
//! queries of commands and the page.
use super::states::StateWord;
use latido_messages::Message;
use latido_messages::MessageTable;
use latido_messages::msg;
use latido_platform::sort::CollectTree;
use serde::{Deserialize, Serialize};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// How long the companion may take for an answer.
const PATIENCE: Duration = Duration::from_secs(10);
/// So long the companion waits at its end for alerts that are under way.
pub const LAST_ALERTS: Duration = Duration::from_secs(20);
/// In the runtime directory: the companion that runs has a lock on it.
const RUNS: &str = "monitor.lock";
/// Longest answer, in bytes.
const ANSWER_MAX: u64 = 16 << 20;

/// Everything that the companion works by. It has secrets in it: it goes over the control socket
/// alone.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct MonitorSettings {
    /// True.
    pub ok: bool,
    /// This node.
    pub node: String,
    /// All nodes.
    pub nodes: Vec<String>,
    /// All groups.
    pub groups: Vec<String>,
    /// `[monitor]` and each `[[watch]]`, as `latido.toml` has them.
    pub plan: String,
    /// Where that file is.
    pub source: PathBuf,
    /// Keys by which the nodes know each other, each with its number; the first one seals.
    pub keys: Vec<(u8, [u8; 32])>,
    /// Its directory: [`place`].
    pub place: PathBuf,
    /// The runtime directory.
    pub runtime: PathBuf,
}

impl std::fmt::Debug for MonitorSettings {
    /// Without the secrets.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "MonitorSettings({})", self.node)
    }
}

/// How the watched services are, in short.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WatchesReport {
    /// How many there are.
    pub services: usize,
    /// How many of them fail.
    pub failing: usize,
    /// How many of these are neither acknowledged nor disabled.
    pub unattended: usize,
    /// The first ones of those, each as `WATCH/SERVICE`.
    pub first: Vec<String>,
    /// What is wrong with the watching itself, and certificates that expire; each with what to do.
    pub troubles: Vec<String>,
    /// The messages of its texts.
    #[serde(skip_serializing_if = "MessageTable::is_empty")]
    pub messages: MessageTable,
}

/// All watched services.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Overview {
    /// When it was so, in seconds since 1970.
    pub now: u64,
    /// Nothing is asked: somebody has said so.
    pub stopped: bool,
    /// In the order of the configuration.
    pub watches: Vec<WatchReport>,
    /// What people use, by what it is made of: mon's `alias`.
    pub cross_views: Vec<CrossView>,
    /// The last alerts, newest first.
    pub history: Vec<PastAlert>,
    /// What is wrong with the watching itself, and certificates that expire; each with what to do.
    pub troubles: Vec<String>,
    /// The messages of its texts.
    #[serde(skip_serializing_if = "MessageTable::is_empty")]
    pub messages: MessageTable,
}

/// Hosts and their services.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WatchReport {
    /// Its name.
    pub name: String,
    /// All its hosts.
    pub hosts: Vec<String>,
    /// Those that are not asked.
    pub disabled_hosts: Vec<String>,
    /// Who has disabled it, and why.
    pub disabled: Option<String>,
    /// Its services.
    pub services: Vec<WatchedService>,
}

/// How a watched service is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServiceHealth {
    /// It answers.
    Well,
    /// It does not, on at least one host.
    Failing,
    /// It was not asked yet.
    Untested,
    /// It cannot be asked.
    Unknown,
}

/// One service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WatchedService {
    /// Its name.
    pub name: String,
    /// What the configuration says of it.
    pub description: String,
    /// well, failing, untested or unknown.
    pub state: StateWord<ServiceHealth>,
    /// Unless it is well: the first line of what its monitor has said.
    pub summary: String,
    /// The beginning of the rest.
    pub detail: String,
    /// When it was asked last, or a trap came, in seconds since 1970.
    pub last: Option<u64>,
    /// In how many seconds it is asked next.
    pub next_in_s: Option<u64>,
    /// Since when it fails.
    pub failing_since: Option<u64>,
    /// Who has disabled it, and why.
    pub disabled: Option<String>,
    /// Who takes care of it, and what they have said.
    pub acknowledged: Option<String>,
    /// Nobody is alerted, because what it depends on fails.
    pub dependency_fails: bool,
    /// The node that decides about its alerts.
    pub node: Option<String>,
    /// The last 30 response times in microseconds, oldest first; none for a bad answer. Of several
    /// hosts the slowest counts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub times_us: Vec<Option<u32>>,
    /// When the first of its hosts' certificates expires, in seconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate_expires: Option<i64>,
}

/// Something that people use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CrossView {
    /// Its name.
    pub name: String,
    /// What it is.
    pub description: String,
    /// Its parts.
    pub services: Vec<CrossRow>,
}

/// A part of it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CrossRow {
    /// Its name.
    pub name: String,
    /// Where people find it.
    pub url: Option<String>,
    /// What of it fails.
    pub failed: Vec<String>,
    /// What it names and nobody watches.
    pub unknown: Vec<String>,
}

/// An alert that was sent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PastAlert {
    /// As mon calls it: alert, upalert, startupalert, trapalert …
    pub kind: String,
    /// The watch.
    pub watch: String,
    /// The service.
    pub service: String,
    /// When, in seconds since 1970.
    pub time: u64,
    /// The first line of what it was told.
    pub summary: String,
}

impl WatchesReport {
    /// What needs somebody.
    pub(super) fn problems(&self) -> Vec<Message> {
        let more = self.unattended.saturating_sub(self.first.len());
        let names =
            self.first.join(", ") + &if more > 0 { format!(" (+{more})") } else { String::new() };
        let failing = (self.unattended > 0).then(|| msg!(watch_services_fail, names));
        let troubles = self.troubles.iter().map(|text| self.messages.get(text));
        failing.into_iter().chain(troubles).collect()
    }
}

impl WatchReport {
    /// Whether a service fails.
    pub fn is_failing(&self) -> bool {
        self.services.iter().any(|service| service.state == ServiceHealth::Failing)
    }

    /// Its services in Minotaur's order: what fails, what is disabled, and then by their names.
    pub fn in_order(&self) -> Vec<&WatchedService> {
        let rank = |it: &WatchedService| {
            let (calm, on) = (it.state != ServiceHealth::Failing, it.disabled.is_none());
            format!("{}{}{}", u8::from(calm), u8::from(on), it.name)
        };
        let ranked = self.services.iter().map(|service| (rank(service), service));
        ranked.collect_tree::<std::collections::BTreeMap<_, _>>().into_values().collect()
    }

    /// Minotaur's order: what fails, what is disabled as a whole, in part, and the rest.
    fn rank(&self) -> usize {
        let in_part = self.services.iter().any(|service| service.disabled.is_some());
        [self.is_failing(), self.disabled.is_some(), in_part].iter().take_while(|it| !**it).count()
    }
}

impl Overview {
    /// What the companion with this directory knows.
    ///
    /// # Errors
    /// It does not answer.
    pub fn of(place: &Path) -> Result<Overview, String> {
        Overview::read(&ask(place, &["overview".to_owned()])?)
    }

    /// Its answer to the command `overview`.
    ///
    /// # Errors
    /// It is none.
    pub fn read(text: &str) -> Result<Overview, String> {
        serde_json::from_slice(text.as_bytes()).map_err(|error| error.to_string())
    }

    /// The watches, the most urgent first, and then by their names.
    pub fn in_order(&self) -> Vec<&WatchReport> {
        let ranked = self.watches.iter().map(|it| (format!("{}{}", it.rank(), it.name), it));
        ranked.collect_tree::<std::collections::BTreeMap<_, _>>().into_values().collect()
    }
}

/// The companion's directory, beside this other one of the same node (`history-…`, `desk-…`).
pub fn place(beside: &Path) -> PathBuf {
    let name = beside.file_name().unwrap_or_default().to_string_lossy();
    beside.with_file_name(format!("monitor-{}", name.split_once('-').unwrap_or_default().1))
}

/// Waits until the companion of this runtime directory has ended, if one runs: it outlives its
/// engine by [`LAST_ALERTS`] at most. `meanwhile` is called again and again. Whoever keeps the file
/// is the one that runs.
pub fn take_turn(runtime: &Path, meanwhile: &dyn Fn()) -> Option<std::fs::File> {
    let mut options = std::fs::File::options();
    let file = options.append(true).create(true).mode(0o600).open(runtime.join(RUNS)).ok()?;
    let began = Instant::now();
    while file.try_lock().is_err() && began.elapsed() < LAST_ALERTS + Duration::from_secs(3) {
        meanwhile();
        std::thread::sleep(Duration::from_millis(20));
    }
    Some(file)
}

/// The same for who ends: a service manager kills whatever is left then.
pub fn wait_for_last_alerts(runtime: &Path) {
    if runtime.join(RUNS).exists() {
        take_turn(runtime, &|| ());
    }
}

/// Does something with the path of its socket. A socket's path has at most 107 bytes, and the
/// directory's may be longer: so it is named by a descriptor.
///
/// # Errors
/// The directory cannot be opened; or those of the work.
pub fn at_socket<T>(place: &Path, work: &dyn Fn(&Path) -> io::Result<T>) -> io::Result<T> {
    let directory = std::fs::File::open(place)?;
    work(Path::new(&format!("/proc/self/fd/{}/socket", directory.as_raw_fd())))
}

/// Gives the companion commands of mon's protocol, one after the other. Returns the data of the
/// last answer.
///
/// # Errors
/// It does not answer; or why it refuses one, behind which no other is given.
pub fn ask_watcher(place: &Path, commands: &[String]) -> Result<String, Message> {
    let lost = |error: io::Error| msg!(watch_no_answer, error);
    let stream = at_socket(place, &|path| UnixStream::connect(path)).map_err(lost)?;
    stream.set_read_timeout(Some(PATIENCE)).map_err(lost)?;
    let mut lines = BufReader::new((&stream).take(ANSWER_MAX)).lines();
    let mut data = String::new();
    for command in commands {
        let command = command.replace(['\n', '\r'], " ");
        (&stream).write_all(format!("{command}\n").as_bytes()).map_err(lost)?;
        data.clear();
        loop {
            let line = lines.next().unwrap_or_else(|| Err(io::ErrorKind::UnexpectedEof.into()));
            let line = line.map_err(lost)?;
            match line.split_once(' ') {
                Some(("220", _)) => break,
                Some(("520" | "530", why)) => return Err((data + why).into()),
                _ => data.push_str(&(line + "\n")),
            }
        }
    }
    Ok(data)
}

/// [`ask_watcher`] for commands, which speak English.
///
/// # Errors
/// As there.
pub fn ask(place: &Path, commands: &[String]) -> Result<String, String> {
    Ok(ask_watcher(place, commands)?)
}

/// One word of mon's protocol, whatever the text was: what is not printable is a backslash and two
/// digits.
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
