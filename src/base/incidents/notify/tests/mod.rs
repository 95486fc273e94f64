//! Tests with two web companions and a simulated clock: which companion sends which notification,
//! and how often.
mod outages;
mod real_servers;

use super::ledger::IncidentLog;
use super::message::{Importance, MessageOrigin, Notification, write};
use super::pending::next_notification;
use super::sender_election::{self, NotifyPeer};
use super::snapshot::{GroupService, ServingSnapshot};
use super::{DeliveryOutcome, Notifier, NotifierTime, NotifyChannel};
use latido_api::health::HealthState::{self, Down, Failing, Serving, Starting};
use latido_api::history::{Record, RecordTerm};
use latido_config::{Notify, NotifyMethod};
use latido_messages::{Message, msg};
use std::time::Duration;

/// Simulated time between polls of a web companion, in seconds.
const STEP: f64 = 0.2;

fn notify() -> Notify {
    Notify {
        way: NotifyMethod::Exec { command: vec!["/bin/true".into()] },
        events: Vec::new(),
        groups: Vec::new(),
        gather: Duration::from_secs(5),
        quiet: None,
        repeat: None,
        over: true,
        language: "en".into(),
    }
}

/// The group `web` with this owner.
fn web(owner: &str, health: HealthState) -> GroupService {
    GroupService { name: "web".into(), owner: Some(owner.into()), health, ..Default::default() }
}

/// The web companions of `pi` and `laptop`, each with its sent notifications and their times.
struct Pair {
    now: f64,
    companions: [TestCompanion; 2],
    number: u64,
    /// The id of the last period of service, and when the present outage began.
    period: (u32, Option<f64>),
    groups: Vec<GroupService>,
}

struct TestCompanion {
    notifier: Notifier,
    /// The companion's machine is powered on.
    on: bool,
    /// Whether this companion can deliver notifications.
    online: bool,
    /// Whether the other companion can reach this one.
    heard: bool,
    /// The records that it has received.
    history: Vec<Record>,
    sent: Vec<(f64, Notification)>,
    /// A notification being sent, and when it completes.
    in_flight: Option<(f64, super::Draft)>,
}

const NAMES: [&str; 2] = ["pi", "laptop"];

fn channel(notify: Notify) -> NotifyChannel {
    NotifyChannel { id: "phone".into(), label: "phone".into(), notify }
}

fn notifier(node: &str, notify: &Notify, ledger: IncidentLog) -> Notifier {
    Notifier::new(("home", node), &NAMES.map(str::to_owned), vec![channel(notify.clone())], ledger)
}

/// The clocks at `now`, which is also the Unix time.
fn time(now: f64) -> NotifierTime {
    NotifierTime { now, unix: Some(now), ..NotifierTime::default() }
}

impl Pair {
    fn new(notify: &Notify) -> Pair {
        let companion = |node| TestCompanion {
            notifier: notifier(node, notify, IncidentLog::default()),
            on: true,
            online: true,
            heard: true,
            history: Vec::new(),
            sent: Vec::new(),
            in_flight: None,
        };
        let (companions, groups) = (NAMES.map(companion), vec![web("laptop", Serving)]);
        let mut pair = Pair { now: 1e9 - 100.0, companions, number: 0, period: (0, None), groups };
        pair.served("laptop");
        pair.now = 1e9;
        pair
    }

    /// Records an event on a node; the peer's web companion receives it if it can.
    fn note(&mut self, node: usize, record: Record) {
        self.number += 1;
        let record = Record {
            node: NAMES[node].into(),
            number: self.number,
            time: self.now,
            period: Some(self.period.0),
            ..record
        };
        let is_heard = self.companions[node].heard;
        for (index, companion) in self.companions.iter_mut().enumerate() {
            if companion.on && (index == node || is_heard) {
                let channel = [companion.notifier.channels[0].id.clone()];
                let state = &mut companion.notifier;
                state.ledger.take(&record, (self.now, self.now), NAMES[index], &channel);
                companion.history.push(record.clone());
            }
        }
    }

    /// `laptop` loses power, and `pi` takes over.
    fn takeover(&mut self, term: u32) {
        self.companions[1].on = false;
        let of = |event: &str| Record {
            group: event.contains("over").then(|| "web".to_owned()),
            peer: Some("laptop".into()),
            term: Some(RecordTerm { count: term, node: "pi".into() }),
            ..Record::new(event, "notice", format!("{event} {term}"))
        };
        self.note(0, of("node-dead"));
        self.note(0, of("takeover"));
        let dead = msg!(health_owner_dead, node = "laptop");
        self.outage(web("pi", Starting), ("node-dead", dead), 1.3);
        self.advance(0.9);
        self.served("pi");
    }

