//! The supervision of the process that keeps each volume, its latest report, and what it needs
//! from the engine.
use super::requests::{DiskRequests, disk_id};
use crate::volume::{KeeperInput, KeeperReport, KeeperTask, uses_host_system};
use latido_api::volumes::VolumeReport;
use latido_config::ClusterKeys;
use latido_config::keys::volume_key;
use latido_core::outdating::{CopyInput, Stamp};
use latido_core::wire::NameHash;
use latido_driver::SensorContext;
use latido_driver::state::SensorEvent;
use latido_messages::{Message, MessageTable, msg};
use latido_platform::backoff::Backoff;
use latido_platform::mailbox;
use latido_platform::output::ScriptOutput;
use latido_platform::process::{self, Launch, wait_readable};
use latido_platform::supervised::{RespawnPolicy, SupervisedChild, own_command};
use latido_platform::thread::lock;
use latido_platform::threads;
use std::collections::BTreeMap;
use std::io;
use std::os::fd::OwnedFd;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

const PAUSES: Backoff = Backoff::millis(1_000, 30_000);
const RESTART: RespawnPolicy = RespawnPolicy {
    pause: |step| PAUSES.nth(step),
    first_step: 0,
    stable_after: SILENCE,
    silence: Some(SILENCE),
};
/// A keeper that has printed nothing for this long is killed.
const SILENCE: Duration = Duration::from_secs(60);
/// Shorter than the keeper's own interval, so that it has a verdict by its next turn.
const POLL_INTERVAL: Duration = Duration::from_millis(700);
/// The interval at which a rotation of the cluster key is noticed.
const KEYS_INTERVAL: Duration = Duration::from_secs(10);
/// How long the daemon's start waits for its volumes, so that their state is known before a claim.
const FIRST_ATTACH: Duration = Duration::from_secs(3);

/// The keepers' latest reports, by the names of the group and the volume.
#[derive(Clone, Default)]
pub(super) struct VolumeReports(Arc<Mutex<BTreeMap<(String, String), KeeperReport>>>);

impl VolumeReports {
    fn set(&self, group: &str, report: KeeperReport) {
        lock(&self.0).insert((group.to_owned(), report.volume.name.clone()), report);
    }

    pub(super) fn of(&self, group: &str, messages: &mut MessageTable) -> Vec<VolumeReport> {
        let table = lock(&self.0);
        let reports = table.iter().filter(|((of, _), _)| of == group);
        let volumes = reports.map(|((_, name), KeeperReport { volume, problems, .. })| {
            let mut volume = volume.clone();
            let problems = problems.iter().map(|text| msg!(volume_labelled, name, text));
            volume.problems = problems.map(|problem| messages.add(&problem)).collect();
            volume
        });
        volumes.collect()
    }
}

/// Starts a keeper for each volume of which this node has a copy.
///
/// # Errors
/// Cannot start a thread.
pub(super) fn start(
    cx: &SensorContext<'_>,
    board: &Arc<DiskRequests>,
) -> io::Result<VolumeReports> {
    let reports = VolumeReports::default();
    let (waiting, all_reported) = channel();
    for (volume, group) in cx.config.volumes_on(cx.me) {
        let cables = cx.config.links.iter().filter(|link| link.direct);
        let task = KeeperTask {
            volume: volume.clone(),
            uses_host_system: uses_host_system(group),
            cables: cables.filter_map(|it| it.medium.interface().map(str::to_owned)).collect(),
        };
        let (reports, waiting) = (reports.clone(), waiting.clone());
        reports.set(&group.name, unknown(&task, None));
        let relay = KeeperRelay {
            disk: disk_id(&volume.name),
            board: board.clone(),
            senses: cx.events.clone(),
            stamp: None,
            peer: group.prefer.iter().copied().find(|node| *node != cx.me).unwrap_or(cx.me),
            keys: (cx.config.keys.derived(volume_key), Instant::now()),
            current_keys: cx.current_keys.clone(),
            keeper: None,
        };
        threads::VOLUME.start(move || supervise(&task, &reports, relay, Some(waiting)))?;
    }
    drop(waiting);
    if cx.is_first {
        let _ = all_reported.recv_timeout(FIRST_ATTACH);
    }
    Ok(reports)
}

fn unknown(task: &KeeperTask, why: Option<Message>) -> KeeperReport {
    let problems = why.into_iter().map(|why| msg!(volume_keeper_ended, why)).collect();
    KeeperReport { volume: VolumeReport::named(&task.volume.name), problems, stamp: Stamp::Pending }
}

