//! The event journal, written on a thread of its own so that no caller waits for the disk.
use super::clock_steps::ClockSteps;
use super::{OutageArchive, Record, Ring, in_order, is_absence, rings};
use latido_messages::{Message, msg};
use latido_platform::clock;
use latido_platform::process::{Wake, wait_readable};
use latido_platform::threads;
use std::collections::VecDeque;
use std::io;
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, SystemTime};

/// The maximum number of records returned at once.
pub const BATCH: usize = 100;
/// The number of records kept in memory for clients that follow events.
const RECENT: usize = 64;
/// The capacity of the write queue. Further records are not saved.
const WAITING_MAX: usize = 512;
/// How many record numbers are skipped after an unclean exit: more than a power cut can lose.
const GAP: u64 = 600;
/// The write delay for group events, so that a burst is written at once.
const GROUP_DELAY: Duration = Duration::from_millis(200);
/// The write delay for other events, to reduce wear on memory cards.
const OTHER_DELAY: Duration = Duration::from_secs(10);
/// The time between a failed write and the next attempt.
const RETRY: Duration = Duration::from_secs(10);
/// Exists while records cannot be written, for the next start. It is empty, to fit on a full disk.
const UNWRITTEN: &str = "unwritten";

/// The running daemon's handle to this node's event history.
#[derive(Clone)]
pub struct Journal(Arc<JournalShared>);

struct JournalShared {
    place: PathBuf,
    node: String,
    boot: String,
    table: Mutex<JournalState>,
    written: Condvar,
    wake: Wake,
}

#[derive(Default)]
struct JournalState {
    /// The sequence number of the last record, or 0 if there is none.
    last: u64,
    /// The same for the ring of the groups.
    last_of_group: u64,
    /// How many numbers the next record skips.
    gap: u64,
    /// The sequence number from which `recent` contains every record.
    oldest: u64,
    /// The most recent records, oldest first.
    recent: VecDeque<Record>,
    waiting: Vec<Record>,
    /// Woken on each new record.
    listeners: Vec<Arc<Wake>>,
    /// Set at shutdown, to flush the queue immediately.
    ending: bool,
}

impl Journal {
    /// Starts the thread that writes. `on_error` gets the reason of a failure, then `None`.
    pub fn open(
        place: &Path,
        node: &str,
        on_error: impl Fn(Option<&Message>) + Send + 'static,
    ) -> io::Result<Journal> {
        JournalWriter::new(Journal::load(place, node)?, ClockSteps::watch(), Box::new(on_error))
            .start()
    }

    fn load(place: &Path, node: &str) -> io::Result<Journal> {
        let last = rings(place).each_ref().map(Ring::last);
        let last_of_group = last[0].map_or(0, |(number, _)| number);
        let last = Vec::from_iter(last.into_iter().flatten());
        // A power cut may have lost records that peers have already fetched, so skip their numbers.
        let orderly = last.is_empty() || last.iter().any(|(_, ended)| *ended);
        let gap = if orderly { 0 } else { GAP };
        let last = last.into_iter().map(|(number, _)| number).max().unwrap_or(0);
        let boot = clock::boot().unwrap_or_default();
        let shared = JournalShared {
            place: place.to_owned(),
            node: node.to_owned(),
            boot: boot.chars().take(8).collect(),
            table: Mutex::new(JournalState {
                last,
                last_of_group,
                gap,
                oldest: last + 1,
                ..JournalState::default()
            }),
            written: Condvar::new(),
            wake: Wake::new()?,
        };
        let journal = Journal(Arc::new(shared));
        if place.join(UNWRITTEN).exists() {
            journal.note_loss();
        }
        Ok(journal)
    }

    /// Records an event and returns its number, without waiting for the disk.
    pub fn add(&self, mut record: Record) -> u64 {
        if record.up_us == 0 {
            record.up_us = clock::now().micros();
        }
        record.node.clone_from(&self.0.node);
        record.boot.clone_from(&self.0.boot);
        record.time = unix_time(record.up_us);
        let mut table = self.0.lock();
        let number = table.last + 1 + std::mem::take(&mut table.gap);
        (record.number, table.last) = (number, number);
        record.follows =
            record.is_of_group().then(|| std::mem::replace(&mut table.last_of_group, number));
        if table.recent.len() == RECENT
            && let Some(first) = table.recent.pop_front()
        {
            table.oldest = first.number + 1;
        }
        table.recent.push_back(record.clone());
        if table.waiting.len() < WAITING_MAX {
            table.waiting.push(record);
        }
        table.listeners.iter().for_each(|listener| listener.set());
        drop(table);
        self.0.wake.set();
        number
    }

    /// Notes that events were lost before they got here, by skipping a number.
    pub fn note_loss(&self) {
        let mut table = self.0.lock();
        (table.gap, table.last_of_group) = (table.gap.max(1), table.last + 1);
    }

