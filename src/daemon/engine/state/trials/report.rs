//! The trials of a group in the status.
use super::board::KnownTrials;
use latido_api::problems::{NodeProblem, ProblemKind};
use latido_api::trials::{NodeTrial, PortsReport};
use latido_config::name_hash;
use latido_messages::{MessageTable, msg};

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
                served_at: entry.and_then(|it| it.served_at),
                drill_failure: failure.map(|(_, it)| messages.add(&it.message(group))),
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

    /// A problem for each of `nodes` on which the last drill has failed.
    pub(crate) fn problems(&self, group: &str, nodes: &[String]) -> Vec<NodeProblem> {
        let problem = |node: &String| {
            let what = self.failure(node, group)?.1.message(group);
            Some(
                ProblemKind::DrillFailed
                    .about(&format!("{group}/{node}"), msg!(problem_drill, what, group)),
            )
        };
        nodes.iter().filter_map(problem).collect()
    }
}
