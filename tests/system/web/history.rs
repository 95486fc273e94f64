//! The stored history, as shown by `latido events` and `latido report`.
use super::scene::{ADDRESS, curl, pair, until};
use crate::world::{PROGRAM, SOON, Scene};
use serde_json::Value;

/// Parses JSON Lines.
fn events(text: &str) -> Vec<Value> {
    text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()
}

#[test]
fn both_nodes_record_an_outage_and_a_node_that_was_off_catches_up() {
    let scene = pair("[metrics]\nlisten = \"0.0.0.0:7694\"\n");
    let served = |event: &Value| event["event"] == "group-running" && event["node"] == "pi";
    scene.wait("the other node's events", || {
        let (_, text) = scene.latido("laptop", &["events", "--json"]);
        events(&text).iter().any(served).then_some(())
    });
    scene.cut_power("pi");
    scene.settled("web", "laptop");
    let runs = |event: &Value| {
        event["event"] == "group-running" && event["node"] == "laptop" && event["group"] == "web"
    };
    let taken = scene.wait("the takeover among the events", || {
        let (_, text) = scene.latido("laptop", &["events", "--json"]);
        events(&text).into_iter().find(runs)
    });
    assert_eq!(taken["cause"], "owner-dead");
    let lost = taken["lost_ms"].as_f64().expect("a time");
    assert!((500.0..20_000.0).contains(&lost), "{taken}");

    scene.boot("pi");
    scene.met();
    // `pi` must show its peer's history, and its own from before the power cut.
    scene.wait("all of it on the node that was off", || {
        let (_, text) = scene.latido("pi", &["events", "--json"]);
        let all = events(&text);
        let own = all.iter().filter(|event| event["node"] == "pi" && event["event"] == "started");
        (own.count() == 2 && all.iter().any(runs)).then_some(())
    });
    let text = scene.latido_ok("pi", &["report", "--days", "1"]);
    for words in ["available", "unplanned    1, ", "its node died", "1 × takeover", "objective"] {
        assert!(text.contains(words), "{words}: {text}");
    }
    let (_, text) = scene.latido("pi", &["report", "--days", "1", "--csv"]);
    assert!(text.lines().nth(1).is_some_and(|line| line.starts_with("\"web\",")), "{text}");

    // The node that holds the address serves its own metrics.
    let metrics = format!("{ADDRESS}/metrics");
    let reply = until(&scene, &[&metrics], "the figures", |reply| {
        reply.body.contains("latido_desk_up{node=\"pi\"} 1")
    });
    for line in [
        "latido_group_owner{group=\"web\",node=\"laptop\"} 1",
        "latido_events_total{event=\"takeover\",group=\"web\"} 1",
        "latido_availability_objective{group=\"web\"} 0.999",
    ] {
        assert!(reply.body.contains(line), "{line}: {}", reply.body);
    }
    let open = curl(&scene, &["--header", "Accept: application/openmetrics-text", &metrics]);
    assert!(open.head.contains("application/openmetrics-text; version=1.0.0"), "{}", open.head);
    assert!(open.body.ends_with("# EOF\n"));
    assert_eq!(curl(&scene, &[ADDRESS]).status, 404, "there is no page");
}

