//! The local date and time, for logs, reports, mon's alert periods and quiet hours.
//!
//! No heartbeat, lease or takeover depends on the wall clock.
use std::time::{Duration, SystemTime};

/// A local date and time of day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Calendar {
    /// Year, such as 2026.
    pub year: i32,
    /// Month, 1 to 12.
    pub month: i32,
    /// Day of the month, 1 to 31.
    pub day: i32,
    /// Hour, 0 to 23.
    pub hour: i32,
    /// Minute, 0 to 59.
    pub minute: i32,
    /// Second, 0 to 60.
    pub second: i32,
    /// Milliseconds of the second.
    pub millis: u32,
}

/// The wall clock reads less than this (2024-01-01) only while nobody has set it.
const PLAUSIBLE_S: u64 = 1_704_067_200;

/// Whether somebody has set a clock that reads so long after 1970.
pub fn is_set(since: Duration) -> bool {
    since.as_secs() >= PLAUSIBLE_S
}

/// When the local day of this moment began, in seconds since 1970; where nobody has set the clock,
/// the moment itself.
pub fn midnight(seconds: f64) -> f64 {
    day_start(seconds, 0)
}

/// When the local day begins that is so many `days` after this moment's. A day may have 23 or 25
/// hours; where nobody has set the clock it has 24, counted from the moment.
pub fn day_start(seconds: f64, days: i32) -> f64 {
    let at = SystemTime::UNIX_EPOCH + Duration::from_secs_f64(seconds.max(0.0));
    let unset = seconds + f64::from(days) * 86_400.0;
    Calendar::local(at).map_or(unset, |at| start_of(at.year, at.month, at.day + days))
}

/// The year and the month of a moment, in seconds since 1970.
pub fn month_of(seconds: f64) -> (i32, u32) {
    let at = SystemTime::UNIX_EPOCH + Duration::from_secs_f64(seconds.max(0.0));
    Calendar::local(at).map_or((1970, 1), |at| (at.year, at.month.unsigned_abs()))
}

/// When a month begins here, in seconds since 1970.
pub fn first_of(year: i32, month: u32) -> f64 {
    start_of(year, i32::try_from(month).unwrap_or(1), 1)
}

/// The day may lie outside the month.
#[allow(unsafe_code)]
fn start_of(year: i32, month: i32, day: i32) -> f64 {
    // SAFETY: plain data on the stack, which mktime reads and completes.
    let seconds = unsafe {
        let mut tm: libc::tm = std::mem::zeroed();
        (tm.tm_year, tm.tm_mon, tm.tm_mday, tm.tm_isdst) = (year - 1900, month - 1, day, -1);
        libc::mktime(&mut tm)
    };
    seconds as f64
}

impl Calendar {
    /// `time` in the local time zone; `None` while the wall clock is not set (a machine without
    /// a battery-backed clock, before NTP has answered).
    pub fn local(time: SystemTime) -> Option<Calendar> {
        let since = time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or(Duration::ZERO);
        if !is_set(since) {
            return None;
        }
        broken_down(since.as_secs()).map(|tm| Calendar {
            year: tm.tm_year + 1900,
            month: tm.tm_mon + 1,
            day: tm.tm_mday,
            hour: tm.tm_hour,
            minute: tm.tm_min,
            second: tm.tm_sec,
            millis: since.subsec_millis(),
        })
    }
}

#[allow(unsafe_code)]
fn broken_down(seconds: u64) -> Option<libc::tm> {
    // To a time_t: 32 bits wide on some machines (until 2038).
    let seconds = seconds.try_into().ok()?;
    // SAFETY: localtime_r fills the structure it is given and keeps no pointer to it.
    unsafe {
        let mut tm: libc::tm = std::mem::zeroed();
        (!libc::localtime_r(&seconds, &mut tm).is_null()).then_some(tm)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_day_has_23_or_25_hours_when_the_clocks_change() {
        if !latido_testing::is_in_central_europe("a_day_has_23_or_25_hours") {
            return;
        }
        for (start, hours) in [(1_774_738_800.0, 23.0), (1_792_879_200.0, 25.0)] {
            let (noon, end) = (start + 12.0 * 3600.0, start + hours * 3600.0);
            assert_eq!([midnight(noon), midnight(end - 0.5), midnight(end)], [start, start, end]);
            assert_eq!([day_start(noon, 1), day_start(end, -1)], [end, start]);
        }
        assert_eq!(first_of(2026, 13), first_of(2027, 1));
    }

    #[test]
    fn a_clock_that_was_never_set_has_no_date() {
        assert_eq!(Calendar::local(SystemTime::UNIX_EPOCH + Duration::from_secs(90)), None);
        let set = SystemTime::UNIX_EPOCH + Duration::from_millis(1_793_000_000_250);
        let date = Calendar::local(set).expect("a date");
        assert_eq!((date.year, date.month, date.millis), (2026, 10, 250));
        let (october, november) = (first_of(2026, 10), first_of(2026, 11));
        assert!(october < 1_793_000_000.0 && november > 1_793_000_000.0);
        assert_eq!((month_of(october), midnight(october + 3600.0)), ((2026, 10), october));
    }
}
