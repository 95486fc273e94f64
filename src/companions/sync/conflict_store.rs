//! Conflict copies: files that were saved before they were overwritten or deleted, because no other
//! node has them. Time and space limits never remove a copy that has not been reviewed.
//!
//! Each is stored under its full path in a batch directory such as
//! `PLACE/kept/GROUP/2026-12-23T05-10-11/`. The batch's [`BatchInfo`] is next to that directory.
use super::duplicate::{LinkedCopies, copy_apart, copy_metadata, duplicate, flush_disk};
use super::known_versions::version;
use latido_config::{Durability, FileSync, StateFile};
use latido_platform::calendar::{Calendar, is_set};
use serde::{Deserialize, Serialize};
use std::fs;
use std::io::{self, BufRead};
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// An acknowledged copy is kept at least this long, even if room is needed.
const YOUNG: Duration = Duration::from_secs(86_400);
/// The name of the directory that contains all conflict copies.
pub(super) const KEPT: &str = "kept";

/// The metadata of one batch.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct BatchInfo {
    /// When the batch was saved, in seconds since 1970.
    pub(super) at: f64,
    /// Why the batch was saved.
    pub(super) why: String,
    /// The number of files, without directories.
    pub(super) files: u64,
    pub(super) bytes: u64,
    /// When the batch was reviewed, in seconds since 1970. Its retention period starts then.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) reviewed: Option<f64>,
}

/// The store for one group's conflict copies.
#[derive(Debug)]
pub(super) struct ConflictStore {
    pub(super) dir: PathBuf,
    /// How long acknowledged copies are kept.
    pub(super) lasts: Duration,
    /// The size limit for the whole store, in bytes.
    pub(super) room: u64,
}

/// Why a file could not be saved. Such a file must not be overwritten.
#[derive(Debug)]
pub(super) enum SaveError {
    /// The size limit is reached, and too few batches are old enough to be removed.
    Full,
    /// A file could not be linked or copied.
    Failed(io::Error),
}

impl From<SaveError> for io::Error {
    fn from(refusal: SaveError) -> io::Error {
        match refusal {
            SaveError::Full => io::ErrorKind::QuotaExceeded.into(),
            SaveError::Failed(error) => error,
        }
    }
}

/// The current Unix time in seconds.
fn now() -> f64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs_f64()
}

impl BatchInfo {
    /// How long ago the batch was reviewed.
    fn age(&self) -> Duration {
        span(now() - self.reviewed.unwrap_or(f64::MAX))
    }
}

fn span(seconds: f64) -> Duration {
    Duration::try_from_secs_f64(seconds).unwrap_or_default()
}

/// All batches in a directory of a group, the oldest first.
pub(super) fn batches(dir: &Path) -> Vec<(PathBuf, BatchInfo)> {
    let Ok(entries) = fs::read_dir(dir) else { return Vec::new() };
    let dirs = entries.flatten().filter(|entry| entry.file_type().is_ok_and(|it| it.is_dir()));
    let mut all: Vec<(PathBuf, BatchInfo)> =
        dirs.map(|entry| entry.path()).map(|dir| (dir.clone(), note_of(&dir))).collect();
    all.sort_by(|one, other| one.1.at.total_cmp(&other.1.at));
    all
}

fn note_file(batch: &Path) -> PathBuf {
    batch.with_added_extension("json")
}

fn note_state(batch: &Path) -> StateFile<BatchInfo> {
    StateFile::json(note_file(batch), 0o600, Durability::Process)
}

fn note_of(batch: &Path) -> BatchInfo {
    // Rebuild the metadata if its file was lost, for example in a power cut.
    note_state(batch).load().unwrap_or_else(|| {
        let (files, bytes) = measure(batch);
        let time = fs::metadata(batch).and_then(|meta| meta.modified()).unwrap_or(UNIX_EPOCH);
        let at = time.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs_f64();
        BatchInfo { at, files, bytes, why: String::new(), reviewed: None }
    })
}

