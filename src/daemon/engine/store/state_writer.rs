//! The writing of state files for the event loop, which must not wait for a disk.
use crate::state::shared_threads::{Sensor, SharedThreads};
use latido_api::Level;
use latido_api::problems::ProblemKind;
use latido_driver::state::Defects;
use latido_messages::Message;
use latido_node::logging::Logger;
use latido_platform::process::Wake;
use latido_platform::threads;
use rustix::fd::{AsFd, BorrowedFd};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::Duration;

/// Retry interval after a failed write.
const AGAIN: Duration = Duration::from_secs(2);

/// Where the writers run, and where they report a failure.
#[derive(Clone, Copy)]
pub(crate) struct StateWriters<'a> {
    pub(crate) threads: &'a SharedThreads,
    pub(crate) logger: &'a Logger,
    pub(crate) defects: &'a Defects,
}

/// The event loop's end of one writer. One value can wait while another is being written.
pub(crate) struct WriteQueue<T> {
    values: SyncSender<T>,
    wake: Arc<Wake>,
}

impl<T> WriteQueue<T> {
    /// Returns false if a value is already waiting. Never blocks or allocates.
    pub(crate) fn put(&self, value: T) -> bool {
        self.values.try_send(value).map(|()| self.wake.set()).is_ok()
    }
}

struct StateWriter<T, W> {
    name: &'static str,
    level: Level,
    write: W,
    values: Receiver<T>,
    wake: Arc<Wake>,
    /// The value whose write has failed.
    unsaved: Option<T>,
    logger: Logger,
    defects: Defects,
}

impl StateWriters<'_> {
    /// Calls `write` for each value, and retries until it succeeds. Meanwhile, the error is listed
    /// as the defect `name` and logged once at `level`.
    pub(super) fn add<T: Send + 'static>(
        self,
        (name, level): (&'static str, Level),
        write: impl FnMut(&T) -> Result<(), Message> + Send + 'static,
    ) -> std::io::Result<WriteQueue<T>> {
        let ((sender, values), wake) = (sync_channel(1), Arc::new(Wake::new()?));
        let queue = WriteQueue { values: sender, wake: wake.clone() };
        let (logger, defects) = (self.logger.clone(), self.defects.clone());
        let writer =
            StateWriter { name, level, write, values, wake, unsaved: None, logger, defects };
        self.threads.add(threads::STATE_FILES, writer);
        Ok(queue)
    }
}

impl<T: Send, W: FnMut(&T) -> Result<(), Message> + Send> Sensor for StateWriter<T, W> {
    fn descriptors(&self) -> Vec<BorrowedFd<'_>> {
        vec![self.wake.as_fd()]
    }

    fn poll(&mut self) -> Option<Duration> {
        self.wake.clear();
        let defect = (ProblemKind::StateDir, self.name);
        loop {
            let value = self.unsaved.take().or_else(|| self.values.try_recv().ok())?;
            if let Err(why) = (self.write)(&value) {
                if self.defects.set(defect, why.clone()) {
                    self.logger.say(self.level, why);
                }
                self.unsaved = Some(value);
                return Some(AGAIN);
            }
            self.defects.clear(defect);
        }
    }
}
