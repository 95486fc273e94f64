//! The record of what has happened, and of what has been notified. No clock and no I/O: the caller
//! passes the time, in seconds.
use super::events::{Effect, effects};
use super::incident::{EventClass, EventWeight, Incident, IncidentEvent, IncidentLine, Notified};
use super::outage::OutageFacts;
use super::snapshot::StatusView;
use super::{ChannelReport, NotifiedReport};
use latido_api::history::{HEALTH_EVENT, Record};
use latido_messages::{Message, msg};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Most incidents that are kept.
const INCIDENTS: usize = 100;
/// What is over and told is forgotten after so long, in seconds.
const REMEMBERED: f64 = 3600.0;
/// The same for what has no end of its own, such as a failed test of a fence device.
const MOMENTS_REMEMBERED: f64 = 86_400.0;
/// What comes again so soon is the same incident.
pub(super) const SAME: f64 = 60.0;
/// By so much two nodes may differ about when something began.
const APART: f64 = 30.0;
/// The same for what they know from each other's heartbeats, or note at the same moment.
const TOGETHER: f64 = 5.0;
/// What another node has noted so long ago is told by that node, or was.
const LATE: f64 = 900.0;
/// Nobody is told any more of what is older than this: a week.
const OLD: f64 = 7.0 * 86_400.0;
/// The point of an incident whose subject was removed from the configuration.
pub(super) const REMOVED: &str = "removed";

/// All incidents.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct IncidentLog {
    pub(super) incidents: Vec<Incident>,
    /// Of each node, the number of the last record that stands in here.
    pub(super) seen: BTreeMap<String, u64>,
    /// When this desk first heard of each node: what happened before that is no news.
    pub(super) begun: BTreeMap<String, f64>,
    /// How each way has fared.
    pub(super) courses: BTreeMap<String, DeliveryState>,
    /// When this was written.
    pub(super) written: f64,
}

/// How a way to tell people has fared.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct DeliveryState {
    /// Tries in a row that have failed.
    pub(super) failures: u32,
    /// Since when, and why.
    pub(super) failing: Option<(f64, String)>,
    /// The same reason as a message; it is found again after a restart.
    #[serde(skip)]
    pub(super) why: Message,
    /// No try before this moment.
    pub(super) next: f64,
    /// Until then its server wants no request, from the other nodes neither.
    #[serde(skip)]
    pub(super) paused_until: f64,
    /// The trouble stands in the history and in the status.
    pub(super) complained: bool,
    /// Since when it has been telling somebody, or has been about to.
    #[serde(skip)]
    pub(super) busy: Option<f64>,
}

impl IncidentLog {
    /// Takes in a record that was noted at `at`. `ways`: the ways of this desk. Whether it has
    /// changed anything that people could be told.
    pub(super) fn take(
        &mut self,
        record: &Record,
        (at, now): (f64, f64),
        me: &str,
        ways: &[String],
    ) -> bool {
        let is_own_health = record.event == HEALTH_EVENT && record.node == me;
        let mut changed = is_own_health && self.take_health(record, at, ways);
        let late = record.node != me && now - at > LATE;
        for effect in effects(record) {
            let Some(index) = self.apply(effect, record, at, now) else { continue };
            changed = true;
            if late {
                ways.iter().for_each(|way| self.incidents[index].settle(way, at));
            }
        }
        self.prune(now);
        changed
    }

    /// Which incident it has changed.
    fn apply(&mut self, effect: Effect, record: &Record, at: f64, now: f64) -> Option<usize> {
        let line = IncidentLine::of(record, at);
        match effect {
            Effect::Open(subject, point) => {
                let index = self.place(&subject, at);
                self.incidents[index].add(IncidentEvent { at: now, ..point });
                self.incidents[index].tell(line);
                Some(index)
            }
            Effect::Moment(subject, point) => self.moment(&subject, point, line, now),
            Effect::End(subject) => {
                let index = self.open(&subject)?;
                let incident = &mut self.incidents[index];
                // Another node's older news.
                if at < incident.began {
                    return None;
                }
                incident.ended = Some(at);
                incident.tell(line);
                Some(index)
            }
            Effect::Explain(subject) => {
                let index = self.open(&subject)?;
                self.incidents[index].tell(line);
                Some(index)
            }
            Effect::ExplainOutage(subject) => self.explain_outage(&subject, line),
            Effect::Acknowledged(subject, by) => {
                let index = self.open(&subject)?;
                self.incidents[index].acknowledged = Some(by);
                Some(index)
            }
        }
    }

