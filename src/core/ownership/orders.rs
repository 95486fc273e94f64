//! An administrator's orders about groups. A refused order changes nothing, except that its
//! `--force` ends.
use crate::context::base_context;
use crate::id::{GroupId, GroupSet, NodeId};
use crate::io::handicap::Handicap;
use crate::io::{Phase, Refusal, Reply};
use crate::ownership::OwnershipRules;
use crate::placement::placement_context;
use crate::time::Duration;

/// `--force` applies to an order that is given within this time.
const FORCED: Duration = Duration::from_millis(10_000);

impl OwnershipRules<'_> {
    pub(crate) fn order_standby(&mut self) -> Reply {
        let all = GroupSet::first(self.config.groups.len());
        self.move_groups(all, |rules, all| {
            rules.hand_over(all, false)?;
            rules.local.set_standby(true, rules.fx);
            Ok(())
        })
    }

    pub(crate) fn order_switchover(&mut self, groups: GroupSet) -> Reply {
        self.move_groups(groups, |rules, groups| rules.hand_over(groups, true))
    }

    pub(crate) fn order_takeover(&mut self, groups: GroupSet) -> Reply {
        self.move_groups(groups, Self::take_over)
    }

    pub(crate) fn order_failback(&mut self, groups: GroupSet) -> Reply {
        self.move_groups(groups, Self::fail_back)
    }

    /// Runs `order` with the checks and the cleanup that all moves share.
    fn move_groups(
        &mut self,
        groups: GroupSet,
        order: impl FnOnce(&mut Self, GroupSet) -> Reply,
    ) -> Reply {
        let groups = self.configured(groups);
        let reply = if self.local.is_shutting_down() {
            Err(Refusal::ShuttingDown)
        } else if !self.local.is_ready() {
            Err(Refusal::Starting)
        } else if self.config.others().any(|node| self.cx().peers.has_other_majority(node)) {
            Err(Refusal::ConfigurationsDiffer)
        } else {
            order(self, groups)
        };
        groups.iter().for_each(|id| self.placement.force_orders(id, None));
        if reply.is_ok() {
            self.config.group_ids().for_each(|id| self.replicas.end_retry_pause(id));
            self.confirm_order();
        } else {
            groups.iter().for_each(|id| self.replicas.set_forced(id, None));
        }
        reply
    }

    /// An accepted order is saved and sent even if it has changed nothing.
    fn confirm_order(&mut self) {
        self.fx.save_if(true);
        self.fx.send_now();
    }

    fn configured(&self, groups: GroupSet) -> GroupSet {
        GroupSet(groups.0 & GroupSet::first(self.config.groups.len()).0)
    }

    /// `--force`: the next order ignores missing files and readiness.
    pub(crate) fn force(&mut self, groups: GroupSet) {
        let until = Some(self.now + FORCED);
        for id in self.configured(groups).iter() {
            self.placement.force_orders(id, until);
            if self.replicas.replicated().contains(id) {
                self.replicas.set_forced(id, until);
                // The order that follows needs the new ranking at once.
                self.compare_copies(id);
            }
        }
    }

    /// Cancels the orders for groups that have not moved yet.
    pub(crate) fn call_off(&mut self, groups: GroupSet) {
        for id in self.configured(groups).iter() {
            self.placement.cancel_order(id, self.fx);
            self.replicas.set_forced(id, None);
        }
    }

    /// `latido stop --group` and `latido start --group`.
    pub(crate) fn stop_or_start(&mut self, groups: GroupSet, stop: bool) -> Reply {
        if self.local.is_shutting_down() {
            return Err(Refusal::ShuttingDown);
        }
        let is_sending = |node: &NodeId| self.cx().peers.is_sending_within(*node, self.config.dead);
        let alone = !self.config.others().any(|node| is_sending(&node));
        for id in self.configured(groups).iter() {
            self.groups.set_stopped_by_hand(&base_context!(self), id, stop, alone, self.fx);
            if !stop {
                // A manual start implies that the cause of any failure was fixed.
                self.clear_failures(GroupSet::EMPTY.with(id));
                self.groups.retry_stop_now(id, self.now);
            }
        }
        self.confirm_order();
        Ok(())
    }

    pub(crate) fn clear_failures(&mut self, groups: GroupSet) {
        for id in self.configured(groups).iter() {
            self.placement.forget_failures(id, self.fx);
            self.groups.set_back_off(id, None);
        }
    }

    /// Moves these groups away from this node. `stays`: a switchover, not a standby.
    fn hand_over(&mut self, groups: GroupSet, stays: bool) -> Reply {
        for id in groups.iter() {
            let group = self.groups.get(id);
            if group.phase() == Phase::Blocked {
                return Err(Refusal::Blocked(id));
            }
            if group.claim().is_some() && self.placement.best_target(&self.cx(), id).is_none() {
                return Err(Refusal::NobodyToTake(id));
            }
        }
        for id in groups.iter() {
            let is_here = self.groups.get(id).claim().is_some();
            match if is_here {
                self.placement.best_target(&self.cx(), id)
            } else {
                self.cx().owner(id).filter(|_| stays)
            } {
                Some(to) => {
                    self.placement.order_move(&placement_context!(self), id, to, stays, self.fx)
                }
                None => self.placement.cancel_order(id, self.fx),
            }
        }
        Ok(())
    }

    /// Removes the groups that were stopped by hand, and refuses if none is left. A blocked group
    /// is not stopped yet.
    fn wanted_up(&self, groups: GroupSet) -> Result<GroupSet, Refusal> {
        let blocked = |id: GroupId| self.groups.get(id).phase() == Phase::Blocked;
        let left = groups.iter().filter(|id| !self.groups.is_stopped_by_hand(*id) || blocked(*id));
        let left = left.fold(GroupSet::EMPTY, GroupSet::with);
        match groups.iter().next() {
            Some(id) if left.is_empty() => Err(Refusal::StoppedByHand(id)),
            _ => Ok(left),
        }
    }

    fn take_over(&mut self, groups: GroupSet) -> Reply {
        let (groups, me) = (self.wanted_up(groups)?, self.config.me);
        for id in groups.iter() {
            if self.groups.get(id).phase() == Phase::Blocked || self.cx().is_blocked_elsewhere(id) {
                return Err(Refusal::Blocked(id));
            }
            if self.placement.objection(&self.cx(), id, me).is_some() {
                return Err(Refusal::NotAble(id));
            }
        }
        self.local.set_standby(false, self.fx);
        for id in groups.iter() {
            self.assume_repaired(id);
            self.placement.order_move(&placement_context!(self), id, me, true, self.fx);
        }
        Ok(())
    }

    fn fail_back(&mut self, groups: GroupSet) -> Reply {
        let (groups, me) = (self.wanted_up(groups)?, self.config.me);
        let config = self.config;
        let preferred = |id| config.prefer(id).first().copied();
        for id in groups.iter() {
            let group = self.groups.get(id);
            let is_here = group.claim().is_some() && group.phase() != Phase::Blocked;
            let objection =
                preferred(id).and_then(|it| self.placement.failback_objection(&self.cx(), id, it));
            let is_awaited = preferred(id) == Some(me);
            if objection.is_some_and(|it| is_here || is_awaited && it == Handicap::NotReady) {
                return Err(Refusal::PreferredAway(id));
            }
            if self.cx().is_blocked_elsewhere(id) {
                return Err(Refusal::Blocked(id));
            }
        }
        self.local.set_standby(false, self.fx);
        for id in groups.iter() {
            // Retry a blocked stop now: the administrator was asked to stop the resource first.
            self.groups.retry_stop_now(id, self.now);
            self.assume_repaired(id);
            match preferred(id)
                .filter(|it| self.placement.failback_objection(&self.cx(), id, *it).is_none())
            {
                Some(node) => {
                    self.placement.order_move(&placement_context!(self), id, node, false, self.fx)
                }
                None => {
                    self.placement.cancel_order(id, self.fx);
                    let ended = self.placement.wish(id).ended();
                    self.placement.set_wish(&placement_context!(self), id, ended, self.fx);
                }
            }
        }
        Ok(())
    }

    /// Treats this node's faults as fixed, as an order to move the group here implies.
    fn assume_repaired(&mut self, id: GroupId) {
        self.groups.forget_failed_stop(id);
        self.clear_failures(GroupSet::EMPTY.with(id));
    }
}
