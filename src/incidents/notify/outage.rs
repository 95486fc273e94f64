//! Outages as incidents. Only local `health` events open and close them. Every node records those
//! for every group, so all nodes have the same outages.
use super::incident::{EventClass, EventWeight, Incident, IncidentEvent, IncidentLine};
use super::ledger::IncidentLog;
use latido_api::health::{PLANNED_GRACE_S, is_planned};
use latido_api::history::{Outage, Record};
use latido_messages::{Message, ids, msg};
use serde::{Deserialize, Serialize};

/// The key of an outage's only event.
pub(super) const OUTAGE: &str = "outage";
/// Maximum seconds between a resource's failure and the outage that it causes.
const CAUSE_WINDOW: f64 = 2.0;
/// Interruptions less than this many seconds apart are one incident. The nodes match incidents by
/// their start, and could not distinguish them.
const MERGE_GAP: f64 = 1.0;
/// Seconds before a first start counts as an outage. Under `majority` it waits for votes.
const FIRST_START: f64 = 60.0;

/// The details of an outage.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct OutageFacts {
    /// The `cause` of the `health` event.
    pub(super) cause: String,
    pub(super) why: Message,
    /// The group's owner when it failed.
    pub(super) owner: Option<String>,
    /// The start of the incident's latest interruption.
    pub(super) since: f64,
    /// Total seconds of the finished interruptions.
    pub(super) lost: f64,
    /// The group had been stopped on purpose until this outage began.
    pub(super) follows_stop: bool,
}

/// Seconds of outage in which a drill with the default limit has ended. If it has failed, that is
/// notified instead.
const DRILL: f64 = 130.0;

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
}

impl Incident {
    /// Whether it was a planned interruption that ended within its grace time.
    pub(super) fn is_harmless(&self) -> bool {
        let is_short = |it: &OutageFacts| it.lost < it.grace();
        self.ended.is_some()
            && self.notified.is_empty()
            && self.outage.as_ref().is_some_and(is_short)
    }

    /// Restarts the incident at its latest interruption, because an all-clear sent at `at` covered
    /// only the earlier ones. Returns whether anything changed.
    pub(super) fn begin_after_all_clear(&mut self, at: f64) -> bool {
        let Some(facts) = self.outage.as_mut().filter(|_| self.began < at) else { return false };
        self.began = facts.since;
        facts.lost = self.ended.map_or(0.0, |ended| ended - facts.since);
        self.notified.retain(|_, known| known.at > facts.since);
        true
    }

    /// The response of the last failed check, such as `403 Forbidden`.
    pub(super) fn bad_answer(&self) -> Option<Message> {
        self.lines
            .iter()
            .rev()
            .find_map(|line| line.says().part("text")?.part("why")?.part("answer"))
    }
}

impl IncidentLog {
    /// Applies a `health` event from the time `at`. Returns whether an incident changed.
    pub(super) fn take_health(&mut self, record: &Record, at: f64, channels: &[String]) -> bool {
        let subject = format!("group:{}", record.group.as_deref().unwrap_or_default());
        let (open, changed_at) = (self.open(&subject), at - record.took_ms.unwrap_or(0.0) / 1e3);
        match (record.cause.as_deref().unwrap_or_default(), open) {
            ("unknown", _) | ("by-hand", None) => return false,
            ("by-hand", Some(index)) => self.end_outage(index, changed_at),
            ("serving", Some(index)) => self.served_again(index, record, changed_at, channels),
            ("serving", None) => {
                // Record the outage after the fact: this node was the owner while it was isolated.
                let Some(lost) = record.lost_ms.filter(|lost| *lost > 0.0) else { return false };
                let index = self.begin_outage(&subject, record, changed_at - lost / 1e3);
                self.set_cause(
                    index,
                    "cut-off",
                    msg!(notify_was_cut_off, node = record.node),
                    None,
                );
                self.end_outage(index, changed_at);
            }
            (cause, open) => {
                let index = open.unwrap_or_else(|| self.begin_outage(&subject, record, changed_at));
                let why = record.says().part("why").unwrap_or_default();
                self.set_cause(index, cause, why, record.peer.clone());
            }
        }
        true
    }

    /// Opens an incident, or reopens the last one if it just ended and has had no all-clear.
    fn begin_outage(&mut self, subject: &str, record: &Record, since: f64) -> usize {
        let last =
            self.incidents.iter().rposition(|it| it.subject == subject && it.outage.is_some());
        let is_awaited = |index: &usize| {
            let Incident { notified, ended, .. } = &self.incidents[*index];
            let gap = if notified.is_empty() { MERGE_GAP } else { super::ledger::REOPEN_WITHIN };
            ended.is_some_and(|ended| since - ended < gap)
                && notified.values().all(|known| !known.over)
        };
        let index = last.filter(is_awaited).unwrap_or_else(|| {
            let event = IncidentEvent::new(OUTAGE, EventClass::Group, EventWeight::Serious);
            let events = vec![IncidentEvent { at: since, ..event.of(&record.group) }];
            self.incidents.push(Incident { events, ..Incident::new(subject, since) });
            self.incidents.len() - 1
        });
        let prefix = format!("resource:{}/", record.group.as_deref().unwrap_or_default());
        let resources = self.incidents.iter().filter(|one| one.subject.starts_with(&prefix));
        let lines =
            resources.flat_map(|one| &one.lines).filter(|line| line.at > since - CAUSE_WINDOW);
        let lines: Vec<IncidentLine> = lines.cloned().collect();
        let incident = &mut self.incidents[index];
        lines.into_iter().for_each(|line| incident.add_line(line));
        incident.ended = None;
        incident.outage.get_or_insert_default().since = since;
        index
    }

