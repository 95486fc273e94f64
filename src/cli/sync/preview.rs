//! The preview that `latido sync setup` shows before the first copy: whose files replace whose.
use super::SyncContext;
use super::kept::{count, size};
use crate::cli::command::CommandError;
use crate::cli::show;
use latido_api::CopyReport;
use latido_core::generation::Relation;
use latido_core::replica::Integrity;
use latido_sync::GroupFiles;
use std::io::IsTerminal;

/// Shows what the first copy will do. Whether it replaces files on some node.
pub(super) fn show_plan(cluster: &SyncContext) -> bool {
    let all = cluster.files(None).unwrap_or_default();
    all.iter().map(plan).fold(false, |any, replaces| any | replaces)
}

fn plan(files: &GroupFiles<'_>) -> bool {
    let (name, me) = (&files.group.name, &files.report.node);
    let Some(owner) = &files.group.owner else {
        show(&format!("{name} runs nowhere: its files will come from the node that starts it\n"));
        return false;
    };
    let (here, bytes) = files.count_here();
    show(&format!("{name} runs on {owner}: its files are copied to the other nodes\n"));
    show(&format!("  {me} has {}, {}\n", count(here), size(bytes)));
    let mut replaces = false;
    for node in files.group.prefer.iter().filter(|node| *node != owner) {
        let state = files.group.copy_on(node).and_then(|copy| copy.state.known());
        let is_unrelated = |it: &CopyReport| it.relation == Relation::Unrelated;
        let is_own = match state {
            _ if [node, owner]
                .iter()
                .any(|it| files.group.copy_on(it).is_some_and(is_unrelated)) =>
            {
                true
            }
            Some(Integrity::Empty | Integrity::Foreign) if node == me => here > 0,
            state => state == Some(Integrity::Foreign),
        };
        if is_own {
            show(&format!(
                "  {node} has files of its own, which are replaced; those that differ are saved \
                 there as conflict copies. If they are the right ones, run this first: latido sync \
                 resolve --group {name} --keep {node} (on {node})\n"
            ));
        }
        replaces |= is_own;
    }
    replaces
}

/// Whether a person can be asked.
pub(super) fn is_terminal() -> bool {
    std::io::stdin().is_terminal() && std::io::stdout().is_terminal()
}

/// Asks a person at a terminal. A script goes on: nothing is lost by it.
pub(super) fn confirm() -> Result<(), CommandError> {
    if !is_terminal() {
        return Ok(());
    }
    show("Go on? [y/N] ");
    let mut answer = String::new();
    let _ = std::io::stdin().read_line(&mut answer);
    match answer.trim().to_lowercase().as_str() {
        "y" | "yes" | "s" | "si" | "sí" => Ok(()),
        _ => Err(CommandError::Failed("not confirmed: nothing was changed".to_owned())),
    }
}
