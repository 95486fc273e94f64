//! The root-only socket through which the `fence-peer` handler reaches the daemon.
//!
//! The handler sends one line, `RESOURCE SECONDS HOST`; 0 seconds selects the daemon's default
//! timeout. The reply is one line: DRBD's exit code, a space, and the reason.
//!
//! `latido drbd serve` sends [`ACCEPT`] and the resource, and gets no reply.
use crate::drbd::{ACCEPT, HANDLER_SOCKET};
use latido_api::Level;
use latido_driver::NodeLog;
use latido_messages::printable_with;
use rustix::fd::{AsFd, BorrowedFd};
use std::fs;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Maximum line length, in bytes.
const LINE_MAX: u64 = 1024;
/// Timeout for reading the request and for writing the reply.
const PROMPT: Duration = Duration::from_secs(2);
/// Maximum number of calls accepted per iteration.
const AT_ONCE: usize = 64;

pub(super) struct HandlerSocket {
    path: PathBuf,
    listener: Option<UnixListener>,
    /// Opening the socket has failed, and the failure was logged.
    failed: bool,
}

/// What has arrived on the socket.
pub(super) enum DiskOrder {
    Call(HandlerConn),
    /// An administrator accepts the local copy of this resource.
    Accept(String),
}

/// The connection of a handler that waits for its reply.
#[derive(Debug)]
pub(super) struct HandlerConn {
    stream: UnixStream,
    pub(super) resource: String,
    pub(super) limit: Option<Duration>,
    /// DRBD's name of the peer; may be empty.
    pub(super) peer: String,
}

impl HandlerSocket {
    pub(super) fn new(runtime: &Path) -> HandlerSocket {
        HandlerSocket { path: runtime.join(HANDLER_SOCKET), listener: None, failed: false }
    }

    pub(super) fn fd(&self) -> Option<BorrowedFd<'_>> {
        self.listener.as_ref().map(AsFd::as_fd)
    }

    /// Accepts the pending calls. Creates the socket on first use, or if it was removed.
    pub(super) fn accept_pending(&mut self, logger: &NodeLog) -> Vec<DiskOrder> {
        if self.listener.is_none() || !self.path.exists() {
            let opened = self.open();
            if let Err(error) = &opened
                && !self.failed
            {
                let path = self.path.display();
                let why =
                    format!("DRBD's fence-peer handler cannot reach the daemon at {path}: {error}");
                logger.say(Level::Error, why);
            }
            (self.failed, self.listener) = (opened.is_err(), opened.ok());
        }
        let streams = std::iter::from_fn(|| self.listener.as_ref()?.accept().ok());
        streams.take(AT_ONCE).filter_map(|(stream, _)| DiskOrder::read(stream)).collect()
    }

    /// Binds under a temporary name, and renames the socket once it is private.
    fn open(&self) -> io::Result<UnixListener> {
        let hidden = self.path.with_extension("new");
        let _ = fs::remove_file(&hidden);
        let listener = UnixListener::bind(&hidden)?;
        fs::set_permissions(&hidden, fs::Permissions::from_mode(0o600))?;
        fs::rename(&hidden, &self.path)?;
        listener.set_nonblocking(true)?;
        Ok(listener)
    }
}

impl DiskOrder {
    fn read(stream: UnixStream) -> Option<DiskOrder> {
        stream.set_read_timeout(Some(PROMPT)).ok()?;
        stream.set_write_timeout(Some(PROMPT)).ok()?;
        let mut line = String::new();
        BufReader::new((&stream).take(LINE_MAX)).read_line(&mut line).ok()?;
        let mut words = line.split_whitespace().map(|word| printable_with(word, "?"));
        let (resource, second) = (words.next()?, words.next()?);
        if resource == ACCEPT {
            return Some(DiskOrder::Accept(second));
        }
        let seconds = second.parse::<u16>().ok()?;
        let limit = (seconds > 0).then(|| Duration::from_secs(seconds.into()));
        let peer = words.next().unwrap_or_default();
        Some(DiskOrder::Call(HandlerConn { stream, resource, limit, peer }))
    }
}

impl HandlerConn {
    pub(super) fn answer(mut self, code: u8, text: &str) {
        // Ignore a failure: the handler may have exited.
        let _ = self.stream.write_all(format!("{code} {text}\n").as_bytes());
    }
}
