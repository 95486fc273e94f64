//! The board's relays: they cut the power of a hung node, at the request of the lease holder.
use super::scene::Cluster;
use crate::world::{GROUP, NODES};
use std::time::{Duration, Instant};

/// How long the board waits after booting, and after a cut, before it fences the other node.
const HOLD: Duration = Duration::from_secs(30);

/// The relays of `laptop` and `pi`, in alphabetical order.
const AT_REST: [bool; 2] = [false, false];

#[test]
fn a_hung_node_is_fenced_before_its_service_starts_elsewhere() {
    let site = Cluster::fencing();
    for node in NODES {
        site.wait_status(node, "the relay is tested", |status| {
            let peer = status["nodes"].as_array()?.iter().find(|one| one["me"] == false)?;
            (peer["fence"]["devices"][0]["test"] == "passed").then_some(())
        });
        site.wait_status(node, "two nodes never own the service", |status| {
            (status["quorum"]["safe"] == true).then_some(())
        });
    }
    site.wait_uptime(HOLD);
    assert_eq!(site.relays(), AT_REST);

    let from = site.calls().len();
    let hangs = site.node("pi").freeze();
    let cut = site.wait("the relay of pi", || (site.relays() == [false, true]).then(Instant::now));
    assert_eq!(
        site.calls_with_action("laptop", "start", from),
        [""; 0],
        "its service may still run on pi"
    );
    // Simulate the relay's effect.
    site.cut_power("pi");
    let taken = site.taken_by("laptop");
    site.wait("the service", || {
        (site.calls_with_action("laptop", "start", from) == ["db"]).then_some(())
    });
    println!("cut {:?} after it hung, taken over {:?} after the cut", cut - hangs, taken - cut);
    assert!(taken - cut >= Duration::from_millis(900), "what is stored in pi must be used up");
    site.wait("the power to come back", || (site.relays() == AT_REST).then_some(()));
    site.boot("pi");
    site.settled(GROUP, "laptop");
    site.assert_single_owner();

    // `laptop` hangs right afterwards: its service waits until the node may be fenced.
    site.node("laptop").freeze();
    let again = site
        .wait_long("the relay of laptop", || (site.relays() == [true, false]).then(Instant::now));
    assert!(again - cut >= HOLD, "never both within the hold: {:?}", again - cut);
    site.cut_power("laptop");
    site.taken_by("pi");
    site.assert_single_owner();
}

#[test]
fn the_board_fences_only_for_the_owner_and_restores_power_on_reset() {
    let site = Cluster::fencing();
    site.wait_uptime(HOLD);
    // A request from a node without a lease is refused.
    let (code, said) = site.latido("laptop", &["fence", "pi", "--yes-really"]);
    assert!(code == 1 && said.contains("from a node whose lease it voted for"), "{said}");
    assert_eq!((site.relays(), site.holders()), (AT_REST, vec!["pi".to_owned()]));
    site.latido_ok("pi", &["fence", "laptop", "--yes-really"]);
    site.wait("the relay of laptop", || (site.relays() == [true, false]).then_some(()));
    site.qmp("system_reset");
    assert_eq!(site.relays(), AT_REST);
    site.assert_holder_stays(Some("pi"), site.bound);
    assert_eq!(site.relays(), AT_REST);
}
