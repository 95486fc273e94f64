//! Tests of the problems in a report.
use super::*;
use crate::guards::ReferenceReport;
use crate::report::LinkReport;
use latido_messages::{Language, ids};

/// The report of `alfa`, which has no contact with `beta` or the witness and runs no group.
fn alone() -> Report {
    let node = |name: &str, state: &str| NodeReport {
        name: name.into(),
        me: name == "alfa",
        state: state.into(),
        ..NodeReport::default()
    };
    let group = GroupReport {
        name: "web".into(),
        prefer: vec!["beta".into(), "alfa".into()],
        able: true,
        ..GroupReport::default()
    };
    let link = |name: &str, up| LinkReport { name: name.into(), up, ..LinkReport::default() };
    Report {
        node: "alfa".into(),
        ready: true,
        nodes: vec![node("alfa", "alive"), node("beta", "dead")],
        witnesses: vec![node("pico", "dead")],
        links: vec![link("eth0", true), link("eth1", false)],
        references: vec![ReferenceReport { reached: Some(false), ..ReferenceReport::default() }],
        groups: vec![group],
        ..Report::default()
    }
}

#[test]
fn a_node_that_is_cut_off_says_so_once_and_nothing_of_the_others() {
    let mut report = alone();
    let all = problem_messages(&report);
    assert!(all.iter().any(|one| one.is(ids::problem_node_dead)), "{all:?}");
    assert!(all.iter().any(|one| one.is(ids::problem_group_no_candidate)), "{all:?}");
    report.cut_off = true;
    for (up, sign) in
        [(true, "reaches 0 of 1 reference hosts; eth1: no carrier"), (false, "no link")]
    {
        report.links[0].up = up;
        let all = problem_messages(&report);
        let [one] = &all[..] else { panic!("{all:?}") };
        assert!(one.starts_with("alfa is isolated: ") && one.contains(sign), "{one}");
        assert!(one.render(Language::Spanish).starts_with("alfa está aislado: "));
    }
}

#[test]
fn a_node_that_is_cut_off_says_how_to_take_over_all_the_same() {
    let mut report = Report { cut_off: true, ..alone() };
    report.groups[0].held_back = Some("a reason".into());
    let all = problem_messages(&report);
    assert!(all.len() == 2 && all[1].contains("latido confirm-dead beta"), "{all:?}");
}

#[test]
fn a_node_that_is_cut_off_still_reports_its_own_failures() {
    let mut report = Report { cut_off: true, ..alone() };
    report.groups[0].may_still_run_on = vec!["beta".into()];
    report.groups[0].failed_here = true;
    let all = problem_messages(&report);
    assert!(all.len() == 2 && all[1].is(ids::problem_group_failed), "{all:?}");
}