    /// Every running node records an outage that began `ago` seconds ago.
    fn outage(&mut self, now: GroupService, (cause, why): (&str, Message), ago: f64) {
        let (reason, planned) = (cause.to_owned(), latido_api::health::is_planned(cause));
        let text = msg!(health_event_outage, group = "web", why);
        self.groups[0] = GroupService { reason, why, planned, ..now };
        let record = Record::saying("health", "warning", &text);
        self.period.1.get_or_insert(self.now - ago);
        self.health(Record { cause: Some(cause.into()), took_ms: Some(ago * 1e3), ..record });
    }

    fn served(&mut self, owner: &str) {
        self.groups[0] = web(owner, Serving);
        let record = Record::new("health", "notice", "served");
        let lost_ms = self.period.1.take().map(|since| (self.now - since) * 1e3);
        self.period.0 += 1;
        self.health(Record { cause: Some("serving".into()), lost_ms, ..record });
    }

    fn health(&mut self, record: Record) {
        let record =
            Record { group: Some("web".into()), peer: self.groups[0].owner.clone(), ..record };
        for node in 0..2 {
            if self.companions[node].on {
                self.note(node, record.clone());
            }
        }
    }

    /// `nginx` has been failing its check on `laptop` for `ago` seconds.
    fn check_fails(&mut self, ago: f64) {
        let why = msg!(health_check, resource = "nginx", node = "laptop");
        self.outage(web("laptop", Failing), ("check", why), ago);
        let why = msg!(resource_check_failed, question = "http://web/", answer = "403 Forbidden");
        let text = msg!(labelled, label = "web/nginx", text = msg!(resource_restart_failed, why));
        let record = Record::saying("resource", "error", &text);
        let (group, resource) = (Some("web".into()), Some("web/nginx".into()));
        self.note(1, Record { group, resource, ..record });
    }

    fn back(&mut self) {
        self.companions[1].on = true;
        let peer = Some("laptop".to_owned());
        self.note(0, Record { peer, ..Record::new("node-alive", "notice", "laptop is alive") });
    }

    /// Advances the simulated time.
    fn advance(&mut self, seconds: f64) {
        let end = self.now + seconds;
        while self.now < end {
            self.now += STEP;
            (0..2)
                .filter(|index| self.companions[*index].on)
                .collect::<Vec<_>>()
                .into_iter()
                .for_each(|index| self.update(index));
        }
    }

    fn update(&mut self, index: usize) {
        let other = &self.companions[1 - index];
        let reachable = other.on && other.heard;
        let channel = self.companions[index].notifier.channels[0].clone();
        let sent = other.notifier.ledger.peer_report(&channel.id, self.now);
        let peer =
            NotifyPeer { name: NAMES[1 - index].into(), reachable, reports: vec![sent], ago: 0.0 };
        let (now, groups) = (self.now, self.groups.clone());
        let companion = &mut self.companions[index];
        let state = &mut companion.notifier;
        let (_, outages) = latido_api::history::outages(&companion.history, "web", now);
        state.ledger.follow_outages("web", &outages, NAMES[index], now);
        if reachable {
            state.ledger.merge_peer_reports(&peer.reports, 0.0, now);
            state.peers = vec![peer];
        } else {
            state.peers.iter_mut().for_each(|peer| peer.reachable = false);
        }
        let is_heard = |node: &&str| state.ledger.open(&format!("node:{node}")).is_none();
        let running = NAMES.into_iter().filter(is_heard).map(str::to_owned).collect();
        state.snapshot = ServingSnapshot { now, groups, running, ..ServingSnapshot::default() };
        if let Some((end, draft)) = companion.in_flight.take_if(|(end, _)| *end <= now) {
            let outcome = match companion.online {
                true => DeliveryOutcome::Sent,
                false => DeliveryOutcome::Later("cut".into(), 0.0),
            };
            state.finish(&channel, &draft, companion.online, now);
            state.note_outcome(&channel, outcome, now);
            companion.sent.extend(companion.online.then_some((end, draft.message)));
        }
        if companion.in_flight.is_none() && state.begin(&channel).is_some() {
            companion.in_flight = state.compose(&channel).map(|draft| (now + 0.5, draft));
        }
    }

