//! The discovery of the links between the machines.
use super::wiring_advice::{self, PortTrial};
use crate::console::{localized, say};
use crate::remote::{
    AgentSession, BeaconPlan, ConfigSummary, LinkEnd, NetworkPort, ProbeOutcome, Survey,
    opening_command,
};
use latido_config::{ServicePort, Transport, per_node_value, toml_string};
use latido_core::limits::LINKS_MAX;
use latido_messages::msg;

const BAUD: u32 = 115_200;
const HEARTBEAT_PORT: u16 = 694;

/// A port to probe, and the `[[link]]` table used to open it.
struct LinkCandidate<'a> {
    device: &'a str,
    table: String,
}

fn ethernet(device: &str) -> LinkCandidate<'_> {
    // Use IEEE's second experimental EtherType, because a running daemon listens to the first.
    let table = format!("[[link]]\nethernet = {}\nethertype = 0x88b6\n", toml_string(device));
    LinkCandidate { device, table }
}

fn serial(device: &str, baud: u32) -> LinkCandidate<'_> {
    LinkCandidate { device, table: crate::initial_config::serial_link(device, baud) }
}

/// The probe results, one per machine.
struct Wiring(Vec<ProbeOutcome>);

impl Wiring {
    fn probe(
        machines: &[AgentSession],
        candidates: &[Vec<LinkCandidate<'_>>],
        seconds: u32,
    ) -> Result<Wiring, String> {
        let [a, b, c, d, ..] = latido_config::random_key()?;
        let (tag, mut plans) = (u32::from_le_bytes([a, b, c, d]), Vec::new());
        for (machine, ports) in (0..).zip(candidates) {
            let links = ports.iter().map(|port| port.table.clone()).collect();
            plans.push(BeaconPlan { tag, machine, links, seconds });
        }
        AgentSession::probe(&machines[..candidates.len()], plans).map(Wiring)
    }

    /// The errors of the ports that could not be opened, each with its machine's name.
    fn errors(&self, machines: &[AgentSession]) -> impl Iterator<Item = String> {
        let outcomes = machines.iter().zip(&self.0);
        outcomes.flat_map(|(machine, it)| it.errors.iter().map(|error| machine.error(error)))
    }

    fn report_skipped(&self, machines: &[AgentSession]) {
        for error in self.errors(machines) {
            say(msg!(pair_port_skipped, error));
        }
    }

    /// Whether a port received frames from `from`. A port is a pair of machine and candidate
    /// indices; `None` stands for a running daemon.
    fn hears(&self, (machine, link): (usize, usize), from: Option<(usize, usize)>) -> bool {
        self.0[machine].received.iter().any(|it| {
            usize::from(it.link) == link && it.from.map(|(a, b)| (a.into(), b.into())) == from
        })
    }

    fn connects(&self, one: (usize, usize), other: (usize, usize)) -> bool {
        self.hears(one, Some(other)) && self.hears(other, Some(one))
    }

    /// What each port of the two nodes has received, except their first ones, which are the LAN.
    fn trials<'a>(&self, candidates: &[Vec<LinkCandidate<'a>>]) -> Vec<PortTrial<'a>> {
        let ports = |node: usize| (0..candidates[node].len()).map(move |link| (node, link));
        let all = || ports(0).chain(ports(1));
        let named = |(node, link): (usize, usize)| (node, candidates[node][link].device);
        let trial = |port: (usize, usize)| PortTrial {
            port: named(port),
            heard: all().filter(|from| self.hears(port, Some(*from))).map(named).collect(),
            is_on_switch: self.hears(port, Some((1 - port.0, 0))),
        };
        all().filter(|port| port.1 > 0).map(trial).collect()
    }
}

/// Brings up the interfaces that may have a crossover cable, and returns their names. A rollback,
/// including the one that ends a dry run, takes them down again.
pub(super) fn raise_spare_cards(
    machine: &AgentSession,
    survey: &Survey,
) -> Result<Vec<String>, String> {
    let mut raised = Vec::new();
    for NetworkPort { name, .. } in survey.interfaces.iter().filter(|it| it.spare && !it.up) {
        machine.on_rollback(&["ip", "link", "set", "dev", name, "down"])?;
        if machine.test(&["ip", "link", "set", "dev", name, "up"])?.success {
            raised.push(name.clone());
        }
    }
    Ok(raised)
}

