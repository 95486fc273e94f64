//! Random scenarios ("days") for a real pair: FTP uploads and deletions between power cuts,
//! reboots, wiped nodes, full disks, splits, switchovers and blocked ports. `ledger.rs` checks the
//! files, and `services.rs` adds failing services and checks what the nodes report.
//!
//! A seed determines the faults, but not their timing. `LATIDO_DAY=…` sets the first seed,
//! `LATIDO_DAYS=…` the number of days, and `LATIDO_DAYS_AT_ONCE=…` how many run in parallel.
mod ledger;
mod services;

use super::scene::{Files, other};
use crate::health::observer::{Observer, now};
use crate::health::site::Site;
use crate::world::{NODES, group_of};
use latido_sim::random::Random;
use ledger::{Disk, Ledger, Side};
use std::fs;
use std::sync::atomic::{AtomicU64, Ordering};

/// The number of faults between two checks.
const FAULTS: usize = 5;
/// The number of service failures per day.
const MISHAPS: usize = 3;
/// A file that no client changes. A node that lacks it has not received the files.
const ANCHOR: &str = "anchor";
/// The reasons for which a node that is alone may wait.
const INCOMPLETE: &str = "does not have all its files";
const UNPROVEN: &str = "may have newer files";

#[test]
fn random_days_lose_no_write_and_say_what_the_client_sees() {
    play_days(Day::play);
}

/// Plays the days that the environment asks for.
pub(super) fn play_days(day: fn(u64)) {
    let number =
        |name, usual| std::env::var(name).map_or(usual, |it| it.parse().expect("a number"));
    let first = number("LATIDO_DAY", 1);
    let (next, end) = (AtomicU64::new(first), first + number("LATIDO_DAYS", 3));
    let play = || {
        let seeds = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        let fails = |seed: &u64| {
            let (seed, thread) = (*seed, std::thread::Builder::new().name(format!("day {seed}")));
            thread.spawn(move || day(seed)).expect("a thread").join().is_err()
        };
        seeds.take_while(|seed| *seed < end).filter(fails).collect::<Vec<_>>()
    };
    let failed: Vec<u64> = std::thread::scope(|scope| {
        let all: Vec<_> =
            (0..number("LATIDO_DAYS_AT_ONCE", 3)).map(|_| scope.spawn(play)).collect();
        all.into_iter().flat_map(|one| one.join().expect("no panic")).collect()
    });
    assert!(failed.is_empty(), "replay with LATIDO_DAYS=1 and LATIDO_DAY= one of {failed:?}");
}

/// The state of one random scenario.
struct Day {
    files: Files,
    site: Site,
    observer: Observer,
    /// The number of notifications already checked.
    judged: usize,
    /// The wiped node, and the notification count when it lost its record of what it had sent.
    forgotten: Option<(&'static str, usize)>,
    /// The start and end time of each split, during which the client may reach either node.
    splits: Vec<(f64, f64)>,
    random: Random,
    ledger: Ledger,
    /// The event log, printed if the test fails.
    story: Vec<String>,
    written: usize,
    /// The nodes have lost contact at some point since the last check.
    apart: bool,
    split: bool,
    /// There has been no fault since the last check.
    is_settled: bool,
    /// The nodes with a blocked port, a full disk and a wiped disk, respectively.
    blocked: Option<&'static str>,
    full: Option<&'static str>,
    wiped: Option<&'static str>,
}

impl Drop for Day {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{:?}: {}", std::thread::current().name(), self.story.join("\n"));
            self.site.alerts().iter().for_each(|alert| eprintln!("notified: {}", alert.title));
        }
    }
}

impl Day {
    fn play(seed: u64) {
        let mut random = Random::new(seed);
        let (files, site) = Files::on_small_disks(["auto", "manual"][random.index(2)]);
        let mut day = Day {
            observer: Observer::start(&files.scene),
            files,
            site,
            judged: 0,
            forgotten: None,
            splits: Vec::new(),
            random,
            ledger: Ledger::default(),
            story: Vec::new(),
            written: 0,
            apart: false,
            split: false,
            is_settled: false,
            blocked: None,
            full: None,
            wiped: None,
        };
        let mut conflicts = 0;
        // Some days have a second round, which starts from the resolved conflicts of the first.
        for round in 0..1 + u64::from(seed % 4 == 1) {
            // Resolving in favour of a reinstalled node removes the anchor.
            day.files.write(day.files.calm(), &format!("incoming/{ANCHOR}"), "anchor");
            day.files.calm();
            day.ledger = Ledger::of(&day.disk("pi"));
            for _ in (0..MISHAPS).filter(|_| round == 0) {
                day.work();
                day.mishap();
            }
            day.files.calm();
            day.is_settled = true;
            for _ in 0..FAULTS {
                day.work();
                day.fault();
            }
            day.work();
            conflicts += day.check();
        }
        day.judge_last_alert();
        day.observer.judge_views(&day.splits);
        let (writes, outages) = (day.written, day.observer.outages(0.0).len());
        println!("day {seed}: {writes} writes, {conflicts} conflict copies, {outages} outages");
    }

