//! Outages as incidents. This node's own events `health` open and close them: it notes those of
//! every owner, so both desks have the same.
use super::incident::{EventClass, EventWeight, Incident, IncidentEvent, IncidentLine};
use super::ledger::IncidentLog;
use latido_api::health::{PLANNED_GRACE_S, is_planned};
use latido_api::history::{Outage, Record};
use latido_messages::{Message, ids, msg};
use serde::{Deserialize, Serialize};

/// The key of an outage's one point.
pub(super) const OUTAGE: &str = "outage";
/// A resource's failure is noted within so many seconds of the outage that it causes.
const NEAR: f64 = 2.0;
/// Two interruptions with less service in between are one incident. The nodes identify an incident
/// by its beginning, and could not tell them apart.
const BLINK: f64 = 1.0;
/// A first start is no outage for so many seconds: under `majority` it waits for the votes.
const FIRST_START: f64 = 60.0;

/// What an incident knows of its outage.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct OutageFacts {
    /// Why, in one word.
    pub(super) cause: String,
    pub(super) why: Message,
    /// Who owned the group then.
    pub(super) owner: Option<String>,
    /// When clients were served last. The incident may have begun with an earlier interruption.
    pub(super) since: f64,
    /// Seconds without service, of the interruptions that are over.
    pub(super) lost: f64,
}

impl OutageFacts {
    /// For how many seconds it needs nobody's attention.
    pub(super) fn grace(&self) -> f64 {
        match self.cause.as_str() {
            "boot" => FIRST_START,
            cause if is_planned(cause) => PLANNED_GRACE_S as f64,
            _ => 0.0,
        }
    }
}

impl Incident {
    /// Whether it is a switchover or a restart that took no longer than such things do.
    pub(super) fn is_harmless(&self) -> bool {
        let is_short = |it: &OutageFacts| it.lost < it.grace();
        self.ended.is_some() && self.said.is_empty() && self.outage.as_ref().is_some_and(is_short)
    }

    /// People have had an all-clear at `at`, before its last interruption began: that one is news.
    /// Whether this changes anything.
    pub(super) fn begin_after_all_clear(&mut self, at: f64) -> bool {
        let Some(facts) = self.outage.as_mut().filter(|_| self.began < at) else { return false };
        self.began = facts.since;
        facts.lost = self.ended.map_or(0.0, |ended| ended - facts.since);
        self.said.retain(|_, known| known.at > facts.since);
        true
    }

    /// The bad answer of the check that has failed last: `403 Forbidden`.
    pub(super) fn bad_answer(&self) -> Option<Message> {
        self.lines
            .iter()
            .rev()
            .find_map(|line| line.says().part("text")?.part("why")?.part("answer"))
    }
}

impl IncidentLog {
    /// Takes in an event `health` that was noted at `at`. Whether it has changed anything.
    pub(super) fn take_health(&mut self, record: &Record, at: f64, ways: &[String]) -> bool {
        let subject = format!("group:{}", record.group.as_deref().unwrap_or_default());
        let (open, moment) = (self.open(&subject), at - record.took_ms.unwrap_or(0.0) / 1e3);
        match (record.cause.as_deref().unwrap_or_default(), open) {
            ("unknown", _) | ("by-hand", None) => return false,
            ("by-hand", Some(index)) => self.end_outage(index, moment),
            ("serving", Some(index)) => self.served_again(index, record, moment, ways),
            ("serving", None) => {
                // This node has owned it, and was cut off.
                let Some(lost) = record.lost_ms.filter(|lost| *lost > 0.0) else { return false };
                let index = self.begin_outage(&subject, record, moment - lost / 1e3);
                self.blame(index, "cut-off", msg!(notify_was_cut_off, node = record.node), None);
                self.end_outage(index, moment);
            }
            (cause, open) => {
                let index = open.unwrap_or_else(|| self.begin_outage(&subject, record, moment));
                let why = record.says().part("why").unwrap_or_default();
                self.blame(index, cause, why, record.peer.clone());
            }
        }
        true
    }

    /// A new incident, unless the last one has only just ended or people take it for open.
    fn begin_outage(&mut self, subject: &str, record: &Record, since: f64) -> usize {
        let last =
            self.incidents.iter().rposition(|it| it.subject == subject && it.outage.is_some());
        let is_awaited = |index: &usize| {
            let Incident { said, ended, .. } = &self.incidents[*index];
            let gap = if said.is_empty() { BLINK } else { super::ledger::SAME };
            ended.is_some_and(|ended| since - ended < gap) && said.values().all(|known| !known.over)
        };
        let index = last.filter(is_awaited).unwrap_or_else(|| {
            let point = IncidentEvent::new(OUTAGE, EventClass::Group, EventWeight::Serious);
            let points = vec![IncidentEvent { at: since, ..point.of(&record.group) }];
            self.incidents.push(Incident { points, ..Incident::new(subject, since) });
            self.incidents.len() - 1
        });
        let prefix = format!("resource:{}/", record.group.as_deref().unwrap_or_default());
        let resources = self.incidents.iter().filter(|one| one.subject.starts_with(&prefix));
        let lines = resources.flat_map(|one| &one.lines).filter(|line| line.at > since - NEAR);
        let lines: Vec<IncidentLine> = lines.cloned().collect();
        let incident = &mut self.incidents[index];
        lines.into_iter().for_each(|line| incident.tell(line));
        incident.ended = None;
        incident.outage.get_or_insert_default().since = since;
        index
    }

