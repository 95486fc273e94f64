//! Two nodes, and a gateway on their LAN that serves as the reference host.
use crate::world::{Config, Link, Scene, SceneBuilder, lan_machine};
use latido_lab::Switch;

/// Which links carry heartbeats.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Links {
    /// Only the LAN.
    Lan,
    /// LAN, crossover and null-modem cable.
    All,
}

/// Starts both daemons, and waits until they see each other.
pub(crate) fn running(switch: Switch, links: Links, interval_ms: u64) -> Scene {
    let scene = SceneBuilder::pair().switch(switch).client(lan_machine("gateway", 254)).build();
    scene.toml(&Config {
        timing: &format!("interval={interval_ms}ms dead=1s initial_dead=10s"),
        key_file: "keys",
        links: match links {
            Links::Lan => &[Link::Udp("eth0")],
            Links::All => &[Link::Udp("eth0"), Link::Udp("eth1"), Link::Serial(115_200)],
        },
        tables: "[references]\nhosts = [\"10.77.0.254\"]\ninterval = \"200ms\"\ndead = \"1s\"\n",
        ..Config::PAIR
    });
    scene.start_all();
    scene.met();
    scene
}
