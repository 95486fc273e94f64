//! The thread that changes a receiver's files. Each of its tasks stages something, stages the
//! owner's further changes until they add up to one of its states, and commits that.
use super::ReceiverShared;
use crate::apply::{Applier, CompareHooks};
use crate::differences::ChangedSide;
use crate::local_changes::LocalChanges;
use crate::protocol::{Amount, ChangeBatch, ChangeEntry, CutRequest, ReceiverReport};
use crate::receiver_state::{CutProgress, ReceiverState, ReceiverTask};
use crate::rsync::{Rsync, RsyncError};
use latido_api::replica::{ChangeLog, SampleResult};
use latido_core::replica::{Integrity, Replica};
use latido_messages::{ids, msg};
use latido_platform::thread::lock;
use rustix::fd::AsFd;
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// The longest sleep while an answer to a request for a cut is pending.
const ANSWER_POLL: Duration = Duration::from_millis(600);

impl ReceiverShared {
    /// The thread's main loop.
    pub(super) fn work(&self) {
        self.copy.recorder.recover();
        let (sync, owner, ssh, halt) = (&self.sync, self.node.as_str(), &self.ssh, &self.halt);
        let rsync = Rsync { sync, owner, ssh, halt, limits: Default::default() };
        let applier = &mut Applier::new(rsync, &self.copy);
        while !self.halt.is_requested() {
            self.work.clear();
            self.notice_local_changes();
            let task = lock(&self.state).next(Instant::now());
            match task {
                ReceiverTask::Wait(limit) => {
                    if let Some(reached) = self.record() {
                        let reached = Some(reached.generation);
                        self.report(ReceiverReport { reached, ..self.arrived() });
                    }
                    self.halt.wait(Some(self.work.as_fd()), limit);
                }
                ReceiverTask::Compare(exact) => self.compare(applier, exact),
                ReceiverTask::Follow => {
                    let done = self.transact(applier, |_| Ok(()));
                    self.conclude(done, ReceiverState::committed);
                }
                ReceiverTask::Repair(changes) => self.repair(applier, &changes),
            }
        }
    }

    fn arrived(&self) -> ReceiverReport {
        lock(&self.state).arrived()
    }

