//! File system resources. They are mounted with mount(2), or mount(8) where necessary. Unmounting
//! terminates the processes that keep them busy.
//!
#![cfg_attr(doc, doc = include_str!("mount/design.md"))]
pub(super) mod disk;
mod holders;
mod options;
mod removal;
mod share;

use crate::native::MountContext;
use disk::MountSource;
use latido_config::Mount;
use latido_driver::{ActionDeadline, NativeResult, NativeState};
use latido_messages::{Message, msg};
use latido_platform::mount_table::{ABORTED, MountTable, Mounted};
use rustix::io::Errno;
use rustix::mount::MountFlags;
use std::ffi::CStr;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

/// How long a disk may take to appear. udev creates its symlinks shortly after DRBD has promoted
/// it.
const APPEARS: Duration = Duration::from_secs(5);
/// How long a mount may take to appear after mount(8) has exited.
const SHOWS: Duration = Duration::from_secs(2);
/// Part of an action's timeout reserved for reporting the error.
const RESERVE: Duration = Duration::from_millis(500);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Read-only file systems.
const ONLY_READ: [&str; 4] = ["squashfs", "erofs", "iso9660", "cramfs"];
/// Errors from a file system that has failed or lost its server.
const BROKEN: [Errno; 12] = [
    Errno::HOSTDOWN,
    Errno::HOSTUNREACH,
    Errno::TIMEDOUT,
    Errno::CONNREFUSED,
    Errno::IO,
    Errno::NOTCONN,
    Errno::CONNABORTED,
    Errno::STALE,
    Errno::NXIO,
    Errno::NODEV,
    Errno::UCLEAN,
    Errno::BADMSG,
];

pub(super) fn start(it: &Mount, setting: &MountContext, limit: ActionDeadline) -> NativeResult {
    let device = wait_for(it, limit)?;
    let table = MountTable::read()?;
    let place = MountTarget::new(it, Some(device), setting, &table);
    if place.find(&table).is_some() {
        println!("{} is already mounted on {}", it.device, it.directory.display());
        return place.check(&table, limit);
    }
    let there = place.directory.display();
    if let Some(other) = table.at(&place.directory).find(|one| table.is_bare(one)) {
        return Err(msg!(mount_occupied, other = other.source, there, device = it.device));
    }
    if !place.directory.is_dir() {
        std::fs::create_dir_all(&place.directory)
            .map_err(|error| msg!(mount_no_directory, there, error))?;
        println!("created directory {there}");
    }
    match &place.device {
        Some(MountSource::Disk(disk)) => {
            if !place.is_part_of_another(setting, &table) {
                refuse_shared(disk, &table)?;
                prepare(disk, it)?;
            }
            mount_disk(disk, it, &place.directory)
        }
        Some(MountSource::Elsewhere) => {
            // On a timeout, this line is reported as the last output.
            println!("waiting for {} to be mounted", it.device);
            mount_by_program(it, &place.directory)
        }
        _ => mount_by_program(it, &place.directory),
    }
}

pub(super) fn stop(it: &Mount, setting: &MountContext, limit: ActionDeadline) -> NativeResult {
    let table = MountTable::read()?;
    let place = MountTarget::new(it, disk::find(it), setting, &table);
    let whole = place.whole(setting, &table);
    removal::Removal::new(place, whole, limit).run()
}

pub(super) fn status(
    it: &Mount,
    setting: &MountContext,
    limit: ActionDeadline,
) -> Result<NativeState, Message> {
    let table = MountTable::read()?;
    if !setting.ran && table.at(&table.name(&it.directory)).next().is_none() {
        return Ok(NativeState::Stopped);
    }
    let place = MountTarget::new(it, disk::find(it), setting, &table);
    if place.find(&table).is_some() {
        return place.check(&table, limit).map(|()| NativeState::Running);
    }
    match place.whole(setting, &table) {
        None => Ok(NativeState::Stopped),
        Some(one) => Err(msg!(mount_remains, device = it.device, there = one.directory)),
    }
}

/// A file system to mount, and its mount point.
struct MountTarget<'a> {
    wanted: &'a Mount,
    /// The mount point with symlinks resolved, as the kernel lists it.
    directory: PathBuf,
    /// `None`: the disk is missing.
    device: Option<MountSource>,
    /// See [`MountContext::ran`].
    ran: bool,
}

