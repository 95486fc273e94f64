//! This node's downtime, estimated when its daemon starts. The history counts it as an outage
//! unless another node served the groups.
//!
//! A power cut leaves no record, so its time is estimated from the modification times of files that
//! the system writes regularly.
use crate::supervisor;
use latido_api::history::{Journal, Record};
use latido_messages::msg;
use latido_node::run_dir::SharedDeadlines;
use latido_platform::{calendar, clock};
use std::fs;
use std::path::Path;
use std::time::{Duration, SystemTime};

/// Files and directories that a running system modifies regularly.
const ACTIVITY_PATHS: [&str; 5] = [
    "/var/lib/systemd/timesync/clock",
    "/etc/fake-hwclock.data",
    "/var/lib/chrony/drift",
    "/var/log",
    "/var/log/journal",
];

/// Records the `started` event, unless only the engine was restarted.
pub(crate) fn note_start(journal: &Journal, deadlines: &Path) {
    if supervisor::is_started_again() {
        return;
    }
    let version = env!("CARGO_PKG_VERSION");
    let last = journal.after(journal.last().saturating_sub(1)).pop();
    let (cause, downtime) = match since_last_deadline(deadlines) {
        // Only the daemon was down, not the machine.
        Some(ago) => ("daemon", Some(ago)),
        None => ("boot", last_activity().and_then(|at| SystemTime::now().duration_since(at).ok())),
    };
    // The downtime began no earlier than the last event. A first start has none.
    let noted = last.map(|record| SystemTime::UNIX_EPOCH + Duration::from_secs_f64(record.time));
    let since = noted.and_then(|at| SystemTime::now().duration_since(at).ok());
    let downtime = downtime.zip(since).map(|(downtime, since)| downtime.min(since));
    journal.add(Record {
        cause: Some(cause.to_owned()),
        lost_ms: downtime.map(|downtime| downtime.as_millis() as f64),
        ..Record::saying("started", "notice", &msg!(daemon_started, version))
    });
}

/// The time since the latest group deadline that an engine of this boot set.
fn since_last_deadline(runtime_dir: &Path) -> Option<Duration> {
    let deadlines = SharedDeadlines::of(runtime_dir)?;
    let last = (0..SharedDeadlines::WORDS)
        .map(|index| deadlines.get(index))
        .max()
        .filter(|last| *last > 0)?;
    Some(Duration::from_micros(clock::now().micros().saturating_sub(last)))
}

/// The latest modification time before this boot.
fn last_activity() -> Option<SystemTime> {
    let now = SystemTime::now();
    let set = now.duration_since(SystemTime::UNIX_EPOCH).is_ok_and(calendar::is_set);
    let booted = now.checked_sub(Duration::from_micros(clock::now().micros())).filter(|_| set)?;
    let time = |path: &Path| fs::metadata(path).and_then(|known| known.modified()).ok();
    let mut times = Vec::new();
    for path in ACTIVITY_PATHS.map(Path::new) {
        times.extend(time(path));
        for entry in fs::read_dir(path).into_iter().flatten().flatten() {
            times.extend(time(&entry.path()));
            // The systemd journal keeps its files in one subdirectory per machine.
            let inner = path.ends_with("journal").then(|| fs::read_dir(entry.path()).ok());
            times.extend(
                inner.flatten().into_iter().flatten().flatten().filter_map(|one| time(&one.path())),
            );
        }
    }
    times.into_iter().filter(|at| *at < booted).max()
}
