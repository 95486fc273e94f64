//! The parameters of a search: the cluster, the horizon and the fault budget. Times are in µs.
use latido_core::id::{GroupId, GroupSet, Incarnation, NodeId, NodeSet};
use latido_core::seal::Keys;
use latido_core::time::{Duration, Instant};
use latido_core::wire::NameHash;
use latido_core::witness::{Key, Witness};
use latido_core::{Config, GroupSettings, Rule, Settings, StopFailure};

/// The heartbeat interval.
pub(crate) const INTERVAL: u64 = 1_000_000;
/// The transit time of a frame that is not delayed.
pub(crate) const PROMPT: u64 = 10_000;
/// How long a start, a probe and a quick stop take.
pub(crate) const QUICK: u64 = 100_000;
/// The duration of a slow fence, and the delay of a late fence report.
pub(crate) const SLOW: u64 = 4 * INTERVAL;
/// The longest time that a stop takes.
pub(crate) const STOP_BUDGET: u64 = 500_000;

const TAG: u32 = 0x5151;
const KEY: [u8; 32] = [42; 32];
const WITNESS: NameHash = NameHash(99);

/// The fault budget of one run. Repairs are free.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Faults {
    /// The total of all kinds.
    pub(crate) all: u8,
    /// Lost, delayed or duplicated frames.
    pub(crate) frames: u8,
    /// The number of daemon kills.
    pub(crate) kills: u8,
    /// The number of power cuts.
    pub(crate) cuts: u8,
    /// Frozen machines.
    pub(crate) freezes: u8,
    /// Cable cuts that separate two machines or isolate one, in one or both directions.
    pub(crate) cables: u8,
    /// Commands by the operator.
    pub(crate) commands: u8,
    /// Fences that fail, are slow, or are confirmed late.
    pub(crate) fences: u8,
    /// Runtime directories that cannot be written.
    pub(crate) writes: u8,
    /// Nodes that cannot serve the group because their client network is unplugged.
    pub(crate) unable: u8,
}

impl Faults {
    pub(crate) const NONE: Faults = Faults::any(0);

    /// Up to `all` faults of any kind.
    pub(crate) const fn any(all: u8) -> Faults {
        Faults {
            all,
            frames: all,
            kills: all,
            cuts: all,
            freezes: all,
            cables: all,
            commands: all,
            fences: all,
            writes: all,
            unable: all,
        }
    }
}

/// The initial state of the search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Begin {
    /// All machines have been running for a long time, and node 0 owns the group.
    Steady,
    /// The machines have just been powered on.
    Boot,
}

/// The parameters of one search.
#[derive(Clone)]
pub(crate) struct Setup {
    pub(crate) name: &'static str,
    pub(crate) rule: Rule,
    pub(crate) nodes: usize,
    /// The number of witnesses, which are numbered after the nodes.
    pub(crate) witnesses: usize,
    /// The number of nodes that may own the group. The others only vote.
    pub(crate) owners: usize,
    pub(crate) dead: u64,
    pub(crate) initial_dead: u64,
    /// The drift of each node's clock, in µs gained per second.
    pub(crate) drift: Vec<i64>,
    /// The possible delays of a late frame.
    pub(crate) late: Vec<u64>,
    /// The duration of a stop.
    pub(crate) stop_takes: u64,
    /// Under `fencing`: how long the node with the lower priority waits before it fences.
    pub(crate) fence_delay: u64,
    pub(crate) begin: Begin,
    /// Faults occur only at multiples of this interval.
    pub(crate) grid: u64,
    /// The span of simulated time that the search covers.
    pub(crate) horizon: u64,
    pub(crate) faults: Faults,
    pub(crate) keys: Keys,
}

impl Setup {
    /// Three nodes under `majority`; two of them may own the group.
    pub(crate) fn majority() -> Setup {
        Setup {
            name: "3 nodes, majority",
            rule: Rule::Majority,
            nodes: 3,
            witnesses: 0,
            owners: 2,
            dead: 3 * INTERVAL,
            initial_dead: 3 * INTERVAL,
            drift: vec![-10_000, 10_000, 10_000],
            late: vec![INTERVAL + INTERVAL / 2, 3 * INTERVAL - 2 * PROMPT],
            stop_takes: STOP_BUDGET,
            fence_delay: 0,
            begin: Begin::Steady,
            grid: INTERVAL / 2,
            horizon: 14 * INTERVAL,
            faults: Faults::any(2),
            keys: Keys::new(1, &[(1, KEY)]).expect("one key"),
        }
    }

    /// Two nodes and a witness under `majority`.
    pub(crate) fn witness() -> Setup {
        Setup {
            name: "2 nodes and a witness, majority",
            nodes: 2,
            witnesses: 1,
            ..Setup::majority()
        }
    }

    /// Two nodes under `fencing`.
    pub(crate) fn fencing() -> Setup {
        Setup {
            name: "2 nodes, fencing",
            rule: Rule::Fencing,
            nodes: 2,
            owners: 2,
            drift: vec![-10_000, 10_000],
            // Between the durations of a fast and a slow fence, so both nodes may fence.
            fence_delay: 3 * INTERVAL,
            grid: INTERVAL,
            horizon: 20 * INTERVAL,
            ..Setup::majority()
        }
    }

    /// The core's settings for one node.
    pub(crate) fn config(&self, node: usize) -> Config {
        let id = |node: usize| NodeId::new(node).expect("nodes are few");
        let group = GroupSettings {
            name: NameHash(77),
            prefer: (0..self.owners).map(id).collect(),
            failback: false,
            stop_budget: Duration::from_micros(STOP_BUDGET),
            ask: false,
            reset: false,
        };
        let settings = Settings {
            me: id(node),
            nodes: self.nodes,
            witnesses: (0..self.witnesses).map(|_| WITNESS).collect(),
            in_force: true,
            interval: Duration::from_micros(INTERVAL),
            warn: Duration::from_micros(2 * INTERVAL),
            dead: Duration::from_micros(self.dead),
            initial_dead: Duration::from_micros(self.initial_dead),
            failback_delay: Duration::from_micros(self.dead),
            rule: self.rule,
            blackout: Duration::ZERO,
            stop_failure: StopFailure::Block,
            fence_delay: Duration::from_micros(self.fence_delay),
            fence_retry: Duration::from_micros(2 * INTERVAL),
            switched: NodeSet::EMPTY,
            off_first: GroupSet::EMPTY,
            reset_takes: None,
            watchdog: None,
            references: 0,
            settle: None,
            groups: [group].into_iter().collect(),
            every: [1].into_iter().collect(),
            tag: TAG,
            digest: 7,
            voters_digest: 9,
            keys: self.keys.clone(),
        };
        Config::new(settings).expect("valid settings")
    }

    /// The total number of machines.
    pub(crate) fn machines(&self) -> usize {
        self.nodes + self.witnesses
    }

    /// The voter ID of a machine.
    pub(crate) fn voter(&self, machine: usize) -> NodeId {
        let id = if machine < self.nodes {
            NodeId::new(machine)
        } else {
            Config::witness(machine - self.nodes)
        };
        id.expect("machines are few")
    }

    /// A witness that starts now.
    pub(crate) fn new_witness(incarnation: Incarnation, now: Instant) -> Witness<1> {
        let key = Key { tag: TAG, number: 1, key: KEY };
        Witness::new(WITNESS, &[key], incarnation, now).expect("one key")
    }

    /// The ID of the only group.
    pub(crate) fn group() -> GroupId {
        GroupId::new(0).expect("one group")
    }
}
