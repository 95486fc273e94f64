//! Private mounts for a test's thread.
use rustix::mount::{MountFlags, MountPropagationFlags, mount, mount_change};
use rustix::thread::{CapabilitySet, UnshareFlags, capabilities, unshare_unsafe};
use std::io;
use std::path::Path;

/// Runs `test` on a thread with a private mount namespace.
pub fn with_own_mounts(test: impl FnOnce() + Send) {
    let enter = || {
        enter_own_mounts().expect("this test mounts file systems: run it as root");
        test();
    };
    if let Err(panic) = std::thread::scope(|scope| scope.spawn(enter).join()) {
        std::panic::resume_unwind(panic);
    }
}

/// Runs a test that watches temporary files, so that other tests' files do not disturb it.
///
/// With `CAP_SYS_ADMIN`, the watcher uses fanotify, which sees a whole file system, so the test
/// gets a private tmpfs. Otherwise it uses inotify, which needs no isolation.
pub fn on_own_disk(test: impl FnOnce() + Send) {
    let held = capabilities(None).expect("this thread's capabilities").effective;
    if !held.contains(CapabilitySet::SYS_ADMIN) {
        return test();
    }
    with_own_mounts(|| {
        let place = std::env::temp_dir();
        mount("none", &place, "tmpfs", MountFlags::empty(), None).expect("a disk in memory");
        test();
    });
}

#[allow(unsafe_code)]
fn enter_own_mounts() -> io::Result<()> {
    // SAFETY: the safety requirement of `unshare_unsafe` applies only to `UnshareFlags::FILES`,
    // which is not set.
    unsafe { unshare_unsafe(UnshareFlags::FS | UnshareFlags::NEWNS) }?;
    let private = MountPropagationFlags::PRIVATE | MountPropagationFlags::REC;
    Ok(mount_change(Path::new("/"), private)?)
}
