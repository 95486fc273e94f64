//! Two nodes and an optional third machine, each running user-mode Linux.
//!
//! ```text
//!     alpha ─ eth0 ──[lan]── eth0 ─ beta        192.168.0.1 and .2; the third has .3
//!       ├──── eth1 ──[crossover]── eth1 ─┤      10.9.1.1 and .2
//!       └───── ttyS0 ── null-modem ──────┘
//! ```
use super::pair::{LONG, NODES, Pair};
use crate::world::uml::{Kernel, quoted};
use crate::world::{PROGRAM, key_file};
use latido_lab::cable::{CableEnd, NullModem};
use latido_testing::{TempDir, wait_for};
use std::cell::Cell;
use std::fs::{self, File, Permissions};
use std::io::Read;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// The index of the machine that is not a node: a client or a file server.
pub(super) const THIRD: usize = 2;
const NAMES: [&str; 3] = [NODES[0], NODES[1], "third"];
const NETWORKS: [&str; 2] = ["lan", "crossover"];
const ENDS: [CableEnd; 2] = [CableEnd::First, CableEnd::Second];
/// The size of each node's /dev/ubdb and /dev/ubdc.
const SPARE_BYTES: u64 = 64 << 20;
const CLUSTER: &str = r#"
[cluster]
name = "test"
nodes = ["alpha", "beta"]
[timing]
interval = "250ms"
warn = "2s"
dead = "4s"
initial_dead = "60s"
[keys]
file = "/etc/latido/keys"
[[link]]
udp = "broadcast"
interface = "eth0"
[[link]]
ethernet = "eth1"
"#;

/// The settings of a [`Site`].
#[derive(Default)]
pub(super) struct Kit<'a> {
    /// The configuration in addition to the nodes, their timing and two links.
    pub(super) config: &'a str,
    /// Path and text of files on every machine.
    pub(super) files: &'a [(&'a str, &'a str)],
    /// The script that each node runs after booting.
    pub(super) script: &'a str,
    /// The size in bytes of each node's /dev/ubda, whose contents survive a power cut.
    pub(super) disk: u64,
    /// The memory of each machine; by default 512 MiB.
    pub(super) memory_mib: Option<u32>,
    /// Whether the nodes use systemd as their init process.
    pub(super) systemd: bool,
    /// Whether there is a [`THIRD`] machine.
    pub(super) third: bool,
}

/// The machines and their cables.
pub(super) struct Site {
    kernels: Vec<Kernel>,
    /// The process that holds the switches' namespace open until its stdin is closed.
    switches: Child,
    cable: NullModem,
    systemd: bool,
    memory_mib: u32,
    jobs: Cell<u32>,
    dir: TempDir,
}

impl Site {
    /// Boots the machines without starting their daemons.
    pub(super) fn new(kit: &Kit<'_>) -> Site {
        let dir = TempDir::new();
        let cable = NullModem::new(["one", "two"].map(|end| dir.path(end)), None);
        let mut site = Site {
            kernels: (0..2 + usize::from(kit.third)).map(|number| kernel(kit, number)).collect(),
            switches: namespace(),
            cable: cable.expect("a null-modem cable"),
            systemd: kit.systemd,
            memory_mib: kit.memory_mib.unwrap_or(512),
            jobs: Cell::new(0),
            dir,
        };
        for network in NETWORKS {
            site.switch(&format!("ip link add {network} up type bridge"));
            for number in 0..site.kernels.len() {
                let port = format!("{network}{number}");
                site.switch(&format!(
                    "ip tuntap add {port} mode tap && ip link set {port} master {network} up"
                ));
            }
        }
        for node in NODES {
            for (disk, bytes) in [kit.disk, SPARE_BYTES, SPARE_BYTES].into_iter().enumerate() {
                site.new_disk(node, disk, bytes);
            }
        }
        (0..site.kernels.len()).for_each(|number| site.switch_on(number));
        (0..site.kernels.len()).for_each(|number| site.until_started(number));
        site
    }

    fn disk(&self, node: &str, disk: usize) -> PathBuf {
        self.dir.path(&format!("{node}{disk}"))
    }

    fn new_disk(&self, node: &str, disk: usize, bytes: u64) {
        let _ = fs::remove_file(self.disk(node, disk));
        File::create(self.disk(node, disk)).and_then(|it| it.set_len(bytes)).expect("a disk");
    }

    /// Erases the first disk and Latido's state of a node that is off.
    pub(super) fn erase(&self, node: usize) {
        self.new_disk(NODES[node], 0, self.disk(NODES[node], 0).metadata().expect("a disk").len());
        fs::remove_dir_all(self.kernels[node].shared().join("state")).expect("its state");
    }

