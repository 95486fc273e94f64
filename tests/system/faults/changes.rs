//! Changes that must not disturb a running pair: a new engine, a second one started by mistake, and
//! leftover state.
use crate::world::safety::Overlap;
use crate::world::{Config, Link, PROGRAM, SOON, Scene, VIRTUAL};
use latido_lab::client::Probe;
use latido_lab::{CLIENT, wait};
use rustix::process::Signal;
use std::fmt::Write as _;
use std::net::IpAddr;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

/// Prints endlessly from a background process, which `stop` kills by default.
const CHATTY: &str = "#!/bin/sh
case $1 in
start) LATIDO_KEEP=1 sh -c 'while echo a word; do echo x >> {dir}/words; sleep 0.02; done' &
  echo $! > {dir}/chatty.pid;;
stop) [ -e {dir}/leave ] || kill $(cat {dir}/chatty.pid);;
status) [ ! -e {dir}/leave ] && kill -0 $(cat {dir}/chatty.pid) || exit 3;;
esac
";

/// The configuration of a pair with this timing and these resources in its group.
fn toml(times: &str, resources: &str) -> String {
    let head = Config {
        timing: &format!("{times} initial_dead=10s"),
        key_file: "keys",
        links: &[Link::Udp("eth0"), Link::Other("ethernet = \"eth1\"")],
        ..Config::PAIR
    };
    format!("{head}[[group]]\nname = \"web\"\nfailback = \"manual\"\nresources = [{resources}]\n")
}

const SLOW: &str = "interval=100ms dead=1s";

fn address() -> String {
    format!("{{ address = \"{VIRTUAL}/24\", interface = \"eth0\" }}")
}

fn engine(scene: &Scene, node: &str) -> i32 {
    scene.wait("an engine", || scene.node(node).engine()).pid
}

/// Reloads a node with the configuration `text`, and waits until the new engine runs the group.
fn reload(scene: &Scene, node: &str, text: &str) {
    let before = engine(scene, node);
    scene.write(node, "latido.toml", text);
    scene.latido_ok(node, &["reload"]);
    scene.wait("a new engine", || (engine(scene, node) != before).then_some(()));
    scene.wait_status(node, "it runs what it ran", |status| {
        (status["groups"][0]["local"] == "running").then_some(())
    });
}

#[test]
fn a_service_that_prints_outlives_reload_crash_and_stop() {
    let scene = Scene::pair();
    // The path is part of the configuration, so it must be the same on both nodes.
    scene.write("pi", "init.d/chatty", CHATTY);
    let script = scene.path("pi", "init.d/chatty");
    let text = toml(SLOW, &format!("{}, {{ script = \"{script}\" }}", address()));
    scene.toml(&text);
    scene.start_all();
    scene.settled("web", "pi");
    let dir = scene.node("pi").dir().to_owned();
    let words = || std::fs::metadata(dir.join("words")).map_or(0, |words| words.len());
    // The pipe buffers thousands of unread words, so free space in it is not enough.
    let talks = |when: &str| {
        let before = words();
        scene.wait(format!("the service to go on printing {when}"), || {
            (words() > before + 50).then_some(())
        });
    };
    talks("after its start");
    reload(&scene, "pi", &text.replace("dead = \"1s\"", "dead = \"1100ms\""));
    talks("after a reload");
    let first = engine(&scene, "pi");
    scene.node("pi").signal(first, Signal::KILL).unwrap();
    scene.wait("another engine", || (engine(&scene, "pi") != first).then_some(()));
    talks("after a crash");
    let kept = scene.node("pi").runtime_dir().join("output/web.chatty");
    let kept = std::fs::read_to_string(kept).expect("the end of its output is kept");
    assert!(kept.contains("a word\na word\n"), "{kept}");
    // The script leaves its background process running, and has marked it as one that stays.
    scene.write("pi", "leave", "");
    scene.latido_ok("pi", &["stop"]);
    talks("after `latido stop`");
    let log = scene.log("pi");
    assert_eq!(log.matches("chatty: started").count(), 1, "{log}");
}

#[test]
fn a_second_daemon_changes_nothing_and_names_the_running_one() {
    let scene = Scene::pair();
    scene.toml(&toml(SLOW, &address()));
    scene.start_all();
    scene.settled("web", "pi");
    let node = scene.node("pi");
    let config = node.dir().join("latido.toml").display().to_string();
    let from = scene.log("pi").len();
    let begin = Instant::now();
    let run = |directory: PathBuf| {
        let directory = directory.display().to_string();
        let state = node.dir().join("other").display().to_string();
        let command = [
            PROGRAM,
            "run",
            "--config",
            &config,
            "--runtime-dir",
            &directory,
            "--state-dir",
            &state,
        ];
        let (exit, said) = node.run(command, SOON).unwrap();
        assert_eq!(exit, latido_lab::Exit::Code(1), "{said}");
        said
    };
    let elsewhere = run(node.dir().join("elsewhere"));
    assert!(elsewhere.contains(&format!("also manages {VIRTUAL}: process ")), "{elsewhere}");
    // A half-edited file makes no difference.
    scene.write("pi", "latido.toml", "x = [");
    let here = run(node.runtime_dir().to_owned());
    assert!(here.contains("another latido is running on") && here.contains("since 20"), "{here}");
    run(node.dir().join("elsewhere"));
    for said in [elsewhere, here] {
        assert!(said.contains(&node.runtime_dir().display().to_string()), "{said}");
        assert!(!said.contains("removed"), "{said}");
    }
    let held = scene.lab.ownership().held(VIRTUAL, begin, Instant::now());
    assert_eq!((held.nobody, held.arrivals), (Duration::ZERO, 0), "{held:?}");
    assert!(!scene.log("pi")[from..].contains("was removed from"));
}

