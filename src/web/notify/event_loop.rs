//! The task that follows events and triggers notifications.
use super::super::exchange::SILENT;
use super::super::http::HttpError;
use super::super::state::{PeerState, WebState};
use super::channels::NotifyChannel;
use super::message::Notification;
use super::sender_election::NotifyPeer;
use super::snapshot::StatusView;
use super::{Notifier, NotifierState, is_delivered, start, store};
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
const LOOK: (f64, f64) = (0.2, 2.0);
/// Time for the peers to learn that this node is about to send a notification.
const ANNOUNCE: Duration = Duration::from_millis(1500);
/// Events up to this many seconds before the first contact with a node still count as new.
const FIRST: f64 = 120.0;
/// How long a test command waits for its result, in seconds.
const TEST: f64 = 40.0;
/// Time for a peer to send its whole history, in seconds.
const MEETING: f64 = 60.0;
/// Records processed at once.
const BATCH: usize = 500;
/// Time to read this node's whole history, in seconds.
const READ: f64 = 15.0;

/// Retry delays for recipients that a mail server has deferred, in seconds: two hours in all.
const RECIPIENT_PAUSES: [u64; 7] = [10, 60, 300, 600, 900, 1800, 3600];

/// Runs until the engine exits.
pub(in super::super) async fn run(desk: Arc<WebState>) {
    let notices = &desk.notices;
    notices.ways.iter().for_each(|way| start(&desk, way));
    tokio::spawn(super::real_servers::run(desk.clone()));
    let mut events = desk.events();
    let (started, mut kept) = (Instant::now(), StateSaver::default());
    loop {
        let heard = tokio::time::timeout(notices.pause(), events.recv()).await;
        if matches!(heard, Ok(Err(RecvError::Closed))) {
            return;
        }
        if notices.read(&desk) {
            desk.changed();
        }
        if std::mem::take(&mut lock(&notices.state).test) {
            test_all(&desk);
        }
        // Just after the start, the notifications already sent by peers are still unknown.
        let early = started.elapsed() < SILENT && desk.others().values().any(|one| !one.is_there());
        for way in notices.ways.iter().filter(|way| way.is_told() && !early) {
            if let Some(announces) = notices.begin(way) {
                desk.changed();
                tokio::spawn(tell(desk.clone(), way.clone(), announces));
            }
        }
        kept.save(&desk).await;
    }
}

/// Sends the pending notifications of one channel.
async fn tell(desk: Arc<WebState>, way: NotifyChannel, announces: bool) {
    let notices = &desk.notices;
    if announces {
        tokio::time::sleep(ANNOUNCE).await;
    }
    let way = notices.with_present_secrets(&desk, &way).await;
    // The notification must reflect the current state.
    desk.refresh().await;
    notices.read(&desk);
    let Some((parts, message)) = notices.compose(&way) else { return desk.changed() };
    let outcome = way.tell(&message).await;
    let told = is_delivered(&outcome);
    let deferred = deferred(&outcome);
    if told {
        notices.learnt(&way, &parts);
    }
    notices.done(&way);
    notices.fared(&desk, &way, outcome).await;
    if told {
        desk.note("told", &msg!(labelled, label = way.label, text = message.headline)).await;
    }
    retry_recipients(&desk, way, deferred, &message).await;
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
    desk: &WebState,
    mut way: NotifyChannel,
    mut lacking: Vec<String>,
    message: &Notification,
) {
    let begun = Instant::now();
    for pause in RECIPIENT_PAUSES {
        match &mut way.notify.way {
            NotifyMethod::Mail(mail) if !lacking.is_empty() => mail.to.clone_from(&lacking),
            _ => return,
        }
        tokio::time::sleep(Duration::from_secs(pause)).await;
        let late = super::message::delayed(message, &way, begun.elapsed().as_secs_f64());
        let outcome = match way.tell(&late).await {
            Err(HttpError::Later(_)) => continue,
            // The first recipients have it: the channel has not failed.
            Err(HttpError::Refused(why)) => Err(HttpError::Partly(why, Vec::new())),
            outcome => outcome,
        };
        lacking = deferred(&outcome);
        desk.notices.fared(desk, &way, outcome).await;
    }
}

