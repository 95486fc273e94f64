//! The generation record of one group, as the companion changes it: the engine hears of each change
//! before anybody else does.
use super::outbox::is_full;
use latido_api::replica::{RecordFile, ReplicaRecord};
use latido_api::{Client, ControlRequest, Order};
use latido_config::FileSync;
use latido_core::replica::Replica;
use latido_messages::{Message, msg};
use std::path::{Path, PathBuf};

/// Changes the record.
#[derive(Debug)]
pub(super) struct RecordWriter {
    file: RecordFile,
    group: String,
    runtime: PathBuf,
    place: PathBuf,
}

impl RecordWriter {
    pub(super) fn open(sync: &FileSync, place: &Path, runtime: &Path) -> RecordWriter {
        let file = RecordFile::new(sync, place, runtime);
        if !file.refresh() {
            // The engine could not leave it in the runtime directory.
            file.load(&[]);
            file.verify();
        }
        let (group, runtime, place) = (sync.group.clone(), runtime.to_owned(), place.to_owned());
        let recorder = RecordWriter { file, group, runtime, place };
        // After a reload. What the owner has in a new directory counts as written.
        if recorder.with(|it| it.lacks_any_of(&sync.paths) && it.live.watched_until.is_none()) {
            recorder.update(ReplicaRecord::altered);
        }
        recorder
    }

    /// Looks at the record. Waits for nothing.
    pub(super) fn with<T>(&self, look: impl FnOnce(&ReplicaRecord) -> T) -> T {
        self.file.with(look)
    }

    pub(super) fn replica(&self) -> Replica {
        self.with(ReplicaRecord::replica)
    }

    /// Changes it; returns when the disk and the engine have it.
    pub(super) fn update(&self, change: impl FnOnce(&mut ReplicaRecord)) {
        if self.file.update(change) {
            let request = ControlRequest {
                name: Some(self.group.clone()),
                ..ControlRequest::of(Order::Told)
            };
            // An engine that is gone reads it at its start; a busy one with the next report.
            let _ = Client::connect(&self.runtime).and_then(|mut engine| engine.send(&request));
        }
    }

    /// What needs somebody.
    pub(super) fn trouble(&self) -> Option<Message> {
        let Some(why) = self.with(|record| record.live.unsaved.clone()) else {
            let place = self.place.display();
            return is_full(&self.place).then(|| msg!(sync_state_disk_full, place));
        };
        Some(msg!(sync_record_unsaved, group = self.group, why))
    }
}
