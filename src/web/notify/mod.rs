//! Notifications: mail, webhooks, brokers, programs.
//!
//! Events open and close *incidents* ([`ledger`], [`outage`]), which have the same names on all
//! nodes. For each channel, [`pending`] finds what has not been sent yet, and [`sender_election`]
//! picks the node that sends it. The nodes exchange what they have sent ([`ChannelReport`]) and
//! save it ([`store`]), so that each notification is sent once even if a node dies.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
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

/// Seconds before each retry after a temporary failure. The last value repeats.
const RETRY_DELAYS: [f64; 5] = [5.0, 10.0, 20.0, 40.0, 60.0];
/// Seconds before each retry after a refusal, which needs a fix by an administrator.
const REFUSED_RETRY_DELAYS: [f64; 4] = [30.0, 60.0, 300.0, 900.0];
/// Seconds of temporary failures after which a channel is reported as failing.
const REPORT_AFTER: f64 = 300.0;
/// Timeout for rereading secrets, so that a hung engine cannot block a notification.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(2);
/// Upper limit for a server's `Retry-After`.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(3600);

/// The state of a channel, as sent to the peers.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct ChannelReport {
    /// The channel's id.
    #[serde(rename = "way")]
    pub(super) channel: String,
    /// A delivery is in progress or about to start.
    pub(super) busy: bool,
    /// The last attempt failed.
    pub(super) failing: bool,
    /// Remaining seconds of the server's `Retry-After`.
    pub(super) pause: f64,
    #[serde(rename = "said")]
    pub(super) notified: Vec<NotifiedReport>,
}

/// What has been notified about one incident. Uses ages, because the nodes' clocks differ.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct NotifiedReport {
    pub(super) subject: String,
    /// Seconds since the incident began.
    pub(super) age: f64,
    /// Seconds since the last notification.
    pub(super) ago: f64,
    /// The keys of the notified events.
    #[serde(rename = "points")]
    pub(super) events: Vec<String>,
    /// The all-clear has been sent.
    pub(super) over: bool,
}

/// The channels, the incidents and their delivery state.
pub(super) struct Notifier {
    channels: Vec<NotifyChannel>,
    cluster: String,
    node: String,
    nodes: Vec<String>,
    directory: PathBuf,
    clock: LedgerClock,
    state: Mutex<NotifierState>,
}

/// The file that stores the incidents, in the only directory that this process may write to.
fn store(directory: &Path) -> StateFile<IncidentLog> {
    StateFile::json(directory.join("notices.json"), 0o600, Durability::PowerCut).at_most(4 << 20)
}

#[derive(Default)]
struct NotifierState {
    ledger: IncidentLog,
    snapshot: ServingSnapshot,
    peers: Vec<NotifyPeer>,
    /// `latido notify test` is pending.
    test: bool,
    /// The ledger has unsaved changes.
    changed: bool,
    /// The time of the newest record that has changed an incident.
    last_news: f64,
}

impl NotifierState {
    /// Corrects the incidents by a status of this `age`, unless a record is newer. An older status
    /// would end the incident of a node that has just died, or open one for a node that is back.
    fn reconcile(&mut self, status: &snapshot::StatusView, age: std::time::Duration) -> bool {
        let now = self.snapshot.now;
        now - age.as_secs_f64() > self.last_news && self.ledger.reconcile(status, now)
    }
}

impl Notifier {
    pub(super) fn new(settings: &DeskReport) -> Notifier {
        let mut ledger = store(&settings.place).load().unwrap_or_default();
        // After a restart, retry at once and report failures again.
        ledger
            .deliveries
            .values_mut()
            .for_each(|delivery| (delivery.reported, delivery.next) = (false, 0.0));
        let channels = NotifyChannel::all(&settings.desk.notify);
        ledger.set_channels(&channels.iter().map(|channel| channel.id.clone()).collect::<Vec<_>>());
        Notifier {
            channels,
            cluster: settings.cluster.clone(),
            node: settings.node.clone(),
            nodes: settings.nodes.clone(),
            directory: settings.place.clone(),
            clock: LedgerClock::after(ledger.written),
            state: Mutex::new(NotifierState { ledger, ..NotifierState::default() }),
        }
    }

    /// The state to share with the peers.
    pub(super) fn peer_report(&self) -> Vec<ChannelReport> {
        let (state, now) = (lock(&self.state), self.now());
        self.channels.iter().map(|channel| state.ledger.peer_report(&channel.id, now)).collect()
    }

    /// The subject and headline of each open, unacknowledged incident.
    pub(super) fn open(&self) -> Vec<(String, Message)> {
        let state = lock(&self.state);
        let all = message::summaries(&state.ledger, &state.snapshot);
        let all = all.into_iter().filter(|(incident, _)| incident.acknowledged.is_none());
        all.map(|(incident, text)| (incident.subject.clone(), text)).collect()
    }

