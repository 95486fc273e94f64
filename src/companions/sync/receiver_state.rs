//! The state of the local files relative to the owner's, and the next task.
use super::local_changes::LocalChanges;
use super::protocol::{Amount, ChangeBatch, CutSignal, ENTRIES_MAX, ReceiverReport, UsedAccount};
use super::rsync::RsyncError;
use latido_api::{SyncPeerReport, span_message};
use latido_core::replica::Replica;
use latido_core::time::Duration as Span;
use latido_messages::{Message, MessageTable, msg};
use latido_platform::backoff::Backoff;
use std::time::{Duration, Instant};

/// The owner sends a batch every 2 s. Its last one is outdated after this time.
const FRESH: Duration = Duration::from_secs(8);
/// The grace period before a failed connection is reported, since the group may be moving.
const GRACE_PERIOD: Duration = Duration::from_secs(10);
/// The back-off before the full comparison that follows a failure.
const AGAIN: Backoff = Backoff::millis(1000, 300_000);
/// If only some files failed, the retry delay is at most `comparison time * SHARE.0 + SHARE.1`.
const SHARE: (u32, Duration) = (20, Duration::from_secs(5));
/// The back-off between repairs of repeated local changes.
const REPAIRS: Backoff = Backoff::millis(250, 60_000);

/// The receiver's next task.
#[derive(Debug)]
pub(super) enum ReceiverTask {
    /// Nothing, for at most this time.
    Wait(Duration),
    /// Run a full comparison. If `true`, compare contents as well as sizes and times.
    Compare(bool),
    /// Apply the owner's changes.
    Follow,
    /// Revert local changes.
    Repair(LocalChanges),
}

/// The outcome of asking the owner for a cut: all changes that this node lacks at one moment.
#[derive(Debug, Default)]
pub(super) enum CutProgress {
    #[default]
    Pending,
    Stage(Box<ChangeBatch>),
    Commit,
    /// Changes may have been missed, so a comparison comes first.
    Overtaken,
}

/// The state of the local files.
pub(super) struct ReceiverState {
    owner: String,
    began: Instant,
    is_connected: bool,
    /// At least one full comparison has finished.
    is_complete: bool,
    /// When the last batch was received.
    heard: Option<Instant>,
    /// The time of the oldest missing change.
    oldest: Option<Instant>,
    files: u64,
    bytes: u64,
    /// The last batch had all remaining changes.
    last: bool,
    /// This copy's record once it has all announced changes, and the last reported record.
    reaches: Option<Replica>,
    reported: Option<Replica>,
    /// Counts of the events that require a comparison: all so far, those that the running
    /// comparison covers, and those that completed comparisons have covered.
    needs: u64,
    covers: u64,
    covered: u64,
    /// The owner has changes to ask for.
    is_due: bool,
    /// The latest request for a cut, and its answer.
    ticket: u64,
    cut: CutProgress,
    /// The accounts that own the owner's files.
    accounts: Vec<UsedAccount>,
    /// The local changes that wait, and the number of files being repaired.
    local: Option<LocalChanges>,
    repairing: u64,
    /// The earliest time for the next repair, and the current back-off.
    repair_at: Instant,
    repair_pause: Duration,
    /// The amount that the current comparison has yet to fetch.
    left: Amount,
    /// The numbers of the last batch that was staged, and of the last one committed.
    taken: u64,
    arrived: u64,
    /// Changes were skipped, so a comparison is required.
    needs_comparison: bool,
    /// Nothing can be fetched before the next comparison.
    blocked: bool,
    compare_at: Instant,
    by_content: bool,
    pause: Duration,
    /// When the last comparison began, and how long it took.
    comparing: Instant,
    compared: Duration,
    /// When the owner became unreachable, and why.
    unreached: Option<(Instant, Message)>,
    problem: Option<Message>,
    /// `problem` was caused by a lost connection.
    lost: bool,
    /// `problem` keeps all files from arriving, although the connection works.
    is_stuck: bool,
}

