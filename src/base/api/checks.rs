//! The checks that the companion `watch` runs, and the results that it reports.
use latido_config::Check;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A check and the resource that it monitors.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlacedCheck {
    /// The group's name.
    pub group: String,
    /// The resource's name.
    pub resource: String,
    /// The id by which a [`CheckFinding`] refers to it.
    pub place: CheckId,
    /// What is checked, and how often.
    pub check: Check,
    /// The start-up grace period: how long the resource may take to pass for the first time.
    #[serde(default)]
    pub patience: Duration,
    /// Whether the check should run now: the resource runs here and is not restarting.
    #[serde(default)]
    pub active: bool,
    /// Changes on each start of the resource, so that results from an earlier run are ignored.
    #[serde(default)]
    pub run: u64,
}

/// The indices of a check's group, of its resource in the group, and of the check itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct CheckId(pub usize, pub usize, pub usize);

/// The result of a check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckFinding {
    /// The check.
    pub place: CheckId,
    /// The resource's [run](PlacedCheck::run) that was checked.
    #[serde(default)]
    pub run: u64,
    /// The last response, or the reason why there was none.
    pub text: String,
    /// Whether the last attempt passed.
    #[serde(rename = "well", default)]
    pub passed: bool,
    /// Whether enough attempts have failed for the check to count as failed.
    pub failed: bool,
    /// Milliseconds since the first of the current failed attempts began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bad_for_ms: Option<u64>,
    /// The response times since the last finding, in microseconds; `None` for a failed check.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub times_us: Vec<Option<u32>>,
    /// When the server's certificate expires, in seconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate_expires: Option<i64>,
}

/// The checks that the companion `watch` runs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ChecksReport {
    /// Always true. A failure is sent as a [`ControlReply`](crate::ControlReply) instead.
    pub ok: bool,
    /// The checks of all resources, including inactive ones.
    pub checks: Vec<PlacedCheck>,
    /// For `all-checks`: the `[[balance]]` tables, as TOML.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub balance: String,
    /// For `all-checks`: the checks that groups track.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub tracked: Vec<TrackingTask>,
}

/// A tracked check, and its state when the companion starts.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TrackingTask {
    /// The condition that holds the check's result.
    pub condition: String,
    /// What is checked, and how often.
    pub check: Check,
    /// A failure counts as a pass, and a pass as a failure.
    pub invert: bool,
    /// Whether the check counts as failed; `None` if it has no result yet.
    pub failed: Option<bool>,
}

/// The reply to `all-checks`: everything that the companion runs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct CompanionChecks {
    /// The checks of resources and real servers, and the tracked ones.
    #[serde(flatten)]
    pub local: ChecksReport,
    /// The checks to repeat while another node runs their group.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub outside: Vec<OutsideTask>,
}

/// The checks of one group that a standby repeats.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct OutsideTask {
    /// The group's name.
    pub group: String,
    /// Its floating addresses.
    pub addresses: Vec<std::net::IpAddr>,
    /// The MAC addresses that move with them.
    pub virtual_macs: Vec<[u8; 6]>,
    /// The heartbeat links on the interfaces of these addresses.
    pub lan_links: Vec<String>,
    /// Each check, with the name under which `tracked` reports its result.
    pub checks: Vec<(String, Check)>,
    /// The indices of those that the owner runs only against `localhost`. It repeats them too,
    /// while no standby does.
    pub from_loopback: Vec<usize>,
}
