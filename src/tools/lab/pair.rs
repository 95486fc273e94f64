//! A pair of real daemons in a laboratory, the service behind their address, and a client.
use super::client::{ClientPlan, LabClient, Probe};
use super::error::{ErrorContext, LabError, LabResult};
use super::ownership::HoldingStats;
use super::plan::{CLIENT, CROSSOVER, LabPlan, Switch};
use super::record::Missed;
use super::{Lab, Node, wait};
use serde_json::{Value, json};
use std::fmt::Write as _;
use std::fs;
use std::io::Write as _;
use std::net::{IpAddr, SocketAddr};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The name of the group in the generated configuration.
pub const GROUP: &str = "web";
/// Allowance for delays on a busy machine.
const SLACK: Duration = Duration::from_secs(20);
/// How far a step's measurement window extends before the action and after its effect.
const MARGIN_BEFORE: Duration = Duration::from_millis(100);
const MARGIN_AFTER: Duration = Duration::from_millis(500);
/// Time after recovery by which all earlier requests have a result.
const SETTLE: Duration = Duration::from_millis(300);

/// The settings from which the pair's configuration is generated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PairSettings {
    /// Names of the nodes; the first is preferred.
    pub nodes: [String; 2],
    /// The heartbeat interval.
    pub interval: Duration,
    /// How long a node may be silent before it is considered dead.
    pub dead: Duration,
    /// How long a starting node waits for its peer.
    pub initial_dead: Duration,
    /// How long the preferred node must be stable before failback; `None` for manual failback.
    pub failback_delay: Option<Duration>,
    /// The heartbeat links.
    pub links: Vec<PairLink>,
    /// The kind of switch.
    pub switch: Switch,
    /// The client's probe, or `None` to run without a client.
    pub probe: Option<Probe>,
    /// The floating address, in 10.77.0.0/24.
    pub address: IpAddr,
    /// Further resources of the group after the address, as TOML tables.
    pub resources: Vec<String>,
    /// Further lines at the top level of the configuration (before any table).
    pub extra: String,
}

/// A heartbeat link of the pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PairLink {
    /// UDP broadcast on the LAN.
    Lan,
    /// UDP broadcast on the crossover.
    Crossover,
    /// Raw Ethernet on the crossover, with an optional VLAN tag.
    Ethernet(Option<u16>),
    /// The null-modem cable.
    Serial,
}

impl Default for PairSettings {
    /// Uses all three links, a 100 ms interval, a 1 s dead time, automatic failback after 1 s, and
    /// an HTTP client.
    fn default() -> PairSettings {
        PairSettings {
            nodes: ["pi".into(), "laptop".into()],
            interval: Duration::from_millis(100),
            dead: Duration::from_secs(1),
            initial_dead: Duration::from_secs(10),
            failback_delay: Some(Duration::from_secs(1)),
            links: vec![PairLink::Lan, PairLink::Crossover, PairLink::Serial],
            switch: Switch::Bridge,
            probe: Some(Probe::Http),
            address: IpAddr::from([10, 77, 0, 100]),
            resources: Vec::new(),
            extra: String::new(),
        }
    }
}

impl PairSettings {
    /// The silence after which a node is late (see docs/configuration.md); `None` if it would be
    /// two heartbeat intervals or less.
    pub fn warn(&self) -> Option<Duration> {
        Some(self.dead * 3 / 10).filter(|warn| *warn > self.interval * 2)
    }

