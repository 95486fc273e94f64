//! Replication of every ledger change between the watchers of a cluster.
//!
//! Each one connects to every other one and sends it letters: as soon as there is news, and else
//! each second. A letter is sealed by a key that follows from the cluster's, for one connection and
//! one place in it: none can be read, changed or sent again. It is answered by one byte.
use super::listen;
use super::now::MonTime;
use super::scheduler::{Scheduler, ServiceAction};
use super::watcher::Watcher;
use latido_config::monitor::WATCH_PORT;
use latido_messages::msg;
use latido_platform::host_names;
use latido_platform::seal::{open, random, seal};
use latido_platform::signal::uninterrupted;
use serde::{Deserialize, Serialize};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::time::Duration;

/// For a connection, and for each answer.
const PATIENCE: Duration = Duration::from_secs(3);
/// Between two letters without news, and between two tries to connect.
const BEAT: Duration = Duration::from_secs(1);
/// What changes within so long goes into one letter.
const GATHER: Duration = Duration::from_millis(10);
/// Bytes of the ledger in one letter.
const BATCH: usize = 256 << 10;
/// Longest letter, in bytes.
const LETTER_MAX: usize = 16 << 20;

/// The first line of a letter. Lines of the ledger follow.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct MessageHeader {
    /// With this letter the receiver knows all that the sender does.
    whole: bool,
    /// The sender's services, and those about which it decides, if that has changed.
    claims: Option<(Vec<String>, Vec<String>)>,
    deeds: Vec<ServiceAction>,
}

/// What the letters of one connection are sealed for.
struct SealContext {
    /// The receiver has made it up.
    challenge: [u8; 16],
    count: u64,
}

impl SealContext {
    fn next(&mut self) -> Vec<u8> {
        self.count += 1;
        [&self.challenge[..], &self.count.to_be_bytes()].concat()
    }
}

/// Hears the other watchers until the end.
pub(super) fn hear(watcher: &Arc<Watcher>) {
    let listener =
        listen::insist(watcher, &msg!(watch_port, protocol = "TCP", port = WATCH_PORT), &|| {
            let both = || {
                let socket =
                    socket2::Socket::new(socket2::Domain::IPV6, socket2::Type::STREAM, None)?;
                socket.set_only_v6(false).and_then(|()| socket.set_reuse_address(true))?;
                socket.bind(&SocketAddr::from((Ipv6Addr::UNSPECIFIED, WATCH_PORT)).into())?;
                socket.listen(64).map(|()| TcpListener::from(socket))
            };
            both().or_else(|_: io::Error| TcpListener::bind((Ipv4Addr::UNSPECIFIED, WATCH_PORT)))
        });
    let accept = || listener.accept().map(|(stream, from)| (stream, Some(from.ip())));
    listen::serve(watcher, &accept, |watcher, stream| _ = read_letters(watcher, stream));
}

fn read_letters(watcher: &Watcher, mut stream: TcpStream) -> Option<()> {
    prepare(&stream).ok()?;
    let mut purpose = SealContext { challenge: random(), count: 0 };
    stream.write_all(&purpose.challenge).ok()?;
    // In one piece: a stranger who says it byte by byte keeps no thread.
    let mut greeting = [0; 1024];
    let length = uninterrupted(|| stream.read(&mut greeting)).ok()?;
    let names = open(&watcher.keys(), &purpose.next(), &greeting[..length])?;
    let (sender, receiver) = std::str::from_utf8(&names).ok()?.split_once(' ')?;
    (receiver == watcher.node && sender != receiver).then_some(())?;
    loop {
        stream.write_all(b"+").ok()?;
        let mut length = [0; 4];
        stream.read_exact(&mut length).ok()?;
        let length = usize::try_from(u32::from_be_bytes(length)).ok()?;
        let mut sealed = vec![0; Some(length).filter(|length| *length <= LETTER_MAX)?];
        stream.read_exact(&mut sealed).ok()?;
        let letter = open(&watcher.keys(), &purpose.next(), &sealed)?;
        watcher.with(|board, now| take(board, sender, &letter, now))?;
    }
}

/// Notes what a letter says; `None`: it is none.
pub(super) fn take(
    board: &mut Scheduler,
    sender: &str,
    letter: &[u8],
    now: &MonTime,
) -> Option<()> {
    let mut lines = letter.split(|byte| *byte == b'\n');
    let MessageHeader { whole, claims, deeds } = serde_json::from_slice(lines.next()?).ok()?;
    let node = board.cluster.node(sender)?;
    let news = claims.is_some() || (whole && !node.is_heard(now.steady));
    node.heard = if whole { Some(now.steady) } else { node.heard.and(Some(now.steady)) };
    if let Some((has, decides)) = claims {
        (node.has, node.decides) = (has.into_iter().collect(), decides.into_iter().collect());
    }
    lines.for_each(|line| board.ledger.merge(line));
    if news {
        board.place(now);
    }
    board.urgent |= news || board.ledger.switched;
    deeds.into_iter().for_each(|deed| board.order(deed, now));
    Some(())
}

