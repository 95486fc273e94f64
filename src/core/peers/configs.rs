//! The peers' configurations, and the consequences where they differ from ours.
//!
//! * A group that is the same in both runs and moves as usual.
//! * A group that differs is still identified by its name, and runs as its owner has configured it.
//!   The first node in the list is preferred, without automatic failback.
//! * Two groups with different names that share a resource never run on two nodes at once. Each
//!   node sees the other's claim before it starts anything, and the first node in the list wins.
//! * Reference hosts are compared only between nodes that have the same ones.
//! * The longer of two `dead` times applies.
use crate::config::Rule;
use crate::effects::Effects;
use crate::id::{GroupId, GroupSet, Incarnation, NodeId, NodeSet};
use crate::io::Phase;
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::mutation::{Mutation, on};
use crate::peers::presence::PeerPresence;
use crate::peers::{PeerContext, PeerTable};
use crate::time::Duration;
use crate::wire::outline::{File, GROUPS_PER_FRAME, GroupOutline, Parts, Piece, Tail};
use crate::wire::{Body, GroupPart, Header, NameHash};
use heapless::Vec;

/// Bytes of the configuration's text per frame; slow heartbeats carry more.
const TEXT_PER_FRAME: usize = 96;
const TEXT_PER_SLOW_FRAME: usize = 384;
/// The shortest heartbeat interval that counts as slow.
const SLOW: Duration = Duration::from_millis(500);

/// The state of one of the sender's groups, as given in a frame.
#[derive(Clone, Copy, Debug)]
pub(super) struct ListedGroup {
    name: NameHash,
    phase: Phase,
    claimed: bool,
}

/// The sender's groups in `body`, in the order of its configuration.
pub(super) fn listing(body: &Body) -> Vec<ListedGroup, GROUPS_MAX> {
    let show = |part: &GroupPart| ListedGroup {
        name: part.name,
        phase: part.phase,
        claimed: part.claim.is_some(),
    };
    body.groups.iter().map(show).collect()
}

/// The latest piece of a peer's configuration text.
#[derive(Clone, Debug, Default)]
pub(super) struct ConfigTextPiece {
    from: Option<NodeId>,
    len: u16,
    at: u16,
    bytes: Vec<u8, TEXT_PER_SLOW_FRAME>,
}

/// What is known about the peers' configurations.
#[derive(Clone, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct PeerConfigs {
    /// The nodes whose latest frame reported a configuration different from ours.
    pub(super) another: NodeSet,
    /// The details for those nodes.
    pub(super) theirs: [PeerConfig; VOTERS_MAX],
    #[cfg_attr(feature = "_record", serde(skip))]
    pub(super) piece: ConfigTextPiece,
    /// The groups that each peer has released although their stop failed.
    pub(super) left: [GroupSet; VOTERS_MAX],
}

/// A peer's configuration, while it differs from ours.
#[derive(Clone, Debug, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct PeerConfig {
    /// The incarnation that sent it.
    incarnation: Option<Incarnation>,
    /// Its heartbeat interval; zero: not known yet.
    interval: Duration,
    dead: Duration,
    rule: u8,
    references: u32,
    /// The outlines received so far.
    groups: Vec<(NameHash, GroupOutline), GROUPS_MAX>,
    /// The number of groups in the peer's configuration.
    count: usize,
    /// Our groups that are also in the peer's configuration.
    lists: GroupSet,
    /// The groups in `lists` that are configured identically there.
    same: GroupSet,
    /// Our groups with a resource that is known to run on the peer in a differently named group.
    runs: GroupSet,
    /// Our groups with a resource that may be active on the peer in a differently named group.
    holds: GroupSet,
    /// Like `holds`, but the peer has only claimed the other group so far.
    claims: GroupSet,
    /// Groups that we lack, and that are not stopped there.
    unknown: Vec<NameHash, GROUPS_MAX>,
}

impl PeerConfig {
    fn outline(&self, name: NameHash) -> Option<&GroupOutline> {
        self.groups.iter().find(|known| known.0 == name).map(|known| &known.1)
    }

    /// Stores the description from a frame.
    fn read(&mut self, file: &File<'_>, shown: &[ListedGroup]) {
        self.interval = Duration::from_micros(file.interval);
        self.dead = Duration::from_micros(file.dead);
        self.rule = file.rule;
        self.references = file.references;
        let named = shown.iter().skip(usize::from(file.first)).zip(&file.groups);
        for (group, outline) in named {
            match self.groups.iter_mut().find(|known| known.0 == group.name) {
                Some(known) => known.1 = outline.clone(),
                // Cannot fail: the capacity is the maximum number of groups in a frame.
                None => _ = self.groups.push((group.name, outline.clone())),
            }
        }
    }

