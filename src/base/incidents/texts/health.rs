//! Log lines and records about the health of groups.
use latido_api::health::{reason_message, reason_word};
use latido_api::history::{HEALTH_EVENT, Record};
use latido_api::{Level, Names, placement, span_message};
use latido_core::handicap::Handicap;
use latido_core::health::{HealthChange, ServicePeriod};
use latido_core::id::GroupId;
use latido_core::time::Duration;
use latido_messages::{Message, msg};

/// The level and message of a health change.
pub(crate) fn changed(id: GroupId, change: HealthChange, names: &Names) -> (Level, Message) {
    let group = names.group(id);
    match change {
        HealthChange::Outage(cause, _, owner) => {
            let why = reason_message(cause, (id, owner), names);
            let level = if cause.is_planned() { Level::Info } else { Level::Warning };
            (level, msg!(health_event_outage, group, why))
        }
        HealthChange::Moving(from, to, cause) => {
            let (from, to) = (names.node(from), names.node(to));
            let why = placement::describe(cause.map_or("prefer", placement::handicap_word), from);
            let level =
                if cause.is_some_and(Handicap::is_fault) { Level::Warning } else { Level::Info };
            (level, msg!(placement_moving, group, from, to, why))
        }
        HealthChange::Unknown => (Level::Warning, msg!(health_event_unknown, group)),
        HealthChange::Resumed(node, other) => {
            let (node, other) = (names.node(node), names.node(other));
            (Level::Warning, msg!(health_event_resumed, group, node, other))
        }
        HealthChange::Began(ServicePeriod { owner: node, .. }, lasted) => {
            let (node, lasted) = (names.node(node), lasted.map(span_message));
            let level = if lasted.is_some() { Level::Notice } else { Level::Info };
            (level, msg!(health_event_serving, group, node, lasted))
        }
    }
}

/// The `health` event (docs/health.md). `None` for a move, whose cause is part of the `switchover`
/// event.
pub(crate) fn record(id: GroupId, change: HealthChange, names: &Names) -> Option<Record> {
    let (cause, owner, ago, lasted) = match change {
        HealthChange::Outage(cause, ago, owner) => (reason_word(cause), owner, Some(ago), None),
        HealthChange::Moving(..) => return None,
        HealthChange::Resumed(node, _) => {
            let (level, message) = changed(id, change, names);
            let (peer, cause) = (Some(names.node(node).to_owned()), Some("stalled".to_owned()));
            let record = Record::saying("node-why", crate::level_word(level), &message);
            return Some(Record { peer, cause, ..record });
        }
        HealthChange::Began(it, lasted) => ("serving", Some(it.owner), Some(it.age), lasted),
        HealthChange::Unknown => ("unknown", None, None, None),
    };
    let millis = |span: Duration| span.micros() as f64 / 1e3;
    let (level, message) = changed(id, change, names);
    Some(Record {
        group: Some(names.group(id).to_owned()),
        peer: owner.map(|node| names.node(node).to_owned()),
        cause: Some(cause.to_owned()),
        took_ms: ago.map(millis),
        lost_ms: lasted.map(millis),
        ..Record::saying(HEALTH_EVENT, crate::level_word(level), &message)
    })
}