    /// The configuration as `latido.toml`. `serial` is the nodes' serial device.
    pub fn toml(&self, keys: &Path, serial: &Path) -> String {
        let ms = |duration: Duration| format!("\"{}ms\"", duration.as_millis());
        let nodes = format!("[\"{}\", \"{}\"]", self.nodes[0], self.nodes[1]);
        let mut text = format!(
            "{}[cluster]\nname = \"laboratory\"\nnodes = {nodes}\n\n\
             [timing]\ninterval = {}\n{}dead = {}\ninitial_dead = {}\nfailback_delay = {}\n\n\
             [quorum]\nrule = \"assume-dead\"\n\n[keys]\nfile = \"{}\"\n",
            self.extra,
            ms(self.interval),
            self.warn().map_or(String::new(), |warn| format!("warn = {}\n", ms(warn))),
            ms(self.dead),
            ms(self.initial_dead),
            ms(self.failback_delay.unwrap_or_default()),
            keys.display(),
        );
        for link in &self.links {
            // Writing to a String cannot fail.
            let _ = match link {
                PairLink::Lan => {
                    write!(text, "\n[[link]]\nudp = \"broadcast\"\ninterface = \"eth0\"\n")
                }
                PairLink::Crossover => {
                    write!(
                        text,
                        "\n[[link]]\nudp = \"broadcast\"\ninterface = \"eth1\"\ndirect = true\n"
                    )
                }
                PairLink::Ethernet(vlan) => {
                    let tag = vlan.map_or(String::new(), |vlan| format!("vlan = {vlan}\n"));
                    write!(text, "\n[[link]]\nethernet = \"eth1\"\n{tag}direct = true\n")
                }
                PairLink::Serial => {
                    write!(text, "\n[[link]]\nserial = \"{}\"\nbaud = 115200\n", serial.display())
                }
            };
        }
        let failback = if self.failback_delay.is_some() { "auto" } else { "manual" };
        let _ = write!(
            text,
            "\n[[group]]\nname = \"{GROUP}\"\nprefer = {nodes}\nfailback = \"{failback}\"\n\
             resources = [\n  {{ address = \"{}/24\", interface = \"eth0\" }},\n",
            self.address
        );
        for resource in &self.resources {
            let _ = writeln!(text, "  {resource},");
        }
        text.push_str("]\n");
        text
    }
}

/// Where the daemons find their configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ConfigFormat {
    /// A single `latido.toml` shared by all nodes.
    Toml(PathBuf),
    /// A directory of Heartbeat files. Each node has its own copy mounted at this path.
    Heartbeat(PathBuf),
}

/// A running pair.
#[derive(Debug)]
pub struct Pair {
    // Dropped before the laboratory, whose namespace it uses.
    pub(super) client: Option<LabClient>,
    /// The laboratory in which the pair runs.
    pub lab: Lab,
    pub(super) names: [String; 2],
    pub(super) program: PathBuf,
    pub(super) files: ConfigFormat,
    pub(super) address: IpAddr,
    pub(super) group: String,
    pub(super) dead: Duration,
    /// The port on which the service listens.
    pub(super) port: u16,
}

/// What happened in one step of an experiment.
#[derive(Clone, Debug, PartialEq)]
pub struct StepResult {
    /// The step's name.
    pub name: String,
    /// The owner before and after the step.
    pub owners: [Option<String>; 2],
    /// Time from the action until only the new owner had the address.
    pub moved_after: Option<Duration>,
    /// The interruption of service that the client observed.
    pub missed: Missed,
    /// Ownership of the address since the action.
    pub held: HoldingStats,
}

/// The expected result of a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Expect {
    /// The named node serves the address.
    Owner(String),
    /// The owner does not change for the given duration.
    Nothing(Duration),
}

impl Pair {
    /// Builds a laboratory and starts the service, the daemons and the client in it. Returns before
    /// the daemons own any group; see [`Pair::ready`].
    ///
    /// # Errors
    /// The laboratory cannot be created, or a daemon does not start.
    pub fn start(program: &Path, settings: &PairSettings) -> LabResult<Pair> {
        let names = [settings.nodes[0].as_str(), settings.nodes[1].as_str()];
        let lab = Lab::new(&LabPlan::pair(program, names).with_switch(settings.switch))?;
        lab.set_direct(CROSSOVER)?;
        let keys = lab.dir().join("keys");
        write_keys(&keys)?;
        let file = lab.dir().join("latido.toml");
        fs::write(&file, settings.toml(&keys, &lab.serial_device(0)))
            .doing(format!("writing {}", file.display()))?;
        let mut pair = Pair {
            client: None,
            lab,
            names: settings.nodes.clone(),
            program: program.to_owned(),
            files: ConfigFormat::Toml(file),
            address: settings.address,
            group: GROUP.into(),
            dead: settings.dead,
            port: 80,
        };
        for node in pair.lab.nodes() {
            node.power_on()?;
            pair.start_service(node)?;
        }
        if let Some(probe) = settings.probe {
            pair.ask(probe)?;
        }
        for node in pair.lab.nodes() {
            pair.start_daemon(node.name())?;
        }
        Ok(pair)
    }

