//! Failures of real servers, of the route to them, and of Latido's own processes.
use super::client::{assert_alive, tally};
use super::scheduling;
use super::site::{
    Cluster, DEAD, MANUAL_GROUP, SERVERS, WEB, eventually, lan_servers, throughout, web_service,
};
use crate::world::{ms, uml};
use latido_lab::CLIENT;
use std::net::TcpStream;

const DNS_SERVICE: &str = r#"[[balance]]
listen = "192.168.0.20:53"
protocol = "udp"
scheduler = "rr"
quiescent = true
servers = ["192.168.0.31", "192.168.0.32"]
check = { dns = "{host}", name = "www.example.org", every = "1s" }
"#;

#[test]
fn servers_and_checks_fail() {
    uml::inside(&[], || {
        let site = Cluster::new(lan_servers());
        SERVERS.into_iter().for_each(|server| site.start_dnsmasq(server));
        scenes!(
            site.with_direct_routing(&format!("{MANUAL_GROUP}{}", web_service(DNS_SERVICE))),
            [
                a_server_without_the_virtual_address_is_reported,
                a_crashed_server_is_removed_and_returns,
                scheduling::reused_ports_connect_at_the_first_attempt,
                scheduling::reused_ports_avoid_a_server_of_weight_0,
                a_udp_flow_leaves_its_failed_server,
                a_killed_check_process_changes_nothing,
                without_a_healthy_server_the_group_fails_but_stays,
                an_owner_that_alone_cannot_reach_the_servers_hands_over,
                a_restarted_engine_removes_the_table_of_a_lost_group,
                a_restarted_engine_keeps_its_table_while_it_waits,
            ]
        );
    });
}

#[track_caller]
fn assert_never_moved(site: &Cluster) {
    let holdings = site.lab.ownership().of([192, 168, 0, 20].into());
    assert!(holdings.iter().all(|it| it.node != "laptop"), "{holdings:?}");
    assert_eq!(site.group("pi")["owner"], "pi");
}

#[track_caller]
fn health_is(site: &Cluster, node: &str, state: &str) {
    eventually("the group's health", state, || site.group(node)["health"]["state"].clone());
}

fn a_server_without_the_virtual_address_is_reported(site: &Cluster) {
    site.all_up("pi");
    site.sh("web2", "latido balance real-server 192.168.0.20 --remove");
    let connects = |_: &u8| TcpStream::connect_timeout(&WEB.parse().unwrap(), ms(300)).is_ok();
    assert!(site.lab.client(CLIENT).run(move || (0..6).filter(connects).count()) <= 3);
    let problem = "no client completes a connection to 192.168.0.32:80,";
    site.problem_is("pi", problem, true);
    site.sh("web2", "latido balance real-server 192.168.0.20 --temporary");
    assert_eq!(site.requests(WEB, 4), "web1=2 web2=2");
    site.problem_is("pi", problem, false);
}

fn a_crashed_server_is_removed_and_returns(site: &Cluster) {
    site.all_up("pi");
    let mut open = site.open(WEB, 4);
    open.retain(|it| it.server == "web2");
    site.kill("web1", "nginx");
    site.weights_are("pi", &["192.168.0.32=1"]);
    site.states_are("laptop", &["down", "up", "up", "up"]);
    site.logged("pi", 0, &["web/balance", "192.168.0.31", "down"]);
    assert_eq!(site.requests(WEB, 4), "web2=4");
    health_is(site, "pi", "serving");
    site.start_nginx("web1");
    site.all_up("pi");
    assert_eq!(site.requests(WEB, 4), "web1=2 web2=2");
    assert_alive(&open);
}

/// With weight 0, as `quiescent` asks for, the flow would stay on the failed server.
fn a_udp_flow_leaves_its_failed_server(site: &Cluster) {
    let flow = site.flow("192.168.0.20:53");
    let first = flow.ask();
    assert_eq!(flow.ask(), first);
    site.kill(&first, "dnsmasq");
    eventually("the number of DNS servers", 1, || {
        flow.ask();
        site.ipvsadm("pi", "-Sn").matches("-a -u").count()
    });
    // The kernel may drop the packet that triggers the expiry of the old entry.
    flow.ask();
    assert_eq!(flow.ask(), if first == "web1" { "web2" } else { "web1" });
    site.start_dnsmasq(&first);
}

