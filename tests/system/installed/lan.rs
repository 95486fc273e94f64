//! A small site before Latido is set up: different machines with sshd and the user `ana`.
//!
//! ```text
//!                                 router, DHCP: 192.168.0.1
//!                                    │
//!     laptop ─ enp0s25 ──────────[switch]── eth0, wlan0 ─ pi
//!        ├──── usb0 ──────────── crossover ───── eth1 ────┤
//!        ├──── by-id/… ───────── null modem ──── serial0 ─┘
//!        └──── eno2, unused
//! ```
//!
//! `laptop` (.2) is like a Debian server, with systemd-networkd and a firewall. `pi` (.3) is like
//! Raspberry Pi OS, with NetworkManager and DHCP. `nas` has .4.
use super::machine::{Machine, Ran, output};
use super::network::{Card, Manager};
use crate::world::safety::SafetyCheck;
use crate::world::uml::quoted;
use latido_lab::cable::{CableEnd, NullModem};
use latido_lab::namespace::Namespace;
use latido_lab::ownership::Ownership;
use latido_testing::TempDir;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;

pub(super) const ADDRESS: &str = "192.168.0.20";
pub(super) const PAIR: &str = "latido pair ana@pi --address 192.168.0.20/24";
pub(super) const FILE: &str = "/etc/latido/latido.toml";
const HOSTS: &str =
    "127.0.0.1 localhost\n192.168.0.2 laptop\n192.168.0.3 pi\n192.168.0.4 nas ntfy.sh\n";
pub(super) const FIRST_BOOT: &str = "set -e
    useradd -m -s /bin/bash ana; echo 'ana:it is $ecret' | chpasswd
    install -d -o ana -m 700 ~ana/.ssh
    install -o ana -m 600 /opt/id ~ana/.ssh/id_ed25519
    install -o ana -m 600 /opt/id.pub ~ana/.ssh/authorized_keys
    rm -f /etc/ssh/ssh_host_*; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key";

/// The names of a machine and its ports, and what manages them.
#[derive(Clone, Copy)]
pub(super) struct Model {
    pub(super) name: &'static str,
    pub(super) number: u8,
    pub(super) lan: &'static str,
    /// The crossover interface, the serial port and its end of the cable.
    pub(super) cables: Option<(&'static str, &'static str, CableEnd)>,
    pub(super) manager: Manager,
    pub(super) dhcp: bool,
    pub(super) wifi: bool,
    pub(super) unused_port: bool,
    pub(super) firewall: bool,
}

pub(super) const LAPTOP: Model = Model {
    name: "laptop",
    number: 2,
    lan: "enp0s25",
    cables: Some(("usb0", "/dev/serial/by-id/usb-CP2102-if00", CableEnd::First)),
    manager: Manager::Networkd,
    dhcp: false,
    wifi: false,
    unused_port: true,
    firewall: true,
};
pub(super) const PI: Model = Model {
    name: "pi",
    number: 3,
    lan: "eth0",
    cables: Some(("eth1", "/dev/serial0", CableEnd::Second)),
    manager: Manager::Desktop,
    dhcp: true,
    wifi: true,
    unused_port: false,
    firewall: false,
};
pub(super) const NAS: Model = Model {
    name: "nas",
    number: 4,
    lan: "eno1",
    cables: None,
    unused_port: false,
    firewall: false,
    ..LAPTOP
};

/// The switches, the serial cable and the machines' disks.
pub(super) struct Lan {
    /// Keeps the namespaces of the switches and disks until its input is closed.
    pub(super) holder: Child,
    pub(super) cable: NullModem,
    pub(super) dhcp_server: Cell<Option<Child>>,
    /// The last byte of the address that DHCP gives to each MAC address.
    pub(super) leases: RefCell<BTreeMap<String, u8>>,
    /// The ports whose cable is pulled, and whether the LAN's switch is off.
    unplugged: RefCell<BTreeSet<String>>,
    is_switch_off: Cell<bool>,
    dir: TempDir,
    pub(super) safety: Arc<SafetyCheck>,
}

