//! The channel that passes key changes to the event loop. Other threads read the files and wait for
//! peers, because the event loop must not block.
use latido_api::{ControlReply, HEARD};
use latido_api::{ControlRequest, Order, TRIAL_TIMEOUT};
use latido_config::{ClusterKeys, NodeConfig};
use latido_core::Cluster;
use latido_core::id::NodeId;
use latido_core::limits::VOTERS_MAX;
use latido_core::seal::Keys;
use latido_driver::state::EngineHandle;
use latido_messages::Message;
use latido_node::run_dir::RuntimeDir;
use latido_node::run_dir::last_good;
use latido_platform::mailbox::{Mailbox, Sender, mailbox};
use rustix::fd::{AsFd, BorrowedFd};
use std::io;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Queue length for key changes.
const LETTERS: usize = 2;
/// Polling interval for the peers' key state.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The value for an unknown key.
const NONE: u32 = u32::MAX;

/// The key state last published by the event loop, as key numbers.
#[derive(Debug)]
struct KeyStatus {
    /// For each node, the key of its last frame.
    sealing: [AtomicU32; VOTERS_MAX],
    /// The last key trial: the key's number above the low byte, which is the set of accepting
    /// nodes.
    trial: AtomicU32,
}

/// The event loop's end of the channel for key changes.
pub(crate) struct KeyInbox {
    letters: Mailbox<Keys>,
    board: Arc<KeyStatus>,
}

/// The other threads' end of the channel for key changes.
#[derive(Clone)]
pub(crate) struct KeyHandle {
    letters: Sender<Keys>,
    board: Arc<KeyStatus>,
}

pub(crate) fn connect() -> io::Result<(KeyInbox, KeyHandle)> {
    let (letters, sender) = mailbox(LETTERS)?;
    let sealing = std::array::from_fn(|_| AtomicU32::new(NONE));
    let board = Arc::new(KeyStatus { sealing, trial: AtomicU32::new(NONE) });
    Ok((KeyInbox { letters, board: board.clone() }, KeyHandle { letters: sender, board }))
}

impl AsFd for KeyInbox {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.letters.as_fd()
    }
}

impl KeyInbox {
    /// Returns the next key change, or `None` if the queue is empty.
    pub(crate) fn take(&self) -> Option<Keys> {
        self.letters.hush();
        self.letters.take()
    }

    /// Publishes the current key state.
    pub(crate) fn note(&self, cluster: &Cluster) {
        for (node, place) in NodeId::all().zip(&self.board.sealing) {
            place.store(cluster.key_of(node).map_or(NONE, u32::from), Ordering::Relaxed);
        }
        let trial = cluster.trial();
        let trial = trial.map_or(NONE, |it| u32::from(it.key) << 8 | u32::from(it.opened.0));
        self.board.trial.store(trial, Ordering::Relaxed);
    }
}

impl KeyHandle {
    /// Sends keys to the event loop. Returns `false` if the loop has exited.
    pub(crate) fn put(&self, keys: Keys) -> bool {
        self.letters.put(keys)
    }

    /// The key of the node's last frame.
    pub(super) fn key_of(&self, node: NodeId) -> Option<u8> {
        let known = self.board.sealing.get(node.index())?.load(Ordering::Relaxed);
        u8::try_from(known).ok()
    }

    /// Whether the node is known to accept this key: it uses the key, or has decrypted a frame of
    /// the latest trial.
    pub(crate) fn accepts(&self, node: NodeId, key: u8) -> bool {
        let trial = self.board.trial.load(Ordering::Relaxed);
        let tried = trial != NONE && trial >> 8 == u32::from(key);
        self.key_of(node) == Some(key) || tried && trial & (1 << node.index()) != 0
    }
}

/// A key change in progress.
pub(crate) struct KeyChange {
    pub(crate) key_handle: KeyHandle,
    pub(crate) place: Arc<RuntimeDir>,
    pub(crate) engine: EngineHandle,
    /// The other nodes and the witnesses.
    pub(crate) peers: Vec<(NodeId, String)>,
    /// This node's active key.
    pub(crate) used: u8,
    pub(crate) interval: Duration,
}