    /// Something that has no end, unless it is known.
    pub(super) fn moment(
        &mut self,
        subject: &str,
        point: IncidentEvent,
        line: IncidentLine,
        now: f64,
    ) -> Option<usize> {
        // Terms begin at 1 again when all nodes have rebooted.
        let by_term = ["two:", "switchover:"].iter().any(|key| point.key.starts_with(key));
        let is_same = |one: &Incident| {
            let has_point =
                one.subject == subject && one.points.iter().any(|it| it.key == point.key);
            has_point && (!by_term || (one.began - line.at).abs() < 2.0 * TOGETHER)
        };
        if self.incidents.iter().any(is_same) {
            return None;
        }
        let open = self.open(subject).filter(|index| self.incidents[*index].outage.is_none());
        let index = open.unwrap_or_else(|| {
            self.incidents
                .push(Incident { ended: Some(line.at), ..Incident::new(subject, line.at) });
            self.incidents.len() - 1
        });
        self.incidents[index].add(IncidentEvent { at: now, ..point });
        self.incidents[index].tell(line);
        Some(index)
    }

    /// The incident of this subject that is not over.
    pub(super) fn open(&self, subject: &str) -> Option<usize> {
        let open = |one: &Incident| one.subject == subject && one.ended.is_none();
        self.incidents.iter().rposition(open)
    }

    /// The incident to which something belongs that happened at `at`; a new one if there is none.
    pub(super) fn place(&mut self, subject: &str, at: f64) -> usize {
        let known = self.open(subject).or_else(|| {
            // What has no end of its own is no part of something else.
            let lasted = |one: &Incident| one.ended.is_some_and(|ended| ended > one.began);
            let same = |one: &Incident| one.subject == subject && lasted(one) && at >= one.began;
            let index = self.incidents.iter().rposition(same)?;
            let incident = &mut self.incidents[index];
            let ended = incident.ended.filter(|ended| at < ended + SAME)?;
            let told = incident.said.values().any(|known| known.over);
            // Another node's older news ends nothing and begins nothing.
            if at > ended {
                if told {
                    return None;
                }
                incident.ended = None;
            }
            Some(index)
        });
        known.unwrap_or_else(|| {
            self.incidents.push(Incident::new(subject, at));
            self.incidents.len() - 1
        })
    }

    /// Whether a bad condition of a node has an open incident.
    pub(super) fn has_condition(&self, name: &str, node: &str) -> bool {
        self.open(&format!("condition:{name}/{node}")).is_some()
    }

    /// Takes all bad conditions of the node `me`, each with its reason.
    pub(super) fn feel(&mut self, me: &str, bad: &[(String, Message)], now: f64) -> bool {
        let mut changed = false;
        let subject = |name: &str| format!("condition:{name}/{me}");
        for (name, why) in bad {
            if self.open(&subject(name)).is_none() {
                let index = self.place(&subject(name), now);
                let point = IncidentEvent::new("bad", EventClass::Condition, EventWeight::Light);
                self.incidents[index].add(IncidentEvent { at: now, ..point });
                let text = msg!(labelled, label = name, text = why);
                self.incidents[index].tell(IncidentLine::new(me, text, now));
                changed = true;
            }
        }
        let open = self.incidents.iter_mut().filter(|one| one.ended.is_none());
        for incident in open {
            if let Some(name) = incident.subject.strip_prefix("condition:")
                && let Some(name) = name.strip_suffix(&format!("/{me}"))
                && !bad.iter().any(|(bad, _)| bad == name)
            {
                incident.ended = Some(now);
                changed = true;
            }
        }
        changed
    }

    /// Ends what the engine knows to be over, and what the configuration no longer has: an
    /// event can be lost, and a node can be removed while it is dead.
    pub(super) fn compare(&mut self, facts: &StatusView, now: f64) -> bool {
        let before = self.incidents.len();
        self.incidents
            .retain(|one| one.ended.is_some() || !one.said.is_empty() || facts.knows(one));
        let mut changed = self.incidents.len() != before;
        for removed in self.incidents.iter_mut().filter(|it| it.ended.is_none() && !facts.knows(it))
        {
            removed.add(IncidentEvent::new(REMOVED, EventClass::Group, EventWeight::Asked));
            (removed.ended, changed) = (Some(now), true);
        }
        let open = self.incidents.iter_mut().filter(|one| one.ended.is_none());
        for incident in open.filter(|one| now - one.began > SAME && facts.is_over(one)) {
            incident.ended = Some(now);
            incident.outage.iter_mut().for_each(|facts| facts.lost += now - facts.since);
            changed = true;
        }
        changed | facts.note_absences(self, now)
    }

    /// These are the ways from now on. A new one tells of what lasts, and not of the past.
    pub(super) fn welcome(&mut self, ways: &[String]) {
        self.courses.retain(|way, _| ways.contains(way));
        for way in ways {
            if !self.courses.contains_key(way) {
                let over = self.incidents.iter_mut().filter(|one| one.ended.is_some());
                over.for_each(|incident| incident.settle(way, incident.began));
                self.courses.insert(way.clone(), DeliveryState::default());
            }
        }
    }

    /// How often the same has been notified within the last hour before this incident.
    pub(super) fn rounds(&self, incident: &Incident) -> usize {
        let before = |one: &&Incident| {
            one.subject == incident.subject
                && !one.said.is_empty()
                && one.began < incident.began
                && incident.began - one.began < REMEMBERED
        };
        self.incidents.iter().filter(before).count()
    }

