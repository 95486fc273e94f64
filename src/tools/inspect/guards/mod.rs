//! The guards of a configuration change: one list for `check`, `apply`, a reload and a new node.
//!
//! A guard compares the new file with this machine and with what runs on it. What needs ssh is not
//! here: the files of the other nodes, and the firewall test.
mod cluster;
mod trial;
mod volumes;

pub use cluster::owned_sync_paths;

use crate::check::{DuplicateSearch, local_machine};
use crate::running::RunningNode;
use crate::{Finding, FindingLevel, board, doctor};
use latido_api::report::Report;
use latido_config::{Diagnostic, NodeConfig};
use serde::{Deserialize, Serialize};
use std::path::Path;

/// The command that consults the guards.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GuardOccasion {
    /// `latido check`
    Check,
    /// `latido apply`, before it changes anything.
    Apply,
    /// The same for a `latido volume` command, which then makes the volumes match the file.
    VolumeCommand,
    /// The same for `latido node`, which changes the voters.
    Members,
    /// `latido reload`, SIGHUP and `systemctl reload`.
    Reload,
    /// `latido reload --force`
    ForcedReload,
    /// A machine becomes a node, by `latido pair`, `adopt` or `node add`.
    Setup,
    /// A card's node waits for its network, and asks again and again.
    FirstBoot,
}

type ChangeGuard = fn(&ProposedChange<'_>) -> Vec<Finding>;

/// The guards, each with its occasions. The quick ones that protect data come first: a reload stops
/// at the first refusal, and goes ahead if a later guard hangs.
const GUARDS: [(ChangeGuard, &[GuardOccasion]); 11] = {
    use GuardOccasion::*;
    [
        // A new node gets its volumes afterwards.
        (volumes::guard, &[Check, Apply, Members, Reload, ForcedReload]),
        // On a reload, the engine calls the same function itself.
        (cluster::membership, &[Check, Apply, VolumeCommand]),
        (cluster::synced_groups, &[Check, Apply, VolumeCommand, Members, Reload]),
        (file, &[Check, Apply, VolumeCommand, Members, Reload, Setup, FirstBoot]),
        (machine, &[Check, Apply, VolumeCommand, Members, Reload, Setup, FirstBoot]),
        (trial::removed_address, &[Check, Apply, VolumeCommand, Members, Reload]),
        // It runs the file's checks. `check` does so only with `--now`, and `apply` by its reloads.
        (trial::outage, &[Reload]),
        // `apply` would load such a check, restart the service, and roll back.
        (trial::new_checks, &[Apply, VolumeCommand, Members]),
        (advice, &[Check, Apply, VolumeCommand, Members, Reload, Setup, FirstBoot]),
        // `apply` looks after its reloads, when a new service has created its directories.
        (cluster::sync_paths, &[Check, Reload]),
        (diagnosis, &[Setup]),
    ]
};

/// A valid configuration, as one node reads it.
#[derive(Clone, Copy)]
pub struct ConfigVersion<'a> {
    /// The configuration.
    pub config: &'a NodeConfig,
    /// The index of that node.
    pub node: usize,
    /// What the loader has found in it.
    pub diagnostics: &'a [Diagnostic],
}

/// A change of this machine's configuration.
#[derive(Clone, Copy)]
pub struct ProposedChange<'a> {
    /// Who asks.
    pub occasion: GuardOccasion,
    /// The new configuration.
    pub new: ConfigVersion<'a>,
    /// The one that it replaces, if that is known.
    pub old: Option<ConfigVersion<'a>>,
    /// The daemon, if it runs.
    pub running: Option<&'a RunningNode>,
    /// The nodes that will not get the new configuration now.
    pub absent: &'a [String],
    /// The floating addresses that no machine may have yet.
    pub duplicates: DuplicateSearch<'a>,
}

