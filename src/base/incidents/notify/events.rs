//! The effect of each kind of event on notifications. Outages are handled in a separate module.
use super::incident::{EventClass, EventWeight, IncidentEvent};
use super::real_servers::{self, DOWN, UP};
use latido_api::history::{Record, name_after};

/// The beginning of the event key for an automatic return of a group.
pub(super) const RETURN: &str = "return:";

/// The effect of an event on the incidents.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Effect {
    /// Opens or escalates an incident.
    Open(String, IncidentEvent),
    /// Records a one-off event that has no duration.
    OneOff(String, IncidentEvent),
    /// Closes the incident.
    End(String),
    /// Adds detail to this subject's open incident.
    Explain(String),
    /// Adds the finding that a node which was silent has only stood still.
    Stalled(String),
    /// An administrator has acknowledged the incident.
    Acknowledged(String, String),
}

/// The effects of a history record.
pub(super) fn effects(record: &Record) -> Vec<Effect> {
    use Effect::{Acknowledged, End, Explain, OneOff, Open, Stalled};
    use EventClass::{Fence, Group, Link, Node, Switchover, Takeover, Watch};
    use EventWeight::{Minor, OptIn, Serious};
    let group = record.group.as_ref();
    let subject = || format!("group:{}", group.map_or("", String::as_str));
    let peer = || format!("node:{}", record.peer.as_deref().unwrap_or_default());
    let here = || format!("node:{}", record.node);
    let cause = record.cause.as_deref().unwrap_or_default();
    let of_group =
        |key: String, class, weight| IncidentEvent::new(key, class, weight).of(&record.group);
    let term = || {
        let count = record.term.as_ref().map_or(0, |term| term.count);
        format!("{}@{count}", group.map_or("", String::as_str))
    };
    let own = || format!("{}/{}", record.node, record.number);
    let event = |key: &str, class, weight| IncidentEvent::new(key, class, weight);
    match record.event.as_str() {
        "node-dead" => vec![Open(peer(), event("dead", Node, Minor))],
        "node-left" => vec![Open(peer(), event("left", Node, OptIn))],
        "node-alive" => vec![End(peer())],
        "node-why" if cause == "stalled" => vec![Stalled(peer())],
        "node-why" => vec![Explain(peer())],
        "fenced" => vec![Open(peer(), event("fenced", Fence, OptIn))],
        "fence-failed" => {
            vec![Open(peer(), event("unfenced", Fence, Serious))]
        }
        "held-back" => {
            let key = format!("held:{}", group.map_or("", String::as_str));
            vec![Open(peer(), of_group(key, Group, Minor))]
        }
        "takeover" => {
            let key = format!("takeover:{}", term());
            let outage = record.period.filter(|id| *id != 0).map(name_after);
            vec![Open(peer(), IncidentEvent { outage, ..of_group(key, Takeover, Serious) })]
        }
        "switchover" => {
            let key = format!("switchover:{}", term());
            vec![OneOff(subject(), of_group(key, Switchover, OptIn))]
        }
        "group-stopping" if record.peer.is_some() && cause == "hand-over" => {
            vec![OneOff(subject(), of_group(format!("{RETURN}{}", own()), Switchover, Serious))]
        }
        // The group may still be running on that node, even if another node serves it.
        "group-failed" if cause != "start" => {
            vec![OneOff(subject(), of_group(format!("{cause}:{}", record.node), Group, Serious))]
        }
        "group-by-hand" => {
            let key = format!("{cause}:{}", own());
            vec![OneOff(subject(), of_group(key, Group, OptIn))]
        }
        "split-brain" => {
            let key = format!("two:{}", term());
            vec![OneOff(subject(), of_group(key, Group, Serious))]
        }
        "data" => data(record).map(|entry| OneOff(subject(), entry)).into_iter().collect(),
        "link-down" => vec![Open(link(record), event("down", Link, Minor))],
        "link-up" => vec![End(link(record))],
        "started" => vec![OneOff(here(), event(&own(), Node, OptIn))],
        "stalled" => vec![OneOff(here(), event(&own(), Node, OptIn)), Stalled(here())],
        "resource" => vec![line(record)],
        "notified" if cause == "certificate" => {
            vec![OneOff(format!("certificate:{}", record.node), event(&own(), Node, Serious))]
        }
        "notified" if [DOWN, UP].contains(&cause) => vec![real_servers::effect(record)],
        "watch" => watch(record, event(&format!("{cause}:{}", own()), Watch, Serious)),
        "acknowledged" => {
            let by = record.by.clone().unwrap_or_default();
            vec![Acknowledged(cause.to_owned(), by)]
        }
        _ => Vec::new(),
    }
}