    fn titles(&self) -> Vec<&str> {
        let mut all: Vec<&(f64, Notification)> =
            self.companions.iter().flat_map(|companion| &companion.sent).collect();
        all.sort_by(|a, b| a.0.total_cmp(&b.0));
        all.into_iter().map(|(_, message)| message.title.as_str()).collect()
    }
}

#[test]
fn a_takeover_is_one_message_and_its_end_another() {
    let mut pair = Pair::new(&notify());
    pair.takeover(4);
    pair.advance(600.0);
    assert_eq!(pair.titles(), ["web runs on pi now: laptop is dead"]);
    let (_, message) = &pair.companions[0].sent[0];
    assert_eq!(message.importance, Importance::Warning);
    let paragraphs: Vec<&str> = message.text.split("\n\n").collect();
    assert_eq!(paragraphs.len(), 4, "{}", message.text);
    assert!(paragraphs[2].starts_with("This is repeated every 24h"), "{}", message.text);
    assert!(paragraphs[0].ends_with("\nweb was unavailable for 2.30 s."), "{}", message.text);
    assert!(paragraphs[1].contains("pi: takeover 4"), "{}", message.text);
    assert_eq!(paragraphs[3], "Cluster home, sent by pi.");
    pair.back();
    pair.advance(600.0);
    assert_eq!(pair.titles()[1..], ["laptop is back"]);
}

#[test]
fn exactly_one_node_sends_even_if_the_first_fails() {
    // `pi` sends the notification of a failed group and dies right after.
    let failed = |pair: &mut Pair| pair.check_fails(0.0);
    let mut pair = Pair::new(&notify());
    failed(&mut pair);
    pair.advance(5.8);
    assert_eq!((pair.companions[0].sent.len(), pair.companions[1].sent.len()), (1, 0));
    pair.advance(0.4);
    pair.companions[0].on = false;
    pair.advance(600.0);
    assert_eq!(pair.titles().len(), 1, "{:?}", pair.titles());

    // `pi` dies before it can send the notification.
    let mut pair = Pair::new(&notify());
    failed(&mut pair);
    pair.advance(4.0);
    pair.companions[0].on = false;
    pair.advance(600.0);
    assert_eq!((pair.companions[0].sent.len(), pair.companions[1].sent.len()), (0, 1));

    // `pi` cannot deliver notifications.
    let mut pair = Pair::new(&notify());
    pair.companions[0].online = false;
    failed(&mut pair);
    pair.advance(30.0);
    assert_eq!((pair.companions[0].sent.len(), pair.companions[1].sent.len()), (0, 1));
    pair.companions[0].online = true;
    pair.advance(600.0);
    assert_eq!(pair.titles().len(), 1, "{:?}", pair.titles());
}

#[test]
fn nothing_is_lost_while_delivery_fails_for_an_hour() {
    let mut pair = Pair::new(&notify());
    pair.companions.iter_mut().for_each(|companion| companion.online = false);
    pair.takeover(4);
    pair.advance(1200.0);
    pair.back();
    pair.advance(1200.0);
    pair.groups[0].owner = Some("laptop".into());
    pair.takeover(6);
    pair.advance(1200.0);
    assert!(pair.titles().is_empty());
    pair.companions[0].online = true;
    pair.advance(61.0);
    assert_eq!(pair.titles(), ["web runs on pi now: laptop is dead"]);
    let text = &pair.companions[0].sent[0].1.text;
    assert!(text.contains("takeover 4") && text.contains("takeover 6"), "{text}");
    pair.advance(3600.0);
    assert_eq!(pair.titles().len(), 1);
}

#[test]
fn reminders_repeat_until_acknowledged() {
    let repeat = Some(Duration::from_secs(600));
    let mut pair = Pair::new(&Notify { repeat, ..notify() });
    pair.takeover(4);
    pair.advance(1300.0);
    let still = "ongoing: web runs on pi now: laptop is dead";
    assert_eq!(pair.titles()[1..], [still, still]);
    assert!(pair.companions[0].sent[0].1.text.contains("sudo latido notify ack node:laptop`"));
    assert_eq!(pair.companions[0].notifier.open().len(), 1);
    let (cause, by) = (Some("node:laptop".to_owned()), Some("ana".to_owned()));
    pair.note(0, Record { cause, by, ..Record::new("acknowledged", "info", "ana: on my way") });
    pair.advance(3600.0);
    assert_eq!(pair.titles().len(), 3);
    assert!(pair.companions[0].notifier.open().is_empty());
}

