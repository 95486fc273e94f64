//! The command line: argument parsing, dispatch and exit codes.
mod adopt;
mod advise;
mod apply;
mod balance;
mod bug_report;
pub mod check;
mod command;
mod condition;
mod console;
mod copiers;
#[cfg(feature = "web")]
mod ddns;
pub mod demo;
mod doctor;
mod drbd;
mod drill;
mod durations;
mod explain;
mod fence;
mod forgotten;
mod heartbeat;
mod help;
mod history;
mod image;
mod init;
mod keepalived;
mod key;
pub mod keygen;
mod ldirectord;
mod link;
mod linktest;
mod maintenance;
pub mod migrate;
mod mon;
#[cfg(feature = "monitor")]
mod monitor;
mod node;
#[cfg(feature = "web")]
mod notify;
mod old_daemon_guard;
#[cfg(feature = "web")]
mod page;
mod pair;
mod port_test;
mod readiness;
// A smaller build lacks some commands.
#[cfg(all(test, feature = "etcd", feature = "monitor"))]
mod reference;
mod reload;
mod resource;
mod run;
mod status;
mod stop;
mod switchover;
mod sync;
#[cfg(feature = "monitor")]
mod trap;
mod uninstall;
mod upgrade;
mod uplink;
mod usage;
mod volume;
mod watchdog;
mod witness;

pub use run::RunArgs;

