//! Failures of real servers, of the route to them, and of Latido's own processes.
use super::client::assert_alive;
use super::scheduling;
use super::site::{MANUAL_GROUP, SERVERS, Site, WEB, eventually, throughout, web_service};
use crate::world::{ms, uml};
use rustix::process::Signal;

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
        scenes!(
            Site::direct(&format!("{MANUAL_GROUP}{}", web_service(""))),
            [
                a_crashed_server_is_removed_and_returns,
                scheduling::reused_ports_connect_at_the_first_attempt,
                scheduling::reused_ports_avoid_a_server_of_weight_0,
                a_udp_flow_leaves_its_failed_server,
                a_killed_check_process_changes_nothing,
                without_a_healthy_server_the_group_fails_but_stays,
                an_owner_that_alone_cannot_reach_the_servers_hands_over,
                a_killed_engine_leaves_one_table,
            ]
        );
    });
}

#[track_caller]
fn assert_never_moved(site: &Site) {
    let holdings = site.lab.ownership().of([192, 168, 0, 20].into());
    assert!(holdings.iter().all(|it| it.node != "laptop"), "{holdings:?}");
    assert_eq!(site.group("pi")["owner"], "pi");
}

#[track_caller]
fn health_is(site: &Site, node: &str, state: &str) {
    eventually("the group's health", state, || site.group(node)["health"]["state"].clone());
}

fn a_crashed_server_is_removed_and_returns(site: &Site) {
    site.all_up("pi");
    let mut open = site.open(WEB, 4);
    open.retain(|it| it.server == "web2");
    site.kill("web1", "nginx");
    site.weights_are("pi", &["192.168.0.32=1"]);
    site.states_are("laptop", &["down", "up"]);
    site.logged("pi", 0, &["web/balance", "192.168.0.31", "down"]);
    assert_eq!(site.requests(WEB, 4), "web2=4");
    health_is(site, "pi", "serving");
    site.start_nginx("web1");
    site.all_up("pi");
    assert_eq!(site.requests(WEB, 4), "web1=2 web2=2");
    assert_alive(&open);
}

/// With weight 0, as `quiescent` asks for, the flow would stay on the failed server.
fn a_udp_flow_leaves_its_failed_server(site: &Site) {
    SERVERS.into_iter().for_each(|server| site.start_dnsmasq(server));
    site.reload_services(&web_service(DNS_SERVICE));
    site.all_up("pi");
    let flow = site.flow("192.168.0.20:53");
    let first = flow.ask();
    assert_eq!(flow.ask(), first);
    site.kill(&first, "dnsmasq");
    eventually("the number of DNS servers", 1, || {
        flow.ask();
        site.ipvsadm("pi", "-Sn").matches("-a -u").count()
    });
    // The kernel may drop the packet with which it expires the old entry.
    flow.ask();
    assert_eq!(flow.ask(), if first == "web1" { "web2" } else { "web1" });
    site.reload_services(&web_service(""));
}

fn a_killed_check_process_changes_nothing(site: &Site) {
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

fn without_a_healthy_server_the_group_fails_but_stays(site: &Site) {
    SERVERS.into_iter().for_each(|server| site.set_healthy(server, false));
    health_is(site, "pi", "failing");
    health_is(site, "laptop", "failing");
    assert_eq!(site.request(None, WEB), "connection refused");
    let (_, status) = site.latido("pi", &["status"]);
    assert!(status.contains(WEB), "{status}");
    throughout(ms(6000), "failing", || site.group("pi")["health"]["state"].clone());
    SERVERS.into_iter().for_each(|server| site.set_healthy(server, true));
    health_is(site, "pi", "serving");
    site.all_up("pi");
    assert_never_moved(site);
}

fn an_owner_that_alone_cannot_reach_the_servers_hands_over(site: &Site) {
    let routes =
        |verb| format!("for n in 31 32; do ip route {verb} unreachable 192.168.0.$n; done");
    site.sh("pi", &routes("add"));
    site.runs_on("laptop");
    health_is(site, "laptop", "serving");
    assert_eq!(site.requests(WEB, 4), "web1=2 web2=2");
    site.table_is("pi", "");
    site.sh("pi", &routes("delete"));
    site.states_are("pi", &["up", "up"]);
}

fn a_killed_engine_leaves_one_table(site: &Site) {
    let open = site.open(WEB, 10);
    site.synced("pi", &open);
    let laptop = site.node("laptop");
    laptop.signal(laptop.engine().unwrap().pid, Signal::KILL).unwrap();
    site.runs_on("pi");
    site.table_is("laptop", "");
    site.all_up("pi");
    assert_alive(&open);
}
