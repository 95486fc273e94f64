//! Operator commands. A refused command changes nothing, except that its `--force` ends.
use super::cluster::Cluster;
use super::group::part;
use super::handicap::{Handicap, Handicaps};
use super::id::{GroupId, GroupSet, NodeId};
use super::io::{Command, Phase, Refusal, Reply};
use super::placement::ORDER_LASTS;
use super::ranking::Ranking;
use super::time::{Duration, Instant};
use super::wish::MoveOrder;

/// [`Command::Force`] holds for an order that is given within this time.
pub(super) const FORCED: Duration = Duration::from_millis(10_000);
/// The handicaps that an order for this node ends.
const CLEARED: Handicaps =
    Handicaps::of(&[Handicap::RetryPause, Handicap::HadTurn, Handicap::Failed, Handicap::Standby]);

impl Cluster {
    /// Carries out a command, or refuses it.
    pub(super) fn command(&mut self, command: Command) -> Reply {
        let reply = self.carry_out(command);
        let moved = match command {
            Command::HandOver(set) | Command::Takeover(set) | Command::Failback(set) => set,
            Command::Standby => GroupSet::first(self.config.groups.len()),
            _ => GroupSet::EMPTY,
        };
        // The force was meant for this command alone.
        for id in moved.iter() {
            self.groups[id.index()].placement.forced_until = Instant::default();
            if reply.is_err() {
                self.copies_mut(id).switchover.unforce();
            }
        }
        reply
    }

    fn carry_out(&mut self, command: Command) -> Reply {
        if command == Command::Shutdown {
            self.parting.begun = true;
            self.outbox.urgent = true;
            return Ok(());
        }
        let all = GroupSet::first(self.config.groups.len());
        let chosen = |set: GroupSet| GroupSet(set.0 & all.0);
        // What decides about life and death waits for nothing, nor does what all nodes learn
        // anyway.
        match command {
            Command::Fence(node) => return self.fence_by_hand(node),
            Command::ConfirmDead(node) => return self.confirm_dead(node),
            Command::TryKey(key) => return self.try_key(key),
            Command::KeepStopped(groups) => return self.say(chosen(groups), true),
            Command::Start(groups) => return self.say(chosen(groups), false),
            Command::Everywhere(order) => {
                self.order_all(order);
                return Ok(());
            }
            Command::Force(groups) => {
                for id in chosen(groups).iter() {
                    self.groups[id.index()].placement.forced_until = self.now + FORCED;
                    self.force(id);
                }
                return Ok(());
            }
            Command::CallOff(groups) => {
                chosen(groups).iter().for_each(|id| self.call_off(id));
                return Ok(());
            }
            _ => {}
        }
        if self.parting.begun {
            return Err(Refusal::ShuttingDown);
        }
        if !self.ready {
            return Err(Refusal::Starting);
        }
        if self.config.others().any(|node| self.has_other_majority(node)) {
            return Err(Refusal::ConfigurationsDiffer);
        }
        match command {
            Command::Standby => self.hand_over(all, false).map(|()| self.standby = true),
            Command::HandOver(groups) => self.hand_over(chosen(groups), true),
            Command::Takeover(groups) => self.take_over(chosen(groups)),
            Command::Failback(groups) => self.fail_back(chosen(groups)),
            Command::Shutdown
            | Command::Fence(_)
            | Command::ConfirmDead(_)
            | Command::KeepStopped(_)
            | Command::Start(_)
            | Command::Force(_)
            | Command::CallOff(_)
            | Command::Everywhere(_)
            | Command::TryKey(_) => Ok(()),
        }?;
        all.iter().for_each(|id| self.try_again(id));
        self.saving.dirty = true;
        self.outbox.urgent = true;
        Ok(())
    }

    /// The ranking as it would be once an order has been accepted. Vetoes that the move itself may
    /// lift are left out: the order then waits.
    fn ranking_for_order(&self, id: GroupId) -> Ranking {
        let is_forced = self.now < self.placement(id).forced_until;
        let mut ranking = self.ranking(id);
        let is_served =
            self.owner(id).is_some_and(|it| !ranking.handicaps(it).has_any(Handicaps::FAULTS));
        for (node, handicaps) in &mut ranking.nodes {
            let ignored = match *node == self.config.me {
                true => CLEARED.with(Handicap::OldData, true),
                false => Handicaps::of(&[Handicap::OtherVoters]),
            };
            // A bad condition is all that shows of a replicated disk that is still being copied.
            let is_copying = self.has_disk(id) && is_served && handicaps.has(Handicap::Condition);
            *handicaps = handicaps
                .without(ignored.with(Handicap::NotReady, is_forced))
                .with(Handicap::OldData, is_copying);
        }
        ranking
    }

    /// Why an order to move the group to `target` would be refused.
    pub(super) fn objection(&self, id: GroupId, target: NodeId) -> Option<Handicap> {
        let owner = self.owner(id);
        let objection = self.ranking_for_order(id).objection(owner, target);
        // Where the group runs nowhere, a node that would not serve it well may still try.
        objection
            .filter(|it| owner != Some(target) && (owner.is_some() || Handicaps::VETOES.has(*it)))
    }

