//! Opening of links, and reopening after a loss, in background threads.
//!
//! Opening may block on an unresponsive name server or a driver that resets its adapter, and
//! closing a serial line may block too. Links with host names use a separate thread, so that DNS
//! cannot delay the others.
use super::udp::Resolved;
use super::{OpenError, Port};
use latido_config::Medium;
use latido_core::id::LinkId;
use latido_core::limits::LINKS_MAX;
use latido_platform::backoff::Backoff;
use latido_platform::filter::HeaderFilter;
use latido_platform::sched;
use latido_platform::threads;
use rustix::event::{EventfdFlags, eventfd};
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, SyncSender};
use std::time::{Duration, Instant};

/// The delay between attempts.
const RETRY: Backoff = Backoff::millis(200, 2000);
/// A link that stayed open this long is reopened immediately; otherwise the back-off continues.
const PROVEN: Duration = Duration::from_secs(2);
/// The interval at which an open link's host names are resolved again.
const LOOKUP: Duration = Duration::from_secs(60);

/// An opened port, or the error.
type OpenResult = (LinkId, Result<Port, OpenError>);
/// A lost port to close and open again.
type LostPort = (LinkId, Port);

/// Opens the configured links in background threads.
#[derive(Debug)]
pub struct Opener {
    opened: Receiver<OpenResult>,
    ready: Arc<OwnedFd>,
    /// For each link, the channel to the thread that opens it.
    lost: Vec<SyncSender<LostPort>>,
}

impl Opener {
    /// Starts opening `links`. A `LinkId` is an index into the list; links beyond the maximum are
    /// ignored. The threads inherit the caller's network namespace and signal mask. When this is
    /// dropped, they finish their current attempt in the background and exit.
    ///
    /// `priority` is the engine's real-time priority, for helper threads that must keep up with the
    /// engine.
    ///
    /// Fails if a descriptor or a thread cannot be created.
    pub fn new(
        links: Vec<latido_config::Link>,
        filter: HeaderFilter,
        priority: Option<u8>,
    ) -> io::Result<Self> {
        let ready = Arc::new(eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK)?);
        // Leave room for one port and one replacement per link. Senders block when the channel is
        // full.
        let (send, opened) = mpsc::sync_channel(2 * LINKS_MAX);
        let links: Vec<_> = (0..).map_while(LinkId::new).zip(links).collect();
        let mut senders: [Option<SyncSender<LostPort>>; 2] = [None, None];
        let mut lost = Vec::new();
        for (_, link) in &links {
            let slow = has_names(link);
            let thread = &mut senders[usize::from(slow)];
            if let Some(sender) = thread {
                lost.push(sender.clone());
                continue;
            }
            let mine = links.iter().filter(|(_, link)| has_names(link) == slow);
            let jobs = mine.map(|(id, link)| OpenJob::new(*id, link.clone())).collect();
            // A link has one port at a time, so the channel is never full in `reopen`.
            let (sender, receiver) = mpsc::sync_channel(2 * LINKS_MAX);
            let work =
                OpenWorker { jobs, filter, priority, send: send.clone(), ready: ready.clone() };
            let role = if slow { threads::OPEN_NAMES } else { threads::OPEN_LINKS };
            let start = || role.start(move || work.run(&receiver));
            // Keep the real-time priority: no heartbeat is sent until the links are open.
            if slow { start() } else { sched::inherited(start) }?;
            *thread = Some(sender.clone());
            lost.push(sender);
        }
        Ok(Opener { opened, ready, lost })
    }

    /// A descriptor for epoll that is readable when [`Opener::take`] has a result.
    pub fn fd(&self) -> BorrowedFd<'_> {
        self.ready.as_fd()
    }

    /// The next opened port or error. Each distinct error is returned once, while retries continue.
    /// Call until `None`.
    ///
    /// A new port for an open link replaces the old one, because its peers' addresses have changed.
    pub fn take(&mut self) -> Option<(LinkId, Result<Port, OpenError>)> {
        if let Ok(opened) = self.opened.try_recv() {
            return Some(opened);
        }
        // Clear the descriptor, then check again to avoid a race.
        let _ = rustix::io::read(&self.ready, &mut [0u8; 8]);
        self.opened.try_recv().ok()
    }

    /// Closes a port that was lost or is [no longer valid](Port::still_valid), and reopens its
    /// link. Does not block.
    pub fn reopen(&self, link: LinkId, lost: Port) {
        if let Some(thread) = self.lost.get(link.index()) {
            // Fails only if the thread has exited.
            let _ = thread.try_send((link, lost));
        }
    }
}

