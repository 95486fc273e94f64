//! Tests of the status page.
use super::*;
use Language::{English, Spanish};
use latido_api::health::HealthState;
use latido_api::history::Record;
use latido_api::states::StateWord;
use latido_core::io::Phase;
use std::sync::Arc;
use std::time::Duration;

/// Size limit in bytes for all that a browser fetches for the page, with buttons for 24 resources.
const WHOLE_MAX: usize = 80_000;

fn whole(view: &View, language: Language) -> String {
    super::whole(view, language.into())
}

/// The text that a reader sees.
fn shown(page: &str) -> String {
    let text = page.split('<').filter_map(|piece| piece.split_once('>')).map(|(_, text)| text);
    text.collect::<Vec<_>>().join(" ").split_whitespace().collect::<Vec<_>>().join(" ")
}

fn first_sentence(page: &str) -> String {
    let (_, rest) = page.split_once("<h1").expect("a heading");
    let heading = rest.split_once("</h1>").expect("its end").0;
    shown(&format!("<h1{heading}"))
}

#[test]
fn the_first_sentence_says_what_matters_most() {
    let rendered = |view: &View, language| first_sentence(&whole(view, language));
    assert_eq!(rendered(&samples::healthy(), English), "All is well.");
    assert_eq!(rendered(&samples::healthy(), Spanish), "Todo va bien.");
    assert_eq!(
        rendered(&samples::dead_node(), English),
        "All services are running, but debian is offline."
    );
    assert_eq!(rendered(&samples::failing_service(), English), "web is failing.");
    assert_eq!(
        rendered(&samples::two_owners(), English),
        "Split brain: web is running on pi and debian."
    );
    let mut silent = samples::healthy();
    silent.age = Duration::from_secs(60);
    assert_eq!(rendered(&silent, English), "The daemon on pi is not responding.");
    silent.status = None;
    assert_eq!(rendered(&silent, English), "The daemon on pi is not responding.");
}

#[test]
fn a_report_from_before_a_takeover_is_no_second_owner() {
    // The node has just lost power; its last report is still cached.
    let mut view = samples::dead_node();
    let mut stale = samples::healthy().others.remove(0);
    stale.age = Duration::from_secs(4);
    view.others = vec![stale];
    Arc::make_mut(view.status.as_mut().expect("a report")).nodes[0].silence_ms = Some(5_000);
    for served in Arc::make_mut(&mut view.served) {
        served.began.insert("pi".into(), view.now - 2.0);
    }
    let page = whole(&view, English);
    assert_eq!(first_sentence(&page), "All services are running, but debian is offline.");
    assert!(shown(&page).contains("web on pi"), "{}", shown(&page));

    // The peer's engine hangs while its web companion keeps serving the last known state.
    let mut view = samples::two_owners();
    view.others[0].age = Duration::from_secs(60);
    assert!(!whole(&view, English).contains("Split brain"));
}

#[test]
fn confirm_dead_is_not_suggested_for_a_responding_node() {
    let mut view = samples::two_owners();
    let owner = Arc::make_mut(view.status.as_mut().expect("a report"));
    (owner.groups[0].owner, owner.groups[0].local) = (None, Phase::Stopped.into());
    owner.groups[0].held_back = Some("debian still responds on its addresses".into());
    let text = shown(&whole(&view, English));
    assert!(text.contains("debian is running and its status page responds"), "{text}");
    assert!(!text.contains("confirm-dead") && !text.contains("is dead"), "{text}");
}

#[test]
fn a_missing_node_is_reported_once() {
    let mut view = samples::dead_node();
    let rendered = |view: &View| whole(view, English).matches("<li").count();
    let before = rendered(&view);
    view.problems = vec![msg!(web_peer_unreachable, node = "debian", why = msg!(web_peer_silent))];
    assert_eq!(rendered(&view), before);
    view.problems = vec!["the page of pi has no certificate".into()];
    assert_eq!(rendered(&view), before + 1);
}

#[test]
fn what_runs_nowhere_is_down_and_what_was_stopped_on_purpose_is_not() {
    let mut view = samples::healthy();
    let change = |view: &mut View, by_hand: bool| {
        for status in
            view.status.iter_mut().chain(view.others.iter_mut().flat_map(|one| &mut one.status))
        {
            let group = &mut Arc::make_mut(status).groups[0];
            (group.owner, group.stopped_by_hand) = (None, by_hand);
            group.health.state =
                if by_hand { HealthState::Stopped } else { HealthState::Down }.into();
            (group.state, group.local) = (Phase::Stopped.into(), Phase::Stopped.into());
        }
    };
    change(&mut view, false);
    assert_eq!(first_sentence(&whole(&view, English)), "web is down.");
    change(&mut view, true);
    assert_eq!(first_sentence(&whole(&view, English)), "All is well.");
    assert!(shown(&whole(&view, Spanish)).contains("web detenido manualmente"));
}

