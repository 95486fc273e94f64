//! SQLite on the manual's DRBD resource, with a witness: no acknowledged commit is lost.
use super::drbd::join_new_disks;
use super::pair::{LONG, NODES, Pair};
use super::recipe::drbd_conf;
use super::site::{Kit, Site, THIRD};
use latido_sim::random::Random;
use latido_testing::wait_for;
use std::collections::BTreeSet;
use std::time::Duration;

/// Starting a program takes a second or more on these machines, so the times are long.
const CONFIG: &str = r#"
[quorum]
rule = "majority"
[resources]
monitor = "1m"
[[witness]]
name = "third"
[[group]]
name = "app"
failback = "manual"
resources = [
  { drbd = "r0", kill_timeout = "10s" },
  { mount = "/srv/app", device = "/dev/drbd0", type = "ext4" },
  { run = ["/usr/bin/python3", "/commits.py"] },
]
"#;
const WITNESS: &str = "witness --name third --cluster test=/etc/latido/keys --udp eth0";
const BOOT: &str = "sed -i '/^initial_dead/s/60s/10s/' /etc/latido/latido.toml
    modprobe drbd; mkdir -p /srv/app /run/lock; drbdadm up r0";
const REFUSED: &str = "refusing to promote r0";

struct Database {
    site: Site,
}

impl Database {
    /// `witness`: the program that runs it.
    fn start(witness: &str) -> Database {
        let resource =
            drbd_conf().replace("ping-int 2;", "ping-int 2; connect-int 2; ping-timeout 20;");
        let resource =
            resource.replace("on-io-error", "c-plan-ahead 0; resync-rate 50M; on-io-error");
        let files = [("/etc/drbd.conf", &*resource), ("/commits.py", include_str!("commits.py"))];
        let kit = Kit {
            config: CONFIG,
            files: &files,
            script: BOOT,
            disk: 24 << 20,
            third: true,
            ..Kit::default()
        };
        let site = Site::new(&kit);
        site.does(THIRD, &format!("{witness} {WITNESS} >/tmp/log 2>&1 &"));
        join_new_disks(&site);
        site.does(
            0,
            "set -e; drbdadm primary r0; mkfs.ext4 -q -E nodiscard /dev/drbd0; mount /dev/drbd0 /srv/app
             sqlite3 /srv/app/db 'create table rows(row)'; umount /srv/app; drbdadm secondary r0",
        );
        site.both("up");
        Database { site }
    }

    fn boot(&mut self, node: usize) {
        self.site.power_on(node);
        self.site.does(node, "up");
    }

    fn acknowledged(&self) -> [String; 2] {
        [0, 1].map(|node| self.site.read(node, "acknowledged"))
    }

    /// Waits until a node commits, and returns it. It must have every acknowledged row.
    fn writer(&self) -> usize {
        let before = self.acknowledged();
        let (owner, rows) = wait_for(LONG, "new commits", || {
            std::thread::sleep(Duration::from_millis(100));
            let now = self.acknowledged();
            (0..2).find(|node| now[*node].len() > before[*node].len() + 100).zip(Some(now.concat()))
        });
        let query = "sqlite3 -cmd '.timeout 60000' /srv/app/db 'pragma integrity_check' 'select * from rows'";
        let found = self.site.does(owner, query);
        let found: BTreeSet<&str> = found.lines().collect();
        let lost = rows.lines().filter(|row| !found.contains(row)).count();
        assert!(found.contains("ok") && lost == 0, "{} lacks {lost} commits", NODES[owner]);
        owner
    }

    /// Waits until both copies are in sync and nothing has failed. Returns the owner.
    fn healthy(&self) -> usize {
        for node in [0, 1] {
            self.site.until(node, "in sync", &|status| {
                assert!(!status["problems"].to_string().contains("split brain on r0"));
                let hears_all = status["nodes"][1 - node]["state"] == "alive";
                hears_all
                    && status["groups"][0]["local"] != "blocked"
                    && self.site.run(node, "drbdadm dstate r0").1 == "UpToDate/UpToDate"
            });
        }
        self.writer()
    }

    fn has_problem(&self, node: usize, words: &str) {
        self.site.until(node, words, &|status| status["problems"].to_string().contains(words));
    }

    fn cut_power(&mut self, node: usize) {
        self.site.cut_power(node);
        assert_eq!(self.writer(), 1 - node);
        self.boot(node);
    }

    fn isolate(&mut self, node: usize) {
        self.site.set_cables(node, false);
        assert_eq!(self.writer(), 1 - node);
        self.site.set_cables(node, true);
    }

    /// The nodes lose each other but not the witness, and later the owner dies.
    fn part_and_lose_owner(&mut self, owner: usize) {
        let from = self.site.log(1 - owner).len();
        self.site.isolate(true);
        assert_eq!(self.writer(), owner);
        self.has_problem(1 - owner, "cannot take over r0");
        self.site.cut_power(owner);
        self.site.logged(1 - owner, from, REFUSED);
        self.site.isolate(false);
    }

    /// Both nodes lose power, and one returns long before the other.
    fn blackout(&mut self, first: usize) {
        (0..2).for_each(|node| self.site.cut_power(node));
        self.boot(first);
        assert_eq!(self.writer(), first);
        self.boot(1 - first);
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

/// `LATIDO_DAY` is the seed, and `LATIDO_DAYS` the number of failures.
#[test]
fn random_failures_lose_no_commit() {
    let variable =
        |name, default| std::env::var(name).map_or(default, |it| it.parse().expect(name));
    let mut random = Random::new(variable("LATIDO_DAY", 1));
    let mut database = Database::start("latido");
    for round in 0..variable("LATIDO_DAYS", 3) {
        let (owner, node, failure) = (database.healthy(), random.index(2), random.below(6));
        println!("round {round}: owner {owner}, failure {failure} of node {node}");
        match failure {
            0 | 1 => database.cut_power(node),
            2 | 3 => database.isolate(node),
            4 => database.blackout(node),
            _ => {
                database.part_and_lose_owner(owner);
                database.boot(owner);
            }
        }
    }
    database.healthy();
}

#[test]
#[ignore = "needs an earlier release in LATIDO_PREVIOUS: ./test --only upgrade"]
fn a_witness_of_an_earlier_release_is_named_and_takeovers_still_work() {
    let program = std::env::var("LATIDO_PREVIOUS").expect("LATIDO_PREVIOUS");
    let mut database = Database::start(&crate::world::uml::quoted(&program));
    let owner = database.healthy();
    database.has_problem(owner, "third runs a release that does not record");
    database.site.cut_power(owner);
    assert_eq!(database.writer(), 1 - owner);
}
