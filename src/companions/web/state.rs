//! The web companion's shared state: this node's status and events, and those of its peers.
use super::balance::BalanceCache;
use super::commands::CommandRefusals;
use super::ddns::DdnsState;
use super::engine::EngineClient;
use super::engine_requests;
use super::exchange::{OneTimeTokens, PeerUpdate};
use super::history::StatsCache;
use super::login::{Authenticator, Session};
use super::logouts::Logouts;
use super::notify::SharedNotifier;
use super::tls::{PageCertificate, PemFiles};
use super::view::{JITTER, now};
use super::watches::OverviewCache;
use latido_api::health::HealthState;
use latido_api::history::{self, OutageArchive, Record};
use latido_api::report::Report;
use latido_api::{ControlReply, ControlRequest, EventsReport, Order, WebReport};
use latido_messages::{Message, msg};
use latido_platform::seal::open;
use latido_platform::thread::lock;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::sync::{broadcast, mpsc, watch};

/// Status polling interval when no page is open and all groups are served.
const IDLE_POLL: Duration = Duration::from_secs(10);
/// Status polling interval otherwise.
const ACTIVE_POLL: Duration = Duration::from_secs(1);
/// A status younger than this is not refreshed.
const FRESH: Duration = Duration::from_millis(500);
/// How long to wait for the peers to confirm a change.
const SHARE_TIMEOUT: Duration = Duration::from_secs(2);
/// The maximum number of records kept in memory per node.
pub(super) const RECORDS_MAX: usize = 4000;

/// User names and their password hashes.
pub(super) type Users = Arc<[(String, String)]>;

/// The state shared by all tasks.
pub(super) struct WebState {
    /// The settings received from the engine at start-up.
    pub(super) settings: WebReport,
    pub(super) engine: EngineClient,
    /// The cluster as this node sees it.
    status: Mutex<Option<(Arc<Report>, Instant)>>,
    /// When each group's health last changed, in Unix seconds.
    pub(super) health_since: Mutex<BTreeMap<String, f64>>,
    /// This node's history, oldest first.
    own: Mutex<Vec<Record>>,
    /// The number of the engine's last event. At start-up, `own` takes a moment to catch up.
    last_event: Mutex<Option<u64>>,
    /// The other nodes, by their names.
    others: Mutex<BTreeMap<String, PeerState>>,
    /// Counts the changes that may affect a page.
    changes: watch::Sender<u64>,
    /// Counts the changes that the peers must receive.
    own_changes: watch::Sender<u64>,
    /// The tokens with which peers send commands.
    pub(super) tokens: OneTimeTokens,
    /// Broadcasts each new event of any node once.
    events: broadcast::Sender<Arc<Record>>,
    pub(super) notifier: SharedNotifier,
    pub(super) names: DdnsState,
    pub(super) watches: OverviewCache,
    pub(super) balance: BalanceCache,
    pub(super) authenticator: Authenticator,
    /// Sessions that were ended, on any node.
    pub(super) logouts: Logouts,
    users: Mutex<(Users, Instant)>,
    /// Reloaded together with `users`.
    keys: Mutex<Vec<(u8, [u8; 32])>>,
    /// The page's certificate and key, also reloaded with `users`.
    pem: Mutex<PemFiles>,
    /// The certificate in use.
    pub(super) certificate: PageCertificate,
    /// The page's addresses that stay with this node.
    pub(super) own_pages: Mutex<Vec<SocketAddr>>,
    /// Errors that prevent serving the page, by listening address or subject.
    unserved: Mutex<BTreeMap<String, Message>>,
    /// When [`WebState::refresh`] last queried the engine.
    refreshed: tokio::sync::Mutex<Option<Instant>>,
    pub(super) refusals: CommandRefusals,
    counts: Mutex<EventCounts>,
    pub(super) stats_cache: StatsCache,
    pub(super) archive: Mutex<Arc<OutageArchive>>,
    /// Why the archive cannot be read or written.
    pub(super) archive_problem: Mutex<Option<Message>>,
}

