//! The core's initial settings, checked once.
use super::id::{GroupId, GroupSet, Incarnation, LinkSet, NodeId, NodeSet};
use super::limits::{GROUPS_MAX, LINKS_MAX, VOTERS_MAX};
use super::mutation::{Mutation, on};
use super::outline::Outline;
use super::seal::Keys;
use super::time::{Duration, Instant};
use super::wire::NameHash;
use heapless::Vec;

/// The raw settings; [`Config::new`] checks them against each other.
#[derive(Clone)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct Settings {
    /// This node.
    pub me: NodeId,
    /// How many nodes there are, this one included: 2 to 8, numbered from 0.
    pub nodes: usize,
    /// The witnesses' names; they are numbered from the last voter downwards, so that a list with
    /// one node more or less calls them the same.
    pub witnesses: Vec<NameHash, VOTERS_MAX>,
    /// Every node was once heard showing this list of voters (`majority`): claims may be made.
    pub in_force: bool,
    /// Between two heartbeats.
    pub interval: Duration,
    /// Silence after which a node is late.
    pub warn: Duration,
    /// Silence after which a node is dead.
    pub dead: Duration,
    /// How long a starting node waits for the others.
    pub initial_dead: Duration,
    /// How long the preferred node must have been stable before a group returns to it.
    pub failback_delay: Duration,
    /// Who may own a group.
    pub rule: Rule,
    /// Under `majority`: a voter without memory of this boot grants nothing for at least so long,
    /// its own lease and the claim's if they are longer.
    pub blackout: Duration,
    /// What becomes of a group that could not be stopped.
    pub stop_failure: StopFailure,
    /// Under `fencing`: how long the node that does not shoot first waits.
    pub fence_delay: Duration,
    /// A fence that failed is tried again after so long.
    pub fence_retry: Duration,
    /// Under `majority`: nodes that a device can switch off from here. Whoever holds a lease fences
    /// those that nobody hears any more.
    pub switched: NodeSet,
    /// Under `majority`: groups of which something may go on where the engine has ended or hangs.
    /// They are started only when those nodes are stopped or off.
    pub off_first: GroupSet,
    /// The longest time from [`Reset`](super::io::Watchdog::Reset) until nothing runs here any
    /// more; `None`: this node cannot reset itself.
    pub reset_takes: Option<Duration>,
    /// Timeout of the watchdog that is to be petted; `None`: there is none.
    pub watchdog: Option<Duration>,
    /// References that are configured, a group of them counting one.
    pub references: u8,
    /// How long a better connected node must be so before it gets the groups; `None`: references
    /// move nothing.
    pub settle: Option<Duration>,
    /// The groups.
    pub groups: Vec<GroupSettings, GROUPS_MAX>,
    /// For each link: it carries every n-th heartbeat (1: all of them). As many as there are links.
    pub every: Vec<u8, LINKS_MAX>,
    /// Hash of the cluster's name.
    pub tag: u32,
    /// Digest of the cluster-wide configuration.
    pub digest: u32,
    /// Digest of the list of voters.
    pub voters_digest: u32,
    /// Keys that seal the frames.
    pub keys: Keys,
}

/// The settings of one group.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct GroupSettings {
    /// Hash of the group's name: what it is called in frames and in memory.
    pub name: NameHash,
    /// Nodes that may own it, best first.
    pub prefer: Vec<NodeId, VOTERS_MAX>,
    /// Whether it returns to the best node on its own.
    pub failback: bool,
    /// The longest time its stop takes.
    pub stop_budget: Duration,
    /// Whether the LAN is asked for its addresses before it is taken from a silent node.
    pub ask: bool,
    /// Whether this node is to reset itself when the lease ends before the group is stopped.
    pub reset: bool,
}

/// What becomes of a group that could not be stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum StopFailure {
    /// It is released all the same.
    Release,
    /// It stays claimed, and the stop is tried again.
    Block,
    /// This node resets itself.
    Reset,
    /// It stays claimed; the other node fences this one.
    Fence,
}

/// Who may own a group: docs/protocol.md has the three rules side by side.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum Rule {
    /// Exactly two nodes; a silent peer is assumed dead. Not safe in a partition.
    AssumeDead,
    /// Exactly two nodes; a group is taken from a silent peer only by a proof that it is off.
    Fencing,
    /// Three to eight voters; a group belongs to whom a majority grants it, for as long as it does.
    Majority,
}

