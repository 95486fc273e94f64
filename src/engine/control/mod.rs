//! The server of the control socket, and the builders of its reports.
//!
//! One thread serves the socket ([`Server`]); the engine holds an [`EnginePort`]. Between them lie
//! three bounded wait-free queues and an eventfd each way: the engine never waits for a client,
//! takes no lock and allocates nothing. A [`Snapshot`] is made only when somebody has asked for
//! one.
mod address_conflicts;
mod checks;
mod client_conn;
mod companions;
mod conditions;
mod config_differences;
mod copies;
mod defects;
mod direct_requests;
mod duplicate_cluster;
mod engine_channel;
pub mod facts;
mod fence;
mod guards;
mod history;
mod link_stats;
mod orders;
pub mod own_links;
mod port_users;
mod quorum;
pub mod report;
mod resources;
pub mod safety;
mod server;
mod watchdog;

pub use companions::CompanionReports;
pub use conditions::Conditions;
pub use config_differences::OtherFiles;
pub use defects::{Defects, LinkProblem, LinkProblems};
pub use duplicate_cluster::CopySender;
pub(crate) use engine_channel::NOBODY;
pub use engine_channel::{EnginePort, Snapshot};
pub use server::{Reloaded, Server, ServerHooks};
