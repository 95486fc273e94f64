//! The safety invariants, which are checked after every event.
use super::availability::AvailabilityWatch;
use super::machine::{RunState, SimMachine};
use super::world::{Violation, World};
use latido_core::Rule;
use latido_core::id::{NodeId, Term};
use latido_core::io::{Event, Phase, StopReason};
use latido_core::wire::Header;
use std::collections::BTreeMap;

/// The state of the invariants.
#[derive(Clone, Debug, Default)]
pub(super) struct Checker {
    /// Every ownership so far, as a map from (group, term) to the node and its `life`.
    terms: BTreeMap<(usize, Term), (usize, u64)>,
    /// For each group, since when two nodes have been serving it.
    two_owners_since: Vec<Option<u64>>,
    pub(super) availability: AvailabilityWatch,
    /// When the nodes must agree on the health of each group, unless something changes first.
    pub(super) agreed_at: Option<u64>,
    /// The start of the current period without cable or machine faults.
    pub(super) good_since: Option<u64>,
    /// The longest time for which two nodes served one group.
    pub(super) longest_two: u64,
    pub(super) longest_two_good: u64,
}

impl World {
    /// Updates `good_since`. Conditions are good if all nodes run and a lossless link connects
    /// them.
    pub(super) fn update_conditions(&mut self) {
        let now = self.now;
        // A node that cannot save its state cannot pass its lease on to a restarted engine.
        let run = |machine: &SimMachine| {
            machine.on && !machine.frozen && machine.disk && machine.engine.is_some()
        };
        let nodes = &self.machines[..self.setup.nodes];
        let copied = self.machines[self.setup.copies()].iter().any(|copy| copy.on);
        // With two different voter lists, it is possible that neither has a majority.
        let list = |machine: &SimMachine| machine.version >= super::Setup::SHORTER;
        let one_list = nodes.iter().all(|machine| list(machine) == list(&nodes[0]));
        let machines_run = nodes.iter().all(run) && !copied && one_list;
        let all = Vec::from_iter(0..self.setup.nodes);
        let good =
            machines_run && (0..self.network.links()).any(|link| self.link_connects(link, &all));
        self.update_connections();
        if !good {
            self.checker.good_since = None;
        } else if self.checker.good_since.is_none() {
            self.checker.good_since = Some(now);
        }
    }

    /// Whether a link passes every frame promptly between all of these machines.
    pub(super) fn link_connects(&mut self, link: usize, machines: &[usize]) -> bool {
        let (now, prompt) = (self.now, self.setup.dead / 4);
        if !machines.iter().all(|machine| self.machines[*machine].carrier[link]) {
            return false;
        }
        let mut pairs =
            machines.iter().flat_map(|from| machines.iter().map(move |to| (*from, *to)));
        pairs.all(|(from, to)| from == to || self.network.wire(link, from, to).is_good(now, prompt))
    }

    pub(super) fn check(&mut self) -> Result<(), Violation> {
        self.checker.two_owners_since.resize(self.setup.groups, None);
        for group in 0..self.setup.groups {
            self.check_owners(group)?;
            self.check_availability(group)?;
        }
        for node in 0..self.machines.len() {
            self.check_votes(node)?;
        }
        if self.setup.rule == Rule::Majority {
            self.check_grants()?;
        }
        self.check_health()?;
        self.check_files()
    }

    /// While an owner counts a vote, the voter must still be bound to that owner.
    fn check_grants(&self) -> Result<(), Violation> {
        for (node, owner) in self.machines.iter().enumerate() {
            let Some(claimant) = owner.engine.as_ref().map(|engine| &engine.cluster) else {
                continue;
            };
            // An owner whose clock was paused may rely on an expired lease.
            let excused = self.now < owner.excused_until || owner.suspended.is_some();
            let here = owner.clock.local(self.now);
            for group in (0..self.setup.groups).filter(|_| !excused).map(super::Setup::group) {
                for (voter, machine) in self.machines.iter().take(self.setup.nodes).enumerate() {
                    let id = NodeId::new(voter).expect("nodes are few");
                    // Skip a cloned voter: it is unknown which copy gave the vote.
                    let copied = voter < self.setup.clones || voter == node;
                    let Some(engine) = machine.engine.as_ref().filter(|_| !copied) else {
                        continue;
                    };
                    let counted = claimant.counts(group, id, here);
                    let there = machine.clock.local(self.now);
                    let holder = (claimant.me(), claimant.incarnation());
                    let before = claimant.predecessor().map(|before| (holder.0, before));
                    // If saving failed, the grant may still name the owner's predecessor.
                    let is_true = |holder| engine.cluster.is_true_to(group, holder, there);
                    if counted && !is_true(holder) && !before.is_some_and(is_true) {
                        let grant = engine.cluster.inspect(group).grant;
                        return Err(self.violation(format!(
                            "n{node} counts on n{voter}'s vote for {group:?}, which is bound to \
                             {grant:?}, not to {holder:?}"
                        )));
                    }
                }
            }
        }
        Ok(())
    }

