//! Nodes whose clocks differ.
use super::scene::{Cluster, Setup};
use crate::world::{PROGRAM, ms};

/// The nodes' `CLOCK_BOOTTIME` differs by ten days.
#[test]
fn nodes_booted_days_apart_work_together() {
    let mut pair = Cluster::powered(Setup::default());
    // A time namespace (time_namespaces(7)) shifts that clock.
    let command =
        ["unshare", "--time", "--fork", "--kill-child", "--boottime", "864000", PROGRAM, "run"];
    pair.spawn_daemon("laptop", &command);
    pair.start("pi");
    pair.settled("pi");
    let uptime = |node: &str| {
        let events = pair.status(node)["events"].as_array().cloned().unwrap_or_default();
        events.last().and_then(|event| event["boottime_s"].as_f64()).expect("an event")
    };
    let apart = uptime("laptop") - uptime("pi");
    assert!(apart > 863_000.0, "the clocks are {apart} s apart: no time namespace here?");
    // `start` has started the service only on `pi`.
    pair.serve_on("laptop");
    pair.start_client();
    pair.baseline().assert_unchanged_for(ms(2000));
    pair.cut_power("pi");
    pair.wait_sole_owner("laptop");
    pair.answered_by("laptop");
    // Move the group back manually.
    pair.boot("pi");
    pair.settled("laptop");
    pair.latido_ok("pi", &["takeover"]);
    pair.settled("pi");
    pair.answered_by("pi");
}
