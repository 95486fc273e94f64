//! Transfer of big files by a second rsync on a thread of its own, so that small ones do not wait.
use super::super::apply::Applier;
use super::super::known_versions::version;
use super::super::protocol::{BIG, ChangeBatch, ChangeEntry, EXACT_MAX, ReceiverReport};
use super::super::receiver_state::ReceiverState;
use super::super::rsync::{Lane, RsyncError};
use super::super::subprocess::Halt;
use super::{ReceiverShared, STACK};
use latido_messages::msg;
use latido_platform::thread::lock;
use rustix::fd::AsFd;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// Polling interval for the exit of the second thread.
const LOOK: Duration = Duration::from_millis(20);

/// The job of the second thread.
type FetchFn<'a> = &'a (dyn Fn(&Applier<'_>) -> Result<(), RsyncError> + Sync);

impl ReceiverShared {
    /// Fetches the big files listed in change batches.
    pub(super) fn fetch_deferred(&self, applier: &Applier<'_>) {
        let mut entries = applier.deferred.take();
        entries.sort_by(|one, other| one.path.cmp(&other.path));
        entries.dedup_by(|one, other| one.path == other.path);
        let reached = lock(&self.standing).fetches_big();
        let paths: Vec<PathBuf> = entries.iter().map(|entry| entry.path.0.clone()).collect();
        let exact = entries.iter().map(|entry| entry.bytes).sum::<u64>() <= EXACT_MAX;
        let done = self.beside(applier, &paths, &|big| big.take(&entries, exact));
        let version = |path: &PathBuf| Some(version(path, &std::fs::symlink_metadata(path).ok()?));
        let fetched = paths.iter().filter_map(version).filter(|it| self.known.has(*it)).collect();
        let good = |standing: &mut ReceiverState| ReceiverReport { fetched, ..standing.has_big() };
        let _ = self.conclude(applier, done, reached, good);
    }

    /// Fetches these paths in the background while this thread applies change batches. A batch that
    /// moves or removes one of them interrupts the transfer; partial data is not fetched again.
    pub(super) fn beside(
        &self,
        applier: &Applier<'_>,
        paths: &[PathBuf],
        fetch: FetchFn<'_>,
    ) -> Result<(), RsyncError> {
        let paths: BTreeSet<&Path> = paths.iter().map(PathBuf::as_path).collect();
        self.meddling.fetching(true);
        let done = loop {
            match self.attempt(applier, &paths, fetch) {
                (Err(RsyncError::Halted), Some(news)) => match self.take(applier, &news) {
                    Ok(()) | Err(RsyncError::Some(_)) => {}
                    failed => break failed,
                },
                (done, Some(news)) => break self.take(applier, &news).and(done),
                (done, None) => break done,
            }
        };
        self.meddling.fetching(false);
        done
    }

    /// Runs one attempt; returns its result and the batch that interrupted it, if any.
    fn attempt(
        &self,
        applier: &Applier<'_>,
        paths: &BTreeSet<&Path>,
        fetch: FetchFn<'_>,
    ) -> (Result<(), RsyncError>, Option<ChangeBatch>) {
        let failed = |error: std::io::Error| RsyncError::All(msg!(sync_no_thread, error));
        let halt = match Halt::new() {
            Ok(halt) => Arc::new(halt),
            Err(error) => return (Err(failed(error)), None),
        };
        *lock(&self.big) = Some(halt.clone());
        if self.halt.is_said() {
            halt.say();
        }
        std::thread::scope(|scope| {
            let thread = std::thread::Builder::new().name("sync-big".into()).stack_size(STACK);
            let thread = thread.spawn_scoped(scope, || {
                let done = fetch(&self.applier(Lane::Big, &halt));
                *lock(&self.big) = None;
                done
            });
            let thread = match thread {
                Ok(thread) => thread,
                Err(error) => {
                    *lock(&self.big) = None;
                    return (Err(failed(error)), None);
                }
            };
            let mut held = None;
            while !thread.is_finished() && !halt.is_said() {
                self.work.clear();
                let news = lock(&self.standing).take();
                match news {
                    Some(news) if news.entries.iter().any(|entry| disturbs(entry, paths)) => {
                        held = Some(news);
                        halt.say();
                    }
                    // A failure is recorded, and a later comparison repairs it.
                    Some(news) => _ = self.take(applier, &news),
                    None => self.halt.wait(Some(self.work.as_fd()), LOOK),
                }
            }
            (thread.join().unwrap_or(Err(RsyncError::Halted)), held)
        })
    }
}

/// Whether applying an entry would affect one of these files. A big file that has changed again is
/// just deferred again.
fn disturbs(entry: &ChangeEntry, paths: &BTreeSet<&Path>) -> bool {
    let covers = |path: &Path| paths.range(path..).next().is_some_and(|it| it.starts_with(path));
    let is_put_off = entry.bytes > BIG && entry.from.is_none();
    let is_mode = entry.directory && !entry.tree && entry.from.is_none();
    covers(&entry.path.0) && !is_put_off && !is_mode
        || entry.from.as_ref().is_some_and(|from| covers(&from.0))
}