    /// Starts the client's requests to the floating address.
    pub fn ask(&mut self, probe: Probe) -> LabResult<()> {
        let target = SocketAddr::new(self.address, self.port);
        let plan = ClientPlan::every_millisecond(probe, target);
        self.client = Some(LabClient::start(self.lab.client(CLIENT), plan)?);
        Ok(())
    }

    pub(super) fn start_service(&self, node: &Node) -> LabResult<()> {
        let program = self.program.display().to_string();
        let (port, address) = (self.port.to_string(), self.address.to_string());
        node.spawn("service", [program.as_str(), "lab-serve", node.name(), &port, &address])?;
        Ok(())
    }

    /// Starts a node's daemon.
    pub fn start_daemon(&self, name: &str) -> LabResult<i32> {
        let node = self.lab.node(name);
        let mut command = vec![self.program.display().to_string(), "run".into()];
        match &self.files {
            ConfigFormat::Toml(path) => {
                command.extend(["--config".into(), path.display().to_string()])
            }
            ConfigFormat::Heartbeat(dir) => {
                command.extend(["--ha-dir".into(), dir.display().to_string()]);
                // Stub scripts replace resources that need real disks.
                command.push("--prefer-scripts".into());
            }
        }
        command.extend(["--node".into(), name.to_owned()]);
        command.extend(["--runtime-dir".into(), node.runtime_dir().display().to_string()]);
        command.extend(["--state-dir".into(), node.dir().join("state").display().to_string()]);
        node.spawn("daemon", command)
    }

    /// Waits until the preferred node has the address and answers the client (if any), and both
    /// daemons report it as the owner. Returns its name.
    ///
    /// # Errors
    /// Timed out after `limit`. The message includes the tails of the daemons' logs.
    pub fn ready(&self, limit: Duration) -> LabResult<String> {
        let owner = self.names[0].clone();
        let at = Instant::now();
        self.await_owner(&owner, at, limit)?;
        for name in &self.names {
            wait::until(limit, format!("{name} to see {owner} as the owner"), || {
                (self.lab.node(name).owner(&self.group).as_ref() == Some(&owner)).then_some(())
            })
            .map_err(|why| self.with_logs(&why))?;
        }
        Ok(owner)
    }

    /// The node that has the address, or `None` unless exactly one node has it.
    pub fn owner(&self) -> Option<String> {
        let mut holders = self.lab.ownership().holders(self.address);
        holders.dedup();
        if holders.len() == 1 { holders.pop() } else { None }
    }

    /// Returns the name of the peer of node `name`.
    pub fn peer_of(&self, name: &str) -> String {
        self.names[usize::from(self.names[0] == name)].clone()
    }

    /// Waits until only `name` has the address and has answered the client after `since`. Returns
    /// the time at which it became the only holder.
    ///
    /// # Errors
    /// Timed out after `limit`. The message includes the tails of the daemons' logs.
    pub fn await_owner(&self, name: &str, since: Instant, limit: Duration) -> LabResult<Instant> {
        let what = format!("{} to be only on {name}", self.address);
        let arrived =
            wait::until(limit, what, || (self.owner().as_deref() == Some(name)).then(Instant::now))
                .map_err(|why| self.with_logs(&why))?;
        if let Some(client) = &self.client {
            wait::until(limit, format!("a reply from {name}"), || {
                client.last_answer().filter(|(server, at)| server == name && *at > since)
            })
            .map_err(|why| self.with_logs(&why))?;
        }
        Ok(arrived)
    }

