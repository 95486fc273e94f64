//! Problems that need attention: the sentences at the top of `latido status`.
mod groups;
mod local_node;
mod peers;
#[cfg(test)]
mod tests;

use crate::report::{GroupReport, NodeReport, Report};
use crate::{config_differences, own_links};
pub use groups::{group_problem_message, takeover_obstacles};
use latido_core::io::Phase;
use latido_messages::{Message, msg};

/// [`problem_messages`] in English.
pub fn problems(report: &Report) -> Vec<String> {
    problem_messages(report).into_iter().map(String::from).collect()
}

/// [`group_problem_message`] in English.
pub fn group_problem(group: &GroupReport, report: &Report) -> Option<String> {
    group_problem_message(group, report).map(String::from)
}

/// Returns the problems that need attention, most urgent first, each with its fix. A node that is
/// cut off reports only its isolation and its local problems.
pub fn problem_messages(report: &Report) -> Vec<Message> {
    let sentence = |field: &String| full_sentence(report.messages.get(field));
    let group_problem = |group| group_problem_message(group, report);
    let mut problems: Vec<Message> = report.blocking.iter().map(sentence).collect();
    problems.extend(own_links::problem(report));
    problems.extend(super::health::problems(report));
    problems.extend(local_node::daemon_problems(report));
    problems.extend(super::watchdog::problems(report));
    let unfit = report.unfit.iter().map(|why| report.messages.get(why));
    problems.extend(unfit.map(|why| msg!(problem_unfit, node = report.node, why)));
    let urgent = |group: &&GroupReport| {
        group.state == Phase::Blocked || group.failed_here || !group.may_still_run_on.is_empty()
    };
    let (urgent, later): (Vec<_>, Vec<_>) = report.groups.iter().partition(urgent);
    problems.extend(urgent.into_iter().filter_map(group_problem));
    for group in &report.groups {
        problems.extend(super::resources::problems(group, report));
    }
    problems.extend(report.balance.iter().flat_map(|it| &it.problems).map(sentence));
    problems.extend(local_node::condition_problems(report));
    problems.extend(super::file_problems(report));
    problems.extend(super::companions::problems(report));
    if !report.cut_off {
        // List cluster problems early: they may explain why a group runs nowhere.
        problems.extend(cluster_problems(report));
    }
    problems.extend(super::guards::problems(report));
    problems.extend(super::address_conflicts::problems(report));
    problems.extend(later.into_iter().filter_map(group_problem));
    if !report.cut_off {
        problems.extend(peers::problems(report));
        problems.extend(own_links::problems(report));
    }
    problems.extend(crate::volumes::volumes_of(report).flat_map(|it| &it.problems).map(sentence));
    problems.extend(report.groups.iter().filter_map(|group| groups::not_ready(group, report)));
    problems.extend(peers::standby_problems(report));
    problems.extend(report.defects.iter().map(sentence));
    let rest = report.log_trouble.iter().chain(&report.realtime.warnings);
    problems.extend(rest.map(|field| report.messages.get(field)));
    problems
}

/// Returns the problems that prevent the nodes from working together.
fn cluster_problems(report: &Report) -> Vec<Message> {
    let sentence = |field: &String| full_sentence(report.messages.get(field));
    let mut problems: Vec<_> = report.groups.iter().filter_map(config_differences::waits).collect();
    for node in &report.nodes {
        problems.extend(config_differences::problems(node, report));
    }
    let missing =
        |node: &NodeReport| !node.me && (!node.is_accounted_for() || node.refused.is_some());
    if report.copied || report.nodes.iter().chain(&report.witnesses).any(missing) {
        problems.extend(report.stranger.iter().map(sentence));
    }
    problems.extend(report.quorum.urgent.iter().map(sentence));
    problems
}

fn full_sentence(text: Message) -> Message {
    if text.ends_with(['.', '?']) { text } else { msg!(problem_sentence, text) }
}

/// The number of reachable voters, and of all voters.
fn votes(report: &Report) -> (usize, usize) {
    let all = || report.nodes.iter().chain(&report.witnesses);
    let votes = |node: &&NodeReport| node.me || node.is_heard();
    (all().filter(votes).count(), all().count())
}
