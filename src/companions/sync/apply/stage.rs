//! The changes that have arrived and wait for their commit. They do not affect the served files.
//!
//! New versions lie in the staging areas. A file is linked there before it is fetched, so that
//! rsync transfers only what differs.
use super::is_same_file;
use crate::area::StagingArea;
use crate::duplicate::{copy_metadata, duplicate};
use crate::tree::{here, remove_all, visit};
use std::collections::BTreeMap;
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// Why a served path is removed. A staged version overrides the removal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RemovalCause {
    /// The owner has deleted it.
    Deleted,
    /// It is staged under its new name.
    Renamed,
}

/// Selects the served paths that an operation applies to.
pub(super) type PathFilter<'a> = &'a dyn Fn(&Path, &Metadata) -> bool;

/// The staged changes, identified by the full paths of the served files.
#[derive(Default)]
pub(super) struct Stage {
    pub(super) areas: Vec<StagingArea>,
    pub(super) removals: BTreeMap<PathBuf, RemovalCause>,
}

impl Stage {
    pub(super) fn area_of(&self, path: &Path) -> Option<&StagingArea> {
        self.areas.iter().rev().find(|area| path.starts_with(&area.covers))
    }

    /// The served version.
    pub(super) fn served(&self, path: &Path) -> Option<Metadata> {
        self.area_of(path).and_then(|area| here(&area.top, area.name(path)))
    }

    /// The staged version, and where it lies.
    pub(super) fn staged(&self, path: &Path) -> Option<(PathBuf, Metadata)> {
        let area = self.area_of(path)?;
        here(&area.staged(&area.top), area.name(path)).map(|meta| (area.staged(path), meta))
    }

    /// What is staged at and below a path, parents first.
    pub(super) fn staged_below(&self, path: &Path) -> Vec<PathBuf> {
        let mut all = Vec::new();
        for area in self.areas.iter().filter(|area| path.starts_with(&area.root)) {
            let top = area.staged(&area.top);
            let Some(meta) = here(&top, area.name(path)) else { continue };
            visit(&area.staged(path), &meta, &mut |place, _| {
                let name = place.strip_prefix(&top).unwrap_or(place);
                let path: PathBuf = area.top.join(name).components().collect();
                all.extend((self.area_of(&path) == Some(area)).then_some(path));
                true
            });
        }
        all
    }

    pub(super) fn unstage(&self, path: &Path) {
        self.staged(path).inspect(|(place, _)| remove_all(place));
    }

    /// Stages a directory and its parents, with the attributes of the served ones.
    pub(super) fn make_directory(area: &StagingArea, dir: &Path) -> io::Result<()> {
        let above: Vec<&Path> =
            dir.ancestors().take_while(|it| it.starts_with(&area.top)).collect();
        for dir in above.into_iter().rev() {
            let place = area.staged(dir);
            if !fs::symlink_metadata(&place).is_ok_and(|it| it.is_dir()) {
                fs::create_dir(&place)?;
                if let Some(meta) = here(&area.top, area.name(dir)).filter(Metadata::is_dir) {
                    // Ignore a failure: rsync sets the attributes again if the directory still
                    // exists.
                    let _ = copy_metadata(&dir.join(""), &place, &meta);
                }
            }
        }
        Ok(())
    }

    /// Stages `source` as rsync's basis for `path`. If this fails, the file is fetched in full.
    fn link(&self, source: &Path, path: &Path, given_up: &dyn Fn() -> bool) -> Option<()> {
        let area = self.area_of(path)?;
        Stage::make_directory(area, path.parent()?).ok()?;
        duplicate(source, &area.staged(path), given_up).ok()
    }

    /// Prepares a path for rsync.
    pub(super) fn add_basis(&self, path: &Path, given_up: &dyn Fn() -> bool) {
        // Skip a path staged for removal, or a renamed file would end up hard-linked to the new
        // file that takes its old name.
        let is_there = || self.served(path).is_some_and(|it| !it.is_dir());
        if !self.removals.contains_key(path) && is_there() && self.staged(path).is_none() {
            self.link(path, path, given_up);
        }
    }

    /// Forces a full fetch of a file with local hard links, which rsync would otherwise keep.
    pub(super) fn split_from_links(&mut self, path: &Path) {
        let Some(served) = self.served(path).filter(Metadata::is_file) else { return };
        let is_basis = self.staged(path).is_some_and(|(_, it)| is_same_file(&it, &served));
        if served.nlink() > 1 + u64::from(is_basis) {
            is_basis.then(|| self.unstage(path));
            self.removals.entry(path.to_owned()).or_insert(RemovalCause::Deleted);
        }
    }

    /// Stages the removal of the paths at and below `path` that `goes` selects. `is_copied` filters
    /// out excluded paths.
    pub(super) fn remove(
        &mut self,
        path: &Path,
        goes: &dyn Fn(&Path) -> bool,
        is_copied: PathFilter<'_>,
    ) {
        self.staged_below(path).iter().filter(|it| goes(it)).for_each(|it| self.unstage(it));
        let Some(meta) = self.served(path) else { return };
        visit(path, &meta, &mut |path, meta| {
            if is_copied(path, meta) && goes(path) {
                self.removals.entry(path.to_owned()).or_insert(RemovalCause::Deleted);
            }
            is_copied(path, meta)
        });
    }

    /// Stages what is at `from` under the name `to` too. It only saves a transfer: the caller has
    /// to remove `from`, and to fetch both.
    pub(super) fn repeat_rename(
        &mut self,
        (from, to): (&Path, &Path),
        may_move: PathFilter<'_>,
        given_up: &dyn Fn() -> bool,
    ) {
        let renamed = |path: &Path| -> PathBuf {
            to.join(path.strip_prefix(from).unwrap_or(Path::new(""))).components().collect()
        };
        let mut sources = BTreeMap::new();
        if let Some(meta) = self.served(from) {
            visit(from, &meta, &mut |path, meta| {
                let moves = may_move(path, meta) && !self.removals.contains_key(path);
                if moves && !meta.is_dir() {
                    sources.insert(path.to_owned(), path.to_owned());
                    self.removals.insert(path.to_owned(), RemovalCause::Renamed);
                }
                moves
            });
        }
        for path in self.staged_below(from) {
            let file = self.staged(&path).filter(|(_, meta)| !meta.is_dir());
            sources.extend(file.map(|(place, _)| (path, place)));
        }
        for (path, source) in sources.iter().take_while(|_| !given_up()) {
            self.unstage(&renamed(path));
            self.link(source, &renamed(path), given_up);
        }
    }

    /// Forgets all changes.
    pub(super) fn clear(&mut self) {
        self.removals.clear();
        self.areas.iter().for_each(StagingArea::discard_staged);
    }
}