/// Counters of this node's events since the companion started.
#[derive(Default)]
struct EventCounts {
    /// The number of events, by type and group.
    events: BTreeMap<(String, String), u64>,
    /// Seconds of downtime, by group.
    lost: BTreeMap<String, f64>,
}

/// The state of a peer, as received from its web companion.
#[derive(Default)]
pub(super) struct PeerState {
    /// Its latest update, and when that arrived.
    pub(super) last_update: Option<(Arc<PeerUpdate>, Instant)>,
    /// Its history, converted to our clock, oldest first.
    pub(super) records: Vec<Record>,
    /// Converts its records' times.
    pub(super) clock: latido_api::history::PeerClock,
    /// The way to the file of its history.
    pub(super) writes: Option<tokio::sync::mpsc::Sender<Vec<Record>>>,
    /// The last value of our change counter that it has confirmed.
    pub(super) has_seen: u64,
    /// Why it is unreachable.
    pub(super) error: Option<Message>,
    /// The last address at which it replied.
    pub(super) place: Option<SocketAddr>,
}

impl PeerState {
    /// Whether it has replied recently.
    pub(super) fn is_reachable(&self) -> bool {
        let heard = self.last_update.as_ref().map(|(_, at)| at.elapsed());
        heard.is_some_and(|ago| ago < super::exchange::SILENT_AFTER)
    }
}

impl WebState {
    pub(super) fn new(settings: WebReport, engine: EngineClient) -> WebState {
        let names = settings.nodes.iter().filter(|node| **node != settings.node);
        let others = names.map(|node| (node.clone(), PeerState::default())).collect();
        let (notifier, authenticator) = (SharedNotifier::new(&settings), Authenticator::default());
        let names = DdnsState::new(&settings);
        let users = Mutex::new((settings.users.clone().into(), Instant::now()));
        let archive = OutageArchive::read(&settings.place);
        WebState {
            keys: Mutex::new(settings.keys.clone()),
            pem: Mutex::new(PemFiles::of(&settings)),
            logouts: Logouts::load(&settings.place),
            archive: Mutex::new(archive.clone().ok().flatten().unwrap_or_default().into()),
            archive_problem: Mutex::new(archive.err()),
            settings,
            engine,
            status: Mutex::default(),
            health_since: Mutex::default(),
            own: Mutex::default(),
            last_event: Mutex::default(),
            others: Mutex::new(others),
            changes: watch::Sender::new(0),
            // Start at a random value, so that the peers see a restart as a change.
            own_changes: watch::Sender::new(
                u64::from_le_bytes(latido_platform::seal::random()) >> 16,
            ),
            tokens: OneTimeTokens::default(),
            events: broadcast::Sender::new(1024),
            notifier,
            names,
            watches: OverviewCache::default(),
            balance: BalanceCache::default(),
            authenticator,
            users,
            certificate: PageCertificate::default(),
            own_pages: Mutex::default(),
            unserved: Mutex::default(),
            refreshed: tokio::sync::Mutex::default(),
            refusals: CommandRefusals::default(),
            counts: Mutex::default(),
            stats_cache: StatsCache::default(),
        }
    }

    pub(super) fn node(&self) -> &str {
        &self.settings.node
    }

    /// Subscribes to changes that may affect a page.
    pub(super) fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    /// Subscribes to changes that the peers must receive.
    pub(super) fn own_changes(&self) -> watch::Receiver<u64> {
        self.own_changes.subscribe()
    }

    /// Signals a local change to open pages and to the peers.
    pub(super) fn changed(&self) {
        self.own_changes.send_modify(|count| *count += 1);
        self.update_pages();
    }

    /// Signals a change to open pages only.
    pub(super) fn update_pages(&self) {
        self.changes.send_modify(|count| *count += 1);
    }