    /// The history's directory.
    pub fn place(&self) -> &Path {
        &self.0.place
    }

    /// The sequence number of the last event, or 0 if there is none.
    pub fn last(&self) -> u64 {
        self.0.lock().last
    }

    /// Returns up to [`BATCH`] events after `number`, oldest first.
    pub fn after(&self, number: u64) -> Vec<Record> {
        let table = self.0.lock();
        let newer = |record: &&Record| record.number > number;
        if number.saturating_add(1) >= table.oldest {
            return table.recent.iter().filter(newer).take(BATCH).cloned().collect();
        }
        let recent: Vec<Record> = table.waiting.iter().chain(&table.recent).cloned().collect();
        drop(table);
        // Collect the first records after `number` from both rings and from memory.
        let mut found: Vec<Record> = Vec::new();
        let mut keep = |record: Record| {
            let at = found.partition_point(|known| known.number < record.number);
            let known = found.get(at).is_some_and(|known| known.number == record.number);
            if record.number > number && at < BATCH && !known {
                found.insert(at, record);
                found.truncate(BATCH);
            }
        };
        rings(&self.0.place).iter().for_each(|ring| ring.each(&mut keep));
        recent.into_iter().for_each(keep);
        found
    }

    /// Returns a handle that is woken on each new event.
    ///
    /// # Errors
    /// The eventfd cannot be created.
    pub fn listen(&self) -> io::Result<Arc<Wake>> {
        let listener = Arc::new(Wake::new()?);
        self.0.lock().listeners.push(listener.clone());
        Ok(listener)
    }

    /// Flushes the write queue, waiting at most `limit`.
    pub fn finish(&self, limit: Duration) {
        let mut table = self.0.lock();
        table.ending = true;
        self.0.wake.set();
        let end = Instant::now() + limit;
        while !table.waiting.is_empty() && Instant::now() < end {
            let left = end.saturating_duration_since(Instant::now());
            let waited = self.0.written.wait_timeout(table, left);
            table = waited.unwrap_or_else(PoisonError::into_inner).0;
        }
    }
}

impl JournalShared {
    fn lock(&self) -> MutexGuard<'_, JournalState> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Converts an uptime to Unix time in seconds, with millisecond precision; 0 if the clock is not
/// set.
fn unix_time(up_us: u64) -> f64 {
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let ago = Duration::from_micros(clock::now().micros().saturating_sub(up_us));
    let at = now.saturating_sub(ago);
    let is_set = latido_platform::calendar::is_set(at);
    if is_set { at.as_millis() as f64 / 1e3 } else { 0.0 }
}

/// Called with the reason when writing starts to fail, and with `None` when it recovers.
type WriteErrorFn = Box<dyn Fn(Option<&Message>) + Send>;

struct JournalWriter {
    rings: [Ring; 2],
    journal: Journal,
    clock: Option<ClockSteps>,
    on_error: WriteErrorFn,
    /// When to write again, if the last write has failed.
    retry_at: Option<Instant>,
    /// The number of the last record at the archive's last update, once that has been read.
    archived: Option<u64>,
    /// The last record that was written, while the archive cannot be updated up to it.
    unarchived: Option<Record>,
}

impl JournalWriter {
    fn new(journal: Journal, clock: Option<ClockSteps>, on_error: WriteErrorFn) -> JournalWriter {
        let rings = rings(journal.place());
        let (retry_at, archived, unarchived) = (None, None, None);
        JournalWriter { rings, journal, clock, on_error, retry_at, archived, unarchived }
    }

    fn start(self) -> io::Result<Journal> {
        let journal = self.journal.clone();
        threads::HISTORY.start(move || self.run())?;
        Ok(journal)
    }

    fn run(mut self) {
        loop {
            let clock = self.clock.as_ref().map(ClockSteps::fd);
            wait_readable(&[Some(self.journal.0.wake.as_fd()), clock], self.due());
            self.journal.0.wake.clear();
            if self.clock.as_mut().is_some_and(ClockSteps::take) {
                // `settle_times` uses this record to correct the times of earlier ones.
                self.journal.add(Record::saying("clock", "info", &msg!(history_clock_set)));
            }
            match self.due() {
                Some(Duration::ZERO) => self.write(),
                Some(left) if left <= GROUP_DELAY => {
                    std::thread::sleep(left);
                    self.write();
                }
                _ => {}
            }
        }
    }

