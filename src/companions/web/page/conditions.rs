//! The conditions that groups need, with their state on each node.
use super::html::render_message;
use super::serving::reports;
use crate::view::View;
use latido_api::report::Report;
use latido_api::{ConditionReport, Quality};
use latido_messages::{Language, msg};
use maud::{Markup, html};

pub(super) fn section(view: &View, language: Language) -> Markup {
    let reported = || {
        reports(view).flat_map(|(report, _)| {
            report.conditions.iter().map(move |condition| (report, condition))
        })
    };
    let mut names: Vec<&str> = reported().map(|(_, condition)| condition.name.as_str()).collect();
    names.sort();
    names.dedup();
    html! { @if !names.is_empty() { section.conditions {
        h2 { (say!(language, page_conditions)) }
        ul.parts { @for name in names { li {
            b { (name) } " "
            @let named: Vec<_> = reported().filter(|(_, it)| it.name == name).collect();
            @for (number, (report, condition)) in named.iter().enumerate() {
                @if number > 0 { ", " }
                (one(report, language, condition))
            }
            @if let Some((_, last)) = named.last().filter(|(_, it)| !it.needed_by.is_empty()) {
                " · " (say!(language, page_needed_by, groups = last.needed_by))
            }
        } } }
    } } }
}

fn one(report: &Report, language: Language, condition: &ConditionReport) -> Markup {
    let (label, bad) = match condition.state.known() {
        Some(Quality::Good) => (msg!(page_good), false),
        Some(Quality::Bad) => (msg!(page_bad), true),
        Some(Quality::Unknown) | None => (msg!(page_not_known), false),
    };
    html! {
        span class=[bad.then_some("bad")] { (label.render(language)) }
        " " (say!(language, page_on, nodes = report.node))
        @let why = report.messages.get(&condition.why);
        @if !why.is_empty() { " (" (render_message(&why, language)) ")" }
    }
}
