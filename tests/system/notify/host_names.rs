//! Host names that `getent` resolves but the C library does not, such as mDNS names with musl.
use super::receivers::{broker, create_certificates, mail_server, respond_ok};
use super::world::web::Web;
use super::world::{PROGRAM, SOON};
use super::{PAIR, RECEIVER, pair, tested};

const TABLES: &str = r#"
[[notify]]
webhook = "http://nas.local:8000/hook"
[[notify]]
mail = "admin@example.org"
server = "nas.local:25"
ca = "{ca}"
[[notify]]
mqtt = "mqtts://nas.local"
user = "latido"
password_file = "{dir}/password"
ca = "{ca}"
[[notify]]
mqtt = "mqtts://impostor.local"
ca = "{ca}"
[[watch]]
name = "nas"
hosts = ["nas.local"]
check = { http = "http://{host}:8000/watched", every = "1s" }
"#;

/// A mock `getent`. The test binary uses glibc, which would query a real NSS module directly.
const GETENT: &str = r#"#!/bin/sh
case "$*" in
"-s hosts:lab_minimal -- ahosts "*.local) echo "{host}       STREAM $5" ;;
*) exec {dir}/real-getent "$@" ;;
esac
"#;

#[test]
fn notifications_checks_and_watches_find_what_getent_finds() {
    let scene = pair("");
    create_certificates(&scene);
    let ca = scene.lab.dir().join("receivers/ca.pem").display().to_string();
    let checked = r#"}, { run = ["/bin/sleep", "600"], check = { http = "http://nas.local:8000/checked" } }]"#;
    scene.toml(&format!("{}{}", PAIR.replace("}]", checked), TABLES.replace("{ca}", &ca)));
    scene.write("pi", "password", "open sesame\n");
    scene.write("pi", "getent", &GETENT.replace("{host}", RECEIVER));
    scene.write("pi", "nsswitch.conf", "passwd: files\ngroup: files\nhosts: files lab_minimal\n");
    let script = "cd $0; cp /usr/bin/getent real-getent; chmod 755 getent
        mount --bind getent /usr/bin/getent; mount --bind nsswitch.conf /etc/nsswitch.conf";
    let (pi, dir) = (scene.node("pi"), scene.node("pi").dir().display().to_string());
    scene.run_ok("pi", &["sh", "-ec", script, &dir]);
    let (_postfix, _broker) = (mail_server(&scene), broker(&scene));
    let web = Web::start(&scene, 8000, respond_ok);
    scene.start("pi");
    let text = tested(&scene, |_, text| text.matches("works   ").count() == 3);
    assert!(text.contains("use the host name in the certificate"), "{text}");

    let [option, path] = scene.config_args("pi");
    pi.run([PROGRAM, "check", "--now", "--node", "pi", &option, &path], SOON).expect("it ends");
    for path in ["/checked", "/watched"] {
        scene.wait(path, || web.got().into_iter().find(|got| got.path() == path));
    }
}
