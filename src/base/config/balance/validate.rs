//! Validation of virtual services, whichever file they were read from.
use super::{BalanceConfig, ConnectionSync, IpvsPart, SERVERS_MAX, SERVICES_MAX, VirtualService};
use crate::diagnostic::{At, Diagnostics, Located};
use crate::raw::{Raw, RawGroup, RawResource};
use crate::suggest::did_you_mean;
use crate::{Check, Medium, Monitoring, ResourceSpec, files, name_hash};
use latido_platform::ipvs::{Forwarding, IpvsServer, ServiceKey};
use std::path::{Path, PathBuf};

/// The schedulers of Linux 6.
const SCHEDULERS: [&str; 14] =
    ["rr", "wrr", "lc", "wlc", "lblc", "lblcr", "dh", "sh", "sed", "nq", "fo", "ovf", "mh", "twos"];
/// The size limit of the services as TOML. The daemon saves its configuration as one `latido.toml`,
/// which must stay within the file size limit.
const TEXT_MAX: usize = files::FILE_MAX as usize * 3 / 4;

/// The load balancing configuration before validation.
#[derive(Default)]
pub struct RawBalance {
    /// The virtual services.
    pub services: Vec<RawVirtualService>,
    /// Where connections are synchronised.
    pub sync: SyncChoice,
    /// The ID of the sync daemons; `None`: derived from the cluster's name.
    pub sync_id: Option<u8>,
    /// ldirectord's `maintenancedir`: a file in it drains a server.
    pub maintenance_dir: Option<PathBuf>,
    /// See [`BalanceConfig::timeouts`].
    pub timeouts: [Option<u32>; 3],
}

/// Where the connection sync daemons run.
#[derive(Default)]
pub enum SyncChoice {
    /// Nowhere.
    #[default]
    Off,
    /// On a direct cable, if there are virtual services: sync messages are not authenticated.
    OnCable,
    /// On the best heartbeat interface, if there are virtual services.
    Automatic,
    /// On this interface.
    On(String),
}

/// A virtual service with its source locations. An empty `group` selects the group that has the
/// service's address.
pub struct RawVirtualService {
    /// Its settings.
    pub service: VirtualService,
    /// The location of the service.
    pub at: At,
    /// The location of its scheduler.
    pub scheduler_at: At,
    /// The location of each server, followed by that of the fallback.
    pub servers_at: Vec<At>,
}

/// Validates the services and assigns them to their groups, each of which gets an `ipvs` resource.
pub(crate) fn complete(raw: &mut Raw, report: &mut Diagnostics) -> BalanceConfig {
    let RawBalance { mut services, sync, sync_id, maintenance_dir, timeouts } =
        std::mem::take(&mut raw.balance);
    for written in &mut services {
        join_group(written, &mut raw.groups, report);
    }
    check_services(&services, report);
    let interface = match (sync, services.first()) {
        (SyncChoice::On(interface), _) => Some(interface),
        (SyncChoice::Automatic, Some(first)) => sync_interface(raw).or_else(|| {
            let message = "no interface for connection sync: a takeover breaks open connections";
            report.warning(first.at, message, "add `[ipvs]` with `sync = \"eth0\"`, or `false`");
            None
        }),
        (SyncChoice::OnCable, Some(first)) => cable_interface(raw).or_else(|| {
            let message = "no direct cable for connection sync: a takeover breaks open connections";
            let fix = "add a `udp` link with `direct = true`. Or add `[ipvs]` with `sync = false`, \
                       or with `sync = true` if you trust the LAN: anyone there can then see and \
                       redirect the connections";
            report.warning(first.at, message, fix);
            None
        }),
        (SyncChoice::Off | SyncChoice::OnCable | SyncChoice::Automatic, _) => None,
    };
    let id = sync_id.unwrap_or(name_hash(&raw.cluster).to_le_bytes()[0].max(1));
    BalanceConfig {
        services: services.into_iter().map(|written| written.service).collect(),
        sync: interface.map(|interface| ConnectionSync { interface, id }),
        maintenance_dir,
        timeouts,
    }
}

