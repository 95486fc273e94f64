//! Common mistakes in uplink configuration.
use super::*;

/// Two uplinks, the first with these lines.
fn uplinks(lines: &str) -> Loaded {
    let second = "[[uplink]]\nname = \"lte\"\ninterface = \"eth1\"\naddress = \"192.168.8.9/24\"\n";
    let first = format!("[[uplink]]\nname = \"fibre\"\ninterface = \"eth0\"\n{lines}\n");
    Dir::toml(&format!("{TOML}\n{second}{first}")).1
}

#[test]
fn invalid_values_are_reported_with_a_fix() {
    assert_eq!(said(&uplinks("gateway = \"192.168.1.1\"")), "");
    assert_eq!(said(&uplinks("gateway6 = \"fe80::1\"")), "");
    for (lines, message, fix) in [
        ("nodes = [\"pie\"]", "unknown node pie", "did you mean `pi`?"),
        (
            "address = \"192.168.8.9/24\"",
            "lte and fibre have the same address",
            "its own router's network",
        ),
        (
            "gateway = \"192.168.1.1\"\ntargets = [\"192.168.1.1\", \"192.168.1.2\"]",
            "the router responds even when its uplink is down",
            "\"1.1.1.1\"",
        ),
        (
            "targets = [\"one.one\", \"8.8.8.8\"]",
            "`one.one` is not a valid IPv4 address",
            "\"1.1.1.1\"",
        ),
        (
            "gateway = \"192.168.1.1/24\"",
            "`192.168.1.1/24` is not a valid IPv4 address",
            "\"192.168.1.1\"",
        ),
        (
            "gateway6 = \"fe80::1%eth0\"",
            "is not a valid IPv6 router address",
            "without the interface",
        ),
        ("dns = [\"127.0.0.53\"]", "127.0.0.53 is a loopback address", "\"1.1.1.1\""),
        ("http_contains = \"success\"", "`http_contains` requires `http`", "add `http"),
    ] {
        let loaded = uplinks(lines);
        let found = find(&loaded, message);
        assert!(found.is_error() && found.fix.contains(fix), "{lines}: {}", said(&loaded));
    }
}

/// In many offices the router is the only name server, and its DNS service can fail separately.
#[test]
fn the_router_may_be_the_dns_probe_if_other_probes_exist() {
    let router = "gateway = \"192.168.1.1\"\ndns = [\"192.168.1.1\"]";
    assert_eq!(said(&uplinks(router)), "");
    let alone = uplinks(&format!("{router}\ntargets = []"));
    assert!(find(&alone, "the router responds even when its uplink is down").is_error());
}

#[test]
fn a_route_that_would_outlive_its_source_is_named() {
    let with = |table: &str| {
        let route = format!("{{ route = \"default via 10.9.0.1 src 10.9.0.9{table}\" }}");
        let group = format!("name = \"out\"\nresources = [{{ address = \"10.9.0.9\" }}, {route}]");
        Dir::toml(&format!("{TOML}\n[[group]]\n{group}\n")).1
    };
    assert!(!said(&with("")).contains("outlives"));
    assert!(!find(&with(" table 9"), "this route outlives 10.9.0.9").is_error());
}
