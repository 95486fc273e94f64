//! A client that measures outages by sending frequent requests through its own network stack and
//! ARP cache.
use super::error::{ErrorContext, LabResult};
use super::namespace::Namespace;
use super::record::{AnsweredRequest, Attempt, ClientLog, Missed};
use rustix::event::Timespec;
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use rustix::time::{Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags};
use socket2::{Domain, Protocol, Socket, Type};
use std::collections::VecDeque;
use std::io::{ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream, UdpSocket};
use std::os::fd::OwnedFd;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// The limit on pending requests. Beyond it, the oldest counts as unanswered.
const OUTSTANDING_MAX: usize = 512;
const TICK: u64 = u64::MAX;

/// The kind of request that the client sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Probe {
    /// `GET / HTTP/1.0` on a new TCP connection each time.
    Http,
    /// A numbered datagram, to be echoed.
    Udp,
}

/// A client's target and timing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClientPlan {
    /// The kind of request.
    pub probe: Probe,
    /// The server's address.
    pub target: SocketAddr,
    /// The time between requests, normally 1 ms.
    pub interval: Duration,
    /// How long a request may take before it counts as unanswered.
    pub patience: Duration,
}

impl ClientPlan {
    /// Sends a request to `target` every millisecond, with a timeout of 250 ms.
    pub fn every_millisecond(probe: Probe, target: SocketAddr) -> ClientPlan {
        ClientPlan {
            probe,
            target,
            interval: Duration::from_millis(1),
            patience: Duration::from_millis(250),
        }
    }
}

/// A running client. It stops when dropped.
#[derive(Debug)]
pub struct LabClient {
    record: Arc<Mutex<ClientLog>>,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl LabClient {
    /// Starts sending requests from inside `namespace`.
    pub fn start(namespace: &Namespace, plan: ClientPlan) -> LabResult<LabClient> {
        let record = Arc::new(Mutex::new(ClientLog::default()));
        let stop = Arc::new(AtomicBool::new(false));
        let shared = (Arc::clone(&record), Arc::clone(&stop));
        // A thread inherits its parent's namespace.
        let thread = namespace.run(move || {
            let (record, stop) = shared;
            let client = ClientLoop::new(plan, record).doing("starting the client")?;
            std::thread::Builder::new()
                .name("client".into())
                .spawn(move || client.run(&stop))
                .doing("starting the client's thread")
        })?;
        Ok(LabClient { record, stop, thread: Some(thread) })
    }

    /// Outage statistics between `from` and `to`. Pending requests are not counted, so wait
    /// [`ClientPlan::patience`] after `to` for complete figures.
    pub fn missed(&self, from: Instant, to: Instant) -> Missed {
        self.lock().missed(from, to)
    }

    /// The server and time of the latest answer.
    pub fn last_answer(&self) -> Option<(String, Instant)> {
        self.lock().last_answer()
    }

    /// The answers received between `from` and `to`, in order of arrival.
    pub fn answers(&self, from: Instant, to: Instant) -> Vec<AnsweredRequest> {
        self.lock().answers(from, to)
    }

    /// A copy of the log so far.
    pub fn record(&self) -> ClientLog {
        self.lock().clone()
    }

    /// The log that the client writes to, for reading it after the client has been dropped.
    pub fn shared_record(&self) -> Arc<Mutex<ClientLog>> {
        Arc::clone(&self.record)
    }

