//! Access to the event history over the control socket, for `latido events` and the web companion,
//! and the record of who issued a command.
use crate::history::Record;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The defect name for notifications that cannot be sent.
pub const UNNOTIFIED: &str = "notify";
/// The defect name for a status page that cannot be served.
pub const UNSERVED: &str = "page";
/// The defect name for an expiring or expired status page certificate.
pub const EXPIRING: &str = "page certificate";

/// The defect name for dynamic DNS records that are out of date.
pub const UNNAMED: &str = "names";

/// Events of this node.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct EventsReport {
    /// Always true. A failure is sent as a [`ControlReply`](crate::ControlReply) instead.
    pub ok: bool,
    /// The events, oldest first.
    pub events: Vec<Record>,
    /// Whether more events follow this batch.
    pub more: bool,
    /// The sequence number of this node's last event, or 0 if there is none.
    pub last: u64,
    /// The directory that holds this node's full history.
    pub place: PathBuf,
}
