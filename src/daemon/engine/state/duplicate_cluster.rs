//! Reports on frames from another cluster with the same name and key, which indicate a copied
//! configuration file.
use super::engine_channel::Snapshot;
use super::facts::Facts;
use latido_api::Names;
use latido_api::states::Mismatch;
use latido_core::id::NodeId;
use latido_core::io::{NodeState, Stranger};
use latido_core::time::{Duration, Instant};
use latido_messages::{Message, msg};
use latido_node::reachability::Origin;
use std::sync::{Arc, Mutex, PoisonError};

/// How long a foreign cluster is reported after its last frame. The core records only a few of its
/// frames, so this is much longer than the heartbeat interval.
const FOREIGN_CLUSTER_KEPT: Duration = Duration::from_millis(60_000);

/// The message about another cluster recently seen using our key, and possibly our name.
pub(crate) fn stranger(snapshot: &Snapshot, facts: &Facts) -> Option<Message> {
    let stranger = lately(snapshot).filter(|it| facts.authenticated || it.same_voters)?;
    let other = &snapshot.status.nodes[stranger.node.index()];
    let missing = !matches!(other.state, NodeState::Alive | NodeState::Late);
    let text = if missing && stranger.node != snapshot.status.me && is_copied(snapshot, facts) {
        other_names(stranger.node, &facts.names)
    } else {
        latido_node::logging::other_cluster(stranger, &facts.names)
    };
    Some(match facts.copy.words().filter(|_| is_copied(snapshot, facts)) {
        Some(sender) => msg!(stranger_with_sender, stranger = text, sender),
        None => text,
    })
}

/// The message for a sender with our cluster name, our key and the ID of a missing node. Usually it
/// is that node, and its configuration spells the node names differently.
fn other_names(node: NodeId, names: &Names) -> Message {
    msg!(stranger_other_node_names, node = names.node(node), nodes = names.nodes.join(", "))
}

/// Whether the foreign cluster also has our cluster's name.
pub(crate) fn is_copied(snapshot: &Snapshot, facts: &Facts) -> bool {
    let ours = latido_config::tag_of(&facts.names.cluster);
    lately(snapshot).is_some_and(|stranger| stranger.tag == ours)
}

/// A node counts as running for this long after a frame from it has arrived.
const RUNS: Duration = Duration::from_millis(60_000);

/// Returns why the frames of a node that is running but appears missing are rejected. Considers
/// only frames that are certainly or probably from that node and arrived after its last valid
/// heartbeat.
pub(crate) fn refused(node: NodeId, snapshot: &Snapshot, facts: &Facts) -> Option<Mismatch> {
    let status = &snapshot.status;
    let there = |node: NodeId| {
        let state = status.nodes[node.index()].state;
        node == status.me || matches!(state, NodeState::Alive | NodeState::Late)
    };
    if there(node) {
        return None;
    }
    let known = &status.nodes[node.index()];
    let since =
        |at: Instant| known.state == NodeState::Unknown || snapshot.at.since(at) < known.silence;
    let now = |at: Option<Instant>| at.is_some_and(|at| snapshot.at.since(at) < RUNS && since(at));
    if let Some(stranger) = lately(snapshot).filter(|it| it.node == node && since(it.at)) {
        if stranger.same_voters {
            return Some(Mismatch::Cluster);
        }
        if is_copied(snapshot, facts) {
            return Some(Mismatch::Nodes);
        }
    }
    if now(known.unsealed) {
        return Some(Mismatch::Key);
    }
    // If several nodes are missing, it is not known which of them uses our name.
    let mut others = (0..facts.names.nodes.len()).filter_map(NodeId::new).filter(|it| *it != node);
    let is_node = node.index() < facts.names.nodes.len();
    // A node that hears another machine in our place is not that machine.
    (is_node && !known.elsewhere && now(status.namesake) && others.all(there))
        .then_some(Mismatch::Name)
}

fn lately(snapshot: &Snapshot) -> Option<Stranger> {
    snapshot
        .status
        .stranger
        .filter(|stranger| snapshot.at.since(stranger.at) < FOREIGN_CLUSTER_KEPT)
}

