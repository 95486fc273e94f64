//! The fixtures and queries that the scenarios share. Times are in µs.
use latido_core::Rule;
use latido_core::id::{GroupSet, NodeId, NodeSet, Term};
use latido_core::io::{Command, Event, Reason, Reply, StopReason};
use latido_sim::{Fault, Setup, World};

pub(crate) const MS: u64 = 1_000;
pub(crate) const SECOND: u64 = 1_000_000;

pub(crate) fn node(index: usize) -> NodeId {
    NodeId::new(index).unwrap()
}

pub(crate) fn groups(indices: &[usize]) -> GroupSet {
    indices.iter().fold(GroupSet::EMPTY, |set, index| set.with(Setup::group(*index)))
}

/// Runs for `span`, and panics with the trace if an invariant is violated.
pub(crate) fn run(world: &mut World, span: u64) {
    if let Err(violation) = world.run_until(world.now + span) {
        panic!("{violation}");
    }
}

/// A pair one second after boot, in which node 0 owns group 0.
pub(crate) fn pair(setup: Setup) -> World {
    let mut world = World::new(setup);
    world.apply(Fault::PowerOn(0));
    world.apply(Fault::PowerOn(1));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
    world
}

/// The settings of a pair, or of more nodes under `majority`, with health reporting.
pub(crate) fn with_health(nodes: usize) -> Setup {
    let rule = if nodes == 2 { Rule::AssumeDead } else { Rule::Majority };
    Setup { nodes, rule, health: NodeSet::first(nodes), drift: Vec::new(), ..Setup::default() }
}

/// A cluster five seconds after boot, in which node 0 owns group 0.
pub(crate) fn all_on(setup: Setup) -> World {
    let mut world = World::new(setup);
    for node in 0..world.setup.nodes {
        world.apply(Fault::PowerOn(node));
    }
    run(&mut world, 5 * SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
    world
}

/// The time of the first matching event of `node` since `since`.
pub(crate) fn event_time(
    world: &World,
    node: usize,
    since: u64,
    fits: impl Fn(&Event) -> bool,
) -> Option<u64> {
    let mut events = world.events(node).iter();
    events.find(|(at, event)| *at >= since && fits(event)).map(|(at, _)| *at)
}

/// Like [`event_time`], but panics if there is no such event.
pub(crate) fn when(world: &World, node: usize, since: u64, fits: impl Fn(&Event) -> bool) -> u64 {
    event_time(world, node, since, fits)
        .unwrap_or_else(|| panic!("no such event on n{node}\n{}", world.story()))
}

pub(crate) fn starting(event: &Event) -> bool {
    matches!(event, Event::Starting(..))
}

pub(crate) fn stopping(reason: StopReason) -> impl Fn(&Event) -> bool {
    move |event| matches!(event, Event::Stopping(_, why) if *why == reason)
}

pub(crate) fn claims(reason: Reason) -> impl Fn(&Event) -> bool {
    move |event| matches!(event, Event::Claim(_, _, why) if *why == reason)
}

/// The term under which `node` last started group 0, or adopted it.
pub(crate) fn term(world: &World, node: usize) -> Term {
    let term = |event: &Event| match event {
        Event::Running(_, term) | Event::Adopted(_, term) => Some(*term),
        _ => None,
    };
    world.events(node).iter().rev().find_map(|(_, event)| term(event)).expect("it owned once")
}

/// Sends a command, and waits a millisecond for the reply.
pub(crate) fn ask(world: &mut World, node: usize, command: Command) -> Reply {
    let id = world.command_sent(node, command);
    run(world, MS);
    world.reply(node, id).expect("an answer at once")
}

/// Cuts or repairs every link in one direction.
pub(crate) fn cut(world: &mut World, from: usize, to: usize, cut: bool) {
    for link in 0..world.setup.links {
        world.apply(Fault::Cut { link, from, to, cut });
    }
}
