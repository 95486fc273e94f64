//! Tests of the commands' effects, and of the reasons given for refusals.
use super::two_groups;
use crate::world::{Scene, group_of, node_of};
use latido_lab::wait;
use rustix::process::Signal;
use serde_json::Value;
use std::time::{Duration, Instant};

/// Asserts that a command exits with code 1 and prints all of `words`.
fn refused(scene: &Scene, node: &str, args: &[&str], words: &[&str]) {
    let (code, text) = scene.latido(node, args);
    assert_eq!(code, 1, "{args:?}: {text}");
    for word in words {
        assert!(text.contains(word), "{args:?} says {text:?}, which lacks {word:?}");
    }
}

/// Asserts that a command succeeds and prints `words`.
fn done(scene: &Scene, node: &str, args: &[&str], words: &str) {
    let text = scene.latido_ok(node, args);
    assert!(text.contains(words), "{args:?} says {text:?}, which lacks {words:?}");
}

/// Owner and state of a group as a node sees it at this moment, without any waiting.
fn now(scene: &Scene, node: &str, group: &str) -> (String, String) {
    let status = scene.status(node);
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let group = group_of(&status, group).unwrap_or(&Value::Null);
    (text(&group["owner"]), text(&group["state"]))
}

fn runs_on(node: &str) -> (String, String) {
    (node.to_owned(), "running".to_owned())
}

#[test]
fn status_shows_the_whole_cluster() {
    let scene = two_groups("10s");
    scene.wait_status("pi", "a round trip on every link", |status| {
        let links = node_of(status, "laptop")?["links"].as_array()?;
        let fine = |link: &Value| {
            link["state"] == "up" && link["rtt_us"].as_u64().is_some_and(|rtt| rtt < 10_000_000)
        };
        (links.len() == 3 && links.iter().all(fine)).then_some(())
    });
    let text = scene.latido_ok("pi", &["status", "--json"]);
    assert_eq!(text.trim_end().lines().count(), 1, "one line for programs");
    let status: Value = serde_json::from_str(&text).expect("JSON");
    assert_eq!(status["schema"], 1);
    assert_eq!(status["node"], "pi");
    assert_eq!(status["quorum"]["rule"], "assume-dead");
    assert_eq!(status["quorum"]["safe"], false);
    assert_eq!(status["authenticated"], true);
    assert_eq!(status["nodes"].as_array().map(Vec::len), Some(2));
    assert_eq!(node_of(&status, "pi").expect("ourselves")["me"], true);
    let laptop = node_of(&status, "laptop").expect("the peer");
    assert_eq!(laptop["state"], "alive");
    for link in laptop["links"].as_array().expect("links") {
        assert!(link["name"].is_string() && link["state"] == "up" && link["rtt_us"].is_u64());
    }
    let web = group_of(&status, "web").expect("the group");
    assert_eq!((&web["owner"], &web["state"]), (&"pi".into(), &"running".into()));
    assert_eq!(web["term"]["node"], "pi");
    assert!(web["term"]["count"].as_u64().is_some_and(|count| count > 0));
    assert_eq!(web["resources"][0]["kind"], "address");

    let text = scene.latido_ok("pi", &["status"]);
    for word in
        ["pi", "laptop", "alive", "web", "mail", "running", "All is well", "Split brain", "eth0"]
    {
        assert!(text.contains(word), "{word} is missing in {text}");
    }
    assert!(!text.contains("PROBLEMS"), "all is well: {text}");
}

#[test]
fn commands_report_a_missing_daemon() {
    let scene = Scene::pair();
    for command in ["status", "standby", "takeover", "failback", "reload", "start --group web"] {
        let (code, text) = scene.latido("pi", &command.split(' ').collect::<Vec<_>>());
        assert_eq!(code, 3, "{command}: {text}");
        assert!(text.contains("latido"), "{command}: {text}");
    }
    done(&scene, "pi", &["stop"], "nothing to do");
}