    /// Compares its groups with one of ours.
    fn compare(&mut self, id: GroupId, name: NameHash, ours: &GroupOutline, shown: &[ListedGroup]) {
        let same = self.outline(name).is_some_and(|theirs| theirs.contents == ours.contents);
        self.lists.set(id, shown.iter().any(|group| group.name == name));
        self.same.set(id, same);
        let (mut runs, mut holds, mut claims) = (false, false, false);
        // A group that is the same on both nodes shares no resource with another group.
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

impl PeerTable {
    /// Stores what a peer's newest frame shows of its configuration.
    pub(super) fn read_config(
        &mut self,
        cx: &PeerContext<'_>,
        header: &Header,
        shown: &[ListedGroup],
        tail: Option<&Tail<'_>>,
        left: GroupSet,
        fx: &mut Effects,
    ) {
        let node = header.node;
        self.note_another(cx, node);
        let peer = &self.peers[node.index()];
        if !peer.is_newest(header) {
            return;
        }
        self.configs.left[node.index()] = left;
        let differs = self.presence(cx).shows_another(node);
        let theirs = &mut self.configs.theirs[node.index()];
        if !differs {
            *theirs = PeerConfig::default();
            return;
        }
        if theirs.incarnation != Some(header.incarnation) {
            // A new incarnation may have another configuration, and may not know ours yet.
            *theirs = PeerConfig { incarnation: Some(header.incarnation), ..PeerConfig::default() };
            fx.send_now();
        }
        if let Some(file) = tail.and_then(|tail| tail.file.as_ref()) {
            theirs.read(file, shown);
            let Piece { len, at, bytes } = file.text;
            if let Ok(bytes) = Vec::from_slice(bytes) {
                self.configs.piece = ConfigTextPiece { from: Some(node), len, at, bytes };
            }
        }
        theirs.count = shown.len();
        let ours = cx.config.names();
        let unknown = shown.iter().filter(|group| group.phase != Phase::Stopped);
        let unknown = unknown.filter(|group| ours.clone().all(|name| name != group.name));
        theirs.unknown = unknown.map(|group| group.name).collect();
        let nothing = GroupOutline::default();
        for (place, (id, name)) in cx.config.group_ids().zip(cx.config.names()).enumerate() {
            let ours = cx.config.outline().groups.get(place).unwrap_or(&nothing);
            theirs.compare(id, name, ours, shown);
        }
    }

    /// Caches whether the node's configuration differs, which is asked often. A witness has none.
    fn note_another(&mut self, cx: &PeerContext<'_>, node: NodeId) {
        let peer = &self.peers[node.index()];
        let body = peer.body();
        let other = body.digest != cx.config.digest || body.voters != cx.config.voters_digest;
        let another = other && peer.incarnation().is_some() && !body.flags.witness();
        self.configs.another.set(node, another);
    }

    /// The piece of configuration text in the latest frame.
    pub(crate) fn piece(&self) -> Option<(NodeId, Piece<'_>)> {
        let ConfigTextPiece { from, len, at, bytes } = &self.configs.piece;
        let piece = Piece { len: *len, at: *at, bytes };
        from.filter(|_| !bytes.is_empty()).map(|from| (from, piece))
    }
}

impl PeerPresence<'_> {
    /// Whether a frame is from a machine outside our list that has our name and key. After copying
    /// a configuration, neither side lists the other's node. A node that was removed while it was
    /// off still lists us, and also the node that has its number now. A mistyped name does neither.
    pub(super) fn is_of_an_outsider(&self, sender: NodeId, body: &Body, rest: &[u8]) -> bool {
        if body.voters == self.config.voters_digest || body.flags.witness() {
            return false;
        }
        let ours = &self.config.outline().nodes;
        let (Some(me), Some(tail)) = (ours.get(self.config.me.index()), Tail::behind(rest)) else {
            return false;
        };
        let lists = |name| tail.file.as_ref().is_some_and(|file| file.nodes.contains(name));
        !ours.contains(&tail.name) && (!lists(me) || ours.get(sender.index()).is_none_or(lists))
    }

    /// Whether the latest frame from `node` reported a configuration different from ours.
    fn shows_another(&self, node: NodeId) -> bool {
        self.table.configs.another.contains(node)
    }

    /// Whether the node's configuration is known to use `majority`.
    pub(crate) fn counts_majority_there(&self, node: NodeId) -> bool {
        self.table.configs.theirs[node.index()].rule == Rule::Majority.number()
    }

    /// Whether the node is sending, and has another configuration.
    fn differs(&self, node: NodeId) -> bool {
        self.shows_another(node) && self.is_sending(node)
    }

    /// Whether the node's configuration differs in a way that matters (an interface name does not).
    pub(super) fn disagrees(&self, node: NodeId) -> bool {
        let (peer, theirs) = (self.get(node), &self.table.configs.theirs[node.index()]);
        if !self.differs(node) {
            return false;
        }
        let groups = GroupSet::first(self.config.groups.len());
        let complete = theirs.dead > Duration::ZERO && theirs.groups.len() == theirs.count;
        // Wait three times `dead` for the details to arrive. Early releases never send them.
        let settled =
            peer.renewed_at().is_none_or(|at| self.now.since(at) > self.dead(node).times(3));
        let same = theirs.count == self.config.groups.len()
            && theirs.same == groups
            && peer.body().voters == self.config.voters_digest
            && (theirs.interval, theirs.dead) == (self.config.interval, self.config.dead)
            && theirs.rule == self.config.rule.number()
            && theirs.references == self.config.outline().references;
        if complete { !same } else { settled }
    }

    /// The silence after which the node is dead: the longer of its setting and ours, or
    /// `initial_dead` while its setting is unknown.
    pub(crate) fn dead(&self, node: NodeId) -> Duration {
        let ours = self.config.dead;
        if !self.shows_another(node) || on(Mutation::OwnTimesOnly) {
            return ours;
        }
        let theirs = self.table.configs.theirs[node.index()].dead;
        ours.max(if self.waits_for_times(node) { self.config.initial_dead } else { theirs })
    }

    /// Whether the node has another configuration, whose `dead` is not known yet.
    pub(crate) fn waits_for_times(&self, node: NodeId) -> bool {
        self.shows_another(node) && self.table.configs.theirs[node.index()].dead == Duration::ZERO
    }

    /// How long `node` may be silent before it is considered late.
    pub(crate) fn warn(&self, node: NodeId) -> Duration {
        let theirs = self.table.configs.theirs[node.index()].interval.times(2);
        if self.shows_another(node) {
            self.config.warn.max(theirs).min(self.dead(node))
        } else {
            self.config.warn
        }
    }

    /// The longest `dead` of any node.
    pub(crate) fn longest_dead(&self) -> Duration {
        self.config.others().map(|node| self.dead(node)).fold(self.config.dead, Duration::max)
    }

    /// Whether a peer has other reference hosts, so that the counts cannot be compared.
    pub(crate) fn has_other_references(&self) -> bool {
        let ours = self.config.outline().references;
        self.config.others().any(|node| {
            let theirs = &self.table.configs.theirs[node.index()];
            theirs.dead > Duration::ZERO && theirs.references != ours && self.differs(node)
        })
    }

    /// The groups that we lack, and that are not stopped on the node.
    pub(super) fn unknown_groups(&self, node: NodeId) -> [NameHash; GROUPS_MAX] {
        let known = &self.table.configs.theirs[node.index()].unknown;
        let known = known.iter().copied().filter(|_| self.differs(node));
        let mut unknown = [NameHash::default(); GROUPS_MAX];
        unknown.iter_mut().zip(known).for_each(|(place, name)| *place = name);
        unknown
    }

    /// Whether the node has this group too, as far as is known.
    pub(crate) fn lists(&self, group: GroupId, node: NodeId) -> bool {
        !self.shows_another(node) || self.table.configs.theirs[node.index()].lists.contains(group)
    }

    /// Whether the node has this group, and the same voters and rule.
    pub(crate) fn agrees_on(&self, group: GroupId, node: NodeId) -> bool {
        let theirs = &self.table.configs.theirs[node.index()];
        !self.differs(node)
            || theirs.lists.contains(group)
                && theirs.rule == self.config.rule.number()
                && self.get(node).body().voters == self.config.voters_digest
    }

    /// Whether a peer has this group with other resources or another `prefer`.
    pub(crate) fn varies(&self, group: GroupId) -> bool {
        self.config.others().any(|node| {
            let theirs = &self.table.configs.theirs[node.index()];
            self.differs(node) && theirs.lists.contains(group) && !theirs.same.contains(group)
        })
    }

    /// Whether the node may have a resource of `group` under another group name, which forbids a
    /// start here. Of two claims, the first node's wins.
    pub(crate) fn may_hold_resource(&self, group: GroupId, node: NodeId) -> bool {
        let theirs = &self.table.configs.theirs[node.index()];
        let first = node.index() < self.config.me.index();
        let held = theirs.holds.contains(group) || first && theirs.claims.contains(group);
        held && self.differs(node) && !on(Mutation::IgnoresOtherNames)
    }

    /// A node earlier in the list that certainly runs a resource of `group` under another group
    /// name.
    pub(crate) fn shared_resource_owner(&self, group: GroupId) -> Option<NodeId> {
        self.config.others().find(|node| {
            let theirs = &self.table.configs.theirs[node.index()];
            let first = node.index() < self.config.me.index();
            first && theirs.runs.contains(group) && self.differs(*node)
        })
    }

    /// Whether the node is sending, and has another list of voters.
    pub(crate) fn has_other_voters(&self, node: NodeId) -> bool {
        let other = self.get(node).body().voters != self.config.voters_digest;
        other && self.differs(node)
    }

    /// Whether the node has other voters while this node uses `majority`. Orders cannot be
    /// coordinated with such a node.
    pub(crate) fn has_other_majority(&self, node: NodeId) -> bool {
        self.config.rule.counts_majority() && self.has_other_voters(node)
    }

    /// Whether the node has other voters while either node uses `majority`. Neither knows whether
    /// the other could take a group, so groups move only on an order.
    pub(crate) fn is_apart(&self, node: NodeId) -> bool {
        let counted = self.config.rule.counts_majority() || self.counts_majority_there(node);
        counted && self.has_other_voters(node)
    }

    /// The groups that a frame's sender has released although their stop failed.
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

    /// The peers that have released `group` although its stop failed.
    pub(crate) fn left_on(&self, group: GroupId) -> NodeSet {
        let left = |node: &NodeId| {
            let there = self.is_sending(*node);
            there && self.table.configs.left[node.index()].contains(group)
        };
        self.config.others().filter(left).fold(NodeSet::EMPTY, NodeSet::with)
    }

    /// The description of our configuration for the frame `sequence`, which selects the piece to
    /// send. `left`: the groups that were released although their stop failed.
    pub(crate) fn frame_tail(&self, sequence: u64, left: GroupSet) -> Option<Tail<'static>> {
        let outline = self.config.outline();
        let name = *outline.nodes.get(self.config.me.index())?;
        let left = left.0;
        let knows = |node: NodeId| {
            let known = self.is_sending(node);
            known && !self.shows_another(node)
        };
        if self.config.others().all(knows) {
            return Some(Tail { name, left, file: None });
        }
        let turn = sequence / self.config.interval.micros().max(1);
        let first = place(turn, outline.groups.len(), GROUPS_PER_FRAME);
        let file = File {
            interval: self.config.interval.micros(),
            dead: self.config.dead.micros(),
            references: self.config.outline().references,
            rule: self.config.rule.number(),
            nodes: outline.nodes.clone(),
            first: u8::try_from(first).unwrap_or_default(),
            groups: outline.groups.iter().skip(first).take(GROUPS_PER_FRAME).cloned().collect(),
            text: self.next_piece(turn).unwrap_or_default(),
        };
        Some(Tail { name, left, file: Some(file) })
    }

    /// The next piece of our configuration's text, if a peer needs it.
    fn next_piece(&self, turn: u64) -> Option<Piece<'static>> {
        if !self.config.others().any(|node| self.differs(node)) {
            return None;
        }
        let text = self.config.outline().text.as_bytes();
        let long = if self.config.interval >= SLOW { TEXT_PER_SLOW_FRAME } else { TEXT_PER_FRAME };
        let at = place(turn, text.len(), long);
        let bytes = text.get(at..)?;
        Some(Piece {
            len: u16::try_from(text.len()).ok()?,
            at: u16::try_from(at).ok()?,
            bytes: bytes.get(..long).unwrap_or(bytes),
        })
    }
}

/// The offset of this turn's chunk, if `all` items are sent in chunks of `at_once`.
fn place(turn: u64, all: usize, at_once: usize) -> usize {
    let parts = all.div_ceil(at_once).max(1);
    let part = usize::try_from(turn % parts as u64).unwrap_or_default(); // lossless: a small table
    part.saturating_mul(at_once)
}
