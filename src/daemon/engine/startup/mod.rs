//! Construction of the engine's parts: threads that may block, their mailboxes, the core.
mod conditions;
pub(crate) mod run;

use crate::children::programs::who;
use crate::children::uplinks::UplinkRouting;
use crate::children::{companions, file_sync, programs, uplinks};
use crate::control::{Server, ServerHooks};
use crate::event_loop::Engine;
use crate::event_loop::parts::{
    ControlParts, EngineParts, LinkParts, ProtectionParts, SensorParts, WorkerParts, WriterParts,
};
use crate::protection::gate::LeaseGate;
use crate::protection::watchdog;
use crate::reload;
use crate::reload::{keys, leftovers};
use crate::sensors::{health, interfaces, panel, systemd_status, wires};
use crate::state::companion_reports::CompanionReports;
use crate::state::facts::{Facts, takeovers};
use crate::state::options::EngineOptions;
use crate::state::outside::OutsideChecks;
use crate::state::shared_threads::SharedThreads;
use crate::store::admin_state::AdminStopWriter;
use crate::store::last_writer::{WriterFile, WriterRecorder};
use crate::store::notes::{OwnedResources, note};
use crate::store::recorder_dumps::DumpSender;
use crate::store::state_writer::{StateWriters, WriteQueue};
use crate::store::{admin_state, adoption, leases, recorder_dumps};
use crate::supervisor;
use latido_api::Level;
use latido_api::report::Realtime;
use latido_config::{Link, Medium, NodeConfig};
use latido_core::id::{LinkId, LinkSet};
use latido_core::limits::GROUPS_MAX;
use latido_core::time::Instant;
use latido_core::{Cluster, Identity};
use latido_driver::state::EngineHandle;
use latido_driver::state::Observations;
use latido_driver::state::SensorEvent;
use latido_driver::state::{Conditions, Defects};
use latido_messages::MessageTable;
use latido_node::fence::{FenceResult, Fences, SelfFencer};
use latido_node::link::{Opener, Ports};
use latido_node::link_stats::StatsRecorder;
use latido_node::logging::systemd::SdNotify;
use latido_node::logging::{self, Logger};
use latido_node::reachability::{Diagnoser, GuardFinding, Guards, Rival};
use latido_node::run_dir::Adoption;
use latido_node::run_dir::{self, RuntimeDir, SharedDeadlines};
use latido_platform::filter::HeaderFilter;
use latido_platform::mailbox::{Mailbox, Sender, mailbox};
use latido_platform::signal::Signals;
use latido_platform::{clock, sched};
use latido_recorder::RecordedCluster;
use latido_resource::{AddressConflict, JobResult, Resources};
use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

/// Mailbox capacity: before the loop starts there may be several messages per group.
const LETTERS: usize = 128 + 4 * GROUPS_MAX;

/// The handle for changing running resources, and the leftovers among them.
type RunningParts = (latido_resource::GroupChanger, Arc<latido_resource::Leftovers>);

/// The inputs from which every part of the engine is built.
pub(crate) struct Startup<'a> {
    pub(crate) options: &'a EngineOptions,
    pub(crate) config: &'a NodeConfig,
    pub(crate) me: usize,
    pub(crate) runtime: &'a RuntimeDir,
    pub(crate) logger: &'a Logger,
    pub(crate) threads: &'a SharedThreads,
    pub(crate) defects: Defects,
    pub(crate) conditions: Conditions,
    pub(crate) handle: EngineHandle,
    pub(crate) routing: Arc<UplinkRouting>,
    pub(crate) adoption: Option<Adoption>,
}