#[test]
fn all_is_well_only_while_every_group_serves_or_is_stopped() {
    use HealthState::{Down, Failing, Serving, Starting, Stopped, Unknown};
    for (state, planned, expected) in [
        (Serving, false, "All is well."),
        (Stopped, true, "All is well."),
        (Starting, false, "web is starting on debian."),
        (Failing, false, "web is failing."),
        (Down, false, "web is down."),
        (Down, true, "web is briefly unavailable, as planned."),
        (Unknown, false, "The state of web is unknown."),
    ] {
        let mut view = samples::healthy();
        let status = Arc::make_mut(view.status.as_mut().expect("a report"));
        let health = &mut status.groups[0].health;
        (health.state, health.planned, health.since_s) = (state.into(), planned, 2);
        assert_eq!(health_problems(status).is_empty(), expected == "All is well.", "{state:?}");
        assert_eq!(first_sentence(&whole(&view, English)), expected);
    }
}

#[test]
fn a_node_that_is_cut_off_claims_nothing_about_the_others() {
    let page = whole(&samples::cut_off(), English);
    assert_eq!(first_sentence(&page), "pi is isolated.");
    let text = shown(&page);
    assert!(text.contains("web unknown") && text.contains("debian unknown"), "{text}");
    assert!(!text.contains("is dead"), "{text}");
}

#[test]
fn certificates_have_their_days_and_a_warning_two_weeks_before() {
    let page = whole(&samples::logged_in(), English);
    assert!(page.contains("<span>expires in 61 days</span>"), "{page}");
    assert!(page.contains("<span class=\"bad\">expires in 9 days: renew it"), "{page}");
}

#[test]
fn the_page_and_its_assets_fit_the_size_limit() {
    for (name, view) in samples::all() {
        let page = whole(&View { user: Some("ana".into()), ..view }, Spanish);
        let all = page.len() + STYLE.len() + SCRIPT.len();
        println!("{name}: {} + {} + {}", page.len(), STYLE.len(), SCRIPT.len());
        assert!(all < WHOLE_MAX, "{name}: {all} bytes");
    }
}

#[test]
fn nothing_from_outside_becomes_markup() {
    let odd = "</p><script>alert('1')</script><img src=x onerror=\"alert(2)\">&lt;";
    let mut view = samples::logged_in();
    (view.cluster, view.node, view.user) = (odd.into(), odd.into(), Some(odd.into()));
    view.open = vec![(odd.into(), odd.into())];
    let event = Record { node: odd.into(), group: Some(odd.into()), ..Record::new(odd, odd, odd) };
    view.events = crate::history::ShownEvent::last(&[event], &[]);
    (view.refusal, view.place) = (Some(odd.into()), odd.into());
    for status in
        view.status.iter_mut().chain(view.others.iter_mut().flat_map(|one| &mut one.status))
    {
        let report = Arc::make_mut(status);
        report.links.iter_mut().for_each(|link| link.name = odd.into());
        report.conditions.iter_mut().for_each(|one| (one.name, one.why) = (odd.into(), odd.into()));
        for node in &mut report.nodes {
            (node.name, node.state) = (odd.into(), StateWord::from(odd));
        }
        for group in &mut report.groups {
            (group.name, group.candidates) = (odd.into(), vec![odd.into()]);
            for resource in &mut group.resources {
                (resource.name, resource.state) = (odd.into(), "failed".into());
                resource.why = Some(odd.into());
            }
        }
        let defect = latido_api::problems::ProblemKind::Other.about("", odd.into());
        latido_api::problems::complete(report, vec![defect]);
    }
    let action = FormAction { what: odd.into(), group: odd.into(), ..FormAction::default() };
    for language in [English, Spanish] {
        let pages = [
            whole(&view, language),
            part(&view, language.into()),
            confirm(&view, language.into(), &action),
            login(&view, language.into(), Some(&odd.into())),
            message(language.into(), &odd.into(), &odd.into()),
        ];
        for page in pages {
            assert!(!page.contains("<script>") && !page.contains("<img"), "{page}");
            assert!(page.contains("&lt;script&gt;"), "it is shown as text: {page}");
        }
    }
}

#[test]
fn the_page_obeys_its_content_security_policy() {
    for (name, view) in samples::all() {
        let page = whole(&view, English);
        // No inline styles or scripts: the Content-Security-Policy forbids them.
        assert!(!page.contains(" style=") && !page.contains("<style"), "{name}");
        assert!(!page.contains(" onclick") && !page.contains("http://www.google"), "{name}");
        assert!(
            page.contains(&part(&view, English.into())),
            "{name}: the part is what stands in the whole"
        );
    }
}

#[test]
fn the_page_changes_only_with_the_state() {
    let mut later = samples::healthy();
    let before = part(&later, English.into());
    (later.now, later.age) = (later.now + 1.0, Duration::from_millis(900));
    assert_eq!(part(&later, English.into()), before, "it would be sent each second");
}

#[test]
fn actions_are_for_those_who_have_logged_in() {
    let view = samples::logged_in();
    let page = whole(&view, English);
    for field in ["takeover", "standby", "maintenance", "acknowledge", "restart", "clear"] {
        assert!(page.contains(&format!("name=\"do\" value=\"{field}\"")), "{field}");
    }
    assert!(page.contains(&view.token));
    let page = whole(&View { user: None, ..view }, English);
    assert!(!page.contains("<form"), "{page}");
}