/// Visits all files and empty directories below `dir`, depth first.
pub(super) fn walk(dir: &Path, each: &mut dyn FnMut(&Path, &fs::Metadata)) {
    let mut open = vec![(dir.to_owned(), None)];
    while let Some((dir, entries)) = open.pop() {
        let mut entries = match entries {
            Some(entries) => entries,
            None => match fs::read_dir(&dir) {
                Ok(entries) => entries,
                Err(_) => continue,
            },
        };
        let Some(entry) = entries.next() else { continue };
        open.push((dir, Some(entries)));
        let Ok(entry) = entry else { continue };
        let Ok(meta) = entry.metadata() else { continue };
        let path = entry.path();
        let is_empty = || fs::read_dir(&path).is_ok_and(|mut entries| entries.next().is_none());
        if !meta.is_dir() || is_empty() {
            each(&path, &meta);
        } else {
            open.push((path, None));
        }
    }
}

/// Returns the number of files in a batch, and their disk usage in bytes.
fn measure(batch: &Path) -> (u64, u64) {
    let mut sum = (0, 0);
    walk(batch, &mut |_, meta| sum = (sum.0 + 1, sum.1 + room_of(meta)));
    sum
}

/// A file's disk usage in bytes, excluding holes.
pub(super) fn room_of(meta: &fs::Metadata) -> u64 {
    if meta.is_file() { meta.size().min(meta.blocks() * 512) } else { 0 }
}

/// Updates a batch's file and byte counts, or removes the batch if it is empty.
pub(super) fn recount(batch: &Path) -> io::Result<()> {
    let (files, bytes) = measure(batch);
    if files == 0 {
        return remove_batch(batch);
    }
    note_state(batch).write(&BatchInfo { files, bytes, ..note_of(batch) })
}

/// Marks a batch as reviewed.
pub(super) fn review(batch: &Path) -> io::Result<()> {
    let note = note_of(batch);
    note_state(batch).write(&BatchInfo { reviewed: note.reviewed.or(Some(now())), ..note })
}

pub(super) fn remove_batch(batch: &Path) -> io::Result<()> {
    fs::remove_dir_all(batch)?;
    let _ = fs::remove_file(note_file(batch));
    Ok(())
}

impl ConflictStore {
    /// A group's store in the persistent state directory.
    pub(super) fn of(place: &Path, sync: &FileSync) -> ConflictStore {
        ConflictStore {
            dir: place.join(KEPT).join(sync.group.replace('/', "_")),
            lasts: sync.kept_for,
            room: u64::from(sync.kept_mib) << 20,
        }
    }

    /// The number of saved files.
    pub(super) fn files(&self) -> u64 {
        batches(&self.dir).iter().map(|(_, note)| note.files).sum()
    }

    /// The number of unreviewed files.
    pub(super) fn unreviewed(&self) -> u64 {
        let all = batches(&self.dir).into_iter().filter(|(_, note)| note.reviewed.is_none());
        all.map(|(_, note)| note.files).sum()
    }

    /// Recounts the files of batches that were still being filled when the companion exited.
    pub(super) fn count_unfinished(&self) {
        for (batch, _) in batches(&self.dir).iter().filter(|(_, note)| note.files == 0) {
            let _ = recount(batch);
        }
    }

    /// Removes the reviewed batches whose retention period has passed.
    pub(super) fn tidy(&self) {
        for (batch, note) in self.dated() {
            if note.age() > self.lasts {
                let _ = remove_batch(&batch);
            }
        }
    }

    /// All batches whose age is known. One that was saved before the clock was set is dated now.
    fn dated(&self) -> Vec<(PathBuf, BatchInfo)> {
        let now = now();
        if !is_set(span(now)) {
            return Vec::new();
        }
        let mut all = batches(&self.dir);
        for (batch, note) in &mut all {
            let unset = [Some(&mut note.at), note.reviewed.as_mut()].into_iter().flatten();
            if unset.filter(|at| !is_set(span(**at))).map(|at| *at = now).count() > 0 {
                let _ = note_state(batch).write(note);
            }
        }
        all
    }

    /// The bytes left within the limit.
    fn spare(&self) -> u64 {
        let taken = batches(&self.dir).iter().map(|(_, note)| note.bytes).sum();
        self.room.saturating_sub(taken)
    }

    /// Makes room for more bytes by removing the oldest batches.
    fn make_room(&self, bytes: u64) -> Result<(), SaveError> {
        let mut over = bytes.saturating_sub(self.spare());
        let old = |note: &BatchInfo| note.age() >= YOUNG;
        let dated = self.dated();
        let free: u64 = dated.iter().filter(|(_, it)| old(it)).map(|(_, it)| it.bytes).sum();
        // Remove nothing unless that frees enough space.
        if free < over {
            return Err(SaveError::Full);
        }
        for (batch, note) in dated.iter().filter(|(_, note)| old(note)) {
            if over > 0 && remove_batch(batch).is_ok() {
                over = over.saturating_sub(note.bytes);
            }
        }
        if over == 0 { Ok(()) } else { Err(SaveError::Full) }
    }

