//! The types that have no path in `latido`, but are exposed through a released field, variant or
//! signature.
//!
//! A program can read and set the fields of these types, call their methods and use their default
//! values. It cannot write a literal or a pattern for them, so they may gain fields and variants.
//! If such a type is moved or renamed, change only its import here.

use std::net::{IpAddr, SocketAddr};
use std::ops::Deref;
use std::path::PathBuf;
use std::time::Duration;

use latido::{config, control, core, platform};

pub(crate) use latido_api::CopyReport;
pub(crate) use latido_api::balance::{
    BalanceReport, BalanceSummary, RealServerReport, RealServerState, VirtualServiceReport,
};
pub(crate) use latido_api::checks::TrackingTask;
pub(crate) use latido_api::guards::{HeldBack, LifeSign, ReferenceReport};
pub(crate) use latido_api::health::{HealthReport, HealthState};
pub(crate) use latido_balance::Balancer;
pub(crate) use latido_config::{
    BalanceConfig, CheckOptions, ClusterLabels, ConnectionSync, EtcdConfig, IpvsPart,
    NotifyProgram, OnFailure, RealServer, RefusedCluster, Track, TrackedCheck, VirtualService,
    WhenUnsure,
};
pub(crate) use latido_core::balance::BalanceNote;
pub(crate) use latido_core::cluster_orders::ClusterOrder;
pub(crate) use latido_core::generation::{Generation, Relation};
pub(crate) use latido_core::health::{GroupHealth, HealthChange, HealthReason, LocalHealth};
pub(crate) use latido_core::outdating::{Answer, Disk, DiskReply, Exchange, Request, Step};
pub(crate) use latido_core::replica::{Integrity, Replica};
pub(crate) use latido_core::tracking::{GroupRole, Tracking};
pub(crate) use latido_core::witness::WitnessedNode;
pub(crate) use latido_core::{Bar, CopiesStatus, CopyStatus, Inspected};
pub(crate) use latido_engine::control::own_links::LinkInterface;
pub(crate) use latido_messages::{
    Argument, Language, Message, MessageSource, MessageTable, Template, TextPiece,
};
pub(crate) use latido_node::hooks::NotifyCall;
pub(crate) use latido_platform::changes::WatchedDirs;
pub(crate) use latido_platform::ipvs::{
    Forwarding, IpvsServer, IpvsService, Persistence, SchedulerFlags, ServiceKey,
};
pub(crate) use latido_platform::netlink::DropRoute;
pub(crate) use latido_resource::{CheckAnswer, CheckStatus};

default!(Answer);
signature!(Answer::is_final: fn(Answer) -> bool);

