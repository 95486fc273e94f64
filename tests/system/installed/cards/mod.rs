//! Cards that are prepared without root, and become a pair at their first boot. Nobody logs in.
mod replacement;

use super::lan::{ADDRESS, LAPTOP, Lan, Model, PI};
use super::machine::{Machine, output, package};
use super::network::NETWORK_MANAGER;
use latido_lab::cable::CableEnd;
use latido_testing::{TempDir, wait_for};
use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

const PI1: Model = Model {
    name: "pi1",
    number: 2,
    cables: Some(("eth1", "/dev/ttyAMA0", CableEnd::First)),
    wifi: false,
    ..PI
};
const PI2: Model = Model {
    name: "pi2",
    number: 3,
    cables: Some(("eth1", "/dev/ttyAMA0", CableEnd::Second)),
    ..PI1
};
const NEW: &str = "latido image new pi1 pi2 --address 192.168.0.20/24 --program usr/bin/latido";
const CMDLINE: &str = "console=serial0,115200 console=tty1 root=PARTUUID=067e19d7-02 rootwait";
const RUN_FIRSTRUN: &str = " systemd.run=/boot/firmware/firstrun.sh \
    systemd.run_success_action=reboot systemd.unit=kernel-command-line.target";
/// The settings of Imager in its two forms. `NAME` is the host name.
const USER_DATA: &str = "#cloud-config\nhostname: NAME\nmanage_etc_hosts: true\n\
    users:\n- name: ana\n  shell: /bin/bash\nruncmd:\n  - [ touch, /etc/imager-has-run ]\n";
const FIRSTRUN: &str = "#!/bin/sh
if [ -f /usr/lib/raspberrypi-sys-mods/imager_custom ]; then
   /usr/lib/raspberrypi-sys-mods/imager_custom set_hostname NAME
else
   echo NAME >/etc/hostname
fi
useradd ana; touch /etc/imager-has-run
rm -f /boot/firmware/firstrun.sh
sed -i 's| systemd.run.*||g' /boot/firmware/cmdline.txt
exit 0
";
/// Raspberry Pi OS reads cloud-init's files from the boot partition.
const CLOUD_CONFIG: &str = "datasource_list: [ NoCloud, None ]\n\
    datasource: { NoCloud: { seedfrom: 'file:///boot/firmware/' } }\nnetwork: { config: disabled }\n";
const LONG: Duration = Duration::from_secs(150);

/// How a card was written.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ImagerSettings {
    CloudInit,
    Firstrun,
    /// Bookworm, without any.
    Skipped,
}

/// The directory of a user without root, with the program.
struct Desktop(TempDir);

impl Desktop {
    fn new() -> Desktop {
        let dir = TempDir::new();
        output(Command::new("dpkg").arg("--extract").arg(package()).arg(&*dir));
        output(Command::new("chown").args(["-R", "nobody"]).arg(&*dir));
        Desktop(dir)
    }

    fn does(&self, lines: &str) -> String {
        let path = format!("{}/usr/bin:/usr/bin:/usr/sbin", self.0.display());
        let mut command = Command::new("setpriv");
        command.args(["--reuid=nobody", "--regid=nogroup", "--clear-groups", "sh", "-ec", lines]);
        output(command.current_dir(&*self.0).env("PATH", path))
    }

    /// Writes `NAME.img` as Imager leaves a card.
    fn write_card(&self, name: &str, settings: ImagerSettings) {
        let mut files = vec![("config.txt", "[pi4]\narm_boost=1\n".to_owned())];
        let run = if settings == ImagerSettings::Firstrun { RUN_FIRSTRUN } else { "" };
        files.push(("cmdline.txt", format!("{CMDLINE}{run}\n")));
        files.extend(match settings {
            ImagerSettings::CloudInit => {
                vec![("user-data", USER_DATA.into()), ("meta-data", "instance-id: NAME\n".into())]
            }
            ImagerSettings::Firstrun => vec![("firstrun.sh", FIRSTRUN.into())],
            ImagerSettings::Skipped => Vec::new(),
        });
        self.does(&format!(
            "truncate -s 520M {name}.img; echo '8192,1048576,c' | sfdisk -q {name}.img
             mkfs.vfat -F 32 -n bootfs --offset 8192 {name}.img 524288 >/dev/null 2>&1"
        ));
        for (file, text) in files {
            fs::write(self.0.join(file), text.replace("NAME", name)).expect("written");
            self.does(&format!("mcopy -i {name}.img@@4M {file} ::"));
        }
    }

