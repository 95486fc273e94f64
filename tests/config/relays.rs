//! Fence devices under `majority`, among them the relays of a witness.
use super::*;
use latido_config::lease::Silencer;
use latido_config::{DeviceKind, FenceDevice, Method};

const WITNESS: &str = "\n[[witness]]\nname = \"pico\"\n";

/// [`TOML`] under the rule majority with a witness, and these lines at the end.
fn majority(more: &str) -> (Dir, Loaded) {
    let text = TOML.replace("rule = \"assume-dead\"", "rule = \"majority\"");
    Dir::toml(&format!("{text}{WITNESS}{more}"))
}

fn device(lines: &str) -> (Dir, Loaded) {
    majority(&format!("[[fence]]\nnodes = [\"pi\", \"debian\"]\n{lines}\n"))
}

#[test]
fn the_relays_of_a_witness_are_a_device() {
    let (_dir, loaded) = device("witness = \"Pico\"");
    let config = good(&loaded);
    let [relays] = &config.fencing.devices[..] else { panic!("one device") };
    assert_eq!(relays.kind, DeviceKind::Witness("pico".into()));
    assert_eq!((relays.method, relays.nodes.len()), (Method::Reset, 2));
    assert_eq!(config.devices_of(0).map(FenceDevice::name).collect::<Vec<_>>(), ["witness pico"]);
    // The configuration survives a round trip through TOML.
    let (_dir, again) = Dir::toml(&to_toml(config).replace("/etc/latido/keys", "keys"));
    assert_eq!(good(&again).fencing, config.fencing);
}

#[test]
fn services_wait_for_the_power_where_nothing_else_ends_them() {
    let longest = |loaded: &Loaded| {
        let config = good(loaded);
        (
            config.waits_for_power(&config.groups[0]),
            config.takeover(&config.groups[0], Silencer::Gate).total,
        )
    };
    let (_dir, without) = majority("");
    let (_dir, with) = device("witness = \"pico\"\ntimeout = \"4s\"");
    let (before, after) = (longest(&without), longest(&with));
    assert_eq!((before.0, after.0), (false, true));
    assert_eq!(after.1, before.1 + Duration::from_secs(4));
    let (_dir, hollow) = device("agent = \"fence_dummy\"");
    assert_eq!(longest(&hollow), before, "its word proves nothing");
    let (_dir, watched) = device("witness = \"pico\"\n[watchdog]\ntimeout = \"10s\"");
    assert!(!longest(&watched).0, "the watchdog ends them");
}

#[test]
fn what_a_witness_cannot_do_is_refused() {
    let at = TOML.lines().count() + 4;
    for (lines, line, message, fix) in [
        ("witness = \"pica\"", 0, "unknown witness pica", "did you mean `pico`?"),
        ("witness = \"pico\"\ntimeout = \"1s\"", 0, "the timeout (1s) expires before", "2s"),
        ("witness = \"pico\"\non = false", 3, "`on` does not apply to a witness's relay", "remove"),
        ("witness = \"pico\"\nmethod = \"off\"", 3, "`method` does not apply", "remove"),
    ] {
        let (_dir, loaded) = device(lines);
        only_error(&loaded, at + line, message, fix);
    }
}
