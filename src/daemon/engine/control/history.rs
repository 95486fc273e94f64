//! Requests that read the event history or add to it.
use crate::state::facts::Facts;
use latido_api::events::{EXPIRING, EventsReport, UNNAMED, UNNOTIFIED, UNSERVED};
use latido_api::history::{BATCH, Journal, Record};
use latido_api::problems::ProblemKind;
use latido_api::protocol::{ControlReply, ControlRequest, Order};
use latido_messages::printable;

/// Maximum length of a user name, and of a text recorded by a companion.
const TEXT_MAX: usize = 600;

/// The events that a companion may record.
const NOTED: [&str; 7] = ["acknowledged", "notified", "command", "data", "uplink", "name", "watch"];

/// The events after number `since`.
pub(super) fn events(journal: Option<&Journal>, since: u64) -> EventsReport {
    let events = journal.map(|journal| journal.after(since)).unwrap_or_default();
    let place = journal.map(|journal| journal.place().to_owned()).unwrap_or_default();
    let last = journal.map_or(0, Journal::last);
    EventsReport { ok: true, more: events.len() == BATCH, last, events, place }
}

/// Records a companion's event. Failing notifications are listed as a defect until they work again.
pub(super) fn note(event: &Record, journal: Option<&Journal>, facts: &Facts) -> ControlReply {
    if !NOTED.contains(&event.event.as_str()) {
        let others = format!("use one of {}", NOTED.join(", "));
        return ControlReply::no(format!("cannot record event `{}`", event.event), others);
    }
    let clean = |text: &String| printable(text).chars().take(TEXT_MAX).collect();
    let Record { group, peer, cause, by, .. } = event;
    let message = event.says().one_line(TEXT_MAX);
    match (event.event.as_str(), cause.as_deref()) {
        ("notified", Some("failing")) => {
            _ = facts.defects.set((ProblemKind::Notifications, UNNOTIFIED), message.clone())
        }
        ("notified", Some("working")) => {
            facts.defects.clear((ProblemKind::Notifications, UNNOTIFIED))
        }
        ("notified", Some("unserved")) => {
            _ = facts.defects.set((ProblemKind::Page, UNSERVED), message.clone())
        }
        ("notified", Some("served")) => facts.defects.clear((ProblemKind::Page, UNSERVED)),
        ("notified", Some("certificate" | "certificate-still")) => {
            _ = facts.defects.set((ProblemKind::Certificate, EXPIRING), message.clone())
        }
        ("notified", Some("certificate-renewed")) => {
            facts.defects.clear((ProblemKind::Certificate, EXPIRING))
        }
        ("name", Some("failing")) => {
            _ = facts.defects.set((ProblemKind::DnsRecord, UNNAMED), message.clone())
        }
        ("name", Some("working")) => facts.defects.clear((ProblemKind::DnsRecord, UNNAMED)),
        _ => {}
    }
    if let Some(journal) = journal {
        journal.add(Record {
            group: group.as_ref().map(clean),
            peer: peer.as_ref().map(clean),
            cause: cause.as_ref().map(clean),
            by: by.as_ref().map(clean),
            ..Record::saying(&event.event, "info", &message)
        });
    }
    ControlReply::done(None)
}

/// Whether the command changes state and therefore belongs in the history.
fn belongs_in_history(order: Order) -> bool {
    use Order::{
        ClearResource, ConfirmDead, Failback, Fence, Maintenance, RestartResource, Standby,
        StartGroup, Stop, StopGroup, Takeover, UseUplink,
    };
    let moves = matches!(order, Standby | Takeover | Failback | Stop | StopGroup | StartGroup);
    let recovers = matches!(order, Maintenance | RestartResource | ClearResource);
    moves
        || recovers
        || matches!(order, Fence | ConfirmDead | UseUplink | Order::Drain | Order::Enable)
        || order == Order::Drill
}

/// Records a command and its user: the status page login, or the original login on this machine,
/// even after a change of user.
pub(super) fn command(
    request: &ControlRequest,
    user: impl FnOnce() -> Option<String>,
    journal: Option<&Journal>,
) {
    let Some(journal) = journal.filter(|_| belongs_in_history(request.command)) else { return };
    let by = request.by.clone().or_else(user);
    let mut what = match (request.command, &request.name) {
        (Order::UseUplink, None) => "uplink auto".to_owned(),
        // With a list of groups, `standby` only moves them and does not put the node in standby.
        (Order::Standby, _) if !request.groups.is_empty() => "switchover".to_owned(),
        (command, _) => command.word().to_owned(),
    };
    let is_resource = matches!(request.command, Order::RestartResource | Order::ClearResource);
    let name = match &request.name {
        Some(name) if is_resource => Some(latido_config::Redacted::script(name).into()),
        name => name.clone(),
    };
    for word in [&request.state, &request.node, &name].into_iter().flatten() {
        what.push_str(&format!(" {word}"));
    }
    what.push_str(&request.groups.iter().map(|group| format!(" {group}")).collect::<String>());
    let text = match &by {
        Some(by) => format!("{by}: {what}"),
        None => what,
    };
    let group = request.groups.first().filter(|_| request.groups.len() == 1);
    let cause = Some(request.command.word().to_owned());
    let (group, peer) = (group.cloned(), request.node.clone());
    journal.add(Record { group, peer, cause, by, ..Record::new("command", "info", text) });
}
