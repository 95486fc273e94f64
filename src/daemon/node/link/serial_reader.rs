//! Reception on a serial line, in a thread of its own.
//!
//! Even a non-blocking read or a poll of a terminal waits for the kernel worker that delivers its
//! input (`tty_buffer_flush_work` in `n_tty_read` and `n_tty_poll`). That worker has normal
//! priority and can take 350 ms on a busy machine, which would delay the heartbeats on all links.
//! So this thread copies the input into a pipe for the engine.
use super::serial_settings::{CHECK_SECONDS, SerialSettings, release};
use latido_platform::threads;
use latido_platform::{sched, tty};
use rustix::event::{EventfdFlags, PollFd, PollFlags, Timespec, eventfd, poll};
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::io::Errno;
use rustix::pipe::{PipeFlags, pipe_with};
use serialport::{SerialPort, TTYPort};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

const BUFFER: usize = 512;
/// A UART delivers 16 bytes at a time. The engine is woken only at the end of a frame, or after
/// this many bytes.
const GATHERED: usize = 64;
/// The pause after a spurious wake-up.
const PAUSE: Duration = Duration::from_millis(10);

/// The engine's handle to the reader thread. Dropping it stops the thread, which releases the port.
#[derive(Debug)]
pub(super) struct SerialReader {
    bytes: OwnedFd,
    stop: Arc<OwnedFd>,
    /// The `errno` that stopped the reader thread, or 0.
    error: Arc<AtomicI32>,
    thread: Option<JoinHandle<()>>,
}

impl SerialReader {
    /// Starts the thread, with real-time `priority` if given. `at_once`: forward each byte
    /// immediately, because its timing matters.
    pub(super) fn start(
        port: Arc<TTYPort>,
        priority: Option<u8>,
        at_once: bool,
    ) -> io::Result<SerialReader> {
        let (bytes, out) = pipe_with(PipeFlags::CLOEXEC | PipeFlags::NONBLOCK)?;
        let stop = Arc::new(eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK)?);
        let error = Arc::new(AtomicI32::new(0));
        let (stop_flag, failed) = (Arc::clone(&stop), Arc::clone(&error));
        let settings = SerialSettings::of(tty::descriptor(&port), port.name().unwrap_or_default())?;
        let work = move || {
            if let Some(priority) = priority {
                // The engine requests the same priority and reports a refusal.
                let _ = sched::realtime(priority);
            }
            let gathered = if at_once { 1 } else { GATHERED };
            let ended = carry(&port, settings, &stop_flag, &out, gathered);
            release(tty::descriptor(&port), &port.name().unwrap_or_default());
            let Err(errno) = ended else { return };
            failed.store(errno.raw_os_error(), Ordering::Release);
        };
        let thread = Some(threads::SERIAL.start(work)?);
        Ok(SerialReader { bytes, stop, error, thread })
    }

    /// A descriptor that is readable when input is available or the line has hung up.
    pub(super) fn fd(&self) -> BorrowedFd<'_> {
        self.bytes.as_fd()
    }

    /// Reads without blocking. `Err(AGAIN)`: no input; any other error is fatal.
    pub(super) fn take(&self, buffer: &mut [u8]) -> Result<usize, Errno> {
        let len = rustix::io::read(&self.bytes, buffer)?;
        match self.error.load(Ordering::Acquire) {
            _ if len > 0 => Ok(len),
            0 => Err(Errno::IO),
            error => Err(Errno::from_raw_os_error(error)),
        }
    }

    /// Whether the line has hung up: the device or the other end of a pseudo-terminal is gone.
    pub(super) fn has_ended(&self) -> bool {
        self.thread.as_ref().is_none_or(JoinHandle::is_finished)
    }
}

impl Drop for SerialReader {
    fn drop(&mut self) {
        let _ = rustix::io::write(&*self.stop, &1_u64.to_ne_bytes());
        // Wait for the thread, so that the device is closed before it is reopened.
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// Copies input to `out` until `stop` is readable or the line fails.
fn carry(
    port: &TTYPort,
    mut settings: SerialSettings,
    stop: &OwnedFd,
    out: &OwnedFd,
    gathered: usize,
) -> Result<(), Errno> {
    let line = tty::descriptor(port);
    let (mut buffer, mut held) = ([0; BUFFER], 0);
    loop {
        settings.keep(line)?;
        let mut fds = [PollFd::new(&line, PollFlags::IN), PollFd::new(stop, PollFlags::IN)];
        match poll(&mut fds, Some(&Timespec { tv_sec: CHECK_SECONDS.into(), tv_nsec: 0 })) {
            Ok(0) => continue,
            Ok(_) => {}
            Err(Errno::INTR) => continue,
            Err(error) => return Err(error),
        }
        if !fds[1].revents().is_empty() {
            return Ok(());
        }
        let gone = PollFlags::HUP | PollFlags::ERR | PollFlags::NVAL;
        let gone = fds[0].revents().intersects(gone);
        match rustix::io::read(line, buffer.get_mut(held..).unwrap_or_default()) {
            Ok(0) | Err(Errno::AGAIN) if gone => return Err(Errno::IO),
            Ok(0) | Err(Errno::AGAIN | Errno::INTR) => std::thread::sleep(PAUSE),
            Ok(len) => held += len,
            Err(error) => return Err(error),
        }
        let bytes = buffer.get(..held).unwrap_or_default();
        if held >= gathered || bytes.contains(&0) {
            // If the pipe is full, the bytes are lost, as in a UART overrun.
            let _ = rustix::io::write(out, bytes);
            held = 0;
        }
    }
}
