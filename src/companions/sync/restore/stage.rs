//! The changes of a restore, which are staged and then committed together. A restore that fails or
//! is interrupted changes all files or none.
use crate::area::StagingArea;
use crate::conflict_store::{ConflictStore, place_in};
use crate::duplicate::{LinkedCopies, copy_metadata, duplicate, flush_disk};
use crate::journal::{CommitJournal, CommitStep};
use crate::known_versions::version;
use crate::protocol::WirePath;
use crate::tree::{found_among, visit};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// The staged changes of a restore, discarded on drop.
pub(super) struct RestoreStage<'a> {
    roots: &'a [PathBuf],
    areas: Vec<StagingArea>,
    /// The service runs, so whatever it has put at a path meanwhile stays.
    only_adds: bool,
    pub(super) deleted: BTreeSet<PathBuf>,
    /// Where each path's new version waits.
    staged: BTreeMap<PathBuf, PathBuf>,
}

impl<'a> RestoreStage<'a> {
    pub(super) fn new(roots: &'a [PathBuf], only_adds: bool) -> RestoreStage<'a> {
        let areas = |root: &PathBuf| match root.is_dir() {
            false => vec![StagingArea::of_file(root)],
            true => StagingArea::of_directory(root),
        };
        let areas = roots.iter().flat_map(areas).collect();
        RestoreStage { roots, areas, only_adds, deleted: BTreeSet::new(), staged: BTreeMap::new() }
    }

    /// Returns false if, after the staged deletions, an ancestor is not a directory or `path`
    /// contains files. Marks empty directories at `path` for deletion.
    pub(super) fn make_room(&mut self, path: &Path) -> bool {
        let stays =
            |path: &Path| found_among(self.roots, path).filter(|_| !self.deleted.contains(path));
        let mut is_free = path.ancestors().skip(1).filter_map(stays).all(|it| it.is_dir());
        let mut below = Vec::new();
        if let Some(dir) = stays(path).filter(|it| it.is_dir()) {
            visit(path, &dir, &mut |path, meta| {
                is_free &= meta.is_dir() || self.deleted.contains(path);
                below.push(path.to_owned());
                is_free
            });
        }
        self.deleted.extend(below.into_iter().filter(|_| is_free));
        is_free
    }

    /// Stages `path` and its missing parents, copying from `BATCH/PATH`.
    pub(super) fn add(
        &mut self,
        batch: &Path,
        path: &Path,
        links: &mut LinkedCopies,
    ) -> io::Result<()> {
        let area = self.areas.iter().rev().find(|it| path.starts_with(&it.covers));
        let area = area.ok_or(ErrorKind::NotFound)?;
        let dir = area.staged(&area.top);
        area.create().and_then(|()| fs::create_dir_all(&dir))?;
        let is_missing = |above: &&Path| {
            above.starts_with(&area.root)
                && !found_among(self.roots, above).is_some_and(|it| it.is_dir())
        };
        for path in [path].into_iter().chain(path.ancestors().skip(1).take_while(is_missing)) {
            if self.staged.contains_key(path) {
                break;
            }
            let (from, to) = (place_in(batch, path), dir.join(self.staged.len().to_string()));
            match fs::symlink_metadata(&from)? {
                meta if meta.is_dir() => {
                    fs::create_dir(&to).and_then(|()| copy_metadata(&from, &to, &meta))?
                }
                _ => duplicate(&links.source(&from, &to), &to, &|| false)?,
            }
            self.staged.insert(path.to_owned(), to);
        }
        Ok(())
    }

    /// Saves what is displaced, and commits. The error has the path that has failed.
    pub(super) fn commit(
        self,
        store: &ConflictStore,
        why: String,
    ) -> Result<(), (PathBuf, io::Error)> {
        let Some(first) = self.areas.first() else { return Ok(()) };
        let (mut saved, mut journal) = (store.batch(why).reviewed(), CommitJournal::default());
        let mut work = || {
            let deletions = self.deleted.iter().rev().map(|path| (path, None));
            for (path, staged) in
                deletions.chain(self.staged.iter().map(|(path, it)| (path, Some(it))))
            {
                let found = found_among(self.roots, path).filter(|_| !self.only_adds);
                if found.as_ref().is_some_and(|it| !it.is_dir()) {
                    saved.put(path, &|| false).map_err(|error| (path.clone(), error.into()))?;
                }
                let (replaces, staged) =
                    (found.map(|it| version(path, &it)), staged.cloned().map(WirePath));
                journal.steps.push(CommitStep { path: path.as_path().into(), replaces, staged });
            }
            saved.flush().map_err(|error| (store.dir.clone(), error.into()))?;
            let failed = |error| (first.own.clone(), error);
            self.areas.iter().try_for_each(|area| flush_disk(area.parent())).map_err(failed)?;
            first.create().and_then(|()| journal.write(first)).map_err(failed)?;
            let applied = journal.apply(self.roots);
            applied
                .and(journal.flush(&self.areas).and(CommitJournal::remove(first)).map_err(failed))
        };
        let done = work();
        saved.settle(&|| false);
        done
    }
}

impl Drop for RestoreStage<'_> {
    fn drop(&mut self) {
        self.areas.iter().filter(|it| it.exists()).for_each(StagingArea::remove_entirely);
    }
}