/// The origin of the latest frame from a duplicate cluster. Written by the engine, read when a
/// report is built.
#[derive(Clone, Debug, Default)]
pub struct CopySender(Arc<Mutex<Option<Origin>>>);

impl CopySender {
    /// Records the origin of a frame. Skips the update rather than block, because more frames will
    /// follow.
    pub fn note(&self, origin: Origin) {
        if let Ok(mut known) = self.0.try_lock() {
            *known = Some(origin);
        }
    }

    /// The sender's IP and MAC addresses, if known.
    pub(crate) fn words(&self) -> Option<Message> {
        let known = *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        known.and_then(latido_node::logging::origin)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_node_with_other_names_is_told_from_a_copied_file() {
        let names = Names {
            cluster: "shop".into(),
            nodes: vec!["alfa".into(), "beta".into()],
            ..Names::default()
        };
        let facts = Facts { names, authenticated: true, ..Facts::default() };
        let (alfa, beta) = (NodeId::default(), NodeId::new(1).expect("a node"));
        let mut snapshot = Snapshot::default();
        snapshot.status.me = alfa;
        let tag = latido_config::tag_of("shop");
        let mut stranger = Stranger { node: beta, tag, ..Stranger::default() };
        snapshot.status.stranger = Some(stranger);
        let text = |snapshot: &Snapshot| foreign_cluster_text(snapshot, &facts);
        let reported = text(&snapshot);
        assert!(
            reported.contains("most likely beta") && reported.contains("alfa, beta"),
            "{reported}"
        );
        snapshot.status.nodes[1].state = NodeState::Alive;
        assert!(text(&snapshot).contains("another cluster on this network"));
        // A frame with the same voters but another cluster name, received after the last heartbeat,
        // comes from the missing node itself.
        stranger.same_voters = true;
        stranger.at = Instant::from_micros(9_000_000);
        snapshot.at = Instant::from_micros(10_000_000);
        snapshot.status.stranger = Some(stranger);
        snapshot.status.nodes[1].state = NodeState::Left;
        snapshot.status.nodes[1].silence = Duration::from_millis(5_000);
        assert_eq!(refused(beta, &snapshot, &facts), Some(Mismatch::Cluster));
        snapshot.status.nodes[1].silence = Duration::from_millis(500);
        assert_eq!(refused(beta, &snapshot, &facts), None, "that was before it left");
        // The peer's configuration has different node names.
        snapshot.status.nodes[1].silence = Duration::from_millis(5_000);
        snapshot.status.stranger = Some(Stranger { same_voters: false, ..stranger });
        assert_eq!(refused(beta, &snapshot, &facts), Some(Mismatch::Nodes));
    }

    fn foreign_cluster_text(snapshot: &Snapshot, facts: &Facts) -> Message {
        stranger(snapshot, facts).expect("it is told")
    }

    #[test]
    fn a_node_with_another_key_or_with_our_name_is_not_off() {
        let names = Names { nodes: vec!["alfa".into(), "beta".into()], ..Names::default() };
        let facts = Facts { names, ..Facts::default() };
        let beta = NodeId::new(1).expect("a node");
        let mut snapshot = Snapshot { at: Instant::from_micros(10_000_000), ..Snapshot::default() };
        snapshot.status.nodes[1].state = NodeState::Left;
        snapshot.status.nodes[1].silence = Duration::from_millis(5_000);
        assert_eq!(refused(beta, &snapshot, &facts), None);
        // This node's SD card was cloned for the peer.
        snapshot.status.namesake = Some(Instant::from_micros(9_000_000));
        assert_eq!(refused(beta, &snapshot, &facts), Some(Mismatch::Name));
        snapshot.status.nodes[1].unsealed = Some(Instant::from_micros(9_000_000));
        assert_eq!(refused(beta, &snapshot, &facts), Some(Mismatch::Key));
        snapshot.status.namesake = None;
        snapshot.status.nodes[1].unsealed = Some(Instant::from_micros(4_000_000));
        assert_eq!(refused(beta, &snapshot, &facts), None, "that was before it left");
    }
}
