//! The control socket's server, on a thread of its own.
use super::client_conn::{ClientConn, ClientWait};
use super::command::{ControlCommand, CoreOrder};
use super::hooks::ServerHooks;
use super::orders::{OpenOrders, OrderAction};
use super::own_calls::OwnCalls;
use super::{direct_requests, history, report};
use crate::reload::Reloaded;
use crate::state::engine_channel::{
    EnginePort, ServerPort, Snapshot, Wakeups, connect, hush, ring,
};
use crate::state::facts::Facts;
use latido_api::Level;
use latido_api::history::{Journal, Record};
use latido_api::orders::forecast;
use latido_api::problems::ProblemKind;
use latido_api::protocol::{ControlReply, ControlRequest, parse};
use latido_core::io::Command;
use latido_messages::msg;
use latido_node::logging::Logger;
use latido_platform::disk_writes;
use latido_platform::process::Wake;
use latido_platform::threads;
use latido_platform::user;
use latido_resource::kinds::KINDS;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fd::AsFd;
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, sync_channel};
use std::time::{Duration, Instant};

/// Maximum number of concurrent clients.
const CLIENTS: usize = 16;
/// A client that sends no request, or does not read its reply, for this long is dropped.
const IDLE: Duration = Duration::from_secs(30);
/// Timeout for a snapshot or reply from the engine.
const ENGINE: Duration = Duration::from_secs(2);
/// Time allowed for writing the last events before the engine restarts.
const NOTED: Duration = Duration::from_secs(5);
/// How often a reload that waits for a disk logs that.
const DISK_PATIENCE: Duration = Duration::from_secs(10);
/// Interval between checks that the socket file exists.
const SOCKET_CHECK_INTERVAL: Duration = Duration::from_secs(3);
/// Keep-alive interval for clients that follow events.
const ALIVE: Duration = Duration::from_secs(10);
/// Number of recent events examined for a report.
const HISTORY: usize = 64;

/// The running server. Its socket is removed when it is dropped.
pub struct Server {
    thread: Option<std::thread::JoinHandle<()>>,
    wakeups: Arc<Wakeups>,
    path: PathBuf,
}

impl Server {
    /// Opens the socket (mode 0600) and serves it; also returns the engine's port. The caller holds
    /// the runtime directory's lock, so an existing socket is stale and is replaced.
    ///
    /// # Errors
    /// The socket cannot be created; the path may be too long (107 bytes at most).
    pub fn start(
        path: &Path,
        facts: impl Into<Facts>,
        logger: Logger,
        hooks: impl Into<ServerHooks>,
    ) -> io::Result<(Server, EnginePort)> {
        match std::fs::remove_file(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            Ok(()) | Err(_) => {}
        }
        let (listener, place) = bind_private(path)?;
        let (port, peer) = connect()?;
        let wakeups = peer.wakeups.clone();
        let news = logger.journal().map(Journal::listen).transpose()?;
        let facts: Facts = facts.into();
        let service = ServerLoop {
            peer,
            own_calls: OwnCalls::of(&facts.engine, wakeups.clone()),
            facts,
            logger,
            hooks: hooks.into(),
            news,
            clients: Vec::new(),
            next: 0,
            path: path.to_owned(),
            place,
            socket_checked: Instant::now(),
            lost: false,
            changing: None,
            orders: OpenOrders::default(),
            is_ending: false,
        };
        let thread = threads::CONTROL.start(move || service.serve(listener))?;
        Ok((Server { thread: Some(thread), wakeups, path: path.to_owned() }, port))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.wakeups.end.store(true, Ordering::Release);
        ring(&self.wakeups.server);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
        let _ = std::fs::remove_file(&self.path);
    }
}

/// Binds a socket that other users cannot open, even between bind and chmod: it is created under a
/// temporary name and renamed once it is private.
fn bind_private(path: &Path) -> io::Result<(UnixListener, SocketInode)> {
    let mut hidden = path.as_os_str().to_owned();
    hidden.push(".new");
    let _ = std::fs::remove_file(&hidden);
    let listener = UnixListener::bind(&hidden)?;
    std::fs::set_permissions(&hidden, std::fs::Permissions::from_mode(0o600))?;
    std::fs::rename(&hidden, path)?;
    listener.set_nonblocking(true)?;
    Ok((listener, place(path)?))
}

/// Device and inode of the socket's file.
type SocketInode = (u64, u64);

fn place(path: &Path) -> io::Result<SocketInode> {
    let known = std::fs::symlink_metadata(path)?;
    Ok((known.dev(), known.ino()))
}

