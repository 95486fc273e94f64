//! Builder of the status report, from a snapshot of the core and the node's facts.
use super::{address_conflicts, direct_requests, fence, guards, quorum, resources};
use crate::state::engine_channel::Snapshot;
use crate::state::facts::Facts;
use crate::state::{config_differences, duplicate_cluster, own_links};
use latido_api::LinesReport;
use latido_api::core_report::NamedStatus;
use latido_api::problems::{NodeProblem, ProblemKind};
use latido_api::report::{
    ConfigReport, CounterReport, EventReport, GroupReport, LinkReport, MaintenanceReport,
    NodeReport, PeerLinkReport, Realtime, Report, TrialReport, WhyReport,
};
use latido_api::states::StateWord;
use latido_api::watchdog::WatchdogReport;
use latido_api::witness_board::BoardReport;
use latido_core::id::{GroupId, LinkId, NodeId, NodeSet};
use latido_core::io::{Counters, LinkState, NodeState, PeerLink, Phase};
use latido_core::observations::Observation;
use latido_core::time::Duration;
use latido_driver::state::Observer;
use latido_messages::{Message, MessageTable, msg};
use latido_node::link::LinesSeen;
use latido_node::link_stats::quality::LinkQuality;
use latido_node::logging::PastEvent;

/// The number of events in a report.
const EVENTS: usize = 20;

/// The report of `latido status`.
pub(super) fn build(
    snapshot: &Snapshot,
    facts: &Facts,
    events: Vec<PastEvent>,
    log_problem: Option<Message>,
) -> Report {
    let status = &snapshot.status;
    let base = NamedStatus { status, names: &facts.names }.report();
    let witnesses = (0..facts.names.witnesses.len()).filter_map(latido_core::Config::witness);
    let links = (0..facts.names.links.len()).filter_map(LinkId::new);
    let groups = GroupId::all().zip(base.groups);
    let older = events.len().saturating_sub(EVENTS);
    let mut messages = facts.messages.clone();
    messages.absorb(&mut facts.watchdog.fact().messages);
    let mut node = |(node, base)| node_report(node, base, snapshot, facts, &mut messages);
    let nodes: Vec<_> = NodeId::all().zip(base.nodes).map(&mut node).collect();
    let witnesses = witnesses.zip(base.witnesses).map(node).collect();
    let rivals = address_conflicts::known(&nodes, snapshot, facts);
    let mut report = Report {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        pid: std::process::id(),
        supervisor: facts.supervisor,
        supervisor_gone: facts
            .supervisor
            .is_some_and(|pid| pid != std::os::unix::process::parent_id()),
        namesake: namesake(snapshot),
        log_problem: log_problem.map(|why| messages.add(&why)),
        uptime_s: snapshot.at.since(facts.started).micros() / 1_000_000,
        config: ConfigReport {
            source: facts.source.clone(),
            digest: facts.digest.clone(),
            heartbeat: facts.heartbeat,
            watches: facts.has_watches,
        },
        quorum: quorum::report(snapshot, facts, &mut messages),
        authenticated: facts.authenticated,
        trial: trial(snapshot, facts),
        stranger: duplicate_cluster::stranger(snapshot, facts).map(|who| messages.add(&who)),
        copied: duplicate_cluster::is_copied(snapshot, facts),
        nodes,
        witnesses,
        links: links.map(|link| own_link(link, snapshot, facts, &mut messages)).collect(),
        references: guards::references(&facts.references, snapshot.at),
        groups: groups.map(|group| group_report(group, snapshot, facts, &mut messages)).collect(),
        counters: counters(status.counters),
        gate: facts.gate.report(&mut messages),
        watchdog: WatchdogReport::of(&facts.watchdog),
        unfit: messages.add_all(&facts.unfit.reasons()),
        conditions: direct_requests::conditions(facts, &mut messages),
        maintenance: maintenance(snapshot, facts),
        syncs: facts.reported.syncs(),
        uplinks: facts.reported.uplinks(),
        watches: facts.reported.watches(),
        rivals,
        realtime: realtime(facts, &mut messages),
        events: events.into_iter().skip(older).map(|it| event_report(it, &mut messages)).collect(),
        messages,
        ..base
    };
    facts.kinds.iter().for_each(|kind| kind.report(&mut report));
    latido_api::own_links::explain(&mut report);
    facts.reported.add_messages(&mut report.messages);
    facts.reported.add_peer_problems(&mut report);
    latido_api::copies::correct(&mut report);
    latido_api::problems::complete(&mut report, defects(snapshot, facts));
    report
}

