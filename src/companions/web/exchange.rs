//! The exchange of node status between the web companions of a cluster.
//!
//! Each companion long-polls every peer over HTTP: the reply comes as soon as something changes, or
//! after [`HOLD`]. Requests and replies are encrypted with a key derived from the cluster key, so
//! they need no TLS. A replayed request gets a reply that the attacker cannot read. A command (a
//! user logged in here moves a group there) runs only once, because it carries the peer's
//! single-use token.
use super::ddns;
use super::logouts::EndedSessions;
use super::notify::ChannelReport;
use super::state::{PeerState, WebState};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Bytes;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper_util::rt::TokioIo;
use latido_api::dial::{DialError, PathInUse, PeerPath, candidates, dial};
use latido_api::history::{self, ClockReading, Record, Ring};
use latido_api::report::Report;
use latido_api::{ControlReply, ControlRequest};
use latido_config::PAGE_PORT;
use latido_messages::{Message, msg};
use latido_platform::seal::{random, seal, to_hex};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

/// The route for requests.
pub(super) const PATH: &str = "/exchange";
/// A peer that is silent for this long is unreachable.
pub(super) const SILENT_AFTER: Duration = Duration::from_secs(5);
/// How long a reply waits for a change.
const HOLD: Duration = Duration::from_secs(2);
/// Pause between attempts to reach a peer.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Interval between looks at the path of a connection.
const PATH_CHECK: Duration = Duration::from_millis(500);
/// Maximum size of a request or reply, in bytes.
pub(super) const MESSAGE_MAX: usize = 2 << 20;
/// Maximum number of records in one reply.
const BATCH: usize = 300;
/// Size in bytes of each of the two files of a peer's history.
const HISTORY_FILE_BYTES: u64 = 512 << 10;
/// Maximum number of outstanding command tokens.
const TOKENS_MAX: usize = 64;

/// A request.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct PeerRequest {
    /// The sender.
    node: String,
    /// The number of our last event that the sender has received.
    since: u64,
    /// The last value of our change counter that the sender has seen.
    seen: u64,
    /// A command to run here, with the token that permits it.
    order: Option<(String, ControlRequest)>,
}

/// The reply to a peer.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct PeerUpdate {
    /// The sender.
    pub(super) node: String,
    /// The sender's clock, in seconds since 1970.
    pub(super) time: f64,
    /// The sender's change counter.
    #[serde(rename = "news")]
    pub(super) changes: u64,
    /// The cluster status as the sender sees it.
    pub(super) status: Option<Arc<Report>>,
    /// The age of the status, in seconds. It grows if the sender's engine hangs.
    pub(super) age: f64,
    /// The sender's events since the last request.
    pub(super) events: Vec<Record>,
    /// The number of the sender's last event.
    pub(super) last: u64,
    /// The notifications that the sender has delivered or is delivering.
    #[serde(rename = "told")]
    pub(super) channels: Vec<ChannelReport>,
    /// The sender's updates to DNS providers.
    pub(super) names: Vec<ddns::SentUpdate>,
    /// The addresses of the sender's status page.
    pub(super) pages: Vec<SocketAddr>,
    /// Sessions that were ended by "Log out", on any node.
    pub(super) logouts: EndedSessions,
    /// The certificate and key for logins, if the sender has users.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) certificate: Option<String>,
    /// A token that permits one command.
    pub(super) ticket: String,
    /// The result of a command.
    pub(super) done: Option<ControlReply>,
}

/// Single-use command tokens.
#[derive(Default)]
pub(super) struct OneTimeTokens(std::sync::Mutex<VecDeque<String>>);

impl OneTimeTokens {
    fn issue(&self) -> String {
        let mut tokens = latido_platform::thread::lock(&self.0);
        if tokens.len() == TOKENS_MAX {
            tokens.pop_front();
        }
        let ticket = to_hex(&random::<16>());
        tokens.push_back(ticket.clone());
        ticket
    }

    fn take(&self, ticket: &str) -> bool {
        let mut tokens = latido_platform::thread::lock(&self.0);
        let at = tokens.iter().position(|known| known == ticket);
        at.is_some_and(|at| tokens.remove(at).is_some())
    }
}