    /// Sends a command to the engine.
    pub(super) async fn order(&self, order: &ControlRequest) -> ControlReply {
        let answer = self.engine.order(order).await;
        // Show its effect on the page immediately.
        self.fetch_status().await;
        answer
    }

    /// Adds an event `notified` with this cause to the history.
    pub(super) async fn note(&self, cause: &str, message: &Message) {
        let cause = Some(cause.to_owned());
        let event = Some(Record { cause, ..Record::saying("notified", "info", message) });
        self.order(&ControlRequest { event, ..ControlRequest::of(Order::Note) }).await;
    }

    /// The page's certificate and key, reloaded if older than `max_age`.
    pub(super) async fn pem(&self, max_age: Duration) -> PemFiles {
        self.users(max_age).await;
        lock(&self.pem).clone()
    }

    /// The last known page addresses of each node.
    pub(super) fn pages(&self) -> Vec<(String, SocketAddr)> {
        let mut all: Vec<_> =
            lock(&self.own_pages).iter().map(|at| (self.node().to_owned(), *at)).collect();
        for (node, other) in lock(&self.others).iter() {
            let pages = other.last_update.iter().flat_map(|(update, _)| &update.pages);
            all.extend(pages.map(|at| (node.clone(), *at)));
        }
        all
    }

    /// The users, which `latido page user` may change. If they are older than `max_age`, reloads
    /// them together with the keys and the certificate.
    pub(super) async fn users(&self, max_age: Duration) -> Users {
        let (known, at) = lock(&self.users).clone();
        if at.elapsed() <= max_age {
            return known;
        }
        let report = self.engine.ask::<WebReport>(&engine_requests::request()).await;
        if let Ok(report) = &report {
            lock(&self.keys).clone_from(&report.keys);
            *lock(&self.pem) = PemFiles::of(report);
        }
        let users: Users = report.map_or(known, |report| report.users.into());
        *lock(&self.users) = (users.clone(), Instant::now());
        users
    }

    /// The session in a cookie, unless it has expired or was logged out.
    pub(super) async fn session(&self, cookie: &str, max_age: Duration) -> Option<Session> {
        let users = self.users(max_age).await;
        Session::read(cookie, &self.keys(), &users).filter(|it| !self.logouts.has_ended(it))
    }

