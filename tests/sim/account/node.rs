//! One node's history, wall clock and web companion.
use super::episodes::Mishap;
use super::phone::{self, PhoneLine};
use super::{AccountSite, SECOND, STEP};
use crate::random::Random;
use latido_api::core_report::NamedStatus;
use latido_api::history::{ClockReading, PeerClock, Record, merge, settle_times};
use latido_api::problems::ProblemKind;
use latido_api::report::Report;
use latido_core::id::Term;
use latido_core::observations::Observation;
use latido_incidents::notify::{
    ANNOUNCE_DELAY_S, ChannelReport, DeliveryOutcome, Draft, IncidentLog, Notifier, NotifierInputs,
    NotifierTime, PeerNews,
};
use std::collections::BTreeMap;

/// The Unix time at which a simulation begins.
const EPOCH: f64 = 1_800_000_000.0;
/// The system writes some file this often, from which the time of a power cut is estimated.
pub(super) const ACTIVITY_EVERY: u64 = 20 * SECOND;
/// How long companions need to connect once they can, in µs.
const CONNECTS_IN: u64 = SECOND;

/// What a node keeps on its disk, and its processes.
#[derive(Default)]
pub(super) struct SimReporter {
    node: usize,
    /// The error of its wall clock once that is set, in seconds.
    skew: f64,
    /// Without a battery, a boot continues the clock until a time server is asked.
    has_battery: bool,
    /// How far the clock is behind besides, in µs, and when it may be set.
    lag: Option<(u64, u64)>,
    /// Its history, as written and with settled times.
    journal: Vec<Record>,
    pub(super) own: Vec<Record>,
    /// The true time of each record.
    times: Vec<u64>,
    last_number: u64,
    peers: Vec<SimPeerNews>,
    saved: IncidentLog,
    /// The machine's boot, the engine's process, and the number of events that have been read.
    known: (u64, u64, usize),
    /// When it last ran, and whether it has been stopped or lost its power since.
    ran_until: u64,
    is_stopped: bool,
    observed: BTreeMap<(usize, Observation), (bool, Term)>,
    companion: Option<SimCompanion>,
}

/// What a node has fetched from a peer.
#[derive(Clone, Default)]
struct SimPeerNews {
    records: Vec<Record>,
    channels: Vec<ChannelReport>,
    at: Option<u64>,
    clock: PeerClock,
}

struct SimCompanion {
    notifier: Notifier,
    started: u64,
    /// Its clock at that time.
    clock: f64,
    status: Option<(Report, u64)>,
    /// When it reads next, unless there is news.
    wakes: u64,
    /// What it has sent has changed at this time.
    changed: u64,
    attempt: Option<SimAttempt>,
}

enum SimAttempt {
    /// The peers are told, until this time.
    Announced(u64),
    Sending(Box<Draft>, Vec<PhoneLine>),
}

pub(super) fn seconds(micros: u64) -> f64 {
    micros as f64 / 1e6
}

impl SimReporter {
    pub(super) fn new(node: usize, nodes: usize, random: &mut Random) -> SimReporter {
        let skew = seconds(random.below(200 * SECOND)) - 100.0;
        let skew = if random.chance(300_000) { skew } else { 0.0 };
        let (has_battery, peers) = (random.chance(500_000), vec![SimPeerNews::default(); nodes]);
        SimReporter { node, skew, has_battery, peers, ..SimReporter::default() }
    }

    /// Its wall clock at a true time.
    fn wall(&self, at: u64) -> f64 {
        EPOCH + self.skew + seconds(at) - seconds(self.lag.map_or(0, |(lag, _)| lag))
    }

    /// The true time for a reading of its wall clock, once that is set.
    pub(super) fn true_time(&self, wall: f64) -> u64 {
        ((wall - EPOCH - self.skew) * 1e6) as u64
    }

    /// The merged history, as `latido report` reads it at the true time `now`, and that time.
    pub(super) fn history(&self, now: u64) -> (Vec<Record>, f64) {
        let others = self.peers.iter().map(|peer| peer.records.clone());
        (merge(others.chain([self.own.clone()])), self.wall(now))
    }

