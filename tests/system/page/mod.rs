//! The status page in a real browser: it updates live, survives a power cut of its node, works with
//! the keyboard, and is accessible.
//!
//! Chromium runs headless in the client's network namespace, driven by the scripts next to this
//! file. `./test --set-up` installs their tools from npm.

mod actions;

use crate::web::scene;
use crate::world;
use latido_lab::CLIENT;
use scene::{add_user, pair, until};
use serde_json::Value;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Instant;
use world::{SOON, Scene};

const PAGE: &str = "[page]\nlisten = \"0.0.0.0:7694\"\nusers = \"{dir}/users\"\n";
/// The URLs of each node, and of the group's owner.
const NODES: [&str; 2] = ["http://10.77.0.1:7694/", "http://10.77.0.2:7694/"];
const SHARED: &str = "http://10.77.0.100:7694/";
/// An open page shows a change within this time.
const AT_ONCE: f64 = 1.0;

/// A command that runs a script from this file's directory.
fn script(name: &str, words: &[&str]) -> Command {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let tools = root.join("target/tools/node_modules/axe-core");
    assert!(tools.exists(), "the browser's tools are missing: run ./test --set-up");
    let mut command = Command::new("node");
    command.arg(root.join("tests/system/page").join(name)).args(words);
    // A proxy cannot reach the lab's addresses.
    for name in ["http_proxy", "https_proxy", "all_proxy"] {
        command.env_remove(name).env_remove(name.to_uppercase());
    }
    command
}

/// A browser that keeps pages open and reports their contents.
struct Pages {
    browser: Child,
    lines: Receiver<Value>,
}

impl Pages {
    fn open(scene: &Scene, addresses: &[&str]) -> Pages {
        let mut command = script("follow.mjs", addresses);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let spawn = move || command.spawn().expect("node starts");
        let mut browser = scene.lab.client(CLIENT).run(spawn);
        let output = BufReader::new(browser.stdout.take().expect("a pipe"));
        let (sender, lines) = channel();
        std::thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                let _ = sender.send(serde_json::from_str(&line).expect("JSON"));
            }
        });
        Pages { browser, lines }
    }

    /// Calls a method of the first page, such as `["click", "text=Confirm"]`.
    fn call(&self, words: &[&str]) {
        let mut input = self.browser.stdin.as_ref().expect("a pipe");
        writeln!(input, "{}", Value::from(words)).expect("the browser runs");
    }

    /// Waits until a page shows the expected content.
    fn until(&self, page: usize, what: &str, fine: impl Fn(&Value) -> bool) -> Value {
        let patience = Instant::now() + SOON;
        let mut last = Value::Null;
        loop {
            let left = patience.saturating_duration_since(Instant::now());
            let line = self.lines.recv_timeout(left);
            let line = line.unwrap_or_else(|_| panic!("page {page} never shows {what}: {last}"));
            assert!(line.get("error").is_none(), "{line}");
            // Skip the browser's console messages, such as failed requests.
            if line.get("console").is_some() {
                continue;
            }
            if line["page"] == page && fine(&line) {
                return line;
            }
            last = line;
        }
    }
}

impl Drop for Pages {
    fn drop(&mut self) {
        // The script exits when its input is closed.
        drop(self.browser.stdin.take());
        let _ = self.browser.wait();
    }
}

fn shows_group(line: &Value, text: &str) -> bool {
    line["groups"].as_array().is_some_and(|groups| groups.iter().any(|group| group == text))
}

/// The time at which a node reported the group as running there, in seconds since 1970.
fn running_since(scene: &Scene, node: &str) -> f64 {
    let (_, text) = scene.latido(node, &["events", "--json"]);
    let records = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let mut runs = records.filter(|record| {
        record["event"] == "group-running" && record["node"] == node && record["group"] == "web"
    });
    runs.next_back().and_then(|record| record["time"].as_f64()).expect("it is in the history")
}

#[test]
fn an_open_page_follows_a_takeover_and_survives_the_loss_of_its_node() {
    let scene = pair(PAGE);
    for address in [NODES[0], NODES[1], SHARED] {
        until(&scene, &[address], "the whole page", |reply| reply.body.contains("All is well"));
    }
    let pages = Pages::open(&scene, &[NODES[1], SHARED]);
    let (direct, shared) = (0, 1);
    pages.until(direct, "a group", |line| shows_group(line, "web on pi"));
    pages.until(shared, "who answers", |line| line["from"] == "seen from pi");

    scene.cut_power("pi");
    let seen = pages.until(direct, "the takeover", |line| shows_group(line, "web on laptop"));
    assert_eq!(seen["focused"], "Español", "the focus stays where it was: {seen}");
    let late = seen["at"].as_f64().expect("a time") / 1e3 - running_since(&scene, "laptop");
    println!("the takeover was on the page {late:.3} s after it");
    assert!(late < AT_ONCE, "the takeover was on the page {late} s late");

    // The other page was served by the failed node.
    let lost = |line: &Value| line["lost"].as_str().unwrap_or_default().to_owned();
    let other = pages.until(shared, "that laptop answers", |line| {
        line["from"] == "seen from laptop" && lost(line).is_empty()
    });
    assert_eq!(other["first"], "All services are running, but pi is offline.");
    assert!(other["title"].as_str().is_some_and(|title| title.contains("pi is offline")));
}

