//! The part of a kind of resource that needs no state: its actions, and what it needs to run.
use crate::{ActionDeadline, EarlierResources, Inspection, KindSensor, KindSensors};
use crate::{NativeAction, NativeState, Readiness, SensorContext};
use latido_api::protocol::{ControlReply, ControlRequest};
use latido_config::{NodeConfig, ResourceSpec};
use latido_messages::Message;
use latido_platform::process_tree::Family;
use serde_json::value::RawValue;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// A kind of resource that has threads or processes of its own.
pub trait KindDriver: Sync {
    /// Its name in reports.
    fn word(&self) -> &'static str;

    /// Whether a resource is of this kind.
    fn has(&self, spec: &ResourceSpec) -> bool;

    /// Runs an action, in a process of its own. The state matters only for a status.
    ///
    /// # Errors
    /// Why it has failed, with the fix.
    fn act(
        &self,
        action: NativeAction,
        _spec: &ResourceSpec,
        _limit: ActionDeadline,
    ) -> Result<NativeState, Message> {
        Err(format!("{} has no action {action:?}", self.word()).into())
    }

    /// Looks for what would keep a resource from starting here. Changes nothing.
    ///
    /// # Errors
    /// The first obstacle.
    fn readiness(&self, _: &ResourceSpec, _: &EarlierResources, _: Inspection) -> Readiness {
        Ok(())
    }

    /// The files that define a resource. A node counts as untried when one has changed.
    fn files(&self, _spec: &ResourceSpec) -> Vec<PathBuf> {
        Vec::new()
    }

    /// Whether its resources hold data, which a new release of an application could migrate.
    fn holds_data(&self) -> bool {
        false
    }

    /// The TCP ports whose connections survive a takeover, so that their clients are not woken.
    fn surviving_ports(&self, _config: &NodeConfig) -> Vec<SocketAddr> {
        Vec::new()
    }

    /// The systemd service without which a resource does not run.
    fn required_unit(&self, _spec: &ResourceSpec) -> Option<&'static str> {
        None
    }

    /// The unit that contains a resource's processes, if it has any. Its status is then exact.
    fn unit(&self, _spec: &ResourceSpec) -> Option<String> {
        None
    }

    /// The processes in such a unit. `None` if the unit is not one of this kind's.
    fn processes(&self, _unit: &str, _runtime: &Path) -> Option<Vec<Family>> {
        None
    }

    /// Records what keepalived or Heartbeat has set up as this daemon's own, in `latido adopt`.
    ///
    /// # Errors
    /// It cannot be read or recorded.
    fn adopt(&self, _config: &NodeConfig, _runtime: &Path) -> io::Result<()> {
        Ok(())
    }

    /// Starts its threads, if the configuration needs any. Called before the first claim.
    ///
    /// # Errors
    /// A thread or a descriptor cannot be created.
    fn start_sensor(&self, _cx: &SensorContext<'_>) -> io::Result<Option<Arc<dyn KindSensor>>> {
        Ok(None)
    }

    /// Whether its sensor sets this condition, so that nobody else may.
    fn sets_condition(&self, _name: &str) -> bool {
        false
    }

    /// Answers a request on the control socket. `None` if the request is not for this kind.
    fn answer(&self, _request: &ControlRequest, _sensors: &KindSensors) -> Option<Box<RawValue>> {
        None
    }

    /// Checks a reload on the node with the index `me`.
    ///
    /// # Errors
    /// The refusal.
    #[allow(clippy::result_large_err)]
    fn check_reload(
        &self,
        (_old, _new, _me): (&NodeConfig, &NodeConfig, usize),
        _sensors: &KindSensors,
    ) -> Result<(), ControlReply> {
        Ok(())
    }

    /// Runs one of its helper processes, `latido ROLE`. `None` if it has none of this name.
    fn run_helper(&self, _role: &str) -> Option<u8> {
        None
    }

    /// Removes what must not outlive the daemon. Also called after the engine has died.
    fn release(&self, _runtime: &Path) {}

    /// The last step of an orderly shutdown.
    fn shut_down(&self, _config: &NodeConfig) {}
}
