//! Problems that need attention: the sentences at the top of `latido status`. Each has a kind, and
//! the table in `kinds` says what follows from that.
mod groups;
mod kinds;
mod local_node;
mod merge;
mod peers;
mod relayed;
mod rows;
#[cfg(test)]
mod tests;

pub use groups::{group_problem_message, takeover_obstacles};
pub use kinds::{
    ProblemEvidence, ProblemKind, ProblemNotice, ProblemPolicy, ProblemScope, ProblemSeverity,
};
pub use merge::{ClusterProblem, of_cluster};
pub use relayed::{relay, with_relayed};
pub use rows::{NodeProblem, ProblemRow, ProblemState, complete, of_node};

use crate::report::{NodeReport, Report};
use crate::volumes::{VolumeState, volumes_of};
use crate::{config_differences, own_links};
use latido_messages::{Message, msg};

/// [`problem_messages`] in English.
pub fn problems(report: &Report) -> Vec<String> {
    problem_messages(report).into_iter().map(String::from).collect()
}

/// Returns the problems that need attention, most urgent first, each with its fix. A node that is
/// cut off reports only its isolation and its local problems.
pub fn problem_messages(report: &Report) -> Vec<Message> {
    of_node(report).into_iter().filter(NodeProblem::is_listed).map(|it| it.message).collect()
}

/// The problems that follow from a report's fields, without those that only the engine knows.
fn derive(report: &Report) -> Vec<NodeProblem> {
    use ProblemKind as Kind;
    let text = |field: &String| report.messages.get(field);
    let sentence = |field: &String| full_sentence(text(field));
    let mut all = local_node::problems(report);
    all.extend(Kind::Isolated.each("", own_links::problem(report)));
    all.extend(Kind::Watchdog.each("", super::watchdog::problems(report)));
    for group in &report.groups {
        all.extend(Kind::Outage.each(&group.name, super::health::problem(group, report)));
        all.extend(groups::problem(group, report));
        all.extend(groups::not_ready(group, report));
        all.extend(super::resources::problems(group, report));
        all.extend(Kind::FileCopy.each(&group.name, super::copies::problems(group, report)));
        all.extend(
            Kind::HeldBack.each(&group.name, super::guards::held_back_problem(group, report)),
        );
    }
    all.extend(
        Kind::Balance.each("", report.balance.iter().flat_map(|it| &it.problems).map(sentence)),
    );
    for sync in &report.syncs {
        all.extend(Kind::Sync.each(&sync.group, sync.problems.iter().map(text)));
    }
    all.extend(Kind::Uplink.each("", report.uplinks.iter().flat_map(|it| &it.problems).map(text)));
    all.extend(Kind::Watch.each("", report.watches.iter().flat_map(|it| it.problems())));
    all.extend(Kind::AddressConflict.each("", super::address_conflicts::problems(report)));
    for volume in volumes_of(report) {
        // The reason for a missing copy comes first.
        let mut problems = volume.problems.iter().map(sentence);
        let missing = problems.by_ref().take(usize::from(volume.state == VolumeState::OneCopy));
        all.extend(Kind::VolumeOneCopy.each(&volume.name, missing));
        all.extend(Kind::Volume.each(&volume.name, problems));
    }
    if !report.cut_off {
        all.extend(cluster_problems(report));
        all.extend(peers::problems(report));
        all.extend(Kind::References.each("", super::guards::reference_problem(report)));
        all.extend(Kind::LinkDown.each("", own_links::problems(report)));
    }
    all.extend(peers::standby_problems(report));
    all
}

/// Returns the problems that prevent the nodes from working together.
fn cluster_problems(report: &Report) -> Vec<NodeProblem> {
    use ProblemKind::{ConfigDiffers, GroupNotShared, Stranger, Unsafe};
    let sentence = |field: &String| full_sentence(report.messages.get(field));
    let mut all = Vec::new();
    for group in &report.groups {
        all.extend(ConfigDiffers.each(&group.name, config_differences::waits(group)));
    }
    for node in &report.nodes {
        let problems = config_differences::problems(node, report);
        if report.groups.iter().any(|group| config_differences::lacks(node, &group.name)) {
            all.push(GroupNotShared.about("", Message::join(&problems, " ")));
        }
        all.extend(ConfigDiffers.each(&peers::pair(&report.node, &node.name), problems));
    }
    let missing =
        |node: &NodeReport| !node.me && (!node.is_accounted_for() || node.refused.is_some());
    if report.copied || report.nodes.iter().chain(&report.witnesses).any(missing) {
        all.extend(Stranger.each("", report.stranger.iter().map(sentence)));
    }
    all.extend(Unsafe.each("", report.quorum.urgent.iter().map(sentence)));
    all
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
