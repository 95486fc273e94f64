//! The generation record: what a node keeps on disk about its copy of one group's files.
//!
//! The engine reads the record before its first heartbeat, and the companion `sync` updates it. The
//! core decides how it affects placement (see [`Replica`]).
mod file_time;
mod renaming;
mod sample;
mod slots;

pub use file_time::FileTime;
pub use renaming::retire_removed_groups;
pub use sample::{Sample, SampleResult, has_entries, hash_of};

use latido_config::{FileSync, WhenUnsure};
use latido_core::generation::Generation;
use latido_core::replica::{Integrity, Replica};
use latido_platform::seal::random;
use latido_platform::thread::lock;
use renaming::stored_name;
use serde::{Deserialize, Serialize};
use slots::SlotFile;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

/// The epoch id for files written by a release that kept no records.
const BEFORE_RECORDS: u32 = 1;
/// The maximum number of paths in a [`ChangeLog`].
const LOG_MAX: usize = 512;
/// The prefix of a record's file name; the group's name follows.
const RECORD_PREFIX: &str = "generation-";

/// The state of this node's copy of a group's files.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReplicaRecord {
    /// The copy's state without `live.damaged`, which is not saved: a disk may just be mounted
    /// late.
    replica: Replica,
    /// The configured `paths` that the record covers.
    pub paths: Vec<PathBuf>,
    /// The entries of `paths` that were single files when they last existed.
    pub single_files: Vec<PathBuf>,
    /// A sample of the files, for detecting their loss.
    pub sample: Sample,
    /// The peers that have not run a comparison since the local files last went unwatched.
    pub unseen_by: Vec<String>,
    /// The local changes that the nodes in `unseen_by` may lack.
    pub log: ChangeLog,
    /// This copy had writes that the owner lacks, and is being replaced.
    pub diverged: bool,
    /// The newest generation that all nodes are known to have had.
    pub shared: Generation,
    /// An upper bound of what was sent or received before the daemon started.
    exchanged: Option<Generation>,
    /// State that is discarded when the daemon exits.
    pub live: LiveState,
}

/// The part of a record that is not kept on disk.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct LiveState {
    /// Whether most of the files are missing.
    pub damaged: bool,
    /// Set while the group runs here: the generation covers every change before this time.
    pub watched_until: Option<FileTime>,
    /// Whether an administrator has confirmed that the owner's files replace this copy, no matter
    /// how many files are deleted.
    pub confirmed: bool,
    /// How often an administrator has chosen this copy since the daemon started.
    pub choices: u32,
    /// Why the record could not be saved.
    pub unsaved: Option<String>,
    /// The newest generation that was sent or received since the daemon started.
    pub exchanged: Option<Generation>,
}

/// The paths that the owner has seen change. Any other difference from an older copy may indicate
/// data loss.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ChangeLog {
    /// The generation at which the log begins.
    pub since: Generation,
    /// The hashes of the changed paths. A directory covers everything below it.
    pub paths: Vec<u32>,
    /// Whether the list may be incomplete.
    pub overflowed: bool,
    /// The owner saw a directory being replaced, so deletions need no confirmation.
    pub replaced_on_purpose: bool,
    /// The log is invalid, because files were changed manually. Even a logged path may hide a loss.
    pub(crate) void: bool,
}

impl ChangeLog {
    /// Creates an empty log that starts at generation `since`.
    pub fn since(since: Generation) -> ChangeLog {
        ChangeLog { since, ..ChangeLog::default() }
    }

    /// Records a change at `path`.
    pub fn add(&mut self, path: &Path) {
        let hash = hash_of(path);
        if self.void || self.paths.contains(&hash) {
            return;
        }
        match self.paths.len() < LOG_MAX {
            true => self.paths.push(hash),
            false => self.overflowed = true,
        }
    }
}

impl ReplicaRecord {
    /// The state to report to the core.
    pub fn replica(&self) -> Replica {
        match self.live.damaged && self.replica.integrity.is_whole() {
            true => Replica { integrity: Integrity::Damaged, ..self.replica },
            false => self.replica,
        }
    }

