//! Conversion of events to history records, with their subject, cause and downtime.
use crate::texts;
use latido_api::history::{self, Record};
use latido_api::placement::handicap_word;
use latido_api::{Level, Names};
use latido_core::handicap::Handicap;
use latido_core::health::{HealthChange, PeriodId, ServicePeriod};
use latido_core::id::{GroupId, NodeId, Term};
use latido_core::io::{Doubt, Event, LinkState, Proof, Reason, StopReason, Subject};
use latido_core::limits::{GROUPS_MAX, VOTERS_MAX};
use latido_core::time::Instant;
use latido_messages::{Message, msg};

/// The names of the group, peer and link that an event refers to.
pub struct EventNames {
    /// The group.
    pub group: Option<String>,
    /// The other node, or a witness.
    pub peer: Option<String>,
    /// The link.
    pub link: Option<String>,
}

impl EventNames {
    /// Looks the names up.
    pub fn of(event: Event, names: &Names) -> EventNames {
        let (group, peer, link) = match event.subject() {
            Subject::Node(peer) => (None, Some(peer), None),
            Subject::Path(peer, link) => (None, Some(peer), Some(link)),
            Subject::Link(link) => (None, None, Some(link)),
            Subject::Group(group) => (Some(group), None, None),
            Subject::This => (None, None, None),
        };
        let other = match event {
            Event::Claim(_, _, Reason::OwnerDead(other))
            | Event::HeldBack(_, other, _)
            | Event::SwitchoverRefused(_, other)
            | Event::Rival(_, other, ..) => Some(other),
            _ => peer,
        };
        EventNames {
            group: group.map(|id| names.group(id).to_owned()),
            peer: other.map(|id| names.node(id).to_owned()),
            link: link.map(|id| names.link(id).to_owned()),
        }
    }
}

