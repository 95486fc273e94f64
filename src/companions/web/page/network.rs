//! A diagram of the nodes and their links, with a column for each link and a row for each node.
//!
//! ```text
//!  ●  ●  pi       runs web
//!  ✕  ●  debian   ready
//!  │  └─ /dev/ttyUSB0
//!  └──── eth0 broadcast
//! ```
use super::serving::{GroupView, is_unheard, reports};
use super::{forms, times};
use crate::view::View;
use latido_api::placement::rank_of;
use latido_api::report::{NodeReport, Report};
use latido_core::io::{LinkState, NodeState};
use latido_messages::{Reader, msg};
use maud::{Markup, html};

/// The state of one link to one node.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LinkContact {
    Works,
    OneWay,
    Silent,
    /// This node cannot tell, or the link is too new.
    Unknown,
}

pub(super) fn section(
    view: &View,
    reader: Reader<'_>,
    groups: &[GroupView],
    status: &Report,
) -> Markup {
    let nodes = status.nodes.iter().map(|node| (node, false));
    let voters = nodes.chain(status.witnesses.iter().map(|node| (node, true)));
    html! { section.network {
        h2 { (say!(reader, page_nodes)) }
        table {
            @for (node, witness) in voters { tr {
                @for (number, link) in status.links.iter().enumerate() {
                    (cell(&link.name, reader, contact(view, status, node, number, witness)))
                }
                th scope="row" {
                    (node.name) " " span { (state(view, reader, groups, node, witness)) }
                }
            } }
            // Label the rightmost link first, so that the lines do not cross.
            @for (number, link) in status.links.iter().enumerate().rev() {
                tr.names aria-hidden="true" {
                    @for _ in 0..number { td.pass {} }
                    td.turn {}
                    td colspan=(status.links.len() - number) { (link.name) }
                }
            }
        }
        (forms::of_nodes(view, reader))
    } }
}

fn cell(link: &str, reader: Reader<'_>, contact: LinkContact) -> Markup {
    let (class, label) = match contact {
        LinkContact::Works => ("up", msg!(page_works)),
        LinkContact::OneWay => ("half", msg!(page_one_way)),
        LinkContact::Silent => ("down", msg!(page_is_silent)),
        LinkContact::Unknown => ("pass", msg!(page_not_known)),
    };
    html! { td class=(class) { span.sr { (link) ": " (label.render(reader)) } } }
}

fn contact(
    view: &View,
    status: &Report,
    node: &NodeReport,
    link: usize,
    is_witness: bool,
) -> LinkContact {
    let Some(own) = status.links.get(link) else { return LinkContact::Unknown };
    if node.me {
        return if own.up { LinkContact::Works } else { LinkContact::Silent };
    }
    if status.cut_off {
        return LinkContact::Unknown;
    }
    let known = node.links.iter().find(|known| known.name == own.name);
    let own_report =
        known.and(reports(view).map(|(report, _)| report).find(|report| report.node == node.name));
    if own_report.and_then(|report| report.links.get(link)).is_some_and(|link| !link.up) {
        return LinkContact::Silent;
    }
    let Some(known) = known.filter(|known| own.up && !known.fresh) else {
        return LinkContact::Unknown;
    };
    match known.state.known() {
        Some(LinkState::Up) => LinkContact::Works,
        // A witness needs only one working link.
        _ if is_witness && node.is_heard() => LinkContact::Unknown,
        Some(LinkState::OneWay) => LinkContact::OneWay,
        Some(LinkState::Down) => LinkContact::Silent,
        None => LinkContact::Unknown,
    }
}

fn state(
    view: &View,
    reader: Reader<'_>,
    groups: &[GroupView],
    node: &NodeReport,
    witness: bool,
) -> Markup {
    if !node.me && view.is_cut_off() {
        return html! { (say!(reader, page_not_known)) };
    }
    if node.standby && (node.me || node.is_heard()) {
        return html! { (say!(reader, page_standby)) };
    }
    let runs = groups.iter().filter(|group| group.nodes.contains(&node.name.as_str()));
    let runs: Vec<&str> = runs.map(|group| group.group.name.as_str()).collect();
    if (node.me || node.state == NodeState::Alive) && !runs.is_empty() {
        return html! { (say!(reader, page_serves, groups = runs)) };
    }
    let is_unfit =
        |it: &&GroupView| rank_of(it.group, &node.name).is_some_and(|it| it.fault().is_some());
    let unfit: Vec<&str> =
        groups.iter().filter(is_unfit).map(|it| it.group.name.as_str()).collect();
    if (node.me || node.state == NodeState::Alive) && !unfit.is_empty() {
        return html! { b { (say!(reader, page_not_ready_for, groups = unfit)) } };
    }
    if node.me {
        return html! { (say!(reader, page_alive)) };
    }
    if is_unheard(view, node) {
        return html! { b { (say!(reader, page_unheard)) } };
    }
    if node.refused.is_some() {
        return html! { b { (say!(reader, page_refused)) } };
    }
    let label = match node.state.known() {
        Some(NodeState::Alive) if witness => msg!(page_witness),
        Some(NodeState::Alive) => msg!(page_alive),
        Some(NodeState::Late) => msg!(page_late),
        Some(NodeState::Dead) => msg!(page_dead),
        Some(NodeState::Left) => msg!(page_left),
        Some(NodeState::Seen) => msg!(page_seen, node = view.node),
        Some(NodeState::Unknown) | None => msg!(page_unknown),
    };
    let words = label.render(reader);
    if node.state == NodeState::Alive {
        return html! { i { (words) } };
    }
    html! { b {
        (words)
        @if let Some(silent) = node.silence_ms.filter(|_| node.state == NodeState::Dead) {
            " " (times::since(view.now - silent as f64 / 1e3, view.now, reader))
        }
    } }
}
