//! The inputs for reports besides the engine's snapshots: the configuration, and state shared with
//! other threads.
use super::companion_reports::CompanionReports;
use super::config_differences::OtherFiles;
use super::duplicate_cluster::CopySender;
use super::link_problems::LinkProblems;
use super::safety::{Basis, GateCoverage};
use super::{checks, own_links};
use latido_api::Names;
use latido_api::checks::PlacedCheck;
use latido_api::report::{GateReport, Realtime, ResourceReport};
use latido_api::states::StateWord;
use latido_config::lease::Silencer;
use latido_config::{NodeConfig, ResourceSpec, rule_name};
use latido_core::Rule;
use latido_core::id::NodeId;
use latido_core::limits::LINKS_MAX;
use latido_core::time::Instant;
use latido_driver::state::{Conditions, Defects};
use latido_messages::{Message, MessageTable, msg};
use latido_node::{fence as devices, reachability};
use latido_platform::gate::Ungated;
use latido_platform::health::Unfit;
use latido_platform::watchdog;

/// Settings that are fixed until a reload, and handles to shared state.
#[derive(Clone, Debug, Default)]
pub struct Facts {
    /// Names of nodes, links and groups.
    pub names: Names,
    /// The interface or port of each link.
    pub cards: Vec<Option<own_links::LinkInterface>>,
    /// For each link with a vote-only key, its witness.
    pub link_witnesses: [Option<NodeId>; LINKS_MAX],
    /// The nodes of each link that joins only some.
    pub link_nodes: Vec<Vec<usize>>,
    /// Where the configuration was loaded from.
    pub source: String,
    /// Digest of the settings that must match on all nodes, in hexadecimal.
    pub digest: String,
    /// Whether frames are authenticated with a secret key. If not, anybody on a link can forge
    /// them.
    pub authenticated: bool,
    /// The quorum rule.
    pub rule: StateWord<Rule>,
    /// The static inputs of the safety verdict.
    pub basis: Basis,
    /// The resources of each group: name and kind.
    pub resources: Vec<Vec<ResourceReport>>,
    /// The nodes of each group, in order of preference.
    pub prefer: Vec<Vec<String>>,
    /// The availability objective of each group, as a fraction.
    pub objectives: Vec<Option<f64>>,
    /// What a drill of each group needs consent to.
    pub promotions: Vec<Vec<String>>,
    /// Each group's worst-case takeover time; see [`takeovers`].
    pub takeovers: Vec<std::time::Duration>,
    /// How the engine is scheduled.
    pub realtime: Realtime,
    /// When the engine started.
    pub started: Instant,
    /// The supervisor's process id, if there is a supervisor.
    pub supervisor: Option<u32>,
    /// The lease gate.
    pub gate: GateFact,
    /// Why links could not be opened.
    pub problems: LinkProblems,
    /// This node's name.
    pub node: String,
    /// The devices that fence the other nodes.
    pub fences: devices::FenceStatus,
    /// The state of the reference hosts.
    pub references: reachability::ReferenceStatus,
    /// Whether the configuration is in Heartbeat's format.
    pub heartbeat: bool,
    /// Whether the configuration has watches.
    pub has_watches: bool,
    /// The active timing settings.
    pub times: latido_api::link_stats::CurrentTiming,
    /// Statistics of the received heartbeats.
    pub gaps: latido_node::link_stats::QualityReader,
    /// The diagnosed causes of peers becoming silent.
    pub diagnoses: reachability::Diagnoses,
    /// The status of the watchdog.
    pub watchdog: watchdog::WatchdogStatus,
    /// Why this machine is unhealthy.
    pub unfit: Unfit,
    /// This node's conditions and maintenance mode.
    pub conditions: Conditions,
    /// The groups, and the conditions that each needs.
    pub needs: Vec<(String, Vec<String>)>,
    /// The tracked checks of this node.
    pub tracked: Vec<latido_config::TrackedCheck>,
    /// The local state of each resource.
    pub resource_board: latido_resource::ResourceTable,
    /// What would make a takeover fail here, and the other observations about the groups.
    pub obstacles: latido_driver::state::Observations,
    /// The checks that this node repeats against an owner.
    pub outside: Option<std::sync::Arc<super::outside::OutsideChecks>>,
    /// The way to the status and to the core, for the engine's own threads.
    pub engine: latido_driver::state::EngineHandle,
    /// The channel for commands to the resource workers.
    pub orders: Option<latido_resource::Orders>,
    /// The health checks of the resources.
    pub checks: Vec<PlacedCheck>,
    /// Local defects, such as an unwritable state file.
    pub defects: Defects,
    /// An outline of this configuration, which is sent to nodes whose file differs.
    pub file: String,
    /// The outlines received from those nodes.
    pub files: OtherFiles,
    /// The sender of frames from another cluster with our name.
    pub copy: CopySender,
    /// The latest reports of the companions.
    pub reported: CompanionReports,
    /// Whether each node has been tried with each group.
    pub trials: std::sync::Arc<super::trials::board::TrialBoard>,
    /// The tracked checks that only an owner can pass.
    pub owner_checks: std::sync::Arc<super::owner_checks::OwnerChecks>,
    /// The peers' addresses on each link.
    pub paths: super::paths::KnownPaths,
    /// The sensors of the kinds of resource.
    pub kinds: latido_driver::KindSensors,
    /// The translatable messages behind the texts in `gate` and `realtime`.
    pub messages: MessageTable,
}