/// Who this node is this time.
#[derive(Clone, Copy, Debug)]
pub struct Identity<'a> {
    /// 64 random bits, drawn at this start.
    pub incarnation: Incarnation,
    /// What an earlier incarnation of this boot remembered last, if anything.
    pub memory: Option<&'a [u8]>,
    /// Until when that incarnation's engine vouched for each group.
    pub held_until: [Instant; GROUPS_MAX],
    /// Seed of the back-off's randomness.
    pub seed: u64,
}

/// Why settings are refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConfigError {
    /// `assume-dead` and `fencing` are for exactly two nodes, `majority` for three to eight voters.
    Voters,
    /// This node is not among the nodes, or a group prefers somebody who is not.
    Node,
    /// `stop_failure` or a group asks for a reset, which this node cannot do.
    Reset,
    /// interval < warn < dead ≤ an hour does not hold, or the interval is shorter than 1 ms.
    Times,
    /// A link that carries every zeroth heartbeat.
    Link,
}

/// Checked settings, and what the other nodes are told of them.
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
    /// [`ConfigError`] names the first rule that they break.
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

    /// The same, with what nodes with another file are to know of this one. Without it two nodes
    /// whose files differ leave everything where it is.
    #[must_use]
    pub fn with_outline(mut self, outline: Outline) -> Config {
        self.1 = outline;
        self
    }

    /// What nodes with another file are told.
    pub fn outline(&self) -> &Outline {
        &self.1
    }

    /// Other keys from now on.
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

    /// The number of the witness at `place` of the list of witnesses.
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

    /// Nodes that may own `group`, best first.
    pub fn prefer(&self, group: GroupId) -> &[NodeId] {
        self.0.groups.get(group.index()).map_or(&[], |group| &group.prefer)
    }

    /// The lease of `group`: detection, one interval and a round trip, and what
    /// [`stop_budget`](Self::stop_budget) says; longer by what [`counted`](Self::counted) takes
    /// away.
    pub fn lease(&self, group: GroupId) -> Duration {
        self.2[group.index()].whole
    }

    fn compute_lease(&self, group: GroupId) -> Lease {
        let round_trip = self.0.interval;
        let needed = self.0.dead + self.0.interval + round_trip + self.stop_budget(group);
        let whole = Config::lease_for(needed);
        Lease { whole, counted: whole - whole.ratio(2, 98) }
    }

    /// The lease of which as much as is `needed` remains when two clocks are each wrong by 1 %.
    pub fn lease_for(needed: Duration) -> Duration {
        needed.ratio(98, 96)
    }

    /// What its owner counts of the lease: each of two clocks may be off by 1 %, so that the
    /// voter's view never ends first.
    pub fn counted(&self, group: GroupId) -> Duration {
        let lease = self.2[group.index()];
        if on(Mutation::NoDrift) { lease.whole } else { lease.counted }
    }

    /// The longest time that a stop of `group` takes, the reset after one that hangs, and the
    /// watchdog: it begins so long before the lease ends. Whoever is killed pets the watchdog once
    /// more (the kernel does, when it closes the device), so nothing may run in the last timeout.
    pub fn stop_budget(&self, group: GroupId) -> Duration {
        let Some(group) = self.0.groups.get(group.index()) else { return Duration::ZERO };
        group.stop_budget + self.reset_budget(group) + self.0.watchdog.unwrap_or_default()
    }

    /// How long before the lease's end this node resets itself if `group` is not stopped then.
    fn reset_budget(&self, group: &GroupSettings) -> Duration {
        self.0.reset_takes.filter(|_| group.reset).unwrap_or_default()
    }

    /// Whether this node is to reset itself if `group` is not stopped when its lease ends.
    pub(super) fn resets(&self, group: GroupId) -> bool {
        self.0.groups.get(group.index()).is_some_and(|group| group.reset)
    }

    /// When this node must reset itself if `group` is not stopped and its lease ends at `end`.
    pub(super) fn reset_at(&self, group: GroupId, end: Instant) -> Option<Instant> {
        let group = self.0.groups.get(group.index()).filter(|group| group.reset)?;
        Some(end - self.reset_budget(group) - self.0.watchdog.unwrap_or_default())
    }

    /// How long the LAN is asked for a silent node's addresses: without an answer for so long it is
    /// believed.
    pub fn ask_window(&self) -> Duration {
        Config::ask_window_for(self.0.dead)
    }

    /// The same with this `dead`.
    pub fn ask_window_for(dead: Duration) -> Duration {
        dead.ratio(1, 4).max(Duration::from_millis(5)).min(Duration::from_millis(1000))
    }

    /// How many other voters make a majority together with this one.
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
