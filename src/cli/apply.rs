//! The options of `latido apply`.
use super::command::{CommandError, conclude_as};
use super::{DaemonArgs, durations};
use latido_deploy::SshTarget;
use latido_deploy::apply::{self, ApplyOptions, ApplyOutcome};
use latido_messages::msg;
use serde_json::json;
use std::path::PathBuf;
use std::process::ExitCode;

const AFTER: &str = "\
Edit /etc/latido/latido.toml on one node, then run this command there. It connects to the other
nodes with your ssh and uses sudo where needed. It shows the changes, checks the file on every node,
and reloads one node at a time. If the check or a reload fails, or a group stops serving, all nodes
get their old file back, and your version is saved as latido.toml.edited.

It also copies the services' files that you have changed on this node, such as those in /etc/nginx,
and sets up a new [[sync]].

If a group has changed, it then offers a drill: see `latido drill --help`. Without a terminal or
--drill, no group moves.

Without HOST it uses the ssh destination that worked last time, or else the node's name or address.

Examples:
  latido apply
  latido apply ana@pi.local --dry-run
  latido apply --file /etc/latido/latido.toml.edited
  latido apply --copy /etc/nginx

Exit codes: 0 all nodes have the file, 1 refused, rolled back or the drill failed, 2 usage error";

#[derive(clap::Args)]
#[command(after_help = AFTER)]
pub(super) struct ApplyArgs {
    /// The ssh destinations of the other nodes
    #[arg(value_name = "[USER@]HOST", value_parser = SshTarget::parse)]
    hosts: Vec<SshTarget>,
    /// Apply this file instead of this node's configuration file
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Copy this file of a service, or this directory, even if the other node has its own version
    #[arg(long, value_name = "PATH")]
    copy: Vec<PathBuf>,
    /// Skip this node because it is down; repeat the command when it is back
    #[arg(long, value_name = "NODE")]
    without: Vec<String>,
    /// Show the changes and check them, but change nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long, short)]
    yes: bool,
    /// Ignore problems found on a node, overwrite other changes, and do not wait for new groups
    #[arg(long)]
    force: bool,
    /// Try the changed groups on their standbys afterwards; all groups if none has changed
    #[arg(long)]
    drill: bool,
    /// How long to wait for each reload, and for the groups to serve after it
    #[arg(long, value_name = "TIME", default_value = "60s", value_parser = durations::seconds)]
    wait: u32,
    /// Print JSON with `ok`, `changed`, `files` and `text`, and the progress on standard error
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    place: DaemonArgs,
}

pub(super) fn run(args: ApplyArgs) -> ExitCode {
    let options = ApplyOptions {
        hosts: args.hosts,
        file: args.file,
        copy: args.copy,
        without: args.without,
        program: Vec::new(),
        dry_run: args.dry_run,
        yes: args.yes,
        force: args.force,
        drill: args.drill,
        wait: args.wait,
        runtime_dir: args.place.runtime_dir,
    };
    conclude("apply", args.json, || apply::run(&options))
}

/// Runs a command that changes the nodes' files, and prints its outcome.
pub(super) fn conclude(
    command: &str,
    json: bool,
    run: impl FnOnce() -> Result<ApplyOutcome, String>,
) -> ExitCode {
    super::console::on_interrupt(&msg!(deploy_interrupted));
    if json {
        super::console::keep_output_free();
    }
    let outcome = run();
    if !json {
        return conclude_as(command, outcome.map(|it| it.text).map_err(CommandError::Failed));
    }
    let json = match &outcome {
        Ok(ApplyOutcome { text, files }) => {
            let changed = !files.is_empty();
            json!({ "schema": 1, "ok": true, "changed": changed, "files": files, "text": text })
        }
        Err(text) => json!({ "schema": 1, "ok": false, "text": text }),
    };
    let is_done = super::show(&format!("{json}\n")) && outcome.is_ok();
    ExitCode::from(if is_done { super::DONE } else { super::FAILED })
}
