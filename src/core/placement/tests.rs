//! Tests of the handicaps and of planned moves.
use crate::config::Rule;
use crate::id::Term;
use crate::io::StopReason;
use crate::test_parts::{GROUP, ME, PEER, TestParts};

#[test]
fn a_bad_condition_moves_the_group_only_to_a_living_peer() {
    let mut it = TestParts::new(Rule::AssumeDead);
    it.groups.add_claim(GROUP, Term { count: 1, node: ME }, it.now, &mut it.fx);
    it.groups.set_running(GROUP, &mut it.fx);
    it.placement.set_conditions(GROUP, false, &mut it.fx);
    it.placement.watch_placement(&placement_context!(it), GROUP, &mut it.fx);
    assert_eq!(it.placement.due_move(&it.cx(), GROUP), None);
    it.hear_peer(|_| {});
    it.placement.watch_placement(&placement_context!(it), GROUP, &mut it.fx);
    let (next, reason) = it.placement.due_move(&it.cx(), GROUP).unwrap();
    assert_eq!((next.to, reason), (PEER, StopReason::Unsuited));
}

#[test]
fn a_failed_start_pauses_the_next_one() {
    let mut it = TestParts::new(Rule::AssumeDead);
    it.placement.note_failed_start(&placement_context!(it), GROUP, &mut it.fx);
    assert_eq!(it.take_effects(), (true, true));
    assert_eq!(it.placement.place_in_line(&it.cx(), GROUP), None);
    it.advance(5_000);
    assert_eq!(it.placement.place_in_line(&it.cx(), GROUP), Some(0));
}
