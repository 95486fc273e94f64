//! Tests of votes and leases.
use crate::config::Rule;
use crate::groups::context::group_context;
use crate::id::Term;
use crate::io::Phase;
use crate::test_parts::{GROUP, ME, PEER, TestParts};
use crate::time::Duration;
use crate::wire::{ClaimPart, GrantPart};

#[test]
fn a_group_is_given_up_one_stop_budget_before_its_lease_expires() {
    let mut it = TestParts::new(Rule::Majority);
    it.advance(1000);
    let sequence = it.now.micros();
    it.groups.add_claim(GROUP, Term { count: 1, node: ME }, it.now, &mut it.fx);
    it.groups.number_claims(sequence);
    it.quorum.vote_for_self(&group_context!(it), GROUP, &mut it.fx);
    assert!(!it.quorum.keeps(&it.cx(), GROUP), "one vote of three");
    let grant = GrantPart::Heard { node: ME, behind: 0 };
    let frame = it.hear_peer(|body| body.grants.push(grant).unwrap());
    it.quorum.count_votes(&group_context!(it), &frame.header);
    let end = it.now + it.config.counted(GROUP);
    assert_eq!(it.quorum.lease_until(&it.cx(), GROUP), Some(end));
    it.now = end - Duration::from_millis(11);
    assert!(it.quorum.keeps(&it.cx(), GROUP));
    it.advance(1);
    assert!(!it.quorum.keeps(&it.cx(), GROUP));
}

#[test]
fn a_voter_without_a_memory_waits_for_one_lease() {
    let mut it = TestParts::new(Rule::Majority);
    assert!(!it.quorum.own_vote_is_free(&it.cx(), GROUP));
    it.now = it.now + it.config.lease(GROUP);
    assert!(it.quorum.own_vote_is_free(&it.cx(), GROUP));
}

#[test]
fn a_vote_is_sent_only_after_it_is_saved() {
    let mut it = TestParts::new(Rule::Fencing);
    it.hear_peer(|_| {});
    let claim = ClaimPart { behind: 0, lease: 100_000 };
    let grant = it.quorum.prepare_grant(&group_context!(it), GROUP, PEER, claim).unwrap();
    it.quorum.give_vote(&group_context!(it), GROUP, grant, Phase::Stopped, &mut it.fx);
    assert_eq!(it.take_effects(), (true, true));
    assert_eq!(it.quorum.grant_part(&it.cx(), GROUP, &[]), GrantPart::None);
    assert!(it.quorum.mark_saved());
    assert_ne!(it.quorum.grant_part(&it.cx(), GROUP, &[]), GrantPart::None);
    it.quorum.give_vote(&group_context!(it), GROUP, grant, Phase::Stopped, &mut it.fx);
    assert_eq!(it.take_effects(), (false, false), "a renewal");
}
