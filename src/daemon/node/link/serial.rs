//! Serial links: 8 data bits, no parity, 1 stop bit, and by default no flow control.
//!
//! With flow control, a dead peer or a three-wire cable would block the output. Instead, frames
//! that a slow line cannot carry are dropped: at most one waits behind the driver's queue, and a
//! newer one replaces it. That queue is also calculated from the baud rate, because a
//! pseudo-terminal reports none, and a USB adapter hides its own buffer.
//!
//! DTR and RTS are up while the port is open. The kernel drops them on close (HUPCL), even after a
//! crash. The peer sees them on its DSR, DCD and CTS inputs.
use super::bus::{BusAccess, FrameOwner};
use super::modem_lines::{self, LineWatcher, LinesSeen};
use super::serial_reader::SerialReader;
use super::{LossCause, OpenFailure, PortCounters, Received, Sent};
use latido_config::line::bytes_us;
use latido_config::{Flow, Modem, SerialLine};
use latido_core::framing::{Deframer, ENCODED_MAX, encode};
use latido_core::limits::FRAME_MAX;
use latido_messages::msg;
use latido_platform::modem::{self, FileLines, Lines};
use latido_platform::tty;
use rustix::event::Timespec;
use rustix::event::epoll::{self, EventData, EventFlags};
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::fs::{FileType, OFlags};
use rustix::io::Errno;
use rustix::time::{Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags};
use serialport::{
    ClearBuffer, DataBits, FlowControl, Parity, SerialPort, SerialPortBuilder, StopBits, TTYPort,
};
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Maximum number of reads per call of `receive`. At 3 Mbaud, 3 KiB arrive in 10 ms.
const READS_MAX: usize = 8;
const READ_LEN: usize = 512;

/// An open serial line.
pub(super) struct Serial {
    // Shared with the threads that read its data and its modem lines.
    port: Arc<TTYPort>,
    device: PathBuf,
    baud: u32,
    intake: SerialReader,
    /// Readable when there is input or the timer has fired.
    ready: OwnedFd,
    /// Fires when the driver's queue has drained enough to write the pending frame.
    timer: OwnedFd,
    /// Whether the timer is running or has fired.
    armed: bool,
    deframer: Deframer,
    input: BufferSlice<READ_LEN>,
    /// The frame being written; the driver has accepted the bytes before `from`.
    current: BufferSlice<ENCODED_MAX>,
    /// The next frame to send.
    next: BufferSlice<ENCODED_MAX>,
    /// When the line, at its baud rate, finishes sending the frames that it was given.
    idle_at: Instant,
    /// The bus arbitration state, if several nodes share the line.
    bus: Option<BusAccess>,
    /// The peer's modem lines, if the port has any.
    watch: Option<LineWatcher>,
}

/// A buffer whose valid bytes are `from..to`.
struct BufferSlice<const N: usize> {
    bytes: [u8; N],
    from: usize,
    to: usize,
}

impl<const N: usize> BufferSlice<N> {
    const EMPTY: Self = BufferSlice { bytes: [0; N], from: 0, to: 0 };

    fn rest(&self) -> &[u8] {
        self.bytes.get(self.from..self.to).unwrap_or_default()
    }

    fn is_empty(&self) -> bool {
        self.from >= self.to
    }

    fn set(&mut self, len: usize) {
        (self.from, self.to) = (0, len);
    }
}

impl fmt::Debug for Serial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Serial").field("device", &self.device).field("baud", &self.baud).finish()
    }
}

