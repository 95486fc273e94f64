//! Readiness checks of a standby: they find what would make a group fail to start on this node.
//!
//! They change nothing. They skip anything that an earlier resource of the group may provide, such
//! as a program on the group's disk or a volume that an agent activates.
mod programs;
mod storage;
mod unit;

use latido_config::{GroupConfig, Question, Resource, ResourceSpec};
use latido_messages::{Message, msg};
use latido_platform::mount_table::MountTable;
use latido_platform::netlink::NetlinkSocket;
use std::path::{Path, PathBuf};
pub(crate) use storage::{has_module, is_installed};

/// Maximum number of symlinks followed in one path.
const LINKS_MAX: usize = 16;

/// The method used to find obstacles.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Inspection {
    /// Only reads files, which is cheap enough to repeat every few seconds.
    Files,
    /// Runs programs: the agent itself, `systemctl`, `drbdadm`, `findfs`, `modprobe`.
    Programs,
}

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
        let checks = checks.filter_map(|check| match &check.question {
            Question::Exec { command, user } => {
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

/// Whether a path is on storage that one of the `earlier` resources or any group's mount provides.
pub(super) fn group_provides(earlier: &[Resource], all: &[GroupConfig], path: &Path) -> bool {
    let mut resources = EarlierResources::among(all);
    earlier.iter().for_each(|resource| resources.add(&resource.kind));
    resources.may_bring(path)
}

fn of_resource(resource: &Resource, earlier: &EarlierResources, how: Inspection) -> Readiness {
    match (&resource.kind, how) {
        (ResourceSpec::Mount(mount), _) => storage::mount(mount, earlier, how),
        // For a volume, check only the software; its keeper process reports everything else.
        (ResourceSpec::Drbd(name), Inspection::Programs) if earlier.has_volume(name) => {
            crate::volume::missing_software().map_or(Ok(()), Err)
        }
        (ResourceSpec::Drbd(name), _) => storage::drbd(name, how),
        (ResourceSpec::Run(run), Inspection::Files) => programs::run(run, earlier),
        (ResourceSpec::Route(route), Inspection::Files) => {
            route.dev.as_deref().filter(|_| !earlier.opaque).map_or(Ok(()), interface)
        }
        (ResourceSpec::Service { .. } | ResourceSpec::Script { .. } | ResourceSpec::Ocf(_), _) => {
            programs::script(&resource.kind, earlier, how)
        }
        // See `compose::ComposeSurveyor`.
        (ResourceSpec::Compose(_), _) => Ok(()),
        // The core already knows if the interface of an address is missing.
        (
            ResourceSpec::Address(_)
            | ResourceSpec::Source(_)
            | ResourceSpec::Run(_)
            | ResourceSpec::Ipvs(_)
            | ResourceSpec::Route(_),
            _,
        ) => Ok(()),
    }
}

/// The result of a readiness check. The error is the resource's first obstacle.
type Readiness = Result<(), Message>;

fn interface(name: &str) -> Readiness {
    match NetlinkSocket::open().map(|mut socket| socket.link(name)) {
        Ok(Ok(None)) => Err(msg!(address_no_interface, name)),
        _ => Ok(()),
    }
}

/// What the earlier resources of a group may provide once they have started.
#[derive(Default)]
struct EarlierResources {
    /// The directories of all groups' mounts.
    mounts: Vec<PathBuf>,
    /// Paths in the arguments of scripts and agents, which may be mount points of `Filesystem`.
    named: Vec<PathBuf>,
    /// An earlier resource can make a device or an interface appear.
    opaque: bool,
    /// An earlier resource is a mount.
    mounted: bool,
}

impl EarlierResources {
    fn among(groups: &[GroupConfig]) -> EarlierResources {
        let table = MountTable::read().unwrap_or_default();
        let resources = groups.iter().flat_map(|group| &group.resources);
        let mounts = resources.filter_map(|resource| match &resource.kind {
            ResourceSpec::Mount(mount) => Some(table.name(&mount.directory)),
            _ => None,
        });
        EarlierResources { mounts: mounts.collect(), ..EarlierResources::default() }
    }

    fn add(&mut self, kind: &ResourceSpec) {
        let mut name = |word: &str| {
            let is_path = word.starts_with('/') && word != "/";
            self.named.extend(is_path.then(|| PathBuf::from(word)));
        };
        match kind {
            ResourceSpec::Address(_)
            | ResourceSpec::Route(_)
            | ResourceSpec::Source(_)
            | ResourceSpec::Ipvs(_) => return,
            ResourceSpec::Mount(_) => return self.mounted = true,
            ResourceSpec::Script { args, .. } => args.iter().for_each(|word| name(word)),
            ResourceSpec::Ocf(ocf) => ocf.params.iter().for_each(|(_, word)| name(word)),
            ResourceSpec::Run(run) => run.command.iter().skip(1).for_each(|word| name(word)),
            ResourceSpec::Service { name: unit, .. } => {
                // systemd.mount(5): `srv-data.mount` is /srv/data.
                let path = unit.strip_suffix(".mount").map(|path| path.replace('-', "/"));
                path.iter().for_each(|path| name(&format!("/{}", path.replace("\\x2d", "-"))));
            }
            ResourceSpec::Drbd(_) | ResourceSpec::Compose(_) => {}
        }
        self.opaque = true;
    }

    fn has_volume(&self, name: &str) -> bool {
        self.mounts.contains(&Path::new(latido_config::VOLUMES_RUN_DIR).join(name))
    }

    /// Whether a file that is missing now may be there when it is needed.
    fn may_bring(&self, path: &Path) -> bool {
        let is_below =
            |path: &Path| self.mounts.iter().chain(&self.named).any(|dir| path.starts_with(dir));
        is_below(path) || is_below(&resolved(path))
    }

    /// Whether a program cannot be checked yet, because its disk may not be mounted here.
    fn hides(&self, program: &Path) -> bool {
        self.may_bring(program) && !program.exists()
    }
}

/// Resolves symlinks, even if the last component or a link's target does not exist.
pub(super) fn resolved(path: &Path) -> PathBuf {
    let mut path = path.to_owned();
    for _ in 0..LINKS_MAX {
        let Some(there) = path.ancestors().find(|part| part.symlink_metadata().is_ok()) else {
            break;
        };
        let rest = path.strip_prefix(there).unwrap_or(&path);
        if let Ok(real) = there.canonicalize() {
            return real.join(rest);
        }
        let Ok(target) = there.read_link() else { break };
        path = there.with_file_name("").join(target).join(rest);
    }
    path
}

#[cfg(test)]
mod tests;
