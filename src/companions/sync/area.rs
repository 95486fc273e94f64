//! Latido's own directory on each disk of a standby, where incoming files wait for their commit. A
//! rename does not cross file systems.
use super::conflict_store::{place_in, walk};
use latido_platform::changes::disks_below;
use latido_platform::thread;
use std::ffi::OsStr;
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// Its name. It is never copied.
pub(super) const OWN: &str = ".latido-sync";
/// Its subdirectories: what rsync is writing, what rsync can resume, and what has arrived.
const TEMPORARY: &str = "new";
pub(super) const PARTIAL: &str = "begun";
const STAGED: &str = "staged";
/// The subdirectory for files that are being deleted in the background.
const TRASH: &str = "trash";
/// The most staged files that are deleted synchronously, while a takeover waits.
const DELETED_AT_ONCE: usize = 1000;
const STACK: usize = 256 << 10;
/// Stored data: where release 0.2.0 wrote big files, which may still be there.
const FORMER: &str = "big";
/// A smaller file is fetched again rather than resumed.
const RESUMED_MIN: u64 = 1 << 20;

/// The staging directory on one file system.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct StagingArea {
    /// The subtree that it serves: `root`, or a mount point below it.
    pub(super) covers: PathBuf,
    /// One of the `paths`.
    pub(super) root: PathBuf,
    /// The directory that rsync's names are relative to: `root`, or the parent of a single file.
    pub(super) top: PathBuf,
    pub(super) own: PathBuf,
}

impl StagingArea {
    /// The staging areas for a directory in `paths`: its own, then one per mount below it.
    pub(super) fn of_directory(root: &Path) -> Vec<StagingArea> {
        let real = fs::canonicalize(root).unwrap_or_default();
        let named = |disk: PathBuf| Some(root.join(disk.strip_prefix(&real).ok()?));
        let disks = disks_below(root).into_iter().filter(|it| it.is_dir()).filter_map(named);
        let area = |covers: PathBuf| StagingArea {
            own: covers.join(OWN),
            covers,
            root: root.into(),
            top: root.into(),
        };
        [root.to_owned()].into_iter().chain(disks).map(area).collect()
    }

    /// The staging area for a single file in `paths`.
    pub(super) fn of_file(root: &Path) -> StagingArea {
        let top = root.parent().unwrap_or(root).to_owned();
        let name = [OWN.as_ref(), root.file_name().unwrap_or_default()].join(OsStr::new("-"));
        StagingArea { covers: root.into(), root: root.into(), own: top.join(name), top }
    }

    /// The staging areas that exist on disk, possibly from an earlier process.
    pub(super) fn existing(roots: &[PathBuf]) -> Vec<StagingArea> {
        let both =
            |root: &PathBuf| Self::of_directory(root).into_iter().chain([Self::of_file(root)]);
        roots.iter().flat_map(both).filter(StagingArea::exists).collect()
    }

    /// Whether it exists and we own it. Anyone with write access to its parent could replace it.
    pub(super) fn exists(&self) -> bool {
        let is_ours = |it: &Metadata| it.uid() == rustix::process::geteuid().as_raw();
        fs::symlink_metadata(&self.own).is_ok_and(|it| it.is_dir() && is_ours(&it))
    }

    pub(super) fn is_for_a_file(&self) -> bool {
        self.root != self.top
    }

    /// The directory that contains the staging area.
    pub(super) fn parent(&self) -> &Path {
        self.own.parent().unwrap_or(&self.own)
    }

    pub(super) fn temporary(&self) -> PathBuf {
        self.own.join(TEMPORARY)
    }

