//! Privileges for creating namespaces: root, or else a user namespace.
use super::error::{LabError, LabResult};
use latido_platform::namespace;
use std::fs;
use std::io::{Write, stderr};
use std::os::unix::process::CommandExt;
use std::process::{Command, ExitCode};

/// Advice for when neither is available.
const REMEDY: &str = "\
run it as root (`sudo target/release/latido demo`), or allow user namespaces:
  Debian:           sysctl kernel.unprivileged_userns_clone=1
  Ubuntu 23.10 on:  sysctl kernel.apparmor_restrict_unprivileged_userns=0
  any distribution: sysctl user.max_user_namespaces=1000
(in a container: start it with --privileged)";

/// Makes sure that this process may create network namespaces.
///
/// An unprivileged process becomes root in a new user namespace. That requires a single thread, so
/// call this first in `main`. Multi-threaded programs, such as test runners, can be started through
/// `latido lab-root COMMAND…` instead.
///
/// # Errors
/// The process is unprivileged and user namespaces are disabled. The message explains the fix.
pub fn acquire() -> LabResult<()> {
    let (uid, gid) = (rustix::process::geteuid(), rustix::process::getegid());
    let capable =
        || std::thread::spawn(namespace::new_network).join().is_ok_and(|outcome| outcome.is_ok());
    if uid.is_root() && capable() {
        return Ok(());
    }
    // Retry, because the kernel may briefly still count a thread that has exited.
    let outcome = retry_while_thread_ends(namespace::new_user);
    outcome.map_err(|why| {
        let who = if uid.is_root() { "root without CAP_SYS_ADMIN" } else { "not root" };
        LabError::new(format!(
            "the laboratory needs network namespaces, but this process is {who} and the kernel \
             refused a user namespace ({why}); {REMEDY}"
        ))
    })?;
    let mapped = fs::write("/proc/self/setgroups", "deny")
        .and_then(|()| fs::write("/proc/self/uid_map", format!("0 {} 1\n", uid.as_raw())))
        .and_then(|()| fs::write("/proc/self/gid_map", format!("0 {} 1\n", gid.as_raw())));
    mapped.map_err(|why| {
        LabError::new(format!("becoming root of a user namespace was refused ({why}); {REMEDY}"))
    })?;
    if capable() {
        return Ok(());
    }
    Err(LabError::new(format!(
        "a user namespace was granted, but no network namespace inside it; {REMEDY}"
    )))
}

fn retry_while_thread_ends(attempt: fn() -> std::io::Result<()>) -> std::io::Result<()> {
    let mut outcome = attempt();
    for _ in 0..20 {
        match &outcome {
            Err(why) if why.raw_os_error() == Some(rustix::io::Errno::INVAL.raw_os_error()) => {
                std::thread::sleep(std::time::Duration::from_millis(2));
                outcome = attempt();
            }
            _ => break,
        }
    }
    outcome
}

/// `lab-root COMMAND…`: calls [`acquire`], then executes the command.
pub(super) fn main(mut args: impl Iterator<Item = String>) -> ExitCode {
    let why = match (acquire(), args.next()) {
        (Err(why), _) => why.to_string(),
        (Ok(()), None) => "usage: lab-root COMMAND…".to_owned(),
        (Ok(()), Some(program)) => {
            let why = Command::new(&program).args(args).exec();
            format!("cannot run {program}: {why}")
        }
    };
    let _ = writeln!(stderr(), "latido: {why}");
    ExitCode::FAILURE
}
