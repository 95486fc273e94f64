//! The container section of `latido check`.
use super::local_machine::written;
use crate::Finding;
use latido_config::{GroupConfig, NodeConfig, Resource};
use latido_containers::compose::{ComposeSurveyor, starts_containers};
use rustix::process::geteuid;

/// What would keep a `compose` resource from starting on this node.
pub(super) fn check(config: &NodeConfig, node: usize) -> Vec<Finding> {
    let (mut found, mut surveyor) = (Vec::new(), ComposeSurveyor::default());
    for (place, group, resource) in resources(config) {
        // Only as root: other users cannot reach Docker, and have their own images under Podman.
        if group.prefer.contains(&node) && geteuid().is_root() {
            let fix = "until this is fixed, a takeover fails on this node";
            let obstacles = surveyor.survey(config, place, false).obstacles;
            found.extend(obstacles.iter().map(|why| warning(group, resource, why, fix)));
        }
    }
    found
}

/// Warns about data that would not move, and about other resources that start containers.
pub(super) fn advice(config: &NodeConfig) -> Vec<Finding> {
    let (mut found, mut surveyor) = (Vec::new(), ComposeSurveyor::default());
    for (place, group, resource) in resources(config) {
        let mut warn = |text: &str, fix: &str| found.push(warning(group, resource, text, fix));
        let name = &resource.name;
        if starts_containers(&latido_resource::commands_of(resource)) {
            let text = format!(
                "{name} starts containers that Latido cannot kill; with a restart policy, they \
                 also run on a standby after its boot"
            );
            warn(&text, "use a `compose` resource instead (docs/containers.md)");
        } else if geteuid().is_root() {
            for why in &surveyor.survey(config, place, false).warnings {
                warn(why, "see docs/containers.md");
            }
        } else if resource.compose().is_some() {
            warn(&format!("{name} was not checked"), "run `latido check` as root");
        }
    }
    found
}

/// Each resource with its group, and the indices of both.
fn resources(
    config: &NodeConfig,
) -> impl Iterator<Item = ((usize, usize), &GroupConfig, &Resource)> {
    config.groups.iter().enumerate().flat_map(|(index, group)| {
        group.resources.iter().enumerate().map(move |(place, it)| ((index, place), group, it))
    })
}

fn warning(group: &GroupConfig, resource: &Resource, text: &str, fix: &str) -> Finding {
    let word = written(&resource.kind).map(|(_, word)| word).unwrap_or_default();
    Finding::warning(&word, format!("group {}: {text}", group.name), fix)
}