/// Answers a peer's request. Returns `None` if the request is not from a peer.
pub(super) async fn answer(web: &Arc<WebState>, sealed: &[u8]) -> Option<Vec<u8>> {
    let text = web.open(b"question", sealed).await?;
    let query: PeerRequest = serde_json::from_slice(&text).ok()?;
    let mut update = PeerUpdate::default();
    if let Some((ticket, order)) = &query.order {
        update.done = Some(match web.tokens.take(ticket) {
            true => web.order(order).await,
            false => ControlReply::refused(msg!(web_order_stale), msg!(web_try_again)),
        });
    } else {
        web.with_peer(&query.node, |other| other.has_seen = query.seen);
        let mut changes = web.own_changes();
        let fresh = changes.wait_for(|now| *now != query.seen);
        let _ = timeout(HOLD, fresh).await;
    }
    update.node = web.node().to_owned();
    update.changes = *web.own_changes().borrow();
    // Until the engine has reported its last event number, echo the peer's value.
    update.last = web.last_event().unwrap_or(query.since);
    // Start over if the peer's number is ahead: it refers to a history that has been removed.
    let since = if query.since > update.last { 0 } else { query.since };
    update.events = web.own_since(since, BATCH);
    if let Some((report, age)) = web.status() {
        (update.status, update.age) = (Some(report), age.as_secs_f64());
    }
    update.channels = web.notifier.peer_report();
    update.names = web.names.peer_report();
    update.pages.clone_from(&latido_platform::thread::lock(&web.own_pages));
    update.logouts = web.logouts.current();
    update.certificate = web.has_users().then(|| super::tls::shared(web)).flatten();
    update.ticket = web.tokens.issue();
    update.time = now();
    // Bind the reply to the request, so that an older reply cannot be replayed.
    Some(seal(&web.keys(), &purpose(sealed), &serde_json::to_vec(&update).ok()?))
}

/// The encryption context of the reply to this request.
fn purpose(query: &[u8]) -> Vec<u8> {
    [b"answer", query.get(..41).unwrap_or(query)].concat()
}

fn now() -> f64 {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    since.as_secs_f64()
}

/// When this machine booted, by its present clock.
fn booted() -> f64 {
    now() - Duration::from_micros(latido_platform::clock::now().micros()).as_secs_f64()
}

/// Polls every peer until the process exits.
pub(super) async fn run(web: Arc<WebState>) {
    for node in web.each_peer(|name, _| name.to_owned()) {
        tokio::spawn(ask(web.clone(), node));
    }
}

async fn ask(web: Arc<WebState>, node: String) {
    let ring = Ring::new(history_dir(&web, &node), HISTORY_FILE_BYTES);
    let known = history::restore_peer_history(ring.read());
    let (writes, waiting) = mpsc::channel(16);
    web.with_peer(&node, |other| (other.records, other.writes) = (known, Some(writes)));
    tokio::spawn(save_history(ring, history_dir(&web, &node), waiting));
    loop {
        if let Err(why) = poll_connection(&web, &node).await {
            web.with_peer(&node, |other| other.error = Some(why));
            sleep(RETRY_DELAY).await;
        }
    }
}

/// The directory for a peer's records, from which `latido events` reads them.
fn history_dir(web: &WebState, node: &str) -> PathBuf {
    history::place(&web.settings.place, &web.settings.cluster, node).join(history::ELSEWHERE)
}

/// Writes a peer's records in the background, because a disk may hang.
async fn save_history(ring: Ring, place: PathBuf, mut waiting: mpsc::Receiver<Vec<Record>>) {
    while let Some(events) = waiting.recv().await {
        let (ring, place) = (ring.clone(), place.clone());
        let write = move || {
            let made = place.parent().map_or(Ok(()), std::fs::create_dir_all);
            if let Err(error) = made.and_then(|()| ring.append(&events)) {
                println!("cannot save the peer's history in {}: {error}", place.display());
            }
        };
        let _ = tokio::task::spawn_blocking(write).await;
    }
}

type PeerConn = SendRequest<Full<Bytes>>;

fn paths_to(web: &WebState, node: &str) -> Vec<PeerPath> {
    web.status().map(|(report, _)| report.paths_to(node)).unwrap_or_default()
}

/// An authenticated connection to a peer's companion.
struct GreetedPeer {
    connection: PeerConn,
    address: SocketAddr,
    /// A token that permits one command.
    ticket: String,
}

