//! The process tree of a resource: all its descendants are found, watched and killed together.
//!
//! Each resource has its own control group (cgroup v2), which no process leaves by itself. It is
//! nested in this program's cgroup, so the service manager still attributes it to this service. If
//! cgroup v2 is missing or read-only, two inherited markers identify the processes: an environment
//! variable and the value of an unused resource limit.
use super::mount_table::MountTable;
use super::process_list::{ListedProcess, control_group, stat};
use procfs::process::{LimitValue, Process};
use rustix::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use rustix::fs::{Mode, OFlags};
use rustix::mount::{FsMountFlags, FsOpenFlags, MountAttrFlags, fsconfig_create, fsmount, fsopen};
use rustix::process::{Pid, PidfdFlags, Signal, kill_process, pidfd_open};
use std::collections::BTreeSet;
use std::ffi::{CStr, CString};
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// The environment variable that marks a resource's processes and is inherited by their children.
pub const MARK: &str = "LATIDO_FAMILY";
/// A resource limit that Linux has not enforced since 2.4.25 (getrlimit(2)). Limits are
/// world-readable, whereas reading another user's environment needs capabilities.
#[allow(clippy::unnecessary_cast, reason = "musl has another type")]
const UNUSED_LIMIT: u32 = libc::RLIMIT_LOCKS as u32;
/// Maximum number of top-level processes (whose parent is outside the family) watched for exit.
const HEADS_MAX: usize = 16;
/// Maximum number of rounds of signals if the kernel cannot kill a whole cgroup. Each round catches
/// newly forked processes.
const ROUNDS: usize = 50;

/// A resource's processes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Family {
    /// The family's control group, or `None` if unavailable.
    cgroup: Option<PathBuf>,
    /// The value of [`MARK`]; `None` if another program started the processes.
    mark: Option<String>,
    /// The PID of the first process, or 0 if unknown. Some programs overwrite their environment.
    first: i32,
}

impl Family {
    /// The processes of resource `name` of the daemon with this `tag`.
    pub fn new(tag: &str, name: &str) -> Family {
        let usual = |c: char| if c.is_ascii_alphanumeric() || "-_.@".contains(c) { c } else { '_' };
        let name: String = name.chars().map(usual).take(120).collect();
        let mark = format!("{tag}/{name}");
        let cgroup = own().map(|own| own.join(tag).join(&name));
        let cgroup = cgroup.filter(|cgroup| std::fs::create_dir_all(cgroup).is_ok());
        Family { cgroup, mark: Some(mark), first: 0 }
    }

    /// The processes of an externally created control group, such as a unit's. `path` is as the
    /// service manager reports it: `/system.slice/nginx.service`.
    pub fn at(path: &str) -> Option<Family> {
        let path = path.trim().trim_start_matches('/');
        let cgroup = mount().filter(|_| !path.is_empty())?.join(path);
        cgroup.is_dir().then_some(Family { cgroup: Some(cgroup), mark: None, first: 0 })
    }

    /// The file to which a new process writes `0` to join the family; `None` if not needed.
    pub(super) fn procs_file(&self) -> Option<CString> {
        let cgroup = self.cgroup.as_ref().filter(|_| self.mark.is_some())?;
        CString::new(cgroup.join("cgroup.procs").into_os_string().into_vec()).ok()
    }

    /// The resource limit that a new process sets to join the family.
    pub(super) fn limit(&self) -> Option<(u32, u64)> {
        let mark = self.mark.as_ref().filter(|_| self.cgroup.is_none())?;
        Some((UNUSED_LIMIT, limit_of(mark)))
    }

    /// Sets the PID of the first process; pass 0 once it has been reaped.
    pub fn begins_with(&mut self, pid: i32) {
        self.first = pid;
    }

    /// The value of [`MARK`] for a new process.
    pub fn mark(&self) -> Option<&str> {
        self.mark.as_deref()
    }

