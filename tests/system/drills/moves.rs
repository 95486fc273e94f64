//! Switchovers and failbacks to a node that is broken, which end as a drill does.
use super::{HEAD, listen, site, until_group, until_served_by};
use crate::world::{Scene, group_of};
use latido_lab::wait::never;
use std::time::{Duration, Instant};

fn assert_stays_on(scene: &Scene, node: &str) {
    let term = || scene.status(node)["groups"][0]["term"].clone();
    let before = term();
    never(Duration::from_secs(8), "another move", || (term() != before).then_some(())).unwrap();
}

#[test]
fn a_failback_to_a_server_that_listens_elsewhere_is_taken_back_and_not_repeated() {
    let scene = site(r#", check = { http = "http://10.77.0.100/", every = "1s" }"#, "");
    scene.cut_power("pi");
    until_group_on_laptop(&scene);
    listen(&scene, "pi", Some("127.0.0.1:80"));
    scene.boot("pi");
    until_group(&scene, "the failback", |group| group["owner"] == "pi");
    let since = Instant::now();
    until_served_by(&scene, "laptop");
    // Its `start_timeout` alone is a minute.
    assert!(since.elapsed() < Duration::from_secs(30), "{:?}", since.elapsed());
    assert_stays_on(&scene, "laptop");

    listen(&scene, "pi", Some("0.0.0.0:80"));
    scene.latido_ok("pi", &["resource", "clear", "web"]);
    until_served_by(&scene, "pi");
}

#[test]
fn a_port_that_is_taken_just_after_a_boot_holds_back_the_failback() {
    let scene = site("", "");
    let head = crate::world::Config { timing: "interval=50ms dead=3s failback_delay=6s", ..HEAD };
    super::configure_under(&head, &scene, "", "");
    for node in ["laptop", "pi"] {
        scene.latido_ok(node, &["reload"]);
    }
    until_group(&scene, "a learnt port", |group| group["ports"]["learnt"].is_array());
    scene.cut_power("pi");
    until_group_on_laptop(&scene);
    scene.boot("pi");
    until_group(&scene, "a failback", |group| group["health"]["ranking"][0]["why_not"] == "soon");
    scene.node("pi").spawn("other", ["socat", "TCP-LISTEN:80,fork", "EXEC:true"]).expect("started");
    scene.wait_problem("laptop", &["socat listens on TCP port 80"]);
    assert_stays_on(&scene, "laptop");
    assert_eq!(scene.status("laptop")["groups"][0]["term"]["count"], 2);
}

fn until_group_on_laptop(scene: &Scene) {
    scene.wait_status("laptop", "the takeover", |status| {
        let group = group_of(status, "web")?;
        (group["owner"] == "laptop" && group["health"]["state"] == "serving").then_some(())
    });
}

#[test]
fn a_service_that_ends_just_after_a_switchover_sends_the_group_back() {
    let scene = Scene::pair();
    let service = r#"["/bin/sh", "-c", "[ $(uname -n) = pi ] && exec sleep inf; sleep 2"]"#;
    let address = r#"{ address = "10.77.0.100/24", interface = "eth0" }"#;
    scene.toml(&format!("{HEAD}resources = [{address}, {{ run = {service}, restarts = 9 }}]\n"));
    scene.start_and_settle();
    scene.latido("pi", &["switchover"]);
    scene.logged("laptop", 0, &["running here"]);
    until_served_by(&scene, "pi");
    assert_stays_on(&scene, "pi");
    let log = scene.log("laptop");
    assert!(log.matches("restarting").count() <= 1, "{log}");
}

#[test]
fn independent_groups_are_drilled_together() {
    let scene = Scene::pair();
    let group = |number| {
        format!(
            "[[group]]\nname = 'g{number}'\nprefer = ['pi', 'laptop']\n\
             resources = [{{ address = '10.77.0.{number}/24', interface = 'eth0' }}]\n"
        )
    };
    let head = crate::world::Config { tables: "", ..HEAD };
    scene.toml(&format!("{head}{}", String::from_iter((100..132).map(group))));
    scene.start_all();
    scene.met();
    scene.settled("g131", "pi");
    let since = Instant::now();
    let said = scene.latido_ok("pi", &["drill", "--moves-only"]);
    println!("32 groups: {:?}", since.elapsed());
    assert_eq!(said.split_whitespace().filter(|it| *it == "moved").count(), 32, "{said}");
    // All had left before the first one came back.
    let log = scene.log("laptop");
    assert!(log.rfind("running here") < log.find("stopping here"), "{log}");
    for group in scene.status("pi")["groups"].as_array().expect("a list") {
        assert!(group["owner"] == "pi" && group["trials"][1]["tried"] == true, "{group:#}");
    }
}
