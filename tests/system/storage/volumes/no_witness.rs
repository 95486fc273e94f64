//! A pair without a witness, with loose cables and restored cards, judged by a client's commits.
use super::scene::*;
use crate::storage::database::{Database, variable};
use crate::storage::pair::{NODES, Pair};
use crate::storage::site::Kit;
use crate::world::uml::quoted;
use latido_sim::random::Random;
use std::process::Child;

const SERVE: &str = "latido volume serve app";

/// A database behind a floating address, and its client.
pub(super) struct Service {
    pub(super) database: Database,
    /// It ends when its standard input is closed.
    _client: Child,
}

impl Service {
    fn start() -> Service {
        Service::with_boot_script("")
    }

    pub(super) fn with_boot_script(script: &str) -> Service {
        let files = [("/server.py", include_str!("server.py"))];
        let kit = Kit { files: &files, script, ..without_witness() };
        let database = before_create(&kit, IN_A_FILE);
        let site = &database.site;
        let resources = format!(
            "resources = [
               {{ volume = '/srv/app', {IN_A_FILE}, interface = 'eth0', kill_timeout = '15s' }},
               {{ run = ['/usr/bin/python3', '-S', '/server.py'] }},
               {{ address = '192.168.0.20/24', interface = 'eth0' }},\n]"
        );
        set_resources(site, &resources);
        site.does(0, CREATE);
        let _client = site.start_client(include_str!("client.py"), "acknowledged");
        Service { database, _client }
    }

    fn set_carrier(&self, node: usize, state: &str) {
        self.database
            .site
            .does(node, &format!("ip link set eth0 {state}; ip link set eth1 {state}"));
    }

    fn until_local(&self, node: usize, phase: &str) {
        self.database.site.until(node, phase, &|status| status["groups"][0]["local"] == phase);
    }

    /// The node has the network, and its peer is gone, but it refuses the group and says why.
    pub(super) fn waits_for_its_peer(&self, node: usize, why: &str) {
        self.database.site.until(node, why, &|status| {
            let (group, problems) = (&status["groups"][0], status["problems"].to_string());
            let is_up = group["local"] == "starting" || group["local"] == "running";
            assert!(!is_up, "it serves a copy that may lack commits");
            let health = group["health"]["ranking"].to_string();
            status["ready"] == true
                && problems.contains(why)
                && problems.contains(SERVE)
                && health.contains("old-data")
                && !health.contains("no-network")
        });
    }

    /// A node's cables are pulled. The other one writes alone, and dies before they are back.
    fn unplug_and_lose_the_peer(&mut self, node: usize) {
        self.set_carrier(node, "down");
        self.database.has_problem(node, "this node was cut off");
        assert_eq!(self.database.writer(), 1 - node);
        self.until_local(node, "stopped");
        self.database.site.cut_power(1 - node);
        self.set_carrier(node, "up");
        self.waits_for_its_peer(node, "this node was cut off");
    }

    /// A node's switch ports pass nothing for a while, so that both nodes run the group.
    fn split(&self, node: usize) {
        let site = &self.database.site;
        site.set_cables(node, false);
        (0..2).for_each(|node| self.until_local(node, "running"));
        assert_eq!(self.database.writer(), 1 - node);
        site.set_cables(node, true);
        self.until_local(node, "stopped");
        until_state(site, node, "split-brain");
        site.logged(1 - node, 0, &format!("/{} wins", NODES[1 - node]));
        assert_eq!(self.database.writer(), 1 - node);
    }

    /// A node gives way in a split brain, and is the first to boot after a blackout.
    fn split_and_reboot(&mut self, node: usize) {
        self.split(node);
        (0..2).for_each(|node| self.database.site.cut_power(node));
        self.database.boot(node);
        self.waits_for_its_peer(node, "gave way in a split brain");
        self.database.boot(1 - node);
        assert_eq!(self.database.writer(), 1 - node);
        self.resolve(1 - node);
    }

    fn resolve(&self, kept: usize) {
        let site = &self.database.site;
        until_state(site, kept, "split-brain");
        site.does(kept, &format!("latido volume resolve app --yes --keep {}", NODES[kept]));
        (0..2).for_each(|node| drop(until_state(site, node, "in-sync")));
    }

    /// Takes an image of a node's card, and waits for commits that it lacks.
    fn take_image(&self, node: usize) {
        self.database.site.take_image(node);
        (0..4).for_each(|_| _ = self.database.writer());
    }

    /// A node's card dies, and it boots from its image. Its peer is off then, or has the group.
    fn restore(&mut self, node: usize, is_blackout: bool) {
        let database = &mut self.database;
        database.site.cut_power(node);
        match is_blackout {
            true => database.site.cut_power(1 - node),
            false => assert_eq!(database.writer(), 1 - node),
        }
        database.site.restore_image(node);
        database.boot(node);
        if is_blackout {
            database.boot(1 - node);
        }
        database.site.logged(node, 0, "had gone back in time");
    }

    /// Moves the group, so that the other copy's commits are checked too.
    fn switch_over(&self) {
        let owner = self.database.healthy();
        self.database.site.does(1 - owner, "latido takeover --group app");
        assert_eq!(self.database.writer(), 1 - owner);
    }
}

