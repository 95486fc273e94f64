//! Tests with two web companions and a simulated clock: which one notifies of what, and how often.
mod outages;
mod real_servers;

use super::super::http::HttpError;
use super::channels::NotifyChannel;
use super::ledger::IncidentLog;
use super::message::{Importance, MessageOrigin, Notification, write};
use super::pending::news;
use super::sender_election::{self, NotifyPeer};
use super::snapshot::{GroupService, ServingSnapshot};
use super::{Notifier, NotifierState};
use latido_api::DeskReport;
use latido_api::health::HealthState::{self, Down, Failing, Serving, Starting};
use latido_api::history::{Record, RecordTerm};
use latido_config::{Notify, NotifyMethod, WebConfig};
use latido_messages::{Message, msg};
use latido_testing::TempDir;
use std::path::PathBuf;
use std::sync::Mutex;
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

/// `web` on this node.
fn web(owner: &str, health: HealthState) -> GroupService {
    GroupService { name: "web".into(), owner: Some(owner.into()), health, ..Default::default() }
}

/// The web companions of `pi` and `laptop`, each with its sent notifications and their times.
struct Pair {
    now: f64,
    desks: [Desk; 2],
    number: u64,
    groups: Vec<GroupService>,
}

struct Desk {
    notices: Notifier,
    /// Its machine has power.
    on: bool,
    /// It can deliver notifications.
    online: bool,
    /// The other web companion can reach it.
    heard: bool,
    told: Vec<(f64, Notification)>,
    /// A notification being sent, and when it completes.
    under_way: Option<(f64, Vec<super::pending::IncidentUpdate>, Notification)>,
}

const NAMES: [&str; 2] = ["pi", "laptop"];

fn notices(node: &str, notify: &[Notify], place: PathBuf) -> Notifier {
    let known = DeskReport {
        cluster: "home".into(),
        node: node.into(),
        nodes: NAMES.map(str::to_owned).to_vec(),
        desk: WebConfig { notify: notify.to_vec(), ..WebConfig::default() },
        place,
        ..DeskReport::default()
    };
    Notifier { clock: crate::clock::LedgerClock::at(0.0), ..Notifier::new(&known) }
}

impl Pair {
    fn new(notify: &Notify) -> Pair {
        let desk = |node| Desk {
            notices: notices(node, std::slice::from_ref(notify), "/nonexistent".into()),
            on: true,
            online: true,
            heard: true,
            told: Vec::new(),
            under_way: None,
        };
        Pair { now: 1e9, desks: NAMES.map(desk), number: 0, groups: vec![web("laptop", Serving)] }
    }

    /// Records an event on a node; the peer's web companion receives it if it can.
    fn note(&mut self, node: usize, record: Record) {
        self.number += 1;
        let record = Record { node: NAMES[node].into(), number: self.number, ..record };
        for (index, desk) in self.desks.iter().enumerate() {
            if desk.on && (index == node || self.desks[node].heard) {
                let way = [desk.notices.ways[0].id.clone()];
                let mut state = desk.notices.state.lock().expect("free");
                state.book.take(&record, (self.now, self.now), NAMES[index], &way);
            }
        }
    }

    /// `laptop` loses power, and `pi` takes over.
    fn takeover(&mut self, term: u32) {
        self.desks[1].on = false;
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
        self.pass(0.9);
        self.served("pi");
    }

    /// Every running node records an outage that began `ago` seconds ago.
    fn outage(&mut self, now: GroupService, (cause, why): (&str, Message), ago: f64) {
        let (reason, planned) = (cause.to_owned(), latido_api::health::is_planned(cause));
        let said = msg!(health_event_outage, group = "web", why);
        self.groups[0] = GroupService { reason, why, planned, ..now };
        let record = Record::saying("health", "warning", &said);
        self.health(Record { cause: Some(cause.into()), took_ms: Some(ago * 1e3), ..record });
    }

    fn served(&mut self, owner: &str) {
        self.groups[0] = web(owner, Serving);
        let record = Record::new("health", "notice", "served");
        self.health(Record { cause: Some("serving".into()), lost_ms: Some(1.0), ..record });
    }