impl<'a> MountTarget<'a> {
    fn new(
        wanted: &'a Mount,
        device: Option<MountSource>,
        setting: &MountContext,
        table: &MountTable,
    ) -> MountTarget<'a> {
        MountTarget { wanted, directory: table.name(&wanted.directory), device, ran: setting.ran }
    }

    fn find<'t>(&self, table: &'t MountTable) -> Option<&'t Mounted> {
        table.iter().find(|one| self.is_it(one, table))
    }

    fn is_it(&self, one: &Mounted, table: &MountTable) -> bool {
        if one.directory != self.directory {
            return false;
        }
        let shown = Path::new(&one.source);
        if one.source.trim_end_matches('/') == self.wanted.device.trim_end_matches('/') {
            return true;
        }
        match &self.device {
            Some(MountSource::Disk(path)) => is_of(one, path),
            Some(MountSource::File(path)) => {
                let (major, minor) = source_of(one).and_then(disk::number).unwrap_or(one.disk);
                let file = format!("/sys/dev/block/{major}:{minor}/loop/backing_file");
                let image = std::fs::read_to_string(file).unwrap_or_default();
                std::fs::canonicalize(path).is_ok_and(|path| path == Path::new(image.trim_end()))
            }
            Some(MountSource::Directory(path)) => {
                part_shown_by(path, table) == Some((one.disk, one.root.clone()))
            }
            // The source cannot be compared: FUSE shows an arbitrary one, and a network share shows
            // the name as its server resolved it.
            Some(MountSource::Elsewhere) => {
                one.fs.starts_with("fuse") || self.ran && share::is_share(one)
            }
            // The device disappeared while mounted.
            None => shown.starts_with("/dev") && !shown.exists(),
        }
    }

    /// Whether the disk is also mounted as the root file system or by an earlier resource of the
    /// group. This mount is then only a part of it, such as a btrfs subvolume, and does not own the
    /// other mounts.
    fn is_part_of_another(&self, setting: &MountContext, table: &MountTable) -> bool {
        let Some(MountSource::Disk(disk)) = &self.device else { return false };
        let earlier: Vec<PathBuf> = setting.before.iter().map(|dir| table.name(dir)).collect();
        table.iter().any(|one| {
            let system = one.is_anonymous() && one.directory == Path::new("/");
            (system || earlier.contains(&one.directory)) && is_of(one, disk)
        })
    }

    /// A mount of this disk, if a stop must unmount the disk everywhere because another node may
    /// own it next. This applies even if the configured directory is already unmounted.
    fn whole(&self, setting: &MountContext, table: &MountTable) -> Option<Mounted> {
        if self.is_part_of_another(setting, table) {
            return None;
        }
        let one = match (self.find(table), &self.device) {
            (_, Some(MountSource::Directory(_) | MountSource::Elsewhere)) => return None,
            (Some(one), _) => one.clone(),
            (None, Some(MountSource::Disk(disk))) if setting.ran => {
                let first = |table: &MountTable| table.iter().find(|one| is_of(one, disk)).cloned();
                first(table).or_else(|| first(&holders::elsewhere(|one| is_of(one, disk))?.1))?
            }
            (None, _) => return None,
        };
        let of_system = table.at(Path::new("/")).any(|root| root.is_same_disk(&one));
        let on_disk = !one.is_anonymous() || source_of(&one).is_some();
        (on_disk && !of_system).then_some(one)
    }

    /// Checks that the mounted file system is usable.
    fn check(&self, table: &MountTable, limit: ActionDeadline) -> NativeResult {
        let Some(one) = self.find(table) else { return Ok(()) };
        let (there, source) = (self.directory.display(), &one.source);
        if let Some(over) = table.at(&self.directory).find(|over| over.is_on(one)) {
            return Err(msg!(mount_covered, over = over.source, source, there));
        }
        let stopped = one.has("ro") || ABORTED.iter().any(|option| one.has(option));
        let expected =
            options::only_read(&self.wanted.options) || ONLY_READ.contains(&one.fs.as_str());
        if stopped && !expected {
            return Err(msg!(mount_read_only, source, there));
        }
        let directory = self.directory.clone();
        let check = move || {
            // `read_dir` alone is not enough: a network file system answers it from its cache.
            rustix::fs::statfs(&directory)?;
            std::fs::read_dir(&directory)?.next().transpose().map(drop)
        };
        let left = limit.left();
        match within(left - RESERVE.min(left / 4), check) {
            None => Err(msg!(mount_silent, source, there)),
            Some(Err(error))
                if BROKEN.iter().any(|no| error.raw_os_error() == Some(no.raw_os_error())) =>
            {
                Err(msg!(mount_unreadable, source, there, error))
            }
            _ => Ok(()),
        }
    }
}

