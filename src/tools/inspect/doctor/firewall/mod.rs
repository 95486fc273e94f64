//! Firewall diagnosis: finds rules on this machine that drop heartbeats, traffic between the nodes'
//! companions, or clients of the groups' services, and names the missing rule.
//!
//! Only definite drops are reported, since a false alarm would make the administrator open a
//! correct firewall. IP rules do not apply to raw Ethernet or serial links.
mod iptables;
mod nft;
mod rules;

#[cfg(test)]
mod tests;

use super::Diagnosis;
use crate::FindingLevel;
use latido_config::{Link, Medium, NodeConfig, PAGE_PORT, SYNC_PORT, ServicePort};
use latido_storage::volume::VolumeRecord;
use rules::{FirewallTable, Packet, PacketCast};
use std::net::{IpAddr, SocketAddr};
use std::process::{Command, Stdio};

/// The tool that manages the rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum FirewallManager {
    Ufw,
    Firewalld,
    /// The rules are written directly with `nft`.
    Nft,
    Iptables,
}

pub(super) fn check(diagnosis: &mut Diagnosis<'_>) {
    // Skip a system given with `--root`, such as a mounted SD card: its rules are not in the
    // running kernel.
    if !diagnosis.running() {
        return;
    }
    let tables = read();
    if tables.is_empty() {
        let ufw =
            diagnosis.read("etc/ufw/ufw.conf").is_some_and(|text| text.contains("ENABLED=yes"));
        if ufw || diagnosis.exists("run/firewalld") {
            let who = if ufw { "ufw is active" } else { "firewalld is active" };
            let fix = "run as root to check whether it allows heartbeats";
            diagnosis.report("firewall", FindingLevel::Note, who, fix);
        }
        return;
    }
    let manager = manager(&tables);
    let complaints = diagnosis.config.map(|config| complaints(config, &tables, manager));
    let complaints = complaints.unwrap_or_default();
    let found = !complaints.is_empty();
    for (what, fix) in complaints {
        diagnosis.report("firewall", FindingLevel::Warning, what, fix);
    }
    let who = match manager {
        Some(FirewallManager::Ufw) => "ufw is active",
        Some(FirewallManager::Firewalld) => "firewalld is active",
        _ => "rules are loaded",
    };
    match diagnosis.config {
        Some(_) if !found => diagnosis
            .good("firewall", format!("{who}; no rule is known to drop heartbeats or clients")),
        None if manager.is_some() => {
            let fix = "heartbeats need UDP port 694 between the nodes";
            diagnosis.report("firewall", FindingLevel::Note, who, fix);
        }
        _ => {}
    }
}

/// All IP rules; empty without permission to read them.
fn read() -> Vec<FirewallTable> {
    let mut tables = nft::read(&output("nft", &["-j", "list", "ruleset"]));
    tables.extend(iptables::read(&output("iptables-save", &[]), false));
    tables.extend(iptables::read(&output("ip6tables-save", &[]), true));
    tables
}

/// A program's output; empty if it is missing or fails.
fn output(program: &str, args: &[&str]) -> String {
    // These directories may not be in the user's PATH.
    let places = ["/usr/sbin/", "/sbin/", "/usr/bin/", ""];
    let run = |place: &&str| {
        let mut command = Command::new(format!("{place}{program}"));
        latido_platform::permissions::admit(&mut command).ok()?;
        command.args(args).stdin(Stdio::null()).stderr(Stdio::null()).output().ok()
    };
    let found = places.iter().find_map(run).filter(|output| output.status.success());
    found.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default()
}

fn manager(tables: &[FirewallTable]) -> Option<FirewallManager> {
    let chain = |beginning: &str| {
        tables.iter().flat_map(|table| &table.chains).any(|chain| chain.name.starts_with(beginning))
    };
    if chain("ufw-") {
        return Some(FirewallManager::Ufw);
    }
    if tables.iter().any(|table| table.name.ends_with(" firewalld")) || chain("IN_public") {
        return Some(FirewallManager::Firewalld);
    }
    None
}

