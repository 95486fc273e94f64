//! The output of `latido check` on serial lines.
use crate::world;
use crate::world::key_file;
use latido_testing::TempDir;
use std::fs;
use std::os::unix::fs::PermissionsExt;

/// Checks a cluster of these nodes with this `[[link]]`; returns the exit code and output.
fn check(nodes: &[&str], dead: &str, link: &str) -> (i32, String) {
    let dir = TempDir::new();
    let rule = if nodes.len() > 2 { "majority" } else { "assume-dead" };
    let text = format!(
        "[cluster]\nname = \"wired\"\nnodes = {nodes:?}\n\
         [timing]\ninterval = \"100ms\"\ndead = \"{dead}\"\nwarn = \"300ms\"\n\
         initial_dead = \"30s\"\n[quorum]\nrule = \"{rule}\"\n[keys]\nfile = \"keys\"\n\
         [[link]]\nserial = \"/dev/ttyS77\"\n{link}\n\
         [[link]]\nudp = \"broadcast\"\ninterface = \"eth0\"\n\
         [[group]]\nname = \"web\"\nprefer = {nodes:?}\n\
         resources = [{{ address = \"192.168.7.9/24\" }}]\n"
    );
    fs::write(dir.join("latido.toml"), text).unwrap();
    fs::write(dir.join("keys"), key_file()).unwrap();
    fs::set_permissions(dir.join("keys"), fs::Permissions::from_mode(0o600)).unwrap();
    let file = dir.join("latido.toml").display().to_string();
    let (code, out, err) = world::run(&["check", "--config", &file]);
    // Long lines are wrapped to the terminal width.
    let words = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    (code, words(&format!("{out} {err}")))
}

#[test]
fn check_prints_the_cycle_time_of_a_bus() {
    let nodes = ["pi", "laptop", "shed"];
    let (code, said) = check(&nodes, "2s", "baud = 115200\nmode = \"rs485\"");
    assert_eq!(code, 0, "{said}");
    assert!(said.contains("RS-485: 3 nodes, each gets a turn at least every 1"), "{said}");
    assert!(said.contains("one heartbeat in 2"), "{said}");
}

#[test]
fn a_bus_that_cannot_work_is_refused_with_a_fix() {
    let nodes = ["pi", "laptop", "shed"];
    let (code, said) = check(&nodes, "2s", "baud = 9600\nmode = \"rs485\"");
    assert_eq!(code, 1, "{said}");
    assert!(said.contains("must exceed four such cycles"), "{said}");
    assert!(
        said.contains("raise the baud rate on all nodes, shorten `slot`, or set dead above"),
        "{said}"
    );
    let (code, said) = check(&nodes, "4s", "baud = 9600\nmode = \"rs485\"\nslot = \"10ms\"");
    assert_eq!(code, 0, "{said}");
}

#[test]
fn check_prints_the_capacity_of_a_slow_cable() {
    let (code, said) = check(&["pi", "laptop"], "2s", "baud = 9600");
    assert_eq!(code, 0, "{said}");
    assert!(said.contains("9600 baud is too slow for a heartbeat every 100ms"), "{said}");
    assert!(said.contains("(9600 baud; a frame of 1"), "{said}");
    assert!(said.contains("one heartbeat in 2: every 200ms"), "{said}");
    let (_, said) = check(&["pi", "laptop"], "400ms", "baud = 9600");
    assert!(said.contains("or this line alone cannot keep the nodes connected"), "{said}");
}

#[test]
fn invalid_serial_settings_are_reported() {
    let pair = ["pi", "laptop"];
    for (link, says) in [
        ("flow = \"xonxoff\"", "`flow` cannot be \"xonxoff\""),
        ("mode = \"rs458\"", "did you mean"),
        ("slot = \"5ms\"", "`slot` does not apply to a RS-232 link"),
        ("mode = \"rs485\"\nflow = \"rtscts\"", "`flow` does not apply to a RS-485 link"),
        ("mode = \"rs485\"\nslot = \"5s\"", "`slot` is out of range"),
        ("modem_lines = \"on\"", "`modem_lines` cannot be \"on\""),
        ("baud = 10", "baud"),
    ] {
        let (code, said) = check(&pair, "2s", link);
        assert!(code == 1 && said.contains(says), "{link}: {said}");
    }
    let (code, said) = check(&pair, "2s", "flow = \"rtscts\"");
    assert_eq!(code, 0, "{said}");
    assert!(said.contains("a dead peer blocks this node's heartbeats"), "{said}");
}
