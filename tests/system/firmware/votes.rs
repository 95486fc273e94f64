//! Tests of the board's vote. A failure of the board may delay a takeover, but never causes a
//! second owner.
use super::scene::{Board, Cluster, LONG};
use crate::witness::scene::WITNESS;
use crate::world::{GROUP, NODES, PROGRAM, key_file};
use latido_lab::cable::CableEnd;
use rustix::process::Signal;

#[test]
fn a_power_cut_of_the_owner_causes_a_takeover() {
    let site = Cluster::running();
    let cut = site.cut_power("pi");
    let taken = site.taken_by("laptop");
    site.assert_within_bound("taken over", cut, taken);
    // Swap the roles. `pi` has lost its saved votes, so it waits before voting, like a witness.
    site.boot("pi");
    site.settled(GROUP, "laptop");
    site.cut_power("laptop");
    site.taken_by("pi");
    site.assert_single_owner();
    site.boot("laptop");
    site.settled(GROUP, "pi");
    let status = site.status("pi");
    let board = site.health(&status).expect("a board");
    assert_eq!(board["firmware"], env!("CARGO_PKG_VERSION"));
    assert_eq!(board["cause"], "it was told to");
    assert_eq!(board["starts"], 2);
    let (code, said) = site.latido("pi", &["status"]);
    assert!(
        code == 0 && said.contains(concat!("firmware ", env!("CARGO_PKG_VERSION"), ", up")),
        "{said}"
    );
}

#[test]
fn the_firmware_fits_in_the_boards_memory() {
    let site = Cluster::running();
    let from = site.cut_power("pi");
    site.assert_within_bound("taken over", from, site.taken_by("laptop"));
    // No daemon is running on `pi` now, so its serial line is free for the query.
    site.node("pi").power_on().unwrap();
    let (code, said) = site.board_tool("pi", "identify", &[]);
    assert_eq!(code, 0, "{said}");
    let line = said.lines().find(|line| line.starts_with("memory")).expect("its memory");
    let numbers: Vec<u32> = line.split_whitespace().filter_map(|word| word.parse().ok()).collect();
    let [memory, stack] = numbers[..] else { panic!("{line}") };
    println!("{memory} bytes of memory and {stack} bytes of stack, of 8192");
    assert!(memory + stack + 128 <= 8192, "{line}");
}

#[test]
fn whichever_cable_is_cut_there_is_one_owner() {
    let site = Cluster::running();
    // Cut the link between the nodes: each sees only the board.
    site.node("laptop").set_cable("pair", false).unwrap();
    for (node, peer) in [(NODES[0], NODES[1]), (NODES[1], NODES[0])] {
        site.wait_status(node, "the peer is dead", |status| {
            let nodes = status["nodes"].as_array()?;
            let peer = nodes.iter().find(|one| one["name"] == peer)?;
            (peer["state"] == "dead").then_some(())
        });
    }
    site.assert_holder_stays(Some("pi"), site.bound * 2);
    // Also cut the owner's line to the board: only the owner is isolated.
    let line = site.lab.cable(0).unwrap();
    line.set(CableEnd::First, false);
    line.set(CableEnd::Second, false);
    site.taken_by("laptop");
    site.assert_holder_stays(Some("laptop"), site.bound);
    line.set(CableEnd::First, true);
    line.set(CableEnd::Second, true);
    site.node("laptop").set_cable("pair", true).unwrap();
    site.settled(GROUP, "laptop");
    // Cut the standby's line: when the owner dies, the standby has no majority.
    let line = site.lab.cable(0).unwrap();
    line.set(CableEnd::First, false);
    line.set(CableEnd::Second, false);
    site.wait_status("pi", "the witness is dead", |status| {
        (status["witnesses"][0]["state"] == "dead").then_some(())
    });
    site.assert_holder_stays(Some("laptop"), site.bound);
    site.cut_power("laptop");
    site.assert_no_holder();
    line.set(CableEnd::First, true);
    line.set(CableEnd::Second, true);
    site.taken_by("pi");
    site.assert_single_owner();
}

