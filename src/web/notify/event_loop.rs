//! The task that follows events and triggers notifications.
use super::channels::NotifyChannel;
use super::message::Notification;
use super::sender_election::NotifyPeer;
use super::snapshot::StatusView;
use super::{Notifier, NotifierState, is_delivered, start, store};
use crate::exchange::SILENT_AFTER;
use crate::http::HttpError;
use crate::state::{PeerState, WebState};
use latido_api::history::{Record, Span, availability};
use latido_config::NotifyMethod;
use latido_messages::msg;
use latido_platform::clock;
use latido_platform::thread::lock;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};
use tokio::sync::broadcast::error::RecvError;
use tokio::task::JoinHandle;

/// Minimum and maximum polling interval without events, in seconds.
const POLL_RANGE: (f64, f64) = (0.2, 2.0);
/// Time for the peers to learn that this node is about to send a notification.
const ANNOUNCE_DELAY: Duration = Duration::from_millis(1500);
/// Events up to this many seconds before the first contact with a node still count as new.
const FIRST_CONTACT_MARGIN: f64 = 120.0;
/// How long a test command waits for its result, in seconds.
const TEST_TIMEOUT: f64 = 40.0;
/// Time for a peer to send its whole history, in seconds.
const PEER_HISTORY_TIME: f64 = 60.0;
/// Records processed at once.
const BATCH: usize = 500;
/// Time to read this node's whole history, in seconds.
const OWN_HISTORY_TIME: f64 = 15.0;

/// Retry delays for recipients that a mail server has deferred, in seconds: two hours in all.
const RECIPIENT_PAUSES: [u64; 7] = [10, 60, 300, 600, 900, 1800, 3600];

