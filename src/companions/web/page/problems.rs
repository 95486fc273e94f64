//! The problems reported by all nodes, and those of this companion.
use super::serving;
use crate::view::View;
use latido_api::problems::{ClusterProblem, ProblemKind, of_cluster};

/// All nodes' problems, most urgent first. A node that is cut off lists only its own.
pub(super) fn all(view: &View) -> Vec<ClusterProblem<'_>> {
    let reports = serving::reports(view).take(if view.is_cut_off() { 1 } else { usize::MAX });
    let mut all = of_cluster(&Vec::from_iter(reports.map(|(report, _)| report)));
    // Do not also report the web companion of a node that is known to be down.
    let nodes = view.status.iter().flat_map(|status| &status.nodes);
    let away: Vec<&str> =
        nodes.filter(|node| !node.me && !node.is_heard()).map(|node| &*node.name).collect();
    let own = view.problems.iter().filter(|it| !away.iter().any(|name| it.mentions(name)));
    let own = ProblemKind::Page.each("", own.cloned()).into_iter();
    all.extend(own.map(|problem| ClusterProblem { by: &view.node, shared: false, problem }));
    all
}