impl Serial {
    /// Opens the line. `priority`: the real-time priority of the reader thread.
    pub(super) fn open(
        device: &Path,
        baud: u32,
        line: &SerialLine,
        priority: Option<u8>,
    ) -> Result<Self, OpenFailure> {
        check_device(device)?;
        let Some(path) = device.to_str() else {
            return Err(OpenFailure::new(
                msg!(link_path_not_utf8, device),
                msg!(link_path_not_utf8_fix),
            ));
        };
        let port = open_tty(serialport::new(path, baud), line.flow)
            .map_err(|error| explain(device, baud, &error))?;
        let real = port.baud_rate().unwrap_or(baud);
        // Refuse a baud rate that is off by more than 3 %: the stop bit would be missed.
        if u64::from(real.abs_diff(baud)) * 100 > u64::from(baud) * 3 {
            return Err(OpenFailure::new(
                msg!(link_baud_inexact, device, baud, real),
                msg!(link_baud_inexact_fix),
            ));
        }
        // Raise DTR and RTS, ignoring errors: pseudo-terminals have no modem lines.
        let _ = modem::set(tty::descriptor(&port), modem::OwnLines::Both, true);
        let bus = line.bus.map(|bus| BusAccess::new(&bus, baud, tty::descriptor(&port)));
        let port = Arc::new(port);
        let kernel = |error: std::io::Error| {
            OpenFailure::new(msg!(labelled, label = device, text = error), msg!(link_limits_fix))
        };
        let intake =
            SerialReader::start(Arc::clone(&port), priority, bus.is_some()).map_err(kernel)?;
        let (ready, timer) = watch(&intake).map_err(|error| kernel(error.into()))?;
        let watch = watch_lines(&port, line, &ready);
        Ok(Serial {
            port,
            intake,
            device: device.to_owned(),
            baud,
            ready,
            timer,
            armed: false,
            deframer: Deframer::new(),
            input: BufferSlice::EMPTY,
            current: BufferSlice::EMPTY,
            next: BufferSlice::EMPTY,
            idle_at: Instant::now(),
            bus,
            watch,
        })
    }

    /// The state of the peer's modem lines; `None` if they are absent or not monitored.
    pub(super) fn lines(&self) -> Option<LinesSeen> {
        self.watch.as_ref().map(LineWatcher::seen)
    }

