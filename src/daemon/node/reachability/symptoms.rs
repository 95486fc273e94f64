//! Diagnosis of a peer's silence from the observed symptoms.
use latido_api::SilenceCause;
use latido_messages::{Message, ToArgument, msg};
use std::net::IpAddr;

/// The observed symptoms.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Symptoms {
    /// The peer is a witness.
    pub(super) witness: bool,
    /// The peer's addresses that were probed.
    pub(super) asked: Vec<IpAddr>,
    /// This node has no route to any of the probed addresses.
    pub(super) no_route: bool,
    /// The peer's addresses that answered an echo request.
    pub(super) echoed: Vec<IpAddr>,
    /// The peer's addresses that answered an ARP request.
    pub(super) resolved: Vec<IpAddr>,
    /// How many reference hosts were probed.
    pub(super) references: usize,
    /// How many reference hosts answered.
    pub(super) reached: usize,
    /// Names of links without a carrier.
    pub(super) no_carrier: Vec<String>,
    /// Whether several links use network interfaces and none of those has a carrier.
    pub(super) all_carriers: bool,
    /// Names of serial links whose modem lines dropped.
    pub(super) lines_down: Vec<String>,
    /// The link on which frames that claim to be from the peer fail authentication.
    pub(super) unsealed: Option<String>,
    /// Names of serial links that receive only noise.
    pub(super) noise: Vec<String>,
    /// UDP ports used for heartbeats.
    pub(super) ports: Vec<u16>,
    /// Heartbeats also use media that no firewall filters.
    pub(super) beside: bool,
}

/// Why no heartbeat arrives from a reachable machine, and the remedy.
fn unheard(seen: &Symptoms) -> Message {
    let daemon = if seen.witness { msg!(silence_witness) } else { msg!(silence_daemon) };
    let Some(port) = seen.ports.first() else { return msg!(silence_without_udp, daemon) };
    let firewall = msg!(silence_firewall, ports = seen.ports, port);
    // A firewall alone cannot silence a serial line or raw Ethernet. A witness has many other
    // reasons not to answer.
    match seen.beside || seen.witness {
        false => msg!(silence_only_udp, firewall, daemon),
        true => msg!(silence_all_media, firewall, daemon),
    }
}

/// Joins the items with commas, or returns `None` if there are none.
fn list<T: ToArgument>(all: &[T]) -> Option<Message> {
    (!all.is_empty()).then(|| Message::join(all, ", "))
}

/// Infers the cause from the symptoms.
pub(super) fn evaluate(seen: &Symptoms) -> (SilenceCause, Message) {
    let (count, reached) = (seen.references, seen.reached);
    let (carrier, lines) = (list(&seen.no_carrier), list(&seen.lines_down));
    if let Some(link) = &seen.unsealed {
        (SilenceCause::Key, msg!(silence_key, link))
    } else if let Some(addresses) = list(&seen.echoed).or_else(|| list(&seen.resolved)) {
        let icmp = !seen.echoed.is_empty();
        (SilenceCause::Hung, msg!(silence_answers, icmp, addresses, why = unheard(seen)))
    } else if count > 0 && reached == 0 || seen.all_carriers {
        let parts = [
            (count > 0).then(|| msg!(silence_no_references, count)),
            carrier.map(|links| msg!(silence_no_carrier_here, links)),
            Some(msg!(silence_own_fault)),
        ];
        (SilenceCause::Us, Message::join(parts.iter().flatten(), "; "))
    } else if let Some(links) = list(&seen.noise) {
        (SilenceCause::Noise, msg!(silence_noise, links))
    } else if let Some(links) = carrier {
        (SilenceCause::Carrier, msg!(silence_carrier, links, lines))
    } else if let Some(lines) = lines {
        (SilenceCause::Lines, msg!(silence_lines, lines))
    } else if let Some(addresses) = list(&seen.asked).filter(|_| seen.no_route) {
        (SilenceCause::Silent, msg!(silence_no_route, addresses))
    } else if let Some(addresses) = list(&seen.asked) {
        (SilenceCause::Silent, msg!(silence_total, addresses, reached, count))
    } else {
        (SilenceCause::Silent, msg!(silence_no_address, port = seen.ports.first()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cause(seen: &Symptoms) -> (SilenceCause, String) {
        let (cause, why) = evaluate(seen);
        (cause, why.into())
    }

    fn asked() -> Symptoms {
        Symptoms { asked: vec!["10.77.0.1".parse().unwrap()], ..Symptoms::default() }
    }

    #[test]
    fn what_is_seen_names_the_cause() {
        let address = asked().asked;
        let carrier = vec!["eth1 broadcast".to_owned()];
        let lines = vec!["/dev/ttyUSB0".to_owned()];
        let lost = Symptoms { references: 2, ..asked() };
        let cases = [
            (asked(), SilenceCause::Silent, "10.77.0.1 answers neither ICMP nor ARP"),
            (Symptoms::default(), SilenceCause::Silent, "its address is unknown"),
            (
                Symptoms { reached: 1, ..lost.clone() },
                SilenceCause::Silent,
                "1 of 2 reference hosts",
            ),
            (
                Symptoms { echoed: address.clone(), ..asked() },
                SilenceCause::Hung,
                "ICMP from 10.77.0.1",
            ),
            (
                Symptoms { resolved: address.clone(), ..asked() },
                SilenceCause::Hung,
                "ARP for 10.77.0.1",
            ),
            (lost.clone(), SilenceCause::Us, "0 of 2"),
            (
                Symptoms { no_carrier: carrier.clone(), ..asked() },
                SilenceCause::Carrier,
                "eth1 broadcast",
            ),
            (
                Symptoms { lines_down: lines.clone(), ..asked() },
                SilenceCause::Lines,
                "/dev/ttyUSB0",
            ),
            (
                Symptoms { noise: lines.clone(), ..asked() },
                SilenceCause::Noise,
                "data arrives on /dev/ttyUSB0",
            ),
            (
                Symptoms { noise: lines.clone(), no_carrier: carrier.clone(), ..asked() },
                SilenceCause::Noise,
                "no valid frames",
            ),
            (
                Symptoms { unsealed: Some("eth0".into()), echoed: address.clone(), ..asked() },
                SilenceCause::Key,
                "on eth0 fail authentication",
            ),
            // The more informative symptom takes precedence.
            (
                Symptoms { no_carrier: carrier.clone(), ..lost.clone() },
                SilenceCause::Us,
                "no carrier here",
            ),
            (Symptoms { echoed: address, ..lost }, SilenceCause::Hung, "ICMP"),
            (
                Symptoms { no_carrier: carrier.clone(), all_carriers: true, ..asked() },
                SilenceCause::Us,
                "the fault is local",
            ),
            (
                Symptoms { no_carrier: carrier, lines_down: lines, ..asked() },
                SilenceCause::Carrier,
                "no carrier on eth1",
            ),
        ];
        for (seen, expected, words) in cases {
            let (cause, text) = cause(&seen);
            assert_eq!(cause, expected, "{seen:?}: {text}");
            assert!(text.contains(words), "{text}");
        }
    }
}
