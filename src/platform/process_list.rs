//! Listing of this machine's other processes, from /proc.
use super::clock;
use super::process_tree::WatchedProcess;
use latido_core::time::Instant;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;

/// Its number in capabilities(7).
const CAP_NET_ADMIN: u32 = 12;

/// A snapshot of a process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedProcess {
    /// Its PID.
    pub pid: i32,
    /// Its parent's PID.
    pub parent: i32,
    /// The first 15 bytes of its program's name, or any name that it has given itself.
    pub name: String,
    /// When the process started.
    pub started: Instant,
}

impl ListedProcess {
    /// Reads a process's details; `None` if it has exited.
    pub fn of(pid: i32) -> Option<ListedProcess> {
        // See proc_pid_stat(5). The name may contain any character, including parentheses.
        let stat = fs::read(format!("/proc/{pid}/stat")).ok()?;
        let stat = String::from_utf8_lossy(&stat);
        let (name, rest) = stat.split_once('(')?.1.rsplit_once(") ")?;
        let mut fields = rest.split(' ');
        fields.next().filter(|state| !matches!(*state, "Z" | "X"))?;
        let parent = fields.next()?.parse().ok()?;
        let ticks: u64 = fields.nth(17)?.parse().ok()?;
        let micros = ticks.saturating_mul(1_000_000) / rustix::param::clock_ticks_per_second();
        let started = Instant::from_micros(micros).min(clock::now());
        Some(ListedProcess { pid, parent, name: name.to_owned(), started })
    }

    /// All processes in this network namespace, which excludes most containers.
    pub fn all() -> impl Iterator<Item = ListedProcess> {
        // Each namespace has its own `net/dev`. Unlike `ns/net`, that is visible without
        // CAP_SYS_PTRACE, which hardening.conf removes.
        let network = |pid: &str| Some(fs::metadata(format!("/proc/{pid}/net/dev")).ok()?.ino());
        let own = network("thread-self");
        let is_here = move |pid: &i32| network(&pid.to_string()) == own;
        pids().filter(is_here).filter_map(ListedProcess::of)
    }

    /// All processes, including those in containers. Needs no privileges.
    pub fn in_all_namespaces() -> impl Iterator<Item = ListedProcess> {
        pids().filter_map(ListedProcess::of)
    }

    /// The path from which its executable was loaded; for a script, that of the interpreter.
    pub fn executable(&self) -> Option<PathBuf> {
        let link = fs::read_link(format!("/proc/{}/exe", self.pid)).ok()?;
        let path = link.as_os_str().as_bytes();
        Some(std::ffi::OsStr::from_bytes(path.strip_suffix(b" (deleted)").unwrap_or(path)).into())
    }

    /// Whether its executable has this file name, perhaps with a version or an extension.
    /// Without the privilege to see the executable, the start of the command line is used.
    pub fn runs(&self, program: &str) -> bool {
        let called = || self.arguments().first().map(PathBuf::from);
        let path = self.executable().or_else(called).unwrap_or_default();
        let rest = path.file_name().unwrap_or_default().as_bytes().strip_prefix(program.as_bytes());
        matches!(rest, Some([] | [b'.' | b':', ..] | [b'-', b'0'..=b'9', ..]))
    }

    /// Whether it can change this machine's addresses: as root, or with `CAP_NET_ADMIN`.
    pub fn may_configure_network(&self) -> bool {
        let status = fs::read(format!("/proc/{}/status", self.pid)).unwrap_or_default();
        let status = String::from_utf8_lossy(&status);
        let field = |name| status.lines().find_map(|it| it.strip_prefix(name)).unwrap_or_default();
        let permitted = u64::from_str_radix(field("CapPrm:").trim(), 16).unwrap_or(0);
        // Count the capability only in our user namespace: anybody can get it in a new one.
        let users = |process: &str| fs::read_link(format!("/proc/{process}/ns/user")).ok();
        field("Uid:").split_whitespace().any(|id| id == "0")
            || (permitted >> CAP_NET_ADMIN & 1 == 1
                && users(&self.pid.to_string()) == users("self"))
    }

    /// The process's command line.
    pub fn arguments(&self) -> Vec<std::ffi::OsString> {
        let line = fs::read(format!("/proc/{}/cmdline", self.pid)).unwrap_or_default();
        let words = line.split(|byte| *byte == 0).filter(|word| !word.is_empty());
        words.map(|word| std::ffi::OsStr::from_bytes(word).to_owned()).collect()
    }

    /// Resumes the process if it is stopped (SIGCONT).
    pub fn resume(&self) {
        if let Some(pid) = rustix::process::Pid::from_raw(self.pid) {
            // The process may have exited already.
            let _ = rustix::process::kill_process(pid, rustix::process::Signal::CONT);
        }
    }

    /// Opens a handle that reports its exit.
    pub fn watch(&self) -> Option<WatchedProcess> {
        WatchedProcess::open(self.pid)
    }
}

fn pids() -> impl Iterator<Item = i32> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
}
