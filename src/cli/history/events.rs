//! `latido events`: the event history, with causes and durations.
use super::{HistoryArgs, LoadedHistory, now};
use crate::cli::command::{CommandError, conclude};
use latido_api::history::{HEALTH_EVENT, Record, outages, story};
use latido_api::{Order, span_message};
use latido_config::parse_duration;
use latido_messages::{Language, Message, msg};
use latido_platform::calendar::Calendar;
use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

/// The number of events shown by default.
const USUAL: usize = 40;
/// The number of events that are read before the first one that is shown.
const EARLIER: usize = 10;

/// The number of records that `--follow` keeps to tell which new ones are news.
const CONTEXT: usize = 500;

const AFTER: &str = "\
The daemon always keeps a size-limited event history on disk. Nodes with [page], [metrics] or
[[notify]] also exchange their events, which are then shown together. Each thing that happened gets
one line; --all and --json show every record.

Examples:
  latido events                        show the last 40 events
  latido events --since 2h --group www
  latido events --follow               also show new events as they happen

--json prints one line of JSON per event; docs/history.md lists the fields.

Exit codes: 0 success, 1 failed";

/// Arguments of `latido events`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(in crate::cli) struct EventsArgs {
    /// Show only events newer than this: 2h, 30m, 7d.
    #[arg(long, value_name = "TIME", value_parser = long_time)]
    since: Option<Duration>,
    /// Show only events of this group.
    #[arg(long, value_name = "NAME")]
    group: Option<String>,
    /// Keep printing this node's events as they happen.
    #[arg(long, short)]
    follow: bool,
    /// Show every node's record of each event, as it was logged.
    #[arg(long)]
    all: bool,
    /// Print one line of JSON per event.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    whose: HistoryArgs,
}

/// Parses a duration, also accepting days.
fn long_time(text: &str) -> Result<Duration, String> {
    match text.strip_suffix('d').and_then(|days| days.parse::<u32>().ok()) {
        Some(days) => Ok(Duration::from_secs(86_400) * days),
        None => parse_duration(text),
    }
}

pub(in crate::cli) fn run(args: &EventsArgs) -> ExitCode {
    match show(args) {
        Ok(true) => ExitCode::from(crate::cli::DONE),
        Ok(false) => ExitCode::from(crate::cli::FAILED),
        Err(problem) => conclude(Order::Events, Err(problem)),
    }
}

fn show(args: &EventsArgs) -> Result<bool, CommandError> {
    let language = Language::of_locale();
    let wanted = |record: &&Record| {
        args.group.is_none() || record.group == args.group || record.event == "started"
    };
    let from = args.since.map(|since| now() - since.as_secs_f64());
    let mut history = args.whose.open()?;
    history.read_until(|read| {
        // The lines before the first one that is shown have the beginning of its story.
        let is_before = |it: &Record| from.is_none_or(|from| it.time < from);
        let counts = |it: &&Record| it.time > read.complete_since && wanted(it) && is_before(it);
        let needed = EARLIER + if from.is_some() { 0 } else { USUAL };
        match args.all || args.json {
            true => read.records.iter().filter(counts).count() >= needed,
            false => {
                story(&read.records).rev().filter(|it| counts(&it.record)).nth(needed).is_some()
            }
        }
    })?;
    let LoadedHistory { mut records, mut last, client, .. } = history;
    latido_api::history::complete_lengths(&mut records);
    let is_recent = |record: &Record| from.is_none_or(|from| record.time >= from);
    let most = if from.is_some() { usize::MAX } else { USUAL };
    let chosen = lines(&records, (args, language), &|it| wanted(&it) && is_recent(it), most);
    let text = chosen.concat();
    if chosen.is_empty() && !args.follow && !args.json {
        return Ok(crate::cli::show(&(msg!(history_no_events).render(language) + "\n")));
    }
    if !crate::cli::show(&text) || !args.follow {
        return Ok(!args.follow || client.is_some());
    }
    let Some(mut client) = client else {
        return Err(CommandError::Failed("cannot follow events: no daemon is running".into()));
    };
    let mut news = client.events(last, true)?;
    loop {
        // Skip events that were already printed.
        let printed = last;
        records.extend(news.events.iter().filter(|it| it.number > printed).cloned());
        last = news.events.iter().map(|it| it.number).fold(last, u64::max);
        records.drain(..records.len().saturating_sub(CONTEXT));
        let is_new = |it: &Record| it.number > printed && news.events.contains(it) && wanted(&it);
        if !crate::cli::show(&lines(&records, (args, language), &is_new, usize::MAX).concat()) {
            return Ok(false);
        }
        news = client.next_events()?;
    }
}

