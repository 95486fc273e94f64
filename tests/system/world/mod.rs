//! The shared setup of the system tests: machines in network namespaces that run the real daemon.
//!
//! [`SceneBuilder`] creates the machines, [`Config`] is their `latido.toml`, and [`Scene`] starts
//! daemons, runs commands and waits. A [`Cluster`] adds clients and a suite's own parts. The tests
//! need root. A failing test prints the nodes' logs.
#![allow(unreachable_pub)]
mod builder;
mod cluster;
mod commands;
mod config;
pub mod dice;
pub mod memory;
pub mod safety;
mod scripts;
pub mod small_site;
pub mod stalls;
mod status;
mod traffic;
pub mod uml;
pub mod verdict;
pub mod web;

pub use builder::{SceneBuilder, lan_machine, machine, port};
pub use cluster::Cluster;
pub use commands::{run, takeover_bound};
pub use config::{Config, Link, key_file};
pub use status::{group_of, node_of};
pub use traffic::announce;

use latido_lab::cable::CableEnd;
use latido_lab::{Lab, LabPlan, Node};
use rustix::process::Signal;
use safety::SafetyCheck;
use std::fmt::Display;
use std::fs;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// The program under test.
pub const PROGRAM: &str = env!("CARGO_BIN_EXE_latido");

/// A pair with two links, whose group has only an address.
pub const PAIR: Config = Config {
    name: "home",
    timing: "interval=50ms warn=300ms dead=1s initial_dead=20s",
    tables: r#"[[group]]
name = "web"
prefer = ["pi", "laptop"]
failback = "manual"
objective = "99.9%"
resources = [{ address = "10.77.0.100/24", interface = "eth0" }]
"#,
    ..Config::PAIR
};
/// The nodes of a pair.
pub const NODES: [&str; 2] = ["pi", "laptop"];
/// The group of most scenes.
pub const GROUP: &str = "web";
/// The address of [`GROUP`].
pub const VIRTUAL: IpAddr = IpAddr::V4(Ipv4Addr::new(10, 77, 0, 100));

/// The default time limit for waits and commands, long enough for a busy machine.
pub const SOON: Duration = Duration::from_secs(30);
/// The port of the nodes' test service.
pub const PORT: u16 = 8080;

const DAEMON: &str = "daemon";

/// The machines of a test. Dropping it checks for two owners and removes them.
pub struct Scene {
    /// Dropped before the laboratory, which shows the nodes' logs if the check fails.
    pub safety: SafetyCheck,
    /// The lab, which controls power, cables and freezing, and tracks ownership.
    pub lab: Lab,
    /// When the nodes were powered on.
    pub begun: Instant,
    served: Mutex<Option<SocketAddr>>,
}

impl Scene {
    /// The nodes `pi` and `laptop` of [`LabPlan::pair`], switched on.
    pub fn pair() -> Scene {
        SceneBuilder::pair().build()
    }

    fn new(plan: &LabPlan) -> Scene {
        assert!(
            rustix::process::geteuid().is_root(),
            "these tests run the real daemon in network namespaces: run them as root"
        );
        let lab = Lab::new(plan).unwrap_or_else(|why| panic!("no laboratory: {why}"));
        for node in lab.nodes() {
            node.power_on().unwrap_or_else(|why| panic!("{why}"));
        }
        let safety = SafetyCheck::new(lab.ownership());
        Scene { safety, lab, begun: Instant::now(), served: Mutex::new(None) }
    }

    /// Writes a file below a node's directory. In the text `{dir}` is that directory, `{serial}`
    /// its serial device and `{record}` the file that [`Scene::calls`] reads. Key files get mode
    /// 0600, scripts (`resource.d`, `init.d`) 0755.
    pub fn write(&self, node: &str, file: &str, text: &str) {
        let node = self.lab.node(node);
        let path = node.dir().join(file);
        let serial = node.serial_device().unwrap_or_default();
        let text = text
            .replace("{dir}", &node.dir().display().to_string())
            .replace("{serial}", &serial.display().to_string())
            .replace("{record}", &self.record().display().to_string());
        fs::create_dir_all(path.parent().expect("a directory")).expect("making a directory");
        fs::write(&path, text).expect("writing a file");
        let mode = match file.rsplit(['/']).next() {
            Some("keys" | "authkeys") => 0o600,
            _ if file.contains("resource.d/") || file.contains("init.d/") => 0o755,
            _ => 0o644,
        };
        fs::set_permissions(&path, fs::Permissions::from_mode(mode)).expect("setting a mode");
    }

    /// Writes the same `latido.toml` and key file on all nodes.
    pub fn toml(&self, config: &(impl Display + ?Sized)) {
        for node in self.lab.nodes() {
            self.write(node.name(), "latido.toml", &config.to_string());
            self.write(node.name(), "keys", &key_file());
        }
    }

    /// Copies a Heartbeat directory to a node's `ha.d`. `change` gets each file's name and text.
    pub fn ha_dir(&self, node: &str, from: &Path, change: impl Fn(&str, String) -> String) {
        for entry in fs::read_dir(from).unwrap_or_else(|why| panic!("{}: {why}", from.display())) {
            let path = entry.expect("an entry").path();
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let text = fs::read_to_string(&path).expect("text");
            self.write(node, &format!("ha.d/{name}"), &change(&name, text));
        }
    }

