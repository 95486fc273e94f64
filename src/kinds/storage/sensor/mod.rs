//! Reporting of the state of this node's DRBD data, as a condition for the groups that use the
//! data.
//!
//! This favours the node with the newest data, and delays a failback until a resync has finished. A
//! disconnected DRBD cannot know that its data is stale, but the heartbeats can show it: a node cut
//! off from an owner that keeps writing marks its data as outdated, so nothing starts on it. The
//! owner requests this (`fencing.rs`); if it does not, this node does so by itself a few seconds
//! later.
mod answer;
mod call;
mod client_writes;
mod disk_list;
mod fencing;
mod frozen;
mod own_copy;
mod requests;
mod socket;
mod staleness;
mod volumes;

use crate::drbd::{self, DrbdEvents, DrbdResource, DrbdSettings, DrbdState};
use disk_list::SharedDisk;
use latido_api::problems::ProblemKind;
use latido_api::report::Report;
use latido_api::volumes::VolumeState;
use latido_api::{Level, groups_with};
use latido_config::{ResourceSpec, Rule, drbd_condition};
use latido_core::Cluster;
use latido_core::io::Phase;
use latido_driver::NodeLog;
use latido_driver::state::EngineHandle;
use latido_driver::state::{Conditions, Defects};
use latido_driver::{KindSensor, SensorContext};
use latido_messages::{Message, msg};
use latido_platform::backoff::Backoff;
use latido_platform::process::printed_by;
use latido_platform::threads;
use requests::{DiskRequests, disk_id};
use std::collections::BTreeMap;
use std::process::Command;
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::time::{Duration, Instant};

/// How long start-up waits for the first state, so that no group is claimed before it is known.
const FIRST: Duration = Duration::from_secs(1);
/// Debounce time: DRBD passes through many states when it connects.
const QUIET: Duration = Duration::from_millis(200);
/// Interval between checks for an owner that continues without this node.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Back-off before `drbdsetup events2` is restarted.
const PAUSES: Backoff = Backoff::millis(1000, 60_000);
/// Timeout for DRBD's tools.
const LIMIT: Duration = Duration::from_secs(20);
/// If the owner is still heard this long after DRBD disconnected, only the connection has failed.
const AFTERWARDS: Duration = Duration::from_secs(2);

/// What the threads for disks and volumes share with the engine.
pub(crate) struct StorageSensor {
    board: Arc<DiskRequests>,
    volumes: volumes::VolumeReports,
}

impl KindSensor for StorageSensor {
    fn observe(&self, cluster: &Cluster) {
        self.board.show(cluster);
    }

    fn observe_frame(&self, cluster: &Cluster, from: latido_core::id::NodeId) {
        self.board.note_version(cluster, from);
    }

    fn report(&self, to: &mut Report) {
        for group in &mut to.groups {
            group.health.volumes = self.volumes.of(&group.name, &mut to.messages);
            // DRBD is a moment ahead of the standby's proof, without which it cannot take over.
            let early = group.health.volumes.iter_mut().filter(|volume| {
                volume.state == VolumeState::InSync
                    && !self.board.standing(disk_id(&volume.name)).is_shared
            });
            early.for_each(|volume| volume.state = VolumeState::Syncing);
        }
    }
}

/// Starts the volumes' keepers and the reporting, if the configuration has DRBD resources. If
/// nothing runs on this node yet, waits briefly for the initial state.
///
/// # Errors
/// Cannot start a thread.
pub(crate) fn start(cx: &SensorContext<'_>) -> std::io::Result<Option<StorageSensor>> {
    let SensorContext { config, me, is_first: first, log: ref logger, defects, .. } = *cx;
    let mut names = BTreeMap::new();
    for group in &config.groups {
        let nodes = group.prefer.iter().filter_map(|node| config.nodes.get(*node).cloned());
        let nodes: Vec<String> = nodes.collect();
        for resource in &group.resources {
            if let ResourceSpec::Drbd(name) = &resource.kind {
                names.insert(
                    name.clone(),
                    DrbdFacts {
                        nodes: nodes.clone(),
                        is_volume: config.volumes.iter().any(|volume| volume.name == *name),
                        ..DrbdFacts::default()
                    },
                );
            }
        }
    }
    if names.is_empty() {
        return Ok(None);
    }
    let disks = SharedDisk::list(config, me, logger);
    let pairs = disks.iter().flat_map(|it| it.peers.iter().map(|peer| (disk_id(&it.name), peer.0)));
    let board = Arc::new(DiskRequests::new(pairs.collect())?);
    let volumes = volumes::start(cx, &board)?;
    let (asked, requests) = sync_channel(1);
    fencing::start(cx, (disks, board.clone()), asked)?;
    let (ready, wait) = sync_channel(1);
    let mut watch = DrbdWatcher {
        board: board.clone(),
        names,
        rule: config.rule,
        engine: cx.engine.clone(),
        conditions: cx.conditions.clone(),
        logger: logger.clone(),
        defects: defects.clone(),
        ready,
    };
    threads::DRBD.start(move || watch.run())?;
    if first {
        let end = Instant::now() + FIRST;
        for word in [wait, requests] {
            let _ = word.recv_timeout(end.saturating_duration_since(Instant::now()));
        }
    }
    Ok(Some(StorageSensor { board, volumes }))
}

