//! The processes that keep a file system busy with a working directory, open file or executable.
use latido_messages::{Message, msg, printable_with};
use latido_platform::mount_table::{MountTable, Mounted};
use rustix::fs::{AtFlags, CWD, StatxFlags, statx};
use rustix::process::{Pid, Signal, kill_process};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// A process that keeps a mount busy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct MountHolder {
    pub(super) pid: i32,
    name: String,
    how: &'static str,
    /// The process must not be signalled, because it is init or belongs to Latido.
    pub(super) spared: bool,
}

impl MountHolder {
    pub(super) fn message(&self) -> Message {
        msg!(mount_holder, name = self.name, pid = self.pid, how = self.how)
    }

    pub(super) fn signal(&self, signal: Signal) {
        if let Some(pid) = Pid::from_raw(self.pid).filter(|_| !self.spared) {
            // Ignore errors: the process may have just exited.
            let _ = kill_process(pid, signal);
        }
    }
}

/// The mount ID of a path; `None` if the path does not exist or the kernel is older than 5.8.
pub(super) fn mount_of(path: &Path) -> Option<u64> {
    let flags = AtFlags::NO_AUTOMOUNT | AtFlags::STATX_DONT_SYNC;
    let found = statx(CWD, path, flags, StatxFlags::MNT_ID).ok()?;
    (found.stx_mask & StatxFlags::MNT_ID.bits() != 0).then_some(found.stx_mnt_id)
}

/// Returns the processes that use these mounts or their copies in another namespace.
pub(super) fn of(mounts: &[&Mounted]) -> Vec<MountHolder> {
    let mut ids: BTreeSet<u64> = mounts.iter().map(|one| one.id).collect();
    let processes = Processes::read();
    // Include the copies of these mounts in private mount namespaces: they are unmounted together.
    for pid in processes.elsewhere.values().filter_map(|pids| pids.first()) {
        let table = MountTable::of(*pid);
        let same = |one: &&Mounted| {
            let is_it = |mount: &&Mounted| (mount.disk, &mount.root) == (one.disk, &one.root);
            mounts.iter().any(is_it)
        };
        ids.extend(table.iter().flat_map(MountTable::iter).filter(same).map(|one| one.id));
    }
    let disks: BTreeSet<(u32, u32)> = mounts.iter().map(|one| one.disk).collect();
    let holder = |pid: &i32| Some(processes.holder(*pid, how(*pid, &ids, &disks)?));
    processes.all.iter().filter_map(holder).collect()
}

/// Finds another mount namespace, such as a container's, with a matching mount. Returns one of its
/// processes and its mount table.
pub(super) fn elsewhere(wanted: impl Fn(&Mounted) -> bool) -> Option<(i32, MountTable)> {
    let processes = Processes::read();
    let first = processes.elsewhere.values().filter_map(|pids| pids.first());
    first
        .filter_map(|pid| Some((*pid, MountTable::of(*pid)?)))
        .find(|(_, table)| table.iter().any(&wanted))
}

/// Returns the entry of `/proc/PID` that shows how the process keeps a mount busy.
fn how(pid: i32, mounts: &BTreeSet<u64>, disks: &BTreeSet<(u32, u32)>) -> Option<&'static str> {
    let process = PathBuf::from(format!("/proc/{pid}"));
    let is_there = |path: &Path| mount_of(path).is_some_and(|id| mounts.contains(&id));
    let links = ["cwd", "root", "exe"];
    if let Some(how) = links.into_iter().find(|link| is_there(&process.join(link))) {
        return Some(how);
    }
    let open = std::fs::read_dir(process.join("fd")).into_iter().flatten().flatten();
    if open.into_iter().any(|file| is_there(&file.path())) {
        return Some("fd");
    }
    let maps = std::fs::read(process.join("maps")).unwrap_or_default();
    let is_mapped = |line: &[u8]| {
        let line = String::from_utf8_lossy(line);
        let mut words = line.split_ascii_whitespace();
        let (range, disk) = (words.next()?, words.nth(2)?);
        let (major, minor) = disk.split_once(':')?;
        let number = |text| u32::from_str_radix(text, 16).ok();
        let known = disks.contains(&(number(major)?, number(minor)?));
        (known && is_there(&process.join("map_files").join(range))).then_some("maps")
    };
    maps.split(|byte| *byte == b'\n').find_map(is_mapped)
}

/// All processes that /proc shows.
struct Processes {
    all: Vec<i32>,
    /// Processes in other mount namespaces, by namespace.
    elsewhere: BTreeMap<PathBuf, Vec<i32>>,
    /// This executable and the ancestors of this process.
    program: Option<PathBuf>,
    ancestors: Vec<i32>,
}

impl Processes {
    fn read() -> Processes {
        let own = std::fs::read_link("/proc/thread-self/ns/mnt").ok();
        let me = std::process::id() as i32;
        // /proc may belong to another PID namespace, where our PIDs refer to unrelated processes.
        let seen = std::fs::read_link("/proc/self").ok();
        let is_ours = seen.is_some_and(|link| link == Path::new(&me.to_string()));
        let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
        let pid = |entry: std::fs::DirEntry| entry.file_name().to_str()?.parse().ok();
        let all: Vec<i32> = entries.filter_map(pid).filter(|_| is_ours).collect();
        let mut elsewhere = BTreeMap::<PathBuf, Vec<i32>>::new();
        for pid in &all {
            match std::fs::read_link(format!("/proc/{pid}/ns/mnt")) {
                Ok(space) if own.as_ref() != Some(&space) => {
                    elsewhere.entry(space).or_default().push(*pid);
                }
                _ => {}
            }
        }
        let ancestors = std::iter::successors(Some(me), |pid| parent(*pid)).collect();
        Processes { all, elsewhere, program: program(me), ancestors }
    }

    fn holder(&self, pid: i32, how: &'static str) -> MountHolder {
        let name = std::fs::read_to_string(format!("/proc/{pid}/comm")).unwrap_or_default();
        let name = printable_with(name.trim_end(), "?");
        let ours = self.program.is_some() && program(pid) == self.program;
        MountHolder { pid, name, how, spared: pid == 1 || ours || self.ancestors.contains(&pid) }
    }
}

/// The executable of a process, even if an upgrade has replaced it.
fn program(pid: i32) -> Option<PathBuf> {
    let path = std::fs::read_link(format!("/proc/{pid}/exe")).ok()?;
    let text = path.to_str()?;
    Some(text.strip_suffix(" (deleted)").unwrap_or(text).into())
}

fn parent(pid: i32) -> Option<i32> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let parent = status.lines().find_map(|line| line.strip_prefix("PPid:"))?;
    parent.trim().parse().ok().filter(|parent| *parent > 0)
}
