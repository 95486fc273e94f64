//! A real name server (BIND), whose zone accepts updates signed with a key.
use super::{OUTSIDE, events, pair};
use crate::world::web::Web;
use crate::world::{PAIR, Scene};
use latido_lab::CLIENT;
use std::process::{Child, Command, Stdio};

pub(super) const TABLE: &str = r#"
[[ddns]]
provider = "rfc2136"
server = "{outside}:5353"
names = ["office.example.org"]
user = "pair"
password_file = "{dir}/key"
ask = ["http://{outside}:8001/ip"]
every = "10s"
"#;

const CONFIG: &str = r#"
include "{dir}/key";
key "other" { algorithm hmac-sha256; secret "b3RoZXI="; };
options {
  directory "{dir}"; pid-file none; listen-on port 5353 { 10.77.0.3; }; listen-on-v6 { none; };
  listen-on port 53 { 10.77.0.3; }; querylog yes; notify no; recursion no; dnssec-validation no;
};
controls { };
zone "example.org" {
  type primary; file "{dir}/zone";
  update-policy { grant pair name office.example.org A; };
};
"#;

const ZONE: &str = "$TTL 300\n@ SOA ns hostmaster 1 3600 600 86400 60\n@ NS ns\nns A 10.77.0.3\n\
    office A 203.0.113.200\noffice TXT \"stays\"\nalias CNAME office\n";

/// The server process, killed at the end of the test.
pub(super) struct Named(Child);

impl Drop for Named {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Starts the server. Also returns the key as `tsig-keygen` prints it.
pub(super) fn start(scene: &Scene) -> (Named, String) {
    let key = Command::new("tsig-keygen").args(["-a", "hmac-sha256", "pair"]).output();
    let key = String::from_utf8(key.expect("tsig-keygen runs").stdout).expect("text");
    let dir = scene.lab.dir().join("named");
    std::fs::create_dir_all(&dir).expect("a directory");
    let place = dir.display().to_string();
    for (name, text) in [("named.conf", CONFIG), ("zone", ZONE), ("key", &key)] {
        std::fs::write(dir.join(name), text.replace("{dir}", &place)).expect("written");
    }
    let log = std::fs::File::create(dir.join("log")).expect("a file");
    let run = move || {
        let mut command = Command::new("/usr/sbin/named");
        let config = dir.join("named.conf");
        command.args(["-g", "-c"]).arg(config).stdin(Stdio::null()).stdout(Stdio::null());
        command.stderr(log).spawn().expect("named runs")
    };
    (Named(scene.lab.client(CLIENT).run(run)), key)
}

/// Queries the server for records of this type.
pub(super) fn ask(scene: &Scene, kind: &str) -> String {
    let kind = kind.to_owned();
    let output = scene.lab.client(CLIENT).run(move || {
        let at = format!("@{OUTSIDE}");
        let words = [&at, "-p", "5353", "+short", "+tries=1", "+time=1", "office.example.org"];
        Command::new("dig").args(words).arg(kind).output().expect("dig runs")
    });
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

#[test]
fn bind_accepts_only_updates_signed_with_the_right_key() {
    let scene = pair(TABLE);
    let (_named, key) = start(&scene);
    scene.wait("the name server", || (ask(&scene, "A") == "203.0.113.200").then_some(()));
    Web::start(&scene, 8001, |_| (200, "203.0.113.1".to_owned()));
    scene.write("pi", "key", "b3RoZXI=\n");
    scene.start("pi");
    let text = scene.wait_problem("pi", &["BADSIG"]);
    assert!(text.contains("its key `pair` does not match; correct /"), "{text}");
    scene.write("pi", "key", &key);
    scene.wait("the new address", || (ask(&scene, "A") == "203.0.113.1").then_some(()));
    assert_eq!(ask(&scene, "TXT"), "\"stays\"", "nothing else has changed");
    let text = "office.example.org now points to 203.0.113.1";
    scene.wait("the history to say so", || {
        events(&scene, "pi").contains(&text.to_owned()).then_some(())
    });

    // An unknown key, an unauthorised key, and an unknown name.
    let refused = |from: &str, to: &str, word: &str| {
        let tables = TABLE.replace("{outside}", OUTSIDE).replace(from, to);
        scene.toml(&format!("{PAIR}{tables}"));
        let kept = scene.node("pi").dir().join("state/desk-home-pi/names.json");
        std::fs::remove_file(kept).expect("it was there");
        scene.latido_ok("pi", &["reload"]);
        scene.wait_problem("pi", &[word])
    };
    refused("user = \"pair\"", "user = \"nobody\"", "BADKEY");
    scene.write("pi", "key", "b3RoZXI=\n");
    let text = refused("user = \"pair\"", "user = \"other\"", "REFUSED");
    assert!(text.contains("key `other` may not update this name"), "{text}");
    scene.write("pi", "key", &key);
    refused("office.example.org", "alias.example.org", "it is an alias (CNAME)");
    let text = refused("office.example.org", "office.example.net", "office.example.net");
    assert!(text.contains("refused (REFUSED)"), "{text}");
}
