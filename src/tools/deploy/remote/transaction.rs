//! The changes that an agent has made to its machine, and how to undo them.
use super::agent::execute;
use super::{CarriedState, FileContents, RootedPath};
use latido_config::{Durability, NewFile};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Timeout of an undo command; longer than the unit's `TimeoutStopSec`.
pub(crate) const UNDO_SECONDS: u32 = 330;

enum UndoStep {
    RemoveDirectory(PathBuf),
    RemoveFile(PathBuf),
    /// Restores a file by renaming its backup, which works even on a full disk. The backup is
    /// locked for as long as the transaction lives.
    Restore {
        path: PathBuf,
        _lock: fs::File,
    },
    Run(Vec<String>),
    /// Puts a service's file back. A backup beside it could be loaded by the service.
    ServiceFile(RootedPath, CarriedState),
}

/// The steps that undo all changes since the last commit. Each file may be written only once per
/// transaction.
#[derive(Default)]
pub(crate) struct Transaction(Vec<UndoStep>);

fn backup_of(path: &Path) -> PathBuf {
    path.with_added_extension("latido-undo")
}

fn sync_directory(path: &Path) -> io::Result<()> {
    fs::File::open(latido_config::directory(path))?.sync_all()
}

/// Undoes the change of a file by a transaction that a power cut has ended. The other nodes have
/// rolled back meanwhile. Returns where the abandoned version is kept, if there was one.
///
/// # Errors
/// The old version cannot be put back.
pub fn undo_interrupted(path: &Path) -> io::Result<Option<PathBuf>> {
    let Ok(path) = fs::canonicalize(path) else { return Ok(None) };
    let Ok(backup) = fs::File::open(backup_of(&path)) else { return Ok(None) };
    if backup.try_lock().is_err() {
        return Ok(None);
    }
    let (old, new) = (backup.metadata()?, path.metadata()?);
    // The replacement was the last change to the old inode. A later edit is the administrator's.
    let is_edited = (new.mtime(), new.mtime_nsec()) > (old.ctime(), old.ctime_nsec());
    if is_edited || old.ino() == new.ino() {
        return fs::remove_file(backup_of(&path)).map(|()| None);
    }
    let abandoned = path.with_added_extension("interrupted");
    let _ = fs::remove_file(&abandoned);
    fs::hard_link(&path, &abandoned)?;
    fs::rename(backup_of(&path), &path)?;
    sync_directory(&path).map(|()| Some(abandoned))
}

impl Transaction {
    /// Replaces a file atomically, preserving its owner. If `path` is a symbolic link, its target
    /// is replaced.
    pub(super) fn write(&mut self, path: &str, file: &FileContents) -> Result<(), String> {
        let real = fs::canonicalize(path).unwrap_or_else(|_| path.into());
        self.replace(&real, file).map_err(|error| format!("cannot write {path}: {error}"))
    }

    fn replace(&mut self, path: &Path, file: &FileContents) -> io::Result<()> {
        let missing: Vec<_> = path.ancestors().skip(1).take_while(|dir| !dir.exists()).collect();
        for dir in missing.into_iter().rev() {
            fs::create_dir(dir)?;
            self.0.push(UndoStep::RemoveDirectory(dir.into()));
        }
        let new = NewFile::write(path, &file.bytes, file.mode)?;
        new.set_mode(file.mode)?;
        let Ok(old) = path.metadata() else {
            self.0.push(UndoStep::RemoveFile(path.into()));
            return new.replace(Durability::PowerCut);
        };
        // A power cut may have left a stale backup.
        let _ = fs::remove_file(backup_of(path));
        let lock = fs::File::open(path)?;
        lock.try_lock_shared()?;
        fs::hard_link(path, backup_of(path))?;
        self.0.push(UndoStep::Restore { path: path.into(), _lock: lock });
        new.replace(Durability::PowerCut)?;
        std::os::unix::fs::chown(path, Some(old.uid()), Some(old.gid()))
    }

    /// Replaces a service's file. With `keeps`, its present version is saved for the administrator.
    pub(super) fn carry(
        &mut self,
        place: &RootedPath,
        new: &CarriedState,
        keeps: bool,
    ) -> Result<(), String> {
        let old = place.read()?;
        old.file().filter(|_| keeps).map_or(Ok(()), |file| place.keep(file))?;
        if place.path.starts_with("/etc/systemd/") {
            let reload = latido_platform::systemd::command_line(&["daemon-reload"]);
            self.0.insert(0, UndoStep::Run(super::session::owned(&reload)));
        }
        self.0.push(UndoStep::ServiceFile(place.clone(), old));
        place.replace(new)
    }