/// The known state of a resource.
#[derive(Debug, Default)]
struct DrbdFacts {
    /// The nodes that may use the resource.
    nodes: Vec<String>,
    /// It belongs to a volume, whose keeper attaches it and reports why it is not connected.
    is_volume: bool,
    /// The last reported problem with the local data, if any. The outer `Option` is `None` until
    /// the first report.
    flaw: Option<Option<Message>>,
    /// When the last peer disconnected.
    apart: Option<Instant>,
}

struct DrbdWatcher {
    board: Arc<DiskRequests>,
    names: BTreeMap<String, DrbdFacts>,
    rule: Rule,
    engine: EngineHandle,
    conditions: Conditions,
    logger: NodeLog,
    defects: Defects,
    ready: SyncSender<()>,
}

impl DrbdWatcher {
    fn run(&mut self) {
        let mut pause = PAUSES.first;
        loop {
            let begun = Instant::now();
            if !drbd::is_loaded() {
                self.evaluate(&DrbdState::default());
            } else if let Err(why) = self.follow() {
                self.logger.say(Level::Warning, format!("cannot monitor DRBD: {why}"));
                for name in self.names.keys() {
                    // Make the condition unknown: that moves no group, and shows in the status.
                    self.conditions.forget(&drbd_condition(name));
                }
                self.names.values_mut().for_each(|known| (known.flaw, known.apart) = (None, None));
            }
            pause =
                if begun.elapsed() > PAUSES.longest { PAUSES.first } else { PAUSES.after(pause) };
            // Poll often enough to notice soon when the module is loaded.
            std::thread::sleep(if drbd::is_loaded() { pause } else { POLL_INTERVAL });
        }
    }

    /// Reports state changes until `drbdsetup events2` exits.
    fn follow(&mut self) -> Result<(), String> {
        let mut events = DrbdEvents::open().map_err(|error| format!("drbdsetup: {error}"))?;
        let (mut fresh, mut next_check) = (false, Instant::now());
        loop {
            let apart = self.names.values().any(|known| known.apart.is_some());
            let limit = if fresh {
                QUIET
            } else if apart {
                POLL_INTERVAL
            } else {
                PAUSES.longest
            };
            match events.read(limit) {
                Some(true) if fresh => {}
                Some(true) => {
                    fresh = true;
                    // A promise must be withdrawn without delay when the peer's disk fails.
                    self.board.wake.set();
                }
                Some(false) => {
                    let ready = events.state().is_complete();
                    return if ready { Ok(()) } else { Err("drbdsetup events2 failed".to_owned()) };
                }
                None if fresh && events.state().is_complete() => {
                    fresh = false;
                    self.evaluate(events.state());
                }
                None => {}
            }
            if apart && !fresh {
                self.outdate(events.state());
            }
            if !fresh && self.rule != Rule::AssumeDead && Instant::now() >= next_check {
                next_check = Instant::now() + PAUSES.longest;
                self.check_settings();
            }
        }
    }

    /// Reports settings with which a takeover can lose writes. DRBD has no event for their change.
    fn check_settings(&self) {
        let flaw = |name: &String| {
            let settings = DrbdSettings::read(name).filter(|it| !it.has_quorum())?;
            match settings.flaw(self.rule) {
                Some(why) => Some(msg!(drbd_unsafe, name, why)),
                None if self.rule == Rule::AssumeDead => None,
                None => {
                    drbd::unreleasable_file_system(name).map(|fs| msg!(drbd_file_system, name, fs))
                }
            }
        };
        set_problems(
            &self.defects,
            (ProblemKind::DiskSettings, ""),
            self.names.keys().filter_map(flaw).collect(),
        );
    }

