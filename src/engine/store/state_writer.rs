//! A thread that writes a state file for the engine, which must not wait for a disk.
use latido_api::Level;
use latido_api::problems::ProblemKind;
use latido_messages::Message;
use latido_node::logging::Logger;
use latido_platform::thread;
use latido_state::Defects;
use std::sync::mpsc::{SyncSender, sync_channel};

/// Retry interval after a failed write.
const AGAIN: std::time::Duration = std::time::Duration::from_secs(2);
/// The stack size in bytes. Small, because stacks are locked into memory.
const STACK: usize = 128 << 10;

/// Starts the thread `name`, which calls `write` for each value received and retries until the call
/// succeeds. Meanwhile, the error is listed as the defect `name` and logged once at `level`.
pub(crate) fn start<T: Send + 'static>(
    (name, level): (&'static str, Level),
    logger: Logger,
    defects: Defects,
    mut write: impl FnMut(&T) -> Result<(), Message> + Send + 'static,
) -> std::io::Result<SyncSender<T>> {
    let (sender, values) = sync_channel(1);
    thread::start(name, STACK, move || {
        while let Ok(value) = values.recv() {
            while let Err(text) = write(&value) {
                if defects.set((ProblemKind::StateDir, name), text.clone()) {
                    logger.say(level, text);
                }
                std::thread::sleep(AGAIN);
            }
            defects.clear((ProblemKind::StateDir, name));
        }
    })?;
    Ok(sender)
}
