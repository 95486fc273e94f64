//! `latido volume remove`: turns a volume back into plain directories.
use super::node::VolumeStep;
use super::site::{DRY_RUN, VolumeEnd, VolumeSite, proceeds};
use crate::apply::{self, ApplyOptions};
use latido_api::volumes::{VolumeState, volumes_of};
use latido_config::remove_volume;
use latido_storage::volume::VolumeStage;
use std::path::PathBuf;

/// Where the directories come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RemovalKind {
    /// The volume was never used, so the renamed directories are current.
    Abandon,
    /// They are copied from the volume.
    Extract,
    /// An earlier run has begun to do that.
    Continue,
}

fn kind(stages: &[VolumeStage]) -> RemovalKind {
    use VolumeStage::{Empty, Filled, Filling, Removing};
    if stages.iter().any(|stage| *stage >= Removing) {
        RemovalKind::Continue
    } else if stages.iter().all(|stage| *stage <= Empty)
        || stages.iter().any(|stage| [Filling, Filled].contains(stage))
    {
        RemovalKind::Abandon
    } else {
        RemovalKind::Extract
    }
}

/// Removes a volume from both nodes and from the configuration, and returns the closing message.
///
/// # Errors
/// It was refused or has failed; the message says how to go on.
pub fn remove(args: &ApplyOptions, word: &str) -> Result<String, String> {
    let (machines, mut draft) = apply::connect_all(args)?;
    let site = VolumeSite::survey(&machines, &draft)?;
    let mut ends = site.find(word)?;
    // A node that is being filled goes last, because only its stage shows that nothing was written.
    ends.sort_by_key(|end| end.copy.stage() != Some(VolumeStage::Ready));
    let records = Vec::from_iter(ends.iter().filter_map(|end| end.copy.record.as_ref()));
    let (first, name) = (ends[0], &records[0].name);
    if records.iter().any(|it| it.stage > VolumeStage::Empty && it.secret != records[0].secret) {
        return Err(format!("the nodes have different volumes called {name}: see docs/volumes.md"));
    }
    let kind = kind(&Vec::from_iter(records.iter().map(|record| record.stage)));
    let was_used = records.iter().any(|record| record.is_replacement);
    if kind == RemovalKind::Extract || kind == RemovalKind::Abandon && was_used {
        check_extraction(site.find_pair(word)?)?;
    }
    let paths = first.copy.config.as_ref().map_or(&records[0].paths, |config| &config.paths);
    let text = remove_volume(&draft.file.text(), &paths[0]);
    draft.file.bytes = text.map_or(draft.file.bytes, String::into_bytes);
    apply::review(&machines, &draft, args)?;
    ends.iter().try_for_each(|end| end.machine.warn_if_forgotten(None, &[], paths))?;
    first.note(match kind {
        RemovalKind::Abandon => "it was never used: put the old directories back on both nodes",
        _ => "stop its group, copy its data to plain directories on both nodes, start the group",
    });
    if !proceeds(args)? {
        return Ok(DRY_RUN.to_owned());
    }
    let carry_out = || {
        match kind {
            RemovalKind::Abandon => ends.iter().try_for_each(|it| it.run(VolumeStep::Abandon))?,
            _ => extract(&ends, args.wait).map_err(|why| {
                format!("{why}\nTo keep the volume: `latido volume remove {name} --cancel`")
            })?,
        }
        apply::roll_out(&machines, &draft, args)?;
        let started = first.start_group(args.wait);
        for end in &ends {
            for path in end.step::<Vec<PathBuf>>(VolumeStep::Forget)? {
                end.note(&format!("delete {} when you no longer need it", path.display()));
            }
        }
        Ok(started)
    };
    carry_out()
        .map_err(|why: String| format!("{why}\nRun this command again to continue."))?
        .map_err(|why| format!("{name} is removed, but its group has not started: {why}"))?;
    Ok(format!("{name} is removed. Each node has its own directory, and NOTHING replicates it"))
}

/// Puts a volume whose removal is unfinished back into use, and returns the closing message.
///
/// # Errors
/// It was refused or has failed.
pub fn cancel_removal(args: &ApplyOptions, word: &str) -> Result<String, String> {
    let (machines, draft) = apply::connect_all(args)?;
    let site = VolumeSite::survey(&machines, &draft)?;
    let mut ends = site.find(word)?;
    // Too late once both nodes have plain directories: the group may have written to them.
    let is_copying = |end: &VolumeEnd<'_>| end.copy.stage() == Some(VolumeStage::Removing);
    if !ends.iter().any(is_copying) {
        return Err(format!("the removal of {word} has not begun, or can only be finished"));
    }
    ends.sort_by_key(is_copying);
    ends[0].note("attach it again, and start its group");
    if !proceeds(args)? {
        return Ok(DRY_RUN.to_owned());
    }
    ends.iter().try_for_each(|end| end.run(VolumeStep::Revive))?;
    ends[0].start_group(args.wait).map(|()| format!("{word} is in use again"))
}

fn check_extraction(ends: [VolumeEnd<'_>; 2]) -> Result<(), String> {
    let name = &ends[0].copy.name;
    let reports = [ends[0].machine.report()?, ends[1].machine.report()?];
    let seen = || reports.iter().flat_map(volumes_of).filter(|volume| volume.name == *name);
    if seen().any(|volume| volume.state != VolumeState::InSync) {
        return Err(format!("{name} is not in sync: see `latido volume status`"));
    }
    let used = seen().find_map(|volume| volume.size_bytes?.checked_sub(volume.free_bytes?));
    ends.iter()
        .try_for_each(|end| end.run(VolumeStep::CheckRoom(used.unwrap_or(end.copy.capacity))))
}

fn extract(ends: &[VolumeEnd<'_>], seconds: u32) -> Result<(), String> {
    ends[0].stop_group(seconds)?;
    // Synchronise first: a copy that is still usable may have changed since an earlier run.
    if ends.iter().any(|end| end.copy.stage().is_some_and(VolumeStage::is_usable)) {
        // Connect it here: no daemon does so for a volume that is no longer configured.
        ends.iter().try_for_each(|end| end.run(VolumeStep::Connect))?;
        ends[0].wait_for_sync()?;
    }
    ends.iter().try_for_each(|end| end.run(VolumeStep::Retire))?;
    ends.iter().try_for_each(|end| {
        end.note("copying the files");
        end.run(VolumeStep::Extract)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use RemovalKind::{Abandon, Continue, Extract};
    use VolumeStage::*;

    #[test]
    fn the_old_directories_return_only_if_the_volume_was_never_used() {
        let cases: [(&[VolumeStage], _); 8] = [
            (&[Allocating], Abandon),
            (&[Filling, Empty], Abandon),
            (&[Ready, Filled], Abandon),
            (&[Ready, Starting], Extract),
            (&[Ready, Empty], Extract),
            (&[Ready], Extract),
            (&[Ready, Removing], Continue),
            (&[Removed], Continue),
        ];
        for (stages, expected) in cases {
            assert_eq!(kind(stages), expected, "{stages:?}");
        }
    }
}
