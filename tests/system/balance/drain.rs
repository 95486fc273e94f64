//! Scenes of `latido balance drain` and `enable`.
use super::client::assert_alive;
use super::site::{Cluster, WEB, throughout};
use crate::world::ms;

pub(super) fn mistakes_are_refused(site: &Cluster) {
    site.all_up("pi");
    let (code, text) = site.latido("pi", &["balance", "drain", "192.168.0.39"]);
    assert!(code == 1 && text.contains("192.168.0.39"), "{code}: {text}");
    // The standby accepts the command too.
    site.command("laptop", "balance drain 192.168.0.32:80 --no-wait");
    site.weights_are("pi", &["192.168.0.31=1", "192.168.0.32=0"]);
    let (code, text) = site.latido("pi", &["balance", "drain", "192.168.0.31"]);
    assert!(code == 1 && text.contains("--force"), "{code}: {text}");
    site.command("pi", "balance drain 192.168.0.31 --force --no-wait");
    site.problem_is("pi", "use `latido balance enable`", true);
    site.command("pi", "balance enable 192.168.0.31");
    site.command("pi", "balance enable 192.168.0.32:80");
    site.weights_are("pi", &["192.168.0.31=1", "192.168.0.32=1"]);
}

pub(super) fn a_drain_survives_a_takeover_and_reports_the_last_connection(site: &Cluster) {
    let mut open = site.open(WEB, 6);
    open.retain(|it| it.server == "web1");
    site.synced("laptop", &open);
    site.command("pi", "balance drain 192.168.0.31 --no-wait");
    site.cut_power("pi");
    site.runs_on("laptop");
    assert_eq!(site.weights("laptop"), ["192.168.0.31=0", "192.168.0.32=1"]);
    assert_eq!(site.requests(WEB, 6), "web2=6");

    // The new director must count connections of which it has not seen a packet yet.
    let (code, text) = site.latido("laptop", &["balance", "drain", "192.168.0.31", "--timeout=1s"]);
    assert!(code == 1 && text.contains("still open: 3"), "{code}: {text}");
    assert_alive(&open);
    std::thread::scope(|scope| {
        let drain = scope.spawn(|| site.command("laptop", "balance drain 192.168.0.31"));
        open.truncate(1);
        throughout(ms(2000), false, || drain.is_finished());
        open.clear();
        let text = drain.join().unwrap();
        assert!(text.contains("its last connection has ended"), "{text}");
    });
}

/// Expects `pi` to be off, with a saved drain of 192.168.0.31.
pub(super) fn a_drain_reaches_a_node_that_was_off(site: &Cluster) {
    site.command("laptop", "balance enable 192.168.0.31");
    let text = site.command("laptop", "balance drain 192.168.0.32 --no-wait");
    assert!(text.contains("warning: pi learns") && !text.contains("laptop"), "{text}");
    site.boot("pi");
    site.runs_on("pi");
    assert_eq!(site.requests(WEB, 6), "web1=6");
    site.states_are("pi", &["up", "drained", "up", "drained"]);
    site.command("pi", "balance enable 192.168.0.32");
    assert_eq!(site.requests(WEB, 6), "web1=3 web2=3");
}
