//! The decision when a frozen primary is released, and when it rejoins its peer.
use crate::drbd::{self, DrbdResource};
use latido_api::placement::NodeRank;
use latido_api::report::{GroupReport, Report};
use latido_api::{Level, groups_with};
use latido_core::handicap::Handicaps;
use latido_core::io::Phase;
use latido_driver::NodeLog;
use latido_driver::state::EngineHandle;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// DRBD starts its handler, and acts on the exit code, within this time.
const HANDLER_DELAY: Duration = Duration::from_secs(5);

/// How far a resource's release has got.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum FreezeState {
    /// It is not frozen, or the handler is waiting.
    #[default]
    Normal,
    /// It has been frozen since then without a handler, as when no daemon was running.
    Unattended(Instant),
    /// The handler has refused to let it write alone.
    Refused,
    /// Its writes fail, and its group is being stopped.
    Released,
}

/// The file that exists while a resource is released, for the next engine.
fn marker(runtime: &Path, name: &str) -> PathBuf {
    runtime.join(format!("drbd-released-{}", name.replace('/', "_")))
}

/// Whether this node hears too few voters for any handler to succeed.
pub(super) fn lacks_majority(report: &Report) -> bool {
    let voters = || report.nodes.iter().chain(&report.witnesses);
    let heard = voters().filter(|voter| voter.me || voter.is_heard()).count();
    report.quorum.counts_majority() && 2 * heard <= voters().count()
}

/// Whether a disk's groups are stopping because this node has lost its clients' network, and `peer`
/// can take them. Any write without the peer would leave the only current copy on this node.
pub(super) fn is_leaving_for(peer: &str, disk: &str, report: &Report) -> bool {
    let can_take =
        |rank: &NodeRank| rank.node == peer && rank.heaviest_of(Handicaps::VETOES).is_none();
    let is_leaving = |group: &GroupReport| {
        group.local == Phase::Stopping && !group.able && group.health.ranking.iter().any(can_take)
    };
    groups_with(report, disk).map(is_leaving).min() == Some(true)
}

impl FreezeState {
    /// The state in which an earlier engine has left a resource.
    pub(super) fn recall(runtime: &Path, name: &str) -> FreezeState {
        if marker(runtime, name).exists() { FreezeState::Released } else { FreezeState::Normal }
    }

    /// Whether it has just frozen, so that its group may begin to stop at any moment.
    pub(super) fn is_recent(self) -> bool {
        matches!(self, FreezeState::Unattended(since) if since.elapsed() < HANDLER_DELAY)
    }

    /// Takes the next step. Call it only while no handler is waiting.
    pub(super) fn advance(
        &mut self,
        data: &DrbdResource,
        (runtime, engine): (&Path, &EngineHandle),
        logger: &NodeLog,
    ) {
        let name = &data.name;
        let log = |level, text: &str| logger.say(level, format!("DRBD resource {name}: {text}"));
        if *self == FreezeState::Normal && data.is_frozen() {
            *self = FreezeState::Unattended(Instant::now());
        }
        *self = match (*self, data.is_frozen()) {
            (FreezeState::Released, false) if data.primary && !data.has_disk() => return,
            (FreezeState::Released, false) => {
                match (!data.has_disk()).then(|| drbd::rejoin(name)) {
                    Some(Ok(())) => log(Level::Notice, "its disk is attached again"),
                    Some(Err(why)) => {
                        log(Level::Error, &format!("{why}; run `drbdadm adjust {name}`"))
                    }
                    None => {}
                }
                let _ = fs::remove_file(marker(runtime, name));
                FreezeState::Normal
            }
            (_, false) => FreezeState::Normal,
            (_, true) if !self.is_due(engine, name) => return,
            (_, true) => {
                // If this fails, an administrator is needed only if the engine restarts right now.
                let _ = fs::write(marker(runtime, name), "");
                log(Level::Warning, "this node may not write alone, so its pending writes fail");
                if let Err(why) = drbd::release(data) {
                    log(Level::Error, &format!("cannot release its frozen writes: {why}"));
                }
                FreezeState::Released
            }
        };
    }

    /// Whether to release the disk now. One used by hand stays frozen until its peer returns.
    fn is_due(self, engine: &EngineHandle, name: &str) -> bool {
        let Some(report) = engine.status() else { return false };
        let is_in = |phases: [Phase; 2]| {
            groups_with(&report, name).any(|group| phases.iter().any(|it| group.local == *it))
        };
        let is_stopping = is_in([Phase::Stopping, Phase::Blocked]);
        match self {
            FreezeState::Unattended(since) => {
                is_stopping && (lacks_majority(&report) || since.elapsed() >= HANDLER_DELAY)
            }
            _ => {
                is_stopping
                    || report.maintenance.is_none() && is_in([Phase::Starting, Phase::Running])
            }
        }
    }
}
