//! Tests of which node is fenced when, and that nothing runs twice.
use super::scene::Cluster;
use crate::world::{GROUP, VIRTUAL};
use latido_lab::wait;
use std::time::Duration;

/// Asserts that `owner` got the address only after the power strip received the command to switch
/// the other node off.
fn taken_after_off(pair: &Cluster, owner: &str, off: &str) {
    let taken = pair.lab.ownership().of(VIRTUAL).last().expect("it was taken").clone();
    assert_eq!(taken.node, owner);
    assert!(taken.from > pair.command_time(off), "it was taken before {off}");
    pair.assert_no_overlap();
}

#[test]
fn a_power_cut_is_confirmed_before_the_group_is_taken() {
    let pair = Cluster::running();
    pair.cut_power("pi");
    pair.wait_owner("laptop");
    taken_after_off(&pair, "laptop", "off pi");
    // `pi` is powered on again, learns that its peer owns the group, and does not take it back.
    pair.met();
    pair.settled(GROUP, "laptop");
    assert_eq!(pair.strip_commands(), ["off pi", "on pi"]);
    assert_eq!(pair.holders(), ["laptop"]);
    pair.assert_no_overlap();
    let fence = pair.fence_of("laptop", "pi");
    assert_eq!(fence["last"]["confirmed"], true, "{fence}");
    assert!(fence["proof"].is_null(), "what came back is not off: {fence}");
}

#[test]
fn a_frozen_owner_is_fenced_and_rejoins() {
    let pair = Cluster::running();
    pair.node("pi").freeze();
    pair.wait_owner("laptop");
    taken_after_off(&pair, "laptop", "off pi");
    pair.met();
    pair.settled(GROUP, "laptop");
    assert_eq!(pair.strip_commands(), ["off pi", "on pi"]);
    pair.assert_no_overlap();
}

#[test]
fn in_a_partition_the_owner_fences_first_and_its_peer_waits() {
    let pair = Cluster::running();
    pair.cut_paths(true);
    pair.wait("laptop to be shot and switched on again", || {
        (pair.strip_commands() == ["off laptop", "on laptop"]).then_some(())
    });
    // laptop has not seen pi since its restart, so it neither fences nor takes over, and reports
    // why.
    let text = pair.wait_problem("laptop", &["pi has not been seen since this node started"]);
    assert!(text.contains("latido confirm-dead pi"), "{text}");
    let moved = || (pair.holders() != ["pi"]).then(|| pair.holders());
    wait::never(Duration::from_secs(4), "another owner", moved).unwrap();
    pair.answered_by("pi");
    pair.cut_paths(false);
    pair.met();
    pair.settled(GROUP, "pi");
    assert_eq!(pair.strip_commands(), ["off laptop", "on laptop"], "nobody fights");
    assert_eq!(pair.lab.ownership().of(VIRTUAL).len(), 1, "the address never moved");
    pair.assert_no_overlap();
}

#[test]
fn a_node_whose_stop_fails_is_fenced_by_its_peer() {
    let pair = Cluster::running();
    pair.make_stop_fail("pi");
    let (code, said) = pair.latido("pi", &["standby", "--wait", "1"]);
    assert_eq!(code, 1, "{said}");
    pair.wait_owner("laptop");
    taken_after_off(&pair, "laptop", "off pi");
    pair.met();
    pair.settled(GROUP, "laptop");
    assert_eq!(pair.strip_commands(), ["off pi", "on pi"]);
}

#[test]
fn a_node_whose_stop_fails_fences_itself_if_configured() {
    let pair = Cluster::with("rule = \"assume-dead\"\nstop_failure = \"reset\"");
    pair.make_stop_fail("pi");
    // A command-line client would be killed along with the node that it waits on.
    let reply = pair.node("pi").ask(&serde_json::json!({ "command": "standby" })).unwrap();
    assert_eq!(reply["ok"], true, "{reply}");
    pair.wait_owner("laptop");
    taken_after_off(&pair, "laptop", "reset pi");
    pair.boot("pi");
    pair.met();
    pair.settled(GROUP, "laptop");
    assert_eq!(pair.strip_commands(), ["reset pi"]);
}

#[test]
fn manual_fencing_needs_confirmation() {
    let pair = Cluster::running();
    let (code, said) = pair.latido("pi", &["fence", "laptop"]);
    assert_eq!(code, 1, "{said}");
    assert!(said.contains("would power-cycle laptop"), "{said}");
    assert!(said.contains("latido fence laptop --yes-really"), "{said}");
    assert!(pair.strip_commands().is_empty(), "it only told what would happen");
    let said = pair.latido_ok("pi", &["fence", "laptop", "--yes-really"]);
    assert!(said.contains("laptop was switched off"), "{said}");
    pair.met();
    assert_eq!(pair.strip_commands(), ["off laptop", "on laptop"]);
    pair.settled(GROUP, "pi");
    let (code, said) = pair.latido("pi", &["confirm-dead", "laptop", "--yes-really"]);
    assert_eq!(code, 1, "{said}");
    assert!(said.contains("laptop is not dead"), "{said}");
}
