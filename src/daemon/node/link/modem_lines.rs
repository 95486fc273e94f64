//! Monitoring of a serial port's modem lines in a separate thread, because a USB adapter may block.
//!
//! A line counts only after it was seen up, since it may not be wired. A change needs several equal
//! samples in a row. A flapping line is ignored until the port is reopened.
use latido_platform::modem::{Lines, ModemLines};
use latido_platform::threads;
use rustix::event::{EventfdFlags, eventfd};
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use std::io;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

/// The sampling interval.
const EVERY: Duration = Duration::from_millis(10);
/// Consecutive samples that must agree: contacts bounce, and long wires pick up noise.
const STEADY: u8 = 3;
/// A line that drops more often than this within [`WINDOW`] is ignored.
const DROPS_MAX: u8 = 5;
/// One minute, in samples.
const WINDOW: u32 = 6000;
const ALL: [Lines; 3] = [Lines::DSR, Lines::DCD, Lines::CTS];

/// The state of a port's modem lines.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LinesSeen {
    /// The lines known to be wired, because they have been up since the port was opened.
    pub wired: Lines,
    /// The wired lines that are up.
    pub up: Lines,
    /// The wired lines that are ignored because they flap.
    pub ignored: Lines,
}

impl LinesSeen {
    /// Lines that have dropped.
    pub fn dropped(&self) -> Lines {
        self.wired.without(self.up).without(self.ignored)
    }

    fn pack(self) -> u32 {
        u32::from_le_bytes([self.wired.bits(), self.up.bits(), self.ignored.bits(), 0])
    }

    fn unpack(bits: u32) -> LinesSeen {
        let [wired, up, ignored, _] = bits.to_le_bytes().map(Lines::from_bits);
        LinesSeen { wired, up, ignored }
    }
}

/// Debounces the samples.
#[derive(Debug, Default)]
struct LineTracker {
    seen: LinesSeen,
    /// For each line, the consecutive samples that differed from its state.
    differing: [u8; 3],
    drops: [u8; 3],
    samples: u32,
}

impl LineTracker {
    fn update(&mut self, raw: Lines) -> LinesSeen {
        self.samples += 1;
        if self.samples >= WINDOW {
            self.samples = 0;
            self.drops = [0; 3];
        }
        let seen = &mut self.seen;
        for ((line, differing), drops) in
            ALL.into_iter().zip(&mut self.differing).zip(&mut self.drops)
        {
            let is_in = |lines: Lines| lines.without(line) != lines;
            let (was, is) = (is_in(seen.up), is_in(raw));
            *differing = if was == is { 0 } else { differing.saturating_add(1) };
            if *differing < STEADY {
                continue;
            }
            *differing = 0;
            if is {
                seen.up = seen.up.with(line);
                seen.wired = seen.wired.with(line);
                continue;
            }
            seen.up = seen.up.without(line);
            *drops = drops.saturating_add(1);
            if *drops > DROPS_MAX {
                seen.ignored = seen.ignored.with(line);
            }
        }
        *seen
    }
}

/// The monitor of one port. Its thread ends soon after this is dropped.
#[derive(Debug)]
pub(super) struct LineWatcher {
    shared: Arc<LinesShared>,
    /// Whether all lines were up at the last report.
    reported_up: bool,
}

#[derive(Debug)]
struct LinesShared {
    wakeup: OwnedFd,
    seen: AtomicU32,
}