    /// Sets the cause. Only an unplanned cause replaces an earlier, planned one.
    fn set_cause(&mut self, index: usize, cause: &str, why: Message, owner: Option<String>) {
        let incident = &mut self.incidents[index];
        // An incident saved by an earlier release has no outage details.
        let since = incident.began;
        let facts = incident.outage.get_or_insert(OutageFacts { since, ..OutageFacts::default() });
        if facts.cause.is_empty() || is_planned(&facts.cause) && !is_planned(cause) {
            (facts.cause, facts.why, facts.owner) = (cause.to_owned(), why, owner);
        }
    }

    fn end_outage(&mut self, index: usize, at: f64) {
        let incident = &mut self.incidents[index];
        incident.ended = Some(at.max(incident.began));
        incident.outage.iter_mut().for_each(|facts| facts.lost += (at - facts.since).max(0.0));
    }

    fn served_again(&mut self, index: usize, record: &Record, at: f64, channels: &[String]) {
        // A node that was out of contact has learnt only since then when the outage began.
        if let Some(facts) = self.incidents[index].outage.as_mut().filter(|it| it.lost == 0.0) {
            facts.since = facts.since.min(at - record.lost_ms.unwrap_or(0.0) / 1e3);
        }
        self.end_outage(index, at);
        let is_sending = self.deliveries.values().any(|delivery| delivery.busy.is_some());
        let is_unsent = self.incidents[index].notified.is_empty() && !is_sending;
        let Some(facts) = self.incidents[index].outage.clone() else { return };
        let (group, by_death) =
            (record.group.clone().unwrap_or_default(), facts.cause == "node-dead");
        let took_over = |one: &Incident| {
            one.events
                .iter()
                .any(|it| it.taken() == Some(&group) && it.at > facts.since - CAUSE_WINDOW)
        };
        if record.lost_ms.is_none() && record.peer.as_ref() != Some(&record.node) {
            // This node was out of contact, so leave it to the owner to report any outage. But if
            // one has already been notified, it still needs its all-clear.
            self.incidents[index].outage = Some(OutageFacts { lost: 0.0, ..facts });
            if is_unsent {
                channels
                    .iter()
                    .for_each(|channel| self.incidents[index].mark_notified(channel, at));
            }
        } else if by_death && is_unsent {
            // Merge it into the dead node's incident. The takeover event may arrive later.
            let subject = facts.why.part("node").map(|node| format!("node:{node}"));
            let is_death =
                |one: &Incident| Some(&one.subject) == subject.as_ref() || took_over(one);
            if let Some(death) = self.incidents.iter().rposition(is_death) {
                self.incidents[death].lost.insert(group, facts.lost * 1e3);
                self.incidents.remove(index);
            }
        }
    }

    /// Adds a log line to the subject's outage, if there was one at that time.
    pub(super) fn explain_outage(&mut self, subject: &str, line: IncidentLine) -> Option<usize> {
        let lasts = |one: &Incident| {
            let during =
                line.at > one.began - CAUSE_WINDOW && one.ended.is_none_or(|end| line.at < end);
            one.subject == subject && one.outage.is_some() && during
        };
        let index = self.incidents.iter().rposition(lasts)?;
        self.incidents[index].add_line(line);
        Some(index)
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

    /// Corrects the cause and start of outages that were detected at boot. `history` returns a
    /// group's outages in the merged history. `wall` is Unix time minus the ledger's clock.
    pub(super) fn date_blackouts(
        &mut self,
        me: &str,
        (now, wall): (f64, f64),
        history: impl Fn(&str) -> Vec<Outage>,
    ) {
        let is_new = |one: &&mut Incident| {
            one.notified.is_empty()
                && now < one.ended.unwrap_or(one.began + 10.0 * BACKDATE_WINDOW) + BACKDATE_WINDOW
        };
        for incident in self.incidents.iter_mut().filter(is_new) {
            let group = incident.kind().1.to_owned();
            let Some(facts) = incident.outage.as_mut() else { continue };
            // Only a running peer reports this node's death. Its history may not have arrived yet.
            if facts.cause == "node-dead" && facts.owner.as_deref() == Some(me) {
                continue;
            }
            let (outages, began) = (history(&group), incident.began + wall);
            let of_boot = ["boot", "power", "off"].contains(&&*facts.cause);
            let is_this = |it: &&Outage| {
                // A daemon is restarted at once, so its outage does not begin much earlier.
                let is_quick = of_boot && it.cause == "daemon";
                it.span.from < began + if is_quick { CAUSE_WINDOW } else { -CAUSE_WINDOW }
                    && it.span.to > began - CAUSE_WINDOW
            };
            facts.follows_stop |= outages.iter().filter(is_this).any(|it| it.cause == "by-hand");
            let last = outages.last().filter(is_this);
            let (cause, why, from) = match last.map(|it| (it.cause.as_str(), it.span.from)) {
                Some(("power", from)) => ("power", msg!(notify_blackout), from),
                Some(("daemon", from)) => ("daemon", msg!(outage_daemon), from),
                Some(("shutdown", from)) if of_boot => ("off", msg!(notify_all_stopped), from),
                // It looked like a blackout only until a peer's history arrived.
                _ if of_boot && facts.follows_stop => ("boot", msg!(health_boot), began),
                // Skip it: a node was running when the outage began, and has notified it.
                _ => continue,
            };
            (facts.cause, facts.why, facts.since) = (cause.to_owned(), why, from - wall);
            facts.lost = incident.ended.map_or(0.0, |ended| ended - facts.since);
        }
    }
}

/// Seconds after a blackout during which the peers' histories may still correct its start.
const BACKDATE_WINDOW: f64 = 60.0;
