//! A user-space switch that can drop, delay, duplicate, capture and inject frames.
//!
//! It learns MAC addresses like a real switch, and is some tens of microseconds slower than a
//! kernel bridge.
use super::error::{ErrorContext, LabResult};
use latido_platform::tap::{OFFLOAD_HEADER, TAP_FRAME_MAX, Tap};
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use rustix::event::{EventfdFlags, Timespec};
use std::collections::{BTreeMap, BinaryHeap};
use std::os::fd::OwnedFd;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// The capacity of the delay queue. Further frames are dropped.
const DELAYED_MAX: usize = 65_536;
/// The maximum number of frames in a recording. Later frames are not recorded.
const RECORDED_MAX: usize = 262_144;
const WAKE: u64 = u64::MAX;
/// The maximum number of frames read from one port before serving the other ports.
const BURST: usize = 64;

/// Faults applied to the frames from one port to another.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Impairment {
    /// The probability that a frame is dropped, 0 to 1.
    pub loss: f64,
    /// The probability that a frame is duplicated, 0 to 1.
    pub doubled: f64,
    /// The delay added to every frame.
    pub delay: Duration,
    /// The maximum extra delay, uniformly distributed. It can reorder frames.
    pub jitter: Duration,
}

impl Impairment {
    /// Drops all frames.
    pub const LOST: Impairment =
        Impairment { loss: 1.0, doubled: 0.0, delay: Duration::ZERO, jitter: Duration::ZERO };

    /// Drops frames with the probability `share`, 0 to 1.
    pub fn loss(share: f64) -> Impairment {
        Impairment { loss: share, ..Impairment::default() }
    }
}

/// A frame captured by the switch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CapturedFrame {
    /// The time of capture.
    pub at: Instant,
    /// The sending machine.
    pub from: String,
    /// The frame, including its Ethernet header.
    pub frame: Vec<u8>,
}

/// The switch. It stops when dropped.
#[derive(Debug)]
pub struct RelaySwitch {
    state: Arc<Mutex<RelayState>>,
    poll: Arc<OwnedFd>,
    wake: Arc<OwnedFd>,
    thread: Option<JoinHandle<()>>,
}

#[derive(Debug)]
struct RelayState {
    ports: BTreeMap<u64, RelayPort>,
    next_port: u64,
    /// The port on which each MAC address was last seen.
    learned: BTreeMap<[u8; 6], u64>,
    impairments: BTreeMap<(String, String), Impairment>,
    default_impairment: Impairment,
    delayed: BinaryHeap<Delayed>,
    recording: Option<Vec<CapturedFrame>>,
    random: u64,
    stopped: bool,
}

#[derive(Debug)]
struct RelayPort {
    name: String,
    tap: Arc<Tap>,
}

#[derive(Debug, PartialEq, Eq)]
struct Delayed {
    at: Instant,
    to: u64,
    frame: Vec<u8>,
}

impl Ord for Delayed {
    /// Reversed, so that the max-heap yields the earliest frame first.
    fn cmp(&self, other: &Delayed) -> std::cmp::Ordering {
        other.at.cmp(&self.at).then(other.to.cmp(&self.to))
    }
}

impl PartialOrd for Delayed {
    fn partial_cmp(&self, other: &Delayed) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl RelaySwitch {
    /// Creates a switch without ports.
    pub fn new() -> LabResult<RelaySwitch> {
        let make = || {
            let poll = epoll::create(CreateFlags::CLOEXEC)?;
            let flags = EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK;
            let wake = rustix::event::eventfd(0, flags)?;
            epoll::add(&poll, &wake, EventData::new_u64(WAKE), EventFlags::IN)?;
            Ok::<_, rustix::io::Errno>((Arc::new(poll), Arc::new(wake)))
        };
        let (poll, wake) = make().doing("creating a switch")?;
        let state = Arc::new(Mutex::new(RelayState {
            ports: BTreeMap::new(),
            next_port: 0,
            learned: BTreeMap::new(),
            impairments: BTreeMap::new(),
            default_impairment: Impairment::default(),
            delayed: BinaryHeap::new(),
            recording: None,
            random: 0x9e37_79b9_7f4a_7c15,
            stopped: false,
        }));
        let shared = (Arc::clone(&state), Arc::clone(&poll), Arc::clone(&wake));
        let thread = std::thread::Builder::new()
            .name("relay".into())
            .spawn(move || switch(&shared.0, &shared.1, &shared.2))
            .doing("starting a switch's thread")?;
        Ok(RelaySwitch { state, poll, wake, thread: Some(thread) })
    }

    /// Adds a port for the machine `name`, or replaces it.
    pub fn connect(&self, name: &str, tap: Tap) -> LabResult<()> {
        let mut state = self.lock();
        state.ports.retain(|_, port| port.name != name);
        let number = state.next_port;
        state.next_port += 1;
        let tap = Arc::new(tap);
        epoll::add(&self.poll, &*tap, EventData::new_u64(number), EventFlags::IN)
            .doing("adding a port")?;
        state.ports.insert(number, RelayPort { name: name.to_owned(), tap });
        Ok(())
    }

    /// Sets the default impairment.
    pub fn set_all(&self, impairment: Impairment) {
        self.lock().default_impairment = impairment;
    }

    /// Sets the impairment for one direction between two machines, overriding the default.
    pub fn set(&self, from: &str, to: &str, impairment: Impairment) {
        self.lock().impairments.insert((from.to_owned(), to.to_owned()), impairment);
    }

    /// Removes all impairments.
    pub fn heal(&self) {
        let mut state = self.lock();
        state.impairments.clear();
        state.default_impairment = Impairment::default();
    }

    /// Starts capturing frames, and discards any earlier capture.
    pub fn record(&self) {
        self.lock().recording = Some(Vec::new());
    }

    /// Ends the recording and returns it.
    pub fn recorded(&self) -> Vec<CapturedFrame> {
        self.lock().recording.take().unwrap_or_default()
    }

    /// Sends a frame to the machine `to`, or to all machines, without learning its source address.
    pub fn inject(&self, to: Option<&str>, frame: &[u8]) {
        let state = self.lock();
        let mut whole = vec![0; OFFLOAD_HEADER];
        whole.extend_from_slice(frame);
        for port in state.ports.values().filter(|port| to.is_none_or(|to| to == port.name)) {
            // A port that is down drops the frame.
            let _ = port.tap.send(&whole);
        }
    }

    fn lock(&self) -> MutexGuard<'_, RelayState> {
        lock(&self.state)
    }
}

