//! The core's requests and votes about disks, which the event loop shares with the fencing thread.
use latido_core::Cluster;
use latido_core::id::NodeId;
use latido_core::outdating::{CopyVotes, Exchange};
use latido_core::wire::NameHash;
use latido_platform::process::Wake;
use latido_platform::thread::lock;
use std::io;
use std::sync::Mutex;

/// The core's state for one disk and one peer.
pub(super) type PairState = (Exchange, CopyVotes);

pub(crate) struct DiskRequests {
    pairs: Vec<(NameHash, NodeId)>,
    states: Mutex<Vec<PairState>>,
    /// Set when the core's state or DRBD's state has changed.
    pub(super) wake: Wake,
}

impl DiskRequests {
    pub(super) fn new(pairs: Vec<(NameHash, NodeId)>) -> io::Result<DiskRequests> {
        let states = Mutex::new(vec![PairState::default(); pairs.len()]);
        Ok(DiskRequests { pairs, states, wake: Wake::new()? })
    }

    /// Publishes the core's state. Never blocks: the next loop iteration retries.
    pub(crate) fn show(&self, cluster: &Cluster) {
        let Ok(mut states) = self.states.try_lock() else { return };
        for ((name, peer), state) in self.pairs.iter().zip(states.iter_mut()) {
            let Some(disk) = cluster.disks().iter().find(|disk| disk.name == *name) else {
                continue;
            };
            let new = (disk.peers[peer.index()], cluster.copy_votes(disk, *peer));
            if std::mem::replace(state, new) != new {
                self.wake.set();
            }
        }
    }

    /// The state of each pair, in the order given to [`DiskRequests::new`].
    pub(super) fn states(&self) -> Vec<PairState> {
        lock(&self.states).clone()
    }
}