/// The probe duration. It is longer if a card was down, to allow for link negotiation.
fn probe_seconds(surveys: &[Survey]) -> u32 {
    let mut ports = surveys.iter().flat_map(|survey| &survey.interfaces);
    if ports.any(|port| port.spare && !port.up) { 5 } else { 2 }
}

/// Finds the interface in the floating address's subnet. With `may_be_routed`, as for a witness,
/// falls back to the interface with a route to that address.
pub(crate) fn lan_port<'a>(
    machine: &AgentSession,
    survey: &'a Survey,
    may_be_routed: bool,
) -> Result<&'a NetworkPort, String> {
    let ports = || survey.interfaces.iter();
    let routed = ports().find(|port| may_be_routed && survey.route.as_ref() == Some(&port.name));
    ports().find(|port| port.lan_prefix.is_some()).or(routed).ok_or_else(|| {
        let own = ports().filter_map(|it| {
            Some(localized(msg!(pair_address_on, address = it.address.as_ref()?, card = it.name)))
        });
        machine.error(&localized(msg!(pair_no_subnet, own = own.collect::<Vec<_>>().join(", "))))
    })
}

/// The per-node TOML value for the two nodes.
pub(super) fn for_both(machines: &[AgentSession], [one, other]: [&str; 2]) -> String {
    per_node_value(&[(&machines[0].name, one), (&machines[1].name, other)])
}

pub(super) fn report(what: &str, machines: &[AgentSession], [one, other]: [&str; 2]) {
    let (here, there) = (&machines[0].name, &machines[1].name);
    say(msg!(pair_found, what, one, here, other, there));
}

/// Each machine's port in the LAN. The third machine is the witness.
pub(super) fn lan_ports<'a>(
    machines: &[AgentSession],
    surveys: &'a [Survey],
) -> Result<Vec<&'a NetworkPort>, String> {
    let all = machines.iter().zip(surveys).enumerate();
    all.map(|(index, (machine, survey))| lan_port(machine, survey, index == 2)).collect()
}

/// The start of a `[[link]]` table for unicast to these ports.
fn unicast_to(ports: &[&NetworkPort], port: u16) -> String {
    let peers = ports.iter().map(|it| toml_string(it.address.as_deref().unwrap_or("")));
    let port = if port == HEARTBEAT_PORT { String::new() } else { format!("port      = {port}\n") };
    format!(
        "[[link]]\nudp       = \"unicast\"\npeers     = [{}]\n{port}",
        Vec::from_iter(peers).join(", ")
    )
}

/// Tries a UDP link that begins with `head` on the paths to and from the last machine. Returns why
/// it does not work, with the rules that the firewalls need.
fn try_udp(
    machines: &[AgentSession],
    lan: &[&NetworkPort],
    (head, number): (&str, u16),
) -> Result<Option<String>, String> {
    let table = |name| format!("{head}interface = {}\n", toml_string(name));
    let candidates =
        lan.iter().map(|it| vec![LinkCandidate { device: &it.name, table: table(&it.name) }]);
    let wiring = Wiring::probe(machines, &Vec::from_iter(candidates), 2)?;
    if let Some(error) = wiring.errors(machines).next() {
        return Ok(Some(error));
    }
    let last = lan.len() - 1;
    let paths = (0..last).flat_map(|other| [(last, other), (other, last)]);
    let blocked =
        Vec::from_iter(paths.filter(|&(from, to)| !wiring.hears((to, 0), Some((from, 0)))));
    let Some(&(from, to)) = blocked.first() else { return Ok(None) };
    let port = ServicePort { transport: Transport::Udp, number };
    let (sender, card) = (&machines[from].name, &lan[to].name);
    let mut failure =
        machines[to].error(&localized(msg!(pair_no_frames, sender, card, port = port.to_string())));
    for deaf in (0..lan.len()).filter(|it| blocked.iter().any(|(_, to)| to == it)) {
        let (machine, card) = (&machines[deaf], lan[deaf]);
        let place = (card.address.as_deref().unwrap_or("0.0.0.0"), card.name.as_str());
        let fix = opening_command(machine, port, place)?;
        failure += &localized(msg!(pair_fix_on, node = machine.name, fix));
    }
    Ok(Some(failure))
}