/// The last lines for the records that are `wanted`: of all of them, or of their story.
fn lines(
    records: &[Record],
    (args, language): (&EventsArgs, Language),
    wanted: &dyn Fn(&Record) -> bool,
    most: usize,
) -> Vec<String> {
    if args.all || args.json {
        let last = Vec::from_iter(records.iter().rev().filter(|it| wanted(it)).take(most));
        return last.into_iter().rev().map(|it| line(it, args.json, language)).collect();
    }
    let mut known = BTreeMap::new();
    let last = Vec::from_iter(story(records).rev().filter(|it| wanted(it.record)).take(most));
    let reported = last.into_iter().rev().map(|line| {
        let group = line.record.group.as_deref().unwrap_or_default();
        let all =
            || Vec::from_iter(outages(records, group, now()).1.into_iter().map(|it| it.outage));
        let lost = line.downtime(known.entry(group).or_insert_with(all));
        let lost = lost
            .map(|it| span_message(latido_core::time::Duration::from_micros((it * 1e6) as u64)));
        let event = line.sentence();
        row(
            line.record,
            &lost.map_or(event.clone(), |lost| msg!(history_unserved_for, event, lost)),
            language,
        )
    });
    reported.collect()
}

/// Formats an event as one line.
fn line(record: &Record, json: bool, language: Language) -> String {
    if json {
        return serde_json::to_string(record).unwrap_or_default() + "\n";
    }
    row(record, &with_cost(record), language)
}

fn row(record: &Record, text: &Message, language: Language) -> String {
    let (Record { number, node, .. }, time) = (record, moment_message(record.time));
    format!("{number:>6}  {:<19}  {node:<10} {}\n", time.render(language), text.render(language))
}

/// [`moment_message`] in English, padded to a fixed width.
pub(in crate::cli) fn moment(seconds: f64) -> String {
    format!("{:<19}", moment_message(seconds))
}

/// Formats a Unix time as the local date and time of day.
pub(super) fn moment_message(seconds: f64) -> Message {
    let at = SystemTime::UNIX_EPOCH + Duration::from_secs_f64(seconds.max(0.0));
    let Some(at) = Calendar::local(at) else { return msg!(history_no_clock) };
    let date = format!("{}-{:02}-{:02}", at.year, at.month, at.day);
    format!("{date} {:02}:{:02}:{:02}", at.hour, at.minute, at.second).into()
}

/// An event's text, with the downtime it caused.
fn with_cost(record: &Record) -> Message {
    let event = record.says();
    // The text of a `health` event already includes its duration.
    let lost = record.lost_ms.filter(|lost| *lost >= 0.1 && record.event != HEALTH_EVENT);
    let lost = lost.map(|ms| latido_core::time::Duration::from_micros((ms * 1e3) as u64));
    match lost.map(span_message) {
        Some(lost) if record.event == "started" => msg!(history_started_after, event, lost),
        Some(lost) => msg!(history_unserved_for, event, lost),
        None => event,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_is_a_line_with_what_it_has_cost() {
        let record = Record {
            number: 12,
            node: "pi".into(),
            lost_ms: Some(1250.0),
            ..Record::new("group-running", "notice", "group web: running here, term 4/pi")
        };
        let text = line(&record, false, Language::English);
        let end = "pi         group web: running here, term 4/pi (unavailable for 1.25 s)\n";
        assert!(text.starts_with("    12  (clock not set)") && text.ends_with(end), "{text}");
        let json: serde_json::Value =
            serde_json::from_str(&line(&record, true, Language::Spanish)).expect("JSON");
        assert!(json["number"] == 12 && json["lost_ms"] == 1250.0 && json.get("peer").is_none());
        assert!(line(&record, false, Language::Spanish).contains("sin servicio durante 1.25 s"));
        assert_eq!(long_time("2d"), Ok(Duration::from_secs(172_800)));
        assert!(long_time("soon").is_err());
    }
}
