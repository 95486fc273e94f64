//! Service checks with real daemons: a failed service is restarted, then moved. The check companion
//! can crash or hang without affecting anything else.

mod address_conflicts;
mod outside;
mod servers;

use crate::world;
use latido_lab::Exit;
use latido_lab::process::NodeProcess;
use rustix::process::Signal;
use serde_json::Value;
use std::fs;
use world::{Config, PROGRAM, SOON, Scene, group_of};

/// The common start of every configuration file in these tests.
const PAIR: Config = Config {
    timing: "interval=50ms warn=500ms dead=10s initial_dead=30s",
    tables: r#"[[group]]
name = "web"
prefer = ["pi", "laptop"]
"#,
    ..Config::PAIR
};

/// Responds with the contents of an adjacent file that is named after the node.
const SERVER: &str = r#"
use IO::Socket::IP;
chomp(my $node = `uname -n`);
my $server = IO::Socket::IP->new(LocalAddr => '[::]:80', Listen => 9, ReuseAddr => 1) or die "$@";
while (1) {
    my $client = $server->accept or next;
    sysread $client, my $question, 4096;
    open my $file, '<', "$ARGV[0]/$node.answer";
    print $client 'HTTP/1.1 ', <$file>, "\r\n\r\n";
}
"#;

/// A node's check companions.
fn companions(scene: &Scene, node: &str) -> Vec<NodeProcess> {
    let all = scene.node(node).processes();
    let asks =
        |one: &NodeProcess| one.state != 'Z' && one.command.iter().any(|word| word == "watch");
    all.into_iter().filter(asks).collect()
}

/// The group's service in a node's status.
fn service(status: &Value) -> Option<&Value> {
    group_of(status, "web")?["resources"].get(1)
}

fn wait_working(scene: &Scene, node: &str, restarts: u64) {
    scene.wait_status(node, format!("the page is well after {restarts} restarts"), |status| {
        let service = service(status)?;
        let check = service["checks"].get(0)?;
        let fine = check["ok"] == true && check["text"].as_str()?.ends_with("200 fine");
        (fine
            && service["state"] == "running"
            && service["restarts"].as_u64().unwrap_or(0) == restarts)
            .then_some(())
    });
}

#[test]
fn a_hung_server_is_restarted_and_moved_if_it_fails_again() {
    let scene = Scene::pair();
    // The same path on both nodes, because their configurations must match.
    let dir = scene.lab.dir();
    let answer = |node: &str, text: &str| {
        fs::write(dir.join(format!("{node}.answer")), text).expect("written");
    };
    fs::write(dir.join("server.pl"), SERVER).expect("written");
    ["pi", "laptop"].iter().for_each(|node| answer(node, "200 fine"));
    let resources = r#"resources = [
  { address = "10.77.0.100/24", interface = "eth0" },
  { run = ["/usr/bin/perl", "{lab}/server.pl", "{lab}"], restarts = 1, check = {
    http = "http://10.77.0.100/", every = "200ms", timeout = "500ms", fall = 2 } },
]
"#;
    let resources = resources.replace("{lab}", &dir.display().to_string());
    scene.toml(&format!("{PAIR}{resources}"));
    scene.start_and_settle();
    wait_working(&scene, "pi", 0);

    let server = |node: &str| {
        let all = scene.node(node).processes();
        let mut servers = all.into_iter().filter(|one| {
            one.state != 'Z' && one.command.iter().any(|word| word.ends_with("server.pl"))
        });
        servers.next().expect("a server runs")
    };
    let hangs = server("pi");
    scene.node("pi").signal(hangs.pid, Signal::STOP).expect("stopped");
    wait_working(&scene, "pi", 1);
    assert_ne!(server("pi").pid, hangs.pid);
    scene.settled("web", "pi");

    let seen = scene.log("pi").len();
    answer("pi", "500 broken");
    scene.settled("web", "laptop");
    scene.logged("pi", seen, &["http://10.77.0.100/: 500 broken"]);
    wait_working(&scene, "laptop", 0);

    check_companion_failures(&scene);
}

