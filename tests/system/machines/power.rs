//! A pair of a PC and an arm64 machine, each of which takes over when the other fails.
use super::board::Board;
use super::site::{LONG, NODES, Site};
use latido_lab::wait;
use std::time::Instant;

/// Cuts the power of each machine in turn.
fn either_survives_the_other(other: Board) {
    let mut site = Site::pair([Board::Pc, other]);
    let owner = site.owners(site.begun);
    assert_eq!(owner, NODES[..1], "nobody else ever had it");
    for (node, board) in [Board::Pc, other].into_iter().enumerate() {
        println!("{board:?}: the daemon takes {} kB of memory", site.memory(node));
    }
    assert!(!site.is_led_on(1), "it owns nothing yet");
    for (owner, heir) in [(0, 1), (1, 0)] {
        let cut = site.machines[owner].cut();
        let taken = site.taken_by(heir, cut);
        println!("{} has taken over {:?} after the cut", NODES[heir], taken - cut);
        // Machine 0 is a PC, which has no GPIO pins.
        if heir != 0 {
            wait::until(LONG, "the owner's lamp", || site.is_led_on(heir).then_some(())).unwrap();
        }
        let back = Instant::now();
        site.boot(owner);
        site.met();
        assert_eq!(site.owners(back), [NODES[heir]], "who comes back takes nothing");
    }
}

#[test]
#[ignore = "emulated machines: LATIDO_MACHINES=1 ./test"]
fn a_pc_and_an_arm64_machine_survive_each_other() {
    either_survives_the_other(Board::Virt);
}

#[test]
#[ignore = "emulated machines: LATIDO_MACHINES=1 ./test"]
fn a_pc_and_a_raspberry_pi_survive_each_other() {
    either_survives_the_other(Board::Pi);
}
