//! Real receivers: Postfix with TLS, Mosquitto with Home Assistant's topics, a program.
use super::receivers::{
    broker, create_certificates, last_message, listen, mail_server, mails, respond_ok, run, titles,
    tls_proxy,
};
use super::world::web::Web;
use super::world::{PROGRAM, Scene, group_of};
use super::{RECEIVER, pair, start};
use serde_json::Value;
use std::fs;
use std::os::unix::fs::PermissionsExt;

/// The `[[notify]]` tables. `{lab}` stands for the directory with the receivers' files.
const CHANNELS: &str = r#"
[[notify]]
mail = "admin@example.org"
server = "{host}:25"
ca = "{lab}/receivers/ca.pem"
from = "latido@example.org"
gather = "1s"
[[notify]]
mqtt = "mqtts://{host}"
user = "latido"
password_file = "{dir}/password"
ca = "{lab}/receivers/ca.pem"
gather = "1s"
[[notify]]
exec = ["/bin/sh", "-c", "cat > {lab}/told/$LATIDO_LEVEL; id -un >> {lab}/told/$LATIDO_LEVEL"]
gather = "1s"
language = "es"
[[notify]]
webhook = "https://{host}/my-topic"
template = "ntfy"
ca = "{lab}/receivers/ca.pem"
gather = "1s"
[[notify]]
ping = "http://{host}:8001/alive"
every = "10s"
"#;

/// An untrusted receiver and an unreachable one.
const BROKEN: &str = r#"
[[notify]]
mail = "other@example.org"
server = "{host}:25"
[[notify]]
webhook = "http://{host}:81/"
"#;

fn ways(text: &str, scene: &Scene) -> String {
    let lab = scene.lab.dir().display().to_string();
    text.replace("{lab}", &lab).replace("{host}", RECEIVER)
}

#[test]
fn mail_mqtt_a_program_and_home_assistant_receive_a_notification() {
    let scene = pair("");
    create_certificates(&scene);
    let notified = scene.lab.dir().join("told");
    fs::create_dir(&notified).expect("a directory");
    fs::set_permissions(&notified, fs::Permissions::from_mode(0o777)).expect("for everybody");
    let text = ways(&format!("{}{CHANNELS}", super::PAIR), &scene);
    scene.toml(&text);
    for node in ["pi", "laptop"] {
        scene.write(node, "password", "open sesame\n");
        let path = scene.node(node).dir().join("password");
        fs::set_permissions(path, fs::Permissions::from_mode(0o600)).expect("only for root");
    }
    let (_mail, _broker) = (mail_server(&scene), broker(&scene));
    let (watcher, ntfy) =
        (Web::start(&scene, 8001, respond_ok), Web::start(&scene, 8000, respond_ok));
    let _front = tls_proxy(&scene);
    start(&scene);
    let passed = scene.wait("each way to work", || {
        let (code, text) = scene.latido("pi", &["notify", "test"]);
        if code != 0 {
            eprintln!("{text}");
        }
        (code == 0).then_some(text)
    });
    assert_eq!(passed.matches("works   ").count(), 5, "{passed}");
    let _listener = listen(&scene);
    let owner = |expected: &str| {
        let found = last_message(&scene, "latido/home/group/web/node")?;
        (found.1 == expected).then_some(found.0)
    };
    scene.wait("the broker to know who serves", || owner("pi"));
    discovery_is_complete(&scene);
    let before = mails(&scene).len();

    scene.cut_power("pi");
    let pings = watcher.got().len();
    let at = scene.wait("the broker to know who serves now", || owner("laptop"));
    let (_, events) = scene.latido("laptop", &["events", "--json"]);
    let mut events = events.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let runs = events.find(|one| one["event"] == "group-running" && one["node"] == "laptop");
    let since = runs.expect("it runs")["time"].as_f64().expect("a time");
    assert!(at - since < 2.0, "the state came {} s late", at - since);

    let mail = scene.wait("a mail", || mails(&scene).into_iter().nth(before));
    assert_eq!(mails(&scene).len(), before + 1);
    let all = mails(&scene);
    let subject = "Subject: [home] web runs on laptop now: pi is dead";
    assert!(all.iter().any(|mail| mail.contains(subject)), "{mail}");
    assert!(all.iter().all(|mail| mail.contains("with ESMTPS")), "it came encrypted: {mail}");
    let message = scene.wait("a message at the broker", || {
        let (_, text) = last_message(&scene, "latido/home/message")?;
        text.contains("pi is dead").then_some(text)
    });
    let message: Value = serde_json::from_str(&message).expect("JSON");
    assert_eq!((&message["level"], &message["node"]), (&"trouble".into(), &"laptop".into()));
    let text =
        scene.wait("the program's file", || fs::read_to_string(notified.join("trouble")).ok());
    assert!(text.starts_with("web funciona ahora en laptop: pi ha caído\n\n"), "{text}");
    let user = text.lines().last().expect("a line");
    assert!(["nobody", "latido"].contains(&user), "it has no rights: {user}");
    let pushed = || titles(&ntfy, "/").into_iter().find(|title| title.contains("pi is dead"));
    scene.wait("a message at ntfy", pushed);
    let gone =
        || last_message(&scene, "latido/home/available/pi").filter(|(_, text)| text == "offline");
    scene.wait("the broker to say that pi is gone", gone);
    acknowledged(&scene);
    let alive = || watcher.got().into_iter().nth(pings).filter(|got| got.path() == "/alive");
    scene.wait("the node that is left to say that the cluster lives", alive);
}