/// The engine's scheduling. Its memory may have outgrown the limit since it was locked.
fn realtime(facts: &Facts, messages: &mut MessageTable) -> Realtime {
    let mut realtime = facts.realtime.clone();
    if let Some(error) = latido_platform::sched::memory_lock_lapse() {
        realtime.locked = false;
        realtime.warnings.push(messages.add(error.message()));
    }
    realtime
}

/// The problems that follow from no field of the report.
fn defects(snapshot: &Snapshot, facts: &Facts) -> Vec<NodeProblem> {
    let mut defects = facts.defects.problems();
    defects.extend(ProblemKind::References.each("", facts.references.problems()));
    let waiting = snapshot.status.groups.iter().flat_map(|it| it.health.waiting_witnesses.iter());
    let waiting = waiting.fold(NodeSet::EMPTY, NodeSet::with);
    let waiting = waiting.iter().map(|it| facts.names.node(it));
    defects.extend(
        waiting.map(|name| ProblemKind::Witness.about(name, msg!(problem_witness_waits, name))),
    );
    for group in (0..facts.names.groups.len()).filter_map(GroupId::new) {
        defects.extend(resources::problems(group, &snapshot.status.groups[group.index()], facts));
    }
    defects
}

fn trial(snapshot: &Snapshot, facts: &Facts) -> Option<TrialReport> {
    let trial = snapshot.status.trial?;
    let opened = trial.opened.iter().map(|node| facts.names.node(node).to_owned()).collect();
    Some(TrialReport { key: trial.key, opened, over: trial.over })
}

fn maintenance(snapshot: &Snapshot, facts: &Facts) -> Option<MaintenanceReport> {
    let left = facts.conditions.maintained(snapshot.at)?.micros() / 1_000_000;
    // Treat 400 days or more as unlimited.
    Some(MaintenanceReport { left_s: (left < 400 * 86_400).then_some(left) })
}

fn event_report(past: PastEvent, messages: &mut MessageTable) -> EventReport {
    EventReport {
        time: past.stamp(),
        boottime_s: past.at.micros() as f64 / 1e6,
        level: past.level.into(),
        text: messages.add(&Message::from_parts(&past.text, past.message.as_ref())),
        cause: past.cause.map(StateWord::from),
    }
}

fn own_link(
    link: LinkId,
    snapshot: &Snapshot,
    facts: &Facts,
    messages: &mut MessageTable,
) -> LinkReport {
    let works = |known: &PeerLink| known.state == LinkState::Up;
    let mut peers = snapshot.status.nodes.iter();
    let mut up = snapshot.status.links_up.contains(link);
    let card = facts.cards.get(link.index()).and_then(Option::as_ref);
    // Look for obstacles only if the link does not work in both directions.
    let asked = card.filter(|_| !up || !peers.any(|node| works(&node.links[link.index()])));
    let obstacle = asked.and_then(own_links::LinkInterface::obstacle);
    up &= obstacle.is_none();
    let errno = snapshot.link_errno[link.index()];
    let problem = facts.problems.of(link).map(|problem| problem.message);
    let lost = || std::io::Error::from_raw_os_error(errno).to_string().into();
    let error = problem.or(obstacle).or_else(|| (errno != 0).then(lost)).filter(|_| !up);
    let error = error.map(|why| messages.add(&why));
    let modem = snapshot.lines[link.index()].map(lines_report);
    let direct = card.is_some_and(own_links::LinkInterface::is_direct);
    LinkReport { name: facts.names.link(link).to_owned(), up, error, direct, modem }
}

/// When another machine last used this node's name, if that was within the last hour.
fn namesake(snapshot: &Snapshot) -> Option<String> {
    let last = snapshot.status.namesake?;
    let lately = snapshot.at.since(last) < Duration::from_millis(3_600_000);
    lately.then(|| latido_node::logging::stamp_at(last, latido_platform::clock::now()))
}

