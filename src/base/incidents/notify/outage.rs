//! Outages as incidents. They are not followed event by event: the incidents are made to agree with
//! the outages that the history gives, which `latido report` shows too.
use super::incident::{
    EventClass, EventWeight, Incident, IncidentEvent, IncidentLine, Notified, SIMULTANEOUS,
};
use super::ledger::{IncidentLog, PEER_EVENT_AGE_MAX, REMOVED, RETENTION};
use super::snapshot::CUT_OFF;
use latido_api::health::{PLANNED_GRACE_S, is_planned};
use latido_api::history::NamedOutage;
use latido_messages::{Message, ids, msg};
use serde::{Deserialize, Serialize};

/// The key of an outage's only event.
pub(super) const OUTAGE: &str = "outage";
/// Maximum seconds between a resource's failure and the outage that it causes.
const CAUSE_WINDOW: f64 = 2.0;
/// An interruption that is recorded within this many seconds of the last one continues it.
pub(super) const RELAPSE: f64 = 1.0;
/// Seconds before a first start counts as an outage. Under `majority` it waits for votes.
const FIRST_START: f64 = 60.0;
/// Seconds of outage in which a drill with the default limit has ended. If it has failed, that is
/// notified instead.
const DRILL: f64 = 130.0;

/// The details of an outage.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct OutageFacts {
    /// The cause, as a keyword.
    pub(super) cause: String,
    pub(super) why: Message,
    /// The group's owner when it failed.
    pub(super) owner: Option<String>,
    /// When it began.
    pub(super) since: f64,
    /// Seconds without service, once it has ended.
    pub(super) lost: f64,
    /// The group had been stopped on purpose until this outage began.
    pub(super) follows_stop: bool,
}

impl OutageFacts {
    /// Seconds that the outage may last without a notification.
    pub(super) fn grace(&self) -> f64 {
        match self.cause.as_str() {
            "boot" => FIRST_START,
            "drill" => DRILL,
            cause if is_planned(cause) => PLANNED_GRACE_S as f64,
            _ => 0.0,
        }
    }

    fn of(named: &NamedOutage, follows_stop: bool) -> OutageFacts {
        let NamedOutage { outage, why, owner, .. } = named;
        let (cause, why) = match outage.cause.as_str() {
            "power" => ("power", msg!(notify_blackout)),
            "daemon" => ("daemon", msg!(outage_daemon)),
            "shutdown" if named.is_unattended => ("off", msg!(notify_all_stopped)),
            cause => (cause, why.clone().unwrap_or_else(|| msg!(outage_unrecorded))),
        };
        let (since, lost) =
            (outage.span.from, if outage.lasts { 0.0 } else { outage.span.seconds() });
        OutageFacts {
            cause: cause.to_owned(),
            why,
            owner: owner.clone(),
            since,
            lost,
            follows_stop,
        }
    }
}

impl Incident {
    /// Whether it was a planned interruption that ended within its grace time.
    pub(super) fn is_harmless(&self) -> bool {
        let is_short = |it: &OutageFacts| it.lost < it.grace();
        self.ended.is_some()
            && self.notified.is_empty()
            && self.outage.as_ref().is_some_and(is_short)
    }

    /// The response of the last failed check, such as `403 Forbidden`.
    pub(super) fn bad_answer(&self) -> Option<Message> {
        self.lines
            .iter()
            .rev()
            .find_map(|line| line.says().part("text")?.part("why")?.part("answer"))
    }

    /// Whether a takeover during `outage` was notified on a channel when it was complete.
    fn has_notified(&self, outage: &Incident, channel: &str) -> bool {
        let Some(sent) = self.notified.get(channel) else { return false };
        let is_notified = |takeover: &IncidentEvent| {
            sent.events.contains(&takeover.key) && !sent.events.contains(&unfinished(takeover).key)
        };
        Some(sent.at + SIMULTANEOUS) > outage.ended
            && self.events.iter().filter(|it| outage.includes(it)).any(is_notified)
    }

    /// Whether it is an outage that has ended, and this takeover happened during it.
    fn includes(&self, takeover: &IncidentEvent) -> bool {
        let Some((facts, ended)) = self.outage.as_ref().zip(self.ended) else { return false };
        let is_during = |margin| (self.began - margin..ended + margin).contains(&takeover.happened);
        let is_its = match &takeover.outage {
            // One after a stop by hand still names the last period.
            Some(name) if self.names.contains(name) => takeover.happened < ended + CAUSE_WINDOW,
            // Its node has missed a period.
            Some(_) if !self.names.is_empty() => is_during(0.0),
            // The group had no period yet, or the outage is from a status or from stored records.
            _ => is_during(if facts.cause == "node-dead" { CAUSE_WINDOW } else { 0.0 }),
        };
        is_its && takeover.taken() == Some(self.kind().1)
    }

