//! Tests of outage notifications.
use super::*;

const CAUSE: &str = "nginx fails its check on laptop: 403 Forbidden";

fn levels(pair: &Pair) -> Vec<Importance> {
    pair.companions
        .iter()
        .flat_map(|companion| &companion.sent)
        .map(|(_, it)| it.importance)
        .collect()
}

#[test]
fn an_outage_is_one_message_when_it_begins_and_one_when_it_ends() {
    let mut pair = Pair::new(&notify());
    pair.check_fails(10.0);
    pair.advance(19.9);
    pair.served("pi");
    pair.advance(600.0);
    let back = format!("web is back on pi after 30 s (cause: {CAUSE})");
    assert_eq!(pair.titles(), [format!("web is down: {CAUSE}"), back]);
    assert_eq!(levels(&pair), [Importance::Urgent, Importance::Warning], "laptop is not fixed");
    assert!(pair.companions[0].sent[1].1.text.contains("latido resource clear web"));
}

#[test]
fn a_short_outage_is_one_message() {
    let mut pair = Pair::new(&notify());
    pair.check_fails(0.0);
    pair.advance(1.9);
    pair.served("laptop");
    pair.advance(600.0);
    let title = format!("web had an outage of 2.00 s and is back on laptop (cause: {CAUSE})");
    assert_eq!((pair.titles(), levels(&pair)), (vec![&*title], vec![Importance::Info]));
}

#[test]
fn a_switchover_is_an_incident_only_if_it_takes_long() {
    for (takes, messages) in [(8.0, 0), (30.0, 2)] {
        let mut pair = Pair::new(&notify());
        pair.outage(web("pi", Starting), ("hand-over", msg!(health_switchover)), 0.0);
        pair.advance(takes);
        pair.served("pi");
        pair.advance(600.0);
        assert_eq!(pair.titles().len(), messages, "{:?}", pair.titles());
    }
}

#[test]
fn the_advice_names_the_target_of_a_slow_switchover() {
    let mut pair = Pair::new(&notify());
    pair.outage(web("laptop", Starting), ("hand-over", msg!(health_switchover)), 0.0);
    pair.advance(1.0);
    pair.groups[0].owner = Some("pi".into());
    pair.advance(30.0);
    let text = &pair.companions[0].sent[0].1.text;
    assert!(text.contains("`latido status` on pi says what to do"), "{text}");
}

#[test]
fn the_advice_for_an_address_conflict_is_about_the_other_machine() {
    let mut pair = Pair::new(&notify());
    pair.outage(web("laptop", Failing), ("address-conflict", Message::default()), 0.0);
    pair.advance(30.0);
    let text = &pair.companions[0].sent[0].1.text;
    assert!(text.contains("Give the other machine another address"), "{text}");
}

#[test]
fn a_new_channel_does_not_turn_earlier_switchovers_into_outages() {
    let mut pair = Pair::new(&notify());
    pair.outage(web("pi", Starting), ("hand-over", msg!(health_switchover)), 0.0);
    pair.advance(2.0);
    pair.served("pi");
    pair.advance(60.0);
    for TestCompanion { notifier, .. } in &mut pair.companions {
        let channels = [notifier.channels[0].id.clone(), "new".to_owned()];
        notifier.ledger.set_channels(&channels);
    }
    pair.advance(60.0);
    assert!(pair.titles().is_empty(), "{:?}", pair.titles());
}

#[test]
fn a_relapse_is_the_same_outage_only_if_it_comes_at_once() {
    for (pause, messages) in [(0.4, 2), (20.0, 4)] {
        let mut pair = Pair::new(&notify());
        for _ in 0..2 {
            pair.check_fails(0.0);
            pair.advance(20.1);
            pair.served("laptop");
            pair.advance(pause);
        }
        pair.advance(600.0);
        let back = format!("web is back on laptop after {} s (cause: {CAUSE})", 80 / messages);
        assert_eq!((pair.titles().len(), pair.titles().last()), (messages, Some(&&*back)));
    }
}

#[test]
fn two_owners_are_notified_again_when_the_term_is_the_same_after_a_reboot() {
    let mut pair = Pair::new(&notify());
    for round in 1..=2 {
        let (group, term) = (Some("web".into()), Some(RecordTerm { count: 2, node: "pi".into() }));
        let record = Record { group, term, ..Record::new("split-brain", "error", "two") };
        (0..2).for_each(|node| pair.note(node, record.clone()));
        pair.advance(30.0);
        assert_eq!(pair.titles().len(), round);
    }
}

