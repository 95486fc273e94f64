//! Time periods in the syntax of Perl's Time::Period: `wd {Mon-Fri} hr {9am-4pm}, wd {Sat}`.

/// A local date and time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Moment {
    /// The full year, such as 2026.
    pub year: i32,
    /// 1 to 12.
    pub month: i32,
    /// The day of the month, from 1.
    pub day: i32,
    /// The day of the year, from 1.
    pub day_of_year: i32,
    /// The day of the week, from 1 (Sunday) to 7 (Saturday).
    pub weekday: i32,
    /// 0 to 23.
    pub hour: i32,
    /// 0 to 59.
    pub minute: i32,
    /// 0 to 59.
    pub second: i32,
}

const MONTHS: [&str; 12] =
    ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const DAYS: [&str; 7] = ["su", "mo", "tu", "we", "th", "fr", "sa"];
const SAMPLE: &str = "such as `wd {Mon-Fri} hr {9am-4pm}`; empty means always, `none` means never";

/// Whether `now` is in the period. An invalid period always matches, as in mon.
pub fn is_in_period(period: &str, now: &Moment) -> bool {
    evaluate(period, now).unwrap_or(true)
}

/// Whether `now` is in the period. Always parses the whole text; the error suggests a fix.
pub(super) fn evaluate(period: &str, now: &Moment) -> Result<bool, String> {
    let period = period.trim().to_ascii_lowercase();
    if period.is_empty() || period == "none" {
        return Ok(period.is_empty());
    }
    let mut within = false;
    for part in period.trim_end_matches(',').split(',') {
        let scales = part.trim().strip_suffix('}').ok_or(SAMPLE)?;
        // A repeated scale has the union of its ranges.
        let mut found: Vec<(&str, bool)> = Vec::new();
        for scale in scales.split('}') {
            let (name, ranges) = scale.split_once('{').ok_or(SAMPLE)?;
            let (name, present) = scale_of(name.trim(), now)?;
            let ranges: Vec<&str> = ranges.split('-').map(str::trim).collect();
            found.push((name, false));
            for range in ranges.join("-").split_whitespace() {
                let (from, to) = range.split_once('-').unwrap_or((range, range));
                let (from, to) = (value(name, from, now)?, value(name, to, now)?);
                let inside = match from <= to || name == "yr" {
                    true => (from.min(to)..=from.max(to)).contains(&present),
                    false => present >= from || present <= to,
                };
                found.push((name, inside));
            }
        }
        within |= found.iter().all(|(name, _)| found.contains(&(name, true)));
    }
    Ok(within)
}

/// The short name of a scale, and its value at `now`.
fn scale_of(name: &str, now: &Moment) -> Result<(&'static str, i32), String> {
    Ok(match name {
        "yr" | "year" => ("yr", now.year),
        "mo" | "month" => ("mo", now.month),
        // The first week of a month ends with its first Saturday.
        "wk" | "week" => ("wk", (now.day - now.weekday + 6) / 7 + 1),
        "yd" | "yday" => ("yd", now.day_of_year),
        "md" | "mday" => ("md", now.day),
        "wd" | "wday" => ("wd", now.weekday),
        "hr" | "hour" => ("hr", now.hour),
        "min" | "minute" => ("min", now.minute),
        "sec" | "second" => ("sec", now.second),
        _ => return Err(format!("`{name}` is not one of yr, mo, wk, yd, md, wd, hr, min, sec")),
    })
}

fn value(scale: &str, text: &str, now: &Moment) -> Result<i32, String> {
    let named =
        |names: &[&str]| (1..).zip(names).find(|(_, it)| text.starts_with(**it)).map(|it| it.0);
    let number = |from: i32, to: i32| text.parse().ok().filter(|it| (from..=to).contains(it));
    let half = |end: &str| {
        let hour: i32 = text.strip_suffix(end)?.parse().ok()?;
        (0..=12).contains(&hour).then_some(hour % 12)
    };
    let (found, allowed) = match scale {
        "yr" => {
            let short = number(0, 99).map(|year| now.year / 100 * 100 + year);
            (short.or(number(1970, 9999)), "a year")
        }
        "mo" => (named(&MONTHS).or(number(1, 12)), "1 to 12, jan to dec"),
        "wk" => (number(1, 6), "1 to 6"),
        "yd" => (number(1, 366), "1 to 366"),
        "md" => (number(1, 31), "1 to 31"),
        "wd" => (named(&DAYS).or(number(1, 7)), "1 to 7, Sun to Sat"),
        "hr" => {
            let late = half("pm").or(half("noon").filter(|hour| *hour == 0)).map(|it| it + 12);
            (number(0, 23).or(half("am")).or(late), "0 to 23, 12am to 11pm")
        }
        _ => (number(0, 59), "0 to 59"),
    };
    found.ok_or_else(|| format!("invalid {scale} value `{text}`: expected {allowed}"))
}
