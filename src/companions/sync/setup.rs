//! `latido sync setup`: two nodes exchange their public keys.
//!
//! The exchange uses the sync port, and is encrypted with a key derived from the cluster key. A
//! node accepts a new key only for ten minutes after the command was run on it, so a stolen cluster
//! key is not enough to install one.
//!
//! ```text
//!  the requesting node         the other node's companion
//!    LATIDO-SYNC 1        ──►
//!                         ◄──  a nonce
//!    encrypted: Ask       ──►  contains the nonce, which prevents replays
//!                         ◄──  encrypted: Reply; nothing if it cannot decrypt the Ask
//! ```
use super::identity::{self, PublicKey};
use super::{programs, ssh};
use latido_api::dial::dial;
use latido_api::report::Report;
use latido_api::{Client, ClientError, SyncSettings};
use latido_config::{Durability, SYNC_PORT, format_duration};
use latido_platform::clock;
use latido_platform::seal::{from_hex, open, random, seal, to_hex};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The first line of this protocol. Its first byte distinguishes it from ssh, which sends `S`.
const GREETING: &str = "LATIDO-SYNC 1";
/// The first byte of `GREETING`.
pub(super) const FIRST: u8 = GREETING.as_bytes()[0];
/// The encryption contexts of the request and the reply.
const ASK: &[u8] = b"latido sync setup: ask v1";
const REPLY: &[u8] = b"latido sync setup: reply v1";
/// The maximum line length, in bytes.
const LINE_MAX: usize = 16 << 10;
/// Timeout for the whole exchange.
const TIMEOUT: Duration = Duration::from_secs(5);
/// How long a node accepts new keys after the command was run.
const OPEN_FOR: Duration = Duration::from_secs(600);
/// The file that stores the deadline for accepting new keys, as a boot id and seconds since boot.
const OPEN: &str = "open";
/// Pause between attempts to reach the peers.
const PAUSE: Duration = Duration::from_millis(500);

/// The requesting node and its key.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct SetupRequest {
    /// The responder's nonce.
    word: String,
    /// A nonce that the reply must echo.
    question: String,
    cluster: String,
    from: String,
    /// The expected name of the responder.
    to: String,
    key: String,
}

/// The reply to a [`SetupRequest`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct SetupReply {
    question: String,
    /// The responder's key; `None`: the requester's key was not accepted.
    key: Option<String>,
    /// The responder knows a different key for the requester.
    renewed: bool,
    /// The reason for a refusal that running `latido sync setup` on the responder cannot fix.
    refused: Option<String>,
    /// The programs that are missing on the replying node.
    missing: Vec<String>,
}

/// Answers a setup request. Returns the node whose new key was accepted, if any. The settings are
/// fetched only once a request has arrived.
pub(super) fn answer(
    stream: &TcpStream,
    settings: impl FnOnce() -> Arc<SyncSettings>,
) -> Option<String> {
    let end = Instant::now() + TIMEOUT;
    if read_line(stream, end).ok()? != GREETING {
        return None;
    }
    let word = to_hex(&random::<32>());
    send(stream, &word).ok()?;
    // Unauthenticated and replayed requests get no reply.
    let line = read_line(stream, end).ok()?;
    let settings = settings();
    let ask: SetupRequest = unseal(&settings, ASK, &line)?;
    if ask.word != word {
        return None;
    }
    let (reply, learned) = evaluate(&ask, &settings);
    send(stream, &sealed(&settings, REPLY, &reply)).ok()?;
    learned.then_some(ask.from)
}