/// Runs `work`, which may hang on a disk or server. Returns `None` on timeout, in which case `work`
/// continues until this process exits.
fn within<T: Send + 'static>(
    timeout: Duration,
    work: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let (done, result) = std::sync::mpsc::channel();
    std::thread::Builder::new().spawn(move || done.send(work())).ok()?;
    result.recv_timeout(timeout).ok()
}

/// The device that a mount names as its source.
fn source_of(one: &Mounted) -> Option<&Path> {
    Some(Path::new(&one.source)).filter(|path| path.starts_with("/dev"))
}

/// Whether a mount belongs to this disk. btrfs and FUSE have anonymous device numbers, so they are
/// identified by their source.
pub(super) fn is_of(one: &Mounted, path: &Path) -> bool {
    let Some(number) = disk::number(path) else { return false };
    let is_it = |source: &Path| {
        disk::number(source) == Some(number) || one.fs == "btrfs" && disk::are_one(path, source)
    };
    one.disk == number || source_of(one).is_some_and(is_it)
}

/// The device number of a directory and its path within that file system, as a bind mount lists
/// them.
fn part_shown_by(path: &Path, table: &MountTable) -> Option<((u32, u32), PathBuf)> {
    let path = std::fs::canonicalize(path).ok()?;
    let id = holders::mount_of(&path)?;
    let below = table.iter().find(|one| one.id == id)?;
    let rest = path.strip_prefix(&below.directory).ok()?;
    Some((below.disk, below.root.join(rest)))
}

