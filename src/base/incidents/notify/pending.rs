//! Pending notifications of a channel, and when they are due.
use super::NotifyChannel;
use super::incident::{EventWeight, Incident, IncidentEvent, Notified};
use super::ledger::IncidentLog;
use super::snapshot::{CUT_OFF, GroupService, ServingSnapshot};
use latido_api::health::HealthState;
use latido_api::problems::ProblemNotice;

/// Seconds that a link must stay down before it is notified.
const HOLD_DOWN: f64 = 60.0;
/// Extra seconds to wait for a takeover or start, so that the notification can name the new owner.
const SETTLE_TIME: f64 = 20.0;
/// Incidents per subject and hour that are notified without throttling.
const THROTTLE_AFTER: usize = 4;
/// Like `THROTTLE_AFTER`, for outages. An ongoing outage waits at most for the first of
/// [`THROTTLE_DELAYS`].
const THROTTLE_OUTAGES_AFTER: usize = 12;
/// Seconds between throttled notifications. The last value repeats.
const THROTTLE_DELAYS: [f64; 2] = [60.0, 600.0];

/// An incident that needs a notification.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct IncidentUpdate {
    pub(super) incident: Incident,
    /// It has been notified before.
    pub(super) known: bool,
    /// This is a reminder of an unacknowledged incident.
    pub(super) again: bool,
    /// The keys of its takeovers that an outage's all-clear has told already.
    pub(super) old_news: Vec<String>,
}

/// The contents of a channel's next notification.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct DueUpdates {
    pub(super) parts: Vec<IncidentUpdate>,
    /// When to send it, or `None` if nothing is pending.
    pub(super) due: Option<f64>,
}

/// Whether an event passes the channel's `events` and `groups` filters.
fn wants(channel: &NotifyChannel, event: &IncidentEvent) -> bool {
    let (events, groups) = (&channel.notify.events, &channel.notify.groups);
    let class = match events.is_empty() {
        true => event.weight != EventWeight::OptIn,
        false => events.iter().any(|class| class == event.class.word()),
    };
    class && (groups.is_empty() || event.group.as_ref().is_some_and(|one| groups.contains(one)))
}

/// The next notification of a channel.
pub(super) fn next_notification(
    ledger: &IncidentLog,
    channel: &NotifyChannel,
    snapshot: &ServingSnapshot,
) -> DueUpdates {
    let all = ledger.incidents.iter().filter(|incident| !is_explained(ledger, incident));
    let all = all.filter(|incident| !incident.is_harmless() && is_confirmed(incident, snapshot));
    let all = all.filter(|incident| !ledger.is_covered(incident, channel));
    let parts = all.filter_map(|one| {
        let (due, mut update) =
            of(one, channel, snapshot, ledger.throttled_until(one, &channel.id))?;
        update.note_takeovers(ledger, channel, snapshot);
        Some((due, update))
    });
    let mut parts: Vec<(f64, IncidentUpdate)> = parts.collect();
    wait_for_all_clears(&mut parts, channel);
    let Some(first) = parts.iter().map(|(due, _)| *due).min_by(f64::total_cmp) else {
        return DueUpdates::default();
    };
    // Batch the updates that are due within `gather` of the first, or already overdue.
    let together = (first + channel.notify.gather.as_secs_f64()).max(snapshot.now);
    parts.retain(|(due, _)| *due <= together);
    let parts: Vec<IncidentUpdate> = parts.into_iter().map(|(_, part)| part).collect();
    let settled = parts.iter().all(|part| part.again || snapshot.is_settled(&part.incident));
    let due = if settled { first } else { first + SETTLE_TIME };
    let urgent = parts.iter().any(|part| snapshot.is_urgent(&part.incident));
    let quiet = channel
        .notify
        .quiet
        .filter(|_| !urgent)
        .and_then(|hours| snapshot.quiet_seconds_left(hours));
    let due = quiet.map_or(due, |left| due.max(snapshot.now + left));
    DueUpdates { parts, due: Some(due) }
}

