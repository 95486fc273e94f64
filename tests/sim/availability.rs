//! The invariants of availability (rule 15). They compare what really happens on the machines, not
//! what the cores believe.
//!
//! * If a group is not served, and a node that may run it would serve it, then it is served within
//!   a bound, unless an administrator's order that the status shows prevents it.
//! * A group that is served does not return by itself to a node where it has just failed.
use super::machine::{RunState, ScriptBehaviour, SimMachine, SimService};
use super::setup::Setup;
use super::world::{Violation, World};
use latido_core::Rule;
use latido_core::handicap::Handicaps;
use latido_core::io::{Event, Phase, Status, StopReason};
use latido_core::tracking::Tracking;
use std::collections::BTreeMap;

/// The state of the availability invariants.
#[derive(Clone, Debug, Default)]
pub(super) struct AvailabilityWatch {
    /// By (group, node): since when the group has been unserved although that node could serve it.
    unserved_since: BTreeMap<(usize, usize), u64>,
    /// By (group, node): when the group failed there, and the machine's `life` at that time.
    failed: BTreeMap<(usize, usize), (u64, u64)>,
    /// Since when all running machines have been connected and free of faults.
    connected_since: Option<u64>,
    /// Frames are replayed or forged, which may delay a start.
    pub(super) is_attacked: bool,
    /// No fault changes a configuration or loses saved state, so nodes must remember failures.
    pub(super) keeps_failures: bool,
}

impl World {
    /// Updates `connected_since` after a change to the machines or links.
    pub(super) fn update_connections(&mut self) {
        let running: Vec<usize> = (0..self.machines.len()).filter(|it| self.is_up(*it)).collect();
        let is_sound = |machine: &SimMachine| {
            let is_there = machine.engine.is_some() || machine.voter.is_some();
            let has_stopped = machine.services.iter().all(|service| !service.is_there());
            let same_voters = machine.version < Setup::SHORTER;
            let works = !machine.frozen && machine.disk && same_voters;
            !machine.on || works && (is_there || machine.exited && has_stopped)
        };
        let can_decide = match self.setup.rule {
            Rule::AssumeDead => true,
            // Require all nodes to run: one that is off may not have been fenced.
            Rule::Fencing => running.len() == self.setup.nodes,
            Rule::Majority if self.setup.relays => running.len() == self.machines.len(),
            Rule::Majority => 2 * running.len() > self.setup.nodes + self.setup.witnesses,
        };
        let is_plain = self.setup.clones == 0
            && self.setup.files == Default::default()
            && self.data.disks.is_empty()
            && !self.checker.availability.is_attacked;
        let is_connected = can_decide
            && is_plain
            && self.machines.iter().all(is_sound)
            && (0..self.network.links()).any(|link| self.link_connects(link, &running));
        let since = &mut self.checker.availability.connected_since;
        *since = is_connected.then(|| since.unwrap_or(self.now));
    }

    fn is_up(&self, machine: usize) -> bool {
        let machine = &self.machines[machine];
        machine.runs() && (machine.engine.is_some() || machine.voter.is_some())
    }

    /// Restarts the time limit, after an order or after a machine or daemon started or ended.
    pub(super) fn restart_bound(&mut self) {
        self.checker.availability.unserved_since.clear();
    }

    /// Forgets failures after an ordered move, which may go to a node where the group has failed.
    pub(super) fn forget_failures(&mut self) {
        self.checker.availability.failed.clear();
    }

    pub(super) fn check_availability(&mut self, group: usize) -> Result<(), Violation> {
        let nodes = 0..self.setup.nodes;
        let is_served = nodes.clone().any(|node| self.serves_healthily(node, group));
        if is_served || self.checker.availability.connected_since.is_none() {
            self.checker.availability.unserved_since.retain(|key, _| key.0 != group);
            return Ok(());
        }
        for node in nodes {
            let would_serve = self.would_serve(node, group) && !self.is_held(group);
            let unserved = &mut self.checker.availability.unserved_since;
            if !would_serve {
                unserved.remove(&(group, node));
                continue;
            }
            let lasts = self.now - *unserved.entry((group, node)).or_insert(self.now);
            // Restart the timer while the status shows a reason. That check is slow, so it is made
            // only after `dead`.
            if lasts > self.setup.dead && self.is_explained(node, group) {
                self.checker.availability.unserved_since.remove(&(group, node));
            } else if lasts > self.availability_bound(group) {
                return Err(self.violation(format!(
                    "g{group} has not been served for {lasts} µs, although n{node} would serve it"
                )));
            }
        }
        Ok(())
    }

