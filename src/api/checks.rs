//! The checks that the companion `watch` runs, and the results that it reports.
use latido_config::Check;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A check, and the resource that it is about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlacedCheck {
    /// The group's name.
    pub group: String,
    /// The resource's name.
    pub resource: String,
    /// Their places and its own: how [`CheckFinding`] names it.
    pub place: CheckId,
    /// What is asked, and how often.
    pub check: Check,
    /// So long after its start the resource may still be on its way to the first good answer.
    #[serde(default)]
    pub patience: Duration,
    /// It is to be asked now: the resource runs here, and is not being started again.
    #[serde(default)]
    pub active: bool,
    /// Another number after each start of the resource: what was asked before says nothing about
    /// it.
    #[serde(default)]
    pub run: u64,
}

/// A check by its numbers: that of the group, of the resource in it, and its own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct CheckId(pub usize, pub usize, pub usize);

/// What a check has come to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckFinding {
    /// Which.
    pub place: CheckId,
    /// Of which [run](PlacedCheck::run).
    #[serde(default)]
    pub run: u64,
    /// The last answer, or why there was none.
    pub text: String,
    /// That answer was good.
    #[serde(default)]
    pub well: bool,
    /// It has been bad so often that it counts as failed.
    pub failed: bool,
    /// While the answers are bad: so many milliseconds ago the first of them was asked for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bad_for_ms: Option<u64>,
    /// The response times since the last finding, in microseconds; none for a bad answer.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub times_us: Vec<Option<u32>>,
    /// When the server's certificate expires, in seconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate_expires: Option<i64>,
}

/// The checks that the companion `watch` has to ask.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ChecksReport {
    /// True.
    pub ok: bool,
    /// Each with whether it is to be asked now.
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
    /// The condition that holds its result.
    pub condition: String,
    /// What is checked, and how often.
    pub check: Check,
    /// A failure counts as a pass, and a pass as a failure.
    pub invert: bool,
    /// Whether it counts as failed; `None`: it has no result yet.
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
    /// The heartbeat links on the interfaces of these addresses.
    pub lan_links: Vec<String>,
    /// Each check, with the name under which `tracked` reports its result.
    pub checks: Vec<(String, Check)>,
}
