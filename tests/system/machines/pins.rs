//! Pins of the kernel's simulated GPIO chip: a relay that really switches the other machine off, a
//! heartbeat wire, LEDs and a button. The test simulates the wiring.
use super::board::Board;
use super::chip::{self, level, pull};
use super::site::{Kit, LONG, Site, up};
use latido_lab::cable::{CableEnd, NullModem};
use std::time::{Duration, Instant};

const RELAY: u32 = 0;
const SENSE: u32 = 1;
const OWNER: u32 = 4;
const STANDBY: u32 = 5;
const ALARM: u32 = 6;
const BUTTON: u32 = 7;

const FENCING: &str = r#"
[quorum]
rule = "fencing"
[[fence]]
nodes = ["alpha", "beta"]
gpio = "gpiochip0:0"
sense = "gpiochip0:1"
settle = "500ms"
timeout = "8s"
"#;

const PANEL: &str = r#"
[quorum]
rule = "assume-dead"
[[link]]
gpio = "gpiochip0:2"
watch = "gpiochip0:3"
[panel]
owner = "gpiochip0:4"
standby = "gpiochip0:5"
alarm = "gpiochip0:6"
button = "!gpiochip0:7"
"#;

/// Connects a machine's pin 2 to the other's pin 3, over a serial line unknown to the daemon.
const WIRE: &str = r#"
world=$(echo /sys/devices/platform/gpio-sim.0/gpiochip*)
stty -F /dev/witness raw -echo
last=
while :; do
    read -r level <$world/sim_gpio2/value
    [ "$level" = "$last" ] || echo "$level"
    last=$level
    usleep 30000
done >/dev/witness &
while read -r level; do
    case $level in 1) echo pull-up ;; 0) echo pull-down ;; esac >$world/sim_gpio3/pull
done </dev/witness &
"#;

/// Two PCs with the simulated chip.
fn pair(config: &str, script: &str, extra: [&[std::path::PathBuf]; 2]) -> Site {
    let module = chip::module();
    let site = Site::new(&Kit {
        boards: [Board::Pc, Board::Pc],
        config,
        drivers: &[&module],
        script: &(chip::script() + script),
        extra,
        ..Kit::default()
    });
    site.machines.iter().for_each(up);
    site.met();
    site
}

/// Waits until a GPIO line has the given level.
fn until(site: &Site, node: usize, line: u32, high: bool) {
    let deadline = Instant::now() + LONG;
    while level(&site.machines[node], line) != high {
        assert!(Instant::now() < deadline, "line {line} is not {high}: {}", site.log(node));
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
#[ignore = "emulated machines: LATIDO_MACHINES=1 ./test"]
fn a_relay_fences_a_hung_owner_before_the_takeover() {
    let mut site = pair(FENCING, "", [&[], &[]]);
    let hung = Instant::now();
    let (code, said) = site.machines[0].run("kill -STOP $(pidof latido)");
    assert_eq!(code, 0, "{said}");
    until(&site, 1, RELAY, true);
    let cut = site.machines[0].cut();
    assert!(!site.owners(hung).contains(&"beta"), "taken over before the power was off");
    pull(&site.machines[1], SENSE, false);
    let taken = site.taken_by(1, cut);
    println!("taken over {:?} after the relay, {:?} after the hang", taken - cut, taken - hung);
    until(&site, 1, RELAY, false);
    pull(&site.machines[1], SENSE, true);
    site.boot(0);
    site.met();
    assert_eq!(site.owners(taken), ["beta"], "who comes back takes nothing");
}

#[test]
#[ignore = "emulated machines: LATIDO_MACHINES=1 ./test"]
fn leds_a_button_and_a_heartbeat_wire_work() {
    let folder = super::Folder::new();
    let ends = ["one", "two"].map(|end| folder.path().join(end));
    let wire = NullModem::new(ends, None).expect("a wire");
    let ends = [wire.path(CableEnd::First), wire.path(CableEnd::Second)];
    let site = pair(PANEL, WIRE, [&ends[..1], &ends[1..]]);
    let lamps = |owner: usize| {
        until(&site, owner, OWNER, true);
        until(&site, owner, STANDBY, false);
        until(&site, 1 - owner, OWNER, false);
        until(&site, 1 - owner, STANDBY, true);
    };
    lamps(0);
    // Pull the pin to ground and release it: first too briefly, then for long enough.
    let push = |seconds: f32| {
        let world = "$(echo /sys/devices/platform/gpio-sim.0/gpiochip*)";
        let line = format!("{world}/sim_gpio{BUTTON}/pull");
        let hold = format!("echo pull-down >{line}; sleep {seconds}; echo pull-up >{line}");
        assert_eq!(site.machines[0].run(&hold).0, 0);
    };
    let pushed = Instant::now();
    push(0.3);
    std::thread::sleep(Duration::from_secs(2));
    assert_eq!(site.owners(pushed), ["alpha"], "a tap is too short: {}", site.log(0));
    push(3.0);
    site.taken_by(1, pushed);
    lamps(1);
    assert_eq!(site.owners(pushed), ["alpha", "beta"]);
    // All links are cut, but the wire still pulses, so the owner's main loop is running.
    let cut = Instant::now();
    site.isolate(true);
    let taken = site.taken_by(0, cut);
    let log = site.log(0);
    println!("the wire held the takeover up: {:?} after the cut", taken - cut);
    assert!(taken - cut > Duration::from_secs(7), "three times `dead`: {:?}: {log}", taken - cut);
    assert!(log.contains("heartbeat wire gpiochip0:3: receiving pulses"), "{log}");
    until(&site, 0, ALARM, true);
    site.isolate(false);
    site.met();
    until(&site, 0, ALARM, false);
}
