//! The trials of a group in the status.
use super::board::KnownTrials;
use super::bulletin::GroupBulletin;
use latido_api::problems::{NodeProblem, ProblemKind};
use latido_api::trials::{NodeTrial, PortsReport, TrialDoubt};
use latido_config::name_hash;
use latido_messages::{MessageTable, msg};

/// A scheduled drill that is refused this many times in a row is a problem.
const REFUSALS: u32 = 2;

fn doubt(GroupBulletin { is_tried, details, .. }: &GroupBulletin) -> Option<TrialDoubt> {
    let doubts = [
        (details.lack.is_some(), TrialDoubt::Differs),
        (details.has_booted, TrialDoubt::BeforeBoot),
        (*is_tried && details.is_only_started, TrialDoubt::OnlyStarted),
    ];
    doubts.into_iter().find(|it| it.0).map(|it| it.1)
}

impl KnownTrials {
    /// The trial of each of `nodes`.
    pub(crate) fn trials(
        &self,
        group: &str,
        nodes: &[String],
        messages: &mut MessageTable,
    ) -> Vec<NodeTrial> {
        let trial = |node: &String| {
            let (entry, failure) = (self.of(node, group), self.failure(node, group));
            NodeTrial {
                node: node.clone(),
                tried: failure.is_none() && entry.is_some_and(|it| it.is_tried),
                doubt: entry.and_then(doubt),
                served_at: entry.and_then(|it| it.served_at),
                drill_failure: failure.map(|(_, it)| messages.add(&it.message(group, entry))),
                drilled_by: failure.map(|(driver, _)| driver.clone()),
            }
        };
        nodes.iter().map(trial).collect()
    }

    /// The learnt ports. `owner`: the node that runs the group.
    pub(crate) fn ports(&self, (index, group): (usize, &str), owner: Option<&str>) -> PortsReport {
        let Some(own) = self.of(&self.me, group) else { return PortsReport::default() };
        let addresses = self.addresses.get(index).map_or(&[][..], Vec::as_slice);
        let learnt = own.learnt.ports.iter().filter_map(|port| port.on(addresses));
        let learnt: Vec<String> = learnt.map(|port| port.to_string()).collect();
        let has_moved = owner.is_some_and(|owner| name_hash(owner) != own.learnt.owner);
        PortsReport { awaited: has_moved && !learnt.is_empty(), learnt }
    }

    /// The problems of a group's trials on `nodes`.
    pub(crate) fn problems(&self, group: &str, nodes: &[String]) -> Vec<NodeProblem> {
        let mut all = Vec::new();
        for node in nodes {
            let subject = format!("{group}/{node}");
            if let Some((_, failure)) = self.failure(node, group) {
                let what = failure.message(group, self.of(node, group));
                let problem = msg!(problem_drill, what, group);
                all.push(ProblemKind::DrillFailed.about(&subject, problem));
            }
            if let Some(lack) = self.of(node, group).and_then(|it| it.details.lack.as_ref()) {
                all.push(ProblemKind::StandbyDiffers.about(&subject, lack.message(group, node)));
            }
            let refused = self.refusals.iter().find(|it| it.group == group && it.node == *node);
            if let Some(it) = refused.filter(|it| it.count >= REFUSALS) {
                let (count, why) = (it.count, it.why.clone());
                let problem = msg!(problem_drill_refused, group, node, count, why);
                all.push(ProblemKind::DrillRefused.about(&subject, problem));
            }
        }
        all
    }
}
