//! Notifications: mail, webhooks, brokers, programs.
//!
//! Events open and end *incidents* ([`ledger`], [`outage`]), which have the same names on all
//! nodes. For each channel, [`pending`] says what has not been sent yet, and [`sender_election`]
//! which node sends it. The desks exchange what they have sent ([`ChannelReport`]), and each keeps
//! it on disk ([`store`]): so everything is sent once, whichever node dies meanwhile.
mod channels;
mod event_loop;
mod events;
mod headline;
mod home_assistant;
mod incident;
mod ledger;
mod mail;
mod message;
mod mqtt;
mod outage;
mod pending;
mod program;
mod real_servers;
mod retained;
mod sender_election;
mod snapshot;
#[cfg(test)]
mod tests;
mod webhook;

pub(super) use event_loop::run;
pub(super) use incident::clean;

use super::clock::LedgerClock;
use super::http::HttpError;
use super::state::WebState;
use channels::NotifyChannel;
use latido_api::DeskReport;
use latido_api::report::Report;
use latido_config::{Durability, NotifyMethod, StateFile};
use latido_messages::{Message, msg};
use latido_platform::calendar::{self, Calendar};
use latido_platform::thread::lock;
use ledger::IncidentLog;
use message::{MessageOrigin, Notification};
use sender_election::NotifyPeer;
use serde::{Deserialize, Serialize};
use snapshot::ServingSnapshot;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::{Duration, SystemTime};

/// Between two tries by a way that does not answer, in seconds; then always the last one.
const PAUSES: [f64; 5] = [5.0, 10.0, 20.0, 40.0, 60.0];
/// The same for one that refuses: somebody has to change something first.
const REFUSED_PAUSES: [f64; 4] = [30.0, 60.0, 300.0, 900.0];
/// Who does not answer for so long is a trouble, in seconds.
const TROUBLE: f64 = 300.0;
/// An engine that hangs delays a message by no more than this.
const REREAD: Duration = Duration::from_secs(2);
/// Whatever a server asks for, an alarm waits no longer for its next try.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(3600);

/// What one way has told people; for the other desks.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct ChannelReport {
    /// Which way: the same word on all nodes that have it.
    pub(super) way: String,
    /// It is telling somebody at this moment, or is about to.
    pub(super) busy: bool,
    /// Its last try has failed.
    pub(super) failing: bool,
    /// For so many more seconds its server wants no request.
    pub(super) pause: f64,
    /// What people know by it.
    pub(super) said: Vec<NotifiedReport>,
}

/// What people know of one incident. Times are ages: clocks differ.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct NotifiedReport {
    /// What it is about, by the same word on all nodes.
    pub(super) subject: String,
    /// So many seconds ago it began.
    pub(super) age: f64,
    /// So many seconds ago they were told last.
    pub(super) ago: f64,
    /// What they know of it.
    pub(super) points: Vec<String>,
    /// They know that it is over.
    pub(super) over: bool,
}

/// What people were told, and what they have acknowledged.
pub(super) struct Notifier {
    ways: Vec<NotifyChannel>,
    cluster: String,
    node: String,
    nodes: Vec<String>,
    place: PathBuf,
    clock: LedgerClock,
    state: Mutex<NotifierState>,
}

/// The incidents on disk, in the one directory that this process may write to.
fn store(place: &Path) -> StateFile<IncidentLog> {
    StateFile::json(place.join("notices.json"), 0o600, Durability::PowerCut).at_most(4 << 20)
}

#[derive(Default)]
struct NotifierState {
    book: IncidentLog,
    scene: ServingSnapshot,
    peers: Vec<NotifyPeer>,
    /// Somebody has asked for a test of all ways.
    test: bool,
    /// It differs from what is kept on disk.
    changed: bool,
}

impl Notifier {
    pub(super) fn new(known: &DeskReport) -> Notifier {
        let mut book = store(&known.place).load().unwrap_or_default();
        // What is wrong is said again by whoever finds it.
        book.courses
            .values_mut()
            .for_each(|course| (course.complained, course.next) = (false, 0.0));
        let ways = NotifyChannel::all(&known.desk.notify);
        book.welcome(&ways.iter().map(|way| way.id.clone()).collect::<Vec<_>>());
        Notifier {
            ways,
            cluster: known.cluster.clone(),
            node: known.node.clone(),
            nodes: known.nodes.clone(),
            place: known.place.clone(),
            clock: LedgerClock::after(book.written),
            state: Mutex::new(NotifierState { book, ..NotifierState::default() }),
        }
    }

    /// What was told, for the other desks.
    pub(super) fn told(&self) -> Vec<ChannelReport> {
        let (state, now) = (lock(&self.state), self.now());
        self.ways.iter().map(|way| state.book.told(&way.id, now)).collect()
    }

