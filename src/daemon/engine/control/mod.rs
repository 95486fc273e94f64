//! The server of the control socket, and the builders of its reports.
//!
//! One thread serves the socket ([`Server`]), and the engine holds an `EnginePort`. They
//! communicate through four bounded wait-free queues and one eventfd per direction, so the engine
//! never waits for a client, takes a lock or allocates. A `Snapshot` is built only on request.
mod address_conflicts;
mod client_conn;
mod command;
mod copies;
mod direct_requests;
mod drills;
mod fence;
mod guards;
mod history;
mod hooks;
mod link_stats;
mod orders;
mod own_calls;
mod quorum;
pub mod report;
mod resources;
mod server;
mod watchdog;

pub use crate::state::safety;
pub use hooks::ServerHooks;
pub use server::Server;
