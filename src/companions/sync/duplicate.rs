//! Copying of a file with its owner, mode, times and extended attributes, including ACLs.
use rustix::fs::{
    AtFlags, CWD, FileType, Gid, Mode, OFlags, SeekFrom, Timespec, Timestamps, Uid, XattrFlags,
    chmodat, chownat, ioctl_ficlone, lgetxattr, llistxattr, lremovexattr, lsetxattr, mknodat, seek,
    utimensat,
};
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::fs::{self, File, Metadata, OpenOptions};
use std::io::{self, Read as _};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// The bytes copied between two checks for cancellation.
const PART: u64 = 8 << 20;
/// The maximum size of an extended attribute's value, and of the list of names (xattr(7)).
const ATTRIBUTE_MAX: usize = 1 << 16;

/// Hard-links `from` to `to`, or copies it if that is impossible. `from` must not be a directory.
///
/// # Errors
/// An I/O error, or [`io::ErrorKind::Interrupted`] if cancelled. No partial copy is left.
pub(super) fn duplicate(from: &Path, to: &Path, given_up: &dyn Fn() -> bool) -> io::Result<()> {
    match fs::hard_link(from, to) {
        Ok(()) => return Ok(()),
        // Fall back to a copy: different file systems, no hard link support, or too many links.
        Err(error) if is_for_a_copy(&error) => {}
        Err(error) => return Err(error),
    }
    copy_apart(from, to, given_up)
}

/// The copies made so far of hard-linked files, used to preserve the links on another file system.
#[derive(Default)]
pub(super) struct LinkedCopies(BTreeMap<(u64, u64), PathBuf>);

impl LinkedCopies {
    /// What to duplicate in order to have `from` at `to`: an earlier duplicate, or `from` itself.
    pub(super) fn source(&mut self, from: &Path, to: &Path) -> PathBuf {
        let linked = fs::symlink_metadata(from).ok().filter(|it| it.is_file() && it.nlink() > 1);
        let earlier = linked.and_then(|it| self.0.insert((it.dev(), it.ino()), to.to_owned()));
        earlier.filter(|it| it.is_file()).unwrap_or_else(|| from.to_owned())
    }
}

/// The same as [`duplicate`], but always a copy: later writes to `from` do not change it.
pub(super) fn copy_apart(from: &Path, to: &Path, given_up: &dyn Fn() -> bool) -> io::Result<()> {
    copy_version(from, &fs::symlink_metadata(from)?, to, given_up)
}

/// Copies a file, but fails if `from` is no longer the file that `meta` describes.
pub(super) fn copy_version(
    from: &Path,
    meta: &Metadata,
    to: &Path,
    given_up: &dyn Fn() -> bool,
) -> io::Result<()> {
    let done = copy(from, to, meta, given_up).and_then(|()| copy_metadata(from, to, meta));
    if done.as_ref().is_err_and(|error| error.kind() != io::ErrorKind::AlreadyExists) {
        let _ = fs::remove_file(to);
    }
    done
}

/// Flushes the file system that contains `dir` to disk.
///
/// # Errors
/// The directory cannot be opened, or `syncfs` fails.
pub(super) fn flush_disk(dir: &Path) -> io::Result<()> {
    Ok(rustix::fs::syncfs(File::open(dir)?)?)
}

fn is_for_a_copy(error: &io::Error) -> bool {
    let number = error.raw_os_error().map(Errno::from_raw_os_error);
    matches!(number, Some(Errno::XDEV | Errno::MLINK | Errno::PERM | Errno::OPNOTSUPP))
}

