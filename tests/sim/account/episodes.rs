//! The things that happen to a small site, each with a beginning and an end.
use super::{LAN, SECOND, STEP};
use crate::fault::Fault;
use crate::machine::ScriptBehaviour;
use crate::random::Random;
use crate::setup::Setup;
use crate::world::World;
use latido_core::id::GroupSet;
use latido_core::io::Command;

/// The time from a carrier until a machine has its own address, in µs.
const ADDRESS_DELAY: u64 = 3 * STEP - 1;

/// A fault or an order. The number is a node; services and orders concern the first group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mishap {
    PowerCut(usize),
    Blackout,
    Unplugged(usize),
    SwitchOff,
    ClosedLid(usize),
    FailingCheck(usize),
    FailingEverywhere,
    FailingStart(usize),
    Firewall(usize),
    /// The direct cable is cut.
    CutCable,
    /// A link loses packets, which an engine notices only after a while.
    PacketLoss(usize),
    Switchover(usize),
    Reload(usize),
    Shutdown(usize),
    StoppedByHand(usize),
}

/// A mishap, between two true times.
#[derive(Clone, Copy, Debug)]
pub(super) struct Episode {
    pub(super) mishap: Mishap,
    pub(super) from: u64,
    pub(super) until: u64,
}

impl Episode {
    pub(super) fn is_active(&self, now: u64) -> bool {
        (self.from..self.until).contains(&now)
    }
}

/// How the episodes of a run are spread over time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EpisodePace {
    /// They follow each other closely or after a pause, and some overlap.
    Mixed,
    /// They are short, and each begins before the nodes have recovered from the last.
    Burst,
}

/// A few episodes.
pub(super) fn draw(setup: &Setup, pace: EpisodePace, random: &mut Random) -> Vec<Episode> {
    let is_burst = pace == EpisodePace::Burst;
    let (mut all, mut calm) = (Vec::<Episode>::new(), if is_burst { 0 } else { 40 * SECOND });
    let time = |random: &mut Random, least: u64, most: u64| {
        random.between(least * SECOND, most * SECOND) / STEP * STEP
    };
    for _ in 0..random.between(2, if is_burst { 4 } else { 6 }) {
        let mishap = Mishap::draw(setup, random);
        // Nobody can notice a firewall while the standby has a fault of its own.
        let is_hidden = |it: Mishap| matches!(it, Mishap::Firewall(_));
        let last = all.last().filter(|it| !is_hidden(mishap) && !is_hidden(it.mishap));
        let from = match (last, random.below(4)) {
            (None, _) if is_burst && all.is_empty() => time(random, 20, 40),
            (Some(_), 0) if is_burst => calm + time(random, 1, 6),
            (Some(last), choice) if choice == 0 || is_burst => {
                random.between(last.from + STEP, last.until + STEP) / STEP * STEP
            }
            (Some(_), 1 | 2) => calm + time(random, 1, 25),
            _ => calm + time(random, 70, 100),
        };
        let is_just_repaired = |it: &Episode| (it.until..=it.until + ADDRESS_DELAY).contains(&from);
        let from = from + if all.iter().any(is_just_repaired) { SECOND } else { 0 };
        let (least, most) = [(2, 8), (8, 40), (100, 140)][random.index(3 - usize::from(is_burst))];
        let until = from + time(random, least, most);
        calm = calm.max(until);
        all.push(Episode { mishap, from, until });
    }
    all
}

impl Mishap {
    fn draw(setup: &Setup, random: &mut Random) -> Mishap {
        let node = random.index(setup.nodes);
        match random.below(18) {
            0 => Mishap::Blackout,
            1 | 2 => Mishap::Unplugged(node),
            3 => Mishap::SwitchOff,
            4 => Mishap::ClosedLid(node),
            5 => Mishap::FailingCheck(node),
            6 => Mishap::FailingEverywhere,
            7 => Mishap::FailingStart(node),
            8 => Mishap::Firewall(node),
            9 if setup.links > 1 => Mishap::CutCable,
            10 => Mishap::PacketLoss(node),
            11 => Mishap::Switchover(node),
            12 | 13 => Mishap::Reload(node),
            14 => Mishap::Shutdown(node),
            15 => Mishap::StoppedByHand(node),
            _ => Mishap::PowerCut(node),
        }
    }

