//! Stopping of resources that run here although no configuration in force names them: a reload was
//! broken off after it had started something new, or the whole daemon has died and was started with
//! another file.
//!
//! A file lists it before it is started, so that it is not forgotten when the daemon dies; the next
//! engine stops it. The group's own worker does that, so that the group counts as stopped here only
//! afterwards. What does not stop is tried again with each stop of the group, and by each engine.
use super::events::{log_error, log_warning};
use super::lock;
use super::worker::{ScriptAbort, Worker};
use latido_config::{GroupConfig, Resource, ResourceSpec};
use latido_messages::msg;
use std::io;
use std::sync::Mutex;

type SaveFn = dyn Fn(&[GroupConfig]) -> io::Result<()> + Send + Sync;

/// What is to be stopped besides the groups' own resources.
pub struct Leftovers {
    lists: Mutex<LeftoverLists>,
    /// Writes it down.
    keep: Box<SaveFn>,
}

#[derive(Default)]
struct LeftoverLists {
    /// To be stopped.
    left: Vec<GroupConfig>,
    /// What a reload is starting: it is left behind if the engine dies before that is in force.
    begun: Vec<GroupConfig>,
}

impl Leftovers {
    /// `left` is to be stopped; `keep` notes what the next engine must know.
    pub fn new(
        left: Vec<GroupConfig>,
        keep: impl Fn(&[GroupConfig]) -> io::Result<()> + Send + Sync + 'static,
    ) -> Leftovers {
        let lists = LeftoverLists { left, begun: Vec::new() };
        Leftovers { lists: lists.into(), keep: Box::new(keep) }
    }

    /// Notes what is about to be started although no configuration in force has it yet.
    ///
    /// # Errors
    /// It cannot be written down: then it must not be started.
    pub fn begin(&self, groups: Vec<GroupConfig>) -> io::Result<()> {
        let mut lists = lock(&self.lists);
        if groups.is_empty() && lists.begun.is_empty() {
            return Ok(());
        }
        lists.begun = groups;
        self.write(&lists)
    }

    /// Whether this is still to be stopped.
    pub fn has(&self, resource: &Resource) -> bool {
        let lists = lock(&self.lists);
        lists.left.iter().flat_map(|left| &left.resources).any(|left| is_same(left, resource))
    }

    /// What was begun is in force now, or was taken back.
    pub fn settle(&self) {
        if let Err(error) = self.begin(Vec::new()) {
            log::warn!("what runs here cannot be noted anew: {error}");
        }
    }

    /// It is stopped.
    pub fn forget(&self, group: &str, stopped: impl Fn(&Resource) -> bool) {
        let mut lists = lock(&self.lists);
        for left in lists.left.iter_mut().filter(|left| left.name == group) {
            left.resources.retain(|resource| !stopped(resource));
        }
        lists.left.retain(|left| !left.resources.is_empty());
        if let Err(error) = self.write(&lists) {
            log::warn!(
                "what was stopped of {group} cannot be taken off the list of leftovers: {error}; \
                 the next engine stops it once more, even if somebody has started it by hand"
            );
        }
    }

    fn write(&self, lists: &LeftoverLists) -> io::Result<()> {
        let all: Vec<GroupConfig> = lists.left.iter().chain(&lists.begun).cloned().collect();
        (self.keep)(&all)
    }

    /// What is left of a group, in the order of its start.
    fn of(&self, group: &str) -> Vec<Resource> {
        let lists = lock(&self.lists);
        let left = lists.left.iter().filter(|left| left.name == group);
        left.flat_map(|left| left.resources.clone()).collect()
    }
}

impl Worker {
    /// Stops what is left of the group, last first; false: some of it may still run.
    pub(super) fn clear_up(&mut self, abort: ScriptAbort) -> bool {
        let Some(leftovers) = self.shared.leftovers.get().cloned() else { return true };
        let mut all = true;
        for resource in leftovers.of(&self.group.name).iter().rev() {
            let label = self.label(resource);
            log_warning(&label, &msg!(leftover_stopped));
            // What has no script any more cannot be stopped by it.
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

/// Whether `old` and `new` are the same resource. Their other settings, such as the interface of an
/// address, may differ: those are changed without a stop. A script is the same as what takes its
/// place: a disk that the one has mounted is not unmounted for the other.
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
        (is, becomes) if is == becomes => true,
        _ => (old.replaces.is_some() || new.replaces.is_some()) && old.name == new.name,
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
