//! The thread that changes a receiver's files: it compares, follows the owner's news, repairs what
//! was changed by hand, and records how far the copy has got.
use super::super::apply::{Applier, CompareHooks};
use super::super::local_changes::LocalChanges;
use super::super::protocol::{Amount, ChangeBatch, ChangeEntry, EXACT_MAX, ReceiverReport};
use super::super::receiver_state::{ReceiverState, ReceiverTask};
use super::super::rsync::{Lane, Rsync, RsyncError, RsyncItem, clear_place};
use super::super::subprocess::Halt;
use super::ReceiverShared;
use latido_api::replica::{ChangeLog, SampleResult};
use latido_core::replica::{Integrity, Replica};
use latido_messages::msg;
use latido_platform::thread::lock;
use rustix::fd::AsFd;
use std::cell::{Cell, RefCell};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The owner's news of a change come within this time.
const NEWS: Duration = Duration::from_millis(600);

impl ReceiverShared {
    /// The thread itself.
    pub(super) fn work(&self) {
        let applier = self.applier(Lane::Small, &self.halt);
        while !self.halt.is_said() {
            self.work.clear();
            self.notice_meddling(&applier);
            let has_big = !applier.deferred.borrow().is_empty();
            let task = lock(&self.standing).next(has_big, Instant::now());
            match task {
                ReceiverTask::Wait(limit) => {
                    if let Some(reached) = self.record(&applier, None) {
                        self.report(ReceiverReport {
                            reached: Some(reached.generation),
                            ..self.done()
                        });
                    }
                    self.halt.wait(Some(self.work.as_fd()), limit);
                }
                ReceiverTask::Compare(exact) => self.compare(&applier, exact),
                ReceiverTask::Take(news) => _ = self.take(&applier, &news),
                ReceiverTask::Repair(meddled) => self.repair(&applier, &meddled),
                ReceiverTask::Big => self.fetch_deferred(&applier),
            }
        }
        if !*lock(&self.flushing) {
            self.sync.paths.iter().for_each(|root| clear_place(root));
        }
    }

    pub(super) fn applier<'a>(&'a self, lane: Lane, halt: &'a Halt) -> Applier<'a> {
        let (sync, owner, ssh) = (&self.sync, self.node.as_str(), &self.ssh);
        Applier {
            rsync: Rsync { sync, owner, ssh, halt, lane, limits: RefCell::default() },
            known: &self.known,
            shelf: &self.shelf,
            differences: &self.differences,
            recorder: &self.recorder,
            place: &self.place,
            told: &*self.told,
            doubt: &self.doubt,
            held: &self.held,
            sample: &self.sample,
            wary: Cell::new(false),
            by_content: Cell::new(false),
            deferred: RefCell::default(),
            overtaken: RefCell::default(),
            meddling: &self.meddling,
        }
    }

    /// What the owner has been told to have arrived.
    fn done(&self) -> ReceiverReport {
        lock(&self.standing).arrived()
    }

    /// Does what the news say, and tells the owner.
    pub(super) fn take(&self, applier: &Applier<'_>, news: &ChangeBatch) -> Result<(), RsyncError> {
        let put_off: u64 = news.entries.iter().filter_map(|entry| applier.puts_off(entry)).sum();
        let done = applier.take(&news.entries, news.size.saturating_sub(put_off) <= EXACT_MAX);
        self.meddling.done();
        self.conclude(applier, done, None, |standing| standing.took(news.number))
    }

    fn compare(&self, applier: &Applier<'_>, exact: bool) {
        let meddled = self.meddling.comparing(&self.halt);
        self.notice_meddling(applier);
        lock(&self.standing).comparing(Instant::now());
        // It finds these, too.
        applier.deferred.borrow_mut().clear();
        let done = applier.compare(exact, &mut Comparison { shared: self, applier });
        if done.is_ok() {
            self.meddling.mended(meddled);
            lock(&self.doubt).compared();
            self.recorder.update(|it| (it.diverged, it.live.confirmed) = (false, false));
            if self.shelf.unreviewed() == 0 && self.differences.undeleted() == 0 {
                self.differences.clear();
            }
        }
        lock(&self.standing).has_compared(Instant::now());
        let compared =
            |standing: &mut ReceiverState| standing.compared(Instant::now(), self.sync.full);
        let _ = self.conclude(applier, done, None, compared);
    }

    /// From the moment that a change by hand is noticed, this copy does not count as complete.
    fn notice_meddling(&self, applier: &Applier<'_>) {
        let Some(meddled) = self.meddling.take() else { return };
        let sample = self.recorder.with(|record| record.sample.clone());
        let finding = sample.verify(&self.sync.paths, false);
        self.recorder.update(|record| {
            record.live.damaged = finding >= SampleResult::Emptied;
            if !meddled.paths.is_empty() || finding == SampleResult::Altered {
                record.altered();
            }
        });
        let more = meddled.more || finding >= SampleResult::Emptied;
        lock(&self.standing).meddled(LocalChanges { more, ..meddled }, Instant::now());
        self.count_deferred(applier);
        self.report(self.done());
    }

    /// Makes what somebody has changed here the owner's again.
    fn repair(&self, applier: &Applier<'_>, meddled: &LocalChanges) {
        let entry = |path: &PathBuf| ChangeEntry {
            path: path.as_path().into(),
            // What was in a directory that is gone, or new, is not known.
            tree: !path.is_file(),
            ..ChangeEntry::default()
        };
        let done = applier.take(&meddled.paths.iter().map(entry).collect::<Vec<_>>(), true);
        self.meddling.done();
        if done.is_ok() {
            self.meddling.repaired(meddled);
        }
        let _ = self.conclude(applier, done, None, ReceiverState::repaired);
    }

