//! The engine's API: the client of the control socket, its requests and reports, and the files that
//! the engine shares with its companions.
//!
//! Commands and companions see the engine only through this crate. Start with [`Client`] and
//! [`report::Report`].
pub mod board;
mod cause;
pub mod checks;
mod client;
pub mod conditions;
pub mod copies;
pub mod desk;
mod drbd;
pub mod events;
pub mod fence;
pub mod guards;
pub mod history;
mod level;
pub mod link_stats;
pub mod measured;
mod modem;
mod names;
pub mod other_files;
pub mod outside;
pub mod own_links;
mod problems;
pub mod protocol;
pub mod quorum;
pub mod replica;
pub mod report;
pub mod resources;
pub mod rivals;
mod span;
pub mod told;
pub mod watchdog;
pub mod watched;
pub mod words;

pub use cause::Cause;
pub use client::{Client, ClientError, HEARD, socket_path};
pub use conditions::{ConditionReport, Quality};
pub use copies::{CopyReport, file_problems};
pub use desk::DeskReport;
pub use drbd::groups_with;
pub use events::{EventsReport, UNNAMED, UNSERVED, UNTOLD};
pub use fence::{DeviceReport, FenceReport, LastReport};
pub use level::Level;
pub use measured::MeasuredReport;
pub use modem::LinesReport;
pub use names::Names;
pub use other_files::DifferenceReport;
pub use outside::ChecksReport;
pub use problems::{group_problem, problems};
pub use protocol::{Answer, Order, Request, refusal};
pub use rivals::RivalReport;
pub use span::span;
pub use told::{
    SyncPeerReport, SyncReport, SyncRole, SyncSettings, UplinkReport, UplinkSettings, UplinkState,
    UplinksReport,
};
