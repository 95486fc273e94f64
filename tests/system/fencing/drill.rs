//! Tests of `latido drill --yes-really power`, which tries the fence device on the other node.
use super::scene::Cluster;
use crate::world::GROUP;

#[test]
fn the_drill_cuts_the_other_nodes_power_and_waits_for_its_return() {
    let pair = Cluster::running();
    let args = ["drill", "--json", "--yes-really", "power"];
    let text = pair.latido_ok("laptop", &args);
    // The node's group was moved away before the power cut, and back afterwards.
    assert_eq!(pair.strip_commands(), ["off pi", "on pi"], "{text}");
    assert!(text.contains("pi was switched off"), "{text}");
    pair.settled(GROUP, "pi");
}
