//! Incidents: problems that need attention, from beginning to end.
use super::outage::OutageFacts;
use latido_api::history::Record;
use latido_messages::{Message, MessageSource, printable};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Maximum number of log lines per incident. Those in the middle are dropped first.
const LINES_MAX: usize = 20;
/// Maximum number of records that name one incident.
const NAMES_MAX: usize = 8;
/// Maximum number of events per incident.
const EVENTS_MAX: usize = 40;
/// Seconds by which two nodes may disagree about the time of an event.
pub(super) const SIMULTANEOUS: f64 = 1.0;
/// The maximum length of a line's text, in characters.
const TEXT_MAX: usize = 600;

/// Related events about one subject, such as a node, group or link.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Incident {
    /// The cluster-wide name, such as `node:laptop` or `group:web`.
    pub(super) subject: String,
    /// What identifies it on all nodes: its first records, and for an outage the period before it.
    /// Empty if it comes from a status or from a ledger that was stored before 0.4.0.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) names: Vec<String>,
    /// For a problem: its code.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) code: String,
    /// When it began, in seconds on the companion's `LedgerClock`.
    pub(super) began: f64,
    /// `None` while it is open. Equal to `began` for a one-off event.
    pub(super) ended: Option<f64>,
    /// The events that can trigger a notification, unique by key.
    #[serde(rename = "points")]
    pub(super) events: Vec<IncidentEvent>,
    /// The related log lines.
    pub(super) lines: Vec<IncidentLine>,
    /// Downtime by group, in milliseconds.
    pub(super) lost: BTreeMap<String, f64>,
    /// Set if the incident is an outage of the group in `subject`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) outage: Option<OutageFacts>,
    /// Who acknowledged it.
    pub(super) acknowledged: Option<String>,
    /// What has been notified, by channel id.
    #[serde(rename = "said")]
    pub(super) notified: BTreeMap<String, Notified>,
}

/// What one channel has notified about an incident.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Notified {
    /// The keys of the notified events, and the name of an outage's end.
    #[serde(rename = "points")]
    pub(super) events: Vec<String>,
    /// The all-clear has been sent.
    pub(super) over: bool,
    /// The time of the last notification.
    pub(super) at: f64,
}

/// An event that can trigger a notification.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct IncidentEvent {
    /// An identifier that is the same on all nodes, such as `dead` or `takeover:web@4`.
    pub(super) key: String,
    pub(super) class: EventClass,
    /// The affected group.
    pub(super) group: Option<String>,
    pub(super) weight: EventWeight,
    /// When this node learned of it.
    #[serde(default)]
    pub(super) at: f64,
    /// When it happened.
    #[serde(default)]
    pub(super) happened: f64,
    /// For a takeover: the name of the outage that it ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) outage: Option<String>,
}

/// The values of `events` in `[[notify]]`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum EventClass {
    Node,
    Takeover,
    Switchover,
    Group,
    Resource,
    Link,
    Fence,
    Condition,
    Watch,
}

/// When an event is notified.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum EventWeight {
    /// Only if its class is listed in `events`.
    #[serde(rename = "Asked")]
    OptIn,
    /// By default, unless the incident ends before the notification is sent.
    #[serde(rename = "Light")]
    Minor,
    /// By default, even if the incident has already ended.
    Serious,
}

/// One line of the log.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct IncidentLine {
    pub(super) at: f64,
    pub(super) node: String,
    pub(super) text: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<MessageSource>,
}

impl EventClass {
    /// The name in the configuration.
    pub(super) fn word(self) -> &'static str {
        match self {
            EventClass::Node => "node",
            EventClass::Takeover => "takeover",
            EventClass::Switchover => "switchover",
            EventClass::Group => "group",
            EventClass::Resource => "resource",
            EventClass::Link => "link",
            EventClass::Fence => "fence",
            EventClass::Condition => "condition",
            EventClass::Watch => "watch",
        }
    }
}

impl IncidentEvent {
    pub(super) fn new(
        key: impl Into<String>,
        class: EventClass,
        weight: EventWeight,
    ) -> IncidentEvent {
        IncidentEvent {
            key: key.into(),
            class,
            group: None,
            weight,
            at: 0.0,
            happened: 0.0,
            outage: None,
        }
    }

    /// Sets the group.
    pub(super) fn of(self, group: &Option<String>) -> IncidentEvent {
        IncidentEvent { group: group.clone(), ..self }
    }

    /// The group, if this is a takeover.
    pub(super) fn taken(&self) -> Option<&str> {
        self.group.as_deref().filter(|_| self.class == EventClass::Takeover)
    }
}

