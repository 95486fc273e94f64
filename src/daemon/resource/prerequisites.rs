//! The systemd units that a service's start would wait for.
//!
//! The dependencies of a disabled service are not started at boot, so its first start would have to
//! wait for the network, mounts and a container engine. A standby starts them in advance.
use super::readiness::Obstacle;
use super::script::unit_of;
use latido_config::GroupConfig;
use latido_driver::group_provides;
use latido_messages::msg;
use latido_platform::systemd::{UnitProperties, show};
use latido_platform::systemd_jobs::{WAITING_TARGETS, end_waits, full_name, systemctl};
use std::path::Path;

/// The services that a standby may start in advance. Any other may be meant only for the owner.
const CONTAINER_ENGINES: [&str; 2] = ["docker.service", "containerd.service"];
/// The most units that are inspected for one resource.
const UNITS_MAX: usize = 128;
const PROPERTIES: &str = "Id,LoadState,ActiveState,UnitFileState,Job,After,Wants,Requires,BindsTo,\
                          WantedBy,RequiredBy,Where,ActiveEnterTimestampMonotonic,\
                          ConditionResult,ConditionTimestampMonotonic";

/// What to do about a unit that a service is ordered after.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Prerequisite {
    /// Nothing: it is up, or the start would not wait for it.
    Satisfied,
    /// Request it. A start does not wait for it: see [`end_waits`].
    Wait,
    /// It is starting.
    Starting,
    /// Start it.
    Down,
    /// An administrator has stopped it.
    Stopped,
    /// Do not start it in advance, but examine its own prerequisites.
    Indirect,
}

/// Decides what to do about `unit`. `pulled`: starting the service would start it too.
/// `on_group_disk`: it may need the group's storage.
fn classify(unit: &UnitProperties, pulled: bool, on_group_disk: bool) -> Prerequisite {
    let id = unit.value("Id");
    let was_skipped =
        unit.value("ConditionResult") == "no" && unit.value("ConditionTimestampMonotonic") != "0";
    if unit.value("LoadState") != "loaded" || unit.value("ActiveState") == "active" {
        return Prerequisite::Satisfied;
    }
    let has_job = !unit.value("Job").is_empty();
    let mut wanted_by = unit.words("WantedBy").chain(unit.words("RequiredBy"));
    let is_shared = match id.ends_with(".mount") {
        true => wanted_by.any(|it| matches!(it, "local-fs.target" | "remote-fs.target")),
        false => {
            CONTAINER_ENGINES.contains(&id)
                && (unit.value("UnitFileState") == "enabled" || !on_group_disk)
        }
    };
    let has_run = unit.value("ActiveEnterTimestampMonotonic") != "0";
    match () {
        () if WAITING_TARGETS.contains(&id) && pulled && !has_job => Prerequisite::Wait,
        () if WAITING_TARGETS.contains(&id) => Prerequisite::Satisfied,
        () if has_job => Prerequisite::Starting,
        () if !pulled || was_skipped => Prerequisite::Satisfied,
        () if !is_shared => Prerequisite::Indirect,
        () if has_run && unit.value("ActiveState") == "inactive" => Prerequisite::Stopped,
        () => Prerequisite::Down,
    }
}

/// The units that a start of `pending` would wait for. `is_ours`: a group starts it.
fn prerequisites(
    mut pending: Vec<UnitProperties>,
    on_group_disk: bool,
    is_ours: impl Fn(&UnitProperties) -> bool,
) -> Vec<(String, Prerequisite)> {
    let (mut found, mut seen) = (Vec::new(), Vec::<String>::new());
    while let Some(parent) = pending.pop() {
        let is_new = |name: &&str| !seen.iter().any(|known| known == name);
        let after: Vec<&str> = parent.words("After").filter(is_new).collect();
        if after.is_empty() || seen.len() + after.len() > UNITS_MAX {
            continue;
        }
        for before in show(PROPERTIES, &after).into_iter().filter(|it| !is_ours(it)) {
            let id = before.value("Id").to_owned();
            let mut pulls =
                ["Wants", "Requires", "BindsTo"].into_iter().flat_map(|it| parent.words(it));
            let pulled = pulls.any(|it| it == id);
            let kind = classify(&before, pulled, on_group_disk);
            if pulled || kind != Prerequisite::Satisfied {
                seen.push(id.clone());
            }
            match kind {
                Prerequisite::Satisfied => {}
                Prerequisite::Indirect => pending.push(before),
                kind => found.push((id, kind)),
            }
        }
    }
    found
}

