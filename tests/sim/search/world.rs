//! The state of the search, and the nondeterministic actions that change it.
use crate::machine::{Frame, PendingFence, SimMachine, Turn};
use crate::setup::{Begin, Faults, INTERVAL, PROMPT, QUICK, SLOW, Setup};
use latido_core::Rule;
use latido_core::id::{GroupSet, NodeId};
use latido_core::io::{Command, Fenced, Phase};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

/// A nondeterministic choice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    /// The frame arrives at once.
    Pass,
    /// It arrives after the delay with this index in `Setup::late`.
    Late(usize),
    /// The frame is lost.
    Lose,
    /// It arrives immediately, and again after that delay.
    Double(usize),
    /// Nothing (more) happens at this moment.
    Wait,
    /// The daemon is killed.
    Kill(usize),
    /// The daemon is restarted.
    Revive(usize),
    /// It is started again without its saved state.
    ReviveBlank(usize),
    /// The power is cut.
    PowerOff(usize),
    /// The power is restored.
    PowerOn(usize),
    /// All processes of the machine freeze.
    Freeze(usize),
    /// They resume.
    Thaw(usize),
    /// The directions in this bit mask are cut.
    Cut(u16),
    /// All links are repaired.
    Repair,
    /// The owner receives a switchover command.
    HandOver(usize),
    /// The daemon receives a shutdown command.
    Shutdown(usize),
    /// The runtime directory becomes unwritable.
    Fill(usize),
    /// It is writable again.
    Empty(usize),
    /// The node's client network is unplugged.
    Unplug(usize),
    /// The client network is plugged in again.
    Plug(usize),
    /// A node receives a command to fence its peer.
    FenceByHand(usize),
    /// A node gets `confirm-dead` for its peer, which really is off.
    ConfirmDead(usize),
    /// The fence succeeds immediately.
    Fence,
    /// The power goes off late.
    FenceLate,
    /// The power goes off immediately, but the confirmation is late.
    ReportLate,
    /// The fence fails, and reports that.
    Fail,
    /// The power goes off, but the fence reports a failure.
    FenceUnconfirmed,
}

/// A frame in transit.
#[derive(Clone, Debug)]
struct Flight {
    at: u64,
    from: usize,
    to: usize,
    frame: Frame,
}

/// One state of the search.
#[derive(Clone)]
pub(crate) struct World {
    pub(crate) now: u64,
    pub(crate) machines: Vec<Arc<SimMachine>>,
    flights: Vec<Flight>,
    /// Frames that were just sent, and still need an [`Action`].
    undecided: Vec<Flight>,
    fences: Vec<PendingFence>,
    /// Fences that were just requested, and still need an [`Action`].
    undecided_fences: Vec<PendingFence>,
    /// The cut directions, as bits `from * nodes + to`.
    cut: u16,
    budget: Faults,
    /// The next time at which a fault may be injected.
    grid: u64,
    /// Whether a fault may be injected now.
    at_grid: bool,
    end: u64,
    /// A run without a fault ends at this time, because the steady state repeats every heartbeat.
    settled: u64,
    over: bool,
    pub(crate) broken: Option<Arc<str>>,
    /// The trace, if one is being recorded.
    pub(crate) trace: Option<Vec<String>>,
}

impl World {
    fn powered_off(setup: &Setup) -> World {
        let machine = |node| Arc::new(SimMachine::off(setup, node));
        World {
            now: 0,
            machines: (0..setup.machines()).map(machine).collect(),
            flights: Vec::new(),
            undecided: Vec::new(),
            fences: Vec::new(),
            undecided_fences: Vec::new(),
            cut: 0,
            budget: Faults::NONE,
            grid: u64::MAX,
            at_grid: false,
            end: u64::MAX,
            settled: u64::MAX,
            over: false,
            broken: None,
            trace: None,
        }
    }

