//! Tests of each setting in Heartbeat's files.
use super::*;

/// Loads `HA_CF` with `line` appended as line 7.
fn with(line: &str) -> Loaded {
    Dir::heartbeat(Some(&format!("{HA_CF}{line}\n")), None, None).load()
}

fn resources(line: &str) -> Loaded {
    Dir::heartbeat(None, Some(line), None).load()
}

#[test]
fn a_valid_configuration_has_no_diagnostics() {
    let loaded = with("");
    good(&loaded);
    assert_eq!(said(&loaded), "");
}

#[test]
fn times() {
    for (value, millis) in [
        ("2", 2_000),
        ("1s", 1_000),
        ("500ms", 500),
        (".5", 500),
        ("500MSEC", 500),
        ("1.5s", 1_500),
    ] {
        let loaded = with(&format!("keepalive {value}"));
        assert_eq!(good(&loaded).timing.interval, Duration::from_millis(millis), "{value}");
    }
    for value in ["x", "0", "-1", "1x", "1..5"] {
        let loaded = with(&format!("keepalive {value}"));
        assert!(loaded.config.is_none(), "{value}");
        assert_eq!(errors(&loaded)[0].line, 7, "{value}");
    }
    let loaded = with("deadtime 30s\ninitdead 2m");
    assert_eq!(good(&loaded).timing.dead, Duration::from_secs(30));
    assert_eq!(good(&loaded).timing.initial_dead, Duration::from_secs(120));
    let loaded = with("deadtime 8 20");
    assert_eq!(good(&loaded).timing.dead, Duration::from_secs(20), "the last counts");
    assert!(find(&loaded, "using the last, `20`").line == 7);
}

#[test]
fn defaults_of_initdead() {
    for (dead, initial) in [("5", 12), ("8", 16), ("10", 20), ("11", 11), ("30", 30)] {
        let loaded = with(&format!("deadtime {dead}"));
        assert_eq!(good(&loaded).timing.initial_dead, Duration::from_secs(initial), "{dead}");
    }
}

#[test]
fn relations_of_times() {
    only_error(&with("deadtime 2"), 7, "dead (2s) must be more than two intervals", "5s");
    only_error(&with("initdead 5"), 7, "initial dead (5s) is shorter than dead (10s)", "");
    let loaded = with("warntime 60");
    assert_eq!(good(&loaded).timing.warn, Duration::from_secs(5));
    assert!(find(&loaded, "warntime is not between").fix.contains("5s is used"));
}

#[test]
fn wrong_values_are_reported_with_a_fix() {
    for (line, message, fix) in [
        ("udpport 99999", "invalid UDP port `99999`", "65535"),
        ("udpport 0", "invalid UDP port `0`", "694"),
        ("baud fast", "invalid baud rate `fast`", "19200"),
        ("serial ttyS1", "`ttyS1` is not an absolute path", "/dev/ttyS1"),
        ("bcast eth0:1", "invalid interface name `eth0:1`", "`eth0`"),
        ("ucast eth0", "ucast takes an interface and one peer", "ucast eth0 192"),
        ("ucast eth0 10.0.0.300", "invalid peer `10.0.0.300`", "host name"),
        ("ucast6 eth1 fe80::1%eth0", "the scope of `fe80::1%eth0` is not eth1", "%eth1"),
        ("mcast eth0 225.0.0.1 694 1", "mcast takes five values", "694 1 0"),
        ("mcast eth0 10.0.0.1 694 1 0", "`10.0.0.1` is not a multicast", "225"),
        ("mcast eth0 225.0.0.1 694 1 2", "loop cannot be `2`", "0"),
        ("auto_failback maybe", "auto_failback cannot be `maybe`", "`on` or `off`"),
        ("realtime maybe", "realtime cannot be `maybe`", "`on` or `off`"),
        ("rtprio 100", "invalid real-time priority `100`", "99"),
        ("debug x", "invalid debug level `x`", "255"),
        ("Keepalive 2", "unknown directive `Keepalive`", "lower case: `keepalive`"),
        ("keepalvie 2", "unknown directive `keepalvie`", "did you mean `keepalive`?"),
        ("apphbd on", "unknown directive `apphbd`", ""),
        ("crm yes", "this is a Pacemaker cluster", "haresources"),
        ("autojoin any", "`autojoin any` is not supported", "node"),
        ("node n[1-3]", "invalid node name `n[1-3]`", "patterns"),
        ("node gamma", "3 nodes: the rule assume-dead requires exactly two", "majority"),
        ("respawn hacluster ipfail", "`ipfail` is not an absolute path", "/"),
        ("ping_group routers", "ping_group has no address", "router"),
        ("ping 300.0.0.1", "`300.0.0.1` is not a valid address", "host name"),
        ("ping6 192.168.1.1", "192.168.1.1 is not an IPv6 address", "`ping`"),
        ("ping 10.1.1.5", "10.1.1.5 cannot be a reference host: 10.1.1.5/24 moves", "router"),
        ("ping 127.0.0.1", "127.0.0.1 cannot be a reference host", "router"),
        ("watchdog watchdog", "`watchdog` is not an absolute path", "/dev/watchdog"),
    ] {
        only_error(&with(line), 7, message, fix);
    }
}

