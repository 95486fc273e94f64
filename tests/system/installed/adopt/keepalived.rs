//! The adoption of typical keepalived pairs.
use super::site::{ADOPT, CONF, MODELS, OldSite, UNDO, assert_served, client_of, instance};
use crate::installed::install_package;
use crate::installed::lan::{ADDRESS, FILE, LAPTOP};
use crate::world::safety::Overlap;
use std::time::Instant;

const CHECK: &str = "vrrp_script db {\n script \"/usr/bin/test ! -e /run/broken\"\n}\n";
const RENAMED: &str = "global_defs {\n process_names\n process_name guardian\n}\n";
const DATABASE: &str = "nopreempt\n track_script {\n db\n }
    notify_master \"/etc/init.d/app start\"\n notify_backup \"/etc/init.d/app stop\"
    notify_fault \"/etc/init.d/app stop\"\n notify_stop \"/etc/init.d/app stop\"";

#[test]
fn a_database_stays_on_the_less_preferred_node_and_is_not_restarted() {
    let site = OldSite::new("keepalived", |index, node| {
        node.write(CONF, &format!("{RENAMED}{CHECK}include conf.d/*.conf\n"));
        node.write(
            "/etc/keepalived/conf.d/db.conf",
            &instance(index, 20, [100, 90][index], DATABASE),
        );
        node.does(["touch /run/broken", "chmod 600 /etc/keepalived/conf.d/*"][index]);
    });
    let [laptop, pi] = &site.nodes;
    site.until_in_charge("keepalived", 1);
    laptop.does("rm /run/broken");
    pi.until("the service", || site.service(1).ends_with("running\n"));
    let shown = laptop.succeeds(&format!("{ADOPT} --dry-run"));
    pi.does("test ! -e /usr/bin/latido -a ! -e /etc/latido");
    let said = site.adopt(1);
    assert!(shown.contains(&pi.config()) && pi.config() == laptop.config(), "{said}");
    for node in &site.nodes {
        assert_eq!(node.does(&format!("stat -c %a {FILE}")).trim(), "600");
        node.does("! pgrep 'keepalived|guardian'");
    }
    assert!(site.adopt(1).contains("already"));
    let repair = site.break_unit(0, "keepalived", "false");
    laptop.fails(UNDO, "reverted: Latido");
    site.until_in_charge("latido", 1);
    // As after a reinstallation, the standby has no record.
    laptop.does(&format!("{repair}; latido maintenance on; rm /var/lib/latido/adopted"));
    laptop.succeeds(&format!("{UNDO} ana@pi"));
    site.until_in_charge("keepalived", 1);

    pi.until("the service", || site.service(1).ends_with("running\n"));
    site.adopt(1);
    pi.does("touch /run/broken");
    site.until_in_charge("latido", 0);
    pi.until("notified", || {
        site.service(0).ends_with("running\n") && site.service(1).ends_with("stopped\n")
    });
    // No state left by the adoption prevents a node from serving alone.
    site.lan.safety.set(Overlap::Allowed);
    site.lan.set_cables(LAPTOP, false);
    pi.does("rm /run/broken; systemctl enable keepalived; systemctl restart latido");
    pi.until("a takeover", || pi.has(ADDRESS));
}

/// The installed keepalived ignores this address, so leaving it out does not stop the adoption.
const IGNORED: &str = "virtual_ipaddress {\n fd00::21\n }";

#[test]
fn each_node_keeps_its_own_address() {
    let site = OldSite::keepalived(|node| {
        instance(node, 20, [150, 100][node], "") + &instance(node, 21, [100, 150][node], IGNORED)
    });
    let second = client_of(&site.outside, "192.168.0.21");
    site.nodes[1].until("an answer", || second.last_answer().is_some_and(|(by, _)| by == "pi"));
    site.until_in_charge("keepalived", 0);
    let since = Instant::now();
    site.adopt(0);
    assert_served(&second, since, 1);
    assert_eq!(site.nodes[1].does(&format!("stat -c %a {FILE}")).trim(), "600");
    site.nodes[1].does("! ip address | grep fd00::21");
    // keepalived's own preemption briefly has two owners.
    site.lan.safety.set(Overlap::Allowed);
    site.undo(0);

    // If only one node switches to Latido, that node yields, regardless of its earlier state.
    let [laptop, pi] = &site.nodes;
    site.lan.safety.set(Overlap::Allowed);
    pi.until("its address", || pi.has("192.168.0.21") && !laptop.has("192.168.0.21"));
    site.break_unit(1, "latido", "sleep 5; false");
    laptop.fails(ADOPT, "reverted: keepalived");
    site.until_in_charge("keepalived", 0);
    laptop.does("grep -r contested /var/lib/latido");
}

