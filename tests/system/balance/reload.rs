//! The kernel's table across reloads, external changes and a stop.
use super::client::assert_alive;
use super::site::{Cluster, MANUAL_GROUP, WEB, eventually, lan_servers, throughout, web_service};
use crate::world::{NODES, ms, uml};

const BOTH: [&str; 2] = ["192.168.0.31=1", "192.168.0.32=1"];
/// Another program's service, on the group's own address.
const FOREIGN: &str = "-A -t 192.168.0.20:9000 -s lc
-a -t 192.168.0.20:9000 -r 192.168.0.31:9000 -g -w 5";

#[test]
fn the_table_follows_the_configuration() {
    uml::inside(&[], || {
        scenes!(
            Cluster::new(lan_servers())
                .without_takeovers()
                .with_direct_routing(&format!("{MANUAL_GROUP}{}", web_service(""))),
            [
                outside_changes_are_repaired,
                another_program_adds_a_service,
                a_bad_reload_changes_nothing,
                a_drain_ends_when_no_node_has_its_server,
                a_removed_server_drains_under_load,
                a_removed_server_that_had_failed_is_gone,
                the_fallback_stays_through_a_reload,
                a_slow_restart_of_the_engine_keeps_the_connections,
                a_corrected_check_brings_the_servers_back,
                added_persistence_reaches_the_kernel,
                a_stop_leaves_only_the_other_programs_service,
            ]
        );
    });
}

fn without_web2(service: &str) -> String {
    service.replace(", \"192.168.0.32\"", "")
}

fn outside_changes_are_repaired(site: &Cluster) {
    site.all_up("pi");
    let state = || (site.table("pi"), site.ipvsadm("pi", "-L --daemon"));
    let before = state();
    assert!(before.1.contains("master") && before.1.contains("backup"), "{before:?}");
    let edits = format!(
        "ipvsadm -E -t {WEB} -s lc -p 5; ipvsadm -e -t {WEB} -r 192.168.0.31 -m -w 9
         ipvsadm -d -t {WEB} -r 192.168.0.32; ipvsadm -a -t {WEB} -r 192.168.0.39
         ipvsadm --stop-daemon master"
    );
    for change in ["ipvsadm -C", &edits] {
        site.sh("pi", change);
        eventually(change, before.clone(), state);
        assert_eq!(site.requests(WEB, 4), "web1=2 web2=2");
    }
}

fn another_program_adds_a_service(site: &Cluster) {
    for node in NODES {
        site.sh(node, &format!("echo '{FOREIGN}' | ipvsadm -R"));
    }
}

fn a_bad_reload_changes_nothing(site: &Cluster) {
    let (before, open) = (site.table("pi"), site.open(WEB, 4));
    let service = without_web2(&web_service("method = \"tunel\""));
    site.configure("pi", &format!("{MANUAL_GROUP}{service}"));
    let (code, text) = site.latido("pi", &["reload"]);
    assert!(code == 1 && text.contains("latido.toml:") && text.contains("tunnel"), "{text}");
    let idle = without_web2(&web_service(""))
        .replace("\"192.168.0.31\"", "{ address = '192.168.0.31', weight = 0 }");
    site.configure("pi", &format!("{MANUAL_GROUP}{idle}"));
    let (code, text) = site.latido("pi", &["reload"]);
    assert!(code == 1 && text.contains("weight 0"), "{text}");
    // This file is valid, but the reload is rolled back because a resource cannot start.
    site.write(
        "pi",
        "init.d/broken",
        "#!/bin/sh\ncase $1 in start) exit 1;; status) exit 3;; esac",
    );
    let group = MANUAL_GROUP.replace("}]", "}, { script = \"{dir}/init.d/broken\" }]");
    site.configure("pi", &format!("{group}{}", without_web2(&web_service(""))));
    let (code, text) = site.latido("pi", &["reload"]);
    assert!(code == 1 && text.contains("broken") && !text.contains("latido.toml:"), "{text}");
    throughout(ms(1500), before, || site.table("pi"));
    assert_alive(&open);
}

fn a_drain_ends_when_no_node_has_its_server(site: &Cluster) {
    let reload = |node, service: &str| {
        site.configure(node, &format!("{MANUAL_GROUP}{service}"));
        site.command(node, "reload");
    };
    let (both, one) = (web_service(""), without_web2(&web_service("")));
    site.command("pi", "balance drain 192.168.0.32 --no-wait");
    site.states_are("laptop", &["up", "drained"]);
    reload("laptop", &one);
    throughout(ms(1500), ["192.168.0.31=1", "192.168.0.32=0"], || site.weights("pi"));
    reload("pi", &one);
    site.problem_is("pi", "laptop has other virtual services or servers", false);
    site.weights_are("pi", &BOTH[..1]);
    NODES.into_iter().for_each(|node| reload(node, &both));
    site.weights_are("pi", &BOTH);
}

