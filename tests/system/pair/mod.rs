//! Pairs of real daemons: real-world configurations, commands and reloads.
mod commands;
mod explain;
mod files;
mod fixtures;
mod guards;
mod heartbeat;
mod leftovers;
mod memory;
mod reload;
mod safety;
mod wrong;

use crate::world;
use std::net::{IpAddr, Ipv4Addr};
use world::{Config, Link, Scene};

/// Addresses of the groups of [`two_groups`].
const WEB: IpAddr = IpAddr::V4(Ipv4Addr::new(10, 77, 0, 100));
const MAIL: IpAddr = IpAddr::V4(Ipv4Addr::new(10, 77, 0, 101));

/// Two groups: `web` prefers `pi`, `mail` prefers `laptop`; three links.
const TWO_GROUPS: Config = Config {
    timing: "interval=50ms warn=500ms dead=DEAD initial_dead=30s failback_delay=200ms",
    links: &[Link::Udp("eth0"), Link::Udp("eth1"), Link::Serial(115_200)],
    tables: r#"[[group]]
name = "web"
prefer = ["pi", "laptop"]
failback = "auto"
resources = [
  { address = "10.77.0.100/24", interface = "eth0" },
  { service = "httpd", script_dirs = ["{dir}/init.d"] },
]
[[group]]
name = "mail"
prefer = ["laptop", "pi"]
failback = "auto"
resources = [{ address = "10.77.0.101/24", interface = "eth0" }]
"#,
    ..Config::PAIR
};

fn config(dead: &str) -> String {
    TWO_GROUPS.replace("DEAD", dead)
}

/// A pair that runs [`TWO_GROUPS`], each group on its preferred node.
fn two_groups(dead: &str) -> Scene {
    let scene = Scene::pair();
    scene.serve(WEB);
    scene.toml(&config(dead));
    scene.recorder("init.d", "httpd");
    scene.start_and_settle();
    scene.settled("mail", "laptop");
    scene
}