impl IncidentLine {
    pub(super) fn of(record: &Record, at: f64) -> IncidentLine {
        IncidentLine::new(&record.node, record.says(), at)
    }

    pub(super) fn new(node: &str, message: Message, at: f64) -> IncidentLine {
        let message = message.one_line(TEXT_MAX);
        IncidentLine {
            at,
            node: clean(node),
            message: message.source().cloned(),
            text: message.into(),
        }
    }

    pub(super) fn says(&self) -> Message {
        Message::from_parts(&self.text, self.message.as_ref())
    }
}

/// Reduces text to one line of bounded length without control characters.
pub fn clean(text: &str) -> String {
    printable(text).chars().take(TEXT_MAX).collect()
}

impl Incident {
    pub(super) fn new(subject: &str, at: f64) -> Incident {
        Incident { subject: subject.to_owned(), began: at, ..Incident::default() }
    }

    /// Splits the subject: `node:laptop` becomes `("node", "laptop")`.
    pub(super) fn kind(&self) -> (&str, &str) {
        self.subject.split_once(':').unwrap_or((&self.subject, ""))
    }

    /// Adds a record of it to its names.
    pub(super) fn name_by(&mut self, record: &Record) {
        if self.names.len() < NAMES_MAX {
            self.names.push(format!("{}/{}", record.node, record.number));
        }
    }

    /// Whether it has an event with this key.
    pub(super) fn has(&self, key: &str) -> bool {
        self.events.iter().any(|event| event.key == key)
    }

    /// Whether it is a single event, which has no duration.
    pub(super) fn is_one_off(&self) -> bool {
        self.ended == Some(self.began) && self.outage.is_none()
    }

    /// How far it is from an incident with these names and times, or `None` if that is another one.
    /// Times count only if one of the two has no names.
    pub(super) fn distance_to(
        &self,
        names: &[String],
        began: f64,
        ended: Option<f64>,
    ) -> Option<f64> {
        let is_same = match self.names.is_empty() || names.is_empty() {
            true => {
                began < self.ended.unwrap_or(f64::MAX) + SIMULTANEOUS
                    && self.began < ended.unwrap_or(f64::MAX) + SIMULTANEOUS
            }
            false => self.names.iter().any(|name| names.contains(name)),
        };
        is_same.then(|| (self.began - began).abs())
    }

    /// Adds an event unless it is a duplicate or over the limit. Returns whether it was added.
    pub(super) fn add(&mut self, event: IncidentEvent) -> bool {
        let known = self.events.iter().any(|one| one.key == event.key);
        let new = !known && self.events.len() < EVENTS_MAX;
        if new {
            self.events.push(event);
        }
        new
    }

    /// Inserts a log line in chronological order, unless it is a duplicate.
    pub(super) fn add_line(&mut self, line: IncidentLine) {
        if self.lines.iter().any(|one| one.node == line.node && one.text == line.text) {
            return;
        }
        let index = self.lines.partition_point(|one| one.at <= line.at);
        self.lines.insert(index, line);
        if self.lines.len() > LINES_MAX {
            self.lines.remove(LINES_MAX / 2);
        }
    }

    /// Whether it has an event that is notified by default.
    pub(super) fn needs_attention(&self) -> bool {
        self.events.iter().any(|event| event.weight != EventWeight::OptIn)
    }

    /// Adds what a node has sent about it. Returns whether that was new.
    pub(super) fn merge_notified(&mut self, channel: &str, known: &Notified) -> bool {
        let ours = self.notified.entry(channel.to_owned()).or_default();
        if known.over && !ours.events.is_empty() && known.at < ours.at {
            // Ignore an all-clear that predates the last notification.
            return false;
        }
        let new =
            Vec::from_iter(known.events.iter().filter(|key| !ours.events.contains(key)).cloned());
        // A small difference is only clock jitter.
        let changed = !new.is_empty() || (known.over && !ours.over) || known.at > ours.at + 5.0;
        ours.events.extend(new);
        ours.over |= known.over;
        ours.at = ours.at.max(known.at);
        changed
    }

    /// Marks the whole incident as notified on a channel.
    pub(super) fn mark_notified(&mut self, channel: &str, at: f64) {
        self.notified.insert(channel.to_owned(), self.as_notified(at));
    }

    /// What a notification of its present state tells.
    pub(super) fn as_notified(&self, at: f64) -> Notified {
        let keys = self.events.iter().map(|event| &event.key).chain(self.name_of_end());
        Notified { events: keys.cloned().collect(), over: self.ended.is_some(), at }
    }

    /// The last name of an outage that has ended, which is that of the next period.
    pub(super) fn name_of_end(&self) -> Option<&String> {
        self.names.last().filter(|_| self.outage.is_some() && self.ended.is_some())
    }
}