impl ReceiverState {
    pub(super) fn new(owner: &str) -> ReceiverState {
        let now = Instant::now();
        ReceiverState {
            owner: owner.to_owned(),
            began: now,
            is_connected: false,
            is_complete: false,
            heard: None,
            oldest: None,
            files: 0,
            bytes: 0,
            last: false,
            reaches: None,
            reported: None,
            needs: 1,
            covers: 0,
            covered: 0,
            is_due: false,
            ticket: 0,
            cut: CutProgress::Overtaken,
            accounts: Vec::new(),
            local: None,
            repairing: 0,
            repair_at: now,
            repair_pause: REPAIRS.first,
            left: Amount::default(),
            taken: 0,
            arrived: 0,
            needs_comparison: false,
            blocked: false,
            compare_at: now,
            by_content: false,
            pause: AGAIN.first,
            comparing: now,
            compared: Duration::ZERO,
            unreached: None,
            problem: None,
            lost: false,
            is_stuck: false,
        }
    }

    /// The owner has accepted a connection. Changes may have been missed before that.
    pub(super) fn connected(&mut self, now: Instant) {
        (self.is_connected, self.cut) = (true, CutProgress::Overtaken);
        self.unreached = None;
        (self.taken, self.arrived) = (0, 0);
        (self.needs_comparison, self.blocked) = (false, false);
        (self.reaches, self.reported) = (None, None);
        self.needs_comparison(now);
    }

    /// Forgets earlier comparisons, because the copy went back in time.
    pub(super) fn went_back(&mut self) {
        self.is_complete = false;
    }

    pub(super) fn needs_comparison(&mut self, at: Instant) {
        self.needs += 1;
        self.compare_at = self.compare_at.min(at);
    }

    pub(super) fn disconnected(&mut self, why: Message, now: Instant) {
        (self.is_connected, self.cut) = (false, CutProgress::Overtaken);
        let since = self.unreached.as_ref().map_or(now, |(since, _)| *since);
        self.unreached = Some((since, why));
    }

    /// Processes a batch from the owner.
    pub(super) fn heard(&mut self, mut batch: ChangeBatch, now: Instant) {
        self.heard = Some(now);
        let behind = Duration::from_millis(batch.behind_ms);
        self.oldest = (batch.behind_ms > 0).then(|| now.checked_sub(behind).unwrap_or(self.began));
        (self.last, self.reaches) = (batch.last, batch.reaches.or(self.reaches));
        (self.files, self.bytes) = (batch.files, batch.bytes);
        self.by_content |= batch.by_content;
        if batch.whole || batch.by_content {
            self.cut = CutProgress::Overtaken;
            self.needs_comparison(now);
        }
        if let Some(accounts) = batch.accounts.take() {
            self.accounts = accounts;
        }
        let awaits = |ticket| ticket == self.ticket && matches!(self.cut, CutProgress::Pending);
        match batch.signal {
            Some(CutSignal::Due) => self.is_due = true,
            Some(CutSignal::Commit(ticket)) if awaits(ticket) => self.cut = CutProgress::Commit,
            Some(CutSignal::Stage(ticket)) if awaits(ticket) => {
                self.taken = batch.number;
                self.cut = CutProgress::Stage(Box::new(batch));
            }
            _ => {}
        }
    }

    /// The ticket for a new request; `None`: a comparison comes first.
    pub(super) fn request_cut(&mut self) -> Option<u64> {
        (self.ticket, self.is_due) = (self.ticket + 1, false);
        (self.is_connected && matches!(self.cut, CutProgress::Pending)).then_some(self.ticket)
    }

    /// Takes the answer to that request.
    pub(super) fn cut_progress(&mut self) -> CutProgress {
        match self.cut {
            CutProgress::Overtaken => CutProgress::Overtaken,
            _ => std::mem::take(&mut self.cut),
        }
    }

