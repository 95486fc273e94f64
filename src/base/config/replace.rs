//! Atomic file replacement: even after a crash, readers find either the old or the new contents.
use latido_platform::disk_writes::DiskWrite;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// The failure that a replaced file survives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Durability {
    /// A crash of this program. For files that a reboot invalidates, and for threads that must not
    /// wait for a disk.
    Process,
    /// A power cut: the call waits for `fsync`.
    PowerCut,
}

/// Creates or replaces a file that has a single writer.
///
/// Its permissions never exceed `mode`. A symbolic link at `path` is replaced, not followed.
///
/// # Errors
/// An I/O error; the file is never partly written.
pub fn replace_file(path: &Path, bytes: &[u8], mode: u32, outlives: Durability) -> io::Result<()> {
    let (new, _writing) = (with_suffix(path, ".new"), DiskWrite::begin());
    // Remove a temporary file left by a crash before the rename.
    let _ = fs::remove_file(&new);
    NewFile::create(new, path, bytes, mode)?.replace(outlives)
}

/// A complete temporary file. It is removed on drop unless it was renamed.
#[derive(Debug)]
pub struct NewFile {
    file: File,
    place: PathBuf,
    path: PathBuf,
}

impl NewFile {
    /// Writes a temporary file beside `path`, with a name unique to this process. It is created
    /// with `mode`, less the umask.
    ///
    /// # Errors
    /// An I/O error; the temporary file is removed.
    pub fn write(path: &Path, bytes: &[u8], mode: u32) -> io::Result<NewFile> {
        let place = with_suffix(path, &format!(".{}.new", std::process::id()));
        NewFile::create(place, path, bytes, mode)
    }

    fn create(place: PathBuf, path: &Path, bytes: &[u8], mode: u32) -> io::Result<NewFile> {
        // `create_new` neither follows a link nor reuses a file that another process has open.
        let file = OpenOptions::new().write(true).create_new(true).mode(mode).open(&place)?;
        let mut new = NewFile { file, place, path: path.to_owned() };
        new.file.write_all(bytes)?;
        Ok(new)
    }

    /// The temporary path.
    pub(crate) fn place(&self) -> &Path {
        &self.place
    }

    /// The open file.
    pub fn file(&self) -> &File {
        &self.file
    }

    /// Sets the file's permission bits, regardless of the umask.
    ///
    /// # Errors
    /// Any error from `fchmod(2)`. Some file systems do not support permissions.
    pub fn set_mode(&self, mode: u32) -> io::Result<()> {
        self.file.set_permissions(fs::Permissions::from_mode(mode))
    }

    /// Renames it to its final path, replacing any file there.
    ///
    /// # Errors
    /// An I/O error; the file is never partly written.
    pub fn replace(self, outlives: Durability) -> io::Result<()> {
        self.finish(outlives, |place, path| fs::rename(place, path))
    }

    /// Moves it to its final path, unless that exists.
    ///
    /// # Errors
    /// An I/O error, such as [`io::ErrorKind::AlreadyExists`].
    pub fn name_if_free(self, outlives: Durability) -> io::Result<()> {
        // Unlike a rename, a link never replaces a file that was created meanwhile.
        self.finish(outlives, |place, path| {
            fs::hard_link(place, path)?;
            fs::remove_file(place)
        })
    }

    fn finish(
        self,
        outlives: Durability,
        name: impl Fn(&Path, &Path) -> io::Result<()>,
    ) -> io::Result<()> {
        if outlives == Durability::PowerCut {
            // Sync before the rename, or the new name could reach the disk before the content.
            self.file.sync_all()?;
        }
        name(&self.place, &self.path)?;
        match outlives {
            Durability::Process => Ok(()),
            // The directory entry must reach the disk too.
            Durability::PowerCut => File::open(directory(&self.path))?.sync_all(),
        }
    }
}

impl Drop for NewFile {
    fn drop(&mut self) {
        // Fails harmlessly after a rename.
        let _ = fs::remove_file(&self.place);
    }
}

/// A file's parent directory; `.` for a bare name.
pub fn directory(path: &Path) -> &Path {
    match path.parent() {
        Some(dir) if !dir.as_os_str().is_empty() => dir,
        _ => Path::new("."),
    }
}

fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(suffix);
    PathBuf::from(name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;
    use std::sync::atomic::{AtomicBool, Ordering};

    const OLD: &[u8] = b"old old old old";

    fn files(dir: &Path) -> usize {
        fs::read_dir(dir).expect("readable").count()
    }

    /// `forget` simulates a power cut or SIGKILL, which skip the clean-up.
    #[test]
    fn after_a_cut_in_the_middle_the_file_is_the_old_one_and_can_still_be_replaced() {
        let scratch = TempDir::new();
        let path = scratch.join("note");
        replace_file(&path, OLD, 0o600, Durability::PowerCut).expect("written");
        // Interrupt before, during and after writing the content.
        for written in [&b""[..], b"new", b"new new"] {
            let place = with_suffix(&path, ".new");
            std::mem::forget(NewFile::create(place, &path, written, 0o600).expect("written"));
            assert_eq!(fs::read(&path).expect("there"), OLD);
            replace_file(&path, OLD, 0o600, Durability::Process)
                .expect("what is left is no obstacle");
            assert_eq!(files(&scratch), 1);
        }
        replace_file(&path, b"new new", 0o600, Durability::PowerCut).expect("replaced");
        assert_eq!(fs::read(&path).expect("there"), b"new new");
    }

    #[test]
    fn whoever_reads_meanwhile_finds_one_whole_version() {
        let scratch = TempDir::new();
        let path = scratch.join("note");
        let versions = [vec![b'a'; 100_000], vec![b'b'; 70_000]];
        replace_file(&path, &versions[0], 0o600, Durability::Process).expect("written");
        let ends = AtomicBool::new(false);
        std::thread::scope(|scope| {
            let reader = scope.spawn(|| {
                while !ends.load(Ordering::Relaxed) {
                    let read = fs::read(&path).expect("there at every moment");
                    assert!(versions.contains(&read), "{} bytes", read.len());
                }
            });
            for turn in 0..500 {
                let version = &versions[turn % 2];
                replace_file(&path, version, 0o600, Durability::Process).expect("replaced");
            }
            ends.store(true, Ordering::Relaxed);
            reader.join().expect("whole versions only");
        });
    }

    #[test]
    fn what_fails_leaves_the_old_file_and_nothing_else() {
        let scratch = TempDir::new();
        let path = scratch.join("note");
        replace_file(&path, OLD, 0o644, Durability::Process).expect("written");
        assert_eq!(fs::metadata(&path).expect("there").permissions().mode() & 0o777, 0o644);
        let taken = NewFile::write(&path, b"new", 0o600).expect("written");
        let error = taken.name_if_free(Durability::PowerCut).expect_err("there is one");
        assert_eq!(error.kind(), io::ErrorKind::AlreadyExists);
        drop(NewFile::write(&path, b"new", 0o600).expect("written"));
        assert_eq!((fs::read(&path).expect("there"), files(&scratch)), (OLD.to_vec(), 1));
        // A directory cannot be replaced by a file.
        fs::create_dir(scratch.join("directory")).expect("made");
        replace_file(&scratch.join("directory"), b"", 0o600, Durability::PowerCut)
            .expect_err("a directory");
        assert_eq!(files(&scratch), 2);
        let free = NewFile::write(&scratch.join("free"), b"new", 0o600).expect("written");
        free.name_if_free(Durability::PowerCut).expect("free");
        assert_eq!(files(&scratch), 3);
    }
}