impl KeyChange {
    /// Refuses `new` unless every peer is known to accept its active key, and no peer uses a key
    /// that `new` lacks.
    pub(super) fn peers_have(&self, new: &ClusterKeys) -> Result<(), ControlReply> {
        let used = new.active;
        let lacks = |node: NodeId| used != self.used && !self.key_handle.accepts(node, used);
        let lack = self.peers.iter().filter(|(node, _)| lacks(*node));
        let lack: Vec<&str> = lack.map(|(_, name)| name.as_str()).collect();
        if !lack.is_empty() {
            return Err(ControlReply::no(
                format!(
                    "nothing was changed: {} did not accept a frame encrypted with key {used}",
                    lack.join(" and ")
                ),
                format!(
                    "first add the same key to the key file there and run `latido reload` there \
                     (for a witness, see docs/witness.md); \
                     then retry here. If a node is off, give it the key \
                     before it starts; to continue without it, restore `use {}` in the local \
                     file, then run: latido key use {used} --without {}",
                    self.used,
                    lack.join(" --without ")
                ),
            ));
        }
        let kept = |key: &u8| new.keys.iter().any(|known| known.0 == *key);
        for (node, name) in &self.peers {
            if let Some(key) = self.key_handle.key_of(*node).filter(|key| !kept(key)) {
                return Err(ControlReply::no(
                    format!(
                        "nothing was changed: {name} still uses key {key}, which is no longer in \
                         the file"
                    ),
                    format!(
                        "restore key {key} in the local file and run `latido reload`; run \
                         `latido key use {used}` on {name} (a witness follows automatically); \
                         only then remove key {key}"
                    ),
                ));
            }
        }
        Ok(())
    }

    /// Sends frames with this key until the peers have had the time to answer.
    fn try_key(&self, key: u8) -> Result<(), Message> {
        let request = ControlRequest { key: Some(key), ..ControlRequest::of(Order::TryKey) };
        self.engine.send(request.clone())?;
        let started = Instant::now();
        while started.elapsed() < TRIAL_TIMEOUT {
            let status = self.engine.status().ok_or_else(EngineHandle::silence)?;
            match status.trial.as_ref().filter(|trial| trial.key == key) {
                Some(trial) if trial.over => break,
                Some(_) => {}
                // Another command has tried a different key.
                None => self.engine.send(request.clone())?,
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Like `peers_have`, after a key trial. Takes a few heartbeats.
    pub(crate) fn ask(&self, new: &ClusterKeys) -> Result<(), ControlReply> {
        if new.active != self.used
            && let Err(error) = self.try_key(new.active)
        {
            log::warn!("cannot test key {} with the peers: {error}", new.active);
        }
        // A peer that has just changed its key shows this in its next heartbeat.
        let started = Instant::now();
        loop {
            let known = self.peers_have(new);
            if known.is_ok() || started.elapsed() > self.interval * HEARD {
                return known;
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Passes the keys of `new` to the running engine, keeping incarnation and sequence numbers.
    pub(crate) fn put(&self, new: NodeConfig, now: &Mutex<Option<NodeConfig>>) -> ControlReply {
        let Some(keys) = Keys::new(new.keys.active, &new.keys.keys) else {
            return ControlReply::no("nothing was changed: too many keys", "remove old ones");
        };
        if let Err(error) = last_good::keep(&new, &self.place) {
            log::warn!("cannot save a copy of the configuration: {error}");
        }
        self.key_handle.put(keys);
        let numbers: Vec<String> = new.keys.keys.iter().map(|key| key.0.to_string()).collect();
        let note = format!(
            "keys applied: key {} is active; accepted: {}",
            new.keys.active,
            numbers.join(", ")
        );
        if let Ok(mut now) = now.lock() {
            *now = Some(new);
        }
        ControlReply::done(Some(note))
    }
}