#[test]
fn a_node_that_was_unplugged_waits_for_its_peer_or_a_person() {
    let mut service = Service::start();
    let owner = service.database.healthy();
    service.unplug_and_lose_the_peer(owner);
    service.database.boot(1 - owner);
    let standby = 1 - service.database.healthy();
    service.unplug_and_lose_the_peer(standby);
    service.database.site.does(standby, &format!("{SERVE} --yes && mountpoint /srv/app"));
}

#[test]
fn the_copy_that_clients_wrote_to_keeps_the_group_and_the_other_one_stays_unused() {
    let mut service = Service::start();
    let standby = 1 - service.database.healthy();
    service.split_and_reboot(standby);

    let owner = service.database.healthy();
    service.split(owner);
    service.resolve(1 - owner);
    service.switch_over();
}

/// DRBD reports a connection while it compares the copies, which must not end the node's doubt. A
/// slow handler of the split brain makes that moment last, as a busy machine does.
#[test]
fn a_preferred_node_that_gave_way_stays_unused_after_a_blackout() {
    let slow_handler = r#"
printf '#!/bin/sh\n[ "$1" != split-brain ] || sleep 4\nexec /sbin/drbdadm "$@"\n' >/run/handler
chmod +x /run/handler
modprobe drbd usermode_helper=/run/handler"#;
    let mut service = Service::with_boot_script(slow_handler);
    let helper = service.database.site.does(0, "cat /sys/module/drbd/parameters/usermode_helper");
    assert_eq!(helper.trim(), "/run/handler");
    let preferred = service.database.healthy();
    service.split_and_reboot(preferred);
    service.database.healthy();
}

#[test]
fn an_old_image_of_either_node_is_filled_again() {
    let mut service = Service::start();
    for (is_owner, is_blackout) in [(false, false), (true, true)] {
        let owner = service.database.healthy();
        let node = if is_owner { owner } else { 1 - owner };
        service.take_image(node);
        service.restore(node, is_blackout);
        service.switch_over();
    }
}

#[test]
fn an_image_of_a_node_that_wrote_alone_waits_for_a_person() {
    let mut service = Service::start();
    let owner = service.database.healthy();
    service.database.site.cut_power(1 - owner);
    assert_eq!(service.database.writer(), owner);
    service.take_image(owner);
    service.database.boot(1 - owner);
    (0..3).for_each(|_| _ = service.database.healthy());
    service.database.site.cut_power(owner);
    assert_eq!(service.database.writer(), 1 - owner);
    service.database.site.restore_image(owner);
    service.database.boot(owner);
    service.database.has_problem(owner, "one copy has gone back in time");
    assert_eq!(service.database.writer(), 1 - owner);
    service.resolve(1 - owner);
    service.switch_over();
}

#[test]
#[ignore = "needs a released program: ./test --only upgrade"]
fn a_released_volume_works_in_a_mixed_pair_and_then_notices_an_old_image() {
    let released = quoted(&crate::upgrade::released_program());
    let script = format!("[ -e /card/upgraded ] || ln -sf {released} /usr/bin/latido");
    let mut service = Service::with_boot_script(&script);
    for node in [0, 1] {
        service.database.healthy();
        service.database.site.does(node, "touch /card/upgraded; sync");
        service.database.cut_power(node);
    }
    let standby = 1 - service.database.healthy();
    service.take_image(standby);
    service.restore(standby, false);
    service.switch_over();
}

/// `LATIDO_DAY` is the seed, and `LATIDO_DAYS` the number of failures.
#[test]
fn random_days_lose_no_commit() {
    let (mut service, mut random) = (Service::start(), Random::new(variable("LATIDO_DAY", 1)));
    for day in 0..variable("LATIDO_DAYS", 3) {
        let (owner, node, failure) = (service.database.healthy(), random.index(2), random.below(7));
        println!("day {day}: owner {owner}, failure {failure} of node {node}");
        match failure {
            0 => service.database.cut_power(node),
            1 => {
                (0..2).for_each(|node| service.database.site.cut_power(node));
                [node, 1 - node].into_iter().for_each(|node| service.database.boot(node));
            }
            2 => {
                service.set_carrier(node, "down");
                service.database.has_problem(node, "this node was cut off");
                assert_eq!(service.database.writer(), 1 - node);
                service.set_carrier(node, "up");
            }
            3 => {
                service.unplug_and_lose_the_peer(node);
                service.database.boot(1 - node);
            }
            4 => {
                service.split(node);
                service.resolve(1 - node);
            }
            _ => {
                service.take_image(node);
                service.restore(node, failure == 6);
            }
        }
    }
    service.switch_over();
}
