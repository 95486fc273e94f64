//! Incidents: problems that need attention, from beginning to end.
use super::outage::OutageFacts;
use latido_api::history::Record;
use latido_messages::{Message, MessageSource};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Most lines that one incident keeps; what is in the middle is left out.
const LINES: usize = 20;
/// Most points of one incident.
const POINTS: usize = 40;
/// Longest text of a line, in characters.
const TEXT: usize = 600;

/// Something that happened to one subject: a node, a group, a link.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Incident {
    /// `node:laptop`, `group:web`: the same word on all nodes.
    pub(super) subject: String,
    /// When it began, in seconds by the desk's clock.
    pub(super) began: f64,
    /// When it was over.
    pub(super) ended: Option<f64>,
    /// What is worth telling of it, each once.
    pub(super) points: Vec<IncidentEvent>,
    /// What the log says of it.
    pub(super) lines: Vec<IncidentLine>,
    /// For how long clients were without a group, in milliseconds.
    pub(super) lost: BTreeMap<String, f64>,
    /// It is an outage of the group that its subject names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) outage: Option<OutageFacts>,
    /// Who takes care of it.
    pub(super) acknowledged: Option<String>,
    /// What people know of it, by each way.
    pub(super) said: BTreeMap<String, Notified>,
}

/// What people know of an incident by one way.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Notified {
    /// The keys of its points.
    pub(super) points: Vec<String>,
    /// That it is over.
    pub(super) over: bool,
    /// When they were told last.
    pub(super) at: f64,
}

/// One thing that is worth telling.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct IncidentEvent {
    /// The same on all nodes: `dead`, `takeover:web@4`.
    pub(super) key: String,
    pub(super) class: EventClass,
    /// The group that it is about.
    pub(super) group: Option<String>,
    pub(super) weight: EventWeight,
    /// When this desk heard of it.
    #[serde(default)]
    pub(super) at: f64,
}

/// What people can ask to be told of: the words of `events` in the configuration.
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

/// Who hears of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum EventWeight {
    /// Who has asked for it by name.
    Asked,
    /// Everybody, unless it is over before they are told.
    Light,
    /// Everybody, even if it is over meanwhile.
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
    /// As the configuration has it.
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
        IncidentEvent { key: key.into(), class, group: None, weight, at: 0.0 }
    }

    /// The same, about this group.
    pub(super) fn of(self, group: &Option<String>) -> IncidentEvent {
        IncidentEvent { group: group.clone(), ..self }
    }

    /// The group that it says was taken over.
    pub(super) fn taken(&self) -> Option<&str> {
        self.group.as_deref().filter(|_| self.class == EventClass::Takeover)
    }
}

impl IncidentLine {
    pub(super) fn of(record: &Record, at: f64) -> IncidentLine {
        IncidentLine::new(&record.node, record.says(), at)
    }

    pub(super) fn new(node: &str, message: Message, at: f64) -> IncidentLine {
        let message = message.one_line(TEXT);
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

/// One line of bounded length, whatever it was.
pub(in super::super) fn clean(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(TEXT).collect()
}

impl Incident {
    pub(super) fn new(subject: &str, at: f64) -> Incident {
        Incident { subject: subject.to_owned(), began: at, ..Incident::default() }
    }

    /// `node` and `laptop` of `node:laptop`.
    pub(super) fn kind(&self) -> (&str, &str) {
        self.subject.split_once(':').unwrap_or((&self.subject, ""))
    }

    /// Notes a point, once. Whether it is new.
    pub(super) fn add(&mut self, point: IncidentEvent) -> bool {
        let known = self.points.iter().any(|one| one.key == point.key);
        let new = !known && self.points.len() < POINTS;
        if new {
            self.points.push(point);
        }
        new
    }

    /// Keeps a line, in the order of time.
    pub(super) fn tell(&mut self, line: IncidentLine) {
        if self.lines.iter().any(|one| one.node == line.node && one.text == line.text) {
            return;
        }
        let place = self.lines.partition_point(|one| one.at <= line.at);
        self.lines.insert(place, line);
        if self.lines.len() > LINES {
            self.lines.remove(LINES / 2);
        }
    }

    /// Whether it needs somebody: not only those who asked for it hear of it.
    pub(super) fn matters(&self) -> bool {
        self.points.iter().any(|point| point.weight != EventWeight::Asked)
    }

    /// People know all of it that there is, by this way.
    pub(super) fn settle(&mut self, way: &str, at: f64) {
        let points = self.points.iter().map(|point| point.key.clone()).collect();
        self.said.insert(way.to_owned(), Notified { points, over: self.ended.is_some(), at });
    }
}
