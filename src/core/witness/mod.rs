//! The witness: a voter for the rule `majority` that runs no resources.
//!
//! It needs only a name and keys, and stores nothing, so the same type runs on Linux and on a
//! microcontroller. Like [`Cluster`](crate::Cluster), it is driven by three calls:
//! [`Witness::handle`], [`Witness::poll`] and [`Witness::deadline`].
//!
//! **Addressing.** The tag in a frame's header selects the cluster and its keys. Each node lists
//! the names of its witnesses. The position in that list gives this witness's voter number.
//!
//! **Freshness.** As between nodes, a frame counts only if it echoes the witness's current
//! incarnation and is the newest from its sender. Replaced incarnations are ignored. A witness does
//! not know `dead`, so the age limit for an echo is the longest lease that the frame claims, or at
//! least ten seconds if it claims none.
//!
//! An old frame can delay a takeover, but cannot cause two owners. The witness counts a lease from
//! the receipt of the claim, while the owner counts from the earlier time of sending. After a
//! release, the owner ignores all earlier grants. A delayed last frame of a dead owner binds the
//! vote for at most two leases.
//!
//! **Blackout.** After a start, the witness is *blind*: it does not know its earlier grants. It
//! grants nothing until they must have expired, which takes ten seconds or the longest lease that
//! any node reports, whichever is longer. Meanwhile the owner renews its lease with the nodes'
//! votes. A successor that receives [`HandedVotes`] skips the blackout.
//!
//! **Changing the voter list.** Nodes with the old and the new list can run at the same time, and
//! use different voter numbers. So a node is identified by its list and its number. An answer
//! carries the digest of the recipient's list and mentions only nodes with that list. Nodes ignore
//! grants with another digest.
//!
//! There is still only one vote per group across all lists. It is bound to an incarnation, whose
//! list never changes. Two lists differ by one voter, so their majorities share a voter, which
//! prevents two owners. A node that restarts with another list inherits no grants.
//!
//! **Groups** are identified by the hash of their name, so adding or removing one does not affect
//! the others. A removed group keeps its grant until that expires, and its slot until another group
//! needs it.
//!
//! **Sending.** A fresh frame is answered immediately on all links. Answers to unproven frames are
//! limited to twenty per second, so replays cannot cause a flood. The witness sends an unsolicited
//! frame only when a vote passes to a waiting claim.
mod answer;
mod body;
mod hand_over;
pub mod health;
mod identity;
pub mod power;
mod promises;
pub mod seat;
mod table;
mod view;

pub use hand_over::HandedVotes;
pub use view::WitnessedNode;

use crate::id::{Incarnation, LinkId, LinkSet, NodeId};
use crate::limits::FRAME_MAX;
use crate::seal;
use crate::time::Instant;
use crate::wire::promises::PromiseSection;
use crate::wire::{FrameBuf, Header, NameHash};
use body::BodyReader;
use chacha20poly1305::XChaCha20Poly1305;
use health::Health;
use heapless::{Deque, Vec};
use power::{RELAYS, Relays, SwitchRequest};
use table::{FrameContext, FrameVerdict, Table};

/// The maximum number of keys that a witness accepts for one cluster.
pub const KEYS_MAX: usize = 8;
/// The capacity of the event queue.
const EVENTS_MAX: usize = 8;

type Ciphers = Vec<(u8, XChaCha20Poly1305), KEYS_MAX>;

/// A witness for up to `CLUSTERS` clusters.
#[derive(Clone)]
pub struct Witness<const CLUSTERS: usize> {
    name: NameHash,
    incarnation: Incarnation,
    started: Instant,
    now: Instant,
    /// Sequence number of the last frame sent.
    sent: u64,
    links_up: LinkSet,
    tables: Vec<Table, CLUSTERS>,
    events: WitnessEvents,
    counters: WitnessCounters,
    must_restart: bool,
    /// Sent in every frame if `has_health` is set. It is not an `Option`, because [`Self::DUMB`]
    /// must be all zeros to take no space in a microcontroller's flash.
    health: Health,
    has_health: bool,
    relays: Relays,
}

/// A cluster key.
#[derive(Clone, Copy)]
pub struct Key {
    /// Hash of the cluster's name.
    pub tag: u32,
    /// The key's number.
    pub number: u8,
    /// The key.
    pub key: [u8; 32],
}

/// Why a set of keys was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyError {
    /// The keys belong to more clusters than this witness can serve.
    Clusters,
    /// A cluster has more than [`KEYS_MAX`] keys.
    Keys,
    /// Two keys of one cluster have the same number.
    Twice,
}

