//! The settings that the core's unit tests start from.
use crate::config::{GroupSettings, Rule, Settings, StopFailure};
use crate::id::{GroupSet, NodeId, NodeSet};
use crate::time::Duration;
use crate::wire::NameHash;
use crate::wire::seal::Keys;

/// The settings of one node of a pair, with one link, no groups, a 10 ms interval and a 100 ms dead
/// time.
pub(crate) fn pair(me: NodeId) -> Settings {
    let span = Duration::from_millis;
    Settings {
        me,
        nodes: 2,
        witnesses: heapless::Vec::new(),
        in_force: true,
        interval: span(10),
        warn: span(30),
        dead: span(100),
        initial_dead: span(300),
        failback_delay: span(50),
        rule: Rule::AssumeDead,
        blackout: Duration::ZERO,
        stop_failure: StopFailure::Block,
        fence_delay: span(0),
        fence_retry: span(300),
        switched: NodeSet::EMPTY,
        off_first: GroupSet::EMPTY,
        reset_takes: None,
        watchdog: None,
        references: 0,
        settle: None,
        groups: heapless::Vec::new(),
        every: [1].into_iter().collect(),
        tag: 1,
        digest: 2,
        voters_digest: 3,
        keys: Keys::new(1, &[(1, [7; 32])]).unwrap(),
    }
}

/// A group without failback.
pub(crate) fn group(name: NameHash, prefer: [NodeId; 2], stop_budget: Duration) -> GroupSettings {
    let prefer = prefer.into_iter().collect();
    GroupSettings { name, prefer, failback: false, stop_budget, ask: false, reset: false }
}
