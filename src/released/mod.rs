//! The names of the released library, under their released paths.
//!
//! All old names are defined here. A renamed struct is a deprecated alias. A renamed enum, tuple
//! struct or function is a plain re-export, because an alias would not let a program import a
//! variant or call a constructor. New items belong in their own crates, not here.
//!
//! A released type must not change: a struct gains no field and an enum no variant. Add a new
//! method or a new `#[non_exhaustive]` type instead. Only if an internal type must be extended does
//! this module keep a copy of its released definition under the released name. `tests/released`
//! pins every name, type and definition.
#![allow(deprecated, reason = "what was deprecated is re-exported, too")]

/// `Old = path::New;` makes a deprecated alias.
macro_rules! renamed {
    ($($old:ident $(<$($generic:tt),+>)? = $new:ty;)+) => {$(
        #[doc(hidden)]
        #[deprecated = concat!("renamed to `", stringify!($new), "`")]
        pub type $old $(<$($generic),+>)? = $new;
    )+};
}

#[cfg(feature = "config")]
#[macro_use]
mod copying;

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod board {
    pub use latido_deploy::initial_config::first_config;
    pub use latido_inspect::board::{Gpio, Profile, Uart, all, detect, named};

    pub use latido_deploy::initial_config::InitialConfig as Wish;
    renamed! {
        Trap = latido_inspect::board::KnownIssue;
        Watchdog = latido_inspect::board::BoardWatchdog;
    }

    pub mod card {
        pub use latido_deploy::card::add;

        pub use latido_deploy::card::CardSteps as Done;
        renamed! {
            Cargo<'a> = latido_deploy::card::CardContents<'a>;
        }
    }

    pub mod doctor {
        use crate::released::config::NodeConfig;
        use std::path::Path;

        pub use latido_inspect::doctor::Finding;

        pub use latido_inspect::doctor::FindingLevel as Level;

        pub fn look(
            root: &Path,
            profile: Option<&super::Profile>,
            config: Option<&NodeConfig>,
        ) -> Vec<Finding> {
            latido_inspect::doctor::look(root, profile, config.map(NodeConfig::inner).as_ref())
        }
    }
}

#[cfg(feature = "config")]
pub mod config;

#[cfg(feature = "std")]
pub mod control;

pub mod core;

#[cfg(feature = "desk")]
#[doc(hidden)]
pub mod desk {
    pub use latido_web::{ASKED_AGAIN, NameReport, names_told, run, way_labels};

    pub fn open_notices(
        place: &std::path::Path,
        report: &super::control::report::Report,
    ) -> Vec<latido_web::OpenIncident> {
        latido_web::open_notices(place, &report.inner())
    }

    renamed! {
        Open = latido_web::OpenIncident;
    }
}

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod engine {
    pub use latido_engine::{EXIT_AGAIN, run};

    renamed! {
        Options = latido_engine::EngineOptions;
    }
}

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod fence {
    use super::config::NodeConfig;

    pub use latido_node::fence::{
        DeviceState, FenceResult, FenceStatus, Fences, LastFence, NodeFencing, Test,
    };

    renamed! {
        Report = latido_node::fence::FenceResult;
        Board = latido_node::fence::FenceStatus;
        NodeState = latido_node::fence::NodeFencing;
        Own = latido_node::fence::SelfFencer;
        Post = latido_node::fence::PowerMailbox;
    }

    pub fn missing(config: &NodeConfig) -> Vec<&str> {
        latido_node::fence::missing(&config.fencing)
    }
}

#[cfg(feature = "config")]
#[doc(hidden)]
pub mod flight {
    pub use latido_recorder::{Replayed, Tape, Unreadable};

    pub use latido_recorder::{ReplayMismatch as Difference, StepKind as What};

    renamed! {
        Head = latido_recorder::DumpHeader;
        Part = latido_recorder::TapeSegment;
        Reason = latido_recorder::DumpReason;
        Record = latido_recorder::Dump;
        Recorded = latido_recorder::RecordedCluster;
        Step<'a> = latido_recorder::ReplayStep<'a>;
    }

    pub mod records {
        pub use latido_recorder::records::{all, dir, find, next, read, thin_out};
    }
}

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod history;

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod lab;

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod link {
    pub use latido_node::link::{LinesSeen, OpenError, Opener, Port, Received, Sent, unsuitable};

    pub use latido_node::link::LossCause as Loss;

    renamed! {
        Cable = latido_node::link::BoardCable;
        Tally = latido_node::link::PortCounters;
    }
}