    /// Builds the initial state of the search.
    pub(crate) fn begin(setup: &Setup) -> World {
        let mut world = World::powered_off(setup);
        // Offset the heartbeats from each other and from the fault grid.
        let phase = |node: usize| INTERVAL / 11 * (1 + 3 * node as u64); // lossless: few
        match setup.begin {
            Begin::Steady => {
                let blind = setup.config(0).lease(Setup::group()).micros();
                world.end = 3 * (setup.initial_dead + blind) / INTERVAL * INTERVAL;
                for node in 0..setup.machines() {
                    world.now = phase(node);
                    world.update_machine(setup, node, |machine, now, turn| {
                        machine.power_on(now, setup, turn);
                    });
                }
                world.run(setup);
                let owner = world.machines[0].core();
                let owner = owner.map(|core| core.inspect(Setup::group()).phase);
                assert_eq!(owner, Some(Phase::Running), "node 0 owns the group");
                assert!(world.broken.is_none(), "{:?}", world.broken);
                world.over = false;
                world.grid = world.end;
                world.settled = world.end + INTERVAL;
            }
            Begin::Boot => {
                for node in 0..setup.machines() {
                    world.now = phase(node);
                    world.update_machine(setup, node, |machine, now, turn| {
                        machine.power_on(now, setup, turn);
                    });
                }
                world.grid = INTERVAL;
                world.end = 0;
            }
        }
        world.budget = setup.faults;
        world.end += setup.horizon;
        world.run(setup);
        world
    }

    /// Lists the possible actions.
    pub(crate) fn actions(&self, setup: &Setup, actions: &mut Vec<Action>) {
        if self.over || self.broken.is_some() {
            return;
        }
        if !self.undecided.is_empty() {
            actions.push(Action::Pass);
            if self.budget.all > 0 && self.budget.frames > 0 {
                actions.push(Action::Lose);
                actions.extend((0..setup.late.len()).map(Action::Late));
                actions.extend((0..setup.late.len()).map(Action::Double));
            }
            return;
        }
        if !self.undecided_fences.is_empty() {
            actions.push(Action::Fence);
            if self.budget.all > 0 && self.budget.fences > 0 {
                actions.extend([Action::FenceLate, Action::ReportLate]);
                actions.extend([Action::Fail, Action::FenceUnconfirmed]);
            }
            return;
        }
        if self.at_grid {
            actions.push(Action::Wait);
            self.faults(setup, actions);
        }
    }

    fn faults(&self, setup: &Setup, actions: &mut Vec<Action>) {
        let budget = if self.budget.all > 0 { self.budget } else { Faults::NONE };
        for machine in &self.machines {
            let node = machine.node;
            if !machine.on {
                actions.push(Action::PowerOn(node));
            } else if machine.engine.is_none() {
                actions.push(Action::Revive(node));
                if budget.cuts > 0 {
                    actions.push(Action::ReviveBlank(node));
                }
            } else {
                if machine.frozen {
                    actions.push(Action::Thaw(node));
                } else if budget.freezes > 0 {
                    actions.push(Action::Freeze(node));
                }
                if budget.kills > 0 {
                    actions.push(Action::Kill(node));
                }
                // A frozen process would only notice the change after it resumes.
                if !machine.frozen && !machine.able {
                    actions.push(Action::Plug(node));
                } else if !machine.frozen && budget.unable > 0 && node < setup.owners {
                    actions.push(Action::Unplug(node));
                }
                if budget.commands > 0 && !machine.frozen && node < setup.nodes {
                    actions.push(Action::HandOver(node));
                    actions.push(Action::Shutdown(node));
                    if setup.rule == Rule::Fencing {
                        actions.push(Action::FenceByHand(node));
                        if !self.machines[1 - node].on {
                            actions.push(Action::ConfirmDead(node));
                        }
                    }
                }
            }
            if machine.full {
                actions.push(Action::Empty(node));
            } else if machine.on && budget.writes > 0 && node < setup.nodes {
                actions.push(Action::Fill(node));
            }
            if machine.on && budget.cuts > 0 {
                actions.push(Action::PowerOff(node));
            }
        }
        if self.cut != 0 {
            actions.push(Action::Repair);
        }
        if budget.cables > 0 {
            let more = |cut: &u16| self.cut | cut != self.cut;
            actions.extend(cuts(setup.machines()).into_iter().filter(more).map(Action::Cut));
        }
    }

