//! Installation of Latido and its configuration: on machines over ssh, or on a mounted SD card.
//!
//! The init systems' files are included through the symbolic links in `packaging`, because a
//! published crate contains only the files under its own directory.
pub mod adopt;
pub mod apply;
pub mod bug_report;
pub mod card;
mod console;
mod executor;
mod file_plan;
mod init_system;
pub mod initial_config;
mod machine_setup;
mod members;
pub mod pair;
pub mod port_test;
mod remote;
mod third_voter;
pub mod uninstall;
pub mod upgrade;
pub mod volume;

pub use console::{Console, set_console};
pub use remote::agent::run as run_agent;
pub use remote::{SshTarget, answer_query, undo_interrupted};
