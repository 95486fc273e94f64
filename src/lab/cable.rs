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

/// Bytes on their way in one direction; a sender that is faster than the line has to wait then.
const BUFFER_MAX: usize = 4096;
/// A UART's FIFO: bytes are delivered in pieces of about this size.
const FIFO: usize = 16;
/// Between two looks at an end that no process has open.
const CLOSED_PAUSE: Duration = Duration::from_millis(5);

/// One of a cable's two ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CableEnd {
    /// At the node named first.
    First,
    /// At the node named second.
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

/// A serial cable that can be cut, unplugged, and disturbed.
#[derive(Debug)]
pub struct NullModem {
    state: Arc<Mutex<CableState>>,
    /// By sender: locked while bytes have left its terminal and are not yet in its queue. Taken
    /// before `state`.
    fetching: Arc<[Mutex<()>; 2]>,
    /// Of the thread that delivers, and of those that fetch.
    wakes: [Arc<OwnedFd>; 3],
    threads: Vec<JoinHandle<()>>,
}

#[derive(Debug)]
struct CableState {
    /// Bytes per second; `None`: as fast as they come.
    speed: Option<f64>,
    /// Where the nodes find their devices: links to the pseudo-terminals.
    paths: [PathBuf; 2],
    masters: [Option<Arc<OwnedFd>>; 2],
    /// A process has that end's device open, as far as is known.
    open: [bool; 2],
    /// By sender: what leaves this end is lost.
    lost: [bool; 2],
    /// By sender.
    ways: [CableQueue; 2],
    stopped: bool,
}

/// One direction.
#[derive(Debug)]
struct CableQueue {
    queue: VecDeque<u8>,
    /// Until when the line is busy with what was delivered.
    busy_until: Instant,
    carried: u64,
}

impl Default for CableQueue {
    fn default() -> CableQueue {
        CableQueue { queue: VecDeque::new(), busy_until: Instant::now(), carried: 0 }
    }
}

impl NullModem {
    /// Joins two devices that will be found at `paths`. `baud` limits the speed as a real line
    /// does, at ten bits per byte; `None` does not.
    pub fn new(paths: [PathBuf; 2], baud: Option<u32>) -> LabResult<NullModem> {
        let bell = || {
            let flags = EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK;
            rustix::event::eventfd(0, flags).map(Arc::new).doing("creating a cable")
        };
        let wakes = [bell()?, bell()?, bell()?];
        let masters = [Some(pseudo_terminal(&paths[0])?), Some(pseudo_terminal(&paths[1])?)];
        let state = Arc::new(Mutex::new(CableState {
            speed: baud.map(|baud| f64::from(baud) / 10.0),
            paths,
            masters,
            open: [false; 2],
            lost: [false; 2],
            ways: Default::default(),
            stopped: false,
        }));
        let mut cable = NullModem { state, fetching: Arc::default(), wakes, threads: Vec::new() };
        for end in [None, Some(0), Some(1)] {
            let (state, [pumps, fetches @ ..]) = (Arc::clone(&cable.state), cable.wakes.clone());
            let fetching = Arc::clone(&cable.fetching);
            let thread =
                std::thread::Builder::new().name("null-modem".into()).spawn(move || match end {
                    None => pump(&state, &pumps),
                    Some(end) => fetch(&state, end, &fetching[end], &fetches[end], &pumps),
                });
            cable.threads.push(thread.doing("starting the cable's threads")?);
        }
        Ok(cable)
    }

    /// The device at an end.
    pub fn path(&self, end: CableEnd) -> PathBuf {
        self.lock().paths[end.index()].clone()
    }