impl Lan {
    pub(super) fn new() -> Lan {
        let mut command = Command::new("unshare");
        command.args(["--net", "--mount", "sh", "-c", "echo; exec cat"]);
        let mut holder =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("unshare");
        holder.stdout.as_mut().expect("a pipe").read_exact(&mut [0]).expect("run this as root");
        let dir = TempDir::new();
        output(
            Command::new("ssh-keygen").args(["-t", "ed25519", "-N", "", "-f"]).arg(dir.path("id")),
        );
        let cable = NullModem::new(["one", "two"].map(|end| dir.path(end)), None).expect("a cable");
        let (dhcp_server, leases, unplugged, is_switch_off) = Default::default();
        let safety = Arc::new(SafetyCheck::new(&Ownership::default()));
        let lan = Lan { holder, cable, dhcp_server, leases, unplugged, is_switch_off, dir, safety };
        lan.inside("ip link add lan up address 52:54:00:00:00:01 type bridge");
        lan.inside("ip link add crossover up type bridge");
        for model in [LAPTOP, PI, NAS] {
            lan.reserve(model, Card::Lan, model.number);
            lan.reserve(model, Card::Wifi, model.number + 10);
        }
        lan.set_router(true);
        lan
    }

    pub(super) fn inside(&self, line: &str) {
        let target = self.holder.id().to_string();
        output(Command::new("nsenter").args(["-t", &target, "-n", "-m", "sh", "-ec", line]));
    }

    /// A freshly installed machine. Only `laptop` has Latido.
    pub(super) fn install(&self, model: Model) -> Machine {
        let machine = self.start_booting(model, self.disk(&[]));
        machine.until_booted();
        machine.does(&format!("{FIRST_BOOT}; systemctl enable --now ssh"));
        machine.install_network(&model);
        machine.until_connected(&model);
        if model.name == LAPTOP.name {
            super::install(&machine);
        }
        machine
    }

    /// A disk that has never booted, with these further files.
    pub(super) fn disk(&self, files: &[(&str, &str)]) -> Arc<TempDir> {
        let key = |name| std::fs::read_to_string(self.dir.path(name)).expect("a key");
        let (private, public) = (key("id"), key("id.pub"));
        let common = [
            ("/opt/id", private.as_str()),
            ("/opt/id.pub", &public),
            ("/etc/hosts", HOSTS),
            ("/etc/resolv.conf", "nameserver 127.0.0.1\n"),
            ("/etc/sudoers.d/ana", "ana ALL=(ALL) NOPASSWD: ALL\n"),
            ("/etc/ssh/ssh_config", "StrictHostKeyChecking accept-new\n"),
            // The packages are installed already, and there is no mirror here.
            ("/etc/apt/apt.conf.d/99test", "APT::Get::Upgrade false; Dir::State::Lists /tmp;\n"),
            ("/etc/systemd/logind.conf", "[Login]\nHandleLidSwitch=ignore\n"),
        ];
        let disk = Machine::disk(&[&common, files].concat());
        let memory = quoted(&disk.path("memory").display().to_string());
        self.inside(&format!("mkdir {memory}; mount -t tmpfs disk {memory}"));
        disk
    }

    /// Boots a machine, and waits for its network.
    pub(super) fn power_on(&self, model: Model, disk: Arc<TempDir>) -> Machine {
        let machine = self.start_booting(model, disk);
        machine.until_booted();
        machine.until_connected(&model);
        machine
    }

    pub(super) fn start_booting(&self, model: Model, disk: Arc<TempDir>) -> Machine {
        let cards = model.cards();
        // The machine boots when its last card appears.
        let mut arguments = vec![model.name, "-", cards.last().expect("a card").1];
        let pty;
        if let Some((_, port, end)) = model.cables {
            pty = self.cable.path(end).display().to_string();
            arguments.extend([&pty, port]);
        }
        let holder = self.holder.id().to_string();
        let machine =
            Machine::boot(disk, &self.safety, &["nsenter", "-t", &holder, "-m"], &arguments);
        for (card, name) in cards {
            let switch = if card == Card::Crossover { "crossover" } else { "lan" };
            let (port, name, mac) = (port(model, card), quoted(name), model.mac(card));
            self.inside(&format!(
                "ip link add {port} group {} master {switch} type veth \
                 peer name {name} address {mac} netns {}",
                model.number, machine.pid
            ));
        }
        self.update_carriers();
        machine
    }

