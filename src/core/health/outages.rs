//! The beginning, cause and end of outages, and the events about them.
use crate::effects::Effects;
use crate::groups::context::GroupContext;
use crate::health::{Beginning, Downtime, HealthEntry, HealthMonitor, Reported};
use crate::id::{GroupId, NodeId};
use crate::io::health::{HealthChange, HealthReason, HealthState};
use crate::io::{Event, Phase};
use crate::time::Duration;

impl HealthMonitor {
    pub(super) fn note_serving(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        owner: NodeId,
        fx: &mut Effects,
    ) {
        let now = cx.now;
        let claim = cx.peers.get(owner).group(id).claim;
        let claimed =
            claim.map(|claim| Beginning::before(now, Duration::from_micros(claim.behind)));
        let entry = &mut self.table.groups[id.index()];
        let heard = entry.heard.take().filter(|downtime| downtime.ended.is_some());
        let mut outage = entry.outage();
        if entry.state != HealthState::Serving || entry.served_by != Some(owner) || outage.is_some()
        {
            // These outages end now: local checks passed throughout, so they cannot date the end.
            let cut = matches!(
                entry.reason.map(HealthReason::for_frames),
                Some(HealthReason::Unreachable | HealthReason::CutOff | HealthReason::Tracking)
            );
            entry.changed = match outage {
                Some(_) if cut => Beginning::at(now),
                Some(outage) if outage.cause == HealthReason::Stalled => {
                    claimed.unwrap_or(Beginning::at(now))
                }
                _ if owner == cx.config.me => Beginning::at(entry.local.since.min(now)),
                Some(_) => Beginning::at(now),
                None => claimed.unwrap_or(Beginning::at(now)),
            };
        }
        if let Some(outage) = &mut outage {
            *outage = heard.unwrap_or(*outage);
            let ended = now - entry.changed.max(outage.since).until(now);
            entry.changed = Beginning::at(*outage.ended.get_or_insert(ended));
            entry.downtime = Some(*outage);
        } else if let Some(ended) = heard.and_then(|it| it.ended).filter(|it| it.micros() > 0) {
            // This node has missed the outage. An end before its boot arrives as zero.
            entry.changed = entry.changed.max(Beginning::at(ended));
        }
        (entry.state, entry.reason, entry.served_by) = (HealthState::Serving, None, Some(owner));
        self.report_period(cx, (id, owner), outage, fx);
    }

    /// Records that the group is not serving, or that this node cannot know whether it is.
    pub(super) fn note_fault(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        fault: Option<HealthReason>,
        owner: Option<NodeId>,
        fx: &mut Effects,
    ) {
        let state = fault.map_or(HealthState::Down, HealthReason::state);
        let entry = &self.table.groups[id.index()];
        let outage = match fault {
            // This node no longer serves it, whether or not another one does.
            Some(HealthReason::CutOff) if entry.served_by == Some(cx.config.me) => {
                let own =
                    self.own_fault(cx, id).map(|cause| self.new_outage(cx, id, Some(cause), None));
                entry.outage().or(own)
            }
            // Fall back on the peers' report of a failure that this daemon forgot when it
            // restarted.
            Some(HealthReason::Unchecked) => {
                let fails = |it: &Downtime| it.cause.state() == HealthState::Failing;
                entry.outage().or(entry.heard.filter(|it| it.ended.is_none() && fails(it)))
            }
            _ if state == HealthState::Unknown => entry.outage(),
            _ => Some(self.outage_with(cx, id, fault, owner)),
        };
        let entry = &mut self.table.groups[id.index()];
        let is_first = entry.changed == Beginning::default();
        if core::mem::replace(&mut entry.state, state) != state || is_first {
            entry.changed = Beginning::at(cx.now);
        }
        (entry.downtime, entry.heard) = (outage, None);
        entry.reason = fault.or(outage.map(|outage| outage.cause));
        if fault == Some(HealthReason::CutOff) {
            self.report_health(id, Reported::Unknown, HealthChange::Unknown, fx);
        } else if let Some(outage) = outage.filter(|_| state != HealthState::Unknown) {
            let Downtime { cause, since, .. } = outage;
            let (planned, by_hand) = (cause.is_planned(), cause == HealthReason::ByHand);
            // Do not name the new owner in an outage that the previous owner caused.
            let owner = owner.filter(|_| fault == Some(cause) || !cause.is_of_last_owner());
            let change = HealthChange::Outage(cause, since.until(cx.now), owner);
            self.end_period(id);
            self.report_health(id, Reported::Outage { planned, by_hand }, change, fx);
        }
    }

