//! Consistency checks across a whole configuration. Only this module creates a [`NodeConfig`].
mod direct;
mod names;
mod order;
mod pins;
mod serial;
mod shared_disks;
mod virtual_macs;
mod witness_links;

pub(crate) use names::shown_name;

use super::compare::rule_name;
use super::diagnostic::{At, Diagnostics, Located};
use super::raw::{Raw, RawGroup, RawResource, RawTiming};
use super::suggest::did_you_mean;
use super::values::{INTERFACE_MAX, format_duration, hosts, unusable};
use super::{
    AddressConfig, ConfigSource, GroupConfig, Link, Medium, NodeConfig, Resource, ResourceSpec,
    Rule, Timing, fence, references, watchdog,
};
use latido_core::limits::{GROUPS_MAX, LINKS_MAX, VOTERS_MAX};
use latido_platform::subnet::subnet_v4;
use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

/// Default start and stop timeout of a service or script.
pub const SERVICE_TIMEOUT: Duration = Duration::from_secs(60);
/// Default start and stop timeout of an address.
pub(super) const ADDRESS_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of resources in a group.
const RESOURCES_MAX: usize = 512;
/// Size in bytes of a typical frame on a serial line, including framing.
const SERIAL_FRAME_BYTES: u64 = 150;
/// The rule for condition names, for use in messages.
pub const CONDITION_NAME: &str = "1 to 64 bytes without spaces, such as `uplink`";

/// Whether `name` is a valid condition name.
pub fn is_condition(name: &str) -> bool {
    let odd = |c: char| c.is_whitespace() || c.is_control();
    (1..=64).contains(&name.len()) && !name.contains(odd)
}

/// Scripts and agents that provide storage.
pub(super) const DISKS: [&str; 8] =
    ["Filesystem", "drbddisk", "drbdupper", "LVM", "LVM-activate", "Raid1", "mdraid", "ServeRAID"];

/// Validates a configuration; `None` if `report` has any error, including earlier ones.
pub fn check(mut raw: Raw, report: &mut Diagnostics) -> Option<NodeConfig> {
    check_nodes(&raw, report);
    check_timing(&raw.timing, report);
    serial::complete_buses(&mut raw);
    let mut nodes: Vec<String> = raw.nodes.iter().map(|node| node.value.clone()).collect();
    nodes.sort();
    let links = check_links(&raw, &nodes, report);
    let balance = super::balance::validate::complete(&mut raw, report);
    check_groups(&raw, report);
    shared_disks::check(&raw, report);
    let timing = raw.timing.values();
    let references = references::check(&raw.references, &timing, (&raw.groups, &links), report);
    fence::check(&raw, report);
    watchdog::check(&raw, report);
    check_wires(&raw, report);
    pins::check(&raw, report);
    let fencing = fence::make(&raw, &nodes);
    let groups: Vec<GroupConfig> =
        raw.groups.into_iter().map(|group| make_group(group, &nodes)).collect();
    let keys = raw.keys?;
    if report.errors() > 0 {
        return None;
    }
    let config = NodeConfig {
        source: raw.source,
        cluster: raw.cluster,
        nodes,
        witnesses: raw.witnesses.into_iter().map(|witness| witness.value).collect(),
        timing,
        rule: raw.rule,
        stop_failure: raw.stop_failure,
        is_stop_failure_set: raw.is_stop_failure_set,
        allow_shared_disks: raw.allow_shared_disks,
        probe: raw.probe,
        references,
        fencing,
        watchdog: raw.watchdog.map(|written| written.watchdog),
        wires: raw.wires.into_iter().map(|wire| wire.value).collect(),
        panel: raw.panel,
        drill: raw.drill,
        service_files: raw.service_files,
        health: raw.health,
        hooks: raw.hooks,
        programs: raw.programs,
        environment: raw.environment,
        web: raw.web,
        syncs: raw.syncs,
        volumes: raw.volumes,
        uplinks: raw.uplinks,
        balance,
        monitor: raw.monitor,
        keys,
        links,
        groups,
        log: raw.log,
        realtime: raw.realtime,
        shared_digest: None,
    };
    if let Some(limit) = &raw.takeover_max {
        config.check_takeover(limit, report);
    }
    (report.errors() == 0).then_some(config)
}