#[test]
fn unsupported_directives_are_reported() {
    for (line, message) in [
        ("hopfudge 1", "hopfudge is not used"),
        ("hopfudge x", "`hopfudge x` is not a number"),
        ("deadping 10", "deadping is not used: there are no reference hosts"),
        ("respawn hacluster /usr/lib/heartbeat/ipfail", "ipfail has no effect without reference"),
        ("respawn root /usr/bin/thing", "program /usr/bin/thing does not exist on this machine"),
        (
            "respawn root /usr/lib/heartbeat/dopd",
            "dopd is not started: it only works with Heartbeat",
        ),
        ("failfast root /bin/sh -x", "another node takes over this node's groups"),
        ("apiauth ipfail gid=haclient uid=hacluster", "apiauth is not used"),
        ("env STOPRETRYMAX=3", "STOPRETRYMAX has no effect"),
        ("env COLOUR", "`env COLOUR` has no value"),
        ("env THE-COLOUR=green", "invalid variable name `THE-COLOUR`"),
        ("use_logd yes", "use_logd is not used"),
        ("compression bz2", "compression is not used"),
        ("cluster mine", "cluster is not used"),
        ("nice_failback on", "nice_failback is obsolete"),
        ("auto_failback legacy", "auto_failback legacy"),
        ("logfacility local9", "unknown syslog facility `local9`"),
        ("logfile ha-log", "`ha-log` is not an absolute path"),
        ("node alpha", "node alpha is listed twice"),
        ("keepalive", "keepalive has no value"),
        ("bcast eth0", "duplicate of the link on line 4"),
        ("baud 9600", "baud applies only to the serial lines below it"),
        ("udpport 700", "udpport applies only to the bcast and ucast lines below it"),
    ] {
        let loaded = with(line);
        good(&loaded);
        assert_eq!(find(&loaded, message).line, 7, "{line}");
    }
    for line in ["use_logd off", "crm off", "autojoin none", "logfacility none"] {
        assert_eq!(said(&with(line)), "", "{line}: it is how it is");
    }
}

