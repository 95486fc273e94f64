//! The public methods of [`Cluster`] that read a part's state, or restore it before the first
//! input.
use crate::cluster::Cluster;
use crate::context::base_context;
use crate::disks::promises::CopyVotes;
use crate::disks::{Disk, Disks};
use crate::evidence::evidence_context;
use crate::groups::Group;
use crate::groups::context::group_context;
use crate::id::{GroupId, GroupSet, Incarnation, LinkId, NodeId, Term};
use crate::io::disk_copies::CopyStanding;
use crate::io::shared::SharedTopic;
use crate::io::tracking::GroupRole;
use crate::io::{GroupStatus, NodeState, Phase, Status, Trial};
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::local::startup_wait::restart_grace;
use crate::memory::wishes::Wishes;
use crate::memory::{MemoryReader, MemoryWriter, read_startup};
use crate::peers::reception::Reception;
use crate::quorum::lease::stop_deadline;
use crate::time::{Duration, Instant};
use crate::wire::FrameBuf;
use crate::wire::outline::Piece;
use crate::wire::vote_key::VoteKeyFilter;
use core::hash::{Hash, Hasher};

/// Stored state.
impl Cluster {
    fn memory_writer(&self) -> MemoryWriter<'_> {
        let Cluster { config, local, fences, groups, quorum, placement, .. } = self;
        MemoryWriter { config, local, fences, peers: self.cx().peers, groups, quorum, placement }
    }

    pub(super) fn memory_reader(&mut self) -> MemoryReader<'_> {
        let Cluster { config, now, local, fences, groups, quorum, placement, .. } = self;
        MemoryReader { config, now: *now, local, fences, groups, quorum, placement }
    }

    /// Writes the state for the next incarnation into `out`. Returns the length, or `None` if it
    /// does not fit; [`MEMORY_MAX`](crate::MEMORY_MAX) bytes are enough.
    pub fn memory(&self, out: &mut [u8]) -> Option<usize> {
        self.memory_writer().write(out)
    }

    /// The orders that must survive a reboot.
    pub fn wishes(&self) -> Wishes {
        self.memory_writer().wishes()
    }

    /// Restores the orders from [`wishes`](Self::wishes). Call it before the first input.
    pub fn recall_wishes(&mut self, noted: &Wishes) {
        self.memory_reader().recall_wishes(noted)
    }

    /// Adopts groups that another kind of daemon has left running here. They have no lease, so this
    /// does not work under `majority`. Call it before the first input.
    pub fn inherit_groups(&mut self, owned: GroupSet, pinned: GroupSet) {
        self.memory_reader().inherit_groups(owned, pinned)
    }

    /// Shortens the wait at start-up, because the engine that wrote `memory` has only just ended.
    /// Call it before the first input.
    pub fn goes_on(&mut self, memory: &[u8]) {
        self.local.shorten_wait(read_startup(memory).0);
    }

    /// Restores the record of the longest leases. `settled`: it is from the present configuration.
    /// Call it before the first input.
    pub fn recall_leases(&mut self, noted: &[Duration; GROUPS_MAX], settled: bool) {
        self.quorum.recall_leases(&group_context!(self), noted, settled);
        self.due = self.next_due();
    }

    /// The longest lease of `group` that may still run: the value to record on disk.
    pub fn longest_lease(&self, group: GroupId) -> Duration {
        self.quorum.longest_lease(group)
    }

    /// Whether the record of the longest leases is from the present configuration.
    pub fn leases_settled(&self) -> bool {
        self.quorum.leases_settled()
    }
}

/// Accessors for groups.
impl Cluster {
    /// Until when the addresses and services of `group` may run here without a renewal. `None`:
    /// they may not run.
    pub fn vouched_until(&self, group: GroupId) -> Option<Instant> {
        self.quorum.vouched_until(&self.cx(), group)
    }

    /// When `group` must be stopped if its lease is not renewed. After that, a reset or the
    /// watchdog ends it. `None`: it has no lease.
    pub fn stopped_until(&self, group: GroupId) -> Option<Instant> {
        self.must_end(group, self.vouched_until(group)?)
    }

