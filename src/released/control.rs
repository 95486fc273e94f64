//! The client of the control socket: [`Client`], its requests and its reports.
mod client;
mod hooks;
mod sync;

pub use client::Client;
#[doc(hidden)]
pub use hooks::Hooks;
pub use sync::SyncSettings;

pub use latido_api::{
    ChecksReport, ClientError, ConditionReport, ControlReply, ControlRequest, DeskReport,
    DeviceReport, DifferenceReport, EventsReport, FenceReport, HEARD, LastReport, LinesReport,
    MeasuredReport, Order, Quality, RivalReport, SyncPeerReport, SyncReport, SyncRole, UNNAMED,
    UNSERVED, UNTOLD, UplinkReport, UplinkSettings, UplinkState, UplinksReport, group_problem,
    problems, refusal,
};

#[doc(hidden)]
pub use latido_engine::control::{
    Conditions, CopySender, Defects, EnginePort, OtherFiles, Reloaded, Server, Snapshot,
};

#[doc(hidden)]
pub use latido_engine::control::{
    CompanionReports as Told, EnginePort as Port, LinkProblem as Trouble, LinkProblems as Troubles,
};

renamed! {
    Answer = latido_api::ControlReply;
    Request = latido_api::ControlRequest;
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

    pub use latido_engine::control::facts::{Facts, GateFact};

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
    pub use latido_api::report::{
        CheckReport, ConfigReport, CounterReport, EventReport, GateReport, GroupReport, LinkReport,
        MaintenanceReport, NodeReport, PeerLinkReport, Quorum, Realtime, Report, ResourceReport,
        SCHEMA, TermReport, TrialReport, WatchdogReport, WhyReport,
    };

    #[doc(hidden)]
    pub use super::facts::{Facts, GateFact, takeovers};
    #[doc(hidden)]
    pub use latido_engine::control::report::report;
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