    /// A new batch. Its directory is created when the first file is saved.
    pub(super) fn batch(&self, why: String) -> Batch<'_> {
        Batch {
            store: self,
            dir: None,
            why,
            bytes: 0,
            spare: None,
            reviewed: false,
            put: Vec::new(),
            links: LinkedCopies::default(),
        }
    }
}

/// Files that are saved together.
pub(super) struct Batch<'a> {
    store: &'a ConflictStore,
    dir: Option<PathBuf>,
    why: String,
    bytes: u64,
    /// Its limit in bytes, determined when the first file is saved.
    spare: Option<u64>,
    /// An administrator requested the change that replaces these files.
    reviewed: bool,
    /// For each saved file: its original path, inode and version, and canonical parent directory.
    put: Vec<(PathBuf, (u64, u64), Option<PathBuf>)>,
    links: LinkedCopies,
}

/// A file's parent directory, with symlinks resolved.
fn real_parent(path: &Path) -> Option<PathBuf> {
    fs::canonicalize(path.parent()?).ok()
}

impl Batch<'_> {
    /// Lifts the size limit, if an administrator has confirmed the change.
    pub(super) fn without_limit(self, said: bool) -> Self {
        Batch { spare: said.then_some(u64::MAX), ..self }
    }

    /// Marks the batch as reviewed and lifts the size limit, for an administrator's own command.
    pub(super) fn reviewed(self) -> Self {
        Batch { reviewed: true, ..self.without_limit(true) }
    }

    /// Saves one file, or a directory without its content. The original stays in place.
    pub(super) fn put(
        &mut self,
        path: &Path,
        given_up: &dyn Fn() -> bool,
    ) -> Result<(), SaveError> {
        self.put_by(path, &|from, to| duplicate(from, to, given_up))
    }

    /// Saves a file that will not be replaced. Unlike other copies, `settle` keeps this one.
    pub(super) fn put_snapshot(
        &mut self,
        path: &Path,
        given_up: &dyn Fn() -> bool,
    ) -> Result<(), SaveError> {
        let before = self.put.len();
        let done = self
            .put_by(path, &|from, to| copy_apart(from, to, given_up))
            .and_then(|()| self.flush());
        self.put.truncate(before);
        done
    }

    fn put_by(
        &mut self,
        path: &Path,
        copy: &dyn Fn(&Path, &Path) -> io::Result<()>,
    ) -> Result<(), SaveError> {
        let failed = SaveError::Failed;
        let meta = fs::symlink_metadata(path).map_err(failed)?;
        let room = room_of(&meta);
        let wanted = self.bytes + room;
        if *self.spare.get_or_insert_with(|| self.store.spare()) < wanted {
            self.store.make_room(wanted)?;
            self.spare = Some(self.store.spare());
        }
        let dir = self.directory().map_err(failed)?;
        let to = place_in(&dir, path);
        if meta.is_dir() {
            return copy_parents(&dir, &path.join("x")).map_err(failed);
        }
        match copy_parents(&dir, path).and_then(|()| copy(&self.links.source(path, &to), &to)) {
            Ok(()) => {
                self.bytes += room;
                let then = (meta.ino(), version(path, &meta));
                self.put.push((path.to_owned(), then, real_parent(path)));
                Ok(())
            }
            // Already saved in this batch.
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
            Err(error) => {
                // Remove the empty directories, which would count as conflict copies.
                remove_with_parents(&dir, &to);
                Err(failed(error))
            }
        }
    }

    /// Flushes the saved copies to disk. They may be on a different disk from the originals, so a
    /// power cut could otherwise leave the new version without a copy of the old one.
    pub(super) fn flush(&self) -> Result<(), SaveError> {
        let Some(dir) = self.dir.as_ref().filter(|_| !self.put.is_empty()) else { return Ok(()) };
        flush_disk(dir).map_err(SaveError::Failed)
    }

    fn directory(&mut self) -> io::Result<PathBuf> {
        use std::os::unix::fs::DirBuilderExt;
        if let Some(dir) = &self.dir {
            return Ok(dir.clone());
        }
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.store.dir)?;
        let stamp = stamp(SystemTime::now());
        for number in 1.. {
            let name = if number == 1 { stamp.clone() } else { format!("{stamp}-{number}") };
            let dir = self.store.dir.join(name);
            match fs::DirBuilder::new().mode(0o700).create(&dir) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                Err(error) => return Err(error),
                Ok(()) => {
                    let (at, why) = (now(), self.why.clone());
                    let reviewed = self.reviewed.then_some(at);
                    note_state(&dir).write(&BatchInfo {
                        at,
                        why,
                        reviewed,
                        ..Default::default()
                    })?;
                    self.dir = Some(dir.clone());
                    return Ok(dir);
                }
            }
        }
        Err(io::ErrorKind::AlreadyExists.into())
    }

    /// Finishes the batch, dropping copies whose originals are unchanged. Returns the number of
    /// files kept and the first one's path.
    pub(super) fn settle(self, given_up: &dyn Fn() -> bool) -> Option<(usize, PathBuf)> {
        let dir = self.dir?;
        // Compare the inode too: another file may have the same size and time.
        let stays = |path: &Path, then: (u64, u64)| {
            fs::symlink_metadata(path).is_ok_and(|meta| (meta.ino(), version(path, &meta)) == then)
        };
        let mut kept = Vec::new();
        for (path, then, parent) in self.put {
            let place = place_in(&dir, &path);
            let is_there = stays(&path, then) || has_same_content(&path, &place, given_up);
            // If a parent has become a symlink, the path now names a different file.
            if is_there && real_parent(&path) == parent {
                remove_with_parents(&dir, &place);
            } else {
                kept.push(path);
            }
        }
        // A failed count is repeated later.
        let _ = recount(&dir);
        kept.first().cloned().map(|first| (kept.len(), first))
    }
}

