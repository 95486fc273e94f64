//! An SQLite database on a replicated disk, whose writer records each acknowledged commit.
use super::pair::{LONG, NODES, Pair};
use super::site::Site;
use latido_sim::random::Random;
use latido_testing::wait_for;
use std::collections::BTreeSet;
use std::time::Duration;

pub(super) const MAJORITY: &str = r#"
[quorum]
rule = "majority"
[resources]
monitor = "1m"
[[witness]]
name = "third"
"#;
pub(super) const WITNESS: &str = "witness --name third --cluster test=/etc/latido/keys --udp eth0";

pub(super) fn variable(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |it| it.parse().expect(name))
}

pub(super) struct Database {
    pub(super) site: Site,
    /// The name of the DRBD resource.
    pub(super) disk: &'static str,
}

impl Database {
    pub(super) fn boot(&mut self, node: usize) {
        self.site.power_on(node);
        self.site.does(node, "up");
    }

    pub(super) fn acknowledged(&self) -> [String; 2] {
        [0, 1].map(|node| self.site.read(node, "acknowledged"))
    }

    /// Waits until a node commits, and returns it. It must have every acknowledged row.
    pub(super) fn writer(&self) -> usize {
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
    pub(super) fn healthy(&self) -> usize {
        for node in [0, 1] {
            self.site.until(node, "in sync", &|status| {
                assert!(!status["problems"].to_string().contains("split brain on r0"));
                assert_ne!(status["groups"][0]["health"]["volumes"][0]["state"], "split-brain");
                let hears_all = status["nodes"][1 - node]["state"] == "alive";
                hears_all
                    && status["groups"][0]["local"] != "blocked"
                    && self.site.run(node, &format!("drbdadm dstate {}", self.disk)).1
                        == "UpToDate/UpToDate"
            });
        }
        self.writer()
    }

    pub(super) fn has_problem(&self, node: usize, words: &str) {
        self.site.until(node, words, &|status| status["problems"].to_string().contains(words));
    }

    pub(super) fn cut_power(&mut self, node: usize) {
        self.site.cut_power(node);
        assert_eq!(self.writer(), 1 - node);
        self.boot(node);
    }

    pub(super) fn isolate(&mut self, node: usize) {
        self.site.set_cables(node, false);
        assert_eq!(self.writer(), 1 - node);
        self.site.set_cables(node, true);
    }

    /// The nodes lose each other but not the witness, and later the owner dies.
    pub(super) fn part_and_lose_owner(&mut self, owner: usize) {
        let from = self.site.log(1 - owner).len();
        self.site.isolate(true);
        assert_eq!(self.writer(), owner);
        self.has_problem(1 - owner, &format!("cannot take over {}", self.disk));
        self.site.cut_power(owner);
        self.site.logged(1 - owner, from, &format!("refusing to promote {}", self.disk));
        self.site.isolate(false);
    }

    /// Both nodes lose power, and one returns long before the other.
    pub(super) fn blackout(&mut self, first: usize) {
        (0..2).for_each(|node| self.site.cut_power(node));
        self.boot(first);
        assert_eq!(self.writer(), first);
        self.boot(1 - first);
    }

    /// `LATIDO_DAY` is the seed, and `LATIDO_DAYS` the number of failures.
    pub(super) fn fail_at_random(&mut self) {
        let mut random = Random::new(variable("LATIDO_DAY", 1));
        for round in 0..variable("LATIDO_DAYS", 3) {
            let (owner, node, failure) = (self.healthy(), random.index(2), random.below(6));
            println!("round {round}: owner {owner}, failure {failure} of node {node}");
            match failure {
                0 | 1 => self.cut_power(node),
                2 | 3 => self.isolate(node),
                4 => self.blackout(node),
                _ => {
                    self.part_and_lose_owner(owner);
                    self.boot(owner);
                }
            }
        }
        self.healthy();
    }
}
