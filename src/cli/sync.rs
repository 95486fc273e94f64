//! `latido sync`: file replication between the nodes of a group.
mod kept;
mod preview;
mod resolve;

use super::command::{CommandError, conclude_as};
use super::status::wrapped;
use latido_api::report::Report;
use latido_api::{Client, SyncPeerReport, SyncReport, SyncRole, SyncSettings, span, span_message};
use latido_config::{SYNC_DOOR, parse_duration};
use latido_core::time::Duration;
use latido_inspect::forgotten::{FilePurpose, LastingFiles};
use latido_inspect::running::RunningNode;
use latido_messages::{Language, Message, msg};
use latido_node::run_dir::DEFAULT_DIR;
use latido_sync::GroupFiles;
use std::io::{BufRead as _, Write as _};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

const SETUP: &str = "\
Run this once on each node, in any order. It waits until all nodes have exchanged keys. A node
accepts new keys for ten minutes after you run it there. After reinstalling a node, run it again on
all nodes.

It first shows which node's files will be replaced. On a terminal, it asks for confirmation if a
receiving node has its own files.

Files are copied over SSH with these keys, on TCP port 7695. The system's sshd, users and settings
are neither used nor changed.

Exit codes: 0 keys exchanged, 1 failed (the output says why), 3 no daemon is running";

const AFTER: &str = "\
A group's owner sends its files to the other nodes. A file version that the owner never had is
saved as a conflict copy before it is overwritten or deleted.

Examples:
  latido sync setup        exchange keys; run once on each node
  latido sync status       show how up to date each node is
  latido sync pending      list files that are not copied yet
  latido sync resolve      show conflicts that need a decision
  latido sync now          compare all files now

Exit codes: 0 success, 1 refused or failed, 3 no daemon is running";

/// Arguments of `latido sync`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct SyncArgs {
    #[command(subcommand)]
    what: SyncCommand,
    /// Runtime directory of the daemon.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_DIR, global = true)]
    runtime_dir: PathBuf,
}

#[derive(clap::Subcommand, Clone, Debug)]
enum SyncCommand {
    /// Exchange the SSH keys that the nodes use to copy files.
    #[command(after_help = SETUP)]
    Setup {
        /// Maximum time to wait for the other nodes.
        #[arg(long, value_name = "TIME", default_value = "10m", value_parser = parse_duration)]
        wait: std::time::Duration,
        /// Only show which node's files would be replaced.
        #[arg(long)]
        dry_run: bool,
        /// Do not ask for confirmation.
        #[arg(long)]
        yes: bool,
    },
    /// List the files that are not copied yet.
    Pending {
        /// Only the files of this group.
        #[arg(long, value_name = "NAME")]
        group: Option<String>,
        /// Print one line of JSON per file.
        #[arg(long)]
        json: bool,
    },
    /// Choose which files to keep, after a conflict or the loss of a node.
    Resolve(resolve::SyncResolveArgs),
    /// Show how up to date the files are on each node.
    Status {
        /// Print one line of JSON.
        #[arg(long)]
        json: bool,
    },
    /// Compare all files now, and copy those that differ.
    Now {
        /// Only the files of this group.
        #[arg(long, value_name = "NAME")]
        group: Option<String>,
    },
    /// List, restore, acknowledge or remove conflict copies.
    Kept(kept::SyncKeptArgs),
    /// Copies the files; the engine starts it.
    #[command(hide = true)]
    Run,
    /// Lets another node fetch files; sshd starts it.
    #[command(hide = true)]
    Serve {
        /// The other node.
        node: String,
        /// Where the companion keeps its files.
        #[arg(long)]
        place: PathBuf,
    },
}