/// A group's state between two records.
#[derive(Clone, Copy, Debug, Default)]
struct Progress {
    /// The start of its outage, as far as this node knows, and the reason for the takeover.
    taken: Option<(Instant, &'static str)>,
    /// When this node began to stop the group, and why.
    stopping: Option<(Instant, &'static str)>,
    /// The last move that a fault has caused: when, from where, to where, and why.
    fault: Option<(Instant, NodeId, NodeId, Handicap)>,
    /// When it last began to return to a node by itself, and that node.
    returning: Option<(Instant, NodeId)>,
    /// The id of its last period of service.
    period: PeriodId,
    /// That period and when it was reported, unless it has ended.
    serving: Option<(ServicePeriod, Instant)>,
}

/// Converts a sequence of events to records.
#[derive(Clone, Debug)]
pub struct RecordBuilder {
    groups: [Progress; GROUPS_MAX],
    /// When each silent node was heard last.
    heard: [Option<Instant>; VOTERS_MAX],
}

impl Default for RecordBuilder {
    fn default() -> Self {
        RecordBuilder { groups: [Progress::default(); GROUPS_MAX], heard: [None; VOTERS_MAX] }
    }
}

/// The optional fields of a record.
#[derive(Default)]
struct Details {
    cause: Option<&'static str>,
    term: Option<Term>,
    /// When this node began the operation.
    since: Option<Instant>,
    /// The start of the group's outage.
    unserved: Option<Instant>,
}

impl RecordBuilder {
    /// The record for an event; `None` if it does not belong in the history.
    pub fn of(&mut self, event: Event, at: Instant, names: &Names) -> Option<Record> {
        let Subject::Group(id) = event.subject() else { return self.build(event, at, names) };
        let known = &mut self.groups[id.index()];
        match event {
            Event::Health(_, HealthChange::Began(period, _)) => {
                (known.period, known.serving) = (period.id, Some((period, at)));
            }
            Event::Health(_, HealthChange::Outage(..)) => known.serving = None,
            _ => {}
        }
        let period = known.period.0;
        let record = self.build(event, at, names)?;
        Some(Record { period: record.group.is_some().then_some(period), ..record })
    }

    /// The periods of service that have not ended, with their ages at `now`.
    pub fn periods(&self, now: Instant) -> impl Iterator<Item = (GroupId, ServicePeriod)> {
        GroupId::all().filter_map(move |id| {
            let (period, at) = self.groups[id.index()].serving?;
            Some((id, ServicePeriod { age: period.age + now.since(at), ..period }))
        })
    }

    /// Continues the periods of the previous engine.
    pub fn resume(&mut self, id: GroupId, period: ServicePeriod, now: Instant) {
        let known = &mut self.groups[id.index()];
        (known.period, known.serving) = (period.id, Some((period, now)));
    }

    fn build(&mut self, event: Event, at: Instant, names: &Names) -> Option<Record> {
        if let Event::Health(id, change) = event {
            if let HealthChange::Moving(from, to, Some(cause)) = change {
                self.groups[id.index()].fault = cause.is_fault().then_some((at, from, to, cause));
            }
            if let HealthChange::Moving(_, to, None | Some(Handicap::NotWished)) = change {
                self.groups[id.index()].returning = Some((at, to));
            }
            let record = texts::health::record(id, change, names)?;
            return Some(Record { up_us: at.micros(), ..record });
        }
        let (kind, mut details) = self.evaluate(event, at)?;
        let EventNames { group, mut peer, link } = EventNames::of(event, names);
        let (level, mut message) = texts::describe(event, names);
        if let Event::Claim(id, _, Reason::HandedOver) = event
            && let Some((_, from, to, cause)) =
                self.groups[id.index()].fault.filter(|it| it.0 == at)
        {
            (details.cause, peer) = (Some(handicap_word(cause)), Some(names.node(from).to_owned()));
            message =
                texts::health::changed(id, HealthChange::Moving(from, to, Some(cause)), names).1;
        }
        if let Event::Stopping(id, StopReason::HandOver) = event {
            let returning = self.groups[id.index()].returning.filter(|it| it.0 == at);
            peer = returning.map(|(_, to)| names.node(to).to_owned());
            if let Some(node) = &peer {
                message = msg!(event_group_returning, group = names.group(id), node);
            }
        }
        let since = |from: Option<Instant>| from.map(|from| at.since(from).micros() as f64 / 1e3);
        Some(Record {
            up_us: at.micros(),
            group,
            peer,
            link,
            term: details.term.map(|term| history::RecordTerm {
                count: term.count,
                node: names.node(term.node).to_owned(),
            }),
            cause: details.cause.map(str::to_owned),
            took_ms: since(details.since),
            lost_ms: since(details.unserved),
            ..Record::saying(kind, level_word(level), &message)
        })
    }

    fn evaluate(&mut self, event: Event, at: Instant) -> Option<(&'static str, Details)> {
        let because = |cause| Details { cause: Some(cause), ..Details::default() };
        let plain = Details::default();
        Some(match event {
            Event::NodeAlive(node) => {
                self.heard[node.index()] = None;
                ("node-alive", plain)
            }
            Event::NodeDead(node, silence) => {
                let last = Instant::from_micros(at.micros().saturating_sub(silence.micros()));
                self.heard[node.index()] = Some(last);
                ("node-dead", Details { since: Some(last), ..because("silent") })
            }
            Event::NodeDeaf(_) => ("node-dead", because("deaf")),
            Event::NodeLeft(_) => ("node-left", plain),
            Event::Proven(_, Proof::Fence) => ("fenced", because("fence")),
            Event::Proven(_, Proof::Word) => ("fenced", because("word")),
            Event::FenceFailed(_) => ("fence-failed", plain),
            Event::PeerLink(_, _, LinkState::Up) => ("link-up", plain),
            Event::PeerLink(_, _, LinkState::OneWay) => ("link-down", because("one-way")),
            Event::PeerLink(_, _, LinkState::Down) => ("link-down", because("silent")),
            Event::LinkUp(_) => ("link-up", because("here")),
            Event::LinkDown(_) => ("link-down", because("here")),
            Event::Claim(group, term, reason) => return self.claim(group, term, reason, at),
            Event::Running(group, term) => {
                let (unserved, why) = self.groups[group.index()].taken.take().unzip();
                let cause = Some(why.unwrap_or("free"));
                ("group-running", Details { cause, term: Some(term), unserved, since: None })
            }
            Event::Adopted(_, term) => {
                ("group-running", Details { term: Some(term), ..because("adopted") })
            }
            Event::Stopping(group, reason) => {
                let cause = stop_word(reason)?;
                self.groups[group.index()].stopping = Some((at, cause));
                ("group-stopping", because(cause))
            }
            Event::Released(group) => {
                let (since, cause) = self.groups[group.index()].stopping.take().unzip();
                ("group-stopped", Details { cause, since, ..plain })
            }
            Event::StartFailed(_) => ("group-failed", because("start")),
            Event::StopFailed(..) => ("group-failed", because("stop")),
            Event::Reset(_) => ("group-failed", because("reset")),
            Event::NobodyAble(_) => ("group-nowhere", plain),
            Event::ByHand(_, true) => ("group-by-hand", because("stopped")),
            Event::ByHand(_, false) => ("group-by-hand", because("started")),
            Event::HeldBack(_, _, doubt) => ("held-back", because(doubt_word(doubt))),
            Event::Rival(_, _, term, _) => ("split-brain", Details { term: Some(term), ..plain }),
            Event::SwitchoverRefused(..) => ("data", because("not-copied")),
            Event::Stalled(by) => {
                let since = Instant::from_micros(at.micros().saturating_sub(by.micros()));
                ("stalled", Details { since: Some(since), ..plain })
            }
            _ => return None,
        })
    }

    fn claim(
        &mut self,
        group: GroupId,
        term: Term,
        reason: Reason,
        at: Instant,
    ) -> Option<(&'static str, Details)> {
        let (kind, cause, unserved) = match reason {
            Reason::OwnerDead(owner) => ("takeover", "owner-dead", self.last_heard(owner, at)),
            Reason::HandedOver => ("switchover", "handed-over", at),
            Reason::Free => {
                self.groups[group.index()].taken = None;
                return None;
            }
        };
        self.groups[group.index()].taken = Some((unserved, cause));
        Some((kind, Details { cause: Some(cause), term: Some(term), ..Details::default() }))
    }

    /// The earliest time at which a silent node's services may have stopped.
    fn last_heard(&self, node: NodeId, at: Instant) -> Instant {
        self.heard.get(node.index()).copied().flatten().unwrap_or(at)
    }
}

/// The keyword for a stop reason, or `None` if the group was not in service.
fn stop_word(reason: StopReason) -> Option<&'static str> {
    Some(match reason {
        StopReason::LeaseOver => "lease-over",
        StopReason::Rival(_) => "rival",
        StopReason::HandOver => "hand-over",
        StopReason::Connected => "connected",
        StopReason::StartFailed => "start-failed",
        StopReason::Shutdown => "shutdown",
        StopReason::ByHand => "by-hand",
        StopReason::Contested => "contested",
        StopReason::Failing => "failing",
        StopReason::Unsuited => "unsuited",
        StopReason::BetterFiles(_) => "better-files",
        StopReason::Tracking => "tracking",
        StopReason::NoProof => "unreachable",
        StopReason::Leftover | StopReason::Again => return None,
    })
}

fn doubt_word(doubt: Doubt) -> &'static str {
    match doubt {
        Doubt::Answers => "answers",
        Doubt::Blocked => "blocked",
        Doubt::Beats => "beats",
        Doubt::References(..) => "references",
    }
}

