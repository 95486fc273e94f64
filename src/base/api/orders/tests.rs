//! Tests of the forecast and of an order's progress, on reports of the node `pi`.
use super::forecast::{explain_refusal, of_stop};
use super::{OrderState, PendingOrder};
use crate::companions::{SyncPeerReport, SyncReport};
use crate::placement::NodeRank;
use crate::report::{GroupReport, NodeReport, Report, TermReport};
use crate::{ControlRequest, Names, Order};
use latido_core::id::GroupId;
use latido_core::io::Refusal;
use latido_messages::{Language, Message};
use std::time::Duration;

/// The group `ftp`, which prefers `debian`. Each owner has a term of its own.
fn report(owner: &str, state: &str, health: &str) -> Report {
    let names = ["debian", "pi"].map(str::to_owned);
    let mut group = GroupReport {
        name: "ftp".into(),
        owner: (!owner.is_empty()).then(|| owner.into()),
        state: state.into(),
        local: if owner == "pi" { state } else { "stopped" }.into(),
        prefer: names.to_vec(),
        ..GroupReport::default()
    };
    group.term.count = u32::from(owner == "debian");
    group.health.state = health.into();
    group.health.ranking =
        names.clone().map(|node| NodeRank { node, ..NodeRank::default() }).into();
    let node = |name: String| NodeReport {
        me: name == "pi",
        name,
        state: "alive".into(),
        ..NodeReport::default()
    };
    Report {
        node: "pi".into(),
        nodes: names.map(node).into(),
        groups: vec![group],
        ..Report::default()
    }
}

fn serving(owner: &str) -> Report {
    report(owner, "running", "serving")
}

fn order(order: Order, before: &Report) -> PendingOrder {
    PendingOrder::new(&ControlRequest::of(order), before)
}

