//! Two directors, real servers and a client, with the addresses of docs/balance-recipes.md.
use crate::storage::recipe::Page;
use crate::world::{
    Config, GROUP, NODES, PROGRAM, SceneBuilder, group_of, key_file, machine, ms, node_of, port,
};
use latido_lab::plan::{Machine, MachinePort};
use latido_lab::{CLIENT, Exit};
use rustix::process::{Resource, Rlimit, Signal, setrlimit};
use serde_json::{Value, json};
use std::fmt::Debug;
use std::fs;
use std::time::{Duration, Instant};

/// The virtual service of most scenes.
pub(super) const WEB: &str = "192.168.0.20:80";
/// The real servers, whose addresses end in 31 and 32.
pub(super) const SERVERS: [&str; 2] = ["web1", "web2"];
/// The timeout for every wait. User-mode Linux is slow on a busy machine.
pub(super) const LIMIT: Duration = Duration::from_secs(45);
/// A check that fails after one error response, but tolerates a stalled machine.
pub(super) const CHECK: &str =
    r#"check = { http = "http://{host}/health", every = "1s", timeout = "10s", fall = 1 }"#;
/// A group that moves only when it must.
pub(super) const MANUAL_GROUP: &str = r#"[[group]]
name = "web"
failback = "manual"
resources = [{ address = "192.168.0.20/24", interface = "eth0" }]
"#;
/// The dead time of [`CLUSTER`].
pub(super) const DEAD: Duration = Duration::from_secs(5);
const CLUSTER: Config = Config {
    name: "balance",
    timing: "interval=500ms warn=3s dead=5s initial_dead=60s failback_delay=500ms",
    ..Config::PAIR
};

pub(super) fn recipes() -> Page {
    Page::read("docs/balance-recipes.md")
}

/// [`WEB`] with round robin over [`SERVERS`], and these additional keys.
pub(super) fn web_service(keys: &str) -> String {
    format!(
        "[[balance]]\nlisten = \"{WEB}\"\nscheduler = \"rr\"\n\
         servers = [\"192.168.0.31\", \"192.168.0.32\"]\n{CHECK}\n{keys}\n"
    )
}

/// An interface on the clients' network, with an IPv4 and an IPv6 address.
pub(super) fn lan_port(host: u8) -> MachinePort {
    let mut port = port("lan", "eth0", [192, 168, 0, host]);
    port.addresses.push((format!("2001:db8::{host}").parse().unwrap(), 64));
    port
}

pub(super) fn lan_servers() -> Vec<Machine> {
    vec![machine("web1", vec![lan_port(31)]), machine("web2", vec![lan_port(32)])]
}

pub(super) fn sorted_lines(text: &str) -> Vec<String> {
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    lines.sort();
    lines
}

/// Waits until `look` returns the expected value. It polls slowly, to save CPU time.
#[track_caller]
pub(super) fn eventually<T: PartialEq<E> + Debug, E: Debug>(
    what: &str,
    expected: E,
    mut look: impl FnMut() -> T,
) {
    let start = Instant::now();
    loop {
        let found = look();
        if found == expected {
            return;
        }
        assert!(start.elapsed() < LIMIT, "{what}: expected {expected:#?}, found {found:#?}");
        std::thread::sleep(ms(300));
    }
}

/// Asserts that `look` keeps returning the expected value.
#[track_caller]
pub(super) fn throughout<T: PartialEq<E> + Debug, E: Debug>(
    period: Duration,
    expected: E,
    mut look: impl FnMut() -> T,
) {
    let start = Instant::now();
    assert_eq!(look(), expected);
    while start.elapsed() < period {
        std::thread::sleep(ms(500));
        assert_eq!(look(), expected, "after {:?}", start.elapsed());
    }
}

/// A scene in which only [`NODES`] run the daemon.
pub(super) type Cluster = crate::world::Cluster<ConfigHead>;

/// The part of the configuration before the groups.
pub(super) struct ConfigHead(String);

