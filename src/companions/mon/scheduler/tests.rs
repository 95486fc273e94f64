//! Tests of several schedulers in virtual time, with takeovers and restarts in every order.
use super::RunResult;
use crate::now::MonTime;
use crate::virtual_time::SimSite;
use crate::{Trap, downtime};
use latido_api::history::Span;
use latido_config::monitor::MonPlan;
use latido_config::plan_of;
use latido_messages::msg;
use proptest::collection::vec;
use proptest::prelude::*;

const START: u64 = 1_800_000_000;

/// One service that is checked every ten seconds, with one alert per outage.
fn plan(more: &str) -> MonPlan {
    let text = format!(
        "[[watch]]\nname = \"w\"\nmonitor = \"m\"\ninterval = \"10s\"\n{more}\n\
         [[watch.period]]\nalert = \"a\"\nupalert = \"u\"\nnumalerts = 1\n"
    );
    plan_of(&text).expect("valid")
}

fn advance(site: &mut SimSite, seconds: u64, fails: bool) {
    (0..seconds).for_each(|_| site.second(&|_, _, _, _| (fails.into(), "w\n".to_owned())));
}

fn lines(site: &SimSite) -> String {
    site.sent.iter().map(|sent| sent.line.as_str()).collect()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 64, failure_persistence: None, ..ProptestConfig::default()
    })]

    /// The faults always leave one node alive that has had time to receive the others' state.
    #[test]
    fn each_outage_has_one_alert_and_one_upalert_despite_node_faults(
        on in prop::sample::select(vec!["", "on = \"standby\"", "on = \"all\""]),
        phases in vec(vec((0..5_u8, 0..3_usize, 2..15_u64), 0..5), 2..8),
    ) {
        let mut site = SimSite::new(&plan(on), 3, START);
        advance(&mut site, 20, false);
        for (phase, faults) in phases.iter().enumerate() {
            let fails = phase % 2 == 0;
            for &(fault, node, seconds) in faults {
                let alive = site.schedulers.iter().flatten().count();
                match fault {
                    0 if alive > 1 => site.kill(node),
                    1 if alive > 1 || site.schedulers[node].is_none() => site.start(node),
                    2 => site.owner = Some(node),
                    3 => site.owner = None,
                    _ => site.alerts_hang = !site.alerts_hang,
                }
                advance(&mut site, seconds, fails);
            }
            site.alerts_hang = false;
            advance(&mut site, 40, fails);
            prop_assert_eq!(lines(&site), &"au".repeat(4)[..=phase]);
        }
    }
}

/// `latido monitor test` waits for a result that is not older than the command.
#[test]
fn a_result_is_not_dated_before_its_check_began() {
    let mut site = SimSite::new(&plan(""), 1, START);
    advance(&mut site, 20, false);
    let began = MonTime::at(site.now.wall + 10, site.now.monotonic + 10);
    let scheduler = site.schedulers[0].as_mut().expect("it is on");
    let check = scheduler.tick(&began).pop().expect("a check is due");
    let ended = MonTime::at(began.wall, began.monotonic + 1);
    scheduler.handle_result(&check, &RunResult::of(0, String::new()), &ended);
    assert_eq!(scheduler.record(0).last_check, began.wall);
}

#[test]
fn after_a_power_cut_of_all_nodes_the_outage_goes_on_and_is_counted() {
    let mut site = SimSite::new(&plan(""), 2, START);
    advance(&mut site, 100, false);
    advance(&mut site, 100, true);
    (0..2).for_each(|node| site.kill(node));
    site.start(1);
    advance(&mut site, 100, true);
    advance(&mut site, 700, false);
    assert_eq!(lines(&site), "au");
    let ledger = &site.schedulers[1].as_ref().expect("it is on").ledger;
    let counted = downtime::count(ledger, Span { from: 0.0, to: site.time() as f64 });
    let down = counted[0].1.down(false);
    assert!((190.0..=210.0).contains(&down) && counted[0].0 == "w/w", "{counted:?}");
}