/// The `[[link]]` table for the LAN of two nodes: broadcast if that works, otherwise unicast.
pub(super) fn lan_link(machines: &[AgentSession], lan: &[&NetworkPort]) -> Result<String, String> {
    let mut head = "[[link]]\nudp       = \"broadcast\"\n".to_owned();
    let no_broadcast = try_udp(machines, lan, (&head, HEARTBEAT_PORT))?;
    if no_broadcast.is_some() {
        head = unicast_to(lan, HEARTBEAT_PORT);
        try_udp(machines, lan, (&head, HEARTBEAT_PORT))?.map_or(Ok(()), Err)?;
    }
    let devices = [lan[0].name.as_str(), &lan[1].name];
    report(&localized(msg!(pair_lan)), machines, devices);
    no_broadcast.into_iter().for_each(|why| say(msg!(pair_unicast, why)));
    Ok(format!("{head}interface = {}\n\n", for_both(machines, devices)))
}

/// The `[[link]]` table that carries only votes, and its port. That is the next one if the nodes'
/// own link `is_unicast`. Warns if the witness's address can change.
pub(super) fn witness_link(
    machines: &[AgentSession],
    lan: &[&NetworkPort],
    is_unicast: bool,
) -> Result<(String, u16), String> {
    let (witness, port) = (&machines[2], HEARTBEAT_PORT + u16::from(is_unicast));
    let address = lan[2].address.as_deref().unwrap_or_default();
    let leases = witness.test(&["ip", "-oneline", "address", "show", "to", address, "dynamic"])?;
    if leases.success && !leases.text.is_empty() {
        say(msg!(pair_dhcp_lease, node = witness.name, address));
    }
    let (head, name) = (unicast_to(&lan[2..], port), toml_string(&witness.name));
    let interface = for_both(machines, [&lan[0].name, &lan[1].name]);
    Ok((format!("{head}interface = {interface}\nwitness   = {name}\n\n"), port))
}

/// Fails unless unicast to this port passes between the witness and both nodes.
pub(super) fn probe_witness(
    machines: &[AgentSession],
    lan: &[&NetworkPort],
    port: u16,
) -> Result<(), String> {
    try_udp(machines, lan, (&unicast_to(lan, port), port))?.map_or(Ok(()), Err)
}

/// Whether raw Ethernet frames pass both ways between these cards of the two nodes.
pub(super) fn connects(machines: &[AgentSession], devices: [&str; 2]) -> Result<bool, String> {
    let wiring = Wiring::probe(machines, &devices.map(|device| vec![ethernet(device)]), 2)?;
    wiring.report_skipped(machines);
    Ok(wiring.connects((0, 0), (1, 0)))
}

/// The `[[link]]` tables for the cables that a running pair does not use yet.
pub(super) fn new_cable_links(
    machines: &[AgentSession],
    surveys: &[Survey],
    summaries: &[ConfigSummary],
) -> Result<String, String> {
    let lan = machines.iter().zip(surveys).map(|(machine, it)| lan_port(machine, it, true));
    match lan.collect::<Result<Vec<_>, _>>() {
        Ok(lan) => cable_links(machines, surveys, &lan, summaries),
        // Without a known LAN, a card on the switch would pass for a direct cable.
        Err(_) => Ok(String::new()),
    }
}

