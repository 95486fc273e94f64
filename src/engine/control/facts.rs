//! The server's data besides the engine's snapshots: the configuration's part of a report, and what
//! other threads note while the daemon runs.
use super::safety::{Basis, GateCoverage};
use super::{
    CompanionReports, Conditions, CopySender, Defects, LinkProblems, OtherFiles, checks, own_links,
};
use latido_api::Names;
use latido_api::checks::PlacedCheck;
use latido_api::report::{GateReport, Realtime, ResourceReport};
use latido_api::states::{ResourceKind, StateWord};
use latido_config::lease::Silencer;
use latido_config::{NodeConfig, ResourceSpec, ToNodeConfig, rule_name};
use latido_core::Rule;
use latido_core::id::NodeId;
use latido_core::limits::LINKS_MAX;
use latido_core::time::Instant;
use latido_messages::{Message, MessageTable, msg};
use latido_node::{fence as devices, reachability};
use latido_platform::gate::Ungated;
use latido_platform::health::Unfit;
use latido_platform::watchdog;

/// What does not change while the daemon runs, except by a reload.
#[derive(Clone, Debug, Default)]
pub struct Facts {
    /// Names of nodes, links and groups.
    pub names: Names,
    /// For each link: its interface, and what it needs of it.
    pub cards: Vec<Option<own_links::LinkInterface>>,
    /// For each link with a vote-only key, its witness.
    pub link_witnesses: [Option<NodeId>; LINKS_MAX],
    /// Where the configuration was read.
    pub source: String,
    /// Digest of what must be the same on all nodes, in hexadecimal.
    pub digest: String,
    /// False: frames are not sealed with a secret, so anybody on a link can forge them.
    pub authenticated: bool,
    /// The quorum rule.
    pub rule: StateWord<Rule>,
    /// What the judgement rests on whether two nodes can own one group.
    pub basis: Basis,
    /// The resources of each group: name and kind.
    pub resources: Vec<Vec<ResourceReport>>,
    /// The nodes of each group, best first.
    pub prefer: Vec<Vec<String>>,
    /// The part of the time in which each group is to be served.
    pub objectives: Vec<Option<f64>>,
    /// For each group: the time within which it starts elsewhere after a power cut of its owner
    /// ([`takeovers`]).
    pub takeovers: Vec<std::time::Duration>,
    /// How the engine is scheduled.
    pub realtime: Realtime,
    /// When the engine started.
    pub started: Instant,
    /// The supervisor's process, if there is one.
    pub supervisor: Option<u32>,
    /// The lease gate.
    pub gate: GateFact,
    /// Why links could not be opened.
    pub troubles: LinkProblems,
    /// This node.
    pub node: String,
    /// The devices that fence the other nodes.
    pub fences: devices::FenceStatus,
    /// The references.
    pub references: reachability::ReferenceStatus,
    /// The configuration is Heartbeat's.
    pub heartbeat: bool,
    /// The times in force.
    pub times: latido_api::link_stats::CurrentTiming,
    /// What the heartbeats have shown.
    pub gaps: latido_node::link_stats::QualityReader,
    /// Why the peers fell silent.
    pub inquests: reachability::Diagnoses,
    /// The watchdog.
    pub watchdog: watchdog::WatchdogStatus,
    /// Why this machine is not fit.
    pub unfit: Unfit,
    /// What is told of this node from outside.
    pub conditions: Conditions,
    /// The groups, and the conditions that each needs.
    pub needs: Vec<(String, Vec<String>)>,
    /// The tracked checks of this node.
    pub tracked: Vec<latido_config::TrackedCheck>,
    /// What is known of each resource here.
    pub resource_board: latido_resource::ResourceTable,
    /// What would make a takeover fail here, and the other observations about the groups.
    pub obstacles: crate::observations::Observations,
    /// Where what people want of a resource goes.
    pub orders: Option<latido_resource::Orders>,
    /// What is asked of resources while they run here.
    pub checks: Vec<PlacedCheck>,
    /// What cannot be written or used here.
    pub defects: Defects,
    /// This configuration in words, as it is sent to nodes whose file differs.
    pub file: String,
    /// What those nodes have sent of theirs.
    pub files: OtherFiles,
    /// From where the frames of another cluster come that has our name.
    pub copy: CopySender,
    /// What the companions `sync` and `uplink` tell.
    pub told: CompanionReports,
    /// The load balancer, if it is configured.
    pub balancer: Option<std::sync::Arc<latido_resource::balance::Balancer>>,
    /// The messages of the texts in `gate` and `realtime`.
    pub messages: MessageTable,
}

