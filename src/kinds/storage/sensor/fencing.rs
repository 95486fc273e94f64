//! The thread that coordinates DRBD's `fence-peer` handler, this node's disks and the core's
//! requests.
//!
//! It asks a peer to mark its data as outdated while the handler waits, and afterwards until DRBD
//! reconnects. DRBD's metadata records that the peer is outdated, so the request resumes after a
//! reboot without a state file. The thread also carries out the peers' requests.
use super::answer::{self, OutdateContext};
use super::call::{HandlerCall, HandlerResult, UNREACHABLE};
use super::disk_list::SharedDisk;
use super::frozen::{FreezeState, is_leaving_for};
use super::own_copy::OwnCopy;
use super::requests::{DiskRequests, PairState, disk_id};
use super::socket::{DiskOrder, HandlerConn, HandlerSocket};
use super::staleness;
use crate::drbd::{self, DrbdPeer, DrbdResource, DrbdState, UNFENCED};
use latido_api::Level;
use latido_api::problems::ProblemKind;
use latido_config::Rule;
use latido_core::Config;
use latido_core::id::NodeId;
use latido_core::outdating::{Answer, CopyInput, Request, Step};
use latido_core::proofs::CopyObjection;
use latido_driver::state::Defects;
use latido_driver::state::EngineHandle;
use latido_driver::state::SensorEvent;
use latido_driver::{NodeLog, SensorContext};
use latido_messages::msg;
use latido_platform::mailbox::Sender;
use latido_platform::process::wait_readable;
use latido_platform::threads;
use rustix::fd::AsFd;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::SyncSender;
use std::time::{Duration, Instant};

/// Polling intervals: `SOON` while a handler is waiting, `LATER` otherwise.
const SOON: Duration = Duration::from_millis(200);
const LATER: Duration = Duration::from_secs(5);
/// The time allowed for DRBD to detect a lost connection. Detection takes up to `ping-int` plus
/// `ping-timeout`, 10.5 s by default.
const NOTICES: Duration = Duration::from_secs(30);

/// One DRBD resource and one peer that may use it.
struct DrbdPair {
    resource: String,
    node: (NodeId, String),
    /// Our request to the peer.
    request: Option<Request>,
    /// The peer's latest request: its number, when it was first seen, and the answer.
    served: Option<(u32, Instant, Answer)>,
    calls: Vec<(HandlerCall, HandlerConn)>,
    /// The calls that may make no request yet, each with its deadline.
    deferred: Vec<(HandlerConn, Instant)>,
    /// The peer is known to have all of this node's writes.
    in_sync: bool,
    freeze: FreezeState,
    /// `None` if the resource has more than two copies.
    copy: Option<OwnCopy>,
}

impl DrbdPair {
    fn has_call(&self) -> bool {
        !self.calls.is_empty() || !self.deferred.is_empty()
    }
}

struct DrbdFencing {
    pairs: Vec<DrbdPair>,
    rule: Rule,
    me: NodeId,
    voters: Vec<(NodeId, String)>,
    /// The default timeout of a call.
    timeout: Duration,
    /// The number of the last request.
    number: u32,
    board: Arc<DiskRequests>,
    socket: HandlerSocket,
    runtime: PathBuf,
    engine: EngineHandle,
    sender: Sender<SensorEvent>,
    logger: NodeLog,
    defects: Defects,
}

