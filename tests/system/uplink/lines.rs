//! Routers and uplinks that fail and recover.
use super::scene::{Cluster, PROBES, source_address};
use rustix::process::Signal;
use std::time::{Duration, Instant};

/// The preferred uplink takes its gateway from the existing default route; the other's is explicit.
fn ways(hold: &str) -> String {
    format!(
        "[[uplink]]\nname = \"fibre\"\ninterface = \"eth0\"\nhold = \"{hold}\"\n{PROBES}\
         [[uplink]]\nname = \"lte\"\ninterface = \"eth1\"\ngateway = \"192.168.8.1\"\n{PROBES}"
    )
}

/// An office with `pi` running and both uplinks up.
fn running(hold: &str) -> Cluster {
    let office = Cluster::new(&ways(hold));
    office.start("pi");
    office.both_work("pi");
    office
}

#[test]
fn traffic_moves_to_the_other_uplink_when_one_fails() {
    let office = Cluster::new(&ways("1s"));
    let before = office.routing("pi");
    assert_eq!(office.active_uplink("pi"), Some("fibre"), "by the machine's own default route");
    office.start("pi");
    office.both_work("pi");
    office.leaves_by("pi", "fibre");

    // The router itself still responds.
    office.drop_at("router-a", "ip saddr 192.168.1.0/24");
    office.leaves_by("pi", "lte");
    let text = office.latido_ok("pi", &["uplink", "status"]);
    let why = "not the preferred uplink: fibre: its router responds, but no host beyond it does";
    let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(text.starts_with("using lte for ") && words.contains(why), "{text}");
    let own = "default via 192.168.1.1 dev eth0 \n";
    assert!(office.routing("pi").contains(own), "the machine's own route stays");

    // An open connection stays on its uplink for as long as that works.
    let mut open = office.connect("pi").expect("it is reached");
    assert_eq!(source_address(&mut open).expect("an answer"), "100.64.2.2");
    office.restore("router-a");
    office.leaves_by("pi", "fibre");
    assert_eq!(source_address(&mut open).expect("the connection lives"), "100.64.2.2");

    office.cut_power("router-a");
    office.leaves_by("pi", "lte");
    assert_eq!(source_address(&mut open).expect("the connection lives"), "100.64.2.2");
    let dead = "fibre: its router 192.168.1.1 does not respond";
    office.wait_uplinks("pi", dead, |it| (it["not_best"] == dead).then_some(()));

    office.signal("pi", Signal::TERM);
    office.wait_for_end("pi");
    assert_eq!(office.routing("pi"), before, "everything is as it was");
    let reported = office.history("pi");
    let changes = [
        "switched to uplink lte: fibre: its router responds, but no host beyond it does",
        "back to fibre",
    ];
    assert!(reported.len() == 3 && reported[..2] == changes, "{reported:?}");
}

#[test]
fn an_uplink_without_dns_is_abandoned_and_a_flapping_one_is_held_down() {
    let office = running("1s");
    // All other traffic passes.
    office.drop_at("router-a", "udp dport 53");
    office.leaves_by("pi", "lte");
    office.wait_uplinks("pi", "no name server responds", |it| {
        it["not_best"].as_str()?.starts_with("fibre: no name server responds").then_some(())
    });
    office.restore("router-a");
    office.leaves_by("pi", "fibre");

    // Each recovery is long enough for the uplink to count as up, but usually too short for a
    // failback.
    let flaps = 8;
    for _ in 0..flaps {
        office.drop_at("router-a", "ip saddr 192.168.1.0/24");
        office.wait_uplinks("pi", "down", |it| (it["ways"][0]["state"] == "down").then_some(()));
        office.restore("router-a");
        office.wait_uplinks("pi", "up", |it| (it["ways"][0]["state"] == "up").then_some(()));
        std::thread::sleep(Duration::from_millis(1500));
    }
    let back = office.history("pi").iter().filter(|text| *text == "back to fibre").count();
    assert!((2..=4).contains(&back), "gone back to {back} times for {flaps} failures");
}

#[test]
fn dns_replies_suffice_only_on_an_uplink_that_never_passed_pings() {
    let office = Cluster::new(&ways("1s"));
    office.drop_at("router-b", "ip protocol icmp");
    office.start("pi");
    office.both_work("pi");
    office.leaves_by("pi", "fibre");
    // Simulate a dead uplink whose router answers on behalf of all name servers.
    office.drop_at("router-a", "ip protocol != udp");
    office.leaves_by("pi", "lte");
}

#[test]
fn the_failure_of_a_shared_uplink_moves_no_group() {
    let group = "[[group]]\nname = \"web\"\nprefer = [\"pi\", \"laptop\"]\n\
                 resources = [{ address = \"192.168.1.100/24\", interface = \"eth0\" }]\n\
                 needs = [\"uplink\"]\n";
    let way = format!("[[uplink]]\nname = \"fibre\"\ninterface = \"eth0\"\n{PROBES}");
    let office = Cluster::new(&format!("{group}{}", way.replace("200ms", "2s")));
    let nodes = ["pi", "laptop"];
    let is = |node, state: &str| {
        office.wait_status(node, state, |status| {
            let mut all = status["conditions"].as_array()?.iter();
            all.any(|it| it["name"] == "uplink" && it["state"] == state).then_some(())
        });
    };
    nodes.iter().for_each(|node| office.start(node));
    nodes.iter().for_each(|node| is(node, "good"));
    office.settled("web", "pi");
    // The node that probes first is the first to see both the failure and the recovery. One of
    // these would otherwise move the group.
    office.drop_at("router-a", "ip saddr 192.168.1.0/24");
    nodes.iter().for_each(|node| is(node, "bad"));
    office.restore("router-a");
    nodes.iter().for_each(|node| is(node, "good"));
    assert!(!office.log("pi").contains("stopping here"), "{}", office.log("pi"));
}

