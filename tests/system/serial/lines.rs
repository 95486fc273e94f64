//! The peer's modem lines, simulated by a file because a pseudo-terminal has none.
use super::scene::{Cluster, Path, Setup};
use crate::world::ms;
use latido_lab::cable::CableEnd;
use std::fs;
use std::time::Instant;

const ALL: &str = "DSR DCD CTS";

/// Long enough that any immediate reaction is certain to come first.
const DEAD: u64 = 20_000;

fn running(paths: &'static [Path]) -> Cluster {
    let setup = Setup { dead: ms(DEAD), initial_dead: ms(DEAD), paths, ..Setup::default() };
    let mut pair = Cluster::powered(setup);
    let text = pair.text();
    let text = text.replace("baud = 115200", "baud = 115200\nmodem_lines = \"{dir}/lines\"");
    // Shorten `warn`, because half of `dead` exceeds the tests' timeout.
    pair.toml(&text.replace("warn = \"10000ms\"", "warn = \"2000ms\""));
    set(&pair, "pi", ALL);
    set(&pair, "laptop", ALL);
    pair.start_all();
    pair.settled("pi");
    for node in ["pi", "laptop"] {
        pair.wait_status(node, "the lines are seen", |status| {
            let modem = status["links"].as_array()?.iter().find_map(|one| one["modem"].as_object());
            let up = modem?["up"].as_array()?;
            (up.len() == 3 && modem?["wired"] == modem?["up"]).then_some(())
        });
    }
    pair.start_client();
    pair
}

fn set(pair: &Cluster, node: &str, lines: &str) {
    let path = pair.node(node).dir().join("lines");
    let new = path.with_extension("new");
    fs::write(&new, lines).unwrap();
    fs::rename(new, path).unwrap();
}

#[test]
fn a_dropped_modem_line_marks_the_link_down_but_not_the_peer_dead() {
    let pair = running(&[Path::Lan, Path::Crossover, Path::Serial]);
    let baseline = pair.baseline();
    for gone in ["DSR", "DCD", "CTS"] {
        let rest = ALL.replace(gone, "");
        let cable = pair.lab.cable(0).unwrap();
        let mark = pair.mark("laptop");
        cable.set(CableEnd::First, false);
        cable.set(CableEnd::Second, false);
        let begin = Instant::now();
        set(&pair, "laptop", &rest);
        pair.serial_is("laptop", "down");
        assert!(begin.elapsed() < ms(DEAD), "only silence told it");
        mark.wait("the peer's modem lines have dropped");
        let (_, screen) = pair.latido("laptop", &["status"]);
        assert!(screen.contains(&format!("down now: {gone}")), "{screen}");
        cable.set(CableEnd::First, true);
        cable.set(CableEnd::Second, true);
        set(&pair, "laptop", ALL);
        pair.serial_is("laptop", "up");
        mark.never("node pi is dead");
    }
    baseline.assert_unchanged();
}

#[test]
fn a_broken_modem_line_on_a_working_cable_is_harmless() {
    let pair = running(&[Path::Serial]);
    let baseline = pair.baseline();
    let mark = pair.mark("laptop");
    set(&pair, "laptop", "DSR DCD");
    mark.wait("the peer's modem lines have dropped");
    pair.serial_is("laptop", "up");
    mark.never("is dead");
    baseline.assert_unchanged();
}

#[test]
fn dropped_modem_lines_speed_up_the_takeover_after_a_power_cut() {
    let pair = running(&[Path::Crossover, Path::Serial]);
    let mark = pair.mark("laptop");
    let begin = Instant::now();
    // pi's last frame is truncated, which does not indicate the cause.
    pair.lab.cable(0).unwrap().inject(CableEnd::Second, b"half of a frame\0");
    pair.cut_power("pi");
    set(&pair, "laptop", "");
    mark.wait("node pi is dead");
    assert!(begin.elapsed() < ms(DEAD), "it waited for `dead`");
    pair.wait_sole_owner("laptop");
    mark.wait("ttyUSB0 dropped, and there is no traffic on any other link");
    println!(
        "taken over {} ms after the power cut; dead is {DEAD} ms",
        begin.elapsed().as_millis()
    );
}

#[test]
fn a_three_wire_cable_needs_no_modem_lines() {
    let pair = Cluster::running(Setup::default());
    let status = pair.status("pi");
    let links = status["links"].as_array().unwrap();
    assert!(links.iter().all(|link| link["modem"].is_null()), "{status:#}");
}
