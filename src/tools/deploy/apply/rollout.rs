//! The rolling reload of all nodes, with a rollback everywhere if a group's health degrades.
use super::{ApplyOptions, ApplyTarget, SKIPPED};
use crate::console::{localized, say};
use crate::remote::{AgentSession, ConfigSummary, FileContents, finish, wait_until};
use latido_api::health::HealthState;
use latido_api::report::{GroupReport, NodeReport, Report};
use latido_messages::{ids, msg};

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
    match args.file {
        Some(_) => localized(msg!(deploy_unchanged, why)),
        None if !args.dry_run && restore() == Ok(true) => format!("{why}\n{}", retry_hint(local)),
        None => localized(msg!(apply_still_edited, why)),
    }
}

pub(super) fn run(
    targets: &[ApplyTarget<'_>],
    new: &FileContents,
    summary: &ConfigSummary,
    args: &ApplyOptions,
    command: RolloutCommand,
) -> Result<(), String> {
    let saved = save_edits(targets, new).map_err(|why| localized(msg!(apply_still_edited, why)))?;
    let (local, edited) = (&targets[0], targets[0].edited_path());
    if saved {
        say(msg!(apply_applying, edited));
    }
    let mut order: Vec<&ApplyTarget<'_>> = targets.iter().collect();
    order.sort_by_key(|target| match command {
        RolloutCommand::Apply => !owns_a_group(target),
        RolloutCommand::Volume => target.machine.destination.is_some(),
    });
    let force = args.force || passes_stopped_node(targets, summary);
    let update_all = || {
        for target in &order {
            keep_records(target, new, &args.without)?;
            update(target, new, args.wait, force)?;
            let expect =
                Expectation { checks: &summary.checks, new_groups: false, recovers: false };
            verify(target, &expect, args.wait)?;
        }
        let expect =
            Expectation { checks: &summary.checks, new_groups: !args.force, recovers: false };
        order.iter().try_for_each(|target| verify(target, &expect, args.wait))
    };
    let machines: Vec<&AgentSession> = order.iter().map(|target| target.machine).collect();
    let Err(mut why) = finish(&machines, update_all()) else {
        if local.machine.read(&edited)?.is_some_and(|file| file.bytes == new.bytes) {
            local.machine.run(&["rm", "--", &edited])?;
        }
        let status = local.machine.status()?.unwrap_or_default();
        for group in &status.groups {
            say(describe(group, &status).into());
        }
        return Ok(());
    };
    let expect = Expectation { checks: &[], new_groups: false, recovers: true };
    if let Err(still) = verify(local, &expect, args.wait) {
        why += &localized(msg!(apply_after_rollback, still));
    }
    if saved && command == RolloutCommand::Apply {
        why += &format!("\n{}", retry_hint(local));
    }
    Err(why)
}

/// Whether a reload would refuse to rename a synced group because Latido is stopped on a node,
/// although that node gets the file too.
fn passes_stopped_node(targets: &[ApplyTarget<'_>], new: &ConfigSummary) -> bool {
    let mut synced = targets.iter().flat_map(|it| &it.status).flat_map(|status| &status.syncs);
    targets.iter().any(|target| target.status.is_none())
        && synced.any(|sync| !new.synced.contains(&sync.group))
}

fn owns_a_group(target: &ApplyTarget<'_>) -> bool {
    let Some(status) = &target.status else { return false };
    status.groups.iter().any(|group| group.owner.as_ref() == Some(&status.node))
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
    let ApplyTarget { machine, path, on_disk, status, .. } = target;
    // Use the stricter permissions, because the file may contain passwords.
    let file = FileContents { mode: new.mode & on_disk.mode, ..new.clone() };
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

/// The state that a node must reach. Problems that existed before the change are tolerated.
struct Expectation<'a> {
    /// The number of checks in each group. All must have passed since the reload.
    checks: &'a [(String, usize)],
    /// Whether new groups must be serving. They might not start until all nodes have the new
    /// configuration.
    new_groups: bool,
    /// Whether a failure is expected to clear, as after a rollback.
    recovers: bool,
}

fn verify(target: &ApplyTarget<'_>, expect: &Expectation<'_>, seconds: u32) -> Result<(), String> {
    let (machine, Some(before)) = (target.machine, &target.status) else { return Ok(()) };
    wait_until(seconds, &mut || {
        let missing = expect.missing(before, &machine.report()?);
        missing.map(|it| it.map(|what| machine.error(&what))).map_err(|why| machine.error(&why))
    })
}

impl Expectation<'_> {
    /// Describes an unmet expectation, if any. Fails if waiting would only prolong an outage.
    fn missing(&self, before: &Report, now: &Report) -> Result<Option<String>, String> {
        let was_heard = |name| peers(before).any(|it| it.name == name && it.is_heard());
        let lost = peers(now).find(|peer| !peer.is_heard() && was_heard(peer.name.as_str()));
        let lost = lost.filter(|_| !self.recovers);
        let mut missing = lost.map(|peer| localized(msg!(deploy_not_heard, node = peer.name)));
        for group in &now.groups {
            let old = predecessor(group, before, now);
            if !old.map_or(self.new_groups, is_serving) || group.stopped_by_hand {
                continue;
            }
            let failed = has_failed(group) && !old.is_some_and(has_failed);
            if !self.recovers && (failed || group.health.state == HealthState::Failing) {
                return Err(describe(group, now));
            }
            let results = group.resources.iter().flat_map(|resource| &resource.checks);
            let wanted = self.checks.iter().find(|(name, _)| *name == group.name);
            let wanted = wanted.filter(|_| group.owner.as_ref() == Some(&now.node));
            if !is_serving(group) {
                missing = Some(describe(group, now));
            } else if results.filter(|check| check.ok).count() < wanted.map_or(0, |it| it.1)
                || wanted.is_some() && awaits_tracked_check(group, now)
            {
                missing =
                    Some(localized(msg!(apply_checks_pending, health = describe(group, now))));
            }
        }
        Ok(missing)
    }
}

/// Whether a tracked check of `group` still has its result from before the reload.
fn awaits_tracked_check(group: &GroupReport, now: &Report) -> bool {
    let own = now.conditions.iter().filter(|it| it.needed_by.contains(&group.name));
    let mut answers = own.filter_map(|it| now.messages.get(&it.why).part("text"));
    answers.any(|answer| answer.is(ids::tracking_inherited))
}

/// Finds `group` in the report from before the change. Matches by name or, if the group ran on this
/// node and was renamed, by a shared resource.
fn predecessor<'a>(
    group: &GroupReport,
    before: &'a Report,
    now: &Report,
) -> Option<&'a GroupReport> {
    let was_renamed = |old: &&GroupReport| {
        old.owner.as_ref() == Some(&now.node)
            && now.groups.iter().all(|new| new.name != old.name)
            && old.resources.iter().any(|it| group.resources.iter().any(|new| new.name == it.name))
    };
    let same_name = before.groups.iter().find(|old| old.name == group.name);
    same_name.or_else(|| before.groups.iter().find(was_renamed))
}

fn peers(status: &Report) -> impl Iterator<Item = &NodeReport> {
    status.nodes.iter().chain(&status.witnesses).filter(|node| !node.me)
}

fn is_serving(group: &GroupReport) -> bool {
    group.health.state == HealthState::Serving
}

fn has_failed(group: &GroupReport) -> bool {
    group.failed_here || group.failing
}

fn describe(group: &GroupReport, status: &Report) -> String {
    let mut text = crate::console::health_text(group, status);
    for resource in &group.resources {
        let check = resource.checks.iter().find(|check| !check.ok).map(|check| &check.text);
        if let Some(why) = check.or(resource.last_failure.as_ref().filter(|_| has_failed(group))) {
            text += &format!("; {}: {why}", resource.name);
        }
    }
    text
}
