//! Delivery of external facts about this node to the core and the workers: carriers, conditions and
//! maintenance. They all affect how well this node can serve a group.
use crate::state::facts::Facts;
use latido_config::{Durability, NodeConfig, TrackedCheck, replace_file};
use latido_core::id::GroupId;
use latido_core::observations::Observation;
use latido_core::tracking::Tracking;
use latido_platform::mailbox::Sender;
use latido_platform::{clock, thread};
use latido_resource::Orders;
use latido_state::Conditions;
use latido_state::SensorEvent;
use latido_state::{Observations, Observer};
use std::io;
use std::path::Path;

/// The file in the runtime directory that preserves conditions for the next engine.
pub(crate) const FILE: &str = "conditions";
const STACK: usize = 128 << 10;
/// The condition that holds the result of `[health]`. It is a warning for every group.
pub(super) const HEALTH: &str = "health";

/// Forwards the conditions once, and then each change.
pub(crate) fn start(
    config: &NodeConfig,
    runtime: &Path,
    facts: &Facts,
    orders: Orders,
    sender: Sender<SensorEvent>,
) -> io::Result<()> {
    super::roles::watch(config, runtime, facts.engine.clone(), orders.clone())?;
    let file = runtime.join(FILE);
    let needs = |group: &latido_config::GroupConfig| {
        let always = [crate::children::programs::FAILFAST.to_owned()];
        let has_address = group.resources.iter().any(latido_config::Resource::is_address);
        let network = has_address.then(|| super::own_network::CONDITION.to_owned());
        group.conditions().into_iter().chain(always).chain(network).collect()
    };
    let needs: Vec<Vec<String>> = config.groups.iter().map(needs).collect();
    let (conditions, tracked) = (facts.conditions.clone(), facts.tracked.clone());
    let observations = facts.obstacles.clone();
    let mut reported = (vec![(true, Tracking::Passing); needs.len()], false);
    // Forward the conditions once now, before the first group is claimed.
    pass_on(&conditions, (&needs, &tracked), &orders, (&sender, &observations), &mut reported);
    thread::start("conditions", STACK, move || {
        let mut seen = 0;
        loop {
            seen = conditions.wait(seen);
            if !pass_on(
                &conditions,
                (&needs, &tracked),
                &orders,
                (&sender, &observations),
                &mut reported,
            ) {
                return;
            }
            if let Err(error) = replace_file(&file, &conditions.save(), 0o600, Durability::Process)
            {
                log::warn!(
                    "cannot write {}: {error}; conditions will be lost when Latido restarts",
                    file.display()
                );
            }
        }
    })?;
    Ok(())
}

/// Forwards changes to the engine. Returns `false` if the engine has exited.
fn pass_on(
    conditions: &Conditions,
    (needs, tracked): (&[Vec<String>], &[TrackedCheck]),
    orders: &Orders,
    (sender, observations): (&Sender<SensorEvent>, &Observations),
    (suited, maintained): &mut (Vec<(bool, Tracking)>, bool),
) -> bool {
    let now = conditions.maintained(clock::now()).is_some();
    if std::mem::replace(maintained, now) != now {
        orders.maintain(now);
        if !sender.put(SensorEvent::Maintained(now)) {
            return false;
        }
    }
    for ((id, needs), reported) in GroupId::all().zip(needs).zip(suited) {
        let suits = conditions.suit(needs);
        let (tracking, since) = crate::state::tracking::of_group(id.index(), tracked, conditions);
        let warns = conditions.is_bad(HEALTH) == Some(true);
        observations.set_bare(id.index(), (Observation::Warning, Observer::Hardware), warns);
        let before = std::mem::replace(reported, (suits, tracking));
        if before.0 != suits && !sender.put(SensorEvent::Suits(id, suits))
            || before.1 != tracking && !sender.put(SensorEvent::Tracked(id, tracking, since))
        {
            return false;
        }
    }
    true
}