    pub(super) fn fd(&self) -> BorrowedFd<'_> {
        self.ready.as_fd()
    }

    pub(super) fn baud(&self) -> u32 {
        self.baud
    }

    pub(super) fn wants_write(&self) -> bool {
        !self.current.is_empty() || !self.next.is_empty()
    }

    pub(super) fn receive(
        &mut self,
        buffer: &mut [u8; FRAME_MAX],
        tally: &mut PortCounters,
    ) -> Received {
        if std::mem::take(&mut self.armed) {
            set_timer(&self.timer, 0);
        }
        if let Some(up) = self.watch.as_mut().and_then(LineWatcher::take_change) {
            return Received::Lines(up);
        }
        if let Sent::Lost(loss) = self.go_on(tally) {
            return Received::Lost(loss);
        }
        for _ in 0..READS_MAX {
            if let Some(len) = self.deframe(buffer) {
                return Received::Frame(len);
            }
            tally.damaged = self.deframer.tally().damaged;
            match self.intake.take(&mut self.input.bytes) {
                Err(Errno::AGAIN | Errno::INTR) => return self.plan(tally),
                Ok(len) => self.take(len),
                Err(error) => return Received::Lost(loss(error)),
            }
        }
        match self.deframe(buffer) {
            Some(len) => Received::Frame(len),
            None => self.plan(tally),
        }
    }

    /// Accepts `len` bytes that were read into `input`.
    fn take(&mut self, len: usize) {
        self.input.set(len);
        if let Some(bus) = &mut self.bus {
            bus.bytes(self.input.rest());
        }
    }

    /// Reschedules sending after all input is read, because input changes the turns on a bus.
    fn plan(&mut self, tally: &mut PortCounters) -> Received {
        match self.bus.is_some().then(|| self.go_on(tally)) {
            Some(Sent::Lost(loss)) => Received::Lost(loss),
            _ => Received::Nothing,
        }
    }

    /// Continues any pending output.
    fn go_on(&mut self, tally: &mut PortCounters) -> Sent {
        if self.wants_write() || self.bus.is_some() { self.flush(tally) } else { Sent::Done }
    }

    /// The next frame in the input, skipping our own echo on a bus.
    fn deframe(&mut self, buffer: &mut [u8; FRAME_MAX]) -> Option<usize> {
        loop {
            let mut rest = self.input.bytes.get(self.input.from..self.input.to)?;
            let frame = self.deframer.push(&mut rest);
            self.input.from = self.input.to.saturating_sub(rest.len());
            let frame = frame?;
            let echo = |bus: &mut BusAccess| bus.frame(frame) == FrameOwner::Ours;
            if self.bus.as_mut().is_some_and(echo) {
                continue;
            }
            buffer.get_mut(..frame.len())?.copy_from_slice(frame);
            return Some(frame.len());
        }
    }

    pub(super) fn send(&mut self, frame: &[u8], tally: &mut PortCounters) -> Sent {
        let replaced = !self.next.is_empty();
        let Some(len) = encode(frame, &mut self.next.bytes) else {
            // An oversized frame is the caller's error, not a link failure.
            self.next.set(0);
            tally.busy += 1;
            return Sent::Busy;
        };
        self.next.set(len);
        if let Some(bus) = &mut self.bus {
            bus.learn(frame);
        }
        let sent = self.flush(tally);
        if replaced || sent == Sent::Busy {
            tally.busy += 1;
        }
        sent
    }

    /// Writes as much pending output as the line accepts. `Busy`: the newest frame is still queued.
    pub(super) fn flush(&mut self, tally: &mut PortCounters) -> Sent {
        loop {
            if let Err(loss) = self.write_current() {
                return Sent::Lost(loss);
            }
            if !self.current.is_empty() {
                // The driver is full. Use a timer, because epoll on a terminal can block.
                self.wake_after(self.time_of(self.current.rest().len()));
                let waits = !self.next.is_empty();
                return if waits { Sent::Busy } else { Sent::Done };
            }
            if self.bus.is_some() {
                if !self.has_turn() {
                    return Sent::Done;
                }
                std::mem::swap(&mut self.current, &mut self.next);
                self.next.set(0);
                tally.sent += 1;
                continue;
            }
            if self.next.is_empty() {
                return Sent::Done;
            }
            let len = self.next.rest().len();
            let queued = match self.port.bytes_to_write() {
                Ok(queued) => queued as usize,
                Err(_) if self.intake.has_ended() => return Sent::Lost(LossCause::HangUp),
                Err(_) => 0,
            };
            let now = Instant::now();
            let backlog = self.time_of(queued).max(self.idle_at.saturating_duration_since(now));
            let own = self.time_of(len);
            if backlog > own {
                self.wake_after(backlog - own);
                return Sent::Busy;
            }
            self.idle_at = now + backlog + own;
            std::mem::swap(&mut self.current, &mut self.next);
            self.next.set(0);
            tally.sent += 1;
        }
    }

    /// On a bus: whether a frame is pending and may be sent now. Sets the timer for the next
    /// attempt.
    fn has_turn(&mut self) -> bool {
        let queued = self.port.bytes_to_write().map_or(0, |queued| queued as usize);
        let len = self.next.rest().len();
        let (line, Some(bus)) = (tty::descriptor(&self.port), &mut self.bus) else { return false };
        if let Some(left) = bus.end(line, queued) {
            self.wake_in(left);
            return false;
        }
        if len == 0 {
            return false;
        }
        match bus.chance() {
            Ok(()) => {
                bus.begin(line, len);
                if let Some(left) = bus.end(line, len) {
                    self.wake_in(left);
                }
                true
            }
            Err(left) => {
                self.wake_in(left);
                false
            }
        }
    }

    /// Makes `ready` readable after `micros`.
    fn wake_in(&mut self, micros: u64) {
        set_timer(&self.timer, micros.saturating_mul(1000).max(1));
        self.armed = true;
    }

    fn write_current(&mut self) -> Result<(), LossCause> {
        while !self.current.is_empty() {
            match rustix::io::write(tty::descriptor(&self.port), self.current.rest()) {
                Ok(0) | Err(Errno::AGAIN | Errno::INTR) => return Ok(()),
                Ok(len) => self.current.from += len,
                Err(error) => return Err(loss(error)),
            }
        }
        Ok(())
    }

    /// The time needed to transmit `bytes` bytes.
    fn time_of(&self, bytes: usize) -> Duration {
        Duration::from_micros(bytes_us(bytes as u64, self.baud))
    }

    /// Makes `ready` readable after the line has been sending for `time`.
    fn wake_after(&mut self, time: Duration) {
        // Wait at least a millisecond, because drivers report their queue length in coarse steps.
        self.wake_in(u64::try_from(time.as_micros()).unwrap_or(u64::MAX).max(1000));
    }

    pub(super) fn still_valid(&self) -> bool {
        let open = rustix::fs::fstat(tty::descriptor(&self.port));
        let named = rustix::fs::stat(&self.device);
        match (open, named) {
            (Ok(open), Ok(named)) => open.st_rdev == named.st_rdev && !self.intake.has_ended(),
            (Err(_), _) | (_, Err(_)) => false,
        }
    }

    /// Discards unsent output, so that closing does not wait for it.
    pub(super) fn forget_output(&mut self) {
        self.current.set(0);
        self.next.set(0);
        // This fails if the device is gone.
        let _ = self.port.clear(ClearBuffer::Output);
    }
}

