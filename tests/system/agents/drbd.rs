//! DRBD's `fence-peer` handler between real daemons. A script mocks DRBD's tools and kernel driver;
//! `tests/system/machines/drbd.rs` uses the real ones.
use super::shell;
use crate::world::{PROGRAM, Scene, group_of};
use std::fs;

const CONFIG: &str = r#"
[cluster]
name = "test"
nodes = ["pi", "laptop"]
[timing]
interval = "100ms"
warn = "1s"
dead = "3s"
initial_dead = "20s"
[quorum]
rule = "assume-dead"
[keys]
file = "{dir}/keys"
[[link]]
{link}
[[group]]
name = "data"
failback = "manual"
resources = [{ drbd = "r0" }]
"#;
const SERIAL: &str = "serial = \"{serial}\"\nbaud = 115200";
const ETHERNET: &str = "ethernet = \"eth1\"";

/// A mock of both `drbdsetup` and `drbdadm`. Each part of the state is a file.
const DRBD: &str = r#"#!/bin/sh
cd {dir}/drbd
put() { echo $2 > $1.$$; mv $1.$$ $1; }
state() {
    read role < role; read disk < disk; read link < connection; read peer < peer; read more < more
    echo "exists resource name:r0 role:$role suspended:no
exists connection name:r0 peer-node-id:0 conn-name:peer connection:$link
exists device name:r0 volume:0 minor:0 disk:$disk $more
exists peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 peer-disk:$peer
exists -"
}
case "$1 $2" in
"events2 --now") state;;
"events2 all") while sleep 0.1; do new=$(state); [ "$new" = "$old" ] || echo "$new"; old=$new; done;;
"outdate 0") state > /dev/null; [ $role$link = SecondaryConnecting ] && put disk Outdated;;
"secondary r0") put role Secondary;;
"primary r0")
    state > /dev/null
    [ $disk = UpToDate ] || exit 17
    if [ $link != Connected ] && [ $peer = DUnknown ]; then
        DRBD_RESOURCE=r0 {program} drbd fence-peer --runtime-dir {dir}/run
        case $? in 3|4|5|7) put peer Outdated;; 6) put disk Outdated; exit 11;; *) exit 11;; esac
    fi
    put role Primary; echo promoted >> promotions;;
"dump r0") echo 'fence-peer "exit 5";';;
esac
"#;

/// Installs the mock. Also hides the real programs, which may come first in `PATH`.
const INSTALL: &str = "mount -t tmpfs tmpfs /sys/module && mkdir /sys/module/drbd && \
    mount -t tmpfs -o mode=755 tmpfs /usr/local/bin && \
    install {dir}/drbd/program /usr/local/bin/drbdadm && \
    for real in /usr/sbin/drbdadm /usr/sbin/drbdsetup; do \
    [ ! -e $real ] || mount --bind /usr/local/bin/drbdadm $real || exit; done && \
    ln -s drbdadm /usr/local/bin/drbdsetup && ln -s {program} /usr/local/bin/drbd-peer-outdater";

fn set(scene: &Scene, node: &str, parts: &[(&str, &str)]) {
    let dir = scene.lab.node(node).dir().join("drbd");
    for (name, value) in parts {
        fs::write(dir.join("new"), format!("{value}\n")).expect("written");
        fs::rename(dir.join("new"), dir.join(name)).expect("renamed");
    }
}

fn get(scene: &Scene, node: &str, name: &str) -> String {
    let path = scene.lab.node(node).dir().join("drbd").join(name);
    fs::read_to_string(path).unwrap_or_default().trim().to_owned()
}

/// Installs the mock; required after each boot.
fn install(scene: &Scene, node: &str) {
    let dir = scene.lab.node(node).dir().display().to_string();
    let line = INSTALL.replace("{dir}", &dir).replace("{program}", PROGRAM);
    shell(scene, node, &line).expect("the stand-in for DRBD");
}

const CONNECTED: [(&str, &str); 3] =
    [("disk", "UpToDate"), ("peer", "UpToDate"), ("connection", "Connected")];
const APART: [(&str, &str); 2] = [("connection", "Connecting"), ("peer", "DUnknown")];