    fn lock(&self) -> MutexGuard<'_, ClientLog> {
        self.record.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for LabClient {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// An HTTP request in progress.
struct OpenRequest {
    stream: TcpStream,
    sent: bool,
    reply: Vec<u8>,
}

struct ClientLoop {
    plan: ClientPlan,
    record: Arc<Mutex<ClientLog>>,
    poll: OwnedFd,
    timer: OwnedFd,
    /// The socket of [`Probe::Udp`].
    datagrams: Option<UdpSocket>,
    /// Pending requests, oldest first: number, send time and connection.
    pending: VecDeque<(u64, Instant, Option<OpenRequest>)>,
    next: u64,
}

impl ClientLoop {
    fn new(plan: ClientPlan, record: Arc<Mutex<ClientLog>>) -> std::io::Result<ClientLoop> {
        let poll = epoll::create(CreateFlags::CLOEXEC)?;
        let flags = TimerfdFlags::CLOEXEC | TimerfdFlags::NONBLOCK;
        let timer = rustix::time::timerfd_create(TimerfdClockId::Monotonic, flags)?;
        let interval = Timespec::try_from(plan.interval)
            .map_err(|_| std::io::Error::other("the interval is too long"))?;
        let each = Itimerspec { it_interval: interval, it_value: interval };
        rustix::time::timerfd_settime(&timer, TimerfdTimerFlags::empty(), &each)?;
        epoll::add(&poll, &timer, EventData::new_u64(TICK), EventFlags::IN)?;
        let datagrams = match plan.probe {
            Probe::Http => None,
            Probe::Udp => Some(udp(&poll, plan.target)?),
        };
        Ok(ClientLoop { plan, record, poll, timer, datagrams, pending: VecDeque::new(), next: 0 })
    }

    fn run(mut self, stop: &AtomicBool) {
        super::raise_priority();
        while !stop.load(Ordering::Relaxed) {
            let mut events = Vec::with_capacity(256);
            match epoll::wait(&self.poll, rustix::buffer::spare_capacity(&mut events), None) {
                Ok(_) | Err(rustix::io::Errno::INTR) => {}
                Err(_) => return,
            }
            // Handle answers before the timer, to keep their timestamps accurate.
            for event in &events {
                let data = event.data;
                if data.u64() != TICK {
                    self.handle_event(data.u64());
                }
            }
            if events.iter().any(|event| { event.data }.u64() == TICK) {
                let mut count = [0; 8];
                let _ = rustix::io::read(&self.timer, &mut count);
                self.expire_requests();
                self.send_request();
            }
        }
    }

    /// Sends one request, even if several timer ticks were missed.
    fn send_request(&mut self) {
        if self.pending.len() >= OUTSTANDING_MAX {
            self.expire_oldest();
        }
        let (number, now) = (self.next, Instant::now());
        self.next += 1;
        let open = match &self.datagrams {
            Some(socket) => {
                // If sending fails, the request times out and counts as unanswered.
                let _ = socket.send(&number.to_be_bytes());
                None
            }
            None => self.connect(number).ok(),
        };
        self.pending.push_back((number, now, open));
    }

    fn connect(&self, number: u64) -> std::io::Result<OpenRequest> {
        let domain = Domain::for_address(self.plan.target);
        let socket = Socket::new(domain, Type::STREAM, Some(Protocol::TCP))?;
        socket.set_nonblocking(true)?;
        // Close with a reset, so that TIME_WAIT does not exhaust the ports.
        socket.set_linger(Some(Duration::ZERO))?;
        socket.set_tcp_nodelay(true)?;
        match socket.connect(&self.plan.target.into()) {
            Err(why) if why.raw_os_error() != Some(IN_PROGRESS) => return Err(why),
            _ => {}
        }
        let flags = EventFlags::IN | EventFlags::OUT | EventFlags::ET;
        epoll::add(&self.poll, &socket, EventData::new_u64(number), flags)?;
        Ok(OpenRequest { stream: socket.into(), sent: false, reply: Vec::new() })
    }

    /// Handles an epoll event for request `number`, or for the shared UDP socket.
    fn handle_event(&mut self, number: u64) {
        if self.datagrams.is_some() {
            return self.read_datagrams();
        }
        let Some(index) = self.index(number) else { return };
        let Some((_, asked, open)) = self.pending.get_mut(index) else { return };
        let asked = *asked;
        match open.as_mut().map(advance) {
            Some(RequestState::Answered(server)) => {
                self.pending.remove(index);
                self.note(asked, Some(&server));
            }
            // The request stays pending until it times out.
            Some(RequestState::Failed) => *open = None,
            Some(RequestState::Waiting) | None => {}
        }
    }

    fn read_datagrams(&mut self) {
        let mut buffer = [0; 64];
        loop {
            let Some(socket) = &self.datagrams else { return };
            let length = match socket.recv(&mut buffer) {
                Ok(length) => length,
                Err(why) if why.kind() == ErrorKind::WouldBlock => return,
                // Ignore ICMP errors caused by earlier datagrams. The read has cleared the error.
                Err(_) => continue,
            };
            let Some((number, server)) = buffer[..length].split_first_chunk::<8>() else {
                continue;
            };
            let server = String::from_utf8_lossy(server).into_owned();
            let Some(index) = self.index(u64::from_be_bytes(*number)) else { continue };
            if let Some((_, asked, _)) = self.pending.remove(index) {
                self.note(asked, Some(&server));
            }
        }
    }

    fn index(&self, number: u64) -> Option<usize> {
        self.pending.binary_search_by_key(&number, |pending| pending.0).ok()
    }

    /// Records timed-out requests as unanswered.
    fn expire_requests(&mut self) {
        while self.pending.front().is_some_and(|one| one.1.elapsed() > self.plan.patience) {
            self.expire_oldest();
        }
    }

    fn expire_oldest(&mut self) {
        if let Some((_, asked, _)) = self.pending.pop_front() {
            self.note(asked, None);
        }
    }

    fn note(&mut self, asked: Instant, server: Option<&str>) {
        let answered = server.map(|_| Instant::now());
        let mut record = self.record.lock().unwrap_or_else(PoisonError::into_inner);
        let server = server.map(|name| record.server(name));
        record.note(Attempt { asked, answer: answered.zip(server) });
    }
}

const IN_PROGRESS: i32 = rustix::io::Errno::INPROGRESS.raw_os_error();

fn udp(poll: &OwnedFd, target: SocketAddr) -> std::io::Result<UdpSocket> {
    let socket = Socket::new(Domain::for_address(target), Type::DGRAM, Some(Protocol::UDP))?;
    socket.set_nonblocking(true)?;
    socket.connect(&target.into())?;
    epoll::add(poll, &socket, EventData::new_u64(0), EventFlags::IN)?;
    Ok(socket.into())
}

enum RequestState {
    Waiting,
    Failed,
    Answered(String),
}

/// Sends the request and reads the reply as far as possible without blocking.
fn advance(open: &mut OpenRequest) -> RequestState {
    if !open.sent {
        match open.stream.write(b"GET / HTTP/1.0\r\n\r\n") {
            Ok(_) => open.sent = true,
            Err(why) if why.kind() == ErrorKind::WouldBlock => return RequestState::Waiting,
            Err(_) => return RequestState::Failed,
        }
    }
    let mut buffer = [0; 512];
    loop {
        match open.stream.read(&mut buffer) {
            Ok(0) => return RequestState::Failed,
            Ok(length) => open.reply.extend_from_slice(&buffer[..length]),
            Err(why) if why.kind() == ErrorKind::WouldBlock => return RequestState::Waiting,
            Err(_) => return RequestState::Failed,
        }
        if let Some(server) = body(&open.reply) {
            return RequestState::Answered(server);
        }
        if open.reply.len() > 4096 {
            return RequestState::Failed;
        }
    }
}

/// The first line of the body of a complete HTTP response.
fn body(reply: &[u8]) -> Option<String> {
    let text = std::str::from_utf8(reply).ok()?;
    if !text.starts_with("HTTP/1.") {
        return None;
    }
    let (_, body) = text.split_once("\r\n\r\n")?;
    Some(body.strip_suffix('\n')?.to_owned())
}
