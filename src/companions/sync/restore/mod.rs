//! Restoration, on the owner, of what a node has lost when the owner's files replaced its own. The
//! files that a restore overwrites are saved too.
mod plan;
mod stage;
mod stopped_group;

pub(super) use stopped_group::{restart_if_interrupted, while_stopped};

use super::conflict_store::{ConflictStore, place_in};
use super::duplicate::LinkedCopies;
use super::known_versions::version;
use super::protocol::WirePath;
use super::requests::{
    QueryKind, QueryReply, RestoreScope, RestoreStep, SavedFile, SyncQuery, ask,
};
use super::rsync::{Rsync, RsyncError};
use super::subprocess::Halt;
use super::tree::found_among;
use super::{databases, ssh};
use latido_api::SyncSettings;
use latido_api::replica::{ChangeLog, hash_of};
use latido_api::report::Report;
use latido_config::FileSync;
use plan::{ServedFile, is_change, plan};
use stage::RestoreStage;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Component, Path, PathBuf};
use std::sync::Mutex;
use std::{fs, io};

/// Limits, in files and bytes, for each batch of a peer's files staged in the state directory.
const AT_ONCE: (usize, u64) = (1000, 64 << 20);

/// A restore operation.
pub(super) struct RestoreJob<'a> {
    pub(super) cluster: (&'a SyncSettings, &'a Report),
    pub(super) sync: &'a FileSync,
    /// The node that has the conflict copies, which may be the local node.
    pub(super) from: &'a str,
    /// Checks that this node still owns the group.
    pub(super) owns: &'a dyn Fn() -> Result<(), String>,
    /// The changes that this node has made since the copies were equal.
    pub(super) log: &'a ChangeLog,
}