/// Starts a pair with the group on `pi`, connected disks, and `link` as the only heartbeat link.
fn pair(link: &str) -> Scene {
    let scene = Scene::pair();
    scene.toml(&CONFIG.replace("{link}", link));
    for node in ["pi", "laptop"] {
        scene.write(node, "drbd/program", &DRBD.replace("{program}", PROGRAM));
        set(&scene, node, &CONNECTED);
        set(&scene, node, &[("role", "Secondary"), ("more", "")]);
        install(&scene, node);
    }
    scene.start_all();
    scene.met();
    scene.settled("data", "pi");
    scene
}

/// Runs the handler as the kernel does on losing the peer. Returns its exit code and output.
fn handler(scene: &Scene, node: &str) -> (i32, String) {
    scene.latido(node, &["drbd", "fence-peer", "--resource", "r0"])
}

fn wait_for_disk(scene: &Scene, node: &str, state: &str) {
    scene.wait(format!("{node}'s disk is {state}"), || {
        (get(scene, node, "disk") == state).then_some(())
    });
}

/// Waits until `pi` knows whether `laptop` could take the group.
fn candidate(scene: &Scene, is: bool) {
    scene.wait_status("pi", format!("laptop is a candidate: {is}"), |status| {
        let candidates = group_of(status, "data")?["candidates"].as_array()?;
        (candidates.iter().any(|node| node == "laptop") == is).then_some(())
    });
}

#[test]
fn a_node_in_standby_keeps_the_group_until_the_peer_has_all_data() {
    let scene = pair(SERIAL);
    let (code, said) = scene.latido("pi", &["standby"]);
    assert_eq!(code, 0, "{said}");
    scene.settled("data", "laptop");
    let (code, said) = scene.latido("laptop", &["stop"]);
    assert_eq!(code, 0, "{said}");
    scene.settled("data", "pi");
    let term = || group_of(&scene.status("pi"), "data").cloned();
    let before = term().expect("the group")["term"].clone();

    set(&scene, "laptop", &[("disk", "Inconsistent")]);
    scene.start("laptop");
    scene.wait_status("laptop", "ready", |status| (status["ready"] == true).then_some(()));
    candidate(&scene, true);
    scene.wait("standby to be refused", || {
        let (code, said) = scene.latido("pi", &["standby"]);
        (code == 1 && said.contains("no other node can take over data")).then_some(())
    });
    assert_eq!(term().expect("the group")["term"], before);
    set(&scene, "laptop", &CONNECTED);
    scene.settled("data", "laptop");
}

#[test]
fn a_takeover_by_hand_is_refused_until_the_node_has_all_data() {
    let scene = pair(SERIAL);
    set(&scene, "laptop", &[("disk", "Inconsistent")]);
    scene.logged("laptop", 0, &["DRBD resource r0: its local data is being copied"]);
    let term = || group_of(&scene.status("pi"), "data").map(|group| group["term"].clone());
    let before = term().expect("the group");
    let (code, said) = scene.latido("laptop", &["takeover"]);
    assert_eq!((code, term()), (1, Some(before)), "{said}");
    assert!(said.contains("the data on laptop is not up to date"), "{said}");
    set(&scene, "laptop", &CONNECTED);
    scene.wait("a takeover", || (scene.latido("laptop", &["takeover"]).0 == 0).then_some(()));
    scene.settled("data", "laptop");
}