    /// Notes the outcome, and tells the owner of it. `reached`: see [`record`](Self::record).
    pub(super) fn conclude(
        &self,
        applier: &Applier<'_>,
        done: Result<(), RsyncError>,
        reached: Option<Replica>,
        good: impl FnOnce(&mut ReceiverState) -> ReceiverReport,
    ) -> Result<(), RsyncError> {
        let done = done.and_then(|()| self.flush(applier));
        self.count_deferred(applier);
        let mut report = match &done {
            Err(RsyncError::Halted) => return done,
            Ok(()) => good(&mut lock(&self.standing)),
            Err(fault) => lock(&self.standing).failed(fault, Instant::now()),
        };
        self.record_sample(applier);
        report.reached = self.record(applier, reached).map(|replica| replica.generation);
        self.report(report);
        done
    }

    pub(super) fn count_deferred(&self, applier: &Applier<'_>) {
        let mut amount = Amount::default();
        let deferred = applier.deferred.borrow();
        deferred.iter().for_each(|entry| amount.add(Amount { files: 1, bytes: entry.bytes }));
        lock(&self.standing).put_off(amount);
    }

    /// Brings the record to the generation that the files have reached, and returns that if the
    /// owner has not heard of it. `earlier`: one that they had reached but for big files, which
    /// have arrived since.
    fn record(&self, applier: &Applier<'_>, earlier: Option<Replica>) -> Option<Replica> {
        self.notice_meddling(applier);
        let reached = lock(&self.standing).reached(earlier)?;
        let own = self.recorder.replica();
        let mut new = own;
        new.received(&reached);
        if new != own {
            if !reached.generation.contains(&own.generation) || self.halt.is_said() {
                return None;
            }
            self.recorder.update(|record| {
                record.change(|replica| {
                    replica.received(&reached);
                    replica.follows = true;
                });
                record.paths.clone_from(&self.sync.paths);
                record.log = ChangeLog::since(reached.generation);
            });
        }
        lock(&self.standing).is_unreported(reached).then_some(reached)
    }

    /// What the receiver itself has changed is no damage.
    fn record_sample(&self, applier: &Applier<'_>) {
        self.notice_meddling(applier);
        let (sample, roots) = (std::mem::take(&mut *lock(&self.sample)), &self.sync.paths);
        let is_own = !lock(&self.standing).is_meddled() && !self.halt.is_said();
        if is_own && self.recorder.replica().integrity != Integrity::Damaged {
            self.recorder.update(|record| {
                record.sample.renew(roots);
                record.sample.merge(roots, sample);
            });
        }
    }

    /// What is told to have arrived must outlive a power cut.
    fn flush(&self, applier: &Applier<'_>) -> Result<(), RsyncError> {
        *lock(&self.flushing) = true;
        let flushed = applier.flush();
        let mut flushing = lock(&self.flushing);
        // Whoever has stopped this does not wait any longer: from now on nothing may be changed.
        if self.halt.is_said() {
            return Err(RsyncError::Halted);
        }
        *flushing = false;
        flushed.map_err(|error| RsyncError::All(msg!(sync_flush_failed, error)))
    }

    /// Takes the news that wait. Files that fail keep no others from coming.
    fn take_waiting(&self, applier: &Applier<'_>) -> Result<(), RsyncError> {
        loop {
            let Some(news) = lock(&self.standing).take() else { break };
            match self.take(applier, &news) {
                Err(RsyncError::Some(_)) | Ok(()) => {}
                other => return other,
            }
        }
        if self.halt.is_said() { Err(RsyncError::Halted) } else { Ok(()) }
    }
}

/// A comparison that is under way.
struct Comparison<'a, 'b> {
    shared: &'a ReceiverShared,
    applier: &'a Applier<'b>,
}

impl CompareHooks for Comparison<'_, '_> {
    fn between(&mut self, left: Amount) -> Result<(), RsyncError> {
        let progress = lock(&self.shared.standing).progressed(left);
        self.shared.report(progress);
        self.shared.record_sample(self.applier);
        // What changes now is more urgent than what has differed for long.
        self.shared.take_waiting(self.applier)
    }

    fn overwrites(&mut self, doubtful: bool) {
        let shared = self.shared;
        if doubtful {
            // What the owner has only just deleted is explained by news that are under way.
            shared.halt.wait(None, NEWS);
        }
        let (owner, own) = (lock(&shared.doubt).owner, shared.recorder.replica());
        let is_newer = owner.is_some_and(|owner| !owner.generation.contains(&own.generation));
        if is_newer && own.integrity == Integrity::Damaged {
            let (group, node) = (&shared.sync.group, &shared.node);
            (shared.told)(&msg!(sync_newer_files_gone, group, node));
        }
        shared.recorder.update(|record| {
            let own = record.replica();
            let source = owner.unwrap_or(own);
            record.diverged |=
                own.integrity.is_whole() && !source.generation.contains(&own.generation);
            record.change(|replica| replica.overwrite(&source));
            record.live.watched_until = None;
        });
    }

    fn fetch_big(
        &mut self,
        root: &Path,
        items: &[RsyncItem],
        exact: bool,
    ) -> Result<(), RsyncError> {
        let paths: Vec<PathBuf> = items.iter().map(|item| root.join(&item.name)).collect();
        let wary = self.applier.wary.get();
        self.shared.beside(self.applier, &paths, &|big| {
            big.wary.set(wary);
            big.by_content.set(exact);
            big.settle(root, items, exact)
        })
    }
}
