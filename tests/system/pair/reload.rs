//! Configuration reload: by command and by SIGHUP.
use super::{MAIL, WEB, config, two_groups};
use crate::world::{Scene, node_of};
use latido_lab::wait;
use rustix::process::Signal;
use serde_json::Value;
use std::net::{IpAddr, Ipv4Addr};
use std::time::{Duration, Instant};

/// Asserts that neither group has moved since `since` and that no service was touched. Keeps
/// checking for long enough that an unrenewed address, with its lifetime of 1 s, would expire.
fn undisturbed(scene: &Scene, since: Instant, calls: usize) {
    let gone = || [WEB, MAIL].into_iter().find(|address| scene.holders(*address).is_empty());
    wait::never(Duration::from_millis(2500), "an address is gone", gone).unwrap();
    for (address, owner) in [(WEB, "pi"), (MAIL, "laptop")] {
        let held = scene.lab.ownership().held(address, since, Instant::now());
        assert_eq!((held.nobody, held.arrivals), (Duration::ZERO, 0), "{address}: {held:?}");
        assert_eq!(scene.holders(address), [owner]);
    }
    let touched: Vec<_> =
        scene.calls().into_iter().skip(calls).filter(|call| call.action() != "status").collect();
    assert_eq!(touched, [], "the service goes on");
}

fn digest(scene: &Scene, node: &str) -> Value {
    scene.status(node)["config"]["digest"].clone()
}

#[test]
fn an_invalid_file_is_reported_and_changes_nothing() {
    let scene = two_groups("10s");
    let (since, calls) = (Instant::now(), scene.calls().len());
    let (before, pid) = (digest(&scene, "pi"), scene.status("pi")["pid"].clone());
    scene.write(
        "pi",
        "latido.toml",
        &config("10s").replace("dead = \"10s\"", "dead = \"10 apples\""),
    );
    let (code, text) = scene.latido("pi", &["reload"]);
    assert_eq!(code, 1, "{text}");
    for words in ["latido.toml", "10 apples", "nothing was changed", "latido check"] {
        assert!(text.contains(words), "{words} is missing in {text}");
    }
    let from = scene.log("pi").len();
    scene.signal("pi", Signal::HUP);
    let line = scene.logged("pi", from, &["not changed"]);
    assert!(line.contains("latido.toml") && line.contains("latido check"), "{line}");
    // A missing file is refused too.
    std::fs::remove_file(scene.node("pi").dir().join("latido.toml")).expect("it was there");
    assert_eq!(scene.latido("pi", &["reload"]).0, 1);
    assert_eq!(digest(&scene, "pi"), before);
    assert_eq!(scene.status("pi")["pid"], pid, "the engine goes on");
    undisturbed(&scene, since, calls);
    // An engine crash does not apply the invalid file either: the new engine uses the valid one.
    let engine = scene.node("pi").engine().expect("it runs");
    scene.node("pi").signal(engine.pid, Signal::KILL).expect("it runs");
    scene.logged("pi", from, &["using the last good configuration"]);
    scene.wait("a new engine answers", || {
        let status = scene.node("pi").status().ok()?;
        (status["pid"] != pid && status["config"]["digest"] == before).then_some(())
    });
    undisturbed(&scene, since, calls);
}

#[test]
fn several_reloads_in_a_row_disturb_nothing() {
    let scene = two_groups("10s");
    let (since, calls) = (Instant::now(), scene.calls().len());
    for interval in ["40ms", "30ms", "60ms", "70ms", "50ms"] {
        let text =
            config("10s").replace("interval = \"50ms\"", &format!("interval = \"{interval}\""));
        scene.toml(&text);
        for node in ["pi", "laptop"] {
            scene.latido_ok(node, &["reload"]);
        }
    }
    scene.met();
    undisturbed(&scene, since, calls);
}

