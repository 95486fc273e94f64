//! The known configuration of other nodes, and the consequences where it differs from ours.
//!
//! * **A group that is the same in both files** runs and moves, whatever else differs.
//! * **A group that differs** is still one group by its name: one node owns it, by that node's own
//!   file. While both can, that is the first node in the list; it does not return on its own.
//! * **Two groups of different names that share a resource** never run on two nodes at once: who
//!   sees the other one there waits, and of two that begin together the first node in the list goes
//!   on. Each has heard of the other's claim before it starts anything.
//! * **References** are compared only between nodes that have the same.
//! * **Nobody counts as dead** before the longer one of two `dead` times is over.
use super::cluster::Cluster;
use super::config::Rule;
use super::id::{GroupId, GroupSet, Incarnation, NodeId, NodeSet};
use super::io::Phase;
use super::limits::{GROUPS_MAX, VOTERS_MAX};
use super::mutation::{Mutation, on};
use super::outline::{File, GROUPS_TOLD, GroupOutline, Parts, Piece, Tail};
use super::time::Duration;
use super::wire::{Body, GroupPart, Header, NameHash};
use heapless::Vec;

/// Bytes of the text that a frame carries; slow heartbeats carry more.
const TEXT_TOLD: usize = 96;
const TEXT_TOLD_SLOWLY: usize = 384;
/// From this interval on heartbeats are slow.
const SLOW: Duration = Duration::from_millis(500);

/// What a frame shows of one group of its sender.
#[derive(Clone, Copy, Debug)]
pub(super) struct Shown {
    name: NameHash,
    phase: Phase,
    claimed: bool,
}

/// What `body` shows of the sender's groups, by its own list.
pub(super) fn listing(body: &Body) -> Vec<Shown, GROUPS_MAX> {
    let show = |part: &GroupPart| Shown {
        name: part.name,
        phase: part.phase,
        claimed: part.claim.is_some(),
    };
    body.groups.iter().map(show).collect()
}

/// The latest piece of another node's text.
#[derive(Clone, Debug, Default)]
pub(super) struct Letter {
    from: Option<NodeId>,
    len: u16,
    at: u16,
    bytes: Vec<u8, TEXT_TOLD_SLOWLY>,
}

/// What is known of the other nodes' files.
#[derive(Clone, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct PeerConfigs {
    /// Nodes whose latest frame showed another configuration than ours.
    pub(super) another: NodeSet,
    /// Of each node that has another one than ours.
    pub(super) theirs: [Theirs; VOTERS_MAX],
    /// The latest piece of a text that one of them has sent.
    #[cfg_attr(feature = "_record", serde(skip))]
    pub(super) letter: Letter,
    /// Our groups that each other node could not stop and has released all the same.
    pub(super) left: [GroupSet; VOTERS_MAX],
    /// Nodes whose frames tell what differs: the released version's do not.
    pub(super) telling: NodeSet,
}

/// What is known of another node's file, while it is not ours.
#[derive(Clone, Debug, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Theirs {
    /// The start of the node that told it.
    incarnation: Option<Incarnation>,
    /// Between two of its heartbeats; zero: it was not told.
    interval: Duration,
    dead: Duration,
    rule: u8,
    references: u32,
    /// What its groups are, as far as it was told.
    groups: Vec<(NameHash, GroupOutline), GROUPS_MAX>,
    /// How many groups it has.
    count: usize,
    /// Our groups that it has, too.
    lists: GroupSet,
    /// Those of them that are the same there.
    same: GroupSet,
    /// Our groups of which a resource certainly runs there under another name.
    runs: GroupSet,
    /// Our groups of which a resource may be there under another name.
    holds: GroupSet,
    /// The same, but so far it is only claimed.
    claims: GroupSet,
    /// Groups that our file lacks and of which it has something.
    besides: Vec<NameHash, GROUPS_MAX>,
}

impl Theirs {
    fn outline(&self, name: NameHash) -> Option<&GroupOutline> {
        self.groups.iter().find(|known| known.0 == name).map(|known| &known.1)
    }

    /// Takes over what a frame tells of the file.
    fn read(&mut self, file: &File<'_>, shown: &[Shown]) {
        self.interval = Duration::from_micros(file.interval);
        self.dead = Duration::from_micros(file.dead);
        self.rule = file.rule;
        self.references = file.references;
        let named = shown.iter().skip(usize::from(file.first)).zip(&file.groups);
        for (group, outline) in named {
            match self.groups.iter_mut().find(|known| known.0 == group.name) {
                Some(known) => known.1 = outline.clone(),
                // Cannot fail: no frame shows more groups than there are places.
                None => _ = self.groups.push((group.name, outline.clone())),
            }
        }
    }