#[test]
fn the_time_without_checks_is_unknown() {
    use super::commands::DisableTarget::{Scheduler, Watch};
    let mut site = SimSite::new(&plan(""), 1, START);
    let mut unknown = Vec::new();
    for (target, text) in
        [(Watch("w"), Some("")), (Scheduler, Some("")), (Watch("w"), None), (Scheduler, None)]
    {
        advance(&mut site, 100, false);
        site.schedulers[0].as_mut().expect("it is on").disable(target, text, &site.now);
        advance(&mut site, 100, false);
        let ledger = &site.schedulers[0].as_ref().expect("it is on").ledger;
        let counted = downtime::count(ledger, Span { from: 0.0, to: site.time() as f64 });
        unknown.push(counted[0].1.unknown_seconds());
    }
    assert_eq!(unknown, [100.0, 300.0, 500.0, 600.0]);
}

#[test]
fn unchanged_results_cause_no_disk_writes() {
    for fails in [false, true] {
        let mut site = SimSite::new(&plan("on = \"all\""), 2, START);
        advance(&mut site, 60, fails);
        let before = site.disks.clone();
        advance(&mut site, 3600, fails);
        assert_eq!(site.disks, before);
    }
}

#[test]
fn a_dependency_cycle_does_not_suppress_the_alert() {
    let mut site = SimSite::new(&plan("depend = \"SELF:w && nobody:knows\""), 1, START);
    advance(&mut site, 30, true);
    assert_eq!(lines(&site), "a");
}

#[test]
fn removing_a_service_ends_its_outage() {
    let mut site = SimSite::new(&plan(""), 1, START);
    advance(&mut site, 100, true);
    site.schedulers[0].as_mut().expect("it is on").set_plan(MonPlan::default(), false, &site.now);
    advance(&mut site, 1000, true);
    let ledger = &site.schedulers[0].as_ref().expect("it is on").ledger;
    let counted = downtime::count(ledger, Span { from: 0.0, to: site.time() as f64 });
    assert!((90.0..=130.0).contains(&counted[0].1.down(false)), "{counted:?}");
}

#[test]
fn a_node_watches_by_itself_when_the_owners_watcher_is_not_reached() {
    let mut site = SimSite::new(&plan(""), 2, START);
    site.is_cut = true;
    advance(&mut site, 45, true);
    assert_eq!(site.sent.iter().map(|sent| sent.node).collect::<Vec<_>>(), [0, 1]);
    let report = site.schedulers[1].as_mut().expect("it is on").report(&site.now);
    assert!(report.problems[0].contains("TCP port 7696"), "{report:?}");
}

#[test]
fn a_power_cut_causes_no_false_trap_timeout() {
    let text = "[[watch]]\nname = 'w'\ntraptimeout = '10m'";
    let mut site = SimSite::new(&plan_of(text).expect("valid"), 1, START);
    for minute in 0..60 {
        advance(&mut site, 120, false);
        site.trap(0, &Trap { watch: "w".into(), service: "w".into(), ..Trap::default() });
        advance(&mut site, 1, false);
        if minute % 7 == 6 {
            site.start(0);
        }
    }
    assert_eq!(lines(&site), "");
}

#[test]
fn editing_a_period_repeats_no_alert_and_loses_no_upalert() {
    let mut site = SimSite::new(&plan(""), 1, START);
    advance(&mut site, 30, true);
    let changed = plan_of(&(plan("").tables() + "when = 'hr {0-23}'")).expect("valid");
    site.schedulers[0].as_mut().expect("it is on").set_plan(changed, false, &site.now);
    advance(&mut site, 30, true);
    advance(&mut site, 30, false);
    assert_eq!(lines(&site), "au");
}

#[test]
fn a_flood_of_one_services_alerts_is_bounded_and_leaves_room_for_the_others() {
    let flood = "[[watch]]\nname = 'f'\ntraptimeout = '1d'\n[[watch.period]]\nalert = 'f'";
    let mut site = SimSite::new(&plan_of(&(plan("").tables() + flood)).expect("valid"), 1, START);
    advance(&mut site, 5, false);
    site.alerts_hang = true;
    let (watch, service, detail) = ("f".into(), "f".into(), "x".repeat(60_000));
    let trap = Trap { watch, service, status: 1, detail, ..Trap::default() };
    (0..2000).for_each(|_| assert!(site.trap(0, &trap)));
    advance(&mut site, 20, true);
    assert!(site.disks[0].len() < 1 << 20);
    site.alerts_hang = false;
    advance(&mut site, 1, true);
    assert!(lines(&site).contains('a'));
}

