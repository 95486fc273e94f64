//! The thread that reconciles the kernel's IPVS table with the state in [`Balancer`].
use super::connection_sync::{ResendFor, Resending, SyncDaemons, resend};
use super::drain_file::DrainSaver;
use super::drains::{DrainCounters, in_maintenance};
use super::isolation::{self, DirectedBy, Isolation, Resignation, ServedCounts};
use super::peers::{PeerExchange, PeerNotes};
use super::persistence::PersistenceRenewal;
use super::plan::{Exclusion, WantedEntry};
use super::record::IpvsRecord;
use super::sync_confirmation::SyncConfirmation;
use super::table::{ServiceTable, TableUpdate};
use super::{BalanceState, Balancer, DirectorRole, half_open, kernel, report};
use crate::note::{BalanceNote, SERVED_MAX};
use latido_api::Level;
use latido_api::event_log::{log_event, log_node_event};
use latido_config::{NodeConfig, StateFile, name_hash};
use latido_core::id::GroupId;
use latido_messages::{Message, msg};
use latido_platform::ipvs::IpvsService;
use latido_platform::netlink::{IpvsSocket, NetlinkResult, TableEdit};
use latido_platform::process::wait_readable;
use latido_platform::thread::lock;
use latido_platform::threads;
use rustix::fd::AsFd;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Interval between comparisons with the kernel's table; IPVS sends no notifications.
const COMPARE: Duration = Duration::from_secs(1);
/// Interval between inspections of the kernel's modules, settings and sync daemons.
const INSPECT: Duration = Duration::from_secs(5);
/// How long clients wait for connections to be sent when the director changes.
const RESEND_WAIT: Duration = Duration::from_millis(150);
/// How long an outgoing director keeps its table while a peer still receives its first copy of the
/// connections; deleting the table discards the unsent ones. Clients wait only as long as the
/// group's stop takes.
const FIRST_COPY_WAIT: Duration = Duration::from_secs(2);
/// After this time, a peer that has joined or given up the group can receive connections.
const PEER_READY: Duration = Duration::from_secs(1);
/// The time beyond `dead` that a restarted engine may need to start its groups again.
const RECLAIM: Duration = Duration::from_secs(5);

/// Where the director keeps its files.
#[derive(Clone, Copy, Debug)]
pub struct BalancePlaces<'a> {
    /// The runtime directory.
    pub runtime: &'a Path,
    /// The state directory.
    pub state: &'a Path,
}

/// An event for the engine.
#[derive(Debug)]
pub enum BalanceEvent {
    /// The note to send in heartbeats from now on.
    Note(BalanceNote),
    /// Whether this node can run the group.
    Able(GroupId, bool),
    /// The health of the group's virtual services has changed.
    Health(GroupId),
    /// Whether the named group's real servers are unreachable from this node but reachable from a
    /// peer.
    Isolated(String, bool),
}

/// The director's state for a group that has virtual services.
#[derive(Default)]
struct DirectedGroup {
    id: GroupId,
    name: String,
    /// The role in the last update.
    role: DirectorRole,
    /// The deadline for keeping the previous engine's table while the group is stopped. The group's
    /// addresses expire during a slow restart, and deleting the table would end all connections.
    keep_until: Option<Instant>,
    /// Set while this node, as the new director, links inherited connections to their servers.
    linking: Option<(Resending, Instant)>,
    /// When to resend its connections to the peers, and the progress of the last resend.
    resend_at: Option<Instant>,
    resending: Option<Resending>,
    renewal: PersistenceRenewal,
    /// Why the last update failed.
    error: Option<Message>,
    no_forwarding: Option<Message>,
    isolation: Isolation,
    resignation: Resignation,
    /// This node was already the director at the last inspection, so the group's scripts have had
    /// time to add their addresses.
    is_settled: bool,
}

impl DirectedGroup {
    fn is_resending(&self) -> bool {
        self.resending.as_ref().is_some_and(|it| !it.wait(Duration::ZERO))
    }

