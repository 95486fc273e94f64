//! The users and capabilities of a running node's processes, as /proc shows them.
use super::{ALONE, shell};
use crate::world::Scene;
use latido_platform::user::User;
use rustix::process::Signal;
use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::MetadataExt;

/// Every companion, and every kind of program that one runs. A URL with an empty port is left to
/// `curl`. No host has 10.77.0.77, so it keeps running for a few seconds.
const EVERYTHING: &str = r#"
[[group]]
name = "web"
prefer = ["pi"]
[[group.resources]]
run = ["/bin/sleep", "1000"]
check = [
  { exec = ["{dir}/init.d/probe", "check"], every = "500ms" },
  { exec = ["{dir}/init.d/probe", "named"], user = "daemon", every = "500ms" },
  { icmp = "127.0.0.1" },
]
[[group.resources]]
address = "10.77.0.100/24"
[page]
[[notify]]
exec = ["{dir}/init.d/probe", "notify"]
[[watch]]
name = "monitor"
interval = "1s"
monitor = "{dir}/init.d/probe monitor ;;"
[[watch]]
name = "curl"
interval = "1s"
check = { http = "https://10.77.0.77:/" }
[[uplink]]
name = "lan"
interface = "eth0"
gateway = "10.77.0.3"
targets = ["10.99.0.1"]
dns = []
[[sync]]
group = "web"
paths = ["/srv"]
"#;
/// Records its user ID, provided that it can open its output by name and file capabilities work.
const PROBE: &str = "#!/bin/sh -e\necho fine >/dev/stdout\n\
    {dir}/ping -c 1 127.0.0.1 >/dev/null\nid -u >{dir}/notes/$1\n";
const NET_RAW: u64 = 1 << 13;
const NET_ADMIN: u64 = 1 << 12;

fn started(tables: &str) -> Scene {
    let scene = Scene::pair();
    scene.toml(&format!("{ALONE}{tables}"));
    scene.write("pi", "init.d/probe", PROBE);
    shell(
        &scene,
        "mount -t tmpfs files /srv; mkdir -m 777 notes; cp /usr/bin/ping .; setcap cap_net_raw=ep ping",
    );
    scene.start("pi");
    scene
}

fn field(pid: i32, name: &str) -> String {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let value = status.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'));
    value.unwrap_or_default().trim().to_owned()
}

/// A process's user ID, if the real, effective and saved IDs are equal.
fn uid(pid: i32) -> Option<u32> {
    let all: BTreeSet<u32> = field(pid, "Uid").split_whitespace().flat_map(str::parse).collect();
    all.first().copied().filter(|_| all.len() == 1)
}

fn named(scene: &Scene, name: &str) -> Vec<i32> {
    let living = scene.node("pi").processes().into_iter().filter(|one| one.state != 'Z');
    living.map(|one| one.pid).filter(|pid| field(*pid, "Name") == name).collect()
}

/// Waits for a process with this name that has dropped its privileges.
fn confined(scene: &Scene, name: &str) -> i32 {
    scene.wait(format!("{name} without new privileges"), || {
        named(scene, name).into_iter().find(|pid| field(*pid, "NoNewPrivs") == "1")
    })
}

/// Waits until the probe has run in this role, and returns its user ID.
fn probed(scene: &Scene, role: &str) -> u32 {
    let note = scene.node("pi").dir().join("notes").join(role);
    scene
        .wait(format!("the {role} to ping"), || fs::read_to_string(&note).ok()?.trim().parse().ok())
}

