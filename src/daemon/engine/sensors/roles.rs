//! Delivery of group locations to promotable agents, so that replicas follow the promoted node.
//!
//! The status is polled for this, if a promotable agent is configured.
use crate::state::shared_threads::SharedThreads;
use latido_api::report::{GroupReport, Report};
use latido_config::{GroupConfig, NodeConfig, ResourceSpec};
use latido_core::id::GroupId;
use latido_core::io::{NodeState, Phase};
use latido_driver::state::EngineHandle;
use latido_platform::threads;
use latido_resource::{CrmView, Orders, Roles};
use std::path::Path;
use std::time::{Duration, Instant};

/// Polling interval.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// If a group has no owner for this long, its agents start anyway. With a shorter wait, the node
/// that claims the group would find them half started.
const OWNER_WAIT: Duration = Duration::from_secs(5);

/// Polls for as long as the engine runs.
pub(crate) fn watch(
    config: &NodeConfig,
    runtime: &Path,
    (engine, orders): (&EngineHandle, Orders),
    shared: &SharedThreads,
) {
    let promotable = |group: &GroupConfig| {
        let is = |kind: &ResourceSpec| matches!(kind, ResourceSpec::Ocf(ocf) if ocf.promotable);
        group.resources.iter().any(|resource| is(&resource.kind))
    };
    let groups = GroupId::all().zip(&config.groups).filter(|(_, group)| promotable(group));
    let mut all: Vec<GroupRoles> = groups
        .map(|(id, group)| GroupRoles { id, name: group.name.clone(), ..GroupRoles::default() })
        .collect();
    if all.is_empty() {
        return;
    }
    let (runtime, engine, mut written) = (runtime.to_owned(), engine.clone(), None);
    shared.add(threads::UPKEEP, move || {
        // The engine may still be starting.
        let Some(status) = engine.status() else { return Some(POLL_INTERVAL) };
        let seen = seen(&status);
        if written.as_ref() != Some(&seen) {
            match seen.write(&runtime) {
                Ok(()) => written = Some(seen),
                Err(error) => log::warn!("cannot write the group locations for agents: {error}"),
            }
        }
        for reported in &mut all {
            if let Some(roles) = reported.news(&status) {
                orders.report_roles(reported.id, roles);
            }
        }
        Some(POLL_INTERVAL)
    });
}

fn seen(status: &Report) -> CrmView {
    let running =
        status.groups.iter().filter_map(|group| Some((group.name.clone(), owner(group)?)));
    let there = |state| state == NodeState::Alive || state == NodeState::Late;
    let nodes = status.nodes.iter().map(|node| {
        let alive = node.me || node.state.known().is_some_and(there);
        (node.name.clone(), alive)
    });
    CrmView { nodes: nodes.collect(), groups: running.collect() }
}

/// The node on which a group is running, if any.
fn owner(group: &GroupReport) -> Option<String> {
    group.owner.clone().filter(|_| group.state.known() == Some(Phase::Running))
}

/// A group, and the roles last sent to its worker.
#[derive(Default)]
struct GroupRoles {
    id: GroupId,
    name: String,
    /// The time since which the group has had no owner.
    alone: Option<Instant>,
    last: Option<Roles>,
}

impl GroupRoles {
    /// The roles, if they have changed.
    fn news(&mut self, status: &Report) -> Option<Roles> {
        let group = status.groups.iter().find(|group| group.name == self.name)?;
        let waits = group.owner.is_none() && !group.stopped_by_hand;
        self.alone = waits.then(|| self.alone.unwrap_or_else(Instant::now));
        let promoted = owner(group);
        let there = seen(status).nodes.into_iter().filter(|(_, there)| *there);
        let others = there.map(|(name, _)| name).filter(|name| Some(name) != promoted.as_ref());
        let others = others.filter(|name| group.prefer.contains(name)).collect();
        let wanted = !group.stopped_by_hand && group.prefer.contains(&status.node);
        let fresh = wanted && self.last.as_ref().is_none_or(|last| !last.wanted);
        if fresh && self.alone.is_some_and(|since| since.elapsed() < OWNER_WAIT) {
            return None;
        }
        let roles = Roles { wanted, promoted, others };
        let news = self.last.as_ref() != Some(&roles);
        self.last = Some(roles.clone());
        news.then_some(roles)
    }
}
