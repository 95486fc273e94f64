//! Tests of the schedule. Those of key trials are in `cluster/key_tests.rs`.
use crate::config::Rule;
use crate::context::base_context;
use crate::id::LinkSet;
use crate::test_parts::TestParts;

#[test]
fn an_urgent_frame_does_not_shift_the_heartbeats() {
    let mut it = TestParts::new(Rule::AssumeDead);
    let (links, next) = (LinkSet(1), it.now + it.config.interval);
    assert_eq!(it.schedule.take_due_frame(&base_context!(it), links, &mut it.fx), Some(links));
    it.advance(3);
    assert_eq!(it.schedule.take_due_frame(&base_context!(it), links, &mut it.fx), None);
    it.fx.send_now();
    assert_eq!(it.schedule.take_due_frame(&base_context!(it), links, &mut it.fx), Some(links));
    assert_eq!(it.schedule.next_frame_at(it.now, false), next);
}
