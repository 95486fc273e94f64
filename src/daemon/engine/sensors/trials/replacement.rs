//! A machine that has replaced a dead node gets no failback until it has served the group.
use super::group_trial::GroupTrial;
use crate::state::facts::Facts;
use latido_api::report::Report;
use latido_config::{Durability, StateFile};
use latido_core::io::Phase;
use latido_core::observations::Observation;
use latido_driver::state::Observer;
use latido_messages::Message;
use latido_node::run_dir::REPLACEMENT_FILE;
use std::path::Path;

pub(super) struct ReplacementHold {
    file: StateFile<String>,
    /// The groups that the file lists.
    untried: Vec<String>,
}

impl ReplacementHold {
    pub(super) fn load(state_dir: &Path) -> ReplacementHold {
        let file = StateFile::text(state_dir.join(REPLACEMENT_FILE), 0o644, Durability::PowerCut);
        let untried = file.load().unwrap_or_default().lines().map(str::to_owned).collect();
        ReplacementHold { file, untried }
    }

    pub(super) fn follow(&mut self, trials: &[GroupTrial], status: Option<&Report>, facts: &Facts) {
        for trial in trials {
            let (name, group) =
                (&trial.config.name, status.and_then(|it| it.groups.get(trial.index)));
            let has_served = trial.record.served_at.is_some()
                && group.is_some_and(|it| it.health.drill.is_none())
                && facts.trials.known().failure(&facts.node, name).is_none();
            if has_served && self.untried.contains(name) {
                self.untried.retain(|it| it != name);
                // If this fails, the next start tries again.
                let _ = self.file.write(&self.untried.join("\n"));
            }
            // The core drops the observation when the group runs, so it is made again afterwards.
            let holds =
                self.untried.contains(name) && group.is_none_or(|it| it.local != Phase::Running);
            let reasons = holds.then(Message::default).into_iter().collect();
            let what = (Observation::Replacement, Observer::Resources);
            facts.obstacles.set(trial.index, what, reasons);
        }
    }
}
