//! The record of incidents and of the notifications sent for them. It uses no clock and no I/O: the
//! caller passes the time, in seconds.
use super::events::{Effect, effects};
use super::incident::{
    EventClass, EventWeight, Incident, IncidentEvent, IncidentLine, Notified, SIMULTANEOUS,
};
use super::outage::OUTAGE;
use super::snapshot::StatusView;
use super::{ChannelReport, NotifiedReport};
use latido_api::history::Record;
use latido_core::mutation::{Mutation, on};
use latido_messages::Message;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Maximum number of incidents kept.
const INCIDENTS_MAX: usize = 100;
/// Seconds for which a closed incident is kept.
pub(super) const RETENTION: f64 = 3600.0;
/// Seconds for which a one-off event is kept, such as a failed test of a fence device.
const ONE_OFF_RETENTION: f64 = 86_400.0;
/// Seconds after which the status ends an incident, if no record has.
const RECORD_TIME: f64 = 60.0;
/// Seconds within which two nodes record one event that has only a term as its name.
const SAME_TERM: f64 = 10.0;
/// The event key for a silent node that had only stood still.
pub(super) const STALLED: &str = "stalled";
/// A peer's events older than this many seconds are left for that peer to notify.
pub(super) const PEER_EVENT_AGE_MAX: f64 = 900.0;
/// Seconds for which a closed incident is kept while a channel fails to deliver it.
const UNDELIVERED_RETENTION: f64 = 7.0 * 86_400.0;
/// The event key for an incident whose subject was removed from the configuration.
pub(super) const REMOVED: &str = "removed";

/// All incidents.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct IncidentLog {
    pub(super) incidents: Vec<Incident>,
    /// The number of the last processed record, by node.
    pub(super) seen: BTreeMap<String, u64>,
    /// When each node's history was first read. Earlier events are not notified.
    pub(super) begun: BTreeMap<String, f64>,
    /// By channel id.
    #[serde(rename = "courses")]
    pub(super) deliveries: BTreeMap<String, DeliveryState>,
    /// Outages that ended before this time are not news: they were dropped, or predate the log.
    pub(super) forgotten: Option<f64>,
    /// When the log was written.
    pub written: f64,
}

/// The delivery state of a channel.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct DeliveryState {
    /// Consecutive failed attempts.
    pub(super) failures: u32,
    /// Since when delivery has been failing, and why.
    pub(super) failing: Option<(f64, String)>,
    /// The translatable reason. After a restart, the next failure sets it again.
    #[serde(skip)]
    pub(super) why: Message,
    /// The earliest time for a retry.
    pub(super) next: f64,
    /// The end of the server's `Retry-After`, which the peers also respect.
    #[serde(skip)]
    pub(super) paused_until: f64,
    /// The last failure was a temporary one, such as a missing network.
    #[serde(skip)]
    pub(super) is_temporary: bool,
    /// The failure has been reported in the history and the status.
    #[serde(rename = "complained")]
    pub(super) reported: bool,
    /// When the current attempt, or its announcement to the peers, began.
    #[serde(skip)]
    pub(super) busy: Option<f64>,
}

impl IncidentLog {
    /// Applies a history record from the time `at`. `channels` lists this node's channel ids.
    /// Returns whether an incident changed.
    pub(super) fn take(
        &mut self,
        record: &Record,
        (at, now): (f64, f64),
        me: &str,
        channels: &[String],
    ) -> bool {
        let mut changed = false;
        let late = record.node != me && now - at > PEER_EVENT_AGE_MAX;
        for effect in effects(record) {
            let Some(index) = self.apply(effect, record, at, now) else { continue };
            changed = true;
            if late {
                channels
                    .iter()
                    .for_each(|channel| self.incidents[index].mark_notified(channel, at));
            }
        }
        if let Some(group) = record.group.as_ref().filter(|_| record.event == "resource") {
            self.explain_outages(group);
        }
        self.prune(now);
        changed
    }

    /// Returns the index of the incident that changed.
    fn apply(&mut self, effect: Effect, record: &Record, at: f64, now: f64) -> Option<usize> {
        let line = IncidentLine::of(record, at);
        match effect {
            Effect::Open(subject, event) => {
                let index = self.find_or_open(&subject, at);
                let incident = &mut self.incidents[index];
                incident.name_by(record);
                incident.add(IncidentEvent { at: now, happened: at, ..event });
                incident.add_line(line);
                Some(index)
            }
            Effect::OneOff(subject, event) => {
                let added = self.add_one_off(&subject, event.clone(), line, now);
                let is_it = |it: &&mut Incident| it.subject == subject && it.has(&event.key);
                self.incidents.iter_mut().rfind(is_it)?.name_by(record);
                added
            }
            Effect::End(subject) => {
                let index =
                    self.lasting_at(&subject, at).filter(|it| self.incidents[*it].began <= at)?;
                let incident = &mut self.incidents[index];
                incident.ended =
                    Some(incident.ended.unwrap_or(at).min(at).max(incident.began + 1e-3));
                incident.add_line(line);
                Some(index)
            }
            Effect::Explain(subject) => {
                let index = self.open(&subject)?;
                self.incidents[index].add_line(line);
                Some(index)
            }
            Effect::Stalled(subject) => {
                let index = self.lasting_at(&subject, at - SIMULTANEOUS)?;
                let event = IncidentEvent::new(STALLED, EventClass::Node, EventWeight::OptIn);
                self.incidents[index].add(IncidentEvent { at: now, ..event });
                self.incidents[index].add_line(line);
                Some(index)
            }
            Effect::Acknowledged(subject, by) => {
                let index = self.open(&subject)?;
                self.incidents[index].acknowledged = Some(by);
                Some(index)
            }
        }
    }

