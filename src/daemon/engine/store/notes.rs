//! Files that the engine writes to the runtime directory for its supervisor and for commands.
use crate::supervisor;
use latido_config::NodeConfig;
use latido_core::id::{GroupId, GroupSet};
use latido_node::run_dir::{self, RuntimeDir};

/// Records for `latido stop` which groups may still run here.
pub(crate) fn record_not_stopped(
    runtime: &RuntimeDir,
    config: &NodeConfig,
    groups: (GroupSet, GroupSet),
) {
    let (abandoned, blocked) = groups;
    let name = |group: GroupId| config.groups.get(group.index()).map(|group| group.name.as_str());
    let mut lines = Vec::new();
    for name in abandoned.iter().filter_map(name) {
        lines.push(format!(
            "group {name} could not be stopped here and was released anyway: it may run on two \
             nodes"
        ));
    }
    for name in blocked.iter().filter_map(name) {
        lines.push(format!("group {name} could not be stopped here and is blocked"));
    }
    if let Err(error) = runtime.note_not_stopped(&lines) {
        log::warn!("cannot record the failed stops for `latido stop`: {error}");
    }
}

/// The resources that the supervisor stops if the engine cannot.
pub(crate) struct OwnedResources {
    addresses: Vec<run_dir::NotedAddress>,
    services: Vec<run_dir::NotedService>,
}

impl OwnedResources {
    pub(crate) fn of(config: &NodeConfig) -> OwnedResources {
        OwnedResources {
            addresses: supervisor::addresses(config),
            services: supervisor::services(config),
        }
    }
}

/// Writes the files that commands and the supervisor read. The supervisor uses them to remove the
/// addresses if the engine cannot restart, and to kill services if the engine hangs. Returns
/// failures as warnings.
pub(crate) fn note(
    runtime: &RuntimeDir,
    owned: &OwnedResources,
    supervisor: Option<u32>,
) -> Vec<String> {
    let mut warnings = Vec::new();
    if let Err(error) = runtime.note_addresses(&owned.addresses) {
        let lost = "they will remain here if the engine cannot restart";
        warnings.push(format!("cannot record the addresses ({error}): {lost}"));
    }
    if let Err(error) = runtime.note_services(&owned.services) {
        let lost = "if the engine hangs, they keep running after their lease expires";
        warnings.push(format!("cannot record the services ({error}): {lost}"));
    }
    if let Some(pid) = supervisor
        && let Err(error) = runtime.note_supervisor(pid)
    {
        let lost = "`latido stop` finds only a running engine";
        warnings.push(format!("cannot record the supervisor's PID ({error}): {lost}"));
    }
    warnings
}