/// Each reload restarts the engine, and so does a crash, after which the supervisor waits.
#[test]
fn quick_reloads_of_one_node_are_no_crashes() {
    let scene = two_groups("10s");
    let (since, calls) = (Instant::now(), scene.calls().len());
    for round in 0..12 {
        let interval = format!("interval = \"{}ms\"", 51 + round);
        scene.toml(&config("10s").replace("interval = \"50ms\"", &interval));
        scene.latido_ok("pi", &["reload"]);
    }
    scene.latido_ok("laptop", &["reload"]);
    scene.met();
    undisturbed(&scene, since, calls);
}

/// Thaws a node's state directory when it is dropped.
struct FrozenDisk<'a>(&'a Scene, &'a str);

impl Drop for FrozenDisk<'_> {
    fn drop(&mut self) {
        self.0.run_ok("pi", &["fsfreeze", "--unfreeze", self.1]);
    }
}

#[test]
fn reloads_while_the_disk_hangs_are_no_failover() {
    let scene = Scene::pair();
    let state = scene.path("pi", "state");
    let own_disk =
        "truncate -s 64M $0.img; mkfs.ext4 -q $0.img; mkdir -p $0; mount -o loop $0.img $0";
    scene.run_ok("pi", &["sh", "-ec", own_disk, &state]);
    scene.toml(&config("1s"));
    scene.recorder("init.d", "httpd");
    scene.start_and_settle();
    scene.settled("mail", "laptop");
    let (since, calls) = (Instant::now(), scene.calls().len());
    for round in 0..2 {
        scene.run_ok("pi", &["fsfreeze", "--freeze", &state]);
        let (frozen, before) = (FrozenDisk(&scene, &state), digest(&scene, "pi"));
        for step in 0..2 {
            let interval = format!("\"{}ms\"", 51 + 2 * round + step);
            scene.toml(&config("1s").replace("\"50ms\"", &interval));
            scene.signal("pi", Signal::HUP);
            undisturbed(&scene, since, calls);
        }
        drop(frozen);
        let is_new = |it: &Value| it.is_string() && *it != before;
        scene.wait("a new file", || Some(digest(&scene, "pi")).filter(is_new));
    }
    undisturbed(&scene, since, calls);
}

#[test]
fn an_unchanged_file_causes_no_restart() {
    let scene = two_groups("10s");
    let pid = scene.status("pi")["pid"].clone();
    let text = scene.latido_ok("pi", &["reload"]);
    assert!(text.contains("no changes"), "{text}");
    assert_eq!(scene.status("pi")["pid"], pid);
}

#[test]
fn a_new_interval_and_a_new_group_apply_without_interruption() {
    let scene = two_groups("10s");
    let client = scene.client(latido_lab::Probe::Udp, WEB);
    scene.answered_by(&client, "pi");
    let (since, calls) = (Instant::now(), scene.calls().len());
    let before = digest(&scene, "pi");
    let changed = config("10s").replace("interval = \"50ms\"", "interval = \"40ms\"")
        + "[[group]]\nname = \"dns\"\nprefer = [\"laptop\", \"pi\"]\nfailback = \"auto\"\n\
           resources = [{ address = \"10.77.0.102/24\", interface = \"eth0\" }]\n";
    scene.toml(&changed);
    // Reload one node by command, and the other by signal.
    scene.latido_ok("pi", &["reload"]);
    let after = digest(&scene, "pi");
    assert!(after.is_string() && after != before, "in force when the command returns: {after}");
    scene.wait_status("laptop", "pi has another configuration", |status| {
        (node_of(status, "pi")?["config_differs"] == true).then_some(())
    });
    scene.signal("laptop", Signal::HUP);
    scene.met();
    assert_eq!(digest(&scene, "laptop"), after);
    scene.settled("dns", "laptop");
    scene.settled("web", "pi");
    scene.settled("mail", "laptop");
    undisturbed(&scene, since, calls);
    scene.answered_by(&client, "pi");
    assert_eq!(client.missed(since, Instant::now()).order, ["pi"]);
    for node in ["pi", "laptop"] {
        assert!(!scene.log(node).contains("is dead"), "{}", scene.log(node));
    }
}

