//! Open connections and persistence when the director changes.
use super::client::{assert_alive, spread};
use super::drain;
use super::site::{Cluster, MANUAL_GROUP, WEB, eventually, lan_servers, web_service};
use crate::world::{NODES, uml};

const PERSISTENT: &str = "192.168.0.20:8080";

#[test]
fn connections_and_drains_survive_takeovers() {
    uml::inside(&[], || {
        let group = MANUAL_GROUP.replace("manual", "auto");
        let persistent =
            web_service("persistence = \"10m\"\nnetmask = 25").replace(WEB, PERSISTENT);
        scenes!(
            Cluster::new(lan_servers())
                .with_direct_routing(&format!("{group}{}{persistent}", web_service(""))),
            [
                // Run this first: the nodes share a kernel, where mass deletions disturb the peer's
                // list.
                a_client_that_moved_keeps_its_new_server,
                a_power_cut_and_an_immediate_failback_under_1000_connections,
                drain::mistakes_are_refused,
                drain::a_drain_survives_a_takeover_and_reports_the_last_connection,
                drain::a_drain_reaches_a_node_that_was_off,
                mh_keeps_connections_without_sync,
            ]
        );
    });
}

/// Asserts that each client still reaches its server. The clients connect in a different order than
/// before, so that round robin cannot repeat its choices by chance.
#[track_caller]
fn assert_persistent(site: &Cluster, clients: &[(u8, &String)]) {
    for (host, server) in clients {
        let from = format!("192.168.0.{host}:0");
        assert_eq!(site.request(Some(&from), PERSISTENT), **server, "from {from}");
    }
}

fn a_power_cut_and_an_immediate_failback_under_1000_connections(site: &Cluster) {
    site.all_up("pi");
    let [low, high] =
        &["192.168.0.100:0", "192.168.0.200:0"].map(|from| site.request(Some(from), PERSISTENT));
    assert!(low != high && low.starts_with("web") && high.starts_with("web"), "{low}, {high}");
    let clients = [(201, high), (200, high), (101, low), (102, low)];
    assert_persistent(site, &clients);
    let mut open = site.open(WEB, 1000);
    assert_eq!(spread(&open), "web1=500 web2=500");
    site.synced("laptop", &open);

    site.cut_power("pi");
    site.runs_on("laptop");
    // Round robin must not find the right servers by chance.
    open.sort_by(|a, b| a.server.cmp(&b.server));
    assert_alive(&open);
    assert_persistent(site, &clients);
    open.extend(site.open(WEB, 20));

    // The connections are idle, so the kernel alone would not send them to the returning node.
    site.boot("pi");
    site.runs_on("pi");
    assert_alive(&open);
    assert_persistent(site, &clients);
    site.table_is("laptop", "");
}

/// The standby's kernel never changes the server of a persistence entry.
fn a_client_that_moved_keeps_its_new_server(site: &Cluster) {
    let ask = || site.request(Some("192.168.0.100:0"), PERSISTENT);
    site.all_up("pi");
    let old = ask();
    let address_of = |server: &str| server.replace("web", "192.168.0.3") + ":8080";
    let standby_has = |server: &str| {
        let is_entry =
            |line: &str| line.contains("192.168.0.0:0") && line.contains(&address_of(server));
        eventually(server, true, || site.ipvsadm("laptop", "-Lnc").lines().any(is_entry));
    };
    standby_has(&old);
    let address = address_of(&old);
    site.command("pi", &format!("balance drain {address} --no-wait"));
    let new = ask();
    assert_ne!(new, old);
    site.command("pi", &format!("balance enable {address}"));
    standby_has(&new);
    site.move_to("laptop");
    assert_eq!(ask(), new);
    site.command("laptop", "failback");
    site.runs_on("pi");
}

fn mh_keeps_connections_without_sync(site: &Cluster) {
    let group = MANUAL_GROUP.replace("manual", "auto");
    let service = web_service("scheduler_flags = [\"mh-port\"]").replace("\"rr\"", "\"mh\"");
    site.reload(&format!("{group}{service}[ipvs]\nsync = false"));
    for node in NODES {
        eventually("the sync daemons", "", || site.ipvsadm(node, "-L --daemon"));
        site.states_are(node, &["up", "up"]);
    }
    let open = site.open(WEB, 60);
    assert!(open.iter().any(|it| it.server != open[0].server), "{}", spread(&open));
    site.cut_power("pi");
    site.runs_on("laptop");
    assert_alive(&open);
}
