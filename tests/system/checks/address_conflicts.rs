//! Checks from outside while a second machine answers for the floating address.
use super::outside::{close_port, site_checked_every, start_site, until_confirmed_by};
use crate::world::{Scene, group_of};
use latido_lab::CLIENT;
use latido_lab::impostor::Impostor;
use std::net::UdpSocket;
use std::process::Command;
use std::time::{Duration, Instant};

/// Runs `ip` on the client, and returns its output.
fn client_ip(scene: &Scene, args: &str) -> String {
    let mut command = Command::new("ip");
    command.args(args.split(' '));
    let output = scene.lab.client(CLIENT).run(move || command.output().expect("ip starts"));
    assert!(output.status.success(), "ip {args}: {output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Waits until both nodes give this reason for the group's health.
fn until_reason_is(scene: &Scene, reason: &str) {
    for node in ["pi", "laptop"] {
        scene.wait_status(node, "the group's health has changed", |status| {
            (group_of(status, "web")?["health"]["reason"].as_str().unwrap_or_default() == reason)
                .then_some(())
        });
    }
}

/// The client takes the floating address for a while. That is reported, and the group stays.
fn stays_during_conflict(scene: &Scene, address: &str, prefix: u8) {
    client_ip(scene, &format!("address add {address}/{prefix} dev eth0 nodad"));
    // Both machines answer, so pin the standby's cache to the wrong one.
    let link = client_ip(scene, "-brief link show eth0");
    let mac = link.split_whitespace().nth(2).expect("a MAC address");
    scene.ip("laptop", &format!("neighbour replace {address} lladdr {mac} dev eth0"));
    scene.wait_problem("laptop", &["Some clients do not reach web", mac]);
    until_reason_is(scene, "address-conflict");
    // The cache still points to the machine that has left.
    client_ip(scene, &format!("address del {address}/{prefix} dev eth0"));
    let left = Instant::now();
    scene.wait("five more failed checks", || {
        assert_eq!(scene.holders(address.parse().expect("an address")), ["pi"]);
        (left.elapsed() > Duration::from_secs(5)).then_some(())
    });
    scene.ip("laptop", &format!("neighbour del {address} dev eth0"));
    until_confirmed_by(scene, "laptop");
    assert!(!scene.log("pi").contains("moving from pi"));
}

#[test]
fn a_group_stays_when_another_machine_takes_its_address() {
    stays_during_conflict(&site_checked_every("1s"), "10.77.0.100", 24);
}

#[test]
fn a_conflict_is_an_outage_although_the_standby_reaches_the_owner_and_caches_are_corrected() {
    let scene = site_checked_every("1m");
    until_confirmed_by(&scene, "laptop");
    let link = scene.run_ok("pi", &["ip", "-brief", "link", "show", "eth0"]);
    let mac = link.split_whitespace().nth(2).expect("a MAC address");
    scene.ip("laptop", &format!("neighbour replace 10.77.0.100 lladdr {mac} dev eth0"));
    client_ip(&scene, "address add 10.77.0.100/24 dev eth0");
    until_reason_is(&scene, "address-conflict");
    client_ip(&scene, "address del 10.77.0.100/24 dev eth0");
    client_ip(&scene, "neighbour replace 10.77.0.100 lladdr 02:00:00:00:00:66 nud stale dev eth0");
    until_reason_is(&scene, "");
    scene.wait("the client's cache is corrected", || {
        client_ip(&scene, "neighbour show 10.77.0.100").contains(mac).then_some(())
    });
    assert!(scene.latido_ok("pi", &["report"]).contains("another machine also used its address"));
    assert!(!scene.log("pi").contains("moving from pi"));
}

#[test]
fn the_owners_problem_ends_with_the_conflict() {
    const RIVAL: &str = "another machine is also using 10.77.0.100";
    let scene = site_checked_every("1m");
    let is_reported = || scene.status("pi")["problems"].to_string().contains(RIVAL);
    client_ip(&scene, "address add 10.77.0.100/24 dev eth0");
    until_reason_is(&scene, "address-conflict");
    // The owner hears the ARP requests for a neighbour that does not exist.
    scene.wait("the owner reports the other machine", || {
        scene.lab.client(CLIENT).run(|| {
            let socket = UdpSocket::bind("10.77.0.100:0").expect("a socket");
            socket.send_to(b"?", "10.77.0.77:9").expect("sent");
        });
        is_reported().then_some(())
    });
    client_ip(&scene, "address del 10.77.0.100/24 dev eth0");
    until_reason_is(&scene, "");
    scene.wait("the problem has ended", || (!is_reported()).then_some(()));
}

#[test]
fn a_group_stays_when_another_machine_takes_its_ipv6_address() {
    let scene = Scene::pair();
    scene.ip("pi", "address add fd77::1/64 dev eth0 nodad");
    scene.ip("laptop", "address add fd77::2/64 dev eth0 nodad");
    let scene = start_site(scene, |resources| {
        let resources = resources.replace("10.77.0.100/24", "fd77::100/64");
        resources.replace("10.77.0.100", "[fd77::100]").replace("1m", "1s")
    });
    stays_during_conflict(&scene, "fd77::100", 64);
}

#[test]
fn proxy_arp_does_not_keep_a_group_on_an_owner_that_fails_from_outside() {
    let scene = site_checked_every("1s");
    let _router = Impostor::start(scene.lab.client(CLIENT), "eth0").expect("it answers");
    close_port(&scene, "pi", "ip saddr 10.77.0.0/24");
    scene.wait_status("laptop", "it has the group", |status| {
        (group_of(status, "web")?["local"] == "running").then_some(())
    });
    assert!(!scene.log("laptop").contains("Some clients do not reach"));
}