/// An input for [`Witness::handle`].
#[derive(Clone, Copy, Debug)]
pub enum WitnessInput<'a> {
    /// Time has passed. Send it no later than [`Witness::deadline`].
    Tick,
    /// Untrusted bytes arrived on a link.
    Frame {
        /// The receiving link.
        link: LinkId,
        /// The received bytes.
        bytes: &'a [u8],
    },
    /// A link was opened or lost.
    Link {
        /// The link that changed.
        link: LinkId,
        /// Whether the link can carry frames now.
        up: bool,
    },
}

/// An action for the caller. Poll until `None` after every input.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WitnessOutput {
    /// Send the first `len` bytes of the frame buffer on every one of these links.
    Transmit {
        /// Links to send on.
        links: LinkSet,
        /// The frame's length in bytes.
        len: u16,
    },
    /// An event to log. Dropping it is safe.
    Event(Note),
    /// Nodes confuse this witness with another one. Restart it with a new incarnation.
    Restart,
}

/// An event and its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Note {
    /// Hash of the cluster's name.
    pub tag: u32,
    /// What happened.
    pub event: WitnessEvent,
}

/// An event for the witness's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum WitnessEvent {
    /// A node is reachable in both directions.
    Alive(NodeId),
    /// A node has fallen silent.
    Silent(NodeId),
    /// A node shut down after stopping its groups.
    Left(NodeId),
    /// A node has a new incarnation.
    Restarted(NodeId),
    /// The vote for a group was granted to a node, with this expiry.
    Granted(NodeId, NameHash, Instant),
    /// A frame arrived from a cluster for which the witness has no keys.
    UnknownCluster(LinkId),
    /// A frame that names this node as its sender failed authentication.
    Unsealed(NodeId, LinkId),
    /// Another witness with the same name is answering under this voter number.
    Namesake(NodeId),
    /// A node's configuration does not list this witness.
    NotListed(NodeId),
    /// The tables have no room for this node, or for one of its groups.
    Full(NodeId),
    /// The event queue overflowed, and this many events were dropped.
    Lost(u32),
}

/// Frame counters since the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct WitnessCounters {
    /// Frames sent.
    pub sent: u64,
    /// Frames accepted.
    pub fresh: u64,
    /// Duplicate or out-of-order frames.
    pub doubled: u64,
    /// Authentic frames without a recent echo.
    pub unproven: u64,
    /// Frames of an incarnation that has been replaced.
    pub replaced: u64,
    /// Frames from new nodes for which there was no room.
    pub refused: u64,
    /// Frames with an invalid length, version or body.
    pub malformed: u64,
    /// Frames from unknown clusters.
    pub foreign: u64,
    /// Frames that used an unknown key or failed authentication.
    pub unsealed: u64,
    /// Frames from other witnesses, or from nodes that do not list this one.
    pub unlisted: u64,
    /// This witness's own frames, looped back.
    pub own: u64,
    /// Frames from another witness with the same name.
    pub namesakes: u64,
}

impl WitnessCounters {
    const NONE: WitnessCounters = WitnessCounters {
        sent: 0,
        fresh: 0,
        doubled: 0,
        unproven: 0,
        replaced: 0,
        refused: 0,
        malformed: 0,
        foreign: 0,
        unsealed: 0,
        unlisted: 0,
        own: 0,
        namesakes: 0,
    };
}

/// A bounded event queue. When full, it drops new events and counts them.
#[derive(Clone, Debug)]
struct WitnessEvents {
    ring: Deque<Note, EVENTS_MAX>,
    lost: u32,
}

impl Note {
    fn new(tag: u32, event: WitnessEvent) -> Note {
        Note { tag, event }
    }
}

impl WitnessEvents {
    fn push(&mut self, note: Note) {
        if self.ring.push_back(note).is_err() {
            self.lost = self.lost.saturating_add(1);
        }
    }

    fn pop(&mut self) -> Option<Note> {
        self.ring.pop_front().or_else(|| {
            let lost = core::mem::take(&mut self.lost);
            (lost > 0).then_some(Note { tag: 0, event: WitnessEvent::Lost(lost) })
        })
    }
}

impl<const CLUSTERS: usize> Witness<CLUSTERS> {
    /// Creates a witness. `incarnation` must be 64 new random bits for each start.
    ///
    /// # Errors
    /// [`KeyError`] if there are too many keys or clusters, or a key number is used twice.
    pub fn new(
        name: NameHash,
        keys: &[Key],
        incarnation: Incarnation,
        now: Instant,
    ) -> Result<Self, KeyError> {
        let mut witness = Self::DUMB;
        witness.begin(name, incarnation, now);
        keys.iter().try_for_each(|key| witness.accept(key))?;
        Ok(witness)
    }

