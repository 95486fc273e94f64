//! The exchange of keys that a new `[[sync]]` needs, and the wait for its first copy.
use super::{ApplyOptions, ApplyTarget};
use crate::console::{console, localized, say};
use crate::remote::{AgentSession, ConfigDraft, wait_until};
use latido_api::CopyReport;
use latido_api::report::GroupReport;
use latido_core::replica::Integrity;
use latido_messages::msg;
use std::collections::BTreeSet;

/// The longest wait of one node for the others' keys.
const SETUP_SECONDS: u32 = 60;

/// The pairs of nodes that copy files to each other under this file.
fn partners(draft: &ConfigDraft) -> BTreeSet<(String, String)> {
    let Ok((config, _)) = draft.load() else { return BTreeSet::new() };
    let synced = config.groups.iter().filter(|it| config.syncs.iter().any(|s| s.group == it.name));
    let pairs =
        synced.flat_map(|it| it.prefer.iter().flat_map(|a| it.prefer.iter().map(move |b| (a, b))));
    let names = |(a, b): (&usize, &usize)| (config.nodes[*a].clone(), config.nodes[*b].clone());
    pairs.filter(|(a, b)| a != b).map(names).collect()
}

/// Runs `latido sync setup` on the running `nodes`, if `new` gives them new partners.
pub(super) fn set_up(
    local: &ApplyTarget<'_>,
    mut nodes: Vec<&AgentSession>,
    new: &ConfigDraft,
    args: &ApplyOptions,
) -> Result<(), String> {
    let wanted = partners(new);
    if wanted.is_subset(&partners(&local.draft(local.old_file()))) {
        return Ok(());
    }
    let names = BTreeSet::from_iter(wanted.iter().map(|(node, _)| node));
    nodes.retain(|machine| names.contains(&machine.name));
    if nodes.len() < names.len() {
        say(msg!(apply_sync_later));
        return Ok(());
    }
    let daemon = format!("--runtime-dir={}", local.machine.runtime_dir);
    let failed = |why: String| localized(msg!(apply_sync_failed, why));
    let mut shown = BTreeSet::new();
    for node in &nodes {
        let plan = node.run(&["latido", "sync", "setup", &daemon, "--dry-run"]).map_err(failed)?;
        // Its last line says that it was a dry run.
        let lines = plan.rsplit_once('\n').into_iter().flat_map(|(lines, _)| lines.lines());
        // `apply` has shown its warning about what a boot would undo.
        let lines = lines.filter(|it| !it.starts_with("latido: ") && !it.starts_with("    "));
        lines.filter(|it| shown.insert((*it).to_owned())).for_each(|it| say(it.to_owned().into()));
    }
    let asks = console().filter(|it| it.is_interactive() && !args.yes);
    if asks.is_some_and(|console| !console.agrees(&localized(msg!(apply_sync_question)))) {
        say(msg!(apply_sync_later));
        return Ok(());
    }
    let wait = format!("--wait={SETUP_SECONDS}s");
    let command = ["latido", "sync", "setup", &daemon, "--yes", &wait];
    nodes.iter().try_for_each(|node| node.start(&command, 2 * SETUP_SECONDS)).map_err(failed)?;
    nodes.iter().try_for_each(|node| node.wait().map(drop)).map_err(failed)?;
    say(msg!(pair_sync_ready));
    Ok(())
}

/// Waits until each node has a whole copy of the group's files. Until then no drill can pass.
pub(super) fn await_copies(
    local: &ApplyTarget<'_>,
    group: &str,
    seconds: u32,
) -> Result<(), String> {
    let is_whole = |copy: &CopyReport| copy.state == Integrity::Complete && !copy.barred;
    let has_all = |it: &GroupReport| it.prefer.iter().all(|n| it.copy_on(n).is_some_and(is_whole));
    wait_until(seconds, &mut || {
        let status = local.machine.report()?;
        let lacks = status.syncs.iter().any(|sync| sync.group == group)
            && status.groups.iter().any(|it| it.name == group && !has_all(it));
        Ok(lacks.then(|| localized(msg!(apply_sync_incomplete, group))))
    })
}
