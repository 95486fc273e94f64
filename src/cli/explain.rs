//! `latido explain`: the reasons for this node's decisions, from its flight recorder.
mod rules;
mod screen;
mod steps;
mod timeline;
mod times;

use latido_api::orders::describe_state;
use latido_api::report::Report;
use latido_api::{Client, history, placement};
use latido_core::time::{Duration, Instant};
use latido_platform::clock;
use latido_recorder::{Dump, DumpReason, records};
use serde::Serialize;
use std::fs;
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use timeline::Timeline;
use times::RecordClock;

const AFTER: &str = "\
The daemon's flight recorder saves the minutes before a takeover, a withheld takeover, a move for
a fault, a lease expiry and other notable events. This command replays a record through Latido's
decision logic and compares the result with what the node did. Without arguments, it first says why
each group is where it is now.

Examples:
  latido explain                    explain the latest record
  latido explain --list             list all records
  latido explain 7                  select a record by number
  latido explain 03:12              select by time, as shown by --list
  latido explain --event 412        select by event number, from `latido events` on this node
  latido explain --all              show every input and decision
  latido explain --export FILE      export for a bug report; contains no keys (docs/explain.md)
  latido explain --record FILE      replay an exported file, on any machine

Exit codes: 0 the replay matches, 1 it differs or the record does not exist, 2 usage error";

/// Events this close together count as one incident.
const TOGETHER: Duration = Duration::from_micros(5_000_000);

/// Explain why this node did or did not take over a group, by replaying its flight recorder.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct ExplainArgs {
    /// Record number or time, as shown by --list [default: the latest].
    #[arg(conflicts_with_all = ["record", "list"])]
    event: Option<String>,
    /// Explain the event with this number in `latido events` on this node.
    #[arg(long = "event", value_name = "NUMBER", conflicts_with_all = ["record", "list", "event"])]
    noted: Option<u64>,
    /// List the records.
    #[arg(long, conflicts_with_all = ["record", "export", "all"])]
    list: bool,
    /// Show every input and decision.
    #[arg(long)]
    all: bool,
    /// Export the record to this new file.
    #[arg(long, value_name = "FILE")]
    export: Option<PathBuf>,
    /// Read this file instead of this node's records.
    #[arg(long, value_name = "FILE")]
    record: Option<PathBuf>,
    /// Print one line of JSON.
    #[arg(long, conflicts_with = "all")]
    json: bool,
    /// State directory of the daemon, which holds the records.
    #[arg(long, value_name = "DIR", default_value = latido_node::run_dir::STATE_DIR)]
    state_dir: PathBuf,
    #[command(flatten)]
    place: super::DaemonArgs,
}

/// Why each group is where it is now.
fn present(status: &Report) -> String {
    let mut text = String::from("NOW\n");
    for group in &status.groups {
        text += &format!("  {}\n", describe_state(group));
        let reasons = placement::explanations(group);
        text.extend(reasons.map(|why| super::status::wrapped("    ", "      ", &why)));
    }
    text + "\n"
}

pub(super) fn run(args: &ExplainArgs) -> ExitCode {
    let is_plain = args.event.is_none() && args.noted.is_none() && args.record.is_none();
    if is_plain
        && !(args.list || args.all || args.json)
        && args.export.is_none()
        && let Some(status) = daemon_status(args)
    {
        super::show(&present(&status));
    }
    let dir = records::dir(&args.state_dir);
    let done = match (&args.record, args.list) {
        (_, true) => list(&dir, args.json),
        (Some(file), false) => open(file).and_then(|record| explain(&record, (None, None), args)),
        (None, false) => match args.noted {
            Some(event) => before(event, &dir, &args.state_dir),
            None => find(&dir, args.event.as_deref()).map(|found| (found, None)),
        }
        .and_then(|((number, record), event)| explain(&record, (Some(number), event), args)),
    };
    ExitCode::from(match done {
        Ok(true) => super::DONE,
        Ok(false) => super::FAILED,
        Err(why) => {
            super::complain(why);
            super::FAILED
        }
    })
}

