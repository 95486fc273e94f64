//! The steps of a commit. They are written down first, so that an interrupted commit is completed.
use crate::area::{StagingArea, keeping_time};
use crate::duplicate::{copy_apart, copy_metadata, flush_disk};
use crate::known_versions::version;
use crate::protocol::WirePath;
use crate::tree::{found_among, place_among};
use latido_config::{Durability, replace_file};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

const FILE: &str = "commit";
/// Maximum number of directories flushed one by one. Beyond it, the whole file system is flushed.
const FLUSHED_MAX: usize = 32;

/// One change to the served files. Repeating it changes nothing.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct CommitStep {
    pub(super) path: WirePath,
    /// The version to replace. A different version was written later and is left in place.
    pub(super) replaces: Option<u64>,
    /// Where the new version is staged; `None`: the path is deleted.
    pub(super) staged: Option<WirePath>,
}

/// The ordered steps of a commit: deletions (children first), then the rest (parents first).
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct CommitJournal {
    pub(super) steps: Vec<CommitStep>,
}

impl CommitJournal {
    /// Writes the journal to disk. The staged files must have been flushed already.
    pub(super) fn write(&self, area: &StagingArea) -> io::Result<()> {
        replace_file(&area.own.join(FILE), &serde_json::to_vec(self)?, 0o600, Durability::PowerCut)
    }

    /// Removes the journal, so that its steps are not applied to files staged later.
    pub(super) fn remove(area: &StagingArea) -> io::Result<()> {
        match fs::remove_file(area.own.join(FILE)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed.and_then(|()| File::open(&area.own)?.sync_all()),
        }
    }

    /// Performs all steps that it can. The error is the first one, with its path.
    pub(super) fn apply(&self, roots: &[PathBuf]) -> Result<(), (PathBuf, io::Error)> {
        let (mut directories, mut first) = (Vec::new(), Ok(()));
        for step in self.steps.iter().filter(|it| place_among(roots, &it.path.0).is_some()) {
            match step.apply(roots) {
                Ok(directory) => directories.extend(directory.map(|it| (&step.path.0, it))),
                Err(error) => first = first.and(Err((step.path.0.clone(), error))),
            }
        }
        // Set directory attributes last, because the steps change directory times. The next
        // comparison repairs a failure.
        for (path, (staged, meta)) in directories {
            let path = if roots.contains(path) { &path.join("") } else { path };
            let _ = copy_metadata(staged, path, &meta);
        }
        first
    }

    /// Returns when the steps are on the disk. A takeover waits for this.
    pub(super) fn flush(&self, areas: &[StagingArea]) -> io::Result<()> {
        let parents: BTreeSet<&Path> =
            self.steps.iter().filter_map(|it| it.path.0.parent()).collect();
        if parents.len() > FLUSHED_MAX {
            return areas.iter().try_for_each(|area| flush_disk(area.parent()));
        }
        let is_ours = |dir: &&Path| areas.iter().any(|area| dir.starts_with(&area.top));
        let open = |dir: &Path| File::open(dir.join("")).ok();
        parents.into_iter().filter(is_ours).filter_map(open).try_for_each(|dir| dir.sync_all())
    }
}

impl CommitStep {
    /// Returns the staged directory whose attributes have yet to be copied.
    fn apply(&self, roots: &[PathBuf]) -> io::Result<Option<(&Path, Metadata)>> {
        let (path, found) = (&self.path.0, found_among(roots, &self.path.0));
        let parent = path.parent().unwrap_or(path);
        let is_expected = |meta: &Metadata| Some(version(path, meta)) == self.replaces;
        let Some(WirePath(staged)) = &self.staged else {
            let Some(meta) = found.filter(is_expected) else { return Ok(None) };
            let remove =
                || if meta.is_dir() { fs::remove_dir(path) } else { fs::remove_file(path) };
            return match keeping_time(parent, remove) {
                // Keep a directory that still contains excluded files.
                Err(error) if error.kind() == ErrorKind::DirectoryNotEmpty => Ok(None),
                removed => removed.map(|()| None),
            };
        };
        let Ok(new) = fs::symlink_metadata(staged) else { return Ok(None) };
        let has_parent = || found_among(roots, parent).is_some_and(|it| it.is_dir());
        match found {
            Some(found) if found.is_dir() && new.is_dir() => {}
            Some(found) if !is_expected(&found) => return Err(ErrorKind::AlreadyExists.into()),
            None if !roots.contains(path) && !has_parent() => {
                return Err(ErrorKind::NotADirectory.into());
            }
            _ if new.is_dir() => fs::DirBuilder::new().mode(0o700).create(path)?,
            _ => move_file(staged, path)?,
        }
        Ok(new.is_dir().then_some((staged, new)))
    }
}

