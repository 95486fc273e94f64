//! Management of this node's conflict copies: list, restore, review and remove them. It needs no
//! daemon.
use super::conflict_store::{
    BatchInfo, ConflictStore, KEPT, batches, place_in, recount, remove_with_parents, review,
    room_of, walk,
};
use super::differences::UNDO;
use super::duplicate::{LinkedCopies, copy_metadata, duplicate, flush_disk};
use serde::Serialize;
use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

/// A conflict copy.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ConflictCopy {
    /// The file's original path.
    #[serde(serialize_with = "readable")]
    pub path: PathBuf,
    /// The group that the file belongs to.
    pub group: String,
    /// When the copy was saved, in seconds since 1970.
    pub at: f64,
    /// The size of the copy.
    pub bytes: u64,
    /// Why the copy was saved.
    pub why: String,
    /// The path of the saved copy.
    #[serde(serialize_with = "readable")]
    pub place: PathBuf,
    /// Whether the copy has been reviewed, which allows it to expire.
    pub reviewed: bool,
    /// The node that has the copy. Set only in lists that cover several nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    #[serde(skip)]
    pub(super) batch: PathBuf,
}

fn readable<S: serde::Serializer>(path: &Path, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&path.to_string_lossy())
}

/// All directories below `state_dir` in which a group has conflict copies.
fn stores(state_dir: &Path) -> Vec<PathBuf> {
    let below = |dir: &Path| -> Vec<PathBuf> {
        let entries = fs::read_dir(dir).into_iter().flatten().flatten();
        let mut all: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
        all.sort();
        all
    };
    let places = below(state_dir).into_iter().map(|place| place.join(KEPT));
    places.flat_map(|kept| below(&kept)).filter(|store| store.is_dir()).collect()
}

/// Visits the local conflict copies, oldest first. `path` filters by original path, current path or
/// a parent directory.
pub fn each_kept(state_dir: &Path, path: Option<&Path>, each: &mut dyn FnMut(ConflictCopy)) {
    let stores = stores(state_dir).into_iter();
    let mut all: Vec<(PathBuf, PathBuf, BatchInfo)> = stores
        .flat_map(|store| {
            let all = batches(&store).into_iter();
            all.map(|(batch, note)| (store.clone(), batch, note)).collect::<Vec<_>>()
        })
        .collect();
    all.sort_by(|one, other| one.2.at.total_cmp(&other.2.at));
    for (store, batch, note) in all {
        let group = store.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let mut files = Vec::new();
        walk(&batch, &mut |place, meta| {
            let was = Path::new("/").join(place.strip_prefix(&batch).unwrap_or(place));
            if path.is_none_or(|path| was.starts_with(path) || place.starts_with(path)) {
                files.push((was, place.to_owned(), room_of(meta)));
            }
        });
        files.sort();
        for (path, place, bytes) in files {
            let (group, why) = (group.clone(), note.why.clone());
            let (at, reviewed, batch) = (note.at, note.reviewed.is_some(), batch.clone());
            each(ConflictCopy { path, group, at, bytes, why, place, reviewed, node: None, batch });
        }
    }
}

fn all_kept(state_dir: &Path, path: Option<&Path>) -> Vec<ConflictCopy> {
    let mut all = Vec::new();
    each_kept(state_dir, path, &mut |file| all.push(file));
    all
}

/// Recounts the batches from which files were removed.
fn settle(files: &[ConflictCopy]) -> io::Result<()> {
    let batches: BTreeSet<&PathBuf> = files.iter().map(|file| &file.batch).collect();
    batches.into_iter().try_for_each(|batch| recount(batch))
}

/// Removes the conflict copies of this path, or all. Returns their number and size in bytes.
///
/// # Errors
/// Something could not be removed.
pub fn remove_kept(state_dir: &Path, path: Option<&Path>) -> io::Result<(u64, u64)> {
    let files = all_kept(state_dir, path);
    files.iter().for_each(|file| remove_with_parents(&file.batch, &file.place));
    settle(&files)?;
    if path.is_none() {
        forget_differences(state_dir);
    }
    if let Some(left) = files.iter().find(|file| fs::symlink_metadata(&file.place).is_ok()) {
        return Err(io::Error::other(format!("cannot remove {}", left.place.display())));
    }
    Ok((files.len() as u64, files.iter().map(|file| file.bytes).sum()))
}