impl RawTiming {
    fn values(&self) -> Timing {
        Timing {
            interval: self.interval.value,
            warn: self.warn.value,
            dead: self.dead.value,
            initial_dead: self.initial_dead.value,
            failback_delay: self.failback_delay.value,
        }
    }
}

fn check_nodes(raw: &Raw, report: &mut Diagnostics) {
    check_witnesses(raw, report);
    let (count, voters) = (raw.nodes.len(), raw.nodes.len() + raw.witnesses.len());
    let at = raw.nodes.last().map_or(raw.whole, |node| node.at);
    match count {
        0 => report.error(raw.whole, "no nodes", "list both nodes, as `uname -n` prints them"),
        1 => report.error(at, "a cluster needs at least two nodes", "add the other node"),
        2 if raw.rule == Rule::Majority && voters == 2 => report.error(
            at,
            "`majority` with two voters can never take over: one of two is not a majority",
            "add a witness (`[[witness]]` and `name = \"…\"`: see `latido witness --help`) or a \
             third node; or write `rule = \"assume-dead\"` if a silent node may be assumed dead, \
             or \"fencing\" if each can power the other off",
        ),
        3..=VOTERS_MAX if raw.rule != Rule::Majority => report.error(
            at,
            format!("{count} nodes: the rule {} requires exactly two", rule_name(raw.rule)),
            "keep two; more nodes need the rule `majority`, in a latido.toml",
        ),
        2..=VOTERS_MAX if voters > VOTERS_MAX => {
            let message = format!("{voters} voters including witnesses: the limit is {VOTERS_MAX}");
            report.error(at, message, "remove some");
        }
        2..=VOTERS_MAX if raw.rule == Rule::Majority && voters.is_multiple_of(2) => {
            let message = format!(
                "{voters} voters tolerate the loss of {}, the same as {} voters",
                voters / 2 - 1,
                voters - 1
            );
            let add = if voters == VOTERS_MAX { "" } else { "add or " };
            let fix = format!("{add}remove one to get an odd number");
            report.warning(at, message, fix);
        }
        2..=VOTERS_MAX => {}
        _ => report.error(at, format!("{count} nodes: the limit is {VOTERS_MAX}"), "remove some"),
    }
}

fn check_witnesses(raw: &Raw, report: &mut Diagnostics) {
    for (index, witness) in raw.witnesses.iter().enumerate() {
        let name = &witness.value;
        if raw.nodes.iter().any(|node| node.value == *name) {
            let fix = "give the witness a different name: a node already has a vote";
            report.error(witness.at, format!("{name} is a node"), fix);
        }
        if raw.witnesses[..index].iter().any(|other| other.value == *name) {
            report.error(witness.at, format!("witness {name} appears twice"), "list it once");
        }
    }
    if let Some(first) = raw.witnesses.first()
        && raw.rule != Rule::Majority
    {
        let message = format!("the rule {} does not use witnesses", rule_name(raw.rule));
        report.error(first.at, message, "write `rule = \"majority\"`, or remove [[witness]]");
    }
}

fn check_timing(timing: &RawTiming, report: &mut Diagnostics) {
    let RawTiming { readable, interval, warn, dead, initial_dead, failback_delay } = timing;
    if !readable {
        return;
    }
    let show = format_duration;
    if interval.value < Duration::from_millis(1) || interval.value > Duration::from_secs(3600) {
        let message = format!("an interval of {} is out of range", show(interval.value));
        report.error(interval.at, message, "from 1ms to 1h; 100ms suits most networks");
        return;
    }
    if dead.value > Duration::from_secs(86_400) {
        report.error(dead.at, "dead is longer than a day", "at most 24h");
    } else if dead.value <= interval.value * 2 {
        let message = format!(
            "dead ({}) must be more than two intervals ({})",
            show(dead.value),
            show(interval.value)
        );
        let fix = format!("use dead = {} or more", show(interval.value * 5));
        report.error(dead.at, message, fix);
    } else if dead.value < interval.value * 5 {
        let intervals = dead.value.as_secs_f64() / interval.value.as_secs_f64();
        let message = format!(
            "dead ({}) is only {intervals:.1} intervals: {} lost heartbeats in a row cause a \
             takeover",
            show(dead.value),
            (intervals.ceil() as u64).saturating_sub(1)
        );
        let fix = format!("use {} or more, or a shorter interval", show(interval.value * 5));
        report.warning(dead.at, message, fix);
    }
    if warn.value <= interval.value || warn.value >= dead.value {
        let message = format!(
            "warn ({}) must be between interval ({}) and dead ({})",
            show(warn.value),
            show(interval.value),
            show(dead.value)
        );
        report.error(warn.at, message, "half of dead is typical");
    }
    if initial_dead.value < dead.value {
        let message = format!(
            "initial dead ({}) is shorter than dead ({})",
            show(initial_dead.value),
            show(dead.value)
        );
        report.error(initial_dead.at, message, "allow enough time for the slower machine to boot");
    }
    if initial_dead.value > Duration::from_secs(86_400)
        || failback_delay.value > Duration::from_secs(86_400)
    {
        let longer =
            if initial_dead.value > failback_delay.value { initial_dead } else { failback_delay };
        report.error(longer.at, "this duration is longer than a day", "at most 24h");
    }
}

