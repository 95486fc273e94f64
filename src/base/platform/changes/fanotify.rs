//! The fanotify(7) backend, which watches whole file systems.
//!
//! An event contains a directory's file handle and an entry's name. The handle is resolved to its
//! current path, and events outside the watched directories are dropped. No descriptor stays open
//! on a watched file system, so that it can be unmounted.
use super::{Coverage, FsBackend, FsChangeKind, FsChanges, Means};
use rustix::fs::{Mode, OFlags, major, minor, open, stat, statvfs};
use rustix::io::{Errno, read};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{CString, OsStr};
use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, FromRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// The size of the read buffer, and the maximum number of reads per call.
const BUFFER: usize = 64 << 10;
const READS_MAX: usize = 64;
/// The capacity of the cache of directory paths.
const PATH_CACHE_MAX: usize = 8192;
/// The maximum size of a file handle (`MAX_HANDLE_SZ`).
const HANDLE_MAX: usize = 128;

const CHANGES: u64 = libc::FAN_CREATE
    | libc::FAN_DELETE
    | libc::FAN_MODIFY
    | libc::FAN_CLOSE_WRITE
    | libc::FAN_ATTRIB
    | libc::FAN_ONDIR;
/// The rename events: one with both paths (Linux 5.17), or one for each path.
const RENAMES: [u64; 2] = [libc::FAN_RENAME, libc::FAN_MOVED_FROM | libc::FAN_MOVED_TO];

/// A watched directory, with its configured and its canonical path.
struct MarkedDir {
    path: PathBuf,
    real: PathBuf,
    /// The file system id, as it appears in events.
    fsid: u64,
    /// The device as listed in fdinfo; `None` if the kernel lists the mark under another device.
    device: Option<String>,
}

pub(super) struct Fanotify {
    fd: OwnedFd,
    places: Vec<MarkedDir>,
    /// Paths by directory handle. An empty list means outside the watched directories.
    path_cache: BTreeMap<Vec<u8>, Vec<PathBuf>>,
    /// Descriptors of watched directories, open only while events are being read.
    open: BTreeMap<PathBuf, OwnedFd>,
    buffer: Vec<u8>,
    written: BTreeSet<PathBuf>,
}

impl Fanotify {
    #[allow(unsafe_code)]
    pub(super) fn new() -> io::Result<Fanotify> {
        let flags = libc::FAN_CLASS_NOTIF
            | libc::FAN_CLOEXEC
            | libc::FAN_NONBLOCK
            | libc::FAN_REPORT_DFID_NAME;
        // SAFETY: the call takes no pointers.
        let fd = unsafe { libc::fanotify_init(flags, (libc::O_RDONLY | libc::O_CLOEXEC) as u32) };
        if fd < 0 {
            return Err(io::Error::last_os_error());
        }
        // SAFETY: the descriptor is new and has no other owner.
        let fd = unsafe { OwnedFd::from_raw_fd(fd) };
        let buffer = vec![0; BUFFER];
        Ok(Fanotify {
            fd,
            places: Vec::new(),
            path_cache: BTreeMap::new(),
            open: BTreeMap::new(),
            written: BTreeSet::new(),
            buffer,
        })
    }

    /// Subscribes to changes on the file system that contains `path`.
    fn mark(&self, path: &Path) -> io::Result<()> {
        let name = CString::new(path.as_os_str().as_bytes())?;
        let [both, each] = RENAMES;
        self.mark_for(&name, CHANGES | both).or_else(|_| self.mark_for(&name, CHANGES | each))
    }

    #[allow(unsafe_code)]
    fn mark_for(&self, name: &CString, events: u64) -> io::Result<()> {
        let flags = libc::FAN_MARK_ADD | libc::FAN_MARK_FILESYSTEM | libc::FAN_MARK_ONLYDIR;
        let (fd, here) = (self.fd.as_raw_fd(), libc::AT_FDCWD);
        // SAFETY: `name` is NUL-terminated and outlives the call.
        let result = unsafe { libc::fanotify_mark(fd, flags, events, here, name.as_ptr()) };
        if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
    }

