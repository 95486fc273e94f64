//! Tests of the problems in a report.
use super::*;
use crate::guards::ReferenceReport;
use crate::report::GroupReport;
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

#[test]
fn rows_have_codes_and_fill_the_list_of_texts() {
    let mut report = alone();
    let before = problems(&report);
    complete(&mut report, vec![ProblemKind::StateDir.about("history", "the disk is full".into())]);
    assert_eq!(report.problems, [before, vec!["the disk is full.".into()]].concat());
    let rows = report.problem_rows.as_ref().expect("rows");
    let state =
        |code: &str| rows.iter().find(|it| it.code == code).map(|it| (it.state, &*it.subject));
    assert_eq!(state("node-silent"), Some((ProblemState::Bad, "beta")));
    assert_eq!(state("packet-loss"), Some((ProblemState::Unknown, "")), "it has just started");
    assert_eq!(state("standby"), None);
    assert_eq!(problems(&report), report.problems);
}

#[test]
fn a_node_that_runs_is_not_called_dead() {
    let alfa = alone();
    let mut beta = Report { node: "beta".into(), ..alone() };
    beta.nodes.iter_mut().for_each(|node| (node.me, node.state) = (!node.me, "dead".into()));
    let all = of_cluster(&[&alfa, &beta]);
    let of = |kind| Vec::from_iter(all.iter().filter(|it| it.problem.kind == kind));
    assert!(matches!(of(ProblemKind::NodeSilent)[..], [it] if it.problem.subject == "beta"));
    assert!(matches!(of(ProblemKind::Witness)[..], [it] if it.shared), "{all:?}");
    assert!(all.iter().any(|it| it.problem.message.is(ids::problem_node_unheard)), "{all:?}");
}

#[test]
fn a_pulled_cable_and_a_full_disk_are_one_problem_each() {
    use ProblemKind::{LinkBroken, LinkDown, NoStandby, StateDir, Unable};
    let report = |node: &str, problems: Vec<NodeProblem>| {
        let mut report = Report { node: node.into(), ..alone() };
        let rows = problems.into_iter().map(|it| ProblemRow::of(it, &mut report.messages));
        report.problem_rows = Some(rows.collect());
        report
    };
    let broken = |link| LinkBroken.about(&format!("alfa beta/{link}"), "it is down".into());
    let mut alfa = report("alfa", vec![NoStandby.about("web", "none".into()), broken("eth1")]);
    alfa.links[1].up = true;
    let why = msg!(unable_no_carrier, interface = "eth1");
    let beta = vec![
        Unable.about("web", msg!(problem_group_unable, group = "web", why)),
        LinkDown.about("", msg!(link_down_here, link = "eth1 broadcast", why = "no carrier")),
        broken("eth0"),
        StateDir.about("history", "the disk is full".into()),
        StateDir.about("trials", "the disk is full".into()),
    ];
    let beta = report("beta", beta);
    let all = of_cluster(&[&alfa, &beta]);
    let left = Vec::from_iter(all.iter().map(|it| (it.problem.kind, &*it.problem.subject)));
    assert_eq!(left, [(Unable, "web"), (LinkBroken, "alfa beta/eth0"), (StateDir, "history")]);
}

#[test]
fn a_failed_drill_is_one_problem() {
    use ProblemKind::{DrillFailed, GroupFailed, NoStandby};
    let all = [
        ("alfa", NoStandby, "web"),
        ("alfa", NoStandby, "mail"),
        ("alfa", DrillFailed, "web/beta"),
        ("alfa", GroupFailed, "web"),
        ("beta", GroupFailed, "web"),
    ];
    let left = |is_pair| {
        let all = all.map(|(by, kind, subject)| ClusterProblem {
            by,
            shared: false,
            problem: kind.about(subject, "text".into()),
        });
        let left = super::merge::only_causes(all.into(), is_pair).into_iter();
        Vec::from_iter(left.map(|it| (it.by, it.problem.kind)))
    };
    let expected = [("alfa", NoStandby), ("alfa", DrillFailed), ("alfa", GroupFailed)];
    assert_eq!((left(true), left(false).len()), (expected.into(), 4));
}

#[test]
fn the_generated_problem_codes_are_current() {
    let mut kinds = Vec::from_iter(ProblemKind::ALL.iter().map(|kind| kind.policy()));
    kinds.sort_by_key(|policy| policy.code);
    assert!(kinds.windows(2).all(|two| two[0].code != two[1].code), "a code is used twice");
    let mut text =
        "| code | severity | notified | meaning | fix |\n|---|---|---|---|---|\n".to_owned();
    for ProblemPolicy { code, severity, notice, meaning, fix, .. } in kinds {
        let notice = match notice {
            ProblemNotice::After(0) => "at once".to_owned(),
            ProblemNotice::After(seconds) => format!("after {seconds} s"),
            ProblemNotice::ByEvents => "by its cause".to_owned(),
            ProblemNotice::Never => "no".to_owned(),
        };
        text += &format!("| `{code}` | {} | {notice} | {meaning} | {fix} |\n", severity.word());
    }
    latido_testing::assert_generated(
        "docs/troubleshooting.md",
        "src/base/api/problems/kinds.rs",
        &text,
    );
}

#[test]
fn a_peers_own_problems_are_listed_once_and_only_while_it_is_heard() {
    let full = ProblemKind::StateDir.about("", "the disk is full".into());
    let mut beta = Report { node: "beta".into(), ..Report::default() };
    complete(&mut beta, vec![full.clone(), ProblemKind::NodeSilent.about("", "stale".into())]);
    let mut alfa = alone();
    alfa.nodes[1].problem_rows = relay("beta", Some(&beta)).problems;
    let about = |report: &Report, words: &str| {
        let all = with_relayed(report).into_iter().map(|it| String::from(it.message));
        Vec::from_iter(all.filter(|it| it.contains(words)))
    };
    assert_eq!(about(&alfa, "disk"), [""; 0], "beta is dead");
    alfa.nodes[1].state = "alive".into();
    assert_eq!(about(&alfa, "disk"), ["beta reports: the disk is full."]);
    assert_eq!(about(&alfa, "stale"), [""; 0], "alfa judges that itself");
    complete(&mut alfa, vec![full]);
    assert_eq!(about(&alfa, "disk"), ["the disk is full."]);
}
