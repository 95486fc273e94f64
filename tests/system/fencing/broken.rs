//! Failing fence devices: they are reported before they are needed, and never justify a takeover.
use super::scene::Cluster;
use crate::world::GROUP;
use latido_lab::wait;
use std::time::Duration;

#[test]
fn a_failed_self_test_is_reported_before_the_device_is_needed() {
    let pair = Cluster::running();
    let safe = |wanted: bool| {
        pair.wait_status("laptop", format!("safe: {wanted}"), |status| {
            (status["quorum"]["safe"] == wanted).then(|| status["quorum"]["why"].clone())
        })
    };
    safe(true);
    pair.break_strip(true);
    let text = pair.wait_problem("laptop", &["would be unable to fence pi"]);
    assert!(text.contains("the strip does not answer"), "{text}");
    assert!(text.contains("no node would take over from it"), "{text}");
    let why = safe(false).to_string();
    assert!(why.contains("the strip does not answer"), "{why}");
    pair.logged("laptop", 0, &["would be unable to fence node pi", "self-test failed"]);
    let (code, screen) = pair.latido("laptop", &["status"]);
    assert_eq!(code, 0);
    assert!(screen.contains("NOT safe") && screen.contains("FAILED its self-test"), "{screen}");
    pair.break_strip(false);
    safe(true);
    pair.logged("laptop", 0, &["can fence node pi again"]);
    assert!(pair.strip_commands().is_empty(), "tests switch nothing");
    pair.settled(GROUP, "pi");
}

#[test]
fn a_failed_device_blocks_the_takeover_until_confirm_dead() {
    let pair = Cluster::running();
    pair.break_strip(true);
    pair.cut_power("pi");
    let text = pair.wait_problem("laptop", &["pi is unreachable and could not be fenced"]);
    assert!(text.contains("takeover is blocked"), "{text}");
    assert!(text.contains("the strip does not answer"), "{text}");
    assert!(text.contains("latido confirm-dead pi"), "{text}");
    let taken = || pair.holders().first().cloned();
    wait::never(Duration::from_secs(3), "a takeover without proof", taken).unwrap();
    let (code, said) = pair.latido("laptop", &["confirm-dead", "pi"]);
    assert_eq!(code, 1, "{said}");
    assert!(said.contains("you are confirming that pi is off"), "{said}");
    assert!(pair.holders().is_empty(), "it only told what that means");
    pair.latido_ok("laptop", &["confirm-dead", "pi", "--yes-really"]);
    pair.wait_owner("laptop");
    assert_eq!(pair.fence_of("laptop", "pi")["proof"], "word");
    // The confirmation expires as soon as the node is heard again; the group does not move.
    pair.boot("pi");
    pair.met();
    pair.settled(GROUP, "laptop");
    assert!(pair.fence_of("laptop", "pi")["proof"].is_null());
    assert!(pair.strip_commands().is_empty());
    pair.assert_no_overlap();
}

#[test]
fn a_recovered_device_is_used_automatically() {
    let pair = Cluster::running();
    pair.break_strip(true);
    pair.cut_power("pi");
    pair.wait_problem("laptop", &["pi is unreachable and could not be fenced"]);
    pair.break_strip(false);
    pair.wait_owner("laptop");
    assert_eq!(pair.strip_commands()[0], "off pi");
    pair.met();
    pair.settled(GROUP, "laptop");
    pair.assert_no_overlap();
}