    fn renew_persistence(&mut self, shared: &Arc<Balancer>, state: &BalanceState) {
        let mut unused = Vec::new();
        for (plan, service) in state.services.iter().zip(&shared.config.services) {
            if plan.group == self.id.index() && service.rule.persistence.is_some() {
                unused.extend(plan.unused(service));
            }
        }
        let role = state.groups[self.id.index()].role;
        let is_ready =
            role != DirectorRole::Unknown && self.keep_until.is_none() && !self.is_resending();
        if is_ready
            && let Some(purpose) = self.renewal.update(unused, role == DirectorRole::Standby)
        {
            self.resending = Some(resend(shared, self.id.index(), purpose));
        }
    }
}

struct Director {
    shared: Arc<Balancer>,
    report: Box<dyn Fn(BalanceEvent) + Send>,
    groups: Vec<DirectedGroup>,
    tables: Vec<ServiceTable>,
    /// `None`: the kernel has no IPVS.
    socket: Option<IpvsSocket>,
    daemons: SyncDaemons,
    confirmation: Option<SyncConfirmation>,
    peers: PeerExchange,
    note: BalanceNote,
    /// The hashes of this machine's addresses that are real servers.
    own_servers: Vec<u32>,
    record: IpvsRecord,
    record_file: StateFile<IpvsRecord>,
    drains: DrainSaver,
    next_inspection: Instant,
    /// The maximum time between two nodes' checks of the same server.
    check_spread: Duration,
}

pub(super) fn start(
    shared: Arc<Balancer>,
    config: &NodeConfig,
    places: BalancePlaces<'_>,
    report: Box<dyn Fn(BalanceEvent) + Send>,
) -> io::Result<()> {
    let record_file = IpvsRecord::file(places.runtime);
    let record = record_file.load().unwrap_or_default();
    let name = format!("drains-{}-{}", config.cluster, config.nodes[shared.me]);
    let drains = DrainSaver::load(DrainCounters::file(places.state.join(name)));
    inherit(&shared, &record, &drains.saved);
    let services = &shared.config.services;
    let groups = GroupId::all().zip(&config.groups).filter_map(|(id, group)| {
        let name = services.iter().find(|it| it.group == group.name)?.group.clone();
        let keep_until =
            shared.has_inherited(id).then(|| Instant::now() + config.timing.dead + RECLAIM);
        let (isolation, resignation) =
            record.resigned.contains(&name).then(isolation::resigned).unwrap_or_default();
        Some(DirectedGroup {
            id,
            name,
            keep_until,
            isolation,
            resignation,
            ..DirectedGroup::default()
        })
    });
    let spreads = shared.config.checks().map(|it| it.every + it.timeout);
    let mut director = Director {
        report,
        groups: groups.collect(),
        tables: services.iter().map(|_| ServiceTable::default()).collect(),
        socket: None,
        daemons: SyncDaemons { ours: record.daemons, index: None },
        confirmation: SyncConfirmation::new(config, shared.me),
        peers: PeerExchange::new(config.timing.interval, record.dead_servers.clone()),
        note: BalanceNote {
            rules: shared.rules_digest,
            drains_digest: drains.saved.digest(),
            ..BalanceNote::default()
        },
        own_servers: Vec::new(),
        record,
        record_file,
        drains,
        next_inspection: Instant::now(),
        check_spread: spreads.max().unwrap_or_default() + config.timing.warn,
        shared: shared.clone(),
    };
    for group in &director.groups {
        director.find_obstacle(group);
        if director.record.resigned.contains(&group.name) {
            lock(&shared.state).groups[group.id.index()].has_resigned = true;
            (director.report)(BalanceEvent::Able(group.id, false));
        }
    }
    (director.report)(BalanceEvent::Note(director.note));
    let work = move || {
        loop {
            let (ended, began) = (lock(&shared.ended), Instant::now());
            if *ended {
                return;
            }
            shared.wake.clear();
            director.turn();
            drop(ended);
            // Pause to batch the check results of many servers, instead of using a whole CPU.
            if lock(&shared.state).groups.iter().all(|group| group.role == group.applied) {
                std::thread::sleep(began.elapsed().min(Duration::from_millis(20)));
            }
            let due = director.peers.due().map_or(COMPARE, |due| due.min(COMPARE));
            wait_readable(&[Some(shared.wake.as_fd())], Some(due));
        }
    };
    threads::DIRECTOR.start(work).map(drop)
}