impl Drop for Serial {
    /// Gives the waiting frame to the driver: it may be the announcement of a shutdown.
    fn drop(&mut self) {
        if self.bus.is_none() && self.current.is_empty() {
            let _ = rustix::io::write(tty::descriptor(&self.port), self.next.rest());
        }
    }
}

/// The cause of a fatal error on an open line.
fn loss(error: Errno) -> LossCause {
    match error {
        Errno::IO | Errno::NXIO | Errno::NODEV | Errno::PIPE => LossCause::HangUp,
        other => LossCause::Failed(other),
    }
}

/// Checks that `device` exists and is a character device.
pub(super) fn check_device(device: &Path) -> Result<(), OpenFailure> {
    match rustix::fs::stat(device) {
        Ok(stat) if FileType::from_raw_mode(stat.st_mode) == FileType::CharacterDevice => Ok(()),
        Ok(_) => Err(OpenFailure::new(msg!(link_not_serial, device), msg!(link_not_serial_fix))),
        Err(Errno::NOENT) => {
            Err(OpenFailure::new(msg!(link_no_device, device), msg!(link_no_device_fix)))
        }
        Err(error) => Err(OpenFailure::new(
            msg!(labelled, label = device, text = error.to_string()),
            msg!(link_path_fix),
        )),
    }
}

pub(super) fn open_tty(builder: SerialPortBuilder, flow: Flow) -> serialport::Result<TTYPort> {
    let flow = match flow {
        Flow::None => FlowControl::None,
        Flow::RtsCts => FlowControl::Hardware,
    };
    let builder = builder
        .data_bits(DataBits::Eight)
        .parity(Parity::None)
        .stop_bits(StopBits::One)
        .flow_control(flow);
    let port = TTYPort::open(&builder)?;
    // Discard stale input, which may have arrived at another speed.
    port.clear(ClearBuffer::Input)?;
    hang_up_on_close(tty::descriptor(&port)).map_err(std::io::Error::from)?;
    // The `serialport` crate switches to blocking mode after opening.
    rustix::fs::fcntl_setfl(tty::descriptor(&port), OFlags::NONBLOCK)
        .map_err(std::io::Error::from)?;
    Ok(port)
}

/// Makes the kernel drop DTR and RTS when the port is closed, so that the peer notices at once.
fn hang_up_on_close(port: BorrowedFd<'_>) -> rustix::io::Result<()> {
    let mut settings = rustix::termios::tcgetattr(port)?;
    settings.control_modes |= rustix::termios::ControlModes::HUPCL;
    rustix::termios::tcsetattr(port, rustix::termios::OptionalActions::Now, &settings)
}

/// Monitors the peer's modem lines if possible. The link also works without them.
fn watch_lines(port: &Arc<TTYPort>, line: &SerialLine, ready: &OwnedFd) -> Option<LineWatcher> {
    // Ignore CTS under flow control, where it does not indicate the peer's presence.
    let flow = if line.flow == Flow::RtsCts { Lines::CTS } else { Lines::NONE };
    let watch = match &line.modem {
        Modem::Off => return None,
        Modem::File(path) => LineWatcher::start(modem_lines::reader(FileLines(path.clone()))),
        Modem::Device => {
            modem::read(tty::descriptor(port)).ok()?;
            let port = Arc::downgrade(port);
            LineWatcher::start(move || {
                let port = port.upgrade()?;
                Some(modem::read(tty::descriptor(&port)).map(|lines| lines.without(flow)))
            })
        }
    };
    let watch = watch.ok()?;
    epoll::add(ready, watch.fd(), EventData::new_u64(2), EventFlags::IN).ok()?;
    Some(watch)
}

