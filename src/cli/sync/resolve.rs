//! `latido sync resolve`: manual resolution of file conflicts.
use super::SyncContext;
use super::kept::{count, plain};
use super::preview::confirm;
use crate::cli::command::CommandError;
use crate::cli::show;
use latido_core::replica::Integrity;
use latido_platform::terminal::is_interactive;
use latido_sync::{Conflicts, GroupFiles, RestoreStep};
use std::collections::BTreeMap;
use std::path::Path;

const AFTER: &str = "\
Run this on any node. Without options, it shows what needs a decision and changes nothing.

--keep NODE  Keep NODE's side of the conflict, wherever the group is running. If NODE has conflict
             copies, they are restored and the other side's changes are undone. This also starts a
             group that is waiting for a lost node.
--merge      Take each file that only one side changed from that side. If both changed a file, the
             version being served is kept, and the other remains a conflict copy.

If files change, the group is stopped meanwhile and then started again.

Both options save files before overwriting or deleting them: see `latido sync kept`. On a terminal,
they show the changes and ask for confirmation. To keep the files being served, run
`latido sync kept --acknowledge --all-nodes`.

Examples:
  latido sync resolve --merge --dry-run
  latido sync resolve --keep pi

Exit codes: 0 success, 1 refused or failed, 3 no daemon is running";

/// Maximum number of file names shown per list.
const NAMES: usize = 10;

/// Arguments of `latido sync resolve`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct SyncResolveArgs {
    /// Group to resolve; required if several groups sync files.
    #[arg(long, value_name = "NAME")]
    group: Option<String>,
    /// Keep the files of this node.
    #[arg(long, value_name = "NODE", conflicts_with = "merge")]
    keep: Option<String>,
    /// Merge the changes of both sides.
    #[arg(long)]
    merge: bool,
    /// Show what would be done, and change nothing.
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation.
    #[arg(long)]
    yes: bool,
}

pub(super) fn run(args: &SyncResolveArgs, runtime: &Path) -> Result<String, CommandError> {
    let cluster = SyncContext::ask(runtime)?;
    let all = cluster.files(args.group.as_deref())?;
    if args.keep.is_none() && !args.merge {
        let mut open = false;
        for files in &all {
            open |= describe(files, &conflicts(files)?);
        }
        return Ok(if open { "nothing was changed" } else { "nothing needs a decision" }.to_owned());
    }
    let [files] = &all[..] else {
        let names: Vec<&str> = all.iter().map(|files| files.group.name.as_str()).collect();
        return Err(CommandError::Failed(format!("add --group with one of: {}", names.join(", "))));
    };
    let decide = |dry| -> Result<(String, bool), CommandError> {
        let mut run = Resolution { files, nodes: conflicts(files)?, dry, steps: BTreeMap::new() };
        let done = match &args.keep {
            Some(node) => run.keep(&node.to_ascii_lowercase()),
            None => run.merge(),
        };
        Ok((done.map_err(CommandError::Failed)?, !run.steps.is_empty()))
    };
    if !args.dry_run && !args.yes && is_interactive() && decide(true)?.1 {
        show(&format!("{} is stopped while its files are changed\n", files.group.name));
        confirm()?;
    }
    Ok(decide(args.dry_run)?.0)
}

fn conflicts(files: &GroupFiles<'_>) -> Result<Vec<Conflicts>, CommandError> {
    let nodes = files.nodes();
    let mut away = files.group.copies.iter().filter(|copy| !nodes.contains(&copy.node.as_str()));
    let is_sure = files.group.owner.is_some() && !is_doubted(files);
    if let Some(copy) = away.find(|copy| copy.conflicts).filter(|_| is_sure) {
        let node = &copy.node;
        return Err(CommandError::Failed(format!(
            "{node} has the conflict copies but is unreachable: start it"
        )));
    }
    let all = nodes.into_iter().map(|node| files.conflicts(node));
    all.collect::<Result<_, _>>().map_err(CommandError::Failed)
}

fn list<'a>(paths: impl Iterator<Item = &'a Path>, all: usize) {
    let shown = paths.take(NAMES).map(|path| show(&format!("    {}\n", plain(path)))).count();
    if all > shown {
        show(&format!("    and {} more\n", all - shown));
    }
}

