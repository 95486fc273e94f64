//! Nodes that join, leave, and get another host name.
use super::site::WebSite;
use crate::installed::lan::{ADDRESS, FILE, Model, NAS, PI};
use crate::installed::machine::Machine;
use std::time::{Duration, Instant};

const DNS: &str = "[[group]]\nname = \"dns\"\nprefer = [\"pi\", \"laptop\"]\n\
                   resources = [{ address = \"192.168.0.21/24\" }]\n";
/// At the address of `nas`, with a name that comes after the others.
const VAULT: Model = Model { name: "vault", ..NAS };

fn third_machine(site: &WebSite, model: Model) -> Machine {
    let nas = site.lan.install(model);
    nas.does("hostname >/var/www/html/index.html");
    nas
}

fn term(site: &WebSite) -> serde_json::Value {
    [0, 1].map(|group| site.status(0)["groups"][group]["term"].clone()).into()
}

#[test]
fn a_pair_with_cables_gets_a_third_node_without_an_outage_and_loses_it_again() {
    let mut site = WebSite::new();
    site.add_files();
    // Each node owns a group, so the first one to reload depends on the new node's vote.
    site.apply(|file| file.replace("[[sync]]\n", "[[sync]]\ngroup = \"web\"\n") + DNS);
    site.node(1).until("dns on pi", || site.node(1).has("192.168.0.21"));
    let (laptop, nas) = (site.node(0), third_machine(&site, VAULT));
    laptop.does("echo '# ours' >/etc/nginx/conf.d/shop.conf");
    laptop.succeeds("latido apply --yes");
    nas.does("mkdir /srv/files");
    let (pair, before, since) = (laptop.config(), term(&site), Instant::now());
    laptop.fails("latido pair ana@nas --yes", "`latido node add ana@nas`");
    let plan = laptop.succeeds("latido node add ana@nas --dry-run");
    assert!(plan.contains("keep running") && laptop.config() == pair, "{plan}");
    nas.does("test ! -e /usr/bin/latido -a ! -e /etc/latido");

    println!("{}", laptop.succeeds("latido node add ana@nas --yes"));
    site.until_all_is_well();
    nas.until_all_is_well();
    assert_eq!((site.dark_between(since, Instant::now()), term(&site)), (Duration::ZERO, before));
    assert_eq!(nas.config(), laptop.config());
    nas.does("grep ours /etc/nginx/conf.d/shop.conf && grep first /srv/files/first");
    assert!(!nas.does("latido status").contains("serial"));
    assert!(laptop.succeeds("latido node add ana@nas").contains("nothing to do"));

    // The owner can only be replaced with the new node's vote.
    let disk = site.lan.cut_power(site.models[0], site.nodes[0].take().expect("it is on"));
    site.until_served_by(1);
    site.node(1).fails("latido node remove vault --yes", "laptop is not heard");
    site.nodes[0] = Some(site.lan.power_on(site.models[0], disk));
    site.until_served_by(0);
    site.until_all_is_well();

    let (laptop, since) = (site.node(0), Instant::now());
    nas.does("latido takeover web");
    nas.fails("latido node remove vault", "cannot remove itself");
    let said = laptop.succeeds("latido node remove vault --yes");
    assert!(said.contains("without service") && said.contains("`assume-dead`"), "{said}");
    site.until_served_by(0);
    site.until_all_is_well();
    println!("{said}\ndark for {:?}", site.longest_outage(since));
    assert!(!laptop.config().contains("vault") && site.node(1).config() == laptop.config());
    nas.does("! systemctl is-active latido && ! systemctl is-enabled latido");
    laptop.fails("latido node remove pi", "needs two nodes");
}

