//! The part of `latido status` on the quorum rule: whether it is safe now, and why.
use super::states::StateWord;
use latido_core::Rule;
use serde::{Deserialize, Serialize};

/// Who may own a group.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Quorum {
    /// The rule.
    pub rule: StateWord<Rule>,
    /// Whether two nodes can never own one group at once.
    pub safe: bool,
    /// Why, or why not: one sentence.
    pub why: String,
    /// Everything that stands against it, most important first, each with its cure.
    pub warnings: Vec<String>,
    /// Those of them that ask for somebody now and are not among the nodes' and links' problems.
    pub urgent: Vec<String>,
    /// Every voter was heard showing this list of voters.
    pub in_force: bool,
}

impl Quorum {
    /// Whether a node without a majority runs nothing.
    pub fn counts_majority(&self) -> bool {
        self.rule.known() == Some(Rule::Majority)
    }
}
