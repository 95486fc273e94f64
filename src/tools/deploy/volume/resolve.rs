//! `latido volume resolve`: ends a split brain, and saves the copy that is overwritten.
use super::node::VolumeStep;
use super::site::{DRY_RUN, VolumeEnd, VolumeSite, proceeds};
use crate::apply::{self, ApplyOptions};
use latido_api::volumes::VolumeState;
use std::path::PathBuf;

/// Keeps the copies of the node `keep` for all diverged volumes of a group, which must not run on
/// a mixture of both histories. Returns the closing message.
///
/// # Errors
/// It was refused or has failed; the message says how to go on.
pub fn resolve(
    args: &ApplyOptions,
    word: &str,
    keep: &str,
    save_to: Option<PathBuf>,
) -> Result<String, String> {
    let (machines, draft) = apply::connect_all(args)?;
    let site = VolumeSite::survey(&machines, &draft)?;
    let ends = site.find_pair(word)?;
    let (name, nodes) = (&ends[0].copy.name, ends.map(|end| end.survey.node.clone()));
    let kept = latido_config::position_of(&nodes, keep);
    let kept = kept.ok_or_else(|| format!("--keep {keep}: choose {}", nodes.join(" or ")))?;
    // Ask the daemons: DRBD reports a split brain only as an event, which they have recorded.
    let groups = Vec::from_iter(ends[0].group()?.into_iter().chain(ends[1].group()?));
    let volumes = groups.iter().flat_map(|group| &group.health.volumes);
    let split = volumes.filter(|it| it.state == VolumeState::SplitBrain).map(|it| &it.name);
    let split = std::collections::BTreeSet::from_iter(split).into_iter();
    let split: Vec<_> = split.map(|name| site.find_pair(name)).collect::<Result<_, _>>()?;
    if split.is_empty() {
        let next = match groups.iter().find(|group| group.stopped_by_hand) {
            Some(group) => format!("run `latido start --group {}`", group.name),
            None => "see `latido volume status`".to_owned(),
        };
        return Err(format!("{name} has no split brain: {next}"));
    }
    if let Some(ends) = split.iter().find(|ends| ends[kept].copy.status.is_incomplete) {
        let (name, other) = (&ends[kept].copy.name, &nodes[1 - kept]);
        return Err(format!("the copy of {name} on {keep} is incomplete: keep that of {other}"));
    }
    let stops_group = ends[1 - kept].copy.status.is_primary;
    let stop = if stops_group { "stop its group, " } else { "" };
    for ends in &split {
        ends[1 - kept].note(&format!("{stop}save this copy, and overwrite it with that of {keep}"));
    }
    if stops_group {
        let other = &nodes[1 - kept];
        ends[1 - kept].note(&format!(
            "warning: clients use this copy. What they have written since the split will be only \
             in the saved file. To go on serving it, use `--keep {other}`"
        ));
    }
    if !proceeds(args)? {
        return Ok(DRY_RUN.to_owned());
    }
    if stops_group {
        ends[kept].stop_group(args.wait)?;
    }
    let mut done = format!("both nodes have the data of {keep}");
    for ends in &split {
        let saved = overwrite(ends[kept], ends[1 - kept], save_to.clone()).map_err(|why| {
            format!("{why}\nRun this command again: until then, the group may stay stopped.")
        })?;
        let (node, file) = (&nodes[1 - kept], saved.display());
        done += &format!("\nTo read the other copy, run on {node}: mount -o loop {file} /mnt");
    }
    // Start the group, which an earlier attempt may have stopped.
    ends[kept].start_group(args.wait)?;
    split.iter().try_for_each(|ends| ends[kept].wait_for_sync()).map(|()| done)
}

/// Returns the file with the loser's copy.
fn overwrite(
    winner: VolumeEnd<'_>,
    loser: VolumeEnd<'_>,
    save_to: Option<PathBuf>,
) -> Result<PathBuf, String> {
    loser.note("saving this copy");
    let stamps = [winner.copy.stamp, loser.copy.stamp];
    let has_gone_back = stamps[0].is_before(stamps[1]) || stamps[1].is_before(stamps[0]);
    let step = if has_gone_back { VolumeStep::Refill } else { VolumeStep::GiveWay };
    let saved: PathBuf = loser.step(step(save_to))?;
    loser.note(&format!("saved as {}", saved.display()));
    let connected = winner.run(VolumeStep::Connect).and_then(|()| winner.wait_for_connection());
    connected.map(|()| saved).inspect_err(|_| drop(loser.run(VolumeStep::Disconnect)))
}
