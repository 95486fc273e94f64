//! The options and output of `latido volume`.
use super::command::{CommandError, conclude_as};
use super::durations;
use latido_api::Client;
use latido_api::volumes::{VolumeReport, volumes_of};
use latido_config::VolumeSize;
use latido_deploy::apply::ApplyOptions;
use latido_deploy::{SshTarget, volume};
use latido_messages::{Language, msg};
use latido_node::run_dir::DEFAULT_DIR;
use latido_platform::terminal;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

const AFTER: &str = "\
A volume is a directory whose every write is replicated to the other node, for databases and
containers. Add `{ volume = \"/srv/vault\", size = \"4GiB\" }` to a group on the node that has the
data, and run `latido volume create` there instead of `latido apply`.

create, grow, resolve and remove reach the other nodes with your ssh, and show their plan first.
If one is interrupted, even by a power cut, run it again. They delete no data.

Examples:
  latido volume create --dry-run
  latido volume grow vault 8GiB
  latido volume resolve vault --keep pi

Exit codes: 0 success, 1 refused or failed, 2 usage error, 3 no daemon is running (status, serve)";

#[derive(clap::Args)]
#[command(after_help = AFTER)]
pub(super) struct VolumeArgs {
    #[command(subcommand)]
    command: VolumeCommand,
    /// Runtime directory of the daemon
    #[arg(long, value_name = "DIR", default_value = DEFAULT_DIR, global = true)]
    runtime_dir: PathBuf,
}

#[derive(clap::Subcommand)]
enum VolumeCommand {
    /// Create or repair the configured volumes, and apply the configuration
    Create {
        /// Use this file instead of this node's configuration file
        #[arg(long, value_name = "FILE")]
        file: Option<PathBuf>,
        #[command(flatten)]
        change: VolumeChangeArgs,
    },
    /// Show the state and free space of this node's volumes
    Status {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Enlarge a volume while it is in use
    Grow {
        /// The volume or its group
        name: String,
        /// The new size, such as 8GiB; none for a volume on devices
        size: Option<VolumeSize>,
        #[command(flatten)]
        change: VolumeChangeArgs,
    },
    /// Continue with this node's copy, which may be stale, because the other node is lost
    Serve {
        /// The volume or its group
        name: String,
        /// Show what this would do, but change nothing
        #[arg(long)]
        dry_run: bool,
        /// Confirm that the other node is off, and that its latest writes may be missing
        #[arg(long, short, alias = "yes-really")]
        yes: bool,
    },
    /// Resolve a split brain: keep one node's copy, and save the other in a file
    Resolve {
        /// The volume or its group
        name: String,
        /// The node whose data is kept
        #[arg(long, value_name = "NODE")]
        keep: String,
        /// The directory on the other node for its saved copy [default: the volume's store]
        #[arg(long, value_name = "DIR")]
        save_to: Option<PathBuf>,
        #[command(flatten)]
        change: VolumeChangeArgs,
    },
    /// Turn a volume back into a plain directory on each node
    Remove {
        /// The volume or its group
        name: String,
        /// Keep a volume whose removal has failed or was interrupted
        #[arg(long)]
        cancel: bool,
        #[command(flatten)]
        change: VolumeChangeArgs,
    },
    /// One node's part in the other commands
    #[command(hide = true)]
    Step,
}

#[derive(clap::Args)]
struct VolumeChangeArgs {
    /// The ssh destination of another node [default: as for `latido apply`]
    #[arg(long = "host", value_name = "[USER@]HOST", value_parser = SshTarget::parse)]
    hosts: Vec<SshTarget>,
    /// Check the nodes and show the plan, but change nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long, short)]
    yes: bool,
    /// Apply the configuration as `latido apply --force` does
    #[arg(long)]
    force: bool,
    /// How long to wait for each reload, and for the group to stop and to serve
    #[arg(long, value_name = "TIME", default_value = "3m", value_parser = durations::seconds)]
    wait: u32,
}

impl VolumeChangeArgs {
    fn options(self, runtime_dir: &Path, file: Option<PathBuf>) -> ApplyOptions {
        super::console::on_interrupt(&msg!(volume_interrupted));
        let VolumeChangeArgs { hosts, dry_run, yes, force, wait } = self;
        let runtime_dir = runtime_dir.to_owned();
        ApplyOptions {
            program: Vec::new(),
            hosts,
            file,
            copy: Vec::new(),
            without: Vec::new(),
            drill: false,
            dry_run,
            yes,
            force,
            wait,
            runtime_dir,
        }
    }
}

pub(super) fn run(args: VolumeArgs) -> ExitCode {
    let runtime = &args.runtime_dir;
    let outcome = match args.command {
        VolumeCommand::Step => return print(Ok(volume::run_step())),
        VolumeCommand::Status { json } => return print(status(runtime, json)),
        VolumeCommand::Serve { name, dry_run, yes } => {
            return print(serve(runtime, &name, dry_run, yes));
        }
        VolumeCommand::Create { file, change } => volume::create(&change.options(runtime, file)),
        VolumeCommand::Grow { name, size, change } => {
            volume::grow(&change.options(runtime, None), &name, size)
        }
        VolumeCommand::Resolve { name, keep, save_to, change } => {
            volume::resolve(&change.options(runtime, None), &name, &keep, save_to)
        }
        VolumeCommand::Remove { name, cancel, change } => {
            let run = if cancel { volume::cancel_removal } else { volume::remove };
            run(&change.options(runtime, None), &name)
        }
    };
    conclude_as("volume", outcome.map_err(CommandError::Failed))
}

fn print(outcome: Result<String, CommandError>) -> ExitCode {
    match outcome {
        Ok(text) => ExitCode::from(if super::show(&text) { super::DONE } else { super::FAILED }),
        failed => conclude_as("volume", failed),
    }
}

fn status(runtime: &Path, json: bool) -> Result<String, CommandError> {
    let report = Client::connect(runtime)?.status()?;
    let volumes: Vec<&VolumeReport> = volumes_of(&report).collect();
    if json {
        let (schema, node) = (report.schema, &report.node);
        let all = serde_json::json!({ "schema": schema, "node": node, "volumes": volumes });
        return Ok(format!("{all}\n"));
    }
    let mut lines = Vec::from_iter(volumes.is_empty().then(|| msg!(volume_none)));
    for volume in volumes {
        lines.push(volume.summary());
        lines.extend(volume.problems.iter().map(|problem| report.messages.get(problem)));
    }
    Ok(lines.iter().map(|line| line.render(Language::of_locale()) + "\n").collect())
}

fn serve(runtime: &Path, word: &str, dry_run: bool, yes: bool) -> Result<String, CommandError> {
    let report = Client::connect(runtime)?.status()?;
    let holder = report.groups.iter().find(|it| it.health.volumes.iter().any(|it| it.name == word));
    let group = holder.or(report.groups.iter().find(|group| group.name == word));
    // Serve all of the group's volumes: it cannot start with only some.
    let names = Vec::from_iter(group.iter().flat_map(|it| &it.health.volumes).map(|it| &*it.name));
    if names.is_empty() {
        let why = format!("this node has no volume {word}: see `latido volume status`");
        return Err(CommandError::Failed(why));
    }
    let confirm = |warning: &str| {
        super::show(&format!("{warning}.\n"));
        if dry_run || yes { Ok(!dry_run) } else { terminal::confirm().map(|()| true) }
    };
    super::drbd::serve::serve(runtime, &names, &confirm).map_err(CommandError::Failed)
}
