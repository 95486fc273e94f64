//! The witness's real-time loop. It never waits for another thread.
use super::fleet::Fleet;
use super::floods::PeriodCounter;
use super::network::{FrameSource, WitnessNetwork};
use latido_core::limits::{FRAME_MAX, LINKS_MAX};
use latido_core::time::{Duration, Instant};
use latido_node::logging::systemd::SdNotify;
use latido_platform::clock;
use latido_platform::mailbox::Mailbox;
use latido_platform::process::Wake;
use latido_platform::signal::{self, Signals};
use rustix::event::epoll::{Event, EventData, EventFlags};
use rustix::fd::{AsFd, OwnedFd};
use rustix::time::{
    Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec, timerfd_create,
    timerfd_settime,
};
use std::io;
use std::sync::Arc;

/// Maximum number of frames read from one source before other sources and timers are handled.
const FRAMES_PER_TURN: u32 = 64;
/// Interval between reads of the overflow queues. This limits the CPU time that floods can use.
const OVERFLOW: Duration = Duration::from_millis(10);
/// Interval between checks of the links and floods, and between feeds of systemd's watchdog.
const UPKEEP: Duration = Duration::from_millis(2_000);
/// A wake-up costs more than answering a frame. At this many frames per 100 ms, the loop pauses
/// after draining its queues, so that it answers frames in batches.
const BUSY_FRAMES: u32 = 400;
const BUSY_PAUSE: std::time::Duration = std::time::Duration::from_micros(500);

/// Tokens of descriptors in the epoll set. The `network` module defines the remaining tokens.
const OPENER: u64 = 100;
const SIGNALS: u64 = 101;
const TIMER: u64 = 102;
const JOBS: u64 = 103;

/// A job that another thread submits to the loop. It must be short, because it delays frames.
pub(super) type FleetJob = Box<dyn FnOnce(&mut Fleet, &WitnessNetwork) + Send>;

/// The state of the event loop.
pub(super) struct WitnessLoop {
    pub(super) fleet: Fleet,
    pub(super) network: WitnessNetwork,
    pub(super) signals: Signals,
    pub(super) jobs: Mailbox<FleetJob>,
    /// Set at SIGHUP.
    pub(super) reload: Arc<Wake>,
}

/// Runs until SIGTERM or SIGINT. The sockets are closed then, so the fleet can no longer answer.
pub(super) fn run(mut engine: WitnessLoop) -> io::Result<Fleet> {
    let flags = TimerfdFlags::CLOEXEC | TimerfdFlags::NONBLOCK;
    let timer = timerfd_create(TimerfdClockId::Boottime, flags)?;
    let ports = &engine.network.ports;
    ports.watch(OPENER, ports.opener_fd())?;
    ports.watch(SIGNALS, engine.signals.as_fd())?;
    ports.watch(TIMER, timer.as_fd())?;
    ports.watch(JOBS, engine.jobs.as_fd())?;
    let notify = SdNotify::from_env();
    let feed = notify.watchdog_interval().and_then(|every| u64::try_from(every.as_micros()).ok());
    let upkeep = feed.map_or(UPKEEP, |micros| UPKEEP.min(Duration::from_micros(micros / 2)));
    let (mut upkeep_at, mut overflow_at, mut armed) = (clock::now(), Instant::NEVER, None);
    let mut events =
        [Event { flags: EventFlags::empty(), data: EventData::new_u64(0) }; 2 * LINKS_MAX];
    let (mut load, mut busy_until) = (PeriodCounter::<100>::default(), Instant::default());
    notify.ready();
    loop {
        let due = engine.fleet.deadline().min(upkeep_at).min(overflow_at);
        if armed.replace(due) != Some(due) {
            arm(&timer, due)?;
        }
        let count = match engine.network.ports.wait(&mut events[..]) {
            Err(rustix::io::Errno::INTR) => continue,
            count => count?,
        };
        let mut frames = 0;
        // Read the frames before any timer is evaluated.
        for event in events.iter().take(count) {
            match event.data.u64() {
                OPENER => engine.network.take_opened(),
                SIGNALS if engine.must_stop() => {
                    notify.stopping();
                    return Ok(engine.fleet);
                }
                SIGNALS | TIMER => {}
                JOBS => engine.run_jobs(),
                token => frames += engine.read(FrameSource::of(token))?,
            }
        }
        engine.fleet.tick(&mut engine.network)?;
        let now = clock::now();
        if now >= upkeep_at {
            upkeep_at = now + upkeep;
            engine.network.upkeep(now);
            if feed.is_some() {
                notify.watchdog();
            }
        }
        if now >= overflow_at {
            overflow_at = Instant::NEVER;
            engine.network.overflow_queues().try_for_each(|queue| engine.read(queue).map(drop))?;
        }
        if engine.network.is_throttling() {
            overflow_at = overflow_at.min(now + OVERFLOW);
        }
        engine.network.drop_lost();
        if load.add(now, frames) >= BUSY_FRAMES {
            busy_until = now + Duration::from_millis(100);
        }
        if now < busy_until && (1..FRAMES_PER_TURN).contains(&frames) {
            std::thread::sleep(BUSY_PAUSE);
        }
    }
}

impl WitnessLoop {
    /// Handles the pending frames of `source`, and returns their number.
    fn read(&mut self, source: FrameSource) -> io::Result<u32> {
        let mut buffer = [0; FRAME_MAX];
        for count in 0..FRAMES_PER_TURN {
            let Some((len, origin)) = self.network.receive(source, &mut buffer) else {
                return Ok(count);
            };
            // Read the clock after the frame: a vote must not start before its claim was sent (rule
            // 3).
            let now = clock::now();
            let frame = buffer.get_mut(..len).unwrap_or_default();
            let worth = self.fleet.take(now, frame, &origin, &mut self.network)?;
            self.network.account(now, &origin, worth);
        }
        Ok(FRAMES_PER_TURN)
    }

    fn must_stop(&self) -> bool {
        while let Some(signal) = self.signals.take() {
            if signal != signal::HANGUP {
                return true;
            }
            self.reload.set();
        }
        false
    }

    fn run_jobs(&mut self) {
        self.jobs.hush();
        // Run only the jobs queued so far, because their senders submit more immediately.
        let jobs: Vec<FleetJob> = std::iter::from_fn(|| self.jobs.take()).collect();
        for job in jobs {
            job(&mut self.fleet, &self.network);
        }
    }
}

/// Sets the timer to `at`, which also clears its readiness.
fn arm(timer: &OwnedFd, at: Instant) -> io::Result<()> {
    let at = std::time::Duration::from_micros(at.micros().max(1));
    let it_value = Timespec::try_from(at).map_err(io::Error::other)?;
    let spec = Itimerspec { it_interval: Timespec::default(), it_value };
    timerfd_settime(timer, TimerfdTimerFlags::ABSTIME, &spec)?;
    Ok(())
}