impl Startup<'_> {
    /// Builds the loop and the control socket. This needs more stack than the loop ever does; a
    /// separate function allows that stack to be released.
    #[inline(never)]
    pub(crate) fn engine(
        &self,
        in_force: bool,
        remembered: Option<Vec<u8>>,
        noted: (WriteQueue<()>, leases::LeaseNote),
        signals: Signals,
        notices: logging::NoticeSender,
        started: Instant,
    ) -> Result<(Box<Engine>, Server), String> {
        self.config.secrets().register();
        let (parts, server) =
            self.parts((in_force, remembered), noted, (signals, notices), started)?;
        self.threads.start().map_err(ctx("cannot start a thread"))?;
        let engine = Engine::new(parts);
        let engine = engine.map_err(|error| format!("cannot start the event loop: {error}"))?;
        Ok((Box::new(engine), server))
    }

    /// Builds the loop's parts. Other threads start here, before the priority is raised, so that
    /// they do not inherit it.
    fn parts(
        &self,
        (in_force, remembered): (bool, Option<Vec<u8>>),
        (voters, leases): (WriteQueue<()>, leases::LeaseNote),
        (signals, notices): (Signals, logging::NoticeSender),
        started: Instant,
    ) -> Result<(EngineParts, Server), String> {
        let Startup { options, config, me, runtime, logger, .. } = *self;
        let (reports, report_sender) = mailbox(LETTERS).map_err(ctx("cannot create a queue"))?;
        let (senses, inputs) = mailbox(LETTERS).map_err(ctx("cannot create a queue"))?;
        let shared: Arc<[AtomicU64]> = (0..GROUPS_MAX).map(|_| AtomicU64::new(0)).collect();
        let (resources, running) = self.resources(shared.clone(), report_sender, &inputs)?;
        let ports = opener(config).and_then(Ports::new).map_err(ctx("cannot open links"))?;
        let (fences, fenced) = fences(config, me).map_err(ctx("cannot prepare fencing"))?;
        let (guards, findings) = self.guards(&resources)?;
        let diagnoser = diagnoser(config, &guards, logger).map_err(ctx("cannot start a thread"))?;
        let stats = StatsRecorder::open(runtime, config, me, started).map_err(|e| e.to_string())?;
        let gate = self.gate(&resources);
        let (reported, copier) = self.copies(&resources, inputs.clone())?;
        let (watchdog, settings) = self.watched(in_force, &gate)?;
        let mut facts = Facts { reported, ..self.facts((&gate, &watchdog), &resources, started) };
        add_boards(&mut facts, &fences, &guards, &diagnoser, &stats);
        facts.kinds = self.companions(&facts, inputs.clone())?;
        resources.connect(&facts.kinds);
        let routers = self.observers(&facts, &resources, inputs.clone())?;
        let (boards, seen) = (facts.clone(), facts.obstacles.clone());
        let (ring, clerk) = keys::connect().map_err(ctx("cannot create a queue"))?;
        let control = control((options, config, me), runtime, logger, facts, clerk, running);
        let (server, control) = control.map_err(ctx("cannot open the control socket"))?;
        let deadlines = runtime.vouch().map_err(|error| error.to_string())?;
        let (mut cluster, leases) =
            self.born(settings, remembered.as_deref(), &deadlines, leases)?;
        let last_writer = self.evidence(&mut cluster, inputs.clone())?;
        let (cluster, wishes, flight) = self.take_charge(cluster, &resources, &inputs, &seen)?;
        let links = link_parts(config, ports, stats, &boards);
        let parts = EngineParts {
            cluster,
            groups: config.groups.len(),
            leased: config.rule == latido_config::Rule::Majority,
            interval: latido_config::span(config.timing.interval),
            dead: latido_config::span(config.timing.dead),
            workers: WorkerParts {
                resources,
                reports,
                shared,
                deadlines,
                copier,
                roles: programs::notified_groups(config, me),
            },
            links,
            sensors: SensorParts {
                senses,
                findings,
                guards,
                diagnoser,
                wires: self.wires(inputs)?,
                kinds: boards.kinds,
                trials: boards.trials,
                routers,
            },
            control: ControlParts {
                port: control,
                signals,
                guardian: supervisor::guardian(),
                notify: SdNotify::from_env(),
                ring,
            },
            writers: WriterParts { voters, leases, wishes, last_writer, notices, flight },
            protection: ProtectionParts {
                gate,
                fences,
                fenced,
                own: own(config, me).map_err(ctx("cannot prepare self_fence"))?,
                watchdog,
            },
        };
        Ok((parts, server))
    }
}

