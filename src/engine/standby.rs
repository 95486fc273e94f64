//! The thread that checks, for each group that does not run here, whether it could start here.
use latido_api::Level;
use latido_config::{GroupConfig, NodeConfig};
use latido_messages::{Message, msg};
use latido_node::logging::log_event;
use latido_node::resource::{Inspection, Obstacle, ResourceStatus, ResourceTable, obstacles};
use latido_platform::thread::{self, lock};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

const STACK: usize = 128 << 10;
/// Between two looks at files.
const FILES: Duration = Duration::from_secs(3);
/// Between two runs of programs, and while they find something: its fix shows soon.
const PROGRAMS: Duration = Duration::from_secs(60);
const PROGRAMS_AGAIN: Duration = Duration::from_secs(10);

/// What would make a takeover fail on this node, by the group's index.
#[derive(Clone, Debug, Default)]
pub struct StandbyObstacles(Arc<Mutex<BTreeMap<usize, Vec<Message>>>>);

impl StandbyObstacles {
    /// Those of one group, each with the name of its resource.
    pub(crate) fn of(&self, group: usize) -> Vec<Message> {
        lock(&self.0).get(&group).cloned().unwrap_or_default()
    }
}

/// A group that this node may run.
struct StandbyGroup {
    index: usize,
    /// What programs have found, and when they are run again.
    asked: Vec<Obstacle>,
    next: Instant,
}

/// Starts the thread, if this node may run a group that has more than addresses.
///
/// # Errors
/// The thread cannot be started.
pub(super) fn start(
    (config, me): (&NodeConfig, usize),
    running: ResourceTable,
    found: StandbyObstacles,
) -> std::io::Result<()> {
    let all = config.groups.clone();
    let concerns_us = |(_, group): &(usize, &GroupConfig)| {
        let is_plain = |one: &latido_config::Resource| one.is_address() && one.checks.is_empty();
        group.prefer.contains(&me) && !group.resources.iter().all(is_plain)
    };
    let ours = all.iter().enumerate().filter(concerns_us);
    let new = |(index, _)| StandbyGroup { index, asked: Vec::new(), next: Instant::now() };
    let mut ours: Vec<StandbyGroup> = ours.map(new).collect();
    if ours.is_empty() {
        return Ok(());
    }
    thread::start("standby", STACK, move || {
        loop {
            for one in &mut ours {
                let known = running.of(one.index);
                let runs = !known.is_empty() && known.iter().all(ResourceStatus::is_up);
                let now = one.look(&all, runs);
                let before = lock(&found.0).insert(one.index, now.clone()).unwrap_or_default();
                log_changes(&all[one.index].name, &before, &now);
            }
            std::thread::sleep(FILES);
        }
    })
    .map(drop)
}

impl StandbyGroup {
    fn look(&mut self, all: &[GroupConfig], runs_here: bool) -> Vec<Message> {
        let group = &all[self.index];
        if runs_here {
            (self.asked, self.next) = (Vec::new(), Instant::now());
            return Vec::new();
        }
        if Instant::now() >= self.next {
            self.asked = obstacles(group, all, Inspection::Programs);
            let pause = if self.asked.is_empty() { PROGRAMS } else { PROGRAMS_AGAIN };
            self.next = Instant::now() + pause;
        }
        let seen = obstacles(group, all, Inspection::Files);
        let labelled = |one: &Obstacle| {
            msg!(labelled, label = group.resources[one.resource].name, text = one.why)
        };
        seen.iter().chain(&self.asked).map(labelled).collect()
    }
}

fn log_changes(group: &str, before: &[Message], now: &[Message]) {
    for why in now.iter().filter(|why| !before.contains(why)) {
        log_event(Level::Warning, group, &msg!(standby_obstacle, why));
    }
    if now.is_empty() && !before.is_empty() {
        log_event(Level::Notice, group, &msg!(standby_ready));
    }
}
