//! A laboratory that runs a pair from a copy of a user's Heartbeat files.
//!
//! Interface names and addresses come from the files. The copy differs only where it would affect
//! the host: serial devices, log files, and scripts, whose calls are recorded instead of run.
use super::client::Probe;
use super::error::{ErrorContext, LabError, LabResult};
use super::node::ETC;
use super::pair::{ConfigFormat, Pair, PairLink};
use super::plan::{CLIENT, CROSSOVER, Cable, LAN, LabPlan, Machine, MachinePort, Network, Switch};
use super::{Lab, Node};
use latido_config::{ConfigSource, Diagnostic, Failback, Medium, NodeConfig, ResourceSpec};
use latido_platform::subnet::subnet_v4;
use std::fmt::Write as _;
use std::fs;
use std::io::Write as _;
use std::net::{IpAddr, Ipv4Addr};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

const FILES: [&str; 3] = ["ha.cf", "haresources", "authkeys"];
/// The maximum size of a file, in bytes.
const FILE_MAX: u64 = 1 << 20;
/// The file in a node's directory that records script calls.
const RECORD: &str = "record";
/// The dead time in fast mode.
const FAST_DEAD: Duration = Duration::from_secs(1);

/// A pair's Heartbeat files, and the network layout derived from them.
#[derive(Clone, Debug)]
pub struct HeartbeatFiles {
    /// The contents of [`FILES`] for each node.
    texts: [[String; 3]; 2],
    /// The node names, starting with the preferred node.
    nodes: [String; 2],
    /// Interfaces that heartbeats use.
    heard: Vec<String>,
    /// The LAN interface, followed by the heartbeat-only interfaces.
    interfaces: Vec<String>,
    address: (Ipv4Addr, u8),
    own: [Ipv4Addr; 2],
    client: Ipv4Addr,
    baud: Option<u32>,
    scripts: Vec<String>,
    dead: Duration,
    failback: bool,
    fast: bool,
    notes: Vec<String>,
}

impl HeartbeatFiles {
    /// Reads the files in `dir`, or in one subdirectory per node. `fast` overrides the timing with
    /// a keepalive of 100 ms and a dead time of 1 s.
    ///
    /// # Errors
    /// The files cannot be read, do not name exactly two nodes, or contain no IPv4 address.
    pub fn of(dir: &Path, fast: bool) -> LabResult<HeartbeatFiles> {
        let dirs = directories(dir)?;
        let texts = read(&dirs)?;
        let configs = [parse_config(&dirs[0])?, parse_config(dirs.last().unwrap_or(&dirs[0]))?];
        let config = &configs[0];
        let nodes = preferred_first(config).ok_or_else(|| {
            let count = config.nodes.len();
            LabError::new(format!("{}: {count} nodes; the demo has two machines", dir.display()))
        })?;
        let found = config.addresses().find_map(|one| match one.address {
            IpAddr::V4(address) => Some((address, one.prefix.unwrap_or(24), &one.interface)),
            IpAddr::V6(_) => None,
        });
        let (address, prefix, interface) = found.ok_or_else(|| {
            LabError::new(format!("{}: haresources names no IPv4 address", dir.display()))
        })?;
        let interfaces = interfaces(config, interface.as_deref());
        let address = (address, prefix);
        let (own, client) = own_addresses(&configs, address);
        let mut notes = vec![format!(
            "{} is the LAN, with {} and {}; floating address: {}/{}.",
            interfaces[0], own[0], own[1], address.0, address.1
        )];
        if interfaces.len() > 1 {
            notes.push(format!("Direct cables: {}.", interfaces[1..].join(", ")));
        }
        let scripts = scripts(config);
        if !scripts.is_empty() {
            notes.push(format!("Recorded instead of run: {}.", scripts.join(", ")));
        }
        Ok(HeartbeatFiles {
            texts,
            nodes,
            heard: heartbeat_interfaces(config),
            interfaces,
            address,
            own,
            client,
            baud: config.links.iter().find_map(|link| match link.medium {
                Medium::Serial { baud, .. } => Some(baud),
                _ => None,
            }),
            scripts,
            dead: if fast { FAST_DEAD } else { config.timing.dead },
            failback: config.groups.iter().any(|group| group.failback == Failback::Auto),
            fast,
            notes,
        })
    }

    /// Notes on how the files were interpreted.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// The node names, starting with the preferred node.
    pub fn nodes(&self) -> [String; 2] {
        self.nodes.clone()
    }