fn a_removed_server_drains_under_load(site: &Cluster) {
    let open = site.open(WEB, 4);
    let answers = site.under_load(WEB, || {
        site.reload_director(&without_web2(&web_service("")));
        site.states_are("pi", &["up", "removed"]);
        throughout(ms(1500), ["192.168.0.31=1", "192.168.0.32=0"], || site.weights("pi"));
        assert_alive(&open);
        drop(open);
        site.weights_are("pi", &BOTH[..1]);
    });
    assert_eq!(answers, ["web1", "web2"]);
    site.problem_is("pi", "laptop has other virtual services or servers", true);
}

fn a_removed_server_that_had_failed_is_gone(site: &Cluster) {
    let service = web_service("quiescent = true");
    site.reload_director(&service);
    site.weights_are("pi", &BOTH);
    let open = site.open(WEB, 4);
    site.set_healthy("web2", false);
    site.weights_are("pi", &["192.168.0.31=1", "192.168.0.32=0"]);
    assert_alive(&open);
    site.reload_director(&without_web2(&service));
    site.weights_are("pi", &BOTH[..1]);
    site.set_healthy("web2", true);
}

fn the_fallback_stays_through_a_reload(site: &Cluster) {
    site.start_nginx("pi");
    let service = web_service("fallback = \"127.0.0.1\"").replace("/health", "/wrong");
    // The timeout also delays the move to the peer, whose check still passes.
    let service = service.replace("10s", "60s");
    site.configure("pi", &format!("{MANUAL_GROUP}{service}"));
    let (code, text) = site.latido("pi", &["reload"]);
    assert!(code == 1 && text.contains("192.168.0.31/wrong") && text.contains("404"), "{text}");
    assert_eq!(site.requests(WEB, 2), "web1=2");
    site.command("pi", "reload --force");
    site.weights_are("pi", &["127.0.0.1=1"]);
    let open = site.open(WEB, 2);
    let answers = site.under_load(WEB, || {
        site.reload_director(&service.replace("\"rr\"", "\"wrr\""));
        throughout(ms(1500), ["127.0.0.1=1"], || site.weights("pi"));
    });
    assert_eq!(answers, ["pi"]);
    assert_alive(&open);
    assert_eq!(site.group("pi")["health"]["state"], "failing");
}

/// Only the peer's checks pass at this point, which must not move the group immediately.
fn a_slow_restart_of_the_engine_keeps_the_connections(site: &Cluster) {
    let open = site.open(WEB, 4);

    let has_address = || site.scene.holders([192, 168, 0, 20].into()).contains(&"pi".to_owned());
    site.without_engine("pi", || eventually("pi has the address", false, has_address));
    site.runs_on("pi");
    throughout(ms(1000), ["127.0.0.1=1"], || site.weights("pi"));
    // A local server would answer even if IPVS had lost the connections.
    site.synced("pi", &open);
    assert_alive(&open);
}

fn a_corrected_check_brings_the_servers_back(site: &Cluster) {
    site.reload_director(&web_service("fallback = \"127.0.0.1\""));
    site.weights_are("pi", &BOTH);
    assert_eq!(site.requests(WEB, 4), "web1=2 web2=2");
}

fn added_persistence_reaches_the_kernel(site: &Cluster) {
    let open = site.open(WEB, 4);
    site.reload_director(&web_service("persistence = \"10m\"\nnetmask = \"255.255.255.0\""));
    let rule = format!("-A -t {WEB} -s rr -p 600 -M 255.255.255.0");
    eventually("the service", rule, || site.table("pi").remove(0));
    let answers = site.requests(WEB, 4);
    assert!(["web1=4", "web2=4"].contains(&&*answers), "{answers}");
    assert_alive(&open);
}

fn a_stop_leaves_only_the_other_programs_service(site: &Cluster) {
    let open = site.open(WEB, 4);
    for node in NODES {
        site.runs_on(node);
        assert_alive(&open);
        site.command(node, "stop");
        eventually("the daemon runs", false, || site.node(node).daemon().is_some());
        assert_eq!(site.table(node).join("\n"), FOREIGN, "{node}");
        assert_eq!(site.ipvsadm(node, "-L --daemon"), "", "{node}");
    }
}
