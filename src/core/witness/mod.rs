//! A witness: the voter's half of the rule `majority`, and nothing else.
//!
//! It owns nothing, has no configuration but its name and its keys, and keeps nothing on disk: the
//! same type runs on Linux and on a microcontroller. Three calls, as [`Cluster`](super::Cluster)
//! has: [`Witness::handle`], [`Witness::poll`], [`Witness::deadline`].
//!
//! **Which cluster, which voter.** The header's tag says which cluster a frame is of, and its keys
//! must open it. Every node lists the names of its witnesses: the place of ours in that list is our
//! number for that node.
//!
//! **Fresh or nothing**, as between nodes (`peer`): nothing is taken from an incarnation before it
//! has echoed our present one, nothing from a frame that is not newer than every one taken from its
//! incarnation, and a replaced incarnation is never heard again. A witness has no `dead`. How old
//! an echo may be it derives from the frame: the longest lease that it claims (which is longer than
//! `dead`), otherwise ten seconds. That is enough, because age costs only time here, never safety:
//! a claim binds our vote from its *receipt*, its owner counts from its *sending*, which was
//! earlier, however late it comes; and whoever has sent a release counts nothing granted before.
//! An owner that is dead and whose last frame somebody held back keeps our vote for twice the lease
//! at most.
//!
//! **It forgets everything when it starts**: then it grants nothing for ten seconds or the longest
//! lease that it has heard of, whichever is longer: every node tells in every frame of the longest
//! that may be about, claimed or not. What it granted before has ended by then.
//! Meanwhile an owner keeps its lease by the votes of the nodes. Only a successor that is given the
//! [`HandedVotes`] need not wait.
//!
//! **One vote, whatever the list of voters.** While a list of voters changes, nodes with the old
//! and with the new one are about. Nodes are told apart by list *and* number; each is answered in
//! the terms of its own list: our number in it, the digest of it, and only those nodes that have
//! it (the numbers of the others mean somebody else to it). Nodes count only grants that are shown
//! with the digest of their own list, so a frame meant for another list says nothing to them. But
//! the vote itself is one for all lists: bound to an incarnation (which has one list for life), it
//! goes to no other before it has ended. Lists differ by one voter, so a majority of the one and a
//! majority of the other share a voter, and if that is us it has one holder: never two owners. A
//! node that restarts with another list has no predecessor: what it held runs out by itself.
//!
//! **Groups are named by their hash**, so a changed list of groups calls none by another's name. A
//! group that is new to us is bound to nobody; one that is listed no more keeps its grant until
//! that has ended, and its place until another one needs it.
//!
//! **It speaks when it is spoken to.** Every frame that counts is answered at once, on all links;
//! those that prove nothing only twenty times a second, so nobody can make it shout. Otherwise it
//! speaks on its own only when a vote that somebody waits for becomes free.
mod answer;
mod body;
mod hand_over;
pub mod health;
mod identity;
pub mod power;
pub mod seat;
mod table;
mod view;

pub use hand_over::HandedVotes;
pub use view::WitnessedNode;

use super::id::{Incarnation, LinkId, LinkSet, NodeId};
use super::limits::FRAME_MAX;
use super::seal;
use super::time::Instant;
use super::wire::{FrameBuf, Header, NameHash};
use body::Reader;
use chacha20poly1305::XChaCha20Poly1305;
use health::Health;
use heapless::{Deque, Vec};
use power::{RELAYS, Relays, SwitchRequest};
use table::{FrameContext, FrameVerdict, Table};

/// Keys that one cluster may accept at once, as far as a witness goes.
pub const KEYS_MAX: usize = 8;
/// Events that were not told yet.
const NOTES_MAX: usize = 8;

type Ciphers = Vec<(u8, XChaCha20Poly1305), KEYS_MAX>;

/// The voter that owns nothing, for up to `CLUSTERS` clusters.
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
    notes: Notes,
    counters: WitnessCounters,
    cloned: bool,
    /// Told with every frame, if there is any. (No `Option`: a witness that has not begun is all
    /// zeros, so that a microcontroller need not keep a picture of it in its flash.)
    health: Health,
    healthy: bool,
    relays: Relays,
}

