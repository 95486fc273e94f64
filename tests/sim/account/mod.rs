//! The swarm for what users are told. Each node runs the real history and notifier. A client
//! records who answers, a phone what arrives, and `judge` compares the two.
mod client;
mod episodes;
mod judge;
mod node;
mod phone;

pub(crate) use client::SimClient;
pub use episodes::EpisodePace;

use crate::fault::Fault;
use crate::machine::PendingInput;
use crate::random::Random;
use crate::setup::Setup;
use crate::swarm::{self, Summary};
use crate::world::{Violation, World};
use episodes::{Episode, Mishap};
use latido_api::Names;
use latido_core::Rule;
use latido_core::id::NodeSet;
use latido_core::io::Phase;
use latido_core::observations::Observation;
use node::SimReporter;
use phone::SimPhone;

const SECOND: u64 = 1_000_000;
/// How often the companions run, in µs.
const STEP: u64 = 200_000;
/// The link that is also the clients' network. A second one is a direct cable.
const LAN: usize = 0;

/// The settings for `seed`: a pair with one or two links, a pair with a witness, or three nodes.
pub fn setup(seed: u64) -> Setup {
    let mut random = Random::new(seed ^ 0x0acc);
    let (nodes, witnesses, links) = [(2, 0, 1), (2, 0, 2), (2, 1, 1), (3, 0, 1)][random.index(4)];
    Setup {
        seed,
        nodes,
        witnesses,
        links,
        rule: if nodes + witnesses > 2 { Rule::Majority } else { Rule::AssumeDead },
        groups: 1 + random.index(2),
        interval: STEP,
        warn: SECOND / 2,
        dead: SECOND,
        initial_dead: 10 * SECOND,
        failback: random.chance(500_000),
        failback_delay: 5 * SECOND,
        stop_budget: SECOND,
        failure_timeout: 30 * SECOND,
        health: NodeSet::first(nodes),
        drift: vec![0; nodes + witnesses],
        ..Setup::default()
    }
}

/// Runs the simulation for one seed.
///
/// # Errors
/// The first [`Violation`]. A panic counts as one.
pub fn run(seed: u64, pace: EpisodePace) -> Result<Summary, Violation> {
    swarm::run_with(setup(seed), |world| AccountSite::new(world, seed).play(pace))
}

/// A cluster with its reporters, and the truth that they are judged by.
struct AccountSite<'a> {
    world: &'a mut World,
    random: Random,
    names: Names,
    reporters: Vec<SimReporter>,
    phone: SimPhone,
    episodes: Vec<Episode>,
    /// For each step: the nodes that do not run, and those that have no LAN, as bits.
    presence: Vec<(u8, u8)>,
}

