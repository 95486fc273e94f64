//! The firewall test: each node probes the checked service ports of another node.
use super::{AgentSession, ConfigDraft};
use crate::console::{localized, say};
use crate::port_test::{PublicPorts, word};
use latido_config::{ServicePort, position_of};
use latido_messages::msg;

const SECONDS: u32 = 20;

/// One node's end of a test.
struct LanEnd<'a> {
    machine: &'a AgentSession,
    interface: String,
    address: String,
}

/// Prints a warning for each closed port. The packets go to the nodes' own addresses, so a rule for
/// the floating address or for certain clients may still open it.
pub(crate) fn test_ports(machines: &[&AgentSession], draft: &ConfigDraft) -> Result<(), String> {
    // Only root can read the files that the configuration names.
    let list = ["latido", "port-test", "list", "--", &draft.node];
    let listed = machines[0].test_with(&list, &draft.file.bytes)?;
    let Ok(all) = serde_json::from_str::<Vec<PublicPorts>>(&listed.text) else {
        skipped(machines[0], &localized(msg!(deploy_test_needs_version)));
        return Ok(());
    };
    for PublicPorts { address, nodes, ports } in all {
        let mut ends = Vec::new();
        for machine in machines.iter().filter(|it| position_of(&nodes, &it.name).is_some()) {
            let mut cards = machine.survey(&address.to_string())?.interfaces.into_iter();
            let lan = cards.find(|card| card.lan_prefix.is_some());
            match lan.and_then(|card| Some((card.name, card.address?))) {
                Some((interface, address)) => ends.push(LanEnd { machine, interface, address }),
                None => skipped(machine, &localized(msg!(deploy_no_own_address, address))),
            }
        }
        if ends.len() > 1 {
            test_ring(&ends, &ports)?;
        }
    }
    Ok(())
}

fn skipped(machine: &AgentSession, why: &str) {
    say(msg!(deploy_firewall_untested, node = machine.name, why));
}

/// Tests the ports in a ring: each machine sends to the next one.
fn test_ring(ends: &[LanEnd<'_>], ports: &[ServicePort]) -> Result<(), String> {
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
                say(msg!(
                    deploy_port_closed,
                    node = end.machine.name,
                    port = port.to_string(),
                    sender = ends[previous(at)].machine.name,
                    fix = opening_command(end.machine, *port, (&end.address, &end.interface))?
                ));
            }
        }
    }
    Ok(())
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
