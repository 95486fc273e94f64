//! Comparison of two nodes' links, to find out whether the nodes can communicate.
//!
//! Interface and device names may differ, and a node may have extra links. Ports, multicast groups
//! and baud rates must match.
use super::Disagreement;
use crate::{Link, Medium, NodeConfig, format_duration};
use std::mem::discriminant;
use std::time::Duration;

/// Two links that should be the ends of one path, but are incompatible.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkMismatch {
    /// The mismatch and its fix.
    pub difference: Disagreement,
    /// Whether this is the only link between the two nodes.
    pub alone: bool,
    /// The text to point at in the second configuration: a port, group or interface.
    pub word: String,
}

/// The links over which nodes with these two configurations cannot communicate.
pub fn deaf_links(a: &NodeConfig, b: &NodeConfig) -> Vec<LinkMismatch> {
    let mut theirs: Vec<&Link> = b.links.iter().filter(|link| link.witness.is_none()).collect();
    let (mut unheard, mut pairs, mut connected) = (Vec::new(), Vec::new(), false);
    // If both nodes list the same single peer, that is a mistake unless the peer may be a witness.
    let lonely = a.witnesses.is_empty() && b.witnesses.is_empty();
    for ours in a.links.iter().filter(|link| link.witness.is_none()) {
        match take(&mut theirs, |link| ends(&link.medium) == ends(&ours.medium), ours) {
            Some(other) if lonely && one_peer(&ours.medium, &other.medium) => {
                pairs.push((ours, other));
            }
            Some(_) => connected = true,
            None => unheard.push(ours),
        }
    }
    // Pair the remaining links by interface, then by type.
    for by_interface in [true, false] {
        unheard.retain(|ours| {
            let alike = |link: &Link| match by_interface {
                true => {
                    let interface = link.medium.interface();
                    interface.is_some() && interface == ours.medium.interface()
                }
                false => discriminant(&link.medium) == discriminant(&ours.medium),
            };
            let found = take(&mut theirs, alike, ours);
            pairs.extend(found.map(|other| (*ours, other)));
            found.is_none()
        });
    }
    // A switch may add or strip a VLAN tag, so a tag on only one side can be correct.
    connected |= pairs.iter().any(|(one, other)| tag_alone(&one.medium, &other.medium));
    let mut found: Vec<LinkMismatch> =
        pairs.into_iter().map(|(ours, other)| deaf((a, ours), (b, other), !connected)).collect();
    if found.is_empty() && !connected {
        found.push(nothing_in_common(a, b));
    }
    found
}

/// Removes and returns a matching link: the one on the same interface, otherwise the first.
fn take<'a>(
    links: &mut Vec<&'a Link>,
    fits: impl Fn(&Link) -> bool,
    ours: &Link,
) -> Option<&'a Link> {
    let same = |link: &Link| link.medium.interface() == ours.medium.interface();
    let place = links.iter().position(|link| fits(link) && same(link));
    let place = place.or_else(|| links.iter().position(|link| fits(link)))?;
    Some(links.remove(place))
}

/// Describes the settings that must match at both ends of a link.
fn ends(medium: &Medium) -> String {
    match medium {
        Medium::Broadcast { port, .. } => format!("broadcast, UDP port {port}"),
        Medium::Multicast { port, group, .. } => format!("multicast to {group}, UDP port {port}"),
        Medium::Unicast { port, .. } => format!("unicast, UDP port {port}"),
        Medium::Ethernet { vlan, ethertype, .. } => {
            let tag = vlan.map_or("no VLAN tag".to_owned(), |vlan| format!("VLAN {vlan}"));
            format!("raw Ethernet, type {ethertype:#06x}, {tag}")
        }
        Medium::Serial { baud, line, .. } => match &line.bus {
            Some(bus) => {
                let slot = format_duration(Duration::from_micros(bus.pace(*baud).slot));
                format!("RS-485, {baud} baud, slots of {slot}")
            }
            None => format!("serial, {baud} baud"),
        },
    }
}

/// Whether both nodes list the same single peer. One node is then that peer, and sends nothing.
fn one_peer(a: &Medium, b: &Medium) -> bool {
    match (a, b) {
        (Medium::Unicast { peers, .. }, Medium::Unicast { peers: others, .. }) => {
            peers.len() == 1 && peers == others
        }
        (Medium::Ethernet { peers, .. }, Medium::Ethernet { peers: others, .. }) => {
            peers.len() == 1 && peers == others
        }
        _ => false,
    }
}