    /// The PIDs of the family's live processes, as seen from this process.
    pub fn processes(&self) -> Vec<i32> {
        let mut found = Vec::new();
        if let Some(cgroup) = &self.cgroup {
            collect(cgroup, &mut found);
        } else if let Some(mark) = &self.mark {
            found = marked(mark, self.first);
        }
        // Processes in another PID namespace appear as 0.
        found.retain(|pid| *pid > 0 && ListedProcess::of(*pid).is_some());
        found
    }

    /// Whether all of the resource's processes have exited.
    pub fn is_empty(&self) -> bool {
        self.processes().is_empty()
    }

    /// Whether all processes are stopped (SIGSTOP) and so cannot handle a request to exit.
    pub fn is_frozen(&self) -> bool {
        let all = self.processes();
        let stopped = |pid: &i32| stat(*pid).is_some_and(|it| it.state == 'T');
        !all.is_empty() && all.iter().all(stopped)
    }

    /// The top-level processes, as descriptors that become readable on exit. When one of them
    /// exits, the resource's state has changed.
    pub fn heads(&self) -> Vec<WatchedProcess> {
        let all = self.processes();
        let orphans =
            all.iter().filter(|pid| stat(**pid).is_some_and(|it| !all.contains(&it.ppid)));
        orphans.take(HEADS_MAX).copied().filter_map(WatchedProcess::open).collect()
    }

    /// Sends SIGTERM to all processes.
    pub fn terminate(&self) {
        let all = self.processes();
        for signal in [Signal::TERM, Signal::CONT] {
            // A stopped process handles no signal until it is continued.
            all.iter().filter_map(|pid| Pid::from_raw(*pid)).for_each(|pid| {
                let _ = kill_process(pid, signal);
            });
        }
    }

    /// Kills all processes at once. They may take a moment to exit; see [`Family::is_empty`].
    pub fn kill(&self) {
        let write = |file: &str, text: &[u8]| {
            let cgroup = self.cgroup.as_ref()?;
            let file = rustix::fs::open(cgroup.join(file), OFlags::WRONLY, Mode::empty()).ok()?;
            rustix::io::write(&file, text).ok()
        };
        if write("cgroup.kill", b"1").is_some() {
            return;
        }
        // Before Linux 5.14, freeze the processes so that they cannot fork, and kill them one by
        // one.
        let _ = write("cgroup.freeze", b"1");
        for _ in 0..ROUNDS {
            let all = self.processes();
            if all.is_empty() {
                break;
            }
            for pid in all.into_iter().filter_map(Pid::from_raw) {
                let _ = kill_process(pid, Signal::KILL);
            }
            std::thread::sleep(std::time::Duration::from_millis(2));
        }
        let _ = write("cgroup.freeze", b"0");
    }

    /// Takes back the processes that a daemon with the same tag has started from another control
    /// group, as when it was first run from a shell and then as a service.
    pub fn reunite<'a>(families: impl Iterator<Item = &'a Family>) {
        let homes = families.filter(|it| it.mark.is_some()).filter_map(|it| it.cgroup.as_deref());
        // A family's control group ends with its tag and its name.
        let ending =
            |home: &'a Path| Some((home, home.strip_prefix(home.parent()?.parent()?).ok()?));
        let homes: Vec<(&Path, &Path)> = homes.filter_map(ending).collect();
        let Some(mount) = mount().filter(|_| !homes.is_empty()) else { return };
        for process in ListedProcess::all() {
            let Some(group) = cgroup_of(process.pid) else { continue };
            let group = mount.join(group);
            if let Some((home, _)) = homes.iter().find(|it| group.ends_with(it.1) && group != it.0)
            {
                let _ = std::fs::create_dir_all(home);
                let _ = std::fs::write(home.join("cgroup.procs"), process.pid.to_string());
            }
        }
    }

    /// Removes the family's control group if it is empty.
    pub fn leave(&self) {
        if let Some(cgroup) = self.cgroup.as_ref().filter(|_| self.mark.is_some()) {
            let _ = std::fs::remove_dir(cgroup);
        }
    }

    /// Recreates the family's control group if it was removed.
    pub fn enter(&self) {
        if let Some(cgroup) = self.cgroup.as_ref().filter(|_| self.mark.is_some()) {
            let _ = std::fs::create_dir_all(cgroup);
        }
    }
}

