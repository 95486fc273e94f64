//! Detection of resources that a reload would add to a group that runs here while another node has
//! it in another group: an address, say, that the file has moved from one group to the other.
//!
//! The core holds back whole groups whose resources run elsewhere under another name. What is added
//! to one that runs is started at once, so it is looked at here, before anything changes.
use latido_api::report::{NodeReport, Report};
use latido_config::{GroupConfig, NodeConfig, Resource, identity, resources_told};
use latido_core::io::NodeState;

/// Whose `resource` is at the moment, if another node runs it in another group than `group`: the
/// node, and its group. `ours`: the configuration in force.
pub(super) fn holder(
    resource: &Resource,
    group: &GroupConfig,
    ours: &NodeConfig,
    status: &Report,
) -> Option<(String, String)> {
    let wanted = identity(resource);
    let there = |node: &&NodeReport| !node.me && (node.is_heard() || node.state == NodeState::Seen);
    status.nodes.iter().filter(there).find_map(|node| {
        let mut groups = groups_of(node, ours).into_iter();
        let (name, _) = groups.find(|(name, resources)| {
            let here = *name == group.name;
            !here && resources.contains(&wanted) && runs(node, name, status)
        })?;
        Some((node.name.clone(), name))
    })
}

/// The groups in the file of `node`, and what they consist of: ours, and what it has told to be
/// otherwise.
fn groups_of(node: &NodeReport, ours: &NodeConfig) -> Vec<(String, Vec<String>)> {
    let ours = ours.groups.iter();
    let mut groups: Vec<(String, Vec<String>)> = ours
        .map(|group| (group.name.clone(), group.resources.iter().map(identity).collect()))
        .collect();
    for difference in &node.differences {
        let there = difference.there.as_deref();
        let Some((name, resources)) = resources_told(&difference.what, there) else { continue };
        groups.retain(|group| group.0 != name);
        groups.push((name, resources));
    }
    groups
}

/// Whether something of the group runs on `node`, as far as it is known.
fn runs(node: &NodeReport, group: &str, status: &Report) -> bool {
    let known = status.groups.iter().find(|known| known.name == group);
    match known {
        Some(known) => {
            known.owner.as_ref() == Some(&node.name) || known.may_still_run_on.contains(&node.name)
        }
        None => node.runs_besides.iter().any(|name| name == group),
    }
}
