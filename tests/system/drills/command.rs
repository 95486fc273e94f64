//! The record of what has been tried, and `latido drill` on a standby that works or is broken.
use super::{configure, listen, site, until_group, until_laptop_is, until_served_by};
use crate::world::web::Web;
use crate::world::{NODES, PROGRAM, Scene};
use rustix::process::Signal;
use std::time::{Duration, SystemTime};

const CHECK: &str = r#", check = { http = "http://10.77.0.100/", every = "1s" }"#;

fn reload(scene: &Scene) {
    for node in ["laptop", "pi"] {
        scene.latido_ok(node, &["reload"]);
    }
}

#[test]
fn a_standby_is_tried_from_its_first_service_until_the_group_changes() {
    let scene = site(CHECK, "");
    until_laptop_is(&scene, false);
    let (code, text) = scene.latido("pi", &["status"]);
    assert!(code == 0 && text.contains("laptop should take over, but is untried"), "{text}");
    scene.latido_ok("pi", &["switchover"]);
    until_laptop_is(&scene, true);
    scene.latido_ok("pi", &["failback"]);
    assert!(scene.latido_ok("pi", &["status"]).contains("laptop takes over"));

    scene.cut_power("laptop");
    scene.wait_problem("pi", &["laptop"]);
    scene.boot("laptop");
    until_group(&scene, "a doubt", |group| group["trials"][1]["doubt"] == "before-boot");
    until_laptop_is(&scene, false);
    scene.latido_ok("pi", &["drill"]);
    until_laptop_is(&scene, true);

    let script = scene.lab.dir().join("server.pl");
    for (text, tried) in
        [(format!("{}# edited", super::SERVER), false), (super::SERVER.into(), true)]
    {
        std::fs::write(&script, text).expect("written");
        until_laptop_is(&scene, tried);
    }
    configure(&scene, &CHECK.replace("1s", "2s"), "");
    reload(&scene);
    until_laptop_is(&scene, false);
}