    /// Applies `action`, and runs until the next choice.
    pub(crate) fn next(&self, setup: &Setup, action: Action) -> World {
        let mut world = self.clone();
        world.act(setup, action);
        world.run(setup);
        world
    }

    fn act(&mut self, setup: &Setup, action: Action) {
        match action {
            Action::Pass | Action::Late(_) | Action::Lose | Action::Double(_) => {
                let flight = self.undecided.remove(0);
                self.carry(setup, flight, action);
                return;
            }
            Action::Wait => {
                self.at_grid = false;
                return;
            }
            Action::Fence
            | Action::FenceLate
            | Action::ReportLate
            | Action::Fail
            | Action::FenceUnconfirmed => {
                let fence = self.undecided_fences.remove(0);
                self.schedule_fence(setup, fence, action);
                return;
            }
            _ => {}
        }
        let text = self.describe(setup, action);
        self.log(None, || text);
        self.charge_budget(action);
        match action {
            Action::Kill(node) => self.update_machine(setup, node, |machine, _, _| machine.kill()),
            Action::PowerOff(node) => {
                self.update_machine(setup, node, |machine, _, _| machine.power_off());
            }
            Action::Revive(node) => {
                self.update_machine(setup, node, |machine, now, turn| {
                    machine.revive(now, setup, turn)
                });
            }
            Action::ReviveBlank(node) => self.update_machine(setup, node, |machine, now, turn| {
                machine.forget();
                machine.revive(now, setup, turn);
            }),
            Action::PowerOn(node) => {
                self.update_machine(setup, node, |machine, now, turn| {
                    machine.power_on(now, setup, turn)
                });
            }
            Action::Freeze(node) => {
                self.update_machine(setup, node, |machine, _, _| machine.freeze())
            }
            Action::Fill(node) => {
                self.update_machine(setup, node, |machine, _, _| machine.full = true)
            }
            Action::Empty(node) => {
                self.update_machine(setup, node, |machine, _, _| machine.full = false)
            }
            Action::Unplug(node) | Action::Plug(node) => {
                let able = matches!(action, Action::Plug(_));
                self.update_machine(setup, node, |machine, now, turn| {
                    machine.plug(now, setup, able, turn)
                });
            }
            Action::Thaw(node) => {
                self.update_machine(setup, node, |machine, now, turn| {
                    machine.thaw(now, setup, turn)
                });
            }
            Action::HandOver(node)
            | Action::Shutdown(node)
            | Action::FenceByHand(node)
            | Action::ConfirmDead(node) => {
                let other = NodeId::new((node + 1) % setup.nodes).expect("nodes are few");
                let command = match action {
                    Action::Shutdown(_) => Command::Shutdown,
                    Action::FenceByHand(_) => Command::Fence(other),
                    Action::ConfirmDead(_) => Command::ConfirmDead(other),
                    _ => Command::HandOver(GroupSet::EMPTY.with(Setup::group())),
                };
                self.update_machine(setup, node, |machine, now, turn| {
                    machine.command(now, setup, command, turn);
                });
            }
            Action::Cut(mask) => self.cut |= mask,
            Action::Repair => self.cut = 0,
            _ => {}
        }
    }

    /// Schedules a fence with the outcome that `action` selects.
    fn schedule_fence(&mut self, setup: &Setup, fence: PendingFence, action: Action) {
        let text = self.describe(setup, action);
        self.log(Some(fence.by), || format!("fences n{}: {text}", fence.target));
        self.charge_budget(action);
        let quick = self.now + QUICK;
        let (cuts_at, reports_at) = match action {
            Action::FenceLate => (Some(self.now + SLOW), self.now + SLOW + QUICK),
            Action::ReportLate => (Some(quick), self.now + SLOW),
            Action::Fail => (None, quick),
            _ => (Some(quick), quick + QUICK),
        };
        let failed = matches!(action, Action::Fail | Action::FenceUnconfirmed);
        let outcome = if failed { Fenced::Failed } else { Fenced::Confirmed };
        self.fences.push(PendingFence { cuts_at, reports_at, outcome, ..fence });
    }

