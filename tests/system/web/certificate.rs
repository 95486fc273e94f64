//! The status page's certificate (renewed, corrupt or expired), and a port that is in use.
use super::scene::{Reply, curl, until};
use crate::world::{PAIR, PROGRAM, SOON, Scene};
use std::time::{Duration, SystemTime};

const PAGE: &str = "[page]\nlisten = \"0.0.0.0:7694\"\ncertificate = \"{dir}/page.pem\"\n\
                    key = \"{dir}/tls/keys\"\n[metrics]\n";
const SECURE: &str = "https://10.77.0.1:7694";

/// Gives a node a certificate that expires in `days` days. Returns a copy for curl to trust.
fn install(scene: &Scene, node: &str, days: i64) -> String {
    let key = rcgen::KeyPair::generate().expect("a key");
    let mut wanted = rcgen::CertificateParams::new(["10.77.0.1".to_owned()]).expect("a name");
    let now = SystemTime::UNIX_EPOCH.elapsed().expect("a clock").as_secs();
    let end = Duration::from_secs(now.saturating_add_signed(days * 86_400 + 3_600));
    wanted.not_after = rcgen::date_time_ymd(1970, 1, 1) + end;
    let certificate = wanted.self_signed(&key).expect("signed").pem();
    scene.write(node, "tls/keys", &key.serialize_pem());
    scene.write(node, "page.pem", &certificate);
    scene.write(node, &format!("{days}.pem"), &certificate);
    scene.node(node).dir().join(format!("{days}.pem")).display().to_string()
}

/// The pair, not yet started; the certificate of `pi` expires in `days` days.
fn prepared(days: i64) -> (Scene, String) {
    let scene = Scene::pair();
    scene.toml(&format!("{PAIR}{PAGE}"));
    install(&scene, "laptop", 300);
    let trusted = install(&scene, "pi", days);
    (scene, trusted)
}

fn wait_for_problem(scene: &Scene, words: &str, is_there: bool) {
    scene.wait_status("pi", words, |status| {
        (status["problems"].to_string().contains(words) == is_there).then_some(())
    });
}

/// What `latido check` or `latido doctor` prints on `pi`.
fn output_of(scene: &Scene, words: &[&str]) -> String {
    let words = [PROGRAM].iter().chain(words).map(|word| (*word).to_owned());
    let command: Vec<String> = words.chain(scene.config_args("pi")).collect();
    scene.node("pi").run(command, SOON).expect("it runs").1
}

fn is_served(reply: &Reply) -> bool {
    reply.status == 200
}

#[test]
fn a_renewed_certificate_is_served_and_a_bad_renewal_keeps_the_old_one() {
    let (scene, old) = prepared(5);
    scene.start_and_settle();
    let page = until(&scene, &["--cacert", &old, SECURE], "the page", is_served);
    assert!(page.body.contains("expires in 5 days: renew it"), "{}", page.body);
    wait_for_problem(&scene, "page.pem expires on", true);

    let new = install(&scene, "pi", 90);
    until(&scene, &["--cacert", &new, SECURE], "the new certificate", is_served);
    wait_for_problem(&scene, "certificate", false);

    scene.write("pi", "page.pem", "spoilt");
    wait_for_problem(&scene, "keeps its previous certificate", true);
    assert!(is_served(&curl(&scene, &["--cacert", &new, SECURE])));
}

#[test]
fn an_expired_certificate_is_a_problem_and_is_notified_once() {
    let (scene, _) = prepared(-30);
    for words in [&["check", "--node", "pi"][..], &["doctor"]] {
        let text = output_of(&scene, words);
        assert!(text.contains("page.pem expired on"), "{text}");
    }
    scene.start_and_settle();
    wait_for_problem(&scene, "page.pem expired on", true);
    let pi = scene.node("pi");
    let web = pi.processes().into_iter().find(|one| one.command.iter().any(|it| it == "desk"));
    pi.signal(web.expect("it runs").pid, rustix::process::Signal::KILL).expect("sent");
    let events = scene.wait("the next companion's note", || {
        Some(scene.latido("pi", &["events", "--json"]).1)
            .filter(|events| events.contains("\"cause\":\"certificate-still\""))
    });
    assert_eq!(events.matches("\"cause\":\"certificate\"").count(), 1, "{events}");
    wait_for_problem(&scene, "page.pem expired on", true);
}

#[test]
fn a_bad_certificate_stops_nothing_but_the_page() {
    let (scene, _) = prepared(90);
    scene.write("pi", "page.pem", "spoilt");
    scene.start_and_settle();
    wait_for_problem(&scene, "the status page is unavailable", true);
    for address in [SECURE, &SECURE.replace("https", "http")] {
        let get = |path: &str| curl(&scene, &["--insecure", &format!("{address}{path}")]);
        assert_eq!((get("/metrics").status, get("/login").status), (200, 503));
        assert!(get("/health").body.contains("the status page is unavailable"));
    }
    // The nodes still exchange data: the peer's page shows a problem that only this node detects.
    let other = ["--insecure", "https://10.77.0.2:7694"];
    until(&scene, &other, "the problem", |reply| {
        reply.body.contains("the status page is unavailable")
    });
    let new = install(&scene, "pi", 60);
    until(&scene, &["--cacert", &new, SECURE], "the page", is_served);
    wait_for_problem(&scene, "certificate", false);
}

#[test]
fn a_port_that_another_program_uses_is_reported() {
    let (scene, trusted) = prepared(90);
    let listen = || std::net::TcpListener::bind("0.0.0.0:7694").expect("it is free");
    let other = scene.node("pi").inside(listen).expect("the node is on");
    let asked = [&["check", "--node", "pi"][..], &["doctor"]];
    for text in asked.map(|words| output_of(&scene, words)) {
        assert!(text.contains("0.0.0.0:7694: in use by another program"), "{text}");
    }
    scene.start_and_settle();
    wait_for_problem(&scene, "cannot listen on 0.0.0.0:7694", true);
    drop(other);
    until(&scene, &["--cacert", &trusted, SECURE], "the page", is_served);
    wait_for_problem(&scene, "cannot listen on", false);
    let text = output_of(&scene, asked[0]);
    assert!(!text.contains("another program"), "its own page is none: {text}");
}