/// The reply, and whether the requester's key is new.
fn evaluate(ask: &SetupRequest, settings: &SyncSettings) -> (SetupReply, bool) {
    let reply = SetupReply {
        question: ask.question.clone(),
        missing: programs::missing().into_iter().map(String::from).collect(),
        ..SetupReply::default()
    };
    let refuse = |why: String| (SetupReply { refused: Some(why), ..reply.clone() }, false);
    if ask.cluster != settings.cluster || ask.to != settings.node {
        return refuse(format!("it is node {} of cluster {}", settings.node, settings.cluster));
    }
    if !identity::others(settings).contains(&ask.from.as_str()) {
        let why = "its configuration has no [[sync]] that includes {}: use the same file";
        return refuse(why.replace("{}", &ask.from));
    }
    let Some(key) = PublicKey::parse(&ask.key) else {
        return refuse("unsupported key type".to_owned());
    };
    let known = identity::key_of(settings, &ask.from);
    let renewed = known.as_ref().is_some_and(|known| *known != key);
    if known.as_ref() != Some(&key) && !is_open(settings) {
        return (SetupReply { renewed, ..reply }, false);
    }
    let own = identity::own_key(settings);
    match own.and_then(|own| Ok((own, identity::learn(settings, &ask.from, &key)?))) {
        Ok((own, new)) => (SetupReply { key: Some(own.as_str().to_owned()), ..reply }, new),
        Err(why) => refuse(why.into()),
    }
}

/// Exchanges keys with all peers, waiting until the command has been run there too. `print_line`
/// prints a progress line.
///
/// # Errors
/// The reason for the failure, with the remedy.
pub fn set_up(
    client: &mut Client,
    wait: Duration,
    print_line: &mut dyn FnMut(&str),
) -> Result<Result<String, String>, ClientError> {
    let settings = client.sync_settings()?;
    if let Err(why) = begin(&settings) {
        return Ok(Err(why));
    }
    print_line(&format!(
        "{} has the key {}",
        settings.node,
        identity::fingerprint(&settings, &settings.node)
    ));
    let end = Instant::now() + wait;
    let mut waiting: BTreeMap<&str, String> =
        identity::others(&settings).into_iter().map(|node| (node, String::new())).collect();
    loop {
        let report = client.status()?;
        waiting.retain(|node, last_error| match introduce(&settings, &report, node) {
            Ok(()) => {
                print_line(&format!(
                    "{node} has the key {}",
                    identity::fingerprint(&settings, node)
                ));
                false
            }
            Err(why) => {
                if *last_error != why {
                    print_line(&format!("waiting for {node}: {why}"));
                }
                *last_error = why;
                true
            }
        });
        if waiting.is_empty() {
            let _ = std::fs::remove_file(settings.place.join(OPEN));
            let others = identity::others(&settings).join(", ");
            return Ok(Ok(format!("{} and {others} have exchanged keys", settings.node)));
        }
        if Instant::now() + PAUSE >= end {
            break;
        }
        std::thread::sleep(PAUSE);
    }
    let list: Vec<String> = waiting.iter().map(|(node, why)| format!("{node}: {why}")).collect();
    Ok(Err(format!(
        "{}. This node accepts its peers' keys for {} from the start of this command: just run \
         it there within that time",
        list.join("; "),
        format_duration(OPEN_FOR)
    )))
}

/// Checks the prerequisites and starts accepting new keys.
fn begin(settings: &SyncSettings) -> Result<(), String> {
    if settings.syncs.is_empty() {
        return Err(
            "the configuration has no [[sync]]: add one, then run `latido apply`".to_owned()
        );
    }
    if settings.keys.is_empty() {
        return Err(
            "there is no cluster key, so peers cannot be authenticated: run `latido keygen` to \
             create a key file for all nodes"
                .to_owned(),
        );
    }
    if identity::others(settings).is_empty() {
        return Err(format!("{} shares no synced group with another node", settings.node));
    }
    let missing = programs::missing();
    if !missing.is_empty() {
        return Err(latido_messages::Message::join(missing, "; ").into());
    }
    identity::own_key(settings)?;
    let boot = clock::boot().map_err(|error| format!("{}: {error}", clock::BOOT_ID))?;
    let until = clock::now().micros() / 1_000_000 + OPEN_FOR.as_secs();
    identity::write(&settings.place.join(OPEN), &format!("{boot} {until}\n"), Durability::Process)?;
    Ok(())
}

