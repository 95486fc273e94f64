//! Log destinations: stderr, files, syslog.
use super::heartbeat::{self, HeartbeatLine};
use latido_api::Level;
use latido_config::Log;
use latido_core::time::{Duration, Instant};
use latido_messages::{Message, msg};
use latido_platform::calendar::Calendar;
use latido_platform::clock;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use std::fs::{File, Metadata, OpenOptions};
use std::io::Write;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::os::unix::net::UnixDatagram;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// Retry interval for opening a log file.
const OPEN_APART: Duration = Duration::from_millis(60_000);

/// The log's destinations and verbosity.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogSettings {
    /// The configured log settings.
    pub log: Log,
    /// Whether stderr goes to the journal; lines then have a `<N>` level prefix.
    pub journal: bool,
}

impl LogSettings {
    /// Creates the settings, detecting whether stderr goes to the journal.
    pub fn new(log: Log) -> LogSettings {
        LogSettings { log, journal: stderr_is_journal() }
    }
}

/// Whether stderr goes to the journal. The variable alone is not enough: it is inherited even if
/// stderr has been redirected (systemd.exec(5)).
fn stderr_is_journal() -> bool {
    let Ok(reported) = std::env::var("JOURNAL_STREAM") else { return false };
    rustix::fs::fstat(std::io::stderr())
        .is_ok_and(|there| reported == format!("{}:{}", there.st_dev, there.st_ino))
}

/// The open sinks.
#[derive(Debug)]
pub(super) struct Sinks {
    settings: LogSettings,
    file: LogFile,
    debug_file: LogFile,
    syslog: Option<UnixDatagram>,
    facility: u8,
    dev_log: PathBuf,
}

/// A log file, which may not be open.
#[derive(Debug, Default)]
struct LogFile {
    path: Option<PathBuf>,
    file: Option<File>,
    tried: Option<Instant>,
    /// Why the last write failed.
    problem: Option<Message>,
}

impl LogFile {
    fn new(path: Option<PathBuf>) -> LogFile {
        LogFile { path, ..LogFile::default() }
    }

    fn open(&mut self) {
        let Some(path) = &self.path else { return };
        self.tried = Some(clock::now());
        match append_to(path) {
            Ok(file) => (self.file, self.problem) = (Some(file), None),
            Err(why) => (self.file, self.problem) = (None, Some(why)),
        }
    }

    /// Reopens the file if it was moved or removed, for example by log rotation. This needs no
    /// signal, which would also reload a possibly half-edited configuration.
    fn follow(&mut self) {
        if let (Some(file), Some(path)) = (&self.file, &self.path)
            && !is_at(file, path)
        {
            self.open();
        }
    }

    fn write(&mut self, text: &[u8]) {
        self.follow();
        if self.file.is_none() && self.tried.is_some_and(|at| clock::now().since(at) > OPEN_APART) {
            self.open();
        }
        let (Some(file), Some(path)) = (&mut self.file, &self.path) else { return };
        self.problem =
            file.write_all(text).err().map(|error| msg!(log_file_write_failed, path, error));
    }
}

/// One line, ready to be written.
#[derive(Clone, Copy, Debug)]
pub(super) struct LogLine<'a> {
    pub(super) level: Level,
    pub(super) wall: SystemTime,
    /// Shown instead of the time while the wall clock is not set.
    pub(super) uptime: Duration,
    pub(super) text: &'a str,
}

impl Sinks {
    /// Opens all sinks. A file that cannot be opened is skipped; see [`Sinks::problem`].
    pub(super) fn open(settings: LogSettings) -> (Sinks, Vec<String>) {
        let mut sinks = Sinks {
            facility: settings.log.syslog.as_deref().and_then(facility).unwrap_or(3),
            file: LogFile::new(settings.log.file.clone()),
            debug_file: LogFile::new(settings.log.debug_file.clone()),
            settings,
            syslog: None,
            dev_log: PathBuf::from("/dev/log"),
        };
        let complaints = sinks.reopen();
        (sinks, complaints)
    }