/// Validates heartbeat wires, which only the rule `assume-dead` uses.
fn check_wires(raw: &Raw, report: &mut Diagnostics) {
    if let Some(first) = raw.wires.first()
        && raw.rule != Rule::AssumeDead
    {
        let message = format!(
            "a heartbeat wire cannot carry votes: the rule {} does not use it",
            rule_name(raw.rule)
        );
        report.error(first.at, message, "use a serial null-modem cable, which carries frames");
    }
}

fn check_links(raw: &Raw, nodes: &[String], report: &mut Diagnostics) -> Vec<Link> {
    let media = &raw.links;
    if media.is_empty() && !raw.links_unread {
        let fix = match raw.source {
            ConfigSource::Latido(_) => {
                "add `[[link]]` with `udp = \"broadcast\"` and `interface = \"eth0\"`"
            }
            _ => "add a line such as `bcast eth0` or `serial /dev/ttyS0`",
        };
        report.error(raw.whole, "no links: the nodes cannot communicate", fix);
    }
    if let Some(extra) = media.get(LINKS_MAX) {
        let message = format!("{} links: the limit is {LINKS_MAX}", media.len());
        report.error(extra.at, message, "remove some");
    }
    for (index, link) in media.iter().enumerate() {
        if let Some(first) =
            media[..index].iter().find(|other| same_path(&other.value, &link.value))
        {
            let line = report.line(first.at);
            report.error(link.at, format!("same link as in line {line}"), "remove one of them");
        }
        serial::check(link, raw, report);
    }
    let paths: Vec<&Path> = media.iter().map(|link| path_of(&link.value)).collect();
    if let Some(first) = paths.first()
        && !raw.links_unread
        && paths.iter().all(|path| path == first)
    {
        let cost = match raw.rule {
            Rule::AssumeDead => "both nodes run every group (split brain)",
            Rule::Fencing => "one node fences the other, although both are healthy",
            Rule::Majority => "no node has a majority, and every group is stopped",
        };
        let message =
            format!("a single path: all heartbeats use {}; if it fails, {cost}", first.display());
        let fix = "add an independent link: a crossover cable or a null-modem cable";
        report.warning(media[0].at, message, fix);
    }
    let mut links = name_links(media.iter().map(|link| &link.value));
    for (link, written) in links.iter_mut().zip(media) {
        link.direct = raw.direct.contains(&written.at);
        link.witness = witness_links::witness_of(written.at, raw, report);
        let listed = raw.link_nodes.iter().filter(|(at, _)| *at == written.at).flat_map(|it| &it.1);
        link.nodes = listed.filter_map(|name| crate::position_of(nodes, &name.value)).collect();
        if link.direct {
            direct::check(link, written.at, raw, report);
        }
    }
    links
}

/// The interface or device that the link depends on.
fn path_of(medium: &Medium) -> &Path {
    match medium {
        Medium::Serial { device, .. } => device,
        other => Path::new(other.interface().unwrap_or_default()),
    }
}