    /// Gives each card the carrier that follows from the cables and the switch.
    fn update_carriers(&self) {
        let mut lines = String::new();
        for model in [LAPTOP, PI, NAS] {
            for card in [Card::Lan, Card::Wifi, Card::Crossover] {
                let port = port(model, card);
                let is_off = self.is_switch_off.get() && card != Card::Crossover;
                let state =
                    if is_off || self.unplugged.borrow().contains(&port) { "down" } else { "up" };
                lines += &format!("link set {port} {state}\n");
            }
        }
        // Some of the ports do not exist.
        self.inside(&format!("echo '{lines}' | ip -force -batch - || true"));
    }

    pub(super) fn set_cable(&self, model: Model, card: Card, plugged: bool) {
        match plugged {
            true => self.unplugged.borrow_mut().remove(&port(model, card)),
            false => self.unplugged.borrow_mut().insert(port(model, card)),
        };
        self.update_carriers();
    }

    /// Plugs or pulls all network cables of a machine.
    pub(super) fn set_cables(&self, model: Model, plugged: bool) {
        model.cards().into_iter().for_each(|(card, _)| self.set_cable(model, card, plugged));
    }

    pub(super) fn set_switch(&self, on: bool) {
        self.is_switch_off.set(!on);
        self.update_carriers();
    }

    /// Makes a switch port drop all frames while its carrier stays up.
    pub(super) fn set_port_deaf(&self, model: Model, deaf: bool) {
        let master = if deaf { "nomaster" } else { "master lan" };
        self.inside(&format!("ip link set {} {master}", port(model, Card::Lan)));
    }

    /// A client at 192.168.0.100.
    pub(super) fn client(&self) -> Namespace {
        let client = Namespace::new("client").expect("a namespace");
        let line = format!(
            "ip link add eth0 up type veth peer name client netns {}
             ip address add 192.168.0.100/24 dev eth0",
            self.holder.id()
        );
        client.run(move || output(Command::new("sh").args(["-ec", &line])));
        self.inside("ip link set client master lan up");
        client
    }

    /// Cuts the machine's power, and returns its disk.
    pub(super) fn cut_power(&self, model: Model, mut machine: Machine) -> Arc<TempDir> {
        // Freeze the machine first, so that it neither notices the lost carrier nor closes its
        // connections.
        let group = machine.control_group().expect("a control group");
        std::fs::write(group.join("cgroup.freeze"), "1").expect("frozen");
        machine.record_power_off();
        self.inside(&format!("ip link delete group {}", model.number));
        Arc::clone(&machine.dir)
    }
}

/// The switch's end of a card's cable.
fn port(model: Model, card: Card) -> String {
    format!("{card:?}{}", model.number)
}

impl Drop for Lan {
    fn drop(&mut self) {
        if let Some(mut server) = self.dhcp_server.take() {
            let _ = server.kill().and_then(|()| server.wait());
        }
        let _ = self.holder.wait();
    }
}

impl Machine {
    /// Runs commands as `ana`, answering yes to every prompt. Stops at the first failure.
    pub(super) fn ana(&self, lines: &str) -> Ran {
        self.run(&format!("yes | timeout 150 runuser -u ana -- bash -ec {}", quoted(lines)))
    }

    pub(super) fn succeeds(&self, lines: &str) -> String {
        let Ran { code, text } = self.ana(lines);
        assert_eq!(code, Some(0), "{lines}\n{text}");
        text
    }

    pub(super) fn fails(&self, lines: &str, why: &str) -> String {
        let Ran { code, text } = self.ana(lines);
        assert!(code == Some(1) && text.contains(why), "{lines}: {code:?}, not {why}\n{text}");
        text
    }

    pub(super) fn config(&self) -> String {
        self.does(&format!("cat {FILE}"))
    }

    pub(super) fn write(&self, path: &str, text: &str) {
        self.does(&format!("printf %s {} | install -D -m 644 /dev/stdin {path}", quoted(text)));
    }

    pub(super) fn until_all_is_well(&self) {
        self.until("well", || {
            self.run("latido status --check | logger -s 2>&1").text.contains("LATIDO OK")
        });
    }

    /// Drops the matching incoming packets. Replaces any earlier rule.
    pub(super) fn block(&self, matching: &str) {
        let chain =
            format!("chain input {{ type filter hook input priority 0; {matching} drop; }}");
        self.does(&format!("nft flush ruleset; nft 'table inet test {{ {chain}; }}'"));
    }
}