/// The links between the nodes that have IP, which connection sync needs.
fn udp_links(raw: &Raw) -> impl Iterator<Item = &Located<Medium>> {
    let has_ip = |it: &Medium| !matches!(it, Medium::Ethernet { .. } | Medium::Serial { .. });
    let udp = raw.links.iter().filter(move |link| has_ip(&link.value));
    udp.filter(|link| raw.to_witnesses.iter().all(|(at, _)| *at != link.at))
}

fn cable_interface(raw: &Raw) -> Option<String> {
    let cable = udp_links(raw).find(|link| raw.direct.contains(&link.at))?;
    cable.value.interface().map(str::to_owned)
}

/// Chooses the interface for connection sync, a direct cable if there is one.
fn sync_interface(raw: &Raw) -> Option<String> {
    let best = udp_links(raw).min_by_key(|link| !raw.direct.contains(&link.at));
    best.and_then(|link| link.value.interface()).map(str::to_owned).or_else(|| {
        let mut resources = raw.groups.iter().flat_map(|group| &group.resources);
        resources.find_map(|resource| match &resource.kind {
            ResourceSpec::Address(address) => address.interface.clone(),
            _ => None,
        })
    })
}

fn join_group(written: &mut RawVirtualService, groups: &mut [RawGroup], report: &mut Diagnostics) {
    let (service, at) = (&mut written.service, written.at);
    let address = service.rule.key.listen().map(|listen| listen.ip());
    let is_it = |resource: &RawResource| match &resource.kind {
        ResourceSpec::Address(known) => Some(known.address) == address,
        _ => false,
    };
    let holder = groups.iter().position(|group| group.resources.iter().any(is_it));
    let names: Vec<&str> = groups.iter().map(|group| &*group.name.value).collect();
    let all = format!("write `group = \"…\"` with one of: {}", names.join(", "));
    let found = match (&*service.group, address) {
        ("", Some(address)) => holder.ok_or_else(|| {
            let fix = format!("add `{{ address = \"{address}\" }}` to a group's `resources`");
            (format!("no group has the address {address}"), fix)
        }),
        ("", None) if names.len() == 1 => Ok(0),
        ("", None) => Err(("a firewall mark does not identify a group".to_owned(), all)),
        (name, _) => (names.iter().position(|known| *known == name))
            .ok_or_else(|| (format!("unknown group {name}"), did_you_mean(name, &names, &all))),
    };
    let index = match found {
        Ok(index) => index,
        Err((message, fix)) => return report.error(at, message, fix),
    };
    if let Some(address) = address.filter(|_| holder != Some(index)) {
        let message = format!("{address} is not an address of group {}", names[index]);
        report.warning(at, message, "add it to that group: IPVS balances only local addresses");
    }
    let (group, kind) = (&mut groups[index], ResourceSpec::Ipvs(IpvsPart::Table));
    service.group.clone_from(&group.name.value);
    if group.resources.iter().all(|resource| resource.kind != kind) {
        group.resources.push(RawResource {
            at,
            written: String::new(),
            kind,
            start_timeout: None,
            stop_timeout: None,
            monitoring: Monitoring::default(),
            checks: Vec::new(),
            replaces: None,
        });
    }
}

/// Validates services regardless of their groups. The messages suit every file format.
pub fn check_services(all: &[RawVirtualService], report: &mut Diagnostics) {
    let (mut servers, mut bytes) = (0, 0);
    for (index, written) in all.iter().enumerate() {
        let key = written.service.rule.key;
        servers += written.service.servers.len();
        if index == SERVICES_MAX || servers > SERVERS_MAX {
            let message =
                format!("more than {SERVICES_MAX} virtual services or {SERVERS_MAX} real servers");
            return report.error(written.at, message, "remove some, or use a second cluster");
        }
        bytes += written.service.table().len();
        if bytes > TEXT_MAX {
            let message = format!("the virtual services exceed {} KiB as TOML", TEXT_MAX >> 10);
            let fix = "give fewer servers a weight, a limit or a check of their own";
            return report.error(written.at, message, fix);
        }
        if let Some(first) = all[..index].iter().find(|other| other.service.rule.key == key) {
            let message = format!("{key} is already defined in line {}", report.line(first.at));
            report.error(written.at, message, "merge the two, or change the port or protocol");
        }
        check_rule(written, report);
        check_servers(written, report);
    }
}