    /// Each link between the nodes, the LAN first: its name, and whether heartbeats use it.
    pub fn paths(&self) -> Vec<(PairLink, String, bool)> {
        let networks = self.interfaces.iter().enumerate().map(|(index, interface)| {
            let (link, kind) =
                if index == 0 { (PairLink::Lan, "LAN") } else { (PairLink::Crossover, "cable") };
            (link, format!("{kind} ({interface})"), self.heard.contains(interface))
        });
        let serial = self.baud.map(|_| (PairLink::Serial, "null-modem".to_owned(), true));
        networks.chain(serial).collect()
    }

    /// How long a node may be silent before it is considered dead.
    pub fn dead(&self) -> Duration {
        self.dead
    }

    /// Whether failback is automatic.
    pub fn failback(&self) -> bool {
        self.failback
    }

    /// Builds a laboratory from the files and starts the pair in it, as [`Pair::start`] does.
    ///
    /// # Errors
    /// The laboratory cannot be created, or a daemon does not start.
    pub fn start(&self, program: &Path, switch: Switch, probe: Option<Probe>) -> LabResult<Pair> {
        let mut pair = self.build(program, switch)?;
        for node in pair.lab.nodes() {
            node.power_on()?;
            pair.start_service(node)?;
        }
        if let Some(probe) = probe {
            pair.ask(probe)?;
        }
        for node in pair.lab.nodes() {
            pair.start_daemon(node.name())?;
        }
        Ok(pair)
    }

    /// Builds the laboratory and copies the files into it, without powering on any node.
    ///
    /// # Errors
    /// As [`HeartbeatFiles::start`].
    pub fn build(&self, program: &Path, switch: Switch) -> LabResult<Pair> {
        let lab = Lab::new(&self.plan(program, switch))?;
        for (name, texts) in self.nodes.iter().zip(&self.texts) {
            self.write(lab.node(name), texts, &lab.serial_device(0))?;
        }
        let dir = lab.dir().join(ETC).join("ha.d");
        Ok(Pair {
            client: None,
            lab,
            names: self.nodes.clone(),
            program: program.to_owned(),
            files: ConfigFormat::Heartbeat(dir),
            address: IpAddr::V4(self.address.0),
            // A haresources group is named after its address.
            group: self.address.0.to_string(),
            dead: self.dead,
            port: 80,
        })
    }

    fn plan(&self, program: &Path, switch: Switch) -> LabPlan {
        let network = |index: usize| match index {
            0 => LAN.to_owned(),
            1 => CROSSOVER.to_owned(),
            more => format!("{CROSSOVER}{more}"),
        };
        let lan = |address: Ipv4Addr| vec![(IpAddr::V4(address), self.address.1)];
        let node = |(number, name): (usize, &String)| {
            let own = self.own[usize::from(*name == self.nodes[1])];
            let ports = self.interfaces.iter().enumerate().map(|(index, interface)| {
                let byte = |number: usize| u8::try_from(number).unwrap_or(u8::MAX);
                let private = Ipv4Addr::new(172, 31, byte(index), byte(number + 1));
                MachinePort {
                    network: network(index),
                    interface: interface.clone(),
                    addresses: if index == 0 { lan(own) } else { vec![(private.into(), 24)] },
                }
            });
            Machine { name: name.clone(), ports: ports.collect() }
        };
        let port = |address| MachinePort {
            network: LAN.into(),
            interface: "eth0".into(),
            addresses: lan(address),
        };
        LabPlan {
            program: program.to_owned(),
            networks: (0..self.interfaces.len())
                .map(|index| Network { name: network(index), switch })
                .collect(),
            trunks: Vec::new(),
            nodes: self.nodes.iter().enumerate().map(node).collect(),
            clients: vec![Machine { name: CLIENT.into(), ports: vec![port(self.client)] }],
            cables: self
                .baud
                .map(|baud| Cable { between: self.nodes.clone(), baud: Some(baud) })
                .into_iter()
                .collect(),
        }
    }