#[test]
fn a_node_in_standby_takes_nothing_until_failback() {
    let scene = two_groups("10s");
    done(&scene, "pi", &["standby"], "web moved to laptop");
    assert_eq!(now(&scene, "laptop", "web"), runs_on("laptop"));
    assert_eq!(scene.holders(super::WEB), ["laptop"]);
    scene.wait_status("laptop", "pi in standby", |status| {
        (node_of(status, "pi")?["standby"] == true).then_some(())
    });
    let (_, text) = scene.latido("pi", &["status"]);
    assert!(text.contains("standby") && text.contains("latido failback"), "{text}");
    // No node is left to take over laptop's groups.
    refused(&scene, "laptop", &["standby"], &["no other node can take", "pi is in standby"]);
    done(&scene, "pi", &["failback"], "web runs on pi");
    assert_eq!(now(&scene, "pi", "web"), runs_on("pi"));
    assert_eq!(now(&scene, "pi", "mail"), runs_on("laptop"));
    assert_eq!(scene.holders(super::WEB), ["pi"]);
}

#[test]
fn a_manually_moved_group_stays_on_its_new_node() {
    let scene = two_groups("10s");
    done(&scene, "pi", &["standby", "--group", "web"], "web moved to laptop");
    assert_eq!(now(&scene, "laptop", "web"), runs_on("laptop"));
    // failback = "auto" with a delay of 200 ms must not undo a manual move.
    let away = || (scene.holders(super::WEB) != ["laptop"]).then(|| scene.holders(super::WEB));
    wait::never(Duration::from_secs(1), "web moves by itself", away).unwrap();
    done(&scene, "laptop", &["failback", "--group", "web"], "web runs on pi");
    assert_eq!(now(&scene, "pi", "web"), runs_on("pi"));

    done(&scene, "pi", &["takeover", "--group", "mail"], "mail runs on pi");
    assert_eq!(now(&scene, "pi", "mail"), runs_on("pi"));
    let away = || (scene.holders(super::MAIL) != ["pi"]).then(|| scene.holders(super::MAIL));
    wait::never(Duration::from_secs(1), "mail moves by itself", away).unwrap();
    // Repeat the command when the group is already there.
    done(&scene, "pi", &["takeover", "--group", "mail"], "mail runs on pi");
    done(&scene, "pi", &["failback", "--group", "mail"], "mail runs on laptop");
    assert_eq!(now(&scene, "pi", "mail"), runs_on("laptop"));
    assert_eq!(now(&scene, "pi", "web"), runs_on("pi"), "the other group was not touched");
    let both: Duration = [super::WEB, super::MAIL]
        .map(|address| scene.lab.ownership().held(address, scene.begun, Instant::now()).both)
        .iter()
        .sum();
    assert_eq!(both, Duration::ZERO);
}

#[test]
fn refused_commands_say_why_and_change_nothing() {
    let scene = two_groups("10s");
    for command in ["standby", "takeover", "failback"] {
        let words = ["group ftp does not exist", "web, mail"];
        refused(&scene, "pi", &[command, "--group", "ftp"], &words);
    }
    done(&scene, "laptop", &["stop"], "laptop has stopped");
    assert_eq!(now(&scene, "pi", "mail"), runs_on("pi"), "stop waited for the handover");
    refused(&scene, "pi", &["standby"], &["no other node can take", "laptop is unreachable"]);
    refused(&scene, "pi", &["standby", "--group", "mail"], &["no other node can take over mail"]);
    refused(&scene, "pi", &["failback", "--group", "mail"], &["mail", "laptop is unreachable"]);
    assert_eq!(now(&scene, "pi", "web"), runs_on("pi"));
    assert_eq!(now(&scene, "pi", "mail"), runs_on("pi"));
    assert_eq!(
        node_of(&scene.status("pi"), "pi").expect("it")["standby"],
        false,
        "a refusal is no standby"
    );
    assert_eq!(scene.holders(super::WEB), ["pi"]);
    // The preferred node returns, and its group fails back automatically.
    scene.start("laptop");
    scene.settled("mail", "laptop");
}