    pub(super) fn has_pending(&self) -> bool {
        self.companion.as_ref().is_some_and(|it| it.notifier.next_due().is_some())
    }

    /// Notes the result of a check from outside. Returns whether the core must be told.
    pub(super) fn observe(
        &mut self,
        group: usize,
        what: Observation,
        holds: bool,
        term: Term,
    ) -> bool {
        self.observed.insert((group, what), (holds, term)) != Some((holds, term))
    }

    fn note(&mut self, record: Record, at: u64, up_us: u64) {
        self.last_number += 1;
        let (node, boot) = (format!("n{}", self.node), format!("{:08}", self.known.0));
        let (number, time) = (self.last_number, self.wall(at));
        self.journal.push(Record { number, node, time, boot, up_us, ..record });
        self.times.push(at);
        self.settle();
    }

    fn settle(&mut self) {
        self.own.clone_from(&self.journal);
        settle_times(&mut self.own);
    }

    /// Drops the records that had not been written at a power cut.
    fn lose_tail(&mut self, cut: u64) {
        let is_written = |index: &usize| {
            let delay = if self.journal[*index].is_of_group() { STEP } else { 10 * SECOND };
            self.times[*index] + delay <= cut
        };
        let kept = (0..self.journal.len()).rfind(is_written).map_or(0, |last| last + 1);
        self.journal.truncate(kept);
        self.times.truncate(kept);
        self.last_number += 300;
    }
}

