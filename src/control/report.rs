//! `latido status --json`: everything there is to know, with names instead of numbers.
//!
//! Within one `schema` number fields are only added; a reader ignores those it does not know.
use super::board::BoardReport;
pub use super::facts::{Facts, GateFact, takeovers};
use super::fence::{self, FenceReport};
use super::guards::{self, HeldBack, ReferenceReport};
pub use super::quorum::Quorum;
pub use super::watchdog::WatchdogReport;
use super::words::{Mismatch, ResourceKind, ResourceState, Word};
use super::{ConditionReport, copy, other_files, outside, own_links, quorum, resources, rivals};
use super::{DifferenceReport, LinesReport, RivalReport, Snapshot, SyncReport, UplinksReport};
use crate::core::id::{GroupId, LinkId, NodeId};
use crate::core::io::{Counters, GroupStatus, LinkState, NodeState, PeerLink, Phase};
use crate::core::quality::LinkQuality;
use crate::core::time::Duration;
use crate::reference::Cause;
use crate::tell::{Level, Past};
use serde::{Deserialize, Serialize};
use std::net::{IpAddr, SocketAddr};

/// The version of this format.
pub const SCHEMA: u32 = 1;

/// Events in a report.
const EVENTS: usize = 20;

/// The whole report.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    /// True; false stands in an [`Answer`](super::Answer) instead.
    pub ok: bool,
    /// [`SCHEMA`].
    pub schema: u32,
    /// This node's name.
    pub node: String,
    /// The program's version.
    pub version: String,
    /// The engine's process.
    pub pid: u32,
    /// The supervisor's process, if there is one.
    pub supervisor: Option<u32>,
    /// There was a supervisor, and it is gone.
    pub supervisor_gone: bool,
    /// When a frame of another machine in this node's name came last, if within an hour.
    pub namesake: Option<String>,
    /// Why a log file is not written, if it is not.
    pub log_trouble: Option<String>,
    /// What needs somebody, most urgent first, each with what to do.
    pub problems: Vec<String>,
    /// Claims may be made: `initial dead` is over or all nodes were seen.
    pub ready: bool,
    /// This node is handing over and ending.
    pub shutting_down: bool,
    /// Seconds since the engine's start.
    pub uptime_s: u64,
    /// Which configuration is in force.
    pub config: ConfigReport,
    /// Who may own a group.
    pub quorum: Quorum,
    /// False: frames carry no secret, anybody can make them.
    pub authenticated: bool,
    /// The number of the key that seals our frames.
    pub key: u8,
    /// Who has opened frames of the key that was tried last.
    pub trial: Option<TrialReport>,
    /// Who was heard within the last minutes with our key under another cluster's name, while a
    /// peer was missing, and what to do.
    pub stranger: Option<String>,
    /// That one has our cluster's name, too.
    pub copied: bool,
    /// Every node of the cluster.
    pub nodes: Vec<NodeReport>,
    /// Every witness: it votes, and owns nothing.
    pub witnesses: Vec<NodeReport>,
    /// This node's links.
    pub links: Vec<LinkReport>,
    /// What tells this node whether it is connected.
    pub references: Vec<ReferenceReport>,
    /// Every group.
    pub groups: Vec<GroupReport>,
    /// What was counted since the start.
    pub counters: CounterReport,
    /// Whether the kernel silences addresses that nobody vouches for.
    pub gate: GateReport,
    /// What resets this machine when the engine no longer vouches for it.
    pub watchdog: WatchdogReport,
    /// Why this machine is not fit to serve, as far as it feels.
    pub unfit: Vec<String>,
    /// What is told of this node from outside, and what groups need of that.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<ConditionReport>,
    /// People are at work on this machine: nothing is done about what fails.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub maintenance: Option<MaintenanceReport>,
    /// Files that are the same on all nodes of a group.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub syncs: Vec<SyncReport>,
    /// The ways out of this node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uplinks: Option<UplinksReport>,
    /// The services that are watched.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub watches: Option<super::watched::WatchesReport>,
    /// Other machines that have an address of a group that runs here.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub rivals: Vec<RivalReport>,
    /// Why clients are without service although groups run, each with what to do.
    pub blocking: Vec<String>,
    /// What cannot be written or used here, each with what to do: the state directory, a pin.
    pub defects: Vec<String>,
    /// How the engine is scheduled.
    pub realtime: Realtime,
    /// The last events, oldest first.
    pub events: Vec<EventReport>,
}