/// Restores the previous engine's state.
fn inherit(shared: &Balancer, record: &IpvsRecord, drains: &DrainCounters) {
    let state = &mut *lock(&shared.state);
    state.drains = drains.clone();
    for (plan, service) in state.services.iter_mut().zip(&shared.config.services) {
        let key = service.rule.key;
        state.inherited.extend(record.services.contains(&key).then_some(plan.group));
        for (_, address, healthy) in record.health.iter().filter(|it| it.0 == key) {
            match service.servers.iter().position(|it| it.rule.address == *address) {
                Some(at) => plan.servers[at].inherit(*healthy),
                None => plan.failed_and_removed.extend((!healthy).then_some(*address)),
            }
        }
    }
}

impl Director {
    fn turn(&mut self) {
        let (shared, peers) = (self.shared.clone(), *lock(&self.shared.peers));
        if let Some(confirmation) = &mut self.confirmation {
            confirmation.exchange(&peers, self.daemons.index);
        }
        if Instant::now() >= self.next_inspection {
            self.inspect_machine();
            half_open::inspect(&shared);
            self.next_inspection = Instant::now() + INSPECT;
        }
        let maintenance = shared.config.maintenance_dir.as_deref().map(in_maintenance);
        let peers = *lock(&shared.peers);
        let mut state = lock(&shared.state);
        state.sync_confirmed = self.confirmation.as_ref().map(SyncConfirmation::is_confirmed);
        if self.peers.receive(&peers, &mut state.drains) {
            for group in &mut self.groups {
                // Also resend now, because a failback may come before the second attempt.
                if group.role == DirectorRole::Director && !group.is_resending() {
                    group.resending = Some(resend(&shared, group.id.index(), ResendFor::Peers));
                }
                group.resend_at = Some(Instant::now() + PEER_READY);
            }
        }
        let removed = shared.end_drains_of_removed(&mut state, &peers);
        self.exclude_servers(&mut state, &peers, &maintenance.unwrap_or_default());
        self.groups.iter_mut().for_each(|group| group.renew_persistence(&shared, &state));
        let roles: Vec<DirectorRole> = state.groups.iter().map(|group| group.role).collect();
        drop(state);
        self.update_kernel(&roles);
        let mut state = lock(&shared.state);
        let events = self.evaluate(&mut state);
        let (changes, drains) = (report::changes(&shared, &mut state), state.drains.clone());
        drop(state);
        shared.applied.notify_all();
        events.into_iter().for_each(&self.report);
        for (level, group, message) in changes {
            log_event(level, &format!("{group}/balance"), &message);
        }
        if removed > 0 {
            log_node_event(Level::Notice, msg!(balance_drains_ended, count = removed));
        }
        self.drains.save(drains);
    }

    fn find_obstacle(&self, group: &DirectedGroup) {
        let found = kernel::obstacle(&self.shared.config, &group.name);
        let mut state = lock(&self.shared.state);
        let known = &mut state.groups[group.id.index()];
        if std::mem::replace(&mut known.obstacle, found.clone()) != found {
            let is_able = known.is_able();
            drop(state);
            found.iter().for_each(|why| log_event(Level::Error, &group.name, why));
            (self.report)(BalanceEvent::Able(group.id, is_able));
        }
    }

