//! A sample of a few dozen files, with which the loss of a copy is detected in milliseconds.
//!
//! Most are spread over the directories, chosen by the smallest path hashes so that the selection
//! is stable. The rest are the most recently written files, which are the first to be lost in a
//! power cut or by restoring an old backup.
use crc::{CRC_32_ISCSI, Crc};
use latido_platform::changes::{disks_below, mount_of};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs::{self, Metadata};
use std::io::ErrorKind;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

static CRC: Crc<u32> = Crc::<u32>::new(&CRC_32_ISCSI);
/// How many files are sampled across the directories: the total, and the minimum for each.
const SPREAD: (usize, usize) = (32, 8);
/// The hard limit on files sampled across the directories.
const SPREAD_MAX: usize = 48;
/// The number of recently written files.
const LATEST: usize = 8;
/// Paths with more bytes are skipped, because the record has a fixed size.
const PATH_MAX: usize = 250;
/// The minimum number of missing files that suggests an emptied directory.
const MANY: usize = 4;
/// The maximum number of recorded mount points.
const DISKS_MAX: usize = 16;
/// Maximum number of entries searched for a pack file (see `may_be_packed`).
const SEARCHED_MAX: usize = 10_000;

/// The sampled files and the disks that hold them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Sample {
    spread: Vec<SampledFile>,
    latest: Vec<SampledFile>,
    /// The mount points of the disks that the files were on.
    disks: BTreeSet<PathBuf>,
}

/// A file's metadata at the time it was sampled.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct SampledFile {
    path: PathBuf,
    size: u64,
    /// Whole seconds since 1970, because copying to another disk may lose the fraction.
    modified: i64,
}

/// The result of comparing a sample with the files on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SampleResult {
    /// The sampled files are still present.
    Intact,
    /// Some sampled files are missing, older or truncated.
    Altered,
    /// A few files existed and now there are none, which is normal for a queue.
    Emptied,
    /// Most files of the group are missing, or one of its directories or disks.
    Damaged,
}

/// A path's hash, stable across machines and releases.
pub fn hash_of(path: &Path) -> u32 {
    // Mix the bits, because a plain CRC clusters similar names.
    CRC.checksum(path.as_os_str().as_bytes()).wrapping_mul(0x9e37_79b1)
}

/// Whether `root` is a file, or a directory with entries besides `lost+found` and `.latido-sync`.
pub fn has_entries(root: &Path) -> bool {
    let mut entries = fs::read_dir(root).into_iter().flatten().flatten();
    root.is_file()
        || entries
            .any(|entry| entry.file_name() != "lost+found" && entry.file_name() != ".latido-sync")
}

impl SampledFile {
    fn of(path: &Path, meta: &Metadata) -> Option<SampledFile> {
        let plain = |text: &str| text.len() <= PATH_MAX && !text.contains(char::is_control);
        (meta.is_file() && path.to_str().is_some_and(plain)).then(|| SampledFile {
            path: path.to_owned(),
            size: meta.len(),
            modified: meta.mtime(),
        })
    }

    fn now(&self) -> Option<SampledFile> {
        SampledFile::of(&self.path, &fs::symlink_metadata(&self.path).ok()?)
    }
}

impl Sample {
    /// Offers an existing file for inclusion.
    pub fn offer(&mut self, roots: &[PathBuf], path: &Path, meta: &Metadata) {
        let Some(root) = roots.iter().find(|root| path.starts_with(root)) else { return };
        let Some(new) = SampledFile::of(path, meta) else { return };
        self.add(roots, root, new);
    }

    /// Offers the files of `other` for inclusion in this sample.
    pub fn merge(&mut self, roots: &[PathBuf], other: Sample) {
        for new in other.spread {
            if let Some(root) = roots.iter().find(|root| new.path.starts_with(root)) {
                self.add(roots, root, new);
            }
        }
        other.latest.into_iter().for_each(|new| self.add_latest(new));
    }

    /// The same as [`offer`](Self::offer) for a file that has just been written.
    pub fn written(&mut self, roots: &[PathBuf], path: &Path, meta: &Metadata) {
        self.offer(roots, path, meta);
        SampledFile::of(path, meta).into_iter().for_each(|new| self.add_latest(new));
    }

    fn add_latest(&mut self, new: SampledFile) {
        self.latest.retain(|old| old.path != new.path);
        self.latest.insert(0, new);
        self.latest.truncate(LATEST);
    }

    /// Considers a file for `spread`, which is kept sorted by hash.
    fn add(&mut self, roots: &[PathBuf], root: &Path, new: SampledFile) {
        let (hash, share) = (hash_of(&new.path), (SPREAD.0 / roots.len()).max(SPREAD.1));
        let place = self.spread.partition_point(|old| hash_of(&old.path) < hash);
        let before = self.spread[..place].iter().filter(|old| old.path.starts_with(root));
        if roots.len() == 1 && place >= share || before.count() >= share {
            return;
        }
        self.spread.retain(|old| old.path != new.path);
        self.spread.insert(place.min(self.spread.len()), new);
        let mut count = 0;
        self.spread.retain(|old| {
            count += usize::from(old.path.starts_with(root));
            count <= share || !old.path.starts_with(root)
        });
        self.spread.truncate(SPREAD_MAX);
    }

