//! Sample situations that the page must make clear at a glance, built as the web companion builds
//! them: from reports of the nodes and from records.
use super::{FormAction, WatchFilter, WatchesPage};
use crate::history::ShownEvent;
use crate::view::{GroupUptime, PeerView, View};
use latido_api::ConditionReport;
use latido_api::balance::{BalanceReport, BalanceSummary, RealServerReport, VirtualServiceReport};
use latido_api::health::{HealthReport, HealthState};
use latido_api::history::{Objective, Record, RecordTerm};
use latido_api::history::{Span, availability};
use latido_api::report::{
    CheckReport, GroupReport, LinkReport, MaintenanceReport, NodeReport, PeerLinkReport, Quorum,
    Report, ResourceReport, TermReport,
};
use latido_api::states::StateWord;
use latido_api::watched::Overview;
use latido_core::io::{LinkState, NodeState, Phase};
use latido_messages::{Language, msg};
use std::sync::Arc;
use std::time::Duration;

/// The samples' current time: about 03:00, depending on the machine's time zone.
pub(super) const NOW: f64 = 1_798_082_000.0;
const DAY: f64 = 86_400.0;
const LINKS: [&str; 3] = ["eth0 broadcast", "eth1 broadcast", "/dev/ttyUSB0"];

/// Each situation, with the name of its screenshot.
pub(super) fn all() -> Vec<(&'static str, View)> {
    vec![
        ("well", healthy()),
        ("dead-node", dead_node()),
        ("failing-service", failing_service()),
        ("two-owners", two_owners()),
        ("cut-off", cut_off()),
        ("logged-in", logged_in()),
        ("first-day", first_day()),
        ("eight", eight(8)),
        ("balance", balanced(3)),
    ]
}

/// The files that a browser needs to show all samples.
pub(crate) fn pages() -> Vec<(String, String)> {
    use Language::{English, Spanish};
    let mut pages: Vec<(String, String)> = Vec::new();
    let mut add = |name: &str, text: String| pages.push((name.to_owned(), text));
    add("style.css", super::STYLE.to_owned());
    add("page.js", super::SCRIPT.to_owned());
    for (name, view) in all() {
        for language in [English, Spanish] {
            add(&format!("{name}.{}.html", language.code()), super::whole(&view, language.into()));
        }
    }
    let (known, filter) = (Ok(watched()), WatchFilter::default());
    for (view, language) in [(healthy(), English), (logged_in(), Spanish)] {
        let page = WatchesPage { view: &view, known: &known, filter: &filter };
        add(&format!("watches.{}.html", language.code()), page.whole(language.into()));
    }
    let view = logged_in();
    let (what, node, group) = ("takeover".into(), "debian".into(), "mail".into());
    let action = FormAction { what, node, group, ..FormAction::default() };
    add("confirm.en.html", super::confirm(&view, English.into(), &action));
    add("login.en.html", super::login(&view, English.into(), Some(&msg!(page_login_wrong))));
    add("login.es.html", super::login(&view, Spanish.into(), None));
    let (title, text) = (msg!(web_refused, status = 409), msg!(web_unknown_action, action = "x"));
    add("message.en.html", super::message(English.into(), &title, &text));
    pages
}

/// Watched services in every state.
pub(super) fn watched() -> Overview {
    let now = NOW as u64;
    let healthy = |name: &str| {
        serde_json::json!({
            "name": name, "state": "well", "last": now - 20, "next_in_s": 40,
            "times_us": times_us(4_000)[10..],
            "certificate_expires": (name == "http").then_some(now + 5_300_000),
        })
    };
    let past = |ago: u64, kind: &str, service: &str| {
        serde_json::json!({
            "kind": kind, "watch": "servers", "service": service, "time": now - ago,
            "summary": "mail.lan",
        })
    };
    let all = serde_json::json!({
        "now": now,
        "watches": [
            { "name": "backup", "hosts": ["nas"],
              "services": [{ "name": "night", "state": "untested" }] },
            { "name": "printer", "hosts": ["printer"], "disabled": "luis: sold",
              "services": [healthy("ipp")] },
            { "name": "routers", "hosts": ["fibre", "mobile"], "services": [healthy("ping")] },
            { "name": "servers", "hosts": ["www.lan", "mail.lan"], "services": [healthy("http"), {
                "name": "imap", "description": "Mailboxes", "state": "failing",
                "summary": "mail.lan",
                "detail": "mail.lan: connection refused: nothing is listening on that port",
                "last": now - 5,
                "next_in_s": 55, "failing_since": now - 600, "acknowledged": "ana: on my way",
                "times_us": ([&times_us(30_000)[20..], &[None; 10]].concat()),
            }] },
        ],
        "cross_views": [{ "name": "office", "description": "What people use", "services": [
            { "name": "Mail", "failed": ["mail.lan (imap)"], "url": "javascript:alert(1)" },
            { "name": "Shop", "url": "http://www.lan/" },
            { "name": "Fax", "unknown": ["fax/ping"] },
        ] }],
        "history": [
            past(600, "alert", "imap"),
            past(90_000, "upalert", "http"),
            past(90_300, "alert", "http"),
        ],
    });
    Overview::read(&all.to_string()).unwrap_or_default()
}