    pub(super) fn next(&mut self, now: Instant) -> ReceiverTask {
        if !self.is_connected {
            return ReceiverTask::Wait(FRESH);
        }
        if now >= self.compare_at {
            return ReceiverTask::Compare(self.by_content);
        }
        if self.is_due && !self.needs_comparison {
            return ReceiverTask::Follow;
        }
        let repairs = self.local.is_some() && !self.blocked;
        if let Some(local) = self.local.take_if(|_| repairs && now >= self.repair_at) {
            let is_calm = now > self.repair_at + 4 * self.repair_pause;
            self.repair_pause =
                if is_calm { REPAIRS.first } else { REPAIRS.after(self.repair_pause) };
            (self.repair_at, self.repairing) = (now + self.repair_pause, local.paths.len() as u64);
            return ReceiverTask::Repair(local);
        }
        let until = if repairs { self.compare_at.min(self.repair_at) } else { self.compare_at };
        ReceiverTask::Wait(until - now)
    }

    /// Records local changes.
    pub(super) fn changed_locally(&mut self, mut local: LocalChanges, now: Instant) {
        if local.more {
            self.needs_comparison(now + self.compared.min(REPAIRS.longest));
        }
        if let Some(before) = self.local.take() {
            local.more |= before.more;
            local.paths.extend(before.paths.into_iter().take(ENTRIES_MAX));
        }
        // If the list of changes is incomplete, drop it: a full comparison repairs everything.
        self.repairing += u64::from(local.more && self.repairing == 0);
        self.local = Some(local).filter(|local| !local.more);
    }

    /// Whether a local change has yet to be repaired.
    fn needs_repair(&self) -> bool {
        self.local.is_some() || self.repairing > 0
    }

    /// Records that the local changes have been repaired.
    pub(super) fn repaired(&mut self) -> ReceiverReport {
        if self.covered == self.needs {
            self.repairing = 0;
        }
        self.committed()
    }

    /// The files that differ because of local changes.
    pub(super) fn deferred(&self) -> Amount {
        let by_hand = self.local.as_ref().map_or(0, |local| local.paths.len() as u64);
        Amount { files: by_hand + self.repairing, bytes: 0 }
    }

    /// This copy's record, if it has all announced changes.
    pub(super) fn reached(&self) -> Option<Replica> {
        let sound = self.covered == self.needs && !self.needs_comparison && self.problem.is_none();
        let has_all = self.deferred().files == 0;
        self.reaches.filter(|_| has_all && sound && !self.needs_repair())
    }

    /// Whether this has yet to be reported. It counts as reported from now on.
    pub(super) fn is_unreported(&mut self, reached: Replica) -> bool {
        self.reported.replace(reached) != Some(reached)
    }

    /// A report that repeats the last acknowledgement.
    pub(super) fn arrived(&self) -> ReceiverReport {
        ReceiverReport { done: self.arrived, ..ReceiverReport::default() }
    }

    /// Schedules an immediate retry of failed work.
    pub(super) fn retry(&mut self, now: Instant) {
        (self.compare_at, self.pause) = (now, AGAIN.first);
    }

    /// Schedules an immediate comparison by content.
    pub(super) fn compare_now(&mut self, now: Instant) {
        (self.compare_at, self.by_content) = (now, true);
    }

    /// Records the start of a comparison. A later failure requires another one.
    pub(super) fn comparing(&mut self, now: Instant) {
        (self.comparing, self.covers) = (now, self.needs);
        self.cut = CutProgress::Pending;
        (self.needs_comparison, self.blocked) = (false, false);
        // Postpone the next comparison indefinitely; a new request brings it forward.
        self.compare_at = now + Duration::from_secs(366 * 86_400);
    }

