//! The health of a group in a report. Every view shows this one; the core computes it.
use super::states::StateWord;
pub use latido_core::health::HealthState;
use serde::{Deserialize, Serialize};

/// Whether a group's clients are served. Nodes that hear each other report the same.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct HealthReport {
    /// serving, starting, failing, down, stopped or unknown. Earlier releases say nothing.
    pub state: StateWord<HealthState>,
    /// Why it is not serving, in one word: docs/health.md.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reason: String,
    /// The same in a few words, without the group's name: `nginx fails its check on pi`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub why: String,
    /// Seconds since the outage began, or since the group has been serving.
    pub since_s: u64,
    /// The outage was asked for: a switchover, a stop, a restart by hand.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub planned: bool,
}

impl HealthReport {
    /// Whether an earlier release has made the report.
    pub fn is_unsaid(&self) -> bool {
        self.state.is_unsaid()
    }

    /// Whether clients are without service, and nobody has stopped the group on purpose.
    pub fn is_outage(&self) -> bool {
        use HealthState::{Down, Failing, Starting};
        matches!(self.state.known(), Some(Starting | Failing | Down))
    }

    /// Whether that needs attention: it is no switchover or restart of a few seconds.
    pub fn is_alarming(&self) -> bool {
        self.is_outage() && (!self.planned || self.since_s >= PLANNED_GRACE_S)
    }
}

/// A planned outage that takes so many seconds is a problem and an incident like any other.
pub const PLANNED_GRACE_S: u64 = 10;
