//! Restoration, on the owner, of what a node has lost when the owner's files replaced its own. What
//! that displaces is saved in its turn.
mod plan;
mod stopped_group;

pub(super) use stopped_group::while_stopped;

use super::apply::here;
use super::conflict_commands::{put_back, refuse_links};
use super::conflict_store::{ConflictStore, place_in};
use super::known_versions::version;
use super::protocol::WirePath;
use super::requests::{
    QueryKind, QueryReply, RestoreScope, RestoreStep, SavedFile, SyncQuery, ask,
};
use super::rsync::{Lane, Rsync, RsyncError};
use super::subprocess::Halt;
use super::{databases, ssh};
use latido_api::SyncSettings;
use latido_api::report::Report;
use latido_config::FileSync;
use plan::{ServedFile, is_change, plan};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Component, Path, PathBuf};
use std::sync::Mutex;
use std::{fs, io};

/// Limits, in files and bytes, for each batch of a peer's files staged in the state directory.
const AT_ONCE: (usize, u64) = (1000, 64 << 20);

/// One restoration.
pub(super) struct RestoreJob<'a> {
    pub(super) cluster: (&'a SyncSettings, &'a Report),
    pub(super) sync: &'a FileSync,
    /// The node that has the conflict copies; it may be this one.
    pub(super) from: &'a str,
    /// Whether this node still has the group.
    pub(super) owns: &'a dyn Fn() -> Result<(), String>,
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
    /// The reason for the failure. The reported steps are complete, and no version is
    /// lost.
    pub(super) fn run(
        &self,
        which: &RestoreScope,
        dry: bool,
        say: &mut dyn FnMut(QueryReply),
    ) -> Result<(), String> {
        let (mut saved, mut differences) = (Vec::new(), Vec::new());
        self.ask(QueryKind::Conflicts, &mut |answer| match answer {
            QueryReply::Saved(file) if self.is_copied(&file.path.0) => saved.push(file),
            QueryReply::Difference(one) if self.is_copied(&one.path.0) => differences.push(one),
            _ => {}
        })?;
        let now = |path: &Path| {
            let meta = self.found(path)?;
            let is_database = databases::kind_of(path, &meta).is_some();
            Some(ServedFile { version: version(path, &meta), is_database })
        };
        let plan = plan((&saved, &differences), which, &now);
        // Delete first: those files may block the ones being restored.
        let (restored, others): (Vec<_>, Vec<_>) =
            plan.into_iter().partition(|(_, (step, _))| *step == RestoreStep::Restore && !dry);
        let deleted = others.iter().filter(|(_, (step, _))| *step == RestoreStep::Delete && !dry);
        self.delete(&deleted.map(|(path, _)| path.as_path()).collect::<Vec<_>>())?;
        others
            .iter()
            .for_each(|(path, (step, _))| say(QueryReply::Step(*step, path.as_path().into())));
        let files = restored.into_iter().filter_map(|(_, it)| it.1);
        let (mut files, clashes): (Vec<&SavedFile>, _) =
            files.partition(|file| self.has_room(&file.path.0));
        clashes.iter().for_each(|file| say(QueryReply::Step(RestoreStep::Both, file.path.clone())));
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
            self.restore(&first.batch.0, some)?;
            some.iter()
                .for_each(|file| say(QueryReply::Step(RestoreStep::Restore, file.path.clone())));
            rest = later;
        }
        Ok(())
    }

    fn ask(&self, what: QueryKind, each: &mut dyn FnMut(QueryReply)) -> Result<(), String> {
        ask(self.cluster, self.from, &SyncQuery { group: self.sync.group.clone(), what }, each)
    }

    /// Nothing is written outside the group's directories, whatever another node says.
    fn is_copied(&self, path: &Path) -> bool {
        let plain = !path.components().any(|part| part == Component::ParentDir);
        plain && self.sync.paths.iter().any(|root| path.starts_with(root) && path != root)
    }

    /// The metadata at a path. Symlinks below the group's directories are not followed: their
    /// target is not synced, or is a different file.
    fn found(&self, path: &Path) -> Option<fs::Metadata> {
        let mut roots = self.sync.paths.iter();
        roots.find_map(|root| here(root, path.strip_prefix(root).ok()?))
    }

    /// Whether a file can be created here: no parent is a file or symlink, and the path is not a
    /// directory with files. An empty directory is removed.
    fn has_room(&self, path: &Path) -> bool {
        let is_other = |above: &Path| self.found(above).is_some_and(|it| !it.is_dir());
        let is_dir = || self.found(path).is_some_and(|it| it.is_dir());
        !path.ancestors().skip(1).any(is_other)
            && (!is_dir() || refuse_links(path).is_ok() && remove_empty(path))
    }

    fn shelf(&self) -> ConflictStore {
        ConflictStore::of(&self.cluster.0.place, self.sync)
    }

    fn delete(&self, paths: &[&Path]) -> Result<(), String> {
        (self.owns)()?;
        let shelf = self.shelf();
        let mut batch = shelf.batch(format!("{} did not have it", self.from)).reviewed();
        let mut work = || -> Result<(), (&Path, io::Error)> {
            for path in paths {
                let saved = refuse_links(path.parent().unwrap_or(path))
                    .and_then(|()| Ok(batch.put(path, &|| false)?));
                saved.map_err(|error| (*path, error))?;
            }
            batch.flush().map_err(|refusal| (shelf.dir.as_path(), refusal.into()))?;
            paths.iter().try_for_each(|path| fs::remove_file(path).map_err(|error| (*path, error)))
        };
        let done = work().map_err(|(path, error)| not_done(path, &error));
        batch.settle(&|| false);
        done
    }

    /// Restores files of one batch.
    fn restore(&self, batch: &Path, files: &[&SavedFile]) -> Result<(), String> {
        (self.owns)()?;
        let settings = self.cluster.0;
        let fetched = settings.place.join(format!("fetched-{:?}", std::thread::current().id()));
        let source = if self.from == settings.node { batch } else { &fetched };
        let paths: Vec<&Path> = files.iter().map(|file| file.path.0.as_path()).collect();
        let done = if source == batch { Ok(()) } else { self.fetch(batch, &fetched, &paths) };
        let done = done.and_then(|()| (self.owns)()).and_then(|()| {
            put_back(&self.shelf(), source, &paths).map_err(|(path, error)| not_done(&path, &error))
        });
        let _ = fs::remove_dir_all(&fetched);
        done?;
        let places = paths.iter().map(|path| WirePath(place_in(batch, path))).collect();
        self.ask(QueryKind::Forget(places), &mut |_| {})
    }

    /// Fetches files of the other node's batch into a directory that is laid out the same way.
    fn fetch(&self, batch: &Path, to: &Path, paths: &[&Path]) -> Result<(), String> {
        let (settings, report) = self.cluster;
        let words = ssh::words(settings, self.from, &ssh::addresses(settings, report, self.from))?;
        let _ = fs::remove_dir_all(to);
        let halt = fs::DirBuilder::new().mode(0o700).create(to).and_then(|()| Halt::new());
        let halt = halt.map_err(|error| not_done(to, &error))?;
        let (sync, owner, ssh, lane) = (self.sync, self.from, &Mutex::new(words), Lane::Small);
        let rsync = Rsync { sync, owner, ssh, halt: &halt, lane, limits: Default::default() };
        let names: Vec<PathBuf> = paths.iter().map(|path| place_in(Path::new(""), path)).collect();
        match rsync.fetch_from(batch, to, &names) {
            Err(RsyncError::All(why) | RsyncError::Lost(why) | RsyncError::Some(why)) => {
                Err(why.into())
            }
            Ok(()) | Err(RsyncError::Halted) => Ok(()),
        }
    }
}

/// Removes a directory tree that contains no files. Returns whether it did.
fn remove_empty(dir: &Path) -> bool {
    let mut below = fs::read_dir(dir).into_iter().flatten().flatten();
    let is_dir = |entry: &fs::DirEntry| entry.file_type().is_ok_and(|kind| kind.is_dir());
    below.all(|entry| is_dir(&entry) && remove_empty(&entry.path())) && fs::remove_dir(dir).is_ok()
}

fn not_done(path: &Path, error: &io::Error) -> String {
    format!("{}: {error}; check that path, then run the command again", path.display())
}
