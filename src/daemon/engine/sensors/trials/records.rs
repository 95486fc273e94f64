//! The state file of the trials, which outlives a boot. It changes only when a group has moved or
//! changed.
use super::fingerprint::GroupFingerprint;
use crate::state::trials::board::ScheduleRefusal;
use crate::state::trials::bulletin::{DrillFailure, QuotedSource};
use crate::state::trials::needs::MachineNeed;
use crate::state::trials::ports::LearntPorts;
use latido_api::Level;
use latido_api::event_log::log_event;
use latido_api::problems::ProblemKind;
use latido_config::{Durability, StateFile};
use latido_driver::state::Defects;
use latido_messages::msg;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The contents of the file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct TrialRecords {
    pub(super) groups: BTreeMap<String, GroupRecord>,
    /// The tracked checks that have passed here only since this node owned their group.
    pub(super) owner_only: BTreeSet<String>,
    /// When the last scheduled drill was due, in minutes since 1970.
    pub(super) last_drill: u64,
    pub(super) refusals: Vec<ScheduleRefusal>,
}

/// What this node remembers of one group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct GroupRecord {
    /// When it last began to serve here, in seconds since 1970. `None` if it has failed here since.
    pub(super) served_at: Option<u64>,
    pub(super) served_with: GroupFingerprint,
    /// No check and no port could judge it then.
    pub(super) is_only_started: bool,
    pub(super) needs: BTreeSet<MachineNeed>,
    pub(super) learnt: LearntPorts,
    /// The fingerprint of the configuration under which the ports and needs were learnt.
    pub(super) learnt_with: u32,
    pub(super) failures: Vec<DrillFailure>,
    /// This node's last complaint in a drill.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) quoted: Option<QuotedSource>,
}

/// The file, and what was last written to it.
pub(super) struct TrialsFile {
    file: StateFile<TrialRecords>,
    saved: TrialRecords,
    node: String,
}

impl TrialsFile {
    /// Reads the file. With a damaged one, this node counts as untried.
    pub(super) fn open(state_dir: &Path, cluster: &str, node: &str) -> TrialsFile {
        let path = state_dir.join(format!("trials-{}-{node}", cluster.replace('/', "_")));
        let file = StateFile::json(path, 0o600, Durability::PowerCut).creating_directory();
        TrialsFile { saved: file.load().unwrap_or_default(), file, node: node.to_owned() }
    }

    pub(super) fn saved(&self) -> &TrialRecords {
        &self.saved
    }

    /// Writes the file if something has changed. A failure is a defect until a later call succeeds.
    pub(super) fn save(&mut self, records: TrialRecords, defects: &Defects) {
        const DEFECT: (ProblemKind, &str) = (ProblemKind::StateDir, "trials");
        if records != self.saved
            && let Err(error) = self.file.write(&records)
        {
            let problem = msg!(trials_unsaved, path = self.file.path().display(), error);
            if defects.set(DEFECT, problem.clone()) {
                log_event(Level::Warning, &self.node, &problem);
            }
            return;
        }
        self.saved = records;
        defects.clear(DEFECT);
    }
}

#[cfg(test)]
mod stored;