/// Whether this node currently accepts new keys. Uses the monotonic clock, because the wall clock
/// may jump after boot.
fn is_open(settings: &SyncSettings) -> bool {
    let text = std::fs::read_to_string(settings.place.join(OPEN)).unwrap_or_default();
    let Some((boot, until)) = text.trim().split_once(' ') else { return false };
    let now = clock::now().micros() / 1_000_000;
    let left = until.parse::<u64>().ok().and_then(|until| until.checked_sub(now));
    clock::boot().is_ok_and(|now| now == boot)
        && left.is_some_and(|left| (1..=OPEN_FOR.as_secs()).contains(&left))
}

/// Exchanges keys with one node.
fn introduce(settings: &SyncSettings, report: &Report, node: &str) -> Result<(), String> {
    let alive = report.nodes.iter().any(|known| known.name == node && known.is_heard());
    let (own, name, alone) = (settings.clone(), node.to_owned(), std::sync::Mutex::new(()));
    let handshake = move |stream, host: &str| {
        // One exchange at a time, because both nodes write the other's key.
        let _alone = latido_platform::thread::lock(&alone);
        Ok(exchange(&stream, &own, &name, host)?)
    };
    let dialled = dial(&ssh::hosts(settings, report, node), SYNC_PORT, handshake);
    dialled.map(drop).map_err(|error| ssh::explain(error, node, alive).into())
}

fn exchange(
    stream: &TcpStream,
    settings: &SyncSettings,
    node: &str,
    address: &str,
) -> Result<(), String> {
    let end = Instant::now() + TIMEOUT;
    let lost = |error: io::Error| match error.kind() {
        ErrorKind::WouldBlock | ErrorKind::TimedOut => {
            format!("{address} accepted the connection but timed out: try again")
        }
        _ => format!("{address} is not Latido, or is overloaded: {error}"),
    };
    let word = send(stream, GREETING).and_then(|()| read_line(stream, end)).map_err(lost)?;
    let question = to_hex(&random::<32>());
    let ask = SetupRequest {
        word,
        question: question.clone(),
        cluster: settings.cluster.clone(),
        from: settings.node.clone(),
        to: node.to_owned(),
        key: identity::own_key(settings)?.as_str().to_owned(),
    };
    let answer = send(stream, &sealed(settings, ASK, &ask)).and_then(|()| read_line(stream, end));
    let reply = answer.ok().and_then(|line| unseal::<SetupReply>(settings, REPLY, &line));
    let Some(reply) = reply.filter(|reply| reply.question == question) else {
        return Err(format!(
            "{address} cannot decrypt the request: the key files differ. Copy this node's key \
             file there, then run `latido reload`"
        ));
    };
    if let Some(why) = reply.refused {
        return Err(format!("{address} refused: {why}"));
    }
    let Some(key) = reply.key.as_deref().and_then(PublicKey::parse) else {
        let known = if reply.renewed { ", as this node has a new key" } else { "" };
        return Err(format!("run `latido sync setup` there, too{known}"));
    };
    identity::learn(settings, node, &key)?;
    match reply.missing.is_empty() {
        true => Ok(()),
        false => Err(format!("it reports: {}", reply.missing.join("; "))),
    }
}

fn sealed<T: Serialize>(settings: &SyncSettings, purpose: &[u8], words: &T) -> String {
    to_hex(&seal(&settings.keys, purpose, &serde_json::to_vec(words).unwrap_or_default()))
}

fn unseal<T: DeserializeOwned>(settings: &SyncSettings, purpose: &[u8], line: &str) -> Option<T> {
    serde_json::from_slice(&open(&settings.keys, purpose, &from_hex(line)?)?).ok()
}

fn send(mut stream: &TcpStream, line: &str) -> io::Result<()> {
    stream.set_write_timeout(Some(TIMEOUT))?;
    stream.write_all(format!("{line}\n").as_bytes())
}