#[test]
fn a_reload_that_would_partition_the_nodes_is_refused_with_a_fix() {
    let scene = two_groups("10s");
    let (since, calls) = (Instant::now(), scene.calls().len());
    let now = config("10s");
    let elsewhere = now.replace("\ninterface", "\nport = 7777\ninterface");
    for (changed, fix) in [
        (now.replace("name = \"test\"", "name = \"other\""), "change the name everywhere"),
        (elsewhere.replace("115200", "57600"), "alongside an old one"),
    ] {
        scene.write("pi", "latido.toml", &changed);
        let (code, text) = scene.latido("pi", &["reload"]);
        assert_eq!(code, 1, "{text}");
        assert!(text.contains(fix), "{text}");
    }
    undisturbed(&scene, since, calls);
}

/// However the engine dies, only a reload applies an edited file.
#[test]
fn an_engine_crash_does_not_apply_an_edited_file() {
    let scene = two_groups("10s");
    let (since, calls) = (Instant::now(), scene.calls().len());
    let (before, pid) = (digest(&scene, "pi"), scene.status("pi")["pid"].clone());
    scene.write("pi", "latido.toml", &config("10s").replace("10.77.0.100/24", "10.77.0.110/24"));
    let from = scene.log("pi").len();
    let engine = scene.node("pi").engine().expect("it runs");
    scene.node("pi").signal(engine.pid, Signal::KILL).expect("it runs");
    scene.logged("pi", from, &["latido.toml was edited but not reloaded", "latido reload"]);
    assert_ne!(scene.status("pi")["pid"], pid);
    assert_eq!(digest(&scene, "pi"), before);
    undisturbed(&scene, since, calls);
}

#[test]
fn a_forgotten_error_in_the_file_is_reported_before_the_next_boot() {
    let scene = two_groups("10s");
    let is_reported = |expected: bool| {
        scene.wait_status("pi", format!("reported: {expected}"), |status| {
            let problems = status["problems"].to_string();
            (problems.contains("would not start after a reboot") == expected).then_some(())
        });
    };
    scene.write("pi", "latido.toml", &config("ten seconds"));
    let file = std::fs::File::open(scene.node("pi").dir().join("latido.toml")).expect("it exists");
    file.set_modified(std::time::UNIX_EPOCH).expect("it is ours");
    is_reported(true);
    scene.write("pi", "latido.toml", &config("10s"));
    is_reported(false);
}

/// The script calls since `calls`, excluding status queries.
fn touched(scene: &Scene, calls: usize) -> Vec<String> {
    let calls = scene.calls().into_iter().skip(calls).filter(|call| call.action() != "status");
    calls.map(|call| format!("{} {} {}", call.node, call.script, call.action())).collect()
}