    /// Waits briefly until all reachable peers have confirmed our latest change.
    pub(super) async fn until_shared(&self) {
        let (changes, begun) = (*self.own_changes.borrow(), Instant::now());
        let lacks = |other: &PeerState| other.is_reachable() && other.has_seen < changes;
        while lock(&self.others).values().any(lacks) && begun.elapsed() < SHARE_TIMEOUT {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// The keys for peer messages and session cookies, as of the last [`WebState::users`].
    pub(super) fn keys(&self) -> Vec<(u8, [u8; 32])> {
        lock(&self.keys).clone()
    }

    /// Decrypts a peer's message, reloading the keys if that fails. A retired key stops working
    /// within [`IDLE_POLL`].
    pub(super) async fn open(&self, purpose: &[u8], sealed: &[u8]) -> Option<Vec<u8>> {
        self.users(IDLE_POLL).await;
        if let Some(text) = open(&self.keys(), purpose, sealed) {
            return Some(text);
        }
        self.users(ACTIVE_POLL).await;
        open(&self.keys(), purpose, sealed)
    }

    /// The number of each node's last known event.
    pub(super) fn last_known(&self) -> Vec<u64> {
        let last = |records: &[Record]| records.last().map_or(0, |record| record.number);
        let others = lock(&self.others);
        let others = others.values().map(|other| last(&other.records));
        std::iter::once(self.last_own()).chain(others).collect()
    }

    /// Whether any user account exists.
    pub(super) fn has_users(&self) -> bool {
        !lock(&self.users).0.is_empty()
    }

    /// The number of local events, by type and group.
    pub(super) fn event_counts(&self) -> BTreeMap<(String, String), u64> {
        lock(&self.counts).events.clone()
    }

    /// The total duration in seconds of the outages that ended on this node, by group.
    pub(super) fn lost(&self) -> BTreeMap<String, f64> {
        lock(&self.counts).lost.clone()
    }

    fn count(&self, records: &[Record]) {
        let mut counts = lock(&self.counts);
        for record in records {
            let group = record.group.clone().unwrap_or_default();
            // Every node records the end of an outage, but only the owner counts it.
            let is_end = record.event == "health" && record.cause.as_deref() == Some("serving");
            let is_here = record.peer.as_deref() == Some(self.node());
            if let Some(lost) = record.lost_ms.filter(|_| is_end && is_here) {
                *counts.lost.entry(group.clone()).or_default() += lost / 1e3;
            }
            *counts.events.entry((record.event.clone(), group)).or_default() += 1;
        }
    }

    /// Sets or clears an error that prevents serving the page. `latido status` lists them.
    pub(super) async fn set_unserved(&self, subject: &str, why: Option<Message>) {
        let all: Vec<Message> = {
            let mut all = lock(&self.unserved);
            if all.get(subject) == why.as_ref() {
                return;
            }
            match why {
                Some(why) => {
                    println!("{why}");
                    all.insert(subject.to_owned(), why)
                }
                None => all.remove(subject),
            };
            all.values().cloned().collect()
        };
        match all.is_empty() {
            true => self.note("served", &msg!(web_served_again)).await,
            false => self.note("unserved", &Message::join(all, "; ")).await,
        }
    }

    /// The companion's own problems, with their remedies.
    pub(super) fn problems(&self) -> Vec<Message> {
        let configured = self.settings.problems.iter().map(|it| self.settings.messages.get(it));
        let mut all = Vec::from_iter(configured.chain(lock(&self.archive_problem).clone()));
        let others = lock(&self.others);
        all.extend(others.iter().filter(|(_, other)| !other.is_reachable()).filter_map(
            |(name, other)| {
                let why = other.error.as_ref().filter(|why| !why.is_empty())?;
                Some(msg!(web_peer_unreachable, node = name, why))
            },
        ));
        all
    }

    /// The number of the engine's last event, or `None` before its first report.
    pub(super) fn last_event(&self) -> Option<u64> {
        *lock(&self.last_event)
    }

    /// Whether the events from before this process started have been received.
    pub(super) fn has_history(&self) -> bool {
        self.last_event().is_some_and(|last| self.last_own() >= last)
    }

    /// The number of the last event received from the engine.
    fn last_own(&self) -> u64 {
        lock(&self.own).last().map_or(0, |record| record.number)
    }

    /// Subscribes to new events of all nodes.
    pub(super) fn events(&self) -> broadcast::Receiver<Arc<Record>> {
        self.events.subscribe()
    }

    /// The last status of this node, and how old it is.
    pub(super) fn status(&self) -> Option<(Arc<Report>, Duration)> {
        lock(&self.status).as_ref().map(|(report, at)| (report.clone(), at.elapsed()))
    }

    #[cfg(test)]
    pub(super) fn set_status(&self, report: Report) {
        *lock(&self.status) = Some((Arc::new(report), Instant::now()));
    }

    /// Up to `most` local records after `number`.
    pub(super) fn own_since(&self, number: u64, most: usize) -> Vec<Record> {
        let own = lock(&self.own);
        let first = own.partition_point(|record| record.number <= number);
        own[first..].iter().take(most).cloned().collect()
    }

    /// The merged history of all nodes, oldest first.
    pub(super) fn history(&self) -> Vec<Record> {
        let own = lock(&self.own).clone();
        let others = lock(&self.others);
        history::merge(std::iter::once(own).chain(others.values().map(|one| one.records.clone())))
    }

    /// Runs `work` on this node's history and the peers' states, without copying them.
    pub(super) fn with_histories<T>(
        &self,
        work: impl FnOnce(&[Record], &BTreeMap<String, PeerState>) -> T,
    ) -> T {
        work(&lock(&self.own), &lock(&self.others))
    }

    /// Runs `work` on each peer's name and state.
    pub(super) fn each_peer<T>(&self, mut work: impl FnMut(&str, &PeerState) -> T) -> Vec<T> {
        lock(&self.others).iter().map(|(name, other)| work(name, other)).collect()
    }

    /// Runs `work` on a peer's state. Returns `None` for an unknown node.
    pub(super) fn with_peer<T>(
        &self,
        node: &str,
        work: impl FnOnce(&mut PeerState) -> T,
    ) -> Option<T> {
        lock(&self.others).get_mut(node).map(work)
    }

    /// Passes new records to the other tasks.
    pub(super) fn broadcast(&self, records: &[Record]) {
        for record in records {
            // This fails only if there is no subscriber.
            let _ = self.events.send(Arc::new(record.clone()));
        }
    }

    /// Updates [`WebState::status`], querying the engine at most twice a second. If it does not
    /// reply, the old status remains.
    pub(super) async fn refresh(&self) {
        let mut asked = self.refreshed.lock().await;
        let is_fresh = self.status().is_some_and(|(_, age)| age < FRESH);
        if !is_fresh && asked.is_none_or(|at| at.elapsed() >= FRESH) {
            self.fetch_status().await;
            *asked = Some(Instant::now());
        }
    }

    /// Whether every group is serving, or stopped on purpose.
    fn is_all_served(&self) -> bool {
        self.status().is_some_and(|(report, _)| {
            let mut states = report.groups.iter().map(|group| group.health.state.known());
            states.all(|state| matches!(state, Some(HealthState::Serving | HealthState::Stopped)))
        })
    }

    async fn fetch_status(&self) {
        let Ok(report) = self.engine.ask::<Report>(&engine_requests::status()).await else {
            return;
        };
        super::resolve::set_fallback(
            report.uplinks.as_ref().and_then(|uplinks| uplinks.name_server),
        );
        for group in &report.groups {
            let (mut all, since) = (lock(&self.health_since), now() - group.health.since_s as f64);
            if all.get(&group.name).is_none_or(|known| (known - since).abs() >= JITTER) {
                all.insert(group.name.clone(), since);
            }
        }
        *lock(&self.status) = Some((Arc::new(report), Instant::now()));
        self.changed();
    }

    fn take(&self, events: &EventsReport) {
        *lock(&self.last_event) = Some(events.last);
        let mut own = lock(&self.own);
        own.extend(events.events.iter().cloned());
        history::settle_times(&mut own);
        let excess = own.len().saturating_sub(RECORDS_MAX);
        own.drain(..excess);
    }
}

/// Follows the engine's events and status until it exits.
pub(super) async fn follow(web: Arc<WebState>, mut events: mpsc::UnboundedReceiver<EventsReport>) {
    if web.engine.follow(&engine_requests::events(0)).await.is_err() {
        return;
    }
    let mut old = true;
    web.fetch_status().await;
    loop {
        let is_idle = web.changes.receiver_count() == 0 && web.is_all_served();
        let interval = if is_idle { IDLE_POLL } else { ACTIVE_POLL };
        match tokio::time::timeout(interval, events.recv()).await {
            Ok(None) => return,
            Ok(Some(batch)) => {
                web.take(&batch);
                // Do not count or broadcast events from before this process started.
                if !old && !batch.events.is_empty() {
                    web.count(&batch.events);
                    web.broadcast(&batch.events);
                }
                old &= batch.more;
                if batch.more || !events.is_empty() {
                    continue;
                }
            }
            Err(_) => {}
        }
        web.fetch_status().await;
    }
}
