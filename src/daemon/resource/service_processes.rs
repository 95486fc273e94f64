//! The processes of a service during its stop, and which of them have not been asked to exit.
//!
//! A daemon that is saving its data must not be disturbed: a second SIGTERM makes some give up, and
//! ends their children. But a process that the stop has not reached would keep the group from
//! moving for the whole timeout. The two differ in what they have done since the stop began.
use latido_platform::process_list::ListedProcess;
use latido_platform::process_tree::Family;
use std::collections::{BTreeMap, BTreeSet};

/// A process with this in its environment is not part of the service, and outlives its stop.
const KEEP: &str = "LATIDO_KEEP=1";

/// Whether a script has marked this process as one that stays.
pub(super) fn is_kept(process: &ListedProcess) -> bool {
    process.has_in_environment(KEEP)
}

/// The processes that must end before a service counts as stopped.
pub(super) struct ServiceProcesses {
    /// The processes that its start has created.
    pub(super) family: Family,
    /// The processes of its units or containers.
    pub(super) units: Vec<Family>,
    /// Its processes elsewhere.
    outside: Vec<ListedProcess>,
    /// How often each process had been scheduled before the stop.
    switches: BTreeMap<i32, u64>,
    /// The processes whose parent was not among them then.
    tops: BTreeSet<i32>,
}

impl ServiceProcesses {
    /// Records the processes before their stop.
    pub(super) fn new(family: Family, units: Vec<Family>, outside: Vec<ListedProcess>) -> Self {
        let (switches, tops) = Default::default();
        let mut processes = ServiceProcesses { family, units, outside, switches, tops };
        let all = processes.list();
        processes.switches = all.iter().map(|it| (it.pid, it.context_switches())).collect();
        processes.tops = top_level(&all).map(|it| it.pid).collect();
        processes
    }

    /// Whether any process was found before the stop.
    pub(super) fn were_found(&self) -> bool {
        !self.switches.is_empty()
    }

    /// The processes that run now.
    pub(super) fn list(&mut self) -> Vec<ListedProcess> {
        follow(&mut self.outside);
        let inside = std::iter::once(&self.family).chain(&self.units).flat_map(Family::processes);
        let pids: BTreeSet<i32> = inside.chain(self.outside.iter().map(|it| it.pid)).collect();
        pids.into_iter().filter_map(ListedProcess::of).filter(|it| !is_kept(it)).collect()
    }

    /// Sends SIGTERM to a process. Its end then says nothing about what the stop has reached.
    pub(super) fn terminate(&mut self, process: &ListedProcess) {
        self.tops.remove(&process.pid);
        process.terminate();
    }

    /// Those of `all` that the stop has not reached.
    pub(super) fn unasked<'a>(&self, all: &'a [ListedProcess]) -> Vec<&'a ListedProcess> {
        let conduct = |process: &ListedProcess| ProcessConduct {
            pid: process.pid,
            parent: process.parent,
            has_run: self.switches.get(&process.pid) != Some(&process.context_switches()),
            handles_sigterm: process.handles_sigterm(),
        };
        let pids = unasked(&all.iter().map(conduct).collect::<Vec<_>>(), &self.tops);
        all.iter().filter(|it| pids.contains(&it.pid)).collect()
    }
}

/// Removes the processes that have exited, and adds the children of the others. A child in a new
/// session is not followed: it may be an administrator's login.
pub(super) fn follow(processes: &mut Vec<ListedProcess>) {
    *processes = processes.iter().filter_map(ListedProcess::again).collect();
    if processes.is_empty() {
        return;
    }
    let mut others: Vec<ListedProcess> = ListedProcess::in_all_namespaces().collect();
    others.retain(|other| processes.iter().all(|known| known.pid != other.pid));
    let mut next = 0;
    while let Some((pid, session)) = processes.get(next).map(|it| (it.pid, it.session)) {
        processes.extend(others.extract_if(.., |it| it.parent == pid && it.session == session));
        next += 1;
    }
}

/// The processes whose parent is not among them.
pub(super) fn top_level(all: &[ListedProcess]) -> impl Iterator<Item = &ListedProcess> {
    all.iter().filter(|one| all.iter().all(|other| other.pid != one.parent))
}

/// What a process has done since its service's stop began.
#[derive(Clone, Copy)]
struct ProcessConduct {
    pid: i32,
    parent: i32,
    has_run: bool,
    handles_sigterm: bool,
}

/// The processes of the trees that are not on their way out. `tops` were the roots before the stop.
///
/// A tree that has only slept cannot know of the stop. A busy one is a helper if the stop has ended
/// another tree, and SIGTERM would have ended this one at once.
fn unasked(all: &[ProcessConduct], tops: &BTreeSet<i32>) -> BTreeSet<i32> {
    let parents: BTreeMap<i32, i32> = all.iter().map(|it| (it.pid, it.parent)).collect();
    let mut trees: BTreeMap<i32, Vec<ProcessConduct>> = BTreeMap::new();
    for process in all {
        let up = |pid: &i32| parents.get(pid).copied().filter(|it| parents.contains_key(it));
        let root = std::iter::successors(Some(process.pid), up).take(all.len()).last();
        trees.entry(root.unwrap_or(process.pid)).or_default().push(*process);
    }
    let has_ended_one = tops.iter().any(|pid| !parents.contains_key(pid));
    trees.retain(|root, tree| {
        tree.iter().all(|it| !it.has_run)
            || has_ended_one && tops.contains(root) && tree.iter().all(|it| !it.handles_sigterm)
    });
    trees.into_values().flatten().map(|it| it.pid).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_trees_that_are_not_ending_count_as_unasked() {
        // Each process: PID, parent, whether it has run, and whether it handles SIGTERM.
        for (what, processes, tops, expected) in [
            ("a daemon that saves", &[(5, 1, true, true)][..], &[5][..], &[][..]),
            ("its idle child", &[(5, 1, true, true), (6, 5, false, false)], &[5], &[]),
            ("its idle wrapper", &[(4, 1, false, false), (5, 4, true, true)], &[4], &[]),
            ("one that was asked by a socket", &[(5, 1, true, false)], &[5], &[]),
            ("the child that it has left to save", &[(6, 1, true, false)], &[5], &[]),
            ("a slow second daemon", &[(7, 1, true, true)], &[5, 7], &[]),
            (
                "a daemon that was missed",
                &[(5, 1, false, true), (6, 5, false, true)],
                &[5],
                &[5, 6],
            ),
            ("a forgotten worker", &[(6, 1, false, true)], &[5], &[6]),
            ("an idle helper", &[(5, 1, true, true), (7, 1, false, true)], &[5, 7], &[7]),
            ("a busy helper", &[(7, 1, true, false), (8, 7, true, false)], &[5, 7], &[7, 8]),
        ] {
            let conduct = |&(pid, parent, has_run, handles_sigterm): &(i32, i32, bool, bool)| {
                ProcessConduct { pid, parent, has_run, handles_sigterm }
            };
            let all: Vec<_> = processes.iter().map(conduct).collect();
            let found = unasked(&all, &tops.iter().copied().collect());
            assert_eq!(Vec::from_iter(found), expected, "{what}");
        }
    }
}