impl Startup<'_> {
    /// Sets up the lease gate, and makes the resource threads wait until it covers a new interface.
    fn gate(&self, resources: &latido_resource::Resources) -> LeaseGate {
        let open = adoption::open_until(self.adoption.unwrap_or_default());
        let gate =
            LeaseGate::open(self.config, self.runtime.path(), open, self.logger, &self.defects);
        gate.guard(resources);
        gate
    }

    /// Starts the groups' workers. Also returns the handles needed for a reload.
    fn resources(
        &self,
        shared: Arc<[AtomicU64]>,
        reports: Sender<JobResult>,
        senses: &Sender<SensorEvent>,
    ) -> Result<(Resources, RunningParts), String> {
        let Startup { config, me, runtime, .. } = *self;
        let report = move |report| _ = reports.put(report);
        let describe = |error| format!("cannot start the resource threads: {error}");
        let (who, priority) = (who(config, me), config.realtime);
        let resources = Resources::with_priority(&config.groups, who, shared, report, priority)
            .map_err(describe)?;
        on_repeated_failure(&resources, senses.clone());
        resources.keep_output(&runtime.path().join("output"));
        resources.set_script_environment(&programs::for_scripts(config, runtime.path()));
        let place = (runtime, who);
        let left =
            leftovers::clear_up(config, place, &resources, &self.defects).map_err(describe)?;
        let parts = resources.parts();
        Ok((resources, (parts, left)))
    }

    /// Loads the local copies' records and sends them to the core before its first frame. Returns
    /// the store for companion reports and the channel for copy orders.
    fn copies(
        &self,
        resources: &Resources,
        senses: Sender<SensorEvent>,
    ) -> Result<(CompanionReports, std::sync::mpsc::SyncSender<file_sync::CopyOrder>), String> {
        let places = (self.options.state_dir.as_path(), self.runtime.path());
        let (first, hearers) = (!supervisor::is_started_again(), (senses, self.conditions.clone()));
        let copies = file_sync::LocalCopies::load((self.config, self.me), places, hearers, first);
        copies.join(resources);
        let reports = CompanionReports::default();
        let copier =
            copies.follow(&reports).map_err(|error| format!("cannot start a thread: {error}"));
        Ok((reports, copier?))
    }

    fn wires(&self, senses: Sender<SensorEvent>) -> Result<wires::Wires, String> {
        let wires = wires::start(self.config, self.me, senses, self.logger);
        wires.map_err(|error| format!("cannot start a thread: {error}"))
    }

    /// The facts known at start-up.
    fn facts(
        &self,
        (gate, watchdog): (&LeaseGate, &watchdog::WatchdogFeeder),
        resources: &Resources,
        started: Instant,
    ) -> Facts {
        let mut facts = facts(self.config, self.logger, gate, started);
        facts.engine = self.handle.clone();
        facts.node = self.config.nodes[self.me].clone();
        (facts.defects, facts.conditions) = (self.defects.clone(), self.conditions.clone());
        (facts.resource_board, facts.orders) = (resources.board(), Some(resources.orders()));
        facts.takeovers = takeovers(&watchdog.counted(self.config), gate.silencer());
        facts.tracked = self.config.tracked_checks(self.me);
        for check in &facts.tracked {
            check
                .groups
                .iter()
                .for_each(|(group, _)| facts.needs[*group].1.push(check.condition.clone()));
        }
        let outside = OutsideChecks::new(self.config, &facts, &self.options.state_dir);
        facts.outside = Some(Arc::new(outside));
        facts.watchdog = watchdog.board();
        facts.files.reserve(self.config.nodes.len());
        facts
    }

    /// Starts the watchdog as late as possible, because it must be fed from then on. The leases use
    /// the timeout that it reports.
    fn watched(
        &self,
        in_force: bool,
        gate: &LeaseGate,
    ) -> Result<(watchdog::WatchdogFeeder, latido_core::Config), String> {
        let Startup { config, me, runtime, logger, .. } = *self;
        let places = (runtime.path(), self.options.state_dir.as_path());
        let watchdog = watchdog::WatchdogFeeder::choose(config, places, logger);
        let counted = watchdog.counted(config);
        let mut settings = latido_config::settings(&counted, me, in_force, gate.silencer())?;
        if adoption::awaits_peer(places.1) {
            settings =
                adoption::await_peer(&settings, (places.1, self.handle.clone()), &self.defects)?;
        }
        Ok((watchdog, settings))
    }

    fn writers(&self) -> StateWriters<'_> {
        StateWriters { threads: self.threads, logger: self.logger, defects: &self.defects }
    }

    /// Creates the core from its saved state, and starts the lease writer.
    fn born(
        &self,
        settings: latido_core::Config,
        memory: Option<&[u8]>,
        deadlines: &SharedDeadlines,
        leases: leases::LeaseNote,
    ) -> Result<(Cluster, leases::LeaseWriter), String> {
        let waited = settings.blackout;
        let mut held_until = held_until(deadlines);
        let carried = memory
            .and_then(|it| crate::store::voters::carry_over(self.config, it, &mut held_until));
        let memory = carried.as_deref().or(memory);
        let periods = latido_node::logging::PeriodFile::of(self.runtime.path());
        let resumed = periods.read(&latido_api::Names::of(self.config), clock::now());
        let identity = Identity { periods: &resumed, ..identity(memory, held_until)? };
        let mut cluster = Cluster::new(settings, &identity, clock::now());
        self.logger.keep_periods(periods);
        if supervisor::is_started_again() {
            cluster.goes_on(memory.unwrap_or_default());
        }
        let writer = leases.begin(&mut cluster, waited, self.writers());
        let writer = writer.map_err(|error| format!("cannot start a thread: {error}"))?;
        Ok((cluster, writer))
    }

    /// Gives the core what it needs to prove a copy current, and starts the record's writer.
    fn evidence(
        &self,
        cluster: &mut Cluster,
        senses: Sender<SensorEvent>,
    ) -> Result<WriterRecorder, String> {
        let is_cable = |link: &Link| link.direct || matches!(link.medium, Medium::Serial { .. });
        let cables = LinkId::all().zip(&self.config.links).filter(|(_, link)| is_cable(link));
        cluster.name_cables(cables.fold(LinkSet::EMPTY, |all, (id, _)| all.with(id)));
        WriterFile::open(self.config, &self.options.state_dir, self.me)
            .begin((cluster, !supervisor::is_started_again()), senses, self.writers())
            .map_err(ctx("cannot create a queue"))
    }

    /// Restores the administrative state in the core, and starts its writer.
    fn wishes(&self, cluster: &mut Cluster) -> io::Result<admin_state::AdminStopWriter> {
        let Startup { options, config, me, logger, .. } = *self;
        let note = admin_state::AdminStopFile::new(config, &options.state_dir, me);
        let noted = note.read(logger);
        cluster.recall_wishes(&noted);
        note.start_writer(noted, self.writers())
    }

    /// Takes over the administrative state and an old daemon's groups. Returns the core with its
    /// flight recorder, and the writers of administrative state and dumps.
    fn take_charge(
        &self,
        mut cluster: Cluster,
        resources: &Resources,
        sender: &Sender<SensorEvent>,
        observations: &Observations,
    ) -> Result<(RecordedCluster, AdminStopWriter, DumpSender), String> {
        let describe = |error: io::Error| format!("cannot start a thread: {error}");
        let wishes = self.wishes(&mut cluster).map_err(describe)?;
        if let Some(adoption) = self.adoption {
            adoption::accept(adoption, self.config, self.runtime.path(), &mut cluster)?;
        }
        let senses = (sender.clone(), observations.clone());
        // Not earlier: until they are adopted, the addresses look like the machine's own.
        interfaces::watch(
            self.config,
            &self.options.state_dir,
            resources.orders(),
            senses,
            self.threads,
        )
        .map_err(|error| format!("cannot monitor interfaces: {error}"))?;
        let cluster = RecordedCluster::new(cluster);
        let place = (self.me, self.options.state_dir.as_path());
        let flight =
            recorder_dumps::start(self.config, place, &cluster, self.logger).map_err(describe)?;
        Ok((cluster, wishes, flight))
    }

    /// Starts probing the LAN and the reference hosts. Also returns the mailbox for the results.
    fn guards(&self, resources: &Resources) -> Result<(Guards, Mailbox<GuardFinding>), String> {
        let Startup { config, me, options, .. } = *self;
        let describe = |error: io::Error| format!("cannot probe reference hosts and LAN: {error}");
        let (findings, sender) = mailbox(LETTERS).map_err(describe)?;
        let node = config.nodes.get(me).map_or("", String::as_str);
        let notes = options.state_dir.join(format!("peer-{}-{node}", config.cluster));
        let referee = sender.clone();
        let guards = Guards::start(config, Some(notes), move |one| _ = sender.put(one));
        let guards = guards.map_err(describe)?;
        let board = guards.board();
        // Always yield to the old daemon, which never gives way. The core ignores such conflicts
        // once the peer has been heard.
        let yields = adoption::awaits_peer(&options.state_dir);
        resources.on_conflict(move |contest| {
            let AddressConflict { group, interface, ours, holder, heard } = contest;
            board.note_rival(Rival::new(group, interface, holder, clock::now(), heard));
            if yields || board.gives_way(interface, ours, &holder) {
                let _ = referee.put(GuardFinding::Contested(group));
            }
        });
        Ok((guards, findings))
    }

    /// Starts the threads that observe this node's network and readiness.
    fn observers(
        &self,
        facts: &Facts,
        resources: &Resources,
        senses: Sender<SensorEvent>,
    ) -> Result<Arc<crate::sensors::own_network::RouterQueries>, String> {
        let Startup { config, me, .. } = *self;
        let places = (self.runtime.path(), self.options.state_dir.as_path());
        facts.obstacles.connect(senses.clone());
        facts.outside.iter().for_each(|outside| outside.announce(&facts.obstacles));
        let first = !supervisor::is_started_again() && self.adoption.is_none();
        let routers = Arc::<crate::sensors::own_network::RouterQueries>::default();
        let shared = (facts, resources.expected_addresses(), routers.clone());
        crate::sensors::own_network::watch((config, me, first), places, shared, senses.clone())
            .and_then(|()| crate::sensors::inspection::start((config, me), places, facts))
            .and_then(|()| crate::sensors::trials::start((config, me), places, facts, senses))
            .map(|()| routers)
            .map_err(ctx("cannot inspect this node"))
    }

    /// Starts the threads that forward external inputs, and those that read the status.
    fn companions(
        &self,
        facts: &Facts,
        senses: Sender<SensorEvent>,
    ) -> Result<latido_driver::KindSensors, String> {
        let Startup { config, runtime, logger, .. } = *self;
        let (found, runtime) = ((&facts.unfit, &facts.conditions), runtime.path());
        let describe = |error| format!("cannot start a thread: {error}");
        // The cables get their addresses before the volumes attach.
        crate::sensors::own_network::cables::keep(
            config,
            self.me,
            facts.paths.clone(),
            self.threads,
        )
        .map_err(ctx("cannot give the direct cables their addresses"))?;
        let kinds = self.forward_conditions(facts, senses).map_err(describe)?;
        health::start(config.health.as_ref(), runtime, found, logger)
            .and_then(|()| {
                panel::start(&config.panel, self.handle.clone(), self.defects.clone(), logger)
            })
            .map_err(describe)?;
        let web = crate::children::web::place(&self.options.state_dir, config, self.me);
        let (node, said) = (&config.nodes[self.me], (self.defects.clone(), facts.reported.clone()));
        companions::start(config, (runtime, web), node, said, self.routing.clone(), self.threads);
        systemd_status::start(self.handle.clone(), self.threads);
        Ok(kinds)
    }
}