fn check_rule(written: &RawVirtualService, report: &mut Diagnostics) {
    let (rule, at) = (&written.service.rule, written.at);
    let name = &*rule.scheduler;
    let is_loaded = || {
        name.chars().all(|c| c.is_ascii_alphanumeric())
            && Path::new(&format!("/sys/module/ip_vs_{name}")).exists()
    };
    if !SCHEDULERS.contains(&name) && !is_loaded() {
        let fix = did_you_mean(name, &SCHEDULERS, &format!("one of {}", SCHEDULERS.join(", ")));
        report.error(written.scheduler_at, format!("unknown scheduler `{name}`"), fix);
    }
    if rule.key.listen().is_some_and(|listen| listen.port() == 0) && rule.persistence.is_none() {
        report.error(at, "port 0 (all ports) requires persistence", "add it, or name a port");
    }
    if rule.one_packet && matches!(rule.key, ServiceKey::Tcp(_)) {
        report.error(at, "one-packet scheduling is only for UDP", "remove it, or use UDP");
    }
    if let Some(persistence) = rule.persistence.filter(|it| it.prefix == 0 && rule.key.is_ipv6()) {
        let message = format!("invalid IPv6 netmask {}", persistence.prefix);
        report.error(at, message, "use a prefix length from 1 to 128");
    }
    if written.service.servers.is_empty() && written.servers_at.is_empty() {
        report.warning(at, format!("{} has no servers", rule.key), "add one, or clients fail");
    }
}

fn check_servers(written: &RawVirtualService, report: &mut Diagnostics) {
    let (service, key) = (&written.service, written.service.rule.key);
    let all = service.servers.iter().map(|server| &server.rule).chain(&service.fallback);
    for (index, (rule, at)) in all.zip(&written.servers_at).enumerate() {
        if let Some((message, fix)) = server_mistake(rule, key) {
            report.error(*at, message, fix);
        }
        let Some(server) = service.servers.get(index) else { continue };
        let address = rule.address;
        if service.servers[..index].iter().any(|other| other.rule.address == address) {
            report.error(*at, format!("server {address} appears twice"), "list it once");
        }
        if key.listen().is_some_and(|listen| listen.ip() == address.ip()) {
            let message =
                format!("server {address} has the virtual address: it is always the owner");
            report.warning(*at, message, "write the server's own address");
        }
        let needs_port = |check: &Check| check.for_host("", Some(1)) != check.for_host("", None);
        if address.port() == 0 && service.check_templates(server).iter().any(needs_port) {
            let message = format!("server {} has no port for its check", address.ip());
            report.error(*at, message, "name the port in the check (ldirectord.cf: `checkport`)");
        }
    }
}

fn server_mistake(server: &IpvsServer, key: ServiceKey) -> Option<(String, &'static str)> {
    let (address, ip) = (server.address, server.address.ip());
    Some(if address.is_ipv6() != key.is_ipv6() {
        (format!("{ip} and {key} differ in IP version"), "use one service for each version")
    } else if ip.is_unspecified() || ip.is_multicast() {
        (format!("{ip} is not the address of a server"), "use the server's own address")
    } else if server.method != Forwarding::Nat && key.port() != 0 && address.port() != key.port() {
        let message = format!("{address}: only NAT can forward port {} to another", key.port());
        (message, "omit the server's port, or use NAT")
    } else if server.resume_connections > server.max_connections {
        (format!("{ip}: the lower connection limit is above the upper one"), "correct the limits")
    } else {
        return None;
    })
}
