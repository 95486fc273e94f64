//! The text of a notification: a title that fits a phone's lock screen, and a body.
use super::NotifyChannel;
use super::headline;
use super::incident::{Incident, IncidentLine};
use super::ledger::IncidentLog;
use super::pending::{IncidentUpdate, is_confirmed, is_explained};
use super::snapshot::ServingSnapshot;
use latido_api::health::{HealthState, is_planned};
use latido_config::format_duration;
use latido_messages::{Language, Message, msg};
use latido_platform::calendar::Calendar;
use std::cmp::Reverse;
use std::time::{Duration, SystemTime};

/// Maximum length of the title, in characters.
const TITLE_MAX: usize = 120;
/// Number of log lines shown for an outage: the first, and the most recent ones.
const OUTAGE_LINES: usize = 4;

/// Maximum length of the body, in characters. It may cover a week of undelivered incidents.
const TEXT_MAX: usize = 50_000;

/// The severity of a notification.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Importance {
    /// An all-clear, or an opt-in event.
    #[default]
    Info,
    /// A problem needs attention, but clients are served.
    Warning,
    /// Clients are without service.
    Urgent,
}

impl Importance {
    /// The `level` passed to programs and webhooks.
    pub fn word(self) -> &'static str {
        match self {
            Importance::Info => "news",
            Importance::Warning => "trouble",
            Importance::Urgent => "urgent",
        }
    }
}

/// A rendered notification.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Notification {
    /// A one-line title.
    pub title: String,
    /// The title in translatable form.
    pub headline: Message,
    /// The body.
    pub text: String,
    /// The severity.
    pub importance: Importance,
    /// The cluster's name.
    pub cluster: String,
    /// The sending node.
    pub node: String,
    /// The incidents' subjects, such as `node:laptop`.
    pub subjects: Vec<String>,
    /// Identifies the content, regardless of the sending node.
    pub id: String,
}

/// The sender of a notification.
#[derive(Clone, Copy, Debug)]
pub(super) struct MessageOrigin<'a> {
    pub(super) cluster: &'a str,
    pub(super) node: &'a str,
}

impl MessageOrigin<'_> {
    fn signature(&self) -> Message {
        msg!(notify_sent_by, cluster = self.cluster, node = self.node)
    }
}

/// Formats a duration.
pub(super) fn seconds(seconds: f64) -> Message {
    let micros = (seconds.max(0.0) * 1e6) as u64;
    latido_api::span_message(latido_core::time::Duration::from_micros(micros))
}

/// Renders incident updates as one notification.
pub(super) fn write(
    parts: &[IncidentUpdate],
    channel: &NotifyChannel,
    snapshot: &ServingSnapshot,
    from: MessageOrigin<'_>,
) -> Notification {
    let language = Language::of(&channel.notify.language).unwrap_or_default();
    let mut heads: Vec<_> = parts.iter().map(|part| (headline::of(part, snapshot), part)).collect();
    // Most severe first, and outages before their causes. The sort is stable.
    heads.sort_by_key(|((importance, _), part)| {
        Reverse((*importance == Importance::Urgent, part.incident.outage.is_some(), *importance))
    });
    let importance = heads.iter().map(|((importance, _), _)| *importance).max().unwrap_or_default();
    let same: Vec<_> = heads.chunk_by(|one, other| one.0.1 == other.0.1).collect();
    let mut text: Vec<String> = Vec::new();
    for run in &same {
        // A single headline is already in the title.
        text.extend((same.len() > 1).then(|| format!("{}.", run[0].0.1.render(language))));
        let from = text.len();
        for paragraph in run.iter().flat_map(|(_, part)| paragraphs(part, channel, snapshot)) {
            let paragraph = paragraph.render(language);
            text.extend((!text[from..].contains(&paragraph)).then_some(paragraph));
        }
    }
    let first = heads.first().map(|((_, head), _)| head.clone()).unwrap_or_default();
    let more = same.len().saturating_sub(1);
    let headline = if more > 0 { msg!(notify_and_more, text = first, more) } else { first };
    let whole = headline.render(language);
    let title = Message::from(&whole).one_line(TITLE_MAX).to_string();
    text.splice(..0, (title != whole && same.len() == 1).then_some(whole));
    let text: String = text.join("\n\n").chars().take(TEXT_MAX).collect();
    Notification {
        title,
        headline,
        text: format!("{text}\n\n{}", from.signature().render(language)),
        importance,
        cluster: from.cluster.to_owned(),
        node: from.node.to_owned(),
        subjects: parts.iter().map(|part| part.incident.subject.clone()).collect(),
        id: identity(parts, channel, snapshot),
    }
}