#[test]
fn a_dead_node_is_repeated_daily_by_default() {
    for (repeat, count) in [(None, 2), (Some(Duration::ZERO), 1)] {
        let mut pair = Pair::new(&Notify { repeat, ..notify() });
        pair.takeover(4);
        pair.advance(100.0);
        pair.now += 86_000.0;
        pair.advance(10.0);
        assert_eq!(pair.titles().len(), 1);
        pair.advance(1000.0);
        assert_eq!(pair.titles().len(), count);
    }
}

#[test]
fn filters_limit_notifications() {
    let titles = |notify: Notify| {
        let mut pair = Pair::new(&notify);
        pair.takeover(4);
        pair.advance(100.0);
        pair.back();
        pair.advance(10.0);
        let (group, peer) = (Some("web".to_owned()), Some("pi".to_owned()));
        pair.groups[0].owner = Some("laptop".into());
        pair.note(1, Record { group, peer, ..Record::new("switchover", "notice", "handed over") });
        pair.advance(100.0);
        pair.titles().into_iter().map(str::to_owned).collect::<Vec<_>>()
    };
    let events = |word: &str| Notify { events: vec![word.into()], ..notify() };
    assert_eq!(titles(notify()).len(), 2, "a switchover is told only to those who ask for it");
    assert_eq!(titles(events("switchover")), ["web runs on laptop now"]);
    assert_eq!(titles(events("takeover")).len(), 2);
    assert_eq!(titles(events("link")), Vec::<String>::new());
    assert_eq!(titles(Notify { groups: vec!["ftp".into()], ..notify() }), Vec::<String>::new());
    assert_eq!(titles(Notify { over: false, ..notify() }).len(), 1);
}

#[test]
fn brief_minor_incidents_are_not_notified() {
    let mut pair = Pair::new(&notify());
    let peer = || Some("laptop".to_owned());
    pair.note(0, Record { peer: peer(), ..Record::new("node-dead", "error", "silent") });
    pair.advance(3.0);
    pair.back();
    let link = |event| Record {
        peer: Some("laptop".into()),
        link: Some("eth0".into()),
        ..Record::new(event, "warning", event)
    };
    pair.note(0, link("link-down"));
    pair.advance(30.0);
    pair.note(0, link("link-up"));
    pair.advance(600.0);
    assert!(pair.titles().is_empty(), "{:?}", pair.titles());
    pair.note(0, link("link-down"));
    pair.advance(70.0);
    assert_eq!(pair.titles(), ["link eth0 of laptop and pi is down"]);
}

#[test]
fn quiet_hours_delay_all_but_urgent_notifications() {
    let channel = channel(Notify { quiet: Some((1320, 420)), ..notify() });
    let mut ledger = IncidentLog::default();
    let peer = Some("laptop".to_owned());
    let dead = Record { node: "pi".into(), peer, ..Record::new("node-dead", "error", "silent") };
    ledger.take(&dead, (1000.0, 1000.0), "pi", &[]);
    let down = GroupService { why: msg!(health_owner_dead, node = "laptop"), ..web("pi", Down) };
    let due = |minute, groups| {
        let snapshot = ServingSnapshot {
            now: 1100.0,
            minute: Some(minute),
            groups,
            ..ServingSnapshot::default()
        };
        next_notification(&ledger, &channel, &snapshot).due.expect("something to tell")
    };
    assert_eq!(due(600, vec![]), 1005.0);
    assert_eq!(due(1380, vec![]), 1100.0 + 8.0 * 3600.0);
    assert_eq!(due(60, vec![]), 1100.0 + 6.0 * 3600.0);
    assert!(due(60, vec![down]) <= 1100.0, "nobody serves it");
}

#[test]
fn notifications_use_the_channels_language() {
    let channel = channel(Notify { language: "es".into(), ..notify() });
    let mut pair = Pair::new(&notify());
    pair.takeover(4);
    pair.advance(6.0);
    let state = &pair.companions[0].notifier;
    let mut ledger = state.ledger.clone();
    ledger.incidents.iter_mut().for_each(|incident| incident.notified.clear());
    let parts = next_notification(&ledger, &channel, &state.snapshot).parts;
    let message =
        write(&parts, &channel, &state.snapshot, MessageOrigin { cluster: "home", node: "pi" });
    assert_eq!(message.title, "web funciona ahora en pi: laptop ha caído");
}

