//! Heartbeat compatibility beyond its files: programs beside the daemon, variables, commands by
//! their old names, log lines; and hooks.
use crate::world::{PROGRAM, SOON, Scene};
use latido_lab::Exit;
use rustix::process::Signal;
use serde_json::Value;

const ADDED: &str = r#"
[hooks]
program = ["{dir}/init.d/hook", "{dir}/events"]
events = ["group-running", "group-stopped", "switchover", "node-alive"]
[environment]
HA_COLOUR = "green"
[[program]]
command = ["/bin/sh", "-c", 'echo "one: $(id -un) $HA_COLOUR"; exec sleep 1234']
user = "daemon"
[log]
file = "{dir}/ha-log"
format = "heartbeat"
"#;

const HOOK: &str = "#!/bin/sh\n{ printf '%s ' \"$HA_CURHOST\"; cat; } >> $1\n";

/// Runs Latido through a symlink with this name, and returns its exit code and output.
fn run_as(scene: &Scene, node: &str, name: &str, args: &[&str]) -> (i32, String) {
    let machine = scene.node(node);
    let link = machine.dir().join(name);
    if !link.exists() {
        std::os::unix::fs::symlink(PROGRAM, &link).expect("a link");
    }
    let place = format!("LATIDO_RUNTIME_DIR={}", machine.runtime_dir().display());
    let mut command = vec!["/usr/bin/env".to_owned(), place, link.display().to_string()];
    command.extend(args.iter().map(|arg| (*arg).to_owned()));
    match machine.run(command, SOON) {
        Ok((Exit::Code(code), output)) => (code, output),
        other => panic!("{name} {args:?} on {node}: {other:?}"),
    }
}

/// Waits until exactly one such program runs and its PID is not in `before`. Returns the PID.
fn wait_program(scene: &Scene, node: &str, before: &[i32]) -> i32 {
    scene.wait(format!("one program beside {node}'s daemon"), || {
        let all = scene.node(node).processes();
        let all: Vec<i32> = all
            .iter()
            .filter(|one| one.command.last().is_some_and(|word| word == "1234"))
            .map(|one| one.pid)
            .collect();
        (all.len() == 1 && !before.contains(&all[0])).then(|| all[0])
    })
}

#[test]
fn heartbeat_programs_commands_and_log_lines_work() {
    let scene = Scene::pair();
    scene.toml(&(super::config("10s") + ADDED));
    scene.recorder("init.d", "httpd");
    for node in ["pi", "laptop"] {
        scene.write(node, "init.d/hook", HOOK);
    }
    assert_eq!(run_as(&scene, "pi", "cl_status", &["hbstatus"]).0, 1, "nothing runs yet");
    scene.start_and_settle();
    scene.settled("mail", "laptop");

    // The program runs as its configured user and is respawned, but never has two instances.
    scene.logged("pi", 0, &["/bin/sh: one: daemon green"]);
    let first = wait_program(&scene, "pi", &[]);
    scene.node("pi").signal(first, Signal::KILL).expect("it runs");
    let second = wait_program(&scene, "pi", &[first]);
    let engine = scene.node("pi").engine().expect("an engine");
    scene.node("pi").signal(engine.pid, Signal::KILL).expect("it runs");
    wait_program(&scene, "pi", &[first, second]);
    scene.met();

    // Heartbeat's commands.
    let reported = |node, words: &[&str]| run_as(&scene, node, "cl_status", words);
    assert_eq!(
        reported("pi", &["hbstatus"]),
        (0, "Heartbeat is running on this machine.\n".into())
    );
    assert_eq!(reported("pi", &["nodestatus", "laptop"]), (0, "active\n".into()));
    scene
        .wait("pi holds its own", || (reported("pi", &["rscstatus"]).1 == "local\n").then_some(()));
    let (code, text) = run_as(&scene, "pi", "hb_standby", &[]);
    assert!(code == 0 && text.contains("Going standby [all]."), "{code}: {text}");
    scene.settled("web", "laptop");
    scene.wait("pi holds nothing", || (reported("pi", &["rscstatus"]).1 == "none\n").then_some(()));
    assert_eq!(reported("laptop", &["rscstatus"]), (0, "all\n".into()));

    // Each node calls its hook for the events that it observes, in order.
    let events = |node: &str| -> Vec<(String, String)> {
        let text = std::fs::read_to_string(scene.node(node).dir().join("events"));
        let text = text.unwrap_or_default();
        let event = |line: &str| {
            let event: Value = serde_json::from_str(line.strip_prefix(node)?.trim()).ok()?;
            Some((event["event"].as_str()?.to_owned(), event["group"].as_str()?.to_owned()))
        };
        text.lines().filter_map(event).collect()
    };
    let pair = |event: &str, group: &str| (event.to_owned(), group.to_owned());
    scene.wait("laptop's hook knows of the switchover", || {
        let last = [pair("switchover", "web"), pair("group-running", "web")];
        events("laptop").ends_with(&last).then_some(())
    });
    assert_eq!(events("pi"), [pair("group-running", "web"), pair("group-stopped", "web")]);

    // A stop leaves nothing running, and logs Heartbeat's messages.
    scene.latido_ok("laptop", &["stop"]);
    scene.wait_for_end("laptop");
    let stopped = events("laptop").into_iter().filter(|(event, _)| event == "group-stopped");
    assert_eq!(stopped.count(), 2, "the last ones are told, too");
    let log = std::fs::read_to_string(scene.node("laptop").dir().join("ha-log")).expect("a log");
    for line in [
        "info: Status update for node pi: status active",
        "info: Link pi:eth0 up.",
        "info: Initial resource acquisition complete (T_RESOURCES(us))",
        "info: Standby resource acquisition done [web].",
        "Heartbeat shutdown complete.",
    ] {
        assert!(log.contains(line), "{line} is missing in {log}");
    }
}
