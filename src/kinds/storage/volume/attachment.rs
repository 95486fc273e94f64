//! Attaching and detaching of a volume: its loop devices, its resource file and DRBD.
use super::comparison::CopyMark;
use super::{VolumeRecord, about, drbd_conf};
use crate::drbd::{self, run};
use latido_config::{
    Durability, VOLUMES_DEV_DIR, VOLUMES_RUN_DIR, VolumeConfig, replace_file, volume_device,
};
use latido_driver::machine::{has_module, is_installed};
use latido_messages::{Message, msg};
use latido_platform::{backoff::poll_pause, systemd};
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use std::fs::{self, DirBuilder, File};
use std::os::unix::fs::{DirBuilderExt, symlink};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// How long the kernel may take to close a disk after DRBD is down.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(5);

/// The programs that volumes need, each with its Debian package.
const PROGRAMS: [(&str, &str); 6] = [
    ("drbdadm", "drbd-utils"),
    ("losetup", "mount"),
    ("blkid", "util-linux"),
    ("fsck", "util-linux"),
    ("mkfs.ext4", "e2fsprogs"),
    ("resize2fs", "e2fsprogs"),
];

/// The first program or kernel module that this node lacks for volumes, and how to install it.
pub fn missing_software() -> Option<Message> {
    if let Some((program, package)) = PROGRAMS.iter().find(|(name, _)| !is_installed(name)) {
        return Some(msg!(volume_no_program, program, package));
    }
    let is_loaded = |name: &str| Path::new("/sys/module").join(name).exists();
    let module = ["drbd", "loop"].into_iter().find(|it| !is_loaded(it) && !has_module(it))?;
    let system = rustix::system::uname();
    Some(msg!(volume_no_module, module, kernel = system.release().to_string_lossy()))
}

/// The exclusive right to attach, detach or change a volume on this node.
pub struct VolumeLock {
    _file: File,
}

impl VolumeLock {
    fn open(name: &str) -> std::io::Result<File> {
        // Restrict the directory to root: it bypasses the permissions of the data's usual parents.
        DirBuilder::new().recursive(true).mode(0o700).create(VOLUMES_RUN_DIR)?;
        File::create(format!("{VOLUMES_RUN_DIR}/{name}.lock"))
    }

    /// Waits for the lock.
    pub fn take(name: &str) -> Result<VolumeLock, Message> {
        let locked = Self::open(name).and_then(|file| file.lock().map(|()| file));
        Ok(VolumeLock { _file: locked.map_err(about(VOLUMES_RUN_DIR.as_ref()))? })
    }

    /// Takes the lock unless a command has it for long.
    fn take_soon(name: &str) -> Option<VolumeLock> {
        let start = Instant::now();
        loop {
            let lock = Self::try_take(name);
            if lock.is_some() || start.elapsed() > RELEASE_TIMEOUT {
                return lock;
            }
            std::thread::sleep(poll_pause(start.elapsed()));
        }
    }

    /// The lock that all keepers share while they live. `latido upgrade` waits for it.
    pub(super) fn share_among_keepers() -> std::io::Result<VolumeLock> {
        let file = Self::open("all.keepers")?;
        file.lock_shared().map(|()| VolumeLock { _file: file })
    }

    /// Takes the lock if it is free.
    pub(super) fn try_take(name: &str) -> Option<VolumeLock> {
        Self::open(name).ok().filter(|it| it.try_lock().is_ok()).map(|_file| VolumeLock { _file })
    }
}

/// Attaches a volume if it is down.
///
/// # Errors
/// Also if its creation or removal is unfinished.
pub fn attach_ready(name: &str) -> Result<(), Message> {
    let _lock = VolumeLock::take(name)?;
    let record = VolumeRecord::usable(name)?;
    if drbd::picture()?.of(name).is_none() { record.attach() } else { Ok(()) }
}

/// The end of the daemon. Detaches the volumes if the machine is shutting down: their open files
/// would keep the root file system from being unmounted cleanly, and the peer's writes would wait
/// for a timeout.
pub fn shut_down(volumes: &[VolumeConfig]) {
    let state = || systemd::run(&["show", "-p", "SystemState"], systemd::QUERY_TIMEOUT);
    let is_stopping =
        !volumes.is_empty() && state().is_some_and(|state| state.trim().ends_with("=stopping"));
    for VolumeConfig { name, .. } in volumes.iter().filter(|it| VolumeRecord::exists(&it.name)) {
        let lock =
            if is_stopping { VolumeLock::take(name).ok() } else { VolumeLock::take_soon(name) };
        let Some(lock) = lock else { continue };
        // Held until this process exits, or the keeper would attach it again.
        std::mem::forget(lock);
        let Ok(record) = VolumeRecord::read(name) else { continue };
        if let Err(why) = if is_stopping { record.detach() } else { record.suspend_encryption() } {
            eprintln!("latido: cannot detach the volume {name}: {why}");
        }
    }
}

