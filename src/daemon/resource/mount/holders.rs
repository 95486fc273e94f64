//! The processes that keep a file system busy with a working directory, open file or executable.
use latido_messages::{Message, msg, printable_with};
use latido_platform::mount_table::{MountTable, Mounted};
use latido_platform::process_list::{ListedProcess, has_our_pids};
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
    let holder = |it| Some(processes.holder(it, how(it, &ids, &disks)?));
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
fn how(
    process: &ListedProcess,
    mounts: &BTreeSet<u64>,
    disks: &BTreeSet<(u32, u32)>,
) -> Option<&'static str> {
    let dir = PathBuf::from(format!("/proc/{}", process.pid));
    let is_there = |path: &Path| mount_of(path).is_some_and(|id| mounts.contains(&id));
    let links = ["cwd", "root", "exe"];
    if let Some(how) = links.into_iter().find(|link| is_there(&dir.join(link))) {
        return Some(how);
    }
    if process.descriptors().any(|link| is_there(&link)) {
        return Some("fd");
    }
    let mut maps = process.mapped_files().into_iter();
    maps.any(|it| disks.contains(&it.disk) && is_there(&it.link)).then_some("maps")
}

/// All processes that /proc shows.
struct Processes {
    all: Vec<ListedProcess>,
    /// Processes in other mount namespaces, by namespace.
    elsewhere: BTreeMap<PathBuf, Vec<i32>>,
    /// This executable and the ancestors of this process.
    program: Option<PathBuf>,
    ancestors: Vec<i32>,
}

impl Processes {
    fn read() -> Processes {
        let own = std::fs::read_link("/proc/thread-self/ns/mnt").ok();
        let all = has_our_pids().then(ListedProcess::in_all_namespaces);
        let all = Vec::from_iter(all.into_iter().flatten());
        let mut elsewhere = BTreeMap::<PathBuf, Vec<i32>>::new();
        for ListedProcess { pid, .. } in &all {
            match std::fs::read_link(format!("/proc/{pid}/ns/mnt")) {
                Ok(space) if own.as_ref() != Some(&space) => {
                    elsewhere.entry(space).or_default().push(*pid);
                }
                _ => {}
            }
        }
        let me = ListedProcess::of(std::process::id() as i32);
        let program = me.as_ref().and_then(ListedProcess::executable);
        let ancestors = std::iter::successors(me, |it| ListedProcess::of(it.parent));
        Processes { all, elsewhere, program, ancestors: ancestors.map(|it| it.pid).collect() }
    }

    fn holder(&self, process: &ListedProcess, how: &'static str) -> MountHolder {
        let (pid, name) = (process.pid, printable_with(&process.name, "?"));
        let ours = self.program.is_some() && process.executable() == self.program;
        MountHolder { pid, name, how, spared: pid == 1 || ours || self.ancestors.contains(&pid) }
    }
}
