//! Rendering of a report as text, HTML, CSV and JSON.
use super::events::{moment, moment_message};
use super::report::ReportRow;
use latido_api::history::{Outage, Span};
use latido_api::span_message;
use latido_core::time::Duration;
use latido_messages::{Language, Message, msg};
use std::fmt::Write;

/// Seconds as a human-readable duration.
fn long(seconds: f64) -> Message {
    span_message(Duration::from_micros((seconds * 1e6) as u64))
}

/// Formats a ratio as a percentage, such as `99.987 %`, with enough decimals to show the difference
/// from 100 %.
fn percent(ratio: f64) -> String {
    let missing = 1.0 - ratio;
    let places =
        if missing <= 0.0 { 0 } else { (-missing.log10()).ceil().clamp(2.0, 7.0) as usize };
    // Round down, allowing for floating-point error.
    let scale = 10f64.powi(i32::try_from(places).unwrap_or(7));
    format!("{:.places$} %", (ratio * 100.0 * scale + 1e-4).floor() / scale)
}

/// Describes the cause of an outage, given its keyword in the history.
fn why(cause: &str) -> Message {
    match cause {
        "node-dead" => msg!(outage_node_dead),
        "hand-over" | "handed-over" | "connected" => msg!(outage_hand_over),
        "rival" | "contested" => msg!(outage_rival),
        "drill" => msg!(outage_drill),
        "maintenance" => msg!(outage_maintenance),
        "daemon" => msg!(outage_daemon),
        "power" => msg!(outage_power),
        "by-hand" => msg!(outage_by_hand),
        "shutdown" => msg!(outage_shutdown),
        "failing" => msg!(outage_failing),
        "start-failed" => msg!(outage_start_failed),
        "stop-failed" => msg!(outage_stop_failed),
        "nowhere" => msg!(outage_nowhere),
        "unsuited" => msg!(outage_unsuited),
        "lease-over" => msg!(outage_lease_over),
        "watched" => msg!(outage_watched),
        "check" => msg!(outage_check),
        "resource" => msg!(outage_resource),
        "unreachable" => msg!(outage_unreachable),
        "starting" => msg!(outage_starting),
        "restart" => msg!(outage_restart),
        "unchecked" => msg!(outage_unchecked),
        "boot" => msg!(outage_boot),
        "better-files" => msg!(outage_better_files),
        "tracking" => msg!(outage_tracking),
        "outside" => msg!(outage_outside),
        "notify" => msg!(outage_notify),
        "address-conflict" => msg!(outage_address_conflict),
        "cut-off" => msg!(outage_cut_off),
        "silent" => msg!(outage_silent),
        "no-proof" => msg!(outage_no_proof),
        "frozen" => msg!(outage_frozen),
        "stalled" => msg!(outage_stalled),
        latido_api::history::UNRECORDED => msg!(outage_unrecorded),
        _ => msg!(outage_stopped),
    }
}

/// The number and total duration of planned or unplanned outages.
fn sum(one: &ReportRow, planned: bool) -> Message {
    msg!(report_outages, count = one.found.count(planned), total = long(one.found.down(planned)))
}

/// The time without records, if there is any.
fn gaps(one: &ReportRow) -> Option<Message> {
    let total = one.found.unknown_seconds();
    (total > 0.0).then(|| msg!(report_gaps, total = long(total)))
}

fn reached(one: &ReportRow) -> Option<Message> {
    let objective = one.objective?;
    let reached = one.found.reaches(objective)?;
    Some(msg!(report_verdict, objective = percent(objective.0), reached))
}

/// The duration and start time of an outage.
fn when(outage: &Outage) -> Message {
    let (lasted, from) = (long(outage.span.seconds()), moment_message(outage.span.from));
    msg!(report_outage_from, lasted, from)
}

fn lasting(outage: Message, lasts: bool) -> Message {
    if lasts { msg!(report_lasts, outage) } else { outage }
}