open_fields!(BalanceConfig {
    services: Vec<VirtualService>,
    sync: Option<ConnectionSync>,
    maintenance_dir: Option<PathBuf>,
});
default!(BalanceConfig);
signature!(BalanceConfig::tables: fn(&BalanceConfig) -> String);
signature!(BalanceConfig::is_used: fn(&BalanceConfig) -> bool);
signature!(BalanceConfig::rules: fn(&BalanceConfig) -> String);
signature!(BalanceConfig::checks:
    fn(&'a BalanceConfig) -> impl Iterator<Item = &'a config::Check>);

open_fields!(BalanceNote {
    rules: u32,
    served: [u64; 4],
    directed: u32,
    draining: u32,
    servers: [u32; 4],
    drains_digest: u32,
    drains: [(u32, u32); 4],
});
default!(BalanceNote);
signature!(BalanceNote::served_in:
    fn(&BalanceNote, core::id::GroupId) -> Option<u8>);
signature!(BalanceNote::set_served: fn(&mut BalanceNote, core::id::GroupId, u8));

open_fields!(BalanceReport {
    ok: bool,
    schema: u32,
    node: String,
    services: Vec<VirtualServiceReport>,
    sync: Option<String>,
    unconfirmed: Vec<String>,
    draining_elsewhere: Option<u32>,
    problems: Vec<String>,
    messages: MessageTable,
});
default!(BalanceReport);

open_fields!(BalanceSummary {
    servers: u32,
    available: u32,
    down: u32,
    drained: u32,
    problems: Vec<String>,
});
default!(BalanceSummary);

signature!(Balancer::drain:
    fn(&Balancer, &str, bool) -> Result<(), control::Answer>);
signature!(Balancer::enable: fn(&Balancer, &str) -> Result<(), control::Answer>);
signature!(Balancer::summary:
    fn(&Balancer, &mut MessageTable) -> BalanceSummary);
signature!(Balancer::report: fn(&Balancer) -> BalanceReport);
signature!(Balancer::end: fn(&Balancer));
signature!(Balancer::config: fn(&Balancer) -> &BalanceConfig);
signature!(Balancer::observe: fn(&Balancer, &core::Cluster));
signature!(Balancer::checked:
    fn(&Balancer, &control::checks::Finding, Message));
signature!(Balancer::obstacle_of:
    fn(&Balancer, core::id::GroupId) -> Option<Message>);

open_fields!(CheckOptions {
    matches: Option<String>,
    send: Option<String>,
    host: Option<String>,
    head: bool,
    follow_redirects: bool,
    strict: bool,
});
default!(CheckOptions);

open_fields!(CheckStatus {
    question: String,
    message: Message,
    times_us: Vec<Option<u32>>,
    certificate_expires: Option<i64>,
});
default!(CheckStatus);

open_fields!(ClusterLabels {
    witness: Option<String>,
    nodes: Vec<String>,
    voters: Option<u32>,
    groups: Vec<String>,
});
default!(ClusterLabels);

open_fields!(ConnectionSync { interface: String, id: u8 });

open_fields!(CopiesStatus { nodes: [Option<CopyStatus>; 8] });
default!(CopiesStatus);

open_fields!(CopyReport {
    node: String,
    state: control::words::Word<Integrity>,
    relation: control::words::Word<Relation>,
    barred: bool,
    better: Option<String>,
    sure: bool,
    replicated: bool,
    yields: bool,
    conflicts: bool,
    copying: bool,
    refusals: u8,
    decisions: u16,
});
default!(CopyReport);

open_fields!(CopyStatus {
    integrity: Integrity,
    relation: Relation,
    bar: Option<Bar>,
    sure: bool,
    replicated: bool,
    decisions: u16,
    yields: bool,
    conflicts: bool,
    copying: bool,
    refusals: u8,
});
default!(CopyStatus);

open_fields!(Disk { name: core::wire::NameHash, peers: [Exchange; 8] });

default!(DiskReply);

signature!(DropRoute::word: fn(DropRoute) -> &'static str);

open_fields!(EtcdConfig {
    seat: String,
    endpoints: Vec<String>,
    login: Option<config::Login>,
    ca: Option<config::Enclosed>,
    identity: Option<(config::Enclosed, config::Enclosed)>,
});

open_fields!(Exchange {
    ours: Option<Request>,
    reply: DiskReply,
    theirs: Option<Request>,
    answer: Answer,
});
default!(Exchange);

signature!(Forwarding::word: fn(Forwarding) -> &'static str);

default!(Generation);
signature!(Generation::with_epoch: fn(Generation, u32) -> Generation);
signature!(Generation::with_write: fn(Generation) -> Generation);
signature!(Generation::relation:
    fn(&Generation, &Generation) -> Relation);
signature!(Generation::contains: fn(&Generation, &Generation) -> bool);
signature!(Generation::common:
    fn(Generation, &Generation) -> Generation);

open_fields!(GroupHealth {
    state: HealthState,
    reason: Option<HealthReason>,
    lasts: core::time::Duration,
    planned: bool,
});
default!(GroupHealth);

signature!(GroupRole::word: fn(GroupRole) -> &'static str);

signature!(HealthReason::is_planned: fn(HealthReason) -> bool);

open_fields!(HealthReport {
    state: control::words::Word<HealthState>,
    reason: String,
    why: String,
    since_s: u64,
    planned: bool,
});
default!(HealthReport);
signature!(HealthReport::is_unsaid: fn(&HealthReport) -> bool);
signature!(HealthReport::is_outage: fn(&HealthReport) -> bool);
signature!(HealthReport::is_alarming: fn(&HealthReport) -> bool);

default!(HealthState);

open_fields!(HeldBack { sign: Option<LifeSign>, text: String });
alias!(<HeldBack as Deref>::Target = str);

open_fields!(Inspected {
    phase: core::io::Phase,
    claim: Option<core::id::Term>,
    grant: Option<(core::id::NodeId, core::id::Incarnation)>,
    votes: [Option<core::time::Instant>; 8],
});

default!(Integrity);
signature!(Integrity::is_whole: fn(Integrity) -> bool);

open_fields!(IpvsServer {
    address: SocketAddr,
    method: Forwarding,
    weight: u32,
    max_connections: u32,
    resume_connections: u32,
});
signature!(IpvsServer::line: fn(&IpvsServer, ServiceKey) -> String);

open_fields!(IpvsService {
    key: ServiceKey,
    scheduler: String,
    flags: SchedulerFlags,
    persistence: Option<Persistence>,
    one_packet: bool,
});
signature!(IpvsService::hashes_source: fn(&IpvsService) -> bool);
signature!(IpvsService::line: fn(&IpvsService) -> String);

default!(Language);
signature!(Language::code: fn(Language) -> &'static str);

open_fields!(LocalHealth {
    fault: Option<HealthReason>,
    since: core::time::Instant,
    restart_failed: bool,
});
default!(LocalHealth);

default!(Message);
alias!(<Message as Deref>::Target = str);
signature!(Message::as_str: fn(&Message) -> &str);
signature!(Message::source: fn(&Message) -> Option<&MessageSource>);
signature!(Message::id: fn(&Message) -> &str);
signature!(Message::is: fn(&Message, Template) -> bool);
signature!(Message::arguments:
    fn(&'a Message) -> impl Iterator<Item = (&'a str, &'a Argument)>);
signature!(Message::part: fn(&Message, &str) -> Option<Message>);
signature!(Message::mentions: fn(&Message, &str) -> bool);
signature!(Message::render: fn(&Message, Language) -> String);
signature!(Message::render_pieces:
    fn(&Message, Language, &mut dyn FnMut(TextPiece<'_>)));
signature!(Message::one_line: fn(Message, usize) -> Message);

default!(MessageSource);

default!(MessageTable);
signature!(MessageTable::add: fn(&mut MessageTable, &Message) -> String);
signature!(MessageTable::add_all:
    fn(&mut MessageTable, Vec<&'a Message>) -> Vec<String>);
signature!(MessageTable::absorb:
    fn(&mut MessageTable, &mut MessageTable));
signature!(MessageTable::get: fn(&MessageTable, &str) -> Message);
signature!(MessageTable::is_empty: fn(&MessageTable) -> bool);

open_fields!(NotifyProgram {
    command: Vec<String>,
    user: Option<String>,
    group: Option<String>,
    timeout: Duration,
});
signature!(NotifyProgram::command_for:
    fn(&NotifyProgram, &str, GroupRole) -> Option<Vec<String>>);

open_fields!(Persistence { seconds: u32, prefix: u8 });

open_fields!(RealServer { rule: IpvsServer, checks: Option<Vec<config::Check>> });

open_fields!(RealServerReport {
    address: String,
    method: String,
    state: control::words::Word<RealServerState>,
    healthy: Option<bool>,
    why: String,
    weight: u32,
    active: u32,
    inactive: u32,
    connections: u64,
    bytes_in: u64,
    bytes_out: u64,
});
default!(RealServerReport);

open_fields!(ReferenceReport {
    name: String,
    reached: Option<bool>,
    since_ms: Option<u64>,
    rtt_us: Option<u64>,
    why: Option<String>,
    node: bool,
});
default!(ReferenceReport);

open_fields!(RefusedCluster { cluster: String, why: config::Diagnostic });

default!(Relation);

open_fields!(Replica {
    integrity: Integrity,
    generation: Generation,
    decisions: u16,
    provisional: bool,
    last_owner: bool,
    replicated: bool,
    follows: bool,
    sure: bool,
    waits: bool,
    conflicts: bool,
});
default!(Replica);
signature!(Replica::serve: fn(&mut Replica, u32));
signature!(Replica::write: fn(&mut Replica, Option<u32>));
signature!(Replica::accept: fn(&mut Replica, u32));
signature!(Replica::choose: fn(&mut Replica, u32, u16));
signature!(Replica::overwrite: fn(&mut Replica, &Replica));
signature!(Replica::received: fn(&mut Replica, &Replica));
signature!(Replica::is_better_than: fn(&Replica, &Replica) -> bool);

open_fields!(Request { number: u32, written: bool });

open_fields!(SchedulerFlags { 0: [bool; 3] });
default!(SchedulerFlags);
signature!(SchedulerFlags::set: fn(&mut SchedulerFlags, &str, &str) -> bool);
signature!(SchedulerFlags::words: fn(SchedulerFlags, &str) -> Vec<&'static str>);

signature!(ServiceKey::listen: fn(ServiceKey) -> Option<SocketAddr>);
signature!(ServiceKey::port: fn(ServiceKey) -> u16);
signature!(ServiceKey::is_ipv6: fn(ServiceKey) -> bool);
signature!(ServiceKey::address_bits: fn(ServiceKey) -> u8);

signature!(Template::id: fn(&Template) -> &'static str);
signature!(Template::english: fn(&Template) -> &'static str);
signature!(Template::takes: fn(&Template, &[&str]) -> bool);

signature!(TextPiece::text: fn(TextPiece<'a>) -> &'a str);

open_fields!(Track {
    check: config::Check,
    label: Option<String>,
    required: bool,
    invert: bool,
    nodes: Vec<String>,
});
signature!(Track::subject: fn(&Track) -> String);

open_fields!(TrackedCheck {
    condition: String,
    track: Track,
    groups: Vec<(usize, bool)>,
});
signature!(TrackedCheck::is_required: fn(&TrackedCheck) -> bool);

default!(Tracking);

open_fields!(TrackingTask {
    condition: String,
    check: config::Check,
    invert: bool,
    failed: Option<bool>,
});

open_fields!(VirtualService {
    group: String,
    rule: IpvsService,
    servers: Vec<RealServer>,
    fallback: Option<IpvsServer>,
    checks: Vec<config::Check>,
    quiescent: bool,
});
signature!(VirtualService::table: fn(&VirtualService) -> String);
signature!(VirtualService::check_templates:
    fn(&'a VirtualService, &'a RealServer) -> &'a [config::Check]);
signature!(VirtualService::checks_of:
    fn(&VirtualService, &RealServer) -> Vec<config::Check>);

open_fields!(VirtualServiceReport {
    name: String,
    group: String,
    scheduler: String,
    director: bool,
    worse_nodes: Vec<String>,
    available: u32,
    servers: Vec<RealServerReport>,
});
default!(VirtualServiceReport);

default!(WatchedDirs);
signature!(WatchedDirs::is_current: fn(&WatchedDirs) -> bool);

default!(WhenUnsure);

open_fields!(WitnessedNode {
    node: core::id::NodeId,
    voters: u32,
    key: u8,
    heard_at: core::time::Instant,
    alive: bool,
    deaf: bool,
});

// The elements of `in_the_way` have no path in their own crate either.
const _: () = {
    fn check(others: &mut platform::gate::Others) {
        let rival = &mut others.in_the_way[0];
        let _: *mut IpAddr = &mut rival.address;
        let _: *mut Option<u32> = &mut rival.pid;
        let _: *mut Option<PathBuf> = &mut rival.dir;
    }
};

// The type of `obstacles` has no path either, so a program can only use its default value.
const _: () = {
    fn check(facts: &mut control::facts::Facts) {
        facts.obstacles = Default::default();
    }
};

// `disks` returns a `heapless::Vec`.
const _: () = {
    fn check(cluster: &core::Cluster) {
        let _: &[Disk] = cluster.disks().as_slice();
    }
};