/// Whether two links would use the same socket or line.
fn same_path(a: &Medium, b: &Medium) -> bool {
    match (a, b) {
        (Medium::Serial { device, .. }, Medium::Serial { device: other, .. }) => device == other,
        (
            Medium::Unicast { interface, port, .. },
            Medium::Unicast { interface: other, port: other_port, .. },
        ) => interface == other && port == other_port,
        (
            Medium::Ethernet { interface, vlan, ethertype, .. },
            Medium::Ethernet { interface: other, vlan: other_vlan, ethertype: other_type, .. },
        ) => interface == other && vlan == other_vlan && ethertype == other_type,
        _ => a == b,
    }
}

impl Medium {
    /// Returns n if this link carries every n-th heartbeat of a typical pair. It is 1 unless the
    /// link is too slow.
    pub fn every(&self, interval: Duration) -> u8 {
        self.every_of(interval, SERIAL_FRAME_BYTES)
    }
}

/// Names the links by interface and type, adding port and group only to disambiguate.
pub(super) fn name_links<'a>(media: impl Iterator<Item = &'a Medium> + Clone) -> Vec<Link> {
    let short = |medium: &Medium| match medium {
        Medium::Broadcast { interface, .. } => format!("{interface} broadcast"),
        Medium::Multicast { interface, .. } => format!("{interface} multicast"),
        Medium::Unicast { interface, .. } => format!("{interface} unicast"),
        Medium::Ethernet { interface, vlan: None, .. } => format!("{interface} ethernet"),
        Medium::Ethernet { interface, vlan: Some(vlan), .. } => {
            format!("{interface} ethernet vlan {vlan}")
        }
        Medium::Serial { device, .. } => device.display().to_string(),
    };
    let long = |medium: &Medium| match medium {
        Medium::Broadcast { port, .. } | Medium::Unicast { port, .. } => {
            format!("{} port {port}", short(medium))
        }
        Medium::Multicast { port, group, ttl, .. } => {
            format!("{} {group} port {port} ttl {ttl}", short(medium))
        }
        Medium::Ethernet { ethertype, .. } => format!("{} type {ethertype:#06x}", short(medium)),
        Medium::Serial { .. } => short(medium),
    };
    media
        .clone()
        .map(|medium| {
            let alike = media.clone().filter(|other| short(other) == short(medium)).count();
            let name = if alike > 1 { long(medium) } else { short(medium) };
            Link::new(name, medium.clone())
        })
        .collect()
}

fn check_groups(raw: &Raw, report: &mut Diagnostics) {
    let groups = &raw.groups;
    // Groups that could not be read have already been reported.
    if groups.is_empty() && report.errors() == 0 {
        let fix = "add `[[group]]` to latido.toml, or a line to haresources";
        report.warning(raw.whole, "no groups: there is nothing to take over", fix);
    }
    if let Some(extra) = groups.get(GROUPS_MAX) {
        let message = format!("{} groups: the limit is {GROUPS_MAX}", groups.len());
        report.error(extra.name.at, message, "merge groups that move together");
    }
    virtual_macs::check(groups, report);
    let mut seen: Vec<(&RawResource, usize)> = Vec::new();
    for (index, group) in groups.iter().enumerate() {
        let name = &group.name;
        if let Some(first) = groups[..index].iter().find(|other| other.name.value == name.value) {
            let line = report.line(first.name.at);
            let message = format!("group {} is already defined in line {line}", name.value);
            report.error(name.at, message, "merge the two, or rename one");
        }
        if group.resources.is_empty() && group.notify.is_empty() {
            let fix = "add `resources = [{ address = \"192.168.0.20/24\" }]`, or remove the group";
            report.error(name.at, format!("group {} has no resources", name.value), fix);
        }
        if group.resources.len() > RESOURCES_MAX {
            let message = format!("more than {RESOURCES_MAX} resources in a group");
            report.error(name.at, message, "split the group");
        }
        check_preference(group, &raw.nodes, report);
        for condition in group.needs.iter().filter(|one| !is_condition(&one.value)) {
            let message = format!("`{}` is not a valid condition name", condition.value);
            report.error(condition.at, message, CONDITION_NAME);
        }
        for resource in &group.resources {
            if let ResourceSpec::Address(address) = &resource.kind {
                check_address(address, resource.at, report);
            }
            check_unique(resource, index, &seen, groups, report);
            seen.push((resource, index));
        }
        order::check(group, &raw.source, report);
    }
}

