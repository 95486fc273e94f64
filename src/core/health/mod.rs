//! The health of each group: whether its clients are served, as every node that hears the owner
//! sees it. It decides nothing; `health_frames.rs` carries it, and `placement.rs` acts on it.
use super::cluster::Cluster;
use super::group::{JobKind, part};
use super::handicap::{Handicap, Handicaps};
use super::id::{GroupId, NodeId, NodeSet};
use super::io::{Event, Phase, StopReason};
use super::limits::{GROUPS_MAX, VOTERS_MAX};
use super::observations::Observation;
use super::ranking::WhyNot;
use super::time::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// Whether a group's clients are served.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum HealthState {
    /// It runs, and its checks pass.
    Serving,
    /// It is started, and has given no good answer yet.
    Starting,
    /// A resource or a check has failed, and has given no good answer since.
    Failing,
    /// It runs nowhere.
    Down,
    /// It is stopped on purpose.
    Stopped,
    /// This node cannot know.
    #[default]
    Unknown,
}

/// Why a group is not serving. A number is the place of a resource in its group. Frames number
/// these by their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum HealthReason {
    /// A check of this resource fails.
    Check(u16),
    /// This resource has ended, or does not work.
    Resource(u16),
    /// The owner's network does not reach the clients.
    Unreachable,
    /// Its resources are being started.
    Starting,
    /// This resource was started, and its checks have not passed yet.
    NoAnswerYet(u16),
    /// An administrator or a package upgrade restarts this resource.
    Restart(u16),
    /// A daemon has just started, and has not checked it yet.
    Unchecked,
    /// It moves to another node.
    Switchover,
    /// Latido is being stopped on its owner.
    Shutdown,
    /// It was stopped by hand.
    ByHand,
    /// The nodes have just started.
    Boot,
    /// This node owned it, and died.
    OwnerDead(NodeId),
    /// Its start failed.
    StartFailed,
    /// A resource could not be stopped, so that it starts nowhere else.
    StopFailed,
    /// Its owner has lost the majority.
    NoQuorum,
    /// A condition that it needs is bad.
    Condition,
    /// Two nodes had it, or its address.
    TwoOwners,
    /// Another node has newer files.
    BetterFiles,
    /// No node can run it.
    NoNode,
    /// This node hears nobody, and the fault is on its own side.
    CutOff,
    /// That node is silent, and may be running it.
    Silent(NodeId),
    /// A tracked check fails on its owner, or did when that stopped it.
    Tracking,
    /// Its checks pass on the owner, but fail from outside.
    Outside,
    /// A notify program has failed to make its owner MASTER.
    Notify,
}

impl HealthReason {
    /// The nearest reason that release 0.2.0 can read. Later ones derive the exact reason from the
    /// nodes' observations.
    pub(super) const fn for_frames(self) -> HealthReason {
        match self {
            Self::Outside | Self::Notify => Self::Unreachable,
            other => other,
        }
    }

    /// Whether it belongs to a start, a move or a stop that was asked for.
    pub const fn is_planned(self) -> bool {
        use HealthReason::{Boot, ByHand, NoAnswerYet, Restart, Shutdown, Starting, Switchover};
        matches!(self, Starting | NoAnswerYet(_) | Restart(_) | Switchover | Shutdown)
            || matches!(self, ByHand | Boot)
    }

    /// Whether it says why a node has given up the group.
    const fn is_of_last_owner(self) -> bool {
        matches!(self, Self::Shutdown | Self::StartFailed | Self::NoQuorum | Self::Tracking)
    }

    const fn state(self) -> HealthState {
        match self {
            Self::Check(_) | Self::Resource(_) | Self::Tracking => HealthState::Failing,
            Self::Unreachable | Self::Outside | Self::Notify => HealthState::Failing,
            Self::Starting | Self::NoAnswerYet(_) | Self::Restart(_) => HealthState::Starting,
            Self::Unchecked | Self::CutOff | Self::Silent(_) => HealthState::Unknown,
            Self::ByHand => HealthState::Stopped,
            _ => HealthState::Down,
        }
    }
}