/// People are at work on this machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MaintenanceReport {
    /// Seconds until it ends by itself; none: nobody has said.
    pub left_s: Option<u64>,
}

/// Which configuration is in force.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ConfigReport {
    /// File or directory.
    pub source: String,
    /// Digest, hexadecimal.
    pub digest: String,
    /// These are Heartbeat's files.
    pub heartbeat: bool,
}

/// One node.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeReport {
    /// Its name.
    pub name: String,
    /// unknown, seen, alive, late, dead or left.
    pub state: Word<NodeState>,
    /// It is the node that reports.
    pub me: bool,
    /// It takes nothing.
    pub standby: bool,
    /// Milliseconds since its last fresh frame; none for ourselves, or if never heard.
    pub silence_ms: Option<u64>,
    /// Its configuration differs from ours.
    pub config_differs: bool,
    /// What differs, as far as it is known.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub differences: Vec<DifferenceReport>,
    /// It has another list of voters.
    pub other_voters: bool,
    /// Groups that only its file has, and that it runs.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub runs_besides: Vec<String>,
    /// References that it reaches, or reached when it was heard last.
    pub references: u8,
    /// The number of the key that its last frame was sealed with.
    pub key: Option<u8>,
    /// Our links to it.
    pub links: Vec<PeerLinkReport>,
    /// While it is dead: what was found out about that.
    pub why: Option<WhyReport>,
    /// Why it is not heard although frames come that are its own, or most likely are: key, cluster
    /// (which it calls by another name), nodes (its file calls them otherwise) or name (it runs
    /// under ours).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refused: Option<Word<Mismatch>>,
    /// How it can be fenced, and was.
    pub fence: FenceReport,
    /// The board that it runs on, if it is a witness on one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub board: Option<BoardReport>,
    /// Its IP address, if its heartbeats come by UDP.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
}

impl NodeReport {
    /// It is heard both ways.
    pub fn is_heard(&self) -> bool {
        matches!(self.state.known(), Some(NodeState::Alive | NodeState::Late))
    }

    /// Nothing is wrong with it: it is heard both ways, or was stopped on purpose.
    pub fn is_accounted_for(&self) -> bool {
        self.is_heard() || self.state == NodeState::Left
    }
}

/// Who accepts a key.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TrialReport {
    /// Its number.
    pub key: u8,
    /// Nodes and witnesses that have opened a frame sealed with it.
    pub opened: Vec<String>,
    /// No more answers are waited for.
    pub over: bool,
}

/// One link to one peer.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerLinkReport {
    /// Its name.
    pub name: String,
    /// down, one-way or up.
    pub state: Word<LinkState>,
    /// Its state is too young to mean anything: the nodes have just met, or one direction is ahead
    /// of the other.
    pub fresh: bool,
    /// Round trip in microseconds: the last one.
    pub rtt_us: Option<u64>,
    /// Smoothed.
    pub rtt_mean_us: Option<u64>,
    /// The longest one of the last half to one minute.
    pub rtt_max_us: Option<u64>,
    /// How much the travelling time varies, as RFC 3550 has it, in microseconds.
    pub jitter_us: Option<u64>,
    /// Out of a million frames that the peer has sent in the last half to one minute, so many did
    /// not come on this link.
    pub loss_ppm: Option<u32>,
    /// Frames that the peer has sent since this engine's start, by its own count.
    pub sent: u64,
    /// So many of them did not come on this link.
    pub lost: u64,
    /// Milliseconds since the last frame on it.
    pub last_ms: Option<u64>,
}

