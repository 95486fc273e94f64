//! The core's initial settings, checked once.
use crate::id::{GroupId, GroupSet, Incarnation, LinkSet, NodeId, NodeSet};
use crate::io::health::ServicePeriod;
use crate::limits::{GROUPS_MAX, LINKS_MAX, VOTERS_MAX};
use crate::mutation::{Mutation, on};
use crate::time::{Duration, Instant};
use crate::wire::NameHash;
use crate::wire::outline::Outline;
use crate::wire::seal::Keys;
use heapless::Vec;

/// The raw settings; [`Config::new`] checks them against each other.
#[derive(Clone)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct Settings {
    /// This node.
    pub me: NodeId,
    /// The number of nodes, including this node: 2 to 8. Nodes are numbered from 0.
    pub nodes: usize,
    /// The witnesses' names. They are numbered downwards from the highest voter number, so adding
    /// or removing a node does not renumber them.
    pub witnesses: Vec<NameHash, VOTERS_MAX>,
    /// Whether every node has confirmed this voter list before. `majority` requires it for claims.
    pub in_force: bool,
    /// The heartbeat interval.
    pub interval: Duration,
    /// Silence after which a node is late.
    pub warn: Duration,
    /// Silence after which a node is dead.
    pub dead: Duration,
    /// How long a starting node waits for the others.
    pub initial_dead: Duration,
    /// How long the preferred node must have been stable before a group returns to it.
    pub failback_delay: Duration,
    /// The quorum rule.
    pub rule: Rule,
    /// Under `majority`: the minimum time for which a voter without saved state grants nothing. A
    /// longer lease, its own or the claim's, extends the wait.
    pub blackout: Duration,
    /// The action after a failed stop.
    pub stop_failure: StopFailure,
    /// Under `fencing`: how long the node with the lower priority waits before it fences.
    pub fence_delay: Duration,
    /// The delay before a failed fence is retried.
    pub fence_retry: Duration,
    /// Under `majority`: the nodes that this node can fence. A lease holder fences those that no
    /// voter hears.
    pub switched: NodeSet,
    /// Under `majority`: the groups whose resources can outlive a dead or hung engine. They start
    /// only after the nodes that might still run them have stopped them or been fenced.
    pub off_first: GroupSet,
    /// The longest time from [`Reset`](crate::io::Watchdog::Reset) until nothing runs here any
    /// more; `None`: this node cannot reset itself.
    pub reset_takes: Option<Duration>,
    /// The watchdog's timeout, if there is a watchdog.
    pub watchdog: Option<Duration>,
    /// The number of reference hosts. A group of references counts as one.
    pub references: u8,
    /// How long a node must reach more references before groups move to it. `None` disables this.
    pub settle: Option<Duration>,
    /// The groups.
    pub groups: Vec<GroupSettings, GROUPS_MAX>,
    /// One entry per link. A link with the entry n carries every n-th heartbeat.
    pub every: Vec<u8, LINKS_MAX>,
    /// Hash of the cluster's name.
    pub tag: u32,
    /// Digest of the cluster-wide configuration.
    pub digest: u32,
    /// Digest of the list of voters.
    pub voters_digest: u32,
    /// The keys that encrypt and authenticate frames.
    pub keys: Keys,
}

/// The settings of one group.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct GroupSettings {
    /// The hash of the group's name, which identifies it in frames and in the saved state.
    pub name: NameHash,
    /// Nodes that may own the group, in order of preference.
    pub prefer: Vec<NodeId, VOTERS_MAX>,
    /// Whether failback is automatic.
    pub failback: bool,
    /// The maximum time needed to stop the group.
    pub stop_budget: Duration,
    /// Whether its addresses are probed on the LAN before a takeover from a silent node.
    pub ask: bool,
    /// Whether this node resets itself if the group cannot be stopped before the lease ends.
    pub reset: bool,
}

/// The action after a group could not be stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum StopFailure {
    /// It is released anyway.
    Release,
    /// The group stays claimed, and the stop is retried.
    Block,
    /// This node resets itself.
    Reset,
    /// The group stays claimed, and the peer fences this node.
    Fence,
}

/// The quorum rule. src/core/protocol.md compares the three.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Rule {
    /// Exactly two nodes; a silent peer is assumed dead. Not safe in a partition.
    AssumeDead,
    /// Exactly two nodes; a takeover from a silent peer needs proof that it is off.
    Fencing,
    /// Three to eight voters; the owner needs a lease from a majority of them.
    Majority,
}