#[test]
fn nothing_is_handed_to_a_node_that_has_just_fallen_silent() {
    let scene = two_groups("10s");
    let since = Instant::now();
    scene.cut_power("laptop");
    scene.wait_status("pi", "laptop is late", |status| {
        (node_of(status, "laptop")?["state"] == "late").then_some(())
    });
    refused(&scene, "pi", &["standby"], &["no other node can take over web", "laptop is late"]);
    refused(&scene, "pi", &["standby", "--group", "web"], &["no other node can take over web"]);
    assert_eq!(node_of(&scene.status("pi"), "laptop").expect("it")["state"], "late", "not dead");
    // The same applies long after laptop has been declared dead.
    scene.settled("mail", "pi");
    let (_, text) = scene.latido("pi", &["status"]);
    assert!(text.contains("PROBLEMS") && text.contains("laptop is dead"), "{text}");
    refused(&scene, "pi", &["standby"], &["no other node can take"]);
    let held = scene.lab.ownership().held(super::WEB, since, Instant::now());
    assert_eq!((held.nobody, held.arrivals), (Duration::ZERO, 0), "{held:?}");
}

#[test]
fn latido_run_shuts_down_cleanly_on_request() {
    for signal in [Signal::TERM, Signal::INT] {
        let scene = two_groups("10s");
        done(&scene, "pi", &["stop"], "pi has stopped");
        let [option, path] = scene.config_args("pi");
        std::thread::scope(|scope| {
            let running = scope.spawn(|| scene.latido("pi", &["run", &option, &path]));
            scene.settled("web", "pi");
            scene.signal("pi", signal);
            let (code, text) = running.join().expect("no panic");
            assert_eq!(code, 0, "{text}");
            assert!(text.contains("shutdown requested"), "{text}");
        });
        scene.wait_for_end("pi");
        assert_eq!(scene.holders(super::WEB), ["laptop"]);
    }
}

#[test]
fn a_starting_node_refuses_until_it_has_heard_its_peer() {
    let scene = Scene::pair();
    scene.toml(&super::config("10s"));
    scene.recorder("init.d", "httpd");
    scene.start("pi");
    scene.wait_status("pi", "it runs", |status| (status["ready"] == false).then_some(()));
    refused(&scene, "pi", &["takeover"], &["has just started", "initial dead"]);
    assert!(scene.holders(super::WEB).is_empty());
    scene.start("laptop");
    scene.settled("web", "pi");
    scene.settled("mail", "laptop");
}

#[test]
fn stop_hands_over_and_leaves_nothing() {
    let scene = two_groups("20s");
    let begun = Instant::now();
    done(&scene, "pi", &["stop"], "pi has stopped");
    assert!(begun.elapsed() < Duration::from_secs(10), "it did not wait for the dead time");
    scene.wait_for_end("pi");
    scene.settled("web", "laptop");
    assert_eq!(scene.holders(super::WEB), ["laptop"]);
    scene.logged("laptop", 0, &["node pi said goodbye"]);
    assert_eq!(scene.latido("pi", &["status"]).0, 3);
    done(&scene, "pi", &["stop"], "nothing to do");
    // The last node leaves nothing behind either.
    done(&scene, "laptop", &["stop"], "laptop has stopped");
    scene.wait_for_end("laptop");
    for address in [super::WEB, super::MAIL] {
        scene.wait(format!("{address} to be gone everywhere"), || {
            scene.holders(address).is_empty().then_some(())
        });
    }
}

#[test]
fn a_second_daemon_on_the_same_directory_is_refused() {
    let scene = two_groups("10s");
    let config = scene.path("pi", "latido.toml");
    let (code, text) = scene.latido("pi", &["run", "--config", &config]);
    assert_eq!(code, 1, "{text}");
    assert!(text.contains("another latido is running on"), "{text}");
    assert_eq!(scene.holders(super::WEB), ["pi"], "what the first one runs stays");
    assert_eq!(now(&scene, "laptop", "web"), runs_on("pi"));
}

/// Cuts the power of both nodes and switches them on again.
fn reboot(scene: &Scene) {
    for node in ["pi", "laptop"] {
        scene.cut_power(node);
    }
    for node in ["pi", "laptop"] {
        scene.boot(node);
    }
    scene.met();
}