    /// A path's name below `top`.
    pub(super) fn name<'p>(&self, path: &'p Path) -> &'p Path {
        path.strip_prefix(&self.top).unwrap_or(path)
    }

    /// Where a path's new version waits.
    pub(super) fn staged(&self, path: &Path) -> PathBuf {
        place_in(&self.own.join(STAGED), self.name(path)).components().collect()
    }

    /// Creates it, and keeps what can be resumed of an interrupted transfer.
    pub(super) fn create(&self) -> io::Result<()> {
        fs::create_dir_all(self.parent())?;
        if !self.exists() {
            keeping_time(self.parent(), || {
                let _ = fs::remove_dir_all(&self.own);
                fs::DirBuilder::new().mode(0o700).create(&self.own)
            })?;
        }
        for dir in [TEMPORARY, PARTIAL] {
            fs::DirBuilder::new().recursive(true).mode(0o700).create(self.own.join(dir))?;
        }
        self.empty(TEMPORARY);
        Ok(())
    }

    /// Empties a subdirectory. Big files become partial ones, which rsync verifies when it resumes.
    fn empty(&self, dir: &str) {
        let suffix = if dir == STAGED { 0 } else { ".XXXXXX".len() };
        walk(&self.own.join(dir), &mut |path, meta| {
            let name = path.file_name().unwrap_or_default().as_bytes();
            let name = OsStr::from_bytes(&name[..name.len().saturating_sub(suffix)]);
            let is_worth = meta.is_file() && meta.nlink() == 1 && meta.len() >= RESUMED_MIN;
            if !is_worth || fs::rename(path, self.own.join(PARTIAL).join(name)).is_err() {
                let _ = fs::remove_file(path);
            }
        });
    }

    /// Discards what is staged.
    pub(super) fn discard_staged(&self) {
        self.empty(STAGED);
        let _ = fs::remove_dir_all(self.own.join(STAGED));
    }

    /// Discards the partial files.
    pub(super) fn discard_partial(&self) {
        walk(&self.own.join(PARTIAL), &mut |path, _| _ = fs::remove_file(path));
    }

    /// Removes the staging area, unless it holds partial files that can be resumed.
    pub(super) fn remove(&self) {
        let (staged, trash) = (self.own.join(STAGED), self.own.join(TRASH));
        if has_more_than(&staged, DELETED_AT_ONCE) {
            let _ = fs::rename(staged, &trash);
        }
        if trash.exists() {
            let _ = thread::start("sync-trash", STACK, move || _ = fs::remove_dir_all(trash));
        }
        self.discard_staged();
        for dir in [TEMPORARY, FORMER] {
            self.empty(dir);
            let _ = fs::remove_dir(self.own.join(dir));
        }
        let _ = fs::remove_dir(self.own.join(PARTIAL));
        let _ = keeping_time(self.parent(), || fs::remove_dir(&self.own));
    }

    /// Removes it with its partial files.
    pub(super) fn remove_entirely(&self) {
        self.remove();
        self.discard_partial();
        self.remove();
    }

    /// The free bytes of its disk.
    pub(super) fn free(&self) -> u64 {
        let disk = rustix::fs::statvfs(self.parent()).ok().filter(|it| it.f_blocks > 0);
        disk.map_or(u64::MAX, |it| it.f_bavail.saturating_mul(it.f_frsize))
    }

    /// Whether the file system ignores case or permissions, as FAT does. The area must exist.
    pub(super) fn is_lossy(&self) -> bool {
        let mode = fs::metadata(self.temporary()).map(|it| it.permissions().mode() & 0o777);
        mode.is_ok_and(|mode| mode != 0o700) || self.own.join(TEMPORARY.to_uppercase()).exists()
    }
}

fn has_more_than(dir: &Path, entries: usize) -> bool {
    let (mut open, mut count) = (vec![dir.to_owned()], 0);
    while let Some(dir) = open.pop().filter(|_| count <= entries) {
        for entry in fs::read_dir(dir).into_iter().flatten().flatten().take(entries + 1) {
            open.extend(entry.file_type().is_ok_and(|it| it.is_dir()).then(|| entry.path()));
            count += 1;
        }
    }
    count > entries
}

/// The types of FAT and exFAT.
pub(super) const FAT: [u32; 2] = [0x4d44, 0x2011_bab0];

/// The type of a path's file system (statfs(2)).
pub(super) fn file_system_of(path: &Path) -> Option<u32> {
    rustix::fs::statfs(path).ok().map(|it| it.f_type as u32)
}

/// Changes a directory's entries without changing its modification time, which is the owner's.
pub(super) fn keeping_time(dir: &Path, work: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
    let then = fs::metadata(dir)?.modified()?;
    work()?;
    fs::File::open(dir)?.set_modified(then)
}
