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
use super::state::WebState;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Bytes;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper_util::rt::TokioIo;
use latido_api::history::{self, Record, Ring};
use latido_api::report::Report;
use latido_api::{ControlReply, ControlRequest};
use latido_config::PAGE_PORT;
use latido_messages::{Message, msg};
use latido_platform::seal::{random, seal, to_hex};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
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
pub(super) const SILENT: Duration = Duration::from_secs(5);
/// How long a reply waits for a change.
const HOLD: Duration = Duration::from_secs(2);
/// Pause between attempts to reach a peer.
const AGAIN: Duration = Duration::from_secs(1);
/// Maximum size of a request or reply, in bytes.
pub(super) const WORDS_MAX: usize = 2 << 20;
/// Records in one answer.
const BATCH: usize = 300;
/// Size in bytes of each of the two files of a peer's history.
const KEPT: u64 = 512 << 10;
/// Maximum number of outstanding command tokens.
const TICKETS: usize = 64;

/// A request.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct PeerRequest {
    /// The sender.
    node: String,
    /// The number of our last event that it has received.
    since: u64,
    /// The last value of our change counter that it has seen.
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
    /// Its clock, in seconds since 1970.
    pub(super) time: f64,
    /// Its change counter.
    pub(super) news: u64,
    /// The cluster as that node sees it.
    pub(super) status: Option<Report>,
    /// The age of the status, in seconds: its engine may hang.
    pub(super) age: f64,
    /// Its events since the last request.
    pub(super) events: Vec<Record>,
    /// The number of its last event.
    pub(super) last: u64,
    /// The notifications that it has sent or is sending.
    pub(super) told: Vec<ChannelReport>,
    /// The updates that it has sent to DNS providers.
    pub(super) names: Vec<ddns::SentUpdate>,
    /// The addresses of its status page.
    pub(super) pages: Vec<SocketAddr>,
    /// Sessions that were ended by "Log out", on any node.
    pub(super) logouts: EndedSessions,
    /// A token that permits one command.
    pub(super) ticket: String,
    /// The result of a command.
    pub(super) done: Option<ControlReply>,
}

/// Single-use command tokens.
#[derive(Default)]
pub(super) struct OneTimeTokens(std::sync::Mutex<VecDeque<String>>);

impl OneTimeTokens {
    fn give(&self) -> String {
        let mut tickets = latido_platform::thread::lock(&self.0);
        if tickets.len() == TICKETS {
            tickets.pop_front();
        }
        let ticket = to_hex(&random::<16>());
        tickets.push_back(ticket.clone());
        ticket
    }

    fn take(&self, ticket: &str) -> bool {
        let mut tickets = latido_platform::thread::lock(&self.0);
        let at = tickets.iter().position(|known| known == ticket);
        at.is_some_and(|at| tickets.remove(at).is_some())
    }
}

/// Answers a peer's request; `None`: it is not from a peer.
pub(super) async fn answer(desk: &Arc<WebState>, sealed: &[u8]) -> Option<Vec<u8>> {
    let text = desk.open(b"question", sealed).await?;
    let question: PeerRequest = serde_json::from_slice(&text).ok()?;
    let mut words = PeerUpdate::default();
    if let Some((ticket, order)) = &question.order {
        words.done = Some(match desk.tickets.take(ticket) {
            true => desk.order(order).await,
            false => ControlReply::refused(msg!(web_order_stale), msg!(web_try_again)),
        });
    } else {
        desk.with_other(&question.node, |other| other.has_seen = question.seen);
        let mut news = desk.own_news();
        let fresh = news.wait_for(|now| *now != question.seen);
        let _ = timeout(HOLD, fresh).await;
    }
    words.node = desk.node().to_owned();
    words.news = *desk.own_news().borrow();
    // Until the engine has reported it, echo the peer's value.
    words.last = desk.noted().unwrap_or(question.since);
    // The peer's number may refer to a history that has since been removed.
    let since = if question.since > words.last { 0 } else { question.since };
    words.events = desk.own_since(since, BATCH);
    if let Some((report, age)) = desk.status() {
        (words.status, words.age) = (Some((*report).clone()), age.as_secs_f64());
    }
    words.told = desk.notices.told();
    words.names = desk.names.told();
    words.pages.clone_from(&latido_platform::thread::lock(&desk.own_pages));
    words.logouts = desk.logouts.current();
    words.ticket = desk.tickets.give();
    words.time = now();
    // Bound to the request, so that an older reply cannot be replayed.
    Some(seal(&desk.keys(), &purpose(sealed), &serde_json::to_vec(&words).ok()?))
}

/// The encryption context of the reply to this request.
fn purpose(question: &[u8]) -> Vec<u8> {
    [b"answer", question.get(..41).unwrap_or(question)].concat()
}