fn copy(from: &Path, to: &Path, meta: &Metadata, given_up: &dyn Fn() -> bool) -> io::Result<()> {
    if meta.is_symlink() {
        return std::os::unix::fs::symlink(fs::read_link(from)?, to);
    }
    if !meta.is_file() {
        let kind = FileType::from_raw_mode(meta.mode());
        return Ok(mknodat(CWD, to, kind, Mode::RUSR | Mode::WUSR, meta.rdev())?);
    }
    // Neither follow nor block: a user may have replaced the file with a symlink or a FIFO.
    let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let source = File::from(rustix::fs::open(from, flags, Mode::empty())?);
    if source.metadata().map(|it| (it.dev(), it.ino()))? != (meta.dev(), meta.ino()) {
        return Err(Errno::STALE.into());
    }
    let mut target = OpenOptions::new().write(true).create_new(true).mode(0o600).open(to)?;
    if ioctl_ficlone(&target, &source).is_ok() {
        return Ok(());
    }
    let mut end = 0;
    loop {
        // Skip holes, so that a sparse file stays sparse.
        let start = match seek(&source, SeekFrom::Data(end)) {
            Err(Errno::NXIO) => {
                return target.set_len(end.max(source.metadata()?.len().min(meta.len())));
            }
            start => start?,
        };
        let length = seek(&source, SeekFrom::Hole(start))?.saturating_sub(start).min(PART);
        seek(&source, SeekFrom::Start(start))?;
        seek(&target, SeekFrom::Start(start))?;
        end = start + io::copy(&mut (&source).take(length), &mut target)?;
        if given_up() {
            return Err(io::ErrorKind::Interrupted.into());
        }
        // Stop at the original length, even if the file keeps growing.
        if end == start || end >= meta.len() {
            return Ok(());
        }
    }
}

/// Copies the owner, mode, times and extended attributes of `from` to `to`.
///
/// # Errors
/// A system call fails.
pub(super) fn copy_metadata(from: &Path, to: &Path, meta: &Metadata) -> io::Result<()> {
    let (owner, group) = (Uid::from_raw(meta.uid()), Gid::from_raw(meta.gid()));
    chownat(CWD, to, Some(owner), Some(group), AtFlags::SYMLINK_NOFOLLOW)?;
    if !meta.is_symlink() {
        chmodat(CWD, to, Mode::from_raw_mode(meta.mode() & 0o7777), AtFlags::empty())?;
    }
    copy_attributes(from, to)?;
    let time = |seconds, nanos: i64| Timespec { tv_sec: seconds, tv_nsec: nanos as _ };
    let times = Timestamps {
        last_access: time(meta.atime(), meta.atime_nsec()),
        last_modification: time(meta.mtime(), meta.mtime_nsec()),
    };
    Ok(utimensat(CWD, to, &times, AtFlags::SYMLINK_NOFOLLOW)?)
}

fn attribute_names(path: &Path) -> io::Result<Vec<Vec<u8>>> {
    let mut list = Vec::with_capacity(ATTRIBUTE_MAX);
    match llistxattr(path, rustix::buffer::spare_capacity(&mut list)) {
        Ok(_) | Err(Errno::OPNOTSUPP | Errno::NOSYS) => {}
        Err(error) => return Err(error.into()),
    }
    Ok(list.split(|byte| *byte == 0).filter(|name| !name.is_empty()).map(Vec::from).collect())
}

