//! The names of resources.
use super::format_prefixed;
use crate::{AddressConfig, IpvsPart, Redacted, Resource, ResourceSpec};

/// The display name of a resource, which may replace a script.
pub(crate) fn shown_name(kind: &ResourceSpec, replaces: Option<&str>) -> String {
    match (replaces, kind) {
        (Some(script), _) => Redacted::script(script).into(),
        (None, ResourceSpec::Script { .. }) => Redacted::script(&resource_name(kind)).into(),
        (None, _) => resource_name(kind),
    }
}

/// Numbers the resources whose names differ only in what is hidden, so that commands can name each.
pub(super) fn number_namesakes(resources: &mut [Resource]) {
    for index in (1..resources.len()).rev() {
        let (earlier, [resource, ..]) = resources.split_at_mut(index) else { continue };
        let namesakes = earlier.iter().filter(|other| other.name == resource.name).count();
        if namesakes > 0 && resource.name != resource.full_name() {
            resource.name += &format!("#{}", namesakes + 1);
        }
    }
}

/// The name of a resource, with all arguments of a script.
pub fn resource_name(kind: &ResourceSpec) -> String {
    match kind {
        ResourceSpec::Address(AddressConfig { address, prefix, .. }) => {
            format_prefixed(*address, *prefix)
        }
        ResourceSpec::Service { name, .. } => name.clone(),
        ResourceSpec::Script { script, args, .. } => {
            let mut name = script.display().to_string();
            for arg in args {
                name.push_str("::");
                name.push_str(arg);
            }
            name
        }
        ResourceSpec::Compose(compose) => compose.name(),
        ResourceSpec::Run(run) => run.name(),
        ResourceSpec::Ocf(ocf) => ocf.title(),
        ResourceSpec::Mount(mount) => mount.directory.display().to_string(),
        ResourceSpec::Drbd(name) => format!("drbd {name}"),
        ResourceSpec::Route(route) => format!("route {}", route.text()),
        ResourceSpec::Source(address) => format!("source {address}"),
        ResourceSpec::Ipvs(IpvsPart::Table) => "balance".to_owned(),
        ResourceSpec::Ipvs(IpvsPart::Sync) => "connection sync".to_owned(),
    }
}