    /// Monotonic seconds.
    fn now(&self) -> f64 {
        self.clock.now()
    }

    /// Sets the snapshot's times to now.
    fn set_time(&self, snapshot: &mut ServingSnapshot) {
        let wall = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        snapshot.now = self.now();
        snapshot.wall = calendar::is_set(wall).then_some(wall.as_secs_f64() - snapshot.now);
        let local = Calendar::local(SystemTime::now());
        snapshot.minute = local.and_then(|at| u16::try_from(at.hour * 60 + at.minute).ok());
    }

    /// Whether this is the first reachable node that has this channel.
    fn is_first(&self, channel: &NotifyChannel) -> bool {
        !sender_election::announces(&self.node, &self.nodes, &lock(&self.state).peers, &channel.id)
    }

    /// The channel with its passwords and certificates reread, as they may have changed.
    async fn with_current_secrets(&self, web: &WebState, channel: &NotifyChannel) -> NotifyChannel {
        let request = super::engine_requests::request();
        let settings =
            tokio::time::timeout(RELOAD_TIMEOUT, web.engine.ask::<DeskReport>(&request)).await;
        let present = settings.ok().and_then(Result::ok).and_then(|settings| {
            let index = self.channels.iter().position(|one| one.id == channel.id)?;
            NotifyChannel::all(&settings.desk.notify).into_iter().nth(index)
        });
        // Keep the old channel if another took its place: such a change restarts the companion.
        let present = present.filter(|one| one.label == channel.label);
        NotifyChannel { id: channel.id.clone(), ..present.unwrap_or_else(|| channel.clone()) }
    }

    fn from(&self) -> MessageOrigin<'_> {
        MessageOrigin { cluster: &self.cluster, node: &self.node }
    }

    /// The updates that this node should send on a channel now.
    fn due(
        &self,
        state: &NotifierState,
        channel: &NotifyChannel,
    ) -> Option<Vec<pending::IncidentUpdate>> {
        let now = state.snapshot.now;
        let delivery = state.ledger.deliveries.get(&channel.id);
        if delivery.is_some_and(|delivery| now < delivery.next) {
            return None;
        }
        let next = pending::next_notification(&state.ledger, channel, &state.snapshot);
        let late = next.due.map(|due| now - due).filter(|late| *late >= 0.0)?;
        let ours =
            sender_election::is_ours(&self.node, &self.nodes, &state.peers, &channel.id, late);
        ours.then_some(next.parts)
    }

    /// Marks the channel as busy if a notification is due, and otherwise returns `None`. The value
    /// is whether to announce the attempt to the peers first.
    fn begin(&self, channel: &NotifyChannel) -> Option<bool> {
        let mut state = lock(&self.state);
        let busy = state
            .ledger
            .deliveries
            .get(&channel.id)
            .is_some_and(|delivery| delivery.busy.is_some());
        if busy || self.due(&state, channel).is_none() {
            return None;
        }
        let now = state.snapshot.now;
        state.ledger.deliveries.entry(channel.id.clone()).or_default().busy = Some(now);
        Some(sender_election::announces(&self.node, &self.nodes, &state.peers, &channel.id))
    }

    /// Renders the due notification, or returns `None` if a peer has sent it meanwhile.
    fn compose(
        &self,
        channel: &NotifyChannel,
    ) -> Option<(Vec<pending::IncidentUpdate>, Notification)> {
        let mut state = lock(&self.state);
        self.set_time(&mut state.snapshot);
        let parts = self.due(&state, channel);
        if parts.is_none() {
            state.ledger.deliveries.entry(channel.id.clone()).or_default().busy = None;
        }
        let parts = parts?;
        let message = message::write(&parts, channel, &state.snapshot, self.from());
        Some((parts, message))
    }

    fn mark_delivered(&self, channel: &NotifyChannel, parts: &[pending::IncidentUpdate]) {
        let now = self.now();
        let mut state = lock(&self.state);
        parts.iter().for_each(|part| state.ledger.delivered(&channel.id, &part.incident, now));
        state.changed = true;
    }

    /// Marks the channel as idle.
    fn done(&self, channel: &NotifyChannel) {
        lock(&self.state).ledger.deliveries.entry(channel.id.clone()).or_default().busy = None;
    }

    /// Records the result of an attempt, and an event if the channel starts or stops failing.
    async fn record_result(
        &self,
        web: &WebState,
        channel: &NotifyChannel,
        outcome: Result<(), HttpError>,
    ) {
        let event = self.update_delivery(channel, outcome, self.now());
        web.changed();
        if let Some((cause, text)) = event {
            web.note(cause, &text).await;
        }
    }

    /// Updates the retry state. Returns the cause and text of the event to record, if any.
    fn update_delivery(
        &self,
        channel: &NotifyChannel,
        outcome: Result<(), HttpError>,
        now: f64,
    ) -> Option<(&'static str, Message)> {
        let mut state = lock(&self.state);
        let state = &mut *state;
        let delivery = state.ledger.deliveries.entry(channel.id.clone()).or_default();
        // Save the failure, because it keeps undelivered incidents from being pruned.
        state.changed |= delivery.failing.is_some() == is_delivered(&outcome);
        let must_report = match outcome {
            Ok(()) => {
                (delivery.failures, delivery.failing, delivery.next) = (0, None, 0.0);
                std::mem::take(&mut delivery.reported)
            }
            // Count it as delivered, or the accepted recipients would get it twice.
            Err(HttpError::Partly(why, _)) => {
                (delivery.failures, delivery.failing, delivery.next) = (0, None, 0.0);
                let is_new = !delivery.reported || delivery.why != why;
                (delivery.why, delivery.reported) = (why, true);
                is_new
            }
            Err(failure) => {
                let refused = matches!(failure, HttpError::Refused(_));
                let pauses: &[f64] = if refused { &REFUSED_RETRY_DELAYS } else { &RETRY_DELAYS };
                let at = (delivery.failures as usize).min(pauses.len() - 1);
                delivery.failures = delivery.failures.saturating_add(1);
                let asked = retry_after(&failure).as_secs_f64();
                (delivery.next, delivery.paused_until) = (now + pauses[at].max(asked), now + asked);
                let since = delivery.failing.as_ref().map_or(now, |(since, _)| *since);
                delivery.failing = Some((since, failure.why().to_string()));
                delivery.why = failure.why().clone();
                let bad = refused || now + asked - since >= REPORT_AFTER;
                bad && !std::mem::replace(&mut delivery.reported, bad)
            }
        };
        must_report.then(|| {
            let wrong = self.channels.iter().filter_map(|channel| {
                let delivery =
                    state.ledger.deliveries.get(&channel.id).filter(|one| one.reported)?;
                Some(msg!(labelled, label = channel.label, text = delivery.why))
            });
            let why = Message::join(wrong, "; ");
            match why.is_empty() {
                true => ("working", msg!(notify_works_again, channel = channel.label)),
                false => ("failing", msg!(notify_failing, why)),
            }
        })
    }
}

