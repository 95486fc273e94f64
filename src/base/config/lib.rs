//! Configuration loading: files → `Raw` (with line numbers) → one validated [`NodeConfig`].
//!
//! Higher layers read only [`NodeConfig`], which is the same whether it came from `latido.toml` or
//! from Heartbeat's `ha.cf`, `haresources` and `authkeys`. `latido-import` parses the files of
//! other programs, with the help of the public modules here.
mod announcing;
pub mod authkeys;
pub mod balance;
mod cable_addresses;
pub mod characters;
pub mod check;
mod checks;
mod compare;
mod ddns;
pub mod diagnostic;
mod digest;
mod drill;
mod encoding;
pub mod fence;
mod fence_agents;
pub mod files;
mod health;
mod hooks;
mod identity;
pub mod keys;
mod kinds;
mod latido;
pub mod lease;
pub mod line;
mod loading;
mod locate;
mod mac;
pub mod membership;
mod migrate;
pub mod monitor;
mod monitoring;
pub mod node_name;
mod notify_programs;
mod outline;
mod outside;
mod panel;
mod programs;
pub mod raw;
pub mod references;
mod regex;
mod replace;
mod rotation;
mod secrets;
mod service_files;
mod settings;
mod state_file;
mod suggest;
mod sync;
mod tracking;
mod uplink;
mod url;
pub mod values;
mod volume;
pub mod watchdog;
mod web;
mod witness;
mod write;

pub use announcing::Announcing;
pub use balance::{BalanceConfig, ConnectionSync, IpvsPart, RealServer, VirtualService};
pub use cable_addresses::{AddressedCable, CABLE_PREFIX, is_cable_address};
pub use check::SERVICE_TIMEOUT;
pub use check::{CONDITION_NAME, is_condition};
pub use checks::{Check, CheckKind, CheckOptions, EACH_PORT, Protocol};
pub use compare::{Disagreement, LinkMismatch, deaf_links, differences, disagreements};
pub use compare::{describe, other_spelling, rule_name};
pub use ddns::{Ddns, DdnsFamily, DdnsProvider, TsigAlgorithm};
pub use diagnostic::colours;
pub use diagnostic::{Diagnostic, Severity, log_all, print_all};
pub use digest::subject;
pub use digest::{name_hash, tag_of};
pub use drill::DrillSchedule;
pub use fence::{
    DeviceKind, DeviceOptions, FenceDevice, Fencing, Method, Parameters, Relay, SelfFence, TIMEOUT,
    TRIES,
};
pub use health::HealthLimits;
pub use hooks::EVENTS;
pub use hooks::Hooks;
pub use identity::{HA_DIR, LATIDO_TOML, position_of};
pub use keys::{UNAUTHENTICATED_ID, UNAUTHENTICATED_KEY, derive, key_file};
pub use keys::{monitor_key, new_key_file, random_key, sync_key, tickle_key, web_key};
pub use kinds::compose::{Compose, ContainerEngine};
pub use kinds::route::{Route, parse_route};
pub use kinds::{Footprint, KindActions, KindFacts, ResourceSpec};
pub use kinds::{
    address::AddressConfig, drbd::drbd_condition, mount::Mount, ocf::Ocf, run::RunSpec,
};
pub use latido::member_edits::{NewNode, add_node, add_witness, remove_node, rename_ports};
pub use latido::per_node::{key_file_of, node_of, per_node_value};
pub use latido::witness::is_witness_file;
pub use latido::{ETHERTYPE, PORT, link_of, load_text, own_place, plan_of, virtual_services_of};
pub use latido::{has_volume, remove_volume, resize_volume, synced_paths};
pub use line::{Bus, BusTiming, Direction, Flow, Modem, SerialLine};
pub use loading::{KeyRing, Loaded, check_keys, load_draft, load_for_another, load_toml};
pub use locate::about;
pub use mac::Mac;
pub use migrate::{KEYS_FILE, link_table, migrate, migrate_with_keys};
pub use monitoring::{Monitoring, OnFailure, Stray};
pub use notify_programs::NotifyProgram;
pub use outline::Cost;
pub use outline::{
    ConfigDifference, differences as file_differences, group_setting, identity, reported_resources,
    shown_identity,
};
pub use outside::{OutsideCheck, ServicePort, Transport};
pub use panel::{Panel, Wire};
pub use programs::Program;
pub use references::References;
pub use regex::PerlRegex;
pub use replace::{Durability, NewFile, directory, replace_file};
pub use rotation::KeyFile;
pub use rotation::source_of;
pub use secrets::{FileSecrets, Redacted, SecretFinder};
pub use service_files::{PathPatterns, ServiceFilesConfig};
pub use settings::core_config;
pub use settings::{micros, settings, span};
pub use state_file::StateFile;
pub use suggest::{did_you_mean, suggest};
pub use sync::SYNC_DOOR;
pub use sync::{FileSync, SYNC_PORT, WhenUnsure};
pub use tracking::{Track, TrackedCheck};
pub use uplink::{UPLINK_CONDITION, Uplink};
pub use url::UrlParts;
pub use values::{format_duration, parse_duration};
pub use volume::{
    VOLUMES_DEV_DIR, VOLUMES_DIR, VOLUMES_RUN_DIR, VolumeBacking, VolumeConfig, VolumeFlush,
    VolumeSize, volume_device, within_volume,
};
pub use watchdog::WatchdogConfig;
pub use web::{
    InlinedFile, Login, Mail, Metrics, Mqtt, Notify, NotifyMethod, PAGE_PORT, Page, Security, Tls,
    WebConfig, Webhook,
};
pub use witness::{
    CLUSTERS_MAX, ClusterLabels, EtcdConfig, RefusedCluster, ServedCluster, WitnessConfig,
    vote_key_file,
};
pub use write::{RawToml, ToToml, TomlEntries, multiline_array, toml_string};

