//! The released shape of a batch of events.
use latido_api::history::ReleasedRecord;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// Events of this node.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct EventsReport {
    /// Always true. A failure is sent as a [`ControlReply`](latido_api::ControlReply) instead.
    pub ok: bool,
    /// The events, oldest first.
    pub events: Vec<ReleasedRecord>,
    /// Whether more events follow this batch.
    pub more: bool,
    /// The sequence number of this node's last event, or 0 if there is none.
    pub last: u64,
    /// The directory that holds this node's full history.
    pub place: PathBuf,
}