#[test]
fn links() {
    let loaded = with(
        "udpport 700\nbaud 9600\nbcast eth1,eth2 eth3\nucast eth1 10.0.0.1\n\
         ucast eth1 10.0.0.2\nucast6 eth1 fe80::2%eth1\nserial /dev/ttyUSB0",
    );
    let names: Vec<_> = good(&loaded).links.iter().map(|link| link.name.as_str()).collect();
    assert_eq!(
        names,
        [
            "eth0 broadcast",
            "/dev/ttyS0",
            "eth1 broadcast",
            "eth2 broadcast",
            "eth3 broadcast",
            "eth1 unicast",
            "/dev/ttyUSB0"
        ]
    );
    let peers = ["10.0.0.1", "10.0.0.2", "fe80::2"].map(str::to_string).to_vec();
    let unicast = Medium::Unicast { interface: "eth1".into(), port: 700, peers };
    assert_eq!(good(&loaded).links[5].medium, unicast);
    let line = latido_config::SerialLine::default();
    let serial = Medium::Serial { device: "/dev/ttyUSB0".into(), baud: 9_600, line };
    assert_eq!(good(&loaded).links[6].medium, serial);
    let many = with("bcast a1 a2 a3 a4 a5 a6 a7");
    only_error(&many, 7, "9 links: the limit is 8", "remove");
    let slow = with("keepalive 100ms\ndeadtime 1\nwarntime 500ms\nbaud 9600\nserial /dev/ttyS1");
    assert_eq!(find(&slow, "9600 baud is too slow").line, 11);
    assert!(find(&slow, "9600 baud").message.contains("one in 2"));
}

#[test]
fn links_that_differ_only_in_their_port_have_different_names() {
    let loaded = with("udpport 700\nbcast eth0");
    let names: Vec<_> = good(&loaded).links.iter().map(|link| link.name.as_str()).collect();
    assert_eq!(names, ["eth0 broadcast port 694", "/dev/ttyS0", "eth0 broadcast port 700"]);
}

#[test]
fn resources_are_read_as_they_stand() {
    for (line, name, expected) in [
        ("alpha 10.1.1.5", "10.1.1.5", vec!["10.1.1.5"]),
        ("ALPHA 10.1.1.5/24/eth0:web", "10.1.1.5", vec!["10.1.1.5/24"]),
        ("alpha IPaddr::10.1.1.5/255.255.0.0/eth0", "10.1.1.5", vec!["10.1.1.5/16"]),
        ("alpha IPv6addr::2001:db8::5/64/eth0", "2001:db8::5", vec!["2001:db8::5/64"]),
        ("alpha 2001:db8::5/64", "2001:db8::5", vec!["2001:db8::5/64"]),
        ("alpha drbddisk::r0 # comment", "drbddisk::r0", vec!["drbddisk::r0"]),
        ("alpha WinPopup::pc::::down", "WinPopup::pc::::down", vec!["WinPopup::pc::down"]),
        ("alpha 10.1.1.5 \\\n  drbddisk::r0\n", "10.1.1.5", vec!["10.1.1.5", "drbddisk::r0"]),
        ("alpha 10.1.\\\n1.5\r\n", "10.1.1.5", vec!["10.1.1.5"]),
    ] {
        let loaded = resources(line);
        let group = &good(&loaded).groups[0];
        assert_eq!(group.name, name, "{line}");
        let names: Vec<_> = group.resources.iter().map(|one| one.name.as_str()).collect();
        assert_eq!(names, expected, "{line}");
        assert_eq!(said(&loaded), "", "{line}");
    }
    let loaded =
        resources("beta IPaddr2::10.1.1.5/24/eth0:0/10.1.1.127\n\nalpha 10.1.2.5/24/10.1.2.9\n");
    let config = good(&loaded);
    assert_eq!(config.groups[0].prefer, [1, 0]);
    assert_eq!(config.groups[1].prefer, [0, 1]);
    let broadcast = |group: usize| match &config.groups[group].resources[0].kind {
        ResourceSpec::Address(address) => address.broadcast,
        _ => None,
    };
    assert_eq!(broadcast(0), Some(IpAddr::from([10, 1, 1, 127])));
    assert_eq!(broadcast(1), Some(IpAddr::from([10, 1, 2, 9])));
}

