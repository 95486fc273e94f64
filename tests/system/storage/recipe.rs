//! A file server set up according to the manual, and clients that write while it moves.
use super::pair::{LONG, Pair};
use super::site::{Kit, Site, THIRD};
use super::volumes::scene::{pair, set_resources, until_state, without_witness};
use latido_testing::{repository, wait_for};
use std::time::{Duration, Instant};

const WRITER: &str = include_str!("writer.pl");
/// Polling all resources every ten seconds would keep a user-mode Linux busy.
pub(super) const SETTINGS: &str =
    "[quorum]\nrule = \"assume-dead\"\n[resources]\nmonitor = \"1m\"\n";
/// Logged when all resources of a group have started.
pub(super) const RUNS: &str = ": running here";

/// Clients must resume writing within this time of the group's start. None of the defaults that the
/// manual overrides would allow that.
const RESUMED: Duration = Duration::from_secs(55);

/// A page of the manual.
pub(crate) struct Page(String);

impl Page {
    pub(crate) fn read(path: &str) -> Page {
        Page(std::fs::read_to_string(repository(path)).expect("the page"))
    }

    pub(crate) fn text(&self) -> &str {
        &self.0
    }

    /// The first fenced block after these words.
    pub(crate) fn block(&self, after: &str) -> &str {
        let (_, rest) =
            self.0.split_once(after).unwrap_or_else(|| panic!("no {after} on the page"));
        let block = rest.split("```").nth(1).and_then(|block| block.split_once('\n'));
        block.unwrap_or_else(|| panic!("no block after {after}")).1
    }

    /// Returns the first fenced block after these words, as a script that stops at the first
    /// failure.
    pub(crate) fn commands(&self, after: &str) -> String {
        format!("set -e\n{}", self.block(after))
    }
}

/// The manual's DRBD resource, for the test's machines.
pub(super) fn drbd_conf() -> String {
    let resource = Page::read("docs/drbd.md").block("`/etc/drbd.d/r0.res`").to_owned();
    let resource = [
        ("/dev/sda3", "/dev/ubda"),
        ("on pi", "on alpha"),
        ("on debian", "on beta"),
        ("10.0.0.", "10.9.1."),
    ]
    .iter()
    .fold(resource, |text, (theirs, ours)| text.replace(theirs, ours));
    format!("global {{ usage-count no; }}\n{resource}")
}

/// Two nodes under systemd that serve the page's group on `alpha`, and a client.
pub(super) struct Recipe {
    pub(super) site: Site,
    /// The files that are being written.
    writers: Vec<&'static str>,
}

impl Recipe {
    /// Sets up the site as `page` describes. `paths` lists the files whose contents are on the
    /// page.
    pub(super) fn follow(page: &Page, paths: &[&str]) -> Recipe {
        let mut files = vec![("/writer.pl", WRITER)];
        files.extend(paths.iter().map(|path| (*path, page.block(&format!("`{path}`:")))));
        // An overlay cannot rename the directories of its lower layer.
        let script = "for dir in /var/lib/nfs /var/lib/samba; do mv $dir /own; mv /own $dir; done";
        let kit = Kit { files: &files, script, systemd: true, third: true, ..without_witness() };
        let site = pair(&kit);
        site.both(&page.commands("Disable these services at boot"));
        set_resources(&site, &page.block("## The group").replace("4GiB", "96MiB"));
        println!("{}", site.does(0, &page.commands("Create the volume")));
        until_state(&site, 1, "in-sync");
        let checked = site.does(1, "latido check");
        assert!(checked.contains("0 errors and 0 warnings"), "the standby: {checked}");
        Recipe { site, writers: Vec::new() }
    }

    /// Makes the client write the file `name` in the directory `/mnt/NAME`.
    pub(super) fn write(&mut self, name: &'static str, options: &str) {
        let line =
            format!("perl /writer.pl /mnt/{name}/{name} {options} >/run/shared/{name} 2>&1 &");
        self.site.does(THIRD, &line);
        self.writers.push(name);
    }

    /// When each line of a file was acknowledged, in seconds.
    fn acknowledged(&self, name: &str) -> Vec<f64> {
        let text = self.site.read(THIRD, name);
        let lines = text.rsplit_once('\n').unwrap_or_default().0.lines();
        let time = |line: &str| line.split_once(' ').and_then(|(_, time)| time.parse().ok());
        lines
            .map(|line| time(line).unwrap_or_else(|| panic!("the client {name}: {line}")))
            .collect()
    }

    /// Waits until three more lines of every writer are acknowledged; returns each writer's total.
    fn progress(&self) -> Vec<usize> {
        let counts = || self.writers.iter().map(|name| self.acknowledged(name).len());
        let before: Vec<usize> = counts().collect();
        wait_for(LONG, "the clients to write", || {
            std::thread::sleep(Duration::from_millis(100));
            let goes_on = counts().zip(&before).all(|(now, before)| now >= before + 3);
            goes_on.then(|| counts().collect())
        })
    }

    /// Moves the group to a node. Asserts that no client gets an error, that each resumes promptly,
    /// and that the new owner's disk has every acknowledged line.
    fn moves(&mut self, what: &str, to: usize, act: impl FnOnce(&mut Site)) {
        let before = self.progress();
        let from = self.site.log(to).len();
        act(&mut self.site);
        self.site.logged(to, from, RUNS);
        let served = Instant::now();
        let after = self.progress();
        let resumed = served.elapsed();
        println!("{what}: all clients write again {resumed:.1?} after the group's start");
        for ((name, before), after) in self.writers.iter().zip(before).zip(after) {
            let there = self.site.does(to, &format!("head -n {after} /srv/data/files/{name}"));
            let wanted: Vec<String> = (1..=after).map(|number| format!("{number:07}")).collect();
            assert_eq!(there, wanted.join("\n"), "{name}, after the {what}");
            let times = &self.acknowledged(name)[before - 1..after];
            let pause = times.windows(2).map(|two| two[1] - two[0]).fold(0.0, f64::max);
            println!("{what}: the client {name} has waited for {pause:.1} s");
        }
        assert!(resumed < RESUMED, "{what}: {resumed:?}");
    }

    /// A switchover to `beta`, whose power is then cut. `look` is called with each owner.
    pub(super) fn switchover_and_power_cut(&mut self, look: impl Fn(&Site, usize)) {
        self.progress();
        look(&self.site, 0);
        let standby = "latido standby >/dev/null 2>&1 &";
        self.moves("switchover", 1, |site| drop(site.does(0, standby)));
        look(&self.site, 1);
        let log = self.site.log(0);
        assert!(!log.contains("is busy") && !log.contains("failed"), "a clean stop: {log}");
        self.moves("power cut", 0, |site| site.cut_power(1));
        look(&self.site, 0);
    }
}