    /// Stages what `first` does and then the owner's changes, and commits them.
    fn transact(
        &self,
        applier: &mut Applier<'_>,
        first: impl FnOnce(&mut Applier<'_>) -> Result<(), RsyncError>,
    ) -> Result<(), RsyncError> {
        let done = applier.begin().and_then(|()| first(applier)).and_then(|()| {
            let mut has_cut = false;
            while let Some(batch) = self.next_batch(has_cut)? {
                applier.stage(&batch.entries, batch.size)?;
                has_cut = true;
            }
            self.commit(applier)
        });
        if let Err(RsyncError::All(why)) = &done
            && (why.is(ids::sync_disk_full) || why.is(ids::sync_quota))
        {
            applier.discard();
        }
        done.and(applier.outcome())
    }

    /// The next batch to stage, or `None` if the stage may be committed. `has_cut`: nothing has
    /// been staged since the owner's last batch.
    fn next_batch(&self, has_cut: bool) -> Result<Option<ChangeBatch>, RsyncError> {
        let Some(ticket) = lock(&self.state).request_cut() else { return Err(RsyncError::Halted) };
        self.report(ReceiverReport {
            request: Some(CutRequest { ticket, has_cut }),
            ..self.arrived()
        });
        while !self.halt.is_requested() {
            self.work.clear();
            let progress = lock(&self.state).cut_progress();
            match progress {
                CutProgress::Pending => self.halt.wait(Some(self.work.as_fd()), ANSWER_POLL),
                CutProgress::Stage(batch) => return Ok(Some(*batch)),
                CutProgress::Commit => return Ok(None),
                CutProgress::Overtaken => break,
            }
        }
        Err(RsyncError::Halted)
    }

    fn commit(&self, applier: &mut Applier<'_>) -> Result<(), RsyncError> {
        self.flush(applier)?;
        self.notice_local_changes();
        let done = applier.commit();
        // Update the record at once, or a takeover would mistake the commit for manual changes.
        let (sample, roots) = (std::mem::take(&mut applier.sample), &self.sync.paths);
        if done.is_ok() && self.copy.recorder.replica().integrity != Integrity::Damaged {
            self.copy.recorder.update(|record| {
                record.sample.renew(roots);
                record.sample.merge(roots, sample);
            });
        }
        done
    }

    /// Flushes the staged files. A takeover does not wait for that.
    fn flush(&self, applier: &Applier<'_>) -> Result<(), RsyncError> {
        *lock(&self.flushing) = true;
        let flushed = applier.flush();
        let mut flushing = lock(&self.flushing);
        if self.halt.is_requested() {
            return Err(RsyncError::Halted);
        }
        *flushing = false;
        flushed.map_err(|error| RsyncError::All(msg!(sync_flush_failed, error)))
    }

    fn compare(&self, applier: &mut Applier<'_>, exact: bool) {
        let copy = &self.copy;
        let observed = copy.watcher.comparing(&self.halt);
        self.notice_local_changes();
        lock(&self.state).comparing(Instant::now());
        let done = self.transact(applier, |applier| applier.compare(exact, self));
        if done.is_ok() {
            copy.watcher.compared(observed);
            lock(&copy.trust).compared();
            copy.recorder.update(|it| (it.diverged, it.live.confirmed) = (false, false));
            if copy.conflicts.unreviewed() == 0
                && copy.differences.count(ChangedSide::DeletedHere) == 0
            {
                copy.differences.clear();
            }
        }
        lock(&self.state).has_compared(Instant::now());
        self.conclude(done, |state| state.compared(Instant::now(), self.sync.full));
    }

    /// Collects manual changes to the files. Once one is noticed, the copy counts as incomplete.
    fn notice_local_changes(&self) {
        let Some(changes) = self.copy.watcher.take() else { return };
        let sample = self.copy.recorder.with(|record| record.sample.clone());
        let finding = sample.verify(&self.sync.paths, false);
        self.copy.recorder.update(|record| {
            record.live.damaged = finding >= SampleResult::Emptied;
            if !changes.paths.is_empty() || finding == SampleResult::Altered {
                record.altered();
            }
        });
        let more = changes.more || finding >= SampleResult::Emptied;
        lock(&self.state).changed_locally(LocalChanges { more, ..changes }, Instant::now());
        self.report(self.arrived());
    }

    /// Reverts local changes.
    fn repair(&self, applier: &mut Applier<'_>, changes: &LocalChanges) {
        let entry = |path: &PathBuf| ChangeEntry {
            path: path.as_path().into(),
            // The contents of a deleted or new directory are unknown.
            tree: !path.is_file(),
            ..ChangeEntry::default()
        };
        let entries: Vec<ChangeEntry> = changes.paths.iter().map(entry).collect();
        let done = self.transact(applier, |applier| applier.stage(&entries, 0));
        if done.is_ok() {
            self.copy.watcher.repaired(changes);
        }
        self.conclude(done, ReceiverState::repaired);
    }

    /// Notes a task's outcome, and reports it to the owner.
    fn conclude(
        &self,
        done: Result<(), RsyncError>,
        good: impl FnOnce(&mut ReceiverState) -> ReceiverReport,
    ) {
        let mut report = match &done {
            Err(RsyncError::Halted) => return lock(&self.state).needs_comparison(Instant::now()),
            Ok(()) => good(&mut lock(&self.state)),
            Err(fault) => lock(&self.state).failed(fault, Instant::now()),
        };
        report.reached = self.record().map(|replica| replica.generation);
        self.report(report);
    }

    /// Brings the record to the generation that the files have reached, and returns that if it has
    /// not been reported.
    fn record(&self) -> Option<Replica> {
        self.notice_local_changes();
        let reached = lock(&self.state).reached()?;
        let own = self.copy.recorder.replica();
        let mut new = own;
        new.received(&reached);
        let shared = lock(&self.copy.trust).shared.map(|it| it.common(&reached.generation));
        let before = self.copy.recorder.history();
        let shared = shared.unwrap_or(before.shared);
        if new != own || (shared, reached.generation) != (before.shared, before.exchanged) {
            if !reached.generation.contains(&own.generation) || self.halt.is_requested() {
                return None;
            }
            self.copy.recorder.update(|record| {
                record.change(|replica| {
                    replica.received(&reached);
                    replica.follows = true;
                });
                record.paths.clone_from(&self.sync.paths);
                record.log = ChangeLog::since(reached.generation);
                (record.shared, record.live.exchanged) = (shared, Some(reached.generation));
            });
        }
        lock(&self.state).is_unreported(reached).then_some(reached)
    }
}

impl CompareHooks for ReceiverShared {
    fn progress(&self, left: Amount) {
        let progress = lock(&self.state).progressed(left);
        self.report(progress);
    }

    fn overwrites(&self) {
        let copy = &self.copy;
        let (owner, own) = (lock(&copy.trust).owner, copy.recorder.replica());
        let is_newer = owner.is_some_and(|owner| !owner.generation.contains(&own.generation));
        if is_newer && own.integrity == Integrity::Damaged {
            (copy.notify)(&msg!(sync_newer_files_gone, group = self.sync.group, node = self.node));
        }
        if matches!(own.integrity, Integrity::Damaged | Integrity::Foreign) {
            // If this fails, so does saving the conflict copies, and that is reported.
            let _ = copy.differences.mark_partial();
        }
        copy.recorder.update(|record| {
            let own = record.replica();
            let source = owner.unwrap_or(own);
            record.diverged |=
                own.integrity.is_whole() && !source.generation.contains(&own.generation);
            record.change(|replica| replica.overwrite(&source));
            record.live.watched_until = None;
        });
    }

    fn commit_early(&self, applier: &mut Applier<'_>) -> Result<(), RsyncError> {
        self.commit(applier)
    }
}