/// Why a node is silent, as far as could be found out.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct WhyReport {
    /// us, hung, carrier, lines or silent: docs/how-it-works.md names what each means.
    pub cause: Word<Cause>,
    /// In words.
    pub text: String,
}

/// One of this node's links.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct LinkReport {
    /// Its name.
    pub name: String,
    /// It can carry frames.
    pub up: bool,
    /// Why not.
    pub error: Option<String>,
    /// It is a cable from machine to machine.
    pub direct: bool,
    /// The peer's modem lines, if this is a serial link that has any.
    pub modem: Option<LinesReport>,
}

/// One group.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct GroupReport {
    /// Its name.
    pub name: String,
    /// Who owns it.
    pub owner: Option<String>,
    /// stopped, starting, running, stopping, blocked or unknown: what its owner does with it.
    pub state: Word<Phase>,
    /// The present or latest ownership.
    pub term: TermReport,
    /// What this node does with it.
    pub local: Word<Phase>,
    /// What is left of this node's lease.
    pub lease_left_ms: Option<u64>,
    /// After a power cut of its owner it starts elsewhere within this time.
    pub takeover_ms: Option<u64>,
    /// For how long this node gives nobody its vote for it, after a start.
    pub blind_left_ms: Option<u64>,
    /// This node failed to start it.
    pub failed_here: bool,
    /// Why this node does not take it from a silent one.
    pub held_back: Option<HeldBack>,
    /// It was moved by hand and does not fail back on its own.
    pub pinned: bool,
    /// It was stopped by hand, and stays so on all nodes until somebody starts it again.
    pub stopped_by_hand: bool,
    /// Nodes that could not stop it and have released it all the same: it may still run there.
    pub may_still_run_on: Vec<String>,
    /// This node could serve its clients.
    pub able: bool,
    /// A resource of it fails again and again on this node.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub failing: bool,
    /// A condition that it needs is bad on this node.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unsuited: bool,
    /// Nodes that could own it now.
    pub candidates: Vec<String>,
    /// Nodes that may own it, best first.
    pub prefer: Vec<String>,
    /// What it consists of.
    pub resources: Vec<ResourceReport>,
    /// With `[[sync]]`: each node's copy of its files.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub copies: Vec<super::CopyReport>,
    /// The part of the time in which it is to be served: 0.999.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub objective: Option<f64>,
    /// The node that may run a part of it under another name, so that it is not started here.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waits_for: Option<String>,
}

/// Names one ownership.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TermReport {
    /// Its number; 0: never owned.
    pub count: u32,
    /// Who claimed it.
    pub node: String,
}

/// One resource.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ResourceReport {
    /// Its name.
    pub name: String,
    /// address, service, script, program, ocf, mount, drbd, route or source.
    pub kind: Word<ResourceKind>,
    /// running, stopped, failed, left-alone, unknown or stray: how it is on this node.
    #[serde(skip_serializing_if = "Word::is_unsaid")]
    pub state: Word<ResourceState>,
    /// Why, if it is not as it should be.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
    /// Seconds since it is so.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since_s: Option<u64>,
    /// Another number after each start here.
    #[serde(skip_serializing_if = "no_run")]
    pub run: u64,
    /// How often it was started again here lately.
    #[serde(skip_serializing_if = "is_zero")]
    pub restarts: u32,
    /// How its end would be noticed.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub watched_by: String,
    /// Why it failed last on this node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_failure: Option<String>,
    /// When that was.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_failure_time: Option<String>,
    /// What its checks have said last.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub checks: Vec<CheckReport>,
}

