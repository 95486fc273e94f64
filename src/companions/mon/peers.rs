//! Replication of every ledger change between the watchers of a cluster.
//!
//! Each watcher connects to every other one, and sends an update on each change and at least once a
//! second. Updates are encrypted with a key derived from the cluster's, and bound to their
//! connection and sequence number to prevent replay. Each is acknowledged with one byte.
use super::listen;
use super::now::MonTime;
use super::scheduler::{Scheduler, ServiceAction};
use super::watcher::Watcher;
use latido_api::dial::{DialError, PathInUse, PeerPath, candidates, dial};
use latido_config::monitor::WATCH_PORT;
use latido_messages::msg;
use latido_platform::seal::{open, random, seal};
use latido_platform::signal::uninterrupted;
use serde::{Deserialize, Serialize};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::time::Duration;

/// Timeout for reading and writing.
const TIMEOUT: Duration = Duration::from_secs(3);
/// Interval between updates when nothing changes.
const KEEP_ALIVE: Duration = Duration::from_secs(1);
/// Changes within this time are sent in one update.
const BATCH_DELAY: Duration = Duration::from_millis(10);
/// Target size of the ledger entries in one update.
const BATCH_BYTES: usize = 256 << 10;
/// Maximum size of an update, in bytes.
const UPDATE_MAX: usize = 16 << 20;

/// The first line of an update. Ledger entries follow.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct MessageHeader {
    /// This update brings the receiver fully up to date.
    whole: bool,
    /// The sender's services, and those that it decides for. Only sent after a change.
    claims: Option<(Vec<String>, Vec<String>)>,
    #[serde(rename = "deeds")]
    actions: Vec<ServiceAction>,
}

/// The associated data that binds an update to its connection and sequence number.
struct SealContext {
    /// Random bytes chosen by the receiver.
    challenge: [u8; 16],
    count: u64,
}

impl SealContext {
    fn next(&mut self) -> Vec<u8> {
        self.count += 1;
        [&self.challenge[..], &self.count.to_be_bytes()].concat()
    }
}

/// Receives updates from the other watchers until shutdown.
pub(super) fn receive_updates(watcher: &Arc<Watcher>) {
    let listener = listen::bind_with_retry(
        watcher,
        &msg!(watch_port, protocol = "TCP", port = WATCH_PORT),
        &|| {
            let both = || {
                let socket =
                    socket2::Socket::new(socket2::Domain::IPV6, socket2::Type::STREAM, None)?;
                socket.set_only_v6(false).and_then(|()| socket.set_reuse_address(true))?;
                socket.bind(&SocketAddr::from((Ipv6Addr::UNSPECIFIED, WATCH_PORT)).into())?;
                socket.listen(64).map(|()| TcpListener::from(socket))
            };
            both().or_else(|_: io::Error| TcpListener::bind((Ipv4Addr::UNSPECIFIED, WATCH_PORT)))
        },
    );
    let accept = || listener.accept().map(|(stream, from)| (stream, Some(from.ip())));
    listen::serve(watcher, &accept, |watcher, stream| _ = read_updates(watcher, stream));
}

fn read_updates(watcher: &Watcher, mut stream: TcpStream) -> Option<()> {
    prepare(&stream).ok()?;
    let mut context = SealContext { challenge: random(), count: 0 };
    stream.write_all(&context.challenge).ok()?;
    // Read only once, so that a slow unauthenticated client cannot hold the thread.
    let mut greeting = [0; 1024];
    let length = uninterrupted(|| stream.read(&mut greeting)).ok()?;
    let names = open(&watcher.keys(), &context.next(), &greeting[..length])?;
    let (sender, receiver) = std::str::from_utf8(&names).ok()?.split_once(' ')?;
    (receiver == watcher.node && sender != receiver).then_some(())?;
    loop {
        stream.write_all(b"+").ok()?;
        let mut length = [0; 4];
        stream.read_exact(&mut length).ok()?;
        let length = usize::try_from(u32::from_be_bytes(length)).ok()?;
        let mut sealed = vec![0; Some(length).filter(|length| *length <= UPDATE_MAX)?];
        stream.read_exact(&mut sealed).ok()?;
        let update = open(&watcher.keys(), &context.next(), &sealed)?;
        watcher.with(|scheduler, now| apply_update(scheduler, sender, &update, now))?;
    }
}

/// Applies a decrypted update. Returns `None` if it is malformed or the sender is unknown.
pub(super) fn apply_update(
    scheduler: &mut Scheduler,
    sender: &str,
    update: &[u8],
    now: &MonTime,
) -> Option<()> {
    let mut lines = update.split(|byte| *byte == b'\n');
    let MessageHeader { whole, claims, actions } = serde_json::from_slice(lines.next()?).ok()?;
    let node = scheduler.cluster.node(sender)?;
    let changed = claims.is_some() || (whole && !node.is_heard(now.monotonic));
    node.heard = if whole { Some(now.monotonic) } else { node.heard.and(Some(now.monotonic)) };
    if let Some((services, decides)) = claims {
        (node.services, node.decides) =
            (services.into_iter().collect(), decides.into_iter().collect());
    }
    lines.for_each(|line| scheduler.ledger.merge(line));
    if changed {
        scheduler.assign_services(now);
    }
    scheduler.urgent |= changed || scheduler.ledger.flags_changed;
    actions.into_iter().for_each(|action| scheduler.submit(action, now));
    Some(())
}