/// Asserts that each entity has a complete Home Assistant discovery message.
fn discovery_is_complete(scene: &Scene) {
    let entities = [
        "binary_sensor/latido_home/problem",
        "binary_sensor/latido_home/node_pi",
        "binary_sensor/latido_home/node_laptop",
        "sensor/latido_home/group_web",
        "binary_sensor/latido_home/group_web_running",
    ];
    for entity in entities {
        let topic = format!("homeassistant/{entity}/config");
        let (_, text) = scene.wait(&topic, || last_message(scene, &topic));
        let config: Value = serde_json::from_str(&text).expect("JSON");
        assert_eq!(config["device"]["identifiers"][0], "latido_home");
        let state = config["state_topic"].as_str().expect("a topic").to_owned();
        scene.wait(&state, || last_message(scene, &state));
        let available = config["availability"].as_array().expect("a list");
        assert_eq!((available.len(), &config["availability_mode"]), (2, &"any".into()));
    }
}

/// An administrator acknowledges the notification on the command line.
fn acknowledged(scene: &Scene) {
    let (code, text) = scene.latido("laptop", &["notify", "list"]);
    assert!(code == 0 && text.contains("node:pi  web runs on laptop now: pi is dead"), "{text}");
    let (code, text) = scene.latido("laptop", &["notify", "ack", "node:lap"]);
    assert!(code == 1 && text.contains("open now: node:pi"), "{text}");
    scene.latido_ok("laptop", &["notify", "ack", "pi"]);
    scene.wait("who takes care of it", || {
        let (_, text) = scene.latido("laptop", &["notify", "list"]);
        text.contains("acknowledged by").then_some(())
    });
}

#[test]
fn a_delivery_failure_is_reported_with_its_cause_and_a_fix() {
    let scene = pair("");
    create_certificates(&scene);
    scene.toml(&ways(&format!("{}{BROKEN}", super::PAIR), &scene));
    let _mail = mail_server(&scene);
    scene.start("pi");
    scene.wait_status("pi", "it serves", |status| {
        (group_of(status, "web")?["local"] == "running").then_some(())
    });
    let text = scene.wait("both to fail", || {
        let (code, text) = scene.latido("pi", &["notify", "test"]);
        assert_eq!(code, 1, "{text}");
        text.contains("signed by an unknown authority").then_some(text)
    });
    assert!(text.contains("specify the CA certificate: `ca ="), "{text}");
    assert!(text.contains("webhook to 10.77.0.3:81: ") && text.contains("refused"), "{text}");
    let problem = scene.wait_problem("pi", &["cannot deliver notifications"]);
    assert!(problem.contains("mail to other@example.org"), "{problem}");
}

