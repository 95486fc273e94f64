//! The trials of a group on its standbys, and the ports that judge a move: docs/drills.md.
use crate::report::GroupReport;
use latido_messages::{Message, msg};
use serde::{Deserialize, Serialize};

/// What a node of a group's `prefer` has shown.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeTrial {
    /// The node's name.
    pub node: String,
    /// It has served the group since its last boot, with the configuration, files, packages and
    /// images that it has now. False if it is not heard.
    pub tried: bool,
    /// What else is known against a takeover.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub doubt: Option<TrialDoubt>,
    /// When it last began to serve the group, in seconds since 1970 by its own clock.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub served_at: Option<u64>,
    /// Why the last drill failed there, unless it has served the group since.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub drill_failure: Option<String>,
    /// The node that ran that drill, and notifies of it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub drilled_by: Option<String>,
}

/// Why a node that has served a group is not said to take it over.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TrialDoubt {
    /// No check and no port could judge it.
    OnlyStarted,
    /// It has booted since.
    BeforeBoot,
    /// Its machine lacks something that the group uses on the owner's.
    Differs,
    /// One of a later release.
    #[serde(other)]
    Other,
}

impl NodeTrial {
    /// How far the node is from being known to take over, and the word for that in messages.
    pub(crate) fn standing(&self) -> (u8, &'static str) {
        match self.doubt {
            None if self.tried => (0, "tried"),
            Some(TrialDoubt::OnlyStarted) => (1, "only-started"),
            Some(TrialDoubt::BeforeBoot) => (2, "before-boot"),
            _ => (3, "untried"),
        }
    }

    /// Whether a problem already says that a takeover would fail.
    pub fn is_broken(&self) -> bool {
        self.drill_failure.is_some() || self.doubt == Some(TrialDoubt::Differs)
    }
}

/// The TCP ports on a group's floating addresses that every owner must answer on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PortsReport {
    /// Each as `address:port`.
    pub learnt: Vec<String>,
    /// The group has moved, and they have not all answered yet.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub awaited: bool,
}

impl PortsReport {
    /// Whether no port is known.
    pub fn is_empty(&self) -> bool {
        self.learnt.is_empty()
    }
}

impl GroupReport {
    /// The trials of the nodes that do not own the group. There are none while nobody does.
    pub fn standby_trials(&self) -> impl Iterator<Item = &NodeTrial> {
        let is_standby = |it: &&NodeTrial| self.owner.as_ref().is_some_and(|own| *own != it.node);
        self.trials.iter().filter(is_standby)
    }

    /// What a drill of this group may do for good, if anything.
    pub fn drill_caution(&self) -> Option<Message> {
        let (group, programs) = (&self.name, &self.promotions);
        (!programs.is_empty()).then(|| msg!(drill_caution, group, programs = programs.clone()))
    }

    /// A line for each standby that could take the group over, and says whether it has been tried.
    pub fn trial_lines(&self) -> impl Iterator<Item = Message> {
        let able = self.standby_trials().filter(|trial| {
            let rank = crate::placement::rank_of(self, &trial.node);
            !trial.is_broken() && rank.is_some_and(|rank| rank.fault().is_none())
        });
        let line = |it: &NodeTrial| {
            let line =
                msg!(trial_status, node = it.node, state = it.standing().1, group = self.name);
            let caution = self.drill_caution().filter(|_| !it.tried);
            caution.map_or(line.clone(), |caution| Message::join([line, caution], ". "))
        };
        let drill = self.health.drill.iter().map(|node| msg!(trial_in_progress, node));
        drill.chain(able.filter(|_| self.health.drill.is_none()).map(line))
    }
}
