//! The reply to `advise`.
use crate::link_stats::{CurrentTiming, Measured};
use serde::{Deserialize, Serialize};

/// The measurements and the current timing.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct MeasuredReport {
    /// Always true. A failure is sent as a [`ControlReply`](crate::ControlReply) instead.
    pub ok: bool,
    /// The version of this format.
    pub schema: u32,
    /// The node that took the measurements.
    pub node: String,
    /// File or directory of the configuration.
    pub source: String,
    /// Whether the configuration is in Heartbeat's format.
    pub heartbeat: bool,
    /// The current timing settings.
    pub times: CurrentTiming,
    /// The measurements.
    pub measured: Measured,
}
