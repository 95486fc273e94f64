//! The stream of DRBD's state changes.
use super::DrbdState;
use latido_platform::process::{Child, Launch, spawn, wait_readable};
use rustix::fd::{AsFd, OwnedFd};
use std::process::Command;
use std::time::Duration;

/// `drbdsetup events2`, which prints the full state and then each change.
pub struct DrbdEvents {
    child: Child,
    pipe: OwnedFd,
    /// An incomplete line.
    rest: Vec<u8>,
    state: DrbdState,
}

impl DrbdEvents {
    /// Starts the program, which loads the DRBD module if necessary.
    pub fn open() -> std::io::Result<DrbdEvents> {
        let mut command = Command::new("drbdsetup");
        command.args(["events2", "all"]);
        let (child, pipe) = spawn(command, Launch::default())?;
        Ok(DrbdEvents { child, pipe, rest: Vec::new(), state: DrbdState::default() })
    }

    /// The state after the events read so far.
    pub fn state(&self) -> &DrbdState {
        &self.state
    }

    /// Waits up to `limit` for events and reads them. Returns `None` if there were none, and
    /// `Some(false)` if `drbdsetup` has exited.
    pub fn read(&mut self, limit: Duration) -> Option<bool> {
        wait_readable(&[Some(self.pipe.as_fd())], Some(limit));
        let (mut part, mut news) = ([0; 4096], None);
        loop {
            match rustix::io::read(&self.pipe, &mut part) {
                Ok(0) => return Some(false),
                Ok(count) => {
                    self.rest.extend_from_slice(&part[..count]);
                    while let Some(end) = self.rest.iter().position(|byte| *byte == b'\n') {
                        let line: Vec<u8> = self.rest.drain(..=end).collect();
                        self.state.read(&String::from_utf8_lossy(&line));
                    }
                    // Truncate an overlong line; it cannot be valid.
                    self.rest.truncate(part.len());
                    news = Some(true);
                }
                Err(rustix::io::Errno::INTR) => {}
                Err(rustix::io::Errno::AGAIN) => return news,
                Err(_) => return Some(false),
            }
        }
    }
}

impl Drop for DrbdEvents {
    fn drop(&mut self) {
        self.child.kill(Duration::ZERO);
    }
}