    fn inspect_machine(&mut self) {
        let config = &self.shared.config;
        for group in &self.groups {
            if group.error.is_some() || self.shared.obstacle_of(group.id).is_some() {
                self.find_obstacle(group);
            }
        }
        let mut problems = Vec::from_iter(self.drains.problem.clone());
        for group in &mut self.groups {
            group.no_forwarding = kernel::forwarding_problem(config, &group.name);
            problems.extend(group.no_forwarding.clone().filter(|it| !problems.contains(it)));
            let directs = group.role == DirectorRole::Director;
            if std::mem::replace(&mut group.is_settled, directs) && directs {
                let managed = lock(&self.shared.state).groups[group.id.index()].addresses.clone();
                problems.extend(kernel::missing_address(config, &group.name, &managed));
            }
        }
        // Reopen the socket: the netlink family gets a new ID if the module is reloaded.
        self.socket = IpvsSocket::open().ok();
        if let Some(socket) = &mut self.socket {
            problems.extend(kernel::apply_settings(config).err());
            if config.timeouts != [None; 3] {
                problems.extend(socket.set_timeouts(config.timeouts).err().map(|it| it.message()));
            }
            match (self.daemons.update(socket, config.sync.as_ref()), &self.confirmation) {
                (Err(problem), _) => problems.push(problem),
                (Ok(()), Some(probes)) => problems.extend(probes.problems(&self.shared.nodes)),
                (Ok(()), None) => {}
            }
        }
        let own = kernel::own_servers(config);
        self.own_servers = own.iter().map(|ip| name_hash(&ip.to_string())).collect();
        problems.extend(kernel::unprepared_among(config, &own));
        let before = std::mem::replace(&mut lock(&self.shared.state).problems, problems.clone());
        for problem in problems.into_iter().filter(|it| !before.contains(it)) {
            log_node_event(Level::Warning, problem);
        }
    }

    fn exclude_servers(&self, state: &mut BalanceState, peers: &PeerNotes, maintenance: &[u32]) {
        let drained = state.drains.drained();
        for server in state.services.iter_mut().flat_map(|service| &mut service.servers) {
            let is_in = |list: &[u32]| server.hashes.iter().any(|hash| list.contains(hash));
            let dead = self.peers.dead_servers.iter().find(|(_, hash)| *hash == server.hashes[0]);
            // Do not exclude a dead node's address if this node has it too, as with a container
            // bridge.
            let dead = dead.filter(|_| !is_in(&self.own_servers));
            server.exclusion = match dead {
                _ if is_in(maintenance) => Some(Exclusion::Maintenance),
                _ if is_in(&drained) => Some(Exclusion::Drained),
                dead => dead.and_then(|(node, _)| {
                    let had_table = peers.get(*node)?.1.is_none_or(|note| note.directed != 0);
                    Some(Exclusion::NodeDead {
                        name: self.shared.nodes.get(*node)?.clone(),
                        had_table,
                    })
                }),
            };
        }
        for (plan, service) in state.services.iter_mut().zip(&self.shared.config.services) {
            plan.use_last_resort(service);
        }
    }

