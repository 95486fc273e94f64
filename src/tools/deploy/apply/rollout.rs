//! The rolling reload of all nodes, with a rollback everywhere if a group's health degrades.
use super::{ApplyOptions, ApplyTarget, SKIPPED};
use crate::console::{localized, say};
use crate::executor::{Consent, Demand, Goal, Plan, describe, has_failed, is_serving};
use crate::members::owns_a_group;
use crate::remote::{ConfigSummary, FileContents};
use latido_messages::msg;
use std::cell::Cell;

/// The command that rolls a file out.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RolloutCommand {
    /// Owners go first, to test the new file while the standby still has the old one.
    Apply,
    /// This node goes first, so that a new group starts here. After a failure, the user repeats
    /// that command instead of running `apply`.
    Volume,
}

fn retry_hint(local: &ApplyTarget<'_>) -> String {
    let edited = local.edited_path();
    localized(msg!(apply_retry, edited))
}

/// Restores this node's old file after a failed check, so that the node can still start after a
/// reboot. Returns the full error message.
pub(super) fn reject(local: &ApplyTarget<'_>, why: &str, args: &ApplyOptions) -> String {
    let restore = || save_edits(std::slice::from_ref(local), &local.on_disk);
    let is_unedited = local.loaded.as_ref().is_some_and(|it| it.bytes == local.on_disk.bytes);
    match args.file {
        Some(_) => localized(msg!(deploy_unchanged, why)),
        None if is_unedited => localized(msg!(deploy_unchanged, why)),
        None if !args.dry_run && restore() == Ok(true) => format!("{why}\n{}", retry_hint(local)),
        None => localized(msg!(apply_still_edited, why)),
    }
}

/// The way of a new file to the nodes that have an old one.
pub(super) struct Rollout<'a> {
    pub(super) targets: &'a [ApplyTarget<'a>],
    pub(super) new: &'a FileContents,
    pub(super) args: &'a ApplyOptions,
    /// Whether this node's edits have been moved to a separate file; `None`: not begun.
    saved: Cell<Option<bool>>,
}

impl<'a> Rollout<'a> {
    pub(super) fn new(
        targets: &'a [ApplyTarget<'a>],
        new: &'a FileContents,
        args: &'a ApplyOptions,
    ) -> Self {
        Rollout { targets, new, args, saved: Cell::new(None) }
    }

    /// The nodes in the order of their reloads.
    pub(super) fn order(&self, command: RolloutCommand) -> Vec<&'a ApplyTarget<'a>> {
        let mut order = Vec::from_iter(self.targets);
        order.sort_by_key(|target| match command {
            RolloutCommand::Apply => !target.status.as_ref().is_some_and(owns_a_group),
            RolloutCommand::Volume => target.machine.destination.is_some(),
        });
        order
    }

    /// Plans to set unapplied edits aside, and to save the old file. This commits, so it comes
    /// before all that a rollback is to undo.
    pub(super) fn prepare(&'a self, plan: &mut Plan<'a>) {
        plan.run(move || {
            let saved = save_edits(self.targets, self.new);
            self.saved.set(Some(saved.map_err(|why| localized(msg!(apply_still_edited, why)))?));
            if self.saved.get() == Some(true) {
                say(msg!(apply_applying, edited = self.targets[0].edited_path()));
            }
            self.targets.iter().try_for_each(|it| keep_records(it, self.new, &self.args.without))
        });
    }

    /// Plans the reload of one node after the other.
    pub(super) fn reload(&self, plan: &mut Plan<'a>, summary: &ConfigSummary, by: RolloutCommand) {
        let Rollout { targets, new, args, .. } = *self;
        let force = args.force || passes_stopped_node(targets, summary);
        let checks = Demand::Checked(summary.checks.clone());
        let mut demands = vec![Demand::Unharmed, Demand::Serving, checks, Demand::Heard];
        let wait = |plan: &mut Plan<'a>, target: &'a ApplyTarget<'a>, demands: &[Demand]| {
            let goal =
                target.status.as_ref().map(|before| Goal::new(demands).compared_with(before));
            goal.into_iter().for_each(|goal| plan.wait(target.machine, goal, args.wait));
        };
        for target in self.order(by) {
            plan.on(target.machine, msg!(deploy_step_write, path = target.path));
            target.status.is_some().then(|| plan.on(target.machine, msg!(deploy_step_reload)));
            plan.run(move || update(target, new, args.wait, force));
            wait(plan, target, &demands);
        }
        // A new group might not start until all nodes have it.
        demands.extend((!args.force).then_some(Demand::NewGroups));
        self.order(by).into_iter().for_each(|target| wait(plan, target, &demands));
    }

    /// Executes the plan, and shows the groups. Returns `false` for a dry run.
    pub(super) fn execute(
        &self,
        plan: &Plan<'_>,
        consent: Consent,
        by: RolloutCommand,
    ) -> Result<bool, String> {
        let (local, edited) = (&self.targets[0], self.targets[0].edited_path());
        let way_back = |why| {
            let mut why = plan.roll_back(why);
            let before = local.status.as_ref().filter(|_| self.saved.get().is_some());
            let goal = before.map(|before| Goal::new([Demand::Serving]).compared_with(before));
            if let Some(Err(still)) = goal.map(|goal| goal.wait(local.machine, self.args.wait)) {
                why += &localized(msg!(apply_after_rollback, still));
            }
            if self.saved.get() == Some(true) && by == RolloutCommand::Apply {
                why += &format!("\n{}", retry_hint(local));
            }
            why
        };
        let is_done = plan.execute_or(consent, way_back)?;
        if self.saved.get().is_some() {
            if local.machine.read(&edited)?.is_some_and(|file| file.bytes == self.new.bytes) {
                local.machine.run(&["rm", "--", &edited])?;
            }
            let status = local.machine.status()?.unwrap_or_default();
            status.groups.iter().for_each(|group| say(describe(group, &status).into()));
        }
        Ok(is_done)
    }
}

