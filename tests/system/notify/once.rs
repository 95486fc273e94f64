//! Tests that each notification is sent once, whichever node or link fails.
use super::receivers::{respond_ok, titles};
use super::world::SOON;
use super::world::web::{Request, Web};
use super::{RECEIVER, pair, start};
use latido_lab::wait;
use rustix::process::Signal;
use serde_json::Value;
use std::time::Duration;

/// A duplicate notification would arrive within this time.
const LATER: Duration = Duration::from_secs(15);

fn hook(path: &str, more: &str) -> String {
    let url = format!("http://{RECEIVER}:8000{path}");
    format!("[[notify]]\nwebhook = \"{url}\"\ngather = \"1s\"\n{more}\n")
}

#[test]
fn a_takeover_is_notified_once_despite_delivery_errors_and_a_companion_crash() {
    let scene = pair(&hook("/a", ""));
    // The server first does not respond, then returns an error, then succeeds.
    let mut answers = [0, 0, 500].into_iter();
    let answer = move |_: &Request| (answers.next().unwrap_or(200), String::new());
    let web = Web::start(&scene, 8000, answer);
    start(&scene);
    scene.cut_power("pi");
    let tried = |count: usize| {
        let got = web.got();
        (got.len() >= count).then_some(got)
    };
    wait::until(SOON, "a first try", || tried(1)).expect("it comes");
    let laptop = scene.node("laptop");
    let is_web = |one: &latido_lab::process::NodeProcess| {
        one.state != 'Z' && one.command.get(1).is_some_and(|word| word == "desk")
    };
    let companion = laptop.processes().into_iter().find(is_web).expect("a desk runs");
    laptop.signal(companion.pid, Signal::KILL).expect("it lives");

    let notified = || Some(titles(&web, "/a")).filter(|titles| !titles.is_empty());
    let notified = wait::until(SOON * 2, "a message", notified).expect("it is told");
    assert_eq!(notified, ["web runs on laptop now: pi is dead"]);
    let got: Vec<u16> = web.got().iter().map(|one: &Request| one.status).collect();
    assert_eq!(got, [0, 0, 500, 200]);
    let text = &web.got()[3].body;
    assert!(text.contains("web was unavailable for") && text.contains("check its power"));

    let again = || (titles(&web, "/a").len() > 1).then(|| titles(&web, "/a"));
    wait::never(LATER, "it is told again", again).expect("once");
    scene.boot("pi");
    scene.met();
    let over = || (titles(&web, "/a").len() > 1).then(|| titles(&web, "/a"));
    let notified = wait::until(SOON, "the end of it", over).expect("it is told");
    assert_eq!(notified[1..], ["pi is back"]);
    let again = || (titles(&web, "/a").len() > 2).then(|| titles(&web, "/a"));
    wait::never(LATER, "it is told again", again).expect("once");
}

#[test]
fn the_peer_does_not_repeat_what_a_node_sent_before_it_died() {
    let ways = [hook("/moved", "events = [\"switchover\"]"), hook("/all", "")].concat();
    let scene = pair(&ways);
    let web = Web::start(&scene, 8000, respond_ok);
    start(&scene);
    scene.latido_ok("pi", &["standby", "--group", "web"]);
    let notified = || Some(titles(&web, "/moved")).filter(|titles| !titles.is_empty());
    let notified = wait::until(SOON, "the switchover", notified).expect("it is told");
    assert_eq!(notified, ["web runs on laptop now"]);
    // The node that sent the notification dies a moment later.
    std::thread::sleep(Duration::from_millis(500));
    let message: Value = serde_json::from_str(&web.got()[0].body).expect("JSON");
    let node = message["node"].as_str().expect("a node");
    scene.cut_power(node);
    let dead = || Some(titles(&web, "/all")).filter(|titles| !titles.is_empty());
    let dead = wait::until(SOON, "its death", dead).expect("it is told");
    assert!(dead[0].ends_with(&format!("{node} is dead")), "{dead:?}");
    let again = || (web.got().len() > 2).then(|| web.got());
    wait::never(LATER, "anything is told again", again).expect("once");
}

#[test]
fn the_peer_delivers_a_notification_if_the_sender_cannot() {
    let scene = pair(&hook("/moved", "events = [\"switchover\"]"));
    let web = Web::start(&scene, 8000, respond_ok);
    start(&scene);
    // This node sends the notifications when both are healthy.
    let route = |what: &str| scene.ip("laptop", &format!("route {what} prohibit {RECEIVER}"));
    route("add");
    scene.latido_ok("pi", &["standby", "--group", "web"]);
    let notified =
        wait::until(SOON, "a message", || web.got().into_iter().next()).expect("it comes");
    assert!(notified.body.contains("\"node\":\"pi\""), "{}", notified.body);
    route("del");
    let again = || (web.got().len() > 1).then(|| web.got());
    wait::never(LATER, "it is told again", again).expect("once");
}

#[test]
fn a_full_state_directory_is_notified_and_so_is_its_end() {
    let scene = pair(&hook("/a", ""));
    let web = Web::start(&scene, 8000, respond_ok);
    let laptop = scene.node("laptop");
    let shell = |script: &str| {
        let dir = laptop.dir().join("state").display().to_string();
        scene.run_ok("laptop", &["sh", "-ec", script, &dir]);
    };
    shell("mkdir -p $0; mount -t tmpfs -o size=1m none $0; head -c 1M /dev/zero >$0/filler");
    start(&scene);
    let notified = |count: usize| {
        let enough = || Some(titles(&web, "/a")).filter(|titles| titles.len() >= count);
        wait::until(Duration::from_secs(120), "a message", enough).expect("it is told")
    };
    assert_eq!(notified(1), ["laptop: the state directory cannot be written"]);
    let text = &web.got()[0].body;
    assert!(text.contains("No space left on device") && text.contains("free space"), "{text}");
    let (_, list) = scene.latido("laptop", &["notify", "list"]);
    assert!(list.contains("may be out of date"), "{list}");
    shell("rm $0/filler");
    assert_eq!(notified(2)[1..], ["solved on laptop: the state directory cannot be written"]);
}

#[test]
fn a_firewall_that_drops_one_nodes_heartbeats_gets_no_node_called_dead() {
    let scene = pair(&hook("/a", "").replace("1s", "5s"));
    let web = Web::start(&scene, 8000, respond_ok);
    start(&scene);
    let rules =
        "table inet cut { chain in { type filter hook input priority 0; udp dport 694 drop; }; }";
    scene.nft("pi", rules);
    wait::until(SOON, "a message", || titles(&web, "/a").pop()).expect("it comes");
    // Each node may send one, because they cannot agree on a sender.
    let is_wrong = |it: &Request| {
        !it.body.contains("pi receives no heartbeats from laptop") || it.body.contains("is dead")
    };
    let wrong = || web.got().into_iter().find(is_wrong).map(|it| it.body);
    wait::never(Duration::from_secs(8), "another cause", wrong).expect("none");
}
