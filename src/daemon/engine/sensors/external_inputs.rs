//! Delivery of external facts about this node to the core and the workers: conditions and
//! maintenance. They affect how well this node can serve a group.
use crate::children::programs::FAILFAST;
use crate::state::facts::Facts;
use crate::state::shared_threads::Sensor;
use crate::state::tracking;
use latido_config::{Durability, GroupConfig, NodeConfig, Resource, TrackedCheck, replace_file};
use latido_core::id::GroupId;
use latido_core::observations::Observation;
use latido_core::tracking::Tracking;
use latido_driver::state::{Conditions, Observations, Observer, SensorEvent};
use latido_platform::clock;
use latido_platform::mailbox::Sender;
use latido_platform::process::Wake;
use latido_resource::Orders;
use rustix::fd::{AsFd, BorrowedFd};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// The file in the runtime directory that preserves conditions for the next engine.
pub(crate) const FILE: &str = "conditions";
/// The condition that holds the result of `[health]`. It is a warning for every group.
pub(super) const HEALTH: &str = "health";

/// The sensor that forwards each change.
pub(crate) struct ConditionRelay {
    conditions: Conditions,
    changed: Arc<Wake>,
    file: PathBuf,
    /// The conditions that each group needs.
    needs: Vec<Vec<String>>,
    tracked: Vec<TrackedCheck>,
    orders: Orders,
    sender: Sender<SensorEvent>,
    observations: Observations,
    /// What was last reported about each group, and about maintenance.
    suited: Vec<(bool, Tracking)>,
    is_maintained: bool,
}

impl ConditionRelay {
    /// Forwards the conditions once, before the first group is claimed.
    pub(crate) fn new(
        config: &NodeConfig,
        runtime: &Path,
        facts: &Facts,
        (orders, sender): (Orders, Sender<SensorEvent>),
    ) -> io::Result<ConditionRelay> {
        let needs = |group: &GroupConfig| {
            let has_address = group.resources.iter().any(Resource::is_address);
            let network = has_address.then(|| super::own_network::CONDITION.to_owned());
            group.conditions().into_iter().chain([FAILFAST.to_owned()]).chain(network).collect()
        };
        let mut relay = ConditionRelay {
            conditions: facts.conditions.clone(),
            changed: Arc::new(Wake::new()?),
            file: runtime.join(FILE),
            needs: config.groups.iter().map(needs).collect(),
            tracked: facts.tracked.clone(),
            orders,
            sender,
            observations: facts.obstacles.clone(),
            suited: vec![(true, Tracking::Passing); config.groups.len()],
            is_maintained: false,
        };
        relay.conditions.wake_on_change(relay.changed.clone());
        relay.forward();
        Ok(relay)
    }

    fn forward(&mut self) {
        let is_maintained = self.conditions.maintained(clock::now()).is_some();
        if std::mem::replace(&mut self.is_maintained, is_maintained) != is_maintained {
            self.orders.maintain(is_maintained);
            self.sender.put(SensorEvent::Maintained(is_maintained));
        }
        let warns = self.conditions.is_bad(HEALTH) == Some(true);
        for ((id, needs), reported) in GroupId::all().zip(&self.needs).zip(&mut self.suited) {
            let suits = self.conditions.suit(needs);
            let (result, since) = tracking::of_group(id.index(), &self.tracked, &self.conditions);
            self.observations.set_bare(
                id.index(),
                (Observation::Warning, Observer::Hardware),
                warns,
            );
            let before = std::mem::replace(reported, (suits, result));
            if before.0 != suits {
                self.sender.put(SensorEvent::Suits(id, suits));
            }
            if before.1 != result {
                self.sender.put(SensorEvent::Tracked(id, result, since));
            }
        }
    }
}

impl Sensor for ConditionRelay {
    fn descriptors(&self) -> Vec<BorrowedFd<'_>> {
        vec![self.changed.as_fd()]
    }

    fn poll(&mut self) -> Option<Duration> {
        self.changed.clear();
        // Read this first, or an entry could expire unseen in between.
        let next = self.conditions.next_expiry();
        self.forward();
        if let Err(error) =
            replace_file(&self.file, &self.conditions.save(), 0o600, Durability::Process)
        {
            let file = self.file.display();
            log::warn!(
                "cannot write {file}: {error}; conditions will be lost when Latido restarts"
            );
        }
        next
    }
}