/// What the resources of a group and their checks say on this node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LocalHealth {
    /// `None`: they serve.
    pub fault: Option<HealthReason>,
    /// The first bad answer; without a fault, the first good one.
    pub since: Instant,
    /// A restart has brought no good answer.
    pub restart_failed: bool,
}

/// The health of a group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GroupHealth {
    /// Whether its clients are served.
    pub state: HealthState,
    /// Why not.
    pub reason: Option<HealthReason>,
    /// For how long the outage has lasted, or else the state.
    pub lasts: Duration,
    /// The outage was asked for.
    pub planned: bool,
    /// The nodes that are not ready for it.
    pub not_ready: NodeSet,
    /// The nodes that have replaced a dead one, and get it only on request or in a takeover.
    pub replacements: NodeSet,
    /// The nodes whose checks from outside have never passed.
    pub unconfirmed_by: NodeSet,
    /// The nodes that repeat its checks from outside while they do not own it.
    pub checked_by: NodeSet,
    /// Those whose checks from outside pass for the present owner.
    pub confirmed_by: NodeSet,
    /// Each node in the ranking.
    pub nodes: [NodePlacement; VOTERS_MAX],
    /// The target of the last switchover, until a failback.
    pub wish: Option<NodeId>,
    /// The target of an order that is not complete.
    pub ordered: Option<NodeId>,
}

/// One node in a group's ranking.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodePlacement {
    /// What speaks against it.
    pub handicaps: Handicaps,
    /// Why the group is not there, if another node has it.
    pub why_not: Option<WhyNot>,
    /// Why an order on this node to send it there would be refused.
    pub objection: Option<Handicap>,
}

/// News of a group's health. Every node tells it, as it sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum HealthChange {
    /// An outage began so long ago, or a planned one is planned no more; the owner, if it has one.
    Outage(HealthReason, Duration, Option<NodeId>),
    /// This node is cut off.
    Unknown,
    /// That node has been serving for so long, after an outage of this length. `None`: this node
    /// saw none, or was wrong about it.
    Serving(NodeId, Duration, Option<Duration>),
    /// The first node gives the group to the second, for this handicap; `None`: for `prefer`.
    Moving(NodeId, NodeId, Option<Handicap>),
}

/// A moment that may lie before this machine's start, where [`Instant`] ends: a node that boots
/// during an outage knows its beginning from the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Beginning(Instant);

impl Beginning {
    /// Ten years.
    const BEFORE_BOOT: Duration = Duration::from_millis(3650 * 86_400_000);

    /// So long before `now`.
    pub(super) fn before(now: Instant, ago: Duration) -> Beginning {
        Beginning(now + Self::BEFORE_BOOT - ago)
    }

    fn at(moment: Instant) -> Beginning {
        Beginning::before(moment, Duration::ZERO)
    }

    /// How long it has been until then.
    pub(super) fn until(self, end: Instant) -> Duration {
        (end + Self::BEFORE_BOOT).since(self.0)
    }
}

impl Default for Beginning {
    fn default() -> Beginning {
        Beginning::at(Instant::default())
    }
}

/// A time without service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Downtime {
    pub(super) since: Beginning,
    /// The latest reason that nobody planned; else the first one.
    pub(super) cause: HealthReason,
    pub(super) ended: Option<Instant>,
}

/// What the last event has said.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
enum Reported {
    #[default]
    Nothing,
    Serving(NodeId),
    Outage {
        planned: bool,
        by_hand: bool,
    },
    Unknown,
}

/// What is known of one group's health.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct HealthEntry {
    pub(super) local: LocalHealth,
    /// What each other node says is wrong with it there.
    pub(super) faults: [Option<HealthReason>; VOTERS_MAX],
    /// Nodes on which a restart has not helped, and that would give it away.
    pub(super) stuck: NodeSet,
    /// The present outage, or the last one.
    pub(super) downtime: Option<Downtime>,
    /// The same as the frame says that has just come.
    pub(super) heard: Option<Downtime>,
    /// Whose frame that is.
    pub(super) heard_from: NodeId,
    state: HealthState,
    reason: Option<HealthReason>,
    /// Since when it is in this state.
    changed: Beginning,
    /// Who served it last.
    served_by: Option<NodeId>,
    reported: Reported,
}

impl HealthEntry {
    pub(super) fn outage(&self) -> Option<Downtime> {
        self.downtime.filter(|downtime| downtime.ended.is_none())
    }
}