#[test]
fn a_node_that_stays_off_is_notified_and_one_that_is_cut_off_blames_nobody() {
    for (cut_off, event, title) in [
        (false, "node-left", "laptop is still off, and cannot take over"),
        (true, "node-dead", "pi is isolated: no peer is reachable"),
    ] {
        let nodes = serde_json::json!([{ "name": "pi", "me": true }, { "name": "laptop" }]);
        let report = serde_json::json!({ "node": "pi", "nodes": nodes, "cut_off": cut_off });
        let report = serde_json::from_value(report).expect("a report");
        let (channel, mut ledger) = (channel(notify()), IncidentLog::default());
        let record = Record { peer: Some("laptop".into()), ..Record::new(event, "error", event) };
        ledger.take(&record, (0.0, 0.0), "pi", &[]);
        let mut due = |now| {
            ledger.reconcile(&crate::notify::snapshot::StatusView(&report), now);
            let mut snapshot = ServingSnapshot { now, ..ServingSnapshot::default() };
            snapshot.update(&report);
            let parts = next_notification(&ledger, &channel, &snapshot).parts;
            write(&parts, &channel, &snapshot, MessageOrigin { cluster: "home", node: "pi" })
        };
        assert_eq!(due(100.0).title.is_empty(), !cut_off, "it may be rebooting");
        let message = due(200.0);
        assert_eq!(message.title, title);
        assert!(!message.text.contains("dead"), "{}", message.text);
    }
}

#[test]
fn an_outage_that_was_only_presumed_is_taken_back() {
    let mut pair = Pair::new(&notify());
    pair.check_fails(0.0);
    pair.advance(20.0);
    pair.groups[0] = web("laptop", Serving);
    let record = Record::new("health", "notice", "served");
    pair.health(Record { cause: Some("serving".into()), ..record });
    pair.advance(600.0);
    assert_eq!(pair.titles()[1..], ["web is served by laptop"]);
}

#[test]
fn reports_without_names_are_matched_by_their_times() {
    let mut pair = Pair::new(&notify());
    pair.companions[1].on = false;
    pair.check_fails(0.0);
    pair.advance(1.0);
    let (ledger, now) = (&mut pair.companions[0].notifier.ledger, pair.now);
    let mut hear = |age: f64, ago: f64, over: bool| {
        let said = serde_json::json!([{
            "subject": "group:web", "age": age, "ago": ago, "points": ["outage"], "over": over
        }]);
        let report = serde_json::json!([{ "way": "phone", "said": said }]);
        ledger.merge_peer_reports(
            &serde_json::from_value::<Vec<_>>(report).expect("reports"),
            0.0,
            now,
        )
    };
    assert!(!hear(3.0, 1.5, true), "an all-clear does not cover a later outage");
    assert!(hear(1.2, 0.1, false));
    assert!(!hear(1.2, 0.5, true), "nor does it cancel a later notification");
}

#[test]
fn two_interruptions_during_a_partition_get_one_all_clear() {
    let mut pair = Pair::new(&notify());
    let unplugged = |pair: &mut Pair, node: &str| {
        pair.outage(web(node, Failing), ("unreachable", msg!(health_unreachable, node)), 0.0);
    };
    pair.companions.iter_mut().for_each(|companion| companion.heard = false);
    unplugged(&mut pair, "laptop");
    pair.now += 0.004;
    pair.served("pi");
    pair.now += 0.06;
    unplugged(&mut pair, "pi");
    pair.advance(14.0);
    assert!(
        pair.companions[0].sent[0].1.text.contains("Check the cable of pi"),
        "{:?}",
        pair.companions[0].sent
    );
    pair.companions.iter_mut().for_each(|companion| companion.heard = true);
    pair.served("pi");
    pair.advance(600.0);
    let down = "web is down: no network connection on pi";
    let back = "web is back on pi after 14 s (cause: no network connection on laptop)";
    assert_eq!(pair.titles(), [down, down, back]);
}

#[test]
fn a_group_that_is_removed_while_it_is_down_gets_a_last_message() {
    let mut pair = Pair::new(&notify());
    pair.check_fails(0.0);
    pair.advance(60.0);
    let without_groups = latido_api::report::Report::default();
    for companion in &mut pair.companions {
        let state = &mut companion.notifier;
        state.ledger.reconcile(&crate::notify::snapshot::StatusView(&without_groups), pair.now);
    }
    pair.groups.clear();
    pair.advance(60.0);
    assert_eq!(pair.titles()[1..], ["web is no longer configured"]);
}

#[test]
fn an_outage_that_was_noticed_late_has_its_whole_length() {
    let mut pair = Pair::new(&notify());
    pair.check_fails(0.0);
    pair.now += 1.0;
    pair.groups[0] = web("pi", Serving);
    let record = Record::new("health", "notice", "served");
    pair.period.0 += 1;
    pair.health(Record { cause: Some("serving".into()), lost_ms: Some(13_000.0), ..record });
    pair.advance(60.0);
    let titles = pair.titles();
    assert!(matches!(titles[..], [title] if title.contains("an outage of 13 s")), "{titles:?}");
}