/// Passes the keeper's stamp to the core, and its [`KeeperInput`] to the keeper.
struct KeeperRelay {
    disk: NameHash,
    board: Arc<DiskRequests>,
    senses: mailbox::Sender<SensorEvent>,
    /// What the core was last given.
    stamp: Option<Stamp>,
    /// The keeper's standard input, and what it was last given.
    keeper: Option<(OwnedFd, KeeperInput)>,
    /// The index of the node with the other copy.
    peer: usize,
    /// The keys, and when they were read.
    keys: (Vec<(u8, [u8; 32])>, Instant),
    current_keys: Arc<dyn Fn() -> Option<ClusterKeys> + Send + Sync>,
}

impl KeeperRelay {
    fn give_stamp(&mut self, stamp: Stamp) {
        if self.stamp.replace(stamp) != Some(stamp) {
            self.senses.put(SensorEvent::Copy(self.disk, CopyInput::Stamp(stamp)));
        }
    }

    fn input(&mut self) -> KeeperInput {
        if self.keys.1.elapsed() >= KEYS_INTERVAL {
            self.keys.1 = Instant::now();
            if let Some(keys) = (self.current_keys)() {
                self.keys.0 = keys.derived(volume_key);
            }
        }
        let standing = self.board.standing(self.disk);
        KeeperInput {
            verdict: (standing.stamp, standing.verdict),
            keys: self.keys.0.clone(),
            is_peer_too_old: self.board.cannot_encrypt(self.peer),
        }
    }

    /// If the pipe is full, the next call tries again. Such a short write is never split.
    fn give_input(&mut self) {
        let new = self.input();
        if let Some((pipe, given)) = self.keeper.as_mut().filter(|(_, given)| *given != new)
            && let Ok(json) = serde_json::to_string(&new)
            && rustix::io::write(pipe, (json + "\n").as_bytes()).is_ok()
        {
            *given = new;
        }
    }
}

/// Returns the keeper's standard input.
fn spawn(
    task: &KeeperTask,
    first: &KeeperInput,
    keeper: &mut SupervisedChild,
) -> io::Result<OwnedFd> {
    let command = own_command("volume-keeper");
    let lines = format!("{}\n{}\n", serde_json::to_string(task)?, serde_json::to_string(first)?);
    let (reader, mut input) = io::pipe()?;
    rustix::fs::fcntl_setfl(&input, rustix::fs::OFlags::NONBLOCK)?;
    io::Write::write_all(&mut input, lines.as_bytes())?;
    let (child, pipe) = process::spawn(command, Launch::reading(reader))?;
    let label = format!("volume {}", task.volume.name);
    let output = ScriptOutput::new(pipe, module_path!(), label, log::Level::Warn);
    keeper.started(child, output.with_records());
    Ok(input.into())
}

/// Runs and restarts a volume's keeper. `waiting` is dropped at its first report.
fn supervise(
    task: &KeeperTask,
    reports: &VolumeReports,
    mut relay: KeeperRelay,
    mut waiting: Option<Sender<()>>,
) {
    let mut keeper = SupervisedChild::new(RESTART);
    let mut logged = Vec::new();
    let mut publish = |report: KeeperReport, relay: &mut KeeperRelay| {
        let stamp = report.stamp;
        for problem in report.problems.iter().filter(|it| !logged.contains(*it)) {
            log::warn!("volume {}: {problem}", task.volume.name);
        }
        logged.clone_from(&report.problems);
        reports.set(&task.volume.group, report);
        waiting.take();
        relay.give_stamp(stamp);
    };
    loop {
        if keeper.is_due() {
            let first = relay.input();
            match spawn(task, &first, &mut keeper) {
                Ok(pipe) => relay.keeper = Some((pipe, first)),
                Err(error) => {
                    publish(unknown(task, Some(Message::from(&error))), &mut relay);
                    keeper.back_off();
                }
            }
        }
        wait_readable(&[keeper.output_fd(), keeper.exit_fd()], Some(POLL_INTERVAL));
        relay.give_input();
        let news = keeper.poll();
        if news.has_output
            && let Ok(report) = serde_json::from_slice(keeper.record())
        {
            publish(report, &mut relay);
        }
        if let Some(run) = news.ended {
            publish(unknown(task, Some(run.explain("latido volume-keeper".into()))), &mut relay);
            relay.keeper = None;
            keeper.reset_if_stable(run.uptime);
            keeper.back_off();
        }
    }
}