#[test]
fn the_confirmation_describes_the_effect() {
    let group = "mail".to_owned();
    let action = FormAction {
        what: "takeover".into(),
        node: "debian".into(),
        group,
        ..FormAction::default()
    };
    let page = confirm(&samples::logged_in(), English.into(), &action);
    let text = shown(&page);
    assert!(text.contains("Move mail to debian?"), "{text}");
    assert!(text.contains("mail will stop on pi and then start on debian."), "{text}");
    assert!(text.contains("Last time this took 0.6 s."), "{text}");
    assert!(
        page.contains("action=\"/do?lang=en\"") && page.contains("value=\"takeover\""),
        "{page}"
    );
}

#[test]
fn the_language_comes_from_the_query_or_the_browser() {
    let choose = choose_language;
    assert_eq!(choose(Some("es"), Some("en")), Spanish);
    assert_eq!(choose(None, Some("de-DE,es-ES;q=0.9,en;q=0.8")), Spanish);
    assert_eq!(choose(Some("ñ"), Some("fr")), English);
    assert_eq!(choose(None, None), English);
}

#[test]
fn watched_services_are_sorted_and_can_be_filtered() {
    let (view, known) = (samples::logged_in(), Ok(samples::watched()));
    let page = |query: &[(&str, &str)]| {
        let field = |name: &str| query.iter().find(|it| it.0 == name).map(|it| it.1.to_owned());
        WatchesPage { view: &view, known: &known, filter: &WatchFilter::of(&field) }
            .part(English.into())
    };
    let rows = |page: String| {
        let names = page.split("<tr id=\"s:").skip(1).filter_map(|rest| rest.split('"').next());
        names.collect::<Vec<_>>().join(" ")
    };
    assert_eq!(rows(page(&[])), "servers:imap servers:http printer:ipp backup:night routers:ping");
    assert_eq!(rows(page(&[("only", "on")])), "servers:imap printer:ipp backup:night");
    assert_eq!(rows(page(&[("find", "FIBRE")])), "routers:ping");
    assert!(page(&[]).contains("recovered") && !page(&[("hours", "1")]).contains("recovered"));
    assert!(page(&[]).contains("href=\"http://www.lan/\"") && !page(&[]).contains("javascript:"));
}

#[test]
fn of_a_thousand_real_servers_the_failed_one_comes_first() {
    let view = samples::balanced(997);
    let page = whole(&view, English);
    assert!(page.len() + STYLE.len() + SCRIPT.len() < WHOLE_MAX, "{}", page.len());
    let text = shown(&page);
    let (director, standby) = text.split_once("fwmark6 7").expect("both services");
    for part in [
        "Servers available: 997 of 1000. [2001:db8::1029]:25 down: connection refused",
        "drained Weight 0. Connections: 17 active",
        "And 938 more: see latido balance status",
    ] {
        assert!(director.contains(part), "{part}: {director}");
    }
    assert!(standby.contains("pi is not the director") && !standby.contains("17 active"));
    assert!(whole(&view, Spanish).contains("caído: conexión rechazada"));
    assert!(!whole(&samples::healthy(), English).contains("Load balancing"));
}

#[test]
fn a_visitor_gets_the_headline_and_the_figures_but_no_outside_text() {
    for (name, view) in samples::all() {
        let names = view.status.iter().flat_map(|it| public_names(it)).collect::<Vec<_>>();
        let visitor = Reader::visitor(English, &names);
        let page = super::whole(&view, visitor);
        assert_eq!(first_sentence(&page), first_sentence(&whole(&view, English)), "{name}");
        assert!(!page.contains("Bad Gateway") && !page.contains("ana: takeover"), "{name}");
        let figures = |reader| availability::section(&view, reader).into_string();
        assert_eq!(figures(visitor), figures(English.into()), "{name}");
    }
    assert!(whole(&samples::failing_service(), English).contains("Bad Gateway"));
}

#[test]
fn unplanned_outages_are_listed_first_and_the_rest_are_counted() {
    use latido_api::history::{Availability, Outage, Span};
    let mut view = samples::healthy();
    let outage = |day: u32| {
        let from = view.now - f64::from(day) * 86_400.0;
        let cause = if day == 25 { "check" } else { "drill" }.into();
        Outage { span: Span { from, to: from + 1.0 }, planned: day != 25, cause, lasts: false }
    };
    let (known, outages) = (Span { from: 1.0, to: view.now }, (1..=25).rev().map(outage).collect());
    let all = Availability { known, outages, ..Availability::default() };
    view.served = [crate::view::GroupUptime::of(&[], ("web", &all), None, view.now)].into();
    let text = shown(&whole(&view, English));
    let list = text.split_once("25 s of downtime").expect("a list").1;
    assert!(list.find("it failed its check") < list.find("a drill"), "{list}");
    assert!(list.contains("it failed its check") && list.contains("15 more"), "{list}");
}