/// The state of the server thread.
struct ServerLoop {
    peer: ServerPort,
    facts: Facts,
    logger: Logger,
    hooks: ServerHooks,
    /// Set when there is a new event.
    news: Option<Arc<Wake>>,
    clients: Vec<ClientConn>,
    own_calls: OwnCalls,
    next: u32,
    path: PathBuf,
    place: SocketInode,
    /// When the socket file was last checked.
    socket_checked: Instant,
    /// Recreating the socket has failed, and this was logged.
    lost: bool,
    /// Receives the outcome of the resource change in progress.
    changing: Option<Receiver<ControlReply>>,
    orders: OpenOrders,
    /// The daemon is shutting down, and the expected effect on clients was logged.
    is_ending: bool,
}

impl ServerLoop {
    fn serve(mut self, mut listener: UnixListener) {
        while !self.peer.wakeups.end.load(Ordering::Acquire) {
            self.wait(&listener);
            hush(&self.peer.wakeups.server);
            if let Some(anew) = self.restore_socket() {
                listener = anew;
            }
            self.admit(&listener);
            if self.peer.wakeups.reload.swap(false, Ordering::AcqRel) {
                self.reload(false, false);
            }
            self.changed();
            self.answers();
            self.serve_own_calls();
            for index in 0..self.clients.len() {
                self.serve_client(index);
            }
            for client in self.clients.extract_if(.., |client| client.gone) {
                if let ClientWait::Reply(id, _) = client.waiting {
                    self.orders.interrupt_drill(id);
                }
            }
            if self.orders.take_poll() {
                self.peer.request_snapshot();
            }
        }
        // Deliver the engine's final replies, such as the reply to `stop`.
        self.changed();
        self.answers();
    }

    fn wait(&mut self, listener: &UnixListener) {
        let mut fds = vec![
            PollFd::new(&self.peer.wakeups.server, PollFlags::IN),
            PollFd::new(listener, PollFlags::IN),
        ];
        // Needed only for clients that follow events.
        let follows = self.clients.iter().any(|client| client.follows.is_some());
        let news = self.news.as_ref().filter(|_| follows);
        fds.extend(news.map(|news| PollFd::from_borrowed_fd(news.as_fd(), PollFlags::IN)));
        let own = fds.len();
        for client in &self.clients {
            fds.push(PollFd::from_borrowed_fd(client.stream.as_fd(), client.events()));
        }
        // Without clients, wake up only to check that the socket file still exists.
        let timeout = match self.clients.is_empty() && self.own_calls.is_empty() {
            true => SOCKET_CHECK_INTERVAL,
            // More events are pending than fit into one reply.
            false if self.clients.iter().any(|client| self.is_behind(client)) => Duration::ZERO,
            false => Duration::from_millis(500),
        };
        let timeout = self.orders.next_poll().map_or(timeout, |next| next.min(timeout));
        let timeout = Timespec::try_from(timeout).ok();
        let _ = poll(&mut fds, timeout.as_ref());
        let ended = PollFlags::HUP | PollFlags::ERR;
        let ended: Vec<bool> =
            fds.iter().skip(own).map(|fd| fd.revents().intersects(ended)).collect();
        for (client, ended) in self.clients.iter_mut().zip(ended) {
            // Drop a waiting client that has hung up. Otherwise `poll` would keep returning
            // immediately, and this thread would spin.
            client.gone |= ended && client.waiting != ClientWait::Nothing;
        }
        self.news.iter().for_each(|news| news.clear());
    }

    /// Recreates the socket if its file was removed: without it no command reaches the daemon.
    fn restore_socket(&mut self) -> Option<UnixListener> {
        if self.socket_checked.elapsed() < SOCKET_CHECK_INTERVAL {
            return None;
        }
        self.socket_checked = Instant::now();
        if place(&self.path).is_ok_and(|place| place == self.place) {
            return None;
        }
        let restored = (self.hooks.restore)()
            .and_then(|()| bind_private(&self.path).map_err(|error| error.to_string()));
        let path = self.path.display();
        match restored {
            Ok((listener, place)) => {
                let problem = latido_messages::msg!(problem_runtime_removed, path);
                self.logger.say(Level::Error, problem.to_string());
                self.facts.defects.set((ProblemKind::RuntimeDir, "removed"), problem);
                (self.place, self.lost) = (place, false);
                Some(listener)
            }
            Err(error) => {
                if !std::mem::replace(&mut self.lost, true) {
                    self.logger.say(
                        Level::Error,
                        format!(
                            "{path} was removed while the daemon was running and cannot be \
                             recreated ({error}): commands cannot reach the daemon; send SIGTERM \
                             to process {}, then restart the service",
                            self.facts.supervisor.unwrap_or_else(std::process::id)
                        ),
                    );
                }
                None
            }
        }
    }

