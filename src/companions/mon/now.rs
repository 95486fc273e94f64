//! The current time, as passed to the scheduler.
use latido_config::monitor::{Moment, is_in_period};
use latido_platform::calendar::local_time;
use latido_platform::clock;
use std::time::SystemTime;

/// A point in time, in whole seconds.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct MonTime {
    /// Unix time, for values that are shared with other nodes or displayed.
    pub(super) wall: u64,
    /// Monotonic time since boot, for timers.
    pub(super) monotonic: u64,
    /// `None` if the clock has not been set.
    local: Option<Moment>,
}

impl MonTime {
    pub(super) fn read() -> MonTime {
        let wall = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        MonTime::at(wall.as_secs(), clock::now().micros() / 1_000_000)
    }

    pub(super) fn at(wall: u64, monotonic: u64) -> MonTime {
        MonTime { wall, monotonic, local: local(wall) }
    }

    /// Whether this time is in a period, or `None` if the clock has not been set.
    pub(super) fn is_in(&self, period: &str) -> Option<bool> {
        self.local.map(|local| is_in_period(period, &local))
    }

    /// Seconds since a Unix time. Saturates at 0, because another node's clock may be ahead.
    pub(super) fn since(&self, wall: u64) -> u64 {
        self.wall.saturating_sub(wall)
    }
}

fn local(wall: u64) -> Option<Moment> {
    local_time(wall).map(|at| Moment {
        year: at.year().into(),
        month: at.month().into(),
        day: at.day().into(),
        day_of_year: at.day_of_year().into(),
        weekday: at.weekday().to_sunday_one_offset().into(),
        hour: at.hour().into(),
        minute: at.minute().into(),
        second: at.second().into(),
    })
}

/// Formats a time like Perl's `localtime`: `Sat Dec 26 06:07:50 2026`.
pub(super) fn format_ctime(wall: u64) -> String {
    let Some(Moment { year, month, day, weekday, hour, minute, second, .. }) = local(wall) else {
        return "an unknown time".to_owned();
    };
    let name = |names: &'static str, number: i32| {
        names.split(' ').nth(usize::try_from(number - 1).unwrap_or(0)).unwrap_or_default()
    };
    let weekday = name("Sun Mon Tue Wed Thu Fri Sat", weekday);
    let month = name("Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec", month);
    format!("{weekday} {month} {day:2} {hour:02}:{minute:02}:{second:02} {year}")
}
