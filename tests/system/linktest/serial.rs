//! Tests of each wiring fault on a serial line.
use super::line::{DAEMON, Line, RemoteEnd, UNCONNECTED};
use super::{ConfigDir, assert_verdict, world};
use std::process::{Command, Stdio};

/// The verdict for a serial line with this remote end.
fn verdict(far: RemoteEnd, args: &[&str]) -> (i32, serde_json::Value) {
    let line = Line::new(far);
    let place = ConfigDir::new(&line.device);
    place.test(&[&["serial", &line.path(), "--seconds", "2"], args].concat())
}

#[test]
fn a_good_line_passes_and_the_daemon_does_not_mistake_the_test_for_its_peer() {
    let found = verdict(DAEMON, &[]);
    assert_verdict(&found, 0, "none", &["works both ways with laptop", "round trip"]);
    assert_eq!(found.1["heard_by"][0][0], "laptop");
    // The line's name in the configuration works too.
    let line = Line::new(DAEMON);
    let place = ConfigDir::new(&line.device);
    assert_verdict(&place.test(&[&line.path()]), 0, "none", &["works both ways with laptop"]);
}

#[test]
fn a_silent_line_is_reported_with_hints() {
    let found = verdict(UNCONNECTED, &[]);
    assert_verdict(&found, 1, "silence", &["nothing received", "null-modem", "pins 2 and 3"]);
}

#[test]
fn an_echo_is_reported_as_a_loopback_plug_or_bus_echo() {
    let found = verdict(RemoteEnd { echo: true, ..UNCONNECTED }, &[]);
    assert_verdict(&found, 0, "loopback", &["own echo", "loopback plug", "RS-485"]);
    let found = verdict(RemoteEnd { echo: true, ..DAEMON }, &[]);
    assert_verdict(&found, 0, "none", &["works both ways with laptop", "RS-485 adapter echo"]);
}

#[test]
fn a_wrong_baud_rate_is_reported_with_the_right_one() {
    let found = verdict(RemoteEnd { baud: 38_400, ..DAEMON }, &["--baud", "9600"]);
    assert_verdict(&found, 1, "wrong-speed", &["only noise at 9600 baud", "frames at 38400 baud"]);
    assert_eq!(found.1["works_at"], 38_400);
}

#[test]
fn garbage_at_every_baud_rate_is_reported_as_noise() {
    let found = verdict(RemoteEnd { noise: true, ..UNCONNECTED }, &[]);
    assert_verdict(&found, 1, "noise", &["no complete frame", "other speeds", "ground wire"]);
}

#[test]
fn a_one_way_line_is_reported() {
    let found = verdict(RemoteEnd { hears: false, ..DAEMON }, &[]);
    let expected =
        ["one direction only", "frames from laptop arrive", "ours are not received", "our TX"];
    assert_verdict(&found, 1, "not-heard", &expected);
}

#[test]
fn a_wrong_key_is_distinguished_from_another_cluster() {
    let found = verdict(RemoteEnd { key: 0x77, ..DAEMON }, &[]);
    assert_verdict(&found, 1, "wrong-key", &["their key 1 differs from ours", "latido key list"]);
    let found = verdict(RemoteEnd { cluster: "home", ..DAEMON }, &[]);
    assert_verdict(&found, 1, "other-cluster", &["right key", "\"home\", not \"Home\""]);
    let found = verdict(RemoteEnd { cluster: "office", key: 0x77, ..DAEMON }, &[]);
    assert_verdict(
        &found,
        1,
        "other-cluster",
        &["only frames of another cluster", "wrong machine"],
    );
}

#[test]
fn a_port_can_be_tested_without_a_configuration() {
    for (far, code, fault) in [
        (RemoteEnd { echo: true, ..UNCONNECTED }, 0, "loopback"),
        (DAEMON, 1, "no-key"),
        (UNCONNECTED, 1, "silence"),
    ] {
        let line = Line::new(far);
        // Use a runtime directory that does not exist.
        let none = ["--runtime-dir", "/nonexistent/latido"];
        let path = line.path();
        let args = [&["link", "test", "--json", "serial", &path, "--seconds", "1"], &none[..]];
        let (exit, text, errors) = world::run(&args.concat());
        let verdict =
            serde_json::from_str(text.trim()).unwrap_or_else(|_| panic!("{text}{errors}"));
        assert_verdict(&(exit, verdict), code, fault, &[]);
    }
}

#[test]
fn the_process_that_holds_the_port_is_reported() {
    let line = Line::new(DAEMON);
    let place = ConfigDir::new(&line.device);
    let port = std::fs::File::open(&line.device).expect("the device");
    let mut holder =
        Command::new("sleep").arg("60").stdin(Stdio::from(port)).spawn().expect("a process");
    let found = place.test(&["serial", &line.path()]);
    let pid = holder.id();
    holder.kill().expect("it runs");
    holder.wait().expect("it ended");
    assert_verdict(&found, 1, "held", &["is held by sleep", &format!("process {pid}")]);
    assert_verdict(&place.test(&["serial", &line.path()]), 0, "none", &[]);
}

#[test]
fn an_unusable_device_is_reported() {
    let place = ConfigDir::new("/dev/ttyUSB99".as_ref());
    assert_verdict(
        &place.test(&["serial", "/dev/ttyUSB99"]),
        1,
        "not-opened",
        &["/dev/ttyUSB99 does not exist"],
    );
    assert_verdict(
        &place.test(&["serial", "/etc/passwd"]),
        1,
        "not-opened",
        &["not a serial device"],
    );
}

#[test]
fn invalid_arguments_are_usage_errors() {
    let place = ConfigDir::new("/dev/ttyUSB99".as_ref());
    let config = place.dir.join("latido.toml").display().to_string();
    let named = ["--node", "pi", "--config", &config];
    for (args, words) in [
        (&[][..], "LINK"),
        (&["serial"], "must be followed by a device or interface"),
        (&["serial", "/dev/null", "--baud", "x"], "--baud"),
        (&["serial", "/dev/null", "--vlan", "5"], "--vlan requires `ethernet`"),
        (&["ethernet", "eth0", "--vlan", "5000"], "5000"),
        (&["ethernet", "eth0", "--port", "694"], "--port requires `udp`"),
        (&["udp", "eth0", "--baud", "9600"], "--baud requires `serial`"),
        (&["eth0", "broadcast", "--baud", "9600"], "not a serial link"),
        (&["/dev/ttyUSB7"], "the links are: /dev/ttyUSB99, eth0 broadcast"),
    ] {
        let all = [&["link", "test", "--runtime-dir", "/nonexistent/latido"], &named[..], args];
        let (code, said, errors) = world::run(&all.concat());
        assert_eq!((code, said.as_str()), (2, ""), "{args:?}: {errors}");
        assert!(errors.contains(words), "{args:?}: {errors}");
    }
    let (code, _, errors) =
        world::run(&["link", "test", "--runtime-dir", "/nonexistent/latido", "eth0 broadcast"]);
    assert!(code == 2 && errors.contains("--config"), "{errors}");
}