    /// This node has delivered a message about an incident, in the state that it had when the
    /// message was written. After one that says it lasts, an all-clear is due, whatever the other
    /// nodes have sent before.
    pub(super) fn delivered(&mut self, way: &str, told: &Incident, at: f64) {
        let points = told.points.iter().map(|point| point.key.clone()).collect();
        let known = Notified { points, over: told.ended.is_some(), at };
        self.know(way, &told.subject, told.began, &known);
        let is_it = |one: &&mut Incident| one.subject == told.subject && one.began == told.began;
        let said = self.incidents.iter_mut().filter(is_it).filter_map(|one| one.said.get_mut(way));
        said.for_each(|said| said.over &= known.over);
    }

    /// People know this by that way.
    pub(super) fn know(&mut self, way: &str, subject: &str, began: f64, known: &Notified) -> bool {
        let apart = |one: &Incident| (one.began - began).abs();
        let of_outage = known.points.iter().any(|key| key == super::outage::OUTAGE);
        let same = |one: &&mut Incident| {
            let both_last = !known.over && one.ended.is_none();
            // A node that was off has noticed it late.
            let since = one.outage.as_ref().map_or(one.began, |it| it.since.min(one.began));
            let is_during = began > since - TOGETHER && one.ended.is_some_and(|end| began < end);
            let is_near = match of_outage {
                true => apart(one) < TOGETHER || both_last || is_during,
                false => apart(one) < APART,
            };
            // A moment has all its points, and is not what happened shortly before or after it.
            let is_moment = one.ended == Some(one.began) && one.outage.is_none();
            let is_it = !is_moment || one.points.iter().any(|it| known.points.contains(&it.key));
            one.subject == subject && one.outage.is_some() == of_outage && is_near && is_it
        };
        let all = self.incidents.iter_mut().filter(same);
        let Some(incident) = all.min_by(|a, b| apart(a).total_cmp(&apart(b))) else { return false };
        // The next interruption may also begin while the all-clear is being sent.
        let is_later =
            |it: &OutageFacts| known.at < it.since || incident.ended.is_none() && it.lost > 0.0;
        if known.over && incident.outage.as_ref().is_some_and(is_later) {
            return incident.begin_after_all_clear(known.at);
        }
        let ours = incident.said.entry(way.to_owned()).or_default();
        if known.over && !ours.points.is_empty() && known.at < ours.at {
            // Since that all-clear people have heard again that it is down.
            return false;
        }
        let new = known.points.iter().filter(|key| !ours.points.contains(key));
        let new: Vec<String> = new.cloned().collect();
        // A few seconds are no news: two clocks tell the same moment.
        let changed = !new.is_empty() || (known.over && !ours.over) || known.at > ours.at + 5.0;
        ours.points.extend(new);
        ours.over |= known.over;
        ours.at = ours.at.max(known.at);
        changed
    }

    /// What another desk has told people, as it said `ago` seconds before `now`.
    pub(super) fn hear(&mut self, told: &[ChannelReport], ago: f64, now: f64) -> bool {
        let mut changed = false;
        for told in told {
            for said in &told.said {
                let known = Notified {
                    points: said.points.clone(),
                    over: said.over,
                    at: now - ago - said.ago,
                };
                let began = now - ago - said.age;
                changed |= self.know(&told.way, &said.subject, began, &known);
            }
        }
        changed
    }

    /// What the other desks must know of this way.
    pub(super) fn told(&self, way: &str, now: f64) -> ChannelReport {
        let course = self.courses.get(way);
        let said = self.incidents.iter().rev().filter_map(|incident| {
            let known = incident.said.get(way)?;
            Some(NotifiedReport {
                subject: incident.subject.clone(),
                age: now - incident.began,
                ago: now - known.at,
                points: known.points.clone(),
                over: known.over,
            })
        });
        ChannelReport {
            way: way.to_owned(),
            busy: course.is_some_and(|course| course.busy.is_some()),
            failing: course.is_some_and(|course| course.failing.is_some()),
            pause: course
                .filter(|it| it.failing.is_some())
                .map_or(0.0, |it| it.paused_until - now)
                .max(0.0),
            said: said.take(INCIDENTS / 2).collect(),
        }
    }

    /// Forgets what nobody needs any more.
    pub(super) fn prune(&mut self, now: f64) {
        self.incidents.retain(|one| {
            let moment = one.ended == Some(one.began) && one.outage.is_none();
            let kept = if moment { MOMENTS_REMEMBERED } else { REMEMBERED };
            // What could not be told yet waits longer.
            let waits = self.courses.iter().any(|(way, course)| {
                course.failing.is_some() && one.said.get(way).is_none_or(|known| !known.over)
            });
            let kept = if waits { OLD } else { kept };
            one.ended.is_none_or(|ended| now - ended < kept)
        });
        while self.incidents.len() > INCIDENTS {
            let over = self.incidents.iter().position(|one| one.ended.is_some());
            self.incidents.remove(over.unwrap_or(0));
        }
    }
}
