//! The release of a frozen primary that may not write alone. Its processes cannot even be killed
//! while they wait for the disk, so their writes are made to fail.
use super::{DrbdResource, MAJOR, picture, run};
use latido_messages::{Message, msg};
use latido_platform::mount_table::{MountTable, Mounted};
use latido_platform::{fs_shutdown, thread};
use std::fs::File;
use std::os::unix::fs::MetadataExt;
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};

const STACK: usize = 64 << 10;
/// A file system shutdown takes effect within this time, even if the call still blocks on the disk.
const SHUTDOWN: Duration = Duration::from_millis(300);
/// How long a forced detach may take, and the interval of polling for its end.
const DETACH: Duration = Duration::from_secs(5);
const POLL: Duration = Duration::from_millis(50);

/// Fails the pending and later writes. The data stays as after a power cut, so DRBD resynchronises
/// it without a split brain after [`rejoin`].
pub fn release(data: &DrbdResource) -> Result<(), Message> {
    let name = &data.name;
    // Disconnect first: a diskless primary would write to the peer's disk once that is reachable.
    // That fails if DRBD has already given up, as it does when it meets a newer primary.
    if let Err(why) = run("drbdadm", &["--", "--force", "disconnect", name])
        && !picture()?.of(name).is_some_and(|data| data.is_alone())
    {
        return Err(why);
    }
    shut_down_file_systems(data);
    for volume in &data.volumes {
        run("drbdsetup", &["detach", &volume.minor, "--force"])?;
    }
    // Wait until all disks are detached. Resuming with one, even a `Failed` one, would start a new
    // generation of the data, and so cause a split brain.
    let end = Instant::now() + DETACH;
    while !picture()?.of(name).is_none_or(|data| data.all_disks_are(&["Diskless"])) {
        if Instant::now() >= end {
            return Err(msg!(drbd_not_detached));
        }
        std::thread::sleep(POLL);
    }
    data.volumes.iter().try_for_each(|it| run("drbdsetup", &["resume-io", &it.minor]).map(drop))
}

/// Attaches and connects a released resource, once it is secondary.
pub fn rejoin(name: &str) -> Result<(), Message> {
    run("drbdadm", &["down", name])?;
    super::bring_up(name)
}

/// Shuts down the file systems on the resource, so that a pending `fsync` fails. DRBD would report
/// success for a write that has reached only the local disk.
fn shut_down_file_systems(data: &DrbdResource) {
    let (done, all_done) = channel::<()>();
    for Mounted { directory, disk: (major, minor), .. } in mounts_on(data) {
        let done = done.clone();
        // Ignore errors: the release must go on even if the file system cannot be shut down.
        let _ = thread::start("drbd-release", STACK, move || {
            // Check the device number: another file system may be mounted on the same directory.
            let device = rustix::fs::makedev(major, minor);
            if let Ok(root) = File::open(directory)
                && root.metadata().is_ok_and(|it| it.dev() == device)
            {
                let _ = fs_shutdown::shut_down(&root);
            }
            drop(done);
        });
    }
    drop(done);
    let _ = all_done.recv_timeout(SHUTDOWN);
}

/// The type of a file system on the resource whose pending writes [`release`] cannot make fail.
pub fn unreleasable_file_system(name: &str) -> Option<String> {
    let mut types = mounts_on(&picture().ok()?.of(name)?).into_iter().map(|mount| mount.fs);
    types.find(|fs| !fs_shutdown::TYPES.contains(&fs.as_str()))
}

/// The mounts of the resource's devices, and of all devices on top of them.
fn mounts_on(data: &DrbdResource) -> Vec<Mounted> {
    let (mounts, mut found) = (MountTable::read().unwrap_or_default(), Vec::new());
    let minors = data.volumes.iter().filter_map(|volume| volume.minor.parse().ok());
    let mut disks: Vec<(u32, u32)> = minors.map(|minor| (MAJOR, minor)).collect();
    while let Some((major, minor)) = disks.pop() {
        disks.extend(devices_on(major, minor));
        // A btrfs mount has an anonymous device number, so compare its source too.
        let is_source = |path: &str| {
            let device = rustix::fs::makedev(major, minor);
            path.starts_with("/dev/") && std::fs::metadata(path).is_ok_and(|it| it.rdev() == device)
        };
        let is_on_it = |it: &&Mounted| it.disk == (major, minor) || is_source(&it.source);
        found.extend(mounts.iter().filter(is_on_it).cloned());
    }
    found
}

/// The devices directly on top of one, such as those of LUKS and LVM.
fn devices_on(major: u32, minor: u32) -> impl Iterator<Item = (u32, u32)> {
    let holders = std::fs::read_dir(format!("/sys/dev/block/{major}:{minor}/holders"));
    holders.into_iter().flatten().flatten().filter_map(|holder| {
        let number = std::fs::read_to_string(holder.path().join("dev")).ok()?;
        let (major, minor) = number.trim().split_once(':')?;
        major.parse().ok().zip(minor.parse().ok())
    })
}