impl Facts {
    /// Whether a link is meant to reach this node or witness.
    pub(crate) fn leads_to(&self, link: latido_core::id::LinkId, voter: NodeId) -> bool {
        let nodes = self.link_nodes.get(link.index()).filter(|nodes| !nodes.is_empty());
        nodes.is_none_or(|nodes| nodes.contains(&voter.index()))
            && self.link_witnesses[link.index()].is_none_or(|to| to == voter)
    }
}

fn link_witnesses(config: &NodeConfig) -> [Option<NodeId>; LINKS_MAX] {
    std::array::from_fn(|link| {
        let name = config.links.get(link)?.witness.as_ref()?;
        latido_core::Config::witness(config.witnesses.iter().position(|known| known == name)?)
    })
}

/// The state of the lease gate.
#[derive(Clone, Debug, Default)]
pub enum GateFact {
    /// No group has an address.
    #[default]
    Unneeded,
    /// The gate is unavailable, for this reason.
    Off(String),
    /// The gate is active.
    On {
        /// The interfaces that it currently does not cover.
        ungated: Ungated,
        /// The addresses that it cannot cover.
        outside: Vec<String>,
    },
}

impl GateFact {
    /// The interfaces and addresses that it currently does not cover.
    fn gaps(&self, messages: &MessageTable) -> Vec<Message> {
        match self {
            GateFact::Unneeded | GateFact::Off(_) => Vec::new(),
            GateFact::On { ungated, outside } => {
                let mut places = ungated.places();
                places.extend(outside.iter().map(|place| messages.get(place)));
                places
            }
        }
    }

    pub(crate) fn stands(&self, messages: &mut MessageTable) -> GateCoverage {
        match self {
            GateFact::Unneeded => GateCoverage::Unneeded,
            GateFact::Off(why) => GateCoverage::Missing(why.clone()),
            GateFact::On { .. } => match self.gaps(messages) {
                gaps if gaps.is_empty() => GateCoverage::Everywhere,
                gaps => GateCoverage::Gaps(messages.add_all(&gaps)),
            },
        }
    }

    pub(crate) fn report(&self, messages: &mut MessageTable) -> GateReport {
        match self {
            GateFact::Unneeded => GateReport::default(),
            GateFact::Off(why) => GateReport { active: false, why: why.clone() },
            GateFact::On { .. } => {
                let places = self.gaps(messages);
                let places = places.iter().map(|place| msg!(gate_not_on, place));
                GateReport { active: true, why: messages.add(&Message::join(places, "; ")) }
            }
        }
    }
}

