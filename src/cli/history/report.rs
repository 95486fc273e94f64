//! `latido report`: the monthly availability of each group and watched service.
use super::{HistoryArgs, now, render};
use crate::cli::command::{CommandError, conclude};
use latido_api::Order;
use latido_api::history::{
    Availability, Objective, OutageArchive, RecordedHistory, Span, companion_place, present_state,
};
use latido_api::report::Report;
use latido_messages::{Language, Message, msg};
use latido_platform::calendar;
use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;

const DAY: f64 = 86_400.0;
/// For how many seconds before the end of an archive the records are read too.
const OVERLAP: f64 = 1.0;

const AFTER: &str = "\
Planned outages, such as a switchover or a stop, count as downtime too, because they affect clients.
Set a group's availability objective in its [[group]]: objective = \"99.9%\".

Examples:
  latido report                         this month
  latido report --month 2026-11 --html > november.html
  latido report --days 365 --csv

Exit codes: 0 success, 1 failed";

/// Arguments of `latido report`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(in crate::cli) struct ReportArgs {
    /// Month to report on [default: this month].
    #[arg(long, value_name = "YEAR-MONTH", value_parser = month, conflicts_with = "days")]
    month: Option<(i32, u32)>,
    /// Report on the last N days instead.
    #[arg(long, value_name = "N", value_parser = crate::cli::durations::days)]
    days: Option<u32>,
    /// Print an HTML page.
    #[arg(long, conflicts_with_all = ["csv", "json"])]
    html: bool,
    /// Print CSV, with one line per group and watched service.
    #[arg(long, conflicts_with = "json")]
    csv: bool,
    /// Print JSON.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    whose: HistoryArgs,
}

/// A report row for one group or watched service.
pub(super) struct ReportRow {
    pub(super) group: String,
    pub(super) found: Availability,
    pub(super) objective: Option<Objective>,
}

/// Parses a year and month, such as `2026-12`.
fn month(text: &str) -> Result<(i32, u32), String> {
    let parts = text.split_once('-');
    let month = parts.and_then(|(year, month)| Some((year.parse().ok()?, month.parse().ok()?)));
    let valid =
        |(year, month): &(i32, u32)| (1970..10_000).contains(year) && (1..=12).contains(month);
    month.filter(valid).ok_or_else(|| "expected a month such as 2026-12".to_owned())
}

pub(in crate::cli) fn run(args: &ReportArgs) -> ExitCode {
    match write(args) {
        Ok(text) if crate::cli::show(&text) => ExitCode::from(crate::cli::DONE),
        Ok(_) => ExitCode::from(crate::cli::FAILED),
        Err(problem) => conclude(Order::Events, Err(problem)),
    }
}

fn write(args: &ReportArgs) -> Result<String, CommandError> {
    let mut found = args.whose.open()?;
    // The last one is the web companion's, which has seen the records of all nodes.
    let places = found.places.iter().flat_map(|it| [it.clone(), companion_place(it)]);
    let archives = places.filter_map(|it| OutageArchive::read(&it).transpose());
    let archives = archives.map(|it| it.inspect_err(|why| eprintln!("warning: {why}")));
    let mut archives = Vec::from_iter(archives.flatten());
    archives.extend(archives.is_empty().then(OutageArchive::default));
    found
        .read_until(|read| archives.iter().all(|it| read.complete_since + OVERLAP < it.until()))?;
    let status = found.client.as_mut().map(latido_api::Client::status).transpose()?;
    let (title, span) = wanted(args, now());
    found.records.extend(status.iter().flat_map(|status| present_state(status, now())));
    let mut objectives = BTreeMap::new();
    for group in status.iter().flat_map(|status| &status.groups) {
        objectives.insert(group.name.clone(), group.objective.map(Objective));
    }
    // Include groups that have since been removed.
    let noted = found.records.iter().filter(|record| record.event == "group-running");
    let noted = noted.filter_map(|record| record.group.as_ref());
    for group in noted.chain(archives.iter().flat_map(OutageArchive::groups)) {
        objectives.entry(group.clone()).or_insert(None);
    }
    let (history, now) = (RecordedHistory::new(&found.records), now());
    let groups = objectives.into_iter().map(|(group, objective)| {
        let each = archives.iter().map(|it| history.availability(it, &group, now));
        let minutes = |it: &Availability| (it.within(span).known_seconds() / 60.0) as u64;
        let found = each.max_by_key(minutes).unwrap_or_default();
        let lacks = |status: &Report| status.groups.iter().all(|known| known.name != group);
        let found = if status.as_ref().is_some_and(lacks) { found.until_removed() } else { found };
        ReportRow { group, found: found.within(span), objective }
    });
    let groups: Vec<ReportRow> = groups.filter(|one| one.found.ratio().is_some()).collect();
    let gaps = archives.last().map(|it| history.gaps(it)).unwrap_or_default();
    let services = found.places.iter().flat_map(|it| services(it, span)).map(|row| {
        // An outage in a gap was seen by a node whose history this one does not have.
        let was_watched =
            |gap: &Span| row.found.outages.iter().any(|it| it.span.within(*gap).seconds() > 0.0);
        let gaps = gaps.iter().filter(|it| !was_watched(it));
        let gaps = Vec::from_iter(gaps.map(|it| it.within(row.found.known)));
        ReportRow { found: row.found.not_knowing(gaps), ..row }
    });
    let services = Vec::from_iter(services);
    let language = Language::of_locale();
    Ok(match (args.html, args.csv, args.json) {
        (.., true) => render::json(&title, span, &groups, &services),
        (false, false, _) => {
            render::text(&title, span, &groups, language) + &render::table(&services, language)
        }
        (html, ..) => {
            let all: Vec<ReportRow> = groups.into_iter().chain(services).collect();
            if html { render::html(&title, &all, language) } else { render::csv(&all) }
        }
    })
}

/// The report rows for the watched services of the node whose history directory is `history`.
#[cfg(feature = "monitor")]
fn services(history: &Path, span: Span) -> Vec<ReportRow> {
    let all = latido_mon::downtimes(&latido_api::watched::place(history), span);
    all.into_iter().map(|(group, found)| ReportRow { group, found, objective: None }).collect()
}

#[cfg(not(feature = "monitor"))]
fn services(_history: &Path, _span: Span) -> Vec<ReportRow> {
    Vec::new()
}

/// The title and period of a report.
fn wanted(args: &ReportArgs, now: f64) -> (Message, Span) {
    if let Some(days) = args.days {
        let from = now - f64::from(days) * DAY;
        return (msg!(report_last_days, days), Span { from, to: now });
    }
    let (year, month) = args.month.unwrap_or_else(|| calendar::month_of(now));
    let next = if month == 12 { (year + 1, 1) } else { (year, month + 1) };
    let (from, to) = (calendar::first_of(year, month), calendar::first_of(next.0, next.1));
    (format!("{year}-{month:02}").into(), Span { from, to: to.min(now) })
}
