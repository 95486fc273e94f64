//! The runner for child processes: reads their output and waits for their exit until a deadline.
use super::process::{Child, ChildExit, TICK, wait_readable};
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::io::Errno;
use std::convert::Infallible;
use std::time::{Duration, Instant};

/// The pause between reads while output is being discarded.
const FLOOD_PAUSE: Duration = Duration::from_millis(10);
/// Maximum number of bytes discarded in one read, so that endless output cannot delay the deadline.
const DISCARD_MAX: usize = 128 << 10;

/// A reader of a child's non-blocking pipes; `()` reads nothing.
pub trait ChildOutput {
    /// Reads what is available now.
    fn read(&mut self) {}

    /// The pipes that are still open.
    fn pipes(&self) -> [Option<BorrowedFd<'_>>; 2] {
        [None, None]
    }

    /// Whether output is being discarded. It is then read at intervals, to save CPU time.
    fn is_flooded(&self) -> bool {
        false
    }
}

impl ChildOutput for () {}

impl Child {
    /// Reads the child's output until the child exits. At the deadline, kills it as [`Child::kill`]
    /// does and returns `None`.
    pub fn run_until(
        &mut self,
        deadline: Instant,
        grace: Duration,
        output: &mut impl ChildOutput,
    ) -> Option<ChildExit> {
        let Ok(exit) = self.supervise(output, None, |_, _| Ok::<_, Infallible>(deadline));
        if exit.is_none() {
            self.kill(grace);
            output.read();
        }
        exit
    }

    /// Reads the child's output until the child exits, the deadline passes (`None`), or `check`
    /// cancels the wait. In the last two cases the child is still running, and the caller decides
    /// how to stop it.
    ///
    /// `check` gets the current time and returns the deadline, which may move. It is called before
    /// each wait; new output or a readable `wake` ends a wait. `wake` is not cleared.
    ///
    /// # Errors
    /// The error that `check` returned.
    pub fn supervise<O: ChildOutput, E>(
        &mut self,
        output: &mut O,
        wake: Option<BorrowedFd<'_>>,
        mut check: impl FnMut(&O, Instant) -> Result<Instant, E>,
    ) -> Result<Option<ChildExit>, E> {
        loop {
            // Check for the exit before reading, so that no final output is missed.
            let exit = self.ended();
            output.read();
            let now = Instant::now();
            if exit.is_some() {
                return Ok(exit);
            }
            let deadline = check(output, now)?;
            if deadline <= now {
                return Ok(None);
            }
            let left = deadline.saturating_duration_since(Instant::now());
            let left = if self.fd().is_none() { left.min(TICK) } else { left };
            if output.is_flooded() {
                wait_readable(&[wake, self.fd()], Some(left.min(FLOOD_PAUSE)));
            } else {
                let [first, second] = output.pipes();
                wait_readable(&[wake, self.fd(), first, second], Some(left));
            }
        }
    }
}

/// The beginning or the end of a child's output.
pub struct CapturedOutput {
    pipe: Option<OwnedFd>,
    bytes: Vec<u8>,
    limit: usize,
    keeps_tail: bool,
    flooded: bool,
}

impl CapturedOutput {
    /// Keeps the first `limit` bytes from a non-blocking pipe.
    pub fn head(pipe: OwnedFd, limit: usize) -> Self {
        Self { pipe: Some(pipe), bytes: Vec::new(), limit, keeps_tail: false, flooded: false }
    }

    /// Keeps the last `limit` bytes.
    pub fn tail(pipe: OwnedFd, limit: usize) -> Self {
        Self { keeps_tail: true, ..Self::head(pipe, limit) }
    }

    /// Whether a process may still write to the pipe.
    pub fn is_open(&self) -> bool {
        self.pipe.is_some()
    }

    /// The captured output, with invalid UTF-8 replaced.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.bytes).into_owned()
    }

    /// The captured bytes, unmodified.
    pub fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }
}

impl ChildOutput for CapturedOutput {
    fn read(&mut self) {
        let (mut part, mut discarded) = ([0; 4096], 0);
        while discarded < DISCARD_MAX
            && let Some(pipe) = &self.pipe
        {
            match rustix::io::read(pipe, &mut part) {
                Ok(count @ 1..) => self.bytes.extend_from_slice(&part[..count]),
                Err(Errno::INTR) => {}
                Err(Errno::AGAIN) => break,
                Ok(0) | Err(_) => self.pipe = None,
            }
            let excess = self.bytes.len().saturating_sub(self.limit);
            if self.keeps_tail {
                self.bytes.drain(..excess);
            }
            self.bytes.truncate(self.limit);
            discarded += excess;
        }
        self.flooded |= discarded > 0;
    }

    fn pipes(&self) -> [Option<BorrowedFd<'_>>; 2] {
        [self.pipe.as_ref().map(AsFd::as_fd), None]
    }

    fn is_flooded(&self) -> bool {
        self.flooded
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::process::{Launch, Wake, spawn};

    const LONG: Duration = Duration::from_secs(30);

    fn shell(script: &str) -> (Child, OwnedFd) {
        let mut command = std::process::Command::new("/bin/sh");
        command.args(["-c", script]);
        spawn(command, Launch::default()).expect("a shell")
    }

    #[test]
    fn the_head_or_the_tail_of_more_than_a_pipe_holds_is_kept() {
        let head: fn(OwnedFd, usize) -> CapturedOutput = CapturedOutput::head;
        for (capture, kept) in [(head, "first"), (CapturedOutput::tail, "\0last")] {
            let (mut child, pipe) = shell("printf first; head -c 300000 /dev/zero; printf last");
            let mut output = capture(pipe, 5);
            let exit = child.run_until(Instant::now() + LONG, Duration::ZERO, &mut output);
            assert_eq!((exit, &*output.text()), (Some(ChildExit::Exited(0)), kept));
        }
    }

    #[test]
    fn at_the_deadline_a_child_is_killed_even_if_it_prints_without_end() {
        for (grace, signal) in [(LONG, 15), (Duration::ZERO, 9)] {
            let (mut child, pipe) = shell("exec yes");
            let deadline = Instant::now() + Duration::from_millis(50);
            assert_eq!(child.run_until(deadline, grace, &mut CapturedOutput::tail(pipe, 9)), None);
            assert!(Instant::now() >= deadline);
            assert_eq!(child.ended(), Some(ChildExit::Signalled(signal)));
        }
    }

    #[test]
    fn a_wake_up_runs_the_check_and_a_cancelled_child_lives_on() {
        let (mut child, _pipe) = shell("exec sleep 60");
        let (wake, start, mut woken) = (Wake::new().expect("an eventfd"), Instant::now(), false);
        let result = child.supervise(&mut (), Some(wake.as_fd()), |(), _| {
            wake.set();
            if std::mem::replace(&mut woken, true) { Err("cancelled") } else { Ok(start + LONG) }
        });
        assert_eq!((result, child.ended()), (Err("cancelled"), None));
        assert!(start.elapsed() < LONG && child.kill(Duration::ZERO));
    }
}