impl IncidentUpdate {
    /// Adds the downtime of the takeovers that it tells, and marks those that it does not tell.
    fn note_takeovers(
        &mut self,
        ledger: &IncidentLog,
        channel: &NotifyChannel,
        snapshot: &ServingSnapshot,
    ) {
        let one = &mut self.incident;
        let is_notified =
            |it: &&Incident| one.will_notify(it, &channel.id) && ledger.is_covered(it, channel);
        let lost = |it: &Incident| Some((it.kind().1.to_owned(), it.outage.as_ref()?.lost * 1e3));
        let lost = Vec::from_iter(ledger.incidents.iter().filter(is_notified).filter_map(lost));
        // Stored data: a ledger from before 0.4.0 has them in the incident.
        one.lost.retain(|_, _| !self.known);
        one.lost.extend(lost);
        let has_reconnected = one.has(CUT_OFF) && one.ended.is_some();
        for takeover in one.events.clone() {
            let Some(group) = takeover.taken().filter(|it| !one.lost.contains_key(*it)) else {
                continue;
            };
            if has_reconnected || snapshot.group(group).and_then(GroupService::server).is_none() {
                one.events.push(super::outage::unfinished(&takeover));
            }
            if !self.again && ledger.is_old_news(&takeover, &channel.id) {
                self.old_news.push(takeover.key);
            }
        }
    }
}

/// Delays a takeover's message until the one about the end of that group's outage is due.
fn wait_for_all_clears(parts: &mut [(f64, IncidentUpdate)], channel: &NotifyChannel) {
    let ends = parts.iter().filter(|it| it.1.incident.outage.is_some()).filter_map(|(due, it)| {
        let latest = it.incident.ended? + channel.notify.gather.as_secs_f64();
        Some((it.incident.kind().1.to_owned(), due.min(latest)))
    });
    for (group, end) in Vec::from_iter(ends) {
        for (due, update) in parts.iter_mut() {
            if update.incident.events.iter().any(|it| it.taken() == Some(&group)) {
                *due = due.max(end);
            }
        }
    }
}

/// False for an open outage or death that the engine's status does not confirm, and for the start
/// of a group that was removed while this node was off.
pub(super) fn is_confirmed(incident: &Incident, snapshot: &ServingSnapshot) -> bool {
    let Some(facts) = &incident.outage else {
        let is_running = snapshot.running.iter().any(|node| incident.kind() == ("node", node));
        return incident.ended.is_some() || !is_running;
    };
    let group = snapshot.group(incident.kind().1);
    let is_removed = facts.follows_stop && group.is_none_or(|it| it.is_missing_on_a_peer);
    if is_removed && incident.notified.is_empty() {
        return false;
    }
    let lasts = |group: &GroupService| group.is_unserved() && group.health != HealthState::Unknown;
    incident.ended.is_some() || group.is_some_and(lasts)
}

/// Whether a link failure is explained by a node that is off: either the node is one end of the
/// link, or it went off at about the same time. A fault at one end of the link explains it too.
pub(super) fn is_explained(ledger: &IncidentLog, incident: &Incident) -> bool {
    let ("link", link) = incident.kind() else { return false };
    let (ends, name) = link.split_once('/').unwrap_or((link, ""));
    let explains = |one: &Incident| {
        let together = (one.began - incident.began).abs() < HOLD_DOWN;
        let is_end = |node| ends.split(' ').any(|end| end == node);
        let is_off = |event: &IncidentEvent| ["dead", "left"].contains(&event.key.as_str());
        one.ended.is_none()
            && match one.kind() {
                ("node", node) => one.events.iter().any(is_off) && (together || is_end(node)),
                // Both ends of a direct cable lose their carrier. The first by name stands for it.
                ("link", other) => other.split_once('/').is_some_and(|(node, other)| {
                    let is_first = together && node < ends;
                    let is_cause = if ends.contains(' ') { is_end(node) } else { is_first };
                    other == name && !node.contains(' ') && is_cause
                }),
                _ => false,
            }
    };
    ledger.incidents.iter().any(explains)
}

impl Incident {
    /// Whether two incidents share a rate limit. A group's outages and switchovers must not delay
    /// the news of its conflict copies or split brain.
    pub(super) fn is_throttled_with(&self, other: &Incident) -> bool {
        let kind = |it: &Incident| (it.outage.is_some(), it.needs_attention());
        self.subject == other.subject && kind(self) == kind(other)
    }
}

