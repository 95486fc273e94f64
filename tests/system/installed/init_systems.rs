//! Nodes without systemd: BusyBox's init alone, and with OpenRC.
use super::lan::{ADDRESS, FIRST_BOOT, LAPTOP, Lan, PAIR, PI};
use super::machine::Machine;
use super::pair::status;
use latido_testing::repository;

/// The first boot removes the host's init scripts, and unpacks OpenRC if its packages are there.
const BOOT: &str = r#"#!/bin/sh
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
if [ ! -e /etc/has-booted ]; then
    for package in /opt/openrc/*.deb; do
        [ ! -e $package ] || dpkg --fsys-tarfile $package | tar -x --keep-directory-symlink -C /
    done
    find /etc/init.d /etc/runlevels/* -mindepth 1 ! -name rcS -delete
    rm /usr/sbin/update-rc.d
    sh /opt/first-boot && touch /etc/has-booted
fi
ip address add 192.168.0.3/24 dev eth0; ip link set eth0 up; ip route add default via 192.168.0.1
mkdir -p /run/sshd; /usr/sbin/sshd
if [ -d /opt/openrc ]; then
    mkdir -p /run/openrc /etc/runlevels/default; touch /run/openrc/softlevel; openrc default
else
    for script in /etc/init.d/S??*; do [ ! -e $script ] || $script start; done
fi
touch /run/booted
"#;

fn until_booted(machine: Machine) -> Machine {
    machine.until("booted", || machine.run("test -e /run/booted").code == Some(0));
    machine
}

fn until_healthy(machine: &Machine) {
    machine.until("well", || machine.run("latido status --check").code == Some(0));
}

fn is_paired_upgraded_and_uninstalled(with_openrc: bool) {
    let lan = Lan::new();
    let laptop = lan.install(LAPTOP);
    let disk = lan.disk(&[
        ("/etc/inittab", "::sysinit:/opt/boot\n"),
        ("/opt/boot", BOOT),
        ("/opt/first-boot", FIRST_BOOT),
        ("/etc/init.d/rcS", "# Runs /etc/init.d/S??*\n"),
    ]);
    let packages = std::fs::read_dir(repository("target/tools/packages")).expect("run ./test");
    for package in packages.flatten().filter(|_| with_openrc) {
        let name = package.file_name().to_string_lossy().into_owned();
        if ["openrc_", "librc1_", "libeinfo1_"].iter().any(|it| name.starts_with(it)) {
            std::fs::create_dir_all(disk.join("up/opt/openrc")).expect("a directory");
            std::fs::copy(package.path(), disk.join("up/opt/openrc").join(name)).expect("copied");
        }
    }
    let pi = until_booted(lan.start_booting(PI, disk));
    let said = laptop.succeeds(PAIR);
    assert!(
        said.contains("pi: started /etc/init.d/latido") && said.contains("moved to pi"),
        "{said}"
    );
    assert_eq!(pi.does("head -1 /etc/init.d/latido").contains("openrc-run"), with_openrc);

    let pi = until_booted(lan.start_booting(PI, lan.cut_power(PI, pi)));
    until_healthy(&pi);
    pi.until("moved", || pi.run("latido takeover").code == Some(0));
    pi.does("/etc/init.d/latido restart");
    assert!(laptop.does("journalctl -u latido").contains("node pi said goodbye"));
    until_healthy(&pi);

    // The script finds an engine whose main process is gone.
    let orphan = status(&pi)["pid"].clone();
    pi.does(
        "kill -9 $(cat /run/latido.pid); /etc/init.d/latido status && /etc/init.d/latido restart",
    );
    assert_ne!(status(&pi)["pid"], orphan);
    until_healthy(&pi);

    // Another build of this version is an upgrade too. The laptop's program belongs to its package.
    let engine = status(&pi)["pid"].clone();
    laptop.succeeds("cp /usr/bin/latido ~/new; echo >>~/new; latido upgrade --program ~/new --yes");
    assert_ne!(status(&pi)["pid"], engine);
    pi.does("cmp /usr/bin/latido /proc/$(pgrep -f '^latido engine')/exe");

    laptop.succeeds("latido uninstall --all --yes");
    assert!(!pi.has(ADDRESS) && !laptop.has(ADDRESS));
    // BusyBox's init collects ended processes only once a second.
    let left = "pgrep -a latido | grep -v defunct
                find /etc/init.d /etc/runlevels /usr/bin -name '*latido*' 2>&-";
    assert_eq!(pi.run(left).text, "");
}

#[test]
fn a_node_with_busybox() {
    is_paired_upgraded_and_uninstalled(false);
}

#[test]
fn a_node_with_openrc() {
    is_paired_upgraded_and_uninstalled(true);
}
