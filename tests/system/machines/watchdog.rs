//! Tests that a node is really reset when its engine or a stop hangs, but not after a clean stop.
use super::board::Board;
use super::chip;
use super::machine::{Machine, Plan};
use super::site::{KEYS, LONG};
use super::{Folder, START};
use latido_lab::cable::{CableEnd, NullModem};
use std::ops::{Deref, DerefMut};

const PAIR: &str = r#"
[cluster]
name = "test"
nodes = ["alpha", "beta"]
[timing]
interval = "200ms"
warn = "1s"
dead = "3s"
initial_dead = "3s"
[quorum]
rule = "assume-dead"
[keys]
file = "/etc/latido/keys"
[[link]]
serial = "/dev/ttyS1"
[watchdog]
device = "/dev/watchdog0"
timeout = "4s"
[[group]]
name = "web"
prefer = ["alpha", "beta"]
failback = "manual"
resources = [{ script = "/etc/web" }]
"#;

const SERVICE: &str = r#"#!/bin/sh
case $1 in
    start) touch /tmp/web ;;
    stop) [ -e /tmp/hang ] && { echo "MARK the stop hangs" >/dev/console; sleep 1000; }; rm -f /tmp/web ;;
    status) [ -e /tmp/web ] && echo running || { echo stopped; exit 3; } ;;
esac
"#;

/// Starts the daemon and waits longer than the watchdog timeout.
const UP: &str = r#"
latido run --config /etc/latido/latido.toml >/tmp/log 2>&1 &
running "the group runs"
say running
latido status
sleep 8
say petted
"#;

/// One machine, and a cable from its first serial line to its second.
struct Alone {
    machine: Machine,
    _cable: NullModem,
    _folder: Folder,
}

impl Deref for Alone {
    type Target = Machine;

    fn deref(&self) -> &Machine {
        &self.machine
    }
}

impl DerefMut for Alone {
    fn deref_mut(&mut self) -> &mut Machine {
        &mut self.machine
    }
}

/// Runs `before`, starts the daemon, waits longer than the watchdog timeout, then runs `after`.
fn play(watchdog: &Watchdog, config: &str, before: &str, after: &str) -> Alone {
    let folder = Folder::new();
    let ends = ["one", "two"].map(|end| folder.path().join(end));
    let cable = NullModem::new(ends, None).expect("a cable");
    let plan = Plan {
        name: "alpha",
        board: Board::Pc,
        drivers: watchdog.drivers,
        hardware: watchdog.hardware,
        files: &[
            ("etc/latido/keys", KEYS),
            ("etc/latido/latido.toml", config),
            ("etc/web", SERVICE),
            ("var/lib/latido/voters-test-alpha", "alpha\nbeta\nwitness\n"),
        ],
        programs: &[],
        script: &format!("{before}{UP}{after}"),
        serial: vec![cable.path(CableEnd::First), cable.path(CableEnd::Second)],
        network: Vec::new(),
    };
    Alone { machine: Machine::start(folder.path(), &plan), _cable: cable, _folder: folder }
}

/// The device that resets the machine.
struct Watchdog<'a> {
    hardware: &'static [&'static str],
    drivers: &'a [&'a str],
}

const HARDWARE: Watchdog = Watchdog { hardware: &["-device", "i6300esb"], drivers: &["i6300esb"] };
const SOFTWARE: Watchdog = Watchdog { hardware: &[], drivers: &["softdog"] };

/// A script that starts a witness at the other end of the serial cable.
const VOTE: &str = "latido witness --name witness --cluster test=/etc/latido/keys \
                    --serial /dev/ttyS2:115200 >/tmp/witness 2>&1 &\nvote=$!\n";
const VOTE_LOST: &str = "touch /tmp/hang\nkill -KILL $vote\nsay the vote is gone\n";

/// The configuration `PAIR` under `majority`, with a resource whose stop may hang.
fn majority() -> String {
    PAIR.replace("\"assume-dead\"", "\"majority\"\n[[witness]]\nname = \"witness\"")
        .replace("{ script = \"/etc/web\" }", "{ script = \"/etc/web\", stop_timeout = \"2s\" }")
        .replace("serial = \"/dev/ttyS1\"", "serial = \"/dev/ttyS1\"\nbaud = 115200")
}

/// The saved result of a test of this device from an earlier boot.
const TESTED: &str = "mkdir -p /var/lib/latido\nprintf '4\\nanother boot\\n3500\\n3750\\n' \
                      >/var/lib/latido/watchdog-test-i6300ESB-timer\n";
const FREEZE: &str = r#"
kill -STOP $(engine)
say frozen
"#;

#[test]
#[ignore = "an emulated machine: LATIDO_MACHINES=1 ./test"]
fn a_hung_engine_resets_the_machine() {
    let mut machine = play(&HARDWARE, PAIR, TESTED, FREEZE);
    machine.until("petted", START);
    let console = machine.console();
    assert!(console.contains("i6300ESB"), "status names it: {console}");
    assert!(console.contains("its test took 3.75 s"), "and what is known of it: {console}");
    assert!(!machine.watchdog_fired(), "while it is petted: {}", machine.console());
    machine.until("frozen", START);
    machine.until_it_ends(LONG);
    assert!(machine.watchdog_fired(), "{:?}: {}", machine.events(), machine.console());
}