    fn charge_budget(&mut self, action: Action) {
        let budget = &mut self.budget;
        let kind = match action {
            Action::Late(_) | Action::Lose | Action::Double(_) => &mut budget.frames,
            Action::Kill(_) => &mut budget.kills,
            Action::PowerOff(_) | Action::ReviveBlank(_) => &mut budget.cuts,
            Action::Freeze(_) => &mut budget.freezes,
            Action::Cut(_) => &mut budget.cables,
            Action::Fill(_) => &mut budget.writes,
            Action::Unplug(_) => &mut budget.unable,
            Action::HandOver(_)
            | Action::Shutdown(_)
            | Action::FenceByHand(_)
            | Action::ConfirmDead(_) => &mut budget.commands,
            Action::FenceLate | Action::ReportLate | Action::Fail | Action::FenceUnconfirmed => {
                &mut budget.fences
            }
            Action::Fence
            | Action::Pass
            | Action::Wait
            | Action::Revive(_)
            | Action::PowerOn(_)
            | Action::Thaw(_)
            | Action::Empty(_)
            | Action::Plug(_)
            | Action::Repair => return,
        };
        *kind -= 1;
        budget.all -= 1;
    }

    fn carry(&mut self, setup: &Setup, flight: Flight, action: Action) {
        if action != Action::Pass {
            let text = self.describe(setup, action);
            let (from, to) = (flight.from, flight.to);
            self.log(None, || format!("the frame of n{from} to n{to} {text}"));
        }
        self.charge_budget(action);
        let mut put = |after: u64| {
            self.flights.push(Flight { at: self.now + after, ..flight.clone() });
        };
        match action {
            Action::Late(class) => put(setup.late[class]),
            Action::Double(class) => {
                put(PROMPT);
                put(setup.late[class]);
            }
            Action::Lose => {}
            _ => put(PROMPT),
        }
    }

    /// Advances the time to the next choice or to the end.
    fn run(&mut self, setup: &Setup) {
        loop {
            if self.broken.is_some() || self.at_grid {
                break;
            }
            if !self.undecided.is_empty() {
                if self.budget.all > 0 && self.budget.frames > 0 {
                    break;
                }
                for flight in std::mem::take(&mut self.undecided) {
                    self.carry(setup, flight, Action::Pass);
                }
            }
            if !self.undecided_fences.is_empty() {
                if self.budget.all > 0 && self.budget.fences > 0 {
                    break;
                }
                for fence in std::mem::take(&mut self.undecided_fences) {
                    self.schedule_fence(setup, fence, Action::Fence);
                }
            }
            if !self.step(setup) {
                break;
            }
        }
        for machine in &mut self.machines {
            if machine.identity == 0 {
                Arc::make_mut(machine).identify();
            }
        }
    }