    /// Reopens moved or removed files, even if there is nothing to write.
    pub(super) fn follow(&mut self) {
        self.file.follow();
        self.debug_file.follow();
    }

    /// Reopens the log files and the syslog socket. Returns problems other than file errors.
    pub(super) fn reopen(&mut self) -> Vec<String> {
        let mut complaints = Vec::new();
        for journal in [&mut self.file, &mut self.debug_file] {
            journal.open();
        }
        if let Some(name) = self.settings.log.syslog.as_deref() {
            if facility(name).is_none() {
                complaints.push(format!("unknown syslog facility {name}: using daemon"));
            }
            self.syslog = UnixDatagram::unbound().ok();
            if let Some(socket) = &self.syslog {
                let _ = socket.set_nonblocking(true);
            }
        }
        complaints
    }

    /// The most verbose level enabled for any sink.
    pub(super) fn wanted(&self) -> Level {
        if self.settings.log.debug > 0 { Level::Debug } else { Level::Info }
    }

    /// Whether log files are written in Heartbeat's format.
    pub(super) fn is_heartbeat(&self) -> bool {
        let log = &self.settings.log;
        log.heartbeat && (log.file.is_some() || log.debug_file.is_some())
    }

    /// Writes a Heartbeat-style line, to the files only.
    pub(super) fn repeat(&mut self, phrase: &HeartbeatLine, wall: SystemTime) {
        let text = phrase.line(wall);
        self.file.write(text.as_bytes());
        self.debug_file.write(text.as_bytes());
    }

    /// The current log file error, if any.
    pub(super) fn problem(&self) -> Option<Message> {
        self.file.problem.clone().or_else(|| self.debug_file.problem.clone())
    }

    /// Writes a line to all matching sinks. Failed writes are not retried; see [`Sinks::problem`].
    pub(super) fn write(&mut self, line: LogLine<'_>) {
        if self.settings.journal {
            let text = journal(line);
            let _ = std::io::stderr().lock().write_all(text.as_bytes());
        }
        let mut human = human(line);
        if !self.settings.journal {
            let _ = std::io::stderr().lock().write_all(human.as_bytes());
        }
        if self.settings.log.heartbeat {
            human = heartbeat::line(line);
        }
        if line.level <= Level::Info {
            self.file.write(human.as_bytes());
        }
        self.debug_file.write(human.as_bytes());
        if let Some(socket) = &self.syslog {
            // Use an unconnected socket, so that logging survives a restart of the syslog daemon.
            let _ = socket.send_to(syslog(line, self.facility).as_bytes(), &self.dev_log);
        }
    }
}

/// Writes a line directly to stderr, for the supervisor and before the log thread starts. The line
/// is dropped if stderr is a full pipe.
pub fn stderr(level: Level, text: &str) {
    let error = std::io::stderr();
    let mut ready = [PollFd::new(&error, PollFlags::OUT)];
    if !matches!(poll(&mut ready, Some(&Timespec::default())), Ok(1..)) {
        return;
    }
    let uptime = latido_platform::clock::now().since(Instant::default());
    let line = LogLine { level, wall: SystemTime::now(), uptime, text };
    let text = if stderr_is_journal() { journal(line) } else { human(line) };
    let _ = error.lock().write_all(text.as_bytes());
}

/// Whether `path` still refers to the open `file`. Returns true if this cannot be determined.
fn is_at(file: &File, path: &Path) -> bool {
    let place = |known: Metadata| (known.dev(), known.ino());
    match (file.metadata(), std::fs::metadata(path)) {
        (Ok(open), Ok(there)) => place(open) == place(there),
        (_, Err(error)) => error.kind() != std::io::ErrorKind::NotFound,
        (Err(_), _) => true,
    }
}

fn append_to(path: &Path) -> Result<File, Message> {
    OpenOptions::new()
        .append(true)
        .create(true)
        .mode(0o640)
        .open(path)
        .map_err(|error| msg!(log_file_open_failed, path, error))
}