    /// Writes a node's copy of the files.
    fn write(&self, node: &Node, texts: &[String; 3], serial: &Path) -> LabResult<()> {
        let dir = node.dir().join(ETC).join("ha.d");
        let scripts = dir.join("resource.d");
        fs::create_dir_all(&scripts).doing(format!("creating {}", scripts.display()))?;
        for (name, text) in FILES.iter().zip(texts) {
            let text = if *name == "ha.cf" {
                rewrite_ha_cf(text, serial, &node.dir().join("log"), self.fast)
            } else {
                text.clone()
            };
            write_file(&dir.join(name), &text, 0o600)?;
        }
        for script in &self.scripts {
            let text = stub_script(script, &node.dir().join(RECORD), &node.runtime_dir());
            write_file(&scripts.join(script), &text, 0o755)?;
        }
        Ok(())
    }
}

impl Pair {
    /// The script calls on a node, in order: `NAME ARGUMENTS… ACTION`.
    pub fn recorded(&self, node: &str) -> Vec<String> {
        let text = fs::read_to_string(self.lab.node(node).dir().join(RECORD)).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }

    /// The host path of a node's Heartbeat configuration directory, if it exists.
    pub fn ha_dir(&self, node: &str) -> Option<PathBuf> {
        let dir = self.lab.node(node).dir().join(ETC).join("ha.d");
        dir.is_dir().then_some(dir)
    }
}

fn write_file(path: &Path, text: &str, mode: u32) -> LabResult<()> {
    fs::File::options()
        .write(true)
        .create_new(true)
        .mode(mode)
        .open(path)
        .and_then(|mut file| file.write_all(text.as_bytes()))
        .doing(format!("writing {}", path.display()))
}

/// Reads [`FILES`] for each node. A single directory serves both nodes.
fn read(dirs: &[PathBuf]) -> LabResult<[[String; 3]; 2]> {
    let read_one = |dir: &Path| -> LabResult<[String; 3]> {
        let mut texts: [String; 3] = Default::default();
        for (text, name) in texts.iter_mut().zip(FILES) {
            let path = dir.join(name);
            let size = fs::metadata(&path).doing(format!("reading {}", path.display()))?.len();
            if size > FILE_MAX {
                return Err(LabError::new(format!("{} is too large", path.display())));
            }
            let bytes = fs::read(&path).doing(format!("reading {}", path.display()))?;
            *text = String::from_utf8_lossy(&bytes).into_owned();
        }
        Ok(texts)
    };
    match dirs {
        [one, two] => Ok([read_one(one)?, read_one(two)?]),
        dirs => read_one(&dirs[0]).map(|texts| [texts.clone(), texts]),
    }
}

/// Parses a directory as the daemon does. Key file permissions are ignored: the copy is private.
fn parse_config(dir: &Path) -> LabResult<NodeConfig> {
    let loaded = latido_import::load_without_keys(&ConfigSource::Heartbeat(dir.to_owned()));
    loaded.config.ok_or_else(|| {
        let found = loaded.diagnostics.into_iter().find(Diagnostic::is_error);
        LabError::new(found.map_or_else(|| dir.display().to_string(), |found| found.to_string()))
    })
}

/// The two nodes, starting with the first group's preferred node.
fn preferred_first(config: &NodeConfig) -> Option<[String; 2]> {
    let [one, two] = config.nodes.as_slice() else { return None };
    let second = config.groups.first().and_then(|group| group.prefer.first()) == Some(&1);
    let (one, two) = if second { (two, one) } else { (one, two) };
    Some([one.clone(), two.clone()])
}

/// The directories that contain an `ha.cf`: either `dir` itself, or two subdirectories, one per
/// node.
///
/// # Errors
/// `dir` cannot be read or has neither layout.
pub fn directories(dir: &Path) -> LabResult<Vec<PathBuf>> {
    if dir.join("ha.cf").exists() {
        return Ok(vec![dir.to_path_buf()]);
    }
    let entries = fs::read_dir(dir).doing(format!("reading {}", dir.display()))?;
    let mut inner: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    inner.retain(|path| path.join("ha.cf").exists());
    inner.sort();
    if inner.len() != 2 {
        let message = format!("{} needs an ha.cf, or two directories with one each", dir.display());
        return Err(LabError::new(message));
    }
    Ok(inner)
}

/// The interfaces used by the links, in configuration order.
fn heartbeat_interfaces(config: &NodeConfig) -> Vec<String> {
    let mut found: Vec<String> = Vec::new();
    for interface in config.links.iter().filter_map(|link| link.medium.interface()) {
        if !found.iter().any(|known| known == interface) {
            found.push(interface.to_owned());
        }
    }
    found
}