    /// The time until the next write; `None` if there is nothing to write.
    fn due(&self) -> Option<Duration> {
        let table = self.journal.0.lock();
        let retry = self.retry_at.map(|at| at.saturating_duration_since(Instant::now()));
        let Some(first) = table.waiting.first() else { return retry };
        let urgent = table.waiting.iter().find(|record| record.is_of_group());
        let (since, delay) = match (retry.filter(|_| self.unarchived.is_none()), urgent) {
            _ if table.ending => return Some(Duration::ZERO),
            (Some(left), _) => return Some(left),
            (None, Some(urgent)) => (urgent, GROUP_DELAY),
            (None, None) => (first, OTHER_DELAY),
        };
        let waited = Duration::from_micros(clock::now().micros().saturating_sub(since.up_us));
        Some(delay.saturating_sub(waited))
    }

    fn write(&mut self) {
        let _writing = latido_platform::disk_writes::DiskWrite::begin();
        let waiting = self.journal.0.lock().waiting.clone();
        let (groups, others): (Vec<Record>, Vec<Record>) =
            waiting.iter().cloned().partition(Record::is_of_group);
        let written = std::fs::create_dir_all(self.journal.place()).and_then(|()| {
            for (ring, records) in self.rings.iter().zip([groups, others]) {
                if !records.is_empty() {
                    ring.append(&records)?;
                }
            }
            Ok(())
        });
        let marker = self.journal.place().join(UNWRITTEN);
        let _ = match written {
            Ok(()) => std::fs::remove_file(marker),
            Err(_) => std::fs::write(marker, ""),
        };
        let mut table = self.journal.0.lock();
        if written.is_ok() || waiting.len() == WAITING_MAX || table.ending {
            table.waiting.drain(..waiting.len());
        }
        let is_ending = table.ending;
        drop(table);
        self.journal.0.written.notify_all();
        let last = waiting.last().cloned().or(self.unarchived.take());
        let problem = match (written, last.filter(|it| it.time > 0.0 && !is_ending)) {
            (Err(error), _) => {
                Some(msg!(history_unwritable, place = self.journal.place().display(), error))
            }
            (Ok(()), Some(last)) => {
                self.archive(&last).inspect_err(|_| self.unarchived = Some(last)).err()
            }
            (Ok(()), None) => None,
        };
        if self.retry_at.is_some() != problem.is_some() {
            (self.on_error)(problem.as_ref());
        }
        self.retry_at = problem.is_some().then(|| Instant::now() + RETRY);
    }

