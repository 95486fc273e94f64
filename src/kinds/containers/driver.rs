//! The `compose` resource as a kind.
use crate::compose::{self, ContainerSlice};
use crate::sensor;
use latido_config::{Compose, ResourceSpec};
use latido_driver::{
    ActionDeadline, KindDriver, KindSensor, NativeAction, NativeState, SensorContext,
};
use latido_messages::Message;
use latido_platform::process_tree::Family;
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub(crate) const WORD: &str = "compose";

/// The driver of `compose` resources. Their readiness is the sensor's matter.
pub struct ContainerDriver;

fn compose_of(spec: &ResourceSpec) -> Option<&Compose> {
    match spec {
        ResourceSpec::Compose(compose) => Some(compose),
        _ => None,
    }
}

impl KindDriver for ContainerDriver {
    fn word(&self) -> &'static str {
        WORD
    }

    fn has(&self, spec: &ResourceSpec) -> bool {
        compose_of(spec).is_some()
    }

    fn act(
        &self,
        action: NativeAction,
        spec: &ResourceSpec,
        limit: ActionDeadline,
    ) -> Result<NativeState, Message> {
        let it = compose_of(spec).ok_or("the resource has no Compose file")?;
        match action {
            NativeAction::Start => compose::start(it, limit).map(|()| NativeState::Running),
            NativeAction::Stop => compose::stop(it, limit).map(|()| NativeState::Stopped),
            NativeAction::Validate => compose::validate(it, limit).map(|()| NativeState::Running),
            NativeAction::Status => compose::status(it, limit),
        }
    }

    fn files(&self, spec: &ResourceSpec) -> Vec<PathBuf> {
        let files = |it: &Compose| vec![it.file.clone(), it.file.with_file_name(".env")];
        compose_of(spec).map(files).unwrap_or_default()
    }

    fn required_unit(&self, spec: &ResourceSpec) -> Option<&'static str> {
        compose::daemon_unit(compose_of(spec)?)
    }

    fn unit(&self, spec: &ResourceSpec) -> Option<String> {
        compose_of(spec).map(compose::slice_name)
    }

    fn processes(&self, unit: &str, runtime: &Path) -> Option<Vec<Family>> {
        ContainerSlice::named(unit, runtime).map(|slice| slice.families())
    }

    fn start_sensor(&self, cx: &SensorContext<'_>) -> std::io::Result<Option<Arc<dyn KindSensor>>> {
        Ok(Some(Arc::new(sensor::start(cx)?)))
    }
}
