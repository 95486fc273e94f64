//! The trials of a group on its standbys, and the ports that judge a move: docs/drills.md.
use crate::report::GroupReport;
pub use crate::report::{NodeTrial, PortsReport, TrialDoubt};
use latido_messages::{Message, msg};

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