#[cfg(feature = "monitor")]
#[doc(hidden)]
pub mod monitor {
    pub use latido_mon::{Trap, downtimes, run, run_watcher};
}

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod platform;

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod probe;

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod quality {
    pub use latido_api::link_stats::{Advice, Bound, Measured, TARGET, TOO_FEW, advise, lines};
    pub use latido_node::link_stats::{Qualities, QualityReader};

    pub use latido_api::link_stats::Confidence as Verdict;

    renamed! {
        Link = latido_api::link_stats::LinkStats;
        MeasuredGaps = latido_api::link_stats::SpanHistogram;
        Now = latido_api::link_stats::CurrentTiming;
        Peer = latido_api::link_stats::PeerStats;
        Board = latido_node::link_stats::QualityReader;
        Recorder = latido_node::link_stats::StatsRecorder;
    }
}

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod reference {
    pub use latido_node::reachability::{Guards, Origin, ReferenceStatus, Rival};
    pub use latido_platform::echoes::Echoes;

    pub use latido_api::SilenceCause as Cause;
    pub use latido_node::reachability::GuardFinding as Finding;

    renamed! {
        Asking = latido_node::reachability::ProbeId;
        Case = latido_node::reachability::SilentPeer;
        Found = latido_node::reachability::PeerDiagnosis;
        Inquest = latido_node::reachability::Diagnoser;
        Inquests = latido_node::reachability::Diagnoses;
        Board = latido_node::reachability::ReferenceStatus;
        Seen = latido_node::reachability::ReferenceState;
    }
}

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod resource;

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod runtime {
    pub use latido_api::socket_path;
    pub use latido_node::run_dir::{
        BootId, DEFAULT_DIR, Gaps, MEMORY_FILE_MAX, NotedAddress, NotedService, RuntimeDir,
        STATE_DIR, draw_incarnation, is_locked, not_stopped, noted_addresses, noted_services,
        occupied, others, rival, running, supervisor,
    };

    pub use latido_node::run_dir::{MEMORY_FILE_MAX as MEMORY_MAX, ProcessOwner as Whose};

    renamed! {
        Error = latido_node::run_dir::RunDirError;
        Memory = latido_node::run_dir::MemoryFile;
        Running = latido_node::run_dir::RunningDaemon;
        Vouch = latido_node::run_dir::SharedDeadlines;
    }
}

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod supervisor {
    use super::config::NodeConfig;
    use super::runtime::{NotedAddress, NotedService};

    pub use latido_engine::supervisor::{
        EXIT_AGAIN, EXIT_BUSY, EXIT_CONFIG, EXIT_REFUSED, Release, guardian, guardian_pid, is_gone,
        is_started_again, release_noted, run,
    };

    pub use latido_engine::supervisor::SupervisorHooks as Hands;

    renamed! {
        Guard = latido_engine::supervisor::LeaseGuard;
        Patience = latido_engine::supervisor::RestartPolicy;
        Plan = latido_engine::supervisor::SupervisorPlan;
    }

    pub fn addresses(config: &NodeConfig) -> Vec<NotedAddress> {
        latido_engine::supervisor::addresses(&config.inner())
    }

    pub fn release_addresses(config: &NodeConfig) -> Result<Vec<String>, String> {
        latido_engine::supervisor::release_addresses(&config.inner())
    }

    pub fn services(config: &NodeConfig) -> Vec<NotedService> {
        latido_engine::supervisor::services(&config.inner())
    }
}

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod sync {
    pub use latido_sync::{run, serve};
}

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod tell {
    pub use latido_api::{Level, Names};
    pub use latido_node::hooks::call;
    pub use latido_node::logging::{History, Notice, NoticeSender, event, start, stderr};

    renamed! {
        Calls = latido_node::hooks::HookSettings;
        Tongue = latido_node::logging::NoticeSender;
        Past = latido_node::logging::PastEvent;
        Sentence = latido_node::logging::LogMessage;
        Settings = latido_node::logging::LogSettings;
        Teller = latido_node::logging::Logger;
    }

    pub mod notify {

        renamed! {
            Notify = latido_node::logging::systemd::SdNotify;
        }
    }
}

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod uplink {
    pub use latido_uplink::run;
}

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod watch {
    pub use super::probe::ask;
    pub use latido_checks::companion::run;

    pub use super::probe::Trouble;

    renamed! {
        Answer = super::probe::Answer;
    }
}

#[cfg(feature = "std")]
#[doc(hidden)]
pub mod witness {
    pub use latido_witness::run;
}

#[cfg(feature = "std")]
pub(crate) mod program;
