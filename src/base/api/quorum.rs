//! The part of `latido status` on the quorum rule: whether it is safe now, and why.
use super::states::StateWord;
use latido_core::Rule;
use serde::{Deserialize, Serialize};

/// The quorum rule and its current safety.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Quorum {
    /// The quorum rule.
    pub rule: StateWord<Rule>,
    /// Whether two nodes can never own one group at once.
    pub safe: bool,
    /// A one-sentence explanation of `safe`.
    pub why: String,
    /// The risks to safety, most important first, each with its fix.
    pub warnings: Vec<String>,
    /// The warnings that need attention now and are not already node or link problems.
    pub urgent: Vec<String>,
    /// Whether every voter has confirmed this list of voters.
    pub in_force: bool,
}

impl Quorum {
    /// Whether the rule is `majority`, under which a node without a majority runs no groups.
    pub fn counts_majority(&self) -> bool {
        self.rule.known() == Some(Rule::Majority)
    }
}