#[test]
fn a_board_that_is_reset_or_loses_power_moves_nothing() {
    let site = Cluster::running();
    let starts = |cause: &str, count: u64| {
        for node in NODES {
            site.wait_status(node, format!("the board's start {count}"), |status| {
                let board = site.health(status)?;
                (board["starts"] == count && board["cause"] == cause).then_some(())
            });
        }
    };
    starts("it was told to", 2);
    site.qmp("system_reset");
    starts("its watchdog", 3);
    site.assert_holder_stays(Some("pi"), site.bound);
    site.cut_board();
    site.wait_witness(WITNESS, "dead");
    site.assert_holder_stays(Some("pi"), site.bound);
    site.power_board();
    starts("power came on", 4);
    // The board has lost its state. While it waits, there is no majority for a takeover.
    site.cut_power("pi");
    site.assert_no_holder();
    site.taken_by("laptop");
    site.assert_single_owner();
}

#[test]
fn a_frozen_board_moves_nothing() {
    let site = Cluster::running();
    let board = site.board().expect("a board");
    let node = site.node(WITNESS);
    // In the first freeze, the board's clock and watchdog keep running.
    node.signal(board, Signal::STOP).unwrap();
    site.wait_witness(WITNESS, "dead");
    site.assert_holder_stays(Some("pi"), site.bound);
    node.signal(board, Signal::CONT).unwrap();
    site.wait_witness(WITNESS, "alive");
    site.wait_vote();
    // In the second freeze, the clock and watchdog stop too, so the board cannot detect that time
    // has passed.
    site.qmp("stop");
    site.wait_witness(WITNESS, "dead");
    let cut = site.cut_power("pi");
    site.assert_no_holder();
    site.qmp("cont");
    let taken = site.taken_by("laptop");
    println!("taken over {:?} after the cut, the board frozen in between", taken - cut);
    site.assert_single_owner();
}

#[test]
fn noise_on_the_serial_lines_is_harmless() {
    let site = Cluster::running();
    let noise: Vec<u8> = (0..3000_u32).map(|at| (at * 197 % 251) as u8).collect();
    let mut runs = vec![noise, vec![0x55; 3000], vec![0; 500], vec![0xFF; 3000]];
    // Unexpected provisioning frames, whole and truncated.
    runs.push([&[0_u8, 3, 0xA5, 0x7F, 0][..], &[0, 2, 0xA5][..], &[0x99; 1400][..], &[0]].concat());
    for bytes in &runs {
        for line in 0..2 {
            site.lab.cable(line).unwrap().inject(CableEnd::Second, bytes);
        }
        site.assert_holder_stays(Some("pi"), site.bound / 2);
    }
    site.wait_lines_drained();
    site.wait_witness(WITNESS, "alive");
    let cut = site.cut_power("pi");
    site.lab.cable(0).unwrap().inject(CableEnd::Second, &runs[0]);
    site.assert_within_bound("taken over", cut, site.taken_by("laptop"));
    site.assert_single_owner();
}

#[test]
fn a_duplicate_witness_causes_no_second_owner() {
    let site = Cluster::running();
    let node = site.node("twin");
    site.write("twin", "keys", &key_file());
    let cluster = format!("test={}", node.dir().join("keys").display());
    let command =
        [PROGRAM, "witness", "--name", WITNESS, "-v", "--cluster", &cluster, "--udp", "eth1"];
    node.spawn("daemon", command).unwrap();
    site.assert_holder_stays(Some("pi"), LONG);
    // Cut the cable while both witnesses are voting.
    site.node("laptop").set_cable("pair", false).unwrap();
    site.assert_at_most_one_holder(LONG);
    site.node("laptop").set_cable("pair", true).unwrap();
    site.cut_power("twin");
    // Recovery from the mistake: the board is heard again after a reset.
    site.qmp("system_reset");
    site.wait_witness(WITNESS, "alive");
    site.assert_single_owner();
}

#[test]
#[ignore = "needs the emulator rp2040js from npm: ./test --help says how"]
fn the_pico_votes_too() {
    let site = Cluster::running_on(Board::Pico);
    site.cut_power("pi");
    // Do not check the time bound, because the emulator is slower than the chip.
    site.taken_by("laptop");
    site.assert_single_owner();
    // A power cut clears the board's memory, but not its key.
    site.cut_board();
    site.power_board();
    site.node("pi").power_on().unwrap();
    let (code, said) = site.board_tool("pi", "identify", &[]);
    assert!(code == 0 && said.contains("start 3") && said.contains("keys 1"), "{said}");
}