/// What the units of a group would wait for on this standby. With `request`, it also asks systemd
/// to bring that up. It may block for seconds.
pub fn prepare_units(group: &GroupConfig, all: &[GroupConfig], request: bool) -> Vec<Obstacle> {
    let resources = all.iter().flat_map(|group| &group.resources);
    let managed: Vec<String> =
        resources.filter_map(|it| unit_of(&it.kind)).map(full_name).collect();
    let mut obstacles = Vec::new();
    for (index, resource) in group.resources.iter().enumerate() {
        let daemon = super::kinds::required_unit(&resource.kind);
        let Some(unit) = daemon.map(|_| resource.name.clone()).or_else(|| unit_of(&resource.kind))
        else {
            continue;
        };
        let earlier = &group.resources[..index];
        let on_group_disk = earlier.iter().any(|it| !it.is_address());
        let is_ours = |it: &UnitProperties| {
            let place = it.value("Where");
            managed.iter().any(|name| name == it.value("Id"))
                || !place.is_empty() && group_provides(earlier, all, Path::new(place))
        };
        let dependent = match daemon {
            Some(it) => vec![UnitProperties::of(&format!("After={it}\nRequires={it}"))],
            None => show(PROPERTIES, &[&unit]),
        };
        for (needed, kind) in prerequisites(dependent, on_group_disk, is_ours) {
            match kind {
                Prerequisite::Wait | Prerequisite::Down if request => {
                    systemctl(&["start", "--no-block", "--", &needed]);
                }
                Prerequisite::Starting if request => _ = end_waits(Some(&needed)),
                _ => {}
            }
            let why = match kind {
                Prerequisite::Stopped => msg!(standby_prerequisite_stopped, unit, needed),
                Prerequisite::Starting | Prerequisite::Down => {
                    msg!(standby_prerequisite_down, unit, needed)
                }
                _ => continue,
            };
            obstacles.push(Obstacle { resource: index, why });
        }
    }
    obstacles
}

#[cfg(test)]
mod tests {
    use super::Prerequisite::*;
    use super::*;

    #[test]
    fn a_standby_starts_only_what_every_node_may_run() {
        let fstab = "Id=srv.mount WantedBy=local-fs.target";
        let docker = "Id=docker.service UnitFileState=disabled";
        for (properties, pulled, on_group_disk, expected) in [
            ("Id=network-online.target", true, false, Wait),
            ("Id=network-online.target Job=7", true, false, Satisfied),
            ("Id=network-online.target", false, false, Satisfied),
            (fstab, true, false, Down),
            (&format!("{fstab} ActiveState=active"), true, false, Satisfied),
            (&format!("{fstab} ActiveEnterTimestampMonotonic=5"), true, false, Stopped),
            ("Id=noauto.mount", true, false, Indirect),
            ("Id=postgresql.service", true, false, Indirect),
            ("Id=remote-fs.target Job=9", false, false, Starting),
            (docker, true, false, Down),
            (docker, true, true, Indirect),
            ("Id=docker.service UnitFileState=enabled ActiveState=failed", true, true, Down),
        ] {
            let defaults = "LoadState=loaded ActiveState=inactive ActiveEnterTimestampMonotonic=0";
            let unit = UnitProperties::of(&format!("{properties} {defaults}").replace(' ', "\n"));
            assert_eq!(classify(&unit, pulled, on_group_disk), expected, "{properties}");
        }
    }
}