/// When companions die, the pair keeps running, the status reports it, and they are restarted.
fn check_companion_failures(scene: &Scene) {
    let term = |status: &Value| group_of(status, "web").map(|group| group["term"].clone());
    let engine = || scene.node("laptop").engine().map(|engine| engine.pid);
    let before = (term(&scene.status("laptop")), engine());
    for (signal, word) in [(Signal::KILL, "was killed by signal 9"), (Signal::STOP, "not respond")]
    {
        let [asks] = &companions(scene, "laptop")[..] else { panic!("one companion for a page") };
        scene.node("laptop").signal(asks.pid, signal).expect("it lives");
        let problem = |status: &Value, word: &str| {
            let mut problems = status["problems"].as_array()?.iter().filter_map(Value::as_str);
            Some(problems.any(|text| text.contains(word)))
        };
        scene.wait_status("laptop", format!("`latido watch` {word}"), |status| {
            problem(status, word)?.then_some(())
        });
        scene.wait_status("laptop", "the checks are asked again", |status| {
            let new = companions(scene, "laptop").first()?.pid != asks.pid;
            (new && !problem(status, "latido watch")?).then_some(())
        });
    }
    wait_working(scene, "laptop", 0);
    assert_eq!((term(&scene.status("laptop")), engine()), before, "the pair went on");
    scene.signal("laptop", Signal::TERM);
    scene.wait_for_end("laptop");
}

#[test]
fn checks_run_with_only_the_privileges_that_they_need() {
    let scene = Scene::pair();
    // Check programs must not inherit the capabilities(7) needed for echo requests.
    let who = "echo $(id -un) $(grep CapEff /proc/self/status | cut -f2)";
    let resources = format!(
        r#"resources = [
  {{ address = "10.77.0.100/24", interface = "eth0" }},
  {{ run = ["/bin/sleep", "infinity"], check = [
    {{ icmp = "10.77.0.2", every = "500ms", timeout = "1s" }},
    {{ exec = ["/bin/sh", "-c", "{who}"], every = "500ms" }},
    {{ exec = ["/bin/sh", "-c", "{who}"], every = "500ms", user = "daemon" }},
  ] }},
]
"#
    );
    scene.toml(&format!("{PAIR}{resources}"));
    let expected = ["responding", "nobody 0000000000000000", "daemon 0000000000000000"];
    // Run manually, without a daemon.
    let pi = scene.node("pi");
    let [option, path] = scene.config_args("pi");
    let by_hand = || pi.run([PROGRAM, "check", "--now", &option, &path], SOON).expect("it ends");
    let (exit, text) = by_hand();
    assert_eq!(exit, Exit::Code(0), "{text}");
    assert!(expected.iter().all(|word| text.contains(word)), "{text}");

    scene.start("pi");
    scene.start("laptop");
    scene.settled("web", "pi");
    scene.wait_status("pi", "the same answers", |status| {
        let checks = service(status)?["checks"].as_array()?;
        let said = |(check, word): (&Value, &&str)| {
            check["ok"] == true && check["text"].as_str().is_some_and(|text| text.contains(*word))
        };
        (checks.len() == expected.len() && checks.iter().zip(&expected).all(said)).then_some(())
    });
    assert_eq!(companions(&scene, "pi").len(), 2, "one for the programs of `daemon`");

    scene.cut_power("laptop");
    let (exit, text) = by_hand();
    assert_eq!(exit, Exit::Code(1), "{text}");
    assert!(text.contains("BAD") && text.contains("no response within 1s"), "{text}");
}

#[test]
fn a_dns_timeout_does_not_fail_an_https_check() {
    const SILENT: &str = r#"use IO::Socket::INET;
my $silent = IO::Socket::INET->new(LocalAddr => "127.0.0.1:53", Proto => "udp") or die "$@";
system("mount", "--bind", shift, "/etc/resolv.conf") == 0 or die;
system(@ARGV);
"#;
    let scene = Scene::pair();
    let resources = r#"resources = [
  { run = ["/bin/sleep", "infinity"], check = { https = "www.example.test", timeout = "1s" } },
]
"#;
    scene.toml(&format!("{PAIR}{resources}"));
    scene.write("pi", "resolv", "nameserver 127.0.0.1\n");
    let pi = scene.node("pi");
    let resolv = pi.dir().join("resolv").display().to_string();
    let [option, path] = scene.config_args("pi");
    let silently = ["unshare", "--mount", "perl", "-e", SILENT, &resolv];
    let check = [PROGRAM, "check", "--now", &option, &path];
    let (_, text) = pi.run([&silently[..], &check].concat(), SOON).expect("it ends");
    assert!(
        text.contains("NOT RUN") && text.contains("cannot resolve www.example.test: timed out"),
        "{text}"
    );
}