/// The core's quorum rule and its policy for a group that cannot be stopped.
pub use latido_core::{Rule, StopFailure};

use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

/// A validated configuration.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeConfig {
    /// The files from which the configuration was read.
    pub source: ConfigSource,
    /// The cluster's name, which distinguishes its frames from those of other clusters.
    pub cluster: String,
    /// Node names, lower-case and sorted; a node's index is its `NodeId`.
    pub nodes: Vec<String>,
    /// Names of the witnesses (voters that own no groups), in file order. Their `NodeId`s count
    /// down from the highest.
    pub witnesses: Vec<String>,
    /// Timing of the failure detector.
    pub timing: Timing,
    /// The quorum rule, which decides who may own a group.
    pub rule: Rule,
    /// What happens when a resource cannot be stopped.
    pub stop_failure: StopFailure,
    /// Whether the file sets `stop_failure`.
    pub is_stop_failure_set: bool,
    /// Whether the file accepts the risk of a [shared disk](Self::unprotected_disk).
    pub allow_shared_disks: bool,
    /// Whether addresses are probed (RFC 5227) before a takeover from a silent node.
    pub probe: bool,
    /// Reference hosts, used to test this node's connectivity.
    pub references: References,
    /// Fence devices and self-fencing.
    pub fencing: Fencing,
    /// The watchdog, which resets this machine when the engine stops feeding it.
    pub watchdog: Option<WatchdogConfig>,
    /// Heartbeat wires, between the two nodes of a pair.
    pub wires: Vec<Wire>,
    /// LEDs and a button.
    pub panel: Panel,
    /// When drills run by themselves.
    pub drill: Option<DrillSchedule>,
    /// Which files the nodes compare besides those that they find, and which not.
    pub service_files: ServiceFilesConfig,
    /// Limits beyond which this machine is unhealthy.
    pub health: Option<HealthLimits>,
    /// Hooks that run on events.
    pub hooks: Option<Hooks>,
    /// Programs that run alongside the daemon, regardless of group ownership.
    pub programs: Vec<Program>,
    /// Additional environment variables for scripts.
    pub environment: Vec<(String, String)>,
    /// The status page, metrics and notifications.
    pub web: WebConfig,
    /// Files that are synchronised between the nodes of a group.
    pub syncs: Vec<FileSync>,
    /// Volumes. Their disks and mounts are among the resources of their groups.
    pub volumes: Vec<VolumeConfig>,
    /// Uplinks to the Internet, in order of preference.
    pub uplinks: Vec<Uplink>,
    /// Load balancing.
    pub balance: BalanceConfig,
    /// Watched services, excluding those added by `mon_cf`.
    pub monitor: monitor::MonPlan,
    /// Keys that authenticate the frames.
    pub keys: ClusterKeys,
    /// Heartbeat links, in the order of the file.
    pub links: Vec<Link>,
    /// Resource groups, in the order of the file.
    pub groups: Vec<GroupConfig>,
    /// Log destinations in addition to stderr.
    pub log: Log,
    /// Real-time priority (SCHED_RR, 1 to 99) of the engine; `None`: ordinary scheduling.
    pub realtime: Option<u8>,
    /// The [digest](NodeConfig::digest) of a file with per-node values, equal on all its nodes.
    pub shared_digest: Option<u32>,
}

