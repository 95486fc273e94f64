//! The node's status for people: a snapshot of the tables.
use super::cluster::Cluster;
use super::group::part;
use super::handicap::{Handicap, Handicaps};
use super::id::{GroupId, NodeSet};
use super::io::{GroupStatus, LinkState, NodeState, NodeStatus, PeerLink, Status};
use super::limits::LINKS_MAX;
use super::time::Duration;

impl Cluster {
    /// What is known, for people.
    pub fn status(&self) -> Status {
        let mut status = Status {
            me: self.config.me,
            cut_off: self.health.cut_off,
            incarnation: self.own.incarnation,
            ready: self.ready,
            standby: self.standby,
            shutting_down: self.parting.begun,
            links_up: self.links_up,
            counters: self.counters,
            references: self.guard.references,
            in_force: self.list.in_force,
            unsaved: self.saving.retry_at.is_some(),
            key: self.config.keys.sealing(),
            trial: self.trial(),
            stranger: self.strangers.last,
            namesake: self.strangers.namesake(),
            ..Status::default()
        };
        let mine = &mut status.nodes[self.config.me.index()];
        mine.state = NodeState::Alive;
        mine.standby = self.standby;
        mine.references = self.guard.references;
        for node in self.config.voters() {
            let peer = &self.peers[node.index()];
            let fence = &self.fences[node.index()];
            let mut links = [PeerLink::default(); LINKS_MAX];
            for link in self.config.links().iter() {
                let state = self.peer_link(node, link);
                let rtt = peer.rtt(link).filter(|_| state == LinkState::Up);
                links[link.index()] = PeerLink { state, fresh: self.is_fresh(node, link), rtt };
            }
            status.nodes[node.index()] = NodeStatus {
                state: peer.told,
                silence: self.silence(node),
                standby: peer.body.flags.standby(),
                differs: self.disagrees(node),
                other_voters: self.has_other_voters(node),
                besides: self.besides(node),
                references: peer.body.references,
                proof: fence.proof(),
                fencing: fence.is_under_way(),
                lied: fence.has_lied(),
                elsewhere: peer.hears_namesake(self.now, self.dead(node)),
                twins: self.has_twin(node),
                deaf: peer.told_deaf,
                unsealed: self.strangers.unsealed(node),
                seen: fence.is_seen(),
                key: peer.key,
                board: peer.board,
                links,
            };
        }
        for node in self.health.orders.maintained.iter() {
            status.maintained.set(node, self.peers[node.index()].speaks(self.now, self.dead(node)));
        }
        status.maintained.set(self.config.me, self.maintained);
        for id in self.config.group_ids() {
            status.groups[id.index()] = self.group_status(id);
        }
        status
    }

    /// The nodes that could own a group now, given the votes. A node that has failed counts only
    /// if no other one is better.
    pub(super) fn candidates(&self, id: GroupId) -> NodeSet {
        let ranking = self.ranking(id);
        let unfit = Handicaps::VETOES.without(Handicaps::of(&[Handicap::NoQuorum]));
        let able = ranking.nodes.iter().filter(|(_, handicaps)| !handicaps.has_any(unfit));
        let able = able.map(|(node, _)| *node).filter(|node| self.score_at(id, *node) > 0);
        able.fold(NodeSet::EMPTY, NodeSet::with)
    }

    fn group_status(&self, id: GroupId) -> GroupStatus {
        let group = &self.groups[id.index()];
        let owner = self.owner(id);
        let theirs = owner.filter(|node| *node != self.config.me);
        let theirs = theirs.map(|node| part(&self.peers[node.index()].body, id));
        let own_term = group.claim.filter(|_| owner.is_some()).map(|claim| claim.term);
        let is_wished = owner.is_some() && group.placement.wish.target == owner;
        GroupStatus {
            health: self.group_health(id),
            owner,
            phase: theirs.map_or(group.phase, |theirs| theirs.phase),
            local: group.phase,
            term: theirs.map(|theirs| theirs.term).or(own_term).unwrap_or(group.term),
            lease_left: group.claim.and_then(|_| self.lease_left(id)),
            blind_left: self
                .blind_until(id, Duration::ZERO)
                .filter(|end| self.now < *end)
                .map(|end| end.since(self.now)),
            failed_here: group.placement.failure.is_remembered(),
            held_back: group.held_back,
            pinned: is_wished || theirs.is_some_and(|theirs| theirs.flags.pinned()),
            by_hand: self.is_stopped_by_hand(id),
            left: self.left_on(id),
            able: group.able,
            failing: group.placement.failing.is_some(),
            unsuited: group.placement.unsuited,
            candidates: self.candidates(id),
            varies: self.varies(id),
            waits_for: self.waits_for(id),
            copies: self.copies_status(id),
        }
    }
}
