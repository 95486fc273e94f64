//! `latido volume resolve`: ends a split brain, and saves the copy that is overwritten.
use super::node::VolumeStep;
use super::site::{DRY_RUN, VolumeSite, proceeds};
use crate::apply::{self, ApplyOptions};
use latido_api::volumes::{VolumeState, volumes_of};
use std::path::PathBuf;

/// Keeps the copy of the node `keep`, and returns the closing message.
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
    let (winner, loser) = (ends[kept], ends[1 - kept]);
    // Only a daemon knows it: DRBD reports a split brain as an event.
    let reports = [winner.machine.report()?, loser.machine.report()?];
    let mut seen = reports.iter().flat_map(volumes_of).filter(|volume| volume.name == *name);
    if !seen.any(|volume| volume.state == VolumeState::SplitBrain) {
        return Err(format!("{name} has no split brain: see `latido volume status`"));
    }
    let stops_group = loser.copy.status.is_primary;
    let stop = if stops_group { "stop its group, " } else { "" };
    loser.note(&format!("{stop}save this copy in a file, and overwrite it with that of {keep}"));
    if !proceeds(args)? {
        return Ok(DRY_RUN.to_owned());
    }
    if stops_group {
        loser.stop_group(args.wait)?;
    }
    let carry_out = || {
        loser.note("saving this copy");
        let saved: PathBuf = loser.step(VolumeStep::GiveWay(save_to))?;
        loser.note(&format!("saved as {}", saved.display()));
        let connected = winner.run(VolumeStep::Connect).and_then(|()| winner.wait_for_connection());
        connected.map(|()| saved).inspect_err(|_| drop(loser.run(VolumeStep::Disconnect)))
    };
    let saved = carry_out().map_err(|why| format!("{why}\nRun this command again to continue."))?;
    // An earlier attempt may have stopped it.
    winner.start_group(args.wait)?;
    winner.wait_for_sync()?;
    Ok(format!(
        "both nodes have the data of {keep}. To read the other copy, run on {}: mount -o loop {} /mnt",
        loser.machine.name,
        saved.display()
    ))
}
