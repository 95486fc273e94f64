//! Tests of the witness's third vote, and of the effects of losing it.
use super::scene::{Cluster, LONG, WITNESS, WitnessLink};
use crate::world::{GROUP, NODES};

#[test]
fn a_power_cut_of_the_owner_causes_a_takeover() {
    for way in [WitnessLink::Udp, WitnessLink::Serial] {
        let trio = Cluster::running(way);
        let cut = trio.cut_power("pi");
        let taken = trio.taken_by("laptop");
        trio.assert_within_bound(&format!("{way:?}: taken over"), cut, taken);
        trio.assert_single_owner();
        println!("{way:?}: taken over after {:?}", taken - cut);
        // Once pi is back, the two nodes have a majority without the witness, and nothing moves.
        trio.boot("pi");
        trio.wait_status("pi", "it knows the owner", |status| {
            (status["groups"][0]["owner"] == "laptop").then_some(())
        });
        trio.assert_holder_stays(Some("laptop"), trio.bound * 4);
    }
}

#[test]
fn a_restarted_witness_moves_nothing() {
    let trio = Cluster::running(WitnessLink::Udp);
    for _ in 0..2 {
        let from = trio.end_of_log(WITNESS);
        trio.kill_witness();
        trio.start_witness();
        trio.wait_witness(WITNESS, "alive");
        trio.wait_problem("pi", &["witness pico has just started, and cannot vote yet"]);
        trio.assert_holder_stays(Some("pi"), trio.bound);
        trio.wait_vote(from);
        trio.wait_status("pi", "the witness votes", |status| {
            (!status["problems"].to_string().contains("cannot vote yet")).then_some(())
        });
    }
    // After its blackout, the witness's vote counts as before.
    let cut = trio.cut_power("pi");
    trio.assert_within_bound("taken over", cut, trio.taken_by("laptop"));
    trio.assert_single_owner();
}

#[test]
fn without_the_witness_nothing_moves_and_nobody_takes_over() {
    let trio = Cluster::running(WitnessLink::Udp);
    trio.wait_status("laptop", "that it votes", |status| {
        (status["ready"] == true && status["groups"][0]["blind_left_ms"].is_null()).then_some(())
    });
    trio.kill_witness();
    trio.wait_witness(WITNESS, "dead");
    trio.assert_holder_stays(Some("pi"), trio.bound * 2);
    let problem = trio.wait_problem("pi", &["witness pico is dead"]);
    assert!(problem.contains("another failure stops every group"), "{problem}");
    trio.cut_power("pi");
    trio.wait("the address to go", || trio.holders().is_empty().then_some(()));
    trio.assert_holder_stays(None, trio.bound * 6);
    let from = trio.end_of_log(WITNESS);
    trio.start_witness();
    trio.wait_vote(from);
    trio.taken_by("laptop");
    trio.assert_single_owner();
}

#[test]
fn nodes_that_see_only_the_witness_have_one_owner() {
    for way in [WitnessLink::Udp, WitnessLink::Serial] {
        let trio = Cluster::running(way);
        trio.node("laptop").set_cable("pair", false).unwrap();
        for (node, peer) in [NODES, [NODES[1], NODES[0]]].map(|pair| (pair[0], pair[1])) {
            trio.wait_status(node, "the peer is dead", |status| {
                let nodes = status["nodes"].as_array()?;
                let peer = nodes.iter().find(|one| one["name"] == peer)?;
                (peer["state"] == "dead").then_some(())
            });
        }
        trio.assert_holder_stays(Some("pi"), trio.bound * 4);
        // The owner loses the witness too.
        match way {
            WitnessLink::Udp => trio.node("pi").set_cable("left", false).unwrap(),
            WitnessLink::Serial => {
                use latido_lab::cable::CableEnd;
                let cable = trio.lab.cable(0).expect("pi's");
                cable.set(CableEnd::First, false);
                cable.set(CableEnd::Second, false);
            }
        }
        trio.taken_by("laptop");
        trio.assert_holder_stays(Some("laptop"), trio.bound * 2);
        trio.node("laptop").set_cable("pair", true).unwrap();
        trio.settled(GROUP, "laptop");
        trio.assert_single_owner();
    }
}

#[test]
fn an_unknown_sender_is_reported_and_gets_no_vote() {
    let trio = Cluster::running(WitnessLink::Udp);
    let from = trio.end_of_log(WITNESS);
    trio.kill_witness();
    trio.write(WITNESS, "keys", &format!("use 1\n1 {}\n", "6b".repeat(32)));
    trio.start_witness();
    trio.logged(WITNESS, from, &["no local key decrypts", "copy the key file"]);
    trio.wait_witness(WITNESS, "dead");
    trio.assert_holder_stays(Some("pi"), LONG);
}