#[test]
fn wrong_resources() {
    for (line, message, fix) in [
        ("gamma 10.1.1.5", "unknown node `gamma`", "alpha, beta"),
        ("alhpa 10.1.1.5", "unknown node `alhpa`", "did you mean `alpha`?"),
        ("alpha 10.1.1.500", "invalid address `10.1.1.500`", "192.168.0.20"),
        ("alpha 10.1.1.5/33", "invalid prefix length `33`", "1 to 32"),
        ("alpha 10.1.1.0/24", "10.1.1.0 is the network address", ""),
        ("alpha 127.0.0.1", "loopback", ""),
        ("alpha IPaddr", "IPaddr has no address", "IPaddr::"),
        (
            "alpha 10.1.1.5/24/eth0/apache2",
            "broadcast address, found `apache2`",
            "`alpha 10.1.1.5/24/eth0 apache2`",
        ),
        ("alpha 10.1.1.5/apache2", "invalid prefix length `apache2`", "`alpha 10.1.1.5 apache2`"),
        ("alpha Fliesystem::/dev/sda1::/data", "unknown agent `Fliesystem`", "`Filesystem`"),
        ("alpha 10.1.1.5 drbddisk::r0 \\ ", "only as its very last character", "spaces"),
        ("alpha 10.1.1.5/24/sixteen-bytes-xx", "invalid interface name", "15 bytes"),
        ("alpha 10.1.1.5/24/eth0:a-long-label-xx", "is longer than 15 bytes", "shorten"),
        ("alpha IPv6addr::2001:db8::5/64/eth0:0", "an IPv6 address cannot have a label", "remove"),
        ("alpha 10.1.1.5 drbddisk::r0 drbddisk::r0", "in this group twice", "once"),
    ] {
        only_error(&resources(line), 1, message, fix);
    }
    only_error(
        &resources("alpha drbddisk::r0\nbeta drbddisk::r0"),
        2,
        "group drbddisk::r0 is already defined in line 1",
        "merge",
    );
    only_error(
        &resources("alpha drbddisk::r0 10.1.1.5\nbeta drbddisk::r1 10.1.1.5/24"),
        2,
        "10.1.1.5/24 already belongs to group drbddisk::r0 (line 1)",
        "one group",
    );
}

#[test]
fn a_line_that_was_broken_is_known_by_its_resource() {
    let text = "alpha 10.1.1.5/24/eth0 drbddisk::r0\n\nIPaddr2::10.1.1.6/24/eth0 drbddisk::r1\n";
    only_error(
        &resources(text),
        3,
        "`IPaddr2::10.1.1.6/24/eth0` is a resource, but a line must start with a node",
        "end line 1 with ` \\`; otherwise put its node first: `alpha IPaddr2::10.1.1.6/24/eth0`",
    );
    for rest in ["10.1.1.6", "/opt/web", "apache", "  vsftpd"] {
        let said = find(&resources(&format!("alpha 10.1.1.5\n{rest}\n")), "is a resource").clone();
        assert_eq!((said.line, said.fix.contains("end line 1")), (2, true), "{rest}: {said}");
    }
    only_error(&resources("10.1.1.5 drbddisk::r0"), 1, "is a resource", "`alpha 10.1.1.5`");
    only_error(&resources("  alhpa 10.1.1.5"), 1, "unknown node `alhpa`", "`alpha`");
    // Trailing spaces after the backslash: the line still continues.
    only_error(&resources("alpha 10.1.1.5 \\ \n  drbddisk::r0\n"), 1, "very last", "spaces");
}