/// Whether the owner's files (this node's, if there is no owner) need an administrator's approval.
fn is_doubted(files: &GroupFiles<'_>) -> bool {
    let own = files.group.copy_on(files.group.owner.as_ref().unwrap_or(&files.report.node));
    let is_harmed = |state| matches!(state, Some(Integrity::Damaged | Integrity::Altered));
    own.is_some_and(|own| own.barred || !own.sure || is_harmed(own.state.known()))
}

/// Describes briefly what `--keep` would do if given `node`.
fn effect(files: &GroupFiles<'_>, node: &Conflicts) -> String {
    let (name, is_owner) = (&node.node, files.group.owner.as_ref() == Some(&node.node));
    let state = files.group.copy_on(name).map_or("", |copy| copy.state.as_str());
    match files.must_choose(node) {
        true if is_owner => "accepts the files that are served now".to_owned(),
        true => format!("serves the files that {name} has now ({state})"),
        false if node.is_partial => {
            format!("adds the versions of {name}, whose copy was not whole, to the served files")
        }
        false if node.held > 0 || node.unreviewed() > 0 => {
            format!("restores the versions of {name}, and undoes the other side's changes")
        }
        false => "keeps the files that are served now".to_owned(),
    }
}

/// Shows what needs a decision, and returns whether anything does.
fn describe(files: &GroupFiles<'_>, nodes: &[Conflicts]) -> bool {
    let (name, owner) = (&files.group.name, files.group.owner.as_deref());
    let has_lost = |node: &&Conflicts| node.unreviewed() > 0 || node.held > 0;
    if !is_doubted(files) && !nodes.iter().any(|node| has_lost(&node)) {
        return false;
    }
    show(&format!("{name} runs on {}\n", owner.unwrap_or("no node")));
    for copy in &files.group.copies {
        let unsure = if copy.sure { "" } else { ", not known to be current" };
        show(&format!("  the files on {}: {}{unsure}\n", copy.node, copy.state));
    }
    for node in nodes.iter().filter(has_lost) {
        let (of, fresh) = (&node.node, node.saved.iter().filter(|file| !file.reviewed));
        let saved = fresh.clone().count();
        if saved > 0 {
            show(&format!("  {of} has conflict copies of {}:\n", count(saved as u64)));
            list(fresh.map(|file| file.path.as_path()), saved);
        }
        if !node.undeleted.is_empty() {
            let back = node.undeleted.len();
            show(&format!("  {of} had deleted {}, since restored:\n", count(back as u64)));
            list(node.undeleted.iter().map(AsRef::as_ref), back);
        }
        if node.held > 0 {
            show(&format!("  {of} is waiting to overwrite or delete {}:\n", count(node.held)));
            list(node.held_names.iter().map(AsRef::as_ref), node.held as usize);
        }
    }
    let command = format!("latido sync resolve --group {name}");
    show("Choose one; add --dry-run to preview it:\n");
    if owner.is_some() && nodes.iter().any(|node| has_lost(&node)) {
        show(&format!("  {command} --merge\n      merges the changes of both sides\n"));
    }
    for node in nodes {
        show(&format!("  {command} --keep {}\n      {}\n", node.node, effect(files, node)));
    }
    true
}

/// A conflict resolution in progress.
struct Resolution<'a> {
    files: &'a GroupFiles<'a>,
    nodes: Vec<Conflicts>,
    dry: bool,
    /// How often each step was taken.
    steps: BTreeMap<RestoreStep, u64>,
}

