//! Tests of the check for two owners, with deliberate overlaps.
use crate::world::safety::{Overlap, TWO_OWNERS};
use crate::world::{NODES, PORT, PROGRAM, Scene, VIRTUAL, announce, ms};
use latido_lab::wait;
use latido_testing::repository;
use std::process::Command;

/// Set in the child process that runs the scene.
const IS_PLANTED: &str = "LATIDO_PLANTED_FAILURE";

/// Runs `scene` in a child process of the calling test. Returns `None` if it passes, and otherwise
/// the reason why tests/nextest.sh would not repeat it.
fn outcome_of(scene: impl FnOnce(Scene)) -> Option<String> {
    if std::env::var_os(IS_PLANTED).is_some() {
        scene(Scene::pair());
        std::process::exit(0);
    }
    let name = std::thread::current().name().expect("the test's name").to_owned();
    let mut test = Command::new(std::env::current_exe().expect("this program"));
    let ran = test.args(["--exact", &name]).env(IS_PLANTED, "1").output().expect("it starts");
    let output = String::from_utf8_lossy(&ran.stdout);
    let mut judge = Command::new("bash");
    judge.args(["-ec", "source \"$0\"; why_final \"$@\""]).arg(repository("tests/nextest.sh"));
    let judged = judge.args([&name, &*output]).output().expect("bash");
    assert!(judged.status.success(), "{judged:?}");
    // A failure of this test itself may be repeated.
    println!("{}", output.replace(TWO_OWNERS, "planted"));
    (!ran.status.success()).then(|| String::from_utf8_lossy(&judged.stdout).trim().to_owned())
}

fn add_address(scene: &Scene, node: &str) {
    scene.ip(node, &format!("address add {VIRTUAL}/24 dev eth0"));
    scene.wait("the address", || scene.holders(VIRTUAL).contains(&node.into()).then_some(()));
}

fn overlap(scene: &Scene) {
    NODES.iter().for_each(|node| add_address(scene, node));
}

fn time_out() {
    wait::until(ms(10), "something that never happens", || None::<()>).unwrap();
}

/// Both nodes have the address, and answer a client in this order.
fn answer_in_turn(scene: &Scene, nodes: &[&str]) {
    scene.safety.set(Overlap::Silent);
    let client = scene.slow_client();
    for (turn, node) in nodes.iter().enumerate() {
        if turn < NODES.len() {
            let command = [PROGRAM, "lab-serve", node, &PORT.to_string(), &VIRTUAL.to_string()];
            scene.node(node).spawn("service", command).expect("a service");
            add_address(scene, node);
        }
        announce(&scene.lab, node);
        scene.answered_by(&client, node);
    }
}

#[test]
fn a_timeout_may_be_repeated() {
    let outcome = outcome_of(|scene| {
        add_address(&scene, "pi");
        time_out();
    });
    assert_eq!(outcome.as_deref(), Some(""));
}

#[test]
fn a_timeout_does_not_hide_an_overlap_that_has_ended() {
    let outcome = outcome_of(|scene| {
        overlap(&scene);
        scene.cut_power("pi");
        time_out();
    });
    assert_eq!(outcome.as_deref(), Some("two owners"));
}

#[test]
fn an_overlap_fails_a_test_that_does_not_look_for_it() {
    assert_eq!(outcome_of(|scene| overlap(&scene)).as_deref(), Some("two owners"));
}

#[test]
fn an_overlap_cannot_be_allowed_afterwards() {
    let outcome = outcome_of(|scene| {
        overlap(&scene);
        scene.safety.set(Overlap::Allowed);
    });
    assert_eq!(outcome.as_deref(), Some("two owners"));
}

#[test]
fn an_old_owner_may_keep_the_address_while_it_is_silent() {
    assert_eq!(outcome_of(|scene| answer_in_turn(&scene, &["pi", "laptop"])), None);
}

#[test]
fn an_old_owner_that_answers_again_is_a_second_owner() {
    let outcome = outcome_of(|scene| answer_in_turn(&scene, &["pi", "laptop", "pi"]));
    assert_eq!(outcome.as_deref(), Some("two owners"));
}
