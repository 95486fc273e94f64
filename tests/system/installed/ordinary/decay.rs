//! A standby that has passed its drill, and is broken afterwards.
use super::site::WebSite;
use crate::installed::lan::{ADDRESS, PI};
use crate::installed::machine::Machine;
use std::time::{Duration, Instant};

/// How long status may go on saying that a broken standby takes over.
const NOTICED_WITHIN: Duration = Duration::from_secs(60);

/// What is done on the standby, and its repair.
type Decay = (&'static str, &'static str);

const RESTORE: &str = "rm -r /etc/nginx; cp -a /srv/good /etc/nginx";
const END_OTHER: &str = "systemctl stop other";
const CLOSE_PORT: &str = "nft 'table inet f { chain i { type filter hook input priority 0; \
                          iif != lo tcp dport 80 drop; }; }'";

const SEEN_BY_STATUS: [Decay; 10] = [
    ("echo 'include shop.conf;' >>/etc/nginx/nginx.conf", RESTORE),
    ("rm /etc/nginx/sites-enabled/default", RESTORE),
    ("echo 'deny all;' >/etc/nginx/conf.d/closed.conf", RESTORE),
    ("rm /etc/nginx/mime.types", RESTORE),
    (
        "d=/etc/systemd/system/nginx.service.d; mkdir $d; printf '[Service]\\nUser=ana\\n' >$d/a.conf",
        "rm -r /etc/systemd/system/nginx.service.d",
    ),
    ("systemctl mask nginx", "systemctl unmask nginx"),
    ("mv /usr/sbin/nginx /srv/", "mv /srv/nginx /usr/sbin/"),
    ("systemd-run -qG -u other socat TCP4-LISTEN:80,reuseaddr EXEC:true", END_OTHER),
    ("systemd-run -qG -u other socat TCP4-LISTEN:80,reuseaddr,bind=127.0.0.1 EXEC:true", END_OTHER),
    ("systemd-run -qG -u other socat TCP6-LISTEN:80,reuseaddr EXEC:true", END_OTHER),
];

/// What the standby does at its next boot. Each is undone without one.
const BY_A_BOOT: [Decay; 5] = [
    ("mount -t tmpfs logs /var/log", "mkdir /var/log/nginx"),
    ("mount -t tmpfs empty /var/www", "umount /var/www"),
    ("mount -t tmpfs -o ro broken /var/lib/nginx", "umount /var/lib/nginx"),
    (CLOSE_PORT, "nft delete table inet f"),
    ("systemd-run -qG -u other socat TCP4-LISTEN:80,reuseaddr,fork EXEC:true", END_OTHER),
];

const SEEN_BY_A_DRILL: [Decay; 5] = [
    ("chmod 700 /var/www/html", "chmod 755 /var/www/html"),
    ("mv /var/www/html /srv/", "mv /srv/html /var/www/"),
    ("usermod -l www www-data", "usermod -l www-data www"),
    ("rm -r /var/log/nginx", "mkdir /var/log/nginx"),
    (CLOSE_PORT, "nft delete table inet f"),
];

fn status(node: &Machine) -> String {
    Vec::from_iter(node.run("latido status").text.split_whitespace()).join(" ")
}

fn until_says(node: &Machine, words: &str) {
    node.until_after(NOTICED_WITHIN, words, || status(node).contains(words));
}

fn drill_passes(site: &WebSite) {
    site.node(0).succeeds("sudo latido drill --moves-only");
    until_says(site.node(0), "If laptop fails, pi takes over");
}

fn drill_fails(site: &WebSite, what: &str) {
    let since = Instant::now();
    site.node(0).fails("sudo latido drill --moves-only", "FAILED");
    site.until_served_by(0);
    println!("{what}: found by a drill, dark for {:?}", site.longest_outage(since));
    until_says(site.node(0), "A drill has failed");
}

#[test]
fn status_notices_changed_files_programs_and_ports() {
    let site = WebSite::new();
    let (laptop, pi) = (site.node(0), site.node(1));
    pi.does("cp -a /etc/nginx /srv/good");
    drill_passes(&site);
    for (damage, repair) in SEEN_BY_STATUS {
        pi.does(damage);
        let since = Instant::now();
        laptop.until_after(NOTICED_WITHIN, damage, || !status(laptop).contains("pi takes over"));
        println!("{damage}: noticed after {:?}", since.elapsed());
        assert!(since.elapsed() < NOTICED_WITHIN);
        pi.does(repair);
        until_says(laptop, "If laptop fails, pi takes over");
    }
}