fn link_parts(
    config: &NodeConfig,
    ports: Ports,
    recorder: StatsRecorder,
    facts: &Facts,
) -> LinkParts {
    LinkParts {
        ports,
        floating: config.addresses().map(|it| it.address).collect(),
        link_witnesses: facts.link_witnesses,
        recorder,
        files: facts.files.clone(),
        copy: facts.copy.clone(),
        paths: facts.paths.clone(),
        problems: facts.problems.clone(),
    }
}

/// Lets the reports read the state of these parts.
fn add_boards(
    facts: &mut Facts,
    fences: &Fences,
    guards: &Guards,
    diagnoser: &Diagnoser,
    stats: &StatsRecorder,
) {
    (facts.fences, facts.references) = (fences.board().clone(), guards.board());
    (facts.diagnoses, facts.gaps) = (diagnoser.board(), stats.board());
}

/// Prefixes an error with the step that failed.
fn ctx(what: &'static str) -> impl Fn(io::Error) -> String {
    move |error| format!("{what}: {error}")
}

/// Reports each group's health and repeated failures to the core.
fn on_repeated_failure(resources: &Resources, senses: Sender<SensorEvent>) {
    let health = senses.clone();
    resources.on_health(move |group, local| _ = health.put(SensorEvent::Health(group, local)));
    resources.on_repeated_failure(move |problem| {
        let failing = problem.failing.map(latido_config::span);
        let _ = senses.put(SensorEvent::Failing(problem.group, failing));
    });
}