    /// Adds a one-off event, unless it is a duplicate. Returns the index of its incident.
    pub(super) fn add_one_off(
        &mut self,
        subject: &str,
        event: IncidentEvent,
        line: IncidentLine,
        now: f64,
    ) -> Option<usize> {
        // Keys that contain a term can repeat: terms restart at 1 once all nodes have rebooted.
        let by_term = ["two:", "switchover:"].iter().any(|key| event.key.starts_with(key));
        let is_same = |one: &Incident| {
            let has_event =
                one.subject == subject && one.events.iter().any(|it| it.key == event.key);
            has_event && (!by_term || (one.began - line.at).abs() < SAME_TERM)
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
        self.incidents[index].add(IncidentEvent { at: now, ..event });
        self.incidents[index].add_line(line);
        Some(index)
    }

    /// The index of the subject's open incident.
    pub(super) fn open(&self, subject: &str) -> Option<usize> {
        let open = |one: &Incident| one.subject == subject && one.ended.is_none();
        self.incidents.iter().rposition(open)
    }

    /// The index of the subject's incident that lasted at the time `at`. A peer's record may arrive
    /// long after that.
    fn lasting_at(&self, subject: &str, at: f64) -> Option<usize> {
        let within = |margin: f64| {
            self.incidents.iter().rposition(|one| {
                let during = one.began - margin..=one.ended.unwrap_or(f64::MAX);
                one.subject == subject && !one.is_one_off() && during.contains(&at)
            })
        };
        // Two nodes may notice one fault some seconds apart.
        within(0.0).or_else(|| within(SAME_TERM))
    }

    /// The index of the incident for an event at `at`, which is created if necessary. One that has
    /// ended is never opened again.
    pub(super) fn find_or_open(&mut self, subject: &str, at: f64) -> usize {
        self.lasting_at(subject, at).unwrap_or_else(|| {
            let later =
                self.incidents.iter().filter(|it| it.subject == subject && !it.is_one_off());
            let ended = later.map(|it| it.began).filter(|began| *began > at).min_by(f64::total_cmp);
            self.incidents.push(Incident { ended, ..Incident::new(subject, at) });
            self.incidents.len() - 1
        })
    }

    /// Closes incidents that the status shows to be over, or whose subject is no longer configured.
    /// An event can be lost, and a node can be removed while it is dead.
    pub(super) fn reconcile(&mut self, facts: &StatusView, now: f64) -> bool {
        let before = self.incidents.len();
        self.incidents.retain(|one| {
            one.ended.is_some() || !one.notified.is_empty() || facts.is_configured(one)
        });
        let mut changed = self.incidents.len() != before;
        for removed in
            self.incidents.iter_mut().filter(|it| it.ended.is_none() && !facts.is_configured(it))
        {
            removed.add(IncidentEvent::new(REMOVED, EventClass::Group, EventWeight::OptIn));
            (removed.ended, changed) = (Some(now), true);
        }
        let open = self.incidents.iter_mut().filter(|one| one.ended.is_none());
        for incident in open.filter(|one| now - one.began > RECORD_TIME && facts.is_over(one)) {
            incident.ended = Some(now);
            changed = true;
        }
        changed | facts.note_absences(self, now)
    }

    /// Sets the configured channels. A new channel is notified only of open incidents.
    pub(super) fn set_channels(&mut self, channels: &[String]) {
        self.deliveries.retain(|channel, _| channels.contains(channel));
        for channel in channels {
            if !self.deliveries.contains_key(channel) {
                // A harmless interruption that counts as notified is sent on the other channels.
                let is_over = |one: &&mut Incident| one.ended.is_some() && !one.is_harmless();
                let over = self.incidents.iter_mut().filter(is_over);
                over.for_each(|it| it.mark_notified(channel, it.ended.unwrap_or(it.began)));
                self.deliveries.insert(channel.clone(), DeliveryState::default());
            }
        }
    }

    /// The number of notified incidents with the same subject in the hour before this one.
    pub(super) fn recent_count(&self, incident: &Incident) -> usize {
        let before = |one: &&Incident| {
            one.is_throttled_with(incident)
                && !one.notified.is_empty()
                && one.began < incident.began
                && incident.began - one.began < RETENTION
        };
        self.incidents.iter().filter(before).count()
    }

    /// Records that this node has notified an incident in the state `sent`. If it was open then, an
    /// all-clear must follow, even if a peer has already sent one.
    pub(super) fn delivered(&mut self, channel: &str, sent: &Incident, at: f64) {
        let known = sent.as_notified(at);
        for index in self.find(&sent.subject, &sent.names, sent.began, &known) {
            let incident = &mut self.incidents[index];
            incident.merge_notified(channel, &known);
            incident.notified.entry(channel.to_owned()).and_modify(|it| it.over &= known.over);
        }
    }

    /// The indices of the incidents that a notification was about: those that share a name with it,
    /// or else the nearest one.
    fn find(&self, subject: &str, names: &[String], began: f64, sent: &Notified) -> Vec<usize> {
        let of_outage = sent.events.iter().any(|key| key == OUTAGE);
        let all = self.incidents.iter().enumerate();
        let alike = all.filter(|(_, it)| it.subject == subject && it.outage.is_some() == of_outage);
        let (named, others): (Vec<_>, Vec<_>) =
            alike.partition(|(_, it)| it.names.iter().any(|name| names.contains(name)));
        let distance = |one: &Incident| match one.is_one_off() {
            // Its key names it, but the same key may come again later.
            true => Some((one.began - began).abs())
                .filter(|it| *it < 3.0 * SAME_TERM && sent.events.iter().any(|key| one.has(key))),
            // An all-clear is about no incident that began after it.
            false => one
                .distance_to(names, began, Some(sent.at))
                .filter(|_| !sent.over || one.began <= sent.at),
        };
        let near = others.into_iter().filter_map(|one| Some((distance(one.1)?, one)));
        let near = near.min_by(|a, b| a.0.total_cmp(&b.0)).filter(|_| named.is_empty());
        let found = named.into_iter().chain(near.map(|(_, one)| one));
        found.filter(|(_, it)| !self.clears_earlier(sent, it)).map(|(index, _)| index).collect()
    }

    /// Merges a peer's reports, received `ago` seconds before `now`. Returns whether any was new.
    pub(super) fn merge_peer_reports(
        &mut self,
        reports: &[ChannelReport],
        ago: f64,
        now: f64,
    ) -> bool {
        let mut changed = false;
        for report in reports.iter().filter(|_| !on(Mutation::IgnoresPeers)) {
            for notified in &report.notified {
                let known = Notified {
                    events: notified.events.clone(),
                    over: notified.over,
                    at: now - ago - notified.ago,
                };
                let began = now - ago - notified.age;
                for index in self.find(&notified.subject, &notified.names, began, &known) {
                    changed |= self.incidents[index].merge_notified(&report.channel, &known);
                }
            }
        }
        changed
    }

    /// The state of a channel, to share with the peers.
    pub(super) fn peer_report(&self, channel: &str, now: f64) -> ChannelReport {
        let delivery = self.deliveries.get(channel);
        let notified = self.incidents.iter().rev().filter_map(|incident| {
            let known = incident.notified.get(channel)?;
            Some(NotifiedReport {
                subject: incident.subject.clone(),
                names: incident.names.clone(),
                age: now - incident.began,
                ago: now - known.at,
                events: known.events.clone(),
                over: known.over,
            })
        });
        ChannelReport {
            channel: channel.to_owned(),
            busy: delivery.is_some_and(|delivery| delivery.busy.is_some()),
            failing: delivery.is_some_and(|delivery| delivery.failing.is_some()),
            pause: delivery
                .filter(|it| it.failing.is_some())
                .map_or(0.0, |it| it.paused_until - now)
                .max(0.0),
            notified: notified.take(INCIDENTS_MAX / 2).collect(),
        }
    }

    /// Drops old incidents.
    pub(super) fn prune(&mut self, now: f64) {
        let mut dropped = Vec::from_iter(self.incidents.extract_if(.., |one| {
            let kept = if one.is_one_off() { ONE_OFF_RETENTION } else { RETENTION };
            // Keep undelivered incidents longer.
            let waits = self.deliveries.iter().any(|(channel, delivery)| {
                delivery.failing.is_some()
                    && one.notified.get(channel).is_none_or(|known| !known.over)
            });
            let kept = if waits { UNDELIVERED_RETENTION } else { kept };
            one.ended.is_some_and(|ended| now - ended >= kept)
        }));
        while self.incidents.len() > INCIDENTS_MAX {
            let over = self.incidents.iter().position(|one| one.ended.is_some());
            dropped.push(self.incidents.remove(over.unwrap_or(0)));
        }
        let ends = dropped.iter().filter(|it| it.outage.is_some()).filter_map(|it| it.ended);
        self.forgotten =
            ends.map(|end| end + SIMULTANEOUS).chain(self.forgotten).max_by(f64::total_cmp);
    }
}