/// Marks all local conflict copies as reviewed. Returns how many were unreviewed.
///
/// # Errors
/// The mark cannot be written.
pub fn review_kept(state_dir: &Path) -> io::Result<u64> {
    let mut files = 0;
    for (batch, note) in stores(state_dir).iter().flat_map(|store| batches(store)) {
        files += if note.reviewed.is_none() { note.files } else { 0 };
        review(&batch)?;
    }
    forget_differences(state_dir);
    Ok(files)
}

/// Removes the undo data, which is no longer needed.
fn forget_differences(state_dir: &Path) {
    for place in fs::read_dir(state_dir).into_iter().flatten().flatten() {
        if place.file_name().to_string_lossy().starts_with("sync-") {
            let _ = fs::remove_dir_all(place.path().join(UNDO));
        }
    }
}

/// The latest conflict copy of each file at or below this path.
pub fn last_kept(state_dir: &Path, path: &Path) -> Vec<ConflictCopy> {
    let mut seen = BTreeSet::new();
    let mut files = all_kept(state_dir, Some(path));
    files.reverse();
    files.retain(|file| seen.insert(file.path.clone()));
    files
}

/// Restores files to their original paths. The files that they replace are saved.
///
/// # Errors
/// The path that failed, and why. Earlier files have been restored.
pub fn restore_kept(files: &[ConflictCopy]) -> Result<(), (PathBuf, io::Error)> {
    let batches: BTreeSet<&PathBuf> = files.iter().map(|file| &file.batch).collect();
    let done = batches.into_iter().try_for_each(|batch| {
        let files: Vec<&ConflictCopy> = files.iter().filter(|file| file.batch == *batch).collect();
        let dir = batch.parent().unwrap_or(batch).to_owned();
        let store = ConflictStore { dir, lasts: Duration::MAX, room: u64::MAX };
        put_back(&store, batch, &files.iter().map(|file| &*file.path).collect::<Vec<_>>())?;
        files.iter().for_each(|file| remove_with_parents(batch, &file.place));
        Ok(())
    });
    let settled = settle(files).map_err(|error| (PathBuf::from("/"), error));
    done.and(settled)
}

/// Copies files of a batch to their original paths and flushes them to disk. The files that they
/// replace are saved on `store`.
///
/// # Errors
/// The path that failed, and why.
fn put_back(
    store: &ConflictStore,
    batch: &Path,
    paths: &[&Path],
) -> Result<(), (PathBuf, io::Error)> {
    let at = |path: &Path| {
        let path = path.to_owned();
        move |error: io::Error| (path, error)
    };
    let parent = |path: &Path| path.parent().unwrap_or(Path::new("/")).to_owned();
    let mut saved = store.batch("another version was restored in its place".to_owned()).reviewed();
    let mut work = || {
        for path in paths {
            refuse_links(&parent(path)).map_err(at(path))?;
            if fs::symlink_metadata(path).is_ok() {
                saved.put(path, &|| false).map_err(io::Error::from).map_err(at(path))?;
            }
        }
        saved.flush().map_err(io::Error::from).map_err(at(&store.dir))?;
        let links = &mut LinkedCopies::default();
        paths.iter().try_for_each(|path| restore(batch, path, links).map_err(at(path)))?;
        let mut disks = BTreeSet::new();
        let mut parents = paths.iter().map(|path| parent(path));
        parents.try_for_each(|dir| {
            match disks.insert(fs::metadata(&dir).map_err(at(&dir))?.dev()) {
                true => flush_disk(&dir).map_err(at(&dir)),
                false => Ok(()),
            }
        })
    };
    let done = work();
    saved.settle(&|| false);
    done
}

fn restore(batch: &Path, path: &Path, links: &mut LinkedCopies) -> io::Result<()> {
    let (place, parent) = (place_in(batch, path), path.parent().unwrap_or(Path::new("/")));
    refuse_links(parent)?;
    make_parents(batch, parent)?;
    if fs::symlink_metadata(&place)?.is_dir() {
        fs::create_dir(path)?;
        return copy_metadata(&place, path, &fs::metadata(&place)?);
    }
    let new = parent.join(format!(".latido-{}", std::process::id()));
    let _ = fs::remove_file(&new);
    duplicate(&links.source(&place, path), &new, &|| false)?;
    let done = fs::rename(&new, path);
    // Remove the temporary name: a rename leaves it if both names are links to one file.
    let _ = fs::remove_file(&new);
    done
}