    fn log(&mut self, what: String) {
        self.story.push(format!("{:.1?} {what}", self.files.scene.begun.elapsed()));
    }

    fn is_on(&self, node: &str) -> bool {
        self.files.scene.lab.node(node).is_on()
    }

    fn serves(&self, node: &str) -> bool {
        let status = self.files.scene.status(node);
        group_of(&status, "ftp").is_some_and(|group| group["local"] == "running")
    }

    fn disk(&self, node: &str) -> Disk {
        let entries = fs::read_dir(self.files.disk(node, "incoming")).into_iter().flatten();
        let read = |entry: fs::DirEntry| {
            Some((entry.file_name().into_string().ok()?, fs::read_to_string(entry.path()).ok()?))
        };
        entries.flatten().filter_map(read).collect()
    }

    /// Clients upload, overwrite and delete some files.
    fn work(&mut self) {
        for _ in 0..self.random.below(5) {
            let name = format!("file-{}", self.random.below(12));
            let text = (self.random.below(4) > 0).then(|| format!("text {}", self.written));
            let side = NODES[self.random.index(2)];
            // An upload to a full disk would leave the file empty.
            if self.full.is_some_and(|node| self.serves(node)) {
                continue;
            }
            self.written += 1;
            let before = NODES.map(|node| self.disk(node));
            let done = match self.split {
                true => self.write_on(side, &name, text.as_deref()),
                false => self.files.ftp(&name, text.as_deref()),
            };
            self.log(format!("{name} = {text:?}: {done:?}"));
            match done {
                Ok(node) => self.acknowledge(node, (&name, text.as_deref()), &before),
                Err(true) => self.ledger.forget(&name),
                Err(false) => {}
            }
        }
    }