/// Whether a reload would refuse to rename a synced group because Latido is stopped on a node,
/// although that node gets the file too.
fn passes_stopped_node(targets: &[ApplyTarget<'_>], new: &ConfigSummary) -> bool {
    let mut synced = targets.iter().flat_map(|it| &it.status).flat_map(|status| &status.syncs);
    targets.iter().any(|target| target.status.is_none())
        && synced.any(|sync| !new.synced.contains(&sync.group))
}

/// Moves unapplied edits to a separate file and restores the loaded one, so that a rollback or
/// reboot returns to a working configuration. Returns whether this node had such edits.
fn save_edits(targets: &[ApplyTarget<'_>], new: &FileContents) -> Result<bool, String> {
    let mut saved_here = false;
    for target in targets {
        let ApplyTarget { machine, path, on_disk, loaded, .. } = target;
        let is_local = machine.destination.is_none();
        // If no daemon is running here, recover the old file from the peer, unless the peer has
        // missed an update.
        let peer = targets.get(1).filter(|_| is_local && on_disk.bytes == new.bytes);
        let peer = peer.filter(|peer| target.has_skipped(peer) == Ok(false));
        let old = loaded.as_ref().or(peer.map(ApplyTarget::old_file));
        if let Some(old) = old.filter(|old| old.bytes != on_disk.bytes) {
            let edited = target.edited_path();
            keep_earlier_edits(target)?;
            machine.write(&edited, on_disk)?;
            machine.write(path, old)?;
            if is_local && on_disk.bytes == new.bytes {
                saved_here = true;
            } else {
                say(msg!(apply_edits_saved, node = machine.name, edited));
            }
        }
    }
    // Commit on this node last, so that its file still has the edits after an error.
    targets.iter().rev().try_for_each(|target| target.machine.commit())?;
    Ok(saved_here)
}

/// Copies edits that an earlier run has saved to the first unused `latido.toml.edited.N`.
fn keep_earlier_edits(target: &ApplyTarget<'_>) -> Result<(), String> {
    let (machine, edited) = (target.machine, target.edited_path());
    let earlier = machine.read(&edited)?.filter(|file| file.bytes != target.on_disk.bytes);
    let Some(earlier) = earlier else { return Ok(()) };
    let mut number = 1;
    while machine.read(&format!("{edited}.{number}"))?.is_some() {
        number += 1;
    }
    machine.write(&format!("{edited}.{number}"), &earlier)?;
    say(msg!(apply_edits_moved, node = machine.name, edited, number));
    Ok(())
}

/// Saves a backup of the previous file, and the list of skipped nodes, which still have an older
/// file.
fn keep_records(
    target: &ApplyTarget<'_>,
    new: &FileContents,
    skipped: &[String],
) -> Result<(), String> {
    let (machine, skipped) = (target.machine, FileContents::new(&skipped.join("\n"), 0o644));
    if target.old_file().bytes != new.bytes {
        machine.write(&format!("{}.previous", target.path), target.old_file())?;
    }
    if machine.read(SKIPPED)?.unwrap_or_default().bytes != skipped.bytes {
        machine.write(SKIPPED, &skipped)?;
    }
    Ok(())
}

fn update(
    target: &ApplyTarget<'_>,
    new: &FileContents,
    seconds: u32,
    force: bool,
) -> Result<(), String> {
    let (ApplyTarget { machine, path, status, .. }, file) = (target, target.own_copy(new));
    let Some(status) = status else {
        machine.write(path, &file)?;
        machine.run(&["latido", "check", "--config", path])?;
        say(msg!(apply_written, node = machine.name));
        return Ok(());
    };
    let (daemon, wait) = (format!("--runtime-dir={}", machine.runtime_dir), seconds.to_string());
    // On a rollback, clear the failures that the new file has caused.
    for group in status.groups.iter().filter(|group| is_serving(group) && !has_failed(group)) {
        machine.on_rollback(&["latido", "resource", "clear", &daemon, "--", &group.name])?;
    }
    machine.on_rollback(&["latido", "reload", &daemon, "--rollback"])?;
    machine.write(path, &file)?;
    let mut reload = vec!["latido", "reload", &daemon, "--wait", &wait];
    reload.extend(force.then_some("--force"));
    machine.start(&reload, seconds.saturating_add(30))?;
    // Any earlier lines are warnings, which the checks have shown.
    let output = machine.wait()?;
    say(msg!(apply_reloaded, node = machine.name, result = output.lines().last().unwrap_or("")));
    Ok(())
}
