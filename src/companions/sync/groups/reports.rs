//! The per-second reports on each group's files, sent to the engine and saved in the record.
use super::{CONFLICT, DifferenceCounts, SyncGroup, SyncGroupState, SyncGroups, SyncMode};
use crate::conflict_store::ConflictStore;
use crate::differences::ChangedSide::{CreatedHere, DeletedHere};
use crate::differences::Differences;
use crate::receive::Receiver;
use latido_api::replica::SampleResult;
use latido_api::{ControlRequest, CopyReport, Order, SyncPeerReport, SyncReport, SyncRole};
use latido_config::format_duration;
use latido_core::replica::{Integrity, Replica};
use latido_messages::{Message, MessageTable, msg};
use latido_platform::thread::lock;

impl SyncGroups {
    /// Keeps the records up to date.
    pub(crate) fn update_records(&self) {
        for part in &self.parts {
            part.count_conflicts();
            let mut state = part.lock();
            let (follows, held) = match &state.work {
                SyncMode::Receives(.., receiver) => {
                    (receiver.follows(part.sync.lag), receiver.held().files > 0)
                }
                SyncMode::Sends(outbox, _) => {
                    outbox.record_shared();
                    (false, false)
                }
                SyncMode::Nothing | SyncMode::Hindered(_) => {
                    part.verify();
                    (false, false)
                }
            };
            part.change(|replica| replica.follows = follows && replica.integrity.is_whole());
            let problem = match &state.work {
                SyncMode::Receives(.., receiver) if held => receiver.problems().pop(),
                _ => None,
            };
            state.held_reported &= !follows;
            if let Some(problem) = problem.filter(|_| !state.held_reported) {
                let group = &part.sync.group;
                self.note(group, Some(CONFLICT), msg!(labelled, label = group, text = problem));
                state.held_reported = true;
            }
        }
    }

    /// The status of each group's files. `shared`: problems that affect all groups.
    pub(crate) fn reports(&self, shared: &[Message]) -> Vec<ControlRequest> {
        let report = |part: &SyncGroup| {
            let state = part.lock();
            let (role, peers, mut problems, behind) = match &state.work {
                SyncMode::Nothing => (SyncRole::Waits, Vec::new(), Vec::new(), part.old()),
                SyncMode::Hindered(why) => {
                    (SyncRole::Waits, Vec::new(), Vec::new(), Some(why.clone()))
                }
                SyncMode::Sends(outbox, _) => {
                    let (peers, mut problems) = (outbox.peers(), outbox.problems());
                    problems.extend(peers.iter().filter_map(|peer| part.lags(&state, peer)));
                    (SyncRole::Sends, peers, problems, None)
                }
                SyncMode::Receives(.., receiver) => {
                    // Just after a switchover, the previous owner has the same files as the new
                    // one.
                    let same = state.handed.is_some_and(|at| at.elapsed() < part.sync.lag);
                    let same = same && !receiver.state().complete;
                    let behind = receiver.behind(part.sync.lag).filter(|_| !same);
                    (SyncRole::Receives, vec![receiver.state()], receiver.problems(), behind)
                }
            };
            problems.extend(state.problems.iter().cloned().chain(part.recorder.problem()));
            let unverified = match &state.work {
                SyncMode::Nothing => true,
                SyncMode::Receives(.., receiver) => receiver.is_unverified(part.sync.lag),
                SyncMode::Hindered(_) | SyncMode::Sends(..) => false,
            };
            let mut messages = MessageTable::default();
            let sync = Some(SyncReport {
                group: part.sync.group.clone(),
                role: role.into(),
                peers,
                kept: ConflictStore::of(&part.place, &part.sync).files(),
                problems: messages.add_all(problems.iter().chain(shared)),
                unverified: unverified && behind.is_some(),
                behind: behind.map(|why| messages.add(&why)),
            });
            ControlRequest { sync, messages, ..ControlRequest::of(Order::Report) }.fitted()
        };
        self.parts.iter().map(report).collect()
    }
}

impl SyncGroup {
    /// Updates the record only if the value changes, because this is called often.
    fn change(&self, change: impl Fn(&mut Replica)) {
        let mut replica = self.recorder.replica();
        let before = replica;
        change(&mut replica);
        if replica != before {
            self.recorder.update(|record| record.change(&change));
        }
    }

    /// Saves the core's findings about this copy, so that they survive a restart or reboot.
    pub(super) fn learn(&self, own: &CopyReport, owns: bool) {
        self.change(|replica| {
            replica.sure = own.sure;
            replica.replicated |= own.replicated;
            replica.provisional &= !(own.sure && owns);
        });
    }

    /// Records whether there are conflict copies that nobody has reviewed.
    pub(super) fn count_conflicts(&self) {
        let unreviewed = ConflictStore::of(&self.place, &self.sync).unreviewed();
        let differences = Differences::of(&self.place, &self.sync);
        let (length, mut known) = (differences.length(), lock(&self.counts));
        if known.length != length {
            let [undeleted, created] = [DeletedHere, CreatedHere].map(|it| differences.count(it));
            *known = DifferenceCounts { length, undeleted, created };
        }
        let coming_back = if lock(&self.delivery).has_failed() { 0 } else { known.created };
        let conflicts = known.undeleted > 0 || unreviewed > coming_back;
        self.change(|replica| replica.conflicts = conflicts);
    }

    /// Checks whether the files have vanished or returned, while nothing watches them.
    fn verify(&self) {
        let (sample, serves, replica) = self.recorder.with(|record| {
            (record.sample.clone(), record.live.watched_until.is_some(), record.replica())
        });
        // Skip the check: services started under an earlier companion may still be writing.
        if serves {
            return;
        }
        let finding = sample.verify(&self.sync.paths, replica.last_owner);
        let damaged = finding >= SampleResult::Emptied;
        let altered = finding == SampleResult::Altered && replica.integrity == Integrity::Complete;
        if altered || damaged != (replica.integrity == Integrity::Damaged) {
            self.recorder.update(|record| {
                record.live.damaged = damaged;
                if altered {
                    record.altered();
                }
            });
        }
    }

    /// The problem to report if a live peer exceeds the allowed lag.
    fn lags(&self, state: &SyncGroupState, peer: &SyncPeerReport) -> Option<Message> {
        let (group, node, lag) = (&self.sync.group, &peer.node, self.sync.lag);
        let waited = state.sends_since.is_some_and(|since| since.elapsed() > lag);
        let lags = peer.lag_s > lag.as_secs() || !peer.complete && waited;
        (lags && state.heard.contains(node))
            .then(|| msg!(sync_peer_lags, group, node, lag = format_duration(lag)))
    }
}

/// Describes what was still missing here when the owner was lost.
pub(super) fn lacks(receiver: &Receiver, node: &str) -> Option<Message> {
    let known = receiver.state();
    if !known.complete {
        return Some(msg!(sync_started_uncompared, node));
    }
    match (known.lag_s, known.files) {
        (0, 0) => None,
        (lag, 0) => Some(msg!(sync_started_lagging, node, lag)),
        (lag, files) => {
            Some(msg!(sync_started_lacking, node, lag, files, kib = known.bytes.div_ceil(1024)))
        }
    }
}