#[test]
fn resources_that_are_misspelt_are_spelt_out() {
    for (line, fix) in [
        ("alpha 10.1.1.5 / 24 / eth0 drbddisk::r0", "`10.1.1.5/24/eth0`"),
        ("alpha IPaddr:10.1.1.5/24/eth0", "`IPaddr::10.1.1.5/24/eth0`"),
        ("alpha IPaddr2:::10.1.1.5", "`IPaddr2::10.1.1.5`"),
        ("alpha IPaddr 10.1.1.5/24 drbddisk::r0", "`IPaddr::10.1.1.5/24`"),
        ("alpha ocf::heartbeat:Filesystem", "`Filesystem::ARGUMENT"),
    ] {
        only_error(&resources(line), 1, "", fix);
    }
    // A mistake that can be parsed literally blocks only its own group.
    for (line, fix) in [
        ("alpha 10.1.1.5 /24 drbddisk::r0", "`10.1.1.5/24`"),
        ("alpha 10.1.1.5/24/eth0,drbddisk", "`10.1.1.5/24/eth0 drbddisk`"),
        ("alpha IPaddr:10.1.1.5", "`IPaddr::10.1.1.5`"),
        (
            "alpha 10.1.1.5 Filesystem /dev/sda1 /data ext4 x",
            "`Filesystem::/dev/sda1::/data::ext4`",
        ),
    ] {
        let loaded = resources(line);
        good(&loaded);
        let named = loaded.diagnostics.iter().any(|one| one.fix.contains(fix));
        assert!(named, "{line}: {}", said(&loaded));
    }
    good(&resources("alpha 10.1.1.5/24/eth0/ drbddisk::r0 IPv6addr::2001:db8::1/64\n"));
    let loaded = resources("alpha 10.1.1.5 no-such start lsb:web\n");
    assert!(find(&loaded, "`start` is not on").fix.contains("stopped automatically"));
    assert!(find(&loaded, "`lsb:web` is not on").fix.contains("`web`"));
}

#[test]
fn an_unusable_group_does_not_block_the_others() {
    for (line, fix) in [
        ("alpha 10.1.1.5/24/eth0, 10.1.1.6/24/eth0", "`10.1.1.5/24/eth0`"),
        ("alpha 10.1.1.5/24/eth0;drbddisk", "`10.1.1.5/24/eth0 drbddisk`"),
        ("alpha 10.1.1.5,10.1.1.6", "`10.1.1.5 10.1.1.6`"),
        ("alpha 10.1.1.5 /24/eth0", "`10.1.1.5/24/eth0`"),
        ("alpha 10.1.1.5 24 eth0", "`10.1.1.5/24/eth0`"),
        ("alpha 10.1.1.5 255.255.255.0 drbddisk", "`10.1.1.5/255.255.255.0`"),
        ("alpha IPaddr:10.1.1.5", "`IPaddr::10.1.1.5`"),
        ("alpha 10.1.1.5/24 eth0 drbddisk", "`10.1.1.5/24/eth0`"),
        ("alpha IPaddr2;10.1.1.5", "`IPaddr2::10.1.1.5`"),
        ("alpha 10.1.1.5 drbddisk; AudibleAlarm", "`drbddisk`"),
        ("alpha 10.1.1.5 , drbddisk", "remove the `,`"),
        ("alpha ip=10.1.1.5", "separate resource: `10.1.1.5`"),
        ("alpha 10.1.5", "four numbers"),
        ("alpha 10.1.O.5", "four numbers"),
        ("alpha 10.1.1.5 start", "stopped automatically"),
    ] {
        let dir = Dir::heartbeat(None, Some(&format!("beta 10.1.1.9/24/eth0\n{line}\n")), None);
        let loaded = dir.load();
        assert!(good(&loaded).groups.len() == 2, "a daemon serves the first one: {line}");
        let outcome = check(vec![ConfigSource::Heartbeat(dir.0.to_path_buf())]);
        let checked = &outcome.checked[0].1.clone();
        let found = find(checked, "no node can serve this group");
        assert!(found.is_error() && found.line == 2, "{line}: {}", said(checked));
        assert!(found.fix.contains(fix), "{line}: {}", said(checked));
        // The service manager runs the check before each start, and the other group must still run.
        assert!(!outcome.failed() && outcome.json()["ok"] == true, "{line}");
        let text = outcome.text(false);
        assert!(text.contains("does not work for every group; 1 error and"), "{line}: {text}");
    }
}