impl IncidentLog {
    /// Whether another incident says what there is to say about one that has ended. A takeover's
    /// message has the length of its outage, and no all-clear is sent after a relapse.
    fn is_covered(&self, incident: &Incident, channel: &NotifyChannel) -> bool {
        let Some(ended) = incident.ended.filter(|_| !incident.is_one_off()) else { return false };
        let sent = incident.notified.get(&channel.id);
        if incident.outage.is_some() {
            let notifies = |node: &Incident| node.will_notify(incident, &channel.id);
            return sent.is_none() && self.incidents.iter().any(notifies);
        }
        let mut serious = incident.events.iter().filter(|it| it.weight == EventWeight::Serious);
        if sent.is_none() {
            // A takeover that became known late is no news after its outage's all-clear.
            let is_old = |event| self.is_old_news(event, &channel.id);
            return incident.events.iter().any(is_old) && serious.all(is_old);
        }
        let is_relapse = |it: &Incident| {
            let is_notified = it.ended.is_none() || it.notified.contains_key(&channel.id);
            it.subject == incident.subject && it.began >= ended && !it.is_one_off() && is_notified
        };
        let is_sent = |event: &IncidentEvent| sent.is_some_and(|it| it.events.contains(&event.key));
        serious.all(is_sent) && self.incidents.iter().any(is_relapse)
    }

    /// The earliest time to notify a subject that keeps failing.
    fn throttled_until(&self, incident: &Incident, channel: &str) -> f64 {
        let often = if incident.outage.is_some() { THROTTLE_OUTAGES_AFTER } else { THROTTLE_AFTER };
        let Some(more) = self.recent_count(incident).checked_sub(often) else { return f64::MIN };
        if incident.outage.is_some() && incident.ended.is_none() {
            return incident.began + THROTTLE_DELAYS[0];
        }
        let same = self.incidents.iter().filter(|one| one.is_throttled_with(incident));
        let sent_at = same.filter_map(|one| one.notified.get(channel)).map(|known| known.at);
        sent_at.fold(f64::MIN, f64::max) + THROTTLE_DELAYS[more.min(THROTTLE_DELAYS.len() - 1)]
    }
}

fn of(
    incident: &Incident,
    channel: &NotifyChannel,
    snapshot: &ServingSnapshot,
    earliest: f64,
) -> Option<(f64, IncidentUpdate)> {
    let (notify, now) = (&channel.notify, snapshot.now);
    let none = Notified::default();
    let known = incident.notified.get(&channel.id).unwrap_or(&none);
    let wanted = || incident.events.iter().filter(|event| wants(channel, event));
    let fresh = wanted().filter(|event| !known.events.contains(&event.key));
    let is_known = wanted().any(|event| known.events.contains(&event.key));
    let gather = notify.gather.as_secs_f64();
    let hold_down = match (&incident.outage, incident.problem().map(|it| it.0.policy().notice)) {
        (Some(facts), _) => facts.grace(),
        (_, Some(ProblemNotice::After(seconds))) => seconds.into(),
        _ if incident.kind().0 == "link" => HOLD_DOWN,
        _ => 0.0,
    };
    // An outage may turn out to go on.
    let settling = if incident.outage.is_some() { 1.5 * super::outage::RELAPSE } else { 0.0 };
    let part = |again| IncidentUpdate {
        incident: incident.clone(),
        known: is_known,
        again,
        old_news: Vec::new(),
    };
    let first = |events: Vec<&IncidentEvent>, delay: f64| {
        let first = events.iter().map(|event| event.at).min_by(f64::total_cmp)?;
        Some(((first + delay).max(earliest), part(false)))
    };
    match incident.ended {
        None => {
            let fresh: Vec<&IncidentEvent> = fresh.collect();
            if !fresh.is_empty() {
                return first(fresh, gather.max(hold_down));
            }
            let repeat = snapshot.repeat(incident, channel).filter(|_| is_known)?;
            Some((known.at + repeat.as_secs_f64(), part(true)))
        }
        // The all-clear for a notified incident.
        Some(ended) if is_known && !known.over && notify.over => {
            Some((ended.min(now) + gather.max(settling), part(false)))
        }
        // Wait briefly for log lines that explain the outage, and for a relapse.
        Some(ended) if incident.outage.is_some() => {
            first(fresh.collect(), 0.0).map(|(due, part)| {
                (due.max(ended.min(now) + settling).max(incident.began + gather), part)
            })
        }
        // It ended before it was notified, so send only serious or requested events.
        Some(_) => {
            let asked = !notify.events.is_empty();
            let fresh = fresh.filter(|event| event.weight == EventWeight::Serious || asked);
            first(fresh.collect(), gather)
        }
    }
}
