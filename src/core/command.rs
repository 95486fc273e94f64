//! Operator commands. A refused command changes nothing, except that its `--force` ends.
use super::cluster::Cluster;
use super::group::part;
use super::id::{GroupId, GroupSet, NodeId};
use super::io::{Command, Phase, Refusal, Reply};
use super::time::Duration;

/// A request for a group is given up after so long.
const WANTED: Duration = Duration::from_millis(120_000);

impl Cluster {
    /// Carries out a command, or refuses it.
    pub(super) fn command(&mut self, command: Command) -> Reply {
        let reply = self.carry_out(command);
        let moved = match command {
            Command::HandOver(set) | Command::Takeover(set) | Command::Failback(set) => set,
            Command::Standby => GroupSet::first(self.config.groups.len()),
            _ => GroupSet::EMPTY,
        };
        if reply.is_err() {
            // The force was meant for this command alone.
            moved.iter().for_each(|id| self.copies_mut(id).switchover.unforce());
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
                chosen(groups).iter().for_each(|id| self.force(id));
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
            Command::Standby => self.hand_over(all).map(|()| self.standby = true),
            Command::HandOver(groups) => self.hand_over(chosen(groups)).map(|()| {
                for group in chosen(groups).iter() {
                    self.groups[group.index()].declined = true;
                }
            }),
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

    /// Whether these groups, as far as this node has them, have somewhere to go: to a node that
    /// does not stand back itself (it would not take them from us) and is not late.
    fn hand_over(&self, groups: GroupSet) -> Reply {
        for id in groups.iter() {
            let group = &self.groups[id.index()];
            if group.phase == Phase::Blocked {
                return Err(Refusal::Blocked(id));
            }
            let best = || self.successor_if(id, false, true);
            let nobody = || best().is_none_or(|(rank, _)| self.may_lack_data(id, rank));
            if group.claim.is_some() && nobody() && !self.successor_starts(id) {
                return Err(Refusal::NobodyToTake(id));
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
        let groups = self.wanted_up(groups)?;
        for id in groups.iter() {
            let group = &self.groups[id.index()];
            let listed = self.config.prefer(id).contains(&self.config.me);
            if group.phase == Phase::Blocked || self.blocked_elsewhere(id) {
                return Err(Refusal::Blocked(id));
            }
            if !listed || !group.able || self.is_excluded_by_tracking(id) {
                return Err(Refusal::NotAble(id));
            }
        }
        // Whoever asks for groups no longer stands back.
        self.standby = false;
        for id in groups.iter() {
            self.welcome(id, true);
        }
        Ok(())
    }

    fn fail_back(&mut self, groups: GroupSet) -> Reply {
        let groups = self.wanted_up(groups)?;
        for id in groups.iter() {
            let group = &self.groups[id.index()];
            let owned = group.claim.is_some() && group.phase != Phase::Blocked;
            let preferred = self.preferred(id);
            let sound = |node| {
                self.prompt(node)
                    && self.rank_if(id, node, true).is_some_and(|rank| !rank.last_resort)
            };
            if owned && preferred.is_some_and(|node| !sound(node)) {
                return Err(Refusal::PreferredAway(id));
            }
            if self.blocked_elsewhere(id) {
                return Err(Refusal::Blocked(id));
            }
        }
        self.standby = false;
        for id in groups.iter() {
            if self.groups[id.index()].phase == Phase::Blocked {
                // Somebody has stopped it by hand, as the message asked: look at once.
                self.groups[id.index()].retry_at = Some(self.now);
                self.welcome(id, false);
            } else if self.groups[id.index()].claim.is_some() {
                let group = &mut self.groups[id.index()];
                group.pinned = false;
                group.declined = false;
                group.hand_back = true;
            } else {
                self.welcome(id, false);
            }
        }
        Ok(())
    }

    /// Forgets what kept this node from a group, and asks for it if somebody else has it and this
    /// node is to have it: by hand (`pin`), or because it is the preferred one.
    fn welcome(&mut self, id: GroupId, pin: bool) {
        let preferred = self.config.prefer(id).first() == Some(&self.config.me);
        let until = self.now + WANTED;
        let group = &mut self.groups[id.index()];
        group.declined = false;
        // Somebody has looked, as the message asked.
        group.left = false;
        if group.claim.is_none() && (pin || preferred) {
            group.wanted = Some((until, pin));
        }
        self.clear_failures(id);
    }

    /// The preferred node of a group, if it is not this one.
    fn preferred(&self, id: GroupId) -> Option<NodeId> {
        let first = self.config.prefer(id).first().copied();
        first.filter(|node| *node != self.config.me && self.groups[id.index()].claim.is_some())
    }

    fn blocked_elsewhere(&self, id: GroupId) -> bool {
        self.config.others().any(|node| {
            let peer = &self.peers[node.index()];
            let blocked = part(&peer.body, id).phase == Phase::Blocked;
            blocked && peer.speaks(self.now, self.dead(node))
        })
    }
}