    /// An uninitialised witness, for a microcontroller whose stack is too small for
    /// [`new`](Self::new). Put it in a static, then call [`begin`](Self::begin) and
    /// [`accept`](Self::accept).
    pub const DUMB: Self = Witness {
        name: NameHash(0),
        incarnation: Incarnation(0),
        started: Instant::from_micros(0),
        now: Instant::from_micros(0),
        sent: 0,
        links_up: LinkSet::EMPTY,
        tables: Vec::new(),
        events: WitnessEvents { ring: Deque::new(), lost: 0 },
        counters: WitnessCounters::NONE,
        must_restart: false,
        health: Health::NONE,
        has_health: false,
        relays: Relays::NONE,
    };

    /// Initialises a [`DUMB`](Self::DUMB) witness. The arguments are as for [`new`](Self::new).
    pub fn begin(&mut self, name: NameHash, incarnation: Incarnation, now: Instant) {
        self.name = name;
        self.incarnation = incarnation;
        self.started = now;
        self.now = now;
        self.sent = now.micros();
    }

    /// Adds a key.
    ///
    /// # Errors
    /// As for [`new`](Self::new).
    pub fn accept(&mut self, key: &Key) -> Result<(), KeyError> {
        if !self.tables.iter().any(|table| table.tag == key.tag) {
            self.tables.push(Table::EMPTY).map_err(|_| KeyError::Clusters)?;
            self.tables.last_mut().ok_or(KeyError::Clusters)?.tag = key.tag;
        }
        let table = self.tables.iter_mut().find(|table| table.tag == key.tag);
        let table = table.ok_or(KeyError::Clusters)?;
        if table.ciphers.iter().any(|known| known.0 == key.number) {
            return Err(KeyError::Twice);
        }
        let cipher = seal::cipher(&key.key);
        table.ciphers.push((key.number, cipher)).map_err(|_| KeyError::Keys)
    }

    /// Handles one input in bounded time. Drain [`poll`](Self::poll) afterwards.
    pub fn handle(&mut self, now: Instant, input: WitnessInput<'_>) {
        self.now = self.now.max(now);
        // Process expiries first, because they happened before this input.
        self.advance();
        match input {
            WitnessInput::Tick => {}
            WitnessInput::Link { link, up } => self.links_up.set(link, up),
            WitnessInput::Frame { link, bytes } => {
                self.receive_copy(link, bytes);
                self.advance();
            }
        }
    }

    /// Like [`handle`](Self::handle) for a frame, but decrypts in place to save memory.
    pub fn handle_in_place(&mut self, now: Instant, link: LinkId, bytes: &mut [u8]) {
        self.now = self.now.max(now);
        self.advance();
        self.receive(link, bytes);
        self.advance();
    }

    /// Receives a copy of the frame. Not inlined, so that other inputs need no stack for the copy.
    #[inline(never)]
    fn receive_copy(&mut self, link: LinkId, bytes: &[u8]) {
        let mut copy = [0; FRAME_MAX];
        match copy.get_mut(..bytes.len()) {
            Some(copy) => {
                copy.copy_from_slice(bytes);
                self.receive(link, copy);
            }
            None => self.counters.malformed += 1,
        }
    }

    fn advance(&mut self) {
        for table in &mut self.tables {
            table.advance(self.now, self.started, &mut self.events);
        }
        self.relays.advance(self.now);
    }

    /// Returns the next output, or `None` if there is nothing to do until the next input.
    #[must_use]
    pub fn poll(&mut self, frame: &mut FrameBuf) -> Option<WitnessOutput> {
        self.poll_addressed(frame, |_| None)
    }

    /// Like [`poll`](Self::poll), for a caller that can send a frame to a single node. `alone` is
    /// called with the incarnation of the frame's recipient. If only that node will receive the
    /// frame, `alone` returns the number of frames sent to the node, from which the node computes
    /// the loss rate.
    #[must_use]
    pub fn poll_addressed(
        &mut self,
        frame: &mut FrameBuf,
        mut alone: impl FnMut(Incarnation) -> Option<u16>,
    ) -> Option<WitnessOutput> {
        if core::mem::take(&mut self.must_restart) {
            return Some(WitnessOutput::Restart);
        }
        for index in 0..self.tables.len() {
            // This terminates, because `answer` clears a due answer even if it cannot be sent.
            while let Some(answer) = self.answer(index, frame, &mut alone) {
                if let Some(transmit) = answer {
                    return Some(transmit);
                }
            }
        }
        self.events.pop().map(WitnessOutput::Event)
    }

