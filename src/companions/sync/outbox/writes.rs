//! Recording of the owner's writes in its generation record, and detection of files that disappear
//! without anybody having removed them.
use super::backlog::NoticedChange;
use super::{SyncOutbox, rested};
use crate::protocol::EXACT_MAX;
use latido_api::replica::{ChangeLog, FileTime, ReplicaRecord, Sample, SampleResult, new_epoch};
use latido_core::replica::Integrity;
use latido_platform::changes::WatchedDirs;
use latido_platform::thread::lock;
use rustix::fs::{AtFlags, CWD, StatxFlags, statx};
use std::collections::BTreeMap;
use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The delay for recording changes that do not raise the generation.
const LATER: Duration = Duration::from_secs(2);
/// How long a directory may be missing before it counts as lost. It may be being swapped.
const SWAP: Duration = Duration::from_secs(2);
/// A replaced directory is sent once it has been unchanged for this time.
const QUIET: Duration = Duration::from_millis(500);
/// The longest wait for `QUIET`, if a busy service keeps writing.
const FILLING_MAX: Duration = Duration::from_secs(5);
/// The polling interval while something is pending.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The maximum lag of the kernel's clock for file timestamps.
const TICK: Duration = Duration::from_millis(10);
/// The most changed paths, and files of new directories, that one record update examines.
const GATHERED_MAX: usize = 1024;
/// How many files at the end of each batch of changes are sampled immediately.
const SAMPLED_AT_ONCE: usize = 8;

/// The changes that are not yet in the generation record.
pub(super) struct Unrecorded {
    /// The changed paths, each with whether its whole subtree is included.
    paths: BTreeMap<Arc<Path>, bool>,
    /// A sample of the latest writes, which may be all that an old backup lacks.
    written: Sample,
    /// There were further changes at unknown paths.
    more: bool,
    /// A change has removed a sampled file.
    urgent: bool,
    record_at: Instant,
    /// The earliest times for refilling the sample and for verifying the files.
    refill_at: Instant,
    verify_at: Instant,
    /// When something last changed while the files were not trusted.
    filled_at: Option<Instant>,
}

impl Unrecorded {
    pub(super) fn new() -> Unrecorded {
        let now = Instant::now();
        let (paths, written, more, urgent) = (BTreeMap::new(), Sample::default(), false, false);
        let (record_at, refill_at, verify_at) = (now, now, now);
        Unrecorded {
            paths,
            written,
            more,
            urgent,
            record_at,
            refill_at,
            verify_at,
            filled_at: None,
        }
    }

    pub(super) fn add(&mut self, found: &[NoticedChange], record: &ReplicaRecord) {
        for NoticedChange { path, tree, .. } in found {
            self.urgent |= *tree && record.sample.concerns(path);
            match self.paths.len() < GATHERED_MAX {
                true => *self.paths.entry(path.clone()).or_default() |= *tree,
                false => self.more = true,
            }
        }
    }

    /// Records that changes were missed.
    pub(super) fn lose(&mut self) {
        self.more = true;
    }

    pub(super) fn is_empty(&self) -> bool {
        self.paths.is_empty() && !self.more
    }
}

/// Converts a file timestamp to the time since 1970.
fn time(seconds: i64, nanos: i64) -> Duration {
    Duration::new(seconds.max(0) as u64, nanos as u32)
}

/// Whether a changed file was just created or written. Attribute changes, such as a start script's
/// `chown -R`, do not count: they add no data that could be lost.
fn is_fresh(path: &Path, meta: &Metadata) -> bool {
    const SECONDS: u64 = 2;
    let born = statx(CWD, path, AtFlags::SYMLINK_NOFOLLOW, StatxFlags::BTIME);
    let times = [meta.mtime(), born.map_or(0, |it| it.stx_btime.tv_sec)];
    times.iter().any(|at| at.abs_diff(meta.ctime()) <= SECONDS)
}