#[test]
fn a_flapping_link_does_not_hold_back_an_alarm() {
    let mut pair = Pair::new(&notify());
    pair.takeover(2);
    for number in 100..115 {
        let up = Record::new("link-up", "notice", "eth1 is up");
        let up = Record { node: "pi".into(), number, time: pair.now, ..up };
        pair.companions[0].notifier.take("pi", &[up], &time(pair.now));
        pair.advance(2.0);
    }
    assert_eq!(pair.titles().len(), 1, "{:?}", pair.titles());
}

#[test]
fn a_restart_forgets_nothing() {
    let mut pair = Pair::new(&notify());
    pair.companions[0].online = false;
    pair.takeover(4);
    pair.advance(60.0);
    let saved = serde_json::to_string(&pair.companions[0].notifier.ledger).expect("JSON");
    let mut again = notifier("pi", &notify(), serde_json::from_str(&saved).expect("a ledger"));
    again.snapshot.now = pair.now;
    assert!(again.due(&again.channels[0]).is_some(), "it is still to be sent");
    assert!(!sender_election::announces("pi", &NAMES.map(str::to_owned), &[], "w"));
}

#[test]
fn a_returning_node_repeats_no_notification() {
    let channel = channel(notify());
    let of = |node: &str, number, event: &str| Record {
        node: node.into(),
        number,
        peer: Some("pi".into()),
        group: Some("web".into()),
        ..Record::new(event, "notice", event)
    };
    // `laptop` reported `pi` dead 100 seconds ago, and later reported it back.
    let mut sent = IncidentLog::default();
    sent.take(&of("laptop", 1, "node-dead"), (900.0, 900.0), "laptop", &[]);
    sent.take(&of("laptop", 2, "takeover"), (901.0, 901.0), "laptop", &[]);
    sent.take(&of("laptop", 3, "node-alive"), (990.0, 990.0), "laptop", &[]);
    sent.incidents.iter_mut().for_each(|incident| incident.mark_notified(&channel.id, 996.0));
    // `pi` records its own start before it receives those events.
    let mut ledger = IncidentLog::default();
    ledger.take(&of("pi", 9, "started"), (980.0, 980.0), "pi", &[]);
    for (number, event, at) in
        [(1, "node-dead", 900.0), (2, "takeover", 901.0), (3, "node-alive", 990.0)]
    {
        ledger.take(&of("laptop", number, event), (at, 1000.0), "pi", &[]);
    }
    let snapshot = ServingSnapshot { now: 1010.0, ..ServingSnapshot::default() };
    assert!(
        next_notification(&ledger, &channel, &snapshot).due.is_some(),
        "as long as it has heard nothing"
    );
    ledger.merge_peer_reports(&[sent.peer_report(&channel.id, 1000.0)], 10.0, 1010.0);
    assert_eq!(next_notification(&ledger, &channel, &snapshot).due, None);
}

#[test]
fn a_node_that_may_still_serve_is_not_reported_dead() {
    let mut pair = Pair::new(&notify());
    let (peer, group) = (Some("laptop".to_owned()), Some("web".to_owned()));
    pair.groups[0].health = HealthState::Unknown;
    pair.companions[1].heard = false;
    pair.note(0, Record { peer: peer.clone(), ..Record::new("node-dead", "error", "silent") });
    pair.note(0, Record { peer, group, ..Record::new("held-back", "error", "it still answers") });
    pair.advance(10.0);
    let sent = &pair.companions[0].sent;
    assert_eq!(sent.len(), 1);
    assert_eq!(sent[0].1.title, "no heartbeat from laptop, but it seems alive, so web stays there");
    assert_eq!(sent[0].1.importance, Importance::Urgent);
}

#[test]
fn links_to_a_stopped_node_are_not_notified() {
    let mut pair = Pair::new(&notify());
    let peer = || Some("laptop".to_owned());
    pair.groups[0].owner = Some("pi".into());
    pair.note(0, Record { peer: peer(), ..Record::new("node-left", "notice", "goodbye") });
    pair.advance(100.0);
    let link = Some("eth0".to_owned());
    pair.note(0, Record { peer: peer(), link, ..Record::new("link-down", "warning", "silent") });
    pair.advance(600.0);
    assert!(pair.titles().is_empty(), "{:?}", pair.titles());
}