    /// Checks for two owners, which only `assume-dead` allows, and only during a partition.
    fn check_owners(&mut self, group: usize) -> Result<(), Violation> {
        let now = self.now;
        if self.setup.rule != Rule::AssumeDead {
            // A cloned voter votes twice, so two majorities are possible.
            let doubled = self.machines[self.setup.copies()].iter().any(|copy| {
                copy.on
                    || copy.off_since > 0 && now < copy.off_since + 3 * self.setup.longest_lease()
            });
            return if doubled { Ok(()) } else { self.check_one_owner(group) };
        }
        let serves = |machine: &&SimMachine| {
            let service = &machine.services[group];
            machine.runs() && service.serves(now) && !service.stuck
        };
        if self.machines.iter().filter(serves).count() < 2 {
            self.checker.two_owners_since[group] = None;
            return Ok(());
        }
        let since = *self.checker.two_owners_since[group].get_or_insert(now);
        self.checker.longest_two = self.checker.longest_two.max(now - since);
        let Some(good) = self.checker.good_since else { return Ok(()) };
        // No second owner may appear once the nodes have been connected for a while.
        let known = good + 2 * self.setup.dead + 2 * self.setup.interval;
        if since > known {
            return Err(self.violation(format!(
                "g{group} has a second owner, and nobody was silent since {good} µs"
            )));
        }
        let seen = now - since.max(good);
        self.checker.longest_two_good = self.checker.longest_two_good.max(seen);
        let stop = self.machines.iter().map(|machine| {
            let service = &machine.services[group];
            // A stop that began while stops were hanging still runs until its time limit.
            let stopping =
                service.work.is_some_and(|(work, ..)| work == super::machine::ScriptJob::Stop);
            let works = service.stop == super::machine::ScriptBehaviour::Works && !stopping;
            service.probe_takes + if works { service.stop_takes } else { service.limit }
        });
        let stop = stop.max().unwrap_or(0);
        // One frame each way to reconnect, one to learn of the other owner, and the stop.
        let bound = 2 * self.setup.interval + 3 * self.longest_delay() + stop;
        // Add margins for a slow clock and for the engine's latency.
        let bound = bound + bound / 50 + 10 * self.setup.latency;
        if seen > bound {
            return Err(self.violation(format!(
                "g{group} is served by two nodes for {seen} µs of good conditions (bound {bound})"
            )));
        }
        Ok(())
    }

    /// Checks that at most one node uses the group. A group that is being stopped is still in use.
    fn check_one_owner(&self, group: usize) -> Result<(), Violation> {
        let in_use = |node: &usize| {
            let machine = &self.machines[*node];
            let excused = self.now < machine.excused_until;
            let service = &machine.services[group];
            // Without a lease gate, a resource is in use until it stops or the machine is off.
            let in_use =
                if self.setup.is_strict() { service.is_there() } else { service.in_use(self.now) };
            machine.runs() && !excused && in_use
        };
        let owners: Vec<usize> = (0..self.machines.len()).filter(in_use).collect();
        if owners.len() < 2 {
            return Ok(());
        }
        Err(self.violation(format!("g{group} is in use on more than one node: {owners:?}")))
    }

    /// A lease must not expire while conditions are good.
    fn check_lease_over(&self, node: usize, group: usize) -> Result<(), Violation> {
        let Some(good) = self.checker.good_since else { return Ok(()) };
        // Voters that lost their state may be blind for this long.
        let longest = self.setup.longest_lease();
        let known = good + 2 * longest.max(self.setup.blackout);
        // Excuse a blocked stop: each retry reports the expired lease again.
        let blocked = self.machines[node].services[group].stuck;
        // After two quick restarts, the engine names a predecessor that no peer knows.
        let [before, last] = self.machines[node].starts;
        let twice = last - before < 2 * self.setup.dead && self.now < last + 2 * longest;
        if self.setup.rule != Rule::Majority || self.now < known || blocked || twice {
            return Ok(());
        }
        Err(self.violation(format!(
            "n{node} lost its lease of g{group}, and nobody was silent since {good} µs"
        )))
    }

    fn check_votes(&mut self, node: usize) -> Result<(), Violation> {
        let Some(engine) = &self.machines[node].engine else { return Ok(()) };
        for group in 0..self.setup.groups {
            let seen = engine.cluster.inspect(super::Setup::group(group));
            let owns = matches!(seen.phase, Phase::Starting | Phase::Running);
            let elsewhere =
                seen.grant.is_some_and(|grant| grant.0.index() != node % self.setup.nodes);
            if owns && elsewhere {
                return Err(self.violation(format!("n{node} owns g{group}, but grants it away")));
            }
            if owns && seen.claim.is_none() {
                return Err(self.violation(format!("n{node} runs g{group} without a claim")));
            }
            if seen.claim.is_some_and(|term| term.node.index() != node % self.setup.nodes) {
                return Err(self.violation(format!("n{node} claims g{group} by another's term")));
            }
        }
        Ok(())
    }

