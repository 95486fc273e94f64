//! The trials of each group on each node: the thread that records what has served here,
//! learns the clients' ports, and exchanges both with the peers.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod arrival;
mod fingerprint;
mod group_trial;
mod listeners;
mod needs;
mod notify_waits;
mod port_watch;
mod records;
mod replacement;

use crate::state::facts::Facts;
use crate::state::trials::bulletin;
use crate::state::trials::bulletin::BulletinPiece;
use crate::state::trials::bulletin::{BulletinInbox, GroupBulletin};
use fingerprint::FileHashes;
use group_trial::{GroupTrial, TrialPace};
use latido_api::report::Report;
use latido_config::NodeConfig;
use latido_core::id::{GroupId, GroupSet};
use latido_core::shared::{PiecePlace, SharedTopic};
use latido_driver::state::SensorEvent;
use latido_platform::mailbox::Sender;
use latido_platform::thread::lock;
use latido_platform::threads;
use notify_waits::NotifyWaits;
use records::{TrialRecords, TrialsFile};
use replacement::ReplacementHold;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};

/// The interval between turns while nothing happens. Each compares the files with the record.
const INTERVAL: Duration = Duration::from_secs(3);
/// The intervals while a group waits for a confirmation: at first, and later.
const ARRIVING: Duration = Duration::from_millis(40);
const WAITING: Duration = Duration::from_secs(1);
/// The interval while a failback to this node is pending.
const RETURNING: Duration = Duration::from_millis(250);
/// The shortest pause between two turns.
const PAUSE: Duration = Duration::from_millis(5);
/// The interval between searches for units and scripts. The status is then read too.
const SEARCH_INTERVAL: Duration = Duration::from_secs(60);
/// The file that changes with each installed package.
const PACKAGES: &str = "/var/lib/dpkg/status";

struct TrialThread {
    config: NodeConfig,
    facts: Facts,
    runtime: PathBuf,
    engine: Sender<SensorEvent>,
    groups: Vec<GroupTrial>,
    file: TrialsFile,
    files: FileHashes,
    status: Option<std::sync::Arc<Report>>,
    inspect_at: Instant,
    search_at: Instant,
    packages_changed: Option<SystemTime>,
    announced: Vec<BulletinPiece>,
    notify_waits: NotifyWaits,
    replacement: ReplacementHold,
    last_drill: u64,
}

/// Reads the records, so that the first status has them, and starts the thread.
///
/// # Errors
/// The thread cannot be started.
pub(crate) fn start(
    (config, me): (&NodeConfig, usize),
    (runtime, state_dir): (&Path, &Path),
    facts: &Facts,
    engine: Sender<SensorEvent>,
) -> std::io::Result<()> {
    let file = TrialsFile::open(state_dir, &config.cluster, &facts.node);
    let saved = |name: &String| file.saved().groups.get(name).cloned().unwrap_or_default();
    let listed = config.groups.iter().enumerate().filter(|(_, it)| it.prefer.contains(&me));
    let groups =
        Vec::from_iter(listed.map(|(at, it)| GroupTrial::new(config, at, saved(&it.name))));
    groups.iter().for_each(|group| group.hold_failback(facts));
    let mut known = facts.trials.known();
    known.refusals.clone_from(&file.saved().refusals);
    known.me.clone_from(&facts.node);
    known.addresses = vec![Vec::new(); config.groups.len()];
    for group in &groups {
        known.addresses[group.index] = group.addresses().to_vec();
        *known.own(&group.config.name) = group.entry(None, facts);
        if let Some(id) = GroupId::new(group.index) {
            let is_plain = group.config.notify.is_empty() && group.config.needs.is_empty();
            known.with_data.set(id, group.has_data);
            known.independent.set(id, is_plain && !group.has_data);
        }
    }
    for (id, group) in GroupId::all().zip(&config.groups) {
        known.notifying.set(id, !group.notify.is_empty());
        known.own(&group.name).failures = saved(&group.name).failures;
    }
    drop(known);
    facts.owner_checks.restore(&file.saved().owner_only, facts);
    // Before the first heartbeat.
    let mut replacement = ReplacementHold::load(state_dir);
    replacement.follow(&groups, None, facts);
    let mut trials = TrialThread {
        config: config.clone(),
        facts: facts.clone(),
        runtime: runtime.to_owned(),
        engine,
        groups,
        last_drill: file.saved().last_drill,
        file,
        files: FileHashes::default(),
        status: None,
        inspect_at: Instant::now(),
        search_at: Instant::now(),
        packages_changed: None,
        announced: Vec::new(),
        notify_waits: NotifyWaits::default(),
        replacement,
    };
    threads::TRIALS.start(move || trials.run()).map(drop)
}

impl TrialThread {
    fn run(&mut self) {
        crate::state::tracking::announce_turns(&self.facts, &self.engine);
        let (mut pace, mut is_woken) = (TrialPace::Settled, true);
        loop {
            let is_due = self.inspect();
            if is_woken || is_due || pace != TrialPace::Settled {
                self.status = self.facts.engine.status();
            }
            pace = self.turn();
            std::thread::sleep(PAUSE);
            is_woken = self.facts.trials.bell.wait(match pace {
                TrialPace::Settled => INTERVAL,
                TrialPace::Waiting => WAITING,
                TrialPace::Returning => RETURNING,
                TrialPace::Arriving => ARRIVING,
            });
        }
    }

