//! Delivery of external facts about this node to the core and the workers: carriers, conditions and
//! maintenance. They all affect how well this node can serve a group.
use super::startup::Startup;
use crate::control::facts::Facts;
use crate::supervisor;
use latido_config::{Durability, NodeConfig, TrackedCheck, replace_file};
use latido_core::id::GroupId;
use latido_core::observations::Observation;
use latido_core::tracking::Tracking;
use latido_kind::{KindSensors, NodeLog, SensorContext};
use latido_platform::mailbox::Sender;
use latido_platform::{clock, thread};
use latido_resource::Orders;
use latido_resource::kinds::KINDS;
use latido_state::Conditions;
use latido_state::SensorEvent;
use latido_state::{Observations, Observer};
use std::io;
use std::path::Path;
use std::sync::Arc;

/// The file in the runtime directory that preserves conditions for the next engine.
const FILE: &str = "conditions";
const STACK: usize = 128 << 10;
/// The condition that holds the result of `[health]`. It is a warning for every group.
pub(super) const HEALTH: &str = "health";

impl Startup<'_> {
    /// Restores the previous engine's conditions and starts forwarding changes. The state of each
    /// group's data is reported before the first claim.
    ///
    /// # Errors
    /// Cannot start a thread.
    pub(super) fn forward_conditions(
        &self,
        facts: &Facts,
        sender: Sender<SensorEvent>,
    ) -> io::Result<KindSensors> {
        let (config, runtime, conditions) = (self.config, self.runtime.path(), &facts.conditions);
        if self.adoption.is_some() {
            // Discard an earlier daemon's file, including its maintenance mode.
            let _ = std::fs::remove_file(runtime.join(FILE));
        } else if let Ok(saved) = std::fs::read(runtime.join(FILE)) {
            conditions.recall(&saved);
        }
        let first = !supervisor::is_started_again();
        super::tracking::start(facts, first)?;
        let orders = facts.orders.clone().ok_or(io::ErrorKind::NotConnected)?;
        let kinds = self.kinds(facts, &sender, orders.clone())?;
        if first {
            super::file_sync::recall(config, (&self.options.state_dir, self.me), conditions);
        }
        start(config, runtime, facts, orders, sender).map(|()| kinds)
    }

    /// Starts the sensors of the kinds of resource.
    fn kinds(
        &self,
        facts: &Facts,
        events: &Sender<SensorEvent>,
        orders: Orders,
    ) -> io::Result<KindSensors> {
        let logger = self.logger.clone();
        let cx = SensorContext {
            config: self.config,
            me: self.me,
            runtime: self.runtime.path(),
            state_dir: &self.options.state_dir,
            is_first: !supervisor::is_started_again(),
            events,
            engine: &facts.engine,
            conditions: &facts.conditions,
            defects: &facts.defects,
            observations: &facts.obstacles,
            resources: &facts.resource_board,
            log: NodeLog(Arc::new(move |level, text| logger.say(level, text))),
            wake_worker: Arc::new(move |group| orders.wake(group)),
            commands_of: latido_resource::commands_of,
        };
        let describe =
            |word, error: io::Error| io::Error::new(error.kind(), format!("{word}: {error}"));
        let started =
            KINDS.iter().map(|it| it.start_sensor(&cx).map_err(|why| describe(it.word(), why)));
        started.filter_map(Result::transpose).collect()
    }
}

fn start(
    config: &NodeConfig,
    runtime: &Path,
    facts: &Facts,
    orders: Orders,
    sender: Sender<SensorEvent>,
) -> io::Result<()> {
    super::roles::watch(config, runtime, facts.engine.clone(), orders.clone())?;
    let file = runtime.join(FILE);
    let needs = |group: &latido_config::GroupConfig| {
        let always = [super::programs::FAILFAST.to_owned()];
        let has_address = group.resources.iter().any(latido_config::Resource::is_address);
        let network = has_address.then(|| super::own_network::CONDITION.to_owned());
        group.conditions().into_iter().chain(always).chain(network).collect()
    };
    let needs: Vec<Vec<String>> = config.groups.iter().map(needs).collect();
    let (conditions, tracked) = (facts.conditions.clone(), facts.tracked.clone());
    let observations = facts.obstacles.clone();
    let mut reported = (vec![(true, Tracking::Passing); needs.len()], false);
    // Forward the conditions once now, before the first group is claimed.
    pass_on(&conditions, (&needs, &tracked), &orders, (&sender, &observations), &mut reported);
    thread::start("conditions", STACK, move || {
        let mut seen = 0;
        loop {
            seen = conditions.wait(seen);
            if !pass_on(
                &conditions,
                (&needs, &tracked),
                &orders,
                (&sender, &observations),
                &mut reported,
            ) {
                return;
            }
            if let Err(error) = replace_file(&file, &conditions.save(), 0o600, Durability::Process)
            {
                log::warn!(
                    "cannot write {}: {error}; conditions will be lost when Latido restarts",
                    file.display()
                );
            }
        }
    })?;
    Ok(())
}

/// Forwards changes to the engine. Returns `false` if the engine has exited.
fn pass_on(
    conditions: &Conditions,
    (needs, tracked): (&[Vec<String>], &[TrackedCheck]),
    orders: &Orders,
    (sender, observations): (&Sender<SensorEvent>, &Observations),
    (suited, maintained): &mut (Vec<(bool, Tracking)>, bool),
) -> bool {
    let now = conditions.maintained(clock::now()).is_some();
    if std::mem::replace(maintained, now) != now {
        orders.maintain(now);
        if !sender.put(SensorEvent::Maintained(now)) {
            return false;
        }
    }
    for ((id, needs), reported) in GroupId::all().zip(needs).zip(suited) {
        let suits = conditions.suit(needs);
        let (tracking, since) = super::tracking::of_group(id.index(), tracked, conditions);
        let warns = conditions.is_bad(HEALTH) == Some(true);
        observations.set_bare(id.index(), (Observation::Warning, Observer::Hardware), warns);
        let before = std::mem::replace(reported, (suits, tracking));
        if before.0 != suits && !sender.put(SensorEvent::Suits(id, suits))
            || before.1 != tracking && !sender.put(SensorEvent::Tracked(id, tracking, since))
        {
            return false;
        }
    }
    true
}
