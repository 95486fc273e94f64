//! An nginx init script with injectable faults, and a receiver of notifications.
use crate::world::web::Web;
use crate::world::{Config, NODES, PAIR, SOON, Scene, group_of};
use latido_lab::Exit;
use rustix::process::Signal;
use serde_json::Value;
use std::fs;
use std::os::unix::fs::PermissionsExt;

/// A check that detects a failure within [`NOTICE`](super::observer::NOTICE).
pub(crate) const CHECK: &str = r#"start_timeout = "4s", check = { http = "http://10.77.0.100/", every = "500ms", timeout = "2s" }"#;
/// The tables that give a pair its page, its metrics and its notifications.
pub(crate) const VIEWS: &str = "[page]\nlisten = \"0.0.0.0:7694\"\n[[notify]]\n\
    webhook = \"http://10.77.0.3:8000/\"\ngather = \"1s\"\n";

/// Like Debian's script, it sleeps in the middle of a restart.
const SCRIPT: &str = r#"#!/bin/sh
d={lab}/www-$(uname -n)
case $(uname -n) in pi) pid={pi}/nginx.pid;; *) pid={laptop}/nginx.pid;; esac
alive() { [ -s $pid ] && read -r _ _ state _ 2>/dev/null < /proc/$(cat $pid)/stat && [ $state != Z ]; }
case $1 in
start)
    alive && exit 0
    [ -e $d/broken ] && { echo "a mistake in its configuration"; exit 1; }
    [ -e $d/stuck ] && sleep 300
    rm -f $d/early
    [ -e $d/slow ] && { touch $d/early; (sleep 2; rm -f $d/early) >/dev/null 2>&1 & }
    echo "master_process off; pid $pid; events {} http { access_log off; server { listen 80;
        if (-f $d/early) { return 503; } if (-f $d/wrong) { return 403; } return 200 Welcome; } }" > $d/conf
    /usr/sbin/nginx -e $d/errors -c $d/conf
    until [ -s $pid ]; do sleep .02; done;;
stop) alive && kill $(cat $pid); while alive; do sleep .1; done; rm -f $pid;;
restart) "$0" stop; sleep 1; "$0" start;;
status) alive || { rm -f $pid; exit 3; };;
esac
"#;

/// A fault of the server on one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flaw {
    /// The server fails to start.
    Broken,
    /// The server's start hangs.
    Stuck,
    /// The server responds with 403.
    Wrong,
    /// The server responds with 503 for two seconds after each start.
    Slow,
}

/// A notification, as the receiver got it.
#[derive(Clone, Debug)]
pub(crate) struct Alert {
    pub(crate) title: String,
    pub(crate) text: String,
    pub(crate) is_urgent: bool,
}

/// The server on both nodes, and the notification receiver.
pub(crate) struct Site {
    script: String,
    receiver: Web,
}

impl Site {
    /// Installs the script and starts the receiver. Call it before the daemons start.
    pub(crate) fn install(scene: &Scene) -> Site {
        let (lab, mut text) = (scene.lab.dir(), SCRIPT.to_owned());
        for node in NODES {
            fs::create_dir(lab.join(format!("www-{node}"))).expect("made");
            let runtime = scene.runtime_dir(node);
            text = text.replace(&format!("{{{node}}}"), &runtime);
        }
        let script = lab.join("nginx");
        fs::write(&script, text.replace("{lab}", &lab.display().to_string())).expect("written");
        fs::set_permissions(&script, fs::Permissions::from_mode(0o755)).expect("executable");
        let receiver = Web::start(scene, 8000, |_| (200, String::new()));
        Site { script: script.display().to_string(), receiver }
    }

    /// A pair whose group `web` runs on `pi`. `keys` are added to the server's resource.
    pub(crate) fn pair(keys: &str, tables: &str) -> (Scene, Site) {
        Site::with_timing(PAIR.timing, keys, tables)
    }

