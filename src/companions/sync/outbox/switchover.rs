//! Synchronisation with the receivers, which must catch up before a switchover and after the group
//! has stopped.
use super::{OutboxPeer, OutboxState, POLL_INTERVAL, SyncOutbox};
use crate::protocol::Amount;
use latido_core::generation::Generation;
use std::time::{Duration, Instant};

/// Time allowed for a live peer to connect.
const ARRIVES: Duration = Duration::from_secs(6);
/// A round this short leaves little to copy while the group is stopped.
const QUICK: Duration = Duration::from_secs(1);
/// Maximum number of copy rounds while the group runs.
const ROUNDS: usize = 10;
/// Local writes are ignored for this long after a switchover.
const HANDED: Duration = Duration::from_secs(3);
/// A stop within this time after a switchover's copy counts as part of that switchover.
const FOLLOWS: Duration = Duration::from_secs(120);

impl OutboxPeer {
    /// Whether the receiver has reached this generation.
    pub(super) fn has(&self, generation: &Generation) -> bool {
        self.reached.is_some_and(|reached| reached.contains(generation))
    }

    /// Whether the receiver has everything up to this change.
    fn has_all(&self, sequence: u64) -> bool {
        self.backlog.has_all(sequence) && self.deferred.is_none()
    }
}

impl SyncOutbox {
    /// Copies to the next owner while the group still runs, until little is left.
    ///
    /// # Errors
    /// Why the files could not be copied.
    pub(crate) fn copy_first(&self, node: &str) -> Result<(), String> {
        for _ in 0..ROUNDS {
            let began = Instant::now();
            let upto = self.notice_all(began + ARRIVES, &|| false);
            let (mut state, mut connected) = (self.lock(), Instant::now());
            loop {
                let peer = state.peers.get(node).filter(|peer| peer.session.is_some());
                // A peer that disconnects because its `paths` differ has reached no generation.
                let follows = peer.filter(|peer| peer.reached.is_some());
                if follows.zip(upto).is_some_and(|(peer, upto)| peer.has_all(upto)) {
                    break;
                }
                let session = peer.filter(|peer| peer.problem.is_none());
                match session.and_then(|peer| peer.session.as_ref()) {
                    Some((.., since)) if since.elapsed() >= QUICK => connected = Instant::now(),
                    _ => {}
                }
                if upto.is_none() || state.closed || connected.elapsed() >= ARRIVES {
                    return Err(state.lack_of(node));
                }
                state = self.wait(state, POLL_INTERVAL);
            }
            if began.elapsed() < QUICK {
                break;
            }
        }
        self.lock().copied_first = Some(Instant::now());
        Ok(())
    }

    /// After the group has stopped, waits up to `limit` for all connected receivers to catch up.
    /// Returns whether the record covers all writes, and what each peer is missing.
    pub(crate) fn flush(
        &self,
        limit: Duration,
        given_up: &dyn Fn() -> bool,
    ) -> (bool, Vec<String>) {
        let end = Instant::now() + limit;
        let upto = self.notice_all(end, given_up);
        let generation = self.recorder.replica().generation;
        let mut state = self.lock();
        if state.copied_first.take().is_some_and(|at| at.elapsed() < FOLLOWS) {
            state.handed_until = Some(end + HANDED);
        }
        let has_all = |peer: &OutboxPeer| {
            upto.is_some_and(|upto| peer.has_all(upto)) && peer.has(&generation)
        };
        // Do not wait for a third node's initial copy.
        let helps = |peer: &OutboxPeer| {
            peer.session.is_some() && !peer.is_silent && peer.complete && peer.problem.is_none()
        };
        while state.peers.values().any(|peer| helps(peer) && !has_all(peer))
            && !(given_up() || state.closed || Instant::now() >= end)
        {
            state = self.wait(state, POLL_INTERVAL);
        }
        state.handed_until = state.handed_until.map(|_| Instant::now() + HANDED);
        let lacks = |peer: &OutboxPeer| !has_all(peer) && (peer.complete || peer.sum().1.files > 0);
        let late = state.peers.iter().filter(|(_, peer)| lacks(peer));
        (upto.is_some(), late.map(|(node, _)| state.lack_of(node)).collect())
    }

    /// Notes which peers are worth waiting for.
    pub(crate) fn set_reachable(&self, is_reachable: impl Fn(&String) -> bool) {
        for (node, peer) in &mut self.lock().peers {
            peer.is_silent = !is_reachable(node);
        }
    }

    /// Resumes normal operation when the group starts on this node again.
    pub(crate) fn resume(&self) {
        let mut state = self.lock();
        state.handed_until = None;
        let was_stopped = std::mem::take(&mut state.is_stopped);
        drop(state);
        // The missing files were not restored while the group was stopped.
        if was_stopped && self.lock().suspect_since.is_some() && self.check_files(true).0 {
            self.recorder.update(|record| record.live.damaged = true);
        }
    }

    /// Detects, records and sends all changes so far. Returns the number of the last one; `None` on
    /// timeout.
    fn notice_all(&self, end: Instant, given_up: &dyn Fn() -> bool) -> Option<u64> {
        let mut state = self.lock();
        state.handed_until = None;
        // With inotify, or many files, the watch takes a while to be complete.
        while state.surveying || state.filling {
            if given_up() || state.closed || Instant::now() >= end + ARRIVES {
                return None;
            }
            state = self.wait(state, POLL_INTERVAL);
        }
        state.asked += 1;
        let asked = state.asked;
        state.waker.iter().for_each(|waker| waker.set());
        self.changed.notify_all();
        while state.noticed < asked {
            if given_up() || state.closed || Instant::now() >= end + QUICK {
                return None;
            }
            state = self.wait(state, POLL_INTERVAL);
        }
        state.urgent = state.sequence;
        self.changed.notify_all();
        Some(state.sequence)
    }
}

impl OutboxState {
    /// Describes what a node is missing.
    pub(super) fn lack_of(&self, node: &str) -> String {
        let Some(peer) = self.peers.get(node) else { return format!("{node} is not connected") };
        let Amount { files, bytes } = peer.sum().1;
        let kib = bytes.div_ceil(1024);
        let lack = match files {
            1 => format!("{node} is missing one file ({kib} KiB)"),
            _ => format!("{node} is missing {files} files ({kib} KiB)"),
        };
        match (&peer.session, &peer.problem) {
            (None, _) if files == 0 => format!("{node} is not connected"),
            (None, _) => format!("{lack}; it is not connected"),
            (_, Some(problem)) => format!("{lack}; {problem}"),
            _ if !peer.complete => format!("{lack}; its full comparison has not finished"),
            _ => lack,
        }
    }
}
