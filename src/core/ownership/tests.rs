//! Tests of claims and orders.
use crate::config::Rule;
use crate::context::base_context;
use crate::groups::context::group_context;
use crate::id::Term;
use crate::io::{Phase, Refusal};
use crate::test_parts::{GROUP, ME, PEER, TestParts};

#[test]
fn a_start_needs_a_proof_and_a_saved_vote_under_fencing() {
    let mut it = TestParts::new(Rule::Fencing);
    it.ownership().decide(GROUP);
    assert!(it.groups.get(GROUP).claim().is_none());
    let off = it.fences.prove_by_hand(&base_context!(it), PEER, None, &mut it.fx);
    it.quorum.void_votes(&group_context!(it), off, &mut it.fx);
    it.ownership().decide(GROUP);
    assert_eq!(it.groups.get(GROUP).phase(), Phase::Stopped);
    it.quorum.mark_saved();
    it.ownership().decide(GROUP);
    assert_eq!(it.groups.get(GROUP).phase(), Phase::Starting);
}

#[test]
fn a_refused_standby_changes_nothing() {
    let mut it = TestParts::new(Rule::AssumeDead);
    it.groups.add_claim(GROUP, Term { count: 1, node: ME }, it.now, &mut it.fx);
    it.take_effects();
    assert_eq!(it.ownership().order_standby(), Err(Refusal::NobodyToTake(GROUP)));
    assert!(!it.local.is_standby());
    assert_eq!(it.take_effects(), (false, false));
}