impl NodeConfig {
    /// The addresses of all groups.
    pub fn addresses(&self) -> impl Iterator<Item = &AddressConfig> {
        self.groups.iter().flat_map(|group| &group.resources).filter_map(Resource::address)
    }

    /// Every check that the node with the index `me` may run.
    pub fn checks(&self, me: usize) -> Vec<Check> {
        let resources = self.groups.iter().flat_map(|group| &group.resources);
        let own = resources.flat_map(|it| &it.checks).chain(self.balance.checks()).cloned();
        own.chain(self.tracked_checks(me).into_iter().map(|it| it.track.check)).collect()
    }

    /// This configuration with other groups, and without the tables that may refer to its own.
    #[must_use]
    pub fn with_only(&self, groups: Vec<GroupConfig>) -> NodeConfig {
        NodeConfig {
            groups,
            balance: BalanceConfig::default(),
            syncs: Vec::new(),
            volumes: Vec::new(),
            uplinks: Vec::new(),
            web: WebConfig::default(),
            monitor: monitor::MonPlan::default(),
            ..self.clone()
        }
    }
}

/// The files a configuration came from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ConfigSource {
    /// A `latido.toml`.
    Latido(PathBuf),
    /// A directory with `ha.cf`, `haresources` and `authkeys`.
    Heartbeat(PathBuf),
    /// Like `Heartbeat`, but its scripts are run even where Latido has a built-in replacement.
    HeartbeatScripts(PathBuf),
}

/// Timing of the failure detector and of placement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timing {
    /// Heartbeat interval (Heartbeat's `keepalive`).
    pub interval: Duration,
    /// Silence after which a node is late (`warntime`).
    pub warn: Duration,
    /// Silence after which a node is dead (`deadtime`).
    pub dead: Duration,
    /// How long a starting node waits for its peers before it claims anything (`initdead`).
    pub initial_dead: Duration,
    /// How long the preferred node must have been stable before a group returns to it.
    pub failback_delay: Duration,
}

/// Keys that authenticate the frames.
#[derive(Clone, PartialEq, Eq)]
pub struct ClusterKeys {
    /// False for Heartbeat's `crc`, which lets anyone forge frames; all status output shows this.
    pub authenticated: bool,
    /// The number of the active key, which is used for sending. It is listed in `keys`.
    pub active: u8,
    /// The 1 to 16 accepted keys, as (number, derived 256-bit key).
    pub keys: Vec<(u8, [u8; 32])>,
}

impl Drop for ClusterKeys {
    fn drop(&mut self) {
        self.keys.iter_mut().for_each(|key| keys::wipe(&mut key.1));
    }
}

impl std::fmt::Debug for ClusterKeys {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let ids: Vec<u8> = self.keys.iter().map(|key| key.0).collect();
        f.debug_struct("Keys")
            .field("authenticated", &self.authenticated)
            .field("active", &self.active)
            .field("ids", &ids)
            .finish()
    }
}

/// One heartbeat link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// Display name, unique within the configuration: `eth0 broadcast`, `/dev/ttyUSB0`.
    pub name: String,
    /// The link's type and type-specific settings.
    pub medium: Medium,
    /// A direct cable without a switch: loss of carrier means that the peer or the cable failed.
    pub direct: bool,
    /// The witness to which this link is dedicated. Its frames use that witness's vote-only key.
    pub witness: Option<String>,
    /// The indices of the nodes that it joins; empty: all.
    pub nodes: Vec<usize>,
}

impl Link {
    /// A link with default settings.
    pub fn new(name: impl Into<String>, medium: Medium) -> Self {
        Link { name: name.into(), medium, direct: false, witness: None, nodes: Vec::new() }
    }
}

