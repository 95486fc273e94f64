//! The real-time loop, which feeds inputs to the core and carries out its outputs.
//!
//! The loop is one thread that never blocks and does not allocate after start-up. Anything that can
//! block (scripts, opening links, files, clients) runs on other threads, which report through
//! bounded mailboxes.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
//!
#![cfg_attr(doc, doc = include_str!("code-paths.md"))]
mod children;
pub mod control;
mod drills;
mod event_loop;
mod protection;
mod reload;
mod sensors;
mod startup;
mod state;
mod store;
pub mod supervisor;

pub use children::child_roles::run_child_role;
pub use children::programs::RUNTIME_DIR;
pub use children::uplinks::remove_left as remove_left_ways;
pub use protection::watchdog::MANAGER_REBOOTS;
pub use startup::run::run;
pub use state::options::{EXIT_AGAIN, EngineOptions};
