//! The evidence that this node's copy of a group's data has every acknowledged write (rule 20).
//! This part decides whether the group may run here (`proofs.rs`).
//!
//! There are two kinds: an unbroken watch since the copies were in sync (`continuity.rs`), and the
//! record of the last writer (`last_writer.rs`). Its frame section has three sets of groups, and is
//! absent while they are empty.
mod contact;
mod continuity;
mod last_writer;
pub(crate) mod proofs;

use crate::disks::DiskTable;
use crate::effects::Effects;
use crate::evidence::continuity::{Continuity, NetworkControl};
use crate::evidence::last_writer::WriterState;
use crate::evidence::proofs::{CopyObjection, ServeFacts, ServedCopy, may_serve};
use crate::groups::context::GroupContext;
use crate::guard::Guard;
use crate::health::HealthMonitor;
use crate::id::{GroupId, GroupSet, LinkSet, NodeId, NodeSet};
use crate::io::copies::Parity;
use crate::io::evidence::{CopyEvidence, CopyFaults, RouterDemand, WriterRecord};
use crate::io::group_input::LanReach;
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::mutation::{Mutation, on};
use crate::replicas::Replicas;
use crate::time::{Duration, Instant};
use crate::wire::appendix;
use crate::wire::appendix::Mark;
use crate::wire::places::{Places, own_groups};
use serde::{Deserialize, Serialize};

/// How long a goodbye waits for a peer that is catching up, so that it can take over.
const GOODBYE_WAIT: Duration = Duration::from_millis(1_500);

/// What this part reads.
#[derive(Clone, Copy)]
pub(crate) struct EvidenceContext<'a> {
    pub(crate) base: GroupContext<'a>,
    pub(crate) guard: &'a Guard,
    pub(crate) disks: &'a DiskTable,
    pub(crate) health: &'a HealthMonitor,
    pub(crate) replicas: &'a Replicas,
}

impl<'a> core::ops::Deref for EvidenceContext<'a> {
    type Target = GroupContext<'a>;
    fn deref(&self) -> &GroupContext<'a> {
        &self.base
    }
}

/// Borrows an [`EvidenceContext`] from the fields of `$parts`.
macro_rules! evidence_context {
    ($parts:ident) => {
        $crate::evidence::EvidenceContext {
            base: $crate::groups::context::group_context!($parts),
            guard: &$parts.guard,
            disks: &$parts.disks,
            health: &$parts.health,
            replicas: &$parts.replicas,
        }
    };
}
pub(crate) use evidence_context;

/// What a node's frames say of its evidence.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct EvidenceNote {
    /// It is the last writer, or is about to become or cease to be it.
    exclusive: GroupSet,
    /// It will not serve until it has had contact again.
    unproven: GroupSet,
    /// It does not reach the group's LAN.
    unreached: GroupSet,
}

impl EvidenceNote {
    fn read(section: Option<(&Places, &[u8])>) -> Option<EvidenceNote> {
        let (places, bytes) = section?;
        let (sets, _) = postcard::take_from_bytes::<[u32; 3]>(bytes).ok()?;
        let [exclusive, unproven, unreached] = sets.map(|set| own_groups(places, set));
        Some(EvidenceNote { exclusive, unproven, unreached })
    }
}

/// The last note of each node, including this one.
type EvidenceNotes = [EvidenceNote; VOTERS_MAX];

/// The evidence for one group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct GroupEvidence {
    continuity: Continuity,
    /// Until when this node is known to have run and to have had its network.
    reached_at: Instant,
    /// When the continuity last ended.
    broken_at: Instant,
    /// `None` before the first contact.
    control: Option<NetworkControl>,
    router: LanReach,
    /// When the last query that the router answered was sent.
    router_at: Instant,
    /// When the present contact began.
    met_at: Option<Instant>,
    /// How far the peers' files had got then.
    progress: Option<u64>,
    /// The continuity is expected to begin in a moment.
    is_pending: bool,
    writer: WriterState,
    /// Since when a disk of the group takes no writes.
    frozen_since: Option<Instant>,
    /// The last frame of a peer that has never heard this daemon, and that might run the group.
    rival_at: Option<Instant>,
}

/// The evidence for all groups.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct EvidenceTable {
    groups: [GroupEvidence; GROUPS_MAX],
    notes: EvidenceNotes,
    /// The serial and direct cables.
    cables: LinkSet,
    /// Counts the withdrawals.
    round: u8,
    /// When this node could have begun to say goodbye.
    stopped_at: Option<Instant>,
    /// As of the last turn: the groups with data, those that must not run here, and those whose
    /// start must wait a moment.
    used: GroupSet,
    forbidden: GroupSet,
    awaited: GroupSet,
}