impl SyncOutbox {
    /// Records the changes that are due, or all changes if `now` is set. Every change before
    /// `watched` has been detected.
    pub(super) fn record(&self, changes: &mut Unrecorded, watched: FileTime, now: bool) {
        let state = self.lock();
        if state.handed_until.is_some_and(|until| Instant::now() < until) {
            // Record nothing: the next owner is starting, so local writes are not the group's.
            return;
        }
        let (raise, epoch) = (state.marks.is_due(), state.marks.needs_epoch().then(new_epoch));
        let (sound, surveyed) = (state.suspect_since.is_none(), !state.surveying);
        let present = self.recorder.replica().generation;
        let has_all = |node| state.peers.get(node).is_some_and(|peer| peer.has(&present));
        let is_unsent = raise || state.marks.is_open();
        let all_level = self.others.iter().all(has_all);
        drop(state);
        let due = now || changes.urgent || Instant::now() >= changes.record_at;
        if !raise && (!due || changes.is_empty()) {
            return;
        }
        let (paths, more) = (std::mem::take(&mut changes.paths), std::mem::take(&mut changes.more));
        // Record again soon after a burst's first change, which is usually a still empty file.
        let pause = if raise { POLL_INTERVAL } else { LATER };
        (changes.urgent, changes.record_at) = (false, Instant::now() + pause);
        let (sample, logged, files) = self.examine(&paths);
        let has_roots =
            self.sync.paths.iter().all(|root| root.is_dir() || self.recorder.is_single_file(root));
        let evaluated = self.lock().evaluated.clone();
        self.recorder.update(|record| {
            if all_level && record.unseen_by.is_empty() {
                record.log = ChangeLog::since(present);
            }
            logged.iter().for_each(|path| record.log.add(path));
            record.log.overflowed |= more;
            if raise {
                record.change(|replica| replica.write(epoch));
            }
            if is_unsent {
                // Count the writes: they decide which side gives way if the copies diverge (rule
                // 16).
                let more = files.saturating_sub(raise.into());
                record.change(|replica| replica.generation = replica.generation.with_writes(more));
            }
            if sound && has_roots {
                self.renew_sample(&mut record.sample, sample, &evaluated);
            }
            if let Some(until) = record.live.watched_until.as_mut().filter(|_| surveyed) {
                *until = watched;
            }
        });
        if raise {
            self.lock().marks.raised();
            self.changed.notify_all();
        }
        let thin = self.recorder.with(|record| record.sample.is_thin());
        if sound && (thin || more) && Instant::now() >= changes.refill_at {
            let began = Instant::now();
            self.survey(None);
            changes.refill_at = rested(began);
        }
    }

    /// Updates the sample and adds `found`, unless a directory was replaced meanwhile: only the old
    /// sample can show whether the new directory is an old backup.
    fn renew_sample(&self, sample: &mut Sample, found: Sample, evaluated: &WatchedDirs) {
        let mut renewed = sample.clone();
        renewed.renew(&self.sync.paths);
        renewed.merge(&self.sync.paths, found);
        if evaluated.is_current() {
            *sample = renewed;
        }
    }

    /// Adds changed files to the sample before a receiver can fetch them. The record is updated
    /// only seconds later.
    pub(super) fn sample_writes(&self, changes: &mut Unrecorded, found: &[NoticedChange]) {
        let (mut sample, evaluated) = (Sample::default(), self.lock().evaluated.clone());
        for NoticedChange { path, .. } in found.iter().rev().take(SAMPLED_AT_ONCE) {
            if let Ok(meta) = fs::symlink_metadata(path) {
                sample.written(&self.sync.paths, path, &meta);
            }
        }
        self.renew_sample(&mut changes.written, sample, &evaluated);
    }

