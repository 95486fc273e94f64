//! Single orders: what they print, what `status` says afterwards, and what the clients see.
use super::{Cluster, GROUPS};
use rustix::process::Signal;
use std::time::Instant;

#[test]
fn a_switchover_is_shown_can_be_repeated_and_disarms_no_failover() {
    let shop = Cluster::open();
    shop.run("pi", "switchover", 0, "web moved to laptop, dns moved to laptop");
    shop.run("laptop", "status", 0, "not on pi: the last switchover sent it away from pi");
    shop.run("laptop", "switchover", 0, "web moved to pi");
    shop.run("pi", "switchover web", 0, "web moved to laptop");
    shop.set_server("laptop", "web", false);
    shop.served_by("web", "pi");
    let reason = "a tracked check fails on laptop";
    shop.run("pi", "switchover web", 1, &format!("no other node can take over web: {reason};"));
    shop.run("pi", "events --all", 0, &format!("web: moving from laptop to pi: {reason}"));
    let [option, dir] = shop.state_args("laptop");
    shop.wait("a flight record", || {
        let (code, text) = shop.latido("laptop", &["explain", &option, &dir]);
        (code == 0 && text.contains(&format!("Against laptop: {reason}"))).then_some(())
    });
}

#[test]
fn a_refused_failback_says_how_to_get_the_other_group_back() {
    let shop = Cluster::open();
    shop.run("pi", "switchover", 0, "");
    shop.set_server("pi", "dns", false);
    shop.wait("the check", || {
        shop.handicaps("laptop", "dns", "pi")?.contains("check").then_some(())
    });
    shop.run("laptop", "failback", 1, "`latido failback GROUP`");
    shop.run("laptop", "failback web", 0, "");
    shop.served_by("web", "pi");
    shop.served_by("dns", "laptop");
}

#[test]
fn a_move_to_a_node_that_cannot_serve_fails() {
    let shop = Cluster::open();
    for node in ["laptop", "pi"] {
        shop.set_server(node, "dns", false);
        shop.wait("the check", || {
            shop.handicaps("pi", "dns", node)?.contains("check").then_some(())
        });
    }
    let why = "the tracked check track:dns fails on laptop and pi";
    shop.run("pi", "switchover dns", 1, &format!("dns runs on laptop, but is not served: {why}"));
}

#[test]
fn a_stop_that_costs_the_quorum_warns_and_a_restarted_witness_costs_nothing() {
    let shop = Cluster::open();
    shop.wait("the witness's votes", || {
        let status = shop.latido(super::WITNESS, &["witness", "status", "--json"]).1;
        status.contains(r#""state":"ok""#).then_some(())
    });
    let (code, text) = shop.latido("laptop", &["stop"]);
    assert!(code == 0 && !text.contains("warning"), "{text}");
    let from = (Instant::now(), shop.end_of_log("pi"));
    shop.set_witness(false);
    shop.set_witness(true);
    shop.assert_holder_stays(Some("pi"), crate::world::ms(5_000));
    assert!(!shop.log("pi")[from.1..].contains("stopping here"), "{:?}", from.0.elapsed());

    shop.start("laptop");
    shop.until_ready("laptop");
    shop.set_witness(false);
    shop.logged("laptop", 0, &["witness nas is dead"]);
    let warning = "(no contact with nas): there is no quorum, so web and dns will stop";
    shop.run("laptop", "stop", 0, warning);
    shop.logged("laptop", 0, &["stopping Latido here", warning]);
}

#[test]
fn sighup_is_refused_like_a_reload() {
    let shop = Cluster::open();
    shop.configure(20, "{ process = 'no-such-process', required = true }");
    shop.signal("pi", Signal::HUP);
    shop.logged("pi", 0, &["configuration not changed", "no-such-process: not running"]);
    GROUPS.iter().for_each(|group| shop.served_by(group, "pi"));
    shop.latido("pi", &["reload", "--force"]);
    shop.served_by("dns", "laptop");
}

#[test]
fn maintenance_ends_as_its_advice_says() {
    let shop = Cluster::open();
    shop.run("laptop", "maintenance on --all", 0, "until `latido maintenance off --all`");
    shop.run("laptop", "maintenance off", 0, "still in maintenance: pi");
    shop.set_server("pi", "dns", false);
    shop.wait("the reason", || {
        shop.latido("laptop", &["status"]).1.contains("its owner is in maintenance").then_some(())
    });
    shop.run("laptop", "maintenance off --all", 0, "");
    shop.served_by("dns", "laptop");
}

#[test]
fn a_reinstalled_node_serves_once_its_peer_is_confirmed_dead() {
    let shop = Cluster::open();
    ["pi", "laptop"].iter().for_each(|node| _ = shop.cut_power(node));
    std::fs::remove_dir_all(&shop.state_args("laptop")[1]).unwrap();
    shop.configure(600, "");
    shop.boot("laptop");
    shop.set_server("laptop", "web", true);
    let confirm = || shop.latido("laptop", &["confirm-dead", "pi", "--yes-really"]);
    let (_, text) = shop.wait("the confirmation", || Some(confirm()).filter(|it| it.0 == 0));
    assert!(text.contains("as soon as this node has a majority"), "{text}");
    shop.served_by("web", "laptop");
}
