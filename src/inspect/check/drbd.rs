//! The checks of this machine's DRBD resources and volumes.
use super::local_machine::HostFinding;
use latido_config::{NodeConfig, ResourceSpec};
use latido_resource::drbd::DrbdSettings;
use latido_resource::volume::VolumeRecord;

/// A warning for each volume that this node cannot attach as it is configured.
pub(super) fn volumes(config: &NodeConfig) -> Vec<HostFinding> {
    // Only root can read the records.
    let me = config.find_node(None).ok().filter(|_| rustix::process::geteuid().is_root());
    let found = me.into_iter().flat_map(|me| config.volumes_on(me)).filter_map(|(volume, _)| {
        let why = VolumeRecord::objection(volume)?;
        let (word, message) =
            (volume.paths[0].to_string_lossy(), format!("volume {}: {why}", volume.name));
        Some(HostFinding::warning(&word, message, "see docs/volumes.md"))
    });
    found.collect()
}

/// A warning for each DRBD resource of this machine whose settings can lose writes.
pub(super) fn check(config: &NodeConfig) -> Vec<HostFinding> {
    let program = std::env::current_exe().ok().filter(|path| path.exists());
    let program = program.unwrap_or_else(|| crate::PROGRAM.into());
    let resources = config.groups.iter().flat_map(|group| &group.resources);
    let found = resources.filter_map(|resource| {
        let ResourceSpec::Drbd(name) = &resource.kind else { return None };
        let why = DrbdSettings::read(name)?.flaw(config.rule)?;
        let message = format!(
            "DRBD resource {name} {why}: a node whose disk has missed writes may be promoted"
        );
        let fix = format!(
            "on every node set `protocol C;`, `fencing resource-and-stonith;` (DRBD 8.4: in \
             `disk`, DRBD 9: in `net`) and `handlers {{ fence-peer \"{} drbd fence-peer\"; }}` in \
             the resource, then run `drbdadm adjust {name}`; see docs/drbd.md",
            program.display()
        );
        Some(HostFinding::warning(name, message, fix))
    });
    found.collect()
}
