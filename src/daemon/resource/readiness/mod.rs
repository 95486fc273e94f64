//! Readiness checks of a standby: they find what would make a group fail to start on this node.
//!
//! They change nothing. They skip anything that an earlier resource of the group may provide, such
//! as a program on the group's disk or a volume that an agent activates.
mod programs;
mod storage;
mod unit;

use latido_config::{CheckKind, GroupConfig, Resource, ResourceSpec};
use latido_driver::{EarlierResources, Inspection, Readiness};
use latido_messages::Message;

/// One reason why a resource would not start here.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Obstacle {
    /// The resource's index in its group.
    pub resource: usize,
    /// What is missing.
    pub why: Message,
}

/// Returns the obstacles to starting `group`, which is one of `all`. May block for seconds.
pub fn obstacles(group: &GroupConfig, all: &[GroupConfig], how: Inspection) -> Vec<Obstacle> {
    let mut earlier = EarlierResources::among(all);
    let mut found = Vec::new();
    for (index, resource) in group.resources.iter().enumerate() {
        let own = of_resource(resource, &earlier, how).err();
        let checks = resource.checks.iter().filter(|_| how == Inspection::Files);
        let checks = checks.filter_map(|check| match &check.kind {
            CheckKind::Exec { command, user } => {
                programs::check(command, user.as_deref(), &earlier).err()
            }
            _ => None,
        });
        found.extend(own.into_iter().chain(checks).map(|why| Obstacle { resource: index, why }));
        earlier.add(&resource.kind);
    }
    found
}

/// Why the check program of a real server cannot run. The program must not depend on any resource,
/// because standbys run it too.
pub fn server_check_obstacle(command: &[String], user: Option<&str>) -> Option<Message> {
    programs::check(command, user, &EarlierResources::default()).err()
}

/// Why a notify program cannot run.
pub fn notify_obstacle(program: &latido_config::NotifyProgram) -> Option<Message> {
    let latido_config::NotifyProgram { command, user, group, .. } = program.clone();
    let run = latido_config::RunSpec { command, user, group, ..Default::default() };
    programs::run(&run, &EarlierResources::default()).err()
}

fn of_resource(resource: &Resource, earlier: &EarlierResources, how: Inspection) -> Readiness {
    if let Some(actions) = resource.kind.facts().actions {
        let is_due = how == Inspection::Files && !earlier.opaque;
        return is_due.then(|| actions.obstacle()).flatten().map_or(Ok(()), Err);
    }
    match (&resource.kind, how) {
        (ResourceSpec::Mount(mount), _) => storage::mount(mount, earlier, how),
        (ResourceSpec::Run(run), Inspection::Files) => programs::run(run, earlier),
        (ResourceSpec::Service { .. } | ResourceSpec::Script { .. } | ResourceSpec::Ocf(_), _) => {
            programs::script(&resource.kind, earlier, how)
        }
        // The core already knows if the interface of an address is missing.
        (kind, _) => crate::kinds::of(kind).map_or(Ok(()), |it| it.readiness(kind, earlier, how)),
    }
}

#[cfg(test)]
mod tests;