    /// Drops the files that are about to be deleted on purpose.
    pub fn forget(&mut self, deleted: &BTreeSet<&Path>) {
        for list in [&mut self.spread, &mut self.latest] {
            list.retain(|known| !deleted.contains(&*known.path));
        }
    }

    /// Whether the sample contains `path` or a file below it.
    pub fn concerns(&self, path: &Path) -> bool {
        self.all().any(|known| known.path.starts_with(path))
    }

    /// The disks of these `paths` that are no longer mounted, and have left an empty directory.
    pub fn lost_disks(&self, roots: &[PathBuf]) -> Vec<&PathBuf> {
        // A root behind a symbolic link, which may now dangle, could have been on any disk.
        let is_used = |disk: &&PathBuf| {
            let overlaps = |root: &PathBuf| root.starts_with(disk) || disk.starts_with(root);
            roots.iter().any(|root| overlaps(root) || root.ancestors().any(Path::is_symlink))
        };
        let empty = self.disks.iter().filter(|disk| disk.is_dir() && !has_entries(disk));
        empty.filter(is_used).filter(|disk| mount_of(disk).as_ref() != Some(disk)).collect()
    }

    /// Whether the missing files may have been packed, as by `git gc`: some file is at least as new
    /// as all of them and has more than half their total size.
    pub(super) fn may_be_packed(&self, roots: &[PathBuf]) -> bool {
        if !self.lost_disks(roots).is_empty() || !roots.iter().all(|root| root.exists()) {
            return false;
        }
        let missing = || self.spread.iter().filter(|known| is_missing(&known.path));
        let bytes: u64 = missing().map(|known| known.size).sum();
        let newest = missing().map(|known| known.modified).max().unwrap_or(i64::MAX);
        let (mut open, mut left) = (roots.to_vec(), SEARCHED_MAX);
        while let Some(dir) = open.pop() {
            for entry in fs::read_dir(dir).into_iter().flatten().flatten().take(left) {
                left -= 1;
                match entry.metadata() {
                    Ok(meta) if meta.is_dir() => open.push(entry.path()),
                    Ok(meta) if meta.mtime() >= newest && meta.len() > bytes / 2 => return true,
                    _ => {}
                }
            }
        }
        false
    }

    /// Whether any sampled file now has an older modification time than when it was sampled.
    pub fn has_reverted(&self) -> bool {
        self.all().any(|known| known.now().is_some_and(|now| now.modified < known.modified))
    }

    /// Whether the sample has lost so many files that it should be refilled.
    pub fn is_thin(&self) -> bool {
        self.spread.len() < 2 * MANY
    }

    /// Accepts the current state of the sampled files as correct.
    pub fn renew(&mut self, roots: &[PathBuf]) {
        let copied = |known: &&SampledFile| roots.iter().any(|root| known.path.starts_with(root));
        for list in [&mut self.spread, &mut self.latest] {
            *list = list.iter().filter(copied).filter_map(SampledFile::now).collect();
        }
        let disks =
            roots.iter().flat_map(|root| mount_of(root).into_iter().chain(disks_below(root)));
        let fits = |disk: &PathBuf| disk.to_str().is_some_and(|it| it.len() <= PATH_MAX);
        self.disks = disks.filter(fits).take(DISKS_MAX).collect();
    }

    /// Compares the sample with the disk. `written` means that services may have changed files
    /// since.
    pub fn verify(&self, roots: &[PathBuf], written: bool) -> SampleResult {
        let within = |known: &&SampledFile| roots.iter().any(|root| known.path.starts_with(root));
        let spread = || self.spread.iter().filter(within);
        let missing = spread().filter(|known| is_missing(&known.path)).count();
        let differs = |known: &SampledFile| match known.now() {
            None => true,
            Some(now) if written => now.modified < known.modified || now.size < known.size.min(1),
            Some(now) => now != *known,
        };
        let is_gone = |root: &PathBuf| {
            !root.exists() && self.all().any(|it| it.path.starts_with(root) && it.path != *root)
        };
        if missing >= MANY && missing * 2 > spread().count()
            || missing > 0
                && (roots.iter().any(is_gone)
                    || self.lost_disks(roots).iter().any(|it| self.concerns(it)))
        {
            SampleResult::Damaged
        } else if missing > 0 && !roots.iter().any(|root| has_entries(root)) {
            SampleResult::Emptied
        } else if self.all().filter(within).any(differs) {
            SampleResult::Altered
        } else {
            SampleResult::Intact
        }
    }

    fn all(&self) -> impl Iterator<Item = &SampledFile> {
        self.spread.iter().chain(&self.latest)
    }
}

/// I/O errors count as missing; permission errors do not.
fn is_missing(path: &Path) -> bool {
    fs::symlink_metadata(path).is_err_and(|error| error.kind() != ErrorKind::PermissionDenied)
}
