//! The order of a group's resources: disks must precede the resources that use them.
use super::DISKS;
use crate::diagnostic::Diagnostics;
use crate::raw::{RawGroup, RawResource};
use crate::{ConfigSource, Footprint, ResourceSpec};

/// Scripts and agents that neither need nor provide storage.
const HELPERS: [&str; 10] = [
    "IPaddr",
    "IPaddr2",
    "IPv6addr",
    "IPsrcaddr",
    "SendArp",
    "portblock",
    "MailTo",
    "Delay",
    "AudibleAlarm",
    "WinPopup",
];

/// How a resource relates to storage.
#[derive(Clone, Copy, PartialEq, Eq)]
enum DiskRole {
    /// Provides a block device: DRBD, a volume group, a RAID array.
    Device,
    /// Mounts a file system.
    Mount,
    /// May store files on a mounted file system.
    User,
    Other,
}

fn role(kind: &ResourceSpec) -> DiskRole {
    let of = |name: &str| match name {
        "Filesystem" => DiskRole::Mount,
        disk if DISKS.contains(&disk) => DiskRole::Device,
        helper if HELPERS.contains(&helper) => DiskRole::Other,
        _ => DiskRole::User,
    };
    match kind {
        ResourceSpec::Service { name, .. } => of(name),
        ResourceSpec::Script { script, .. } => {
            of(&script.file_name().unwrap_or_default().to_string_lossy())
        }
        ResourceSpec::Ocf(ocf) => of(&ocf.agent),
        _ => match kind.facts().footprint {
            Footprint::FileSystem => DiskRole::Mount,
            Footprint::Device => DiskRole::Device,
            Footprint::Processes => DiskRole::User,
            Footprint::Network | Footprint::Lasting => DiskRole::Other,
        },
    }
}

/// Checks a route's source address. Only in the main table does the kernel remove an IPv4 route
/// together with that address.
fn check_route_source(resource: &RawResource, before: &[RawResource], report: &mut Diagnostics) {
    const MAIN: u32 = 254;
    let ResourceSpec::Route(route) = &resource.kind else { return };
    let Some(source) = route.src.filter(|source| source.is_ipv4()) else { return };
    let moves = |one: &RawResource| match &one.kind {
        ResourceSpec::Address(address) => address.address == source,
        _ => false,
    };
    if route.table.is_some_and(|table| table != MAIN) && before.iter().any(moves) {
        let message = format!(
            "if Latido is killed, this route outlives {source}, and connections on it fail"
        );
        let fix = "remove `src` or `table`: only the main table drops a route with its source";
        report.warning(resource.at, message, fix);
    }
}

/// Checks that each source address is added before it is used.
fn check_sources(resources: &[RawResource], report: &mut Diagnostics) {
    for (place, resource) in resources.iter().enumerate() {
        check_route_source(resource, &resources[..place], report);
        let ResourceSpec::Source(source) = resource.kind else { continue };
        let is_it = |one: &RawResource| match &one.kind {
            ResourceSpec::Address(address) => address.address == source,
            _ => false,
        };
        if !resources[..place].iter().any(is_it) {
            let message = format!("address {source} is not listed before {}", resource.name());
            let fix = "list that address earlier in this group";
            report.warning(resource.at, message, fix);
        }
    }
}

/// Warns about an order that cannot work, and suggests a corrected line. Resources still start in
/// the configured order.
pub(super) fn check(group: &RawGroup, source: &ConfigSource, report: &mut Diagnostics) {
    let resources = &group.resources;
    check_sources(resources, report);
    let roles: Vec<DiskRole> = resources.iter().map(|one| role(&one.kind)).collect();
    let is_disk = |index: &usize| matches!(roles[*index], DiskRole::Device | DiskRole::Mount);
    let user = roles.iter().position(|role| *role == DiskRole::User).unwrap_or(roles.len());
    let (mut order, rest): (Vec<usize>, Vec<usize>) =
        (0..roles.len()).partition(|index| *index < user || is_disk(index));
    let late = &order[user..];
    let early = mounted_too_early(resources, &roles);
    let (at, message) = match (late, early) {
        ([first, ..], _) => {
            let names: Vec<String> = late.iter().map(|index| resources[*index].name()).collect();
            let (user, verb) =
                (resources[user].name(), if late.len() > 1 { "come" } else { "comes" });
            let disks = names.join(" and ");
            (first, format!("{user} is started before its disk: {disks} {verb} later"))
        }
        ([], Some((mount, device))) => {
            let (mount, device) = (resources[mount].name(), resources[device].name());
            (
                &order[0],
                format!("{mount} is mounted before its device is ready: {device} comes later"),
            )
        }
        ([], None) => return,
    };
    let at = resources[*at].at;
    if early.is_some() {
        let mut disks: Vec<usize> = order.iter().copied().filter(is_disk).collect();
        disks.sort_by_key(|index| roles[*index] == DiskRole::Mount);
        let mut disks = disks.into_iter();
        for place in order.iter_mut().filter(|index| is_disk(index)) {
            *place = disks.next().unwrap_or(*place);
        }
    }
    let written: Vec<&str> = order
        .iter()
        .chain(&rest)
        .map(|index| resources[*index].written.trim())
        .filter(|text| !text.is_empty())
        .collect();
    let meant = match (source, group.prefer.first()) {
        (ConfigSource::Latido(_), _) if written.iter().any(|one| !one.starts_with('{')) => {
            let names = order.iter().chain(&rest).map(|index| resources[*index].name());
            names.collect::<Vec<_>>().join(", then ")
        }
        (ConfigSource::Latido(_), _) => format!("`resources = [{}]`", written.join(", ")),
        (_, Some(node)) => format!("`{} {}`", node.value, written.join(" ")),
        (_, None) => return,
    };
    report.warning(at, message, format!("write it in this order, on both nodes: {meant}"));
}

/// Finds a DRBD mount that precedes all device resources. Returns the indices of the mount and of
/// the first device.
fn mounted_too_early(resources: &[RawResource], roles: &[DiskRole]) -> Option<(usize, usize)> {
    let device = roles.iter().position(|role| *role == DiskRole::Device)?;
    let of_drbd = |one: &RawResource| match &one.kind {
        ResourceSpec::Mount(mount) => mount.device.starts_with("/dev/drbd"),
        ResourceSpec::Script { args, .. } => {
            args.first().is_some_and(|it| it.starts_with("/dev/drbd"))
        }
        _ => false,
    };
    let mount = roles.iter().position(|role| *role == DiskRole::Mount)?;
    (mount < device && of_drbd(&resources[mount])).then_some((mount, device))
}
