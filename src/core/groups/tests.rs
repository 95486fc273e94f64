//! Tests of the transitions of a group.
use crate::config::Rule;
use crate::context::base_context;
use crate::groups::JobKind;
use crate::id::Term;
use crate::io::StopReason;
use crate::test_parts::{GROUP, ME, TestParts};

#[test]
fn every_transition_is_sent_and_all_but_a_stop_are_saved() {
    let mut it = TestParts::new(Rule::AssumeDead);
    it.groups.add_claim(GROUP, Term { count: 1, node: ME }, it.now, &mut it.fx);
    assert_eq!(it.take_effects(), (true, true));
    it.groups.begin_job(&base_context!(it), GROUP, JobKind::Start, &mut it.fx);
    assert_eq!(it.take_effects(), (true, true));
    it.groups.begin_job(&base_context!(it), GROUP, JobKind::Stop(StopReason::ByHand), &mut it.fx);
    assert_eq!(it.take_effects(), (false, true));
    assert!(it.groups.set_stopped(GROUP, it.now, &mut it.fx));
    assert_eq!(it.take_effects(), (true, true));
}

#[test]
fn a_reset_is_output_once_each_time_it_becomes_due() {
    let mut it = TestParts::new(Rule::Majority);
    for (is_due, output) in [(true, Some(GROUP)), (true, None), (false, None), (true, Some(GROUP))]
    {
        it.groups.watch_reset(GROUP, is_due, &mut it.fx);
        assert_eq!(it.groups.poll_reset(&base_context!(it)), output);
    }
}