    /// The disk of a Pi with that card. Another FAT implementation checks and reads the partition,
    /// which this kernel may be unable to mount.
    fn insert_card(&self, lan: &Lan, name: &str) -> Arc<TempDir> {
        self.does(&format!(
            "dd if={name}.img of=fat bs=4M skip=1 count=128 conv=sparse status=none; fsck.vfat -n fat >&2"
        ));
        let disk = lan.disk(&[
            ("/etc/cloud/cloud.cfg.d/99_raspberry-pi.cfg", CLOUD_CONFIG),
            ("/etc/NetworkManager/conf.d/test.conf", NETWORK_MANAGER),
        ]);
        let lines = "mkdir bootfs; mcopy -s -i $0 '::*' bootfs; chmod -R 755 bootfs
            units=up/etc/systemd/system; mkdir -p $units/multi-user.target.wants
            ln -s /lib/systemd/system/NetworkManager.service $units/multi-user.target.wants
            wanted=${LATIDO_BASE:-/nowhere}/etc/systemd/system/cloud-init.target.wants
            [ ! -e bootfs/user-data ] || cp -a $wanted $units";
        output(Command::new("sh").args(["-ec", lines]).arg(self.0.join("fat")).current_dir(&*disk));
        disk
    }
}

fn on_card(disk: &TempDir, file: &str) -> String {
    fs::read_to_string(disk.join("bootfs").join(file)).unwrap_or_default()
}

/// A Pi that is powered, and so boots again whenever it restarts.
struct PoweredPi<'a> {
    lan: &'a Lan,
    model: Model,
    machine: Option<Machine>,
    disk: Arc<TempDir>,
    boots: u32,
}

impl<'a> PoweredPi<'a> {
    fn new(lan: &'a Lan, model: Model, disk: Arc<TempDir>) -> Self {
        let machine = Some(lan.start_booting(model, Arc::clone(&disk)));
        PoweredPi { lan, model, machine, disk, boots: 1 }
    }

    fn machine(&self) -> &Machine {
        self.machine.as_ref().expect("it is on")
    }

    fn boot_again(&mut self) {
        let mut machine = self.machine.take().expect("it was on");
        if machine.is_off() {
            machine.record_power_off();
            self.lan.inside(&format!("ip link delete group {}", self.model.number));
            drop(machine);
        } else {
            self.lan.cut_power(self.model, machine);
        }
        self.machine = Some(self.lan.start_booting(self.model, Arc::clone(&self.disk)));
        self.boots += 1;
    }

    /// Its result file, after the boot that may be due.
    fn result(&mut self) -> String {
        if self.machine.as_mut().is_some_and(Machine::is_off) {
            self.boot_again();
        }
        on_card(&self.disk, "latido/result.txt")
    }

    fn until(&mut self, what: &str, mut is_so: impl FnMut(&mut Self) -> bool) {
        wait_for(LONG, what, || {
            let result = self.result();
            assert!(!result.contains("FAULT"), "{result}");
            is_so(self).then_some(())
        });
    }
}

impl Drop for PoweredPi<'_> {
    fn drop(&mut self) {
        if let Some(machine) = self.machine.as_ref().filter(|_| std::thread::panicking()) {
            let log = machine.run("journalctl -n 30 -u latido-first-boot; systemctl list-jobs");
            eprintln!("{}{}", on_card(&self.disk, "latido/result.txt"), log.text);
        }
    }
}