/// One key of one cluster.
#[derive(Clone, Copy)]
pub struct Key {
    /// Hash of the cluster's name.
    pub tag: u32,
    /// The key's number.
    pub number: u8,
    /// The key.
    pub key: [u8; 32],
}

/// Why keys are refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyError {
    /// More clusters than this witness has tables for.
    Clusters,
    /// More than [`KEYS_MAX`] keys of one cluster.
    Keys,
    /// Two keys of one cluster have the same number.
    Twice,
}

/// Something that happened.
#[derive(Clone, Copy, Debug)]
pub enum WitnessInput<'a> {
    /// Time has passed. Due at the latest at [`Witness::deadline`].
    Tick,
    /// Bytes arrived on a link; anything at all, from anybody.
    Frame {
        /// Where.
        link: LinkId,
        /// What.
        bytes: &'a [u8],
    },
    /// A link was opened or lost.
    Link {
        /// Which.
        link: LinkId,
        /// Whether it can carry frames now.
        up: bool,
    },
}

/// Something to do. Poll until `None` after every input.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WitnessOutput {
    /// Send the first `len` bytes of the frame buffer on every one of these links.
    Transmit {
        /// Links to send on.
        links: LinkSet,
        /// Bytes of the frame.
        len: u16,
    },
    /// Something worth telling; never needed for correctness.
    Event(Note),
    /// Our incarnation is not ours alone: begin anew with another one.
    Restart,
}

/// An event and the cluster that it is of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Note {
    /// The cluster's tag.
    pub tag: u32,
    /// What happened.
    pub event: WitnessEvent,
}

/// Something worth telling.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum WitnessEvent {
    /// A node is there: both directions are proven.
    Alive(NodeId),
    /// A node has fallen silent.
    Silent(NodeId),
    /// A node said goodbye: it runs nothing.
    Left(NodeId),
    /// A node has a new incarnation.
    Restarted(NodeId),
    /// The vote for a group was given to a node, until then if it is not renewed.
    Granted(NodeId, NameHash, Instant),
    /// A frame of a cluster came that we have no keys of.
    UnknownCluster(LinkId),
    /// Frames in a node's name come, but none of our keys opens them.
    Unsealed(NodeId, LinkId),
    /// Another witness of our name answers the nodes that call us by this number.
    Namesake(NodeId),
    /// A node does not list this witness.
    NotListed(NodeId),
    /// A node named a group, or came itself, for which there is no room.
    Full(NodeId),
    /// So many events were lost because too many happened at once.
    Lost(u32),
}

/// What was counted since the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct WitnessCounters {
    /// Frames sent.
    pub sent: u64,
    /// Frames that counted.
    pub fresh: u64,
    /// Second copies, and frames overtaken by newer ones.
    pub doubled: u64,
    /// Authentic frames that prove nothing (yet).
    pub unproven: u64,
    /// Frames of an incarnation that has been replaced.
    pub replaced: u64,
    /// Frames of newcomers for which there was no room.
    pub refused: u64,
    /// Too short, too long, or of another version.
    pub malformed: u64,
    /// Of a cluster that we have no keys of.
    pub foreign: u64,
    /// Unknown key, or a seal that does not fit.
    pub unsealed: u64,
    /// Of nodes that do not list this witness, and of other witnesses.
    pub unlisted: u64,
    /// Our own, come back.
    pub own: u64,
    /// Of another witness of our name.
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

/// A bounded ring of events: a full one only counts what it lost.
#[derive(Clone, Debug)]
struct Notes {
    ring: Deque<Note, NOTES_MAX>,
    lost: u32,
}

impl Note {
    fn new(tag: u32, event: WitnessEvent) -> Note {
        Note { tag, event }
    }
}

