//! Scenes for tests of the whole program: nodes of a laboratory that run the real daemon.
//!
//! Root is needed. A failing test shows the nodes' logs, because the laboratory does.
#![allow(unreachable_pub)]
pub mod dice;
pub mod safety;
pub mod uml;
pub mod verdict;
pub mod web;

use latido_lab::client::{ClientPlan, LabClient, Probe};
use latido_lab::plan::{Machine, MachinePort};
use latido_lab::{CLIENT, Exit, Lab, LabPlan, Node, wait};
use latido_platform::netlink::NetlinkSocket;
use latido_platform::tap::{OFFLOAD_HEADER, Tap};
use rustix::process::Signal;
use safety::SafetyCheck;
use serde_json::Value;
use std::fmt::Display;
use std::fs;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// The program under test.
pub const PROGRAM: &str = env!("CARGO_BIN_EXE_latido");
/// How the file of two nodes with two links begins: the cluster's name, and its times.
macro_rules! cluster {
    ($name:literal, $timing:literal) => {
        concat!(
            "[cluster]\nname = \"",
            $name,
            "\"\nnodes = [\"pi\", \"laptop\"]\n[timing]\n",
            $timing,
            r#"[quorum]
rule = "assume-dead"
[keys]
file = "{dir}/keys"
[[link]]
udp = "broadcast"
interface = "eth0"
[[link]]
udp = "broadcast"
interface = "eth1"
"#
        )
    };
}
#[allow(unused_imports)]
pub(crate) use cluster;

/// Two nodes with two links, and a group that is an address: for tests of what looks at a pair from
/// outside.
pub const PAIR: &str = concat!(
    cluster!(
        "home",
        r#"interval = "50ms"
warn = "300ms"
dead = "1s"
initial_dead = "20s"
"#
    ),
    r#"[[group]]
name = "web"
prefer = ["pi", "laptop"]
failback = "manual"
objective = "99.9%"
resources = [{ address = "10.77.0.100/24", interface = "eth0" }]
"#
);
/// The nodes of a pair.
pub const NODES: [&str; 2] = ["pi", "laptop"];
/// The group of most scenes.
pub const GROUP: &str = "web";
/// That group's address.
pub const VIRTUAL: IpAddr = IpAddr::V4(Ipv4Addr::new(10, 77, 0, 100));

/// For everything that comes sooner or later, on a busy machine too.
pub const SOON: Duration = Duration::from_secs(30);
/// Where the nodes' services answer the client.
pub const PORT: u16 = 8080;

const DAEMON: &str = "daemon";
/// A script that notes each call (with the number of served addresses that the node has) and
/// remembers, until the power goes, whether it was started.
const RECORDER: &str = "#!/bin/sh
for action; do :; done
held=$(grep -c '|-- {address}$' /proc/net/fib_trie)
echo \"$held $(uname -n) ${0##*/} $*\" >> {record}
mark={dir}/run/${0##*/}.mark
case $action in
start) : > $mark; echo started;;
stop) rm -f $mark; echo done;;
status) if [ -e $mark ]; then echo running; else echo stopped; exit 3; fi;;
esac
";

/// One call of a recording script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    /// The node had the address of [`Scene::serve`].
    pub had_address: bool,
    /// The node.
    pub node: String,
    /// The script's name.
    pub script: String,
    /// Its arguments; the last is the action.
    pub args: Vec<String>,
}

impl Call {
    /// `start`, `stop` or `status`.
    pub fn action(&self) -> &str {
        self.args.last().map_or("", String::as_str)
    }
}

/// Two nodes with configurations, and a client. Everything ends when it is dropped.
pub struct Scene {
    /// Dropped before the laboratory, which shows the nodes' logs if the check fails.
    pub safety: SafetyCheck,
    /// The laboratory: power, cables, freezing, ownership.
    pub lab: Lab,
    /// When it was switched on.
    pub begun: Instant,
    served: Mutex<Option<SocketAddr>>,
}

impl Scene {
    /// The nodes `pi` and `laptop` of [`LabPlan::pair`], switched on.
    pub fn pair() -> Scene {
        Scene::new(&LabPlan::pair(PROGRAM, ["pi", "laptop"]))
    }

