//! Load balancing with the kernel's IPVS.
//!
//! Other threads record facts in [`Balancer`]: which groups run here, check results, drains and the
//! peers' states. After each change and once a second, the director thread derives the desired
//! table from these facts (`plan`) and applies it to the kernel (`table`). The thread runs in the
//! engine's process, so a takeover does not depend on a companion.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod connection_sync;
mod director;
mod drain_file;
mod drains;
mod driver;
mod half_open;
mod isolation;
mod kernel;
mod note;
mod peers;
mod persistence;
mod plan;
mod record;
mod report;
mod sync_confirmation;
mod table;

pub use director::{BalanceEvent, BalancePlaces};
pub use driver::BalanceDriver;
pub use kernel::{forwarding_problem, obstacle, real_server_problem};
pub use note::BalanceNote;

use drains::DrainCounters;
use latido_api::checks::{CheckFinding, CheckId};
use latido_config::{BalanceConfig, NodeConfig};
use latido_core::Cluster;
use latido_core::id::{GroupId, NodeId};
use latido_core::shared::SharedTopic;
use latido_messages::{Message, msg};
use latido_platform::process::Wake;
use latido_platform::thread::lock;
use peers::PeerNotes;
use plan::ServicePlan;
use std::io;
use std::net::IpAddr;
use std::sync::{Arc, Condvar, Mutex};
use std::time::Duration;

/// Whether a group's virtual services belong in this kernel's table.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DirectorRole {
    /// The engine has just started; the table stays as it is.
    #[default]
    Unknown,
    /// The group runs here.
    Director,
    /// It does not.
    Standby,
}

/// A group's load balancing state.
#[derive(Default)]
struct BalancedGroup {
    name: String,
    addresses: Vec<IpAddr>,
    role: DirectorRole,
    /// The role that the kernel's table reflects.
    applied: DirectorRole,
    /// Why the kernel cannot run the group's services.
    obstacle: Option<Message>,
    /// Why one of the group's services cannot serve.
    failure: Option<Message>,
    /// How many of the group's services have a healthy server, or `None` if not known yet.
    served: Option<u8>,
    /// See [`Resignation`](isolation::Resignation).
    has_resigned: bool,
}

impl BalancedGroup {
    fn is_able(&self) -> bool {
        self.obstacle.is_none() && !self.has_resigned
    }
}

/// The recorded facts and the plan derived from them. No thread waits for the kernel or a disk
/// while holding the lock on this state.
#[derive(Default)]
struct BalanceState {
    /// Indexed by `GroupId`.
    groups: Vec<BalancedGroup>,
    /// The services, in configuration order.
    services: Vec<ServicePlan>,
    drains: DrainCounters,
    /// Problems of this machine.
    problems: Vec<Message>,
    /// The groups whose table the previous engine left in the kernel.
    inherited: Vec<usize>,
    /// A bit for each group that has a director.
    directed: u32,
    /// Whether connection sync is known to work; `None` if it is not configured.
    sync_confirmed: Option<bool>,
}

/// The load balancer of this node.
pub struct Balancer {
    config: BalanceConfig,
    /// A hash of the configured rules. Peers compare it, because a takeover installs the new
    /// owner's rules.
    rules_digest: u32,
    nodes: Vec<String>,
    me: usize,
    state: Mutex<BalanceState>,
    /// The peers' states and notes. The engine's thread writes them without waiting for the lock.
    peers: Mutex<PeerNotes>,
    /// Wakes the director.
    wake: Wake,
    /// Signalled when the director has updated the table.
    applied: Condvar,
    /// Whether the daemon is exiting. The director holds this lock while it works.
    ended: Mutex<bool>,
}

impl std::fmt::Debug for Balancer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Balancer")
    }
}

impl Balancer {
    /// Starts the director. Groups that this kernel cannot run are reported before this returns.
    ///
    /// # Errors
    /// A thread or a descriptor cannot be created.
    pub fn start(
        config: &NodeConfig,
        me: usize,
        places: BalancePlaces<'_>,
        report: Box<dyn Fn(BalanceEvent) + Send>,
    ) -> io::Result<Arc<Balancer>> {
        let group = |group: &latido_config::GroupConfig| {
            let addresses = group.resources.iter().filter_map(|it| Some(it.address()?.address));
            let (name, addresses) = (group.name.clone(), addresses.collect());
            BalancedGroup { name, addresses, ..BalancedGroup::default() }
        };
        let plan = |service: &latido_config::VirtualService| {
            let group = config.groups.iter().position(|group| group.name == service.group);
            ServicePlan::new(service, group.unwrap_or(0))
        };
        let state = BalanceState {
            groups: config.groups.iter().map(group).collect(),
            services: config.balance.services.iter().map(plan).collect(),
            ..BalanceState::default()
        };
        let balancer = Arc::new(Balancer {
            config: config.balance.clone(),
            rules_digest: latido_config::name_hash(&config.balance.rules()),
            nodes: config.nodes.clone(),
            me,
            state: state.into(),
            peers: Mutex::default(),
            wake: Wake::new()?,
            applied: Condvar::new(),
            ended: false.into(),
        });
        director::start(balancer.clone(), config, places, report).map(|()| balancer)
    }

    /// Stops the director, and waits until it no longer changes the kernel.
    pub fn end(&self) {
        *lock(&self.ended) = true;
    }

    /// The settings.
    pub fn config(&self) -> &BalanceConfig {
        &self.config
    }

    /// Copies the peers' states and notes from the core. It neither blocks nor allocates.
    pub fn observe(&self, cluster: &Cluster) {
        let Ok(mut peers) = self.peers.try_lock() else { return };
        for (node, known) in NodeId::all().zip(&mut *peers).take(self.nodes.len()) {
            let note = cluster.shared_by(node, SharedTopic::Balance);
            let note = note.and_then(|it| postcard::from_bytes(it).ok());
            if std::mem::replace(known, (cluster.state_of(node), note)) != *known {
                self.wake.set();
            }
        }
    }

    /// Records a check's result. `finding` identifies the service, server and check by index.
    pub fn checked(&self, finding: &CheckFinding, message: Message) {
        let CheckId(service, server, check) = finding.place;
        let mut state = lock(&self.state);
        let server = state.services.get_mut(service).and_then(|it| it.servers.get_mut(server));
        if server.is_some_and(|server| server.record(check, finding, message)) {
            self.wake.set();
        }
    }

    /// Why this node cannot run a group.
    pub fn obstacle_of(&self, group: GroupId) -> Option<Message> {
        let state = lock(&self.state);
        let group = state.groups.get(group.index())?;
        group.obstacle.clone().or(group.has_resigned.then(|| msg!(balance_isolated)))
    }

    /// Why a group's virtual services do not serve.
    pub fn failure_of(&self, group: GroupId) -> Option<Message> {
        lock(&self.state).groups.get(group.index())?.failure.clone()
    }

    /// Whether the previous engine left a group's table in the kernel.
    pub fn has_inherited(&self, group: GroupId) -> bool {
        lock(&self.state).inherited.contains(&group.index())
    }

    /// Installs or removes a group's table. Returns false if that is not done within `limit`.
    pub fn set_role(&self, group: GroupId, role: DirectorRole, limit: Duration) -> bool {
        let mut state = lock(&self.state);
        if state.services.iter().all(|service| service.group != group.index()) {
            return true;
        }
        state.groups[group.index()].role = role;
        self.wake.set();
        let is_pending = |state: &mut BalanceState| state.groups[group.index()].applied != role;
        !self.applied.wait_timeout_while(state, limit, is_pending).is_ok_and(|it| it.1.timed_out())
    }
}