    /// Copies the first disk of a running node, which is mounted on /card.
    pub(super) fn take_image(&self, node: usize) {
        self.does(node, "fsfreeze --freeze /card");
        let mut copy = Command::new("cp");
        copy.arg("--sparse=always").arg(self.disk(NODES[node], 0)).arg(self.dir.path("image"));
        assert!(copy.status().expect("cp").success());
        self.does(node, "fsfreeze --unfreeze /card");
    }

    /// Replaces the first disk of a node that is off with the last image.
    pub(super) fn restore_image(&self, node: usize) {
        fs::rename(self.dir.path("image"), self.disk(NODES[node], 0)).expect("an image");
    }

    /// Runs a Python program on the LAN's switch, as 192.168.0.9. Its arguments are the paths of
    /// `file` in each node's /run/shared.
    pub(super) fn start_client(&self, program: &str, file: &str) -> Child {
        self.switch("ip link set lan address 52:54:00:09:00:09");
        // Or the switch would answer ARP for the client on a port that is disconnected.
        self.switch("echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore");
        self.switch("ip address add 192.168.0.9/24 dev lan");
        let mut command = self.on_switch("/usr/bin/python3");
        command.args(["-c", program]).stdin(Stdio::piped());
        command.args([0, 1].map(|node| self.kernels[node].shared().join(file)));
        command.spawn().expect("python3")
    }

    /// A file that a machine has written to /run/shared.
    pub(super) fn read(&self, machine: usize, file: &str) -> String {
        let bytes = fs::read(self.kernels[machine].shared().join(file)).unwrap_or_default();
        String::from_utf8_lossy(&bytes).into_owned()
    }

    /// Connects a machine to the LAN's switch, or disconnects it. The machine keeps its carrier.
    pub(super) fn set_lan(&self, machine: usize, plugged: bool) {
        let master = if plugged { "master lan" } else { "nomaster" };
        self.switch(&format!("ip link set lan{machine} {master}"));
    }

    /// The same for both of a node's network cables.
    pub(super) fn set_cables(&self, node: usize, plugged: bool) {
        self.set_lan(node, plugged);
        let master = if plugged { "master crossover" } else { "nomaster" };
        self.switch(&format!("ip link set crossover{node} {master}"));
    }

    /// Drops one direction of a node's LAN port: `iifname` what it sends, `oifname` what it gets.
    pub(super) fn drop_frames(&self, node: usize, direction: &str, is_dropped: bool) {
        let hook = if direction == "iifname" { "prerouting" } else { "postrouting" };
        let chain = format!("type filter hook {hook} priority 0; {direction} lan{node} drop;");
        self.switch(&match is_dropped {
            true => format!("nft 'table bridge fault {{ chain port {{ {chain} }}; }}'"),
            false => "nft delete table bridge fault".to_owned(),
        });
    }

    /// Pauses a machine, as a virtual machine's host does, or resumes it.
    pub(super) fn set_paused(&self, machine: usize, is_paused: bool) {
        self.kernels[machine].set_paused(is_paused);
    }

    /// Limits what the LAN's switch sends to a machine.
    pub(super) fn limit_lan(&self, machine: usize, mbit_per_second: u32) {
        let limit = format!("tbf rate {mbit_per_second}mbit burst 128k latency 30ms");
        self.switch(&format!("tc qdisc replace dev lan{machine} root {limit}"));
    }

    /// Runs the same commands on both nodes at once.
    pub(super) fn both(&self, line: &str) {
        for (node, job) in [0, 1].map(|node| (node, self.begin(node, line))) {
            let (code, said) = self.end(node, &job);
            assert_eq!(code, 0, "{}: {line}: {said}", NODES[node]);
        }
    }

    /// Waits for these words in a node's log, from byte `from` on.
    pub(super) fn logged(&self, node: usize, from: usize, words: &str) {
        wait_for(LONG, &format!("`{words}` in the log of {}", NODES[node]), || {
            std::thread::sleep(Duration::from_millis(50));
            self.log(node).get(from..)?.contains(words).then_some(())
        });
    }

    /// Starts a command. Returns the base name of its job files.
    fn begin(&self, machine: usize, line: &str) -> String {
        let job = format!("job{}", self.jobs.replace(self.jobs.get() + 1));
        fs::write(self.kernels[machine].shared().join(&job), line).expect("a file");
        self.kernels[machine].type_line(&job);
        job
    }

    fn end(&self, machine: usize, job: &str) -> (i32, String) {
        let what = format!("{}: {}", NAMES[machine], self.read(machine, job));
        let code = wait_for(2 * LONG, &what, || {
            std::thread::sleep(Duration::from_millis(10));
            self.read(machine, &format!("{job}.code")).strip_suffix('\n')?.parse().ok()
        });
        (code, self.read(machine, &format!("{job}.out")).trim_end().to_owned())
    }

    fn enter(&self) -> [String; 2] {
        ["nsenter".to_owned(), format!("--net=/proc/{}/ns/net", self.switches.id())]
    }