/// A process that is watched for exit.
#[derive(Debug)]
pub struct WatchedProcess {
    pid: i32,
    fd: OwnedFd,
}

impl AsFd for WatchedProcess {
    /// Readable once the process has exited.
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.fd.as_fd()
    }
}

impl WatchedProcess {
    pub(super) fn open(pid: i32) -> Option<WatchedProcess> {
        let fd = pidfd_open(Pid::from_raw(pid)?, PidfdFlags::empty()).ok()?;
        Some(WatchedProcess { pid, fd })
    }

    /// The process ID.
    pub fn pid(&self) -> i32 {
        self.pid
    }

    /// Whether the process has exited.
    pub fn has_ended(&self) -> bool {
        use rustix::event::{PollFd, PollFlags, Timespec, poll};
        let mut fds = [PollFd::new(&self.fd, PollFlags::IN)];
        poll(&mut fds, Some(&Timespec::default())).is_ok_and(|ready| ready > 0)
    }
}

/// Between fork and exec: joins a family through its [`Family::procs_file`]. System calls only.
pub(super) fn join(procs_file: &CStr) {
    // If this fails, the process is found by its environment.
    if let Ok(file) = rustix::fs::open(procs_file, OFlags::WRONLY | OFlags::CLOEXEC, Mode::empty())
    {
        let _ = rustix::io::write(&file, b"0");
    }
}

/// Where cgroup v2 is mounted.
fn mount() -> Option<&'static Path> {
    static MOUNT: OnceLock<Option<PathBuf>> = OnceLock::new();
    let find = || {
        let table = MountTable::read().ok()?;
        let cgroup = table.iter().find(|one| one.fs == "cgroup2").map(|one| one.directory.clone());
        // Check that the mount is usable: another one may hide it.
        cgroup.filter(|cgroup| cgroup.join("cgroup.procs").exists()).or_else(mount_detached)
    };
    MOUNT.get_or_init(find).as_deref()
}

/// Creates a detached cgroup v2 mount, which is invisible and needs no cleanup. `ip netns exec` and
/// some containers hide the usual mount although the kernel supports it.
fn mount_detached() -> Option<PathBuf> {
    let context = fsopen("cgroup2", FsOpenFlags::FSOPEN_CLOEXEC).ok()?;
    fsconfig_create(context.as_fd()).ok()?;
    let flags = FsMountFlags::FSMOUNT_CLOEXEC;
    let mounted = fsmount(context.as_fd(), flags, MountAttrFlags::empty()).ok()?;
    let path = format!("/proc/self/fd/{}", mounted.as_raw_fd());
    // Keep the mount's descriptor open for the lifetime of the program.
    std::mem::forget(mounted);
    Some(path.into())
}

/// This program's own control group.
fn own() -> Option<&'static Path> {
    static OWN: OnceLock<Option<PathBuf>> = OnceLock::new();
    let find = || {
        let path = cgroup_of(Process::myself().ok()?.pid)?;
        let outside = path.split('/').any(|part| part == "..");
        Some(mount()?.join(if outside { "" } else { &path }))
    };
    OWN.get_or_init(find).as_deref()
}

/// The control group of a process, relative to the mount.
fn cgroup_of(pid: i32) -> Option<String> {
    let path = control_group(pid)?;
    Some(path.trim_start_matches('/').trim_end_matches(" (deleted)").to_owned())
}

/// Appends the PIDs in `cgroup` and its descendants to `found`.
fn collect(cgroup: &Path, found: &mut Vec<i32>) {
    let text = std::fs::read_to_string(cgroup.join("cgroup.procs")).unwrap_or_default();
    found.extend(text.lines().filter_map(|line| line.parse::<i32>().ok()));
    for entry in std::fs::read_dir(cgroup).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            collect(&entry.path(), found);
        }
    }
}

