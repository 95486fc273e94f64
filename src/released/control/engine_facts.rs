//! The released shape of the engine's inputs for reports. The program's own has more fields.
use super::report::Report;
use latido_api::checks::PlacedCheck;
use latido_api::report::{Realtime, ResourceReport};
use latido_api::states::StateWord;
use latido_api::{ControlReply, Names};
use latido_config::ToNodeConfig;
use latido_config::lease::Silencer;
use latido_core::Rule;
use latido_core::id::NodeId;
use latido_core::limits::LINKS_MAX;
use latido_core::time::Instant;
use latido_engine::control::facts::{Facts as EngineFacts, GateFact};
use latido_engine::control::own_links::LinkInterface;
use latido_engine::control::safety::Basis;
use latido_engine::control::{
    CompanionReports, Conditions, CopySender, Defects, LinkProblems, Observations, OtherFiles,
    Snapshot,
};
use latido_messages::MessageTable;
use latido_node::logging::PastEvent;
use latido_platform::health::Unfit;

/// Settings that are fixed until a reload, and handles to shared state.
#[derive(Clone, Debug, Default)]
pub struct Facts {
    pub names: Names,
    pub cards: Vec<Option<LinkInterface>>,
    pub link_witnesses: [Option<NodeId>; LINKS_MAX],
    pub source: String,
    pub digest: String,
    pub authenticated: bool,
    pub rule: StateWord<Rule>,
    pub basis: Basis,
    pub resources: Vec<Vec<ResourceReport>>,
    pub prefer: Vec<Vec<String>>,
    pub objectives: Vec<Option<f64>>,
    pub takeovers: Vec<std::time::Duration>,
    pub realtime: Realtime,
    pub started: Instant,
    pub supervisor: Option<u32>,
    pub gate: GateFact,
    pub troubles: LinkProblems,
    pub node: String,
    pub fences: latido_node::fence::FenceStatus,
    pub references: latido_node::reachability::ReferenceStatus,
    pub heartbeat: bool,
    pub times: latido_api::link_stats::CurrentTiming,
    pub gaps: latido_node::link_stats::QualityReader,
    pub inquests: latido_node::reachability::Diagnoses,
    pub watchdog: latido_platform::watchdog::WatchdogStatus,
    pub unfit: Unfit,
    pub conditions: Conditions,
    pub needs: Vec<(String, Vec<String>)>,
    pub tracked: Vec<latido_config::TrackedCheck>,
    pub resource_board: latido_resource::ResourceTable,
    pub obstacles: Observations,
    pub orders: Option<latido_resource::Orders>,
    pub checks: Vec<PlacedCheck>,
    pub defects: Defects,
    pub file: String,
    pub files: OtherFiles,
    pub copy: CopySender,
    pub told: CompanionReports,
    pub balancer: Option<std::sync::Arc<latido_balance::Balancer>>,
    pub messages: MessageTable,
}

/// Implements `From` in both directions.
macro_rules! shared_fields {
    ($($field:ident),+) => {
        impl From<Facts> for EngineFacts {
            fn from(facts: Facts) -> Self {
                let kinds = facts.balancer.into_iter().map(|it| it as _).collect();
                Self { $($field: facts.$field,)+ kinds, ..Self::default() }
            }
        }

        impl From<EngineFacts> for Facts {
            fn from(facts: EngineFacts) -> Self {
                Self { $($field: facts.$field,)+ balancer: facts.kinds.get() }
            }
        }
    };
}

shared_fields! {
    names, cards, link_witnesses, source, digest, authenticated, rule, basis, resources, prefer,
    objectives, takeovers, realtime, started, supervisor, gate, troubles, node, fences, references,
    heartbeat, times, gaps, inquests, watchdog, unfit, conditions, needs, tracked, resource_board,
    obstacles, orders, checks, defects, file, files, copy, told, messages
}

impl Facts {
    pub fn of(
        config: &impl ToNodeConfig,
        silencer: Silencer,
        realtime: Realtime,
        started: Instant,
    ) -> Facts {
        EngineFacts::of(config, silencer, realtime, started).into()
    }
}

pub fn report(
    snapshot: &Snapshot,
    facts: &Facts,
    events: Vec<PastEvent>,
    log_trouble: Option<String>,
) -> Report {
    let facts = facts.clone().into();
    Report::of(&latido_engine::control::report::report(snapshot, &facts, events, log_trouble))
}

pub enum Reloaded {
    Done(Box<Facts>, ControlReply),
    Rest(Box<dyn FnOnce() -> ControlReply + Send>),
}

impl From<Reloaded> for latido_engine::control::Reloaded {
    fn from(reloaded: Reloaded) -> Self {
        match reloaded {
            Reloaded::Done(facts, reply) => Self::Done(Box::new((*facts).into()), reply),
            Reloaded::Rest(rest) => Self::Rest(rest),
        }
    }
}
