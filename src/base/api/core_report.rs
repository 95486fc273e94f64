//! The part of a report that follows from the core's status alone. The engine adds what it knows
//! besides; the simulator uses it as it is.
use crate::Names;
use crate::health::{HealthReport, reason_message, reason_word};
use crate::report::{
    GroupReport, LinkReport, NodeReport, PeerLinkReport, Report, SCHEMA, TermReport,
};
use latido_core::handicap::Handicap;
use latido_core::health::{GroupHealth, HealthReason};
use latido_core::id::{GroupId, LinkId, NodeId, NodeSet};
use latido_core::io::{GroupStatus, NodeState, PeerLink, Status};
use latido_core::time::Duration;
use latido_messages::{Message, MessageTable};

/// The core's status, with the names of its ids.
#[derive(Clone, Copy)]
pub struct NamedStatus<'a> {
    /// The status.
    pub status: &'a Status,
    /// The names.
    pub names: &'a Names,
}

impl NamedStatus<'_> {
    /// A whole report.
    pub fn report(self) -> Report {
        let NamedStatus { status, names } = self;
        let mut messages = MessageTable::default();
        let witnesses = (0..names.witnesses.len()).filter_map(latido_core::Config::witness);
        let link = |link: LinkId| {
            let (name, up) = (names.link(link).to_owned(), status.links_up.contains(link));
            LinkReport { name, up, ..LinkReport::default() }
        };
        let groups = GroupId::all().take(names.groups.len());
        Report {
            ok: true,
            schema: SCHEMA,
            node: names.node(status.me).to_owned(),
            ready: status.ready,
            cut_off: status.cut_off,
            shutting_down: status.shutting_down,
            key: status.key,
            nodes: NodeId::all().take(names.nodes.len()).map(|it| self.node(it)).collect(),
            witnesses: witnesses.map(|it| self.node(it)).collect(),
            links: self.links().map(link).collect(),
            groups: groups.map(|it| self.group(it, &mut messages)).collect(),
            messages,
            ..Report::default()
        }
    }

    fn links(self) -> impl Iterator<Item = LinkId> {
        (0..self.names.links.len()).filter_map(LinkId::new)
    }

    fn node(self, node: NodeId) -> NodeReport {
        let NamedStatus { status, names } = self;
        let (known, is_me) = (&status.nodes[node.index()], node == status.me);
        let link = |link: LinkId| {
            let PeerLink { state, fresh, rtt, .. } = known.links[link.index()];
            let (name, rtt_us) = (names.link(link).to_owned(), rtt.map(Duration::micros));
            PeerLinkReport { name, state: state.into(), fresh, rtt_us, ..Default::default() }
        };
        NodeReport {
            name: names.node(node).to_owned(),
            state: match known.state {
                // The node has restarted, and no longer hears us.
                NodeState::Dead if known.deaf => NodeState::Seen,
                state => state,
            }
            .into(),
            me: is_me,
            maintenance: status.maintained.contains(node),
            standby: if is_me { status.standby } else { known.standby },
            silence_ms: (!is_me && known.state != NodeState::Unknown)
                .then(|| known.silence.millis()),
            config_differs: known.differs,
            other_voters: known.other_voters,
            references: if is_me { status.references } else { known.references },
            key: known.key,
            links: self.links().filter(|_| !is_me).map(link).collect(),
            ..NodeReport::default()
        }
    }

    fn group(self, group: GroupId, messages: &mut MessageTable) -> GroupReport {
        let NamedStatus { status, names } = self;
        let known = &status.groups[group.index()];
        let name = |node| names.node(node).to_owned();
        let candidates = known.candidates.iter().filter(|node| !names.is_witness(*node));
        GroupReport {
            name: names.group(group).to_owned(),
            owner: known.owner.map(name),
            state: known.phase.into(),
            health: self.health(group, messages),
            term: TermReport { count: known.term.count, node: name(known.term.node) },
            local: known.local.into(),
            lease_left_ms: known.lease_left.map(Duration::millis),
            blind_left_ms: known.blind_left.map(Duration::millis),
            failed_here: known.failed_here,
            pinned: known.pinned,
            stopped_by_hand: known.by_hand,
            may_still_run_on: self.names_of(known.left),
            able: known.able,
            failing: known.failing,
            unsuited: known.unsuited
                || known.health.nodes[status.me.index()].handicaps.has(Handicap::Warning),
            candidates: candidates.map(name).collect(),
            waits_for: known.waits_for.map(name),
            apart: known.health.is_apart,
            ..GroupReport::default()
        }
    }

    fn health(self, group: GroupId, messages: &mut MessageTable) -> HealthReport {
        let known = &self.status.groups[group.index()];
        let GroupHealth { state, reason, lasts, planned, ordered, .. } = known.health;
        let ordered = ordered.map(|node| self.names.node(node).to_owned());
        HealthReport {
            state: state.into(),
            reason: reason.map_or("", reason_word).to_owned(),
            why: messages.add(&self.why_unserved(group).unwrap_or_default()),
            since_s: lasts.millis() / 1000,
            planned,
            not_ready: self.names_of(unready_standbys(known)),
            unconfirmed_by: self.names_of(known.health.unconfirmed_by),
            confirmed_by: self.names_of(known.health.confirmed_by),
            drill: ordered.clone().filter(|_| known.health.is_drilled),
            ordered,
            ..HealthReport::default()
        }
    }

    /// Why a group is not served.
    pub fn why_unserved(self, group: GroupId) -> Option<Message> {
        let known = &self.status.groups[group.index()];
        let reason = known.health.reason?;
        let last = known.owner.or((reason == HealthReason::NoQuorum).then_some(known.term.node));
        Some(reason_message(reason, (group, last), self.names))
    }

    fn names_of(self, nodes: NodeSet) -> Vec<String> {
        nodes.iter().map(|node| self.names.node(node).to_owned()).collect()
    }
}

/// The nodes other than its owner that are not ready for a group.
pub fn unready_standbys(known: &GroupStatus) -> NodeSet {
    let all = known.health.not_ready;
    known.owner.map_or(all, |owner| all.without(owner))
}