    /// The devices of the watched file systems, in the format of proc_pid_fdinfo(5).
    fn devices(&self) -> BTreeSet<String> {
        let path = format!("/proc/self/fdinfo/{}", self.fd.as_raw_fd());
        let text = std::fs::read_to_string(path).unwrap_or_default();
        let marks = text.lines().filter_map(|line| line.strip_prefix("fanotify sdev:"));
        marks.filter_map(|mark| mark.split(' ').next()).map(str::to_owned).collect()
    }

    fn events(&mut self, buffer: &[u8], seen: &mut FsChanges) {
        let mut rest = buffer;
        while let Some(event) = FanotifyEvent::first(rest) {
            rest = rest.get(event.length..).unwrap_or_default();
            if event.mask & libc::FAN_Q_OVERFLOW != 0 {
                seen.lost = true;
                self.path_cache.clear();
            } else {
                self.event(&event, seen);
            }
        }
    }

    fn event(&mut self, event: &FanotifyEvent<'_>, seen: &mut FsChanges) {
        let is_directory = event.mask & libc::FAN_ONDIR != 0;
        let appeared = if is_directory { FsChangeKind::Tree } else { FsChangeKind::Entry };
        let (mut old, mut new) = (Vec::new(), Vec::new());
        for record in event.records() {
            let paths = self.paths(&record);
            match record.kind {
                libc::FAN_EVENT_INFO_TYPE_OLD_DFID_NAME => old = paths,
                libc::FAN_EVENT_INFO_TYPE_NEW_DFID_NAME => new = paths,
                libc::FAN_EVENT_INFO_TYPE_DFID_NAME => {
                    let appears = event.mask & (libc::FAN_CREATE | libc::FAN_MOVED_TO) != 0;
                    if appears || !is_directory && event.mask & libc::FAN_MODIFY != 0 {
                        self.written.extend(paths.iter().cloned());
                    }
                    let what = if appears { &appeared } else { &FsChangeKind::Entry };
                    paths.into_iter().for_each(|path| seen.push(path, what.clone()));
                }
                _ => {}
            }
        }
        if let ([from], [to]) = (&old[..], &new[..]) {
            seen.push(to.clone(), FsChangeKind::Moved { from: from.clone() });
        } else {
            self.written.extend(new.iter().cloned());
            old.into_iter().for_each(|path| seen.push(path, FsChangeKind::Entry));
            new.into_iter().for_each(|path| seen.push(path, appeared.clone()));
        }
        if is_directory && event.mask & (libc::FAN_RENAME | RENAMES[1]) != 0 {
            self.path_cache.clear();
        }
    }

    /// The watched paths of an event's entry: several if its directory is mounted more than once.
    fn paths(&mut self, record: &FidRecord<'_>) -> Vec<PathBuf> {
        let key = record.handle;
        if !self.path_cache.contains_key(key) {
            if self.path_cache.len() >= PATH_CACHE_MAX {
                self.path_cache.clear();
            }
            let found = self.find(record);
            self.path_cache.insert(key.to_vec(), found);
        }
        let directories = self.path_cache.get(key).into_iter().flatten();
        // A dot stands for the directory itself.
        let entry = |directory: &PathBuf| match record.name {
            b"." | b"" => directory.clone(),
            name => directory.join(OsStr::from_bytes(name)),
        };
        directories.map(entry).collect()
    }