#[test]
fn a_pulled_cable_is_one_incident() {
    let mut pair = Pair::new(&notify());
    for (node, peer) in [(0, None), (1, None), (0, Some("laptop")), (1, Some("pi"))] {
        let (peer, link) = (peer.map(str::to_owned), Some("eth1".to_owned()));
        pair.note(node, Record { peer, link, ..Record::new("link-down", "warning", "down") });
    }
    pair.advance(600.0);
    assert_eq!(pair.titles().len(), 1, "{:?}", pair.titles());
    for Notifier { ledger, snapshot, .. } in pair.companions.iter().map(|it| &it.notifier) {
        let open = super::message::summaries(ledger, snapshot);
        assert_eq!(Vec::from_iter(open.iter().map(|it| &*it.0.subject)), ["link:laptop/eth1"]);
    }
}

#[test]
fn a_watch_stays_configured_while_its_companion_is_away() {
    let mut report = latido_api::report::Report { uptime_s: 9000, ..Default::default() };
    let incident = super::incident::Incident::new("watch:printer/ipp", 0.0);
    for has_watches in [true, false] {
        report.config.watches = has_watches;
        assert_eq!(super::snapshot::StatusView(&report).is_configured(&incident), has_watches);
    }
}

#[test]
fn a_second_death_is_notified_without_delay() {
    let mut pair = Pair::new(&notify());
    pair.groups[0].owner = Some("pi".into());
    let peer = || Some("laptop".to_owned());
    for deaths in 1..=3 {
        pair.note(0, Record { peer: peer(), ..Record::new("node-dead", "error", "silent") });
        pair.advance(30.0);
        assert_eq!(pair.titles().len(), 2 * deaths - 1, "{:?}", pair.titles());
        pair.note(0, Record { peer: peer(), ..Record::new("node-alive", "notice", "alive") });
        pair.advance(30.0);
        assert_eq!(pair.titles().len(), 2 * deaths, "{:?}", pair.titles());
    }
}

#[test]
fn the_starts_of_a_node_do_not_count_as_notified_deaths() {
    let mut pair = Pair::new(&notify());
    pair.groups[0].owner = Some("pi".into());
    let peer = || Some("laptop".to_owned());
    for deaths in 1..=4 {
        pair.note(1, Record::new("started", "notice", "started"));
        pair.advance(12.0);
        pair.companions[1].on = false;
        pair.note(0, Record { peer: peer(), ..Record::new("node-dead", "error", "silent") });
        pair.advance(12.0);
        assert_eq!(pair.titles().len(), 2 * deaths - 1, "{:?}", pair.titles());
        pair.back();
    }
}

#[test]
fn a_flapping_node_is_throttled_and_uses_bounded_memory() {
    let mut pair = Pair::new(&notify());
    pair.groups[0].owner = Some("pi".into());
    for _ in 0..60 {
        let peer = || Some("laptop".to_owned());
        pair.note(0, Record { peer: peer(), ..Record::new("node-dead", "error", "silent") });
        pair.advance(30.0);
        pair.note(0, Record { peer: peer(), ..Record::new("node-alive", "notice", "alive") });
        pair.advance(30.0);
    }
    let sent = pair.titles().len();
    assert!((2..30).contains(&sent), "{sent} messages in an hour");
    let state = &pair.companions[0].notifier;
    assert!(state.ledger.incidents.len() <= 100);
    assert!(state.ledger.incidents.iter().all(|one| one.lines.len() <= 20));
}

#[test]
fn earlier_outages_do_not_delay_the_news_of_conflict_copies() {
    let mut pair = Pair::new(&notify());
    for _ in 0..6 {
        pair.check_fails(0.0);
        pair.advance(60.0);
        pair.served("laptop");
        pair.advance(120.0);
    }
    let (sent, record) = (pair.titles().len(), Record::new("data", "warning", "conflict copies"));
    pair.note(0, Record { group: Some("web".into()), cause: Some("conflict".into()), ..record });
    pair.advance(10.0);
    assert_eq!((sent, pair.titles().len()), (12, 13));
}

