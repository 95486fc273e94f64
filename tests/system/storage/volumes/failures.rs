//! The table of failures in docs/volumes.md, judged by the commits that were acknowledged.
use super::scene::*;
use crate::storage::database::variable;
use crate::storage::pair::{LONG, Pair};
use crate::storage::site::{Kit, Site};
use latido_testing::wait_for;
use std::time::{Duration, Instant};

#[test]
fn random_failures_lose_no_commit() {
    database(&with_witness(), IN_A_FILE).fail_at_random();
}

#[test]
fn every_mode_of_sqlite_keeps_its_commits_and_an_idle_volume_writes_nothing() {
    let mut database = database(&without_witness(), IN_A_FILE);
    let owner = database.healthy();
    let restart = "latido stop --group app && latido start --group app";
    database.site.does(owner, &format!("echo delete full >/srv/app/mode && {restart}"));
    database.cut_power(database.healthy());

    // Without a flush of its own, a commit is safe after about a second instead of thirty.
    let owner = database.healthy();
    database.site.does(owner, &format!("echo wal normal >/srv/app/mode && {restart}"));
    let owner = database.healthy();
    database.site.does(owner, "touch /run/pause; sleep 4");
    database.cut_power(owner);

    let owner = database.healthy();
    database.site.does(owner, "touch /run/pause");
    // The number of sectors written stays the same.
    let written = "$(cat /sys/block/loop*/stat /sys/block/ubda/stat | awk '{ print $7 }')";
    database.site.both(&format!(
        "until was={written}; sleep 20; [ \"$was\" = \"{written}\" ]; do sync; done"
    ));
}

#[test]
fn after_a_split_brain_one_copy_is_kept_and_the_other_is_saved() {
    let database = database(&without_witness(), IN_A_FILE);
    let (site, resolve) = (&database.site, "latido volume resolve app --yes --keep");
    database.healthy();
    refused(site, 0, &format!("{resolve} beta"), "has no split brain");
    site.isolate(true);
    site.both("until touch /srv/app/from-$(hostname); do sleep 1; done; sync");
    site.isolate(false);
    database.has_problem(0, "latido volume resolve app --keep");
    let loser = wait_for(LONG, "one owner", || {
        let is_mounted = [0, 1].map(|node| site.run(node, "sleep 1; mountpoint /srv/app").0 == 0);
        (is_mounted[0] != is_mounted[1]).then_some(usize::from(is_mounted[1]))
    });
    let [kept, lost] = if loser == 0 { ["beta", "alpha"] } else { ["alpha", "beta"] };
    let output = site.does(0, &format!("{resolve} {kept}"));
    let mount = output.rsplit(": ").next().expect("the advice");
    site.does(loser, &format!("{mount} && ls /mnt/srv/app/from-{lost}"));
    site.does(loser, "latido takeover --group app");
    assert_eq!(site.does(loser, "ls /srv/app/from-*"), format!("/srv/app/from-{kept}"));
}

#[test]
fn a_node_that_is_alone_serves_on_an_order_and_fills_a_reinstalled_peer() {
    let mut database = database(&without_witness(), IN_A_FILE);
    database.healthy();
    let config = database.site.does(0, "cat /etc/latido/latido.toml");
    (0..2).for_each(|node| database.site.cut_power(node));
    database.boot(1);
    database.has_problem(1, "cannot take over app");
    refused(&database.site, 1, "latido volume serve app", "Make sure that it is off");
    database.site.does(1, "latido volume serve app --yes");
    assert_eq!(database.writer(), 1);
    until_state(&database.site, 1, "one-copy");

    database.site.erase(0);
    database.site.power_on(0);
    database.site.does(0, &format!("echo '{config}' >/etc/latido/latido.toml; up"));
    database.has_problem(0, "it does not exist on this node");
    // Even if the command runs on the empty node, that is not the source.
    database.site.does(0, CREATE);
    database.cut_power(database.healthy());
}