fn wait_for(it: &Mount, limit: ActionDeadline) -> Result<MountSource, Message> {
    let end = Instant::now() + APPEARS.min(limit.left() / 2);
    loop {
        if let Some(device) = disk::find(it) {
            return Ok(device);
        }
        if Instant::now() >= end {
            return Err(msg!(mount_no_device, name = it.device));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Rejects a disk that is mounted elsewhere: that unmanaged mount would stay active after the disk
/// moves to another node.
fn refuse_shared(disk: &Path, table: &MountTable) -> NativeResult {
    match table.iter().find(|one| is_of(one, disk)) {
        None => Ok(()),
        Some(one) => Err(msg!(mount_shared, disk, there = one.directory)),
    }
}

/// Runs a file system check if one is required.
fn prepare(disk: &Path, it: &Mount) -> NativeResult {
    if it.fsck {
        return disk::check(disk, it.fs.as_deref());
    }
    if disk::is_damaged(disk) {
        println!(
            "{} is marked as damaged: set `fsck = true` to repair it before mounting",
            disk.display()
        );
    }
    Ok(())
}

fn mount_disk(disk: &Path, it: &Mount, directory: &Path) -> NativeResult {
    let found = match &it.fs {
        Some(fs) => Some(fs.as_str()),
        None => disk::type_of(disk).map_err(|error| refusal(disk, None, &error))?,
    };
    let has_program = |fs: &str| {
        let file = format!("mount.{fs}");
        ["/sbin", "/usr/sbin"].iter().any(|dir| Path::new(dir).join(&file).exists())
    };
    let plain = |fs: &&str| *fs != "auto" && !fs.contains(',') && !has_program(fs);
    let call = found.filter(plain).zip(options::for_the_call(&it.options));
    let Some((fs, (flags, data))) = call else { return mount_by_program(it, directory) };
    let Err(errno) = call_mount(disk, directory, fs, flags, &data) else {
        println!("mounted {} on {} as {fs}", disk.display(), directory.display());
        return Ok(());
    };
    // Retry with mount(8), which may itself handle the option that the file system rejected.
    if errno == Errno::INVAL && !data.is_empty() && mount_by_program(it, directory).is_ok() {
        return Ok(());
    }
    Err(refusal(disk, Some(fs), &errno.into()))
}

fn call_mount(
    disk: &Path,
    directory: &Path,
    fs: &str,
    flags: MountFlags,
    data: &CStr,
) -> rustix::io::Result<()> {
    rustix::mount::mount(disk, directory, fs, flags, data)
}

/// The message for a failed mount, with the fix.
fn refusal(disk: &Path, fs: Option<&str>, error: &io::Error) -> Message {
    let disk = disk.display();
    let why = match error.raw_os_error().map(Errno::from_raw_os_error) {
        Some(Errno::MEDIUMTYPE) => {
            msg!(mount_not_primary, entry = "{ drbd = \"…\" }")
        }
        Some(Errno::INVAL) => msg!(mount_invalid, fs, disk),
        Some(Errno::NODEV) => msg!(mount_unknown_type, fs),
        Some(Errno::BUSY) => {
            msg!(mount_device_busy, disk)
        }
        Some(Errno::ACCESS | Errno::ROFS) => {
            msg!(mount_write_protected)
        }
        Some(Errno::UCLEAN | Errno::BADMSG) => {
            msg!(mount_needs_repair, disk)
        }
        _ => msg!(mount_kernel_error, error),
    };
    msg!(mount_refused, disk, why)
}

/// Whether anything is mounted on `directory`. Waits briefly, because some FUSE programs return
/// before their mount appears.
fn is_mounted_soon(directory: &Path) -> Result<bool, Message> {
    let end = Instant::now() + SHOWS;
    loop {
        let table = MountTable::read()?;
        // An automount point is not the file system itself.
        let mounted = table.at(&table.name(directory)).any(|one| one.fs != "autofs");
        if mounted || Instant::now() >= end {
            return Ok(mounted);
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Mounts with mount(8): for network shares, images, bind mounts, and types with a mount helper.
fn mount_by_program(it: &Mount, directory: &Path) -> NativeResult {
    let mut command = Command::new("mount");
    if let Some(fs) = &it.fs {
        command.args(["-t", fs]);
    }
    if !it.options.is_empty() {
        command.args(["-o", &options::in_foreground(&it.options)]);
    }
    command.arg("--").arg(&it.device).arg(directory);
    match exit_and_errors(command) {
        Ok((Some(0), _)) if !is_mounted_soon(directory)? => {
            Err(msg!(mount_no_effect, device = it.device, directory))
        }
        Ok((Some(0), _)) => {
            println!("mounted {} on {}", it.device, directory.display());
            Ok(())
        }
        Ok((code, errors)) => {
            let text = errors.lines().next().unwrap_or("-").trim();
            Err(msg!(mount_program_failed, device = it.device, directory, code, text))
        }
        Err(error) => Err(msg!(mount_no_program, device = it.device, error)),
    }
}

/// Runs a program and also logs its errors. Does not wait for its background processes.
fn exit_and_errors(mut command: Command) -> io::Result<(Option<i32>, String)> {
    latido_platform::permissions::admit(&mut command)?;
    let (mut reader, writer) = io::pipe()?;
    rustix::fs::fcntl_setfl(&reader, rustix::fs::OFlags::NONBLOCK)?;
    let code = command.stderr(writer).status()?.code();
    let mut errors = Vec::new();
    let _ = io::Read::read_to_end(&mut reader, &mut errors);
    let errors = String::from_utf8_lossy(&errors).into_owned();
    errors.lines().for_each(|line| eprintln!("{line}"));
    Ok((code, errors))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_of_the_program_mount_is_reported_in_its_own_words() {
        let (directory, device) = (PathBuf::from("/no/directory"), "/no/source".to_owned());
        let it = Mount { directory, device, fs: None, options: "bind".into(), fsck: false };
        let why = mount_by_program(&it, &it.directory).expect_err("nothing is there");
        assert!(why.contains(": mount: /no/directory: "), "{why}");
    }
}