    /// What nobody has acknowledged yet: its subject, and in words.
    pub(super) fn open(&self) -> Vec<(String, Message)> {
        let state = lock(&self.state);
        let all = message::summaries(&state.book, &state.scene);
        let all = all.into_iter().filter(|(incident, _)| incident.acknowledged.is_none());
        all.map(|(incident, text)| (incident.subject.clone(), text)).collect()
    }

    /// In seconds; it only goes forward.
    fn now(&self) -> f64 {
        self.clock.now()
    }

    /// The present moment, as far as clocks tell.
    fn moment(&self, scene: &mut ServingSnapshot) {
        let wall = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        scene.now = self.now();
        scene.wall = calendar::is_set(wall).then_some(wall.as_secs_f64() - scene.now);
        let local = Calendar::local(SystemTime::now());
        scene.minute = local.and_then(|at| u16::try_from(at.hour * 60 + at.minute).ok());
    }

    /// Whether this is the first of the nodes that have this way and whose desks are there: it
    /// speaks for all where one is enough.
    fn is_first(&self, way: &NotifyChannel) -> bool {
        !sender_election::announces(&self.node, &self.nodes, &lock(&self.state).peers, &way.id)
    }

    /// A channel with the passwords and certificates that its files hold now: they may have been
    /// changed since this process was started.
    async fn with_present_secrets(&self, desk: &WebState, way: &NotifyChannel) -> NotifyChannel {
        let request = super::engine_requests::request();
        let known = tokio::time::timeout(REREAD, desk.engine.ask::<DeskReport>(&request)).await;
        let present = known.ok().and_then(Result::ok).and_then(|known| {
            let place = self.ways.iter().position(|one| one.id == way.id)?;
            NotifyChannel::all(&known.desk.notify).into_iter().nth(place)
        });
        // Other channels come with another process.
        let present = present.filter(|one| one.label == way.label);
        NotifyChannel { id: way.id.clone(), ..present.unwrap_or_else(|| way.clone()) }
    }

    fn from(&self) -> MessageOrigin<'_> {
        MessageOrigin { cluster: &self.cluster, node: &self.node }
    }

    /// What this way has to tell at this moment, if this node is to tell it.
    fn due(
        &self,
        state: &NotifierState,
        way: &NotifyChannel,
    ) -> Option<Vec<pending::IncidentUpdate>> {
        let now = state.scene.now;
        let course = state.book.courses.get(&way.id);
        if course.is_some_and(|course| now < course.next) {
            return None;
        }
        let news = pending::news(&state.book, way, &state.scene);
        let late = news.due.map(|due| now - due).filter(|late| *late >= 0.0)?;
        let ours = sender_election::is_ours(&self.node, &self.nodes, &state.peers, &way.id, late);
        ours.then_some(news.parts)
    }

    /// Begins to tell people; whether another desk must hear of that first. `None`: there is
    /// nothing to do.
    fn begin(&self, way: &NotifyChannel) -> Option<bool> {
        let mut state = lock(&self.state);
        let busy = state.book.courses.get(&way.id).is_some_and(|course| course.busy.is_some());
        if busy || self.due(&state, way).is_none() {
            return None;
        }
        let now = state.scene.now;
        state.book.courses.entry(way.id.clone()).or_default().busy = Some(now);
        Some(sender_election::announces(&self.node, &self.nodes, &state.peers, &way.id))
    }

    /// What is to be told now, in words; `None`: another desk has told it meanwhile.
    fn compose(&self, way: &NotifyChannel) -> Option<(Vec<pending::IncidentUpdate>, Notification)> {
        let mut state = lock(&self.state);
        self.moment(&mut state.scene);
        let parts = self.due(&state, way);
        if parts.is_none() {
            state.book.courses.entry(way.id.clone()).or_default().busy = None;
        }
        let parts = parts?;
        let message = message::write(&parts, way, &state.scene, self.from());
        Some((parts, message))
    }

    /// People know these things.
    fn learnt(&self, way: &NotifyChannel, parts: &[pending::IncidentUpdate]) {
        let now = self.now();
        let mut state = lock(&self.state);
        parts.iter().for_each(|part| state.book.delivered(&way.id, &part.incident, now));
        state.changed = true;
    }

    /// Nothing is under way by this way any more.
    fn done(&self, way: &NotifyChannel) {
        lock(&self.state).book.courses.entry(way.id.clone()).or_default().busy = None;
    }

    /// Notes how a way has fared. Whoever does not get through for a while is a trouble.
    async fn fared(&self, desk: &WebState, way: &NotifyChannel, outcome: Result<(), HttpError>) {
        let complaint = self.judge(way, outcome, self.now());
        desk.changed();
        if let Some((cause, text)) = complaint {
            desk.note(cause, &text).await;
        }
    }

    /// What has to be said of it: `failing` or `working`, and the words.
    fn judge(
        &self,
        way: &NotifyChannel,
        outcome: Result<(), HttpError>,
        now: f64,
    ) -> Option<(&'static str, Message)> {
        let mut state = lock(&self.state);
        let state = &mut *state;
        let course = state.book.courses.entry(way.id.clone()).or_default();
        // What could not be told is kept longer: a restart must not forget why.
        state.changed |= course.failing.is_some() == is_delivered(&outcome);
        let news = match outcome {
            Ok(()) => {
                (course.failures, course.failing, course.next) = (0, None, 0.0);
                std::mem::take(&mut course.complained)
            }
            // The others must neither wait for that recipient, nor get it twice.
            Err(HttpError::Partly(why, _)) => {
                (course.failures, course.failing, course.next) = (0, None, 0.0);
                let is_new = !course.complained || course.why != why;
                (course.why, course.complained) = (why, true);
                is_new
            }
            Err(failure) => {
                let refused = matches!(failure, HttpError::Refused(_));
                let pauses: &[f64] = if refused { &REFUSED_PAUSES } else { &PAUSES };
                let at = (course.failures as usize).min(pauses.len() - 1);
                course.failures = course.failures.saturating_add(1);
                let asked = asked_pause(&failure).as_secs_f64();
                (course.next, course.paused_until) = (now + pauses[at].max(asked), now + asked);
                let since = course.failing.as_ref().map_or(now, |(since, _)| *since);
                course.failing = Some((since, failure.why().to_string()));
                course.why = failure.why().clone();
                let bad = refused || now + asked - since >= TROUBLE;
                bad && !std::mem::replace(&mut course.complained, bad)
            }
        };
        news.then(|| {
            let wrong = self.ways.iter().filter_map(|way| {
                let course = state.book.courses.get(&way.id).filter(|one| one.complained)?;
                Some(msg!(labelled, label = way.label, text = course.why))
            });
            let why = Message::join(wrong, "; ");
            match why.is_empty() {
                true => ("working", msg!(notify_works_again, channel = way.label)),
                false => ("failing", msg!(notify_failing, why)),
            }
        })
    }
}