    fn admit(&mut self, listener: &UnixListener) {
        loop {
            let stream = match listener.accept() {
                Ok((stream, _)) => stream,
                Err(error) if error.kind() == std::io::ErrorKind::WouldBlock => return,
                // Without descriptors, the socket stays readable.
                Err(_) => return std::thread::sleep(Duration::from_millis(200)),
            };
            if stream.set_nonblocking(true).is_err() {
                continue;
            }
            let mut client = ClientConn::new(stream);
            if self.clients.len() < CLIENTS {
                self.clients.push(client);
            } else {
                client.reply(&ControlReply::refused(
                    msg!(refusal_too_many),
                    msg!(refusal_too_many_fix),
                ));
            }
        }
    }

    fn serve_client(&mut self, index: usize) {
        let now = Instant::now();
        let client = &mut self.clients[index];
        client.push();
        if client.waiting == ClientWait::Nothing && client.output.is_empty() {
            client.pull();
        }
        let overdue = match client.waiting {
            ClientWait::Nothing | ClientWait::Change => false,
            ClientWait::Snapshot(since) | ClientWait::Reply(_, since) => now - since > ENGINE,
        };
        if overdue {
            if let ClientWait::Reply(id, _) = client.waiting {
                self.orders.withdraw(id);
            }
            client.reply(&ControlReply::refused(
                msg!(refusal_engine_silent, seconds = ENGINE.as_secs()),
                msg!(refusal_engine_silent_fix),
            ));
        }
        // One request per client and iteration, so that no client starves the others.
        if let Some(line) = client.line() {
            match parse(&line) {
                Ok(request) => self.request(index, &request, now),
                Err(answer) => self.clients[index].reply(&answer),
            }
        }
        self.send_events(index, now);
        let client = &mut self.clients[index];
        if client.waiting == ClientWait::Change {
            client.active = now;
        }
        client.gone |= now.saturating_duration_since(client.active) > IDLE;
    }

    fn request(&mut self, index: usize, request: &ControlRequest, now: Instant) {
        let (client, journal) = (&mut self.clients[index], self.logger.journal());
        if client.may.is_some_and(|may| !may.contains(&request.command)) {
            let fix = msg!(refusal_restricted_fix);
            return client.reply(&ControlReply::refused(msg!(refusal_restricted), fix));
        }
        history::command(request, || user::behind(&client.stream), journal);
        match ControlCommand::parse(request, &self.facts) {
            Ok(command) => self.carry_out(index, command, now),
            Err(refusal) => client.reply(&refusal),
        }
    }

    fn carry_out(&mut self, index: usize, command: ControlCommand<'_>, now: Instant) {
        let (client, journal) = (&mut self.clients[index], self.logger.journal());
        match command {
            ControlCommand::Status => {
                client.waiting = ClientWait::Snapshot(now);
                self.peer.request_snapshot();
            }
            ControlCommand::Reload { is_verified, is_forced } => {
                match self.reload(is_verified, is_forced) {
                    Some(answer) => self.clients[index].reply(&answer),
                    None => self.clients[index].waiting = ClientWait::Change,
                }
            }
            ControlCommand::Restrict(companion) => {
                client.may = Some(crate::children::companions::allowed_requests(companion));
                client.reply(&ControlReply::done(None));
            }
            ControlCommand::Events { since, follow } => {
                client.reply_events((since, follow), journal, now);
            }
            ControlCommand::Settings(companion) => {
                self.hooks.send_settings(companion, client, &self.facts);
            }
            ControlCommand::UseUplink(name) => {
                client.reply_with((self.hooks.use_uplink)(name).map(|()| {
                    self.facts.reported.want_uplink(name.map(str::to_owned));
                    ControlReply::done(None)
                }));
            }
            ControlCommand::Kind(request) => {
                let answer = KINDS.iter().find_map(|kind| kind.answer(request, &self.facts.kinds));
                client.reply_with(
                    answer
                        .ok_or_else(|| ControlReply::no("unknown request", "see `latido --help`")),
                );
            }
            ControlCommand::Direct(command) => {
                let (answer, order) = direct_requests::answer(command, journal, &self.facts);
                if let Some(order) = order {
                    let _ = self.peer.commands.enqueue((
                        crate::state::engine_channel::NOBODY,
                        Command::Everywhere(order),
                    ));
                    ring(&self.peer.wakeups.engine);
                }
                client.reply(&answer);
            }
            ControlCommand::Order(order) => {
                let id = self.next_id();
                self.clients[index].waiting = ClientWait::Reply(id, now);
                self.begin(id, order);
            }
        }
    }