fn check_preference(group: &RawGroup, nodes: &[Located<String>], report: &mut Diagnostics) {
    let known: Vec<&str> = nodes.iter().map(|node| node.value.as_str()).collect();
    for (index, node) in group.prefer.iter().enumerate() {
        if !known.contains(&node.value.as_str()) {
            let all = format!("write one of the nodes: {}", known.join(", "));
            let fix = did_you_mean(&node.value, &known, &all);
            report.error(node.at, format!("unknown node {}", node.value), fix);
        }
        if group.prefer[..index].iter().any(|other| other.value == node.value) {
            report.error(node.at, format!("{} appears twice", node.value), "list it once");
        }
    }
    if group.prefer.len() == 1 && known.len() > 1 {
        let message = format!("only {} may own group {}", group.prefer[0].value, group.name.value);
        report.warning(
            group.prefer[0].at,
            message,
            "add the other node, or no takeover is possible",
        );
    }
}

fn check_address(address: &AddressConfig, at: At, report: &mut Diagnostics) {
    if let Some(why) = unusable(address.address, address.prefix) {
        let fix = match hosts(address.address, address.prefix) {
            Some((first, last)) => {
                format!("choose an unused address from {first} to {last}")
            }
            None => "give the address that clients use, such as 192.168.0.20/24".to_string(),
        };
        report.error(at, format!("{} {why}", address.address), fix);
    }
    if let Some(label) = &address.label {
        if label.contains(|c: char| c.is_whitespace() || c.is_control() || c == '/') {
            report.error(at, format!("`{label}` is not a valid label"), "for example `eth0:0`");
        }
        if label.len() > INTERFACE_MAX {
            let message = format!("the label {label} is longer than {INTERFACE_MAX} bytes");
            report.error(at, message, "shorten what comes after the `:`");
        }
        if address.address.is_ipv6() {
            report.error(at, "an IPv6 address cannot have a label", "remove the label");
        }
        if let Some(interface) = &address.interface
            && label.strip_prefix(interface.as_str()).is_none_or(|rest| !rest.starts_with(':'))
        {
            let message = format!("the label {label} does not match the interface {interface}");
            report.error(at, message, format!("write it as `{interface}:0`"));
        }
        check_colons(label, at, report);
    }
    if address.virtual_mac.is_some() && address.label.is_some() {
        let message = "a label conflicts with `virtual_mac`, which uses a separate interface";
        report.error(at, message, "remove the label");
    }
    if address.virtual_mac.is_some() && address.interface.as_deref() == Some("lo") {
        report.error(at, "the loopback interface has no MAC address", "remove `virtual_mac`");
    }
    if address.broadcast.is_some_and(|broadcast| !broadcast.is_ipv4() || address.address.is_ipv6())
    {
        report.error(at, "only an IPv4 address has a broadcast address", "remove it");
    }
    check_broadcast(address, at, report);
}

/// Warns about a label that ends with a colon or has two colons. The text after two colons was
/// probably meant as a resource, and is not started.
fn check_colons(label: &str, at: At, report: &mut Diagnostics) {
    let Some((device, rest)) = label.split_once(':') else { return };
    match rest.trim_start_matches(':') {
        "" => {
            let message = format!("the label `{label}` ends with a colon");
            report.warning(at, message, format!("write `{device}`, or `{device}:0` for a label"));
        }
        after if rest.starts_with(':') => {
            let message = format!("`{label}` is treated as a label, although it has two colons");
            let fix = format!(
                "if {after} is a resource, write it separately: `{device} {after}`; a label has \
                 one colon: `{device}:{after}`"
            );
            report.warning(at, message, fix);
        }
        _ => {}
    }
}

/// Warns if the netmask and the broadcast address disagree, which indicates a typo.
fn check_broadcast(address: &AddressConfig, at: At, report: &mut Diagnostics) {
    let (IpAddr::V4(own), Some(IpAddr::V4(broadcast)), Some(bits @ 1..=30)) =
        (address.address, address.broadcast, address.prefix)
    else {
        return;
    };
    let of = |bits: u8| subnet_v4(own, bits).broadcast();
    if broadcast == of(bits) || broadcast.is_broadcast() {
        return;
    }
    let message = format!("{broadcast} is not the broadcast address of {own}/{bits}");
    // If several prefix lengths fit, prefer /24.
    let fix = match [24].into_iter().chain(1..=30).find(|bits| of(*bits) == broadcast) {
        Some(fits) => {
            format!("did you mean {own}/{fits}? Use the interface's netmask: see `ip address`")
        }
        None => format!("omit it: the netmask implies {}", of(bits)),
    };
    report.warning(at, message, fix);
}

