//! The terms of a standby's readiness checks, and what earlier resources of a group may provide.
use latido_config::{Footprint, GroupConfig, Resource, ResourceSpec};
use latido_messages::Message;
use latido_platform::mount_table::MountTable;
use std::path::{Path, PathBuf};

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

/// The result of a readiness check. The error is the resource's first obstacle.
pub type Readiness = Result<(), Message>;

/// Whether a path is on storage that one of the `earlier` resources or any group's mount provides.
pub fn group_provides(earlier: &[Resource], all: &[GroupConfig], path: &Path) -> bool {
    let mut resources = EarlierResources::among(all);
    earlier.iter().for_each(|resource| resources.add(&resource.kind));
    resources.may_bring(path)
}

/// What the earlier resources of a group may provide once they have started.
#[derive(Default)]
pub struct EarlierResources {
    /// The directories of all groups' mounts.
    pub mounts: Vec<PathBuf>,
    /// Paths in the arguments of scripts and agents, which may be mount points of `Filesystem`.
    named: Vec<PathBuf>,
    /// An earlier resource can make a device or an interface appear.
    pub opaque: bool,
    /// An earlier resource is a mount.
    pub mounted: bool,
}

impl EarlierResources {
    /// Before the first resource of one of these groups.
    pub fn among(groups: &[GroupConfig]) -> EarlierResources {
        let table = MountTable::read().unwrap_or_default();
        let resources = groups.iter().flat_map(|group| &group.resources);
        let mounts = resources.filter_map(|resource| match &resource.kind {
            ResourceSpec::Mount(mount) => Some(table.name(&mount.directory)),
            _ => None,
        });
        EarlierResources { mounts: mounts.collect(), ..EarlierResources::default() }
    }

    /// Adds the next resource.
    pub fn add(&mut self, kind: &ResourceSpec) {
        let mut name = |word: &str| {
            let is_path = word.starts_with('/') && word != "/";
            self.named.extend(is_path.then(|| PathBuf::from(word)));
        };
        let footprint = kind.facts().footprint;
        match kind {
            _ if footprint == Footprint::Network => return,
            _ if footprint == Footprint::FileSystem => return self.mounted = true,
            ResourceSpec::Script { args, .. } => args.iter().for_each(|word| name(word)),
            ResourceSpec::Ocf(ocf) => ocf.params.iter().for_each(|(_, word)| name(word)),
            ResourceSpec::Run(run) => run.command.iter().skip(1).for_each(|word| name(word)),
            ResourceSpec::Service { name: unit, .. } => {
                // systemd.mount(5): `srv-data.mount` is /srv/data.
                let path = unit.strip_suffix(".mount").map(|path| path.replace('-', "/"));
                path.iter().for_each(|path| name(&format!("/{}", path.replace("\\x2d", "-"))));
            }
            _ => {}
        }
        self.opaque = true;
    }

    /// Whether a group mounts the volume `name`.
    pub fn has_volume(&self, name: &str) -> bool {
        self.mounts.contains(&Path::new(latido_config::VOLUMES_RUN_DIR).join(name))
    }

    /// Whether a file that is missing now may be there when it is needed.
    pub fn may_bring(&self, path: &Path) -> bool {
        let is_below =
            |path: &Path| self.mounts.iter().chain(&self.named).any(|dir| path.starts_with(dir));
        is_below(path) || is_below(&resolved(path))
    }

    /// Whether a program cannot be checked yet, because its disk may not be mounted here.
    pub fn hides(&self, program: &Path) -> bool {
        self.may_bring(program) && !program.exists()
    }
}

/// Resolves symlinks, even if the last component or a link's target does not exist.
pub fn resolved(path: &Path) -> PathBuf {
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
