//! Detection of resources that a reload would add to a local group while a peer runs them in
//! another group, such as an address that was moved between groups.
//!
//! The core only holds back whole groups. A resource added to a running group starts at once, so it
//! must be checked before the reload.
use latido_api::report::{NodeReport, Report};
use latido_config::{GroupConfig, NodeConfig, Resource, reported_resources, shown_identity};
use latido_core::io::NodeState;

/// The peer and group that run `resource`, unless that is `group`. `ours` is the active
/// configuration.
pub(crate) fn holder(
    resource: &Resource,
    group: &GroupConfig,
    ours: &NodeConfig,
    status: &Report,
) -> Option<(String, String)> {
    let wanted = shown_identity(resource);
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

/// The groups and resources in a peer's configuration: ours, with its reported differences.
fn groups_of(node: &NodeReport, ours: &NodeConfig) -> Vec<(String, Vec<String>)> {
    let ours = ours.groups.iter();
    let mut groups: Vec<(String, Vec<String>)> = ours
        .map(|group| (group.name.clone(), group.resources.iter().map(shown_identity).collect()))
        .collect();
    for difference in &node.differences {
        let there = difference.there.as_deref();
        let Some((name, resources)) = reported_resources(&difference.what, there) else { continue };
        groups.retain(|group| group.0 != name);
        groups.push((name, resources));
    }
    groups
}

/// Whether any part of the group may be running on `node`.
fn runs(node: &NodeReport, group: &str, status: &Report) -> bool {
    let known = status.groups.iter().find(|known| known.name == group);
    match known {
        Some(known) => {
            known.owner.as_ref() == Some(&node.name) || known.may_still_run_on.contains(&node.name)
        }
        None => node.runs_besides.iter().any(|name| name == group),
    }
}
