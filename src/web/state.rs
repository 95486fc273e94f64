//! The web companion's state: of this node from its engine, of the others from their web
//! companions.
use super::balance::BalanceCache;
use super::ddns::DdnsState;
use super::engine::EngineClient;
use super::engine_requests;
use super::exchange::{OneTimeTokens, PeerUpdate};
use super::history::StatsCache;
use super::login::{Authenticator, Session};
use super::logouts::Logouts;
use super::notify::Notifier;
use super::tls::{PageCertificate, PemFiles};
use super::view::{JITTER, now};
use super::watches::OverviewCache;
use latido_api::health::HealthState;
use latido_api::history::{self, Record};
use latido_api::report::Report;
use latido_api::{ControlReply, ControlRequest, DeskReport, EventsReport, Order};
use latido_messages::{Message, msg};
use latido_platform::seal::open;
use latido_platform::thread::lock;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::sync::{broadcast, mpsc, watch};

/// While nobody looks, the state is asked for as seldom as this, if nothing happens.
const IDLE: Duration = Duration::from_secs(10);
/// While somebody does, or a group is not served.
const WATCHED: Duration = Duration::from_secs(1);
/// A status of this age is the present.
const FRESH: Duration = Duration::from_millis(500);
/// So long the page shows what could not be done.
const REFUSED: Duration = Duration::from_secs(60);
/// Another node that answers has our news after so long.
const SHARED: Duration = Duration::from_secs(2);
/// Records of one node that are kept in memory.
pub(super) const RECORDS_MAX: usize = 4000;

/// Names, and the hashes of their passwords.
pub(super) type Users = Arc<[(String, String)]>;

/// Everything that the tasks share.
pub(super) struct WebState {
    /// What it works by.
    pub(super) known: DeskReport,
    pub(super) engine: EngineClient,
    /// The cluster as this node sees it.
    status: Mutex<Option<(Arc<Report>, Instant)>>,
    /// When each group got its health, in seconds since 1970.
    pub(super) health_since: Mutex<BTreeMap<String, f64>>,
    /// What this node has noted, oldest first.
    own: Mutex<Vec<Record>>,
    /// The number of the last one, as the engine says it: the old ones take a moment to arrive.
    noted: Mutex<Option<u64>>,
    /// The other nodes, by their names.
    others: Mutex<BTreeMap<String, PeerState>>,
    /// Grows with everything that a page could show.
    news: watch::Sender<u64>,
    /// Grows with what the other desks do not know yet.
    own_news: watch::Sender<u64>,
    /// Words by which other desks give orders.
    pub(super) tickets: OneTimeTokens,
    /// Each event once, as soon as it is known here, whoever has noted it.
    events: broadcast::Sender<Arc<Record>>,
    /// What people were told, and what they have acknowledged.
    pub(super) notices: Notifier,
    /// Names in the Internet, and who was told what of them.
    pub(super) names: DdnsState,
    /// How the watched services were a moment ago.
    pub(super) watches: OverviewCache,
    pub(super) balance: BalanceCache,
    /// Lets people in.
    pub(super) door: Authenticator,
    /// Sessions that were ended, on any node.
    pub(super) logouts: Logouts,
    users: Mutex<(Users, Instant)>,
    /// They change without a new process, and are asked for together with the users.
    keys: Mutex<Vec<(u8, [u8; 32])>>,
    /// The files of the page's certificate, which are asked for with them, too.
    pem: Mutex<PemFiles>,
    /// The certificate in use.
    pub(super) certificate: PageCertificate,
    /// This node's own addresses of the page.
    pub(super) own_pages: Mutex<Vec<SocketAddr>>,
    /// What is not served, by address or subject, and why.
    unserved: Mutex<BTreeMap<String, Message>>,
    /// When [`WebState::refresh`] has asked last.
    refreshed: tokio::sync::Mutex<Option<Instant>>,
    /// What could not be done, and when.
    refused: Mutex<Option<(Message, Instant)>>,
    counts: Mutex<EventCounts>,
    pub(super) counted: StatsCache,
}

/// What has happened on this node since the desk was started.
#[derive(Default)]
struct EventCounts {
    /// By event and group.
    events: BTreeMap<(String, String), u64>,
    /// By group: for how many seconds nobody served it.
    lost: BTreeMap<String, f64>,
}

