//! The confirmation that connection sync reaches each peer, in both directions.
//!
//! The kernel's daemons acknowledge nothing. So each node sends probes on their path, and lists in
//! them the peers whose probes it receives. Probes can be forged, so they affect only reports.
use super::peers::{self, PeerNotes};
use latido_config::{ConnectionSync, NodeConfig, name_hash};
use latido_messages::{Message, msg};
use latido_platform::ipvs::{SyncProbe, SyncProbeSocket};
use std::io;
use std::time::{Duration, Instant};

/// The least time between two probes.
const INTERVAL: Duration = Duration::from_secs(1);
/// How long a probe counts, and how long a peer that has joined may take to send one.
const SILENCE: Duration = Duration::from_secs(12);

/// The state of connection sync between this node and a running peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SyncPath {
    Untested,
    Confirmed,
    NothingFromPeer,
    NothingToPeer,
}

/// What is known of a running peer.
#[derive(Clone, Copy)]
struct ProbedPeer {
    joined: Instant,
    /// When its last probe arrived, and the last one that listed this node.
    heard: Option<Instant>,
    acknowledged: Option<Instant>,
}

fn is_recent(at: Option<Instant>) -> bool {
    at.is_some_and(|at| at.elapsed() < SILENCE)
}

impl ProbedPeer {
    fn path(self) -> SyncPath {
        match [self.acknowledged, Some(self.joined), self.heard].map(is_recent) {
            [true, ..] => SyncPath::Confirmed,
            [_, true, _] => SyncPath::Untested,
            [.., true] => SyncPath::NothingToPeer,
            _ => SyncPath::NothingFromPeer,
        }
    }
}

pub(super) struct SyncConfirmation {
    sync: ConnectionSync,
    me: usize,
    /// Each node's hash in probes, and its state if it is a running peer.
    nodes: Vec<(u32, Option<ProbedPeer>)>,
    /// The socket and the index of its interface; `None` while there is no such interface.
    socket: Option<(io::Result<SyncProbeSocket>, u32)>,
    next_probe: Instant,
}

impl SyncConfirmation {
    /// `None` without connection sync.
    pub(super) fn new(config: &NodeConfig, me: usize) -> Option<SyncConfirmation> {
        let node = |name| (name_hash(&format!("{} {name}", config.cluster)), None);
        let (sync, nodes) = (config.balance.sync.clone()?, config.nodes.iter().map(node).collect());
        Some(SyncConfirmation { sync, me, nodes, socket: None, next_probe: Instant::now() })
    }

    /// Receives and sends probes. `index`: that of the sync daemons' interface.
    pub(super) fn exchange(&mut self, peers: &PeerNotes, index: Option<u32>) {
        let now = Instant::now();
        if !matches!(self.socket, Some((Ok(_), bound)) if Some(bound) == index) {
            let ConnectionSync { interface, id } = &self.sync;
            self.socket = index.map(|index| (SyncProbeSocket::open(interface, *id), index));
        }
        let socket = self.socket.as_ref().and_then(|it| it.0.as_ref().ok());
        let (probes, own) = (socket.map(SyncProbeSocket::receive), self.nodes[self.me].0);
        for (node, (hash, known)) in self.nodes.iter_mut().enumerate() {
            if socket.is_none() || node == self.me || peers::running(peers).all(|it| it.0 != node) {
                *known = None;
                continue;
            }
            let peer =
                known.get_or_insert(ProbedPeer { joined: now, heard: None, acknowledged: None });
            for probe in probes.iter().flatten().filter(|it| it.sender == *hash) {
                peer.heard = Some(now);
                peer.acknowledged = probe.hears.contains(&own).then_some(now).or(peer.acknowledged);
            }
        }
        if let Some(socket) = socket.filter(|_| now >= self.next_probe) {
            self.next_probe = now + INTERVAL;
            let heard = self.nodes.iter().filter(|it| is_recent(it.1.and_then(|peer| peer.heard)));
            // Ignore a send error: it is reported as missing acknowledgements.
            let _ = socket.send(&SyncProbe { sender: own, hears: heard.map(|it| it.0).collect() });
        }
    }

    /// Whether a peer is running, and sync works with each one.
    pub(super) fn is_confirmed(&self) -> bool {
        self.nodes.iter().filter_map(|it| Some(it.1?.path() == SyncPath::Confirmed)).min()
            == Some(true)
    }

    /// The problems of connection sync. `names` lists all nodes.
    pub(super) fn problems(&self, names: &[String]) -> Vec<Message> {
        let interface = &self.sync.interface;
        if let Some((Err(error), _)) = &self.socket {
            return vec![msg!(balance_sync_untested, interface, error = error.to_string())];
        }
        let problem = |(node, known): (&String, &(u32, Option<ProbedPeer>))| match known.1?.path() {
            SyncPath::Untested | SyncPath::Confirmed => None,
            SyncPath::NothingFromPeer => Some(msg!(balance_sync_not_from, interface, node)),
            SyncPath::NothingToPeer => Some(msg!(balance_sync_not_to, interface, node)),
        };
        names.iter().zip(&self.nodes).filter_map(problem).collect()
    }
}