/// Waits until both have joined, and checks what the first boot must have left.
fn until_joined([one, other]: &mut [PoweredPi<'_>; 2]) {
    one.until("both to join", |one| {
        let is_done = |pi: &PoweredPi<'_>| on_card(&pi.disk, "latido/node.txt").is_empty();
        other.result().starts_with("JOINED") && is_done(one) && is_done(other)
    });
    for pi in [one, other] {
        let result = pi.result();
        assert!(result.contains("over eth0 broadcast and /dev/ttyAMA0"), "{result}");
        assert!(!pi.disk.join("bootfs/latido/config").exists(), "the key is still there");
        assert_eq!(pi.machine().does("stat -c %a /etc/latido/*"), "600\n600\n");
        let keys = pi.machine().does("grep -o '^\\(use \\)\\?[0-9]' /etc/latido/keys");
        assert_eq!(keys, "use 2\n2\n", "the key of the folders still counts");
        assert_eq!(pi.machine().does("hostname").trim(), pi.model.name);
        assert_eq!(on_card(&pi.disk, "cmdline.txt").trim(), &CMDLINE[23..]);
        assert_eq!(on_card(&pi.disk, "config.txt").matches("dtoverlay=disable-bt").count(), 1);
    }
}

fn survive_a_power_cut([one, other]: &mut [PoweredPi<'_>; 2]) {
    one.until("it serves", |pi| pi.machine().has(ADDRESS));
    one.lan.cut_power(PI1, one.machine.take().expect("it is on"));
    other.until("a takeover", |pi| pi.machine().has(ADDRESS));
    one.machine = Some(one.lan.power_on(PI1, Arc::clone(&one.disk)));
    one.machine().until_all_is_well();
}

#[test]
#[ignore = "needs cloud-init: ./test --only debian-13"]
fn two_cards_with_cloud_init_become_a_pair() {
    let (desktop, lan) = (Desktop::new(), Lan::new());
    desktop.does(NEW);
    let mut pis = [PI1, PI2].map(|model| {
        desktop.write_card(model.name, ImagerSettings::CloudInit);
        desktop.does(&format!("latido image add {}.img", model.name));
        PoweredPi::new(&lan, model, desktop.insert_card(&lan, model.name))
    });
    until_joined(&mut pis);
    for pi in &pis {
        pi.machine().does("id ana && test -e /etc/imager-has-run");
        assert_eq!(pi.boots, 2, "one restart, for the UART");
    }
    survive_a_power_cut(&mut pis);
}

#[test]
fn two_cards_with_firstrun_become_a_pair_despite_power_cuts() {
    let (desktop, lan) = (Desktop::new(), Lan::new());
    desktop.does(NEW);
    desktop.write_card("pi1", ImagerSettings::Firstrun);
    desktop.write_card("pi2", ImagerSettings::Skipped);
    // A second run replaces the folder, and adds no second line.
    desktop.does("latido image add pi1.img; latido image add pi1.img");
    desktop.does("latido image add pi2.img --node pi2");
    let mut one = PoweredPi::new(&lan, PI1, desktop.insert_card(&lan, "pi1"));
    // Only look at its files: a command would hang if the machine restarts under it.
    for file in
        ["boot/firmware/latido/result.txt", "usr/bin/latido", "etc/latido/keys", "run/latido"]
    {
        one.until(file, |pi| {
            let root = PathBuf::from(format!("/proc/{}/root", pi.machine().pid));
            root.join("run/systemd/system").exists()
                && root.join("boot/firmware/latido").exists()
                && root.join(file).exists()
        });
        one.boot_again();
    }
    one.until("its peer to be missed", |pi| pi.result().contains("once it has heard pi2"));
    assert!(!one.machine().has(ADDRESS), "it has never met its peer");
    one.machine().does("id ana && test -e /etc/imager-has-run");
    let mut pis = [one, PoweredPi::new(&lan, PI2, desktop.insert_card(&lan, "pi2"))];
    until_joined(&mut pis);
    survive_a_power_cut(&mut pis);
}

/// Copies a folder from `laptop` to `pi`, changes it there, and starts its script.
fn start_folder(laptop: &Machine, pi: &Machine, change: &str) {
    pi.does("systemctl stop trial; systemctl reset-failed trial; rm -rf ~ana/latido");
    laptop.succeeds("scp -qr ~/pi/latido pi:");
    pi.does(&format!("cd ~ana/latido; {change}; systemd-run -u trial sh $PWD/install.sh"));
}

fn until_result(machine: &Machine, folder: &str, words: &str) {
    let mut result = String::new();
    machine.until_after(LONG / 3, words, || {
        let now = machine.run(&format!("cat ~ana/{folder}/result.txt")).text;
        if std::mem::replace(&mut result, now) != result {
            println!("{result}");
        }
        result.contains(words)
    });
}

#[test]
fn a_laptop_installs_its_folder_and_wrong_folders_are_explained() {
    let lan = Lan::new();
    let [laptop, pi] = [LAPTOP, PI].map(|model| lan.install(model));
    let new = "latido image new laptop pi --address 192.168.0.20/24 --program /usr/bin/latido \
               --serial pi=/dev/serial0";
    assert!(laptop.succeeds(&format!("cd; {new}")).contains("sudo sh laptop/latido/install.sh"));
    laptop.fails(&format!("cd; {new}"), "exists already");
    let edit = |from: &str, to: &str| format!("sed -i 's|{from}|{to}|' config/latido.toml");
    for (change, words) in [
        ("truncate -s -1 latido-*".into(), "is damaged"),
        ("rm latido-*".into(), "no program for this processor"),
        ("echo laptop >node.txt".into(), "this folder is for laptop"),
        ("rm config/keys".into(), "latido.toml is missing"),
        (edit("^.keys.", "[keys"), "FAULT: /etc/latido/latido.toml"),
        (edit("/etc/latido/keys", "/root/key"), "the key file /root/key"),
        (edit("192.168.0.20", "10.0.0.20"), "eth0 is not connected to the network of 10.0.0.20"),
        (edit("192.168.0.20", "192.168.0.1"), "Choose an unused address"),
    ] {
        start_folder(&laptop, &pi, &change);
        until_result(&pi, "latido", words);
        pi.does("test ! -e /etc/latido");
    }

    // With two keys, neither node may take the address.
    start_folder(&laptop, &pi, "sed -i '/^1 /y/0123456789/1234567890/; s/^2 /1 /' config/keys");
    laptop.does("systemd-run -u trial sh ~ana/laptop/latido/install.sh");
    until_result(&laptop, "laptop/latido", "with another key");
    until_result(&pi, "latido", "with another key");
    start_folder(&laptop, &pi, ":");
    until_result(&pi, "latido", "has another /etc/latido/keys already");
    assert!(!laptop.has(ADDRESS) && !pi.has(ADDRESS));

    pi.does("rm -r /etc/latido");
    start_folder(&laptop, &pi, ":");
    until_result(&laptop, "laptop/latido", "laptop has joined pi over enp0s25 broadcast and /dev/");
    until_result(&pi, "latido", "web is serving on laptop");
    laptop.does("systemctl is-enabled latido && test ! -e ~ana/laptop/latido/config");
}

#[test]
fn a_node_with_slow_heartbeats_does_not_serve_before_it_has_met_its_peer() {
    let lan = Lan::new();
    let laptop = lan.install(LAPTOP);
    laptop.does(
        r#"cd ~ana; latido image new laptop pi --address 192.168.0.20/24 --no-serial \
               --program /usr/bin/latido
           sed -i -E 's/^(interval *=).*/\1 "3s"/; s/^(warn *=).*/\1 "6s"/
                      s/^((initial_)?dead *=).*/\1 "15s"/' laptop/latido/config/latido.toml
           systemd-run -u trial sh $PWD/laptop/latido/install.sh"#,
    );
    laptop.until_after(LONG / 3, "its peer to be missed", || {
        assert!(!laptop.has(ADDRESS), "it has never met its peer");
        laptop.run("cat ~ana/laptop/latido/result.txt").text.contains("once it has heard pi")
    });
}
