//! Cuts of single cables, of pairs of cables and around each voter. Both clients send a request
//! every 2 ms.
use super::scene::{CLIENTS, Cluster, Third, Timing, WITNESS, wire, wires};
use super::strikes::revive;
use super::{long, signal};
use crate::world::safety::Overlap;
use crate::world::{NODES, VIRTUAL, ms};
use latido_lab::trunk::{CableDirection, SwitchCable};
use rustix::process::Signal;
use std::time::{Duration, Instant};

const TIMING: Timing = Timing { interval: ms(10), dead: ms(30), stop: ms(10) };

/// The switches of the LAN from west to east, each with the voter on it.
const LAN: [(&str, &str); 3] = [("west", "pi"), ("middle", WITNESS), ("east", "laptop")];

/// Whether frames pass both ways between a switch of the LAN and a node.
fn reaches(from: &str, node: &str, cut: &[SwitchCable]) -> bool {
    let place = |name: &str| {
        let found = LAN.iter().position(|(switch, voter)| name == *switch || name == *voter);
        found.expect("on the LAN")
    };
    let (one, two) = (place(from), place(node));
    let trunks = LAN[one.min(two)..=one.max(two)].windows(2);
    let mut path: Vec<SwitchCable> = trunks.map(|pair| wire(pair[0].0, pair[1].0)).collect();
    path.push(wire(node, LAN[two].0));
    path.iter().all(|wire| !cut.contains(wire))
}

/// The clients that can reach `node`.
fn clients_of(node: &str, cut: &[SwitchCable]) -> Vec<&'static str> {
    CLIENTS.into_iter().filter(|client| reaches(client, node, cut)).collect()
}

/// The cables to cut to isolate a voter. With `near` it is alone; otherwise it keeps its switch and
/// the client on it.
fn around(voter: &str, near: bool) -> Vec<SwitchCable> {
    let switch = LAN.iter().find(|(_, name)| *name == voter).expect("on the LAN").0;
    let between = [("pi", "laptop"), ("pi", WITNESS), ("laptop", WITNESS)];
    let cables = between.into_iter().filter(|(one, two)| [*one, *two].contains(&voter));
    let mut all: Vec<SwitchCable> = cables.map(|(one, two)| wire(one, two)).collect();
    let trunks = [("west", "middle"), ("middle", "east")];
    if near {
        all.push(wire(voter, switch));
    } else {
        let ours = trunks.into_iter().filter(|(one, two)| [*one, *two].contains(&switch));
        all.extend(ours.map(|(one, two)| wire(one, two)));
    }
    all
}

fn name(cut: &[SwitchCable]) -> String {
    let names = cut.iter().map(|wire| match wire {
        SwitchCable::Port { machine, network } => format!("{machine} at {network}"),
        SwitchCable::Trunk(name) => name.clone(),
    });
    names.collect::<Vec<_>>().join(" and ")
}

/// Long enough for every effect of a cut to show.
fn hold(trio: &Cluster) -> Duration {
    trio.bound * 2 + trio.setup.timing.dead
}

/// Waits until the owner answers the clients on its side of the cut.
fn serves(trio: &Cluster, cut: &[SwitchCable]) {
    let since = Instant::now();
    trio.wait("whoever reaches the owner to be answered by it", || {
        let owner = trio.owner();
        let answered = |client: &str| {
            let last = trio.client_named(client).last_answer();
            last.is_some_and(|(server, at)| server == owner && at > since)
        };
        clients_of(owner, cut).into_iter().all(answered).then_some(())
    });
}

/// Cuts cables for a while, restores them, and waits for recovery. With at most two cut, every
/// voter still reaches a majority, so the clients on the owner's side are served throughout.
fn cut_and_restore(trio: &Cluster, cut: &[SwitchCable], what: &str) {
    let from = Instant::now();
    trio.set_cut(cut, true);
    let done = Instant::now();
    std::thread::sleep(hold(trio));
    serves(trio, cut);
    let mended = Instant::now();
    trio.set_cut(cut, false);
    let owner = trio.settle();
    let to = Instant::now();
    trio.assert_single_owner_in(what, from, to);
    // No answer crosses the cut.
    for client in CLIENTS {
        let across = trio
            .client_named(client)
            .answers(done, mended)
            .into_iter()
            .find(|answer| answer.asked > done && !reaches(client, &answer.server, cut));
        assert_eq!(across, None, "{what}: {client} was answered across it");
    }
    // A stall of the host may have moved the group. Even then, a client that reaches both nodes
    // waits no longer than the bound.
    for client in CLIENTS
        .iter()
        .filter(|client| NODES.iter().all(|node| clients_of(node, cut).contains(client)))
    {
        let missed = trio.client_named(client).missed(done, mended);
        let allowed = trio.bound + missed.own_pause * 2 + ms(20);
        assert!(missed.silence <= allowed, "{what}: {client} {missed:?}, bound {:?}", trio.bound);
    }
    println!("{what}: {owner} serves; mended in {:.0?}", to - mended);
}

