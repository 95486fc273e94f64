//! Selection of each service's decider: the one node that records its results and raises alerts.
//!
//! Each node computes this from the owners of the groups. It takes over only when no other node
//! claims the service, and the previous decider keeps its claim until it has sent all its state.
use latido_config::monitor::On;
use latido_messages::Message;
use std::collections::BTreeSet;

/// Seconds without an update after which a watcher's claims are ignored.
const SILENT_AFTER: u64 = 4;
/// Seconds of refused connections after which a node is assumed to have no watcher.
const ABSENT_AFTER: u64 = 10;
/// Seconds after which an unreachable watcher is assumed to be absent. It may still be running, but
/// a duplicate alert is better than none.
const UNREACHABLE_AFTER: u64 = 30;
/// Seconds to wait for the watcher of a node that has just come up.
const CATCH_UP: u64 = 5;

/// Seconds that a stand-in waits, in case a new owner that it does not know of yet has taken over.
pub(super) const STAND_IN_DELAY: u64 = 3;

/// Which node should decide for a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Decider {
    Ours,
    Theirs,
    /// No node is designated, and this is the first eligible one.
    StandIn,
}

/// The cluster as reported by the engine and the other watchers. Times are monotonic seconds.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct MonCluster {
    pub(super) me: String,
    /// All nodes, including this node, in configuration order.
    pub(super) nodes: Vec<MonNode>,
    /// Each group and its owner, or `None` until the engine is ready.
    pub(super) groups: Option<Vec<(String, Option<String>)>>,
}

/// A node and its watcher.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct MonNode {
    pub(super) name: String,
    /// Since when the engine has been receiving its heartbeats.
    pub(super) alive: Option<u64>,
    /// The last known paths to the node.
    pub(super) paths: Vec<latido_api::dial::PeerPath>,
    /// When the last update arrived. `None` until the first complete one.
    pub(super) heard: Option<u64>,
    /// Since when it has refused connections to the watchers' port.
    pub(super) refusing: Option<u64>,
    /// Why its watcher is unreachable, and since when.
    pub(super) connect_error: Option<(Message, u64)>,
    /// The services configured on the node, each as `WATCH SERVICE`.
    pub(super) services: BTreeSet<String>,
    /// The services that it decides for.
    pub(super) decides: BTreeSet<String>,
}

impl MonNode {
    /// Whether both its engine and its watcher are alive.
    pub(super) fn is_heard(&self, now: u64) -> bool {
        self.alive.is_some() && self.sends_updates(now)
    }

    /// Whether its watcher is alive. It may outlive its engine to finish sending alerts.
    pub(super) fn sends_updates(&self, now: u64) -> bool {
        self.heard.is_some_and(|at| now.saturating_sub(at) < SILENT_AFTER)
    }

    /// Whether the node is alive but its watcher has long been unreachable.
    pub(super) fn is_unreachable(&self, now: u64) -> bool {
        let since = self
            .connect_error
            .as_ref()
            .zip(self.alive)
            .map(|((_, since), alive)| alive.max(*since));
        since.is_some_and(|since| now.saturating_sub(since) >= UNREACHABLE_AFTER)
    }

    /// Whether the node is known or presumed to run a watcher.
    pub(super) fn may_watch(&self, now: u64) -> bool {
        let absent = self.refusing.is_some_and(|at| now.saturating_sub(at) >= ABSENT_AFTER);
        self.is_heard(now) || (self.alive.is_some() && !absent && !self.is_unreachable(now))
    }
}

impl MonCluster {
    pub(super) fn new(me: &str, nodes: &[String]) -> MonCluster {
        let node = |name: &String| MonNode { name: name.clone(), ..MonNode::default() };
        MonCluster { me: me.to_owned(), nodes: nodes.iter().map(node).collect(), groups: None }
    }

    pub(super) fn others(&self) -> impl Iterator<Item = &MonNode> {
        self.nodes.iter().filter(|node| node.name != self.me)
    }

    pub(super) fn node(&mut self, name: &str) -> Option<&mut MonNode> {
        self.nodes.iter_mut().find(|node| node.name == name)
    }

    /// False while waiting for the state of a node that has just come up.
    pub(super) fn has_heard_all(&self, now: u64) -> bool {
        let is_new =
            |node: &&MonNode| node.alive.is_some_and(|at| now.saturating_sub(at) < CATCH_UP);
        self.others().filter(is_new).all(|node| node.is_heard(now))
    }

    /// The peer that claims to decide for a service.
    pub(super) fn holder(&self, service: &str, now: u64) -> Option<&str> {
        let mut heard = self.others().filter(|node| node.is_heard(now));
        heard.find(|node| node.decides.contains(service)).map(|node| node.name.as_str())
    }

    /// Which node should decide for a service. `mine` is whether this node currently does.
    pub(super) fn decider(&self, service: &str, on: On<'_>, mine: bool, now: u64) -> Decider {
        let is_eligible = |node: &&MonNode| match node.is_heard(now) {
            _ if node.name == self.me => true,
            true => node.services.contains(service),
            false => node.may_watch(now),
        };
        let eligible = || self.nodes.iter().filter(is_eligible).map(|node| node.name.as_str());
        let mut groups = self.groups.iter().flatten();
        let group = match on {
            On::Owner(Some(name)) => groups.find(|(group, _)| group == name),
            _ => groups.next(),
        };
        let owner = group.and_then(|(_, owner)| owner.as_deref());
        let designated = match on {
            On::Standby => owner.and_then(|owner| eligible().find(|node| *node != owner)),
            _ => eligible().find(|node| Some(*node) == owner),
        };
        // Keep the current decider while the group has no owner, when alerts matter most.
        let holder = self.holder(service, now);
        let stays = eligible().find(|node| Some(*node) == holder || (mine && *node == self.me));
        match designated.or(stays) {
            Some(node) if node == self.me => Decider::Ours,
            None if eligible().count() == 1 => Decider::Ours,
            None if eligible().next() == Some(&self.me) => Decider::StandIn,
            _ => Decider::Theirs,
        }
    }
}
