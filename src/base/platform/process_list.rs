//! Listing of this machine's other processes, from /proc.
use super::clock;
use super::process_tree::WatchedProcess;
use latido_core::time::Instant;
use rustix::process::{Pid, Signal, kill_process};
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// Its number in capabilities(7).
const CAP_NET_ADMIN: u32 = 12;

/// A snapshot of a process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedProcess {
    /// Its PID.
    pub pid: i32,
    /// Its parent's PID.
    pub parent: i32,
    /// The PID of its session's leader.
    pub session: i32,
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
        let fields: Vec<&str> = rest.split(' ').collect();
        // A process whose first thread has exited is shown as a zombie, although others still run.
        if matches!(*fields.first()?, "Z" | "X") && matches!(*fields.get(17)?, "0" | "1") {
            return None;
        }
        let (parent, session) = (fields.get(1)?.parse().ok()?, fields.get(3)?.parse().ok()?);
        let ticks: u64 = fields.get(19)?.parse().ok()?;
        let micros = ticks.saturating_mul(1_000_000) / rustix::param::clock_ticks_per_second();
        let started = Instant::from_micros(micros).min(clock::now());
        Some(ListedProcess { pid, parent, session, name: name.to_owned(), started })
    }

    /// Reads its details again; `None` if it has exited, even if another process has its PID now.
    pub fn again(&self) -> Option<ListedProcess> {
        ListedProcess::of(self.pid).filter(|now| now.started == self.started)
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
        let status = self.status();
        let permitted = status.bits("CapPrm:");
        // Count the capability only in our user namespace: anybody can get it in a new one.
        let users = |process: &str| fs::read_link(format!("/proc/{process}/ns/user")).ok();
        status.field("Uid:").split_whitespace().any(|id| id == "0")
            || (permitted >> CAP_NET_ADMIN & 1 == 1
                && users(&self.pid.to_string()) == users("self"))
    }

    /// The process's command line.
    pub fn arguments(&self) -> Vec<std::ffi::OsString> {
        let line = fs::read(format!("/proc/{}/cmdline", self.pid)).unwrap_or_default();
        let words = line.split(|byte| *byte == 0).filter(|word| !word.is_empty());
        words.map(|word| std::ffi::OsStr::from_bytes(word).to_owned()).collect()
    }

    fn open_files(&self) -> impl Iterator<Item = PathBuf> {
        let open = fs::read_dir(format!("/proc/{}/fd", self.pid)).into_iter().flatten().flatten();
        open.filter_map(|file| fs::read_link(file.path()).ok())
    }

    /// Whether it has this file open.
    pub fn has_open(&self, path: &str) -> bool {
        self.open_files().any(|it| it.as_os_str() == path)
    }

    /// The inodes of its sockets.
    pub fn sockets(&self) -> Vec<u32> {
        let inode = |target: PathBuf| {
            target.to_str()?.strip_prefix("socket:[")?.strip_suffix(']')?.parse().ok()
        };
        self.open_files().filter_map(inode).collect()
    }

    /// Its real user ID.
    pub fn user(&self) -> Option<u32> {
        self.status().field("Uid:").split_whitespace().next()?.parse().ok()
    }

    /// Whether it was started with this `NAME=value`. False without the privilege to see that.
    pub fn has_in_environment(&self, entry: &str) -> bool {
        let all = fs::read(format!("/proc/{}/environ", self.pid)).unwrap_or_default();
        all.split(|byte| *byte == 0).any(|one| one == entry.as_bytes())
    }

    /// Whether it catches, blocks or ignores SIGTERM, and so would survive it.
    pub fn handles_sigterm(&self) -> bool {
        let (status, bit) = (self.status(), 1 << (Signal::TERM.as_raw() - 1));
        ["SigCgt:", "SigBlk:", "SigIgn:"].into_iter().any(|set| status.bits(set) & bit != 0)
    }

    /// How often its threads have left a processor. It does not change while they all sleep.
    pub fn context_switches(&self) -> u64 {
        let threads = fs::read_dir(format!("/proc/{}/task", self.pid)).into_iter().flatten();
        let of_thread = |thread: fs::DirEntry| {
            let status = ProcessStatus::read(&thread.path());
            let count = |name| status.field(name).parse().unwrap_or(0u64);
            count("voluntary_ctxt_switches:") + count("nonvoluntary_ctxt_switches:")
        };
        threads.flatten().map(of_thread).sum()
    }

    fn status(&self) -> ProcessStatus {
        ProcessStatus::read(Path::new(&format!("/proc/{}", self.pid)))
    }

    /// Resumes the process if it is stopped (SIGCONT).
    pub fn resume(&self) {
        self.signal(Signal::CONT);
    }

    /// Sends SIGTERM, and resumes the process so that it can handle that.
    pub fn terminate(&self) {
        self.signal(Signal::TERM);
        self.resume();
    }

    /// Sends SIGKILL.
    pub fn kill(&self) {
        self.signal(Signal::KILL);
    }

    fn signal(&self, signal: Signal) {
        if let Some(pid) = Pid::from_raw(self.pid) {
            // The process may have exited already.
            let _ = kill_process(pid, signal);
        }
    }

    /// Opens a handle that reports its exit.
    pub fn watch(&self) -> Option<WatchedProcess> {
        WatchedProcess::open(self.pid)
    }
}

/// The text of proc_pid_status(5); empty if the process or thread has exited.
struct ProcessStatus(String);

impl ProcessStatus {
    fn read(dir: &Path) -> ProcessStatus {
        let bytes = fs::read(dir.join("status")).unwrap_or_default();
        ProcessStatus(String::from_utf8_lossy(&bytes).into_owned())
    }

    fn field(&self, name: &str) -> &str {
        self.0.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default().trim()
    }

    fn bits(&self, name: &str) -> u128 {
        u128::from_str_radix(self.field(name), 16).unwrap_or(0)
    }
}

fn pids() -> impl Iterator<Item = i32> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
}