/// Whether opening `link` requires resolving host names.
fn has_names(link: &latido_config::Link) -> bool {
    match &link.medium {
        Medium::Unicast { peers, .. } => peers.iter().any(|peer| {
            let address = peer.split('%').next().unwrap_or(peer);
            address.parse::<IpAddr>().is_err()
        }),
        Medium::Broadcast { .. }
        | Medium::Multicast { .. }
        | Medium::Ethernet { .. }
        | Medium::Serial { .. } => false,
    }
}

/// The state of one link in its thread.
struct OpenJob {
    id: LinkId,
    link: latido_config::Link,
    /// The time of the next attempt or lookup; `None` if it is open and has no host names.
    due: Option<Instant>,
    /// The delay after the next failed attempt.
    retry: Duration,
    /// When the link was opened.
    open_since: Option<Instant>,
    /// The peers' addresses when it was opened.
    resolved: Resolved,
    /// The last reported error, until the link opens.
    reported: Option<OpenError>,
}

impl OpenJob {
    fn new(id: LinkId, link: latido_config::Link) -> Self {
        OpenJob {
            id,
            link,
            due: Some(Instant::now()),
            retry: RETRY.first,
            open_since: None,
            resolved: Resolved::default(),
            reported: None,
        }
    }

    /// Schedules reopening after the port was lost.
    fn lost(&mut self, now: Instant) {
        let proven = self.open_since.take().is_some_and(|since| now - since >= PROVEN);
        if proven {
            self.retry = RETRY.first;
            self.due = Some(now);
        } else {
            self.wait(now);
        }
    }

    /// Schedules the next attempt.
    fn wait(&mut self, now: Instant) {
        self.due = Some(now + self.retry);
        self.retry = RETRY.after(self.retry);
    }

    /// Opens the link or resolves its names again. Returns the result if it is new.
    fn open_or_resolve(
        &mut self,
        filter: &HeaderFilter,
        priority: Option<u8>,
    ) -> Option<Result<Port, OpenError>> {
        let mut resolved = Resolved::of(&self.link);
        if self.open_since.is_some() {
            resolved.keep_known(&self.resolved);
            if resolved.peers == self.resolved.peers {
                self.look_up_later(&resolved);
                return None;
            }
        }
        let result = Port::open_to(&self.link, filter, &resolved, priority);
        let now = Instant::now();
        match result {
            Ok(port) => {
                // Keep the back-off: `lost` resets it only if the port has stayed open for
                // `PROVEN`.
                self.open_since = Some(self.open_since.unwrap_or(now));
                self.reported = None;
                self.look_up_later(&resolved);
                self.resolved = resolved;
                Some(Ok(port))
            }
            // Keep the open port, with the old addresses.
            Err(_) if self.open_since.is_some() => {
                self.due = Some(now + RETRY.longest);
                None
            }
            Err(error) => {
                self.wait(now);
                let is_new = self.reported.as_ref() != Some(&error);
                if is_new {
                    // Logged here, because the engine's thread formats no text.
                    log::warn!("{error}");
                }
                self.reported = Some(error.clone());
                is_new.then_some(Err(error))
            }
        }
    }

    /// Schedules the next lookup. Unresolved names are retried sooner: with mDNS, a peer has no
    /// address while it is off.
    fn look_up_later(&mut self, resolved: &Resolved) {
        let wait = if resolved.unknown.is_empty() { LOOKUP } else { RETRY.longest };
        self.due = has_names(&self.link).then(|| Instant::now() + wait);
    }
}