/// Marks a notification as delayed, because newer ones may have overtaken it.
pub fn delayed(message: &Notification, channel: &NotifyChannel, by: f64) -> Notification {
    let language = Language::of(&channel.notify.language).unwrap_or_default();
    let title = msg!(notify_delayed_title, by = seconds(by), text = message.title).render(language);
    let text = format!("{}\n\n{}", msg!(notify_delayed_text).render(language), message.text);
    Notification { title, text, ..message.clone() }
}

/// An id that is the same on all nodes, so that a mail server can detect duplicates.
fn identity(
    parts: &[IncidentUpdate],
    channel: &NotifyChannel,
    snapshot: &ServingSnapshot,
) -> String {
    let mut text = channel.id.clone();
    for part in parts {
        let incident = &part.incident;
        let repeat = snapshot.repeat(incident, channel).map_or(f64::MAX, |it| it.as_secs_f64());
        let events: Vec<&str> = incident.events.iter().map(|one| one.key.as_str()).collect();
        let first = incident.names.iter().min().cloned();
        let began = first.unwrap_or_else(|| ((incident.began / 5.0) as u64).to_string());
        let round = if part.again { ((snapshot.now - incident.began) / repeat) as u64 } else { 0 };
        let (subject, over) = (&incident.subject, incident.ended.is_some());
        text.push_str(&format!("\n{subject} {} {over} {began} {round}", events.join(" ")));
    }
    super::digest(&text)
}

/// The notification for `latido notify test`.
pub(super) fn test(channel: &NotifyChannel, from: MessageOrigin<'_>, serial: u128) -> Notification {
    let (language, node) = (Language::of(&channel.notify.language).unwrap_or_default(), from.node);
    let headline = msg!(notify_test_title, node);
    let text = Message::join([msg!(notify_test_text), from.signature()], "\n\n");
    Notification {
        title: headline.render(language),
        headline,
        text: text.render(language),
        importance: Importance::Info,
        cluster: from.cluster.to_owned(),
        node: node.to_owned(),
        subjects: vec!["test".to_owned()],
        id: format!("test-{}-{serial}", super::digest(node)),
    }
}

/// The body for one incident: its start, downtime, advice, log lines, and how to acknowledge it.
fn paragraphs(
    part: &IncidentUpdate,
    channel: &NotifyChannel,
    snapshot: &ServingSnapshot,
) -> Vec<Message> {
    let incident = &part.incident;
    let group = incident.kind().1;
    let (began, lost) = (incident.began, incident.outage.as_ref().map(|it| it.lost));
    let lasted = incident.ended.map(|ended| lost.unwrap_or(ended - began));
    let lasted = lasted.filter(|lasted| *lasted > 0.0).map(seconds);
    let mut facts = vec![msg!(notify_began, time = snapshot.clock(began), lasted)];
    let is_blackout = incident.outage.as_ref().is_some_and(|it| it.cause == "power");
    facts.extend(is_blackout.then(|| msg!(notify_began_estimated)));
    let lost = incident.lost.iter();
    facts.extend(
        lost.map(|(group, ms)| msg!(notify_without_service, group, span = seconds(ms / 1e3))),
    );
    facts.extend(
        headline::failed_node(incident, snapshot).map(|node| msg!(notify_fix_node, node, group)),
    );
    facts.extend(advice(incident, snapshot));
    let line = |line: &IncidentLine| {
        let label = Message::join([snapshot.clock(line.at), Message::from(&line.node)], " ");
        msg!(labelled, label, text = line.says())
    };
    // An all-clear needs only the last line. An isolated node's lines about peers are unreliable.
    let all = incident.lines.len();
    let is_shown = |(number, _): &(usize, &IncidentLine)| match incident.outage {
        Some(_) => *number == 0 || number + OUTAGE_LINES > all,
        None if incident.events.iter().any(|event| event.key == super::snapshot::CUT_OFF) => false,
        None if snapshot.unheard.iter().any(|node| incident.kind() == ("node", node)) => false,
        None => !part.known || incident.ended.is_none() || number + 1 == all,
    };
    let lines = incident.lines.iter().enumerate().filter(is_shown).map(|(_, one)| line(one));
    let mut text = vec![Message::join(facts, "\n"), Message::join(lines, "\n")];
    if let Some(every) = snapshot.repeat(incident, channel) {
        text.push(msg!(
            notify_acknowledge,
            every = format_duration(every),
            name = incident.subject
        ));
    }
    text.retain(|paragraph| !paragraph.is_empty());
    text
}