/// Whether two regular files have the same content.
pub(super) fn has_same_content(path: &Path, kept: &Path, given_up: &dyn Fn() -> bool) -> bool {
    let open = |path: &Path| -> io::Result<(fs::File, u64)> {
        let meta = fs::symlink_metadata(path)?;
        let file = if meta.is_file() {
            fs::File::open(path)?
        } else {
            return Err(io::ErrorKind::Other.into());
        };
        Ok((file, meta.len()))
    };
    let (Ok((ours, length)), Ok((theirs, other))) = (open(kept), open(path)) else { return false };
    let (mut ours, mut theirs) = (io::BufReader::new(ours), io::BufReader::new(theirs));
    let mut same = || -> io::Result<bool> {
        loop {
            let (one, two) = (ours.fill_buf()?, theirs.fill_buf()?);
            let count = one.len().min(two.len());
            if count == 0 || given_up() || one[..count] != two[..count] {
                return Ok(one.is_empty() && two.is_empty());
            }
            ours.consume(count);
            theirs.consume(count);
        }
    };
    length == other && same().unwrap_or(false)
}

/// Removes a file, and any parent directories inside `batch` that become empty.
pub(super) fn remove_with_parents(batch: &Path, file: &Path) {
    let _ = fs::remove_file(file).or_else(|_| fs::remove_dir(file));
    let is_inside = |dir: &&Path| *dir != batch && dir.starts_with(batch);
    // Ignore errors: some of the directories may never have been created.
    file.ancestors().skip(1).take_while(is_inside).for_each(|dir| _ = fs::remove_dir(dir));
}

/// The location in a batch of the file with this original path.
pub(super) fn place_in(batch: &Path, path: &Path) -> PathBuf {
    batch.join(path.strip_prefix("/").unwrap_or(path))
}

/// Creates a file's parent directories in the batch, with the metadata of the originals.
pub(super) fn copy_parents(batch: &Path, path: &Path) -> io::Result<()> {
    let (mut from, mut to) = (PathBuf::from("/"), batch.to_owned());
    let parts = path.parent().into_iter().flat_map(Path::components);
    for part in parts.filter(|part| matches!(part, Component::Normal(_))) {
        from.push(part);
        to.push(part);
        match fs::create_dir(&to) {
            Ok(()) => copy_metadata(&from, &to, &fs::metadata(&from)?)?,
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

/// Formats `time` as local time, for use as a batch name.
pub(super) fn stamp(time: SystemTime) -> String {
    let Some(at) = Calendar::local(time) else { return "without-a-clock".to_owned() };
    format!(
        "{:04}-{:02}-{:02}T{:02}-{:02}-{:02}",
        at.year, at.month, at.day, at.hour, at.minute, at.second
    )
}
