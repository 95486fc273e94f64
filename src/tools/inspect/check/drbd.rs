//! The checks of this machine's DRBD resources.
use crate::Finding;
use latido_config::{NodeConfig, ResourceSpec};
use latido_storage::drbd::DrbdSettings;

/// A warning for each DRBD resource of this machine whose settings can lose writes.
pub(super) fn check(config: &NodeConfig) -> Vec<Finding> {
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
        Some(Finding::warning(name, message, fix))
    });
    found.collect()
}
