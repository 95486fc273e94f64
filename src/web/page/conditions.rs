//! The conditions that groups need, as they are on each node.
use super::Language;
use super::html::daemon;
use super::labels::{Label, list};
use super::serving::reports;
use crate::view::View;
use latido_api::{ConditionReport, Quality};
use maud::{Markup, html};

pub(super) fn section(view: &View, language: Language) -> Markup {
    let said = || {
        reports(view).flat_map(|(report, _)| {
            report.conditions.iter().map(move |condition| (report.node.as_str(), condition))
        })
    };
    let mut names: Vec<&str> = said().map(|(_, condition)| condition.name.as_str()).collect();
    names.sort_unstable();
    names.dedup();
    html! { @if !names.is_empty() { section.conditions {
        h2 { (Label::Conditions.of(language)) }
        ul.parts { @for name in names { li {
            b { (name) } " "
            @let named: Vec<_> = said().filter(|(_, it)| it.name == name).collect();
            @for (number, (node, condition)) in named.iter().enumerate() {
                @if number > 0 { ", " }
                (one(node, language, condition))
            }
            @if let Some((_, last)) = named.last().filter(|(_, it)| !it.needed_by.is_empty()) {
                " · " (Label::NeededBy.with(language, &[&list(&last.needed_by, language)]))
            }
        } } }
    } } }
}

fn one(node: &str, language: Language, condition: &ConditionReport) -> Markup {
    let (label, bad) = match condition.state.known() {
        Some(Quality::Good) => (Label::Good, false),
        Some(Quality::Bad) => (Label::Bad, true),
        Some(Quality::Unknown) | None => (Label::NotKnown, false),
    };
    html! {
        span class=[bad.then_some("bad")] { (label.of(language)) }
        " " (Label::On.with(language, &[node]))
        @if !condition.why.is_empty() { " (" (daemon(&condition.why, language)) ")" }
    }
}