/// The values that differ for each start of a node.
#[derive(Clone, Copy, Debug)]
pub struct Identity<'a> {
    /// 64 random bits, generated at each start.
    pub incarnation: Incarnation,
    /// The state last saved by an earlier incarnation in this boot, if any.
    pub memory: Option<&'a [u8]>,
    /// That incarnation's last [`vouched_until`](crate::Cluster::vouched_until) for each group.
    pub held_until: [Instant; GROUPS_MAX],
    /// The periods of service that it knew.
    pub periods: &'a [(GroupId, ServicePeriod)],
    /// The seed for random retry delays, and for the names of periods.
    pub seed: u64,
}

/// An error from validating the settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConfigError {
    /// The number of voters is wrong: `assume-dead` and `fencing` require exactly two nodes, and
    /// `majority` three to eight voters.
    Voters,
    /// `me`, or an entry in a group's `prefer`, is not a valid node number.
    Node,
    /// `stop_failure` or a group requires a reset, but this node cannot reset itself.
    Reset,
    /// The times violate 1 ms ≤ `interval` < `warn` < `dead` ≤ 1 hour.
    Times,
    /// An entry of `every` is zero.
    Link,
}

/// Validated settings, and their outline for the other nodes.
#[derive(Clone)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct Config(
    Settings,
    Outline,
    // Computed from the settings.
    #[cfg_attr(feature = "_record", serde(skip))] [Lease; GROUPS_MAX],
);

/// The lease of one group, computed once.
#[derive(Clone, Copy, Default)]
struct Lease {
    whole: Duration,
    counted: Duration,
}

impl Config {
    /// Checks the settings.
    ///
    /// # Errors
    /// [`ConfigError`] names the first rule that the settings violate.
    pub fn new(settings: Settings) -> Result<Config, ConfigError> {
        let known = |node: &NodeId| node.index() < settings.nodes;
        let voters = settings.nodes + settings.witnesses.len();
        if !settings.rule.fits(settings.nodes, voters) {
            return Err(ConfigError::Voters);
        }
        let resets = settings.stop_failure == StopFailure::Reset
            || settings.groups.iter().any(|group| group.reset);
        if resets && settings.reset_takes.is_none() {
            return Err(ConfigError::Reset);
        }
        let preferred = settings.groups.iter().flat_map(|group| group.prefer.iter());
        if !known(&settings.me) || !preferred.into_iter().all(known) {
            return Err(ConfigError::Node);
        }
        let hour = Duration::from_millis(3_600_000);
        let ordered = settings.interval < settings.warn && settings.warn < settings.dead;
        if !ordered || settings.dead > hour || settings.interval < Duration::from_millis(1) {
            return Err(ConfigError::Times);
        }
        if settings.every.contains(&0) {
            return Err(ConfigError::Link);
        }
        let mut config = Config(settings, Outline::default(), [Lease::default(); GROUPS_MAX]);
        for group in GroupId::all() {
            config.2[group.index()] = config.compute_lease(group);
        }
        Ok(config)
    }

    /// Adds the outline that is sent to nodes with a different configuration. Without it, no group
    /// moves while configurations differ.
    #[must_use]
    pub fn with_outline(mut self, outline: Outline) -> Config {
        self.1 = outline;
        self
    }

    /// The outline that is sent to nodes with a different configuration.
    pub fn outline(&self) -> &Outline {
        &self.1
    }

    pub(super) fn rekey(&mut self, keys: Keys) {
        self.0.keys = keys;
    }

    #[cfg(test)]
    pub(super) fn set_voters_digest(&mut self, digest: u32) {
        self.0.voters_digest = digest;
    }

    /// All the nodes but this one.
    pub fn others(&self) -> impl Iterator<Item = NodeId> + use<> {
        let (nodes, me) = (self.0.nodes, self.0.me);
        NodeId::all().take(nodes).filter(move |node| *node != me)
    }

    /// All the voters but this node.
    pub fn voters(&self) -> impl Iterator<Item = NodeId> + use<> {
        let me = self.0.me;
        self.members().iter().filter(move |node| *node != me)
    }

