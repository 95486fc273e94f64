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
fn a_relapse_before_the_all_clear_is_the_same_incident() {
    let mut pair = Pair::new(&notify());
    for _ in 0..2 {
        pair.check_fails(0.0);
        pair.advance(20.1);
        pair.served("laptop");
        pair.advance(2.0);
    }
    pair.advance(600.0);
    assert_eq!(pair.titles()[1..], [format!("web is back on laptop after 40 s (cause: {CAUSE})")]);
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
    pair.groups[0] = web("attic", Serving);
    let record = Record::new("health", "notice", "served");
    pair.health(Record { cause: Some("serving".into()), ..record });
    pair.advance(600.0);
    assert_eq!(pair.titles()[1..], ["web is served by attic"]);
}

#[test]
fn a_peers_all_clear_does_not_cover_a_later_outage() {
    let (channel, mut ledger) = (channel(notify()), IncidentLog::default());
    let record = Record::new("health", "warning", "not served");
    let record = Record { group: Some("web".into()), cause: Some("check".into()), ..record };
    ledger.take_health(&record, 103.0, &[]);
    let events = vec![crate::notify::outage::OUTAGE.to_owned()];
    let all_clear = crate::notify::incident::Notified { events, over: true, at: 102.0 };
    ledger.merge_notified(&channel.id, "group:web", 101.0, &all_clear);
    assert!(ledger.incidents[0].notified.is_empty());

    // An all-clear does not cancel a later notification either.
    let sent = |over, at| crate::notify::incident::Notified { over, at, ..all_clear.clone() };
    ledger.merge_notified(&channel.id, "group:web", 103.0, &sent(false, 110.0));
    ledger.merge_notified(&channel.id, "group:web", 103.0, &sent(true, 105.0));
    assert!(!ledger.incidents[0].notified[&channel.id].over);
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
    pair.health(Record { cause: Some("serving".into()), lost_ms: Some(13_000.0), ..record });
    pair.advance(60.0);
    let titles = pair.titles();
    assert!(matches!(titles[..], [title] if title.contains("an outage of 13 s")), "{titles:?}");
}

#[test]
fn an_owner_that_returns_during_the_takeover_reports_no_blackout() {
    use latido_api::history::{Outage, Span};
    for (cause, corrected) in [("boot", "power"), ("node-dead", "node-dead")] {
        let (group, peer) = (Some("web".into()), Some("laptop".into()));
        let record = Record::new("health", "warning", "unavailable");
        let mut ledger = IncidentLog::default();
        ledger.take_health(
            &Record { group, peer, cause: Some(cause.into()), ..record },
            900.0,
            &[],
        );
        // Its own history shows only that it was off.
        let span = Span { from: 0.0, to: 901.0 };
        let own = Outage { span, lasts: true, planned: false, cause: "power".into() };
        ledger.date_blackouts("laptop", (901.0, 0.0), |_| vec![own.clone()]);
        assert_eq!(ledger.incidents[0].outage.as_ref().map(|it| &*it.cause), Some(corrected));
    }
}
