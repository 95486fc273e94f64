//! The released names of `latido::control`.

use std::fs::File;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Deref;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use latido::{
    config, control, core, fence, history, link, platform, quality, reference, resource, tell,
};

use crate::unnamed;

use latido::control as _;
use latido::control::Port as _;
use latido::control::board as _;
use latido::control::checks as _;
use latido::control::facts as _;
use latido::control::quorum as _;
use latido::control::report as _;
use latido::control::safety as _;
use latido::control::watched as _;
use latido::control::words as _;
use latido::control::words::Worded as _;

constant!(control::HEARD: u32);
constant!(control::UNNAMED: &'static str);
constant!(control::UNSERVED: &'static str);
constant!(control::UNTOLD: &'static str);
signature!(control::group_problem:
    fn(&control::report::GroupReport, &control::report::Report) -> Option<String>);
signature!(control::problems: fn(&control::report::Report) -> Vec<String>);
signature!(control::refusal: fn(core::io::Refusal, &tell::Names) -> control::Answer);

fields!(control::Answer {
    ok: bool,
    why: Option<String>,
    cure: Option<String>,
    note: Option<String>,
    restarts: bool,
    messages: unnamed::MessageTable,
});
signature!(control::Answer::done: fn(Option<String>) -> control::Answer);
signature!(control::Answer::no: fn(&'a str, &'a str) -> control::Answer);
default!(control::Answer);
signature!(control::Answer::noted: fn(&unnamed::Message) -> control::Answer);
signature!(control::Answer::refused: fn(unnamed::Message, unnamed::Message) -> control::Answer);
signature!(control::Answer::refusal: fn(&control::Answer) -> unnamed::Message);

fields!(control::ChecksReport {
    ok: bool,
    checks: Vec<control::checks::PlacedCheck>,
    balance: String,
    tracked: Vec<unnamed::TrackingTask>,
});
default!(control::ChecksReport);

open_fields!(control::Client {});
signature!(control::Client::connect: fn(&Path) -> Result<control::Client, control::ClientError>);
signature!(control::Client::inherited: fn(UnixStream) -> control::Client);
signature!(control::Client::restricted:
    fn(control::Client) -> Result<OwnedFd, control::ClientError>);
signature!(control::Client::restricted_to_desk:
    fn(control::Client) -> Result<OwnedFd, control::ClientError>);
signature!(control::Client::events:
    fn(&mut control::Client, u64, bool) -> Result<control::EventsReport, control::ClientError>);
signature!(control::Client::desk:
    fn(&mut control::Client) -> Result<control::DeskReport, control::ClientError>);
signature!(control::Client::restricted_to:
    fn(control::Client, &str) -> Result<OwnedFd, control::ClientError>);
signature!(control::Client::sync_settings:
    fn(&mut control::Client) -> Result<control::SyncSettings, control::ClientError>);
signature!(control::Client::uplink_settings:
    fn(&mut control::Client) -> Result<control::UplinkSettings, control::ClientError>);
signature!(control::Client::monitor_settings:
    fn(&mut control::Client) -> Result<control::watched::MonitorSettings, control::ClientError>);
signature!(control::Client::next_events:
    fn(&mut control::Client) -> Result<control::EventsReport, control::ClientError>);
signature!(control::Client::checks:
    fn(&mut control::Client) -> Result<control::ChecksReport, control::ClientError>);
signature!(control::Client::order: fn(
    &mut control::Client,
    control::Order,
    &[String],
) -> Result<control::Answer, control::ClientError>);
signature!(control::Client::order_node: fn(
    &mut control::Client,
    control::Order,
    &str,
    bool,
) -> Result<control::Answer, control::ClientError>);
signature!(control::Client::reload:
    fn(&mut control::Client, bool) -> Result<control::Answer, control::ClientError>);
signature!(control::Client::reload_within:
    fn(&mut control::Client, bool, Duration) -> Result<control::Answer, control::ClientError>);
signature!(control::Client::try_key:
    fn(&mut control::Client, u8) -> Result<control::Answer, control::ClientError>);
signature!(control::Client::who_accepts:
    fn(&mut control::Client, u8) -> Result<Option<Vec<String>>, control::ClientError>);
signature!(control::Client::order_meant: fn(
    &mut control::Client,
    control::Order,
    bool,
) -> Result<control::Answer, control::ClientError>);
signature!(control::Client::send:
    fn(&mut control::Client, &control::Request) -> Result<control::Answer, control::ClientError>);
signature!(control::Client::status_line:
    fn(&mut control::Client) -> Result<String, control::ClientError>);
signature!(control::Client::status:
    fn(&mut control::Client) -> Result<control::report::Report, control::ClientError>);
signature!(control::Client::settled_status:
    fn(&mut control::Client) -> Result<control::report::Report, control::ClientError>);
signature!(control::Client::measured:
    fn(&mut control::Client) -> Result<control::MeasuredReport, control::ClientError>);
signature!(control::Client::into_stream: fn(control::Client) -> UnixStream);
signature!(control::Client::warn:
    fn(&mut control::Client, &unnamed::Message) -> Result<(), control::ClientError>);
signature!(control::Client::all_checks:
    fn(&mut control::Client) -> Result<control::ChecksReport, control::ClientError>);
signature!(control::Client::balance:
    fn(&mut control::Client) -> Result<unnamed::BalanceReport, control::ClientError>);

variants!(control::ClientError {
    NotRunning(PathBuf),
    NotPermitted(PathBuf),
    Lost(PathBuf, io::Error),
    Refused(control::Answer),
});

fields!(control::ConditionReport {
    name: String,
    state: control::words::Word<control::Quality>,
    why: String,
    since_s: u64,
    needed_by: Vec<String>,
    required: Option<bool>,
});
default!(control::ConditionReport);

open_fields!(control::Conditions {});
signature!(control::Conditions::tell:
    fn(&control::Conditions, &str, bool, &str, Option<core::time::Duration>) -> Result<(), String>);
signature!(control::Conditions::forget: fn(&control::Conditions, &str));
signature!(control::Conditions::suit: fn(&control::Conditions, &[String]) -> bool);
signature!(control::Conditions::report: fn(
    &control::Conditions,
    &[(String, Vec<String>)],
    core::time::Instant,
) -> Vec<control::ConditionReport>);
signature!(control::Conditions::maintain:
    fn(&control::Conditions, Option<Option<core::time::Duration>>));
signature!(control::Conditions::maintained:
    fn(&control::Conditions, core::time::Instant) -> Option<core::time::Duration>);
signature!(control::Conditions::wait: fn(&control::Conditions, u64) -> u64);
signature!(control::Conditions::save: fn(&control::Conditions) -> Vec<u8>);
signature!(control::Conditions::recall: fn(&control::Conditions, &[u8]));
default!(control::Conditions);
signature!(control::Conditions::set: fn(
    &control::Conditions,
    &str,
    bool,
    &unnamed::Message,
    Option<core::time::Duration>,
) -> Result<(), unnamed::Message>);

open_fields!(control::CopySender {});
signature!(control::CopySender::note: fn(&control::CopySender, reference::Origin));
default!(control::CopySender);

open_fields!(control::Defects {});
signature!(control::Defects::add: fn(&control::Defects, &'static str, String) -> bool);
signature!(control::Defects::block: fn(&control::Defects, &'static str, String) -> bool);
signature!(control::Defects::remove: fn(&control::Defects, &'static str));
signature!(control::Defects::list: fn(&control::Defects) -> Vec<String>);
signature!(control::Defects::blocking: fn(&control::Defects) -> Vec<String>);
default!(control::Defects);

fields!(control::DeskReport {
    ok: bool,
    cluster: String,
    node: String,
    nodes: Vec<String>,
    desk: config::Desk,
    keys: Vec<(u8, [u8; 32])>,
    users: Vec<(String, String)>,
    certificate: Option<(String, String)>,
    place: PathBuf,
    watches: bool,
    troubles: Vec<String>,
    certificate_error: Option<unnamed::Message>,
    messages: unnamed::MessageTable,
});
default!(control::DeskReport);

fields!(control::DeviceReport {
    name: String,
    test: control::words::Word<control::words::SelfTest>,
    error: Option<String>,
    tested_ago_ms: Option<u64>,
    power: Option<control::words::Word<control::words::PowerState>>,
});
default!(control::DeviceReport);

fields!(control::DifferenceReport {
    what: String,
    here: Option<String>,
    there: Option<String>,
    effect: control::words::Word<config::Cost>,
});
default!(control::DifferenceReport);

open_fields!(control::EnginePort {});
signature!(control::EnginePort::hush: fn(&control::EnginePort));
signature!(control::EnginePort::take:
    fn(&mut control::EnginePort) -> Option<(u32, core::io::Command)>);
signature!(control::EnginePort::answer: fn(&mut control::EnginePort, u32, core::io::Reply));
signature!(control::EnginePort::restarts: fn(&control::EnginePort) -> bool);
signature!(control::EnginePort::wanted: fn(&control::EnginePort) -> bool);
signature!(control::EnginePort::publish: fn(&mut control::EnginePort, &control::Snapshot));
signature!(control::EnginePort::ask_reload: fn(&control::EnginePort));
signature!(control::EnginePort::obey: fn(&mut control::EnginePort, unnamed::ClusterOrder));

fields!(control::EventsReport {
    ok: bool,
    events: Vec<history::Record>,
    more: bool,
    last: u64,
    place: PathBuf,
});
default!(control::EventsReport);

fields!(control::FenceReport {
    devices: Vec<control::DeviceReport>,
    under_way: bool,
    proof: Option<control::words::Word<core::io::Proof>>,
    seen: bool,
    count: u32,
    last: Option<control::LastReport>,
});
default!(control::FenceReport);

fields!(control::Hooks {
    reload: Box<dyn FnMut(bool) -> Result<control::Reloaded, control::Answer> + Send>,
    restore: Box<dyn FnMut() -> Result<(), String> + Send>,
    desk: Box<dyn FnMut() -> Result<control::DeskReport, control::Answer> + Send>,
    sync: Box<dyn FnMut() -> Result<control::SyncSettings, control::Answer> + Send>,
    uplink: Box<dyn FnMut() -> Result<control::UplinkSettings, control::Answer> + Send>,
    monitor: Box<dyn FnMut() -> Result<control::watched::MonitorSettings, control::Answer> + Send>,
    use_uplink: Box<dyn FnMut(Option<&str>) -> Result<(), control::Answer> + Send>,
});

fields!(control::LastReport {
    ago_ms: u64,
    confirmed: bool,
    text: String,
    stays_off: Option<String>,
});
default!(control::LastReport);

fields!(control::LinesReport { wired: Vec<String>, up: Vec<String>, ignored: Vec<String> });
signature!(control::LinesReport::line: fn(&control::LinesReport, &str) -> String);
default!(control::LinesReport);
signature!(control::LinesReport::message: fn(&control::LinesReport, &str) -> unnamed::Message);

fields!(control::MeasuredReport {
    ok: bool,
    schema: u32,
    node: String,
    source: String,
    heartbeat: bool,
    times: quality::Now,
    measured: quality::Measured,
});
default!(control::MeasuredReport);

variants!(control::Order {
    Status,
    Advise,
    Standby,
    Takeover,
    Failback,
    Stop,
    StopGroup,
    StartGroup,
    Reload,
    Fence,
    ConfirmDead,
    TryKey,
    WatchdogTest,
    WatchdogResume,
    Unfit,
    Fit,
    Condition,
    Maintenance,
    RestartResource,
    ClearResource,
    Checks,
    Checked,
    Restrict,
    Events,
    Desk,
    Note,
    Sync,
    Uplink,
    Told,
    UseUplink,
    Monitor,
    Force,
    CallOff,
    Balance,
    Drain,
    Enable,
    AllChecks,
    ServerChecked,
    Tracked,
    Warn,
});
signature!(control::Order::word: fn(control::Order) -> &'static str);

open_fields!(control::OtherFiles {});
signature!(control::OtherFiles::reserve: fn(&control::OtherFiles, usize));
signature!(control::OtherFiles::put:
    fn(&control::OtherFiles, core::id::NodeId, core::outline::Piece<'_>));
default!(control::OtherFiles);

alias!(control::Port = control::EnginePort);
open_fields!(control::Port {});
signature!(control::Port::hush: fn(&control::EnginePort));
signature!(control::Port::take: fn(&mut control::EnginePort) -> Option<(u32, core::io::Command)>);
signature!(control::Port::answer: fn(&mut control::EnginePort, u32, core::io::Reply));
signature!(control::Port::restarts: fn(&control::EnginePort) -> bool);
signature!(control::Port::wanted: fn(&control::EnginePort) -> bool);
signature!(control::Port::publish: fn(&mut control::EnginePort, &control::Snapshot));
signature!(control::Port::ask_reload: fn(&control::EnginePort));

variants!(control::Quality { Good, Bad, Unknown });

variants!(control::Reloaded {
    Done(Box<control::facts::Facts>, control::Answer),
    Rest(Box<dyn FnOnce() -> control::Answer + Send>),
});

fields!(control::Request {
    command: control::Order,
    groups: Vec<String>,
    node: Option<String>,
    sure: bool,
    key: Option<u8>,
    name: Option<String>,
    state: Option<String>,
    why: Option<String>,
    for_ms: Option<u64>,
    everywhere: bool,
    finding: Option<control::checks::Finding>,
    since: Option<u64>,
    follow: bool,
    by: Option<String>,
    event: Option<history::Record>,
    sync: Option<control::SyncReport>,
    uplinks: Option<control::UplinksReport>,
    watches: Option<control::watched::WatchesReport>,
    messages: unnamed::MessageTable,
});
signature!(control::Request::of: fn(control::Order) -> control::Request);
signature!(control::Request::fitted: fn(control::Request) -> control::Request);

fields!(control::RivalReport {
    group: String,
    address: String,
    mac: String,
    interface: String,
    last_ms: u64,
    gateway: bool,
});
default!(control::RivalReport);

open_fields!(control::Server {});
signature!(control::Server::start: fn(
    &Path,
    control::facts::Facts,
    tell::Teller,
    control::Hooks,
) -> io::Result<(control::Server, control::EnginePort)>);

fields!(control::Snapshot {
    at: core::time::Instant,
    status: core::io::Status,
    link_errno: [i32; 8],
    lines: [Option<link::LinesSeen>; 8],
    quality: quality::Qualities,
    sources: [Option<SocketAddr>; 8],
});
default!(control::Snapshot);

fields!(control::SyncPeerReport {
    node: String,
    connected: bool,
    complete: bool,
    lag_s: u64,
    files: u64,
    bytes: u64,
});
default!(control::SyncPeerReport);

fields!(control::SyncReport {
    group: String,
    role: control::words::Word<control::SyncRole>,
    peers: Vec<control::SyncPeerReport>,
    kept: u64,
    troubles: Vec<String>,
    behind: Option<String>,
    unverified: bool,
});
default!(control::SyncReport);

variants!(control::SyncRole { Sends, Receives, Waits });

fields!(control::SyncSettings {
    ok: bool,
    cluster: String,
    node: String,
    nodes: Vec<String>,
    syncs: Vec<config::FileSync>,
    members: Vec<Vec<String>>,
    keys: Vec<(u8, [u8; 32])>,
    place: PathBuf,
    runtime: PathBuf,
});
default!(control::SyncSettings);

open_fields!(control::Told {});
signature!(control::Told::watches: fn(&control::Told) -> Option<control::watched::WatchesReport>);
signature!(control::Told::syncs: fn(&control::Told) -> Vec<control::SyncReport>);
signature!(control::Told::uplinks: fn(&control::Told) -> Option<control::UplinksReport>);
default!(control::Told);

fields!(control::Trouble { why: String, cure: String, message: unnamed::Message });

open_fields!(control::Troubles {});
signature!(control::Troubles::note:
    fn(&control::Troubles, core::id::LinkId, Option<control::Trouble>));
signature!(control::Troubles::of:
    fn(&control::Troubles, core::id::LinkId) -> Option<control::Trouble>);
default!(control::Troubles);

fields!(control::UplinkReport {
    name: String,
    interface: String,
    gateway: Option<String>,
    state: control::words::Word<control::UplinkState>,
    used: bool,
    why: String,
    since_s: u64,
});
default!(control::UplinkReport);

fields!(control::UplinkSettings {
    ok: bool,
    node: String,
    uplinks: Vec<config::Uplink>,
    by_hand: Option<String>,
});
default!(control::UplinkSettings);

variants!(control::UplinkState { Up, Down, Unknown });

fields!(control::UplinksReport {
    ways: Vec<control::UplinkReport>,
    by_hand: bool,
    wanted: Option<String>,
    used_s: u64,
    not_best: Option<String>,
    none: Option<String>,
    name_server: Option<Ipv4Addr>,
    troubles: Vec<String>,
    notes: Vec<String>,
});
default!(control::UplinksReport);

fields!(control::board::BoardReport {
    firmware: String,
    uptime_s: u32,
    starts: u32,
    cause: String,
    millivolts: Option<u16>,
});
default!(control::board::BoardReport);
signature!(control::board::BoardReport::of:
    fn(core::witness::health::Health, &mut unnamed::MessageTable) -> control::board::BoardReport);

fields!(control::checks::Finding {
    place: control::checks::Place,
    run: u64,
    text: String,
    well: bool,
    failed: bool,
    bad_for_ms: Option<u64>,
    times_us: Vec<Option<u32>>,
    certificate_expires: Option<i64>,
});
default!(control::checks::Finding);

fields!(control::checks::Place { 0: usize, 1: usize, 2: usize });
signature!(control::checks::Place: fn(usize, usize, usize) -> control::checks::Place);
default!(control::checks::Place);

fields!(control::checks::PlacedCheck {
    group: String,
    resource: String,
    place: control::checks::Place,
    check: config::Check,
    patience: Duration,
    active: bool,
    run: u64,
});

signature!(control::facts::takeovers:
    fn(&config::Config, config::lease::Silencer) -> Vec<Duration>);

fields!(control::facts::Facts {
    names: tell::Names,
    cards: Vec<Option<unnamed::LinkInterface>>,
    link_witnesses: [Option<core::id::NodeId>; 8],
    source: String,
    digest: String,
    authenticated: bool,
    rule: control::words::Word<config::Rule>,
    basis: control::safety::Basis,
    resources: Vec<Vec<control::report::ResourceReport>>,
    prefer: Vec<Vec<String>>,
    objectives: Vec<Option<f64>>,
    takeovers: Vec<Duration>,
    realtime: control::report::Realtime,
    started: core::time::Instant,
    supervisor: Option<u32>,
    gate: control::facts::GateFact,
    troubles: control::Troubles,
    node: String,
    fences: fence::FenceStatus,
    references: reference::ReferenceStatus,
    heartbeat: bool,
    times: quality::Now,
    gaps: quality::QualityReader,
    inquests: reference::Inquests,
    watchdog: platform::watchdog::WatchdogStatus,
    unfit: platform::health::Unfit,
    conditions: control::Conditions,
    needs: Vec<(String, Vec<String>)>,
    tracked: Vec<unnamed::TrackedCheck>,
    resource_board: resource::Board,
    obstacles: _,
    orders: Option<resource::Orders>,
    checks: Vec<control::checks::PlacedCheck>,
    defects: control::Defects,
    file: String,
    files: control::OtherFiles,
    copy: control::CopySender,
    told: control::Told,
    balancer: Option<Arc<unnamed::Balancer>>,
    messages: unnamed::MessageTable,
});
signature!(control::facts::Facts::of: fn(
    &config::Config,
    config::lease::Silencer,
    control::report::Realtime,
    core::time::Instant,
) -> control::facts::Facts);
default!(control::facts::Facts);

variants!(control::facts::GateFact {
    Unneeded,
    Off(String),
    On { ungated: platform::gate::Ungated, outside: Vec<String> },
});
default!(control::facts::GateFact);

fields!(control::quorum::Quorum {
    rule: control::words::Word<config::Rule>,
    safe: bool,
    why: String,
    warnings: Vec<String>,
    urgent: Vec<String>,
    in_force: bool,
});
default!(control::quorum::Quorum);
signature!(control::quorum::Quorum::counts_majority: fn(&control::quorum::Quorum) -> bool);

constant!(control::report::SCHEMA: u32);
signature!(control::report::report: fn(
    &control::Snapshot,
    &control::facts::Facts,
    Vec<tell::Past>,
    Option<String>,
) -> control::report::Report);
signature!(control::report::takeovers:
    fn(&config::Config, config::lease::Silencer) -> Vec<Duration>);

fields!(control::report::CheckReport {
    text: String,
    ok: bool,
    question: String,
    times_us: Vec<Option<u32>>,
    certificate_expires: Option<i64>,
});
default!(control::report::CheckReport);

fields!(control::report::ConfigReport { source: String, digest: String, heartbeat: bool });
default!(control::report::ConfigReport);

fields!(control::report::CounterReport {
    sent: u64,
    fresh: u64,
    doubled: u64,
    stale: u64,
    malformed: u64,
    foreign: u64,
    unsealed: u64,
    unreadable: u64,
    own: u64,
    replaced: u64,
    outdated_reports: u64,
});
default!(control::report::CounterReport);

fields!(control::report::EventReport {
    time: String,
    boottime_s: f64,
    level: control::words::Word<tell::Level>,
    text: String,
    cause: Option<control::words::Word<reference::Cause>>,
});
default!(control::report::EventReport);

alias!(control::report::Facts = control::facts::Facts);
fields!(control::report::Facts {
    names: tell::Names,
    cards: Vec<Option<unnamed::LinkInterface>>,
    link_witnesses: [Option<core::id::NodeId>; 8],
    source: String,
    digest: String,
    authenticated: bool,
    rule: control::words::Word<config::Rule>,
    basis: control::safety::Basis,
    resources: Vec<Vec<control::report::ResourceReport>>,
    prefer: Vec<Vec<String>>,
    objectives: Vec<Option<f64>>,
    takeovers: Vec<Duration>,
    realtime: control::report::Realtime,
    started: core::time::Instant,
    supervisor: Option<u32>,
    gate: control::facts::GateFact,
    troubles: control::Troubles,
    node: String,
    fences: fence::FenceStatus,
    references: reference::ReferenceStatus,
    heartbeat: bool,
    times: quality::Now,
    gaps: quality::QualityReader,
    inquests: reference::Inquests,
    watchdog: platform::watchdog::WatchdogStatus,
    unfit: platform::health::Unfit,
    conditions: control::Conditions,
    needs: Vec<(String, Vec<String>)>,
    tracked: Vec<unnamed::TrackedCheck>,
    resource_board: resource::Board,
    obstacles: _,
    orders: Option<resource::Orders>,
    checks: Vec<control::checks::PlacedCheck>,
    defects: control::Defects,
    file: String,
    files: control::OtherFiles,
    copy: control::CopySender,
    told: control::Told,
    balancer: Option<Arc<unnamed::Balancer>>,
    messages: unnamed::MessageTable,
});
signature!(control::report::Facts::of: fn(
    &config::Config,
    config::lease::Silencer,
    control::report::Realtime,
    core::time::Instant,
) -> control::facts::Facts);

alias!(control::report::GateFact = control::facts::GateFact);
variants!(control::report::GateFact {
    Unneeded,
    Off(String),
    On { ungated: platform::gate::Ungated, outside: Vec<String> },
});

fields!(control::report::GateReport { active: bool, why: String });
default!(control::report::GateReport);

fields!(control::report::GroupReport {
    name: String,
    owner: Option<String>,
    state: control::words::Word<core::io::Phase>,
    health: unnamed::HealthReport,
    term: control::report::TermReport,
    local: control::words::Word<core::io::Phase>,
    lease_left_ms: Option<u64>,
    takeover_ms: Option<u64>,
    blind_left_ms: Option<u64>,
    failed_here: bool,
    held_back: Option<unnamed::HeldBack>,
    pinned: bool,
    stopped_by_hand: bool,
    may_still_run_on: Vec<String>,
    able: bool,
    failing: bool,
    unsuited: bool,
    candidates: Vec<String>,
    prefer: Vec<String>,
    resources: Vec<control::report::ResourceReport>,
    obstacles: Vec<String>,
    copies: Vec<unnamed::CopyReport>,
    objective: Option<f64>,
    waits_for: Option<String>,
});
default!(control::report::GroupReport);
signature!(control::report::GroupReport::copy_on:
    fn(&'a control::report::GroupReport, &str) -> Option<&'a unnamed::CopyReport>);

fields!(control::report::LinkReport {
    name: String,
    up: bool,
    error: Option<String>,
    direct: bool,
    modem: Option<control::LinesReport>,
});
default!(control::report::LinkReport);

fields!(control::report::MaintenanceReport { left_s: Option<u64> });
default!(control::report::MaintenanceReport);

fields!(control::report::NodeReport {
    name: String,
    state: control::words::Word<core::io::NodeState>,
    me: bool,
    standby: bool,
    maintenance: bool,
    silence_ms: Option<u64>,
    config_differs: bool,
    differences: Vec<control::DifferenceReport>,
    other_voters: bool,
    runs_besides: Vec<String>,
    references: u8,
    key: Option<u8>,
    links: Vec<control::report::PeerLinkReport>,
    why: Option<control::report::WhyReport>,
    refused: Option<control::words::Word<control::words::Mismatch>>,
    fence: control::FenceReport,
    board: Option<control::board::BoardReport>,
    address: Option<String>,
});
signature!(control::report::NodeReport::is_heard: fn(&control::report::NodeReport) -> bool);
signature!(control::report::NodeReport::is_accounted_for: fn(&control::report::NodeReport) -> bool);
default!(control::report::NodeReport);

fields!(control::report::PeerLinkReport {
    name: String,
    state: control::words::Word<core::io::LinkState>,
    fresh: bool,
    rtt_us: Option<u64>,
    rtt_mean_us: Option<u64>,
    rtt_max_us: Option<u64>,
    jitter_us: Option<u64>,
    loss_ppm: Option<u32>,
    sent: u64,
    lost: u64,
    last_ms: Option<u64>,
});
default!(control::report::PeerLinkReport);

alias!(control::report::Quorum = control::quorum::Quorum);
fields!(control::report::Quorum {
    rule: control::words::Word<config::Rule>,
    safe: bool,
    why: String,
    warnings: Vec<String>,
    urgent: Vec<String>,
    in_force: bool,
});

fields!(control::report::Realtime { priority: Option<u8>, locked: bool, warnings: Vec<String> });
default!(control::report::Realtime);

fields!(control::report::Report {
    ok: bool,
    schema: u32,
    node: String,
    version: String,
    pid: u32,
    supervisor: Option<u32>,
    supervisor_gone: bool,
    namesake: Option<String>,
    log_trouble: Option<String>,
    problems: Vec<String>,
    ready: bool,
    cut_off: bool,
    shutting_down: bool,
    uptime_s: u64,
    config: control::report::ConfigReport,
    quorum: control::quorum::Quorum,
    authenticated: bool,
    key: u8,
    trial: Option<control::report::TrialReport>,
    stranger: Option<String>,
    copied: bool,
    nodes: Vec<control::report::NodeReport>,
    witnesses: Vec<control::report::NodeReport>,
    links: Vec<control::report::LinkReport>,
    references: Vec<unnamed::ReferenceReport>,
    groups: Vec<control::report::GroupReport>,
    counters: control::report::CounterReport,
    gate: control::report::GateReport,
    watchdog: control::report::WatchdogReport,
    unfit: Vec<String>,
    conditions: Vec<control::ConditionReport>,
    maintenance: Option<control::report::MaintenanceReport>,
    syncs: Vec<control::SyncReport>,
    uplinks: Option<control::UplinksReport>,
    watches: Option<control::watched::WatchesReport>,
    balance: Option<unnamed::BalanceSummary>,
    rivals: Vec<control::RivalReport>,
    blocking: Vec<String>,
    defects: Vec<String>,
    realtime: control::report::Realtime,
    events: Vec<control::report::EventReport>,
    messages: unnamed::MessageTable,
});
default!(control::report::Report);
signature!(control::report::Report::awaits_comparison: fn(&control::report::Report, &str) -> bool);

fields!(control::report::ResourceReport {
    name: String,
    kind: control::words::Word<control::words::ResourceKind>,
    state: control::words::Word<control::words::ResourceState>,
    why: Option<String>,
    since_s: Option<u64>,
    run: u64,
    restarts: u32,
    watched_by: String,
    last_failure: Option<String>,
    last_failure_time: Option<String>,
    checks: Vec<control::report::CheckReport>,
});
default!(control::report::ResourceReport);

fields!(control::report::TermReport { count: u32, node: String });
default!(control::report::TermReport);

fields!(control::report::TrialReport { key: u8, opened: Vec<String>, over: bool });
default!(control::report::TrialReport);

fields!(control::report::WatchdogReport {
    kind: control::words::Word<control::words::WatchdogKind>,
    device: Option<String>,
    identity: Option<String>,
    bound_ms: Option<u64>,
    timeout_ms: Option<u64>,
    measured_ms: Option<u64>,
    pretimeout_ms: Option<u64>,
    stoppable: bool,
    bitten: bool,
    held_back: bool,
    error: Option<String>,
    remarks: Vec<String>,
    restarts_after_ms: Option<u64>,
});
signature!(control::report::WatchdogReport::line:
    fn(&control::report::WatchdogReport) -> Option<String>);
signature!(control::report::WatchdogReport::lines:
    fn(&'a control::report::WatchdogReport) -> impl Iterator<Item = (&'static str, String)>);
default!(control::report::WatchdogReport);
signature!(control::report::WatchdogReport::of:
    fn(&platform::watchdog::WatchdogStatus) -> control::report::WatchdogReport);
signature!(control::report::WatchdogReport::summary:
    fn(&control::report::WatchdogReport, &unnamed::MessageTable) -> Option<unnamed::Message>);
signature!(control::report::WatchdogReport::summaries: fn(
    &'a control::report::WatchdogReport,
    &'a unnamed::MessageTable,
) -> impl Iterator<Item = unnamed::Message>);

fields!(control::report::WhyReport { cause: control::words::Word<reference::Cause>, text: String });
default!(control::report::WhyReport);

signature!(control::safety::judge:
    fn(&control::safety::Evidence<'_>) -> control::safety::Judgement);

fields!(control::safety::Basis {
    rule: config::Rule,
    silencer: config::lease::Silencer,
    sealed: bool,
    releases: bool,
    addresses: bool,
    others: Vec<String>,
    watchdog: bool,
    cycled: bool,
    hollow: Vec<(String, &'static str)>,
    messages: unnamed::MessageTable,
});
signature!(control::safety::Basis::of:
    fn(&config::Config, config::lease::Silencer) -> control::safety::Basis);
signature!(control::safety::Basis::as_configured: fn(
    &control::safety::Basis,
    &config::Config,
    control::safety::Gate,
) -> control::safety::Judgement);
default!(control::safety::Basis);

fields!(control::safety::Doubts { lied: bool, elsewhere: bool, twins: bool });
default!(control::safety::Doubts);

fields!(control::safety::Evidence<'a> {
    basis: &'a control::safety::Basis,
    gate: control::safety::Gate,
    slew: Result<platform::slew::Slew, String>,
    voters: Vec<control::safety::Voter>,
    power: Vec<control::safety::Power>,
    in_force: bool,
    unsaved: bool,
    messages: unnamed::MessageTable,
});

variants!(control::safety::Gate { Unneeded, Everywhere, Gaps(Vec<String>), Missing(String) });

fields!(control::safety::Judgement {
    safe: bool,
    why: String,
    warnings: Vec<String>,
    urgent: Vec<String>,
    messages: unnamed::MessageTable,
});
default!(control::safety::Judgement);

fields!(control::safety::Power { node: String, devices: Vec<fence::DeviceState> });

fields!(control::safety::Voter {
    name: String,
    witness: bool,
    state: core::io::NodeState,
    differs: bool,
    other_voters: bool,
    doubts: control::safety::Doubts,
});

constant!(control::watched::LAST_ALERTS: Duration);
signature!(control::watched::ask: fn(&Path, &[String]) -> Result<String, String>);
signature!(control::watched::at_socket:
    fn(&Path, &dyn Fn(&Path) -> io::Result<u8>) -> io::Result<u8>);
signature!(control::watched::escape: fn(&str) -> String);
signature!(control::watched::place: fn(&Path) -> PathBuf);
signature!(control::watched::take_turn: fn(&Path, &dyn Fn()) -> Option<File>);
signature!(control::watched::wait_for_last_alerts: fn(&Path));

fields!(control::watched::CrossRow {
    name: String,
    url: Option<String>,
    failed: Vec<String>,
    unknown: Vec<String>,
});
default!(control::watched::CrossRow);

fields!(control::watched::CrossView {
    name: String,
    description: String,
    services: Vec<control::watched::CrossRow>,
});
default!(control::watched::CrossView);

fields!(control::watched::MonitorSettings {
    ok: bool,
    node: String,
    nodes: Vec<String>,
    groups: Vec<String>,
    plan: String,
    source: PathBuf,
    keys: Vec<(u8, [u8; 32])>,
    place: PathBuf,
    runtime: PathBuf,
});
default!(control::watched::MonitorSettings);

fields!(control::watched::Overview {
    now: u64,
    stopped: bool,
    watches: Vec<control::watched::WatchReport>,
    cross_views: Vec<control::watched::CrossView>,
    history: Vec<control::watched::PastAlert>,
    troubles: Vec<String>,
    messages: unnamed::MessageTable,
});
signature!(control::watched::Overview::of: fn(&Path) -> Result<control::watched::Overview, String>);
signature!(control::watched::Overview::read:
    fn(&str) -> Result<control::watched::Overview, String>);
signature!(control::watched::Overview::in_order:
    fn(&control::watched::Overview) -> Vec<&control::watched::WatchReport>);
default!(control::watched::Overview);

fields!(control::watched::PastAlert {
    kind: String,
    watch: String,
    service: String,
    time: u64,
    summary: String,
});
default!(control::watched::PastAlert);

variants!(control::watched::Standing { Well, Failing, Untested, Unknown });

fields!(control::watched::WatchReport {
    name: String,
    hosts: Vec<String>,
    disabled_hosts: Vec<String>,
    disabled: Option<String>,
    services: Vec<control::watched::WatchedService>,
});
signature!(control::watched::WatchReport::is_failing: fn(&control::watched::WatchReport) -> bool);
signature!(control::watched::WatchReport::in_order:
    fn(&control::watched::WatchReport) -> Vec<&control::watched::WatchedService>);
default!(control::watched::WatchReport);

fields!(control::watched::WatchedService {
    name: String,
    description: String,
    state: control::words::Word<control::watched::Standing>,
    summary: String,
    detail: String,
    last: Option<u64>,
    next_in_s: Option<u64>,
    failing_since: Option<u64>,
    disabled: Option<String>,
    acknowledged: Option<String>,
    dependency_fails: bool,
    node: Option<String>,
    times_us: Vec<Option<u32>>,
    certificate_expires: Option<i64>,
});
default!(control::watched::WatchedService);

fields!(control::watched::WatchesReport {
    services: usize,
    failing: usize,
    unattended: usize,
    first: Vec<String>,
    troubles: Vec<String>,
    messages: unnamed::MessageTable,
});
default!(control::watched::WatchesReport);

variants!(control::words::Mismatch { Key, Cluster, Nodes, Name });

variants!(control::words::PowerState { On, Off });

variants!(control::words::ResourceKind {
    Address,
    Service,
    Script,
    Program,
    Ocf,
    Mount,
    Drbd,
    Route,
    Source,
    Ipvs,
});

variants!(control::words::ResourceState {
    Running,
    Stopped,
    Failed,
    LeftAlone,
    Unknown,
    Stray,
    Unpromoted,
});

variants!(control::words::SelfTest { Pending, Passed, Failed });

variants!(control::words::WatchdogKind { None, Device, Software, Manager, Reboot });

variants!(control::words::Word<u8> { Known(u8), Other(String) });
signature!(control::words::Word::known:
    fn(&control::words::Word<core::io::NodeState>) -> Option<core::io::NodeState>);
signature!(control::words::Word::is_unsaid: fn(&control::words::Word<core::io::NodeState>) -> bool);
signature!(control::words::Word::as_str: fn(&control::words::Word<core::io::NodeState>) -> &str);
default!(control::words::Word<u8>);
alias!(<control::words::Word<core::io::NodeState> as Deref>::Target = str);

const _: &[core::io::NodeState] = control::words::Worded::ALL;
signature!(control::words::Worded::word: fn(core::io::NodeState) -> &'static str);
const _: () = {
    #[derive(Clone, Copy, PartialEq)]
    struct Own;
    impl control::words::Worded for Own {
        const ALL: &'static [Self] = &[];
        fn word(self) -> &'static str {
            crate::any()
        }
    }
};

alias!(control::ControlReply = control::Answer);
alias!(control::ControlRequest = control::Request);
alias!(control::checks::CheckFinding = control::checks::Finding);
alias!(control::checks::CheckId = control::checks::Place);
fields!(control::checks::CheckId { 0: usize, 1: usize, 2: usize });
alias!(control::watched::ServiceHealth = control::watched::Standing);
variants!(control::watched::ServiceHealth { Well, Failing, Untested, Unknown });
alias!(control::words::StateWord<u8> = control::words::Word<u8>);
variants!(control::words::StateWord<u8> { Known(u8), Other(String) });