fn daemon_status(args: &ExplainArgs) -> Option<Report> {
    Client::connect(&args.place.runtime_dir).and_then(|mut client| client.status()).ok()
}

/// The names of each group's resources. A record has none, but the engine that made it knows them.
fn resource_names(record: &Dump, args: &ExplainArgs) -> Vec<Vec<String>> {
    let head = &record.head;
    let age = clock::now().since(head.at).millis() / 1000;
    let is_same = |it: &Report| {
        it.node == head.node
            && it.uptime_s >= age
            && clock::boot().is_ok_and(|boot| boot == head.boot)
    };
    let groups = daemon_status(args).filter(is_same).map(|it| it.groups).unwrap_or_default();
    groups.into_iter().map(|it| it.resources.into_iter().map(|it| it.name).collect()).collect()
}

/// A record as `--list` shows it.
#[derive(Serialize)]
struct ListedRecord {
    number: u32,
    at_us: u64,
    wall_us: u64,
    boot: String,
    text: String,
    #[serde(skip)]
    time: String,
}

/// Lists the records, oldest first.
fn listed(dir: &Path) -> Result<Vec<ListedRecord>, String> {
    match fs::read_dir(dir) {
        Ok(_) => {}
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(unread(dir, &error)),
    }
    let mut listed = Vec::new();
    for (number, path) in records::all(dir) {
        let (text, time, at, wall, boot) = match records::read(&path) {
            Ok(Dump { head, .. }) => {
                let first = head.reasons.first().cloned().unwrap_or_default();
                let time = RecordClock::of(&head).full(first.at);
                (first.text, time, first.at.micros(), head.wall_at(first.at), head.boot)
            }
            Err(error) => (format!("cannot be read: {error}"), "?".into(), 0, 0, String::new()),
        };
        listed.push(ListedRecord { number, at_us: at, wall_us: wall, boot, text, time });
    }
    Ok(listed)
}

fn list(dir: &Path, json: bool) -> Result<bool, String> {
    let listed = listed(dir)?;
    if json {
        let text = serde_json::to_string(&listed).unwrap_or_default();
        return Ok(super::show(&format!("{{\"schema\":1,\"records\":{text}}}\n")));
    }
    if listed.is_empty() {
        return Ok(super::show(&format!("{}\n", nothing(dir))));
    }
    let line = |one: &ListedRecord| {
        let head = format!("{:>4}  {}  ", one.number, one.time);
        super::status::wrapped(&head, &" ".repeat(head.chars().count()), &one.text)
    };
    Ok(super::show(&listed.iter().map(line).collect::<String>()))
}

fn nothing(dir: &Path) -> String {
    format!(
        "no record in {}: the flight recorder has seen no notable event on this node, or the \
         daemon uses another --state-dir",
        dir.display()
    )
}

/// The record selected by `event` (by default the latest), and its number.
fn find(dir: &Path, event: Option<&str>) -> Result<(u32, Dump), String> {
    let listed = listed(dir)?;
    let named = |one: &&ListedRecord| match event {
        None => true,
        Some(event) => event.parse() == Ok(one.number) || is_time(event, &one.time),
    };
    let Some(one) = listed.iter().rev().find(named) else {
        return Err(match event {
            Some(event) if !listed.is_empty() => {
                format!("no record has the number or time `{event}`: see `latido explain --list`")
            }
            _ => nothing(dir),
        });
    };
    Ok((one.number, open(&dir.join(one.number.to_string()))?))
}

/// The index of the reason to explain: the one nearest to `event`, or the start of the last
/// incident.
fn reason(record: &Dump, event: Option<Instant>) -> usize {
    let reasons = &record.head.reasons;
    let Some(event) = event else {
        let apart = |pair: &[DumpReason]| pair[1].at.since(pair[0].at) > TOGETHER;
        return reasons.windows(2).rposition(apart).map_or(0, |before| before + 1);
    };
    let apart = |reason: &DumpReason| reason.at.micros().abs_diff(event.micros());
    let nearest = reasons.iter().enumerate().min_by_key(|(_, reason)| apart(reason));
    nearest.map_or(0, |(at, _)| at)
}

