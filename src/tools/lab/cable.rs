//! A null-modem cable: two pseudo-terminals and a thread that carries bytes between them.
use super::error::{ErrorContext, LabResult};
use rustix::event::{EventfdFlags, PollFd, PollFlags, Timespec};
use rustix::pty::OpenptFlags;
use rustix::termios::OptionalActions;
use std::collections::VecDeque;
use std::fs;
use std::os::fd::OwnedFd;
use std::os::unix::fs::{OpenOptionsExt, symlink};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// Bytes buffered per direction. The sender blocks when the buffer is full.
const BUFFER_MAX: usize = 4096;
/// The size of the simulated UART FIFO. Bytes are delivered in chunks of about this size.
const FIFO: usize = 16;
/// Polling interval for an end that no process has open.
const CLOSED_PAUSE: Duration = Duration::from_millis(5);

/// One of a cable's two ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CableEnd {
    /// The end at the cable's first node.
    First,
    /// The end at the cable's second node.
    Second,
}

impl CableEnd {
    fn index(self) -> usize {
        match self {
            CableEnd::First => 0,
            CableEnd::Second => 1,
        }
    }
}

/// A serial cable with fault injection: cuts, unplugging and noise.
#[derive(Debug)]
pub struct NullModem {
    state: Arc<Mutex<CableState>>,
    /// Per sender: held between reading bytes from its terminal and queueing them. Lock it before
    /// `state`.
    read_lock: Arc<[Mutex<()>; 2]>,
    /// The eventfds that wake the delivery thread and the two reader threads.
    wakes: [Arc<OwnedFd>; 3],
    threads: Vec<JoinHandle<()>>,
}

#[derive(Debug)]
struct CableState {
    /// Bytes per second, or `None` for no limit.
    speed: Option<f64>,
    /// The device paths that the nodes open, which are symlinks to the pseudo-terminals.
    paths: [PathBuf; 2],
    masters: [Option<Arc<OwnedFd>>; 2],
    /// Per end: whether a process had the device open at the last read.
    open: [bool; 2],
    /// Per sender: whether its bytes are dropped.
    lost: [bool; 2],
    /// Indexed by sender.
    directions: [CableQueue; 2],
    stopped: bool,
}

/// The bytes in transit in one direction.
#[derive(Debug)]
struct CableQueue {
    queue: VecDeque<u8>,
    /// When the line finishes transmitting the last chunk.
    busy_until: Instant,
    carried: u64,
}

impl Default for CableQueue {
    fn default() -> CableQueue {
        CableQueue { queue: VecDeque::new(), busy_until: Instant::now(), carried: 0 }
    }
}

impl NullModem {
    /// Creates two connected devices at `paths`. `baud`, if given, limits the speed at ten bits per
    /// byte.
    pub fn new(paths: [PathBuf; 2], baud: Option<u32>) -> LabResult<NullModem> {
        let eventfd = || {
            let flags = EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK;
            rustix::event::eventfd(0, flags).map(Arc::new).doing("creating a cable")
        };
        let wakes = [eventfd()?, eventfd()?, eventfd()?];
        let masters = [Some(pseudo_terminal(&paths[0])?), Some(pseudo_terminal(&paths[1])?)];
        let state = Arc::new(Mutex::new(CableState {
            speed: baud.map(|baud| f64::from(baud) / 10.0),
            paths,
            masters,
            open: [false; 2],
            lost: [false; 2],
            directions: Default::default(),
            stopped: false,
        }));
        let mut cable = NullModem { state, read_lock: Arc::default(), wakes, threads: Vec::new() };
        for end in [None, Some(0), Some(1)] {
            let (state, [delivery_wake, reader_wakes @ ..]) =
                (Arc::clone(&cable.state), cable.wakes.clone());
            let read_lock = Arc::clone(&cable.read_lock);
            let thread =
                std::thread::Builder::new().name("null-modem".into()).spawn(move || match end {
                    None => deliver_loop(&state, &delivery_wake),
                    Some(end) => {
                        read_loop(&state, end, &read_lock[end], &reader_wakes[end], &delivery_wake)
                    }
                });
            cable.threads.push(thread.doing("starting the cable's threads")?);
        }
        Ok(cable)
    }

    /// The path of the device at `end`.
    pub fn path(&self, end: CableEnd) -> PathBuf {
        self.lock().paths[end.index()].clone()
    }

