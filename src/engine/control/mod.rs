//! The server of the control socket, and the builders of its reports.
//!
//! One thread serves the socket ([`Server`]), and the engine holds an [`EnginePort`]. They
//! communicate through four bounded wait-free queues and one eventfd per direction, so the engine
//! never waits for a client, takes a lock or allocates. A [`Snapshot`] is built only on request.
mod address_conflicts;
mod checks;
mod client_conn;
mod command;
mod companions;
mod config_differences;
mod copies;
mod direct_requests;
mod drills;
mod duplicate_cluster;
mod engine_channel;
pub mod facts;
mod fence;
mod guards;
mod history;
mod hooks;
mod link_problems;
mod link_stats;
mod orders;
mod own_calls;
pub mod own_links;
mod paths;
mod port_users;
mod quorum;
pub mod report;
mod resources;
pub mod safety;
mod server;
mod watchdog;

pub use companions::CompanionReports;
pub use config_differences::OtherFiles;
pub use duplicate_cluster::CopySender;
pub(crate) use engine_channel::NOBODY;
pub use engine_channel::{EnginePort, Snapshot};
pub use hooks::{Reloaded, ServerHooks};
pub use latido_state::{Conditions, Defects, Observations};
pub use link_problems::{LinkProblem, LinkProblems};
pub(crate) use paths::FrameSources;
pub use paths::KnownPaths;
pub use server::Server;
