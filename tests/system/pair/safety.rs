//! The safety verdict of `status`, which is true only while everything that it depends on works.
use super::WEB;
use crate::world::safety::Overlap;
use crate::world::{Config, Link, PROGRAM, Scene, SceneBuilder, lan_machine};
use rustix::process::Signal;
use serde_json::Value;
use std::time::Instant;

pub(crate) const MAJORITY: Config = Config {
    nodes: &["pi", "laptop", "tower"],
    timing: "interval=50ms warn=500ms dead=2s initial_dead=30s",
    links: &[Link::Udp("eth0")],
    tables: r#"[[group]]
name = "web"
prefer = ["pi", "laptop", "tower"]
failback = "manual"
resources = [{ address = "10.77.0.100/24", interface = "eth0" }]
"#,
    ..Config::MAJORITY
};

/// Three nodes on one LAN that run this configuration, `web` on `pi`.
pub(crate) fn three(config: &str) -> Scene {
    let scene = powered(config);
    scene.start_and_settle();
    scene
}

/// Like [`three`], without starting the daemons.
fn powered(config: &str) -> Scene {
    let scene = SceneBuilder::pair().nodes([lan_machine("tower", 9)]).build();
    scene.toml(config);
    scene.recorder("init.d", "httpd");
    scene
}

/// Starts a node's daemon without the privileges needed to load the lease gate.
fn start_without_gate(scene: &Scene, node: &str) {
    let command = ["setpriv", "--bounding-set", "-bpf,-sys_admin,-perfmon", PROGRAM, "run"];
    scene.spawn_daemon(node, &command);
}

fn quorum(status: &Value) -> (bool, String) {
    let quorum = &status["quorum"];
    (quorum["safe"] == true, quorum["why"].as_str().unwrap_or_default().to_owned())
}

#[test]
fn three_nodes_are_safe_until_one_is_not_heard() {
    let scene = three(&MAJORITY.to_string());
    for node in ["pi", "laptop", "tower"] {
        let why = scene.wait_status(node, "it is safe", |status| {
            let (safe, why) = quorum(status);
            safe.then_some(why)
        });
        assert!(why.contains("all 3 voters are reachable and agree"), "{why}");
        let (code, text) = scene.latido(node, &["status"]);
        assert!(code == 0 && text.contains("quorum majority: safe: one owner"), "{text}");
        assert!(!text.contains("PROBLEMS"), "all is well: {text}");
    }
    scene.cut_power("tower");
    let why = scene.wait_status("pi", "it is not safe any more", |status| {
        let (safe, why) = quorum(status);
        (!safe).then_some(why)
    });
    assert!(why.contains("2 of 3 voters are reachable: tower is unreachable"), "{why}");
    let (_, text) = scene.latido("pi", &["status"]);
    assert!(text.contains("quorum majority: NOT safe: 2 of 3 voters"), "{text}");
    // Unsafe does not mean down: the majority keeps serving.
    assert_eq!(scene.holders(WEB), ["pi"]);
    scene.boot("tower");
    scene.wait_status("pi", "it is safe again", |status| quorum(status).0.then_some(()));
}

#[test]
fn services_and_a_differing_configuration_cause_safety_warnings() {
    let service = MAJORITY.replace(
        "interface = \"eth0\" }]",
        "interface = \"eth0\" }, { service = \"httpd\", script_dirs = [\"{dir}/init.d\"], \
         stop_timeout = \"1s\" }]",
    );
    let scene = three(&service);
    let (safe, why) = quorum(&scene.status("pi"));
    assert!(!safe && why.contains("nothing stops httpd"), "{why}");
    // The other node now has the address in a different group, which is not safe.
    scene.write("tower", "latido.toml", &service.replace("name = \"web\"", "name = \"www\""));
    scene.latido_ok("tower", &["reload"]);
    scene.wait_status("pi", "tower has a different configuration", |status| {
        let warnings = status["quorum"]["warnings"].as_array()?;
        let named = |one: &Value| {
            one.as_str().is_some_and(|text| text.contains("tower has a different configuration"))
        };
        warnings.iter().any(named).then_some(())
    });
}

#[test]
fn without_the_gate_the_lease_waits_until_the_kernel_has_dropped_the_address() {
    let scene = powered(&MAJORITY.replace("\"2s\"", "\"700ms\""));
    // One node of three is enough to show that both kinds of lease can coexist.
    start_without_gate(&scene, "pi");
    scene.start("laptop");
    scene.start("tower");
    scene.met();
    scene.settled("web", "pi");
    let status = scene.status("pi");
    assert_eq!(status["gate"]["active"], false, "{status:#}");
    let (safe, why) = quorum(&status);
    assert!(safe && why.contains("every lease waits"), "{why}");
    let begin = Instant::now();
    let daemon = scene.node("pi").daemon().expect("a daemon").pid;
    scene.node("pi").signal_family(daemon, Signal::STOP);
    scene.wait("another node to take over", || (scene.holders(WEB).first()? != "pi").then_some(()));
    let held = scene.lab.ownership().held(WEB, begin, Instant::now());
    assert!(held.both.is_zero(), "two kernels had the address: {held:?}");
}

/// With the gate the address stops responding earlier, but the kernel still removes it.
#[test]
fn the_address_of_a_killed_daemon_expires_with_and_without_the_gate() {
    for gated in [true, false] {
        let scene = powered(&MAJORITY.to_string());
        if gated {
            scene.serve(WEB);
            scene.safety.set(Overlap::Silent);
            scene.start("pi");
        } else {
            start_without_gate(&scene, "pi");
        }
        scene.start("laptop");
        scene.start("tower");
        scene.met();
        scene.settled("web", "pi");
        assert_eq!(scene.status("pi")["gate"]["active"], gated);
        let _client = scene.slow_client();
        let begin = Instant::now();
        let daemon = scene.node("pi").daemon().expect("a daemon").pid;
        // Freeze the processes first, so that the supervisor cannot start a new engine between two
        // signals.
        scene.node("pi").signal_family(daemon, Signal::STOP);
        scene.node("pi").signal_family(daemon, Signal::KILL);
        let gone = || (!scene.holders(WEB).contains(&"pi".to_owned())).then_some(());
        scene.wait("its address to go", gone);
        println!("gate {gated}: gone after {:?}", begin.elapsed());
        scene.wait("another node to take over", || (scene.holders(WEB).len() == 1).then_some(()));
    }
}