/// The blocked traffic, with fixes. Each link is reported once.
fn complaints(
    config: &NodeConfig,
    tables: &[FirewallTable],
    manager: Option<FirewallManager>,
) -> Vec<(String, String)> {
    let mut found = Vec::new();
    let sync = config.balance.sync.as_ref().map(|sync| {
        let (interface, (group, port)) =
            (sync.interface.clone(), latido_platform::ipvs::SYNC_GROUP);
        Link::new(
            &sync.interface,
            Medium::Multicast { interface, port, group: group.into(), ttl: 1 },
        )
    });
    let sync = sync.iter().map(|link| ("IPVS sync messages", link));
    for (traffic, link) in config.links.iter().map(|link| ("heartbeats", link)).chain(sync) {
        let dropped = packets(link).into_iter().find_map(|packet| {
            tables.iter().find_map(|table| Some((table, table.dropped(&packet)?, packet.clone())))
        });
        if let Some((table, chain, packet)) = dropped {
            let direction = if packet.input { "incoming" } else { "outgoing" };
            let what = format!(
                "{direction} {traffic} on {} may be dropped: no rule allows UDP port {} (chain {} \
                 of {})",
                link.name, packet.port, chain.name, table.name
            );
            found.push((what, fix_command(manager, &table.name, &chain.name, &packet)));
        }
    }
    if config.web.is_wanted() {
        let what = "the nodes may fail to share page, history and notification state";
        found.extend(connections(config, (PAGE_PORT, what), tables, manager));
    }
    if !config.syncs.is_empty() {
        let what = "file sync between the nodes may fail";
        found.extend(connections(config, (SYNC_PORT, what), tables, manager));
    }
    if config.monitor.is_wanted() {
        let what = "the nodes may send duplicate alerts for watches";
        found.extend(connections(
            config,
            (latido_config::monitor::WATCH_PORT, what),
            tables,
            manager,
        ));
    }
    let records =
        config.volumes.iter().filter_map(|it| Some((it, VolumeRecord::read(&it.name).ok()?)));
    for (volume, record) in records {
        let is_encrypted =
            volume.encrypt && !latido_config::is_cable_address(record.own.address.ip());
        found.extend(replication(
            (&volume.name, record.own.address, is_encrypted),
            tables,
            manager,
        ));
    }
    found.extend(references(config, tables));
    for group in &config.groups {
        for (port, floating) in group.public_ports() {
            let packet = client_packet(port, (floating.address, floating.interface.as_deref()));
            found.extend(dropping_chain(tables, &packet).map(|(table, chain)| {
                let what = format!(
                    "clients cannot reach {} on this node: no rule allows {port} (chain {chain} \
                     of {table}). If the port is internal, add `outside = false` to its check",
                    group.name
                );
                (what, fix_command(manager, table, chain, &packet))
            }));
        }
    }
    // Remove duplicates: a port may be checked on both an IPv4 and an IPv6 address.
    found.dedup();
    found
}

/// The evidence that a port is blocked.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Certainty {
    /// No test result is available. The port counts as blocked only if the rules drop its packets
    /// from every sender.
    ByRules,
    /// Test packets did not arrive.
    Observed,
}

/// The command that opens a port of this address and interface in this machine's firewall.
pub fn opening_command(
    port: ServicePort,
    place: (IpAddr, Option<&str>),
    certainty: Certainty,
) -> Option<String> {
    let (tables, packet) = (read(), client_packet(port, place));
    let likely = || {
        let chains = tables.iter().filter(|table| table.applies_to(&packet));
        let chains = chains.flat_map(|table| table.chains.iter().map(move |chain| (table, chain)));
        let inputs = chains.filter(|(_, chain)| chain.hook == Some(true) && chain.may_drop());
        let (table, chain) = inputs.min_by_key(|(_, chain)| !chain.drops)?;
        (certainty == Certainty::Observed).then_some((table.name.as_str(), chain.name.as_str()))
    };
    let (table, chain) = dropping_chain(&tables, &packet).or_else(likely)?;
    Some(fix_command(manager(&tables), table, chain, &packet))
}

