//! Mismatched configuration files: whichever value differs, the nodes hear each other and one of
//! them serves.
use crate::world::safety::Overlap;
use crate::world::{Scene, SceneBuilder, key_file, lan_machine, node_of};
use latido_lab::LAN;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Address of the group `web`.
const WEB: IpAddr = IpAddr::V4(Ipv4Addr::new(10, 77, 0, 100));
/// Address of the group `mail`, which no change touches.
const MAIL: IpAddr = IpAddr::V4(Ipv4Addr::new(10, 77, 0, 101));
/// The number of pairs that run in parallel; they are mostly idle.
const AT_ONCE: usize = 6;

const BASE: &str = r#"
[cluster]
name = "test"
nodes = ["pi", "laptop"]
[timing]
interval = "100ms"
warn = "500ms"
dead = "1500ms"
initial_dead = "2s"
failback_delay = "1s"
[quorum]
rule = "assume-dead"
stop_failure = "release"
[keys]
file = "{dir}/keys"
[[link]]
udp = "broadcast"
interface = "eth0"
[[link]]
udp = "broadcast"
interface = "eth1"
[[group]]
name = "web"
prefer = ["pi", "laptop"]
failback = "auto"
resources = [{ address = "10.77.0.100/24", interface = "eth0" }]
[[group]]
name = "mail"
prefer = ["laptop", "pi"]
failback = "auto"
resources = [{ address = "10.77.0.101/24", interface = "eth0" }]
"#;

