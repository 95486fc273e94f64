//! The checks of `latido apply` before it changes anything. Those that one node can make alone are
//! in `latido_inspect::guards`, so that `latido check` and a reload make them too.
use super::{ApplyOptions, ApplyTarget};
use crate::console::{localized, say};
use crate::remote::{ChangeQuery, FileContents};
use latido_inspect::forgotten::FilePurpose;
use latido_inspect::guards::GuardOccasion;
use latido_inspect::{Finding, FindingLevel};
use latido_messages::{Message, msg};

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

/// Refuses a file that would undo other changes. Returns the floating addresses of the old files.
fn compare(
    targets: &[ApplyTarget<'_>],
    new: &FileContents,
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
        addresses
            .extend(machine.summarise(&target.draft(old)).into_iter().flat_map(|it| it.addresses));
    }
    Ok(addresses)
}

/// Consults the guards of every node, and prints what they find. Returns whether a problem stops
/// the change; a refusal, which `--force` does not override, is an error.
pub(super) fn has_problems(
    targets: &[ApplyTarget<'_>],
    new: &FileContents,
    occasion: GuardOccasion,
    args: &ApplyOptions,
) -> Result<bool, String> {
    let (owned, mut problems) = (compare(targets, new, args)?, 0);
    for target in targets {
        let (machine, draft) = (target.machine, target.draft(new));
        let old =
            Some(target.old_file()).filter(|old| target.loaded.is_some() || old.bytes != new.bytes);
        let (absent, owned) = (args.without.clone(), owned.clone());
        let change = ChangeQuery { occasion, new: draft.clone(), old: old.cloned(), absent, owned };
        let found = show(target, &machine.objections(change)?)?;
        if found == 0 {
            say(msg!(apply_check_passed, node = machine.name));
        }
        problems += found;
        let changed = [FilePurpose::Configuration, FilePurpose::State, FilePurpose::Sync];
        machine.warn_if_forgotten(Some(&draft), &changed, &[])?;
    }
    Ok(problems > 0 && !args.force)
}

/// Prints a node's objections, and returns the number of problems.
fn show(target: &ApplyTarget<'_>, objections: &[Finding]) -> Result<usize, String> {
    let machine = target.machine;
    if let Some(it) = objections.iter().find(|it| it.level == FindingLevel::Refusal) {
        return Err(machine.error(&localized(Message::join([&it.what, &it.fix], "; "))));
    }
    for objection @ Finding { what, fix, .. } in objections {
        say(msg!(deploy_finding, node = machine.name, serious = objection.stops(), what, fix));
    }
    Ok(objections.iter().filter(|it| it.stops()).count())
}