use clap::{Args, CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use latido_platform::terminal::{complain, show};
use std::path::PathBuf;
use std::process::ExitCode;

/// Success.
pub const DONE: u8 = 0;
/// Refused or failed; a message gives the reason and the fix.
pub const FAILED: u8 = 1;
/// The command line is invalid.
pub const USAGE: u8 = 2;
/// No daemon is running (the LSB code for `status`).
pub const NOT_RUNNING: u8 = 3;
/// The daemon's state is unknown (LSB): permission denied, or no response.
pub const UNKNOWN: u8 = 4;

const AFTER: &str = "\
`latido COMMAND --help` explains a command. Most commands need root.
Times take units: 500ms, 30s, 5m, 2h, 7d.

Exit codes:
  0  success      1  refused or failed     2  usage error
  3  no daemon is running                  4  the daemon's state is unknown";

#[derive(Parser)]
#[command(
    name = "latido",
    version,
    about = "High availability for two to eight Linux machines",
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
    /// The engine process, which `run` starts and supervises.
    #[command(hide = true)]
    Engine(RunArgs),
    /// The companion that runs the checks of resources.
    #[command(hide = true)]
    Watch,
    /// The companion that wakes waiting clients after a move.
    #[command(hide = true)]
    Tickle,
    /// The companion for the status page, metrics and notifications.
    #[cfg(feature = "web")]
    #[command(name = "desk", hide = true)]
    Web,
    /// Validate the configuration and explain each error.
    Check {
        #[command(flatten)]
        args: check::CheckArgs,
        #[command(flatten)]
        daemon: DaemonArgs,
    },
    /// Show problems, nodes, links and groups.
    Status(status::StatusArgs),
    /// Show past events with their causes and durations.
    Events(history::events::EventsArgs),
    /// Show the availability of each group.
    Report(history::report::ReportArgs),
    /// Manage the users of the status page.
    #[cfg(feature = "web")]
    Page(page::PageArgs),
    /// Recommend timeouts from the measured heartbeats.
    Advise(advise::AdviseArgs),
    /// Explain why a takeover did or did not happen.
    Explain(explain::ExplainArgs),
    /// Move groups off this node and keep them away.
    Standby(command::StandbyArgs),
    /// Move groups to this node.
    Takeover(command::TakeoverArgs),
    /// End standby and return groups to their preferred nodes.
    Failback(command::FailbackArgs),
    /// Stop a group, or the daemon, which `start` does not restart.
    Stop(stop::StopArgs),
    /// Start a group that was stopped with `stop --group`.
    Start(command::StartArgs),
    /// List resources, restart one or clear its failures.
    Resource(resource::ResourceArgs),
    /// Pause automatic restarts and moves while you work.
    Maintenance(maintenance::MaintenanceArgs),
    /// Set a condition that groups depend on.
    Condition(condition::ConditionArgs),
    /// Create and manage replicated volumes for databases.
    Volume(volume::VolumeArgs),
    /// Show DRBD resources and resolve a split brain.
    Drbd(drbd::DrbdArgs),
    /// Set up and inspect file replication; resolve conflicts.
    Sync(sync::SyncArgs),
    /// Show or choose the Internet connection.
    Uplink(uplink::UplinkArgs),
    /// Show, drain or enable load-balanced servers.
    Balance(balance::BalanceArgs),
    /// List, test, acknowledge or disable watched services.
    #[cfg(feature = "monitor")]
    Monitor(monitor::MonitorArgs),
    /// Report a service's state to a watch, like mon's traps.
    #[cfg(feature = "monitor")]
    Trap(trap::TrapArgs),
    /// List, test or acknowledge notifications.
    #[cfg(feature = "web")]
    Notify(notify::NotifyArgs),
    /// Show or repeat dynamic DNS updates.
    #[cfg(feature = "web")]
    Ddns(ddns::DdnsArgs),
    /// Reload the configuration on this node only.
    Reload(reload::ReloadArgs),
    /// Power-cycle a node now.
    Fence(fence::FenceArgs),
    /// Confirm that a node is off, to allow a takeover.
    ConfirmDead(fence::ConfirmArgs),
    /// Convert keepalived, Heartbeat, mon or lsyncd files.
    Migrate(migrate::MigrateArgs),
    /// Watch a takeover between two simulated machines.
    Demo(demo::DemoArgs),
    /// Generate the cluster key, for a manual set-up.
    Keygen(keygen::KeygenArgs),
    /// Rotate the cluster key without downtime.
    Key(key::KeyArgs),
    /// Test a link: wiring, speed, firewall and key.
    Link(link::LinkArgs),
    /// Write a first latido.toml, for a manual set-up.
    Init(init::InitArgs),
    /// Check this machine for problems and show the fixes.
    Doctor(doctor::DoctorArgs),
    /// Try each standby, and test the links and fencing.
    Drill(drill::DrillArgs),
    /// Install Latido on a Raspberry Pi's SD card.
    Image(image::ImageArgs),
    /// Run a witness (a third vote) or set up a witness board.
    Witness(witness::WitnessArgs),
    /// Set up or test the hardware watchdog.
    Watchdog(watchdog::WatchdogArgs),
    /// Set up two machines over ssh, or replace a dead node.
    Pair(pair::PairArgs),
    /// Replace a running keepalived or Heartbeat on both nodes.
    Adopt(adopt::AdoptArgs),
    /// Copy this node's configuration to all nodes and reload.
    Apply(apply::ApplyArgs),
    /// Add a node to a running cluster, or remove one.
    Node(node::NodeArgs),
    /// Upgrade all nodes and the witness, one at a time.
    Upgrade(upgrade::UpgradeArgs),
    /// What `upgrade` needs to know about a program.
    #[command(hide = true, subcommand)]
    UpgradeFacts(upgrade::UpgradeFact),
    /// Remove Latido from this machine or from all; keep the data.
    Uninstall(uninstall::UninstallArgs),
    /// Write one file for a bug report, without secrets.
    BugReport(bug_report::BugReportArgs),
    /// Show a page of the manual, such as docs/rules.md.
    Help(help::HelpArgs),
    /// Move groups to the other node.
    Switchover(switchover::SwitchoverArgs),
    /// The process that `pair` and `apply` start on each machine.
    #[command(hide = true)]
    Agent {
        /// Only print the protocol version.
        #[arg(long)]
        protocol: bool,
        /// Only answer the question on standard input.
        #[arg(long)]
        query: bool,
    },
    /// One machine's part in a test of the firewalls.
    #[command(hide = true, subcommand)]
    PortTest(port_test::PortTestCommand),
    /// Panic, to test that a symbol file resolves this program's backtraces.
    #[command(hide = true)]
    Panic,
    /// Test that the TLS ciphers work on this processor.
    #[cfg(feature = "web")]
    #[command(hide = true)]
    TlsTest,
}

/// The daemon to connect to.
#[derive(Args, Clone, Debug)]
pub struct DaemonArgs {
    /// Runtime directory of the daemon.
    #[arg(long, value_name = "DIR", default_value = latido_node::run_dir::DEFAULT_DIR)]
    pub runtime_dir: PathBuf,
}

/// The definition of the command line, from which the manual pages are generated.
pub fn definition() -> clap::Command {
    let mut root = Cli::command();
    usage::add_synonyms(&mut root);
    usage::with_grouped_help(root)
}

