//! The reader for `{ volume = "/srv/vault", size = "4GiB" }`.
use super::table::TomlTable;
use crate::diagnostic::{Diagnostics, Located};
use crate::raw::RawResource;
use crate::suggest::did_you_mean;
use crate::{Monitoring, VOLUMES_DIR, VolumeBacking, VolumeConfig, VolumeFlush, values};
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

/// The keys of a volume besides `volume`.
pub(crate) const KEYS: &[&str] =
    &["size", "device", "store", "name", "interface", "flush", "compare", "encrypt"];
const NAME_MAX: usize = 32;
const PATHS_MAX: usize = 16;
/// Directories that a node needs without its volumes. No volume may contain or be inside one.
const SYSTEM_DIRS: [&str; 11] = [
    "/boot",
    "/dev",
    "/etc/drbd.d",
    "/etc/latido",
    "/proc",
    "/run",
    "/sys",
    "/usr/bin",
    "/usr/sbin",
    "/var/lib/latido",
    VOLUMES_DIR,
];
/// The `kill_timeout` of a volume's mounts. A stop may use the sum for the whole group, so the
/// volume's own value is given only to its disk.
const MOUNT_KILL_TIMEOUT: Duration = Duration::from_millis(100);

/// Reads a volume of `group`, which has `owners` possible owners. `others` were read before it.
pub(crate) fn read(
    table: &TomlTable,
    (group, owners): (&str, usize),
    others: &[VolumeConfig],
    report: &mut Diagnostics,
) -> Option<VolumeConfig> {
    let errors = report.errors();
    if owners != 2 {
        let message = format!("a volume has two copies, but {owners} nodes may own {group}");
        report.error(table.at, message, "list exactly two nodes in the group's `prefer`");
    }
    if table.has("replaces") {
        report.error(table.at("replaces"), "`replaces` does not apply to a volume", "remove it");
    }
    let backing = read_backing(table, report)?;
    let paths = read_paths(table, others, report)?;
    let interface = table.string("interface", report);
    if let Some(name) = &interface
        && let Err(fix) = values::interface(&name.value)
    {
        report.error(name.at, format!("`{}` is not a valid interface", name.value), fix);
    }
    let volume = VolumeConfig {
        name: read_name(table, paths.first()?, others, report),
        group: group.to_owned(),
        paths,
        backing,
        interface: interface.map(|name| name.value),
        flush: read_flush(table, report),
        compare: table.boolean("compare", report).unwrap_or(true),
        encrypt: table.boolean("encrypt", report).unwrap_or(true),
    };
    check_backing(table, &volume, others, report);
    (report.errors() == errors).then_some(volume)
}

/// The mounts of a volume, with the timeouts and monitoring that were read for its `disk`.
pub(crate) fn mounts(volume: &VolumeConfig, disk: &RawResource) -> Vec<RawResource> {
    let mount = |kind| RawResource {
        at: disk.at,
        written: String::new(),
        kind,
        start_timeout: disk.start_timeout,
        stop_timeout: disk.stop_timeout,
        monitoring: Monitoring {
            kill_timeout: Some(MOUNT_KILL_TIMEOUT),
            ..disk.monitoring.clone()
        },
        checks: Vec::new(),
        replaces: None,
    };
    volume.mounts().into_iter().map(mount).collect()
}

fn absolute(text: &Located<String>, report: &mut Diagnostics) -> PathBuf {
    let path: PathBuf = Path::new(&text.value).components().collect();
    let is_odd = text.value.contains(|c: char| c.is_control() || "\"\\".contains(c));
    if !path.is_absolute() || is_odd || path.components().any(|it| it == Component::ParentDir) {
        let message = format!("`{}` is not a plain absolute path", text.value);
        report.error(text.at, message, "start it with `/`, and use no `..`, quote or backslash");
    }
    path
}

