//! The paths to a peer, and the one way in which companions and commands connect over them.
//!
//! [`candidates`] orders the hosts, [`dial`] races them, and [`PathInUse`] says when a lasting
//! connection should be made again.
pub use crate::report::PeerPath;
use crate::report::Report;
use latido_core::io::LinkState;
use latido_platform::{host_names, thread};
use std::io::{self, ErrorKind};
use std::net::TcpStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::channel;
use std::time::Duration;

/// The head start of each attempt over the next one (RFC 8305, section 5).
const HEAD_START: Duration = Duration::from_millis(250);
/// The connection timeout for each address, which allows for one retransmission.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(2500);
/// Enough for `getaddrinfo` and a handshake.
const STACK: usize = 512 << 10;

impl PeerPath {
    /// Whether heartbeats pass in both directions.
    pub fn is_up(&self) -> bool {
        self.state == LinkState::Up
    }
}

impl Report {
    /// The paths to a node or witness. While none is known, the address of its last frame is one.
    pub fn paths_to(&self, name: &str) -> Vec<PeerPath> {
        let mut voters = self.nodes.iter().chain(&self.witnesses);
        let Some(node) = voters.find(|node| node.name == name) else { return Vec::new() };
        let state = if node.is_heard() { LinkState::Up } else { LinkState::Down }.into();
        match node.address.clone().filter(|_| node.paths.is_empty()) {
            Some(address) => vec![PeerPath { address, state, ..PeerPath::default() }],
            None => node.paths.clone(),
        }
    }
}

/// A host at which a peer may answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DialCandidate {
    /// An address or a host name.
    pub host: String,
    /// It is from a path. Any other host may belong to a different node.
    is_path: bool,
}

/// The hosts to try, without duplicates: the paths that are up, then the other paths, then the
/// `configured` hosts. Among paths, direct cables come first.
pub fn candidates<'a>(
    paths: &'a [PeerPath],
    configured: impl IntoIterator<Item = &'a str>,
) -> Vec<DialCandidate> {
    let mut paths = Vec::from_iter(paths);
    paths.sort_by_key(|path| (!path.is_up(), !path.direct));
    let paths = paths.into_iter().map(|path| (path.address.as_str(), true));
    let mut found: Vec<DialCandidate> = Vec::new();
    for (host, is_path) in paths.chain(configured.into_iter().map(|host| (host, false))) {
        if found.iter().all(|known| known.host != host) {
            found.push(DialCandidate { host: host.to_owned(), is_path });
        }
    }
    found
}

/// Why [`dial`] has no connection. Of several failures, this is the one that says most.
#[derive(Debug)]
pub enum DialError<E> {
    /// No host is known, apart from this machine.
    Nowhere,
    /// This host has refused the connection, has not answered, or has no address.
    Connect(String, io::Error),
    /// The error of the handshake.
    Handshake(E),
}

impl<E> DialError<E> {
    /// Whether a machine has answered that nothing listens on the port.
    pub fn is_refusal(&self) -> bool {
        matches!(self, DialError::Connect(_, error) if error.kind() == ErrorKind::ConnectionRefused)
    }

    /// The lowest rank is reported. Silence says least: a firewall may close only one path.
    fn rank(&self, candidate: &DialCandidate) -> (bool, bool, bool, bool) {
        let is_silent = !matches!(self, DialError::Handshake(_));
        (matches!(self, DialError::Nowhere), !self.is_refusal(), !candidate.is_path, is_silent)
    }
}

/// Connects to a TCP port of a peer, and returns the host and the result of the first `handshake`
/// that succeeds. The handshake must have a time limit, and should authenticate the peer.
///
/// The next attempt starts after 250 ms, or as soon as one fails. Each has its own thread, which
/// may outlive this call, so several handshakes may run at once.
///
/// # Errors
/// Every attempt has failed.
pub fn dial<T: Send + 'static, E: Send + 'static>(
    candidates: &[DialCandidate],
    port: u16,
    handshake: impl Fn(TcpStream, &str) -> Result<T, E> + Send + Sync + 'static,
) -> Result<(String, T), DialError<E>> {
    let race = Arc::new(DialRace { port, handshake, is_won: AtomicBool::new(false) });
    let (sender, outcomes) = channel();
    // The last candidate drops the sender, so that the channel closes when all attempts have ended.
    let mut waiting = std::iter::repeat_n(sender, candidates.len()).zip(candidates).enumerate();
    let mut failures = Vec::new();
    loop {
        let outcome = if let Some((index, (sender, candidate))) = waiting.next() {
            let (race, host) = (race.clone(), candidate.host.clone());
            let attempt = move || _ = sender.send((index, race.attempt(&host)));
            match thread::start("dial", STACK, attempt) {
                Ok(_) => outcomes.recv_timeout(HEAD_START).ok(),
                Err(error) => Some((index, Err(DialError::Connect(candidate.host.clone(), error)))),
            }
        } else {
            let Ok(outcome) = outcomes.recv() else { break };
            Some(outcome)
        };
        match outcome {
            Some((index, Ok(connection))) => {
                race.is_won.store(true, Ordering::Relaxed);
                return Ok((candidates[index].host.clone(), connection));
            }
            Some((index, Err(error))) => failures.push((index, error)),
            None => {}
        }
    }
    let best = failures.into_iter().min_by_key(|(at, error)| (error.rank(&candidates[*at]), *at));
    Err(best.map_or(DialError::Nowhere, |(_, error)| error))
}

/// What the attempts of one [`dial`] share.
struct DialRace<H> {
    port: u16,
    handshake: H,
    is_won: AtomicBool,
}

