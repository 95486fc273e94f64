//! Pairs that run real-world Heartbeat configurations, with shorter times and the laboratory's
//! paths. Interfaces and addresses are unchanged.
use crate::world::{Scene, SceneBuilder, fixture, node_of, run};
use latido_lab::client::Probe;
use latido_lab::wait;
use latido_platform::netlink::NetlinkSocket;
use rustix::process::Signal;
use std::net::IpAddr;
use std::time::{Duration, Instant};

/// A fixture and the network that it expects.
struct Fixture {
    /// The fixture directory of each node.
    folders: [&'static str; 2],
    /// The preferred node, then the other.
    nodes: [&'static str; 2],
    /// The LAN and crossover interfaces, with the nodes' addresses.
    lan: (&'static str, [[u8; 4]; 2]),
    crossover: (&'static str, [[u8; 4]; 2]),
    client: [u8; 4],
    /// The virtual address, which is also the group's name.
    address: [u8; 4],
    /// The scripts and their expected calls, in order.
    scripts: &'static [&'static str],
    calls: &'static [&'static str],
    /// Lines added to ha.cf.
    added: &'static str,
}

const PI_AND_LAPTOP: Fixture = Fixture {
    folders: ["pi-and-laptop"; 2],
    nodes: ["pi", "debian"],
    lan: ("eth0", [[192, 168, 0, 21], [192, 168, 0, 22]]),
    crossover: ("eth1", [[10, 78, 0, 1], [10, 78, 0, 2]]),
    client: [192, 168, 0, 3],
    address: [192, 168, 0, 20],
    scripts: &["vsftpd"],
    calls: &["vsftpd"],
    added: "",
};

const WEB_MAIL_DNS: Fixture = Fixture {
    folders: ["web-mail-dns"; 2],
    nodes: ["clusternodo1", "clusternodo2"],
    lan: ("eth0", [[10, 0, 0, 1], [10, 0, 0, 2]]),
    crossover: ("eth1", [[192, 168, 1, 1], [192, 168, 1, 2]]),
    client: [10, 0, 0, 10],
    address: [10, 0, 0, 100],
    scripts: &["named", "httpd", "sendmail"],
    calls: &["named", "httpd", "sendmail"],
    added: "keepalive 50ms\nwarntime 500ms\n",
};

const WEB_TWO_ROUTERS: Fixture = Fixture {
    folders: ["web-two-routers"; 2],
    nodes: ["corman", "rabiuss"],
    lan: ("eth0", [[192, 168, 2, 1], [192, 168, 2, 2]]),
    crossover: ("eth2", [[172, 168, 0, 1], [172, 168, 0, 2]]),
    client: [192, 168, 2, 3],
    address: [192, 168, 2, 10],
    scripts: &["apache2", "pingcheck", "drbddisk", "Filesystem"],
    calls: &["apache2", "pingcheck", "drbddisk data", "Filesystem /dev/drbd0 /data ext3"],
    added: "",
};

/// The slave's haresources differs, so most tests use the master's on both nodes.
const WEB_TWO_VMS: Fixture = Fixture {
    folders: ["web-two-vms/master", "web-two-vms/slave"],
    nodes: ["master-cluster", "slave-cluster"],
    lan: ("ens18", [[172, 23, 19, 46], [172, 23, 19, 47]]),
    crossover: ("eth1", [[10, 78, 0, 1], [10, 78, 0, 2]]),
    client: [172, 23, 19, 3],
    address: [172, 23, 19, 48],
    scripts: &["apache2"],
    calls: &["apache2"],
    added: "",
};

impl Fixture {
    fn address(&self) -> IpAddr {
        self.address.into()
    }

    fn group(&self) -> String {
        self.address().to_string()
    }

    fn machines(&self) -> Scene {
        let mut builder = SceneBuilder::pair_named(self.nodes);
        let plan = &mut builder.plan;
        for (number, node) in plan.nodes.iter_mut().enumerate() {
            for (port, place) in node.ports.iter_mut().zip([&self.lan, &self.crossover]) {
                port.interface = place.0.into();
                port.addresses = vec![(place.1[number].into(), 24)];
            }
        }
        plan.clients[0].ports[0].addresses = vec![(self.client.into(), 24)];
        builder.build()
    }

    /// Powers on and configures both nodes, without starting daemons. Both get the first node's
    /// haresources unless `own` is set. `dead` is in ha.cf's syntax.
    fn configured(&self, dead: &str, own: bool) -> Scene {
        let scene = self.machines();
        scene.serve(self.address());
        let haresources = std::fs::read_to_string(fixture(self.folders[0]).join("haresources"));
        let haresources = haresources.expect("a fixture");
        for (node, folder) in self.nodes.into_iter().zip(self.folders) {
            scene.ha_dir(node, &fixture(folder), |file, text| match file {
                "ha.cf" => format!("{}{}", shortened(&text, dead), self.added),
                "haresources" if !own => haresources.clone(),
                _ => text,
            });
        }
        for script in self.scripts {
            scene.recorder("ha.d/resource.d", script);
        }
        scene
    }

    /// As [`Fixture::configured`], with both daemons running and the group at the preferred node.
    fn running(&self, dead: &str) -> Scene {
        let scene = self.configured(dead, false);
        scene.start_all();
        scene.met();
        scene.settled(&self.group(), self.nodes[0]);
        scene
    }

    /// Asserts that after call number `from`, the scripts started in order, after the address.
    fn assert_started(&self, scene: &Scene, node: &str, from: usize) {
        assert_eq!(
            scene.calls_with_action(node, "start", from),
            self.calls,
            "{:#?}",
            scene.calls()
        );
        let calls = scene.calls().into_iter().skip(from);
        for call in calls.filter(|call| call.node == node && call.action() == "start") {
            assert!(call.had_address, "{} comes after the address: {call:?}", call.script);
        }
    }

    /// Asserts that the scripts stopped in reverse order, before the address was removed.
    fn assert_stopped(&self, scene: &Scene, node: &str, from: usize) {
        let reversed: Vec<&str> = self.calls.iter().rev().copied().collect();
        assert_eq!(scene.calls_with_action(node, "stop", from), reversed, "{:#?}", scene.calls());
        let calls = scene.calls().into_iter().skip(from);
        for call in calls.filter(|call| call.node == node && call.action() == "stop") {
            assert!(call.had_address, "the address goes last: {call:?}");
        }
    }
}

/// Rewrites an `ha.cf` to use the lab's timeouts and paths.
fn shortened(text: &str, dead: &str) -> String {
    let line = |line: &str| {
        let (word, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
        match word {
            "keepalive" => "keepalive 50ms".to_owned(),
            "warntime" => "warntime 500ms".to_owned(),
            "deadtime" => format!("deadtime {dead}"),
            "initdead" => "initdead 20".to_owned(),
            "logfile" | "debugfile" => {
                format!("{word} {}", rest.replace("/var/log", "{dir}").trim())
            }
            "serial" => "serial {serial}".to_owned(),
            _ => line.to_owned(),
        }
    };
    let mut text: String = text.lines().map(|each| line(each) + "\n").collect();
    text.push_str("# shortened for the laboratory\n");
    text
}

/// Checks the client and the script calls through a power cut, a reboot and an optional failback.
fn power_cut_and_return(setup: &Fixture, fails_back: bool) {
    let [first, second] = setup.nodes;
    let scene = setup.running("1");
    let group = setup.group();
    setup.assert_started(&scene, first, 0);
    assert_eq!(scene.calls_with_action(second, "start", 0), [""; 0]);
    assert_eq!(scene.holders(setup.address()), [first]);
    let client = scene.client(Probe::Udp, setup.address());
    scene.answered_by(&client, first);

    let calls = scene.calls().len();
    let cut = scene.cut_power(first);
    scene.answered_by(&client, second);
    let silence = client.missed(cut, Instant::now()).silence;
    assert!(silence >= Duration::from_millis(800), "dead is 1 s: {silence:?}");
    scene.settled(&group, second);
    setup.assert_started(&scene, second, calls);
    assert_eq!(scene.holders(setup.address()), [second]);

    let calls = scene.calls().len();
    scene.boot(first);
    scene.met();
    if fails_back {
        scene.settled(&group, first);
        scene.answered_by(&client, first);
        setup.assert_stopped(&scene, second, calls);
        setup.assert_started(&scene, first, calls);
        let held = scene.lab.ownership().held(setup.address(), cut, Instant::now());
        assert_eq!(held.both, Duration::ZERO, "{held:?}");
        assert_eq!(scene.holders(setup.address()), [first]);
    } else {
        // Wait longer than the failback delay of 5 s.
        wait::never(Duration::from_secs(6), "a failback", || {
            std::thread::sleep(Duration::from_millis(10));
            (scene.holders(setup.address()) != [second]).then(|| scene.holders(setup.address()))
        })
        .unwrap();
        scene.settled(&group, second);
        assert_eq!(scene.calls_with_action(second, "stop", calls), [""; 0]);
        assert_eq!(scene.calls_with_action(first, "start", calls), [""; 0]);
    }
}

/// After SIGTERM, the peer must serve long before the dead time, and nothing may be left running.
fn graceful_stop(setup: &Fixture) {
    let [first, second] = setup.nodes;
    let dead = Duration::from_secs(20);
    let scene = setup.running("20");
    let client = scene.client(Probe::Http, setup.address());
    scene.answered_by(&client, first);
    let calls = scene.calls().len();
    let asked = Instant::now();
    scene.signal(first, Signal::TERM);
    let answered = scene.answered_by(&client, second);
    assert!(answered - asked < dead / 2, "handed over after {:?}", answered - asked);
    scene.wait_for_end(first);
    scene.settled(&setup.group(), second);
    assert_eq!(scene.holders(setup.address()), [second]);
    setup.assert_stopped(&scene, first, calls);
    setup.assert_started(&scene, second, calls);
    // All stops come before the first start.
    let order: Vec<String> = scene.calls()[calls..]
        .iter()
        .filter(|call| call.action() != "status")
        .map(|call| call.node.clone())
        .collect();
    let half = order.len() / 2;
    assert!(order[..half].iter().all(|node| node == first), "{order:?}");
    let held = scene.lab.ownership().held(setup.address(), asked, Instant::now());
    assert_eq!(held.both, Duration::ZERO, "{held:?}");
    let log = scene.log(second);
    assert!(log.contains(&format!("node {first} said goodbye")), "{log}");
    assert!(!log.contains("is dead"), "a handover waits for no dead time: {log}");
    // The daemon and its control socket are gone.
    assert_eq!(scene.latido(first, &["status"]).0, 3);
    assert!(scene.node(first).daemon().is_none());
}

#[test]
fn pi_and_laptop_survives_a_power_cut() {
    power_cut_and_return(&PI_AND_LAPTOP, true);
}

#[test]
fn pi_and_laptop_hands_over_when_stopped() {
    graceful_stop(&PI_AND_LAPTOP);
}

#[test]
fn web_mail_dns_survives_a_power_cut() {
    power_cut_and_return(&WEB_MAIL_DNS, true);
}

#[test]
fn web_mail_dns_hands_over_when_stopped() {
    graceful_stop(&WEB_MAIL_DNS);
}

#[test]
fn web_two_routers_survives_a_power_cut() {
    power_cut_and_return(&WEB_TWO_ROUTERS, true);
}

#[test]
fn web_two_routers_hands_over_when_stopped() {
    graceful_stop(&WEB_TWO_ROUTERS);
}

#[test]
fn web_two_vms_survives_a_power_cut() {
    power_cut_and_return(&WEB_TWO_VMS, true);
}

#[test]
fn web_two_vms_hands_over_when_stopped() {
    graceful_stop(&WEB_TWO_VMS);
}

#[test]
fn without_auto_failback_the_group_stays_where_it_is() {
    power_cut_and_return(&Fixture { added: "auto_failback off\n", ..PI_AND_LAPTOP }, false);
}

#[test]
fn the_serial_cable_of_web_mail_dns_is_a_link_of_its_own() {
    let scene = WEB_MAIL_DNS.running("10");
    let node = scene.node(WEB_MAIL_DNS.nodes[0]);
    let device = node.serial_device().expect("a cable").display().to_string();
    scene.wait_status(node.name(), "the cable and the crossover work both ways", |status| {
        let links = node_of(status, WEB_MAIL_DNS.nodes[1])?["links"].as_array()?;
        let names: Vec<&str> = links.iter().filter_map(|link| link["name"].as_str()).collect();
        assert_eq!(names, [device.as_str(), "eth1 broadcast"]);
        links.iter().all(|link| link["state"] == "up" && link["rtt_us"].is_u64()).then_some(())
    });
}

#[test]
fn the_address_of_web_two_routers_has_its_label() {
    let scene = WEB_TWO_ROUTERS.running("10");
    let address = WEB_TWO_ROUTERS.address();
    let addresses = scene.node(WEB_TWO_ROUTERS.nodes[0]).inside(|| {
        NetlinkSocket::open().and_then(|mut netlink| Ok(netlink.addresses()?)).expect("netlink")
    });
    let addresses = addresses.expect("it is on");
    let found = addresses.iter().find(|one| one.address == address).expect("the address");
    assert_eq!((found.label.as_deref(), found.prefix), (Some("eth0:0"), 24));
}

/// `--prefer-scripts` applies to every engine, whether it reads the files or the saved
/// configuration.
#[test]
fn preferred_scripts_are_run_after_a_reload_and_by_an_engines_successor() {
    let scene = WEB_TWO_ROUTERS.running("10");
    let node = WEB_TWO_ROUTERS.nodes[0];
    let calls = scene.calls().len();
    let next = |pid: &serde_json::Value| {
        scene.wait_status(node, "another engine has its scripts", |status| {
            let resources = status["groups"][0]["resources"].as_array()?;
            let kinds: Vec<&str> =
                resources.iter().filter_map(|one| one["kind"].as_str()).collect();
            let scripts = kinds == ["address", "service", "service", "script", "script"];
            (scripts && status["pid"] != *pid).then(|| status["pid"].clone())
        })
    };
    let first = next(&serde_json::Value::Null);
    let ha_cf = scene.node(node).dir().join("ha.d/ha.cf");
    let text = std::fs::read_to_string(ha_cf).expect("it is there");
    scene.write(node, "ha.d/ha.cf", &text.replace("keepalive 50ms", "keepalive 40ms"));
    scene.latido_ok(node, &["reload"]);
    let second = next(&first);
    let engine = scene.node(node).engine().expect("it runs");
    scene.node(node).signal(engine.pid, Signal::KILL).expect("it runs");
    next(&second);
    scene.settled(&WEB_TWO_ROUTERS.group(), node);
    for action in ["start", "stop"] {
        assert_eq!(scene.calls_with_action(node, action, calls), [""; 0], "everything went on");
    }
}

#[test]
fn without_a_secret_status_and_log_say_unauthenticated() {
    for (setup, authenticated) in [(&PI_AND_LAPTOP, false), (&WEB_TWO_ROUTERS, true)] {
        let scene = setup.running("10");
        let node = setup.nodes[0];
        assert_eq!(scene.status(node)["authenticated"], authenticated);
        let text = scene.latido_ok(node, &["status"]);
        assert_eq!(text.contains("unauthenticated"), !authenticated, "{text}");
        assert_eq!(scene.log(node).contains("unauthenticated"), !authenticated);
    }
}

#[test]
fn a_migrated_and_an_unmigrated_node_form_a_pair() {
    for setup in [&PI_AND_LAPTOP, &WEB_MAIL_DNS, &WEB_TWO_ROUTERS, &WEB_TWO_VMS] {
        let [first, second] = setup.nodes;
        let scene = setup.configured("1", false);
        let dir = scene.node(first).dir();
        let path = |name: &str| dir.join(name).display().to_string();
        let (ha_dir, keys) = (path("ha.d"), path("keys"));
        let (code, toml, errors) =
            run(&["migrate", "--ha-dir", &ha_dir, "--keys", &keys, "--prefer-scripts"]);
        assert_eq!(code, 0, "{errors}");
        std::fs::write(dir.join("latido.toml"), &toml).expect("written");
        let (code, text, _) = run(&["check", "--config", &path("latido.toml")]);
        assert_eq!(code, 0, "{text}");
        // After the migration, only the scripts in `ha.d` are needed.
        std::fs::remove_file(dir.join("ha.d/ha.cf")).expect("it was there");
        assert_eq!(scene.config_args(first)[0], "--config");
        scene.start_all();
        scene.met();
        scene.settled(&setup.group(), first);
        setup.assert_started(&scene, first, 0);
        let calls = scene.calls().len();
        scene.cut_power(first);
        scene.settled(&setup.group(), second);
        setup.assert_started(&scene, second, calls);
        scene.boot(first);
        scene.met();
    }
}

/// Uses the original files of both virtual machines.
#[test]
fn two_haresources_that_differ_are_noticed_between_the_running_nodes() {
    let setup = &WEB_TWO_VMS;
    let [master, slave] = setup.nodes;
    let scene = setup.configured("5", true);
    let dir = |node: &str| scene.path(node, "ha.d");
    let (code, text, _) = run(&["check", "--ha-dir", &dir(master), "--ha-dir", &dir(slave)]);
    assert_eq!(code, 1, "{text}");
    for words in ["the nodes differ in", "preferred nodes", "use the same haresources"] {
        assert!(text.contains(words), "{words} is missing in {text}");
    }
    for node in setup.nodes {
        // Each configuration is valid by itself.
        assert_eq!(run(&["check", "--ha-dir", &dir(node)]).0, 0);
    }

    scene.start_all();
    for (node, other) in [(master, slave), (slave, master)] {
        scene.wait_status(node, "the other's configuration differs", |status| {
            let other = node_of(status, other)?;
            (other["state"] == "alive" && other["config_differs"] == true).then_some(())
        });
        let line = scene.logged(node, 0, &["configuration of node", other, "differs"]);
        assert!(line.contains("latido reload"), "the cure is named: {line}");
        let (_, text) = scene.latido(node, &["status"]);
        assert!(text.contains("PROBLEMS") && text.contains("latido reload"), "{text}");
    }
    // The first node in alphabetical order serves anyway.
    scene.settled(&setup.group(), master);
    assert_eq!(scene.calls_with_action(slave, "start", 0), [""; 0]);

    // The suggested fix works: copy the file and reload.
    let same = std::fs::read_to_string(fixture(setup.folders[0]).join("haresources"));
    scene.write(slave, "ha.d/haresources", &same.expect("a fixture"));
    scene.latido_ok(slave, &["reload"]);
    scene.met();
    scene.settled(&setup.group(), master);
    setup.assert_started(&scene, master, 0);
    scene.logged(master, 0, &["configuration of node", slave, "agrees"]);
}

#[test]
fn a_node_takes_over_from_a_dead_peer_with_a_different_configuration() {
    let setup = &WEB_TWO_VMS;
    let [master, slave] = setup.nodes;
    let scene = setup.configured("1", true);
    scene.start_all();
    scene.wait_status(slave, "the master's configuration differs", |status| {
        (node_of(status, master)?["config_differs"] == true).then_some(())
    });
    scene.wait_status(master, "it may be told", |status| (status["ready"] == true).then_some(()));
    // An order works even while the configurations differ.
    scene.latido_ok(master, &["takeover"]);
    scene.settled(&setup.group(), master);
    scene.cut_power(master);
    scene.settled(&setup.group(), slave);
    setup.assert_started(&scene, slave, 0);
}
