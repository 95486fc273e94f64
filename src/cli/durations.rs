//! Parsers for options that count whole units of time. A bare number has the option's own unit, and
//! a duration with a unit is rounded up.
use latido_config::parse_duration;
use std::ops::RangeInclusive;
use std::time::Duration;

fn count(
    text: &str,
    unit: Duration,
    name: &str,
    range: RangeInclusive<u32>,
) -> Result<u32, String> {
    let count = match text.parse::<f64>() {
        Ok(number) => number.ceil(),
        Err(_) => parse_duration(text)?.div_duration_f64(unit).ceil(),
    };
    let (least, most) = range.into_inner();
    match (f64::from(least)..=f64::from(most)).contains(&count) {
        true => Ok(count as u32),
        false => Err(format!("expected {least} to {most} {name}")),
    }
}

pub(super) fn milliseconds(text: &str) -> Result<u32, String> {
    count(text, Duration::from_millis(1), "milliseconds", 0..=u32::MAX)
}

pub(super) fn seconds(text: &str) -> Result<u32, String> {
    count(text, Duration::from_secs(1), "seconds", 0..=u32::MAX)
}

pub(super) fn seconds_up_to_an_hour(text: &str) -> Result<u32, String> {
    count(text, Duration::from_secs(1), "seconds", 1..=3600)
}

pub(super) fn days(text: &str) -> Result<u32, String> {
    count(text, Duration::from_secs(86_400), "days", 1..=3660)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn units_are_converted_and_bare_numbers_keep_their_meaning() {
        assert_eq!(["90", "1.5m", "500ms", "0"].map(seconds), [90, 90, 1, 0].map(Ok));
        assert_eq!(["30", "30ms", "1.1s"].map(milliseconds), [30, 30, 1100].map(Ok));
        assert_eq!(["7", "7d", "48h"].map(days), [7, 7, 2].map(Ok));
        for bad in ["", "0", "-1", "2h", "NaN", "soon"] {
            assert!(seconds_up_to_an_hour(bad).is_err(), "{bad}");
        }
    }
}