#[test]
fn a_running_group_changes_in_place() {
    const NEW: IpAddr = IpAddr::V4(Ipv4Addr::new(10, 77, 0, 110));
    let scene = two_groups("10s");
    for name in ["worker", "cron"] {
        scene.recorder("init.d", name);
    }
    scene.write("pi", "init.d/broken", "#!/bin/sh\n[ $1 = stop ] || exit 3\n");
    let (since, calls) = (Instant::now(), scene.calls().len());
    let now = config("10s");
    let httpd = "{ service = \"httpd\", script_dirs = [\"{dir}/init.d\"] },";
    let with = |names: [&str; 2]| {
        let more = names.map(|name| httpd.replace("httpd", name));
        now.replace(httpd, &format!("{}\n{httpd}\n{}", more[0], more[1]))
    };
    // A resource that fails to start does not affect running ones.
    scene.write("pi", "latido.toml", &with(["worker", "broken"]));
    let (code, text) = scene.latido("pi", &["reload"]);
    assert_eq!(code, 1, "{text}");
    assert!(text.contains("nothing was changed: web/broken could not be started"), "{text}");
    let tried = touched(&scene, calls);
    assert_eq!(tried, ["pi worker start", "pi worker stop"]);
    // New resources are started, removed ones are stopped in reverse order, and httpd keeps
    // running.
    let reload = |node: &str, text: &str, expected: &[&str]| {
        let calls = scene.calls().len();
        scene.write(node, "latido.toml", text);
        let said = scene.latido_ok(node, &["reload"]);
        assert_eq!(touched(&scene, calls), expected, "{said}");
        said
    };
    reload("pi", &with(["worker", "cron"]), &["pi worker start", "pi cron start"]);
    let said = reload("pi", &now, &["pi cron stop", "pi worker stop"]);
    assert!(said.contains("stopped: web/cron, web/worker"), "{said}");
    let held = scene.lab.ownership().held(WEB, since, Instant::now());
    assert_eq!((held.nobody, held.arrivals), (Duration::ZERO, 0), "{held:?}");

    // Change the address on `pi` only. `laptop` must take neither the old nor the new address.
    let moved = now.replace("10.77.0.100/24", "10.77.0.110/24");
    reload("pi", &moved, &[]);
    assert_eq!((scene.holders(NEW), scene.holders(WEB)), (vec!["pi".to_owned()], vec![]));
    let taken = || (scene.holders(NEW) != ["pi"] || !scene.holders(WEB).is_empty()).then_some(());
    wait::never(Duration::from_millis(1500), "laptop takes it", taken).unwrap();
    reload("laptop", &moved, &[]);

    // Rename the group, first on the node that does not run it.
    let since = Instant::now();
    let named = moved.replace("name = \"web\"", "name = \"www\"");
    reload("laptop", &named, &[]);
    reload("pi", &named, &[]);
    scene.settled("www", "pi");
    let held = scene.lab.ownership().held(NEW, since, Instant::now());
    assert_eq!((held.nobody, held.arrivals), (Duration::ZERO, 0), "{held:?}");

    // mail is removed: it is stopped where it runs, whichever node reloads first.
    let less = named.split("[[group]]\nname = \"mail\"").next().expect("text").to_owned();
    reload("pi", &less, &[]);
    assert_eq!(scene.holders(MAIL), ["laptop"], "what another node runs is its own affair");
    reload("pi", &named, &[]);
    let said = reload("laptop", &less, &[]);
    assert!(said.contains("stopped: group mail"), "{said}");
    // `pi` still has the old configuration, but must not start `mail`.
    let taken = || (!scene.holders(MAIL).is_empty()).then_some(());
    wait::never(Duration::from_secs(1), "mail runs again", taken).unwrap();
    reload("pi", &less, &[]);
    scene.settled("www", "pi");
    let held = scene.lab.ownership().held(NEW, since, Instant::now());
    assert_eq!((held.nobody, held.arrivals), (Duration::ZERO, 0), "{held:?}");
}

/// Tests with the shipped program. An unoptimised engine needs about as long to start as a reload
/// allows, so the result would depend on the machine's speed.
mod shipped {
    use super::*;

    /// With hundreds of addresses, the old engine's last renewal would expire before a new engine
    /// has started. The other node is off, so nothing else can interrupt the service.
    #[test]
    fn with_short_times_and_many_addresses_a_reload_interrupts_nothing() {
        let scene = Scene::pair();
        let many: String = (1..=250)
            .map(|last| format!("{{ address = \"10.79.0.{last}/24\", interface = \"eth0\" }},\n"))
            .collect();
        let text = config("30ms")
            .replace("\"50ms\"", "\"10ms\"")
            .replace("\"500ms\"", "\"20ms\"")
            .replace("\"30s\"", "\"1s\"")
            .replace("  { service", &format!("{many}  {{ service"));
        scene.toml(&text);
        scene.recorder("init.d", "httpd");
        scene.start_program("pi", &crate::shipped::program(&scene, "pi").display().to_string());
        scene.settled("web", "pi");
        let calls = scene.calls().len();
        for delay in ["300ms", "400ms", "500ms"] {
            scene.write("pi", "latido.toml", &text.replace("\"200ms\"", &format!("\"{delay}\"")));
            scene.latido_ok("pi", &["reload"]);
        }
        scene.settled("web", "pi");
        let touched: Vec<_> = scene
            .calls()
            .into_iter()
            .skip(calls)
            .filter(|call| call.action() != "status")
            .collect();
        assert_eq!(touched, [], "the service goes on");
    }
}

