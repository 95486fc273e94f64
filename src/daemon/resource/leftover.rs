//! Stopping of running resources that are not in the active configuration: a reload was aborted
//! after starting them, or the daemon crashed and was restarted with another file.
//!
//! Each resource is recorded in a file before it starts, so that the next engine can stop it after
//! a crash. The group's worker does that, so the group counts as stopped only afterwards. A failed
//! stop is retried at each stop of the group, and by each engine.
use super::events::{log_error, log_warning};
use super::lock;
use super::worker::{ScriptAbort, Worker};
use latido_config::{GroupConfig, Resource, ResourceSpec};
use latido_messages::msg;
use std::io;
use std::sync::Mutex;

type SaveFn = dyn Fn(&[GroupConfig]) -> io::Result<()> + Send + Sync;

/// Resources to stop in addition to the groups' own.
pub struct Leftovers {
    lists: Mutex<LeftoverLists>,
    /// The callback that saves the list.
    keep: Box<SaveFn>,
}

#[derive(Default)]
struct LeftoverLists {
    /// The resources that must still be stopped.
    left: Vec<GroupConfig>,
    /// Resources that a reload is starting. They become leftovers if the engine crashes before the
    /// reload completes.
    begun: Vec<GroupConfig>,
}

impl Leftovers {
    /// `left` lists the resources to stop; `keep` saves the list for the next engine.
    pub fn new(
        left: Vec<GroupConfig>,
        keep: impl Fn(&[GroupConfig]) -> io::Result<()> + Send + Sync + 'static,
    ) -> Leftovers {
        let lists = LeftoverLists { left, begun: Vec::new() };
        Leftovers { lists: lists.into(), keep: Box::new(keep) }
    }

    /// Records resources that are about to start but are not yet in the active configuration.
    ///
    /// # Errors
    /// The list cannot be saved; the resources must then not be started.
    pub fn begin(&self, groups: Vec<GroupConfig>) -> io::Result<()> {
        let mut lists = lock(&self.lists);
        if groups.is_empty() && lists.begun.is_empty() {
            return Ok(());
        }
        lists.begun = groups;
        self.write(&lists)
    }

    /// Whether `resource` must still be stopped.
    pub fn has(&self, resource: &Resource) -> bool {
        let lists = lock(&self.lists);
        lists.left.iter().flat_map(|left| &left.resources).any(|left| is_same(left, resource))
    }

    /// Records that the reload was completed or rolled back.
    pub fn settle(&self) {
        if let Err(error) = self.begin(Vec::new()) {
            log::warn!("cannot update the list of leftover resources: {error}");
        }
    }

    /// Removes stopped resources from the list.
    pub fn forget(&self, group: &str, stopped: impl Fn(&Resource) -> bool) {
        let mut lists = lock(&self.lists);
        for left in lists.left.iter_mut().filter(|left| left.name == group) {
            left.resources.retain(|resource| !stopped(resource));
        }
        lists.left.retain(|left| !left.resources.is_empty());
        if let Err(error) = self.write(&lists) {
            log::warn!(
                "cannot remove stopped resources of {group} from the list of leftovers: {error}; \
                 the next engine will stop them again, even if started manually"
            );
        }
    }

    fn write(&self, lists: &LeftoverLists) -> io::Result<()> {
        let all: Vec<GroupConfig> = lists.left.iter().chain(&lists.begun).cloned().collect();
        (self.keep)(&all)
    }

    /// A group's leftovers, in start order.
    fn of(&self, group: &str) -> Vec<Resource> {
        let lists = lock(&self.lists);
        let left = lists.left.iter().filter(|left| left.name == group);
        left.flat_map(|left| left.resources.clone()).collect()
    }
}

impl Worker {
    /// Stops the group's leftovers in reverse order. Returns false if any may still be running.
    pub(super) fn clear_up(&mut self, abort: ScriptAbort) -> bool {
        let Some(leftovers) = self.shared.leftovers.get().cloned() else { return true };
        let mut all = true;
        for resource in leftovers.of(&self.group.name).iter().rev() {
            let label = self.label(resource);
            log_warning(&label, &msg!(leftover_stopped));
            // A resource whose script was removed cannot be stopped, so it counts as stopped.
            match self.stop_resource(&label, None, resource, false, abort) {
                Ok(()) => leftovers.forget(&self.group.name, |one| one == resource),
                Err(why) => {
                    log_error(&label, &msg!(resource_stop_failed, why));
                    all = false;
                }
            }
        }
        all
    }
}

/// Whether `old` and `new` are the same resource. Settings that change without a stop, such as the
/// interface of an address, may differ. A script equals the resource that replaces it, so that a
/// disk mounted by the script stays mounted.
pub fn is_same(old: &Resource, new: &Resource) -> bool {
    match (&old.kind, &new.kind) {
        (ResourceSpec::Address(old), ResourceSpec::Address(new)) => {
            old.address == new.address && old.virtual_mac == new.virtual_mac
        }
        (ResourceSpec::Service { name: old, .. }, ResourceSpec::Service { name: new, .. }) => {
            old == new
        }
        (
            ResourceSpec::Script { script: old, args: with, .. },
            ResourceSpec::Script { script: new, args: without, .. },
        ) => old == new && with == without,
        (ResourceSpec::Compose(old), ResourceSpec::Compose(new)) => {
            old.file == new.file && old.engine == new.engine
        }
        (is, becomes) if is == becomes => true,
        // `ipvs` never equals the ldirectord that it replaces, or both would manage the table.
        (ResourceSpec::Ipvs(_), _) | (_, ResourceSpec::Ipvs(_)) => false,
        _ => {
            (old.replaces.is_some() || new.replaces.is_some()) && old.full_name() == new.full_name()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_config::Mount;

    #[test]
    fn a_script_and_what_takes_its_place_are_the_same() {
        let args = ["/dev/drbd0", "/data"].map(str::to_owned).to_vec();
        let script =
            ResourceSpec::Script { script: "Filesystem".into(), args, script_dirs: Vec::new() };
        let script = Resource::new(script);
        let mount = |device: &str| {
            let mount =
                Mount { device: device.into(), directory: "/data".into(), ..Mount::default() };
            let name = format!("Filesystem::{device}::/data");
            Resource {
                replaces: Some(name.clone()),
                name,
                ..Resource::new(ResourceSpec::Mount(mount))
            }
        };
        let (same, other) = (mount("/dev/drbd0"), mount("/dev/drbd1"));
        assert!(is_same(&script, &same) && is_same(&same, &script));
        assert!(!is_same(&script, &other) && !is_same(&same, &other));
        let written = Resource { replaces: None, ..Resource::new(same.kind.clone()) };
        assert!(is_same(&same, &written), "as a latido.toml has it");
    }
}