#[test]
fn a_returning_nodes_old_failure_raises_no_alert() {
    let mut site = SimSite::new(&plan("on = \"all\""), 2, START);
    advance(&mut site, 30, true);
    site.kill(1);
    advance(&mut site, 30, false);
    for _ in 0..10 {
        // Start the node at each one-second offset between two checks, and kill it before it runs a
        // check.
        site.start(1);
        advance(&mut site, 2, false);
        site.kill(1);
        advance(&mut site, 9, false);
    }
    assert_eq!(lines(&site), "au");
}

#[test]
fn the_startup_alert_is_sent_once_if_a_node_learns_the_owner_late() {
    let plan = plan_of(&(plan("").tables() + "startupalert = 's'")).expect("valid");
    for (owner, unaware) in (0..9).map(|pair| (pair / 3, pair % 3)) {
        for seconds in 0..8 {
            let mut site = SimSite::new(&plan, 3, START);
            (site.owner, site.unaware) = (Some(owner), Some(unaware));
            advance(&mut site, seconds, false);
            site.unaware = None;
            advance(&mut site, 20, false);
            assert_eq!(lines(&site), "s", "{owner} owns, {unaware} hears it after {seconds} s");
        }
    }
}

#[test]
fn a_dead_nodes_alert_is_sent_once_if_a_node_learns_the_owner_late() {
    let mut site = SimSite::new(&plan(""), 3, START);
    site.alerts_hang = true;
    advance(&mut site, 20, true);
    site.kill(0);
    (site.owner, site.unaware, site.alerts_hang) = (Some(2), Some(1), false);
    advance(&mut site, 20, true);
    assert_eq!(lines(&site), "a");
}

#[test]
fn services_are_watched_without_a_group_owner() {
    let mut site = SimSite::new(&plan(""), 2, START);
    site.owner = None;
    advance(&mut site, 10, true);
    assert_eq!(lines(&site), "a");
}

#[test]
fn each_node_knows_the_last_response_times() {
    let mut site = SimSite::new(&plan(""), 2, START);
    advance(&mut site, 400, false);
    advance(&mut site, 20, true);
    for scheduler in site.schedulers.iter().flatten() {
        let times = &scheduler.overview(&site.now).watches[0].services[0].times_us;
        assert_eq!(*times, [vec![Some(2000); 28], vec![None; 2]].concat());
    }
}

#[test]
fn a_certificate_that_expires_soon_is_a_problem_and_one_event() {
    let mut site = SimSite::new(&plan(""), 2, START);
    // Run for 30 seconds, and return the event count and the reported problems.
    let observe = |site: &mut SimSite, days: i64| {
        site.certificate = Some(START.cast_signed() + days * 86_400);
        let (mut events, mut problems) = (0, Vec::new());
        for _ in 0..30 {
            advance(site, 1, false);
            for scheduler in site.schedulers.iter_mut().flatten() {
                while let Some((name, _)) = scheduler.certificate_to_note(&site.now) {
                    scheduler.certificate_noted(&name, &site.now);
                    events += 1;
                }
                problems = scheduler.report(&site.now).problems;
            }
        }
        (events, problems.concat())
    };
    let soon = "the certificate of service w/w expires on 2027-01-28: renew it".to_owned();
    assert_eq!(observe(&mut site, 15), (0, String::new()));
    assert_eq!(observe(&mut site, 13), (1, soon.clone()));
    site.kill(0);
    site.owner = Some(1);
    assert_eq!(observe(&mut site, 13), (0, soon.clone()));
    assert!(observe(&mut site, -1).1.contains("expired on 2027-01-14"));
    assert_eq!(observe(&mut site, 90), (0, String::new()));
    assert_eq!(observe(&mut site, 13), (1, soon));
}

#[test]
fn a_report_fits_into_a_request_whatever_is_wrong() {
    let mut site = SimSite::new(&plan(""), 1, START);
    let scheduler = site.schedulers[0].as_mut().expect("it is on");
    for number in 0..100 {
        let text =
            msg!(watch_not_asked, name = "w/w", why = format!("{number}{}", "\"€".repeat(999)));
        scheduler
            .problems
            .insert(number.to_string(), (text.one_line(super::PROBLEM_MAX), u64::MAX));
    }
    let json = serde_json::to_vec(&scheduler.report(&site.now)).expect("plain data");
    assert!(json.len() < latido_api::protocol::REQUEST_MAX - 500, "{}", json.len());
}