    /// Modifies the replica state. Repairing or accepting damage also resets the sample.
    pub fn change(&mut self, change: impl FnOnce(&mut Replica)) {
        let mut replica = self.replica();
        let was_damaged = replica.integrity == Integrity::Damaged;
        change(&mut replica);
        if replica.integrity == Integrity::Damaged {
            replica.integrity = self.replica.integrity;
        } else if was_damaged {
            (self.live.damaged, self.sample) = (false, Sample::default());
            (self.log.void, self.log.replaced_on_purpose) = (true, false);
        }
        self.replica = replica;
    }

    /// Records that files were changed or lost other than through the group's services.
    pub fn altered(&mut self) {
        if self.replica.integrity == Integrity::Complete {
            self.replica.integrity = Integrity::Altered;
        }
        self.forget_log();
    }

    /// Invalidates the change log.
    pub fn forget_log(&mut self) {
        self.log = ChangeLog { void: true, ..ChangeLog::since(self.replica.generation) };
    }

    /// The newest generation that this node can have sent or received.
    pub fn exchanged(&self) -> Generation {
        self.live.exchanged.or(self.exchanged).unwrap_or(self.replica.generation)
    }

    /// Whether one of these directories was added to `paths` after this copy was made.
    pub fn lacks_any_of(&self, roots: &[PathBuf]) -> bool {
        let is_known = |root: &PathBuf| self.paths.iter().any(|known| root.starts_with(known));
        !self.paths.is_empty() && !roots.iter().all(is_known)
    }

    /// Records that the group starts on this node.
    pub fn serve(&mut self, now: FileTime) {
        self.change(|replica| replica.serve(new_epoch()));
        self.live.watched_until.get_or_insert(now);
    }

    /// The part of the record that is persisted.
    fn durable(&self) -> ReplicaRecord {
        let kept = Replica { follows: false, sure: false, waits: false, ..self.replica };
        // Save the generation as the bound, so that sending it needs no disk write of its own.
        let exchanged = self.live.exchanged.map(|_| kept.generation).or(self.exchanged);
        ReplicaRecord { replica: kept, exchanged, live: LiveState::default(), ..self.clone() }
    }
}

/// A random id for an epoch.
pub fn new_epoch() -> u32 {
    u32::from_le_bytes(random()).max(BEFORE_RECORDS + 1)
}

/// Returns the generation assigned to files from a release that kept no generation records.
pub fn before_records() -> Generation {
    Generation::default().with_epoch(BEFORE_RECORDS)
}

/// A record's two files: one in the runtime directory, shared by the engine and the companion, and
/// one on disk.
#[derive(Debug)]
pub struct RecordFile {
    sync: FileSync,
    place: PathBuf,
    live: SlotFile,
    disk: SlotFile,
    /// The latest version that this process has seen, with its sequence number.
    known: Mutex<(u64, ReplicaRecord)>,
    /// Held during a change, which may wait for the disk.
    changing: Mutex<()>,
}

impl RecordFile {
    /// Locates a group's record without reading it. `place` is the state directory of the companion
    /// `sync`.
    pub fn new(sync: &FileSync, place: &Path, runtime: &Path) -> RecordFile {
        let name = format!("{RECORD_PREFIX}{}", stored_name(sync));
        RecordFile {
            live: SlotFile::new(runtime.join(&name)),
            disk: SlotFile::new(place.join(&name)),
            sync: sync.clone(),
            place: place.to_owned(),
            known: Mutex::default(),
            changing: Mutex::default(),
        }
    }

    /// Calls `read` with the cached record, without disk I/O.
    pub fn with<T>(&self, read: impl FnOnce(&ReplicaRecord) -> T) -> T {
        read(&lock(&self.known).1)
    }