#[test]
fn status_events_and_report_use_the_language_of_the_locale() {
    const ENGLISH: &str = "the is was has not and of for from with since ago here this node group \
        link running started dead alive owner term state served available safe lost up down";
    let scene = pair("[metrics]\nlisten = \"0.0.0.0:7694\"\n");
    scene.wait("the first owner's events", || {
        let (_, text) = scene.latido("laptop", &["events", "--json"]);
        let served = |event: &Value| event["event"] == "group-running" && event["node"] == "pi";
        events(&text).iter().any(served).then_some(())
    });
    scene.cut_power("pi");
    scene.settled("web", "laptop");
    let runtime = scene.runtime_dir("laptop");
    let spanish = |args: &[&str]| {
        let env = ["env", "LC_ALL=", "LC_MESSAGES=", "LANGUAGE=", "LANG=es_ES.UTF-8", PROGRAM];
        let command = [&env[..], args, &["--runtime-dir", runtime.as_str()]].concat();
        scene.node("laptop").run(command, SOON).expect("it ends").1
    };
    scene.wait("the takeover in the report", || {
        spanish(&["report", "--days", "1"]).contains("1 × relevo por fallo").then_some(())
    });
    for (args, expected) in [
        (&["status"][..], "PROBLEMAS"),
        (&["events"], "laptop ha asumido web de pi"),
        (&["events", "--all"], "grupo web"),
        (&["report", "--days", "1"], "imprevistas"),
    ] {
        let text = spanish(args);
        assert!(text.contains(expected), "{expected}: {text}");
        // Commands, options and keys are not translated.
        let prose = text.split('`').step_by(2).flat_map(str::split_whitespace);
        let words = prose.map(|word| word.trim_matches(['(', ')', ',', '.', ':', ';']));
        let is_english = |word: &&str| ENGLISH.split(' ').any(|it| word.eq_ignore_ascii_case(it));
        let english: Vec<&str> = words.filter(is_english).collect();
        assert!(english.is_empty(), "{english:?} in {args:?}: {text}");
    }
    assert!(spanish(&["report", "--html"]).contains("<h1>Disponibilidad: "));
    for (args, expected) in [
        (&["status", "--json"][..], "pi is dead"),
        (&["events", "--json"], "group web"),
        (&["report", "--days", "1", "--json"], "The last day"),
    ] {
        let text = spanish(args);
        assert!(text.contains(expected), "{expected}: {text}");
    }
}

/// A pair with a page and 32 groups.
fn large_pair() -> Scene {
    let group = |number| {
        format!(
            "[[group]]\nname = 'g{number}'\nresources = [{{ address = '10.77.0.{number}/24' }}]\n"
        )
    };
    pair(&format!("[page]\nlisten = '0.0.0.0:7694'\n{}", String::from_iter((101..132).map(group))))
}

#[test]
fn an_outage_outlives_its_records_in_the_report_and_on_the_page() {
    const MOVES: u32 = 30;
    let scene = large_pair();
    scene.cut_power("pi");
    scene.settled("web", "laptop");
    scene.boot("pi");
    scene.met();
    let web = |node| {
        let report = scene.latido_ok(node, &["report", "--days", "1", "--json"]);
        let report: Value = serde_json::from_str(&report).expect("JSON");
        let mut groups = report["groups"].as_array().into_iter().flatten();
        groups.find(|it| it["group"] == "web").cloned().expect("a row")
    };
    let move_to = |node| {
        scene.latido_ok(node, &["switchover", "--to", node]);
        scene.settled("web", node);
    };
    move_to("pi");
    let before = scene
        .wait("the move back", || Some(web("laptop")).filter(|it| it["moves"]["switchover"] == 1));
    (0..MOVES).for_each(|round| move_to(if round % 2 == 0 { "laptop" } else { "pi" }));
    let events = scene.latido_ok("laptop", &["events", "--since", "1d", "--json"]);
    assert!(!events.contains("owner-dead"), "the takeover's records are still there");
    for node in ["laptop", "pi"] {
        let after = scene.wait("all moves", || {
            let row = web(node);
            eprintln!("{node}: {}", row["moves"]);
            Some(row).filter(|it| it["moves"]["switchover"] == MOVES + 1)
        });
        let lost = |row: &Value| row["unplanned_s"].as_f64().expect("seconds");
        assert!((lost(&after) - lost(&before)).abs() < 0.1 && lost(&after) > 0.5, "{after}");
        assert!(after["unplanned"] == 1 && after["moves"]["takeover"] == 1, "{after}");
        assert_eq!(after["unknown_s"], 0.0, "{after}");
    }
    until(&scene, &[ADDRESS], "the outage", |it| it.body.contains("its node became unreachable"));
}

#[test]
fn the_page_answers_while_32_groups_move() {
    let scene = large_pair();
    for round in 0..8 {
        for node in ["pi", "laptop"] {
            let url = format!("http://10.77.0.{}:7694/health", if node == "pi" { 1 } else { 2 });
            let reply = until(&scene, &[&url], "a server", |reply| round > 0 || reply.status != 0);
            assert!(reply.status != 0 && !reply.body.contains("not responding"), "{reply:?}");
        }
        let owner = scene.status("pi")["groups"][0]["owner"].clone();
        scene.latido(owner.as_str().unwrap_or("pi"), &["switchover"]);
    }
}