    /// All nodes of this plan, switched on; no daemon runs yet.
    pub fn new(plan: &LabPlan) -> Scene {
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

    /// The same `latido.toml` for all nodes, with the key file `{dir}/keys` beside it.
    pub fn toml(&self, text: &str) {
        for node in self.lab.nodes() {
            self.write(node.name(), "latido.toml", text);
            self.write(node.name(), "keys", &key_file());
        }
    }

    /// A copy of a Heartbeat directory as a node's `ha.d`; `change` gets each file's name and text.
    pub fn ha_dir(&self, node: &str, from: &Path, change: impl Fn(&str, String) -> String) {
        for entry in fs::read_dir(from).unwrap_or_else(|why| panic!("{}: {why}", from.display())) {
            let path = entry.expect("an entry").path();
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let text = fs::read_to_string(&path).expect("text");
            self.write(node, &format!("ha.d/{name}"), &change(&name, text));
        }
    }

    /// A recording script of this name in every node's `dir` (such as `ha.d/resource.d`). Call
    /// [`Scene::serve`] first, if at all.
    pub fn recorder(&self, dir: &str, name: &str) {
        let served = self.served.lock().expect("no panic while it is held");
        let address = served.map_or("none".to_owned(), |address| address.ip().to_string());
        let text = RECORDER.replace("{address}", &address);
        for node in self.lab.nodes() {
            self.write(node.name(), &format!("{dir}/{name}"), &text);
        }
    }

    /// Every call of the recording scripts on all nodes, in order.
    pub fn calls(&self) -> Vec<Call> {
        let text = fs::read_to_string(self.record()).unwrap_or_default();
        let call = |line: &str| {
            let mut words = line.split_whitespace().map(str::to_owned);
            Some(Call {
                had_address: words.next()? != "0",
                node: words.next()?,
                script: words.next()?,
                args: words.collect(),
            })
        };
        text.lines().filter_map(call).collect()
    }

    /// The calls with this action on a node, as `script arguments`, from the call number `from` on.
    pub fn acted(&self, node: &str, action: &str, from: usize) -> Vec<String> {
        let calls = self.calls().into_iter().skip(from);
        calls
            .filter(|call| call.node == node && call.action() == action)
            .map(|call| {
                let args = call.args.split_last().map(|(_, args)| args.join(" "));
                format!("{} {}", call.script, args.unwrap_or_default()).trim_end().to_owned()
            })
            .collect()
    }

    fn record(&self) -> PathBuf {
        self.lab.dir().join("record")
    }

    /// The words that name a node's configuration: its `ha.d` if that has an ha.cf, else
    /// `latido.toml`.
    pub fn config_args(&self, node: &str) -> [String; 2] {
        let dir = self.lab.node(node).dir();
        let (option, path) = match dir.join("ha.d") {
            ha_dir if ha_dir.join("ha.cf").exists() => ("--ha-dir", ha_dir),
            _ => ("--config", dir.join("latido.toml")),
        };
        [option.to_owned(), path.display().to_string()]
    }

    /// Starts a node's daemon. It need not answer yet.
    pub fn start(&self, node: &str) {
        // Another build of it, for figures.
        let program = std::env::var("LATIDO_PROGRAM").unwrap_or_else(|_| PROGRAM.to_owned());
        self.start_program(node, &program);
    }

    /// The same with another build.
    pub fn start_program(&self, node: &str, program: &str) {
        let machine = self.lab.node(node);
        let mut command = vec![program.to_owned(), "run".to_owned()];
        let config = self.config_args(node);
        // Recording scripts stand in for what needs real disks.
        command.extend((config[0] == "--ha-dir").then(|| "--prefer-scripts".to_owned()));
        command.extend(config);
        command.extend(["--runtime-dir".to_owned(), self.runtime_dir(node)]);
        command.extend(self.state_args(node));
        machine.spawn(DAEMON, command).unwrap_or_else(|why| panic!("{why}"));
        let served = *self.served.lock().expect("no panic while it is held");
        if let Some(address) = served {
            self.spawn_service(node, address);
        }
    }

    /// Keeps a daemon out of the host's /var/lib/latido.
    pub fn state_args(&self, node: &str) -> [String; 2] {
        ["--state-dir".to_owned(), self.lab.node(node).dir().join("state").display().to_string()]
    }

    /// Has all daemons accept a second key, send with it, and retire the first.
    pub fn change_keys(&self) {
        let (old, new) = (format!("1 {}\n", "5a".repeat(32)), format!("2 {}\n", "7c".repeat(32)));
        for keys in
            [format!("use 1\n{old}{new}"), format!("use 2\n{old}{new}"), format!("use 2\n{new}")]
        {
            for node in self.lab.nodes() {
                self.write(node.name(), "keys", &keys);
                let (code, text) = self.latido(node.name(), &["reload"]);
                assert_eq!(code, 0, "{text}");
            }
        }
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

    /// From the next [`Scene::start`] on, each node answers at `address` whenever it has it.
    pub fn serve(&self, address: IpAddr) {
        let address = SocketAddr::from((address, PORT));
        *self.served.lock().expect("no panic while it is held") = Some(address);
    }

    fn spawn_service(&self, node: &str, address: SocketAddr) {
        let node = self.lab.node(node);
        if node.processes().iter().any(|one| one.command.iter().any(|word| word == "lab-serve")) {
            return;
        }
        let (port, address) = (address.port().to_string(), address.ip().to_string());
        let command = [PROGRAM, "lab-serve", node.name(), &port, &address];
        node.spawn("service", command).unwrap_or_else(|why| panic!("{why}"));
    }

    /// A client that asks `address` every millisecond through its own stack.
    pub fn client(&self, probe: Probe, address: IpAddr) -> LabClient {
        let question = ClientPlan::every_millisecond(probe, SocketAddr::from((address, PORT)));
        self.client_on(CLIENT, question)
    }

    /// A client that asks [`VIRTUAL`] every 10 ms, for tests that measure no outage. Clients,
    /// relays and services have real-time priority: a few at the full rate starve the tests.
    pub fn slow_client(&self) -> LabClient {
        let plan = ClientPlan::every_millisecond(Probe::Udp, SocketAddr::from((VIRTUAL, PORT)));
        self.client_on(CLIENT, ClientPlan { interval: ms(10), ..plan })
    }

    /// A client on any of the plan's client machines.
    pub fn client_on(&self, machine: &str, plan: ClientPlan) -> LabClient {
        let client = LabClient::start(self.lab.client(machine), plan);
        let client = client.unwrap_or_else(|why| panic!("{why}"));
        self.safety.add_client(plan.target.ip(), client.shared_record());
        client
    }

    /// Waits until the client is answered by `node`, asked after this call; when it was.
    pub fn answered_by(&self, client: &LabClient, node: &str) -> Instant {
        let since = Instant::now();
        self.wait(format!("the client to be answered by {node}"), || {
            client.last_answer().filter(|(name, at)| name == node && *at > since).map(|(_, at)| at)
        })
    }

    /// Waits for anything; panics with `what` and every node's status after [`SOON`].
    pub fn wait<T>(&self, what: impl Display, look: impl FnMut() -> Option<T>) -> T {
        wait::until(SOON, what, look).unwrap_or_else(|why| {
            // The panic's own message follows hundreds of lines, which a CI log may cut.
            eprintln!("{why}");
            for node in self.lab.nodes() {
                eprintln!("--- status of {}: {:#}", node.name(), self.status(node.name()));
            }
            panic!("{why}")
        })
    }

    /// What a node's daemon says; `null` without one.
    pub fn status(&self, node: &str) -> Value {
        self.lab.node(node).status().unwrap_or(Value::Null)
    }

    /// Waits until a node's status is as `look` wants it.
    pub fn wait_status<T>(
        &self,
        node: &str,
        what: impl Display,
        mut look: impl FnMut(&Value) -> Option<T>,
    ) -> T {
        self.wait(format!("{node} to say: {what}"), || {
            let found = look(&self.status(node));
            if found.is_none() {
                // A status costs a debug build several milliseconds of CPU time.
                std::thread::sleep(Duration::from_millis(20));
            }
            found
        })
    }

    /// Waits until every daemon that runs says that `owner` runs the group.
    pub fn settled(&self, group: &str, owner: &str) {
        let on = self.lab.nodes().iter().filter(|node| node.is_on() && node.daemon().is_some());
        for node in on {
            self.wait_status(node.name(), format!("{group} runs on {owner}"), |status| {
                let group = group_of(status, group)?;
                (group["owner"] == owner && group["state"] == "running").then_some(())
            });
        }
    }

    /// Waits until both daemons see each other alive.
    pub fn met(&self) {
        for node in self.lab.nodes() {
            self.wait_status(node.name(), "all nodes are alive", |status| {
                let nodes = status["nodes"].as_array()?;
                let fine =
                    |node: &Value| node["state"] == "alive" && node["config_differs"] == false;
                let others = nodes.iter().filter(|node| node["me"] == false);
                (status["ready"] == true
                    && others.clone().count() > 0
                    && others.into_iter().all(fine))
                .then_some(())
            });
        }
    }

    /// Runs a latido command against a node's daemon: its exit code and all that it wrote.
    pub fn latido(&self, node: &str, args: &[&str]) -> (i32, String) {
        let mut command = vec![PROGRAM.to_owned()];
        command.extend(args.iter().map(|arg| (*arg).to_owned()));
        command.extend(["--runtime-dir".to_owned(), self.runtime_dir(node)]);
        if args.first() == Some(&"run") {
            command.extend(self.state_args(node));
        }
        match self.lab.node(node).run(command, SOON * 2) {
            Ok((Exit::Code(code), output)) => (code, output),
            other => panic!("latido {args:?} on {node}: {other:?}"),
        }
    }

    /// Sends a signal to a node's daemon (the process of `latido run`).
    pub fn signal(&self, node: &str, signal: Signal) {
        let machine = self.lab.node(node);
        let daemon = machine.daemon().unwrap_or_else(|| panic!("no daemon runs on {node}"));
        machine.signal(daemon.pid, signal).unwrap_or_else(|why| panic!("{why}"));
    }

    /// Waits until no process of the daemon is left, and no other except the client's service.
    pub fn wait_for_end(&self, node: &str) {
        self.wait(format!("the end of {node}'s daemon and all its children"), || {
            let ours = |command: &[String]| command.iter().any(|word| word == "lab-serve");
            let all = self.lab.node(node).processes();
            all.iter().all(|one| ours(&one.command)).then_some(())
        });
    }

    /// What a node's daemon wrote so far, over all its starts.
    pub fn log(&self, node: &str) -> String {
        let bytes = fs::read(self.lab.node(node).log(DAEMON)).unwrap_or_default();
        String::from_utf8_lossy(&bytes).into_owned()
    }

    /// Waits for a line of a node's log that has all these words, from byte `from` of the log on.
    pub fn logged(&self, node: &str, from: usize, words: &[&str]) -> String {
        self.wait(format!("{words:?} in a line of {node}'s log"), || {
            let log = self.log(node);
            let mut lines = log.get(from..)?.lines();
            lines.find(|line| words.iter().all(|word| line.contains(word))).map(str::to_owned)
        })
    }

    /// The nodes that have an address now, as their kernels say.
    pub fn holders(&self, address: IpAddr) -> Vec<String> {
        self.lab.ownership().holders(address)
    }

    /// Waits until only `node` has the address; since when. The laboratory has noted that: the test
    /// may look much later, as a power cut ends only when the kernel has removed all of the node.
    pub fn held_alone(&self, address: IpAddr, node: &str) -> Instant {
        self.wait(format!("{node} to have the address"), || {
            (self.holders(address) == [node]).then_some(())?;
            let all = self.lab.ownership().of(address);
            all.iter().map(|holding| holding.until.unwrap_or(holding.from)).max()
        })
    }

    /// Waits until only `node` has [`VIRTUAL`]; since when.
    pub fn taken_by(&self, node: &str) -> Instant {
        self.held_alone(VIRTUAL, node)
    }

    /// Makes sure that for a while nobody but `owner` has [`VIRTUAL`].
    pub fn stays(&self, owner: Option<&str>, period: Duration) {
        wait::never(period, "the address has moved", || {
            let holders = self.holders(VIRTUAL);
            (holders.iter().map(String::as_str).ne(owner)).then_some(holders)
        })
        .unwrap();
    }

    /// Waits until `node` sees its serial link to the peer in this state.
    pub fn serial_is(&self, node: &str, state: &str) {
        self.wait_status(node, format!("the serial link is {state}"), |status| {
            let peer = status["nodes"].as_array()?.iter().find(|one| one["me"] == false)?;
            let links = peer["links"].as_array()?;
            let serial = links.iter().find(|link| link["name"].to_string().contains("ttyUSB0"))?;
            (serial["state"] == state).then_some(())
        });
    }

    /// A node of the laboratory.
    pub fn node(&self, name: &str) -> &Node {
        self.lab.node(name)
    }

    /// Cuts a node's power; when.
    pub fn cut_power(&self, node: &str) -> Instant {
        self.node(node).power_cut().unwrap()
    }

    /// The length of a node's log, for [`Scene::logged`].
    pub fn end_of_log(&self, node: &str) -> usize {
        self.log(node).len()
    }

    /// The summary that `latido check` gives of `pi`'s configuration.
    pub fn summary(&self) -> Value {
        let [option, path] = self.config_args("pi");
        let (code, out, err) = run(&["check", "--json", &option, &path]);
        let value: Value =
            serde_json::from_str(&out).unwrap_or_else(|_| panic!("{code} {out} {err}"));
        let summary = &value["configurations"][0]["summary"];
        assert!(summary.is_object(), "no summary in {out}");
        summary.clone()
    }

    /// The runtime directory of a node's daemon.
    pub fn runtime_dir(&self, node: &str) -> String {
        self.lab.node(node).runtime_dir().display().to_string()
    }
}

/// A group in a status.
pub fn group_of<'a>(status: &'a Value, name: &str) -> Option<&'a Value> {
    status["groups"].as_array()?.iter().find(|group| group["name"] == name)
}

