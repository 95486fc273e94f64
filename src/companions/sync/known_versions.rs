//! The record of file versions that another node has had.
//!
//! Such a version can be overwritten or deleted here without losing data. A version is a 64-bit
//! hash, so 100,000 files need less than 1 MiB, on disk and in memory.
use latido_config::{Durability, FileSync, replace_file};
use latido_platform::thread::lock;
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;
use std::fs::{self, Metadata, OpenOptions};
use std::io::Write;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard};

/// The name of the file that stores the versions.
const FILE: &str = "versions";
/// The size of a stored version, in bytes.
const WIDTH: usize = 8;
/// The most new versions before they are merged into the sorted list.
const FRESH_MAX: usize = 1 << 16;
/// A longer file is truncated to protect the disk, at the cost of unnecessary conflict copies.
const LENGTH_MAX: u64 = 256 << 20;
/// The file type mask of `st_mode` (`S_IFMT`).
const KIND: u32 = 0o170_000;
/// The file type of a directory (`S_IFDIR`).
const DIRECTORY: u32 = 0o040_000;

/// The file versions that another node is known to have had.
#[derive(Debug)]
pub(super) struct KnownVersions {
    file: PathBuf,
    /// Loaded on first use.
    all: Mutex<Option<Versions>>,
}

#[derive(Debug, Default)]
struct Versions {
    sorted: Vec<u64>,
    fresh: BTreeSet<u64>,
}

impl Versions {
    fn has(&self, version: u64) -> bool {
        self.fresh.contains(&version) || self.sorted.binary_search(&version).is_ok()
    }

    fn add(&mut self, version: u64) {
        self.fresh.insert(version);
        if self.fresh.len() > FRESH_MAX {
            self.sorted.extend(std::mem::take(&mut self.fresh));
            self.sorted.sort_unstable();
            self.sorted.dedup();
        }
    }
}

/// The directory that records the versions that `node` has had. Each node has its own, because
/// nodes may have received different versions.
pub(super) fn place_of(place: &Path, sync: &FileSync, node: &str) -> PathBuf {
    let mut hash = Sha256::new();
    for part in sync.paths.iter().map(|path| path.as_os_str().as_bytes()).chain([node.as_bytes()]) {
        hash.update((part.len() as u64).to_le_bytes());
        hash.update(part);
    }
    let sum = hash.finalize();
    let name = format!("{}-{:02x}{:02x}{:02x}{:02x}", sync.group, sum[0], sum[1], sum[2], sum[3]);
    place.join("had").join(name.replace('/', "_"))
}

/// A hash of a file's path, size, modification time and type; for a directory, only of its path and
/// type. It must be identical on all machines and in all releases.
pub(super) fn version(path: &Path, meta: &Metadata) -> u64 {
    let kind = meta.mode() & KIND;
    let mut hash = Sha256::new();
    hash.update(kind.to_le_bytes());
    if kind != DIRECTORY {
        hash.update(meta.size().to_le_bytes());
        hash.update(meta.mtime().to_le_bytes());
        hash.update(meta.mtime_nsec().to_le_bytes());
    }
    hash.update(path.as_os_str().as_bytes());
    let sum = hash.finalize();
    u64::from_le_bytes([sum[0], sum[1], sum[2], sum[3], sum[4], sum[5], sum[6], sum[7]])
}

impl KnownVersions {
    /// Opens the record in this directory. It is loaded on first use.
    pub(super) fn open(dir: &Path) -> KnownVersions {
        KnownVersions { file: dir.join(FILE), all: Mutex::new(None) }
    }

    /// Whether the other node has had this version.
    pub(super) fn has(&self, version: u64) -> bool {
        let mut all = self.lock();
        all.get_or_insert_with(|| self.read()).has(version)
    }

    /// Records versions that the peer has. A failed write only causes unnecessary conflict copies.
    pub(super) fn note(&self, versions: &[u64]) {
        let mut all = self.lock();
        let mut bytes = Vec::with_capacity(versions.len() * WIDTH);
        for version in versions {
            if let Some(all) = &mut *all {
                if all.has(*version) {
                    continue;
                }
                all.add(*version);
            }
            bytes.extend_from_slice(&version.to_le_bytes());
        }
        if !bytes.is_empty() {
            let _ = self.append(&bytes);
        }
    }

