//! The diagnoses of `latido link test`, on pseudo-terminals and in network namespaces.
mod line;
mod network;
mod serial;

use crate::world;
use crate::world::{Config, Link};
use latido_testing::TempDir;
use serde_json::Value;
use std::path::Path;

/// The name of the cluster, and the only key.
const CLUSTER: &str = "Home";
const KEY: u8 = 0x5a;

const CONFIG: Config = Config {
    name: "Home",
    nodes: &["laptop", "pi"],
    timing: "interval=50ms warn=500ms dead=2s",
    quorum: "rule = \"assume-dead\"\nprobe = false",
    key_file: "keys",
    links: &[Link::Other("serial = \"SERIAL\"\nbaud = 115200"), Link::Udp("eth0")],
    ..Config::PAIR
};

/// A temporary directory with a configuration and its key.
struct ConfigDir {
    dir: TempDir,
}

impl ConfigDir {
    fn new(device: &Path) -> ConfigDir {
        let dir = TempDir::new();
        let config = CONFIG.replace("SERIAL", &device.display().to_string());
        std::fs::write(dir.join("latido.toml"), config).expect("written");
        let keys = dir.join("keys");
        let key = format!("{KEY:02x}").repeat(32);
        std::fs::write(&keys, format!("use 1\n1 {key}\n")).expect("written");
        let private = std::os::unix::fs::PermissionsExt::from_mode(0o600);
        std::fs::set_permissions(&keys, private).expect("a mode");
        ConfigDir { dir }
    }

    /// Runs `latido link test` as `pi`, and returns the exit code and verdict.
    fn test(&self, args: &[&str]) -> (i32, Value) {
        let file = |name: &str| self.dir.join(name).display().to_string();
        let (config, runtime) = (file("latido.toml"), file("none"));
        let mut all = vec!["link", "test", "--json", "--node", "pi", "--config", &config];
        all.extend(["--runtime-dir", &runtime]);
        all.extend(args);
        let (code, text, errors) = world::run(&all);
        let verdict = serde_json::from_str(text.trim());
        (code, verdict.unwrap_or_else(|_| panic!("{args:?}: {code}: {text}{errors}")))
    }
}

/// The verdict's text and hints, as one string.
fn words(verdict: &Value) -> String {
    let hints = verdict["hints"].as_array().map(Vec::as_slice).unwrap_or_default();
    let hints: Vec<&str> = hints.iter().filter_map(Value::as_str).collect();
    format!("{} {}", verdict["text"].as_str().unwrap_or_default(), hints.join(" "))
}

#[track_caller]
fn assert_verdict(found: &(i32, Value), code: i32, fault: &str, expected: &[&str]) {
    let (exit, verdict) = found;
    assert_eq!((*exit, verdict["fault"].as_str()), (code, Some(fault)), "{verdict:#}");
    let text = words(verdict);
    for word in expected {
        assert!(text.contains(word), "{word} is missing in {text}");
    }
}
