//! `latido events` and `latido report`: the event history, and the downtime computed from it.
pub(super) mod events;
mod render;
pub(super) mod report;

use super::command::CommandError;
use latido_api::Client;
use latido_api::history::{self, HistoryTail, Record};
use std::path::PathBuf;

/// How many bytes of each ring are read at first.
const FIRST_TAIL: u64 = 16 << 10;

/// The location of the history.
#[derive(clap::Args, Clone, Debug)]
pub(super) struct HistoryArgs {
    /// Runtime directory of the daemon.
    #[arg(long, value_name = "DIR", default_value = latido_node::run_dir::DEFAULT_DIR)]
    runtime_dir: PathBuf,
    /// State directory to read the history from if no daemon is running.
    #[arg(long, value_name = "DIR", default_value = latido_node::run_dir::STATE_DIR)]
    state_dir: PathBuf,
}

/// The history, as read from disk and from the daemon.
pub(super) struct LoadedHistory {
    /// The events of all nodes that were read, oldest first.
    pub(super) records: Vec<Record>,
    /// Since when those are all that are stored here.
    pub(super) complete_since: f64,
    /// The number of this node's last event.
    pub(super) last: u64,
    /// The history directories.
    pub(super) places: Vec<PathBuf>,
    /// The connection to the daemon, if it is running.
    pub(super) client: Option<Client>,
}

impl HistoryArgs {
    /// Finds the history, without reading it.
    pub(super) fn open(&self) -> Result<LoadedHistory, CommandError> {
        let mut client = match Client::connect(&self.runtime_dir) {
            Ok(client) => Some(client),
            Err(latido_api::ClientError::NotRunning(_)) => None,
            Err(error) => return Err(error.into()),
        };
        let places = match &mut client {
            // Request no events, only the directory.
            Some(client) => vec![client.events(u64::MAX - 1, false)?.place],
            None => history::places(&self.state_dir),
        };
        if places.is_empty() {
            return Err(CommandError::Failed(format!(
                "no daemon is running, and there is no history in {}: pass its --state-dir",
                self.state_dir.display()
            )));
        }
        Ok(LoadedHistory { records: Vec::new(), complete_since: f64::MAX, last: 0, places, client })
    }
}

impl LoadedHistory {
    /// Reads ever more of the last events, until they are enough or there are no more.
    pub(super) fn read_until(
        &mut self,
        is_enough: impl Fn(&LoadedHistory) -> bool,
    ) -> Result<(), CommandError> {
        let mut bytes = FIRST_TAIL;
        loop {
            self.read(HistoryTail::of(bytes))?;
            if self.complete_since == 0.0 || is_enough(self) {
                return Ok(());
            }
            bytes *= 4;
        }
    }

    /// Reads stored events, and those that the running daemon has not written yet.
    fn read(&mut self, mut tail: HistoryTail) -> Result<(), CommandError> {
        let mut own = Vec::from_iter(self.places.iter().flat_map(|place| tail.own(place)));
        self.last = own.iter().map(|record| record.number).max().unwrap_or(0);
        while let Some(client) = &mut self.client {
            let fresh = client.events(self.last, false)?;
            self.last = fresh.events.last().map_or(self.last, |record| record.number);
            own.extend(fresh.events);
            if !fresh.more {
                break;
            }
        }
        history::settle_times(&mut own);
        let others = self.places.iter().flat_map(|place| tail.others(place));
        self.records = history::merge(std::iter::once(own).chain(others));
        self.complete_since = tail.complete_since;
        Ok(())
    }
}

/// The current time, in seconds since 1970.
pub(super) fn now() -> f64 {
    let since = std::time::SystemTime::now().duration_since(std::time::SystemTime::UNIX_EPOCH);
    since.unwrap_or_default().as_secs_f64()
}