/// The LAN interface, followed by the heartbeat-only interfaces.
fn interfaces(config: &NodeConfig, named: Option<&str>) -> Vec<String> {
    let mut links = heartbeat_interfaces(config);
    // If haresources names no interface, prefer one with unicast or multicast heartbeats, then the
    // machine's first. Other interfaces are taken to be direct cables.
    let on = |wanted: fn(&Medium) -> bool| {
        let link = config.links.iter().find(|link| wanted(&link.medium));
        link.and_then(|link| link.medium.interface())
    };
    let shared = on(|medium| matches!(medium, Medium::Unicast { .. }))
        .or_else(|| on(|medium| matches!(medium, Medium::Multicast { .. })));
    let lan = named.or(shared).map(str::to_owned);
    let lan = lan.or_else(|| links.iter().find(|name| name.ends_with('0')).cloned());
    let lan = lan.unwrap_or_else(|| "eth0".into());
    links.retain(|name| *name != lan);
    links.insert(0, lan);
    links
}

/// Chooses addresses for the nodes and the client in the floating address's subnet. A node's
/// `ucast` line gives its peer's address.
fn own_addresses(
    configs: &[NodeConfig; 2],
    virtual_address: (Ipv4Addr, u8),
) -> ([Ipv4Addr; 2], Ipv4Addr) {
    let peer_of = |config: &NodeConfig| {
        config.links.iter().find_map(|link| match &link.medium {
            Medium::Unicast { peers, .. } => peers.iter().find_map(|peer| peer.parse().ok()),
            _ => None,
        })
    };
    let subnet = subnet_v4(virtual_address.0, virtual_address.1);
    let inside = |address: &Ipv4Addr| subnet.contains(address);
    let second = peer_of(&configs[0]).filter(inside);
    let first = peer_of(&configs[1]).filter(inside).filter(|address| Some(*address) != second);
    let mut taken = vec![virtual_address.0];
    taken.extend([first, second].into_iter().flatten());
    let mut free = move || {
        let mut candidates = (subnet.network().to_bits() + 1..).map(Ipv4Addr::from);
        let address = candidates.find(|address| !taken.contains(address));
        let address = address.unwrap_or(virtual_address.0);
        taken.push(address);
        address
    };
    let own = [first.unwrap_or_else(&mut free), second.unwrap_or_else(&mut free)];
    (own, free())
}

