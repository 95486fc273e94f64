//! Services under systemd: their state, their init scripts and their stop at a shutdown.
mod commands;
mod init_script;
mod service;
mod shutdown;

pub(super) use commands::{start_command, stop_command, stop_without_waiting};
pub(super) use init_script::unit_of_script;
pub(super) use service::{ServiceHistory, SystemdService, UnitState};
pub(super) use shutdown::hold_at_shutdown;
