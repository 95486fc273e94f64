//! The client of the control socket: [`Client`], its requests and its reports.
mod client;
#[allow(missing_docs, reason = "hidden")]
mod engine_facts;
mod events;
mod hooks;
mod request;
mod status;
mod sync;

pub use client::Client;
pub use events::EventsReport;
#[doc(hidden)]
pub use hooks::Hooks;
pub use request::{ControlRequest, Order};
pub use status::{group_problem, problems};
pub use sync::SyncSettings;

pub use latido_api::{
    ChecksReport, ClientError, ConditionReport, ControlReply, DeskReport, DeviceReport,
    DifferenceReport, FenceReport, HEARD, LastReport, LinesReport, MeasuredReport, Quality,
    RivalReport, SyncPeerReport, SyncReport, SyncRole, UNNAMED, UNSERVED, UNTOLD, UplinkReport,
    UplinkSettings, UplinkState, UplinksReport, refusal,
};

#[doc(hidden)]
pub use engine_facts::Reloaded;
#[doc(hidden)]
pub use latido_engine::control::{
    Conditions, CopySender, Defects, EnginePort, OtherFiles, Server, Snapshot,
};

#[doc(hidden)]
pub use latido_engine::control::{
    CompanionReports as Told, EnginePort as Port, LinkProblem as Trouble, LinkProblems as Troubles,
};

renamed! {
    Answer = latido_api::ControlReply;
    Request = ControlRequest;
}

/// Converts between a report and its released copy, as a reader of the control socket would: a
/// field that only one of them has is dropped, or gets its default.
fn recast<T: serde::de::DeserializeOwned + Default>(report: &impl serde::Serialize) -> T {
    serde_json::to_value(report).and_then(serde_json::from_value).unwrap_or_default()
}

/// The released items of [`latido_api::witness_board`].
pub mod board {
    pub use latido_api::witness_board::BoardReport;
}

/// The released items of [`latido_api::checks`].
pub mod checks {
    pub use latido_api::checks::{CheckFinding, CheckId, PlacedCheck};

    #[doc(hidden)]
    pub use latido_api::checks::CheckId as Place;

    renamed! {
        Finding = latido_api::checks::CheckFinding;
    }
}

#[doc(hidden)]
pub mod facts {
    use crate::released::config::{NodeConfig, lease::Silencer};

    pub use super::engine_facts::Facts;
    pub use latido_engine::control::facts::GateFact;

    pub fn takeovers(config: &NodeConfig, silencer: Silencer) -> Vec<std::time::Duration> {
        latido_engine::control::facts::takeovers(&config.inner(), silencer)
    }
}

/// The released items of [`latido_api::quorum`].
pub mod quorum {
    pub use latido_api::quorum::Quorum;
}

/// The released items of [`latido_api::report`].
pub mod report {
    pub use super::status::{GroupReport, NodeReport, Report};
    pub use latido_api::report::{
        CheckReport, ConfigReport, CounterReport, EventReport, GateReport, LinkReport,
        MaintenanceReport, PeerLinkReport, Quorum, Realtime, ResourceReport, SCHEMA, TermReport,
        TrialReport, WatchdogReport, WhyReport,
    };

    #[doc(hidden)]
    pub use super::engine_facts::report;
    #[doc(hidden)]
    pub use super::facts::{Facts, GateFact, takeovers};
}

#[doc(hidden)]
pub mod safety {
    pub use latido_engine::control::safety::{Basis, Doubts, Evidence, Judgement, Power, judge};

    pub use latido_engine::control::safety::GateCoverage as Gate;

    renamed! {
        Voter = latido_engine::control::safety::VoterFacts;
    }
}

/// The released items of [`latido_api::watched`].
pub mod watched {
    pub use latido_api::watched::{
        CrossRow, CrossView, LAST_ALERTS, MonitorSettings, Overview, PastAlert, ServiceHealth,
        WatchReport, WatchedService, WatchesReport, ask, at_socket, escape, place, take_turn,
        wait_for_last_alerts,
    };

    #[doc(hidden)]
    pub use latido_api::watched::ServiceHealth as Standing;
}

/// The released items of [`latido_api::states`].
pub mod words {
    pub use latido_api::states::{
        Mismatch, PowerState, ResourceKind, ResourceState, SelfTest, StateWord, WatchdogKind,
        Worded,
    };

    #[doc(hidden)]
    pub use latido_api::states::StateWord as Word;
}
