//! The `drbd` resource as a kind. A volume is such a resource, followed by a mount.
use crate::{drbd, sensor, volume};
use latido_config::{NodeConfig, ResourceSpec};
use latido_driver::machine::{is_installed, module};
use latido_driver::{ActionDeadline, EarlierResources, Inspection, KindDriver, KindSensor};
use latido_driver::{NativeAction, NativeState, Readiness, SensorContext};
use latido_messages::{Message, msg};
use std::path::Path;
use std::sync::Arc;

/// The driver of DRBD resources and volumes.
pub struct StorageDriver;

fn name_of(spec: &ResourceSpec) -> Option<&str> {
    match spec {
        ResourceSpec::Drbd(name) => Some(name),
        _ => None,
    }
}

impl KindDriver for StorageDriver {
    fn word(&self) -> &'static str {
        "drbd"
    }

    fn has(&self, spec: &ResourceSpec) -> bool {
        name_of(spec).is_some()
    }

    fn act(
        &self,
        action: NativeAction,
        spec: &ResourceSpec,
        limit: ActionDeadline,
    ) -> Result<NativeState, Message> {
        let name = name_of(spec).ok_or("the resource has no name")?;
        match action {
            NativeAction::Start => drbd::start(name, limit).map(|()| NativeState::Running),
            NativeAction::Stop => drbd::stop(name, limit).map(|()| NativeState::Stopped),
            NativeAction::Status | NativeAction::Validate => drbd::status(name, limit),
        }
    }

    fn readiness(
        &self,
        spec: &ResourceSpec,
        earlier: &EarlierResources,
        how: Inspection,
    ) -> Readiness {
        match name_of(spec) {
            // For a volume, check only the software; its keeper process reports everything else.
            Some(name) if how == Inspection::Programs && earlier.has_volume(name) => {
                volume::missing_software().map_or(Ok(()), Err)
            }
            Some(name) => disk_readiness(name, how),
            None => Ok(()),
        }
    }

    fn holds_data(&self) -> bool {
        true
    }

    fn start_sensor(&self, cx: &SensorContext<'_>) -> std::io::Result<Option<Arc<dyn KindSensor>>> {
        Ok(sensor::start(cx)?.map(|sensor| Arc::new(sensor) as _))
    }

    fn sets_condition(&self, name: &str) -> bool {
        name.starts_with("drbd:")
    }

    fn run_helper(&self, role: &str) -> Option<u8> {
        let outcome = (role == "volume-keeper").then(volume::run_keeper)?;
        Some(u8::from(outcome.map_err(|error| println!("{error}")).is_err()))
    }

    fn shut_down(&self, config: &NodeConfig) {
        volume::shut_down(&config.volumes);
    }
}

fn disk_readiness(name: &str, how: Inspection) -> Readiness {
    if !is_installed("drbdadm") {
        let missing = msg!(drbd_no_program, program = "drbdadm");
        return if how == Inspection::Files { Err(missing) } else { Ok(()) };
    }
    // Check only a resource that is down; the condition `drbd:NAME` covers one that is up.
    let is_down = || drbd::picture().is_ok_and(|state| state.of(name).is_none());
    if how == Inspection::Files || !rustix::process::geteuid().is_root() || !is_down() {
        return Ok(());
    }
    if !drbd::is_loaded() {
        module("drbd", "")?;
    }
    let disks = drbd::run("drbdadm", &["sh-ll-dev", name]);
    let disks = disks.map_err(|why| msg!(standby_drbd_undefined, name, why))?;
    match disks.lines().find(|disk| disk.starts_with('/') && !Path::new(disk).exists()) {
        Some(name) => Err(msg!(mount_no_device, name)),
        None => Ok(()),
    }
}
