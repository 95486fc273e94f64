//! Scenes about the choice of a server: schedulers, limits, marks and reused ports.
use super::client::{Connection, counter, spread, tally};
use super::site::{MANUAL_GROUP, Site, WEB, eventually};
use latido_lab::CLIENT;

const WEIGHTED: &str = r#"servers = ["192.168.0.31", { address = "192.168.0.32", weight = 3 }]"#;

/// Reloads only the director, which halves the cost.
fn load(site: &Site, services: &str) {
    site.configure("pi", &format!("{MANUAL_GROUP}{services}"));
    site.command("pi", "reload");
    site.all_up("pi");
}

fn schedule(site: &Site, name: &str) {
    load(site, &format!("[[balance]]\nlisten = \"{WEB}\"\nscheduler = \"{name}\"\n{WEIGHTED}"));
}

/// Opens 40 connections, and closes those of `web1`.
#[track_caller]
fn leave_web1_idle(site: &Site, expected: &str) -> Vec<Connection> {
    let mut open = site.open(WEB, 40);
    assert_eq!(spread(&open), expected);
    open.retain(|it| it.server != "web1");
    open
}

pub(super) fn round_robin_ignores_weights(site: &Site) {
    schedule(site, "rr");
    let _open = leave_web1_idle(site, "web1=20 web2=20");
    assert_eq!(site.requests(WEB, 8), "web1=4 web2=4");
}

pub(super) fn weighted_round_robin_follows_weights(site: &Site) {
    schedule(site, "wrr");
    let _open = leave_web1_idle(site, "web1=10 web2=30");
    assert_eq!(site.requests(WEB, 8), "web1=2 web2=6");
}

pub(super) fn least_connections_refills_the_idle_server(site: &Site) {
    schedule(site, "lc");
    let _open = leave_web1_idle(site, "web1=20 web2=20");
    assert_eq!(site.requests(WEB, 8), "web1=8");
}

pub(super) fn weighted_least_connections_refills_by_weight(site: &Site) {
    schedule(site, "wlc");
    let _open = leave_web1_idle(site, "web1=10 web2=30");
    assert_eq!(site.requests(WEB, 8), "web1=8");
}

/// For lblc, a server is overloaded when it has more connections than its weight.
pub(super) fn lblc_keeps_one_server_until_it_is_overloaded(site: &Site) {
    schedule(site, "lblc");
    let light = tally((0..10).map(|_| site.request(None, WEB)));
    assert!(["web1=10", "web2=10"].contains(&&*light), "{light}");
    let heavy = site.requests(WEB, 10);
    assert!(heavy.contains("web1") && heavy.contains("web2"), "{heavy}");
}

/// The limit also counts recently closed connections, so this uses a new port.
pub(super) fn a_full_server_gets_no_connections(site: &Site) {
    const LIMITED: &str = "192.168.0.20:8080";
    let keys = r#"scheduler = "rr"
max_connections = 7
servers = [{ address = "192.168.0.31", max_connections = 3, resume_connections = 2 },
           "192.168.0.32"]"#;
    load(site, &format!("[[balance]]\nlisten = \"{LIMITED}\"\n{keys}"));
    let limits = site.ipvsadm("pi", "-Ln --thresholds");
    let limits = Vec::from_iter(limits.split_whitespace()).join(" ");
    assert!(limits.contains(".31:8080 3 2 ") && limits.contains(".32:8080 7 0 "), "{limits}");
    let open = site.open(LIMITED, 10);
    assert_eq!(spread(&open), "web1=3 web2=7");
    assert_eq!(site.request(None, LIMITED), "connection refused");
}

/// This kernel has no nftables for IP, so `tc` sets the mark.
pub(super) fn a_firewall_mark_joins_two_ports(site: &Site) {
    let filter = "dev eth0 ingress protocol ip pref 7000";
    let rule = "u32 match ip dst 192.168.0.20/32 action skbedit mark 7";
    site.sh("pi", &format!("tc qdisc replace dev eth0 clsact; tc filter add {filter} {rule}"));
    let keys = "fwmark = 7\nscheduler = \"rr\"\npersistence = \"1m\"";
    load(site, &format!("[[balance]]\n{keys}\n{WEIGHTED}"));
    let mut answers = ["192.168.0.101:0", "192.168.0.102:0"]
        .map(|from| tally([WEB, "192.168.0.20:8080"].map(|to| site.request(Some(from), to))));
    answers.sort();
    assert_eq!(answers, ["web1=2", "web2=2"]);
    site.sh("pi", &format!("tc filter delete {filter}"));
}

pub(super) fn rules_prints_what_ipvsadm_prints(site: &Site) {
    let schedulers = "rr wrr lc wlc lblc lblcr dh sh sed nq fo ovf mh".split(' ').zip(1000..);
    let plain =
        schedulers.map(|(it, port)| format!("listen='192.168.0.20:{port}'\nscheduler='{it}'"));
    let special = [
        "listen='192.168.0.20:0'\npersistence='5m'\nnetmask=20",
        "listen='192.168.0.20:53'\nprotocol='udp'\none_packet=true\nmethod='tunnel'",
        "fwmark=8\nscheduler='mh'\nscheduler_flags=['mh-port','mh-fallback']\npersistence='9s'",
    ];
    let all = plain.chain(special.map(str::to_owned));
    let all = all.map(|keys| format!("[[balance]]\n{keys}\n{WEIGHTED}\ncheck=false\n"));
    let ipv6 = "fwmark6=8\npersistence='1h'\nnetmask=56\nservers=['2001:db8::31']\ncheck=false";
    load(site, &format!("{}[[balance]]\n{ipv6}", String::from_iter(all)));
}

/// Sends 40 requests from four ports. A dropped SYN would delay a client by a second.
fn reuse_ports(site: &Site) -> String {
    let retransmitted = || site.lab.client(CLIENT).run(|| counter("netstat", "TCPSynRetrans"));
    let before = retransmitted();
    let ports = (20_000..20_004).cycle().take(40);
    let answers = tally(ports.map(|it| site.request(Some(&format!("192.168.0.100:{it}")), WEB)));
    assert_eq!(retransmitted(), before, "SYN packets were dropped");
    answers
}

pub(super) fn reused_ports_connect_at_the_first_attempt(site: &Site) {
    assert_eq!(reuse_ports(site), "web1=20 web2=20");
}

/// Must follow the previous scene, whose connection entries still point to both servers.
pub(super) fn reused_ports_avoid_a_server_of_weight_0(site: &Site) {
    let before = site.weights("pi");
    let (web1, _) = before[0].split_once('=').unwrap();
    site.command("pi", &format!("balance drain {web1}"));
    assert_eq!(site.weights("pi")[0], format!("{web1}=0"));
    assert_eq!(reuse_ports(site), "web2=40");
    site.command("pi", &format!("balance enable {web1}"));
    eventually("the weights", before, || site.weights("pi"));
}
