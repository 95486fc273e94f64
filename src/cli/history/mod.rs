//! `latido events` and `latido report`: the event history, and the downtime computed from it.
pub(super) mod events;
mod render;
pub(super) mod report;

use super::command::CommandError;
use latido_api::Client;
use latido_api::history::{self, Record};
use std::path::{Path, PathBuf};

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
    /// The events of all nodes that are stored here, oldest first.
    pub(super) records: Vec<Record>,
    /// The number of this node's last event.
    pub(super) last: u64,
    /// The history directories.
    pub(super) places: Vec<PathBuf>,
    /// The connection to the daemon, if it is running.
    pub(super) client: Option<Client>,
}

impl HistoryArgs {
    /// Reads all stored events, and those that the running daemon has not written yet.
    pub(super) fn read(&self) -> Result<LoadedHistory, CommandError> {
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
        let mut own: Vec<Record> = places.iter().flat_map(|place| history::read(place)).collect();
        let mut last = own.iter().map(|record| record.number).max().unwrap_or(0);
        while let Some(client) = &mut client {
            let fresh = client.events(last, false)?;
            last = fresh.events.last().map_or(last, |record| record.number);
            own.extend(fresh.events);
            if !fresh.more {
                break;
            }
        }
        history::settle_times(&mut own);
        let others = places.iter().flat_map(|place: &PathBuf| history::others(Path::new(place)));
        let records = history::merge(std::iter::once(own).chain(others));
        Ok(LoadedHistory { records, last, places, client })
    }
}

/// The current time, in seconds since 1970.
pub(super) fn now() -> f64 {
    let since = std::time::SystemTime::now().duration_since(std::time::SystemTime::UNIX_EPOCH);
    since.unwrap_or_default().as_secs_f64()
}
