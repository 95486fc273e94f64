//! The client side of the control socket.
use super::protocol::{ControlReply, ControlRequest, Order, REPLY_MAX, TOO_MANY};
use super::report::Report;
use super::web::WebReport;
use super::{ChecksReport, EventsReport, MeasuredReport, SyncSettings, UplinkSettings};
use latido_messages::{Message, msg};
use std::fmt;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The timeout for one reply. The daemon replies within two seconds, even if its engine hangs.
const TIMEOUT: Duration = Duration::from_secs(10);

/// How long to keep retrying when the daemon has too many clients.
const BUSY_TIMEOUT: Duration = Duration::from_secs(2);
/// The pause between retries when the daemon has too many clients.
const BUSY_PAUSE: Duration = Duration::from_millis(50);

/// How long to wait for the state of new links to settle.
const SETTLING_TIMEOUT: Duration = Duration::from_secs(5);
/// The polling interval while waiting for new links to settle.
const SETTLING_PAUSE: Duration = Duration::from_millis(20);

/// Timeout of a key trial. It takes one heartbeat if all peers have the key, and otherwise 24
/// heartbeats (at least two seconds) plus the dead time.
pub const TRIAL_TIMEOUT: Duration = Duration::from_secs(120);
/// The polling interval during a key trial.
const TRIAL_PAUSE: Duration = Duration::from_millis(10);
/// Every node has reported its current state after this many heartbeats, even if one was lost and
/// one was sent before the change.
pub const HEARD: u32 = 4;

/// A connection to the daemon's control socket in a runtime directory.
#[derive(Debug)]
pub struct Client {
    stream: BufReader<UnixStream>,
    path: PathBuf,
}

/// Why a request failed.
#[derive(Debug)]
pub enum ClientError {
    /// No daemon is running in this runtime directory.
    NotRunning(PathBuf),
    /// Access to the socket was denied because the caller is not root.
    NotPermitted(PathBuf),
    /// The daemon has exited or is not responding.
    Lost(PathBuf, io::Error),
    /// The daemon refused the request.
    Refused(ControlReply),
}

impl ClientError {
    /// Its text, for translation.
    pub fn message(&self) -> Message {
        match self {
            ClientError::NotRunning(path) => msg!(client_not_running, path),
            ClientError::NotPermitted(path) => msg!(client_not_permitted, path),
            ClientError::Lost(path, error) => msg!(client_lost, path, error),
            ClientError::Refused(reply) => {
                let part = |text: &Option<String>| text.as_ref().map(|it| reply.messages.get(it));
                let why = part(&reply.why).unwrap_or_else(|| msg!(client_refused));
                let fix = part(&reply.fix).unwrap_or_else(|| msg!(client_see_log));
                Message::join([why, fix], "; ")
            }
        }
    }
}

impl fmt::Display for ClientError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message())
    }
}

impl std::error::Error for ClientError {}

impl Client {
    /// Connects to the daemon of this runtime directory.
    ///
    /// # Errors
    /// [`ClientError::NotRunning`] or [`ClientError::NotPermitted`].
    pub fn connect(runtime_dir: &Path) -> Result<Client, ClientError> {
        let path = socket_path(runtime_dir);
        let stream = BufReader::new(open(&path)?);
        Ok(Client { stream, path })
    }

    /// Uses a connection that another process has opened.
    pub fn inherited(stream: UnixStream) -> Client {
        Client { stream: BufReader::new(stream), path: PathBuf::from("the control socket") }
    }

    /// Returns the underlying stream. No reply may be outstanding.
    pub fn into_stream(self) -> UnixStream {
        self.stream.into_inner()
    }

    /// Sends a request and parses the reply. A refusal is returned as an error.
    fn report<T: serde::de::DeserializeOwned>(
        &mut self,
        request: &ControlRequest,
    ) -> Result<T, ClientError> {
        let line = self.exchange(request)?;
        let answer: ControlReply = self.read(&line)?;
        if answer.ok { self.read(&line) } else { Err(ClientError::Refused(answer)) }
    }

