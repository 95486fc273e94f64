//! The notification message: a line for the lock screen of a telephone, and the rest.
use super::channels::NotifyChannel;
use super::incident::{Incident, IncidentLine, Notified};
use super::ledger::IncidentLog;
use super::pending::{IncidentUpdate, is_explained};
use super::snapshot::ServingSnapshot;
use super::texts::NotifyLanguage;
use latido_config::format_duration;
use latido_platform::calendar::Calendar;
use std::time::{Duration, SystemTime};

/// Longest first line, in characters.
const TITLE: usize = 160;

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

/// Puts the news into words.
pub(super) fn write(
    parts: &[IncidentUpdate],
    way: &NotifyChannel,
    scene: &ServingSnapshot,
    from: MessageOrigin<'_>,
) -> Notification {
    let language = NotifyLanguage::of(&way.notify.language);
    let mut heads: Vec<(Importance, String)> =
        parts.iter().map(|part| headline(part, scene, language)).collect();
    let mut text = Vec::new();
    for (part, (_, head)) in parts.iter().zip(&heads) {
        // One alone stands in the first line already.
        text.extend((parts.len() > 1).then(|| format!("{head}.")));
        text.extend(paragraphs(part, way, scene, language));
    }
    // The worst first; what is equally bad stays in its order.
    heads.sort_by_key(|(importance, _)| std::cmp::Reverse(*importance));
    let (importance, first) = heads.first().cloned().unwrap_or_default();
    let title = language.and_more(&first, heads.len().saturating_sub(1));
    let told_by = language.told_by(from.cluster, from.node);
    let text: String = text.join("\n\n").chars().take(TEXT).collect();
    Notification {
        title: title.chars().take(TITLE).collect(),
        text: format!("{text}\n\n{told_by}"),
        importance,
        cluster: from.cluster.to_owned(),
        node: from.node.to_owned(),
        subjects: parts.iter().map(|part| part.incident.subject.clone()).collect(),
        id: identity(parts, way, scene),
    }
}

/// Both nodes give the same news the same name: where both tell them after all, a mail server may
/// see it.
fn identity(parts: &[IncidentUpdate], way: &NotifyChannel, scene: &ServingSnapshot) -> String {
    let mut text = way.id.clone();
    let repeat = way.notify.repeat.map_or(f64::INFINITY, |every| every.as_secs_f64());
    for part in parts {
        let incident = &part.incident;
        let points: Vec<&str> = incident.points.iter().map(|one| one.key.as_str()).collect();
        let minute = (incident.began / 60.0) as u64;
        let round = if part.again { ((scene.now - incident.began) / repeat) as u64 } else { 0 };
        let (subject, over) = (&incident.subject, incident.ended.is_some());
        text.push_str(&format!("\n{subject} {} {over} {minute} {round}", points.join(" ")));
    }
    super::channels::digest(&text)
}

/// A test that somebody has asked for.
pub(super) fn test(way: &NotifyChannel, from: MessageOrigin<'_>) -> Notification {
    let language = NotifyLanguage::of(&way.notify.language);
    let node = from.node;
    let title = language.say(format!("a test by {node}"), format!("una prueba de {node}"));
    let text = language.say(
        "Somebody has called `latido notify test`. Nothing has happened.",
        "Alguien ha llamado a `latido notify test`. No ha pasado nada.",
    );
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    Notification {
        title,
        text: format!("{text}\n\n{}", language.told_by(from.cluster, node)),
        importance: Importance::News,
        cluster: from.cluster.to_owned(),
        node: node.to_owned(),
        subjects: vec!["test".to_owned()],
        id: format!("test-{}-{}", super::channels::digest(node), now.as_millis()),
    }
}

/// The first line about one incident, and how much it matters.
fn headline(
    part: &IncidentUpdate,
    scene: &ServingSnapshot,
    language: NotifyLanguage,
) -> (Importance, String) {
    let incident = &part.incident;
    let (kind, name) = incident.kind();
    let over = incident.ended.is_some();
    let text = match kind {
        "node" => node(part, name, scene, language),
        "group" => group(incident, name, scene, language),
        "link" => {
            let (ends, link) = name.split_once('/').unwrap_or(("", name));
            let ends: Vec<&str> = ends.split(' ').collect();
            language.link(link, &ends, over)
        }
        "condition" => {
            let (name, node) = name.rsplit_once('/').unwrap_or((name, ""));
            language.condition(name, node, over)
        }
        _ => incident.lines.last().map(|line| language.translate(&line.text)).unwrap_or_default(),
    };
    let moment = incident.ended == Some(incident.began);
    let is_well = incident.points.last().is_some_and(|point| point.key.starts_with("up:"));
    let importance = match scene.is_urgent(incident) {
        true => Importance::Urgent,
        false if kind == "watch" && is_well => Importance::News,
        false if incident.matters() && (!over || moment) => Importance::Trouble,
        false => Importance::News,
    };
    (importance, if part.again { language.still(&text) } else { text })
}

