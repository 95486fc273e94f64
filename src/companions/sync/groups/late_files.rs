//! The return of files that this node created as the owner, and had not sent when it failed. It has
//! saved them as conflict copies, and asks the present owner to restore them.
use super::{CONFLICT, SyncGroup, SyncGroups};
use crate::conflict_store::ConflictStore;
use crate::differences::{ChangedSide, Differences, FileDifference};
use crate::requests::{QueryKind, QueryReply, RestoreScope, RestoreStep, SyncQuery, ask};
use latido_api::report::{GroupReport, Report};
use latido_messages::msg;
use latido_platform::thread::{self, lock};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

const STACK: usize = 1 << 20;
/// The pause after a failed attempt, for each failure so far.
const PAUSE: Duration = Duration::from_secs(2);
/// After this many failures, the files count as conflicts. The attempts go on.
const FAILURES_MAX: u32 = 5;

/// The attempts to have the files restored.
#[derive(Default)]
pub(super) struct LateDelivery {
    is_running: bool,
    failures: u32,
    next_at: Option<Instant>,
}

impl LateDelivery {
    pub(super) fn has_failed(&self) -> bool {
        self.failures >= FAILURES_MAX
    }
}

impl SyncGroups {
    /// Starts an attempt if there are such files and an owner.
    pub(super) fn deliver_late_files(
        self: &Arc<Self>,
        part: &SyncGroup,
        group: &GroupReport,
        report: &Report,
    ) {
        let Some(owner) = group.owner.clone().filter(|_| lock(&part.counts).created > 0) else {
            return;
        };
        let mut delivery = lock(&part.delivery);
        if delivery.is_running || delivery.next_at.is_some_and(|at| Instant::now() < at) {
            return;
        }
        let (groups, name, report) = (self.clone(), group.name.clone(), report.clone());
        let attempt = move || {
            let Some(part) = groups.part(&name) else { return };
            let outcome = groups.deliver(part, &owner, &report);
            part.count_conflicts();
            let mut delivery = lock(&part.delivery);
            let failures = if outcome.is_ok() { 0 } else { delivery.failures + 1 };
            let next_at = Some(Instant::now() + PAUSE * failures.min(150));
            *delivery = LateDelivery { is_running: false, failures, next_at };
            if let (Err(why), FAILURES_MAX) = (outcome, failures) {
                groups.note(
                    &name,
                    Some(CONFLICT),
                    msg!(sync_late_files_failed, group = name, owner, why),
                );
            }
        };
        delivery.is_running = thread::start("late-files", STACK, attempt).is_ok();
    }

    fn deliver(&self, part: &SyncGroup, owner: &str, report: &Report) -> Result<(), String> {
        let (group, me) = (&part.sync.group, &self.settings.node);
        let differences = Differences::of(&part.place, &part.sync);
        let mut late = differences.read();
        late.retain(|it| it.side == ChangedSide::CreatedHere);
        let what =
            QueryKind::Restore { from: me.clone(), which: RestoreScope::Created, dry: false };
        let mut restored = BTreeSet::new();
        ask(
            (&self.settings, report),
            owner,
            &SyncQuery { group: group.clone(), what },
            &mut |reply| {
                if let QueryReply::Step(RestoreStep::Restore, path) = reply {
                    restored.insert(path.0);
                }
            },
        )?;
        if let Some(first) = restored.first() {
            self.note(
                group,
                None,
                msg!(sync_late_files_restored, group, files = restored.len(), node = me, first),
            );
        }
        let has_conflicts = ConflictStore::of(&part.place, &part.sync).unreviewed() > 0;
        let left = || late.iter().map(|it| &it.path.0).filter(|it| !restored.contains(*it));
        if let Some(first) = left().next().filter(|_| has_conflicts) {
            self.note(
                group,
                Some(CONFLICT),
                msg!(sync_saved_own, group, files = left().count(), owner, first),
            );
        }
        let is_comparing = part.recorder.with(|record| record.diverged);
        if !has_conflicts && !is_comparing && differences.count(ChangedSide::DeletedHere) == 0 {
            differences.clear();
            return Ok(());
        }
        let tried = late.into_iter().map(|it| FileDifference { side: ChangedSide::Here, ..it });
        differences.add(&Vec::from_iter(tried)).map_err(|error| error.to_string())
    }
}