    /// The same pair with another `[timing]`.
    pub(crate) fn with_timing(timing: &str, keys: &str, tables: &str) -> (Scene, Site) {
        let scene = Scene::pair();
        let site = Site::install(&scene);
        let resources = format!("\"eth0\" }}, {}]", site.resource(keys));
        scene.toml(&format!(
            "{}[metrics]\n{VIEWS}{tables}",
            Config { timing, ..PAIR }.replace("\"eth0\" }]", &resources)
        ));
        scene.start_and_settle();
        wait_health(&scene, "serving", Some("pi"));
        (scene, site)
    }

    /// The server as a resource with these keys.
    pub(crate) fn resource(&self, keys: &str) -> String {
        let comma = if keys.is_empty() { "" } else { ", " };
        format!("{{ script = \"{}\"{comma}{keys} }}", self.script)
    }

    pub(crate) fn set(&self, scene: &Scene, node: &str, flaw: Flaw, has: bool) {
        let file =
            scene.lab.dir().join(format!("www-{node}")).join(format!("{flaw:?}").to_lowercase());
        if has { fs::write(file, "").expect("written") } else { _ = fs::remove_file(file) }
    }

    /// Signals a node's server. Returns false if none runs.
    pub(crate) fn signal(&self, scene: &Scene, node: &str, signal: Signal) -> bool {
        let all = scene.node(node).processes();
        let is_server = |first: &String| first.ends_with("sbin/nginx");
        let server =
            all.iter().find(|it| it.state != 'Z' && it.command.first().is_some_and(is_server));
        server.is_some_and(|server| scene.node(node).signal(server.pid, signal).is_ok())
    }

    /// Calls the init script directly, and returns whether it succeeded.
    pub(crate) fn by_hand(&self, scene: &Scene, node: &str, action: &str) -> bool {
        let line = format!("{} {action} >/dev/null 2>&1", self.script);
        scene.node(node).run(["sh", "-c", &line], SOON).expect("it ends").0 == Exit::Code(0)
    }

    /// All notifications so far.
    pub(crate) fn alerts(&self) -> Vec<Alert> {
        let alert = |body: &str| {
            let message: Value = serde_json::from_str(body).expect("JSON");
            let text = |key: &str| message[key].as_str().expect("a text").to_owned();
            Alert { title: text("title"), text: text("text"), is_urgent: text("level") == "urgent" }
        };
        self.receiver.got().iter().map(|got| alert(&got.body)).collect()
    }

    /// Waits for the notification with index `number`.
    pub(crate) fn alert(&self, scene: &Scene, number: usize) -> Alert {
        scene.wait(format!("notification {number}"), || self.alerts().get(number).cloned())
    }
}

/// Waits until every daemon reports this health and owner for `web`. Returns their reports.
pub(crate) fn wait_health(scene: &Scene, state: &str, owner: Option<&str>) -> Vec<Value> {
    let on = NODES.into_iter().filter(|node| scene.node(node).daemon().is_some());
    let wait = |node| {
        scene.wait_status(node, format!("web is {state} on {owner:?}"), |status| {
            let group = group_of(status, "web")?;
            let fits = group["health"]["state"] == state && group["owner"].as_str() == owner;
            fits.then(|| group.clone())
        })
    };
    on.map(wait).collect()
}

/// The start and end of each outage of the first group in a node's report.
pub(crate) fn reported_outages(scene: &Scene, node: &str) -> Vec<(f64, f64)> {
    let (code, said) = scene.latido(node, &["report", "--days", "1", "--json"]);
    let report: Value = serde_json::from_str(&said).unwrap_or_else(|_| panic!("{code}: {said}"));
    let outages = report["groups"][0]["outages"].as_array().cloned().unwrap_or_default();
    let time = |outage: &Value, key: &str| outage[key].as_f64().expect("a time");
    outages.iter().map(|outage| (time(outage, "from"), time(outage, "to"))).collect()
}