impl ProposedChange<'_> {
    /// Consults the guards, each when its objections are needed.
    pub fn objections(&self) -> impl Iterator<Item = Finding> {
        let guards = GUARDS.iter().filter(|(_, occasions)| occasions.contains(&self.occasion));
        guards.flat_map(|(guard, _)| {
            let mut found = guard(self);
            let unchanged = self.old.filter(|_| !found.is_empty());
            let known = unchanged.map(|new| guard(&ProposedChange { new, ..*self }));
            for one in &mut found {
                one.is_new = known.iter().flatten().all(|known| *known.what != *one.what);
            }
            found
        })
    }
}

/// Calls `consult` with the change from a daemon's configuration to `new`.
pub fn against_daemon<T>(
    occasion: GuardOccasion,
    new: ConfigVersion<'_>,
    running: Option<&RunningNode>,
    consult: impl FnOnce(&ProposedChange<'_>) -> T,
) -> T {
    let loaded = running
        .map(|it| (it.runtime_dir.join(latido_node::run_dir::last_good::LOADED_FILE), &it.status));
    let loaded = loaded.map(|(file, status)| latido_config::load_draft(&file, &status.node));
    // Without a copy of the old file, as for Heartbeat's, nothing shows that a diagnostic is new.
    let diagnostics = loaded.as_ref().filter(|it| it.config.is_some());
    let diagnostics = diagnostics.map_or(new.diagnostics, |it| &it.diagnostics);
    let old = running.and_then(|running| {
        let config = running.config.as_ref()?;
        let node = config.find_node(Some(&running.status.node)).ok()?;
        Some(ConfigVersion { config, node, diagnostics })
    });
    let peers = running.map(|it| PeerFacts::of(&it.status)).unwrap_or_default();
    // A peer with another file may have the new one, and with it the new addresses.
    let owners = old.iter().chain(peers.differ.then_some(&new));
    let owned = owners.flat_map(|it| it.config.addresses()).map(|it| it.address.to_string());
    let owned: Vec<String> = owned.collect();
    let duplicates = match old {
        Some(_) => DuplicateSearch::Except(&owned),
        None => DuplicateSearch::UnlessRunning,
    };
    consult(&ProposedChange { occasion, new, old, running, absent: &peers.absent, duplicates })
}

/// What the guards take from a daemon's view of the other nodes.
#[derive(Default, PartialEq, Eq)]
pub(crate) struct PeerFacts {
    absent: Vec<String>,
    /// Whether a node that is heard has another configuration.
    differ: bool,
}

impl PeerFacts {
    pub(crate) fn of(status: &Report) -> PeerFacts {
        let peers = || status.nodes.iter().filter(|node| !node.me);
        PeerFacts {
            absent: peers().filter(|it| !it.is_heard()).map(|it| it.name.clone()).collect(),
            differ: peers().any(|node| node.is_heard() && node.config_differs),
        }
    }
}

/// What the loader has found, such as a group that no node can serve.
fn file(change: &ProposedChange<'_>) -> Vec<Finding> {
    let finding = |found: &Diagnostic| {
        let level = if found.stops_group { FindingLevel::Fault } else { FindingLevel::Warning };
        Finding { place: None, ..Finding::new(level, &found.message, &found.fix) }
    };
    change.new.diagnostics.iter().map(finding).collect()
}

fn machine(change: &ProposedChange<'_>) -> Vec<Finding> {
    local_machine::findings(change.new.config, change.new.node, change.duplicates)
}

fn advice(change: &ProposedChange<'_>) -> Vec<Finding> {
    local_machine::machine_advice(change.new.config)
}

/// The warnings and faults of `latido doctor`.
fn diagnosis(change: &ProposedChange<'_>) -> Vec<Finding> {
    let (root, adopting) = (Path::new("/"), matches!(change.duplicates, DuplicateSearch::Adopting));
    let profile = board::detect(root).1;
    let mut found = doctor::diagnose(root, profile.as_ref(), Some(change.new.config), adopting);
    found.retain(|it| it.level >= FindingLevel::Warning);
    found
}