#[test]
fn each_companion_has_its_own_user_which_external_programs_never_get() {
    let scene = started(EVERYTHING);
    let programs = User::unprivileged().expect("nobody").uid;
    let mut users = BTreeSet::from([0, 65534, programs]);
    for (name, capabilities) in [
        ("latido-desk", 0),
        ("latido-watch", NET_RAW),
        ("latido-watcher", NET_RAW),
        ("latido-uplink", NET_RAW | NET_ADMIN),
        ("latido-tickle", NET_RAW | NET_ADMIN),
    ] {
        let pid = confined(&scene, name);
        assert!(users.insert(uid(pid).expect("one user")), "{name} shares one of {users:?}");
        let sets = ["CapPrm", "CapInh", "CapAmb"].map(|set| field(pid, set));
        assert_eq!(sets, [capabilities, 0, 0].map(|set| format!("{set:016x}")), "{name}");
        // proc(5): root owns these files if the process is not dumpable.
        let memory = fs::metadata(format!("/proc/{pid}/mem")).expect("it runs");
        assert_eq!(memory.uid(), 0, "{name} is dumpable");
    }
    confined(&scene, "latido-sync");

    scene.wait("a notification", || (scene.latido("pi", &["notify", "test"]).0 == 0).then_some(()));
    assert_eq!(["check", "notify"].map(|role| probed(&scene, role)), [programs; 2]);
    assert_eq!(probed(&scene, "named"), User::local("daemon").expect("a user").uid);
    assert_eq!(probed(&scene, "monitor"), User::local("mon").map_or(programs, |mon| mon.uid));
    assert_eq!(scene.wait("the user of curl", || uid(confined(&scene, "curl"))), programs);

    // The page can reach the watcher, which runs as another user, and shows the failing watch.
    scene.wait("the page to show the watches", || {
        let page = shell(&scene, "curl -s --noproxy '*' http://127.0.0.1:7694/watches || true");
        page.contains("curl/curl").then_some(())
    });
}

#[test]
fn checks_continue_after_the_launcher_is_killed_and_nothing_outlives_the_daemon() {
    let scene = started(
        r#"[[group]]
name = "web"
prefer = ["pi"]
[[group.resources]]
run = ["/bin/sleep", "1000"]
check = { exec = ["{dir}/init.d/probe", "check"], every = "500ms", fall = 3 }
"#,
    );
    probed(&scene, "check");
    let launcher = named(&scene, "latido-programs")[0];
    scene.node("pi").signal(launcher, Signal::KILL).expect("killed");
    scene.logged("pi", 0, &["checks are not running", "`latido programs` process exited"]);
    shell(&scene, "rm notes/check");
    probed(&scene, "check");
    scene.signal("pi", Signal::TERM);
    scene.wait_for_end("pi");
}

#[test]
fn a_hung_check_program_of_another_user_is_killed_with_its_children() {
    let scene = started(
        r#"[[group]]
name = "web"
prefer = ["pi"]
[[group.resources]]
run = ["/bin/sleep", "1000"]
check = { exec = ["/bin/sh", "-c", "tail -f /dev/null; true"], every = "2s", timeout = "2s" }
"#,
    );
    let child = scene.wait("the check's child", || named(&scene, "tail").pop());
    scene.wait("its end", || (!named(&scene, "tail").contains(&child)).then_some(()));
}

#[test]
fn state_that_an_earlier_version_stored_as_user_nobody_is_still_used() {
    let scene = started(
        r#"[[group]]
name = "web"
prefer = ["pi"]
resources = [{ address = "10.77.0.100/24", interface = "eth0" }]
[page]
tls = true
[[watch]]
name = "printer"
check = { tcp = "127.0.0.1:9" }
"#,
    );
    let certificate = || {
        scene.wait("the page's certificate", || {
            let line = "openssl s_client -connect 127.0.0.1:7694 </dev/null 2>/dev/null \
                        | openssl x509 2>/dev/null || true";
            Some(shell(&scene, line)).filter(|text| text.contains("CERTIFICATE"))
        })
    };
    let before = certificate();
    scene.wait("the watch to be disabled", || {
        let words = ["monitor", "disable", "printer", "--why", "out-of-paper"];
        (scene.latido("pi", &words).0 == 0).then_some(())
    });
    scene.wait("that to be stored", || {
        let line = "cat state/monitor-*/ledger || true";
        shell(&scene, line).contains("out-of-paper").then_some(())
    });
    scene.signal("pi", Signal::TERM);
    scene.wait_for_end("pi");
    shell(&scene, "cd state; chown -R nobody: desk-* monitor-*; chmod -R go= desk-* monitor-*");

    scene.start("pi");
    assert_eq!(certificate(), before);
    scene.wait("the watch to be still disabled", || {
        scene.latido("pi", &["monitor", "list", "--json"]).1.contains("out-of-paper").then_some(())
    });
    assert_eq!(shell(&scene, "find state -user nobody ! -type s"), "");
}