/// The medium of a link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Medium {
    /// UDP to the IPv4 broadcast address of an interface.
    Broadcast {
        /// Interface name; the socket is bound to it.
        interface: String,
        /// UDP port.
        port: u16,
    },
    /// UDP to a multicast group, IPv4 or IPv6.
    Multicast {
        /// Interface name; the socket is bound to it.
        interface: String,
        /// UDP port.
        port: u16,
        /// The multicast group address.
        group: IpAddr,
        /// Time to live, or hop limit.
        ttl: u8,
    },
    /// UDP to named peers, IPv4 or IPv6.
    Unicast {
        /// Interface name; the socket is bound to it.
        interface: String,
        /// UDP port.
        port: u16,
        /// The peers' addresses or host names. This machine's own addresses are skipped.
        peers: Vec<String>,
    },
    /// Raw Ethernet: no IP at all.
    Ethernet {
        /// The name of the interface, which needs no IP address.
        interface: String,
        /// The VLAN tag of the frames; `None`: untagged.
        vlan: Option<u16>,
        /// Destination MAC addresses, which may include this machine's own; empty: broadcast.
        peers: Vec<Mac>,
        /// The frames' EtherType.
        ethertype: u16,
    },
    /// A serial line.
    Serial {
        /// Device path.
        device: PathBuf,
        /// Speed in baud.
        baud: u32,
        /// How the line is wired and used.
        line: SerialLine,
    },
}

impl Medium {
    /// The network interface; `None` for a serial line.
    pub fn interface(&self) -> Option<&str> {
        match self {
            Medium::Broadcast { interface, .. }
            | Medium::Multicast { interface, .. }
            | Medium::Unicast { interface, .. }
            | Medium::Ethernet { interface, .. } => Some(interface),
            Medium::Serial { .. } => None,
        }
    }
}

/// A group of resources that move between nodes together.
#[derive(Clone, Debug, PartialEq)]
pub struct GroupConfig {
    /// The group's unique name.
    pub name: String,
    /// The nodes that may own the group, in order of preference, as indices into
    /// [`NodeConfig::nodes`].
    pub prefer: Vec<usize>,
    /// Whether the group returns to the preferred node automatically.
    pub failback: Failback,
    /// The resources, which are started in order and stopped in reverse order.
    pub resources: Vec<Resource>,
    /// Conditions that the group's owner must meet, provided that some node meets them.
    pub needs: Vec<String>,
    /// Checks that run on every node and determine where the group runs.
    pub tracks: Vec<Track>,
    /// Programs that are called when a node's role changes.
    pub notify: Vec<NotifyProgram>,
    /// The availability objective as a fraction, such as 0.999.
    pub objective: Option<f64>,
    /// The TCP ports that need not answer after a move.
    pub ignore_ports: Vec<u16>,
    /// Whether waiting clients are woken after a move; `None` is the default, which wakes them.
    pub tickle: Option<bool>,
}

/// Whether a group returns to its preferred node automatically.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failback {
    /// The group returns once the preferred node has been stable for `failback_delay`.
    Auto,
    /// The group stays on its current node until an administrator moves it.
    Manual,
}

/// A resource that is started and stopped with its group, such as an address or a service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Resource {
    /// Display name: `192.168.0.20/24`, `vsftpd`, `Filesystem::/dev/drbd0::/data`. It leaves out
    /// a script's arguments that may be secret.
    pub name: String,
    /// The resource's type and type-specific settings.
    pub kind: ResourceSpec,
    /// Timeout for starting.
    pub start_timeout: Duration,
    /// Timeout for stopping, across all attempts.
    pub stop_timeout: Duration,
    /// The monitoring and recovery settings.
    pub monitoring: Monitoring,
    /// Health checks that apply while the resource is running.
    pub checks: Vec<Check>,
    /// The Heartbeat script that this resource replaces, with arguments. A node that still runs the
    /// script treats both as the same resource.
    pub replaces: Option<String>,
}

impl GroupConfig {
    /// The conditions that the owner must meet, provided that some node meets them: `needs`,
    /// up-to-date DRBD data, and reachable real servers.
    pub fn conditions(&self) -> Vec<String> {
        let data = self.resources.iter().filter_map(|resource| match &resource.kind {
            ResourceSpec::Drbd(name) => Some(drbd_condition(name)),
            ResourceSpec::Ipvs(IpvsPart::Table) => Some(BalanceConfig::condition(&self.name)),
            _ => None,
        });
        self.needs.iter().cloned().chain(data).collect()
    }