const ROUTER: &str = "use_vmac\n vmac_xmit_base
    virtual_ipaddress_excluded {\n 192.168.0.22\n 192.0.2.5/29\n }
    virtual_routes {\n 198.51.100.0/24 via 192.0.2.1\n blackhole 203.0.113.0/24\n }
    notify_master \"/etc/conntrackd/primary-backup.sh primary\"
    notify_backup \"/etc/conntrackd/primary-backup.sh backup\"
    notify_fault \"/etc/conntrackd/primary-backup.sh fault\"";

fn conntrackd_conf(node: usize) -> String {
    format!(
        "Sync {{\n Mode FTFW {{\n }}\n UDP {{\n IPv4_address 192.168.0.{}
         IPv4_Destination_Address 192.168.0.{}\n Port 3780\n Interface {}\n }}\n}}
         General {{\n Systemd on\n LockFile /var/lock/conntrack.lock
         UNIX {{\n Path /var/run/conntrackd.ctl\n }}\n}}\n",
        MODELS[node].number,
        MODELS[1 - node].number,
        MODELS[node].lan
    )
}

#[test]
fn a_router_keeps_its_virtual_mac_its_routes_and_conntrackd() {
    let site = OldSite::new("keepalived", |index, node| {
        install_package(node, "conntrackd");
        node.write("/etc/conntrackd/conntrackd.conf", &conntrackd_conf(index));
        node.does(
            "set -e; dpkg -x /opt/packages/conntrackd_* /opt/conntrackd
             install $(find /opt/conntrackd -name primary-backup.sh) /etc/conntrackd/
             systemctl reset-failed; systemctl restart conntrackd",
        );
        node.block("ct state new tcp dport 9");
        let priority = [150, 100][index];
        let ipv6 = instance(index, 6, priority, "use_vmac")
            .replace("192.168.0.6/24", "fe80::1/64\n fd00::20/64");
        node.write(CONF, &(instance(index, 20, priority, ROUTER) + &ipv6));
    });
    let until_only_on = |owner: usize| {
        for (index, node) in site.nodes.iter().enumerate() {
            for part in ["00:00:5e:00:01:14", "inet 192.168.0.22", "198.51.100.0", "blackhole"] {
                node.until(part, || {
                    node.does("ip address; ip route").contains(part) == (index == owner)
                });
            }
        }
    };
    site.until_in_charge("keepalived", 0);
    site.nodes[1].block("iifname \"vrrp.20\" ct state new tcp dport 9");
    site.nodes[0].fails(ADOPT, "becomes latido5e000114");
    site.nodes[1].block("ct state new tcp dport 9");
    site.adopt(0);
    until_only_on(0);

    // Only conntrackd's script puts a connection of the old owner into the new one's kernel.
    let [laptop, pi] = &site.nodes;
    let _connection =
        site.outside.run(|| std::net::TcpStream::connect("192.168.0.2:8080").expect("connected"));
    let lists = |cache: &str| {
        pi.run(&format!("conntrackd {cache} | grep '^tcp.*dport=8080'")).code == Some(0)
    };
    pi.until("the connection's state", || lists("-e"));
    assert!(!lists("-i"));
    laptop.does("latido switchover");
    site.until_in_charge("latido", 1);
    until_only_on(1);
    for name in ["latido5e000114", "latido5e000206"] {
        let state = pi.does(&format!("nmcli --get-values GENERAL.STATE device show {name}"));
        assert!(state.contains("unmanaged"), "{name}: {state}");
    }
    let ping = || std::process::Command::new("ping").args(["-c1", "-W1", "fe80::1%eth0"]).output();
    pi.until("an answer by IPv6", || site.outside.run(ping).expect("ping").status.success());
    pi.until("the committed connection", || lists("-i"));
    laptop.does("latido takeover");
    site.undo(0);
}
