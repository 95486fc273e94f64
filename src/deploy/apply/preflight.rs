//! The checks of `latido apply` before it changes anything.
use super::{ApplyOptions, ApplyTarget};
use crate::console::{localized, say};
use crate::remote::{ConfigSummary, FileContents, InspectionOptions};
use latido_messages::msg;

/// Prints each distinct diff once.
pub(super) fn show_changes(targets: &[ApplyTarget<'_>], new: &FileContents) -> Result<(), String> {
    let mut diffs: Vec<(String, String)> = Vec::new();
    for ApplyTarget { machine, path, on_disk, loaded, .. } in targets {
        let diff = match loaded.is_some() && on_disk.bytes == new.bytes {
            true => machine.diff(&machine.loaded_path(), new)?,
            false => machine.diff(path, new)?,
        };
        match diffs.iter_mut().find(|(_, known)| *known == diff) {
            Some((nodes, _)) => *nodes += &format!(", {}", machine.name),
            None => diffs.push((machine.name.clone(), diff)),
        }
    }
    for (nodes, diff) in diffs.iter().filter(|(_, diff)| !diff.is_empty()) {
        say(msg!(apply_changes, nodes, diff));
    }
    Ok(())
}

/// Whether `target` has neither the new file nor this node's old one.
fn has_third_version(
    target: &ApplyTarget<'_>,
    local: &ApplyTarget<'_>,
    new: &FileContents,
) -> bool {
    [new, local.old_file()].iter().all(|known| known.bytes != target.old_file().bytes)
}

/// Warns about nodes whose file may be newer than this node's, as after `latido reload` on one
/// node. Returns whether there are any.
pub(super) fn warn_if_diverged(
    targets: &[ApplyTarget<'_>],
    new: &FileContents,
) -> Result<bool, String> {
    let (local, mut diverged) = (&targets[0], false);
    for target in targets.iter().filter(|_| local.loaded.is_some()) {
        if has_third_version(target, local, new) && !local.has_skipped(target)? {
            say(msg!(apply_diverged, node = target.machine.name));
            diverged = true;
        }
    }
    Ok(diverged)
}

/// Refuses a file that would undo other changes, or that cannot be applied one node at a time.
/// Returns the floating addresses of the old files.
pub(super) fn compare(
    targets: &[ApplyTarget<'_>],
    new: &FileContents,
    summary: &ConfigSummary,
    args: &ApplyOptions,
) -> Result<Vec<String>, String> {
    let mut addresses = Vec::new();
    for target in targets {
        let (ApplyTarget { machine, path, on_disk, .. }, old) = (target, target.old_file());
        if !args.force && on_disk.bytes != old.bytes && on_disk.bytes != new.bytes {
            return Err(machine.error(&localized(msg!(apply_other_edits, path))));
        }
        let local = &targets[0];
        if !args.force && has_third_version(target, local, new) && target.has_skipped(local)? {
            return Err(machine.error(&localized(msg!(apply_missed_update))));
        }
        let Ok(old) = machine.summarise(&target.draft(old)) else { continue };
        let same = old.cluster == summary.cluster
            && old.nodes == summary.nodes
            && old.witnesses == summary.witnesses;
        if !same && target.status.is_some() {
            return Err(machine.error(&localized(msg!(apply_other_voters))));
        }
        // While a node is skipped, a synced group must keep its name: replicas are matched by it.
        if let Some(group) = old.synced.iter().find(|group| !summary.synced.contains(group))
            && !args.without.is_empty()
            && !args.force
        {
            return Err(localized(msg!(apply_needs_all_nodes, group)));
        }
        addresses.extend(old.addresses);
    }
    Ok(addresses)
}

/// Checks the file on every node. Problems that the old file has too are ignored.
pub(super) fn check(
    targets: &[ApplyTarget<'_>],
    new: &FileContents,
    owned: Vec<String>,
    force: bool,
) -> Result<(), String> {
    let (how, mut problems) = (InspectionOptions { adopting: false, doctor: false, owned }, 0);
    for target in targets {
        let old =
            Some(target.old_file()).filter(|old| target.loaded.is_some() || old.bytes != new.bytes);
        match target.machine.examine(&target.draft(new), old, &how)? {
            0 => say(msg!(apply_check_passed, node = target.machine.name)),
            found => problems += found,
        }
    }
    match problems > 0 && !force {
        true => Err(localized(msg!(deploy_fix_or_force))),
        false => Ok(()),
    }
}