impl<T, E, H: Fn(TcpStream, &str) -> Result<T, E>> DialRace<H> {
    /// Tries the addresses of one host in turn.
    fn attempt(&self, host: &str) -> Result<T, DialError<E>> {
        let failed = |error| DialError::Connect(host.to_owned(), error);
        let bare = host.trim_start_matches('[').trim_end_matches(']');
        let mut last = DialError::Nowhere;
        for address in host_names::resolve(bare, self.port).map_err(failed)? {
            let connected = TcpStream::connect_timeout(&address, CONNECT_TIMEOUT);
            last = match connected {
                _ if self.is_won.load(Ordering::Relaxed) => break,
                // The kernel connects to one of its own addresses from that same address.
                Ok(stream) if stream.local_addr().is_ok_and(|own| own.ip() == address.ip()) => last,
                Ok(stream) => match (self.handshake)(stream, host) {
                    Ok(connection) => return Ok(connection),
                    Err(error) => DialError::Handshake(error),
                },
                Err(error) => failed(error),
            };
        }
        Err(last)
    }
}

/// The path under a lasting connection. Its heartbeats show a failure long before TCP does.
#[derive(Clone, Debug)]
pub struct PathInUse(String);

impl PathInUse {
    /// The path of the host that [`dial`] has returned. `None` unless it is up: a firewall may stop
    /// the heartbeats on a path that carries connections.
    pub fn of(paths: &[PeerPath], host: &str) -> Option<PathInUse> {
        Some(PathInUse(host.to_owned())).filter(|it| it.is_up(paths))
    }

    /// Whether it has gone down or has a new address, while another path is up.
    pub fn has_failed(&self, paths: &[PeerPath]) -> bool {
        !self.is_up(paths) && paths.iter().any(PeerPath::is_up)
    }

    fn is_up(&self, paths: &[PeerPath]) -> bool {
        paths.iter().any(|path| path.address == self.0 && path.is_up())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::NodeReport;
    use LinkState::{Down, Up};
    use std::net::TcpListener;
    use std::sync::Mutex;

    fn path(address: &str, state: LinkState, direct: bool) -> PeerPath {
        PeerPath { address: address.into(), state: state.into(), direct, ..PeerPath::default() }
    }

    fn hosts(candidates: Vec<DialCandidate>) -> Vec<String> {
        candidates.into_iter().map(|it| it.host).collect()
    }

    /// Listens at these addresses on one port. Connections to them come from 127.0.0.1.
    fn listen(addresses: &[&str]) -> (Vec<TcpListener>, u16) {
        loop {
            let first = TcpListener::bind((addresses[0], 0)).expect("a port");
            let port = first.local_addr().expect("an address").port();
            let others = addresses[1..].iter().map(|it| TcpListener::bind((*it, port)));
            if let Ok(all) = others.chain([Ok(first)]).collect() {
                return (all, port);
            }
        }
    }

    #[test]
    fn working_paths_come_first_and_among_them_the_cables() {
        let paths = [
            path("old lan", Down, false),
            path("lan", Up, false),
            path("cut cable", Down, true),
            path("cable", Up, true),
        ];
        let found = hosts(candidates(&paths, ["name", "lan", "name"]));
        assert_eq!(found, ["cable", "lan", "cut cable", "old lan", "name"]);
    }

    #[test]
    fn the_one_address_of_an_earlier_daemon_is_a_path() {
        let node =
            NodeReport { name: "pi".into(), address: Some("a".into()), ..Default::default() };
        let report = Report { nodes: vec![node], ..Report::default() };
        assert_eq!(report.paths_to("pi"), [path("a", Down, false)]);
        assert_eq!(report.paths_to("nas"), []);
    }

    #[test]
    fn a_hung_handshake_a_stranger_and_this_machine_do_not_win() {
        let all = ["127.0.0.1", "127.0.0.2", "127.0.0.3", "127.0.0.4"];
        let (_listeners, port) = listen(&all);
        let (_release, hung) = channel::<()>();
        let hung = Mutex::new(hung);
        let handshake = move |_, host: &str| match host {
            "127.0.0.2" => thread::lock(&hung).recv().map_err(drop),
            "127.0.0.3" => Err(()),
            _ => Ok(()),
        };
        let (host, ()) = dial(&candidates(&[], all), port, handshake).expect("a connection");
        assert_eq!(host, "127.0.0.4");
    }

    #[test]
    fn the_failure_that_says_most_is_reported() {
        let (_listeners, port) = listen(&["127.0.0.1", "127.0.0.2", "127.0.0.3"]);
        let error = |paths: &[PeerPath], configured: &[&str]| {
            let refuse = |_, host: &str| Err::<(), _>(host.to_owned());
            dial(&candidates(paths, configured.iter().copied()), port, refuse).expect_err("none")
        };
        assert!(matches!(error(&[], &[]), DialError::Nowhere));
        assert!(matches!(error(&[], &["127.0.0.1"]), DialError::Nowhere));
        assert!(error(&[], &["127.0.0.1", "127.0.0.2", "127.0.0.9"]).is_refusal());
        let found = error(&[path("127.0.0.3", Down, false)], &["127.0.0.2"]);
        assert!(matches!(found, DialError::Handshake(host) if host == "127.0.0.3"));
    }

    #[test]
    fn a_connection_is_given_up_only_for_a_better_path() {
        let paths = |lan, cable| [path("lan", lan, false), path("cable", cable, true)];
        assert!(PathInUse::of(&paths(Down, Up), "lan").is_none());
        let used = PathInUse::of(&paths(Up, Down), "lan").expect("it is up");
        let failed =
            [(Up, Up), (Down, Down), (Down, Up)].map(|it| used.has_failed(&paths(it.0, it.1)));
        assert_eq!(failed, [false, false, true]);
        assert!(used.has_failed(&[path("new lease", Up, false)]));
    }
}
