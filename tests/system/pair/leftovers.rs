//! Running resources that are no longer, or not yet, in any configuration: they are stopped,
//! whichever process dies meanwhile.
use super::{MAIL, WEB, config, two_groups};
use crate::world::{PROGRAM, Scene, group_of};
use latido_lab::wait;
use rustix::process::Signal;
use std::time::{Duration, Instant};

const HTTPD: &str = "{ service = \"httpd\", script_dirs = [\"{dir}/init.d\"] },";
/// A script whose service is up long before `start` returns.
const SLOW: &str = "#!/bin/sh\n\
    case $1 in\n\
    start) echo up >> {dir}/ups; touch {dir}/worker\n\
      until [ -e {dir}/go ]; do sleep 0.05; done;;\n\
    stop) rm -f {dir}/worker;;\n\
    status) [ -e {dir}/worker ] || exit 3;;\n\
    esac\n";
/// A script whose `status` action blocks until the test releases it.
const SLOW_STATUS: &str = "#!/bin/sh\n\
    case $1 in\n\
    start) touch {dir}/worker;;\n\
    stop) rm -f {dir}/worker;;\n\
    status) while [ -e {dir}/think ]; do sleep 0.05; done; [ -e {dir}/worker ] || exit 3;;\n\
    esac\n";

fn kill_engine(scene: &Scene, node: &str) {
    let engine = scene.node(node).engine().expect("it runs");
    scene.node(node).signal(engine.pid, Signal::KILL).expect("it runs");
}

/// Kills supervisor and engine together, then restarts with a different configuration.
fn restart_with_config(scene: &Scene, node: &str, text: &str) {
    let daemon = scene.node(node).daemon().expect("it runs");
    scene.node(node).signal_family(daemon.pid, Signal::KILL);
    scene.write(node, "latido.toml", text);
    scene.wait("their end", || scene.node(node).daemon().is_none().then_some(()));
    scene.start(node);
}

#[test]
fn a_resource_started_by_a_reload_is_stopped_if_the_engine_dies_during_it() {
    let scene = two_groups("10s");
    let (since, now) = (Instant::now(), config("10s"));
    scene.write("pi", "init.d/worker", SLOW);
    let more = HTTPD.replace("httpd", "worker");
    scene.write("pi", "latido.toml", &now.replace(HTTPD, &format!("{HTTPD}\n{more}")));
    let node = scene.node("pi");
    let there = |file: &str| node.dir().join(file).exists();
    let directory = node.runtime_dir().display().to_string();
    node.spawn("reload", [PROGRAM, "reload", "--runtime-dir", &directory]).expect("it starts");
    scene.wait("the new service", || there("worker").then_some(()));
    kill_engine(&scene, "pi");
    scene.wait("its end", || (!there("worker")).then_some(()));
    scene.settled("web", "pi");
    // Reload again, this time to completion.
    scene.write("pi", "go", "");
    scene.latido_ok("pi", &["reload"]);
    assert!(there("worker"));
    let ups = std::fs::read_to_string(node.dir().join("ups")).expect("it was started");
    assert_eq!(ups.lines().count(), 2, "{ups}");
    assert!(!node.runtime_dir().join("leftover.toml").exists());
    let held = scene.lab.ownership().held(WEB, since, Instant::now());
    assert_eq!((held.nobody, held.arrivals), (Duration::ZERO, 0), "{held:?}");
}

#[test]
fn a_reload_waits_until_a_new_engine_has_probed_its_resources() {
    let scene = two_groups("10s");
    let now = config("10s");
    scene.write("pi", "init.d/worker", SLOW_STATUS);
    let more = HTTPD.replace("httpd", "worker");
    scene.write("pi", "latido.toml", &now.replace(HTTPD, &format!("{HTTPD}\n{more}")));
    scene.latido_ok("pi", &["reload"]);
    let node = scene.node("pi");
    scene.write("pi", "think", "");
    scene.write("pi", "latido.toml", &now);
    kill_engine(&scene, "pi");
    scene.wait_status("pi", "it looks what it has", |status| {
        (group_of(status, "web")?["local"] == "unknown").then_some(())
    });
    let directory = node.runtime_dir().display().to_string();
    node.spawn("reload", [PROGRAM, "reload", "--runtime-dir", &directory]).expect("it starts");
    // The reload reads the new file and then waits; there is no reply meanwhile.
    let path = node.log("reload");
    let answered = || std::fs::read_to_string(&path).ok().filter(|said| said.contains('\n'));
    wait::never(Duration::from_millis(500), "an answer", answered).expect("it waits");
    std::fs::remove_file(node.dir().join("think")).expect("it is there");
    let said = scene.wait("the answer", || {
        std::fs::read_to_string(node.log("reload")).ok().filter(|said| said.ends_with('\n'))
    });
    assert!(said.contains("applied") && said.contains("stopped: web/worker"), "{said}");
    assert!(!node.dir().join("worker").exists());
    scene.settled("web", "pi");
}