/// What a check has said last.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CheckReport {
    /// What was asked, and the answer.
    pub text: String,
    /// Whether it was well.
    pub ok: bool,
}

fn no_run(run: &u64) -> bool {
    *run == 0
}

fn is_zero(number: &u32) -> bool {
    *number == 0
}

/// What was counted since the start; see the core's `Counters`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
#[allow(missing_docs)]
pub struct CounterReport {
    pub sent: u64,
    pub fresh: u64,
    pub doubled: u64,
    pub stale: u64,
    pub malformed: u64,
    pub foreign: u64,
    pub unsealed: u64,
    pub unreadable: u64,
    pub own: u64,
    pub replaced: u64,
    pub outdated_reports: u64,
}

/// How the engine is scheduled.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Realtime {
    /// SCHED_RR priority; none: ordinary scheduling.
    pub priority: Option<u8>,
    /// Its memory cannot be swapped out.
    pub locked: bool,
    /// What was not permitted.
    pub warnings: Vec<String>,
}

/// The lease gate: the kernel silences an address as soon as the engine no longer vouches for it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GateReport {
    /// It is there.
    pub active: bool,
    /// Why it is not, or where it is not; empty: all is well, or no group has an address.
    pub why: String,
}

/// One event.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct EventReport {
    /// Local time, or the uptime while the clock was not set.
    pub time: String,
    /// Seconds since the machine's start.
    pub boottime_s: f64,
    /// error, warning, notice, info or debug.
    pub level: Word<Level>,
    /// What happened.
    pub text: String,
    /// Of an event that says why a node is silent: the cause, as in [`WhyReport`].
    pub cause: Option<Word<Cause>>,
}

