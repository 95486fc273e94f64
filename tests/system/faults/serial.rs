//! Serial lines that are full, slow, absent, or unplugged.
use super::scene::{Cluster, Path, Setup};
use crate::world::ms;
use latido_lab::cable::CableEnd;
use rustix::process::Signal;

#[test]
fn an_unplugged_adapter_is_reported_and_reopened() {
    let pair = Cluster::running(Setup::default());
    let baseline = pair.baseline();
    let (ours, theirs) = (pair.mark("pi"), pair.mark("laptop"));
    let cable = pair.lab.cable(0).unwrap();
    cable.unplug(CableEnd::First);
    pair.serial_is("pi", "down");
    pair.serial_is("laptop", "down");
    ours.wait("ttyUSB0 is lost here");
    baseline.assert_unchanged_for(pair.setup.dead);
    cable.plug(CableEnd::First).unwrap();
    ours.wait("ttyUSB0 is open");
    theirs.wait("ttyUSB0 to pi works both ways");
    pair.settled("pi");
    baseline.assert_unchanged();
    theirs.never("node pi is");
}

#[test]
fn a_line_discipline_is_removed_and_another_program_on_a_silent_port_is_named() {
    let pair = Cluster::running(Setup::default());
    let ours = pair.mark("pi");
    let sh = |line: &str| pair.sh("pi", line);
    // 27 is N_NULL, which every kernel has. ldattach stays, and keeps the port open.
    sh(&format!("ldattach 27 {}", pair.lab.cable(0).unwrap().path(CableEnd::First).display()));
    ours.wait("another program has changed the settings");
    pair.serial_is("pi", "up");
    pair.serial_is("laptop", "up");
    pair.cut_power("laptop");
    pair.wait_status("pi", "it names the program", |status| {
        status["links"].to_string().contains("ldattach (process").then_some(())
    });
}

#[test]
fn a_device_missing_at_the_start_may_come_later() {
    let mut pair = Cluster::powered(Setup::default());
    let cable = pair.lab.cable(0).unwrap();
    cable.unplug(CableEnd::First);
    let ours = pair.mark("pi");
    pair.start_all();
    // The pair works without the device, and the owner reports it as missing.
    pair.wait_sole_owner("pi");
    ours.wait("ttyUSB0");
    pair.serial_is("pi", "down");
    drop(ours);
    pair.start_client();
    let baseline = pair.baseline();
    pair.lab.cable(0).unwrap().plug(CableEnd::First).unwrap();
    pair.serial_is("pi", "up");
    pair.serial_is("laptop", "up");
    baseline.assert_unchanged();
}

#[test]
fn a_full_serial_buffer_blocks_nothing_else() {
    // The peer's end is open, but nothing reads from it, so the owner's buffers fill up. That must
    // not affect the other links or the group.
    let setup = Setup { interval: ms(20), dead: ms(1000), ..Setup::default() };
    let pair = Cluster::running(setup);
    let ours = pair.mark("pi");
    let peer = pair.node("laptop").engine().expect("an engine").pid;
    pair.node("laptop").signal(peer, Signal::STOP).unwrap();
    ours.wait("node laptop is dead");
    let baseline = pair.baseline();
    // At 50 frames of 100 bytes per second, this fills a pseudo-terminal's 4 KiB buffer several
    // times over.
    let sent = || pair.status("pi")["counters"]["sent"].as_u64().expect("a counter");
    let before = sent();
    baseline.assert_unchanged_for(ms(4000));
    let sent = sent() - before;
    assert!(sent > 100, "only {sent} frames in four seconds");
    pair.node("laptop").signal(peer, Signal::CONT).unwrap();
    pair.settled("pi");
    baseline.assert_unchanged();
}

#[test]
fn a_line_too_slow_for_every_heartbeat_carries_some_of_them() {
    // A frame takes almost half a second, so only about one heartbeat in ten can be sent.
    let pair = Cluster::running(Setup { baud: 2400, dead: ms(3000), ..Setup::default() });
    let baseline = pair.baseline();
    let marks = [pair.mark("pi"), pair.mark("laptop")];
    baseline.assert_unchanged_for(ms(6000));
    for mark in &marks {
        mark.never("ttyUSB0");
    }
    pair.serial_is("pi", "up");
    pair.serial_is("laptop", "up");
}

#[test]
fn a_serial_line_alone_keeps_a_pair_together() {
    let mut setup = Setup { paths: &[Path::Serial], interval: ms(200), ..Setup::default() };
    setup.dead = ms(2000);
    let pair = Cluster::running(setup);
    let baseline = pair.baseline();
    baseline.assert_unchanged_for(ms(1000));
    let theirs = pair.mark("laptop");
    pair.cut_power("pi");
    theirs.wait("node pi is dead");
    pair.wait_sole_owner("laptop");
}