    /// Resolves a directory handle to its current paths within the watched directories.
    fn find(&mut self, record: &FidRecord<'_>) -> Vec<PathBuf> {
        let mut found = BTreeSet::new();
        let mut mounts: Vec<&Path> = Vec::new();
        for place in self.places.iter().filter(|place| Some(place.fsid) == record.fsid()) {
            // Already resolved through an ancestor on the same file system.
            if mounts.iter().any(|mount| place.real.starts_with(mount)) {
                continue;
            }
            mounts.push(&place.real);
            if !self.open.contains_key(&place.path) {
                let Ok(opened) = open_place(&place.path) else { continue };
                self.open.insert(place.path.clone(), opened);
            }
            let Some(real) = real_path(self.open[&place.path].as_fd(), record) else { continue };
            for place in &self.places {
                if let Ok(rest) = real.strip_prefix(&place.real) {
                    let itself = rest.as_os_str().is_empty();
                    found.insert(if itself { place.path.clone() } else { place.path.join(rest) });
                }
            }
        }
        found.into_iter().collect()
    }
}

impl FsBackend for Fanotify {
    fn fd(&self) -> BorrowedFd<'_> {
        self.fd.as_fd()
    }

    fn add(&mut self, path: &Path) -> io::Result<()> {
        self.remove(path);
        self.mark(path)?;
        let found = stat(path)?;
        let device = format!("{:x}", major(found.st_dev) << 20 | minor(found.st_dev));
        let place = MarkedDir {
            path: path.to_owned(),
            real: std::fs::canonicalize(path)?,
            fsid: statvfs(path)?.f_fsid,
            device: Some(device).filter(|device| self.devices().contains(device)),
        };
        check_handles(path)?;
        self.places.push(place);
        Ok(())
    }

    fn remove(&mut self, path: &Path) {
        self.places.retain(|place| place.path != path);
        self.path_cache.clear();
    }

    fn read(&mut self, seen: &mut FsChanges) -> io::Result<()> {
        let mut buffer = std::mem::take(&mut self.buffer);
        let mut result = Ok(());
        for _ in 0..READS_MAX {
            match read(&self.fd, &mut buffer[..]) {
                Ok(0) | Err(Errno::AGAIN) => break,
                Ok(length) => self.events(&buffer[..length], seen),
                Err(Errno::INTR) => {}
                Err(error) => {
                    result = Err(error.into());
                    break;
                }
            }
        }
        self.buffer = buffer;
        self.open.clear();
        result
    }

    fn written(&mut self) -> &mut BTreeSet<PathBuf> {
        &mut self.written
    }

    fn unmounted(&mut self) -> Vec<PathBuf> {
        let devices = self.devices();
        let gone =
            |place: &&MarkedDir| place.device.as_ref().is_some_and(|it| !devices.contains(it));
        self.places.iter().filter(gone).map(|place| place.path.clone()).collect()
    }

    fn scan_unwatched(&mut self, _seen: &mut FsChanges) {}

    fn coverage(&self) -> Coverage {
        Coverage { means: Means::Fanotify, directories: 0, unwatched: 0 }
    }
}

/// One event: `struct fanotify_event_metadata` and the records that follow it.
struct FanotifyEvent<'a> {
    length: usize,
    mask: u64,
    records: &'a [u8],
}

impl<'a> FanotifyEvent<'a> {
    fn first(buffer: &'a [u8]) -> Option<FanotifyEvent<'a>> {
        let length = usize::try_from(u32::from_ne_bytes(*buffer.first_chunk()?)).ok()?;
        let event = buffer.get(..length)?;
        let header = usize::from(u16::from_ne_bytes(*event.get(6..)?.first_chunk()?));
        let mask = u64::from_ne_bytes(*event.get(8..)?.first_chunk()?);
        Some(FanotifyEvent { length, mask, records: event.get(header..)? })
    }

    fn records(&self) -> impl Iterator<Item = FidRecord<'a>> + use<'a> {
        let mut rest = self.records;
        std::iter::from_fn(move || {
            let length = usize::from(u16::from_ne_bytes(*rest.get(2..)?.first_chunk()?));
            let record = FidRecord::read(rest.get(..length)?)?;
            rest = &rest[length..];
            Some(record)
        })
    }
}

/// `struct fanotify_event_info_fid`: a directory, and the name of an entry in it.
struct FidRecord<'a> {
    kind: u8,
    /// The file system id, followed by the `struct file_handle`.
    handle: &'a [u8],
    name: &'a [u8],
}

