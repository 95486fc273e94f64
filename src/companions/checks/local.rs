//! Checks of this machine: a process, an interface, a file.
use crate::outcome::{CheckError, CheckResult, bad, excerpt, not_run};
use latido_config::PerlRegex;
use latido_messages::{Message, msg};
use latido_platform::netlink::NetlinkSocket;
use latido_platform::process_list::ListedProcess;
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// The kernel keeps this many bytes of a process's name.
const NAME_MAX: usize = 15;

/// Passes if a process has this name and its command line matches the pattern `matches`, if given.
pub(super) fn process(name: &str, matches: Option<&str>) -> CheckResult {
    let pattern = matches.map(|it| PerlRegex::new(it, "")).transpose();
    let pattern = pattern.map_err(|why| CheckError::NotRun(why.into()))?;
    let short = &name.as_bytes()[..name.len().min(NAME_MAX)];
    let is_it = |process: ListedProcess| {
        let line = || process.arguments().join(OsStr::new(" ")).into_encoded_bytes();
        process.name.as_bytes() == short && pattern.iter().all(|it| it.is_in(&line()))
    };
    if ListedProcess::in_all_namespaces().any(is_it) {
        Ok(msg!(answer_process_running))
    } else if ListedProcess::of(1).is_none() {
        not_run(msg!(answer_processes_hidden))
    } else {
        bad(msg!(answer_process_missing))
    }
}

/// Passes if the interface is up and has a carrier.
pub(super) fn interface(name: &str) -> CheckResult {
    let failed = |error: std::io::Error| CheckError::NotRun(Message::from(&error));
    match NetlinkSocket::open().and_then(|mut socket| Ok(socket.link(name)?)).map_err(failed)? {
        Some(link) if link.up && link.carrier => Ok(msg!(answer_interface_up)),
        Some(link) => bad(msg!(answer_interface_down, up = link.up)),
        None => bad(msg!(answer_interface_missing)),
    }
}

/// Passes if the file is missing, is empty or contains 0.
pub(super) fn file(path: &str) -> CheckResult {
    let mut bytes = [0; 64];
    let flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::NOCTTY | OFlags::CLOEXEC;
    // Check the permissions explicitly, so that root gets the same result as the companion.
    let is_private =
        |it: std::fs::Metadata| it.mode() & if it.is_dir() { 0o001 } else { 0o004 } == 0;
    let file = match Path::new(path).ancestors().any(|it| it.metadata().is_ok_and(is_private)) {
        true => Err(Errno::ACCESS),
        false => rustix::fs::open(path, flags, Mode::empty()),
    };
    let length = match file.and_then(|file| rustix::io::read(file, &mut bytes)) {
        Ok(length) => length,
        Err(Errno::NOENT) => return Ok(msg!(answer_file_missing)),
        Err(errno) => {
            return not_run(msg!(answer_file_unreadable, error = std::io::Error::from(errno)));
        }
    };
    let text = excerpt(&bytes[..length]);
    let answer = msg!(answer_file_contains, text = text.trim());
    if text.trim().bytes().all(|byte| byte == b'0') { Ok(answer) } else { bad(answer) }
}