/// Whether at least one recipient got the message.
fn is_delivered(outcome: &Result<(), HttpError>) -> bool {
    matches!(outcome, Ok(()) | Err(HttpError::Partly(..)))
}

/// The server's `Retry-After`, capped.
fn retry_after(failure: &HttpError) -> Duration {
    match failure {
        HttpError::Busy(_, pause) => RETRY_AFTER_MAX.min(*pause),
        _ => Duration::ZERO,
    }
}

/// An open incident that needs attention.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OpenIncident {
    /// The incident's subject, such as `node:laptop`.
    pub subject: String,
    /// The headline.
    pub text: String,
    /// The time of day when the incident began.
    pub since: String,
    /// Who acknowledged it.
    pub by: Option<String>,
}

/// The open incidents, from the state saved in `directory` and the current status.
pub fn open_notices(directory: &Path, report: &Report) -> Vec<OpenIncident> {
    let wall = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let mut snapshot =
        ServingSnapshot { now: wall.as_secs_f64(), wall: Some(0.0), ..ServingSnapshot::default() };
    snapshot.update(report);
    let ledger = store(directory).load().unwrap_or_default();
    let all = message::summaries(&ledger, &snapshot).into_iter();
    let open = all.map(|(incident, text)| OpenIncident {
        subject: incident.subject.clone(),
        text: text.into(),
        since: snapshot.clock(incident.began).into(),
        by: incident.acknowledged.clone(),
    });
    open.collect()
}

/// The channels' names in the history and the log, in configuration order.
pub fn way_labels(notify: &[latido_config::Notify]) -> Vec<String> {
    NotifyChannel::all(notify).into_iter().map(|channel| channel.label.into()).collect()
}

/// Requests a URL periodically, for a dead man's switch service.
async fn ping(web: std::sync::Arc<WebState>, channel: NotifyChannel, every: Duration) {
    loop {
        let outcome = channel.send(&Notification::default()).await;
        // Retry soon, because such services tolerate little more than one missed ping.
        let soon = every.min(Duration::from_secs(30));
        let pause = outcome.as_ref().err().map_or(every, |failure| soon.max(retry_after(failure)));
        web.notifier.record_result(&web, &channel, outcome).await;
        tokio::time::sleep(pause).await;
    }
}

/// Starts a channel's background task, if it has one.
fn start(web: &std::sync::Arc<WebState>, channel: &NotifyChannel) {
    match &channel.notify.way {
        NotifyMethod::Mqtt(mqtt) => {
            _ = tokio::spawn(mqtt::publish_state(web.clone(), channel.clone(), mqtt.clone()))
        }
        NotifyMethod::Ping { every, .. } => {
            _ = tokio::spawn(ping(web.clone(), channel.clone(), *every))
        }
        _ => {}
    }
}
