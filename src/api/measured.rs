//! The answer to `advise`: what was measured, and by which times.
use crate::link_stats::{CurrentTiming, Measured};
use serde::{Deserialize, Serialize};

/// Everything that an advice needs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct MeasuredReport {
    /// True; false stands in an [`ControlReply`](super::ControlReply) instead.
    pub ok: bool,
    /// The version of this format.
    pub schema: u32,
    /// Who has measured.
    pub node: String,
    /// File or directory of the configuration.
    pub source: String,
    /// It is Heartbeat's.
    pub heartbeat: bool,
    /// The times in force.
    pub times: CurrentTiming,
    /// What was measured.
    pub measured: Measured,
}
