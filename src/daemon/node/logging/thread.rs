//! The logging thread and its two input queues.
use super::heartbeat::{HeartbeatLine, HeartbeatLog};
use super::limit::{RateDecision, RateLimiter};
use super::sink::{LogLine, LogSettings, Sinks};
use super::text::{self, LogMessage};
use super::{Notice, PeriodFile};
use crate::hooks::{HookSender, HookSettings};
use heapless::spsc::{Consumer, Producer, Queue};
use latido_api::history::{Journal, Record};
use latido_api::{Level, Names, event_log};
use latido_core::io::Event;
use latido_core::time::{Duration, Instant};
use latido_incidents::{RecordBuilder, level_word, record_of_line};
use latido_messages::{Message, MessageSource};
use latido_platform::threads;
use rustix::event::{EventfdFlags, PollFd, PollFlags, Timespec, eventfd, poll};
use rustix::fd::{AsFd, OwnedFd};
use std::collections::VecDeque;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::SystemTime;

/// Capacity of the notice queue. A move of the most groups makes about 200.
const NOTICES: usize = 1024;
/// Capacity of the log record queue.
const RECORDS: usize = 256;
/// The number of events kept for `latido status`.
const KEPT: usize = 64;
/// Interval between warnings about an unwritable log file.
const WARNING_INTERVAL: std::time::Duration = std::time::Duration::from_secs(3600);
/// Maximum length of a record's text, in characters, because script output is unbounded.
const TEXT_MAX: usize = 512;

/// A past event, or a resource's last output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PastEvent {
    /// The wall-clock time, which is unreliable and only used for display.
    pub wall: SystemTime,
    /// The time since boot.
    pub at: Instant,
    /// The severity.
    pub level: Level,
    /// The text.
    pub text: String,
    /// For the diagnosis of a silent node: the cause in one word.
    pub cause: Option<&'static str>,
    /// The message id and arguments from which `text` was rendered.
    pub message: Option<MessageSource>,
}

impl PastEvent {
    /// The local time, or the uptime if the clock was not set.
    pub fn stamp(&self) -> String {
        super::sink::stamp(self.wall, self.at.since(Instant::default()))
    }
}

/// The last events, oldest first.
#[derive(Debug, Default)]
pub struct History(Mutex<VecDeque<PastEvent>>);

impl History {
    /// The last `count` events, oldest first.
    pub fn last(&self, count: usize) -> Vec<PastEvent> {
        let past = self.lock();
        past.iter().skip(past.len().saturating_sub(count)).cloned().collect()
    }