/// The table.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct HealthTable {
    /// The caller tells how the resources are. Until then nothing of it is computed or sent.
    pub(super) used: bool,
    pub(super) groups: [HealthEntry; GROUPS_MAX],
    /// Nodes that were heard in the last turn.
    heard: NodeSet,
    pub(super) cut_off: bool,
    pub(super) orders: super::cluster_orders::ClusterOrders,
}

impl Cluster {
    /// Takes over what the resources say. The others hear it at once.
    pub(super) fn take_health(&mut self, id: GroupId, local: LocalHealth) {
        self.health.used = true;
        let before = core::mem::replace(&mut self.health.groups[id.index()].local, local);
        self.outbox.urgent |= before != local;
    }

    /// What is wrong with a group on this node, while it is here.
    pub(super) fn own_fault(&self, id: GroupId) -> Option<HealthReason> {
        let group = &self.groups[id.index()];
        let local = self.health.groups[id.index()].local.fault;
        let local = local.or(self.fails_tracking(id).then_some(HealthReason::Tracking));
        let local = local.or_else(|| self.observed_fault(id, self.config.me));
        let is_connected = group.able && self.isolated_since().is_none();
        let local = if is_connected { local } else { Some(HealthReason::Unreachable) };
        let failure = local.filter(|fault| fault.state() == HealthState::Failing);
        match (group.phase, group.job.map(|job| job.kind)) {
            (Phase::Unknown | Phase::Stopped, _) => None,
            (Phase::Starting, _) => Some(HealthReason::Starting),
            (Phase::Running, Some(JobKind::Adopt)) => Some(HealthReason::Unchecked),
            (Phase::Running, _) => local,
            (Phase::Stopping, Some(JobKind::Stop(reason))) => failure.or(Some(stopped_for(reason))),
            (Phase::Stopping | Phase::Blocked, _) => Some(HealthReason::StopFailed),
        }
    }

    /// The health of a group, as of the last turn.
    pub(super) fn group_health(&self, id: GroupId) -> GroupHealth {
        let entry = &self.health.groups[id.index()];
        let outage = entry.outage().filter(|_| entry.state != HealthState::Unknown);
        let (ranking, owner) = (self.ranking(id), self.owner(id));
        let mut nodes = [NodePlacement::default(); VOTERS_MAX];
        for node in self.config.others().chain([self.config.me]) {
            nodes[node.index()] = NodePlacement {
                handicaps: ranking.handicaps(node),
                why_not: owner.filter(|it| *it != node).map(|owner| ranking.why_not(owner, node)),
                objection: self.objection(id, node),
            };
        }
        GroupHealth {
            nodes,
            wish: self.placement(id).wish.target,
            ordered: self.ordered_targets(id).next(),
            state: entry.state,
            reason: entry.reason,
            lasts: outage.map_or(entry.changed, |outage| outage.since).until(self.now),
            planned: outage.is_some_and(|outage| outage.cause.is_planned()),
            not_ready: self.observers(id, Observation::NotReady),
            replacements: self.observers(id, Observation::Replacement),
            unconfirmed_by: self.observers(id, Observation::Unconfirmed),
            checked_by: self.observers(id, Observation::RepeatsChecks),
            confirmed_by: self.observers(id, Observation::PassesFromOutside),
        }
    }

    /// Computes the health of every group, and tells what has changed.
    pub(super) fn watch_health(&mut self) {
        if !self.health.used {
            return;
        }
        let speaks = |node: &NodeId| self.peers[node.index()].speaks(self.now, self.dead(*node));
        let heard = self.config.voters().filter(speaks).fold(NodeSet::EMPTY, NodeSet::with);
        let before = core::mem::replace(&mut self.health.heard, heard);
        self.health.cut_off = heard.is_empty() && self.is_cut_off();
        for id in self.config.group_ids() {
            let owner = self.best_owner(id).filter(|_| !self.health.cut_off);
            if owner.is_some_and(|(node, _)| heard.contains(node) && !before.contains(node)) {
                // It knows better what has happened meanwhile.
                self.health.groups[id.index()].downtime = None;
            }
            match owner {
                Some((node, None)) => self.note_serving(id, node),
                Some((node, Some(fault))) => self.note_fault(id, Some(fault), Some(node)),
                None => self.note_fault(id, self.why_unowned(id), None),
            }
        }
    }

