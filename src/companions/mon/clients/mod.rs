//! The watcher's clients: mon clients and traps over the network, and `latido monitor` and the
//! status page over a local socket with full access.
pub(super) mod commands;
mod lists;

use super::listen;
use super::trap::TrapFilter;
use super::watcher::{Watcher, log_line};
use commands::MonSession;
use latido_api::watched::at_socket;
use latido_config::PerlRegex;
use latido_config::monitor::{MON_PORT, MonSettings};
use latido_messages::msg;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{IpAddr, TcpListener, TcpStream, UdpSocket};
use std::os::unix::net::{UnixListener, UnixStream};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The maximum command length, in bytes.
const LINE_MAX: u64 = 64 << 10;
/// The default client idle timeout (`cltimeout`), in seconds.
const DEFAULT_TIMEOUT: u64 = 30;
/// The requested receive buffer size for traps, in bytes.
const TRAP_BUFFER_BYTES: usize = 4 << 20;
/// The minimum interval between log lines about refused traps, and between repeated lookups of the
/// senders' names.
const MINUTE: Duration = Duration::from_secs(60);

fn settings(watcher: &Watcher) -> MonSettings {
    watcher.with(|scheduler, _| scheduler.plan.settings.clone())
}

/// The listening address and port from two settings.
fn bind_address(settings: &MonSettings, (bind, port): (&str, &str)) -> (String, u16) {
    let port = settings.count(port).and_then(|port| u16::try_from(port).ok());
    (settings.text(bind).unwrap_or("0.0.0.0").to_owned(), port.unwrap_or(MON_PORT))
}

/// Serves mon clients until shutdown.
pub(super) fn serve_network(watcher: &Arc<Watcher>) {
    let (host, port) = bind_address(&settings(watcher), ("serverbind", "serverport"));
    let bind = || TcpListener::bind((host.as_str(), port));
    let listener = listen::bind_with_retry(
        watcher,
        &msg!(watch_host_port, host, protocol = "TCP", port),
        &bind,
    );
    let accept = || listener.accept().map(|(stream, from)| (stream, Some(from.ip())));
    listen::serve(watcher, &accept, |watcher, stream: TcpStream| {
        let settings = settings(watcher);
        let from = stream.peer_addr().map(|address| address.ip().to_canonical());
        let timeout = Duration::from_secs(settings.seconds("cltimeout").unwrap_or(DEFAULT_TIMEOUT));
        if let Some(from) = from.ok().filter(|from| is_allowed(settings.text("clientallow"), *from))
            && stream.set_read_timeout(Some(timeout)).is_ok()
            && stream.set_write_timeout(Some(timeout)).is_ok()
        {
            let _ = stream.set_nodelay(true);
            serve_session(watcher, MonSession::from(Some(from)), &mut &stream, &mut &stream);
        }
    });
}

/// Whether `from` matches `clientallow`, a list of regular expressions for whole addresses in which
/// dots are literal.
fn is_allowed(patterns: Option<&str>, from: IpAddr) -> bool {
    let fits = |pattern: &str| {
        let dots = pattern.replace("\\.", ".").replace('.', "\\.");
        let regex = PerlRegex::new(&format!("^({dots})$"), "").ok();
        regex.is_some_and(|it| it.is_in(from.to_string().as_bytes()))
    };
    patterns.is_none_or(|patterns| patterns.split_whitespace().any(fits))
}

/// Serves `latido monitor` and the status page until shutdown. Only root, this process and the web
/// companion can access the directory.
pub(super) fn serve_local(watcher: &Arc<Watcher>) {
    let bind = || {
        at_socket(&watcher.directory, &|path| {
            let _ = std::fs::remove_file(path);
            let listener = UnixListener::bind(path)?;
            std::fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o666))?;
            Ok(listener)
        })
    };
    let listener =
        listen::bind_with_retry(watcher, &watcher.directory.display().to_string().into(), &bind);
    let accept = || listener.accept().map(|(stream, _)| (stream, None));
    listen::serve(watcher, &accept, |watcher, stream: UnixStream| {
        let timeout = Some(Duration::from_secs(DEFAULT_TIMEOUT));
        let _ = stream.set_read_timeout(timeout).and(stream.set_write_timeout(timeout));
        let mut session = MonSession::from(None);
        session.user = latido_platform::user::behind(&stream);
        serve_session(watcher, session, &mut &stream, &mut &stream);
    });
}

fn serve_session(
    watcher: &Watcher,
    mut session: MonSession,
    input: &mut dyn Read,
    output: &mut dyn Write,
) {
    let mut input = BufReader::new(input);
    while !session.is_over {
        let mut line = Vec::new();
        let _ = input.by_ref().take(LINE_MAX).read_until(b'\n', &mut line);
        if line.last() != Some(&b'\n') {
            return;
        }
        let answer = session.answer(watcher, String::from_utf8_lossy(&line).trim());
        if output.write_all(answer.as_bytes()).is_err() {
            return;
        }
    }
}

/// Receives traps until shutdown.
pub(super) fn receive_traps(watcher: &Arc<Watcher>) {
    let (host, port) = bind_address(&settings(watcher), ("trapbind", "trapport"));
    let bind = || UdpSocket::bind((host.as_str(), port));
    let socket = listen::bind_with_retry(
        watcher,
        &msg!(watch_host_port, host, protocol = "UDP", port),
        &bind,
    );
    let _ = rustix::net::sockopt::set_socket_recv_buffer_size(&socket, TRAP_BUFFER_BYTES);
    let (mut filter, mut made, mut refused) = (None, (0, Instant::now()), None::<Instant>);
    let mut datagram = vec![0; 64 << 10];
    loop {
        let Ok((length, from)) = socket.recv_from(&mut datagram) else { continue };
        let (text, from) = (String::from_utf8_lossy(&datagram[..length]), from.ip().to_canonical());
        // Resolve the senders' names again after a refusal: an earlier lookup may have failed.
        let is_stale = refused.is_some_and(|at| at > made.1) && made.1.elapsed() > MINUTE;
        if made.0 != watcher.config_generation() || is_stale {
            made = (watcher.config_generation(), Instant::now());
            let clear = settings(watcher).is_on("clear_passwords");
            filter = Some(TrapFilter::new(&watcher.auth().unwrap_or_default(), clear, filter));
        }
        let Some(filter) = &mut filter else { continue };
        let trap = filter.admit(&text, from, &super::now::MonTime::read());
        let deliver =
            |trap: super::Trap| watcher.with(|it, now| trap.deliver(&from.to_string(), it, now));
        if let Err(why) = trap.and_then(deliver)
            && refused.is_none_or(|at| at.elapsed() > MINUTE)
        {
            log_line(&format!("refused a trap from {from}: {why}"));
            refused = Some(Instant::now());
        }
    }
}
