//! Tests of the peers' presence.
use crate::config::Rule;
use crate::test_parts::{PEER, TestParts};

#[test]
fn a_silent_peer_is_late_and_then_gone() {
    let mut it = TestParts::new(Rule::AssumeDead);
    it.hear_peer(|_| {});
    assert!(it.cx().peers.is_prompt(PEER));
    it.advance(30);
    assert!(!it.cx().peers.is_prompt(PEER) && it.cx().peers.is_alive(PEER));
    it.advance(70);
    assert!(!it.cx().peers.is_present(PEER) && it.cx().peers.counts_as_gone(PEER));
}

#[test]
fn silence_is_not_enough_under_fencing() {
    let mut it = TestParts::new(Rule::Fencing);
    it.hear_peer(|_| {});
    it.advance(100);
    assert!(it.cx().peers.is_unresponsive(PEER) && !it.cx().peers.counts_as_gone(PEER));
}

#[test]
fn a_deaf_peer_is_present_but_not_alive() {
    let mut it = TestParts::new(Rule::AssumeDead);
    let sequence = it.hear_peer(|_| {}).header.sequence;
    it.advance(150);
    it.hear_peer(|body| (body.heard[0].sequence, body.heard[0].age) = (sequence, 150_000));
    assert!(it.cx().peers.is_present(PEER) && !it.cx().peers.is_alive(PEER));
    assert!(!it.cx().peers.counts_as_gone(PEER));
}