    /// Processes the next event. Returns false at the end.
    fn step(&mut self, setup: &Setup) -> bool {
        let flight =
            self.flights.iter().enumerate().min_by_key(|(_, flight)| {
                (flight.at, flight.to, flight.from, flight.frame.identity)
            });
        let flight = flight.map(|(index, flight)| (flight.at, index));
        let work = self
            .machines
            .iter()
            .filter_map(|machine| machine.service.work.map(|(_, _, at)| (at, machine.node)));
        let work = work.min();
        let wake = self.machines.iter().map(|machine| (machine.wake, machine.node)).min();
        let fence =
            self.fences.iter().enumerate().map(|(index, fence)| {
                (fence.cuts_at.unwrap_or(u64::MAX).min(fence.reports_at), index)
            });
        let fence = fence.min();
        let times = [flight, work, wake, fence].map(|next| next.map_or(u64::MAX, |n| n.0));
        let next = times.into_iter().fold(self.grid, u64::min);
        let nothing = next >= self.settled && self.budget == setup.faults && setup.faults.all > 0;
        if next >= self.end || nothing {
            self.now = self.end;
            self.over = true;
            return false;
        }
        self.now = next;
        if let Some((_, index)) = fence.filter(|fence| fence.0 == next) {
            self.advance_fence(setup, index);
            return true;
        }
        // Frames are delivered before timers expire.
        if let Some((_, index)) = flight.filter(|flight| flight.0 == next) {
            let flight = self.flights.swap_remove(index);
            let (from, to) = (flight.from, flight.to);
            let decoded = flight.frame.decoded.clone();
            self.log(Some(to), || format!("hears n{from} {}", FrameSummary(decoded.as_deref())));
            self.update_machine(setup, to, |machine, now, turn| {
                machine.arrive(now, setup, &flight.frame, turn);
            });
        } else if let Some((_, node)) = work.filter(|work| work.0 == next) {
            self.update_machine(setup, node, |machine, now, turn| {
                machine.work_ends(now, setup, turn)
            });
        } else if let Some((_, node)) = wake.filter(|wake| wake.0 == next) {
            self.update_machine(setup, node, |machine, now, turn| machine.tick(now, setup, turn));
        } else {
            self.at_grid = true;
            self.grid += setup.grid;
        }
        true
    }

    fn advance_fence(&mut self, setup: &Setup, index: usize) {
        let fence = self.fences[index];
        if fence.cuts_at == Some(self.now) {
            self.fences[index].cuts_at = None;
            self.log(None, || format!("the fence cuts the power of n{}", fence.target));
            self.update_machine(setup, fence.target, |machine, _, _| machine.power_off());
            return;
        }
        self.fences.remove(index);
        self.update_machine(setup, fence.by, |machine, now, turn| {
            machine.fenced(now, setup, &fence, turn)
        });
    }

    /// Applies `change` to a machine, queues its frames and fences, and checks the invariants.
    fn update_machine(
        &mut self,
        setup: &Setup,
        node: usize,
        change: impl FnOnce(&mut SimMachine, u64, &mut Turn),
    ) {
        let mut turn = Turn { tracing: self.trace.is_some(), ..Turn::default() };
        let machine = Arc::make_mut(&mut self.machines[node]);
        machine.identity = 0;
        change(machine, self.now, &mut turn);
        for text in std::mem::take(&mut turn.log_lines) {
            self.log(Some(node), || text);
        }
        for frame in turn.sent {
            for to in (0..setup.machines()).filter(|to| *to != node) {
                let deaf = self.machines[to].engine.is_none();
                if !deaf && self.cut & bit(setup.machines(), node, to) == 0 {
                    let frame = frame.clone();
                    self.undecided.push(Flight { at: self.now, from: node, to, frame });
                }
            }
        }
        let process = self.machines[node].process();
        for (target, request) in turn.fences {
            let (reports_at, outcome) = (0, Fenced::Failed);
            let target = target.index();
            let fence = PendingFence {
                by: node,
                process,
                target,
                request,
                cuts_at: None,
                reports_at,
                outcome,
            };
            self.undecided_fences.push(fence);
        }
        if self.broken.is_none() {
            self.broken = turn.broken.map(Into::into).or_else(|| self.check(setup));
        }
        if let Some(broken) = self.broken.clone() {
            self.log(None, || format!("VIOLATION: {broken}"));
        }
    }