    fn health(&mut self, record: Record) {
        let record =
            Record { group: Some("web".into()), peer: self.groups[0].owner.clone(), ..record };
        (0..2).for_each(|node| self.note(node, record.clone()));
    }

    /// `nginx` has been failing its check on `laptop` for `ago` seconds.
    fn check_fails(&mut self, ago: f64) {
        let why = msg!(health_check, resource = "nginx", node = "laptop");
        self.outage(web("laptop", Failing), ("check", why), ago);
        let why = msg!(resource_check_failed, question = "http://web/", answer = "403 Forbidden");
        let said = msg!(labelled, label = "web/nginx", text = msg!(resource_restart_failed, why));
        let record = Record::saying("resource", "error", &said);
        let (group, resource) = (Some("web".into()), Some("web/nginx".into()));
        self.note(1, Record { group, resource, ..record });
    }

    fn back(&mut self) {
        self.desks[1].on = true;
        let peer = Some("laptop".to_owned());
        self.note(0, Record { peer, ..Record::new("node-alive", "notice", "laptop is alive") });
    }

    /// Advances the simulated time.
    fn pass(&mut self, seconds: f64) {
        let end = self.now + seconds;
        while self.now < end {
            self.now += STEP;
            (0..2)
                .filter(|index| self.desks[*index].on)
                .collect::<Vec<_>>()
                .into_iter()
                .for_each(|index| self.look(index));
        }
    }

    fn look(&mut self, index: usize) {
        let other = &self.desks[1 - index];
        let there = other.on && other.heard;
        let way = self.desks[index].notices.ways[0].clone();
        let told = other.notices.state.lock().expect("free").book.told(&way.id, self.now);
        let peer = NotifyPeer { name: NAMES[1 - index].into(), there, told: vec![told], ago: 0.0 };
        let (now, groups) = (self.now, self.groups.clone());
        let desk = &mut self.desks[index];
        let mut state = desk.notices.state.lock().expect("free");
        if there {
            state.book.hear(&peer.told, 0.0, now);
            state.peers = vec![peer];
        } else {
            state.peers.iter_mut().for_each(|peer| peer.there = false);
        }
        state.scene = ServingSnapshot { now, groups, ..ServingSnapshot::default() };
        drop(state);
        if let Some((end, parts, message)) = desk.under_way.take_if(|(end, ..)| *end <= now) {
            let outcome = match desk.online {
                true => Ok(()),
                false => Err(HttpError::Later("cut".into())),
            };
            if desk.online {
                desk.told.push((end, message));
                let mut state = desk.notices.state.lock().expect("free");
                parts.iter().for_each(|part| state.book.delivered(&way.id, &part.incident, now));
            }
            desk.notices.done(&way);
            desk.notices.judge(&way, outcome, now);
        }
        if desk.under_way.is_none() && desk.notices.begin(&way).is_some() {
            let state = desk.notices.state.lock().expect("free");
            let parts = news(&state.book, &way, &state.scene).parts;
            let message = write(&parts, &way, &state.scene, desk.notices.from());
            drop(state);
            desk.under_way = Some((now + 0.5, parts, message));
        }
    }

    fn titles(&self) -> Vec<&str> {
        let mut all: Vec<&(f64, Notification)> =
            self.desks.iter().flat_map(|desk| &desk.told).collect();
        all.sort_by(|a, b| a.0.total_cmp(&b.0));
        all.into_iter().map(|(_, message)| message.title.as_str()).collect()
    }
}

