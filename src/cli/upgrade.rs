//! The options of `latido upgrade`.
use super::command::{CommandError, conclude_as};
use super::durations;
use latido_deploy::SshTarget;
use latido_deploy::upgrade::{self, UpgradeOptions};
use latido_engine::supervisor::ENGINE_INTERFACE;
use latido_messages::msg;
use std::path::PathBuf;
use std::process::ExitCode;

const AFTER: &str = "\
Run the new program on one node. It connects to the other nodes and the witness with your ssh, runs
the new `latido check` everywhere, shows its plan and asks. Then it upgrades one machine at a time,
standbys first. If one does not work afterwards, all go back.

A program that belongs to a package is never overwritten: install the new package first. See
docs/upgrade.md.

Examples:
  ./latido upgrade                   upgrade to this program
  latido upgrade                     after `apt install` of the new package
  latido upgrade --program FILE      upgrade, or go back, to that program

Exit codes: 0 all machines have the new program, 1 refused or gone back, 2 usage error";

#[derive(clap::Args)]
#[command(after_help = AFTER)]
pub(super) struct UpgradeArgs {
    /// The new program; repeat it for each kind of processor [default: this program]
    #[arg(long, value_name = "FILE")]
    program: Vec<PathBuf>,
    /// The ssh destinations of the other machines [default: those that worked last time]
    #[arg(value_name = "[USER@]HOST", value_parser = SshTarget::parse)]
    hosts: Vec<SshTarget>,
    /// Skip this node or witness; may be repeated
    #[arg(long, value_name = "NAME")]
    without: Vec<String>,
    /// Show the plan, but change nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long, short)]
    yes: bool,
    /// Continue although the cluster has a problem, or clients would lose their service
    #[arg(long)]
    force: bool,
    /// How long to wait for each move, and for each machine to work again
    #[arg(long, value_name = "TIME", default_value = "2m", value_parser = durations::seconds)]
    wait: u32,
}

pub(super) fn run(args: UpgradeArgs) -> ExitCode {
    let UpgradeArgs { hosts, program, without, dry_run, yes, force, wait } = args;
    let options = UpgradeOptions { hosts, program, without, dry_run, yes, force, wait };
    super::console::on_interrupt(&msg!(deploy_interrupted));
    conclude_as("upgrade", upgrade::run(&options).map_err(CommandError::Failed))
}

/// Other releases call these, so they must not change.
#[derive(clap::Subcommand)]
pub(super) enum UpgradeFact {
    /// Print the number of the interface between supervisor and engine.
    Interface,
    /// Print the new text of a unit file; fail if the file is current or was edited.
    Unit { path: PathBuf },
}

pub(super) fn print_fact(fact: &UpgradeFact) -> ExitCode {
    let printed = match fact {
        UpgradeFact::Interface => super::show(&format!("{ENGINE_INTERFACE}\n")),
        UpgradeFact::Unit { path } => upgrade::newer_unit(path).is_some_and(super::show),
    };
    ExitCode::from(if printed { super::DONE } else { super::FAILED })
}
