//! Tests of the rules about copies.
use crate::config::Rule;
use crate::groups::context::group_context;
use crate::io::replica::{Integrity, Replica};
use crate::io::{Output, StopReason};
use crate::replicas::comparison::PlacementFacts;
use crate::replicas::switchover::FilesVerdict;
use crate::test_parts::{GROUP, ME, PEER, TestParts};

#[test]
fn a_partial_copy_is_barred_while_a_whole_one_may_exist() {
    let mut it = TestParts::new(Rule::AssumeDead);
    let partial = Replica { integrity: Integrity::Partial, ..Replica::default() };
    for replicated in [false, true] {
        it.replicas.set_replica(
            &group_context!(it),
            GROUP,
            Replica { replicated, ..partial },
            &mut it.fx,
        );
        it.replicas.watch_copies(&group_context!(it), GROUP, PlacementFacts::default(), &mut it.fx);
        assert_eq!(it.replicas.is_barred(GROUP, ME), replicated);
    }
}

#[test]
fn a_switchover_needs_a_complete_copy() {
    let mut it = TestParts::new(Rule::AssumeDead);
    it.replicas.set_replica(&group_context!(it), GROUP, Replica::default(), &mut it.fx);
    let verdict = |it: &mut TestParts| {
        it.replicas.files_allow(
            &group_context!(it),
            GROUP,
            PEER,
            StopReason::HandOver,
            true,
            &mut it.fx,
        )
    };
    for (all, expected) in [(false, FilesVerdict::Refused), (true, FilesVerdict::Allowed)] {
        assert_eq!(verdict(&mut it), FilesVerdict::NotYet);
        let Some(Output::Copy { job, .. }) = it.replicas.poll_copy() else { panic!("no copy") };
        it.replicas.copied(GROUP, job, all, &mut it.fx);
        assert_eq!(verdict(&mut it), expected);
        it.advance(5_000);
    }
}