fn read_paths(
    table: &TomlTable,
    others: &[VolumeConfig],
    report: &mut Diagnostics,
) -> Option<Vec<PathBuf>> {
    let written = match table.value("volume")?.value.is_array() {
        true => table.strings("volume", report)?,
        false => vec![table.string("volume", report)?],
    };
    if !(1..=PATHS_MAX).contains(&written.len()) {
        let message = format!("a volume holds 1 to {PATHS_MAX} directories");
        report.error(table.at("volume"), message, "for example `volume = \"/srv/data\"`");
        return None;
    }
    let mut paths: Vec<PathBuf> = Vec::new();
    for text in &written {
        let path = absolute(text, report);
        let overlaps = |other: &Path| path.starts_with(other) || other.starts_with(&path);
        let mut known = others.iter().flat_map(|other| &other.paths).chain(&paths);
        if let Some(dir) = SYSTEM_DIRS.iter().find(|dir| overlaps(dir.as_ref())) {
            let message = format!("{} overlaps {dir}, which a standby needs too", text.value);
            report.error(text.at, message, "name the application's own directory");
        } else if let Some(other) = known.find(|other| overlaps(other)) {
            let message = format!("{} overlaps the volume {}", text.value, other.display());
            report.error(text.at, message, "list each directory once");
        }
        paths.push(path);
    }
    Some(paths)
}

fn read_name(
    table: &TomlTable,
    first: &Path,
    others: &[VolumeConfig],
    report: &mut Diagnostics,
) -> String {
    let is_plain = |c: &char| c.is_ascii_alphanumeric() || "-_".contains(*c);
    let last = first.file_name().unwrap_or_default().to_string_lossy();
    let default = || last.chars().filter(is_plain).take(NAME_MAX).collect();
    let name: String = table.string("name", report).map_or_else(default, |name| name.value);
    // Refuse names that drbdadm misreads: `all` (every resource), `minor-1` or `1` (a device).
    let is_valid = name.len() <= NAME_MAX
        && name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| is_plain(&c))
        && name != "all"
        && !name.starts_with("minor-");
    let fix = format!("set `name` to up to {NAME_MAX} letters, digits, - and _, a letter first");
    if !is_valid {
        report.error(table.at("name"), format!("a volume cannot be called `{name}`"), fix);
    } else if others.iter().any(|other| other.name == name) {
        report.error(table.at("name"), format!("two volumes are called {name}"), fix);
    }
    name
}

fn read_backing(table: &TomlTable, report: &mut Diagnostics) -> Option<VolumeBacking> {
    if table.has("device") {
        for key in ["size", "store"].into_iter().filter(|key| table.has(key)) {
            let message = format!("`{key}` does not apply to a volume on a device");
            report.error(table.at(key), message, "remove it: the volume uses the whole device");
        }
        return Some(VolumeBacking::Device(absolute(&table.string("device", report)?, report)));
    }
    if !table.has("size") {
        let fix = "add `size = \"4GiB\"`, or `device` for a partition";
        report.error(table.at, "this volume has no size", fix);
    }
    let text = table.string("size", report)?;
    let invalid = |fix| report.error(text.at, format!("`{}` is not a valid size", text.value), fix);
    let size = text.value.parse().map_err(invalid).ok()?;
    let store = table.string("store", report).map(|store| absolute(&store, report));
    Some(VolumeBacking::File { store: store.unwrap_or(VOLUMES_DIR.into()), size })
}

fn check_backing(
    table: &TomlTable,
    volume: &VolumeConfig,
    others: &[VolumeConfig],
    report: &mut Diagnostics,
) {
    let holds = |outer: &VolumeConfig, inner: &VolumeConfig| match &inner.backing {
        VolumeBacking::File { store, .. } => outer.paths.iter().any(|it| store.starts_with(it)),
        VolumeBacking::Device(_) => outer.name != inner.name && outer.backing == inner.backing,
    };
    let mut all = others.iter().chain([volume]);
    if let Some(other) = all.find(|other| holds(other, volume) || holds(volume, other)) {
        let message = format!("the storage of this volume overlaps the volume {}", other.name);
        let fix = "give each volume its own `device`, or a `store` outside all volumes";
        report.error(table.at, message, fix);
    }
}

fn read_flush(table: &TomlTable, report: &mut Diagnostics) -> VolumeFlush {
    let Some(text) = table.string("flush", report) else { return VolumeFlush::Always };
    match text.value.as_str() {
        "always" => {}
        "second" => return VolumeFlush::Second,
        other => {
            let fix = did_you_mean(other, &["second", "always"], "\"second\" or \"always\"");
            report.error(text.at, format!("flush cannot be \"{other}\""), fix);
        }
    }
    VolumeFlush::Always
}