#[test]
fn an_incomplete_copy_is_never_served_and_a_lost_address_is_waited_for() {
    let mut database = database(&without_witness(), &format!("{IN_A_FILE}, interface = \"eth1\""));
    assert_eq!(database.healthy(), 0);
    let site = &mut database.site;
    site.does(1, "drbdsetup disk-options 100 --c-max-rate=250k; ip address flush dev eth1");
    site.logged(1, 0, "no longer has the address 10.9.1.2");
    site.does(0, "head -c 20M /dev/urandom >/srv/app/big && sync");
    site.does(1, "until drbdadm cstate app | grep StandAlone; do sleep 1; done");
    site.does(1, "ip address add 10.9.1.2/24 dev eth1");
    site.does(1, "until drbdadm cstate app | grep SyncTarget; do sleep 1; done");
    site.cut_power(0);
    site.does(1, "while drbdadm cstate app | grep SyncTarget; do sleep 1; done");
    site.until(1, "no owner", &|status| status["nodes"][0]["state"] == "dead");
    refused(site, 1, "latido volume serve app --yes", "incomplete");
    site.does(1, "! mountpoint /srv/app && drbdsetup disk-options 100 --c-max-rate=1G");
    database.boot(0);
    database.healthy();

    // A network manager removes the address of a direct cable while the peer is off.
    database.site.cut_power(1);
    assert_eq!(database.writer(), 0);
    database.site.cut_power(0);
    database.site.power_on(0);
    database.site.does(0, "ip address flush dev eth1; up");
    assert_eq!(database.writer(), 0);
}

#[test]
fn a_volume_on_devices_grows_and_survives_a_failed_disk() {
    let script = "modprobe dm-mod; export DM_DISABLE_UDEV=1
        dmsetup create disk --table '0 80000 linear /dev/ubdb 0'";
    let table = |table: &str| format!("dmsetup load disk --table '0 {table}'; dmsetup resume disk");
    let database = before_create(&Kit { script, ..with_witness() }, "device = \"/dev/dm-0\"");
    let site = &database.site;
    site.does(1, "mkfs.ext4 -q /dev/dm-0");
    refused(site, 0, CREATE, "beta: /dev/dm-0 is not empty (ext4)");
    site.does(1, "wipefs -a /dev/dm-0");
    site.does(0, CREATE);
    site.both(&table("131072 linear /dev/ubdb 0"));
    site.does(0, "latido volume grow app --yes && fallocate -l 42M /srv/app/big");
    assert_eq!(database.healthy(), 0);

    site.does(0, &table("131072 error"));
    database.has_problem(1, "its disk on alpha has failed");
    site.does(1, "until mountpoint /srv/app; do sleep 1; done");
    assert_eq!(database.writer(), 1);
    site.does(0, &table("131072 linear /dev/ubdc 0"));
    site.does(1, CREATE);
    database.healthy();
    site.does(0, "latido takeover --group app");
    assert_eq!(database.writer(), 0);
}

fn drop_large_packets(site: &Site, node: usize) {
    site.does(node, "modprobe -a iptable_filter xt_length");
    site.does(node, "iptables-legacy -A INPUT -p tcp -m length --length 1000: -j DROP");
}

#[test]
fn a_renamed_owner_outlasts_a_standby_that_stalls_its_writes() {
    let database = database(&with_witness(), IN_A_FILE);
    let (site, owner) = (&database.site, database.healthy());
    site.does(owner, "hostname >/run/name; hostname kitchen");
    drop_large_packets(site, 1 - owner);
    database.has_problem(owner, "too slow to confirm writes");
    assert_eq!(database.writer(), owner);
    site.does(owner, "hostname $(cat /run/name)");
    site.does(1 - owner, "iptables-legacy -F INPUT");
    assert_eq!(database.healthy(), owner);

    site.does(1 - owner, "rm /var/lib/latido-volumes/app.data");
    database.has_problem(1 - owner, "app.data was deleted");
}

/// DRBD reconnects about two seconds after it has dropped the standby.
#[test]
fn an_owner_outlasts_a_stalling_standby_that_reconnects_before_it_is_outdated() {
    let database = database(&without_witness(), IN_A_FILE);
    let (site, owner) = (&database.site, database.healthy());
    let slow = r#"[ "$1" != outdate ] || sleep 6; exec /run/real/drbdsetup "$@""#;
    site.does(1 - owner, "mkdir /run/real && cp $(command -v drbdsetup) /run/real");
    site.does(1 - owner, &format!("printf '#!/bin/sh\\n%s' '{slow}' >/run/slow"));
    site.does(1 - owner, "chmod +x /run/slow && mount --bind /run/slow $(command -v drbdsetup)");
    drop_large_packets(site, 1 - owner);
    database.has_problem(owner, "too slow to confirm writes");
    assert_eq!(database.writer(), owner);
    site.does(1 - owner, "iptables-legacy -F INPUT");
    assert_eq!(database.healthy(), owner);
}

