//! The core's conclusions about disks, which the event loop shares with the threads for DRBD and
//! volumes.
use latido_api::versions;
use latido_config::name_hash;
use latido_core::Cluster;
use latido_core::id::NodeId;
use latido_core::limits::VOTERS_MAX;
use latido_core::outdating::{CopyStanding, CopyVotes, Exchange};
use latido_core::wire::NameHash;
use latido_platform::process::Wake;
use latido_platform::thread::lock;
use std::io;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

/// The core's state for one disk and one peer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct PairState {
    pub(super) exchange: Exchange,
    pub(super) votes: CopyVotes,
    /// The default, unless the disk has exactly two copies.
    pub(super) standing: CopyStanding,
}

pub(super) struct DiskRequests {
    pairs: Vec<(NameHash, NodeId)>,
    states: Mutex<Vec<PairState>>,
    /// By node: its heartbeats name a version whose volumes are not encrypted.
    too_old: [AtomicBool; VOTERS_MAX],
    /// Set when the core's state or DRBD's state has changed.
    pub(super) wake: Wake,
}

/// The core's name for a DRBD resource.
pub(super) fn disk_id(name: &str) -> NameHash {
    NameHash(name_hash(name))
}

impl DiskRequests {
    pub(super) fn new(pairs: Vec<(NameHash, NodeId)>) -> io::Result<DiskRequests> {
        let states = Mutex::new(vec![PairState::default(); pairs.len()]);
        Ok(DiskRequests { pairs, states, too_old: Default::default(), wake: Wake::new()? })
    }

    /// Publishes the core's state. Never blocks: the next loop iteration retries.
    pub(super) fn show(&self, cluster: &Cluster) {
        let Ok(mut states) = self.states.try_lock() else { return };
        for ((name, peer), state) in self.pairs.iter().zip(states.iter_mut()) {
            let Some(disk) = cluster.disks().iter().find(|disk| disk.name == *name) else {
                continue;
            };
            let new = PairState {
                exchange: disk.peers[peer.index()],
                votes: cluster.copy_votes(disk, *peer),
                standing: cluster.copy_standing(disk),
            };
            if std::mem::replace(state, new) != new {
                self.wake.set();
            }
        }
    }

    /// Notes the version of a peer whose frame has arrived. Never blocks.
    pub(super) fn note_version(&self, cluster: &Cluster, node: NodeId) {
        let is_too_old = versions::of_peer(cluster, node).is_some_and(|it| it < [0, 5, 0]);
        self.too_old[node.index()].store(is_too_old, Ordering::Relaxed);
    }

    pub(super) fn cannot_encrypt(&self, node: usize) -> bool {
        self.too_old.get(node).is_some_and(|it| it.load(Ordering::Relaxed))
    }

    /// The state of each pair, in the order given to [`DiskRequests::new`].
    pub(super) fn states(&self) -> Vec<PairState> {
        lock(&self.states).clone()
    }

    /// What the core has concluded about this node's copy of a disk.
    pub(super) fn standing(&self, disk: NameHash) -> CopyStanding {
        let index = self.pairs.iter().position(|(name, _)| *name == disk);
        index.map(|index| lock(&self.states)[index].standing).unwrap_or_default()
    }
}