/// The `[[link]]` tables for the crossover and serial cables between the two nodes, without the
/// links that they have `configured`.
pub(super) fn cable_links(
    machines: &[AgentSession],
    surveys: &[Survey],
    lan: &[&NetworkPort],
    configured: &[ConfigSummary],
) -> Result<String, String> {
    let both_have_serial = surveys.iter().all(|survey| !survey.serial.is_empty());
    let links_of = |node: usize| configured.get(node).map_or(&[][..], |it| &it.links);
    let mut candidates = Vec::new();
    for (node, (survey, lan)) in surveys.iter().zip(lan).enumerate() {
        // Index 0 is the LAN. A card that receives its frames is on the switch, not a direct cable.
        let mut ports = vec![ethernet(&lan.name)];
        ports.extend(survey.interfaces.iter().filter(|it| it.spare).map(|it| ethernet(&it.name)));
        ports.extend(survey.serial.iter().filter(|_| both_have_serial).map(|it| serial(it, BAUD)));
        let is_link =
            |port: &LinkCandidate<'_>| links_of(node).iter().any(|it| it.device == port.device);
        ports.retain(|port| port.device == lan.name || !is_link(port));
        candidates.push(ports);
    }
    let (mut tables, mut used) = (Vec::new(), Vec::new());
    let mut has_serial = links_of(0).iter().any(|link| link.baud.is_some());
    if candidates.iter().all(|ports| ports.len() > 1) {
        let wiring = Wiring::probe(machines, &candidates, probe_seconds(surveys))?;
        wiring.report_skipped(machines);
        for here in (1..candidates[0].len()).filter(|it| !wiring.hears((0, *it), Some((1, 0)))) {
            let mut free = (1..candidates[1].len()).filter(|there| !used.contains(there));
            let Some(there) = free.find(|it| wiring.connects((0, here), (1, *it))) else {
                continue;
            };
            used.push(there);
            let devices = [candidates[0][here].device, candidates[1][there].device];
            let value = for_both(machines, devices);
            if devices[0].starts_with('/') {
                has_serial = true;
                report(&localized(msg!(pair_serial)), machines, devices);
                tables.push(format!("[[link]]\nserial = {value}\nbaud   = {BAUD}\n\n"));
            } else {
                report(&localized(msg!(pair_crossover)), machines, devices);
                tables.push(format!("[[link]]\nethernet = {value}\ndirect   = true\n\n"));
            }
        }
        wiring_advice::report_unused(machines, &wiring.trials(&candidates))?;
    }
    if !has_serial {
        wiring_advice::report_untried(machines, surveys)?;
    }
    tables.truncate(LINKS_MAX.saturating_sub(links_of(0).len().max(1)));
    Ok(tables.concat())
}

/// A node that joins an existing configuration, possibly with different hardware.
pub(super) struct Newcomer<'a> {
    /// The joining node's index among the two machines.
    pub(super) index: usize,
    /// The joining node's configured links.
    pub(super) links: &'a [LinkEnd],
    pub(super) peer_links: &'a [LinkEnd],
}

/// Finds the new node's interfaces and serial ports whose names differ from the configuration.
/// Returns pairs of old and new names.
pub(super) fn renamed_ports(
    machines: &[AgentSession],
    surveys: &[Survey],
    newcomer: &Newcomer<'_>,
) -> Result<Vec<(String, String)>, String> {
    let (me, peer) = (newcomer.index, 1 - newcomer.index);
    let (survey, mut renamed) = (&surveys[me], Vec::<(String, String)>::new());
    for (own, other) in newcomer.links.iter().zip(newcomer.peer_links) {
        let exists = |machine: &AgentSession| machine.test(&["test", "-e", &own.device]);
        let mut candidates = [Vec::new(), Vec::new()];
        match own.baud {
            _ if renamed.iter().any(|(old, _)| *old == own.device) => continue,
            Some(_) if exists(&machines[me])?.success => continue,
            Some(baud) => {
                let taken = |port: &String| {
                    newcomer.links.iter().any(|link| link.device == *port)
                        || renamed.iter().any(|(_, new)| new == port)
                };
                let free = survey.serial.iter().filter(|port| !taken(port));
                candidates[me].extend(free.map(|port| serial(port, baud)));
                // Open the peer's port only if no daemon runs there; a daemon holds it and sends by
                // itself.
                if machines[peer].status()?.is_none() {
                    candidates[peer].push(serial(&other.device, baud));
                }
            }
            None => {
                let fits = |port: &&NetworkPort| match own.udp_table {
                    Some(_) => port.up && port.address.is_some(),
                    None => port.up || port.spare,
                };
                let ports = survey.interfaces.iter().filter(fits);
                candidates[me].extend(ports.map(|port| ethernet(&port.name)));
                candidates[peer].push(ethernet(&other.device));
            }
        }
        let raw = own.baud.is_none() && own.udp_table.is_none();
        let wiring =
            Wiring::probe(machines, &candidates, if raw { probe_seconds(surveys) } else { 2 })?;
        wiring.report_skipped(machines);
        let works = |at| wiring.connects((me, at), (peer, 0)) || wiring.hears((me, at), None);
        let found = (0..candidates[me].len()).filter(|at| works(*at));
        let found: Vec<&str> = found.map(|at| candidates[me][at].device).collect();
        if let Some(new) = found.first().filter(|_| !found.contains(&own.device.as_str())) {
            say(msg!(pair_port_renamed, node = machines[me].name, new, old = own.device));
            renamed.push((own.device.clone(), (*new).to_owned()));
        }
    }
    Ok(renamed)
}
