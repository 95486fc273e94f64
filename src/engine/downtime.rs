//! This node's downtime, determined when its daemon starts: the history counts it as an outage, if
//! nobody else has served its groups meanwhile.
//!
//! A power cut leaves no word. But every system writes something now and then, and the time of the
//! last of these files is not far from the truth.
use crate::supervisor;
use latido_api::history::{Journal, Record};
use latido_messages::msg;
use latido_node::run_dir::SharedDeadlines;
use latido_platform::{calendar, clock};
use std::fs;
use std::path::Path;
use std::time::{Duration, SystemTime};

/// Files that a running system touches again and again, and directories of such.
const SIGNS: [&str; 5] = [
    "/var/lib/systemd/timesync/clock",
    "/etc/fake-hwclock.data",
    "/var/lib/chrony/drift",
    "/var/log",
    "/var/log/journal",
];

/// Notes that Latido has started, unless only its engine has.
pub(super) fn note_start(journal: &Journal, vouch: &Path) {
    if supervisor::is_started_again() {
        return;
    }
    let version = env!("CARGO_PKG_VERSION");
    let last = journal.since(journal.last().saturating_sub(1)).pop();
    let (cause, away) = match last_vouched(vouch) {
        // Its machine has gone on without it.
        Some(ago) => ("daemon", Some(ago)),
        None => ("boot", last_sign().and_then(|at| SystemTime::now().duration_since(at).ok())),
    };
    // It was there when it noted something for the last time; and whoever never was is not away.
    let noted = last.map(|record| SystemTime::UNIX_EPOCH + Duration::from_secs_f64(record.time));
    let since = noted.and_then(|at| SystemTime::now().duration_since(at).ok());
    let away = away.zip(since).map(|(away, since)| away.min(since));
    journal.note(Record {
        cause: Some(cause.to_owned()),
        lost_ms: away.map(|away| away.as_millis() as f64),
        ..Record::saying("started", "notice", &msg!(daemon_started, version))
    });
}

/// How long ago the last engine of this boot vouched for a group.
fn last_vouched(runtime_dir: &Path) -> Option<Duration> {
    let vouch = SharedDeadlines::of(runtime_dir)?;
    let last =
        (0..SharedDeadlines::WORDS).map(|index| vouch.get(index)).max().filter(|last| *last > 0)?;
    Some(Duration::from_micros(clock::now().micros().saturating_sub(last)))
}

/// When this machine wrote something for the last time before its present start.
fn last_sign() -> Option<SystemTime> {
    let now = SystemTime::now();
    let set = now.duration_since(SystemTime::UNIX_EPOCH).is_ok_and(calendar::is_set);
    let booted = now.checked_sub(Duration::from_micros(clock::now().micros())).filter(|_| set)?;
    let time = |path: &Path| fs::metadata(path).and_then(|known| known.modified()).ok();
    let mut signs = Vec::new();
    for sign in SIGNS.map(Path::new) {
        signs.extend(time(sign));
        for entry in fs::read_dir(sign).into_iter().flatten().flatten() {
            signs.extend(time(&entry.path()));
            // The journal has a directory for each machine.
            let inner = sign.ends_with("journal").then(|| fs::read_dir(entry.path()).ok());
            signs.extend(
                inner.flatten().into_iter().flatten().flatten().filter_map(|one| time(&one.path())),
            );
        }
    }
    signs.into_iter().filter(|at| *at < booted).max()
}