/// Starts the thread; `ready` is signalled once the core has the initial requests.
///
/// # Errors
/// Cannot start a thread, open a file descriptor or get random numbers.
pub(super) fn start(
    cx: &SensorContext<'_>,
    (disks, board): (Vec<SharedDisk>, Arc<DiskRequests>),
    ready: SyncSender<()>,
) -> io::Result<()> {
    let SensorContext { config, me, runtime, state_dir, .. } = *cx;
    let SensorContext { events: sender, engine, log: ref logger, defects, .. } = *cx;
    let mut random = [0; 4];
    rustix::rand::getrandom(&mut random, rustix::rand::GetRandomFlags::empty())?;
    let pair = |disk: &SharedDisk, node: &(NodeId, String)| DrbdPair {
        resource: disk.name.clone(),
        node: node.clone(),
        request: None,
        served: None,
        calls: Vec::new(),
        deferred: Vec::new(),
        in_sync: false,
        freeze: FreezeState::recall(runtime, &disk.name),
        copy: (disk.peers.len() == 1)
            .then(|| OwnCopy::load((config, me), &disk.name, disk.addresses.clone(), state_dir)),
    };
    let pairs = disks.iter().flat_map(|disk| disk.peers.iter().map(|node| pair(disk, node)));
    let witnesses = (0..).map_while(Config::witness).zip(config.witnesses.clone());
    let mut fencing = DrbdFencing {
        pairs: pairs.collect(),
        rule: config.rule,
        me: NodeId::new(me).ok_or(io::ErrorKind::InvalidInput)?,
        voters: NodeId::all().zip(config.nodes.clone()).chain(witnesses).collect(),
        defects: defects.clone(),
        timeout: NOTICES + config.timing.dead,
        number: u32::from_le_bytes(random),
        board,
        socket: HandlerSocket::new(runtime),
        runtime: runtime.to_owned(),
        engine: engine.clone(),
        sender: sender.clone(),
        logger: logger.clone(),
    };
    threads::DRBD_FENCING.start(move || {
        for SharedDisk { name, groups, .. } in disks {
            fencing.report_step(Step::Disk(disk_id(&name), groups));
            fencing.report_in_sync(&name);
        }
        fencing.report_copies(|copy, _, peer| copy.begin(peer).collect());
        fencing.turn(true);
        let _ = ready.try_send(());
        drop(ready);
        loop {
            let news = fencing.wait();
            fencing.turn(news);
        }
    })?;
    Ok(())
}

/// Whether the DRBD host name `host` refers to `node`. Either name may include a domain.
fn is_named(host: &str, node: &str) -> bool {
    let short = |name: &str| name.split('.').next().unwrap_or_default().to_lowercase();
    let one_is_short = !host.contains('.') || !node.contains('.');
    host.eq_ignore_ascii_case(node) || one_is_short && short(host) == short(node)
}

impl DrbdFencing {
    /// Waits for an event or a timeout. Returns whether DRBD's state must be read in any case.
    fn wait(&mut self) -> bool {
        let waits = self.pairs.iter().any(|pair| pair.has_call() || pair.freeze.is_recent());
        let begun = Instant::now();
        loop {
            let polls = self.pairs.iter().flat_map(|it| &it.copy).any(OwnCopy::awaits_writes);
            let (step, since) = (if waits || polls { SOON } else { LATER }, Instant::now());
            wait_readable(&[Some(self.board.wake.as_fd()), self.socket.fd()], Some(step));
            let is_woken = since.elapsed() < step;
            self.report_copies(|copy, _, _| Vec::from_iter(copy.look_for_writes()));
            if is_woken || waits || begun.elapsed() >= LATER {
                break;
            }
        }
        self.board.wake.clear();
        begun.elapsed() < LATER
    }

    fn turn(&mut self, news: bool) {
        // Accept calls first: DRBD changes its state before it calls the handler.
        let mut conns = Vec::from_iter(self.pairs.iter_mut().flat_map(|it| it.deferred.drain(..)));
        for order in self.socket.accept_pending(&self.logger) {
            match order {
                DiskOrder::Call(conn) => {
                    let end = Instant::now() + conn.limit.unwrap_or(self.timeout);
                    conns.push((conn, end));
                }
                DiskOrder::Accept(name) => self.report_copies(|_, resource, _| {
                    Vec::from_iter((resource == name).then_some(CopyInput::Accept))
                }),
            }
        }
        let states = self.board.states();
        let is_open = |PairState { exchange: one, .. }: &PairState| {
            one.ours.is_some() || one.theirs.is_some() && !one.answer.is_final()
        };
        let is_frozen = self.pairs.iter().any(|pair| pair.freeze != FreezeState::Normal);
        if !news && !is_frozen && conns.is_empty() && !states.iter().any(is_open) {
            return;
        }
        let drbd_state = drbd::picture().map_err(String::from);
        if let Ok(state) = &drbd_state {
            // Report this before any request, so that the core's doubt is known with the reply.
            self.report_copies(|copy, name, _| {
                Vec::from_iter(copy.follow(state.of(name).as_ref()))
            });
        }
        for (conn, end) in conns {
            match drbd_state.as_ref().map(|drbd_state| self.place(&conn, drbd_state)) {
                Ok(Ok((index, data))) => self.admit((index, &states[index]), &data, (conn, end)),
                Ok(Err(verdict)) => self.end(conn, &verdict),
                Err(why) => self.end(conn, &HandlerResult::new(UNFENCED, why.clone())),
            }
        }
        for (index, state) in states.iter().enumerate() {
            let resource = &self.pairs[index].resource;
            let data =
                drbd_state.as_ref().map(|drbd_state| drbd_state.of(resource)).map_err(Clone::clone);
            if let Ok(data) = &data {
                self.follow(index, data.as_ref());
            }
            self.evaluate(index, data.clone().ok().flatten().as_ref());
            if let Ok(Some(data)) = &data {
                self.release_if_due(index, data);
            }
            if let Some(request) = state.exchange.theirs {
                self.serve(index, data, request);
            }
        }
        self.report_problems(&states, &drbd_state.unwrap_or_default());
    }

