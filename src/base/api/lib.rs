//! The engine's API: the client of the control socket, its requests and reports, and the files that
//! the engine shares with its companions.
//!
//! Commands and companions see the engine only through this crate. Start with [`Client`] and
//! [`report::Report`].
pub mod address_conflicts;
pub mod balance;
mod cause;
pub mod checks;
mod client;
pub mod companion;
pub mod companions;
pub mod conditions;
pub mod config_differences;
pub mod copies;
pub mod core_report;
pub mod dial;
mod drbd;
pub mod event_log;
pub mod events;
pub mod fence;
pub mod guards;
pub mod health;
pub mod history;
mod level;
pub mod link_stats;
pub mod measured;
mod modem;
mod names;
pub mod orders;
pub mod own_links;
pub mod placement;
pub mod problems;
pub mod protocol;
pub mod quorum;
pub mod replica;
pub mod report;
pub mod resources;
mod span;
pub mod states;
pub mod tickle;
pub mod trials;
pub mod verdict;
pub mod versions;
pub mod volumes;
pub mod watchdog;
pub mod watched;
pub mod web;
pub mod witness;
pub mod witness_board;

pub use address_conflicts::RivalReport;
pub use cause::SilenceCause;
pub use checks::ChecksReport;
pub use client::{Client, ClientError, HEARD, TRIAL_TIMEOUT, socket_path};
pub use companions::{
    SyncPeerReport, SyncReport, SyncRole, SyncSettings, UplinkReport, UplinkSettings, UplinkState,
    UplinksReport,
};
pub use conditions::{ConditionReport, Quality};
pub use config_differences::DifferenceReport;
pub use copies::{CopyReport, file_problems};
pub use drbd::groups_with;
pub use events::{EXPIRING, EventsReport, UNNAMED, UNNOTIFIED, UNSERVED};
pub use fence::{DeviceReport, FenceReport, LastReport};
pub use level::Level;
pub use measured::MeasuredReport;
pub use modem::LinesReport;
pub use names::Names;
pub use problems::{group_problem_message, problem_messages, problems, takeover_obstacles};
pub use protocol::{ControlReply, ControlRequest, Order, refusal};
pub use span::{span, span_message};
pub use web::WebReport;