/// The new file is applied, but the group that it adds does not start. That must be reported.
#[test]
fn a_new_group_that_cannot_start_is_reported() {
    let scene = two_groups("10s");
    scene.write("pi", "init.d/broken", "#!/bin/sh\n[ $1 = stop ] || exit 3\n");
    let broken = "{ service = \"broken\", script_dirs = [\"{dir}/init.d\"] }";
    let more = format!("[[group]]\nname = \"more\"\nprefer = [\"pi\"]\nresources = [{broken}]\n");
    let now = config("10s");
    // The timing differs in each round.
    for _ in 0..5 {
        scene.write("pi", "latido.toml", &format!("{now}{more}"));
        let (code, said) = scene.latido("pi", &["reload"]);
        assert!(code == 1 && said.contains("more could not be started here"), "{code}: {said}");
        scene.write("pi", "latido.toml", &now);
        scene.latido_ok("pi", &["reload"]);
    }
}

/// A group is removed from the file and added again, while the other node keeps the old file.
#[test]
fn a_group_that_is_put_back_into_the_file_runs_again() {
    let scene = two_groups("10s");
    let now = config("10s");
    let less = now.split("[[group]]\nname = \"mail\"").next().expect("text");
    for (text, runs) in [(less, false), (&now, true)] {
        scene.write("laptop", "latido.toml", text);
        scene.latido_ok("laptop", &["reload"]);
        scene.wait(format!("mail runs: {runs}"), || {
            (scene.holders(MAIL).is_empty() != runs).then_some(())
        });
    }
    scene.settled("mail", "laptop");
    // A group that is stopped manually now stays stopped.
    scene.latido_ok("pi", &["stop", "--group", "mail"]);
    let back = || (!scene.holders(MAIL).is_empty()).then_some(());
    wait::never(Duration::from_secs(3), "mail runs again", back).unwrap();
}

/// Each node runs one of the groups that are merged.
#[test]
fn two_groups_become_one() {
    let scene = two_groups("10s");
    let now = config("10s");
    let (web, mail) = now.split_once("[[group]]\nname = \"mail\"").expect("text");
    let address = mail.split_once('[').and_then(|it| it.1.split_once("resources = ["));
    let address = address.and_then(|it| it.1.split_once(']')).expect("an address").0;
    let one = web.replace("resources = [", &format!("resources = [{address},"));
    scene.toml(&one.replace("name = \"web\"", "name = \"all\""));
    let (code, said) = scene.latido("pi", &["reload"]);
    assert!(code == 1 && said.contains("reload laptop"), "{said}");
    for node in ["laptop", "pi"] {
        scene.latido_ok(node, &["reload"]);
    }
    scene.settled("all", "pi");
    assert_eq!([scene.holders(WEB), scene.holders(MAIL)], [["pi"], ["pi"]]);
}

/// The script has started a server, but has not finished the rest of its start.
#[test]
fn an_interrupted_start_is_repeated() {
    const SCRIPT: &str = "#!/bin/sh\n\
        case $1 in\n\
        start) touch {dir}/server; sleep 1; touch {dir}/helper;;\n\
        stop) rm -f {dir}/server {dir}/helper;;\n\
        status) [ -e {dir}/server ] || exit 3;;\n\
        esac\n";
    let scene = Scene::pair();
    scene.toml(&config("10s"));
    scene.write("pi", "init.d/httpd", SCRIPT);
    scene.write("laptop", "init.d/httpd", SCRIPT);
    scene.start_all();
    let there = |file: &str| scene.node("pi").dir().join(file).exists().then_some(());
    scene.wait("the server", || there("server"));
    let engine = scene.node("pi").engine().expect("it runs");
    scene.node("pi").signal(engine.pid, Signal::KILL).expect("it runs");
    scene.wait("what belongs to it", || there("helper"));
    scene.settled("web", "pi");
}
