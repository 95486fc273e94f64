//! Invalid configurations and missing services.
use super::{MAIL, WEB, config};
use crate::world::{PROGRAM, SOON, Scene, fixture, run};
use latido_lab::Exit;
use std::path::Path;

/// An expected diagnostic for a fixture: severity, file and line, message, and fix.
type ExpectedDiagnostic = (&'static str, &'static str, &'static str, &'static str);

const MISTYPED: &[ExpectedDiagnostic] = &[
    ("error", "haresources:1:", "unknown agent `IPadrrs`", "did you mean `IPaddr`?"),
    ("error", "haresources:1:", "`vsftpd`", "separate resources with a space"),
];
const SLIDES: &[ExpectedDiagnostic] = &[
    ("error", "authkeys:2:", "unknown method `sha`", "did you mean `sha1`?"),
    ("warning", "authkeys:3:", "the secret is not ASCII", "copy the file"),
];
const LOCALO: &[ExpectedDiagnostic] =
    &[("warning", "ha.cf:3:", "unknown syslog facility `localo`", "did you mean `local0`?")];
const UDP: &[ExpectedDiagnostic] =
    &[("warning", "ha.cf:8:", "duplicate of the link on line 5", "remove this line")];

/// Extracts the diagnostics from a command's output. Each begins with its severity and ends at an
/// empty line.
fn diagnostics(text: &str) -> Vec<&str> {
    let is_one = |part: &&str| part.starts_with("error") || part.starts_with("warning");
    text.split("\n\n").map(str::trim_start).filter(is_one).collect()
}

fn assert_diagnostics(complaints: &[ExpectedDiagnostic], text: &str) {
    for (severity, place, what, fix) in complaints {
        let fits = |one: &&str| {
            one.starts_with(severity)
                && [place, what, fix].iter().all(|words| one.contains(**words))
        };
        let count = diagnostics(text).into_iter().filter(fits).count();
        assert_eq!(count, 1, "{severity} at {place}: {what}, {fix}: said {count} times in {text}");
    }
    let errors = diagnostics(text).iter().filter(|one| one.starts_with("error")).count();
    let expected = complaints.iter().filter(|(severity, ..)| *severity == "error").count();
    assert_eq!(errors, expected, "{text}");
}

#[test]
fn each_error_is_reported_once_with_its_fix() {
    let scene = Scene::pair();
    for (folder, complaints) in [
        ("pi-and-laptop-mistyped", MISTYPED),
        ("web-two-routers-slides", SLIDES),
        ("web-mail-dns", LOCALO),
        ("web-two-vms/master", UDP),
    ] {
        scene.ha_dir("pi", &fixture(folder), |_, text| text);
        let dir = scene.path("pi", "ha.d");
        let (code, text, _) = run(&["check", "--ha-dir", &dir]);
        let wrong = complaints.iter().any(|(severity, ..)| *severity == "error");
        assert_eq!(code, i32::from(wrong), "{folder}: {text}");
        assert_diagnostics(complaints, &text);
        let (code, json, _) = run(&["check", "--json", "--ha-dir", &dir]);
        let json: serde_json::Value = serde_json::from_str(&json).expect("JSON");
        assert_eq!((code, &json["ok"]), (i32::from(wrong), &(!wrong).into()));
        if wrong {
            // The daemon reports the same errors and does not start.
            let (code, text) = scene.latido("pi", &["run", "--ha-dir", &dir]);
            assert_eq!(code, 1, "{folder}: {text}");
            assert_diagnostics(complaints, &text);
            assert_eq!(scene.latido("pi", &["status"]).0, 3);
            assert_ne!(run(&["migrate", "--ha-dir", &dir]).0, 0);
        }
    }
}

#[test]
fn silently_strict_and_silently_lax_lines_are_understood_or_refused() {
    let scene = Scene::pair();
    let edited = |from: &'static str, to: &'static str| {
        let good = fixture("pi-and-laptop");
        scene.ha_dir("pi", &good, |file, text| match file {
            "ha.cf" => text.replace(from, to),
            _ => text,
        });
        let dir = scene.path("pi", "ha.d");
        let (code, text, _) = run(&["check", "--ha-dir", &dir]);
        (code, text)
    };
    let (code, text) = edited("keepalive 2", "keepalive 1s");
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("a heartbeat every 1s"), "{text}");
    let (code, text) = edited("udpport 694", "udpport 99999");
    assert_eq!(code, 1, "{text}");
    assert_diagnostics(&[("error", "ha.cf:6:", "99999", "")], &text);
    // One mistake gives one error, with no follow-on errors.
    let (code, text) = edited("deadtime 30", "deadtime thirty");
    assert_eq!(code, 1, "{text}");
    assert_diagnostics(
        &[("error", "ha.cf:3:", "invalid duration in `deadtime thirty`", "")],
        &text,
    );
}

