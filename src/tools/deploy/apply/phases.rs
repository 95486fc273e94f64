//! `apply` in three phases, for commands that do their own work between the checks and the rollout.
use super::rollout::{Rollout, RolloutCommand};
use super::{ApplyOptions, ApplyTarget, connect, open, preflight};
use crate::console::localized;
use crate::executor::{Consent, Plan};
use crate::remote::{AgentSession, ConfigDraft, test_ports};
use latido_inspect::guards::GuardOccasion;
use latido_messages::msg;

/// Locks all nodes. Returns them, this one first, and the file to apply.
pub(crate) fn connect_all(args: &ApplyOptions) -> Result<(Vec<AgentSession>, ConfigDraft), String> {
    let local = open(None, args)?;
    let summary = local.summarise(&ApplyTarget::read(&local)?.new_file(args)?)?;
    let (machines, _) = connect(vec![local], &summary.nodes, args, |why| {
        format!("{why}. All nodes must be running. To name a destination: `--host USER@HOST`")
    })?;
    // Read the file again: the previous holder of the lock may have changed it.
    let new = ApplyTarget::read(&machines[0])?.new_file(args)?;
    Ok((machines, new))
}

/// The nodes to update; `None` if all already have the file.
fn targets<'a>(
    machines: &'a [AgentSession],
    new: &ConfigDraft,
) -> Result<Option<Vec<ApplyTarget<'a>>>, String> {
    let targets: Vec<_> = machines.iter().map(ApplyTarget::read).collect::<Result<_, _>>()?;
    Ok(Some(targets).filter(|all| !all.iter().all(|target| target.is_current(&new.file))))
}

/// Shows the changes, and checks the file on every node.
pub(crate) fn review(
    machines: &[AgentSession],
    new: &ConfigDraft,
    args: &ApplyOptions,
) -> Result<(), String> {
    let Some(mut targets) = targets(machines, new)? else { return Ok(()) };
    if args.file.is_none() {
        // `new` was made from this node's file, so it overwrites no edits there.
        targets[0].on_disk = new.file.clone();
    }
    preflight::show_changes(&targets, &new.file)?;
    if preflight::has_problems(&targets, &new.file, GuardOccasion::VolumeCommand, args)? {
        return Err(localized(msg!(deploy_fix_or_force)));
    }
    test_ports(&Vec::from_iter(machines), new)?;
    preflight::warn_if_diverged(&targets, &new.file).map(drop)
}

/// Reloads this node and then the others, so that a new group starts here.
pub(crate) fn roll_out(
    machines: &[AgentSession],
    new: &ConfigDraft,
    args: &ApplyOptions,
) -> Result<(), String> {
    let Some(targets) = targets(machines, new)? else { return Ok(()) };
    let summary = machines[0].summarise(new)?;
    let (rollout, by) = (Rollout::new(&targets, &new.file, args), RolloutCommand::Volume);
    let mut plan = Plan::new(machines);
    rollout.prepare(&mut plan);
    rollout.reload(&mut plan, &summary, by);
    rollout.execute(&plan, Consent::Given, by).map(drop)
}