#[test]
fn zeros_and_colons_too_many_are_named() {
    only_error(
        &resources("alpha 10.1.050.020/24"),
        1,
        "invalid address",
        "`10.1.50.20`, without leading",
    );
    only_error(
        &with("ucast eth1 10.1.1.02"),
        7,
        "invalid peer",
        "`10.1.1.2`, without leading zeros",
    );
    let loaded = resources("alpha 10.1.1.5/24/eth0::");
    good(&loaded);
    assert!(find(&loaded, "the label `eth0::` ends with a colon").fix.contains("write `eth0`"));
    let loaded = resources("alpha 10.1.1.5/24/eth0::web");
    good(&loaded);
    assert!(find(&loaded, "it has two colons").fix.contains("`eth0 web`"), "{}", said(&loaded));
    // Commas in a script's arguments are part of the arguments.
    let loaded = resources("alpha Filesystem::/dev/drbd0::/data::ext4::rw,noatime WinPopup::a,b");
    assert_eq!(said(&loaded), "");
}

#[test]
fn directives_that_are_misspelt_are_spelt_out() {
    for (line, fix) in [
        ("keepalive=1", "`keepalive 1`"),
        ("deadping: 5", "`deadping 5`"),
        ("deadtime 500 ms", "`deadtime 500ms`"),
        ("; a note", "`#`"),
        ("Debug 1", "lower case: `debug`"),
        ("ucast eth1 10.1.1.2:694", "`10.1.1.2`"),
        ("ucast eth1 10.1.1.2/24", "`10.1.1.2`"),
    ] {
        only_error(&with(line), 7, "", fix);
    }
    let capitals = HA_CF.replace("node", "Node");
    only_error(&Dir::heartbeat(Some(&capitals), None, None).load(), 6, "`Node`", "`node`");
    let quoted = HA_CF.replace("alpha", "\"alpha\"");
    let loaded = Dir::heartbeat(Some(&quoted), None, None).load();
    assert_eq!(good(&loaded).nodes, ["alpha", "beta"]);
    assert!(find(&loaded, "does not use quotes").fix.contains("`alpha`"));
}

#[test]
fn a_mask_and_a_broadcast_address_of_two_networks() {
    let loaded = resources("alpha 10.1.1.5/8/eth0/10.1.1.255\n");
    good(&loaded);
    let found = find(&loaded, "10.1.1.255 is not the broadcast address of 10.1.1.5/8");
    assert!(found.fix.contains("10.1.1.5/24"), "{found}");
    let loaded = resources("alpha 10.1.1.5/24/eth0/10.1.1.77\n");
    assert!(find(&loaded, "not the broadcast").fix.contains("implies 10.1.1.255"));
}

#[test]
fn scripts_beside_the_configuration_are_found() {
    let dir = Dir::heartbeat(None, Some("alpha 10.1.1.5 pingcheck MyAgent::x"), None);
    assert_eq!(find(&dir.load(), "the service `pingcheck` is not on this machine").line, 1);
    assert_eq!(find(&dir.load(), "the script `MyAgent` is not on this machine").column, 26);
    fs::create_dir(dir.0.join("resource.d")).unwrap();
    dir.write("resource.d/pingcheck", "");
    dir.write("resource.d/MyAgent", "");
    assert!(!said(&dir.load()).contains("is not on this machine"));
}