    /// The files at changed paths, the paths that explain a difference, and the number of files.
    fn examine<'p>(&self, paths: &'p BTreeMap<Arc<Path>, bool>) -> (Sample, Vec<&'p Path>, u32) {
        let (mut sample, mut logged, roots) = (Sample::default(), Vec::new(), &self.sync.paths);
        let (mut left, mut written) = (GATHERED_MAX, 0);
        for (path, tree) in paths {
            let found = fs::symlink_metadata(path).ok();
            let is_directory = found.as_ref().is_some_and(Metadata::is_dir);
            // A change to a directory's mode does not affect its contents.
            if *tree || !is_directory {
                logged.push(&**path);
                written += usize::from(*tree || found.as_ref().is_none_or(|it| is_fresh(path, it)));
            }
            found.iter().for_each(|meta| sample.written(roots, path, meta));
            if *tree && is_directory && left > 0 {
                self.walk(path, &mut |path, meta| {
                    sample.written(roots, path, meta);
                    left = left.saturating_sub(1);
                    left > 0
                });
            }
        }
        let files = written + GATHERED_MAX - left;
        (sample, logged, files as u32)
    }

    /// Walks all files and fills the sample. Files that changed between `since` and the start of
    /// the watch count as written.
    pub(super) fn survey(&self, since: Option<FileTime>) {
        // Ignore times in the future: old files have them if the clock is not set.
        let is_new = |at: Duration| {
            since.is_some_and(|since| at + TICK >= since.0) && at <= FileTime::now().0
        };
        let (mut sample, mut changed, roots) = (Sample::default(), Vec::new(), &self.sync.paths);
        if since.is_some_and(|since| since > FileTime::now()) {
            // The clock was set back: the times of the files do not show what has changed.
            changed.push(None);
        }
        for root in roots {
            // Receiving preserves the root's mtime, so a new one means a change by another program.
            if fs::metadata(root).is_ok_and(|meta| is_new(time(meta.mtime(), meta.mtime_nsec()))) {
                changed.push(None);
            }
            self.walk(root, &mut |path, meta| {
                sample.offer(roots, path, meta);
                if is_new(time(meta.ctime(), meta.ctime_nsec())) && changed.len() < GATHERED_MAX {
                    changed.push((!meta.is_dir()).then(|| path.to_owned()));
                }
                true
            });
        }
        let mut state = self.lock();
        let other_paths = self
            .recorder
            .with(|it| it.lacks_any_of(roots) && it.replica().integrity == Integrity::Complete);
        if !changed.is_empty() || other_paths {
            state.marks.changed();
        }
        let sound = state.suspect_since.is_none() && !state.closed;
        let evaluated = state.evaluated.clone();
        drop(state);
        if sound {
            self.recorder.update(|record| {
                changed.iter().flatten().for_each(|path| record.log.add(path));
                record.paths.clone_from(roots);
                self.renew_sample(&mut record.sample, sample, &evaluated);
            });
        }
    }

    /// Checks that the files still exist, if there is reason to doubt it. `replaced`: one of the
    /// directories was replaced. `changed`: their contents have just changed.
    pub(super) fn verify(&self, changes: &mut Unrecorded, replaced: bool, changed: bool) {
        let _verdict = lock(&self.verdict);
        let (now, since) = (Instant::now(), self.lock().suspect_since);
        if !replaced && since.is_none() {
            let is_due = now >= changes.verify_at;
            if is_due {
                changes.verify_at = now + LATER;
            }
            if !is_due || self.sources.problem().is_none() {
                return;
            }
        }
        if since.is_none() {
            let written = std::mem::take(&mut changes.written);
            self.recorder.update(|record| record.sample.merge(&self.sync.paths, written));
        }
        let is_stopped = self.lock().is_stopped;
        let (lost, lacks_files) = self.check_files(is_stopped);
        if replaced || changed && since.is_some() {
            changes.filled_at = Some(now);
        }
        let is_busy = changes.filled_at.is_some_and(|at| now - at < QUIET);
        // If no files were ever missing, further changes are normal writes by the services.
        let waits = since.map_or(lacks_files, |since| is_stopped || now - since < FILLING_MAX);
        let filling = !lost && is_busy && waits;
        if lost || filling {
            let mut state = self.lock();
            (state.suspect_since, state.filling) = (since.or(Some(now)), filling);
        }
        if filling {
            // Count this as a change, so that the group does not start on another copy meanwhile.
            self.lock().marks.changed();
            self.sources.accept_disks();
            return;
        }
        // Never mark a stopped group's copy as damaged: it would be refilled from a peer,
        // overwriting an administrator's restore.
        let damaged = lost && !is_stopped && since.is_some_and(|since| now - since >= SWAP);
        let was_damaged = self.recorder.replica().integrity == Integrity::Damaged;
        if damaged != was_damaged && (damaged || !lost) {
            self.recorder.update(|record| record.live.damaged = damaged);
        }
        if lost || !replaced && since.is_none() {
            return;
        }
        self.sources.accept_disks();
        let is_small = self.is_small();
        // The changes that led to this state were not observed.
        self.recorder.update(|record| {
            record.unseen_by.clone_from(&self.others);
            record.forget_log();
            record.log.replaced_on_purpose = lacks_files && !was_damaged;
        });
        // Resume sending only after the result has been recorded.
        let mut state = self.lock();
        (state.suspect_since, state.filling) = (None, false);
        if lacks_files || !was_damaged {
            changes.urgent = true;
            changes.lose();
            state.marks.changed();
        }
        state.lose();
        // Compare by content if affordable: a build may give all its files the same time.
        state.peers.values_mut().for_each(|peer| peer.by_content |= is_small);
    }

    /// Whether the files have vanished, and whether some of them are missing or older.
    pub(super) fn check_files(&self, is_stopped: bool) -> (bool, bool) {
        let (sample, replica) = self.recorder.with(|it| (it.sample.clone(), it.replica()));
        let finding = sample.verify(&self.sync.paths, true);
        // What a service writes does not repair a damaged copy.
        let is_damaged =
            replica.integrity == Integrity::Damaged && finding >= SampleResult::Emptied;
        let lacks_files = finding != SampleResult::Intact;
        (
            is_damaged || self.sources.replacement().has_vanished(lacks_files, is_stopped),
            lacks_files,
        )
    }

    /// Whether the files are small enough in total to be compared by content.
    fn is_small(&self) -> bool {
        let mut bytes = 0;
        for root in &self.sync.paths {
            self.walk(root, &mut |_, meta| {
                bytes = meta.len().saturating_add(bytes);
                bytes <= EXACT_MAX
            });
        }
        bytes <= EXACT_MAX
    }
}