impl RestoreJob<'_> {
    /// Whether a run would change any file. Fails as [`RestoreJob::run`] does.
    pub(super) fn changes_files(&self, which: &RestoreScope) -> Result<bool, String> {
        let mut changes = false;
        self.run(which, true, &mut |reply| {
            changes |= matches!(reply, QueryReply::Step(step, _) if is_change(step));
        })?;
        Ok(changes)
    }

    /// Reports each step, and performs it unless this is a `dry` run.
    ///
    /// # Errors
    /// The reason for the failure. No version is lost.
    pub(super) fn run(
        &self,
        which: &RestoreScope,
        dry: bool,
        send_reply: &mut dyn FnMut(QueryReply),
    ) -> Result<(), String> {
        let (mut saved, mut differences) = (Vec::new(), Vec::new());
        self.ask(QueryKind::Conflicts, &mut |answer| match answer {
            QueryReply::Saved(file) if self.is_copied(&file.path.0) => saved.push(file),
            QueryReply::Difference(one) if self.is_copied(&one.path.0) => differences.push(one),
            _ => {}
        })?;
        let now = |path: &Path| {
            let meta = found_among(&self.sync.paths, path)?;
            let is_database = databases::kind_of(path, &meta).is_some();
            Some(ServedFile { version: version(path, &meta), is_database })
        };
        let mut plan = plan((&saved, &differences), which, &now);
        let only_adds = *which == RestoreScope::Created;
        plan.retain(|path, _| !(only_adds && self.has_removed(path)));
        if !dry {
            let mut stage = RestoreStage::new(&self.sync.paths, only_adds);
            let deleted = plan.iter().filter(|(_, (step, _))| *step == RestoreStep::Delete);
            stage.deleted.extend(deleted.map(|(path, _)| path.clone()));
            let mut files = Vec::new();
            for (path, (step, file)) in plan.iter_mut().filter(|it| it.1.0 == RestoreStep::Restore)
            {
                match stage.make_room(path) {
                    true => files.extend(*file),
                    false => *step = RestoreStep::Both,
                }
            }
            self.restore(stage, files)?;
        }
        plan.into_iter()
            .for_each(|(path, (step, _))| send_reply(QueryReply::Step(step, WirePath(path))));
        Ok(())
    }

    /// Whether this node has deleted a missing file, or a directory above it.
    fn has_removed(&self, path: &Path) -> bool {
        let mut missing = path.ancestors().take_while(|it| it.symlink_metadata().is_err());
        missing.any(|it| self.log.paths.contains(&hash_of(it)))
    }

    fn restore(
        &self,
        mut stage: RestoreStage<'_>,
        mut files: Vec<&SavedFile>,
    ) -> Result<(), String> {
        files.sort_by_key(|file| &file.batch);
        let mut rest = &files[..];
        while let [first, ..] = rest {
            let mut bytes = 0;
            let fits = |file: &&&SavedFile| {
                bytes += file.bytes;
                file.batch == first.batch && bytes <= AT_ONCE.1
            };
            let count = rest.iter().take(AT_ONCE.0).take_while(fits).count().max(1);
            let (some, later) = rest.split_at(count);
            self.stage(&mut stage, &first.batch.0, some)?;
            rest = later;
        }
        (self.owns)()?;
        let store = ConflictStore::of(&self.cluster.0.place, self.sync);
        let why = format!("the files of {} were restored in its place", self.from);
        stage.commit(&store, why).map_err(|(path, error)| not_done(&path, &error))?;
        files.chunks(AT_ONCE.0).try_for_each(|some| {
            let places = some.iter().map(|it| WirePath(place_in(&it.batch.0, &it.path.0)));
            self.ask(QueryKind::Forget(places.collect()), &mut |_| {})
        })
    }

    fn ask(&self, what: QueryKind, each: &mut dyn FnMut(QueryReply)) -> Result<(), String> {
        ask(self.cluster, self.from, &SyncQuery { group: self.sync.group.clone(), what }, each)
    }

    /// Whether a path is synced. No other path may be written, whatever another node says.
    fn is_copied(&self, path: &Path) -> bool {
        let plain = !path.components().any(|part| part == Component::ParentDir);
        plain
            && self
                .sync
                .paths
                .iter()
                .any(|root| path.starts_with(root) && (path != root || !root.is_dir()))
    }

    /// Stages files of one batch.
    fn stage(
        &self,
        stage: &mut RestoreStage<'_>,
        batch: &Path,
        files: &[&SavedFile],
    ) -> Result<(), String> {
        (self.owns)()?;
        let settings = self.cluster.0;
        let fetched = settings.place.join(format!("fetched-{:?}", std::thread::current().id()));
        let source = if self.from == settings.node { batch } else { &fetched };
        let paths: Vec<&Path> = files.iter().map(|file| file.path.0.as_path()).collect();
        let done = if source == batch { Ok(()) } else { self.fetch(batch, &fetched, &paths) };
        let links = &mut LinkedCopies::default();
        let add = |path: &&Path| stage.add(source, path, links).map_err(|it| not_done(path, &it));
        let done = done.and_then(|()| paths.iter().try_for_each(add));
        let _ = fs::remove_dir_all(&fetched);
        done
    }

    /// Fetches files of the other node's batch into a directory that is laid out the same way.
    fn fetch(&self, batch: &Path, to: &Path, paths: &[&Path]) -> Result<(), String> {
        let (settings, report) = self.cluster;
        let words = ssh::words(settings, report, self.from)?;
        let _ = fs::remove_dir_all(to);
        let halt = fs::DirBuilder::new().mode(0o700).create(to).and_then(|()| Halt::new());
        let halt = halt.map_err(|error| not_done(to, &error))?;
        let (sync, owner, ssh) = (self.sync, self.from, &Mutex::new(words));
        let rsync = Rsync { sync, owner, ssh, halt: &halt, limits: Default::default() };
        let names: Vec<PathBuf> = paths.iter().map(|path| place_in(Path::new(""), path)).collect();
        match rsync.fetch_from(batch, to, &names) {
            Err(RsyncError::All(why) | RsyncError::Lost(why) | RsyncError::Some(why)) => {
                Err(why.into())
            }
            Ok(()) | Err(RsyncError::Halted) => Ok(()),
        }
    }
}

fn not_done(path: &Path, error: &io::Error) -> String {
    format!("{}: {error}; check that path, then run the command again", path.display())
}
