//! Shares of file servers, which may be gone when the group stops.
use super::within;
use latido_platform::mount_table::Mounted;
use latido_platform::process::{ChildExit, spawn};
use rustix::io::Errno;
use rustix::mount::{UnmountFlags, unmount};
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

/// The types whose data is on another machine.
const TYPES: [&str; 6] = ["nfs", "nfs4", "cifs", "smb3", "ceph", "9p"];
/// How long an unmount is waited for. The mount is gone first; then the kernel takes leave of the
/// server, which need not be waited for.
const UNMOUNT: Duration = Duration::from_secs(1);

pub(super) fn is_share(one: &Mounted) -> bool {
    TYPES.contains(&one.fs.as_str())
}

/// Whether the server answers in time. A program asks, because it can be killed: a thread that
/// waits would keep the mount busy.
pub(super) fn answers(directory: &Path, patience: Duration) -> bool {
    let mut command = Command::new("stat");
    command.args(["-f", "--"]).arg(directory);
    !fails(command, patience)
}

/// A program that cannot be started says nothing about the server, and is no reason to discard
/// writes.
fn fails(command: Command, patience: Duration) -> bool {
    let Ok((mut child, _output)) = spawn(command) else { return false };
    let end = child.run_until(Instant::now() + patience, Duration::ZERO, &mut ());
    end != Some(ChildExit::Exited(0))
}

/// Fails the requests that wait for the server, and unmounts unless it is busy. After a plain or a
/// lazy unmount the kernel would go on sending them, also when the group runs on another node.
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
        let patience = Duration::from_secs(30);
        assert!(answers(Path::new("/"), patience) && !answers(Path::new("/no/share"), patience));
        assert!(!fails(Command::new("/no/stat"), patience));
    }
}
