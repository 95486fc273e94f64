//! The search for running containers of services and scripts that are stopped here.
use crate::compose::stray_containers;
use crate::sensor::INTERVAL;
use latido_config::{GroupConfig, Resource};
use latido_driver::SensorContext;
use latido_driver::state::{ResourceHealth, ResourceTable};
use latido_messages::{Message, msg};
use latido_platform::thread::lock;
use std::sync::Mutex;
use std::time::Instant;

pub(crate) struct StraySearch {
    groups: Vec<GroupConfig>,
    node: String,
    resources: ResourceTable,
    commands_of: fn(&Resource) -> String,
    /// When to search again, and what the last search has found for each group.
    found: Mutex<(Instant, Vec<Vec<Message>>)>,
}

impl StraySearch {
    pub(crate) fn new(cx: &SensorContext<'_>) -> StraySearch {
        StraySearch {
            groups: cx.config.groups.clone(),
            node: cx.config.nodes[cx.me].clone(),
            resources: cx.resources.clone(),
            commands_of: cx.commands_of,
            found: Mutex::new((Instant::now(), Vec::new())),
        }
    }

    /// Searches, if that is due.
    pub(crate) fn turn(&self) {
        if Instant::now() >= lock(&self.found).0 {
            let found = self.groups.iter().enumerate().map(|(index, it)| self.search(index, it));
            let found = Vec::from_iter(found);
            *lock(&self.found) = (Instant::now() + INTERVAL, found);
        }
    }

    pub(crate) fn of(&self, group: usize) -> Vec<Message> {
        lock(&self.found).1.get(group).cloned().unwrap_or_default()
    }

    fn search(&self, index: usize, group: &GroupConfig) -> Vec<Message> {
        let mut found = Vec::new();
        for (one, known) in group.resources.iter().zip(self.resources.of(index)) {
            if known.health == ResourceHealth::Stopped {
                let (resource, node) = (format!("{}/{}", group.name, one.name), &self.node);
                for (engine, name) in stray_containers(|| (self.commands_of)(one)) {
                    found.push(msg!(container_stray, name, resource, node, engine = engine.word()));
                }
            }
        }
        found
    }
}
