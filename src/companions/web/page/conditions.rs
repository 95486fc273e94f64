//! The conditions that groups need, with their state on each node.
use super::html::render_message;
use super::serving::reports;
use crate::view::View;
use latido_api::report::Report;
use latido_api::{ConditionReport, Quality};
use latido_messages::{Reader, msg};
use maud::{Markup, html};

pub(super) fn section(view: &View, reader: Reader<'_>) -> Markup {
    let reported = || {
        reports(view).flat_map(|(report, _)| {
            report.conditions.iter().map(move |condition| (report, condition))
        })
    };
    let mut names: Vec<&str> = reported().map(|(_, condition)| condition.name.as_str()).collect();
    names.sort();
    names.dedup();
    html! { @if !names.is_empty() { section.conditions {
        h2 { (say!(reader, page_conditions)) }
        ul.parts { @for name in names { li {
            b { (name) } " "
            @let named: Vec<_> = reported().filter(|(_, it)| it.name == name).collect();
            @for (number, (report, condition)) in named.iter().enumerate() {
                @if number > 0 { ", " }
                (one(report, reader, condition))
            }
            @if let Some((_, last)) = named.last().filter(|(_, it)| !it.needed_by.is_empty()) {
                " · " (say!(reader, page_needed_by, groups = last.needed_by))
            }
        } } }
    } } }
}

fn one(report: &Report, reader: Reader<'_>, condition: &ConditionReport) -> Markup {
    let (label, bad) = match condition.state.known() {
        Some(Quality::Good) => (msg!(page_good), false),
        Some(Quality::Bad) => (msg!(page_bad), true),
        Some(Quality::Unknown) | None => (msg!(page_not_known), false),
    };
    html! {
        span class=[bad.then_some("bad")] { (label.render(reader)) }
        " " (say!(reader, page_on, nodes = report.node))
        @let why = report.messages.get(&condition.why);
        @if !why.is_empty() { " (" (render_message(&why, reader)) ")" }
    }
}