fn texts<const N: usize>(names: [&str; N]) -> Vec<String> {
    names.map(str::to_owned).to_vec()
}

fn resource(name: &str, kind: &str, state: &str) -> ResourceReport {
    let since_s = Some(260_000);
    ResourceReport {
        name: name.into(),
        kind: kind.into(),
        state: state.into(),
        since_s,
        watched_by: if kind == "service" {
            "its processes and its status"
        } else {
            "Latido itself, which restores it"
        }
        .into(),
        ..ResourceReport::default()
    }
}

fn health(state: HealthState, since_s: u64) -> HealthReport {
    HealthReport { state: state.into(), since_s, ..HealthReport::default() }
}

/// Response times that vary around `usual`.
fn times_us(usual: u32) -> Vec<Option<u32>> {
    (0..40).map(|n| Some(usual + usual * (n * n % 7) / 9 + usual * u32::from(n == 23))).collect()
}

fn group(name: &str, owner: &str, me: &str, count: u32, resources: &[(&str, &str)]) -> GroupReport {
    let runs = if owner == me { Phase::Running } else { Phase::Stopped };
    let state = if owner == me { "running" } else { "" };
    let resources = resources.iter().map(|(name, kind)| resource(name, kind, state)).collect();
    GroupReport {
        name: name.into(),
        owner: Some(owner.into()),
        state: Phase::Running.into(),
        health: health(HealthState::Serving, 267_840),
        local: runs.into(),
        term: TermReport { count, node: owner.into() },
        able: true,
        candidates: texts(["debian", "pi"]),
        prefer: texts(["debian", "pi"]),
        resources,
        ..GroupReport::default()
    }
}

fn node(name: &str, me: &str, links: &[&str]) -> NodeReport {
    let link = |name: &&str| PeerLinkReport {
        name: (*name).into(),
        state: LinkState::Up.into(),
        ..PeerLinkReport::default()
    };
    let links = if name == me { Vec::new() } else { links.iter().map(link).collect() };
    let state = NodeState::Alive.into();
    NodeReport { name: name.into(), state, me: name == me, links, ..NodeReport::default() }
}

/// A healthy cluster as seen from one node.
fn report(me: &str) -> Report {
    let link = |name: &str| LinkReport { name: name.into(), up: true, ..LinkReport::default() };
    let web = [("192.168.0.20/24", "address"), ("nginx", "service")];
    let mail = [("192.168.0.25/24", "address"), ("postfix", "service"), ("dovecot", "service")];
    let mut groups = vec![group("web", "debian", me, 7, &web), group("mail", "pi", me, 4, &mail)];
    if me == "debian" {
        groups[0].resources[1].checks = vec![CheckReport {
            text: "https://192.168.0.20/: 12ms  200 OK".into(),
            ok: true,
            kind: "https://192.168.0.20/".into(),
            times_us: times_us(11_000),
            certificate_expires: Some((NOW + 61.5 * DAY) as i64),
        }];
    }
    Report {
        ok: true,
        node: me.into(),
        version: "0.1.0".into(),
        ready: true,
        authenticated: true,
        quorum: Quorum { rule: "assume-dead".into(), ..Quorum::default() },
        nodes: vec![node("debian", me, &LINKS), node("pi", me, &LINKS)],
        links: LINKS.map(link).to_vec(),
        groups,
        ..Report::default()
    }
}

