//! The companions' connections while the LAN or a direct cable without addresses fails.
use super::scene::Files;
use crate::world::{NODES, node_of};
use latido_lab::{CROSSOVER, LAN};

/// The ports of the status page, of file sync and of the watchers.
const PORTS: [u16; 3] = [7694, 7695, 7696];
const WATCH: &str =
    "[[watch]]\nname = \"ftp\"\nhosts = [\"10.77.0.100\"]\ncheck = { tcp = \"{host}:21\" }\n";

/// The owner's address on a card, as the standby reports it once that path is up.
fn path(files: &Files, card: &str) -> String {
    files.scene.wait_status("laptop", format!("a path on {card}"), |status| {
        let mut paths = node_of(status, "pi")?["paths"].as_array()?.iter();
        let path = paths.find(|it| it["interface"] == card && it["state"] == "up")?;
        Some(path["address"].as_str()?.to_owned())
    })
}

/// Waits until a new file has reached the standby, and all its companions use this address.
fn all_use(files: &Files, address: &str, file: &str) {
    files.write("pi", file, "new");
    files.has("laptop", file, Some("new"));
    PORTS.into_iter().for_each(|port| uses(files, address, port));
}

fn uses(files: &Files, address: &str, port: u16) {
    let list = format!("ss -Htn state established dst '[{address}]:{port}'");
    files.scene.wait(format!("a connection to port {port} of {address}"), || {
        (!files.scene.sh("laptop", &list).trim().is_empty()).then_some(())
    });
}

#[test]
fn the_companions_prefer_the_cable_and_go_on_over_whichever_path_works() {
    let files = Files::stopped("manual", WATCH);
    files.configure(
        "udp = \"broadcast\"\ninterface = \"eth1\"",
        "ethernet = \"eth1\"\ndirect = true",
    );
    NODES.iter().for_each(|node| files.scene.ip(node, "address flush dev eth1 scope global"));
    files.start();
    let (cable, lan) = (path(&files, "eth1"), path(&files, "eth0"));
    assert!(cable.starts_with("fd") && lan == "10.77.0.1", "{cable} {lan}");
    uses(&files, &cable, latido_config::SYNC_PORT);
    let standby = files.scene.node("laptop");

    standby.set_cable(LAN, false).expect("pulled");
    all_use(&files, &cable, "without the LAN");
    standby.set_cable(LAN, true).expect("plugged in");
    path(&files, "eth0");
    standby.set_cable(CROSSOVER, false).expect("pulled");
    all_use(&files, &lan, "without the cable");

    // An address that was removed returns.
    standby.set_cable(CROSSOVER, true).expect("plugged in");
    files.scene.ip("pi", "address flush dev eth1 scope global");
    path(&files, "eth1");
    standby.set_cable(LAN, false).expect("pulled");
    all_use(&files, &cable, "without the LAN again");
}

#[test]
fn a_card_with_its_own_address_or_without_ipv6_gets_none() {
    let files = Files::stopped("manual", "");
    files.configure(
        "udp = \"broadcast\"\ninterface = \"eth1\"",
        "ethernet = \"eth1\"\ndirect = true",
    );
    files.scene.ip("laptop", "address flush dev eth1 scope global");
    files.scene.sh("laptop", "echo 1 >/proc/sys/net/ipv6/conf/eth1/disable_ipv6");
    files.start();
    files.scene.logged("laptop", 0, &["carries only heartbeats", "IPv6 is disabled"]);
    assert!(!files.scene.sh("pi", "ip address show dev eth1").contains("inet6 fd"));
    let status = files.scene.status("pi");
    assert_eq!(
        node_of(&status, "laptop").expect("a peer")["paths"].as_array().map(Vec::len),
        Some(1)
    );
}