impl Resolution<'_> {
    fn keep(&mut self, node: &str) -> Result<String, String> {
        let (files, name) = (self.files, &self.files.group.name);
        let Some(kept) = self.nodes.iter().find(|known| known.node == node).cloned() else {
            let heard = files.nodes().join(", ");
            return Err(format!(
                "{node} is unreachable, not set up, or not a node of {name}: run this on {node}, \
                 or choose one of {heard}"
            ));
        };
        let must_choose = files.must_choose(&kept);
        let state = files.group.copy_on(node).and_then(|copy| copy.state.known());
        let is_empty = state == Some(Integrity::Empty);
        if must_choose && is_empty && files.group.copies.iter().any(|copy| copy.replicated) {
            return Err(format!(
                "{node} has no files of {name}, but another node had them: restore a backup on \
                 {node} first, or start the node that has them"
            ));
        }
        if must_choose {
            let others = files.group.prefer.iter().filter(|other| *other != node);
            let others = others.map(String::as_str).collect::<Vec<_>>().join(", ");
            show(&format!(
                "{name} will use the files on {node}; files that differ on {others} are saved \
                 there, or need another decision if most files differ\n"
            ));
            if !self.dry {
                files.choose(node)?;
            }
        } else if kept.held > 0 || kept.unreviewed() > 0 {
            self.bring_back(&kept, false)?;
        }
        // Files that other nodes lose through this choice are new conflicts, and need review.
        for other in self.nodes.iter().filter(|other| other.node != node) {
            if other.held > 0 {
                let (of, held) = (&other.node, count(other.held));
                show(&format!("{of} saves {held} as conflict copies, and syncs from {node}\n"));
                list(other.held_names.iter().map(AsRef::as_ref), other.held as usize);
            }
            if other.held > 0 && !self.dry {
                files.confirm(&other.node)?;
            }
        }
        if kept.is_partial && !self.steps.is_empty() {
            show(&format!(
                "The copy on {node} was damaged or unrelated, so the other side's changes cannot \
                 be undone. Check the application's data afterwards\n"
            ));
            return self.conclude(&format!("{name} has a mixture of both sides' files"));
        }
        if [RestoreStep::Both, RestoreStep::Unsaved].iter().any(|it| self.steps.contains_key(it)) {
            return self.conclude(&format!("{name} does not have all the files of {node}"));
        }
        if must_choose || !self.steps.is_empty() {
            return self.conclude(&format!("{name} has the files of {node}"));
        }
        if self.nodes.iter().flat_map(|node| &node.saved).any(|file| file.reviewed) {
            show("To undo an earlier decision, use `latido sync kept --restore PATH`\n");
        }
        self.conclude(&format!("the served files of {name} are unchanged"))
    }

    fn merge(&mut self) -> Result<String, String> {
        let (nodes, owner) = (self.nodes.clone(), self.files.group.owner.as_ref());
        // A node's changes become conflict copies only when its files are compared.
        let is_uncompared = |node: &&Conflicts| {
            let has_conflicts = node.held > 0 || node.unreviewed() > 0;
            owner.is_some_and(|it| *it != node.node)
                && !has_conflicts
                && self.files.must_choose(node)
        };
        if let Some(Conflicts { node, .. }) = nodes.iter().find(is_uncompared) {
            return Err(format!(
                "the files on {node} have not been compared with the owner's yet: wait until \
                 `latido sync status` shows that, and try again"
            ));
        }
        for node in nodes.iter().filter(|node| node.held > 0 || node.unreviewed() > 0) {
            self.bring_back(node, true)?;
        }
        self.conclude(&format!("the files of {} are merged", self.files.group.name))
    }

    /// Restores the files that a node has lost, or is about to lose.
    fn bring_back(&mut self, node: &Conflicts, merge: bool) -> Result<(), String> {
        let from = &node.node;
        if node.held > 0 && self.dry {
            show(&format!("{from} has {} more, which are saved and restored:\n", count(node.held)));
            list(node.held_names.iter().map(AsRef::as_ref), node.held as usize);
        } else if node.held > 0 {
            self.files.confirm(from)?;
        }
        let steps = &mut self.steps;
        self.files.undo(from, merge, self.dry, &mut |step, path| {
            *steps.entry(step).or_default() += 1;
            show(&step_line(step, path, from));
        })
    }

    fn conclude(&self, done: &str) -> Result<String, String> {
        let of = |step| self.steps.get(&step).copied().unwrap_or(0);
        let mut sum =
            format!("{} restored, {} deleted", of(RestoreStep::Restore), of(RestoreStep::Delete));
        if of(RestoreStep::Both) > 0 {
            let both = of(RestoreStep::Both);
            sum += &format!(", {both} changed on both sides (`latido sync kept --all-nodes`)");
        }
        if self.dry {
            return Ok(format!("dry run, nothing was changed: {sum}"));
        }
        self.nodes.iter().try_for_each(|node| self.files.review(&node.node))?;
        Ok(format!("{done}: {sum}"))
    }
}

/// Describes the action taken on a file that differs on `from`.
pub(super) fn step_line(step: RestoreStep, path: &Path, from: &str) -> String {
    let path = plain(path);
    match step {
        RestoreStep::Restore => format!("restore  {path}  (from {from})\n"),
        RestoreStep::Delete => format!("delete   {path}  (not on {from})\n"),
        RestoreStep::Both => format!("keep     {path}  (changed on both sides)\n"),
        RestoreStep::Unsaved => {
            format!("keep     {path}  ({from} had no space to save its version)\n")
        }
    }
}
