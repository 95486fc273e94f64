//! The load balancing resource of a group. Wherever the `ipvs` resource is listed, the table is
//! installed before the first resource starts and removed after the last one stops, because an
//! address without the table would reset the clients' connections.
use super::Resources;
use super::script::ScriptStatus;
use super::serving::ResourceFailure;
use super::worker::Worker;
use latido_api::Level;
use latido_balance::{Balancer, DirectorRole};
use latido_config::{IpvsPart, Resource, ResourceSpec};
use latido_driver::state::ResourceHealth;
use latido_platform::clock;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// How long a start and a stop wait for the table.
const START_WAIT: Duration = Duration::from_secs(5);
const STOP_WAIT: Duration = Duration::from_millis(500);
/// Interval at which a waiting start checks for a stop request.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

impl Resources {
    /// Connects the workers to the sensors that they must ask. Call this before the first job.
    pub fn connect(&self, sensors: &latido_driver::KindSensors) {
        sensors.get().into_iter().for_each(|balancer| self.balance_with(balancer));
    }

    /// Connects the workers to the load balancer. Call this before the first job.
    pub fn balance_with(&self, balancer: Arc<Balancer>) {
        let _ = self.shared.balancer.set(balancer);
    }
}

impl Worker {
    pub(super) fn install_table(&self) {
        let Some(balancer) = self.shared.balancer.get() else { return };
        let until = Instant::now() + START_WAIT;
        while !balancer.set_role(self.id, DirectorRole::Director, POLL_INTERVAL) {
            if self.slots.stop_waits() || Instant::now() >= until {
                return;
            }
        }
    }

    pub(super) fn remove_table(&self) {
        let Some(balancer) = self.shared.balancer.get() else { return };
        // Limit the wait, so that the stop is reported before the lease ends.
        let lease = self.shared.lease_until(self.id.index()).unwrap_or(u64::MAX);
        let spare = Duration::from_micros(lease.saturating_sub(clock::now().micros()) / 2);
        balancer.set_role(self.id, DirectorRole::Standby, STOP_WAIT.min(spare));
    }

    /// The table's status in a probe; `None` if the group has other resources, which then decide.
    pub(super) fn probe_table(&self) -> Option<ScriptStatus> {
        let is_there = self.shared.balancer.get().is_some_and(|it| it.has_inherited(self.id));
        let status = if is_there { ScriptStatus::Running } else { ScriptStatus::Stopped };
        self.group.resources.iter().all(Resource::is_ipvs).then_some(status)
    }

    /// Makes the resource fail while a service has no server. A restart would not help.
    pub(super) fn check_table(&mut self) {
        let is_table = |it: &Resource| it.kind == ResourceSpec::Ipvs(IpvsPart::Table);
        let Some(balancer) = self.shared.balancer.get().filter(|_| self.up) else { return };
        let Some(index) = self.group.resources.iter().position(is_table) else { return };
        let (failure, serving) = (balancer.failure_of(self.id), &mut self.watched[index].serving);
        serving.runs = failure.is_none();
        if let Some(why) = failure.filter(|why| serving.failure().is_none_or(|it| it.why != *why)) {
            serving.fail(ResourceFailure { by_check: true, ..ResourceFailure::now(why.clone()) });
            self.shared.board.explain((self.id.index(), index), &why, true);
            self.log(Level::Error, index, &why);
            self.board(index, ResourceHealth::Runs);
        }
    }
}
