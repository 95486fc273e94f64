//! Log messages about other clusters that use our key.
use latido_api::Names;
use latido_config::{other_spelling, tag_of};
use latido_core::io::Stranger;
use latido_messages::{Message, msg};

/// The message for a foreign cluster seen on this link.
pub(super) fn heard(link: &str, stranger: Stranger, names: &Names) -> Message {
    msg!(event_link_stranger, link, stranger = other_cluster(stranger, names))
}

/// Describes another cluster that uses our key, and the remedy.
pub fn other_cluster(stranger: Stranger, names: &Names) -> Message {
    let ours = &names.cluster;
    if stranger.tag == tag_of(ours) {
        return msg!(stranger_copied, ours);
    }
    let hash = |tag| format!("{tag:08x}");
    let theirs = match other_spelling(ours, stranger.tag) {
        Some(name) => msg!(stranger_cluster_name, name),
        None => msg!(stranger_cluster_hash, theirs = hash(stranger.tag), ours = hash(tag_of(ours))),
    };
    match stranger.same_voters {
        true => msg!(stranger_same_voters, node = names.node(stranger.node), theirs, ours),
        false => msg!(stranger_other_voters, theirs, ours),
    }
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
        assert!(text.starts_with("another machine has") && text.contains("its own key"), "{text}");
    }
}
