//! The command line: parses, dispatches, and decides the exit code in one place.
mod advise;
pub mod check;
mod command;
mod condition;
mod copiers;
#[cfg(feature = "desk")]
mod ddns;
pub mod demo;
mod doctor;
mod drbd;
mod drill;
mod explain;
mod fence;
mod heartbeat;
mod history;
mod image;
mod init;
mod key;
pub mod keygen;
mod link;
mod maintenance;
pub mod migrate;
mod mon;
#[cfg(feature = "monitor")]
mod monitor;
#[cfg(feature = "desk")]
mod notify;
#[cfg(feature = "desk")]
mod page;
mod reload;
mod resource;
mod run;
mod status;
mod switchover;
mod sync;
#[cfg(feature = "monitor")]
mod trap;
mod uplink;
mod watchdog;
mod witness;

pub use run::RunArgs;

pub use crate::released::program::cli::*;

use clap::{Args, CommandFactory as _, Parser, Subcommand};
use std::io::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

/// Done.
pub const DONE: u8 = 0;
/// Refused or failed; one line has said why and what to do.
pub const FAILED: u8 = 1;
/// The command line makes no sense; one line says why.
pub const USAGE: u8 = 2;
/// No daemon runs (as LSB wants it of `status`).
pub const NOT_RUNNING: u8 = 3;
/// The daemon's state cannot be told (LSB): not permitted, or it does not answer.
pub const UNKNOWN: u8 = 4;

const AFTER: &str = "\
Examples:
  latido demo                      see a pair fail over, on this machine, nothing to configure
  latido check                     what is wrong with the configuration, and the cure
  latido run                       the daemon, in the foreground
  latido status                    nodes, links, groups, and what needs you
  latido standby --group ftp       hand one group over, on purpose

Exit codes:
  0  done      1  refused or failed: one line says why and what to do
  2  usage     3  no daemon runs here     4  the daemon's state cannot be told";

#[derive(Parser)]
#[command(
    name = "latido",
    version,
    about = "High availability for two to eight Linux machines: heartbeats, takeover of addresses \
             and services",
    after_help = AFTER,
    disable_help_subcommand = true
)]
struct Cli {
    #[command(subcommand)]
    command: CliCommand,
}

#[derive(Subcommand)]
enum CliCommand {
    /// Run the daemon in the foreground.
    Run(RunArgs),
    /// The engine process that `run` starts and watches.
    #[command(hide = true)]
    Engine(RunArgs),
    /// Asks the checks of resources; the engine starts it.
    #[command(hide = true)]
    Watch {
        /// Only programs that run as this user.
        #[arg(long)]
        user: Option<String>,
    },
    /// Serves the page and the metrics, and tells people what happens; the engine starts it.
    #[cfg(feature = "desk")]
    #[command(hide = true)]
    Desk,
    Check(check::CheckArgs),
    /// Show nodes, links and groups; problems first.
    Status(status::StatusArgs),
    /// Show what has happened, with causes and durations.
    Events(history::events::EventsArgs),
    /// Show how much of the time each group was served.
    Report(history::report::ReportArgs),
    /// Say who may log in on the page.
    #[cfg(feature = "desk")]
    Page(page::PageArgs),
    Advise(advise::AdviseArgs),
    Explain(explain::ExplainArgs),
    /// Hand groups over to another node.
    Standby(command::StandbyArgs),
    /// Take groups over to this node.
    Takeover(command::TakeoverArgs),
    /// Return groups to their preferred nodes; end this node's standby and failures.
    Failback(command::FailbackArgs),
    /// Hand everything over and end the daemon; with --group: stop groups on all nodes.
    Stop(command::StopArgs),
    /// Let groups run again that were stopped with `stop --group`.
    Start(command::StartArgs),
    /// Show the resources of this node; start one again, or forget its failures.
    Resource(resource::ResourceArgs),
    /// Watch everything and touch nothing, while people are at work on this machine.
    Maintenance(maintenance::MaintenanceArgs),
    /// Say that something that groups need is good or bad on this node.
    Condition(condition::ConditionArgs),
    /// Show the data of DRBD resources; decide whose is kept where two nodes have different data.
    Drbd(drbd::DrbdArgs),
    /// Show files that are the same on all nodes of a group; set up how they are copied.
    Sync(sync::SyncArgs),
    /// Show the ways out to the Internet; choose one.
    Uplink(uplink::UplinkArgs),
    /// Show the watched services; test, acknowledge, disable and enable them.
    #[cfg(feature = "monitor")]
    Monitor(monitor::MonitorArgs),
    /// Tell a watch how a service is, as mon's traps do.
    #[cfg(feature = "monitor")]
    Trap(trap::TrapArgs),
    /// Show what people were told of; try whether they are reached.
    #[cfg(feature = "desk")]
    Notify(notify::NotifyArgs),
    /// Show names in the Internet that lead to whoever serves; have them told again.
    #[cfg(feature = "desk")]
    Ddns(ddns::DdnsArgs),
    /// Read the configuration again.
    Reload(reload::ReloadArgs),
    /// Switch a node's power off and on, now.
    Fence(fence::FenceArgs),
    /// Vouch that a node is off, so that its groups can be taken over.
    ConfirmDead(fence::ConfirmArgs),
    Migrate(migrate::MigrateArgs),
    /// See a pair fail over on this machine: nothing to configure, nothing left behind.
    Demo(demo::DemoArgs),
    Keygen(keygen::KeygenArgs),
    Key(key::KeyArgs),
    Link(link::LinkArgs),
    Init(init::InitArgs),
    Doctor(doctor::DoctorArgs),
    Drill(drill::DrillArgs),
    Image(image::ImageArgs),
    Witness(witness::WitnessArgs),
    /// Have the watchdog handed over; prove that it resets this machine.
    Watchdog(watchdog::WatchdogArgs),
}

