//! Reference hosts and the probe, in both configuration formats.
use super::*;

/// TOML with these lines in `[references]`.
fn toml(lines: &str) -> Loaded {
    Dir::toml(&format!("{TOML}\n[references]\n{lines}\n")).1
}

fn ha_cf(lines: &str) -> Loaded {
    Dir::heartbeat(Some(&format!("{HA_CF}{lines}\n")), None, None).load()
}

fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

#[test]
fn defaults() {
    let loaded = toml("hosts = [\"192.168.0.1\", [\"192.168.0.2\", \"switch.lan\"]]");
    assert_eq!(said(&loaded), "");
    let references = &good(&loaded).references;
    let expected = [vec!["192.168.0.1"], vec!["192.168.0.2", "switch.lan"]];
    assert_eq!(references.hosts, expected);
    assert_eq!(references.name(1), "192.168.0.2 or switch.lan");
    assert_eq!((references.interval, references.dead), (ms(200), ms(1000)));
    assert_eq!(references.settle, Some(ms(2000)));
    assert!(good(&loaded).probe, "assume-dead probes");
    let (_dir, loaded) = Dir::toml(TOML);
    assert_eq!(good(&loaded).references.hosts.len(), 0);
    // A short dead time for nodes does not apply to reference hosts.
    let times = "interval = \"10ms\"\nwarn = \"20ms\"\ndead = \"50ms\"\ninitial_dead = \"30s\"";
    let text = format!("{TOML}\n[references]\nhosts = [\"192.168.0.1\"]\n");
    let from = text.find("interval ").unwrap();
    let to = text.find("\n\n[quorum]").unwrap();
    let (_dir, loaded) = Dir::toml(&format!("{}{times}{}", &text[..from], &text[to..]));
    assert_eq!(good(&loaded).references.dead, ms(1000));
}

#[test]
fn explicit_values_override_the_defaults() {
    let loaded = toml(
        "hosts = [\"2001:db8::1\"]\ninterval = \"50ms\"\ndead = \"300ms\"\nsettle = \"500ms\"",
    );
    let references = &good(&loaded).references;
    assert_eq!((references.interval, references.dead), (ms(50), ms(300)));
    assert_eq!(references.settle, Some(ms(500)));
    let loaded = toml("hosts = [\"2001:db8::1\"]\nsettle = false");
    assert_eq!(good(&loaded).references.settle, None);
    let text = TOML.replace("\"assume-dead\"", "\"assume-dead\"\nprobe = false");
    assert!(!good(&Dir::toml(&text).1).probe);
}

#[test]
fn invalid_values_are_reported_with_a_fix() {
    let here = TOML.lines().count() + 3;
    for (lines, message, fix) in [
        ("hosts = []", "no reference hosts are listed", "router"),
        ("hosts = [[]]", "this list is empty", "remove"),
        ("hosts = \"192.168.0.1\"", "`hosts` is a string", "a list of strings and lists"),
        ("hosts = [1]", "`hosts` is a number", "a list of strings and lists"),
        ("hosts = [[1]]", "`hosts` is a number", "a string"),
        ("hosts = [\"192.168.0.300\"]", "`192.168.0.300` is not a valid address", "host name"),
        (
            "hosts = [\"192.168.0.20\"]",
            "192.168.0.20 cannot be a reference host: 192.168.0.20/24 moves with group ftp",
            "router",
        ),
        ("hosts = [\"127.0.0.1\"]", "127.0.0.1 cannot be a reference host", "router"),
        ("hosts = [\"224.0.0.1\"]", "224.0.0.1 cannot be a reference host", "router"),
        ("hosts = [\"fe80::1\"]", "fe80::1 cannot be a reference host", "router"),
        ("hosts = [\"10.0.0.1\", \"10.0.0.1\"]", "10.0.0.1 appears twice", "once"),
        ("host = [\"10.0.0.1\"]", "unknown key `host` in [references]", "did you mean `hosts`?"),
    ] {
        let loaded = toml(lines);
        let found = find(&loaded, message);
        assert!(found.is_error() && found.line == here, "{lines}: {}", said(&loaded));
        assert!(found.fix.contains(fix), "{lines}: {}", said(&loaded));
    }
    for (line, message) in [
        ("interval = \"400ms\"", "must be more than two of their intervals"),
        ("interval = \"0s\"", "interval of 0s is out of range"),
        ("dead = \"2ms\"", "interval of 400us is out of range"),
        ("dead = \"25h\"", "longer than a day"),
        ("settle = true", "`settle` is true or false"),
        ("settle = \"25h\"", "longer than a day"),
    ] {
        let times = if line.starts_with("interval = \"4") { "\ndead = \"800ms\"" } else { "" };
        let loaded = toml(&format!("hosts = [\"10.0.0.1\"]\n{line}{times}"));
        assert!(find(&loaded, message).is_error(), "{line}: {}", said(&loaded));
    }
    let loaded = toml("hosts = [\"10.0.0.1\"]\nsettle = \"100ms\"");
    good(&loaded);
    assert!(find(&loaded, "settle (100ms) is shorter than two").fix.contains("1s"));
    let three = TOML
        .replace("[\"pi\", \"debian\"]\n\n", "[\"pi\", \"debian\", \"nuc\"]\n\n")
        .replace("\"assume-dead\"", "\"majority\"\nprobe = true");
    let (_dir, loaded) = Dir::toml(&three);
    assert!(find(&loaded, "`probe` does not apply to the rule majority").is_error());
}

