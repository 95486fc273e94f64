//! `latido witness`: a voter that runs no groups. A real-time loop around [`core::witness`].
//!
//! It keeps no state on disk, so after a start it does not vote until any earlier grants have
//! expired.
//!
//! [`core::witness`]: latido_core::witness
mod messages;

use latido_api::{Level, Names};
use latido_config::{CLUSTERS_MAX, Log, WitnessConfig, name_hash, tag_of};
use latido_core::id::{LinkId, LinkSet};
use latido_core::limits::{FRAME_MAX, LINKS_MAX};
use latido_core::time::{Duration, Instant};
use latido_core::wire::{FrameBuf, NameHash, VERSION};
use latido_core::witness::{Key, Witness, WitnessInput, WitnessOutput};
use latido_node::link::{Opener, Ports, Received};
use latido_node::logging::systemd::SdNotify;
use latido_node::logging::{self, Logger};
use latido_node::run_dir::draw_incarnation;
use latido_platform::filter::{HeaderFilter, TAGS_MAX};
use latido_platform::signal::{self, Signals};
use latido_platform::{clock, sched};
use messages::EventFormatter;
use rustix::event::epoll::{Event, EventData, EventFlags};
use rustix::fd::{AsFd, OwnedFd};
use rustix::time::{
    Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec, timerfd_create,
    timerfd_settime,
};
use std::io;

const _: () = assert!(CLUSTERS_MAX <= TAGS_MAX, "the kernel filter must hold every cluster");

/// Frames taken from one link before the others and the timers get their turn.
const FRAMES_PER_TURN: usize = 64;
/// Events read from the kernel at once: enough for all descriptors.
const EVENTS: usize = LINKS_MAX + 4;
/// The lowest real-time priority, which is enough to preempt ordinary processes.
const PRIORITY: u8 = 1;
/// Interval between checks that the opened interfaces and devices are still valid.
const LOOK: Duration = Duration::from_millis(2_000);

/// Tokens of the descriptors in the epoll set; links are `0..LINKS_MAX`.
const OPENER: u64 = 100;
const SIGNALS: u64 = 101;
const TIMER: u64 = 102;

/// Runs until a signal arrives. Returns the exit code.
///
/// # Errors
/// The witness cannot start.
// Not inlined: packaging/link looks for it by its name.
#[inline(never)]
pub fn run(config: &WitnessConfig, debug: u8) -> Result<u8, String> {
    let say = |what: &'static str| move |error: io::Error| format!("{what}: {error}");
    let wanted = [signal::TERMINATE, signal::INTERRUPT];
    let signals = Signals::install(&wanted).map_err(say("cannot handle signals"))?;
    let keys = keys(config);
    let witness = start(config, &keys)?;
    let tags: Vec<u32> = config.clusters.iter().map(|ward| tag_of(&ward.cluster)).collect();
    let settings = logging::LogSettings::new(Log { debug, ..Log::default() });
    let links: Vec<String> = config.links.iter().map(|link| link.name.clone()).collect();
    let names = Names { links, ..Names::default() };
    let (teller, _) = logging::start(settings, names).map_err(say("cannot start logging"))?;
    teller.receive_log(debug);
    introduce(config, &teller);
    // Other threads start before the priority is raised, so that they do not inherit it.
    let filter = HeaderFilter::new(VERSION, &tags).with_strangers();
    let ports = Opener::new(config.links.clone(), filter, Some(PRIORITY))
        .and_then(Ports::new)
        .map_err(say("cannot open links"))?;
    become_real_time(&teller);
    let words = EventFormatter::new(config, teller.clone());
    let mut engine = WitnessLoop::new(witness, ports, signals, words)
        .map_err(say("cannot start the event loop"))?;
    loop {
        let ended = engine.run().map_err(say("cannot wait for events"))?;
        match ended {
            ExitReason::Signal => {
                teller.say(Level::Notice, "shutting down: this witness no longer votes");
                teller.finish();
                return Ok(0);
            }
            ExitReason::NotAlone => engine.witness = start(config, &keys)?,
        }
    }
}

fn keys(config: &WitnessConfig) -> Vec<Key> {
    let of = |ward: &latido_config::ServedCluster| {
        let tag = tag_of(&ward.cluster);
        ward.keys
            .keys
            .iter()
            .map(move |(number, key)| Key { tag, number: *number, key: *key })
            .collect::<Vec<_>>()
    };
    config.clusters.iter().flat_map(of).collect()
}