#[test]
fn the_peer_is_outdated_over_a_serial_line_and_gets_no_group_until_it_is_connected() {
    let scene = pair(SERIAL);
    // The owner notices the disconnection first.
    set(&scene, "pi", &APART);
    std::thread::scope(|threads| {
        let called = threads.spawn(|| handler(&scene, "pi"));
        candidate(&scene, false);
        set(&scene, "laptop", &APART);
        let (code, said) = called.join().expect("its end");
        assert_eq!((code, &*get(&scene, "laptop", "disk")), (4, "Outdated"), "{said}");
    });
    let (code, said) = scene.latido("pi", &["standby", "--group", "data"]);
    assert_eq!(code, 1, "{said}");
    set(&scene, "laptop", &[("disk", "Inconsistent")]);
    assert_eq!(handler(&scene, "pi").0, 3);
    let (code, said) = handler(&scene, "laptop");
    // The reason depends on whether it has heard yet that pi writes alone.
    let reasons = ["not known to be up to date", "has given way", "pi is primary"];
    assert!([1, 6].contains(&code) && reasons.iter().any(|it| said.contains(it)), "{code}: {said}");

    for node in ["pi", "laptop"] {
        set(&scene, node, &CONNECTED);
    }
    candidate(&scene, true);
    scene.wait("laptop's data to count as good", || {
        (scene.latido("pi", &["standby"]).0 == 0).then_some(())
    });
    scene.settled("data", "laptop");

    // The other node is promoted manually; the handler is called by its Heartbeat name.
    set(&scene, "pi", &APART);
    let dir = scene.lab.node("pi").runtime_dir().display().to_string();
    let line = format!("LATIDO_RUNTIME_DIR={dir} drbd-peer-outdater -t 20 -r r0 2>&1; echo $?");
    set(&scene, "laptop", &APART);
    let said = shell(&scene, "pi", &line).expect("a shell");
    assert!(said.contains("laptop is primary") && said.trim().ends_with('6'), "{said}");
    assert_eq!(get(&scene, "laptop", "disk"), "UpToDate");
}

#[test]
fn a_peer_that_was_off_is_outdated_before_it_claims_also_after_a_reboot_of_the_writer() {
    let scene = pair(ETHERNET);
    scene.lab.node("pi").power_cut().expect("off");
    set(&scene, "laptop", &APART);
    scene.settled("data", "laptop");
    scene.logged("laptop", 0, &["fence-peer handler exits with 5", "pi is unreachable"]);
    scene.lab.node("laptop").power_cut().expect("off");

    // Both nodes return with disconnected disks. The preferred node assumes its data is the newest.
    set(&scene, "pi", &APART);
    for node in ["laptop", "pi"] {
        set(&scene, node, &[("role", "Secondary"), ("promotions", "")]);
        scene.lab.node(node).power_on().expect("on");
        install(&scene, node);
    }
    let before = scene.log("pi").len();
    scene.start_all();
    wait_for_disk(&scene, "pi", "Outdated");
    scene.settled("data", "laptop");
    assert_eq!(get(&scene, "pi", "promotions"), "");
    let log = scene.log("pi").split_off(before);
    assert!(!log.contains("start failed"), "it has not even tried: {log}");
}

#[test]
fn without_an_answer_drbd_is_told_nothing() {
    let scene = pair(ETHERNET);
    let (code, said) = scene.latido("laptop", &["stop"]);
    assert_eq!(code, 0, "{said}");
    let (code, said) = handler(&scene, "laptop");
    assert!(code == 1 && said.contains("cannot reach the daemon"), "{code}: {said}");

    // This daemon does not know the disk, so it refuses the request.
    scene.wait("its end", || scene.lab.node("laptop").daemon().is_none().then_some(()));
    let other =
        CONFIG.replace("{link}", ETHERNET).replace("{ drbd = \"r0\" }", "{ drbd = \"r1\" }");
    scene.write("laptop", "latido.toml", &other);
    scene.start("laptop");
    scene.wait_status("pi", "laptop is back", |status| {
        (crate::world::node_of(status, "laptop")?["state"] == "alive").then_some(())
    });
    set(&scene, "pi", &APART);
    let (code, said) = handler(&scene, "pi");
    assert!(code == 1 && said.contains("upgrade Latido there"), "{code}: {said}");
    scene.logged("pi", 0, &["exits with 1", "laptop ignores the request"]);

    let config = scene.config_args("pi").join(" ");
    let said = shell(&scene, "pi", &format!("{PROGRAM} check {config} 2>&1")).expect("it is valid");
    assert!(said.contains("`exit 5`") && said.contains("drbd fence-peer"), "{said}");
}

#[test]
fn a_primary_without_quorum_gives_its_group_away() {
    let scene = pair(ETHERNET);
    set(&scene, "pi", &[("more", "quorum:no")]);
    scene.settled("data", "laptop");
    scene.logged("pi", 0, &["DRBD resource r0", "no quorum"]);
}
