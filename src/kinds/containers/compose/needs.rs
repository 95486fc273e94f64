//! The needs of a Compose file besides its images. `compose config` accepts a file without looking
//! for any of them, and only `compose up` fails.
use super::project::{ComposeProject, ComposeService};
use super::tools::{ContainerTools, entries, items, text};
use latido_config::{ContainerEngine, GroupConfig, Resource, ResourceSpec};
use latido_driver::group_provides;
use latido_messages::{Message, ids, msg};
use serde_json::Value;
use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::net::{IpAddr, UdpSocket};
use std::path::PathBuf;

/// The first release of Docker that omits an image's `ContainerConfig`. Compose 1 reads that
/// whenever it recreates a container: docker/compose#11742.
const DOCKER_WITHOUT_COMPOSE_1: u32 = 26;

/// Something that must exist before `compose up`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ComposeNeed {
    /// An external `network` or `volume`, and its name.
    Object(&'static str, String),
    Device(PathBuf),
    /// The address on which a port is published.
    Address(IpAddr),
}

/// The needs of a project's active services.
pub(super) fn needs(project: &ComposeProject) -> BTreeSet<ComposeNeed> {
    let mut all = objects(project, true);
    for service in &project.services {
        all.extend(items(&service.settings["devices"]).filter_map(device).map(ComposeNeed::Device));
        all.extend(
            items(&service.settings["ports"]).filter_map(host_address).map(ComposeNeed::Address),
        );
    }
    all
}

/// The `external` networks and volumes of a project, or those that its start creates.
pub(super) fn objects(project: &ComposeProject, external: bool) -> BTreeSet<ComposeNeed> {
    let is_joined = |key: &str| project.services.iter().any(|it| joins(it, key));
    let networks = entries(&project.networks).filter(|(key, _)| is_joined(key));
    let volumes = entries(&project.volumes).map(|it| ("volume", it));
    let object = |(kind, (key, settings)): (&'static str, (&String, &Value))| {
        let mark = &settings["external"];
        let given = settings["name"].as_str().or(mark["name"].as_str()).map(str::to_owned);
        let usual = if external { key.clone() } else { format!("{}_{key}", project.name) };
        (external == (mark == "true" || mark.is_object()))
            .then(|| ComposeNeed::Object(kind, given.unwrap_or(usual)))
    };
    let mut all: BTreeSet<_> =
        networks.map(|it| ("network", it)).chain(volumes).filter_map(object).collect();
    // Compose 1 does not print the default network.
    if !external && project.networks["default"].is_null() && is_joined("default") {
        all.insert(ComposeNeed::Object("network", format!("{}_default", project.name)));
    }
    all
}

fn joins(service: &ComposeService, network: &str) -> bool {
    match &service.settings["networks"] {
        Value::Object(all) => all.contains_key(network),
        Value::Array(all) => all.iter().any(|it| it == network),
        _ => network == "default" && service.settings["network_mode"].is_null(),
    }
}

/// The machine's path of a device, in either syntax. A name such as `vendor.com/gpu=all` has none.
fn device(entry: &Value) -> Option<PathBuf> {
    let source = entry["source"].as_str().or_else(|| text(entry).split(':').next())?;
    source.starts_with('/').then(|| source.into())
}

/// The address of a published port, in either syntax; `None` for all addresses.
pub(super) fn host_address(port: &Value) -> Option<IpAddr> {
    let written = port["host_ip"].as_str().or_else(|| text(port).rsplitn(3, ':').nth(2))?;
    written.trim_matches(['[', ']']).parse().ok().filter(|it: &IpAddr| !it.is_unspecified())
}

/// A `compose` resource among the others.
pub(super) struct ComposePlace<'a> {
    pub(super) group: &'a GroupConfig,
    /// Its index in the group.
    pub(super) index: usize,
    pub(super) all: &'a [GroupConfig],
    /// What the earlier Compose files of its group create.
    pub(super) created: BTreeSet<ComposeNeed>,
}

