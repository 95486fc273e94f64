//! The control socket: what people and programs ask the running daemon, and what it answers.
//!
//! One thread serves the socket ([`Server`]); the engine holds an [`EnginePort`]. Between them lie
//! three bounded wait-free queues and an eventfd each way: the engine never waits for a client,
//! takes no lock and allocates nothing. A [`Snapshot`] is made only when somebody has asked for
//! one.
pub mod board;
pub mod checks;
mod client;
mod conditions;
mod copies;
mod copy;
mod defects;
mod desk;
mod drbd;
pub mod facts;
mod fence;
pub(crate) mod guards;
mod history;
mod measured;
mod modem;
mod other_files;
mod outside;
pub(crate) mod own_links;
mod port;
mod problems;
mod protocol;
pub mod quorum;
pub mod report;
mod resources;
pub(crate) mod rivals;
pub mod safety;
mod server;
mod told;
mod watchdog;
pub mod watched;
pub mod words;

pub use client::{Client, ClientError, HEARD};
pub use conditions::{ConditionReport, Conditions, Quality};
pub use copies::CopyReport;
pub(crate) use copies::file_problems;
pub use copy::CopySender;
pub use defects::{Defects, Trouble, Troubles};
pub use desk::DeskReport;
pub(crate) use drbd::groups_with;
pub use fence::{DeviceReport, FenceReport, LastReport};
pub use history::{EventsReport, UNNAMED, UNSERVED, UNTOLD};
pub use measured::MeasuredReport;
pub use modem::LinesReport;
pub use other_files::{DifferenceReport, OtherFiles};
pub use outside::ChecksReport;
pub use port::{EnginePort, Snapshot};
pub use problems::{group_problem, problems};
pub use protocol::{Answer, Order, Request, refusal};
pub use rivals::RivalReport;
pub use server::{Hooks, Reloaded, Server};
pub use told::{
    SyncPeerReport, SyncReport, SyncRole, SyncSettings, Told, UplinkReport, UplinkSettings,
    UplinkState, UplinksReport,
};

/// The engine's end of the queues.
#[deprecated(note = "it is called EnginePort")]
#[cfg_attr(program_only, expect(dead_code, reason = "a released name"))]
pub type Port = EnginePort;
