//! Tests of the guards of `assume-dead`.
use crate::config::Rule;
use crate::groups::context::group_context;
use crate::io::Doubt;
use crate::test_parts::{GROUP, PEER, TestParts};

#[test]
fn an_answering_address_delays_the_takeover_by_one_window() {
    let mut it = TestParts::new(Rule::AssumeDead);
    it.guard.watch_probes(&group_context!(it), true);
    it.advance(20);
    it.guard.note_answer(GROUP, it.now);
    it.advance(24);
    assert_eq!(it.guard.doubt(&it.cx(), GROUP, PEER), Some(Doubt::Answers));
    it.advance(1);
    assert_eq!(it.guard.doubt(&it.cx(), GROUP, PEER), None);
}

#[test]
fn a_heartbeat_wire_delays_the_takeover_only_for_a_while() {
    let mut it = TestParts::new(Rule::AssumeDead);
    it.guard.watch_probes(&group_context!(it), true);
    it.advance(299);
    it.peers.note_wire_beat(PEER, it.now);
    assert_eq!(it.guard.doubt(&it.cx(), GROUP, PEER), Some(Doubt::Beats));
    it.advance(1);
    assert_eq!(it.guard.doubt(&it.cx(), GROUP, PEER), None);
}