/// Formats a line as `2026-11-03 12:00:01.123 latido: warning: …`.
fn human(line: LogLine<'_>) -> String {
    let level = match line.level {
        Level::Error => "error: ",
        Level::Warning => "warning: ",
        Level::Notice | Level::Info => "",
        Level::Debug => "debug: ",
    };
    format!("{} latido: {level}{}\n", stamp(line.wall, line.uptime), line.text)
}

/// The local time, or the uptime if the clock is not set.
pub(super) fn stamp(wall: SystemTime, uptime: Duration) -> String {
    match Calendar::local(wall) {
        Some(at) => format!(
            "{:04}-{:02}-{:02} {:02}:{:02}:{:02}.{:03}",
            at.year, at.month, at.day, at.hour, at.minute, at.second, at.millis
        ),
        None => format!("up {:.3} s", uptime.micros() as f64 / 1e6),
    }
}

/// The log timestamp for `at`, given the current time `now`. It stays the same until the clock is
/// set, so that clients can recognise an event by it.
pub fn stamp_at(at: Instant, now: Instant) -> String {
    static BOOT: std::sync::Mutex<SystemTime> = std::sync::Mutex::new(SystemTime::UNIX_EPOCH);
    let uptime = |at: Instant| std::time::Duration::from_micros(at.micros());
    let measured = SystemTime::now() - uptime(now);
    let mut boot = latido_platform::thread::lock(&BOOT);
    if measured.duration_since(*boot).unwrap_or_else(|it| it.duration()).as_secs() > 0 {
        *boot = measured;
    }
    let wall = *boot + uptime(at);
    stamp(wall, at.since(Instant::default()))
}

/// An uptime prefix for sinks that add their own timestamp, while the clock is not set.
fn unset(line: LogLine<'_>) -> String {
    match Calendar::local(line.wall) {
        Some(_) => String::new(),
        None => format!("{}: ", stamp(line.wall, line.uptime)),
    }
}

/// The format of sd-daemon(3): a level prefix, and no time, which the journal adds.
fn journal(line: LogLine<'_>) -> String {
    format!("<{}>{}{}\n", line.level as u8, unset(line), line.text)
}

/// A date in syslog's format: `Nov  3 12:00:01 `.
pub fn short_date(at: Calendar) -> String {
    const MONTHS: [&str; 12] =
        ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
    let month = MONTHS[(at.month - 1).clamp(0, 11) as usize];
    format!("{month} {:2} {:02}:{:02}:{:02} ", at.day, at.hour, at.minute, at.second)
}

/// Formats a line for `/dev/log`: RFC 3164 without the host name.
fn syslog(line: LogLine<'_>, facility: u8) -> String {
    let priority = facility * 8 + line.level as u8;
    let pid = std::process::id();
    let stamp = Calendar::local(line.wall).map_or(String::new(), short_date);
    format!("<{priority}>{stamp}latido[{pid}]: {}{}", unset(line), line.text)
}

/// Converts a facility name from syslog.conf(5) to its number.
fn facility(name: &str) -> Option<u8> {
    const NAMES: [&str; 12] = [
        "kern", "user", "mail", "daemon", "auth", "syslog", "lpr", "news", "uucp", "cron",
        "authpriv", "ftp",
    ];
    let name = name.to_ascii_lowercase();
    let name = name.strip_prefix("log_").unwrap_or(&name);
    if let Some(number) = name.strip_prefix("local") {
        return number.parse::<u8>().ok().filter(|number| *number < 8).map(|number| 16 + number);
    }
    NAMES.iter().position(|known| *known == name).map(|index| index as u8)
}

