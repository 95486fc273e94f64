//! The companion's handlers for the requests of `latido sync`, which are defined in `requests.rs`.
use super::{SyncGroup, SyncGroups, SyncMode};
use crate::conflict_store::{
    ConflictStore, batches, recount, remove_with_parents, review, room_of, walk,
};
use crate::differences::Differences;
use crate::protocol::{HeldFiles, WirePath};
use crate::requests::{QueryKind, QueryReply, RestoreScope, SavedFile, SyncQuery};
use crate::restore::{RestoreJob, while_stopped};
use latido_api::Client;
use latido_api::replica::new_epoch;
use latido_core::replica::Replica;
use latido_platform::thread::lock;
use std::collections::BTreeSet;
use std::path::{Component, Path};
use std::time::Duration;

/// Maximum number of missing paths listed per node.
const PENDING_MAX: usize = 10_000;
/// How long a group stays stopped while restored files are sent to the peers.
const SENDING: Duration = Duration::from_secs(5);

impl SyncGroups {
    /// Answers a query from `node`, which may be the local node.
    ///
    /// # Errors
    /// The reason for the failure, with the remedy.
    pub(crate) fn answer(
        &self,
        node: &str,
        question: &SyncQuery,
        send_reply: &mut dyn FnMut(QueryReply),
    ) -> Result<(), String> {
        let (me, group) = (&self.settings.node, &question.group);
        let may = |part: &&SyncGroup| node == me || part.others.iter().any(|other| other == node);
        let Some(part) = self.part(group).filter(may) else {
            return Err(format!("{me} is not configured to send the files of {group} to {node}"));
        };
        match &question.what {
            QueryKind::Conflicts => part.list(send_reply),
            QueryKind::Held => send_reply(part.held()),
            QueryKind::Review => part.review()?,
            QueryKind::Confirm => part.confirm(),
            QueryKind::Choose(decisions) => self.choose(part, *decisions),
            QueryKind::Forget(places) => part.forget(places),
            QueryKind::Pending => {
                let outbox = part.outbox().ok_or_else(|| self.not_owner(part))?;
                for (node, path, bytes, age) in outbox.pending(PENDING_MAX) {
                    send_reply(QueryReply::Pending {
                        node,
                        path: WirePath(path),
                        bytes,
                        seconds: age.as_secs(),
                    });
                }
            }
            QueryKind::Restore { from, which, dry } => {
                self.restore(part, (from, which), *dry, send_reply)?
            }
        }
        part.count_conflicts();
        Ok(())
    }

    fn not_owner(&self, part: &SyncGroup) -> String {
        format!("{} no longer owns {}: try again", self.settings.node, part.sync.group)
    }

    /// Restores what the node `from` has lost.
    fn restore(
        &self,
        part: &SyncGroup,
        (from, which): (&str, &RestoreScope),
        dry: bool,
        send_reply: &mut dyn FnMut(QueryReply),
    ) -> Result<(), String> {
        let _alone = lock(&part.restoring);
        let (runtime, sync) = (&self.settings.runtime, &part.sync);
        let report = Client::connect(runtime).and_then(|mut it| it.status());
        let report = report.map_err(|error| error.to_string())?;
        // A group that a person is stopping must not be started afterwards.
        let is_wanted = report.groups.iter().any(|it| it.name == sync.group && !it.stopped_by_hand);
        let outbox = part.outbox().filter(|_| is_wanted).ok_or_else(|| self.not_owner(part))?;
        let owns = || if outbox.is_closed() { Err(self.not_owner(part)) } else { Ok(()) };
        let (cluster, log) = ((&self.settings, &report), &part.recorder.with(|it| it.log.clone()));
        let job = RestoreJob { cluster, sync, from, owns: &owns, log };
        if dry || !job.changes_files(which)? {
            return job.run(which, true, send_reply);
        }
        let mut work = || {
            let done = job.run(which, false, send_reply);
            // Flush to record the changes; otherwise this copy would not count as the newest.
            outbox.flush(SENDING, &|| false);
            done
        };
        match which {
            RestoreScope::Created => work(),
            _ => while_stopped(&self.settings, &sync.group, work),
        }
    }

    /// Makes this node's copy authoritative, at an administrator's request.
    fn choose(&self, part: &SyncGroup, decisions: u16) {
        let mut state = part.lock();
        part.recorder.update(|record| record.live.choices += 1);
        let choose = |replica: &mut Replica| replica.choose(new_epoch(), decisions);
        if let SyncMode::Sends(outbox, _) = &state.work {
            return outbox.accept(choose);
        }
        part.rest(&mut state);
        part.recorder.update(|record| {
            record.change(choose);
            record.unseen_by.clone_from(&part.others);
            record.sample.renew(&part.sync.paths);
        });
    }
}

impl SyncGroup {
    fn held(&self) -> QueryReply {
        match &self.lock().work {
            SyncMode::Receives(.., receiver) => {
                let comparing = self.recorder.with(|record| record.live.confirmed);
                QueryReply::Held { held: receiver.held(), comparing }
            }
            _ => QueryReply::Held { held: HeldFiles::default(), comparing: false },
        }
    }

    fn list(&self, send_reply: &mut dyn FnMut(QueryReply)) {
        let differences = Differences::of(&self.place, &self.sync);
        let conflicts = ConflictStore::of(&self.place, &self.sync);
        let partial = differences.is_partial();
        for (store, undo) in [(&conflicts, false), (&differences.store, true)] {
            for (batch, note) in batches(&store.dir) {
                walk(&batch, &mut |place, meta| {
                    let path = Path::new("/").join(place.strip_prefix(&batch).unwrap_or(place));
                    let (at, why, reviewed) = (note.at, note.why.clone(), note.reviewed.is_some());
                    let (path, batch, bytes) =
                        (WirePath(path), batch.as_path().into(), room_of(meta));
                    send_reply(QueryReply::Saved(SavedFile {
                        path,
                        batch,
                        at,
                        bytes,
                        why,
                        reviewed,
                        undo,
                        partial,
                    }));
                });
            }
        }
        differences.read().into_iter().for_each(|one| send_reply(QueryReply::Difference(one)));
        send_reply(self.held());
    }

    fn review(&self) -> Result<(), String> {
        for (batch, _) in batches(&ConflictStore::of(&self.place, &self.sync).dir) {
            let failed = |error| format!("{}: {error}: free disk space there", batch.display());
            review(&batch).map_err(failed)?;
        }
        Differences::of(&self.place, &self.sync).clear();
        Ok(())
    }

    fn confirm(&self) {
        if let SyncMode::Receives(.., receiver) = &self.lock().work {
            self.recorder.update(|record| record.live.confirmed = true);
            receiver.retry();
        }
    }

    fn forget(&self, places: &[WirePath]) {
        let (dir, mut changed) = (ConflictStore::of(&self.place, &self.sync).dir, BTreeSet::new());
        for WirePath(place) in places {
            let Ok(name) = place.strip_prefix(&dir) else { continue };
            let plain = name.components().all(|part| matches!(part, Component::Normal(_)));
            // A conflict copy may be a symlink: never remove files through it.
            let linked =
                place.ancestors().skip(1).take_while(|it| *it != dir).any(Path::is_symlink);
            if let Some(batch) = name.components().next().filter(|_| plain && !linked) {
                let batch = dir.join(batch);
                remove_with_parents(&batch, place);
                changed.insert(batch);
            }
        }
        // A failed count is repeated at the next start.
        changed.iter().for_each(|batch| _ = recount(batch));
    }
}