    /// Whether to fail the pending writes, so that the peer's copy stays current for a move.
    fn gives_way(&self, index: usize, data: &DrbdResource) -> bool {
        let DrbdPair { node: (_, peer), in_sync, request, .. } = &self.pairs[index];
        let has_all_writes = data.is_frozen() && data.peers.len() == 1 && *in_sync;
        has_all_writes
            && request.is_none()
            && self.engine.status().is_some_and(|it| is_leaving_for(peer, &data.name, &it))
    }

    fn release_if_due(&mut self, index: usize, data: &DrbdResource) {
        let is_asking = |pair: &DrbdPair| pair.resource == data.name && pair.has_call();
        // Under `assume-dead`, a disk is released only after it has given way.
        let stays =
            self.rule == Rule::AssumeDead && self.pairs[index].freeze == FreezeState::Normal;
        if stays || self.pairs.iter().any(is_asking) {
            return;
        }
        self.pairs[index].freeze.advance(data, (&self.runtime, &self.engine), &self.logger);
    }

    /// Passes on what `inputs` returns for each copy, given its resource and the other node.
    fn report_copies(&mut self, inputs: impl Fn(&mut OwnCopy, &str, NodeId) -> Vec<CopyInput>) {
        for DrbdPair { resource, node, copy, .. } in &mut self.pairs {
            for input in copy.iter_mut().flat_map(|copy| inputs(copy, resource, node.0)) {
                // Ignore a failure: the engine is exiting, and this thread with it.
                let _ = self.sender.put(SensorEvent::Copy(disk_id(resource), input));
            }
        }
    }

    /// Saves the doubts, and reports which copies cannot be served.
    fn report_problems(&mut self, states: &[PairState], drbd_state: &DrbdState) {
        let votes = states.first().filter(|_| self.rule != Rule::AssumeDead).map(|it| it.votes);
        let too_old =
            self.voters.iter().filter(|(id, _)| votes.is_some_and(|it| it.too_old.contains(*id)));
        let mut problems: Vec<_> =
            too_old.map(|(_, voter)| msg!(drbd_voter_too_old, voter)).collect();
        for (DrbdPair { resource: name, node, copy, .. }, state) in
            self.pairs.iter_mut().zip(states)
        {
            // Until the core has heard of the copy, it does not have the saved doubt either.
            let Some(copy) = copy.as_mut().filter(|_| state.standing.has_begun) else { continue };
            let unsaved = copy.save(state.standing.doubt).err();
            problems.extend(unsaved.map(|why| msg!(drbd_copy_unsaved, name = *name, why)));
            problems.extend(drbd_state.of(name).and_then(|data| {
                staleness::problem(self.rule, (&data, copy.is_volume), (&node.1, state))
            }));
        }
        super::set_problems(&self.defects, (ProblemKind::DiskCopy, "votes"), problems);
    }