    /// Replaces all recorded versions with these.
    ///
    /// # Errors
    /// The file cannot be written. The recorded versions are then unchanged.
    pub(super) fn replace(&self, all: impl Iterator<Item = u64>) -> std::io::Result<()> {
        let mut sorted: Vec<u64> = all.collect();
        sorted.sort_unstable();
        sorted.dedup();
        let mut known = self.lock();
        self.make_directory()?;
        let bytes: Vec<u8> = sorted.iter().flat_map(|version| version.to_le_bytes()).collect();
        // Skip the write if nothing has changed, to reduce wear on SD cards.
        if !fs::read(&self.file).is_ok_and(|noted| noted == bytes) {
            replace_file(&self.file, &bytes, 0o600, Durability::Process)?;
        }
        *known = Some(Versions { sorted, fresh: BTreeSet::new() });
        Ok(())
    }

    /// Opens the file each time, because another thread may have replaced it.
    fn append(&self, bytes: &[u8]) -> std::io::Result<()> {
        self.make_directory()?;
        let mut file = OpenOptions::new().append(true).create(true).mode(0o600).open(&self.file)?;
        // Cut off a partial entry left by a power cut, which would misalign all later ones.
        let length = file.metadata()?.len();
        let half = length % WIDTH as u64;
        if length > LENGTH_MAX {
            file.set_len(0)?;
        } else if half != 0 {
            file.set_len(length - half)?;
        }
        file.write_all(bytes)
    }

    fn make_directory(&self) -> std::io::Result<()> {
        fs::create_dir_all(self.file.parent().unwrap_or(Path::new("/")))
    }

    /// Treats an unreadable file as empty, which only causes unnecessary conflict copies.
    fn read(&self) -> Versions {
        let bytes = fs::read(&self.file).unwrap_or_default();
        let word = |word: &[u8]| word.try_into().map(u64::from_le_bytes).unwrap_or_default();
        let mut sorted: Vec<u64> = bytes.chunks_exact(WIDTH).map(word).collect();
        sorted.sort_unstable();
        sorted.dedup();
        Versions { sorted, fresh: BTreeSet::new() }
    }

    fn lock(&self) -> MutexGuard<'_, Option<Versions>> {
        lock(&self.all)
    }
}

#[cfg(test)]
mod stored;

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    #[test]
    fn what_was_noted_is_known_also_to_a_successor() {
        let scratch = TempDir::new();
        let known = KnownVersions::open(&scratch);
        assert!(!known.has(1));
        known.note(&[1, u64::MAX]);
        assert!(known.has(1) && known.has(u64::MAX) && !known.has(2));
        let successor = KnownVersions::open(&scratch);
        successor.note(&[2]);
        assert!([1, 2, u64::MAX].iter().all(|version| successor.has(*version)));
        successor.replace([5, 3].into_iter()).expect("written");
        assert!(successor.has(3) && successor.has(5) && !successor.has(1));
        assert!(KnownVersions::open(&scratch).has(3) && !KnownVersions::open(&scratch).has(2));
        successor.note(&[3, 3, 5]);
        let length = fs::metadata(scratch.join(FILE)).expect("there").len();
        assert_eq!(length, 16, "none is noted twice");
    }

    #[test]
    fn half_a_version_spoils_no_other() {
        let scratch = TempDir::new();
        let known = KnownVersions::open(&scratch);
        known.note(&[7]);
        let mut file = OpenOptions::new().append(true).open(scratch.join(FILE)).expect("there");
        file.write_all(b"cut").expect("written");
        let successor = KnownVersions::open(&scratch);
        assert!(successor.has(7));
        successor.note(&[8]);
        let last = KnownVersions::open(&scratch);
        assert!(last.has(7) && last.has(8));
    }

    /// Nodes of different releases compare these hashes, so the values must never change.
    #[test]
    fn versions_are_the_same_everywhere() {
        let scratch = TempDir::new();
        let file = scratch.join("file");
        fs::write(&file, "12345").expect("written");
        let time = std::time::UNIX_EPOCH + std::time::Duration::new(1_700_000_000, 123_456_789);
        let set = |time| {
            let times = fs::FileTimes::new().set_modified(time);
            fs::File::options().write(true).open(&file).expect("there").set_times(times)
        };
        set(time).expect("set");
        let of =
            |path: &str| version(Path::new(path), &fs::symlink_metadata(&file).expect("there"));
        let first = of("/srv/a");
        assert_eq!(first, 0xaf06_e576_7a8a_fad3, "{first:#x}");
        assert_ne!(first, of("/srv/b"));
        set(time + std::time::Duration::from_nanos(1)).expect("set");
        assert_ne!(first, of("/srv/a"));
        let dir =
            |path: &str| version(Path::new(path), &fs::symlink_metadata(&scratch).expect("there"));
        let before = dir("/srv/d");
        fs::write(scratch.join("more"), "").expect("written");
        assert_eq!(dir("/srv/d"), before, "whatever is in it");
    }
}