    /// When `group` must be stopped if an earlier engine's lease ends at `end`.
    pub fn must_end(&self, group: GroupId, end: Instant) -> Option<Instant> {
        stop_deadline(&self.config, group, end)
    }

    /// How long groups may run beyond [`vouched_until`](Self::vouched_until) while the engine
    /// restarts. Zero unless all peers are gone.
    pub fn succession(&self) -> Duration {
        let is_alone = self.local.is_ready()
            && self.config.others().all(|node| self.cx().peers.counts_as_gone(node));
        if is_alone && !self.config.rule.counts_majority() {
            restart_grace(&self.config)
        } else {
            Duration::ZERO
        }
    }

    /// The groups that may still run after the shutdown: those released although their stop failed,
    /// and the blocked ones.
    pub fn not_stopped(&self) -> (GroupSet, GroupSet) {
        (
            self.groups.select(&self.config, Group::is_abandoned),
            self.groups.select(&self.config, |group| group.phase() == Phase::Blocked),
        )
    }

    /// This node's role for a group, or `None` while the role is changing or not yet known.
    pub fn role(&self, id: GroupId) -> Option<GroupRole> {
        self.placement.role(&self.cx(), id)
    }

    /// What the voters know of this node's copy of a disk, compared with that of `peer`.
    pub fn copy_votes(&self, disk: &Disk, peer: NodeId) -> CopyVotes {
        self.disks.copy_votes(&self.config, disk, peer)
    }

    /// What this node has concluded about its copy of a disk.
    pub fn copy_standing(&self, disk: &Disk) -> CopyStanding {
        let (cx, mut groups) = (&evidence_context!(self), disk.groups.iter());
        let all = disk.groups.iter().map(|id| self.evidence.evidence(cx, id));
        CopyStanding {
            evidence: all.min().unwrap_or_default(),
            is_shared: groups.all(|id| self.evidence.is_shared(cx, id)),
            ..self.disks.copy_standing(cx, disk.name)
        }
    }

    /// The replicated disks, with their pending requests and answers.
    pub fn disks(&self) -> &Disks {
        self.disks.list()
    }
}

/// Peers and frames.
impl Cluster {
    /// Takes the measurements of the last frame. `None` if it was discarded or they were already
    /// taken.
    pub fn received(&mut self) -> Option<Reception> {
        self.peers.received()
    }

    /// The piece of a peer's [configuration text](crate::Outline::text) in the last frame.
    pub fn piece(&self) -> Option<(NodeId, Piece<'_>)> {
        self.peers.piece()
    }

    /// Whether `node` has another configuration, whose `dead` is not known yet.
    pub fn waits_for_times(&self, node: NodeId) -> bool {
        self.cx().peers.waits_for_times(node)
    }

    /// The link on which an undecryptable frame in the name of `node` arrived within `span`.
    pub fn unsealed(&self, node: NodeId, span: Duration) -> Option<LinkId> {
        self.cx().peers.unsealed(node, span)
    }

    /// Whether the last frame on `link` had a peer's number, but another key or cluster name. It
    /// proves nothing, but shows the peer's address.
    pub fn is_worthless(&self, link: LinkId) -> bool {
        self.cx().peers.is_worthless(link)
    }

    /// Whether the last frame was reported as from another cluster with our name and key.
    pub fn is_copy(&self) -> bool {
        self.cx().peers.is_copy()
    }

    /// Whether `node` is ignored only because it uses another cluster name.
    pub fn is_renamed(&self, node: NodeId) -> bool {
        self.cx().peers.is_renamed(node)
    }

    /// The number of the key with which `node` encrypts its frames.
    pub fn key_of(&self, node: NodeId) -> Option<u8> {
        self.cx().peers.get(node).key()
    }

    /// The result of the latest key trial.
    pub fn trial(&self) -> Option<Trial> {
        self.schedule.trial(&base_context!(self))
    }

    /// A peer's state.
    pub fn state_of(&self, node: NodeId) -> NodeState {
        self.cx().peers.get(node).reported_state()
    }

    /// The piece of a topic in a peer's newest frame. See
    /// [`Input::Share`](crate::io::Input::Share).
    pub fn shared_by(&self, node: NodeId, topic: SharedTopic) -> Option<&[u8]> {
        self.shared.heard(node, topic)
    }

