//! The options of `latido adopt`.
use super::command::{CommandError, conclude_as};
use latido_deploy::SshTarget;
use latido_deploy::adopt::{self, AdoptOptions};
use std::path::PathBuf;
use std::process::ExitCode;

const AFTER: &str = "\
Run it on either node. It connects with your ssh, converts keepalived's files or reads Heartbeat's,
tests the links and the checks, shows its plan and asks. Then it replaces the old daemon on the
standby, and then on the owner. Addresses stay where they are, and services are not restarted. There
is no standby during these seconds. The old daemon is disabled, but stays installed.

If a step fails, it goes back to the old daemon. See docs/adopt.md.

Examples:
  latido adopt ana@pi --dry-run
  latido adopt ana@pi
  latido adopt --undo

Exit codes: 0 done, 1 refused, reverted or unfinished (the message says which), 2 usage error";

#[derive(clap::Args)]
#[command(after_help = AFTER)]
pub(super) struct AdoptArgs {
    /// The other node, as for ssh
    #[arg(value_name = "[USER@]PEER", value_parser = SshTarget::parse)]
    #[arg(required_unless_present = "undo")]
    peer: Option<SshTarget>,
    /// Return to the old daemon; clients wait while it starts
    #[arg(long)]
    undo: bool,
    /// Install this latido.toml, such as the edited output of `latido migrate`
    #[arg(long, value_name = "FILE", conflicts_with = "undo")]
    config: Option<PathBuf>,
    /// Latido for another processor, or the directory of a release or build
    #[arg(long, value_name = "FILE")]
    program: Vec<PathBuf>,
    /// Run the tests and show the plan, but change nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long, short)]
    yes: bool,
    /// Continue although a test finds a problem, or the conversion is not exact
    #[arg(long)]
    force: bool,
}

pub(super) fn run(args: AdoptArgs) -> ExitCode {
    let options = AdoptOptions {
        peer: args.peer,
        undo: args.undo,
        config: args.config,
        program: args.program,
        dry_run: args.dry_run,
        yes: args.yes,
        force: args.force,
    };
    conclude_as("adopt", adopt::run(&options).map_err(CommandError::Failed))
}