/// Runs until the engine exits.
pub(crate) async fn run(web: Arc<WebState>) {
    let notifier = &web.notifier;
    notifier.channels.iter().for_each(|channel| start(&web, channel));
    tokio::spawn(super::real_servers::run(web.clone()));
    let mut events = web.events();
    let (started, mut saver) = (Instant::now(), StateSaver::default());
    loop {
        let heard = tokio::time::timeout(notifier.pause(), events.recv()).await;
        if matches!(heard, Ok(Err(RecvError::Closed))) {
            return;
        }
        if notifier.read(&web) {
            web.changed();
        }
        if std::mem::take(&mut lock(&notifier.state).test) {
            test_all(&web);
        }
        // Just after the start, the notifications already sent by peers are still unknown.
        let early = started.elapsed() < SILENT_AFTER
            && web.others().values().any(|one| !one.is_reachable());
        for channel in notifier.channels.iter().filter(|channel| channel.sends_messages() && !early)
        {
            if let Some(announces) = notifier.begin(channel) {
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
        tokio::time::sleep(ANNOUNCE_DELAY).await;
    }
    let channel = notifier.with_current_secrets(&web, &channel).await;
    // The notification must reflect the current state.
    web.refresh().await;
    notifier.read(&web);
    let Some((parts, message)) = notifier.compose(&channel) else { return web.changed() };
    let outcome = channel.send(&message).await;
    let delivered = is_delivered(&outcome);
    let deferred = deferred(&outcome);
    if delivered {
        notifier.mark_delivered(&channel, &parts);
    }
    notifier.done(&channel);
    notifier.record_result(&web, &channel, outcome).await;
    if delivered {
        web.note("told", &msg!(labelled, label = channel.label, text = message.headline)).await;
    }
    retry_recipients(&web, channel, deferred, &message).await;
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
        let late = super::message::delayed(message, &channel, begun.elapsed().as_secs_f64());
        let outcome = match channel.send(&late).await {
            Err(HttpError::Later(_)) => continue,
            // Only a partial failure: the other recipients already have the mail.
            Err(HttpError::Refused(why)) => Err(HttpError::Partly(why, Vec::new())),
            outcome => outcome,
        };
        lacking = deferred(&outcome);
        web.notifier.record_result(web, &channel, outcome).await;
    }
}

/// Whether the record is a call of `latido notify test`.
fn is_test(record: &Record) -> bool {
    record.event == "command" && record.cause.as_deref() == Some("notify test")
}

fn test_all(web: &Arc<WebState>) {
    for channel in &web.notifier.channels {
        let (web, channel) = (web.clone(), channel.clone());
        tokio::spawn(async move {
            let channel = web.notifier.with_current_secrets(&web, &channel).await;
            let message = super::message::test(&channel, web.notifier.from());
            let outcome = channel.send(&message).await;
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
            lock(&notifier.state).changed |= error.is_some();
            if let Some(error) = error.as_ref().filter(|_| !self.failing) {
                let directory = notifier.directory.display();
                println!(
                    "{directory}: {error}: notifications may be repeated after a restart; make it \
                     writable for this user, or use --state-dir"
                );
            }
            self.failing = error.is_some();
        }
        let mut state = lock(&notifier.state);
        if std::mem::take(&mut state.changed) {
            state.ledger.written = notifier.now();
            let (directory, ledger) = (notifier.directory.clone(), state.ledger.clone());
            let write = move || store(&directory).write(&ledger);
            self.in_flight = Some(tokio::task::spawn_blocking(write));
        }
    }
}

impl Notifier {
    /// How long to sleep unless an event arrives.
    fn pause(&self) -> Duration {
        let state = lock(&self.state);
        let due =
            self.channels.iter().filter(|channel| channel.sends_messages()).filter_map(|channel| {
                let due =
                    super::pending::next_notification(&state.ledger, channel, &state.snapshot)
                        .due?;
                let next =
                    state.ledger.deliveries.get(&channel.id).map_or(0.0, |delivery| delivery.next);
                Some(due.max(next))
            });
        let due = due.min_by(f64::total_cmp).unwrap_or(f64::MAX);
        Duration::from_secs_f64((due - self.now()).clamp(POLL_RANGE.0, POLL_RANGE.1))
    }

    /// Processes new events. Returns whether the notification state has changed.
    fn read(&self, web: &WebState) -> bool {
        self.update_snapshot(web);
        let mut state = lock(&self.state);
        let state = &mut *state;
        let started = self.clock.elapsed();
        let mut changed = false;
        for node in &self.nodes {
            let own = *node == self.node;
            let last = match own {
                true => web.last_event().unwrap_or(0),
                false => web.with_peer(node, last_of).unwrap_or(0),
            };
            if started > OWN_HISTORY_TIME
                && last > 0
                && state.ledger.seen.get(node).is_some_and(|it| *it > last)
            {
                // The node's history was removed, so its numbering has restarted.
                state.ledger.seen.remove(node);
            }
            let since = state.ledger.seen.get(node).copied().unwrap_or(0);
            let records = match own {
                true => web.own_since(since, BATCH),
                false => web.with_peer(node, |other| newer(other, since)).unwrap_or_default(),
            };
            changed |= self.take(state, node, &records);
        }
        if let Some((report, age)) = web.status() {
            changed |= state.reconcile(&StatusView(&report), age);
            state.ledger.detail_outages(|group, cause, owner| {
                let update =
                    |node| web.with_peer(node, |other| other.last_update.clone()).flatten();
                let theirs = owner.and_then(update).map(|(update, _)| update);
                let of_owner = match owner == Some(&self.node) {
                    true => Some(&*report),
                    false => theirs.as_ref().and_then(|update| update.status.as_ref()),
                };
                StatusView(&report).exact_reason((group, cause), owner, of_owner)
            });
            changed |= StatusView(&report).note_certificates(&mut state.ledger, state.snapshot.now);
            changed |= StatusView(&report).note_conditions(&mut state.ledger, state.snapshot.now);
            for peer in report.nodes.iter().filter(|node| !node.me && node.is_heard()) {
                // Notify on behalf of an unreachable peer, which cannot send its own notification.
                let is_unreachable =
                    state.peers.iter().all(|it| it.name != peer.name || !it.reachable);
                let mut bad = StatusView(&report).unready_groups(&peer.name);
                bad.retain(|(name, _)| {
                    is_unreachable || state.ledger.has_condition(name, &peer.name)
                });
                changed |= state.ledger.update_conditions(&peer.name, &bad, state.snapshot.now);
            }
        }
        if let Some(wall) = state.snapshot.wall {
            let span = Span { from: 0.0, to: state.snapshot.now + wall };
            let outages = |group: &str| availability(&web.history(), group, span).outages;
            state.ledger.date_blackouts(&self.node, (state.snapshot.now, wall), outages);
        }
        state.changed |= changed;
        changed
    }

    pub(super) fn take(&self, state: &mut NotifierState, node: &str, records: &[Record]) -> bool {
        let channels: Vec<String> =
            self.channels.iter().map(|channel| channel.id.clone()).collect();
        let (now, mut changed) = (state.snapshot.now, false);
        let boot = clock::boot().unwrap_or_default();
        let begun = *state.ledger.begun.entry(node.to_owned()).or_insert(now);
        for record in records {
            let at = match age(record, &self.node, &boot) {
                Some(age) => now - age,
                // That node's clock was not set. Its records since the first contact are new.
                None if record.node != self.node && now > begun + PEER_HISTORY_TIME => now,
                None => f64::MIN,
            };
            // The test may predate this process, if it was run right after a reload.
            state.test |= is_test(record) && record.node == self.node && now - at < TEST_TIMEOUT;
            if at > begun - FIRST_CONTACT_MARGIN
                && state.ledger.take(record, (at, now), &self.node, &channels)
            {
                (changed, state.last_news) = (true, state.last_news.max(at));
            }
            state.ledger.seen.insert(node.to_owned(), record.number);
        }
        changed
    }

    /// Reads the current status and the peers' latest updates.
    fn update_snapshot(&self, web: &WebState) {
        let status = web.status().map(|(report, _)| report);
        let mut state = lock(&self.state);
        let state = &mut *state;
        self.set_time(&mut state.snapshot);
        if let Some(report) = &status {
            state.snapshot.update(report);
        }
        // A peer whose engine is dead cannot be relied on.
        let alive = |name: &str| {
            let nodes = status.iter().flat_map(|report| &report.nodes);
            nodes.into_iter().any(|node| node.name == name && node.is_heard())
        };
        let others = self.nodes.iter().filter(|name| **name != self.node);
        let peer = |name: &String| {
            web.with_peer(name, |other| {
                let update = other.last_update.as_ref();
                NotifyPeer {
                    name: name.clone(),
                    reachable: other.is_reachable() && alive(name),
                    reports: update.map(|(update, _)| update.channels.clone()).unwrap_or_default(),
                    ago: update.map_or(0.0, |(_, at)| at.elapsed().as_secs_f64()),
                }
            })
        };
        state.peers = others.filter_map(peer).collect();
        for peer in &state.peers {
            state.changed |=
                state.ledger.merge_peer_reports(&peer.reports, peer.ago, state.snapshot.now);
        }
    }
}

/// The number of the last record received from a peer.
fn last_of(other: &mut PeerState) -> u64 {
    other.records.last().map_or(0, |record| record.number)
}

fn newer(other: &mut PeerState, since: u64) -> Vec<Record> {
    let new = other.records.iter().filter(|record| record.number > since);
    new.take(BATCH).cloned().collect()
}

/// The age of a record in seconds, or `None` if its node's clock was not set. `boot` is this
/// machine's boot id.
fn age(record: &Record, me: &str, boot: &str) -> Option<f64> {
    if record.node == me && !record.boot.is_empty() && boot.starts_with(&record.boot) {
        return Some(clock::now().micros().saturating_sub(record.up_us) as f64 / 1e6);
    }
    let wall = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    (record.time != 0.0).then(|| (wall.as_secs_f64() - record.time).max(0.0))
}