    /// Looks at the groups' files, if that is due. Returns whether the status is due too.
    fn inspect(&mut self) -> bool {
        let (now, mut is_due) = (Instant::now(), false);
        if now >= self.inspect_at {
            let changed = std::fs::metadata(PACKAGES).and_then(|it| it.modified()).ok();
            let is_new = std::mem::replace(&mut self.packages_changed, changed) != changed;
            is_due = is_new || now >= self.search_at;
            for group in &mut self.groups {
                if is_due {
                    group.locate(&self.config.groups, is_new);
                }
                group.inspect(&mut self.files, &self.facts);
            }
            self.inspect_at = now + INTERVAL - PAUSE;
            self.search_at = if is_due { now + SEARCH_INTERVAL } else { self.search_at };
        }
        is_due
    }

    fn turn(&mut self) -> TrialPace {
        // The engine answers only after this thread has started.
        let Some(status) = self.status.take() else { return TrialPace::Arriving };
        let running = GroupId::all()
            .zip(&status.groups)
            .filter(|it| it.1.local == latido_core::io::Phase::Running);
        let running = running.fold(GroupSet::EMPTY, |set, (id, _)| set.with(id));
        let (released, place) = (self.facts.trials.take_releases(), (&self.config, &*self.runtime));
        let is_busy = self.notify_waits.turn((released, running), place, &self.engine);
        let delay = self.read_bulletins(&status);
        let known = self.facts.trials.known().clone();
        let mut pace = if is_busy { TrialPace::Arriving } else { TrialPace::Settled };
        for trial in &mut self.groups {
            if let Some(group) = status.groups.get(trial.index) {
                pace = pace.max(trial.follow(
                    group,
                    (&known, delay),
                    (&self.config, &mut self.files, &self.facts),
                ));
            }
        }
        self.replacement.follow(&self.groups, Some(&status), &self.facts);
        if self.facts.owner_checks.review(running, &self.facts) {
            pace = pace.max(TrialPace::Waiting);
        }
        self.announce(&status);
        let schedule = self.config.drill.as_ref();
        crate::drills::start_if_due(schedule, &mut self.last_drill, &status, &self.facts);
        self.save();
        self.status = Some(status);
        pace
    }

    /// Takes the peers' complete bulletins. Returns how long the longest takes to arrive.
    fn read_bulletins(&self, status: &Report) -> Duration {
        let mut inboxes = lock(&self.facts.trials.inboxes);
        let peers = || status.nodes.iter().enumerate().filter(|(_, node)| !node.me);
        for (index, _) in peers().filter(|(_, node)| node.state == latido_core::io::NodeState::Dead)
        {
            // It may return with another release.
            inboxes[index] = BulletinInbox::default();
        }
        // The event loop drops pieces while the lock is held.
        let copies = Vec::from_iter(peers().map(|(index, node)| (node, inboxes[index].clone())));
        drop(inboxes);
        let mut known = self.facts.trials.known();
        for (node, inbox) in &copies {
            match inbox.decode() {
                _ if !node.is_heard() => {
                    known.bulletins.remove(&node.name);
                    known.files.remove(&node.name);
                }
                Some((groups, files)) => {
                    known.bulletins.insert(node.name.clone(), groups);
                    known.files.insert(node.name.clone(), files);
                }
                None => {}
            }
        }
        let pieces = copies.iter().map(|(_, inbox)| inbox.count()).max().unwrap_or(0);
        self.config.timing.interval * (pieces + 2)
    }

    /// Updates this node's bulletin, and sends it if it has changed.
    fn announce(&mut self, status: &Report) {
        let mut known = self.facts.trials.known();
        for trial in &self.groups {
            let own = known.own(&trial.config.name);
            let failures = std::mem::take(&mut own.failures);
            *own = GroupBulletin {
                failures,
                ..trial.entry(status.groups.get(trial.index), &self.facts)
            };
        }
        for group in &self.config.groups {
            let mut failures = std::mem::take(&mut known.own(&group.name).failures);
            failures.retain(|it| {
                !known.is_over(it, &group.name) && self.config.nodes.contains(&it.node)
            });
            known.own(&group.name).failures = failures;
        }
        let NodeConfig { drill, groups, nodes, .. } = &self.config;
        known.review_refusals(|it| {
            drill.is_none()
                || !nodes.contains(&it.node)
                || groups.iter().all(|g| g.name != it.group)
        });
        let groups = known.bulletins.get(&known.me).map_or(&[][..], Vec::as_slice);
        let files = known.files.get(&known.me).cloned().unwrap_or_default();
        let pieces = bulletin::encode(groups, &files);
        drop(known);
        if pieces != self.announced {
            for piece @ &BulletinPiece { index, count, .. } in &pieces {
                let place = PiecePlace { topic: SharedTopic::Bulletin, index, count };
                self.engine.put(SensorEvent::share(place, piece));
            }
            self.announced = pieces;
        }
    }

    fn save(&mut self) {
        let mut records = TrialRecords {
            owner_only: self.facts.owner_checks.learnt(),
            last_drill: self.last_drill,
            ..TrialRecords::default()
        };
        records
            .groups
            .extend(self.groups.iter().map(|it| (it.config.name.clone(), it.record.clone())));
        let mut known = self.facts.trials.known();
        for group in &self.config.groups {
            let record = records.groups.entry(group.name.clone()).or_default();
            record.failures.clone_from(&known.own(&group.name).failures);
        }
        records.refusals.clone_from(&known.refusals);
        drop(known);
        self.file.save(records, &self.facts.defects);
    }
}
