//! The companion's own socket in the runtime directory. The engine's workers use it to report that
//! a group is starting or has stopped, the peers' receivers connect to it through ssh, and users
//! send requests to it.
use super::groups::SyncGroups;
use super::protocol::{Hello, LINE_MAX, Welcome, WirePath};
use super::requests::QueryReply;
use latido_platform::signal::uninterrupted;
use latido_platform::thread;
use std::io::{self, BufRead, BufReader, BufWriter, Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// Maximum number of concurrent connections.
const CLIENTS: usize = 64;
const STACK: usize = 256 << 10;
/// A client that sends nothing for this long after connecting is dropped.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Opens the socket, and serves it on its own threads.
///
/// # Errors
/// The socket cannot be created.
pub(super) fn open(path: &Path, groups: Arc<SyncGroups>) -> io::Result<()> {
    // Remove any old socket. It is stale, because the engine runs one companion at a time.
    let _ = std::fs::remove_file(path);
    let listener = UnixListener::bind(path)?;
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o600))?;
    let clients = Arc::new(AtomicUsize::new(0));
    thread::start("door", STACK, move || {
        for stream in listener.incoming() {
            let Ok(stream) = stream else {
                // Probably out of descriptors: avoid spinning.
                std::thread::sleep(Duration::from_millis(100));
                continue;
            };
            if clients.fetch_add(1, Ordering::AcqRel) >= CLIENTS {
                clients.fetch_sub(1, Ordering::AcqRel);
                continue;
            }
            let (groups, guests) = (groups.clone(), clients.clone());
            let served = thread::start("guest", STACK, move || {
                // A client that has disconnected needs no reply.
                let _ = serve(stream, &groups);
                guests.fetch_sub(1, Ordering::AcqRel);
            });
            if served.is_err() {
                clients.fetch_sub(1, Ordering::AcqRel);
            }
        }
    })?;
    Ok(())
}

/// Reads exactly one line, because the following bytes may be for another reader.
fn line(stream: &mut UnixStream, longest: u64) -> io::Result<String> {
    let (mut line, mut byte) = (Vec::new(), [0]);
    while uninterrupted(|| stream.read(&mut byte))? == 1 && byte[0] != b'\n' {
        line.push(byte[0]);
        if line.len() as u64 > longest {
            return Err(io::ErrorKind::InvalidData.into());
        }
    }
    String::from_utf8(line).map_err(|_| io::ErrorKind::InvalidData.into())
}

fn serve(mut stream: UnixStream, groups: &Arc<SyncGroups>) -> io::Result<()> {
    stream.set_read_timeout(Some(TIMEOUT))?;
    let asked = line(&mut stream, LINE_MAX)?;
    let (word, rest) = asked.split_once(' ').unwrap_or((&asked, ""));
    let answer = match word {
        "begins" => {
            let (_, group) = limit(rest);
            groups.begins(group)
        }
        "ended" => {
            let (limit, group) = limit(rest);
            // The caller cancels by disconnecting.
            let gone = || {
                let mut byte = [0];
                let waiting = rustix::net::RecvFlags::PEEK | rustix::net::RecvFlags::DONTWAIT;
                matches!(rustix::net::recv(&stream, &mut byte, waiting), Ok((0, _)))
            };
            groups.ended(group, limit, &gone).err().unwrap_or_default()
        }
        "copy" => {
            let (node, group) = rest.split_once(' ').unwrap_or_default();
            groups.copy_first(group, node).err().unwrap_or_default()
        }
        "ask" => return answer(stream, rest, groups),
        "session" => return session(stream, rest, groups),
        "may" => {
            let (node, path) = rest.split_once(' ').unwrap_or_default();
            let path: WirePath = serde_json::from_slice(format!("\"{path}\"").as_bytes())?;
            groups.may_read(node, &path.0).err().unwrap_or_else(|| "yes".to_owned())
        }
        "now" => groups.compare_now(rest),
        _ => format!("unknown command {word}"),
    };
    writeln!(stream, "{}", answer.replace('\n', " "))
}

/// Answers a local or remote query from `latido sync`.
fn answer(stream: UnixStream, node: &str, groups: &SyncGroups) -> io::Result<()> {
    let mut line = Vec::new();
    BufReader::new(&stream).take(LINE_MAX).read_until(b'\n', &mut line)?;
    let mut output = BufWriter::new(&stream);
    // Finish the work even if the client has disconnected.
    let mut send_reply = |answer: QueryReply| {
        let _ = serde_json::to_writer(&mut output, &answer).map(|()| output.write_all(b"\n"));
    };
    let done = serde_json::from_slice(&line)
        .map_err(|error| format!("this release does not support that request: {error}"))
        .and_then(|question| groups.answer(node, &question, &mut send_reply));
    send_reply(done.map_or_else(QueryReply::Failed, |()| QueryReply::Done));
    output.flush()
}

/// Parses `MILLISECONDS GROUP`.
fn limit(text: &str) -> (Duration, &str) {
    let (limit, group) = text.split_once(' ').unwrap_or(("0", text));
    (Duration::from_millis(limit.parse().unwrap_or(0)), group)
}

/// Serves a peer's receiver, which ssh has authenticated.
fn session(mut stream: UnixStream, node: &str, groups: &Arc<SyncGroups>) -> io::Result<()> {
    let hello = line(&mut stream, LINE_MAX)?;
    let hello: Hello = serde_json::from_slice(hello.as_bytes())?;
    let refused = match groups.outbox(&hello, node) {
        Ok((outbox, term)) => {
            stream.set_read_timeout(None)?;
            outbox.serve_receiver(hello, term, stream);
            return Ok(());
        }
        Err(why) => Welcome::refusing(&why),
    };
    let mut welcome = serde_json::to_vec(&refused)?;
    welcome.push(b'\n');
    stream.write_all(&welcome)
}
