//! The notification message: a line for the lock screen of a telephone, and the rest.
use super::channels::NotifyChannel;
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

/// Longest first line, in characters.
const TITLE: usize = 120;
/// Lines of the log in a message about an outage: the first one, and the last ones.
const OUTAGE_LINES: usize = 4;

/// Longest rest, in characters: after a week without a way out there is much to tell.
const TEXT: usize = 50_000;

/// How much it matters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Importance {
    /// It is over, or somebody wanted to know.
    #[default]
    News,
    /// It needs somebody, but clients are served.
    Trouble,
    /// Clients are without service.
    Urgent,
}

impl Importance {
    /// For programs.
    pub(super) fn word(self) -> &'static str {
        match self {
            Importance::News => "news",
            Importance::Trouble => "trouble",
            Importance::Urgent => "urgent",
        }
    }
}

/// A message.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Notification {
    /// One line.
    pub(super) title: String,
    /// The same in any language.
    pub(super) headline: Message,
    /// The rest.
    pub(super) text: String,
    pub(super) importance: Importance,
    pub(super) cluster: String,
    /// The node that tells it.
    pub(super) node: String,
    /// What it is about: `node:laptop`.
    pub(super) subjects: Vec<String>,
    /// The same for the same news, whichever node tells them.
    pub(super) id: String,
}

/// Who tells.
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

/// So many seconds as people say them.
pub(super) fn seconds(seconds: f64) -> Message {
    let micros = (seconds.max(0.0) * 1e6) as u64;
    latido_api::span_message(latido_core::time::Duration::from_micros(micros))
}

/// Puts the news into words.
pub(super) fn write(
    parts: &[IncidentUpdate],
    way: &NotifyChannel,
    scene: &ServingSnapshot,
    from: MessageOrigin<'_>,
) -> Notification {
    let language = Language::of(&way.notify.language).unwrap_or_default();
    let mut heads: Vec<_> = parts.iter().map(|part| (headline::of(part, scene), part)).collect();
    // The worst first, and outages before their causes; what is equal stays in its order.
    heads.sort_by_key(|((importance, _), part)| {
        Reverse((*importance == Importance::Urgent, part.incident.outage.is_some(), *importance))
    });
    let importance = heads.iter().map(|((importance, _), _)| *importance).max().unwrap_or_default();
    let same: Vec<_> = heads.chunk_by(|one, other| one.0.1 == other.0.1).collect();
    let mut text: Vec<String> = Vec::new();
    for run in &same {
        // One alone stands in the first line already.
        text.extend((same.len() > 1).then(|| format!("{}.", run[0].0.1.render(language))));
        let from = text.len();
        for paragraph in run.iter().flat_map(|(_, part)| paragraphs(part, way, scene)) {
            let paragraph = paragraph.render(language);
            text.extend((!text[from..].contains(&paragraph)).then_some(paragraph));
        }
    }
    let first = heads.first().map(|((_, head), _)| head.clone()).unwrap_or_default();
    let more = same.len().saturating_sub(1);
    let headline = if more > 0 { msg!(notify_and_more, text = first, more) } else { first };
    let whole = headline.render(language);
    let title = Message::from(&whole).one_line(TITLE).to_string();
    text.splice(..0, (title != whole && same.len() == 1).then_some(whole));
    let text: String = text.join("\n\n").chars().take(TEXT).collect();
    Notification {
        title,
        headline,
        text: format!("{text}\n\n{}", from.signature().render(language)),
        importance,
        cluster: from.cluster.to_owned(),
        node: from.node.to_owned(),
        subjects: parts.iter().map(|part| part.incident.subject.clone()).collect(),
        id: identity(parts, way, scene),
    }
}

/// A message that arrives late: newer ones may have overtaken it.
pub(super) fn delayed(message: &Notification, way: &NotifyChannel, by: f64) -> Notification {
    let language = Language::of(&way.notify.language).unwrap_or_default();
    let title = msg!(notify_delayed_title, by = seconds(by), text = message.title).render(language);
    let text = format!("{}\n\n{}", msg!(notify_delayed_text).render(language), message.text);
    Notification { title, text, ..message.clone() }
}

/// Both nodes give the same news the same name: where both tell them after all, a mail server may
/// see it.
fn identity(parts: &[IncidentUpdate], way: &NotifyChannel, scene: &ServingSnapshot) -> String {
    let mut text = way.id.clone();
    let repeat = way.notify.repeat.map_or(f64::INFINITY, |every| every.as_secs_f64());
    for part in parts {
        let incident = &part.incident;
        let points: Vec<&str> = incident.points.iter().map(|one| one.key.as_str()).collect();
        let began = (incident.began / 5.0) as u64;
        let round = if part.again { ((scene.now - incident.began) / repeat) as u64 } else { 0 };
        let (subject, over) = (&incident.subject, incident.ended.is_some());
        text.push_str(&format!("\n{subject} {} {over} {began} {round}", points.join(" ")));
    }
    super::channels::digest(&text)
}

