//! The guard that keeps a configuration and this node's volumes in step. Otherwise a service would
//! start on an empty directory, or not at all.
use super::ProposedChange;
use crate::{Finding, FindingLevel};
use latido_config::NodeConfig;
use latido_messages::msg;
use latido_storage::volume::VolumeRecord;

pub(super) fn guard(change: &ProposedChange<'_>) -> Vec<Finding> {
    // Only root can read the records.
    if !rustix::process::geteuid().is_root() {
        return Vec::new();
    }
    let mut found = volume_objections(change.new.config, change.new.node);
    // A daemon that runs with such a file can also be restarted and upgraded with it.
    let known = change.old.map(|old| volume_objections(old.config, old.node)).unwrap_or_default();
    for one in &mut found {
        one.is_error &= known.iter().all(|known| known.what != one.what);
    }
    found
}

/// The volumes with data that a configuration takes from this node, and those that the node cannot
/// attach as they are configured.
fn volume_objections(config: &NodeConfig, node: usize) -> Vec<Finding> {
    let refusal = |what| Finding::new(FindingLevel::Refusal, what, msg!(guard_volume_fix));
    let is_dropped = |name: &String| {
        config.volumes_on(node).all(|(volume, _)| volume.name != *name)
            && VolumeRecord::usable(name).is_ok()
    };
    let dropped = VolumeRecord::names().into_iter().filter(is_dropped);
    let dropped =
        dropped.map(|name| Finding { is_error: true, ..refusal(msg!(guard_volume_dropped, name)) });
    let unusable = config.volumes_on(node).filter_map(|(volume, _)| {
        let what = msg!(guard_volume, name = volume.name, why = VolumeRecord::objection(volume)?);
        // A file that only awaits `volume create` or `volume grow` has no error.
        let is_error = VolumeRecord::usable(&volume.name).is_ok_and(|it| !it.matches(volume));
        Some(Finding { is_error, ..refusal(what).at(volume.paths[0].to_string_lossy()) })
    });
    dropped.chain(unusable).collect()
}
