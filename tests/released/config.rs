//! The released names of `latido::config`.

use std::fs::File;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::time::Duration;

use latido::{config, core};

use crate::unnamed;

use latido::config as _;
use latido::config::lease as _;
use latido::config::line as _;
use latido::config::monitor as _;

constant!(config::CLUSTERS_MAX: usize);
constant!(config::ETHERTYPE: u16);
constant!(config::HA_DIR: &'static str);
constant!(config::KEYS_FILE: &'static str);
constant!(config::LATIDO_TOML: &'static str);
constant!(config::PAGE_PORT: u16);
constant!(config::PORT: u16);
constant!(config::SERVICE_TIMEOUT: Duration);
constant!(config::SYNC_PORT: u16);
constant!(config::TIMEOUT: Duration);
constant!(config::TRIES: u32);
constant!(config::UNAUTHENTICATED_ID: u8);
constant!(config::UNAUTHENTICATED_KEY: [u8; 32]);
constant!(config::UPLINK_CONDITION: &'static str);
signature!(config::check_keys: fn(&Path) -> Vec<config::Diagnostic>);
signature!(config::deaf_links: fn(&config::Config, &config::Config) -> Vec<config::Deaf>);
signature!(config::derive: fn(&[u8], &str) -> [u8; 32]);
signature!(config::differences: fn(&config::Config, &config::Config) -> Vec<String>);
signature!(config::disagreements:
    fn(&config::Config, &config::Config) -> Vec<config::Disagreement>);
signature!(config::format_duration: fn(Duration) -> String);
signature!(config::interface_of: fn(&config::Medium) -> Option<&str>);
signature!(config::key_file: fn(&config::Keys) -> String);
signature!(config::link_of: fn(&str) -> Result<config::Link, String>);
signature!(config::load: fn(&config::Source) -> config::Loaded);
signature!(config::load_for_another: fn(&Path, Option<&Path>) -> config::Loaded);
signature!(config::log_all: fn(&[config::Diagnostic]));
signature!(config::migrate: fn(&config::Config) -> String);
signature!(config::migrate_with_keys: fn(&config::Config, &Path) -> String);
signature!(config::name_hash: fn(&str) -> u32);
signature!(config::parse_duration: fn(&str) -> Result<Duration, String>);
signature!(config::plan_of: fn(&str) -> Result<config::monitor::Plan, String>);
signature!(config::print_all: fn(&[config::Diagnostic]));
signature!(config::read_copier: fn(config::Copier, &Path) -> config::Copied);
signature!(config::tag_of: fn(&str) -> u32);

fields!(config::Address {
    address: IpAddr,
    prefix: Option<u8>,
    interface: Option<String>,
    label: Option<String>,
    broadcast: Option<IpAddr>,
    announcing: config::Announcing,
    virtual_mac: Option<[u8; 6]>,
    spare: bool,
});
signature!(config::Address::new: fn(IpAddr) -> config::Address);

fields!(config::Announcing { every: Duration, check: bool, neighbours: Vec<Ipv4Addr> });
default!(config::Announcing);

fields!(config::Bus {
    direction: config::Direction,
    slot: Option<Duration>,
    stations: u8,
    frame: u16,
});
signature!(config::Bus::pace: fn(&config::Bus, u32) -> config::Pace);

fields!(config::Check {
    question: config::Question,
    every: Duration,
    timeout: Duration,
    rise: u32,
    fall: u32,
    options: unnamed::CheckOptions,
});
signature!(config::Check::new: fn(config::Question) -> config::Check);
signature!(config::Check::for_host: fn(&config::Check, &str, Option<u16>) -> config::Check);

fields!(config::Config {
    source: config::Source,
    cluster: String,
    nodes: Vec<String>,
    witnesses: Vec<String>,
    timing: config::Timing,
    rule: config::Rule,
    stop_failure: config::StopFailure,
    probe: bool,
    references: config::References,
    fencing: config::Fencing,
    watchdog: Option<config::Watchdog>,
    wires: Vec<config::Wire>,
    panel: config::Panel,
    health: Option<config::Health>,
    hooks: Option<config::Hooks>,
    programs: Vec<config::Program>,
    environment: Vec<(String, String)>,
    desk: config::Desk,
    syncs: Vec<config::FileSync>,
    uplinks: Vec<config::Uplink>,
    balance: unnamed::BalanceConfig,
    monitor: config::monitor::Plan,
    keys: config::Keys,
    links: Vec<config::Link>,
    groups: Vec<config::Group>,
    log: config::Log,
    realtime: Option<u8>,
    shared_digest: Option<u32>,
});
signature!(config::Config::cluster_tag: fn(&config::Config) -> u32);
signature!(config::Config::voters: fn(&'a config::Config) -> impl Iterator<Item = &'a str>);
signature!(config::Config::voters_apart: fn(&config::Config, &config::Config) -> usize);
signature!(config::Config::digest: fn(&config::Config) -> u32);
signature!(config::Config::voters_digest: fn(&config::Config) -> u32);
signature!(config::Config::devices_of:
    fn(&'a config::Config, usize) -> impl Iterator<Item = &'a config::Device>);
signature!(config::Config::is_cycled: fn(&config::Config, usize) -> bool);
signature!(config::Config::waits_for_power: fn(&config::Config, &config::Group) -> bool);
signature!(config::Config::fence_time: fn(&config::Config, usize) -> Duration);
signature!(config::Config::longest_fence: fn(&config::Config) -> Duration);
signature!(config::Config::local_node: fn(&config::Config, Option<&str>) -> Result<usize, String>);
signature!(config::Config::stop_budget:
    fn(&config::Config, &config::Group, config::lease::Silencer) -> Duration);
signature!(config::Config::reset_budget: fn(&config::Config, &config::Group) -> Option<Duration>);
signature!(config::Config::lease:
    fn(&config::Config, &config::Group, config::lease::Silencer) -> config::lease::Account);
signature!(config::Config::takeover:
    fn(&config::Config, &config::Group, config::lease::Silencer) -> config::lease::Account);
signature!(config::Config::every: fn(&config::Config, &config::Link) -> u8);
signature!(config::Config::frame_on_line: fn(&config::Config) -> u64);
signature!(config::Config::outline: fn(&config::Config) -> core::Outline);
signature!(config::Config::reset_takes: fn(&config::Config) -> Option<Duration>);
signature!(config::Config::addresses:
    fn(&'a config::Config) -> impl Iterator<Item = &'a config::Address>);
signature!(config::Config::find_node: fn(&config::Config, Option<&str>) -> Result<usize, String>);
signature!(config::Config::notify_programs:
    fn(&config::Config, &'a config::Group, usize) -> Vec<&'a unnamed::NotifyProgram>);
signature!(config::Config::outline_text: fn(&config::Config) -> String);
signature!(config::Config::tracked_checks:
    fn(&config::Config, usize) -> Vec<unnamed::TrackedCheck>);

fields!(config::Copied { syncs: Vec<config::FileSync>, diagnostics: Vec<config::Diagnostic> });
signature!(config::Copied::tables: fn(&config::Copied, Option<&str>) -> String);
default!(config::Copied);

variants!(config::Copier { Incron, Lsyncd });

variants!(config::Cost { Nodes, Rule, Times, References, Group, Nothing });
signature!(config::Cost::word: fn(config::Cost) -> &'static str);

fields!(config::Ddns {
    provider: config::DdnsProvider,
    server: String,
    names: Vec<String>,
    login: config::Login,
    group: String,
    family: config::DdnsFamily,
    every: Duration,
    ask: Vec<String>,
    algorithm: config::TsigAlgorithm,
    ca: Option<config::Enclosed>,
});

variants!(config::DdnsFamily { V4, V6, Both });

variants!(config::DdnsProvider { NoIp, DynDns, DeSec, DynDns2, DuckDns, Cloudflare, NameServer });
signature!(config::DdnsProvider::word: fn(config::DdnsProvider) -> &'static str);
signature!(config::DdnsProvider::own_parameters:
    fn(config::DdnsProvider) -> &'static [&'static str]);

fields!(config::Deaf { difference: config::Disagreement, alone: bool, word: String });

fields!(config::Desk {
    page: Option<config::Page>,
    metrics: Option<config::Metrics>,
    notify: Vec<config::Notify>,
    ddns: Vec<config::Ddns>,
});
signature!(config::Desk::is_wanted: fn(&config::Desk) -> bool);
default!(config::Desk);

fields!(config::Device {
    nodes: Vec<usize>,
    kind: config::DeviceKind,
    method: config::Method,
    timeout: Duration,
    tries: u32,
    test_every: Duration,
    on: bool,
});
signature!(config::Device::name: fn(&config::Device) -> String);
signature!(config::Device::proves_nothing: fn(&config::Device) -> Option<&'static str>);
signature!(config::Device::counts: fn(&config::Device) -> bool);
signature!(config::Device::proves_by_reset: fn(&config::Device) -> bool);
signature!(config::Device::is_taken_on_trust: fn(&config::Device) -> bool);
signature!(config::Device::longest: fn(&config::Device) -> Duration);
signature!(config::Device::why_no_proof: fn(&config::Device) -> Option<unnamed::Message>);

variants!(config::DeviceKind {
    Command(Vec<String>),
    Agent { agent: String, options: config::Options },
    Stonith { plugin: String, parameters: config::Parameters },
    Gpio(config::Relay),
    Witness(String),
});

fields!(config::Diagnostic {
    severity: config::Severity,
    file: PathBuf,
    line: usize,
    column: usize,
    length: usize,
    source: String,
    message: String,
    cure: String,
    stops_group: bool,
});
signature!(config::Diagnostic::whole:
    fn(config::Severity, &Path, &str, &str) -> config::Diagnostic);
signature!(config::Diagnostic::render: fn(&config::Diagnostic, bool) -> String);
signature!(config::Diagnostic::is_error: fn(&config::Diagnostic) -> bool);
signature!(config::Diagnostic::is_about_permissions: fn(&config::Diagnostic) -> bool);
signature!(config::Diagnostic::json: fn(&config::Diagnostic) -> serde_json::Value);

variants!(config::Direction { Auto, Rts });
default!(config::Direction);

fields!(config::Disagreement { what: String, cure: String });

fields!(config::Enclosed { file: PathBuf, text: String });

variants!(config::Failback { Auto, Manual });

fields!(config::Fencing {
    devices: Vec<config::Device>,
    delay: Duration,
    own: Option<config::SelfFence>,
});
default!(config::Fencing);

fields!(config::FileSync {
    group: String,
    paths: Vec<PathBuf>,
    exclude: Vec<String>,
    full: Duration,
    lag: Duration,
    kept_for: Duration,
    kept_mib: u32,
    hosts: Vec<String>,
    when_unsure: unnamed::WhenUnsure,
    bwlimit: Option<u32>,
});
signature!(config::FileSync::of: fn(PathBuf) -> config::FileSync);
signature!(config::FileSync::condition: fn(&str) -> String);
signature!(config::FileSync::copies_note: fn(&str) -> String);
signature!(config::FileSync::copied_from: fn(&Path, &str) -> Option<String>);
signature!(config::FileSync::copies: fn(&Path, &str) -> PathBuf);

variants!(config::Flow { None, RtsCts });
default!(config::Flow);

fields!(config::Group {
    name: String,
    prefer: Vec<usize>,
    failback: config::Failback,
    resources: Vec<config::Resource>,
    needs: Vec<String>,
    tracks: Vec<unnamed::Track>,
    notify: Vec<unnamed::NotifyProgram>,
    objective: Option<f64>,
});
signature!(config::Group::has_address: fn(&config::Group) -> bool);
signature!(config::Group::kill_times: fn(&config::Group) -> (Duration, Duration));
signature!(config::Group::conditions: fn(&config::Group) -> Vec<String>);

fields!(config::Health {
    temperature: Option<u32>,
    usual_temperature: bool,
    under_voltage: bool,
    throttled: bool,
    writable: Vec<String>,
    disk_errors: Option<u32>,
    lasts: Duration,
    recovers: Duration,
});
default!(config::Health);

fields!(config::Hooks { program: Vec<String>, timeout: Duration, events: Vec<String> });

open_fields!(config::KeyFile {});
signature!(config::KeyFile::of: fn(&config::Source) -> Result<config::KeyFile, String>);
signature!(config::KeyFile::path: fn(&config::KeyFile) -> &Path);
signature!(config::KeyFile::active: fn(&config::KeyFile) -> u8);
signature!(config::KeyFile::numbers: fn(&config::KeyFile) -> Vec<u8>);
signature!(config::KeyFile::free_number: fn(&config::KeyFile) -> Option<u8>);
signature!(config::KeyFile::new_line: fn(&config::KeyFile, u8, &[u8; 32]) -> String);
signature!(config::KeyFile::line: fn(&config::KeyFile, u8) -> Option<&str>);
signature!(config::KeyFile::news: fn(&config::KeyFile, &str) -> Result<String, String>);
signature!(config::KeyFile::add: fn(&mut config::KeyFile, &str) -> Result<u8, String>);
signature!(config::KeyFile::choose: fn(&mut config::KeyFile, u8) -> Result<(), String>);
signature!(config::KeyFile::retire: fn(&mut config::KeyFile, u8) -> Result<(), String>);
signature!(config::KeyFile::store: fn(&mut config::KeyFile) -> Result<(), String>);
signature!(config::KeyFile::of_node:
    fn(&config::Source, Option<&str>) -> Result<config::KeyFile, String>);

fields!(config::Keys { authenticated: bool, active: u8, keys: Vec<(u8, [u8; 32])> });
signature!(config::Keys::derived:
    fn(&config::Keys, fn(&[u8; 32]) -> [u8; 32]) -> Vec<(u8, [u8; 32])>);

variants!(config::Kind {
    Address(config::Address),
    Service { name: String, script_dirs: Vec<PathBuf> },
    Script { script: PathBuf, args: Vec<String>, script_dirs: Vec<PathBuf> },
    Run(config::Run),
    Ocf(config::Ocf),
    Mount(config::Mount),
    Drbd(String),
    Route(config::Route),
    Source(IpAddr),
    Ipvs(unnamed::IpvsPart),
});

fields!(config::Line { flow: config::Flow, modem: config::Modem, bus: Option<config::Bus> });
default!(config::Line);

fields!(config::Link {
    name: String,
    medium: config::Medium,
    direct: bool,
    witness: Option<String>,
});
signature!(config::Link::new: fn(&'a str, config::Medium) -> config::Link);

fields!(config::Loaded { config: Option<config::Config>, diagnostics: Vec<config::Diagnostic> });
signature!(config::Loaded::for_reload: fn(config::Loaded, &config::Config) -> config::Loaded);

fields!(config::Log {
    file: Option<PathBuf>,
    debug_file: Option<PathBuf>,
    syslog: Option<String>,
    debug: u8,
    heartbeat: bool,
});
default!(config::Log);

fields!(config::Login { user: String, password_file: PathBuf, password: String });

open_fields!(config::Mac {});
signature!(config::Mac::octets: fn(config::Mac) -> [u8; 6]);

fields!(config::Mail {
    to: Vec<String>,
    from: Option<String>,
    server: Option<String>,
    security: config::Security,
    login: Option<config::Login>,
    ca: Option<config::Enclosed>,
});
constant!(config::Mail::SENDMAIL: [&'static str; 3]);

variants!(config::Medium {
    Broadcast { interface: String, port: u16 },
    Multicast { interface: String, port: u16, group: IpAddr, ttl: u8 },
    Unicast { interface: String, port: u16, peers: Vec<String> },
    Ethernet { interface: String, vlan: Option<u16>, peers: Vec<config::Mac>, ethertype: u16 },
    Serial { device: PathBuf, baud: u32, line: config::Line },
});
signature!(config::Medium::every: fn(&config::Medium, Duration) -> u8);
signature!(config::Medium::interface: fn(&config::Medium) -> Option<&str>);

variants!(config::Method { Off, Reset });
default!(config::Method);

fields!(config::Metrics { listen: Vec<SocketAddr> });
default!(config::Metrics);

variants!(config::Modem { Device, Off, File(PathBuf) });
default!(config::Modem);

fields!(config::Monitoring {
    every: Option<Duration>,
    timeout: Duration,
    restarts: u32,
    window: Duration,
    failure_timeout: Duration,
    on_failure: unnamed::OnFailure,
    stray: config::Stray,
    kill_timeout: Option<Duration>,
});
default!(config::Monitoring);

fields!(config::Mount {
    directory: PathBuf,
    device: String,
    fs: Option<String>,
    options: String,
    fsck: bool,
});
default!(config::Mount);

fields!(config::Mqtt {
    broker: String,
    tls: bool,
    login: Option<config::Login>,
    topic: String,
    discovery: String,
    ca: Option<config::Enclosed>,
});

fields!(config::Notify {
    way: config::Way,
    events: Vec<String>,
    groups: Vec<String>,
    gather: Duration,
    quiet: Option<(u16, u16)>,
    repeat: Option<Duration>,
    over: bool,
    language: String,
});

fields!(config::Ocf {
    provider: String,
    agent: String,
    params: Vec<(String, String)>,
    promotable: bool,
});
signature!(config::Ocf::title: fn(&config::Ocf) -> String);
default!(config::Ocf);

fields!(config::Options { 0: Vec<(String, String)> });
signature!(config::Options: fn(Vec<(String, String)>) -> config::Options);
default!(config::Options);

fields!(config::Pace { stations: u8, byte: u64, frame: u64, slot: u64 });
signature!(config::Pace::turn: fn(&config::Pace) -> Duration);
signature!(config::Pace::window: fn(&config::Pace) -> u64);
signature!(config::Pace::least_dead: fn(&config::Pace) -> Duration);

fields!(config::Page {
    listen: Vec<SocketAddr>,
    login: bool,
    users: PathBuf,
    tls: Option<config::Tls>,
    nodes: Vec<String>,
});
constant!(config::Page::USERS: &'static str);
signature!(config::Page::usual_listen: fn() -> Vec<SocketAddr>);

fields!(config::Panel {
    owner: Option<String>,
    standby: Option<String>,
    alarm: Option<String>,
    button: Option<String>,
});
signature!(config::Panel::is_empty: fn(&config::Panel) -> bool);
signature!(config::Panel::pins: fn(&config::Panel) -> [(&'static str, &Option<String>); 4]);
default!(config::Panel);

variants!(config::Parameters { Options(config::Options), Line(String), File(PathBuf) });

fields!(config::Program { command: Vec<String>, user: Option<String>, failfast: bool });

variants!(config::Protocol { Tcp, Smtp, Imap, Pop3, Ftp, Ssh, Ntp });
constant!(config::Protocol::ALL: [config::Protocol; 7]);
signature!(config::Protocol::word: fn(config::Protocol) -> &'static str);
signature!(config::Protocol::port: fn(config::Protocol) -> Option<u16>);

variants!(config::Question {
    Service { protocol: config::Protocol, host: String, port: u16 },
    Http { url: String, status: Option<u16>, contains: Option<String>, verify: bool },
    Icmp { host: String },
    Dns { host: String, port: u16, name: String, answer: Option<String> },
    Exec { command: Vec<String>, user: Option<String> },
    Process(String),
    Interface(String),
    File(String),
});
signature!(config::Question::text: fn(&config::Question) -> String);

fields!(config::References {
    hosts: Vec<Vec<String>>,
    interval: Duration,
    dead: Duration,
    settle: Option<Duration>,
});
signature!(config::References::name: fn(&config::References, usize) -> String);
default!(config::References);

fields!(config::Relay {
    pin: String,
    pulse: Option<Duration>,
    sense: Option<String>,
    settle: Duration,
});

fields!(config::Resource {
    name: String,
    kind: config::Kind,
    start_timeout: Duration,
    stop_timeout: Duration,
    monitoring: config::Monitoring,
    checks: Vec<config::Check>,
    replaces: Option<String>,
});
signature!(config::Resource::new: fn(config::Kind) -> config::Resource);
signature!(config::Resource::address: fn(&config::Resource) -> Option<&config::Address>);
signature!(config::Resource::is_address: fn(&config::Resource) -> bool);
signature!(config::Resource::ends_by_kill: fn(&config::Resource) -> bool);
signature!(config::Resource::kill_timeout: fn(&config::Resource) -> Option<Duration>);
signature!(config::Resource::is_ipvs: fn(&config::Resource) -> bool);
signature!(config::Resource::outlasts_daemon: fn(&config::Resource) -> bool);

fields!(config::Route {
    to: Option<(IpAddr, u8)>,
    via: Option<IpAddr>,
    dev: Option<String>,
    metric: Option<u32>,
    src: Option<IpAddr>,
    table: Option<u32>,
    drops: Option<unnamed::DropRoute>,
});
signature!(config::Route::text: fn(&config::Route) -> String);

variants!(config::Rule { AssumeDead, Fencing, Majority });

fields!(config::Run {
    command: Vec<String>,
    user: Option<String>,
    group: Option<String>,
    directory: Option<PathBuf>,
    env: Vec<(String, String)>,
    limits: Vec<(String, u64)>,
});
default!(config::Run);

variants!(config::Security { StartTls, Tls, None });

fields!(config::SelfFence { command: Vec<String>, takes: Duration });

variants!(config::Severity { Warning, Error });
signature!(config::Severity::name: fn(config::Severity) -> &'static str);

variants!(config::Source { Latido(PathBuf), Heartbeat(PathBuf), HeartbeatScripts(PathBuf) });
signature!(config::Source::find:
    fn(Option<PathBuf>, Option<PathBuf>) -> Result<config::Source, String>);
signature!(config::Source::with_scripts: fn(config::Source, bool) -> config::Source);
signature!(config::Source::prefers_scripts: fn(&config::Source) -> bool);
signature!(config::Source::path: fn(&config::Source) -> &Path);
signature!(config::Source::is_heartbeat: fn(&config::Source) -> bool);

variants!(config::StopFailure { Release, Block, Reset, Fence });

variants!(config::Stray { Report, Stop });

fields!(config::Timing {
    interval: Duration,
    warn: Duration,
    dead: Duration,
    initial_dead: Duration,
    failback_delay: Duration,
});

variants!(config::Tls { Own, Given { certificate: PathBuf, key: PathBuf } });

variants!(config::TsigAlgorithm { Sha256, Sha512 });

fields!(config::Uplink {
    name: String,
    interface: String,
    gateway: Option<Ipv4Addr>,
    gateway6: Option<Ipv6Addr>,
    address: Option<(Ipv4Addr, u8)>,
    group: Option<String>,
    nodes: Vec<String>,
    targets: Vec<Ipv4Addr>,
    dns: Vec<Ipv4Addr>,
    dns_name: String,
    http: Option<String>,
    http_contains: Option<String>,
    every: Duration,
    timeout: Duration,
    rise: u32,
    fall: u32,
    hold: Duration,
    policy: bool,
});
signature!(config::Uplink::new: fn(&'a str, &'a str) -> config::Uplink);

fields!(config::Ward {
    cluster: String,
    file: PathBuf,
    keys: config::Keys,
    labels: unnamed::ClusterLabels,
});
signature!(config::Ward::shares_a_key: fn(&config::Ward, &config::Ward) -> bool);

fields!(config::Watchdog {
    device: PathBuf,
    timeout: Duration,
    pretimeout: Option<Duration>,
    gpio: Option<String>,
    enable: Option<String>,
});
default!(config::Watchdog);

variants!(config::Way {
    Mail(config::Mail),
    Webhook(config::Webhook),
    Mqtt(config::Mqtt),
    Exec { command: Vec<String> },
    Ping { url: String, every: Duration },
});

fields!(config::Webhook {
    url: String,
    template: String,
    headers: Vec<(String, String)>,
    secret: Option<config::Enclosed>,
    ca: Option<config::Enclosed>,
});
signature!(config::Webhook::has_header: fn(&config::Webhook, &str) -> bool);
signature!(config::Webhook::token_header: fn(&config::Webhook) -> Option<&'static str>);
signature!(config::Webhook::ignores: fn(&config::Webhook, &str) -> bool);

fields!(config::Wire { drive: String, watch: String });

fields!(config::WitnessConfig {
    name: String,
    clusters: Vec<config::Ward>,
    links: Vec<config::Link>,
    listen: Vec<SocketAddr>,
    cluster_dir: Option<PathBuf>,
    refused: Vec<unnamed::RefusedCluster>,
    metrics: Vec<SocketAddr>,
    etcd: Option<unnamed::EtcdConfig>,
});
signature!(config::WitnessConfig::load: fn(
    Option<&Path>,
    Option<&str>,
    &[(String, PathBuf)],
    &[config::Medium],
) -> (Result<config::WitnessConfig, String>, Vec<config::Diagnostic>));
default!(config::WitnessConfig);
signature!(config::WitnessConfig::diagnose:
    fn(&Path) -> (Option<config::WitnessConfig>, Vec<config::Diagnostic>));
signature!(config::WitnessConfig::cluster_summary: fn(&config::WitnessConfig) -> String);
signature!(config::WitnessConfig::link_summary: fn(&config::WitnessConfig) -> String);

constant!(config::lease::KERNEL_LIFETIME: Duration);
signature!(config::lease::whole_ms: fn(Duration) -> Duration);

fields!(config::lease::Account { total: Duration, parts: Vec<config::lease::Part> });

fields!(config::lease::Part { name: &'static str, span: Duration, source: String });

variants!(config::lease::Silencer { Gate, Lifetime });

signature!(config::line::bytes_us: fn(u64, u32) -> u64);
signature!(config::line::frame_on_line: fn(usize, usize, usize) -> u64);

alias!(config::line::Bus = config::Bus);
fields!(config::line::Bus {
    direction: config::Direction,
    slot: Option<Duration>,
    stations: u8,
    frame: u16,
});
signature!(config::line::Bus::pace: fn(&config::Bus, u32) -> config::Pace);

alias!(config::line::Direction = config::Direction);
variants!(config::line::Direction { Auto, Rts });

alias!(config::line::Flow = config::Flow);
variants!(config::line::Flow { None, RtsCts });

alias!(config::line::Line = config::Line);
fields!(config::line::Line { flow: config::Flow, modem: config::Modem, bus: Option<config::Bus> });

alias!(config::line::Modem = config::Modem);
variants!(config::line::Modem { Device, Off, File(PathBuf) });

alias!(config::line::Pace = config::Pace);
fields!(config::line::Pace { stations: u8, byte: u64, frame: u64, slot: u64 });
signature!(config::line::Pace::turn: fn(&config::Pace) -> Duration);
signature!(config::line::Pace::window: fn(&config::Pace) -> u64);
signature!(config::line::Pace::least_dead: fn(&config::Pace) -> Duration);

constant!(config::monitor::EACH_HOST: &'static str);
constant!(config::monitor::MON_PORT: u16);
constant!(config::monitor::WATCH_PORT: u16);
signature!(config::monitor::complete_plan: fn(
    &config::monitor::Plan,
    &Path,
    Option<&[String]>,
) -> (config::monitor::Plan, Vec<config::Diagnostic>));
signature!(config::monitor::depends_on: fn(&str) -> Vec<(&str, &str)>);
signature!(config::monitor::holds: fn(&str, &mut dyn FnMut((&str, &str)) -> bool) -> bool);
signature!(config::monitor::is_in_period: fn(&str, &config::monitor::Moment) -> bool);
signature!(config::monitor::read_mon_cf:
    fn(&Path) -> (config::monitor::Plan, Vec<config::Diagnostic>));
signature!(config::monitor::words: fn(&str) -> Option<Vec<String>>);

variants!(config::monitor::AlertAfter { Failures(u64), Time(u64), Within(u64, u64) });

variants!(config::monitor::AlertBy {
    Mail,
    File,
    Notify,
    Restart(&'static [&'static str]),
    Program(PathBuf),
});
signature!(config::monitor::AlertBy::restarts: fn(&str, &str) -> bool);
signature!(config::monitor::AlertBy::sendmail: fn() -> Option<PathBuf>);

fields!(config::monitor::Auth {
    commands: Vec<(String, String)>,
    traps: Vec<[String; 3]>,
    users: Vec<(String, String)>,
});
signature!(config::monitor::Auth::of:
    fn(&config::monitor::Plan) -> (Option<config::monitor::Auth>, Vec<config::Diagnostic>));
signature!(config::monitor::Auth::allows: fn(&config::monitor::Auth, Option<&str>, &str) -> bool);
default!(config::monitor::Auth);

fields!(config::monitor::Builtin {
    monitor: config::monitor::Monitor,
    port: u16,
    timeout: Duration,
    arguments: Vec<String>,
});
signature!(config::monitor::Builtin::of:
    fn(&str, &[String]) -> Option<Result<config::monitor::Builtin, String>>);

variants!(config::monitor::Dependency { Alerts, Monitor, Hosts });

fields!(config::monitor::Dns {
    zones: Vec<String>,
    masters: Vec<String>,
    threshold: u64,
    every_master: bool,
    queries: Vec<(String, u16, Option<String>)>,
});
default!(config::monitor::Dns);

fields!(config::monitor::Moment {
    year: i32,
    month: i32,
    day: i32,
    day_of_year: i32,
    weekday: i32,
    hour: i32,
    minute: i32,
    second: i32,
});
default!(config::monitor::Moment);

variants!(config::monitor::Monitor {
    Ping { any: bool, slowest: Option<Duration> },
    Greeting(config::Protocol),
    Http { path: String, agent: String, pattern: Option<String> },
    Https(String),
    Telnet(String),
    Dns(config::monitor::Dns),
    Echo { datagrams: u64, slowest: Option<Duration> },
    Snmp(String),
    Processes,
    Room { mounted: bool },
});

variants!(config::monitor::MonitorBy {
    Builtin(config::monitor::Builtin),
    Program(PathBuf, Vec<String>),
});

variants!(config::monitor::On<'a> { Owner(Option<&'a str>), Standby, All });

fields!(config::monitor::Period {
    name: String,
    when: String,
    settings: config::monitor::Settings,
});
signature!(config::monitor::Period::every:
    fn(&config::monitor::Period) -> Option<(u64, config::monitor::Sameness)>);
signature!(config::monitor::Period::after:
    fn(&config::monitor::Period) -> Option<config::monitor::AlertAfter>);
signature!(config::monitor::Period::exits:
    fn(&config::monitor::Period) -> Option<RangeInclusive<i32>>);
signature!(config::monitor::Period::alerts:
    fn(&'a config::monitor::Period, &'a str, i32) -> impl Iterator<Item = &'a str>);
default!(config::monitor::Period);

fields!(config::monitor::Plan {
    settings: config::monitor::Settings,
    watches: Vec<config::monitor::Watch>,
    aliases: Vec<(String, Vec<String>)>,
    views: Vec<(String, Vec<String>)>,
});
signature!(config::monitor::Plan::standing_alone:
    fn(&config::monitor::Plan) -> config::monitor::Plan);
signature!(config::monitor::Plan::monitor_by:
    fn(&config::monitor::Plan, &str) -> Result<(config::monitor::MonitorBy, bool), String>);
signature!(config::monitor::Plan::alert_by:
    fn(&config::monitor::Plan, &str) -> Result<(config::monitor::AlertBy, Vec<String>), String>);
signature!(config::monitor::Plan::tables: fn(&config::monitor::Plan) -> String);
signature!(config::monitor::Plan::is_wanted: fn(&config::monitor::Plan) -> bool);
signature!(config::monitor::Plan::watch:
    fn(&'a config::monitor::Plan, &str) -> Option<&'a config::monitor::Watch>);
signature!(config::monitor::Plan::service:
    fn(&'a config::monitor::Plan, &str, &str) -> Option<&'a config::monitor::Service>);
signature!(config::monitor::Plan::services: fn(
    &'a config::monitor::Plan,
) -> impl Iterator<Item = (&'a config::monitor::Watch, &'a config::monitor::Service)>);
signature!(config::monitor::Plan::on:
    fn(&'a config::monitor::Plan, &'a config::monitor::Service) -> config::monitor::On<'a>);
signature!(config::monitor::Plan::path: fn(&config::monitor::Plan, &str) -> PathBuf);
default!(config::monitor::Plan);
signature!(config::monitor::Plan::monitor_program:
    fn(&config::monitor::Plan, &str) -> Result<(PathBuf, Vec<String>, bool), String>);

variants!(config::monitor::Sameness { Summary, Detail, Outage, Strict });

fields!(config::monitor::Service {
    name: String,
    settings: config::monitor::Settings,
    check: Option<config::Check>,
    environment: Vec<String>,
    periods: Vec<config::monitor::Period>,
});
signature!(config::monitor::Service::interval: fn(&config::monitor::Service, bool) -> Option<u64>);
signature!(config::monitor::Service::dependency:
    fn(&config::monitor::Service, config::monitor::Dependency) -> Option<&str>);
signature!(config::monitor::Service::alerts:
    fn(&'a config::monitor::Service) -> impl Iterator<Item = &'a str>);
default!(config::monitor::Service);

open_fields!(config::monitor::Settings {});
signature!(config::monitor::Settings::text:
    fn(&'a config::monitor::Settings, &str) -> Option<&'a str>);
signature!(config::monitor::Settings::all:
    fn(&'a config::monitor::Settings, &'a str) -> impl Iterator<Item = &'a str>);
signature!(config::monitor::Settings::seconds: fn(&config::monitor::Settings, &str) -> Option<u64>);
signature!(config::monitor::Settings::count: fn(&config::monitor::Settings, &str) -> Option<u64>);
signature!(config::monitor::Settings::is_on: fn(&config::monitor::Settings, &str) -> bool);
default!(config::monitor::Settings);

fields!(config::monitor::Watch {
    name: String,
    hosts: Vec<String>,
    services: Vec<config::monitor::Service>,
});
default!(config::monitor::Watch);

alias!(config::AddressConfig = config::Address);
alias!(config::BusTiming = config::Pace);
alias!(config::ClusterKeys = config::Keys);
alias!(config::ConfigSource = config::Source);
variants!(config::ConfigSource { Latido(PathBuf), Heartbeat(PathBuf), HeartbeatScripts(PathBuf) });
alias!(config::DeviceOptions = config::Options);
fields!(config::DeviceOptions { 0: Vec<(String, String)> });
alias!(config::FenceDevice = config::Device);
alias!(config::GroupConfig = config::Group);
alias!(config::HealthLimits = config::Health);
alias!(config::InlinedFile = config::Enclosed);
alias!(config::LinkMismatch = config::Deaf);
alias!(config::NodeConfig = config::Config);
alias!(config::NotifyMethod = config::Way);
variants!(config::NotifyMethod {
    Mail(config::Mail),
    Webhook(config::Webhook),
    Mqtt(config::Mqtt),
    Exec { command: Vec<String> },
    Ping { url: String, every: Duration },
});
alias!(config::ResourceSpec = config::Kind);
variants!(config::ResourceSpec {
    Address(config::Address),
    Service { name: String, script_dirs: Vec<PathBuf> },
    Script { script: PathBuf, args: Vec<String>, script_dirs: Vec<PathBuf> },
    Run(config::Run),
    Ocf(config::Ocf),
    Mount(config::Mount),
    Drbd(String),
    Route(config::Route),
    Source(IpAddr),
    Ipvs(unnamed::IpvsPart),
});
alias!(config::RunSpec = config::Run);
alias!(config::SerialLine = config::Line);
alias!(config::ServedCluster = config::Ward);
alias!(config::WatchdogConfig = config::Watchdog);
alias!(config::WebConfig = config::Desk);
alias!(config::lease::TimePart = config::lease::Part);
alias!(config::line::BusTiming = config::Pace);
alias!(config::line::SerialLine = config::Line);
alias!(config::monitor::MonPlan = config::monitor::Plan);
alias!(config::monitor::MonSettings = config::monitor::Settings);
open_fields!(config::monitor::MonSettings {});
alias!(config::monitor::MonitorKind = config::monitor::Monitor);
variants!(config::monitor::MonitorKind {
    Ping { any: bool, slowest: Option<Duration> },
    Greeting(config::Protocol),
    Http { path: String, agent: String, pattern: Option<String> },
    Https(String),
    Telnet(String),
    Dns(config::monitor::Dns),
    Echo { datagrams: u64, slowest: Option<Duration> },
    Snmp(String),
    Processes,
    Room { mounted: bool },
});