fn a_killed_check_process_changes_nothing(site: &Cluster) {
    site.set_healthy("web1", false);
    site.weights_are("pi", &["192.168.0.32=1"]);
    let answers = site.under_load(WEB, || {
        let killed = site.kill("pi", "watch");
        eventually("a new process", true, || {
            site.pids("pi", "watch").iter().any(|it| *it != killed)
        });
        throughout(ms(1500), ["192.168.0.32=1"], || site.weights("pi"));
    });
    assert_eq!(answers, ["web2"]);
    site.set_healthy("web1", true);
    site.all_up("pi");
    assert_never_moved(site);
}

fn without_a_healthy_server_the_group_fails_but_stays(site: &Cluster) {
    SERVERS.into_iter().for_each(|server| site.set_healthy(server, false));
    health_is(site, "pi", "failing");
    health_is(site, "laptop", "failing");
    // A result that arrives during an update reaches the kernel with the next update.
    site.weights_are("pi", &[]);
    assert_eq!(site.request(None, WEB), "connection refused");
    let (_, status) = site.latido("pi", &["status"]);
    assert!(status.contains(WEB), "{status}");
    throughout(ms(6000), "failing", || site.group("pi")["health"]["state"].clone());
    SERVERS.into_iter().for_each(|server| site.set_healthy(server, true));
    health_is(site, "pi", "serving");
    site.all_up("pi");
    assert_never_moved(site);
}

/// The web service must recover even though DNS is down for both nodes and the peer is in standby
/// mode.
fn an_owner_that_alone_cannot_reach_the_servers_hands_over(site: &Cluster) {
    let routes =
        |verb| format!("for n in 31 32; do ip route {verb} unreachable 192.168.0.$n; done");
    SERVERS.into_iter().for_each(|server| _ = site.kill(server, "dnsmasq"));
    site.command("laptop", "standby");
    site.sh("pi", &routes("add"));
    site.runs_on("laptop");
    SERVERS.into_iter().for_each(|server| site.start_dnsmasq(server));
    health_is(site, "laptop", "serving");
    // One healthy server is enough for `serving`, so wait for both.
    site.weights_are("laptop", &["192.168.0.31=1", "192.168.0.32=1"]);
    assert_eq!(site.requests(WEB, 4), "web1=2 web2=2");
    site.table_is("pi", "");
    let answers = site.under_load(WEB, || {
        site.configure(
            "pi",
            &format!("{MANUAL_GROUP}{}", web_service(DNS_SERVICE).replace("10s", "9s")),
        );
        site.command("pi", "reload");
        throughout(ms(2000), "laptop", || site.group("laptop")["owner"].clone());
    });
    assert_eq!(answers, SERVERS);
    site.problem_is("laptop", "would have no server on pi", true);
    for (node, words) in [
        ("laptop", &["switchover"][..]),
        ("pi", &["takeover"]),
        ("pi", &["balance", "drain", "192.168.0.31"]),
    ] {
        let (code, text) = site.latido(node, words);
        assert!(code == 1 && text.contains("--force"), "{words:?}: {text}");
    }
    site.command("laptop", "takeover");
    site.sh("pi", &routes("delete"));
    site.states_are("pi", &["up"; 4]);
}

fn a_restarted_engine_removes_the_table_of_a_lost_group(site: &Cluster) {
    let open = site.open(WEB, 10);
    site.synced("pi", &open);
    site.without_engine("laptop", || site.runs_on("pi"));
    site.table_is("laptop", "");
    assert_alive(&open);
    // Inherited connections also end when their server fails, so that their clients reconnect.
    site.set_healthy("web1", false);
    site.weights_are("pi", &["192.168.0.32=1"]);
    assert_eq!(tally(open.iter().map(|it| it.ask())), "connection reset=5 web2=5");
}

/// After more than `dead`, the new engine waits for its peer before it starts the group.
fn a_restarted_engine_keeps_its_table_while_it_waits(site: &Cluster) {
    let open = site.open(WEB, 4);
    site.cut_power("laptop");
    // Keep the engine down for longer than `dead`. The table must not change meanwhile.
    site.without_engine("pi", || {
        throughout(DEAD + ms(1000), ["192.168.0.32=1"], || site.weights("pi"))
    });
    site.states_are("pi", &["down", "up", "up", "up"]);
    throughout(ms(1500), ["192.168.0.32=1"], || site.weights("pi"));
    site.runs_on("pi");
    assert_alive(&open);
}
