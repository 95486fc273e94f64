//! Commands that count on all nodes. Frames repeat one for a while, and each node that hears it
//! carries it out once.
use super::cluster::Cluster;
use super::id::{GroupSet, NodeId, NodeSet};
use super::limits::VOTERS_MAX;
use super::time::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// An order is repeated for so many times `dead`.
const REPEATED: u64 = 3;

/// What all nodes are to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum ClusterOrder {
    /// Forget that these groups have failed.
    ClearFailures(GroupSet),
    /// Be in maintenance for so long; `None`: end it.
    Maintenance(Option<Duration>),
}

/// The orders under way.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct ClusterOrders {
    /// What this node sends, and since when.
    sending: Option<(Instant, ClusterOrder)>,
    /// The number of the last one of each node.
    numbers: [Option<u32>; VOTERS_MAX],
    /// What the caller has not been given yet.
    pub(super) unissued: Option<ClusterOrder>,
    /// All nodes are in maintenance until then, also one that boots meanwhile.
    pub(super) maintenance_until: Option<Instant>,
    /// The other nodes that say that they are in maintenance.
    pub(super) maintained: NodeSet,
}

impl Cluster {
    /// An administrator has given an order on this node.
    pub(super) fn order_all(&mut self, order: ClusterOrder) {
        self.health.used = true;
        self.send_order(order);
        self.obey(order);
    }

    /// This node's maintenance begins or ends; whether that is news.
    pub(super) fn maintain(&mut self, on: bool) -> bool {
        let news = core::mem::replace(&mut self.maintained, on) != on;
        if news && !on {
            self.health.orders.maintenance_until = None;
        }
        self.outbox.urgent |= news && self.health.used;
        news
    }

    fn send_order(&mut self, order: ClusterOrder) {
        self.health.orders.sending = Some((self.now, order));
        self.outbox.urgent = true;
    }

    /// What this node's frames repeat, with its number.
    pub(super) fn order_to_send(&self) -> Option<(u32, ClusterOrder)> {
        let (since, order) = self.health.orders.sending?;
        let number = (since.micros() & 0xffff_ffff) as u32; // cast: masked
        (self.now.since(since) < self.config.dead.times(REPEATED)).then_some((number, order))
    }

    /// Takes over whether a node is in maintenance, and what it orders.
    pub(super) fn hear_order(
        &mut self,
        node: NodeId,
        (maintained, order): (bool, Option<(u32, ClusterOrder)>),
        booted: bool,
    ) {
        let orders = &mut self.health.orders;
        orders.maintained.set(node, maintained);
        if let Some((number, order)) = order
            && orders.numbers[node.index()].replace(number) != Some(number)
        {
            if let (Some((_, ClusterOrder::Maintenance(ours))), ClusterOrder::Maintenance(theirs)) =
                (orders.sending, order)
                && ours.is_some() != theirs.is_some()
            {
                // A node that has missed ours so far must not hear it last.
                orders.sending = None;
            }
            self.obey(order);
        } else if let Some(until) = orders.maintenance_until.filter(|at| booted && self.now < *at) {
            self.send_order(ClusterOrder::Maintenance(Some(until.since(self.now))));
        }
    }

    fn obey(&mut self, order: ClusterOrder) {
        match order {
            ClusterOrder::ClearFailures(groups) => {
                for id in self.config.group_ids().filter(|id| groups.contains(*id)) {
                    self.clear_failures(id);
                }
                self.outbox.urgent = true;
            }
            ClusterOrder::Maintenance(lasts) => {
                self.health.orders.maintenance_until = lasts.map(|lasts| self.now + lasts);
            }
        }
        self.health.orders.unissued = Some(order);
    }
}