    pub(super) fn on_rollback(&mut self, command: Vec<String>) {
        self.0.push(UndoStep::Run(command));
    }

    pub(crate) fn commit(&mut self) {
        for step in std::mem::take(&mut self.0) {
            if let UndoStep::Restore { path, .. } = &step {
                // On a disk that fails here, the next start fails to undo it too, and says so.
                let _ = fs::remove_file(backup_of(path)).and_then(|()| sync_directory(path));
            }
        }
    }

    /// Undoes everything, newest first. A failed step does not stop the others.
    pub(super) fn roll_back(&mut self) -> Result<(), String> {
        let mut failures = Vec::new();
        while let Some(step) = self.0.pop() {
            failures.extend(undo(&step).err());
        }
        match failures.is_empty() {
            true => Ok(()),
            false => Err(format!("the rollback is incomplete: {}", failures.join("; "))),
        }
    }
}

fn undo(step: &UndoStep) -> Result<(), String> {
    let (path, done) = match step {
        UndoStep::RemoveDirectory(path) => (path, fs::remove_dir(path)),
        UndoStep::RemoveFile(path) => (path, fs::remove_file(path)),
        UndoStep::Restore { path, .. } => (path, fs::rename(backup_of(path), path)),
        UndoStep::ServiceFile(place, old) => return place.replace(old),
        UndoStep::Run(words) => {
            let output = execute(words, &[], UNDO_SECONDS)?;
            return if output.success { Ok(()) } else { Err(output.text) };
        }
    };
    done.and_then(|()| sync_directory(path)).map_err(|error| format!("{}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    /// A directory with `real` and `link` to it, and a transaction that has written `link` and
    /// `new/deep/file`.
    fn changed() -> (TempDir, Transaction) {
        let (dir, mut changes) = (TempDir::new(), Transaction::default());
        fs::write(dir.join("real"), "old").expect("written");
        std::os::unix::fs::symlink("real", dir.join("link")).expect("linked");
        for name in ["link", "new/deep/file"] {
            let path = dir.join(name).display().to_string();
            changes.write(&path, &FileContents::new("new", 0o600)).expect("written");
        }
        (dir, changes)
    }

    fn state(dir: &TempDir) -> (String, usize) {
        assert!(dir.join("link").is_symlink());
        let text = fs::read_to_string(dir.join("real")).expect("read");
        (text, fs::read_dir(dir.join("")).expect("listed").count())
    }

    #[test]
    fn a_rollback_restores_files_even_after_a_failed_step() {
        let (dir, mut changes) = changed();
        changes.on_rollback(vec!["/bin/false".into()]);
        assert!(changes.roll_back().is_err());
        assert_eq!(state(&dir), ("old".into(), 2));
    }

    #[test]
    fn a_change_is_undone_once_its_transaction_has_died() {
        let (dir, changes) = changed();
        assert_eq!(undo_interrupted(&dir.join("link")).expect("looked"), None);
        drop(changes);
        let abandoned = undo_interrupted(&dir.join("link")).expect("undone").expect("kept");
        assert_eq!(state(&dir).0, "old");
        assert_eq!(fs::read_to_string(abandoned).expect("read"), "new");
    }

    #[test]
    fn an_edit_after_an_interrupted_change_stays() {
        let (dir, _) = changed();
        fs::write(dir.join("real"), "edited").expect("written");
        let later = dir.join("real").metadata().and_then(|it| it.modified()).expect("a time");
        let later = later + std::time::Duration::from_secs(1);
        fs::File::open(dir.join("real")).and_then(|it| it.set_modified(later)).expect("set");
        assert_eq!(undo_interrupted(&dir.join("link")).expect("looked"), None);
        assert_eq!(state(&dir), ("edited".into(), 3));
    }

    #[test]
    fn a_commit_is_final_and_leaves_no_backup() {
        let (dir, mut changes) = changed();
        changes.commit();
        assert_eq!(changes.roll_back(), Ok(()));
        assert_eq!(state(&dir), ("new".into(), 3));
    }
}