    /// Sets the health report for all following frames. Only microcontrollers send one.
    pub fn set_health(&mut self, health: Option<Health>) {
        self.has_health = health.is_some();
        self.health = health.unwrap_or(Health::NONE);
    }

    /// Enables the power relays, and returns which nodes must have their power cut now. `lit` says
    /// for which nodes power is sensed.
    ///
    /// Relays work only if `CLUSTERS` is 1. Answers to relay requests follow the health report in a
    /// frame, so also call [`set_health`](Self::set_health).
    pub fn switch(&mut self, lit: [bool; RELAYS]) -> [bool; RELAYS] {
        self.relays.set_powered(lit);
        self.relays.switched_off(self.now)
    }

    /// When [`WitnessInput::Tick`] is due.
    pub fn deadline(&self) -> Instant {
        let due = self.tables.iter().map(|table| table.deadline(self.started));
        due.min().unwrap_or(Instant::NEVER).min(self.relays.deadline(self.now))
    }

    /// The frame counters since the start.
    pub fn counters(&self) -> &WitnessCounters {
        &self.counters
    }

    fn receive(&mut self, link: LinkId, bytes: &mut [u8]) {
        let Ok(header) = Header::decode(bytes) else {
            self.counters.malformed += 1;
            return;
        };
        if header.incarnation == self.incarnation {
            // Ignore our own frame: broadcasts come back to their sender.
            self.counters.own += 1;
            return;
        }
        let Some(table) = self.tables.iter_mut().find(|table| table.tag == header.tag) else {
            self.counters.foreign += 1;
            if self.counters.foreign.is_power_of_two() {
                self.events.push(Note::new(header.tag, WitnessEvent::UnknownCluster(link)));
            }
            return;
        };
        let cipher = table.ciphers.iter().find(|known| known.0 == header.key);
        let text = cipher.and_then(|known| seal::open_in_place(&known.1, &header, bytes).ok());
        let Some(text) = text else {
            self.counters.unsealed += 1;
            if self.counters.unsealed.is_power_of_two() {
                self.events.push(Note::new(header.tag, WitnessEvent::Unsealed(header.node, link)));
            }
            return;
        };
        let Some(body) = BodyReader::new(text) else {
            self.counters.malformed += 1;
            return;
        };
        if body.flags.witness() && table.is_namesake(&header, &body, self.now, self.started) {
            self.counters.namesakes += 1;
            if self.counters.namesakes.is_power_of_two() {
                self.events.push(Note::new(header.tag, WitnessEvent::Namesake(header.node)));
            }
        }
        let me = table::voter_number(self.name, &body).filter(|_| !body.flags.witness());
        let Some(me) = me.filter(|me| *me != header.node) else {
            self.counters.unlisted += 1;
            if !body.flags.witness() && self.counters.unlisted.is_power_of_two() {
                self.events.push(Note::new(header.tag, WitnessEvent::NotListed(header.node)));
            }
            return;
        };
        let context = FrameContext {
            now: self.now,
            started: self.started,
            incarnation: self.incarnation,
            sent: self.sent,
        };
        let held = table.is_bound_to(self.now, &header);
        let verdict = table.receive(&context, &header, &body, me, &mut self.events);
        let promises = PromiseSection::of_node(body.trailer);
        table.uses_promises |= promises.is_some();
        if verdict == FrameVerdict::Fresh && table.uses_promises {
            table.record_promises(header.node, body.voters, promises);
        }
        // Allow relays only with one cluster: otherwise one could cut the power of another's nodes.
        if verdict == FrameVerdict::Fresh && CLUSTERS == 1 {
            // The sender must already have held the vote, so a delayed frame cannot cut power.
            let holds = held && table.is_bound_to(self.now, &header);
            let request =
                SwitchRequest::behind(body.trailer).filter(|request| request.witness == me);
            self.relays.receive(self.now, self.started, &header, request, holds);
        }
        let count = match verdict {
            FrameVerdict::Fresh => &mut self.counters.fresh,
            FrameVerdict::Duplicate => &mut self.counters.doubled,
            FrameVerdict::Unproven => &mut self.counters.unproven,
            FrameVerdict::Replaced => &mut self.counters.replaced,
            FrameVerdict::Full => &mut self.counters.refused,
            FrameVerdict::FromTheFuture | FrameVerdict::Superseded => {
                self.must_restart = true;
                &mut self.counters.own
            }
        };
        *count += 1;
    }
}

#[cfg(test)]
mod tests;
