//! `latido sync kept`: listing and restoring of conflict copies.
use super::SyncContext;
use super::resolve::step_line;
use crate::cli::command::{CommandError, conclude_as};
use crate::cli::history::events::moment;
use crate::cli::show;
use latido_api::ClientError;
pub(super) use latido_api::volumes::byte_size as size;
use latido_sync::{
    ConflictCopy, RestoreStep, each_kept, last_kept, remove_kept, restore_kept, review_kept,
};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

const AFTER: &str = "\
Before a node overwrites or deletes a file that the group's owner never had, it saves a conflict
copy. `latido status` reports a problem until you restore, acknowledge or remove the copy, or run
`latido sync resolve`. Only acknowledged copies expire (`kept_for`, `kept_mib`).

Examples:
  latido sync kept --all-nodes                list conflict copies, oldest first
  latido sync kept --restore /var/www/photos  restore them, saving the current files first
  latido sync kept --acknowledge              mark them as reviewed
  latido sync kept --remove /var/www/cache    delete them

PATH is a file's original path, the path of its copy, or a parent directory. --restore works on any
node. It uses the node with the newest copies, and restores the latest version of each file.
The group is stopped meanwhile.

Exit codes: 0 success, 1 refused or failed";

/// Arguments of `latido sync kept`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct SyncKeptArgs {
    /// Print one line of JSON per file.
    #[arg(long, conflicts_with_all = ["restore", "remove", "remove_all"])]
    json: bool,
    /// List or acknowledge the conflict copies on all nodes.
    #[arg(long, conflicts_with_all = ["remove", "remove_all"])]
    all_nodes: bool,
    /// Mark the copies as reviewed: they are no longer reported as a problem, and can expire.
    #[arg(long, conflicts_with_all = ["json", "restore", "remove", "remove_all"])]
    acknowledge: bool,
    /// Restore this file, or all files under this directory.
    #[arg(long, value_name = "PATH", conflicts_with_all = ["remove", "remove_all"])]
    restore: Option<PathBuf>,
    /// Remove this node's conflict copies of this path.
    #[arg(long, value_name = "PATH", conflicts_with = "remove_all")]
    remove: Option<PathBuf>,
    /// Remove all conflict copies of this node.
    #[arg(long)]
    remove_all: bool,
    /// State directory of the daemon.
    #[arg(long, value_name = "DIR", default_value = latido_node::run_dir::STATE_DIR)]
    state_dir: PathBuf,
}

pub(super) fn run(args: &SyncKeptArgs, runtime_dir: &Path) -> ExitCode {
    const WORD: &str = "sync kept";
    if let Err(error) = std::fs::read_dir(&args.state_dir) {
        let why = format!("cannot read {}: {error}", args.state_dir.display());
        return conclude_as(WORD, Err(CommandError::Failed(format!("{why}; run as root"))));
    }
    if let Some(path) = &args.restore {
        return conclude_as(WORD, restore(args, path, runtime_dir));
    }
    if args.remove.is_some() || args.remove_all {
        return conclude_as(WORD, remove(args));
    }
    if args.acknowledge {
        return conclude_as(WORD, acknowledge(args, runtime_dir));
    }
    let mut sum = (0u64, 0u64);
    let mut batch = String::new();
    let mut each = |file: ConflictCopy| {
        sum = (sum.0 + 1, sum.1 + file.bytes);
        show(&if args.json { object(&file) } else { lines(&file, &mut batch) });
    };
    if !args.all_nodes {
        each_kept(&args.state_dir, None, &mut each);
    } else if let Err(problem) = each_of_all(runtime_dir, &mut each) {
        return conclude_as(WORD, Err(problem));
    }
    if !args.json {
        show(&match sum {
            (0, _) if args.all_nodes => "no node has conflict copies\n".to_owned(),
            (0, _) => "this node has no conflict copies\n".to_owned(),
            (files, bytes) => format!("\n{}, {}\n", count(files), size(bytes)),
        });
    }
    ExitCode::from(crate::cli::DONE)
}

fn each_of_all(runtime_dir: &Path, each: &mut dyn FnMut(ConflictCopy)) -> Result<(), CommandError> {
    let cluster = SyncContext::ask(runtime_dir)?;
    for files in cluster.files(None)? {
        let nodes = files.nodes();
        for node in &nodes {
            files
                .conflicts(node)
                .map_err(CommandError::Failed)?
                .saved
                .into_iter()
                .for_each(&mut *each);
        }
        if let Some(node) = files.group.prefer.iter().find(|node| !nodes.contains(&node.as_str())) {
            return Err(CommandError::Failed(format!(
                "{node} is unreachable: its copies are not listed"
            )));
        }
    }
    Ok(())
}

