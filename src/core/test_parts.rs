//! A set of parts for their unit tests, which drive one part directly, without a `Cluster`.
use crate::config::{Config, GroupSettings, Rule, Settings};
use crate::disks::DiskTable;
use crate::effects::Effects;
use crate::evidence::EvidenceTable;
use crate::fencing::FenceTable;
use crate::groups::GroupTable;
use crate::guard::Guard;
use crate::health::HealthMonitor;
use crate::id::{GroupId, Incarnation, LinkId, LinkSet, NodeId};
use crate::io::{Event, Phase};
use crate::local::LocalNode;
use crate::ownership::{OwnershipRules, ownership_rules};
use crate::peers::receive::PeerFrame;
use crate::peers::{PeerTable, peer_context};
use crate::placement::{PlacementContext, PlacementTable, placement_context};
use crate::quorum::VoteTable;
use crate::replicas::Replicas;
use crate::sending::FrameSchedule;
use crate::test_settings;
use crate::time::{Duration, Instant};
use crate::wire::{Body, GroupPart, Header, Heard, NameHash, NodeFlags};

pub(crate) const ME: NodeId = NodeId::new(0).unwrap();
pub(crate) const PEER: NodeId = NodeId::new(1).unwrap();
pub(crate) const GROUP: GroupId = GroupId::new(0).unwrap();
pub(crate) const LINK: LinkId = LinkId::new(0).unwrap();

/// The parts of node [`ME`], with one stopped group that prefers it. `dead` is 100 ms.
pub(crate) struct TestParts {
    pub(crate) config: Config,
    pub(crate) now: Instant,
    pub(crate) fx: Effects,
    pub(crate) local: LocalNode,
    pub(crate) fences: FenceTable,
    pub(crate) peers: PeerTable,
    pub(crate) groups: GroupTable,
    pub(crate) guard: Guard,
    pub(crate) quorum: VoteTable,
    pub(crate) disks: DiskTable,
    pub(crate) health: HealthMonitor,
    pub(crate) replicas: Replicas,
    pub(crate) evidence: EvidenceTable,
    pub(crate) placement: PlacementTable,
    pub(crate) schedule: FrameSchedule,
}

impl TestParts {
    pub(crate) fn new(rule: Rule) -> TestParts {
        let group = test_settings::group(NameHash(1), [ME, PEER], Duration::from_millis(10));
        let groups = [GroupSettings { ask: true, ..group }].into_iter().collect();
        let nodes = if rule == Rule::Majority { 3 } else { 2 };
        let config =
            Config::new(Settings { rule, nodes, groups, ..test_settings::pair(ME) }).unwrap();
        let now = Instant::from_micros(1_000_000);
        let mut parts = TestParts {
            now,
            fx: Effects::new(1),
            local: LocalNode::new(Incarnation(1), now),
            fences: FenceTable::default(),
            peers: PeerTable::default(),
            groups: GroupTable::default(),
            guard: Guard::default(),
            quorum: VoteTable::new(&config, now),
            disks: DiskTable::default(),
            health: HealthMonitor::default(),
            replicas: Replicas::default(),
            evidence: EvidenceTable::default(),
            placement: PlacementTable::default(),
            schedule: FrameSchedule::new(now),
            config,
        };
        parts.local.end_startup_wait(&mut parts.fx);
        parts.groups.set_stopped(GROUP, now, &mut parts.fx);
        parts.take_effects();
        parts.take_events();
        parts
    }

    pub(crate) fn cx(&self) -> PlacementContext<'_> {
        placement_context!(self)
    }

    pub(crate) fn ownership(&mut self) -> OwnershipRules<'_> {
        ownership_rules!(self)
    }

    pub(crate) fn advance(&mut self, millis: u64) {
        self.now = self.now + Duration::from_millis(millis);
    }

    /// Whether a save and an urgent frame were requested since the last call.
    pub(crate) fn take_effects(&mut self) -> (bool, bool) {
        (self.fx.begin_save(self.now), self.fx.take_urgent())
    }

    pub(crate) fn take_events(&mut self) -> std::vec::Vec<Event> {
        core::iter::from_fn(|| self.fx.poll_event()).collect()
    }

    /// Gives `peers` a fresh frame of an idle [`PEER`], as changed by `edit`.
    pub(crate) fn hear_peer(&mut self, edit: impl FnOnce(&mut Body)) -> PeerFrame {
        let sequence = self.now.micros();
        let header = Header { key: 1, tag: 1, node: PEER, incarnation: Incarnation(2), sequence };
        let echo =
            Heard { node: ME, incarnation: Incarnation(1), sequence, age: 0, links: LinkSet(1) };
        let group =
            GroupPart { name: NameHash(1), phase: Phase::Stopped, score: 100, ..GroupPart::NONE };
        let mut body = Body {
            flags: NodeFlags::default().with_ready(true),
            digest: self.config.digest,
            voters: self.config.voters_digest,
            heard: [echo].into_iter().collect(),
            groups: [group].into_iter().collect(),
            ..Body::default()
        };
        edit(&mut body);
        self.peers.accept(
            &peer_context!(self),
            LINK,
            header,
            (&mut body, &[]),
            sequence,
            &mut self.fx,
        )
    }
}