fn client_packet(port: ServicePort, (address, interface): (IpAddr, Option<&str>)) -> Packet {
    Packet {
        v6: address.is_ipv6(),
        input: true,
        interface: interface.unwrap_or_default().to_owned(),
        protocol: port.transport.word(),
        port: port.number,
        cast: PacketCast::One,
        answer: false,
        from_client: true,
    }
}

/// The names of the table and the chain that certainly drop a packet.
fn dropping_chain<'a>(tables: &'a [FirewallTable], packet: &Packet) -> Option<(&'a str, &'a str)> {
    if packet.from_client && tables.iter().any(|table| table.may_redirect(packet)) {
        return None;
    }
    tables
        .iter()
        .find_map(|table| Some((table.name.as_str(), table.dropped(packet)?.name.as_str())))
}

/// Reports the consequence and the fix if a TCP port is blocked between the nodes.
fn connections(
    config: &NodeConfig,
    (port, follows): (u16, &str),
    tables: &[FirewallTable],
    manager: Option<FirewallManager>,
) -> Option<(String, String)> {
    let packet = |packet| Packet { protocol: "tcp", port, cast: PacketCast::One, ..packet };
    // The nodes also connect over a direct cable, as they would over an IPv6 link on its card.
    let cables = config.addressed_cables().into_iter().flat_map(|cable| {
        let peers = cable.addresses.iter().map(ToString::to_string).collect();
        packets(&Link::new("", Medium::Unicast { interface: cable.interface, port, peers }))
    });
    let mut packets = config.links.iter().flat_map(packets).chain(cables).map(packet);
    packets.find_map(|packet| {
        let (table, chain) = dropping_chain(tables, &packet)?;
        let what = format!("{follows}: no rule allows TCP port {port} (chain {chain} of {table})");
        Some((what, fix_command(manager, table, chain, &packet)))
    })
}

/// Reports what is blocked of a volume's traffic at this address: DRBD, and the keys and packets of
/// its encryption.
fn replication(
    (name, address, is_encrypted): (&str, SocketAddr, bool),
    tables: &[FirewallTable],
    manager: Option<FirewallManager>,
) -> Vec<(String, String)> {
    let all = [("tcp", address.port()), ("udp", address.port()), ("esp", 0)];
    let complaint = |(protocol, port): (&'static str, u16)| {
        [true, false].into_iter().find_map(|input| {
            let (v6, interface, cast) = (address.is_ipv6(), String::new(), PacketCast::One);
            let (answer, from_client) = (false, false);
            let packet = Packet { v6, input, interface, protocol, port, cast, answer, from_client };
            let (table, chain) = dropping_chain(tables, &packet)?;
            let traffic = match protocol {
                "esp" => "the protocol ESP".to_owned(),
                _ => format!("{} port {port}", protocol.to_uppercase()),
            };
            let what = format!(
                "the volume {name} may fail to replicate: no rule allows {traffic} (chain {chain} \
                 of {table})"
            );
            Some((what, fix_command(manager, table, chain, &packet)))
        })
    };
    all.into_iter().take(if is_encrypted { 3 } else { 1 }).filter_map(complaint).collect()
}

/// A link's incoming and outgoing datagrams; none for a non-IP link.
fn packets(link: &Link) -> Vec<Packet> {
    let (interface, port, cast, v6) = match &link.medium {
        Medium::Broadcast { interface, port } => (interface, port, PacketCast::All, false),
        Medium::Multicast { interface, port, group, .. } => {
            (interface, port, PacketCast::Group, group.is_ipv6())
        }
        Medium::Unicast { interface, port, peers } => {
            let v6 = |peer: &String| matches!(peer.parse(), Ok(IpAddr::V6(_)));
            (interface, port, PacketCast::One, peers.iter().all(v6))
        }
        Medium::Ethernet { .. } | Medium::Serial { .. } => return Vec::new(),
    };
    let packet = |input| Packet {
        v6,
        input,
        interface: interface.clone(),
        protocol: "udp",
        port: *port,
        cast,
        answer: false,
        from_client: false,
    };
    vec![packet(true), packet(false)]
}

