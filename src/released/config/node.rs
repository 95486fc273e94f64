//! The released shape of a node's configuration, and the functions that take it.
use super::lease::{Account, Silencer};
use super::{
    AddressConfig, ClusterKeys, ConfigSource, Disagreement, FenceDevice, Fencing, FileSync,
    GroupConfig, HealthLimits, Hooks, Link, LinkMismatch, Log, Panel, Program, References,
    Resource, Rule, StopFailure, Timing, Uplink, WatchdogConfig, WebConfig, Wire, monitor,
};
use latido_config::{BalanceConfig, NotifyProgram, ToNodeConfig, TrackedCheck};
use latido_core::Outline;
use std::borrow::Cow;
use std::path::Path;
use std::time::Duration;

/// A validated configuration.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeConfig {
    /// Where the configuration was read from.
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
    /// Whether addresses are probed (RFC 5227) before they are taken over from a silent node.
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
    /// Limits beyond which this machine is unhealthy.
    pub health: Option<HealthLimits>,
    /// Hooks that run on events.
    pub hooks: Option<Hooks>,
    /// Programs that run alongside the daemon, regardless of group ownership.
    pub programs: Vec<Program>,
    /// Additional environment variables for scripts.
    pub environment: Vec<(String, String)>,
    /// The status page, metrics and notifications.
    pub desk: WebConfig,
    /// Files that are synchronised between the nodes of a group.
    pub syncs: Vec<FileSync>,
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
    /// The engine's real-time priority (SCHED_RR, 1 to 99), or `None` for ordinary scheduling.
    pub realtime: Option<u8>,
    /// The [digest](NodeConfig::digest) of a file with per-node values, equal on all its nodes.
    pub shared_digest: Option<u32>,
}

conversions! {
    NodeConfig = latido_config::NodeConfig {
        source, cluster, nodes, witnesses, timing, rule, stop_failure, probe, references, fencing,
        watchdog, wires, panel, health, hooks, programs, environment, desk, uplinks, balance,
        monitor, keys, links, log, realtime, shared_digest
    }
    lists { groups, syncs }
    new { volumes: "a resource" "volume" }
    new { drill: "the file" "drill" }
}

impl ToNodeConfig for NodeConfig {
    fn to_node_config(&self) -> Cow<'_, latido_config::NodeConfig> {
        Cow::Owned(self.inner())
    }
}

impl NodeConfig {
    pub(crate) fn inner(&self) -> latido_config::NodeConfig {
        self.clone().into()
    }

    /// The names of all voters.
    pub fn voters(&self) -> impl Iterator<Item = &str> {
        self.nodes.iter().chain(&self.witnesses).map(String::as_str)
    }

    /// The number of voters that appear in only one of two configurations.
    pub fn voters_apart(&self, other: &NodeConfig) -> usize {
        self.inner().voters_apart(&other.inner())
    }

    /// The devices that can fence `node`, in the order in which they are tried.
    pub fn devices_of(&self, node: usize) -> impl Iterator<Item = &FenceDevice> {
        self.fencing.devices.iter().filter(move |device| device.nodes.contains(&node))
    }

    /// The addresses of all groups.
    pub fn addresses(&self) -> impl Iterator<Item = &AddressConfig> {
        self.groups.iter().flat_map(|group| &group.resources).filter_map(Resource::address)
    }

