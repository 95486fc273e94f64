//! The text and JSON output of `latido explain`.
use super::rules;
use super::timeline::{HeartbeatStats, StateAtEvent, Timeline};
use super::times::RecordClock;
use crate::cli::status::wrapped;
use latido_api::span;
use latido_api::states::Worded as _;
use latido_core::id::{LinkId, NodeId};
use latido_core::time::Instant;
use latido_node::logging;
use latido_recorder::{Dump, ReplayMismatch};
use serde::Serialize;
use std::fmt::Write as _;

/// The number of events shown before and after the one being explained.
const SHOWN: (usize, usize) = (12, 20);

/// Summarises a record that cannot be replayed here.
pub(super) fn known(record: &Dump) -> String {
    let times = RecordClock::of(&record.head);
    let reasons = record.head.reasons.iter();
    let lines = reasons.map(|reason| format!("{}  {}\n", times.full(reason.at), reason.text));
    lines.collect::<String>() + "cannot replay the record: "
}

/// The default, one-screen explanation.
pub(super) fn screen(record: &Dump, number: Option<u32>, timeline: &Timeline) -> String {
    let (head, times) = (&record.head, RecordClock::of(&record.head));
    let mut text = String::new();
    if let Some(first) = head.reasons.get(timeline.about) {
        let number = number.map_or(String::new(), |number| format!(" (record {number})"));
        let _ = writeln!(text, "{}, node {}{number}", times.full(first.at), head.node);
        text.push_str(&wrapped("  ", "  ", &first.text));
    }
    if let Some(known) = &timeline.known {
        text.push_str("\nWHY\n");
        text.push_str(&last_heard(timeline, known, times));
        for sentence in rules::because(timeline, known, times) {
            text.push_str(&wrapped("  ", "  ", &sentence));
        }
        for rule in rules::cited(known) {
            let _ = writeln!(text, "  {rule} (docs/protocol.md)");
        }
    }
    text.push_str("\nWHAT HAPPENED\n");
    let middle = timeline.known.as_ref().map_or(head.at, |known| known.at);
    let before = timeline.events.iter().filter(|(at, _)| *at < middle).count();
    let from = before.saturating_sub(SHOWN.0);
    let shown = timeline.events.iter().skip(from).take(before - from + SHOWN.1);
    for (at, event) in shown {
        let head = format!("  {}  ", times.clock(*at));
        let indent = " ".repeat(head.chars().count());
        text.push_str(&wrapped(&head, &indent, &logging::event(*event, &timeline.names).text));
    }
    let hidden = timeline.events.len().saturating_sub(before - from + SHOWN.1);
    if hidden > 0 {
        let _ = writeln!(text, "  {hidden} more: `latido explain --all`");
    }
    text.push('\n');
    text + &verdict(record, timeline)
}

/// The last heartbeat received from each peer, per link.
fn last_heard(timeline: &Timeline, known: &StateAtEvent, times: RecordClock<'_>) -> String {
    let about = rules::whom(known.event);
    let nodes = NodeId::all().filter(|node| *node != known.settings.me);
    let nodes = nodes.filter(|node| about.is_none_or(|about| about == *node));
    let mut text = String::new();
    for node in nodes {
        let Some(silence) = known.silence(node) else { continue };
        let name = timeline.names.node(node);
        let last = times.clock(known.at - silence);
        let _ = writeln!(text, "  {name} was last heard at {last}, {} earlier:", span(silence));
        let links = paths(known, node).map(|(link, heard)| (timeline.names.link(link), heard));
        let width = links.clone().map(|(link, _)| link.chars().count()).max().unwrap_or_default();
        for (link, heard) in links {
            let count = match heard.count {
                1 => "1 heartbeat".to_owned(),
                count => format!("{count} heartbeats"),
            };
            let every = heard.every().map_or(String::new(), |it| format!(", every {}", span(it)));
            let last = times.clock(heard.last());
            let _ = writeln!(text, "    {link:width$}  {count}{every}, the last at {last}");
        }
    }
    text
}