    /// Whether what an end sends arrives. `set(First, false)` and `set(Second, false)` together
    /// are a cut cable, one alone is a broken wire. What was written before a repair never arrives.
    pub fn set(&self, sender: CableEnd, arrives: bool) {
        let end = sender.index();
        let fetching = lock(&self.fetching[end]);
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
            state.ways[end].queue.clear();
        }
        drop((state, fetching));
        self.wake();
    }

    /// Pulls a USB adapter out: the device vanishes under whoever has it open.
    pub fn unplug(&self, end: CableEnd) {
        let mut state = self.lock();
        let _ = fs::remove_file(&state.paths[end.index()]);
        state.masters[end.index()] = None;
        state.open[end.index()] = false;
        state.ways.iter_mut().for_each(|way| way.queue.clear());
        drop(state);
        self.wake();
    }

    /// Plugs it in again, as a new device under the same name.
    pub fn plug(&self, end: CableEnd) -> LabResult<()> {
        self.unplug(end);
        let mut state = self.lock();
        let master = pseudo_terminal(&state.paths[end.index()])?;
        state.masters[end.index()] = Some(master);
        drop(state);
        self.wake();
        Ok(())
    }

    /// Lets bytes arrive at an end that nobody has sent: noise, or what a test makes up. More than
    /// the line can hold is lost.
    pub fn inject(&self, receiver: CableEnd, bytes: &[u8]) {
        let mut state = self.lock();
        let queue = &mut state.ways[1 - receiver.index()].queue;
        let room = BUFFER_MAX.saturating_sub(queue.len());
        queue.extend(bytes.iter().take(room));
        drop(state);
        self.wake();
    }

    /// Bytes that an end has sent and that arrived.
    pub fn carried(&self, sender: CableEnd) -> u64 {
        self.lock().ways[sender.index()].carried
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

/// A new pseudo-terminal, raw from the start, linked to from `path`.
fn pseudo_terminal(path: &Path) -> LabResult<Arc<OwnedFd>> {
    let flags = OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC;
    let make = || {
        let master = rustix::pty::openpt(flags)?;
        rustix::pty::unlockpt(&master)?;
        let nonblocking = rustix::fs::fcntl_getfl(&master)? | rustix::fs::OFlags::NONBLOCK;
        rustix::fs::fcntl_setfl(&master, nonblocking)?;
        let name = rustix::pty::ptsname(&master, Vec::new())?;
        let name = PathBuf::from(name.to_string_lossy().into_owned());
        // Until a process has set it up a terminal echoes; an idle UART does not.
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

/// Delivers bytes until told to stop. Never asks a terminal whether there is anything to read: that
/// waits for a kernel thread without priority, and would hold up the other direction.
fn pump(state: &Mutex<CableState>, wake: &OwnedFd) {
    super::machine_of_its_own();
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

/// Takes what an end sends until told to stop.
fn fetch(
    state: &Mutex<CableState>,
    end: usize,
    fetching: &Mutex<()>,
    wake: &OwnedFd,
    pump: &OwnedFd,
) {
    super::machine_of_its_own();
    let mut buffer = [0; BUFFER_MAX];
    loop {
        let fetching = lock(fetching);
        let (master, room) = {
            let state = lock(state);
            if state.stopped {
                return;
            }
            let room = BUFFER_MAX.saturating_sub(state.ways[end].queue.len());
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
                state.ways[end].queue.extend(&buffer[..length]);
                let _ = rustix::io::write(pump, &1_u64.to_ne_bytes());
                continue;
            }
        }
        drop(fetching);
        // An end that nobody has open, or a full line: look now and then.
        let (line, pause) =
            if open { (master.as_deref(), None) } else { (None, Some(CLOSED_PAUSE)) };
        if !wait(line, wake, pause) {
            return;
        }
    }
}

/// Waits until there is something to read, another thread wakes this one, or the pause is over.
fn wait(line: Option<&OwnedFd>, wake: &OwnedFd, pause: Option<Duration>) -> bool {
    let mut fds = vec![PollFd::new(wake, PollFlags::IN)];
    fds.extend(line.map(|line| PollFd::new(line, PollFlags::IN)));
    let timeout = pause.and_then(|pause| Timespec::try_from(pause).ok());
    let polled = rustix::event::poll(&mut fds, timeout.as_ref());
    let _ = rustix::io::read(wake, &mut [0; 8]);
    matches!(polled, Ok(_) | Err(rustix::io::Errno::INTR))
}

impl CableState {
    /// Moves what can be moved now. Returns after how long there is more to do by itself.
    fn deliver(&mut self, sender: usize, now: Instant) -> Option<Duration> {
        let way = &mut self.ways[sender];
        while !way.queue.is_empty() {
            if way.busy_until > now {
                return Some(way.busy_until - now);
            }
            let length = if self.speed.is_some() { FIFO } else { BUFFER_MAX };
            let piece: Vec<u8> = way.queue.drain(..length.min(way.queue.len())).collect();
            if let Some(speed) = self.speed {
                let time = Duration::from_secs_f64(piece.len() as f64 / speed);
                // From when the line was last free, so that late wake-ups do not slow it down;
                // but an idle line saves nothing up.
                let free = way.busy_until.max(now.checked_sub(CLOSED_PAUSE).unwrap_or(now));
                way.busy_until = free + time;
            }
            let open = self.open[1 - sender];
            let Some(master) = self.masters[1 - sender].as_ref().filter(|_| !self.lost[sender])
            else {
                continue;
            };
            // A receiver that does not read loses bytes: a UART overruns.
            if open || is_open(master) {
                way.carried += rustix::io::write(master, &piece).unwrap_or(0) as u64;
            }
        }
        None
    }
}

/// Whether a process has the other side of the pseudo-terminal open.
fn is_open(master: &OwnedFd) -> bool {
    let mut look = [PollFd::new(master, PollFlags::empty())];
    let _ = rustix::event::poll(&mut look, Some(&Timespec::default()));
    !look[0].revents().contains(PollFlags::HUP)
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;
    use std::fs::File;
    use std::io::{Read, Write};

    /// A cable in a directory of its own, removed with it.
    struct Bench {
        cable: NullModem,
        _dir: TempDir,
    }

    impl Bench {
        fn new(baud: Option<u32>) -> Bench {
            let dir = TempDir::new();
            let cable = NullModem::new([dir.join("one"), dir.join("two")], baud).unwrap();
            Bench { cable, _dir: dir }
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

    /// Reads until `length` bytes have come.
    fn read(file: &mut File, length: usize) -> Vec<u8> {
        let mut all = Vec::new();
        let _ = super::super::wait::until(Duration::from_secs(5), "bytes", || {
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
        let bench = Bench::new(None);
        let (mut one, mut two) = (bench.open(CableEnd::First), bench.open(CableEnd::Second));
        let all: Vec<u8> = (0..=255).collect();
        one.write_all(&all).unwrap();
        assert_eq!(read(&mut two, 256), all);
        two.write_all(&all).unwrap();
        assert_eq!(read(&mut one, 256), all);
    }

    #[test]
    fn a_slow_line_takes_its_time() {
        let bench = Bench::new(Some(9600));
        let (mut one, mut two) = (bench.open(CableEnd::First), bench.open(CableEnd::Second));
        let start = Instant::now();
        one.write_all(&[0x55; 480]).unwrap();
        assert_eq!(read(&mut two, 480).len(), 480);
        // 480 bytes at 960 bytes a second; the last piece arrives as its time begins.
        let took = start.elapsed();
        assert!(took >= Duration::from_millis(450), "{took:?}");
    }

    #[test]
    fn a_broken_wire_loses_one_direction_only() {
        let bench = Bench::new(None);
        let (mut one, mut two) = (bench.open(CableEnd::First), bench.open(CableEnd::Second));
        bench.cable.set(CableEnd::First, false);
        one.write_all(b"lost").unwrap();
        two.write_all(b"kept").unwrap();
        assert_eq!(read(&mut one, 4), b"kept");
        bench.cable.set(CableEnd::First, true);
        one.write_all(b"again").unwrap();
        assert_eq!(read(&mut two, 5), b"again");
    }

    #[test]
    fn what_was_written_just_before_a_repair_is_lost() {
        let bench = Bench::new(None);
        let (mut one, mut two) = (bench.open(CableEnd::First), bench.open(CableEnd::Second));
        for _ in 0..100 {
            bench.cable.set(CableEnd::First, false);
            one.write_all(b"lost").unwrap();
            bench.cable.set(CableEnd::First, true);
            one.write_all(b"again").unwrap();
            // Repairing what is whole loses nothing.
            bench.cable.set(CableEnd::First, true);
            assert_eq!(read(&mut two, 5), b"again");
        }
    }

    #[test]
    fn an_unplugged_adapter_is_gone_and_comes_back() {
        let bench = Bench::new(None);
        let (mut one, mut two) = (bench.open(CableEnd::First), bench.open(CableEnd::Second));
        bench.cable.unplug(CableEnd::First);
        assert!(!bench.cable.path(CableEnd::First).exists());
        let gone = super::super::wait::until(
            Duration::from_secs(5),
            "the end of the device",
            || match one.read(&mut [0; 8]) {
                Ok(0) => Some(()),
                Err(why) if why.raw_os_error() == Some(5) => Some(()),
                _ => None,
            },
        );
        gone.unwrap();
        bench.cable.plug(CableEnd::First).unwrap();
        let mut one = bench.open(CableEnd::First);
        two.write_all(b"hello").unwrap();
        assert_eq!(read(&mut one, 5), b"hello");
    }

    #[test]
    fn a_sender_faster_than_the_line_has_to_wait() {
        let bench = Bench::new(Some(1200));
        let (mut one, _two) = (bench.open(CableEnd::First), bench.open(CableEnd::Second));
        let full = super::super::wait::until(Duration::from_secs(5), "a full line", || {
            one.write(&[0; 1024]).err().map(|why| why.kind())
        });
        assert_eq!(full.unwrap(), std::io::ErrorKind::WouldBlock);
    }

    #[test]
    fn what_is_injected_arrives() {
        let bench = Bench::new(None);
        let mut two = bench.open(CableEnd::Second);
        let _one = bench.open(CableEnd::First);
        bench.cable.inject(CableEnd::Second, b"\xff\x00noise");
        assert_eq!(read(&mut two, 7), b"\xff\x00noise");
    }
}
