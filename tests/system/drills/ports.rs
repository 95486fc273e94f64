//! Services that pass their checks, or have none, and do not answer on the floating address.
use super::{listen, site, until_group, until_served_by};
use crate::world::{Scene, group_of};

fn until_learnt(scene: &Scene, port: &str) {
    until_group(scene, port, |group| group["ports"]["learnt"] == serde_json::json!([port]));
}

fn until_failing(scene: &Scene, node: &str, words: &str) {
    scene.wait_status(node, "failing", |status| {
        (group_of(status, "web")?["health"]["state"] == "failing").then_some(())
    });
    scene.wait_problem(node, &[words]);
}

#[test]
fn a_port_that_answered_judges_a_switchover_and_a_takeover_without_a_check() {
    let scene = site("", "");
    until_learnt(&scene, "10.77.0.100:80");
    listen(&scene, "laptop", Some("127.0.0.1:80"));
    let (code, text) = scene.latido("pi", &["switchover"]);
    assert_eq!(code, 1, "{text}");
    until_served_by(&scene, "pi");
    scene.cut_power("pi");
    until_failing(&scene, "laptop", "nothing answers on 10.77.0.100:80");
    assert!(!scene.log("laptop").contains("restarting"));
}

#[test]
fn a_port_that_the_service_gives_up_is_forgotten_and_the_machines_own_are_never_learnt() {
    let scene = site("", "");
    let pi = scene.node("pi");
    pi.spawn("other", ["socat", "TCP-LISTEN:8384,fork", "EXEC:true"]).expect("started");
    until_learnt(&scene, "10.77.0.100:80");
    for node in ["pi", "laptop"] {
        listen(&scene, node, Some("0.0.0.0:8080"));
    }
    let name = scene.status("pi")["groups"][0]["resources"][1]["name"].clone();
    scene.latido_ok("pi", &["resource", "restart", name.as_str().expect("a name")]);
    until_learnt(&scene, "10.77.0.100:8080");
    scene.latido_ok("pi", &["switchover"]);
    until_served_by(&scene, "laptop");
}

#[test]
fn a_standby_without_a_lan_raises_no_doubt_about_the_new_owners_firewall() {
    let scene = site("", "");
    until_learnt(&scene, "10.77.0.100:80");
    scene.node("pi").set_cable(latido_lab::LAN, false).expect("unplugged");
    until_served_by(&scene, "laptop");
    // With that doubt, the new owner would never count as tried.
    super::until_laptop_is(&scene, true);
    assert!(!scene.log("laptop").contains("no standby gets an answer"));
}

#[test]
fn a_lone_owner_repeats_a_check_of_localhost_on_the_floating_address() {
    let scene = site(r#", check = { http = "http://localhost/", every = "1s" }"#, "");
    until_group(&scene, "confirmed", |group| group["health"]["confirmed_by"][0] == "laptop");
    listen(&scene, "laptop", Some("127.0.0.1:80"));
    scene.cut_power("pi");
    until_failing(&scene, "laptop", "passes its checks on localhost");
}
