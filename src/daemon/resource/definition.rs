//! The files that say how a group's resources start on this node: units, scripts and Compose files.
use crate::script::{ScriptKind, unit_of};
use latido_config::{GroupConfig, ResourceSpec};
use latido_driver::group_provides;
use latido_platform::process::printed_by;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

/// The directories of unit files, without those of generators: systemd.unit(5).
const UNIT_DIRS: [&str; 5] = [
    "/etc/systemd/system",
    "/run/systemd/system",
    "/usr/local/lib/systemd/system",
    "/usr/lib/systemd/system",
    "/lib/systemd/system",
];
/// The endings of a program's arguments that are programs themselves.
const SCRIPTS: [&str; 7] = ["sh", "py", "pl", "rb", "js", "php", "jar"];
const DPKG_LIMIT: Duration = Duration::from_secs(10);

/// What one resource is started from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ResourceDefinition {
    /// The resource's name.
    pub name: String,
    /// The file names of its unit and of that unit's template.
    units: Vec<String>,
    files: Vec<PathBuf>,
}

/// The definitions of the resources of `group`, which is one of `all`. Files on a group's disk are
/// left out: they move with it. May block for seconds.
pub fn definitions(group: &GroupConfig, all: &[GroupConfig]) -> Vec<ResourceDefinition> {
    let mut found = Vec::new();
    for resource in &group.resources {
        let mut files = match &resource.kind {
            ResourceSpec::Run(run) => {
                let is_script = |path: &PathBuf| {
                    path.extension().is_some_and(|it| SCRIPTS.iter().any(|known| it == *known))
                };
                let mut words = run.command.iter().map(PathBuf::from);
                let program = words.next();
                program.into_iter().chain(words.filter(is_script)).collect()
            }
            // A script that has vanished cannot be located any more.
            ResourceSpec::Script { script, .. } if script.is_absolute() => vec![script.clone()],
            kind => {
                let program = ScriptKind::locate(kind).ok();
                let script = program.as_ref().and_then(ScriptKind::file).map(Path::to_owned);
                let own = crate::kinds::of(kind).map(|driver| driver.files(kind));
                own.unwrap_or_else(|| Vec::from_iter(script))
            }
        };
        files.retain(|file| file.is_absolute() && !group_provides(&[], all, file));
        let units = unit_of(&resource.kind).map(|unit| unit_files(&unit)).unwrap_or_default();
        let is_empty = files.is_empty() && units.is_empty();
        found.extend((!is_empty).then(|| ResourceDefinition {
            name: resource.name.clone(),
            units,
            files,
        }));
    }
    found
}

/// The names under which a unit's file may be stored.
fn unit_files(unit: &str) -> Vec<String> {
    const KINDS: [&str; 7] = ["service", "socket", "target", "timer", "mount", "path", "slice"];
    let (name, kind) =
        unit.rsplit_once('.').filter(|it| KINDS.contains(&it.1)).unwrap_or((unit, "service"));
    let template = name.split_once('@').map(|(prefix, _)| format!("{prefix}@.{kind}"));
    [format!("{name}.{kind}")].into_iter().chain(template).collect()
}

impl ResourceDefinition {
    /// Its files that exist now, with the drop-ins of its unit.
    pub fn files(&self) -> Vec<PathBuf> {
        let mut files = self.files.clone();
        for dir in UNIT_DIRS.map(Path::new) {
            for unit in &self.units {
                let drop_ins = std::fs::read_dir(dir.join(format!("{unit}.d")));
                let drop_ins = drop_ins.into_iter().flatten().flatten().map(|it| it.path());
                files.extend(drop_ins.filter(|it| it.extension().is_some_and(|it| it == "conf")));
                files.push(dir.join(unit));
            }
        }
        files.retain(|file| file.is_file());
        files.sort();
        files
    }

    /// Whether a process runs in its unit, or in an instance such as `postfix@-.service`.
    pub fn has_process(&self, pid: i32) -> bool {
        let groups = latido_platform::process_list::control_group_names(pid, "/");
        self.units.first().and_then(|unit| unit.rsplit_once('.')).is_some_and(|(name, _)| {
            let mut ends = groups.iter().filter_map(|it| it.strip_prefix(name));
            ends.any(|end| end == ".service" || end.starts_with('@'))
        })
    }

    /// The files that an administrator has written for it, or may: its scripts and its unit.
    pub(crate) fn own_files(&self) -> Vec<PathBuf> {
        let units = self.units.iter().map(|unit| Path::new(UNIT_DIRS[0]).join(unit));
        self.files.iter().cloned().chain(units).collect()
    }

    /// Where its unit is configured: by custom, and by drop-ins.
    pub(crate) fn settings(&self) -> Vec<PathBuf> {
        let mut found = Vec::new();
        for unit in &self.units {
            let name = unit.rsplit_once('.').map_or(&**unit, |it| it.0);
            let name = name.split('@').next().unwrap_or(name);
            found.extend(["/etc", "/etc/default"].map(|dir| Path::new(dir).join(name)));
            found.push(Path::new(UNIT_DIRS[0]).join(format!("{unit}.d")));
        }
        found
    }

    /// The files that its unit names with `EnvironmentFile`.
    pub(crate) fn environment_files(&self) -> Vec<PathBuf> {
        let mut found = Vec::new();
        for file in self.files().iter().filter(|file| !self.files.contains(file)) {
            let text = std::fs::read_to_string(file).unwrap_or_default();
            let named = text.lines().filter_map(|it| it.trim().strip_prefix("EnvironmentFile="));
            let named = named.map(|it| Path::new(it.trim_start_matches('-')));
            // What is generated at a boot belongs to the machine.
            found.extend(named.filter(|it| !it.starts_with("/run")).map(Path::to_owned));
        }
        found
    }

    /// The Debian package of its unit, and that package's upstream version. May block for seconds.
    pub fn package(&self) -> Option<(String, String)> {
        let owners =
            dpkg_query(&["--search", &format!("*/systemd/system/{}", self.units.last()?)])?;
        let is_name = |name: &&str| !name.contains(' ') && *name != "dpkg-query";
        let name = owners.lines().find_map(|line| Some(line.split_once(':')?.0).filter(is_name))?;
        let version = dpkg_query(&["--show", "--showformat=${Version}", name])?;
        Some((name.to_owned(), upstream_version(&version).to_owned()))
    }
}

pub(crate) fn dpkg_query(arguments: &[&str]) -> Option<String> {
    let mut command = Command::new("dpkg-query");
    command.args(arguments);
    printed_by(command, DPKG_LIMIT)
}

/// A Debian version without its epoch and revision: deb-version(7).
fn upstream_version(version: &str) -> &str {
    let version = version.split_once(':').map_or(version, |(_, rest)| rest);
    version.split(['-', '+', '~']).next().unwrap_or(version).trim()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_is_found_under_its_own_name_and_its_templates() {
        assert_eq!(unit_files("nginx"), ["nginx.service"]);
        assert_eq!(unit_files("php8.2-fpm"), ["php8.2-fpm.service"]);
        assert_eq!(unit_files("cups.socket"), ["cups.socket"]);
        assert_eq!(unit_files("wg-quick@wg0"), ["wg-quick@wg0.service", "wg-quick@.service"]);
    }

    #[test]
    fn a_rebuild_is_the_same_release() {
        for version in ["10.11.6", "1:10.11.6-0+deb12u1", "1:10.11.6+dfsg-2ubuntu1\n"] {
            assert_eq!(upstream_version(version), "10.11.6");
        }
    }
}