/// The watch's alert period has already decided to notify, and also controls repeats.
fn watch(record: &Record, event: IncidentEvent) -> Vec<Effect> {
    let subject = format!("watch:{}", record.peer.as_deref().unwrap_or_default());
    match record.cause.as_deref() {
        Some("failure" | "trap" | "traptimeout") => vec![Effect::Open(subject, event)],
        Some("up") => vec![Effect::OneOff(subject.clone(), event), Effect::End(subject)],
        _ => vec![Effect::OneOff(subject, event)],
    }
}

/// Returns the incident event for a file sync record. Conflict copies are reported every time, but
/// a switchover that keeps failing is reported only once.
fn data(record: &Record) -> Option<IncidentEvent> {
    let (node, number) = (&record.node, record.number);
    let (key, weight) = match record.cause.as_deref()? {
        "conflict" => (format!("conflict:{node}/{number}"), EventWeight::Serious),
        "not-copied" => (format!("not-copied:{node}"), EventWeight::Minor),
        _ => return None,
    };
    Some(IncidentEvent::new(key, EventClass::Group, weight).of(&record.group))
}

/// The subject for a link, identical at both ends. A local failure names only the affected node.
fn link(record: &Record) -> String {
    let mut ends = [record.node.as_str(), record.peer.as_deref().unwrap_or_default()];
    ends.sort();
    let ends = ends.join(" ");
    format!("link:{}/{}", ends.trim(), record.link.as_deref().unwrap_or_default())
}

/// The effect of a resource's last output or of a fence device's result.
fn line(record: &Record) -> Effect {
    let label = record.resource.as_ref().or(record.group.as_ref()).unwrap_or(&record.node);
    let own = format!("{}/{}", record.node, record.number);
    if record.group.is_some() {
        let entry =
            IncidentEvent::new(own, EventClass::Resource, EventWeight::OptIn).of(&record.group);
        return Effect::OneOff(format!("resource:{label}"), entry);
    }
    let (key, weight) = match record.level.as_str() {
        // Key by node: a device that is tested hourly reports the same error every hour.
        "error" => (record.node.clone(), EventWeight::Serious),
        _ => (own, EventWeight::OptIn),
    };
    Effect::OneOff(format!("fence:{label}"), IncidentEvent::new(key, EventClass::Fence, weight))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_api::history::{EVENTS, RecordTerm};

    fn record(event: &str) -> Record {
        Record {
            node: "pi".into(),
            number: 7,
            group: Some("web".into()),
            peer: Some("laptop".into()),
            link: Some("eth0".into()),
            term: Some(RecordTerm { count: 4, node: "pi".into() }),
            ..Record::new(event, "notice", "text")
        }
    }

    #[test]
    fn a_link_has_one_name_on_both_nodes() {
        let mine = effects(&record("link-down"));
        let other = Record {
            node: "laptop".into(),
            peer: Some("pi".into()),
            number: 99,
            ..record("link-down")
        };
        assert_eq!(mine, effects(&other));
        assert!(
            matches!(&mine[..], [Effect::Open(subject, _)] if subject == "link:laptop pi/eth0")
        );
    }

    #[test]
    fn a_failure_that_a_trap_reports_lasts_like_any_other() {
        for cause in ["failure", "trap", "traptimeout"] {
            let effects = effects(&Record { cause: Some(cause.into()), ..record("watch") });
            assert!(matches!(effects[..], [Effect::Open(..)]), "{cause}");
        }
    }

    #[test]
    fn events_that_need_attention_are_notified_by_default() {
        let notified = |event: &str| {
            let cause = (event == "group-failed").then(|| "stop".to_owned());
            effects(&Record { cause, ..record(event) }).iter().any(|effect| match effect {
                Effect::Open(_, entry) | Effect::OneOff(_, entry) => {
                    entry.weight != EventWeight::OptIn
                }
                _ => false,
            })
        };
        let notified: Vec<&str> =
            EVENTS.iter().map(|(event, _)| *event).filter(|it| notified(it)).collect();
        let expected = [
            "takeover",
            "group-failed",
            "held-back",
            "split-brain",
            "node-dead",
            "link-down",
            "fence-failed",
            "watch",
        ];
        assert_eq!(notified, expected);
    }
}