impl AccountSite<'_> {
    pub(super) fn run_reporter(&mut self, node: usize) {
        let machine = &self.world.machines[node];
        if machine.suspended.is_some() {
            return;
        }
        let has_news = self.write_history(node);
        if self.reporters[node].companion.is_some() {
            let has_heard = self.fetch_from_peers(node);
            self.notify(node, has_news, has_heard);
        }
    }

    /// Records a start and new events. Returns whether there were any.
    fn write_history(&mut self, node: usize) -> bool {
        let (now, machine) = (self.world.now, &mut self.world.machines[node]);
        let (reporter, started) = (&mut self.reporters[node], machine.starts[1]);
        let before = reporter.last_number;
        if reporter.known.1 != machine.process {
            (reporter.known.1, reporter.companion) = (machine.process, None);
            reporter.is_stopped |= machine.engine.is_none();
        }
        if reporter.companion.is_none() && machine.engine.is_some() {
            let has_booted = std::mem::replace(&mut reporter.known.0, machine.boot) != machine.boot;
            let mut since = reporter.ran_until;
            if has_booted && machine.boot > 1 {
                reporter.lose_tail(machine.off_since);
                let active = machine.off_since.min(since) / ACTIVITY_EVERY * ACTIVITY_EVERY;
                since = active.max(reporter.times.last().copied().unwrap_or(0));
                // A boot in which the clock is never set keeps its wrong times: a known limit.
                let set_at = now + self.random.between(2 * SECOND, 15 * SECOND);
                let is_calm =
                    self.episodes.iter().all(|it| it.until < now || set_at + SECOND < it.from);
                reporter.lag =
                    (!reporter.has_battery && is_calm).then_some((started - since, set_at));
                since = if reporter.lag.is_some() { started } else { since };
            }
            if std::mem::take(&mut reporter.is_stopped) || has_booted {
                let cause = Some(if has_booted { "boot" } else { "daemon" }.to_owned());
                let lost_ms = (before > 0).then(|| seconds(started.saturating_sub(since)) * 1e3);
                let record =
                    Record { cause, lost_ms, ..Record::new("started", "notice", "started") };
                reporter.note(record, started, machine.clock.local(started).micros());
            }
            reporter.observed.clear();
            reporter
                .peers
                .iter_mut()
                .for_each(|peer| (peer.at, peer.channels, peer.clock) = Default::default());
            let (names, ledger) = (&self.names, reporter.saved.clone());
            let clock = reporter.wall(now).max(ledger.written);
            let me = (&*names.cluster, &*names.nodes[node]);
            let notifier = Notifier::new(me, &names.nodes, vec![phone::channel()], ledger);
            let (status, attempt, wakes, changed) = (None, None, now, now);
            reporter.companion = Some(SimCompanion {
                notifier,
                started: now,
                clock,
                status,
                wakes,
                changed,
                attempt,
            });
        }
        for (at, event) in &machine.events[reporter.known.2..] {
            let local = machine.clock.local(*at);
            if let Some(record) = machine.periods.of(*event, local, &self.names) {
                reporter.note(record, *at, local.micros());
            }
        }
        reporter.known.2 = machine.events.len();
        if reporter.companion.is_some() {
            reporter.ran_until = now;
            if reporter.lag.take_if(|(_, at)| now >= *at).is_some() {
                let wall = reporter.wall(now);
                reporter
                    .companion
                    .iter_mut()
                    .for_each(|it| it.clock += (wall - it.now(now)).max(0.0));
                let record = Record::new("clock", "info", "the clock was set");
                reporter.note(record, now, machine.clock.local(now).micros());
            }
        }
        reporter.last_number != before
    }

    /// Fetches the records and reports of the peers in reach. Returns whether any was new.
    fn fetch_from_peers(&mut self, node: usize) -> bool {
        let (now, mut has_heard) = (self.world.now, false);
        for peer in (0..self.reporters.len()).filter(|peer| *peer != node) {
            let uptime = seconds(self.world.machines[node].clock.local(now).micros());
            let booted = self.reporters[node].wall(now) - uptime;
            let known = &mut self.reporters[node].peers[peer];
            has_heard |= !known.clock.follow_own(&mut known.records, booted).is_empty();
            let in_reach = self.have_a_path([node, peer], now, CONNECTS_IN);
            let (ours, theirs) = (&self.reporters[node], &self.reporters[peer]);
            let Some(companion) = theirs.companion.as_ref().filter(|_| in_reach) else { continue };
            let known = &ours.peers[peer];
            let last = known.records.last().map_or(0, |record| record.number);
            let new = &theirs.own[theirs.own.partition_point(|it| it.number <= last)..];
            let is_held =
                known.at.is_some_and(|at| companion.changed < at && now < at + 2 * SECOND);
            if is_held && new.is_empty() {
                continue;
            }
            let reading = ClockReading { offset: ours.wall(now) - theirs.wall(now), booted };
            let (new, last) = (new.to_vec(), theirs.last_number);
            let channels = companion.notifier.peer_report(companion.now(now));
            let known = &mut self.reporters[node].peers[peer];
            (known.at, known.channels) = (Some(now), channels);
            has_heard |= !known.clock.take(&mut known.records, new, last, reading).is_empty();
        }
        has_heard
    }

    /// The status that a node's engine would give.
    fn report(&self, node: usize) -> Option<Report> {
        let status = self.world.status(node)?;
        let mut report = NamedStatus { status: &status, names: &self.names }.report();
        report.quorum.rule = self.world.setup.rule.into();
        report.groups.iter_mut().for_each(|group| group.prefer.clone_from(&self.names.nodes));
        report.uptime_s = (self.world.now - self.world.machines[node].starts[1]) / SECOND;
        let is_lossy = self.is_in(Mishap::PacketLoss(node)) && report.uptime_s > 20;
        let lossy =
            ProblemKind::PacketLoss.each("", is_lossy.then(|| "the LAN loses packets".into()));
        latido_api::problems::complete(&mut report, lossy);
        Some(report)
    }

    /// One round of the companion's loop.
    fn notify(&mut self, node: usize, has_news: bool, has_heard: bool) {
        let (now, channel) = (self.world.now, phone::channel());
        let Some(mut companion) = self.reporters[node].companion.take() else { return };
        let is_composing =
            matches!(companion.attempt, Some(SimAttempt::Announced(at)) if at <= now);
        if has_news || has_heard || now >= companion.wakes || companion.attempt.is_some() {
            let is_stale = companion.status.as_ref().is_none_or(|(report, at)| {
                let is_calm = report.groups.iter().all(|it| it.health.reason.is_empty());
                now >= at + if is_calm { 10 * SECOND } else { SECOND }
            });
            if has_news || is_stale || is_composing {
                companion.status = self.report(node).map(|report| (report, now));
            }
            let mut has_changed = self.read(node, &mut companion);
            let (clock, notifier) = (companion.now(now), &mut companion.notifier);
            match companion.attempt.take() {
                Some(SimAttempt::Sending(draft, lines)) => {
                    let is_sent = self.is_online(node, now, STEP);
                    let failure = DeliveryOutcome::Later("no network".into(), 0.0);
                    notifier.finish(&channel, &draft, is_sent, clock);
                    notifier.note_outcome(
                        &channel,
                        if is_sent { DeliveryOutcome::Sent } else { failure },
                        clock,
                    );
                    self.phone.extend(lines.into_iter().filter(|_| is_sent));
                    has_changed = true;
                }
                Some(SimAttempt::Announced(_)) if is_composing => {
                    companion.attempt = companion.compose(node, now);
                    has_changed = true;
                }
                Some(waiting) => companion.attempt = Some(waiting),
                None => {
                    let announces = notifier.begin(&channel);
                    has_changed |= announces.is_some();
                    let delay = |it| if it { (ANNOUNCE_DELAY_S * 1e6) as u64 } else { 0 };
                    companion.attempt = announces.map(|it| SimAttempt::Announced(now + delay(it)));
                }
            }
            if let Some(ledger) = companion.notifier.take_unsaved(clock) {
                self.reporters[node].saved = ledger;
            }
            companion.changed = if has_changed { now } else { companion.changed };
            let pause =
                companion.notifier.next_due().map_or(2.0, |due| (due - clock).clamp(0.0, 2.0));
            companion.wakes = now + (pause * 1e6) as u64;
        }
        self.reporters[node].companion = Some(companion);
    }

    fn read(&self, node: usize, companion: &mut SimCompanion) -> bool {
        let (now, reporter) = (self.world.now, &self.reporters[node]);
        let time = NotifierTime {
            now: companion.now(now),
            unix: Some(reporter.wall(now)),
            is_provisional: reporter.lag.is_some(),
            minute: None,
            boot: format!("{:08}", reporter.known.0),
            up_us: self.world.machines[node].clock.local(now).micros(),
            running: seconds(now - companion.started),
        };
        let peers = self.names.nodes.iter().zip(&reporter.peers).enumerate();
        let peers = peers.filter(|(index, _)| *index != node).map(|(_, (name, peer))| PeerNews {
            name,
            records: &peer.records,
            is_reachable: peer.at.is_some_and(|at| now < at + 5 * SECOND),
            channels: &peer.channels,
            status: None,
            status_age: 0.0,
            ago: seconds(now - peer.at.unwrap_or(now)),
        });
        companion.notifier.read(&NotifierInputs {
            time,
            status: companion.status.as_ref().map(|(report, at)| (report, seconds(now - at))),
            own: &reporter.own,
            last_own: Some(reporter.last_number),
            peers: peers.collect(),
        })
    }
}

impl SimCompanion {
    fn now(&self, at: u64) -> f64 {
        self.clock + seconds(at - self.started)
    }

    fn compose(&mut self, sender: usize, at: u64) -> Option<SimAttempt> {
        let draft = self.notifier.compose(&phone::channel())?;
        let true_time = |time: f64| at.saturating_sub(((self.now(at) - time) * 1e6) as u64);
        let lines = self.notifier.parts(&draft).into_iter().map(|part| PhoneLine {
            sender,
            at,
            subject: part.subject,
            began: true_time(part.began),
            ended: part.ended.map(true_time),
            is_outage: part.is_outage,
            taken_over: part.taken_over,
            headline: part.headline,
        });
        let lines = lines.collect();
        Some(SimAttempt::Sending(Box::new(draft), lines))
    }
}