#[test]
fn apply_adds_a_node_that_the_file_names_and_a_dead_one_is_removed() {
    let site = WebSite::new();
    let (laptop, pi, nas) = (site.node(0), site.node(1), third_machine(&site, NAS));
    site.apply(|file| file + DNS);
    pi.until("dns on pi", || pi.has("192.168.0.21"));
    let pair = laptop.config();
    laptop.does(&format!(
        r#"sed -i -E '/^nodes /s/"pi"/"pi", "nas"/; s/^rule = .*/rule = "majority"/
        /interface/s/pi = "eth0"/&, nas = "eno1"/
        /^(serial|ethernet) /a nodes = ["laptop", "pi"]' {FILE}"#
    ));
    nas.block("udp dport 694");
    let stops = |node: &Machine| node.does("journalctl -u latido | grep -c 'stopping here' || :");
    let before = [laptop, pi].map(stops);
    laptop.fails("latido apply --yes", "694");
    assert!(laptop.config() == pair && pi.config() == pair);
    nas.does("test ! -e /etc/latido; nft flush ruleset");
    site.until_all_is_well();
    assert_eq!([laptop, pi].map(stops), before);

    let since = Instant::now();
    let said = laptop.succeeds(&format!("latido apply --yes --file {FILE}.edited"));
    assert!(said.contains("without service"), "{said}");
    nas.until_all_is_well();
    println!("{said}\ndark for {:?}", site.longest_outage(since));

    let disk = site.lan.cut_power(NAS, nas);
    site.until_status(0, 1, "nas is dead");
    assert!(laptop.succeeds("latido node remove nas --yes").contains("not reached"));
    site.until_served_by(0);
    site.until_all_is_well();

    // It returns with the number that pi has now.
    let nas = site.lan.power_on(NAS, disk);
    site.until_status(0, 1, "a node that was removed");
    laptop.does("latido switchover web");
    site.until_served_by(1);
    assert!(!laptop.has(ADDRESS) && !nas.has(ADDRESS));
    let status = laptop.does("latido status") + &pi.does("latido status");
    assert!(!status.contains("two machines") && !status.contains("lists differ"), "{status}");
}

#[test]
fn a_new_node_changes_neither_a_switchover_nor_the_next_owner() {
    let site = WebSite::new();
    let (laptop, pi, _nas) = (site.node(0), site.node(1), third_machine(&site, NAS));
    laptop.does("latido switchover");
    site.until_served_by(1);
    let since = Instant::now();
    laptop.succeeds("latido node add ana@nas --yes");
    site.until_served_by(1);
    assert_eq!(site.servers_since(since), ["pi"]);
    laptop.does("latido failback");
    site.until_served_by(0);
    laptop.until("pi is next", || laptop.does("latido status").contains("If laptop fails, pi "));

    // One node gets another list by hand.
    pi.does(&format!("cp {FILE}.previous {FILE}; systemctl restart latido"));
    site.until_status(1, 1, "lists differ");
    pi.fails("latido node add ana@nas --yes", "different lists of nodes");
    pi.fails("latido apply --yes", "different lists of nodes");
}

#[test]
fn after_a_power_cut_in_node_add_both_nodes_have_the_old_list() {
    let mut site = WebSite::new();
    let (laptop, nas, pair) = (site.node(0), third_machine(&site, NAS), site.node(0).config());
    laptop.does("systemd-run -q runuser -u ana -- latido node add ana@nas --yes");
    laptop.until("the new list is written", || laptop.config().contains("nas"));
    let disk = site.lan.cut_power(site.models[0], site.nodes[0].take().expect("it is on"));
    let pi = site.node(1);
    let is_removed = || nas.run("test ! -e /usr/bin/latido").code == Some(0);
    nas.until_after(Duration::from_secs(20), "nas has rolled back", is_removed);
    pi.until("pi has rolled back", || pi.config() == pair);
    pi.until_after(Duration::from_secs(30), "pi serves", || pi.has(ADDRESS));
    site.until_served_by(1);
    site.nodes[0] = Some(site.lan.power_on(site.models[0], disk));
    site.until_served_by(0);
    // For a minute, pi reports the last frames of nas.
    let (laptop, pi) = (site.node(0), site.node(1));
    let is_well = || pi.run("latido status --check").code == Some(0);
    pi.until_after(Duration::from_secs(60), "well", is_well);
    site.until_all_is_well();
    assert_eq!(laptop.config(), pair);
    laptop.does("journalctl -u latido | grep 'latido apply --file .*interrupted'");
    laptop.succeeds(&format!("latido apply --yes --file {FILE}.interrupted"));
    nas.until_all_is_well();
}

#[test]
fn a_node_keeps_its_name_but_a_copy_of_it_does_not() {
    let mut site = WebSite::new();
    let rename = "hostname attic; echo attic >/etc/hostname; echo '127.0.1.1 attic' >>/etc/hosts";
    site.node(1).does(rename);
    site.apply(|file| file.replace("\"500ms\"", "\"400ms\""));
    let disk = site.lan.cut_power(PI, site.nodes[1].take().expect("it is on"));
    site.nodes[1] = Some(site.lan.power_on(PI, disk));
    let pi = site.node(1);
    pi.does(&format!(
        "{rename}; systemctl restart latido; latido check; latido doctor | grep attic"
    ));
    site.until_all_is_well();
    pi.does("latido takeover web");
    site.until_served_by(1);

    pi.does("systemctl stop latido; sed -i 's/\"machine\":\"/&0/' /var/lib/latido/node-name");
    assert!(pi.run("timeout 30 latido run").text.contains("which is not a node"));
}
