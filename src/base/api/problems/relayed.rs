//! The problems that only a peer can see. Its web companion passes them to ours, and that to the
//! engine, so that `latido status` lists them as the page does.
use super::merge::{ClusterProblem, only_causes};
use super::{NodeProblem, ProblemRow, ProblemScope, of_node};
use crate::report::Report;
use crate::{ControlRequest, Order};
use latido_messages::msg;

/// The request that replaces what the engine knows of this peer's problems.
pub fn relay(node: &str, status: Option<&Report>) -> ControlRequest {
    let mut request = ControlRequest::of(Order::PeerProblems);
    request.node = Some(node.to_owned());
    // Each node judges the cluster's problems itself, and sooner.
    let is_own =
        |it: &NodeProblem| it.is_listed() && it.kind.policy().scope == ProblemScope::OfNode;
    for problem in status.into_iter().flat_map(of_node).filter(is_own) {
        request.problems.push(ProblemRow::of(problem, &mut request.messages));
    }
    request.fitted()
}

/// A node's listed problems, and those that the peers which it hears have besides. Each of those
/// names its node.
pub fn with_relayed(report: &Report) -> Vec<NodeProblem> {
    let own = Vec::from_iter(of_node(report).into_iter().filter(NodeProblem::is_listed));
    let of = |by, problem| ClusterProblem { by, shared: false, problem };
    let mut all = Vec::from_iter(own.iter().map(|it| of(&report.node, it.clone())));
    for peer in report.nodes.iter().filter(|it| it.is_heard() && !report.cut_off) {
        for mut problem in peer.problem_rows.iter().map(|row| row.problem(&report.messages)) {
            if own.iter().any(|it| it.message == problem.message) {
                continue;
            }
            if !problem.message.mentions(&peer.name) {
                problem.message =
                    msg!(status_peer_problem, node = peer.name, text = problem.message);
            }
            all.push(of(&peer.name, problem));
        }
    }
    all.sort_by_key(|it| it.problem.kind);
    only_causes(all, report.nodes.len() == 2).into_iter().map(|it| it.problem).collect()
}
