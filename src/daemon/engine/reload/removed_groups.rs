//! Groups that a reload has removed. They are stopped cluster-wide, as by `latido stop --group`,
//! because a node with the old file would start them. No administrator requested that stop, so a
//! group is restarted if it is added again or its reload was aborted.
use latido_api::Order;
use latido_api::report::Report;
use latido_config::{NodeConfig, StateFile};
use latido_core::io::NodeState;
use latido_driver::state::EngineHandle;
use latido_node::run_dir::last_good::text_file;
use latido_platform::backoff::Backoff;
use latido_platform::threads;
use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

/// Polling interval.
const PAUSES: Backoff = Backoff::millis(200, 10_000);
/// The time allowed for the nodes to report their stopped groups, once all nodes are alive.
const HEARD: Duration = Duration::from_secs(1);

fn file(place: &Path) -> StateFile<String> {
    text_file(place.join("dismissed"))
}

fn noted(place: &Path) -> Vec<String> {
    file(place).load().unwrap_or_default().lines().map(str::to_owned).collect()
}

/// Records that these groups are about to be stopped only because they were removed from the
/// configuration.
pub(crate) fn note(names: &[String], place: &Path) -> io::Result<()> {
    let mut all = noted(place);
    all.extend(names.iter().filter(|name| !noted(place).contains(name)).cloned());
    file(place).write(&all.join("\n"))
}

/// Forgets groups that were restarted, or that an administrator has acted on since.
pub(crate) fn forget(names: &[String], place: &Path) {
    let mut all = noted(place);
    all.retain(|name| !names.contains(name));
    if let Err(error) = file(place).write(&all.join("\n")) {
        log::warn!("cannot write {}: {error}", file(place).path().display());
    }
}

/// Restarts the recorded groups that are in the active configuration.
pub(crate) fn watch(config: &NodeConfig, place: &Path, engine: EngineHandle) -> io::Result<()> {
    let in_force = |name: &String| config.groups.iter().any(|group| group.name == *name);
    let back: Vec<String> = noted(place).into_iter().filter(in_force).collect();
    if back.is_empty() {
        return Ok(());
    }
    let place = place.to_owned();
    let undo =
        move || DismissedGroups { left: back, engine, ..DismissedGroups::default() }.run(&place);
    threads::DISMISSED.start(undo).map(drop)
}

/// Groups that were stopped because an earlier configuration omitted them, and may need restarting.
#[derive(Default)]
struct DismissedGroups {
    left: Vec<String>,
    engine: EngineHandle,
    /// An earlier poll found that the remaining groups were not stopped.
    free: bool,
    /// Since when all nodes have been alive.
    whole: Option<Instant>,
}

impl DismissedGroups {
    fn run(mut self, place: &Path) {
        let mut pause = PAUSES.first;
        while !self.left.is_empty() {
            std::thread::sleep(pause);
            // Poll ever more slowly: a node may return much later and report the groups as stopped.
            pause = PAUSES.after(pause);
            // The engine may still be starting, so retry on error.
            let Some(status) = self.engine.status() else { continue };
            let done = self.update(&status);
            self.left.retain(|name| !done.contains(name));
            forget(&done, place);
        }
    }

    /// Restarts the groups that a reload left stopped. Returns the groups that need no further
    /// action.
    fn update(&mut self, status: &Report) -> Vec<String> {
        let there = status.nodes.iter().all(|node| node.me || node.state == NodeState::Alive);
        let returned = there && self.whole.is_none();
        self.whole = there.then(|| self.whole.unwrap_or_else(Instant::now));
        let named = status.groups.iter().filter(|group| self.left.contains(&group.name));
        let stopped = named.filter(|group| group.stopped_by_hand);
        let stopped: Vec<String> = stopped.map(|group| group.name.clone()).collect();
        let known = std::mem::replace(&mut self.free, true);
        if self.whole.is_some_and(|since| since.elapsed() > HEARD) && stopped.is_empty() {
            return self.left.clone();
        }
        // If a group is newly stopped and no node has just rejoined, an administrator stopped it,
        // so leave it stopped.
        if stopped.is_empty() || known && !returned {
            return stopped;
        }
        match self.engine.order(Order::StartGroup, &stopped) {
            Ok(()) => stopped,
            Err(_) => {
                self.free = known;
                Vec::new()
            }
        }
    }
}
