//! The firewall test: each node probes the checked service ports of another node.
use super::{AgentSession, ConfigDraft};
use crate::console::{localized, say};
use crate::port_test::{PublicPorts, word};
use latido_config::{Medium, NodeConfig, ServicePort, Transport, position_of};
use latido_messages::msg;

const SECONDS: u32 = 20;

/// One node's end of a test.
struct LanEnd<'a> {
    machine: &'a AgentSession,
    interface: String,
    address: String,
}

impl<'a> LanEnd<'a> {
    /// The machine's end in the subnet of `address`, if it has one.
    fn of(machine: &'a AgentSession, address: &str) -> Result<Option<Self>, String> {
        let mut cards = machine.survey(address)?.interfaces.into_iter();
        let lan = cards.find(|card| card.lan_prefix.is_some());
        Ok(lan.and_then(|it| Some(LanEnd { machine, interface: it.name, address: it.address? })))
    }
}

/// A port on which one node's packets do not reach another.
struct ClosedPort {
    node: String,
    port: String,
    sender: String,
    fix: String,
}

/// Fails if a firewall in the LAN stops the heartbeats between a new node and one of the others.
pub(crate) fn test_heartbeats(
    new: &AgentSession,
    others: &[&AgentSession],
    config: &NodeConfig,
) -> Result<(), String> {
    let mut shared = config.links.iter().filter(|it| it.nodes.is_empty() && it.witness.is_none());
    let port = shared.find_map(|link| match link.medium {
        Medium::Broadcast { port, .. } | Medium::Unicast { port, .. } => Some(port),
        _ => None,
    });
    let Some((number, lan)) = port.zip(config.addresses().next()) else { return Ok(()) };
    let (ports, lan) =
        ([ServicePort { transport: Transport::Udp, number }], lan.address.to_string());
    for other in others {
        let ends = [LanEnd::of(new, &lan)?, LanEnd::of(other, &lan)?];
        let closed = closed_in_ring(&Vec::from_iter(ends.into_iter().flatten()), &ports)?;
        if let Some(ClosedPort { node, port, sender, fix }) = closed.into_iter().next() {
            return Err(localized(msg!(node_port_closed, node, port, sender, fix)));
        }
    }
    Ok(())
}

/// Prints a warning for each closed port. The packets go to the nodes' own addresses, so a rule for
/// the floating address or for certain clients may still open it.
pub(crate) fn test_ports(machines: &[&AgentSession], draft: &ConfigDraft) -> Result<(), String> {
    // Only root can read the files that the configuration names.
    let list = ["latido", "port-test", "list", "--", &draft.node];
    let listed = machines[0].test_with(&list, &draft.file.bytes)?;
    let Ok(all) = serde_json::from_slice::<Vec<PublicPorts>>(listed.text.as_bytes()) else {
        skipped(machines[0], &localized(msg!(deploy_test_needs_version)));
        return Ok(());
    };
    for PublicPorts { address, nodes, ports } in all {
        let mut ends = Vec::new();
        for machine in machines.iter().filter(|it| position_of(&nodes, &it.name).is_some()) {
            match LanEnd::of(machine, &address.to_string())? {
                Some(end) => ends.push(end),
                None => skipped(machine, &localized(msg!(deploy_no_own_address, address))),
            }
        }
        for ClosedPort { node, port, sender, fix } in closed_in_ring(&ends, &ports)? {
            say(msg!(deploy_port_closed, node, port, sender, fix));
        }
    }
    Ok(())
}

fn skipped(machine: &AgentSession, why: &str) {
    say(msg!(deploy_firewall_untested, node = machine.name, why));
}

/// Tests the ports in a ring: each machine sends to the next one.
fn closed_in_ring(ends: &[LanEnd<'_>], ports: &[ServicePort]) -> Result<Vec<ClosedPort>, String> {
    let mut closed = Vec::new();
    if ends.len() < 2 {
        return Ok(closed);
    }
    let previous = |at: usize| (at + ends.len() - 1) % ends.len();
    let words: Vec<String> = ports.iter().map(|port| word(*port)).collect();
    for (at, end) in ends.iter().enumerate() {
        let (from, to) = (&ends[previous(at)], &ends[(at + 1) % ends.len()]);
        let mut command =
            vec!["latido", "port-test", "exchange", &end.address, &from.address, &to.address];
        command.extend(words.iter().map(String::as_str));
        end.machine.start(&command, SECONDS)?;
    }
    let mut outputs = Vec::new();
    for end in ends {
        outputs.push(end.machine.reply::<super::protocol::RemoteOutput>()?);
    }
    for (at, end) in ends.iter().enumerate() {
        let (own, sender) = (&outputs[at], &outputs[previous(at)]);
        if !own.success || !sender.success {
            skipped(end.machine, &localized(msg!(deploy_test_needs_version)));
            continue;
        }
        for (port, word) in ports.iter().zip(&words) {
            let arrived = own.text.lines().any(|line| line == format!("arrived {word}"));
            // A successful connection counts too: packets for a container are forwarded, not
            // received.
            if !arrived && !sender.text.lines().any(|line| line == format!("connected {word}")) {
                closed.push(ClosedPort {
                    node: end.machine.name.clone(),
                    port: port.to_string(),
                    sender: ends[previous(at)].machine.name.clone(),
                    fix: opening_command(end.machine, *port, (&end.address, &end.interface))?,
                });
            }
        }
    }
    Ok(closed)
}

/// How to open a port that is known to be blocked on a machine.
pub(crate) fn opening_command(
    machine: &AgentSession,
    port: ServicePort,
    (address, interface): (&str, &str),
) -> Result<String, String> {
    let (transport, number) = (port.transport.word(), port.number.to_string());
    let command =
        ["latido", "port-test", "rule", "--blocked", transport, &number, "--", address, interface];
    let found = Some(machine.test(&command)?).filter(|it| it.success && !it.text.is_empty());
    Ok(found.map_or_else(
        || localized(msg!(deploy_no_firewall, port = port.to_string())),
        |found| found.text,
    ))
}
