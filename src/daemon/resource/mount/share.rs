//! Network shares, whose server may be unreachable when the group stops.
use super::within;
use latido_platform::mount_table::Mounted;
use latido_platform::process::{ChildExit, Launch, spawn};
use rustix::io::Errno;
use rustix::mount::{UnmountFlags, unmount};
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

/// Network file system types.
const TYPES: [&str; 6] = ["nfs", "nfs4", "cifs", "smb3", "ceph", "9p"];
/// How long to wait for an unmount. The kernel removes the mount first and then disconnects from
/// the server; only the first step matters.
const UNMOUNT: Duration = Duration::from_secs(1);

pub(super) fn is_share(one: &Mounted) -> bool {
    TYPES.contains(&one.fs.as_str())
}

/// Whether the server responds in time. The test runs in a child process, which can be killed; a
/// blocked thread would keep the mount busy.
pub(super) fn answers(directory: &Path, timeout: Duration) -> bool {
    let mut command = Command::new("stat");
    command.args(["-f", "--"]).arg(directory);
    !fails(command, timeout)
}

/// Whether the command fails or times out. False if it cannot be started: that says nothing about
/// the server, and is no reason to discard writes.
fn fails(command: Command, timeout: Duration) -> bool {
    let Ok((mut child, _output)) = spawn(command, Launch::default()) else { return false };
    let end = child.run_until(Instant::now() + timeout, Duration::ZERO, &mut ());
    end != Some(ChildExit::Exited(0))
}

/// Aborts pending requests to the server, and unmounts unless the mount is busy. After a normal or
/// lazy unmount the kernel would keep sending them, even once the group runs on another node.
pub(super) fn unmount_by_force(directory: &Path) -> Result<(), Errno> {
    let path = directory.to_owned();
    let force = move || unmount(&path, UnmountFlags::FORCE | UnmountFlags::NOFOLLOW);
    within(UNMOUNT, force).unwrap_or(Err(Errno::BUSY))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_program_that_has_run_shows_that_a_server_is_gone() {
        let timeout = Duration::from_secs(30);
        assert!(answers(Path::new("/"), timeout) && !answers(Path::new("/no/share"), timeout));
        assert!(!fails(Command::new("/no/stat"), timeout));
    }
}