fn now() -> f64 {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    since.as_secs_f64()
}

/// Polls every peer until the process exits.
pub(super) async fn run(desk: Arc<WebState>) {
    for node in desk.others().into_keys() {
        tokio::spawn(ask(desk.clone(), node));
    }
}

async fn ask(desk: Arc<WebState>, node: String) {
    let ring = Ring::new(kept(&desk, &node), KEPT);
    let mut known = latest_history(ring.read());
    history::settle_times(&mut known);
    desk.with_other(&node, |other| other.records = known);
    let (writes, waiting) = mpsc::channel(16);
    tokio::spawn(keep(ring, kept(&desk, &node), waiting));
    loop {
        let why = talk(&desk, &node, &writes).await.err();
        desk.with_other(&node, |other| other.trouble = why);
        sleep(AGAIN).await;
    }
}

/// A reinstalled node restarts its numbering, so its earlier records would appear to be new.
fn latest_history(mut records: Vec<Record>) -> Vec<Record> {
    let again = records.windows(2).rposition(|two| two[1].number < two[0].number);
    records.split_off(again.map_or(0, |before| before + 1))
}

/// Where another node's records are kept: `latido events` reads them there.
fn kept(desk: &WebState, node: &str) -> PathBuf {
    history::place(&desk.known.place, &desk.known.cluster, node).join(history::ELSEWHERE)
}