/// A standard local Postfix; only its files are specific to the test.
const OWN_MAIL: &str = "pickup unix n - n 5 1 pickup\ncleanup unix n - n - 0 cleanup\n\
    qmgr unix n - n 300 1 qmgr\nrewrite unix - - n - - trivial-rewrite\nbounce unix - - n - 0 bounce\n\
    defer unix - - n - 0 bounce\ntrace unix - - n - 0 bounce\nvirtual unix - n n - - virtual\n\
    proxymap unix - - n - - proxymap\npostlog unix-dgram n - n - 1 postlogd\n";

#[test]
fn the_local_sendmail_accepts_mail_from_an_unprivileged_user() {
    let scene = pair("");
    // A reload is enough to enable notifications.
    scene.start("pi");
    scene.wait_status("pi", "it serves", |status| {
        (group_of(status, "web")?["local"] == "running").then_some(())
    });
    let (code, text) = scene.latido("pi", &["notify", "test"]);
    assert!(code == 1 && text.contains("[[notify]]"), "{text}");
    let own = scene.lab.dir().join("own");
    let at = |name: &str| own.join(name).display().to_string();
    fs::create_dir_all(own.join("spool")).expect("a directory");
    run("cp", &["-r", "/etc/postfix", &at("etc")]);
    fs::write(own.join("etc/master.cf"), OWN_MAIL).expect("written");
    let places = format!(
        "data_directory = {}\nvirtual_mailbox_base = {}\nvirtual_mailbox_maps = static:box/\n",
        at("data"),
        at("")
    );
    let main = "compatibility_level = 3.6\nmaillog_file = /dev/stdout\ninet_interfaces = loopback-only\n\
        mydestination =\nalias_maps =\nvirtual_mailbox_domains = example.org\n\
        virtual_uid_maps = static:65534\nvirtual_gid_maps = static:65534\n";
    fs::write(own.join("etc/main.cf"), format!("{main}{places}")).expect("written");
    for (name, owner) in [("box", "nobody"), ("data", "postfix")] {
        fs::create_dir(own.join(name)).expect("a directory");
        run("chown", &[owner, &at(name)]);
    }
    let pi = scene.node("pi");
    for (from, to) in [("etc", "/etc/postfix"), ("spool", "/var/spool/postfix")] {
        scene.run_ok("pi", &["mount", "--bind", &at(from), to]);
    }
    pi.spawn("postfix", ["/usr/sbin/postfix", "start-fg"]).expect("it starts");
    scene.toml(&format!("{}[[notify]]\nmail = \"admin@example.org\"\n", super::PAIR));
    scene.latido_ok("pi", &["reload"]);
    scene.wait("the mail to be taken", || {
        let (code, text) = scene.latido("pi", &["notify", "test"]);
        if code != 0 {
            eprintln!("{text}");
        }
        (code == 0).then_some(())
    });
    let mail = scene.wait("a mail", || {
        let entries = fs::read_dir(own.join("box/new")).ok()?.flatten();
        let mut mails = entries.filter_map(|entry| fs::read_to_string(entry.path()).ok());
        mails.find(|mail| mail.contains("Subject: [home] test from pi"))
    });
    assert!(mail.contains("From: Latido <latido@pi>"), "{mail}");
}

#[test]
fn check_reports_what_notifications_are_missing() {
    let scene = pair("");
    let tables = "[[notify]]\nwebhook = \"https://x.example\"\nsecret_file = \"{dir}/none\"\n\
        [[notify]]\nmqtt = \"broker.lan\"\nuser = \"a\"\npassword_file = \"{dir}/open\"\n\
        [[notify]]\nexec = [\"{dir}/tell\"]\n";
    scene.toml(&format!("{}{tables}", super::PAIR));
    scene.write("pi", "open", "secret");
    let dir = scene.node("pi").dir().display().to_string();
    let [option, path] = scene.config_args("pi");
    let words = [PROGRAM, "check", "--node", "pi", &option, &path];
    let text = scene.run_ok("pi", &words);
    for words in [
        format!("{dir}/none: No such file"),
        format!("{dir}/open contains a secret, but all local users can read or change it"),
        format!("program {dir}/tell does not exist on this machine"),
    ] {
        assert!(text.contains(&words), "{words}: {text}");
    }
}
