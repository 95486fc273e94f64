//! The setup of a simulated cluster.
use super::files::ConfigSkew;
use latido_core::id::{GroupId, GroupSet, LinkSet, NodeId, NodeSet};
use latido_core::seal::Keys;
use latido_core::time::Duration;
use latido_core::wire::NameHash;
use latido_core::{Config, GroupSettings, Rule, Settings, StopFailure};

/// The cluster's tag.
pub(super) const TAG: u32 = 0x5151;
/// The key of the simulated cluster.
pub(super) const KEY: [u8; 32] = [42; 32];

/// The settings of a simulated cluster; times in µs.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The seed of all random choices.
    pub seed: u64,
    /// The number of nodes.
    pub nodes: usize,
    /// The number of extra machines that are clones of the first nodes. They start powered off.
    pub clones: usize,
    /// The number of witnesses, which are numbered after the clones.
    pub witnesses: usize,
    /// The number of links.
    pub links: usize,
    /// The serial and direct cables among them.
    pub cables: LinkSet,
    /// The last link carries every n-th heartbeat.
    pub last_link_every: u8,
    /// The number of groups. Group 0 prefers node 0, group 1 prefers node 1, and so on,
    /// round-robin.
    pub groups: usize,
    /// The heartbeat interval.
    pub interval: u64,
    /// The time without heartbeats after which a node counts as late.
    pub warn: u64,
    /// The time without heartbeats after which a node is declared dead.
    pub dead: u64,
    /// How long a starting node waits for the others.
    pub initial_dead: u64,
    /// How long the preferred node must be stable before a failback.
    pub failback_delay: u64,
    /// Whether failback is automatic.
    pub failback: bool,
    /// The action after a failed stop.
    pub stop_failure: StopFailure,
    /// Under `fencing`: how long the node with the lower priority waits before it fences.
    pub fence_delay: u64,
    /// Under `majority`: a node fences the previous owner before it starts a group.
    pub relays: bool,
    /// Timeout of each machine's watchdog, if they have one.
    pub watchdog: Option<u64>,
    /// How long a machine takes to reset itself, or `None` if it cannot.
    pub reset_takes: Option<u64>,
    /// The quorum rule.
    pub rule: Rule,
    /// The configured time limit for a stop.
    pub stop_budget: u64,
    /// Under `majority`: a clean stop may take this many additional stop budgets, and the service
    /// is killed before the lease ends. 0 disables killing.
    pub longer_stops: u64,
    /// How long a node avoids a group after repeated failures.
    pub failure_timeout: u64,
    /// The nodes that report health. The others run the core without it, as the example does.
    pub health: NodeSet,
    /// The factor by which odd configuration versions multiply `stop_budget`.
    pub stretch: u64,
    /// The minimum time for which a voter without saved state grants nothing.
    pub blackout: u64,
    /// The drift of each node's clock, in µs gained per second.
    pub drift: Vec<i64>,
    /// The maximum delay from an input to the engine's wake-up.
    pub latency: u64,
    /// Enables reference hosts. A node must be better connected for this long to get the groups.
    pub settle: Option<u64>,
    /// How node 1's configuration differs.
    pub files: ConfigSkew,
}

impl Default for Setup {
    fn default() -> Setup {
        Setup {
            seed: 1,
            nodes: 2,
            clones: 0,
            witnesses: 0,
            links: 2,
            cables: LinkSet::EMPTY,
            last_link_every: 1,
            groups: 1,
            interval: 20_000,
            warn: 60_000,
            dead: 200_000,
            initial_dead: 3_000_000,
            failback_delay: 1_000_000,
            failback: false,
            stop_failure: StopFailure::Block,
            fence_delay: 0,
            relays: false,
            watchdog: None,
            reset_takes: None,
            rule: Rule::AssumeDead,
            stop_budget: 200_000,
            longer_stops: 0,
            failure_timeout: 10_000_000,
            health: NodeSet::EMPTY,
            stretch: 1,
            blackout: 0,
            drift: vec![0, 0],
            latency: 20,
            settle: None,
            files: ConfigSkew::default(),
        }
    }
}