/// The command that adds the missing rule, for the tool in use.
fn fix_command(
    manager: Option<FirewallManager>,
    table: &str,
    chain: &str,
    packet: &Packet,
) -> String {
    let Packet { interface, port, input, protocol, .. } = packet;
    let by = if table.starts_with("iptables") || table.starts_with("ip6tables") {
        FirewallManager::Iptables
    } else {
        FirewallManager::Nft
    };
    // A manager cannot open a port in rules that were written outside it.
    let its_own = |manager: &FirewallManager| match manager {
        FirewallManager::Firewalld if by == FirewallManager::Nft => table.ends_with(" firewalld"),
        _ => {
            let filter = table.ends_with(" filter") || !table.contains(' ');
            matches!(chain, "INPUT" | "OUTPUT") && filter
        }
    };
    let [ufw, firewalld, nft, iptables] = match port {
        0 => [
            String::new(),
            format!("protocol={protocol}"),
            format!("meta l4proto {protocol}"),
            String::new(),
        ],
        _ => [
            format!(" port {port}"),
            format!("port={port}/{protocol}"),
            format!("{protocol} dport {port}"),
            format!(" --dport {port}"),
        ],
    };
    match manager.filter(its_own).unwrap_or(by) {
        FirewallManager::Ufw => {
            let direction = if *input { "in" } else { "out" };
            let on = if interface.is_empty() { String::new() } else { format!(" on {interface}") };
            format!("ufw allow {direction}{on} to any{ufw} proto {protocol}")
        }
        FirewallManager::Firewalld => {
            // Without a zone of its own, the interface is in the default zone.
            let zone = output("firewall-cmd", &[&format!("--get-zone-of-interface={interface}")]);
            let zone = zone.split_whitespace().next().map(|zone| format!(" --zone={zone}"));
            format!(
                "firewall-cmd --permanent{} --add-{firewalld} && firewall-cmd --reload",
                zone.unwrap_or_default()
            )
        }
        // nftables.conf needs the bare rule. With the whole command in it, the file fails to load
        // and the machine boots with no firewall.
        FirewallManager::Nft => format!(
            "`nft insert rule {table} {chain} {nft} accept`; to persist it, \
             add `{nft} accept` to /etc/nftables.conf on its own line in \
             `table {table}`, `chain {chain}`, directly below `type … hook …`. Validate the file \
             with `nft -c -f /etc/nftables.conf`"
        ),
        FirewallManager::Iptables => format!(
            "{table} -I {chain} -p {protocol}{iptables} -j ACCEPT; to persist it: \
             netfilter-persistent save"
        ),
    }
}

/// Reports blocked pings to reference hosts, which make a node consider itself isolated.
fn references(config: &NodeConfig, tables: &[FirewallTable]) -> Option<(String, String)> {
    let host = config.references.hosts.iter().flatten().next()?;
    let v6 = matches!(host.parse(), Ok(IpAddr::V6(_)));
    let packet = |input| Packet {
        v6,
        input,
        interface: String::new(),
        protocol: if v6 { "ipv6-icmp" } else { "icmp" },
        port: 0,
        cast: PacketCast::One,
        answer: input,
        from_client: false,
    };
    let dropped = |packet: Packet| tables.iter().any(|table| table.dropped(&packet).is_some());
    [true, false].into_iter().any(|input| dropped(packet(input))).then(|| {
        let what = format!("pings to reference hosts ({host}) may be dropped");
        (
            what,
            "allow outgoing ICMP and its replies (ct state established,related accept)".to_owned(),
        )
    })
}