#[test]
fn a_stale_gate_does_not_block_a_new_daemon() {
    let scene = Scene::pair();
    scene.toml(&toml(SLOW, &address()));
    scene.serve(VIRTUAL);
    let node = scene.node("pi");
    let path = |name: &str| node.dir().join(name).display().to_string();
    let (config, trial) = (path("latido.toml"), path("trial"));
    let command =
        [PROGRAM, "run", "--config", &config, "--runtime-dir", &trial, "--state-dir", &trial];
    node.spawn("trial", command).unwrap();
    scene.wait("the trial to serve", || (scene.holders(VIRTUAL) == ["pi"]).then_some(()));
    node.signal_family(node.daemon().expect("the trial").pid, Signal::KILL);
    // Wait for the engine too: it holds the address for as long as it runs.
    scene.wait("its end", || (node.daemon().is_none() && node.engine().is_none()).then_some(()));
    scene.start("pi");
    let client = scene.client(Probe::Udp, VIRTUAL);
    scene.answered_by(&client, "pi");
    scene.logged("pi", 0, &["removed a stale lease gate", "another Latido daemon left"]);
}

#[test]
fn a_real_server_behind_a_balancer_is_not_silenced() {
    let scene = Scene::pair();
    scene.toml(&toml(SLOW, &address()));
    scene.serve(VIRTUAL);
    // Direct routing: every machine has the address, on its loopback.
    let ip = |args: &'static str| {
        let status = Command::new("ip").args(args.split(' ')).status().expect("iproute2");
        assert!(status.success(), "ip {args}");
    };
    for node in ["pi", "laptop"] {
        let add = move || ip("address add 10.77.0.100/32 dev lo");
        scene.node(node).inside(add).unwrap();
    }
    scene.start_all();
    scene.settled("web", "pi");
    // Send to a standby's MAC address, as the load balancer does.
    scene.lab.client(CLIENT).run(move || ip("route add 10.77.0.100/32 via 10.77.0.2"));
    let client = scene.client(Probe::Udp, VIRTUAL);
    scene.answered_by(&client, "laptop");
    scene.latido_ok("laptop", &["stop"]);
    scene.answered_by(&client, "laptop");
    assert!(!scene.log("laptop").contains("still on this machine"), "{}", scene.log("laptop"));
}

/// However many addresses there are, a reload, crash, start or stop of the owner's engine must not
/// take so long that its peer declares it dead.
#[test]
fn many_addresses_cause_no_failover_during_a_reload() {
    const COUNT: u32 = 256;
    let scene = Scene::pair();
    let mut resources = String::new();
    for number in 0..COUNT {
        let (high, low) = (number / 200 + 80, number % 200 + 1);
        write!(resources, "{{ address = \"10.{high}.0.{low}/24\", interface = \"eth0\" }},")
            .unwrap();
    }
    let text = toml("interval=20ms dead=300ms", &resources);
    scene.toml(&text);
    scene.start_all();
    scene.settled("web", "pi");
    // On a busy machine a restart may outlast `dead`. That failover fails the test below.
    scene.safety.set(Overlap::Allowed);
    let from = scene.log("laptop").len();
    reload(&scene, "pi", &text.replace("dead = \"300ms\"", "dead = \"310ms\""));
    for _ in 0..2 {
        let first = engine(&scene, "pi");
        scene.node("pi").signal(first, Signal::KILL).unwrap();
        scene.wait("another engine", || (engine(&scene, "pi") != first).then_some(()));
        scene.wait_status("pi", "it runs what it ran", |status| {
            (status["groups"][0]["local"] == "running").then_some(())
        });
    }
    let since = scene.log("laptop")[from..].to_owned();
    assert!(!since.contains("is dead"), "{since}");
    scene.safety.set(Overlap::Forbidden);
    let begin = Instant::now();
    scene.latido_ok("pi", &["stop"]);
    assert!(begin.elapsed() < Duration::from_secs(5), "{:?}", begin.elapsed());
    wait::until(SOON, "the other node to serve", || {
        (scene.holders(IpAddr::from([10, 81, 0, 56])) == ["laptop"]).then_some(())
    })
    .unwrap();
}