    /// Connects or breaks the wire from `sender`; break both wires to cut the cable. Bytes written
    /// while a wire is broken never arrive.
    pub fn set(&self, sender: CableEnd, arrives: bool) {
        let end = sender.index();
        let read_lock = lock(&self.read_lock[end]);
        let (was_lost, master) = {
            let state = self.lock();
            (state.lost[end], state.masters[end].clone())
        };
        if let Some(master) = master.filter(|_| was_lost && arrives) {
            while let Ok(1..) = rustix::io::read(&master, &mut [0; BUFFER_MAX]) {}
        }
        let mut state = self.lock();
        state.lost[end] = !arrives;
        if was_lost || !arrives {
            state.directions[end].queue.clear();
        }
        drop((state, read_lock));
        self.wake();
    }

    /// Simulates unplugging a USB adapter: the device disappears, even if it is open.
    pub fn unplug(&self, end: CableEnd) {
        let mut state = self.lock();
        let _ = fs::remove_file(&state.paths[end.index()]);
        state.masters[end.index()] = None;
        state.open[end.index()] = false;
        state.directions.iter_mut().for_each(|direction| direction.queue.clear());
        drop(state);
        self.wake();
    }

    /// Reconnects `end` as a new device with the same path.
    pub fn plug(&self, end: CableEnd) -> LabResult<()> {
        self.unplug(end);
        let mut state = self.lock();
        let master = pseudo_terminal(&state.paths[end.index()])?;
        state.masters[end.index()] = Some(master);
        drop(state);
        self.wake();
        Ok(())
    }

    /// Delivers arbitrary bytes, such as noise, to `receiver`. Bytes that overflow the buffer are
    /// dropped.
    pub fn inject(&self, receiver: CableEnd, bytes: &[u8]) {
        let mut state = self.lock();
        let queue = &mut state.directions[1 - receiver.index()].queue;
        let room = BUFFER_MAX.saturating_sub(queue.len());
        queue.extend(bytes.iter().take(room));
        drop(state);
        self.wake();
    }

    /// The number of bytes delivered from `sender`.
    pub fn carried(&self, sender: CableEnd) -> u64 {
        self.lock().directions[sender.index()].carried
    }

    fn lock(&self) -> MutexGuard<'_, CableState> {
        lock(&self.state)
    }

    fn wake(&self) {
        for wake in &self.wakes {
            let _ = rustix::io::write(wake, &1_u64.to_ne_bytes());
        }
    }
}

