//! The detection of steps of the system clock.
use latido_platform::clock;
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::io::Errno;
use rustix::time::{
    Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec, timerfd_create,
    timerfd_settime,
};
use std::time::{Duration, UNIX_EPOCH};

/// The smallest reported step; smaller ones count once they add up to it. A virtual machine's host
/// may set its clock several times a second, which would push takeovers out of the history.
const STEP_MIN: Duration = Duration::from_secs(1);

/// A watch on the system clock.
pub(super) struct ClockSteps {
    /// Readable when the clock has been set (timerfd_create(2)).
    timer: OwnedFd,
    /// The time of the boot, by the clock as it was after the last reported step.
    boot_time: Duration,
}

impl ClockSteps {
    /// Starts watching the clock. `None` if the kernel refuses; history times are then less exact.
    pub(super) fn watch() -> Option<ClockSteps> {
        let flags = TimerfdFlags::CLOEXEC | TimerfdFlags::NONBLOCK;
        let timer = timerfd_create(TimerfdClockId::Realtime, flags).ok()?;
        let steps = ClockSteps { timer, boot_time: boot_time() };
        steps.arm().ok()?;
        Some(steps)
    }

    /// Readable when [`take`](Self::take) should be called.
    pub(super) fn fd(&self) -> BorrowedFd<'_> {
        self.timer.as_fd()
    }

    /// Whether there is a new step to report.
    pub(super) fn take(&mut self) -> bool {
        if rustix::io::read(&self.timer, &mut [0u8; 8]) != Err(Errno::CANCELED) {
            return false;
        }
        // This fails if the clock has just been set again, but the timer is armed all the same.
        let _ = self.arm();
        self.is_step(boot_time())
    }

    fn is_step(&mut self, boot_time: Duration) -> bool {
        let is_step = boot_time.abs_diff(self.boot_time) >= STEP_MIN;
        if is_step {
            self.boot_time = boot_time;
        }
        is_step
    }

    fn arm(&self) -> Result<(), Errno> {
        let never = Timespec { tv_sec: i64::from(i32::MAX), tv_nsec: 0 };
        let once = Itimerspec { it_interval: Timespec::default(), it_value: never };
        let flags = TimerfdTimerFlags::ABSTIME | TimerfdTimerFlags::CANCEL_ON_SET;
        timerfd_settime(&self.timer, flags, &once).map(drop)
    }
}

/// When the machine booted, by the system clock.
fn boot_time() -> Duration {
    let uptime = Duration::from_micros(clock::now().micros());
    UNIX_EPOCH.elapsed().unwrap_or_default().saturating_sub(uptime)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_steps_are_reported_when_they_add_up_to_a_second() {
        let mut steps = ClockSteps::watch().expect("a timer");
        let start = steps.boot_time;
        let mut offsets = vec![1, 400, 999, 1_200, 1_300, 900, 0, 3_600_000, 3_600_001];
        offsets.retain(|ms| steps.is_step(start + Duration::from_millis(*ms)));
        assert_eq!(offsets, [1_200, 0, 3_600_000]);
    }
}
