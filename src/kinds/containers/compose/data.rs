//! The places on this machine in which a service's containers keep data.
use super::image::ContainerImage;
use super::project::{ComposeProject, ComposeService};
use super::tools::{items, text};
use serde_json::Value;
use std::path::{Path, PathBuf};

/// Paths that containers mount to reach the machine, not to store data.
const SYSTEM_PATHS: [&str; 9] = [
    "/dev",
    "/proc",
    "/sys",
    "/run",
    "/var/run",
    "/tmp",
    "/lib/modules",
    "/usr/share/zoneinfo",
    "/etc/timezone",
];

#[derive(Debug, PartialEq, Eq)]
pub(super) enum DataPlace {
    /// A path of the machine.
    Bind(PathBuf),
    Named(String),
    /// A volume without a name, at this path in the container.
    Anonymous(String),
}

/// The writable places, including the volumes that only the image declares.
pub(super) fn writable_places(
    project: &ComposeProject,
    service: &ComposeService,
    image: &ContainerImage,
) -> Vec<DataPlace> {
    let tmpfs = &service.settings["tmpfs"];
    let mut targets: Vec<&str> =
        items(tmpfs).chain([tmpfs]).filter_map(|it| text(it).split(':').next()).collect();
    let mut places = Vec::new();
    for (source, target, is_stored) in items(&service.settings["volumes"]).map(read_mount) {
        targets.push(target);
        places.extend(match source {
            _ if !is_stored => None,
            "" => Some(DataPlace::Anonymous(target.into())),
            path if path.starts_with('/') => bind(path),
            name => named(name, &project.volumes[name]),
        });
    }
    let declared =
        image.volumes().filter(|path| targets.iter().all(|it| Path::new(it) != Path::new(path)));
    places.extend(declared.map(|path| DataPlace::Anonymous(path.into())));
    places
}

/// The machine's paths that any service mounts, even read-only.
pub(super) fn bound_paths(project: &ComposeProject) -> Vec<PathBuf> {
    let mounts = project.services.iter().flat_map(|it| items(&it.settings["volumes"]));
    mounts.map(|it| PathBuf::from(read_mount(it).0)).filter(|it| it.is_absolute()).collect()
}

/// The source and the target in either syntax, and whether writes to it are stored.
fn read_mount(mount: &Value) -> (&str, &str, bool) {
    match text(mount).split(':').collect::<Vec<_>>()[..] {
        [source, target, mode] => (source, target, mode.split(',').all(|it| it != "ro")),
        [source, target] => (source, target, true),
        [target] if !target.is_empty() => ("", target, true),
        _ => {
            let is_stored =
                matches!(text(&mount["type"]), "bind" | "volume") && mount["read_only"] != "true";
            (text(&mount["source"]), text(&mount["target"]), is_stored)
        }
    }
}

fn bind(path: &str) -> Option<DataPlace> {
    let path = PathBuf::from(path);
    let real = latido_driver::resolved(&path);
    SYSTEM_PATHS
        .iter()
        .all(|it| !path.starts_with(it) && !real.starts_with(it))
        .then_some(DataPlace::Bind(path))
}

fn named(name: &str, definition: &Value) -> Option<DataPlace> {
    let options = &definition["driver_opts"];
    match (text(&definition["driver"]), text(&options["type"])) {
        (_, "nfs" | "nfs4" | "cifs" | "tmpfs") => None,
        _ if text(&options["o"]).contains("bind") => bind(text(&options["device"])),
        ("" | "local", _) => Some(DataPlace::Named(name.into())),
        _ => None,
    }
}