    /// Records in `heard` that `node` has read a recently sent frame.
    pub(super) fn note_heard(&mut self, node: usize, bytes: &[u8]) {
        let Ok(header) = Header::decode(bytes) else { return };
        let (from, now, dead) = (header.node.index(), self.now, self.setup.dead);
        let Some(sender) = self.machines.get(from).filter(|_| from != node) else { return };
        let age = sender.clock.local(now).micros().checked_sub(header.sequence);
        let Some(age) = age.filter(|age| sender.on && *age < dead / 2) else { return };
        let (since, last) = &mut self.machines[node].heard[from];
        if now - *last > dead * 9 / 10 {
            *since = now;
        }
        *last = (*last).max(now - age);
    }

    /// A node must not take a group from a peer that it hears, even over a one-way link.
    fn check_heard(&self, node: usize, group: usize) -> Result<(), Violation> {
        let (now, dead) = (self.now, self.setup.dead);
        // Long enough for both nodes to reach a stable state.
        let long = |since: u64| now - since > 3 * dead;
        let taken = |other: &usize| {
            let (machine, (since, last)) =
                (&self.machines[*other], self.machines[node].heard[*other]);
            let service = &machine.services[group];
            let serves = service.runs == RunState::All && service.serves(now) && !service.stuck;
            let heard = last > 0 && long(since) && now - last < dead * 9 / 10;
            serves && long(service.since) && heard && machine.runs() && machine.engine.is_some()
        };
        let mut others = (0..self.setup.nodes).filter(|other| *other != node);
        match others.find(taken).filter(|_| self.setup.rule == Rule::AssumeDead) {
            Some(other) => {
                Err(self.violation(format!("n{node} takes g{group} from n{other}, which it hears")))
            }
            None => Ok(()),
        }
    }

    /// Checks lease expiries and starts. In particular, a term must never be reused.
    pub(super) fn check_event(&mut self, node: usize, event: Event) -> Result<(), Violation> {
        if let Event::Stopping(group, StopReason::LeaseOver) = event {
            return self.check_lease_over(node, group.index());
        }
        let Event::Starting(group, term) = event else { return Ok(()) };
        self.moves += 1;
        self.check_heard(node, group.index())?;
        let (group, boot) = (group.index(), self.machines[node].life);
        let nodes = self.setup.nodes;
        match self.checker.terms.insert((group, term), (node, boot)) {
            // An isolated node that lost its state may reuse its own terms, and so may a clone.
            Some((owner, then))
                if (owner, then) == (node, boot) || owner % nodes != node % nodes =>
            {
                Err(self.violation(format!("{term:?} of g{group} was n{owner}'s, now n{node}'s")))
            }
            _ => Ok(()),
        }
    }

    /// The time within which every peer must notice a power failure, given its `dead`.
    pub(super) fn detection_bound(&self, dead: u64) -> u64 {
        2 * dead * 104 / 100 + 2 * self.setup.interval + 10 * self.setup.latency
    }

    /// Checks that no peer still considers `node` alive, despite delayed or replayed frames.
    pub(super) fn check_death_detected(
        &mut self,
        node: usize,
        since: u64,
    ) -> Result<(), Violation> {
        let dead = &self.machines[node];
        if self.is_witness(node) || dead.on || dead.off_since != since || self.setup.clones > 0 {
            return Ok(());
        }
        let id = NodeId::new(node).expect("nodes are few");
        // Peers wait longer for a node with another configuration whose timeouts they do not know.
        let patient = self.now < since + self.detection_bound(self.setup.assumed_dead());
        let misled = |machine: &SimMachine| {
            let watched = machine.runs() && !machine.frozen && machine.awake_since <= since;
            let engine = machine.engine.as_ref().filter(|_| watched);
            engine.is_some_and(|engine| {
                engine.cluster.hears(id) && !(patient && engine.cluster.waits_for_times(id))
            })
        };
        match self.machines.iter().position(misled) {
            Some(other) => Err(self.violation(format!(
                "n{node} has been off since {since} µs, but to n{other} it is alive"
            ))),
            None => Ok(()),
        }
    }

    /// Detects a busy loop by limiting the timer wake-ups per second.
    pub(super) fn check_ticks(&mut self, node: usize) -> Result<(), Violation> {
        let second = self.now / 1_000_000;
        let bound = 8 * (1_000_000 / self.setup.interval) + 200;
        let ticks = &mut self.machines[node].ticks;
        *ticks = if ticks.0 == second { (second, ticks.1 + 1) } else { (second, 1) };
        if ticks.1 > bound {
            let reason = self.machines[node].engine.as_ref().map(|e| e.cluster.deadline());
            return Err(self.violation(format!(
                "n{node} ticked more than {bound} times in a second: {reason:?}"
            )));
        }
        Ok(())
    }

    /// Whether exactly one node serves `group`, and no part of it runs elsewhere.
    pub(super) fn settled(&self, group: usize) -> bool {
        let runs = |machine: &&SimMachine| {
            let service = &machine.services[group];
            // Leftovers of a failed stop do not count; the administrator must remove them.
            machine.on && service.runs != RunState::Nothing && !service.stuck
        };
        let serving = self.machines.iter().filter(|machine| {
            machine.services[group].runs == RunState::All
                && machine.services[group].serves(self.now)
        });
        self.machines.iter().filter(runs).count() == 1 && serving.count() == 1
    }
}