impl EvidenceContext<'_> {
    /// How this node's copies compare with those of `node`.
    fn parity(&self, id: GroupId, node: NodeId) -> Parity {
        let files = self.replicas.parity(self, id, (self.config.me, node));
        files.min(self.disks.parity(self, id, node))
    }

    /// How the copies of `node` compare with this node's.
    fn peer_parity(&self, id: GroupId, node: NodeId) -> Parity {
        let files = self.replicas.parity(self, id, (node, self.config.me));
        files.min(self.disks.peer_parity(self, id, node))
    }

    /// Whether the group's files are known never to have been replicated.
    fn has_only_files(&self, id: GroupId) -> bool {
        let is_heard = || self.members(id).iter().any(|node| self.is_in_contact(node));
        self.replicas.replica(id, self.config.me).is_some_and(|own| !own.replicated)
            && (self.groups.get(id).is_up() || is_heard())
    }

    /// The facts of each of the group's copies.
    fn copies(&self, id: GroupId) -> impl Iterator<Item = ServedCopy> {
        let files = self.replicas.replica(id, self.config.me).map(|own| ServedCopy::Files {
            may_be_replicated: !self.has_only_files(id),
            serves_unsure: !own.waits,
        });
        let is_up = self.groups.get(id).is_up();
        let disks = self.disks.own_copies(self.config, id).map(move |(copy, doubt, assurance)| {
            let is_writing = copy.is_in_use && is_up;
            ServedCopy::Disk { state: copy.state, doubt, is_writing, assurance }
        });
        files.into_iter().chain(disks)
    }

    /// Whether the group would wait here without evidence.
    fn needs_proof(&self, id: GroupId) -> bool {
        let (rule, evidence) = (self.config.rule, CopyEvidence::None);
        self.copies(id).any(|copy| {
            matches!(copy, ServedCopy::Disk { .. })
                || may_serve(ServeFacts { rule, evidence, copy }).is_err()
        })
    }
}

impl EvidenceTable {
    pub(crate) fn set_cables(&mut self, cables: LinkSet) {
        self.cables = cables;
    }

    /// Restores the record. `was_unwatched`: no daemon has run for a while.
    pub(crate) fn recall(&mut self, me: NodeId, groups: GroupSet, was_unwatched: bool) {
        for id in groups.iter() {
            let state = if was_unwatched { WriterState::Recalled } else { WriterState::Kept };
            self.groups[id.index()].writer = state;
        }
        self.notes[me.index()].exclusive = groups;
    }

    /// Takes the result of a query that was sent at `asked_at`.
    pub(crate) fn set_router(&mut self, id: GroupId, reach: LanReach, asked_at: Instant) {
        let entry = &mut self.groups[id.index()];
        entry.router = reach;
        if reach == LanReach::Yes {
            entry.router_at = entry.router_at.max(asked_at);
        }
    }

    /// An administrator has chosen this node's copy.
    pub(crate) fn accept(&mut self, id: GroupId, now: Instant) {
        let entry = &mut self.groups[id.index()];
        if !on(Mutation::IgnoresOrder) {
            entry.begin(now);
            if entry.writer != WriterState::Withdrawing {
                entry.writer = WriterState::Kept;
            }
        }
    }

    pub(crate) fn note_withdrawn(&mut self, id: GroupId, round: u8) {
        let entry = &mut self.groups[id.index()];
        if entry.writer == WriterState::Withdrawing && round == self.round {
            entry.writer = WriterState::None;
        }
    }

    fn select(&self, holds: impl Fn(&GroupEvidence) -> bool) -> GroupSet {
        let all = self.used.iter().filter(|id| holds(&self.groups[id.index()]));
        all.fold(GroupSet::EMPTY, GroupSet::with)
    }

    pub(crate) fn record(&self, me: NodeId) -> WriterRecord {
        // A recalled group may not be known to have data yet.
        let unknown = self.notes[me.index()].exclusive.0 & !self.used.0;
        let kept = self.select(GroupEvidence::is_last_writer);
        WriterRecord {
            kept: GroupSet(kept.0 | unknown),
            withdrawn: self.select(|it| it.writer == WriterState::Withdrawing),
            round: self.round,
        }
    }

