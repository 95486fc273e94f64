//! The adoption of a Heartbeat pair with a serial cable.
use super::site::{ADOPT, OldSite};
use crate::world::safety::Overlap;

#[test]
fn a_group_that_was_moved_by_hand_stays_and_its_service_keeps_running() {
    let site = OldSite::heartbeat(0);
    let [laptop, pi] = &site.nodes;
    site.until_in_charge("heartbeat", 0);
    // Heartbeat ignores the request for some time after its start.
    laptop.until("a move", || {
        laptop.does("/usr/share/heartbeat/hb_standby; sleep 2");
        site.service(1).ends_with("running\n")
    });
    site.until_in_charge("heartbeat", 1);
    pi.does("mv /run/app.pid /run/hidden");
    laptop.fails(ADOPT, "would be started again");
    pi.does("mv /run/hidden /run/app.pid");
    let said = site.adopt(1);
    assert!(said.contains("until `latido failback`"), "{said}");
    pi.does("test ! -e /etc/latido/latido.toml; latido status --json | grep '\"pinned\": *true'");
    pi.until_all_is_well();
    laptop.does("latido failback");
    site.until_in_charge("latido", 0);
    assert!(site.service(0).ends_with("running\n") && site.service(1).ends_with("stopped\n"));
    site.undo(0);
}

/// haresources names no interface. If the owner doubts its network even for a moment, a busy
/// machine restarts the service. The flight record shows that moment on an idle one too.
#[test]
fn the_owner_can_serve_from_its_first_moment() {
    let site = OldSite::heartbeat(0);
    let [laptop, pi] = &site.nodes;
    site.until_in_charge("heartbeat", 0);
    site.adopt(0);
    laptop.until_all_is_well();
    laptop.does("latido switchover");
    site.lan.safety.set(Overlap::Silent);
    pi.does("systemctl kill --signal=STOP latido");
    laptop.until("a record of the takeover", || laptop.run("latido explain 1").code == Some(0));
    let record = laptop.does("latido explain 1 --all");
    assert!(record.contains("found running here and kept"), "{record}");
    assert!(!record.contains("cannot be served from here"), "{record}");
}
