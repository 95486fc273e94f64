//! Tests of the shutdown and of the renewal of the incarnation.
use crate::config::Rule;
use crate::context::base_context;
use crate::io::Output;
use crate::test_parts::TestParts;

#[test]
fn the_exit_follows_the_third_goodbye_once() {
    let mut it = TestParts::new(Rule::AssumeDead);
    it.local.shut_down(&mut it.fx);
    it.local.begin_goodbyes(&mut it.fx);
    for _ in 0..3 {
        assert_eq!(it.local.poll_exit(), None);
        it.local.count_goodbye();
    }
    assert_eq!(it.local.poll_exit(), Some(Output::Exit));
    assert_eq!(it.local.poll_exit(), None);
}

#[test]
fn a_shut_out_node_does_not_renew_in_its_first_ten_seconds() {
    let mut it = TestParts::new(Rule::AssumeDead);
    it.local.watch_renewal(&base_context!(it), true, &mut it.fx);
    it.advance(10_000);
    assert_eq!(it.local.poll_restart(it.now), None);
    it.advance(200);
    assert_eq!(it.local.poll_restart(it.now), Some(Output::Renew));
    assert_eq!(it.local.poll_restart(it.now), None);
}
