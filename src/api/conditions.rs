//! Conditions: named facts about this node that groups can need, reported by a check, a script,
//! cron or somebody else's monitoring.
use super::states::StateWord;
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

/// A condition in a report.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConditionReport {
    /// Its name.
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
    /// Only for the result of a tracked check: whether a group never runs where it is bad.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub required: Option<bool>,
}
