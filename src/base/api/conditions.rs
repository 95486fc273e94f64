//! Conditions: named facts about this node that groups can depend on, reported by a check, a
//! script, cron or an external monitoring system.
use super::states::{StateWord, words};
use serde::{Deserialize, Serialize};

/// The state of a condition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Quality {
    /// The condition is met.
    Good,
    /// The condition is not met. A group that needs it moves to a better node, if there is one.
    Bad,
    /// It was never reported, or its reporter is gone. This does not affect placement.
    Unknown,
}

words!(Quality {
    Good => "good",
    Bad => "bad",
    Unknown => "unknown",
});

/// A condition in a report.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConditionReport {
    /// The condition's name.
    pub name: String,
    /// The condition's state: good, bad or unknown.
    pub state: StateWord<Quality>,
    /// The reason that was reported with the state.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub why: String,
    /// Seconds in this state.
    pub since_s: u64,
    /// The groups that need the condition.
    pub needed_by: Vec<String>,
    /// Whether the check is required, so that a group never runs on a node where it fails. `None`
    /// unless the condition is the result of a tracked check.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub required: Option<bool>,
}
