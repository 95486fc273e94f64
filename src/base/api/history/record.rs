//! One event, as stored and as passed to programs.
use latido_messages::{Message, MessageSource};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The event types, with short descriptions. The list in docs/history.md is generated from them.
pub const EVENTS: [(&str, &str); 31] = [
    ("takeover", "this node takes over a group from a dead node (`peer`)"),
    ("switchover", "this node takes a group from a running node"),
    ("group-running", "a group is running here"),
    ("group-stopping", "a group is being stopped here, and why"),
    ("group-stopped", "a group has stopped here"),
    ("group-failed", "a group failed to start or stop here, or fails repeatedly"),
    ("group-nowhere", "no node is available to run a group"),
    ("group-by-hand", "a group was stopped or started manually"),
    ("held-back", "a takeover from a silent node is held back"),
    ("split-brain", "two nodes owned a group at the same time"),
    ("resource", "a resource has failed or recovered here"),
    ("node-alive", "a peer or witness is reachable"),
    ("node-dead", "a peer is silent on every link"),
    ("node-left", "a peer was shut down"),
    ("node-why", "why a node is silent"),
    ("link-up", "a link to another node works both ways"),
    ("link-down", "a link to another node no longer works both ways"),
    ("fenced", "a peer is confirmed to be powered off"),
    ("fence-failed", "fencing failed"),
    ("uplink", "the active uplink changed, or none works"),
    ("started", "Latido has started on this node"),
    ("ending", "Latido is stopping on this node"),
    ("stalled", "this node stalled for a while"),
    ("clock", "this machine's clock was changed by a second or more"),
    ("data", "a group's files are out of date, in conflict, or not copied"),
    ("command", "a user ran a command"),
    ("acknowledged", "a problem was acknowledged"),
    ("notified", "a notification was sent or failed, or real servers have failed or recovered"),
    ("name", "a DNS record was updated or had another address, or the update failed"),
    ("watch", "an alert for a watched service (`peer`) that triggers a notification"),
    (HEALTH_EVENT, "an outage of a group begins or ends"),
];

/// The event for the start or end of an outage.
pub const HEALTH_EVENT: &str = "health";

/// An event. Later versions add fields; a reader ignores those that it does not know.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Record {
    /// The event's sequence number on the node that recorded it.
    pub number: u64,
    /// The node that recorded the event.
    pub node: String,
    /// Seconds since 1970 by the recording node's clock, or 0 if the clock was not set.
    pub time: f64,
    /// The first digits of the recording node's boot id.
    pub boot: String,
    /// Microseconds since the recording node booted.
    pub up_us: u64,
    /// The event type: one of [`EVENTS`].
    pub event: String,
    /// The severity: error, warning, notice or info.
    pub level: String,
    /// The affected group.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// The peer or witness involved.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub peer: Option<String>,
    /// The link that the event concerns.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
    /// The group's term.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub term: Option<RecordTerm>,
    /// The cause, as a single word. See docs/history.md.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// How long the operation took on this node, in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub took_ms: Option<f64>,
    /// How long the group was not served, in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost_ms: Option<f64>,
    /// The user who ran the command.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// The log line.
    pub text: String,
    /// The message id and arguments of `text`, for translation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<MessageSource>,
    /// For a `resource` event: the resource, such as `web/nginx`, or the fence device.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    /// For an event of a group: the id of its last period of service that the node knew, or 0.
    /// Records that were stored before 0.4.0 lack it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub period: Option<u32>,
    /// If it [is of a group](Self::is_of_group): the number of that node's last such record. A gap
    /// in this chain shows that records were lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub follows: Option<u64>,
}

/// Identifies one period of ownership of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct RecordTerm {
    /// The term's number.
    pub count: u32,
    /// The node that claimed the group in this term.
    pub node: String,
}

impl fmt::Display for RecordTerm {
    /// Formats the term as, for example, `4/pi`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.count, self.node)
    }
}

impl Record {
    /// An event with this type and text; [`Journal::add`](super::Journal) fills in the rest.
    pub fn new(event: &str, level: &str, text: impl Into<String>) -> Record {
        let (event, level) = (event.to_owned(), level.to_owned());
        Record { event, level, text: text.into(), ..Record::default() }
    }

    /// Like [`Self::new`], with a translatable message.
    pub fn saying(event: &str, level: &str, message: &Message) -> Record {
        Record { message: message.source().cloned(), ..Record::new(event, level, message.as_str()) }
    }

    /// Returns the event's text as a translatable message.
    pub fn says(&self) -> Message {
        Message::from_parts(&self.text, self.message.as_ref())
    }

    /// Whether the record is needed to calculate availability, or for the long-term audit trail.
    pub fn is_of_group(&self) -> bool {
        self.group.is_some() && self.event != "resource"
            || ["started", "ending", "clock", "command"].contains(&self.event.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_generated_events_are_current() {
        let mut text = "| event | when | runs a hook |\n|---|---|---|\n".to_owned();
        for (name, meaning) in EVENTS {
            let hook = if latido_config::EVENTS.contains(&name) { "yes" } else { "" };
            text += &format!("| `{name}` | {meaning} | {hook} |\n");
        }
        latido_testing::assert_generated(
            "docs/history.md",
            "src/base/api/history/record.rs",
            &text,
        );
    }
}
