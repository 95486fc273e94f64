//! A notification channel, and what the peers learn about it.
use latido_config::{Notify, NotifyMethod};
use latido_messages::Message;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::fmt::Write as _;

/// One `[[notify]]`.
#[derive(Clone, Debug, PartialEq)]
pub struct NotifyChannel {
    /// Identifies the channel across nodes.
    pub id: String,
    /// The display name. It omits a webhook's URL, which may be secret.
    pub label: Message,
    /// Its settings.
    pub notify: Notify,
}

/// A short hash that is the same on every machine.
pub fn digest(text: &str) -> String {
    let hash = Sha256::digest(text.as_bytes());
    hash.iter().take(8).fold(String::new(), |mut hex, byte| {
        let _ = write!(hex, "{byte:02x}");
        hex
    })
}

impl NotifyChannel {
    /// False for a ping, which only signals that the cluster is alive.
    pub fn sends_messages(&self) -> bool {
        !matches!(self.notify.way, NotifyMethod::Ping { .. })
    }
}

/// The state of a channel, as sent to the peers.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ChannelReport {
    /// The channel's id.
    #[serde(rename = "way")]
    pub(super) channel: String,
    /// A delivery is in progress or about to start.
    pub(super) busy: bool,
    /// The last attempt failed.
    pub(super) failing: bool,
    /// Remaining seconds of the server's `Retry-After`.
    pub(super) pause: f64,
    #[serde(rename = "said")]
    pub(super) notified: Vec<NotifiedReport>,
}

/// What has been notified about one incident. Uses ages, because the nodes' clocks differ.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NotifiedReport {
    pub(super) subject: String,
    /// The incident's names. One that comes from a status has none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) names: Vec<String>,
    /// Seconds since the incident began.
    pub(super) age: f64,
    /// Seconds since the last notification.
    pub(super) ago: f64,
    /// The keys of the notified events.
    #[serde(rename = "points")]
    pub(super) events: Vec<String>,
    /// The all-clear has been sent.
    pub(super) over: bool,
}
