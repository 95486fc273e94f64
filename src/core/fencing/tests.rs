//! Tests of fence requests and proofs.
use crate::config::Rule;
use crate::context::base_context;
use crate::fencing::GoodbyeState;
use crate::id::Incarnation;
use crate::io::{Event, Fenced, Output, Proof};
use crate::test_parts::{PEER, TestParts};
use crate::wire::freshness::Freshness;

#[test]
fn a_node_that_was_never_seen_is_not_fenced() {
    let mut it = TestParts::new(Rule::Fencing);
    it.fences.want_fence(&base_context!(it), PEER, None, None, &mut it.fx);
    assert_eq!(it.fences.poll_fence(&base_context!(it)), None);
    assert_eq!(it.take_events(), [Event::FenceUnseen(PEER)]);
}

#[test]
fn a_proof_is_saved_and_ends_with_another_incarnation() {
    let mut it = TestParts::new(Rule::Fencing);
    it.fences.fence_by_hand(PEER, Some(Incarnation(9)), &mut it.fx).unwrap();
    let Some(Output::Fence { request, .. }) = it.fences.poll_fence(&base_context!(it)) else {
        panic!("no request")
    };
    assert!(
        it.fences
            .fenced(&base_context!(it), PEER, request, Fenced::Confirmed, &mut it.fx)
            .is_some()
    );
    assert_eq!(it.fences.proof(PEER), Some(Proof::Fence));
    assert!(it.take_effects().0);
    let header = it.hear_peer(|_| {}).header;
    it.fences.check_proof(
        &base_context!(it),
        &header,
        Freshness::Unproven,
        None,
        GoodbyeState::NotPeer,
        &mut it.fx,
    );
    assert_eq!(it.fences.proof(PEER), None);
    assert!(it.take_effects().0);
}

#[test]
fn crossing_goodbyes_prove_nothing() {
    let mut it = TestParts::new(Rule::Fencing);
    let header = it.hear_peer(|_| {}).header;
    for (goodbyes, proof) in
        [(GoodbyeState::Both, None), (GoodbyeState::OnlyPeer, Some(Proof::Goodbye))]
    {
        it.fences.check_proof(
            &base_context!(it),
            &header,
            Freshness::Fresh(false),
            None,
            goodbyes,
            &mut it.fx,
        );
        assert_eq!(it.fences.proof(PEER), proof);
    }
}
