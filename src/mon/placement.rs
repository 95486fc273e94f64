//! Choice of the one node that decides about a service, whichever node tests it.
//!
//! Each node works that out by itself, from who owns which group. It begins only when no other
//! node says that it still does, and that one says so until it has told all that it knows.
use latido_config::monitor::On;
use latido_messages::Message;
use std::collections::BTreeSet;

/// A watcher that was not heard for so many seconds has no say.
const SILENT: u64 = 4;
/// Where nobody has listened for so many seconds there is no watcher.
const ABSENT: u64 = 10;
/// One that is not reached for so many seconds may be there or not. Then this node goes on as if it
/// was not: an alert twice is better than none.
const UNREACHED: u64 = 30;
/// So many seconds it is waited for the watcher of a node that is newly heard.
const CATCH_UP: u64 = 5;

/// So many seconds a stand-in waits. The nodes do not hear of a new owner at the same moment, and
/// the one that has heard it first may have begun.
pub(super) const STAND_IN_WAITS: u64 = 3;

/// Whose turn it is to decide about a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Decider {
    Ours,
    Theirs,
    /// Nobody's, and this is the first of the nodes that could.
    StandIn,
}

/// The cluster, as the engine and the other watchers tell it. Times are steady seconds.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct MonCluster {
    pub(super) me: String,
    /// All nodes, this one too, in the order of the configuration.
    pub(super) nodes: Vec<MonNode>,
    /// Each group and its owner; `None`: the engine is not ready yet.
    pub(super) groups: Option<Vec<(String, Option<String>)>>,
}

/// A node and its watcher.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct MonNode {
    pub(super) name: String,
    /// The engine hears it, since then.
    pub(super) alive: Option<u64>,
    /// Where its heartbeats come from.
    pub(super) address: Option<String>,
    /// When its watcher had last told everything.
    pub(super) heard: Option<u64>,
    /// Since when its machine says that nobody listens at the watchers' port.
    pub(super) refusing: Option<u64>,
    /// Why its watcher is not reached, and since when.
    pub(super) trouble: Option<(Message, u64)>,
    /// The services of its configuration, each as `WATCH SERVICE`.
    pub(super) has: BTreeSet<String>,
    /// Those about which it decides.
    pub(super) decides: BTreeSet<String>,
}

impl MonNode {
    /// Whether its watcher is heard.
    pub(super) fn is_heard(&self, now: u64) -> bool {
        self.alive.is_some() && self.speaks(now)
    }

    /// Whether its watcher still speaks, also after its engine has ended: it finishes its alerts.
    pub(super) fn speaks(&self, now: u64) -> bool {
        self.heard.is_some_and(|at| now.saturating_sub(at) < SILENT)
    }

    /// Whether it has been alive for long without its watcher being reached.
    pub(super) fn is_unreached(&self, now: u64) -> bool {
        let since =
            self.trouble.as_ref().zip(self.alive).map(|((_, since), alive)| alive.max(*since));
        since.is_some_and(|since| now.saturating_sub(since) >= UNREACHED)
    }

    /// Whether it has a watcher, as far as is known.
    pub(super) fn may_watch(&self, now: u64) -> bool {
        let absent = self.refusing.is_some_and(|at| now.saturating_sub(at) >= ABSENT);
        self.is_heard(now) || (self.alive.is_some() && !absent && !self.is_unreached(now))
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

    /// Whether no node has just come back whose watcher has yet to tell what it knows.
    pub(super) fn has_heard_all(&self, now: u64) -> bool {
        let is_new =
            |node: &&MonNode| node.alive.is_some_and(|at| now.saturating_sub(at) < CATCH_UP);
        self.others().filter(is_new).all(|node| node.is_heard(now))
    }

    /// The other node that says that it decides about a service.
    pub(super) fn holder(&self, service: &str, now: u64) -> Option<&str> {
        let mut heard = self.others().filter(|node| node.is_heard(now));
        heard.find(|node| node.decides.contains(service)).map(|node| node.name.as_str())
    }

    /// Whether this node should decide about a service. `mine`: it does at present.
    pub(super) fn turn(&self, service: &str, on: On<'_>, mine: bool, now: u64) -> Decider {
        let can = |node: &&MonNode| match node.is_heard(now) {
            _ if node.name == self.me => true,
            true => node.has.contains(service),
            false => node.may_watch(now),
        };
        let able = || self.nodes.iter().filter(can).map(|node| node.name.as_str());
        let mut groups = self.groups.iter().flatten();
        let group = match on {
            On::Owner(Some(name)) => groups.find(|(group, _)| group == name),
            _ => groups.next(),
        };
        let owner = group.and_then(|(_, owner)| owner.as_deref());
        let meant = match on {
            On::Standby => owner.and_then(|owner| able().find(|node| *node != owner)),
            _ => able().find(|node| Some(*node) == owner),
        };
        // While nobody owns the group it stays where it is: that is when alerts are needed.
        let holder = self.holder(service, now);
        let stays = able().find(|node| Some(*node) == holder || (mine && *node == self.me));
        match meant.or(stays) {
            Some(node) if node == self.me => Decider::Ours,
            None if able().count() == 1 => Decider::Ours,
            None if able().next() == Some(&self.me) => Decider::StandIn,
            _ => Decider::Theirs,
        }
    }
}