/// What is known of another node by its desk.
#[derive(Clone, Default)]
pub(super) struct PeerState {
    /// What it said last, and when.
    pub(super) said: Option<(Arc<PeerUpdate>, Instant)>,
    /// What it has noted, by our clock, oldest first.
    pub(super) records: Vec<Record>,
    /// The count of our news that it has confirmed.
    pub(super) has_seen: u64,
    /// Why its desk is not reached.
    pub(super) trouble: Option<Message>,
    /// Where it has answered.
    pub(super) place: Option<SocketAddr>,
    /// Where another one has answered in its place.
    pub(super) strangers: Vec<SocketAddr>,
}

impl PeerState {
    /// Whether its desk has answered lately.
    pub(super) fn is_there(&self) -> bool {
        let heard = self.said.as_ref().map(|(_, at)| at.elapsed());
        heard.is_some_and(|ago| ago < super::exchange::SILENT)
    }
}

impl WebState {
    pub(super) fn new(known: DeskReport, engine: EngineClient) -> WebState {
        let names = known.nodes.iter().filter(|node| **node != known.node);
        let others = names.map(|node| (node.clone(), PeerState::default())).collect();
        let (notices, door) = (Notifier::new(&known), Authenticator::default());
        let names = DdnsState::new(&known);
        let users = Mutex::new((known.users.clone().into(), Instant::now()));
        WebState {
            keys: Mutex::new(known.keys.clone()),
            pem: Mutex::new(PemFiles::of(&known)),
            logouts: Logouts::load(&known.place),
            known,
            engine,
            status: Mutex::default(),
            health_since: Mutex::default(),
            own: Mutex::default(),
            noted: Mutex::default(),
            others: Mutex::new(others),
            news: watch::Sender::new(0),
            // Another number after each start of this process: the others count from it.
            own_news: watch::Sender::new(u64::from_le_bytes(latido_platform::seal::random()) >> 16),
            tickets: OneTimeTokens::default(),
            events: broadcast::Sender::new(1024),
            notices,
            names,
            watches: OverviewCache::default(),
            balance: BalanceCache::default(),
            door,
            users,
            certificate: PageCertificate::default(),
            own_pages: Mutex::default(),
            unserved: Mutex::default(),
            refreshed: tokio::sync::Mutex::default(),
            refused: Mutex::default(),
            counts: Mutex::default(),
            counted: StatsCache::default(),
        }
    }

    /// This node.
    pub(super) fn node(&self) -> &str {
        &self.known.node
    }

    /// Changes whenever a page could show something else.
    pub(super) fn news(&self) -> watch::Receiver<u64> {
        self.news.subscribe()
    }

    /// Changes when the other desks should hear of something.
    pub(super) fn own_news(&self) -> watch::Receiver<u64> {
        self.own_news.subscribe()
    }

    /// Something has changed here, which the other desks should know, too.
    pub(super) fn changed(&self) {
        self.own_news.send_modify(|count| *count += 1);
        self.changed_elsewhere();
    }

    /// Another desk has said something.
    pub(super) fn changed_elsewhere(&self) {
        self.news.send_modify(|count| *count += 1);
    }

    /// Has the engine do something; what it answers.
    pub(super) async fn order(&self, order: &ControlRequest) -> ControlReply {
        let answer = self.engine.order(order).await;
        // What has changed is on the page at once.
        self.look().await;
        answer
    }

    /// Adds an event `notified` with this cause to the history.
    pub(super) async fn note(&self, cause: &str, message: &Message) {
        let cause = Some(cause.to_owned());
        let event = Some(Record { cause, ..Record::saying("notified", "info", message) });
        self.order(&ControlRequest { event, ..ControlRequest::of(Order::Note) }).await;
    }

    /// The files of the page's certificate, as they were at most so long ago.
    pub(super) async fn pem(&self, oldest: Duration) -> PemFiles {
        self.users(oldest).await;
        lock(&self.pem).clone()
    }

    /// Each node's own addresses of the page, as far as they were ever known.
    pub(super) fn pages(&self) -> Vec<(String, SocketAddr)> {
        let mut all: Vec<_> =
            lock(&self.own_pages).iter().map(|at| (self.node().to_owned(), *at)).collect();
        for (node, other) in lock(&self.others).iter() {
            let pages = other.said.iter().flat_map(|(words, _)| &words.pages);
            all.extend(pages.map(|at| (node.clone(), *at)));
        }
        all
    }

