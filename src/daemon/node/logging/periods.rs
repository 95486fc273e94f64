//! The file in the runtime directory through which periods of service outlast a reload.
use latido_api::Names;
use latido_config::{Durability, StateFile};
use latido_core::health::{PeriodId, ServicePeriod};
use latido_core::id::{GroupId, NodeId};
use latido_core::time::{Duration, Instant};
use serde::{Deserialize, Serialize};
use std::path::Path;

/// The periods that have not ended. The log's thread writes it, so the engine never waits for it.
pub struct PeriodFile(StateFile<Vec<SavedPeriod>>);

/// A period, by names because the configuration may change.
#[derive(Serialize, Deserialize)]
struct SavedPeriod {
    group: String,
    owner: String,
    id: PeriodId,
    /// Its age at the time `at`.
    age: Duration,
    at: Instant,
}

impl PeriodFile {
    /// The file in this runtime directory.
    pub fn of(runtime: &Path) -> PeriodFile {
        PeriodFile(StateFile::json(runtime.join("periods"), 0o600, Durability::Process))
    }

    /// The saved periods of the groups that still exist, with their ages at `now`.
    pub fn read(&self, names: &Names, now: Instant) -> Vec<(GroupId, ServicePeriod)> {
        let known = |saved: SavedPeriod| {
            let group = GroupId::new(names.groups.iter().position(|it| *it == saved.group)?)?;
            let owner = NodeId::new(names.nodes.iter().position(|it| *it == saved.owner)?)?;
            Some((
                group,
                ServicePeriod { id: saved.id, owner, age: saved.age + now.since(saved.at) },
            ))
        };
        self.0.load().into_iter().flatten().filter_map(known).collect()
    }

    /// Saves the periods. If that fails, none is kept: a period that has ended must not go on.
    pub(super) fn write(
        &self,
        periods: impl Iterator<Item = (GroupId, ServicePeriod)>,
        names: &Names,
        at: Instant,
    ) {
        let saved = periods.map(|(group, ServicePeriod { id, owner, age })| {
            let (group, owner) = (names.group(group).to_owned(), names.node(owner).to_owned());
            SavedPeriod { group, owner, id, age, at }
        });
        if self.0.write(&saved.collect()).is_err() {
            // A full runtime directory is reported elsewhere.
            let _ = self.0.remove();
        }
    }
}
