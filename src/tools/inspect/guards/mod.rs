//! The guards of a configuration change: one list for `latido check`, `latido apply` and a reload.
//!
//! A guard compares the new file with this machine and with what runs on it. What needs ssh is not
//! here: the files of the other nodes, and the firewall test.
mod cluster;
mod trial;
mod volumes;

pub use cluster::owned_sync_paths;

use crate::check::{DuplicateSearch, HostFinding, local_machine};
use crate::running::RunningNode;
use latido_api::report::Report;
use latido_config::{Diagnostic, NodeConfig, Severity, about};
use latido_messages::Message;
use serde::{Deserialize, Serialize};

/// The command that consults the guards.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GuardOccasion {
    /// `latido check`
    Check,
    /// `latido apply`, before it changes anything.
    Apply,
    /// The same for a `latido volume` command, which then makes the volumes match the file.
    VolumeCommand,
    /// `latido reload`, SIGHUP and `systemctl reload`.
    Reload,
    /// `latido reload --force`
    ForcedReload,
}

struct ChangeGuard {
    find: fn(&ProposedChange<'_>) -> Vec<Objection>,
    /// The occasions on which it is not consulted. Each needs a reason.
    except: &'static [GuardOccasion],
}

/// The guards. The quick ones that protect data come first: a reload stops at the first refusal,
/// and goes ahead if a later guard hangs.
const GUARDS: [ChangeGuard; 10] = {
    use GuardOccasion::{Apply, Check, ForcedReload, Reload, VolumeCommand};
    [
        ChangeGuard { find: volumes::guard, except: &[VolumeCommand] },
        // The engine calls the same function itself.
        ChangeGuard { find: cluster::membership, except: &[Reload, ForcedReload] },
        ChangeGuard { find: cluster::synced_groups, except: &[ForcedReload] },
        ChangeGuard { find: file, except: &[ForcedReload] },
        ChangeGuard { find: machine, except: &[ForcedReload] },
        ChangeGuard { find: trial::removed_address, except: &[ForcedReload] },
        // It runs the file's checks. `check` does so only with `--now`, and `apply` by its reloads.
        ChangeGuard { find: trial::outage, except: &[Check, Apply, VolumeCommand, ForcedReload] },
        // `apply` would load such a check, restart the service, and roll back.
        ChangeGuard { find: trial::new_checks, except: &[Check, Reload, ForcedReload] },
        ChangeGuard { find: advice, except: &[ForcedReload] },
        // `apply` looks after its reloads, when a new service has created its directories.
        ChangeGuard { find: cluster::sync_paths, except: &[Apply, VolumeCommand, ForcedReload] },
    ]
};

/// What an objection does to `apply` and to a reload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ObjectionWeight {
    /// It is only shown.
    Warning,
    /// It stops them, unless they are forced.
    Problem,
    /// It always stops them.
    Refusal,
}

/// A guard's finding.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Objection {
    /// What is wrong.
    pub what: Message,
    /// How to fix it.
    pub fix: Message,
    /// Its effect, if it is new.
    pub weight: ObjectionWeight,
    /// Whether the old configuration is free of it. If not, it is no reason to keep that one.
    pub is_new: bool,
    /// Whether it makes `latido check` fail.
    pub is_error: bool,
    /// The word of the file that it refers to; `None`: the loader has reported it already.
    word: Option<String>,
}

impl Objection {
    /// An objection to the whole file.
    pub fn new(weight: ObjectionWeight, what: impl Into<Message>, fix: impl Into<Message>) -> Self {
        let (what, fix, word) = (what.into(), fix.into(), Some(String::new()));
        Objection { what, fix, weight, is_new: true, is_error: false, word }
    }

    fn at(self, word: impl Into<String>) -> Objection {
        Objection { word: Some(word.into()), ..self }
    }

    fn of_host(weight: ObjectionWeight, found: HostFinding) -> Objection {
        let is_error = found.severity == Severity::Error;
        Objection { is_error, ..Objection::new(weight, found.message, found.fix).at(found.word) }
    }

    /// Whether it stops `apply` or a reload that is not forced.
    pub fn stops(&self) -> bool {
        self.is_new && self.weight != ObjectionWeight::Warning
    }

    /// The same for `latido check`, with its place in the file.
    pub(crate) fn diagnostic(&self, config: &NodeConfig) -> Option<Diagnostic> {
        let severity = if self.is_error { Severity::Error } else { Severity::Warning };
        Some(about(&config.source, self.word.as_ref()?, severity, &self.what, &self.fix))
    }
}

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
    pub fn objections(&self) -> impl Iterator<Item = Objection> {
        let guards = GUARDS.iter().filter(|guard| !guard.except.contains(&self.occasion));
        guards.flat_map(|guard| {
            let mut found = (guard.find)(self);
            let unchanged = self.old.filter(|_| !found.is_empty());
            let known = unchanged.map(|new| (guard.find)(&ProposedChange { new, ..*self }));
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
fn file(change: &ProposedChange<'_>) -> Vec<Objection> {
    let objection = |found: &Diagnostic| {
        let weight =
            if found.stops_group { ObjectionWeight::Problem } else { ObjectionWeight::Warning };
        Objection { word: None, ..Objection::new(weight, &found.message, &found.fix) }
    };
    change.new.diagnostics.iter().map(objection).collect()
}

/// What this machine lacks, and what would give a resource a second owner.
fn machine(change: &ProposedChange<'_>) -> Vec<Objection> {
    let found = local_machine::findings(change.new.config, change.new.node, change.duplicates);
    found.into_iter().map(|it| Objection::of_host(ObjectionWeight::Problem, it)).collect()
}

fn advice(change: &ProposedChange<'_>) -> Vec<Objection> {
    let found = local_machine::advice(change.new.config);
    found.into_iter().map(|it| Objection::of_host(ObjectionWeight::Warning, it)).collect()
}