#[test]
fn files_that_were_copied_while_in_use_are_not_attached_after_a_boot() {
    let mut database = database(&without_witness(), IN_A_FILE);
    let standby = 1 - database.healthy();
    let copy = "cd /var/lib/latido-volumes && cp -a app.data new && mv new app.data && sync";
    database.site.does(standby, copy);
    database.has_problem(standby, "lacks the later writes");
    database.site.cut_power(standby);
    database.boot(standby);
    database.has_problem(standby, "lacks the later writes");
    database.site.does(standby, "! test -e /dev/drbd100 && rm /var/lib/latido-volumes/app.data");
    database.site.does(1 - standby, CREATE);
    database.cut_power(database.healthy());
}

/// DRBD disconnects by itself when a paused machine resumes and meets the new owner.
#[test]
fn a_frozen_owner_is_released_although_it_is_already_disconnected() {
    let database = database(&with_witness(), IN_A_FILE);
    let (site, owner) = (&database.site, database.healthy());
    site.set_cables(owner, false);
    site.does(owner, "drbdadm -- --force disconnect app");
    assert_eq!(database.writer(), 1 - owner);
    site.logged(owner, 0, "its disk is attached again");
    site.set_cables(owner, true);
    database.healthy();
    assert!(!site.log(owner).contains("has failed, so it has one copy"));
}

/// The LAN carries both the clients and the replication, and heartbeats continue on the crossover.
fn an_owner_without_the_lan_gives_way(kit: &Kit<'_>, why: &str) {
    let database = before_create(kit, IN_A_FILE);
    let site = &database.site;
    let volume =
        format!("{{ volume = '/srv/app', {IN_A_FILE}, interface = 'eth0', kill_timeout = '15s' }}");
    let address = "{ address = '192.168.0.20/24', interface = 'eth0' }";
    set_resources(site, &format!("resources = [\n{volume},\n{WRITER},\n{address},\n]"));
    site.does(0, CREATE);
    let owner = database.healthy();
    site.does(owner, "ip link set eth0 down");
    site.logged(owner, 0, why);
    assert_eq!(database.writer(), 1 - owner);
    site.does(owner, "ip link set eth0 up");
    database.healthy();
}

#[test]
fn a_volume_moves_when_the_owners_lan_cable_is_pulled() {
    an_owner_without_the_lan_gives_way(&with_witness(), "this node has no network");
}

#[test]
fn a_volume_moves_when_the_owners_lan_cable_is_pulled_without_a_witness() {
    an_owner_without_the_lan_gives_way(&without_witness(), "this node was cut off");
}

#[test]
fn a_forgotten_fsfreeze_does_not_block_a_switchover() {
    let database = database(&without_witness(), IN_A_FILE);
    let (site, owner) = (&database.site, database.healthy());
    site.run(owner, "fsfreeze --freeze /srv/app && latido switchover app");
    site.logged(owner, 0, "was frozen by `fsfreeze`");
    site.does(1 - owner, "until mountpoint /srv/app; do sleep 1; done");
    assert_eq!(database.writer(), 1 - owner);
    assert!(!site.log(owner).contains("blocked"));
}

/// Each node writes to its own loop file and to its peer's, for `LATIDO_SECONDS`.
#[test]
fn two_volumes_with_opposite_owners_do_not_stall_with_little_memory() {
    // The network driver of user-mode Linux stops for good after a failed allocation.
    let script = "echo 16000 >/proc/sys/vm/min_free_kbytes";
    let site = pair(&Kit { script, memory_mib: Some(256), ..without_witness() });
    let volume = |name| format!("resources = [{{ volume = \"/srv/{name}\", size = \"320MiB\" }}]");
    let second = "[[group]]\nname = \"second\"\nprefer = [\"beta\", \"alpha\"]";
    set_resources(&site, &format!("{}\n{second}\n{}", volume("alpha"), volume("beta")));
    site.does(0, CREATE);
    site.both("until mountpoint /srv/$(hostname); do sleep 1; done");
    site.both(
        "spare=$(awk '/^MemAvailable/ { print $2 - 50000 }' /proc/meminfo)
         [ $spare -le 0 ] || fallocate -l ${spare}K /dev/shm/x",
    );
    let end = Instant::now() + Duration::from_secs(variable("LATIDO_SECONDS", 20));
    while Instant::now() < end {
        site.both(
            "write() { dd if=/dev/zero of=$1 bs=1M count=$2 conv=fsync; }
             write /card/busy 60 & write /srv/$(hostname)/big 250 && wait $!",
        );
        println!("{}", site.does(0, "latido volume status; grep MemAvailable /proc/meminfo"));
    }
    site.both("! dmesg | grep -e 'blocked for more' -e 'failed to finish a request'");
    site.both("until [ $(latido volume status | grep -c 'in sync') = 2 ]; do sleep 1; done");
}
