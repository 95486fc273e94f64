//! Mosquitto with outdated retained topics, and with a certificate created as its manual describes.
use super::receivers::{broker, create_certificates, last_message, listen, run, write};
use super::world::Scene;
use super::{PAIR, RECEIVER, pair, tested};
use latido_lab::CLIENT;
use std::process::Command;

/// A pair that uses the broker with these configuration keys. No daemon is running yet.
fn with_broker(keys: &str) -> Scene {
    let scene = pair("");
    create_certificates(&scene);
    let keys = keys.replace("{lab}", &scene.lab.dir().display().to_string());
    let login = "user = \"latido\"\npassword_file = \"{dir}/password\"";
    scene.toml(&format!("{PAIR}[[notify]]\n{keys}\n{login}\n"));
    scene.write("pi", "password", "open sesame\n");
    scene
}

fn retain(scene: &Scene, topic: &'static str, text: &'static str) {
    scene.wait("the broker to take it", || {
        let status = scene.lab.client(CLIENT).run(move || {
            let login = ["-h", RECEIVER, "-u", "latido", "-P", "open sesame", "-q", "1"];
            Command::new("mosquitto_pub").args(login).args(["-r", "-t", topic, "-m", text]).status()
        });
        status.expect("it runs").success().then_some(())
    });
}

#[test]
fn obsolete_topics_are_deleted_and_overwritten_ones_are_corrected() {
    let scene = with_broker(&format!("mqtt = \"mqtt://{RECEIVER}/\""));
    let _broker = broker(&scene);
    let old = [
        "homeassistant/sensor/latido_home/group_old/config",
        "latido/home/group/old/running",
        "latido/home/node/sold",
    ];
    let others = [
        "homeassistant/sensor/latido_shop/group_old/config",
        "latido/home/group/old/note",
        "latido/home/available/laptop",
    ];
    old.iter().chain(&others).for_each(|topic| retain(&scene, topic, "old"));
    let _listener = listen(&scene);
    let holds = |topic: &str, text: &str| {
        scene.wait(format!("{topic} to be `{text}`"), || {
            last_message(&scene, topic).filter(|it| it.1 == text)
        });
    };
    holds(old[0], "old");
    scene.start("pi");
    old.iter().for_each(|topic| holds(topic, ""));

    // Overwrite the topic, as the other node would during a partition.
    let own = "latido/home/node/pi";
    holds(own, "ON");
    let (before, _) = last_message(&scene, own).expect("it was heard");
    retain(&scene, own, "OFF");
    scene.wait("the correction", || {
        last_message(&scene, own).filter(|it| it.0 > before && it.1 == "ON")
    });
    others.iter().for_each(|topic| holds(topic, "old"));
}

#[test]
fn a_certificate_with_only_a_common_name_is_explained() {
    let scene =
        with_broker(&format!("mqtt = \"mqtts://{RECEIVER}\"\nca = \"{{lab}}/receivers/ca.pem\""));
    scene.start("pi");
    let dir = scene.lab.dir().join("receivers").display().to_string();
    write(&scene, "v3", "basicConstraints=CA:FALSE\n");
    // Without extensions, OpenSSL 3.0 creates a version 1 certificate.
    for extensions in ["", "-extfile v3"] {
        let sign = "openssl x509 -req -in server.csr -CA ca.pem -CAkey ca.key -out server.pem";
        run("sh", &["-ec", &format!("cd $0; {sign} {extensions}"), &dir]);
        let _broker = broker(&scene);
        let text = tested(&scene, |_, text| text.contains("its certificate"));
        assert!(text.contains("subjectAltName=DNS:NAME"), "{text}");
    }
}
