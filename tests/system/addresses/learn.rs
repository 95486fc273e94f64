//! Tests that a neighbour that ignores announcements still reaches the new owner.
use super::scene::{Cluster, Setup};
use latido_lab::wait;
use std::time::Duration;

/// The sysctl settings that make a client drop all gratuitous ARP packets.
const DEAF: [(&str, &str); 4] = [
    ("ipv4/conf/all/drop_gratuitous_arp", "1"),
    ("ipv4/conf/eth0/drop_gratuitous_arp", "1"),
    ("ipv4/conf/eth0/arp_accept", "0"),
    ("ipv4/neigh/eth0/locktime", "1000"),
];
/// The client's ARP entry expires after its reachable time (at least half of this value), a delay
/// of five seconds and three probes.
const REACHABLE_TIME: (&str, &str) = ("ipv4/neigh/eth0/base_reachable_time_ms", "120000");

/// After a power cut, the time from when the new owner adds the address until it answers the
/// client.
pub(crate) fn outage(keys: &'static str, patience: Duration) -> Option<Duration> {
    let pair = Cluster::running(Setup { keys, ..Setup::default() });
    pair.set_client(&DEAF);
    pair.set_client(&[REACHABLE_TIME]);
    pair.answered_by("pi");
    pair.cut_power("pi");
    let taken = pair.wait("the other node to have the address", || {
        let all = pair.lab.ownership().of(pair.setup.address());
        all.iter().find(|one| one.node == "laptop").map(|one| one.from)
    });
    let answered = wait::until(patience, "an answer", || {
        let answers = pair.client().answers(taken, std::time::Instant::now());
        answers.iter().find(|one| one.server == "laptop").map(|one| one.at)
    });
    if keys.contains("neighbours") {
        pair.logged("laptop", 0, &["10.77.0.3 updated its ARP entry for 10.77.0.100"]);
    }
    answered.ok().map(|at| at.saturating_duration_since(taken))
}

/// Without these settings the client would keep sending to the dead machine for a minute.
const SOON_ENOUGH: Duration = Duration::from_secs(10);

#[test]
fn an_arp_request_updates_a_client_that_ignores_announcements() {
    let outage = outage(", neighbours = [\"10.77.0.3\"]", SOON_ENOUGH);
    println!("announce_check: answered {outage:?} after the takeover");
    outage.expect("the client has learnt");
}

#[test]
fn a_virtual_mac_serves_a_client_that_ignores_announcements() {
    let outage = outage(", virtual_mac = true, announce_check = false", SOON_ENOUGH);
    println!("virtual MAC: answered {outage:?} after the takeover");
    outage.expect("the client has nothing to learn");
}

/// The measurements in benches/README.md; takes a few minutes.
#[test]
#[ignore = "prints figures"]
fn figures_of_a_client_that_ignores_announcements() {
    for (name, keys, times) in [
        ("announce_check", ", neighbours = [\"10.77.0.3\"]", 5),
        ("virtual MAC", ", virtual_mac = true, announce_check = false", 5),
        ("announcements alone", ", announce_check = false", 1),
    ] {
        let outages: Vec<_> = (0..times).map(|_| outage(keys, Duration::from_secs(240))).collect();
        println!("{name}: {outages:?}");
    }
}