#[test]
fn a_boot_ends_the_trial_and_the_next_drill_finds_its_damage() {
    let mut site = WebSite::new();
    for (damage, repair) in BY_A_BOOT {
        drill_passes(&site);
        site.node(1).write("/srv/at-boot", damage);
        site.node(1).write(
            "/etc/systemd/system/latido.service.d/damage.conf",
            "[Service]\nExecStartPre=+sh -c 'mv /srv/at-boot /run/ && sh /run/at-boot || :'\n",
        );
        let disk = site.lan.cut_power(PI, site.nodes[1].take().expect("it is on"));
        site.nodes[1] = Some(site.lan.power_on(PI, disk));
        let laptop = site.node(0);
        laptop.until("a doubt", || {
            status(laptop).contains("before its last boot")
                || status(laptop).contains("TCP port 80")
        });
        assert!(!status(laptop).contains("pi takes over"));
        drill_fails(&site, damage);
        site.node(1).does(repair);
    }
}

#[test]
fn a_drill_finds_what_no_comparison_shows() {
    let site = WebSite::new();
    for (damage, repair) in SEEN_BY_A_DRILL {
        drill_passes(&site);
        site.node(1).does(damage);
        drill_fails(&site, damage);
        site.node(1).does(repair);
    }
}

/// Installs a package whose service has this program.
fn install_shop(node: &Machine, version: &str, program: &str) {
    let control = format!(
        "Package: shop\nVersion: {version}\nArchitecture: all\nMaintainer: shop\nDescription: shop\n"
    );
    node.write("/tmp/shop/DEBIAN/control", &control);
    node.write("/tmp/shop/usr/share/shop/run", program);
    let unit = "[Service]\nExecStart=/bin/sh /usr/share/shop/run\n";
    node.write("/tmp/shop/lib/systemd/system/shop.service", unit);
    node.does("dpkg-deb -b /tmp/shop && dpkg -i /tmp/shop.deb && systemctl daemon-reload");
}

#[test]
fn the_schedule_that_pair_writes_tries_a_standby_whose_package_has_changed() {
    let site = WebSite::new();
    let (laptop, pi) = (site.node(0), site.node(1));
    [laptop, pi].into_iter().for_each(|node| install_shop(node, "1-1", "exec sleep inf"));
    let minute = laptop.does("date -d '+75 seconds' +%H:%M");
    site.apply(|file| {
        let file = file.replace("\"04:00\"", &format!("{:?}", minute.trim()));
        file.replace("  { service", "  { service = \"shop\" },\n  { service")
    });
    drill_passes(&site);
    install_shop(pi, "1-2", "exit 1");
    until_says(laptop, "pi should take over");
    laptop.until_after(Duration::from_secs(90), "found", || {
        status(laptop).contains("A drill has failed")
    });
    site.until_served_by(0);
}

#[test]
fn a_node_that_does_not_forward_gets_no_failback_of_a_vpn() {
    let site = WebSite::paired([crate::installed::lan::LAPTOP, PI]);
    let (laptop, pi) = (site.node(0), site.node(1));
    for (node, net) in [(laptop, 6), (pi, 7)] {
        node.does(&format!(
            "mkdir -p /dev/net /etc/wireguard; mknod /dev/net/tun c 10 200; sysctl -w net.ipv4.ip_forward=1
             printf '[Interface]\\nAddress = 10.{net}.0.1/24\\nPrivateKey = %s\\n' $(wg genkey) >/etc/wireguard/wg0.conf"
        ));
    }
    site.apply(|file| {
        let file = file.replace("[timing]\n", "[timing]\nfailback_delay = \"1s\"\n");
        file.replace("  # { service", "  { service = \"wg-quick@wg0\" },\n  # { service")
    });
    laptop.succeeds("sudo latido drill --moves-only");
    until_says(laptop, "it has started web, but no check or port could judge that");

    laptop.does("systemctl stop latido; sysctl -w net.ipv4.ip_forward=0; systemctl start latido");
    until_says(pi, "web would not work on laptop: the kernel does not forward");
    let failback = || laptop.has(ADDRESS).then_some(());
    latido_lab::wait::never(Duration::from_secs(6), "a failback", failback).unwrap();
    laptop.does("sysctl -w net.ipv4.ip_forward=1");
    laptop.until("the failback", || laptop.has(ADDRESS));
}