fn move_file(from: &Path, to: &Path) -> io::Result<()> {
    match fs::rename(from, to) {
        // Go through a copy beside the target: a btrfs subvolume has no staging area of its own.
        Err(error) if error.kind() == ErrorKind::CrossesDevices => {
            let beside = to.with_file_name(crate::area::OWN);
            let _ = fs::remove_file(&beside);
            copy_apart(from, &beside, &|| false)?;
            flush_disk(to.parent().unwrap_or(to))?;
            fs::rename(beside, to).and_then(|()| fs::remove_file(from))
        }
        moved => moved,
    }
}

/// Completes a commit that was interrupted, and discards whatever else is staged: a power cut may
/// have damaged that. Returns the outcome, if there was such a commit.
pub(crate) fn recover(roots: &[PathBuf]) -> Option<io::Result<()>> {
    let areas = StagingArea::existing(roots);
    let outcome = areas.iter().find_map(|area| {
        let text = fs::read(area.own.join(FILE)).ok()?;
        let complete = || {
            let journal: CommitJournal = serde_json::from_slice(&text)?;
            let mut staged = journal.steps.iter().filter_map(|step| step.staged.as_ref());
            if !staged.all(|it| areas.iter().any(|area| it.0.starts_with(&area.own))) {
                // A disk that the commit needs is missing.
                return Err(ErrorKind::NotFound.into());
            }
            journal.apply(roots).map_err(|(_, error)| error).and(journal.flush(&areas))
        };
        Some(complete().and(CommitJournal::remove(area)))
    });
    areas.iter().for_each(StagingArea::remove);
    outcome
}

#[cfg(test)]
mod stored;

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    /// `old` is deleted, the file `pack` becomes a directory, and `index` is replaced.
    fn interrupted_after(steps: usize) -> (TempDir, [PathBuf; 1]) {
        let dir = TempDir::new();
        let (area, roots) = (&StagingArea::of_directory(&dir)[0], [dir.to_path_buf()]);
        area.create().unwrap();
        fs::create_dir_all(area.staged(&dir.join("pack"))).unwrap();
        for name in ["old", "pack", "index"] {
            fs::write(dir.join(name), "before").unwrap();
        }
        for name in ["pack/new", "index"] {
            fs::write(area.staged(&dir.join(name)), "after").unwrap();
        }
        let step = |(name, installs): (&str, bool)| {
            let path = dir.join(name);
            let replaces = found_among(&roots, &path).map(|meta| version(&path, &meta));
            let staged = installs.then(|| WirePath(area.staged(&path)));
            CommitStep { path: WirePath(path), replaces, staged }
        };
        let all =
            [("pack", false), ("old", false), ("index", true), ("pack", true), ("pack/new", true)];
        let mut journal = CommitJournal { steps: all.map(step).to_vec() };
        journal.write(area).unwrap();
        journal.steps.truncate(steps);
        journal.apply(&roots).unwrap();
        (dir, roots)
    }

    #[test]
    fn a_commit_is_completed_wherever_it_was_interrupted() {
        for steps in 0..=5 {
            let (dir, roots) = interrupted_after(steps);
            recover(&roots).expect("a journal").unwrap();
            for name in ["index", "pack/new"] {
                assert_eq!(fs::read(dir.join(name)).unwrap(), b"after", "{steps}");
            }
            assert_eq!(fs::read_dir(&*dir).unwrap().count(), 2, "{steps}");
        }
    }

    #[test]
    fn what_was_written_after_the_interruption_stays() {
        let (dir, roots) = interrupted_after(0);
        ["old", "index"].iter().for_each(|name| fs::write(dir.join(name), "by hand").unwrap());
        assert!(recover(&roots).expect("a journal").is_err());
        for name in ["old", "index"] {
            assert_eq!(fs::read(dir.join(name)).unwrap(), b"by hand");
        }
    }
}