/// Sizes in bytes: the record's header, the file system id, and the handle's length and type
/// fields.
const HEADER: usize = 4;
const FSID: usize = 8;
const HANDLE: usize = 8;

impl<'a> FidRecord<'a> {
    fn read(record: &'a [u8]) -> Option<FidRecord<'a>> {
        let size = u32::from_ne_bytes(*record.get(HEADER + FSID..)?.first_chunk()?);
        let end = HEADER + FSID + HANDLE + usize::try_from(size).ok()?;
        let name = record.get(end..)?.split(|byte| *byte == 0).next()?;
        Some(FidRecord { kind: record[0], handle: record.get(HEADER..end)?, name })
    }

    fn fsid(&self) -> Option<u64> {
        let half = |at: usize| {
            let bytes = self.handle.get(at..)?.first_chunk()?;
            Some(u64::from(u32::from_ne_bytes(*bytes)))
        };
        Some(half(0)? | half(4)? << 32)
    }
}

/// `struct file_handle`, with room for the largest handle.
#[repr(C)]
struct FileHandle {
    length: u32,
    kind: i32,
    bytes: [u8; HANDLE_MAX],
}

impl FileHandle {
    fn of(record: &FidRecord<'_>) -> Option<FileHandle> {
        let handle = record.handle.get(FSID..)?;
        let mut bytes = [0; HANDLE_MAX];
        let given = &handle[HANDLE..];
        bytes.get_mut(..given.len())?.copy_from_slice(given);
        let kind = i32::from_ne_bytes(*handle[4..].first_chunk()?);
        Some(FileHandle { length: u32::try_from(given.len()).ok()?, kind, bytes })
    }

    /// Opens the handle. `place` is any directory on the same file system.
    #[allow(unsafe_code)]
    fn open(&mut self, place: BorrowedFd<'_>) -> io::Result<OwnedFd> {
        let flags = libc::O_PATH | libc::O_CLOEXEC;
        let handle = std::ptr::from_mut(self).cast();
        // SAFETY: the struct has the kernel's layout, and `length` does not exceed `bytes`.
        let fd = unsafe { libc::open_by_handle_at(place.as_raw_fd(), handle, flags) };
        if fd < 0 {
            return Err(io::Error::last_os_error());
        }
        // SAFETY: the descriptor is new and has no other owner.
        Ok(unsafe { OwnedFd::from_raw_fd(fd) })
    }
}

fn open_place(path: &Path) -> io::Result<OwnedFd> {
    // open_by_handle_at(2) rejects O_PATH descriptors.
    Ok(open(path, OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty())?)
}

/// Resolves a directory handle through the mount of `place`; `None` if it was deleted.
fn real_path(place: BorrowedFd<'_>, record: &FidRecord<'_>) -> Option<PathBuf> {
    let directory = FileHandle::of(record)?.open(place).ok()?;
    let path = std::fs::read_link(format!("/proc/self/fd/{}", directory.as_raw_fd())).ok()?;
    let is_removed = path.as_os_str().as_bytes().ends_with(b" (deleted)") && !path.exists();
    (!is_removed).then_some(path)
}

/// Checks that this process may open file handles. Some containers allow fanotify but not that.
#[allow(unsafe_code)]
fn check_handles(path: &Path) -> io::Result<()> {
    let place = open_place(path)?;
    let mut handle = FileHandle { length: HANDLE_MAX as u32, kind: 0, bytes: [0; HANDLE_MAX] };
    let (fd, out, mut mount) = (place.as_raw_fd(), std::ptr::from_mut(&mut handle).cast(), 0);
    // SAFETY: the struct has the kernel's layout and room for `length` bytes. The empty name
    // selects the descriptor itself.
    let result = unsafe {
        libc::name_to_handle_at(fd, c"".as_ptr(), out, &raw mut mount, libc::AT_EMPTY_PATH)
    };
    if result < 0 {
        return Err(io::Error::last_os_error());
    }
    handle.open(place.as_fd()).map(drop)
}
