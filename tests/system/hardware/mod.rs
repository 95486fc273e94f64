//! Tests of a machine's health monitoring, and of its disk writes. Needs root.
mod drill;
mod health;
mod manager;
mod quiet;

use crate::world;
use world::Config;

/// A pair whose group fails back automatically.
const PAIR: Config = Config {
    timing: "interval=50ms warn=500ms dead=2s initial_dead=30s failback_delay=1s",
    tables: r#"[[group]]
name = "web"
prefer = ["pi", "laptop"]
failback = "auto"
resources = [{ address = "10.77.0.100/24", interface = "eth0" }]
"#,
    ..Config::PAIR
};