/// Advice for an open incident.
fn advice(incident: &Incident, snapshot: &ServingSnapshot) -> Vec<Message> {
    let (kind, name) = incident.kind();
    match (kind, &incident.outage, snapshot.group(name)) {
        _ if incident.ended.is_some() => Vec::new(),
        (_, Some(facts), Some(group)) => {
            let reason = if is_planned(&group.reason) { &facts.cause } else { &group.reason };
            // The group may already be moving away from the node where it failed.
            let has_left = *reason == facts.cause
                && !is_planned(reason)
                && group.health != HealthState::Failing;
            let first = facts.owner.as_ref().filter(|_| has_left);
            let node = first.or(group.owner.as_ref()).or(facts.owner.as_ref());
            let node = node.filter(|_| reason != "node-dead");
            let node = node.unwrap_or(&snapshot.node);
            let paused = group.owner.as_ref().filter(|_| group.is_paused);
            let paused = paused.map(|node| msg!(notify_in_maintenance, node, group = name));
            paused.into_iter().chain([msg!(notify_advice, reason, node)]).collect()
        }
        ("node", ..) if snapshot.unheard.iter().any(|node| node == name) => {
            vec![msg!(problem_node_unheard, node = snapshot.node, peer = name)]
        }
        ("node", ..) if snapshot.no_quorum => {
            vec![msg!(notify_advice, reason = "lease-over", node = snapshot.node)]
        }
        ("condition", ..) => {
            let (condition, node) = name.rsplit_once('/').unwrap_or((name, ""));
            let needing =
                snapshot.groups.iter().filter(|it| it.needs.iter().any(|it| it == condition));
            let groups: Vec<&String> = needing.map(|group| &group.name).collect();
            let affects = (!groups.is_empty()).then(|| msg!(notify_affects, groups));
            affects.into_iter().chain([msg!(notify_advice, reason = "condition", node)]).collect()
        }
        _ => Vec::new(),
    }
}

impl ServingSnapshot {
    /// Formats `at` as local time, with the date unless it is today.
    pub(super) fn clock(&self, at: f64) -> Message {
        let local = |at: f64| {
            let seconds = Duration::try_from_secs_f64(at + self.wall?).ok()?;
            Calendar::local(SystemTime::UNIX_EPOCH.checked_add(seconds)?)
        };
        let (Some(then), Some(now)) = (local(at), local(self.now)) else {
            return msg!(notify_ago, span = seconds(self.now - at));
        };
        let time = format!("{:02}:{:02}:{:02}", then.hour, then.minute, then.second);
        match (then.year, then.month, then.day) == (now.year, now.month, now.day) {
            true => time.into(),
            false => format!("{}-{:02}-{:02} {time}", then.year, then.month, then.day).into(),
        }
    }
}

/// The open incidents that need attention, with their headlines. Omits link failures that another
/// incident explains.
pub(super) fn summaries<'a>(
    ledger: &'a IncidentLog,
    snapshot: &ServingSnapshot,
) -> Vec<(&'a Incident, Message)> {
    let open = |one: &&Incident| {
        one.ended.is_none() && one.needs_attention() && !is_explained(ledger, one)
    };
    let summarize = |incident: &'a Incident| {
        let part = IncidentUpdate { incident: incident.clone(), ..IncidentUpdate::default() };
        (incident, headline::of(&part, snapshot).1)
    };
    ledger
        .incidents
        .iter()
        .filter(open)
        .filter(|one| is_confirmed(one, snapshot))
        .map(summarize)
        .collect()
}
