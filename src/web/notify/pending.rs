//! Pending notifications of a channel, and when they are due.
use super::channels::NotifyChannel;
use super::incident::{EventWeight, Incident, IncidentEvent, Notified};
use super::ledger::IncidentLog;
use super::snapshot::{GroupService, ServingSnapshot};
use latido_api::health::HealthState;

/// A link, or a condition, is told of only if it stays bad for so long, in seconds.
const LASTING: f64 = 60.0;
/// A message waits so much longer for a group that is being taken over or started: then it can say
/// who serves.
const SETTLING: f64 = 20.0;
/// So often within an hour the same is told at once.
const OFTEN: usize = 4;
/// The same for outages; one that lasts is never held back for longer than the first of the pauses.
const OFTEN_OUTAGES: usize = 12;
/// After that there is so much time between two messages about it, and then still more.
const SLOWER: [f64; 2] = [60.0, 600.0];

/// What is to be told of one incident.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct IncidentUpdate {
    pub(super) incident: Incident,
    /// They have heard of it before.
    pub(super) known: bool,
    /// It is told again, because nobody has acknowledged it.
    pub(super) again: bool,
}

/// What a way has to tell.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct DueUpdates {
    pub(super) parts: Vec<IncidentUpdate>,
    /// The message may leave at this moment; `None`: there is nothing to tell.
    pub(super) due: Option<f64>,
}

/// Whether people want to hear of it by this way.
fn wants(way: &NotifyChannel, point: &IncidentEvent) -> bool {
    let (events, groups) = (&way.notify.events, &way.notify.groups);
    let class = match events.is_empty() {
        true => point.weight != EventWeight::Asked,
        false => events.iter().any(|event| event == point.class.word()),
    };
    class && (groups.is_empty() || point.group.as_ref().is_some_and(|one| groups.contains(one)))
}

/// What this way has to tell now, or soon.
pub(super) fn news(book: &IncidentLog, way: &NotifyChannel, scene: &ServingSnapshot) -> DueUpdates {
    let all = book.incidents.iter().filter(|incident| !is_explained(book, incident));
    let all = all.filter(|incident| !incident.is_harmless() && is_confirmed(incident, scene));
    let parts = all.filter_map(|one| of(one, way, scene.now, book.patience(one, &way.id)));
    let mut parts: Vec<(f64, IncidentUpdate)> = parts.collect();
    let Some(first) = parts.iter().map(|(due, _)| *due).min_by(f64::total_cmp) else {
        return DueUpdates::default();
    };
    // What happens together is one message; and so is what has waited long enough.
    let together = (first + way.notify.gather.as_secs_f64()).max(scene.now);
    parts.retain(|(due, _)| *due <= together);
    let parts: Vec<IncidentUpdate> = parts.into_iter().map(|(_, part)| part).collect();
    let settled = parts.iter().all(|part| part.again || scene.is_settled(&part.incident));
    let due = if settled { first } else { first + SETTLING };
    let urgent = parts.iter().any(|part| scene.is_urgent(&part.incident));
    let quiet = way.notify.quiet.filter(|_| !urgent).and_then(|hours| scene.left_of(hours));
    let due = quiet.map_or(due, |left| due.max(scene.now + left));
    DueUpdates { parts, due: Some(due) }
}

/// An outage is said to last only while the engine says so, too.
pub(super) fn is_confirmed(incident: &Incident, scene: &ServingSnapshot) -> bool {
    let lasts = |group: &GroupService| group.is_unserved() && group.health != HealthState::Unknown;
    let is_open_outage = incident.outage.is_some() && incident.ended.is_none();
    !is_open_outage || scene.group(incident.kind().1).is_some_and(lasts)
}

/// A node that is off explains its silent links, and so it does what is lost on the other end of
/// its cables at the same moment.
pub(super) fn is_explained(book: &IncidentLog, incident: &Incident) -> bool {
    let ("link", link) = incident.kind() else { return false };
    let ends = link.split_once('/').map_or(link, |(ends, _)| ends);
    let explains = |one: &Incident| {
        let ("node", node) = one.kind() else { return false };
        let off = one.points.iter().any(|point| ["dead", "left"].contains(&point.key.as_str()));
        let together = (one.began - incident.began).abs() < LASTING;
        one.ended.is_none() && off && (together || ends.split(' ').any(|end| end == node))
    };
    book.incidents.iter().any(explains)
}

impl IncidentLog {
    /// What has come again and again is not told before this moment.
    fn patience(&self, incident: &Incident, way: &str) -> f64 {
        let often = if incident.outage.is_some() { OFTEN_OUTAGES } else { OFTEN };
        let Some(more) = self.rounds(incident).checked_sub(often) else { return f64::MIN };
        if incident.outage.is_some() && incident.ended.is_none() {
            return incident.began + SLOWER[0];
        }
        let same = self.incidents.iter().filter(|one| one.subject == incident.subject);
        let told = same.filter_map(|one| one.said.get(way)).map(|known| known.at);
        told.fold(f64::MIN, f64::max) + SLOWER[more.min(SLOWER.len() - 1)]
    }
}

fn of(
    incident: &Incident,
    way: &NotifyChannel,
    now: f64,
    earliest: f64,
) -> Option<(f64, IncidentUpdate)> {
    let notify = &way.notify;
    let none = Notified::default();
    let known = incident.said.get(&way.id).unwrap_or(&none);
    let wanted = || incident.points.iter().filter(|point| wants(way, point));
    let fresh = wanted().filter(|point| !known.points.contains(&point.key));
    let is_known = wanted().any(|point| known.points.contains(&point.key));
    let gather = notify.gather.as_secs_f64();
    let lasting = match &incident.outage {
        Some(facts) => facts.grace(),
        None if ["link", "condition"].contains(&incident.kind().0) => LASTING,
        None => 0.0,
    };
    let part = |again| IncidentUpdate { incident: incident.clone(), known: is_known, again };
    let first = |points: Vec<&IncidentEvent>, patience: f64| {
        let first = points.iter().map(|point| point.at).min_by(f64::total_cmp)?;
        Some(((first + patience).max(earliest), part(false)))
    };
    match incident.ended {
        None => {
            let fresh: Vec<&IncidentEvent> = fresh.collect();
            if !fresh.is_empty() {
                return first(fresh, gather.max(lasting));
            }
            let repeat = notify.repeat.filter(|_| incident.acknowledged.is_none())?;
            let open = is_known && incident.matters();
            open.then(|| (known.at + repeat.as_secs_f64(), part(true)))
        }
        // They know of it: they hear that it is over.
        Some(ended) if is_known && !known.over && notify.over => {
            Some((ended.min(now) + gather, part(false)))
        }
        // It waits for what explains it, and for the next one.
        Some(ended) if incident.outage.is_some() => {
            first(fresh.collect(), 0.0).map(|(due, part)| {
                (due.max(ended.min(now) + gather.min(1.0)).max(incident.began + gather), part)
            })
        }
        // What is over before anybody was told is told only if it mattered, or if they asked.
        Some(_) => {
            let asked = !notify.events.is_empty();
            let fresh = fresh.filter(|point| point.weight == EventWeight::Serious || asked);
            first(fresh.collect(), gather)
        }
    }
}
