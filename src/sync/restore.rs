//! Restoration, on the owner, of what a node has lost when the owner's files replaced its own. What
//! that displaces is saved in its turn.
use super::apply::here;
use super::conflict_commands::{put_back, refuse_links};
use super::conflict_store::{ConflictStore, place_in};
use super::differences::{ChangedSide, FileDifference};
use super::known_versions::version;
use super::protocol::WirePath;
use super::requests::{
    QueryKind, QueryReply, RestoreScope, RestoreStep, SavedFile, SyncQuery, ask,
};
use super::rsync::{Lane, Rsync, RsyncError};
use super::ssh;
use super::subprocess::Halt;
use latido_api::SyncSettings;
use latido_api::report::Report;
use latido_config::FileSync;
use std::collections::BTreeMap;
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

/// What is done with each path, and the version that is restored.
type RestorePlan<'a> = BTreeMap<&'a Path, (RestoreStep, Option<&'a SavedFile>)>;

/// What to do about the files that another node has saved. `now`: this node's version of a file.
fn plan<'a>(
    (saved, differences): (&'a [SavedFile], &'a [FileDifference]),
    which: &RestoreScope,
    now: &dyn Fn(&Path) -> Option<u64>,
) -> RestorePlan<'a> {
    let named = |file: &SavedFile| match which {
        RestoreScope::Below(WirePath(path)) => {
            let place = || place_in(&file.batch.0, &file.path.0);
            file.path.0.starts_with(path) || place().starts_with(path)
        }
        RestoreScope::All | RestoreScope::Merge => !file.reviewed,
    };
    // Reviewed copies may be files that an earlier restore replaced.
    let any_new = saved.iter().any(|file| named(file) && !file.undo && !file.reviewed);
    let wanted = |file: &&SavedFile| named(file) && !(any_new && file.reviewed);
    // They come oldest first: the last version of each counts.
    let last = |undo: bool| -> BTreeMap<&Path, &SavedFile> {
        let files = saved.iter().filter(|file| file.undo == undo).filter(wanted);
        files.map(|file| (file.path.0.as_path(), file)).collect()
    };
    let (conflicts, undo, mut plan) = (last(false), last(true), RestorePlan::new());
    let sides: BTreeMap<&Path, &FileDifference> =
        differences.iter().map(|one| (one.path.0.as_path(), one)).collect();
    for (path, file) in conflicts {
        let here = now(path);
        let one_sided = sides.get(path).is_some_and(|it| {
            matches!(it.side, ChangedSide::Here | ChangedSide::LostThere) && it.version == here
        });
        let restored = *which != RestoreScope::Merge || here.is_none() || one_sided;
        plan.insert(
            path,
            (if restored { RestoreStep::Restore } else { RestoreStep::Both }, Some(file)),
        );
    }
    for (path, difference) in sides {
        let (here, file) = (now(path), undo.get(path).copied());
        let step = match (difference.side, which) {
            (_, RestoreScope::Below(_)) | (ChangedSide::Here | ChangedSide::LostThere, _) => {
                continue;
            }
            (ChangedSide::DeletedHere | ChangedSide::CreatedThere, _) if here.is_none() => continue,
            (ChangedSide::DeletedHere, RestoreScope::Merge) if here != difference.version => {
                RestoreStep::Both
            }
            (ChangedSide::DeletedHere, _) | (ChangedSide::CreatedThere, RestoreScope::All) => {
                RestoreStep::Delete
            }
            (ChangedSide::There, RestoreScope::All) if file.is_some() => RestoreStep::Restore,
            (ChangedSide::There, RestoreScope::All) => RestoreStep::Unsaved,
            (ChangedSide::There | ChangedSide::CreatedThere, RestoreScope::Merge) => continue,
        };
        plan.entry(path).or_insert((step, file));
    }
    plan
}

impl RestoreJob<'_> {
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
        let now = |path: &Path| Some(version(path, &self.found(path)?));
        let plan = plan((&saved, &differences), which, &now);
        // Delete first: those files may block the ones being restored.
        let (restored, others): (Vec<_>, Vec<_>) =
            plan.into_iter().partition(|(_, (step, _))| *step == RestoreStep::Restore && !dry);
        let deleted = others.iter().filter(|(_, (step, _))| *step == RestoreStep::Delete && !dry);
        self.delete(&deleted.map(|(path, _)| *path).collect::<Vec<_>>())?;
        others.iter().for_each(|(path, (step, _))| say(QueryReply::Step(*step, (*path).into())));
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_merge_takes_what_one_side_changed_and_keeping_a_node_takes_all_of_it() {
        let name = |name: &str| WirePath(Path::new("/www").join(name));
        let saved = |file: &str, undo| SavedFile {
            path: name(file),
            batch: WirePath("/kept/1".into()),
            at: 0.0,
            bytes: 1,
            why: String::new(),
            reviewed: false,
            undo,
        };
        let mut files =
            ["new", "edited", "both", "edited since"].map(|it| saved(it, false)).to_vec();
        files.push(saved("theirs", true));
        let differences = [
            ("edited", ChangedSide::Here, 1),
            ("edited since", ChangedSide::Here, 2),
            ("deleted", ChangedSide::DeletedHere, 1),
            ("theirs", ChangedSide::There, 1),
            ("too big", ChangedSide::There, 1),
            ("created", ChangedSide::CreatedThere, 1),
        ]
        .map(|(file, side, version)| FileDifference {
            path: name(file),
            side,
            version: Some(version),
        });
        let now = |path: &Path| (!path.ends_with("new")).then_some(1);
        let steps = |which: RestoreScope| -> Vec<String> {
            let plan = plan((&files, &differences), &which, &now);
            plan.iter().map(|(path, (step, _))| format!("{step:?} {}", path.display())).collect()
        };
        assert_eq!(
            steps(RestoreScope::Merge).join(", ").replace("/www/", ""),
            "Both both, Delete deleted, Restore edited, Both edited since, Restore new"
        );
        assert_eq!(
            steps(RestoreScope::All).join(", ").replace("/www/", ""),
            "Restore both, Delete created, Delete deleted, Restore edited, Restore edited since, \
             Restore new, Restore theirs, Unsaved too big"
        );
    }
}
