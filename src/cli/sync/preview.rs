//! The preview of the initial copy, shown by `latido sync setup`.
use super::SyncContext;
use super::kept::{count, size};
use crate::cli::command::CommandError;
use crate::cli::show;
use latido_api::CopyReport;
use latido_core::generation::Relation;
use latido_core::replica::Integrity;
use latido_messages::{ids, printable};
use latido_platform::terminal;
use latido_sync::{FileSurvey, GroupFiles};

/// Shows what the first copy will do. Returns whether it replaces files on any node.
///
/// # Errors
/// There is a database among the files.
pub(super) fn show_plan(cluster: &SyncContext) -> Result<bool, CommandError> {
    let all = cluster.files(None).unwrap_or_default();
    all.iter().try_fold(false, |any, files| {
        let local = files.survey_here();
        match local.warnings.iter().find(|it| it.is(ids::sync_database)) {
            Some(database) => Err(CommandError::Failed(printable(database).to_string())),
            None => Ok(any | plan(files, local)),
        }
    })
}

fn plan(files: &GroupFiles<'_>, local: FileSurvey) -> bool {
    let (name, me) = (&files.group.name, &files.report.node);
    for warning in &local.warnings {
        show(&format!("warning: {}\n", printable(warning)));
    }
    if !local.accounts.is_empty() {
        let accounts = Vec::from_iter(local.accounts).join(", ");
        show(&format!("these users and groups need the same IDs on all nodes: {accounts}\n"));
    }
    let Some(owner) = &files.group.owner else {
        show(&format!(
            "{name} is not running on any node: its files will come from the node that starts it\n"
        ));
        return false;
    };
    let (here, bytes) = (local.files, local.bytes);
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
                "  {node} has files of its own, which will be replaced; those that differ are \
                 saved there as conflict copies. To keep them instead, first run: latido sync \
                 resolve --group {name} --keep {node} (on {node})\n"
            ));
        }
        replaces |= is_own;
    }
    replaces
}

/// Asks for confirmation at a terminal. Without one it continues, because no data is lost.
pub(super) fn confirm() -> Result<(), CommandError> {
    if terminal::is_interactive() {
        terminal::confirm().map_err(CommandError::Failed)
    } else {
        Ok(())
    }
}