    fn push(&self, event: PastEvent) {
        let mut past = self.lock();
        if past.len() == KEPT {
            past.pop_front();
        }
        past.push_back(event);
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<PastEvent>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The engine's handle: queues notices without blocking or allocating.
pub struct NoticeSender {
    queue: Producer<'static, (Instant, Notice)>,
    shared: Arc<LoggerShared>,
}

impl NoticeSender {
    /// Logs what happened at `now`. Dropped notices are counted.
    pub fn log(&mut self, now: Instant, notice: Notice) {
        if !self.offer(now, notice) {
            self.shared.has_lost_notices.store(true, Ordering::Relaxed);
            self.shared.lost.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Like `log`, for a caller that retries. Returns false if the queue is full.
    pub fn offer(&mut self, now: Instant, notice: Notice) -> bool {
        let queued = self.queue.enqueue((now, notice)).is_ok();
        self.shared.ring();
        queued
    }
}

/// The logging handle for code outside the engine's loop. It controls settings and shutdown, and is
/// the backend of the [`log`] facade.
#[derive(Clone)]
pub struct Logger {
    records: SyncSender<LogRecord>,
    shared: Arc<LoggerShared>,
}

impl Logger {
    /// Writes a line. Dropped lines are counted.
    pub fn say(&self, level: Level, text: impl Into<String>) {
        self.send(LogRecord::new(level, text.into().into()));
    }

    /// Logs the diagnosis of a silence, with the silent node if that is known.
    pub fn explain_silence(
        &self,
        level: Level,
        message: Message,
        node: Option<String>,
        cause: &'static str,
    ) {
        let (keep, cause) = (true, Some(cause));
        self.send(LogRecord { keep, cause, subject: node, ..LogRecord::new(level, message) });
    }

    fn event(&self, level: Level, label: Option<&str>, message: Message) {
        let subject = label.map(str::to_owned);
        self.send(LogRecord { keep: true, subject, ..LogRecord::new(level, message) });
    }

    /// Reopens the log files immediately, including those that failed to open.
    pub fn reopen(&self) {
        self.shared.reopen.store(true, Ordering::Release);
        self.shared.ring();
    }

    /// Updates the names after a reload.
    pub fn rename(&self, names: Names) {
        *self.shared.names.lock().unwrap_or_else(PoisonError::into_inner) = Arc::new(names);
    }

    /// The current log file error.
    pub fn file_problem(&self) -> Option<Message> {
        self.shared.problem.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Enables hooks or notify programs.
    pub fn call(&self, calls: HookSettings) {
        self.shared.hooks().push(HookSender::new(calls));
        self.shared.ring();
    }

    /// Also records future events in `journal`. Call it once per process.
    pub fn keep_history(&self, journal: Journal) {
        let _ = self.shared.journal.set(journal);
    }

    /// Keeps the periods of service in `file`, and continues those that it has. Call it once,
    /// before the first event of a group.
    pub fn keep_periods(&self, file: PeriodFile) {
        let _ = self.shared.periods.set(file);
    }

    /// The event history on disk, if any.
    pub fn journal(&self) -> Option<&Journal> {
        self.shared.journal.get()
    }

    /// Marks a clean shutdown with no successor: [`finish`](Self::finish) then also waits for all
    /// hooks.
    pub fn part(&self) {
        self.shared.orderly.store(true, Ordering::Release);
    }

    /// The history of recent events.
    pub fn history(&self) -> &History {
        &self.shared.history
    }

    /// Makes this the receiver of the [`log`] macros. Only the first call in a process has an
    /// effect.
    pub fn receive_log(&self, debug: u8) {
        if log::set_boxed_logger(Box::new(self.clone())).is_ok() {
            let logger = self.clone();
            event_log::set_receiver(move |level, label, text| logger.event(level, label, text));
            log::set_max_level(match debug {
                0 => log::LevelFilter::Info,
                1 => log::LevelFilter::Debug,
                2.. => log::LevelFilter::Trace,
            });
        }
    }

    /// Flushes the queues and stops the thread, waiting at most a second each for the thread and
    /// the journal. On a clean shutdown, also waits for the hooks.
    pub fn finish(&self) {
        self.finish_within(std::time::Duration::from_secs(1));
        if let Some(journal) = self.journal() {
            journal.finish(std::time::Duration::from_secs(1));
        }
        if self.shared.orderly.load(Ordering::Acquire) {
            for hooks in self.shared.hooks().drain(..) {
                hooks.finish(|text| super::stderr(Level::Warning, text));
            }
        }
    }

    /// Like `finish`, with the given timeout.
    pub fn finish_within(&self, limit: std::time::Duration) {
        self.shared.end.store(true, Ordering::Release);
        self.shared.ring();
        let timeout = std::time::Instant::now() + limit;
        while !self.shared.ended.load(Ordering::Acquire) && std::time::Instant::now() < timeout {
            std::thread::sleep(std::time::Duration::from_micros(100));
        }
    }

    fn send(&self, record: LogRecord) {
        if self.records.try_send(record).is_err() {
            self.shared.lost.fetch_add(1, Ordering::Relaxed);
        }
        self.shared.ring();
    }
}

impl log::Log for Logger {
    fn enabled(&self, metadata: &log::Metadata<'_>) -> bool {
        metadata.level() <= log::max_level()
    }

    fn log(&self, record: &log::Record<'_>) {
        if !self.enabled(record.metadata()) {
            return;
        }
        let level = match record.level() {
            log::Level::Error => Level::Error,
            log::Level::Warn => Level::Warning,
            log::Level::Info => Level::Info,
            log::Level::Debug | log::Level::Trace => Level::Debug,
        };
        self.say(level, record.args().to_string());
    }

    fn flush(&self) {}
}

struct LogRecord {
    level: Level,
    source: u64,
    message: Message,
    /// Also keep it in the list of recent events.
    keep: bool,
    cause: Option<&'static str>,
    /// The silent node if `cause` is set; otherwise the resource or device.
    subject: Option<String>,
}

impl LogRecord {
    fn new(level: Level, message: Message) -> LogRecord {
        let (source, message) = (source_key(&message), message.one_line(TEXT_MAX));
        LogRecord { level, source, message, keep: false, cause: None, subject: None }
    }
}

struct LoggerShared {
    wakeup: OwnedFd,
    lost: AtomicU32,
    has_lost_notices: AtomicBool,
    reopen: AtomicBool,
    end: AtomicBool,
    ended: AtomicBool,
    /// Whether the daemon is shutting down, so that no new engine will start.
    orderly: AtomicBool,
    names: Mutex<Arc<Names>>,
    history: History,
    /// The current log file error, if any.
    problem: Mutex<Option<Message>>,
    hooks: Mutex<Vec<HookSender>>,
    journal: OnceLock<Journal>,
    periods: OnceLock<PeriodFile>,
}

impl LoggerShared {
    fn ring(&self) {
        // Non-blocking: a full counter means that the thread has already been woken.
        let _ = rustix::io::write(&self.wakeup, &1u64.to_ne_bytes());
    }

    fn hooks(&self) -> MutexGuard<'_, Vec<HookSender>> {
        self.hooks.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Starts the logging thread.
///
/// # Errors
/// The thread or its eventfd cannot be created.
pub fn start(settings: LogSettings, names: Names) -> std::io::Result<(Logger, NoticeSender)> {
    let wakeup = eventfd(0, EventfdFlags::NONBLOCK | EventfdFlags::CLOEXEC)?;
    // Leak the queue, once per process, because both of its ends live until the process exits.
    let queue: &'static mut Queue<(Instant, Notice), NOTICES> = Box::leak(Box::default());
    let (producer, notices) = queue.split();
    let (sender, records) = sync_channel(RECORDS);
    let shared = Arc::new(LoggerShared {
        wakeup,
        lost: AtomicU32::new(0),
        has_lost_notices: AtomicBool::new(false),
        reopen: AtomicBool::new(false),
        end: AtomicBool::new(false),
        ended: AtomicBool::new(false),
        orderly: AtomicBool::new(false),
        names: Mutex::new(Arc::new(names)),
        history: History::default(),
        problem: Mutex::default(),
        hooks: Mutex::default(),
        journal: OnceLock::new(),
        periods: OnceLock::new(),
    });
    let factor = if settings.log.debug > 0 { 16.0 } else { 1.0 };
    let (sinks, complaints) = Sinks::open(settings);
    let limit = RateLimiter::new(std::time::Instant::now(), factor);
    let heartbeat_log = sinks.is_heartbeat().then(HeartbeatLog::default);
    let shared_too = shared.clone();
    let recorder = RecordBuilder::default();
    let writer = LogWriter {
        shared: shared_too,
        notices,
        records,
        sinks,
        limit,
        warned_at: None,
        heartbeat_log,
        recorder,
        has_resumed: false,
    };
    threads::LOG.start(move || writer.run())?;
    let log_handle = Logger { records: sender, shared: shared.clone() };
    for complaint in complaints {
        log_handle.say(Level::Warning, complaint);
    }
    Ok((log_handle, NoticeSender { queue: producer, shared }))
}

struct LogWriter {
    shared: Arc<LoggerShared>,
    notices: Consumer<'static, (Instant, Notice)>,
    records: Receiver<LogRecord>,
    sinks: Sinks,
    limit: RateLimiter,
    /// When a log file error was last reported.
    warned_at: Option<std::time::Instant>,
    /// Set if the log files use Heartbeat's format.
    heartbeat_log: Option<HeartbeatLog>,
    recorder: RecordBuilder,
    /// The recorder knows the periods of the previous engine.
    has_resumed: bool,
}

impl LogWriter {
    fn run(mut self) {
        loop {
            let ending = self.shared.end.load(Ordering::Acquire);
            self.drain();
            if ending {
                if self.shared.orderly.load(Ordering::Acquire) {
                    self.repeat(HeartbeatLog::end);
                }
                self.shared.ended.store(true, Ordering::Release);
                return;
            }
            // Wake up to report suppressed lines even if nothing else happens.
            let waits = self.heartbeat_log.as_ref().is_some_and(HeartbeatLog::waits);
            let timeout = Timespec { tv_sec: if waits { 1 } else { 5 }, tv_nsec: 0 };
            let words: Vec<_> = self.shared.hooks().iter().filter_map(HookSender::words).collect();
            let fds = words.iter().map(|words| words.as_fd()).chain([self.shared.wakeup.as_fd()]);
            let mut fds: Vec<_> =
                fds.map(|fd| PollFd::from_borrowed_fd(fd, PollFlags::IN)).collect();
            let _ = poll(&mut fds, Some(&timeout));
            let _ = rustix::io::read(&self.shared.wakeup, &mut [0u8; 8]);
        }
    }

    fn drain(&mut self) {
        if self.shared.reopen.swap(false, Ordering::AcqRel) {
            for complaint in self.sinks.reopen() {
                self.put(Level::Warning, source_key(&complaint), &complaint, uptime());
            }
        }
        while let Some((at, notice)) = self.notices.dequeue() {
            let names = self.shared.names.lock().unwrap_or_else(PoisonError::into_inner).clone();
            let (sentence, wall) = (text::notice(notice, &names), SystemTime::now());
            let uptime = at.since(Instant::default());
            let written = self.put(sentence.level, text::source(notice), &sentence.text, uptime);
            if written {
                self.repeat(|heartbeat_log| match notice {
                    Notice::Core(event) => heartbeat_log.of(event, &names, at),
                    Notice::AskedToEnd => heartbeat_log.shutdown(),
                    _ => Vec::new(),
                });
            }
            self.call_hooks(|hooks| hooks.dispatch(notice, &names, &sentence).err());
            let record = match notice {
                Notice::Core(event) => self.record(event, at, &names),
                Notice::AskedToEnd => {
                    Some(Record::saying("ending", level_word(sentence.level), &sentence.says()))
                }
                _ => None,
            };
            self.note(record.filter(|record| written || record.is_of_group()));
            let LogMessage { level, text, message } = sentence;
            self.shared.history.push(PastEvent { wall, at, level, text, cause: None, message });
        }
        if self.shared.has_lost_notices.swap(false, Ordering::Relaxed) {
            self.shared.journal.get().inspect(|journal| journal.note_loss());
        }
        let now = latido_platform::clock::now();
        self.repeat(|heartbeat_log| heartbeat_log.quiet(now).into_iter().collect());
        self.call_hooks(HookSender::begin);
        self.call_hooks(HookSender::hear);
        while let Ok(record) = self.records.try_recv() {
            let LogRecord { level, source, message: text, keep, cause, subject } = record;
            let written = level <= self.sinks.wanted() && self.put(level, source, &text, uptime());
            // Keep only lines that were written: suppressed ones would crowd out real events.
            if keep && written {
                let names =
                    self.shared.names.lock().unwrap_or_else(PoisonError::into_inner).clone();
                self.note(Some(record_of_line(level, &text, (cause, subject), &names)));
                self.keep(level, text, cause);
            }
        }
        self.check_files();
        let lost = self.shared.lost.swap(0, Ordering::Relaxed);
        if lost > 0 {
            let text = format!("{lost} lines were lost: too many at once");
            self.put(Level::Warning, source_key("lost"), &text, uptime());
        }
        let suppressed = self.limit.report_suppressed(std::time::Instant::now());
        if suppressed > 0 {
            self.report_suppressed(suppressed, uptime());
        }
    }

    /// The record for one of the core's events. Saves the periods of service if they may change.
    fn record(&mut self, event: Event, at: Instant, names: &Names) -> Option<Record> {
        let file = self.shared.periods.get();
        if let Some(file) = file.filter(|_| !std::mem::replace(&mut self.has_resumed, true)) {
            file.read(names, at).into_iter().for_each(|(id, it)| self.recorder.resume(id, it, at));
        }
        let record = self.recorder.of(event, at, names);
        if let (Some(file), Event::Health(..)) = (file, event) {
            file.write(self.recorder.periods(at), names, at);
        }
        record
    }

    /// Writes Heartbeat-style lines to the files.
    fn repeat(&mut self, describe: impl FnOnce(&mut HeartbeatLog) -> Vec<HeartbeatLine>) {
        let phrases = self.heartbeat_log.as_mut().map(describe).unwrap_or_default();
        phrases.iter().for_each(|phrase| self.sinks.repeat(phrase, SystemTime::now()));
    }

    /// Runs a hook operation and logs its errors.
    fn call_hooks<I: IntoIterator<Item = String>>(&mut self, work: impl Fn(&mut HookSender) -> I) {
        let mut complaints = Vec::new();
        self.shared.hooks().iter_mut().for_each(|hooks| complaints.extend(work(hooks)));
        for complaint in complaints {
            if self.put(Level::Warning, source_key(&complaint), &complaint, uptime()) {
                let (level, text) = (Level::Warning, Message::from(complaint));
                self.note(Some(Record::saying("resource", "warning", &text)));
                self.keep(level, text, None);
            }
        }
    }

    /// Adds a record to the history, if there is one.
    fn note(&self, record: Option<Record>) {
        if let (Some(journal), Some(record)) = (self.shared.journal.get(), record) {
            journal.add(record);
        }
    }

    fn keep(&mut self, level: Level, text: Message, cause: Option<&'static str>) {
        let at = latido_platform::clock::now();
        let (wall, message, text) = (SystemTime::now(), text.source().cloned(), text.into());
        self.shared.history.push(PastEvent { wall, at, level, text, cause, message });
    }

    /// Reports an unwritable log file to the other sinks, once an hour.
    fn check_files(&mut self) {
        self.sinks.follow();
        let problem = self.sinks.problem();
        let mut shown = self.shared.problem.lock().unwrap_or_else(PoisonError::into_inner);
        if *shown != problem {
            shown.clone_from(&problem);
        }
        drop(shown);
        let Some(text) = problem else { return };
        let now = std::time::Instant::now();
        if self.warned_at.is_some_and(|warned_at| now.duration_since(warned_at) < WARNING_INTERVAL)
        {
            return;
        }
        self.warned_at = Some(now);
        self.put(Level::Warning, source_key(&text), &text, uptime());
        self.keep(Level::Warning, text, None);
    }

    /// Writes a line unless the rate limit suppresses it. Returns whether it was written.
    fn put(&mut self, level: Level, source: u64, text: &str, uptime: Duration) -> bool {
        match self.limit.evaluate(std::time::Instant::now(), source, text.len() + 40) {
            RateDecision::Suppress => false,
            RateDecision::Write(before) => {
                if before > 0 {
                    self.report_suppressed(before, uptime);
                }
                self.sinks.write(LogLine { level, wall: SystemTime::now(), uptime, text });
                true
            }
        }
    }

    fn report_suppressed(&mut self, count: u32, uptime: Duration) {
        let text = format!("{count} repeated lines suppressed: the log is limited to 1 kB/s");
        let wall = SystemTime::now();
        self.sinks.write(LogLine { level: Level::Notice, wall, uptime, text: &text });
    }
}

/// A line's rate limit key: a hash of its first 40 characters, without the digits.
fn source_key(text: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    let head = text.chars().take(40).filter(|c| !c.is_ascii_digit());
    head.for_each(|c| c.hash(&mut hasher));
    // This bit distinguishes these keys from those of notices.
    hasher.finish() | 1 << 63
}

fn uptime() -> Duration {
    latido_platform::clock::now().since(Instant::default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_config::Log;
    use latido_core::id::NodeId;
    use latido_core::io::Event;
    use latido_testing::TempDir;

    struct Scene {
        dir: TempDir,
        log_handle: Logger,
        notices: NoticeSender,
    }

    fn scene() -> Scene {
        let dir = TempDir::new();
        let log = Log { file: Some(dir.path("log")), ..Log::default() };
        let names = Names { nodes: vec!["debian".into(), "pi".into()], ..Names::default() };
        let (log_handle, notices) =
            start(LogSettings { log, journal: true }, names).expect("start");
        Scene { dir, log_handle, notices }
    }

    impl Scene {
        fn end(self) -> String {
            self.log_handle.finish();
            std::fs::read_to_string(self.dir.path("log")).expect("log")
        }
    }

    #[test]
    fn events_are_written_in_order_and_kept() {
        let mut scene = scene();
        for index in 0..2 {
            let node = NodeId::new(index).expect("in range");
            scene.notices.log(Instant::from_micros(7), Notice::Core(Event::NodeAlive(node)));
        }
        scene.log_handle.say(Level::Debug, "not wanted");
        let log_handle = scene.log_handle.clone();
        let text = scene.end();
        assert_eq!(text.lines().count(), 2, "{text}");
        assert!(text.find("debian is alive") < text.find("pi is alive"), "{text}");
        let past: Vec<String> =
            log_handle.history().last(20).into_iter().map(|past| past.text).collect();
        assert_eq!(past, ["node debian is alive", "node pi is alive"]);
        assert_eq!(log_handle.history().last(1)[0].text, "node pi is alive");
    }

    #[test]
    fn a_flood_is_bounded_and_confessed_and_never_blocks() {
        let mut scene = scene();
        let node = NodeId::default();
        let late = Event::NodeLate(node, Duration::from_millis(5));
        for index in 0..20_000u64 {
            scene.notices.log(Instant::from_micros(index), Notice::Core(late));
            scene.log_handle.say(Level::Warning, format!("frame {index} of a stranger"));
        }
        let log_handle = scene.log_handle.clone();
        let text = scene.end();
        assert!(text.len() < 8_000, "{} bytes", text.len());
        assert!(text.contains("were lost") || text.contains("lines suppressed"), "{text}");
        assert!(log_handle.history().last(1000).len() <= KEPT);
    }

    #[test]
    fn the_last_words_of_a_resource_are_kept_and_no_other_record() {
        use log::Log as _;
        let scene = scene();
        let log = |target: &str, level, text: &str| {
            let args = format_args!("{text}");
            scene
                .log_handle
                .log(&log::Record::builder().target(target).level(level).args(args).build());
        };
        log::set_max_level(log::LevelFilter::Info);
        let failure = "web/httpd: start failed: ended with 1: no such port";
        scene.log_handle.event(Level::Error, Some("web/httpd"), failure.into());
        log("resource", log::Level::Info, "web/httpd: started");
        log("engine", log::Level::Error, "something else");
        let log_handle = scene.log_handle.clone();
        scene.end();
        let past: Vec<String> =
            log_handle.history().last(9).into_iter().map(|past| past.text).collect();
        assert_eq!(past, [failure]);
        assert_eq!(log_handle.file_problem(), None);
    }
}