/// Creates this engine's identity. `held_until` is the time until which each group of the previous
/// engine may still run.
fn identity(
    memory: Option<&[u8]>,
    held_until: [Instant; GROUPS_MAX],
) -> Result<Identity<'_>, String> {
    let draw = || {
        run_dir::draw_incarnation().map_err(|error| format!("cannot get random numbers: {error}"))
    };
    Ok(Identity { incarnation: draw()?, memory, held_until, periods: &[], seed: draw()?.0 })
}

/// The previous engine's deadline for each group, read before it is overwritten.
fn held_until(deadlines: &SharedDeadlines) -> [Instant; GROUPS_MAX] {
    std::array::from_fn(|index| Instant::from_micros(deadlines.get(index)))
}

/// The link opener. The kernel filters out frames that do not belong to the cluster.
fn opener(config: &NodeConfig) -> io::Result<Opener> {
    let tag = config.cluster_tag();
    let filter = HeaderFilter::new(latido_core::wire::VERSION, &[tag]).with_strangers();
    Opener::new(config.links.clone(), filter, config.realtime)
}

/// Starts the fencing workers. Also returns the mailbox for their results.
fn fences(config: &NodeConfig, me: usize) -> io::Result<(Fences, Mailbox<FenceResult>)> {
    let (results, sender) = mailbox(LETTERS)?;
    Ok((Fences::start(config, me, move |result| _ = sender.put(result))?, results))
}

