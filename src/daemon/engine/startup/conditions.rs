//! The start of everything that sets conditions before the first claim, the kinds of resource
//! among it.
use super::Startup;
use crate::sensors::external_inputs::{ConditionRelay, FILE};
use crate::state::facts::Facts;
use crate::supervisor;
use latido_driver::state::SensorEvent;
use latido_driver::{KindSensors, NodeLog, SensorContext};
use latido_node::run_dir::last_good;
use latido_platform::mailbox::Sender;
use latido_platform::threads;
use latido_resource::Orders;
use latido_resource::kinds::KINDS;
use std::io;
use std::sync::Arc;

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
        crate::state::tracking::start(facts, first, self.threads);
        let orders = facts.orders.clone().ok_or(io::ErrorKind::NotConnected)?;
        let kinds = self.kinds(facts, &sender, orders.clone())?;
        if first {
            crate::children::file_sync::recall(
                config,
                (&self.options.state_dir, self.me),
                conditions,
            );
        }
        crate::sensors::roles::watch(
            config,
            runtime,
            (&facts.engine, orders.clone()),
            self.threads,
        );
        self.threads
            .add(threads::SENSES, ConditionRelay::new(config, runtime, facts, (orders, sender))?);
        Ok(kinds)
    }

    /// Starts the sensors of the kinds of resource.
    fn kinds(
        &self,
        facts: &Facts,
        events: &Sender<SensorEvent>,
        orders: Orders,
    ) -> io::Result<KindSensors> {
        let logger = self.logger.clone();
        let (source, runtime) = (self.config.source.clone(), self.runtime.path().to_owned());
        let cx = SensorContext {
            config: self.config,
            current_keys: Arc::new(move || Some(last_good::active_config(&source, &runtime)?.keys)),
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
