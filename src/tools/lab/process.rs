//! Inspection of processes through `/proc`, as the laboratory's own PID namespace sees them.
use super::error::{LabError, LabResult};
use latido_platform::process_list::pids;
use procfs::process::Process;
use std::time::Duration;

/// A process of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeProcess {
    /// The PID in the laboratory's namespace.
    pub pid: i32,
    /// The PID in the node's namespace.
    pub inner_pid: i32,
    /// The parent's PID in the laboratory's namespace.
    pub parent: i32,
    /// The command line, which is empty for a zombie.
    pub command: Vec<String>,
    /// The kernel's process state code, such as `S` (sleeping), `T` (stopped) or `Z` (zombie).
    pub state: char,
}

/// All descendants of `root`, excluding `root` itself, with parents before their children.
pub fn descendants(root: i32) -> Vec<NodeProcess> {
    let all: Vec<NodeProcess> = pids().filter_map(read).collect();
    let mut family = vec![root];
    let mut found = Vec::new();
    let mut next = 0;
    while let Some(&parent) = family.get(next) {
        next += 1;
        for process in all.iter().filter(|process| process.parent == parent) {
            family.push(process.pid);
            found.push(process.clone());
        }
    }
    found
}

fn read(pid: i32) -> Option<NodeProcess> {
    let process = Process::new(pid).ok()?;
    let status = process.status().ok()?;
    Some(NodeProcess {
        pid,
        inner_pid: *status.nspid?.last()?,
        parent: status.ppid,
        command: process.cmdline().unwrap_or_default(),
        state: status.state.chars().next()?,
    })
}

/// A process's resource usage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// The total user and system CPU time of the process.
    pub cpu: Duration,
    /// Proportional set size in KiB: resident memory, with shared pages divided among the processes
    /// that map them.
    pub pss_kib: u64,
}

/// A process's resource usage so far. CPU time has a resolution of 1 ns with `/proc/PID/schedstat`,
/// otherwise 10 ms.
///
/// # Errors
/// The process has exited or is not visible in `/proc`.
pub fn usage(pid: i32) -> LabResult<Usage> {
    let read = || -> procfs::ProcResult<Usage> {
        let process = Process::new(pid)?;
        let times = process.tasks()?.flatten().filter_map(|task| task.schedstat().ok());
        let mut cpu = Duration::from_nanos(times.map(|it| it.sum_exec_runtime).sum());
        if cpu.is_zero() {
            let stat = process.stat()?;
            cpu = Duration::from_millis(
                (stat.utime + stat.stime) * 1000 / procfs::ticks_per_second(),
            );
        }
        let maps = process.smaps_rollup()?.memory_map_rollup;
        let pss: u64 = maps.iter().filter_map(|it| it.extension.map.get("Pss")).sum();
        Ok(Usage { cpu, pss_kib: pss >> 10 })
    };
    read().map_err(|error| LabError::new(format!("process {pid}: {error}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_child_is_found_with_its_command() {
        let mut child = std::process::Command::new("sleep").arg("60").spawn().unwrap();
        let pid = i32::try_from(child.id()).unwrap();
        let me = i32::try_from(std::process::id()).unwrap();
        // The child shows its parent's command line until it calls exec.
        let found = crate::wait::until(Duration::from_secs(5), "sleep to show", || {
            descendants(me).into_iter().find(|one| one.pid == pid && one.command == ["sleep", "60"])
        });
        child.kill().unwrap();
        child.wait().unwrap();
        let found = found.unwrap();
        assert_eq!(found.parent, me);
        assert!(descendants(me).iter().all(|one| one.pid != pid));
    }
}
