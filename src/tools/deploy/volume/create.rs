//! `latido volume create`: makes the configured volumes exist on their nodes.
use super::creation::VolumeCreation;
use super::plan::VolumeWork;
use super::site::{DRY_RUN, VolumeSite, proceeds};
use crate::apply::{self, ApplyOptions};
use crate::console::localized;
use crate::remote::{AgentSession, ConfigDraft, FileContents, progress};
use latido_inspect::forgotten::FilePurpose;
use latido_messages::msg;
use latido_storage::volume::VolumeStage;

/// Creates or repairs all volumes, applies the configuration, and returns the closing message.
///
/// # Errors
/// It was refused or has failed; the message says how to go on.
pub fn create(args: &ApplyOptions) -> Result<String, String> {
    let (machines, mut draft) = apply::connect_all(args)?;
    let mut site = VolumeSite::survey(&machines, &draft)?;
    // Resume from the saved edits: a failed or interrupted rollout has restored the old file.
    let mut orphans = site.surveys[0].copies.iter().filter(|copy| copy.config.is_none());
    let edited = format!("{}.edited", draft.path);
    if orphans.any(|copy| copy.stage() == Some(VolumeStage::Starting))
        && let Some(file) = machines[0].read(&edited)?
    {
        progress(format_args!("Continuing with your edits in {edited}"));
        draft.file = file;
        site = VolumeSite::survey(&machines, &draft)?;
    }
    for (machine, survey) in machines.iter().zip(&site.surveys) {
        // The directories that are about to be renamed would return, too.
        let new = survey.copies.iter().filter(|copy| !copy.holds_data).flat_map(|it| &it.config);
        let directories = Vec::from_iter(new.flat_map(|config| config.paths.clone()));
        machine.warn_if_forgotten(Some(&draft), &[FilePurpose::Volume], &directories)?;
    }
    let unchanged = |why| format!("{why}\nNothing was changed.");
    let plans = plan_all(&site, true).map_err(unchanged)?;
    let mut orphans = site.ends().filter(|end| end.copy.config.is_none());
    if let Some(end) = orphans.find(|end| end.copy.stage().is_some_and(VolumeStage::is_usable)) {
        let why = localized(msg!(guard_volume_dropped, name = end.copy.name));
        return Err(unchanged(end.machine.error(&why)));
    }
    if plans.is_empty() {
        let entry = "{ volume = \"/srv/data\", size = \"4GiB\" }";
        return Err(format!("{} has no volume: add `{entry}` to a group", draft.path));
    }
    plans.iter().try_for_each(VolumeCreation::check).map_err(unchanged)?;
    apply::review(&machines, &draft, args).map_err(unchanged)?;
    plans.iter().try_for_each(VolumeCreation::show)?;
    if !proceeds(args)? {
        return Ok(DRY_RUN.to_owned());
    }
    let carry_out = || {
        plans.iter().try_for_each(VolumeCreation::connect)?;
        plans.iter().try_for_each(|plan| plan.move_data(args.wait))?;
        apply::roll_out(&machines, &draft, args)?;
        plans.iter().try_for_each(|plan| plan.start(args.wait))
    };
    carry_out().map_err(|why| {
        format!(
            "{why}\nNo data was deleted. Run `latido volume create` here again to continue. \
             `latido volume remove NAME` returns to plain directories."
        )
    })?;
    plans.iter().try_for_each(|plan| plan.ends[0].wait_for_sync())?;
    let done = plans.iter().map(|plan| format!("{} is in sync on both nodes", plan.config.name));
    Ok(Vec::from_iter(done).join("; "))
}

/// Whether a configuration file has a volume.
fn has_volume(file: &FileContents) -> bool {
    latido_config::has_volume(&file.text())
}

/// Gives a new node its copies of the volumes that the other one has. DRBD then fills them.
pub(crate) fn fill_replaced_node(pair: &[AgentSession], file: &ConfigDraft) -> Result<(), String> {
    if !has_volume(&file.file) {
        return Ok(());
    }
    let fill = || {
        let site = VolumeSite::survey(pair, file)?;
        for plan in
            plan_all(&site, false)?.iter().filter(|it| matches!(it.work, VolumeWork::Replace(_)))
        {
            plan.check().and_then(|()| plan.show()).and_then(|()| plan.connect())?;
            plan.ends[0].note("syncing; `latido volume status` shows the progress");
        }
        Ok(())
    };
    fill().map_err(|why: String| {
        format!("the pair runs, but a volume has one copy: {why}\nThen run `latido volume create`.")
    })
}

/// `may_move`: an existing volume may leave its network for a direct cable.
fn plan_all<'a>(
    site: &'a VolumeSite<'_>,
    may_move: bool,
) -> Result<Vec<VolumeCreation<'a>>, String> {
    let mut plans = Vec::new();
    for ends in site.configured() {
        let plan = VolumeCreation::new(ends, &plans, may_move);
        plans.push(plan.map_err(|why| format!("volume {}: {why}", ends[0].copy.name))?);
    }
    Ok(plans)
}
