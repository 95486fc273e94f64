//! Access control of the page, tested with a non-graphical client.
use super::scene::{ADDRESS, Reply, SECURE, add_user, curl, pair, until};

const PAGE: &str = "[page]\nlisten = \"0.0.0.0:7694\"\nusers = \"{dir}/users\"\n";

/// The token that a form submits.
pub(super) fn token(page: &str) -> Option<String> {
    let (_, rest) = page.split_once("name=\"token\"")?;
    let (_, rest) = rest.split_once("value=\"")?;
    Some(rest.split_once('"')?.0.to_owned())
}

#[test]
fn a_user_moves_a_group_and_stays_logged_in_on_the_other_node() {
    let scene = pair(PAGE);
    add_user(&scene, "ana", "correct horse");
    let reply = until(&scene, &[ADDRESS], "a page", |reply| reply.status == 200);
    assert!(reply.head.to_lowercase().contains("content-security-policy"), "{}", reply.head);
    assert!(token(&reply.body).is_none(), "nobody has logged in: {}", reply.body);

    let jar = scene.lab.dir().join("cookies").display().to_string();
    let login = format!("{SECURE}/login");
    let form = ["--data", "user=ana", "--data-urlencode", "password=correct horse"];
    let reply = curl(&scene, &[&["--cookie-jar", &jar, &login], &form[..]].concat());
    assert_eq!(reply.status, 303, "{reply:?}");
    for word in ["HttpOnly", "Secure", "SameSite=Strict"] {
        assert!(reply.head.contains(word), "{}", reply.head);
    }
    let page = || curl(&scene, &["--cookie", &jar, SECURE]);
    let proof = token(&page().body).expect("a form");
    let (act, proof) = (format!("{SECURE}/do"), format!("token={proof}"));
    let act = |more: &[&str]| -> Reply {
        let usual = ["--cookie", &jar, &act, "--data", "do=standby", "--data", "group=web"];
        curl(&scene, &[&usual[..], more].concat())
    };
    assert_eq!(act(&["--data", "token=guessed"]).status, 403);
    let other = ["--header", "Origin: http://elsewhere.example", "--data", &proof];
    assert_eq!(act(&other).status, 403, "a page of another site");
    scene.settled("web", "pi");
    assert_eq!(act(&["--data", &proof]).status, 303);
    scene.settled("web", "laptop");
    let (_, events) = scene.latido("pi", &["events", "--all"]);
    assert!(events.contains("ana (page): switchover web"), "{events}");

    // Now the other node answers at this address.
    until(&scene, &["--cookie", &jar, SECURE], "ana is in there, too", |reply| {
        token(&reply.body).is_some()
    });
    // A command for the node that does not serve the page.
    let proof = format!("token={}", token(&page().body).expect("a form"));
    let back = format!("{SECURE}/do");
    let form = ["--data", "do=takeover", "--data", "group=web", "--data", "node=pi"];
    let reply = scene.wait("the desks know each other", || {
        let words = [&["--cookie", &jar, &back, "--data", &proof], &form[..]].concat();
        Some(curl(&scene, &words)).filter(|reply| reply.status == 303)
    });
    drop(reply);
    scene.settled("web", "pi");
}

#[test]
fn a_user_restarts_and_clears_a_resource_from_the_other_node() {
    let scene = pair(PAGE);
    add_user(&scene, "ana", "correct horse");
    let (page, jar) = ("https://10.77.0.2:7694", scene.lab.dir().join("cookies"));
    let (login, jar) = (format!("{page}/login"), jar.display().to_string());
    let form = ["--cookie-jar", &jar, &login, "--data", "user=ana&password=correct+horse"];
    until(&scene, &form, "a login", |reply| reply.status == 303);
    let shown = until(&scene, &["--cookie", &jar, page], "the other node's desk", |reply| {
        reply.body.contains("Manage pi")
    });
    let status = scene.status("pi");
    let resource = status["groups"][0]["resources"][0]["name"].as_str().expect("a name");
    assert!(shown.body.contains(&format!("Restart {resource}")), "{}", shown.body);
    let proof = token(&shown.body).expect("a form");
    for what in ["do=clear", "do=restart&node=pi"] {
        let form = format!("{what}&token={proof}&group=web&resource={resource}");
        let reply = curl(&scene, &["--cookie", &jar, &format!("{page}/do"), "--data", &form]);
        assert_eq!(reply.status, 303, "{reply:?}");
    }
    scene.wait("the restart", || {
        scene
            .latido("pi", &["events", "--all"])
            .1
            .contains("ana (page): resource restart")
            .then_some(())
    });
    until(&scene, &[&format!("{page}/health")], "health", |reply| reply.status == 200);
}

#[test]
fn with_tls_and_a_required_login_anonymous_clients_see_nothing() {
    let scene = pair(&format!("{PAGE}tls = true\nlogin = true\n"));
    add_user(&scene, "ana", "correct horse");
    let secure = ADDRESS.replace("http:", "https:");
    let page = ["--insecure", secure.as_str()];
    let sent_on = |reply: &Reply| reply.head.to_lowercase().contains("location: /login");
    let reply = until(&scene, &page, "a login", sent_on);
    assert!(!reply.body.contains("web"), "{reply:?}");
    let reply = curl(&scene, &[ADDRESS]);
    assert!(reply.head.contains(&format!("{secure}/")), "{reply:?}");

    let jar = scene.lab.dir().join("cookies").display().to_string();
    let login = format!("{secure}/login");
    let form = ["--data", "user=ana", "--data-urlencode", "password=correct horse"];
    let reply = curl(&scene, &[&["--insecure", "--cookie-jar", &jar, &login], &form[..]].concat());
    assert!(reply.head.contains("Secure"), "a cookie for https alone: {reply:?}");
    let reply = curl(&scene, &[&["--cookie", jar.as_str()], &page[..]].concat());
    assert!(reply.status == 200 && reply.body.contains("web"), "{reply:?}");
}

#[test]
fn a_page_that_cannot_be_served_is_a_problem_and_health_needs_no_login() {
    let tables =
        "[page]\nlisten = [\"192.0.2.7:7694\", \"0.0.0.0:7695\"]\nlogin = true\n[metrics]\n";
    let scene = pair(tables);
    let problem = scene.wait_problem("pi", &["cannot listen on 192.0.2.7"]);
    assert!(problem.contains("ss -ltnp"), "{problem}");
    let page = ADDRESS.replace("7694", "7695");
    let health = until(&scene, &[&format!("{page}/health")], "a verdict", |it| it.status == 503);
    assert!(!health.body.contains("192.0.2.7"), "{health:?}");
    assert_eq!(curl(&scene, &[&format!("{page}/metrics")]).status, 303);
}

#[test]
fn the_page_and_the_metrics_call_a_standby_untried_until_it_has_served() {
    let scene = pair(&format!("{PAGE}[metrics]\n"));
    let metrics = format!("{ADDRESS}/metrics");
    let expect = |sentence: &str, tried: u8| {
        until(&scene, &[ADDRESS], sentence, |reply| reply.body.contains(sentence));
        let line = format!("latido_group_tried{{group=\"web\",node=\"laptop\"}} {tried}");
        until(&scene, &[&metrics], &line, |reply| reply.body.contains(&line));
    };
    expect("If pi fails, laptop should take over. That is untried", 0);
    scene.latido_ok("pi", &["drill"]);
    expect("If pi fails, laptop takes over.", 1);
}
