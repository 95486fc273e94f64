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
    for report in &reports {
        for mut problem in of_node(report).into_iter().filter(NodeProblem::is_listed) {
            if problem.kind == ProblemKind::NodeSilent && runs(&problem.subject) {
                let text = msg!(problem_node_unheard, node = report.node, peer = problem.subject);
                problem = ProblemKind::LinkBroken
                    .about(&peers::pair(&report.node, &problem.subject), text);
            }
            if follows_from_cable(&problem, report, &reports) {
                continue;
            }
            let is_same = |known: &&mut ClusterProblem| {
                let NodeProblem { kind, subject, message, .. } = &known.problem;
                let is_one = kind.policy().scope == ProblemScope::OfCluster
                    && (*kind, subject) == (problem.kind, &problem.subject);
                match known.by == report.node {
                    // Each file that is kept there has a problem of its own.
                    true => (*kind, problem.kind) == (ProblemKind::StateDir, ProblemKind::StateDir),
                    false => is_one || *message == problem.message,
                }
            };
            match all.iter_mut().find(is_same) {
                Some(known) => known.shared |= known.by != report.node,
                None => all.push(ClusterProblem { by: &report.node, shared: false, problem }),
            }
        }
    }
    let is_pair = reports.first().is_some_and(|it| it.nodes.len() == 2);
    only_causes(all, is_pair)
}

/// Whether a link's problem only repeats that a cable is out, which its node says itself.
fn follows_from_cable(problem: &NodeProblem, by: &Report, reports: &[&Report]) -> bool {
    match (problem.kind, problem.subject.split_once('/')) {
        (ProblemKind::LinkBroken, Some((ends, link))) => {
            // The nodes' links are matched by position.
            let place = by.links.iter().position(|it| it.name == link);
            let mut ends = reports.iter().filter(|it| ends.split(' ').any(|end| end == it.node));
            ends.any(|end| place.and_then(|at| end.links.get(at)).is_some_and(|it| !it.up))
        }
        (ProblemKind::LinkDown, _) => {
            let link = problem.message.part("link").unwrap_or_default();
            let unable = of_node(by).into_iter().filter(|it| it.kind == ProblemKind::Unable);
            let mut cards = unable.filter_map(|it| it.message.part("why")?.part("interface"));
            cards.any(|card| link.split(' ').any(|word| word == card.as_str()))
        }
        _ => false,
    }
}

/// Leaves out the problems that only repeat what another one says about a group's standby.
pub(super) fn only_causes(
    mut all: Vec<ClusterProblem<'_>>,
    is_pair: bool,
) -> Vec<ClusterProblem<'_>> {
    use ProblemKind::{DrillFailed, GroupFailed, NoStandby, NotReady, StandbyDiffers, Unable};
    let known =
        Vec::from_iter(all.iter().map(|it| (it.by, it.problem.kind, it.problem.subject.clone())));
    all.retain(|ClusterProblem { by, problem, .. }| {
        !known.iter().any(|(other, kind, subject)| {
            let (group, node) = match kind {
                DrillFailed | StandbyDiffers => subject.rsplit_once('/').unwrap_or_default(),
                _ => (subject.as_str(), *other),
            };
            group == problem.subject
                && match (problem.kind, kind) {
                    (GroupFailed, DrillFailed) => node == *by,
                    // With several standbys, it is news that none is left.
                    (NoStandby, DrillFailed | StandbyDiffers | GroupFailed | NotReady | Unable) => {
                        is_pair && node != *by
                    }
                    _ => false,
                }
        })
    });
    all
}