    /// The notify programs that node number `me` calls for `group`.
    pub fn notify_programs<'a>(&self, group: &'a GroupConfig, me: usize) -> Vec<&'a NotifyProgram> {
        let inner = group.inner();
        let called = self.inner().notify_programs(&inner, me);
        group.notify.iter().filter(|program| called.contains(program)).collect()
    }

    /// Whether `group` starts only once the other fenceable nodes are stopped or off. Its
    /// resources may keep running there if the daemon is killed or hangs.
    pub fn waits_for_power(&self, group: &GroupConfig) -> bool {
        self.inner().waits_for_power(&group.inner())
    }

    /// The longest time needed to stop `group`, so that no resource can run on two nodes.
    ///
    /// Addresses expire by themselves, at the end of the lease or of their lifetime. A graceful
    /// stop that is still running at the end of the lease is aborted and the processes are
    /// killed, so only the time to kill them counts.
    pub fn stop_budget(&self, group: &GroupConfig, silencer: Silencer) -> Duration {
        self.inner().stop_budget(&group.inner(), silencer)
    }

    /// How long before its lease expires this machine resets itself if `group` has not stopped.
    /// `None`: it does not reset, for example because the group has only addresses.
    pub fn reset_budget(&self, group: &GroupConfig) -> Option<Duration> {
        self.inner().reset_budget(&group.inner())
    }

    /// How long a grant of `group` binds a voter. This is the sum of the dead time, one heartbeat
    /// interval, a round trip (counted as one interval) and the stop time, plus 2/98 of the lease
    /// for two clocks that may each drift by 1 %.
    ///
    /// The same as [`latido_core::Config::lease`].
    pub fn lease(&self, group: &GroupConfig, silencer: Silencer) -> Account {
        self.inner().lease(&group.inner(), silencer)
    }

    /// The longest time from a power cut of the owner until another node starts `group`.
    pub fn takeover(&self, group: &GroupConfig, silencer: Silencer) -> Account {
        self.inner().takeover(&group.inner(), silencer)
    }

    forward! {
        /// The tag that identifies this cluster's frames, derived from its name only.
        fn cluster_tag(&self) -> u32;
        /// The digest of all cluster-wide settings. Equal on nodes with equal configuration files.
        fn digest(&self) -> u32;
        /// The digest of the list of voters.
        fn voters_digest(&self) -> u32;
        /// Whether `node` is power-cycled under `majority` when no node can reach it.
        fn is_cycled(&self, node: usize) -> bool;
        /// The worst-case time to fence `node`, when only the last device succeeds.
        fn fence_time(&self, node: usize) -> Duration;
        /// The longest `fence_time` of any node.
        fn longest_fence(&self) -> Duration;
        /// Which node this machine is: an index into [`NodeConfig::nodes`].
        ///
        /// The machine's name is `name` if given, otherwise the first line of Heartbeat's
        /// `nodeinfo` file, otherwise `uname -n`. Either it or the node's name may omit the domain.
        /// The error lists the configured nodes.
        fn local_node(&self, name: Option<&str>) -> Result<usize, String>;
        /// Like [`NodeConfig::local_node`], but the error contains only the unmatched machine name
        /// and its source.
        fn find_node(&self, name: Option<&str>) -> Result<usize, String>;
        /// Returns n if `link` carries every n-th heartbeat; 1 unless it is too slow.
        fn every(&self, link: &Link) -> u8;
        /// The encoded size of a typical frame, in bytes.
        fn frame_on_line(&self) -> u64;
        /// The outline that is sent to nodes whose configuration differs. Its text is never freed;
        /// an engine loads only one configuration.
        fn outline(&self) -> Outline;
        /// One line for each cluster-wide setting: the consequence of a mismatch, its name and
        /// value.
        fn outline_text(&self) -> String;
        /// The tracked checks of node number `me`.
        fn tracked_checks(&self, me: usize) -> Vec<TrackedCheck>;
        /// How long this machine's own reset takes, if it can reset itself.
        fn reset_takes(&self) -> Option<Duration>;
    }
}

/// Lists the differences between two nodes' configurations, one line each. Empty if they are
/// compatible.
pub fn differences(a: &NodeConfig, b: &NodeConfig) -> Vec<String> {
    latido_config::differences(&a.inner(), &b.inner())
}

/// Like [`differences`], with a fix for each.
pub fn disagreements(a: &NodeConfig, b: &NodeConfig) -> Vec<Disagreement> {
    latido_config::disagreements(&a.inner(), &b.inner())
}

/// The links over which nodes with these two configurations cannot communicate.
pub fn deaf_links(a: &NodeConfig, b: &NodeConfig) -> Vec<LinkMismatch> {
    latido_config::deaf_links(&a.inner(), &b.inner())
}

/// The text of an equivalent `latido.toml`.
///
/// The text names `/etc/latido/keys` as the key file (see [`super::key_file`]), because a
/// [`NodeConfig`] holds the keys but not the path that they were read from.
pub fn migrate(config: &NodeConfig) -> String {
    latido_config::migrate(&config.inner())
}

/// Like `migrate`, with `keys` as the key file.
pub fn migrate_with_keys(config: &NodeConfig, keys: &Path) -> String {
    latido_config::migrate_with_keys(&config.inner(), keys)
}
