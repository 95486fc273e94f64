//! The task that follows events and triggers notifications.
use super::{SharedNotifier, channels, delivery, start, store};
use crate::http::HttpError;
use crate::state::WebState;
use latido_config::NotifyMethod;
use latido_incidents::notify::{
    ANNOUNCE_DELAY_S, Notification, NotifierInputs, NotifyChannel, PeerNews, delayed,
};
use latido_messages::msg;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};
use tokio::sync::broadcast::error::RecvError;
use tokio::task::JoinHandle;

/// Minimum and maximum polling interval without events, in seconds.
const POLL_RANGE: (f64, f64) = (0.2, 2.0);
/// Retry delays for recipients that a mail server has deferred, in seconds: two hours in all.
const RECIPIENT_PAUSES: [u64; 7] = [10, 60, 300, 600, 900, 1800, 3600];

/// Runs until the engine exits.
pub(crate) async fn run(web: Arc<WebState>) {
    let notifier = &web.notifier;
    notifier.channels.iter().for_each(|channel| start(&web, channel));
    tokio::spawn(super::real_servers::run(web.clone()));
    let mut events = web.events();
    let mut saver = StateSaver::default();
    loop {
        let heard = tokio::time::timeout(notifier.pause(), events.recv()).await;
        if matches!(heard, Ok(Err(RecvError::Closed))) {
            return;
        }
        if notifier.read(&web) {
            web.changed();
        }
        if notifier.lock().take_test() {
            test_all(&web);
        }
        for channel in &notifier.channels {
            let begun = notifier.lock().begin(channel);
            if let Some(announces) = begun {
                web.changed();
                tokio::spawn(send(web.clone(), channel.clone(), announces));
            }
        }
        saver.save(&web).await;
    }
}

/// Sends the pending notifications of one channel.
async fn send(web: Arc<WebState>, channel: NotifyChannel, announces: bool) {
    let notifier = &web.notifier;
    if announces {
        tokio::time::sleep(Duration::from_secs_f64(ANNOUNCE_DELAY_S)).await;
    }
    let channel = notifier.with_current_secrets(&web, &channel).await;
    // The notification must reflect the current state.
    web.refresh().await;
    notifier.read(&web);
    let Some(draft) = notifier.lock().compose(&channel) else { return web.changed() };
    let message = &draft.message;
    let outcome = channels::send(&channel, message).await;
    let (delivered, deferred) = (delivery(&outcome).is_sent(), deferred(&outcome));
    notifier.lock().finish(&channel, &draft, delivered, notifier.clock.now());
    notifier.record_result(&web, &channel, outcome).await;
    if delivered {
        web.note("told", &msg!(labelled, label = channel.label, text = message.headline)).await;
    }
    retry_recipients(&web, channel, deferred, message).await;
}

/// The recipients that the mail server deferred while it accepted the others.
fn deferred(outcome: &Result<(), HttpError>) -> Vec<String> {
    match outcome {
        Err(HttpError::Partly(_, again)) => again.clone(),
        _ => Vec::new(),
    }
}

/// Resends a mail to the deferred recipients only (greylisting, or a full mailbox).
async fn retry_recipients(
    web: &WebState,
    mut channel: NotifyChannel,
    mut lacking: Vec<String>,
    message: &Notification,
) {
    let begun = Instant::now();
    for pause in RECIPIENT_PAUSES {
        match &mut channel.notify.way {
            NotifyMethod::Mail(mail) if !lacking.is_empty() => mail.to.clone_from(&lacking),
            _ => return,
        }
        tokio::time::sleep(Duration::from_secs(pause)).await;
        let late = delayed(message, &channel, begun.elapsed().as_secs_f64());
        let outcome = match channels::send(&channel, &late).await {
            Err(HttpError::Later(_)) => continue,
            // Only a partial failure: the other recipients already have the mail.
            Err(HttpError::Refused(why)) => Err(HttpError::Partly(why, Vec::new())),
            outcome => outcome,
        };
        lacking = deferred(&outcome);
        web.notifier.record_result(web, &channel, outcome).await;
    }
}

fn test_all(web: &Arc<WebState>) {
    for channel in &web.notifier.channels {
        let (web, channel) = (web.clone(), channel.clone());
        tokio::spawn(async move {
            let channel = web.notifier.with_current_secrets(&web, &channel).await;
            let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
            let message = web.notifier.lock().test_message(&channel, now.as_millis());
            let outcome = channels::send(&channel, &message).await;
            let (cause, text) = match &outcome {
                Ok(()) => ("test-passed", msg!(notify_works)),
                Err(failure) => ("test-failed", failure.why().clone()),
            };
            web.notifier.record_result(&web, &channel, outcome).await;
            web.note(cause, &msg!(labelled, label = channel.label, text)).await;
        });
    }
}

/// Saves changed state in the background, because a disk may hang.
#[derive(Default)]
struct StateSaver {
    in_flight: Option<JoinHandle<io::Result<()>>>,
    /// Saving is failing, and the failure has been logged.
    failing: bool,
}

impl StateSaver {
    async fn save(&mut self, web: &Arc<WebState>) {
        let notifier = &web.notifier;
        if self.in_flight.as_ref().is_some_and(|task| !task.is_finished()) {
            return;
        }
        if let Some(task) = self.in_flight.take() {
            let error = task.await.ok().and_then(Result::err);
            if error.is_some() {
                notifier.lock().save_failed();
            }
            if let Some(error) = error.as_ref().filter(|_| !self.failing) {
                let directory = notifier.directory.display();
                println!(
                    "{directory}: {error}: notifications may be repeated after a restart; make it \
                     writable for this user, or use --state-dir"
                );
            }
            self.failing = error.is_some();
        }
        if let Some(ledger) = notifier.lock().take_unsaved(notifier.clock.now()) {
            let directory = notifier.directory.clone();
            let write = move || store(&directory).write(&ledger);
            self.in_flight = Some(tokio::task::spawn_blocking(write));
        }
    }
}

impl SharedNotifier {
    /// How long to sleep unless an event arrives.
    fn pause(&self) -> Duration {
        let due = self.lock().next_due().unwrap_or(f64::MAX);
        Duration::from_secs_f64((due - self.clock.now()).clamp(POLL_RANGE.0, POLL_RANGE.1))
    }

    /// Processes new events. Returns whether the notification state has changed.
    fn read(&self, web: &WebState) -> bool {
        crate::exchange::follow_own_clock(web);
        let (status, last_own) = (web.status(), web.last_event());
        web.with_histories(|own, others| {
            let peers = others.iter().map(|(name, other)| {
                let update = other.last_update.as_ref();
                PeerNews {
                    name,
                    records: &other.records,
                    is_reachable: other.is_reachable(),
                    channels: update.map_or(&[], |(update, _)| &update.channels),
                    status: update.and_then(|(update, _)| update.status.as_deref()),
                    status_age: update.map_or(0.0, |(update, _)| update.age),
                    ago: update.map_or(0.0, |(_, at)| at.elapsed().as_secs_f64()),
                }
            });
            let status = status.as_ref().map(|(report, age)| (&**report, age.as_secs_f64()));
            let (time, peers) = (self.time(), peers.collect());
            self.lock().read(&NotifierInputs { time, status, own, last_own, peers })
        })
    }
}