/// A witness with empty state.
fn start(config: &WitnessConfig, keys: &[Key]) -> Result<Box<Witness<CLUSTERS_MAX>>, String> {
    let name = NameHash(name_hash(&config.name));
    let incarnation =
        draw_incarnation().map_err(|error| format!("cannot get random numbers: {error}"))?;
    let witness = Witness::new(name, keys, incarnation, clock::now());
    // Cannot fail: the configuration check has the same limits.
    witness.map(Box::new).map_err(|error| format!("cannot use these keys: {error:?}"))
}

fn introduce(config: &WitnessConfig, teller: &Logger) {
    let clusters: Vec<&str> = config.clusters.iter().map(|ward| ward.cluster.as_str()).collect();
    let links: Vec<&str> = config.links.iter().map(|link| link.name.as_str()).collect();
    let text = format!(
        "latido {}: witness {} of {}, on {}; it keeps no state, so it does not vote for the \
         first 10 s",
        env!("CARGO_PKG_VERSION"),
        config.name,
        clusters.join(", "),
        links.join(", ")
    );
    teller.say(Level::Info, text);
    for ward in config.clusters.iter().filter(|ward| !ward.keys.authenticated) {
        let text = format!("cluster {}: unauthenticated: anyone can forge frames", ward.cluster);
        teller.say(Level::Warning, text);
    }
}

/// Requests real-time priority and locked memory. Neither is required: a late vote makes a takeover
/// slow, but not unsafe.
fn become_real_time(teller: &Logger) {
    sched::prefault_stack();
    let refused = [sched::realtime(PRIORITY), sched::lock_memory()];
    for refused in refused.into_iter().filter_map(Result::err) {
        teller.say(Level::Warning, refused.to_string());
    }
}

/// Why the loop ended.
enum ExitReason {
    /// A signal requested it.
    Signal,
    /// Another witness has our incarnation.
    NotAlone,
}

/// The loop's state.
struct WitnessLoop {
    witness: Box<Witness<CLUSTERS_MAX>>,
    ports: Ports,
    signals: Signals,
    words: EventFormatter,
    notify: SdNotify,
    timer: OwnedFd,
    frame: Box<FrameBuf>,
    received: Box<FrameBuf>,
    now: Instant,
    looked: Instant,
    next_pet: Instant,
    ended: Option<ExitReason>,
}

impl WitnessLoop {
    fn new(
        witness: Box<Witness<CLUSTERS_MAX>>,
        ports: Ports,
        signals: Signals,
        words: EventFormatter,
    ) -> io::Result<WitnessLoop> {
        let flags = TimerfdFlags::CLOEXEC | TimerfdFlags::NONBLOCK;
        let timer = timerfd_create(TimerfdClockId::Boottime, flags)?;
        let now = clock::now();
        let engine = WitnessLoop {
            witness,
            ports,
            signals,
            words,
            notify: SdNotify::from_env(),
            timer,
            frame: Box::new([0; FRAME_MAX]),
            received: Box::new([0; FRAME_MAX]),
            now,
            looked: now,
            next_pet: now,
            ended: None,
        };
        engine.ports.watch(OPENER, engine.ports.opener_fd())?;
        engine.ports.watch(SIGNALS, engine.signals.as_fd())?;
        engine.ports.watch(TIMER, engine.timer.as_fd())?;
        Ok(engine)
    }

    fn run(&mut self) -> io::Result<ExitReason> {
        let mut events =
            [Event { flags: EventFlags::empty(), data: EventData::new_u64(0) }; EVENTS];
        self.now = clock::now();
        // After a restart of the witness its links are already open.
        for link in LinkId::all() {
            let up = self.ports.get(link).is_some();
            self.feed(WitnessInput::Link { link, up });
        }
        self.take_opened();
        self.notify.ready();
        loop {
            if let Some(ended) = self.ended.take() {
                return Ok(ended);
            }
            self.arm();
            let count = match self.ports.wait(&mut events[..]) {
                Ok(count) => count,
                Err(rustix::io::Errno::INTR) => continue,
                Err(error) => return Err(error.into()),
            };
            self.now = clock::now();
            let ready = events.get(..count).unwrap_or_default();
            // Read the links before any timer is evaluated.
            let mut read = LinkSet::EMPTY;
            for link in ready.iter().filter_map(|event| Ports::link_of(event.data.u64())) {
                self.read_link(link);
                read.set(link, true);
            }
            for event in ready {
                match event.data.u64() {
                    OPENER => self.take_opened(),
                    SIGNALS => self.take_signals(),
                    _ => {}
                }
            }
            self.feed(WitnessInput::Tick);
            // Later frames may have been sent during this iteration, so they need a fresh time.
            self.now = clock::now();
            for link in self.ports.with_copies(read).iter() {
                self.read_link(link);
            }
            self.look();
            self.pet();
        }
    }

