//! Availability of the groups: a chart of 90 days for each, and a list of its outages.
use super::html::render_message;
use super::times;
use crate::view::{GroupUptime, View};
use latido_api::history::{Day, Outage};
use latido_messages::{Message, Reader, msg};
use maud::{Markup, html};

const DAY: f64 = 86_400.0;
/// The width of one day in the chart, and the chart's height.
const WIDTH: usize = 4;
const HEIGHT: f64 = 20.0;

pub(super) fn section(view: &View, reader: Reader<'_>) -> Markup {
    html! { section.days {
        h2 { (say!(reader, page_past)) }
        @for (number, served) in view.served.iter().enumerate() {
            div.past {
                h3 { (served.group) }
                p { (figures(view, reader, served)) }
                (bar(served, reader))
                (outages(view, reader, served, number))
            }
        }
        @if let Some(first) = view.served.first().and_then(|served| served.days.first()) {
            p.axis {
                span { (times::date(first.span.from, view.now, reader)) } " "
                span { (say!(reader, page_today)) }
            }
        }
    } }
}

fn figures(view: &View, reader: Reader<'_>, served: &GroupUptime) -> Markup {
    let Some(ratio) = served.ratio else {
        return html! { (say!(reader, page_nothing_known)) };
    };
    let known = served.whole.known;
    if known.seconds() < DAY {
        // Show just the start of the known period: a percentage over less than a day would mislead.
        let moment = times::moment(known.from, view.now, reader);
        return html! { (say!(reader, page_known_since, time = moment)) };
    }
    html! {
        b { (times::percent(ratio, reader)) }
        @if let Some(objective) = served.objective {
            @let percent = times::percent(objective.0, reader);
            ", "
            @if ratio < objective.0 {
                (say!(reader, page_objective_missed, percent))
            } @else {
                (say!(reader, page_objective, percent))
            }
        }
        @if known.from > served.days.first().map_or(0.0, |day| day.span.to) {
            @let time = times::date(known.from, view.now, reader);
            ", " (say!(reader, page_known_since, time))
        }
        @if !served.whole.unknown.is_empty() {
            @let total = times::length(served.whole.unknown_seconds(), reader);
            ", " (say!(reader, report_gaps, total))
        }
    }
}

/// One tick per day. A day with downtime has a bar whose height shows the duration, and which is
/// narrow if all of it was planned.
fn bar(served: &GroupUptime, reader: Reader<'_>) -> Markup {
    let is_down = |day: &&Day| day.planned + day.unplanned >= 0.05;
    let down = served.days.iter().filter(is_down).count();
    let text = say!(reader, page_bar_text, group = served.group, days = down);
    let wide = served.days.len() * WIDTH;
    let size = format!("0 0 {wide} {HEIGHT}");
    let (mut lines, mut left) = ([String::new(), String::new()], 0);
    for alike in served.days.chunk_by(|one, next| (one.known > 0.0) == (next.known > 0.0)) {
        let (line, top) = if alike[0].known > 0.0 { (0, 17) } else { (1, 19) };
        lines[line].push_str(&format!("M{left} {top}h{}", alike.len() * WIDTH));
        left += alike.len() * WIDTH;
    }
    let [known, unknown] = lines;
    let mut bars = String::new();
    for (number, day) in served.days.iter().enumerate().filter(|(_, day)| is_down(day)) {
        let seconds = day.planned + day.unplanned;
        // A logarithmic scale from 0.1 s to about a day.
        let part = ((seconds.log10() + 1.0) / 6.0).clamp(0.0, 1.0);
        let high = 6.0 + (HEIGHT - 6.0) * part;
        let (left, wide) = match day.unplanned >= 0.05 {
            true => (number * WIDTH, 3),
            false => (number * WIDTH + 1, 1),
        };
        bars.push_str(&format!("M{left} 20h{wide}v-{high:.0}h-{wide}z"));
    }
    html! { svg.bar preserveAspectRatio="none" role="img" aria-label=(text) viewBox=(size) {
        @if !unknown.is_empty() { path.none d=(unknown) {} }
        @if !known.is_empty() { path.ok d=(known) {} }
        @if !bars.is_empty() { path d=(bars) {} }
    } }
}

fn outages(view: &View, reader: Reader<'_>, served: &GroupUptime, number: usize) -> Markup {
    let ((listed, more), length) = (&served.listed, times::length(served.down, reader));
    html! { @if !listed.is_empty() { details id={ "o" (number) } {
        summary { (say!(reader, page_interrupted, length)) }
        ul.parts { @for outage in listed { li {
            (times::moment(outage.span.from, view.now, reader)) ": "
            b { (times::length(outage.span.seconds(), reader)) } ", "
            (render_message(&why(outage), reader))
            @if outage.planned { ", " (say!(reader, page_planned)) }
            @if outage.lasts { ", " (say!(reader, page_lasts)) }
        } } }
        @if *more > 0 {
            p.soft { (render_message(&msg!(page_more_outages, count = *more), reader)) }
        }
    } } }
}

/// The text for an [`Outage::cause`].
fn why(outage: &Outage) -> Message {
    match outage.cause.as_str() {
        "node-dead" | "silent" => msg!(page_why_dead),
        "daemon" => msg!(outage_daemon),
        "stalled" => msg!(outage_stalled),
        latido_api::history::UNRECORDED => msg!(outage_unrecorded),
        "power" => msg!(page_why_power),
        "address-conflict" => msg!(outage_address_conflict),
        "nowhere" | "no-proof" | "start-failed" => msg!(page_why_nowhere),
        "failing" | "resource" => msg!(page_why_failing),
        "check" | "tracking" | "outside" => msg!(page_why_check),
        "starting" | "boot" | "unchecked" => msg!(page_why_starting),
        "restart" => msg!(page_why_restart),
        "stop-failed" => msg!(page_why_blocked),
        "hand-over" | "handed-over" | "connected" | "better-files" => msg!(page_why_moved),
        "drill" => msg!(outage_drill),
        "maintenance" => msg!(outage_maintenance),
        "by-hand" => msg!(page_why_stopped),
        "shutdown" => msg!(page_why_ended),
        "lease-over" | "rival" | "contested" | "unreachable" | "cut-off" => msg!(page_why_lease),
        "unsuited" => msg!(page_why_unsuited),
        other => other.into(),
    }
}
