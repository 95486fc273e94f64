//! Immediate reset of this machine: nothing is stopped, and nothing is written to the disks.
use rustix::system::{RebootCommand, reboot};
use std::os::unix::fs::MetadataExt;

/// The inode number of the initial PID namespace (`PROC_PID_INIT_INO`).
const INITIAL_NAMESPACE: u64 = 0xEFFF_FFFC;

/// Resets this machine, or terminates this container. Returns only on failure, with the reason.
///
/// SysRq is tried first because it is immediate, whereas `reboot(2)` shuts down every device and
/// may hang in a driver. In a container only `reboot(2)` is used, since SysRq would reset the host.
pub fn now() -> String {
    let whole_machine = std::fs::metadata("/proc/self/ns/pid")
        .is_ok_and(|namespace| namespace.ino() == INITIAL_NAMESPACE);
    let sysrq = match whole_machine {
        true => std::fs::write("/proc/sysrq-trigger", "b").map_err(|error| error.to_string()),
        false => Err("this is a container".to_owned()),
    };
    let call = reboot(RebootCommand::Restart);
    let describe = |outcome: Result<(), String>| outcome.err().unwrap_or("no effect".to_owned());
    format!(
        "sysrq-trigger: {}; reboot(2): {}",
        describe(sysrq),
        describe(call.map_err(|error| error.to_string()))
    )
}