/// A line of [`BASE`] and its replacement in the other file.
const CHANGES: &[(&str, &str)] = &[
    // Cluster.
    (r#"nodes = ["pi", "laptop"]"#, r#"nodes = ["laptop", "pi"]"#),
    (r#"interval = "100ms""#, r#"interval = "50ms""#),
    (r#"interval = "100ms""#, r#"interval = "400ms""#),
    (r#"warn = "500ms""#, r#"warn = "300ms""#),
    (r#"dead = "1500ms""#, r#"dead = "700ms""#),
    (r#"dead = "1500ms""#, r#"dead = "2s""#),
    (r#"initial_dead = "2s""#, r#"initial_dead = "4s""#),
    (r#"failback_delay = "1s""#, r#"failback_delay = "3s""#),
    (r#"stop_failure = "release""#, r#"stop_failure = "block""#),
    (r#"stop_failure = "release""#, "probe = false"),
    (r#"stop_failure = "release""#, r#"takeover_max = "1m""#),
    ("[cluster]", "[health]\ntemperature = 70\n[cluster]"),
    // Links.
    ("udp = \"broadcast\"\ninterface = \"eth1\"", r#"ethernet = "eth1""#),
    (r#"interface = "eth1""#, "interface = \"eth1\"\nport = 695"),
    (
        "udp = \"broadcast\"\ninterface = \"eth1\"",
        "udp = \"multicast\"\ninterface = \"eth1\"\ngroup = \"239.0.0.42\"\nttl = 2",
    ),
    // Groups.
    (r#"prefer = ["pi", "laptop"]"#, r#"prefer = ["laptop", "pi"]"#),
    (
        "failback = \"auto\"\nresources = [{ address = \"10.77.0.100",
        "failback = \"manual\"\nresources = [{ address = \"10.77.0.100",
    ),
    (r#"name = "web""#, r#"name = "www""#),
    (r#"address = "10.77.0.100/24", interface = "eth0""#, r#"address = "10.77.0.100/24""#),
    (r#"address = "10.77.0.100/24", interface"#, r#"address = "10.77.0.100/32", interface"#),
    (
        r#"interface = "eth0" }]
[[group]]"#,
        r#"interface = "eth0", label = "eth0:7" }]
[[group]]"#,
    ),
    (
        r#"interface = "eth0" }]
[[group]]"#,
        r#"interface = "eth0", stop_timeout = "9s" }]
[[group]]"#,
    ),
    (
        r#"interface = "eth0" }]
[[group]]"#,
        r#"interface = "eth0" }, { address = "10.77.0.102/24", interface = "eth0" }]
[[group]]"#,
    ),
    (
        r#"name = "web""#,
        "name = \"web\"\nreannounce = \"10s\"\nannounce_check = false\nneighbours = [\"10.77.0.9\"]",
    ),
    (
        r#"interface = "eth0" }]
[[group]]"#,
        r#"interface = "eth0", virtual_mac = true }]
[[group]]"#,
    ),
    ("[[group]]\nname = \"web\"", "[log]\ndebug = 1\n[[group]]\nname = \"web\""),
    ("[cluster]", "realtime = false\n[cluster]"),
    (
        "[[group]]\nname = \"web\"",
        "[references]\nhosts = [\"10.77.0.9\"]\n[[group]]\nname = \"web\"",
    ),
    (
        "[[group]]\nname = \"web\"",
        "[[group]]\nname = \"dns\"\nresources = [{ address = \"10.77.0.103/24\", interface = \"eth0\" }]\n[[group]]\nname = \"web\"",
    ),
];

/// The node that holds the address, if exactly one does.
fn owner(scene: &Scene, address: IpAddr) -> Option<String> {
    let mut holders = scene.holders(address);
    (holders.len() == 1).then(|| holders.pop()).flatten()
}

/// Asserts that no group has moved or been without an owner since `since`.
fn undisturbed(scene: &Scene, since: Instant, what: &str) {
    for (address, node) in [(WEB, "pi"), (MAIL, "laptop")] {
        let held = scene.lab.ownership().held(address, since, Instant::now());
        // A change of MAC address recreates the address.
        let anew = Duration::from_millis(if what.contains("virtual_mac") { 500 } else { 0 });
        assert!(held.nobody <= anew && held.both == Duration::ZERO, "{what}: {held:?}");
        assert_eq!(scene.holders(address), [node], "{what}");
    }
}

/// The same pair in Heartbeat's format, and the changes in the other node's files.
const HA_CF: &str = "keepalive 100ms\nwarntime 500ms\ndeadtime 1500ms\ninitdead 2\nudpport 694\n\
                     bcast eth0 eth1\nauto_failback on\nlogfacility none\nnode pi\nnode laptop\n";
const HARESOURCES: &str = "pi 10.77.0.100/24/eth0\nlaptop IPaddr::10.77.0.101/24/eth0\n";
const DIRECTIVES: &[(&str, &str)] = &[
    ("keepalive 100ms", "keepalive 400ms"),
    ("warntime 500ms", "warntime 300ms"),
    ("deadtime 1500ms", "deadtime 2"),
    ("initdead 2", "initdead 4"),
    ("bcast eth0 eth1", "bcast eth0\nmcast eth1 225.0.0.1 694 1 0"),
    ("bcast eth0 eth1", "bcast eth0"),
    ("auto_failback on", "auto_failback off"),
    ("logfacility none", "debug 1\nlogfile {dir}/ha-log\nuse_logd no"),
    ("node pi\nnode laptop", "node laptop pi"),
    ("auto_failback on", "auto_failback on\nping 10.77.0.9"),
    ("auto_failback on", "auto_failback on\nping_group us 10.77.0.1 10.77.0.2\ndeadping 3"),
    ("auto_failback on", "auto_failback on\nrespawn hacluster /usr/lib/heartbeat/ipfail"),
    (
        "auto_failback on",
        "auto_failback on\nrealtime off\ncompression bz2\nhopfudge 2\napiauth x uid=y",
    ),
    ("udpport 694", "udpport 695"),
    ("pi 10.77.0.100/24/eth0", "laptop 10.77.0.100/24/eth0"),
    ("pi 10.77.0.100/24/eth0", "pi IPaddr2::10.77.0.100/32/eth0:3"),
    ("pi 10.77.0.100/24/eth0", "pi 10.77.0.102/24/eth0 10.77.0.100/24/eth0"),
];

/// A pair's configuration in one of the formats.
struct Kind {
    /// The name and contents of each file.
    files: &'static [(&'static str, &'static str)],
    changes: &'static [(&'static str, &'static str)],
}

static KINDS: [Kind; 2] = [
    Kind { files: &[("latido.toml", BASE)], changes: CHANGES },
    Kind {
        files: &[("ha.d/ha.cf", HA_CF), ("ha.d/haresources", HARESOURCES)],
        changes: DIRECTIVES,
    },
];

impl Kind {
    /// Writes a node's files, with the replacement in `change` applied.
    fn write(&self, scene: &Scene, node: &str, change: Option<(&str, &str)>) {
        for (file, text) in self.files {
            let (from, to) = change.unwrap_or_default();
            let text = if change.is_some() { text.replace(from, to) } else { (*text).to_owned() };
            scene.write(node, file, &text);
        }
        scene.write(node, "keys", &key_file());
        if self.files[0].0.starts_with("ha.d") {
            scene.write(node, "ha.d/authkeys", "auth 1\n1 sha1 0123456789abcdef0123\n");
        }
    }
}

fn play(kind: &Kind, from: &str, to: &str) {
    let what = format!("`{from}` is `{to}` on one node");
    let found: usize = kind.files.iter().map(|(_, text)| text.matches(from).count()).sum();
    assert_eq!(found, 1, "{what}");
    let scene = Scene::pair();
    for node in ["pi", "laptop"] {
        kind.write(&scene, node, None);
    }
    scene.start_all();
    scene.met();
    let both = || {
        let fine = |address, node: &str| owner(&scene, address).as_deref() == Some(node);
        (fine(WEB, "pi") && fine(MAIL, "laptop")).then_some(())
    };
    scene.wait("each group at its preferred node", both);
    // One node at a time; a refused reload changes nothing.
    let since = Instant::now();
    // On a busy machine, one node may have started too late for the other.
    let deaths = |node| scene.log(node).matches("is dead").count();
    let at_start = ["pi", "laptop"].map(deaths);
    for node in ["laptop", "pi"] {
        kind.write(&scene, node, Some((from, to)));
        let _ = scene.latido(node, &["reload"]);
        std::thread::sleep(Duration::from_millis(1700));
        // A renamed group is a different group, and a group moves if both files prefer another
        // node.
        if node == "laptop" && !to.contains("www") || !to.contains("www") && !to.contains("prefer")
        {
            undisturbed(&scene, since, &what);
        }
    }
    for (node, at_start) in ["pi", "laptop"].into_iter().zip(at_start) {
        assert_eq!(deaths(node), at_start, "{what}\n{}", scene.log(node));
    }
    // Cut the power of both nodes, and boot them with different configurations.
    for node in ["pi", "laptop"] {
        scene.cut_power(node);
    }
    kind.write(&scene, "pi", None);
    let since = Instant::now();
    for node in ["pi", "laptop"] {
        scene.boot(node);
    }
    // A node that boots much later than its peer may still get its group back.
    let mut last = (None, Instant::now());
    scene.wait(format!("one owner each, and it stays so: {what}"), || {
        let owners = Some([owner(&scene, WEB)?, owner(&scene, MAIL)?]);
        if last.0 != owners {
            last = (owners, Instant::now());
        }
        (last.1.elapsed() > Duration::from_millis(2500)).then_some(())
    });
    for address in [WEB, MAIL] {
        let held = scene.lab.ownership().held(address, since, Instant::now());
        assert_eq!(held.both, Duration::ZERO, "{what}: {held:?}");
    }
}

#[test]
fn one_node_serves_whichever_setting_differs() {
    let all = |kind: &'static Kind| kind.changes.iter().map(move |change| (kind, change));
    let waiting = Mutex::new(KINDS.iter().flat_map(all));
    let next = || waiting.lock().unwrap_or_else(PoisonError::into_inner).next();
    std::thread::scope(|scope| {
        for _ in 0..AT_ONCE {
            scope.spawn(|| {
                while let Some((kind, (from, to))) = next() {
                    play(kind, from, to);
                }
            });
        }
    });
}

#[test]
fn a_differing_setting_is_reported_with_both_values() {
    let scene = Scene::pair();
    scene.toml(BASE);
    let other = BASE
        .replace(r#"dead = "1500ms""#, r#"dead = "2s""#)
        .replace(r#"warn = "500ms""#, r#"warn = "400ms""#)
        .replace(r#"prefer = ["laptop", "pi"]"#, r#"prefer = ["pi", "laptop"]"#);
    scene.write("laptop", "latido.toml", &other);
    scene.start_all();
    for node in ["pi", "laptop"] {
        let peer = if node == "pi" { "laptop" } else { "pi" };
        let all = scene.wait_status(node, "what differs", |status| {
            let reported = node_of(status, peer)?["differences"].as_array()?.len();
            (reported > 0).then(|| status["problems"].to_string())
        });
        for words in
            ["`1.5s`", "`2s`", "prefer of group mail", "`laptop, then pi`", "latido reload"]
        {
            assert!(all.contains(words), "{words} is missing in {all}");
        }
        assert!(!all.contains("warn"), "it has no consequences: {all}");
    }
    scene.settled("web", "pi");
    // If the lists conflict, the first node in alphabetical order wins.
    scene.settled("mail", "laptop");
    // The suggested fix works.
    scene.write("laptop", "latido.toml", BASE);
    scene.latido_ok("laptop", &["reload"]);
    scene.met();
    assert!(!scene.status("pi")["problems"].to_string().contains("differ"));
}

/// The network interface has a different name on each machine, and therefore in each file.
#[test]
fn interface_names_may_differ_between_nodes() {
    let scene = Scene::pair();
    scene.toml(BASE);
    let rename = "ip link set eth0 down && ip link set eth0 name enp3s0 && \
                  ip address add 10.77.0.2/24 dev enp3s0 2>/dev/null; ip link set enp3s0 up";
    scene.sh("laptop", rename);
    scene.write("laptop", "latido.toml", &BASE.replace("eth0", "enp3s0"));
    scene.start_and_settle();
    scene.settled("mail", "laptop");
    scene.latido_ok("pi", &["standby"]);
    scene.settled("web", "laptop");
    for node in ["pi", "laptop"] {
        let problems = scene.status(node)["problems"].to_string();
        assert!(!problems.contains("differ"), "{problems}");
    }
}

/// A second cluster uses a copied file with the cluster name unchanged. The first cluster is
/// unaffected, and each reports the other.
#[test]
fn a_cluster_with_a_copied_file_is_reported_and_not_joined() {
    let scene = SceneBuilder::pair().nodes([lan_machine("ufo", 4)]).build();
    let lan = BASE.replace("interface = \"eth1\"", "interface = \"eth0\"\nport = 695");
    scene.toml(&lan);
    let other = lan.replace("\"pi\"", "\"ufo\"").replace("\"laptop\"", "\"mars\"");
    scene.write("ufo", "latido.toml", &other.replace("10.77.0.10", "10.77.0.20"));
    scene.start_all();
    for node in ["pi", "laptop"] {
        scene.wait_status(node, "the copy", |status| {
            let all = status["problems"].to_string();
            let named = all.contains("another cluster") && all.contains("MAC address");
            named.then_some(())
        });
    }
    scene.logged("pi", 0, &["the other cluster", "10.77.0.4", "MAC address"]);
    let fine = || {
        let at = |address, node: &str| owner(&scene, address).as_deref() == Some(node);
        (at(WEB, "pi") && at(MAIL, "laptop")).then_some(())
    };
    scene.wait("each group at its preferred node", fine);
    scene.cut_power("laptop");
    scene.wait("a takeover although the copy goes on", || {
        (owner(&scene, MAIL).as_deref() == Some("pi")).then_some(())
    });
}

/// Both nodes boot before the switch forwards, and their files name different ports, so each
/// presumes the other dead. Once the switch forwards, one of them yields.
#[test]
fn nodes_with_different_ports_end_with_one_owner_on_a_shared_network() {
    let scene = Scene::pair();
    scene.toml(BASE);
    let other = BASE.replace("udp = \"broadcast\"", "udp = \"broadcast\"\nport = 695");
    scene.write("laptop", "latido.toml", &other);
    scene.safety.set(Overlap::Allowed);
    scene.lab.split(LAN, true).expect("the network is there");
    scene.start_all();
    scene.wait("both have the address", || (scene.holders(WEB).len() == 2).then_some(()));
    scene.lab.split(LAN, false).expect("the network is there");
    let mut last = (Vec::new(), Instant::now());
    scene.wait("one of them has it, and keeps it", || {
        let holders = [scene.holders(WEB), scene.holders(MAIL)].concat();
        if last.0 != holders {
            last = (holders, Instant::now());
        }
        (last.0.len() == 2 && last.1.elapsed() > Duration::from_millis(2500)).then_some(())
    });
    assert_eq!((scene.holders(WEB).len(), scene.holders(MAIL).len()), (1, 1));
    let waits = if scene.holders(WEB) == ["pi"] { "laptop" } else { "pi" };
    let problems = scene.status(waits)["problems"].to_string();
    assert!(problems.contains("confirm-dead"), "{problems}");
}

/// An address moves from one group to another that runs on the other node.
#[test]
fn an_address_that_moves_to_another_group_has_one_owner() {
    let scene = Scene::pair();
    scene.toml(BASE);
    scene.start_and_settle();
    scene.settled("mail", "laptop");
    let since = Instant::now();
    let address = |last: u8| format!("{{ address = \"10.77.0.{last}/24\", interface = \"eth0\" }}");
    let moved = BASE
        .replace(&address(101), &address(102))
        .replace(&address(100), &format!("{}, {}", address(100), address(101)));
    for node in ["pi", "laptop"] {
        scene.write(node, "latido.toml", &moved);
    }
    let (code, text) = scene.latido("pi", &["reload"]);
    assert_eq!(code, 1, "{text}");
    for words in ["web would get 10.77.0.101, which laptop runs in mail", "reload laptop"] {
        assert!(text.contains(words), "{words} is missing in {text}");
    }
    assert_eq!(
        (scene.holders(WEB), scene.holders(MAIL)),
        (vec!["pi".into()], vec!["laptop".into()])
    );
    // The suggested fix works.
    for node in ["laptop", "pi"] {
        scene.latido_ok(node, &["reload"]);
    }
    scene.met();
    assert_eq!([scene.holders(WEB), scene.holders(MAIL)], [["pi"], ["pi"]]);
    let held = |address| scene.lab.ownership().held(address, since, Instant::now());
    assert_eq!((held(WEB).both, held(WEB).nobody), (Duration::ZERO, Duration::ZERO));
    assert_eq!(held(MAIL).both, Duration::ZERO, "{:?}", held(MAIL));
}