impl Notes {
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
    /// A witness that starts at `now`; `incarnation`: 64 random bits, drawn at this start.
    ///
    /// # Errors
    /// [`KeyError`]: there are more keys than places for them, or two of one number.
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

    /// A witness without name and keys, which nobody hears. A microcontroller has no room to make
    /// one and then move it: it begins with this, calls [`begin`](Self::begin) and
    /// [`accept`](Self::accept).
    pub const DUMB: Self = Witness {
        name: NameHash(0),
        incarnation: Incarnation(0),
        started: Instant::from_micros(0),
        now: Instant::from_micros(0),
        sent: 0,
        links_up: LinkSet::EMPTY,
        tables: Vec::new(),
        notes: Notes { ring: Deque::new(), lost: 0 },
        counters: WitnessCounters::NONE,
        cloned: false,
        health: Health::NONE,
        healthy: false,
        relays: Relays::NONE,
    };

    /// Gives a [`DUMB`](Self::DUMB) witness what [`new`](Self::new) takes.
    pub fn begin(&mut self, name: NameHash, incarnation: Incarnation, now: Instant) {
        self.name = name;
        self.incarnation = incarnation;
        self.started = now;
        self.now = now;
        self.sent = now.micros();
    }

    /// Takes one more key.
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

    /// Takes one input. Never fails, does bounded work; drain [`poll`](Self::poll) afterwards.
    pub fn handle(&mut self, now: Instant, input: WitnessInput<'_>) {
        self.now = self.now.max(now);
        // What has ended, has ended before the frame came.
        self.turn();
        match input {
            WitnessInput::Tick => {}
            WitnessInput::Link { link, up } => self.links_up.set(link, up),
            WitnessInput::Frame { link, bytes } => {
                self.copied(link, bytes);
                self.turn();
            }
        }
    }

    /// As [`handle`](Self::handle) of a frame, which is opened where it stands: a microcontroller
    /// has no memory for a copy of it.
    pub fn handle_in_place(&mut self, now: Instant, link: LinkId, bytes: &mut [u8]) {
        self.now = self.now.max(now);
        self.turn();
        self.frame(link, bytes);
        self.turn();
    }

    /// Not inlined: only who calls it pays for the copy.
    #[inline(never)]
    fn copied(&mut self, link: LinkId, bytes: &[u8]) {
        let mut copy = [0; FRAME_MAX];
        match copy.get_mut(..bytes.len()) {
            Some(copy) => {
                copy.copy_from_slice(bytes);
                self.frame(link, copy);
            }
            None => self.counters.malformed += 1,
        }
    }

    fn turn(&mut self) {
        for table in &mut self.tables {
            table.turn(self.now, self.started, &mut self.notes);
        }
        self.relays.turn(self.now);
    }

    /// The next thing to do, or `None`: wait for the next input.
    #[must_use]
    pub fn poll(&mut self, frame: &mut FrameBuf) -> Option<WitnessOutput> {
        self.poll_addressed(frame, |_| None)
    }

    /// As [`poll`](Self::poll), for a caller that can send a frame to a single node. `alone` gets
    /// the node for which a frame is built. If only that node will receive it, it returns the
    /// number of frames sent to the node, from which the node computes the loss rate.
    #[must_use]
    pub fn poll_addressed(
        &mut self,
        frame: &mut FrameBuf,
        mut alone: impl FnMut(Incarnation) -> Option<u16>,
    ) -> Option<WitnessOutput> {
        if core::mem::take(&mut self.cloned) {
            return Some(WitnessOutput::Restart);
        }
        for place in 0..self.tables.len() {
            // Each answer, sent or not, ends what it is due to: the loop does too.
            while let Some(answer) = self.answer(place, frame, &mut alone) {
                if let Some(transmit) = answer {
                    return Some(transmit);
                }
            }
        }
        self.notes.pop().map(WitnessOutput::Event)
    }

    /// What the frames from now on say of the board: nothing on Linux, whose machine has better
    /// ways to tell.
    pub fn set_health(&mut self, health: Option<Health>) {
        self.healthy = health.is_some();
        self.health = health.unwrap_or(Health::NONE);
    }