    fn order_move(&mut self, id: GroupId, to: NodeId, stays: bool) {
        let ranking = self.ranking(id);
        let tolerated = match self.owner(id) {
            Some(owner) if owner == to && stays => self.placement(id).wish.tolerated,
            Some(owner) => ranking.handicaps(to).without(ranking.handicaps(owner)),
            None => Handicaps::NONE,
        };
        let (tolerated, until) = (tolerated.and(Handicaps::TOLERABLE), self.now + ORDER_LASTS);
        self.change_placement(id).order = Some(MoveOrder { to, stays, tolerated, until });
    }

    /// The best other node to which an order may send the group.
    fn best_target(&self, id: GroupId) -> Option<NodeId> {
        let ranking = self.ranking_for_order(id);
        let others = self.config.others().filter(|node| self.objection(id, *node).is_none());
        others.min_by_key(|node| ranking.rank(*node))
    }

    /// Sends away those of these groups that this node has. `stays`: a switchover, not a standby.
    fn hand_over(&mut self, groups: GroupSet, stays: bool) -> Reply {
        for id in groups.iter() {
            let group = &self.groups[id.index()];
            if group.phase == Phase::Blocked {
                return Err(Refusal::Blocked(id));
            }
            if group.claim.is_some() && self.best_target(id).is_none() {
                return Err(Refusal::NobodyToTake(id));
            }
        }
        for id in groups.iter() {
            let is_here = self.groups[id.index()].claim.is_some();
            match if is_here { self.best_target(id) } else { self.owner(id).filter(|_| stays) } {
                Some(to) => self.order_move(id, to, stays),
                None => self.change_placement(id).order = None,
            }
        }
        Ok(())
    }

    /// Without those that were stopped by hand; refused if no other is left. One that is blocked
    /// here is not stopped yet.
    fn wanted_up(&self, groups: GroupSet) -> Result<GroupSet, Refusal> {
        let blocked = |id: GroupId| self.groups[id.index()].phase == Phase::Blocked;
        let left = groups.iter().filter(|id| !self.is_stopped_by_hand(*id) || blocked(*id));
        let left = left.fold(GroupSet::EMPTY, GroupSet::with);
        match groups.iter().next() {
            Some(id) if left.is_empty() => Err(Refusal::StoppedByHand(id)),
            _ => Ok(left),
        }
    }

    fn take_over(&mut self, groups: GroupSet) -> Reply {
        let (groups, me) = (self.wanted_up(groups)?, self.config.me);
        for id in groups.iter() {
            if self.groups[id.index()].phase == Phase::Blocked || self.blocked_elsewhere(id) {
                return Err(Refusal::Blocked(id));
            }
            if self.objection(id, me).is_some() {
                return Err(Refusal::NotAble(id));
            }
        }
        self.standby = false;
        for id in groups.iter() {
            self.welcome(id);
            self.order_move(id, me, true);
        }
        Ok(())
    }

    fn fail_back(&mut self, groups: GroupSet) -> Reply {
        let (groups, me) = (self.wanted_up(groups)?, self.config.me);
        let preferred = |cluster: &Cluster, id| cluster.config.prefer(id).first().copied();
        for id in groups.iter() {
            let group = &self.groups[id.index()];
            let is_here = group.claim.is_some() && group.phase != Phase::Blocked;
            let objection = preferred(self, id).and_then(|it| self.failback_objection(id, it));
            let is_awaited = preferred(self, id) == Some(me);
            if objection.is_some_and(|it| is_here || is_awaited && it == Handicap::NotReady) {
                return Err(Refusal::PreferredAway(id));
            }
            if self.blocked_elsewhere(id) {
                return Err(Refusal::Blocked(id));
            }
        }
        self.standby = false;
        for id in groups.iter() {
            if self.groups[id.index()].phase == Phase::Blocked {
                // The administrator has stopped the resource by hand, as the message asked.
                self.groups[id.index()].retry_at = Some(self.now);
            }
            self.welcome(id);
            match preferred(self, id).filter(|it| self.failback_objection(id, *it).is_none()) {
                Some(node) => self.order_move(id, node, false),
                None => {
                    self.change_placement(id).order = None;
                    self.set_wish(id, self.placement(id).wish.ended());
                }
            }
        }
        Ok(())
    }

    /// Unlike a switchover, a failback does not choose a node with a bad condition.
    fn failback_objection(&self, id: GroupId, preferred: NodeId) -> Option<Handicap> {
        let difference = |owner| self.ranking_for_order(id).difference(preferred, owner);
        let is_served = |it: &NodeId| !self.ranking(id).handicaps(*it).has_any(Handicaps::FAULTS);
        let reason = self.owner(id).filter(is_served).and_then(difference);
        self.objection(id, preferred).or(reason.filter(|it| *it == Handicap::Condition))
    }

    /// An administrator has looked at what kept a group from this node.
    fn welcome(&mut self, id: GroupId) {
        self.groups[id.index()].left = false;
        self.clear_failures(id);
    }

    fn blocked_elsewhere(&self, id: GroupId) -> bool {
        self.config.others().any(|node| {
            let peer = &self.peers[node.index()];
            let blocked = part(&peer.body, id).phase == Phase::Blocked;
            blocked && peer.speaks(self.now, self.dead(node))
        })
    }
}