    /// Performs an action and measures its effect.
    ///
    /// # Errors
    /// The action fails, or the expectation is not met. In the latter case the message includes the
    /// tails of the daemons' logs.
    pub fn step(
        &self,
        name: &str,
        expect: &Expect,
        action: impl FnOnce(&Pair) -> LabResult<()>,
    ) -> LabResult<StepResult> {
        let before = self.owner();
        let begin = Instant::now();
        std::thread::sleep(MARGIN_BEFORE);
        let action_at = Instant::now();
        action(self)?;
        let mut moved_after = None;
        match expect {
            Expect::Owner(owner) => {
                let arrived = self.await_owner(owner, action_at, self.dead * 10 + SLACK)?;
                if before.as_ref() != Some(owner) {
                    moved_after = Some(arrived.saturating_duration_since(action_at));
                }
                // Keep measuring, to catch a stale ARP entry or a move back.
                std::thread::sleep(MARGIN_AFTER);
            }
            Expect::Nothing(period) => {
                let moved = || {
                    let holders = self.lab.ownership().holders(self.address);
                    (self.owner() != before).then_some(holders)
                };
                let what = format!("{name} must move nothing, but the address has moved; owners");
                wait::never(*period, what, moved).map_err(|why| self.with_logs(&why))?;
            }
        }
        let end = Instant::now();
        let missed = self.missed(begin, end);
        let held = self.lab.ownership().held(self.address, action_at, end);
        let owners = [before, self.owner()];
        Ok(StepResult { name: name.to_owned(), owners, moved_after, missed, held })
    }

    /// Returns the interruption of service that the client observed. Waits for the results of all
    /// requests sent before `to`.
    pub fn missed(&self, from: Instant, to: Instant) -> Missed {
        let Some(client) = &self.client else { return Missed::default() };
        std::thread::sleep(SETTLE.saturating_sub(to.elapsed()));
        client.missed(from, to)
    }

    /// Sends a command to a node's daemon and waits for the result.
    ///
    /// # Errors
    /// The daemon is unreachable or refuses the command.
    pub fn command(&self, node: &str, command: &str) -> LabResult<Value> {
        let request = json!({ "command": command, "groups": [self.group] });
        let reply = self.lab.node(node).ask(&request)?;
        if reply.get("ok") == Some(&Value::Bool(true)) {
            return Ok(reply);
        }
        Err(LabError::new(format!("{node} refuses `{command}`: {reply}")))
    }

    /// Powers a node on and starts its service and daemon.
    pub fn power_on(&self, name: &str) -> LabResult<()> {
        let node = self.lab.node(name);
        node.power_on()?;
        self.start_service(node)?;
        self.start_daemon(name)?;
        Ok(())
    }

    /// The floating address.
    pub fn address(&self) -> IpAddr {
        self.address
    }

    /// The name of the group that contains the floating address.
    pub fn group(&self) -> &str {
        &self.group
    }

    /// The nodes' names; the first is preferred.
    pub fn names(&self) -> &[String; 2] {
        &self.names
    }

    /// The client.
    pub fn client(&self) -> Option<&LabClient> {
        self.client.as_ref()
    }

    /// The log of a node's daemon.
    pub fn log(&self, name: &str) -> String {
        fs::read_to_string(self.lab.node(name).log("daemon")).unwrap_or_default()
    }

    fn with_logs(&self, why: &LabError) -> LabError {
        let mut text = why.to_string();
        for name in &self.names {
            let log = self.log(name);
            let lines: Vec<&str> = log.lines().collect();
            let _ = write!(text, "\n  the daemon of {name} last wrote:");
            for line in lines.iter().skip(lines.len().saturating_sub(12)) {
                let _ = write!(text, "\n    {line}");
            }
        }
        LabError::new(text)
    }
}

/// Writes a key file with a random key and mode 0600.
pub fn write_keys(path: &Path) -> LabResult<()> {
    let mut key = [0; 32];
    rustix::rand::getrandom(&mut key, rustix::rand::GetRandomFlags::empty())
        .doing("generating a key")?;
    let hex = key.iter().fold(String::new(), |mut text, byte| {
        let _ = write!(text, "{byte:02x}");
        text
    });
    fs::File::options()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(path)
        .and_then(|mut file| writeln!(file, "use 1\n1 {hex}"))
        .doing(format!("writing {}", path.display()))
}