    /// The arguments that select a node's configuration: its `ha.d` if that has an ha.cf, else
    /// `latido.toml`.
    pub fn config_args(&self, node: &str) -> [String; 2] {
        let dir = self.lab.node(node).dir();
        let (option, path) = match dir.join("ha.d") {
            ha_dir if ha_dir.join("ha.cf").exists() => ("--ha-dir", ha_dir),
            _ => ("--config", dir.join("latido.toml")),
        };
        [option.to_owned(), path.display().to_string()]
    }

    /// Starts a node's daemon, without waiting for it.
    pub fn start(&self, node: &str) {
        self.start_program(node, &daemon_program());
    }

    /// Starts a node's daemon from another build.
    pub fn start_program(&self, node: &str, program: &str) {
        let mut command = vec![program, "run"];
        // Recording scripts replace the resources that need real disks.
        command.extend((self.config_args(node)[0] == "--ha-dir").then_some("--prefer-scripts"));
        self.spawn_daemon(node, &command);
        let served = *self.served.lock().expect("no panic while it is held");
        if let Some(address) = served {
            self.spawn_service(node, address);
        }
    }

    /// Spawns a command line that ends in `latido run`, adding the node's configuration and
    /// directories.
    pub fn spawn_daemon(&self, node: &str, command: &[&str]) {
        let mut command = Vec::from_iter(command.iter().map(ToString::to_string));
        command.extend(self.config_args(node));
        command.extend(["--runtime-dir".to_owned(), self.runtime_dir(node)]);
        command.extend(self.state_args(node));
        self.node(node).spawn(DAEMON, command).unwrap_or_else(|why| panic!("{why}"));
    }

    /// Starts `latido witness` for the cluster `test`, named after its machine.
    pub fn spawn_witness(&self, node: &str, options: &[&str]) {
        let cluster = format!("test={}", self.path(node, "keys"));
        let command = [&[PROGRAM, "witness", "--name", node, "--cluster", &cluster], options];
        self.node(node).spawn(DAEMON, command.concat()).unwrap_or_else(|why| panic!("{why}"));
    }

    /// The arguments that give a daemon its own state directory instead of the host's
    /// /var/lib/latido.
    pub fn state_args(&self, node: &str) -> [String; 2] {
        ["--state-dir".to_owned(), self.path(node, "state")]
    }

    /// Starts all daemons.
    pub fn start_all(&self) {
        for node in self.lab.nodes() {
            self.start(node.name());
        }
    }

    /// Starts all daemons, and waits until they have met and [`GROUP`] runs on `pi`.
    pub fn start_and_settle(&self) {
        self.start_all();
        self.met();
        self.settled(GROUP, "pi");
    }

    /// Switches a node on and starts its daemon.
    pub fn boot(&self, node: &str) {
        self.lab.node(node).power_on().unwrap_or_else(|why| panic!("{why}"));
        self.start(node);
    }

    /// Sends a signal to a node's daemon (the process of `latido run`).
    pub fn signal(&self, node: &str, signal: Signal) {
        let machine = self.lab.node(node);
        let daemon = machine.daemon().unwrap_or_else(|| panic!("no daemon runs on {node}"));
        machine.signal(daemon.pid, signal).unwrap_or_else(|why| panic!("{why}"));
    }

    /// Waits until the test service is the only process left on a node.
    pub fn wait_for_end(&self, node: &str) {
        self.wait(format!("the end of {node}'s daemon and all its children"), || {
            let ours = |command: &[String]| command.iter().any(|word| word == "lab-serve");
            let all = self.lab.node(node).processes();
            all.iter().all(|one| ours(&one.command)).then_some(())
        });
    }

    pub fn node(&self, name: &str) -> &Node {
        self.lab.node(name)
    }

    /// Cuts a node's power, and returns the time.
    pub fn cut_power(&self, node: &str) -> Instant {
        self.node(node).power_cut().unwrap()
    }

    /// Cuts or restores both directions of the first serial cable.
    pub fn cut_serial(&self, cut: bool) {
        for end in [CableEnd::First, CableEnd::Second] {
            self.lab.cable(0).expect("a serial cable").set(end, !cut);
        }
    }

    /// The path of a file in a node's directory.
    pub fn path(&self, node: &str, file: &str) -> String {
        self.node(node).dir().join(file).display().to_string()
    }

    /// The runtime directory of a node's daemon.
    pub fn runtime_dir(&self, node: &str) -> String {
        self.lab.node(node).runtime_dir().display().to_string()
    }
}

/// The program that daemons run. `LATIDO_PROGRAM` selects another build, for measurements.
pub fn daemon_program() -> String {
    std::env::var("LATIDO_PROGRAM").unwrap_or_else(|_| PROGRAM.to_owned())
}

/// A directory of `tests/fixtures`.
pub fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures").join(name)
}

pub const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// Whether tests repeat more often and watch for longer (`LATIDO_LONG_TESTS=1`). They check the
/// same things either way.
pub fn long() -> bool {
    std::env::var_os("LATIDO_LONG_TESTS").is_some_and(|value| value != "0")
}