    pub(crate) fn router_demand(&self, cx: &EvidenceContext<'_>) -> RouterDemand {
        let mut demand = RouterDemand::default();
        for id in self.used.iter().filter(|_| !cx.config.rule.counts_majority()) {
            let entry = &self.groups[id.index()];
            let is_wanted = entry.control() == NetworkControl::Router
                && !entry.is_last_writer()
                && (entry.is_unbroken() || cx.disks.connected_since(id).is_some());
            demand.routine.set(id, true);
            let is_quiet = || cx.members(id).iter().any(|node| cx.is_quiet(node));
            demand.urgent.set(id, is_wanted && is_quiet() || entry.awaits_router());
        }
        demand
    }

    /// Brings the evidence up to date, and decides which groups may run here.
    pub(crate) fn watch(&mut self, cx: &EvidenceContext<'_>, fx: &mut Effects) {
        let has_data = GroupSet(cx.replicas.replicated().0 | cx.disks.paired().0);
        let mut note = self.notes[cx.config.me.index()];
        for id in has_data.iter().filter(|id| !cx.members(*id).is_empty()) {
            self.used.set(id, true);
            let entry = &mut self.groups[id.index()];
            let before = entry.writer;
            if entry.is_last_writer() {
                entry.begin(cx.now);
                entry.reached_at = cx.now;
            }
            entry.watch_network(cx, id, (&self.notes, self.cables));
            if !entry.is_last_writer() {
                entry.watch_peers(cx, id, &self.notes);
            }
            entry.watch_writer(cx, id, &self.notes);
            if entry.writer == WriterState::Withdrawing && before != entry.writer {
                self.round = self.round.wrapping_add(1);
                entry.watch_peers(cx, id, &self.notes);
            }
            let is_frozen = cx.disks.is_frozen(id);
            entry.frozen_since = is_frozen.then(|| entry.frozen_since.unwrap_or(cx.now));
            note.exclusive.set(id, entry.writer != WriterState::None);
            let has_none = !entry.is_unbroken() && !entry.is_last_writer();
            note.unproven.set(id, has_none && cx.needs_proof(id));
            note.unreached.set(id, !entry.reaches_lan(cx, id));
            self.decide(cx, id, fx);
        }
        fx.send_if(core::mem::replace(&mut self.notes[cx.config.me.index()], note) != note);
    }

    fn decide(&mut self, cx: &EvidenceContext<'_>, id: GroupId, fx: &mut Effects) {
        let (rule, evidence) = (cx.config.rule, self.evidence(cx, id));
        let is_heard = cx.members(id).iter().any(|node| cx.is_in_contact(node));
        let (mut is_forbidden, mut is_awaited) = (false, false);
        for copy in cx.copies(id) {
            match may_serve(ServeFacts { rule, evidence, copy }) {
                Err(CopyObjection::Doubt(_) | CopyObjection::NoProof) => is_forbidden = true,
                Err(CopyObjection::Awaited) => is_awaited = true,
                // DRBD refuses such a disk itself. But one that is still being attached may turn
                // out to be an image, which DRBD would promote without asking.
                Err(CopyObjection::Unusable | CopyObjection::Outdated) => {
                    is_forbidden |= evidence == CopyEvidence::None && !is_heard;
                    is_awaited |= evidence == CopyEvidence::Awaited && cx.disks.is_attaching(id);
                }
                Ok(_) | Err(CopyObjection::Unanswered | CopyObjection::Unconfirmed) => {}
            }
        }
        fx.send_if(self.forbidden.contains(id) != is_forbidden);
        self.forbidden.set(id, is_forbidden);
        self.awaited.set(id, is_awaited);
    }

    pub(crate) fn evidence(&self, cx: &EvidenceContext<'_>, id: GroupId) -> CopyEvidence {
        let entry = &self.groups[id.index()];
        match entry.writer {
            WriterState::Kept => CopyEvidence::LastWriter,
            WriterState::Recalled => CopyEvidence::Awaited,
            _ => entry.continuous_evidence(cx, id),
        }
    }

    /// Whether the group must not run here, because a copy has no proof.
    pub(crate) fn forbids(&self, id: GroupId) -> bool {
        self.forbidden.contains(id)
    }

    /// Whether a start of the group must wait a moment.
    pub(crate) fn awaits(&self, id: GroupId) -> bool {
        self.awaited.contains(id)
    }

    /// Whether this node has evidence of its own.
    pub(crate) fn has_evidence(&self, id: GroupId) -> bool {
        let entry = &self.groups[id.index()];
        entry.is_unbroken() || entry.is_last_writer()
    }