#[test]
fn a_manual_choice_survives_a_reboot_and_a_crash() {
    let office = running("1m");
    let latido = |args: &[&str]| office.latido("pi", args);
    assert_eq!(latido(&["uplink", "use", "lte"]), (0, "uplink use: using lte\n".to_owned()));
    assert_eq!(office.active_uplink("pi"), Some("lte"));
    let (code, text) = latido(&["uplink", "use", "dsl"]);
    assert!(code == 1 && text.contains("the uplinks of pi are: fibre, lte"), "{text}");

    let node = office.node("pi");
    node.power_cut().expect("it is off");
    node.power_on().expect("it is on");
    office.own_routes("pi");
    office.start("pi");
    office.leaves_by("pi", "lte");
    office.both_work("pi");
    let (code, text) = latido(&["uplink", "status"]);
    assert!(
        code == 0 && text.contains("using lte") && text.contains(", selected manually"),
        "{text}"
    );

    let engine = node.engine().expect("it runs");
    node.signal(engine.pid, Signal::KILL).expect("it is killed");
    let again = Instant::now() + Duration::from_secs(3);
    while Instant::now() < again {
        assert_eq!(office.active_uplink("pi"), Some("lte"), "no packet leaves by another way");
    }
    assert_ne!(node.engine().map(|engine| engine.pid), Some(engine.pid));
    office.both_work("pi");
    assert_eq!(latido(&["uplink", "auto"]), (0, "uplink auto: using fibre\n".to_owned()));
    assert_eq!(office.active_uplink("pi"), Some("fibre"));

    // Removing the uplinks from the configuration leaves nothing behind.
    office.toml(&super::scene::PAIR);
    let (code, text) = latido(&["reload"]);
    assert_eq!(code, 0, "{text}");
    office.wait("no rules", || (!office.routing("pi").contains("proto 76")).then_some(()));
    let reported = office.history("pi");
    assert!(
        reported.ends_with(&["back to fibre".to_owned()]),
        "a reload loses no event: {reported:?}"
    );
}

#[test]
fn a_group_that_needs_an_uplink_moves_to_a_node_that_has_one() {
    let group = "[[group]]\nname = \"web\"\nprefer = [\"pi\", \"laptop\"]\nresources = []\n";
    // The group has an address on the second router's network, so it needs an uplink.
    let office = Cluster::new(&format!("{group}{}address = \"192.168.8.100/24\"\n", ways("1s")));
    office.serve([192, 168, 8, 100].into());
    office.start("pi");
    office.start("laptop");
    office.both_work("pi");
    office.both_work("laptop");
    office.settled("web", "pi");
    let visited = |by: &str| {
        let name = || (office.visited("100.64.2.2:8080")? == by).then_some(());
        office.wait(format!("a visitor to be answered by {by}"), name);
    };
    // Replies leave by the uplink that the request came in on, whichever uplink is active.
    assert_eq!(office.active_uplink("pi"), Some("fibre"));
    visited("pi");

    office.drop_at("router-a", "ip saddr 192.168.1.10");
    office.leaves_by("pi", "lte");
    office.settled("web", "pi");
    office.drop_at("router-b", "ip saddr 192.168.8.10");
    office.settled("web", "laptop");
    visited("laptop");
    let (code, text) = office.latido("pi", &["uplink", "status"]);
    assert!(
        code == 1 && text.contains("all uplinks are down: fibre: its router responds"),
        "{text}"
    );
    assert_eq!(office.active_uplink("laptop"), Some("fibre"));
    office.restore("router-b");
    office.leaves_by("pi", "lte");
    office.wait_uplinks("pi", "a way out", |it| it.get("none").is_none().then_some(()));
}

#[test]
fn a_group_runs_without_the_address_of_a_missing_uplink() {
    let way = |name: &str, interface: &str, network: u8| {
        let router = format!("gateway = \"192.168.{network}.1\"");
        let address = format!("address = \"192.168.{network}.100/24\"");
        format!(
            "[[uplink]]\nname = \"{name}\"\ninterface = \"{interface}\"\n{router}\n{address}\n\
             hold = \"1s\"\n{PROBES}"
        )
    };
    let group = "[[group]]\nname = \"web\"\nprefer = [\"pi\", \"laptop\"]\nresources = []\n";
    let office =
        Cluster::new(&(group.to_owned() + &way("fibre", "eth0", 1) + &way("lte", "eth1", 8)));
    let scene = &office.scene;
    let has = |network: u8, nodes: &[&str]| {
        let address = [192, 168, network, 100].into();
        scene.wait(format!("{address} on {nodes:?}"), || {
            (scene.holders(address) == nodes).then_some(())
        });
    };
    // pi's USB modem is not plugged in.
    office.sh("pi", "ip link set eth1 down; ip link set eth1 name stick0");
    scene.start("pi");
    scene.settled("web", "pi");
    has(1, &["pi"]);
    has(8, &[]);
    office.sh("pi", "ip link set stick0 name eth1; ip link set eth1 up");
    has(8, &["pi"]);

    // A failure that affects only another uplink does not move the group.
    scene.start("laptop");
    scene.settled("web", "pi");
    office.both_work("laptop");
    scene.node("pi").set_cable("mobile", false).expect("it is pulled");
    office.wait_uplinks("pi", "lte is down", |it| (it["ways"][1]["state"] == "down").then_some(()));
    std::thread::sleep(Duration::from_secs(1));
    scene.settled("web", "pi");
    has(1, &["pi"]);
}