/// A node in a status.
pub fn node_of<'a>(status: &'a Value, name: &str) -> Option<&'a Value> {
    status["nodes"].as_array()?.iter().find(|node| node["name"] == name)
}

/// Runs the program outside of any node: exit code, standard output, standard error.
pub fn run(args: &[&str]) -> (i32, String, String) {
    let output =
        Command::new(PROGRAM).args(args).env("LC_ALL", "C").output().expect("the program runs");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (output.status.code().unwrap_or(-1), text(&output.stdout), text(&output.stderr))
}

/// A directory of `tests/fixtures`.
pub fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures").join(name)
}

/// The longest takeover of the first group in a [`Scene::summary`].
pub fn takeover_bound(summary: &Value) -> Duration {
    let micros = summary["groups"][0]["takeover_us_max"].as_u64();
    Duration::from_micros(micros.unwrap_or_else(|| panic!("no bound in {summary}")))
}

/// The text of the usual key file.
pub fn key_file() -> String {
    format!("use 1\n1 {}\n", "5a".repeat(32))
}

/// A time in milliseconds.
pub const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// Whether tests repeat more often and watch for longer (`LATIDO_LONG_TESTS=1`). They check the
/// same things either way.
pub fn long() -> bool {
    std::env::var_os("LATIDO_LONG_TESTS").is_some_and(|value| value != "0")
}

