//! The options of `latido uninstall`.
use super::command::{CommandError, conclude_as};
use latido_deploy::SshTarget;
use latido_deploy::uninstall::{self, UninstallOptions};
use latido_messages::msg;
use std::process::ExitCode;

const AFTER: &str = "\
Shows what it removes and what it keeps, and asks. It stops Latido, and removes the program, the
units and the settings for network managers. It keeps /etc/latido, /var/lib/latido and all your
data, and leaves a package to the package manager. See docs/uninstall.md.

Examples:
  latido uninstall                             from this machine; its groups move away
  latido uninstall --all                       from all machines; the service ends
  latido uninstall --all --keep-serving pi     pi goes on serving, without Latido

Exit codes: 0 removed, 1 refused or failed, 2 usage error";

#[derive(clap::Args)]
#[command(after_help = AFTER)]
pub(super) struct UninstallArgs {
    /// Uninstall from all nodes and the witness, over ssh
    #[arg(long)]
    all: bool,
    /// Let systemd run the addresses and services on this node afterwards
    #[arg(long, value_name = "NODE", requires = "all")]
    keep_serving: Option<String>,
    /// The ssh destinations of the other machines [default: those that worked last time]
    #[arg(value_name = "[USER@]HOST", value_parser = SshTarget::parse, requires = "all")]
    hosts: Vec<SshTarget>,
    /// Skip this node or witness; may be repeated
    #[arg(long, value_name = "NAME", requires = "all")]
    without: Vec<String>,
    /// Show the plan, but change nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long, short)]
    yes: bool,
}

pub(super) fn run(args: UninstallArgs) -> ExitCode {
    let UninstallArgs { all, hosts, without, keep_serving, dry_run, yes } = args;
    let options = UninstallOptions { all, hosts, without, keep_serving, dry_run, yes };
    super::console::on_interrupt(&msg!(uninstall_interrupted));
    conclude_as("uninstall", uninstall::run(&options).map_err(CommandError::Failed))
}