#[test]
fn admin_orders_persist_until_they_are_revoked() {
    let scene = two_groups("2s");
    // Send the order from the node that does not run the group.
    done(&scene, "laptop", &["stop", "--group", "web"], "web is stopped");
    let stays = |why: &str| {
        let taken = || (!scene.holders(super::WEB).is_empty()).then(|| scene.holders(super::WEB));
        wait::never(Duration::from_millis(800), why, taken).unwrap();
        for node in ["pi", "laptop"] {
            let status = scene.status(node);
            assert_eq!(group_of(&status, "web").expect("it")["stopped_by_hand"], true, "{why}");
            let (_, text) = scene.latido(node, &["status"]);
            assert!(text.contains("stopped manually") && !text.contains("PROBLEMS"), "{text}");
        }
    };
    stays("at once");
    refused(
        &scene,
        "pi",
        &["takeover", "--group", "web"],
        &["was stopped manually", "latido start"],
    );
    for node in ["pi", "laptop"] {
        let engine = scene.node(node).engine().expect("it runs");
        scene.node(node).signal(engine.pid, Signal::KILL).expect("it runs");
    }
    scene.wait("new engines", || scene.node("pi").status().ok());
    scene.met();
    stays("after a crash");
    done(&scene, "laptop", &["standby"], "mail moved to pi");
    reboot(&scene);
    scene.settled("mail", "pi");
    let (_, text) = scene.latido("pi", &["status"]);
    assert!(text.contains("takes groups only as a last resort"), "{text}");
    done(&scene, "laptop", &["failback"], "mail runs on laptop");
    stays("after a reboot");
    // The other node is down, and learns of the change when it returns.
    done(&scene, "laptop", &["stop"], "laptop has stopped");
    done(&scene, "pi", &["start", "--group", "web"], "web runs on pi");
    done(&scene, "pi", &["stop", "--group", "web"], "web is stopped");
    done(&scene, "pi", &["start", "--group", "web"], "web runs on pi");
    scene.start("laptop");
    scene.met();
    scene.settled("web", "pi");
    let status = scene.status("laptop");
    assert_eq!(group_of(&status, "web").expect("it")["stopped_by_hand"], false);
}

/// A pair whose web server never stops, with `quorum` in that table.
fn with_hung_stop(quorum: &str) -> Scene {
    let scene = Scene::pair();
    let hangs = "[\"{dir}/init.d\"], stop_timeout = \"1s\"";
    let config = super::config("10s").replace("[quorum]", &format!("[quorum]\n{quorum}"));
    scene.toml(&config.replace("[\"{dir}/init.d\"]", hangs));
    for node in ["pi", "laptop"] {
        let script = "#!/bin/sh\nmark={dir}/run/on\ncase $1 in\nstart) : > $mark;;\n\
                      stop) sleep 60;;\nstatus) [ -e $mark ] || exit 3;;\nesac\n";
        scene.write(node, "init.d/httpd", script);
    }
    scene.start_and_settle();
    scene
}

#[test]
fn a_group_whose_stop_hangs_starts_nowhere_else() {
    let scene = with_hung_stop("");
    refused(&scene, "pi", &["standby", "--group", "web"], &["web is blocked on pi"]);
    scene.wait_status("laptop", "a problem", |status| {
        status["problems"].to_string().contains("blocked on pi").then_some(())
    });
    assert!(!scene.lab.node("laptop").dir().join("run/on").exists());
}

#[test]
fn a_hung_stop_that_releases_its_group_is_reported() {
    let scene = with_hung_stop("stop_failure = \"release\"");
    let words = ["web runs on laptop now", "failed to stop here", "may be running twice"];
    refused(&scene, "pi", &["standby", "--group", "web"], &words);
    for (node, place) in [("pi", "this"), ("laptop", "that")] {
        scene.wait_status(node, "it may run twice", |status| {
            let problem = status["problems"].as_array()?.first()?.as_str()?;
            let twice = problem.contains("web may be running on both pi and laptop");
            (twice && problem.contains(&format!("Stop it manually, then run on {place} node")))
                .then_some(())
        });
        let (_, text) = scene.latido(node, &["status"]);
        assert!(!text.contains("has failed on"), "{text}");
    }
}