    fn update_kernel(&mut self, roles: &[DirectorRole]) {
        let found = self.socket.as_mut().map_or(Ok(Vec::new()), IpvsSocket::services);
        if let Ok(found) = &found {
            self.update_record(roles, found);
        }
        for index in 0..self.groups.len() {
            let group = &mut self.groups[index];
            let (id, role) = (group.id.index(), roles[group.id.index()]);
            let before = std::mem::replace(&mut group.role, role);
            let directs = role == DirectorRole::Director;
            if before == DirectorRole::Director && !directs {
                let is_first = group.resend_at.is_some() || group.is_resending();
                let limit = if is_first { FIRST_COPY_WAIT } else { RESEND_WAIT };
                resend(&self.shared, id, ResendFor::Peers).wait(limit);
            }
            let had_no_table = before == DirectorRole::Standby && group.keep_until.is_none();
            let has_director = directs || self.peers.directed >> id & 1 == 1;
            group.keep_until.take_if(|until| has_director || Instant::now() >= *until);
            let takes_over = directs && had_no_table && self.daemons.index.is_some();
            group
                .linking
                .take_if(|(work, until)| Instant::now() >= *until && work.wait(Duration::ZERO));
            let links = takes_over || group.linking.is_some();
            let updated = found.clone().and_then(|found| self.update_group(index, &found, links));
            let group = &mut self.groups[index];
            group.error = updated.err().map(|error| error.message());
            let soon = Instant::now() + PEER_READY;
            if takes_over {
                let work = resend(&self.shared, id, ResendFor::Takeover);
                // With persistence, wait for the linking: a new connection would discard its
                // client's unlinked persistence entry.
                let mut all = self.shared.config.services.iter();
                if all.any(|it| it.group == group.name && it.rule.persistence.is_some()) {
                    work.wait(RESEND_WAIT);
                }
                (group.linking, group.resend_at) = (Some((work, soon)), Some(soon));
            }
            let is_free = !group.is_resending();
            if is_free && group.resend_at.take_if(|at| Instant::now() >= *at).is_some() && directs {
                group.resending = Some(resend(&self.shared, id, ResendFor::Peers));
            }
        }
    }

    /// Deletes the recorded services that are no longer configured, and saves the record.
    fn update_record(&mut self, roles: &[DirectorRole], found: &[IpvsService]) {
        let services = &self.shared.config.services;
        let (daemons, dead_servers) = (self.daemons.ours, self.peers.dead_servers.clone());
        let mut record = IpvsRecord { daemons, dead_servers, ..IpvsRecord::default() };
        let state = lock(&self.shared.state);
        record
            .resigned
            .extend(state.groups.iter().filter(|it| it.has_resigned).map(|it| it.name.clone()));
        for (plan, service) in state.services.iter().zip(services) {
            let key = service.rule.key;
            record.services.extend((roles[plan.group] == DirectorRole::Director).then_some(key));
            for (known, server) in plan.servers.iter().zip(&service.servers) {
                record.health.extend(known.healthy().map(|it| (key, server.rule.address, it)));
            }
        }
        drop(state);
        for rule in found.iter().filter(|it| self.record.services.contains(&it.key)) {
            if !record.services.contains(&rule.key) {
                record.services.push(rule.key);
            }
            if services.iter().all(|service| service.rule.key != rule.key)
                && let Some(socket) = &mut self.socket
                && let Err(error) = socket.edit_service(TableEdit::Delete, rule)
            {
                log::warn!("{error}");
            }
        }
        if record != self.record {
            if let Err(error) = self.record_file.write(&record) {
                log::warn!("cannot write {}: {error}", self.record_file.path().display());
            }
            self.record = record;
        }
    }

    /// Updates the kernel's table for one group. With `links`, absent servers are temporarily added
    /// with weight 0, so that deleting them later ends their inherited connections.
    fn update_group(
        &mut self,
        index: usize,
        found: &[IpvsService],
        links: bool,
    ) -> NetlinkResult<()> {
        let (group, mut outcome) = (&self.groups[index], Ok(()));
        let Some(socket) = &mut self.socket else { return outcome };
        let all = self.shared.config.services.iter().zip(&mut self.tables).enumerate();
        for (at, (service, table)) in all.filter(|(_, (it, _))| it.group == group.name) {
            let found = found.iter().find(|it| it.key == service.rule.key);
            let updated = match group.role {
                DirectorRole::Standby if group.keep_until.is_none() => {
                    *table = ServiceTable::default();
                    let deleted = found.map(|it| socket.edit_service(TableEdit::Delete, it));
                    deleted.transpose().map(|_| TableUpdate::default())
                }
                DirectorRole::Unknown | DirectorRole::Standby => {
                    found.map_or(Ok(TableUpdate::default()), |it| table.unchanged(socket, it.key))
                }
                DirectorRole::Director => {
                    let state = lock(&self.shared.state);
                    let plan = &state.services[at];
                    let (mut wanted, failed) =
                        (plan.entries(service), plan.failed_and_removed.clone());
                    drop(state);
                    if links && super::plan::skips_weight_0(&service.rule) {
                        wanted.iter_mut().for_each(|it| *it = WantedEntry::Present(it.rule()));
                    }
                    table.update(socket, (&service.rule, found), wanted, &failed)
                }
            };
            outcome = outcome.and(updated.map(|TableUpdate { servers, finishing, repaired }| {
                lock(&self.shared.state).services[at].observe(service, servers, finishing);
                if repaired {
                    let message = msg!(balance_repaired, service = service.rule.key.to_string());
                    log_event(Level::Warning, &format!("{}/balance", group.name), &message);
                }
            }));
        }
        outcome
    }

