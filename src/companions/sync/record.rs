//! The companion's access to a group's generation record. The engine is the first to learn of each
//! change.
use latido_api::replica::{RecordFile, ReplicaRecord};
use latido_api::{Client, ControlRequest, Order};
use latido_config::FileSync;
use latido_core::replica::Replica;
use latido_messages::{Message, msg};
use latido_platform::mount_table::is_full;
use latido_replication::rewind::ReplicaHistory;
use std::path::{Path, PathBuf};

/// Updates a group's generation record.
#[derive(Debug)]
pub(super) struct RecordWriter {
    file: RecordFile,
    group: String,
    roots: Vec<PathBuf>,
    runtime: PathBuf,
    place: PathBuf,
}

impl RecordWriter {
    pub(super) fn open(sync: &FileSync, place: &Path, runtime: &Path) -> RecordWriter {
        let file = RecordFile::new(sync, place, runtime);
        if !file.refresh() {
            // Load the record here, since the engine could not put it in the runtime directory.
            file.load(&[]);
            file.verify();
        }
        let (group, runtime, place) = (sync.group.clone(), runtime.to_owned(), place.to_owned());
        let recorder = RecordWriter { file, group, roots: sync.paths.clone(), runtime, place };
        recorder.recover();
        // The owner's files in a directory that a reload has added count as new writes.
        if recorder.with(|it| it.lacks_any_of(&sync.paths) && it.live.watched_until.is_none()) {
            recorder.update(ReplicaRecord::altered);
        }
        recorder
    }

    /// Completes an interrupted commit, whose changes looked like damage at start-up, and
    /// removes all other staged files. No receiver may be working.
    pub(super) fn recover(&self) {
        match crate::journal::recover(&self.roots) {
            None => {}
            Some(Ok(())) => self.update(|record| {
                record.sample.renew(&self.roots);
                record.live.damaged = false;
            }),
            Some(Err(error)) => {
                println!(
                    "{}: cannot complete an interrupted update of its files: {error}",
                    self.group
                );
                self.update(ReplicaRecord::altered);
            }
        }
    }

    /// Whether one of the `paths` is a single file, or was one before its deletion.
    pub(super) fn is_single_file(&self, root: &Path) -> bool {
        let was = self.with(|record| record.single_files.iter().any(|it| it == root));
        let Ok(found) = root.symlink_metadata() else {
            return was && root.parent().is_some_and(Path::is_dir);
        };
        if found.is_file() != was {
            self.update(|record| {
                record.single_files.retain(|it| it != root && self.roots.contains(it));
                record.single_files.extend(found.is_file().then(|| root.to_owned()));
            });
        }
        found.is_file()
    }

    /// Reads the record without waiting for the disk.
    pub(super) fn with<T>(&self, look: impl FnOnce(&ReplicaRecord) -> T) -> T {
        self.file.with(look)
    }

    pub(super) fn replica(&self) -> Replica {
        self.with(ReplicaRecord::replica)
    }

    pub(super) fn history(&self) -> ReplicaHistory {
        self.with(|it| ReplicaHistory {
            replica: it.replica(),
            shared: it.shared,
            exchanged: it.exchanged(),
        })
    }

    /// Changes the record, saves it, and passes it to the engine.
    pub(super) fn update(&self, change: impl FnOnce(&mut ReplicaRecord)) {
        if self.file.update(change) {
            let request = ControlRequest {
                name: Some(self.group.clone()),
                ..ControlRequest::of(Order::Report)
            };
            // If this fails, the engine reads the record at its next start or with the next report.
            let _ = Client::connect(&self.runtime).and_then(|mut engine| engine.send(&request));
        }
    }

    /// A problem that needs an administrator.
    pub(super) fn problem(&self) -> Option<Message> {
        let Some(why) = self.with(|record| record.live.unsaved.clone()) else {
            let place = self.place.display();
            return is_full(&self.place).then(|| msg!(sync_state_disk_full, place));
        };
        Some(msg!(sync_record_unsaved, group = self.group, why))
    }
}