    /// Holds its groups against one of ours.
    fn compare(&mut self, id: GroupId, name: NameHash, ours: &GroupOutline, shown: &[Shown]) {
        let same = self.outline(name).is_some_and(|theirs| theirs.contents == ours.contents);
        self.lists.set(id, shown.iter().any(|group| group.name == name));
        self.same.set(id, same);
        let (mut runs, mut holds, mut claims) = (false, false, false);
        // What is the same in both files is in no other group of either.
        let others = shown.iter().filter(|group| group.name != name && !same);
        for other in others.filter(|group| group.claimed || group.phase != Phase::Stopped) {
            let known = self.outline(other.name);
            if !known.is_none_or(|theirs| theirs.parts.overlap(&ours.parts)) {
                continue;
            }
            let few = |outline: &GroupOutline| matches!(outline.parts, Parts::Few(_));
            let certain = known
                .is_some_and(|theirs| theirs.contents == ours.contents || few(theirs) && few(ours));
            let up = matches!(other.phase, Phase::Starting | Phase::Running);
            runs |= certain && up && other.claimed;
            holds |= other.phase != Phase::Stopped;
            claims |= other.claimed;
        }
        self.runs.set(id, runs);
        self.holds.set(id, holds);
        self.claims.set(id, claims);
    }
}

impl Cluster {
    /// Takes over what the newest frame of a node shows of its file.
    pub(super) fn learn(
        &mut self,
        header: &Header,
        shown: &[Shown],
        tail: Option<&Tail<'_>>,
        left: GroupSet,
    ) {
        let node = header.node;
        self.note_another(node);
        let peer = &self.peers[node.index()];
        if peer.incarnation != Some(header.incarnation) || peer.sequence != header.sequence {
            return;
        }
        self.peer_configs.telling.set(node, tail.is_some());
        self.peer_configs.left[node.index()] = left;
        let differs = self.shows_another(node);
        let theirs = &mut self.peer_configs.theirs[node.index()];
        if !differs {
            *theirs = Theirs::default();
            return;
        }
        if theirs.incarnation != Some(header.incarnation) {
            // Another start may have read another file; and it may not know ours yet.
            *theirs = Theirs { incarnation: Some(header.incarnation), ..Theirs::default() };
            self.outbox.urgent = true;
        }
        if let Some(file) = tail.and_then(|tail| tail.file.as_ref()) {
            theirs.read(file, shown);
            let Piece { len, at, bytes } = file.text;
            if let Ok(bytes) = Vec::from_slice(bytes) {
                self.peer_configs.letter = Letter { from: Some(node), len, at, bytes };
            }
        }
        theirs.count = shown.len();
        let ours = self.config.names();
        let besides = shown.iter().filter(|group| group.phase != Phase::Stopped);
        let besides = besides.filter(|group| ours.clone().all(|name| name != group.name));
        theirs.besides = besides.map(|group| group.name).collect();
        let nothing = GroupOutline::default();
        for (place, (id, name)) in self.config.group_ids().zip(self.config.names()).enumerate() {
            let ours = self.config.outline().groups.get(place).unwrap_or(&nothing);
            theirs.compare(id, name, ours, shown);
        }
    }

    /// The piece of another node's [outline](super::outline::Outline::text) that the latest frame
    /// has brought, until the next one comes.
    pub fn piece(&self) -> Option<(NodeId, Piece<'_>)> {
        let Letter { from, len, at, bytes } = &self.peer_configs.letter;
        let piece = Piece { len: *len, at: *at, bytes };
        from.filter(|_| !bytes.is_empty()).map(|from| (from, piece))
    }

    /// Whether the frames of `node` tell by which times it sends, so that nobody takes a slow
    /// heartbeat for its death.
    pub fn tells_its_times(&self, node: NodeId) -> bool {
        self.peer_configs.telling.contains(node)
    }

    /// Who may have something of `group` under another name, so that it is not started here.
    pub(super) fn waits_for(&self, group: GroupId) -> Option<NodeId> {
        let idle = self.groups[group.index()].phase == Phase::Stopped;
        self.config.others().find(|node| idle && self.is_in_the_way(group, *node))
    }

    /// Whether a frame is from another cluster that has our name and our key, as a copied file has:
    /// its sender is none of our nodes, and this node is none of its. (One of the two holds where
    /// only a name is typed otherwise.)
    pub(super) fn is_of_a_copy(&self, body: &Body, rest: &[u8]) -> bool {
        if body.voters == self.config.voters_digest || body.flags.witness() {
            return false;
        }
        let ours = &self.config.outline().nodes;
        let (Some(me), Some(tail)) = (ours.get(self.config.me.index()), Tail::behind(rest)) else {
            return false;
        };
        let knows_us = tail.file.is_some_and(|file| file.nodes.contains(me));
        !ours.contains(&tail.name) && !knows_us
    }