#[test]
fn cutting_any_one_or_two_cables_leaves_one_owner() {
    let trio = Cluster::running(Third::Witness, TIMING, ms(2));
    let all = wires();
    for (index, one) in all.iter().enumerate() {
        cut_and_restore(&trio, std::slice::from_ref(one), &name(std::slice::from_ref(one)));
        for two in &all[index + 1..] {
            let cut = [one.clone(), two.clone()];
            cut_and_restore(&trio, &cut, &name(&cut));
        }
    }
}

/// The directions in which a voter is cut off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Isolation {
    /// The node can neither send nor receive.
    Whole,
    /// It can send, but not receive.
    Deaf,
    /// It can receive, but not send.
    Mute,
}

impl Isolation {
    /// The directions to cut. `first` is true if the voter or its switch is the cable's first end.
    fn ways(self, first: bool) -> Vec<CableDirection> {
        match self {
            Isolation::Whole => CableDirection::BOTH.to_vec(),
            Isolation::Deaf if first => vec![CableDirection::Back],
            Isolation::Mute if !first => vec![CableDirection::Back],
            Isolation::Deaf | Isolation::Mute => vec![CableDirection::There],
        }
    }
}

/// Isolates or reconnects a voter. A cable's name lists its first end first.
fn set_isolated(trio: &Cluster, voter: &str, near: bool, isolation: Isolation, cut: bool) {
    let switch = LAN.iter().find(|(_, name)| *name == voter).expect("on the LAN").0;
    for wire in around(voter, near) {
        let first = match &wire {
            SwitchCable::Port { machine, .. } => machine == voter,
            SwitchCable::Trunk(name) => name.starts_with(switch),
        };
        for way in isolation.ways(first) {
            trio.lab.set_cut(&wire, way, cut).unwrap();
        }
    }
}

/// Isolates a voter. The group must move within the bound if that was the owner, and otherwise
/// stay.
fn isolate(trio: &Cluster, voter: &'static str, near: bool, isolation: Isolation) {
    let owner = trio.owner();
    let side = if near { "alone" } else { "with its client" };
    let what = format!("{voter}, {owner} being the owner, isolated {side}: {isolation:?}");
    let cut = around(voter, near);
    let from = Instant::now();
    set_isolated(trio, voter, near, isolation, true);
    let done = Instant::now();
    let expected = if voter == owner { Cluster::peer_of(owner) } else { owner };
    // A one-way cut also blocks the clients' requests or answers.
    let served = trio.first_answer(expected, done);
    std::thread::sleep(hold(trio));
    serves(trio, &cut);
    trio.assert_within_bound(&format!("{what}: served"), done, served);
    let mended = Instant::now();
    set_isolated(trio, voter, near, isolation, false);
    trio.settle();
    let to = Instant::now();
    trio.assert_single_owner_in(&what, from, to);
    println!("{what}: served after {:.1?}; mended in {:.0?}", served - done, to - mended);
}

#[test]
fn an_isolated_voter_never_answers_beside_the_majority() {
    let trio = Cluster::running(Third::Witness, TIMING, ms(2));
    for _ in 0..if long() { 4 } else { 1 } {
        for near in [true, false] {
            for isolation in [Isolation::Whole, Isolation::Deaf, Isolation::Mute] {
                // The owner, the new owner, the standby, and the third voter.
                isolate(&trio, trio.owner(), near, isolation);
                isolate(&trio, trio.owner(), near, isolation);
                isolate(&trio, Cluster::peer_of(trio.owner()), near, isolation);
                isolate(&trio, WITNESS, near, isolation);
            }
        }
    }
}