    /// Reports each resource whose state has changed.
    fn evaluate(&mut self, state: &DrbdState) {
        let mut split = Vec::new();
        for (name, known) in &mut self.names {
            let data = state.of(name);
            let flaw = match &data {
                Some(data) => data.flaw(),
                None if known.is_volume => Some(msg!(volume_not_attached)),
                None => Some(msg!(drbd_watch_down, name)),
            };
            let apart = data.as_ref().is_some_and(is_cut_off);
            known.apart = apart.then(|| known.apart.unwrap_or_else(Instant::now));
            let data = data.filter(|_| !known.is_volume);
            split.extend(data.and_then(|data| separation(name, &data, &known.nodes)));
            if known.flaw.as_ref() == Some(&flaw) {
                continue;
            }
            let why = flaw.clone().unwrap_or_default();
            if let Err(why) = self.conditions.set(&drbd_condition(name), flaw.is_some(), &why, None)
            {
                self.logger.say(Level::Warning, format!("DRBD resource {name}: {why}"));
            }
            match &flaw {
                Some(why) => self.logger.say(Level::Notice, format!("DRBD resource {name}: {why}")),
                None if known.flaw.is_some() => {
                    let text = format!("DRBD resource {name}: the local data is good again");
                    self.logger.say(Level::Notice, text);
                }
                None => {}
            }
            known.flaw = Some(flaw);
        }
        set_problems(&self.defects, (ProblemKind::DiskCopy, ""), split);
        let _ = self.ready.try_send(());
        self.board.wake.set();
    }

    /// Marks the local data as outdated if a remote owner keeps writing without this node.
    fn outdate(&mut self, state: &DrbdState) {
        for (name, known) in &mut self.names {
            let Some(since) = known.apart.filter(|since| since.elapsed() > AFTERWARDS) else {
                continue;
            };
            let Some(data) = state.of(name).filter(is_cut_off) else { continue };
            let Some(owner) = self.engine.status().and_then(|report| writer(&report, name, since))
            else {
                continue;
            };
            // Use `drbdsetup`: with DRBD 9, `drbdadm outdate` passes a name instead of a number.
            let failed = data.volumes.iter().find(|volume| {
                let mut command = Command::new("drbdsetup");
                command.args(["outdate", &volume.minor]);
                printed_by(command, LIMIT).is_none()
            });
            let text = match failed {
                None => outdated(name, &owner),
                Some(volume) => {
                    let minor = &volume.minor;
                    format!("DRBD resource {name}: `drbdsetup outdate {minor}` failed")
                }
            };
            self.logger.say(Level::Warning, text);
            known.apart = None;
        }
    }
}

fn set_problems(defects: &Defects, key: latido_driver::state::DefectKey, problems: Vec<Message>) {
    match problems.is_empty() {
        true => defects.clear(key),
        false => _ = defects.set(key, Message::join(problems, ". ")),
    }
}

fn outdated(name: &str, owner: &str) -> String {
    format!(
        "DRBD resource {name}: {owner} keeps writing without this node; the local data is marked \
         as outdated until DRBD has resynced it"
    )
}

/// Whether a peer may be writing data that this node does not receive.
///
/// Data written here without the peer has diverged, and an administrator must choose. If it were
/// marked as outdated, DRBD could no longer use it as the good copy.
fn is_cut_off(data: &DrbdResource) -> bool {
    let apart = !data.is_connected() && !data.is_alone();
    !data.primary && apart && data.is_up_to_date() && !data.has_outdated_peer()
}

/// The peer that runs the resource's group, if it has been heard from after the DRBD connection
/// ended.
fn writer(report: &Report, name: &str, since: Instant) -> Option<String> {
    if report.maintenance.is_some() {
        return None;
    }
    let mut groups = groups_with(report, name).filter(|group| group.state == Phase::Running);
    let owner = groups.next()?.owner.as_ref()?;
    let node = report.nodes.iter().find(|node| node.name == *owner && !node.me)?;
    let silent = Duration::from_millis(node.silence_ms?);
    (node.is_heard() && silent + AFTERWARDS < since.elapsed()).then(|| owner.clone())
}

/// The remedy when DRBD refuses to reconnect: one sentence for each possible choice.
fn separation(name: &str, data: &DrbdResource, nodes: &[String]) -> Option<Message> {
    // Require a disk: DRBD also stays standalone when it could not attach one.
    let apart = data.split || data.is_alone() && data.has_disk();
    if !apart || data.is_connected() {
        return None;
    }
    let begin = match data.split {
        true => msg!(drbd_watch_split, name),
        false => msg!(drbd_watch_standalone, name),
    };
    let keep = |node: &String| msg!(drbd_watch_keep, node, name);
    let choices = Message::join(nodes.iter().map(keep), "; ");
    Some(msg!(drbd_watch_choose, begin, choices))
}
