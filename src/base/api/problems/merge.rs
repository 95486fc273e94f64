//! The problems of all nodes together, without duplicates.
use super::{NodeProblem, ProblemKind, ProblemScope, of_node, peers};
use crate::report::Report;
use latido_messages::msg;

/// A problem that one or more nodes report.
#[derive(Clone, Debug)]
pub struct ClusterProblem<'a> {
    /// The first node that reports it.
    pub by: &'a str,
    /// Whether another node reports it too.
    pub shared: bool,
    /// The problem as the first node sees it.
    pub problem: NodeProblem,
}

/// The listed problems in the nodes' reports. The first report is that of the node that shows them.
/// A node is not called dead if it is that one, or if another node hears it.
pub fn of_cluster<'a>(reports: &[&'a Report]) -> Vec<ClusterProblem<'a>> {
    let runs = |node: &str| {
        let hears = |report: &&Report| {
            report.nodes.iter().any(|it| it.name == node && !it.me && it.is_heard())
        };
        reports.first().is_some_and(|it| it.node == node) || reports.iter().any(hears)
    };
    let mut reports = reports.to_vec();
    // A node whose clients are without service comes first.
    reports.sort_by_key(|report| {
        let mut own = report.groups.iter().filter(|it| it.owner.as_ref() == Some(&report.node));
        report.blocking.is_empty() && !own.any(|group| group.health.is_outage())
    });
    let mut all: Vec<ClusterProblem> = Vec::new();
    for report in reports {
        for mut problem in of_node(report).into_iter().filter(NodeProblem::is_listed) {
            if problem.kind == ProblemKind::NodeSilent && runs(&problem.subject) {
                let text = msg!(problem_node_unheard, node = report.node, peer = problem.subject);
                problem = ProblemKind::LinkBroken
                    .about(&peers::pair(&report.node, &problem.subject), text);
            }
            let is_same = |known: &&mut ClusterProblem| {
                let NodeProblem { kind, subject, message, .. } = &known.problem;
                let is_one = kind.policy().scope == ProblemScope::OfCluster
                    && (*kind, subject) == (problem.kind, &problem.subject);
                known.by != report.node && (is_one || *message == problem.message)
            };
            match all.iter_mut().find(is_same) {
                Some(known) => known.shared = true,
                None => all.push(ClusterProblem { by: &report.node, shared: false, problem }),
            }
        }
    }
    all
}
