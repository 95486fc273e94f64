//! SQLite on the manual's DRBD resource, with a witness: no acknowledged commit is lost.
use super::database::{Database, MAJORITY, WITNESS};
use super::drbd::join_new_disks;
use super::pair::Pair;
use super::recipe::drbd_conf;
use super::site::{Kit, Site, THIRD};

/// Starting a program takes a second or more on these machines, so the times are long.
const CONFIG: &str = r#"
[[group]]
name = "app"
failback = "manual"
resources = [
  { drbd = "r0", kill_timeout = "10s" },
  { mount = "/srv/app", device = "/dev/drbd0", type = "ext4" },
  { run = ["/usr/bin/python3", "/commits.py"] },
]
"#;
const BOOT: &str = "sed -i '/^initial_dead/s/60s/10s/' /etc/latido/latido.toml
    modprobe drbd; mkdir -p /srv/app /run/lock; drbdadm up r0";
const REFUSED: &str = "refusing to promote r0";

impl Database {
    /// `witness`: the program that runs it.
    fn start(witness: &str) -> Database {
        Database::on_file_system(witness, "ext4")
    }

    fn on_file_system(witness: &str, fs: &str) -> Database {
        let resource =
            drbd_conf().replace("ping-int 2;", "ping-int 2; connect-int 2; ping-timeout 20;");
        let resource =
            resource.replace("on-io-error", "c-plan-ahead 0; resync-rate 50M; on-io-error");
        let files = [("/etc/drbd.conf", &*resource), ("/commits.py", include_str!("commits.py"))];
        let kit = Kit {
            config: &format!("{MAJORITY}{}", CONFIG.replace("ext4", fs)),
            files: &files,
            script: BOOT,
            disk: 24 << 20,
            third: true,
            ..Kit::default()
        };
        let site = Site::new(&kit);
        site.does(THIRD, &format!("{witness} {WITNESS} >/tmp/log 2>&1 &"));
        join_new_disks(&site);
        site.does(0, &format!("drbdadm primary r0 && mkfs.{fs} -q -E nodiscard /dev/drbd0"));
        site.does(
            0,
            "set -e; mount /dev/drbd0 /srv/app
             sqlite3 /srv/app/db 'create table rows(row)'; umount /srv/app; drbdadm secondary r0",
        );
        site.both("up");
        Database { site, disk: "r0" }
    }
}

#[test]
fn an_isolated_owner_loses_no_commit_and_rejoins_without_a_reboot() {
    let mut database = Database::start("latido");
    for _ in 0..2 {
        let owner = database.healthy();
        database.isolate(owner);
    }
    database.healthy();
    for node in [0, 1] {
        assert!(!database.site.log(node).contains("stop failed"));
    }
}

#[test]
fn a_stale_copy_is_served_only_on_an_administrators_word() {
    let mut database = Database::start("latido");
    let owner = database.healthy();
    database.part_and_lose_owner(owner);
    database.boot(owner);
    let owner = database.healthy();
    database.part_and_lose_owner(owner);
    assert_eq!(database.site.run(1 - owner, "latido drbd serve r0").0, 1);
    database.site.does(1 - owner, "latido drbd serve r0 --yes-really && mountpoint /srv/app");
}

#[test]
fn after_a_blackout_a_node_starts_alone_if_the_witness_knows_that_it_is_current() {
    let mut database = Database::start("latido");
    let owner = database.healthy();
    database.blackout(1 - owner);
    let owner = database.healthy();

    // The witness loses power too. The advice must not cause a split brain.
    (0..3).for_each(|machine| database.site.cut_power(machine));
    database.site.power_on(THIRD);
    database.site.does(THIRD, &format!("latido {WITNESS} >/tmp/log 2>&1 &"));
    database.boot(1 - owner);
    database.site.logged(1 - owner, 0, REFUSED);
    database.has_problem(1 - owner, "latido drbd serve r0");
    database.site.does(1 - owner, "latido drbd serve r0 --yes-really");
    database.boot(owner);
    database.healthy();
}

#[test]
fn a_file_system_whose_writes_cannot_be_made_to_fail_is_a_problem() {
    let database = Database::on_file_system("latido", "ext2");
    database.has_problem(database.healthy(), "DRBD resource r0 has ext2");
}

#[test]
fn random_failures_lose_no_commit() {
    Database::start("latido").fail_at_random();
}