/// Refuses a path through a user's symlink, which would make root write to the link's target.
fn refuse_links(dir: &Path) -> io::Result<()> {
    let trusted = [0, rustix::process::geteuid().as_raw()];
    let is_foreign = |meta: fs::Metadata| meta.is_symlink() && !trusted.contains(&meta.uid());
    match dir.ancestors().find(|above| fs::symlink_metadata(above).is_ok_and(is_foreign)) {
        Some(link) => Err(io::Error::other(format!(
            "{} is now a symlink owned by another user",
            link.to_string_lossy().escape_debug()
        ))),
        None => Ok(()),
    }
}

/// Recreates a file's parent directories with their original metadata.
fn make_parents(batch: &Path, parent: &Path) -> io::Result<()> {
    let missing: Vec<&Path> = parent.ancestors().take_while(|path| !path.exists()).collect();
    for dir in missing.iter().rev() {
        let kept = batch.join(dir.strip_prefix("/").unwrap_or(dir));
        fs::create_dir(dir)?;
        copy_metadata(&kept, dir, &fs::metadata(&kept)?)?;
    }
    Ok(())
}

#[cfg(test)]
mod as_root {
    use super::*;
    use crate::conflict_store::stamp;
    use latido_testing::TempDir;
    use std::time::{SystemTime, UNIX_EPOCH};

    const DAY: u64 = 86_400;
    /// The age in days that marks a test batch as unreviewed.
    const UNREVIEWED: u64 = 400;

    fn store(scratch: &TempDir, mib: u64) -> ConflictStore {
        let dir = scratch.join("sync-c-n/kept/www");
        ConflictStore { dir, lasts: Duration::from_secs(30 * DAY), room: mib << 20 }
    }

    /// Writes a file, saves it as a conflict copy, and removes the original.
    fn lose(store: &ConflictStore, path: &Path, text: &[u8]) {
        fs::create_dir_all(path.parent().expect("a directory")).expect("made");
        fs::write(path, text).expect("written");
        let mut batch = store.batch("a test".into());
        batch.put(path, &|| false).expect("saved");
        fs::remove_file(path).expect("removed");
        assert_eq!(batch.settle(&|| false), Some((1, path.to_owned())));
    }

    #[test]
    fn a_file_that_cannot_be_saved_leaves_no_conflict_copy() {
        let scratch = TempDir::new();
        let (store, mut dir) = (store(&scratch, 9), scratch.join("www"));
        // Below the batch's directory, this path is longer than the kernel allows.
        while dir.as_os_str().len() < 4070 {
            dir.push("ten-bytes");
        }
        fs::create_dir_all(&dir).expect("made");
        fs::write(dir.join("file"), "text").expect("written");
        let mut batch = store.batch("a test".into());
        assert!(batch.put(&dir.join("file"), &|| false).is_err());
        assert_eq!(batch.settle(&|| false), None);
        assert_eq!(store.files(), 0);
    }

    #[test]
    fn files_come_back_and_nothing_is_lost_for_it() {
        let scratch = TempDir::new();
        let (store, file) = (store(&scratch, 9), scratch.join("www/a/b"));
        lose(&store, &file, b"first");
        lose(&store, &file, b"second");
        lose(&store, &scratch.join("www/c"), b"other");
        assert_eq!(store.files(), 3);
        let kept = all_kept(&scratch, Some(&scratch.join("www/a")));
        assert_eq!(kept.len(), 2);
        assert!(kept[0].group == "www" && kept[0].why == "a test" && kept[0].bytes > 0);
        fs::remove_dir_all(scratch.join("www")).expect("removed");
        let last = last_kept(&scratch, &scratch.join("www"));
        restore_kept(&last).expect("back");
        assert_eq!(fs::read(&file).expect("back"), b"second");
        assert_eq!(fs::read(scratch.join("www/c")).expect("back"), b"other");
        // An older version is selected by its storage path.
        restore_kept(&last_kept(&scratch, &kept[0].place)).expect("back");
        assert_eq!(fs::read(&file).expect("back"), b"first");
        let left = all_kept(&scratch, None);
        assert!(left.len() == 1 && fs::read(&left[0].place).expect("kept") == b"second");
        // Files of the same size and time may still differ.
        let time = UNIX_EPOCH + Duration::from_secs(1_700_000_000);
        let set = |path: &Path| {
            let file = fs::File::options().write(true).open(path).expect("there");
            file.set_times(fs::FileTimes::new().set_modified(time)).expect("set");
        };
        fs::write(&file, b"SECOND").expect("written");
        [&file, &left[0].place].into_iter().for_each(|path| set(path));
        restore_kept(&last_kept(&scratch, &file)).expect("back");
        assert_eq!(fs::read(&file).expect("back"), b"second");
        let left = all_kept(&scratch, None);
        assert!(left.len() == 1 && fs::read(&left[0].place).expect("kept") == b"SECOND");
        assert_eq!(fs::read_dir(file.parent().expect("it")).expect("read").count(), 1);
        assert_eq!(remove_kept(&scratch, None).expect("removed").0, 1);
        assert!(store.files() == 0 && fs::read_dir(&store.dir).expect("read").next().is_none());
    }

