//! Persistent storage of the drain counters. A separate thread writes them, so that a slow disk
//! cannot delay a takeover.
use super::drains::DrainCounters;
use latido_api::Level;
use latido_api::event_log::log_node_event;
use latido_config::StateFile;
use latido_messages::{Message, msg};
use latido_platform::threads;
use std::io;
use std::thread::JoinHandle;

pub(super) struct DrainSaver {
    file: StateFile<DrainCounters>,
    /// The file's content.
    pub(super) saved: DrainCounters,
    writing: Option<JoinHandle<io::Result<DrainCounters>>>,
    /// Why the last write failed.
    pub(super) problem: Option<Message>,
}

impl DrainSaver {
    pub(super) fn load(file: StateFile<DrainCounters>) -> DrainSaver {
        let saved = file.read().unwrap_or_else(|error| {
            log_node_event(Level::Warning, msg!(balance_drains_lost, path = file.path(), error));
            None
        });
        DrainSaver { file, saved: saved.unwrap_or_default(), writing: None, problem: None }
    }

    /// Starts writing `drains` if they differ from the file and no write is in progress.
    pub(super) fn save(&mut self, drains: DrainCounters) {
        match self.writing.take_if(|it| it.is_finished()).and_then(|it| it.join().ok()) {
            Some(Ok(saved)) => (self.saved, self.problem) = (saved, None),
            Some(Err(error)) => {
                self.problem = Some(msg!(balance_drains_unsaved, path = self.file.path(), error))
            }
            None => {}
        }
        if self.writing.is_none() && drains != self.saved {
            let file = self.file.clone();
            let write = move || file.write(&drains).map(|()| drains);
            self.writing = threads::DRAINS.start(write).ok();
        }
    }
}
