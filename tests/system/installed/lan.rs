//! A small site before Latido is set up: unlike machines with sshd and the user `ana`.
//!
//! ```text
//!     laptop ─ enp0s25 ──[switch]── eth0 ─ pi        192.168.0.2 and .3; nas has .4
//!        ├──── usb0 ──── crossover ── eth1 ─┤        both down
//!        └──── by-id/… ─ null modem ─ serial0
//! ```
use super::machine::{Machine, Ran, output};
use crate::world::uml::quoted;
use latido_lab::cable::{CableEnd, NullModem};
use latido_lab::namespace::Namespace;
use latido_testing::TempDir;
use std::cell::Cell;
use std::io::Read;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;

pub(super) const ADDRESS: &str = "192.168.0.20";
pub(super) const PAIR: &str = "latido pair ana@pi --address 192.168.0.20/24";
pub(super) const FILE: &str = "/etc/latido/latido.toml";
const HOSTS: &str =
    "127.0.0.1 localhost\n192.168.0.2 laptop\n192.168.0.3 pi\n192.168.0.4 nas ntfy.sh\n";
const FIRST_BOOT: &str = "set -e
    rm -rf /etc/latido /var/lib/latido /usr/bin/latido
    useradd -m -s /bin/bash ana; echo 'ana:it is $ecret' | chpasswd
    install -d -o ana -m 700 ~ana/.ssh
    install -o ana -m 600 /opt/id ~ana/.ssh/id_ed25519
    install -o ana -m 600 /opt/id.pub ~ana/.ssh/authorized_keys
    rm -f /etc/ssh/ssh_host_*; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
    systemctl enable --now ssh";

/// The names of a machine and its ports.
#[derive(Clone, Copy)]
pub(super) struct Model {
    pub(super) name: &'static str,
    pub(super) number: u8,
    pub(super) lan: &'static str,
    /// The crossover interface, the serial port and its end of the cable.
    pub(super) cables: Option<(&'static str, &'static str, CableEnd)>,
}

pub(super) const LAPTOP: Model = Model {
    name: "laptop",
    number: 2,
    lan: "enp0s25",
    cables: Some(("usb0", "/dev/serial/by-id/usb-CP2102-if00", CableEnd::First)),
};
pub(super) const PI: Model = Model {
    name: "pi",
    number: 3,
    lan: "eth0",
    cables: Some(("eth1", "/dev/serial0", CableEnd::Second)),
};
pub(super) const NAS: Model = Model { name: "nas", number: 4, lan: "eno1", cables: None };

/// The switches, the serial cable and the machines' disks.
pub(super) struct Lan {
    /// Keeps the namespaces of the switches and disks until its input is closed.
    holder: Child,
    cable: NullModem,
    ports: Cell<u32>,
    dir: TempDir,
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
        let lan = Lan { holder, cable, ports: Cell::new(0), dir };
        lan.inside("ip link add lan up type bridge; ip link add crossover up type bridge");
        lan
    }

    fn inside(&self, line: &str) {
        let target = self.holder.id().to_string();
        output(Command::new("nsenter").args(["-t", &target, "-n", "-m", "sh", "-ec", line]));
    }

    /// A freshly installed machine. Only `laptop` has Latido.
    pub(super) fn install(&self, model: Model) -> Machine {
        let key = |name| std::fs::read_to_string(self.dir.path(name)).expect("a key");
        let disk = Machine::disk(&[
            ("/opt/id", &key("id")),
            ("/opt/id.pub", &key("id.pub")),
            ("/etc/hosts", HOSTS),
            ("/etc/resolv.conf", "nameserver 127.0.0.1\n"),
            ("/etc/sudoers.d/ana", "ana ALL=(ALL) NOPASSWD: ALL\n"),
            ("/etc/ssh/ssh_config", "StrictHostKeyChecking accept-new\n"),
            // The packages are installed already, and there is no mirror here.
            ("/etc/apt/apt.conf.d/99test", "APT::Get::Upgrade false; Dir::State::Lists /tmp;\n"),
            ("/etc/systemd/logind.conf", "[Login]\nHandleLidSwitch=ignore\n"),
        ]);
        let memory = quoted(&disk.path("memory").display().to_string());
        self.inside(&format!("mkdir {memory}; mount -t tmpfs disk {memory}"));
        let machine = self.power_on(model, disk);
        machine.does(FIRST_BOOT);
        if model.name == LAPTOP.name {
            super::install(&machine);
        }
        machine
    }

    pub(super) fn power_on(&self, model: Model, disk: Arc<TempDir>) -> Machine {
        let address = format!("192.168.0.{}/24", model.number);
        let mut arguments = vec![model.name, &address, model.lan];
        let mut cards = vec![("lan", model.lan)];
        let pty;
        if let Some((card, port, end)) = model.cables {
            pty = self.cable.path(end).display().to_string();
            arguments.extend([&pty, port]);
            // The machine boots when the LAN's card appears.
            cards.insert(0, ("crossover", card));
        }
        let holder = self.holder.id().to_string();
        let machine = Machine::boot(disk, &["nsenter", "-t", &holder, "-m"], &arguments);
        for (switch, card) in cards {
            let port = self.ports.replace(self.ports.get() + 1);
            let (card, pid) = (quoted(card), machine.pid);
            let mac = format!("52:54:00:00:0{}:0{}", u8::from(switch == "lan"), model.number);
            self.inside(&format!(
                "ip link add port{port} group {} master {switch} up type veth \
                 peer name {card} address {mac} netns {pid}",
                model.number
            ));
        }
        machine.until_booted();
        machine
    }

    /// Plugs or pulls all network cables of a machine.
    pub(super) fn set_cables(&self, model: Model, plugged: bool) {
        self.inside(&format!(
            "ip link set group {} {}",
            model.number,
            if plugged { "up" } else { "down" }
        ));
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

    /// Returns the machine's disk.
    pub(super) fn cut_power(&self, model: Model, machine: Machine) -> Arc<TempDir> {
        // Frozen first: it must neither notice the lost carrier nor close its connections.
        let group = machine.control_group().expect("a control group");
        std::fs::write(group.join("cgroup.freeze"), "1").expect("frozen");
        self.inside(&format!("ip link delete group {}", model.number));
        Arc::clone(&machine.dir)
    }
}

impl Drop for Lan {
    fn drop(&mut self) {
        let _ = self.holder.wait();
    }
}

impl Machine {
    /// Runs commands as `ana`, who answers yes to every question. The first failure ends them.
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

    /// Drops the incoming packets that match, instead of those that were dropped before.
    pub(super) fn block(&self, matching: &str) {
        let chain =
            format!("chain input {{ type filter hook input priority 0; {matching} drop; }}");
        self.does(&format!("nft flush ruleset; nft 'table inet test {{ {chain}; }}'"));
    }
}
