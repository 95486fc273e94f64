//! Rendering of a report as text, as a page, as a table and as JSON.
use super::events::moment;
use super::report::ReportRow;
use latido_api::history::{Outage, Span};
use latido_api::span;
use latido_core::time::Duration;
use std::fmt::Write;

/// Seconds as people say them.
fn long(seconds: f64) -> String {
    span(Duration::from_micros((seconds * 1e6) as u64))
}

/// `99.987 %`: as many decimals as it takes to see that something is missing.
fn percent(ratio: f64) -> String {
    let missing = 1.0 - ratio;
    let places =
        if missing <= 0.0 { 0 } else { (-missing.log10()).ceil().clamp(2.0, 7.0) as usize };
    // Never more than it was, but for what the last bit of a number may lack.
    let scale = 10f64.powi(i32::try_from(places).unwrap_or(7));
    format!("{:.places$} %", (ratio * 100.0 * scale + 1e-4).floor() / scale)
}

fn why(outage: &Outage) -> &'static str {
    match outage.cause.as_str() {
        "node-dead" => "its node died",
        "power" => "its node was off, and nobody took it",
        "hand-over" | "handed-over" | "connected" => "it was handed over",
        "by-hand" => "somebody had stopped it",
        "shutdown" => "Latido was stopped",
        "failing" => "a resource had failed too often",
        "start-failed" => "it could not be started",
        "nowhere" => "no node could run it",
        "unsuited" => "a condition was bad",
        "lease-over" => "its lease was over: no majority",
        "rival" | "contested" => "two nodes had it",
        "watched" => "its monitor failed",
        _ => "it was stopped",
    }
}

/// How many outages there were of a kind, and how long they took.
fn sum(one: &ReportRow, planned: bool) -> String {
    match one.found.outages.iter().filter(|outage| outage.planned == planned).count() {
        0 => "none".to_owned(),
        count => format!("{count}, {} together", long(one.found.down(planned))),
    }
}

fn reached(one: &ReportRow) -> Option<String> {
    let objective = one.objective?;
    let verdict = if one.found.reaches(objective)? { "reached" } else { "MISSED" };
    Some(format!("{} {verdict}", percent(objective.0)))
}

/// For people, 80 columns wide.
pub(super) fn text(title: &str, wanted: Span, groups: &[ReportRow]) -> String {
    let mut text = format!("{title}\n");
    if groups.is_empty() {
        text.push_str("nothing is known of this time: the history begins later, or is empty\n");
    }
    for one in groups {
        let found = &one.found;
        let nines = found.nines().map_or(String::new(), |nines| format!(" ({nines:.1} nines)"));
        let served = percent(found.ratio().unwrap_or(0.0));
        let _ = writeln!(text, "\n{}\n  served       {served}{nines}", one.group);
        if let Some(reached) = reached(one) {
            let _ = writeln!(text, "  objective    {reached}");
        }
        if found.known.from > wanted.from + 1.0 {
            let _ = writeln!(text, "  known since  {}", moment(found.known.from));
        }
        let _ = writeln!(text, "  unplanned    {}", sum(one, false));
        let _ = writeln!(text, "  planned      {}", sum(one, true));
        if let Some(outage) = found.longest() {
            let (from, why) = (moment(outage.span.from), why(outage));
            let _ = writeln!(text, "  longest      {} from {from}", long(outage.span.seconds()));
            let lasts = if outage.lasts { ", and it lasts" } else { "" };
            let _ = writeln!(text, "               ({why}{lasts})");
        }
        let moves: Vec<String> =
            found.moves.iter().map(|(cause, count)| format!("{count} × {cause}")).collect();
        if !moves.is_empty() {
            let _ = writeln!(text, "  moved        {}", moves.join(", "));
        }
    }
    text
}