    /// Whether the latest frame of `node` showed another configuration than ours.
    pub(super) fn shows_another(&self, node: NodeId) -> bool {
        self.peer_configs.another.contains(node)
    }

    /// Notes that, after each frame of `node`: it is asked often, for every group and peer. A
    /// witness has no configuration: its frames answer each node in that one's own terms.
    pub(super) fn note_another(&mut self, node: NodeId) {
        let peer = &self.peers[node.index()];
        let body = &peer.body;
        let other = body.digest != self.config.digest || body.voters != self.config.voters_digest;
        let another = other && peer.incarnation.is_some() && !body.flags.witness();
        self.peer_configs.another.set(node, another);
    }

    /// Whether a majority decides by the file of `node`, as far as that is known.
    pub(super) fn counts_majority_there(&self, node: NodeId) -> bool {
        self.peer_configs.theirs[node.index()].rule == Rule::Majority.number()
    }

    /// Whether the file of a living node differs from ours.
    pub(super) fn differs(&self, node: NodeId) -> bool {
        self.shows_another(node) && self.peers[node.index()].speaks(self.now, self.dead(node))
    }

    /// The same, but only if it has consequences: a card of another name, say, has none.
    pub(super) fn disagrees(&self, node: NodeId) -> bool {
        let (peer, theirs) = (&self.peers[node.index()], &self.peer_configs.theirs[node.index()]);
        if !self.differs(node) {
            return false;
        }
        let groups = GroupSet::first(self.config.groups.len());
        let complete = theirs.dead > Duration::ZERO && theirs.groups.len() == theirs.count;
        // The released version tells nothing; everybody else has told everything by then.
        let settled =
            peer.renewed_at.is_none_or(|at| self.now.since(at) > self.dead(node).times(3));
        let same = theirs.count == self.config.groups.len()
            && theirs.same == groups
            && peer.body.voters == self.config.voters_digest
            && (theirs.interval, theirs.dead) == (self.config.interval, self.config.dead)
            && theirs.rule == self.config.rule.number()
            && theirs.references == self.config.outline().references;
        if complete { !same } else { settled }
    }

    /// Silence after which `node` is dead to us. It was told to send by its own file: the longer
    /// one of two times counts. Until it has told that one, a starting node's patience does.
    pub(super) fn dead(&self, node: NodeId) -> Duration {
        let ours = self.config.dead;
        if !self.shows_another(node) || on(Mutation::OwnTimesOnly) {
            return ours;
        }
        let theirs = self.peer_configs.theirs[node.index()].dead;
        ours.max(if self.waits_for_times(node) { self.config.initial_dead } else { theirs })
    }

    /// Whether `node` goes by another file, and has not told yet how long it may be silent.
    pub fn waits_for_times(&self, node: NodeId) -> bool {
        self.shows_another(node) && self.peer_configs.theirs[node.index()].dead == Duration::ZERO
    }

    /// Silence after which `node` is late.
    pub(super) fn warn(&self, node: NodeId) -> Duration {
        let theirs = self.peer_configs.theirs[node.index()].interval.times(2);
        if self.shows_another(node) {
            self.config.warn.max(theirs).min(self.dead(node))
        } else {
            self.config.warn
        }
    }

    /// The longest time that any other node may be silent and still live.
    pub(super) fn longest_dead(&self) -> Duration {
        self.config.others().map(|node| self.dead(node)).fold(self.config.dead, Duration::max)
    }

    /// Whether a living node is known to have other references: who reaches more of them is no
    /// better connected.
    pub(super) fn has_other_references(&self) -> bool {
        let ours = self.config.outline().references;
        self.config.others().any(|node| {
            let theirs = &self.peer_configs.theirs[node.index()];
            theirs.dead > Duration::ZERO && theirs.references != ours && self.differs(node)
        })
    }

    /// Groups that our file lacks and of which a living node has something.
    pub(super) fn besides(&self, node: NodeId) -> [NameHash; GROUPS_MAX] {
        let known = &self.peer_configs.theirs[node.index()].besides;
        let known = known.iter().copied().filter(|_| self.differs(node));
        let mut besides = [NameHash::default(); GROUPS_MAX];
        besides.iter_mut().zip(known).for_each(|(place, name)| *place = name);
        besides
    }

    /// Whether `node` has this group, too, as far as it is known.
    pub(super) fn lists(&self, group: GroupId, node: NodeId) -> bool {
        !self.shows_another(node) || self.peer_configs.theirs[node.index()].lists.contains(group)
    }

    /// Whether the file of `node` has this group, and the same voters and rule as ours.
    pub(super) fn agrees_on(&self, group: GroupId, node: NodeId) -> bool {
        let theirs = &self.peer_configs.theirs[node.index()];
        !self.differs(node)
            || theirs.lists.contains(group)
                && theirs.rule == self.config.rule.number()
                && self.peers[node.index()].body.voters == self.config.voters_digest
    }