    /// Records how much the comparison has left to fetch.
    pub(super) fn progressed(&mut self, left: Amount) -> ReceiverReport {
        self.left = left;
        // Clear a connection error now, not after the comparison, which may take hours.
        let ended = self.problem.take_if(|_| self.lost && !self.needs_comparison);
        ReceiverReport { left, problem: ended.map(|_| String::new()), ..ReceiverReport::default() }
    }

    /// Records the end of a comparison, successful or not.
    pub(super) fn has_compared(&mut self, now: Instant) {
        self.compared = now - self.comparing;
    }

    /// The batches that were taken are committed.
    pub(super) fn committed(&mut self) -> ReceiverReport {
        if !self.needs_comparison && self.problem.is_none() {
            self.arrived = self.taken;
            if self.last && self.deferred().files == 0 {
                // Clear the backlog now: a takeover reports it, and the owner may die before
                // updating it.
                (self.oldest, self.files, self.bytes) = (None, 0, 0);
            }
        }
        ReceiverReport { done: self.arrived, ..ReceiverReport::default() }
    }

    /// Records a successful comparison: the files match the owner's as of its start.
    pub(super) fn compared(&mut self, now: Instant, full: Duration) -> ReceiverReport {
        self.left = Amount::default();
        if self.needs_comparison || self.is_connected && matches!(self.cut, CutProgress::Overtaken)
        {
            // Do not report this comparison: the owner would take it for the one that it awaits.
            self.compare_at = self.compare_at.min(now + self.pause);
            return ReceiverReport { done: self.arrived, ..ReceiverReport::default() };
        }
        self.compare_at = self.compare_at.min(now + full);
        (self.is_complete, self.covered) = (true, self.covers);
        if self.covered == self.needs {
            (self.repairing, self.by_content) = (0, false);
        }
        self.pause = AGAIN.first;
        self.problem = None;
        self.arrived = self.taken;
        let problem = Some(String::new());
        ReceiverReport { done: self.arrived, compared: true, problem, ..ReceiverReport::default() }
    }

    /// A task has failed, so a comparison is needed.
    pub(super) fn failed(&mut self, fault: &RsyncError, now: Instant) -> ReceiverReport {
        let (text, blocked) = match fault {
            RsyncError::Halted => return ReceiverReport::default(),
            RsyncError::All(text) | RsyncError::Lost(text) => (text, true),
            RsyncError::Some(text) => (text, false),
        };
        (self.needs_comparison, self.needs) = (true, self.needs + 1);
        self.blocked |= blocked;
        if !blocked {
            self.pause = self.pause.min(self.compared * SHARE.0 + SHARE.1);
        }
        self.compare_at = self.compare_at.min(now + self.pause);
        self.pause = AGAIN.after(self.pause);
        self.problem = Some(text.clone());
        self.lost = matches!(fault, RsyncError::Lost(_));
        self.is_stuck = matches!(fault, RsyncError::All(_));
        let mut messages = MessageTable::default();
        let problem = Some(messages.add(text));
        ReceiverReport { done: self.arrived, problem, messages, ..ReceiverReport::default() }
    }

    /// How far the local copy lags behind the owner's.
    fn age(&self, now: Instant) -> Duration {
        let since = match (self.is_complete, self.heard) {
            (false, _) | (_, None) => self.began,
            (true, Some(heard)) => {
                let is_fresh = self.is_connected && now - heard < FRESH;
                match self.oldest {
                    Some(oldest) => oldest,
                    None if is_fresh => now,
                    None => heard,
                }
            }
        };
        now.saturating_duration_since(since)
    }

    pub(super) fn report(&self, now: Instant) -> SyncPeerReport {
        SyncPeerReport {
            node: self.owner.clone(),
            connected: self.is_connected,
            complete: self.is_complete,
            lag_s: self.age(now).as_secs(),
            files: self.files.max(self.left.files).max(self.deferred().files),
            bytes: self.bytes.max(self.left.bytes).max(self.deferred().bytes),
        }
    }

