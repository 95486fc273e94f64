//! The processes of a Compose file's containers, found without the container engine.
//!
//! Containers that Latido starts run in one slice from the beginning. Manually started ones are
//! found by their IDs, which each status query records in the runtime directory.
use super::container::{Container, StartedContainer};
use latido_config::{Compose, Durability, StateFile, name_hash};
use latido_driver::{ActionDeadline, NativeResult};
use latido_messages::{Message, msg};
use latido_platform::process_list::{control_group, pids};
use latido_platform::process_tree::Family;
use latido_platform::systemd;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

const PREFIX: &str = "system-latido_compose_";
/// The length of a container's ID.
const ID_LEN: usize = 64;
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The control groups of one `compose` resource, and its records in the runtime directory.
pub(crate) struct ContainerSlice {
    name: String,
    records: PathBuf,
}

/// The parent control group of the containers. Under systemd it is also a unit.
pub(crate) fn slice_name(compose: &Compose) -> String {
    format!("{PREFIX}{:08x}.slice", name_hash(&compose.identity()))
}

impl ContainerSlice {
    pub(crate) fn of(compose: &Compose, runtime: &Path) -> ContainerSlice {
        ContainerSlice::new(slice_name(compose), runtime)
    }

    /// `None` if `unit` is not the slice of a `compose` resource.
    pub(crate) fn named(unit: &str, runtime: &Path) -> Option<ContainerSlice> {
        unit.starts_with(PREFIX).then(|| ContainerSlice::new(unit.to_owned(), runtime))
    }

    fn new(name: String, runtime: &Path) -> ContainerSlice {
        ContainerSlice { records: runtime.join("containers").join(&name), name }
    }

    /// The processes of each running container.
    pub(crate) fn families(&self) -> Vec<Family> {
        let all = self.control_groups().into_iter().filter_map(|path| Family::at(&path));
        all.collect()
    }

    /// The control group of each running container. Its path depends on the container engine's
    /// settings.
    pub(super) fn control_groups(&self) -> BTreeSet<String> {
        let ids = self.record("ids").load().unwrap_or_default();
        let ids: Vec<&str> = ids.lines().filter(|id| id.len() == ID_LEN).collect();
        let of_process = |pid| container_group(&control_group(pid)?, &self.name, &ids);
        let mut found: BTreeSet<String> = pids().filter_map(of_process).collect();
        // Skip control groups with only zombies, which a hung container engine may leave.
        found.retain(|path| Family::at(path).is_some_and(|family| !family.is_empty()));
        found
    }

    /// Waits until no process is left. Returns false after `limit`.
    pub(super) fn empties_within(&self, limit: Duration) -> bool {
        let end = ActionDeadline::within(limit);
        while !self.control_groups().is_empty() {
            if end.left().is_zero() {
                return false;
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        true
    }

    /// Records the containers' IDs. A failure is only printed, because it must not prevent a stop.
    pub(super) fn note_containers(&self, all: &[Container]) {
        if let Err(why) = self.write("ids", all.iter().map(|it| it.id.clone() + "\n").collect()) {
            println!("{why}");
        }
    }

    pub(super) fn note_started(&self, all: &[StartedContainer]) -> NativeResult {
        self.write("started", serde_json::to_string(all).unwrap_or_default()).map(drop)
    }

    /// The containers of the last start since the boot.
    pub(super) fn started(&self) -> Vec<StartedContainer> {
        let record = self.record("started").load().unwrap_or_default();
        serde_json::from_slice(record.as_bytes()).unwrap_or_default()
    }

    /// Keeps systemd from stopping the slice as soon as a shutdown begins. The containers would end
    /// before the resources that use them. A failure is only printed.
    pub(super) fn hold_at_shutdown(&self) {
        const UNIT: &str =
            "[Unit]\nDescription=Containers that Latido runs\nDefaultDependencies=no\n";
        let file = Path::new(systemd::BOOTED_DIR).join(&self.name);
        if systemd::is_running()
            && !file.exists()
            && let Err(error) = fs::write(&file, UNIT)
        {
            println!("{}", msg!(compose_file_error, file, error));
        }
    }

    /// Writes the Compose file with Latido's overrides, and returns its path.
    pub(super) fn write_overrides(
        &self,
        overrides: &serde_json::Value,
    ) -> Result<PathBuf, Message> {
        self.write("overrides.yaml", format!("{overrides:#}"))
    }

    fn record(&self, name: &str) -> StateFile<String> {
        StateFile::text(self.records.join(name), 0o600, Durability::Process).creating_directory()
    }

    fn write(&self, name: &str, text: String) -> Result<PathBuf, Message> {
        let (record, file) = (self.record(name), self.records.join(name));
        if record.load().unwrap_or_default() != text {
            record.write(&text).map_err(|error| msg!(compose_file_error, file, error))?;
        }
        Ok(file)
    }
}

/// The part of `path` that is the control group of a container below `slice` or with one of `ids`.
pub(super) fn container_group(path: &str, slice: &str, ids: &[&str]) -> Option<String> {
    let parts: Vec<&str> = path.split('/').collect();
    let is_container = |pair: &[&str]| {
        let id = pair[1].trim_start_matches("docker-").trim_start_matches("libpod-");
        // Exclude Podman's monitor, conmon: it must survive to record the exit.
        !id.starts_with("conmon")
            && (pair[0] == slice || ids.contains(&id.trim_end_matches(".scope")))
    };
    Some(parts[..parts.windows(2).position(is_container)? + 2].join("/"))
}
