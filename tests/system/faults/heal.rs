//! Two owners at once: partitions that heal, and simultaneous starts.
use super::scene::{Cluster, Setup};
use crate::world::safety::Overlap;
use crate::world::{VIRTUAL, announce, ms};
use latido_lab::{CROSSOVER, LAN, wait};
use std::time::Instant;

/// Cuts or restores every link between the nodes. The client still reaches both.
fn split(pair: &Cluster, split: bool) {
    pair.safety.set(Overlap::Allowed);
    pair.cut_serial(split);
    for network in [CROSSOVER, LAN] {
        pair.lab.split(network, split).unwrap();
    }
}

#[test]
fn after_a_partition_one_owner_releases_at_once_and_the_other_keeps_running() {
    let pair = Cluster::running(Setup { dead: ms(700), ..Setup::default() });
    let (ours, theirs) = (pair.mark("pi"), pair.mark("laptop"));
    pair.clear_record();
    split(&pair, true);
    // Under `assume-dead`, both nodes own the group now.
    pair.wait("both nodes to own the group", || (pair.holders().len() == 2).then_some(()));
    pair.wait_status("laptop", "it runs", |status| {
        (status["groups"][0]["local"] == "running").then_some(())
    });
    ours.wait("node laptop is dead");
    assert_eq!(pair.record(), ["laptop start"]);
    let healed = Instant::now();
    split(&pair, false);
    let alone = pair.wait("one owner", || {
        let all = pair.lab.ownership().of(VIRTUAL);
        all.iter().rev().find_map(|one| one.until).filter(|until| *until > healed)
    });
    pair.settled("laptop");
    // The next heartbeat reveals the conflict. On an idle machine this takes at most 100 ms.
    assert!(alone - healed < ms(600), "two owners for {:?}", alone - healed);
    let held = pair.lab.ownership().held(VIRTUAL, healed, Instant::now());
    assert_eq!(held.nobody, ms(0), "{held:?}");
    // Only the loser's scripts are called, and only to stop.
    assert_eq!(pair.record(), ["laptop start", "pi stop"]);
    ours.wait("owned it at the same time as we did");
    ours.wait("stopped here and released");
    theirs.wait("owned it at the same time as we did");
    theirs.never("stopping here");
    // The client may have cached the loser's MAC address, but must end up at the winner.
    pair.answered_by("laptop");
    pair.baseline().assert_unchanged_for(ms(1500));
}

#[test]
fn after_a_partition_a_client_is_redirected_to_the_remaining_owner() {
    let pair = Cluster::running(Setup { dead: ms(700), ..Setup::default() });
    split(&pair, true);
    pair.wait("both nodes to own the group", || (pair.holders().len() == 2).then_some(()));
    pair.answered_by("laptop");
    // Wait for the new owner's last announcement, 5 s after the takeover. Then the old owner wins
    // the client back, as it would after a carrier change or a new ARP request.
    let begun = pair.lab.ownership().of(VIRTUAL).last().unwrap().from;
    while begun.elapsed() < ms(5500) {
        std::thread::sleep(ms(10));
    }
    announce(&pair.lab, "pi");
    pair.answered_by("pi");
    let healed = Instant::now();
    split(&pair, false);
    pair.answered_by("laptop");
    // Without an announcement, the client's stale ARP entry would last at least five seconds.
    assert!(healed.elapsed() < ms(3000), "led back after {:?}", healed.elapsed());
    pair.settled("laptop");
}

#[test]
fn a_slow_release_after_a_partition_is_not_reported_as_an_address_conflict() {
    let pair = Cluster::running(Setup { dead: ms(700), ..Setup::default() });
    pair.set_script_fault("pi", "slow-stop", true);
    split(&pair, true);
    pair.wait("both nodes to own the group", || (pair.holders().len() == 2).then_some(()));
    pair.wait_status("laptop", "it runs", |status| {
        (status["groups"][0]["local"] == "running").then_some(())
    });
    split(&pair, false);
    // Both claims come while the loser is heard and still has the address.
    pair.wait("the loser to be heard", || (pair.peer_state("laptop") == "alive").then_some(()));
    for _ in 0..2 {
        announce(&pair.lab, "pi");
        std::thread::sleep(ms(200));
    }
    pair.settled("laptop");
    // A repeated claim is reported ten seconds later.
    let reported = || {
        std::thread::sleep(ms(100));
        let status = pair.wait_status("laptop", "its report", |status| Some(status.clone()));
        (!status["rivals"].is_null()).then(|| status["problems"].clone())
    };
    wait::never(ms(11_000), "the loser is reported", reported).unwrap();
}

#[test]
fn nodes_that_start_at_the_same_time_agree_on_one_owner() {
    for _ in 0..3 {
        let mut pair = Cluster::powered(Setup::default());
        let begin = Instant::now();
        pair.start_all();
        pair.settled("pi");
        pair.start_client();
        assert_eq!(pair.record(), ["pi start"]);
        let held = pair.lab.ownership().held(VIRTUAL, begin, Instant::now());
        assert_eq!((held.arrivals, held.both), (1, ms(0)), "{held:?}");
    }
}

#[test]
fn a_node_alone_waits_for_the_initial_dead_time_and_then_takes_over() {
    let mut pair = Cluster::powered(Setup { initial_dead: ms(2000), ..Setup::default() });
    let begin = Instant::now();
    pair.start("laptop");
    pair.wait_sole_owner("laptop");
    let taken = pair.lab.ownership().of(VIRTUAL).last().unwrap().from - begin;
    assert!(taken >= pair.setup.initial_dead, "{taken:?}");
    pair.start_client();
    // The peer starts later, and leaves the group with its owner.
    let baseline = pair.baseline();
    pair.start("pi");
    pair.settled("laptop");
    baseline.assert_unchanged();
}
