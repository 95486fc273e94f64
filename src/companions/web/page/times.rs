//! Formatting of times and durations, in the time zone of the node that serves the page.
use latido_messages::Reader;
use latido_platform::calendar::{Calendar, day_start, midnight};
use std::time::{Duration, SystemTime};

fn calendar(seconds: f64) -> Option<Calendar> {
    Calendar::local(SystemTime::UNIX_EPOCH + Duration::from_secs_f64(seconds.clamp(0.0, 1e11)))
}

/// `23 Dec`, with the year unless it is the current one.
pub(super) fn date(seconds: f64, now: f64, reader: Reader<'_>) -> String {
    let Some(day) = calendar(seconds) else { return String::new() };
    let text = say!(reader, page_date, day = day.day, month = day.month);
    let same = calendar(now).is_some_and(|now| now.year == day.year);
    if same { text } else { format!("{text} {}", day.year) }
}

/// Formats a time as `03:12`.
pub(super) fn clock(seconds: f64) -> String {
    calendar(seconds).map_or(String::new(), |at| format!("{:02}:{:02}", at.hour, at.minute))
}

/// `03:12` for today, `yesterday 23:50`, or `4 Dec 12:00`. Empty if the clock was not set.
pub(super) fn moment(seconds: f64, now: f64, reader: Reader<'_>) -> String {
    let (day, clock) = (midnight(seconds), clock(seconds));
    if clock.is_empty() || day == midnight(now) {
        return clock;
    }
    if day == day_start(now, -1) {
        return say!(reader, page_yesterday, time = clock);
    }
    format!("{} {clock}", date(seconds, now, reader))
}

/// Formats a time as `since 03:12`.
pub(super) fn since(at: f64, now: f64, reader: Reader<'_>) -> String {
    let time = moment(at, now, reader);
    match midnight(at) == midnight(now) {
        true => say!(reader, page_since_clock, time),
        false => say!(reader, page_since, time),
    }
}

/// Formats a duration, such as `4 ms`, `0.3 s`, `12 s`, `3 min 20 s`, `3 h 12 min` or `5 days`.
pub(super) fn length(seconds: f64, reader: Reader<'_>) -> String {
    let whole = seconds.max(0.0).round() as u64;
    match whole {
        _ if seconds < 0.095 => format!("{:.0} ms", seconds.max(0.0) * 1e3),
        _ if seconds < 9.95 => decimal(&format!("{seconds:.1} s"), reader),
        0..60 => format!("{whole} s"),
        60..3_600 if whole.is_multiple_of(60) || whole >= 600 => format!("{} min", whole / 60),
        60..3_600 => format!("{} min {} s", whole / 60, whole % 60),
        3_600..172_800 if whole % 3_600 < 60 => format!("{} h", whole / 3_600),
        3_600..172_800 => format!("{} h {} min", whole / 3_600, whole / 60 % 60),
        _ => say!(reader, span_days, days = whole / 86_400),
    }
}

/// Formats a ratio like `99.98 %`, with enough digits to distinguish it from 100 %. Never rounds
/// up.
pub(super) fn percent(ratio: f64, reader: Reader<'_>) -> String {
    let missing = (1.0 - ratio) * 100.0;
    if missing <= 0.0 {
        return "100 %".to_owned();
    }
    let digits = (-(missing * 1.000_001).log10().floor()).clamp(1.0, 6.0);
    let (digits, scale) = (digits as usize, 10_f64.powf(digits));
    let shown = (ratio * 100.0 * scale + 1e-6).floor() / scale;
    decimal(&format!("{shown:.digits$} %"), reader)
}

fn decimal(text: &str, reader: Reader<'_>) -> String {
    text.replace('.', &say!(reader, page_decimal_mark))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_messages::Language::{English, Spanish};

    const DAY: f64 = 86_400.0;

    #[test]
    fn durations_are_short_and_percentages_round_down() {
        let rendered = [0.34, 12.4, 62.0, 200.0, 700.0, 7_200.0, 11_520.0, 200_000.0]
            .map(|seconds| length(seconds, English.into()));
        let expected =
            ["0.3 s", "12 s", "1 min 2 s", "3 min 20 s", "11 min", "2 h", "3 h 12 min", "2 days"];
        assert_eq!(rendered, expected);
        assert_eq!(
            (length(0.004, English.into()).as_str(), length(1.24, Spanish.into()).as_str()),
            ("4 ms", "1,2 s")
        );
        assert_eq!(percent(1.0, English.into()), "100 %");
        assert_eq!(percent(0.999_87, Spanish.into()), "99,98 %");
        assert_eq!(percent(0.999_999, English.into()), "99.9999 %");
        assert_eq!(percent(0.5, English.into()), "50.0 %");
    }

    #[test]
    fn recent_times_omit_the_date() {
        let noon = midnight(1_797_984_000.0) + DAY / 2.0;
        assert_eq!(moment(noon - 60.0, noon, English.into()), "11:59");
        assert_eq!(moment(noon - DAY, noon, Spanish.into()), "ayer 12:00");
        let earlier = moment(noon - 20.0 * DAY, noon, English.into());
        assert!(earlier.ends_with(" 12:00") && earlier.contains("Dec"), "{earlier}");
        assert_eq!(moment(5.0, noon, English.into()), "", "nobody had set the clock");
    }
}
