//! A volume's network: the direct cable, and addresses that change.
use super::scene::*;
use crate::storage::pair::Pair;
use crate::storage::site::Kit;

/// Makes the second link what `latido pair` sets up: a direct cable without addresses.
const CABLE: &str = r#"modprobe ipv6; ip address flush dev eth1 scope global
    sed -i 's/^ethernet = "eth1"$/&\ndirect = true/' /etc/latido/latido.toml"#;
const ADDRESSES: &str = "grep address /etc/drbd.d/latido-app.res";

#[test]
fn commits_and_apply_reach_a_standby_without_its_lan_over_the_cable() {
    let database = database(&Kit { script: CABLE, ..without_witness() }, IN_A_FILE);
    let site = &database.site;
    assert_eq!(site.does(0, ADDRESSES).matches("ipv6 [fd").count(), 2);
    assert_eq!(database.healthy(), 0);
    site.set_lan(1, false);
    site.until(0, "without the LAN", &|it| it["nodes"][1]["links"][0]["state"] == "down");
    site.does(0, "echo '# over the cable' >>/etc/latido/latido.toml && latido apply");
    site.does(1, "grep 'over the cable' /etc/latido/latido.toml");
    assert_eq!(database.healthy(), 0);
    // Only the standby's copy can have the commits that were acknowledged meanwhile.
    let mut database = database;
    database.site.cut_power(0);
    database.site.set_lan(1, true);
    assert_eq!(database.writer(), 1);
}

#[test]
fn a_volume_follows_new_addresses_of_one_node_and_of_both() {
    let database = database(&without_witness(), IN_A_FILE);
    let site = &database.site;
    assert_eq!(database.healthy(), 0);
    site.both(
        "until grep -q followed_interface /var/lib/latido-volumes/app.json; do sleep 1; done",
    );
    let renew = |node: usize, old: u8, new: u8| {
        let change = format!(
            "address delete 192.168.0.{old}/24 dev eth0\n\
             address add 192.168.0.{new}/24 broadcast + dev eth0"
        );
        site.does(node, &format!("echo '{change}' | ip -batch -"));
    };
    let uses = |hosts: [u8; 2]| {
        for host in hosts {
            site.both(&format!("until {ADDRESSES} | grep -qF 192.168.0.{host}:; do sleep 1; done"));
        }
        assert_eq!(database.healthy(), 0);
    };
    renew(1, 2, 52);
    uses([1, 52]);
    renew(0, 1, 61);
    renew(1, 52, 62);
    uses([61, 62]);
}
