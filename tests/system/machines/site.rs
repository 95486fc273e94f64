//! Two machines connected by every kind of cable, and a client that sends ARP requests for their
//! floating address.
//!
//! ```text
//!      client ──[lan]──┬── eth0 ──┐
//!     alpha ───────────┘         beta       a PC and an arm64 machine, or a Raspberry Pi
//!       ├─ eth1 ──[crossover]── eth1 ─┤
//!       ├───────── null-modem ────────┤
//!       └── UART ─── witness ─ UART ──┘     a microcontroller's firmware, if the rule wants it
//! ```
use super::board::Board;
use super::machine::{Machine, Plan};
use super::network::Network;
use super::{Folder, START};
use latido_lab::cable::{CableEnd, NullModem};
use serde_json::Value;
use std::fs::File;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

pub(crate) const NODES: [&str; 2] = ["alpha", "beta"];
pub(crate) const KEYS: &str =
    "use 1\n1 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\n";
/// The time limit for waits on emulated machines on a busy host.
pub(crate) const LONG: Duration = Duration::from_secs(180);
/// The floating address.
const ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 9, 0, 100);

const CONFIG: &str = r#"
[cluster]
name = "test"
nodes = ["alpha", "beta"]
[timing]
interval = "250ms"
warn = "1s"
dead = "2500ms"
initial_dead = "25s"
[keys]
file = "/etc/latido/keys"
[[link]]
udp = "broadcast"
interface = "eth0"
[[link]]
ethernet = "eth1"
[[link]]
serial = "/dev/peer"
[[group]]
name = "web"
failback = "manual"
resources = [{ address = "10.9.0.100/24", interface = "eth0" }]
"#;

/// The boot script, which prepares the machine for the daemon.
const SCRIPT: &str = r#"
for name in peer witness; do [ -e /$name ] && ln -s $(cat /$name) /dev/$name; done
mount -t debugfs debug /sys/kernel/debug
ip addr add 10.9.0.$(cat /number)/24 dev eth0
up() { latido run --config /etc/latido/latido.toml >/tmp/log 2>&1 & }
"#;

/// The hardware and files of a pair.
#[derive(Default)]
pub(crate) struct Kit<'a> {
    pub(crate) boards: [Board; 2],
    /// Configuration in addition to the timing, three links and an address.
    pub(crate) config: &'a str,
    /// Kernel modules in addition to the network drivers.
    pub(crate) drivers: &'a [&'a str],
    /// Additional QEMU options for the first machine.
    pub(crate) hardware: &'a [&'a str],
    /// Commands that run after the boot.
    pub(crate) script: &'a str,
    /// The pseudo-terminals of their second serial lines, `/dev/witness` in the guest.
    pub(crate) extra: [&'a [PathBuf]; 2],
    /// Additional programs and text files, by their path in the guest.
    pub(crate) programs: &'a [(&'a str, PathBuf)],
    pub(crate) texts: &'a [(&'a str, &'a str)],
    /// The size in bytes of a persistent disk, or 0 for none.
    pub(crate) disk: u64,
}

/// The machines, their cables and the client.
pub(crate) struct Site {
    pub(crate) machines: [Machine; 2],
    pub(crate) lan: Network,
    pub(crate) crossover: Network,
    cable: NullModem,
    /// When the client started.
    pub(crate) begun: Instant,
    _folder: Folder,
}

impl Site {
    /// A running pair under `assume-dead`, with `alpha` as the owner. GPIO 5 is the owner LED on
    /// boards that have pins.
    pub(crate) fn pair(boards: [Board; 2]) -> Site {
        let config = "[quorum]\nrule = \"assume-dead\"\n[panel]\nowner = \"5\"\n";
        let site = Site::new(&Kit { boards, config, ..Kit::default() });
        site.machines.iter().for_each(up);
        site.met();
        site
    }

    /// Boots the machines without starting their daemons.
    pub(crate) fn new(kit: &Kit<'_>) -> Site {
        let (folder, begun) = (Folder::new(), Instant::now());
        let lan = Network::new(folder.path(), "lan", 2, Some(ADDRESS));
        let crossover = Network::new(folder.path(), "crossover", 2, None);
        let ends = ["one", "two"].map(|end| folder.path().join(end));
        let cable = NullModem::new(ends, None).expect("a null-modem cable");
        let config = format!("{CONFIG}{}", kit.config);
        let script = format!("{SCRIPT}{}", kit.script);
        let drivers = [&["sch_ingress", "cls_bpf"], kit.drivers].concat();
        let start = |number: usize| {
            let board = kit.boards[number];
            let end = [CableEnd::First, CableEnd::Second][number];
            let card = |network: &Network, kind: u8| {
                let (own, switch) = network.card(number);
                (own, switch, format!("52:54:00:09:{kind:02x}:{:02x}", number + 1))
            };
            let serial = [&[cable.path(end)], kit.extra[number]].concat();
            let lines = board.serial();
            let mut files = vec![
                ("etc/latido/keys", KEYS),
                ("etc/latido/latido.toml", &config),
                ("number", ["1", "2"][number]),
                ("peer", lines[0]),
            ];
            files.extend((serial.len() > 1).then(|| ("witness", lines[1])));
            files.extend(kit.texts);
            let disk = disk(&folder.path().join(format!("{}.disk", NODES[number])), kit.disk);
            let mut hardware = if number == 0 { kit.hardware.to_vec() } else { Vec::new() };
            hardware.extend(disk.iter().map(String::as_str));
            let plan = Plan {
                name: NODES[number],
                board,
                drivers: &drivers,
                hardware: &hardware,
                files: &files,
                programs: kit.programs,
                script: &script,
                serial,
                network: vec![card(&lan, 0), card(&crossover, 1)],
            };
            Machine::start(folder.path(), &plan)
        };
        let mut machines = [0, 1].map(start);
        machines.iter_mut().for_each(|machine| machine.until("end", START));
        Site { machines, lan, crossover, cable, begun, _folder: folder }
    }