    /// A program that runs on the switches.
    pub(super) fn on_switch(&self, program: &str) -> Command {
        let [nsenter, place] = self.enter();
        let mut command = Command::new(nsenter);
        command.args([&place, program]);
        command
    }

    /// Runs a shell command on the switches.
    pub(super) fn switch(&self, line: &str) {
        let done = self.on_switch("sh").args(["-c", line]).output();
        assert!(done.as_ref().is_ok_and(|done| done.status.success()), "{line}: {done:?}");
    }

    fn set_networks(&self, cut: bool) {
        let isolated = if cut { "on" } else { "off" };
        for port in NETWORKS.iter().flat_map(|network| [0, 1].map(|n| format!("{network}{n}"))) {
            self.switch(&format!("bridge link set dev {port} isolated {isolated}"));
        }
    }

    fn switch_on(&mut self, number: usize) {
        let mut options = vec![
            format!("mem={}M", self.memory_mib),
            "selinux=0".to_owned(),
            format!("name={}", NAMES[number]),
            format!("number={}", number + 1),
            format!("systemd={}", self.systemd && number != THIRD),
        ];
        for (card, network) in NETWORKS.iter().enumerate() {
            let mac = format!("52:54:00:09:0{card}:0{number}");
            options
                .push(format!("vec{card}:transport=tap,gro=1,ifname={network}{number},mac={mac}"));
        }
        if let Some(end) = ENDS.get(number) {
            let disk = |disk| format!("ubd{disk}={}", self.disk(NODES[number], disk).display());
            options.extend((0..3).map(disk));
            options.push(format!("ssl0=tty:{}", self.cable.path(*end).display()));
        }
        let options: Vec<&str> = options.iter().map(String::as_str).collect();
        let [program, place] = self.enter();
        let _ = fs::remove_file(self.kernels[number].shared().join("ready"));
        self.kernels[number].power_on(&[&program, &place], &options);
    }

    fn until_started(&mut self, number: usize) {
        let kernel = &mut self.kernels[number];
        wait_for(LONG, "a machine's start", || {
            assert!(!kernel.is_off(), "{} has ended", NAMES[number]);
            std::thread::sleep(Duration::from_millis(20));
            kernel.shared().join("ready").exists().then_some(())
        });
        if self.systemd && number != THIRD {
            self.does(number, "until [ -e /run/systemd/journal/dev-log ]; do sleep 0.5; done");
        }
    }
}

impl Pair for Site {
    fn run(&self, machine: usize, line: &str) -> (i32, String) {
        self.end(machine, &self.begin(machine, line))
    }

    fn said(&self, node: usize) -> String {
        self.read(node, "marks")
    }

    fn log(&self, node: usize) -> String {
        self.read(node, "log")
    }

    fn cut_power(&mut self, machine: usize) {
        self.kernels[machine].cut();
    }

    fn power_on(&mut self, machine: usize) {
        self.switch_on(machine);
        self.until_started(machine);
    }

    fn cut_networks(&self) {
        self.set_networks(true);
    }

    fn isolate(&self, cut: bool) {
        self.set_networks(cut);
        ENDS.into_iter().for_each(|end| self.cable.set(end, !cut));
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        if std::thread::panicking() {
            for node in [0, 1] {
                eprintln!("--- the log of {}:\n{}", NODES[node], self.log(node));
            }
        }
        let _ = self.switches.wait();
    }
}

/// A process in a new network namespace.
fn namespace() -> Child {
    let mut command = Command::new("unshare");
    command.args(["--net", "sh", "-c", "echo; exec cat"]);
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("unshare");
    child.stdout.as_mut().expect("a pipe").read_exact(&mut [0]).expect("a namespace: be root");
    child
}

fn kernel(kit: &Kit<'_>, number: usize) -> Kernel {
    let kernel = Kernel::new(&[], include_str!("machine.sh"));
    let program = std::env::var("LATIDO_PROGRAM").unwrap_or(PROGRAM.to_owned());
    let link = format!("ln -sf {} /usr/bin/latido\n", quoted(&program));
    let more = link + if number == THIRD { "" } else { kit.script };
    write(&kernel.shared().join("more"), &more);
    let (config, keys) = (format!("{CLUSTER}{}", kit.config), key_file());
    let own = [("/etc/latido/latido.toml", &*config), ("/etc/latido/keys", &keys)];
    for (path, text) in own.iter().chain(kit.files) {
        write(&kernel.shared().join("files").join(path.trim_start_matches('/')), text);
    }
    kernel
}

fn write(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().expect("a directory")).expect("a directory");
    fs::write(path, text).expect("a file");
    let mode = if path.ends_with("keys") { 0o600 } else { 0o644 };
    fs::set_permissions(path, Permissions::from_mode(mode)).expect("a mode");
}