pub(super) fn run(args: &SyncArgs) -> ExitCode {
    let done = match &args.what {
        SyncCommand::Run => return ExitCode::from(latido_sync::run()),
        SyncCommand::Serve { node, place } => {
            return ExitCode::from(latido_sync::serve(node, &args.runtime_dir, place));
        }
        SyncCommand::Setup { wait, dry_run, yes } => {
            return conclude_as("sync setup", set_up(&args.runtime_dir, *wait, *dry_run, *yes));
        }
        SyncCommand::Resolve(resolve) => {
            return conclude_as("sync resolve", resolve::run(resolve, &args.runtime_dir));
        }
        SyncCommand::Pending { group, json } => {
            match pending(&args.runtime_dir, group.as_deref(), *json) {
                Ok(text) => Ok(text),
                Err(problem) => return conclude_as("sync pending", Err(problem)),
            }
        }
        SyncCommand::Kept(kept) => return kept::run(kept, &args.runtime_dir),
        SyncCommand::Status { json } => status(&args.runtime_dir, *json),
        SyncCommand::Now { group } => now(&args.runtime_dir, group.as_deref().unwrap_or_default()),
    };
    match done {
        Ok(text) if super::show(&text) => ExitCode::from(super::DONE),
        Ok(_) => ExitCode::from(super::FAILED),
        Err((code, why)) => {
            super::complain(why);
            ExitCode::from(code)
        }
    }
}

/// The daemon's sync settings and status.
struct SyncContext {
    settings: SyncSettings,
    report: Report,
}

impl SyncContext {
    fn ask(runtime: &Path) -> Result<SyncContext, CommandError> {
        let mut client = Client::connect(runtime)?;
        Ok(SyncContext { settings: client.sync_settings()?, report: client.status()? })
    }

    /// Returns the synced files of the named group, or of all groups that sync files.
    fn files(&self, name: Option<&str>) -> Result<Vec<GroupFiles<'_>>, CommandError> {
        let SyncContext { settings, report } = self;
        let copied = |name: &str| settings.syncs.iter().any(|sync| sync.group == name);
        let groups = report.groups.iter().filter(|group| copied(&group.name));
        let groups = groups.filter(|group| name.is_none_or(|name| group.name == name));
        let all: Vec<GroupFiles<'_>> =
            groups.map(|group| GroupFiles { settings, report, group }).collect();
        if all.is_empty() {
            let of = name.map_or(String::new(), |name| format!(" of {name}"));
            return Err(CommandError::Failed(format!(
                "no files{of} are synced: see `latido sync status`"
            )));
        }
        Ok(all)
    }
}

fn pending(runtime: &Path, group: Option<&str>, json: bool) -> Result<String, CommandError> {
    let (cluster, mut sum) = (SyncContext::ask(runtime)?, 0);
    let mut text = String::new();
    for one in cluster.files(group)? {
        let listed = one.pending(&mut |file| {
            sum += 1;
            super::show(&match json {
                true => serde_json::to_string(&file).unwrap_or_default() + "\n",
                false => {
                    let (age, path) =
                        (Duration::from_millis(file.age_s * 1000), file.path.as_ref());
                    let (size, path) = (kept::size(file.bytes), kept::plain(path));
                    format!("{:<12} {:>10} {size:>12}  {path}\n", file.node, span(age))
                }
            });
        });
        listed.map_err(CommandError::Failed)?;
    }
    if !json {
        // Add the status lines: the list has only the changes that the owner has seen.
        text = format!("{sum} listed\n{}", lines(&cluster.report));
    }
    Ok(text)
}

fn set_up(
    runtime: &Path,
    wait: std::time::Duration,
    dry: bool,
    yes: bool,
) -> Result<String, CommandError> {
    let replaces = preview::show_plan(&SyncContext::ask(runtime)?)?;
    let is_forgotten = RunningNode::at(runtime).is_some_and(|running| {
        let files =
            LastingFiles::of_daemon(&running).only(&[FilePurpose::State, FilePurpose::Sync]);
        super::forgotten::warn(Some(&running.status.node), files)
    });
    if dry {
        return Ok("dry run, nothing was changed".to_owned());
    }
    if (replaces || is_forgotten) && !yes {
        preview::confirm()?;
    }
    let mut client = Client::connect(runtime)?;
    let mut print_line = |line: &str| _ = super::show(&format!("{line}\n"));
    latido_sync::set_up(&mut client, wait, &mut print_line)?.map_err(CommandError::Failed)
}

type CommandResult = Result<String, (u8, String)>;

fn report(runtime_dir: &Path) -> Result<Report, (u8, String)> {
    use latido_api::ClientError::NotRunning;
    Client::connect(runtime_dir).and_then(|mut client| client.status()).map_err(|error| {
        let code = if let NotRunning(_) = error { super::NOT_RUNNING } else { super::FAILED };
        (code, error.to_string())
    })
}

