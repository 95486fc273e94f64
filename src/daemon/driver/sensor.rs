//! The part of a kind of resource that lives as long as the engine, and what it may use.
use crate::state::{Conditions, Defects, EngineHandle, Observations, ResourceTable, SensorEvent};
use latido_api::checks::ChecksReport;
use latido_api::problems::NodeProblem;
use latido_api::protocol::{ControlReply, Order};
use latido_api::{Level, report::Report};
use latido_config::{ClusterKeys, NodeConfig, Resource};
use latido_core::Cluster;
use latido_core::id::GroupId;
use latido_messages::Message;
use latido_platform::mailbox::Sender;
use std::any::Any;
use std::fmt;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

/// The daemon's log, for lines that are no events.
#[derive(Clone)]
pub struct NodeLog(pub Arc<dyn Fn(Level, String) + Send + Sync>);

impl NodeLog {
    /// Logs a line.
    pub fn say(&self, level: Level, text: impl Into<String>) {
        (self.0)(level, text.into());
    }
}

/// What a sensor is started with.
pub struct SensorContext<'a> {
    /// The active configuration. A reload that changes it restarts the engine.
    pub config: &'a NodeConfig,
    /// Reads the keys in force, which a reload changes without a restart. It may block.
    pub current_keys: Arc<dyn Fn() -> Option<ClusterKeys> + Send + Sync>,
    /// This node's index in it.
    pub me: usize,
    /// The runtime directory.
    pub runtime: &'a Path,
    /// The state directory.
    pub state_dir: &'a Path,
    /// This is the daemon's first engine, so nothing runs here yet.
    pub is_first: bool,
    /// The way to the core.
    pub events: &'a Sender<SensorEvent>,
    /// The way to the status.
    pub engine: &'a EngineHandle,
    /// The facts about this node that groups can need.
    pub conditions: &'a Conditions,
    /// The problems of this node.
    pub defects: &'a Defects,
    /// The readiness of each group.
    pub observations: &'a Observations,
    /// The state of each resource.
    pub resources: &'a ResourceTable,
    /// The log.
    pub log: NodeLog,
    /// Makes a group's worker look at its resources again.
    pub wake_worker: Arc<dyn Fn(GroupId) + Send + Sync>,
    /// The command lines of a service, script or program, with the scripts that they run.
    pub commands_of: fn(&Resource) -> String,
}

/// What the sensors know about one group on this node.
#[derive(Debug, Default)]
pub struct KindFindings {
    /// Warnings that do not count as problems.
    pub warnings: Vec<Message>,
    /// Problems, whatever the group's state.
    pub problems: Vec<NodeProblem>,
    /// What runs here although its resource is stopped.
    pub strays: Vec<Message>,
    /// Why this node cannot run the group at all.
    pub obstacles: Vec<Message>,
    /// A key and a hash for each part that a start would use and that is no file, as an image.
    pub parts: Vec<(u32, u32)>,
    /// The TCP ports that reach the group without a listening process.
    pub ports: Vec<SocketAddr>,
    /// It would not start here, even if it runs now.
    pub would_not_start: bool,
    /// Whether the firewall has Docker's chains; `None` if the group does not depend on that.
    pub has_chains: Option<bool>,
}

/// The running part of a kind. The first two methods run on the event loop, and must neither block
/// nor allocate.
pub trait KindSensor: Any + Send + Sync {
    /// Sees the core after each turn.
    fn observe(&self, _cluster: &Cluster) {}

    /// Sees the core after each frame of a peer.
    fn observe_frame(&self, _cluster: &Cluster, _from: latido_core::id::NodeId) {}

    /// Called every few seconds on the thread that inspects the node. It may block for seconds.
    fn inspect(&self) {}

    /// Adds what it knows about the group with this index.
    fn find(&self, _group: usize, _to: &mut KindFindings) {}

    /// Fills in its own fields of a status.
    fn report(&self, _to: &mut Report) {}

    /// Adds the checks that the companion must run for it.
    fn add_checks(&self, _to: &mut ChecksReport) {}

    /// The refusal of an order about groups, unless that is forced.
    fn refuse_order(&self, _order: (Order, &[String]), _status: &Report) -> Option<ControlReply> {
        None
    }

    /// An administrator has cleared the group's failures.
    fn clear(&self, _group: usize) {}

    /// The daemon is shutting down.
    fn end(&self) {}
}

/// The sensors of one engine.
#[derive(Clone, Default)]
pub struct KindSensors(Vec<Arc<dyn KindSensor>>);

impl fmt::Debug for KindSensors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} sensors", self.0.len())
    }
}

impl FromIterator<Arc<dyn KindSensor>> for KindSensors {
    fn from_iter<T: IntoIterator<Item = Arc<dyn KindSensor>>>(sensors: T) -> Self {
        KindSensors(Vec::from_iter(sensors))
    }
}

impl KindSensors {
    /// All of them, in the order of the table of kinds.
    pub fn iter(&self) -> impl Iterator<Item = &dyn KindSensor> {
        self.0.iter().map(|sensor| &**sensor)
    }

    /// The sensor of this type, if it was started.
    pub fn get<T: KindSensor>(&self) -> Option<Arc<T>> {
        let any = |sensor: &Arc<dyn KindSensor>| sensor.clone() as Arc<dyn Any + Send + Sync>;
        self.0.iter().find_map(|sensor| any(sensor).downcast().ok())
    }

    /// What they know about the group with this index.
    pub fn findings(&self, group: usize) -> KindFindings {
        let mut findings = KindFindings::default();
        self.iter().for_each(|sensor| sensor.find(group, &mut findings));
        findings
    }
}