/// Formats the date and time `age` ago; `None` if the clock is not set.
pub fn ago(age: std::time::Duration) -> Option<String> {
    let at = Calendar::local(SystemTime::now().checked_sub(age)?)?;
    let Calendar { year, month, day, hour, minute, second, .. } = at;
    Some(format!("{year}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    fn line(level: Level, text: &str) -> LogLine<'_> {
        let wall = SystemTime::UNIX_EPOCH + std::time::Duration::from_secs(5);
        LogLine { level, wall, uptime: Duration::from_millis(5250), text }
    }

    #[test]
    fn an_unset_clock_shows_the_uptime() {
        assert_eq!(human(line(Level::Warning, "x")), "up 5.250 s latido: warning: x\n");
        assert_eq!(journal(line(Level::Warning, "x")), "<4>up 5.250 s: x\n");
    }

    #[test]
    fn a_set_clock_shows_the_date_and_leaves_it_to_the_journal() {
        let wall = SystemTime::UNIX_EPOCH + std::time::Duration::from_millis(1_793_000_000_250);
        let set = LogLine { wall, ..line(Level::Info, "x") };
        let text = human(set);
        assert!(text.starts_with("2026-10-") && text.ends_with(".250 latido: x\n"), "{text}");
        assert_eq!(journal(set), "<6>x\n");
    }

    #[test]
    fn files_get_their_levels_and_follow_their_rotation() {
        let dir = TempDir::new();
        let log = Log {
            file: Some(dir.join("log")),
            debug_file: Some(dir.join("debug")),
            syslog: Some("local0".into()),
            debug: 1,
            heartbeat: false,
        };
        let (mut sinks, complaints) = Sinks::open(LogSettings { log, journal: false });
        assert_eq!(complaints, [""; 0]);
        let socket = UnixDatagram::bind(dir.join("dev-log")).expect("bind");
        socket.set_read_timeout(Some(std::time::Duration::from_secs(5))).expect("timeout");
        sinks.dev_log = dir.join("dev-log");
        sinks.write(line(Level::Info, "first"));
        sinks.write(line(Level::Debug, "detail"));
        let read = |name: &str| std::fs::read_to_string(dir.join(name)).expect("file");
        assert_eq!(read("log").lines().count(), 1);
        assert_eq!(read("debug").lines().count(), 2);
        std::fs::rename(dir.join("log"), dir.join("log.1")).expect("rotate");
        std::fs::remove_file(dir.join("debug")).expect("remove");
        sinks.write(line(Level::Error, "second"));
        for name in ["log", "debug"] {
            assert!(read(name).ends_with("error: second\n") && !read(name).contains("first"));
        }
        assert!(!read("log.1").contains("second"), "nothing more comes to the old one");
        // The old file is closed even if there is nothing to write.
        std::fs::rename(dir.join("log"), dir.join("log.1")).expect("rotate");
        sinks.follow();
        assert_eq!(read("log"), "");
        let mut buffer = [0u8; 200];
        let len = socket.recv(&mut buffer).expect("syslog");
        let text = std::str::from_utf8(&buffer[..len]).expect("utf-8");
        assert_eq!(text, format!("<134>latido[{}]: up 5.250 s: first", std::process::id()));
    }

    #[test]
    fn a_file_that_cannot_be_opened_is_reported_with_a_fix() {
        let log = Log { file: Some("/nonexistent/latido/log".into()), ..Log::default() };
        let (sinks, _) = Sinks::open(LogSettings { log, journal: true });
        let reported = sinks.problem().expect("told");
        assert!(reported.contains("/nonexistent/latido/log"), "{reported}");
        assert!(reported.contains("writable"), "{reported}");
    }

    #[test]
    fn a_full_file_is_reported_until_a_write_succeeds() {
        // Every write to /dev/full fails with ENOSPC.
        let log = Log { file: Some("/dev/full".into()), ..Log::default() };
        let (mut sinks, complaints) = Sinks::open(LogSettings { log, journal: false });
        assert!(complaints.is_empty() && sinks.problem().is_none());
        sinks.write(line(Level::Info, "lost"));
        let problem = sinks.problem().expect("told");
        assert!(problem.contains("/dev/full") && problem.contains("free up space"), "{problem}");
        sinks.file = LogFile::new(Some("/dev/null".into()));
        sinks.file.open();
        sinks.write(line(Level::Info, "there"));
        assert_eq!(sinks.problem(), None);
    }

    #[test]
    fn facilities_by_name() {
        assert_eq!(facility("daemon"), Some(3));
        assert_eq!(facility("LOG_LOCAL7"), Some(23));
        assert_eq!(facility("local8"), None);
        assert_eq!(facility("none"), None);
    }
}