impl Cluster {
    /// The directors, the client and these machines. Nothing runs on them yet.
    pub(super) fn new(others: Vec<Machine>) -> Cluster {
        let cpu = fs::read_to_string("/proc/cpuinfo").unwrap();
        assert!(cpu.contains("User Mode Linux"), "a site changes /etc: use uml::inside");
        setrlimit(Resource::Nofile, Rlimit { current: Some(4096), maximum: Some(4096) }).unwrap();
        fs::write("/etc/nginx/nginx.conf", include_str!("nginx.conf")).unwrap();
        let director = |(name, host)| {
            machine(name, vec![lan_port(host), port("private", "eth1", [10, 0, 0, host])])
        };
        let mut client = lan_port(100);
        client.addresses.extend([101, 102, 200, 201].map(|host| lan_port(host).addresses[0]));
        let scene = SceneBuilder::networks(&["lan", "private", "remote"])
            .nodes(NODES.into_iter().zip(11..).map(director).chain(others))
            .client(machine(CLIENT, vec![client]))
            .build();
        Cluster::of(scene, ConfigHead(CLUSTER.to_string()))
    }

    /// Raises `dead`, so that a slow restart of the engine does not move the group.
    pub(super) fn without_takeovers(mut self) -> Cluster {
        self.setup.0 = CLUSTER.replace("\"5s\"", "\"30s\"");
        self
    }

    /// Starts [`SERVERS`] for direct routing, and then the directors.
    pub(super) fn with_direct_routing(self, tables: &str) -> Cluster {
        for server in SERVERS {
            self.sh(server, "latido balance real-server 192.168.0.20 --temporary");
            self.start_nginx(server);
        }
        self.start_directors(tables);
        self
    }

    /// Runs a program on a machine, and returns its exit status and output.
    pub(super) fn run(&self, machine: &str, command: &[&str]) -> (Exit, String) {
        self.node(machine).run(command.iter().copied(), LIMIT).unwrap()
    }

    /// Runs shell commands as written in the manual, and asserts that they succeed.
    #[track_caller]
    pub(super) fn sh(&self, machine: &str, script: &str) -> String {
        let functions = format!("sudo() {{ \"$@\"; }}; latido() {{ '{PROGRAM}' \"$@\"; }}");
        let (exit, text) = self.run(machine, &["sh", "-ec", &format!("{functions}\n{script}")]);
        assert_eq!(exit, Exit::Code(0), "{machine}: {script}: {text}");
        text
    }

    /// Runs a `latido` command for a node's daemon, which must succeed.
    #[track_caller]
    pub(super) fn command(&self, node: &str, line: &str) -> String {
        self.latido_ok(node, &Vec::from_iter(line.split(' ')))
    }

    /// The output of a `latido` command that reads a node's configuration.
    pub(super) fn offline(&self, node: &str, command: &[&str]) -> String {
        let [option, path] = self.config_args(node);
        self.run(node, &[&[PROGRAM], command, &[&option, &path]].concat()).1
    }

    /// Starts nginx, and returns once it is listening.
    pub(super) fn start_nginx(&self, machine: &str) {
        self.sh(machine, &format!("nginx -g 'master_process off; pid /run/nginx-{machine}.pid;'"));
    }

    /// Starts dnsmasq, with the machine's name as the TXT record of www.example.org.
    pub(super) fn start_dnsmasq(&self, machine: &str) {
        let options = "-C /dev/null --no-resolv --no-hosts --pid-file \
                       --host-record=www.example.org,probe.example.org,192.0.2.7";
        self.sh(machine, &format!("dnsmasq {options} '--txt-record=www.example.org,<{machine}>'"));
    }

    /// The processes of a machine that have this word in their command line.
    pub(super) fn pids(&self, machine: &str, word: &str) -> Vec<i32> {
        let all = self.node(machine).processes().into_iter();
        all.filter(|it| it.command.iter().any(|it| it == word)).map(|it| it.pid).collect()
    }

    pub(super) fn kill(&self, machine: &str, word: &str) -> i32 {
        let pid = self.pids(machine, word)[0];
        self.node(machine).signal(pid, Signal::KILL).unwrap();
        pid
    }

    /// Kills a node's engine, and delays its restart until `action` returns.
    pub(super) fn without_engine(&self, name: &str, action: impl FnOnce()) {
        let node = self.node(name);
        self.signal(name, Signal::STOP);
        node.signal(node.engine().unwrap().pid, Signal::KILL).unwrap();
        action();
        self.signal(name, Signal::CONT);
    }

    /// Makes a server's health page pass or fail. It serves clients either way.
    pub(super) fn set_healthy(&self, server: &str, healthy: bool) {
        let path = format!("/etc/nginx/failing-{server}");
        if healthy { fs::remove_file(path) } else { fs::write(path, "") }.unwrap();
    }

    pub(super) fn configure(&self, node: &str, tables: &str) {
        // These directors have no direct cable.
        let sync = if tables.contains("[ipvs]") { "" } else { "\n[ipvs]\nsync = true\n" };
        self.write(node, "latido.toml", &format!("{}{tables}{sync}", self.setup.0));
        self.write(node, "keys", &key_file());
    }

