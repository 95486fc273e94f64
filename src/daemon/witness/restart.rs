//! The file that a witness leaves for its next start when it is stopped cleanly.
use latido_api::witness::FleetVotes;
use latido_config::{Durability, StateFile, WitnessConfig};
use latido_core::id::Incarnation;
use latido_core::time::{Duration, Instant};
use latido_platform::clock;
use serde::{Deserialize, Serialize};
use std::path::Path;

/// How long the file is valid. Any witness of this name that has started since cannot have voted
/// within this time (rule 4).
const VALID: Duration = Duration::from_millis(9_000);

/// The saved state: the votes, unless the witness has a seat and passes them through etcd.
#[derive(Serialize, Deserialize)]
pub(super) enum WitnessLegacy {
    Votes(FleetVotes),
    /// It had the seat under this incarnation.
    Seat(Incarnation),
}

#[derive(Serialize, Deserialize)]
struct RestartNote {
    /// The machine's boot, the witness's name and its seat.
    identity: (String, String, Option<String>),
    /// When it stopped voting.
    at: Instant,
    legacy: WitnessLegacy,
}

/// The file of one witness.
pub(super) struct RestartFile {
    file: StateFile<RestartNote>,
    identity: (String, String, Option<String>),
}

impl RestartFile {
    pub(super) fn new(runtime_dir: &Path, config: &WitnessConfig) -> Option<RestartFile> {
        let path = runtime_dir
            .join(format!("witness-{:08x}.votes", latido_config::name_hash(&config.name)));
        let seat = config.etcd.as_ref().map(|etcd| etcd.seat.clone());
        let identity = (clock::boot().ok()?, config.name.clone(), seat);
        Some(RestartFile { file: StateFile::json(path, 0o600, Durability::Process), identity })
    }

    /// Reads the predecessor's state and stop time, and removes the file so that it is used only
    /// once.
    pub(super) fn take(&self) -> Option<(WitnessLegacy, Instant)> {
        let note = self.file.load()?;
        // Of two processes that start together, only one succeeds.
        std::fs::remove_file(self.file.path()).ok()?;
        let is_valid = note.identity == self.identity && clock::now() < note.at + VALID;
        is_valid.then_some((note.legacy, note.at))
    }

    /// Saves the state of a witness that stopped voting at `at`.
    pub(super) fn leave(&self, legacy: WitnessLegacy, at: Instant) {
        if let Err(error) =
            self.file.write(&RestartNote { identity: self.identity.clone(), at, legacy })
        {
            let path = self.file.path().display();
            log::warn!("cannot write {path}: {error}; after a restart, votes resume 10 s later");
        }
    }
}

#[cfg(test)]
mod stored;