    /// Publishes each group's health. Returns the events for the engine.
    fn evaluate(&mut self, state: &mut BalanceState) -> Vec<BalanceEvent> {
        let (mut events, mut note) =
            (Vec::new(), BalanceNote { rules: self.note.rules, ..BalanceNote::default() });
        let has_peer = self.peers.gone + 1 < self.shared.nodes.len();
        for group in &mut self.groups {
            let (id, bit) = (group.id, 1 << group.id.index());
            let all = state.services.iter().zip(&self.shared.config.services);
            let mut all = all.filter(|(plan, _)| plan.group == id.index());
            note.draining += all.clone().map(|(plan, service)| plan.draining(service)).sum::<u32>();
            let unserved = all.clone().find_map(|(plan, service)| report::unserved(plan, service));
            let silent = all.clone().find_map(|(plan, service)| report::silent(plan, service));
            let broken = group.error.clone().or(group.no_forwarding.clone());
            let served = all.clone().filter(|(plan, service)| plan.has_server_up(service)).count();
            let counts = ServedCounts {
                here: if broken.is_some() { 0 } else { served.min(SERVED_MAX.into()) as u8 },
                elsewhere: self.peers.served[id.index()],
                failing: broken.is_some() || unserved.is_some(),
                unchecked: all.any(|(plan, service)| plan.uses_unchecked(service)),
            };
            if counts.here > 0 || !counts.unchecked {
                note.set_served(id, counts.here);
            }
            let director = match group.role {
                DirectorRole::Director => DirectedBy::ThisNode,
                _ if self.peers.directed & bit != 0 => DirectedBy::Peer,
                _ => DirectedBy::Nobody,
            };
            note.directed |= if director == DirectedBy::ThisNode { bit } else { 0 };
            let (failure, now) = (broken.or(unserved).or(silent), Instant::now());
            let is_standby = group.role != DirectorRole::Director && group.keep_until.is_none();
            let change = group.isolation.update(now, counts, is_standby, self.check_spread);
            if let Some(isolated) = change {
                events.push(BalanceEvent::Isolated(group.name.clone(), isolated));
            }
            let known = &mut state.groups[id.index()];
            known.applied = group.role;
            known.served = note.served_in(id);
            let is_dark = group.isolation.is_isolated() && counts.failing && has_peer;
            let resigned = group.resignation.update(now, is_dark.then_some(counts.here), director);
            if std::mem::replace(&mut known.has_resigned, resigned) != resigned {
                events.push(BalanceEvent::Able(id, known.is_able()));
            }
            if std::mem::replace(&mut known.failure, failure) != known.failure {
                events.push(BalanceEvent::Health(id));
            }
        }
        let note = self.peers.note(&state.drains, note, &self.own_servers);
        if std::mem::replace(&mut self.note, note) != note {
            events.push(BalanceEvent::Note(note));
        }
        state.directed = note.directed | self.peers.directed;
        events
    }
}