/// The link to the loop device of a file. Loop numbers change from boot to boot.
pub(super) fn loop_link(file: &Path) -> PathBuf {
    Path::new(VOLUMES_DEV_DIR).join(file.file_name().unwrap_or_default())
}

/// The loop devices that use a file.
pub(super) fn loop_devices(file: &Path) -> Result<Vec<String>, Message> {
    let list = ["--noheadings", "--output=NAME", "--associated", &file.to_string_lossy()];
    Ok(run("losetup", &list)?.split_whitespace().map(str::to_owned).collect())
}

fn set_link(link: &Path, target: &str) -> Result<(), Message> {
    if fs::read_link(link).is_ok_and(|it| it == Path::new(target)) {
        return Ok(());
    }
    let _ = fs::remove_file(link);
    fs::create_dir_all(VOLUMES_DEV_DIR).and_then(|()| symlink(target, link)).map_err(about(link))
}

pub(super) fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

fn attach_loop(path: &Path) -> Result<(), Message> {
    let options = ["--find", "--show", "--nooverlap", "--sector-size=4096", "--direct-io=on"];
    let device = run("losetup", &[&options[..], &[&path.to_string_lossy()]].concat())?;
    let settings = Path::new("/sys/block").join(device.trim().trim_start_matches("/dev/"));
    // Require direct I/O: otherwise an acknowledged write could be only in the standby's memory.
    if !fs::read_to_string(settings.join("loop/dio")).is_ok_and(|it| it.trim() == "1") {
        return Err(msg!(volume_no_direct_io, path));
    }
    // Disable discards: `fstrim` would make the file sparse, and writes could fail on a full disk.
    let discards = settings.join("queue/discard_max_bytes");
    fs::write(&discards, "0").map_err(about(&discards))?;
    set_link(&loop_link(path), device.trim())
}

/// Waits until nothing has exclusive use of a block device, for at most [`RELEASE_TIMEOUT`]. If it
/// stays in use, the next step that needs it reports that.
fn wait_until_unused(device: &Path) {
    let (flags, start) = (OFlags::RDONLY | OFlags::EXCL | OFlags::CLOEXEC, Instant::now());
    let is_in_use = || matches!(rustix::fs::open(device, flags, Mode::empty()), Err(Errno::BUSY));
    while is_in_use() && start.elapsed() < RELEASE_TIMEOUT {
        std::thread::sleep(poll_pause(start.elapsed()));
    }
}

fn load_module(name: &str) -> Result<(), Message> {
    let is_loaded = Path::new("/sys/module").join(name).exists();
    if is_loaded { Ok(()) } else { run("modprobe", &[name]).map(drop) }
}

fn write_if_changed(path: &Path, text: &str) -> Result<(), Message> {
    if fs::read_to_string(path).is_ok_and(|old| old == text) {
        return Ok(());
    }
    replace_file(path, text.as_bytes(), 0o600, Durability::PowerCut).map_err(about(path))
}

/// Callers of the methods that change something hold the [`VolumeLock`].
impl VolumeRecord {
    /// The record of a volume that the daemon may attach and mount.
    pub fn usable(name: &str) -> Result<VolumeRecord, Message> {
        let record = VolumeRecord::read(name)?;
        record.stage.unfinished().filter(|_| !record.stage.is_usable()).map_or(Ok(record), Err)
    }

    /// The block device under DRBD.
    pub fn disk(&self) -> PathBuf {
        if self.metadata().is_some() { loop_link(&self.data()) } else { self.data() }
    }

    /// The DRBD resource file. The kernel's calls of the handler need it, too.
    pub fn resource_file(&self) -> PathBuf {
        Self::resource_file_of(&self.name)
    }

    /// The resource file of the volume `name`.
    pub fn resource_file_of(name: &str) -> PathBuf {
        format!("/etc/drbd.d/latido-{name}.res").into()
    }

    /// The files that get loop devices.
    pub fn files(&self) -> Vec<PathBuf> {
        self.metadata().map_or(Vec::new(), |metadata| vec![metadata, self.data()])
    }

