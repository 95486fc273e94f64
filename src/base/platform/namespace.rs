//! Namespaces of the calling thread (unshare(2)).
use rustix::fd::AsFd;
use rustix::thread::{LinkNameSpaceType, UnshareFlags, move_into_link_name_space};
use std::io;

/// Moves the calling thread into a new, empty network namespace.
pub fn new_network() -> io::Result<()> {
    unshare(UnshareFlags::NEWNET)
}

/// Gives the calling thread its own mounts.
pub fn new_mounts() -> io::Result<()> {
    unshare(UnshareFlags::NEWNS)
}

/// Makes the calling thread's next child PID 1 of a new PID namespace. The thread cannot spawn
/// threads afterwards.
pub fn new_pids_for_children() -> io::Result<()> {
    unshare(UnshareFlags::NEWPID)
}

/// Gives the calling process its own mounts, host name and System V IPC objects. The process must
/// be single-threaded.
pub fn new_machine() -> io::Result<()> {
    unshare(UnshareFlags::NEWNS | UnshareFlags::NEWUTS | UnshareFlags::NEWIPC)
}

/// Moves the calling process into a new user namespace, where it may create other namespaces. The
/// process must have one thread only (`EINVAL` otherwise).
pub fn new_user() -> io::Result<()> {
    unshare(UnshareFlags::NEWUSER)
}

/// Runs `job` on a temporary thread in another process's mount namespace.
///
/// # Errors
/// The process has exited, or CAP_SYS_ADMIN is missing.
pub fn in_mounts_of<T: Send>(pid: i32, job: impl FnOnce() -> T + Send) -> io::Result<T> {
    let space = std::fs::File::open(format!("/proc/{pid}/ns/mnt"))?;
    let enter = move || {
        // Unshare first, so that the other threads keep their working and root directories.
        unshare(UnshareFlags::FS)?;
        move_into_link_name_space(space.as_fd(), Some(LinkNameSpaceType::Mount))?;
        Ok(job())
    };
    std::thread::scope(|scope| scope.spawn(enter).join())
        .unwrap_or_else(|_| Err(io::ErrorKind::Other.into()))
}

#[allow(unsafe_code)]
fn unshare(flags: UnshareFlags) -> io::Result<()> {
    // SAFETY: `unshare_unsafe` is unsafe only with `UnshareFlags::FILES`, which no caller in this
    // file passes.
    unsafe { rustix::thread::unshare_unsafe(flags) }.map_err(Into::into)
}