    /// Whether the group has a floating address.
    pub fn has_address(&self) -> bool {
        self.resources.iter().any(Resource::is_address)
    }

    /// Time allowed for stopping the group when its lease expires: first for killing all processes
    /// at once, then for stopping, one by one, the resources that a kill does not stop.
    pub fn kill_times(&self) -> (Duration, Duration) {
        let (mut killed, mut undone) = (Duration::ZERO, Duration::ZERO);
        for resource in &self.resources {
            let takes = resource.kill_timeout().unwrap_or_default();
            if resource.ends_by_kill() {
                killed = killed.max(takes);
            } else {
                undone += takes;
            }
        }
        (killed, undone)
    }
}

impl Resource {
    /// A resource with default settings.
    pub fn new(kind: ResourceSpec) -> Resource {
        let timeout = check::default_timeout(&kind, None);
        Resource {
            name: check::shown_name(&kind, None),
            kind,
            start_timeout: timeout,
            stop_timeout: timeout,
            monitoring: Monitoring::default(),
            checks: Vec::new(),
            replaces: None,
        }
    }

    /// The name with all arguments of a script. It identifies the resource, and is never shown.
    pub fn full_name(&self) -> String {
        match (&self.replaces, &self.kind) {
            (Some(script), _) => script.clone(),
            (None, ResourceSpec::Script { .. }) => self.kind.facts().name,
            (None, _) => self.name.clone(),
        }
    }

    /// The address settings, or `None` if the resource is not an address.
    pub fn address(&self) -> Option<&AddressConfig> {
        match &self.kind {
            ResourceSpec::Address(address) => Some(address),
            _ => None,
        }
    }

    /// Its Compose settings; `None` for other kinds of resources.
    pub fn compose(&self) -> Option<&Compose> {
        match &self.kind {
            ResourceSpec::Compose(compose) => Some(compose),
            _ => None,
        }
    }

    /// Whether the resource is an IP address.
    pub fn is_address(&self) -> bool {
        self.address().is_some()
    }

    /// Whether two groups that both list it mean the same thing, which only one of them can have.
    pub fn is_exclusive(&self) -> bool {
        !self.is_ipvs()
    }

    /// Whether it is a load-balancing resource. Each group has its own.
    pub fn is_ipvs(&self) -> bool {
        matches!(self.kind, ResourceSpec::Ipvs(_))
    }

    /// Whether it keeps working if the daemon hangs. Addresses do not, because they expire, and
    /// neither does an IPVS table, which gets no clients without its address.
    pub fn outlasts_daemon(&self) -> bool {
        !self.is_address() && !self.is_ipvs()
    }

    /// Whether its failure leads to a restart. A load balancer fails by its real servers or by a
    /// drain, which say nothing against its node.
    pub fn restarts_on_failure(&self) -> bool {
        self.monitoring.on_failure == OnFailure::Restart && !self.is_ipvs()
    }

    /// Whether killing the resource's processes stops it completely. False for disks, which stay
    /// mounted, and for scripts whose effects are known to outlast their processes.
    pub fn ends_by_kill(&self) -> bool {
        self.kind.facts().footprint == Footprint::Processes
    }

    /// The time allowed for stopping the resource when the group's lease expires, however long an
    /// orderly stop would take. `None` if the resource expires by itself or may stay in place.
    pub fn kill_timeout(&self) -> Option<Duration> {
        let usual = match self.kind.facts().footprint {
            Footprint::Network => return None,
            Footprint::Processes => Duration::from_secs(1),
            // Allow time for flushing pending writes.
            Footprint::Device | Footprint::FileSystem => Duration::from_secs(5),
            Footprint::Lasting => self.stop_timeout,
        };
        Some(self.monitoring.kill_timeout.unwrap_or(usual))
    }
}

/// Log destinations in addition to stderr.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Log {
    /// Heartbeat's `logfile`: level info and above.
    pub file: Option<PathBuf>,
    /// Heartbeat's `debugfile`, which receives all messages and the output of scripts.
    pub debug_file: Option<PathBuf>,
    /// The name of the syslog facility, or `None` to disable syslog.
    pub syslog: Option<String>,
    /// The verbosity: 0 is normal, 1 is debug, and 2 or more is trace.
    pub debug: u8,
    /// Also write Heartbeat's log lines to the files, for programs that parse them.
    pub heartbeat: bool,
}
