//! The settings that the web companion needs and may not read itself: it is unprivileged, and faces
//! the network.
use latido_config::WebConfig;
use latido_messages::{Message, MessageTable};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The settings of the web companion. They contain secrets, so they are only sent over the control
/// socket.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct DeskReport {
    /// Always true. A failure is sent as a [`ControlReply`](crate::ControlReply) instead.
    pub ok: bool,
    /// The cluster's name.
    pub cluster: String,
    /// This node.
    pub node: String,
    /// All nodes, in their order of precedence for sending notifications.
    pub nodes: Vec<String>,
    /// The configuration of the page, metrics, notifications and dynamic DNS.
    pub desk: WebConfig,
    /// Numbered keys with which the web companions authenticate each other; the first is the active
    /// key.
    pub keys: Vec<(u8, [u8; 32])>,
    /// Who may log in, each with the hash of the password.
    pub users: Vec<(String, String)>,
    /// Certificate and key of the page, as PEM, if they were given.
    pub certificate: Option<(String, String)>,
    /// The one directory that it may write to.
    pub place: PathBuf,
    /// Services are watched on this node.
    pub watches: bool,
    /// What could not be read, each with what to do.
    pub troubles: Vec<String>,
    /// Why the page's certificate or its key could not be read.
    pub certificate_error: Option<Message>,
    /// The ids and arguments of its texts.
    pub messages: MessageTable,
}

impl std::fmt::Debug for DeskReport {
    /// Without the secrets.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "DeskReport({}, {})", self.cluster, self.node)
    }
}