fn node_report(
    node: NodeId,
    base: NodeReport,
    snapshot: &Snapshot,
    facts: &Facts,
    messages: &mut MessageTable,
) -> NodeReport {
    let known = &snapshot.status.nodes[node.index()];
    let links = (0..).map_while(LinkId::new).zip(base.links);
    let links = links.filter(|(it, _)| facts.leads_to(*it, node));
    let differences =
        if known.differs { facts.files.report(node, &facts.file) } else { Vec::new() };
    NodeReport {
        runs_besides: config_differences::besides(&known.besides, &differences),
        differences,
        fence: fence::report(node, snapshot, facts, messages),
        board: known.board.map(|health| BoardReport::of(health, messages)),
        address: snapshot.sources[node.index()].map(crate::state::paths::address),
        paths: crate::state::paths::report(node, snapshot, facts),
        links: links
            .map(|(link, base)| link_report(base, &snapshot.quality[node.index()][link.index()]))
            .collect(),
        refused: duplicate_cluster::refused(node, snapshot, facts).map(StateWord::Known),
        why: facts
            .diagnoses
            .of(node)
            .filter(|_| known.state == NodeState::Dead && !known.deaf)
            .map(|found| WhyReport {
                cause: found.cause.into(),
                text: messages.add(&found.message),
            }),
        ..base
    }
}

fn link_report(base: PeerLinkReport, quality: &LinkQuality) -> PeerLinkReport {
    let micros = |span: Option<Duration>| span.map(Duration::micros);
    PeerLinkReport {
        rtt_mean_us: micros(quality.rtt_mean),
        rtt_max_us: micros(quality.rtt_max),
        jitter_us: micros(quality.jitter),
        loss_ppm: quality.recent.ppm(),
        sent: quality.total.sent,
        lost: quality.total.lost,
        last_ms: quality.silence.map(Duration::millis),
        ..base
    }
}

fn group_report(
    (group, base): (GroupId, GroupReport),
    snapshot: &Snapshot,
    facts: &Facts,
    messages: &mut MessageTable,
) -> GroupReport {
    let (names, known) = (&facts.names, &snapshot.status.groups[group.index()]);
    let (name, prefer) =
        (names.group(group), facts.prefer.get(group.index()).cloned().unwrap_or_default());
    let trials = facts.trials.known().trials(name, &prefer, messages);
    let running = known.owner.filter(|_| known.phase == Phase::Running).map(|it| names.node(it));
    let ports = facts.trials.known().ports((group.index(), name), running);
    GroupReport {
        health: resources::health((group, base.health), snapshot, facts, messages),
        takeover_ms: facts
            .takeovers
            .get(group.index())
            .map(|span| u64::try_from(span.as_millis()).unwrap_or(u64::MAX)),
        held_back: guards::held_back(known, names, messages),
        unable: facts.obstacles.why_unable(group.index()).map(|why| messages.add(&why)),
        prefer,
        objective: facts.objectives.get(group.index()).copied().flatten(),
        resources: resources::report(group, facts, messages),
        trials,
        promotions: facts.promotions.get(group.index()).cloned().unwrap_or_default(),
        ports,
        obstacles: messages.add_all(
            facts
                .obstacles
                .except(group.index(), Observation::NotReady, Observer::Network)
                .iter()
                .chain(&facts.kinds.findings(group.index()).obstacles),
        ),
        copies: super::copies::report(&known.copies, names),
        ..base
    }
}

fn counters(counters: Counters) -> CounterReport {
    // No `..`, so that a new counter causes a compile error here.
    let Counters {
        sent,
        fresh,
        doubled,
        stale,
        malformed,
        foreign,
        unsealed,
        unreadable,
        own,
        replaced,
        outdated_reports,
    } = counters;
    CounterReport {
        sent,
        fresh,
        doubled,
        stale,
        malformed,
        foreign,
        unsealed,
        unreadable,
        own,
        replaced,
        outdated_reports,
    }
}

fn lines_report(seen: LinesSeen) -> LinesReport {
    let names = |lines: latido_platform::modem::Lines| lines.names().map(str::to_owned);
    LinesReport {
        wired: names(seen.wired).collect(),
        up: names(seen.up).collect(),
        ignored: names(seen.ignored).collect(),
    }
}