impl Setup {
    /// The first configuration version that has one voter fewer.
    pub const SHORTER: u32 = 2;
    /// The number of reference hosts, if there are any.
    pub const REFERENCES: u8 = 2;

    /// The core's settings for one node.
    ///
    /// # Panics
    /// If the settings are invalid.
    pub fn config(&self, node: usize) -> Config {
        self.version(node, 0, true)
    }

    /// The `dead` that is assumed for a peer whose timeouts are not known yet.
    pub(super) fn assumed_dead(&self) -> u64 {
        self.dead.max(self.initial_dead)
    }

    /// One version of the configuration. Versions from [`SHORTER`](Self::SHORTER) on lack the last
    /// witness. `in_force` is whether all nodes have confirmed the voter list.
    ///
    /// # Panics
    /// If the settings are invalid.
    pub fn version(&self, node: usize, version: u32, in_force: bool) -> Config {
        let shorter = version >= Setup::SHORTER;
        let id = |node: usize| NodeId::new(node % self.nodes).expect("nodes are few");
        let group = |index: usize| GroupSettings {
            name: NameHash(u32::try_from(index).expect("groups are few")),
            prefer: (0..self.nodes).map(|place| id(index + place)).collect(),
            failback: self.failback,
            stop_budget: Duration::from_micros(self.budget(version)),
            ask: false,
            reset: self.reset_takes.is_some(),
        };
        let settings = Settings {
            me: id(node),
            nodes: self.nodes,
            witnesses: (0..self.witnesses - usize::from(shorter))
                .map(super::World::witness_name)
                .collect(),
            in_force,
            interval: Duration::from_micros(self.interval),
            warn: Duration::from_micros(self.warn),
            dead: Duration::from_micros(self.dead),
            initial_dead: Duration::from_micros(self.initial_dead),
            failback_delay: Duration::from_micros(self.failback_delay),
            rule: self.rule,
            blackout: Duration::from_micros(self.blackout),
            stop_failure: self.stop_failure,
            fence_delay: Duration::from_micros(self.fence_delay),
            fence_retry: Duration::from_micros(10 * self.dead),
            switched: if self.relays { NodeSet::first(self.nodes) } else { NodeSet::EMPTY },
            off_first: if self.relays { GroupSet::first(self.groups) } else { GroupSet::EMPTY },
            reset_takes: self.reset_takes.map(Duration::from_micros),
            watchdog: self.watchdog.map(Duration::from_micros),
            references: self.settle.map_or(0, |_| Setup::REFERENCES),
            settle: self.settle.map(Duration::from_micros),
            groups: (0..self.groups).map(group).collect(),
            every: (1..=self.links)
                .map(|link| if link == self.links { self.last_link_every } else { 1 })
                .collect(),
            tag: TAG,
            digest: 7 + version,
            voters_digest: 9 + u32::from(shorter),
            keys: Keys::new(1, &[(1, KEY)]).expect("one key"),
        };
        self.with_skew(node, settings)
    }

    /// The stop budget in this configuration version.
    fn budget(&self, version: u32) -> u64 {
        let longer = version % 2 == 1 && self.rule == Rule::Majority;
        if longer { self.stop_budget * self.stretch } else { self.stop_budget }
    }

    /// The total number of machines.
    pub fn machines(&self) -> usize {
        self.nodes + self.clones + self.witnesses
    }

    /// The machine numbers of the clones.
    pub fn copies(&self) -> std::ops::Range<usize> {
        self.nodes..self.nodes + self.clones
    }

    /// Whether there is no lease gate, so that only a stop, a reset or a fence ends a service.
    pub fn is_strict(&self) -> bool {
        self.rule == Rule::Fencing || self.watchdog.is_some() || self.relays
    }

    /// The lease that the core computes, in µs.
    pub fn lease(&self) -> u64 {
        self.config(0).lease(Setup::group(0)).micros()
    }

    /// The longest lease of all configuration versions, in µs.
    pub fn longest_lease(&self) -> u64 {
        self.version(0, 1, true).lease(Setup::group(0)).micros()
    }

    /// The ID of the group with this index.
    ///
    /// # Panics
    /// If `index` is out of range.
    pub fn group(index: usize) -> GroupId {
        GroupId::new(index).expect("a group of the table")
    }
}