    /// Serves the engine's own threads. They give only orders for the core, and drills.
    fn serve_own_calls(&mut self) {
        for (request, answer) in self.own_calls.admit(|| self.peer.request_snapshot()) {
            history::command(&request, || None, self.logger.journal());
            match ControlCommand::parse(&request, &self.facts) {
                Ok(ControlCommand::Order(order)) => {
                    let id = self.next_id();
                    self.own_calls.await_reply(id, answer);
                    self.begin(id, order);
                }
                Ok(_) => {}
                Err(refusal) => _ = answer.try_send(refusal),
            }
        }
        self.own_calls.expire(ENGINE).into_iter().for_each(|id| self.orders.withdraw(id));
    }

    fn next_id(&mut self) -> u32 {
        let id = self.next;
        self.next = self.next.wrapping_add(1) % crate::state::engine_channel::NOBODY;
        id
    }

    /// Begins an order, whose reply goes to the caller that waits for `id`.
    fn begin(&mut self, id: u32, order: CoreOrder<'_>) {
        let action = match order {
            CoreOrder::Command(command, request) => {
                let is_followed = self.orders.begin(id, request, command);
                (!is_followed).then_some(OrderAction::Send(id, command))
            }
            CoreOrder::Drill(request) => {
                self.orders.begin_drill(id, request).map(|reply| OrderAction::Answer(id, reply))
            }
        };
        action.into_iter().for_each(|action| self.act(action));
    }

    fn act(&mut self, action: OrderAction) {
        match action {
            OrderAction::Send(id, command) => {
                direct_requests::prepare(command, &self.facts);
                if self.peer.commands.enqueue((id, command)).is_err() {
                    self.orders.forget(id);
                    let (why, fix) = (msg!(refusal_engine_busy), msg!(refusal_engine_busy_fix));
                    self.act(OrderAction::Answer(id, ControlReply::refused(why, fix)));
                }
                ring(&self.peer.wakeups.engine);
            }
            OrderAction::Answer(id, reply) => {
                let waits = |client: &&mut ClientConn| match client.waiting {
                    ClientWait::Reply(asked, _) => asked == id,
                    _ => false,
                };
                self.clients.iter_mut().filter(waits).for_each(|client| client.reply(&reply));
                self.own_calls.send_reply(id, &reply);
            }
            OrderAction::Log(level, text) => {
                if let Some(journal) = self.logger.journal() {
                    let word = latido_api::states::StateWord::from(level);
                    journal.add(Record::saying("command", word.as_str(), &text));
                }
                self.logger.say(level, text);
            }
        }
    }

    /// Whether a client that follows events has events pending and can receive them now.
    fn is_behind(&self, client: &ClientConn) -> bool {
        let idle = client.waiting == ClientWait::Nothing && client.output.is_empty();
        let last = self.logger.journal().map_or(0, Journal::last);
        idle && client.follows.is_some_and(|(reports, _)| reports < last)
    }

    /// Sends new events, or an empty list as a keep-alive, to a client that follows events.
    fn send_events(&mut self, index: usize, now: Instant) {
        let behind = self.is_behind(&self.clients[index]);
        let client = &mut self.clients[index];
        let Some((last, reports)) = client.follows else { return };
        let idle = client.waiting == ClientWait::Nothing && client.output.is_empty();
        let Some(journal) = self.logger.journal().filter(|_| idle) else { return };
        if behind || now.saturating_duration_since(reports) >= ALIVE {
            let report = history::events(Some(journal), last);
            let last = report.events.last().map_or(last, |event| event.number);
            client.follows = Some((last, now));
            client.send_line(&report);
        }
    }

    /// Reloads the configuration. Returns `None` if [`ServerLoop::changed`] will send the reply
    /// later.
    fn reload(&mut self, sure: bool, is_forced: bool) -> Option<ControlReply> {
        if self.changing.is_some() {
            return Some(self.report_reload(ControlReply::no(
                "an earlier reload is still stopping removed resources or waiting for a start",
                "see `latido status`; reload again when that is done",
            )));
        }
        self.facts.obstacles.force_reload(is_forced);
        let answer = match (self.hooks.reload)(sure) {
            Ok(Reloaded::Done(facts, answer)) => {
                self.logger.rename(facts.names.clone());
                self.facts = *facts;
                answer
            }
            Ok(Reloaded::Rest(rest)) => match self.change(rest) {
                Ok(()) => return None,
                Err(error) => ControlReply::no(
                    format!("nothing was changed: cannot start a thread: {error}"),
                    "check `ulimit -u` and free memory",
                ),
            },
            Err(answer) => answer,
        };
        Some(self.report_reload(answer))
    }

