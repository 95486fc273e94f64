//! Tests that open the peer's addresses as a release has stored them.
use super::*;
use latido_testing::dir_with;

const SAMPLE: &[u8] = include_bytes!("../../../../../tests/stored/network-1/0.4.0/peer-shop-alfa");

#[test]
fn stored_addresses_of_the_peer_are_known() {
    let dir = dir_with(&[("peer", SAMPLE)]);
    let notes = ReferenceNotes::read(Some(dir.path("peer")));
    assert_eq!(notes.addresses(), [IpAddr::from([192, 168, 50, 12])]);
}