/// Human-readable text, 80 columns wide.
pub(super) fn text(
    title: &Message,
    wanted: Span,
    groups: &[ReportRow],
    language: Language,
) -> String {
    let mut text = title.render(language) + "\n";
    if groups.is_empty() {
        let _ = writeln!(text, "{}", msg!(report_empty).render(language));
    }
    for one in groups {
        let _ = writeln!(text, "\n{}", one.group);
        let mut line = |label: Message, value: Message| {
            let _ = writeln!(text, "  {:<12} {}", label.render(language), value.render(language));
        };
        let found = &one.found;
        let percent = percent(found.ratio().unwrap_or(0.0));
        let served = match found.nines() {
            Some(nines) => msg!(report_nines, percent, nines = format!("{nines:.1}")),
            None => percent.into(),
        };
        line(msg!(report_served), served);
        if let Some(reached) = reached(one) {
            line(msg!(report_objective), reached);
        }
        if found.known.from > wanted.from + 1.0 {
            line(msg!(report_known_since), moment_message(found.known.from));
        }
        if let Some(gaps) = gaps(one) {
            line(msg!(report_unknown), gaps);
        }
        line(msg!(report_unplanned), sum(one, false));
        line(msg!(report_planned), sum(one, true));
        if let Some(outage) = found.longest() {
            line(msg!(report_longest), when(outage));
            let why = lasting(why(&outage.cause), outage.lasts).render(language);
            line(Message::default(), format!("({why})").into());
        }
        let moves = found.moves().into_iter().map(|(kind, count)| msg!(report_moves, count, kind));
        if moves.len() > 0 {
            line(msg!(report_moved), Message::join(moves, ", "));
        }
    }
    text
}

/// A table of watched services, one line each because there may be many.
pub(super) fn table(services: &[ReportRow], language: Language) -> String {
    let headings = [
        msg!(report_column_service),
        msg!(report_column_well),
        msg!(report_column_nines),
        msg!(report_column_outages),
    ];
    let headings = headings.map(|heading| heading.render(language));
    let [least, _, digits, _] = headings.each_ref().map(|heading| heading.chars().count());
    let Some(width) = services.iter().map(|one| one.group.len().max(least)).max() else {
        return String::new();
    };
    let line = |[name, healthy, nines, outages]: [String; 4]| {
        format!("{name:width$}  {healthy:12}  {nines:digits$}  {outages}\n")
    };
    let mut text = "\n".to_owned() + &line(headings);
    for one in services {
        let nines = one.found.nines().map_or(String::new(), |nines| format!("{nines:.1}"));
        let healthy = percent(one.found.ratio().unwrap_or(0.0));
        let lasts = one.found.outages.last().is_some_and(|outage| outage.lasts);
        let outages = lasting(sum(one, false), lasts).render(language);
        text.push_str(&line([one.group.clone(), healthy, nines, outages]));
    }
    text
}