fn link_witnesses(config: &NodeConfig) -> [Option<NodeId>; LINKS_MAX] {
    std::array::from_fn(|link| {
        let name = config.links.get(link)?.witness.as_ref()?;
        latido_core::Config::witness(config.witnesses.iter().position(|known| known == name)?)
    })
}

/// What is known of the lease gate.
#[derive(Clone, Debug, Default)]
pub enum GateFact {
    /// No group has an address.
    #[default]
    Unneeded,
    /// There is none, for this reason.
    Off(String),
    /// It is there.
    On {
        /// Except on these interfaces; kept up to date.
        ungated: Ungated,
        /// Nor on the interfaces of these addresses.
        outside: Vec<String>,
    },
}

impl GateFact {
    /// The places that it does not guard at this moment.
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

    /// What it guards at this moment.
    pub(super) fn stands(&self, messages: &mut MessageTable) -> GateCoverage {
        match self {
            GateFact::Unneeded => GateCoverage::Unneeded,
            GateFact::Off(why) => GateCoverage::Missing(why.clone()),
            GateFact::On { .. } => match self.gaps(messages) {
                gaps if gaps.is_empty() => GateCoverage::Everywhere,
                gaps => GateCoverage::Gaps(messages.add_all(&gaps)),
            },
        }
    }

    pub(super) fn report(&self, messages: &mut MessageTable) -> GateReport {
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

/// For each group: the longest time from a power cut of its owner until it starts elsewhere.
pub fn takeovers(config: &NodeConfig, silencer: Silencer) -> Vec<std::time::Duration> {
    config.groups.iter().map(|group| config.takeover(group, silencer).total).collect()
}

impl Facts {
    /// The tracked check that sets this condition.
    pub(crate) fn tracked_as(&self, condition: &str) -> Option<&latido_config::TrackedCheck> {
        self.tracked.iter().find(|check| check.condition == condition)
    }

    /// What a configuration says. `silencer`: by what the leases are counted here.
    pub fn of(
        config: &impl ToNodeConfig,
        silencer: Silencer,
        realtime: Realtime,
        started: Instant,
    ) -> Facts {
        let config = &*config.to_node_config();
        let source = config.source.path().display().to_string();
        let resources = |group: &latido_config::GroupConfig| {
            group
                .resources
                .iter()
                .map(|resource| ResourceReport {
                    name: resource.name.clone(),
                    kind: match resource.kind {
                        ResourceSpec::Address(_) => ResourceKind::Address,
                        ResourceSpec::Service { .. } => ResourceKind::Service,
                        ResourceSpec::Script { .. } => ResourceKind::Script,
                        ResourceSpec::Run(_) => ResourceKind::Program,
                        ResourceSpec::Ocf(_) => ResourceKind::Ocf,
                        ResourceSpec::Mount(_) => ResourceKind::Mount,
                        ResourceSpec::Drbd(_) => ResourceKind::Drbd,
                        ResourceSpec::Route(_) => ResourceKind::Route,
                        ResourceSpec::Source(_) => ResourceKind::Source,
                        ResourceSpec::Ipvs(_) => ResourceKind::Ipvs,
                    }
                    .into(),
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
            cards: config.links.iter().map(own_links::LinkInterface::of).collect(),
            source,
            digest: format!("{:08x}", config.digest()),
            authenticated: config.keys.authenticated,
            rule: rule_name(config.rule).into(),
            takeovers: Vec::new(),
            basis: Basis::of(config, silencer),
            resources: config.groups.iter().map(resources).collect(),
            prefer: config.groups.iter().map(prefer).collect(),
            objectives: config.groups.iter().map(|group| group.objective).collect(),
            realtime,
            started,
            supervisor: None,
            gate: GateFact::Unneeded,
            troubles: LinkProblems::default(),
            node: String::new(),
            fences: devices::FenceStatus::default(),
            references: reachability::ReferenceStatus::default(),
            heartbeat: config.source.is_heartbeat(),
            times: times(config),
            gaps: latido_node::link_stats::QualityReader::default(),
            inquests: reachability::Diagnoses::default(),
            watchdog: watchdog::WatchdogStatus::default(),
            unfit: Unfit::default(),
            conditions: Conditions::default(),
            tracked: Vec::new(),
            needs: config.groups.iter().map(|it| (it.name.clone(), it.conditions())).collect(),
            resource_board: latido_resource::ResourceTable::default(),
            obstacles: Default::default(),
            orders: None,
            checks: checks::placed(config),
            defects: Defects::default(),
            file: config.outline_text(),
            files: OtherFiles::default(),
            copy: CopySender::default(),
            told: CompanionReports::default(),
            balancer: None,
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
