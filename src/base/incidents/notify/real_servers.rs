//! Incidents for real servers that are down: one for each group, however many servers fail.
//!
//! The group's owner records the start and end of each incident in the history. All nodes therefore
//! have the same incident, and a new owner continues it.
use super::events::Effect;
use super::incident::{EventClass, EventWeight, Incident, IncidentEvent, IncidentLine};
use super::ledger::IncidentLog;
use latido_api::balance::{BalanceReport, RealServerState};
use latido_api::history::Record;
use latido_messages::{Message, ids, msg};

/// The kind of these incidents, and the causes of their events.
pub(super) const KIND: &str = "servers";
pub(super) const DOWN: &str = "servers-down";
pub(super) const UP: &str = "servers-up";
/// For this many seconds, further failures update a notification that has not been sent.
const GATHER: f64 = 30.0;
/// Maximum number of servers named in a notification.
const NAMED_MAX: usize = 3;

pub(super) fn subject(group: &str) -> String {
    format!("{KIND}:{group}")
}

/// The event that opens, escalates or closes a group's incident, if one is due.
pub(super) fn change(
    ledger: &IncidentLog,
    report: &BalanceReport,
    group: &str,
    now: f64,
) -> Option<Record> {
    let services = report.services.iter().filter(|service| service.group == group);
    let (mut count, mut failed, mut is_unsure) = (0_usize, Vec::new(), false);
    for server in services.flat_map(|service| &service.servers) {
        count += usize::from(server.is_configured());
        is_unsure |= server.state == RealServerState::Unchecked;
        failed.extend((server.state == RealServerState::Down).then_some(server.address.as_str()));
    }
    let (down, open) = (failed.len(), ledger.open(&subject(group)).map(|at| &ledger.incidents[at]));
    let has_grown = |incident: &Incident| {
        let counts = incident.events.iter().filter_map(|event| event.key.parse::<usize>().ok());
        let most = counts.max().unwrap_or(0);
        let is_gathering = incident.notified.is_empty() && now - incident.began < GATHER;
        down > most && (is_gathering || down / 2 >= most)
    };
    let (cause, message) = if down > 0 && open.is_none_or(has_grown) {
        failed.truncate(NAMED_MAX);
        failed.extend((down > NAMED_MAX).then_some("…"));
        (
            DOWN,
            msg!(
                notify_servers_down,
                group,
                down = down.to_string(),
                count,
                servers = failed.join(", ")
            ),
        )
    } else if down == 0 && open.is_some() && !is_unsure {
        (UP, msg!(notify_servers_up, group))
    } else {
        return None;
    };
    let (group, cause) = (Some(group.to_owned()), Some(cause.to_owned()));
    Some(Record { group, cause, ..Record::saying("notified", "info", &message) })
}

/// The effect of a record from [`change`]. The event key is the number of servers that are down.
pub(super) fn effect(record: &Record) -> Effect {
    let subject = subject(record.group.as_deref().unwrap_or_default());
    if record.cause.as_deref() == Some(UP) {
        return Effect::End(subject);
    }
    let down = record.says().part("down").unwrap_or_default();
    let event = IncidentEvent::new(down, EventClass::Group, EventWeight::Minor);
    Effect::Open(subject, event.of(&record.group))
}

pub(super) fn headline(incident: &Incident) -> Message {
    if incident.ended.is_some() {
        return msg!(notify_servers_up, group = incident.kind().1);
    }
    let mut lines = incident.lines.iter().map(IncidentLine::says);
    lines.rfind(|line| !line.is(ids::notify_servers_up)).unwrap_or_default()
}