/// A self-contained HTML page.
pub(super) fn html(title: &Message, groups: &[ReportRow], language: Language) -> String {
    let row = |tag: &str, cells: [Message; 6]| {
        let cells = cells.map(|cell| format!("<{tag}>{}</{tag}>", escape(&cell.render(language))));
        format!("<tr>{}</tr>\n", cells.concat())
    };
    let headings = [
        msg!(report_page_group),
        msg!(report_page_served),
        msg!(report_page_objective),
        msg!(report_page_unplanned),
        msg!(report_page_planned),
        msg!(report_page_longest),
    ];
    let mut rows = row("th", headings);
    for one in groups {
        let longest = one.found.longest();
        let longest = longest.map(|it| msg!(labelled, label = when(it), text = why(&it.cause)));
        let served = Message::from(percent(one.found.ratio().unwrap_or(0.0)));
        let cells = [
            one.group.as_str().into(),
            Message::join([served].into_iter().chain(gaps(one)), "; "),
            reached(one).unwrap_or_default(),
            sum(one, false),
            sum(one, true),
            longest.unwrap_or_default(),
        ];
        rows.push_str(&row("td", cells));
    }
    let (title, code) = (escape(&msg!(report_page_title, title).render(language)), language.code());
    format!(
        "<!doctype html>\n<html lang=\"{code}\">\n<meta charset=\"utf-8\">\n<title>{title}</title>\
         \n<style>body{{font:1rem/1.5 system-ui;margin:2rem}}table{{border-collapse:collapse}}\
         td,th{{padding:.4rem 1.2rem .4rem 0;text-align:left;border-bottom:1px solid #8888}}\
         </style>\n<h1>{title}</h1>\n<table>\n{rows}</table>\n</html>\n"
    )
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Renders the report as CSV (RFC 4180), with one line per group.
pub(super) fn csv(groups: &[ReportRow]) -> String {
    let mut text = "group,known_from,known_to,served_percent,objective_percent,unplanned_outages,\
                    unplanned_s,planned_outages,planned_s,longest_s,unknown_s\r\n"
        .to_owned();
    for one in groups {
        let found = &one.found;
        let objective = one.objective.map_or(String::new(), |it| (it.0 * 100.0).to_string());
        let longest = found.longest().map_or(0.0, |outage| outage.span.seconds());
        let _ = write!(
            text,
            "{},{},{},{:.6},{objective},{},{:.3},{},{:.3},{longest:.3},{:.3}\r\n",
            cell(&one.group),
            moment(found.known.from),
            moment(found.known.to),
            found.ratio().unwrap_or(0.0) * 100.0,
            found.count(false),
            found.down(false),
            found.count(true),
            found.down(true),
            found.unknown_seconds(),
        );
    }
    text
}

/// Quotes a CSV field and keeps spreadsheets from interpreting it as a formula.
fn cell(text: &str) -> String {
    let formula = text.starts_with(['=', '+', '-', '@', '\t', '\r']);
    let before = if formula { "'" } else { "" };
    format!("\"{before}{}\"", text.replace('"', "\"\""))
}

/// Renders the report as one JSON object, with times in seconds since 1970.
pub(super) fn json(
    title: &str,
    wanted: Span,
    groups: &[ReportRow],
    services: &[ReportRow],
) -> String {
    let outage = |outage: &Outage| {
        serde_json::json!({
            "from": outage.span.from,
            "to": outage.span.to,
            "lasts": outage.lasts,
            "planned": outage.planned,
            "cause": outage.cause,
        })
    };
    let group = |one: &ReportRow| {
        serde_json::json!({
            "group": one.group,
            "served": one.found.ratio(),
            "nines": one.found.nines(),
            "objective": one.objective.map(|objective| objective.0),
            "known_from": one.found.known.from,
            "known_to": one.found.known.to,
            "unplanned_s": one.found.down(false),
            "planned_s": one.found.down(true),
            "unplanned": one.found.count(false),
            "planned": one.found.count(true),
            "unknown_s": one.found.unknown_seconds(),
            "moves": one.found.moves(),
            "outages": one.found.outages.iter().map(outage).collect::<Vec<_>>(),
        })
    };
    let service = |one: &ReportRow| {
        serde_json::json!({
            "service": one.group,
            "served": one.found.ratio(),
            "nines": one.found.nines(),
            "known_from": one.found.known.from,
            "known_to": one.found.known.to,
            "down_s": one.found.down(false),
            "outages": one.found.outages.iter().map(outage).collect::<Vec<_>>(),
        })
    };
    let groups: Vec<_> = groups.iter().map(group).collect();
    let services: Vec<_> = services.iter().map(service).collect();
    let whole = serde_json::json!({
        "schema": 1, "title": title, "from": wanted.from, "to": wanted.to, "groups": groups,
        "services": services,
    });
    whole.to_string() + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_api::history::{Availability, Objective};

    #[test]
    fn a_name_is_never_a_tag_or_a_formula() {
        let known = Span { from: 1_793_000_000.0, to: 1_793_100_000.0 };
        let span = Span { from: known.from, to: known.from + 20.0 };
        let outage = Outage { span, cause: "node-dead".into(), ..Outage::default() };
        let found = Availability { known, outages: vec![outage], ..Availability::default() };
        let group = "=1+\"<b>".to_owned();
        let groups = [ReportRow { group, found, objective: Some(Objective(0.999)) }];
        assert!(!html(&"x".into(), &groups, Language::English).contains("<b>"));
        assert!(csv(&groups).contains("\"'=1+\"\"<b>\""));
        let spanish = text(&"2026-10".into(), known, &groups, Language::Spanish);
        assert!(spanish.contains("\n  imprevistas  1 interrupción, 20 s\n"), "{spanish}");
        let text = text(&"2026-10".into(), known, &groups, Language::English);
        assert!(text.contains("99.9800 % (3.7 nines)"), "{text}");
        assert!(text.contains("99.900 % met") && text.contains("its node died"), "{text}");
        let json: serde_json::Value =
            serde_json::from_str(&json("x", known, &groups, &[])).expect("JSON");
        assert_eq!(json["groups"][0]["unplanned_s"], 20.0);
        assert_eq!(percent(1.0), "100 %");
        assert_eq!(percent(0.99999999), "99.9999990 %");
    }
}