#[test]
#[ignore = "an emulated machine: LATIDO_MACHINES=1 ./test"]
fn softdog_is_used_without_a_hardware_watchdog() {
    // The configured device does not exist: the next most trusted one is used, and status shows it.
    let config = PAIR.replace("/dev/watchdog0", "/dev/watchdog7");
    let mut machine = play(&SOFTWARE, &config, "", FREEZE);
    machine.until("petted", START);
    let console = machine.console();
    assert!(console.contains("a kernel timer"), "status names it: {console}");
    assert!(console.contains("/dev/watchdog7 does not exist"), "{console}");
    machine.until("frozen", START);
    machine.until_it_ends(LONG);
    let console = machine.console();
    assert!(console.contains("Initiating system reboot"), "by softdog: {console}");
}

#[test]
#[ignore = "an emulated machine: LATIDO_MACHINES=1 ./test"]
fn an_orderly_stop_and_a_crash_of_the_engine_reset_nothing() {
    // An engine takes seconds to start here, and its successor must be up before the timeout.
    let config = PAIR.replace("\"4s\"", "\"15s\"");
    let script = r#"
old=$(engine)
kill -KILL $old
again() { new=$(engine) && [ -n "$new" ] && [ "$new" != "$old" ]; }
await "another engine" again
running "the group still runs"
sleep 18
say adopted
cat /tmp/log
latido stop
say stopped
sleep 18
say survived
poweroff -f
"#;
    let mut machine = play(&HARDWARE, &config, "", script);
    machine.until("adopted", START);
    machine.until("survived", LONG);
    machine.until_it_ends(LONG);
    assert!(!machine.watchdog_fired(), "{:?}: {}", machine.events(), machine.console());
}

#[test]
#[ignore = "an emulated machine: LATIDO_MACHINES=1 ./test"]
fn a_lease_that_expires_during_a_hung_stop_resets_the_machine() {
    // Self-fencing hangs too, which leaves only the watchdog.
    let config =
        majority() + "[self_fence]\ncommand = [\"/bin/sleep\", \"1000\"]\ntakes = \"1s\"\n";
    let mut machine = play(&HARDWARE, &config, VOTE, VOTE_LOST);
    machine.until("petted", START);
    machine.until("the vote is gone", START);
    machine.until("the stop hangs", LONG);
    machine.until_it_ends(LONG);
    assert!(machine.watchdog_fired(), "{:?}: {}", machine.events(), machine.console());
}

#[test]
#[ignore = "an emulated machine: LATIDO_MACHINES=1 ./test"]
fn a_node_whose_stop_fails_resets_itself() {
    // Another process holds the watchdog. The daemon must name that process, and fall back to
    // rebooting the machine itself.
    let held = "exec 7>/dev/watchdog0\n(while :; do echo >&7; sleep 1; done) &\n";
    let mut machine = play(&HARDWARE, &majority(), &(held.to_owned() + VOTE), VOTE_LOST);
    machine.until("petted", START);
    assert!(machine.console().contains("is held by the init system"), "{}", machine.console());
    machine.until("the stop hangs", LONG);
    machine.until_it_ends(LONG);
    assert!(!machine.watchdog_fired(), "by itself: {:?}: {}", machine.events(), machine.console());
}

#[test]
#[ignore = "an emulated machine: LATIDO_MACHINES=1 ./test"]
fn the_watchdog_test_command_resets_the_machine() {
    let script = "latido watchdog test || say asked first\n\
                  (sleep 2; cat /var/lib/latido/watchdog-test-*; say noted) &\n\
                  latido watchdog test --yes-really\n";
    let mut machine = play(&HARDWARE, PAIR, "", script);
    machine.until("asked first", START);
    machine.until("noted", START);
    machine.until_it_ends(LONG);
    assert!(machine.watchdog_fired(), "{:?}: {}", machine.events(), machine.console());
    assert!(!machine.console().contains("NOT reset"), "{}", machine.console());
}

/// A released line of the simulated chip has the level of its resistor.
#[test]
#[ignore = "an emulated machine: LATIDO_MACHINES=1 ./test"]
fn a_lease_counts_on_a_chip_only_if_a_killed_daemon_leaves_it_armed() {
    const ENABLE: u32 = 1;
    let module = chip::module();
    let pins = format!("gpio = \"gpiochip0:0\"\nenable = \"gpiochip0:{ENABLE}\"");
    let config = majority().replace("device = \"/dev/watchdog0\"", &pins);
    let kill =
        format!("kill -KILL $(pidof latido)\nsleep 1\nsay level $({})\n", chip::read(ENABLE));
    for stays_armed in [true, false] {
        let before = format!("{}{}\n{VOTE}", chip::script(), chip::resistor(ENABLE, stays_armed));
        let watchdog = Watchdog { hardware: &[], drivers: &[&module, "softdog"] };
        let mut machine = play(&watchdog, &config, &before, &kill);
        machine.until(if stays_armed { "level 1" } else { "level 0" }, START);
        let console = Vec::from_iter(machine.console().split_whitespace()).join(" ");
        assert_eq!(console.contains("would disarm it"), !stays_armed, "{console}");
        let in_use = if stays_armed { "a chip" } else { "a kernel timer" };
        assert!(console.contains(in_use), "{console}");
    }
}
