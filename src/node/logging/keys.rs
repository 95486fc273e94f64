//! Log messages about unexpected senders: who has our key under another cluster's name, and from
//! where frames come.
use super::text::{LogMessage, say};
use crate::reachability::Origin;
use latido_api::{Level, Names};
use latido_config::{other_spelling, tag_of};
use latido_core::io::Stranger;
use latido_platform::neighbour;

/// That one is heard on this link.
pub(super) fn heard(link: &str, stranger: Stranger, names: &Names) -> LogMessage {
    say(Level::Error, format!("link {link}: {}", other_cluster(stranger, names)))
}

/// Who has our key and another cluster's name, and what to do.
pub fn other_cluster(stranger: Stranger, names: &Names) -> String {
    let ours = &names.cluster;
    if stranger.tag == tag_of(ours) {
        return format!(
            "another cluster is on this network that has our name, \"{ours}\", and our key, but \
             other nodes (a copied file?); its frames are ignored. Give one of the two another \
             name in [cluster], and a key of its own"
        );
    }
    let theirs = match other_spelling(ours, stranger.tag) {
        Some(name) => format!("calls its cluster \"{name}\""),
        None => format!(
            "calls its cluster by another name (its hash is {:08x}, that of ours is {:08x})",
            stranger.tag,
            tag_of(ours)
        ),
    };
    if stranger.same_voters {
        let node = names.node(stranger.node);
        return format!(
            "{node} has the right key, but {theirs}; this node calls it \"{ours}\": write the \
             same name on both"
        );
    }
    format!(
        "somebody has our key, but {theirs} and has other nodes; this node's is \"{ours}\": if it \
         is meant to be of this cluster, write the same name and nodes on both; if not, give it \
         a key of its own"
    )
}

/// From where frames come: the address, and the Ethernet address, as far as they are known.
pub fn origin(origin: Origin) -> Option<String> {
    let address = origin.address.map(|address| address.ip().to_canonical());
    let mac = origin.mac.or_else(|| neighbour::learnt(address?));
    let mac = mac.map(|mac| format!("Ethernet address {}", neighbour::show(mac)));
    let parts: Vec<String> = address.map(|it| it.to_string()).into_iter().chain(mac).collect();
    (!parts.is_empty()).then(|| parts.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_core::id::NodeId;
    use latido_core::time::Instant;

    #[test]
    fn who_calls_it_how() {
        let names = Names {
            cluster: "Home".into(),
            nodes: vec!["debian".into(), "pi".into()],
            ..Names::default()
        };
        let node = NodeId::default();
        let stranger = |name: &str, same_voters| Stranger {
            node,
            tag: tag_of(name),
            same_voters,
            at: Instant::default(),
        };
        let text = other_cluster(stranger("home", true), &names);
        assert!(
            text.contains("debian has the right key, but calls its cluster \"home\""),
            "{text}"
        );
        assert!(text.contains("this node calls it \"Home\""), "{text}");
        let text = other_cluster(stranger("office", true), &names);
        assert!(text.contains(&format!("{:08x}", tag_of("office"))), "{text}");
        let text = other_cluster(stranger("office", false), &names);
        assert!(text.starts_with("somebody has our key") && text.contains("of its own"), "{text}");
    }
}