    /// Runs the slow part of a reload on a separate thread, because it may block on scripts.
    fn change(&mut self, rest: Box<dyn FnOnce() -> ControlReply + Send>) -> io::Result<()> {
        let (done, outcome) = sync_channel(1);
        let wakeups = self.peer.wakeups.clone();
        let journal = self.logger.journal().cloned();
        let work = move || {
            let answer = rest();
            // Flush the events before a restart: the engine exits at once, and would lose them.
            if let Some(journal) = journal.filter(|_| answer.restarts) {
                journal.finish(NOTED);
            }
            while answer.restarts && !disk_writes::pause_within(DISK_PATIENCE) {
                log::warn!("the reload waits for a disk that does not respond: see `dmesg`");
            }
            let _ = done.send(answer);
            ring(&wakeups.server);
        };
        threads::CHANGE.start(work)?;
        self.changing = Some(outcome);
        Ok(())
    }

    /// Replies to the clients when the slow part of a reload has finished, and only then signals
    /// the engine, which restarts immediately with the new configuration.
    fn changed(&mut self) {
        let Some(answer) = self.changing.as_ref().and_then(|outcome| outcome.try_recv().ok())
        else {
            return;
        };
        self.changing = None;
        let restarts = answer.restarts;
        let answer = self.report_reload(answer);
        for client in self.clients.iter_mut().filter(|asker| asker.waiting == ClientWait::Change) {
            client.reply(&answer);
        }
        self.peer.wakeups.restart.fetch_or(restarts, Ordering::AcqRel);
        ring(&self.peer.wakeups.engine);
    }

    fn report_reload(&self, answer: ControlReply) -> ControlReply {
        self.facts.reported.count_reload();
        self.logger.reopen();
        if answer.ok {
            let note = answer.note.as_deref().unwrap_or("applied");
            self.logger.say(Level::Notice, format!("configuration reloaded: {note}"));
        } else {
            self.logger.say(
                Level::Error,
                format!(
                    "configuration not changed: {}; {}",
                    answer.why.as_deref().unwrap_or("it is invalid"),
                    answer.fix.as_deref().unwrap_or("run `latido check`")
                ),
            );
        }
        answer
    }

    /// Forwards the engine's replies.
    fn answers(&mut self) {
        while let Some(order) = self.peer.orders.dequeue() {
            direct_requests::obey(order, &self.facts);
        }
        while let Some((id, reply)) = self.peer.replies.dequeue() {
            self.orders.replied(id, reply, &self.facts).into_iter().for_each(|it| self.act(it));
        }
        let mut newest: Option<Snapshot> = None;
        while let Some(snapshot) = self.peer.snapshots.dequeue() {
            newest = Some(snapshot);
        }
        let Some(snapshot) = newest else { return };
        let waits = |client: &ClientConn| matches!(client.waiting, ClientWait::Snapshot(_));
        let begins_to_end =
            snapshot.status.shutting_down && !std::mem::replace(&mut self.is_ending, true);
        let is_wanted = self.clients.iter().any(waits) || !self.own_calls.is_empty();
        if !is_wanted && self.orders.is_empty() && !begins_to_end {
            return;
        }
        let events = self.logger.history().last(HISTORY);
        let reply = report::build(&snapshot, &self.facts, events, self.logger.file_problem());
        let reply = Arc::new(reply);
        self.own_calls.send_status(&reply);
        for client in &mut self.clients {
            match client.waiting {
                ClientWait::Snapshot(_) => client.reply(&*reply),
                // The engine is responding, so do not time out the client's order.
                ClientWait::Reply(id, _) if self.orders.has(id) => {
                    client.active = Instant::now();
                    client.waiting = ClientWait::Reply(id, client.active);
                }
                _ => {}
            }
        }
        self.orders
            .advance(&reply, snapshot.at, &self.facts)
            .into_iter()
            .for_each(|it| self.act(it));
        if begins_to_end {
            for loss in forecast::of_stop(&reply) {
                self.logger.say(Level::Warning, format!("stopping Latido here: {loss}"));
            }
        }
    }
}

#[cfg(test)]
mod tests;