    /// Re-encrypts one of this node's frames with the vote key of `witness`, without the extensions
    /// after its body.
    pub fn seal_for_witness<'a>(
        &self,
        witness: NodeId,
        frame: &[u8],
        out: &'a mut FrameBuf,
    ) -> Option<&'a [u8]> {
        self.vote_key_filter().seal_for_witness(witness, frame, out)
    }

    /// Turns the first `len` bytes of `frame`, received on the link to `witness`, into the bytes of
    /// an [`Input::Frame`](crate::io::Input::Frame). Returns their length, or `None` to discard
    /// them. Anything that the vote key does not decrypt stays as it is.
    ///
    /// The re-encrypted frame must not leave this process, because its nonce was chosen by the
    /// witness.
    pub fn admit_from_witness(
        &self,
        witness: NodeId,
        frame: &mut FrameBuf,
        len: usize,
    ) -> Option<usize> {
        self.vote_key_filter().admit_from_witness(witness, frame, len)
    }

    fn vote_key_filter(&self) -> VoteKeyFilter<'_> {
        VoteKeyFilter {
            config: &self.config,
            incarnation: self.local.incarnation(),
            sent: self.schedule.last_sequence(),
        }
    }
}

/// Status reporting.
impl Cluster {
    /// The state of all nodes and groups, for display.
    pub fn status(&self) -> Status {
        let mut status = Status {
            me: self.config.me,
            cut_off: self.health.cut_off(),
            incarnation: self.local.incarnation(),
            ready: self.local.is_ready(),
            standby: self.local.is_standby(),
            shutting_down: self.local.is_shutting_down(),
            links_up: self.peers.links_up(),
            counters: *self.fx.counters(),
            references: self.guard.references(),
            in_force: self.quorum.is_list_in_force(),
            unsaved: self.fx.has_save_failed(),
            key: self.config.keys.sealing(),
            trial: self.schedule.trial(&base_context!(self)),
            stranger: self.peers.last_stranger(),
            namesake: self.peers.last_namesake(),
            ..Status::default()
        };
        let mine = &mut status.nodes[self.config.me.index()];
        mine.state = NodeState::Alive;
        mine.standby = self.local.is_standby();
        mine.references = self.guard.references();
        for node in self.config.voters() {
            status.nodes[node.index()] = self.cx().peers.node_status(node);
        }
        for node in self.health.peers_in_maintenance().iter() {
            status.maintained.set(node, self.cx().peers.is_sending(node));
        }
        status.maintained.set(self.config.me, self.local.in_maintenance());
        for id in self.config.group_ids() {
            status.groups[id.index()] = self.group_status(id);
        }
        status
    }

    fn group_status(&self, id: GroupId) -> GroupStatus {
        let cx = &self.cx();
        let group = self.groups.get(id);
        let owner = cx.owner(id);
        let theirs = owner.filter(|node| *node != self.config.me);
        let theirs = theirs.map(|node| cx.peers.get(node).group(id));
        let own_term = group.claim().filter(|_| owner.is_some()).map(|claim| claim.term);
        let mut left = cx.peers.left_on(id);
        left.set(self.config.me, group.is_left_running());
        let is_wished = owner.is_some() && self.placement.wish(id).target == owner;
        GroupStatus {
            health: self.placement.health_status(&self.cx(), id),
            owner,
            phase: theirs.map_or(group.phase(), |theirs| theirs.phase),
            local: group.phase(),
            term: theirs.map(|theirs| theirs.term).or(own_term).unwrap_or(group.term()),
            lease_left: group.claim().and_then(|_| self.quorum.lease_left(cx, id)),
            blind_left: self
                .quorum
                .blind_until(cx, id, Duration::ZERO)
                .filter(|end| self.now < *end)
                .map(|end| end.since(self.now)),
            failed_here: self.placement.has_failed(id),
            held_back: self.guard.held_back(id),
            pinned: is_wished || theirs.is_some_and(|theirs| theirs.flags.pinned()),
            by_hand: self.groups.is_stopped_by_hand(id),
            left,
            able: self.health.has_network(id),
            failing: self.placement.is_failing(id),
            unsuited: self.placement.has_bad_condition(id),
            candidates: self.placement.candidates(&self.cx(), id),
            varies: cx.peers.varies(id),
            waits_for: cx.waits_for(id),
            copies: self.replicas.copies_status(
                cx,
                id,
                self.placement.facts(&self.cx(), id).failing,
                self.evidence.forbids(id),
            ),
        }
    }
}