fn paths(
    known: &StateAtEvent,
    node: NodeId,
) -> impl Iterator<Item = (LinkId, &HeartbeatStats)> + Clone {
    let of = known.heard.iter().filter(move |((heard, _), _)| *heard == u8::from(node));
    of.filter_map(|((_, link), heard)| Some((LinkId::try_from(*link).ok()?, heard)))
}

/// States whether the replay made the same decisions.
pub(super) fn verdict(record: &Dump, timeline: &Timeline) -> String {
    let done = &timeline.replayed;
    let span = span(record.span());
    match done.difference {
        None => format!(
            "Replayed {span}: {} inputs, {} outputs, the same decisions.\n",
            done.inputs, done.outputs
        ),
        Some(difference) => wrapped(
            "",
            "  ",
            &format!(
                "MISMATCH: after {} inputs and {} outputs {}. This is a bug in Latido: please \
                 report it with `latido explain --export FILE`",
                done.inputs,
                done.outputs,
                describe_mismatch(difference, RecordClock::of(&record.head))
            ),
        ),
    }
}

fn describe_mismatch(difference: ReplayMismatch, times: RecordClock<'_>) -> String {
    match difference {
        ReplayMismatch::Output { at, recorded, replayed } => format!(
            "the node produced {recorded:?} at {}, but the replay produced {replayed:?}",
            times.clock(at)
        ),
        ReplayMismatch::State { at } => {
            format!("the replay's state at {} differs from the node's", times.clock(at))
        }
    }
}

#[derive(Serialize)]
struct Explanation<'a> {
    schema: u32,
    record: Option<u32>,
    node: &'a str,
    cluster: &'a str,
    version: &'a str,
    boot: &'a str,
    reasons: Vec<EventLine>,
    /// The last heartbeats received before the event being explained.
    heard: Vec<HeardLine<'a>>,
    rules: Vec<String>,
    events: Vec<EventLine>,
    replay: ReplaySummary,
}

#[derive(Serialize)]
struct EventLine {
    /// µs since boot.
    at_us: u64,
    /// µs since 1970, UTC.
    wall_us: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    level: Option<&'static str>,
    text: String,
}

#[derive(Serialize)]
struct HeardLine<'a> {
    node: &'a str,
    link: &'a str,
    last_us: u64,
    silence_us: u64,
    frames: u64,
}

#[derive(Serialize)]
struct ReplaySummary {
    same: bool,
    inputs: u64,
    outputs: u64,
    span_us: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    difference: Option<String>,
}

/// Formats the explanation as one line of JSON.
pub(super) fn json(record: &Dump, number: Option<u32>, timeline: &Timeline) -> String {
    let head = &record.head;
    let line = |at: Instant, level: Option<&'static str>, text: String| EventLine {
        at_us: at.micros(),
        wall_us: head.wall_at(at),
        level,
        text,
    };
    let reasons = head.reasons.iter().map(|reason| line(reason.at, None, reason.text.clone()));
    let events = timeline.events.iter().map(|(at, event)| {
        let sentence = logging::event(*event, &timeline.names);
        line(*at, Some(sentence.level.word()), sentence.text)
    });
    let mut heard = Vec::new();
    if let Some(known) = &timeline.known {
        for node in NodeId::all() {
            heard.extend(paths(known, node).map(|(link, heard)| HeardLine {
                node: timeline.names.node(node),
                link: timeline.names.link(link),
                last_us: heard.last().micros(),
                silence_us: known.at.since(heard.last()).micros(),
                frames: heard.count,
            }));
        }
    }
    let done = &timeline.replayed;
    let explained = Explanation {
        schema: 1,
        record: number,
        node: &head.node,
        cluster: &head.cluster,
        version: &head.version,
        boot: &head.boot,
        reasons: reasons.collect(),
        heard,
        rules: timeline.known.as_ref().map(rules::cited).unwrap_or_default(),
        events: events.collect(),
        replay: ReplaySummary {
            same: done.difference.is_none(),
            inputs: done.inputs,
            outputs: done.outputs,
            span_us: record.span().micros(),
            difference: done
                .difference
                .map(|difference| describe_mismatch(difference, RecordClock::of(head))),
        },
    };
    format!("{}\n", serde_json::to_string(&explained).unwrap_or_default())
}