pub(super) fn explain(device: &Path, baud: u32, error: &serialport::Error) -> OpenFailure {
    match error.kind() {
        serialport::ErrorKind::NoDevice => {
            OpenFailure::new(msg!(link_device_busy, device), msg!(link_device_busy_fix, device))
        }
        serialport::ErrorKind::Io(std::io::ErrorKind::PermissionDenied) => OpenFailure::new(
            msg!(link_device_denied, device, error = error.to_string()),
            msg!(link_device_denied_fix),
        ),
        serialport::ErrorKind::InvalidInput
        | serialport::ErrorKind::Io(std::io::ErrorKind::InvalidInput) => OpenFailure::new(
            msg!(link_baud_refused, device, baud, error = error.to_string()),
            msg!(link_baud_refused_fix),
        ),
        serialport::ErrorKind::Io(_) | serialport::ErrorKind::Unknown => OpenFailure::new(
            msg!(link_device_error, device, error = error.to_string()),
            msg!(link_device_error_fix),
        ),
    }
}

/// Returns an epoll descriptor for the input and a timer, and that timer.
fn watch(intake: &SerialReader) -> rustix::io::Result<(OwnedFd, OwnedFd)> {
    let ready = epoll::create(epoll::CreateFlags::CLOEXEC)?;
    let timer = rustix::time::timerfd_create(
        TimerfdClockId::Monotonic,
        TimerfdFlags::CLOEXEC | TimerfdFlags::NONBLOCK,
    )?;
    epoll::add(&ready, intake.fd(), EventData::new_u64(0), EventFlags::IN)?;
    epoll::add(&ready, &timer, EventData::new_u64(1), EventFlags::IN)?;
    Ok((ready, timer))
}

/// Sets `timer` to fire once after `nanos` nanoseconds, or disarms it if `nanos` is 0.
fn set_timer(timer: &OwnedFd, nanos: u64) {
    const SECOND: u64 = 1_000_000_000;
    let never = Timespec { tv_sec: 0, tv_nsec: 0 };
    let at = Timespec { tv_sec: (nanos / SECOND) as i64, tv_nsec: (nanos % SECOND) as _ };
    let once = Itimerspec { it_interval: never, it_value: at };
    // Fails only for invalid times.
    let _ = rustix::time::timerfd_settime(timer, TimerfdTimerFlags::empty(), &once);
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::event::{PollFd, PollFlags, poll};
    use std::time::{Duration, Instant};

    fn readable(fd: BorrowedFd<'_>, wait: i64) -> bool {
        let mut polled = [PollFd::new(&fd, PollFlags::IN)];
        poll(&mut polled, Some(&Timespec { tv_sec: wait, tv_nsec: 0 })).expect("poll") == 1
    }

    #[test]
    fn the_line_wakes_the_port_when_it_has_sent_enough_and_only_once() {
        let (_master, slave) = TTYPort::pair().expect("a pseudo-terminal");
        let device = PathBuf::from(slave.name().expect("its name"));
        drop(slave);
        let Ok(mut serial) = Serial::open(&device, 9600, &SerialLine::default(), None) else {
            panic!("opens")
        };
        let begin = Instant::now();
        // Sending 96 bytes at 9600 baud takes 100 ms.
        serial.wake_after(serial.time_of(96));
        assert!(readable(serial.fd(), 20));
        assert!(begin.elapsed() >= Duration::from_millis(100));
        let mut buffer = [0; FRAME_MAX];
        assert_eq!(serial.receive(&mut buffer, &mut PortCounters::default()), Received::Nothing);
        assert!(!readable(serial.fd(), 0));
    }
}