    /// Whether this node, which hears nobody, has a sign that the fault is its own.
    fn is_cut_off(&self) -> bool {
        let able = |id: GroupId| self.groups[id.index()].able;
        let unplugged = !self.config.groups.is_empty() && !self.config.group_ids().any(able);
        let own = unplugged || self.reaches_no_reference() || self.config.rule.counts_majority();
        own && self.ready && self.config.others().any(|node| self.is_missing(node))
    }

    /// Whether a node is silent, and nothing proves that it runs nothing.
    fn is_missing(&self, node: NodeId) -> bool {
        !self.health.heard.contains(node) && !self.peers[node.index()].left && !self.is_proven(node)
    }

    /// The node that has the group, and what is wrong with it there. Of two, the one that serves.
    fn best_owner(&self, id: GroupId) -> Option<(NodeId, Option<HealthReason>)> {
        let group = &self.groups[id.index()];
        let own = group.claim.filter(|_| group.phase != Phase::Stopped);
        let own = own.map(|claim| (group.is_up(), claim.term, self.config.me, self.own_fault(id)));
        let other = |node: NodeId| {
            let (term, up) = self.owns(id, node)?;
            // An earlier release says no more than its phase.
            let by_phase = match part(&self.peers[node.index()].body, id).phase {
                Phase::Starting => Some(HealthReason::Starting),
                Phase::Stopping => Some(HealthReason::Switchover),
                Phase::Blocked => Some(HealthReason::StopFailed),
                Phase::Running | Phase::Stopped | Phase::Unknown => None,
            };
            let fault = match self.health.groups[id.index()].faults[node.index()].or(by_phase) {
                vague @ (None | Some(HealthReason::Unreachable)) => {
                    self.observed_fault(id, node).or(vague)
                }
                exact => exact,
            };
            Some((up, term, node, fault))
        };
        let all = self.config.others().filter_map(other).chain(own);
        let best = all.max_by_key(|(up, term, _, fault)| (fault.is_none(), *up, *term));
        best.map(|(_, _, node, fault)| (node, fault))
    }

    /// Why no node that is heard has the group. `None`: it is on its way from one to the next.
    fn why_unowned(&self, id: GroupId) -> Option<HealthReason> {
        let group = &self.groups[id.index()];
        let probes = |node: NodeId| {
            let phase = part(&self.peers[node.index()].body, id).phase;
            self.health.heard.contains(node) && self.lists(id, node) && phase == Phase::Unknown
        };
        if self.health.cut_off {
            Some(HealthReason::CutOff)
        } else if self.is_stopped_by_hand(id) {
            Some(HealthReason::ByHand)
        } else if !self.ready || group.phase == Phase::Unknown || self.config.others().any(probes) {
            Some(HealthReason::Unchecked)
        } else if let Some(node) = self.config.others().find(|node| self.may_run(id, *node)) {
            Some(HealthReason::Silent(node))
        } else {
            let is_unexplained = |outage: Downtime| match outage.cause {
                // The nodes have not had time to claim it since `latido start`.
                HealthReason::ByHand => false,
                HealthReason::Starting => outage.since.until(self.now) > self.config.dead,
                cause => cause.is_planned(),
            };
            let outage = self.health.groups[id.index()].outage();
            (group.told_nobody && outage.is_none_or(is_unexplained)).then_some(HealthReason::NoNode)
        }
    }

    /// Whether a node that is not heard may be running the group.
    fn may_run(&self, id: GroupId, node: NodeId) -> bool {
        if !self.config.prefer(id).contains(&node) || !self.is_missing(node) {
            return false;
        }
        let heard = self.health.heard;
        let granted = |voter: NodeId| {
            self.peers[voter.index()].body.grant(id).is_some_and(|(to, ..)| to == node)
        };
        let leased = self.config.rule.counts_majority()
            && (heard.iter().count() < self.config.others_needed() || heard.iter().any(granted));
        leased || !self.counts_as_gone(node) || self.doubt(id, node).is_some()
    }

