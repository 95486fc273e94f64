//! The container section of `latido check`.
use super::local_machine::{HostFinding, written};
use latido_config::NodeConfig;
use latido_resource::compose::{ComposeSurveyor, starts_containers};

/// Warns about Compose files, and about other resources that start containers.
pub(super) fn check(config: &NodeConfig, node: usize) -> Vec<HostFinding> {
    let (mut found, mut surveyor) = (Vec::new(), ComposeSurveyor::default());
    for (index, group) in config.groups.iter().enumerate().filter(|it| it.1.prefer.contains(&node))
    {
        for (place, resource) in group.resources.iter().enumerate() {
            let Some((_, word)) = written(&resource.kind) else { continue };
            let mut warn = |text: &str, fix: &str| {
                found.push(HostFinding::warning(
                    &word,
                    format!("group {}: {text}", group.name),
                    fix,
                ));
            };
            if starts_containers(resource) {
                let text = format!(
                    "{word} starts containers that Latido cannot kill; with a restart policy, \
                     they also run on a standby after its boot"
                );
                warn(&text, "use a `compose` resource instead (docs/containers.md)");
            }
            // Other users cannot reach Docker, and have their own images under Podman.
            if resource.compose().is_some() && !rustix::process::geteuid().is_root() {
                warn(&format!("{word} was not checked"), "run `latido check` as root");
                continue;
            }
            let survey = surveyor.survey(config, (index, place), false);
            for why in &survey.obstacles {
                warn(why, "until this is fixed, a takeover fails on this node");
            }
            survey.warnings.iter().for_each(|why| warn(why, "see docs/containers.md"));
        }
    }
    found
}