/// What one other watcher has been told over one connection.
#[derive(Debug, Default)]
pub(super) struct SentToPeer {
    /// Up to this change of the ledger.
    changes: u64,
    /// This count of the claims; 0: it has not been told everything yet.
    claims: u64,
}

impl SentToPeer {
    fn lacks(&self, board: &Scheduler, node: &str, now: &MonTime) -> bool {
        (self.changes, self.claims) != (board.ledger.changes, board.claims)
            || board.has_deeds_for(node, now)
    }

    /// The next letter, and the deeds in it.
    pub(super) fn letter(
        &mut self,
        board: &mut Scheduler,
        node: &str,
        now: &MonTime,
    ) -> (Vec<u8>, Vec<ServiceAction>) {
        // At first it gets its own entries, too: it may have lost them.
        let known_to = Some(node).filter(|_| self.claims != 0);
        let (lines, last) = board.ledger.lines(self.changes, known_to, BATCH);
        self.changes = last;
        let whole = last == board.ledger.changes;
        let mut head = MessageHeader { whole, claims: None, deeds: board.deeds_for(node, now) };
        // A claim ends only behind all that was noted while it held.
        if whole && std::mem::replace(&mut self.claims, board.claims) != board.claims {
            let names = |all: bool| {
                let units = board.units.iter().filter(|unit| all || unit.decides);
                units.map(|unit| unit.name.clone()).collect()
            };
            head.claims = Some((names(true), names(false)));
        }
        let first = serde_json::to_vec(&head).unwrap_or_default();
        ([&first[..], b"\n", &lines].concat(), head.deeds)
    }
}

/// Tells one other watcher everything, until the end.
pub(super) fn tell(watcher: &Watcher, node: &str) {
    loop {
        let error = match connect(watcher, node) {
            Ok((stream, purpose)) => write_letters(watcher, node, stream, purpose),
            Err(error) => error,
        };
        watcher.with(|board, now| {
            let node = board.cluster.node(node)?;
            let refused = error.kind() == ErrorKind::ConnectionRefused && node.alive.is_some();
            node.refusing = refused.then(|| node.refusing.unwrap_or(now.steady));
            let since = node.trouble.as_ref().map_or(now.steady, |(_, since)| *since);
            node.trouble = Some(((&error).into(), since));
            Some(())
        });
        std::thread::sleep(BEAT / 2);
    }
}

/// By the address from which its heartbeats come, or by one that the configuration names.
fn connect(watcher: &Watcher, node: &str) -> io::Result<(TcpStream, SealContext)> {
    let hosts: Vec<String> = watcher.with(|board, _| {
        let named = board.plan.settings.text("nodes").unwrap_or_default().to_owned();
        let heard = board.cluster.node(node).and_then(|node| node.address.clone());
        latido_api::companion::peer_hosts(heard.as_deref(), named.split_whitespace())
    });
    let mut error = io::Error::other(msg!(watch_peer_no_address));
    let found = hosts.iter().filter_map(|host| host_names::resolve(host, WATCH_PORT).ok());
    for (tried, address) in found.flatten().enumerate() {
        match greet(watcher, node, &address) {
            Ok(connection) => return Ok(connection),
            // The named ones may be those of other nodes.
            Err(why) if tried == 0 || why.kind() == ErrorKind::ConnectionRefused => error = why,
            Err(_) => {}
        }
    }
    Err(error)
}

fn greet(
    watcher: &Watcher,
    node: &str,
    address: &SocketAddr,
) -> io::Result<(TcpStream, SealContext)> {
    let mut stream = TcpStream::connect_timeout(address, PATIENCE)?;
    prepare(&stream)?;
    let mut purpose = SealContext { challenge: [0; 16], count: 0 };
    stream.read_exact(&mut purpose.challenge)?;
    let names = format!("{} {node}", watcher.node);
    stream.write_all(&seal(&watcher.keys(), &purpose.next(), names.as_bytes()))?;
    let refusal = |_| io::Error::other(msg!(watch_peer_refuses));
    stream.read_exact(&mut [0]).map_err(refusal)?;
    Ok((stream, purpose))
}

/// Returns why it has ended.
fn write_letters(
    watcher: &Watcher,
    node: &str,
    mut stream: TcpStream,
    mut purpose: SealContext,
) -> io::Error {
    watcher.with(|board, _| {
        board.cluster.node(node).map(|it| (it.refusing, it.trouble) = (None, None))
    });
    let mut told = SentToPeer::default();
    loop {
        watcher.wait(BEAT, |board, now| told.lacks(board, node, now));
        let (letter, deeds) = watcher.with(|board, now| told.letter(board, node, now));
        let sealed = seal(&watcher.keys(), &purpose.next(), &letter);
        let length = u32::try_from(sealed.len()).unwrap_or(u32::MAX).to_be_bytes();
        let sent = stream.write_all(&[&length[..], &sealed].concat());
        if let Err(error) = sent.and_then(|()| stream.read_exact(&mut [0])) {
            watcher.with(|board, _| board.put_back(deeds));
            return error;
        }
        std::thread::sleep(GATHER);
    }
}

fn prepare(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    stream.set_read_timeout(Some(PATIENCE))?;
    stream.set_write_timeout(Some(PATIENCE))
}
