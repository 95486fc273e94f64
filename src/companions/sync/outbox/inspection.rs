//! The owner's repeated search for files that cannot be copied faithfully.
use super::{SyncOutbox, rested};
use crate::hazards::FileHazards;
use crate::open_files;
use std::time::{Duration, Instant};

/// The shortest pause between two searches.
const PAUSE: Duration = Duration::from_secs(10);

impl SyncOutbox {
    /// The thread that searches. It leaves the disks alone while nothing changes.
    pub(super) fn inspect(&self) {
        let mut last = None;
        while !self.is_closed() {
            let (began, sequence) = (Instant::now(), self.lock().sequence);
            let now = (sequence, open_files::mapped());
            if last.as_ref() != Some(&now) {
                let hazards = FileHazards::search(&self.sync, &now.1);
                self.lock().hazards = hazards;
                last = Some(now);
            }
            let (next, mut state) = (rested(began) + PAUSE, self.lock());
            while !state.closed && Instant::now() < next {
                state = self.wait(state, next.saturating_duration_since(Instant::now()));
            }
        }
    }
}