fn at(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

/// The text of a failure, and the orders that undo it.
fn failure(state: OrderState) -> (String, Vec<Order>) {
    let OrderState::Failed(why, undo) = state else { panic!("{state:?}") };
    assert!(why.iter().all(|it| *it != &*it.render(Language::Spanish)), "{why:?}");
    (Message::join(why, "\n").into(), undo.iter().map(|request| request.command).collect())
}

#[test]
fn a_move_waits_for_a_target_that_cannot_vote_yet() {
    for reason in ["starting", "soon"] {
        let mut waiting = serving("pi");
        waiting.groups[0].health.ranking[0].why_not = Some(reason.into());
        let mut failback = order(Order::Failback, &waiting);
        assert_eq!(failback.look(&waiting, at(0)), OrderState::Pending);
        assert_eq!(failback.look(&waiting, at(11)), OrderState::Pending, "{reason}");
        assert_eq!(failure(failback.look(&waiting, at(20))).1, [Order::CallOff]);
    }
}

#[test]
fn a_move_is_done_when_the_group_is_served_and_not_when_it_runs() {
    let mut standby = order(Order::Standby, &serving("pi"));
    for step in [
        serving("pi"),
        report("pi", "stopping", "down"),
        report("", "stopped", "down"),
        report("debian", "starting", "starting"),
        report("debian", "running", "starting"),
    ] {
        assert_eq!(standby.look(&step, at(1)), OrderState::Pending, "{:?}", step.groups);
    }
    assert_eq!(standby.look(&report("debian", "running", "starting"), at(30)), OrderState::Pending);
    let done = OrderState::Done("ftp moved to debian in 31.00 s".into());
    assert_eq!(standby.look(&serving("debian"), at(31)), done);

    let mut takeover = order(Order::Takeover, &serving("debian"));
    assert_eq!(takeover.look(&report("pi", "running", "failing"), at(1)), OrderState::Pending);
    let (why, undo) = failure(takeover.look(&report("pi", "running", "failing"), at(4)));
    assert!(why.contains("runs on pi, but is not served") && undo.is_empty(), "{why}");
}

#[test]
fn what_answered_from_outside_has_to_answer_again() {
    let (mut before, mut after) = (serving("pi"), serving("debian"));
    before.groups[0].health.confirmed_by = vec!["debian".into()];
    after.groups[0].health.checked_by = vec!["pi".into()];
    let mut standby = order(Order::Standby, &before);
    assert_eq!(standby.look(&after, at(1)), OrderState::Pending);
    assert!(failure(standby.clone().look(&after, at(11))).0.contains("firewall on debian"));
    after.groups[0].health.confirmed_by = vec!["pi".into()];
    assert_eq!(
        standby.look(&after, at(3)),
        OrderState::Done("ftp moved to debian in 1.00 s".into())
    );
}

#[test]
fn an_order_that_fails_is_cancelled() {
    let mut back = serving("pi");
    back.groups[0].term.count += 2;
    back.groups[0].health.ranking[0].handicaps = vec!["failed".into()];
    let (why, undo) = failure(order(Order::Standby, &serving("pi")).look(&back, at(1)));
    assert!(why.contains("came back to pi: it has failed on debian"), "{why}");
    assert_eq!(undo, [Order::CallOff, Order::Fit]);

    let mut takeover = order(Order::Takeover, &serving("debian"));
    assert_eq!(takeover.look(&serving("debian"), at(1)), OrderState::Pending);
    let (why, undo) = failure(takeover.look(&serving("debian"), at(4)));
    assert!(why.contains("stays on debian") && undo == [Order::CallOff], "{why}");

    let blocked = report("pi", "blocked", "down");
    assert!(
        failure(order(Order::Standby, &serving("pi")).look(&blocked, at(1))).0.contains("manually")
    );
}

#[test]
fn an_earlier_failure_here_does_not_cancel_a_move_before_the_peer_has_tried() {
    let mut standby = order(Order::Standby, &serving("pi"));
    let unowned = |count, node: &str| {
        let mut now = report("", "stopped", "down");
        now.groups[0].failed_here = true;
        now.groups[0].term = TermReport { count, node: node.into() };
        now
    };
    assert_eq!(standby.look(&unowned(0, "pi"), at(1)), OrderState::Pending);
    assert_eq!(standby.look(&unowned(1, "debian"), at(1)), OrderState::Pending);
    assert!(failure(standby.look(&unowned(2, "pi"), at(1))).0.contains("failed to start here"));
}

#[test]
fn a_move_that_is_under_way_at_its_limit_is_followed_to_its_end() {
    let request = ControlRequest { for_ms: Some(1000), ..ControlRequest::of(Order::Standby) };
    let mut standby = PendingOrder::new(&request, &serving("pi"));
    assert_eq!(
        failure(standby.clone().look(&serving("pi"), at(1))).1,
        [Order::CallOff, Order::Fit]
    );
    let stopping = report("pi", "stopping", "down");
    assert!(matches!(standby.look(&stopping, at(1)), OrderState::Overdue(_)));
    assert_eq!(standby.look(&stopping, at(2)), OrderState::Pending);
    assert_eq!(standby.look(&report("", "stopped", "down"), at(3)), OrderState::Pending);
    assert!(matches!(standby.look(&serving("debian"), at(4)), OrderState::Done(_)));
}

#[test]
fn a_failback_says_why_it_skips_the_preferred_node() {
    let mut before = serving("pi");
    assert_eq!(order(Order::Failback, &before).look(&before, at(0)), OrderState::Pending);
    let rank = &mut before.groups[0].health.ranking[0];
    (rank.handicaps, rank.objection) = (vec!["absent".into()], Some("absent".into()));
    let done = OrderState::Done("ftp runs on pi (debian is unreachable) in 0.00 s".into());
    assert_eq!(order(Order::Failback, &before).look(&before, at(0)), done);
}

#[test]
fn a_refusal_names_the_one_reason() {
    let mut before = serving("pi");
    before.groups[0].health.ranking[0].objection = Some("standby".into());
    let names = Names { groups: vec!["ftp".into()], ..Names::default() };
    let reply = explain_refusal(Refusal::NobodyToTake(GroupId::default()), &before, &names);
    let expected =
        "no other node can take over ftp: debian is in standby; run `latido failback` on that node";
    assert_eq!(reply.refusal(), expected);
}

#[test]
fn a_stop_is_forecast_by_the_ranking_and_the_votes() {
    let forecast =
        |report: &Report| of_stop(report).into_iter().map(String::from).collect::<String>();
    let mut owner = serving("pi");
    assert_eq!(forecast(&owner), "");
    owner.groups[0].health.ranking[0].handicaps = vec!["no-network".into()];
    assert!(forecast(&owner).starts_with("ftp will not be served: debian has no carrier"));
    owner.groups[0].health.ranking[0].handicaps = vec!["not-ready".into()];
    assert!(forecast(&owner).starts_with("ftp may be served late, or not at all: debian"));
    let peers = vec![SyncPeerReport { node: "debian".into(), files: 1, ..Default::default() }];
    owner.syncs = vec![SyncReport { group: "ftp".into(), peers, ..Default::default() }];
    assert!(forecast(&owner).contains("debian is not receiving the files of ftp"));

    let mut idle = serving("debian");
    idle.quorum.rule = "majority".into();
    idle.witnesses =
        vec![NodeReport { name: "nas".into(), state: "alive".into(), ..NodeReport::default() }];
    assert_eq!(forecast(&idle), "");
    idle.witnesses[0].state = "dead".into();
    assert!(
        forecast(&idle).contains("(no contact with nas): there is no quorum, so ftp will stop")
    );
}