    /// Who may log in, as it was known at most so long ago: `latido page user` changes it.
    pub(super) async fn users(&self, oldest: Duration) -> Users {
        let (known, at) = lock(&self.users).clone();
        if at.elapsed() <= oldest {
            return known;
        }
        let report = self.engine.ask::<DeskReport>(&engine_requests::request()).await;
        if let Ok(report) = &report {
            lock(&self.keys).clone_from(&report.keys);
            *lock(&self.pem) = PemFiles::of(report);
        }
        let users: Users = report.map_or(known, |report| report.users.into());
        *lock(&self.users) = (users.clone(), Instant::now());
        users
    }

    /// The session of a cookie, unless it is over.
    pub(super) async fn session(&self, cookie: &str, oldest: Duration) -> Option<Session> {
        let users = self.users(oldest).await;
        Session::read(cookie, &self.keys(), &users).filter(|it| !self.logouts.has_ended(it))
    }

    /// Waits a moment at most until the nodes that answer have all our news.
    pub(super) async fn until_shared(&self) {
        let (news, begun) = (*self.own_news.borrow(), Instant::now());
        let lacks = |other: &PeerState| other.is_there() && other.has_seen < news;
        while lock(&self.others).values().any(lacks) && begun.elapsed() < SHARED {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// By which the desks know each other and their visitors, as of the last [`WebState::users`].
    pub(super) fn keys(&self) -> Vec<(u8, [u8; 32])> {
        lock(&self.keys).clone()
    }

    /// Opens what another desk has sealed, also with a key that was added a moment ago. One that
    /// was retired opens nothing after [`IDLE`].
    pub(super) async fn open(&self, purpose: &[u8], sealed: &[u8]) -> Option<Vec<u8>> {
        self.users(IDLE).await;
        if let Some(text) = open(&self.keys(), purpose, sealed) {
            return Some(text);
        }
        self.users(WATCHED).await;
        open(&self.keys(), purpose, sealed)
    }

    /// The number of the last event that is known of each node.
    pub(super) fn last_known(&self) -> Vec<u64> {
        let last = |records: &[Record]| records.last().map_or(0, |record| record.number);
        let others = lock(&self.others);
        let others = others.values().map(|other| last(&other.records));
        std::iter::once(self.last_own()).chain(others).collect()
    }

    /// Whether anybody can log in.
    pub(super) fn has_users(&self) -> bool {
        !lock(&self.users).0.is_empty()
    }

    /// How often each event has happened here, by its group.
    pub(super) fn happened(&self) -> BTreeMap<(String, String), u64> {
        lock(&self.counts).events.clone()
    }

    /// The seconds of the outages that ended on this node, by group.
    pub(super) fn lost(&self) -> BTreeMap<String, f64> {
        lock(&self.counts).lost.clone()
    }

    fn count(&self, records: &[Record]) {
        let mut counts = lock(&self.counts);
        for record in records {
            let group = record.group.clone().unwrap_or_default();
            // Every node notes the end of an outage; it counts where the group is served again.
            let is_end = record.event == "health" && record.cause.as_deref() == Some("serving");
            let is_here = record.peer.as_deref() == Some(self.node());
            if let Some(lost) = record.lost_ms.filter(|_| is_end && is_here) {
                *counts.lost.entry(group.clone()).or_default() += lost / 1e3;
            }
            *counts.events.entry((record.event.clone(), group)).or_default() += 1;
        }
    }

    /// Why something is not served as configured; `None`: it is. `latido status` lists all of it.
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

    /// Somebody has asked for something that cannot be done: the page says so for a while.
    pub(super) fn refuse(&self, why: Message) {
        *lock(&self.refused) = Some((why, Instant::now()));
        self.changed_elsewhere();
    }

    /// What is wrong with the desk itself, each with what to do.
    pub(super) fn troubles(&self) -> Vec<Message> {
        let refused = lock(&self.refused).clone().filter(|(_, at)| at.elapsed() < REFUSED);
        let mut all: Vec<Message> = refused.map(|(why, _)| why).into_iter().collect();
        all.extend(self.known.troubles.iter().map(|text| self.known.messages.get(text)));
        let others = lock(&self.others);
        all.extend(others.iter().filter(|(_, other)| !other.is_there()).filter_map(
            |(name, other)| {
                let why = other.trouble.as_ref().filter(|why| !why.is_empty())?;
                Some(msg!(web_peer_unreachable, node = name, why))
            },
        ));
        all
    }

    /// The number of the last event of this node's history; `None`: the engine has not said it yet.
    pub(super) fn noted(&self) -> Option<u64> {
        *lock(&self.noted)
    }

    /// Whether the history from before this process has arrived.
    pub(super) fn has_history(&self) -> bool {
        self.noted().is_some_and(|last| self.last_own() >= last)
    }

    /// The number of the last event of this node that is known here.
    fn last_own(&self) -> u64 {
        lock(&self.own).last().map_or(0, |record| record.number)
    }

    /// Events from now on, each as soon as it is known here.
    pub(super) fn events(&self) -> broadcast::Receiver<Arc<Record>> {
        self.events.subscribe()
    }

    /// The last status of this node, and how old it is.
    pub(super) fn status(&self) -> Option<(Arc<Report>, Duration)> {
        lock(&self.status).as_ref().map(|(report, at)| (report.clone(), at.elapsed()))
    }

    /// What this node has noted after this number, at most so many.
    pub(super) fn own_since(&self, number: u64, most: usize) -> Vec<Record> {
        let own = lock(&self.own);
        own.iter().filter(|record| record.number > number).take(most).cloned().collect()
    }

    /// What all nodes have noted, oldest first.
    pub(super) fn history(&self) -> Vec<Record> {
        let own = lock(&self.own).clone();
        let others = lock(&self.others);
        history::merge(std::iter::once(own).chain(others.values().map(|one| one.records.clone())))
    }

    /// The other nodes.
    pub(super) fn others(&self) -> BTreeMap<String, PeerState> {
        lock(&self.others).clone()
    }

    /// Changes what is known of another node.
    pub(super) fn with_other<T>(
        &self,
        node: &str,
        work: impl FnOnce(&mut PeerState) -> T,
    ) -> Option<T> {
        lock(&self.others).get_mut(node).map(work)
    }

    /// Tells the other tasks of new records, whoever has noted them.
    pub(super) fn tell(&self, records: &[Record]) {
        for record in records {
            // Nobody listens: as good.
            let _ = self.events.send(Arc::new(record.clone()));
        }
    }

    /// Makes [`WebState::status`] the present. However many call, the engine is asked at most once
    /// in half a second; if it does not answer, the status keeps its age.
    pub(super) async fn refresh(&self) {
        let mut asked = self.refreshed.lock().await;
        let is_fresh = self.status().is_some_and(|(_, age)| age < FRESH);
        if !is_fresh && asked.is_none_or(|at| at.elapsed() >= FRESH) {
            self.look().await;
            *asked = Some(Instant::now());
        }
    }

    /// Whether every group is serving, or stopped on purpose.
    fn is_calm(&self) -> bool {
        self.status().is_some_and(|(report, _)| {
            let mut states = report.groups.iter().map(|group| group.health.state.known());
            states.all(|state| matches!(state, Some(HealthState::Serving | HealthState::Stopped)))
        })
    }

    /// Asks the engine how everything is.
    async fn look(&self) {
        let Ok(report) = self.engine.ask::<Report>(&engine_requests::status()).await else {
            return;
        };
        super::resolve::set_spare(report.uplinks.as_ref().and_then(|ways| ways.name_server));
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
        *lock(&self.noted) = Some(events.last);
        let mut own = lock(&self.own);
        own.extend(events.events.iter().cloned());
        history::settle_times(&mut own);
        let excess = own.len().saturating_sub(RECORDS_MAX);
        own.drain(..excess);
    }
}

/// Keeps up with the engine until it ends.
pub(super) async fn follow(desk: Arc<WebState>, mut events: mpsc::Receiver<EventsReport>) {
    if desk.engine.follow(&engine_requests::events(0)).await.is_err() {
        return;
    }
    let mut old = true;
    desk.look().await;
    loop {
        let is_idle = desk.news.receiver_count() == 0 && desk.is_calm();
        let patience = if is_idle { IDLE } else { WATCHED };
        match tokio::time::timeout(patience, events.recv()).await {
            Ok(None) => return,
            Ok(Some(batch)) => {
                desk.take(&batch);
                // What has happened before this process began is no news.
                if !old && !batch.events.is_empty() {
                    desk.count(&batch.events);
                    desk.tell(&batch.events);
                }
                old &= batch.more;
                if batch.more {
                    continue;
                }
            }
            Err(_) => {}
        }
        desk.look().await;
    }
}