    /// Whether the next notification will tell that takeover. An all-clear does not, nor does the
    /// news of this node's isolation.
    pub(super) fn will_notify(&self, outage: &Incident, channel: &str) -> bool {
        let is_news = |takeover: &IncidentEvent| {
            let sent = self.notified.get(channel);
            sent.is_none_or(|it| self.ended.is_none() && !it.events.contains(&takeover.key))
        };
        !self.has(CUT_OFF) && self.events.iter().find(|it| outage.includes(it)).is_some_and(is_news)
    }

    /// Takes the times and the cause from `true_one`. Returns whether anything has changed.
    fn correct(&mut self, true_one: &Incident) -> bool {
        let before = (self.ended.is_some(), self.outage.as_ref().map(|it| it.cause.clone()));
        let mut facts = true_one.outage.clone();
        if let (Some(new), Some(old)) = (&mut facts, &self.outage)
            && new.cause == old.cause
        {
            // The status may have made it more exact.
            new.why = old.why.clone();
        }
        (self.began, self.ended, self.outage) = (true_one.began, true_one.ended, facts);
        if !true_one.names.is_empty() {
            self.names.clone_from(&true_one.names);
        }
        before != (self.ended.is_some(), self.outage.as_ref().map(|it| it.cause.clone()))
    }
}

/// The event that marks a takeover as notified while its group was not served yet.
pub(super) fn unfinished(takeover: &IncidentEvent) -> IncidentEvent {
    IncidentEvent::new(format!("unfinished:{}", takeover.key), EventClass::Node, EventWeight::OptIn)
}

/// The incidents that these outages are, each with the nodes that have recorded it. One whose end
/// `is_told` has no relapse.
fn as_incidents<'a>(
    group: &str,
    outages: &'a [NamedOutage],
    is_notified: impl Fn(&String) -> bool,
) -> Vec<(Incident, &'a [String])> {
    let (mut all, mut follows_stop) = (Vec::<(Incident, &[String])>::new(), false);
    for named in outages {
        let is_stop = named.outage.cause == "by-hand";
        let facts = OutageFacts::of(named, std::mem::replace(&mut follows_stop, is_stop));
        if is_stop || named.is_end_guessed {
            continue;
        }
        let ended = (!named.outage.lasts).then_some(named.outage.span.to);
        let recorded = named.recorded.max(facts.since);
        let goes_on = |it: &&mut Incident| {
            let is_final = facts.follows_stop || it.name_of_end().is_some_and(&is_notified);
            !is_final && it.ended.is_some_and(|end| recorded < end + RELAPSE)
        };
        if let Some(Incident { outage: Some(first), names, ended: end, .. }) =
            all.last_mut().map(|it| &mut it.0).filter(goes_on)
        {
            let (since, lost) = (first.since, first.lost + facts.lost);
            if is_planned(&first.cause) && !is_planned(&facts.cause) {
                *first = facts;
            }
            (first.since, first.lost, *end) = (since, lost, ended);
            names.extend(named.names.iter().cloned());
            continue;
        }
        let event = IncidentEvent::new(OUTAGE, EventClass::Group, EventWeight::Serious);
        let events = vec![IncidentEvent { at: named.noticed, ..event.of(&Some(group.to_owned())) }];
        let new = Incident::new(&format!("group:{group}"), facts.since);
        let names = named.names.clone();
        all.push((Incident { ended, events, names, outage: Some(facts), ..new }, &named.observers));
    }
    all
}

impl IncidentLog {
    /// Makes a group's incidents agree with its `outages`, whose times are on the ledger's clock.
    /// Returns whether any has changed.
    pub(super) fn follow_outages(
        &mut self,
        group: &str,
        outages: &[NamedOutage],
        me: &str,
        now: f64,
    ) -> bool {
        let subject = format!("group:{group}");
        let is_ours =
            |it: &Incident| it.subject == subject && it.outage.is_some() && !it.has(REMOVED);
        let mut left =
            Vec::from_iter((0..self.incidents.len()).filter(|it| is_ours(&self.incidents[*it])));
        let (mut changed, mut new) = (false, Vec::new());
        let already_notified =
            left.iter().map(|it| &self.incidents[*it]).filter(|it| !it.notified.is_empty());
        let already_notified =
            Vec::from_iter(already_notified.map(|it| (it.names.clone(), it.notified.clone())));
        let is_notified = |end: &String| {
            already_notified
                .iter()
                .flat_map(|it| it.1.values())
                .any(|sent| sent.events.contains(end))
        };
        for (mut true_one, observers) in as_incidents(group, outages, is_notified).into_iter().rev()
        {
            let distance = |it: &usize| {
                self.incidents[*it].distance_to(&true_one.names, true_one.began, true_one.ended)
            };
            let near =
                left.iter().enumerate().filter_map(|(place, it)| Some((place, distance(it)?)));
            if let Some((place, _)) = near.min_by(|a, b| a.1.total_cmp(&b.1)) {
                changed |= self.incidents[left.remove(place)].correct(&true_one);
                continue;
            }
            // What was notified as one outage has turned out to be several.
            let is_part = |names: &[String]| names.iter().any(|it| true_one.names.contains(it));
            if let Some((_, notified)) = already_notified.iter().find(|(names, _)| is_part(names)) {
                true_one.notified.clone_from(notified);
            }
            // What only others have seen long ago, they have notified or never will.
            let age_max =
                if observers.iter().any(|it| it == me) { RETENTION } else { PEER_EVENT_AGE_MAX };
            if true_one
                .ended
                .is_none_or(|end| end > self.forgotten.unwrap_or(f64::MIN) && now - end < age_max)
            {
                new.push(true_one);
            }
        }
        // The rest were only presumed. One that was notified needs its all-clear.
        for index in left.into_iter().rev() {
            let incident = &mut self.incidents[index];
            let is_sending = self.deliveries.values().any(|delivery| delivery.busy.is_some());
            if incident.notified.is_empty() && !is_sending {
                self.incidents.remove(index);
                changed = true;
            } else if incident.ended.is_none() {
                (incident.ended, changed) = (Some(now), true);
                incident.outage.iter_mut().for_each(|facts| facts.lost = 0.0);
            }
        }
        changed |= !new.is_empty();
        self.incidents.extend(new.into_iter().rev());
        for index in 0..self.incidents.len() {
            let mut notified = std::mem::take(&mut self.incidents[index].notified);
            notified.retain(|_, sent| !self.clears_earlier(sent, &self.incidents[index]));
            self.incidents[index].notified = notified;
        }
        self.explain_outages(group);
        self.prune(now);
        changed
    }