/// Copies the extended attributes that the file system of `to` supports.
fn copy_attributes(from: &Path, to: &Path) -> io::Result<()> {
    let names = attribute_names(from)?;
    // The machine's own security labels stay.
    let is_extra = |name: &Vec<u8>| !names.contains(name) && !name.starts_with(b"security.");
    for name in attribute_names(to)?.into_iter().filter(is_extra) {
        lremovexattr(to, name)?;
    }
    let mut value = vec![0u8; if names.is_empty() { 0 } else { ATTRIBUTE_MAX }];
    for name in &names {
        let length = match lgetxattr(from, name, &mut value) {
            Ok(length) => length,
            // The attribute was removed after it was listed.
            Err(Errno::NODATA) => continue,
            Err(error) => return Err(error.into()),
        };
        match lsetxattr(to, name, &value[..length], XattrFlags::empty()) {
            Ok(()) | Err(Errno::OPNOTSUPP) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    /// Assumes that /dev/shm and the temporary directory are on different file systems.
    #[test]
    fn on_another_file_system_a_copy_has_everything() {
        let (here, there) = (TempDir::new(), TempDir::new_in("/dev/shm"));
        let to = there.path("copy");
        let device = |path: &Path| fs::metadata(path).expect("there").dev();
        assert_ne!(device(&here), device(&there), "both are one file system: set TMPDIR");
        let from = here.join("file");
        fs::write(&from, vec![b'x'; 100_000]).expect("written");
        lsetxattr(&from, "user.note", b"mine", XattrFlags::empty()).expect("attributes");
        fs::set_permissions(&from, std::os::unix::fs::PermissionsExt::from_mode(0o4751))
            .expect("set");
        let has_note = |path: &Path| {
            let mut value = [0; 4];
            lgetxattr(path, "user.note", &mut value[..]).is_ok() && value == *b"mine"
        };
        let beside = here.join("beside");
        fs::write(&beside, "").expect("written");
        copy_attributes(&from, &beside).expect("copied");
        assert!(has_note(&beside));
        let link = here.join("link");
        std::os::unix::fs::symlink("nowhere", &link).expect("a link");
        let pipe = here.join("pipe");
        mknodat(CWD, &pipe, FileType::Fifo, Mode::RUSR, 0).expect("a fifo");
        for from in [&from, &link, &pipe] {
            duplicate(from, &to, &|| false).expect("copied");
            let (old, new) = (fs::symlink_metadata(from), fs::symlink_metadata(&to));
            let (old, new) = (old.expect("there"), new.expect("there"));
            let facts = |meta: &Metadata| {
                (meta.mode(), meta.uid(), meta.size(), meta.mtime(), meta.mtime_nsec())
            };
            assert_eq!(facts(&old), facts(&new), "{}", from.display());
            if old.is_file() {
                assert_eq!(fs::read(from).expect("read"), fs::read(&to).expect("read"));
                // A copy lacks attributes only where none can be set: on tmpfs before Linux 6.6.
                let settable = lsetxattr(&to, "user.probe", b"", XattrFlags::empty()).is_ok();
                assert_eq!(has_note(&to), settable);
            }
            fs::remove_file(&to).expect("removed");
        }
        let given_up = duplicate(&from, &to, &|| true).expect_err("not wanted");
        assert!(given_up.kind() == io::ErrorKind::Interrupted && !to.exists());
    }

    #[test]
    fn holes_and_hard_links_survive_a_copy() {
        use std::os::unix::fs::FileExt;
        let (here, there) = (TempDir::new(), TempDir::new_in("/dev/shm"));
        let file = File::create(here.join("a")).unwrap();
        file.write_all_at(b"middle", 3 << 20).and(file.set_len(9 << 20)).unwrap();
        fs::hard_link(here.join("a"), here.join("b")).unwrap();
        let mut links = LinkedCopies::default();
        for (from, to) in ["a", "b"].map(|name| (here.join(name), there.join(name))) {
            duplicate(&links.source(&from, &to), &to, &|| false).unwrap();
            assert!(fs::read(from).unwrap() == fs::read(to).unwrap());
        }
        let copy = fs::metadata(there.join("b")).unwrap();
        assert!(copy.nlink() == 2 && copy.blocks() * 512 < 3 << 20, "{copy:?}");
    }

    #[test]
    fn on_the_same_one_it_is_the_same_file() {
        let here = TempDir::new();
        let (from, to) = (here.join("a"), here.join("b"));
        fs::write(&from, "x").expect("written");
        duplicate(&from, &to, &|| true).expect("linked");
        assert_eq!(fs::metadata(&from).expect("there").ino(), fs::metadata(&to).expect("it").ino());
        assert!(duplicate(&from, &to, &|| false).is_err(), "nothing is replaced");
    }
}