#[test]
fn switchovers_from_before_a_channel_was_added_do_not_count_for_its_rate_limit() {
    let mut ledger = IncidentLog::default();
    for number in 0..7u32 {
        let (event, cause) =
            if number < 6 { ("group-by-hand", "stop") } else { ("data", "conflict") };
        let (group, cause) = (Some("web".into()), Some(cause.into()));
        let record =
            Record { group, cause, number: number.into(), ..Record::new(event, "notice", "") };
        ledger.take(&record, (number.into(), number.into()), "pi", &[]);
    }
    ledger.set_channels(&["new".into()]);
    assert_eq!(ledger.recent_count(&ledger.incidents[6]), 0);
}

#[test]
fn the_status_closes_stale_incidents() {
    let mut ledger = IncidentLog::default();
    for (subject, event) in [("laptop", "node-dead"), ("old", "node-dead"), ("mini", "node-dead")] {
        let peer = Some(subject.to_owned());
        let record = Record { node: "pi".into(), peer, ..Record::new(event, "error", subject) };
        ledger.take(&record, (1000.0, 1000.0), "pi", &[]);
    }
    let node = |name, state| serde_json::json!({ "name": name, "state": state });
    let nodes = [node("pi", "alive"), node("laptop", "alive"), node("mini", "dead")];
    let report = serde_json::from_value(serde_json::json!({ "node": "pi", "nodes": nodes }));
    let report = report.expect("a report");
    let facts = super::snapshot::StatusView(&report);
    let open = |ledger: &IncidentLog| {
        let open = ledger.incidents.iter().filter(|one| one.ended.is_none());
        open.map(|one| one.subject.clone()).collect::<Vec<_>>()
    };
    ledger.reconcile(&facts, 1010.0);
    assert_eq!(open(&ledger), ["node:laptop", "node:mini"], "`old` is no node any more");
    ledger.reconcile(&facts, 1100.0);
    assert_eq!(open(&ledger), ["node:mini"]);
}

#[test]
fn a_status_from_before_a_second_death_does_not_end_it() {
    let mut state = notifier("pi", &notify(), IncidentLog::default());
    for (now, event) in [(1000.0, "node-dead"), (1100.0, "node-alive"), (1130.0, "node-dead")] {
        let (node, peer) = ("pi".into(), Some("laptop".into()));
        let record = Record { node, peer, time: now, ..Record::new(event, "error", event) };
        state.take("pi", &[record], &time(now));
    }
    let alive = serde_json::json!({ "nodes": [{ "name": "laptop", "state": "alive" }] });
    let alive = serde_json::from_value(alive).expect("a report");
    state.snapshot.now = 1200.0;
    for (age, is_open) in [(79.0, true), (0.5, false)] {
        state.reconcile(&super::snapshot::StatusView(&alive), age);
        assert_eq!(state.ledger.open("node:laptop").is_some(), is_open, "{age} s");
    }
}

#[test]
fn history_before_the_first_contact_is_not_notified() {
    let (mut state, wall) = (notifier("pi", &notify(), IncidentLog::default()), 1e9);
    state.snapshot.now = wall;
    let old = |number: u64, ago: f64| Record {
        node: "laptop".into(),
        number,
        time: if ago > 0.0 { wall - ago } else { 0.0 },
        peer: Some("pi".into()),
        group: Some("web".into()),
        term: Some(RecordTerm { count: number as u32, node: "laptop".into() }),
        ..Record::new("takeover", "notice", "taken")
    };
    // The history arrives in several parts; the time of some records is unknown.
    for part in 0..3 {
        let all: Vec<Record> =
            (1..500).map(|at| old(part * 500 + at, 86_400.0 * (at % 2) as f64)).collect();
        assert!(!state.take("laptop", &all, &time(wall)));
    }
    assert_eq!(next_notification(&state.ledger, &state.channels[0], &state.snapshot).due, None);
    assert!(state.take("laptop", &[old(2000, 10.0)], &time(wall)), "this is news");
    assert!(
        state.take("laptop", &[old(2001, 0.0)], &time(wall + 100.0)),
        "its clock was never set"
    );
}

