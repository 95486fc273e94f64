//! Notifications from a pair of this release and the last one.
use super::receivers::{respond_ok, titles};
use super::{RECEIVER, until_companions_meet};
use crate::upgrade::released_program;
use crate::world::web::Web;
use crate::world::{GROUP, NODES, PAIR, SOON, Scene};
use latido_lab::wait;
use std::time::Duration;

/// A duplicate would arrive within this time.
const LATER: Duration = Duration::from_secs(15);

fn one_alarm_and_one_all_clear(old_node: &str) {
    let scene = Scene::pair();
    let fault = scene.lab.dir().join("fault").display().to_string();
    let service = format!(
        r#"{{ run = ["/bin/sleep", "600"], on_failure = "report", check = [
    {{ exec = ["/bin/sh", "-c", "test ! -e {fault} || exit 2"], every = "500ms" }}] }}"#
    );
    let notify = format!("[[notify]]\nwebhook = \"http://{RECEIVER}:8000/a\"\ngather = \"4s\"\n");
    scene.toml(&(PAIR.replace("}]", &format!("}}, {service}]")) + &notify));
    let web = Web::start(&scene, 8000, respond_ok);
    for node in NODES {
        match node == old_node {
            true => scene.start_program(node, &released_program()),
            false => scene.start(node),
        }
    }
    scene.met();
    scene.settled(GROUP, "pi");
    until_companions_meet(&scene);
    let only = |count: usize| {
        let notified = |least| Some(titles(&web, "/a")).filter(|titles| titles.len() >= least);
        let all = wait::until(SOON, "a notification", || notified(count)).expect("it comes");
        wait::never(LATER, "another notification", || notified(count + 1)).expect("it comes once");
        all[count - 1].clone()
    };
    // The old release takes closer outages for one.
    scene.wait_status("pi", "it has served for a while", |status| {
        let health = &status["groups"][0]["health"];
        (health["state"] == "serving" && health["since_s"].as_u64()? >= 5).then_some(())
    });
    std::fs::write(&fault, "").expect("written");
    let alarm = only(1);
    assert!(alarm.starts_with("web is down: "), "{alarm}");
    std::fs::remove_file(&fault).expect("removed");
    let all_clear = only(2);
    assert!(all_clear.starts_with("web is back on pi after "), "{all_clear}");
    scene.cut_power("pi");
    assert_eq!(only(3), "web runs on laptop now: pi is dead");
}

#[test]
#[ignore = "needs a released program: ./test --only upgrade"]
fn an_outage_of_an_old_owner_is_notified_once() {
    one_alarm_and_one_all_clear("pi");
}

#[test]
#[ignore = "needs a released program: ./test --only upgrade"]
fn an_outage_of_a_new_owner_is_notified_once() {
    one_alarm_and_one_all_clear("laptop");
}