/// Whether the record is a call of `latido notify test`.
fn is_test(record: &Record) -> bool {
    record.event == "command" && record.cause.as_deref() == Some("notify test")
}

fn test_all(desk: &Arc<WebState>) {
    for way in &desk.notices.ways {
        let (desk, way) = (desk.clone(), way.clone());
        tokio::spawn(async move {
            let way = desk.notices.with_present_secrets(&desk, &way).await;
            let message = super::message::test(&way, desk.notices.from());
            let outcome = way.tell(&message).await;
            let (cause, text) = match &outcome {
                Ok(()) => ("test-passed", msg!(notify_works)),
                Err(failure) => ("test-failed", failure.why().clone()),
            };
            desk.notices.fared(&desk, &way, outcome).await;
            desk.note(cause, &msg!(labelled, label = way.label, text)).await;
        });
    }
}

/// Saves changed state in the background, because a disk may hang.
#[derive(Default)]
struct StateSaver {
    under_way: Option<JoinHandle<io::Result<()>>>,
    /// Saving fails, and this was logged.
    trouble: bool,
}

impl StateSaver {
    async fn save(&mut self, desk: &Arc<WebState>) {
        let notices = &desk.notices;
        if self.under_way.as_ref().is_some_and(|task| !task.is_finished()) {
            return;
        }
        if let Some(task) = self.under_way.take() {
            let error = task.await.ok().and_then(Result::err);
            lock(&notices.state).changed |= error.is_some();
            if let Some(error) = error.as_ref().filter(|_| !self.trouble) {
                let place = notices.place.display();
                println!(
                    "{place}: {error}: notifications may be repeated after a restart; make it \
                     writable for this user, or use --state-dir"
                );
            }
            self.trouble = error.is_some();
        }
        let mut state = lock(&notices.state);
        if std::mem::take(&mut state.changed) {
            state.book.written = notices.now();
            let (place, book) = (notices.place.clone(), state.book.clone());
            let write = move || store(&place).write(&book);
            self.under_way = Some(tokio::task::spawn_blocking(write));
        }
    }
}

impl Notifier {
    /// How long to sleep unless an event arrives.
    fn pause(&self) -> Duration {
        let state = lock(&self.state);
        let due = self.ways.iter().filter(|way| way.is_told()).filter_map(|way| {
            let due = super::pending::news(&state.book, way, &state.scene).due?;
            let next = state.book.courses.get(&way.id).map_or(0.0, |course| course.next);
            Some(due.max(next))
        });
        let due = due.min_by(f64::total_cmp).unwrap_or(f64::MAX);
        Duration::from_secs_f64((due - self.now()).clamp(LOOK.0, LOOK.1))
    }

    /// Processes new events. Returns whether the notification state has changed.
    fn read(&self, desk: &WebState) -> bool {
        self.listen(desk);
        let mut state = lock(&self.state);
        let state = &mut *state;
        let started = self.clock.elapsed();
        let mut changed = false;
        for node in &self.nodes {
            let own = *node == self.node;
            let last = match own {
                true => desk.noted().unwrap_or(0),
                false => desk.with_other(node, last_of).unwrap_or(0),
            };
            if started > READ && last > 0 && state.book.seen.get(node).is_some_and(|it| *it > last)
            {
                // Its history was removed, so its numbering has restarted.
                state.book.seen.remove(node);
            }
            let since = state.book.seen.get(node).copied().unwrap_or(0);
            let records = match own {
                true => desk.own_since(since, BATCH),
                false => desk.with_other(node, |other| newer(other, since)).unwrap_or_default(),
            };
            changed |= self.take(state, node, &records);
        }
        if let Some((report, _)) = desk.status() {
            let bad = StatusView(&report).bad_conditions();
            changed |= state.book.compare(&StatusView(&report), state.scene.now);
            state.book.detail_outages(|group, cause, owner| {
                let update = |node| desk.with_other(node, |other| other.said.clone()).flatten();
                let theirs = owner.and_then(update).map(|(update, _)| update);
                let of_owner = match owner == Some(&self.node) {
                    true => Some(&*report),
                    false => theirs.as_ref().and_then(|update| update.status.as_ref()),
                };
                StatusView(&report).exact_reason((group, cause), owner, of_owner)
            });
            changed |= StatusView(&report).note_certificates(&mut state.book, state.scene.now);
            changed |= state.book.feel(&self.node, &bad, state.scene.now);
            for peer in report.nodes.iter().filter(|node| !node.me && node.is_heard()) {
                // A node that has lost its network cannot send its own notification.
                let is_mute = state.peers.iter().all(|it| it.name != peer.name || !it.there);
                let mut bad = StatusView(&report).unready_groups(&peer.name);
                bad.retain(|(name, _)| is_mute || state.book.has_condition(name, &peer.name));
                changed |= state.book.feel(&peer.name, &bad, state.scene.now);
            }
        }
        if let Some(wall) = state.scene.wall {
            let span = Span { from: 0.0, to: state.scene.now + wall };
            let last = |group: &str| availability(&desk.history(), group, span).outages.pop();
            state.book.date_blackouts((state.scene.now, wall), last);
        }
        state.changed |= changed;
        changed
    }

