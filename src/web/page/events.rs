//! The event list, newest first: one line for each event, whichever node has recorded it.
use super::html::daemon;
use super::labels::Label;
use super::{Language, times};
use crate::view::View;
use latido_api::history::Record;
use maud::{Markup, html};

/// Events that stand on the page at once; as many again can be unfolded three times.
const SHOWN: usize = 7;
/// What both ends of a link note within so many seconds is one thing.
const TOGETHER: f64 = 10.0;
/// So many seconds after the start of a node it is no news that it is heard.
const START: f64 = 60.0;

pub(super) fn section(view: &View, language: Language) -> Markup {
    let told: Vec<&Record> = view.events.iter().filter(|event| is_told(event, view)).collect();
    let (first, rest) = told.split_at(told.len().min(SHOWN));
    html! { section.events {
        h2 { (Label::Events.of(language)) }
        @if told.is_empty() { p { (Label::NoEvents.of(language)) } }
        (list(view, language, first))
        @if !rest.is_empty() {
            details id="earlier" {
                summary { (Label::Earlier.of(language)) }
                (list(view, language, &rest[..rest.len().min(3 * SHOWN)]))
            }
        }
    } }
}

/// Whether it belongs to the start of a node, as always.
fn is_of_start(event: &Record, view: &View) -> bool {
    view.events.iter().filter(|other| other.event == "started").any(|start| {
        let about = start.node == event.node || Some(&start.node) == event.peer.as_ref();
        about && (0.0..START).contains(&(event.time - start.time))
    })
}

/// Whether it says something that no other line does.
fn is_told(event: &Record, view: &View) -> bool {
    let moves = |other: &&Record| ["takeover", "switchover"].contains(&other.event.as_str());
    match event.event.as_str() {
        // Its end follows.
        "group-stopping" => false,
        // The line of the takeover says it, too.
        "group-running" => !view.events.iter().filter(moves).any(|claim| {
            claim.node == event.node && claim.group == event.group && claim.term == event.term
        }),
        "group-stopped" => event.cause.as_deref() != Some("hand-over"),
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

fn list(view: &View, language: Language, events: &[&Record]) -> Markup {
    html! { ol.story { @for event in events {
        li id={ "e" (event.number) "-" (event.node) } {
            time { (times::moment(event.time, view.now, language)) } " "
            p {
                (sentence(event, language))
                @if let Some(cost) = cost(event, view) {
                    @let cost = times::length(cost, language);
                    " " span { "· " (Label::CostClients.with(language, &[&cost])) }
                }
            }
        }
    } } }
}

fn sentence(event: &Record, language: Language) -> Markup {
    let Some(label) = label_of(event) else { return daemon(&event.text, language) };
    let text = |text: &Option<String>| text.clone().unwrap_or_default();
    let with = [event.node.clone(), text(&event.group), text(&event.peer), text(&event.link)];
    html! { (label.with(language, &with.each_ref().map(String::as_str))) }
}

/// The page's own words for it. `None`: the line of the log says it best.
fn label_of(event: &Record) -> Option<Label> {
    let cause = event.cause.as_deref().unwrap_or_default();
    Some(match (event.event.as_str(), cause) {
        ("takeover", _) if event.peer.is_some() => Label::TookOver,
        ("takeover" | "switchover", _) => Label::Moved,
        ("group-running", "adopted") => Label::GoesOn,
        ("group-running", _) => Label::Runs,
        ("group-stopped", _) => Label::Stopped,
        ("group-failed", "start") => Label::StartFailed,
        ("group-failed", "stop") => Label::StopFailed,
        ("group-failed", "reset") => Label::ResetItself,
        ("group-nowhere", _) => Label::NobodyAble,
        ("group-by-hand", "stopped") => Label::StoppedByHand,
        ("group-by-hand", _) => Label::StartedByHand,
        ("held-back", _) => Label::HeldBack,
        ("split-brain", _) => Label::SplitBrain,
        ("node-alive", _) => Label::NodeAlive,
        ("node-dead", "deaf") => Label::NodeDeaf,
        ("node-dead", _) => Label::NodeDead,
        ("node-left", _) => Label::NodeLeft,
        ("link-up", "here") => Label::OwnLinkUp,
        ("link-down", "here") => Label::OwnLinkDown,
        ("link-up", _) => Label::LinkUp,
        ("link-down", "one-way") => Label::LinkOneWay,
        ("link-down", _) => Label::LinkSilent,
        ("fenced", "fence") => Label::PowerCut,
        ("fenced", _) => Label::ConfirmedOff,
        ("fence-failed", _) => Label::PowerNotCut,
        ("started", _) => Label::Started,
        ("ending", _) => Label::Ending,
        ("stalled", _) => Label::Stalled,
        ("clock", _) => Label::ClockSet,
        _ => return None,
    })
}

/// For so many seconds nobody served the group, as its availability counts it.
fn cost(event: &Record, view: &View) -> Option<f64> {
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
    let outage = past.whole.outages.iter().find(|outage| outage.span.to == ends.time)?;
    Some(outage.span.seconds())
}
