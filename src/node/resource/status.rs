//! The reported status of each resource of this node.
use super::lock;
use latido_core::time::Instant;
use latido_platform::clock;
use std::sync::{Arc, Mutex};

/// How a resource is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ResourceHealth {
    /// Nobody has looked yet.
    #[default]
    NotAsked,
    /// It runs.
    Runs,
    /// It does not run, as it should be: its group does not run here.
    Stopped,
    /// It has failed, for this reason, and is being started again.
    Failed(String),
    /// It has failed, for this reason, and nothing is done about it: `latido maintenance`.
    LeftAlone(String),
    /// It cannot be asked, for this reason.
    Unknown(String),
    /// It runs although its group does not.
    Stray,
    /// It runs without its group, and waits for its promotion.
    Unpromoted,
}

/// What is known of a resource.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ResourceStatus {
    /// How it is.
    pub health: ResourceHealth,
    /// Since when.
    pub since: Instant,
    /// How often it was started again lately.
    pub restarts: u32,
    /// Another number after each start.
    pub run: u64,
    /// How its end would be noticed.
    pub means: String,
    /// Why it failed last, and when.
    pub last: Option<(Instant, String)>,
    /// What its checks have said last: each in words, with whether it was well.
    pub checks: Vec<(String, bool)>,
}

impl ResourceStatus {
    /// Its group runs here.
    pub fn is_up(&self) -> bool {
        matches!(
            self.health,
            ResourceHealth::Runs
                | ResourceHealth::Failed(_)
                | ResourceHealth::LeftAlone(_)
                | ResourceHealth::Unknown(_)
        )
    }
}

/// Shared by the groups' workers, which write it, and the control socket's thread.
#[derive(Clone, Debug, Default)]
pub struct ResourceTable(Arc<Mutex<Vec<Vec<ResourceStatus>>>>);

impl ResourceTable {
    pub(super) fn new(resources: impl Iterator<Item = usize>) -> ResourceTable {
        let group = |count| vec![ResourceStatus::default(); count];
        ResourceTable(Arc::new(Mutex::new(resources.map(group).collect())))
    }

    /// What is known of the resources of a group, in their order.
    pub fn of(&self, group: usize) -> Vec<ResourceStatus> {
        lock(&self.0).get(group).cloned().unwrap_or_default()
    }

    pub(super) fn note(
        &self,
        (group, resource): (usize, usize),
        health: ResourceHealth,
        (run, restarts): (u64, u32),
        means: &str,
    ) {
        let mut all = lock(&self.0);
        let Some(known) = all.get_mut(group).and_then(|group| group.get_mut(resource)) else {
            return;
        };
        if known.health != health {
            known.since = clock::now();
        }
        if health == ResourceHealth::Stopped {
            known.checks.clear();
        }
        if let ResourceHealth::Failed(why) | ResourceHealth::LeftAlone(why) = &health {
            known.last = Some((clock::now(), why.clone()));
        }
        (known.health, known.run, known.restarts) = (health, run, restarts);
        known.means.clear();
        known.means.push_str(means);
    }

    /// Nothing is remembered of what has failed.
    pub(super) fn clear(&self, (group, resource): (usize, usize)) {
        if let Some(known) = lock(&self.0).get_mut(group).and_then(|it| it.get_mut(resource)) {
            (known.last, known.restarts) = (None, 0);
        }
    }

    /// What a check has said.
    pub fn checked(&self, group: usize, resource: usize, check: usize, said: (String, bool)) {
        let mut all = lock(&self.0);
        let Some(known) = all.get_mut(group).and_then(|it| it.get_mut(resource)) else { return };
        if known.checks.len() <= check {
            known.checks.resize(check + 1, (String::new(), true));
        }
        known.checks[check] = said;
    }

    /// Another list of resources.
    pub(super) fn resize(&self, group: usize, resources: usize) {
        if let Some(known) = lock(&self.0).get_mut(group) {
            known.clear();
            known.resize(resources, ResourceStatus::default());
        }
    }
}
