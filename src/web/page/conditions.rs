//! The conditions that groups need, as they are on each node.
use super::html::Html;
use super::labels::{Label, list};
use super::serving::reports;
use crate::view::View;
use latido_api::{ConditionReport, Quality};

pub(super) fn write(html: &mut Html, view: &View) {
    let said = || {
        reports(view).flat_map(|(report, _)| {
            report.conditions.iter().map(move |condition| (report.node.as_str(), condition))
        })
    };
    let mut names: Vec<&str> = said().map(|(_, condition)| condition.name.as_str()).collect();
    names.sort_unstable();
    names.dedup();
    if names.is_empty() {
        return;
    }
    html.raw("<section class=conditions><h2>")
        .label(Label::Conditions)
        .raw("</h2><ul class=parts>");
    for name in names {
        html.raw("<li><b>").text(name).raw("</b> ");
        let mut needed: &[String] = &[];
        for (number, (node, condition)) in said().filter(|(_, it)| it.name == name).enumerate() {
            html.raw(if number > 0 { ", " } else { "" });
            one(html, node, condition);
            needed = &condition.needed_by;
        }
        if !needed.is_empty() {
            let groups = list(needed, html.language);
            html.raw(" · ").say(Label::NeededBy, &[&groups]);
        }
        html.raw("</li>");
    }
    html.raw("</ul></section>");
}

fn one(html: &mut Html, node: &str, condition: &ConditionReport) {
    let (label, bad) = match condition.state.known() {
        Some(Quality::Good) => (Label::Good, false),
        Some(Quality::Bad) => (Label::Bad, true),
        Some(Quality::Unknown) | None => (Label::NotKnown, false),
    };
    html.raw(if bad { "<span class=bad>" } else { "<span>" }).label(label).raw("</span> ");
    html.say(Label::On, &[node]);
    if !condition.why.is_empty() {
        html.raw(" (").daemon(&condition.why).raw(")");
    }
}
