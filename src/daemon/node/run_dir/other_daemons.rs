//! Detection of other daemons on this machine, before a daemon starts.
use super::notes::start_time;
use super::{LOCK_TIMEOUT, NotedAddress, is_locked, noted_addresses, supervisor};
use latido_platform::gate::Tag;
use latido_platform::{clock, other_daemons};
use std::fmt;
use std::net::IpAddr;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// How long a killed daemon may take to exit.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);

/// Microseconds per clock tick in /proc (`USER_HZ` is 100 on all supported platforms).
const TICK: u64 = 10_000;

/// A running daemon.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunningDaemon {
    /// Its runtime directory.
    pub dir: PathBuf,
    /// Its PID, or its supervisor's if it has one; `None` if it is not visible from here.
    pub pid: Option<u32>,
}

impl fmt::Display for RunningDaemon {
    /// Writes, for example, `process 4711, since 2026-03-01 10:11:12, with the runtime directory
    /// /run/latido`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.pid {
            Some(pid) => write!(f, "process {pid}, ")?,
            None => f.write_str("a process that cannot be seen from here, ")?,
        }
        if let Some(since) = self.pid.and_then(since) {
            write!(f, "since {since}, ")?;
        }
        write!(f, "with the runtime directory {}", self.dir.display())
    }
}

/// The daemon that uses a runtime directory. Also works during an engine restart, and without
/// permission to read the directory.
pub fn running(dir: &Path) -> Option<RunningDaemon> {
    let found = |pid| Some(RunningDaemon { dir: dir.to_owned(), pid });
    if let Some(process) = other_daemons::of(Tag::of_directory(dir)) {
        return found(process.pid);
    }
    if let Some((pid, _)) = supervisor(dir) {
        return found(Some(pid));
    }
    if is_locked(dir) { found(None) } else { None }
}

/// Like `running`, but first waits briefly for an exiting daemon.
pub fn occupied(dir: &Path) -> Option<RunningDaemon> {
    let until = Instant::now() + LOCK_TIMEOUT;
    loop {
        let found = running(dir)?;
        if Instant::now() >= until {
            return Some(found);
        }
        std::thread::sleep(Duration::from_millis(5));
    }
}

/// Daemons with other runtime directories, and their groups' addresses. Two daemons with the same
/// address would keep taking it from each other.
pub fn others(dir: &Path) -> Vec<(RunningDaemon, Vec<NotedAddress>)> {
    let real = |dir: &Path| dir.canonicalize().unwrap_or_else(|_| dir.to_owned());
    let mine = real(dir);
    let others = other_daemons::directories().into_iter().filter(|other| real(other) != mine);
    others
        .filter(|other| is_trusted(other))
        .filter_map(|other| Some((running(&other)?, noted_addresses(&other))))
        .collect()
}

/// Another daemon that manages one of `addresses`, and that address. Waits for an exiting daemon:
/// the kernel may still be closing its sockets, and refusing to start would leave the address
/// unserved.
pub fn rival(dir: &Path, addresses: &[NotedAddress]) -> Option<(RunningDaemon, IpAddr)> {
    let until = Instant::now() + EXIT_TIMEOUT;
    loop {
        let found = others(dir).into_iter().find_map(|(other, theirs)| {
            let same = |wanted: &&NotedAddress| {
                theirs.iter().any(|theirs| theirs.address == wanted.address)
            };
            Some((other, addresses.iter().find(same)?.address))
        })?;
        if Instant::now() >= until {
            return Some(found);
        }
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// Whether the directory belongs to root or to us. Any user could create one that looks alike.
fn is_trusted(dir: &Path) -> bool {
    let me = rustix::process::geteuid().as_raw();
    std::fs::metadata(dir).is_ok_and(|known| [0, me].contains(&known.uid()))
}

/// The wall-clock start time of a process.
fn since(pid: u32) -> Option<String> {
    let started = start_time(pid)?.checked_mul(TICK)?;
    let age = Duration::from_micros(clock::now().micros().checked_sub(started)?);
    crate::logging::ago(age)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run_dir::RuntimeDir;
    use latido_testing::TempDir;

    #[test]
    fn a_running_daemon_is_reported_with_process_and_time() {
        let scratch = TempDir::new();
        assert_eq!(running(&scratch), None);
        let runtime = RuntimeDir::open(&scratch).expect("runtime");
        assert_eq!(occupied(&scratch).map(|it| it.pid), Some(None), "locked");
        runtime.note_supervisor(std::process::id()).expect("noted");
        let text = running(&scratch).expect("this process").to_string();
        let began = format!("process {}, since 20", std::process::id());
        assert!(text.starts_with(&began), "{text}");
        assert!(text.ends_with(&format!("runtime directory {}", scratch.display())), "{text}");
    }
}