/// A record `ago` seconds before now.
fn record(node: &str, ago: f64, event: &str, group: &str, cause: &str) -> Record {
    let text = |text: &str| Some(text.to_owned()).filter(|text| !text.is_empty());
    Record {
        number: 1_000_000 - ago as u64 / 10,
        node: node.into(),
        time: NOW - ago,
        group: text(group),
        cause: text(cause),
        ..Record::new(event, "notice", format!("{event} {group}"))
    }
}

fn term(count: u32, node: &str) -> Option<RecordTerm> {
    Some(RecordTerm { count, node: node.into() })
}

/// The records of a takeover (`dead`) or a switchover.
fn moves(from: &str, to: &str, ago: f64, group: &str, count: u32, dead: bool) -> Vec<Record> {
    let (event, cause) =
        if dead { ("takeover", "owner-dead") } else { ("switchover", "handed-over") };
    let lost_ms = Some(if dead { 1_300.0 } else { 210.0 });
    let claim = Record {
        peer: dead.then(|| from.to_owned()),
        term: term(count, to),
        ..record(to, ago - 1.0, event, group, cause)
    };
    let runs = record(to, ago - 1.3, "group-running", group, cause);
    let runs = Record { term: term(count, to), lost_ms, ..runs };
    let mut all = Vec::new();
    if dead {
        let silent = record(to, ago - 0.9, "node-dead", "", "silent");
        all.push(Record { peer: Some(from.into()), ..silent });
    } else {
        let stopped = record(from, ago - 0.4, "group-stopped", group, "hand-over");
        all.push(record(from, ago, "group-stopping", group, "hand-over"));
        all.push(Record { took_ms: Some(400.0), ..stopped });
    }
    all.extend([claim, runs]);
    all
}

/// The pair's history of the last few weeks.
fn history() -> Vec<Record> {
    let runs = |node: &str, ago: f64, group: &str, count: u32| {
        let first = record(node, ago, "group-running", group, "free");
        Record { term: term(count, node), ..first }
    };
    let mut all = vec![
        record("debian", 75.0 * DAY, "started", "", "boot"),
        record("pi", 75.0 * DAY - 5.0, "started", "", "boot"),
        runs("debian", 75.0 * DAY - 40.0, "web", 1),
        runs("pi", 75.0 * DAY - 41.0, "mail", 1),
    ];
    all.extend(moves("debian", "pi", 41.3 * DAY, "web", 2, true));
    let alive = record("pi", 41.2 * DAY, "node-alive", "", "");
    all.push(Record { peer: Some("debian".into()), ..alive });
    all.extend(moves("pi", "debian", 41.1 * DAY, "web", 3, false));
    // A power cut affected both nodes.
    for (node, group, count) in [("debian", "web", 4), ("pi", "mail", 2)] {
        let started = record(node, 12.5 * DAY, "started", "", "boot");
        all.push(Record { lost_ms: Some(1_080_000.0), ..started });
        all.push(runs(node, 12.5 * DAY - 31.0, group, count));
    }
    let by = Some("ana".to_owned());
    let command = record("debian", 3.2 * DAY + 1.0, "command", "mail", "takeover");
    all.push(Record { by, text: "ana: takeover mail".into(), ..command });
    all.extend(moves("pi", "debian", 3.2 * DAY, "mail", 3, false));
    all.extend(moves("debian", "pi", 3.1 * DAY, "mail", 4, false));
    all
}

fn view(own: Report, others: Vec<Report>, history: &[Record]) -> View {
    let neighbour = |report: Report| PeerView {
        name: report.node.clone(),
        status: Some(Arc::new(report)),
        age: Duration::from_millis(700),
    };
    let served = |group: &GroupReport| {
        let objective = (group.name == "web").then_some(Objective(0.999));
        let all = availability(history, &group.name, Span { from: 0.0, to: NOW });
        GroupUptime::of(history, (&group.name, &all), objective, NOW)
    };
    let served: Arc<[GroupUptime]> = own.groups.iter().map(served).collect();
    View {
        node: own.node.clone(),
        cluster: "home".into(),
        now: NOW,
        age: Duration::from_millis(400),
        others: others.into_iter().map(neighbour).collect(),
        events: ShownEvent::last(history, &served),
        served,
        has_users: true,
        status: Some(Arc::new(own)),
        ..View::default()
    }
}