    pub(super) fn take(&self, state: &mut NotifierState, node: &str, records: &[Record]) -> bool {
        let ways: Vec<String> = self.ways.iter().map(|way| way.id.clone()).collect();
        let (now, mut changed) = (state.scene.now, false);
        let boot = clock::boot().unwrap_or_default();
        let begun = *state.book.begun.entry(node.to_owned()).or_insert(now);
        for record in records {
            let at = match age(record, &self.node, &boot) {
                Some(age) => now - age,
                // That node's clock was not set. Its records since the first contact are new.
                None if record.node != self.node && now > begun + MEETING => now,
                None => f64::MIN,
            };
            // The test may predate this process, if it was run right after a reload.
            state.test |= is_test(record) && record.node == self.node && now - at < TEST;
            if at > begun - FIRST {
                changed |= state.book.take(record, (at, now), &self.node, &ways);
            }
            state.book.seen.insert(node.to_owned(), record.number);
        }
        changed
    }

    /// Reads the current status and the peers' latest updates.
    fn listen(&self, desk: &WebState) {
        let status = desk.status().map(|(report, _)| report);
        let mut state = lock(&self.state);
        let state = &mut *state;
        self.moment(&mut state.scene);
        if let Some(report) = &status {
            state.scene.look(report);
        }
        // A peer whose engine is dead cannot be relied on.
        let alive = |name: &str| {
            let nodes = status.iter().flat_map(|report| &report.nodes);
            nodes.into_iter().any(|node| node.name == name && node.is_heard())
        };
        let others = self.nodes.iter().filter(|name| **name != self.node);
        let peer = |name: &String| {
            desk.with_other(name, |other| {
                let words = other.said.as_ref();
                NotifyPeer {
                    name: name.clone(),
                    there: other.is_there() && alive(name),
                    told: words.map(|(words, _)| words.told.clone()).unwrap_or_default(),
                    ago: words.map_or(0.0, |(_, at)| at.elapsed().as_secs_f64()),
                }
            })
        };
        state.peers = others.filter_map(peer).collect();
        for peer in &state.peers {
            state.changed |= state.book.hear(&peer.told, peer.ago, state.scene.now);
        }
    }
}

/// The number of the last record that is known of another node.
fn last_of(other: &mut PeerState) -> u64 {
    other.records.last().map_or(0, |record| record.number)
}

fn newer(other: &mut PeerState, since: u64) -> Vec<Record> {
    let new = other.records.iter().filter(|record| record.number > since);
    new.take(BATCH).cloned().collect()
}

/// The age of a record in seconds; `None`: its clock was not set. `boot`: this machine's boot id.
fn age(record: &Record, me: &str, boot: &str) -> Option<f64> {
    if record.node == me && !record.boot.is_empty() && boot.starts_with(&record.boot) {
        return Some(clock::now().micros().saturating_sub(record.up_us) as f64 / 1e6);
    }
    let wall = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    (record.time != 0.0).then(|| (wall.as_secs_f64() - record.time).max(0.0))
}