    fn note_serving(&mut self, id: GroupId, owner: NodeId) {
        let now = self.now;
        let claim = part(&self.peers[owner.index()].body, id).claim;
        let claimed =
            claim.map(|claim| Beginning::before(now, Duration::from_micros(claim.behind)));
        let entry = &mut self.health.groups[id.index()];
        let heard = entry.heard.take().filter(|downtime| downtime.ended.is_some());
        let mut outage = entry.outage();
        if entry.state != HealthState::Serving || entry.served_by != Some(owner) {
            // The resources have answered all the time, but not to the clients.
            let cut = matches!(
                entry.reason.map(HealthReason::for_frames),
                Some(HealthReason::Unreachable | HealthReason::CutOff | HealthReason::Tracking)
            );
            entry.changed = match outage {
                Some(_) if cut => Beginning::at(now),
                _ if owner == self.config.me => Beginning::at(entry.local.since.min(now)),
                Some(_) => Beginning::at(now),
                None => claimed.unwrap_or(Beginning::at(now)),
            };
        }
        if let Some(outage) = &mut outage {
            *outage = heard.unwrap_or(*outage);
            let ended = now - entry.changed.max(outage.since).until(now);
            entry.changed = Beginning::at(*outage.ended.get_or_insert(ended));
            entry.downtime = Some(*outage);
        }
        (entry.state, entry.reason, entry.served_by) = (HealthState::Serving, None, Some(owner));
        let lasted = outage.and_then(|it| Some(it.since.until(it.ended?)));
        let change = HealthChange::Serving(owner, entry.changed.until(now), lasted);
        self.report_health(id, Reported::Serving(owner), change);
        self.groups[id.index()].placement.failure.end_outage();
    }

    /// The group is not serving, or this node cannot know.
    fn note_fault(&mut self, id: GroupId, fault: Option<HealthReason>, owner: Option<NodeId>) {
        let state = fault.map_or(HealthState::Down, HealthReason::state);
        let entry = &self.health.groups[id.index()];
        let outage = match fault {
            // It has stopped serving, whoever may have begun.
            Some(HealthReason::CutOff) if entry.served_by == Some(self.config.me) => {
                let own = self.own_fault(id).map(|cause| self.begins(id, Some(cause), None));
                entry.outage().or(own)
            }
            // The others remember a failure that this daemon has lost with its restart.
            Some(HealthReason::Unchecked) => {
                let fails = |it: &Downtime| it.cause.state() == HealthState::Failing;
                entry.outage().or(entry.heard.filter(|it| it.ended.is_none() && fails(it)))
            }
            _ if state == HealthState::Unknown => entry.outage(),
            _ => Some(self.outage_with(id, fault, owner)),
        };
        let entry = &mut self.health.groups[id.index()];
        let is_first = entry.changed == Beginning::default();
        if core::mem::replace(&mut entry.state, state) != state || is_first {
            entry.changed = Beginning::at(self.now);
        }
        (entry.downtime, entry.heard) = (outage, None);
        entry.reason = fault.or(outage.map(|outage| outage.cause));
        if fault == Some(HealthReason::CutOff) {
            self.report_health(id, Reported::Unknown, HealthChange::Unknown);
        } else if let Some(outage) = outage.filter(|_| state != HealthState::Unknown) {
            let Downtime { cause, since, .. } = outage;
            let (planned, by_hand) = (cause.is_planned(), cause == HealthReason::ByHand);
            // A node that is already starting the group is not the one that has lost it.
            let owner = owner.filter(|_| fault == Some(cause) || !cause.is_of_last_owner());
            let change = HealthChange::Outage(cause, since.until(self.now), owner);
            self.report_health(id, Reported::Outage { planned, by_hand }, change);
        }
    }

