//! Disks that several nodes see. Under `assume-dead`, nothing keeps two nodes from writing to one.
use super::DISKS;
use crate::diagnostic::Diagnostics;
use crate::raw::Raw;
use crate::{NodeConfig, ResourceSpec, Rule};

/// File systems that expect several writers.
const CLUSTERED: [&str; 3] = ["gfs", "gfs2", "ocfs2"];
/// How a block device is named.
const DEVICES: [&str; 7] = ["/dev/", "UUID=", "LABEL=", "PARTUUID=", "PARTLABEL=", "-U", "-L"];
/// Devices of which each node has its own.
const PRIVATE: [&str; 5] = ["/dev/drbd", "/dev/latido/", "/dev/loop", "/dev/ram", "/dev/zram"];
/// Devices that cannot be on top of DRBD.
const PHYSICAL: [&str; 5] =
    ["/dev/sd", "/dev/vd", "/dev/nvme", "/dev/disk/by-path/", "/dev/mapper/mpath"];

/// What a resource does with disks.
enum DiskUse<'a> {
    Replicates,
    /// It mounts this device for writing, or activates this volume group or array.
    Writes(&'a str),
    None,
}

fn mounts<'a>(device: &'a str, fs: &str, options: &str) -> DiskUse<'a> {
    let is_among = |prefixes: &[&str]| prefixes.iter().any(|it| device.starts_with(it));
    let is_harmless =
        CLUSTERED.contains(&fs) || options.split(',').any(|it| it == "ro" || it.ends_with("bind"));
    match is_among(&DEVICES) && !is_among(&PRIVATE) && !is_harmless {
        true => DiskUse::Writes(device),
        false => DiskUse::None,
    }
}

fn disk_use(kind: &ResourceSpec) -> DiskUse<'_> {
    let (name, [device, fs, options]) = match kind {
        ResourceSpec::Drbd(_) => return DiskUse::Replicates,
        ResourceSpec::Mount(it) => {
            return mounts(&it.device, it.fs.as_deref().unwrap_or_default(), &it.options);
        }
        ResourceSpec::Service { name, .. } => (name.as_str(), [None; 3]),
        ResourceSpec::Script { script, args, .. } => {
            let name = script.file_name().and_then(|it| it.to_str()).unwrap_or_default();
            (name, [0, 2, 3].map(|place| args.get(place)))
        }
        ResourceSpec::Ocf(ocf) => {
            let value = |key| ocf.params.iter().find(|it| it.0 == key).map(|it| &it.1);
            (ocf.agent.as_str(), ["device", "fstype", "options"].map(value))
        }
        _ => return DiskUse::None,
    };
    let [device, fs, options] = [device, fs, options].map(|it| it.map_or("", String::as_str));
    match name {
        "drbd" | "drbddisk" | "drbdupper" => DiskUse::Replicates,
        "Filesystem" => mounts(device, fs, options),
        _ if DISKS.contains(&name) => DiskUse::Writes(name),
        _ => DiskUse::None,
    }
}

/// The place and the name of the first disk among a group's resources that is not replicated.
fn first_shared<'a>(kinds: impl Iterator<Item = &'a ResourceSpec>) -> Option<(usize, &'a str)> {
    let mut has_drbd = false;
    kinds.enumerate().find_map(|(place, kind)| match disk_use(kind) {
        DiskUse::Writes(disk) if !has_drbd || PHYSICAL.iter().any(|it| disk.starts_with(it)) => {
            Some((place, disk))
        }
        found => {
            has_drbd |= matches!(found, DiskUse::Replicates);
            None
        }
    })
}

impl NodeConfig {
    /// A shared disk that a split brain would corrupt, unless the file accepts that. Only
    /// Heartbeat's files load with one.
    pub fn unprotected_disk(&self) -> Option<&str> {
        let mut groups = self.groups.iter().filter(|group| group.prefer.len() > 1);
        let found = groups.find_map(|it| first_shared(it.resources.iter().map(|it| &it.kind)));
        found.map(|it| it.1).filter(|_| self.rule == Rule::AssumeDead && !self.allow_shared_disks)
    }
}

pub(super) fn check(raw: &Raw, report: &mut Diagnostics) {
    if raw.rule != Rule::AssumeDead || raw.allow_shared_disks || raw.nodes.len() < 2 {
        return;
    }
    for group in raw.groups.iter().filter(|it| it.prefer.len() != 1 || raw.source.is_heartbeat()) {
        let Some((place, disk)) = first_shared(group.resources.iter().map(|it| &it.kind)) else {
            continue;
        };
        let at = group.resources[place].at;
        let message =
            format!("if all links fail, both nodes write to the disk {disk}, and corrupt it");
        if raw.source.is_heartbeat() {
            report.warning(at, message, "add a `stonith` device (docs/fencing.md)");
        } else {
            let fix = "use the rule \"majority\" or \"fencing\" (docs/rules.md). If each node has \
                       its own disk, or to accept the risk, add `allow_shared_disks = true` to \
                       [quorum]";
            report.error(at, message, fix);
        }
    }
}
