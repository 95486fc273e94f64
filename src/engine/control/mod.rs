//! The server of the control socket, and the builders of its reports.
//!
//! One thread serves the socket ([`Server`]); the engine holds an [`EnginePort`]. Between them lie
//! three bounded wait-free queues and an eventfd each way: the engine never waits for a client,
//! takes no lock and allocates nothing. A [`Snapshot`] is made only when somebody has asked for
//! one.
mod checks;
mod conditions;
mod copies;
mod copy;
mod defects;
pub mod facts;
mod fence;
mod guards;
mod history;
mod measured;
mod other_files;
mod outside;
pub mod own_links;
mod port;
mod quorum;
pub mod report;
mod resources;
mod rivals;
pub mod safety;
mod server;
mod told;
mod watchdog;

pub use conditions::Conditions;
pub use copy::CopySender;
pub use defects::{Defects, Trouble, Troubles};
pub use other_files::OtherFiles;
pub use port::{EnginePort, Snapshot};
pub use server::{Hooks, Reloaded, Server};
pub use told::Told;