/// Writes a peer's records in the background, because a disk may hang.
async fn keep(ring: Ring, place: PathBuf, mut waiting: mpsc::Receiver<Vec<Record>>) {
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

async fn connect(desk: &WebState, node: &str) -> Result<(PeerConn, SocketAddr), Message> {
    let mut why = msg!(web_peer_no_address);
    for address in addresses(desk, node).await {
        match timeout(Duration::from_secs(2), TcpStream::connect(address)).await {
            Ok(Ok(stream)) => {
                let _ = stream.set_nodelay(true);
                let shaken = handshake(TokioIo::new(stream)).await;
                let (sender, connection) = shaken.map_err(|error| error.to_string())?;
                tokio::spawn(connection);
                return Ok((sender, address));
            }
            Ok(Err(error)) => why = format!("{address}: {error}").into(),
            Err(_) => why = msg!(web_peer_no_answer, address, port = PAGE_PORT),
        }
    }
    Err(why)
}

/// A peer's candidate addresses: the last working one, the source of its heartbeats, then the
/// configured ones.
async fn addresses(desk: &WebState, node: &str) -> Vec<SocketAddr> {
    let status = desk.status();
    let known = status.iter().flat_map(|(report, _)| &report.nodes).find(|one| one.name == node);
    let named = desk.known.desk.page.iter().flat_map(|page| &page.nodes).map(String::as_str);
    let hosts =
        latido_api::companion::peer_hosts(known.and_then(|it| it.address.as_deref()), named);
    let mut found = Vec::new();
    for name in hosts {
        let whole = match name.contains(':') && !name.contains('[') {
            true => format!("[{name}]:{PAGE_PORT}"),
            false => format!("{name}:{PAGE_PORT}"),
        };
        match whole.parse() {
            Ok(address) => found.push(address),
            Err(_) => {
                found.extend(super::resolve::addresses(&name, PAGE_PORT).await.unwrap_or_default())
            }
        }
    }
    desk.with_other(node, |other| {
        found.retain(|address| Some(*address) != other.place);
        found.splice(0..0, other.place);
        // If all belonged to other nodes, retry them: they may have changed.
        if found.iter().all(|address| other.strangers.contains(address)) {
            other.strangers.clear();
        }
        found.retain(|address| !other.strangers.contains(address));
    });
    found
}

async fn talk(
    desk: &Arc<WebState>,
    node: &str,
    writes: &mpsc::Sender<Vec<Record>>,
) -> Result<(), Message> {
    let (mut connection, address) = connect(desk, node).await?;
    loop {
        let (since, seen) = desk
            .with_other(node, |other| {
                let said = other.said.as_ref();
                let last = other.records.last().map_or(0, |record| record.number);
                (last, said.map_or(0, |(words, _)| words.news))
            })
            .unwrap_or_default();
        let node_here = desk.node().to_owned();
        let question = PeerRequest { node: node_here, since, seen, order: None };
        let words = send(desk, &mut connection, &question).await?;
        let right = words.node == node;
        desk.with_other(node, |other| match right {
            true => other.place = Some(address),
            false => {
                other.place = None;
                other.strangers.push(address);
            }
        });
        if !right {
            return Err(msg!(web_peer_other_node, address, other = words.node));
        }
        take(desk, node, words, writes);
    }
}

async fn send(
    desk: &WebState,
    connection: &mut PeerConn,
    question: &PeerRequest,
) -> Result<PeerUpdate, Message> {
    let text = serde_json::to_vec(question).map_err(|error| error.to_string())?;
    let sealed = seal(&desk.keys(), b"question", &text);
    let purpose = purpose(&sealed);
    let request = hyper::Request::post(PATH).header("host", "desk");
    let request =
        request.body(Full::new(Bytes::from(sealed))).map_err(|error| error.to_string())?;
    let say = |error: &dyn std::fmt::Display| Message::from(error.to_string());
    connection.ready().await.map_err(|error| say(&error))?;
    let work = async {
        let response = connection.send_request(request).await.map_err(|error| say(&error))?;
        let status = response.status();
        let body = Limited::new(response.into_body(), WORDS_MAX).collect().await;
        let body = body.map_err(|error| say(&error))?.to_bytes();
        let text = desk.open(&purpose, &body).await;
        let text = text.ok_or_else(|| match status.is_success() {
            true => msg!(web_peer_unsealed),
            false => msg!(web_peer_refuses, status = status.to_string()),
        })?;
        serde_json::from_slice(&text).map_err(|error| say(&error))
    };
    timeout(SILENT, work).await.map_err(|_| msg!(web_peer_silent))?
}

/// Stores a peer's update.
pub(super) fn take(
    desk: &Arc<WebState>,
    node: &str,
    mut words: PeerUpdate,
    writes: &mpsc::Sender<Vec<Record>>,
) {
    if desk.logouts.merge(std::mem::take(&mut words.logouts)) {
        tokio::spawn(desk.logouts.save());
        // A third node may not reach the one where it happened.
        desk.changed();
    }
    // Convert to our clock, so that the records of both nodes can be sorted together.
    let late = now() - words.time;
    let mut events = std::mem::take(&mut words.events);
    events.retain(|record| record.node == node);
    events.iter_mut().filter(|record| record.time > 0.0).for_each(|record| record.time += late);
    let fresh = desk
        .with_other(node, |other| {
            let first = other.said.is_none();
            if words.last < other.records.last().map_or(0, |record| record.number) {
                other.records.clear();
            }
            other.records.extend(events.iter().cloned());
            history::settle_times(&mut other.records);
            let excess = other.records.len().saturating_sub(super::state::RECORDS_MAX);
            other.records.drain(..excess);
            other.trouble = None;
            other.said = Some((Arc::new(words), Instant::now()));
            !first
        })
        .unwrap_or(false);
    if events.is_empty() {
        return desk.changed_elsewhere();
    }
    // Events from before the first contact are not announced.
    if fresh {
        desk.tell(&events);
    }
    desk.changed_elsewhere();
    let _ = writes.try_send(events);
}

/// Runs a command through a peer's web companion.
///
/// # Errors
/// The reason for the failure, with the remedy.
pub(super) async fn order(desk: &WebState, node: &str, order: ControlRequest) -> ControlReply {
    let ticket =
        desk.with_other(node, |other| other.said.as_ref().map(|(words, _)| words.ticket.clone()));
    let sent = async {
        let ticket = ticket.flatten().ok_or_else(|| msg!(web_peer_never_answered))?;
        let (mut connection, _) = connect(desk, node).await?;
        let order = Some((ticket, order));
        let question =
            PeerRequest { node: desk.node().to_owned(), order, ..PeerRequest::default() };
        send(desk, &mut connection, &question).await
    };
    match sent.await {
        Ok(words) => words.done.unwrap_or_default(),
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
    fn what_a_node_noted_before_it_was_reinstalled_is_not_read_again() {
        let latest = |numbers: &[u64]| {
            let record = |number: &u64| Record { number: *number, ..Record::default() };
            let records = latest_history(numbers.iter().map(record).collect());
            Vec::from_iter(records.iter().map(|record| record.number))
        };
        assert_eq!(latest(&[700, 701, 1, 2, 3]), [1, 2, 3]);
        assert_eq!((latest(&[1, 2, 9]), latest(&[])), (vec![1, 2, 9], vec![]));
    }

    #[test]
    fn a_ticket_permits_one_order() {
        let tickets = OneTimeTokens::default();
        let ticket = tickets.give();
        assert!(tickets.take(&ticket) && !tickets.take(&ticket) && !tickets.take(""));
        let first = tickets.give();
        (0..TICKETS).for_each(|_| _ = tickets.give());
        assert!(!tickets.take(&first), "too old");
    }

    #[test]
    fn an_answer_belongs_to_its_question() {
        let keys = [(1, [5; 32])];
        let ask = |text: &[u8]| seal::seal(&keys, b"question", text);
        let (first, second) = (ask(b"same"), ask(b"same"));
        let answer = seal(&keys, &purpose(&first), b"words");
        assert!(open(&keys, &purpose(&first), &answer).is_some());
        assert!(open(&keys, &purpose(&second), &answer).is_none());
    }
}