    fn check(&self, setup: &Setup) -> Option<Arc<str>> {
        let now = self.now;
        let owners = self.machines.iter().filter(|machine| machine.in_use(setup, now));
        let owners: Vec<usize> = owners.map(|machine| machine.node).collect();
        if owners.len() > 1 {
            return Some(format!("{TWO_OWNERS}: {owners:?}").into());
        }
        if setup.rule == Rule::Majority {
            for voter in 0..setup.machines() {
                let counts = (0..setup.nodes).filter(|node| self.counts(setup, *node, voter));
                let counts: Vec<usize> = counts.collect();
                if counts.len() > 1 {
                    let text = format!("{TWO_HOLDERS}: n{voter}'s is counted by {counts:?}");
                    return Some(text.into());
                }
            }
        }
        for machine in &self.machines {
            let Some(core) = machine.core() else { continue };
            let seen = core.inspect(Setup::group());
            let owns = matches!(seen.phase, Phase::Starting | Phase::Running);
            let elsewhere = seen.grant.is_some_and(|(to, _)| to.index() != machine.node);
            if owns && (seen.claim.is_none() || elsewhere) {
                return Some(format!("n{} runs it without claim or vote", machine.node).into());
            }
        }
        None
    }

    /// Whether `node` counts the vote of `voter` for a claim of its own now.
    fn counts(&self, setup: &Setup, node: usize, voter: usize) -> bool {
        let machine = &self.machines[node];
        let Some(core) = machine.core() else { return false };
        let seen = core.inspect(Setup::group());
        if node == voter {
            return seen.claim.is_some() && seen.grant.is_some_and(|(to, _)| to.index() == node);
        }
        let until = seen.votes[setup.voter(voter).index()];
        seen.claim.is_some() && until.is_some_and(|until| machine.local(self.now) < until)
    }

    fn log(&mut self, node: Option<usize>, text: impl FnOnce() -> String) {
        let now = self.now;
        if let Some(trace) = &mut self.trace {
            let who = node.map_or("--".to_owned(), |node| format!("n{node}"));
            let (ms, us) = (now / 1_000, now % 1_000);
            trace.push(format!("{ms:>6}.{us:03} ms  {who}  {}", text()));
        }
    }

    fn describe(&self, setup: &Setup, action: Action) -> String {
        match action {
            Action::Pass => "arrives".to_owned(),
            Action::Late(class) => format!("is {} µs late", setup.late[class]),
            Action::Lose => "is lost".to_owned(),
            Action::Double(class) => {
                format!("arrives, and again {} µs later", setup.late[class])
            }
            Action::Wait => "nothing happens".to_owned(),
            Action::Kill(node) => format!("the daemon of n{node} is killed"),
            Action::Revive(node) => format!("the daemon of n{node} is started again"),
            Action::ReviveBlank(node) => {
                format!("the runtime directory of n{node} is lost, its daemon is started again")
            }
            Action::PowerOff(node) => format!("the power of n{node} is cut"),
            Action::PowerOn(node) => format!("the power of n{node} is back"),
            Action::Fill(node) => {
                format!("the runtime directory of n{node} cannot be written from now on")
            }
            Action::Empty(node) => format!("the runtime directory of n{node} can be written again"),
            Action::Unplug(node) => format!("the clients' network is unplugged from n{node}"),
            Action::Plug(node) => format!("the clients' network is plugged into n{node} again"),
            Action::Freeze(node) => format!("n{node} stands still"),
            Action::Thaw(node) => format!("n{node} goes on"),
            Action::Cut(mask) => {
                let all = setup.machines();
                let pairs = (0..all).flat_map(|from| (0..all).map(move |to| (from, to)));
                let cut = pairs.filter(|(from, to)| mask & bit(all, *from, *to) != 0);
                let cut: Vec<String> = cut.map(|(from, to)| format!("n{from}→n{to}")).collect();
                format!("cables are cut: {}", cut.join(" "))
            }
            Action::Repair => "all cables are mended".to_owned(),
            Action::HandOver(node) => format!("the operator tells n{node} to hand over"),
            Action::Shutdown(node) => format!("the operator shuts n{node}'s daemon down"),
            Action::FenceByHand(node) => format!("the operator tells n{node} to fence the other"),
            Action::ConfirmDead(node) => {
                format!("the operator tells n{node} that the other one is off")
            }
            Action::Fence => "it works".to_owned(),
            Action::FenceLate => format!("it takes {SLOW} µs"),
            Action::ReportLate => format!("it works, and is told {SLOW} µs later"),
            Action::Fail => "it fails".to_owned(),
            Action::FenceUnconfirmed => "it works, but is said to have failed".to_owned(),
        }
    }
}