    fn take_signals(&mut self) {
        while self.signals.take().is_some() {
            self.notify.stopping();
            self.ended = Some(ExitReason::Signal);
        }
    }

    fn read_link(&mut self, link: LinkId) {
        for _ in 0..FRAMES_PER_TURN {
            match self.ports.receive(link, &mut self.received) {
                Received::Frame(len) => {
                    let Some(bytes) = self.received.get(..len) else { continue };
                    self.witness.handle(self.now, WitnessInput::Frame { link, bytes });
                    self.drain();
                }
                // Votes depend only on frames, so a witness ignores the serial control lines.
                Received::Lines(_) => {}
                Received::Nothing | Received::Lost(_) => break,
            }
        }
        self.drop_lost();
    }

    fn take_opened(&mut self) {
        while let Some((link, opened)) = self.ports.take_opened() {
            // The opener has logged any failure.
            if opened.is_ok() {
                self.words.opened(link);
                self.feed(WitnessInput::Link { link, up: true });
            }
        }
    }

    /// Closes links that were lost; they are opened again.
    fn drop_lost(&mut self) {
        while let Some((link, loss)) = self.ports.drop_lost() {
            if let Some(loss) = loss {
                self.words.lost(link, loss);
            }
            self.witness.handle(self.now, WitnessInput::Link { link, up: false });
            self.drain();
        }
    }

    fn feed(&mut self, input: WitnessInput<'_>) {
        self.witness.handle(self.now, input);
        self.drain();
        if self.ports.has_lost() {
            self.drop_lost();
        }
    }

    fn drain(&mut self) {
        while let Some(output) = self.witness.poll(&mut self.frame) {
            match output {
                WitnessOutput::Transmit { links, len } => {
                    if let Some(frame) = self.frame.get(..usize::from(len)) {
                        self.ports.send(links, frame);
                    }
                }
                WitnessOutput::Event(note) => self.words.tell(self.now, note),
                WitnessOutput::Restart => {
                    self.words.not_alone();
                    self.ended.get_or_insert(ExitReason::NotAlone);
                }
            }
        }
    }

    /// Detects removed interfaces, whose sockets report no error until they send.
    fn look(&mut self) {
        if self.now.since(self.looked) < LOOK {
            return;
        }
        self.looked = self.now;
        for link in LinkId::all() {
            if self.ports.get(link).is_some_and(|port| !port.still_valid()) {
                self.ports.lose(link, None);
            }
        }
        self.drop_lost();
    }

    /// Feeds systemd's watchdog.
    fn pet(&mut self) {
        let Some(every) = self.notify.watchdog_interval() else { return };
        if self.now >= self.next_pet {
            self.notify.watchdog();
            let micros = u64::try_from(every.as_micros()).unwrap_or(u64::MAX);
            self.next_pet = self.now + Duration::from_micros(micros / 2);
        }
    }

    fn arm(&mut self) {
        let look = self.looked + LOOK;
        let pet = self.notify.watchdog_interval().map_or(look, |_| self.next_pet);
        let at = self.witness.deadline().min(look).min(pet).micros().max(1);
        let value = Timespec {
            tv_sec: i64::try_from(at / 1_000_000).unwrap_or(i64::MAX),
            tv_nsec: i64::from(u32::try_from(at % 1_000_000).unwrap_or(0)) * 1000,
        };
        let never = Timespec { tv_sec: 0, tv_nsec: 0 };
        let spec = Itimerspec { it_interval: never, it_value: value };
        // Rearming the timer also clears its readiness.
        let _ = timerfd_settime(&self.timer, TimerfdTimerFlags::ABSTIME, &spec);
    }
}