/// Signals the owner's daemons while cutting it off together with a client. Without the lease gate
/// it keeps answering that client, which the test must detect.
fn signal_and_isolate(trio: &Cluster, signal: Signal, gated: bool) {
    let owner = trio.settle();
    let other = Cluster::peer_of(owner);
    let what = format!("SIG{signal:?} of {owner}, isolated with its client");
    trio.safety.set(if gated { Overlap::Silent } else { Overlap::Allowed });
    let from = Instant::now();
    let struck = trio.signal_daemons(owner, signal);
    set_isolated(trio, owner, false, Isolation::Whole, true);
    if !gated {
        trio.detach_gate(owner);
    }
    let served = trio.first_answer(other, struck);
    if gated {
        trio.assert_within_bound(&format!("{what}: served"), struck, served);
    }
    std::thread::sleep(hold(trio));
    let to = Instant::now();
    match trio.judge(from, to) {
        Ok(()) => assert!(gated, "{what}: two owners were not found"),
        Err(why) => assert!(!gated, "{what}: {why}"),
    }
    revive(trio, owner, signal);
    trio.wait("the struck node to let go", || (trio.holders() == [other]).then_some(()));
    set_isolated(trio, owner, false, Isolation::Whole, false);
    trio.settle();
    if gated {
        trio.assert_single_owner_in(&what, from, Instant::now());
    }
    println!("{what}: served after {:.1?}, gate {gated}", served - struck);
}

#[test]
fn a_stopped_or_killed_owner_isolated_with_its_client_is_silent() {
    let trio = Cluster::running(Third::Witness, TIMING, ms(2));
    for run in 0..if long() { 40 } else { 8 } {
        std::thread::sleep(ms(run * 3 % 10));
        signal_and_isolate(&trio, signal(run), true);
    }
    signal_and_isolate(&trio, Signal::STOP, false);
}

#[test]
fn three_isolated_voters_serve_nothing_until_two_reconnect() {
    let trio = Cluster::running(Third::Witness, TIMING, ms(2));
    let all = wires();
    let (owner, from) = (trio.owner(), Instant::now());
    trio.set_cut(&all, true);
    let silent = || {
        let answers =
            |client: &&str| trio.client_named(client).last_answer().expect("answered before");
        let last = CLIENTS.iter().map(answers).map(|(_, at)| at).max();
        last.filter(|at| at.elapsed() > hold(&trio))
    };
    trio.wait("silence", silent);
    trio.wait("nobody to have the address", || trio.holders().is_empty().then_some(()));
    let other = Cluster::peer_of(owner);
    // Reconnect the standby and the third voter, over the LAN only.
    let switch = LAN.iter().find(|(_, name)| *name == other).expect("on the LAN").0;
    let trunks = [wire("west", "middle"), wire("middle", "east")];
    let ports = [wire(WITNESS, "middle"), wire(other, switch)];
    trio.set_cut(&[trunks, ports].concat(), false);
    for client in CLIENTS {
        trio.scene.answered_by(trio.client_named(client), other);
    }
    trio.set_cut(&all, false);
    trio.settle();
    trio.assert_single_owner_in("all cables", from, Instant::now());
}

/// A client that was cut off while the group moved must find the new owner once its cable is
/// restored, although no node was ever silent.
fn check_redirect(trio: &Cluster, cut: impl Fn(&Cluster, bool), what: &str) {
    let from = Instant::now();
    trio.move_to("pi");
    cut(trio, true);
    if trio.owner() == "pi" {
        trio.latido_ok("laptop", &["takeover"]);
    }
    trio.scene.answered_by(trio.client_named("east"), "laptop");
    // Wait for the new owner's last announcement, 5 s after the takeover.
    let begun = trio.lab.ownership().of(VIRTUAL).last().unwrap().from;
    while begun.elapsed() < ms(5500) {
        std::thread::sleep(ms(10));
    }
    let mended = Instant::now();
    cut(trio, false);
    trio.scene.answered_by(trio.client_named("west"), "laptop");
    // Without an announcement, the client's stale ARP entry would last at least five seconds.
    assert!(mended.elapsed() < ms(3000), "{what}: led back after {:?}", mended.elapsed());
    trio.settle();
    trio.assert_single_owner_in(what, from, Instant::now());
    println!("{what}: led back after {:.1?}", mended.elapsed());
}

#[test]
fn clients_behind_a_restored_cable_are_redirected_to_the_new_owner() {
    // Longer times, so that no stall moves the group during the wait.
    let timing = Timing { interval: ms(50), dead: ms(500), ..TIMING };
    let trio = Cluster::running(Third::Node, timing, ms(2));
    let trunk = |trio: &Cluster, cut| trio.set_cut(&[wire("west", "middle")], cut);
    check_redirect(&trio, trunk, "a trunk of the LAN");
    // The other voters keep receiving its heartbeats.
    let deaf = |trio: &Cluster, cut| {
        set_isolated(trio, "pi", false, Isolation::Deaf, cut);
        trio.wait("the end of its lease", || (!cut || trio.holders() == ["laptop"]).then_some(()));
    };
    check_redirect(&trio, deaf, "all cables, towards the owner");
}