fn node(
    part: &IncidentUpdate,
    name: &str,
    scene: &ServingSnapshot,
    language: NotifyLanguage,
) -> String {
    let incident = &part.incident;
    let has = |key: &str| incident.points.iter().any(|point| point.key == key);
    let why = match incident.ended {
        Some(_) if part.known || has("left") => return language.back(name),
        Some(_) => language.was_dead(name),
        None if has("unfenced") => language.unfenced(name),
        None if has("left") && !has("dead") => language.left(name),
        None => language.dead(name),
    };
    let all = scene.concerned(incident);
    let idle: Vec<&str> = all.iter().filter(|one| !one.runs).map(|one| &*one.name).collect();
    let held = |group: &&str| has(&format!("held:{group}"));
    if !idle.is_empty() && idle.iter().all(held) {
        return language.held(&idle, name);
    }
    if !idle.is_empty() {
        return format!("{}: {why}", language.nobody_serves(&idle));
    }
    // Most often they all go to the same node.
    let taken = |group: &str| incident.points.iter().any(|point| point.taken() == Some(group));
    let moved: Vec<_> = all.iter().filter(|one| taken(&one.name)).collect();
    let mut owners: Vec<&str> = moved.iter().filter_map(|one| one.owner.as_deref()).collect();
    owners.sort_unstable();
    owners.dedup();
    let runs = owners.iter().map(|owner| {
        let his = moved.iter().filter(|one| one.owner.as_deref() == Some(owner));
        let his: Vec<&str> = his.map(|one| &*one.name).collect();
        language.run_now(&his, owner)
    });
    let runs: Vec<String> = runs.collect();
    if runs.is_empty() { why } else { format!("{}: {why}", runs.join("; ")) }
}

fn group(
    incident: &Incident,
    name: &str,
    scene: &ServingSnapshot,
    language: NotifyLanguage,
) -> String {
    let keys = || incident.points.iter().map(|point| point.key.as_str());
    let failed = |key: &str| {
        let (why, node) = key.split_once(':')?;
        ["failed", "failing"].contains(&why).then(|| node.to_owned())
    };
    let mut failed: Vec<String> = keys().filter_map(failed).collect();
    failed.dedup();
    let failed: Vec<&str> = failed.iter().map(String::as_str).collect();
    let why = match &failed[..] {
        _ if keys().any(|key| key.starts_with("two:")) => Some(language.two_owners()),
        [] => None,
        nodes => Some(language.failed(nodes)),
    };
    let service = scene.group(name);
    let state = match service.and_then(|one| one.owner.as_deref().filter(|_| one.runs)) {
        Some(owner) if keys().any(|key| key.starts_with("switchover:")) => {
            language.run_now(&[name], owner)
        }
        Some(owner) => language.runs_again(name, owner),
        // Somebody has stopped it on purpose.
        None if service.is_none() => {
            let last = incident.lines.last();
            return last.map(|line| language.translate(&line.text)).unwrap_or_default();
        }
        None => language.nobody_serves(&[name]),
    };
    why.map_or(state.clone(), |why| format!("{state}: {why}"))
}

/// What there is to say of one incident: since when, what it has cost, what the nodes have noted,
/// and how to say that somebody takes care of it.
fn paragraphs(
    part: &IncidentUpdate,
    way: &NotifyChannel,
    scene: &ServingSnapshot,
    language: NotifyLanguage,
) -> Vec<String> {
    let incident = &part.incident;
    let began = scene.clock(incident.began, language);
    let mut facts = vec![match incident.ended {
        Some(ended) if ended > incident.began => language.lasted(&began, ended - incident.began),
        _ => language.since(&began),
    }];
    let lost = incident.lost.iter().filter(|_| !part.known);
    facts.extend(lost.map(|(group, lost)| language.without_service(group, *lost)));
    let line = |line: &IncidentLine| {
        let said = language.translate(&line.text);
        format!("{} {}: {said}", scene.clock(line.at, language), line.node)
    };
    // Who has heard the beginning wants to hear the end.
    let all = incident.lines.len();
    let skip = if part.known && incident.ended.is_some() { all.saturating_sub(1) } else { 0 };
    let lines: Vec<String> = incident.lines.iter().skip(skip).map(line).collect();
    let mut text = vec![facts.join("\n"), lines.join("\n")];
    let repeat = way.notify.repeat.filter(|_| incident.acknowledged.is_none());
    if let Some(every) = repeat.filter(|_| incident.ended.is_none() && incident.matters()) {
        text.push(language.acknowledge(&incident.subject, &format_duration(every)));
    }
    text.retain(|paragraph| !paragraph.is_empty());
    text
}

impl ServingSnapshot {
    /// The time of day at this moment, with its date if it was on another day.
    pub(super) fn clock(&self, at: f64, language: NotifyLanguage) -> String {
        let local = |at: f64| {
            let seconds = Duration::try_from_secs_f64(at + self.wall?).ok()?;
            Calendar::local(SystemTime::UNIX_EPOCH.checked_add(seconds)?)
        };
        let (Some(then), Some(now)) = (local(at), local(self.now)) else {
            let span = language.span((self.now - at).max(0.0));
            return language.say(format!("{span} ago"), format!("hace {span}"));
        };
        let time = format!("{:02}:{:02}:{:02}", then.hour, then.minute, then.second);
        match (then.year, then.month, then.day) == (now.year, now.month, now.day) {
            true => time,
            false => format!("{}-{:02}-{:02} {time}", then.year, then.month, then.day),
        }
    }
}

/// What people know once they have read about it.
pub(super) fn learnt(part: &IncidentUpdate, at: f64) -> Notified {
    let incident = &part.incident;
    let points = incident.points.iter().map(|point| point.key.clone()).collect();
    Notified { points, over: incident.ended.is_some(), at }
}

/// What needs somebody and is not over, each in words. A link that another incident explains is not
/// among it.
pub(super) fn summaries<'a>(
    book: &'a IncidentLog,
    scene: &ServingSnapshot,
) -> Vec<(&'a Incident, String)> {
    let open = |one: &&Incident| one.ended.is_none() && one.matters() && !is_explained(book, one);
    let say = |incident: &'a Incident| {
        let part = IncidentUpdate { incident: incident.clone(), known: false, again: false };
        (incident, headline(&part, scene, NotifyLanguage::English).1)
    };
    book.incidents.iter().filter(open).map(say).collect()
}
