//! Comparison of two nodes' files by `check`: whether the nodes hear each other, and what to copy.
use super::*;

const NODES: &str = "keepalive 1\ndeadtime 10\nauto_failback on\nnode alpha beta\n";

/// Compares two Heartbeat directories whose ha.cf files differ in these lines.
fn heartbeats(one: &str, other: &str) -> (CheckedConfigs, [Dir; 2]) {
    let dirs = [one, other].map(|lines| {
        Dir::heartbeat(Some(&format!("{lines}\n{NODES}")), Some("alpha 10.1.1.5/24/eth0\n"), None)
    });
    (check(dirs.iter().map(|dir| ConfigSource::Heartbeat(dir.0.to_path_buf())).collect()), dirs)
}

/// Compares two latido.toml files with these links.
fn tomls(one: &[&str], other: &[&str]) -> (CheckedConfigs, [Dir; 2]) {
    let start = TOML.find("[[link]]").expect("links");
    let end = TOML.find("[[group]]").expect("groups");
    let dirs = [one, other].map(|links| {
        let links: String = links.iter().map(|link| format!("[[link]]\n{link}\n")).collect();
        Dir::toml(&format!("{}{links}{}", &TOML[..start], &TOML[end..])).0
    });
    let sources = dirs.iter().map(|dir| ConfigSource::Latido(dir.0.join("latido.toml"))).collect();
    (check(sources), dirs)
}

/// Warnings and errors about the comparison, as one line.
fn findings(outcome: &CheckedConfigs) -> String {
    let found = outcome.checked.iter().flat_map(|(_, loaded)| &loaded.diagnostics);
    let warnings = found.filter(|one| one.message.contains("the nodes differ"));
    let warnings = warnings.map(|one| format!("{one} "));
    let errors = outcome.differences.iter().zip(&outcome.fixes);
    let errors = errors.map(|(what, fix)| format!("{what}; {fix} "));
    warnings.chain(errors).collect()
}

#[test]
fn nodes_that_never_hear_each_other_are_an_error_with_both_values() {
    for (one, other, parts) in [
        ("bcast eth0", "udpport 695\nbcast eth0", &["UDP port 694", "UDP port 695", "`udpport`"]),
        (
            "mcast eth0 225.0.0.1 694 1 0",
            "mcast eth0 225.0.0.7 694 1 0",
            &["multicast to 225.0.0.1,", "multicast to 225.0.0.7,", "the same group"],
        ),
        (
            "mcast eth0 225.0.0.1 694 1 0",
            "mcast eth1 225.0.0.1 700 1 0",
            &["UDP port 694", "UDP port 700", "the same port"],
        ),
        ("baud 9600\nserial /dev/ttyS0", "serial /dev/ttyS1", &["9600 baud", "19200", "`baud`"]),
        ("bcast eth0", "mcast eth0 225.0.0.1 694 1 0", &["broadcast,", "multicast", "same kind"]),
        ("bcast eth0", "serial /dev/ttyS0", &["eth0 broadcast", "/dev/ttyS0", "same kind"]),
        (
            "ucast eth0 10.1.1.2",
            "ucast eth0 10.1.1.2",
            &["only to 10.1.1.2", "own address", "both nodes"],
        ),
    ] {
        let (outcome, _dirs) = heartbeats(one, other);
        assert!(outcome.failed(), "{one} | {other}");
        assert_eq!(outcome.differences.len(), 1, "{one} | {other}: {:?}", outcome.differences);
        let text = outcome.text(false);
        assert!(text.contains("error: "), "{text}");
        let findings = findings(&outcome);
        for part in parts {
            assert!(findings.contains(part), "`{part}` is missing: {findings}");
        }
        assert!(
            outcome.json()["differences"][0].as_str().unwrap().contains("connect"),
            "{findings}"
        );
    }
}

#[test]
fn a_path_that_stays_silent_beside_one_that_works_is_a_warning() {
    let (outcome, dirs) =
        heartbeats("bcast eth0\nserial /dev/ttyS0", "serial /dev/ttyS1\nudpport 695\nbcast eth0");
    assert!(!outcome.failed(), "{}", outcome.text(false));
    let checked = outcome.checked[1].1.clone();
    let found = find(&checked, "UDP port 694");
    assert_eq!((found.severity, found.line), (Severity::Warning, 2), "{found}");
    assert!(found.file.starts_with(&dirs[1].0) && found.message.contains("UDP port 695"));
    assert!(outcome.text(false).contains("works; 0 errors and 1 warning"));
    let tagged = "ethernet = \"eth1\"\nvlan = 5";
    let (outcome, _dirs) = tomls(&[tagged], &["ethernet = \"eth1\""]);
    assert!(!outcome.failed(), "a switch may take the tag off: {}", findings(&outcome));
    assert!(findings(&outcome).contains("VLAN 5"), "{}", findings(&outcome));
    let (outcome, _dirs) = tomls(&[tagged], &["ethernet = \"eth1\"\nvlan = 6"]);
    assert!(outcome.failed() && findings(&outcome).contains("VLAN 6"), "{}", findings(&outcome));
}

#[test]
fn link_names_and_peers_may_differ() {
    for (one, other) in [
        ("bcast eth0 eth1", "bcast enp3s0 enp4s0"),
        ("bcast eth0\nserial /dev/ttyS0", "bcast eth0\nserial /dev/ttyUSB0"),
        ("bcast eth0 eth1", "bcast eth0"),
        ("ucast eth0 10.1.1.2", "ucast eth0 10.1.1.1"),
        ("ucast eth0 10.1.1.1\nucast eth0 10.1.1.2", "ucast eth0 10.1.1.1"),
        ("ucast eth0 10.1.1.1\nucast eth0 10.1.1.2", "ucast eth0 10.1.1.1\nucast eth0 10.1.1.2"),
        ("udpport 695\nbcast eth0", "udpport 695\nbcast eth0"),
    ] {
        let (outcome, _dirs) = heartbeats(one, other);
        assert!(!outcome.failed(), "{one} | {other}: {}", findings(&outcome));
        assert_eq!(findings(&outcome), "", "{one} | {other}");
    }
}

#[test]
fn the_fix_names_the_file_that_differs() {
    let pair = |one: Dir, other: Dir| {
        let sources = [&one, &other].map(|dir| ConfigSource::Heartbeat(dir.0.to_path_buf()));
        findings(&check(sources.to_vec()))
    };
    let usual = || Dir::heartbeat(None, None, None);
    let keys = Dir::heartbeat(None, None, Some("auth 1\n1 sha1 another-secret-of-that-length\n"));
    let said = pair(usual(), keys);
    assert!(said.contains("does not accept") && said.contains("copy authkeys"), "{said}");
    assert!(!said.contains("haresources") && !said.contains("ha.cf"), "{said}");
    // The secret is the same, but the encryption key also depends on the node names.
    let names = HA_CF.replace("alpha beta", "alpha.example.org beta.example.org");
    let long = Dir::heartbeat(Some(&names), Some("alpha.example.org 10.1.1.5/24/eth0\n"), None);
    let said = pair(usual(), long);
    assert!(said.contains("nodes: `alpha, beta`") && said.contains("`node` lines"), "{said}");
    assert!(!said.contains("does not accept") && !said.contains("authkeys"), "{said}");
    let times = HA_CF.replace("deadtime 10", "deadtime 12");
    let said = pair(usual(), Dir::heartbeat(Some(&times), None, None));
    assert!(said.contains("ha.cf of both nodes") && !said.contains("haresources"), "{said}");
}