/// The record that covers an event in this node's history, its number, and the event's time.
fn before(
    event: u64,
    dir: &Path,
    state_dir: &Path,
) -> Result<((u32, Dump), Option<Instant>), String> {
    let places = history::places(state_dir);
    if places.is_empty() {
        let place = state_dir.display();
        return Err(format!("no history in {place}: pass the daemon's --state-dir"));
    }
    let mut events = places.iter().flat_map(|place| history::read(place));
    let Some(event) = events.find(|one| one.number == event) else {
        return Err(format!(
            "this node's history has no event {event}: `latido events` shows which node it \
             belongs to"
        ));
    };
    let found = records::find(dir, &event.boot, Instant::from_micros(event.up_us));
    let Some((number, path)) = found else {
        return Err(format!(
            "no record covers event {} ({}): only notable events are recorded, see `latido \
             explain --list`",
            event.number, event.text
        ));
    };
    Ok(((number, open(&path)?), Some(Instant::from_micros(event.up_us))))
}

/// Whether `text` is a prefix of a record's timestamp `time`, or of its time-of-day part.
fn is_time(text: &str, time: &str) -> bool {
    let clock = time.split_once(' ').map_or("", |(_, clock)| clock);
    text.contains(['-', ':', '.']) && (time.starts_with(text) || clock.starts_with(text))
}

fn open(path: &Path) -> Result<Dump, String> {
    records::read(path).map_err(|error| unread(path, &error))
}

fn unread(path: &Path, error: &io::Error) -> String {
    let fix = match error.kind() {
        io::ErrorKind::PermissionDenied => ": only root may read the records, so use sudo",
        _ => "",
    };
    format!("{}: {error}{fix}", path.display())
}

/// Prints the explanation of a record, and returns whether the replay made the same decisions. With
/// `--export`, only exports the record.
fn explain(
    record: &Dump,
    (number, event): (Option<u32>, Option<Instant>),
    args: &ExplainArgs,
) -> Result<bool, String> {
    let about = reason(record, event);
    if let Some(file) = &args.export {
        return export(record, file);
    }
    let timeline = if args.all { steps::show(record) } else { Timeline::of(record, about) };
    let mut timeline = timeline.map_err(|why| format!("{}{why}", screen::known(record)))?;
    timeline.names.resources = resource_names(record, args);
    let text = match (args.json, args.all) {
        (true, _) => screen::json(record, number, &timeline),
        (false, true) => screen::verdict(record, &timeline),
        (false, false) => screen::screen(record, number, &timeline),
    };
    Ok(super::show(&text) && timeline.replayed.difference.is_none())
}

/// Exports a record. Never overwrites an existing file.
fn export(record: &Dump, file: &Path) -> Result<bool, String> {
    let why = |error: io::Error| match error.kind() {
        io::ErrorKind::AlreadyExists => {
            format!("{} already exists: choose another name, or remove it", file.display())
        }
        _ => format!("{}: {error}", file.display()),
    };
    let mut new = fs::File::options();
    let new = new.write(true).create_new(true).mode(0o644).open(file);
    new.and_then(|mut new| new.write_all(&record.encode())).map_err(why)?;
    let text = format!(
        "{}: contains node, group and link names, but no key. Replay it with `latido explain \
         --record FILE`, using the same version\n",
        file.display()
    );
    Ok(super::show(&text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_are_found_by_what_people_see_in_the_list() {
        let time = "2026-12-23 03:12:05.120";
        for text in ["2026-12-23", "03:12", "03:12:05.120", "2026-12-23 03:1"] {
            assert!(is_time(text, time), "{text}");
        }
        for text in ["12", "3:12", "04:", ""] {
            assert!(!is_time(text, time), "{text}");
        }
    }
}
