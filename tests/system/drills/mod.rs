//! Tried standbys, learnt ports and drills, with real daemons.
mod command;
mod moves;
mod ports;

use crate::world::{Config, NODES, Scene, group_of};
use serde_json::Value;
use std::fs;

const HEAD: Config = Config {
    timing: "interval=50ms warn=500ms dead=3s initial_dead=30s failback_delay=500ms",
    tables: "[[group]]\nname = \"web\"\nprefer = [\"pi\", \"laptop\"]\n",
    ..Config::PAIR
};

/// A web server that listens where the file `listen-NODE` says.
const SERVER: &str = r#"
use IO::Socket::IP;
open my $file, '<', "$ARGV[0]/listen-" . `uname -n | tr -d '\n'` or die "cannot open the file listen: $!\n";
my $server = IO::Socket::IP->new(LocalAddr => <$file>, Listen => 9, ReuseAddr => 1) or die "$@";
$SIG{PIPE} = 'IGNORE';
while (1) {
    my $client = $server->accept or next;
    sysread $client, my $question, 4096;
    print $client "HTTP/1.1 200 fine\r\n\r\n";
}
"#;

/// A pair on which `pi` serves. `check` follows the server's command, and `more` the group.
fn site(check: &str, more: &str) -> Scene {
    let scene = Scene::pair();
    fs::write(scene.lab.dir().join("server.pl"), SERVER).expect("written");
    for node in NODES {
        listen(&scene, node, Some("0.0.0.0:80"));
    }
    configure(&scene, check, more);
    scene.start_and_settle();
    scene
}

fn configure(scene: &Scene, check: &str, more: &str) {
    configure_under(&HEAD, scene, check, more);
}

fn configure_under(head: &Config, scene: &Scene, check: &str, more: &str) {
    let address = r#"{ address = "10.77.0.100/24", interface = "eth0" }"#;
    let dir = scene.lab.dir().display();
    let server = format!(r#"{{ run = ["/usr/bin/perl", "{dir}/server.pl", "{dir}"]{check} }}"#);
    scene.toml(&format!("{head}resources = [{address}, {server}]\n{more}"));
}

/// Sets where the node's server listens from its next start on. With `None`, it fails.
fn listen(scene: &Scene, node: &str, address: Option<&str>) {
    let file = scene.lab.dir().join(format!("listen-{node}"));
    address.map_or_else(|| fs::remove_file(&file), |it| fs::write(&file, it)).expect("a file");
}

/// Waits until the group is like this in the status of both nodes.
fn until_group(scene: &Scene, what: &str, is_so: impl Fn(&Value) -> bool) {
    for node in NODES {
        scene.wait_status(node, what, |status| is_so(group_of(status, "web")?).then_some(()));
    }
}

fn until_laptop_is(scene: &Scene, tried: bool) {
    until_group(scene, &format!("tried: {tried}"), |group| group["trials"][1]["tried"] == tried);
}

fn until_served_by(scene: &Scene, node: &str) {
    until_group(scene, &format!("served by {node}"), |group| {
        let health = &group["health"];
        group["owner"] == node && health["state"] == "serving" && health["drill"].is_null()
    });
}
