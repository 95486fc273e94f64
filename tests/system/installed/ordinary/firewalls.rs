//! A service's port that is closed on one node, under each kind of firewall.
use super::site::WebSite;
use crate::installed::lan::{FILE, LAPTOP, Lan, Model, PAIR, PI};
use std::time::Instant;

const NFT: &str = "nft 'table inet filter { chain input { type filter hook input priority 0;
    policy drop; iif lo accept; ct state established,related accept; udp dport { 68, 694 } accept;
    tcp dport { 22, 7694 } accept; }; }'";
const UFW: &str = "sed -i '/^IPT_SYSCTL/d; /^IPT_MODULES/d' /etc/default/ufw; ufw logging off
    for port in 22/tcp 694/udp 7694/tcp; do ufw allow $port; done; ufw --force enable";
const FIREWALLD: &str = "nmcli connection modify Lan connection.zone work
    firewall-offline-cmd --zone=work --add-port=694/udp --add-port=7694/tcp
    sed -i 's/^IPv6_rpfilter=.*/IPv6_rpfilter=no/' /etc/firewalld/firewalld.conf
    systemctl start firewalld; firewall-cmd --state";

/// The command in the fix that follows `what`.
fn fix_for<'a>(said: &'a str, what: &str) -> &'a str {
    let fix = said.split_once(what).and_then(|(_, rest)| rest.split_once("fix: "));
    let line = fix.and_then(|(_, fix)| fix.lines().next()).unwrap_or_else(|| panic!("{said}"));
    line.trim_start_matches('`').split(['`', '(']).next().expect("a command")
}

fn closed_port_is_named_and_opened(firewall: &str, tool: &str) {
    let site = WebSite::paired([LAPTOP, PI]);
    let (laptop, pi) = (site.node(0), site.node(1));
    pi.does(firewall);
    let said = site.add_nginx();
    let fix = fix_for(&said, "pi: warning: TCP port 80 is closed");
    assert!(fix.starts_with(tool) && !said.contains("laptop: warning"), "{said}");
    assert!(pi.run("latido doctor").text.contains(fix.trim()));
    assert!(laptop.run("latido doctor").text.contains("TCP port 80 of pi cannot be reached"));

    pi.until("it has seen the port open", || {
        pi.run("cat /var/lib/latido/confirmed-*").code == Some(0)
    });
    // Otherwise the group would return at once.
    pi.does("latido maintenance on");
    let ordered = Instant::now();
    laptop.fails("sudo latido switchover", "web runs on pi");
    site.until_status(1, 2, "The firewall of pi drops TCP port 80");
    site.until_status(0, 2, "does not answer from the network on pi");
    let dark = site.longest_outage(ordered).as_secs();
    for index in 0..2 {
        let counted = site.status(index)["groups"][0]["health"]["since_s"].as_u64();
        assert!(counted >= Some(dark.saturating_sub(2)), "{counted:?} s of {dark} s are counted");
    }
    pi.does(fix);
    site.until_served_by(1);
    pi.until("serving", || site.status(1)["groups"][0]["health"]["state"] == "serving");
    pi.does("latido maintenance off");
    site.until_all_is_well();
    assert!(!site.apply(|file| file + "# a comment\n").contains("is closed"));
}

#[test]
fn a_port_that_nftables_closes_is_named_and_opened() {
    closed_port_is_named_and_opened(NFT, "nft insert rule");
}

#[test]
fn a_port_that_ufw_closes_is_named_and_opened() {
    closed_port_is_named_and_opened(UFW, "ufw allow");
}

#[test]
fn a_port_that_firewalld_closes_is_named_and_opened() {
    closed_port_is_named_and_opened(FIREWALLD, "firewall-cmd");
}

#[test]
fn a_port_that_is_closed_on_purpose_raises_no_alarm() {
    let site = WebSite::new();
    for node in [0, 1].map(|index| site.node(index)) {
        node.does(&NFT.replace("{ 22,", "{ 22, 80,"));
        node.write("/etc/nginx/conf.d/internal.conf", "server { listen 8080; }");
    }
    site.node(0).does("systemctl reload nginx");
    let internal = "check = [{ tcp = \"192.168.0.20:8080\", every = \"1s\", timeout = \"1s\" }, {";
    site.apply(|file| file.replace("check = {", internal).replace("\"1s\" } }", "\"1s\" }] }"));
    site.until_status(0, 0, "cannot be confirmed from outside");
    // The owner reads its firewall every ten seconds.
    let serving = || site.status(0)["groups"][0]["health"]["since_s"].as_u64();
    let since = serving().expect("a time");
    site.node(0).until("it goes on serving", || serving() > Some(since + 15));
    site.until_served_by(0);
    assert!(!site.node(0).does("latido events --all").contains("drops"));
}

#[test]
fn a_fallback_to_unicast_and_its_leases_are_reported() {
    let lan = Lan::new();
    let [laptop, pi] = [LAPTOP, PI].map(|model| lan.install(Model { cables: None, ..model }));
    pi.does(&NFT.replace("68, 694", "68"));
    let said = laptop.succeeds(&format!("{PAIR} --dry-run"));
    assert!(said.contains("warning: broadcasts do not arrive"), "{said}");
    assert!(said.contains("pi: warning: 192.168.0.3 is a DHCP lease"), "{said}");
    assert!(!said.contains("192.168.0.2 is a DHCP lease"), "{said}");
    pi.does(fix_for(&said.replace("fix on pi: ", "fix: "), "broadcasts do not arrive"));
    laptop.succeeds(PAIR);
    laptop.does(&format!("grep -q broadcast {FILE}"));
}