    /// Whether a living node has this group, and who may own it or what it consists of is not the
    /// same there. Then the first node in the list is preferred, and nothing returns on its own.
    pub(super) fn varies(&self, group: GroupId) -> bool {
        self.config.others().any(|node| {
            let theirs = &self.peer_configs.theirs[node.index()];
            self.differs(node) && theirs.lists.contains(group) && !theirs.same.contains(group)
        })
    }

    /// Whether something of `group` may be on a living `node` under another name, so that it must
    /// not be started here. Of two claims the first node's goes on.
    pub(super) fn is_in_the_way(&self, group: GroupId, node: NodeId) -> bool {
        let theirs = &self.peer_configs.theirs[node.index()];
        let first = node.index() < self.config.me.index();
        let held = theirs.holds.contains(group) || first && theirs.claims.contains(group);
        held && self.differs(node) && !on(Mutation::IgnoresOtherNames)
    }

    /// Who certainly runs a resource of `group` under another name, and keeps it: the first node.
    pub(super) fn shared_resource_owner(&self, group: GroupId) -> Option<NodeId> {
        self.config.others().find(|node| {
            let theirs = &self.peer_configs.theirs[node.index()];
            let first = node.index() < self.config.me.index();
            first && theirs.runs.contains(group) && self.differs(*node)
        })
    }

    /// Our groups among those that a frame's sender could not stop and has released all the same.
    pub(super) fn left_by(&self, tail: &Tail<'_>, body: &Body) -> GroupSet {
        let mut left = GroupSet::EMPTY;
        for (place, part) in body.groups.iter().enumerate().filter(|_| tail.left != 0) {
            let ours = self.config.names().position(|name| name == part.name);
            if let Some(id) = ours.and_then(GroupId::new).filter(|_| tail.left >> place & 1 != 0) {
                left.set(id, true);
            }
        }
        left
    }

    /// The nodes that could not stop `group` and have released it all the same.
    pub(super) fn left_on(&self, group: GroupId) -> NodeSet {
        let left = |node: &NodeId| {
            let there = self.peers[node.index()].speaks(self.now, self.dead(*node));
            there && self.peer_configs.left[node.index()].contains(group)
        };
        let here = self.groups[group.index()].left.then_some(self.config.me);
        self.config.others().filter(left).chain(here).fold(NodeSet::EMPTY, NodeSet::with)
    }

    /// What follows the body of the next frame. `sequence` is the time of its sending: it tells
    /// which groups' turn it is.
    pub(super) fn tell(&self, sequence: u64) -> Option<Tail<'static>> {
        let outline = self.config.outline();
        let name = *outline.nodes.get(self.config.me.index())?;
        let left = self.config.group_ids().filter(|id| self.groups[id.index()].left);
        let left = left.fold(0, |set, id| set | 1 << id.index());
        let knows = |node: NodeId| {
            let known = self.peers[node.index()].speaks(self.now, self.dead(node));
            known && !self.shows_another(node)
        };
        if self.config.others().all(knows) {
            return Some(Tail { name, left, file: None });
        }
        let turn = sequence / self.config.interval.micros().max(1);
        let first = place(turn, outline.groups.len(), GROUPS_TOLD);
        let file = File {
            interval: self.config.interval.micros(),
            dead: self.config.dead.micros(),
            references: self.config.outline().references,
            rule: self.config.rule.number(),
            nodes: outline.nodes.clone(),
            first: u8::try_from(first).unwrap_or_default(),
            groups: outline.groups.iter().skip(first).take(GROUPS_TOLD).cloned().collect(),
            text: self.next_piece(turn).unwrap_or_default(),
        };
        Some(Tail { name, left, file: Some(file) })
    }

    /// The piece of the text whose turn it is, if somebody is there to read it.
    fn next_piece(&self, turn: u64) -> Option<Piece<'static>> {
        if !self.config.others().any(|node| self.differs(node)) {
            return None;
        }
        let text = self.config.outline().text.as_bytes();
        let long = if self.config.interval >= SLOW { TEXT_TOLD_SLOWLY } else { TEXT_TOLD };
        let at = place(turn, text.len(), long);
        let bytes = text.get(at..)?;
        Some(Piece {
            len: u16::try_from(text.len()).ok()?,
            at: u16::try_from(at).ok()?,
            bytes: bytes.get(..long).unwrap_or(bytes),
        })
    }
}

/// Where the part begins whose turn it is, of so many things told `at_once`.
fn place(turn: u64, all: usize, at_once: usize) -> usize {
    let parts = all.div_ceil(at_once).max(1);
    let part = usize::try_from(turn % parts as u64).unwrap_or_default(); // lossless: a small table
    part.saturating_mul(at_once)
}