    /// Writes or deletes a file on `node`, as a client on that side of a split would. The error
    /// indicates whether the file may have changed.
    fn write_on(
        &self,
        node: &'static str,
        name: &str,
        text: Option<&str>,
    ) -> Result<&'static str, bool> {
        let name = format!("incoming/{name}");
        match text {
            _ if !self.serves(node) => return Err(false),
            Some(text) => self.files.write(node, &name, text),
            None => fs::remove_file(self.files.disk(node, &name)).map_err(|_| false)?,
        }
        Ok(node)
    }

    fn acknowledge(&mut self, node: &str, write: (&str, Option<&str>), before: &[Disk; 2]) {
        let (before, after) = (&before[usize::from(node == NODES[1])], self.disk(node));
        let side = match (after.contains_key(ANCHOR), self.apart) {
            (false, true) => Side::Reinstalled,
            (true, true) => Side::Apart,
            (_, false) => Side::Together,
        };
        let verdict = self.ledger.acknowledge(write, [before, &after], side);
        verdict.unwrap_or_else(|why| panic!("{why}"));
    }

    fn fault(&mut self) {
        let node = NODES[self.random.index(2)];
        let kind = [
            "power", "power", "blackout", "reboot", "wipe", "full", "move", "move", "block",
            "split",
        ];
        let kind = kind[self.random.index(kind.len())];
        self.log(format!("-- {kind}, {node}"));
        let both = NODES.iter().all(|node| self.is_on(node));
        match kind {
            "power" if both => self.cut(node),
            "power" => self.boot_all(),
            "blackout" => {
                self.is_settled = false;
                NODES.iter().for_each(|node| _ = self.files.scene.lab.node(node).freeze());
                NODES.iter().for_each(|node| self.cut(node));
                match self.random.below(3) {
                    0 => self.files.boot(node),
                    _ => self.boot_all(),
                }
            }
            "reboot" if self.is_on(node) => self.reboot(node),
            "wipe" if self.wiped.is_none() && self.full != Some(node) => self.wipe(node),
            "full" => self.fill(self.full.is_none().then_some(node)),
            "move" if self.is_on(node) => {
                let order = ["takeover", "failback"][self.random.index(2)];
                let said = self.files.scene.latido(node, &[order, "--wait", "8"]);
                self.log(format!("{order}: {said:?}"));
            }
            "block" => self.block((self.blocked.is_none() && self.is_on(node)).then_some(node)),
            "split" if both => self.part(!self.split),
            _ => {}
        }
        self.take_over();
    }

    /// Waits until each node without a peer either serves, or reports that its files prevent that.
    fn take_over(&mut self) {
        // A settled pair survives the loss of one node.
        let is_first = std::mem::take(&mut self.is_settled);
        let alone = |node: &&str| self.is_on(node) && (self.split || !self.is_on(other(node)));
        for node in NODES.into_iter().filter(alone).collect::<Vec<_>>() {
            self.apart = true;
            let why_not = self.files.scene.wait_status(node, "it serves or says why not", |it| {
                let problems = it["problems"].to_string();
                let why = [INCOMPLETE, UNPROVEN].into_iter().find(|why| problems.contains(why));
                let serves = group_of(it, "ftp")?["local"] == "running";
                (serves || why.is_some()).then_some(why.filter(|_| !serves))
            });
            let (serves, disk) = (why_not.is_none(), self.disk(node));
            assert!(why_not != Some(INCOMPLETE) || self.wiped == Some(node), "{node} has files");
            assert!(why_not != Some(UNPROVEN) || !is_first, "{node} has seen its peer go");
            if serves && !self.is_on(other(node)) && disk.contains_key(ANCHOR) {
                self.ledger.taken_over(&disk);
            }
        }
    }

    fn cut(&mut self, node: &'static str) {
        if self.is_on(node) {
            self.files.scene.lab.node(node).freeze();
            // The lab resets a partition when a node is switched on.
            if std::mem::take(&mut self.split) {
                self.files.part(false);
                self.splits.last_mut().into_iter().for_each(|split| split.1 = now());
            }
            self.files.cut(node);
            self.blocked.take_if(|blocked| *blocked == node);
        }
    }

    fn boot_all(&mut self) {
        let off: Vec<&str> = NODES.into_iter().filter(|node| !self.is_on(node)).collect();
        self.files.boot_together(&off);
    }

    /// Reboots a node cleanly. Writes may be missing only if `latido stop` reports that.
    fn reboot(&mut self, node: &'static str) {
        let (_, said) = self.files.scene.latido(node, &["stop"]);
        self.log(format!("stop: {said}"));
        let rest = self.disk(other(node));
        if said.contains("not all files") && rest.contains_key(ANCHOR) {
            self.ledger.taken_over(&rest);
        }
        self.apart |= said.contains("not all files");
        self.cut(node);
        self.files.boot(node);
    }

    fn wipe(&mut self, node: &'static str) {
        self.cut(node);
        // The wiped node may have been serving, so wait for the other node to take over.
        self.take_over();
        let rest = other(node);
        self.ledger.wiped(&self.disk(rest), &self.files.saved_texts(rest));
        self.files.reinstall(node);
        self.forgotten = Some((node, self.site.alerts().len()));
        (self.wiped, self.apart) = (Some(node), true);
        self.files.boot(node);
        if self.is_on(rest) && !self.split && self.blocked.is_none() && self.full.is_none() {
            self.files.set_up();
        }
    }

    fn fill(&mut self, node: Option<&'static str>) {
        if let Some(full) = std::mem::replace(&mut self.full, node) {
            fs::remove_file(self.files.disk(full, "../filler")).expect("removed");
        }
        if let Some(node) = node {
            fs::write(self.files.disk(node, "../filler"), vec![1; 16 << 20])
                .expect_err("it is full");
        }
    }

    fn block(&mut self, node: Option<&'static str>) {
        if let Some(blocked) = std::mem::replace(&mut self.blocked, node) {
            self.files.block(blocked, false);
        }
        node.inspect(|node| self.files.block(node, true));
    }

    fn part(&mut self, split: bool) {
        if std::mem::replace(&mut self.split, split) != split {
            self.files.part(split);
            match self.splits.last_mut().filter(|_| !split) {
                Some(last) => last.1 = now(),
                None => self.splits.push((now(), f64::MAX)),
            }
        }
        if !split && NODES.iter().all(|node| self.is_on(node)) {
            // Wait for the split to be resolved. Until then, a client's packets may go to either
            // owner.
            self.files.scene.met();
            self.files.scene.wait("one owner at most", || {
                (!NODES.iter().all(|node| self.serves(node))).then_some(())
            });
        }
    }

    /// Repairs all faults, checks the files and resolves conflicts. Returns the number of conflict
    /// copies.
    fn check(&mut self) -> usize {
        self.log("-- everything is repaired".to_owned());
        self.fill(None);
        self.block(None);
        self.boot_all();
        self.part(false);
        if self.wiped.take().is_some() {
            self.files.set_up();
        }
        let owner = self.files.calm();
        let saved = NODES.map(|node| self.files.saved_texts(node)).concat();
        let conflicts = self.ledger.check(&self.disk(owner), &saved);
        let conflicts = conflicts.unwrap_or_else(|why| panic!("{why}\n{:#?}", self.ledger));
        for node in NODES.iter().filter(|_| conflicts > 0) {
            self.files.has_problem(node, "conflict copies");
        }
        if !self.apart {
            assert_eq!(NODES.map(|node| self.files.conflicts(node)), [[], []], "nobody was apart");
        }
        let choices: [&[&str]; 2] = [&["--merge"], &["--keep", owner]];
        let choice = choices[self.random.index(2)];
        let node = NODES[self.random.index(2)];
        self.log(self.files.resolve(node, choice));
        self.files.calm();
        NODES.iter().for_each(|node| self.files.has_no_problem(node, "conflict copies"));
        self.apart = false;
        conflicts
    }
}
