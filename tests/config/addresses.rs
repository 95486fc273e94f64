//! Address settings in `latido.toml` other than their placement.
use super::*;
use latido_config::{AddressConfig, ResourceSpec};
use std::net::IpAddr;

const ADDRESS: &str = "{ address = \"192.168.0.20/24\", interface = \"eth0\" }";

/// TOML with extra keys for the group and for its address.
pub(crate) fn with(group: &str, address: &str) -> Loaded {
    let text = TOML.replacen("failback = \"auto\"", &format!("failback = \"auto\"\n{group}"), 1);
    assert!(text.contains(ADDRESS), "{text}");
    let written = format!("{} , {address} }}", ADDRESS.trim_end_matches(" }"));
    let written = if address.is_empty() { ADDRESS.to_owned() } else { written };
    Dir::toml(&text.replacen(ADDRESS, &written, 1)).1
}

fn address(loaded: &Loaded) -> AddressConfig {
    match &good(loaded).groups[0].resources[0].kind {
        ResourceSpec::Address(address) => address.clone(),
        other => panic!("{other:?}"),
    }
}

#[test]
fn an_address_is_announced_every_minute_and_the_gateway_is_asked() {
    let usual = address(&with("", "")).announcing;
    assert_eq!((usual.every, usual.check), (Duration::from_secs(60), true));
    assert!(usual.neighbours.is_empty());
}

#[test]
fn address_settings_override_group_settings() {
    let group = "reannounce = \"5m\"\nneighbours = [\"192.168.0.7\"]\nannounce_check = false\n";
    let found = address(&with(group, "")).announcing;
    assert_eq!((found.every, found.check), (Duration::from_secs(300), false));
    assert_eq!(found.neighbours, [std::net::Ipv4Addr::new(192, 168, 0, 7)]);
    let found = address(&with(group, "reannounce = 0, announce_check = true")).announcing;
    assert_eq!((found.every, found.check), (Duration::ZERO, true));
    assert_eq!(found.neighbours.len(), 1);
    let found = address(&with(group, "reannounce = false, neighbours = []")).announcing;
    assert_eq!((found.every, found.neighbours.len()), (Duration::ZERO, 0));
}

#[test]
fn invalid_values_are_reported_with_a_fix() {
    for (group, address, message, fix) in [
        ("reannounce = \"10ms\"", "", "`reannounce` is out of range", "0 for never"),
        ("reannounce = 60", "", "`reannounce = 60` is not a valid duration", "60s"),
        ("", "reannounce = true", "`reannounce` is true or false", "duration"),
        ("neighbours = [\"router\"]", "", "`router` is not a valid IPv4 address", "192.168.0.1"),
        ("", "virtual_mac = \"01:00:5e:00:00:01\"", "a unicast MAC address", "00:00:5e:00:01:33"),
        (
            "",
            "virtual_mac = '02:00:00:00:00:01' }, \
             { address = 'fd00::1', virtual_mac = '02:00:00:00:00:01'",
            "conflicts with",
            "IP version",
        ),
        (
            "",
            "virtual_mac = true, label = \"eth0:0\"",
            "a label conflicts with `virtual_mac`",
            "remove",
        ),
        ("virtual_mac = true", "", "unknown key `virtual_mac` in [[group]]", ""),
    ] {
        let said = said(&with(group, address));
        assert!(said.contains(message) && said.contains(fix), "{group}{address}: {said}");
    }
    let v6 = TOML.replacen("192.168.0.20/24", "2001:db8::20/64", 1);
    let v6 = v6.replacen("interface = \"eth0\" }", "neighbours = [\"10.0.0.1\"] }", 1);
    let said = said(&Dir::toml(&v6).1);
    assert!(said.contains("`neighbours` does not apply to an IPv6 address"), "{said}");
    let service = TOML.replacen("service = \"vsftpd\"", "service = \"x\", virtual_mac = true", 1);
    let said = super::said(&Dir::toml(&service).1);
    assert!(said.contains("`virtual_mac` does not apply to a service"), "{said}");
}

#[test]
fn a_virtual_mac_is_the_same_on_both_nodes_and_they_agree_that_there_is_one() {
    let (one, other) = (with("", "virtual_mac = true"), with("", "virtual_mac = true"));
    let mac = address(&one).virtual_mac.expect("one");
    assert_eq!(address(&other).virtual_mac, Some(mac));
    assert_eq!(mac[0], 2, "locally administered");
    assert_eq!(address(&with("", "virtual_mac = false")).virtual_mac, None);
    let without = with("", "");
    assert_ne!(good(&one).digest(), good(&without).digest());
    // The announcement interval may differ between nodes.
    assert_eq!(good(&with("reannounce = 0", "")).digest(), good(&without).digest());
    assert!(matches!(address(&one).address, IpAddr::V4(_)));
}