/// An interface with an address in a /24 network.
pub fn port(network: &str, interface: &str, address: [u8; 4]) -> MachinePort {
    let (network, interface) = (network.to_owned(), interface.to_owned());
    MachinePort { network, interface, addresses: vec![(IpAddr::from(address), 24)] }
}

/// A machine for a plan.
pub fn machine(name: &str, ports: Vec<MachinePort>) -> Machine {
    Machine { name: name.to_owned(), ports }
}

/// A gratuitous ARP request (RFC 5227) for the virtual address from a node.
pub fn announce(lab: &Lab, node: &str) {
    lab.node(node)
        .inside(|| {
            let link = NetlinkSocket::open().unwrap().link("eth0").unwrap().unwrap();
            let (mac, IpAddr::V4(address)) = (link.mac.unwrap(), VIRTUAL) else { unreachable!() };
            let mut frame = vec![0; OFFLOAD_HEADER];
            frame.extend([0xff; 6]);
            frame.extend(mac);
            frame.extend([0x08, 0x06, 0, 1, 8, 0, 6, 4, 0, 1]);
            frame.extend(mac);
            frame.extend(address.octets());
            frame.extend([0; 6]);
            frame.extend(address.octets());
            Tap::open("eth0").unwrap().send(&frame).unwrap();
        })
        .unwrap();
}