    /// A machine's status, if its daemon answers.
    pub(crate) fn status(&self, node: usize) -> Option<Value> {
        let (code, said) = self.machines[node].run("latido status --json");
        (code == 0)
            .then(|| serde_json::from_str(&said).unwrap_or_else(|why| panic!("{why}: {said}")))
    }

    /// What a machine's daemon has logged.
    pub(crate) fn log(&self, node: usize) -> String {
        self.machines[node].run("cat /tmp/log").1
    }

    /// Waits until `holds` accepts a machine's status.
    pub(crate) fn until(&self, node: usize, what: &str, holds: impl Fn(&Value) -> bool) -> Value {
        let deadline = Instant::now() + LONG;
        loop {
            let status = self.status(node);
            if let Some(status) = status.clone().filter(&holds) {
                return status;
            }
            let name = NODES[node];
            let late = Instant::now() > deadline;
            assert!(!late, "{name}: not {what}: {status:#?}\n{}", self.log(node));
            std::thread::sleep(Duration::from_millis(200));
        }
    }

    /// Waits until the nodes see each other on every link, and one owns the group.
    pub(crate) fn met(&self) {
        for node in [0, 1] {
            self.until(node, "together on every link", |status| {
                let peer = &status["nodes"][1 - node];
                let links = peer["links"].as_array().expect("links");
                let up = links.iter().filter(|link| link["state"] == "up").count();
                peer["state"] == "alive" && up >= 3 && status["groups"][0]["state"] == "running"
            });
        }
    }

    /// Whether a machine's LED is on, according to its kernel.
    pub(crate) fn is_led_on(&self, node: usize) -> bool {
        let (code, said) = self.machines[node].run("grep latido /sys/kernel/debug/gpio");
        assert_eq!(code, 0, "no pin is taken: {said}{}", self.log(node));
        said.ends_with("out hi")
    }

    /// The PSS of a machine's daemon processes, in kB.
    pub(crate) fn memory(&self, node: usize) -> u32 {
        let line = "for one in $(pidof latido); do grep ^Pss: /proc/$one/smaps_rollup; done";
        let (_, said) = self.machines[node].run(line);
        said.split_whitespace().filter_map(|word| word.parse::<u32>().ok()).sum()
    }

    /// Cuts or restores every link between the machines. The client still reaches both, so it would
    /// see two owners.
    pub(crate) fn isolate(&self, cut: bool) {
        self.lan.cut(cut);
        self.crossover.cut(cut);
        self.cable.set(CableEnd::First, !cut);
        self.cable.set(CableEnd::Second, !cut);
    }

    /// The sequence of owners that the client has seen after `since`.
    pub(crate) fn owners(&self, since: Instant) -> Vec<&'static str> {
        let mut owners: Vec<_> =
            self.lan.answers(since).iter().map(|answer| NODES[answer.port]).collect();
        owners.dedup();
        owners
    }

    /// Waits for a machine's first answer after `since`, and returns its time.
    pub(crate) fn taken_by(&self, node: usize, since: Instant) -> Instant {
        let deadline = Instant::now() + LONG;
        loop {
            let answers = self.lan.answers(since);
            if let Some(answer) = answers.iter().find(|answer| answer.port == node) {
                return answer.when;
            }
            let name = NODES[node];
            assert!(Instant::now() < deadline, "{name} does not take the address: {answers:?}");
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    /// Boots a machine and starts its daemon.
    pub(crate) fn boot(&mut self, node: usize) {
        self.machines[node].power_on();
        self.machines[node].until("end", START);
        up(&self.machines[node]);
    }
}

/// Creates a disk of this size, and returns its QEMU options.
fn disk(path: &Path, bytes: u64) -> Vec<String> {
    if bytes == 0 {
        return Vec::new();
    }
    let made = File::create(path).and_then(|file| file.set_len(bytes));
    made.unwrap_or_else(|why| panic!("{}: {why}", path.display()));
    vec!["-drive".to_owned(), format!("file={},format=raw,if=virtio", path.display())]
}

/// Starts the daemon.
pub(crate) fn up(machine: &Machine) {
    let (code, said) = machine.run("up");
    assert_eq!(code, 0, "{said}");
}