impl LineWatcher {
    /// Starts the thread. `read` returns `None` when its port is closed.
    pub(super) fn start(
        read: impl FnMut() -> Option<io::Result<Lines>> + Send + 'static,
    ) -> io::Result<LineWatcher> {
        let wakeup = eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK)?;
        let shared = Arc::new(LinesShared { wakeup, seen: AtomicU32::new(0) });
        let weak = Arc::downgrade(&shared);
        threads::MODEM_LINES.start(move || watch(read, &weak))?;
        Ok(LineWatcher { shared, reported_up: true })
    }

    /// Becomes readable when [`LineWatcher::take_change`] has something.
    pub(super) fn fd(&self) -> BorrowedFd<'_> {
        self.shared.wakeup.as_fd()
    }

    pub(super) fn seen(&self) -> LinesSeen {
        LinesSeen::unpack(self.shared.seen.load(Ordering::Acquire))
    }

    /// Whether all lines are up, if that has changed since the last call.
    pub(super) fn take_change(&mut self) -> Option<bool> {
        let _ = rustix::io::read(&self.shared.wakeup, &mut [0u8; 8]);
        let up = self.seen().dropped().is_empty();
        (std::mem::replace(&mut self.reported_up, up) != up).then_some(up)
    }
}

/// Samples until the port is closed or a read fails.
fn watch(mut read: impl FnMut() -> Option<io::Result<Lines>>, shared: &Weak<LinesShared>) {
    let mut watched = LineTracker::default();
    let mut before = LinesSeen::default();
    while let Some(Ok(raw)) = read() {
        let Some(shared) = shared.upgrade() else { return };
        let seen = watched.update(raw);
        if seen != before {
            before = seen;
            shared.seen.store(seen.pack(), Ordering::Release);
            // If the counter is full, the descriptor is already readable.
            let _ = rustix::io::write(&shared.wakeup, &1u64.to_ne_bytes());
        }
        drop(shared);
        std::thread::sleep(EVERY);
    }
}

/// A reader for lines that need no open port, such as a file in tests.
pub(super) fn reader(
    mut lines: impl ModemLines + 'static,
) -> impl FnMut() -> Option<io::Result<Lines>> + Send + 'static {
    move || Some(lines.read())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn samples(watched: &mut LineTracker, raw: Lines, count: usize) -> LinesSeen {
        (0..count).map(|_| watched.update(raw)).last().expect("at least one")
    }

    #[test]
    fn a_line_that_was_never_up_has_not_dropped() {
        let mut watched = LineTracker::default();
        let three_wires = samples(&mut watched, Lines::NONE, 100);
        assert_eq!(three_wires, LinesSeen::default());
        let seen = samples(&mut watched, Lines::DSR, 3);
        assert_eq!((seen.wired, seen.dropped()), (Lines::DSR, Lines::NONE));
        let seen = samples(&mut watched, Lines::NONE, 3);
        assert_eq!(seen.dropped(), Lines::DSR);
        assert_eq!(samples(&mut watched, Lines::DSR, 3).dropped(), Lines::NONE);
    }

    #[test]
    fn bounces_and_crackles_are_no_change() {
        let mut watched = LineTracker::default();
        samples(&mut watched, Lines::CTS, 3);
        for _ in 0..1000 {
            assert!(samples(&mut watched, Lines::NONE, 2).dropped().is_empty());
            samples(&mut watched, Lines::CTS, 1);
        }
        assert!(samples(&mut watched, Lines::DCD, 2).wired == Lines::CTS);
    }

    #[test]
    fn a_line_that_keeps_dropping_is_not_believed_the_others_are() {
        let both = Lines::DSR.with(Lines::CTS);
        let mut watched = LineTracker::default();
        samples(&mut watched, both, 3);
        for drop in 1..=DROPS_MAX {
            assert_eq!(samples(&mut watched, Lines::DSR, 3).dropped(), Lines::CTS, "{drop}");
            samples(&mut watched, both, 3);
        }
        let seen = samples(&mut watched, Lines::DSR, 3);
        assert_eq!((seen.ignored, seen.dropped()), (Lines::CTS, Lines::NONE));
        assert_eq!(samples(&mut watched, Lines::NONE, 3).dropped(), Lines::DSR);
    }

    #[test]
    fn an_hour_brings_more_drops_than_a_minute() {
        let mut watched = LineTracker::default();
        for _ in 0..60 {
            samples(&mut watched, Lines::DSR, 3000);
            assert_eq!(samples(&mut watched, Lines::NONE, 3000).dropped(), Lines::DSR);
        }
    }
}