#[test]
fn authkeys() {
    let keys = |text: &[u8]| {
        let dir = Dir::heartbeat(None, None, None);
        dir.write("authkeys", text);
        dir.load()
    };
    let secret = "a-secret-of-some-length";
    for (text, line, message, fix) in [
        (format!("1 sha1 {secret}"), 0, "no active key is selected", "auth 1"),
        (format!("auth 2\n1 sha1 {secret}"), 1, "active key 2 is not in", "2 sha1"),
        (format!("auth 16\n1 sha1 {secret}"), 1, "`auth` requires a key number", "auth 1"),
        (format!("auth 1\n1 sha256 {secret}"), 2, "unknown method `sha256`", "sha1"),
        // The method is missing, or the number too, or the space between them.
        (format!("auth 1\n1 {secret}"), 2, "unknown method `********`", "sha1"),
        (format!("auth 1\n1-{secret} sha1"), 2, "invalid key number `********`", "SECRET"),
        (format!("auth 1\n{secret}"), 2, "`auth` requires a key number", "auth 1"),
        ("auth 1\n1 sha1".to_string(), 2, "sha1 needs a secret", "SECRET"),
        (format!("auth 1\n1 crc {secret}"), 2, "crc ignores the secret", "sha1"),
        (format!("auth 1\n1 md5 {secret}\n1 sha1 {secret}"), 3, "already defined on line 2", ""),
    ] {
        let loaded = keys(text.as_bytes());
        let found = find(&loaded, message);
        assert!(loaded.config.is_none(), "{text}");
        assert_eq!((found.line, found.severity), (line, Severity::Error), "{text}");
        assert!(found.fix.contains(fix), "{}", said(&loaded));
        assert!(!said(&loaded).contains(secret), "{}", said(&loaded));
    }
    // The order of the lines does not matter, and all keys are accepted.
    let loaded =
        keys(format!("2 md5 other-{secret}\n# auth 3\n1 sha1 {secret}\nauth 1\n").as_bytes());
    let config = good(&loaded);
    let ids: Vec<u8> = config.keys.keys.iter().map(|key| key.0).collect();
    assert_eq!((config.keys.active, ids), (1, vec![2, 1]));
    let key = derive(secret.as_bytes(), "heartbeat:alpha,beta");
    assert_eq!(config.keys.keys[1].1, key);
    // The secret is used as raw bytes, whatever its encoding.
    let loaded = keys(b"auth 1\n1 sha1 clave-m\xe1s-secreta-que-otras\n");
    let key = derive(b"clave-m\xe1s-secreta-que-otras", "heartbeat:alpha,beta");
    assert_eq!(good(&loaded).keys.keys[0].1, key);
    assert_eq!(find(&loaded, "the secret is not ASCII").line, 2);
    // An unauthenticated method is not accepted alongside a secret.
    let loaded = keys(format!("auth 1\n1 sha1 {secret}\n2 crc\n").as_bytes());
    assert_eq!(good(&loaded).keys.keys.len(), 1);
    assert_eq!(find(&loaded, "key 2 (crc) is not accepted").line, 3);
    let loaded = keys(format!("auth 1\n1 sha1 {secret} and more\n").as_bytes());
    assert_eq!(find(&loaded, "ends at the first space").line, 2);
}

#[test]
fn authkeys_that_others_may_read() {
    let dir = Dir::heartbeat(None, None, None);
    let mode = |mode| {
        fs::set_permissions(dir.0.join("authkeys"), fs::Permissions::from_mode(mode)).unwrap();
    };
    mode(0o644);
    only_error(&dir.load(), 0, "other users can read or modify this file (mode 0644)", "chmod 600");
    mode(0o600);
    good(&dir.load());
    // A checksum is not secret, so the file may be world-readable, but not world-writable.
    dir.write("authkeys", "auth 1\n1 crc\n");
    mode(0o644);
    good(&dir.load());
    mode(0o666);
    only_error(&dir.load(), 0, "can read or modify this file (mode 0666)", "chmod 600");
}

#[test]
fn missing_files_are_all_named() {
    let dir = Dir::new();
    only_error(&dir.load(), 0, "the file does not exist", "--ha-dir");
    dir.write("ha.cf", HA_CF);
    let loaded = dir.load();
    let files: Vec<_> = errors(&loaded).iter().map(|one| one.file.file_name().unwrap()).collect();
    assert_eq!(files, ["haresources", "authkeys"]);
}