/// Joins a snapshot, the facts and the last events.
pub fn report(
    snapshot: &Snapshot,
    facts: &Facts,
    events: Vec<Past>,
    log_trouble: Option<String>,
) -> Report {
    let status = &snapshot.status;
    let me = status.me;
    let nodes = (0..facts.names.nodes.len()).filter_map(NodeId::new);
    let witnesses = (0..facts.names.witnesses.len()).filter_map(crate::core::Config::witness);
    let links = (0..facts.names.links.len()).filter_map(LinkId::new);
    let groups = (0..facts.names.groups.len()).filter_map(GroupId::new);
    let older = events.len().saturating_sub(EVENTS);
    let node = |node| node_report(node, me, snapshot, facts);
    let (nodes, witnesses): (Vec<_>, Vec<_>) =
        (nodes.map(node).collect(), witnesses.map(node).collect());
    let rivals = rivals::known(&nodes, snapshot, facts);
    let mut report = Report {
        ok: true,
        schema: SCHEMA,
        node: facts.names.node(me).to_owned(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        pid: std::process::id(),
        supervisor: facts.supervisor,
        supervisor_gone: facts
            .supervisor
            .is_some_and(|pid| pid != std::os::unix::process::parent_id()),
        namesake: namesake(snapshot),
        log_trouble,
        problems: Vec::new(),
        ready: status.ready,
        shutting_down: status.shutting_down,
        uptime_s: snapshot.at.since(facts.started).micros() / 1_000_000,
        config: ConfigReport {
            source: facts.source.clone(),
            digest: facts.digest.clone(),
            heartbeat: facts.heartbeat,
        },
        quorum: quorum::report(snapshot, facts),
        authenticated: facts.authenticated,
        key: status.key,
        trial: status.trial.map(|trial| TrialReport {
            key: trial.key,
            opened: trial.opened.iter().map(|node| facts.names.node(node).to_owned()).collect(),
            over: trial.over,
        }),
        stranger: copy::stranger(snapshot, facts),
        copied: copy::is_copied(snapshot, facts),
        nodes,
        witnesses,
        links: links.map(|link| own_link(link, snapshot, facts)).collect(),
        references: guards::references(&facts.references, snapshot.at),
        groups: groups
            .map(|group| group_report(group, &status.groups[group.index()], facts))
            .collect(),
        counters: counters(status.counters),
        gate: facts.gate.report(),
        watchdog: WatchdogReport::of(&facts.watchdog),
        unfit: facts.unfit.list(),
        conditions: outside::conditions(facts),
        maintenance: facts.conditions.maintained(snapshot.at).map(|left| {
            let left = left.micros() / 1_000_000;
            // Nobody has said when it ends.
            MaintenanceReport { left_s: (left < 400 * 86_400).then_some(left) }
        }),
        syncs: facts.told.syncs(),
        uplinks: facts.told.uplinks(),
        watches: facts.told.watches(),
        blocking: facts.defects.blocking(),
        defects: [facts.defects.list(), facts.references.warnings()].concat(),
        rivals,
        realtime: facts.realtime.clone(),
        events: events.into_iter().skip(older).map(event_report).collect(),
    };
    own_links::explain(&mut report);
    super::copies::correct(&mut report);
    report.problems = super::problems(&report);
    report
}

fn event_report(past: Past) -> EventReport {
    EventReport {
        time: past.stamp(),
        boottime_s: past.at.micros() as f64 / 1e6,
        level: past.level.into(),
        text: past.text,
        cause: past.cause.map(Word::from),
    }
}

fn own_link(link: LinkId, snapshot: &Snapshot, facts: &Facts) -> LinkReport {
    let works = |known: &PeerLink| known.state == LinkState::Up;
    let mut peers = snapshot.status.nodes.iter();
    let mut up = snapshot.status.links_up.contains(link);
    let card = facts.cards.get(link.index()).and_then(Option::as_ref);
    // Over what carries frames both ways nothing stands in the way.
    let asked = card.filter(|_| !up || !peers.any(|node| works(&node.links[link.index()])));
    let obstacle = asked.and_then(own_links::Card::obstacle);
    up &= obstacle.is_none();
    let errno = snapshot.link_errno[link.index()];
    let trouble = facts.troubles.of(link);
    let trouble = trouble.map(|trouble| format!("{}; {}", trouble.why, trouble.cure));
    let lost = || std::io::Error::from_raw_os_error(errno).to_string();
    let error = trouble.or(obstacle).or_else(|| (errno != 0).then(lost)).filter(|_| !up);
    let modem = snapshot.lines[link.index()].map(LinesReport::of);
    let direct = card.is_some_and(own_links::Card::is_direct);
    LinkReport { name: facts.names.link(link).to_owned(), up, error, direct, modem }
}

/// When a namesake was last heard.
fn namesake(snapshot: &Snapshot) -> Option<String> {
    let last = snapshot.status.namesake?;
    let lately = snapshot.at.since(last) < Duration::from_millis(3_600_000);
    lately.then(|| crate::tell::stamp_at(last, snapshot.at))
}

fn node_report(node: NodeId, me: NodeId, snapshot: &Snapshot, facts: &Facts) -> NodeReport {
    let known = &snapshot.status.nodes[node.index()];
    let is_me = node == me;
    let heard = !is_me && known.state != NodeState::Unknown;
    let links = (0..facts.names.links.len()).filter_map(LinkId::new).filter(|_| !is_me);
    let differences =
        if known.differs { facts.files.report(node, &facts.file) } else { Vec::new() };
    NodeReport {
        name: facts.names.node(node).to_owned(),
        state: match known.state {
            // It was heard, and what has started there since does not hear us.
            NodeState::Dead if known.deaf => NodeState::Seen,
            state => state,
        }
        .into(),
        me: is_me,
        standby: if is_me { snapshot.status.standby } else { known.standby },
        silence_ms: heard.then(|| known.silence.millis()),
        config_differs: known.differs,
        runs_besides: other_files::besides(&known.besides, &differences),
        differences,
        other_voters: known.other_voters,
        fence: fence::report(node, snapshot, facts),
        board: known.board.map(BoardReport::from),
        address: snapshot.sources[node.index()].map(address),
        references: if is_me { snapshot.status.references } else { known.references },
        key: known.key,
        links: links
            .map(|link| {
                let quality = &snapshot.quality[node.index()][link.index()];
                link_report(facts.names.link(link), &known.links[link.index()], quality)
            })
            .collect(),
        refused: copy::refused(node, snapshot, facts).map(Word::Known),
        why: facts
            .inquests
            .of(node)
            .filter(|_| known.state == NodeState::Dead && !known.deaf)
            .map(|found| WhyReport { cause: found.cause.into(), text: found.text }),
    }
}

/// `192.168.0.11`, or `fe80::1%2` where the interface belongs to it.
fn address(source: SocketAddr) -> String {
    match (source.ip().to_canonical(), source) {
        (IpAddr::V6(ip), SocketAddr::V6(whole)) if whole.scope_id() > 0 => {
            format!("{ip}%{}", whole.scope_id())
        }
        (ip, _) => ip.to_string(),
    }
}

fn link_report(name: &str, peer: &PeerLink, quality: &LinkQuality) -> PeerLinkReport {
    let micros = |span: Option<Duration>| span.map(Duration::micros);
    PeerLinkReport {
        name: name.to_owned(),
        state: peer.state.into(),
        fresh: peer.fresh,
        rtt_us: micros(peer.rtt),
        rtt_mean_us: micros(quality.rtt_mean),
        rtt_max_us: micros(quality.rtt_max),
        jitter_us: micros(quality.jitter),
        loss_ppm: quality.recent.ppm(),
        sent: quality.total.sent,
        lost: quality.total.lost,
        last_ms: quality.silence.map(Duration::millis),
    }
}

fn group_report(group: GroupId, known: &GroupStatus, facts: &Facts) -> GroupReport {
    let names = &facts.names;
    let configured = |node: &NodeId| node.index() < names.nodes.len();
    GroupReport {
        name: names.group(group).to_owned(),
        owner: known.owner.map(|node| names.node(node).to_owned()),
        state: known.phase.into(),
        term: TermReport { count: known.term.count, node: names.node(known.term.node).to_owned() },
        local: known.local.into(),
        lease_left_ms: known.lease_left.map(|left| left.millis()),
        takeover_ms: facts
            .takeovers
            .get(group.index())
            .map(|span| u64::try_from(span.as_millis()).unwrap_or(u64::MAX)),
        blind_left_ms: known.blind_left.map(|left| left.millis()),
        failed_here: known.failed_here,
        held_back: guards::held_back(known, names),
        pinned: known.pinned,
        stopped_by_hand: known.by_hand,
        may_still_run_on: known.left.iter().map(|node| names.node(node).to_owned()).collect(),
        able: known.able,
        failing: known.failing,
        unsuited: known.unsuited,
        candidates: known
            .candidates
            .iter()
            .filter(configured)
            .map(|node| names.node(node).to_owned())
            .collect(),
        prefer: facts.prefer.get(group.index()).cloned().unwrap_or_default(),
        objective: facts.objectives.get(group.index()).copied().flatten(),
        waits_for: known.waits_for.map(|node| names.node(node).to_owned()),
        resources: resources::report(group, facts),
        copies: super::copies::report(&known.copies, names),
    }
}

fn counters(counters: Counters) -> CounterReport {
    // Named one by one: a new counter must not be forgotten here.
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

#[cfg(test)]
mod tests {
    use super::*;

    /// What `latido status --json` prints, with every field that it can have.
    const FULL: &str = include_str!("report.json");

    #[test]
    fn the_json_is_what_was_released() {
        let report: Report = serde_json::from_str(FULL).expect("it is read");
        let written = serde_json::to_string_pretty(&report).expect("it is written");
        assert_eq!(written, FULL.trim_end(), "programs of others read this: only add to it");
    }
}
