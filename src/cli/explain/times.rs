//! Conversion of a record's times, which count from boot, to wall-clock times.
use latido_core::time::Instant;
use latido_platform::calendar::Calendar;
use latido_recorder::DumpHeader;
use std::time::{Duration, SystemTime};

/// The wall clock of the machine that wrote a record.
#[derive(Clone, Copy, Debug)]
pub(super) struct RecordClock<'a>(&'a DumpHeader);

impl RecordClock<'_> {
    pub(super) fn of(head: &DumpHeader) -> RecordClock<'_> {
        RecordClock(head)
    }

    fn local(self, at: Instant) -> Option<Calendar> {
        let wall = Duration::from_micros(self.0.wall_at(at));
        Calendar::local(SystemTime::UNIX_EPOCH.checked_add(wall)?)
    }

    /// `2026-12-23 03:12:04.120`, or the time since boot if the clock was not set.
    pub(super) fn full(self, at: Instant) -> String {
        let Some(day) = self.local(at) else { return self.clock(at) };
        format!("{:04}-{:02}-{:02} {}", day.year, day.month, day.day, self.clock(at))
    }

    /// Formats the time of day, such as `03:12:04.120`, or the uptime if the time of day is
    /// unknown.
    pub(super) fn clock(self, at: Instant) -> String {
        let Some(now) = self.local(at) else {
            return format!("up {:.3} s", at.micros() as f64 / 1e6);
        };
        format!("{:02}:{:02}:{:02}.{:03}", now.hour, now.minute, now.second, now.millis)
    }
}