    /// This witness has relays in the nodes' power lines; `lit`: whose power is seen now. Which
    /// nodes are to be without power: as it says until it is asked again. Only whoever calls this
    /// has relays, and only a witness of one cluster; it tells of them behind its
    /// [health](Self::set_health).
    pub fn switch(&mut self, lit: [bool; RELAYS]) -> [bool; RELAYS] {
        self.relays.see(lit);
        self.relays.dark(self.now)
    }

    /// When [`WitnessInput::Tick`] is due.
    pub fn deadline(&self) -> Instant {
        let due = self.tables.iter().map(|table| table.deadline(self.started));
        due.min().unwrap_or(Instant::NEVER).min(self.relays.deadline(self.now))
    }

    /// What was counted since the start.
    pub fn counters(&self) -> &WitnessCounters {
        &self.counters
    }

    fn frame(&mut self, link: LinkId, bytes: &mut [u8]) {
        let Ok(header) = Header::decode(bytes) else {
            self.counters.malformed += 1;
            return;
        };
        if header.incarnation == self.incarnation {
            // Broadcasts come back to their sender.
            self.counters.own += 1;
            return;
        }
        let Some(table) = self.tables.iter_mut().find(|table| table.tag == header.tag) else {
            self.counters.foreign += 1;
            if self.counters.foreign.is_power_of_two() {
                self.notes.push(Note::new(header.tag, WitnessEvent::UnknownCluster(link)));
            }
            return;
        };
        let cipher = table.ciphers.iter().find(|known| known.0 == header.key);
        let text = cipher.and_then(|known| seal::open_in_place(&known.1, &header, bytes).ok());
        let Some(text) = text else {
            self.counters.unsealed += 1;
            if self.counters.unsealed.is_power_of_two() {
                self.notes.push(Note::new(header.tag, WitnessEvent::Unsealed(header.node, link)));
            }
            return;
        };
        let Some(body) = Reader::new(text) else {
            self.counters.malformed += 1;
            return;
        };
        if body.flags.witness() && table.is_namesake(&header, &body, self.now, self.started) {
            self.counters.namesakes += 1;
            if self.counters.namesakes.is_power_of_two() {
                self.notes.push(Note::new(header.tag, WitnessEvent::Namesake(header.node)));
            }
        }
        let me = table::number(self.name, &body).filter(|_| !body.flags.witness());
        let Some(me) = me.filter(|me| *me != header.node) else {
            self.counters.unlisted += 1;
            if !body.flags.witness() && self.counters.unlisted.is_power_of_two() {
                self.notes.push(Note::new(header.tag, WitnessEvent::NotListed(header.node)));
            }
            return;
        };
        let judge = FrameContext {
            now: self.now,
            started: self.started,
            incarnation: self.incarnation,
            sent: self.sent,
        };
        let held = table.is_bound_to(self.now, &header);
        let taken = table.take(&judge, &header, &body, me, &mut self.notes);
        // A board with relays serves one cluster: its nodes alone may ask.
        if taken == FrameVerdict::Fresh && CLUSTERS == 1 {
            // Bound before the frame came: what was long under way moves no relay.
            let holds = held && table.is_bound_to(self.now, &header);
            let request =
                SwitchRequest::behind(body.behind).filter(|request| request.witness == me);
            self.relays.hear(self.now, self.started, &header, request, holds);
        }
        let count = match taken {
            FrameVerdict::Fresh => &mut self.counters.fresh,
            FrameVerdict::Doubled => &mut self.counters.doubled,
            FrameVerdict::Unproven => &mut self.counters.unproven,
            FrameVerdict::Replaced => &mut self.counters.replaced,
            FrameVerdict::Full => &mut self.counters.refused,
            FrameVerdict::FromTheFuture | FrameVerdict::Missed => {
                self.cloned = true;
                &mut self.counters.own
            }
        };
        *count += 1;
    }
}

#[cfg(test)]
mod tests;
