//! One event, as it is kept and as programs get it.
use latido_messages::{Message, MessageSource};
use serde::{Deserialize, Serialize};
use std::fmt;

/// What can have happened, and in a few words what it means. docs/history.md has them, too.
pub const EVENTS: [(&str, &str); 30] = [
    ("takeover", "this node takes a group from a dead one"),
    ("switchover", "this node takes a group that was handed over"),
    ("group-running", "a group runs here"),
    ("group-stopping", "a group is being stopped here"),
    ("group-stopped", "it is stopped here"),
    ("group-failed", "it could not be started or stopped here, or fails again and again"),
    ("group-nowhere", "no node is able and willing to run it"),
    ("group-by-hand", "somebody has stopped it on purpose, or lets it run again"),
    ("held-back", "a silent node is not taken over from"),
    ("split-brain", "two nodes owned a group at the same time"),
    ("resource", "something of a group has failed here, or works again"),
    ("node-alive", "another node or a witness is heard"),
    ("node-dead", "it is silent on every link"),
    ("node-left", "it was stopped on purpose"),
    ("node-why", "why a node is silent"),
    ("link-up", "a link to another node works both ways"),
    ("link-down", "it does not"),
    ("fenced", "another node's power was certainly cut"),
    ("fence-failed", "it could not be"),
    ("uplink", "packets leave by another way out, or by none"),
    ("started", "Latido has started on this node"),
    ("ending", "Latido is ending on this node"),
    ("stalled", "this node stood still for a while"),
    ("clock", "somebody or something has set this machine's clock"),
    ("data", "files of a group are older than they should be, in conflict, or not copied"),
    ("command", "somebody has given a command"),
    ("acknowledged", "somebody takes care of it"),
    ("notified", "people were told, or could not be"),
    ("name", "a name in the Internet leads to another address, or cannot be kept right"),
    ("watch", "an alert of a watched service, of which people are to be told"),
];

/// One more event, which the released type of [`EVENTS`] has no room for: an outage of a group
/// begins or ends.
pub const HEALTH_EVENT: &str = "health";

/// An event. Later versions add fields; a reader ignores those that it does not know.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Record {
    /// Its number on the node that has noted it; each next one is larger.
    pub number: u64,
    /// Who has noted it.
    pub node: String,
    /// Seconds since 1970, by that node's clock; 0: nobody had set it.
    pub time: f64,
    /// Which start of that machine: the first digits of its boot id.
    pub boot: String,
    /// Microseconds since then.
    pub up_us: u64,
    /// What has happened: one of [`EVENTS`], or [`HEALTH_EVENT`].
    pub event: String,
    /// error, warning, notice or info.
    pub level: String,
    /// The group that it is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// The other node, or a witness.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub peer: Option<String>,
    /// The link.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
    /// The ownership of the group.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub term: Option<RecordTerm>,
    /// Why, in one word: docs/history.md.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// How long this node took for it, in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub took_ms: Option<f64>,
    /// For so long nobody served the group, in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost_ms: Option<f64>,
    /// Who has given the command.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// The line of the log.
    pub text: String,
    /// Its id and arguments.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<MessageSource>,
    /// Of the event `resource`: `web/nginx`, or a fence device.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
}

/// Names one ownership of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct RecordTerm {
    /// Its number.
    pub count: u32,
    /// Who claimed it.
    pub node: String,
}

impl fmt::Display for RecordTerm {
    /// `4/pi`
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.count, self.node)
    }
}

impl Record {
    /// An event of this kind with these words; the rest says [`Journal::note`](super::Journal).
    pub fn new(event: &str, level: &str, text: impl Into<String>) -> Record {
        let (event, level) = (event.to_owned(), level.to_owned());
        Record { event, level, text: text.into(), ..Record::default() }
    }

    /// The same with a message.
    pub fn saying(event: &str, level: &str, message: &Message) -> Record {
        Record { message: message.source().cloned(), ..Record::new(event, level, message.as_str()) }
    }

    /// What it says, in any language.
    pub fn says(&self) -> Message {
        Message::from_parts(&self.text, self.message.as_ref())
    }

    /// Whether the availability of a group is counted from it, or people want to know for long who
    /// has changed something.
    pub fn is_of_group(&self) -> bool {
        self.group.is_some() && self.event != "resource"
            || ["started", "ending", "clock", "command"].contains(&self.event.as_str())
    }
}
