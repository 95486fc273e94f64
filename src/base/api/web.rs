//! The settings that the web companion needs but cannot read itself, because it is network-facing
//! and runs unprivileged.
use latido_config::WebConfig;
use latido_messages::{Message, MessageTable};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The settings of the web companion. They contain secrets, so they are only sent over the control
/// socket.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct WebReport {
    /// Always true. A failure is sent as a [`ControlReply`](crate::ControlReply) instead.
    pub ok: bool,
    /// The cluster's name.
    pub cluster: String,
    /// This node's name.
    pub node: String,
    /// All nodes, in their order of precedence for sending notifications.
    pub nodes: Vec<String>,
    /// The configuration of the page, metrics, notifications and dynamic DNS.
    #[serde(rename = "desk")]
    pub web: WebConfig,
    /// Numbered keys with which the web companions authenticate each other; the first is the active
    /// key.
    pub keys: Vec<(u8, [u8; 32])>,
    /// The users who may log in, as (name, password hash).
    pub users: Vec<(String, String)>,
    /// The status page's certificate and key in PEM format, if configured.
    pub certificate: Option<(String, String)>,
    /// The only directory that the companion may write to.
    pub place: PathBuf,
    /// Whether this node watches any services.
    pub watches: bool,
    /// Read errors, each with its fix.
    #[serde(rename = "troubles")]
    pub problems: Vec<String>,
    /// Why the page's certificate or its key could not be read.
    pub certificate_error: Option<Message>,
    /// The message id and arguments of each text in this report, for translation.
    pub messages: MessageTable,
}

impl std::fmt::Debug for WebReport {
    /// Omits the secrets.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "WebReport({}, {})", self.cluster, self.node)
    }
}