/// Whether anybody has got the message.
fn is_delivered(outcome: &Result<(), HttpError>) -> bool {
    matches!(outcome, Ok(()) | Err(HttpError::Partly(..)))
}

/// For how long the server wants no request.
fn asked_pause(failure: &HttpError) -> Duration {
    match failure {
        HttpError::Busy(_, pause) => RETRY_AFTER_MAX.min(*pause),
        _ => Duration::ZERO,
    }
}

/// Something that needs somebody.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OpenIncident {
    /// Its name: `node:laptop`.
    pub subject: String,
    /// In words.
    pub text: String,
    /// The time of day when it began.
    pub since: String,
    /// Who takes care of it.
    pub by: Option<String>,
}

/// What needs somebody, by what a desk has kept in `place` and by how everything is.
pub fn open_notices(place: &Path, report: &Report) -> Vec<OpenIncident> {
    let wall = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let mut scene =
        ServingSnapshot { now: wall.as_secs_f64(), wall: Some(0.0), ..ServingSnapshot::default() };
    scene.look(report);
    let book = store(place).load().unwrap_or_default();
    let all = message::summaries(&book, &scene).into_iter();
    let open = all.map(|(incident, text)| OpenIncident {
        subject: incident.subject.clone(),
        text: text.into(),
        since: scene.clock(incident.began).into(),
        by: incident.acknowledged.clone(),
    });
    open.collect()
}

/// How the ways are called in the history and in the log, in the order of the configuration.
pub fn way_labels(notify: &[latido_config::Notify]) -> Vec<String> {
    NotifyChannel::all(notify).into_iter().map(|way| way.label.into()).collect()
}

/// Calls an address as long as the cluster lives.
async fn ping(desk: std::sync::Arc<WebState>, way: NotifyChannel, every: Duration) {
    loop {
        let outcome = way.tell(&Notification::default()).await;
        // A lost one is made good soon: who watches waits for little more than one.
        let soon = every.min(Duration::from_secs(30));
        let pause = outcome.as_ref().err().map_or(every, |failure| soon.max(asked_pause(failure)));
        desk.notices.fared(&desk, &way, outcome).await;
        tokio::time::sleep(pause).await;
    }
}

/// Starts what a way does all the time.
fn start(desk: &std::sync::Arc<WebState>, way: &NotifyChannel) {
    match &way.notify.way {
        NotifyMethod::Mqtt(mqtt) => {
            _ = tokio::spawn(mqtt::keep(desk.clone(), way.clone(), mqtt.clone()))
        }
        NotifyMethod::Ping { every, .. } => {
            _ = tokio::spawn(ping(desk.clone(), way.clone(), *every))
        }
        _ => {}
    }
}