impl Drop for RelaySwitch {
    fn drop(&mut self) {
        self.lock().stopped = true;
        let _ = rustix::io::write(&self.wake, &1_u64.to_ne_bytes());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

fn lock(state: &Mutex<RelayState>) -> MutexGuard<'_, RelayState> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

fn switch(state: &Mutex<RelayState>, poll: &OwnedFd, wake: &OwnedFd) {
    super::raise_priority();
    let mut buffer = vec![0; TAP_FRAME_MAX];
    loop {
        let timeout = lock(state).send_due(Instant::now());
        let timeout = timeout.and_then(|timeout| Timespec::try_from(timeout).ok());
        let mut events = Vec::with_capacity(64);
        let spare = rustix::buffer::spare_capacity(&mut events);
        match epoll::wait(poll, spare, timeout.as_ref()) {
            Ok(_) | Err(rustix::io::Errno::INTR) => {}
            Err(_) => return,
        }
        let mut state = lock(state);
        if state.stopped {
            return;
        }
        for event in events {
            let data = event.data;
            if data.u64() == WAKE {
                let _ = rustix::io::read(wake, &mut [0; 8]);
                continue;
            }
            let Some(tap) = state.ports.get(&data.u64()).map(|port| Arc::clone(&port.tap)) else {
                continue;
            };
            for _ in 0..BURST {
                // A port that goes down reports "Network is down" once; reading clears the error.
                let Ok(length) = tap.receive(&mut buffer) else { break };
                state.forward(data.u64(), &buffer[..length]);
            }
        }
    }
}

impl RelayState {
    fn forward(&mut self, from: u64, frame: &[u8]) {
        let Some(header) = frame.get(OFFLOAD_HEADER..OFFLOAD_HEADER + 12) else { return };
        let (Some(to), Some(source)) = (header.first_chunk::<6>(), header.last_chunk::<6>()) else {
            return;
        };
        let group_bit = |address: &[u8; 6]| address[0] & 1 == 1;
        if !group_bit(source) {
            self.learned.insert(*source, from);
        }
        let only = if group_bit(to) { None } else { self.learned.get(to).copied() };
        let name = match self.ports.get(&from) {
            Some(port) => port.name.clone(),
            None => return,
        };
        if let Some(recording) = self.recording.as_mut().filter(|all| all.len() < RECORDED_MAX) {
            let frame = frame[OFFLOAD_HEADER..].to_vec();
            recording.push(CapturedFrame { at: Instant::now(), from: name.clone(), frame });
        }
        let targets: Vec<u64> = self
            .ports
            .keys()
            .copied()
            .filter(|&port| port != from && only.is_none_or(|only| only == port))
            .collect();
        for target in targets {
            self.pass(&name, target, frame);
        }
    }

    fn pass(&mut self, from: &str, target: u64, frame: &[u8]) {
        let Some(port) = self.ports.get(&target) else { return };
        let (to, tap) = (port.name.clone(), Arc::clone(&port.tap));
        let own = self.impairments.get(&(from.to_owned(), to)).copied();
        let impairment = own.unwrap_or(self.default_impairment);
        if impairment.loss > 0.0 && self.random_fraction() < impairment.loss {
            return;
        }
        let copies = if impairment.doubled > 0.0 && self.random_fraction() < impairment.doubled {
            2
        } else {
            1
        };
        for _ in 0..copies {
            let delay = impairment.delay + impairment.jitter.mul_f64(self.random_fraction());
            if delay.is_zero() {
                let _ = tap.send(frame);
            } else if self.delayed.len() < DELAYED_MAX {
                let at = Instant::now() + delay;
                self.delayed.push(Delayed { at, to: target, frame: frame.to_vec() });
            }
        }
    }

    /// Sends the delayed frames that are due. Returns the time until the next one.
    fn send_due(&mut self, now: Instant) -> Option<Duration> {
        while let Some(first) = self.delayed.peek() {
            if first.at > now {
                return Some(first.at - now);
            }
            let Some(due) = self.delayed.pop() else { break };
            if let Some(port) = self.ports.get(&due.to) {
                let _ = port.tap.send(&due.frame);
            }
        }
        None
    }

    /// A uniform random number from 0 to 1 (xorshift64*).
    fn random_fraction(&mut self) -> f64 {
        self.random ^= self.random >> 12;
        self.random ^= self.random << 25;
        self.random ^= self.random >> 27;
        let bits = self.random.wrapping_mul(0x2545_f491_4f6c_dd1d) >> 11;
        bits as f64 / (1_u64 << 53) as f64
    }
}