#[test]
fn a_takeover_is_one_message_and_its_end_another() {
    let mut pair = Pair::new(&notify());
    pair.takeover(4);
    pair.pass(600.0);
    assert_eq!(pair.titles(), ["web runs on pi now: laptop is dead"]);
    let (_, message) = &pair.desks[0].told[0];
    assert_eq!(message.importance, Importance::Trouble);
    let paragraphs: Vec<&str> = message.text.split("\n\n").collect();
    assert_eq!(paragraphs.len(), 3, "{}", message.text);
    assert!(paragraphs[0].ends_with("\nweb was unavailable for 2.30 s."), "{}", message.text);
    assert!(paragraphs[1].contains("pi: takeover 4"), "{}", message.text);
    assert_eq!(paragraphs[2], "Cluster home, sent by pi.");
    pair.back();
    pair.pass(600.0);
    assert_eq!(pair.titles()[1..], ["laptop is back"]);
}

#[test]
fn what_the_notifying_node_has_told_the_other_does_not_tell_again() {
    // `pi` sends the notification of a failed group and dies right after.
    let failed = |pair: &mut Pair| pair.check_fails(0.0);
    let mut pair = Pair::new(&notify());
    failed(&mut pair);
    pair.pass(5.8);
    assert_eq!((pair.desks[0].told.len(), pair.desks[1].told.len()), (1, 0));
    pair.pass(0.4);
    pair.desks[0].on = false;
    pair.pass(600.0);
    assert_eq!(pair.titles().len(), 1, "{:?}", pair.titles());

    // It dies before it can send the notification.
    let mut pair = Pair::new(&notify());
    failed(&mut pair);
    pair.pass(4.0);
    pair.desks[0].on = false;
    pair.pass(600.0);
    assert_eq!((pair.desks[0].told.len(), pair.desks[1].told.len()), (0, 1));

    // It cannot deliver notifications.
    let mut pair = Pair::new(&notify());
    pair.desks[0].online = false;
    failed(&mut pair);
    pair.pass(30.0);
    assert_eq!((pair.desks[0].told.len(), pair.desks[1].told.len()), (0, 1));
    pair.desks[0].online = true;
    pair.pass(600.0);
    assert_eq!(pair.titles().len(), 1, "{:?}", pair.titles());
}

#[test]
fn nothing_is_lost_while_the_way_out_is_cut_for_an_hour() {
    let mut pair = Pair::new(&notify());
    pair.desks.iter_mut().for_each(|desk| desk.online = false);
    pair.takeover(4);
    pair.pass(1200.0);
    pair.back();
    pair.pass(1200.0);
    pair.groups[0].owner = Some("laptop".into());
    pair.takeover(6);
    pair.pass(1200.0);
    assert!(pair.titles().is_empty());
    pair.desks[0].online = true;
    pair.pass(61.0);
    assert_eq!(pair.titles(), ["web runs on pi now: laptop is dead (and 1 more)"]);
    let text = &pair.desks[0].told[0].1.text;
    assert!(text.contains("takeover 4") && text.contains("takeover 6"), "{text}");
    pair.pass(3600.0);
    assert_eq!(pair.titles().len(), 1);
}

#[test]
fn it_is_repeated_until_somebody_takes_care_of_it() {
    let repeat = Some(Duration::from_secs(600));
    let mut pair = Pair::new(&Notify { repeat, ..notify() });
    pair.takeover(4);
    pair.pass(1300.0);
    let still = "ongoing: web runs on pi now: laptop is dead";
    assert_eq!(pair.titles()[1..], [still, still]);
    assert!(pair.desks[0].told[0].1.text.contains("sudo latido notify ack 'node:laptop'"));
    assert_eq!(pair.desks[0].notices.open().len(), 1);
    let (cause, by) = (Some("node:laptop".to_owned()), Some("ana".to_owned()));
    pair.note(0, Record { cause, by, ..Record::new("acknowledged", "info", "ana: on my way") });
    pair.pass(3600.0);
    assert_eq!(pair.titles().len(), 3);
    assert!(pair.desks[0].notices.open().is_empty());
}