    /// All the voters.
    pub fn members(&self) -> NodeSet {
        let witnesses = NodeId::all().skip(VOTERS_MAX - self.0.witnesses.len().min(VOTERS_MAX));
        witnesses.fold(NodeSet::first(self.0.nodes), NodeSet::with)
    }

    /// The voter number of the witness at index `place` of [`Settings::witnesses`].
    pub fn witness(place: usize) -> Option<NodeId> {
        NodeId::new((VOTERS_MAX - 1).checked_sub(place)?)
    }

    /// The groups' names, in order.
    pub fn names(&self) -> impl Iterator<Item = NameHash> + Clone + '_ {
        self.0.groups.iter().map(|group| group.name)
    }

    /// The groups' numbers.
    pub fn group_ids(&self) -> impl Iterator<Item = GroupId> + use<> {
        GroupId::all().take(self.0.groups.len())
    }

    /// All the links.
    pub fn links(&self) -> LinkSet {
        LinkSet::first(self.0.every.len())
    }

    /// Nodes that may own `group`, in order of preference.
    pub fn prefer(&self, group: GroupId) -> &[NodeId] {
        self.0.groups.get(group.index()).map_or(&[], |group| &group.prefer)
    }

    /// The lease of `group`: the sum of `dead`, one interval, one round trip and
    /// [`stop_budget`](Self::stop_budget), plus a margin for clock drift.
    pub fn lease(&self, group: GroupId) -> Duration {
        self.2[group.index()].whole
    }

    fn compute_lease(&self, group: GroupId) -> Lease {
        let round_trip = self.0.interval;
        let needed = self.0.dead + self.0.interval + round_trip + self.stop_budget(group);
        let whole = Config::lease_for(needed);
        Lease { whole, counted: whole - whole.ratio(2, 98) }
    }

    /// Adds the margin to `needed` for two clocks that each drift by 1 %.
    pub fn lease_for(needed: Duration) -> Duration {
        needed.ratio(98, 96)
    }

    /// The lease minus the drift margin. The owner relies only on this part, so its lease expires
    /// before the voters' does (rule 5).
    pub fn counted(&self, group: GroupId) -> Duration {
        let lease = self.2[group.index()];
        if on(Mutation::NoDrift) { lease.whole } else { lease.counted }
    }

    /// How long before the end of the lease the stop of `group` must begin. It covers the stop, a
    /// reset if that hangs, and one watchdog timeout. The timeout is needed because the kernel pets
    /// the watchdog once more when it closes the device of a killed process.
    pub fn stop_budget(&self, group: GroupId) -> Duration {
        let Some(group) = self.0.groups.get(group.index()) else { return Duration::ZERO };
        group.stop_budget + self.reset_budget(group) + self.0.watchdog.unwrap_or_default()
    }

    /// The time reserved for a reset, or zero if `group` never causes one.
    fn reset_budget(&self, group: &GroupSettings) -> Duration {
        self.0.reset_takes.filter(|_| group.reset).unwrap_or_default()
    }

    /// Whether this node must reset itself if `group` is not stopped when its lease ends.
    pub(super) fn resets(&self, group: GroupId) -> bool {
        self.0.groups.get(group.index()).is_some_and(|group| group.reset)
    }

    /// When this node must reset itself if `group` is not stopped and its lease ends at `end`.
    pub(super) fn reset_at(&self, group: GroupId, end: Instant) -> Option<Instant> {
        let group = self.0.groups.get(group.index()).filter(|group| group.reset)?;
        Some(end - self.reset_budget(group) - self.0.watchdog.unwrap_or_default())
    }

    /// How long probes of a silent node's addresses must go unanswered before a takeover.
    pub fn ask_window(&self) -> Duration {
        Config::ask_window_for(self.0.dead)
    }

    /// The [`ask_window`](Self::ask_window) for a given `dead`.
    pub fn ask_window_for(dead: Duration) -> Duration {
        dead.ratio(1, 4).max(Duration::from_millis(5)).min(Duration::from_millis(1000))
    }

    /// The number of other voters that this node needs for a majority.
    pub fn others_needed(&self) -> usize {
        let voters = self.0.nodes + self.0.witnesses.len();
        if on(Mutation::HalfIsEnough) { (voters - 1) / 2 } else { voters / 2 }
    }
}

impl core::ops::Deref for Config {
    type Target = Settings;
    fn deref(&self) -> &Settings {
        &self.0
    }
}