pub(super) fn healthy() -> View {
    view(report("pi"), vec![report("debian")], &history())
}

pub(super) fn dead_node() -> View {
    let mut own = report("pi");
    own.nodes[0].state = NodeState::Dead.into();
    own.nodes[0].silence_ms = Some(132_000);
    own.nodes[0].links.iter_mut().for_each(|link| link.state = LinkState::Down.into());
    let [web, mail] = &mut own.groups[..] else { panic!("two groups") };
    (web.owner, web.local) = (Some("pi".into()), Phase::Running.into());
    web.health.since_s = 130;
    web.resources.iter_mut().for_each(|resource| resource.state = "running".into());
    (web.candidates, mail.candidates) = (texts(["pi"]), texts(["pi"]));
    let mut history = history();
    history.extend(moves("debian", "pi", 131.9, "web", 8, true));
    View {
        others: vec![PeerView { name: "debian".into(), ..PeerView::default() }],
        ..view(own, vec![], &history)
    }
}

pub(super) fn failing_service() -> View {
    let mut other = report("debian");
    let nginx = &mut other.groups[0].resources[1];
    nginx.state = "failed".into();
    nginx.why = Some("https://192.168.0.20/: 502 Bad Gateway".into());
    (nginx.since_s, nginx.restarts) = (Some(250), 3);
    let check = &mut nginx.checks[0];
    (check.text, check.ok) = ("https://192.168.0.20/: 502 Bad Gateway".into(), false);
    check.times_us.extend([None; 9]);
    other.groups[0].failing = true;
    let mut own = report("pi");
    for report in [&mut own, &mut other] {
        let why = report.messages.add(&msg!(health_check, resource = "nginx", node = "debian"));
        report.groups[0].health = HealthReport { why, ..health(HealthState::Failing, 250) };
    }
    let mut history = history();
    let text = "web/nginx: https://192.168.0.20/: 502 Bad Gateway";
    history.push(Record { text: text.into(), ..record("debian", 250.0, "resource", "web", "") });
    view(own, vec![other], &history)
}

/// All heartbeat links are down, but the web companions still reach each other.
pub(super) fn two_owners() -> View {
    let view_of = |me: usize| {
        let mut report = report(["debian", "pi"][me]);
        let other = &mut report.nodes[1 - me];
        (other.state, other.silence_ms) = (NodeState::Dead.into(), Some(95_000));
        other.links.iter_mut().for_each(|link| link.state = LinkState::Down.into());
        let name = report.node.clone();
        for group in &mut report.groups {
            (group.owner, group.local) = (Some(name.clone()), Phase::Running.into());
            (group.candidates, group.health.since_s) = (vec![name.clone()], 92);
        }
        report
    };
    let mut history = history();
    history.extend(moves("debian", "pi", 94.0, "web", 8, true));
    history.extend(moves("pi", "debian", 93.9, "mail", 5, true));
    view(view_of(1), vec![view_of(0)], &history)
}

/// The node that serves the page has lost its own links.
pub(super) fn cut_off() -> View {
    let mut own = report("pi");
    own.cut_off = true;
    (own.nodes[0].state, own.nodes[0].silence_ms) = (NodeState::Dead.into(), Some(40_000));
    own.links.iter_mut().for_each(|link| link.up = false);
    own.groups.iter_mut().for_each(|group| group.health = health(HealthState::Unknown, 40));
    view(own, vec![], &history())
}

/// An administrator is doing maintenance on a node.
pub(super) fn logged_in() -> View {
    let mut own = report("pi");
    own.maintenance = Some(MaintenanceReport { left_s: Some(2_700) });
    own.groups[1].pinned = true;
    own.links[1].up = false;
    own.links[1].error = Some("eth1 has no carrier".into());
    own.nodes[0].links[1].state = LinkState::Down.into();
    let condition = |state: &str, why: &str| ConditionReport {
        required: None,
        name: "uplink".into(),
        state: state.into(),
        why: why.into(),
        since_s: 5_000,
        needed_by: texts(["web"]),
    };
    own.conditions = vec![condition("good", "")];
    let mut other = report("debian");
    other.conditions = vec![condition("bad", "8.8.8.8 does not answer")];
    View {
        user: Some("ana".into()),
        certificate_expires: Some((NOW + 9.5 * DAY) as i64),
        token: "0123456789abcdef0123456789abcdef".into(),
        open: vec![("link eth1".into(), "link eth1 broadcast is down on pi".into())],
        ..view(own, vec![other], &history())
    }
}

