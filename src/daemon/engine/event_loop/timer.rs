//! The event loop's single timer.
use super::Engine;
use latido_core::time::Duration;
use latido_node::logging::Notice;
use rustix::time::{Itimerspec, TimerfdTimerFlags, Timespec, timerfd_settime};

impl Engine {
    /// Logs a wake-up that came much too late.
    pub(super) fn note_lateness(&mut self) {
        let late = self.now.since(self.armed);
        if late > Duration::from_millis(10) && late > self.parts.interval {
            self.parts.writers.notices.log(self.now, Notice::Overslept(late));
        }
    }

    /// Arms the timer for the earliest deadline.
    pub(super) fn arm(&mut self) {
        let mut at = self.parts.cluster.deadline().at;
        if self.parts.control.notify.watchdog_interval().is_some()
            && !self.parts.protection.watchdog.is_manager()
        {
            // Feed the service manager's watchdog even if heartbeats are infrequent.
            at = at.min(self.next_pet);
        }
        if at == self.armed && at > self.now {
            return;
        }
        self.armed = at;
        // Use at least 1 µs: zero would disarm the timer.
        let micros = at.micros().max(1);
        let value = Timespec {
            tv_sec: i64::try_from(micros / 1_000_000).unwrap_or(i64::MAX),
            tv_nsec: i64::from(u32::try_from(micros % 1_000_000).unwrap_or(0)) * 1000,
        };
        let never = Timespec { tv_sec: 0, tv_nsec: 0 };
        let spec = Itimerspec { it_interval: never, it_value: value };
        let _ = timerfd_settime(&self.timer, TimerfdTimerFlags::ABSTIME, &spec);
    }
}