fn status(runtime_dir: &Path, json: bool) -> CommandResult {
    let report = report(runtime_dir)?;
    if json {
        let text = serde_json::to_string(&report.syncs).unwrap_or_default();
        return Ok(text + "\n");
    }
    if report.syncs.is_empty() {
        let why =
            "file sync is not configured: add a [[sync]] (docs/sync.md), then run `latido apply`";
        return Err((super::FAILED, why.to_owned()));
    }
    let mut text = String::new();
    let problems = report.syncs.iter().flat_map(|sync| &sync.problems);
    let problems = problems.map(|text| report.messages.get(text));
    for problem in latido_api::file_problems(&report).into_iter().chain(problems) {
        text.push_str(&wrapped("  ! ", "    ", &problem.render(Language::of_locale())));
    }
    Ok(text + &lines(&report))
}

fn now(runtime_dir: &Path, group: &str) -> CommandResult {
    let none = |error: std::io::Error| {
        let why = format!("cannot reach the `sync` companion: {error}; see `latido status`");
        (super::FAILED, why)
    };
    // Fails if no daemon is running.
    report(runtime_dir)?;
    let mut stream = UnixStream::connect(runtime_dir.join(SYNC_DOOR)).map_err(none)?;
    let timeout = stream.set_read_timeout(Some(std::time::Duration::from_secs(10)));
    timeout.and_then(|()| writeln!(stream, "now {group}")).map_err(none)?;
    let mut answer = String::new();
    std::io::BufReader::new(stream).read_line(&mut answer).map_err(none)?;
    Ok(answer)
}

/// Formats a status line for each node that sends or receives files. Empty if no files are
/// replicated.
pub(super) fn lines(report: &Report) -> String {
    let (mut text, language) = (String::new(), Language::of_locale());
    for sync in &report.syncs {
        let indent = " ".repeat(17);
        let head = format!("{:<16} ", sync.group);
        let mut all: Vec<Message> = sync.peers.iter().map(|peer| line(sync, peer)).collect();
        if all.is_empty() {
            all.push(match sync.role.known() {
                Some(SyncRole::Sends) => msg!(sync_line_no_receiver),
                _ => msg!(sync_line_no_sender),
            });
        }
        if sync.kept > 0 {
            all.push(msg!(sync_line_conflicts, files = sync.kept));
        }
        for (place, line) in all.iter().enumerate() {
            let head = if place == 0 { &head } else { &indent };
            text.push_str(&wrapped(head, &indent, &line.render(language)));
        }
    }
    let [group, state] =
        [msg!(sync_column_group), msg!(sync_column_state)].map(|it| it.render(language));
    if text.is_empty() { text } else { format!("\n{group:<16} {state}\n{text}") }
}

fn line(sync: &SyncReport, peer: &SyncPeerReport) -> Message {
    let lag = span_message(Duration::from_millis(peer.lag_s.saturating_mul(1000)));
    let left = msg!(sync_line_left, files = peer.files, size = size(peer.bytes));
    let missing = match (peer.complete, peer.connected, peer.files) {
        (true, true, 0) if peer.lag_s == 0 => msg!(sync_line_complete),
        (true, false, 0) if peer.lag_s == 0 => msg!(sync_line_no_change),
        (true, ..) if peer.lag_s == 0 => left,
        (true, ..) => msg!(sync_line_behind, lag, left),
        (false, true, 0) => msg!(sync_line_comparing),
        (false, true, _) => msg!(sync_line_comparing_left, left),
        (false, false, 0) => msg!(sync_line_uncompared),
        // A lower bound: older differences are found only on reconnection.
        (false, false, _) => msg!(sync_line_behind_at_least, lag, left),
    };
    msg!(
        sync_line,
        sends = sync.role == SyncRole::Sends,
        node = peer.node,
        connected = peer.connected,
        missing
    )
}

fn size(bytes: u64) -> String {
    match bytes {
        0 => String::new(),
        1..1_048_576 => format!(", {} KiB", bytes.div_ceil(1024)),
        _ => format!(", {} MiB", bytes.div_ceil(1 << 20)),
    }
}