/// A view with `up` healthy real servers followed by one in every other state, and a service of the
/// other director.
pub(super) fn balanced(up: usize) -> View {
    let mut report = BalanceReport { node: "pi".into(), ..BalanceReport::default() };
    let refused = report.messages.add(&msg!(answer_refused));
    let states = std::iter::repeat_n("up", up).chain([
        "drained",
        "down",
        "unchecked",
        "fallback",
        "removed",
    ]);
    let server = |(number, state): (usize, &str)| RealServerReport {
        address: format!("[2001:db8::{}]:25", number + 31),
        state: state.into(),
        why: if state == "down" { refused.clone() } else { String::new() },
        weight: (state == "up").into(),
        active: if ["up", "drained", "removed"].contains(&state) { 17 } else { 0 },
        ..RealServerReport::default()
    };
    let service = |name: &str, group: &str, count| VirtualServiceReport {
        name: name.into(),
        group: group.into(),
        director: group == "mail",
        available: up as u32,
        servers: states.clone().enumerate().map(server).take(count).collect(),
        ..VirtualServiceReport::default()
    };
    report.services =
        vec![service("fwmark6 7", "web", up), service("tcp [2001:db8::21]:25", "mail", up + 5)];
    let (mut own, service) = (self::report("pi"), &report.services[1]);
    let (names, why) = (&service.servers[up + 1].address, msg!(answer_refused));
    let down = msg!(balance_servers_down, service = service.name, names, count = 1, why);
    let problems = vec![own.messages.add(&down)];
    own.balance = Some(BalanceSummary { problems, ..BalanceSummary::default() });
    View { balance: Some(Arc::new(report)), status: Some(Arc::new(own)), ..healthy() }
}

/// A view of a single node without any history.
pub(super) fn first_day() -> View {
    let mut own = report("pi");
    own.nodes.remove(0);
    own.groups.remove(0);
    own.groups[0].candidates = texts(["pi"]);
    own.groups[0].prefer = texts(["pi"]);
    let first = record("pi", 40.0, "group-running", "mail", "free");
    view(own, vec![], &[record("pi", 60.0, "started", "", "boot"), first])
}

/// The largest cluster: `most` nodes, links and groups, all with a long history.
pub(super) fn eight(most: usize) -> View {
    let names = |what: &str| (1..=most).map(|number| format!("{what}{number}")).collect::<Vec<_>>();
    let (nodes, links, groups) = (names("server-"), names("eth0 vlan "), names("customer-"));
    let links_of: Vec<&str> = links.iter().map(String::as_str).collect();
    let parts = [("192.168.0.20/24", "address"), ("nginx", "service"), ("postgresql", "service")];
    let report = |me: &String| {
        let pairs = groups.iter().zip(&nodes);
        let group = |(name, owner): (&String, &String)| GroupReport {
            candidates: nodes.clone(),
            prefer: nodes.clone(),
            ..group(name, owner, me, 3, &parts)
        };
        let link =
            |name: &String| LinkReport { name: name.clone(), up: true, ..LinkReport::default() };
        Report {
            node: me.clone(),
            nodes: nodes.iter().map(|name| node(name, me, &links_of)).collect(),
            links: links.iter().map(link).collect(),
            groups: pairs.map(group).collect(),
            quorum: Quorum { rule: StateWord::from("majority"), safe: true, ..Quorum::default() },
            ..report("pi")
        }
    };
    let mut history = Vec::new();
    for (group, node) in groups.iter().zip(&nodes) {
        history.push(record(node, 89.0 * DAY, "group-running", group, "free"));
    }
    for day in (1..85).rev() {
        for (number, group) in groups.iter().enumerate() {
            let (from, to) = (&nodes[number], &nodes[(number + 1) % most]);
            let ago = f64::from(day) * DAY + number as f64 * 60.0;
            history.extend(moves(from, to, ago, group, 2, true));
            history.extend(moves(to, from, ago - 30.0, group, 3, false));
        }
    }
    view(report(&nodes[0]), nodes[1..].iter().map(report).collect(), &history)
}
