//! The thread that polls this node every few seconds for changes that cause no event.
use super::config_on_disk::ConfigOnDisk;
use super::link_loss::LinkLoss;
use super::service_files::ServiceFileWatch;
use super::standby::StandbyInspection;
use crate::state::facts::Facts;
use latido_api::Level;
use latido_api::event_log::log_event;
use latido_api::problems::ProblemKind;
use latido_config::{ConfigSource, NodeConfig};
use latido_core::observations::Observation;
use latido_driver::state::{Observations, Observer};
use latido_messages::msg;
use latido_node::hooks::NotifyCall;
use latido_platform::threads;
use latido_resource::ResourceStatus;
use std::path::{Path, PathBuf};
use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(3);
/// The free bytes and inodes that a new engine needs in the runtime directory.
const RUNTIME_SPACE: (u64, u64) = (256 << 10, 16);

struct NodeInspection {
    config: NodeConfig,
    me: usize,
    runtime: PathBuf,
    facts: Facts,
    standby: StandbyInspection,
    on_disk: ConfigOnDisk,
    loss: LinkLoss,
    /// `None` for Heartbeat's files, with which `latido apply` does not work.
    service_files: Option<ServiceFileWatch>,
}

/// Starts the thread.
///
/// # Errors
/// The thread cannot be started.
pub(crate) fn start(
    (config, me): (&NodeConfig, usize),
    (runtime, state_dir): (&Path, &Path),
    facts: &Facts,
) -> std::io::Result<()> {
    let mut inspection = NodeInspection {
        standby: StandbyInspection::new(config, me),
        on_disk: ConfigOnDisk::new(runtime),
        loss: LinkLoss::default(),
        service_files: matches!(config.source, ConfigSource::Latido(_))
            .then(|| ServiceFileWatch::new(state_dir, &config.cluster, &facts.node)),
        config: config.clone(),
        me,
        runtime: runtime.to_owned(),
        facts: facts.clone(),
    };
    let run = move || {
        latido_config::node_name::remember_node_name(&inspection.facts.node);
        loop {
            inspection.turn();
            std::thread::sleep(INTERVAL);
        }
    };
    threads::INSPECTION.start(run).map(drop)
}

impl NodeInspection {
    fn observations(&self) -> &Observations {
        &self.facts.obstacles
    }

    fn runs_here(&self, group: usize) -> bool {
        let known = self.facts.resource_board.of(group);
        !known.is_empty() && known.iter().all(ResourceStatus::is_up)
    }

    fn turn(&mut self) {
        self.follow_notify_programs();
        self.check_runtime_space();
        self.on_disk.check(&self.config.source, &self.facts);
        self.loss.check(&self.facts);
        let running: Vec<bool> =
            (0..self.config.groups.len()).map(|it| self.runs_here(it)).collect();
        let may_act = self.facts.conditions.maintained(latido_platform::clock::now()).is_none();
        self.standby.turn(&self.config.groups, (&running, may_act), &self.facts.obstacles);
        self.facts.kinds.iter().for_each(|kind| kind.inspect());
        if let Some(outside) = &self.facts.outside {
            outside.inspect(&running, &self.facts.engine, self.observations());
        }
        if let Some(files) = &mut self.service_files {
            files.turn(&self.config, self.me, &self.facts);
        }
    }

    /// Reports failed notify programs, but only for groups without checks, which are better
    /// evidence.
    fn follow_notify_programs(&mut self) {
        let was_cleared = self.facts.obstacles.take_notify_cleared();
        for (index, group) in self.config.groups.iter().enumerate() {
            if group.notify.is_empty() || group.resources.iter().any(|it| !it.checks.is_empty()) {
                continue;
            }
            if was_cleared {
                NotifyCall::clear_failure(&self.runtime, &group.name);
            }
            let failure = NotifyCall::master_failure(&self.runtime, &group.name);
            let problem = failure.map(|why| msg!(problem_notify_failed, group = group.name, why));
            let what = (Observation::NotifyFailed, Observer::Resources);
            self.observations().set(index, what, problem.into_iter().collect());
        }
    }

    fn check_runtime_space(&self) {
        const DEFECT: (ProblemKind, &str) = (ProblemKind::RuntimeDir, "");
        let Ok(disk) = rustix::fs::statvfs(&self.runtime) else { return };
        // Zero totals mean that there is no limit.
        let lacks_bytes = disk.f_blocks > 0 && disk.f_bfree * disk.f_frsize < RUNTIME_SPACE.0;
        let lacks_files = disk.f_files > 0 && disk.f_ffree < RUNTIME_SPACE.1;
        if !lacks_bytes && !lacks_files {
            return self.facts.defects.clear(DEFECT);
        }
        let problem = msg!(problem_runtime_full, directory = self.runtime);
        if self.facts.defects.set(DEFECT, problem.clone()) {
            log_event(Level::Warning, &self.facts.node, &problem);
        }
    }
}