fn parse() -> CliCommand {
    let root = definition();
    let words = usage::reorder(&root, std::env::args_os().collect());
    let parsed = Cli::from_arg_matches_mut(&mut root.get_matches_from(words));
    parsed.unwrap_or_else(|error| error.exit()).command
}

/// Runs the program and returns its exit code: 0 done, 1 refused or failed, 2 usage, 3 not
/// running, 4 unknown.
pub fn main() -> ExitCode {
    latido_platform::panic::print_backtraces(env!("CARGO_PKG_VERSION"));
    if let Some(code) = latido_engine::run_child_role() {
        return ExitCode::from(code);
    }
    if let Some(code) = heartbeat::command() {
        return code;
    }
    let args: Vec<String> =
        std::env::args_os().skip(1).map_while(|arg| arg.into_string().ok()).collect();
    if let Some(code) = latido_lab::subcommand(&args) {
        return code;
    }
    latido_deploy::set_console(&console::TerminalConsole);
    dispatch(parse())
}

fn dispatch(command: CliCommand) -> ExitCode {
    match command {
        CliCommand::Pair(args) => pair::run(args),
        CliCommand::Adopt(args) => adopt::run(args),
        CliCommand::Apply(args) => apply::run(args),
        CliCommand::Node(args) => node::run(args),
        CliCommand::Upgrade(args) => upgrade::run(args),
        CliCommand::UpgradeFacts(fact) => upgrade::print_fact(&fact),
        CliCommand::Uninstall(args) => uninstall::run(args),
        CliCommand::BugReport(args) => bug_report::run(args),
        CliCommand::Help(args) => help::run(&args),
        CliCommand::Agent { query: true, .. } => {
            u8::from(!show(&(latido_deploy::answer_query() + "\n"))).into()
        }
        CliCommand::Agent { protocol, .. } => latido_deploy::run_agent(protocol),
        CliCommand::PortTest(command) => port_test::run(&command),
        CliCommand::Panic => panic!("`latido panic` was called"),
        #[cfg(feature = "web")]
        CliCommand::TlsTest => u8::from(latido_web::test_tls().map_err(complain).is_err()).into(),
        CliCommand::Switchover(args) => switchover::run(&args),
        CliCommand::Run(args) => run::run(&args),
        CliCommand::Engine(args) => run::engine(&args),
        CliCommand::Tickle => ExitCode::from(latido_tickle::run()),
        CliCommand::Watch => {
            let user = std::env::var(latido_api::companion::CHECK_USER).ok();
            ExitCode::from(latido_checks::companion::run(user))
        }
        #[cfg(feature = "web")]
        CliCommand::Web => ExitCode::from(latido_web::run()),
        CliCommand::Check { args, daemon } => check::run(args, &daemon.runtime_dir),
        CliCommand::Status(args) => status::run(&args),
        CliCommand::Events(args) => history::events::run(&args),
        CliCommand::Report(args) => history::report::run(&args),
        #[cfg(feature = "web")]
        CliCommand::Page(args) => page::run(&args),
        CliCommand::Advise(args) => advise::run(&args),
        CliCommand::Explain(args) => explain::run(&args),
        CliCommand::Standby(args) => command::standby(&args),
        CliCommand::Takeover(args) => command::takeover(&args),
        CliCommand::Failback(args) => command::failback(&args),
        CliCommand::Stop(args) => stop::stop(&args),
        CliCommand::Start(args) => command::start(&args),
        CliCommand::Resource(args) => resource::run(&args),
        CliCommand::Maintenance(args) => maintenance::run(&args),
        CliCommand::Condition(args) => condition::run(&args),
        CliCommand::Volume(args) => volume::run(args),
        CliCommand::Drbd(args) => drbd::run(&args),
        CliCommand::Sync(args) => sync::run(&args),
        CliCommand::Uplink(args) => uplink::run(&args),
        CliCommand::Balance(args) => balance::run(args),
        #[cfg(feature = "monitor")]
        CliCommand::Monitor(args) => monitor::run(&args),
        #[cfg(feature = "monitor")]
        CliCommand::Trap(args) => trap::run(&args),
        #[cfg(feature = "web")]
        CliCommand::Notify(args) => notify::run(&args),
        #[cfg(feature = "web")]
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
        CliCommand::Image(args) => image::run(args),
        CliCommand::Witness(args) => witness::run(&args),
        CliCommand::Watchdog(args) => watchdog::run(&args),
    }
}