#[test]
fn an_open_page_goes_to_a_nodes_own_address_when_the_groups_is_gone() {
    let scene = pair(PAGE);
    until(&scene, &[SHARED], "both nodes' addresses", |reply| {
        ["10.77.0.1:7694", "10.77.0.2:7694"].iter().all(|at| reply.body.contains(at))
    });
    let pages = Pages::open(&scene, &[SHARED]);
    pages.until(0, "a group", |line| shows_group(line, "web on pi"));
    scene.latido_ok("pi", &["stop", "--group", "web"]);
    pages.until(0, "that nothing comes", |line| line["lost"] != "");
    let line = pages.until(0, "another address", |line| line["address"] != SHARED);
    assert!(NODES.iter().any(|at| line["address"] == *at), "{line}");
    assert!(shows_group(&line, "web stopped manually"), "{line}");
}

#[test]
fn a_page_reports_a_lost_connection_and_reconnects() {
    let scene = pair(PAGE);
    until(&scene, &[NODES[1]], "the whole page", |reply| reply.body.contains("All is well"));
    let pages = Pages::open(&scene, &[NODES[1]]);
    pages.until(0, "a group", |line| shows_group(line, "web on pi"));
    scene.node("laptop").set_cable("lan", false).expect("pulled");
    let said = pages.until(0, "that nothing comes", |line| line["lost"] != "");
    let text = said["lost"].as_str().expect("a text");
    assert!(text.starts_with("Connection lost, retrying."), "{text}");
    scene.node("laptop").set_cable("lan", true).expect("plugged in");
    pages.until(0, "that it is back", |line| line["lost"] == "");
}

#[test]
fn with_both_nodes_off_an_open_page_does_not_say_that_all_is_well() {
    let scene = pair(PAGE);
    until(&scene, &[SHARED], "the whole page", |reply| reply.body.contains("All is well"));
    let pages = Pages::open(&scene, &[SHARED]);
    pages.until(0, "that all is well", |line| line["mood"] == "well" && line["struck"] == false);
    world::NODES.iter().for_each(|node| _ = scene.cut_power(node));
    let line = pages.until(0, "an alarm", |line| line["mood"] == "alarm");
    assert_eq!(line["first"], "No connection: the state is unknown.");
    assert_eq!(line["title"], "No connection: the state is unknown – home");
    assert_eq!(line["struck"], true, "the old facts look old");
    world::NODES.iter().for_each(|node| scene.boot(node));
    let line = pages.until(0, "the present", |line| line["first"] == "All is well.");
    assert!(line["mood"] == "well" && line["struck"] == false && line["lost"] == "", "{line}");
    assert_eq!(line["title"], "All is well – home");
}

#[test]
fn nodes_whose_heartbeats_alone_are_blocked_are_not_called_dead() {
    let scene = pair(PAGE);
    for address in NODES {
        until(&scene, &[address], "the whole page", |reply| reply.body.contains("All is well"));
    }
    let pages = Pages::open(&scene, &[NODES[1]]);
    // A firewall that allows the page but blocks heartbeats.
    let rules =
        "table inet cut { chain in { type filter hook input priority 0; udp dport 694 drop; }; }";
    for node in ["pi", "laptop"] {
        scene.nft(node, rules);
    }
    let expected = "All services are running, but laptop and pi cannot exchange heartbeats.";
    let line = pages.until(0, expected, |line| line["first"] == expected);
    assert!(shows_group(&line, "web on pi"), "{line}");
}

fn reported(output: &Output) -> String {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    text(&output.stdout) + &text(&output.stderr)
}

#[test]
fn the_keyboard_alone_logs_in_moves_a_group_and_logs_out() {
    let scene = pair(PAGE);
    add_user(&scene, "ana", "correct horse");
    for address in NODES {
        until(&scene, &[address], "a page", |reply| reply.status == 200);
    }
    let words = [NODES[0], "ana", "correct horse", "web", "laptop"];
    let mut command = script("keyboard.mjs", &words);
    let output = scene.lab.client(CLIENT).run(move || command.output().expect("node starts"));
    assert!(output.status.success(), "{}", reported(&output));
    scene.settled("web", "laptop");
    let (_, events) = scene.latido("pi", &["events", "--all"]);
    assert!(events.contains("ana"), "it is known who did it: {events}");
}

/// Writes a sample page for every situation, for a browser to open.
fn samples() -> PathBuf {
    let place = Path::new(env!("CARGO_MANIFEST_DIR")).join("target/page");
    std::fs::create_dir_all(&place).expect("a directory");
    for (name, text) in latido_web::sample_pages() {
        std::fs::write(place.join(name), text).expect("written");
    }
    place
}

#[test]
fn every_page_is_accessible() {
    let pages = samples().display().to_string();
    let output = script("samples.mjs", &[&pages]).output().expect("node starts");
    let text = reported(&output);
    assert!(output.status.success(), "{text}");
    let looked = text.trim().strip_prefix("looked at ").and_then(|count| count.parse::<u32>().ok());
    assert!(looked.is_some_and(|count| count > 40), "{text}");
}

/// Regenerates the manual's screenshots; see docs/page.md.
#[test]
#[ignore = "it changes docs/pictures"]
fn pictures() {
    let pages = samples().display().to_string();
    let place = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/pictures");
    let output = script("samples.mjs", &[&pages, &place.display().to_string()]).output();
    let output = output.expect("node starts");
    println!("{}", reported(&output));
    assert!(output.status.success());
    let entries = std::fs::read_dir(place).expect("a directory").flatten();
    for picture in entries {
        let size = picture.metadata().expect("a file").len();
        assert!(size < 60_000, "{:?} has {size} bytes", picture.file_name());
    }
}