#[test]
fn a_missing_configuration_or_node_is_reported() {
    let scene = Scene::pair();
    let dir = scene.path("pi", "nothing");
    for args in [["run", "--ha-dir"], ["run", "--config"]] {
        let (code, text) = scene.latido("pi", &[args[0], args[1], &dir]);
        assert_eq!(code, 1, "{text}");
        assert!(text.contains("nothing") && text.contains("the file does not exist"), "{text}");
    }
    // A node that the configuration does not name.
    scene.toml(&config("10s").replace("\"pi\"", "\"debian\""));
    let [option, path] = scene.config_args("pi");
    let (code, text) = scene.latido("pi", &["run", &option, &path]);
    assert_eq!(code, 1, "{text}");
    for words in ["pi", "debian, laptop", "--node"] {
        assert!(text.contains(words), "{words} is missing in {text}");
    }
}

#[test]
fn a_machines_own_address_is_refused_as_a_group_address() {
    let scene = Scene::pair();
    scene.toml(&config("10s").replace("10.77.0.100", "10.77.0.1"));
    let [option, path] = scene.config_args("pi");
    let pi = scene.node("pi");
    let checked = pi.run([PROGRAM, "check", &option, &path], SOON).expect("a check");
    let (code, text) = scene.latido("pi", &["run", &option, &path]);
    for (exit, text) in [checked, (Exit::Code(code), text)] {
        assert_eq!(exit, Exit::Code(1), "{text}");
        assert!(text.contains("10.77.0.1 is this machine's own address"), "{text}");
    }
    assert_eq!(
        scene.holders("10.77.0.1".parse().expect("an address")),
        ["pi"],
        "it is still there"
    );
}

/// Mounts a node's own `init.d` over the host's, for this node only.
fn own_init_d(scene: &Scene, node: &str) {
    assert!(Path::new("/etc/init.d").is_dir(), "this test needs a directory /etc/init.d");
    let dir = scene.path(node, "init.d");
    std::fs::create_dir_all(&dir).expect("a directory");
    scene.run_ok(node, &["mount", "--bind", &dir, "/etc/init.d"]);
}

#[test]
fn without_systemd_a_service_is_an_init_script_and_a_missing_one_moves_the_group() {
    let scene = Scene::pair();
    scene.serve(WEB);
    scene.toml(&config("10s").replace(", script_dirs = [\"{dir}/init.d\"]", ""));
    scene.recorder("init.d", "httpd");
    for node in ["pi", "laptop"] {
        own_init_d(&scene, node);
    }
    let script = scene.node("pi").dir().join("init.d/httpd");
    let text = std::fs::read_to_string(&script).expect("it was written");
    std::fs::remove_file(&script).expect("it was written");
    scene.start_all();
    scene.met();
    // `pi` is preferred but lacks the service, so it logs that and leaves the group to `laptop`.
    scene.settled("web", "laptop");
    assert_eq!(scene.calls_with_action("laptop", "start", 0), ["httpd"]);
    let line = scene.logged("pi", 0, &["service httpd not found"]);
    assert!(line.contains("/etc/init.d") && line.contains("systemd"), "{line}");
    assert!(!scene.log("pi").contains("group web: running here"), "{}", scene.log("pi"));
    assert_eq!(scene.holders(WEB), ["laptop"], "pi does not keep the address");
    scene.settled("mail", "laptop");
    assert_eq!(scene.holders(MAIL), ["laptop"]);
    let (code, refusal) = scene.latido("laptop", &["switchover", "--group", "web"]);
    assert!(code == 1 && refusal.contains("ready"), "{refusal}");

    // After the suggested fix, the group moves back.
    scene.write("pi", "init.d/httpd", &text);
    scene.latido_ok("pi", &["failback", "--group", "web"]);
    assert_eq!(scene.calls_with_action("pi", "start", 0), ["httpd"]);
    scene.settled("web", "pi");
    assert_eq!(scene.holders(WEB), ["pi"]);
}