    /// Whether each node that is heard could take over, as far as evidence goes.
    pub(crate) fn is_shared(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        let lacks = |node: NodeId| {
            let note = &self.notes[node.index()];
            cx.peers.is_present(node) && (note.exclusive.contains(id) || note.unproven.contains(id))
        };
        !cx.config.prefer(id).iter().copied().any(lacks)
    }

    /// The deaf nodes that cannot claim the group, so that a takeover needs no vote of theirs.
    pub(crate) fn locked_out(&self, cx: &GroupContext<'_>, id: GroupId) -> NodeSet {
        let all = cx.config.others().filter(|node| self.is_locked_out(cx, id, *node));
        all.fold(NodeSet::EMPTY, NodeSet::with)
    }

    pub(crate) fn is_locked_out(&self, cx: &GroupContext<'_>, id: GroupId, node: NodeId) -> bool {
        let entry = &self.groups[id.index()];
        let has_no_proof = || match cx.peers.is_sending(node) {
            true => {
                self.notes[node.index()].unproven.contains(id)
                    && !cx.peers.is_alive(node)
                    && cx.peers.get(node).group(id).claim.is_none()
            }
            false => {
                cx.peers.get(node).is_deaf_newcomer()
                    && entry.rival_at.is_none_or(|at| cx.now.since(at) >= cx.peers.dead(node))
            }
        };
        cx.config.rule.presumes_death() && entry.writer == WriterState::Kept && has_no_proof()
    }

    pub(crate) fn faults(&self, cx: &EvidenceContext<'_>) -> CopyFaults {
        let is_long = |since| cx.now.since(since) >= cx.gap();
        CopyFaults {
            frozen: self.select(|it| it.frozen_since.is_some_and(is_long)),
            unproven: self.forbidden,
            unreached: self.notes[cx.config.me.index()].unreached,
        }
    }

    /// Whether the goodbye must wait, because it would leave a peer without evidence. Call it once
    /// all groups are stopped.
    pub(crate) fn delays_goodbye(&mut self, cx: &GroupContext<'_>) -> bool {
        let exclusive = self.notes[cx.config.me.index()].exclusive;
        !exclusive.is_empty()
            && cx.config.others().any(|node| cx.peers.is_alive(node))
            && cx.now < *self.stopped_at.get_or_insert(cx.now) + GOODBYE_WAIT
    }

    /// When the evidence next changes without an input.
    pub(crate) fn deadline(&self, cx: &EvidenceContext<'_>) -> Option<Instant> {
        let watched = self.select(|it| it.is_unbroken() && !it.is_last_writer());
        let gaps = watched.iter().map(|id| self.groups[id.index()].reached_at + cx.gap());
        let nodes = cx.config.others().filter(|_| !watched.is_empty());
        let quiet = nodes.map(|node| cx.contact_at(node) + cx.quiet_time(node));
        let goodbye = self.stopped_at.map(|at| at + GOODBYE_WAIT);
        gaps.chain(quiet).chain(goodbye).filter(|at| *at > cx.now).min()
    }

    /// Writes the section into `out`, and returns its length.
    pub(crate) fn write_section(&self, me: NodeId, out: &mut [u8]) -> usize {
        let EvidenceNote { exclusive, unproven, unreached } = self.notes[me.index()];
        let sets = [exclusive.0, unproven.0, unreached.0];
        appendix::write(Mark::Evidence, out, |out| match sets {
            [0, 0, 0] => 0,
            _ => postcard::to_slice(&sets, out).map_or(0, |written| written.len()),
        })
    }

    /// Reads the section of a peer's newest frame.
    pub(crate) fn read_section(&mut self, node: NodeId, section: Option<(&Places, &[u8])>) {
        self.notes[node.index()] = EvidenceNote::read(section).unwrap_or_default();
    }

    /// Reads a frame whose sender has never heard this daemon. It may be a replay, so it can only
    /// hold this node back: for the groups that it claims, or does not rule out.
    pub(crate) fn read_unproven(
        &mut self,
        claims: GroupSet,
        section: Option<(&Places, &[u8])>,
        now: Instant,
    ) {
        let ruled_out = EvidenceNote::read(section).unwrap_or_default().unproven.0 & !claims.0;
        for id in GroupSet(self.used.0 & !ruled_out).iter() {
            self.groups[id.index()].rival_at = Some(now);
        }
    }

    /// Whether any group has data, or had at the last stop.
    pub(crate) fn is_used(&self) -> bool {
        !self.used.is_empty() || self.notes != EvidenceNotes::default()
    }
}