/// Encodes a marker as a large limit that fits into 32 bits.
fn limit_of(mark: &str) -> u64 {
    const CRC: crc::Crc<u32> = crc::Crc::<u32>::new(&crc::CRC_32_ISCSI);
    u64::from(CRC.checksum(mark.as_bytes()) >> 2 | 1 << 30)
}

/// Returns the PIDs of `first`, of the processes marked with `mark`, and of all their descendants.
fn marked(mark: &str, first: i32) -> Vec<i32> {
    let wanted = format!("{MARK}={mark}");
    let has_limit = |pid| {
        let limit = Process::new(pid).and_then(|it| it.limits()).map(|it| it.max_file_locks);
        limit.is_ok_and(|it| matches!(it.soft_limit, LimitValue::Value(it) if it == limit_of(mark)))
    };
    let is_marked = |it: &&ListedProcess| {
        it.pid == first || has_limit(it.pid) || it.has_in_environment(&wanted)
    };
    let all = Vec::from_iter(ListedProcess::in_all_namespaces());
    let mut family: BTreeSet<i32> = all.iter().filter(is_marked).map(|it| it.pid).collect();
    // Add the descendants: some daemons clear their environment and so lose the marker.
    loop {
        let is_child =
            |it: &&ListedProcess| !family.contains(&it.pid) && family.contains(&it.parent);
        let more: Vec<i32> = all.iter().filter(is_child).map(|it| it.pid).collect();
        if more.is_empty() {
            return family.into_iter().collect();
        }
        family.extend(more);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::process::{Launch, spawn};
    use latido_testing::wait_until;
    use std::process::Command;

    /// Runs a shell that starts detached daemons with an empty environment, then exits.
    fn spawn_daemons(family: &Family) {
        let mut command = Command::new("/bin/sh");
        let daemons = "env -i setsid sh -c 'trap \"\" TERM; sleep 60 & sleep 61' &";
        command.args(["-c", daemons]);
        let launch = Launch { family: Some(family), ..Launch::default() };
        let (mut child, _pipe) = spawn(command, launch).expect("a shell");
        wait_until("the shell ends", || child.ended().is_some());
    }

    fn found_and_killed(family: &Family) {
        assert!(family.is_empty());
        spawn_daemons(family);
        wait_until("the daemon has forked", || family.processes().len() >= 2);
        let heads = family.heads();
        assert_eq!(heads.len(), 1, "the one whose parent has ended: {heads:?}");
        assert!(!heads[0].has_ended() && !family.is_frozen());
        family.kill();
        wait_until("all of them are gone", || family.is_empty() && heads[0].has_ended());
    }

    #[test]
    fn without_a_cgroup_processes_are_found_by_inherited_markers() {
        let mark = format!("test/bare-{}", std::process::id());
        found_and_killed(&Family { cgroup: None, mark: Some(mark), first: 0 });
    }

    mod as_root {
        use super::*;

        #[test]
        fn processes_from_a_daemon_in_another_control_group_are_taken_back() {
            let name = format!("moved-{}", std::process::id());
            let (earlier, family) = (Family::new("shell/test", &name), Family::new("test", &name));
            spawn_daemons(&earlier);
            wait_until("all are back", || {
                Family::reunite([&family].into_iter());
                earlier.is_empty() && family.processes().len() >= 2
            });
            family.kill();
            wait_until("all of them are gone", || family.is_empty());
            [earlier, family].iter().for_each(Family::leave);
        }

        #[test]
        fn a_control_group_holds_whatever_forks() {
            let family = Family::new("test", &format!("web.app {}", std::process::id()));
            assert!(family.cgroup.is_some(), "these tests need root and cgroup v2");
            found_and_killed(&family);
            family.leave();
            assert!(!family.cgroup.as_ref().is_some_and(|cgroup| cgroup.exists()));
        }
    }
}