/// Starts the thread that diagnoses a silent peer and logs the cause.
fn diagnoser(config: &NodeConfig, guards: &Guards, logger: &Logger) -> io::Result<Diagnoser> {
    let (logger, names) = (logger.clone(), latido_api::Names::of(config));
    Diagnoser::start(config, guards.board(), move |found| {
        let node = Some(names.node(found.node).to_owned());
        logger.explain_silence(Level::Error, found.message.clone(), node, found.cause.word());
    })
}

/// Prepares the self-fencing command.
fn own(config: &NodeConfig, me: usize) -> io::Result<Option<SelfFencer>> {
    let node = config.nodes.get(me).map_or("", String::as_str);
    let own = config.fencing.own.as_ref();
    (own.is_some() || config.watchdog.is_some()).then(|| SelfFencer::start(own, node)).transpose()
}

fn control(
    started_with: (&EngineOptions, &NodeConfig, usize),
    runtime: &RuntimeDir,
    logger: &Logger,
    facts: Facts,
    clerk: keys::KeyHandle,
    running: RunningParts,
) -> io::Result<(Server, crate::state::engine_channel::EnginePort)> {
    let (_, config, _) = started_with;
    let owned = OwnedResources::of(config);
    let place = runtime.share()?;
    let reload = reload::Reload::new(started_with, facts.clone(), (clerk, place), running);
    let mut place = runtime.share()?;
    let supervisor = facts.supervisor;
    let restore = move || {
        place.restore().map_err(|error| error.to_string())?;
        note(&place, &owned, supervisor);
        Ok(())
    };
    let (options, _, me) = started_with;
    let known = (options.source.clone(), options.state_dir.clone());
    let uplink = uplinks::settings_hook(known.clone(), me, runtime.share()?);
    let use_uplink = uplinks::selection_hook(known.clone(), me, runtime.share()?);
    let sync = file_sync::sync_hook(known.clone(), me, runtime.share()?);
    let monitor = crate::children::mon::hook(known.clone(), me, runtime.share()?);
    let tickle = crate::children::tickle::hook(config, me, runtime.share()?);
    let web = crate::children::web::hook(known, me, runtime.share()?);
    let (reload, restore) = (reload.hook(), Box::new(restore));
    let hooks = ServerHooks { reload, restore, web, sync, uplink, monitor, tickle, use_uplink };
    let (server, port) = Server::start(&runtime.socket(), facts, logger.clone(), hooks)?;
    Ok((server, port))
}

fn facts(config: &NodeConfig, logger: &Logger, gate: &LeaseGate, started: Instant) -> Facts {
    let mut messages = gate.messages();
    let realtime = become_real_time(config, logger, &mut messages);
    let mut facts = Facts::of(config, gate.silencer(), realtime, started);
    facts.supervisor = supervisor::guardian_pid();
    (facts.gate, facts.messages) = (gate.fact(), messages);
    facts
}

/// Enables real-time priority and locks memory, where permitted.
fn become_real_time(config: &NodeConfig, logger: &Logger, messages: &mut MessageTable) -> Realtime {
    let mut realtime = Realtime::default();
    let lend = |priority| supervisor::guardian_pid().map(|pid| sched::lend(pid, priority));
    let Some(priority) = config.realtime else {
        // Drop any real-time priority inherited from an engine with another configuration.
        sched::ordinary();
        lend(None);
        return realtime;
    };
    match sched::realtime(priority) {
        Ok(()) => {
            realtime.priority = Some(priority);
            // The supervisor needs the priority too, to start the next engine promptly.
            lend(Some(priority));
        }
        Err(error) => realtime.warnings.push(messages.add(error.message())),
    }
    sched::prefault_stack();
    match sched::lock_memory() {
        Ok(()) => realtime.locked = true,
        Err(error) => realtime.warnings.push(messages.add(error.message())),
    }
    for warning in &realtime.warnings {
        logger.say(Level::Warning, warning.clone());
    }
    realtime
}