    #[test]
    fn nothing_comes_back_through_a_link_of_another_user() {
        let scratch = TempDir::new();
        let (link, outside) = (scratch.join("home/ana/notes"), scratch.join("outside"));
        lose(&store(&scratch, 9), &link.join("today"), b"hers");
        fs::rename(&link, &outside).expect("moved");
        std::os::unix::fs::symlink(&outside, &link).expect("a link");
        let give = |user| std::os::unix::fs::lchown(&link, Some(user), None);
        give(1000).expect("this test needs root: run it as root");
        let kept = last_kept(&scratch, &link);
        let (_, why) = restore_kept(&kept).expect_err("refused");
        assert!(why.to_string().contains("notes is now a symlink"), "{why}");
        assert!(!outside.join("today").exists() && kept[0].place.exists());
        // Root's symlinks are trusted, such as /var/www pointing to another disk.
        give(0).expect("given");
        restore_kept(&kept).expect("back");
        assert_eq!(fs::read(outside.join("today")).expect("back"), b"hers");
    }

    #[test]
    fn only_those_go_that_were_reviewed_over_a_day_ago_and_the_oldest_first() {
        let scratch = TempDir::new();
        let store = store(&scratch, 3);
        let text = vec![b'x'; 1 << 20];
        let age = |batch: &Path, days: u64| {
            let file = batch.with_added_extension("json");
            let mut note: BatchInfo =
                serde_json::from_slice(&fs::read(&file).expect("a note")).expect("read");
            let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("a clock").as_secs_f64();
            note.at = now - (days * DAY) as f64;
            note.reviewed = (days != UNREVIEWED).then_some(note.at);
            fs::write(&file, serde_json::to_vec(&note).expect("written")).expect("written");
        };
        for (number, days) in [(0, 9), (1, 40), (2, 0)] {
            lose(&store, &scratch.join(format!("www/{number}")), &text);
            let all = batches(&store.dir);
            let batch = all.iter().find(|(batch, _)| {
                batch
                    .join(scratch.strip_prefix("/").expect("full"))
                    .join(format!("www/{number}"))
                    .exists()
            });
            age(&batch.expect("kept").0, days);
        }
        let names = || -> Vec<String> {
            let all = all_kept(&scratch, None).into_iter();
            all.map(|file| file.path.file_name().expect("a name").to_string_lossy().into())
                .collect()
        };
        assert_eq!(names(), ["1", "0", "2"]);
        lose(&store, &scratch.join("www/3"), &text);
        assert_eq!(names(), ["0", "2", "3"]);
        lose(&store, &scratch.join("www/4"), &text);
        assert_eq!(names(), ["2", "3", "4"]);
        fs::write(scratch.join("www/5"), &text).expect("written");
        let mut batch = store.batch("a test".into());
        batch.put(&scratch.join("www/5"), &|| false).expect_err("all are young");
        assert_eq!(batch.settle(&|| false), None);
        assert_eq!(names(), ["2", "3", "4"]);
        let batch = batches(&store.dir).remove(0).0;
        age(&batch, UNREVIEWED);
        store.tidy();
        store.batch("a test".into()).put(&scratch.join("www/5"), &|| false).expect_err("no room");
        assert_eq!(names().len(), 3);
        age(&batch, 31);
        store.tidy();
        assert_eq!(names().len(), 2);
        assert!(!stamp(SystemTime::now()).contains('/'));
    }
}
