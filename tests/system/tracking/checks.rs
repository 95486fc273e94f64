//! The placement of a group by its tracked checks, and what the status says about them.
use super::{HEAD, SCRIPT, configure, set_broken, until_status_shows};
use crate::world::{SOON, Scene, VIRTUAL};
use rustix::process::Signal;

fn until_health(scene: &Scene, state: &str) {
    for node in ["pi", "laptop"] {
        scene.wait(state, || {
            (scene.status(node)["groups"][0]["health"]["state"] == state).then_some(())
        });
    }
}

#[test]
fn a_group_prefers_a_node_that_passes_even_after_a_switchover() {
    let scene = Scene::pair();
    configure(&scene, &format!("track = {{ {SCRIPT} }}"));
    scene.start_and_settle();
    until_status_shows(&scene, "laptop", "track:test passes", true);
    scene.latido_ok("pi", &["switchover"]);
    set_broken(&scene, "laptop", true);
    scene.settled("web", "pi");
    until_status_shows(&scene, "laptop", "/usr/bin/test: exit code 1", true);
    assert_eq!(scene.latido("pi", &["switchover"]).0, 1);
    assert_eq!(scene.latido("laptop", &["condition", "track:test", "good"]).0, 1);
    set_broken(&scene, "pi", true);
    until_health(&scene, "failing");
    assert_eq!(scene.holders(VIRTUAL), ["pi"]);
    set_broken(&scene, "pi", false);
    until_health(&scene, "serving");
    scene.cut_power("pi");
    scene.taken_by("laptop");
}

#[test]
fn a_group_leaves_a_node_whose_tracked_service_answers_only_on_localhost() {
    let scene = Scene::pair();
    let listen = |node: &str, at: &'static str| {
        let bind = move || std::net::TcpListener::bind(at).expect("a free port");
        scene.node(node).inside(bind).expect("its namespace")
    };
    let [server, standby] = ["pi", "laptop"].map(|node| listen(node, "0.0.0.0:5300"));
    configure(&scene, "track = { tcp = \"127.0.0.1:5300\" }");
    scene.start_and_settle();
    let clients = server.incoming().take(60).filter_map(|it| it.ok()?.peer_addr().ok());
    assert_eq!(clients.filter(|it| !it.ip().is_loopback()).take(3).count(), 3);
    drop(standby);
    until_status_shows(&scene, "laptop", "track:tcp passes", false);
    drop(server);
    let _local = listen("pi", "127.0.0.1:5300");
    until_status_shows(&scene, "pi", "track:tcp passes", true);
    // While the standby fails the check itself, its own check may be the wrong one.
    latido_testing::wait_for(3 * SOON, "a problem on the standby", || {
        assert_eq!(scene.holders(VIRTUAL), ["pi"]);
        let problems = scene.status("laptop")["problems"].to_string();
        problems.contains("has not passed from laptop").then_some(())
    });
    let _repaired = listen("laptop", "0.0.0.0:5300");
    latido_testing::wait_for(3 * SOON, "the move", || {
        (scene.holders(VIRTUAL) == ["laptop"]).then_some(())
    });
}

#[test]
fn a_group_never_runs_where_a_required_check_has_not_passed() {
    let scene = Scene::pair();
    configure(&scene, &format!("track = {{ {SCRIPT}, required = true }}"));
    ["pi", "laptop"].iter().for_each(|node| set_broken(&scene, node, true));
    scene.start_all();
    until_status_shows(&scene, "pi", "web cannot run there until it passes", true);
    until_health(&scene, "down");
    set_broken(&scene, "laptop", false);
    scene.settled("web", "laptop");

    // The group is not interrupted by a dead companion, a new engine or a wrong new check.
    let laptop = scene.node("laptop");
    let companion = laptop.processes().into_iter().find(|it| it.command.contains(&"watch".into()));
    laptop.signal(companion.expect("the companion").pid, Signal::KILL).expect("killed");
    configure(&scene, "track = { process = \"no-such-process\", required = true }");
    let (code, text) = scene.latido("laptop", &["reload"]);
    assert!(code == 1 && text.contains("no-such-process: not running"), "{text}");
    configure(&scene, "track = { file = \"{dir}/keys\", invert = true }");
    assert!(scene.latido("laptop", &["reload"]).1.contains("Permission denied"));
    configure(&scene, &format!("track = {{ {SCRIPT}, required = true, label = \"db\" }}"));
    scene.latido_ok("laptop", &["reload"]);
    until_status_shows(&scene, "laptop", "track:db passes", true);

    set_broken(&scene, "laptop", true);
    until_health(&scene, "down");
    let holdings = scene.lab.ownership().of(VIRTUAL);
    assert!(matches!(&holdings[..], [one] if one.node == "laptop"), "{holdings:?}");
}

#[test]
fn a_process_an_interface_and_a_file_are_tracked() {
    let scene = Scene::pair();
    configure(
        &scene,
        r#"track = [
          { process = "sleep", matches = "86413$", nodes = ["pi"], every = "100ms" },
          { interface = { pi = "wan0", laptop = "eth0" }, every = "100ms" },
          { file = "{dir}/weight", every = "100ms" },
          { interface = "spare", invert = true, every = "100ms" },
        ]"#,
    );
    let pi = scene.node("pi");
    let ip = |line: &str| _ = pi.run(["sh", "-c", line], SOON).expect("a shell");
    let fails_with = |why: &str| {
        until_status_shows(&scene, "pi", why, true);
        scene.settled("web", "laptop");
    };
    scene.start_all();
    fails_with("process sleep: not running");
    pi.spawn("sleep", ["sleep", "86413"]).expect("started");
    ip("ip link add wan0 up type veth peer name modem");
    fails_with("interface wan0: no carrier");
    ip("ip link set modem up");
    scene.settled("web", "pi");
    scene.write("pi", "weight", "1\n");
    fails_with("contains \"1\"");
    scene.write("pi", "weight", "0\n");
    scene.settled("web", "pi");
    ip("ip link add spare link eth0 up type macvlan");
    fails_with("up (inverted)");
}

#[test]
fn an_outage_counts_from_the_first_failed_run() {
    let scene = Scene::pair();
    configure(&scene, &format!("track = {{ {SCRIPT}, fall = 31 }}"));
    set_broken(&scene, "laptop", true);
    scene.start_and_settle();
    set_broken(&scene, "pi", true);
    until_health(&scene, "failing");
    assert!(scene.status("laptop")["groups"][0]["health"]["since_s"].as_u64() >= Some(2));
}

#[test]
fn a_lasting_exit_code_1_of_a_nagios_check_is_shown() {
    const SHOWN: &str = "keeps exiting with code 1";
    let scene = Scene::pair();
    scene.toml(&format!(
        "{HEAD}resources = [{{ address = \"{VIRTUAL}/24\", check = {{ {SCRIPT} }} }}]
         [[watch]]\nname = \"local\"\n[[watch.service]]\nname = \"dns\"\ncondition = \"dns\"
         check = {{ exec = [\"/bin/false\"], every = \"1s\", timeout = \"1s\" }}\n"
    ));
    scene.start_and_settle();
    until_status_shows(&scene, "laptop", &format!("/bin/false {SHOWN}"), true);
    for broken in [true, false] {
        set_broken(&scene, "pi", broken);
        until_status_shows(&scene, "pi", &format!("/usr/bin/test {SHOWN}"), broken);
        until_health(&scene, "serving");
    }
}
