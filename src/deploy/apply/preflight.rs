//! The checks of `latido apply` before it changes anything.
use super::{ApplyOptions, ApplyTarget};
use crate::remote::{ConfigSummary, FileContents, InspectionOptions, progress};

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
        progress(format_args!("Changes on {nodes}:\n{diff}\n"));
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
            progress(format_args!(
                "{}: warning: its file already differs from this node's, and may be the newer \
                 one. Check the changes above.",
                target.machine.name
            ));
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
            return Err(machine.error(&format!(
                "{path} has other edits that were not applied. Copy what you need from it into \
                 your version, then add --force to overwrite it"
            )));
        }
        let local = &targets[0];
        if !args.force && has_third_version(target, local, new) && target.has_skipped(local)? {
            return Err(machine.error(
                "its file was updated while this node was down. Run `latido apply` there, or add \
                 --force to undo that update",
            ));
        }
        let Ok(old) = machine.summarise(&target.draft(old)) else { continue };
        let same = old.cluster == summary.cluster
            && old.nodes == summary.nodes
            && old.witnesses == summary.witnesses;
        if !same && target.status.is_some() {
            return Err(machine.error(
                "it is running with another cluster name, other nodes or other witnesses. To \
                 add a first witness, use `latido pair --witness HOST`. For other changes, \
                 stop Latido on all nodes first",
            ));
        }
        // Replicas are matched by group name.
        if let Some(group) = old.synced.iter().find(|group| !summary.synced.contains(group))
            && !args.without.is_empty()
            && !args.force
        {
            return Err(format!(
                "renaming {group} or removing its [[sync]] needs all nodes: a skipped node could \
                 serve outdated files when it returns"
            ));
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
            0 => progress(format_args!("{}: check passed", target.machine.name)),
            found => problems += found,
        }
    }
    match problems > 0 && !force {
        true => Err("fix the problems above, or add --force to ignore them".to_owned()),
        false => Ok(()),
    }
}
