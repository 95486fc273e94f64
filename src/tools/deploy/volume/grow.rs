//! `latido volume grow`: enlarges a volume while it is in use.
use super::node::VolumeStep;
use super::site::{DRY_RUN, VolumeSite, proceeds};
use crate::apply::{self, ApplyOptions};
use latido_api::volumes::VolumeState;
use latido_config::{VolumeBacking, VolumeSize, resize_volume};

/// Grows a volume to `size`, or to that of its devices, and returns the closing message.
///
/// # Errors
/// It was refused or has failed; the message says how to go on.
pub fn grow(args: &ApplyOptions, word: &str, size: Option<VolumeSize>) -> Result<String, String> {
    let (machines, mut draft) = apply::connect_all(args)?;
    let site = VolumeSite::survey(&machines, &draft)?;
    let ends = site.find_pair(word)?;
    let name = &ends[0].copy.name;
    let owner = ends.iter().find(|end| end.copy.status.is_primary);
    let owner = owner.ok_or_else(|| format!("{name} grows only while in use: start its group"))?;
    if owner.copy.status.state != VolumeState::InSync {
        return Err(format!("{name} is not in sync: see `latido volume status`"));
    }
    for (end, record) in ends.iter().filter_map(|end| Some((end, end.copy.record.as_ref()?))) {
        match (&record.backing, size) {
            (VolumeBacking::Device(_), None) => {}
            (VolumeBacking::Device(_), Some(_)) => {
                return Err(format!("{name} is on devices: enlarge both, and give no SIZE"));
            }
            (VolumeBacking::File { size: now, .. }, Some(size)) if size >= *now => {
                end.run(VolumeStep::CheckGrowth(size))?;
                let text = resize_volume(&draft.file.text(), &record.paths[0], size);
                draft.file.bytes = text.map_or(draft.file.bytes, String::into_bytes);
            }
            (VolumeBacking::File { size: now, .. }, _) => {
                return Err(format!("{name} has {now} and cannot shrink: give a larger SIZE"));
            }
        }
    }
    apply::review(&machines, &draft, args)?;
    let target = size.map_or("the size of the smaller device".to_owned(), |it| it.to_string());
    owner.note(&format!("grow it to {target}; its group keeps running"));
    if !proceeds(args)? {
        return Ok(DRY_RUN.to_owned());
    }
    let carry_out = || {
        if let Some(size) = size {
            ends.iter().try_for_each(|end| end.run(VolumeStep::Enlarge(size)))?;
        }
        owner.run(VolumeStep::Resize)?;
        apply::roll_out(&machines, &draft, args)
    };
    carry_out().map_err(|why| format!("{why}\nRun this command again to continue."))?;
    owner.wait_for_sync()?;
    Ok(format!("{name} has {target} now"))
}