/// The record for a log line: a resource's event, or the diagnosis of a silent node.
pub fn record_of_line(
    level: Level,
    message: &Message,
    (cause, subject): (Option<&'static str>, Option<String>),
    names: &Names,
) -> Record {
    if let Some(cause) = cause {
        let (cause, peer) = (Some(cause.to_owned()), subject);
        return Record { cause, peer, ..Record::saying("node-why", level_word(level), message) };
    }
    // A resource's label has the form `web/nginx`.
    let group = subject.as_ref().and_then(|label| label.split_once('/'));
    let group = group.map(|(group, _)| group.to_owned());
    let group = group.filter(|group| names.groups.contains(group));
    Record { group, resource: subject, ..Record::saying("resource", level_word(level), message) }
}

/// The level's name in records.
pub fn level_word(level: Level) -> &'static str {
    match level {
        Level::Error => "error",
        Level::Warning => "warning",
        Level::Notice => "notice",
        Level::Info => "info",
        Level::Debug => "debug",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_core::time::Duration;

    fn names() -> Names {
        Names {
            nodes: vec!["debian".into(), "pi".into()],
            groups: vec!["ftp".into()],
            links: vec!["eth0 broadcast".into()],
            ..Names::default()
        }
    }

    fn recorded(recorder: &mut RecordBuilder, event: Event, ms: u64) -> Option<Record> {
        recorder.of(event, Instant::from_micros(ms * 1000), &names())
    }

    #[test]
    fn a_takeover_says_how_long_the_clients_were_without_service() {
        let mut recorder = RecordBuilder::default();
        let (debian, group) = (NodeId::default(), GroupId::default());
        let term = Term { count: 4, node: NodeId::new(1).expect("in range") };
        let silence = Duration::from_millis(1000);
        let dead =
            recorded(&mut recorder, Event::NodeDead(debian, silence), 5000).expect("a record");
        assert_eq!((dead.peer.as_deref(), dead.took_ms), (Some("debian"), Some(1000.0)));
        let claim = Event::Claim(group, term, Reason::OwnerDead(debian));
        let taken = recorded(&mut recorder, claim, 5001).expect("a record");
        assert_eq!((taken.event.as_str(), taken.peer.as_deref()), ("takeover", Some("debian")));
        assert!(taken.says().is(latido_messages::ids::event_claimed_takeover));
        assert_eq!(taken.term.expect("a term").to_string(), "4/pi");
        let runs = recorded(&mut recorder, Event::Running(group, term), 5250).expect("a record");
        assert_eq!((runs.event.as_str(), runs.lost_ms), ("group-running", Some(1250.0)));
        assert_eq!(
            (runs.cause.as_deref(), runs.group.as_deref()),
            (Some("owner-dead"), Some("ftp"))
        );

        let stop = recorded(&mut recorder, Event::Stopping(group, StopReason::HandOver), 9000);
        assert_eq!(stop.expect("a record").cause.as_deref(), Some("hand-over"));
        let stopped = recorded(&mut recorder, Event::Released(group), 9400).expect("a record");
        assert_eq!((stopped.took_ms, stopped.cause.as_deref()), (Some(400.0), Some("hand-over")));
    }

    #[test]
    fn a_line_about_a_resource_belongs_to_its_group() {
        let line = record_of_line(
            Level::Error,
            &"ended".into(),
            (None, Some("ftp/vsftpd".into())),
            &names(),
        );
        assert_eq!((line.event.as_str(), line.group.as_deref()), ("resource", Some("ftp")));
        assert_eq!(
            record_of_line(
                Level::Error,
                &"z".into(),
                (Some("hung"), Some("ftp/x".into())),
                &names()
            )
            .group,
            None
        );
    }
}