/// Tries the paths to the node, its last working address, and the configured ones.
async fn connect(
    web: &Arc<WebState>,
    node: &str,
) -> Result<(GreetedPeer, Option<PathInUse>), Message> {
    let paths = paths_to(web, node);
    let last = web.with_peer(node, |it| it.place).flatten().map(|it| it.ip().to_string());
    let named = web.settings.web.page.iter().flat_map(|page| &page.nodes);
    let hosts = candidates(&paths, last.iter().chain(named).map(String::as_str));
    let (runtime, state, name) = (tokio::runtime::Handle::current(), web.clone(), node.to_owned());
    let greet = move |stream, _: &str| runtime.block_on(greet(&state, &name, stream));
    let dialled = tokio::task::spawn_blocking(move || dial(&hosts, PAGE_PORT, greet)).await;
    match dialled.map_err(|error| error.to_string())? {
        Ok((host, peer)) => {
            web.with_peer(node, |other| other.place = Some(peer.address));
            Ok((peer, PathInUse::of(&paths, &host)))
        }
        Err(DialError::Nowhere) => Err(msg!(web_peer_no_address)),
        Err(DialError::Connect(address, error)) if error.kind() == ErrorKind::TimedOut => {
            Err(msg!(web_peer_no_answer, address, port = PAGE_PORT))
        }
        Err(DialError::Connect(host, error)) => Err(msg!(labelled, label = host, text = error)),
        Err(DialError::Handshake(why)) => Err(why),
    }
}

/// Makes sure that `node` is at the other end of a new connection.
async fn greet(
    web: &WebState,
    node: &str,
    stream: std::net::TcpStream,
) -> Result<GreetedPeer, Message> {
    let prepare = || {
        stream.set_nodelay(true).and_then(|()| stream.set_nonblocking(true))?;
        std::io::Result::Ok((stream.peer_addr()?, TcpStream::from_std(stream)?))
    };
    let (address, stream) = prepare().map_err(|error| error.to_string())?;
    let shaken = handshake(TokioIo::new(stream)).await;
    let (mut connection, driver) = shaken.map_err(|error| error.to_string())?;
    tokio::spawn(driver);
    // With an impossible count the reply comes at once, and without a name it confirms nothing.
    let query = PeerRequest { seen: u64::MAX, node: String::new(), ..next_poll(web, node) };
    let update = send(web, &mut connection, &query).await?;
    if update.node != node {
        web.with_peer(node, |other| other.place.take_if(|place| *place == address));
        return Err(msg!(web_peer_other_node, address, other = update.node));
    }
    Ok(GreetedPeer { connection, address, ticket: update.ticket })
}

/// The request for what has changed since a peer's last update.
fn next_poll(web: &WebState, node: &str) -> PeerRequest {
    let known = web.with_peer(node, |other| {
        let last = other.records.last().map_or(0, |record| record.number);
        (last, other.last_update.as_ref().map_or(0, |(update, _)| update.changes))
    });
    let (since, seen) = known.unwrap_or_default();
    PeerRequest { node: web.node().to_owned(), since, seen, order: None }
}

/// Polls a peer until the connection fails. Returns `Ok` if another path should be used.
async fn poll_connection(web: &Arc<WebState>, node: &str) -> Result<(), Message> {
    let (GreetedPeer { mut connection, .. }, path) = connect(web, node).await?;
    let poll = async {
        let mut had_problems = true;
        loop {
            let asked = Instant::now();
            let update = send(web, &mut connection, &next_poll(web, node)).await?;
            let relay = latido_api::problems::relay(node, update.status.as_deref());
            take(web, node, update, asked);
            let has_problems = !relay.problems.is_empty();
            if std::mem::replace(&mut had_problems, has_problems) || has_problems {
                web.engine.order(&relay).await;
            }
        }
    };
    let path_failure = async {
        while !path.as_ref().is_some_and(|path| path.has_failed(&paths_to(web, node))) {
            sleep(PATH_CHECK).await;
        }
    };
    tokio::select! {
        failed = poll => failed,
        () = path_failure => Ok(()),
    }
}

async fn send(
    web: &WebState,
    connection: &mut PeerConn,
    query: &PeerRequest,
) -> Result<PeerUpdate, Message> {
    let text = serde_json::to_vec(query).map_err(|error| error.to_string())?;
    let sealed = seal(&web.keys(), b"question", &text);
    let purpose = purpose(&sealed);
    let request = hyper::Request::post(PATH).header("host", "desk");
    let request =
        request.body(Full::new(Bytes::from(sealed))).map_err(|error| error.to_string())?;
    let to_message = |error: &dyn std::fmt::Display| Message::from(error.to_string());
    connection.ready().await.map_err(|error| to_message(&error))?;
    let work = async {
        let response =
            connection.send_request(request).await.map_err(|error| to_message(&error))?;
        let status = response.status();
        let body = Limited::new(response.into_body(), MESSAGE_MAX).collect().await;
        let body = body.map_err(|error| to_message(&error))?.to_bytes();
        let text = web.open(&purpose, &body).await;
        let text = text.ok_or_else(|| match status.is_success() {
            true => msg!(web_peer_unsealed),
            false => msg!(web_peer_refuses, status = status.to_string()),
        })?;
        serde_json::from_slice(&text).map_err(|error| to_message(&error))
    };
    timeout(SILENT_AFTER, work).await.map_err(|_| msg!(web_peer_silent))?
}

