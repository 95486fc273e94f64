//! Conversion of the checked configuration to the core's settings.
use super::lease::Silencer;
use super::{Failback, NodeConfig, name_hash};
use latido_core::id::{GroupId, GroupSet, NodeId, NodeSet};
use latido_core::seal::Keys;
use latido_core::time::Duration;
use latido_core::wire::NameHash;
use latido_core::{ConfigError, GroupSettings, Settings};

/// The minimum time for which a voter that lost its state grants nothing. It may have granted a
/// longer lease than its current configuration implies.
const BLACKOUT: Duration = Duration::from_millis(10_000);

/// The delay before failed fencing is retried.
const FENCE_RETRY: Duration = Duration::from_millis(10_000);

/// The core's settings for a validated configuration, for tests that compare both validations.
///
/// # Errors
/// An error that validation should have caught.
pub fn core_config(config: &NodeConfig, me: usize) -> Result<latido_core::Config, String> {
    settings(config, me, true, Silencer::Gate)
}

/// Builds the core's settings for this node. `in_force` is whether every node has confirmed the
/// list of voters. `silencer` is the mechanism that disables addresses on this node. The mechanism
/// may differ between nodes, so every claim states the length of its lease.
///
/// # Errors
/// An error that validation should have caught.
pub fn settings(
    config: &NodeConfig,
    me: usize,
    in_force: bool,
    silencer: Silencer,
) -> Result<latido_core::Config, String> {
    let node = |index: usize| NodeId::new(index).ok_or("more than 8 nodes".to_owned());
    let groups = config.groups.iter().map(|group| {
        Ok(GroupSettings {
            name: NameHash(name_hash(&group.name)),
            prefer: group.prefer.iter().map(|index| node(*index)).collect::<Result<_, String>>()?,
            failback: group.failback == Failback::Auto,
            stop_budget: span(config.stop_budget(group, silencer)),
            ask: config.probe && group.has_address(),
            reset: config.reset_budget(group).is_some(),
        })
    });
    let timing = &config.timing;
    let settings = Settings {
        me: node(me)?,
        nodes: config.nodes.len(),
        witnesses: config.witnesses.iter().map(|name| NameHash(name_hash(name))).collect(),
        in_force,
        interval: span(timing.interval),
        warn: span(timing.warn),
        dead: span(timing.dead),
        initial_dead: span(timing.initial_dead),
        failback_delay: span(timing.failback_delay),
        rule: config.rule,
        blackout: blackout(config),
        stop_failure: config.stop_failure,
        fence_delay: span(config.fencing.delay),
        fence_retry: FENCE_RETRY,
        switched: nodes_where(|index| config.is_cycled(index)),
        off_first: GroupId::all()
            .zip(&config.groups)
            .filter(|(_, group)| config.waits_for_power(group))
            .fold(GroupSet::EMPTY, |set, (id, _)| set.with(id)),
        reset_takes: config.reset_takes().map(span),
        watchdog: config.watchdog.as_ref().map(|watchdog| span(watchdog.timeout)),
        references: u8::try_from(config.references.hosts.len()).unwrap_or(u8::MAX),
        settle: config.references.settle.map(span),
        groups: groups.collect::<Result<_, String>>()?,
        every: config.links.iter().map(|link| config.every(link)).collect(),
        tag: config.cluster_tag(),
        digest: config.digest(),
        voters_digest: config.voters_digest(),
        keys: Keys::new(config.keys.active, &config.keys.keys)
            .ok_or("the active key is missing")?,
    };
    let checked = latido_core::Config::new(settings).map_err(|error| {
        match error {
            ConfigError::Voters => {
                "rules assume-dead and fencing are for exactly two nodes, majority for three to \
                 eight voters"
            }
            ConfigError::Node => "a group prefers an unknown node",
            ConfigError::Times => "timing must satisfy interval < warn < dead",
            ConfigError::Reset => "a reset is required, but this node has no reset method",
            ConfigError::Link => "a link would never send",
        }
        .to_owned()
    })?;
    Ok(checked.with_outline(config.outline()))
}

/// How long a voter that lost its state grants nothing. The forgotten claim may be from a node
/// without the lease gate, whose lease is longer.
fn blackout(config: &NodeConfig) -> Duration {
    let longer = config.groups.iter().filter_map(|group| {
        let lease = |silencer| config.lease(group, silencer).total;
        let (gated, ungated) = (lease(Silencer::Gate), lease(Silencer::Lifetime));
        (ungated > gated).then(|| span(ungated))
    });
    longer.fold(BLACKOUT, Duration::max)
}

fn nodes_where(is: impl Fn(usize) -> bool) -> NodeSet {
    NodeId::all().filter(|node| is(node.index())).fold(NodeSet::EMPTY, NodeSet::with)
}

/// Converts a duration to the core's type.
pub fn span(span: std::time::Duration) -> Duration {
    Duration::from_micros(micros(span))
}

/// Whole microseconds, saturating at about 584,000 years.
pub fn micros(span: std::time::Duration) -> u64 {
    u64::try_from(span.as_micros()).unwrap_or(u64::MAX)
}
