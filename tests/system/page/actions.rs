//! The buttons of a logged-in user, in a real browser.
use super::{NODES, PAGE, Pages, SHARED};
use crate::mon::scene::{Cluster, OPEN};
use crate::notify::receivers::{respond_ok, titles};
use crate::web::scene::{add_user, pair, until};
use crate::world::Scene;
use crate::world::web::Web;
use latido_lab::wait;
use serde_json::Value;
use std::time::Duration;

fn has(line: &Value, field: &str, words: &str) -> bool {
    line[field].to_string().contains(words)
}

/// Opens a page once the nodes' companions have met, and logs in.
fn logged_in(scene: &Scene, address: &str) -> Pages {
    add_user(scene, "ana", "correct horse");
    until(scene, &[NODES[0]], "both nodes", |reply| reply.body.contains("10.77.0.2:7694"));
    until(scene, &[NODES[1]], "both nodes", |reply| reply.body.contains("10.77.0.1:7694"));
    let pages = Pages::open(scene, &[address]);
    pages.call(&["click", "nav a[href^='/login']"]);
    pages.call(&["fill", "#user", "ana"]);
    pages.call(&["fill", "#password", "correct horse"]);
    pages.call(&["click", "form.login button"]);
    pages.until(0, "the user", |line| has(line, "user", "ana"));
    pages
}

fn ask_for_standby(pages: &Pages, node: &str) {
    pages.call(&["click", &format!("text=Manage {node}")]);
    pages.call(&["click", &format!("text=Put {node} in standby")]);
    pages.until(0, "the question", |line| line["first"] == format!("Put {node} in standby?"));
}

fn standbys(scene: &Scene) -> Vec<Value> {
    let nodes = scene.status("pi")["nodes"].as_array().cloned().unwrap_or_default();
    nodes.into_iter().filter(|it| it["standby"] == true).map(|it| it["name"].clone()).collect()
}

#[test]
fn a_question_that_is_open_while_the_address_moves_is_not_answered_for_another_state() {
    let scene = pair(PAGE);
    let pages = logged_in(&scene, SHARED);
    ask_for_standby(&pages, "pi");
    scene.latido_ok("pi", &["switchover"]);
    pages.call(&["click", "text=Confirm"]);
    pages.until(0, "a refusal", |line| has(line, "lead", "Nothing was done"));
    assert_eq!(standbys(&scene), [""; 0]);

    pages.call(&["click", "text=Back to status"]);
    ask_for_standby(&pages, "pi");
    pages.call(&["click", "text=Confirm"]);
    scene.wait("pi's standby", || (standbys(&scene) == ["pi"]).then_some(()));
}

#[test]
fn a_refusal_appears_while_the_peer_is_off_and_is_never_a_problem() {
    let scene = pair(PAGE);
    let pages = logged_in(&scene, NODES[0]);
    scene.cut_power("laptop");
    pages.until(0, "the loss", |line| has(line, "first", "laptop is offline"));
    ask_for_standby(&pages, "pi");
    pages.call(&["click", "text=Confirm"]);
    pages.until(0, "the refusal", |line| has(line, "refusal", "laptop is unreachable"));
    scene.boot("laptop");
    pages.until(0, "no problem", |line| line["first"] == "All is well." && line["problems"] == "");
}

#[test]
fn a_watch_has_one_acknowledgement_and_its_filter_survives_a_login() {
    let service = |name| {
        format!(
            "service {name}\ninterval 1s\nmonitor file.monitor\nperiod\nalertevery 1h\nalert notify.alert\n"
        )
    };
    let names = ["mail-a", "mail-b", "mail-c", "other"];
    let hook = "[[notify]]\nwebhook = 'http://10.77.0.3:8000/'\ngather = '0s'\nrepeat = '2s'\n";
    let mon_cf = format!("watch host\n{}", names.map(service).concat());
    let site = Cluster::new(&mon_cf, OPEN, &format!("{PAGE}{hook}"));
    let web = Web::start(&site, 8000, respond_ok);
    site.start();
    names[..3].iter().for_each(|name| _ = site.setup.write(name, "host\n"));
    let pages = logged_in(&site, &format!("{}watches?find=mail", NODES[1]));
    pages.call(&["click", "text=Español"]);
    let line = pages.until(0, "Spanish", |line| has(line, "first", "3 servicios"));
    assert!(has(&line, "rows", "mail-a") && !has(&line, "rows", "other"), "{line}");
    site.wait("a reminder", || titles(&web, "/").into_iter().find(|it| it.contains("ongoing")));

    // On the page of the watches, on the main page, and by disabling.
    pages.call(&["click", "[id='s:host:mail-a'] td summary"]);
    pages.call(&["click", "button[value='ack service host mail-a']"]);
    pages.call(&["click", ".verdict .do a"]);
    pages.until(0, "two open", |line| has(line, "open", "mail-b") && !has(line, "open", "mail-a"));
    pages.call(&["click", ".open li:has-text('mail-b') button"]);
    site.until_service("pi", "mail-b", |it| it["acknowledged"].to_string().contains("ana"));
    site.latido_ok("pi", &["monitor", "disable", "host/mail-c"]);
    pages.until(0, "none open", |line| has(line, "from", "laptop") && line["open"] == "");
    site.wait("pi to know", || {
        let list = site.latido_ok("pi", &["notify", "list"]);
        (list.matches("acknowledged by").count() == 3).then_some(())
    });
    // One may be on its way.
    let sent = titles(&web, "/").len() + 1;
    let more = || titles(&web, "/").get(sent).cloned();
    wait::never(Duration::from_secs(7), "a reminder", more).expect("none");

    site.latido_ok("pi", &["monitor", "enable", "host/mail-c"]);
    pages.until(0, "one open again", |line| has(line, "open", "mail-c"));
    site.latido_ok("pi", &["notify", "ack", "mail-c"]);
    site.until_service("laptop", "mail-c", |it| !it["acknowledged"].is_null());
}