#[test]
fn a_failed_drill_quotes_the_service_and_is_notified_once_until_the_standby_has_served() {
    let scene = site(CHECK, "[[notify]]\nwebhook = \"http://10.77.0.3:8080/\"\ngather = \"1s\"\n");
    let phone = Web::start(&scene, 8080, |_| (200, String::new()));
    let titles = |count| {
        let got = scene.wait("a notification", || Some(phone.got()).filter(|it| it.len() >= count));
        let title = |body: &str| {
            serde_json::from_str::<serde_json::Value>(body).unwrap()["title"].to_string()
        };
        Vec::from_iter(got.iter().map(|request| title(&request.body)))
    };
    listen(&scene, "laptop", None);
    let (code, text) = scene.latido("pi", &["drill", "web"]);
    assert!(code == 1 && text.contains("cannot open the file listen"), "{text}");
    until_served_by(&scene, "pi");
    for node in NODES {
        scene.wait_problem(node, &["A drill has failed", "cannot open the file listen"]);
    }
    assert!(titles(1)[0].contains("a drill of web has failed on laptop"), "{:?}", titles(1));

    listen(&scene, "laptop", Some("0.0.0.0:80"));
    scene.latido_ok("laptop", &["drill"]);
    until_laptop_is(&scene, true);
    let titles = titles(2);
    assert!(titles.len() == 2 && titles[1].contains("laptop has served web"), "{titles:?}");
    until_group(&scene, "no wish", |group| group["owner"] == "pi" && group["pinned"] == false);
    let report = scene.latido_ok("pi", &["report", "--json"]);
    assert!(report.contains(r#""drill""#) && !report.contains(r#""planned":false"#), "{report}");
}

#[test]
fn a_drill_that_cannot_return_quotes_the_service() {
    let scene = site(CHECK, "");
    listen(&scene, "pi", None);
    let (code, text) = scene.latido("pi", &["drill", "web"]);
    assert!(code == 1 && text.contains("does not serve on pi again"), "{text}");
    assert!(text.contains("cannot open the file listen"), "{text}");
    until_served_by(&scene, "laptop");
}

#[test]
fn a_drill_whose_command_is_killed_returns_the_group_and_keeps_an_earlier_switchover() {
    let scene = site("", "");
    scene.latido_ok("pi", &["switchover"]);
    // The server on pi does not open the port, so the drill would wait for it.
    until_group(&scene, "a learnt port", |group| group["ports"]["learnt"].is_array());
    listen(&scene, "pi", Some("0.0.0.0:40000"));
    let pi = scene.node("pi");
    let runtime = scene.runtime_dir("pi");
    pi.spawn("drill", [PROGRAM, "drill", "--runtime-dir", &runtime]).expect("started");
    until_group(&scene, "on pi", |group| group["owner"] == "pi");
    let is_drill = |words: &[String]| words.iter().any(|word| word == "drill");
    for process in pi.processes().iter().filter(|it| is_drill(&it.command)) {
        pi.signal(process.pid, Signal::KILL).expect("killed");
    }
    until_served_by(&scene, "laptop");
    until_group(&scene, "the wish, and no failure", |group| {
        group["pinned"] == true && group["trials"][0]["drill_failure"].is_null()
    });
}

#[test]
fn a_scheduled_drill_runs_once_at_its_time() {
    let scene = site(CHECK, "");
    let soon = SystemTime::UNIX_EPOCH.elapsed().expect("a clock") + Duration::from_secs(15);
    let time = scene.sh("pi", &format!("date -d @{} +%H:%M", soon.as_secs()));
    configure(&scene, CHECK, &format!("[drill]\ntime = \"{}\"\n", time.trim()));
    reload(&scene);
    scene.logged("pi", 0, &["drill: web moved to laptop"]);
    until_laptop_is(&scene, true);
    until_served_by(&scene, "pi");
    // A new engine within the same minute must not repeat it.
    configure(&scene, CHECK, &format!("[drill]\ntime = \"{}\"\ngroups = [\"web\"]\n", time.trim()));
    reload(&scene);
    let again = || (scene.status("pi")["groups"][0]["health"]["drill"].is_string()).then_some(());
    latido_lab::wait::never(Duration::from_secs(8), "a second drill", again).unwrap();
}

#[test]
fn the_spanish_page_translates_the_reason_of_a_failed_drill_also_after_a_boot() {
    let scene = site("", "[page]\nlisten = '0.0.0.0:7694'\nusers = '{dir}/users'\ntls = false\n");
    crate::web::scene::add_user(&scene, "ana", "horse battery");
    listen(&scene, "laptop", None);
    assert_eq!(scene.latido("pi", &["drill"]).0, 1);
    let (page, jar) = ("http://10.77.0.1:7694", scene.lab.dir().join("jar").display().to_string());
    let login = ["-c", &jar, &format!("{page}/login"), "-d", "user=ana&password=horse+battery"];
    crate::web::scene::until(&scene, &login, "a login", |reply| reply.status == 303);
    let is_spanish = || {
        let words = ["-b", &jar, &format!("{page}/?lang=es")];
        let reply = crate::web::scene::until(&scene, &words, "the failure", |reply| {
            reply.body.contains("Ha fallado un simulacro") && !reply.body.contains("ha caído")
        });
        let text = reply.body.split('<').filter_map(|it| it.split_once('>')).map(|it| it.1);
        // The server's own words are English.
        let text = String::from_iter(text)
            .replace("cannot open the file listen: No such file or directory", "");
        let english = ["the", "is", "was", "has", "with", "and", "not", "exit", "ended", "failed"];
        let found = text.split([' ', ',', ':', '(', ')']).find(|word| english.contains(word));
        found.inspect(|word| eprintln!("`{word}` in: {text}")).is_none().then_some(())
    };
    scene.wait("a page in Spanish", is_spanish);
    scene.cut_power("laptop");
    scene.boot("laptop");
    scene.met();
    scene.wait("a page in Spanish", is_spanish);
}
