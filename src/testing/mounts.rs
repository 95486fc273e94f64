//! Private mounts for a test's thread.
use rustix::mount::{MountFlags, MountPropagationFlags, mount, mount_change};
use rustix::thread::{UnshareFlags, unshare_unsafe};
use std::io;
use std::path::Path;

/// Does something in a thread with mounts of its own.
pub fn with_own_mounts(test: impl FnOnce() + Send) {
    let enter = || {
        enter_own_mounts().expect("this test mounts file systems: run it as root");
        test();
    };
    if let Err(panic) = std::thread::scope(|scope| scope.spawn(enter).join()) {
        std::panic::resume_unwind(panic);
    }
}

/// Does something where temporary files are on a disk that nobody else uses. An ordinary user, who
/// may mount nothing, does it anywhere.
pub fn on_own_disk(test: impl FnOnce() + Send) {
    let enter = || {
        if enter_own_mounts().is_ok() {
            let place = std::env::temp_dir();
            mount("none", &place, "tmpfs", MountFlags::empty(), None).expect("a disk in memory");
        }
        test();
    };
    if let Err(panic) = std::thread::scope(|scope| scope.spawn(enter).join()) {
        std::panic::resume_unwind(panic);
    }
}

#[allow(unsafe_code)]
fn enter_own_mounts() -> io::Result<()> {
    // SAFETY: the condition of `unshare_unsafe` concerns `UnshareFlags::FILES` alone.
    unsafe { unshare_unsafe(UnshareFlags::FS | UnshareFlags::NEWNS) }?;
    let private = MountPropagationFlags::PRIVATE | MountPropagationFlags::REC;
    Ok(mount_change(Path::new("/"), private)?)
}