/// What has been sent to a peer on the current connection.
#[derive(Debug, Default)]
pub(super) struct SentToPeer {
    /// The number of the last ledger change sent.
    changes: u64,
    /// The last [`Scheduler::claims`] sent, or 0 during the initial transfer.
    claims: u64,
}

impl SentToPeer {
    fn is_behind(&self, scheduler: &Scheduler, node: &str, now: &MonTime) -> bool {
        (self.changes, self.claims) != (scheduler.ledger.changes, scheduler.claims)
            || scheduler.has_actions_for(node, now)
    }

    /// The next update, and the actions in it.
    pub(super) fn update(
        &mut self,
        scheduler: &mut Scheduler,
        node: &str,
        now: &MonTime,
    ) -> (Vec<u8>, Vec<ServiceAction>) {
        // The initial transfer includes the peer's own entries, which it may have lost.
        let known_to = Some(node).filter(|_| self.claims != 0);
        let (lines, last) = scheduler.ledger.lines(self.changes, known_to, BATCH_BYTES);
        self.changes = last;
        let whole = last == scheduler.ledger.changes;
        let mut head =
            MessageHeader { whole, claims: None, actions: scheduler.take_actions_for(node, now) };
        // Release a claim only after sending all changes made under it.
        if whole && std::mem::replace(&mut self.claims, scheduler.claims) != scheduler.claims {
            let names = |all: bool| {
                let slots = scheduler.slots.iter().filter(|slot| all || slot.decides);
                slots.map(|slot| slot.name.clone()).collect()
            };
            head.claims = Some((names(true), names(false)));
        }
        let first = serde_json::to_vec(&head).unwrap_or_default();
        ([&first[..], b"\n", &lines].concat(), head.actions)
    }
}

/// Sends updates to one peer until shutdown, reconnecting as needed.
pub(super) fn send_updates(watcher: &Watcher, node: &str) {
    loop {
        let error = match connect(watcher, node) {
            Ok((connection, path)) => write_updates(watcher, node, connection, path),
            Err(error) => error,
        };
        watcher.with(|scheduler, now| {
            let node = scheduler.cluster.node(node)?;
            let refused = error.kind() == ErrorKind::ConnectionRefused && node.alive.is_some();
            node.refusing = refused.then(|| node.refusing.unwrap_or(now.monotonic));
            let since = node.connect_error.as_ref().map_or(now.monotonic, |(_, since)| *since);
            node.connect_error = Some(((&error).into(), since));
            Some(())
        });
        std::thread::sleep(KEEP_ALIVE / 2);
    }
}

type WatcherConn = (TcpStream, SealContext);

fn paths_to(watcher: &Watcher, node: &str) -> Vec<PeerPath> {
    watcher
        .with(|scheduler, _| Some(scheduler.cluster.node(node)?.paths.clone()))
        .unwrap_or_default()
}

/// Tries the paths to the node, and the configured addresses.
fn connect(watcher: &Watcher, node: &str) -> io::Result<(WatcherConn, Option<PathInUse>)> {
    let named = watcher.with(|it, _| it.plan.settings.text("nodes").unwrap_or_default().to_owned());
    let (paths, keys) = (paths_to(watcher, node), watcher.keys());
    let names = format!("{} {node}", watcher.node);
    let greet = move |stream, _: &str| handshake(stream, &keys, &names);
    match dial(&candidates(&paths, named.split_whitespace()), WATCH_PORT, greet) {
        Ok((host, connection)) => Ok((connection, PathInUse::of(&paths, &host))),
        Err(DialError::Nowhere) => Err(io::Error::other(msg!(watch_peer_no_address))),
        Err(DialError::Connect(_, error) | DialError::Handshake(error)) => Err(error),
    }
}

/// `names`: those of the sender and the receiver.
fn handshake(
    mut stream: TcpStream,
    keys: &[(u8, [u8; 32])],
    names: &str,
) -> io::Result<WatcherConn> {
    prepare(&stream)?;
    let mut context = SealContext { challenge: [0; 16], count: 0 };
    stream.read_exact(&mut context.challenge)?;
    stream.write_all(&seal(keys, &context.next(), names.as_bytes()))?;
    let refusal = |_| io::Error::other(msg!(watch_peer_refuses));
    stream.read_exact(&mut [0]).map_err(refusal)?;
    Ok((stream, context))
}

/// Sends updates until the connection or its path fails.
fn write_updates(
    watcher: &Watcher,
    node: &str,
    (mut stream, mut context): WatcherConn,
    path: Option<PathInUse>,
) -> io::Error {
    watcher.with(|scheduler, _| {
        scheduler.cluster.node(node).map(|it| (it.refusing, it.connect_error) = (None, None))
    });
    let mut progress = SentToPeer::default();
    loop {
        watcher.wait(KEEP_ALIVE, |scheduler, now| progress.is_behind(scheduler, node, now));
        if path.as_ref().is_some_and(|path| path.has_failed(&paths_to(watcher, node))) {
            return io::Error::from(ErrorKind::NetworkDown);
        }
        let (update, actions) =
            watcher.with(|scheduler, now| progress.update(scheduler, node, now));
        let sealed = seal(&watcher.keys(), &context.next(), &update);
        let length = u32::try_from(sealed.len()).unwrap_or(u32::MAX).to_be_bytes();
        let sent = stream.write_all(&[&length[..], &sealed].concat());
        if let Err(error) = sent.and_then(|()| stream.read_exact(&mut [0])) {
            watcher.with(|scheduler, _| scheduler.put_back(actions));
            return error;
        }
        std::thread::sleep(BATCH_DELAY);
    }
}

fn prepare(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    stream.set_write_timeout(Some(TIMEOUT))
}