    /// Loads changes made by another process. Returns whether a record has been loaded yet.
    pub fn refresh(&self) -> bool {
        let read = self.live.read::<ReplicaRecord>();
        let mut known = lock(&self.known);
        if let Some(newer) = read.filter(|(number, _)| *number > known.0) {
            *known = newer;
        }
        known.0 > 0
    }

    /// Loads the record from disk at start-up, and marks `others` as not yet compared.
    pub fn load(&self, others: &[String]) {
        let read = self.disk.read::<ReplicaRecord>().map(|(_, record)| record);
        let mut record = read.unwrap_or_else(|| self.first());
        record.unseen_by = others.to_vec();
        // Changes from the last seconds before a power cut may be missing from the log.
        record.log.overflowed |= record.replica.last_owner && !record.log.void;
        let number = self.live.read::<ReplicaRecord>().map_or(0, |(number, _)| number) + 1;
        // If this fails, each process continues with its cached record.
        let _ = self.live.write(number, &record, false);
        *lock(&self.known) = (number, record);
    }

    /// Checks the files against the record after they were unwatched. May block on their disk.
    pub fn verify(&self) {
        let (sample, replica) = self.with(|record| (record.sample.clone(), record.replica));
        let found = sample.verify(&self.sync.paths, replica.last_owner);
        // Allow for packed files: deletions just before a power cut are not in the record.
        let is_packed = found == SampleResult::Damaged
            && replica.last_owner
            && sample.may_be_packed(&self.sync.paths);
        let has_files = self.sync.paths.iter().any(|root| sample::has_entries(root));
        self.update(|record| match (record.replica.integrity, found) {
            (Integrity::Empty | Integrity::Foreign, _) => {
                record.replica.integrity =
                    if has_files { Integrity::Foreign } else { Integrity::Empty };
            }
            _ if is_packed => {
                record.sample.renew(&self.sync.paths);
                record.altered();
            }
            (_, SampleResult::Intact) if !record.lacks_any_of(&self.sync.paths) => {}
            (_, SampleResult::Intact | SampleResult::Altered) => record.altered(),
            (_, SampleResult::Emptied | SampleResult::Damaged) => record.live.damaged = true,
        });
    }

    /// Modifies the record and waits for the disk write. Returns whether the state for the core has
    /// changed.
    pub fn update(&self, change: impl FnOnce(&mut ReplicaRecord)) -> bool {
        let _locks = (lock(&self.changing), self.live.lock());
        self.refresh();
        let (number, before) = lock(&self.known).clone();
        let mut record = before.clone();
        change(&mut record);
        record.replica.waits = self.sync.when_unsure == WhenUnsure::Wait;
        if record.durable() != before.durable() || before.live.unsaved.is_some() {
            let next = self.disk.read::<ReplicaRecord>().map_or(0, |(number, _)| number) + 1;
            let written = self.disk.write(next, &record.durable(), true);
            let path = self.disk.path().display();
            record.live.unsaved = written.err().map(|error| format!("{path}: {error}"));
        }
        let changed = record.replica() != before.replica();
        if record != before {
            let _ = self.live.write(number + 1, &record, false);
            *lock(&self.known) = (number + 1, record);
        }
        changed
    }

    /// The initial record. After an upgrade from a release without records, its marker files show
    /// whether this node was the sender.
    fn first(&self) -> ReplicaRecord {
        let group = format!("{}-", stored_name(&self.sync));
        let mut had = std::fs::read_dir(self.place.join("had")).into_iter().flatten().flatten();
        let copied = had.any(|entry| entry.file_name().to_string_lossy().starts_with(&group));
        let mut record = ReplicaRecord::default();
        let has_files = || self.sync.paths.iter().any(|root| sample::has_entries(root));
        if copied && !self.disk.path().exists() && has_files() {
            let sent = !FileSync::copies(&self.place, &self.sync.group).exists();
            record.replica = Replica {
                integrity: Integrity::Complete,
                generation: if sent { before_records() } else { Generation::default() },
                replicated: true,
                ..Replica::default()
            };
        }
        record
    }
}

#[cfg(test)]
mod tests;