#[test]
fn the_local_node_is_identified() {
    let dir = Dir::heartbeat(None, None, None);
    let loaded = dir.load();
    let config = good(&loaded);
    assert_eq!(config.local_node(Some("BETA")), Ok(1));
    assert_eq!(config.local_node(Some("alpha.example.org")), Ok(0));
    let error = config.local_node(Some("gamma")).unwrap_err();
    assert!(error.contains("the nodes are alpha, beta"), "{error}");
    dir.write("nodeinfo", "Beta\n");
    assert_eq!(config.local_node(None), Ok(1));
}

#[test]
fn programs_variables_and_the_log_format_are_taken_over() {
    let lines = "respawn daemon /bin/sh -c exit,0\nrespawn root /bin/true\nenv A=1 B=2\nenv A=3\n\
                 syslogmsgfmt on";
    let loaded = with(lines);
    assert_eq!(said(&loaded), "");
    let config = good(&loaded);
    let program = |user: Option<&str>, words: &[&str]| latido_config::Program {
        command: words.iter().map(|word| (*word).to_owned()).collect(),
        user: user.map(str::to_owned),
        failfast: false,
    };
    let first = program(Some("daemon"), &["/bin/sh", "-c", "exit,0"]);
    assert_eq!(config.programs, [first, program(None, &["/bin/true"])]);
    let pair = |name: &str, value: &str| (name.to_owned(), value.to_owned());
    assert_eq!(config.environment, [pair("HA_B", "2"), pair("HA_A", "3")]);
    assert!(config.log.heartbeat && !good(&with("syslogmsgfmt off")).log.heartbeat);
    assert!(!good(&with("")).log.heartbeat, "as it was");
}

#[test]
fn every_directive_is_documented() {
    // Every directive of Heartbeat 3.0.6 must be recognised and documented.
    let documentation = include_str!("../../docs/from-heartbeat.md");
    for name in "node keepalive deadtime warntime initdead deadping hopfudge udpport bcast ucast mcast \
                 ucast6 mcast6 serial baud ping ping6 ping_group hbaping auto_failback nice_failback \
                 respawn failfast apiauth stonith stonith_host watchdog logfile debugfile \
                 logfacility use_logd conn_logd_time syslogmsgfmt log_badpack debug realtime rtprio \
                 memreserve coredumps coreroot msgfmt compression compression_threshold \
                 traditional_compression max_rexmit_delay hbgenmethod uuidfrom autojoin crm pacemaker \
                 cluster quorum_server env use_apphbd udp"
        .split_whitespace()
    {
        assert!(documentation.contains(&format!("`{name}`")), "{name} is not documented");
        let loaded = with(&format!("{name} x"));
        assert!(!said(&loaded).contains("unknown directive"), "{}", said(&loaded));
        // `x` is valid only as an interface or host name.
        let honoured = match name {
            "bcast" => good(&loaded).links.len() == 3,
            "ping" | "ping6" => good(&loaded).references.hosts == [["x"]],
            _ => false,
        };
        assert!(honoured || !said(&loaded).is_empty(), "{name} x is skipped silently");
    }
    for name in [
        "crm_daemon_dir",
        "crmd_spawns_pengine",
        "record_config_changes",
        "record_pengine_inputs",
        "enable_config_writes",
    ] {
        assert!(find(&with(&format!("{name} x")), "Pacemaker").line == 7, "{name}");
    }
}

#[test]
fn a_speed_too_low_is_the_one_the_daemon_reckons_with() {
    let line = latido_config::SerialLine::default;
    let serial = |baud| Medium::Serial { device: "/dev/ttyS0".into(), baud, line: line() };
    let interval = Duration::from_millis(100);
    assert_eq!(serial(115_200).every(interval), 1);
    assert_eq!(serial(9_600).every(interval), 2);
    assert_eq!(serial(1_200).every(Duration::from_millis(1)), 255, "bounded");
}
