//! This machine's processes, from /proc.
//!
//! Files that contain paths or a process's name are read as bytes: `procfs` rejects such a file as
//! a whole if it is not UTF-8, which would hide the process.
use super::clock;
use super::process_tree::WatchedProcess;
use latido_core::time::Instant;
use procfs::FromRead;
use procfs::process::{Process, Stat};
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

/// A file that a process has mapped into memory.
#[derive(Debug)]
pub struct MappedFile {
    /// Whether the process can write to the file through it.
    pub is_writable: bool,
    /// The major and minor number of its disk.
    pub disk: (u32, u32),
    /// Its inode.
    pub inode: u64,
    /// Its path, as the process sees it.
    pub path: PathBuf,
    /// The link to it in /proc.
    pub link: PathBuf,
}

/// proc_pid_stat(5), also of a zombie.
pub fn stat(pid: i32) -> Option<Stat> {
    Stat::from_file(format!("/proc/{pid}/stat")).ok()
}

/// The PIDs of all processes, also of zombies.
pub fn pids() -> impl Iterator<Item = i32> {
    procfs::process::all_processes().into_iter().flatten().flatten().map(|it| it.pid)
}

/// Whether /proc belongs to this PID namespace. If not, its PIDs name unrelated processes.
pub fn has_our_pids() -> bool {
    Process::myself().is_ok_and(|it| u32::try_from(it.pid) == Ok(std::process::id()))
}

/// The other processes that have a descriptor for which this is true, given its link in /proc.
pub fn holders(is_it: impl Fn(&Path) -> bool) -> impl Iterator<Item = ListedProcess> {
    let is_other = |it: &ListedProcess| u32::try_from(it.pid) != Ok(std::process::id());
    let others = ListedProcess::in_all_namespaces().filter(is_other);
    others.filter(move |process| process.descriptors().any(|link| is_it(&link)))
}

/// A process's control group of version 2, such as `/system.slice/nginx.service`.
pub fn control_group(pid: i32) -> Option<String> {
    let groups = Process::new(pid).ok()?.cgroups().ok()?;
    groups.into_iter().find(|it| it.hierarchy == 0).map(|it| it.pathname)
}

/// The names on the paths of a process's control groups below `top`, in every hierarchy.
pub fn control_group_names(pid: i32, top: &str) -> Vec<String> {
    let groups = Process::new(pid).and_then(|it| it.cgroups()).map(|it| it.0).unwrap_or_default();
    let paths = groups.iter().filter_map(|it| it.pathname.strip_prefix(top));
    paths.flat_map(|path| path.split('/')).map(str::to_owned).collect()
}

impl ListedProcess {
    /// Reads a process's details; `None` if it has exited.
    pub fn of(pid: i32) -> Option<ListedProcess> {
        let Stat { comm: name, state, ppid, session, num_threads, starttime, .. } = stat(pid)?;
        // A process whose first thread has exited is shown as a zombie, although others still run.
        if matches!(state, 'Z' | 'X') && num_threads <= 1 {
            return None;
        }
        let micros = starttime.saturating_mul(1_000_000) / procfs::ticks_per_second();
        let started = Instant::from_micros(micros).min(clock::now());
        Some(ListedProcess { pid, parent: ppid, session, name, started })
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

    /// The links in /proc to its open files.
    pub fn descriptors(&self) -> impl Iterator<Item = PathBuf> + use<> {
        let open = fs::read_dir(format!("/proc/{}/fd", self.pid)).into_iter().flatten().flatten();
        open.map(|file| file.path())
    }

    /// The paths of its open files.
    pub fn open_files(&self) -> impl Iterator<Item = PathBuf> + use<> {
        self.descriptors().filter_map(|link| fs::read_link(link).ok())
    }

    /// The files that it has mapped, from proc_pid_maps(5).
    pub fn mapped_files(&self) -> Vec<MappedFile> {
        let file = |line: &[u8]| {
            let mut fields = line.splitn(6, |byte| *byte == b' ');
            let mut word = || str::from_utf8(fields.next()?).ok();
            let (range, mode, _, disk, inode) = (word()?, word()?, word()?, word()?, word()?);
            let (major, minor) = disk.split_once(':')?;
            let number = |text| u32::from_str_radix(text, 16).ok();
            Some(MappedFile {
                is_writable: matches!(mode.as_bytes(), [_, b'w', _, b's']),
                disk: (number(major)?, number(minor)?),
                inode: inode.parse().ok().filter(|inode| *inode != 0)?,
                path: std::ffi::OsStr::from_bytes(fields.next()?.trim_ascii_start()).into(),
                link: format!("/proc/{}/map_files/{range}", self.pid).into(),
            })
        };
        let maps = fs::read(format!("/proc/{}/maps", self.pid)).unwrap_or_default();
        maps.split(|byte| *byte == b'\n').filter_map(file).collect()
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