/// Each group's worst-case time from its owner losing power until it starts on another node.
pub(crate) fn takeovers(config: &NodeConfig, silencer: Silencer) -> Vec<std::time::Duration> {
    config.groups.iter().map(|group| config.takeover(group, silencer).total).collect()
}

impl Facts {
    /// The tracked check that sets this condition.
    pub(crate) fn tracked_as(&self, condition: &str) -> Option<&latido_config::TrackedCheck> {
        self.tracked.iter().find(|check| check.condition == condition)
    }

    /// The facts of a configuration. `silencer` is the mechanism that the leases are based on.
    pub fn of(
        config: &NodeConfig,
        silencer: Silencer,
        realtime: Realtime,
        started: Instant,
    ) -> Facts {
        let source = config.source.path().display().to_string();
        let resources = |group: &latido_config::GroupConfig| {
            group
                .resources
                .iter()
                .map(|resource| ResourceReport {
                    name: resource.name.clone(),
                    kind: kind_of(&resource.kind),
                    ..ResourceReport::default()
                })
                .collect()
        };
        let prefer = |group: &latido_config::GroupConfig| {
            group.prefer.iter().filter_map(|node| config.nodes.get(*node).cloned()).collect()
        };
        Facts {
            names: Names::of(config),
            link_witnesses: link_witnesses(config),
            link_nodes: config.links.iter().map(|link| link.nodes.clone()).collect(),
            cards: config.links.iter().map(own_links::LinkInterface::of).collect(),
            source,
            digest: format!("{:08x}", config.digest()),
            authenticated: config.keys.authenticated,
            rule: rule_name(config.rule).into(),
            takeovers: Vec::new(),
            basis: Basis::of(config, silencer),
            resources: config.groups.iter().map(resources).collect(),
            prefer: config.groups.iter().map(prefer).collect(),
            promotions: config.groups.iter().map(|group| group.promotions()).collect(),
            objectives: config.groups.iter().map(|group| group.objective).collect(),
            realtime,
            started,
            supervisor: None,
            gate: GateFact::Unneeded,
            problems: LinkProblems::default(),
            node: String::new(),
            fences: devices::FenceStatus::default(),
            references: reachability::ReferenceStatus::default(),
            heartbeat: config.source.is_heartbeat(),
            has_watches: config.monitor.is_wanted(),
            times: times(config),
            gaps: latido_node::link_stats::QualityReader::default(),
            diagnoses: reachability::Diagnoses::default(),
            watchdog: watchdog::WatchdogStatus::default(),
            unfit: Unfit::default(),
            conditions: Conditions::default(),
            tracked: Vec::new(),
            needs: config.groups.iter().map(|it| (it.name.clone(), it.conditions())).collect(),
            resource_board: latido_resource::ResourceTable::default(),
            obstacles: Default::default(),
            outside: None,
            engine: Default::default(),
            orders: None,
            checks: checks::placed(config),
            defects: Defects::default(),
            file: config.outline_text(),
            files: OtherFiles::default(),
            copy: CopySender::default(),
            reported: CompanionReports::default(),
            trials: Default::default(),
            owner_checks: Default::default(),
            paths: Default::default(),
            kinds: Default::default(),
            messages: MessageTable::default(),
        }
    }
}

fn times(config: &NodeConfig) -> latido_api::link_stats::CurrentTiming {
    let timing = &config.timing;
    let micros = |span: std::time::Duration| u64::try_from(span.as_micros()).unwrap_or(u64::MAX);
    latido_api::link_stats::CurrentTiming {
        interval_us: micros(timing.interval),
        warn_us: micros(timing.warn),
        dead_us: micros(timing.dead),
        initial_dead_us: micros(timing.initial_dead),
    }
}

/// A resource's kind for reports.
fn kind_of(spec: &ResourceSpec) -> String {
    if matches!(spec, ResourceSpec::Run(_)) { "program" } else { spec.facts().key }.to_owned()
}