/// The names of all scripts in haresources, except those given by path. Built-in replacements for
/// scripts are stubbed too, because they would need real disks.
fn scripts(config: &NodeConfig) -> Vec<String> {
    let mut names: Vec<String> = Vec::new();
    for resource in config.groups.iter().flat_map(|group| &group.resources) {
        let replaced = resource.replaces.as_ref().and_then(|script| script.split("::").next());
        let name = match &resource.kind {
            ResourceSpec::Address(_) => continue,
            _ if replaced.is_some() => replaced.unwrap_or_default().to_owned(),
            ResourceSpec::Service { name, .. } => name.clone(),
            ResourceSpec::Script { script, .. } => script.display().to_string(),
            _ => continue,
        };
        if !name.contains('/') && !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

/// Rewrites `ha.cf` so that its paths point into the laboratory.
fn rewrite_ha_cf(text: &str, serial: &Path, logs: &Path, fast: bool) -> String {
    const TIMES: [(&str, &str); 4] =
        [("keepalive", "100ms"), ("warntime", "300ms"), ("deadtime", "1"), ("initdead", "5")];
    let mut result = String::new();
    for line in text.lines() {
        let directive = line.split_whitespace().next().unwrap_or_default();
        let time = TIMES.iter().any(|(name, _)| *name == directive);
        // Writing to a String cannot fail.
        let _ = match directive {
            "serial" => writeln!(result, "serial {}", serial.display()),
            "logfile" => writeln!(result, "logfile {}", logs.join("ha-log").display()),
            "debugfile" => writeln!(result, "debugfile {}", logs.join("ha-debug").display()),
            _ if fast && time => Ok(()),
            _ => writeln!(result, "{line}"),
        };
    }
    if fast {
        for (name, value) in TIMES {
            let _ = writeln!(result, "{name} {value}");
        }
    }
    result
}

/// A stub script that records its calls and keeps its state until the next power cut.
fn stub_script(name: &str, record: &Path, run: &Path) -> String {
    format!(
        "#!/bin/sh\n\
         # Stands in for {name}: records what it is called for.\n\
         for action; do :; done\n\
         state='{}/recorded-{name}'\n\
         case \"$action\" in\n\
         start) : > \"$state\" ;;\n\
         stop) rm -f \"$state\" ;;\n\
         status|monitor)\n\
           if [ -e \"$state\" ]; then echo running; exit 0; else echo stopped; exit 3; fi ;;\n\
         esac\n\
         echo {name} \"$@\" >> '{}'\n",
        run.display(),
        record.display(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    const NODES: &str = "node one\nnode two\n";

    /// Writes each pair of `ha.cf` and `haresources` texts to its own directory, and parses them.
    fn copy_of(texts: &[(&str, &str)]) -> HeartbeatFiles {
        let dir = TempDir::new();
        for (index, (hacf, haresources)) in texts.iter().enumerate() {
            let dir =
                if texts.len() == 1 { dir.to_path_buf() } else { dir.join(index.to_string()) };
            fs::create_dir_all(&dir).expect("a directory");
            fs::write(dir.join("ha.cf"), format!("{NODES}{hacf}")).expect("written");
            fs::write(dir.join("haresources"), haresources).expect("written");
            // World-readable, as in a checkout.
            fs::write(dir.join("authkeys"), "auth 1\n1 sha1 0123456789abcdef\n").expect("written");
        }
        let copy = HeartbeatFiles::of(&dir, false);
        copy.expect("a pair")
    }

    #[test]
    fn addresses_are_found_in_every_form() {
        for (word, prefix, interface) in [
            ("192.168.2.10", 24, "eth0"),
            ("IPaddr::192.168.2.10/24/eth3", 24, "eth3"),
            ("IPaddr2::192.168.2.10/28/eth3:0", 28, "eth3"),
            ("IPaddr::192.168.2.10/24/192.168.2.255", 24, "eth0"),
        ] {
            let copy = copy_of(&[("bcast eth1\n", &format!("one {word} service\n"))]);
            assert_eq!(copy.address, (Ipv4Addr::new(192, 168, 2, 10), prefix), "{word}");
            assert_eq!(copy.interfaces, [interface, "eth1"], "{word}");
        }
    }

    #[test]
    fn the_lan_is_the_interface_that_clients_can_use() {
        let of =
            |hacf: &str, address: &str| copy_of(&[(hacf, &format!("one {address}\n"))]).interfaces;
        // web-mail-dns: a serial cable and a private Ethernet; the address names no interface.
        assert_eq!(of("serial /dev/ttyS0\nbcast eth1\n", "10.0.0.100"), ["eth0", "eth1"]);
        // web-two-routers: one line lists two interfaces, and the address specifies one of them.
        assert_eq!(of("bcast eth0 eth2 # both\n", "10.0.0.100/24/eth0"), ["eth0", "eth2"]);
        // web-two-vms: all links and the address share one interface.
        let one = "bcast ens18\nmcast ens18 225.0.0.1 694 1 0\nucast ens18 10.0.0.2\nudp ens18\n";
        assert_eq!(of(one, "10.0.0.100"), ["ens18"]);
    }

    #[test]
    fn nodes_have_the_addresses_that_unicast_lines_name() {
        let to = |peer: &str| format!("ucast ens18 {peer}\n");
        let (one, two) = (to("172.23.19.47"), to("172.23.19.46"));
        let resources = "one 172.23.19.48\n";
        let copy = copy_of(&[(&one, resources), (&two, resources)]);
        let ip = |last| Ipv4Addr::new(172, 23, 19, last);
        assert_eq!((copy.own, copy.client), ([ip(46), ip(47)], ip(1)));
        // A shared file gives only the second node's address, so the first node gets an unused
        // address.
        let copy = copy_of(&[(&to("192.168.0.21"), "one 192.168.0.20\n")]);
        assert_eq!(copy.own, [Ipv4Addr::new(192, 168, 0, 1), Ipv4Addr::new(192, 168, 0, 21)]);
    }

    #[test]
    fn rewritten_paths_stay_inside_the_lab() {
        let text = "keepalive 2\nserial /dev/ttyS0\nlogfile /var/log/ha-log # why\nnode a b\n";
        let copy = rewrite_ha_cf(text, Path::new("/lab/tty"), Path::new("/lab/log"), true);
        assert!(copy.contains("serial /lab/tty\n") && copy.contains("logfile /lab/log/ha-log\n"));
        assert!(copy.contains("keepalive 100ms\n") && !copy.contains("keepalive 2\n"));
        assert!(copy.contains("node a b\n"));
    }

    #[test]
    fn scripts_exclude_nodes_and_addresses() {
        let resources = "one IPaddr2::192.168.2.10/24/eth0:0 apache2 drbddisk::data \
                         Filesystem::/dev/drbd0::/data::ext3\ntwo 192.168.2.11 apache2\n";
        let copy = copy_of(&[("bcast eth0\n", resources)]);
        assert_eq!(copy.scripts, ["apache2", "drbddisk", "Filesystem"]);
    }

    #[test]
    fn times_are_those_of_the_configuration() {
        for (line, ms) in [
            ("deadtime 30\ndeadtime 2m # minutes\n", 120_000),
            ("keepalive 100ms\ndeadtime 500ms\n", 500),
            ("", 30_000),
        ] {
            let copy = copy_of(&[(&format!("bcast eth0\n{line}"), "one 10.0.0.1\n")]);
            assert_eq!(copy.dead().as_millis(), ms);
        }
    }

    /// Each sample's name and expected description: notes, links, nodes and the addresses of all
    /// machines.
    const SAMPLES: [(&str, &str); 5] = [
        (
            "pi-and-laptop",
            "eth0 is the LAN, with 192.168.0.1 and 192.168.0.21; floating address: 192.168.0.20/24.
Recorded instead of run: vsftpd.
LAN (eth0)
pi first, dead after 30s, returns: true
pi: eth0 192.168.0.1/24
debian: eth0 192.168.0.21/24
client: eth0 192.168.0.2/24
",
        ),
        (
            "web-mail-dns",
            "eth0 is the LAN, with 10.0.0.1 and 10.0.0.2; floating address: 10.0.0.100/24.
Direct cables: eth1.
Recorded instead of run: named, httpd, sendmail.
LAN (eth0), cable (eth1), null-modem
clusternodo1 first, dead after 10s, returns: true
clusternodo1: eth0 10.0.0.1/24, eth1 172.31.1.1/24
clusternodo2: eth0 10.0.0.2/24, eth1 172.31.1.2/24
client: eth0 10.0.0.3/24
",
        ),
        ("web-two-routers", ROUTERS),
        ("web-two-routers-slides", ROUTERS),
        (
            "web-two-vms",
            "ens18 is the LAN, with 172.23.19.46 and 172.23.19.47; \
             floating address: 172.23.19.48/24.
Recorded instead of run: apache2.
LAN (ens18)
master-cluster first, dead after 5s, returns: true
master-cluster: ens18 172.23.19.46/24
slave-cluster: ens18 172.23.19.47/24
client: eth0 172.23.19.1/24
",
        ),
    ];
    const ROUTERS: &str =
        "eth0 is the LAN, with 192.168.2.1 and 192.168.2.2; floating address: 192.168.2.10/24.
Direct cables: eth2.
Recorded instead of run: apache2, pingcheck, drbddisk, Filesystem.
LAN (eth0), cable (eth2)
corman first, dead after 10s, returns: true
corman: eth0 192.168.2.1/24, eth2 172.31.1.1/24
rabiuss: eth0 192.168.2.2/24, eth2 172.31.1.2/24
client: eth0 192.168.2.3/24
";

    #[test]
    fn the_samples_are_built_as_they_are_written() {
        for (name, expected) in SAMPLES {
            let dir = latido_testing::repository("tests/fixtures").join(name);
            let copy = HeartbeatFiles::of(&dir, false).expect("a pair");
            let paths: Vec<String> = copy.paths().into_iter().map(|(_, name, _)| name).collect();
            let plan = copy.plan(Path::new("latido"), Switch::Bridge);
            let machines = plan.nodes.iter().chain(&plan.clients).map(|machine| {
                let ports = machine.ports.iter().map(|port| {
                    let (address, bits) = port.addresses[0];
                    format!("{} {address}/{bits}", port.interface)
                });
                format!("{}: {}\n", machine.name, ports.collect::<Vec<_>>().join(", "))
            });
            let found = format!(
                "{}\n{}\n{} first, dead after {:?}, returns: {}\n{}",
                copy.notes().join("\n"),
                paths.join(", "),
                copy.nodes()[0],
                copy.dead(),
                copy.failback(),
                machines.collect::<String>()
            );
            assert_eq!(found, expected, "{name}");
        }
    }
}
