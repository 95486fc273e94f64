//! The results of tracked checks. Each is a condition, which the checks companion sets.
use super::facts::Facts;
use super::shared_threads::SharedThreads;
use latido_api::Level;
use latido_api::checks::TrackingTask;
use latido_api::event_log::log_event;
use latido_api::protocol::ControlReply;
use latido_config::TrackedCheck;
use latido_core::group_input::GroupInput;
use latido_core::id::GroupId;
use latido_core::time;
use latido_core::tracking::Tracking;
use latido_driver::state::Conditions;
use latido_driver::state::SensorEvent;
use latido_messages::{Message, msg};
use latido_platform::clock;
use latido_platform::mailbox::Sender;
use latido_platform::threads;
use std::time::{Duration, Instant};

/// How long the companion may take to start.
const COMPANION_START: Duration = Duration::from_secs(10);
/// How long a notify program may take to start a tracked service.
const SERVICE_START: Duration = Duration::from_secs(10);

/// Discards results that no longer apply, or all results if this is the daemon's `first` engine.
/// Times out the checks with no first result.
pub(crate) fn start(facts: &Facts, first: bool, shared: &SharedThreads) {
    let (mut checks, conditions) = (facts.tracked.clone(), facts.conditions.clone());
    let subject = |it: &TrackedCheck| (it.condition.clone(), it.track.subject());
    conditions.track(checks.iter().map(subject).collect(), first);
    if checks.is_empty() {
        return;
    }
    // `latido apply` waits until the checks have passed again: the reload may have broken them.
    for check in checks.iter().filter(|it| conditions.is_bad(&it.condition) == Some(false)) {
        record(check, None, &msg!(tracking_inherited), &conditions);
    }
    let begun = Instant::now();
    shared.add(threads::SENSES, move || {
        checks.retain(|it| conditions.is_bad(&it.condition).is_none());
        for check in checks.iter().filter(|it| begun.elapsed() > first_result_timeout(it)) {
            record(check, Some(0), &msg!(tracking_no_result), &conditions);
        }
        (!checks.is_empty()).then_some(Duration::from_secs(1))
    });
}

/// How long a group waits for a check's first result.
fn first_result_timeout(check: &TrackedCheck) -> Duration {
    COMPANION_START + if check.is_required() { check.track.check.timeout } else { Duration::ZERO }
}

/// How long a new owner gets to pass a check that it failed as a standby.
pub(super) fn turn_length(check: &TrackedCheck) -> Duration {
    let check = &check.track.check;
    SERVICE_START + check.every * check.rise
}

/// Makes the nodes take turns with each group whose tracked checks fail everywhere.
pub(crate) fn announce_turns(facts: &Facts, engine: &Sender<SensorEvent>) {
    for id in GroupId::all().take(facts.names.groups.len()) {
        let own = facts.tracked.iter().filter(|it| it.groups.iter().any(|it| it.0 == id.index()));
        if let Some(length) = own.map(turn_length).max() {
            engine.put(SensorEvent::Group(id, GroupInput::TurnLength(latido_config::span(length))));
        }
    }
}

/// Returns the worst result among a group's tracked checks, and the time when the oldest current
/// failure began.
pub(crate) fn of_group(
    group: usize,
    checks: &[TrackedCheck],
    conditions: &Conditions,
) -> (Tracking, time::Instant) {
    let (mut worst, mut since) = (Tracking::Passing, clock::now());
    for check in checks {
        for (_, required) in check.groups.iter().filter(|(index, _)| *index == group) {
            worst = worst.max(match conditions.is_bad(&check.condition) {
                None => Tracking::Pending,
                Some(false) => Tracking::Passing,
                Some(true) if *required => Tracking::Forbidden,
                Some(true) => Tracking::Failing,
            });
            since = conditions.bad_since(&check.condition).map_or(since, |it| it.min(since));
        }
    }
    (worst, since)
}

/// The tracked checks that the companion must run.
pub(crate) fn tasks(facts: &Facts) -> Vec<TrackingTask> {
    let task = |TrackedCheck { condition, track, .. }: &TrackedCheck| TrackingTask {
        condition: condition.clone(),
        check: track.check.clone(),
        invert: track.invert,
        failed: facts.conditions.is_bad(condition),
    };
    facts.tracked.iter().map(task).collect()
}

/// The companion's result of a tracked check, or of one that is repeated against an owner.
pub(crate) struct TrackedResult<'a> {
    pub(crate) name: &'a str,
    /// For a repeated check: its verdict, and the owner that was asked.
    pub(crate) state: Option<&'a str>,
    pub(crate) node: Option<&'a str>,
    /// For a tracked check: how long it has been failing.
    pub(crate) bad_for_ms: Option<u64>,
    pub(crate) answer: Message,
}

/// Takes a result from the companion.
pub(crate) fn take_result(result: TrackedResult<'_>, facts: &Facts) -> ControlReply {
    if let Some(reply) = facts.outside.as_ref().and_then(|it| it.take(&result, &facts.obstacles)) {
        return reply;
    }
    let Some(check) = facts.tracked_as(result.name) else {
        return ControlReply::no("no such check", "request the list again");
    };
    facts.owner_checks.take(check, (result.bad_for_ms, result.answer), facts);
    ControlReply::done(None)
}

/// Records a check's result. `bad_for_ms`: how long it has been failing; `None` if it passes.
pub(crate) fn record(
    check: &TrackedCheck,
    bad_for_ms: Option<u64>,
    answer: &Message,
    conditions: &Conditions,
) {
    let (bad, ago) = (bad_for_ms.is_some(), time::Duration::from_millis(bad_for_ms.unwrap_or(0)));
    let (name, label) = (&check.condition, check.track.check.kind.text());
    let why = if answer.is_empty() { label.into() } else { msg!(labelled, label, text = answer) };
    if conditions.is_bad(name).unwrap_or(false) != bad {
        let level = if bad { Level::Warning } else { Level::Notice };
        log_event(level, name, &msg!(tracking_changed, bad, why));
    }
    if let Err(why) = conditions.set_since(name, (bad, clock::now() - ago), &why, None) {
        log_event(Level::Error, name, &why);
    }
}