#[test]
fn a_new_channel_gets_only_open_incidents() {
    let mut ledger = IncidentLog::default();
    let of = |event: &str, peer: &str| Record {
        node: "pi".into(),
        peer: Some(peer.into()),
        group: Some("web".into()),
        ..Record::new(event, "notice", event)
    };
    for record in [of("takeover", "laptop"), of("node-alive", "laptop"), of("node-dead", "mini")] {
        ledger.take(&record, (1000.0, 1000.0), "pi", &[]);
    }
    ledger.incidents[0].ended = Some(1001.0);
    let channel = channel(notify());
    ledger.set_channels(std::slice::from_ref(&channel.id));
    let sent = next_notification(
        &ledger,
        &channel,
        &ServingSnapshot { now: 1100.0, ..ServingSnapshot::default() },
    );
    let sent: Vec<&str> = sent.parts.iter().map(|part| part.incident.subject.as_str()).collect();
    assert_eq!(sent, ["node:mini"]);
}

#[test]
fn a_notified_problem_does_not_end_while_it_cannot_be_measured() {
    use latido_api::problems::ProblemKind::{GroupNotShared, PacketLoss, StateDir, UplinkDown};
    for (kind, uptime, peer, lasts) in [
        (PacketLoss, 5, "alive", true),
        (PacketLoss, 90, "alive", false),
        (UplinkDown, 5, "alive", true),
        (GroupNotShared, 90, "dead", true),
        (GroupNotShared, 90, "alive", false),
        (StateDir, 20, "dead", false),
    ] {
        let nodes = serde_json::json!([{ "name": "laptop", "state": peer }]);
        let report = serde_json::json!({ "node": "pi", "nodes": nodes, "uptime_s": uptime });
        let report = serde_json::from_value(report).expect("a report");
        for is_notified in [true, false] {
            let mut ledger = IncidentLog::default();
            ledger.follow_problems("pi", &[kind.about("", "bad".into())], 0.0);
            let sent = is_notified.then(|| ("mail".to_owned(), Default::default()));
            ledger.incidents[0].notified.extend(sent);
            ledger.follow_problems("pi", &super::problems::own(&report), 100.0);
            let is_open = ledger.incidents[0].ended.is_none();
            assert_eq!(
                is_open,
                lasts && is_notified,
                "{kind:?}, {uptime} s, {peer}, {is_notified}"
            );
        }
    }
}

#[test]
fn problems_keep_the_subjects_under_which_earlier_releases_saved_them() {
    use latido_api::problems::ProblemKind::{Condition, DrillFailed, NotReady, StateDir, Volume};
    for (kind, subject, name) in [
        (StateDir, "history", "state-dir"),
        (Condition, "uplink", "uplink"),
        (NotReady, "web", "standby for web"),
        (Volume, "vault", "volume vault"),
        (DrillFailed, "web/laptop", "drill on laptop of web"),
    ] {
        let saved =
            serde_json::json!({ "incidents": [{ "subject": format!("condition:{name}/pi") }] });
        let mut ledger: IncidentLog = serde_json::from_value(saved).expect("a ledger");
        assert!(!ledger.follow_problems("pi", &[kind.about(subject, "bad".into())], 9.0), "{name}");
        assert_eq!(ledger.incidents[0].problem(), Some((kind, name, "pi")));
    }
}

#[test]
fn a_second_fault_does_not_take_up_the_events_of_the_first() {
    let mut pair = Pair::new(&notify());
    let (peer, group) = (Some("laptop".to_owned()), Some("web".to_owned()));
    pair.note(0, Record { peer: peer.clone(), ..Record::new("node-dead", "error", "silent") });
    pair.note(0, Record { peer, group, ..Record::new("held-back", "error", "it still answers") });
    pair.advance(2.0);
    pair.back();
    pair.advance(15.0);
    pair.takeover(4);
    pair.advance(60.0);
    assert_eq!(pair.titles(), ["web runs on pi now: laptop is dead"]);
    assert!(!pair.companions[0].sent[0].1.text.contains("it still answers"));
}

#[test]
fn an_automatic_return_is_notified() {
    let mut pair = Pair::new(&notify());
    let (group, cause) = (Some("web".to_owned()), Some("hand-over".to_owned()));
    let record = Record { group, cause, ..Record::new("group-stopping", "notice", "stopping") };
    pair.note(1, record.clone());
    pair.advance(60.0);
    pair.note(1, Record { peer: Some("pi".into()), ..record });
    pair.served("pi");
    pair.advance(60.0);
    assert_eq!(pair.titles(), ["web has returned to pi, its preferred node"]);
    assert_eq!(pair.companions[0].sent[0].1.importance, Importance::Info);
}
