//! Typical script mistakes: each produces one clear log line and has no other effect.
use crate::world::{Config, Link, SOON, Scene, group_of};
use std::fs;
use std::os::unix::fs::PermissionsExt;

const CLUSTER: Config = Config {
    timing: "initial_dead=3s",
    key_file: "keys",
    links: &[Link::Udp("eth0")],
    ..Config::PAIR
};

/// Each script's start action and the expected log text.
const SCRIPTS: [(&str, &str, &[&str]); 6] = [
    ("endless", "sleep 300", &["timed out and was killed"]),
    ("chatty", "head -c 100000000 /dev/zero | tr '\\0' x; exit 1", &["exited with code 1"]),
    ("killed", "echo before; kill -9 $$", &["was killed by signal 9: before"]),
    ("missing", "", &["No such file"]),
    ("open", "exit 0", &["is world-writable", "chmod o-w"]),
    // It is not an error for a daemon to keep the script's output open.
    ("pipe", "sleep 300 & exit 0", &["started"]),
];

#[test]
fn each_script_error_is_logged_in_one_line() {
    let scene = Scene::pair();
    let group = |(name, ..): &(&str, &str, &[&str])| {
        // Only `endless` should time out, however slow this machine is.
        let limit = if *name == "endless" { "2s" } else { "60s" };
        format!(
            "[[group]]\nname = \"{name}\"\nprefer = [\"pi\"]\nresources = [{{ script = \
             \"{{dir}}/resource.d/{name}\", start_timeout = \"{limit}\", monitor = false }}]\n\n"
        )
    };
    let groups: String = SCRIPTS.iter().map(group).collect();
    scene.toml(&format!("{CLUSTER}{groups}"));
    for (name, body, _) in SCRIPTS {
        let file = format!("resource.d/{name}");
        let text = format!("#!/bin/sh\ncase $1 in start) {body};; status) exit 3;; esac\n");
        scene.write("pi", &file, &text);
        let path = scene.node("pi").dir().join(&file);
        match name {
            "missing" => fs::remove_file(path).expect("removed"),
            "open" => fs::set_permissions(path, fs::Permissions::from_mode(0o777)).expect("set"),
            _ => {}
        }
    }
    scene.start("pi");
    for (name, _, words) in SCRIPTS {
        let label = format!("{name}/");
        let all: Vec<&str> = [&[label.as_str()], words].concat();
        scene.logged("pi", 0, &all);
    }
    let status = scene.status("pi");
    let runs = |name: &str| group_of(&status, name).is_some_and(|it| it["local"] == "running");
    assert!(runs("pipe"), "{status:#}");
    let log = scene.log("pi");
    for (name, _, words) in &SCRIPTS[..5] {
        assert!(!runs(name), "{name}");
        let reported = |line: &&str| line.contains(&format!("{name}/")) && line.contains(words[0]);
        // The only node retries after a while, which is logged again.
        let first: String = log.split(&format!("group {name}: starting here")).take(2).collect();
        let failed =
            first.lines().filter(reported).filter(|it| it.contains("start failed")).count();
        assert_eq!(failed, 1, "{name}: {log}");
    }
    assert!(log.len() < 1 << 20, "what a script prints does not fill the disk: {}", log.len());
}

#[test]
fn the_daemon_of_a_script_without_status_is_restarted() {
    is_restarted_without_status("resource.d/old");
}

#[test]
fn the_daemon_of_an_init_script_without_status_is_restarted() {
    is_restarted_without_status("init.d/old");
}

fn is_restarted_without_status(file: &str) {
    let scene = Scene::pair();
    let group = format!("[[group]]\nname = 'old'\nresources = [{{ script = '{{dir}}/{file}' }}]\n");
    scene.toml(&format!("{CLUSTER}{group}"));
    let script = "#!/bin/sh\ncase $1 in\nstart) sleep 300 >/dev/null 2>&1 & echo $! >{dir}/pid;;\n\
                  stop) kill $(cat {dir}/pid); exit 0;;\nesac\n";
    scene.write("pi", file, script);
    scene.start("pi");
    scene.wait("its processes to be monitored", || {
        scene.latido("pi", &["resource", "list"]).1.contains("its processes").then_some(())
    });
    let pi = scene.node("pi");
    let pid = || fs::read_to_string(pi.dir().join("pid")).unwrap();
    let first = pid();
    pi.run(["kill", first.trim()], SOON).unwrap();
    scene.logged("pi", 0, &["old/", "it has exited"]);
    scene.wait("another daemon", || (pid() != first).then_some(()));
}

#[test]
fn a_daemon_that_dies_at_its_first_start_is_moved_and_a_single_action_is_left_alone() {
    let scene = Scene::pair();
    let group = |name| {
        format!(
            "[[group]]\nname = \"{name}\"\n\
             resources = [{{ script = \"{{dir}}/init.d/{name}\", restarts = 1 }}]\n"
        )
    };
    scene.toml(&[CLUSTER.to_string(), group("daemon"), group("action")].concat());
    for (node, daemon) in [("pi", "false"), ("laptop", "sleep 300")] {
        let script = format!(
            "#!/bin/sh\nfile={{dir}}/run/daemon.pid\ncase $1 in\n\
             start) {daemon} >/dev/null 2>&1 & echo $! >$file;;\n\
             stop) kill $(cat $file); rm -f $file;;\n\
             status) kill -0 $(cat $file) || exit 3;;\nesac\n"
        );
        scene.write(node, "init.d/daemon", &script);
        let action = "#!/bin/sh\ncase $1 in start) echo >>{dir}/starts;; status) exit 3;; esac\n";
        scene.write(node, "init.d/action", action);
    }
    scene.start_all();
    scene.logged("pi", 0, &["daemon/", "status reports it is not running"]);
    scene.settled("daemon", "laptop");
    scene.settled("action", "pi");
    assert_eq!(fs::read_to_string(scene.node("pi").dir().join("starts")).unwrap(), "\n");
}

#[test]
fn a_group_leaves_a_node_whose_script_has_vanished_with_its_process() {
    let scene = Scene::pair();
    let group = "[[group]]\nname = 'app'\nresources = [{ script = '{dir}/init.d/app' }]\n";
    scene.toml(&format!("{CLUSTER}{group}"));
    let script = "#!/bin/sh\ncase $1 in\nstart) sleep 300 >/dev/null 2>&1 & echo $! >{dir}/pid;;\n\
                  stop) kill $(cat {dir}/pid); rm {dir}/pid;;\n\
                  status) test -e {dir}/pid || exit 3;;\nesac\n";
    ["pi", "laptop"].iter().for_each(|node| scene.write(node, "init.d/app", script));
    scene.start_all();
    scene.settled("app", "pi");
    scene.wait("its processes to be monitored", || {
        scene.latido("pi", &["resource", "list"]).1.contains("its processes").then_some(())
    });
    let pi = scene.node("pi");
    fs::remove_file(pi.dir().join("init.d/app")).expect("removed");
    pi.run(["kill", fs::read_to_string(pi.dir().join("pid")).unwrap().trim()], SOON).unwrap();
    scene.settled("app", "laptop");
}
