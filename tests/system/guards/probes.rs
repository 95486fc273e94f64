//! Probing of the LAN before a silent node is presumed dead.
use super::scene::{Cluster, Setup};
use crate::world::safety::Overlap;
use crate::world::{VIRTUAL, ms};
use latido_lab::wait;
use std::time::{Duration, Instant};

#[test]
fn lost_heartbeats_move_nothing_while_the_owner_answers_on_the_lan() {
    let pair = Cluster::running(Setup { lan: false, settle: None, ..Setup::default() });
    let (begin, from) = (Instant::now(), pair.end_of_log("laptop"));
    pair.cut_crossover_and_serial(true);
    // The MAC address is that of the owner's interface in the lab.
    let words =
        ["heartbeats lost, but the peer still answers for 10.77.0.100", "02:00:4c:61:00:00"];
    pair.logged("laptop", from, &words);
    pair.wait_status("laptop", "it holds itself back", |status| {
        let why = status["groups"][0]["held_back"].as_str()?;
        let problems = status["problems"].as_array()?.iter().filter_map(|one| one.as_str());
        let said = problems.filter(|one| one.contains("web is not taken over")).count();
        (why == "pi still responds on its addresses" && said == 1).then_some(())
    });
    wait::never(pair.setup.dead * 5, "another owner", || {
        let holders = pair.holders();
        (holders != ["pi"]).then_some(holders)
    })
    .unwrap();
    let log = pair.log_since("laptop", from);
    assert_eq!(log.matches("heartbeats lost, but the peer").count(), 1, "{log}");
    // When the links are restored, the group is still on its owner.
    pair.cut_crossover_and_serial(false);
    pair.met();
    pair.settled("web", "pi");
    pair.answered_by("pi");
    assert_eq!(pair.arrivals_since(begin), 0);
    assert_eq!(pair.servers_since(begin), ["pi".to_owned()].into());
}

#[test]
fn an_owner_that_goes_down_while_its_heartbeats_are_lost_is_taken_over() {
    let pair = Cluster::running(Setup { lan: false, settle: None, ..Setup::default() });
    let from = pair.end_of_log("laptop");
    pair.cut_crossover_and_serial(true);
    pair.logged("laptop", from, &["heartbeats lost, but the peer still answers"]);
    pair.cut_power("pi");
    pair.wait_sole_owner("laptop");
    pair.answered_by("laptop");
}

#[test]
fn a_frozen_owner_is_taken_over_once_its_kernel_is_silent() {
    let pair = Cluster::running(Setup { settle: None, ..Setup::default() });
    pair.safety.set(Overlap::Silent);
    // Not the time that `freeze` returns: on a busy machine the heartbeats end long before that.
    let frozen = Instant::now();
    pair.node("pi").freeze();
    pair.answered_by("laptop");
    // Any reply to the client from the frozen node's kernel came before the takeover.
    let taken = pair.lab.ownership().of(VIRTUAL).last().unwrap().from;
    assert!(taken - frozen >= pair.setup.dead - pair.setup.interval, "{:?}", taken - frozen);
    pair.node("pi").thaw();
    pair.wait_sole_owner("laptop");
    pair.met();
}

/// Prints how much the probe delays a takeover after a power cut: not at all if it gets no reply
/// between `warn` and `dead`.
#[test]
fn a_power_cut_is_taken_over_with_and_without_the_probe() {
    let mut medians = Vec::new();
    for probe in [false, true] {
        let mut outages: Vec<Duration> = Vec::new();
        for _ in 0..5 {
            let setup =
                Setup { interval: ms(10), dead: ms(60), probe, settle: None, ..Setup::default() };
            let pair = Cluster::running(setup);
            let cut = pair.cut_power("pi");
            pair.wait_sole_owner("laptop");
            pair.answered_by("laptop");
            let taken = pair.lab.ownership().of(VIRTUAL).last().unwrap().from;
            outages.push(taken - cut);
        }
        outages.sort();
        medians.push(outages[outages.len() / 2]);
    }
    println!(
        "power cut, interval 10 ms, dead 60 ms: address taken over after {:?} without the probe, \
         {:?} with it (medians of 5)",
        medians[0], medians[1]
    );
}