#[test]
fn a_reference_that_is_a_node_is_reported() {
    let loaded =
        ha_cf("ucast eth1 10.0.0.1\nucast eth1 10.0.0.2\nping_group all 10.0.0.1 10.0.0.9");
    good(&loaded);
    let found = find(&loaded, "10.0.0.1 is a cluster node (a peer of link eth1");
    assert!(!found.is_error() && found.fix.contains("router"), "{}", said(&loaded));
    assert!(!said(&loaded).contains("10.0.0.9 is a cluster node"));
}

#[test]
fn heartbeats_lines() {
    let loaded = ha_cf(
        "ping 10.0.0.1,10.0.0.2\nping6 2001:db8::1\nping_group routers 10.0.0.3 10.0.0.4\n\
         deadping 20\nrespawn hacluster /usr/lib/heartbeat/ipfail",
    );
    assert_eq!(said(&loaded), "");
    let references = &good(&loaded).references;
    let expected =
        [vec!["10.0.0.1"], vec!["10.0.0.2"], vec!["2001:db8::1"], vec!["10.0.0.3", "10.0.0.4"]];
    assert_eq!(references.hosts, expected);
    let timing = good(&loaded).timing;
    assert_eq!((references.interval, references.dead), (timing.interval, ms(20_000)));
    assert_eq!(references.settle, Some(ms(40_000)), "ipfail moves the groups");
    // Without ipfail, reference hosts move no group. Without deadping, deadtime applies.
    let loaded = ha_cf("ping 10.0.0.1");
    let references = &good(&loaded).references;
    assert_eq!((references.settle, references.dead), (None, good(&loaded).timing.dead));
    let loaded = ha_cf("ping 10.0.0.1\nping 10.0.0.1");
    assert_eq!(good(&loaded).references.hosts.len(), 1);
    assert_eq!(find(&loaded, "10.0.0.1 is listed twice").line, 8);
}

#[test]
fn two_nodes_must_agree_on_them() {
    let one = toml("hosts = [\"10.0.0.1\"]");
    for other in [
        TOML.to_string(),
        TOML.replace("\"assume-dead\"", "\"assume-dead\"\nprobe = false"),
        format!("{TOML}\n[references]\nhosts = [\"10.0.0.2\"]\n"),
        format!("{TOML}\n[references]\nhosts = [\"10.0.0.1\"]\nsettle = false\n"),
    ] {
        let (_dir, other) = Dir::toml(&other);
        assert_ne!(good(&one).digest(), good(&other).digest());
        assert!(!differences(good(&one), good(&other)).is_empty());
    }
}

#[test]
fn they_survive_migration_beside_a_fence_delay() {
    let text = TOML.replace("\"assume-dead\"", "\"fencing\"\nfence_delay = \"17s\"");
    let text = format!(
        "{text}\n[references]\nhosts = [\"10.0.0.1\"]\n[[fence]]\nnodes = [\"pi\", \"debian\"]\ncommand = \
         [\"/bin/true\"]\n"
    );
    let (dir, loaded) = Dir::toml(&text);
    let config = good(&loaded);
    dir.write("latido.toml", migrate_with_keys(config, &dir.0.join("keys")));
    let again = load(&config.source);
    assert_eq!(good(&again), config, "{}", said(&again));
}

#[test]
fn they_survive_migration() {
    for lines in [
        "hosts = [\"10.0.0.1\", [\"10.0.0.2\", \"gate.lan\"]]\nsettle = false",
        "hosts = [\"2001:db8::1\"]\ninterval = \"30ms\"\ndead = \"200ms\"\nsettle = \"7s\"",
    ] {
        let text = format!(
            "{}\n[references]\n{lines}\n",
            TOML.replace("-dead\"", "-dead\"\nprobe = false")
        );
        let (dir, loaded) = Dir::toml(&text);
        let config = good(&loaded);
        let again = migrate_with_keys(config, &dir.0.join("keys"));
        dir.write("latido.toml", &again);
        let again = load(&config.source);
        assert_eq!(good(&again), config, "{}", said(&again));
    }
}
