//! The record of resources that have run on this machine and were not stopped since.
//!
//! An unknown status counts as "stopped" only for resources without this record. A node that lacks
//! an agent's tools must be able to release a group, unless the tools disappeared while the
//! resource ran. The record is an empty file in the runtime directory, so it survives engine and
//! daemon restarts.
use super::events::log_warning;
use super::native::{MountContext, Native};
use super::preflight::family_name;
use super::script::ScriptKind;
use super::worker::Worker;
use latido_config::{Resource, ResourceSpec};
use latido_messages::{Message, msg};
use std::fs;
use std::path::{Path, PathBuf};

const DIRECTORY: &str = "ran";

impl Worker {
    pub(super) fn runtime_dir(&self) -> Option<&Path> {
        self.shared.outputs.get()?.parent()
    }

    fn ran_file(&self, resource: &Resource) -> Option<PathBuf> {
        Some(self.runtime_dir()?.join(DIRECTORY).join(family_name(resource)))
    }

    /// Whether `resource` has run on this node since boot without a successful stop afterwards.
    pub(super) fn has_run(&self, resource: &Resource) -> bool {
        self.ran_file(resource).is_some_and(|file| file.exists())
    }

    /// Records that `resource` is running, or that it is definitely stopped.
    pub(super) fn note_running(&self, resource: &Resource, runs: bool) {
        let Some(file) = self.ran_file(resource).filter(|file| file.exists() != runs) else {
            return;
        };
        let done = match (runs, file.parent()) {
            (true, Some(dir)) => fs::create_dir_all(dir).and_then(|()| fs::write(&file, "")),
            _ => fs::remove_file(&file),
        };
        if let Err(error) = done {
            log_warning(&self.label(resource), &msg!(resource_marker_failed, file, error));
        }
    }

    /// The program of a resource, including the context for a mount.
    pub(super) fn program(&self, resource: &Resource) -> Result<ScriptKind, Message> {
        let mut program = ScriptKind::locate(&resource.kind)?;
        if let ScriptKind::Native(Native { spec: ResourceSpec::Mount(_), context }) = &mut program {
            let before = self.group.resources.iter().take_while(|one| one.kind != resource.kind);
            let before = before.filter_map(|one| match &one.kind {
                ResourceSpec::Mount(mount) => Some(mount.directory.clone()),
                _ => None,
            });
            *context = MountContext { before: before.collect(), ran: self.has_run(resource) };
        }
        Ok(program)
    }
}