    /// DRBD's connection to a pair's node. In DRBD 8.4 the connection has no name.
    fn peer<'a>(&self, index: usize, data: &'a DrbdResource) -> Option<&'a DrbdPeer> {
        let named = data.peers.iter().find(|peer| is_named(&peer.name, &self.pairs[index].node.1));
        let nameless =
            |peer: &&DrbdPeer| !self.pairs.iter().any(|it| is_named(&peer.name, &it.node.1));
        named.or(data.peers.first().filter(|_| data.peers.len() == 1).filter(nameless))
    }

    /// Returns the index of the pair that a handler call refers to, and the state of its resource.
    /// Returns `Err` with the call's result if the call can be answered immediately.
    fn place(
        &self,
        conn: &HandlerConn,
        state: &DrbdState,
    ) -> Result<(usize, DrbdResource), HandlerResult> {
        let no = |why: String| HandlerResult::new(UNFENCED, why);
        let (name, host) = (&conn.resource, &conn.peer);
        let all = || (0..self.pairs.len()).filter(|index| self.pairs[*index].resource == *name);
        if all().count() == 0 {
            return Err(no("no group on this node shares it with another node".to_owned()));
        }
        let data =
            state.of(name).ok_or_else(|| no(format!("{name} is down here: drbdadm up {name}")))?;
        let named = all().find(|index| is_named(host, &self.pairs[*index].node.1));
        let only = all().next().filter(|_| all().count() == 1 && data.peers.len() <= 1);
        if let Some(index) = named.or(only) {
            return Ok((index, data));
        }
        if data.peers.len() > 1
            && !host.is_empty()
            && all().all(|it| self.peer(it, &data).is_some())
        {
            let why = format!("{host} is not one of the nodes that may run the group");
            return Err(HandlerResult::new(UNREACHABLE, why));
        }
        Err(no(format!(
            "unknown node `{host}`: use the same names for DRBD's hosts and Latido's nodes"
        )))
    }

    /// Refuses, defers or begins a handler call, which must be answered by `end`.
    fn admit(
        &mut self,
        (index, state): (usize, &PairState),
        data: &DrbdResource,
        (conn, end): (HandlerConn, Instant),
    ) {
        let verdict = staleness::may_ask(self.rule, data, state);
        if matches!(verdict, Ok(()) | Err(CopyObjection::Awaited)) && self.gives_way(index, data) {
            let pair = &mut self.pairs[index];
            if pair.freeze != FreezeState::Released {
                pair.freeze = FreezeState::Refused;
            }
            let why = format!("this node has no network, so {} takes over", pair.node.1);
            return self.end(conn, &HandlerResult::new(UNFENCED, why));
        }
        match verdict {
            Ok(()) => self.begin(index, data, (conn, end)),
            Err(CopyObjection::Awaited) if Instant::now() < end => {
                self.pairs[index].deferred.push((conn, end));
            }
            Err(objection) => {
                let (peer, report) = (&*self.pairs[index].node.1, self.engine.status());
                let verdict = HandlerResult::refused(objection, (peer, data), report.as_deref());
                self.note_verdict(index, data, &verdict);
                self.end(conn, &verdict);
            }
        }
    }

    /// Starts processing a handler call. Each call creates a new request, because an earlier answer
    /// may be stale.
    fn begin(&mut self, index: usize, data: &DrbdResource, (conn, end): (HandlerConn, Instant)) {
        let written = data.primary || self.pairs[index].request.is_some_and(|it| it.written);
        self.number = self.number.wrapping_add(1);
        self.request(index, Some(Request { number: self.number, written }));
        let limit = end.saturating_duration_since(Instant::now());
        let pair = &mut self.pairs[index];
        pair.calls.push((HandlerCall::new(&pair.node.1, self.rule, Instant::now(), limit), conn));
        if pair.freeze != FreezeState::Released {
            pair.freeze = FreezeState::Normal;
        }
    }

    /// Creates or withdraws the request according to DRBD's own state.
    fn follow(&mut self, index: usize, data: Option<&DrbdResource>) {
        let peer = data.and_then(|data| self.peer(index, data));
        if let Some(in_sync) =
            data.zip(peer).and_then(|(data, peer)| staleness::is_in_sync(data, peer))
        {
            self.set_in_sync(index, in_sync);
        }
        let is_asking = self.pairs[index].has_call();
        if !data.is_some_and(|data| data.is_up_to_date() || is_asking && data.is_consistent())
            || peer.is_some_and(DrbdPeer::is_connected)
        {
            self.request(index, None);
        } else if self.pairs[index].request.is_none() && peer.is_some_and(DrbdPeer::is_outdated) {
            self.number = self.number.wrapping_add(1);
            self.request(index, Some(Request { number: self.number, written: true }));
        }
    }

    /// Completes each of a pair's handler calls whose result is known.
    fn evaluate(&mut self, index: usize, data: Option<&DrbdResource>) {
        let calls = std::mem::take(&mut self.pairs[index].calls);
        if calls.is_empty() {
            return;
        }
        // Read the report first: if it calls the peer dead, what follows from that is published.
        let report = self.engine.status();
        let PairState { exchange, votes, standing } = self.board.states()[index];
        for (mut call, conn) in calls {
            let (Some(data), Some(request)) = (data, self.pairs[index].request) else {
                let why = "its state changed during the call".to_owned();
                self.end(conn, &HandlerResult::new(UNFENCED, why));
                continue;
            };
            // Use the reply only if it is for this request: the core may still show an earlier one.
            let present = exchange.ours.is_some_and(|ours| ours.number == request.number);
            let (reply, votes) = if present { (exchange.reply, votes) } else { Default::default() };
            let report = report.as_deref().filter(|_| present);
            let verdict = call.evaluate(data, (reply, votes, standing), report, Instant::now());
            let Some(verdict) = verdict else {
                self.pairs[index].calls.push((call, conn));
                continue;
            };
            self.note_verdict(index, data, &verdict);
            let written = verdict.lets_write() || request.written && !verdict.yields;
            self.request(index, written.then_some(Request { written, ..request }));
            self.end(conn, &verdict);
        }
    }

    fn note_verdict(&mut self, index: usize, data: &DrbdResource, verdict: &HandlerResult) {
        // Under `assume-dead`, a peer that merely does not answer may yet reconnect.
        let is_final = self.rule != Rule::AssumeDead || verdict.defers_to_peer();
        if verdict.lets_write() {
            self.set_in_sync(index, false);
        } else if data.is_frozen() && is_final && self.pairs[index].freeze != FreezeState::Released
        {
            self.pairs[index].freeze = FreezeState::Refused;
        }
    }

    fn end(&self, conn: HandlerConn, verdict: &HandlerResult) {
        let HandlerResult { code, why, .. } = verdict;
        let level = if verdict.lets_write() { Level::Notice } else { Level::Warning };
        let why = format!("the fence-peer handler exits with {code}: {why}");
        let text = format!("DRBD resource {}: {why}", conn.resource);
        self.logger.say(level, text.clone());
        conn.answer(*code, &text);
    }

    /// Carries out the peer's request to outdate the local disk, unless it already has a final
    /// answer, and reports the answer.
    fn serve(
        &mut self,
        index: usize,
        data: Result<Option<DrbdResource>, String>,
        request: Request,
    ) {
        let pair = &self.pairs[index];
        let served = pair.served.filter(|(number, ..)| *number == request.number);
        let (_, since, before) = served.unwrap_or((0, Instant::now(), Answer::Pending));
        let known = OutdateContext {
            ahead: pair.request.is_some_and(|ours| ours.written),
            promoting: self.pairs.iter().any(|it| it.resource == pair.resource && it.has_call()),
            settled: before == Answer::Primary || since.elapsed() >= NOTICES,
        };
        let (name, node) = (&pair.resource, &pair.node.1);
        let done = match data {
            _ if before.is_final() => Ok(before),
            Ok(Some(data)) => self.mark(index, &data, known),
            Ok(None) => answer::mark_down(name, request),
            Err(why) => Err(why),
        };
        let answer = *done.as_ref().unwrap_or(&Answer::Failed);
        let text = match done {
            _ if answer == before => None,
            Ok(Answer::Outdated) => Some(super::outdated(name, node)),
            Ok(_) => None,
            Err(why) => Some(format!(
                "DRBD resource {name}: cannot mark it as outdated as {node} requested: {why}"
            )),
        };
        text.into_iter().for_each(|text| self.logger.say(Level::Warning, text));
        // Report even an unchanged answer: the core may have dropped and re-received the request.
        self.report_step(Step::Answer(disk_id(name), pair.node.0, request.number, answer));
        self.pairs[index].served = Some((request.number, since, answer));
    }

    /// Marks a resource that is up as outdated if necessary, and returns the answer. Success is
    /// confirmed by reading DRBD's state again.
    fn mark(
        &self,
        index: usize,
        data: &DrbdResource,
        known: OutdateContext,
    ) -> Result<Answer, String> {
        let decide = |data: &DrbdResource| answer::decide(data, self.peer(index, data), known);
        if let Some(answer) = decide(data) {
            return Ok(answer);
        }
        let marked = answer::mark(data);
        let after = drbd::picture()?.of(&data.name);
        after.as_ref().and_then(decide).map_or_else(|| marked.map(|()| Answer::Failed), Ok)
    }

    fn request(&mut self, index: usize, request: Option<Request>) {
        if std::mem::replace(&mut self.pairs[index].request, request) != request {
            let DrbdPair { resource, node: (node, _), .. } = &self.pairs[index];
            self.report_step(Step::Ask(disk_id(resource), *node, request));
        }
    }

    fn set_in_sync(&mut self, index: usize, in_sync: bool) {
        if std::mem::replace(&mut self.pairs[index].in_sync, in_sync) != in_sync {
            self.report_in_sync(&self.pairs[index].resource);
        }
    }

    fn report_in_sync(&self, resource: &str) {
        let in_sync = self.pairs.iter().all(|pair| pair.resource != resource || pair.in_sync);
        self.report_step(Step::in_sync(disk_id(resource), self.me, in_sync));
    }

    fn report_step(&self, step: Step) {
        // Ignore a failure: the engine is exiting, and this thread with it.
        let _ = self.sender.put(SensorEvent::Disk(step));
    }
}
