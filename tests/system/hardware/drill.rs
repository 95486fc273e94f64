//! `latido drill` on a real pair: its actions, its findings, and what it leaves unchanged.
use super::PAIR;
use crate::world::{PROGRAM, Scene, group_of};
use latido_lab::{CROSSOVER, LAN};
use serde_json::Value;

fn pair(extra: &str) -> Scene {
    let scene = Scene::pair();
    scene.toml(&format!("{PAIR}{extra}"));
    scene.start_and_settle();
    for node in ["pi", "laptop"] {
        wait_links_up(&scene, node);
    }
    scene
}

/// Waits until every link from `node` to its peer works in both directions.
fn wait_links_up(scene: &Scene, node: &str) {
    scene.wait_status(node, "every link works both ways", |status| {
        let peer = status["nodes"].as_array()?.iter().find(|node| node["me"] == false)?;
        peer["links"].as_array()?.iter().all(|link| link["state"] == "up").then_some(())
    });
}

/// A step's result and text.
fn step(report: &Value, name: &str) -> (String, String) {
    let steps = report["steps"].as_array().expect("steps");
    let step = steps.iter().find(|step| step["step"] == name);
    let step = step.unwrap_or_else(|| panic!("no step {name} in {report:#}"));
    let text = |key: &str| step[key].as_str().unwrap_or_default().to_owned();
    (text("outcome"), text("text"))
}

fn drill(scene: &Scene, node: &str, args: &[&str]) -> (i32, Value) {
    let (code, text) = scene.latido(node, &[&["drill", "--json"], args].concat());
    let line = text.lines().last().unwrap_or_default();
    (code, serde_json::from_str(line).unwrap_or_else(|why| panic!("{why}: {text}")))
}

#[test]
fn a_healthy_pair_passes_and_is_left_unchanged() {
    let scene = pair("");
    // Run the drill on the owner, then on the standby.
    for node in ["pi", "laptop"] {
        wait_links_up(&scene, node);
        let (code, report) = drill(&scene, node, &["--yes-really", "engine"]);
        assert_eq!((code, &report["ok"]), (0, &Value::Bool(true)), "{report:#}");
        for passed in ["state", "links", "switchover", "engine"] {
            assert_eq!(step(&report, passed).0, "passed", "{report:#}");
        }
        let (_, moved) = step(&report, "switchover");
        assert!(moved.contains("10.77.0.100 was unreachable from here for"), "{moved}");
        for (left_out, word) in [("power", "no [[fence]]"), ("reset", "--yes-really reset")] {
            let (outcome, text) = step(&report, left_out);
            assert_eq!(outcome, "left out");
            assert!(text.contains(word), "{text}");
        }
        scene.settled("web", "pi");
        scene.wait_status("pi", "the group fails back as before", |status| {
            (group_of(status, "web")?["pinned"] == false).then_some(())
        });
    }
}

#[test]
fn an_unhealthy_pair_is_reported_and_left_unchanged() {
    let scene = pair("");
    scene.node("laptop").set_cable(CROSSOVER, false).expect("pulled");
    scene.wait_status("pi", "the crossover is down", |status| {
        let link = status["nodes"].as_array()?.iter().find(|node| node["me"] == false)?;
        (link["links"][1]["state"] == "down").then_some(())
    });
    let term = || group_of(&scene.status("pi"), "web").expect("the group")["term"].clone();
    let before = term();
    let (code, report) = drill(&scene, "pi", &[]);
    assert_eq!(code, 1, "{report:#}");
    let (outcome, text) = step(&report, "links");
    assert!(outcome == "failed" && text.contains("eth1"), "{report:#}");
    scene.cut_power("laptop");
    scene.wait_status("pi", "laptop is dead", |status| {
        status["nodes"].as_array()?.iter().any(|node| node["state"] == "dead").then_some(())
    });
    let (code, report) = drill(&scene, "pi", &["--yes-really", "engine"]);
    assert_eq!(code, 1);
    assert_eq!(step(&report, "state"), ("failed".into(), "laptop is dead".into()));
    for untouched in ["switchover", "engine"] {
        assert_eq!(step(&report, untouched).0, "left out");
    }
    assert_eq!(term(), before, "nothing was moved");
}

#[test]
fn the_manual_drill_prompts_for_cables_the_button_and_restarts() {
    let scene = pair("");
    // Only the drill reads this: the pin does not exist, and the test simulates the button.
    scene.toml(&format!("{PAIR}[panel]\nbutton = \"gpiochip9:1\"\n"));
    let pi = scene.node("pi");
    let runtime = pi.runtime_dir().display().to_string();
    let command = [PROGRAM, "drill", "--hands", "--runtime-dir", &runtime];
    pi.spawn("drill", command).unwrap_or_else(|why| panic!("{why}"));
    let said = |words: &str| {
        scene.wait(words, || {
            let text = std::fs::read_to_string(pi.log("drill")).ok()?;
            text.contains(words).then_some(text)
        })
    };
    for (name, network) in [("eth0 broadcast", LAN), ("eth1 broadcast", CROSSOVER)] {
        said(&format!("pull the cable of {name}"));
        pi.set_cable(network, false).expect("pulled");
        said(&format!("{name} is down"));
        pi.set_cable(network, true).expect("plugged in");
    }
    said("hold this node's button");
    // The drill moves the group back so quickly that this command may see that and report it.
    let _ = scene.latido("pi", &["standby", "--group", "web"]);
    for (request, reply) in
        [("`sudo reboot` on laptop", "its boot"), ("power of laptop", "ten sec")]
    {
        said(request);
        scene.cut_power("laptop");
        said(reply);
        scene.boot("laptop");
    }
    let text = said("\n```\n");
    let (_, report) = text.split_once("```text\nlatido ").expect("a report");
    for line in
        ["kernel: ", "passed    cables", "passed    panel", "passed    reboot", "passed    replug"]
    {
        assert!(report.contains(line), "{text}");
    }
    assert!(text.contains(" 0 failed"), "{text}");
    scene.settled("web", "pi");
}

#[test]
fn an_unusable_pin_is_reported_and_stops_nothing() {
    let scene = pair("[panel]\nalarm = \"gpiochip9:1\"\n");
    scene.wait_problem("pi", &["gpiochip9"]);
}