/// The message prefixes by which the model tells violations apart.
pub(crate) const TWO_OWNERS: &str = "in use on more than one node";
pub(crate) const TWO_HOLDERS: &str = "a vote has more than one holder";

fn bit(nodes: usize, from: usize, to: usize) -> u16 {
    1 << (from * nodes + to)
}

/// All cuts of one pair, or of one machine from the rest, in one or both directions.
fn cuts(nodes: usize) -> Vec<u16> {
    let mut all = Vec::new();
    for one in 0..nodes {
        let others = || (0..nodes).filter(|other| *other != one);
        for other in others() {
            all.push(bit(nodes, one, other));
            all.push(bit(nodes, one, other) | bit(nodes, other, one));
        }
        let out = others().fold(0, |mask, other| mask | bit(nodes, one, other));
        let back = others().fold(0, |mask, other| mask | bit(nodes, other, one));
        all.extend([out, back, out | back]);
    }
    all.sort_unstable();
    all.dedup();
    all
}

impl Hash for World {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let World {
            now,
            machines,
            flights,
            undecided,
            fences,
            undecided_fences,
            cut,
            budget,
            grid,
            at_grid,
            end,
            settled: _,
            over,
            broken: _,
            trace: _,
        } = self;
        for fence in fences.iter().chain(undecided_fences) {
            // The request id is redundant, because only one request is pending.
            let PendingFence { by, process, target, request: _, cuts_at, reports_at, outcome } =
                fence;
            (by, process, target, cuts_at, reports_at, *outcome == Fenced::Failed).hash(hasher);
        }
        (fences.len(), undecided_fences.len()).hash(hasher);
        (now, cut, budget, grid, at_grid, end, over).hash(hasher);
        machines.iter().for_each(|machine| machine.identity.hash(hasher));
        let key = |flight: &Flight| (flight.at, flight.to, flight.from, flight.frame.identity);
        let mut under_way: Vec<_> = flights.iter().map(key).collect();
        under_way.sort_unstable();
        under_way.hash(hasher);
        undecided.iter().for_each(|flight| key(flight).hash(hasher));
        self.broken.is_some().hash(hasher);
    }
}

impl PartialEq for World {
    fn eq(&self, other: &World) -> bool {
        let ids = |world: &World| -> Vec<u64> {
            world.machines.iter().map(|machine| machine.identity).collect()
        };
        self.now == other.now
            && self.budget == other.budget
            && self.cut == other.cut
            && self.at_grid == other.at_grid
            && self.flights.len() == other.flights.len()
            && self.undecided.len() == other.undecided.len()
            && ids(self) == ids(other)
    }
}

impl fmt::Debug for World {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "world at {} µs", self.now)
    }
}

/// A summary of a frame for the trace.
struct FrameSummary<'a>(Option<&'a (latido_core::wire::Header, latido_core::wire::Body)>);

impl fmt::Display for FrameSummary<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some((header, body)) = self.0 else { return Ok(()) };
        write!(f, "(incarnation {}, {} µs", header.incarnation.0, header.sequence)?;
        if let Some(part) = body.groups.first() {
            write!(f, ", {:?}", part.phase)?;
            if let Some(claim) = part.claim {
                let number = header.sequence - claim.behind;
                write!(f, ", claim {number} term {}", part.term.count)?;
            }
        }
        if let Some((node, incarnation, sequence)) = body.grant(Setup::group()) {
            write!(f, ", grants n{}/{} at {sequence}", node.index(), incarnation.0)?;
        }
        if body.flags.goodbye() {
            write!(f, ", goodbye")?;
        }
        write!(f, ")")
    }
}
