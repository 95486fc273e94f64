//! Tests of `latido demo`, as run by a new user or a script.
use crate::world::PROGRAM;
use crate::world::safety::TWO_OWNERS;
use serde_json::Value;
use std::path::Path;
use std::process::{Command, Output};

fn demo(args: &[&str]) -> Output {
    Command::new(PROGRAM).arg("demo").args(args).output().expect("the program starts")
}

fn json(args: &[&str]) -> Value {
    let output = demo(args);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    serde_json::from_slice(&output.stdout).expect("JSON on standard output")
}

/// Whether the demo with this process ID left its temporary directory behind.
fn left_behind(child: u32) -> bool {
    std::env::temp_dir().join(format!("latido-lab-{child}-0")).exists()
}

#[test]
fn the_demo_prints_its_steps_and_cleans_up() {
    let child = Command::new(PROGRAM)
        .arg("demo")
        .stdout(std::process::Stdio::piped())
        .stderr(std::process::Stdio::piped())
        .spawn()
        .expect("the program starts");
    let pid = child.id();
    let output = child.wait_with_output().expect("it ends");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    let story = String::from_utf8_lossy(&output.stdout);
    let steps = ["Planned switchover", "pi loses power", "switched on again"];
    for part in steps.into_iter().chain(["null-modem", "longest outage"]) {
        assert!(story.contains(part), "no {part:?} in:\n{story}");
    }
    assert!(!left_behind(pid));
}

#[test]
fn a_power_cut_is_measured_run_by_run() {
    let lan = ["--links", "lan", "--dead", "600"];
    let result = json(&[&["--json", "--runs", "2", "--fault", "power-cut"][..], &lan].concat());
    assert_eq!(result["settings"]["dead_ms"], 600);
    let runs = result["runs"].as_array().expect("runs");
    assert_eq!(runs.len(), 2);
    for run in runs {
        let cut = &run["steps"][0];
        assert_eq!(cut["name"], "power cut");
        assert_eq!(cut["owners"], serde_json::json!(["pi", "laptop"]));
        // The last heartbeat came at most one interval before the cut. The upper bound depends on
        // the test machine.
        let silence = cut["silence_ms"].as_f64().expect("a number");
        assert!((480.0..5000.0).contains(&silence), "{cut}");
        assert!(cut["unanswered"].as_u64() > Some(100) || cut["unanswered"].as_f64() > Some(100.0));
        assert_eq!(cut["both_ms"], 0.0, "{TWO_OWNERS}");
        assert_eq!(run["steps"][1]["owners"], serde_json::json!(["laptop", "pi"]));
    }
    let summary = &result["summary"]["power cut"]["silence_ms"];
    assert!(summary["min"].as_f64() <= summary["median"].as_f64());
    assert!(summary["median"].as_f64() <= summary["max"].as_f64());
}

#[test]
fn carrier_loss_on_the_crossover_shortens_a_takeover() {
    let result = json(&["--json", "--fault", "power-cut", "--dead", "8000"]);
    let cut = &result["runs"][0]["steps"][0];
    assert_eq!(cut["owners"], serde_json::json!(["pi", "laptop"]));
    // 2.4 s without a heartbeat is enough, and one interval of that may already have passed.
    let silence = cut["silence_ms"].as_f64().expect("a number");
    assert!((2200.0..7000.0).contains(&silence), "{cut}");
}

#[test]
fn a_switchover_does_not_wait_for_any_dead_time() {
    let result = json(&["--json", "--fault", "switchover", "--dead", "4000"]);
    let step = &result["runs"][0]["steps"][0];
    assert_eq!(step["owners"], serde_json::json!(["pi", "laptop"]));
    assert!(step["silence_ms"].as_f64() < Some(1000.0), "{step}");
}

#[test]
fn an_interrupted_demo_cleans_up() {
    let child = Command::new(PROGRAM)
        .args(["demo", "--fault", "steady", "--seconds", "600"])
        .stdout(std::process::Stdio::null())
        .stderr(std::process::Stdio::piped())
        .spawn()
        .expect("the program starts");
    let own = i32::try_from(child.id()).expect("a process number");
    let limit = std::time::Duration::from_secs(30);
    let daemons = || {
        let all = latido_lab::process::descendants(own);
        let found: Vec<i32> = all
            .iter()
            .filter(|one| one.command.iter().any(|word| word == "engine"))
            .map(|one| one.pid)
            .collect();
        (found.len() == 2).then_some(found)
    };
    let daemons = latido_lab::wait::until(limit, "both engines", daemons);
    let pid = rustix::process::Pid::from_raw(own).expect("not 0");
    rustix::process::kill_process(pid, rustix::process::Signal::INT).expect("it runs");
    let number = child.id();
    let output = child.wait_with_output().expect("it ends");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(errors.contains("interrupted: everything is cleaned up"), "{errors}");
    assert_eq!(output.status.code(), Some(130));
    let daemons = daemons.expect("both engines");
    latido_lab::wait::until(limit, "everything to vanish", || {
        let alive = daemons.iter().any(|pid| Path::new(&format!("/proc/{pid}")).exists());
        (!alive && !left_behind(number)).then_some(())
    })
    .expect("nothing is left behind");
}

#[test]
fn an_unknown_fault_is_a_usage_error_that_names_the_faults() {
    let output = demo(&["--fault", "earthquake"]);
    assert_eq!(output.status.code(), Some(2));
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(errors.contains("power-cut") && errors.contains("partition"), "{errors}");
}

#[test]
fn a_wrong_configuration_is_refused_before_anything_starts() {
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures");
    for (name, message) in [
        ("web-two-routers-slides", "unknown method `sha`"),
        ("pi-and-laptop-mistyped", "unknown agent `IPadrrs`"),
        ("web-two-vms", "the nodes differ in preferred nodes of group 172.23.19.48"),
    ] {
        let dir = fixtures.join(name);
        let begun = std::time::Instant::now();
        let output = demo(&["--ha-dir", &dir.display().to_string(), "--fast"]);
        assert_eq!(output.status.code(), Some(1), "{name}");
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(errors.contains(message) && errors.contains(name), "{errors}");
        assert!(output.stdout.is_empty(), "{}", String::from_utf8_lossy(&output.stdout));
        assert!(begun.elapsed() < std::time::Duration::from_secs(10), "{name}");
    }
}

#[test]
fn a_node_that_receives_nothing_on_the_only_link_takes_over() {
    let result = json(&["--json", "--fault", "one-way", "--links", "lan"]);
    let steps = &result["runs"][0]["steps"];
    assert_eq!(steps[0]["owners"], serde_json::json!(["pi", "laptop"]));
    assert_eq!(steps[1]["owners"], serde_json::json!(["laptop", "pi"]));
}