/// The state of an opener thread.
struct OpenWorker {
    jobs: Vec<OpenJob>,
    filter: HeaderFilter,
    priority: Option<u8>,
    send: SyncSender<OpenResult>,
    ready: Arc<OwnedFd>,
}

impl OpenWorker {
    /// Runs until the [`Opener`] is dropped.
    fn run(mut self, lost: &Receiver<LostPort>) {
        let mut first = true;
        loop {
            for job in &mut self.jobs {
                if job.due.is_none_or(|due| due > Instant::now()) {
                    continue;
                }
                if let Some(result) = job.open_or_resolve(&self.filter, self.priority) {
                    if self.send.send((job.id, result)).is_err() {
                        return;
                    }
                    // The write fails only if the counter would overflow, and then the eventfd is
                    // already readable.
                    let _ = rustix::io::write(&self.ready, &1u64.to_ne_bytes());
                }
            }
            if std::mem::take(&mut first) {
                // Drop the inherited real-time priority.
                sched::ordinary();
            }
            let due = self.jobs.iter().filter_map(|job| job.due).min();
            let update = match due {
                Some(due) => lost.recv_timeout(due.saturating_duration_since(Instant::now())),
                None => lost.recv().map_err(|_| RecvTimeoutError::Disconnected),
            };
            match update {
                Ok((id, port)) => {
                    port.discard();
                    if let Some(job) = self.jobs.iter_mut().find(|job| job.id == id) {
                        job.lost(Instant::now());
                    }
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::PathBuf;

    const FILTER: HeaderFilter = HeaderFilter::new(1, &[1]);

    fn job(device: &str) -> OpenJob {
        let line = latido_config::SerialLine::default();
        let medium = Medium::Serial { device: PathBuf::from(device), baud: 9600, line };
        let id = LinkId::new(0).expect("the first");
        OpenJob::new(id, latido_config::Link::new("serial", medium))
    }

    #[test]
    fn each_reason_is_reported_once_and_the_wait_grows_to_two_seconds() {
        let mut job = job("/dev/no-such-device");
        let mut waits = Vec::new();
        for attempt in 0..6 {
            let before = Instant::now();
            let update = job.open_or_resolve(&FILTER, None);
            assert_eq!(update.is_some(), attempt == 0, "attempt {attempt}");
            let wait = job.due.expect("tries again") - before;
            waits.push(wait.as_millis() / 200 * 200);
        }
        assert_eq!(waits, [200, 400, 800, 1600, 2000, 2000]);

        let line = latido_config::SerialLine::default();
        job.link.medium = Medium::Serial { device: "/etc/passwd".into(), baud: 9600, line };
        let other =
            job.open_or_resolve(&FILTER, None).expect("another reason").expect_err("still none");
        assert!(other.to_string().starts_with("link serial: /etc/passwd is not"), "{other}");
        assert!(job.open_or_resolve(&FILTER, None).is_none(), "the same again");
    }

    #[test]
    fn a_link_that_keeps_failing_is_not_opened_in_a_storm() {
        let mut job = job("/dev/no-such-device");
        let now = Instant::now();
        for wait in [200, 400, 800, 1600, 2000] {
            job.open_since = Some(now);
            job.lost(now + Duration::from_millis(10));
            assert_eq!(job.due, Some(now + Duration::from_millis(10 + wait)));
        }
        job.open_since = Some(now);
        job.lost(now + PROVEN);
        assert_eq!(job.due, Some(now + PROVEN), "one that has worked is opened at once");
        assert_eq!(job.retry, RETRY.first);
    }

    #[test]
    fn addresses_need_no_thread_for_names() {
        let link = |peers: &[&str]| {
            let peers = peers.iter().map(ToString::to_string).collect();
            let medium = Medium::Unicast { interface: "eth0".into(), port: 694, peers };
            latido_config::Link::new("unicast", medium)
        };
        assert!(!has_names(&link(&["10.0.0.1", "fd00::1", "fe80::1%eth0"])));
        assert!(has_names(&link(&["10.0.0.1", "debian.local"])));
    }
}
