//! Tests of a group's health.
use crate::config::Rule;
use crate::groups::context::group_context;
use crate::id::Term;
use crate::io::health::{HealthReason, HealthState, LocalHealth};
use crate::io::observations::Observation;
use crate::test_parts::{GROUP, ME, PEER, TestParts};
use crate::time::Duration;

#[test]
fn an_outage_dates_from_the_first_bad_answer() {
    let mut it = TestParts::new(Rule::AssumeDead);
    it.groups.add_claim(GROUP, Term { count: 1, node: ME }, it.now, &mut it.fx);
    it.groups.set_running(GROUP, &mut it.fx);
    it.health.set_local_health(GROUP, LocalHealth::default(), &mut it.fx);
    assert!(it.health.watch_health(&group_context!(it), &it.guard, &mut it.fx).contains(GROUP));
    let fault = Some(HealthReason::Check(0));
    let failed = LocalHealth { fault, since: it.now, restart_failed: false };
    it.advance(40);
    it.health.set_local_health(GROUP, failed, &mut it.fx);
    assert!(it.health.watch_health(&group_context!(it), &it.guard, &mut it.fx).is_empty());
    let health = it.health.group_health(&it.cx(), GROUP);
    assert_eq!((health.state, health.reason), (HealthState::Failing, fault));
    assert_eq!(health.lasts, Duration::from_millis(40));
}

#[test]
fn an_observation_of_the_owner_ends_with_its_term() {
    let mut it = TestParts::new(Rule::AssumeDead);
    it.health.observe(&group_context!(it), GROUP, Observation::FailsFromOutside, true, &mut it.fx);
    it.health.watch_observations(&group_context!(it), &it.guard, &mut it.fx);
    assert_eq!(it.health.observed_fault(&it.cx(), GROUP, PEER), Some(HealthReason::Outside));
    it.groups.set_term(GROUP, Term { count: 2, node: PEER }, &mut it.fx);
    it.health.watch_observations(&group_context!(it), &it.guard, &mut it.fx);
    assert_eq!(it.health.observed_fault(&it.cx(), GROUP, PEER), None);
}