    pub(super) fn problems(&self, now: Instant, has_numeric_ids: bool) -> Vec<Message> {
        let unreached = self.unreached.as_ref().filter(|(since, _)| now - *since >= GRACE_PERIOD);
        let owner = &self.owner;
        let unreached = unreached.map(|(_, why)| msg!(sync_not_receiving, owner, why));
        // While disconnected, hide a transfer error caused by that: the connection's own error
        // explains more.
        let problem = self.problem.clone().filter(|_| self.is_connected || !self.lost);
        unreached
            .into_iter()
            .chain(crate::accounts::mismatch(&self.accounts, owner, has_numeric_ids))
            .chain(problem)
            .collect()
    }

    pub(super) fn behind(&self, now: Instant, lag: Duration) -> Option<Message> {
        let age = self.age(now);
        if self.is_complete && age < lag {
            return None;
        }
        let age = span_message(Span::from_millis(age.as_secs().max(1) * 1000));
        let owner = &self.owner;
        let report = self.report(now);
        let text = match self.is_complete {
            true => msg!(sync_older, age, owner),
            false => msg!(sync_not_compared, age, owner),
        };
        Some(msg!(sync_behind, text, files = report.files, mib = report.bytes >> 20))
    }

    /// Whether the owner's changes arrive. A fault that stops them all ends that before `lag` does.
    pub(super) fn follows(&self, now: Instant, lag: Duration) -> bool {
        let is_stuck = self.is_stuck && self.problem.is_some();
        self.behind(now, lag).is_none() && !(is_stuck && self.report(now).files > 0)
    }

    /// Whether the first comparison is pending or in progress, and nothing is known to be wrong.
    pub(super) fn is_unverified(&self, now: Instant, lag: Duration) -> bool {
        let lacks_nothing = self.is_connected && self.report(now).files == 0;
        !self.is_complete && self.problem.is_none() && (lacks_nothing || self.age(now) < lag)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restarted_standby_is_only_unverified_until_something_is_known_to_be_wrong() {
        let (mut state, lag) = (ReceiverState::new("pi"), Duration::from_secs(60));
        let (now, late) = (Instant::now(), Instant::now() + 10 * lag);
        assert!(state.behind(now, lag).is_some() && state.is_unverified(now, lag));
        assert!(!state.is_unverified(late, lag), "the owner is not reached");
        state.connected(now);
        state.comparing(now);
        assert!(state.is_unverified(late, lag), "many files take long to compare");
        state.progressed(Amount { files: 9, bytes: 9 });
        assert!(!state.is_unverified(late, lag));
        let why = state.behind(late, lag).expect("behind");
        assert!(why.contains("9 files") && why.contains("`latido sync status`"), "{why}");
        state.failed(&RsyncError::All("full".into()), now);
        assert!(!state.is_unverified(now, lag));
    }

    #[test]
    fn a_comparison_of_an_earlier_connection_is_not_reported() {
        let (mut state, now) = (ReceiverState::new("pi"), Instant::now());
        state.connected(now);
        state.comparing(now);
        state.connected(now);
        assert!(!state.compared(now, FRESH).compared);
        assert!(matches!(state.next(now), ReceiverTask::Compare(_)));
        state.comparing(now);
        assert!(state.compared(now, FRESH).compared);
    }

    #[test]
    fn a_broken_connection_is_no_problem_once_files_come_again_but_a_full_disk_is() {
        let now = Instant::now();
        for (fault, stays) in
            [(RsyncError::Lost("broke".into()), 0), (RsyncError::All("full".into()), 1)]
        {
            let mut state = ReceiverState::new("pi");
            state.connected(now);
            state.failed(&fault, now);
            state.comparing(now);
            assert_eq!(state.problems(now, false).len(), 1);
            let progress_report = state.progressed(Amount { files: 9, bytes: 9 });
            assert_eq!(state.problems(now, false).len(), stays);
            assert_eq!(progress_report.problem.is_none(), stays == 1, "the owner shows the same");
        }
    }
}