/// Which daemon is meant.
#[derive(Args, Clone, Debug)]
pub struct DaemonArgs {
    /// Runtime directory of the daemon.
    #[arg(long, value_name = "DIR", default_value = latido_node::run_dir::DEFAULT_DIR)]
    pub runtime_dir: PathBuf,
}

/// The command line as it is defined: what manual pages are made of.
pub fn definition() -> clap::Command {
    Cli::command()
}

/// Runs the program and returns its exit code: 0 done, 1 refused or failed, 2 usage, 3 not
/// running, 4 unknown.
pub fn main() -> ExitCode {
    match latido_engine::run_child_role() {
        Some(code) => ExitCode::from(code),
        None => run_command(),
    }
}

// Not inlined: packaging/link looks for it by its name.
#[inline(never)]
fn run_command() -> ExitCode {
    if let Some(code) = heartbeat::command() {
        return code;
    }
    let args: Vec<String> =
        std::env::args_os().skip(1).map_while(|arg| arg.into_string().ok()).collect();
    if let Some(code) = latido_lab::subcommand(&args) {
        return code;
    }
    match Cli::parse().command {
        CliCommand::Run(args) => run::run(&args),
        CliCommand::Engine(args) => run::engine(&args),
        CliCommand::Watch { user } => ExitCode::from(latido_checks::companion::run(user)),
        #[cfg(feature = "desk")]
        CliCommand::Desk => ExitCode::from(latido_web::run()),
        CliCommand::Check(args) => check::run(args),
        CliCommand::Status(args) => status::run(&args),
        CliCommand::Events(args) => history::events::run(&args),
        CliCommand::Report(args) => history::report::run(&args),
        #[cfg(feature = "desk")]
        CliCommand::Page(args) => page::run(&args),
        CliCommand::Advise(args) => advise::run(&args),
        CliCommand::Explain(args) => explain::run(&args),
        CliCommand::Standby(args) => command::standby(&args),
        CliCommand::Takeover(args) => command::takeover(&args),
        CliCommand::Failback(args) => command::failback(&args),
        CliCommand::Stop(args) => command::stop(&args),
        CliCommand::Start(args) => command::start(&args),
        CliCommand::Resource(args) => resource::run(&args),
        CliCommand::Maintenance(args) => maintenance::run(&args),
        CliCommand::Condition(args) => condition::run(&args),
        CliCommand::Drbd(args) => drbd::run(&args),
        CliCommand::Sync(args) => sync::run(&args),
        CliCommand::Uplink(args) => uplink::run(&args),
        #[cfg(feature = "monitor")]
        CliCommand::Monitor(args) => monitor::run(&args),
        #[cfg(feature = "monitor")]
        CliCommand::Trap(args) => trap::run(&args),
        #[cfg(feature = "desk")]
        CliCommand::Notify(args) => notify::run(&args),
        #[cfg(feature = "desk")]
        CliCommand::Ddns(args) => ddns::run(&args),
        CliCommand::Reload(args) => reload::reload(&args),
        CliCommand::Fence(args) => fence::fence(&args),
        CliCommand::ConfirmDead(args) => fence::confirm_dead(&args),
        CliCommand::Migrate(args) => migrate::run(args),
        CliCommand::Demo(args) => demo::run(&args),
        CliCommand::Keygen(args) => keygen::run(args),
        CliCommand::Key(args) => key::run(&args),
        CliCommand::Link(args) => link::run(&args),
        CliCommand::Init(args) => init::run(&args),
        CliCommand::Doctor(args) => doctor::run(&args),
        CliCommand::Drill(args) => drill::run(&args),
        CliCommand::Image(args) => image::run(&args),
        CliCommand::Witness(args) => witness::run(&args),
        CliCommand::Watchdog(args) => watchdog::run(&args),
    }
}

/// Prints to stdout; false if it could not be written, which is then said. A reader that has seen
/// enough (`| head`) is no failure.
pub(crate) fn show(text: &str) -> bool {
    let mut out = std::io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(error) if error.kind() != std::io::ErrorKind::BrokenPipe => {
            complain(format_args!("the output could not be written: {error}"));
            false
        }
        _ => true,
    }
}

/// One line on stderr, `latido: …`.
fn complain(text: impl std::fmt::Display) {
    // Nobody is left to be told if it cannot be written.
    let _ = writeln!(std::io::stderr(), "latido: {text}");
}