/// Reports a resource that duplicates one in `seen`. A duplicate address is an error, and a service
/// in two groups is a warning.
fn check_unique(
    resource: &RawResource,
    group: usize,
    seen: &[(&RawResource, usize)],
    groups: &[RawGroup],
    report: &mut Diagnostics,
) {
    let same = |other: &&(&RawResource, usize)| match (&resource.kind, &other.0.kind) {
        (ResourceSpec::Address(a), ResourceSpec::Address(b)) => a.address == b.address,
        (ResourceSpec::Service { name: a, .. }, ResourceSpec::Service { name: b, .. }) => a == b,
        (ResourceSpec::Mount(a), ResourceSpec::Mount(b)) => {
            // Mounts of the same disk conflict only across groups, because a group may mount
            // several parts of its disk.
            a.directory == b.directory || other.1 != group && a.is_disk() && a.device == b.device
        }
        (ResourceSpec::Compose(a), ResourceSpec::Compose(b)) => a.file == b.file,
        (ResourceSpec::Ipvs(_), _) => false,
        (a, b) => a == b,
    };
    let Some((first, other)) = seen.iter().find(same) else { return };
    let line = report.line(first.at);
    let name = resource.name();
    let owner = groups.get(*other).map_or("", |group| &group.name.value);
    match resource.kind {
        ResourceSpec::Address(_) | ResourceSpec::Compose(_) => {
            let message = format!("{name} already belongs to group {owner} (line {line})");
            let fix = "a Compose file or an address can be in only one group";
            report.error(resource.at, message, fix);
        }
        // Heartbeat configurations are exempt, for compatibility.
        ResourceSpec::Mount(_) | ResourceSpec::Drbd(_)
            if group != *other && resource.replaces.is_none() =>
        {
            let message =
                format!("{name}: its disk already belongs to group {owner} (line {line})");
            let fix = "two nodes writing to one disk corrupt it: put both in one group";
            report.error(resource.at, message, fix);
        }
        _ if group == *other => {
            let message = format!("{name} is in this group twice (line {line})");
            report.error(resource.at, message, "list it once");
        }
        _ => {
            let message = format!("{name} is also in group {owner} (line {line})");
            let fix = "on a node that runs both groups, stopping either one stops this resource: \
                        put both addresses in one group";
            report.warning(resource.at, message, fix);
        }
    }
}

fn make_group(group: RawGroup, nodes: &[String]) -> GroupConfig {
    let prefer = group
        .prefer
        .iter()
        .filter_map(|node| nodes.iter().position(|known| *known == node.value))
        .collect();
    let mut resources: Vec<Resource> = group
        .resources
        .into_iter()
        .map(|resource| {
            let default = default_timeout(&resource.kind, resource.replaces.as_deref());
            Resource {
                name: resource.name(),
                start_timeout: resource.start_timeout.unwrap_or(default),
                stop_timeout: resource.stop_timeout.unwrap_or(default),
                monitoring: resource.monitoring,
                checks: resource.checks,
                replaces: resource.replaces,
                kind: resource.kind,
            }
        })
        .collect();
    names::number_namesakes(&mut resources);
    let needs = group.needs.into_iter().map(|condition| condition.value).collect();
    let RawGroup { name, failback, objective, tracks, notify, ignore_ports, tickle, .. } = group;
    GroupConfig {
        name: name.value,
        prefer,
        failback,
        resources,
        needs,
        tracks,
        notify,
        objective,
        ignore_ports,
        tickle,
    }
}

/// The default start and stop timeout. A resource that `replaces` a script gets a script's timeout,
/// because nodes that still run the script compare the value.
pub(super) fn default_timeout(kind: &ResourceSpec, replaces: Option<&str>) -> Duration {
    let is_quick = replaces.is_none() && kind.facts().footprint == crate::Footprint::Network;
    if is_quick { ADDRESS_TIMEOUT } else { SERVICE_TIMEOUT }
}
