//! The event list, newest first: one line for each event, whichever node has recorded it.
use super::html::render_message;
use super::times;
use crate::view::View;
use latido_api::history::Record;
use latido_messages::{Language, Message, msg};
use maud::{Markup, html};

/// Number of events visible at first. Expanding the list shows three times as many more.
const SHOWN: usize = 7;
/// Records from different nodes within this many seconds describe the same event.
const TOGETHER: f64 = 10.0;
/// Seconds after a node's start during which `node-alive` and `link-up` are hidden.
const START: f64 = 60.0;

pub(super) fn section(view: &View, language: Language) -> Markup {
    let shown: Vec<&Record> = view.events.iter().filter(|event| is_shown(event, view)).collect();
    let (first, rest) = shown.split_at(shown.len().min(SHOWN));
    html! { section.events {
        h2 { (say!(language, page_events)) }
        @if shown.is_empty() { p { (say!(language, page_no_events)) } }
        (list(view, language, first))
        @if !rest.is_empty() {
            details id="earlier" {
                summary { (say!(language, page_earlier)) }
                (list(view, language, &rest[..rest.len().min(3 * SHOWN)]))
            }
        }
    } }
}

/// Whether the event is a normal part of a node's start.
fn is_of_start(event: &Record, view: &View) -> bool {
    view.events.iter().filter(|other| other.event == "started").any(|start| {
        let about = start.node == event.node || Some(&start.node) == event.peer.as_ref();
        about && (0.0..START).contains(&(event.time - start.time))
    })
}

/// False for an event that another line already covers.
fn is_shown(event: &Record, view: &View) -> bool {
    let moves = |other: &&Record| ["takeover", "switchover"].contains(&other.event.as_str());
    match event.event.as_str() {
        // Hide it, because `group-stopped` follows.
        "group-stopping" => false,
        // Implied by a takeover or switchover.
        "group-running" => !view.events.iter().filter(moves).any(|claim| {
            claim.node == event.node && claim.group == event.group && claim.term == event.term
        }),
        "group-stopped" => event.cause.as_deref() != Some("hand-over"),
        "health" => is_health_shown(event, view),
        "node-alive" | "link-up" if is_of_start(event, view) => false,
        "node-alive" | "link-up" | "link-down" => !view.events.iter().any(|other| {
            other.event == event.event
                && other.link == event.link
                && other.peer.as_ref() == Some(&event.node)
                && event.peer.as_ref() == Some(&other.node)
                && (other.time - event.time).abs() < TOGETHER
                && other.node < event.node
        }),
        _ => true,
    }
}

/// Shows one node's record of a health change, and only if no other event covers it.
fn is_health_shown(event: &Record, view: &View) -> bool {
    let near =
        |other: &&Record| other.group == event.group && (other.time - event.time).abs() < TOGETHER;
    let mut near = view.events.iter().filter(near);
    let is_first = !near
        .clone()
        .any(|it| it.event == "health" && it.cause == event.cause && it.node < event.node);
    is_first
        && match event.cause.as_deref() {
            Some("serving") => {
                event.lost_ms.is_some() && !near.any(|it| it.event == "group-running")
            }
            cause => {
                matches!(cause, Some("check" | "resource" | "unreachable" | "outside" | "notify"))
                    || cause == Some("address-conflict")
            }
        }
}

fn list(view: &View, language: Language, events: &[&Record]) -> Markup {
    html! { ol.story { @for event in events {
        li id={ "e" (event.number) "-" (event.node) } {
            time { (times::moment(event.time, view.now, language)) } " "
            p {
                (render_message(&sentence(event), language))
                @if let Some(downtime) = downtime(event, view) {
                    @let downtime = times::length(downtime, language);
                    " " span { "· " (say!(language, page_interrupted, length = downtime)) }
                }
            }
        }
    } } }
}

/// The page's own text for an event, or else the logged one.
fn sentence(event: &Record) -> Message {
    let Record { node, group, peer, link, .. } = event;
    let cause = event.cause.as_deref().unwrap_or_default();
    match (event.event.as_str(), cause) {
        ("takeover", _) if event.peer.is_some() => msg!(page_event_took_over, node, group, peer),
        ("takeover", _) | ("switchover", "handed-over" | "") => msg!(page_event_moved, node, group),
        ("group-running", "adopted") => msg!(page_event_goes_on, node, group),
        ("group-running", _) => msg!(page_event_runs, node, group),
        ("group-stopped", _) => msg!(page_event_stopped, node, group),
        ("group-failed", "start") => msg!(page_event_start_failed, node, group),
        ("group-failed", "stop") => msg!(page_event_stop_failed, node, group),
        ("group-failed", "reset") => msg!(page_event_reset_itself, node, group),
        ("group-nowhere", _) => msg!(page_event_nobody_able, group),
        ("group-by-hand", "stopped") => msg!(page_event_stopped_by_hand, group),
        ("group-by-hand", _) => msg!(page_event_started_by_hand, group),
        ("held-back", _) => msg!(page_event_held_back, node, group, peer),
        ("split-brain", _) => msg!(page_event_split_brain, group),
        ("node-alive", _) => msg!(page_event_node_alive, node, peer),
        ("node-dead", "deaf") => msg!(page_event_node_deaf, node, peer),
        ("node-dead", _) => msg!(page_event_node_dead, node, peer),
        ("node-left", _) => msg!(page_event_node_left, peer),
        ("link-up", "here") => msg!(page_event_own_link_up, node, link),
        ("link-down", "here") => msg!(page_event_own_link_down, node, link),
        ("link-up", _) => msg!(page_event_link_up, node, peer, link),
        ("link-down", "one-way") => msg!(page_event_link_one_way, node, peer, link),
        ("link-down", _) => msg!(page_event_link_silent, node, peer, link),
        ("fenced", "fence") => msg!(page_event_power_cut, node, peer),
        ("fenced", _) => msg!(page_event_confirmed_off, peer),
        ("fence-failed", _) => msg!(page_event_power_not_cut, node, peer),
        ("started", _) => msg!(page_event_started, node),
        ("ending", _) => msg!(page_event_ending, node),
        ("stalled", _) => msg!(page_event_stalled, node),
        ("clock", _) => msg!(page_event_clock_set, node),
        _ => event.says(),
    }
}

/// The duration in seconds of the outage that this event ended.
fn downtime(event: &Record, view: &View) -> Option<f64> {
    if !["takeover", "switchover", "group-running"].contains(&event.event.as_str()) {
        return None;
    }
    let ends = view.events.iter().find(|other| {
        other.event == "group-running"
            && other.node == event.node
            && other.group == event.group
            && other.term == event.term
    })?;
    let past = view.served.iter().find(|served| Some(&served.group) == event.group.as_ref())?;
    // The outage ends at the first passed check, which may be after the group has started.
    let mut ended = past.whole.outages.iter().filter(|outage| !outage.lasts);
    let outage = ended.rfind(|it| (it.span.from..it.span.to + 1.0).contains(&ends.time))?;
    Some(outage.span.seconds())
}