    /// The longest acceptable outage. Each node may in turn wait, start, fail and stop.
    fn availability_bound(&self, group: usize) -> u64 {
        let setup = &self.setup;
        let limit = self.machines.iter().map(|it| it.services[group].limit).max().unwrap_or(0);
        let mut turn = 3 * (setup.dead + 2 * setup.interval) + 2 * limit + 6 * setup.dead;
        let mut start = setup.initial_dead + setup.settle.unwrap_or(0);
        if setup.rule == Rule::Majority {
            // Votes expire, claims collide, and a voter without saved state waits.
            turn += 3 * setup.longest_lease();
            let witness = if setup.witnesses > 0 { 10_000_000 } else { 0 };
            start += setup.blackout.max(setup.longest_lease()).max(witness);
        }
        (start + turn * setup.nodes as u64) * 51 / 50
    }

    /// Whether nothing is wrong with a group's service on a node, whether it runs there or not.
    fn is_healthy(&self, node: usize, group: usize) -> bool {
        let (machine, service) = (&self.machines[node], &self.machines[node].services[group]);
        let is_mute = service.mute && self.reports_health(node);
        let is_isolated = self.setup.settle.is_some() && machine.references == 0;
        let passes = matches!(service.tracking, Tracking::Passing | Tracking::Pending);
        service.able && service.suits && passes && !service.breaks && !is_mute && !is_isolated
    }

    pub(super) fn serves_healthily(&self, node: usize, group: usize) -> bool {
        let service = &self.machines[node].services[group];
        self.machines[node].runs()
            && service.runs == RunState::All
            && service.serves(self.now)
            && self.is_healthy(node, group)
    }

    fn would_serve(&self, node: usize, group: usize) -> bool {
        let (machine, service) = (&self.machines[node], &self.machines[node].services[group]);
        machine.engine.as_ref().is_some_and(|engine| !engine.cluster.is_leaving())
            && group < machine.config.groups.len()
            && self.is_healthy(node, group)
            && service.start == ScriptBehaviour::Works
            && service.tracking == Tracking::Passing
    }

    /// Whether the group cannot be stopped somewhere, or is left alone for maintenance.
    fn is_held(&self, group: usize) -> bool {
        self.machines.iter().filter(|machine| machine.on).any(|machine| {
            let service: &SimService = &machine.services[group];
            service.is_there() && (service.stuck || machine.maintained)
        })
    }

    /// Whether the status of `node` explains why it does not run the group: an order, a remembered
    /// failure, a blocked stop, or a doubt that the owner is dead.
    fn is_explained(&self, node: usize, group: usize) -> bool {
        let Some(status) = self.status(node) else { return true };
        let known = &status.groups[group];
        known.by_hand
            || known.failed_here
            || known.held_back.is_some()
            || known.phase == Phase::Blocked
            || known.health.wish.is_some_and(|owner| self.is_tolerated(owner.index(), group))
    }

    /// Whether the group runs on the target of a switchover, where only a condition is bad.
    fn is_tolerated(&self, target: usize, group: usize) -> bool {
        let has_none = |status: Status| {
            let handicaps = status.groups[group].health.nodes[target].handicaps;
            !handicaps.has_any(Handicaps::FAULTS.or(Handicaps::VETOES))
        };
        let service = &self.machines[target].services[group];
        service.is_there() && !service.suits && self.status(target).is_some_and(has_none)
    }

    pub(super) fn check_return(&mut self, node: usize, event: Event) -> Result<(), Violation> {
        let (now, life) = (self.now, self.machines[node].life);
        let availability = &mut self.checker.availability;
        match event {
            Event::Stopping(group, StopReason::Failing) if availability.keeps_failures => {
                availability.failed.insert((group.index(), node), (now, life));
            }
            Event::Running(group, _) => drop(availability.failed.remove(&(group.index(), node))),
            // The stop has begun by now, so only the health shows that the group was served.
            Event::Stopping(group, reason) if self.is_healthy(node, group.index()) => {
                return self.check_planned_move(node, group.index(), reason);
            }
            _ => {}
        }
        Ok(())
    }

    /// Checks that `owner` does not move a working group to a node where it has just failed.
    fn check_planned_move(
        &self,
        owner: usize,
        group: usize,
        reason: StopReason,
    ) -> Result<(), Violation> {
        let availability = &self.checker.availability;
        let has_just_failed = |node: usize| {
            availability.failed.get(&(group, node)).is_some_and(|(at, life)| {
                // Allow for a fast clock.
                let is_recent = self.now < at + self.setup.failure_timeout * 98 / 100;
                let is_known = availability.connected_since.is_some_and(|since| since < self.now);
                is_recent && is_known && *life == self.machines[node].life
            })
        };
        let mut others = (0..self.setup.nodes).filter(|node| *node != owner);
        if reason == StopReason::HandOver && others.all(has_just_failed) {
            return Err(self.violation(format!(
                "n{owner} serves g{group}, and gives it to a node where it has just failed"
            )));
        }
        Ok(())
    }
}
