//! Scenes about the choice of a server: schedulers, limits, marks and reused ports.
use super::client::{assert_alive, counter, spread, tally};
use super::site::{Cluster, WEB, eventually};
use latido_lab::CLIENT;

const WEIGHTED: &str = r#"servers = ["192.168.0.31", { address = "192.168.0.32", weight = 3 }]"#;

const RR: &str = "192.168.0.20:8081";
const WRR: &str = "192.168.0.20:8082";
const LC: &str = "192.168.0.20:8083";
const WLC: &str = "192.168.0.20:8084";
const LBLC: &str = "192.168.0.20:8085";
const SH: &str = "192.168.0.20:8086";
const MH: &str = "192.168.0.20:8087";
const LIMITED: &str = "192.168.0.20:8080";

/// Configures the services that the following scenes use, plus the remaining schedulers and
/// options. `all_up` then compares `latido balance rules` with the kernel's table.
pub(super) fn rules_prints_what_ipvsadm_prints(site: &Cluster) {
    let schedulers = "rr wrr lc wlc lblc sh mh lblcr dh sed nq fo ovf".split(' ').zip(8081..);
    let plain =
        schedulers.map(|(it, port)| format!("listen='192.168.0.20:{port}'\nscheduler='{it}'"));
    let special = [
        "listen='192.168.0.20:0'\npersistence='5m'\nnetmask=20\nmethod='tunnel'",
        "listen='192.168.0.20:53'\nprotocol='udp'\none_packet=true\nscheduler='sh'",
        "fwmark=7\nscheduler='rr'\npersistence='1m'",
        "fwmark=8\nscheduler='mh'\nscheduler_flags=['mh-port','mh-fallback']\npersistence='9s'",
    ];
    let all = plain.chain(special.map(str::to_owned));
    let all: String =
        all.map(|keys| format!("[[balance]]\n{keys}\n{WEIGHTED}\ncheck=false\n")).collect();
    site.reload_director(&format!(
        r#"{all}[[balance]]
fwmark6 = 8
persistence = "1h"
netmask = 56
servers = ["2001:db8::31"]
[[balance]]
listen = "{LIMITED}"
scheduler = "rr"
max_connections = 7
servers = [{{ address = "192.168.0.31", max_connections = 3, resume_connections = 2 }},
           "192.168.0.32"]"#
    ));
    site.all_up("pi");
}

/// The spread of 40 connections, and of 8 more after those of `web1` were closed.
fn spreads(site: &Cluster, service: &str) -> [String; 2] {
    let mut open = site.open(service, 40);
    let first = spread(&open);
    open.retain(|it| it.server != "web1");
    [first, site.requests(service, 8)]
}

pub(super) fn schedulers_follow_weights_and_open_connections(site: &Cluster) {
    assert_eq!(spreads(site, RR), ["web1=20 web2=20", "web1=4 web2=4"]);
    assert_eq!(spreads(site, WRR), ["web1=10 web2=30", "web1=2 web2=6"]);
    assert_eq!(spreads(site, LC), ["web1=20 web2=20", "web1=8"]);
    assert_eq!(spreads(site, WLC), ["web1=10 web2=30", "web1=8"]);
}

/// For lblc, a server is overloaded when it has more connections than its weight.
pub(super) fn lblc_keeps_one_server_until_it_is_overloaded(site: &Cluster) {
    let light = tally((0..10).map(|_| site.request(None, LBLC)));
    assert!(["web1=10", "web2=10"].contains(&&*light), "{light}");
    let heavy = site.requests(LBLC, 10);
    assert!(heavy.contains("web1") && heavy.contains("web2"), "{heavy}");
}

pub(super) fn a_full_server_gets_no_connections(site: &Cluster) {
    let limits = site.ipvsadm("pi", "-Ln --thresholds");
    let limits = Vec::from_iter(limits.split_whitespace()).join(" ");
    assert!(limits.contains(".31:8080 3 2 ") && limits.contains(".32:8080 7 0 "), "{limits}");
    let open = site.open(LIMITED, 10);
    assert_eq!(spread(&open), "web1=3 web2=7");
    assert_eq!(site.request(None, LIMITED), "connection refused");
    site.problem_is("pi", "have reached max_connections", true);
}

pub(super) fn hash_schedulers_redirect_the_clients_of_a_drained_server(site: &Cluster) {
    for service in [SH, MH] {
        let open = site.open(service, 1);
        let (host, other) =
            if open[0].server == "web1" { (".31:", "web2") } else { (".32:", "web1") };
        let server = service.replace(".20:", host);
        site.command("pi", &format!("balance drain {server} --no-wait"));
        assert_eq!(site.request(None, service), other, "{service}");
        assert_alive(&open);
    }
}

/// This kernel has no nftables for IP, so `tc` sets the mark.
pub(super) fn a_firewall_mark_joins_two_ports(site: &Cluster) {
    let filter = "dev eth0 ingress protocol ip pref 7000";
    let rule = "u32 match ip dst 192.168.0.20/32 action skbedit mark 7";
    site.sh("pi", &format!("tc qdisc replace dev eth0 clsact; tc filter add {filter} {rule}"));
    let mut answers = ["192.168.0.101:0", "192.168.0.102:0"]
        .map(|from| tally([WEB, RR].map(|to| site.request(Some(from), to))));
    answers.sort();
    assert_eq!(answers, ["web1=2", "web2=2"]);
    site.sh("pi", &format!("tc filter delete {filter}"));
}

/// Sends 40 requests from four ports. A dropped SYN would delay a client by a second.
fn reuse_ports(site: &Cluster) -> String {
    let retransmitted = || site.lab.client(CLIENT).run(|| counter("netstat", "TCPSynRetrans"));
    let before = retransmitted();
    let ports = (20_000..20_004).cycle().take(40);
    let answers = tally(ports.map(|it| site.request(Some(&format!("192.168.0.100:{it}")), WEB)));
    assert_eq!(retransmitted(), before, "SYN packets were dropped");
    answers
}

pub(super) fn reused_ports_connect_at_the_first_attempt(site: &Cluster) {
    let answers = reuse_ports(site);
    let names = answers.replace(|it: char| it.is_ascii_digit(), "");
    assert_eq!(names, "web= web=", "both servers and no errors: {answers}");
}

/// Must follow the previous scene, whose connection entries still point to both servers.
pub(super) fn reused_ports_avoid_a_server_of_weight_0(site: &Cluster) {
    let before = site.weights("pi");
    let (web1, _) = before[0].split_once('=').unwrap();
    site.command("pi", &format!("balance drain {web1} --no-wait"));
    assert_eq!(site.weights("pi")[0], format!("{web1}=0"));
    assert_eq!(reuse_ports(site), "web2=40");
    site.command("pi", &format!("balance enable {web1}"));
    eventually("the weights", before, || site.weights("pi"));
}