#[test]
fn a_resource_removed_from_the_file_is_stopped_after_a_daemon_crash() {
    let scene = two_groups("10s");
    let now = config("10s");
    let runs = || scene.node("pi").runtime_dir().join("httpd.mark").exists();
    assert!(runs());
    restart_with_config(&scene, "pi", &now.replace(HTTPD, ""));
    scene.wait("the end of a service that has left its group", || (!runs()).then_some(()));
    scene.settled("web", "pi");
    assert_eq!(scene.holders(WEB), ["pi"]);
}

/// The next configuration changes a mount option, which `status` cannot detect.
#[test]
fn a_resource_with_changed_arguments_is_stopped_before_it_is_probed() {
    const MOUNT: &str = "#!/bin/sh\n\
        echo \"$*\" >> {dir}/acts\n\
        for action; do :; done\n\
        case $action in\n\
        start) touch {dir}/mounted;;\n\
        stop) rm -f {dir}/mounted;;\n\
        status) [ -e {dir}/mounted ] || exit 3;;\n\
        esac\n";
    let scene = two_groups("10s");
    scene.write("pi", "init.d/mount", MOUNT);
    let with = |option: &str| {
        let mount = format!("{{ script = \"{{dir}}/init.d/mount\", args = [\"{option}\"] }},");
        config("10s").replace(HTTPD, &mount)
    };
    scene.write("pi", "latido.toml", &with("ro"));
    scene.latido_ok("pi", &["reload"]);
    restart_with_config(&scene, "pi", &with("rw"));
    let path = scene.node("pi").dir().join("acts");
    let acts = || std::fs::read_to_string(&path).unwrap_or_default();
    scene.wait("the new one", || acts().contains("rw start").then_some(()));
    scene.settled("web", "pi");
    let acts = acts();
    let changes: Vec<&str> = acts.lines().filter(|act| !act.ends_with("status")).collect();
    let (last, before) = changes.split_last().expect("it was started");
    assert!(*last == "rw start" && before.contains(&"ro stop"), "{acts}");
}

/// laptop still has the group configured, and starts it once it has fully stopped and its lease has
/// expired.
#[test]
fn a_group_removed_from_one_file_moves_to_the_node_that_still_has_it() {
    let scene = two_groups("5s");
    let runs = || scene.node("pi").runtime_dir().join("httpd.mark").exists();
    // The lease includes the stop timeout.
    let brief = HTTPD.replace(" },", ", stop_timeout = \"2s\" },");
    let now = config("5s").replace(HTTPD, &brief);
    scene.write("pi", "latido.toml", &now);
    scene.latido_ok("pi", &["reload"]);
    assert!(runs());
    let calls = scene.calls().len();
    let (head, tail) = now.split_once("[[group]]\nname = \"web\"").expect("text");
    let mail = tail.split_once("[[group]]").expect("text").1;
    restart_with_config(&scene, "pi", &format!("{head}[[group]]{mail}"));
    scene.wait_status("laptop", "it serves", |status| {
        (group_of(status, "web")?["local"] == "running").then_some(())
    });
    assert_eq!(scene.holders(WEB), ["laptop"]);
    scene.settled("mail", "laptop");
    assert!(!runs());
    let touched: Vec<String> = scene.calls()[calls..]
        .iter()
        .filter(|call| call.action() != "status")
        .map(|call| format!("{} {}", call.node, call.action()))
        .collect();
    assert_eq!(touched, ["pi stop", "laptop start"]);
    assert_eq!(scene.holders(MAIL), ["laptop"]);
}
