//! The nodes and their links as a small drawing: a line for each link, on which the nodes stand.
//!
//! ```text
//!  ●  ●  pi       serves web
//!  ✕  ●  debian   ready
//!  │  └─ /dev/ttyUSB0
//!  └──── eth0 broadcast
//! ```
use super::forms;
use super::groups::since;
use super::html::Html;
use super::labels::{Label, list};
use super::serving::{GroupView, is_cut_off, reports};
use crate::view::View;
use latido_api::report::{NodeReport, Report};
use latido_core::io::{LinkState, NodeState};

/// Where a node stands on a link.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LinkContact {
    Works,
    OneWay,
    Silent,
    /// It is not asked, or has only just met us.
    Unknown,
}

pub(super) fn write(html: &mut Html, view: &View, groups: &[GroupView], status: &Report) {
    html.raw("<section class=network><h2>").label(Label::Nodes).raw("</h2><table>");
    for node in &status.nodes {
        row(html, view, groups, status, node, false);
    }
    for witness in &status.witnesses {
        row(html, view, groups, status, witness, true);
    }
    // From the inside outwards: a line ends where its name begins.
    for (number, link) in status.links.iter().enumerate().rev() {
        html.raw("<tr class=names aria-hidden=true>");
        for _ in 0..number {
            html.raw("<td class=pass>");
        }
        let span = (status.links.len() - number).to_string();
        html.raw("<td class=turn><td").attribute("colspan", &span).raw(">").text(&link.name);
    }
    html.raw("</table>");
    forms::of_nodes(html, view);
    html.raw("</section>");
}

fn row(
    html: &mut Html,
    view: &View,
    groups: &[GroupView],
    status: &Report,
    node: &NodeReport,
    witness: bool,
) {
    html.raw("<tr>");
    for (number, link) in status.links.iter().enumerate() {
        let contact = contact(view, status, node, number, witness);
        let (cell, label) = match contact {
            LinkContact::Works => ("<td class=up>", Label::Works),
            LinkContact::OneWay => ("<td class=half>", Label::OneWay),
            LinkContact::Silent => ("<td class=down>", Label::IsSilent),
            LinkContact::Unknown => ("<td class=pass>", Label::NotKnown),
        };
        html.raw(cell).raw("<span class=sr>").text(&link.name).raw(": ").label(label);
        html.raw("</span>");
    }
    html.raw("<th scope=row>").text(&node.name).raw(" <span>");
    state(html, view, groups, node, witness);
    html.raw("</span>");
}

fn contact(view: &View, status: &Report, node: &NodeReport, link: usize, far: bool) -> LinkContact {
    let Some(own) = status.links.get(link) else { return LinkContact::Unknown };
    if node.me {
        return if own.up { LinkContact::Works } else { LinkContact::Silent };
    }
    let said = reports(view).map(|(report, _)| report).find(|report| report.node == node.name);
    if said.and_then(|report| report.links.get(link)).is_some_and(|link| !link.up) {
        return LinkContact::Silent;
    }
    let Some(known) = node.links.get(link).filter(|known| own.up && !known.fresh) else {
        return LinkContact::Unknown;
    };
    match known.state.known() {
        Some(LinkState::Up) => LinkContact::Works,
        // A witness hears a node on any of its links.
        _ if far && node.is_heard() => LinkContact::Unknown,
        Some(LinkState::OneWay) => LinkContact::OneWay,
        Some(LinkState::Down) => LinkContact::Silent,
        None => LinkContact::Unknown,
    }
}

fn state(html: &mut Html, view: &View, groups: &[GroupView], node: &NodeReport, witness: bool) {
    if node.standby && (node.me || node.is_heard()) {
        html.label(Label::Standby);
        return;
    }
    let runs = groups.iter().filter(|group| group.nodes.contains(&node.name.as_str()));
    let runs: Vec<&str> = runs.map(|group| group.group.name.as_str()).collect();
    if (node.me || node.state == NodeState::Alive) && !runs.is_empty() {
        html.say(Label::Serves, &[&list(&runs, html.language)]);
        return;
    }
    if node.me {
        html.label(Label::Alive);
        return;
    }
    if is_cut_off(view, node) {
        html.raw("<b>").label(Label::Unheard).raw("</b>");
        return;
    }
    if node.refused.is_some() {
        html.raw("<b>").label(Label::Refused).raw("</b>");
        return;
    }
    let label = match node.state.known() {
        Some(NodeState::Alive) if witness => Label::Witness,
        Some(NodeState::Alive) => Label::Alive,
        Some(NodeState::Late) => Label::Late,
        Some(NodeState::Dead) => Label::Dead,
        Some(NodeState::Left) => Label::Left,
        Some(NodeState::Seen) => Label::Seen,
        Some(NodeState::Unknown) | None => Label::Unknown,
    };
    let fine = matches!(label, Label::Alive | Label::Witness);
    html.raw(if fine { "<i>" } else { "<b>" }).say(label, &[&view.node]);
    if let Some(silent) = node.silence_ms.filter(|_| label == Label::Dead) {
        html.raw(" ");
        since(html, view.now - silent as f64 / 1e3, view.now);
    }
    html.raw(if fine { "</i>" } else { "</b>" });
}