impl Drop for NullModem {
    fn drop(&mut self) {
        self.lock().stopped = true;
        self.wake();
        for thread in self.threads.drain(..) {
            let _ = thread.join();
        }
        for path in &self.lock().paths {
            let _ = fs::remove_file(path);
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Creates a pseudo-terminal in raw mode, and a symlink to it at `path`.
fn pseudo_terminal(path: &Path) -> LabResult<Arc<OwnedFd>> {
    let flags = OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC;
    let make = || {
        let master = rustix::pty::openpt(flags)?;
        rustix::pty::unlockpt(&master)?;
        let nonblocking = rustix::fs::fcntl_getfl(&master)? | rustix::fs::OFlags::NONBLOCK;
        rustix::fs::fcntl_setfl(&master, nonblocking)?;
        let name = rustix::pty::ptsname(&master, Vec::new())?;
        let name = PathBuf::from(name.to_string_lossy().into_owned());
        // Switch to raw mode: unlike a UART, a terminal echoes by default.
        let slave = fs::File::options()
            .read(true)
            .write(true)
            .custom_flags(rustix::fs::OFlags::NOCTTY.bits().cast_signed())
            .open(&name)?;
        let mut settings = rustix::termios::tcgetattr(&slave)?;
        settings.make_raw();
        rustix::termios::tcsetattr(&slave, OptionalActions::Now, &settings)?;
        symlink(name, path)?;
        Ok::<_, std::io::Error>(Arc::new(master))
    };
    make().doing(format!("making the serial device {}", path.display()))
}

/// Delivers queued bytes until stopped. Reading is left to other threads, because polling a
/// terminal waits for a low-priority kernel thread and would delay the other direction.
fn deliver_loop(state: &Mutex<CableState>, wake: &OwnedFd) {
    super::raise_priority();
    loop {
        let pause = {
            let mut state = lock(state);
            if state.stopped {
                return;
            }
            let now = Instant::now();
            let pauses = [0, 1].map(|sender| state.deliver(sender, now));
            pauses.into_iter().flatten().min()
        };
        if !wait(None, wake, pause) {
            return;
        }
    }
}

/// Reads from one end into its queue until stopped.
fn read_loop(
    state: &Mutex<CableState>,
    end: usize,
    read_lock: &Mutex<()>,
    wake: &OwnedFd,
    delivery_wake: &OwnedFd,
) {
    super::raise_priority();
    let mut buffer = [0; BUFFER_MAX];
    loop {
        let read_lock = lock(read_lock);
        let (master, room) = {
            let state = lock(state);
            if state.stopped {
                return;
            }
            let room = BUFFER_MAX.saturating_sub(state.directions[end].queue.len());
            (state.masters[end].clone(), room)
        };
        let read = match &master {
            Some(master) if room > 0 => rustix::io::read(master, &mut buffer[..room]),
            _ => Ok(0),
        };
        let open = matches!(read, Ok(1..) | Err(rustix::io::Errno::AGAIN));
        {
            let mut state = lock(state);
            let same =
                state.masters[end].as_ref().map(Arc::as_ptr) == master.as_ref().map(Arc::as_ptr);
            state.open[end] = same && (open || room == 0);
            if let Ok(length @ 1..) = read
                && same
            {
                state.directions[end].queue.extend(&buffer[..length]);
                let _ = rustix::io::write(delivery_wake, &1_u64.to_ne_bytes());
                continue;
            }
        }
        drop(read_lock);
        // If the end is closed or the queue is full, retry after a pause.
        let (line, pause) =
            if open { (master.as_deref(), None) } else { (None, Some(CLOSED_PAUSE)) };
        if !wait(line, wake, pause) {
            return;
        }
    }
}

/// Blocks until `line` is readable, `wake` is signalled, or `pause` elapses.
fn wait(line: Option<&OwnedFd>, wake: &OwnedFd, pause: Option<Duration>) -> bool {
    let mut fds = vec![PollFd::new(wake, PollFlags::IN)];
    fds.extend(line.map(|line| PollFd::new(line, PollFlags::IN)));
    let timeout = pause.and_then(|pause| Timespec::try_from(pause).ok());
    let polled = rustix::event::poll(&mut fds, timeout.as_ref());
    let _ = rustix::io::read(wake, &mut [0; 8]);
    matches!(polled, Ok(_) | Err(rustix::io::Errno::INTR))
}

impl CableState {
    /// Delivers the bytes that are due. Returns the time until the next chunk is due.
    fn deliver(&mut self, sender: usize, now: Instant) -> Option<Duration> {
        let direction = &mut self.directions[sender];
        while !direction.queue.is_empty() {
            if direction.busy_until > now {
                return Some(direction.busy_until - now);
            }
            let length = if self.speed.is_some() { FIFO } else { BUFFER_MAX };
            let chunk: Vec<u8> =
                direction.queue.drain(..length.min(direction.queue.len())).collect();
            if let Some(speed) = self.speed {
                let time = Duration::from_secs_f64(chunk.len() as f64 / speed);
                // Count from the end of the previous chunk, so that late wake-ups do not reduce the
                // speed. Limit the credit that an idle line can build up.
                let free = direction.busy_until.max(now.checked_sub(CLOSED_PAUSE).unwrap_or(now));
                direction.busy_until = free + time;
            }
            let open = self.open[1 - sender];
            let Some(master) = self.masters[1 - sender].as_ref().filter(|_| !self.lost[sender])
            else {
                continue;
            };
            // If the receiver does not read, bytes are lost, as in a UART overrun.
            if open || is_open(master) {
                direction.carried += rustix::io::write(master, &chunk).unwrap_or(0) as u64;
            }
        }
        None
    }
}

/// Whether a process has the other side of the pseudo-terminal open.
fn is_open(master: &OwnedFd) -> bool {
    let mut fds = [PollFd::new(master, PollFlags::empty())];
    let _ = rustix::event::poll(&mut fds, Some(&Timespec::default()));
    !fds[0].revents().contains(PollFlags::HUP)
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;
    use std::fs::File;
    use std::io::{Read, Write};

    /// A cable in a temporary directory that is removed on drop.
    struct Fixture {
        cable: NullModem,
        _dir: TempDir,
    }

    impl Fixture {
        fn new(baud: Option<u32>) -> Fixture {
            let dir = TempDir::new();
            let cable = NullModem::new([dir.join("one"), dir.join("two")], baud).unwrap();
            Fixture { cable, _dir: dir }
        }

        fn open(&self, end: CableEnd) -> File {
            File::options()
                .read(true)
                .write(true)
                .custom_flags(
                    (rustix::fs::OFlags::NOCTTY | rustix::fs::OFlags::NONBLOCK)
                        .bits()
                        .cast_signed(),
                )
                .open(self.cable.path(end))
                .unwrap()
        }
    }

    /// Reads until `length` bytes have arrived.
    fn read(file: &mut File, length: usize) -> Vec<u8> {
        let mut all = Vec::new();
        let _ = crate::wait::until(Duration::from_secs(5), "bytes", || {
            let mut buffer = [0; 4096];
            if let Ok(length) = file.read(&mut buffer) {
                all.extend_from_slice(&buffer[..length]);
            }
            (all.len() >= length).then_some(())
        });
        all
    }

    #[test]
    fn bytes_cross_unchanged_both_ways() {
        let fixture = Fixture::new(None);
        let (mut one, mut two) = (fixture.open(CableEnd::First), fixture.open(CableEnd::Second));
        let all: Vec<u8> = (0..=255).collect();
        one.write_all(&all).unwrap();
        assert_eq!(read(&mut two, 256), all);
        two.write_all(&all).unwrap();
        assert_eq!(read(&mut one, 256), all);
    }

    #[test]
    fn the_baud_rate_limits_throughput() {
        let fixture = Fixture::new(Some(9600));
        let (mut one, mut two) = (fixture.open(CableEnd::First), fixture.open(CableEnd::Second));
        let start = Instant::now();
        one.write_all(&[0x55; 480]).unwrap();
        assert_eq!(read(&mut two, 480).len(), 480);
        // 480 bytes at 960 bytes per second, less the last chunk, which is delivered early.
        let took = start.elapsed();
        assert!(took >= Duration::from_millis(450), "{took:?}");
    }

    #[test]
    fn a_broken_wire_loses_one_direction_only() {
        let fixture = Fixture::new(None);
        let (mut one, mut two) = (fixture.open(CableEnd::First), fixture.open(CableEnd::Second));
        fixture.cable.set(CableEnd::First, false);
        one.write_all(b"lost").unwrap();
        two.write_all(b"kept").unwrap();
        assert_eq!(read(&mut one, 4), b"kept");
        fixture.cable.set(CableEnd::First, true);
        one.write_all(b"again").unwrap();
        assert_eq!(read(&mut two, 5), b"again");
    }

    #[test]
    fn bytes_written_before_a_repair_are_lost() {
        let fixture = Fixture::new(None);
        let (mut one, mut two) = (fixture.open(CableEnd::First), fixture.open(CableEnd::Second));
        for _ in 0..100 {
            fixture.cable.set(CableEnd::First, false);
            one.write_all(b"lost").unwrap();
            fixture.cable.set(CableEnd::First, true);
            one.write_all(b"again").unwrap();
            // Repairing an intact wire must not drop bytes.
            fixture.cable.set(CableEnd::First, true);
            assert_eq!(read(&mut two, 5), b"again");
        }
    }

    #[test]
    fn an_unplugged_adapter_is_gone_and_comes_back() {
        let fixture = Fixture::new(None);
        let (mut one, mut two) = (fixture.open(CableEnd::First), fixture.open(CableEnd::Second));
        fixture.cable.unplug(CableEnd::First);
        assert!(!fixture.cable.path(CableEnd::First).exists());
        let gone =
            crate::wait::until(Duration::from_secs(5), "the end of the device", || {
                match one.read(&mut [0; 8]) {
                    Ok(0) => Some(()),
                    Err(why) if why.raw_os_error() == Some(5) => Some(()),
                    _ => None,
                }
            });
        gone.unwrap();
        fixture.cable.plug(CableEnd::First).unwrap();
        let mut one = fixture.open(CableEnd::First);
        two.write_all(b"hello").unwrap();
        assert_eq!(read(&mut one, 5), b"hello");
    }

    #[test]
    fn a_sender_faster_than_the_line_has_to_wait() {
        let fixture = Fixture::new(Some(1200));
        let (mut one, _two) = (fixture.open(CableEnd::First), fixture.open(CableEnd::Second));
        let full = crate::wait::until(Duration::from_secs(5), "a full line", || {
            one.write(&[0; 1024]).err().map(|why| why.kind())
        });
        assert_eq!(full.unwrap(), std::io::ErrorKind::WouldBlock);
    }

    #[test]
    fn injected_bytes_arrive() {
        let fixture = Fixture::new(None);
        let mut two = fixture.open(CableEnd::Second);
        let _one = fixture.open(CableEnd::First);
        fixture.cable.inject(CableEnd::Second, b"\xff\x00noise");
        assert_eq!(read(&mut two, 7), b"\xff\x00noise");
    }
}