/// Stores a peer's update, which was requested at the time `asked`.
pub(super) fn take(web: &Arc<WebState>, node: &str, mut update: PeerUpdate, asked: Instant) {
    if web.logouts.merge(std::mem::take(&mut update.logouts)) {
        tokio::spawn(web.logouts.save());
        // Pass the logouts on: a third node may not reach the node where they happened.
        web.changed();
    }
    if let Some(certificate) = update.certificate.take() {
        super::tls::adopt(web, &certificate);
    }
    let clocks = ClockReading { offset: now() - update.time, booted: booted() };
    let mut events = std::mem::take(&mut update.events);
    events.retain(|record| record.node == node);
    let count = events.len();
    let (stored, is_first) = web
        .with_peer(node, |other| {
            if update.last < other.records.last().map_or(0, |record| record.number) {
                other.records.clear();
            }
            let clocks = other.clock.undelayed(clocks, asked.elapsed().as_secs_f64());
            let stored = other.clock.take(&mut other.records, events, update.last, clocks);
            let excess = other.records.len().saturating_sub(super::state::RECORDS_MAX);
            other.records.drain(..excess);
            other.error = None;
            (stored, other.last_update.replace((Arc::new(update), Instant::now())).is_none())
        })
        .unwrap_or_default();
    // Neither corrected records nor events from before the first contact are announced.
    if count > 0 && !is_first {
        web.broadcast(&stored[stored.len().saturating_sub(count)..]);
    }
    web.update_pages();
    web.with_peer(node, |other| store(other, stored));
}

fn store(peer: &PeerState, records: Vec<Record>) {
    if let Some(writes) = peer.writes.as_ref().filter(|_| !records.is_empty()) {
        let _ = writes.try_send(records);
    }
}

/// Corrects the times of the peers' records, if this node's clock has been set.
pub(super) fn follow_own_clock(web: &WebState) {
    for node in &web.settings.nodes {
        web.with_peer(node, |other| {
            let corrected = other.clock.follow_own(&mut other.records, booted());
            store(other, corrected);
        });
    }
}

/// Runs a command through a peer's web companion.
///
/// # Errors
/// A failure is returned as a refusal, with the reason and the remedy.
pub(super) async fn order(web: &Arc<WebState>, node: &str, order: ControlRequest) -> ControlReply {
    let sent = async {
        if web.with_peer(node, |other| other.last_update.is_some()) != Some(true) {
            return Err(msg!(web_peer_never_answered));
        }
        let (GreetedPeer { mut connection, ticket, .. }, _) = connect(web, node).await?;
        let order = Some((ticket, order));
        let query = PeerRequest { node: web.node().to_owned(), order, ..PeerRequest::default() };
        send(web, &mut connection, &query).await
    };
    match sent.await {
        Ok(update) => update.done.unwrap_or_default(),
        Err(why) => {
            ControlReply::refused(msg!(web_peer_unreachable, node, why), msg!(web_command_there))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_platform::seal::{self, open};

    #[test]
    fn a_ticket_permits_one_order() {
        let tokens = OneTimeTokens::default();
        let ticket = tokens.issue();
        assert!(tokens.take(&ticket) && !tokens.take(&ticket) && !tokens.take(""));
        let first = tokens.issue();
        (0..TOKENS_MAX).for_each(|_| _ = tokens.issue());
        assert!(!tokens.take(&first), "too old");
    }

    #[test]
    fn a_reply_is_bound_to_its_request() {
        let keys = [(1, [5; 32])];
        let ask = |text: &[u8]| seal::seal(&keys, b"question", text);
        let (first, second) = (ask(b"same"), ask(b"same"));
        let answer = seal(&keys, &purpose(&first), b"words");
        assert!(open(&keys, &purpose(&first), &answer).is_some());
        assert!(open(&keys, &purpose(&second), &answer).is_none());
    }
}