    /// Updates the archive up to the `last` record that was written, if that is due.
    fn archive(&mut self, last: &Record) -> Result<(), Message> {
        let place = self.journal.place();
        let mark = match self.archived {
            Some(mark) => mark,
            None => *self.archived.insert(OutageArchive::read(place)?.unwrap_or_default().mark()),
        };
        if !OutageArchive::is_due(mark, last.number) {
            return Ok(());
        }
        let mut records = Vec::new();
        // Their texts would double the memory, which is locked.
        let mut keep = |record: Record| {
            let counts = record.is_of_group() || is_absence(&record);
            records.extend(counts.then(|| Record { text: String::new(), message: None, ..record }));
        };
        self.rings.iter().for_each(|ring| ring.each(&mut keep));
        OutageArchive::update_in(place, &in_order(records), last.number, last.time)?;
        self.archived = Some(last.number);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    /// A journal that does not watch the clock, which may be set during a test.
    fn start(place: &Path) -> Journal {
        let journal = Journal::load(place, "pi").expect("loads");
        JournalWriter::new(journal, None, Box::new(|why| panic!("{why:?}")))
            .start()
            .expect("starts")
    }

    #[test]
    fn records_and_their_numbering_survive_a_restart() {
        let temp = TempDir::new();
        let dir = temp.path("state");
        let place = crate::history::place(&dir, "a/b", "pi");
        let journal = start(&place);
        assert_eq!(journal.last(), 0);
        let listener = journal.listen().expect("a descriptor");
        for number in 1..=150 {
            let event = if number % 2 == 0 { "takeover" } else { "link-up" };
            let group = (number % 2 == 0).then(|| "web".to_owned());
            let record = Record { group, ..Record::new(event, "notice", "text") };
            assert_eq!(journal.add(record), number);
        }
        wait_readable(&[Some(listener.as_fd())], Some(Duration::from_secs(20)));
        journal.add(Record::new("ending", "notice", "text"));
        journal.finish(Duration::from_secs(20));
        assert_eq!(crate::history::places(&dir), std::slice::from_ref(&place));
        let all = crate::history::read(&place);
        assert_eq!(all.iter().map(|one| one.number).collect::<Vec<_>>(), Vec::from_iter(1..=151));
        assert!(all.iter().all(|one| one.node == "pi" && one.time > 1.7e9 && one.boot.len() == 8));

        let again = start(&place);
        assert_eq!(again.last(), 151);
        assert_eq!(again.add(Record::new("started", "notice", "text")), 152);
        let numbers = |since| again.after(since).iter().map(|one| one.number).collect::<Vec<_>>();
        assert_eq!(numbers(0), Vec::from_iter(1..=100));
        assert_eq!(numbers(100), Vec::from_iter(101..=152));
        assert_eq!((numbers(151), numbers(152)), (vec![152], vec![]));
        again.finish(Duration::from_secs(20));

        // After an unclean exit, numbers that peers may have seen are skipped.
        let third = start(&place);
        assert_eq!((third.last(), third.after(152).len()), (152, 0));
        assert_eq!(third.add(Record::new("node-alive", "notice", "text")), 153 + GAP);
        assert_eq!(third.after(152).len(), 1);
        third.add(Record::new("command", "info", "text"));
        third.note_loss();
        third.add(Record::new("command", "info", "text"));
        let chain = Vec::from_iter(third.after(153 + GAP).iter().map(|it| (it.follows, it.number)));
        assert_eq!(chain, [(Some(152), 154 + GAP), (Some(155 + GAP), 156 + GAP)]);
        third.finish(Duration::from_secs(20));
    }

    #[test]
    fn a_write_error_is_reported_and_followers_still_get_events() {
        let (sender, errors) = std::sync::mpsc::channel();
        let on_error = move |why: Option<&Message>| sender.send(why.cloned()).expect("heard");
        let journal = Journal::open(Path::new("/dev/null/x"), "pi", on_error).expect("starts");
        let number = journal.add(Record { group: Some("web".into()), ..Record::default() });
        let why = errors.recv_timeout(Duration::from_secs(20)).expect("told").expect("why");
        assert!(why.contains("/dev/null/x") && why.contains("--state-dir"), "{why}");
        let recent = journal.after(number - 1);
        assert_eq!(
            recent[0].group.as_deref(),
            Some("web"),
            "those who follow have it all the same"
        );
    }

    #[test]
    fn a_failed_write_is_repeated_after_a_pause_however_old_its_events_are() {
        let temp = TempDir::new();
        let (obstacle, place) = (temp.path("state"), temp.path("state/history"));
        std::fs::write(&obstacle, "").expect("written");
        let journal = Journal::load(&place, "pi").expect("loads");
        journal.add(Record { up_us: 1, ..Record::new("started", "notice", "text") });
        let mut writer = JournalWriter::new(journal, None, Box::new(|_| {}));
        writer.write();
        assert!(writer.due() > Some(Duration::ZERO), "it would keep a CPU busy");
        std::fs::remove_file(&obstacle).expect("removed");
        writer.write();
        assert_eq!((crate::history::read(&place).len(), writer.due()), (1, None));
    }

    #[test]
    fn an_unreadable_archive_is_kept_and_reported_until_it_is_repaired() {
        let temp = TempDir::new();
        let (place, file) = (temp.path("history"), temp.path("history/outages"));
        std::fs::create_dir(&place).expect("made");
        std::fs::write(&file, "{\"until").expect("written");
        let (sender, errors) = std::sync::mpsc::channel();
        let on_error = move |why: Option<&Message>| sender.send(why.cloned()).expect("heard");
        let journal = Journal::load(&place, "pi").expect("loads");
        (0..300).for_each(|_| _ = journal.add(Record::new("command", "info", "text")));
        let mut writer = JournalWriter::new(journal, None, Box::new(on_error));
        writer.write();
        let why = errors.try_recv().expect("reported").expect("a problem");
        assert!(why.as_str().contains("history/outages"), "{why}");
        assert_eq!(std::fs::read_to_string(&file).expect("kept"), "{\"until");
        assert!(writer.due().is_some(), "it is tried again without a new event");

        std::fs::remove_file(&file).expect("removed");
        writer.write();
        assert_eq!((errors.try_recv(), writer.due()), (Ok(None), None));
        assert_eq!(OutageArchive::read(&place).expect("read").expect("written").mark(), 300);
    }

    #[test]
    fn records_that_were_never_written_are_a_known_loss_after_a_restart() {
        let temp = TempDir::new();
        let (place, full) = (temp.path("history"), temp.path("full"));
        let writer = || {
            JournalWriter::new(Journal::load(&place, "pi").expect("loads"), None, Box::new(|_| {}))
        };
        let add = |writer: &mut JournalWriter| {
            writer.journal.add(Record::new("started", "notice", "text"));
            writer.write();
        };
        let mut first = writer();
        add(&mut first);
        // The rings cannot be written, as on a full disk.
        first.rings = rings(&full);
        add(&mut first);
        add(&mut writer());
        add(&mut writer());
        let all = crate::history::read(&place);
        let has_lost = all.windows(2).map(|two| two[1].follows > Some(two[0].number));
        assert_eq!(Vec::from_iter(has_lost), [true, false]);
    }
}