/// A test that somebody has asked for.
pub(super) fn test(way: &NotifyChannel, from: MessageOrigin<'_>) -> Notification {
    let (language, node) = (Language::of(&way.notify.language).unwrap_or_default(), from.node);
    let headline = msg!(notify_test_title, node);
    let text = Message::join([msg!(notify_test_text), from.signature()], "\n\n");
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    Notification {
        title: headline.render(language),
        headline,
        text: text.render(language),
        importance: Importance::News,
        cluster: from.cluster.to_owned(),
        node: node.to_owned(),
        subjects: vec!["test".to_owned()],
        id: format!("test-{}-{}", super::channels::digest(node), now.as_millis()),
    }
}

/// What there is to say of one incident: since when, what it has cost, what the nodes have noted,
/// and how to say that somebody takes care of it.
fn paragraphs(part: &IncidentUpdate, way: &NotifyChannel, scene: &ServingSnapshot) -> Vec<Message> {
    let incident = &part.incident;
    let group = incident.kind().1;
    let (began, lasted) = match (&incident.outage, incident.ended) {
        (Some(it), ended) => (it.since.min(incident.began), ended.and(Some(it.lost))),
        (None, ended) => (incident.began, ended.map(|ended| ended - incident.began)),
    };
    let lasted = lasted.filter(|lasted| *lasted > 0.0).map(seconds);
    let mut facts = vec![msg!(notify_began, time = scene.clock(began), lasted)];
    let is_blackout = incident.outage.as_ref().is_some_and(|it| it.cause == "power");
    facts.extend(is_blackout.then(|| msg!(notify_began_estimated)));
    let lost = incident.lost.iter().filter(|_| !part.known);
    facts.extend(
        lost.map(|(group, ms)| msg!(notify_without_service, group, span = seconds(ms / 1e3))),
    );
    facts.extend(
        headline::failed_node(incident, scene).map(|node| msg!(notify_fix_node, node, group)),
    );
    facts.extend(advice(incident, scene));
    let line = |line: &IncidentLine| {
        let label = Message::join([scene.clock(line.at), Message::from(&line.node)], " ");
        msg!(labelled, label, text = line.says())
    };
    // Who has heard the beginning wants to hear the end. Who is cut off knows nothing of others.
    let all = incident.lines.len();
    let is_shown = |(number, _): &(usize, &IncidentLine)| match incident.outage {
        Some(_) => *number == 0 || number + OUTAGE_LINES > all,
        None if incident.points.iter().any(|point| point.key == super::snapshot::CUT_OFF) => false,
        None => !part.known || incident.ended.is_none() || number + 1 == all,
    };
    let lines = incident.lines.iter().enumerate().filter(is_shown).map(|(_, one)| line(one));
    let mut text = vec![Message::join(facts, "\n"), Message::join(lines, "\n")];
    let repeat = way.notify.repeat.filter(|_| incident.acknowledged.is_none());
    if let Some(every) = repeat.filter(|_| incident.ended.is_none() && incident.matters()) {
        text.push(msg!(
            notify_acknowledge,
            every = format_duration(every),
            subject = incident.subject
        ));
    }
    text.retain(|paragraph| !paragraph.is_empty());
    text
}

/// What to do about an outage or a bad condition that lasts.
fn advice(incident: &Incident, scene: &ServingSnapshot) -> Vec<Message> {
    let (kind, name) = incident.kind();
    match (kind, &incident.outage, scene.group(name)) {
        _ if incident.ended.is_some() => Vec::new(),
        (_, Some(facts), Some(group)) => {
            let reason = if is_planned(&group.reason) { &facts.cause } else { &group.reason };
            // The group may be on its way from the node where it has failed.
            let has_left = *reason == facts.cause && group.health != HealthState::Failing;
            let first = facts.owner.as_ref().filter(|_| has_left);
            let node = first.or(group.owner.as_ref()).or(facts.owner.as_ref());
            let node = node.filter(|_| reason != "node-dead");
            let node = node.unwrap_or(&scene.node);
            let paused = group.owner.as_ref().filter(|_| group.is_paused);
            let paused = paused.map(|node| msg!(notify_in_maintenance, node, group = name));
            paused.into_iter().chain([msg!(notify_advice, reason, node)]).collect()
        }
        ("node", ..) if scene.no_quorum => {
            vec![msg!(notify_advice, reason = "lease-over", node = scene.node)]
        }
        ("condition", ..) => {
            let (condition, node) = name.rsplit_once('/').unwrap_or((name, ""));
            let needing =
                scene.groups.iter().filter(|it| it.needs.iter().any(|it| it == condition));
            let groups: Vec<&String> = needing.map(|group| &group.name).collect();
            let affects = (!groups.is_empty()).then(|| msg!(notify_affects, groups));
            affects.into_iter().chain([msg!(notify_advice, reason = "condition", node)]).collect()
        }
        _ => Vec::new(),
    }
}

impl ServingSnapshot {
    /// The time of day at this moment, with its date if it was on another day.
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

/// What needs somebody and is not over, each in words. A link that another incident explains is not
/// among it.
pub(super) fn summaries<'a>(
    book: &'a IncidentLog,
    scene: &ServingSnapshot,
) -> Vec<(&'a Incident, Message)> {
    let open = |one: &&Incident| one.ended.is_none() && one.matters() && !is_explained(book, one);
    let say = |incident: &'a Incident| {
        let part = IncidentUpdate { incident: incident.clone(), known: false, again: false };
        (incident, headline::of(&part, scene).1)
    };
    book.incidents.iter().filter(open).filter(|one| is_confirmed(one, scene)).map(say).collect()
}
