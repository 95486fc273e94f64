//! The local date and time, for logs, reports, mon's alert periods and quiet hours.
//!
//! No heartbeat, lease or takeover depends on the wall clock.
use jiff::civil::{Date, DateTime};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use std::path::Path;
use std::sync::LazyLock;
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

/// 2024-01-01. An earlier time means that the wall clock has not been set.
const PLAUSIBLE_S: u64 = 1_704_067_200;

/// The zone of `TZ` or `/etc/localtime`, or else UTC. Read once, as localtime_r(3) does.
static ZONE: LazyLock<TimeZone> = LazyLock::new(|| {
    let read = || {
        let name = std::env::var("TZ").unwrap_or_else(|_| "/etc/localtime".into());
        read_zone(name.trim_start_matches(':'))
    };
    // Parse on a new thread: unoptimised, jiff needs more stack than the logger's thread has.
    let reader = std::thread::Builder::new().stack_size(1 << 20).spawn(read);
    reader.map_or_else(|_| read(), |reader| reader.join().ok()?).unwrap_or(TimeZone::UTC)
});

/// Loads a zone by name, path or POSIX rule. jiff's own lookup would first list every zone file.
fn read_zone(name: &str) -> Option<TimeZone> {
    let dir = std::env::var_os("TZDIR").unwrap_or_else(|| "/usr/share/zoneinfo".into());
    let offsets = name.split(',').next()?.trim();
    match std::fs::read(Path::new(&dir).join(name)) {
        Ok(data) => TimeZone::tzif(name, &data).ok(),
        // Like glibc, use the US dates if the rule has none, as in `CET-1CEST`.
        Err(_) => TimeZone::posix(name.trim())
            .or_else(|_| TimeZone::posix(&format!("{offsets},M3.2.0,M11.1.0")))
            .ok(),
    }
}

/// Whether a clock that reads `since` after the Unix epoch has plausibly been set.
pub fn is_set(since: Duration) -> bool {
    since.as_secs() >= PLAUSIBLE_S
}

/// Converts Unix time to local time; `None` if it comes from a clock that was not set.
pub fn local_time(seconds: u64) -> Option<DateTime> {
    let at = Timestamp::from_second(seconds.try_into().ok()?).ok()?;
    is_set(Duration::from_secs(seconds)).then(|| ZONE.to_datetime(at))
}

/// The local day of the week, from 0 for Monday, and the minutes after midnight. `None`: as for
/// [`local_time`].
pub fn weekday_and_minute(seconds: u64) -> Option<(usize, u16)> {
    let time = local_time(seconds)?;
    let minute =
        u16::from(time.hour().unsigned_abs()) * 60 + u16::from(time.minute().unsigned_abs());
    Some((time.weekday().to_monday_zero_offset().unsigned_abs().into(), minute))
}

/// The start of the local day that contains `seconds`, both in Unix time. Returns `seconds` if the
/// clock was not set.
pub fn midnight(seconds: f64) -> f64 {
    day_start(seconds, 0)
}

/// The start of the local day `days` days after `seconds`, allowing for days of 23 or 25 hours. If
/// the clock was not set, adds 24 hours per day.
pub fn day_start(seconds: f64, days: i32) -> f64 {
    let later = SignedDuration::from_hours(24 * i64::from(days));
    let start =
        local_time(seconds as u64).and_then(|at| start_of(at.date().checked_add(later).ok()?));
    start.unwrap_or(seconds + later.as_secs_f64())
}

/// The local year and month of a Unix time.
pub fn month_of(seconds: f64) -> (i32, u32) {
    local_time(seconds as u64)
        .map_or((1970, 1), |at| (at.year().into(), at.month().unsigned_abs().into()))
}

/// The start of a month in the local time zone, as Unix time.
pub fn first_of(year: i32, month: u32) -> f64 {
    let months = i64::from(year) * 12 + i64::from(month) - 1;
    let date = |year| Date::new(year, (months % 12) as i8 + 1, 1).ok();
    i16::try_from(months / 12).ok().and_then(date).and_then(start_of).unwrap_or(-1.0)
}

fn start_of(date: Date) -> Option<f64> {
    ZONE.to_timestamp(date.into()).ok().map(|at| at.as_second() as f64)
}

impl Calendar {
    /// Converts `time` to the local time zone. Returns `None` if the wall clock is not set, as on a
    /// machine without a battery-backed clock before NTP has synchronized.
    pub fn local(time: SystemTime) -> Option<Calendar> {
        let since = time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or(Duration::ZERO);
        local_time(since.as_secs()).map(|at| Calendar {
            year: at.year().into(),
            month: at.month().into(),
            day: at.day().into(),
            hour: at.hour().into(),
            minute: at.minute().into(),
            second: at.second().into(),
            millis: since.subsec_millis(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_zone_is_a_name_a_path_or_a_rule() {
        let offset = |name| read_zone(name).map(|it| it.to_offset(Timestamp::UNIX_EPOCH).seconds());
        let names = ["Asia/Tokyo", "/usr/share/zoneinfo/Asia/Tokyo", "JST-9"];
        assert_eq!(names.map(offset), [Some(9 * 3600); 3], "the package tzdata is needed");
        assert_eq!(["CET-1CEST", "CET-1CEST,M3.5.0", "CET-1 "].map(offset), [Some(3600); 3]);
        assert_eq!(["", "No/Where"].map(offset), [None; 2]);
    }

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
