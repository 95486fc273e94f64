//! Real-world configurations, and the mistakes that can be made in them.

mod addresses;
mod balance;
mod characters;
mod checks;
mod commands;
mod comparing;
mod compose;
mod direct;
mod drills;
mod fencing;
mod fixtures;
mod fleet;
mod hardware;
mod heartbeat;
mod keepalived;
mod ldirectord;
mod ldirectord_resources;
mod per_node;
mod properties;
mod providers;
mod references;
mod relays;
mod released;
mod scripts;
mod secrets;
mod shared_disks;
mod sync;
mod toml;
mod tracking;
mod uplink;
mod volumes;
mod watchdog;
mod witness;
mod written;

use latido::cli::{check::output, keygen, migrate};
use latido_config::{
    ConfigSource, Diagnostic, Failback, Loaded, Medium, NodeConfig, ResourceSpec, Rule, Severity,
    StopFailure, UNAUTHENTICATED_KEY, derive, differences, key_file, migrate as to_toml,
    migrate_with_keys,
};
use latido_import::load;
use latido_inspect::check::{CheckedConfigs, check_as};
use latido_testing::TempDir;
use std::fs;
use std::net::IpAddr;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// A directory that is removed at the end of the test.
struct Dir(TempDir);

impl Dir {
    fn new() -> Dir {
        Dir(TempDir::new())
    }

    /// Makes a private copy of a fixture, giving `authkeys` the file mode that a checkout does not
    /// preserve.
    fn fixture(name: &str) -> Dir {
        let dir = Dir::new();
        let from = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures").join(name);
        for file in ["ha.cf", "haresources", "authkeys"] {
            dir.write(file, fs::read(from.join(file)).unwrap());
        }
        dir
    }

    /// A Heartbeat directory with these files; `None` selects a valid default.
    fn heartbeat(hacf: Option<&str>, haresources: Option<&str>, authkeys: Option<&str>) -> Dir {
        let dir = Dir::new();
        dir.write("ha.cf", hacf.unwrap_or(HA_CF));
        dir.write("haresources", haresources.unwrap_or("alpha 10.1.1.5/24/eth0\n"));
        dir.write("authkeys", authkeys.unwrap_or("auth 1\n1 sha1 a-secret-of-some-length\n"));
        dir
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) -> PathBuf {
        let path = self.0.join(name);
        fs::write(&path, content).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
        path
    }

    fn load(&self) -> Loaded {
        load(&ConfigSource::Heartbeat(self.0.to_path_buf()))
    }

    /// A latido.toml with a valid key file next to it.
    fn toml(text: &str) -> (Dir, Loaded) {
        let dir = Dir::new();
        dir.write("keys", format!("use 1\n1 {}\n", "0123456789abcdef".repeat(4)));
        let path = dir.write("latido.toml", text);
        let loaded = load(&ConfigSource::Latido(path));
        (dir, loaded)
    }
}

const HA_CF: &str = "\
keepalive 1
deadtime 10
auto_failback on
bcast eth0
serial /dev/ttyS0
node alpha beta
";

const TOML: &str = r#"[cluster]
name  = "ftp"
nodes = ["pi", "debian"]

[timing]
interval     = "100ms"
warn         = "300ms"
dead         = "1s"
initial_dead = "30s"

[quorum]
rule = "assume-dead"

[keys]
file = "keys"

[[link]]
udp = "broadcast"
interface = "eth0"

[[link]]
serial = "/dev/ttyUSB0"
baud = 115200

[[group]]
name = "ftp"
prefer = ["pi", "debian"]
failback = "auto"
resources = [
  { address = "192.168.0.20/24", interface = "eth0" },
  { service = "vsftpd" },
]
"#;

fn good(loaded: &Loaded) -> &NodeConfig {
    match &loaded.config {
        Some(config) => config,
        None => panic!("refused:\n{}", said(loaded)),
    }
}

fn said(loaded: &Loaded) -> String {
    loaded.diagnostics.iter().map(|one| one.render(false)).collect::<Vec<_>>().join("\n\n")
}

/// The diagnostic whose message contains `text`.
#[track_caller]
fn find<'a>(loaded: &'a Loaded, text: &str) -> &'a Diagnostic {
    match loaded.diagnostics.iter().find(|one| one.message.contains(text)) {
        Some(found) => found,
        None => panic!("nobody said `{text}`:\n{}", said(loaded)),
    }
}

fn errors(loaded: &Loaded) -> Vec<&Diagnostic> {
    loaded.diagnostics.iter().filter(|one| one.severity == Severity::Error).collect()
}

/// Asserts that loading fails with exactly one error, with this line, message and fix.
#[track_caller]
fn only_error(loaded: &Loaded, line: usize, message: &str, fix: &str) {
    assert!(loaded.config.is_none(), "accepted, though: {message}\n{}", said(loaded));
    let errors = errors(loaded);
    assert_eq!(errors.len(), 1, "{}", said(loaded));
    assert!(errors[0].message.contains(message), "wanted `{message}`:\n{}", said(loaded));
    assert!(errors[0].fix.contains(fix), "wanted `{fix}`:\n{}", said(loaded));
    assert_eq!(errors[0].line, line, "{}", said(loaded));
}

/// The findings of `latido check`.
fn check(sources: Vec<ConfigSource>) -> CheckedConfigs {
    check_as(sources, None)
}

/// Their output.
trait Printed {
    fn text(&self, styled: bool) -> String;
    fn json(&self) -> serde_json::Value;
}

impl Printed for CheckedConfigs {
    fn text(&self, styled: bool) -> String {
        output::text(self, styled)
    }

    fn json(&self) -> serde_json::Value {
        output::json(self)
    }
}
