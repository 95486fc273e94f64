//! The findings of `latido check`: a configuration's errors and warnings.
mod address_readers;
mod balance;
mod containers;
mod direct_links;
mod drbd;
mod duplicate_addresses;
mod gate;
mod hardening;
mod interfaces;
pub(crate) mod local_machine;
pub mod mon;
mod notify;
pub mod now;
mod ocf;
mod page;
mod programs;
mod serial;
mod sync;
mod takeover;
mod uplink;

pub use gate::Tried;
pub use interfaces::LocalNetwork;
pub use local_machine::{DuplicateSearch, machine_advice};
pub use page::page_obstacles;
pub use serial::ports as serial_ports;

use crate::Finding;
use crate::guards::{ConfigVersion, GuardOccasion, against_daemon};
use crate::running::RunningNode;
use latido_config::{
    ConfigSource, Diagnostic, LinkMismatch, Loaded, NodeConfig, Severity, about, deaf_links,
    disagreements,
};
use latido_import::load_as;
use latido_messages::msg;
use std::path::Path;

/// The result of `latido check`.
#[derive(Debug)]
pub struct CheckedConfigs {
    /// Each configuration and its diagnostics.
    pub checked: Vec<(ConfigSource, Loaded)>,
    /// The differences between the configurations.
    pub differences: Vec<String>,
    /// The fix for each difference.
    pub fixes: Vec<String>,
    /// Whether the lease gate is available here.
    pub gate: Tried,
    /// Informational notes about this machine.
    pub notes: Vec<String>,
}

impl CheckedConfigs {
    /// Whether a node would fail to start or to find its peer. Errors that stop only one group do
    /// not count: the service manager runs this before each start, and the other groups must be
    /// served.
    pub fn failed(&self) -> bool {
        let stops = |found: &Diagnostic| found.is_error() && !found.stops_group;
        !self.differences.is_empty()
            || self
                .checked
                .iter()
                .any(|(_, loaded)| loaded.config.is_none() || loaded.diagnostics.iter().any(stops))
    }

    /// Checks that this machine is a node. An unknown explicit `name` is an error; an unknown host
    /// name is only a warning, since the files may have been copied from another machine.
    pub fn find_node(&mut self, name: Option<&str>) {
        let severity = if name.is_some() { Severity::Error } else { Severity::Warning };
        for (source, loaded) in &mut self.checked {
            let Some(config) = &loaded.config else { continue };
            let Err(who) = config.find_node(name) else { continue };
            let message = match name {
                Some(name) => format!("unknown node {name}"),
                None => format!("this machine is called {who} and is not in the list of nodes"),
            };
            let nodes = preferred_order(config).join(", ");
            let fix = match name {
                Some(_) => format!("the nodes are {nodes}"),
                None => format!(
                    "the nodes are {nodes}: if this is one of them, correct the list or use --node"
                ),
            };
            let found = Diagnostic::whole(severity, source.path(), &message, &fix);
            let place = if found.is_error() { 0 } else { loaded.diagnostics.len() };
            loaded.diagnostics.insert(place, found);
        }
    }

    /// Warns about slow takeovers and, if this machine is a node, consults the guards. They compare
    /// the configuration with that of the daemon in `runtime_dir`, if it is meant for that daemon.
    pub fn look_here(&mut self, name: Option<&str>, runtime_dir: &Path) {
        for (source, Loaded { config, diagnostics }) in &mut self.checked {
            let Some(config) = &*config else { continue };
            let slow = takeover::slow(config);
            let mut found = Vec::from_iter(slow.iter().filter_map(|it| it.diagnostic(config)));
            if let Ok(node) = config.find_node(name) {
                let running = RunningNode::at(runtime_dir).filter(|running| {
                    let cluster = running.config.as_ref().map(|it| &it.cluster);
                    running.status.node == config.nodes[node]
                        && (running.source == *source || cluster == Some(&config.cluster))
                });
                let new = ConfigVersion { config, node, diagnostics };
                let objections: Vec<Finding> =
                    against_daemon(GuardOccasion::Check, new, running.as_ref(), |change| {
                        change.objections().collect()
                    });
                found.extend(objections.iter().filter_map(|it| it.diagnostic(config)));
                found.extend(mon::look_here(config));
                self.notes.extend(local_machine::notes(config));
                let is_compared = running.is_some_and(|it| it.config.is_some());
                let stop = objections.iter().find(|it| is_compared && it.stops());
                self.notes.extend(stop.map(|it| msg!(guard_would_refuse, what = it.what).into()));
            }
            diagnostics.extend(found);
            diagnostics.sort_by_key(|found| !found.is_error());
        }
    }
}

/// Reads a configuration. A group that no node can serve does not stop the daemon, but is reported
/// as an error here.
fn read(source: &ConfigSource, node: Option<&str>) -> Loaded {
    let mut loaded = load_as(source, node);
    for found in loaded.diagnostics.iter_mut().filter(|found| found.stops_group) {
        found.severity = Severity::Error;
    }
    loaded.diagnostics.sort_by_key(|found| !found.is_error());
    loaded
}

/// Validates each configuration, and compares it with the first valid one.
pub fn check_as(sources: Vec<ConfigSource>, node: Option<&str>) -> CheckedConfigs {
    let mut checked: Vec<(ConfigSource, Loaded)> =
        sources.into_iter().map(|source| (source.clone(), read(&source, node))).collect();
    let mut differing = Vec::new();
    let mut readable = checked.iter_mut().filter(|(_, loaded)| loaded.config.is_some());
    if let Some((_, Loaded { config: Some(first), .. })) = readable.next() {
        for (source, loaded) in readable {
            let Loaded { config: Some(other), diagnostics } = loaded else { continue };
            differing.extend(disagreements(first, other));
            for LinkMismatch { difference, alone, word } in deaf_links(first, other) {
                if alone {
                    differing.push(difference);
                    continue;
                }
                // The nodes can communicate, but not over every configured link.
                let message = format!("the nodes differ in {}", difference.what);
                let found = about(source, &word, Severity::Warning, &message, &difference.fix);
                diagnostics.push(found);
            }
        }
    }
    let (differences, fixes) = differing.into_iter().map(|one| (one.what, one.fix)).unzip();
    CheckedConfigs { checked, differences, fixes, gate: Tried::default(), notes: Vec::new() }
}

/// Names of the nodes with these indices.
pub fn node_names<'a>(config: &'a NodeConfig, indices: &[usize]) -> Vec<&'a str> {
    indices.iter().filter_map(|index| config.nodes.get(*index)).map(String::as_str).collect()
}

/// The nodes in display order: the first group's preference, then the others.
pub fn preferred_order(config: &NodeConfig) -> Vec<&str> {
    let prefer = config.groups.first().map_or(&[][..], |group| &group.prefer);
    let mut order = node_names(config, prefer);
    for node in &config.nodes {
        if !order.contains(&node.as_str()) {
            order.push(node);
        }
    }
    order
}