    /// Starts both daemons, and waits until `pi` runs the group.
    pub(super) fn start_directors(&self, tables: &str) {
        for node in NODES {
            self.configure(node, tables);
            self.start(node);
        }
        self.runs_on("pi");
        self.peer_is("laptop", "pi", "alive");
    }

    #[track_caller]
    pub(super) fn reload(&self, tables: &str) {
        for node in NODES {
            self.configure(node, tables);
            self.command(node, "reload");
        }
        self.runs_on("pi");
    }

    /// Reloads `pi` with [`MANUAL_GROUP`] and these services. Omitting the standby saves time.
    #[track_caller]
    pub(super) fn reload_director(&self, services: &str) {
        self.configure("pi", &format!("{MANUAL_GROUP}{services}"));
        self.command("pi", "reload");
        self.runs_on("pi");
    }

    /// The group in a node's status.
    pub(super) fn group(&self, node: &str) -> Value {
        group_of(&self.status(node), GROUP).cloned().unwrap_or_default()
    }

    #[track_caller]
    pub(super) fn runs_on(&self, node: &str) {
        eventually("the group", json!([node, "running"]), || {
            let group = self.group(node);
            json!([group["owner"], group["state"]])
        });
    }

    #[track_caller]
    pub(super) fn peer_is(&self, node: &str, peer: &str, state: &str) {
        eventually(peer, Some(json!(state)), || {
            node_of(&self.status(node), peer).map(|it| it["state"].clone())
        });
    }

    #[track_caller]
    pub(super) fn move_to(&self, node: &str) {
        self.command(node, "takeover");
        self.runs_on(node);
    }

    /// Waits for the states of all servers except fallbacks, in the order of the configuration.
    #[track_caller]
    pub(super) fn states_are(&self, node: &str, states: &[&str]) {
        eventually(&format!("the servers on {node}"), states, || {
            let report = self.node(node).ask(&json!({ "command": "balance" })).unwrap_or_default();
            let services = report["services"].as_array().into_iter().flatten();
            let servers = services.flat_map(|service| service["servers"].as_array().unwrap());
            Vec::from_iter(servers.map(|it| it["state"].clone()).filter(|it| it != "fallback"))
        });
    }

    /// Waits until `latido status` has, or no longer has, this text.
    #[track_caller]
    pub(super) fn problem_is(&self, node: &str, text: &str, shown: bool) {
        eventually(text, shown, || {
            let (_, status) = self.latido(node, &["status"]);
            Vec::from_iter(status.split_whitespace()).join(" ").contains(text)
        });
    }

    #[track_caller]
    pub(super) fn ipvsadm(&self, node: &str, options: &str) -> String {
        let command = Vec::from_iter(["ipvsadm"].into_iter().chain(options.split(' ')));
        let (exit, text) = self.run(node, &command);
        assert_eq!(exit, Exit::Code(0), "{node}: ipvsadm {options}: {text}");
        text
    }

    /// The sorted lines of `ipvsadm -Sn`.
    pub(super) fn table(&self, node: &str) -> Vec<String> {
        sorted_lines(&self.ipvsadm(node, "-Sn"))
    }

    #[track_caller]
    pub(super) fn table_is(&self, node: &str, rules: &str) {
        eventually(&format!("the table of {node}"), sorted_lines(rules), || self.table(node));
    }

    /// Waits until all servers are up, and the kernel's table matches `latido balance rules`.
    #[track_caller]
    pub(super) fn all_up(&self, node: &str) {
        let rules = self.offline(node, &["balance", "rules"]);
        assert!(rules.starts_with("-A "), "{rules}");
        self.states_are(node, &vec!["up"; rules.matches("\n-a ").count()]);
        self.table_is(node, &rules);
    }

    /// The kernel's servers for [`WEB`], each as `ADDRESS=WEIGHT`.
    pub(super) fn weights(&self, node: &str) -> Vec<String> {
        let server = |line: &String| {
            let (address, rest) =
                line.strip_prefix(&format!("-a -t {WEB} -r "))?.split_once(':')?;
            Some(format!("{address}={}", rest.split_once("-w ")?.1))
        };
        self.table(node).iter().filter_map(server).collect()
    }

    #[track_caller]
    pub(super) fn weights_are(&self, node: &str, weights: &[&str]) {
        eventually(&format!("the weights on {node}"), weights, || self.weights(node));
    }
}