impl ComposePlace<'_> {
    /// Whether another resource may provide `need` in time, so that a standby cannot look for it.
    pub(super) fn may_provide(&self, need: &ComposeNeed) -> bool {
        let earlier = &self.group.resources[..self.index];
        let runs_program = earlier.iter().any(|it| {
            use ResourceSpec::{Ocf, Run, Script, Service};
            matches!(it.kind, Service { .. } | Script { .. } | Ocf(_) | Run(_))
        });
        match need {
            ComposeNeed::Address(address) if self.later_place(*address).is_some() => false,
            ComposeNeed::Address(address) => {
                let mut resources = self.all.iter().flat_map(|group| &group.resources);
                runs_program || resources.any(|it| is_address(it, *address))
            }
            ComposeNeed::Device(path) => {
                let has_drbd = earlier.iter().any(|it| matches!(it.kind, ResourceSpec::Drbd(_)));
                runs_program
                    || has_drbd && path.to_string_lossy().starts_with("/dev/drbd")
                    || group_provides(earlier, self.all, path)
            }
            ComposeNeed::Object(..) => runs_program || self.created.contains(need),
        }
    }

    /// The index of an address that the group adds only after this resource.
    fn later_place(&self, address: IpAddr) -> Option<usize> {
        let place = self.group.resources.iter().position(|it| is_address(it, address));
        place.filter(|place| *place > self.index)
    }

    /// The obstacle if a port is published on such an address. The owner has it now, but would not
    /// at the next start.
    pub(super) fn wrong_order(&self, address: IpAddr) -> Option<Message> {
        let mut names = Vec::from_iter(self.group.resources.iter().map(|it| it.name.as_str()));
        names[self.index..=self.later_place(address)?].rotate_right(1);
        Some(msg!(compose_address_late, address, order = names.join(", ")))
    }

    /// The obstacles for the needs of `project`.
    pub(super) fn obstacles(
        &self,
        tools: &ContainerTools,
        project: &ComposeProject,
    ) -> Vec<Message> {
        let obstacle = |need: &ComposeNeed| match need {
            ComposeNeed::Address(address) if binds_any_address(*address) => None,
            ComposeNeed::Address(address) => {
                self.wrong_order(*address).or_else(|| lack(tools, need))
            }
            _ => lack(tools, need),
        };
        needs(project).iter().filter(|it| !self.may_provide(it)).filter_map(obstacle).collect()
    }
}

fn is_address(resource: &Resource, address: IpAddr) -> bool {
    resource.address().is_some_and(|it| it.address == address)
}

/// Whether `ip_nonlocal_bind` is set for this address's family: ip(7).
fn binds_any_address(address: IpAddr) -> bool {
    let family = if address.is_ipv4() { "ipv4" } else { "ipv6" };
    let setting = std::fs::read_to_string(format!("/proc/sys/net/{family}/ip_nonlocal_bind"));
    setting.is_ok_and(|it| it.trim() == "1")
}

/// The obstacle if the machine lacks `need` now. The container engine must be known to work.
pub(super) fn lack(tools: &ContainerTools, need: &ComposeNeed) -> Option<Message> {
    match need {
        ComposeNeed::Object(kind, name) => {
            let why = tools.run(&[kind, "inspect", "--", name]).err()?;
            let missing = msg!(compose_no_object, kind, name, engine = tools.engine.word());
            Some(if why.is(ids::compose_tool_failed) { missing } else { why })
        }
        ComposeNeed::Device(device) => (!device.exists()).then(|| msg!(compose_no_device, device)),
        ComposeNeed::Address(address) => {
            let error = UdpSocket::bind((*address, 0)).err()?;
            (error.kind() == ErrorKind::AddrNotAvailable).then(|| msg!(compose_no_address, address))
        }
    }
}

/// The obstacle if this Compose cannot recreate a container under this Docker.
pub(super) fn outdated_compose(
    tools: &ContainerTools,
    project: &ComposeProject,
) -> Option<Message> {
    if !project.is_old || tools.engine != ContainerEngine::Docker {
        return None;
    }
    let docker = tools.run(&["version", "--format", "{{.Server.Version}}"]).ok()?;
    version_conflict(&docker, || tools.compose(&project.file, &["version", "--short"]).ok())
}

/// Compares the printed versions. Compose is asked only if necessary, because it is slow to start.
pub(super) fn version_conflict(
    docker: &str,
    compose: impl FnOnce() -> Option<String>,
) -> Option<Message> {
    let major = |it: &str| it.trim().trim_start_matches('v').split('.').next()?.parse::<u32>().ok();
    let docker = major(docker).filter(|it| *it >= DOCKER_WITHOUT_COMPOSE_1)?;
    (major(&compose()?)? == 1).then(|| msg!(compose_too_old, docker))
}
