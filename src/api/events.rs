//! The history over the control socket, for `latido events` and the web companion; and the record
//! of who has given a command.
use crate::history::Record;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The name of a defect: people cannot be told what happens.
pub const UNTOLD: &str = "notify";
/// The name of a defect: the page is not where it is to be.
pub const UNSERVED: &str = "page";
/// The name of a defect: the page's certificate expires soon, or has expired.
pub const EXPIRING: &str = "page certificate";

/// The name of a defect: names in the Internet lead elsewhere.
pub const UNNAMED: &str = "names";

/// Events of this node.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct EventsReport {
    /// True.
    pub ok: bool,
    /// Oldest first.
    pub events: Vec<Record>,
    /// There are more after these.
    pub more: bool,
    /// The number of the last event of this node; 0: there is none.
    pub last: u64,
    /// Where the whole history of this node is kept.
    pub place: PathBuf,
}