/// Watched services, for people: there may be many, so each has one line.
pub(super) fn table(services: &[ReportRow]) -> String {
    let Some(width) = services.iter().map(|one| one.group.len().max(15)).max() else {
        return String::new();
    };
    let line = |[name, well, nines, outages]: [&str; 4]| {
        format!("{name:width$}  {well:12}  {nines:5}  {outages}\n")
    };
    let mut text = "\n".to_owned() + &line(["watched service", "well", "nines", "outages"]);
    for one in services {
        let nines = one.found.nines().map_or(String::new(), |nines| format!("{nines:.1}"));
        let well = percent(one.found.ratio().unwrap_or(0.0));
        let lasts = one.found.outages.last().is_some_and(|outage| outage.lasts);
        let outages = sum(one, false) + if lasts { ", and it lasts" } else { "" };
        text.push_str(&line([&one.group, &well, &nines, &outages]));
    }
    text
}

/// A page that stands alone.
pub(super) fn html(title: &str, groups: &[ReportRow]) -> String {
    let mut rows = String::new();
    for one in groups {
        let longest = one.found.longest().map_or(String::new(), |outage| {
            let from = moment(outage.span.from);
            format!("{} from {from}: {}", long(outage.span.seconds()), why(outage))
        });
        let cells = [
            one.group.clone(),
            percent(one.found.ratio().unwrap_or(0.0)),
            reached(one).unwrap_or_default(),
            sum(one, false),
            sum(one, true),
            longest,
        ];
        let cells: String = cells.iter().map(|cell| format!("<td>{}</td>", escape(cell))).collect();
        let _ = writeln!(rows, "<tr>{cells}</tr>");
    }
    let title = escape(title);
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n<title>Availability: \
         {title}</title>\n<style>body{{font:1rem/1.5 system-ui;margin:2rem}}table{{border-collapse:\
         collapse}}td,th{{padding:.4rem 1.2rem .4rem 0;text-align:left;border-bottom:1px solid \
         #8888}}</style>\n<h1>Availability: {title}</h1>\n<table>\n<tr><th>Group</th>\
         <th>Served</th><th>Objective</th><th>Unplanned outages</th><th>Planned</th>\
         <th>Longest</th></tr>\n{rows}\
         </table>\n</html>\n"
    )
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// A line for each group (RFC 4180).
pub(super) fn csv(groups: &[ReportRow]) -> String {
    let mut text = "group,known_from,known_to,served_percent,objective_percent,unplanned_outages,\
                    unplanned_s,planned_outages,planned_s,longest_s\r\n"
        .to_owned();
    for one in groups {
        let found = &one.found;
        let count = |planned| found.outages.iter().filter(|it| it.planned == planned).count();
        let objective = one.objective.map_or(String::new(), |it| (it.0 * 100.0).to_string());
        let longest = found.longest().map_or(0.0, |outage| outage.span.seconds());
        let _ = write!(
            text,
            "{},{},{},{:.6},{objective},{},{:.3},{},{:.3},{longest:.3}\r\n",
            cell(&one.group),
            moment(found.known.from),
            moment(found.known.to),
            found.ratio().unwrap_or(0.0) * 100.0,
            count(false),
            found.down(false),
            count(true),
            found.down(true),
        );
    }
    text
}

/// A name in a table. A spreadsheet takes what begins like a formula for one.
fn cell(text: &str) -> String {
    let formula = text.starts_with(['=', '+', '-', '@', '\t', '\r']);
    let before = if formula { "'" } else { "" };
    format!("\"{before}{}\"", text.replace('"', "\"\""))
}

/// One object; times are seconds since 1970.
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
            "moves": one.found.moves,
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
        assert!(!html("x", &groups).contains("<b>"));
        assert!(csv(&groups).contains("\"'=1+\"\"<b>\""));
        let text = text("2026-10", known, &groups);
        assert!(text.contains("99.9800 % (3.7 nines)"), "{text}");
        assert!(text.contains("99.900 % reached") && text.contains("its node died"), "{text}");
        let json: serde_json::Value =
            serde_json::from_str(&json("x", known, &groups, &[])).expect("JSON");
        assert_eq!(json["groups"][0]["unplanned_s"], 20.0);
        assert_eq!(percent(1.0), "100 %");
        assert_eq!(percent(0.99999999), "99.9999990 %");
    }
}
