//! Inspection of this machine, for `latido check`, `latido doctor` and deployments.
//!
//! [`check`] compares a configuration with the machine. [`doctor`] diagnoses the machine itself,
//! with or without a configuration. Both return their findings and print nothing.
//! [`guards`] has the checks that `latido check` shares with `latido apply` and a reload.
pub mod board;
pub mod card;
pub mod check;
pub mod doctor;
mod finding;
pub mod forgotten;
pub mod guards;
pub mod old_daemons;
pub mod reload_trial;
pub mod running;
pub mod serial_port;

pub use finding::{Finding, FindingLevel};

/// The installed program, as the systemd units name it.
pub const PROGRAM: &str = "/usr/bin/latido";