    /// Notes the cause, unless one is known that nobody has planned.
    fn blame(&mut self, index: usize, cause: &str, why: Message, owner: Option<String>) {
        let incident = &mut self.incidents[index];
        // An earlier release has opened it without.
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

    fn served_again(&mut self, index: usize, record: &Record, at: f64, ways: &[String]) {
        self.end_outage(index, at);
        let is_sending = self.courses.values().any(|course| course.busy.is_some());
        let is_untold = self.incidents[index].said.is_empty() && !is_sending;
        let Some(facts) = self.incidents[index].outage.clone() else { return };
        let (group, by_death) =
            (record.group.clone().unwrap_or_default(), facts.cause == "node-dead");
        let took_over = |one: &Incident| {
            one.points.iter().any(|it| it.taken() == Some(&group) && it.at > facts.since - NEAR)
        };
        if record.lost_ms.is_none() && record.peer.as_ref() != Some(&record.node) {
            // This node was away. The owner knows whether there was an outage, and has said so. But
            // whoever has heard from this node that it is down must hear that it is not.
            self.incidents[index].outage = Some(OutageFacts { lost: 0.0, ..facts });
            if is_untold {
                ways.iter().for_each(|way| self.incidents[index].settle(way, at));
            }
        } else if by_death && is_untold {
            // The node's death is the news. The new owner's event may come after this one.
            let subject = facts.why.part("node").map(|node| format!("node:{node}"));
            let is_death =
                |one: &Incident| Some(&one.subject) == subject.as_ref() || took_over(one);
            if let Some(death) = self.incidents.iter().rposition(is_death) {
                self.incidents[death].lost.insert(group, facts.lost * 1e3);
                self.incidents.remove(index);
            }
        }
    }

    /// A line that explains the outage of this subject, if there is one at its time.
    pub(super) fn explain_outage(&mut self, subject: &str, line: IncidentLine) -> Option<usize> {
        let lasts = |one: &Incident| {
            let during = line.at > one.began - NEAR && one.ended.is_none_or(|end| line.at < end);
            one.subject == subject && one.outage.is_some() && during
        };
        let index = self.incidents.iter().rposition(lasts)?;
        self.incidents[index].tell(line);
        Some(index)
    }

    /// Adds what the status knows about an outage and its event does not: the failed check or
    /// condition, or the missing voters. `why` takes the group, the cause and the owner.
    pub(super) fn detail_outages(
        &mut self,
        why: impl Fn(&str, &str, Option<&str>) -> Option<Message>,
    ) {
        for incident in self.incidents.iter_mut().filter(|one| one.said.is_empty()) {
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

    /// An outage that was first noted after a boot began before it. `last` gives a group's last
    /// outage by the history of all nodes; `wall` is the time on the wall minus the desk's clock.
    pub(super) fn date_blackouts(
        &mut self,
        (now, wall): (f64, f64),
        last: impl Fn(&str) -> Option<Outage>,
    ) {
        let is_new = |one: &&mut Incident| {
            one.said.is_empty() && now < one.ended.unwrap_or(one.began + 10.0 * DATED) + DATED
        };
        for incident in self.incidents.iter_mut().filter(is_new) {
            let group = incident.kind().1.to_owned();
            let Some(facts) = incident.outage.as_mut() else { continue };
            let of_boot = ["boot", "power", "off"].contains(&&*facts.cause);
            let is_this = |it: &Outage| {
                it.span.from - wall < incident.began - NEAR
                    && it.span.to - wall > incident.began - NEAR
            };
            let Some(outage) = last(&group).filter(is_this) else { continue };
            (facts.cause, facts.why) = match outage.cause.as_str() {
                "power" => ("power".to_owned(), msg!(notify_blackout)),
                "shutdown" if of_boot => ("off".to_owned(), msg!(notify_all_stopped)),
                // A node that ran at its beginning has notified it.
                _ => continue,
            };
            facts.since = outage.span.from - wall;
            facts.lost = incident.ended.map_or(0.0, |ended| ended - facts.since);
        }
    }
}

/// For so many seconds after a blackout, the other nodes' histories may correct its beginning.
const DATED: f64 = 60.0;
