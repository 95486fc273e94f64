//! The options of `latido node`.
use super::durations;
use latido_deploy::SshTarget;
use latido_deploy::apply::{self, ApplyOptions};
use latido_node::run_dir::DEFAULT_DIR;
use std::path::PathBuf;
use std::process::ExitCode;

const AFTER: &str = "\
Run it on a node that stays. It edits latido.toml, shows the plan and asks. Like `latido apply`, it
connects with your ssh, and rolls back if a step fails.

The plan says whether all nodes are restarted, which leaves clients without service for some
seconds. See docs/nodes.md.

Examples:
  latido node add ana@nas
  latido node remove nas

Exit codes: 0 done, 1 refused or rolled back, 2 usage error";

#[derive(clap::Args)]
#[command(after_help = AFTER)]
pub(super) struct NodeArgs {
    #[command(subcommand)]
    command: NodeCommand,
    /// The ssh destination of one of the present nodes; may be repeated
    #[arg(long, global = true, value_name = "[USER@]HOST", value_parser = SshTarget::parse)]
    host: Vec<SshTarget>,
    /// Show the plan, but change nothing
    #[arg(long, global = true)]
    dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long, short, global = true)]
    yes: bool,
    /// Ignore problems found on a node
    #[arg(long, global = true)]
    force: bool,
    /// How long to wait for the nodes to meet, and for the groups to serve
    #[arg(long, global = true, value_name = "TIME", default_value = "60s")]
    #[arg(value_parser = durations::seconds)]
    wait: u32,
    /// Print JSON as `latido apply` does
    #[arg(long, global = true)]
    json: bool,
    /// Runtime directory of the daemons
    #[arg(long, global = true, value_name = "DIR", default_value = DEFAULT_DIR)]
    runtime_dir: PathBuf,
}

#[derive(clap::Subcommand)]
enum NodeCommand {
    /// Install Latido on a machine, and make it a further node.
    Add {
        /// The new machine, as for ssh
        #[arg(value_name = "[USER@]HOST", value_parser = SshTarget::parse)]
        machine: SshTarget,
        /// Latido for another processor, or the directory of a release or build; may be repeated
        #[arg(long, value_name = "FILE")]
        program: Vec<PathBuf>,
    },
    /// Take a node out of the cluster, also a dead one.
    Remove {
        /// The node's name
        name: String,
    },
}

pub(super) fn run(args: NodeArgs) -> ExitCode {
    let NodeArgs { host: hosts, dry_run, yes, force, wait, json, runtime_dir, command } = args;
    let (file, copy, without, program, drill) = Default::default();
    let options = ApplyOptions {
        hosts,
        file,
        copy,
        without,
        program,
        dry_run,
        yes,
        force,
        drill,
        wait,
        runtime_dir,
    };
    super::apply::conclude("node", json, || match command {
        NodeCommand::Add { machine, program } => {
            apply::add_node(&machine, &ApplyOptions { program, ..options })
        }
        NodeCommand::Remove { name } => apply::remove_node(&name, &options),
    })
}
