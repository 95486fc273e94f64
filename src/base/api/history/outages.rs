//! The outages of a group: the one derivation for `latido report`, the page, the metrics and the
//! notifications.
//!
//! An outage is the gap between two periods of service (`periods`). As long as any node writes
//! records without periods, those are matched by their times instead (`legacy`).
use super::{HEALTH_EVENT, Outage, Record, Span, legacy, periods};
use latido_messages::Message;

/// The cause of an outage whose beginning no record has.
pub const UNRECORDED: &str = "unrecorded";

/// An outage, with what identifies and explains it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NamedOutage {
    /// Its times and its cause.
    pub outage: Outage,
    /// The periods before and after it, and the nodes' first records of it. Two nodes mean the same
    /// outage if they share a name. An outage without periods has none.
    pub names: Vec<String>,
    /// Its cause in words, if a record has them.
    pub why: Option<Message>,
    /// The group's owner when it failed.
    pub owner: Option<String>,
    /// Its beginning, or for a blackout the time at which a node ran again.
    pub noticed: f64,
    /// When it was first recorded.
    pub recorded: f64,
    /// The nodes that have recorded it.
    pub observers: Vec<String>,
    /// No daemon ran during a part of it.
    pub is_unattended: bool,
    /// Its end is known only from a node that stood still, and may have been much earlier.
    pub is_end_guessed: bool,
}

/// The name that an outage has after the period `id`.
pub fn name_after(id: u32) -> String {
    format!("{id:08x}")
}

/// The name that an outage has once the period `id` has ended it.
pub(super) fn name_before(id: u32) -> String {
    format!("-{id:08x}")
}

/// The time that the [merged](super::merge()) records cover up to `to`, and a group's outages,
/// oldest first. Records without a time are ignored.
pub fn outages<'a>(
    records: impl IntoIterator<Item = &'a Record, IntoIter: Clone>,
    group: &str,
    to: f64,
) -> (Span, Vec<NamedOutage>) {
    let records = records.into_iter();
    let is_about = |it: &&Record| it.group.as_deref() == Some(group);
    let counts = |it: &&Record| it.time > 0.0 && (is_about(it) || it.event == "started");
    let all: Vec<&Record> = records.clone().filter(counts).collect();
    let is_old = |it: &&Record| {
        it.period.is_none()
            && [HEALTH_EVENT, "group-running", "group-stopping"].contains(&&*it.event)
    };
    let absences = records.clone().filter(|it| it.time > 0.0 && periods::is_absence(it));
    let new = all.iter().copied().filter(|it| !is_old(it));
    let (known, new) = periods::gaps(new.chain(absences), to);
    let Some(last_old) = all.iter().rposition(is_old) else { return (known, new) };
    // The first period after the last old record ends what the old records have begun.
    let is_period =
        |it: &&Record| it.event == HEALTH_EVENT && it.cause.as_deref() == Some("serving");
    let Some(first) = all[last_old + 1..].iter().position(is_period) else {
        return legacy::outages(&Vec::from_iter(records), &all, to);
    };
    let old = &all[..last_old + first + 2];
    let since = old[old.len() - 1].time;
    let (known, mut outages) = legacy::outages(&Vec::from_iter(records), old, since);
    outages.extend(new.into_iter().filter(|it| it.recorded > since));
    (Span { to, ..known }, outages)
}