    /// The continuing or new outage, merged with the peers' reports.
    fn outage_with(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        fault: Option<HealthReason>,
        owner: Option<NodeId>,
    ) -> Downtime {
        let entry = &self.table.groups[id.index()];
        // A node that runs the group trusts its own view, unless its daemon has just started.
        let knows = cx.groups.get(id).phase() == Phase::Running && entry.served_by.is_some();
        let heard = entry.heard.filter(|heard| heard.ended.is_none() && !knows);
        let mut outage =
            entry.outage().or(heard).unwrap_or_else(|| self.new_outage(cx, id, fault, owner));
        let by_hand = cx.groups.is_stopped_by_hand(id);
        if by_hand != (outage.cause == HealthReason::ByHand) {
            // Time spent stopped by hand does not count towards the next outage.
            let cause = if by_hand { HealthReason::ByHand } else { HealthReason::Starting };
            return Downtime { since: Beginning::at(cx.now), cause, ended: None };
        }
        let is_maintained = match entry.outage() {
            // A stop by hand first looks like the beginning of a restart.
            Some(known) if !matches!(known.cause, HealthReason::Restart(_)) => {
                known.cause == HealthReason::Maintenance
            }
            _ => owner.is_some_and(|owner| self.is_in_maintenance(cx, owner)),
        };
        if let Some(heard) = heard.filter(|heard| (heard.cause == HealthReason::ByHand) == by_hand)
        {
            outage.since = outage.since.min(heard.since);
            let weight = |cause: HealthReason| (!cause.is_planned(), cause != HealthReason::Boot);
            let decides = entry.heard_from == self.knows_cause(cx, id);
            if (weight(heard.cause), decides) > (weight(outage.cause), false) {
                outage.cause = heard.cause;
            }
        }
        outage.cause = fault.filter(|it| !it.is_planned() && !by_hand).unwrap_or(outage.cause);
        let was_planned = entry.outage().is_none_or(|known| known.cause.is_planned());
        if was_planned {
            outage.cause = excused(outage.cause, self.is_drilled(cx, id), is_maintained);
        }
        outage
    }

    fn is_in_maintenance(&self, cx: &GroupContext<'_>, node: NodeId) -> bool {
        match node == cx.config.me {
            true => cx.local.in_maintenance(),
            false => self.peers_in_maintenance().contains(node),
        }
    }

    /// Records that `node` has booted while this one was cut off. Unless a peer knows better, the
    /// outages of its groups began with its last frame, not with its return.
    pub(super) fn note_unseen_reboot(&mut self, cx: &GroupContext<'_>, node: NodeId) {
        for entry in &mut self.table.groups {
            let is_unexplained = entry.outage().is_none()
                && entry.heard.is_none_or(|heard| heard.cause == HealthReason::Boot);
            if entry.reported == Reported::Unknown
                && entry.served_by == Some(node)
                && is_unexplained
            {
                let since = Beginning::before(cx.now, entry.changed.until(cx.now) + cx.config.dead);
                let cause = HealthReason::OwnerDead(node);
                entry.downtime = Some(Downtime { since, cause, ended: None });
            }
        }
    }

    /// The node whose view counts if the causes differ: the last owner, or else the first present
    /// node.
    fn knows_cause(&self, cx: &GroupContext<'_>, id: GroupId) -> NodeId {
        let there = self.table.heard.with(cx.config.me);
        let last = Some(cx.groups.get(id).term().node).filter(|node| there.contains(*node));
        last.or(there.iter().next()).unwrap_or(cx.config.me)
    }

    /// Creates the record of an outage that this node is the first to detect.
    fn new_outage(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        fault: Option<HealthReason>,
        owner: Option<NodeId>,
    ) -> Downtime {
        let HealthEntry { served_by, local, .. } = self.table.groups[id.index()];
        let dead = |node: &NodeId| {
            let heard = self.table.heard.contains(*node) || cx.peers.get(*node).has_left();
            *node != cx.config.me && !heard
        };
        let served_since = cx.now - self.table.groups[id.index()].changed.until(cx.now);
        let (since, cause) = match served_by {
            Some(node) if dead(&node) => {
                (cx.now - cx.peers.silence(node), HealthReason::OwnerDead(node))
            }
            None if fault.is_none_or(|fault| fault == HealthReason::Starting) => {
                (cx.now, HealthReason::Boot)
            }
            _ if owner == Some(cx.config.me) && fault == Some(HealthReason::Tracking) => {
                (self.tracking[id.index()].1.max(served_since).min(cx.now), HealthReason::Tracking)
            }
            _ if owner == Some(cx.config.me) && fault == Some(HealthReason::Unreachable) => {
                let since = self.isolated_since(cx, id).unwrap_or(cx.now);
                (since.max(served_since), HealthReason::Unreachable)
            }
            _ if fault == Some(HealthReason::Outside) => {
                (self.outside_failure_since(cx, id, served_since), HealthReason::Outside)
            }
            _ if owner == Some(cx.config.me) && fault == local.fault => {
                (local.since.min(cx.now), fault.unwrap_or(HealthReason::Switchover))
            }
            _ => (cx.now, fault.unwrap_or(HealthReason::Switchover)),
        };
        Downtime { since: Beginning::at(since), cause, ended: None }
    }

    fn report_health(
        &mut self,
        id: GroupId,
        reported: Reported,
        change: HealthChange,
        fx: &mut Effects,
    ) {
        if core::mem::replace(&mut self.table.groups[id.index()].reported, reported) != reported {
            fx.emit(Event::Health(id, change));
        }
    }
}

/// The cause under which an outage is booked. A person who runs a drill or does maintenance expects
/// a service to fail, but not a node to die.
const fn excused(cause: HealthReason, is_drilled: bool, is_maintained: bool) -> HealthReason {
    use HealthReason::{Check, NoNode, Notify, Outside, Resource, StartFailed, Switchover};
    match cause {
        Check(_) | Resource(_) | Switchover | StartFailed | NoNode | Outside | Notify
            if is_drilled =>
        {
            HealthReason::Drill
        }
        HealthReason::Tracking | HealthReason::Unreachable | HealthReason::Starting
            if is_drilled =>
        {
            HealthReason::Drill
        }
        Check(_) | Resource(_) if is_maintained => HealthReason::Maintenance,
        cause => cause,
    }
}