    /// Runs `drbdadm` for this volume, ignoring this machine's global settings. With the defaults
    /// it refuses to run while the node's address is missing, as on a direct cable whose peer is
    /// off.
    pub fn drbdadm(&self, args: &[&str]) -> Result<String, Message> {
        if args.iter().any(|command| ["up", "adjust", "connect"].contains(command)) {
            self.protect()?;
        }
        let path = format!("{VOLUMES_RUN_DIR}/{}.conf", self.name);
        let global = "global { usage-count no; disable-ip-verification; }";
        let text = format!("{global}\ninclude \"{}\";\n", self.resource_file().display());
        write_if_changed(path.as_ref(), &text)?;
        run("drbdadm", &[&["-c", &path], args, &[&self.name]].concat())
    }

    /// Sets up all that DRBD needs for this volume.
    pub fn prepare(&self) -> Result<(), Message> {
        missing_software().map_or(Ok(()), Err)?;
        if host_name() == self.peer.node {
            return Err(msg!(volume_cloned, node = self.own.node));
        }
        let mut needed = [self.data()].into_iter().chain(self.metadata());
        if let Some(path) = needed.find(|path| !path.exists()) {
            return Err(msg!(volume_storage_missing, path));
        }
        super::backing_files::stale_copy(self).map_or(Ok(()), Err)?;
        ["drbd", "loop"].into_iter().try_for_each(load_module)?;
        self.files().iter().try_for_each(|file| attach_loop(file))?;
        set_link(volume_device(&self.name).as_ref(), &format!("/dev/drbd{}", self.minor))?;
        self.write_resource_file()
    }

    fn resource_text(&self) -> String {
        drbd_conf::text(self, &host_name(), drbd_conf::is_drbd_8())
    }

    pub(super) fn write_resource_file(&self) -> Result<(), Message> {
        write_if_changed(&self.resource_file(), &self.resource_text())
    }

    /// Whether the resource file is missing or out of date, as after a change of the host name.
    /// `drbdadm` can then neither demote the volume nor run its handler.
    pub(super) fn has_old_file(&self) -> bool {
        fs::read_to_string(self.resource_file()).ok() != Some(self.resource_text())
    }

    /// Brings DRBD up, or adjusts it to this record. A copy that may have data is held until its
    /// stamp has been compared.
    pub fn attach(&self) -> Result<(), Message> {
        self.prepare()?;
        match drbd::picture()?.of(&self.name) {
            Some(_) if !self.is(CopyMark::Held) => return self.drbdadm(&["adjust"]).map(drop),
            Some(data) if data.has_disk() => return Ok(()),
            Some(_) => self.take_down()?,
            None => {}
        }
        let is_held = self.stage.is_usable() && !self.is(CopyMark::Blank);
        self.set_mark(CopyMark::Held, is_held)?;
        // These are the steps of `up`, without its last one.
        let steps: &[&str] = match (is_held, drbd_conf::is_drbd_8()) {
            (false, _) => &["up"],
            (true, true) => &["new-resource", "new-minor", "attach"],
            (true, false) => &[
                "new-resource",
                "new-minor",
                "new-peer",
                "new-path",
                "peer-device-options",
                "attach",
            ],
        };
        // This moves the metadata to the end of a device that has grown since the last call.
        let follow_growth = || self.metadata().is_none().then(|| self.drbdadm(&["check-resize"]));
        follow_growth();
        // Take it down on failure: half up, it would look like a failed disk and not be retried.
        let done = steps.iter().try_for_each(|step| self.drbdadm(&[step]).map(drop));
        done.inspect_err(|_| drop(self.take_down()))?;
        follow_growth();
        Ok(())
    }

    /// Makes a DRBD that is alone connect.
    pub(super) fn start_connecting(&self) -> Result<(), Message> {
        if !drbd_conf::is_drbd_8() {
            // This fails unless a change of the addresses has deleted the path.
            let _ = self.drbdadm(&["new-path"]);
        }
        self.drbdadm(&["connect"]).map(drop)
    }

    /// Takes DRBD down, and keeps the loop devices. Fails while the volume is mounted.
    pub fn take_down(&self) -> Result<(), Message> {
        if drbd::picture()?.of(&self.name).is_none() {
            return Ok(());
        }
        run("drbdsetup", &["down", &self.name])?;
        // The kernel closes DRBD's disk a little later. Until then, `mkfs` and `mount` refuse it.
        wait_until_unused(&self.disk());
        Ok(())
    }

    /// Takes DRBD down, and frees the loop devices.
    pub fn detach(&self) -> Result<(), Message> {
        self.take_down()?;
        self.unprotect();
        let _ = fs::remove_file(volume_device(&self.name));
        for file in self.files() {
            let _ = fs::remove_file(loop_link(&file));
            for device in loop_devices(&file)? {
                run("losetup", &["--detach", &device])?;
            }
        }
        Ok(())
    }
}