/// A node's internal state of one group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Inspected {
    /// The group's phase on the node.
    pub phase: Phase,
    /// The term of its claim.
    pub claim: Option<Term>,
    /// The node and incarnation to which this node has granted its vote.
    pub grant: Option<(NodeId, Incarnation)>,
    /// The expiry of each other voter's vote for this node's current claim.
    pub votes: [Option<Instant>; VOTERS_MAX],
}

/// Inspection by the simulator and the exhaustive search.
impl Cluster {
    /// The internal state of one group.
    pub fn inspect(&self, group: GroupId) -> Inspected {
        let state = self.groups.get(group);
        Inspected {
            phase: state.phase(),
            claim: state.claim().map(|claim| claim.term),
            grant: self
                .quorum
                .binding(group, self.now)
                .map(|grant| (grant.node, grant.incarnation)),
            votes: *self.quorum.votes(group),
        }
    }

    #[cfg(test)]
    pub(crate) fn last_sequence(&self) -> u64 {
        self.schedule.last_sequence()
    }

    #[cfg(test)]
    pub(crate) fn highest_term(&self, group: GroupId) -> Term {
        self.groups.get(group).term()
    }

    /// This node.
    pub fn me(&self) -> NodeId {
        self.config.me
    }

    /// This engine's incarnation.
    pub fn incarnation(&self) -> Incarnation {
        self.local.incarnation()
    }

    /// The incarnation whose memory was restored, if any.
    pub fn predecessor(&self) -> Option<Incarnation> {
        self.local.predecessor()
    }

    /// Whether this node's claim counts the vote of `voter` at `at`.
    pub fn counts(&self, group: GroupId, voter: NodeId, at: Instant) -> bool {
        let state = self.groups.get(group);
        state.claim().is_some()
            && self.quorum.votes(group)[voter.index()].is_some_and(|until| at < until)
    }

    /// Whether, at time `at`, this node is unable to vote for anyone but `holder`.
    pub fn is_true_to(&self, group: GroupId, holder: (NodeId, Incarnation), at: Instant) -> bool {
        let blind = self.quorum.blind_until(&self.cx(), group, self.config.lease(group));
        match self.quorum.binding(group, at) {
            Some(grant) => (grant.node, grant.incarnation) == holder,
            None => blind.is_some_and(|end| at < end),
        }
    }

    /// Whether `node` is alive.
    pub fn hears(&self, node: NodeId) -> bool {
        self.cx().peers.is_alive(node)
    }

    /// Whether this node is shutting down.
    pub fn is_leaving(&self) -> bool {
        self.local.is_shutting_down()
    }

    /// Whether the wait at start-up is over.
    pub fn is_ready(&self) -> bool {
        self.local.is_ready()
    }

    /// Hashes all state that affects later decisions, without the settings. Two nodes with the same
    /// settings and hash give the same outputs, apart from events, counters and job numbers.
    pub fn identify(&self, hasher: &mut impl Hasher) {
        // Every field is named, so that a new one cannot be forgotten. The search has no disks.
        let Cluster {
            config,
            now,
            due,
            reply,
            fx,
            local,
            fences,
            peers,
            groups,
            guard,
            quorum,
            health,
            replicas,
            evidence,
            placement,
            schedule,
            disks: _,
            shared: _,
        } = self;
        (now, due.at, reply.is_some(), placement).hash(hasher);
        fx.identify(hasher);
        local.identify(*now, hasher);
        fences.identify(config, hasher);
        peers.identify(config, hasher);
        groups.identify(config, hasher);
        guard.identify(hasher);
        quorum.identify(hasher);
        health.identify(hasher);
        replicas.identify(hasher);
        evidence.is_used().then_some(evidence).hash(hasher);
        schedule.identify(config, hasher);
    }
}
