//! The delivery of notifications: mail, webhooks, brokers, programs. `latido_incidents` decides
//! what is sent; this part gives it the time and the news, and saves its state.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod channels;
mod event_loop;
mod home_assistant;
mod mail;
mod mqtt;
mod program;
mod real_servers;
mod retained;
mod webhook;

pub(super) use event_loop::run;
pub use latido_incidents::notify::OpenIncident;
pub(super) use latido_incidents::notify::{ChannelReport, clean};

use super::clock::LedgerClock;
use super::http::HttpError;
use super::state::WebState;
use latido_api::WebReport;
use latido_api::report::Report;
use latido_config::{Durability, NotifyMethod, StateFile};
use latido_incidents::notify::{
    DeliveryOutcome, IncidentLog, Notification, Notifier, NotifierTime, NotifyChannel,
};
use latido_messages::Message;
use latido_platform::calendar::{self, Calendar};
use latido_platform::thread::lock;
use latido_platform::{clock, slew};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, SystemTime};

/// Timeout for rereading secrets, so that a hung engine cannot block a notification.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(2);
/// Upper limit for a server's `Retry-After`.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(3600);
/// How long after the machine's boot the notifier waits for a time server to set the clock.
const TIME_SERVER_WAIT: Duration = Duration::from_secs(90);

/// The notifier, with its clock and its directory.
pub(super) struct SharedNotifier {
    channels: Vec<NotifyChannel>,
    directory: PathBuf,
    clock: LedgerClock,
    /// No incident has a time of this clock yet, so it may still follow the system's.
    is_clock_provisional: AtomicBool,
    boot: String,
    notifier: Mutex<Notifier>,
}

/// The file that stores the incidents, in the only directory that this process may write to.
fn store(directory: &Path) -> StateFile<IncidentLog> {
    StateFile::json(directory.join("notices.json"), 0o600, Durability::PowerCut).at_most(4 << 20)
}

impl SharedNotifier {
    pub(super) fn new(settings: &WebReport) -> SharedNotifier {
        let WebReport { cluster, node, nodes, place, web, .. } = settings;
        let (ledger, channels) =
            (store(place).load().unwrap_or_default(), channels::all(&web.notify));
        SharedNotifier {
            directory: place.clone(),
            clock: LedgerClock::after(ledger.written),
            is_clock_provisional: AtomicBool::new(true),
            boot: clock::boot().unwrap_or_default(),
            notifier: Mutex::new(Notifier::new((cluster, node), nodes, channels.clone(), ledger)),
            channels,
        }
    }

    fn lock(&self) -> MutexGuard<'_, Notifier> {
        lock(&self.notifier)
    }

    /// The state to share with the peers.
    pub(super) fn peer_report(&self) -> Vec<ChannelReport> {
        self.lock().peer_report(self.clock.now())
    }

    /// The subject and headline of each open, unacknowledged incident.
    pub(super) fn open(&self) -> Vec<(String, Message)> {
        self.lock().open()
    }

    fn time(&self) -> NotifierTime {
        let unix = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        let local = Calendar::local(SystemTime::now());
        let up = Duration::from_micros(clock::now().micros());
        let was_provisional = self.is_clock_provisional.load(Ordering::Relaxed);
        let is_provisional = was_provisional && up < TIME_SERVER_WAIT && slew::is_unsynchronised();
        self.is_clock_provisional.store(is_provisional, Ordering::Relaxed);
        if was_provisional {
            self.clock.catch_up();
        }
        NotifierTime {
            is_provisional,
            now: self.clock.now(),
            unix: calendar::is_set(unix).then_some(unix.as_secs_f64()),
            minute: local.and_then(|at| u16::try_from(at.hour * 60 + at.minute).ok()),
            boot: self.boot.clone(),
            up_us: clock::now().micros(),
            running: self.clock.elapsed(),
        }
    }

    /// The channel with its passwords and certificates reread, as they may have changed.
    async fn with_current_secrets(&self, web: &WebState, channel: &NotifyChannel) -> NotifyChannel {
        let request = super::engine_requests::request();
        let settings =
            tokio::time::timeout(RELOAD_TIMEOUT, web.engine.ask::<WebReport>(&request)).await;
        let present = settings.ok().and_then(Result::ok).and_then(|settings| {
            let index = self.channels.iter().position(|one| one.id == channel.id)?;
            channels::all(&settings.web.notify).into_iter().nth(index)
        });
        // Keep the old channel if another took its place: such a change restarts the companion.
        let present = present.filter(|one| one.label == channel.label);
        NotifyChannel { id: channel.id.clone(), ..present.unwrap_or_else(|| channel.clone()) }
    }

    /// Records the result of an attempt, and an event if the channel starts or stops failing.
    async fn record_result(
        &self,
        web: &WebState,
        channel: &NotifyChannel,
        outcome: Result<(), HttpError>,
    ) {
        let event = self.lock().note_outcome(channel, delivery(&outcome), self.clock.now());
        web.changed();
        if let Some((cause, text)) = event {
            web.note(cause, &text).await;
        }
    }
}

/// The result of an attempt, as the notifier takes it.
fn delivery(outcome: &Result<(), HttpError>) -> DeliveryOutcome {
    match outcome {
        Ok(()) => DeliveryOutcome::Sent,
        Err(HttpError::Partly(why, _)) => DeliveryOutcome::Partly(why.clone()),
        Err(HttpError::Refused(why)) => DeliveryOutcome::Refused(why.clone()),
        Err(later) => DeliveryOutcome::Later(later.why().clone(), retry_after(later).as_secs_f64()),
    }
}

/// The server's `Retry-After`, capped.
fn retry_after(failure: &HttpError) -> Duration {
    match failure {
        HttpError::Busy(_, pause) => RETRY_AFTER_MAX.min(*pause),
        _ => Duration::ZERO,
    }
}

/// The open incidents, from the state saved in `directory` and the current status.
pub fn open_notices(directory: &Path, report: &Report) -> Vec<OpenIncident> {
    let ledger = store(directory).load().unwrap_or_default();
    latido_incidents::notify::open_incidents(&ledger, report, super::view::now())
}

/// The channels' names in the history and the log, in configuration order.
pub fn way_labels(notify: &[latido_config::Notify]) -> Vec<String> {
    channels::all(notify).into_iter().map(|channel| channel.label.into()).collect()
}

/// Requests a URL periodically, for a dead man's switch service.
async fn ping(web: std::sync::Arc<WebState>, channel: NotifyChannel, every: Duration) {
    loop {
        let outcome = channels::send(&channel, &Notification::default()).await;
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

#[cfg(test)]
mod stored;