    /// The outage that goes on or begins, with what the owner and the other nodes say of it.
    fn outage_with(
        &self,
        id: GroupId,
        fault: Option<HealthReason>,
        owner: Option<NodeId>,
    ) -> Downtime {
        let entry = &self.health.groups[id.index()];
        // A node that runs it knows best, unless its daemon has just started.
        let knows = self.groups[id.index()].phase == Phase::Running && entry.served_by.is_some();
        let heard = entry.heard.filter(|heard| heard.ended.is_none() && !knows);
        let mut outage = entry.outage().or(heard).unwrap_or_else(|| self.begins(id, fault, owner));
        let by_hand = self.is_stopped_by_hand(id);
        if by_hand != (outage.cause == HealthReason::ByHand) {
            // How long it was stopped on purpose says nothing of its next start.
            let cause = if by_hand { HealthReason::ByHand } else { HealthReason::Starting };
            return Downtime { since: Beginning::at(self.now), cause, ended: None };
        }
        if let Some(heard) = heard.filter(|heard| (heard.cause == HealthReason::ByHand) == by_hand)
        {
            outage.since = outage.since.min(heard.since);
            let weight = |cause: HealthReason| (!cause.is_planned(), cause != HealthReason::Boot);
            let decides = entry.heard_from == self.knows_cause(id);
            if (weight(heard.cause), decides) > (weight(outage.cause), false) {
                outage.cause = heard.cause;
            }
        }
        outage.cause = fault.filter(|it| !it.is_planned() && !by_hand).unwrap_or(outage.cause);
        outage
    }

    /// Whose word counts where nodes have seen different causes: that of the node that had the
    /// group last, or else of the first one that is there.
    fn knows_cause(&self, id: GroupId) -> NodeId {
        let there = self.health.heard.with(self.config.me);
        let last = Some(self.groups[id.index()].term.node).filter(|node| there.contains(*node));
        last.or(there.iter().next()).unwrap_or(self.config.me)
    }

    /// An outage that this node is the first to notice.
    fn begins(&self, id: GroupId, fault: Option<HealthReason>, owner: Option<NodeId>) -> Downtime {
        let HealthEntry { served_by, local, .. } = self.health.groups[id.index()];
        let dead = |node: &NodeId| {
            let heard = self.health.heard.contains(*node) || self.peers[node.index()].left;
            *node != self.config.me && !heard
        };
        let served_since = self.now - self.health.groups[id.index()].changed.until(self.now);
        let (since, cause) = match served_by {
            Some(node) if dead(&node) => {
                (self.now - self.silence(node), HealthReason::OwnerDead(node))
            }
            None if fault.is_none_or(|fault| fault == HealthReason::Starting) => {
                (self.now, HealthReason::Boot)
            }
            _ if owner == Some(self.config.me) && fault == Some(HealthReason::Tracking) => (
                self.tracking[id.index()].1.max(served_since).min(self.now),
                HealthReason::Tracking,
            ),
            _ if owner == Some(self.config.me) && fault == Some(HealthReason::Unreachable) => {
                let since = self.isolated_since().unwrap_or(self.now);
                (since.max(served_since), HealthReason::Unreachable)
            }
            _ if fault == Some(HealthReason::Outside) => {
                (self.outside_failure_since(id, served_since), HealthReason::Outside)
            }
            _ if owner == Some(self.config.me) && fault == local.fault => {
                (local.since.min(self.now), fault.unwrap_or(HealthReason::Switchover))
            }
            _ => (self.now, fault.unwrap_or(HealthReason::Switchover)),
        };
        Downtime { since: Beginning::at(since), cause, ended: None }
    }

    fn report_health(&mut self, id: GroupId, reported: Reported, change: HealthChange) {
        if core::mem::replace(&mut self.health.groups[id.index()].reported, reported) != reported {
            self.events.push(Event::Health(id, change));
        }
    }
}

/// What a stop means for the clients.
const fn stopped_for(reason: StopReason) -> HealthReason {
    match reason {
        StopReason::HandOver | StopReason::Connected | StopReason::Failing => {
            HealthReason::Switchover
        }
        StopReason::LeaseOver => HealthReason::NoQuorum,
        StopReason::Rival(_) | StopReason::Contested | StopReason::Leftover => {
            HealthReason::TwoOwners
        }
        StopReason::StartFailed => HealthReason::StartFailed,
        StopReason::Shutdown => HealthReason::Shutdown,
        StopReason::Again => HealthReason::StopFailed,
        StopReason::ByHand => HealthReason::ByHand,
        StopReason::Unsuited => HealthReason::Condition,
        StopReason::Tracking => HealthReason::Tracking,
        StopReason::BetterFiles(_) => HealthReason::BetterFiles,
    }
}