fn acknowledge(args: &SyncKeptArgs, runtime_dir: &Path) -> Result<String, CommandError> {
    if !args.all_nodes {
        let failed = |error| CommandError::Failed(format!("{}: {error}", args.state_dir.display()));
        return Ok(format!(
            "{} acknowledged",
            count(review_kept(&args.state_dir).map_err(failed)?)
        ));
    }
    let cluster = SyncContext::ask(runtime_dir)?;
    for files in cluster.files(None)? {
        files
            .nodes()
            .iter()
            .try_for_each(|node| files.review(node))
            .map_err(CommandError::Failed)?;
    }
    Ok("acknowledged on all reachable nodes".to_owned())
}

fn object(file: &ConflictCopy) -> String {
    serde_json::to_string(file).unwrap_or_default() + "\n"
}

/// A file's line, preceded by a heading if it starts a new batch.
fn lines(file: &ConflictCopy, batch: &mut String) -> String {
    let mut text = String::new();
    let node = file.node.as_ref().map_or(String::new(), |node| format!(" on {node}"));
    let seen = if file.reviewed { " (acknowledged)" } else { "" };
    let head = format!("{}  {}{node}: {}{seen}", moment(file.at), file.group, file.why);
    if *batch != head {
        let _ = writeln!(text, "{head}");
        *batch = head;
    }
    let _ = writeln!(text, "{:>12}  {}", size(file.bytes), plain(&file.path));
    text
}

/// Escapes control characters, so that a file name cannot manipulate the terminal.
pub(super) fn plain(path: &Path) -> String {
    let escape = |c: char| if c.is_control() { c.escape_default().to_string() } else { c.into() };
    path.to_string_lossy().chars().map(escape).collect()
}

pub(super) fn count(files: u64) -> String {
    if files == 1 { "1 file".to_owned() } else { format!("{files} files") }
}

fn none(path: &Path) -> CommandError {
    let what = format!("there is no conflict copy of {}", plain(path));
    CommandError::Failed(format!("{what}: see `latido sync kept --all-nodes`"))
}

fn restore(args: &SyncKeptArgs, path: &Path, runtime_dir: &Path) -> Result<String, CommandError> {
    let path = &std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let cluster = match SyncContext::ask(runtime_dir) {
        Ok(cluster) => Some(cluster),
        Err(CommandError::Client(ClientError::NotRunning(_))) => None,
        Err(problem) => return Err(problem),
    };
    let all = cluster.as_ref().and_then(|cluster| cluster.files(None).ok()).unwrap_or_default();
    let (mut restored, mut blocked) = (0, Vec::new());
    // Restore through the owner: on another node it would count as a local change and be undone.
    for files in all.iter().filter(|files| files.group.owner.is_some()) {
        let mut sources = Vec::new();
        for node in files.nodes() {
            let mut saved = files.conflicts(node).map_err(CommandError::Failed)?.saved;
            saved.retain(|file| file.path.starts_with(path) || file.place.starts_with(path));
            let newest = saved.iter().map(|file| (!file.reviewed, file.at as u64)).max();
            sources.extend(newest.map(|newest| (newest, node)));
        }
        // Use one source only: files displaced by a restore are saved on the owner, and a second
        // restore would bring them back.
        sources.sort();
        let Some((_, node)) = sources.pop() else { continue };
        let mut step = |step, path: &Path| {
            if step != RestoreStep::Restore {
                return blocked.push(plain(path));
            }
            restored += 1;
            show(&step_line(step, path, node));
        };
        files.restore_below(node, path, &mut step).map_err(CommandError::Failed)?;
        for (_, other) in sources {
            show(&format!("{other} has other copies there: see `latido sync kept --all-nodes`\n"));
        }
    }
    if let Some(first) = blocked.first() {
        return Err(CommandError::Failed(format!(
            "{} not restored, such as {first}: found a file or link instead of a directory, or \
             vice versa. Move it away on the owner, then run the command again. A database's \
             journal cannot be restored without a copy of its database",
            count(blocked.len() as u64)
        )));
    }
    if restored == 0 {
        let mut files = last_kept(&args.state_dir, path);
        let owned =
            |group: &str| all.iter().any(|it| it.group.name == group && it.group.owner.is_some());
        files.retain(|file| !owned(&file.group));
        restore_kept(&files).map_err(|(path, error)| {
            CommandError::Failed(format!(
                "cannot restore {}: {error}; check that path",
                plain(&path)
            ))
        })?;
        restored = files.len() as u64;
    }
    match restored {
        0 => Err(none(path)),
        _ => Ok(format!("{} restored; any replaced files were saved", count(restored))),
    }
}

fn remove(args: &SyncKeptArgs) -> Result<String, CommandError> {
    let path = args.remove.as_deref();
    let (files, bytes) = remove_kept(&args.state_dir, path)
        .map_err(|error| CommandError::Failed(format!("cannot remove all copies: {error}")))?;
    match path {
        Some(path) if files == 0 => Err(none(path)),
        _ => Ok(format!("{} removed, {}", count(files), size(bytes))),
    }
}