    /// Fetches the events after sequence number `since`. The report indicates whether more remain.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn events(&mut self, since: u64, follow: bool) -> Result<EventsReport, ClientError> {
        let request =
            ControlRequest { since: Some(since), follow, ..ControlRequest::of(Order::Events) };
        self.report(&request)
    }

    /// Fetches the settings of the web companion.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn web(&mut self) -> Result<WebReport, ClientError> {
        self.report(&ControlRequest::of(Order::Web))
    }

    /// Restricts the connection to what the named companion, such as `sync`, needs.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn restricted_to(mut self, companion: &str) -> Result<OwnedFd, ClientError> {
        let name = Some(companion.to_owned());
        self.send_checked(&ControlRequest { name, ..ControlRequest::of(Order::Restrict) })?;
        Ok(self.into_stream().into())
    }

    /// Fetches the settings of the companion `sync`.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn sync_settings(&mut self) -> Result<SyncSettings, ClientError> {
        self.report(&ControlRequest::of(Order::Sync))
    }

    /// Fetches the settings of the companion `uplink`.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn uplink_settings(&mut self) -> Result<UplinkSettings, ClientError> {
        self.report(&ControlRequest::of(Order::Uplink))
    }

    /// Fetches the settings of the companion `monitor`.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn monitor_settings(&mut self) -> Result<super::watched::MonitorSettings, ClientError> {
        self.report(&ControlRequest::of(Order::Monitor))
    }

    /// Fetches the settings of the companion `tickle`.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn tickle_settings(&mut self) -> Result<super::tickle::TickleSettings, ClientError> {
        self.report(&ControlRequest::of(Order::Tickle))
    }

    /// Fetches what has happened since the last call.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn tickle_news(&mut self) -> Result<super::tickle::TickleNews, ClientError> {
        self.report(&ControlRequest::of(Order::TickleNews))
    }

    /// Waits for the next events, after `events` was called with `follow`. An empty list is a
    /// keep-alive.
    ///
    /// # Errors
    /// [`ClientError::Lost`].
    pub fn next_events(&mut self) -> Result<EventsReport, ClientError> {
        // A reply arrives at least every ten seconds.
        let timeout = self.stream.get_ref().set_read_timeout(Some(3 * TIMEOUT));
        let mut line = String::new();
        let read = timeout.and_then(|()| self.stream.read_line(&mut line));
        match read {
            Ok(0) => Err(self.lost(io::ErrorKind::UnexpectedEof.into())),
            Ok(_) => self.read(&line),
            Err(error) => Err(self.lost(error)),
        }
    }

    /// Fetches the checks, and which of them should run now.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn checks(&mut self) -> Result<ChecksReport, ClientError> {
        self.report(&ControlRequest::of(Order::Checks))
    }

    /// Shows a problem in the status. Call this every second for as long as the problem lasts.
    ///
    /// # Errors
    /// The connection is lost.
    pub fn warn(&mut self, problem: &Message) -> Result<(), ClientError> {
        let mut request = ControlRequest::of(Order::Warn);
        request.why = Some(request.messages.add(problem));
        self.send(&request).map(drop)
    }

    /// Like [`Self::checks`], including those of real servers and those that a standby repeats.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn companion_checks(&mut self) -> Result<crate::checks::CompanionChecks, ClientError> {
        self.report(&ControlRequest::of(Order::AllChecks))
    }

    /// Fetches the state of the virtual services and their real servers.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn balance(&mut self) -> Result<super::balance::BalanceReport, ClientError> {
        self.report(&ControlRequest::of(Order::Balance))
    }

    /// Sends a command. The reply confirms that it has begun; the status shows the outcome.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn order(&mut self, order: Order, groups: &[String]) -> Result<ControlReply, ClientError> {
        self.send_checked(&ControlRequest { groups: groups.to_vec(), ..ControlRequest::of(order) })
    }

    /// Sends a command about a node. Without `sure`, the reply only describes what it would do.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn order_node(
        &mut self,
        order: Order,
        node: &str,
        sure: bool,
    ) -> Result<ControlReply, ClientError> {
        self.send_checked(&ControlRequest {
            node: Some(node.to_owned()),
            sure,
            ..ControlRequest::of(order)
        })
    }

    /// Sends a request with a custom timeout; `None` waits until the daemon replies.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn send_within(
        &mut self,
        request: &ControlRequest,
        timeout: Option<Duration>,
    ) -> Result<ControlReply, ClientError> {
        let wait = |client: &Client, timeout| {
            let set = client.stream.get_ref().set_read_timeout(timeout);
            set.map_err(|error| client.lost(error))
        };
        // Zero is not a valid timeout.
        wait(self, timeout.map(|it| it.max(Duration::from_millis(100))))?;
        let answer = self.send_checked(request);
        wait(self, Some(TIMEOUT))?;
        answer
    }

    /// Sends trial frames with this key to see which nodes accept it. The status shows the result.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn try_key(&mut self, key: u8) -> Result<ControlReply, ClientError> {
        self.send_checked(&ControlRequest { key: Some(key), ..ControlRequest::of(Order::TryKey) })
    }

    /// Runs a key trial and returns the nodes that accept `key`, or `None` if the trial times out.
    ///
    /// # Errors
    /// As for [`try_key`](Self::try_key).
    pub fn who_accepts(&mut self, key: u8) -> Result<Option<Vec<String>>, ClientError> {
        self.try_key(key)?;
        let started = Instant::now();
        while started.elapsed() < TRIAL_TIMEOUT {
            let trial = self.status()?.trial.filter(|trial| trial.key == key);
            match trial {
                Some(trial) if trial.over => return Ok(Some(trial.opened)),
                // Restart our trial: another command tried a different key, or the engine
                // restarted.
                None => self.try_key(key).map(drop)?,
                Some(_) => {}
            }
            std::thread::sleep(TRIAL_PAUSE);
        }
        Ok(None)
    }

    /// Sends a command about this machine. Without `sure`, the reply only describes what it would
    /// do.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn order_meant(&mut self, order: Order, sure: bool) -> Result<ControlReply, ClientError> {
        self.send_checked(&ControlRequest { sure, ..ControlRequest::of(order) })
    }

    /// Sends a request.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn send(&mut self, request: &ControlRequest) -> Result<ControlReply, ClientError> {
        self.send_checked(request)
    }

    fn send_checked(&mut self, request: &ControlRequest) -> Result<ControlReply, ClientError> {
        let line = self.exchange(request)?;
        let answer: ControlReply = self.read(&line)?;
        if answer.ok { Ok(answer) } else { Err(ClientError::Refused(answer)) }
    }

    /// Fetches the status as the raw line of JSON that the daemon sent.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn status_line(&mut self) -> Result<String, ClientError> {
        let line = self.exchange(&ControlRequest::of(Order::Status))?;
        let answer: ControlReply = self.read(&line)?;
        if answer.ok { Ok(line) } else { Err(ClientError::Refused(answer)) }
    }

    /// Fetches the status report.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn status(&mut self) -> Result<Report, ClientError> {
        let line = self.status_line()?;
        let mut report = self.read(&line)?;
        crate::guards::restore_signs(&mut report);
        Ok(report)
    }

    /// Fetches the status once the state of every link is known, which takes a few heartbeats after
    /// nodes first make contact.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn settled_status(&mut self) -> Result<Report, ClientError> {
        let until = Instant::now() + SETTLING_TIMEOUT;
        loop {
            let report = self.status()?;
            let mut links = report.nodes.iter().flat_map(|node| &node.links);
            if !links.any(|link| link.fresh) || Instant::now() >= until {
                return Ok(report);
            }
            std::thread::sleep(SETTLING_PAUSE);
        }
    }

    /// Fetches the heartbeat statistics.
    ///
    /// # Errors
    /// [`ClientError::Refused`] or [`ClientError::Lost`].
    pub fn measured(&mut self) -> Result<MeasuredReport, ClientError> {
        self.report(&ControlRequest::of(Order::Advise))
    }

    /// Sends a request, and retries for a while if there are too many clients.
    fn exchange(&mut self, request: &ControlRequest) -> Result<String, ClientError> {
        let until = Instant::now() + BUSY_TIMEOUT;
        loop {
            let line = self.exchange_once(request)?;
            let is_busy = line.len() < 4096
                && serde_json::from_slice::<ControlReply>(line.as_bytes())
                    .is_ok_and(|answer| answer.why.as_deref() == Some(TOO_MANY));
            if !is_busy || Instant::now() >= until {
                return Ok(line);
            }
            std::thread::sleep(BUSY_PAUSE);
            self.stream = BufReader::new(open(&self.path)?);
        }
    }

    fn exchange_once(&mut self, request: &ControlRequest) -> Result<String, ClientError> {
        let mut line = String::new();
        let mut text = serde_json::to_string(request).map_err(|error| self.lost(error.into()))?;
        text.push('\n');
        // With too many clients the server closes the connection at once: writing fails, but the
        // reason can still be read.
        let written = match self.stream.get_mut().write_all(text.as_bytes()) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            other => other,
        };
        let result = written.and_then(|()| {
            // Read one byte beyond the limit to detect an overlong reply.
            self.stream.by_ref().take(REPLY_MAX as u64 + 1).read_line(&mut line)
        });
        match result {
            Ok(0) => Err(self.lost(io::ErrorKind::UnexpectedEof.into())),
            Ok(len) if len > REPLY_MAX || !line.ends_with('\n') => {
                Err(self.lost(io::ErrorKind::InvalidData.into()))
            }
            Ok(_) => Ok(line),
            Err(error) => Err(self.lost(error)),
        }
    }

    fn read<T: serde::de::DeserializeOwned>(&self, line: &str) -> Result<T, ClientError> {
        serde_json::from_slice(line.as_bytes()).map_err(|error| self.lost(error.into()))
    }

    fn lost(&self, error: io::Error) -> ClientError {
        ClientError::Lost(self.path.clone(), error)
    }
}

fn open(path: &Path) -> Result<UnixStream, ClientError> {
    let stream = UnixStream::connect(path).map_err(|error| match error.kind() {
        io::ErrorKind::PermissionDenied => ClientError::NotPermitted(path.to_owned()),
        io::ErrorKind::NotFound | io::ErrorKind::ConnectionRefused => {
            ClientError::NotRunning(path.to_owned())
        }
        _ => ClientError::Lost(path.to_owned(), error),
    })?;
    stream
        .set_read_timeout(Some(TIMEOUT))
        .and_then(|()| stream.set_write_timeout(Some(TIMEOUT)))
        .map_err(|error| ClientError::Lost(path.to_owned(), error))?;
    Ok(stream)
}

/// The path of the control socket in the runtime directory `dir`.
pub fn socket_path(dir: &Path) -> PathBuf {
    dir.join("control.sock")
}