    /// Whether it is a fault, rather than something that a person has ordered.
    pub(super) fn is_fault(self) -> bool {
        use Mishap::{Reload, Shutdown, StoppedByHand, Switchover};
        !matches!(self, Switchover(_) | Reload(_) | Shutdown(_) | StoppedByHand(_))
    }

    /// Begins or ends it. What one of the `active` episodes has broken too is not repaired.
    pub(super) fn enact<'a>(
        self,
        world: &mut World,
        begins: bool,
        active: impl Iterator<Item = &'a Episode>,
    ) {
        let kept: Vec<Fault> = active.flat_map(|it| it.mishap.faults(&world.setup, true)).collect();
        let faults = self.faults(&world.setup, true).into_iter();
        for (fault, repair) in faults.zip(self.faults(&world.setup, false)) {
            match (begins, repair) {
                // A suspended machine starts no engine.
                (true, Fault::Configure(node, _)) | (false, Fault::Revive(node))
                    if !world.machines[node].runs() => {}
                (true, _) => world.apply(fault),
                _ if fault == repair || kept.contains(&fault) => {}
                // The node that took the order may be off by now.
                (_, Fault::Command(_, order)) => {
                    let is_up = |it: &usize| {
                        let machine = &world.machines[*it];
                        machine.runs() && machine.carrier[LAN] && world.status(*it).is_some()
                    };
                    let node = (0..world.setup.nodes).find(is_up).unwrap_or(0);
                    world.apply(Fault::Command(node, order));
                }
                // A machine gets its own address back before it counts as connected.
                (_, Fault::Able(..)) => world.plan(world.now + ADDRESS_DELAY, repair),
                _ => world.apply(repair),
            }
        }
        if let (Mishap::Firewall(node), Some(client)) = (self, &mut world.client) {
            client.blocked_by = u8::from(begins) << node;
        }
    }

    /// Its faults, or their repairs in the same order. A fault without a repair stands for itself.
    fn faults(self, setup: &Setup, on: bool) -> Vec<Fault> {
        let either = |fault, repair| if on { fault } else { repair };
        let power = |node| either(Fault::PowerOff(node), Fault::PowerOn(node));
        let unplug = |node| {
            let groups = 0..if node < setup.nodes { setup.groups } else { 0 };
            [Fault::Carrier(node, LAN, !on)]
                .into_iter()
                .chain(groups.map(move |it| Fault::Able(node, it, !on)))
        };
        let first = GroupSet::EMPTY.with(Setup::group(0));
        match self {
            Mishap::PowerCut(node) => vec![power(node)],
            Mishap::Blackout => (0..setup.machines()).map(power).collect(),
            Mishap::Unplugged(node) => unplug(node).collect(),
            Mishap::SwitchOff => (0..setup.machines()).flat_map(unplug).collect(),
            Mishap::ClosedLid(node) => {
                vec![either(Fault::Suspend(node, false), Fault::Resume(node))]
            }
            Mishap::FailingCheck(node) => vec![Fault::Mute(node, 0, on)],
            Mishap::FailingEverywhere => {
                (0..setup.nodes).map(|it| Fault::Mute(it, 0, on)).collect()
            }
            Mishap::FailingStart(node) => {
                let behaviour = if on { ScriptBehaviour::Fails } else { ScriptBehaviour::Works };
                vec![Fault::Starts(node, 0, behaviour)]
            }
            Mishap::CutCable => {
                [(0, 1), (1, 0)].map(|(from, to)| Fault::Cut { link: 1, from, to, cut: on }).into()
            }
            Mishap::Firewall(_) | Mishap::PacketLoss(_) => Vec::new(),
            Mishap::Switchover(node) => vec![Fault::Command(node, Command::HandOver(first))],
            Mishap::Reload(node) => vec![Fault::Configure(node, 0)],
            Mishap::Shutdown(node) => {
                vec![either(Fault::Command(node, Command::Shutdown), Fault::Revive(node))]
            }
            Mishap::StoppedByHand(node) => {
                let order = if on { Command::KeepStopped(first) } else { Command::Start(first) };
                vec![Fault::Command(node, order)]
            }
        }
    }
}