impl<'a> AccountSite<'a> {
    fn new(world: &'a mut World, seed: u64) -> AccountSite<'a> {
        let mut random = Random::new(seed ^ 0x000a_cc07);
        let Setup { nodes, witnesses, links, groups, .. } = world.setup;
        let named = |prefix, count| Vec::from_iter((0..count).map(|it| format!("{prefix}{it}")));
        let names = Names {
            cluster: "sim".into(),
            nodes: named("n", nodes),
            witnesses: named("w", witnesses),
            links: named("l", links),
            groups: named("g", groups),
            resources: vec![vec!["service".into()]; groups],
        };
        for (node, group) in (0..nodes).flat_map(|node| (0..groups).map(move |it| (node, it))) {
            let service = world.service(node, group);
            service.start_takes = random.between(10_000, 800_000);
            service.stop_takes = random.between(10_000, 500_000);
            service.limit = SECOND;
        }
        world.trace.quiet = true;
        world.client = Some(SimClient::new(groups));
        let reporters = (0..nodes).map(|node| SimReporter::new(node, nodes, &mut random)).collect();
        let (phone, episodes, presence) = Default::default();
        AccountSite { world, random, names, reporters, phone, episodes, presence }
    }

    fn play(mut self, pace: EpisodePace) -> Result<(), Violation> {
        (0..self.world.setup.machines()).for_each(|it| self.world.apply(Fault::PowerOn(it)));
        self.episodes = episodes::draw(&self.world.setup, pace, &mut self.random);
        let repaired = self.episodes.iter().map(|it| it.until).max().unwrap_or(0);
        // Rate limits delay a notification by up to ten minutes.
        while self.world.now < repaired + 150 * SECOND
            || self.world.now < repaired + 1500 * SECOND
                && self.reporters.iter().any(SimReporter::has_pending)
        {
            self.step()?;
        }
        self.judge().map_err(|what| Violation { what, trace: self.story() })
    }

    fn step(&mut self) -> Result<(), Violation> {
        let now = self.world.now;
        for episode in &self.episodes {
            let active = || self.episodes.iter().filter(|it| it.is_active(now));
            if [episode.from, episode.until].contains(&now) {
                episode.mishap.enact(self.world, episode.from == now, active());
            }
        }
        if now.is_multiple_of(SECOND) {
            self.check_from_outside();
            // A shutdown may outlast its episode, if the machine was suspended.
            for node in 0..self.reporters.len() {
                let machine = &self.world.machines[node];
                if machine.runs() && machine.exited && !self.is_in(Mishap::Shutdown(node)) {
                    self.world.apply(Fault::Revive(node));
                }
            }
        }
        self.world.run_until(now + STEP)?;
        let bits = |has: &dyn Fn(usize) -> bool| {
            (0..self.reporters.len()).filter(|it| has(*it)).fold(0, |all, it| all | 1 << it)
        };
        let machines = &self.world.machines;
        let is_down = |node: usize| !machines[node].runs() || machines[node].engine.is_none();
        self.presence.push((bits(&is_down), bits(&|node| !machines[node].carrier[LAN])));
        (0..self.reporters.len()).for_each(|node| self.run_reporter(node));
        Ok(())
    }

    /// The standbys' checks of the floating addresses. They notice only a firewall.
    fn check_from_outside(&mut self) {
        for node in 0..self.reporters.len() {
            let is_sound =
                self.world.machines[node].runs() && self.world.machines[node].carrier[LAN];
            let Some(status) = self.world.status(node).filter(|_| is_sound) else { continue };
            for (group, known) in status.groups.iter().enumerate().take(self.world.setup.groups) {
                let owner =
                    known.owner.filter(|it| *it != status.me && known.phase == Phase::Running);
                let fails = owner.is_some_and(|it| self.is_in(Mishap::Firewall(it.index())));
                for (what, holds) in [
                    (Observation::FailsFromOutside, fails),
                    (Observation::PassesFromOutside, owner.is_some() && !fails),
                ] {
                    let input = PendingInput::Observed { group: Setup::group(group), what, holds };
                    if self.reporters[node].observe(group, what, holds, known.term) {
                        self.world.enqueue(node, input);
                    }
                }
            }
        }
    }

    fn is_in(&self, mishap: Mishap) -> bool {
        self.episodes.iter().any(|it| it.mishap == mishap && it.is_active(self.world.now))
    }

    /// Whether a node was running and on the LAN in every step of the last `span` µs before `at`.
    fn is_online(&self, node: usize, at: u64, span: u64) -> bool {
        let mut steps = self.steps(at.saturating_sub(span), at);
        steps.all(|(down, unplugged)| (down | unplugged) >> node & 1 == 0)
    }

    /// Like [`Self::is_online`], for the LAN or the direct cable between two nodes.
    fn have_a_path(&self, nodes: [usize; 2], at: u64, span: u64) -> bool {
        let from = at.saturating_sub(span);
        let is_cut =
            |it: &Episode| it.mishap == Mishap::CutCable && it.from <= at && from < it.until;
        let has_cable = self.world.setup.links > 1 && !self.episodes.iter().any(is_cut);
        nodes.iter().all(|node| self.is_online(*node, at, span))
            || has_cable && self.steps(from, at).all(|(down, _)| down == 0)
    }

    /// The presence in the steps that end between two times.
    fn steps(&self, from: u64, to: u64) -> impl Iterator<Item = (u8, u8)> {
        let index = |at: u64| usize::try_from(at / STEP).unwrap_or(usize::MAX);
        self.presence.iter().take(index(to)).skip(index(from).saturating_sub(1)).copied()
    }
}