fn tag_alone(a: &Medium, b: &Medium) -> bool {
    match (a, b) {
        (
            Medium::Ethernet { vlan, ethertype, .. },
            Medium::Ethernet { vlan: other, ethertype: same, .. },
        ) => ethertype == same && vlan.is_some() != other.is_some(),
        _ => false,
    }
}

fn deaf(
    (a, ours): (&NodeConfig, &Link),
    (b, other): (&NodeConfig, &Link),
    alone: bool,
) -> LinkMismatch {
    let (here, there) = (a.source.path().display(), b.source.path().display());
    let name = match ours.name == other.name {
        true => ours.name.clone(),
        false => format!("{} and {}", ours.name, other.name),
    };
    let rest = if alone { ", and no other link connects them" } else { "" };
    if one_peer(&ours.medium, &other.medium) && ends(&ours.medium) == ends(&other.medium) {
        let peer = match &ours.medium {
            Medium::Unicast { peers, .. } => peers.first().cloned(),
            Medium::Ethernet { peers, .. } => peers.first().map(ToString::to_string),
            _ => None,
        }
        .unwrap_or_default();
        let what = format!(
            "link {name}: both {here} and {there} send only to {peer}. That is one node's own \
             address, so the other node receives nothing{rest}"
        );
        let fix = "list the addresses of both nodes in both files: a node skips its own".into();
        return LinkMismatch { difference: Disagreement { what, fix }, alone, word: peer };
    }
    let what = format!(
        "link {name}: `{}` in {here}, but `{}` in {there}. The nodes cannot communicate over \
         it{rest}",
        ends(&ours.medium),
        ends(&other.medium)
    );
    let heartbeat = a.source.is_heartbeat() && b.source.is_heartbeat();
    let fix = fix(&ours.medium, &other.medium, heartbeat).to_owned();
    let word = word(&ours.medium, &other.medium);
    LinkMismatch { difference: Disagreement { what, fix }, alone, word }
}

fn nothing_in_common(a: &NodeConfig, b: &NodeConfig) -> LinkMismatch {
    let names = |config: &NodeConfig| {
        let names: Vec<&str> = config.links.iter().map(|link| link.name.as_str()).collect();
        names.join(", ")
    };
    let what = format!(
        "all links: `{}` in {}, but `{}` in {}. None of them connects the nodes",
        names(a),
        a.source.path().display(),
        names(b),
        b.source.path().display()
    );
    let fix = "both nodes need a link of the same kind on the same cable or network".to_owned();
    LinkMismatch { difference: Disagreement { what, fix }, alone: true, word: String::new() }
}

fn fix(a: &Medium, b: &Medium, heartbeat: bool) -> &'static str {
    if discriminant(a) != discriminant(b) {
        return "use the same kind of link on both nodes";
    }
    match (a, heartbeat) {
        (Medium::Multicast { .. }, true) => {
            "write the same group and the same port in the `mcast` lines of both nodes"
        }
        (Medium::Serial { .. }, true) => {
            "write the same `baud` line above the `serial` lines of both nodes"
        }
        (_, true) => {
            "write the same `udpport` line above the links in ha.cf of both nodes, or none (694)"
        }
        (Medium::Multicast { .. }, false) => "write the same `group` and `port` on both nodes",
        (Medium::Broadcast { .. } | Medium::Unicast { .. }, false) => {
            "write the same `port` on both nodes"
        }
        (Medium::Ethernet { .. }, false) => {
            "write the same `ethertype` and `vlan` on both nodes; a VLAN tag on just one side \
             works only if a switch between them strips it"
        }
        (Medium::Serial { .. }, false) => "write the same `baud`, `mode` and `slot` on both nodes",
    }
}

/// The differing value in the second configuration.
fn word(a: &Medium, b: &Medium) -> String {
    match (a, b) {
        (Medium::Multicast { group, .. }, Medium::Multicast { group: other, .. })
            if group != other =>
        {
            other.to_string()
        }
        (Medium::Serial { baud, .. }, Medium::Serial { baud: other, .. }) if baud != other => {
            other.to_string()
        }
        (
            Medium::Broadcast { port, .. }
            | Medium::Multicast { port, .. }
            | Medium::Unicast { port, .. },
            Medium::Broadcast { port: other, .. }
            | Medium::Multicast { port: other, .. }
            | Medium::Unicast { port: other, .. },
        ) if port != other => other.to_string(),
        (_, Medium::Serial { device, .. }) => device.display().to_string(),
        (_, other) => other.interface().unwrap_or_default().to_owned(),
    }
}
