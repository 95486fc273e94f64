//! The one way to replace a file: whoever reads it, at whatever moment this program or the machine
//! stops, finds the old content or the new one, never half of one.
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// What a file outlives once it was replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Durability {
    /// The end of this program. Enough for what a boot of the machine makes void, and for threads
    /// that must not wait for a disk.
    Process,
    /// A power cut, too: the call returns only when the disk has it.
    PowerCut,
}

/// Replaces a file that one thread of one program writes; it may not be there yet.
///
/// Nobody gets more rights than `mode` says; a link in the place of `path` is replaced, not
/// followed.
///
/// # Errors
/// It could not be done; the file is as it was.
pub fn replace_file(path: &Path, bytes: &[u8], mode: u32, outlives: Durability) -> io::Result<()> {
    let new = with_suffix(path, ".new");
    // What a predecessor left that was ended before the rename.
    let _ = fs::remove_file(&new);
    NewFile::create(new, path, bytes, mode)?.replace(outlives)
}

/// A new file that is complete, and does not have its name yet. If it never gets it, it is removed.
#[derive(Debug)]
pub struct NewFile {
    file: File,
    place: PathBuf,
    path: PathBuf,
}

impl NewFile {
    /// Writes the file that is to be called `path`, beside it, under a name that no other process
    /// uses: several people may run a command at the same time. Nobody gets more rights than `mode`
    /// says, not even for a moment; the umask takes away from them.
    ///
    /// # Errors
    /// It cannot be written; nothing of it is left.
    pub fn write(path: &Path, bytes: &[u8], mode: u32) -> io::Result<NewFile> {
        let place = with_suffix(path, &format!(".{}.new", std::process::id()));
        NewFile::create(place, path, bytes, mode)
    }

    fn create(place: PathBuf, path: &Path, bytes: &[u8], mode: u32) -> io::Result<NewFile> {
        // `create_new` follows no link, and takes over no file that somebody else holds open.
        let file = OpenOptions::new().write(true).create_new(true).mode(mode).open(&place)?;
        let mut new = NewFile { file, place, path: path.to_owned() };
        new.file.write_all(bytes)?;
        Ok(new)
    }

    /// Where it is until it has its name.
    pub(crate) fn place(&self) -> &Path {
        &self.place
    }

    /// The file itself.
    pub(crate) fn file(&self) -> &File {
        &self.file
    }

    /// Sets its permission bits, whatever the umask is.
    ///
    /// # Errors
    /// Those of `fchmod(2)`; some file systems have no permissions.
    pub fn set_mode(&self, mode: u32) -> io::Result<()> {
        self.file.set_permissions(fs::Permissions::from_mode(mode))
    }

    /// Gives it its name, in the place of the file that has it.
    ///
    /// # Errors
    /// It cannot be done; the old file is as it was.
    pub fn replace(self, outlives: Durability) -> io::Result<()> {
        self.finish(outlives, |place, path| fs::rename(place, path))
    }

    /// Gives it its name, unless there is a file of that name.
    ///
    /// # Errors
    /// It cannot be done, or there is one ([`io::ErrorKind::AlreadyExists`]).
    pub fn name_if_free(self, outlives: Durability) -> io::Result<()> {
        // Unlike a rename, a link never replaces what somebody else made meanwhile.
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
            // Before the rename: else the new name could reach the disk without the content.
            self.file.sync_all()?;
        }
        name(&self.place, &self.path)?;
        match outlives {
            Durability::Process => Ok(()),
            // The new name, too, must outlive the power.
            Durability::PowerCut => File::open(directory(&self.path))?.sync_all(),
        }
    }
}

impl Drop for NewFile {
    fn drop(&mut self) {
        // A full disk is not to be fuller by half a file. After a rename there is none.
        let _ = fs::remove_file(&self.place);
    }
}

/// The directory that a file stands in.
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

    /// `forget` is what a power cut or SIGKILL does: nothing clears up.
    #[test]
    fn after_a_cut_in_the_middle_the_file_is_the_old_one_and_can_still_be_replaced() {
        let scratch = TempDir::new();
        let path = scratch.join("note");
        replace_file(&path, OLD, 0o600, Durability::PowerCut).expect("written");
        // Cut before, in, and after the writing of the content.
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
