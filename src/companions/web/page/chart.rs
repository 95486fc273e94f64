//! Response times as a small chart: one bar per check, the newest on the right.
use super::times;
use latido_messages::Reader;
use maud::{Markup, html};

/// Number of results shown.
const BARS: usize = 30;
/// The height of the drawing; a bar is 2 wide, with a gap of 1.
const HEIGHT: u64 = 20;

/// The chart and the latest response time. `times_us`: oldest first, `None` for a failure. Other
/// bars reach at most three quarters of the height, so failures stand out even without colour.
pub(super) fn response_times(times_us: &[Option<u32>], reader: Reader<'_>) -> Markup {
    let shown = &times_us[times_us.len().saturating_sub(BARS)..];
    let Some(last) = shown.last() else { return html! {} };
    let slowest = shown.iter().flatten().max().copied();
    let (mut good, mut bad) = (String::new(), String::new());
    for (number, time) in shown.iter().enumerate() {
        let left = 3 * (BARS - shown.len() + number);
        let scale = u64::from(slowest.unwrap_or(0).max(1));
        let (path, high) = match time {
            Some(time) => (&mut good, 1 + u64::from(*time) * (HEIGHT * 3 / 4 - 1) / scale),
            None => (&mut bad, HEIGHT),
        };
        path.push_str(&format!("M{left} {HEIGHT}h2v-{high}h-2z"));
    }
    let length = |us: u32| times::length(f64::from(us.max(1000)) / 1e6, reader);
    let (count, failed) = (shown.len(), shown.iter().filter(|time| time.is_none()).count());
    let text = match slowest {
        Some(us) => say!(reader, page_chart, count, bad = failed, slowest = length(us)),
        None => say!(reader, page_chart_all_bad, count),
    };
    html! {
        svg.chart role="img" viewBox={ "0 0 " (3 * BARS) " " (HEIGHT) } {
            title { (text) }
            @if !good.is_empty() { path d=(good) {} }
            @if !bad.is_empty() { path.failed d=(bad) {} }
        }
        @if let Some(last) = last { " " b { (length(*last)) } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_result_is_a_bar_and_failures_are_highest() {
        let draw = |times: &[Option<u32>]| {
            response_times(times, latido_messages::Language::English.into()).into_string()
        };
        let chart = draw(&[Some(u32::MAX), None, Some(0)]);
        assert!(chart.contains("d=\"M81 20h2v-15h-2zM87 20h2v-1h-2z\""), "{chart}");
        assert!(chart.contains("class=\"failed\" d=\"M84 20h2v-20h-2z\""), "{chart}");
        assert_eq!(draw(&[Some(0); 100]).matches('z').count(), BARS);
        assert!(draw(&[None]).contains("all failed") && draw(&[]).is_empty());
    }
}