/// Reads one line. Nothing can follow it, because the other side then waits for a reply.
fn read_line(mut stream: &TcpStream, end: Instant) -> io::Result<String> {
    let mut line = Vec::new();
    while line.last() != Some(&b'\n') {
        let left = end.saturating_duration_since(Instant::now());
        if left.is_zero() {
            return Err(ErrorKind::TimedOut.into());
        }
        stream.set_read_timeout(Some(left))?;
        let mut part = [0; 1024];
        match stream.read(&mut part) {
            Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
            Ok(length) => line.extend_from_slice(&part[..length]),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
        if line.len() > LINE_MAX {
            return Err(ErrorKind::InvalidData.into());
        }
    }
    line.pop();
    String::from_utf8(line).map_err(|_| ErrorKind::InvalidData.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::known_versions::{KnownVersions, place_of};
    use latido_config::FileSync;
    use latido_testing::TempDir;
    use std::net::TcpListener;
    use std::path::Path;

    /// The settings for one node of a pair, with a key that ends in `letter`.
    fn node(dir: &Path, name: &str, letter: char) -> SyncSettings {
        let place = dir.join(name);
        let key = format!("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI{}{letter}\n", "x".repeat(42));
        std::fs::create_dir_all(place.join("key")).expect("a directory");
        std::fs::write(place.join("key/id.pub"), key).expect("written");
        let nodes = vec!["pi".to_owned(), "laptop".to_owned()];
        SyncSettings {
            cluster: "home".to_owned(),
            node: name.to_owned(),
            members: vec![nodes.clone()],
            nodes,
            keys: vec![(1, [7; 32])],
            place,
            runtime: dir.to_owned(),
            ..SyncSettings::default()
        }
    }

    /// Runs a request against a node over a real connection. Returns the results of both sides.
    fn meet<T>(settings: &SyncSettings, ask: impl FnOnce(&TcpStream) -> T) -> (T, Option<String>) {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let address = listener.local_addr().expect("its number");
        std::thread::scope(|scope| {
            let answering = scope.spawn(move || {
                let (stream, _) = listener.accept().expect("a caller");
                answer(&stream, || Arc::new(settings.clone()))
            });
            let reply = ask(&TcpStream::connect(address).expect("it listens"));
            (reply, answering.join().expect("no panic"))
        })
    }

    fn open_for(settings: &SyncSettings, seconds: u64) {
        let until = clock::now().micros() / 1_000_000 + seconds;
        let text = format!("{} {until}\n", clock::boot().expect("a boot"));
        std::fs::write(settings.place.join(OPEN), text).expect("written");
    }

    #[test]
    fn a_new_key_is_accepted_only_while_that_is_allowed() {
        let dir = TempDir::new();
        let (pi, laptop) = (node(&dir, "pi", 'a'), node(&dir, "laptop", 'b'));
        let ask = |stream: &TcpStream| exchange(stream, &laptop, "pi", "127.0.0.1");
        let (reply, learned) = meet(&pi, ask);
        assert_eq!(reply, Err("run `latido sync setup` there, too".to_owned()));
        assert_eq!((learned, identity::key_of(&laptop, "pi")), (None, None));
        // Deadlines from another boot, in the past, and implausibly far ahead.
        std::fs::write(pi.place.join(OPEN), "other 99999999999\n").expect("written");
        assert!(!is_open(&pi));
        open_for(&pi, 0);
        assert!(!is_open(&pi));
        open_for(&pi, OPEN_FOR.as_secs() + 60);
        assert!(!is_open(&pi));

        open_for(&pi, 60);
        assert_eq!(meet(&pi, ask).1.as_deref(), Some("laptop"));
        assert_eq!(identity::key_of(&pi, "laptop"), identity::own_key(&laptop).ok());
        assert_eq!(identity::key_of(&laptop, "pi"), identity::own_key(&pi).ok());
        // A known key needs no command on the responder.
        std::fs::remove_file(pi.place.join(OPEN)).expect("removed");
        std::fs::remove_file(laptop.place.join("known/pi")).expect("removed");
        assert_eq!(meet(&pi, ask).1, None, "nothing new");
        assert!(identity::key_of(&laptop, "pi").is_some());
        // A reinstalled node has a different key.
        let anew = node(&dir, "laptop", 'c');
        let (reply, _) = meet(&pi, |stream| exchange(stream, &anew, "pi", "127.0.0.1"));
        assert!(reply.is_err_and(|why| why.contains("this node has a new key")));
    }

    #[test]
    fn a_node_that_was_installed_anew_has_had_no_files() {
        let dir = TempDir::new();
        let mut pi = node(&dir, "pi", 'a');
        pi.syncs = vec![FileSync { group: "www".to_owned(), ..FileSync::of("/srv/www".into()) }];
        let had = |node| KnownVersions::open(&place_of(&pi.place, &pi.syncs[0], node));
        let learn = |letter| {
            let key = identity::own_key(&node(&dir, "laptop", letter)).expect("a key");
            identity::learn(&pi, "laptop", &key).expect("learned")
        };
        assert!(learn('b'));
        ["laptop", "nas"].iter().for_each(|node| had(node).note(&[7]));
        assert!(!learn('b') && had("laptop").has(7), "the same one");
        assert!(learn('c') && !had("laptop").has(7) && had("nas").has(7));
    }

    #[test]
    fn who_has_not_the_clusters_key_gets_nothing_nor_what_was_recorded() {
        let dir = TempDir::new();
        let (pi, laptop) = (node(&dir, "pi", 'a'), node(&dir, "laptop", 'b'));
        open_for(&pi, 60);
        let stranger = SyncSettings { keys: vec![(1, [8; 32])], ..laptop.clone() };
        let (said, learned) = meet(&pi, |stream| exchange(stream, &stranger, "pi", "127.0.0.1"));
        assert!(said.is_err_and(|why| why.contains("the key files differ")));
        assert_eq!(learned, None);

        let end = Instant::now() + TIMEOUT;
        let sends = |line: Option<&str>, stream: &TcpStream| {
            send(stream, GREETING).expect("sent");
            let word = read_line(stream, end).expect("a word");
            let key = identity::own_key(&laptop).expect("a key").as_str().to_owned();
            let (cluster, from, to) = ("home".into(), "laptop".into(), "pi".into());
            let ask = SetupRequest { word, question: "?".into(), cluster, from, to, key };
            let line = line.map_or_else(|| sealed(&laptop, ASK, &ask), str::to_owned);
            send(stream, &line).expect("sent");
            (line, read_line(stream, end))
        };
        let ((recorded, reply), learned) = meet(&pi, |stream| sends(None, stream));
        assert!(reply.is_ok() && learned.is_some());
        std::fs::remove_file(pi.place.join("known/laptop")).expect("removed");
        let ((_, reply), learned) = meet(&pi, |stream| sends(Some(&recorded), stream));
        assert!(reply.is_err() && learned.is_none(), "{reply:?}");
        let endless = "a".repeat(LINE_MAX + 1);
        let ((_, reply), _) = meet(&pi, |stream| sends(Some(&endless), stream));
        assert!(reply.is_err());
        assert_eq!(identity::key_of(&pi, "laptop"), None);
    }

    #[test]
    fn a_failed_setup_is_reported_with_a_fix() {
        let dir = TempDir::new();
        let mut settings = node(&dir, "pi", 'a');
        assert!(begin(&settings).is_err_and(|why| why.contains("no [[sync]]")));
        settings.syncs =
            vec![FileSync { group: "web".to_owned(), ..FileSync::of("/srv/www".into()) }];
        settings.keys.clear();
        assert!(begin(&settings).is_err_and(|why| why.contains("`latido keygen`")));
        settings.keys.push((1, [7; 32]));
        settings.members = vec![vec!["laptop".to_owned()]];
        assert!(begin(&settings).is_err_and(|why| why.contains("shares no synced group")));
    }
}
