//! Changes to several machines over ssh, for `latido pair`, `adopt` and `apply`.
//!
//! The command starts `latido agent` as root on each machine, including this one, and sends it
//! requests on its standard input. Names and paths travel in these requests, never through a shell.
//! An agent undoes its changes unless the command commits them, so a lost connection or Ctrl-C
//! leaves nothing half done.
pub(super) mod agent;
mod detour;
mod firewalls;
mod hosts;
mod inspection;
mod link_probe;
mod program_search;
mod protocol;
mod queries;
mod service_files;
mod session;
mod shell;
mod survey;
mod transaction;

pub(super) use crate::console::progress;
pub(super) use agent::output_of;
pub(super) use firewalls::{opening_command, test_heartbeats, test_ports};
pub(super) use hosts::KnownHosts;
pub use hosts::SshTarget;
pub(super) use inspection::{Concern, ConfigDraft, ConfigSummary, InspectionOptions, LinkEnd};
pub(super) use latido_inspect::PROGRAM;
pub(super) use link_probe::{BeaconPlan, ProbeOutcome};
pub(super) use program_search::{ALL_TARGETS, belongs_to, package_for, programs_in};
pub(super) use protocol::{FileContents, encode};
pub(super) use queries::ChangeQuery;
pub use queries::answer_query;
pub(super) use service_files::{CarriedFile, CarriedState, PREVIOUS_FILES, RootedPath};
pub(super) use session::{AgentSession, lock_all, wait_until};
pub(super) use shell::{AgentProgram, lend_shell};
pub(super) use survey::{NetworkPort, Survey, survey};
pub use transaction::undo_interrupted;
pub(super) use transaction::{Transaction, UNDO_SECONDS};

/// The running program.
pub(super) const THIS_PROGRAM: &str = "/proc/self/exe";
