//! The refusals of `adopt`, `doctor` and the daemon, and the rollback after a failed step.
use super::site::{ADOPT, CONF, OldSite, UNDO, instance};
use crate::installed::install_package;
use crate::installed::lan::{ADDRESS, FILE, LAPTOP, Lan, Model, PAIR};
use crate::world::safety::Overlap;

#[test]
fn a_failed_test_or_step_leaves_the_running_daemon_in_charge() {
    const CHECK: &str =
        "vrrp_script x {\n script \"/usr/bin/test ! -e /run/broken\"\n fall 999\n}\n";
    let site = OldSite::keepalived(|node| {
        CHECK.to_owned() + &instance(node, 20, [150, 100][node], "track_script {\n x\n }")
    });
    let [laptop, pi] = &site.nodes;
    site.until_in_charge("keepalived", 0);
    site.unnoticed(0, || {
        laptop.fails(&format!("{UNDO} ana@pi"), "nothing to undo");
        laptop.fails(PAIR, "run `latido adopt` instead");
        pi.block("udp dport 694");
        laptop.fails(&format!("{ADOPT} --force"), "would not hear each other");
        pi.does("nft flush ruleset");
        pi.does(&format!("echo novel >>{CONF}"));
        laptop.fails(ADOPT, "problem: `novel` is not understood");
        pi.does(&format!("sed -i /novel/d {CONF}"));
        laptop.does("touch /run/broken");
        laptop.fails(ADOPT, "laptop: problem: track:x fails");
        laptop.does("rm /run/broken");
        for node in [1, 0] {
            let repair = site.break_unit(node, "latido", "false");
            laptop.fails(ADOPT, "reverted: keepalived is in charge");
            site.until_in_charge("keepalived", 0);
            site.nodes[node].does(&repair);
        }
    });
    site.adopt(0);
    site.unnoticed(0, || {
        assert_ne!(pi.run("systemctl enable --now keepalived").code, Some(0));
        pi.until("a warning", || {
            pi.run("latido status --check").text.contains("keepalived starts at boot")
        });
        pi.does("systemctl disable keepalived");
        for (edit, why) in
            [("s/ipaddress/ipadress/", "would have no owner"), ("s/eth0/eth9/", "would not start")]
        {
            pi.does(&format!("sed -i.good {edit} {CONF}"));
            laptop.fails(UNDO, why);
            pi.does(&format!("mv {CONF}.good {CONF}"));
        }
    });
    for node in [0, 1] {
        let repair = site.break_unit(node, "keepalived", "false");
        laptop.fails(UNDO, "reverted: Latido is in charge");
        site.until_in_charge("latido", 0);
        site.nodes[node].does(&repair);
    }
    // Now both keepaliveds take the address.
    site.lan.safety.set(Overlap::Allowed);
    site.nodes.iter().for_each(|node| node.block("ip protocol 112"));
    laptop.fails(UNDO, "IP protocol 112");
    site.until_in_charge("latido", 0);
}

#[test]
fn latido_does_not_start_beside_a_daemon_that_has_its_address() {
    let lan = Lan::new();
    let node = lan.install(Model { cables: None, ..LAPTOP });
    ["keepalived", "heartbeat", "ucarp"].iter().for_each(|name| install_package(&node, name));
    node.write(CONF, &instance(0, 21, 100, ""));
    node.write("/etc/other.conf", &instance(0, 20, 100, ""));
    node.does(&format!(
        "latido migrate --keepalived laptop=/etc/other.conf --keepalived pi=/etc/other.conf \
         --keys /etc/latido/keys >{FILE}"
    ));
    let refused = |after: &str, why: &str| {
        node.does(after);
        node.until(why, || node.run("latido doctor | tr -s ' \\n' ' '").text.contains(why));
        node.fails("sudo latido doctor", "fault");
        node.fails("sudo latido run", why);
        // As under hardening.conf.
        node.fails("sudo setpriv --bounding-set -sys_ptrace latido run", why);
    };
    refused(
        "echo 'DAEMON_ARGS=\"-f /etc/other.conf\"' >/etc/default/keepalived",
        "keepalived starts at boot",
    );
    refused("systemctl disable keepalived; systemctl start keepalived", "keepalived is running");
    node.does("rm /etc/default/keepalived; systemctl restart keepalived");

    // A build with another default path, which has the length of the usual one.
    node.does(
        "set -e; mkdir /opt/keepalived; cd /opt/keepalived; cp /etc/other.conf keepalived.conf
         sed s,/etc/keepalived/,/opt/keepalived/,g /usr/sbin/keepalived >keepalived-2.2
         chmod +x keepalived-2.2; systemctl stop keepalived",
    );
    refused("systemd-run -u own /opt/keepalived/keepalived-2.2 -n", "keepalived is running");
    node.does("systemctl stop own; systemctl start keepalived");

    let ucarp = format!("ucarp -i enp0s25 -s 192.168.0.2 -v 1 -p x --addr={ADDRESS}");
    refused(&format!("systemd-run -u carp {ucarp}"), "ucarp is running");
    node.write(
        "/etc/network/interfaces.d/lan",
        &format!("iface x inet static\n ucarp-vip {ADDRESS}\n"),
    );
    refused("systemctl stop carp", "ucarp starts at boot");

    node.write("/etc/ha.d/ha.cf", "node laptop pi\nbcast enp0s25\ninitdead 600\n");
    node.write("/etc/ha.d/haresources", &format!("pi IPaddr2::{ADDRESS}/24\n"));
    node.does("umask 077; printf 'auth 1\\n1 crc\\n' >/etc/ha.d/authkeys; rm /etc/network/interfaces.d/lan");
    refused("systemctl enable heartbeat", "heartbeat starts at boot");
    refused("systemctl disable heartbeat; systemctl start heartbeat", "heartbeat is running");

    // Neither a script nor an ordinary user's program of that name is keepalived.
    node.write("/opt/script/keepalived", "#!/bin/sh\nsleep 999\n");
    node.does(
        "set -e; chmod +x /opt/script/keepalived; install -D /usr/bin/tail /opt/user/keepalived
         systemd-run -p Type=exec /opt/script/keepalived -f /etc/other.conf
         systemd-run -p Type=exec --uid nobody /opt/user/keepalived -f /etc/other.conf",
    );
    // keepalived is still running, with another address.
    node.does("systemctl kill -s KILL heartbeat; systemctl stop heartbeat; systemctl start latido");
    node.does(&format!("sed -i s/{ADDRESS}/192.168.0.21/ {FILE}"));
    node.fails("sudo latido reload", "keepalived is running");
}
