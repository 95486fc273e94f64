//! The engine's notes in the runtime directory for its supervisor and for the commands.
use crate::supervisor;
use latido_config::NodeConfig;
use latido_core::id::{GroupId, GroupSet};
use latido_node::run_dir::{self, RuntimeDir};

/// Leaves word for `latido stop` of what may still run here.
pub(super) fn tell_not_stopped(
    runtime: &RuntimeDir,
    config: &NodeConfig,
    groups: (GroupSet, GroupSet),
) {
    let (abandoned, blocked) = groups;
    let name = |group: GroupId| config.groups.get(group.index()).map(|group| group.name.as_str());
    let mut lines = Vec::new();
    for name in abandoned.iter().filter_map(name) {
        lines.push(format!(
            "group {name} could not be stopped here and was released all the same: it may run twice"
        ));
    }
    for name in blocked.iter().filter_map(name) {
        lines.push(format!("group {name} could not be stopped here and is blocked"));
    }
    if let Err(error) = runtime.note_not_stopped(&lines) {
        log::warn!("what could not be stopped is not noted for `latido stop`: {error}");
    }
}

/// What the supervisor ends in the engine's place.
pub(super) struct OwnedResources {
    addresses: Vec<run_dir::NotedAddress>,
    services: Vec<run_dir::NotedService>,
}

impl OwnedResources {
    pub(super) fn of(config: &NodeConfig) -> OwnedResources {
        OwnedResources {
            addresses: supervisor::addresses(config),
            services: supervisor::services(config),
        }
    }
}

/// Notes for the supervisor (which removes the addresses if the engine cannot be started again, and
/// ends services if it hangs) and for the commands. Returns what could not be noted: nothing to end
/// for.
pub(super) fn note(
    runtime: &RuntimeDir,
    owned: &OwnedResources,
    supervisor: Option<u32>,
) -> Vec<String> {
    let mut warnings = Vec::new();
    if let Err(error) = runtime.note_addresses(&owned.addresses) {
        let lost = "if the engine dies for good, its addresses stay here";
        warnings.push(format!("the addresses are not noted ({error}): {lost}"));
    }
    if let Err(error) = runtime.note_services(&owned.services) {
        let lost = "if the engine hangs, its services go on when their lease is over";
        warnings.push(format!("the services are not noted ({error}): {lost}"));
    }
    if let Some(pid) = supervisor
        && let Err(error) = runtime.note_supervisor(pid)
    {
        let lost = "`latido stop` finds only a running engine";
        warnings.push(format!("the supervisor is not noted ({error}): {lost}"));
    }
    warnings
}