#[test]
fn who_asks_for_less_hears_less() {
    let titles = |notify: Notify| {
        let mut pair = Pair::new(&notify);
        pair.takeover(4);
        pair.pass(100.0);
        pair.back();
        pair.pass(10.0);
        let (group, peer) = (Some("web".to_owned()), Some("pi".to_owned()));
        pair.groups[0].owner = Some("laptop".into());
        pair.note(1, Record { group, peer, ..Record::new("switchover", "notice", "handed over") });
        pair.pass(100.0);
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
fn what_is_over_before_anybody_was_told_disturbs_nobody() {
    let mut pair = Pair::new(&notify());
    let peer = || Some("laptop".to_owned());
    pair.note(0, Record { peer: peer(), ..Record::new("node-dead", "error", "silent") });
    pair.pass(3.0);
    pair.back();
    let link = |event| Record {
        peer: Some("laptop".into()),
        link: Some("eth0".into()),
        ..Record::new(event, "warning", event)
    };
    pair.note(0, link("link-down"));
    pair.pass(30.0);
    pair.note(0, link("link-up"));
    pair.pass(600.0);
    assert!(pair.titles().is_empty(), "{:?}", pair.titles());
    pair.note(0, link("link-down"));
    pair.pass(70.0);
    assert_eq!(pair.titles(), ["link eth0 of laptop and pi is down"]);
}

#[test]
fn in_quiet_hours_only_what_is_urgent_is_told() {
    let way = NotifyChannel::all(&[Notify { quiet: Some((1320, 420)), ..notify() }]).remove(0);
    let mut book = IncidentLog::default();
    let peer = Some("laptop".to_owned());
    let dead = Record { node: "pi".into(), peer, ..Record::new("node-dead", "error", "silent") };
    book.take(&dead, (1000.0, 1000.0), "pi", &[]);
    let down = GroupService { why: msg!(health_owner_dead, node = "laptop"), ..web("pi", Down) };
    let due = |minute, groups| {
        let scene = ServingSnapshot {
            now: 1100.0,
            minute: Some(minute),
            groups,
            ..ServingSnapshot::default()
        };
        news(&book, &way, &scene).due.expect("something to tell")
    };
    assert_eq!(due(600, vec![]), 1005.0);
    assert_eq!(due(1380, vec![]), 1100.0 + 8.0 * 3600.0);
    assert_eq!(due(60, vec![]), 1100.0 + 6.0 * 3600.0);
    assert!(due(60, vec![down]) <= 1100.0, "nobody serves it");
}

#[test]
fn people_read_it_in_their_language() {
    let way = NotifyChannel::all(&[Notify { language: "es".into(), ..notify() }]).remove(0);
    let mut pair = Pair::new(&notify());
    pair.takeover(4);
    pair.pass(6.0);
    let state = pair.desks[0].notices.state.lock().expect("free");
    let mut book = state.book.clone();
    book.incidents.iter_mut().for_each(|incident| incident.said.clear());
    let parts = news(&book, &way, &state.scene).parts;
    let message = write(&parts, &way, &state.scene, MessageOrigin { cluster: "home", node: "pi" });
    assert_eq!(message.title, "web funciona ahora en pi: laptop ha caído");
}

#[test]
fn a_restart_forgets_nothing() {
    let place = TempDir::new();
    let mut pair = Pair::new(&notify());
    pair.desks[0].online = false;
    pair.takeover(4);
    pair.pass(60.0);
    let mut book = pair.desks[0].notices.state.lock().expect("free").book.clone();
    book.written = pair.now;
    super::store(&place).write(&book).expect("written");
    let again = notices("pi", &[notify()], place.to_path_buf());
    std::fs::write(super::store(&place).path(), b"{\"incidents\": [{}").expect("written");
    let broken = notices("pi", &[notify()], place.to_path_buf());
    let state = Mutex::new(NotifierState {
        scene: ServingSnapshot { now: pair.now, ..ServingSnapshot::default() },
        ..NotifierState::default()
    });
    let mut state = state.into_inner().expect("free");
    state.book = again.state.lock().expect("free").book.clone();
    assert!(again.due(&state, &again.ways[0]).is_some(), "it is still to be told");
    assert!(broken.state.lock().expect("free").book.incidents.is_empty());
    assert!(!sender_election::announces("pi", &NAMES.map(str::to_owned), &[], "w"));
}

#[test]
fn a_node_that_comes_back_does_not_tell_what_the_other_has_told() {
    let way = NotifyChannel::all(&[notify()]).remove(0);
    let of = |node: &str, number, event: &str| Record {
        node: node.into(),
        number,
        peer: Some("pi".into()),
        group: Some("web".into()),
        ..Record::new(event, "notice", event)
    };
    // `laptop` reported `pi` dead 100 seconds ago, and later reported it back.
    let mut told = IncidentLog::default();
    told.take(&of("laptop", 1, "node-dead"), (900.0, 900.0), "laptop", &[]);
    told.take(&of("laptop", 2, "takeover"), (901.0, 901.0), "laptop", &[]);
    told.take(&of("laptop", 3, "node-alive"), (990.0, 990.0), "laptop", &[]);
    told.incidents.iter_mut().for_each(|incident| incident.settle(&way.id, 996.0));
    // `pi` records its own start before it receives those events.
    let mut book = IncidentLog::default();
    book.take(&of("pi", 9, "started"), (980.0, 980.0), "pi", &[]);
    for (number, event, at) in
        [(1, "node-dead", 900.0), (2, "takeover", 901.0), (3, "node-alive", 990.0)]
    {
        book.take(&of("laptop", number, event), (at, 1000.0), "pi", &[]);
    }
    let scene = ServingSnapshot { now: 1010.0, ..ServingSnapshot::default() };
    assert!(news(&book, &way, &scene).due.is_some(), "as long as it has heard nothing");
    book.hear(&[told.told(&way.id, 1000.0)], 10.0, 1010.0);
    assert_eq!(news(&book, &way, &scene).due, None);
}

#[test]
fn who_may_still_serve_is_not_said_to_be_dead() {
    let mut pair = Pair::new(&notify());
    let (peer, group) = (Some("laptop".to_owned()), Some("web".to_owned()));
    pair.groups[0].health = HealthState::Unknown;
    pair.desks[1].heard = false;
    pair.note(0, Record { peer: peer.clone(), ..Record::new("node-dead", "error", "silent") });
    pair.note(0, Record { peer, group, ..Record::new("held-back", "error", "it still answers") });
    pair.pass(10.0);
    let told = &pair.desks[0].told;
    assert_eq!(told.len(), 1);
    assert_eq!(told[0].1.title, "no heartbeat from laptop, but it seems alive, so web stays there");
    assert_eq!(told[0].1.importance, Importance::Urgent);
}

#[test]
fn the_links_to_a_node_that_was_stopped_on_purpose_need_nobody() {
    let mut pair = Pair::new(&notify());
    let peer = || Some("laptop".to_owned());
    pair.groups[0].owner = Some("pi".into());
    pair.note(0, Record { peer: peer(), ..Record::new("node-left", "notice", "goodbye") });
    pair.pass(100.0);
    let link = Some("eth0".to_owned());
    pair.note(0, Record { peer: peer(), link, ..Record::new("link-down", "warning", "silent") });
    pair.pass(600.0);
    assert!(pair.titles().is_empty(), "{:?}", pair.titles());
}

#[test]
fn a_second_death_is_told_as_soon_as_the_first() {
    let mut pair = Pair::new(&notify());
    pair.groups[0].owner = Some("pi".into());
    let peer = || Some("laptop".to_owned());
    for deaths in 1..=3 {
        pair.note(0, Record { peer: peer(), ..Record::new("node-dead", "error", "silent") });
        pair.pass(30.0);
        assert_eq!(pair.titles().len(), 2 * deaths - 1, "{:?}", pair.titles());
        pair.note(0, Record { peer: peer(), ..Record::new("node-alive", "notice", "alive") });
        pair.pass(30.0);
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
        pair.pass(12.0);
        pair.desks[1].on = false;
        pair.note(0, Record { peer: peer(), ..Record::new("node-dead", "error", "silent") });
        pair.pass(12.0);
        assert_eq!(pair.titles().len(), 2 * deaths - 1, "{:?}", pair.titles());
        pair.back();
    }
}

#[test]
fn a_node_that_comes_and_goes_is_told_ever_more_seldom_and_costs_no_memory() {
    let mut pair = Pair::new(&notify());
    pair.groups[0].owner = Some("pi".into());
    for _ in 0..60 {
        let peer = || Some("laptop".to_owned());
        pair.note(0, Record { peer: peer(), ..Record::new("node-dead", "error", "silent") });
        pair.pass(30.0);
        pair.note(0, Record { peer: peer(), ..Record::new("node-alive", "notice", "alive") });
        pair.pass(30.0);
    }
    let told = pair.titles().len();
    assert!((2..30).contains(&told), "{told} messages in an hour");
    let state = pair.desks[0].notices.state.lock().expect("free");
    assert!(state.book.incidents.len() <= 100);
    assert!(state.book.incidents.iter().all(|one| one.lines.len() <= 20));
}

#[test]
fn what_the_engine_knows_to_be_over_does_not_stay_open() {
    let mut book = IncidentLog::default();
    for (subject, event) in [("laptop", "node-dead"), ("old", "node-dead"), ("mini", "node-dead")] {
        let peer = Some(subject.to_owned());
        let record = Record { node: "pi".into(), peer, ..Record::new(event, "error", subject) };
        book.take(&record, (1000.0, 1000.0), "pi", &[]);
    }
    let node = |name, state| serde_json::json!({ "name": name, "state": state });
    let nodes = [node("pi", "alive"), node("laptop", "alive"), node("mini", "dead")];
    let report = serde_json::from_value(serde_json::json!({ "node": "pi", "nodes": nodes }));
    let report = report.expect("a report");
    let facts = super::snapshot::StatusView(&report);
    let open = |book: &IncidentLog| {
        let open = book.incidents.iter().filter(|one| one.ended.is_none());
        open.map(|one| one.subject.clone()).collect::<Vec<_>>()
    };
    book.compare(&facts, 1010.0);
    assert_eq!(open(&book), ["node:laptop", "node:mini"], "`old` is no node any more");
    book.compare(&facts, 1100.0);
    assert_eq!(open(&book), ["node:mini"]);
}

#[test]
fn what_happened_long_before_anybody_wanted_to_be_told_is_no_news() {
    let desk = notices("pi", &[notify()], "/nonexistent".into());
    let mut state = NotifierState {
        scene: ServingSnapshot { now: 1e9, ..ServingSnapshot::default() },
        ..NotifierState::default()
    };
    let wall = std::time::SystemTime::now().duration_since(std::time::SystemTime::UNIX_EPOCH);
    let wall = wall.expect("after 1970").as_secs_f64();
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
        assert!(!desk.take(&mut state, "laptop", &all));
    }
    assert_eq!(news(&state.book, &desk.ways[0], &state.scene).due, None);
    assert!(desk.take(&mut state, "laptop", &[old(2000, 10.0)]), "this is news");
    state.scene.now += 100.0;
    assert!(desk.take(&mut state, "laptop", &[old(2001, 0.0)]), "its clock was never set");
}

#[test]
fn a_new_way_tells_of_what_lasts_and_not_of_the_past() {
    let mut book = IncidentLog::default();
    let of = |event: &str, peer: &str| Record {
        node: "pi".into(),
        peer: Some(peer.into()),
        group: Some("web".into()),
        ..Record::new(event, "notice", event)
    };
    for record in [of("takeover", "laptop"), of("node-alive", "laptop"), of("node-dead", "mini")] {
        book.take(&record, (1000.0, 1000.0), "pi", &[]);
    }
    book.incidents[0].ended = Some(1001.0);
    let way = NotifyChannel::all(&[notify()]).remove(0);
    book.welcome(std::slice::from_ref(&way.id));
    let told = news(&book, &way, &ServingSnapshot { now: 1100.0, ..ServingSnapshot::default() });
    let told: Vec<&str> = told.parts.iter().map(|part| part.incident.subject.as_str()).collect();
    assert_eq!(told, ["node:mini"]);
}
