//! The supervision of the process that keeps each volume, and its latest report.
use crate::control::CompanionReports;
use crate::supervised::{RespawnPolicy, SupervisedChild, own_command};
use latido_api::volumes::VolumeReport;
use latido_config::NodeConfig;
use latido_messages::{Message, msg};
use latido_platform::backoff::Backoff;
use latido_platform::output::ScriptOutput;
use latido_platform::process::{spawn_told, wait_readable};
use latido_platform::thread;
use latido_resource::volume::{KeeperReport, KeeperTask, uses_host_system};
use std::io;
use std::sync::mpsc::{Sender, channel};
use std::time::{Duration, Instant};

const STACK: usize = 256 << 10;
const PAUSES: Backoff = Backoff::millis(1_000, 30_000);
const RESTART: RespawnPolicy =
    RespawnPolicy { pause: |step| PAUSES.nth(step), first_step: 0, stable_after: SILENCE };
/// A keeper that has reported nothing for this long is killed.
const SILENCE: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long the daemon's start waits for its volumes, so that their state is known before a claim.
const FIRST_ATTACH: Duration = Duration::from_secs(3);

/// Starts a keeper for each volume of which this node has a copy. `first`: nothing runs here yet.
///
/// # Errors
/// Cannot start a thread.
pub(super) fn start(
    (config, me): (&NodeConfig, usize),
    reports: &CompanionReports,
    first: bool,
) -> io::Result<()> {
    let (waiting, all_reported) = channel();
    for (volume, group) in config.volumes_on(me) {
        let task = KeeperTask { volume: volume.clone(), uses_host_system: uses_host_system(group) };
        let (reports, waiting) = (reports.clone(), waiting.clone());
        reports.set_volume(&group.name, unknown(&task, None));
        thread::start("volume", STACK, move || supervise(&task, &reports, Some(waiting)))?;
    }
    drop(waiting);
    if first {
        let _ = all_reported.recv_timeout(FIRST_ATTACH);
    }
    Ok(())
}

fn unknown(task: &KeeperTask, why: Option<Message>) -> KeeperReport {
    let problems = why.into_iter().map(|why| msg!(volume_keeper_ended, why)).collect();
    KeeperReport { volume: VolumeReport::named(&task.volume.name), problems }
}

fn spawn(task: &KeeperTask, keeper: &mut SupervisedChild) -> io::Result<()> {
    let (child, pipe) = spawn_told(own_command("volume-keeper"), &serde_json::to_vec(task)?)?;
    let label = format!("volume {}", task.volume.name);
    let output = ScriptOutput::new(pipe, module_path!(), label, log::Level::Warn);
    keeper.started(child, output.with_records());
    Ok(())
}

/// Runs and restarts a volume's keeper. `waiting` is dropped at its first report.
fn supervise(task: &KeeperTask, reports: &CompanionReports, mut waiting: Option<Sender<()>>) {
    let (mut keeper, mut last_heard) = (SupervisedChild::new(RESTART), Instant::now());
    let mut logged = Vec::new();
    let mut publish = |report: KeeperReport| {
        for problem in report.problems.iter().filter(|it| !logged.contains(*it)) {
            log::warn!("volume {}: {problem}", task.volume.name);
        }
        logged.clone_from(&report.problems);
        reports.set_volume(&task.volume.group, report);
        waiting.take();
    };
    loop {
        if keeper.is_due() {
            last_heard = Instant::now();
            if let Err(error) = spawn(task, &mut keeper) {
                publish(unknown(task, Some(Message::from(&error))));
                keeper.back_off();
            }
        }
        wait_readable(&[keeper.output_fd(), keeper.exit_fd()], Some(POLL_INTERVAL));
        if keeper.read_output()
            && let Ok(report) = serde_json::from_slice(keeper.record())
        {
            last_heard = Instant::now();
            publish(report);
        }
        let hung = (last_heard.elapsed() > SILENCE).then(|| keeper.kill()).flatten();
        if let Some(run) = hung.or_else(|| Some(keeper.reap()?.1)) {
            publish(unknown(task, Some(run.explain("latido volume-keeper".into()))));
            keeper.reset_if_stable(run.uptime);
            keeper.back_off();
        }
    }
}