    /// Whether `sent` is the all-clear of an outage before this one. A node that has missed the
    /// service between the two takes them for one.
    pub(super) fn clears_earlier(&self, sent: &Notified, outage: &Incident) -> bool {
        let notifies_end =
            |it: &Incident| it.name_of_end().is_some_and(|it| sent.events.contains(it));
        let is_earlier = |it: &&Incident| it.subject == outage.subject && it.began < outage.began;
        outage.name_of_end().is_some()
            && sent.over
            && !notifies_end(outage)
            && (Some(sent.at + SIMULTANEOUS) < outage.ended
                || self.incidents.iter().filter(is_earlier).any(notifies_end))
    }

    /// Whether a channel has had the all-clear of the outage during which a takeover happened.
    pub(super) fn is_old_news(&self, takeover: &IncidentEvent, channel: &str) -> bool {
        let is_cleared = |it: &Incident| it.notified.get(channel).is_some_and(|sent| sent.over);
        self.incidents.iter().filter(|it| it.includes(takeover)).any(is_cleared)
    }

    /// Marks the outages as notified that a takeover's message has told. Returns whether any has.
    pub(super) fn note_notified_takeovers(&mut self) -> bool {
        let mut already_notified = Vec::new();
        for (index, outage) in self.incidents.iter().enumerate().filter(|it| it.1.outage.is_some())
        {
            for channel in self.deliveries.keys().filter(|it| !outage.notified.contains_key(*it)) {
                let node = self.incidents.iter().find(|it| it.has_notified(outage, channel));
                already_notified
                    .extend(node.map(|it| (index, channel.clone(), it.notified[channel].at)));
            }
        }
        already_notified
            .iter()
            .for_each(|(index, channel, at)| self.incidents[*index].mark_notified(channel, *at));
        !already_notified.is_empty()
    }

    /// Adds the lines about a group's resources to the outages that they fall into.
    pub(super) fn explain_outages(&mut self, group: &str) {
        let (prefix, subject) = (format!("resource:{group}/"), format!("group:{group}"));
        let resources = self.incidents.iter().filter(|one| one.subject.starts_with(&prefix));
        let lines: Vec<IncidentLine> = resources.flat_map(|one| &one.lines).cloned().collect();
        for one in
            self.incidents.iter_mut().filter(|it| it.subject == subject && it.outage.is_some())
        {
            let during = one.began - CAUSE_WINDOW..one.ended.unwrap_or(f64::MAX);
            lines
                .iter()
                .filter(|it| during.contains(&it.at))
                .for_each(|it| one.add_line(it.clone()));
        }
    }

    /// Refines vague reasons with details from the status: the failed check or condition, or the
    /// missing voters. `why` takes the group, the cause and the owner.
    pub(super) fn detail_outages(
        &mut self,
        why: impl Fn(&str, &str, Option<&str>) -> Option<Message>,
    ) {
        for incident in self.incidents.iter_mut().filter(|one| one.notified.is_empty()) {
            let group = incident.kind().1.to_owned();
            let is_vague = |it: &&mut OutageFacts| {
                let vague = [ids::health_tracking, ids::health_no_quorum, ids::health_condition];
                vague.into_iter().any(|id| it.why.is(id))
            };
            if let Some(facts) = incident.outage.as_mut().filter(is_vague)
                && let Some(exact) = why(&group, &facts.cause, facts.owner.as_deref())
            {
                facts.why = exact;
            }
        }
    }
}
